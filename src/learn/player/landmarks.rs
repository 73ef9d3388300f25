//! The events by which a user follows a run.

use engine::trace::{Fact, sentinel::Kind as Sentinel};

/// Returns whether an event is a landmark: a key event for following the run.
pub fn is_landmark(fact: &Fact) -> bool {
    is_failure(fact)
        || is_election(fact)
        || matches!(
            fact,
            Fact::Formed
                | Fact::Begun
                | Fact::Started { .. }
                | Fact::Resumed
                | Fact::LinkHealed { .. }
                | Fact::Command { .. }
                | Fact::Say { .. }
                | Fact::StateChanged { .. }
        )
}

/// Whether an event is a fault or its end, or changes who is the master.
pub(super) fn is_turning_point(fact: &Fact) -> bool {
    is_fault(fact)
        || is_election(fact)
        || matches!(fact, Fact::Resumed | Fact::LinkHealed { .. } | Fact::Reconfigured { .. })
        || is_sentinel_event(fact, &[Sentinel::Tilt, Sentinel::TiltOver])
}

fn is_fault(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Killed
            | Fact::Exited { .. }
            | Fact::Crashed
            | Fact::Paused
            | Fact::Busy { .. }
            | Fact::LinkCut { .. }
            | Fact::ClockJumped { .. }
    )
}

/// Returns whether an event is a fault, a detected failure or an election.
pub(crate) fn is_failure(fact: &Fact) -> bool {
    is_fault(fact)
        || matches!(fact, Fact::FailQuorum { .. } | Fact::ElectionStarted { .. })
        || matches!(fact, Fact::ElectionWon { .. } | Fact::Promoted { .. })
        || is_sentinel_event(fact, &[Sentinel::Odown, Sentinel::Switch])
}

/// Whether an event is an election or its result.
pub(crate) fn is_election(fact: &Fact) -> bool {
    matches!(fact, Fact::ElectionStarted { .. } | Fact::ElectionWon { .. } | Fact::Promoted { .. })
        || is_sentinel_event(fact, &[Sentinel::TryFailover, Sentinel::Elected])
}

fn is_sentinel_event(fact: &Fact, kinds: &[Sentinel]) -> bool {
    matches!(fact, Fact::Sentinel(told) if kinds.contains(&told.event))
}
