//! Asks the deployment of a scenario what `what-if` would ask a real one.

use crate::what_if::{answers::MAX_HELLO_AGE_MS, instance::ASKED};
use analysis::{Diagnosis, ProblemKind, Standing, names, waits_for};
use engine::base::{Dur, Error, Id as _, error, text};
use engine::check;
use engine::redis::rules::Version;
use engine::rerun::readiness::quiet_copy;
use engine::trace::HostId;
use engine::world::{World, plan::NodeSpec};

/// A scenario's deployment, once it is formed.
pub struct ScenarioDeployment {
    pub replies: String,
    /// Where each node runs, as a table for `--hosts`.
    pub hosts: String,
    pub version: Version,
    /// `None` outside a cluster.
    pub node_timeout: Option<u64>,
    pub world: World,
}

impl ScenarioDeployment {
    /// `w` has been run until its deployment was formed. Errors call it `name`.
    pub fn of(name: &str, mut w: World) -> Result<ScenarioDeployment, Error> {
        if let Some((_, violation)) = check::first_rejection(&w) {
            return Err(error!("in {name}, {violation}", "在 {name} 中，{violation}"));
        }
        let asked = if w.formed_at.is_some() { host_to_ask(&w) } else { None };
        let asked = asked.ok_or_else(|| unready_error(name, &w))?;
        if knows_nobody(&w, asked) {
            // Its replies would look like those of a sentinel that has only just started.
            w = quiet_copy(&w);
            w.run_for(Dur::ms(MAX_HELLO_AGE_MS.unsigned_abs()));
        }
        let node = w.plan.nodes[asked.index()].clone();
        Ok(ScenarioDeployment {
            hosts: places(&w, asked),
            replies: replies(&mut w, asked),
            version: node.rules.version,
            node_timeout: node.conf.cluster_enabled.then_some(node.conf.cluster_node_timeout),
            world: w,
        })
    }
}

/// Returns the error for a deployment that cannot be asked. Several masters are the graver news.
fn unready_error(name: &str, w: &World) -> Error {
    let mut later = quiet_copy(w);
    later.run_for(Dur::ms(MAX_HELLO_AGE_MS.unsigned_abs()));
    let diagnosis = Diagnosis::of(&later);
    let error = if diagnosis.standing() == Standing::Split {
        let masters = names(w, &diagnosis.nodes(ProblemKind::TwoMasters));
        error!(
            "in {name}, {masters} are masters at the same time, and accept writes for the same keys",
            "在 {name} 中，{masters} 同时是主节点，都在接受同一批键的写入"
        )
    } else if w.formed_at.is_none()
        && let Some(reason) = waits_for(w).first()
    {
        error!(
            "the deployment in {name} does not form completely: {reason}",
            "{name} 中的部署无法完整建立：{reason}"
        )
    } else {
        error!(
            "{name} has no cluster and no sentinels that are ready when its steps begin",
            "{name} 的步骤开始时，没有已就绪的集群或哨兵"
        )
    };
    error.with_help(text!(
        "`slotscope run` shows the state of each node",
        "可以用 `slotscope run` 查看它的情况"
    ))
}

/// Returns the first cluster node or sentinel.
fn host_to_ask(w: &World) -> Option<HostId> {
    w.node_hosts().find(|&host| w.bus(host).is_some() || w.sentinel(host).is_some())
}

/// Returns whether the host is a sentinel that knows no replica and no other sentinel.
fn knows_nobody(w: &World, host: HostId) -> bool {
    let Some(sentinel) = w.sentinel(host) else { return false };
    let mut groups = sentinel.group_order.iter().map(|&id| &sentinel.groups[id]);
    groups.next().is_some_and(|group| group.replicas.is_empty() && group.sentinels.is_empty())
}

fn replies(w: &mut World, asked: HostId) -> String {
    match first_group(w, asked) {
        Some(group) => sentinel_replies(w, asked, &group),
        None => cluster_nodes(w, asked),
    }
}

/// Returns the name of the first master that a sentinel monitors. `None` for other nodes.
fn first_group(w: &World, host: HostId) -> Option<String> {
    let sentinel = w.sentinel(host)?;
    let first = *sentinel.group_order.first()?;
    Some(sentinel.groups[first].name.to_string())
}

fn cluster_nodes(w: &mut World, asked: HostId) -> String {
    let reply = w.ask(asked, &["CLUSTER", "NODES"]).map(|reply| reply.to_raw());
    String::from_utf8_lossy(&reply.unwrap_or_default()).into_owned()
}

fn sentinel_replies(w: &mut World, asked: HostId, group: &str) -> String {
    let mut text = String::new();
    for question in ["MASTER", "REPLICAS", "SENTINELS"] {
        if let Some(reply) = w.ask(asked, &["SENTINEL", question, group]) {
            text += &format!("{reply}\n");
        }
    }
    text
}

/// Returns where each running node is, as CSV.
fn places(w: &World, asked: HostId) -> String {
    let mut table = csv::Writer::from_writer(Vec::new());
    table.write_record(["node", "host", "rack", "zone"]).expect("memory takes any row");
    for host in w.node_hosts().filter(|&host| w.hosts[host].is_up()) {
        let node = &w.plan.nodes[host.index()];
        let is_asked = host == asked && node.sentinel.is_some();
        let address = if is_asked { ASKED.into() } else { node.addr().to_string() };
        let rack = node.place.rack.clone().unwrap_or_default();
        let zone = node.place.zone.clone().unwrap_or_default();
        let cells = [address, machine_of(w, node), rack, zone];
        table.write_record(cells).expect("memory takes any row");
    }
    String::from_utf8_lossy(&table.into_inner().unwrap_or_default()).into_owned()
}

/// A node without a `host` shares its machine with those that have its address, except on loopback.
fn machine_of(w: &World, node: &NodeSpec) -> String {
    let shares_address = w.plan.nodes.iter().filter(|other| other.ip == node.ip).count() > 1;
    match &node.place.host {
        Some(machine) => machine.clone(),
        None if shares_address && !node.ip.is_loopback() => node.ip.to_string(),
        None => node.name.clone(),
    }
}
