//! Verdicts on the steps that are decided during the run.

use super::{Verdict, Wording};
use crate::base::{Dur, tr};
use crate::trace::HostId;
use crate::world::World;
use crate::world::routine::{Holdup, Progress, Routine, Selector, Setback};

/// Returns a verdict for each rolling restart, and for each selector that has matched nothing.
pub(super) fn verdicts(w: &World, wording: Wording) -> Vec<Verdict> {
    let judge = |progress| wording.lang().scope(|| verdict(w, progress));
    w.routines.all.iter().filter_map(judge).collect()
}

/// Returns `None` for faults that had no setback.
fn verdict(w: &World, progress: &Progress) -> Option<Verdict> {
    let text = match &progress.setback {
        Some((_, Setback::TooFew(selector, _))) => {
            tr!("`{selector}` has a match", "`{selector}` 能匹配到节点")
        }
        None if !matches!(progress.routine, Routine::Rolling(_)) => return None,
        _ => tr!("the rolling restart is completed", "滚动重启得以完成"),
    };
    let at = progress.setback.as_ref().map_or(w.now(), |(at, _)| *at);
    let failure = failure(w, progress);
    Some(Verdict {
        at: Dur::ms(w.since_formed(at) as u64 / 1000),
        line: 0, // No line of the scenario states this expectation.
        text,
        ok: failure.is_none(),
        seen: failure.unwrap_or_default(),
    })
}

/// Says how far a routine has got, unless it has completed.
fn failure(w: &World, progress: &Progress) -> Option<String> {
    Some(match progress.setback {
        Some((_, Setback::TooFew(ref selector, found))) => shortage(selector, found),
        Some((_, Setback::GaveUp(node, holdup))) => {
            let why = describe(w, node, holdup);
            let node = w.names.host_name(node);
            tr!(
                "it gave up at {node} when its `patience` ran out: {why}",
                "它在 {node} 处等满 `patience` 后放弃了：{why}"
            )
        }
        None => match progress.holdup() {
            Some((node, holdup)) => {
                let why = describe(w, node, holdup);
                let node = w.names.host_name(node);
                tr!(
                    "it was still at {node} when the run ended: {why}",
                    "运行结束时它还停在 {node}：{why}"
                )
            }
            None if progress.is_over => return None,
            None => tr!("it had not begun when the run ended", "运行结束时它还没有开始"),
        },
    })
}

fn shortage(selector: &Selector, found: usize) -> String {
    match selector {
        Selector::MasterOf(node) => {
            tr!("the shard of {node} had no running master", "{node} 所在的分片没有运行中的主节点")
        }
        Selector::ReplicaOf(node) | Selector::ReplicasOf(node) => tr!(
            "the shard of {node} had no running master with a replica",
            "{node} 所在的分片没有带着从节点运行的主节点"
        ),
        _ if found == 0 => tr!("none was running", "没有一个在运行"),
        _ => tr!("the number of running ones was only {found}", "只有 {found} 个在运行"),
    }
}

fn describe(w: &World, node: HostId, holdup: Holdup) -> String {
    let name = |host| w.names.host_name(host);
    let node = name(node);
    match holdup {
        Holdup::NoSuccessor => {
            tr!(
                "no replica of {node} was in sync to take over",
                "{node} 没有已完成同步、可以接替它的从节点"
            )
        }
        Holdup::Handover => tr!("no replica took over from {node}", "没有从节点接替 {node}"),
        Holdup::Shutdown => tr!("{node} had not finished its shutdown", "{node} 还没有完成关闭"),
        Holdup::NoMaster => tr!(
            "{node} had lost its files, and its shard had no other master to copy",
            "{node} 的文件已经丢失，分片里也没有别的主节点可供复制"
        ),
        Holdup::Down(host) => tr!("{} was not running", "{} 没有在运行", name(host)),
        Holdup::Loading(host) => tr!("{} was loading its data", "{} 正在加载数据", name(host)),
        Holdup::CannotSave(host) => {
            tr!("{} could not save its data", "{} 无法保存数据", name(host))
        }
        Holdup::OutOfSync(host) => {
            tr!("{} was not in sync with its master", "{} 还没有与主节点同步", name(host))
        }
        Holdup::Disagreement(host) => tr!(
            "{} did not see the same healthy cluster as the others",
            "{} 看到的集群不健康，或者与其他节点不一致",
            name(host)
        ),
        Holdup::Sentinels => tr!(
            "the sentinels were not in contact with each other and with all servers",
            "哨兵还没有与彼此和所有服务器连通"
        ),
        Holdup::Time => tr!("its `down` or `pause` was not over", "`down` 或 `pause` 的时间还没到"),
    }
}
