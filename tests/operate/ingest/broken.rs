//! `ingest` with the logs of deployments that random faults have broken, compared with the truth.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use engine::base::{Dur, Id};
use engine::redis::rules::Version;
use engine::resp::Value as Reply;
use engine::trace::log::{LogLine, Logger};
use engine::trace::sentinel::Kind;
use engine::trace::{Fact, FailoverKind, HostId, Level, LogLevel};
use engine::world::World;
use engine::world::plan::{Action, Step};
use serde::Deserialize;
use serde_json::Value;
use slotscope::scenario::{self, Scenario};
use verify::{Hunt, WINDOW};

use crate::support::broken::{self, setting};
use crate::support::program::{optimised, output};

/// The replicas have synced before this step, and the faults begin a second after it.
const CALM_SECS: u64 = 8;
/// One key for each of three masters.
const KEYS: [&str; 3] = ["b", "c", "a"];

fn has_sentinels(seed: u64) -> bool {
    seed % 3 == 2
}

/// Returns a scenario with random faults that nobody heals, and with time for their effects.
fn settled(seed: u64) -> Scenario {
    let disk = if seed.is_multiple_of(2) { "save = ''" } else { "appendonly = 'yes'" };
    let deployment = if has_sentinels(seed) {
        format!(
            r#"
[replication]
replicas = 2
ips = "10.0.0.N"
config = {{ {disk}, repl-diskless-sync-delay = 0 }}
[sentinel]
sentinels = 3
ips = "10.0.1.N"
down-after-milliseconds = 2000
failover-timeout = 10000
"#
        )
    } else {
        format!(
            r#"
[cluster]
form = "nodes.conf"
masters = 3
replicas-per-master = {}
config = {{ {disk}, repl-diskless-sync-delay = 0, cluster-node-timeout = 2000 }}
"#,
            seed % 3 + 1
        )
    };
    let text = format!(
        r#"
title = "t"
end = "10s"
{deployment}
[[step]]
at = "{CALM_SECS}s"
do.command = {{ node = "n1", run = "PING" }}
"#
    );
    let mut base = scenario::parse("s", &text, Path::new("")).expect("a scenario");
    Arc::make_mut(&mut base.plan)
        .set_version(Version::ALL[(seed / 6) as usize % Version::ALL.len()]);
    let mut scenario = Hunt::new(&base, &[]).expect("faults").scenario(seed);
    let healing = Dur::secs(CALM_SECS + 1) + WINDOW;
    let steps = &mut Arc::make_mut(&mut scenario.plan).steps;
    steps.retain(|step| step.at < healing);
    if !has_sentinels(seed) && seed % 4 == 1 {
        // `hunt` never sends this command.
        let words = ["CLUSTER", "FAILOVER", "TAKEOVER"].map(String::from).to_vec();
        let action = Action::Command { node: "n4".into(), words };
        steps.push(Step::new(Dur::secs(CALM_SECS + seed % 29), action));
        steps.sort_by_key(|step| step.at);
    }
    scenario
}

/// Writes the logs as `run --log` does with `loglevel notice`. In containers, all servers have the
/// same port, so it must be possible to do without the lines that name the ports.
pub fn write_logs(world: &World, folder: &Path, has_ports: bool) {
    let mut texts = vec![String::new(); world.plan.nodes.len()];
    for (host, line) in log_lines(world) {
        if has_ports || !line.text.starts_with("Running mode=") {
            writeln!(texts[host.index()], "{line}").expect("written");
        }
    }
    for (node, text) in world.plan.nodes.iter().zip(texts) {
        std::fs::write(folder.join(format!("{}.log", node.name)), text).expect("written");
    }
}

/// Returns the lines that all processes log by default, in order.
pub fn log_lines(world: &World) -> Vec<(HostId, LogLine)> {
    let mut all = Vec::new();
    let mut logger = Logger::default();
    for (i, event) in world.trace.events.iter().enumerate() {
        let mut lines = Vec::new();
        logger.lines(&world.trace.events, i, &world.names, &mut lines);
        lines.retain(|line| matches!(line.level, LogLevel::Notice | LogLevel::Warning));
        all.extend(lines.into_iter().map(|line| (event.host, line)));
    }
    all
}

/// One vote does not count, because it more often means that logs are missing.
fn count_if_several(voters: usize) -> Option<usize> {
    (voters > 1).then_some(voters)
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct Failover {
    master: Option<String>,
    winner: String,
    votes: Option<usize>,
    /// The option of CLUSTER FAILOVER.
    option: Option<String>,
}

fn cluster_failovers(world: &World) -> Vec<Failover> {
    let events = &world.trace.events;
    let name = |host: HostId| world.names.host_name(host).to_string();
    let mut all = Vec::new();
    for (i, event) in events.iter().enumerate() {
        let Fact::Promoted { from } = event.fact else { continue };
        let earlier = || events[..i].iter().rev().filter(|other| other.host == event.host);
        let is_reason = |fact: &&Fact| matches!(fact, Fact::TakingOver | Fact::ElectionWon { .. });
        let reason = earlier().map(|other| &other.fact).find(is_reason).expect("a reason");
        // A forced failover can win with the votes of an earlier one, without asking again.
        let mut since_last =
            earlier().take_while(|other| !matches!(other.fact, Fact::Promoted { .. }));
        let epoch = since_last.find_map(|other| match other.fact {
            Fact::ElectionStarted { epoch, .. } if *reason != Fact::TakingOver => Some(epoch),
            _ => None,
        });
        let voters = events.iter().filter(|other| {
            matches!(other.fact, Fact::VoteGranted { to, epoch: its }
                if Some(its) == epoch && world.names.owner(to) == Some(event.host))
        });
        let option = match reason {
            Fact::TakingOver => Some("TAKEOVER"),
            Fact::ElectionWon { kind: FailoverKind::Forced } => Some("FORCE"),
            _ => None,
        };
        all.push(Failover {
            master: world.names.owner(from).map(name),
            winner: name(event.host),
            votes: count_if_several(voters.count()),
            option: option.map(String::from),
        });
    }
    all
}

/// Like [`cluster_failovers`], with addresses instead of names.
fn sentinel_failovers(world: &World) -> Vec<Failover> {
    let mut events = Vec::new();
    for event in &world.trace.events {
        if let Fact::Sentinel(fact) = &event.fact {
            events.push((event.host, fact));
        }
    }
    let mut all = Vec::new();
    for (i, (leader, event)) in events.iter().enumerate() {
        let (Kind::Promoted, Some(about)) = (event.event, &event.about) else { continue };
        let own = events[..i].iter().filter(|(host, _)| host == leader);
        let own = Vec::from_iter(own.map(|(_, fact)| fact));
        let began = own.iter().rposition(|it| it.event == Kind::TryFailover).expect("an attempt");
        // The detail of a vote names the candidate and the epoch.
        let own_vote = own[began..].iter().find(|it| it.event == Kind::Vote).map(|it| &it.detail);
        let same_votes = events.iter().filter(|(_, fact)| Some(&fact.detail) == own_vote);
        let voters = BTreeSet::from_iter(same_votes.map(|(host, _)| host));
        let votes = count_if_several(voters.len());
        let old = format!("{} ({}:{})", about.group, about.master.ip, about.master.port);
        let winner = format!("{}:{}", about.at.ip, about.at.port);
        all.push(Failover { master: Some(old), winner, votes, option: None });
    }
    all
}

/// Returns whether exactly one server accepts each key. With sentinels, one of them must also give
/// its address to clients and consider it up. `None` if no process runs that could log an outage.
fn is_writable(world: &mut World) -> Option<bool> {
    let plan = Arc::clone(&world.plan);
    let hosts = |is_sentinel: bool| {
        let nodes = plan.nodes.iter().enumerate();
        nodes.filter(move |(_, n)| n.sentinel.is_some() == is_sentinel).map(|(i, _)| HostId::new(i))
    };
    let mut watchers = hosts(plan.has_sentinels());
    if !watchers.any(|host| world.ask(host, &["PING"]).is_some()) {
        return None;
    }
    for key in KEYS {
        let accepts =
            |host: &HostId| matches!(world.ask(*host, &["SET", key, "1"]), Some(Reply::Status(_)));
        let [master] = hosts(false).filter(accepts).collect::<Vec<_>>()[..] else {
            return Some(false);
        };
        let node = &plan.nodes[master.index()];
        let names_it = |sentinel: HostId| {
            let wanted = format!("status=ok,address={}:{},", node.ip, node.conf.port);
            let info = world.ask(sentinel, &["INFO", "sentinel"]);
            info.is_some_and(|info| info.to_string().contains(&wanted))
        };
        if plan.has_sentinels() && !hosts(true).any(names_it) {
            return Some(false);
        }
    }
    Some(true)
}

/// Returns the failovers in `ingest`'s answer. Of `ADDRESS (NAME)`, it keeps the address.
fn found(answer: &Value) -> Vec<Failover> {
    let mut all = Vec::new();
    for outage in answer["outages"].as_array().expect("outages") {
        if let Some(winner) = outage["winner"].as_str() {
            let winner = winner.split(" (").next().expect("a first part").to_string();
            all.push(Failover { winner, ..Failover::deserialize(outage).expect("a failover") });
        }
    }
    all
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_logs_of_broken_deployments_give_their_failovers_and_their_verdict() {
    let states = setting("SLOTSCOPE_STATES").unwrap_or(100);
    let first = setting("SLOTSCOPE_FIRST_STATE").unwrap_or(1);
    let mut wrong = Vec::new();
    let mut failovers = 0;
    let mut outages = 0;
    let mut noticed = 0;
    let mut working = 0;
    let mut confirmed = 0;
    for seed in first..first + states {
        // The runs in which advice is followed may end before any process could log an outage.
        for (scenario, is_settled) in [(settled(seed), true), (broken::scenario(seed), false)] {
            let mut world = scenario.run(seed, Level::Notice).world;
            let folder = tempfile::tempdir().expect("a folder");
            let has_ports = seed % 5 < 3;
            write_logs(&world, folder.path(), has_ports);
            let timeout = world.plan.nodes[0].conf.cluster_node_timeout.to_string();
            let args = ["ingest", "--format", "json", "--node-timeout", &timeout];
            let read = output(Command::new(optimised()).args(args).arg(folder.path()));
            let answer: Value = serde_json::from_str(&read.out).expect(&read.err);
            let mut real = if world.plan.has_sentinels() {
                sentinel_failovers(&world)
            } else {
                cluster_failovers(&world)
            };
            failovers += real.len();
            let mut found = found(&answer);
            real.sort();
            found.sort();
            let said = if is_settled { answer["verdict"]["writable"].as_bool() } else { None };
            let truth = is_writable(&mut world);
            outages += u64::from(is_settled && truth == Some(false));
            working += u64::from(is_settled && truth == Some(true));
            confirmed += u64::from(said == Some(true));
            noticed += u64::from(said == Some(false));
            if found != real || said.zip(truth).is_some_and(|(said, truth)| said != truth) {
                let logs = folder.keep();
                wrong.push(format!(
                    "seed {seed}, logs in {}: writable {truth:?}, said {said:?}\n\
                     real  {real:?}\nfound {found:?}",
                    logs.display()
                ));
            }
        }
    }
    println!("{states} states, {failovers} failovers, {noticed} of {outages} lasting outages");
    println!("{confirmed} of {working} working deployments");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(failovers > 0 && noticed * 4 >= outages * 3, "{noticed} of {outages} outages");
    assert!(confirmed * 2 >= working, "{confirmed} of {working} working deployments");
}
