//! Places healthy deployments on hosts at random, and follows the script that `what-if` prints.
//! The result must have all keys, and as few single points of failure as the report has promised.
//!
//! SLOTSCOPE_LAYOUTS sets the number of deployments, and SLOTSCOPE_FIRST the first seed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use engine::base::{Dur, Rng};
use engine::params::{Config, MonitorConf, ReplicaOf, SentinelConf};
use engine::trace::HostId;
use engine::world::plan::{Formation, NodeSpec, Plan, Start};
use rayon::prelude::*;
use serde_json::Value;
use slotscope::scenario::{self, Scenario};

use super::shell::Shell;
use super::truth::Truth;
use crate::support::broken::setting;
use crate::support::program::{output, program, single_spaced};
use engine::base::Address;
use testkit::sweep;

const KEYS: usize = 30;
/// How many servers, and how many sentinels, an operator can add.
const SPARES: u32 = 6;

#[test]
fn scripts_lead_to_the_promised_layout_with_all_keys() {
    let first = setting("SLOTSCOPE_FIRST").unwrap_or(sweep::choose(6, 1));
    let seeds = first..first + setting("SLOTSCOPE_LAYOUTS").unwrap_or(sweep::choose(1, 8));
    let scripts: Vec<String> = seeds.into_par_iter().filter_map(rearrange).collect();
    for command in sweep::every(3, ["sentinel reset", "cluster replicate", "cluster failover"]) {
        assert!(scripts.iter().any(|script| script.contains(command)), "no script has {command}");
    }
}

/// Returns the script that was followed, or `None` if the report proposes no change.
fn rearrange(seed: u64) -> Option<String> {
    let folder = tempfile::tempdir().expect("a folder");
    let mut site = Site::new(seed, folder.path());
    let keys = site.truth.all_keys();
    assert_eq!(keys.len(), KEYS);
    let report = site.what_if(&["--save", "saved.toml", "--script", "plan.sh"]);
    let context = format!("seed {seed}: {:?}\n{report}", site.hosts);
    assert!(!single_spaced(&report).contains("failed in a simulation"), "{context}");
    let script_path = folder.path().join("plan.sh");
    let heading = report.lines().find(|line| is_heading_of_changes(line));
    assert_eq!(heading.is_some(), script_path.exists(), "changes come with a script: {context}");
    let heading = heading?;
    let script = std::fs::read_to_string(script_path).expect("a script");

    assert_eq!(site.follow(&Vec::from_iter(script.lines())), Ok(()), "{context}");
    site.truth.advance(Dur::secs(20));
    site.check_keys(&keys, &context);

    let after: Value = serde_json::from_str(&site.what_if(&["--format", "json"])).expect("JSON");
    assert_eq!(after["trouble"], Value::Null, "{context}");
    let singles = after["single"].as_array().expect("failures");
    match singles.iter().filter(|failure| failure["class"] == "fatal").count() {
        0 => assert!(!heading.contains("but the new layout"), "none is left: {context}"),
        left => assert!(heading.contains(&format!(" {left} single point")), "{left}: {context}"),
    }

    let saved = scenario::load(&folder.path().join("saved.toml")).expect("a valid scenario");
    assert_eq!(replicas(&Truth::after(&saved)), replicas(&site.truth), "saved, {context}");
    Some(script)
}

/// This line promises how many single points of failure remain. The JSON has no such field.
fn is_heading_of_changes(line: &str) -> bool {
    line.starts_with("This change") || line.starts_with("These ")
}

/// Returns the sorted numbers of replicas that the running servers have.
fn replicas(truth: &Truth) -> Vec<usize> {
    let mut truth = truth.clone();
    let mut counts = Vec::new();
    for node in servers(&truth) {
        counts.push(truth.reply(node, &["info", "replication"]).matches("state=online").count());
    }
    counts.sort_unstable();
    counts
}

fn servers(truth: &Truth) -> Vec<HostId> {
    truth.world.servers().map(|(node, _)| node).collect()
}

/// A deployment, and the host of each process that has been started.
struct Site<'a> {
    truth: Truth,
    hosts: BTreeMap<HostId, String>,
    folder: &'a Path,
}

impl Site<'_> {
    fn new(seed: u64, folder: &Path) -> Site<'_> {
        let mut random = Rng::named(seed, "layout");
        let plan =
            if seed.is_multiple_of(3) { sentinel_plan(&mut random) } else { cluster(&mut random) };
        let mut truth = Truth::after(&with_plan(plan));
        let count = 2 + random.below(3);
        let mut hosts = BTreeMap::new();
        for node in truth.world.node_hosts().filter(|&node| truth.is_running(node)) {
            hosts.insert(node, format!("h{}", random.below(count)));
        }
        for node in servers(&truth) {
            for number in 0..KEYS {
                truth.reply(node, &["SET", &format!("k{number}"), "1"]);
            }
        }
        truth.advance(Dur::secs(2));
        Site { truth, hosts, folder }
    }

    /// Returns the last running process, which is a sentinel if there are any.
    fn witness(&self) -> HostId {
        *self.hosts.keys().rfind(|&&node| self.truth.is_running(node)).expect("a process")
    }

    fn what_if(&mut self, options: &[&str]) -> String {
        let witness = self.witness();
        let questions: &[&[&str]] = if self.truth.is_sentinel(witness) {
            &[
                &["sentinel", "masters"],
                &["sentinel", "replicas", "m"],
                &["sentinel", "sentinels", "m"],
            ]
        } else {
            &[&["cluster", "nodes"]]
        };
        let replies: String = questions.iter().map(|q| self.truth.reply(witness, q)).collect();
        let mut map = String::new();
        for (&node, host) in self.hosts.iter().filter(|(node, _)| self.truth.is_running(**node)) {
            let is_asked = node == witness && self.truth.is_sentinel(node);
            let name = if is_asked { "asked".into() } else { self.truth.address(node) };
            map += &format!("{name} {}\n", host.replace(' ', "-"));
        }
        std::fs::write(self.folder.join("replies"), replies).expect("a file");
        std::fs::write(self.folder.join("hosts"), map).expect("a file");
        let mut command = program("what-if replies --hosts hosts --single --trials 1".split(' '));
        let printed = output(command.args(options).current_dir(self.folder));
        assert_eq!(printed.code, Some(0), "{}", printed.text());
        printed.out
    }

    /// Sets the variables for the processes without a known address, and runs the script.
    /// Like an operator, it learns of them from the script's comments.
    fn follow(&mut self, script: &[&str]) -> Result<(), String> {
        let asked = self.witness();
        let mut processes = Vec::new();
        for rest in script.iter().filter_map(|line| line.strip_prefix("# Set HOST")) {
            let (number, _) = rest.split_once(' ').expect("a number");
            let (_, name) = rest.split_once("address of ").expect("a name");
            let node = if name.starts_with("new ") { self.reserve(name) } else { asked };
            processes.push((number, name.trim_end_matches('.'), node));
        }
        let mut shell = Shell::new(&mut self.truth);
        for (number, name, node) in processes {
            shell.set_address(number, node);
            shell.aliases.push((name.into(), node));
        }
        shell.follow(script)
    }

    /// Picks the spare process that becomes, for example, "new sentinel 1 on h2."
    fn reserve(&mut self, name: &str) -> HostId {
        let fits = |&node: &HostId| {
            !self.hosts.contains_key(&node)
                && self.truth.is_sentinel(node) == name.starts_with("new sentinel")
        };
        let node = self.truth.world.node_hosts().find(fits).expect("a spare process");
        let (_, host) = name.split_once(" on ").expect("a host");
        self.hosts.insert(node, host.trim_end_matches('.').into());
        node
    }

    /// Checks that the masters have all keys, and that each replica has those of its master.
    fn check_keys(&mut self, written: &BTreeSet<Vec<u8>>, context: &str) {
        let mut kept = BTreeSet::new();
        for node in servers(&self.truth) {
            let role = self.truth.reply(node, &["ROLE"]);
            match role.lines().collect::<Vec<_>>()[..] {
                ["slave", host, _, state, ..] => {
                    let master = self.truth.node(host).expect("its master");
                    assert_eq!(state, "connected", "{context}");
                    assert_eq!(self.truth.keys(node), self.truth.keys(master), "{context}");
                }
                _ => kept.extend(self.truth.keys(node)),
            }
        }
        assert_eq!(&kept, written, "{context}");
    }
}

fn with_plan(plan: Plan) -> Scenario {
    let text = r#"
        title = "Any"
        end = "1s"
        [cluster]
        masters = 3
    "#;
    let any = scenario::parse("any", text, Path::new("")).expect("a valid scenario");
    Scenario { plan: Arc::new(plan), ..any }
}

/// Returns a process with an address of its own. Unless it `runs`, it is a spare one.
fn process(number: u32, runs: bool, mut conf: Config) -> NodeSpec {
    conf.save.clear();
    NodeSpec {
        ip: Address::v4(10, 7, 0, number as u8 + 1),
        start: if runs { Start::Random(Dur::secs(1)) } else { Start::Never },
        ..NodeSpec::new(format!("p{number}"), conf)
    }
}

fn cluster(random: &mut Rng) -> Plan {
    let masters = [2, 3, 3, 3, 3, 4, 4, 5][random.below(8) as usize];
    let size = 2 * masters + random.below(3);
    let mut conf = Config::default();
    conf.cluster_enabled = true;
    let nodes = (0..size + SPARES).map(|i| process(i, i < size, conf.clone())).collect();
    Plan { formation: Formation::NodesConf { masters }, ..Plan::new("cluster", nodes) }
}

fn sentinel_plan(random: &mut Rng) -> Plan {
    const MASTER: &str = "10.7.0.1";
    let size = 2 + random.below(2);
    let sentinels = 2 + random.below(3);
    let mut nodes = Vec::new();
    for i in 0..size + SPARES {
        let mut conf = Config::default();
        if (1..size).contains(&i) {
            conf.replicaof = Some(ReplicaOf { host: MASTER.into(), port: conf.port });
            conf.replica_priority = if random.below(5) == 0 { 0 } else { 100 };
        }
        nodes.push(process(i, i < size, conf));
    }
    let mut monitor = MonitorConf::new("m", MASTER, 6379, (2 + random.below(sentinels - 1)).into());
    monitor.down_after_ms = 2000;
    for i in 0..sentinels + SPARES {
        let mut conf = Config::default();
        conf.port = 26_400;
        let masters = if i < sentinels { vec![monitor.clone()] } else { Vec::new() };
        let sentinel = Some(Arc::new(SentinelConf { masters, ..SentinelConf::default() }));
        nodes.push(NodeSpec { sentinel, ..process(size + SPARES + i, i < sentinels, conf) });
    }
    Plan { formation: Formation::Sentinel, ..Plan::new("sentinels", nodes) }
}
