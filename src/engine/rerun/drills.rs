//! The standard faults. A drill applies one of them to a deployment that has run for a while.
//! Reviews, the prices of advice, readiness and `what-if` all take their faults from here.

use crate::base::{Dur, Localized, localized};
use crate::world::plan::{Action, Formation, NodeSpec, Plan};

/// The name of the fault that leaves a scenario as it is.
pub const NO_FAULT: &str = "none";

/// Stands for the first client among the victims.
pub const CLIENT: &str = "the client";
const MASTER: &str = "master of n1";
const REPLICA: &str = "replica of n1";

#[derive(Debug)]
pub struct StandardFault {
    pub name: &'static str,
    /// A clause, such as "a master is killed".
    pub text: Localized,
    /// Returns what happens to a victim.
    pub action: fn(String) -> Action,
    /// Selectors, or [`CLIENT`].
    pub victims: &'static [&'static str],
    pub at: Dur,
    /// `None` if nobody repairs it.
    pub lasts: Option<Dur>,
    /// Whether it is better to wait for its end than to fail over.
    pub is_brief: bool,
    suits: fn(&Plan) -> bool,
}

pub const KILL: StandardFault = StandardFault {
    name: "kill",
    text: localized("a master is killed", "主节点被杀死"),
    action: |node| Action::Kill { node },
    victims: &["master by seed"],
    at: Dur::secs(5),
    lasts: None,
    is_brief: false,
    suits: |_| true,
};

pub const RESTART: StandardFault = StandardFault {
    name: "restart",
    text: localized("a master restarts", "主节点立即重启"),
    action: |node| Action::Restart { node, wipe: false },
    ..KILL
};

pub const HOST: StandardFault = StandardFault {
    name: "host",
    text: localized("a host fails", "一台主机宕机"),
    action: |node| Action::Crash { node },
    victims: &["host by seed"],
    suits: |plan| plan.nodes.iter().any(|node| node.place.host.is_some()),
    ..KILL
};

const RACK: StandardFault = StandardFault {
    name: "rack",
    text: localized("a rack fails", "一个机架宕机"),
    action: |node| Action::Crash { node },
    victims: &["rack by seed"],
    suits: |plan| plan.nodes.iter().any(|node| node.place.rack.is_some()),
    ..KILL
};

pub const ZONE: StandardFault = StandardFault {
    name: "zone",
    text: localized("a zone fails", "一个可用区宕机"),
    action: |node| Action::Crash { node },
    victims: &["zone by seed"],
    suits: |plan| plan.nodes.iter().any(|node| node.place.zone.is_some()),
    ..KILL
};

/// A caller with a small budget takes the first ones.
pub const ALL: &[StandardFault] = &[
    StandardFault {
        name: NO_FAULT,
        text: localized("nothing fails", "没有故障"),
        victims: &[],
        is_brief: true,
        ..KILL
    },
    KILL,
    StandardFault {
        name: "hiccup",
        text: localized("a master freezes for 2 s", "主节点卡顿 2 秒"),
        action: |node| Action::Pause { node },
        victims: &[MASTER],
        lasts: Some(Dur::secs(2)),
        is_brief: true,
        ..KILL
    },
    StandardFault {
        name: "pause",
        text: localized("a master freezes for 5 s", "主节点卡顿 5 秒"),
        action: |node| Action::Pause { node },
        victims: &[MASTER],
        lasts: Some(Dur::secs(5)),
        is_brief: true,
        ..KILL
    },
    RESTART,
    StandardFault {
        name: "partition",
        text: localized("a master is cut off", "主节点被隔离"),
        action: cut_off,
        victims: &[MASTER, CLIENT],
        lasts: Some(Dur::secs(60)),
        ..KILL
    },
    StandardFault {
        name: "with-sentinel",
        text: localized("master and sentinel die", "主节点和哨兵同时宕机"),
        victims: &[MASTER, "any sentinel"],
        suits: Plan::has_sentinels,
        ..KILL
    },
    HOST,
    RACK,
    ZONE,
    StandardFault {
        name: "shutdown",
        text: localized("a master is shut down", "主节点正常关闭"),
        action: |node| Action::Terminate { node },
        victims: &[MASTER],
        lasts: Some(Dur::secs(60)),
        ..KILL
    },
    StandardFault {
        name: "power-loss",
        text: localized("a master loses power", "主节点断电"),
        action: |node| Action::Crash { node },
        victims: &[MASTER],
        lasts: Some(Dur::secs(60)),
        ..KILL
    },
    StandardFault {
        name: "replica-partition",
        text: localized("a replica is cut off", "从节点被隔离"),
        action: cut_off,
        victims: &[REPLICA],
        lasts: Some(Dur::secs(30)),
        suits: has_replicas,
        ..KILL
    },
    StandardFault {
        name: "with-replica",
        text: localized("master and replica die", "主节点和从节点同时宕机"),
        victims: &[MASTER, REPLICA],
        lasts: Some(Dur::secs(60)),
        suits: has_replicas,
        ..KILL
    },
    StandardFault {
        name: "two-nodes",
        text: localized("two nodes are killed", "两个节点被杀死"),
        victims: &["any 2 nodes"],
        lasts: Some(Dur::secs(60)),
        suits: |plan| data_nodes(plan).count() > 2,
        ..KILL
    },
    StandardFault {
        name: "blackout",
        text: localized("all nodes lose power", "所有节点断电"),
        action: |node| Action::Crash { node },
        victims: &["all nodes"],
        lasts: Some(Dur::secs(10)),
        // By now, frequent dumps have saved writes that rare ones have not.
        at: Dur::ms(65_500),
        ..KILL
    },
];

fn cut_off(node: String) -> Action {
    Action::Cut { from: vec![node], to: Vec::new(), both: true }
}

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

impl StandardFault {
    /// Returns the faults that suit any of these deployments, beginning with none. Empty if one of
    /// them does not form by itself.
    pub fn suiting(plans: &[&Plan]) -> Vec<&'static StandardFault> {
        if plans.iter().any(|plan| matches!(plan.formation, Formation::None)) {
            return Vec::new();
        }
        ALL.iter().filter(|fault| plans.iter().any(|plan| (fault.suits)(plan))).collect()
    }

    /// Returns whether it takes down a whole host, rack or zone.
    pub fn hits_a_place(&self) -> bool {
        [HOST.name, RACK.name, ZONE.name].contains(&self.name)
    }

    pub fn find(name: &str) -> Option<&'static StandardFault> {
        ALL.iter().find(|fault| fault.name == name)
    }
}
