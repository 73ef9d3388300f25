//! Changes to command flags, tips and ACL categories since Redis 7.0.

use crate::base::Release;
use crate::base::release::{
    REDIS_7_2, REDIS_7_2_1, REDIS_7_4, REDIS_8_2, REDIS_8_4, REDIS_8_8, VALKEY_8_0, VALKEY_8_1,
    VALKEY_9_0, VALKEY_9_1,
};

/// Each row lists a release, the commands it changed, and what it added (`+`) or removed (`-`).
/// Taken from the replies of Redis 7.2.11, 8.6 and 8.8, and of Valkey 9.0 and 9.1.
const CHANGES: [(&[Release], &str, &str); 21] = [
    (&[REDIS_7_2], "blmove blpop brpop brpoplpush bzpopmax bzpopmin wait", "-noscript"),
    (&[REDIS_7_2], "cluster|shards cluster|slots", "+loading"),
    (&[REDIS_7_2], "cluster|myshardid", "+nondeterministic_output"),
    (&[REDIS_8_4], "cluster|syncslots", "+nondeterministic_output"),
    (&[REDIS_7_2], "msetnx", "-request_policy:multi_shard -response_policy:agg_min"),
    (&[REDIS_7_2], "randomkey scan", "+response_policy:special"),
    (
        &[REDIS_7_2_1],
        "acl|deluser acl|setuser client|setinfo client|setname config|resetstat config|rewrite",
        "+request_policy:all_nodes +response_policy:all_succeeded",
    ),
    (&[REDIS_7_2_1], "latency|reset", "+response_policy:agg_sum -response_policy:all_succeeded"),
    (&[REDIS_7_4, VALKEY_8_0], "wait", "+blocking +@blocking"),
    (&[REDIS_8_2, VALKEY_8_0], "cluster|slot-stats", "+loading +request_policy:all_shards"),
    (
        &[REDIS_8_8, VALKEY_8_0],
        "cluster|info cluster|myid cluster|myshardid cluster|nodes",
        "+loading",
    ),
    (&[REDIS_8_8], "cluster|count-failure-reports cluster|keyslot cluster|links", "+loading"),
    (&[REDIS_8_8], "cluster|replicas cluster|slaves", "+loading"),
    (&[REDIS_8_8], "psubscribe ssubscribe subscribe", "+denyoom"),
    (&[VALKEY_8_0], "multi watch", "+no_multi"),
    (&[VALKEY_8_1], "exec", "+skip_commandlog -skip_slowlog"),
    (&[VALKEY_9_0], "client|reply", "+no_multi"),
    (&[VALKEY_9_0], "memory|malloc-stats memory|purge", "+loading"),
    (&[VALKEY_9_0], "script|exists script|flush", "+stale"),
    (
        &[VALKEY_9_1],
        "client|caching client|getname client|getredir client|id client|no-evict",
        "+allow_busy",
    ),
    (
        &[VALKEY_9_1],
        "client|no-touch client|reply client|setinfo client|setname select",
        "+allow_busy",
    ),
];

/// Applies all changes up to `release` to `words`, which holds a command's flags, tips or
/// categories. `is_kind` selects the changes that apply to this kind of list.
pub(super) fn apply(
    name: &str,
    release: Release,
    words: &mut Vec<String>,
    is_kind: fn(&str) -> bool,
) {
    let of_command = |row: &&(&[Release], &str, &str)| row.1.split(' ').any(|known| known == name);
    for (since, _, changes) in CHANGES.iter().filter(of_command) {
        if !release.includes_any(since) {
            continue;
        }
        for change in changes.split(' ') {
            let (sign, word) = change.split_at(1);
            if !is_kind(word) {
                continue;
            }
            words.retain(|known| known != word);
            if sign == "+" {
                words.push(word.into());
            }
        }
    }
}

/// Returns whether this release executes a command while it loads, although Redis 7.0 does not.
pub(crate) fn has_gained_loading(name: &str, release: Release) -> bool {
    let mut flags = Vec::new();
    apply(name, release, &mut flags, |word| word == "loading");
    !flags.is_empty()
}
