//! The events by which a user follows a run.

use engine::trace::{Fact, sentinel::Kind as Sentinel};

/// Whether an event is a fault or its end, or changes who is the master.
pub(crate) fn is_turning_point(fact: &Fact) -> bool {
    match fact {
        Fact::Killed | Fact::Exited { .. } | Fact::Crashed | Fact::ClockJumped { .. } => true,
        Fact::Paused | Fact::Busy { .. } | Fact::Resumed => true,
        Fact::LinkCut { .. } | Fact::LinkHealed { .. } => true,
        Fact::ElectionStarted { .. } | Fact::Promoted { .. } | Fact::Reconfigured { .. } => true,
        Fact::Sentinel(told) => matches!(
            told.event,
            Sentinel::TryFailover | Sentinel::Elected | Sentinel::Tilt | Sentinel::TiltOver
        ),
        _ => false,
    }
}

/// Whether an event is a turning point, a step of the scenario or a verdict about a node.
pub(crate) fn is_landmark(fact: &Fact) -> bool {
    match fact {
        Fact::Formed | Fact::Begun | Fact::Started { .. } => true,
        Fact::Command { .. } | Fact::Say { .. } => true,
        Fact::FailQuorum { .. } | Fact::StateChanged { .. } => true,
        Fact::Sentinel(told) if matches!(told.event, Sentinel::Odown | Sentinel::Switch) => true,
        _ => is_turning_point(fact),
    }
}
