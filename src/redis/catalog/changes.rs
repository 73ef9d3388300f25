//! Changes to command flags, tips and ACL categories since Redis 7.0.

use crate::base::Release;

/// Each row lists a release, the commands it changed, and what it added (`+`) or removed (`-`).
/// Taken from the replies of Redis 7.2.11, 8.6 and 8.8, and of Valkey 9.0 and 9.1.
const CHANGES: [(&str, &str, &str); 21] = [
    ("Redis 7.2", "blmove blpop brpop brpoplpush bzpopmax bzpopmin wait", "-noscript"),
    ("Redis 7.2", "cluster|shards cluster|slots", "+loading"),
    ("Redis 7.2", "cluster|myshardid", "+nondeterministic_output"),
    ("Redis 8.4", "cluster|syncslots", "+nondeterministic_output"),
    ("Redis 7.2", "msetnx", "-request_policy:multi_shard -response_policy:agg_min"),
    ("Redis 7.2", "randomkey scan", "+response_policy:special"),
    (
        "Redis 7.2.1",
        "acl|deluser acl|setuser client|setinfo client|setname config|resetstat config|rewrite",
        "+request_policy:all_nodes +response_policy:all_succeeded",
    ),
    ("Redis 7.2.1", "latency|reset", "+response_policy:agg_sum -response_policy:all_succeeded"),
    ("Redis 7.4, Valkey 8.0", "wait", "+blocking +@blocking"),
    ("Redis 8.2, Valkey 8.0", "cluster|slot-stats", "+loading +request_policy:all_shards"),
    (
        "Redis 8.8, Valkey 8.0",
        "cluster|info cluster|myid cluster|myshardid cluster|nodes",
        "+loading",
    ),
    ("Redis 8.8", "cluster|count-failure-reports cluster|keyslot cluster|links", "+loading"),
    ("Redis 8.8", "cluster|replicas cluster|slaves", "+loading"),
    ("Redis 8.8", "psubscribe ssubscribe subscribe", "+denyoom"),
    ("Valkey 8.0", "multi watch", "+no_multi"),
    ("Valkey 8.1", "exec", "+skip_commandlog -skip_slowlog"),
    ("Valkey 9.0", "client|reply", "+no_multi"),
    ("Valkey 9.0", "memory|malloc-stats memory|purge", "+loading"),
    ("Valkey 9.0", "script|exists script|flush", "+stale"),
    (
        "Valkey 9.1",
        "client|caching client|getname client|getredir client|id client|no-evict",
        "+allow_busy",
    ),
    (
        "Valkey 9.1",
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
    let of_command = |row: &&(&str, &str, &str)| row.1.split(' ').any(|known| known == name);
    for (since, _, changes) in CHANGES.iter().filter(of_command) {
        if !release.has(since) {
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
