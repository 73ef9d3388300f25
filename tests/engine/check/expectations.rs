//! In each kind of deployment, every kind of expectation can both pass and fail, or is refused.

use std::collections::BTreeSet;
use std::path::Path;

use slotscope::check::{Pattern, happening::HAPPENINGS};
use slotscope::scenario;
use slotscope::trace::Level;
use slotscope::world::World;

use super::parse;

/// n2 is elected, and n3 later migrates to it. This version logs at once why a replica waits.
const CLUSTER: &str = "
cluster = { nodes = 6, version = 'valkey-8.0', config.cluster-node-timeout = 500 }
node = [
    { name = 'n2', replica-of = 'n1' },
    { name = 'n3', replica-of = 'n4' },
    { name = 'n6', replica-of = 'n4' },
]
";
/// The sentinel can only promote n2.
const SENTINEL: &str = "
replication = { replicas = 2, config.repl-diskless-sync-delay = 0 }
sentinel = { sentinels = 1, quorum = 1, down-after-milliseconds = 1500 }
node = [{ name = 'n3', config.replica-priority = 0 }]
";
const PLAIN: &str = "
replication = { replicas = 2, config.repl-diskless-sync-delay = 0 }
";

const APP: &str = "client = [{ kind = 'app', name = 'app', rate = 5 }]";

/// A kind of expectation, with a value that holds after [`story`] and one that fails.
struct Kind {
    key: &'static str,
    holds: &'static str,
    fails: &'static str,
    /// The kind that is recommended if this one is refused outside a cluster.
    instead: Option<&'static str>,
}

const KINDS: [Kind; 19] = [
    Kind {
        key: "cluster-state",
        holds: "{ all = 'ok' }",
        fails: "{ all = 'fail' }",
        instead: Some("role"),
    },
    Kind { key: "role", holds: "{ n2 = 'master' }", fails: "{ n2 = 'replica' }", instead: None },
    Kind { key: "slots", holds: "{ n2 = '> 0' }", fails: "{ n2 = 0 }", instead: Some("role") },
    Kind {
        key: "epoch",
        holds: "{ all = '> 0' }",
        fails: "{ all = 0 }",
        instead: Some("failover"),
    },
    Kind {
        key: "failover",
        holds: "{ of = 'n1', by = 'n2', within = '5s' }",
        fails: "{ of = 'n1', by = 'n3' }",
        instead: None,
    },
    Kind { key: "no-failover", holds: "'n2'", fails: "'any'", instead: None },
    Kind {
        key: "refused",
        holds: "{ node = 'n2', why = 'waiting-delay' }",
        fails: "{ node = 'n2', why = 'data-age' }",
        instead: Some("no-failover"),
    },
    Kind {
        key: "migrated",
        holds: "{ node = 'n3' }",
        fails: "{ node = 'n2' }",
        instead: Some("role"),
    },
    Kind { key: "known", holds: "{ n2 = 'n3' }", fails: "{ n1 = 'n3' }", instead: Some("reply") },
    Kind {
        key: "forgotten",
        holds: "{ n2 = 'n1' }",
        fails: "{ n2 = 'n3' }",
        instead: Some("reply"),
    },
    Kind { key: "writes", holds: "{ acked = '> 0' }", fails: "{ acked = 0 }", instead: None },
    Kind { key: "link", holds: "{ n3 = 'up' }", fails: "{ n3 = 'down' }", instead: None },
    Kind {
        key: "key",
        holds: "{ node = 'n2', name = 'b', value = '1' }",
        fails: "{ node = 'n2', name = 'b' }",
        instead: None,
    },
    Kind {
        key: "health",
        holds: "{ n2 = 'healthy' }",
        fails: "{ n2 = 'unhealthy' }",
        instead: Some("link"),
    },
    Kind { key: "redis-cli", holds: "{ prints = 'PONG' }", fails: "{ exit = 1 }", instead: None },
    Kind {
        key: "reply",
        holds: "{ node = 'n2', is = 'OK' }",
        fails: "{ node = 'n2', starts = 'ERR' }",
        instead: None,
    },
    Kind {
        key: "happened",
        holds: "{ what = 'killed' }",
        fails: "{ what = 'killed', times = 0 }",
        instead: None,
    },
    Kind {
        key: "order",
        holds: "[{ what = 'killed' }, { what = 'master-link-lost' }]",
        fails: "[{ what = 'killed' }, { what = 'killed' }]",
        instead: None,
    },
    Kind { key: "agreement", holds: "true", fails: "true", instead: Some("role") },
];

fn step(at: &str, line: &str) -> String {
    format!(
        r#"
        [[step]]
        at = "{at}"
        {line}
    "#
    )
}

fn command(at: &str, node: &str, run: &str) -> String {
    step(at, &format!("do.command = {{ node = '{node}', run = '{run}' }}"))
}

/// Returns a scenario in which n1 dies, n2 replaces it, and n3 follows n2.
fn story(deployment: &str) -> String {
    let mut text = format!(
        r#"
        title = "A failover"
        end = "16s"
        {APP}
        {deployment}
    "#
    );
    text += &step("1s", "do.kill = 'n1'");
    if deployment == PLAIN {
        text += &command("2s", "n2", "REPLICAOF NO ONE");
        text += &command("2s", "n3", "REPLICAOF {n2.ip} {n2.port}");
    }
    if deployment == CLUSTER {
        text += &command("13s", "n2", "CLUSTER FORGET {n1.id}");
    }
    text += &step("13s", "do.redis-cli.run = '-p {n2.port} PING'");
    text + &command("14s", "n2", "SET b 1")
}

/// Returns the error for a scenario with one more expectation, with its help.
fn refusal(start: &str, expectation: &str) -> Option<String> {
    let text = start.to_string() + &step("16s", &format!("expect.{expectation}"));
    let errors = scenario::parse("a test", &text, Path::new("")).err()?;
    let [error] = errors.problems.as_slice() else { panic!("{errors}") };
    assert!(error.span.start >= start.len(), "{errors}");
    Some(format!("{}: {}", error.message, error.help.as_deref().unwrap_or_default()))
}

/// Returns the keys of `expect` on the reference page, which is made from the parser's table.
fn documented_kinds() -> BTreeSet<String> {
    let page = scenario::reference_markdown();
    let section = page.split("\n## ").find(|section| section.starts_with("`expect`\n"));
    let rows = section.expect("a section").lines().filter_map(|line| line.strip_prefix("| `"));
    rows.filter_map(|row| row.split('`').next()).map(String::from).collect()
}

#[test]
fn every_kind_passes_and_fails_or_is_refused() {
    let tested = BTreeSet::from(KINDS.map(|kind| kind.key.to_string()));
    assert_eq!(tested, documented_kinds(), "each kind of expectation needs a row");
    for deployment in [CLUSTER, SENTINEL, PLAIN] {
        let start = story(deployment);
        let mut passing = Vec::new();
        let mut failing = Vec::new();
        for Kind { key, holds, fails, instead } in KINDS {
            if let Some(instead) = instead
                && deployment != CLUSTER
            {
                let error = refusal(&start, &format!("{key} = {holds}")).expect(key);
                assert!(error.ends_with(&format!("use `expect.{instead}` instead")), "{error}");
            } else {
                passing.push(step("15s", &format!("expect.{key} = {holds}")));
                failing.push(step("15010ms", &format!("expect.{key} = {fails}")));
            }
        }
        let mut text = start.clone() + &passing.concat();
        if deployment == CLUSTER {
            // `agreement` has only one value, so the nodes must disagree.
            text += &command("15001ms", "n5", "CLUSTER SETSLOT 0 NODE {n4.id}");
        }
        text += &failing.concat();
        let outcome = parse(&text).run(1, Level::Headline);
        assert_eq!(outcome.verdicts.len(), passing.len() + failing.len());
        for (i, verdict) in outcome.verdicts.iter().enumerate() {
            assert_eq!(verdict.ok, i < passing.len(), "{deployment}{verdict:?}");
        }
        assert_accepts_its_events(&start, &outcome.world);
    }
}

/// Checks that no event of a run is refused on the host where it happened.
fn assert_accepts_its_events(start: &str, world: &World) {
    let mut events = BTreeSet::new();
    for kind in HAPPENINGS {
        let pattern = Pattern::new(kind, None, None);
        for event in world.trace.events.iter().filter(|event| pattern.matches(world, event)) {
            let host = world.names.host_name(event.host);
            events.insert(format!("{{ what = '{}', on = '{host}' }},", kind.name));
        }
    }
    assert_eq!(refusal(start, &format!("order = [{}]", String::from_iter(events))), None);
}

#[test]
fn refuses_events_and_hosts_that_cannot_apply() {
    let with_app = &format!("{PLAIN}{APP}");
    let with_prober = &format!("{PLAIN}client = [{{ kind = 'prober', node = 'n1' }}]");
    let with_writer = &format!("{PLAIN}client = [{{ kind = 'writer', node = 'n1' }}]");
    for (deployment, expectation, advice) in [
        (SENTINEL, "happened = { what = 'promoted', times = 0 }", "use `+promoted-slave`"),
        (SENTINEL, "order = [{ what = 'killed' }, { what = 'pfail' }]", "use `+sdown`"),
        (CLUSTER, "happened = { what = '+odown', times = 0 }", "use `fail`"),
        (PLAIN, "happened = { what = 'promoted' }", "use `expect.failover`"),
        (PLAIN, "happened = { what = '+switch-master' }", "use `expect.failover`"),
        (SENTINEL, "happened = { what = '+sdown', on = 'n1' }", "such as s1"),
        (SENTINEL, "happened = { what = '+odown', about = 's1' }", "such as n1"),
        (SENTINEL, "happened = { what = 'full-resync', on = 's1' }", "such as n1"),
        (SENTINEL, "happened = { what = '+tilt', about = 's1' }", "write `on = \"s1\"`"),
        (PLAIN, "happened = { what = 'file-copied', on = 'n1' }", "remove `on`"),
        (with_app, "happened = { what = 'killed', on = 'app' }", "such as n1"),
        (with_app, "happened = { what = 'write-refused', about = 'n1' }", "such as app"),
        (with_app, "happened = { what = 'write-refused', on = 'n1', about = 'app' }", "remove one"),
        (SENTINEL, "no-failover = 's1'", "such as n1"),
        (SENTINEL, "failover = { of = 'n1', by = 's1' }", "such as n1"),
        (SENTINEL, "link.s1 = 'down'", "such as n1"),
        (SENTINEL, "role.s1 = 'master'", "such as n1"),
        (SENTINEL, "role.n2 = 'replica of s1'", "such as n1"),
        (SENTINEL, "key = { node = 's1', name = 'b' }", "such as n1"),
        (CLUSTER, "forgotten.n1 = 'n1'", "another node"),
        (CLUSTER, "writes.lost = 0", "[[client]]"),
        (with_prober, "writes.lost = 0", "[[client]]"),
        (with_writer, "writes.stale-reads = 0", "[[client]]"),
        (with_app, "writes.stale-reads = 0", "`reads` above 0"),
        (with_app, "writes.lost-by.'forced failover' = 0", "use `expect.writes.lost`"),
    ] {
        let error = refusal(&format!("title = 'A'{deployment}"), expectation).expect(expectation);
        assert!(error.contains(advice), "{expectation}: {error}");
    }
    for expectation in ["role.s1 = 'down'", "happened = { what = '+sdown', about = 's1' }"] {
        assert_eq!(refusal(&story(SENTINEL), expectation), None);
    }
}

#[test]
fn counts_a_failover_command_in_both_directions() {
    let text = r#"
        title = "There and back"
        end = "7s"
        replication = { replicas = 2, config.repl-diskless-sync-delay = 0 }
        step = [
            { at = "1s", do.command = { node = "n1", run = "FAILOVER TO {n2.ip} {n2.port}" } },
            { at = "4s", expect = { failover = { of = "n1", by = "n2" }, no-failover = "n2" } },
            { at = "5s", do.command = { node = "n2", run = "FAILOVER TO {n1.ip} {n1.port}" } },
            { at = "7s", expect.failover = { of = "n2", by = "n1" } },
        ]
    "#;
    let outcome = parse(text).run(1, Level::Headline);
    assert!(outcome.ok(), "{:?}", outcome.verdicts);
}
