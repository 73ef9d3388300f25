//! The groups of lost writes: who acknowledged them and when, and the events that erased them.

use std::collections::BTreeSet;

use super::episodes::since_formed;
use super::outage::names;
use engine::base::{Id as _, SimTime, tr};
use engine::check::Cause;
use engine::check::ledger::{Loss, LossCourse, LossGroup, LostData};
use engine::trace::{Event, Fact, HostId, sentinel::Kind};
use engine::world::World;
use engine::world::probe::stances::Role;
use support::{bytes, counted};

/// The event that removed the last copy.
#[derive(Clone, Copy, Debug)]
pub struct Removal {
    pub node: HostId,
    pub at: SimTime,
    /// Otherwise its process ended, and it had no append-only file.
    pub is_by_sync: bool,
}

/// Returns `None` if a node still has the writes, or the trace does not show it.
pub fn removal(w: &World, loss: Loss) -> Option<Removal> {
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
    } else if losses.iter().all(|lost| lost.is_left_behind) {
        tr!(
            "Slots moved to {masters} without their data ({size}).",
            "槽迁到了 {masters}，其中的数据却丢失了（{size}）。"
        )
    } else {
        tr!("The data of {masters} was rolled back ({size}).", "{masters} 的数据被回滚（{size}）。")
    })
}

/// Says when the first and the last of some lost writes were acknowledged.
pub fn ack_period(w: &World, lost: &LossGroup) -> String {
    let time = |at| since_formed(w, at).readable();
    let Some((first, last)) = lost.ack_times() else {
        return tr!("until {}", "{} 之前", time(lost.loss.last_ack));
    };
    let [first, last] = [first, last].map(time);
    if first == last { first } else { tr!("{first} to {last}", "{first} 至 {last}") }
}

/// Returns the event that lost the writes, and what became of their last copy. An event has no time
/// if it came before the writes, or if the loss was only noticed later.
pub fn loss_events(w: &World, loss: Loss) -> Vec<(Option<SimTime>, String)> {
    let sync = removal(w, loss).filter(|removal| removal.is_by_sync);
    let copy = match (sync, loss.copy_on.map(|node| w.names.host_name(node))) {
        (Some(_), Some(node)) => {
            Some(tr!("a full sync erased them on {node}", "全量同步把它们从 {node} 上清除"))
        }
        (Some(sync), None) => {
            let node = w.names.host_name(sync.node);
            Some(tr!("a full sync overwrote {node}", "全量同步覆盖了 {node} 的数据"))
        }
        (None, Some(node)) => Some(tr!("{node} still had a copy then", "当时 {node} 上还有副本")),
        (None, None) => None,
    };
    let mut events = vec![(time_of_loss(w, loss), describe_loss(w, loss))];
    events.extend(copy.map(|text| (sync.map(|sync| sync.at), text)));
    events
}

fn time_of_loss(w: &World, loss: Loss) -> Option<SimTime> {
    match (loss.course, loss.cause) {
        (LossCourse::Restart { master }, _) => {
            let own = w.trace.events.iter().filter(|it| it.host == master && it.at <= loss.at);
            own.filter(|it| matches!(it.fact, Fact::Started { .. })).map(|it| it.at).next_back()
        }
        (LossCourse::Stray { .. }, _)
        | (LossCourse::Other, Cause::Overtaken | Cause::Unexplained) => None,
        _ => Some(loss.at),
    }
}

fn events_at(w: &World, at: SimTime) -> impl Iterator<Item = &Event> + Clone {
    let events = &w.trace.events[w.trace.events.partition_point(|event| event.at < at)..];
    events.iter().take_while(move |event| event.at == at)
}

/// Returns whether a sentinel saw a promotion at this time. The promotion itself came earlier.
fn is_switch_of_sentinel(w: &World, at: SimTime) -> bool {
    events_at(w, at)
        .any(|event| matches!(&event.fact, Fact::Sentinel(it) if it.event == Kind::Promoted))
}

/// Returns whether a master was told to follow another at this time, without a promotion.
fn has_stepped_down(w: &World, master: HostId, at: SimTime) -> bool {
    let mut then = events_at(w, at);
    then.clone().any(|it| it.host == master && matches!(it.fact, Fact::ReplicaofEnabled { .. }))
        && !then.any(|it| matches!(it.fact, Fact::MasterModeEnabled { .. }))
}

/// Returns whether a cluster node has its slots without a failover, such as from another cluster.
fn was_never_promoted(w: &World, node: HostId) -> bool {
    let mut own = w.trace.events.iter().filter(|event| event.host == node);
    w.is_cluster() && !own.any(|event| matches!(event.fact, Fact::Promoted { .. }))
}

fn describe_loss(w: &World, loss: Loss) -> String {
    let name = |node| w.names.host_name(node);
    match loss.course {
        LossCourse::Unreplicated { successor, .. } if loss.cause == Cause::PromotedWithoutData => {
            tr!("{} took over before it had synced", "{} 还没同步就接替了", name(successor))
        }
        LossCourse::Unreplicated { master, successor } if has_stepped_down(w, master, loss.at) => {
            let old = name(master);
            let new = name(successor);
            tr!("{old} became a replica of {new}", "{old} 成为 {new} 的从节点")
        }
        LossCourse::Unreplicated { successor, .. } if is_switch_of_sentinel(w, loss.at) => {
            tr!("a sentinel switched to {}", "哨兵切换到了 {}", name(successor))
        }
        LossCourse::Unreplicated { successor, .. } => {
            tr!("{} took over without them", "{} 没有这些写入就接替了", name(successor))
        }
        LossCourse::Stray { owner: Some(owner), was_replaced: true, .. }
            if was_never_promoted(w, owner) =>
        {
            tr!("{} had a newer claim to the slot", "{} 对该槽的声明更新", name(owner))
        }
        LossCourse::Stray { master, owner: Some(owner), was_replaced: true } => {
            let at = since_formed(w, loss.at).readable();
            // Sentinels only see the promotion a moment later, and that is when a failover ends.
            if w.plan.has_sentinels() {
                tr!("{} had been a master since {at}", "{} 从 {at} 起已是主节点", name(owner))
            } else {
                tr!("{} replaced {} at {at}", "{} 在 {at} 时接替了 {}", name(owner), name(master))
            }
        }
        LossCourse::Stray { .. } => tr!("another node was the master", "主节点是另一个节点"),
        LossCourse::Restart { master } if loss.cause == Cause::EmptyRestart => {
            tr!("{} restarted without data", "{} 重启后没有数据", name(master))
        }
        LossCourse::Restart { master } => {
            tr!(
                "{} restarted from a file without them",
                "{} 重启，文件里没有这些写入",
                name(master)
            )
        }
        LossCourse::Other => loss.cause.explanation().to_string(),
    }
}
