//! The gates that a failover has to pass, in a cluster and with sentinels alike.

use crate::base::{Localized, localized};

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
