//! Tracks the faults of a deployment, and the nodes that they may still affect.

use std::collections::BTreeMap;

use super::outage::is_running;
use crate::base::{Dur, Id as _, SimTime};
use crate::check::ledger::owners::Process;
use crate::redis::bus::node::Flags;
use crate::trace::{Event, Fact, HostId, sentinel};
use crate::world::World;

/// A sentinel that was reset hears of the replicas with the master's next INFO.
const REDISCOVERY_TIME: Dur = Dur::secs(12);
/// The time between two runs of serverCron, at the default `hz`.
const CRON_PERIOD: Dur = Dur::ms(100);

#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// The node timeout, or `down-after-milliseconds`.
    pub timeout: Dur,
    /// Until when each node was down, frozen or confused.
    unwell_until: BTreeMap<HostId, SimTime>,
    /// When each link was last cut, or too slow for a ping. The smaller host comes first.
    broken_at: BTreeMap<(HostId, HostId), SimTime>,
    /// Sentinels that were reset, and until when they may lack the replicas.
    reset_until: BTreeMap<HostId, SimTime>,
    slow_links: BTreeMap<(HostId, HostId), Dur>,
    /// The masters of a cluster, or the sentinels, and how many of them have to agree.
    voters: Vec<HostId>,
    quorum: usize,
    /// The latest fault, repair or command.
    pub changed_at: SimTime,
    /// The latest time at which a node was unwell, or a link was cut or slow.
    pub faulty_at: SimTime,
    /// The latest time at which there was a fault, or a replica was not in sync.
    pub degraded_at: SimTime,
}

impl Faults {
    pub fn watch(&mut self, e: &Event) {
        match &e.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::Paused | Fact::Resumed => {
                self.mark_unwell(e.host, e.at);
            }
            Fact::Busy { time, .. } => self.mark_unwell(e.host, e.at + *time),
            // Timers stand still until a clock that was set back has caught up.
            Fact::ClockJumped { by_ms } => {
                self.mark_unwell(e.host, e.at + Dur::ms(by_ms.min(&0).unsigned_abs()));
            }
            Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } => {
                self.mark_broken(*from, *to, e.at);
            }
            Fact::Sentinel(event) if event.event == sentinel::Kind::Reset => {
                self.reset_until.insert(e.host, e.at + REDISCOVERY_TIME);
            }
            Fact::Started { .. } | Fact::Command { .. } => {}
            _ => return,
        }
        self.changed_at = e.at;
    }

    fn mark_unwell(&mut self, host: HostId, until: SimTime) {
        let known = self.unwell_until.entry(host).or_default();
        *known = until.max(*known);
        self.faulty_at = self.faulty_at.max(until);
    }

    fn mark_broken(&mut self, a: HostId, b: HostId, at: SimTime) {
        self.broken_at.insert((a.min(b), a.max(b)), at);
        self.faulty_at = self.faulty_at.max(at);
    }

    pub fn sample(&mut self, w: &World, now: SimTime, masters: &[Process]) {
        self.timeout = w.plan.detection_time();
        self.find_voters(w, masters);
        self.look_at_nodes(w, now, masters);
        self.look_at_links(w, now);
        self.look_at_reset_sentinels(now, masters);
        self.degraded_at = self.degraded_at.max(self.faulty_at);
        if w.servers().any(|(_, server)| server.repl.is_replica() && !server.repl.is_connected()) {
            self.degraded_at = self.degraded_at.max(now);
        }
    }

    fn find_voters(&mut self, w: &World, masters: &[Process]) {
        self.voters.clear();
        let mut configured = 0;
        for host in w.node_hosts() {
            let node = &w.plan.nodes[host.index()];
            if let Some(conf) = &node.sentinel {
                configured = conf.masters.iter().map(|m| m.quorum).max().unwrap_or(0) as usize;
                self.voters.push(host);
            } else if node.conf.cluster_enabled && masters.iter().any(|m| m.host == host) {
                self.voters.push(host);
            }
        }
        self.quorum = configured.max(self.voters.len() / 2 + 1);
    }

    fn look_at_nodes(&mut self, w: &World, now: SimTime, masters: &[Process]) {
        for host in w.node_hosts() {
            let h = &w.hosts[host];
            let is_in_tilt = w.sentinel(host).is_some_and(|s| s.tilt_start.is_some());
            let is_loading = w.server(host).is_some_and(|server| server.loading);
            let is_spare = h.boots == 0;
            if !h.is_active() && !is_spare || is_in_tilt || is_loading || h.slow_disk > Dur::ZERO {
                self.mark_unwell(host, now);
            }
        }
        // A new process on the same host is no help if it is not that master any more.
        for master in masters.iter().filter(|&&master| !is_running(w, master)) {
            self.mark_unwell(master.host, now);
        }
    }

    /// A sentinel that was reset cannot find the replicas while a master is unwell.
    fn look_at_reset_sentinels(&mut self, now: SimTime, masters: &[Process]) {
        let is_master_well = masters.iter().all(|master| self.is_healthy(master.host, now));
        self.reset_until.retain(|_, until| now < *until);
        for (host, _) in self.reset_until.clone() {
            self.mark_unwell(host, now);
            if !is_master_well {
                self.reset_until.insert(host, now + REDISCOVERY_TIME);
            }
        }
    }

    fn look_at_links(&mut self, w: &World, now: SimTime) {
        for &(from, to) in w.net.cuts.keys() {
            self.mark_broken(from, to, now);
        }
        if self.slow_links != w.net.slow {
            self.slow_links.clone_from(&w.net.slow);
            self.changed_at = now;
        }
        for (&(from, to), &extra) in &w.net.slow {
            self.faulty_at = self.faulty_at.max(now);
            // A ping is sent after half the timeout, and each side may wait for its cron.
            if extra + extra + CRON_PERIOD * 2 >= self.timeout {
                self.mark_broken(from, to, now);
            }
        }
    }

    /// Returns whether the effects of a fault may last. Failure reports do for two timeouts.
    fn is_recent(&self, at: Option<&SimTime>, now: SimTime) -> bool {
        at.is_some_and(|&at| now <= at + self.timeout + self.timeout)
    }

    /// Returns whether two nodes have been running and in touch for a while.
    pub fn are_in_touch(&self, a: HostId, b: HostId, now: SimTime) -> bool {
        !self.is_recent(self.unwell_until.get(&a), now)
            && !self.is_recent(self.unwell_until.get(&b), now)
            && !self.is_recent(self.broken_at.get(&(a.min(b), a.max(b))), now)
    }

    /// Returns whether nothing can have made a majority doubt the node, or the node doubt itself.
    pub fn is_healthy(&self, host: HostId, now: SimTime) -> bool {
        let reached = self.voters.iter().filter(|&&voter| self.are_in_touch(host, voter, now));
        self.are_in_touch(host, host, now)
            && (self.voters.is_empty() || reached.count() >= self.quorum)
    }

    /// Returns the delay of the slowest link.
    pub fn latency(&self) -> Dur {
        self.slow_links.values().copied().max().unwrap_or_default()
    }

    /// Returns whether an operator would see nothing wrong, and the last fault is a timeout ago.
    pub fn is_calm(&self, w: &World, now: SimTime) -> bool {
        let mut buses = w.servers().filter_map(|(_, server)| server.bus.as_ref());
        self.faulty_at + self.timeout < now
            && self.degraded_at < now
            && buses.all(|bus| bus.state_ok && bus.rows().all(|row| !row.is(Flags::UNHEALTHY)))
    }
}
