//! What the logs say about one outage: the milestones that runs have too, and what is uncertain.

use std::collections::BTreeMap;

use super::LogPeriod;
use super::outage::{Sign, UNKNOWN};
use super::periods::{Period, PeriodEnd};
use analysis::Recap;
use engine::base::{Dur, SimTime, tr};
use engine::trace::phase::Milestones;
use support::Order as _;

/// A failover, a failed attempt, or another outage. All times, including those of the milestones,
/// are log timestamps in microseconds.
#[derive(Clone, Debug, Default)]
pub struct Incident {
    pub recap: Recap,
    /// Whether the logs show which master failed.
    pub is_master_known: bool,
    /// A heading for an outage that is not the failure of one master.
    pub title: Option<String>,
    /// The master and its successor by their addresses, where `recap` names them after their logs.
    pub addressed_master: Option<String>,
    pub addressed_successor: Option<String>,
    /// The evidence for the beginning.
    pub sign: Option<Sign>,
    /// In a cluster, when the master must have been down already, to be marked FAIL when it was.
    pub down_by: Option<u64>,
    /// When the shard was served again, by a new master or by the old one. For Sentinel, when the
    /// sentinels announced the new master.
    pub ended: Option<u64>,
    /// If the outage went on after the last milestone, the last time at which it was seen.
    pub lasted_until: Option<u64>,
    pub remarks: Vec<String>,
    /// The remark on what went down with the master.
    pub companions: Option<String>,
    /// If the outage is not over, the command that settles it, and a warning.
    pub advice: Vec<String>,
    pub option: Option<FailoverOption>,
    /// Whether the master may have been replaced, by a node without a log or after the logs end.
    pub is_undecided: bool,
    /// Whether the verdict has it too, as a problem.
    pub is_data_loss: bool,
    /// The outage whose end it tells.
    pub period: Option<Period>,
}

/// An option of CLUSTER FAILOVER.
#[derive(Clone, Copy, Debug)]
pub enum FailoverOption {
    Force,
    Takeover,
}

impl FailoverOption {
    pub fn word(self) -> &'static str {
        match self {
            FailoverOption::Force => "FORCE",
            FailoverOption::Takeover => "TAKEOVER",
        }
    }
}

impl Incident {
    pub(super) fn new(master: Option<String>, began: Option<(u64, Sign)>) -> Incident {
        let mut incident = Incident { is_master_known: master.is_some(), ..Incident::default() };
        incident.recap.master = master.unwrap_or_else(|| tr!("{UNKNOWN}", "某个身份不明的主节点"));
        incident.recap.milestones.began = began.map(|(at, _)| SimTime(at));
        incident.sign = began.map(|(_, sign)| sign);
        incident
    }

    pub fn began(&self) -> Option<(u64, Sign)> {
        self.recap.milestones.began.map(|at| at.0).zip(self.sign)
    }

    pub fn is_over(&self) -> bool {
        self.recap.successor.is_some() || self.ended.is_some()
    }

    /// Returns the first and the last known time of the outage.
    pub fn span(&self) -> (u64, u64) {
        (self.first_time(), self.last_time())
    }

    pub(super) fn time_span(&self) -> LogPeriod {
        LogPeriod { first: self.first_time(), last: self.last_time() }
    }

    /// Returns the time in which the logs prove the outage. An estimated beginning is left out.
    pub(super) fn proven_span(&self) -> LogPeriod {
        if let Some(period) = self.ended_by_return() {
            return period.span();
        }
        let mut span = self.time_span();
        if self.sign.is_some_and(Sign::is_estimate) {
            span.first = self.noticed().unwrap_or(span.first);
        }
        let Some(period) = &self.period else { return span };
        LogPeriod { first: span.first.min(period.from), last: span.last.max(period.to) }
    }

    /// Returns when a log first shows a doubt about the master.
    pub(super) fn noticed(&self) -> Option<u64> {
        let milestones = &self.recap.milestones;
        milestones.suspected.or(milestones.failed).map(|at| at.0)
    }

    /// Returns the master's name, without the group in `GROUP (NAME)`.
    pub fn server(&self) -> &str {
        let master = &self.recap.master;
        master.split_once('(').map_or(master, |(_, at)| at.trim_end_matches(')'))
    }

    pub fn is_outage(&self) -> bool {
        let milestones = &self.recap.milestones;
        self.period.is_some() || milestones.failed.is_some() && !milestones.is_manual
    }

    pub(super) fn first_time(&self) -> u64 {
        match self.recap.milestones.began {
            Some(SimTime(began)) => began,
            None => self.known_times().min().unwrap_or(0),
        }
    }

    pub(super) fn last_time(&self) -> u64 {
        self.known_times().max().unwrap_or(0)
    }

    fn known_times(&self) -> impl Iterator<Item = u64> {
        milestone_times(&self.recap.milestones).chain(self.lasted_until)
    }

    /// Returns how long the outage was. `None` if the logs lack its beginning or its end.
    pub fn length(&self) -> Option<Dur> {
        let (first, last) = self.span();
        (self.is_over() && self.sign.is_some() && !self.is_data_loss).then(|| Dur(last - first))
    }

    /// Returns its outage, if that has ended without a failover.
    pub fn ended_by_return(&self) -> Option<&Period> {
        self.period.as_ref().filter(|period| period.end == Some(PeriodEnd::Return))
    }
}

/// Counts the stretches without writes. Masters that are down at the same time make one.
pub fn count_outages(incidents: &[Incident]) -> usize {
    let mut spans = Vec::new();
    for incident in incidents.iter().filter(|incident| incident.is_outage()) {
        let span = incident.proven_span();
        spans.push(LogPeriod {
            first: span.first.min(incident.down_by.unwrap_or(u64::MAX)),
            ..span
        });
    }
    spans.order_by_key(|span| span.first);
    let mut count = 0;
    let mut until = None;
    for span in spans {
        count += usize::from(until.is_none_or(|until| span.first > until));
        until = until.max(Some(span.last));
    }
    count
}

/// Joins the incidents that tell of the same failure of one master, as different processes saw it.
pub(super) fn join_repeated(incidents: Vec<Incident>) -> Vec<Incident> {
    let is_failure =
        |it: &Incident| it.is_master_known && !it.is_data_loss && !it.recap.milestones.is_manual;
    // A failover tells the most, and then an outage that goes on.
    let weight = |it: &Incident| (it.recap.successor.is_some(), !it.is_over());
    let mut joined: Vec<Incident> = Vec::new();
    for mut incident in incidents {
        let earlier = joined.iter_mut().rfind(|it| it.recap.master == incident.recap.master);
        let Some(earlier) = earlier.filter(|it| {
            is_failure(it)
                && is_failure(&incident)
                && (it.recap.successor.is_none() || incident.recap.successor.is_none())
                && incident.proven_span().first < it.proven_span().last
        }) else {
            joined.push(incident);
            continue;
        };
        if weight(&incident) > weight(earlier) {
            std::mem::swap(earlier, &mut incident);
        } else {
            incident.remarks.retain(|remark| !earlier.remarks.contains(remark));
            earlier.remarks.extend(incident.remarks);
        }
    }
    joined
}

/// Returns the times of the milestones up to the end of an outage.
pub(super) fn milestone_times(reached: &Milestones) -> impl Iterator<Item = u64> + Clone {
    let milestones = [
        reached.began,
        reached.suspected,
        reached.failed,
        reached.asked,
        reached.elected,
        reached.selected,
        reached.instructed,
        reached.promoted,
        reached.writable,
    ];
    milestones.into_iter().flatten().map(|at| at.0)
}

/// Returns the last incident of each master, if the logs show no end to it.
pub fn unresolved(incidents: &[Incident]) -> Vec<usize> {
    let mut last = BTreeMap::new();
    for (i, incident) in incidents.iter().enumerate() {
        last.insert((&incident.recap.master, &incident.title), i);
    }
    let mut open: Vec<usize> = last.into_values().filter(|&i| !incidents[i].is_over()).collect();
    open.sort_unstable();
    open
}
