//! The state that a procedure has to reach, and the check of a rehearsal against it.

use std::collections::BTreeSet;

use analysis::Condition;
use engine::redis::repl::LinkState;
use engine::trace::HostId;
use engine::world::World;

#[derive(Default)]
pub(super) struct IntendedState {
    /// The masters that serve keys.
    pub masters: Vec<HostId>,
    /// Each running replica, with its master.
    pub replicas: Vec<(HostId, HostId)>,
    pub signs: Vec<Condition>,
    /// The running sentinels.
    pub sentinels: Vec<IntendedSentinel>,
}

pub(super) struct IntendedSentinel {
    pub host: HostId,
    pub quorum: usize,
    /// The most sentinels that it may know, including itself.
    pub max_known: usize,
}

impl IntendedState {
    /// `written` are the keys that must all have survived.
    pub fn is_reached(&self, w: &World, written: &BTreeSet<Vec<u8>>) -> bool {
        let kept: BTreeSet<Vec<u8>> =
            self.masters.iter().flat_map(|&node| keys_of(w, node)).collect();
        serving_masters(w) == self.masters
            && kept == *written
            && self.replicas.iter().all(|&(replica, master)| follows(w, replica, master))
            && self.sentinels.iter().all(|sentinel| sentinel.is_reached(w))
            && self.signs.iter().all(|sign| sign.holds_in(w))
    }
}

impl IntendedSentinel {
    fn is_reached(&self, w: &World) -> bool {
        let Some(sentinel) = w.sentinel(self.host) else { return false };
        let Some(&first) = sentinel.group_order.first() else { return false };
        let group = &sentinel.groups[first];
        group.quorum == self.quorum as i64 && group.sentinels.len() < self.max_known
    }
}

/// Returns the running masters, except those of a cluster that have no slots.
pub(super) fn serving_masters(w: &World) -> Vec<HostId> {
    let has_slots = |node: HostId| w.claimed(node).is_some_and(|slots| !slots.is_empty());
    let masters = w.servers().filter(|(_, server)| !server.repl.is_replica());
    masters.map(|(node, _)| node).filter(|&node| !w.is_cluster() || has_slots(node)).collect()
}

fn keys_of(w: &World, node: HostId) -> BTreeSet<Vec<u8>> {
    let keys = w.server(node).into_iter().flat_map(|server| server.db.iter());
    keys.map(|(key, _)| key.to_vec()).collect()
}

/// Returns whether a replica is connected to this master, and has the same keys.
fn follows(w: &World, replica: HostId, master: HostId) -> bool {
    let is_connected = w.server(replica).zip(w.server(master)).is_some_and(|(replica, master)| {
        replica.repl.state == LinkState::Connected && replica.repl.replid == master.repl.replid
    });
    is_connected && keys_of(w, replica) == keys_of(w, master)
}
