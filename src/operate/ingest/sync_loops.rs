//! Finds replicas that begin one full sync after another. The log of either side is enough.

use std::collections::BTreeMap;

use super::elapsed;
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::sync_failure::{SyncCause, SyncFailure};
use super::verdict::{Harm, LogProblem, LogVerdict, Quote};
use engine::base::{Dur, tr};
use engine::trace::read::{Line, captures};
use engine::trace::{Fact, HostId};

/// A link that has had no trouble for this long has left a loop.
const CALM: Dur = Dur::secs(600);
/// A series is a loop with this many syncs, or with this many failures whose cause is logged.
const SYNCS_IN_LOOP: usize = 3;
const FAILURES_IN_LOOP: usize = 2;
/// A master cannot tell fewer syncs without a logged cause from restarts of its replica.
const SYNCS_BEYOND_RESTARTS: usize = 5;

/// Full syncs of one replica that follow each other closely.
#[derive(Clone)]
struct SyncSeries {
    count: usize,
    first: u64,
    /// The line with which the last sync began.
    last: Quote,
    /// When the last sync began or finished.
    changed: u64,
    state: SyncState,
    /// Whether the last sync has finished, even if the link broke later.
    has_finished: bool,
    /// The last failure whose cause is known, and the number of syncs that ended in one.
    failure: Option<SyncFailure>,
    explained: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SyncState {
    Copying,
    Synced,
    Broken,
}

impl SyncSeries {
    fn is_loop(&self) -> bool {
        self.count >= SYNCS_IN_LOOP || self.explained >= FAILURES_IN_LOOP
    }

    fn has_calmed(&self, now: u64) -> bool {
        self.state == SyncState::Synced && elapsed(self.changed, now) > CALM
    }

    fn overlaps(&self, other: &SyncSeries) -> bool {
        const CLOCK_ERROR: Dur = Dur::secs(10);
        elapsed(other.changed, self.first) <= CLOCK_ERROR
            && elapsed(self.changed, other.first) <= CLOCK_ERROR
    }
}

#[derive(Clone, Copy)]
struct LoggedLoop<'a> {
    series: &'a SyncSeries,
    /// Whether it goes on when the log ends.
    goes_on: bool,
}

/// The full syncs over one link, as one of its ends has logged them.
#[derive(Default)]
struct LinkSyncs {
    current: Option<SyncSeries>,
    earlier_loop: Option<SyncSeries>,
}

impl LinkSyncs {
    fn begin(&mut self, line: Quote) {
        let now = line.clock;
        if self.current.as_ref().is_some_and(|series| series.has_calmed(now)) {
            self.end_series();
        }
        let series = self.current.get_or_insert_with(|| SyncSeries {
            count: 0,
            first: now,
            last: line.clone(),
            changed: now,
            state: SyncState::Copying,
            has_finished: false,
            failure: None,
            explained: 0,
        });
        series.count += 1;
        series.last = line;
        series.changed = now;
        series.state = SyncState::Copying;
        series.has_finished = false;
    }

    fn finish(&mut self, now: u64) {
        if let Some(series) = &mut self.current {
            series.changed = now;
            series.state = SyncState::Synced;
            series.has_finished = true;
        }
    }

    fn fail(&mut self, now: u64, failure: Option<SyncFailure>) {
        let Some(series) = &mut self.current else { return };
        if series.has_calmed(now) {
            self.end_series();
            return;
        }
        series.state = SyncState::Broken;
        // The first error of a sync is its cause, and the others follow from that.
        let is_explained =
            series.failure.as_ref().is_some_and(|known| known.line.clock >= series.last.clock);
        if failure.is_some() && !is_explained {
            series.failure = failure;
            series.explained += 1;
        }
    }

    /// Records a restart of either end. That accounts for the next sync, unless it broke one off.
    fn restart(&mut self) {
        if self.current.as_ref().is_some_and(|series| series.has_finished) {
            self.end_series();
        }
    }

    fn end_series(&mut self) {
        if let Some(series) = self.current.take().filter(SyncSeries::is_loop) {
            self.earlier_loop = Some(series);
        }
    }

    /// Returns the last loop in a log that ends at `end`.
    fn last_loop(&self, end: u64) -> Option<LoggedLoop<'_>> {
        match self.current.as_ref().filter(|series| series.is_loop()) {
            Some(series) => {
                let is_recent = elapsed(series.changed, end) <= CALM;
                Some(LoggedLoop { series, goes_on: series.state != SyncState::Synced && is_recent })
            }
            None => Some(LoggedLoop { series: self.earlier_loop.as_ref()?, goes_on: false }),
        }
    }
}

/// The full syncs in the log of one server.
#[derive(Default)]
pub(super) struct FullSyncs {
    as_replica: LinkSyncs,
    /// The replication id of its last full sync as a replica.
    replid: [u8; 20],
    /// By the address of the replica.
    as_master: BTreeMap<String, LinkSyncs>,
    /// Why it is about to drop a replica. Only the next line says which one.
    dropping: Option<SyncFailure>,
    /// The replica's request for a sync, until a line shows whether that is a partial one.
    request: Option<(String, Quote)>,
}

impl FullSyncs {
    pub fn restart(&mut self) {
        self.as_replica.restart();
        for link in self.as_master.values_mut() {
            link.restart();
        }
    }

    pub fn process_line(&mut self, host: HostId, line: &Line<'_>, fact: Option<&Fact>) {
        let quote = || Quote::new(host, line.clock, line.text);
        match fact {
            Some(Fact::FullResync { replid, .. }) => {
                if self.replid != *replid {
                    self.replid = *replid;
                    self.as_replica.restart();
                }
                self.as_replica.begin(quote());
            }
            Some(Fact::SyncDone) => self.as_replica.finish(line.clock),
            Some(Fact::MasterLinkLost) => self.as_replica.fail(line.clock, None),
            Some(
                Fact::PartialResync { .. }
                | Fact::ReplicaofEnabled { .. }
                | Fact::Reconfigured { .. }
                | Fact::MasterModeEnabled { .. }
                | Fact::ElectionWon { .. }
                | Fact::TakingOver,
            ) => self.as_replica.end_series(),
            Some(Fact::MasterTimedOut) | None => match SyncCause::of_transfer(line.text) {
                Some(cause) => {
                    self.as_replica.fail(line.clock, Some(SyncFailure { cause, line: quote() }));
                }
                None => self.process_master_line(host, line),
            },
            Some(_) => {}
        }
    }

    fn process_master_line(&mut self, host: HostId, line: &Line<'_>) {
        let quote = || Quote::new(host, line.clock, line.text);
        let replica_in = |phrase: &str| captures(phrase, line.text).map(|found| found.words[0]);
        if let Some(replica) = replica_in("Partial resynchronization request from ~ accepted") {
            self.request = None;
            if let Some(link) = self.as_master.get_mut(replica) {
                link.end_series();
            }
            return;
        }
        self.begin_requested_sync();
        if let Some(replica) = replica_in("Replica ~ asks for synchronization") {
            self.request = Some((replica.into(), quote()));
        } else if let Some(cause) = SyncCause::on_master(line.text) {
            self.dropping = Some(SyncFailure { cause, line: quote() });
        } else if let Some(replica) = replica_in("Connection with replica ~ lost")
            && let Some(link) = self.as_master.get_mut(replica)
        {
            let is_fresh = |failure: &SyncFailure| elapsed(failure.line.clock, line.clock) < CALM;
            link.fail(line.clock, self.dropping.take().filter(is_fresh));
        } else if let Some(replica) = replica_in("Synchronization with replica ~ succeeded")
            && let Some(link) = self.as_master.get_mut(replica)
        {
            link.finish(line.clock);
        }
    }

    fn begin_requested_sync(&mut self) {
        const MAX_REPLICAS: usize = 1000;
        let Some((replica, line)) = self.request.take() else { return };
        // Tools that fetch a backup have no port.
        let port = replica.rsplit(':').next().and_then(|port| port.parse::<u16>().ok());
        if port.unwrap_or(0) == 0 || self.as_master.len() >= MAX_REPLICAS {
            return;
        }
        let link = self.as_master.entry(replica).or_default();
        // Behind NAT, several replicas have one address. So a sync repeats only after a failure.
        if link.current.as_ref().is_none_or(|series| series.state == SyncState::Broken) {
            link.begin(line);
        }
    }
}

/// Adds a problem for each replica with a loop of full syncs.
pub(super) fn add_problems(servers: LoggedServers<'_>, verdict: &mut LogVerdict) {
    add_loops_of_replicas(servers, verdict);
    add_loops_of_masters(servers, verdict);
}

fn add_loops_of_replicas(servers: LoggedServers<'_>, verdict: &mut LogVerdict) {
    for replica in servers.all() {
        let Some(found) = replica.full_syncs.as_replica.last_loop(replica.last.clock) else {
            continue;
        };
        let series = found.series;
        let failure = failure_on_master(servers, replica, series).or(series.failure.as_ref());
        if found.goes_on
            && let Some(link) = replica.link_problem(servers)
        {
            // The loop says more than that the link is down.
            verdict.problems.retain(|p| p.harm != Harm::Replica || p.evidence != link.evidence);
        }
        verdict.problems.push(loop_problem(servers.name(replica.host), found, failure));
    }
}

/// Adds the loops that only a master has logged.
fn add_loops_of_masters(servers: LoggedServers<'_>, verdict: &mut LogVerdict) {
    for master in servers.all() {
        for (address, link) in &master.full_syncs.as_master {
            let Some(found) = link.last_loop(master.last.clock) else { continue };
            let series = found.series;
            let may_be_restarts = series.failure.is_none() && series.count < SYNCS_BEYOND_RESTARTS;
            if !may_be_restarts && !is_logged_by_replica(servers, master, series) {
                let failure = series.failure.as_ref();
                verdict.problems.push(loop_problem(address, found, failure));
            }
        }
    }
}

fn is_logged_by_replica(
    servers: LoggedServers<'_>,
    master: &LoggedProcess,
    series: &SyncSeries,
) -> bool {
    let replicas = servers.all().filter(|replica| may_follow(servers, replica, master));
    let mut loops =
        replicas.filter_map(|replica| replica.full_syncs.as_replica.last_loop(replica.last.clock));
    loops.any(|found| found.series.overlaps(series))
}

fn may_follow(servers: LoggedServers<'_>, replica: &LoggedProcess, master: &LoggedProcess) -> bool {
    replica.host != master.host && servers.master_of(replica).is_none_or(|its| its == master.host)
}

/// Returns the reason that the master has logged for dropping a replica during its loop.
fn failure_on_master<'a>(
    servers: LoggedServers<'a>,
    replica: &LoggedProcess,
    series: &SyncSeries,
) -> Option<&'a SyncFailure> {
    let masters = servers.all().filter(|master| may_follow(servers, replica, master));
    let links = masters.flat_map(|master| master.full_syncs.as_master.values());
    let all = links.flat_map(|link| link.current.iter().chain(&link.earlier_loop));
    all.filter(|other| other.overlaps(series)).find_map(|other| other.failure.as_ref())
}

fn loop_problem(replica: &str, found: LoggedLoop<'_>, failure: Option<&SyncFailure>) -> LogProblem {
    let LoggedLoop { series, goes_on } = found;
    let harm = if goes_on { Harm::SyncLoop } else { Harm::Past };
    let what = if goes_on {
        tr!("{replica} is in a loop of full syncs", "{replica} 陷入了反复全量同步的循环")
    } else {
        tr!("{replica} was in a loop of full syncs", "{replica} 曾陷入反复全量同步的循环")
    };
    let count = series.count;
    let time = elapsed(series.first, series.last.clock).rounded();
    let extent =
        tr!("{count} full syncs began within {time}.", "{time} 内开始了 {count} 次全量同步。");
    match failure {
        Some(failure) => {
            let why = failure.cause.clause();
            let text = tr!("{what}, because {why}.", "{what}，因为{why}。");
            failure.problem(harm, text, Some(extent))
        }
        None => {
            let hint = tr!(
                "No line says why. If client-output-buffer-limit or repl-timeout dropped \
                 {replica}, its master's log says so.",
                "没有哪行日志说明原因。如果 {replica} 是因 client-output-buffer-limit 或 \
                 repl-timeout 被断开的，它的主节点会记录在日志中。"
            );
            let text = tr!("{what}.", "{what}。");
            LogProblem::new(harm, text, &series.last).because(extent).because(hint)
        }
    }
}
