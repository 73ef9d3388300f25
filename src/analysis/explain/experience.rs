//! What a run was like apart from its failovers: requests, replication, stale reads and the work of
//! redis-cli. The counts come from the account, and the lag and the latency from the clients.

use super::episodes::since_formed;
use super::operations::slot_move_sentence;
use super::outage::names;
use crate::account::Account;
use crate::account::operations::Operations;
use engine::base::{Dur, Histogram, tr};
use engine::check::{Ledger, ledger::clients};
use engine::service::Span;
use engine::service::syncs::{SyncCause, Syncs};
use engine::trace::HostId;
use engine::world::World;
use engine::world::readings::{Period, Readings};
use support::{bytes, counted, fine_percent, grouped, percent};

/// In a smaller sample, the 99th percentile says no more than the maximum.
pub(crate) const MIN_P99_SAMPLE: u64 = 100;
/// A shorter lag is only that of the network.
const NOTABLE_LAG: Dur = Dur::ms(200);
const NOTABLE_BUFFER_BYTES: u64 = 1 << 20;
/// Short outages, such as those of forks, are a side effect if a replica is out of sync for this
/// many times as long.
pub(crate) const SYNC_DOMINANCE: u64 = 10;

#[derive(Clone, Debug)]
pub struct Experience<'a> {
    /// `None` without an application.
    pub readings: Option<Readings>,
    /// Whether the readings include the replicas, which those of real servers do not.
    pub has_lag_readings: bool,
    /// All periods of the readings together.
    pub total: Period,
    /// How long the successful requests took.
    pub latencies: Histogram,
    /// The requests of the applications.
    pub of_apps: Ledger,
    pub stale_ages: Histogram,
    pub syncs: &'a Syncs,
    pub operations: &'a Operations,
}

/// A part of an [`Experience`] that has its own sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    SlotMove,
    StaleReads,
    Sync,
    SyncCause,
    Lag,
}

/// What a run without failovers and outages was about.
pub struct Headline {
    pub topic: Topic,
    pub sentence: String,
}

/// Returns the requests before the first fault, if clients were still dropping some at its end.
pub fn overload(w: &World) -> Option<Period> {
    let readings = w.readings()?;
    let first_fault = w.journal.entries.first().map_or(w.now(), |entry| entry.from);
    let count = |time: Dur| (time.0 / readings.period.0) as usize;
    let calm =
        &readings.periods[..count(first_fault.since(w.formed_at?)).min(readings.periods.len())];
    // The first requests wait for the connections, so the first second proves nothing.
    let second = count(Dur::secs(1)).max(1);
    let last = calm.get(second..)?.rchunks(second).next()?;
    (Period::joined(last).dropped > 0).then(|| Period::joined(calm))
}

/// Says that a client cannot keep up even without a fault, if that is so.
pub(crate) fn overload_sentence(w: &World) -> Option<String> {
    let calm = overload(w)?;
    let share = percent(calm.dropped, calm.succeeded + calm.failed);
    Some(tr!(
        "Even without a fault, a client cannot keep up, and drops {share} of the requests: raise \
         its `in-flight`, or lower its `rate`.",
        "即使没有故障，客户端也跟不上，{share} 的请求未能发出：请调大它的 `in-flight`，或调小 `rate`。"
    ))
}

/// The worst time for which a replica was out of sync.
struct WorstGap {
    replica: HostId,
    span: Span,
    /// The full synchronisations that it began in that time.
    full_syncs: usize,
}

impl<'a> Experience<'a> {
    pub fn of(w: &World, account: &'a Account) -> Experience<'a> {
        let readings = w.readings();
        let total = readings.as_ref().map(|all| Period::joined(&all.periods)).unwrap_or_default();
        let mut experience = Experience {
            has_lag_readings: readings.is_some() && !w.is_real(),
            readings,
            total,
            latencies: Histogram::default(),
            of_apps: account.writes.sum(|client| client.is_app),
            stale_ages: Histogram::default(),
            syncs: &account.syncs,
            operations: &account.operations,
        };
        for app in w.apps() {
            experience.latencies.add_all(&app.history.latencies);
            experience.stale_ages.add_all(&app.history.stale_ages);
        }
        experience
    }

    /// Returns the number of requests that have ended.
    pub fn requests(&self) -> u64 {
        self.of_apps.succeeded() + self.of_apps.failed()
    }

    pub fn peak_buffer(&self) -> u64 {
        self.readings.as_ref().map_or(0, |readings| readings.peak_buffer)
    }

    pub fn has_notable_lag(&self) -> bool {
        self.total.lag >= NOTABLE_LAG
    }

    /// Returns the most important topic on which there is something to say.
    pub fn headline(&self, w: &World) -> Option<Headline> {
        // A replica that fails to synchronise again and again matters more than anything else.
        let is_loop =
            self.syncs.worst_gap().is_some_and(|(_, gap)| !gap.is_over) && self.syncs.full() > 1;
        let topics: &[Topic] = if is_loop {
            &[Topic::Sync]
        } else {
            &[Topic::SlotMove, Topic::StaleReads, Topic::Sync, Topic::Lag]
        };
        topics
            .iter()
            .find_map(|&topic| Some(Headline { topic, sentence: self.sentence(w, topic)? }))
    }

    /// Returns the sentences about replication, except for a topic that the report already has.
    pub fn sentences_except(&self, w: &World, covered: Option<Topic>) -> Vec<String> {
        let mut topics = Vec::new();
        if self.syncs.full() > 0 {
            topics.push(Topic::Sync);
        }
        topics.extend([Topic::SyncCause, Topic::Lag, Topic::StaleReads]);
        topics.retain(|&topic| Some(topic) != covered);
        topics.into_iter().filter_map(|topic| self.sentence(w, topic)).collect()
    }

    fn sentence(&self, w: &World, topic: Topic) -> Option<String> {
        match topic {
            Topic::SlotMove => self.slot_move_sentence(w),
            Topic::StaleReads => self.stale_sentence(),
            Topic::Sync => self.sync_sentence(w),
            Topic::SyncCause => self.cause_sentence(),
            Topic::Lag => self.lag_sentence(),
        }
    }

    /// Says how many requests failed, and how long the others took. `None` without requests.
    pub fn request_sentence(&self, w: &World) -> Option<String> {
        (self.requests() > 0).then(|| self.with_latencies(self.failure_sentence(w)))
    }

    fn failure_sentence(&self, w: &World) -> String {
        let mut all = counted(self.requests(), "request", "个请求");
        // Only the requests of applications are counted.
        if clients(w).any(|(_, client)| !client.writes.is_empty()) {
            let apps = clients(w).filter(|(_, client)| client.app().is_some());
            let apps = names(w, &Vec::from_iter(apps.map(|(host, _)| host)));
            all = tr!("{all} from {apps}", "{apps} 的 {all}");
        }
        if self.of_apps.failed() == 0 {
            return tr!("None of {all} failed.", "{all}全部成功。");
        }
        let failed = fine_percent(self.of_apps.failed(), self.requests());
        tr!("{failed} of {all} failed.", "{all}中有 {failed} 失败。")
    }

    fn with_latencies(&self, outcome: String) -> String {
        let Some(max) = self.latencies.max().map(Dur::rounded) else { return outcome };
        let percentile =
            |percent| self.latencies.percentile(percent).unwrap_or_default().readable();
        let median = percentile(50);
        if self.latencies.count() < MIN_P99_SAMPLE {
            return tr!(
                "{outcome} Latency: median {median}, max {max}.",
                "{outcome}延迟：中位数 {median}，最长 {max}。"
            );
        }
        let p99 = percentile(99);
        tr!(
            "{outcome} Latency: median {median}, p99 {p99}, max {max}.",
            "{outcome}延迟：中位数 {median}，p99 {p99}，最长 {max}。"
        )
    }

    fn slot_move_sentence(&self, w: &World) -> Option<String> {
        let longest = self.operations.longest_slot_move()?;
        (!longest.is_running()).then(|| slot_move_sentence(w, longest))
    }

    fn stale_sentence(&self) -> Option<String> {
        let oldest = self.stale_ages.max()?.readable();
        let stale = grouped(self.of_apps.stale_reads);
        let reads = counted(self.of_apps.reads, "read", "次读取");
        Some(tr!(
            "{stale} of {reads} got a value that was outdated, by up to {oldest}.",
            "{reads}中有 {stale} 次读到了旧值，最多过时 {oldest}。"
        ))
    }

    /// Returns `None` if no replica has tried to synchronise.
    fn worst_gap(&self) -> Option<WorstGap> {
        if self.syncs.attempts.is_empty() {
            return None;
        }
        let (replica, span) = self.syncs.worst_gap()?;
        let own = self.syncs.attempts_in(replica, span);
        let full_syncs = own.filter(|attempt| attempt.cause.is_some()).count();
        Some(WorstGap { replica, span, full_syncs })
    }

    fn sync_sentence(&self, w: &World) -> Option<String> {
        let WorstGap { replica, span, full_syncs } = self.worst_gap()?;
        let replica = w.names.host_name(replica);
        let from = since_formed(w, span.from).readable();
        let time = span.length().readable();
        let syncs = counted(full_syncs, "full synchronisation", "次全量同步");
        Some(match (span.is_over, full_syncs) {
            (true, 0) => tr!(
                "From {from} on, {replica} was up but out of sync for {time}. A partial \
                 synchronisation was enough.",
                "从 {from} 起，{replica} 在运行但有 {time} 没有同步，部分同步后恢复。"
            ),
            (true, _) => tr!(
                "From {from} on, {replica} was up but out of sync for {time}, and needed {syncs}.",
                "从 {from} 起，{replica} 在运行但有 {time} 没有同步，经过 {syncs}才恢复。"
            ),
            (false, 0) => tr!(
                "{replica} has been out of sync for {time}.",
                "{replica} 已经 {time} 没有同步。"
            ),
            (false, _) => tr!(
                "{replica} is still out of sync after {time}, and has begun {syncs}.",
                "{replica} 在 {time} 内发起了 {syncs}，仍未恢复同步。"
            ),
        })
    }

    /// Names the most frequent cause of full synchronisations.
    fn cause_sentence(&self) -> Option<String> {
        let cause =
            SyncCause::ALL.into_iter().max_by_key(|&cause| self.syncs.count(Some(cause)))?;
        let count = self.syncs.count(Some(cause));
        let syncs = counted(count, "full synchronisation", "次全量同步");
        let why = cause.clause();
        match count {
            0 => None,
            1 if self.syncs.full() == 1 => {
                Some(tr!("A full sync was needed because {why}.", "进行全量同步的原因：{why}。"))
            }
            _ => Some(tr!("{syncs} began because {why}.", "{syncs}的原因：{why}。")),
        }
    }

    fn lag_sentence(&self) -> Option<String> {
        let mut parts = Vec::new();
        // A replica with another history also lacks all earlier writes, which its lag leaves out.
        let is_stranger = |cause| self.syncs.count(Some(cause)) > 0;
        if self.has_notable_lag()
            && !is_stranger(SyncCause::NoHistory)
            && !is_stranger(SyncCause::OtherHistory)
        {
            let time = self.total.lag.readable();
            let size = bytes(self.total.lag_bytes);
            parts.push(tr!(
                "At worst, a replica lacked the last {time} of writes ({size}).",
                "从节点最多落后 {time} 的写入（{size}）。"
            ));
        }
        if self.peak_buffer() >= NOTABLE_BUFFER_BYTES {
            let size = bytes(self.peak_buffer());
            parts.push(tr!("An output buffer reached {size}.", "输出缓冲区最高达到 {size}。"));
        }
        (!parts.is_empty()).then(|| parts.join(&tr!(" ", "")))
    }
}
