//! The classes of facts that matter to someone who follows a run.

use super::sentinel::Kind;
use super::{Event, Fact, HostId, Level};

impl Fact {
    /// Returns whether this is a fault or a command that can begin a failover.
    pub fn is_trouble(&self) -> bool {
        let is_command = matches!(self, Fact::ManualAccepted { .. } | Fact::TakingOver);
        let is_block = matches!(self, Fact::Paused | Fact::Busy { .. } | Fact::LinkCut { .. });
        is_command || self.ends_process() || is_block
    }

    pub fn ends_process(&self) -> bool {
        matches!(self, Fact::Killed | Fact::Crashed | Fact::Exited { .. })
    }

    /// Returns whether this is a fault or its end, or changes who is the master.
    pub fn is_turning_point(&self) -> bool {
        match self {
            Fact::Paused | Fact::Busy { .. } | Fact::Resumed | Fact::ClockJumped { .. } => true,
            Fact::LinkCut { .. } | Fact::LinkHealed { .. } => true,
            Fact::ElectionStarted { .. } | Fact::Promoted { .. } | Fact::Reconfigured { .. } => {
                true
            }
            Fact::Sentinel(told) => {
                matches!(
                    told.event,
                    Kind::TryFailover | Kind::Elected | Kind::Tilt | Kind::TiltOver
                )
            }
            _ => self.ends_process(),
        }
    }

    /// Returns whether this is a turning point, a step of the scenario or a verdict about a node.
    pub fn is_landmark(&self) -> bool {
        match self {
            Fact::Formed | Fact::Begun | Fact::Started { .. } => true,
            Fact::Command { .. } | Fact::Say { .. } => true,
            Fact::FailQuorum { .. } | Fact::StateChanged { .. } => true,
            Fact::Sentinel(told) if matches!(told.event, Kind::Odown | Kind::Switch) => true,
            _ => self.is_turning_point(),
        }
    }

    /// Returns whether a node or a sentinel begins to suspect another: PFAIL or SDOWN.
    pub fn is_suspicion(&self) -> bool {
        match self {
            Fact::Sentinel(told) => told.event == Kind::Sdown,
            _ => matches!(self, Fact::Pfail { .. }),
        }
    }

    /// Returns whether this is one of the main lines of a real server's log. Besides headlines,
    /// these are shutdown requests and role changes, which help if other logs are missing.
    pub fn is_main_log_line(&self) -> bool {
        self.level() == Level::Headline
            || matches!(self, Fact::ShutdownRequested | Fact::RoleSeen { .. })
    }
}

impl Event {
    /// Returns the host that is hit, if this event [is trouble](Fact::is_trouble).
    pub fn troubled_host(&self) -> Option<HostId> {
        match self.fact {
            Fact::LinkCut { from, .. } => Some(from),
            _ => self.fact.is_trouble().then_some(self.host),
        }
    }
}
