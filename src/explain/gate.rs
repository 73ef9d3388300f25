//! The gates that a failover has to pass, in a cluster and with sentinels alike.

use crate::base::{Localized, localized, tr};

/// An outage lasts for as long as one of these stays closed. They open in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Gate {
    /// Somebody notices that the master does not reply.
    Suspicion,
    /// Enough masters or sentinels agree.
    Agreement,
    /// A replica is fit to take over.
    Candidate,
    /// The replica, or the leading sentinel, gets a majority.
    Votes,
    /// The replica becomes a master.
    Promotion,
    /// Clients find the master, and it accepts their writes.
    Clients,
}

impl Gate {
    /// Says that this gate is closed, and quotes the line of a process that shows it.
    pub fn cite(self, witness: &str, line: &str) -> String {
        let gate = self.name();
        tr!(
            "first closed gate: {gate} ({witness} says `{line}`)",
            "卡在“{gate}”这一关（{witness} 的原话：`{line}`）"
        )
    }

    pub fn name(self) -> Localized {
        match self {
            Gate::Suspicion => localized("suspicion", "怀疑"),
            Gate::Agreement => localized("agreement", "达成一致"),
            Gate::Candidate => localized("candidate", "候选者"),
            Gate::Votes => localized("votes", "选票"),
            Gate::Promotion => localized("promotion", "提升"),
            Gate::Clients => localized("clients", "客户端"),
        }
    }
}
