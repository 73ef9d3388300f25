//! `redis-cli --cluster` against real and simulated servers. Every node must receive the same
//! commands in the same order, and output, exit codes and the resulting clusters must match.

use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use slotscope::base::Dur;
use slotscope::params::{Config, Source};
use slotscope::redis::File;
use slotscope::redis_output::{NodeFlags, parse_nodes};
use slotscope::resp::split_args;
use slotscope::slot::key_slot;
use slotscope::trace::{Fact, Level};
use slotscope::world::World;
use slotscope::world::plan::{NodeSpec, Plan, Start};

use super::proxy::{Proxies, Words};
use super::real::{self, Servers};
use crate::support::{Cluster, SETTINGS, skip};

const NODES: usize = 8;
/// The first six nodes form the cluster.
const MEMBERS: usize = 6;
// The indexes of the nodes that commands call `{n1}`, `{n2}` and `{n7}`.
const N1: usize = 0;
const N2: usize = 1;
const N7: usize = 6;
/// Maximum duration of one run.
const PATIENCE: Duration = Duration::from_secs(60);

/// The result of a run: exit code, output, and the commands that each node received.
struct Run {
    code: i32,
    lines: Vec<String>,
    asked: Vec<Vec<String>>,
}

#[derive(Clone, Copy, Debug)]
enum Side {
    Real,
    Sim,
}

const SIDES: [Side; 2] = [Side::Real, Side::Sim];

/// Eight real servers behind proxies, and eight simulated ones on the same ports.
struct Pair {
    servers: Servers,
    proxies: Proxies,
    sim: Cluster,
    ports: Vec<u16>,
    /// Number of nodes in the cluster, counted from the first.
    members: usize,
    differences: Vec<String>,
    compared: usize,
}

#[test]
fn redis_cli_sends_the_same_commands_as_the_real_one() {
    if let Some(why) = real::missing() {
        skip(&why);
        return;
    }
    let mut pair = Pair::start();
    let six: Vec<String> = (1..=MEMBERS).map(|n| format!("{{n{n}}}")).collect();
    pair.run(&format!("--cluster create {} --cluster-replicas 1 --cluster-yes", six.join(" ")));
    pair.settle();
    for slot in 0..300 {
        pair.fill(slot, 2);
    }
    pair.run("--cluster check {n1}");
    pair.run("--cluster info {n2}");
    pair.run("--cluster add-node {n7} {n1}");
    pair.members = 7;
    pair.settle();
    pair.run(
        "--cluster reshard {n1} --cluster-from {n1.id} --cluster-to {n7.id} --cluster-slots 1000 \
         --cluster-yes",
    );
    pair.settle();
    fix_half_moved_slot(&mut pair);
    fix_uncovered_slot(&mut pair);
    pair.run("--cluster rebalance {n1} --cluster-use-empty-masters --cluster-threshold 1");
    pair.settle();
    pair.run("--cluster rebalance {n1}");
    backup(&mut pair);
    pair.run("--cluster add-node {n8} {n1} --cluster-slave --cluster-master-id {n7.id}");
    pair.members = 8;
    pair.settle();
    pair.run("--cluster call {n1} CLUSTER COUNTKEYSINSLOT 3 --cluster-only-masters");
    pair.run("--cluster call {n1} NONSENSE");
    pair.run("--cluster del-node {n1} {n1.id}");
    pair.run("--cluster del-node {n1} {n8.id}");
    pair.members = 7;
    pair.run("--cluster set-timeout {n1} 2500");
    pair.compare_views();
    let shown = pair.differences.join("\n");
    assert!(
        pair.differences.is_empty(),
        "{} of {} differ:\n{shown}",
        pair.differences.len(),
        pair.compared
    );
    println!("{} commands compared", pair.compared);
}

/// An interrupted migration: both nodes still have the slot open, and half of its keys have moved.
fn fix_half_moved_slot(pair: &mut Pair) {
    let slot = 2_000;
    let keys = pair.fill(slot, 4);
    pair.ask(N7, &format!("CLUSTER SETSLOT {slot} IMPORTING {{n1.id}}"));
    pair.ask(N1, &format!("CLUSTER SETSLOT {slot} MIGRATING {{n7.id}}"));
    let port = pair.ports[N7];
    pair.ask(N1, &format!("MIGRATE 127.0.0.1 {port} \"\" 0 5000 KEYS {} {}", keys[0], keys[1]));
    pair.run("--cluster check {n1}");
    pair.run(
        "--cluster reshard {n1} --cluster-from {n1.id} --cluster-to {n7.id} --cluster-slots 1 \
         --cluster-yes",
    );
    pair.run("--cluster fix {n1}");
    pair.settle();
    pair.run("--cluster check {n7}");
    // The owner migrates a slot that no node imports.
    pair.ask(N1, "CLUSTER SETSLOT 2100 MIGRATING {n7.id}");
    pair.run("--cluster fix {n1}");
    // A node imports a slot and has keys in it, but the owner does not migrate it.
    let slot = 2_200;
    pair.fill(slot, 2);
    pair.ask(N2, &format!("CLUSTER SETSLOT {slot} IMPORTING {{n1.id}}"));
    pair.run("--cluster fix {n1}");
    pair.settle();
}

/// Backs up a healthy cluster, and one with an open slot.
fn backup(pair: &mut Pair) {
    for broken in [false, true] {
        if broken {
            pair.ask(N1, "CLUSTER SETSLOT 2100 MIGRATING {n7.id}");
        }
        let dir = tempfile::tempdir().expect("a temporary folder");
        let path = dir.path().to_str().expect("a plain path").to_string();
        pair.run(&format!("--cluster backup {{n1}} {path}"));
        let files = std::fs::read_dir(&path).expect("a folder");
        let mut real: Vec<String> =
            files.map(|f| f.expect("a file").file_name().to_string_lossy().into_owned()).collect();
        let [real_ids, sim_ids] = SIDES.map(|side| pair.names(side));
        real = real.iter().map(|f| rename(f, &real_ids)).collect();
        let prefix = format!("{path}/");
        let sim = pair.sim.world.files.keys().filter_map(|f| f.strip_prefix(&prefix));
        let mut sim: Vec<String> = sim.map(|f| rename(f, &sim_ids)).collect();
        real.sort();
        sim.sort();
        assert_eq!(real, sim, "the files of the backup");
        let layout = format!("{path}/nodes.json");
        let real = std::fs::read_to_string(&layout).expect("the layout");
        let Some(File::Text(sim)) = pair.sim.world.files.get(&layout) else { panic!("no layout") };
        assert_eq!(nodes_json(&real, &real_ids), nodes_json(sim, &sim_ids));
        if broken {
            pair.ask(N1, "CLUSTER SETSLOT 2100 STABLE");
        }
    }
}

/// Returns the nodes in a backup's layout, sorted. Which master a replica follows is random, so
/// that and its epoch are left out.
fn nodes_json(text: &str, names: &[String]) -> Vec<String> {
    let text = rename(text, names);
    let mut nodes: Vec<String> = text
        .split("  {\n")
        .map(|node| {
            let follows = node.contains("\"replicate\": \"");
            let drawn = |line: &&str| {
                follows && (line.contains("replicate") || line.contains("current_epoch"))
            };
            let lines =
                node.trim_end_matches([' ', ',', '}', ']', '\n']).lines().filter(|l| !drawn(l));
            lines.collect::<Vec<_>>().join("\n")
        })
        .collect();
    nodes.sort();
    nodes
}

/// Removes the owner of a slot, once with keys and once without.
fn fix_uncovered_slot(pair: &mut Pair) {
    let slot = 3_000;
    pair.fill(slot, 2);
    for n in 0..pair.members {
        pair.ask(n, &format!("CLUSTER DELSLOTS {slot}"));
    }
    pair.run("--cluster fix {n1}");
    pair.run_with_input("--cluster fix {n1}", "yes\n");
    pair.settle();
    pair.run("--cluster check {n1}");
}

impl Pair {
    fn start() -> Pair {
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
    fn ask(&mut self, n: usize, line: &str) {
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
    fn fill(&mut self, slot: u16, count: usize) -> Vec<String> {
        let mut tags = (0..).map(|i| format!("t{i}"));
        let tag = tags.find(|tag| key_slot(tag.as_bytes()) == slot).expect("a tag");
        let keys: Vec<String> = (0..count).map(|i| format!("{{{tag}}}:{i}")).collect();
        for key in &keys {
            self.ask(N1, &format!("SET {key} value-of-{slot}"));
        }
        keys
    }

    /// Runs redis-cli on both sides and compares the results.
    fn run(&mut self, line: &str) {
        self.run_with_input(line, "");
    }

    fn run_with_input(&mut self, line: &str, input: &str) {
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
        let deadline = Instant::now() + PATIENCE;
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
        let limit = w.now() + Dur::secs(PATIENCE.as_secs());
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
    fn names(&mut self, side: Side) -> Vec<String> {
        (0..NODES).map(|n| self.text(side, n, &["CLUSTER", "MYID"])).collect()
    }

    /// Waits until all members agree about slots and replication is in sync, on both sides.
    fn settle(&mut self) {
        let deadline = Instant::now() + PATIENCE;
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
    fn compare_views(&mut self) {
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

/// Returns the masters with their slots and epochs, and the replicas. Which master a replica
/// follows is random.
fn shape(text: &str, names: &[String]) -> Vec<String> {
    let nodes = parse_nodes(text).expect("CLUSTER NODES").nodes;
    let mut lines: Vec<String> = nodes
        .iter()
        .map(|n| {
            let slave = n.flags.has(NodeFlags::SLAVE);
            let epoch = if slave { 0 } else { n.epoch };
            let role = if slave { "replica" } else { "master" };
            let name = rename(n.name.as_str(), names);
            format!(
                "{name} {}@{} {role} epoch {epoch} {:?} {:?}",
                n.port,
                n.cport,
                n.slots,
                n.open.len()
            )
        })
        .collect();
    lines.sort();
    lines
}

fn rename(text: &str, names: &[String]) -> String {
    names.iter().enumerate().fold(text.to_string(), |text, (n, id)| {
        text.replace(id, &format!("<n{}>", n + 1)).replace(&id[..8], &format!("<n{}..>", n + 1))
    })
}

/// Formats requests, without replication traffic. redis-cli polls CLUSTER NODES, so consecutive
/// requests count once.
fn requests(list: &[Words], names: &[String]) -> Vec<String> {
    let mut out: Vec<String> = Vec::new();
    for words in list {
        let name = String::from_utf8_lossy(&words[0]).to_uppercase();
        if ["PING", "REPLCONF", "PSYNC"].contains(&name.as_str()) {
            continue;
        }
        let words: Vec<String> = words.iter().map(|w| w.escape_ascii().to_string()).collect();
        let mut line = rename(&words.join(" "), names);
        // Which master a replica gets is random.
        if line.starts_with("CLUSTER REPLICATE <n") {
            line = "CLUSTER REPLICATE <some node>".into();
        }
        if !(line == "CLUSTER NODES" && out.last() == Some(&line)) {
            out.push(line);
        }
    }
    out
}

/// Sorts the output, because nodes are listed in hash table order.
fn printed(text: &str, names: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = text
        .lines()
        .map(|line| {
            let line = rename(line, names);
            let replicates = line.trim_start().starts_with("replicates <n");
            // Random assignment. Elsewhere, each round of waiting prints a dot.
            if replicates {
                return "replicates".into();
            }
            // Real dump files are larger than the model's.
            match line.split_once(" bytes to '") {
                Some((before, name)) => {
                    format!("{} {name}", before.trim_end_matches(|c: char| c.is_ascii_digit()))
                }
                None => line.trim_end_matches('.').to_string(),
            }
        })
        .filter(|line| !line.starts_with("   ") || !line.contains("additional replica(s)"))
        .collect();
    lines.sort();
    lines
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
