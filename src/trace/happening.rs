//! The event names that scenarios use in expectations and steps. Each name matches one kind of fact
//! in the trace.

use std::fmt;

use super::sentinel::{Kind, Place, SentinelEvent};
use super::{EpochCause, Fact, HostId};

/// A kind of event.
pub struct Happening {
    pub name: &'static str,
    /// A sentence that describes the event. `on` is the node where it happened, and `about` the
    /// other node involved.
    pub doc: &'static str,
    /// Whether the event involves another node, which `about` can name.
    pub(crate) has_subject: bool,
    pub(crate) read: fn(&Fact) -> Option<About>,
}

/// The node, host or instance that a fact is about, besides the host that recorded it.
pub(crate) enum About {
    Nobody,
    Node(crate::trace::NodeId),
    Host(HostId),
    /// The instance at this address.
    Address(Place),
}

use About::{Address, Host, Nobody, Node};

/// Returns the instance that a sentinel event is about.
fn watched(e: &SentinelEvent) -> About {
    e.about.as_ref().map_or(Nobody, |about| Address(about.at))
}

macro_rules! happenings {
    ($($name:literal, $doc:literal, $pattern:pat $(if $only:expr)? => $about:expr;)*) => {
        &[$(Happening {
            name: $name,
            doc: $doc,
            has_subject: !matches!(stringify!($about).as_bytes(), b"Nobody"),
            read: |fact| match fact { $pattern $(if $only)? => Some($about), _ => None },
        },)*]
    };
}

/// All event names accepted by `after`, `expect.happened` and `expect.order`.
pub const HAPPENINGS: &[Happening] = happenings! {
    "killed", "The process was killed (kill -9).", Fact::Killed => Nobody;
    "crashed", "The machine lost power.", Fact::Crashed => Nobody;
    "exited", "The process exited by itself.", Fact::Exited { .. } => Nobody;
    "ready", "The process is up and accepts connections.", Fact::Ready { .. } => Nobody;
    "paused", "The process was stopped (SIGSTOP).", Fact::Paused => Nobody;
    "busy", "One long task blocks the event loop of `on`.", Fact::Busy { .. } => Nobody;
    "resumed", "The process runs again (SIGCONT).", Fact::Resumed => Nobody;
    "pfail", "`on` suspects `about`, which did not reply within cluster-node-timeout.", Fact::Pfail { node } => Node(*node);
    "pfail-cleared", "`on` no longer suspects `about`.", Fact::PfailCleared { node } => Node(*node);
    "report", "`on` heard that another master suspects `about`.", Fact::Reported { node, .. } => Node(*node);
    "fail", "`on` marks `about` as FAIL because a majority agrees.", Fact::FailQuorum { node, .. } => Node(*node);
    "fail-heard", "`on` marks `about` as FAIL because another node said so.", Fact::FailMessage { node, .. } => Node(*node);
    "fail-cleared", "`on` removes the FAIL flag of `about`.", Fact::FailCleared { node, .. } => Node(*node);
    "state-ok", "`on` reports cluster_state:ok.", Fact::StateChanged { ok: true } => Nobody;
    "state-fail", "`on` reports cluster_state:fail.", Fact::StateChanged { ok: false } => Nobody;
    "election-scheduled", "The replica `on` schedules an election.", Fact::ElectionScheduled { .. } => Nobody;
    "election-started", "The replica `on` asks for votes.", Fact::ElectionStarted { .. } => Nobody;
    "vote-granted", "The master `on` votes for `about`.", Fact::VoteGranted { to, .. } => Node(*to);
    "vote-denied", "The master `on` refuses its vote to `about`.", Fact::VoteDenied { to, .. } => Node(*to);
    "election-won", "The replica `on` has a majority of the votes.", Fact::ElectionWon { .. } => Nobody;
    "cannot-fail-over", "The replica `on` logs why it cannot fail over.", Fact::CantFailover { .. } => Nobody;
    "promoted", "`on` became a master and took the slots of `about`.", Fact::Promoted { from } => Node(*from);
    "reconfigured", "`on` became a replica of `about`, which now serves its slots.",
        Fact::Reconfigured { master } => Node(*master);
    "migrating", "The replica `on` moves to `about`, a master without replicas.",
        Fact::MigratingTo { master } => Node(*master);
    "move-copies", "`on` starts an atomic slot migration and copies the keys to `about`.",
        Fact::SlotMoveCopies { to, .. } => Node(*to);
    "move-pauses", "`on` pauses writes until `about` owns these slots.", Fact::SlotMovePauses { to } => Node(*to);
    "move-taken", "`on` has all keys and takes the slots from `about`.",
        Fact::SlotMoveTaken { from, .. } => Node(*from);
    "move-done", "`on` learns that `about` owns the slots, and accepts writes again.", Fact::SlotMoveDone { to, .. } => Node(*to);
    "move-failed", "`on` aborts an atomic slot migration.", Fact::SlotMoveFailed { .. } => Nobody;
    "epoch-taken", "`on` took a new configEpoch without a vote: for a slot, after a collision, or by CLUSTER BUMPEPOCH.",
        Fact::EpochSet { cause: EpochCause::Bump | EpochCause::Import { .. } | EpochCause::Collision { .. }, .. } => Nobody;
    "epoch-collision", "`on` and `about` had the same configEpoch; `on` took a new one.",
        Fact::EpochSet { cause: EpochCause::Collision { with }, .. } => Node(*with);
    "handshake", "`on` starts a handshake with another node.", Fact::HandshakeStarted { .. } => Nobody;
    "discovered", "`on` learns of the node `about` through gossip.", Fact::NodeDiscovered { node, .. } => Node(*node);
    "forgotten", "`on` removes `about` from its table.", Fact::NodeForgotten { node } => Node(*node);
    "master-link-lost", "The replica `on` lost the connection to its master.", Fact::MasterLinkLost => Nobody;
    "full-resync", "The replica `on` starts a full synchronisation.", Fact::FullResync { .. } => Nobody;
    "partial-resync", "The replica `on` starts a partial synchronisation.", Fact::PartialResync { .. } => Nobody;
    "write-accepted", "`on` accepts a client's writes (again), seen from the node or from the client `about`.",
        Fact::WriteAccepted { by, .. } => Host(*by);
    "write-refused", "`on` starts to refuse a client's writes, seen from the node or from the client `about`.",
        Fact::WriteRefused { by, .. } => Host(*by);
    "+sdown", "The sentinel `on` considers an instance down.", Fact::Sentinel(e) if e.event == Kind::Sdown => watched(e);
    "-sdown", "The sentinel `on` considers an instance up again.", Fact::Sentinel(e) if e.event == Kind::SdownCleared => watched(e);
    "+odown", "Enough sentinels agree that the master is down.", Fact::Sentinel(e) if e.event == Kind::Odown => watched(e);
    "-odown", "Not enough sentinels agree any more that the master is down.", Fact::Sentinel(e) if e.event == Kind::OdownCleared => watched(e);
    "+try-failover", "The sentinel `on` starts a failover.", Fact::Sentinel(e) if e.event == Kind::TryFailover => watched(e);
    "+vote-for-leader", "The sentinel `on` votes.", Fact::Sentinel(e) if e.event == Kind::Vote => watched(e);
    "+elected-leader", "The sentinel `on` has a majority of the votes.", Fact::Sentinel(e) if e.event == Kind::Elected => watched(e);
    "+selected-slave", "The replica `about` was selected as the new master.", Fact::Sentinel(e) if e.event == Kind::Selected => watched(e);
    "+promoted-slave", "The replica `about` reports that it is a master.", Fact::Sentinel(e) if e.event == Kind::Promoted => watched(e);
    "+slave-reconf-sent", "The replica `about` is told to follow the new master.", Fact::Sentinel(e) if e.event == Kind::ReconfSent => watched(e);
    "+slave-reconf-done", "The replica `about` is in sync with the new master.", Fact::Sentinel(e) if e.event == Kind::ReconfDone => watched(e);
    "+failover-end", "The failover is over.", Fact::Sentinel(e) if e.event == Kind::End => watched(e);
    "+failover-end-for-timeout", "The failover ended because it took too long.", Fact::Sentinel(e) if e.event == Kind::EndForTimeout => watched(e);
    "+switch-master", "The sentinel `on` switched to the new master.", Fact::Sentinel(e) if e.event == Kind::Switch => watched(e);
    "+convert-to-slave", "`about` is made a replica.", Fact::Sentinel(e) if e.event == Kind::ConvertToSlave => watched(e);
    "+fix-slave-config", "`about` is made to follow the right master.", Fact::Sentinel(e) if e.event == Kind::FixSlaveConfig => watched(e);
    "+reboot", "`about` was restarted.", Fact::Sentinel(e) if e.event == Kind::Reboot => watched(e);
    "+reset-master", "SENTINEL RESET.", Fact::Sentinel(e) if e.event == Kind::Reset => watched(e);
    "+tilt", "The sentinel `on` distrusts its clock and stops acting.", Fact::Sentinel(e) if e.event == Kind::Tilt => watched(e);
    "-tilt", "The sentinel `on` acts again after TILT.", Fact::Sentinel(e) if e.event == Kind::TiltOver => watched(e);
    "-failover-abort-not-elected", "No sentinel was elected in time.", Fact::Sentinel(e) if e.event == Kind::AbortNotElected => watched(e);
    "-failover-abort-no-good-slave", "No replica was suitable.", Fact::Sentinel(e) if e.event == Kind::AbortNoGoodSlave => watched(e);
    "-failover-abort-slave-timeout", "The replica was not promoted in time.", Fact::Sentinel(e) if e.event == Kind::AbortSlaveTimeout => watched(e);
    "-failover-abort-master-timeout", "The master could not be asked in time to hand over.", Fact::Sentinel(e) if e.event == Kind::AbortMasterTimeout => watched(e);
    "file-copied", "An operator copied a file.", Fact::FileCopied { found: true, to, .. } if !to.is_empty() => Nobody;
    "file-missing", "The file that an operator wanted to copy does not exist.",
        Fact::FileCopied { found: false, .. } => Nobody;
    "clock-jumped", "The clock of `on` was set.", Fact::ClockJumped { .. } => Nobody;
};

/// Finds a kind of event by name.
pub fn happening(name: &str) -> Option<&'static Happening> {
    HAPPENINGS.iter().find(|h| h.name == name)
}

/// Matches events of one kind, optionally restricted to those on a given node or about a given
/// node.
#[derive(Clone, PartialEq, Eq)]
pub struct Pattern {
    name: &'static str,
    pub on: Option<String>,
    pub about: Option<String>,
}

impl Pattern {
    pub fn new(what: &'static Happening, on: Option<String>, about: Option<String>) -> Pattern {
        Pattern { name: what.name, on, about }
    }

    pub fn name(&self) -> &'static str {
        self.name
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)?;
        if let Some(on) = &self.on {
            write!(f, " on {on}")?;
        }
        if let Some(about) = &self.about {
            write!(f, " about {about}")?;
        }
        Ok(())
    }
}
impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_match_their_fact() {
        for (i, h) in HAPPENINGS.iter().enumerate() {
            assert!(HAPPENINGS[..i].iter().all(|other| other.name != h.name), "{}", h.name);
            assert!(h.doc.ends_with('.'), "{}", h.name);
        }
        let of = |fact: &Fact| -> Vec<&str> {
            HAPPENINGS.iter().filter(|h| (h.read)(fact).is_some()).map(|h| h.name).collect()
        };
        assert_eq!(of(&Fact::Killed), ["killed"]);
        assert_eq!(of(&Fact::StateChanged { ok: false }), ["state-fail"]);
        assert_eq!(of(&Fact::ReplicaDelayed), [""; 0]);
    }
}
