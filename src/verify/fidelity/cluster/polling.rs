//! How the recorder waits for the cluster. All times are wall-clock times in ms.

use super::timing::{REQUEST, REQUEST_AFTER_SLEEP, VIEW};
use super::{Recorder, WAIT_LIMIT_MS};
use crate::fidelity::script::Script as _;
use engine::base::Dur;
use engine::trace::{Fact, HostId, NodeId};
use engine::world::probe;

const LOG_PERIOD_MS: f64 = 20.0;
const VIEW_PERIOD_MS: f64 = 50.0;

/// The times at which the script saw a node take each step back into its shard.
pub(super) struct Rejoined {
    pub ready: Option<f64>,
    pub demoted: Option<f64>,
    pub synced: Option<f64>,
}

impl Recorder<'_> {
    /// Reads the logs until the condition holds, for at most `timeout` ms. After a promotion, also
    /// sends CLUSTER NODES to the `observers`.
    pub(super) fn poll_until(
        &mut self,
        is_done: impl Fn(&Self) -> bool,
        timeout: f64,
        observers: &[HostId],
    ) {
        let end = self.now() + timeout;
        let mut next_view = 0.0;
        while self.now() < end {
            self.read_logs();
            // Log lines that the script has not read yet don't count.
            let read = self.read_until.saturating_sub(self.first_event);
            if let Some(new_master) = self.promoted_within(read)
                && !observers.is_empty()
                && self.now() >= next_view
            {
                next_view = self.now() + VIEW_PERIOD_MS;
                self.poll_views(observers, self.node_id(new_master));
            }
            if is_done(self) {
                return;
            }
            self.sleep_ms(LOG_PERIOD_MS);
        }
    }

    /// Notes which of the observers have learned of the new master since the last poll.
    fn poll_views(&mut self, observers: &[HostId], new_master: NodeId) {
        for &observer in observers {
            if !self.view_ok.contains_key(&observer)
                && self.w.bus(observer).is_some()
                && self.sees_slots_of(observer, new_master)
            {
                self.view_ok.insert(observer, self.now());
            }
        }
    }

    /// Sends CLUSTER NODES to `observer`, and returns whether `id` owns slots in the reply.
    fn sees_slots_of(&mut self, observer: HostId, id: NodeId) -> bool {
        let one_way = Dur(VIEW.draw(&mut self.rng).0 / 2);
        self.w.run_for(one_way);
        let busy = self.w.hosts[observer].busy_until.since(self.w.now());
        self.w.run_for(busy);
        let row = self.w.bus(observer).and_then(|bus| Some(bus.row(bus.find(id)?)));
        let has_slots = row.is_some_and(|row| row.numslots > 0);
        self.w.run_for(one_way);
        has_slots
    }

    pub(super) fn failover_timeout_ms(&self) -> f64 {
        (10 * self.setup.node_timeout + 15_000) as f64
    }

    /// Waits until a new master serves writes, and all `live` nodes know it and report `ok`.
    pub(super) fn watch_failover(&mut self, live: &[HostId]) {
        self.poll_until(
            |recorder| recorder.is_failover_done(live),
            self.failover_timeout_ms(),
            live,
        );
    }

    fn is_failover_done(&self, live: &[HostId]) -> bool {
        let Some(new) = self.promoted() else { return false };
        let serves = !self.probers.contains_key(&new) || self.first_ok(new, self.t0).is_some();
        serves && self.all_ok(live) && live.iter().all(|node| self.view_ok.contains_key(node))
    }

    /// Waits until a node that came back at `back_at` is a replica in sync.
    pub(super) fn rejoin(&mut self, node: HostId, back_at: f64) -> Rejoined {
        let seen_in_sync = self.wait_in_sync(node);
        let ready = self.ready(node, back_at);
        let demoted =
            self.first_logged_by(node, back_at, |fact| matches!(fact, Fact::Reconfigured { .. }));
        let logged_in_sync = self.logged_times(back_at, |host, fact| match fact {
            Fact::SyncDone => host == node,
            Fact::PartialResync { .. } => host == node && !self.setup.unread.resumed,
            _ => false,
        });
        Rejoined { ready, demoted, synced: logged_in_sync.last().copied().or(seen_in_sync) }
    }

    /// Returns when INFO first shows the node as a connected replica. `None` after the timeout.
    fn wait_in_sync(&mut self, node: HostId) -> Option<f64> {
        let end = self.now() + WAIT_LIMIT_MS;
        while self.now() < end {
            if self.w.server(node).is_some() {
                // Actually send INFO, because any command wakes the server and thereby delays its
                // timers.
                self.w.command_from_local_process(node, &["INFO", "replication"], Dur::ZERO);
            }
            self.spend(REQUEST_AFTER_SLEEP);
            if self.is_in_sync(node) {
                return Some(self.now());
            }
            self.sleep_ms(50.0);
        }
        None
    }

    /// Pings every node until it replies, then requests its id.
    pub(super) fn wait_up(&mut self) {
        for node in self.nodes.clone() {
            while self.w.server(node).is_none() {
                self.spend(REQUEST);
                self.sleep_ms(20.0);
            }
            self.spend(REQUEST);
            self.spend(REQUEST);
        }
    }

    /// Sends three commands to every node, and returns whether the cluster is stable.
    pub(super) fn poll_stability(&mut self) -> bool {
        for _ in 0..self.nodes.len() {
            self.spend(REQUEST);
            self.spend(VIEW);
            self.spend(REQUEST);
        }
        self.w.look_at_real_nodes();
        probe::is_stable(&self.w)
    }

    /// Returns whether the cluster becomes stable within `timeout` ms.
    pub(super) fn wait_stable(&mut self, timeout: f64) -> bool {
        let end = self.now() + timeout;
        while self.now() < end {
            if self.poll_stability() {
                return true;
            }
            self.sleep_ms(100.0);
        }
        false
    }

    /// Does nothing until a fault has lasted for `hold` ms.
    pub(super) fn hold_fault(&mut self, hold: f64) {
        while self.now() < self.t0 + hold {
            self.sleep_ms(50.0);
        }
    }
}
