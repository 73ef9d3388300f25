//! Detects what kind of text was pasted.

use std::{cmp::Reverse, collections::BTreeMap, fmt};

use super::shell::is_number;
use engine::base::{Bilingual, listed, tr};
use engine::params::directive;
use engine::redis_output::NodeName;
use slot::SLOTS;

pub(super) const INFO_SECTIONS: &[&str] = &[
    "Server",
    "Clients",
    "Memory",
    "Persistence",
    "Threads",
    "Stats",
    "Replication",
    "CPU",
    "Modules",
    "Errorstats",
    "Cluster",
    "Keyspace",
    "Sentinel",
    "Commandstats",
];

const INFO_FIELDS: &[&str] = &[
    "redis_version",
    "valkey_version",
    "redis_mode",
    "run_id",
    "connected_clients",
    "used_memory",
    "rdb_changes_since_last_save",
    "total_connections_received",
    "role",
    "connected_slaves",
    "master_replid",
    "used_cpu_sys",
    "cluster_enabled",
    "sentinel_masters",
];

const CLUSTER_FIELDS: &[&str] = &[
    "cluster_state",
    "cluster_slots_assigned",
    "cluster_slots_ok",
    "cluster_known_nodes",
    "cluster_size",
];

/// The kinds of text that people paste.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The table of CLUSTER NODES, or a nodes.conf.
    ClusterNodes,
    ClusterSlots,
    ClusterShards,
    ClusterInfo,
    ClusterLinks,
    /// The output of `redis-cli --cluster check` and similar subcommands.
    ClusterCheck,
    /// The output of `redis-cli --cluster info`: each master's key and slot counts.
    ClusterTotals,
    Info,
    /// SENTINEL MASTERS or SENTINEL MASTER, possibly followed by other replies.
    SentinelMasters,
    SentinelReplicas,
    SentinelSentinels,
    Log,
    RedisConf,
    SentinelConf,
    Scenario,
    Monitor,
}

/// Where a kind of text comes from.
struct Origin {
    /// The name of the command, program or file.
    name: &'static str,
    /// The shell command that prints the text. `None` for files.
    command: Option<&'static str>,
}

impl Origin {
    const fn output(name: &'static str, command: &'static str) -> Origin {
        Origin { name, command: Some(command) }
    }

    const fn file(name: &'static str) -> Origin {
        Origin { name, command: None }
    }
}

impl Kind {
    /// Returns the shell command that prints this kind of text, or `None` if it comes from a file.
    pub fn command(self) -> Option<&'static str> {
        self.origin().command
    }

    /// Returns the Slotscope command or scenario key that accepts this kind of text.
    pub fn reader(self) -> Option<String> {
        let in_table = |table: &str| {
            tr!("`conf-files` in the {table} table of a scenario", "{table} 表的 `conf-files`")
        };
        Some(match self {
            Kind::ClusterNodes
            | Kind::ClusterCheck
            | Kind::SentinelMasters
            | Kind::SentinelReplicas
            | Kind::SentinelSentinels => "`slotscope what-if`".into(),
            Kind::Log => "`slotscope ingest`".into(),
            Kind::RedisConf => {
                in_table(&tr!("`[cluster]` or `[replication]`", "`[cluster]` 或 `[replication]`"))
            }
            Kind::SentinelConf => in_table("`[sentinel]`"),
            Kind::Scenario => listed(&["`slotscope run`", "`slotscope explain`"]),
            _ => return None,
        })
    }

    fn origin(self) -> Origin {
        match self {
            Kind::ClusterNodes => {
                Origin::output("CLUSTER NODES", "redis-cli -h HOST -p PORT cluster nodes")
            }
            Kind::ClusterSlots => {
                Origin::output("CLUSTER SLOTS", "redis-cli -h HOST -p PORT cluster slots")
            }
            Kind::ClusterShards => {
                Origin::output("CLUSTER SHARDS", "redis-cli -h HOST -p PORT cluster shards")
            }
            Kind::ClusterInfo => {
                Origin::output("CLUSTER INFO", "redis-cli -h HOST -p PORT cluster info")
            }
            Kind::ClusterLinks => {
                Origin::output("CLUSTER LINKS", "redis-cli -h HOST -p PORT cluster links")
            }
            Kind::ClusterCheck => {
                Origin::output("`redis-cli --cluster check`", "redis-cli --cluster check HOST:PORT")
            }
            Kind::ClusterTotals => {
                Origin::output("`redis-cli --cluster info`", "redis-cli --cluster info HOST:PORT")
            }
            Kind::Info => Origin::output("INFO", "redis-cli -h HOST -p PORT info"),
            Kind::SentinelMasters => {
                Origin::output("SENTINEL MASTERS", "redis-cli -p 26379 sentinel masters")
            }
            Kind::SentinelReplicas => {
                Origin::output("SENTINEL REPLICAS", "redis-cli -p 26379 sentinel replicas NAME")
            }
            Kind::SentinelSentinels => {
                Origin::output("SENTINEL SENTINELS", "redis-cli -p 26379 sentinel sentinels NAME")
            }
            Kind::Log => Origin::file("Redis"),
            Kind::RedisConf => Origin::file("redis.conf"),
            Kind::SentinelConf => Origin::file("sentinel.conf"),
            Kind::Scenario => Origin::file("scenario"),
            Kind::Monitor => Origin::output("MONITOR", "redis-cli -h HOST -p PORT monitor"),
        }
    }
}

/// Describes the kind, as in `the output of CLUSTER SLOTS`.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let origin = self.origin().name;
        f.write_str(&match self {
            Kind::Log => tr!("a log of {origin}", "一份 {origin} 日志"),
            Kind::RedisConf | Kind::SentinelConf => tr!("a {origin}", "一个 {origin} 文件"),
            Kind::Scenario => tr!("a scenario", "一个场景"),
            _ => tr!("the output of {origin}", "命令 {origin} 的输出"),
        })
    }
}

/// Detects the kind of `text`, which should already have gone through [`clean`](super::clean).
/// Returns `None` if unrecognised.
pub fn kind(text: &str) -> Option<Kind> {
    let mut votes: BTreeMap<Kind, usize> = BTreeMap::new();
    for kind in text.lines().filter_map(|line| kind_of_line(line.trim())) {
        *votes.entry(kind).or_default() += 1;
    }
    // Most lines of a sentinel.conf may also occur in a redis.conf, and `--cluster check` begins
    // like `--cluster info`.
    if votes.contains_key(&Kind::SentinelConf) {
        votes.remove(&Kind::RedisConf);
    }
    if votes.contains_key(&Kind::ClusterCheck) {
        votes.remove(&Kind::ClusterTotals);
    }
    match votes.into_iter().max_by_key(|&(kind, count)| (count, Reverse(kind))) {
        Some((kind, _)) => Some(kind),
        None => kind_of_reply(text),
    }
}

/// If the text is of a known kind that is not wanted, returns a sentence that says what it is,
/// which command of Slotscope reads it, and which command prints the first wanted kind.
pub fn wrong_kind(text: &str, wanted: &[Kind]) -> Option<Bilingual> {
    let found = kind(text).filter(|kind| !wanted.contains(kind))?;
    let first = wanted.first()?;
    Some(Bilingual::new(|| {
        let command = first.command().map(|c| tr!(": {c}", "：`{c}`")).unwrap_or_default();
        let reader = found.reader().map(|r| tr!(", for {r}", "，适用于 {r}")).unwrap_or_default();
        tr!(
            "this is {found}{reader}; expected {first}{command}",
            "这是{found}{reader}；这里需要的是{first}{command}"
        )
    }))
}

/// Guesses the kind of text from a single line. Returns `None` if the line is not characteristic of
/// any kind.
pub fn kind_of_line(line: &str) -> Option<Kind> {
    let mut words = line.split_ascii_whitespace();
    let first = words.next()?;
    let second = words.next().unwrap_or_default();
    let kind = match first {
        _ if is_id(first) && second.contains(':') => Kind::ClusterNodes,
        "M:" | "S:" if is_id(second) => Kind::ClusterCheck,
        ">>>" if line.contains("Cluster") => Kind::ClusterCheck,
        _ if second.starts_with('(') && line.contains(" keys | ") && line.contains(" slots | ") => {
            Kind::ClusterTotals
        }
        _ if is_log_line(line) => Kind::Log,
        _ if is_monitor_line(first, second) => Kind::Monitor,
        _ if is_field(first, CLUSTER_FIELDS) => Kind::ClusterInfo,
        "#" if INFO_SECTIONS.contains(&second) && words.next().is_none() => Kind::Info,
        _ if is_field(first, INFO_FIELDS) => Kind::Info,
        _ if first.starts_with('[') && is_table_header(line) => Kind::Scenario,
        _ if second == "=" && is_bare_key(first) => Kind::Scenario,
        "sentinel" | "SENTINEL" if !second.is_empty() => Kind::SentinelConf,
        _ if !second.is_empty() && !second.starts_with("=>") && directive(first).is_some() => {
            Kind::RedisConf
        }
        _ => return None,
    };
    Some(kind)
}

/// Detects the replies to SENTINEL MASTERS, REPLICAS and SENTINELS, and to CLUSTER SHARDS, LINKS
/// and SLOTS, in any redis-cli output format.
fn kind_of_reply(text: &str) -> Option<Kind> {
    let words =
        || text.split(|c: char| !(c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.')));
    let has = |word: &str| words().any(|w| w == word);
    let kind = if has("num-other-sentinels") {
        Kind::SentinelMasters
    } else if has("master-link-status") || has("slave-priority") && has("flags") {
        Kind::SentinelReplicas
    } else if has("last-hello-message") || has("voted-leader") {
        Kind::SentinelSentinels
    } else if has("replication-offset") && has("slots") {
        Kind::ClusterShards
    } else if has("send-buffer-allocated") {
        Kind::ClusterLinks
    } else if words().any(is_id) && begins_with_slots(words()) {
        Kind::ClusterSlots
    } else {
        return None;
    };
    Some(kind)
}

/// Returns whether the text starts like a CLUSTER SLOTS reply: at least two numbers below 16,384
/// before any other word. List indices such as `1)` count as numbers, and `(integer)` is skipped.
fn begins_with_slots<'a>(words: impl Iterator<Item = &'a str>) -> bool {
    const MAX_WORDS: usize = 16;
    let mut numbers = 0;
    for word in words.filter(|w| !w.is_empty() && *w != "integer").take(MAX_WORDS) {
        match word.parse::<u16>() {
            Ok(number) if number < SLOTS => numbers += 1,
            _ => return numbers >= 2,
        }
    }
    false
}

pub(super) fn is_id(word: &str) -> bool {
    NodeName::new(word).is_some()
}

/// Detects log lines: `12:M 20 Dec 2026 10:00:00.000 * ...` with any prefix,
/// `[12] 20 Dec 10:00:00.000 * ...`, or `pid=12 role=primary ...`.
fn is_log_line(line: &str) -> bool {
    let is_role = |at: usize| {
        let before = &line.as_bytes()[..at];
        let after = &line.as_bytes()[at + 1..];
        before.last().is_some_and(u8::is_ascii_digit)
            && matches!(after, [b'M' | b'S' | b'C' | b'X', b' ', b'0'..=b'9', ..])
    };
    let is_old = |(pid, rest): (&str, &str)| {
        pid.parse::<u32>().is_ok() && rest.starts_with(|c: char| c.is_ascii_digit())
    };
    line.match_indices(':').any(|(at, _)| is_role(at))
        || line.strip_prefix('[').and_then(|l| l.split_once("] ")).is_some_and(is_old)
        || (line.contains("pid=") && line.contains(" role="))
}

/// Detects the output of MONITOR: `1797871864.123456 [0 10.0.0.1:50412] "get" "user:1"`.
fn is_monitor_line(first: &str, second: &str) -> bool {
    let is_time =
        first.split_once('.').is_some_and(|(s, us)| is_number(s) && us.len() == 6 && is_number(us));
    is_time && second.strip_prefix('[').is_some_and(is_number)
}

/// Returns whether the word is a `name:value` pair with one of `names`, such as
/// `redis_version:7.0.15`. Checking for a colon is not enough, because keys such as `user:1`
/// contain one too.
fn is_field(word: &str, names: &[&str]) -> bool {
    word.split_once(':').is_some_and(|(name, _)| names.contains(&name))
}

/// Returns whether the line is a TOML table header such as `[cluster]` or `[[step]]`, with an
/// optional comment.
fn is_table_header(line: &str) -> bool {
    let code = line.split('#').next().unwrap_or_default().trim();
    let name = code.trim_start_matches('[').trim_end_matches(']');
    line.contains(']')
        && !name.is_empty()
        && name.split('.').all(is_bare_key)
        && name.parse::<u64>().is_err()
}

/// Returns whether the word is a bare TOML key.
fn is_bare_key(word: &str) -> bool {
    !word.is_empty()
        && word.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-' | b'.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "07c37dfeb235213a872192d90877d0cd55635b91";

    #[test]
    fn detects_every_kind_in_every_format() {
        let slots = format!(
            "1) 1) (integer) 0\n   2) (integer) 5460\n   3) 1) \"10.0.0.1\"\n      2) (integer) \
             7000\n      3) \"{ID}\"\n"
        );
        for (text, kind) in [
            (
                format!("{ID} 10.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-5460\n"),
                Kind::ClusterNodes,
            ),
            (
                format!("M: {ID} 10.0.0.1:7000\n   slots:[0-5460] (5461 slots) master\n"),
                Kind::ClusterCheck,
            ),
            (slots, Kind::ClusterSlots),
            (
                format!("0\n5460\n10.0.0.1\n7000\n{ID}\n5461\n10922\n10.0.0.2\n7000\n{ID}\n"),
                Kind::ClusterSlots,
            ),
            (format!("[[0,5460,[\"10.0.0.1\",7000,\"{ID}\",[]]]]"), Kind::ClusterSlots),
            (
                format!(
                    "1) 1) \"slots\"\n   2) 1) (integer) 0\n      2) (integer) 5460\n   3) \
                     \"nodes\"\n   4) 1) 1) \"id\"\n 2) \"{ID}\"\n 13) \"replication-offset\"\n"
                ),
                Kind::ClusterShards,
            ),
            (
                "10.0.0.1:7000 (07c37dfe...) -> 9 keys | 5461 slots | 1 slaves.\n[OK] 9 keys in 1 \
                 masters.\n"
                    .into(),
                Kind::ClusterTotals,
            ),
            (
                "10.0.0.1:7000 (07c37dfe...) -> 9 keys | 5461 slots | 1 slaves.\n>>> Performing \
                 Cluster Check (using node 10.0.0.1:7000)\n"
                    .into(),
                Kind::ClusterCheck,
            ),
            ("cluster_state:ok\ncluster_slots_assigned:16384\n".into(), Kind::ClusterInfo),
            ("# Server\nredis_version:7.0.15\n\n# Cluster\ncluster_enabled:1\n".into(), Kind::Info),
            ("role:master\nconnected_slaves:0\n".into(), Kind::Info),
            (
                "1)  1) \"name\"\n    2) \"cache\"\n   13) \"num-other-sentinels\"\n".into(),
                Kind::SentinelMasters,
            ),
            (
                "[{\"name\":\"10.0.0.2:6379\",\"master-link-status\":\"ok\"}]".into(),
                Kind::SentinelReplicas,
            ),
            ("name\nx\nlast-hello-message\n900\n".into(), Kind::SentinelSentinels),
            ("12:M 20 Dec 2026 10:00:00.000 * Ready to accept connections\n".into(), Kind::Log),
            ("redis-1  | 1:M 20 Dec 2026 10:00:00.000 * Ready\n".into(), Kind::Log),
            ("[12] 20 Dec 10:00:00.000 # Server started, Redis version 2.8.24\n".into(), Kind::Log),
            ("# a comment\nport 7000\ncluster-enabled yes\n".into(), Kind::RedisConf),
            (
                "port 26379\nsentinel monitor cache 10.0.0.1 6379 2\nsentinel \
                 down-after-milliseconds cache 5000\n"
                    .into(),
                Kind::SentinelConf,
            ),
            (
                "title = \"one\"\n[cluster]\nmasters = 3\n[[step]]\nat = \"5s\"\nkill = \"n1\"\n"
                    .into(),
                Kind::Scenario,
            ),
        ] {
            assert_eq!(super::kind(&text), Some(kind), "{text}");
        }
        for text in [
            "",
            "hello\n",
            "user_session:1\ncluster_map:2\n",
            "user:1\nuser:2\n",
            "1) \"user:1\"\n",
        ] {
            assert_eq!(super::kind(text), None, "{text}");
        }
    }
}
