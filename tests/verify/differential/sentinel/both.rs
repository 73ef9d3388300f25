//! A master, two replicas and three sentinels, real and simulated, and the differences between
//! their replies.

use std::sync::Arc;
use std::time::{Duration, Instant};

use engine::base::Dur;
use engine::params::{Config, Source, parse_sentinel_conf};
use engine::redis_output::parse_info;
use engine::resp::{Protocol, ReplyReader, Value};
use engine::trace::Level;
use engine::world::World;
use engine::world::plan::{Action, NodeSpec, Plan};

use super::shape::{cache, info, instances, role, rows, value};
use crate::support::hang;
use crate::support::{SETTINGS, ask_when_free};
use crate::verify::differential::real::{self, Directives, Servers};
use crate::verify::differential::shape::{Identity, Names};
use crate::verify::differential::{POLL_MS, REAL, SIM};

/// Data nodes first, then sentinels.
pub const NODES: [&str; 6] = ["m", "r1", "r2", "s0", "s1", "s2"];
// Indexes into `NODES`.
pub const MASTER: usize = 0;
pub const R1: usize = 1;
pub const R2: usize = 2;
pub const S0: usize = 3;
pub const S1: usize = 4;
pub const S2: usize = 5;
pub const SENTINELS: [usize; 3] = [S0, S1, S2];

/// Maximum time until two views match. Votes expire after 5 s, and a new master's run id is known
/// within 10 s.
const SETTLING: Duration = Duration::from_secs(12);
/// Total time to wait for views that never match, so that a failing test ends soon.
const SETTLING_ALL: Duration = Duration::from_secs(24);

pub struct Both {
    real: Servers,
    pub sim: World,
    pub ports: Vec<u16>,
    pub names: [Names; 2],
    pub protocol: Protocol,
    differences: Vec<String>,
    pub compared: usize,
    /// Time spent waiting for views that never matched.
    wasted: Duration,
    begin: Instant,
}

/// Returns the extra directives of a data node.
fn data_node_directives(n: usize, ports: &[u16]) -> Directives {
    let mut out = Vec::new();
    if n != MASTER {
        out.push(("replicaof", vec!["127.0.0.1".into(), ports[MASTER].to_string()]));
        out.push(("replica-priority", vec![(n * 10).to_string()]));
    }
    out
}

/// Returns the configuration of a sentinel. With down-after-milliseconds at 1000, a new master
/// sometimes seems down for a moment, which causes another failover.
fn file(n: usize, ports: &[u16]) -> String {
    let (quorum, down_after) = if n == S0 { (1, 2000) } else { (2, 4000) };
    format!(
        r#"
        port {}
        bind 127.0.0.1
        sentinel monitor mymaster 127.0.0.1 {} {quorum}
        sentinel down-after-milliseconds mymaster {down_after}
        sentinel failover-timeout mymaster 4000
        "#,
        ports[n], ports[MASTER]
    )
}

fn simulated(ports: &[u16]) -> World {
    let node = |(n, name): (usize, &&str)| {
        let (conf, sentinel) = if SENTINELS.contains(&n) {
            let read = parse_sentinel_conf("sentinel.conf", file(n, ports)).expect("a right file");
            (read.config, read.sentinel.map(Arc::new))
        } else {
            let mut conf = Config::default();
            for (name, value) in SETTINGS {
                conf.set(name, &[value], Source::File).expect("a directive of Redis");
            }
            for (name, values) in data_node_directives(n, ports) {
                let values: Vec<&str> = values.iter().map(String::as_str).collect();
                conf.set(name, &values, Source::File).expect("a directive of Redis");
            }
            conf.port = ports[n];
            (conf, None)
        };
        NodeSpec { sentinel, ..NodeSpec::new(*name, conf) }
    };
    let plan = Plan::new("sentinels", NODES.iter().enumerate().map(node).collect());
    let mut world = World::new(Arc::new(plan), 1, Level::Headline);
    for name in NODES {
        world.act(&Action::Start { node: name.into(), wipe: false });
    }
    world
}

impl Both {
    pub fn start() -> Both {
        let ports = real::free_ports(NODES.len());
        let data: Vec<_> = (0..3).map(|n| (ports[n], data_node_directives(n, &ports))).collect();
        let files: Vec<_> = SENTINELS.iter().map(|&n| (ports[n], file(n, &ports))).collect();
        let mut both = Both {
            real: Servers::with_sentinels(&data, &files),
            sim: simulated(&ports),
            ports,
            names: Default::default(),
            protocol: Protocol::Resp2,
            differences: Vec::new(),
            compared: 0,
            wasted: Duration::ZERO,
            begin: Instant::now(),
        };
        for n in SENTINELS {
            let known = |row: &[(String, String)]| {
                value(row, "num-slaves") == "2" && value(row, "num-other-sentinels") == "2"
            };
            both.until(n, "SENTINEL MASTER mymaster", &|v| known(&rows(v)[0]));
            both.until(n, "SENTINEL REPLICAS mymaster", &|v| {
                rows(v)
                    .iter()
                    .all(|r| value(r, "flags") == "slave" && value(r, "master-link-status") == "ok")
            });
            both.until(n, "SENTINEL SENTINELS mymaster", &|v| {
                rows(v).iter().all(|r| value(r, "flags") == "sentinel")
            });
        }
        both.learn_names();
        both
    }

    /// Asks all nodes for their ids. Data nodes have run ids, sentinels have their own.
    fn learn_names(&mut self) {
        for side in [REAL, SIM] {
            let name = |both: &mut Both, n: usize| {
                let id = if SENTINELS.contains(&n) {
                    both.raw(side, n, &["SENTINEL", "MYID"]).as_str().expect("an id").to_string()
                } else {
                    let info = both.raw(side, n, &["INFO", "server"]);
                    let info = parse_info(info.as_str().expect("a text")).expect("INFO");
                    info[0].get("run_id").expect("a run id").to_string()
                };
                Identity { role: NODES[n].to_string(), id, port: both.ports[n] }
            };
            self.names[side].nodes = (0..NODES.len()).map(|n| name(self, n)).collect();
        }
    }

    fn raw(&mut self, side: usize, n: usize, words: &[&str]) -> Value {
        if side == REAL {
            return self.real.ask(n, words);
        }
        let mut reader = ReplyReader::default();
        reader.feed(&ask_when_free(&mut self.sim, n, words).to_bytes(self.protocol));
        reader.next_reply().expect("a reply").expect("a whole reply")
    }

    /// Sends a line in which `{name:port}` is a node's port, `{name}` its id and `""` an empty
    /// word.
    pub fn ask(&mut self, side: usize, n: usize, line: &str) -> Value {
        let fill = |word| self.names[side].fill_in(if word == "\"\"" { "" } else { word });
        let words: Vec<String> = line.split(' ').map(fill).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        self.raw(side, n, &words)
    }

    fn advance(&mut self, ms: u64) {
        std::thread::sleep(Duration::from_millis(ms));
        self.sim.run_for(Dur::ms(ms));
    }

    pub fn kill(&mut self, n: usize) {
        self.real.kill(n);
        self.sim.act(&Action::Kill { node: NODES[n].into() });
    }

    /// Waits until the reply to a line meets a condition, on both sides.
    pub fn until(&mut self, n: usize, line: &str, done: &dyn Fn(&Value) -> bool) {
        let begin = Instant::now();
        let mut ready = [false; 2];
        loop {
            for side in [REAL, SIM] {
                // Each side only has to reach the state once.
                ready[side] = ready[side] || done(&self.ask(side, n, line));
            }
            if ready == [true; 2] {
                return;
            }
            assert!(
                begin.elapsed() < hang::LIMIT,
                "{}> {line} does not come (real, sim: {ready:?})",
                NODES[n]
            );
            self.advance(POLL_MS);
        }
    }

    pub fn record(&mut self, n: usize, line: &str, answers: [String; 2]) {
        self.compared += 1;
        let [real, sim] = answers;
        if real != sim {
            self.differences.push(format!("{}> {line}\n  real: {real}\n  sim:  {sim}", NODES[n]));
        }
    }

    pub fn answers(
        &mut self,
        n: usize,
        line: &str,
        shape: fn(&Names, &Value) -> String,
    ) -> [String; 2] {
        [REAL, SIM].map(|side| {
            let value = self.ask(side, n, line);
            match &value {
                Value::Error(_) => self.names[side].value(&value),
                _ => shape(&self.names[side], &value),
            }
        })
    }

    /// Repeats a command until the replies match.
    pub fn compare_until_equal(
        &mut self,
        n: usize,
        line: &str,
        shape: fn(&Names, &Value) -> String,
    ) {
        let begin = Instant::now();
        let mut answers = self.answers(n, line, shape);
        let patience = SETTLING.min(SETTLING_ALL.saturating_sub(self.wasted));
        while answers[REAL] != answers[SIM] && begin.elapsed() < patience {
            self.advance(POLL_MS);
            answers = self.answers(n, line, shape);
        }
        if answers[REAL] != answers[SIM] {
            self.wasted += begin.elapsed();
        }
        self.record(n, line, answers);
    }

    /// Compares the replies to each line, except for ids and ports.
    pub fn compare_lines(&mut self, n: usize, lines: &[&str]) {
        for line in lines {
            let answers = self.answers(n, line, Names::value);
            self.record(n, line, answers);
        }
    }

    /// Compares everything that a sentinel reports.
    pub fn compare_views(&mut self, n: usize) {
        for what in [
            "MASTERS",
            "MASTER mymaster",
            "REPLICAS mymaster",
            "SLAVES mymaster",
            "SENTINELS mymaster",
        ] {
            self.compare_until_equal(n, &format!("SENTINEL {what}"), instances);
        }
        for what in
            ["INFO", "INFO sentinel", "INFO all", "INFO server clients", "INFO default nonsense"]
        {
            self.compare_until_equal(n, what, info);
        }
        self.compare_until_equal(n, "SENTINEL INFO-CACHE mymaster nobody", cache);
        let lines = [
            "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
            "SENTINEL GET-MASTER-ADDR-BY-NAME nobody",
            "SENTINEL CKQUORUM mymaster",
            "SENTINEL MYID",
            "SENTINEL CONFIG GET *",
            "SENTINEL CONFIG GET announce-*",
            "SENTINEL CONFIG GET nonsense",
            "SENTINEL PENDING-SCRIPTS",
            "SENTINEL DEBUG",
            "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {m:port} 0 *",
            "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {r1:port} 0 *",
            "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 0 *",
            "PING",
        ];
        for line in lines {
            self.compare_until_equal(n, line, Names::value);
        }
        self.compare_until_equal(n, "ROLE", role);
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
