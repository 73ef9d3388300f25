//! Replication on three real and three simulated servers: partial and full resyncs, chains,
//! promotion and FAILOVER, compared by INFO and ROLE.

use std::time::Instant;

use engine::resp::Value;

use super::real::{self, Servers};
use super::side::{self, Chapter, Side};
use crate::support::hang;
use crate::support::{SETTINGS, require_redis};

const NODES: usize = 3;
const N1: usize = 0;
const N2: usize = 1;
const N3: usize = 2;
/// Fields that don't depend on ids, ports or timing.
const FIELDS: [&str; 16] = [
    "role",
    "master_link_status",
    "master_sync_in_progress",
    "slave_read_repl_offset",
    "slave_repl_offset",
    "slave_priority",
    "slave_read_only",
    "replica_announced",
    "connected_slaves",
    "master_failover_state",
    "master_repl_offset",
    "second_repl_offset",
    "repl_backlog_active",
    "repl_backlog_size",
    "repl_backlog_first_byte_offset",
    "repl_backlog_histlen",
];
const COUNTERS: [&str; 3] = ["sync_full", "sync_partial_ok", "sync_partial_err"];
/// The position of the master's port in a replica's reply to ROLE.
const PORT_IN_ROLE: usize = 2;

impl Side {
    /// Waits until the replica has everything and its master knows.
    fn wait_for_sync(&mut self, replica: usize, master: usize) {
        let deadline = Instant::now() + hang::LIMIT;
        // Looks for this replica's port, because another one may already be online with the same
        // offset.
        let port = self.field(replica, "server", "tcp_port");
        for _ in 0..1500 {
            let up = self.field(replica, "replication", "master_link_status") == "up";
            let mine = self.field(replica, "replication", "master_repl_offset");
            let its = self.field(master, "replication", "master_repl_offset");
            let acked = self.info(master, "replication").iter().any(|(k, v)| {
                k.starts_with("slave")
                    && v.contains(&format!("port={port},state=online,offset={its},"))
            });
            if up && mine == its && acked {
                return;
            }
            assert!(
                Instant::now() < deadline,
                "n{} is not in sync with n{}",
                replica + 1,
                master + 1
            );
            self.wait(20);
        }
        panic!("n{} is not in sync with n{}", replica + 1, master + 1)
    }

    /// Waits until the roles are swapped.
    fn wait_for_swap(&mut self, old: usize, new: usize) {
        for _ in 0..500 {
            let role = self.field(old, "replication", "role");
            let state = self.field(old, "replication", "master_failover_state");
            if role == "slave"
                && state == "no-failover"
                && self.field(new, "replication", "role") == "master"
            {
                return;
            }
            self.wait(20);
        }
        panic!("n{} does not hand over to n{}", old + 1, new + 1)
    }

    /// Returns what can be compared.
    fn state(&mut self) -> Vec<String> {
        let mut out = Vec::new();
        let mut ids: Vec<String> = vec!["0".repeat(40)];
        for n in 0..NODES {
            let info = self.info(n, "replication");
            for (name, value) in &info {
                if FIELDS.contains(&name.as_str()) {
                    out.push(format!("n{} {name}:{value}", n + 1));
                } else if name.starts_with("master_replid") {
                    // Replication ids are compared by which servers share them.
                    let known = ids.iter().position(|id| id == value).unwrap_or_else(|| {
                        ids.push(value.clone());
                        ids.len() - 1
                    });
                    out.push(format!("n{} {name}:id {known}", n + 1));
                } else if name.starts_with("slave") && value.contains("state=") {
                    let kept = value
                        .split(',')
                        .filter(|p| p.starts_with("state") || p.starts_with("offset"));
                    out.push(format!("n{} {name}:{}", n + 1, kept.collect::<Vec<_>>().join(",")));
                }
            }
            for (name, value) in self.info(n, "stats") {
                if COUNTERS.contains(&name.as_str()) {
                    out.push(format!("n{} {name}:{value}", n + 1));
                }
            }
            let Value::Array(role) = self.ask(n, &["ROLE"]) else { panic!("ROLE is a list") };
            let words: Vec<String> = role
                .iter()
                .enumerate()
                .map(|(i, v)| match v {
                    Value::Array(rows) => format!("{} replicas", rows.len()),
                    _ if i == PORT_IN_ROLE => "port".into(),
                    v => v.to_string(),
                })
                .collect();
            out.push(format!("n{} ROLE {}", n + 1, words.join(" ")));
        }
        out
    }
}

fn settings() -> Vec<(&'static str, &'static str)> {
    // Keeps PINGs out of the replication stream, so that offsets can be compared.
    let mut settings = SETTINGS.to_vec();
    settings.retain(|(name, _)| *name != "repl-ping-replica-period");
    settings.push(("repl-ping-replica-period", "3600"));
    settings
}

/// Runs all steps. Returns the state after each.
fn story(side: &mut Side, ports: &[u16]) -> Vec<Chapter> {
    let port = |n: usize| ports[n].to_string();
    let mut out = Vec::new();
    let fill = |side: &mut Side, n: usize, count: usize| {
        for i in 0..count {
            side.ask(n, &["SET", &format!("key:{i:05}"), &"x".repeat(100)]);
        }
    };
    out.push(("three masters", side.state()));

    side.ask(N1, &["SET", "before", "1"]);
    side.ask(N2, &["REPLICAOF", "127.0.0.1", &port(N1)]);
    side.wait_for_sync(N2, N1);
    fill(side, N1, 10);
    side.wait_for_sync(N2, N1);
    out.push(("a first synchronisation", side.state()));

    side.ask(N2, &["REPLICAOF", "127.0.0.1", &port(N1)]);
    side.ask(N1, &["CLIENT", "KILL", "TYPE", "replica"]);
    fill(side, N1, 3);
    side.wait_for_sync(N2, N1);
    out.push(("a killed link resumes", side.state()));

    side.ask(N3, &["REPLICAOF", "127.0.0.1", &port(N2)]);
    side.wait_for_sync(N3, N2);
    fill(side, N1, 5);
    side.wait_for_sync(N2, N1);
    side.wait_for_sync(N3, N2);
    out.push(("a chain has one history", side.state()));

    side.ask(N2, &["REPLICAOF", "NO", "ONE"]);
    side.wait_for_sync(N3, N2);
    fill(side, N2, 4);
    side.wait_for_sync(N3, N2);
    out.push(("the middle is promoted, its replica resumes", side.state()));

    side.ask(N1, &["REPLICAOF", "127.0.0.1", &port(N2)]);
    side.wait_for_sync(N1, N2);
    out.push(("the old master resumes under the second id", side.state()));

    side.ask(N1, &["REPLICAOF", "NO", "ONE"]);
    fill(side, N1, 2);
    side.ask(N1, &["REPLICAOF", "127.0.0.1", &port(N2)]);
    side.wait_for_sync(N1, N2);
    out.push(("what was written apart is thrown away", side.state()));

    side.ask(N2, &["CONFIG", "SET", "repl-backlog-size", "16384"]);
    side.ask(N3, &["REPLICAOF", "127.0.0.1", "1"]);
    fill(side, N2, 400);
    side.wait_for_sync(N1, N2);
    side.ask(N3, &["REPLICAOF", "127.0.0.1", &port(N2)]);
    side.wait_for_sync(N3, N2);
    out.push(("too much was missed for the backlog", side.state()));
    failovers(side, ports, &mut out);
    out
}

/// FAILOVER, starting with n2 as the master of the others.
fn failovers(side: &mut Side, ports: &[u16], out: &mut Vec<Chapter>) {
    let answers = |side: &mut Side, n: usize, lines: &[String]| -> Vec<String> {
        lines.iter().map(|line| format!("n{} {}", n + 1, side.ask_line(n, line))).collect()
    };
    let to = |n: usize| format!("FAILOVER TO 127.0.0.1 {}", ports[n]);
    let lines = [
        "FAILOVER ABORT",
        "FAILOVER nonsense",
        "FAILOVER TIMEOUT 0",
        "FAILOVER TIMEOUT x",
        "FAILOVER FORCE",
    ];
    let mut lines: Vec<String> = lines.map(String::from).into();
    lines.push(format!("{} FORCE", to(N1)));
    lines.push("FAILOVER TO 127.0.0.1 1".into());
    lines.push("FAILOVER TO 127.0.0.1 x".into());
    lines.push("PSYNC ? -1 FAILOVER".into());
    let refused = answers(side, N2, &lines);
    out.push(("what is refused", [refused, answers(side, N1, &["FAILOVER".into()])].concat()));

    side.wait_for_sync(N1, N2);
    let done = answers(side, N2, &[to(N1)]);
    side.wait_for_swap(N2, N1);
    // Replicas acknowledge once a second, at different moments.
    side.wait_for_sync(N2, N1);
    side.wait_for_sync(N3, N2);
    out.push(("the roles are turned", [done, side.state()].concat()));

    side.ask_line(N1, "SET after failover");
    side.wait_for_sync(N2, N1);
    side.wait_for_sync(N3, N2);
    out.push(("a write goes down the chain", side.state()));

    // The next acknowledgement is up to a second away.
    side.ask_line(N1, "SET unacknowledged 1");
    let lines = [to(N2), to(N2), format!("REPLICAOF 127.0.0.1 {}", ports[N2])];
    let mut waiting = answers(side, N1, &lines);
    waiting.push(side.field(N1, "replication", "master_failover_state"));
    waiting.extend(answers(side, N1, &["FAILOVER ABORT".into()]));
    side.wait_for_sync(N2, N1);
    side.wait_for_sync(N3, N2);
    out.push(("it waits, and is aborted", [waiting, side.state()].concat()));

    side.wait_for_sync(N2, N1);
    side.ask_line(N1, "SET unacknowledged 2");
    let mut late = answers(side, N1, &[format!("{} TIMEOUT 1", to(N2))]);
    side.wait(500);
    late.push(side.field(N1, "replication", "master_failover_state"));
    out.push(("it takes too long", late));

    side.wait_for_sync(N2, N1);
    let any = answers(side, N1, &["FAILOVER TIMEOUT 5000".into()]);
    side.wait_for_swap(N1, N2);
    side.wait_for_sync(N1, N2);
    side.wait_for_sync(N3, N2);
    out.push(("to any replica", [any, side.state()].concat()));
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn replication_matches_real_servers() {
    require_redis();
    let ports = real::free_ports(NODES);
    let nodes: Vec<(u16, bool)> = ports.iter().map(|&p| (p, false)).collect();
    let mut servers = Servers::start(&nodes);
    for n in 0..NODES {
        for (name, value) in settings().into_iter().filter(|(n, _)| n.starts_with("repl-")) {
            servers.ask(n, &["CONFIG", "SET", name, value]);
        }
    }
    let real = story(&mut Side::Real(Box::new(servers)), &ports);
    let simulated = story(&mut Side::simulated(&ports, &settings()), &ports);
    let differences = side::differences(&real, &simulated);
    assert!(
        differences.is_empty(),
        "{} differences:\n{}",
        differences.len(),
        differences.join("\n")
    );
}
