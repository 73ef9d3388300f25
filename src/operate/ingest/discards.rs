//! Says why a replica was ahead of its master, so that a full sync has discarded what it had more.

use std::collections::BTreeSet;

use super::data_history::{Discard, LoadedDump};
use super::distance;
use super::periods::{Lapse, Period};
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem, Quote};
use engine::base::{Dur, listed, tr};
use support::counted;

/// A master that steps down asks the other one to sync within this time.
const MAX_REQUEST_DELAY: Dur = Dur::secs(10);
/// It has copied the other one within this time.
const MAX_SYNC_DELAY: Dur = Dur::secs(600);

/// Returns the worst discard among the replicas of each master, and the longest time with two.
pub(super) fn find(servers: LoggedServers<'_>, periods: &[Period]) -> Vec<LogProblem> {
    let mut splits = Vec::from_iter(periods.iter().filter(|it| it.lapse == Lapse::SecondMaster));
    let mut problems = Vec::new();
    for master in servers.all() {
        let all = &master.data.discards;
        let Some(worst) = all.iter().max_by_key(|it| (it.dump.is_some(), it.bytes)) else {
            continue;
        };
        let name = servers.name(master.host);
        let split = splits.iter().position(|it| is_near(it.to, &worst.line, MAX_REQUEST_DELAY));
        let mut problem = match (&worst.dump, split) {
            (Some(dump), _) => {
                let same =
                    all.iter().filter(|it| it.dump.as_ref().is_some_and(|it| it.line == dump.line));
                old_dump(name, &replicas(same, servers), dump)
            }
            (None, Some(split)) => two_masters(splits.remove(split), &worst.line, servers),
            (None, None) => behind(name, &replicas([worst], servers), &worst.line),
        };
        if let Some(bytes) = worst.bytes {
            let bytes = counted(bytes, "byte", "字节");
            problem.details.push(tr!(
                "The full sync discards {bytes} of replication, including pings.",
                "全量同步会丢弃 {bytes}的复制数据，其中包括 ping。"
            ));
        }
        problems.push(problem);
    }
    // No line counts the bytes if the two masters have no history in common.
    splits.retain(|split| full_sync_after(split, servers).is_some());
    if let Some(longest) = splits.into_iter().max_by_key(|split| split.at_least())
        && problems.is_empty()
    {
        problems
            .extend(full_sync_after(longest, servers).map(|it| two_masters(longest, it, servers)));
    }
    problems.into_iter().map(|problem| LogProblem { has_cause: true, ..problem }).collect()
}

fn is_near(clock: u64, line: &Quote, margin: Dur) -> bool {
    distance(clock, line.clock) <= margin
}

/// Returns the line with which a master that has stepped down replaced its data.
fn full_sync_after<'a>(split: &Period, servers: LoggedServers<'a>) -> Option<&'a Quote> {
    let loser = servers.get(split.last_line.as_ref()?.host)?;
    let mut lines = loser.data.copies.iter().map(|copy| &copy.line);
    lines.find(|line| line.clock >= split.to).filter(|line| is_near(split.to, line, MAX_SYNC_DELAY))
}

fn replicas<'a>(
    discards: impl IntoIterator<Item = &'a Discard>,
    servers: LoggedServers<'a>,
) -> String {
    let addresses = discards.into_iter().filter_map(|discard| discard.replica.as_deref());
    let names = BTreeSet::from_iter(addresses.map(|address| servers.name_at(address)));
    if names.is_empty() {
        tr!("an unidentified replica", "某个身份不明的从节点")
    } else {
        listed(&Vec::from_iter(names))
    }
}

fn old_dump(name: &str, replicas: &str, dump: &LoadedDump) -> LogProblem {
    let text = match dump.age.map(Dur::readable) {
        Some(age) => tr!(
            "{name} restarted from a dump that was {age} old, and {replicas} had to copy it.",
            "{name} 用 {age} 前的快照重启了，{replicas} 只能复制这份数据。"
        ),
        None => tr!(
            "{name} restarted from its last dump, and {replicas} had to copy it.",
            "{name} 用最近一次的快照重启了，{replicas} 只能复制这份数据。"
        ),
    };
    LogProblem::new(Harm::LostData, text, &dump.line)
        .because(tr!("All writes since that dump are lost.", "快照之后的写入全部丢失。"))
}

/// `sync` is a line about the full sync that has followed.
fn two_masters(split: &Period, sync: &Quote, servers: LoggedServers<'_>) -> LogProblem {
    let old = &split.masters[0];
    let new = &split.masters[1];
    let time = split.at_least().readable();
    let line = split.last_line.as_ref().unwrap_or(sync);
    let loser = servers.name(line.host);
    let text = if loser == new {
        tr!(
            "{old} and {new} were both masters for {time}, until {new} became a replica again.",
            "{old} 和 {new} 同时是主节点达 {time}，直到 {new} 重新成为从节点。"
        )
    } else {
        tr!(
            "{old} remained a master for {time} after {new} had taken over.",
            "{new} 接替之后，{old} 又继续当了 {time} 的主节点。"
        )
    };
    LogProblem::new(Harm::Discarded, text, line).because(tr!(
        "If clients wrote to {loser} in that time, those writes are lost.",
        "如果这段时间有客户端向 {loser} 写入，这些写入已经丢失。"
    ))
}

fn behind(name: &str, replicas: &str, line: &Quote) -> LogProblem {
    let text = tr!(
        "When {name} became a master, it was behind {replicas}.",
        "{name} 成为主节点时，数据落后于 {replicas}。"
    );
    LogProblem::new(Harm::Discarded, text, line)
}
