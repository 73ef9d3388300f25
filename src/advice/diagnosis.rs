//! The verdict on a world: can clients write to exactly one master for each slot, do the replicas
//! follow it, and do all agree?

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::directory::Directory;
use super::{cluster, replication};
use crate::base::{Dur, Id as _, tr};
use crate::explain::gate::Gate;
use crate::report::counted;
use crate::service::{Reason, Service};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::HostId;
use crate::world::World;

/// How well a deployment is, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// Two masters accept writes for the same keys.
    Split,
    /// Clients cannot write to some keys.
    Outage,
    /// Clients can write, but something is wrong.
    Degraded,
    Healthy,
}

impl Standing {
    pub fn is_writable(self) -> bool {
        self >= Standing::Degraded
    }

    /// Returns the name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Standing::Split => "split",
            Standing::Outage => "outage",
            Standing::Degraded => "degraded",
            Standing::Healthy => "healthy",
        }
    }
}

/// The kinds of problems, most severe first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProblemKind {
    TwoMasters,
    /// The nodes are masters that do not serve, and that nobody has replaced.
    LostMaster,
    /// No master claims the slots.
    Unassigned,
    /// The nodes are all replicas.
    NoMaster,
    /// The nodes are masters that reject writes with this error.
    Refusing(&'static str),
    /// The nodes are masters that hold writes back.
    Paused,
    /// The nodes are masters that send the new keys of an open slot to a node that refuses them.
    BrokenMigration,
    /// The nodes are masters that some clients cannot reach or find.
    OutOfReach,
    Stopped,
    Frozen,
    CutOff,
    DiskFull,
    /// The nodes run at other addresses than those that sentinels or replicas know.
    Moved,
    /// Other nodes still list an earlier id of these nodes.
    Ghosts,
    /// The nodes are masters beside the one that the sentinels name.
    Stray,
    /// The nodes do not let the sentinels use this command or channel.
    Denying(&'static str),
    OutOfSync,
    /// The nodes are masters without slots, while a shard has no replica.
    Idle,
    /// Other nodes do not know these nodes, or their addresses.
    Strangers,
    /// The nodes, or the sentinels, have an outdated view.
    Outdated,
    OpenSlots,

    /// The nodes are sentinels in TILT mode.
    Tilt,
    /// The sentinels cannot use these running processes, which reply with this error if any.
    Unwatched(Option<&'static str>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    pub kind: ProblemKind,
    pub nodes: Vec<HostId>,
    /// Empty unless the problem is about slots.
    pub slots: SlotSet,
}

/// The step of a failover at which an outage is stuck.
#[derive(Clone, Debug)]
pub(crate) struct Stall {
    pub gate: Gate,
    /// The process whose reply or log shows it.
    pub witness: HostId,
    /// The line, as Redis writes it.
    pub line: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Diagnosis {
    pub(super) scope: Scope,
    /// The nodes that belong to the deployment.
    pub members: Vec<HostId>,
    /// Whether clients can write, and to which masters.
    pub service: Service,
    /// Most severe first.
    pub problems: Vec<Problem>,
}

/// Adds the problems of one kind. Each check may rely on the results of those before it.
pub(super) type ProblemCheck = fn(&World, &mut Diagnosis);

fn checks(w: &World) -> &'static [ProblemCheck] {
    if w.is_cluster() { cluster::CHECKS } else { replication::CHECKS }
}

/// The scope of a diagnosis, beyond the members and slots that the tables show.
#[derive(Clone, Debug, Default)]
pub(super) struct Scope {
    /// Whether a running node that nobody lists belongs to the cluster, too.
    pub counts_loners: bool,
    /// The slots in which to look for keys on other masters than their owner.
    pub slots_in_doubt: SlotSet,
}

impl Scope {
    pub fn diagnose(&self, w: &World) -> Diagnosis {
        let mut diagnosis = self.empty_diagnosis(w);
        for check in checks(w) {
            check(w, &mut diagnosis);
        }
        diagnosis.problems.sort_by_key(|problem| problem.kind);
        diagnosis
    }

    /// Like [`Scope::diagnose`], but stops at the first problems. They determine the standing.
    pub fn first_problems(&self, w: &World) -> Diagnosis {
        let mut diagnosis = self.empty_diagnosis(w);
        for check in checks(w) {
            if diagnosis.problems.is_empty() {
                check(w, &mut diagnosis);
            }
        }
        diagnosis
    }

    fn empty_diagnosis(&self, w: &World) -> Diagnosis {
        Diagnosis { scope: self.clone(), service: Service::of(w), ..Diagnosis::default() }
    }
}

impl Diagnosis {
    pub fn of(w: &World) -> Diagnosis {
        Scope::default().diagnose(w)
    }

    pub fn standing(&self) -> Standing {
        let worst = self.problems.iter().map(|problem| problem.kind.standing()).min();
        let best = if self.service.is_up() { Standing::Healthy } else { Standing::Outage };
        worst.unwrap_or(best).min(best)
    }

    /// Returns the nodes that have a problem of this kind.
    pub fn nodes(&self, kind: ProblemKind) -> Vec<HostId> {
        let found = self.problems.iter().filter(|problem| problem.kind == kind);
        found.flat_map(|problem| problem.nodes.clone()).collect()
    }

    /// Adds a problem, unless `nodes` is empty.
    pub(super) fn add(&mut self, kind: ProblemKind, nodes: impl IntoIterator<Item = HostId>) {
        let nodes: BTreeSet<HostId> = nodes.into_iter().collect();
        if !nodes.is_empty() {
            self.add_slots(kind, nodes, SlotSet::default());
        }
    }

    pub(super) fn add_slots(&mut self, kind: ProblemKind, nodes: BTreeSet<HostId>, slots: SlotSet) {
        self.problems.push(Problem { kind, nodes: Vec::from_iter(nodes), slots });
    }

    /// Returns where an outage is stuck. `None` if there is no outage, or nobody is left to ask.
    pub fn stall(&self, w: &World) -> Option<Stall> {
        if self.standing() != Standing::Outage {
            return None;
        }
        let gate =
            if w.is_cluster() { cluster::stall(w, self) } else { replication::stall(w, self) };
        gate.or_else(|| {
            self.problems.iter().find_map(|problem| {
                let ProblemKind::Refusing(error) = problem.kind else { return None };
                let line = first_sentence(error).to_string();
                Some(Stall { gate: Gate::Clients, witness: problem.nodes[0], line })
            })
        })
    }

    /// Says in one sentence whether clients can write.
    pub fn verdict(&self) -> String {
        match self.standing() {
            Standing::Split => {
                tr!(
                    "Two masters accept writes for the same keys.",
                    "两个主节点都在接受同一批键的写入。"
                )
            }
            Standing::Outage if self.service.unserved.len() == SLOTS => {
                tr!("Clients cannot write.", "客户端无法写入。")
            }
            Standing::Outage => {
                let slots = counted(self.service.unserved.len(), "slot", "个槽");
                tr!("Clients cannot write to {slots}.", "客户端无法写入 {slots}。")
            }
            Standing::Degraded => tr!("Clients can write.", "客户端可以写入。"),
            Standing::Healthy => tr!(
                "Clients can write, the replicas follow, and all agree.",
                "客户端可以写入，从节点正常复制，各方看法一致。"
            ),
        }
    }
}

impl ProblemKind {
    /// Returns the problem of a master whose slots are not served.
    pub(super) fn of_master(w: &World, master: HostId, reason: Reason) -> ProblemKind {
        match reason {
            Reason::Down | Reason::Frozen | Reason::Busy => ProblemKind::LostMaster,
            Reason::Resigned => ProblemKind::NoMaster,
            Reason::CutOff | Reason::Unannounced => ProblemKind::OutOfReach,
            Reason::Paused => ProblemKind::Paused,
            Reason::BrokenMigration => ProblemKind::BrokenMigration,
            Reason::Refuses(refusal) => {
                ProblemKind::Refusing(write_error(w, master).or(refusal.code()).unwrap_or("ERR"))
            }
        }
    }

    fn standing(self) -> Standing {
        if self == ProblemKind::TwoMasters {
            Standing::Split
        } else if self <= ProblemKind::OutOfReach {
            Standing::Outage
        } else {
            Standing::Degraded
        }
    }

    /// Returns whether the problem lasts until somebody repairs a machine or the network.
    pub fn needs_repair(self) -> bool {
        matches!(
            self,
            ProblemKind::Stopped
                | ProblemKind::Frozen
                | ProblemKind::CutOff
                | ProblemKind::DiskFull
        )
    }
}

impl Problem {
    /// Describes the problem in a sentence without a full stop.
    pub fn describe(&self, directory: &Directory) -> String {
        let is_one = self.nodes.len() == 1;
        let nodes = directory.names(&self.nodes);
        let slots = first_ranges(&self.slots);
        match self.kind {
            ProblemKind::TwoMasters => {
                tr!("{nodes} are masters at the same time", "{nodes} 同时是主节点")
            }
            ProblemKind::LostMaster if is_one => tr!(
                "the master {nodes} does not serve, and has not been replaced",
                "主节点 {nodes} 不提供服务，也没有被接替"
            ),
            ProblemKind::LostMaster => tr!(
                "the masters {nodes} do not serve, and have not been replaced",
                "主节点 {nodes} 不提供服务，也没有被接替"
            ),
            ProblemKind::Unassigned => unassigned(&self.slots),
            ProblemKind::NoMaster if is_one => {
                tr!("there is no master: {nodes} is a replica", "没有主节点：{nodes} 都是从节点")
            }
            ProblemKind::NoMaster => {
                tr!("there is no master: {nodes} are replicas", "没有主节点：{nodes} 都是从节点")
            }
            ProblemKind::Refusing(error) => {
                let code = first_word(error);
                if is_one {
                    tr!("{nodes} rejects writes with {code}", "{nodes} 以 {code} 拒绝写入")
                } else {
                    tr!("{nodes} reject writes with {code}", "{nodes} 以 {code} 拒绝写入")
                }
            }
            ProblemKind::Paused if is_one => tr!("{nodes} has paused writes", "{nodes} 暂停了写入"),
            ProblemKind::Paused => tr!("{nodes} have paused writes", "{nodes} 暂停了写入"),
            ProblemKind::BrokenMigration if is_one => tr!(
                "{nodes} sends new keys of an open slot to a node that does not take them",
                "{nodes} 把迁移中的槽的新键转给了不接收它们的节点"
            ),
            ProblemKind::BrokenMigration => tr!(
                "{nodes} send new keys of open slots to nodes that do not take them",
                "{nodes} 把迁移中的槽的新键转给了不接收它们的节点"
            ),
            ProblemKind::OutOfReach if is_one => {
                tr!("clients cannot reach the master {nodes}", "客户端连不上主节点 {nodes}")
            }
            ProblemKind::OutOfReach => {
                tr!("clients cannot reach the masters {nodes}", "客户端连不上主节点 {nodes}")
            }
            ProblemKind::Stopped if is_one => tr!("{nodes} is down", "{nodes} 没有运行"),
            ProblemKind::Stopped => tr!("{nodes} are down", "{nodes} 没有运行"),
            ProblemKind::Frozen if is_one => tr!("{nodes} is frozen", "{nodes} 卡住了"),
            ProblemKind::Frozen => tr!("{nodes} are frozen", "{nodes} 卡住了"),
            ProblemKind::CutOff => tr!("links of {nodes} are down", "{nodes} 有链路不通"),
            ProblemKind::DiskFull if is_one => {
                tr!("the disk of {nodes} is full", "{nodes} 的磁盘已满")
            }
            ProblemKind::DiskFull => tr!("the disks of {nodes} are full", "{nodes} 的磁盘已满"),
            ProblemKind::Moved if is_one => {
                tr!("{nodes} runs at a new address", "{nodes} 在新的地址上运行")
            }
            ProblemKind::Moved => tr!("{nodes} run at new addresses", "{nodes} 在新的地址上运行"),
            ProblemKind::Stray if is_one => tr!(
                "{nodes} is a second master, which no sentinel names",
                "{nodes} 也是主节点，但没有哨兵指向它"
            ),
            ProblemKind::Stray => tr!(
                "{nodes} are masters too, but no sentinel names them",
                "{nodes} 也是主节点，但没有哨兵指向它"
            ),
            ProblemKind::Denying(what) => {
                let what = first_word(what);
                if is_one {
                    tr!(
                        "{nodes} does not allow the sentinels to use {what}",
                        "{nodes} 不允许哨兵使用 {what}"
                    )
                } else {
                    tr!(
                        "{nodes} do not allow the sentinels to use {what}",
                        "{nodes} 不允许哨兵使用 {what}"
                    )
                }
            }
            ProblemKind::OutOfSync if is_one => {
                tr!("{nodes} is not in sync with the master", "{nodes} 没有与主节点保持同步")
            }
            ProblemKind::OutOfSync => {
                tr!("{nodes} are not in sync with a master", "{nodes} 没有与主节点保持同步")
            }
            ProblemKind::Idle if is_one => tr!(
                "{nodes} is a master without slots, while a shard has no replica",
                "{nodes} 是没有槽的主节点，而有的分片没有从节点"
            ),
            ProblemKind::Idle => tr!(
                "{nodes} are masters without slots, while a shard has no replica",
                "{nodes} 是没有槽的主节点，而有的分片没有从节点"
            ),
            ProblemKind::Strangers if is_one => tr!(
                "not all nodes know {nodes}, or its address",
                "有的节点不认识 {nodes}，或不知道其地址"
            ),
            ProblemKind::Strangers => tr!(
                "not all nodes know {nodes}, or their addresses",
                "有的节点不认识 {nodes}，或不知道其地址"
            ),
            ProblemKind::Outdated if is_one => {
                tr!("{nodes} has an outdated view", "{nodes} 的视图已经过时")
            }
            ProblemKind::Outdated => tr!("{nodes} have an outdated view", "{nodes} 的视图已经过时"),
            ProblemKind::OpenSlots if is_one => {
                tr!(
                    "{nodes} has an open migration of slot {slots}",
                    "{nodes} 上槽 {slots} 的迁移还没有结束"
                )
            }
            ProblemKind::OpenSlots => {
                tr!(
                    "{nodes} have open migrations of slot {slots}",
                    "{nodes} 上槽 {slots} 的迁移还没有结束"
                )
            }
            ProblemKind::Ghosts if is_one => tr!(
                "{nodes} has a new id, and its old one is still listed",
                "{nodes} 换了新的 ID，而旧的 ID 还在节点表中"
            ),
            ProblemKind::Ghosts => tr!(
                "{nodes} have new ids, and their old ones are still listed",
                "{nodes} 换了新的 ID，而旧的 ID 还在节点表中"
            ),
            ProblemKind::Tilt if is_one => tr!("{nodes} is in TILT", "{nodes} 处于 TILT 模式"),
            ProblemKind::Tilt => tr!("{nodes} are in TILT", "{nodes} 处于 TILT 模式"),
            ProblemKind::Unwatched(Some(error)) => {
                let code = first_word(error);
                if is_one {
                    tr!(
                        "{nodes} runs, but replies {code} to the sentinels",
                        "{nodes} 在运行，但对哨兵回复 {code}"
                    )
                } else {
                    tr!(
                        "{nodes} run, but reply {code} to the sentinels",
                        "{nodes} 在运行，但对哨兵回复 {code}"
                    )
                }
            }
            ProblemKind::Unwatched(None) if is_one => tr!(
                "{nodes} runs, but not all sentinels are connected to it",
                "{nodes} 在运行，但有的哨兵没有连上"
            ),
            ProblemKind::Unwatched(None) => tr!(
                "{nodes} run, but not all sentinels are connected to them",
                "{nodes} 在运行，但有的哨兵没有连上"
            ),
        }
    }
}

fn unassigned(slots: &SlotSet) -> String {
    let ranges = first_ranges(slots);
    match slots.len() {
        SLOTS => tr!("no slot has been assigned", "还没有分配任何槽"),
        1 => tr!("slot {ranges} has no owner", "槽 {ranges} 不属于任何节点"),
        _ => tr!("slots {ranges} have no owner", "槽 {ranges} 不属于任何节点"),
    }
}

fn first_ranges(slots: &SlotSet) -> String {
    const MOST: usize = 3;
    let all = slots.ranges();
    let shown = all.iter().take(MOST).map(|range| SlotSet::from_range(range.clone()).to_string());
    let mut ranges = Vec::from_iter(shown);
    if all.len() > MOST {
        ranges.push("...".into());
    }
    ranges.join(", ")
}

fn first_word(text: &str) -> &str {
    text.split(' ').next().unwrap_or(text)
}

fn first_sentence(error: &str) -> &str {
    error.split_once(". ").map_or(error, |(first, _)| first)
}

/// Returns the error with which a running master would reject a write, if any.
pub(crate) fn write_error(w: &World, master: HostId) -> Option<&'static str> {
    w.server(master)?.write_error(&w.hosts[master].rules.texts)
}

/// Returns whether a process would reply within a second.
pub(super) fn is_responsive(w: &World, host: HostId) -> bool {
    w.hosts[host].is_running(w.now() + Dur::secs(1))
}

/// Returns whether a node has been part of the run so far.
pub(super) fn has_run(w: &World, host: HostId) -> bool {
    w.hosts[host].boots > 0
}

/// Adds the problems of machines and of the network.
pub(super) fn check_machines(w: &World, diagnosis: &mut Diagnosis) {
    let members = diagnosis.members.clone();
    let with = |test: fn(&crate::world::host::Host) -> bool| {
        members.iter().copied().filter(move |&member| test(&w.hosts[member]))
    };
    diagnosis.add(ProblemKind::Stopped, with(|host| !host.is_up()));
    diagnosis.add(ProblemKind::Frozen, with(|host| host.paused));
    diagnosis.add(ProblemKind::CutOff, cut_off_nodes(w));
    diagnosis.add(ProblemKind::DiskFull, with(|host| host.disk_full));
}

/// Returns the links that are cut, or so slow that a round trip takes half of the timeout.
pub(super) fn broken_links(w: &World) -> Vec<(HostId, HostId)> {
    let timeout = w.plan.detection_time();
    let slow = w.net.slow.iter().filter(|(_, extra)| timeout > Dur::ZERO && **extra * 4 >= timeout);
    w.net.cuts.keys().chain(slow.map(|(link, _)| link)).copied().collect()
}

/// Returns the nodes among few hosts such that every broken link has one of them at an end. If
/// those are only clients, it returns the nodes that they cannot reach.
fn cut_off_nodes(w: &World) -> Vec<HostId> {
    let is_node = |host: HostId| host.index() < w.plan.nodes.len();
    let mut links = broken_links(w);
    links.retain(|&(from, to)| is_node(from) || is_node(to));
    let ends: BTreeSet<HostId> = links.iter().flat_map(|&(from, to)| [from, to]).collect();
    // Between only two hosts, neither is more to blame.
    let mut nodes = if ends.len() > 2 { greedy_cover(links) } else { Vec::new() };
    nodes.retain(|&host| is_node(host));
    if nodes.is_empty() {
        nodes.extend(ends.into_iter().filter(|&end| is_node(end)));
    }
    nodes
}

/// Picks the host with the most links and removes these links, until none is left.
fn greedy_cover(mut links: Vec<(HostId, HostId)>) -> Vec<HostId> {
    let mut hosts = Vec::new();
    while let Some(host) = most_frequent_end(&links) {
        links.retain(|&(from, to)| from != host && to != host);
        hosts.push(host);
    }
    hosts
}

fn most_frequent_end(links: &[(HostId, HostId)]) -> Option<HostId> {
    let mut counts: BTreeMap<HostId, usize> = BTreeMap::new();
    for end in links.iter().flat_map(|&(from, to)| [from, to]) {
        *counts.entry(end).or_default() += 1;
    }
    counts.into_iter().min_by_key(|&(_, count)| Reverse(count)).map(|(host, _)| host)
}
