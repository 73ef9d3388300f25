//! Redis and Valkey commands that the simulator does not support.

use crate::base::release::{
    REDIS_6_2, REDIS_7_0, REDIS_7_2, REDIS_7_4, REDIS_8_0, REDIS_8_2, REDIS_8_4, REDIS_8_6,
    REDIS_8_8, VALKEY_8_0, VALKEY_8_1, VALKEY_9_0, VALKEY_9_1,
};
use crate::base::{Bytes, Release};

/// Unsupported commands, grouped by the version that introduced them. Anything older than Redis 6.2
/// is listed under 6.2.
const NAMES: [(&[Release], &str); 16] = [
    (
        &[REDIS_6_2],
        "acl|cat acl|genpass acl|list acl|load acl|log acl|save geoadd geodist geohash geopos \
         georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore \
         latency|doctor latency|graph lolwut module pfadd pfcount pfdebug pfmerge pfselftest xack \
         xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange \
         xsetid xtrim",
    ),
    (&[REDIS_7_0], "fcall fcall_ro function|delete function|kill function|load function|stats"),
    (&[REDIS_7_2], "waitaof"),
    (
        &[REDIS_7_4, VALKEY_9_0],
        "hexpire hexpireat hexpiretime hpersist hpexpire hpexpireat hpexpiretime hpttl httl",
    ),
    (&[REDIS_8_0, VALKEY_9_0], "hgetex hsetex"),
    (&[REDIS_8_0, VALKEY_9_1], "hgetdel"),
    (&[REDIS_8_4, VALKEY_9_1], "msetex"),
    (&[REDIS_8_2], "xackdel xdelex"),
    (&[REDIS_8_4], "delex digest trimslots"),
    (&[REDIS_8_6], "hotkeys xcfgset xidmprecord"),
    (
        &[REDIS_8_8],
        "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen \
         armget armset arnext arop arring arscan arseek arset increx xnack",
    ),
    (&[VALKEY_8_0], "client|capa script|show"),
    (&[VALKEY_8_1], "client|import-source commandlog"),
    (&[VALKEY_9_0], "cluster|flushslot delifeq"),
    (&[VALKEY_9_1], "clusterscan"),
    (
        &[REDIS_8_0],
        "vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr \
         vsim",
    ),
];

/// Returns the error for a request whose command exists in this release but is not simulated.
pub fn unsupported_error(words: &[Bytes], release: Release) -> Option<String> {
    let name = unsupported_command(words, release)?;
    Some(format!(
        "{} has the command '{name}', this simulator does not: `slotscope serve --server PATH` \
         runs a real server",
        release.title()
    ))
}

/// Returns the name of the requested command if it exists in this release but is not simulated.
fn unsupported_command(words: &[Bytes], release: Release) -> Option<&'static str> {
    let is_named = |name: &str| {
        let mut parts = name.split('|').zip(words);
        words.len() > name.matches('|').count()
            && parts.all(|(part, word)| word.eq_ignore_ascii_case(part.as_bytes()))
    };
    let mut known =
        NAMES.iter().flat_map(|(since, names)| names.split(' ').map(move |name| (since, name)));
    known.find(|(since, name)| is_named(name) && release.includes_any(since)).map(|(_, name)| name)
}

/// Returns whether a command or subcommand with this name exists in some release but is not
/// simulated.
pub fn is_unsupported(name: &str) -> bool {
    let container = |name: &str| name.split('|').next().map(str::to_string);
    let is_meant = |known: &str| {
        known == name
            || container(known).as_deref() == Some(name)
            || container(name).as_deref() == Some(known)
    };
    NAMES.iter().any(|(_, names)| names.split(' ').any(is_meant))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::request::request;
    use crate::redis::rules::Version;
    use crate::redis::server::command::find;

    #[test]
    fn lists_only_unsupported_commands() {
        for name in NAMES.iter().flat_map(|(_, names)| names.split(' ')) {
            let words = request(&name.split('|').collect::<Vec<_>>());
            assert!(find(&words).is_none(), "`{name}` is supported now: remove it from the list");
        }
        let absent = |words: &[&str], version: Version| {
            unsupported_command(&request(words), version.release())
        };
        assert_eq!(absent(&["XADD"], Version::REDIS_70), Some("xadd"));
        assert_eq!(absent(&["latency", "DOCTOR"], Version::REDIS_62), Some("latency|doctor"));
        assert_eq!(
            [Version::REDIS_62, Version::REDIS_70].map(|v| absent(&["FCALL"], v)),
            [None, Some("fcall")]
        );
        assert_eq!(
            absent(&["get"], Version::REDIS_70).or(absent(&["nonsense"], Version::REDIS_70)),
            None
        );
        let flush = ["CLUSTER", "FlushSlot", "x"];
        assert_eq!(absent(&flush, Version::VALKEY_90), Some("cluster|flushslot"));
        assert_eq!(absent(&flush, Version::VALKEY_81), None);
    }
}
