//! Finds replicas that gave up their data for the copy of an empty master. The log of either side
//! is enough, and both together show more.

use std::collections::BTreeSet;

use super::data_history::{CopySize, EmptyStart, HeldData, ReceivedCopy, Redirection, SOON};
use super::incident::Incident;
use super::outage::{Sign, time_of_day};
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem, Quote};
use super::{distance, elapsed};
use crate::base::{Dur, listed, tr};
use crate::report::counted;

/// A loss of data, with the lines of the master, of its replicas, or of both.
struct Wipe<'a> {
    start: Option<&'a EmptyStart>,
    copies: Vec<&'a ReceivedCopy>,
}

/// Returns each loss of data as an incident and as a problem.
pub(super) fn find(servers: LoggedServers<'_>) -> Vec<(Incident, LogProblem)> {
    let mut wipes = Vec::new();
    let mut explained = BTreeSet::new();
    for master in servers.all() {
        for start in &master.data.empty_starts {
            let mut copies = Vec::new();
            for replica in servers.all().filter(|replica| replica.host != master.host) {
                copies.extend(copy_of(start, replica, servers));
            }
            explained.extend(copies.iter().map(|copy| (copy.line.host, copy.line.clock)));
            if !copies.is_empty() || start.is_restart && !start.copied_by.is_empty() {
                wipes.push(Wipe { start: Some(start), copies });
            }
        }
    }
    for copy in servers.all().flat_map(|replica| &replica.data.copies) {
        if copy.is_wipe() && !explained.contains(&(copy.line.host, copy.line.clock)) {
            wipes.push(Wipe { start: None, copies: vec![copy] });
        }
    }
    wipes.iter().filter_map(|wipe| wipe.describe(servers)).collect()
}

/// Returns the loss by a server that has become a master before it had any data.
pub(super) fn early_promotion(servers: LoggedServers<'_>) -> Option<LogProblem> {
    let line = servers.all().find_map(|server| server.data.early_promotion.as_ref())?;
    let name = servers.name(line.host);
    let text = tr!(
        "{name} became a master before its first sync had finished, so it lacks the earlier data.",
        "{name} 在首次同步完成之前就成为了主节点，所以它没有此前的数据。"
    );
    Some(LogProblem::new(Harm::LostData, text, line).because(tr!(
        "Copy the files of the old master before it rejoins.",
        "请在原主节点重新加入之前备份它的文件。"
    )))
}

/// Returns the doubt about a master that may have started empty, if there is no other log.
pub(super) fn suspect(servers: LoggedServers<'_>) -> Option<LogProblem> {
    let [master] = servers.processes else { return None };
    Some(PossibleWipe::find(master)?.problem(servers.name(master.host)))
}

/// A sign in a master's log that a replica may have lost its data.
enum PossibleWipe<'a> {
    RefusedHistory(&'a Quote),
    CopiedEmptyStart { replica: &'a str, line: &'a Quote },
}

impl<'a> PossibleWipe<'a> {
    fn find(master: &'a LoggedProcess) -> Option<PossibleWipe<'a>> {
        if let Some(line) = &master.data.early_refusal {
            return Some(PossibleWipe::RefusedHistory(line));
        }
        let start = master.data.empty_starts.first()?;
        if start.is_restart || !start.refused_history {
            return None;
        }
        let (replica, line) = start.copied_by.first()?;
        Some(PossibleWipe::CopiedEmptyStart { replica, line })
    }

    fn problem(self, name: &str) -> LogProblem {
        match self {
            PossibleWipe::RefusedHistory(line) => {
                let text = tr!(
                    "{name} started, and a replica with another history has to copy whatever it \
                     loaded.",
                    "{name} 刚刚启动，一个复制历史不同的从节点只能全量复制它加载的数据。"
                );
                LogProblem::new(Harm::Doubt, text, line).because(tr!(
                    "The earlier lines of its log say why it started, and whether it loaded \
                     any data.",
                    "它为什么启动、是否加载了数据，请看更早的日志。"
                ))
            }
            PossibleWipe::CopiedEmptyStart { replica, line } => {
                let text = tr!(
                    "{name} started without data, and {replica} copied it.",
                    "{name} 启动时没有数据，{replica} 随后复制了它。"
                );
                LogProblem::new(Harm::Doubt, text, line).because(tr!(
                    "Unless that replica was new, its data is lost. Its log shows that.",
                    "除非这个从节点是新加的，否则它的数据已经丢失。详情见它的日志。"
                ))
            }
        }
    }
}

/// Returns the copy with which a replica gave up its data for that of a master after `start`.
fn copy_of<'a>(
    start: &EmptyStart,
    replica: &'a LoggedProcess,
    servers: LoggedServers<'_>,
) -> Option<&'a ReceivedCopy> {
    const CLOCK_ERROR: Dur = Dur::secs(2);
    let is_from_it = |copy: &&ReceivedCopy| {
        let at = copy.line.clock;
        let is_logged_by_it =
            || start.copied_by.iter().any(|(_, line)| distance(line.clock, at) <= CLOCK_ERROR);
        let master = servers.directory.master(&copy.source, servers.names);
        start.started <= at
            && start.lasts_beyond(at)
            && master.map_or_else(is_logged_by_it, |master| master == start.line.host)
    };
    let copy = replica.data.copies.iter().find(is_from_it)?;
    let is_soon = elapsed(start.promoted.unwrap_or(start.started), copy.line.clock) < SOON;
    let copies_the_start = if copy.redirection.is_some() {
        // Any master has once started without data, and gets new replicas later.
        (start.is_restart || start.promoted.is_some()) && is_soon
    } else {
        // A log that begins later may lack an earlier copy.
        is_soon || replica.log_start <= start.started
    };
    let had_data = match copy.before {
        HeldData::Loaded { .. } | HeldData::Uncounted => true,
        HeldData::Unknown => start.is_restart,
        HeldData::Nothing => false,
    };
    (copies_the_start && had_data).then_some(copy)
}

impl ReceivedCopy {
    /// Returns whether the replica's log alone shows that it gave up data for an empty copy.
    fn is_wipe(&self) -> bool {
        /// The size of a snapshot that has little more than its header.
        const HEADER_BYTES: u64 = 200;
        let is_empty =
            matches!(self.size, Some(CopySize::Keys(0) | CopySize::Bytes(..=HEADER_BYTES)));
        if self.redirection == Some(Redirection::Cluster) {
            return false;
        }
        match self.before {
            HeldData::Loaded { keys: 1.. } => is_empty,
            HeldData::Loaded { keys: 0 } | HeldData::Uncounted => is_empty && self.is_new_history,
            HeldData::Unknown | HeldData::Nothing => false,
        }
    }

    /// Says what the replica `name` had before and after the copy.
    fn describe(&self, name: &str) -> String {
        let at = time_of_day(self.line.clock);
        let copy = match self.size {
            Some(CopySize::Keys(keys)) => counted(keys, "key", "个键"),
            Some(CopySize::Bytes(bytes)) => {
                tr!("a snapshot of {}", "一份 {}的快照", counted(bytes, "byte", "字节"))
            }
            None => tr!("the copy", "这份副本"),
        };
        let replaced = tr!(
            "{name} replaced its data with {copy} at {at}",
            "{name} 在 {at} 把自己的数据换成了：{copy}"
        );
        let HeldData::Loaded { keys: keys @ 1.. } = self.before else { return replaced };
        let keys = counted(keys, "key", "个键");
        tr!("{replaced}. Its previous load had {keys}", "{replaced}。它上一次加载的数据有 {keys}")
    }
}

impl<'a> Wipe<'a> {
    /// Returns each replica's name and line. If none has a log, they come from the master's.
    fn replicas(&self, servers: LoggedServers<'a>) -> Vec<(&'a str, &'a Quote)> {
        if self.copies.is_empty()
            && let Some(start) = self.start
        {
            return start.copied_by.iter().map(|(at, line)| (at.as_str(), line)).collect();
        }
        self.copies.iter().map(|&copy| (servers.name(copy.line.host), &copy.line)).collect()
    }

    fn describe(&self, servers: LoggedServers<'a>) -> Option<(Incident, LogProblem)> {
        let (names, lines): (Vec<&str>, Vec<&Quote>) = self.replicas(servers).into_iter().unzip();
        let replicas = listed(&names);
        let last = lines.into_iter().max_by_key(|line| line.clock)?;
        let master = self.start.map(|start| servers.name(start.line.host));
        let promoted = self.start.and_then(|start| start.promoted).filter(|at| *at <= last.clock);
        let cause = match master {
            Some(master) if promoted.is_some() => WipeCause::Promotion { master },
            Some(master) => WipeCause::Restart { master },
            None => WipeCause::Unknown,
        };
        let title = cause.title(&replicas);
        let began = promoted.or(self.start.map(|start| start.started)).unwrap_or(last.clock);
        let mut incident = Incident::new(master.map(String::from), Some((began, Sign::Command)));
        let mut problem = LogProblem::new(Harm::LostData, tr!("{title}.", "{title}。"), last);
        for copy in &self.copies {
            let remark = copy.describe(servers.name(copy.line.host));
            problem.details.push(tr!("{remark}.", "{remark}。"));
            incident.remarks.push(remark);
        }
        problem.details.push(tr!(
            "The earlier data is left only in backups, and on replicas that have not synced since.",
            "原有的数据只可能留在备份中，或者留在此后没有同步过的从节点上。"
        ));
        problem.has_cause = true;
        incident.title = Some(title);
        incident.is_data_loss = true;
        incident.lasted_until = Some(last.clock);
        incident.ended = Some(last.clock);
        Some((incident, problem))
    }
}

/// How the master came to be empty.
enum WipeCause<'a> {
    Promotion { master: &'a str },
    Restart { master: &'a str },
    Unknown,
}

impl WipeCause<'_> {
    fn title(self, replicas: &str) -> String {
        match self {
            WipeCause::Promotion { master } => tr!(
                "{master} was promoted without data, and {replicas} copied the empty master",
                "{master} 在没有数据时被提升，{replicas} 随后复制了这个空的主节点"
            ),
            WipeCause::Restart { master } => tr!(
                "{master} restarted without data, and {replicas} copied the empty master",
                "{master} 重启后没有数据，{replicas} 随后复制了这个空的主节点"
            ),
            WipeCause::Unknown => tr!(
                "{replicas} dropped its data and copied an empty master",
                "{replicas} 丢弃了自己的数据，复制了一个空的主节点"
            ),
        }
    }
}
