//! Sends the same commands to a real cluster on loopback and to a simulated one. Errors must match
//! byte for byte. Other replies must match except for ids, times and ports.
//!
//! If two masters bump their configEpoch at about the same time, node ids and timing decide which
//! one gets the higher epoch. From then on epochs are compared by structure, see [`shape::Epochs`].

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // real servers run on real time

mod admin;
mod data;
mod files;
mod lines;
mod live;
mod persist;
mod proxy;
mod real;
mod replication;
mod scripts;
mod sentinel;
mod sentinel_conf;
mod shape;
mod side;

use std::time::{Duration, Instant};

use slotscope::base::Dur;
use slotscope::redis_output::{parse_cluster_info, parse_nodes, parse_slots};
use slotscope::resp::{Protocol, ReplyReader, Value};
use slotscope::world::plan::Action;

use crate::support::{Cluster, skip};
use real::Servers;
use shape::{Epochs, Identity, Names};

/// Makes a reply comparable.
type Shape = fn(&Names, &Value) -> String;
/// Maximum time to reach a state, on either side.
const PATIENCE: Duration = Duration::from_secs(20);
/// Maximum time until two views match.
const SETTLING: Duration = Duration::from_secs(6);
/// Total time to wait for views that never match, so that a failing test ends soon.
const SETTLING_ALL: Duration = Duration::from_secs(24);
/// Maximum time of the whole comparison, which takes about 20 s.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(150);
const POLL_MS: u64 = 50;

/// A real and a simulated deployment: masters m0 to m2 with replicas r0 to r2, a node that is not
/// in the cluster, and a server without cluster mode.
struct Both {
    real: Servers,
    sim: Cluster,
    /// Role and index of each node, per side.
    roles: [Vec<(String, usize)>; 2],
    names: [Names; 2],
    ports: Vec<u16>,
    protocol: Protocol,
    differences: Vec<String>,
    compared: usize,
    /// Time spent waiting for views that never matched.
    wasted: Duration,
    begin: Instant,
}

const REAL: usize = 0;
const SIM: usize = 1;

impl Both {
    fn start() -> Both {
        let ports = real::free_ports(8);
        let spares = [(ports[6], true), (ports[7], false)];
        let six: [u16; 6] = ports[..6].try_into().expect("six");
        let all: Vec<(u16, bool)> = six.iter().map(|&p| (p, true)).chain(spares).collect();
        let mut servers = Servers::start(&all);
        servers.create_cluster(&six);
        let deadline = Instant::now() + PATIENCE;
        while !(0..6).all(|n| is_settled(&mut servers, n)) {
            assert!(Instant::now() < deadline, "the real cluster does not settle");
            std::thread::sleep(Duration::from_millis(POLL_MS));
        }
        let mut both = Both {
            real: servers,
            sim: Cluster::with_spares(six, &spares, 11),
            roles: Default::default(),
            names: Default::default(),
            ports,
            protocol: Protocol::Resp2,
            differences: Vec::new(),
            compared: 0,
            wasted: Duration::ZERO,
            begin: Instant::now(),
        };
        for side in [REAL, SIM] {
            both.roles[side] = (0..3).map(|n| (format!("m{n}"), n)).collect();
            for r in 3..6 {
                let nodes = both.raw(side, r, &["CLUSTER", "NODES"]);
                let nodes = parse_nodes(nodes.as_bytes().expect("a text")).expect("CLUSTER NODES");
                let master =
                    nodes.myself().and_then(|me| me.master).expect("a replica has a master");
                let port = nodes.node(master).expect("a known master").port;
                let of = six.iter().position(|&p| p == port).expect("a master of ours");
                both.roles[side].push((format!("r{of}"), r));
            }
            both.roles[side].extend([("fresh".to_string(), 6), ("alone".to_string(), 7)]);
        }
        both.learn_names();
        both
    }

    /// Asks all nodes for their ids.
    fn learn_names(&mut self) {
        for side in [REAL, SIM] {
            let mut names = Vec::new();
            for (role, n) in self.roles[side].clone() {
                let id = self.raw(side, n, &["CLUSTER", "MYID"]);
                // A server without cluster mode has no id.
                let id = if id.is_error() { "no id" } else { id.as_str().expect("an id") };
                names.push(Identity { role, id: id.to_string(), port: self.ports[n] });
            }
            self.names[side].nodes = names;
        }
    }

    fn raw(&mut self, side: usize, n: usize, words: &[&str]) -> Value {
        if side == REAL {
            return self.real.ask(n, words);
        }
        // Parsed as a client would do it.
        let mut reader = ReplyReader::default();
        reader.feed(&self.sim.ask_and_wait(n, words).to_bytes(self.protocol));
        reader.next_reply().expect("a reply").expect("a whole reply")
    }

    fn node(&self, side: usize, role: &str) -> usize {
        self.roles[side].iter().find(|(r, _)| r == role).expect("a role").1
    }

    fn ask(&mut self, side: usize, role: &str, line: &str) -> Value {
        let words = Vec::from_iter(line.split(' ').map(|word| self.names[side].fill_in(word)));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        self.raw(side, self.node(side, role), &words)
    }

    fn compare(&mut self, role: &str, line: &str, real: &str, sim: &str) {
        assert!(
            self.begin.elapsed() < TOTAL_TIMEOUT,
            "too slow at {role}> {line}: {}",
            self.differences.join("\n")
        );
        self.compared += 1;
        if real != sim {
            self.differences.push(format!("{role}> {line}\n  real: {real}\n  sim:  {sim}"));
        }
    }

    fn shaped_replies(&mut self, role: &str, line: &str, shape: Shape) -> [String; 2] {
        [REAL, SIM].map(|side| {
            let value = self.ask(side, role, line);
            match &value {
                Value::Error(_) => self.names[side].value(&value),
                _ => shape(&self.names[side], &value),
            }
        })
    }

    /// Compares the replies to a line after `shape` has been applied.
    fn compare_shaped(&mut self, role: &str, line: &str, shape: Shape) {
        let [real, sim] = self.shaped_replies(role, line, shape);
        self.compare(role, line, &real, &sim);
    }

    /// Like `compare`, but repeats the question until the replies match, because news travels at
    /// different speeds.
    fn compare_until_equal(
        &mut self,
        role: &str,
        line: &str,
        ask: impl Fn(&mut Both) -> [String; 2],
    ) {
        let begin = Instant::now();
        let mut answers = ask(self);
        let patience = SETTLING.min(SETTLING_ALL.saturating_sub(self.wasted));
        while answers[REAL] != answers[SIM] && begin.elapsed() < patience {
            self.advance(POLL_MS);
            answers = ask(self);
        }
        if answers[REAL] != answers[SIM] {
            self.wasted += begin.elapsed();
        }
        self.compare(role, line, &answers[REAL], &answers[SIM]);
    }

    /// Compares the replies to each line, except for ids and ports.
    fn compare_lines(&mut self, role: &str, lines: &[&str]) {
        for line in lines {
            self.compare_shaped(role, line, Names::value);
        }
    }

    fn compare_info(&mut self, role: &str, line: &str) {
        self.compare_until_equal(role, line, |both| {
            let [real, sim] = [REAL, SIM].map(|side| both.ask(side, role, line));
            [(REAL, &real), (SIM, &sim)].map(|(side, v)| shape::info(&both.names[side], v, &sim))
        });
    }

    /// Compares everything that a node reports about the cluster.
    fn compare_views(&mut self, role: &str) {
        let views: [(&str, Shape); 7] = [
            ("CLUSTER NODES", shape::nodes),
            ("CLUSTER INFO", shape::cluster_info),
            ("CLUSTER SLOTS", shape::slots),
            ("CLUSTER SHARDS", shape::shards),
            ("CLUSTER LINKS", shape::links),
            ("CLUSTER MYID", Names::value),
            ("ROLE", shape::role),
        ];
        for (line, shape) in views {
            self.compare_until_equal(role, line, |both| both.shaped_replies(role, line, shape));
        }
    }

    /// Waits until the reply to a line meets a condition, on both sides.
    fn until(&mut self, role: &str, line: &str, what: &str, done: impl Fn(&Value) -> bool) {
        for side in [REAL, SIM] {
            self.until_on(side, role, line, what, &done);
        }
    }

    fn until_on(
        &mut self,
        side: usize,
        role: &str,
        line: &str,
        what: &str,
        done: &dyn Fn(&Value) -> bool,
    ) {
        let mut waited = Duration::ZERO;
        while !done(&self.ask(side, role, line)) {
            assert!(waited < PATIENCE, "{} {role} does not come to: {what}", ["real", "sim"][side]);
            if side == REAL {
                std::thread::sleep(Duration::from_millis(POLL_MS));
            } else {
                self.sim.run(Dur::ms(POLL_MS));
            }
            waited += Duration::from_millis(POLL_MS);
        }
    }

    fn until_text(&mut self, role: &str, line: &str, part: &str) {
        self.until(role, line, part, |v| v.as_str().is_some_and(|text| text.contains(part)));
    }

    /// From here on, epochs depend on ids and timing.
    fn loosen_epochs(&mut self) {
        for names in &mut self.names {
            names.epochs = Epochs::ByStructure;
        }
    }

    /// Waits until a node sees that `master` has the highest configEpoch, above `than`, on both
    /// sides.
    fn until_greatest(&mut self, role: &str, master: &str, than: [u64; 2]) {
        for side in [REAL, SIM] {
            let id = self.names[side].id(master).to_string();
            let than = than[side];
            self.until_on(side, role, "CLUSTER NODES", "the greatest epoch", &|v: &Value| {
                let nodes =
                    parse_nodes(v.as_bytes().expect("a text")).expect("CLUSTER NODES").nodes;
                let winner = nodes.iter().find(|n| n.name.as_str() == id).map_or(0, |n| n.epoch);
                let others = nodes.iter().filter(|n| n.name.as_str() != id && n.master.is_none());
                winner > than && others.map(|n| n.epoch).all(|epoch| epoch < winner)
            });
        }
    }

    /// Waits until a node sees `other` as a replica, on both sides.
    fn until_replica(&mut self, role: &str, other: &str) {
        for side in [REAL, SIM] {
            let id = self.names[side].id(other).to_string();
            self.until_on(side, role, "CLUSTER NODES", "another replica", &|v: &Value| {
                let nodes =
                    parse_nodes(v.as_bytes().expect("a text")).expect("CLUSTER NODES").nodes;
                nodes.iter().any(|n| n.name.as_str() == id && n.master.is_some())
            });
        }
    }

    /// Returns the currentEpoch that a node reports, per side.
    fn epoch(&mut self, role: &str) -> [u64; 2] {
        [REAL, SIM].map(|side| {
            let info = self.ask(side, role, "CLUSTER INFO");
            parse_cluster_info(info.as_str().expect("a text")).expect("CLUSTER INFO").current_epoch
        })
    }

    /// Lets time pass on both sides.
    fn advance(&mut self, ms: u64) {
        std::thread::sleep(Duration::from_millis(ms));
        self.sim.run(Dur::ms(ms));
    }
}

/// Whether the node reports ok, knows all others and sees a replica in sync for every master.
fn is_settled(servers: &mut Servers, n: usize) -> bool {
    let info = servers.ask(n, &["CLUSTER", "INFO"]);
    let nodes = servers.ask(n, &["CLUSTER", "NODES"]);
    let slots = parse_slots(&servers.ask(n, &["CLUSTER", "SLOTS"])).expect("CLUSTER SLOTS");
    let replication = servers.ask(n, &["INFO", "replication"]);
    let text = |v: &Value| v.as_str().unwrap_or_default().to_string();
    text(&info).contains("cluster_state:ok")
        && text(&nodes).lines().count() == 6
        && !text(&nodes).contains("handshake")
        && !text(&nodes).contains("disconnected")
        && !text(&replication).contains("link_status:down")
        && slots.len() == 3
        && slots.iter().all(|row| row.nodes.len() == 2)
}

#[test]
fn cluster_commands_match_a_real_cluster() {
    if let Some(why) = real::missing() {
        skip(&why);
        return;
    }
    let mut both = Both::start();
    quiet_views(&mut both);
    refusals(&mut both);
    redirections(&mut both);
    slot_migration(&mut both);
    lone_nodes(&mut both);
    join_and_leave(&mut both);
    resp3(&mut both);
    failovers(&mut both);
    forced_failovers(&mut both);
    endpoints(&mut both);
    a_lost_master(&mut both);
    error_counters(&mut both);
    let shown = both.differences.join("\n");
    assert!(
        both.differences.is_empty(),
        "{} of {} differ:\n{shown}",
        both.differences.len(),
        both.compared
    );
    println!("{} replies compared in {} s", both.compared, both.begin.elapsed().as_secs());
}

/// Compares the views of all nodes in a healthy cluster.
fn quiet_views(both: &mut Both) {
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        both.compare_views(role);
        both.compare_lines(role, &["CONFIG RESETSTAT"]);
        both.compare_info(role, "INFO");
        both.compare_info(role, "INFO all");
        both.compare_info(role, "INFO replication server");
        for n in 0..3 {
            both.compare_shaped(role, &format!("CLUSTER REPLICAS {{m{n}}}"), shape::nodes);
            both.compare_shaped(role, &format!("CLUSTER SLAVES {{m{n}}}"), shape::nodes);
        }
    }
    both.compare_lines("m0", &["CLUSTER HELP", "CONFIG HELP", "INFO nonsense", "CLIENT GETNAME"]);
    for pattern in ["*", "cluster-*", "*timeout*", "save maxmemory hz", "nonsense", "HZ hz"] {
        both.compare_shaped("m0", &format!("CONFIG GET {pattern}"), shape::config);
    }
    both.compare_lines("m0", &lines::SETTINGS);
}

/// Compares error replies of a master and a replica.
fn refusals(both: &mut Both) {
    both.compare_lines(
        "m0",
        &["SET bar v", "SET {bar}2 v", "SET {bar}1 v", "CLUSTER COUNTKEYSINSLOT 5061"],
    );
    both.until_text("r0", "INFO keyspace", "keys=3");
    for role in ["m0", "r0"] {
        both.compare_lines(role, lines::CLUSTER);
        both.compare_lines(role, lines::OTHERS);
    }
    both.compare_lines("m0", lines::MASTER);
    both.compare_lines("r0", lines::REPLICA);
    let spaces =
        [&["CLIENT", "SETNAME", "a b"][..], &["NOPE", "a\r\nb", "c d"], &["CLUSTER", "a\r\nb"]];
    for words in spaces {
        let [real, sim] = [REAL, SIM].map(|side| {
            let reply = both.raw(side, 0, words);
            both.names[side].value(&reply)
        });
        both.compare("m0", &words.join("+"), &real, &sim);
    }
    both.compare_info("r0", "INFO keyspace");
}

/// Compares redirections: keys of other nodes, unassigned slots, several slots.
fn redirections(both: &mut Both) {
    for role in ["m0", "r0", "m1"] {
        both.compare_lines(role, lines::KEYS);
    }
    // Without its slot the key cannot be served, and the cluster is down for the rest.
    both.compare_lines("m0", &["CLUSTER DELSLOTS 5061 5062"]);
    both.compare_lines(
        "m0",
        &[
            "GET bar",
            "GET hello",
            "GET foo",
            "SET hello v",
            "DEL bar hello",
            "CLUSTER DELSLOTS 5061",
        ],
    );
    both.compare_shaped("m0", "CLUSTER SLOTS", shape::slots);
    both.compare_shaped("m0", "CLUSTER SHARDS", shape::shards);
    both.compare_lines(
        "m0",
        &["CONFIG SET cluster-allow-reads-when-down yes", "GET hello", "GET foo", "SET hello v"],
    );
    both.compare_lines("m0", &["CONFIG SET cluster-allow-reads-when-down no"]);
    both.compare_lines(
        "m0",
        &["CLUSTER ADDSLOTSRANGE 5061 5062", "GET bar", "CLUSTER ADDSLOTS 5061"],
    );
    both.until_text("m0", "CLUSTER INFO", "cluster_state:ok");
    both.compare_lines("m0", &["GET bar", "SET hello v", "DEL hello"]);
}

/// Moves a slot from m0 to m1 and back.
fn slot_migration(both: &mut Both) {
    // The first master that imports a slot takes the next epoch. Two at the same time collide.
    both.loosen_epochs();
    both.compare_lines("m1", &["CLUSTER SETSLOT 5061 IMPORTING {m0}"]);
    both.compare_lines("m0", &["CLUSTER SETSLOT 5061 MIGRATING {m1}"]);
    for role in ["m0", "m1", "r0"] {
        both.compare_shaped(role, "CLUSTER NODES", shape::nodes);
    }
    both.compare_lines(
        "m0",
        &["GET bar", "GET {bar}9", "DEL bar {bar}9", "DEL {bar}8 {bar}9", "SET {bar}9 v"],
    );
    both.compare_lines(
        "m1",
        &["GET bar", "ASKING", "GET bar", "GET bar", "ASKING", "SET {bar}9 v"],
    );
    both.compare_lines(
        "m1",
        &["ASKING", "PING", "GET {bar}9", "ASKING", "DEL {bar}8 {bar}9", "ASKING", "GET {bar}9"],
    );
    both.compare_lines(
        "m0",
        &["CLUSTER SETSLOT 5061 NODE {m1}", "CLUSTER GETKEYSINSLOT 5061 10", "GET bar"],
    );
    both.compare_lines(
        "m0",
        &["DEL bar", "DEL {bar}1", "DEL {bar}2", "CLUSTER COUNTKEYSINSLOT 5061"],
    );
    both.compare_lines("m1", &["CLUSTER SETSLOT 5061 NODE {m1}", "CLUSTER GETKEYSINSLOT 5061 10"]);
    both.compare_lines("m0", &["CLUSTER SETSLOT 5061 NODE {m1}", "GET bar"]);
    both.advance(200);
    both.compare_lines("m2", &["CLUSTER SETSLOT 5061 NODE {m1}", "GET bar"]);
    both.compare_shaped("m2", "CLUSTER BUMPEPOCH", shape::bump);
    both.compare_shaped("m2", "CLUSTER BUMPEPOCH", shape::bump);
    both.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1"] {
        both.compare_views(role);
    }
    both.compare_lines(
        "m1",
        &["DEL {bar}9", "CLUSTER SETSLOT 5061 MIGRATING {m0}", "CLUSTER SETSLOT 5061 STABLE"],
    );
    both.compare_shaped("m1", "CLUSTER NODES", shape::nodes);
    both.compare_lines(
        "m0",
        &["CLUSTER SETSLOT 5061 IMPORTING {m1}", "CLUSTER SETSLOT 5061 NODE {m0}"],
    );
    both.compare_lines("m1", &["CLUSTER SETSLOT 5061 NODE {m0}"]);
    both.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1"] {
        both.compare_views(role);
    }
}

/// Compares a node that is not in the cluster, and a server without cluster mode.
fn lone_nodes(both: &mut Both) {
    both.compare_lines("alone", lines::ALONE);
    both.compare_info("alone", "INFO");
    both.compare_views("fresh");
    both.compare_lines(
        "fresh",
        &[
            "GET foo",
            "SET foo v",
            "PING",
            "CLUSTER SET-CONFIG-EPOCH 0",
            "CLUSTER SET-CONFIG-EPOCH 5",
        ],
    );
    both.compare_lines(
        "fresh",
        &["CLUSTER SET-CONFIG-EPOCH 6", "CLUSTER BUMPEPOCH", "CLUSTER REPLICATE {fresh}"],
    );
    both.compare_lines(
        "fresh",
        &["CLUSTER FAILOVER", "CLUSTER FAILOVER FORCE", "CLUSTER RESET", "CLUSTER FORGET {fresh}"],
    );
    both.compare_lines("fresh", &["CLUSTER ADDSLOTSRANGE 0 100 102 16383", "GET foo"]);
    both.compare_views("fresh");
    both.compare_lines(
        "fresh",
        &["CLUSTER SETSLOT 101 IMPORTING {fresh}", "CLUSTER ADDSLOTS 101", "CLUSTER SLOTS"],
    );
    both.until_text("fresh", "CLUSTER INFO", "cluster_state:ok");
    both.compare_views("fresh");
    both.compare_lines(
        "fresh",
        &["SET foo v", "CLUSTER RESET", "CLUSTER RESET HARD", "CLUSTER FLUSHSLOTS", "FLUSHALL"],
    );
    both.compare_lines("fresh", &["CLUSTER FLUSHSLOTS", "CLUSTER NODES x", "GET foo"]);
    both.compare_views("fresh");
    both.compare_lines("fresh", &["CLUSTER RESET HARD"]);
    both.learn_names();
    both.compare_views("fresh");
}

/// The lone node joins, becomes a replica and is forgotten.
fn join_and_leave(both: &mut Both) {
    both.compare_lines(
        "m0",
        &["CLUSTER MEET 127.0.0.1 {fresh:port}", "CLUSTER MEET 127.0.0.1 {fresh:port} {fresh:bus}"],
    );
    for role in ["m0", "m1", "r2", "fresh"] {
        both.until(role, "CLUSTER NODES", "seven known nodes", |v| {
            let text = v.as_str().unwrap_or_default();
            text.lines().count() == 7 && !text.contains("handshake")
        });
        both.until_text(role, "CLUSTER INFO", "cluster_state:ok");
    }
    both.advance(300);
    for role in ["m0", "fresh"] {
        both.compare_views(role);
    }
    both.compare_lines(
        "fresh",
        &["CLUSTER REPLICATE {r0}", "CLUSTER REPLICATE {m1}", "CLUSTER REPLICATE {fresh}"],
    );
    both.until_text("fresh", "INFO replication", "master_link_status:up");
    both.advance(300);
    for role in ["m0", "m1", "fresh"] {
        both.compare_views(role);
    }
    both.compare_info("m1", "INFO replication");
    both.compare_lines(
        "fresh",
        &["CLUSTER FORGET {m1}", "CLUSTER REPLICATE {m2}", "CLUSTER FORGET {m1}"],
    );
    both.compare_shaped("fresh", "CLUSTER NODES", shape::nodes);
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        both.compare_lines(role, &["CLUSTER FORGET {fresh}", "CLUSTER FORGET {fresh}"]);
    }
    both.compare_lines("fresh", &["CLUSTER RESET SOFT"]);
    both.advance(300);
    for role in ["m0", "r1", "fresh"] {
        both.compare_views(role);
    }
}

/// Compares replies in RESP3.
fn resp3(both: &mut Both) {
    both.protocol = Protocol::Resp3;
    for side in [REAL, SIM] {
        let n = both.node(side, "m0");
        let hello = both.raw(side, n, &["HELLO", "3"]);
        assert!(matches!(hello, Value::Map(_)), "{hello:?}");
    }
    for line in [
        "HELLO 3 nope",
        "CLIENT GETNAME",
        "CLUSTER MYID",
        "CONFIG GET hz",
        "CONFIG GET nope",
        "GET hello",
    ] {
        both.compare_lines("m0", &[line]);
    }
    both.compare_shaped("m0", "CLUSTER SLOTS", |names, v| names.value(v));
    both.compare_views("m0");
    for line in ["CLUSTER NODES", "CLUSTER INFO", "INFO"] {
        for side in [REAL, SIM] {
            let value = both.ask(side, "m0", line);
            assert!(matches!(&value, Value::Verbatim { format, .. } if format == b"txt"), "{line}");
        }
    }
    let m0 = [REAL, SIM].map(|side| both.node(side, "m0"));
    for side in [REAL, SIM] {
        let hello = both.raw(side, m0[side], &["HELLO", "2"]);
        assert!(hello.as_pairs().is_some(), "{hello:?}");
    }
    both.protocol = Protocol::Resp2;
    both.compare_lines("m0", &["GET hello"]);
}

/// r0 replaces m0, and m0 takes over again with TAKEOVER.
fn failovers(both: &mut Both) {
    // A PING at the wrong moment would put a master ahead of its replica and force a full resync.
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        both.compare_lines(role, &["CONFIG SET repl-ping-replica-period 3600"]);
    }
    let before = both.epoch("r0");
    both.compare_lines("r0", &["CLUSTER FAILOVER"]);
    both.until_text("r0", "CLUSTER NODES", "myself,master");
    for role in ["m0", "m1", "r0", "r2"] {
        both.until_greatest(role, "r0", before);
    }
    both.until_text("m0", "CLUSTER NODES", "myself,slave");
    both.until_text("m0", "INFO replication", "master_link_status:up");
    both.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        both.compare_views(role);
        both.compare_info(role, "INFO replication");
    }
    both.compare_lines("r0", &["GET bar", "CLUSTER FAILOVER"]);
    both.compare_lines(
        "m0",
        &["GET bar", "SET bar v", "READONLY", "GET bar", "SET bar v", "READWRITE", "GET bar"],
    );
    let before = both.epoch("m0");
    both.compare_lines("m0", &["CLUSTER FAILOVER TAKEOVER"]);
    // A node that has not heard of the epoch would use it again.
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        both.until_greatest(role, "m0", before);
    }
    both.until_text("r0", "CLUSTER NODES", "myself,slave");
    both.until_text("r0", "INFO replication", "master_link_status:up");
    both.advance(300);
    for role in ["m0", "m1", "r0"] {
        both.compare_views(role);
        both.compare_info(role, "INFO replication");
    }
}

/// r1 replaces m1 with FORCE, and m1 does the same.
fn forced_failovers(both: &mut Both) {
    for (heir, other) in [("r1", "m1"), ("m1", "r1")] {
        let before = both.epoch(heir);
        both.compare_lines(heir, &["CLUSTER FAILOVER FORCE x", "CLUSTER FAILOVER FORCE"]);
        for role in ["m0", "m1", "m2", "r1"] {
            both.until_greatest(role, heir, before);
        }
        both.until_text(heir, "CLUSTER NODES", "myself,master");
        both.until_text(other, "CLUSTER NODES", "myself,slave");
        both.until_text(other, "INFO replication", "master_link_status:up");
        // A node that still considers it a master refuses its vote.
        for role in ["m0", "m2", heir] {
            both.until_replica(role, other);
        }
        both.advance(300);
        both.compare_lines(heir, &["CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER TAKEOVER"]);
        for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
            both.compare_views(role);
            both.compare_info(role, "INFO replication");
        }
    }
}

/// Compares the endpoints that clients are told to use.
fn endpoints(both: &mut Both) {
    // A returning replica is listed once its offset is known.
    for role in ["m0", "m1"] {
        both.until(role, "CLUSTER SLOTS", "every master has a replica", |v| {
            parse_slots(v)
                .is_ok_and(|rows| rows.len() == 3 && rows.iter().all(|row| row.nodes.len() == 2))
        });
    }
    both.compare_lines("m0", &["CONFIG SET cluster-announce-hostname host-0.example"]);
    both.compare_lines("r1", &["CONFIG SET cluster-announce-hostname host-4.example"]);
    for role in ["m0", "m1"] {
        both.until_text(role, "CLUSTER NODES", ",host-0.example");
        both.until_text(role, "CLUSTER NODES", ",host-4.example");
        for kind in ["hostname", "unknown-endpoint", "ip"] {
            both.compare_lines(
                role,
                &[&format!("CONFIG SET cluster-preferred-endpoint-type {kind}")],
            );
            both.compare_lines(role, &["GET bar", "GET foo", "CLUSTER SLOTS"]);
            both.compare_views(role);
        }
    }
    both.compare_lines(
        "m0",
        &["CONFIG SET cluster-announce-hostname \"\"", "CONFIG SET cluster-announce-hostname a..b"],
    );
}

/// Kills m2 and waits for the election of r2.
fn a_lost_master(both: &mut Both) {
    let before = both.epoch("m1");
    let m2 = both.node(REAL, "m2");
    both.real.kill(m2);
    both.sim.world.act(&Action::Kill { node: "n3".into() });
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        both.until_text(role, "CLUSTER NODES", "master,fail ");
    }
    both.until_text("r2", "CLUSTER NODES", "myself,master");
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        both.until_greatest(role, "r2", before);
    }
    both.advance(300);
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        both.compare_views(role);
        both.compare_lines(
            role,
            &["GET foo", "CLUSTER REPLICAS {r2}", "CLUSTER COUNT-FAILURE-REPORTS {r2}"],
        );
        both.compare_info(role, "INFO replication");
    }
}

/// Compares the error counters.
fn error_counters(both: &mut Both) {
    for role in ["m1", "r1"] {
        both.compare_info(role, "INFO errorstats");
    }
    both.compare_lines("m1", &["CONFIG RESETSTAT"]);
    both.compare_info("m1", "INFO errorstats");
}
