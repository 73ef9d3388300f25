//! The harm that a finished plan could do outside its rehearsal. Such a plan is withheld.
//!
//! A rehearsal has one group of the sentinels, and a disk for each server. Real sentinels may
//! monitor further groups, and real servers on one host may share their files. Like the copies,
//! hazards follow from the kinds of steps, never from a rehearsal.

use std::collections::BTreeSet;

use super::copies::{Copies, is_harmless};
use super::directory::{Contact, Directory};
use super::remedy::{Remedy, RemedyStep};
use super::{Advice, Recommendation, Until};
use engine::base::tr;
use engine::trace::HostId;
use support::abbreviated_names;

/// What the replies show of the groups that the sentinels monitor besides the one in question.
#[derive(Clone, Debug, Default)]
pub struct OtherGroups {
    /// The names of the groups that are not known to be healthy.
    pub doubtful: BTreeSet<String>,
    /// Whether there may be groups that no reply names.
    pub may_be_incomplete: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hazard {
    /// Starting or stopping these sentinels can set off or prevent a failover of another group.
    OtherGroups { sentinels: BTreeSet<HostId> },
    /// The dumps of `writers` may replace the files of the `stopped` servers.
    SharedFiles { writers: BTreeSet<HostId>, stopped: BTreeSet<HostId> },
}

/// Returns the reasons to withhold these remedies, at most one of each kind.
pub fn hazards(remedies: &[&Remedy], directory: &Directory) -> Vec<Hazard> {
    let mut sentinels = BTreeSet::new();
    let mut overwrites = Vec::new();
    for remedy in remedies {
        sentinels.extend(switched_sentinels(remedy, directory));
        overwrites.extend(possible_overwrites(remedy, directory));
    }
    let mut hazards = Vec::new();
    let groups = &directory.other_groups;
    if !sentinels.is_empty() && (groups.may_be_incomplete || !groups.doubtful.is_empty()) {
        hazards.push(Hazard::OtherGroups { sentinels });
    }
    if !overwrites.is_empty() {
        let (mut writers, stopped): (BTreeSet<_>, BTreeSet<_>) =
            overwrites.into_iter().map(|it| (it.writer, it.victim)).unzip();
        // A stopped server only writes once it is started, so the running ones say more.
        if !writers.is_subset(&stopped) {
            writers.retain(|writer| !stopped.contains(writer));
        }
        hazards.push(Hazard::SharedFiles { writers, stopped });
    }
    hazards
}

/// Returns the processes that a step starts, resumes or reconnects.
fn returning_nodes(step: &RemedyStep) -> Vec<HostId> {
    let is_cleanup = matches!(step, RemedyStep::FreeDisk(_) | RemedyStep::FreeMemory(_));
    if step.is_repair() && !is_cleanup { step.subjects() } else { Vec::new() }
}

/// Returns the existing sentinels that a remedy stops or brings back. A new one has no groups.
fn switched_sentinels(remedy: &Remedy, directory: &Directory) -> Vec<HostId> {
    let mut nodes = Vec::new();
    for step in &remedy.steps {
        match step.without_retry() {
            RemedyStep::Command { node, name, .. } if name.starts_with("SHUTDOWN") => {
                nodes.push(*node);
            }
            step => nodes.extend(returning_nodes(step)),
        }
    }
    nodes.retain(|&node| directory.entry(node).is_sentinel && !directory.entry(node).is_new);
    nodes
}

/// A dump that may replace the files of a stopped server.
struct Overwrite {
    writer: HostId,
    victim: HostId,
}

fn possible_overwrites(remedy: &Remedy, directory: &Directory) -> Vec<Overwrite> {
    let copies = Copies::of(remedy, directory);
    // A server that does not reply may be stopped, or may have to start from its files later.
    let mut stopped = BTreeSet::new();
    for (node, entry) in directory.nodes() {
        if entry.is_silent_server() {
            stopped.insert(node);
        }
    }
    let mut overwrites = overwrites_by(&copies.memories, &stopped, directory);
    let mut affected = copies.scope;
    for step in &remedy.steps {
        for node in returning_nodes(step) {
            stopped.remove(&node);
            if !directory.entry(node).is_sentinel {
                affected.insert(node);
            }
        }
        if !is_harmless(step) {
            // Any such step may end in a full sync, for which both sides may write a dump. BGSAVE
            // and SHUTDOWN are among them.
            overwrites.extend(overwrites_by(&affected, &stopped, directory));
        }
    }
    overwrites
}

/// Returns the harm if the running ones among `servers` write their dumps.
fn overwrites_by<'a>(
    servers: impl IntoIterator<Item = &'a HostId>,
    stopped: &BTreeSet<HostId>,
    directory: &Directory,
) -> Vec<Overwrite> {
    let mut overwrites = Vec::new();
    for &writer in servers.into_iter().filter(|server| !stopped.contains(server)) {
        let victims = stopped.iter().filter(|&&it| may_share_files(writer, it, directory));
        overwrites.extend(victims.map(|&victim| Overwrite { writer, victim }));
    }
    overwrites
}

/// Returns whether two servers may be on one host, and the replies do not show that their dumps
/// differ.
fn may_share_files(first: HostId, second: HostId, directory: &Directory) -> bool {
    let pair = [directory.entry(first), directory.entry(second)];
    if let [Some(first), Some(second)] = pair.map(|entry| entry.machine.as_ref())
        && first != second
    {
        return false;
    }
    if let [Some(first), Some(second)] = pair.map(|entry| entry.dump.as_ref()) {
        return first == second;
    }
    // A stopped server cannot be asked, so the others have to show how the files are named.
    let is_accounted_for = |entry: &Contact| entry.dump.is_some() || entry.is_silent_server();
    !(pair.into_iter().all(is_accounted_for) && has_dumps_named_by_port(directory))
}

/// Returns whether some dumps are known, and the path of each has the port of its own server, but
/// no other one.
fn has_dumps_named_by_port(directory: &Directory) -> bool {
    let ports = BTreeSet::from_iter(directory.addresses().map(|address| address.port));
    let mut is_shown = false;
    for entry in &directory.entries {
        let (Some(dump), Some(address)) = (&entry.dump, &entry.address) else { continue };
        let words = dump.split(|letter: char| !letter.is_ascii_digit());
        let numbers = BTreeSet::from_iter(words.filter_map(|word| word.parse().ok()));
        if !numbers.intersection(&ports).eq([&address.port]) {
            return false;
        }
        is_shown = true;
    }
    is_shown
}

impl Hazard {
    /// Says what a plan would do, in sentences that follow the statement that it is withheld.
    fn describe(&self, directory: &Directory) -> String {
        let names =
            |nodes: &BTreeSet<HostId>| directory.names(&Vec::from_iter(nodes.iter().copied()));
        match self {
            Hazard::OtherGroups { sentinels } if directory.other_groups.doubtful.is_empty() => tr!(
                "It would start or stop {}, and a sentinel acts on all of its groups. The replies \
                 do not show whether there are other groups, or whether they are healthy. Add the \
                 INFO of each sentinel.",
                "它需要启动或停止 {}，而哨兵会影响它监控的每一组主从。\
                 从回复里看不出是否还有别的组，也看不出它们是否正常。请补上每个哨兵的 INFO。",
                names(sentinels)
            ),
            Hazard::OtherGroups { sentinels } => tr!(
                "It would start or stop {}, and a sentinel acts on all of its groups. These groups \
                 are not known to be healthy, and a failover could destroy their data: {}.",
                "它需要启动或停止 {}，而哨兵会影响它监控的每一组主从。\
                 无法确认以下各组是否正常，故障转移可能毁掉其中的数据：{}。",
                names(sentinels),
                abbreviated_names(&Vec::from_iter(&directory.other_groups.doubtful))
            ),
            Hazard::SharedFiles { writers, stopped } => tr!(
                "It could make {writers} write a dump that replaces the files of {stopped} on the \
                 same host. The replies do not show that their `dir` or `dbfilename` differ. Copy \
                 the files of {stopped} before you change anything.",
                "它可能让 {writers} 写入转储文件，覆盖同一主机上 {stopped} 的文件。\
                 从回复里看不出它们的 `dir` 或 `dbfilename` 不同。\
                 做任何改动之前，请先备份 {stopped} 的文件。",
                writers = names(writers),
                stopped = names(stopped)
            ),
        }
    }
}

/// Returns `lead`, followed by the reasons.
pub fn explain(lead: String, hazards: &[Hazard], directory: &Directory) -> String {
    let mut sentences = vec![lead];
    sentences.extend(hazards.iter().map(|hazard| hazard.describe(directory)));
    sentences.join(&tr!(" ", ""))
}

impl Advice {
    /// Removes the plans that have a hazard. Plans for several cases go together, because the rest
    /// would look like the only choice.
    pub fn withhold_hazards(&mut self, directory: &Directory) {
        let remedies = Vec::from_iter(self.plans().iter().map(|plan| &plan.remedy));
        self.hazards = hazards(&remedies, directory);
        if !self.hazards.is_empty() {
            self.answer = Recommendation::Withheld;
            for warning in &mut self.warnings {
                if !matches!(warning.until, Until::OutageIsOver) {
                    warning.until = Until::DataIsChosen;
                }
            }
        } else if let Some(fallback) = &self.fallback {
            self.hazards = hazards(&[&fallback.remedy], directory);
        }
        if !self.hazards.is_empty() {
            self.fallback = None;
        }
    }

    /// Says why the plans or the fallback are withheld. `None` if nothing is.
    pub fn why_withheld(&self, directory: &Directory) -> Option<String> {
        if self.hazards.is_empty() {
            return None;
        }
        let lead = if matches!(self.answer, Recommendation::Withheld) {
            tr!(
                "There is no plan, because the simulated repair is not known to be safe.",
                "无法确认演练过的修复办法是否安全，所以不给出方案。"
            )
        } else {
            tr!(
                "If that cannot be done, there is no other plan, because the simulated alternative \
                 is not known to be safe.",
                "如果做不到，也没有别的方案，因为无法确认演练过的替代办法是否安全。"
            )
        };
        Some(explain(lead, &self.hazards, directory))
    }
}
