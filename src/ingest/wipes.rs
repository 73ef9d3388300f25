//! Finds replicas that gave up their data for the copy of an empty master. The log of either side
//! is enough, and both together show more.

use std::collections::BTreeSet;

use super::incident::Incident;
use super::outage::{Sign, time_of_day};
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::ties::Upstream;
use super::verdict::{Harm, LogProblem, Quote};
use super::{distance, elapsed};
use crate::base::{Dur, listed, tr};
use crate::report::counted;
use crate::trace::read::{Line, captures};
use crate::trace::{Fact, HostId};

/// A replica that waits for its master copies it within this time after its start.
const SOON: Dur = Dur::secs(300);
/// A limit that keeps the memory constant.
const MAX_RECORDS: usize = 10_000;

/// What a log shows of the data that a process has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum HeldData {
    /// The log begins after the process did.
    #[default]
    Unknown,
    Nothing,
    /// It has loaded files or followed a master. The number of keys is that of its last load.
    Something(Option<u64>),
}

#[derive(Clone, Copy, Debug)]
enum CopySize {
    Keys(u64),
    /// Before Redis 6.2, replicas log only the size of the file.
    Bytes(u64),
}

/// What gave a replica another master since its last sync.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Redirection {
    Command,
    /// A replica that moves to another shard gives up only data that the old shard still has.
    Cluster,
}

/// A full sync, as its replica has logged it.
struct ReceivedCopy {
    source: Upstream,
    redirection: Option<Redirection>,
    before: HeldData,
    /// Whether the master had replicated nothing yet, as after a restart.
    is_new_history: bool,
    size: Option<CopySize>,
    /// The line with the size, or else the last one.
    line: Quote,
}

/// A process that began to serve without having loaded a key.
struct EmptyStart {
    is_restart: bool,
    started: u64,
    line: Quote,
    /// When it was promoted, if it was a replica that had never synced.
    promoted: Option<u64>,
    /// When it restarted again, or got data from a master.
    until: Option<u64>,
    /// The addresses of the replicas that copied it soon after, and the lines that say so.
    copied_by: Vec<(String, Quote)>,
    /// Whether a replica asked it for another history, and so may have had data.
    refused_history: bool,
}

/// Where the data of one server came from.
#[derive(Default)]
pub(super) struct DataHistory {
    held: HeldData,
    redirection: Option<Redirection>,
    receiving: Option<ReceivedCopy>,
    copies: Vec<ReceivedCopy>,
    empty_starts: Vec<EmptyStart>,
    /// When it began to serve, if the log does not show what it had loaded.
    unexplained_start: Option<u64>,
    /// The line with which it refused a replica's history soon after that.
    early_refusal: Option<Quote>,
    /// The line with which it became a master, empty and in the middle of its first sync.
    early_promotion: Option<Quote>,
}

impl EmptyStart {
    fn lasts_beyond(&self, clock: u64) -> bool {
        self.until.is_none_or(|until| clock < until)
    }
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
            HeldData::Something(Some(1..)) => is_empty,
            HeldData::Something(_) => is_empty && self.is_new_history,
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
        let HeldData::Something(Some(keys @ 1..)) = self.before else { return replaced };
        let keys = counted(keys, "key", "个键");
        tr!("{replaced}. Its previous load had {keys}", "{replaced}。它上一次加载的数据有 {keys}")
    }
}

impl DataHistory {
    /// Records that a process begins. Its log may begin too late to show what it loads.
    pub fn start(&mut self, now: u64, shows_loading: bool) {
        self.held = if shows_loading { HeldData::Nothing } else { HeldData::Unknown };
        self.receiving = None;
        self.end_empty_start(now);
    }

    fn end_empty_start(&mut self, now: u64) {
        if let Some(start) = self.empty_starts.last_mut() {
            start.until = Some(start.until.unwrap_or(now).min(now));
        }
    }

    /// Records the `line` with which a process that `started` earlier begins to serve.
    pub fn record_ready(&mut self, line: Quote, started: u64, is_restart: bool) {
        self.unexplained_start = (self.held == HeldData::Unknown).then_some(line.clock);
        if self.held == HeldData::Nothing && self.empty_starts.len() < MAX_RECORDS {
            self.empty_starts.push(EmptyStart {
                is_restart,
                started,
                line,
                promoted: None,
                until: None,
                copied_by: Vec::new(),
                refused_history: false,
            });
        }
    }

    pub fn process_line(
        &mut self,
        host: HostId,
        line: &Line<'_>,
        fact: Option<&Fact>,
        upstream: &Upstream,
    ) {
        let quote = || Quote::new(host, line.clock, line.text);
        match fact {
            Some(Fact::FullResync { offset, .. }) => {
                self.receiving = Some(ReceivedCopy {
                    source: upstream.clone(),
                    redirection: self.redirection,
                    before: self.held,
                    is_new_history: *offset == 0,
                    size: None,
                    line: quote(),
                });
            }
            Some(Fact::SyncDone) => self.finish_copy(quote()),
            Some(Fact::MasterLinkLost) => self.record_some_data(),
            Some(Fact::PartialResync { .. }) => {
                self.redirection = None;
                self.record_some_data();
            }
            Some(Fact::MasterModeEnabled { .. } | Fact::ElectionWon { .. } | Fact::TakingOver) => {
                if self.receiving.is_some() && self.held == HeldData::Nothing {
                    self.early_promotion = Some(quote());
                }
                if let Some(start) = self.empty_starts.last_mut()
                    && start.lasts_beyond(line.clock)
                {
                    start.promoted.get_or_insert(line.clock);
                }
            }
            Some(Fact::ReplicaofEnabled { .. }) => self.redirection = Some(Redirection::Command),
            Some(
                Fact::Reconfigured { .. } | Fact::MigratingTo { .. } | Fact::SubReplica { .. },
            ) => {
                self.redirection = Some(Redirection::Cluster);
            }
            Some(_) => {}
            None => self.process_text(host, line),
        }
    }

    fn process_text(&mut self, host: HostId, line: &Line<'_>) {
        let quote = || Quote::new(host, line.clock, line.text);
        let find = |phrase: &str| captures(phrase, line.text);
        let number = |phrase: &str| u64::try_from(find(phrase)?.numbers[0]).ok();
        if let Some(keys) = number("Done loading RDB, keys loaded: %") {
            self.record_size(CopySize::Keys(keys), quote());
        } else if let Some(bytes) = number("MASTER <-> REPLICA sync: receiving % bytes") {
            self.record_size(CopySize::Bytes(bytes), quote());
        } else if find("DB loaded from append only file").is_some() {
            // The count of keys leaves out the commands that follow the snapshot in the file.
            self.held = HeldData::Something(None);
        } else if find("DB loaded from disk").is_some() {
            if self.held == HeldData::Something(Some(0)) {
                self.held = HeldData::Nothing;
            } else {
                self.record_some_data();
            }
        } else if find("Partial resynchronization not accepted: Replication ID").is_some() {
            if self.unexplained_start.is_some_and(|at| elapsed(at, line.clock) < SOON) {
                self.early_refusal.get_or_insert_with(quote);
            }
            if let Some(start) = self.empty_starts.last_mut() {
                start.refused_history |= start.copied_by.is_empty();
            }
        } else if let Some(found) = find("Synchronization with replica ~ succeeded")
            && let Some(start) = self.empty_starts.last_mut()
            && start.lasts_beyond(line.clock)
            && elapsed(start.started, line.clock) < SOON
            && start.copied_by.iter().all(|(known, _)| known != found.words[0])
        {
            start.copied_by.push((found.words[0].into(), quote()));
        }
    }

    fn record_some_data(&mut self) {
        if !matches!(self.held, HeldData::Something(_)) {
            self.held = HeldData::Something(None);
        }
    }

    fn record_size(&mut self, size: CopySize, line: Quote) {
        if let Some(copy) = &mut self.receiving {
            copy.size = Some(size);
            copy.line = line;
        } else if let CopySize::Keys(keys) = size {
            self.held = HeldData::Something(Some(keys));
        }
    }

    fn finish_copy(&mut self, line: Quote) {
        self.end_empty_start(line.clock);
        self.redirection = None;
        let Some(mut copy) = self.receiving.take() else {
            self.record_some_data();
            return;
        };
        self.held = HeldData::Something(None);
        match copy.size {
            Some(CopySize::Keys(keys)) => self.held = HeldData::Something(Some(keys)),
            Some(CopySize::Bytes(_)) => {}
            None => copy.line = line,
        }
        if self.copies.len() < MAX_RECORDS {
            self.copies.push(copy);
        }
    }
}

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
    let name = servers.name(master.host);
    if let Some(line) = &master.data.early_refusal {
        let text = tr!(
            "{name} started, and a replica with another history has to copy whatever it loaded.",
            "{name} 刚刚启动，一个复制历史不同的从节点只能全量复制它加载的数据。"
        );
        return Some(LogProblem::new(Harm::Doubt, text, line).because(tr!(
            "The earlier lines of its log say why it started, and whether it loaded any data.",
            "它为什么启动、是否加载了数据，请看更早的日志。"
        )));
    }
    let start = master.data.empty_starts.first()?;
    let (replica, line) = start.copied_by.first()?;
    if start.is_restart || !start.refused_history {
        return None;
    }
    let text = tr!(
        "{name} started without data, and {replica} copied it.",
        "{name} 启动时没有数据，{replica} 随后复制了它。"
    );
    Some(LogProblem::new(Harm::Doubt, text, line).because(tr!(
        "Unless that replica was new, its data is lost. Its log shows that.",
        "除非这个从节点是新加的，否则它的数据已经丢失。详情见它的日志。"
    )))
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
        HeldData::Something(_) => true,
        HeldData::Unknown => start.is_restart,
        HeldData::Nothing => false,
    };
    (copies_the_start && had_data).then_some(copy)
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
        let title = match master {
            Some(master) if promoted.is_some() => tr!(
                "{master} was promoted without data, and {replicas} copied the empty master",
                "{master} 在没有数据时被提升，{replicas} 随后复制了这个空的主节点"
            ),
            Some(master) => tr!(
                "{master} restarted without data, and {replicas} copied the empty master",
                "{master} 重启后没有数据，{replicas} 随后复制了这个空的主节点"
            ),
            None => tr!(
                "{replicas} dropped its data and copied an empty master",
                "{replicas} 丢弃了自己的数据，复制了一个空的主节点"
            ),
        };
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
