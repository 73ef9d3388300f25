//! Says why a replica was ahead of its master, so that a full sync has discarded what it had more.

use super::data_history::{Discard, LoadedDump};
use super::distance;
use super::periods::{Lapse, Period};
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem};
use crate::base::{Dur, tr};
use crate::support::report::counted;

/// A master that steps down asks its successor to continue its history within this time.
const MAX_SYNC_DELAY: Dur = Dur::secs(10);

/// Returns the worst discard among the replicas of a master.
pub(super) fn find(
    servers: LoggedServers<'_>,
    master: &LoggedProcess,
    periods: &[Period],
) -> Option<LogProblem> {
    let discard = master.data.discards.iter().max_by_key(|it| (it.dump.is_some(), it.bytes))?;
    let name = servers.name(master.host);
    let replica = match &discard.replica {
        Some(address) => servers.name_at(address).to_string(),
        None => tr!("a replica", "某个从节点"),
    };
    let is_its_cause = |period: &&Period| {
        period.lapse == Lapse::SecondMaster
            && period.masters[1] == name
            && distance(period.to, discard.line.clock) <= MAX_SYNC_DELAY
    };
    let mut problem = match (&discard.dump, periods.iter().find(is_its_cause)) {
        (Some(dump), _) => old_dump(name, &replica, dump),
        (None, Some(period)) => second_master(period, discard),
        (None, None) => behind(name, &replica, discard),
    };
    if let Some(bytes) = discard.bytes {
        let bytes = counted(bytes, "byte", "字节");
        problem.details.push(tr!(
            "The full sync discards {bytes} of replication, including pings.",
            "全量同步会丢弃 {bytes}的复制数据，其中包括 ping。"
        ));
    }
    Some(LogProblem { has_cause: true, ..problem })
}

fn old_dump(name: &str, replica: &str, dump: &LoadedDump) -> LogProblem {
    let text = match dump.age {
        Some(age) => tr!(
            "{name} restarted from a dump that was {} old, and {replica} has to copy it.",
            "{name} 用 {} 前的快照重启了，{replica} 只能复制这份数据。",
            age.readable()
        ),
        None => tr!(
            "{name} restarted from its last dump, and {replica} has to copy it.",
            "{name} 用最近一次的快照重启了，{replica} 只能复制这份数据。"
        ),
    };
    LogProblem::new(Harm::LostData, text, &dump.line)
        .because(tr!("All writes since that dump are lost.", "快照之后的写入全部丢失。"))
}

fn second_master(period: &Period, discard: &Discard) -> LogProblem {
    let (old, new) = (&period.masters[0], &period.masters[1]);
    let time = period.at_least().readable();
    let text = tr!(
        "{old} remained a master for {time} after {new} had taken over.",
        "{new} 接替之后，{old} 又继续当了 {time} 的主节点。"
    );
    let line = period.last_line.as_ref().unwrap_or(&discard.line);
    LogProblem::new(Harm::Discarded, text, line).because(tr!(
        "If clients wrote to it in that time, those writes are lost.",
        "如果这段时间有客户端向它写入，这些写入已经丢失。"
    ))
}

fn behind(name: &str, replica: &str, discard: &Discard) -> LogProblem {
    let text = tr!(
        "When {name} became a master, it was behind {replica}.",
        "{name} 成为主节点时，数据落后于 {replica}。"
    );
    LogProblem::new(Harm::Discarded, text, &discard.line)
}
