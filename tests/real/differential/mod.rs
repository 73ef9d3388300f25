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
        reader.feed(&self.sim.ask_words_and_wait(n, words).to_bytes(self.protocol));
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
        self.compare_until_equal(role, line, |b| {
            let [real, sim] = [REAL, SIM].map(|side| b.ask(side, role, line));
            [(REAL, &real), (SIM, &sim)].map(|(side, v)| shape::info(&b.names[side], v, &sim))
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
            self.compare_until_equal(role, line, |b| b.shaped_replies(role, line, shape));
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
    let mut b = Both::start();
    quiet_views(&mut b);
    refusals(&mut b);
    redirections(&mut b);
    slot_migration(&mut b);
    lone_nodes(&mut b);
    join_and_leave(&mut b);
    resp3(&mut b);
    failovers(&mut b);
    forced_failovers(&mut b);
    endpoints(&mut b);
    a_lost_master(&mut b);
    error_counters(&mut b);
    let shown = b.differences.join("\n");
    assert!(b.differences.is_empty(), "{} of {} differ:\n{shown}", b.differences.len(), b.compared);
    println!("{} replies compared in {} s", b.compared, b.begin.elapsed().as_secs());
}

/// Compares the views of all nodes in a healthy cluster.
fn quiet_views(b: &mut Both) {
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        b.compare_views(role);
        b.compare_lines(role, &["CONFIG RESETSTAT"]);
        b.compare_info(role, "INFO");
        b.compare_info(role, "INFO all");
        b.compare_info(role, "INFO replication server");
        for n in 0..3 {
            b.compare_shaped(role, &format!("CLUSTER REPLICAS {{m{n}}}"), shape::nodes);
            b.compare_shaped(role, &format!("CLUSTER SLAVES {{m{n}}}"), shape::nodes);
        }
    }
    b.compare_lines("m0", &["CLUSTER HELP", "CONFIG HELP", "INFO nonsense", "CLIENT GETNAME"]);
    for pattern in ["*", "cluster-*", "*timeout*", "save maxmemory hz", "nonsense", "HZ hz"] {
        b.compare_shaped("m0", &format!("CONFIG GET {pattern}"), shape::config);
    }
    b.compare_lines("m0", &lines::SETTINGS);
}

/// Compares error replies of a master and a replica.
fn refusals(b: &mut Both) {
    b.compare_lines(
        "m0",
        &["SET bar v", "SET {bar}2 v", "SET {bar}1 v", "CLUSTER COUNTKEYSINSLOT 5061"],
    );
    b.until_text("r0", "INFO keyspace", "keys=3");
    for role in ["m0", "r0"] {
        b.compare_lines(role, lines::CLUSTER);
        b.compare_lines(role, lines::OTHERS);
    }
    b.compare_lines("m0", lines::MASTER);
    b.compare_lines("r0", lines::REPLICA);
    let spaces =
        [&["CLIENT", "SETNAME", "a b"][..], &["NOPE", "a\r\nb", "c d"], &["CLUSTER", "a\r\nb"]];
    for words in spaces {
        let [real, sim] = [REAL, SIM].map(|side| {
            let reply = b.raw(side, 0, words);
            b.names[side].value(&reply)
        });
        b.compare("m0", &words.join("+"), &real, &sim);
    }
    b.compare_info("r0", "INFO keyspace");
}

/// Compares redirections: keys of other nodes, unassigned slots, several slots.
fn redirections(b: &mut Both) {
    for role in ["m0", "r0", "m1"] {
        b.compare_lines(role, lines::KEYS);
    }
    // Without its slot the key cannot be served, and the cluster is down for the rest.
    b.compare_lines("m0", &["CLUSTER DELSLOTS 5061 5062"]);
    b.compare_lines(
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
    b.compare_shaped("m0", "CLUSTER SLOTS", shape::slots);
    b.compare_shaped("m0", "CLUSTER SHARDS", shape::shards);
    b.compare_lines(
        "m0",
        &["CONFIG SET cluster-allow-reads-when-down yes", "GET hello", "GET foo", "SET hello v"],
    );
    b.compare_lines("m0", &["CONFIG SET cluster-allow-reads-when-down no"]);
    b.compare_lines("m0", &["CLUSTER ADDSLOTSRANGE 5061 5062", "GET bar", "CLUSTER ADDSLOTS 5061"]);
    b.until_text("m0", "CLUSTER INFO", "cluster_state:ok");
    b.compare_lines("m0", &["GET bar", "SET hello v", "DEL hello"]);
}

/// Moves a slot from m0 to m1 and back.
fn slot_migration(b: &mut Both) {
    // The first master that imports a slot takes the next epoch. Two at the same time collide.
    b.loosen_epochs();
    b.compare_lines("m1", &["CLUSTER SETSLOT 5061 IMPORTING {m0}"]);
    b.compare_lines("m0", &["CLUSTER SETSLOT 5061 MIGRATING {m1}"]);
    for role in ["m0", "m1", "r0"] {
        b.compare_shaped(role, "CLUSTER NODES", shape::nodes);
    }
    b.compare_lines(
        "m0",
        &["GET bar", "GET {bar}9", "DEL bar {bar}9", "DEL {bar}8 {bar}9", "SET {bar}9 v"],
    );
    b.compare_lines("m1", &["GET bar", "ASKING", "GET bar", "GET bar", "ASKING", "SET {bar}9 v"]);
    b.compare_lines(
        "m1",
        &["ASKING", "PING", "GET {bar}9", "ASKING", "DEL {bar}8 {bar}9", "ASKING", "GET {bar}9"],
    );
    b.compare_lines(
        "m0",
        &["CLUSTER SETSLOT 5061 NODE {m1}", "CLUSTER GETKEYSINSLOT 5061 10", "GET bar"],
    );
    b.compare_lines("m0", &["DEL bar", "DEL {bar}1", "DEL {bar}2", "CLUSTER COUNTKEYSINSLOT 5061"]);
    b.compare_lines("m1", &["CLUSTER SETSLOT 5061 NODE {m1}", "CLUSTER GETKEYSINSLOT 5061 10"]);
    b.compare_lines("m0", &["CLUSTER SETSLOT 5061 NODE {m1}", "GET bar"]);
    b.advance(200);
    b.compare_lines("m2", &["CLUSTER SETSLOT 5061 NODE {m1}", "GET bar"]);
    b.compare_shaped("m2", "CLUSTER BUMPEPOCH", shape::bump);
    b.compare_shaped("m2", "CLUSTER BUMPEPOCH", shape::bump);
    b.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1"] {
        b.compare_views(role);
    }
    b.compare_lines(
        "m1",
        &["DEL {bar}9", "CLUSTER SETSLOT 5061 MIGRATING {m0}", "CLUSTER SETSLOT 5061 STABLE"],
    );
    b.compare_shaped("m1", "CLUSTER NODES", shape::nodes);
    b.compare_lines(
        "m0",
        &["CLUSTER SETSLOT 5061 IMPORTING {m1}", "CLUSTER SETSLOT 5061 NODE {m0}"],
    );
    b.compare_lines("m1", &["CLUSTER SETSLOT 5061 NODE {m0}"]);
    b.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1"] {
        b.compare_views(role);
    }
}

/// Compares a node that is not in the cluster, and a server without cluster mode.
fn lone_nodes(b: &mut Both) {
    b.compare_lines("alone", lines::ALONE);
    b.compare_info("alone", "INFO");
    b.compare_views("fresh");
    b.compare_lines(
        "fresh",
        &[
            "GET foo",
            "SET foo v",
            "PING",
            "CLUSTER SET-CONFIG-EPOCH 0",
            "CLUSTER SET-CONFIG-EPOCH 5",
        ],
    );
    b.compare_lines(
        "fresh",
        &["CLUSTER SET-CONFIG-EPOCH 6", "CLUSTER BUMPEPOCH", "CLUSTER REPLICATE {fresh}"],
    );
    b.compare_lines(
        "fresh",
        &["CLUSTER FAILOVER", "CLUSTER FAILOVER FORCE", "CLUSTER RESET", "CLUSTER FORGET {fresh}"],
    );
    b.compare_lines("fresh", &["CLUSTER ADDSLOTSRANGE 0 100 102 16383", "GET foo"]);
    b.compare_views("fresh");
    b.compare_lines(
        "fresh",
        &["CLUSTER SETSLOT 101 IMPORTING {fresh}", "CLUSTER ADDSLOTS 101", "CLUSTER SLOTS"],
    );
    b.until_text("fresh", "CLUSTER INFO", "cluster_state:ok");
    b.compare_views("fresh");
    b.compare_lines(
        "fresh",
        &["SET foo v", "CLUSTER RESET", "CLUSTER RESET HARD", "CLUSTER FLUSHSLOTS", "FLUSHALL"],
    );
    b.compare_lines("fresh", &["CLUSTER FLUSHSLOTS", "CLUSTER NODES x", "GET foo"]);
    b.compare_views("fresh");
    b.compare_lines("fresh", &["CLUSTER RESET HARD"]);
    b.learn_names();
    b.compare_views("fresh");
}

/// The lone node joins, becomes a replica and is forgotten.
fn join_and_leave(b: &mut Both) {
    b.compare_lines(
        "m0",
        &["CLUSTER MEET 127.0.0.1 {fresh:port}", "CLUSTER MEET 127.0.0.1 {fresh:port} {fresh:bus}"],
    );
    for role in ["m0", "m1", "r2", "fresh"] {
        b.until(role, "CLUSTER NODES", "seven known nodes", |v| {
            let text = v.as_str().unwrap_or_default();
            text.lines().count() == 7 && !text.contains("handshake")
        });
        b.until_text(role, "CLUSTER INFO", "cluster_state:ok");
    }
    b.advance(300);
    for role in ["m0", "fresh"] {
        b.compare_views(role);
    }
    b.compare_lines(
        "fresh",
        &["CLUSTER REPLICATE {r0}", "CLUSTER REPLICATE {m1}", "CLUSTER REPLICATE {fresh}"],
    );
    b.until_text("fresh", "INFO replication", "master_link_status:up");
    b.advance(300);
    for role in ["m0", "m1", "fresh"] {
        b.compare_views(role);
    }
    b.compare_info("m1", "INFO replication");
    b.compare_lines(
        "fresh",
        &["CLUSTER FORGET {m1}", "CLUSTER REPLICATE {m2}", "CLUSTER FORGET {m1}"],
    );
    b.compare_shaped("fresh", "CLUSTER NODES", shape::nodes);
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        b.compare_lines(role, &["CLUSTER FORGET {fresh}", "CLUSTER FORGET {fresh}"]);
    }
    b.compare_lines("fresh", &["CLUSTER RESET SOFT"]);
    b.advance(300);
    for role in ["m0", "r1", "fresh"] {
        b.compare_views(role);
    }
}

/// Compares replies in RESP3.
fn resp3(b: &mut Both) {
    b.protocol = Protocol::Resp3;
    for side in [REAL, SIM] {
        let n = b.node(side, "m0");
        let hello = b.raw(side, n, &["HELLO", "3"]);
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
        b.compare_lines("m0", &[line]);
    }
    b.compare_shaped("m0", "CLUSTER SLOTS", |names, v| names.value(v));
    b.compare_views("m0");
    for line in ["CLUSTER NODES", "CLUSTER INFO", "INFO"] {
        for side in [REAL, SIM] {
            let value = b.ask(side, "m0", line);
            assert!(matches!(&value, Value::Verbatim { format, .. } if format == b"txt"), "{line}");
        }
    }
    let m0 = [REAL, SIM].map(|side| b.node(side, "m0"));
    for side in [REAL, SIM] {
        let hello = b.raw(side, m0[side], &["HELLO", "2"]);
        assert!(hello.as_pairs().is_some(), "{hello:?}");
    }
    b.protocol = Protocol::Resp2;
    b.compare_lines("m0", &["GET hello"]);
}

/// r0 replaces m0, and m0 takes over again with TAKEOVER.
fn failovers(b: &mut Both) {
    // A PING at the wrong moment would put a master ahead of its replica and force a full resync.
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        b.compare_lines(role, &["CONFIG SET repl-ping-replica-period 3600"]);
    }
    let before = b.epoch("r0");
    b.compare_lines("r0", &["CLUSTER FAILOVER"]);
    b.until_text("r0", "CLUSTER NODES", "myself,master");
    for role in ["m0", "m1", "r0", "r2"] {
        b.until_greatest(role, "r0", before);
    }
    b.until_text("m0", "CLUSTER NODES", "myself,slave");
    b.until_text("m0", "INFO replication", "master_link_status:up");
    b.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        b.compare_views(role);
        b.compare_info(role, "INFO replication");
    }
    b.compare_lines("r0", &["GET bar", "CLUSTER FAILOVER"]);
    b.compare_lines(
        "m0",
        &["GET bar", "SET bar v", "READONLY", "GET bar", "SET bar v", "READWRITE", "GET bar"],
    );
    let before = b.epoch("m0");
    b.compare_lines("m0", &["CLUSTER FAILOVER TAKEOVER"]);
    // A node that has not heard of the epoch would use it again.
    for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
        b.until_greatest(role, "m0", before);
    }
    b.until_text("r0", "CLUSTER NODES", "myself,slave");
    b.until_text("r0", "INFO replication", "master_link_status:up");
    b.advance(300);
    for role in ["m0", "m1", "r0"] {
        b.compare_views(role);
        b.compare_info(role, "INFO replication");
    }
}

/// r1 replaces m1 with FORCE, and m1 does the same.
fn forced_failovers(b: &mut Both) {
    for (heir, other) in [("r1", "m1"), ("m1", "r1")] {
        let before = b.epoch(heir);
        b.compare_lines(heir, &["CLUSTER FAILOVER FORCE x", "CLUSTER FAILOVER FORCE"]);
        for role in ["m0", "m1", "m2", "r1"] {
            b.until_greatest(role, heir, before);
        }
        b.until_text(heir, "CLUSTER NODES", "myself,master");
        b.until_text(other, "CLUSTER NODES", "myself,slave");
        b.until_text(other, "INFO replication", "master_link_status:up");
        // A node that still considers it a master refuses its vote.
        for role in ["m0", "m2", heir] {
            b.until_replica(role, other);
        }
        b.advance(300);
        b.compare_lines(heir, &["CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER TAKEOVER"]);
        for role in ["m0", "m1", "m2", "r0", "r1", "r2"] {
            b.compare_views(role);
            b.compare_info(role, "INFO replication");
        }
    }
}

/// Compares the endpoints that clients are told to use.
fn endpoints(b: &mut Both) {
    // A returning replica is listed once its offset is known.
    for role in ["m0", "m1"] {
        b.until(role, "CLUSTER SLOTS", "every master has a replica", |v| {
            parse_slots(v)
                .is_ok_and(|rows| rows.len() == 3 && rows.iter().all(|row| row.nodes.len() == 2))
        });
    }
    b.compare_lines("m0", &["CONFIG SET cluster-announce-hostname host-0.example"]);
    b.compare_lines("r1", &["CONFIG SET cluster-announce-hostname host-4.example"]);
    for role in ["m0", "m1"] {
        b.until_text(role, "CLUSTER NODES", ",host-0.example");
        b.until_text(role, "CLUSTER NODES", ",host-4.example");
        for kind in ["hostname", "unknown-endpoint", "ip"] {
            b.compare_lines(role, &[&format!("CONFIG SET cluster-preferred-endpoint-type {kind}")]);
            b.compare_lines(role, &["GET bar", "GET foo", "CLUSTER SLOTS"]);
            b.compare_views(role);
        }
    }
    b.compare_lines(
        "m0",
        &["CONFIG SET cluster-announce-hostname \"\"", "CONFIG SET cluster-announce-hostname a..b"],
    );
}

/// Kills m2 and waits for the election of r2.
fn a_lost_master(b: &mut Both) {
    let before = b.epoch("m1");
    let m2 = b.node(REAL, "m2");
    b.real.kill(m2);
    b.sim.world.act(&Action::Kill { node: "n3".into() });
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        b.until_text(role, "CLUSTER NODES", "master,fail ");
    }
    b.until_text("r2", "CLUSTER NODES", "myself,master");
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        b.until_greatest(role, "r2", before);
    }
    b.advance(300);
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        b.compare_views(role);
        b.compare_lines(
            role,
            &["GET foo", "CLUSTER REPLICAS {r2}", "CLUSTER COUNT-FAILURE-REPORTS {r2}"],
        );
        b.compare_info(role, "INFO replication");
    }
}

/// Compares the error counters.
fn error_counters(b: &mut Both) {
    for role in ["m1", "r1"] {
        b.compare_info(role, "INFO errorstats");
    }
    b.compare_lines("m1", &["CONFIG RESETSTAT"]);
    b.compare_info("m1", "INFO errorstats");
}
