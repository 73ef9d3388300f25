//! The book's page on the rules of versions.

use engine::redis::rules::{Rules, Texts, Version, all, dumps, since};

/// Generates the book's "Version rules" page.
pub fn reference_markdown() -> String {
    let versions: Vec<String> = Version::ALL.iter().map(|v| format!("`{v}`")).collect();
    let mut out = format!(
        "# Version rules\n\nVersions of Redis and Valkey differ in how they detect failures, \
         elect replicas and fail over. `version` in `[cluster]`, `[replication]`, `[sentinel]` or \
         `[[node]]` of a scenario can be any release since Redis 6.2, such as `redis-7.2.5`. The \
         name of a series means its latest known release: {}. The default is `{}`. A later patch \
         release inherits the rules of its series, with a note. A series that \
         is too new to be known gets the rules of the one before it, with a note, and a \
         comparison with it has no verdict. `redis-unstable` and `valkey-unstable` are the latest \
         known releases with those changes of their development branches that are listed here. \
         `rules` changes single rules, and so do `--set` and `--sweep` of `slotscope \
         lab`:\n\n```sh\nslotscope lab failover --sweep \
         version=redis-7.0,valkey-9.1\nslotscope lab failover --set cluster-node-timeout=2s --sweep \
         election.delay=fixed,scaled\n```\n\nEach release inherits the rules of its predecessor, \
         except for the changes listed here. Valkey is a fork of Redis 7.2.4. The last column \
         names pull requests and functions. A change marked **unconfirmed** comes from release \
         notes and pull requests alone: no real program has confirmed it.\n\n| rule | description \
         | values | value since | source |\n| --- | --- | --- | --- | --- |\n",
        versions.join(", "),
        Version::default(),
    );
    for rule in all() {
        let mut values = Vec::new();
        for release in ["redis-6.2"].iter().chain(rule.changes) {
            let version = since(release);
            values.push(format!(
                "{release}: `{}`{}",
                Rules::of(version).value(rule),
                mark(version)
            ));
        }
        out.push_str(&format!(
            "| `{}` | {} | {} | {} | {} |\n",
            rule.key,
            rule.doc,
            rule.allowed_values(),
            values.join(", "),
            rule.source
        ));
    }
    out + &dump_formats() + &other_differences()
}

fn mark(version: Version) -> &'static str {
    if version.is_unconfirmed() { " (**unconfirmed**)" } else { "" }
}

fn dump_formats() -> String {
    let mut out = String::from(
        "\n## Dump formats\n\nA release reads its own format and those with a lower number: at its \
         start, in a full synchronisation, and in a key that MIGRATE brings. Valkey also skips 12 \
         to 79, which belong to Redis. See [Try an upgrade](../upgrade.md).\n\n| since | RDB \
         version |\n| --- | --- |\n| `redis-6.2` | 9 |\n",
    );
    for (version, number) in dumps::changes() {
        let (_, [major, minor]) = version.release().series();
        let series = format!("{}-{major}.{minor}", version.release().server());
        out.push_str(&format!("| `{series}` | {number}{} |\n", mark(version)));
    }
    out
}

fn other_differences() -> String {
    let mut out = String::from(
        "\n## Other differences\n\nA server also has the log messages, the commands (`COMMAND \
         LIST`) and the [directives](directives.md) of its version. Commands that the simulator \
         does not support return an error that says so. These details differ, too:\n\n| detail | \
         changes in |\n| --- | --- |\n",
    );
    for (doc, releases) in Texts::TABLE {
        let releases =
            releases.iter().map(|release| format!("`{release}`{}", mark(since(release))));
        out.push_str(&format!("| {doc} | {} |\n", Vec::from_iter(releases).join(", ")));
    }
    out
}
