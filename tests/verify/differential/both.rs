//! A real and a simulated cluster side by side, and the differences between their replies.

use std::time::{Duration, Instant};

use engine::base::Dur;
use engine::redis_output::{parse_cluster_info, parse_nodes};
use engine::resp::{Protocol, ReplyReader, Value};

use super::real::{self, Servers};
use super::shape::{self, Epochs, Identity, Names};
use super::{POLL_MS, REAL, SIM};
use crate::support::Cluster;
use crate::support::hang;

/// Makes a reply comparable.
type Shape = fn(&Names, &Value) -> String;

/// Maximum time until two views match.
const SETTLING: Duration = Duration::from_secs(6);
/// Total time to wait for views that never match, so that a failing test ends soon.
const SETTLING_ALL: Duration = Duration::from_secs(24);

/// A real and a simulated deployment: masters m0 to m2 with replicas r0 to r2, a node that is not
/// in the cluster, and a server without cluster mode.
pub struct Both {
    pub real: Servers,
    pub sim: Cluster,
    /// Role and index of each node, per side.
    roles: [Vec<(String, usize)>; 2],
    pub names: [Names; 2],
    ports: Vec<u16>,
    pub protocol: Protocol,
    differences: Vec<String>,
    compared: usize,
    /// Time spent waiting for views that never matched.
    wasted: Duration,
    begin: Instant,
}

impl Both {
    pub fn start() -> Both {
        let ports = real::free_ports(8);
        let spares = [(ports[6], true), (ports[7], false)];
        let six: [u16; 6] = ports[..6].try_into().expect("six");
        let all: Vec<(u16, bool)> = six.iter().map(|&p| (p, true)).chain(spares).collect();
        let mut servers = Servers::start(&all);
        servers.create_cluster(&six);
        let deadline = Instant::now() + hang::LIMIT;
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
    pub fn learn_names(&mut self) {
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

    /// Sends words to the node with this index, without filling in ids or ports.
    pub fn raw(&mut self, side: usize, n: usize, words: &[&str]) -> Value {
        if side == REAL {
            return self.real.ask(n, words);
        }
        // Parsed as a client would do it.
        let mut reader = ReplyReader::default();
        reader.feed(&self.sim.ask_and_wait(n, words).to_bytes(self.protocol));
        reader.next_reply().expect("a reply").expect("a whole reply")
    }

    pub fn node(&self, side: usize, role: &str) -> usize {
        self.roles[side].iter().find(|(r, _)| r == role).expect("a role").1
    }

    pub fn ask(&mut self, side: usize, role: &str, line: &str) -> Value {
        let words = Vec::from_iter(line.split(' ').map(|word| self.names[side].fill_in(word)));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        self.raw(side, self.node(side, role), &words)
    }

    pub fn compare(&mut self, role: &str, line: &str, real: &str, sim: &str) {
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
    pub fn compare_shaped(&mut self, role: &str, line: &str, shape: Shape) {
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
    pub fn compare_lines(&mut self, role: &str, lines: &[&str]) {
        for line in lines {
            self.compare_shaped(role, line, Names::value);
        }
    }

    pub fn compare_info(&mut self, role: &str, line: &str) {
        self.compare_until_equal(role, line, |both| {
            let [real, sim] = [REAL, SIM].map(|side| both.ask(side, role, line));
            [(REAL, &real), (SIM, &sim)].map(|(side, v)| shape::info(&both.names[side], v, &sim))
        });
    }

    /// Compares everything that a node reports about the cluster.
    pub fn compare_views(&mut self, role: &str) {
        let views: [(&str, Shape); 7] = [
            ("CLUSTER NODES", shape::nodes),
            ("CLUSTER INFO", shape::cluster_info),
            ("CLUSTER SLOTS", Names::value),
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
    pub fn until(&mut self, role: &str, line: &str, what: &str, done: impl Fn(&Value) -> bool) {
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
            assert!(
                waited < hang::LIMIT,
                "{} {role} does not come to: {what}",
                ["real", "sim"][side]
            );
            if side == REAL {
                std::thread::sleep(Duration::from_millis(POLL_MS));
            } else {
                self.sim.run(Dur::ms(POLL_MS));
            }
            waited += Duration::from_millis(POLL_MS);
        }
    }

    pub fn until_text(&mut self, role: &str, line: &str, part: &str) {
        self.until(role, line, part, |v| v.as_str().is_some_and(|text| text.contains(part)));
    }

    /// From here on, epochs depend on ids and timing.
    pub fn loosen_epochs(&mut self) {
        for names in &mut self.names {
            names.epochs = Epochs::ByStructure;
        }
    }

    /// Waits until a node sees that `master` has the highest configEpoch, above `than`, on both
    /// sides.
    pub fn until_greatest(&mut self, role: &str, master: &str, than: [u64; 2]) {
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
    pub fn until_replica(&mut self, role: &str, other: &str) {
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
    pub fn epoch(&mut self, role: &str) -> [u64; 2] {
        [REAL, SIM].map(|side| {
            let info = self.ask(side, role, "CLUSTER INFO");
            parse_cluster_info(info.as_str().expect("a text")).expect("CLUSTER INFO").current_epoch
        })
    }

    /// Lets time pass on both sides.
    pub fn advance(&mut self, ms: u64) {
        std::thread::sleep(Duration::from_millis(ms));
        self.sim.run(Dur::ms(ms));
    }

    /// Fails if any replies have differed.
    pub fn assert_no_differences(&self) {
        let count = self.differences.len();
        assert!(
            count == 0,
            "{count} of {} differ:\n{}",
            self.compared,
            self.differences.join("\n")
        );
        println!("{} replies compared in {} s", self.compared, self.begin.elapsed().as_secs());
    }
}

/// Whether the node reports ok, knows all others and sees a replica in sync for every master.
fn is_settled(servers: &mut Servers, n: usize) -> bool {
    let info = servers.ask(n, &["CLUSTER", "INFO"]);
    let nodes = servers.ask(n, &["CLUSTER", "NODES"]);
    let slots = servers.ask(n, &["CLUSTER", "SLOTS"]);
    let replication = servers.ask(n, &["INFO", "replication"]);
    let text = |v: &Value| v.as_str().unwrap_or_default().to_string();
    text(&info).contains("cluster_state:ok")
        && text(&nodes).lines().count() == 6
        && !text(&nodes).contains("handshake")
        && !text(&nodes).contains("disconnected")
        && !text(&replication).contains("link_status:down")
        && shape::has_three_pairs(&slots)
}
