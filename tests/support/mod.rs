//! What several tests share: running the program, real Redis servers, and a simulated cluster.

pub mod broken;
pub mod english;
pub mod memory;
pub mod program;
pub mod settled;
#[path = "../../src/base/sweep.rs"]
pub mod sweep;
pub mod transcript;

use std::io::Write as _;
use std::sync::Arc;

use slotscope::base::Dur;
use slotscope::params::{Config, Source};
use slotscope::redis_output::{NodesText, parse_nodes};
use slotscope::resp::Value;
use slotscope::trace::{HostId, Level};
use slotscope::world::World;
use slotscope::world::plan::{Action, Formation, NodeSpec, Plan, Start};

/// Notes that a test is skipped because something is missing here. With `SLOTSCOPE_REQUIRE_TOOLS`
/// set, as in CI, that is a failure.
#[track_caller]
pub fn skip(why: &str) {
    assert!(std::env::var_os("SLOTSCOPE_REQUIRE_TOOLS").is_none(), "{why}");
    // The harness hides what a passing test prints, but not this.
    let _ = writeln!(std::io::stderr(), "skipped: {why}");
}

/// Three masters and three replicas on one machine, as redis-cli creates them. Nodes are numbered
/// from 0 in port order, masters first.
pub struct Cluster {
    pub world: World,
}

/// Directives that all nodes in tests have.
pub const SETTINGS: [(&str, &str); 6] = [
    ("bind", "127.0.0.1"),
    ("save", ""),
    ("cluster-node-timeout", "2000"),
    ("repl-ping-replica-period", "1"),
    ("repl-diskless-sync-delay", "0"),
    ("enable-debug-command", "yes"),
];

/// Returns the reply of node `n`, once its event loop is free.
pub fn ask_when_free(world: &mut World, n: usize, words: &[&str]) -> Value {
    for _ in 0..1000 {
        if let Some(answer) = world.ask(HostId(n as u32), words) {
            return answer;
        }
        world.run_for(Dur::ms(1));
    }
    panic!("n{} does not answer {words:?}", n + 1)
}

impl Cluster {
    /// Returns a formed cluster on these ports.
    pub fn formed(ports: [u16; 6], seed: u64) -> Cluster {
        Cluster::with_spares(ports, &[], seed)
    }

    /// Returns a formed cluster and further nodes that are not part of it, given as port and
    /// `cluster-enabled`.
    pub fn with_spares(ports: [u16; 6], spares: &[(u16, bool)], seed: u64) -> Cluster {
        let mut c = Cluster::started(ports, spares, Formation::RedisCli { replicas: 1 }, seed);
        for i in 6..6 + spares.len() {
            c.world.act(&Action::Start { node: format!("n{}", i + 1), wipe: false });
        }
        // A replica counts as available after the first PING in the replication stream.
        c.run(Dur::secs(3));
        c
    }

    /// Returns six running nodes that don't know each other.
    pub fn unconnected(ports: [u16; 6], seed: u64) -> Cluster {
        Cluster::started(ports, &[], Formation::None, seed)
    }

    fn started(
        ports: [u16; 6],
        spares: &[(u16, bool)],
        formation: Formation,
        seed: u64,
    ) -> Cluster {
        let start = |i: usize| if i < 6 { Start::At(Dur::ms(10 * i as u64)) } else { Start::Never };
        let all: Vec<(u16, bool)> =
            ports.iter().map(|&p| (p, true)).chain(spares.iter().copied()).collect();
        let node = |(i, &(port, clustered)): (usize, &(u16, bool))| {
            let mut conf = Config::default();
            for (name, value) in SETTINGS {
                conf.set(name, &[value], Source::File).expect("a directive of Redis");
            }
            conf.port = port;
            conf.cluster_enabled = clustered;
            NodeSpec { start: start(i), ..NodeSpec::new(format!("n{}", i + 1), conf) }
        };
        let plan =
            Plan { formation, ..Plan::new("commands", all.iter().enumerate().map(node).collect()) };
        let mut world = World::new(Arc::new(plan), seed, Level::Headline);
        assert!(world.run_until_formed(), "the cluster does not form");
        Cluster { world }
    }

    /// Returns the reply of node `n`, once it is free. Words are separated by spaces.
    pub fn ask(&mut self, n: usize, line: &str) -> Value {
        let words: Vec<&str> = line.split(' ').collect();
        self.ask_words(n, &words)
    }

    pub fn ask_words(&mut self, n: usize, words: &[&str]) -> Value {
        self.wait_until_free(n);
        let answer = self.world.ask(HostId(n as u32), words);
        answer.unwrap_or_else(|| panic!("n{} does not answer {words:?}", n + 1))
    }

    /// Like `ask`, for commands that block: MIGRATE, WAIT.
    pub fn ask_and_wait(&mut self, n: usize, line: &str) -> Value {
        let words: Vec<&str> = line.split(' ').collect();
        self.ask_words_and_wait(n, &words)
    }

    pub fn ask_and_wait_words(&mut self, n: usize, words: &[String]) -> Value {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        self.ask_words_and_wait(n, &words)
    }

    pub fn ask_words_and_wait(&mut self, n: usize, words: &[&str]) -> Value {
        self.wait_until_free(n);
        let before = self.world.replies.len();
        if let Some(answer) = self.world.ask(HostId(n as u32), words) {
            return answer;
        }
        for _ in 0..100_000 {
            let host = HostId(n as u32);
            if let Some(reply) = self.world.replies[before..].iter().find(|r| r.1 == host) {
                return reply.3.clone();
            }
            self.world.run_for(Dur::us(100));
        }
        panic!("n{} does not answer {words:?}", n + 1)
    }

    /// Runs until the event loop of node `n` is free. Saving nodes.conf blocks it.
    pub fn wait_until_free(&mut self, n: usize) {
        for _ in 0..1000 {
            if self.world.hosts[HostId(n as u32)].is_reading(self.world.now()) {
                return;
            }
            self.world.run_for(Dur::ms(1));
        }
    }

    pub fn run(&mut self, time: Dur) {
        self.world.run_for(time);
    }

    pub fn nodes(&mut self, n: usize) -> NodesText {
        parse_nodes(self.ask(n, "CLUSTER NODES").as_bytes().expect("a text"))
            .expect("CLUSTER NODES")
    }

    pub fn id(&mut self, n: usize) -> String {
        self.ask(n, "CLUSTER MYID").as_str().expect("an id").to_string()
    }

    /// Returns the index of the replica of master `n`.
    pub fn replica_of(&mut self, n: usize) -> usize {
        let id = self.id(n);
        let follows = |c: &mut Cluster, r: usize| {
            c.nodes(r).myself().and_then(|me| me.master).is_some_and(|m| m.as_str() == id)
        };
        (3..6).find(|&r| follows(self, r)).expect("every master has a replica")
    }
}
