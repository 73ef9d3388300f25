//! Why the winner of a cluster's election did not ask for votes sooner.

use crate::account::failovers::FailoverRecord;
use crate::account::failovers::story::{TraceStory, earlier_by, marked_as_failed};
use engine::base::{Dur, SimTime};
use engine::redis::rules::election_retry_ms;
use engine::trace::{Event, Fact, HostId, NodeId};

/// A replica normally learns of FAIL, and then schedules its election, within this time.
const USUAL_DELAY: Dur = Dur::secs(1);

/// The unusual waits of a winner, before the delay that it chose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Delays {
    /// How long it took to learn of FAIL.
    pub late_news: Option<Dur>,
    /// How long it then waited before it scheduled its election. Without `earlier_election`, its
    /// data was too old, which Redis does not log at first.
    ///
    /// redis: cluster.c clusterHandleSlaveFailover, clusterLogCantFailover @7.0.15
    pub held: Option<Dur>,
    /// When it had stood in an election before this failure, if it had to wait because of that.
    pub earlier_election: Option<SimTime>,
}

impl Delays {
    pub(super) fn of(story: TraceStory<'_>, record: &FailoverRecord, victim: NodeId) -> Delays {
        let times = &record.milestones;
        let Some((winner, scheduled)) = record.winner_host().zip(times.scheduled) else {
            return Delays::default();
        };
        let knows = |e: &&Event| e.host == winner && marked_as_failed(&e.fact) == Some(victim);
        let Some(informed) = story.events(record.began(), scheduled).find(knows) else {
            return Delays::default();
        };
        let is_unusual = |time: &Dur| *time > USUAL_DELAY;
        let late_news = times.failed.map(|failed| informed.at.since(failed)).filter(is_unusual);
        let held = Some(scheduled.since(informed.at)).filter(is_unusual);
        let held = held.filter(|_| !has_lost_election(record, scheduled));
        let earlier_election =
            held.and_then(|_| last_election(story, winner, informed.at, scheduled));
        Delays { late_news, held, earlier_election }
    }
}

/// Returns whether a replica asked for votes between FAIL and `until`.
pub(super) fn has_lost_election(record: &FailoverRecord, until: SimTime) -> bool {
    let mut starts = record.contest().iter().map(|attempt| attempt.began);
    starts.any(|start| record.milestones.failed <= Some(start) && start < until)
}

/// Returns a replica's last election before `informed`, if that could block it until `scheduled`.
fn last_election(
    story: TraceStory<'_>,
    replica: HostId,
    informed: SimTime,
    scheduled: SimTime,
) -> Option<SimTime> {
    let pause = Dur::ms(election_retry_ms(story.node_timeout(replica, scheduled)));
    let is_own = |e: &&Event| {
        let is_election =
            matches!(e.fact, Fact::ElectionScheduled { .. } | Fact::ElectionStarted { .. });
        is_election && e.host == replica
    };
    let from = earlier_by(scheduled, pause + pause);
    Some(story.without_peer_reports().events(from, informed).rfind(is_own)?.at)
}
