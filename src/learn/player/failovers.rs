//! The failovers that the stage draws. Their records come from the account, so every screen and
//! report has the same numbers.

use analysis::{EventKind, FailoverRecord};
use engine::base::{Localized, SimTime, localized};
use engine::service::Outage;
use engine::trace::HostId;
use engine::trace::phase::{Milestones, Phase, PhaseTime};

/// Returns the time of the first suspicion and of the first verdict. In a failover by command,
/// these are no milestones.
pub(crate) fn detection_times(record: &FailoverRecord) -> [Option<SimTime>; 2] {
    if record.milestones.is_manual {
        let suspected = record.first_time(|kind| kind == EventKind::Suspects);
        [suspected, record.first_time(EventKind::is_verdict)]
    } else {
        [record.milestones.suspected, record.milestones.failed]
    }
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
