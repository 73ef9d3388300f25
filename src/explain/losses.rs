//! The causes of lost writes: who acknowledged them and in which situation, what removed the last
//! copy, and the faults behind that.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::blame::{self, Blame, is_stop};
use super::outage::names;
use super::recap::Recap;
use crate::base::{Id as _, SimTime, tr};
use crate::check::ledger::{Loss, LossCourse, LostData};
use crate::check::{Book, Cause};
use crate::report::{bytes, counted};
use crate::service::syncs::Syncs;
use crate::trace::{Fact, HostId};
use crate::world::World;
use crate::world::journal::{Entry, FaultKind};
use crate::world::probe::stances::Role;

/// Writes that were lost in the same way, through the same faults.
#[derive(Clone, Debug)]
pub(crate) struct LostWrites {
    pub count: u64,
    pub loss: Loss,
    pub acked_by: BTreeSet<HostId>,
    lag: Option<Lag>,
    /// `None` if a node still has them, or the trace does not show it.
    pub removal: Option<Removal>,
    pub blame: Blame,
}

/// Why a successor did not receive the writes of its master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lag {
    CutOff,
    Down,
    Frozen,
    SlowLink,
    OutOfSync,
}

/// The event that removed the last copy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Removal {
    pub node: HostId,
    pub at: SimTime,
    /// Otherwise its process ended, and it had no append-only file.
    pub is_by_sync: bool,
}

/// Returns the losses of a run, the largest first. `recaps` are its failovers and failed attempts.
pub(super) fn lost_writes(w: &World, book: &Book, recaps: &[&Recap]) -> Vec<LostWrites> {
    let losses = book.losses(w);
    if losses.is_empty() {
        return Vec::new();
    }
    let syncs = Syncs::of(w);
    let mut all: Vec<LostWrites> = Vec::new();
    for (loss, count) in losses {
        let (lag, behind_lag) = lag(w, &syncs, loss);
        let blame = faults_behind(w, recaps, loss, &behind_lag);
        let is_same = |known: &&mut LostWrites| {
            let Loss { cause, course, copy_on, .. } = known.loss;
            (cause, course, copy_on) == (loss.cause, loss.course, loss.copy_on)
                && known.blame == blame
        };
        if let Some(known) = all.iter_mut().find(is_same) {
            known.count += count;
            known.acked_by.extend(loss.acked_by);
            known.loss.last_ack = known.loss.last_ack.max(loss.last_ack);
        } else {
            let acked_by = BTreeSet::from_iter(loss.acked_by);
            all.push(LostWrites { count, loss, acked_by, lag, removal: removal(w, loss), blame });
        }
    }
    all.sort_by_key(|lost| Reverse(lost.count));
    all
}

fn faults_behind(w: &World, recaps: &[&Recap], loss: Loss, behind_lag: &Blame) -> Blame {
    let triggers = trigger(w, recaps, loss, behind_lag);
    let mut blame = triggers.clone();
    blame.add(behind_lag.clone());
    // A fault that both holds the writes back and ends the master's term needs no other.
    blame.prefer(w, |fault| triggers.contains(fault) && behind_lag.contains(fault));
    blame
}

/// Returns why a successor lacked the writes, from its situation when they were acknowledged.
fn lag(w: &World, syncs: &Syncs, loss: Loss) -> (Option<Lag>, Blame) {
    let LossCourse::Unreplicated { master, successor, had_restarted } = loss.course else {
        return (None, Blame::default());
    };
    let at = loss.last_ack;
    let mut blame = blame::broken_replication(w, master, successor, at);
    let mut lag = blame.faults(w).find_map(|fault| lag_through(w, fault.kind, successor, at));
    if had_restarted {
        blame.add(blame::last_stop(w, successor, loss.at));
    }
    if blame.is_empty()
        && let Some(gap) = syncs.gap_at(successor, at)
    {
        lag = Some(Lag::OutOfSync);
        blame = blame::broken_replication(w, master, successor, gap.from);
        blame.add(blame::incapacity(w, master, gap.from));
    }
    (lag, blame)
}

fn lag_through(w: &World, fault: FaultKind, replica: HostId, at: SimTime) -> Option<Lag> {
    match fault {
        FaultKind::Cut => Some(Lag::CutOff),
        FaultKind::Delay => Some(Lag::SlowLink),
        _ => {
            let (_, stance) = w.stances.at(replica, at)?;
            if stance.role == Role::Down {
                Some(Lag::Down)
            } else {
                fault.freezes_process().then_some(Lag::Frozen)
            }
        }
    }
}

/// Returns what made the node that had the writes lose its place or its data.
fn trigger(w: &World, recaps: &[&Recap], loss: Loss, behind_lag: &Blame) -> Blame {
    match loss.course {
        LossCourse::Unreplicated { master, successor, .. } => {
            let mut blame = replacement(w, recaps, master, successor, loss.at);
            // A replica that keeps up would lose next to nothing through the master's fault alone.
            if !behind_lag.is_empty() || blame.is_empty() {
                blame.add(blame::incapacity(w, master, loss.at));
            }
            blame
        }
        LossCourse::Stray { master, owner: Some(owner), was_replaced: true } => {
            let mut blame = replacement(w, recaps, master, owner, loss.at);
            let lasts = |fault: &Entry| fault.until > loss.last_ack;
            let later = later_absences(w, master, loss);
            // Beside a fault that lasts throughout, a shorter one has added nothing.
            let has_lasting = blame.faults(w).any(lasts);
            blame.add(Blame::of(later.faults(w).filter(|fault| !has_lasting || lasts(fault))));
            blame
        }
        LossCourse::Restart { master } => behind_restart(w, master, loss),
        LossCourse::Other if matches!(loss.cause, Cause::Overtaken | Cause::Unexplained) => {
            Blame::default()
        }
        LossCourse::Stray { .. } | LossCourse::Other => blame::last_command(w, loss.at),
    }
}

fn behind_restart(w: &World, master: HostId, loss: Loss) -> Blame {
    let is_wipe = |it: &&Entry| it.kind == FaultKind::EmptyDisk && it.node == Some(master);
    let wipes = Blame::of(w.journal.during(loss.last_ack, loss.at).filter(is_wipe));
    let mut blame = if wipes.is_empty() { blame::last_stop(w, master, loss.at) } else { wipes };
    // What an isolated master acknowledges would be lost without the restart, too.
    let isolation = w.isolating_faults(master, loss.last_ack).into_iter();
    let dooms = |it: &&Entry| it.kind == FaultKind::Cut && blame::outlasts_timeout(w, it);
    blame.add(Blame::of(isolation.filter(dooms)));
    blame
}

/// Returns the pauses and partitions that kept a replaced master from learning of its successor.
fn later_absences(w: &World, master: HostId, loss: Loss) -> Blame {
    let is_absence = |fault: &&Entry| {
        let isolates =
            || w.isolating_faults(master, fault.from).iter().any(|it| it.number == fault.number);
        let freezes = fault.kind.freezes_process() && fault.node == Some(master);
        blame::outlasts_timeout(w, fault) && (freezes || fault.kind == FaultKind::Cut && isolates())
    };
    Blame::of(w.journal.during(loss.at, loss.last_ack).filter(is_absence))
}

/// Returns what began the failover in which a master was replaced at about this time.
fn replacement(w: &World, recaps: &[&Recap], old: HostId, new: HostId, at: SimTime) -> Blame {
    let is_match = |recap: &Recap| {
        recap.master == w.names.host_name(old)
            && recap.successor.as_deref().is_none_or(|name| name == w.names.host_name(new))
            && recap.milestones.began <= Some(at)
    };
    let matching = recaps.iter().filter(|recap| is_match(recap));
    let Some(recap) = matching.max_by_key(|recap| recap.milestones.began) else {
        return blame::last_command(w, at);
    };
    let times = recap.milestones;
    if times.is_manual {
        return blame::last_command(w, times.began.unwrap_or(at));
    }
    blame::silence(w, old, times.failed.or(times.suspected).unwrap_or(at))
}

fn removal(w: &World, loss: Loss) -> Option<Removal> {
    let (node, mut since) = match loss.copy_on {
        Some(replica) => (replica, loss.at),
        None => (loss.course.master()?, loss.last_ack),
    };
    // The last reply may have arrived after its master had died.
    if let Some((died, stance)) = w.stances.at(node, since)
        && stance.role == Role::Down
    {
        since = died;
    }
    let is_restart = loss.course == LossCourse::Restart { master: node };
    let has_aof = w.plan.nodes.get(node.index())?.conf.appendonly;
    let events = &w.trace.events[w.trace.events.partition_point(|event| event.at < since)..];
    for event in events.iter().filter(|event| event.host == node) {
        let is_saved = has_aof || matches!(event.fact, Fact::Exited { .. });
        let is_by_sync = matches!(event.fact, Fact::SyncFlushing | Fact::SyncDone);
        if is_by_sync || is_stop(&event.fact) && (is_restart || !is_saved) {
            return Some(Removal { node, at: event.at, is_by_sync });
        }
    }
    None
}

/// Says how many writes were lost. `None` if none were.
pub(super) fn lost_sentence(losses: &[LostWrites]) -> Option<String> {
    let lost: u64 = losses.iter().map(|lost| lost.count).sum();
    let writes = counted(lost, "acknowledged write", "次已确认的写入");
    let were = if lost == 1 { "was" } else { "were" };
    (lost > 0).then(|| tr!("{writes} {were} lost.", "丢失了 {writes}。"))
}

/// Says which masters served without their data. `None` if none did.
pub(super) fn lost_data_sentence(w: &World, losses: &[LostData]) -> Option<String> {
    if losses.is_empty() {
        return None;
    }
    let masters = names(w, &BTreeSet::from_iter(losses.iter().map(|lost| lost.master)));
    let size = match losses.iter().map(|lost| lost.declared_bytes).sum() {
        0 => counted(losses.iter().map(|lost| lost.keys).sum::<u64>(), "key", "个键"),
        declared => bytes(declared),
    };
    Some(if losses.iter().all(|lost| lost.is_wiped) {
        tr!("The data of {masters} was wiped ({size}).", "{masters} 的数据被清空（{size}）。")
    } else {
        tr!("The data of {masters} was rolled back ({size}).", "{masters} 的数据被回滚（{size}）。")
    })
}

impl LostWrites {
    /// Names the faults, and says how they led to the loss.
    pub fn describe(&self, w: &World) -> String {
        let writes = counted(self.count, "lost write", "次写入丢失");
        let mut course = self.course_clause(w);
        let mut text = if self.blame.is_empty() {
            tr!("Cause of {writes}: {course}.", "{writes}的原因：{course}。")
        } else {
            // The other courses begin with the name of a node, and so can begin a sentence.
            if self.loss.course == LossCourse::Other {
                course = tr!("In short, {course}", "{course}");
            }
            let faults = self.blame.describe(w);
            tr!("Cause of {writes}: {faults}. {course}.", "{writes}的原因：{faults}。{course}。")
        };
        if let Some(Removal { node, at, is_by_sync: true }) = self.removal {
            let node = w.names.host_name(node);
            let at = at.since(w.formed_at.unwrap_or_default()).readable();
            text += &tr!(
                " A full synchronisation erased them on {node} at {at}.",
                "{at} 时，全量同步清除了 {node} 上的这些写入。"
            );
        }
        text
    }

    fn course_clause(&self, w: &World) -> String {
        let name = |node| w.names.host_name(node);
        match self.loss.course {
            LossCourse::Unreplicated { master, successor, had_restarted } => {
                let successor = name(successor);
                let acknowledgement = self.acknowledgement(w, name(master), successor);
                let takeover = self.takeover_clause(w, successor, had_restarted);
                tr!("{acknowledgement}, and {takeover}", "{acknowledgement}；{takeover}")
            }
            LossCourse::Stray { master, owner: Some(owner), was_replaced: true } => {
                let [master, owner] = [master, owner].map(name);
                tr!(
                    "{master} acknowledged them after {owner} had replaced it",
                    "{master} 被 {owner} 接替之后，仍确认了这些写入"
                )
            }
            LossCourse::Stray { master, .. } => tr!(
                "{} acknowledged them while another node was the master",
                "{} 确认这些写入时，主节点是另一个节点",
                name(master)
            ),
            LossCourse::Restart { master } if self.loss.cause == Cause::EmptyRestart => {
                tr!("{} came back without them", "{} 重启后没有这些写入", name(master))
            }
            LossCourse::Restart { master } => tr!(
                "{} came back from a file that lacked them",
                "{} 重启时加载的文件里没有这些写入",
                name(master)
            ),
            LossCourse::Other => self.loss.cause.explanation().to_string(),
        }
    }

    fn takeover_clause(&self, w: &World, successor: &str, had_restarted: bool) -> String {
        let mut takeover = if had_restarted {
            tr!(
                "{successor} took over without them after its own restart",
                "{successor} 重启后没有这些写入就接替了"
            )
        } else {
            tr!("{successor} took over without them", "{successor} 没有这些写入就接替了")
        };
        if let Some(other) = self.loss.copy_on.map(|node| w.names.host_name(node)) {
            takeover += &tr!(", although {other} had them", "，尽管 {other} 收到了");
        }
        takeover
    }

    fn acknowledgement(&self, w: &World, master: &str, replica: &str) -> String {
        let by = names(w, &self.acked_by);
        let situation = match self.lag {
            Some(Lag::CutOff) => {
                tr!("{replica} was cut off from {master}", "{replica} 与 {master} 之间网络不通")
            }
            Some(Lag::Down) => tr!("{replica} was down", "{replica} 下线"),
            Some(Lag::Frozen) => tr!("{replica} was frozen", "{replica} 卡住"),
            Some(Lag::SlowLink) => tr!("the link to {replica} was slow", "到 {replica} 的链路很慢"),
            Some(Lag::OutOfSync) => tr!("{replica} was out of sync", "{replica} 没有同步"),
            None => return tr!("{by} acknowledged them", "{by} 确认了这些写入"),
        };
        tr!("{by} acknowledged them while {situation}", "{by} 在 {situation}期间确认了这些写入")
    }
}
