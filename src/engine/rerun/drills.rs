//! The standard faults. A drill applies one of them to a deployment that has run for a while.
//! Reviews, the drawbacks of advice, readiness and `what-if` all take their faults from here.

use crate::base::{Dur, Localized, localized};
use crate::params::SavePoint;
use crate::world::plan::{Action, Formation, NodeSpec, Plan};
use crate::world::routine::MASTER_BY_SEED;

/// The name of the fault that leaves a scenario as it is.
pub const NO_FAULT: &str = "none";

/// Stands for the first client among the victims.
pub const CLIENT: &str = "the client";
pub const REPLICA: &str = "replica of master by seed";
pub const ALL_REPLICAS: &str = "all replicas";
/// By default, Redis writes a dump after this many seconds and changes.
const USUAL_DUMP_SECONDS: u64 = 300;
const USUAL_DUMP_CHANGES: u32 = 100;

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
    /// Another fault that has begun before this one.
    pub during: Option<&'static StandardFault>,
    /// Whether it is better to wait for its end than to fail over.
    pub is_brief: bool,
    /// Whether it needs two independent failures, so that only grave harms count.
    pub(super) is_rare: bool,
    suits: fn(&Plan) -> bool,
}

pub const KILL: StandardFault = StandardFault {
    name: "kill",
    text: localized("a master is killed", "主节点被杀死"),
    action: |node| Action::Kill { node },
    victims: &[MASTER_BY_SEED],
    at: Dur::secs(5),
    lasts: None,
    during: None,
    is_brief: false,
    is_rare: false,
    suits: |_| true,
};

pub const PAUSE: StandardFault = StandardFault {
    name: "pause",
    text: localized("a master freezes for 5 s", "主节点卡顿 5 秒"),
    action: |node| Action::Pause { node },
    lasts: Some(Dur::secs(5)),
    is_brief: true,
    ..KILL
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

const REPLICA_PARTITION: StandardFault = StandardFault {
    name: "replica-partition",
    text: localized("a replica is cut off", "从节点被隔离"),
    action: cut_off,
    victims: &[REPLICA],
    lasts: Some(Dur::secs(30)),
    suits: has_replicas,
    ..KILL
};

const BLACKOUT: StandardFault = StandardFault {
    name: "blackout",
    text: localized("all nodes lose power", "所有节点断电"),
    action: |node| Action::Crash { node },
    victims: &["all nodes"],
    lasts: Some(Dur::secs(10)),
    // By now, frequent dumps have saved writes that rare ones have not.
    at: Dur::ms(65_500),
    ..KILL
};

const LATE_BLACKOUT: StandardFault = StandardFault {
    name: "late-blackout",
    text: localized("power fails 6 minutes in", "6 分钟后所有节点断电"),
    at: Dur::ms(USUAL_DUMP_SECONDS * 1000 + BLACKOUT.at.as_ms()),
    suits: |plan| data_nodes(plan).any(dumps_rarely),
    ..BLACKOUT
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
        lasts: Some(Dur::secs(2)),
        ..PAUSE
    },
    PAUSE,
    RESTART,
    StandardFault {
        name: "partition",
        text: localized("a master is cut off", "主节点被隔离"),
        action: cut_off,
        victims: &[MASTER_BY_SEED, CLIENT],
        lasts: Some(Dur::secs(60)),
        ..KILL
    },
    StandardFault {
        name: "with-sentinel",
        text: localized("master and sentinel die", "主节点和哨兵同时宕机"),
        victims: &[MASTER_BY_SEED, "any sentinel"],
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
        lasts: Some(Dur::secs(60)),
        ..KILL
    },
    StandardFault {
        name: "power-loss",
        text: localized("a master loses power", "主节点断电"),
        action: |node| Action::Crash { node },
        lasts: Some(Dur::secs(60)),
        ..KILL
    },
    REPLICA_PARTITION,
    StandardFault {
        name: "with-replica",
        text: localized("master and replica die", "主节点和从节点同时宕机"),
        is_rare: true,
        victims: &[MASTER_BY_SEED, REPLICA],
        lasts: Some(Dur::secs(60)),
        suits: has_replicas,
        ..KILL
    },
    StandardFault {
        name: "two-nodes",
        text: localized("two nodes are killed", "两个节点被杀死"),
        is_rare: true,
        victims: &["any 2 nodes"],
        lasts: Some(Dur::secs(60)),
        suits: |plan| data_nodes(plan).count() > 2,
        ..KILL
    },
    BLACKOUT,
    StandardFault {
        name: "late-election",
        text: localized("an election is held up", "选举被耽搁"),
        is_rare: true,
        victims: &[ALL_REPLICAS],
        at: Dur::secs(6),
        // With the usual validity factor, their data is not too old after this.
        lasts: Some(Dur::secs(25)),
        during: Some(&KILL),
        suits: |plan| has_replicas(plan) && !plan.has_sentinels(),
        ..REPLICA_PARTITION
    },
    StandardFault {
        name: "failed-attempt",
        text: localized("a first failover fails", "第一次故障转移失败"),
        is_rare: true,
        at: Dur::secs(6),
        // Even with the default timeout, the sentinels find no replica at first.
        during: Some(&StandardFault {
            victims: &[ALL_REPLICAS],
            lasts: Some(Dur::secs(40)),
            ..REPLICA_PARTITION
        }),
        suits: |plan| has_replicas(plan) && plan.has_sentinels(),
        ..KILL
    },
    StandardFault {
        name: "clean-restart",
        text: localized("a master restarts cleanly", "主节点正常重启"),
        action: |node| Action::Terminate { node },
        lasts: Some(Dur::secs(1)),
        ..KILL
    },
    // A former replica has to rely on its own files.
    StandardFault {
        name: "swapped-blackout",
        text: localized("power fails after a failover", "故障转移后全部断电"),
        is_rare: true,
        during: Some(&StandardFault { lasts: Some(Dur::secs(40)), ..KILL }),
        suits: has_replicas,
        ..BLACKOUT
    },
    LATE_BLACKOUT,
];

fn cut_off(node: String) -> Action {
    Action::Cut { from: vec![node], to: Vec::new(), both: true }
}

fn data_nodes(plan: &Plan) -> impl Iterator<Item = &NodeSpec> {
    plan.nodes.iter().filter(|node| node.sentinel.is_none() && node.start.is_by_itself())
}

/// Returns whether a node relies on dumps, and writes them more rarely than by default.
fn dumps_rarely(node: &NodeSpec) -> bool {
    let is_frequent =
        |rule: &SavePoint| rule.seconds <= USUAL_DUMP_SECONDS && rule.changes <= USUAL_DUMP_CHANGES;
    let rules = &node.conf.save;
    !node.conf.appendonly && !rules.is_empty() && !rules.iter().any(is_frequent)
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
