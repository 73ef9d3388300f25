//! The standard faults with which a change to a deployment is reviewed. The setting `fault` puts
//! one of them in the place of a scenario's steps.

use std::collections::BTreeSet;

use toml::{Table, Value};

use crate::base::{Error, Localized, error, localized, text};
use crate::world::plan::{Formation, NodeSpec, Plan};

/// The key of the setting.
pub(crate) const FAULT: &str = "fault";
/// The value that leaves a scenario as it is.
pub(crate) const NO_FAULT: &str = "none";
/// Lost writes and gaps are only measured for a client, so a deployment without one gets this.
const DEFAULT_CLIENT: &str = "kind = 'app'\nname = 'app'\nrate = 50";

#[derive(Debug)]
pub(crate) struct StandardFault {
    pub name: &'static str,
    /// A clause, such as "a master is killed".
    pub text: Localized,
    /// The keys of its step. `CLIENT` is the name of the first client.
    step: Option<&'static str>,
    suits: fn(&Plan) -> bool,
}

const ALL: &[StandardFault] = &[
    StandardFault {
        name: NO_FAULT,
        text: localized("nothing fails", "没有故障"),
        step: None,
        suits: |_| true,
    },
    StandardFault {
        name: "kill",
        text: localized("a master is killed", "主节点被杀死"),
        step: Some("do.kill = 'master of n1'"),
        suits: |_| true,
    },
    StandardFault {
        name: "restart",
        text: localized("a master restarts", "主节点立即重启"),
        step: Some("do.restart.node = 'master of n1'"),
        suits: |_| true,
    },
    StandardFault {
        name: "shutdown",
        text: localized("a master is shut down", "主节点正常关闭"),
        step: Some("do.stop = 'master of n1'\nfor = '60s'"),
        suits: |_| true,
    },
    StandardFault {
        name: "power-loss",
        text: localized("a master loses power", "主节点断电"),
        step: Some("do.crash = 'master of n1'\nfor = '60s'"),
        suits: |_| true,
    },
    StandardFault {
        name: "pause",
        text: localized("a master freezes", "主节点卡顿"),
        step: Some("do.pause = 'master of n1'\nfor = '5s'"),
        suits: |_| true,
    },
    StandardFault {
        name: "partition",
        text: localized("a master is cut off", "主节点被隔离"),
        step: Some("do.cut.from = ['master of n1', CLIENT]\nfor = '60s'"),
        suits: |_| true,
    },
    StandardFault {
        name: "replica-partition",
        text: localized("a replica is cut off", "从节点被隔离"),
        step: Some("do.cut.from = 'replica of n1'\nfor = '30s'"),
        suits: has_replicas,
    },
    StandardFault {
        name: "two-nodes",
        text: localized("two nodes are killed", "两个节点被杀死"),
        step: Some("do.kill = 'any 2 nodes'\nfor = '60s'"),
        suits: |plan| data_nodes(plan).count() > 2,
    },
    StandardFault {
        name: "with-sentinel",
        text: localized("master and sentinel die", "主节点和哨兵同时宕机"),
        step: Some("do.kill = ['master of n1', 'any sentinel']"),
        suits: Plan::has_sentinels,
    },
    StandardFault {
        name: "host",
        text: localized("a host fails", "一台主机宕机"),
        step: Some("do.crash = 'any host'"),
        suits: |plan| has_several(plan, |node| &node.place.host),
    },
    StandardFault {
        name: "zone",
        text: localized("a zone fails", "一个可用区宕机"),
        step: Some("do.crash = 'any zone'"),
        suits: |plan| has_several(plan, |node| &node.place.zone),
    },
];

fn data_nodes(plan: &Plan) -> impl Iterator<Item = &NodeSpec> {
    plan.nodes.iter().filter(|node| node.sentinel.is_none() && node.start.is_by_itself())
}

fn has_replicas(plan: &Plan) -> bool {
    match &plan.formation {
        Formation::RedisCli { replicas } => *replicas > 0,
        Formation::NodesConf { masters } => data_nodes(plan).count() > *masters as usize,
        Formation::Seats(seats) => seats.iter().any(|seat| seat.master.is_some()),
        _ => data_nodes(plan).any(|node| node.conf.replicaof.is_some()),
    }
}

fn has_several(plan: &Plan, place: fn(&NodeSpec) -> &Option<String>) -> bool {
    BTreeSet::from_iter(plan.nodes.iter().flat_map(place)).len() > 1
}

impl StandardFault {
    /// Returns the faults that can happen to all of these deployments, beginning with none. Empty
    /// if one of them does not form by itself.
    pub(crate) fn suiting(plans: &[&Plan]) -> Vec<&'static StandardFault> {
        if plans.iter().any(|plan| matches!(plan.formation, Formation::None)) {
            return Vec::new();
        }
        ALL.iter().filter(|fault| plans.iter().all(|plan| (fault.suits)(plan))).collect()
    }

    /// # Errors
    /// If no fault has this name. The message lists those that exist.
    pub(crate) fn find(name: &str) -> Result<&'static StandardFault, Error> {
        ALL.iter().find(|fault| fault.name == name).ok_or_else(|| {
            let names = Vec::from_iter(ALL.iter().map(|fault| fault.name)).join(", ");
            error!("there is no standard fault `{name}`", "没有名为 `{name}` 的标准故障")
                .with_help(text!("the faults are {names}", "可用的故障有 {names}"))
        })
    }

    /// Makes the fault the only step of a scenario file, which then runs until it has recovered.
    pub(super) fn apply(&self, file: &mut Table) {
        let Some(step) = self.step else { return };
        let list_of = |keys: &str| Value::from(vec![keys.parse::<Table>().expect("valid TOML")]);
        let clients = file.entry("client").or_insert_with(|| list_of(DEFAULT_CLIENT));
        let client = Value::from(first_client(clients)).to_string();
        let step = format!("at = '5s'\n{}", step.replace("CLIENT", &client));
        file.insert("step".into(), list_of(&step));
        file.remove("end");
        file.remove("breaks");
    }
}

fn first_client(clients: &Value) -> String {
    let key = |key: &str| clients.get(0)?.get(key);
    let name = key("name").and_then(Value::as_str).unwrap_or("client1");
    if key("count").is_some() { format!("{name}-1") } else { name.into() }
}
