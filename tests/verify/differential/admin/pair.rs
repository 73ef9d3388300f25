//! Runs redis-cli against real and simulated servers, and collects the differences.

use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use engine::base::Dur;
use engine::params::{Config, Source};
use engine::resp::split_args;
use engine::trace::{Fact, Level};
use engine::world::World;
use engine::world::plan::{NodeSpec, Plan, Start};
use slotscope::slot::key_slot;

use super::super::proxy::{Proxies, Words};
use super::super::real::{self, Servers};
use super::normalise::{printed, requests, shape};
use super::{MEMBERS, N1};
use crate::support::hang;
use crate::support::{Cluster, SETTINGS};

const NODES: usize = 8;

/// The result of a run: exit code, output, and the commands that each node received.
struct Run {
    code: i32,
    lines: Vec<String>,
    asked: Vec<Vec<String>>,
}

#[derive(Clone, Copy, Debug)]
pub enum Side {
    Real,
    Sim,
}

pub const SIDES: [Side; 2] = [Side::Real, Side::Sim];

/// Eight real servers behind proxies, and eight simulated ones on the same ports.
pub struct Pair {
    servers: Servers,
    proxies: Proxies,
    pub sim: Cluster,
    pub ports: Vec<u16>,
    /// Number of nodes in the cluster, counted from the first.
    pub members: usize,
    pub differences: Vec<String>,
    pub compared: usize,
}

impl Pair {
    pub fn start() -> Pair {
        let all = real::free_ports(2 * NODES);
        let (fronts, backs) = all.split_at(NODES);
        let servers = Servers::start_behind(backs, fronts);
        let proxies = Proxies::start(fronts, backs);
        let sim = Cluster { world: World::new(Arc::new(plan(fronts)), 3, Level::Packet) };
        let mut pair = Pair {
            servers,
            proxies,
            sim,
            ports: fronts.to_vec(),
            members: MEMBERS,
            differences: Vec::new(),
            compared: 0,
        };
        pair.sim.run(Dur::secs(3));
        pair
    }

    /// Fills in the addresses and ids of one side.
    fn fill_in(&mut self, side: Side, line: &str) -> String {
        let mut line = line.to_string();
        for n in 0..NODES {
            let name = format!("n{}", n + 1);
            line = line.replace(&format!("{{{name}}}"), &format!("127.0.0.1:{}", self.ports[n]));
            if line.contains(&format!("{{{name}.id}}")) {
                let id = self.text(side, n, &["CLUSTER", "MYID"]);
                line = line.replace(&format!("{{{name}.id}}"), &id);
            }
        }
        line
    }

    /// Returns the text of a reply on one side.
    fn text(&mut self, side: Side, n: usize, words: &[&str]) -> String {
        let reply = match side {
            Side::Real => self.servers.ask(n, words),
            Side::Sim => self.sim.ask(n, words),
        };
        reply.as_str().expect("a text").to_string()
    }

    /// Sends a command to both sides, bypassing the proxies.
    pub fn ask(&mut self, n: usize, line: &str) {
        let real = self.fill_in(Side::Real, line);
        let sim = self.fill_in(Side::Sim, line);
        let words = |line: &str| -> Vec<String> {
            let words = split_args(line).expect("a line with closed quotes");
            words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect()
        };
        let real = words(&real);
        let real = self.servers.ask(n, &real.iter().map(String::as_str).collect::<Vec<_>>());
        let sim = self.sim.ask_and_wait(n, words(&sim).as_slice());
        assert_eq!(real, sim, "{line}");
        self.sim.run(Dur::ms(10));
    }

    /// Writes keys to a slot of n1 on both sides, and returns them.
    pub fn fill(&mut self, slot: u16, count: usize) -> Vec<String> {
        let mut tags = (0..).map(|i| format!("t{i}"));
        let tag = tags.find(|tag| key_slot(tag.as_bytes()) == slot).expect("a tag");
        let keys: Vec<String> = (0..count).map(|i| format!("{{{tag}}}:{i}")).collect();
        for key in &keys {
            self.ask(N1, &format!("SET {key} value-of-{slot}"));
        }
        keys
    }

    /// Runs redis-cli on both sides and compares the results.
    pub fn run(&mut self, line: &str) {
        self.run_with_input(line, "");
    }

    pub fn run_with_input(&mut self, line: &str, input: &str) {
        let real = self.run_real(line, input);
        let sim = self.run_sim(line, input);
        if real.code != sim.code {
            self.differences.push(format!("{line}: exit code {}, not {}", sim.code, real.code));
        }
        for (n, (real, sim)) in real.asked.iter().zip(&sim.asked).enumerate() {
            self.compared += real.len();
            self.note_first_difference(&format!("{line}: n{}, command", n + 1), real, sim);
        }
        self.note_first_difference(&format!("{line}: sorted line"), &real.lines, &sim.lines);
    }

    fn note_first_difference(&mut self, what: &str, real: &[String], sim: &[String]) {
        if let Some(i) = (0..real.len().max(sim.len())).find(|&i| real.get(i) != sim.get(i)) {
            let [real, sim] = [real, sim].map(|list| list.get(i).map_or("nothing", String::as_str));
            self.differences.push(format!("{what} {i}\n  real: {real:.300}\n  sim:  {sim:.300}"));
        }
    }

    fn run_real(&mut self, line: &str, input: &str) -> Run {
        let words = self.fill_in(Side::Real, line);
        self.proxies.take(NODES);
        let mut command = Command::new("redis-cli");
        command.args(words.split(' ')).env("TERM", "dumb");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("redis-cli starts");
        child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("a reader");
        let waiter = std::thread::spawn(move || child.wait_with_output().expect("redis-cli ends"));
        let deadline = Instant::now() + hang::LIMIT;
        while !waiter.is_finished() {
            assert!(Instant::now() < deadline, "redis-cli {line} does not end");
            std::thread::sleep(Duration::from_millis(5));
        }
        let output = waiter.join().expect("redis-cli ends");
        let asked = self.proxies.take(NODES);
        let text = [output.stdout, output.stderr].concat();
        let names = self.names(Side::Real);
        let asked = asked.iter().map(|list| requests(list, &names)).collect();
        let lines = printed(&String::from_utf8_lossy(&text), &names);
        Run { code: output.status.code().expect("an exit code"), lines, asked }
    }

    fn run_sim(&mut self, line: &str, input: &str) -> Run {
        let words: Vec<String> =
            self.fill_in(Side::Sim, line).split(' ').map(str::to_string).collect();
        let answers: Vec<String> = input.lines().map(str::to_string).collect();
        let w = &mut self.sim.world;
        let from = w.trace.events.len();
        w.run_redis_cli(&words, &answers);
        let limit = w.now() + Dur::secs(hang::LIMIT.as_secs());
        while w.tools().last().and_then(|t| t.exit_code()).is_none() {
            assert!(w.now() < limit && w.step(), "the simulated redis-cli {line} does not end");
        }
        let tool = w.tools().last().expect("a tool");
        let code = tool.exit_code().expect("an exit code");
        let text: Vec<&str> = tool.output().iter().map(|l| &**l).collect();
        let text = text.join("\n") + "\n";
        let mut asked: Vec<Vec<Words>> = vec![Vec::new(); NODES];
        for e in &w.trace.events[from..] {
            if let Fact::CommandRead { text, .. } = &e.fact {
                asked[e.host.0 as usize].push(split_args(&**text).expect("closed quotes"));
            }
        }
        let names = self.names(Side::Sim);
        let asked = asked.iter().map(|list| requests(list, &names)).collect();
        Run { code: code.into(), lines: printed(&text, &names), asked }
    }

    /// Returns the node ids of one side.
    pub fn names(&mut self, side: Side) -> Vec<String> {
        (0..NODES).map(|n| self.text(side, n, &["CLUSTER", "MYID"])).collect()
    }

    /// Waits until all members agree about slots and replication is in sync, on both sides.
    pub fn settle(&mut self) {
        let deadline = Instant::now() + hang::LIMIT;
        for side in SIDES {
            while !self.is_settled(side) {
                assert!(Instant::now() < deadline, "{side:?}: the nodes do not agree");
                match side {
                    Side::Real => std::thread::sleep(Duration::from_millis(100)),
                    Side::Sim => self.sim.run(Dur::ms(100)),
                }
            }
        }
    }

    fn is_settled(&mut self, side: Side) -> bool {
        let mut first = None;
        for n in 0..self.members {
            let text = self.text(side, n, &["CLUSTER", "NODES"]);
            let info = self.text(side, n, &["CLUSTER", "INFO"]);
            let role = self.text(side, n, &["INFO", "replication"]);
            if !info.contains("cluster_state:ok")
                || role.contains("link_status:down")
                || ["handshake", "disconnected", "fail"].iter().any(|bad| text.contains(bad))
            {
                return false;
            }
            let view = shape(&text, &[]);
            if view.len() != self.members {
                return false;
            }
            if *first.get_or_insert_with(|| view.clone()) != view {
                return false;
            }
        }
        true
    }

    /// Compares CLUSTER NODES of every member.
    pub fn compare_views(&mut self) {
        self.settle();
        for n in 0..self.members {
            let [real, sim] = SIDES.map(|side| {
                let names = self.names(side);
                shape(&self.text(side, n, &["CLUSTER", "NODES"]), &names)
            });
            if real != sim {
                self.differences.push(format!(
                    "CLUSTER NODES of n{}\n  real: {real:?}\n  sim:  {sim:?}",
                    n + 1
                ));
            }
        }
    }
}

fn plan(ports: &[u16]) -> Plan {
    let node = |(i, &port): (usize, &u16)| {
        let mut conf = Config::default();
        for (name, value) in SETTINGS {
            conf.set(name, &[value], Source::File).expect("a directive of Redis");
        }
        conf.port = port;
        conf.cluster_enabled = true;
        NodeSpec {
            start: Start::At(Dur::ms(10 * i as u64)),
            ..NodeSpec::new(format!("n{}", i + 1), conf)
        }
    };
    Plan::new("operations", ports.iter().enumerate().map(node).collect())
}
