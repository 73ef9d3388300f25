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
use engine::base::{Dur, listed, tr};
use support::counted;

/// A loss of data, with the lines of the master, of its replicas, or of both.
pub(super) struct Wipe<'a> {
    cause: WipeCause<'a>,
    began: u64,
    /// The names of the replicas or, if none has a log, their addresses.
    replicas: Vec<&'a str>,
    /// The copies that the replicas have logged.
    copies: Vec<&'a ReceivedCopy>,
    /// The line about the last copy.
    last_line: &'a Quote,
}

/// How the master came to be empty.
#[derive(Clone, Copy)]
enum WipeCause<'a> {
    Promotion { master: &'a str },
    Restart { master: &'a str },
    Unknown,
}

pub(super) fn find(servers: LoggedServers<'_>) -> Vec<Wipe<'_>> {
    let mut wipes = Vec::new();
    let mut explained = BTreeSet::new();
    for master in servers.all() {
        for start in &master.data.empty_starts {
            let mut copies = Vec::new();
            for replica in servers.all().filter(|replica| replica.host != master.host) {
                copies.extend(copy_of(start, replica, servers));
            }
            explained.extend(copies.iter().map(|copy| (copy.line.host, copy.line.clock)));
            wipes.extend(Wipe::after_start(start, copies, servers));
        }
    }
    for copy in servers.all().flat_map(|replica| &replica.data.copies) {
        if copy.is_wipe() && !explained.contains(&(copy.line.host, copy.line.clock)) {
            wipes.push(Wipe::of_copy(copy, servers));
        }
    }
    wipes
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
            || start.copied_by.iter().any(|sent| distance(sent.line.clock, at) <= CLOCK_ERROR);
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
        is_soon || replica.log_start.is_some_and(|first| first <= start.started)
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
    /// Returns the loss that an empty start has caused, if any. `copies` are from replicas' logs.
    fn after_start(
        start: &'a EmptyStart,
        copies: Vec<&'a ReceivedCopy>,
        servers: LoggedServers<'a>,
    ) -> Option<Wipe<'a>> {
        let (replicas, lines): (Vec<&str>, Vec<&Quote>) = if !copies.is_empty() {
            copies.iter().map(|&copy| (servers.name(copy.line.host), &copy.line)).unzip()
        } else if start.is_restart {
            start.copied_by.iter().map(|sent| (sent.replica.as_str(), &sent.line)).unzip()
        } else {
            return None;
        };
        let last_line = lines.into_iter().max_by_key(|line| line.clock)?;
        let master = servers.name(start.line.host);
        let (cause, began) = match start.promoted {
            Some(at) if at <= last_line.clock => (WipeCause::Promotion { master }, at),
            _ => (WipeCause::Restart { master }, start.started),
        };
        Some(Wipe { cause, began, replicas, copies, last_line })
    }

    /// Returns the loss that only a replica's log shows.
    fn of_copy(copy: &'a ReceivedCopy, servers: LoggedServers<'a>) -> Wipe<'a> {
        Wipe {
            cause: WipeCause::Unknown,
            began: copy.line.clock,
            replicas: vec![servers.name(copy.line.host)],
            copies: vec![copy],
            last_line: &copy.line,
        }
    }

    pub fn incident(&self, servers: LoggedServers<'_>) -> Incident {
        let master = match self.cause {
            WipeCause::Promotion { master } | WipeCause::Restart { master } => Some(master.into()),
            WipeCause::Unknown => None,
        };
        Incident {
            title: Some(self.title()),
            remarks: self.remarks(servers),
            is_data_loss: true,
            lasted_until: Some(self.last_line.clock),
            ended: Some(self.last_line.clock),
            ..Incident::new(master, Some((self.began, Sign::Command)))
        }
    }

    pub fn problem(&self, servers: LoggedServers<'_>) -> LogProblem {
        let title = self.title();
        let mut problem =
            LogProblem::new(Harm::LostData, tr!("{title}.", "{title}。"), self.last_line);
        problem.has_cause = true;
        for remark in self.remarks(servers) {
            problem.details.push(tr!("{remark}.", "{remark}。"));
        }
        problem.because(tr!(
            "The earlier data is left only in backups, and on replicas that have not synced since.",
            "原有的数据只可能留在备份中，或者留在此后没有同步过的从节点上。"
        ))
    }

    fn remarks(&self, servers: LoggedServers<'_>) -> Vec<String> {
        self.copies.iter().map(|copy| copy.describe(servers.name(copy.line.host))).collect()
    }

    fn title(&self) -> String {
        let replicas = listed(&self.replicas);
        match self.cause {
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
