//! Applies the rules of Redis Cluster to determine what happens when nodes fail: which can still
//! vote, and which can be elected.

use std::collections::BTreeSet;

use serde::Serialize;

use super::instance::Instance;
use super::layout::Layout;
use super::shards::{LossSummary, Shards};
use engine::base::tr;
use support::{counted, grouped};

/// The type of a [`Unit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Node,
    Host,
    Rack,
    Zone,
}

/// A failure domain: a node, host, rack or zone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Unit {
    pub kind: Kind,
    pub name: String,
    /// Indices of the nodes in this unit.
    pub nodes: BTreeSet<usize>,
}

impl Unit {
    /// Returns whether this is a host on which the instance at `node` is only assumed to run.
    pub(super) fn is_guess_for(&self, node: usize, instance: &Instance) -> bool {
        self.kind == Kind::Host && self.nodes.contains(&node) && self.name != instance.place.host
    }
}

/// The severity of a failure, from harmless to fatal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Class {
    /// No slot loses its master.
    Survivable,
    /// Some slots are unavailable until replicas take over.
    Degraded,
    /// Some slots are unavailable until an operator repairs the cluster.
    Fatal,
}

/// The effect of losing some nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub class: Class,
    /// Indices of the lost masters that own slots.
    pub masters: Vec<usize>,
    /// Number of slots that the lost masters own.
    pub slots: u32,
    /// Number of slots that no replica can take over.
    pub stranded: u32,
    /// Number of surviving masters that can vote.
    pub votes: usize,
    /// Number of votes needed to win an election.
    pub needed: usize,
    /// Number of masters left without a replica once the failovers have completed.
    pub bare: usize,
    /// A one-sentence explanation of the verdict.
    pub why: String,
    /// For two units, the severity if they fail one after the other, with time to recover in
    /// between. Assumes the worse of the two orders.
    pub staggered: Option<Class>,
}

/// Returns whether two units should be checked as a double failure. They must be of the same kind
/// and have no nodes in common, apart from nodes whose host is unknown.
pub fn are_two(a: &Unit, b: &Unit, unplaced: &BTreeSet<usize>) -> bool {
    a.kind == b.kind && a.nodes.intersection(&b.nodes).all(|node| unplaced.contains(node))
}

#[cfg(test)]
pub fn judge(layout: &Layout, lost: &BTreeSet<usize>) -> Verdict {
    verdict(layout, &Shards::of(layout), lost)
}

/// Determines the effect of all the nodes in `lost` failing simultaneously.
pub(crate) fn verdict(layout: &Layout, shards: &Shards, lost: &BTreeSet<usize>) -> Verdict {
    let summary = shards.summarise_loss(lost);
    Verdict {
        class: summary.class,
        masters: lost.iter().copied().filter(|&node| shards.is_voter(node)).collect(),
        slots: summary.slots,
        stranded: summary.stranded,
        votes: summary.votes as usize,
        needed: summary.needed as usize,
        bare: summary.bare as usize,
        why: why(layout, shards, lost, &summary),
        staggered: None,
    }
}

/// Why a failure has its class, for the report.
#[derive(Default)]
pub struct ClassReason {
    /// Names no node, so that similar failures share it. Empty if the class says it all.
    pub general: String,
    pub specific: String,
}

impl ClassReason {
    pub(super) fn specific(specific: String) -> ClassReason {
        ClassReason { general: String::new(), specific }
    }

    /// Returns the reason for a loss that a drill has survived, although the layout would not.
    pub fn survived() -> ClassReason {
        ClassReason::same(tr!(
            "writes came back in a simulation of the present state",
            "按当前状态模拟，写入能够恢复"
        ))
    }

    pub fn same(text: String) -> ClassReason {
        ClassReason { general: text.clone(), specific: text }
    }
}

/// Why no replica takes over for a master, although there are enough votes.
enum OrphanCause {
    NoReplica,
    /// `cluster-replica-no-failover`.
    Forbidden,
    AllCopiesFail,
}

/// What a loss does to the cluster.
enum Effect {
    NoMasterLost,
    Failovers,
    NoMajority,
    Orphans(Orphans),
}

/// The failed masters that no replica can replace.
struct Orphans {
    first: usize,
    /// Why the first one cannot be replaced.
    cause: OrphanCause,
    /// The number of masters besides the first.
    others: usize,
}

fn orphans(layout: &Layout, shards: &Shards, lost: &BTreeSet<usize>) -> Option<Orphans> {
    let gone = |node: usize| lost.contains(&node);
    let mut orphaned = lost
        .iter()
        .filter(|&&node| shards.is_voter(node) && shards.promotable_replica(node, gone).is_none());
    let first = *orphaned.next()?;
    let cause = match shards.replicas(first) {
        [] => OrphanCause::NoReplica,
        all if all.iter().any(|&replica| !gone(replica) && layout.is_running(replica)) => {
            OrphanCause::Forbidden
        }
        _ => OrphanCause::AllCopiesFail,
    };
    Some(Orphans { first, cause, others: orphaned.count() })
}

fn effect(
    layout: &Layout,
    shards: &Shards,
    lost: &BTreeSet<usize>,
    summary: &LossSummary,
) -> Effect {
    match summary.class {
        Class::Survivable => Effect::NoMasterLost,
        Class::Degraded => Effect::Failovers,
        Class::Fatal if summary.votes < summary.needed => Effect::NoMajority,
        Class::Fatal => Effect::Orphans(
            orphans(layout, shards, lost).expect("with enough votes, only orphans are fatal"),
        ),
    }
}

/// Explains in the reader's language what happens to the cluster when these nodes fail.
pub(super) fn reason(layout: &Layout, shards: &Shards, lost: &BTreeSet<usize>) -> ClassReason {
    let summary = shards.summarise_loss(lost);
    let LossSummary { masters, slots, stranded, votes, needed, bare, .. } = summary;
    let all = shards.voter_count();
    match effect(layout, shards, lost, &summary) {
        Effect::NoMasterLost if bare == 0 => {
            ClassReason::specific(tr!("every master keeps a replica", "每个主节点都仍有从节点"))
        }
        Effect::NoMasterLost => {
            let bare = counted(bare, "master", "个主节点");
            ClassReason::specific(tr!("leaves {bare} without a replica", "{bare}没有从节点"))
        }
        Effect::Failovers => ClassReason::specific(tr!(
            "{} for {}; {votes} masters can vote, {needed} needed",
            "{}，涉及 {}；{votes} 个主节点能投票，需要 {needed} 票",
            counted(masters, "failover", "次故障转移"),
            counted(slots, "slot", "个槽")
        )),
        Effect::NoMajority => ClassReason::same(tr!(
            "no majority: leaves {votes} of {}, and an election needs {needed}",
            "达不到多数：{}只剩 {votes} 个，而选举需要 {needed} 票",
            counted(all, "master", "个主节点")
        )),
        Effect::Orphans(orphans) => orphans.reason(layout, stranded),
    }
}

/// Returns [`Verdict::why`], which programs read in JSON.
fn why(layout: &Layout, shards: &Shards, lost: &BTreeSet<usize>, summary: &LossSummary) -> String {
    let LossSummary { masters, votes, needed, bare, .. } = *summary;
    match effect(layout, shards, lost, summary) {
        Effect::NoMasterLost if bare == 0 => "every master lives and has a replica".into(),
        Effect::NoMasterLost => format!("no master is lost; {bare} without a replica"),
        Effect::Failovers => {
            let plural = if masters == 1 { "failover" } else { "failovers" };
            format!("{masters} {plural}, {votes} votes for {needed} needed")
        }
        Effect::NoMajority => {
            let all = shards.voter_count();
            format!("no majority: {votes} of {all} masters left, an election needs {needed} votes")
        }
        Effect::Orphans(orphans) => orphans.why(layout, shards),
    }
}

impl Orphans {
    fn reason(self, layout: &Layout, stranded: u32) -> ClassReason {
        let name = &layout.members[self.first].instance.addr;
        let extent = match self.others + 1 {
            1 => tr!(" ({})", "（{}）", counted(stranded, "slot", "个槽")),
            shards => {
                let slots = grouped(stranded);
                tr!(" ({slots} slots in {shards} shards)", "（共 {shards} 个分片、{slots} 个槽）")
            }
        };
        let (general, specific) = match self.cause {
            OrphanCause::NoReplica => (
                tr!("a master fails that has no replica", "故障的主节点没有从节点"),
                tr!("{name} has no replica", "{name} 没有从节点"),
            ),
            OrphanCause::Forbidden => (
                tr!(
                    "cluster-replica-no-failover forbids the failover",
                    "cluster-replica-no-failover 禁止了故障转移"
                ),
                tr!(
                    "cluster-replica-no-failover forbids replacing {name}",
                    "cluster-replica-no-failover 禁止从节点接替 {name}"
                ),
            ),
            OrphanCause::AllCopiesFail => (
                tr!("a master and all of its replicas are down", "某个分片的主从节点全部故障"),
                tr!("{name} and all of its replicas are down", "{name} 和它的从节点全部故障"),
            ),
        };
        ClassReason { general, specific: specific + &extent }
    }

    fn why(self, layout: &Layout, shards: &Shards) -> String {
        let Orphans { first, cause, others } = self;
        let name = |node: usize| layout.members[node].instance.addr.as_str();
        let master = name(first);
        let names = shards
            .replicas(first)
            .iter()
            .map(|&replica| name(replica))
            .collect::<Vec<_>>()
            .join(", ");
        let why = match cause {
            OrphanCause::NoReplica => format!("no replica: {master} has none"),
            OrphanCause::Forbidden => {
                format!("no replica may take over for {master}: cluster-replica-no-failover")
            }
            OrphanCause::AllCopiesFail => {
                format!("master and every replica lost: {master} and {names}")
            }
        };
        match others {
            0 => why,
            1 => format!("{why}, and 1 more shard"),
            more => format!("{why}, and {more} more shards"),
        }
    }
}

/// Returns the layout after the cluster has recovered. See `Shards::recovered`.
#[cfg(test)]
pub fn recovered(layout: &Layout, lost: &BTreeSet<usize>) -> Layout {
    let mut after = layout.clone();
    Shards::of(layout).recovered(lost).apply_to(&mut after);
    after
}

/// Swaps the roles of a replica and its master.
pub fn promote(layout: &mut Layout, replica: usize) {
    let mut shards = Shards::of(layout);
    shards.promote(replica);
    shards.apply_to(layout);
}

#[cfg(test)]
mod tests {
    use super::super::layout::tests::ring;
    use super::super::survey::{Case, Survey, tests::Counter};
    use super::*;

    fn of(layout: &Layout, names: &[&str]) -> Verdict {
        let survey = Survey::new(layout, true, &Counter(0.into(), 1));
        let is_meant = |case: &&Case| survey.lost(case).map(|unit| &unit.name).eq(names);
        survey.verdict(survey.singles.iter().chain(&survey.doubles).find(is_meant).expect("a loss"))
    }

    #[test]
    fn three_hosts_survive_one_loss_but_not_two() {
        let l = ring(3, &["a", "b", "c"]);
        let one = of(&l, &["a"]);
        assert_eq!((one.class, one.votes, one.needed, one.slots), (Class::Degraded, 2, 2, 5461));
        let two = of(&l, &["a", "b"]);
        assert_eq!((two.class, two.staggered), (Class::Fatal, Some(Class::Fatal)));
        assert!(two.why.starts_with("no majority: 1 of 3"), "{}", two.why);
        assert_eq!(of(&l, &["10.0.1.1:7000"]).class, Class::Survivable);
        // Losing both masters at once leaves no majority. If they are lost one after the other,
        // replicas replace them.
        let masters = of(&l, &["10.0.0.1:7000", "10.0.0.3:7000"]);
        assert_eq!((masters.class, masters.staggered), (Class::Fatal, Some(Class::Degraded)));
    }

    #[test]
    fn a_host_with_a_master_and_its_replica_is_fatal() {
        let mut l = ring(4, &["a", "b", "c", "d"]);
        l.members[4].instance.place.host = "b".into();
        let v = of(&l, &["b"]);
        assert_eq!((v.class, v.stranded), (Class::Fatal, 4096));
        assert!(
            v.why.contains("master and every replica lost: 10.0.0.2:7000 and 10.0.1.1:7000"),
            "{}",
            v.why
        );
    }
}
