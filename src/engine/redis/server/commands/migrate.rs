//! Argument parsing for MIGRATE. The exchange with the target server is in `server::migrate`.

use super::super::migrate::MigrateRequest;
use super::{
    Bytes, Caller, Command, Cx, NOT_AN_INTEGER, Reply, SYNTAX, Server, Value, integer, refuse,
};
use crate::base::Dur;

/// The timeout used if the `timeout` argument is 0 or negative.
const DEFAULT_TIMEOUT: Dur = Dur::secs(1);

/// Returns the key positions in a MIGRATE request. Empty if it has both a single key and the KEYS
/// option.
///
/// redis: migrateGetKeys @7.0.15
pub fn find_keys(args: &[Bytes]) -> Vec<usize> {
    let mut i = 6;
    while let Some(word) = args.get(i) {
        i += match word.to_ascii_lowercase().as_slice() {
            b"keys" if args[3].is_empty() => return (i + 1..args.len()).collect(),
            b"keys" => return Vec::new(),
            b"auth" => 2,
            b"auth2" => 3,
            _ => 1,
        };
    }
    vec![3]
}

/// MIGRATE host port key|"" db timeout \[COPY\] \[REPLACE\] \[AUTH password | AUTH2 user password\]
/// \[KEYS key...\]
///
/// redis: migrateCommand @7.0.15
pub fn migrate(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let mut copy = false;
    let mut replace = false;
    let mut auth = None;
    let mut keys = &args[3..4];
    let mut rest = &args[6..];
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"copy", _) => copy = true,
            (b"replace", _) => replace = true,
            (b"auth", [password, more @ ..]) => {
                auth = Some(vec![Bytes::from(b"AUTH"), password.clone()]);
                rest = more;
            }
            (b"auth2", [user, password, more @ ..]) => {
                auth = Some(vec![Bytes::from(b"AUTH"), user.clone(), password.clone()]);
                rest = more;
            }
            (b"keys", _) if args[3].is_empty() => keys = std::mem::take(&mut rest),
            (b"keys", _) => {
                return refuse(
                    "When using MIGRATE KEYS option, the key argument must be set to the empty \
                     string",
                );
            }
            _ => return refuse(SYNTAX),
        }
    }
    let (Some(timeout), Some(db)) = (integer(&args[5]), integer(&args[4])) else {
        return refuse(NOT_AN_INTEGER);
    };
    let found: Vec<Bytes> =
        keys.iter().filter(|key| server.lookup_read(cx, caller, key).is_some()).cloned().collect();
    if found.is_empty() {
        return Ok(Value::status("NOKEY"));
    }
    let request = MigrateRequest {
        caller,
        host: args[1].clone(),
        port: args[2].clone(),
        db,
        timeout: if timeout > 0 { Dur::ms(timeout as u64) } else { DEFAULT_TIMEOUT },
        copy,
        replace,
        auth: auth.map(Into::into),
        keys: found,
    };
    server.begin_migration(cx, request)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::request::request;

    #[test]
    fn finds_keys_by_the_options() {
        let of = |line: &str| find_keys(&request(&line.split(' ').collect::<Vec<_>>()));
        assert_eq!(of("MIGRATE h 1 key 0 10"), [3]);
        assert_eq!(of("MIGRATE h 1 key 0 10 COPY AUTH keys REPLACE"), [3]);
        assert_eq!(of("MIGRATE h 1  0 10 REPLACE KEYS a b"), [8, 9]);
        assert_eq!(of("MIGRATE h 1 key 0 10 KEYS a b"), [0usize; 0]);
    }
}
