//! Finds masters that went down without being replaced, because they came back or the run ended
//! first.

use super::FailoverRecord;
use super::story::TraceStory;
use engine::base::{Id as _, SimTime};
use engine::trace::{Fact, HostId};

/// A period during which a master's process was not running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Absence {
    pub host: HostId,
    pub from: SimTime,
    /// When the process restarted. `None` if it was still down when the run ended.
    pub to: Option<SimTime>,
}

/// Returns the periods during which masters were down, in chronological order, except those that
/// belong to one of the `won` failovers.
pub(super) fn absences(story: TraceStory<'_>, won: &[&FailoverRecord]) -> Vec<Absence> {
    let mut out: Vec<Absence> = Vec::new();
    for e in story.events(story.time_zero(), story.end()) {
        let away = out.iter_mut().find(|a| a.host == e.host && a.to.is_none());
        match (&e.fact, away) {
            (Fact::Started { .. }, Some(away)) => away.to = Some(e.at),
            (Fact::Killed | Fact::Crashed | Fact::Exited { .. }, None)
                if is_master(story, e.host, e.at) =>
            {
                out.push(Absence { host: e.host, from: e.at, to: None });
            }
            _ => {}
        }
    }
    out.retain(|away| !won.iter().any(|failover| covers(failover, away)));
    out
}

fn is_master(story: TraceStory<'_>, host: HostId, at: SimTime) -> bool {
    match story.plan.nodes.get(host.index()) {
        Some(node) if node.conf.cluster_enabled => story.is_master(host, at),
        Some(node) => node.sentinel.is_none() && node.conf.replicaof.is_none(),
        None => false,
    }
}

/// Returns whether the failover began before the master was back.
fn covers(failover: &FailoverRecord, away: &Absence) -> bool {
    // Outside a cluster, a master that was replaced before the absence still counts as one.
    let is_earlier = failover.cluster().is_some() && failover.milestones.promoted < Some(away.from);
    failover.is_about(away.host) && !is_earlier && away.to.is_none_or(|to| failover.began() <= to)
}
