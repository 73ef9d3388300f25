//! When a deployment was last disturbed. Many invariants only apply some time after that.

use std::collections::BTreeMap;

use crate::base::{Dur, SimTime};
use crate::trace::{Event, Fact, HostId};

#[derive(Clone, Debug, Default)]
pub(super) struct FaultTimes {
    /// The latest fault, repair or command.
    pub last: SimTime,
    /// The time of each host's last fault. Resuming a process or healing a link also counts as a
    /// fault.
    pub by_host: BTreeMap<HostId, SimTime>,
    /// The time by which all busy processes will be idle again.
    pub busy_until: SimTime,
    /// The time by which every clock that was set back has caught up with its earlier reading.
    pub clocks_caught_up_at: SimTime,
}

impl FaultTimes {
    pub fn watch(&mut self, e: &Event) {
        match e.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::Paused | Fact::Resumed => {
                self.by_host.insert(e.host, e.at);
            }
            Fact::Busy { time, .. } => {
                self.by_host.insert(e.host, e.at);
                self.busy_until = self.busy_until.max(e.at + time);
            }
            Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } => {
                self.by_host.extend([(from, e.at), (to, e.at)]);
            }
            Fact::ClockJumped { by_ms } => {
                let set_back = Dur::ms(by_ms.min(0).unsigned_abs());
                self.clocks_caught_up_at = self.clocks_caught_up_at.max(e.at + set_back);
            }
            Fact::Started { .. } | Fact::Ready { .. } | Fact::Command { .. } => {}
            _ => return,
        }
        self.last = e.at;
    }
}
