//! How writes were lost: who acknowledged them and in which situation, and what removed the last
//! copy.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::causes::{describe_faults, has_one_fault};
use super::outage::names;
use crate::support::report::{bytes, counted};
use engine::base::{Id as _, SimTime, tr};
use engine::check::ledger::{Loss, LossCourse, LostData};
use engine::check::{Book, Cause};
use engine::service::syncs::Syncs;
use engine::trace::{Fact, HostId};
use engine::world::World;
use engine::world::journal::FaultKind;
use engine::world::probe::stances::Role;

/// Writes that were lost in the same way.
#[derive(Clone, Debug)]
pub(crate) struct LostWrites {
    pub count: u64,
    pub loss: Loss,
    pub acked_by: BTreeSet<HostId>,
    lag: Option<Lag>,
    /// `None` if a node still has them, or the trace does not show it.
    pub removal: Option<Removal>,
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

/// Returns the losses of a run, the largest first.
pub(super) fn lost_writes(w: &World, book: &Book) -> Vec<LostWrites> {
    let losses = book.losses(w);
    if losses.is_empty() {
        return Vec::new();
    }
    let syncs = Syncs::of(w);
    let mut all: Vec<LostWrites> = Vec::new();
    for (loss, count) in losses {
        let lag = lag(w, &syncs, loss);
        let is_same = |known: &&mut LostWrites| {
            let Loss { cause, course, copy_on, .. } = known.loss;
            (cause, course, copy_on) == (loss.cause, loss.course, loss.copy_on) && known.lag == lag
        };
        if let Some(known) = all.iter_mut().find(is_same) {
            known.count += count;
            known.acked_by.extend(loss.acked_by);
            known.loss.last_ack = known.loss.last_ack.max(loss.last_ack);
        } else {
            let acked_by = BTreeSet::from_iter(loss.acked_by);
            all.push(LostWrites { count, loss, acked_by, lag, removal: removal(w, loss) });
        }
    }
    all.sort_by_key(|lost| Reverse(lost.count));
    all
}

/// Returns the situation of a successor when the writes that it lacked were acknowledged.
fn lag(w: &World, syncs: &Syncs, loss: Loss) -> Option<Lag> {
    let LossCourse::Unreplicated { master, successor, .. } = loss.course else { return None };
    let at = loss.last_ack;
    let faults = || w.journal.in_force(at);
    let is_on_link = |kind| faults().any(|it| it.kind == kind && it.is_between(master, successor));
    if w.stances.at(successor, at).is_some_and(|(_, stance)| stance.role == Role::Down) {
        Some(Lag::Down)
    } else if is_on_link(FaultKind::Cut) {
        Some(Lag::CutOff)
    } else if faults().any(|it| it.kind.freezes_process() && it.node == Some(successor)) {
        Some(Lag::Frozen)
    } else if is_on_link(FaultKind::Delay) {
        Some(Lag::SlowLink)
    } else {
        syncs.gap_at(successor, at).map(|_| Lag::OutOfSync)
    }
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
        let is_stop = matches!(event.fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. });
        if is_by_sync || is_stop && (is_restart || !is_saved) {
            return Some(Removal { node, at: event.at, is_by_sync });
        }
    }
    None
}

/// Says how many writes were lost. `None` if none were.
pub(super) fn lost_sentence(lost: u64) -> Option<String> {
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
    /// Says how the writes were lost. If the run has only one fault, names it too.
    pub fn describe(&self, w: &World) -> String {
        let lost_at = self.loss.at.max(self.loss.last_ack);
        let faults = Vec::from_iter(w.journal.during(SimTime::ZERO, lost_at));
        let writes = counted(self.count, "lost write", "次写入丢失");
        let mut course = self.course_clause(w);
        let mut text = if faults.is_empty() || !has_one_fault(w) {
            tr!("{writes}: {course}.", "{writes}：{course}。")
        } else {
            // The other courses begin with the name of a node, and so can begin a sentence.
            if self.loss.course == LossCourse::Other {
                course = tr!("In short, {course}", "{course}");
            }
            let faults = describe_faults(w, &faults);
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
