//! The failovers that the stage draws.
//!
//! The lanes follow a failover while it is under way. Once a replica has been promoted, its
//! milestones come from `explain`, so that every screen and report has the same numbers. The
//! outage that it explains comes from the [`Availability`].

use crate::analysis::explain::RunningPromotions;
use engine::base::{Localized, SimTime, localized};
use engine::service::{Availability, Outage};
use engine::trace::phase::{Milestones, Phase, PhaseTime};
use engine::trace::{Event, Fact, HostId, sentinel::Kind};
use engine::world::probe::lanes::{LaneFailover, Lanes};
use engine::world::time_travel::Timeline;

/// With more nodes, explaining a mass failure would stall the screen.
const MAX_NODES: usize = 200;

/// Feeds the new events of a run into its lanes.
pub(crate) fn update_lanes(
    lanes: &mut Lanes,
    promotions: &mut RunningPromotions,
    timeline: &Timeline,
) {
    let record = timeline.record();
    let news = record.get(lanes.done()..).unwrap_or_default();
    lanes.read(record, timeline.names());
    if lanes.lanes.len() > MAX_NODES || !news.iter().any(|event| ends_a_phase(lanes, event)) {
        return;
    }
    promotions.update(timeline.recorded_trace(), timeline.names(), &timeline.world().plan);
    for recap in promotions.all() {
        let winner = recap.successor.as_ref().and_then(|name| timeline.world().host(name));
        let is_it = |failover: &&mut LaneFailover| {
            failover.winner == winner && failover.milestones.promoted == recap.milestones.promoted
        };
        let Some(failover) = lanes.failovers.iter_mut().find(is_it) else { continue };
        let seen = failover.milestones;
        failover.milestones = recap.milestones;
        // Only a client's write is drawn as the first write.
        if recap.client.is_none() {
            failover.milestones.writable = None;
        }
        // A replay shows the detection while the command is still to come.
        if recap.milestones.is_manual {
            failover.milestones.suspected = seen.suspected;
            failover.milestones.failed = seen.failed;
        }
    }
}

/// Returns whether an event may be a promotion, or the first write that follows one.
fn ends_a_phase(lanes: &Lanes, event: &Event) -> bool {
    match &event.fact {
        Fact::Promoted { .. } => true,
        Fact::Sentinel(told) => told.event == Kind::Promoted,
        Fact::WriteAccepted { .. } => {
            lanes.failovers.iter().any(|failover| failover.winner == Some(event.host))
        }
        _ => false,
    }
}

/// Returns the outage that the replacement of `victim` explains. `None` before the promotion.
pub(crate) fn outage_of<'a>(
    availability: &'a Availability,
    victim: HostId,
    milestones: &Milestones,
) -> Option<&'a Outage> {
    let promoted = milestones.promoted?;
    availability.outage_of(victim, milestones.outage_start().unwrap_or(promoted), promoted)
}

/// Returns when a master that is absent at `at` became so. It may have hung before it was killed.
pub(crate) fn absent_since(outage: &Outage, master: HostId, at: SimTime) -> SimTime {
    let mut since = at;
    for (cause, span) in outage.causes.iter().rev() {
        if cause.master == master && cause.reason.is_absence() && span.to >= since {
            since = since.min(span.from);
        }
    }
    since
}

/// Returns the phases up to the promotion for a picture, which has no room for all names. The steps
/// of a hand-over are drawn as one phase, and so are those of a sentinel after its election.
pub(crate) fn drawn_phases(milestones: &Milestones) -> Vec<PhaseTime> {
    let mut drawn: Vec<PhaseTime> = Vec::new();
    for time in milestones.outage_phases() {
        let phase = match time.phase {
            Phase::FirstWrite => continue,
            Phase::Request | Phase::Offset | Phase::CatchUp => Phase::Start,
            Phase::Selection | Phase::Instruction => Phase::Promotion,
            Phase::Detection => Phase::Agreement,
            Phase::Unknown if milestones.asked < Some(time.to) => Phase::Votes,
            Phase::Unknown => Phase::Silence,
            phase => phase,
        };
        // After SENTINEL FAILOVER, the sentinel makes itself the leader, and asks nobody.
        let is_self_appointed = milestones.by_sentinels && milestones.is_manual;
        let phase = if phase == Phase::Votes && is_self_appointed { Phase::Start } else { phase };
        match drawn.last_mut() {
            Some(last) if last.phase == phase => last.to = time.to,
            _ => drawn.push(PhaseTime { phase, ..time }),
        }
    }
    drawn
}

/// Returns the label of one of the [`drawn_phases`].
pub(crate) fn label(phase: Phase, by_sentinels: bool) -> Localized {
    let is_hand_over = phase == Phase::Start && !by_sentinels;
    if is_hand_over { localized("hand-over", "交接") } else { phase.name() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Dur;
    use engine::trace::Level;
    use engine::world::World;

    const CLUSTER: &str = r#"
        title = "t"
        [cluster]
        form = "settled"
        config.cluster-node-timeout = 1000
    "#;
    const SENTINELS: &str = r#"
        title = "t"
        [replication]
        replicas = 2
        [sentinel]
        down-after-milliseconds = 1000
    "#;
    const PAUSES: &str = r#"
        [[step]]
        at = "1s"
        do.pause = "any master"
        for = "4s"
        times = 10
        every = "30s"
    "#;

    #[test]
    fn reading_in_parts_finds_the_same_as_reading_at_once() {
        for deployment in [CLUSTER, SENTINELS] {
            let text = format!("{deployment}{PAUSES}");
            let plan = crate::scenario::parse("t", &text, "".as_ref()).expect("a scenario").plan;
            let mut w = World::new(plan, 1, Level::Notice);
            let mut in_parts = RunningPromotions::default();
            for _ in 0..300 {
                w.run_for(Dur::secs(1));
                in_parts.update(&w.trace, &w.names, &w.plan);
            }
            let mut at_once = RunningPromotions::default();
            at_once.update(&w.trace, &w.names, &w.plan);
            assert!(at_once.all().len() > w.plan.nodes.len() + 1, "{deployment}");
            assert_eq!(format!("{:?}", in_parts.all()), format!("{:?}", at_once.all()));
        }
    }
}
