//! Decides whether a deployment has recovered from its faults, so that a run can end, and an
//! experiment knows which of its measurements are final.
//!
//! A deployment has recovered when [`Service`] says that writes are served, and all has settled:
//! the nodes that can reach each other agree, no failover is due or under way, and clients have
//! written to each new master. A dead replica does not prevent that.

use std::collections::BTreeSet;

use crate::base::{Dur, SimTime};
use crate::check::{Run, Script, running_nodes};
use crate::params::Declared;
use crate::redis::Addr;
use crate::redis::ClusterShape as _;
use crate::redis::bus::{Bus, time::Mstime};
use crate::redis::rules::election_retry_ms;
use crate::redis::sentinel::Sentinel;
use crate::redis::sentinel::state::{FailoverState, GroupId, InstanceFlags};
use crate::redis::server::Server;
use crate::redis::tools::clients::{ClientSpec, Discovery, sentinel::Preset};
use crate::service::Service;
use crate::slot::{SlotSet, key_slot};
use crate::trace::{Fact, HostId, NodeId};
use crate::world::plan::{Action, Plan};
use crate::world::{World, host::Power};

/// How far a deployment has recovered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// A step, a tool or a process has begun something that ends by itself.
    WorkUnderWay,
    /// This many masters are dead, frozen or cut off, and stay so unless they are replaced.
    MastersDown(usize),
    /// All masters run and can be reached, but some writes are not served.
    Refusing,
    /// Writes are served, and two masters accept them.
    TwoMasters,
    /// Writes are served, but the servers disagree, or may still begin a failover.
    Unsettled,
    /// The servers have recovered, but a new master has not accepted a write yet.
    ClientsWaiting,
    Complete,
}

/// When a run ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum RunLength {
    /// At the end of its script.
    #[default]
    Fixed,
    /// Once its script is over and the deployment has recovered, or at the [`time_limit`].
    UntilRecovered,
}

/// The limit on the simulated time of a run.
pub(crate) const MAX_RUN_DAYS: u64 = 365;
pub(crate) const MAX_RUN_TIME: Dur = Dur::secs(MAX_RUN_DAYS * 86_400);
/// The number of failover attempts that fit into the [`time_limit`].
pub(crate) const ATTEMPTS: u64 = 4;
/// Time for everything that does not depend on a timeout, such as clients that reconnect.
pub(crate) const GRACE: Dur = Dur::secs(60);
/// How often a run that waits for recovery looks at the deployment.
pub(crate) const POLL: Dur = Dur::secs(1);
/// The number of a client's keys that are searched for one that belongs to a given master.
const KEYS_SEARCHED: u32 = 100_000;

/// Returns how long a run waits for recovery after its script: the time to detect a failure, plus
/// [`ATTEMPTS`] failover attempts and synchronisations of declared data, plus [`GRACE`].
pub(crate) fn time_limit(plan: &Plan) -> Dur {
    let mut longest_ms = 0;
    for node in &plan.nodes {
        if node.conf.cluster_enabled {
            let timeout = node.conf.cluster_node_timeout;
            let retry = election_retry_ms(timeout);
            longest_ms = longest_ms.max(2 * timeout + ATTEMPTS * retry);
        }
        for master in node.sentinel.iter().flat_map(|conf| &conf.masters) {
            let retry = 2 * master.failover_timeout_ms.unsigned_abs();
            longest_ms = longest_ms.max(master.down_after_ms.unsigned_abs() + ATTEMPTS * retry);
        }
    }
    Dur::ms(longest_ms) + sync_time(plan) * ATTEMPTS + GRACE
}

/// Returns how long to wait for a recovery that needs no second attempt, even with slower timeouts.
pub(crate) fn patience(plan: &Plan) -> Dur {
    (plan.detection_time() + sync_time(plan)) * ATTEMPTS + GRACE
}

/// Returns how long a full synchronisation of the declared data takes.
pub(crate) fn sync_time(plan: &Plan) -> Dur {
    let machine = &plan.host.machine;
    let Declared { keys, bytes, dump_rate, load_rate, .. } = plan.declared();
    if bytes == 0 {
        return Dur::ZERO;
    }
    let transfer =
        Dur::secs(bytes.checked_div(plan.network.bandwidth).unwrap_or(0)).max(machine.copy(bytes));
    machine.dump_at(dump_rate, keys, bytes, true)
        + transfer
        + machine.load_at(load_rate, keys, bytes)
}

impl Run {
    /// Advances to the end of the run, and returns its time since the deployment was formed.
    pub(crate) fn advance_to_end(&mut self, script: &Script, length: RunLength) -> Dur {
        self.advance_within(script, length, time_limit(&self.world.plan))
    }

    /// Like [`Run::advance_to_end`], but waits for recovery only for `patience`.
    pub(crate) fn advance_within(
        &mut self,
        script: &Script,
        length: RunLength,
        patience: Dur,
    ) -> Dur {
        let Some(formed) = self.world.formed_at else { return Dur::ZERO };
        let mut end = script.over().max(self.world.now().since(formed));
        self.advance(script, end);
        if length == RunLength::UntilRecovered {
            // Each routine has limits of its own.
            while end < MAX_RUN_TIME && has_unfinished_routine(&self.world) && !self.is_stopped() {
                end += POLL;
                self.advance(script, end);
            }
            let last_step = if self.world.routines.all.is_empty() { script.over() } else { end };
            let limit = (last_step + patience).min(MAX_RUN_TIME);
            while end < limit && !self.is_stopped() && !is_at_end(&self.world) {
                end = (end + POLL).min(limit);
                self.advance(script, end);
            }
        }
        end
    }
}

/// Returns whether a run that waits for recovery can end.
pub(crate) fn is_at_end(w: &World) -> bool {
    recovery(w) == Recovery::Complete && !is_copying_ballast(w)
}

/// Returns how far the deployment has recovered. All steps with a fixed time must be over.
pub(crate) fn recovery(w: &World) -> Recovery {
    if w.formed_at.is_none() || is_work_under_way(w) {
        return Recovery::WorkUnderWay;
    }
    let service = Service::of(w);
    let absent = service.absent_masters().len();
    if absent > 0 {
        Recovery::MastersDown(absent)
    } else if !service.causes.is_empty() {
        Recovery::Refusing
    } else if service.has_two_masters() && is_rivalry_relevant(w, &service) {
        Recovery::TwoMasters
    } else if !are_servers_settled(w) {
        Recovery::Unsettled
    } else if is_new_master_unused(w) {
        Recovery::ClientsWaiting
    } else {
        Recovery::Complete
    }
}

/// Returns whether it is worth waiting for one of two masters to step down. Outside a cluster, one
/// that is cut off never does, and it loses no writes unless a client can reach it.
fn is_rivalry_relevant(w: &World, service: &Service) -> bool {
    if w.is_cluster() || service.is_split() {
        return true;
    }
    let rivals = &service.rivals;
    rivals.iter().any(|&a| rivals.iter().any(|&b| a != b && are_connected(w, a, b)))
}

fn are_servers_settled(w: &World) -> bool {
    if w.is_cluster() { is_cluster_settled(w) } else { are_sentinels_settled(w) }
}

/// Returns whether a step, a tool or a process has begun something that ends by itself.
fn is_work_under_way(w: &World) -> bool {
    let is_changing = |host: HostId| {
        let machine = &w.hosts[host];
        let is_occupied =
            w.server(host).is_some_and(Server::is_handing_over) || machine.exiting.is_some();
        machine.power == Power::Starting || machine.is_active() && is_occupied
    };
    w.node_hosts().any(is_changing)
        || w.tools().any(|tool| !tool.is_done())
        || w.now() < end_of_steps(w)
        || w.waiting.iter().any(|step| step.due.is_none())
        || has_unfinished_routine(w)
}

fn has_unfinished_routine(w: &World) -> bool {
    let is_untriggered = |step| w.waiting.iter().any(|it| it.step == step && it.due.is_none());
    let mut open = w.routines.all.iter().filter(|routine| !routine.is_over);
    open.any(|routine| !is_untriggered(routine.step) && !w.awaits_frozen_process(routine))
}

/// Returns whether declared data is being loaded, or a replica waits for it.
fn is_copying_ballast(w: &World) -> bool {
    let is_behind = |(host, server): (HostId, &Server)| {
        let has_master = w.followed_by(host).is_some_and(|master| w.hosts[master].is_active());
        server.loading || has_master && !server.repl.is_connected()
    };
    w.plan.declared().bytes > 0 && w.servers().any(is_behind)
}

/// Returns the time by which all steps have taken effect.
fn end_of_steps(w: &World) -> SimTime {
    let actions = w.step_times().filter(|(_, step)| !matches!(step.action, Action::Say { .. }));
    actions.map(|(at, step)| at + time_to_take_effect(&step.action)).max().unwrap_or_default()
}

/// Returns how long it can take until the state of the servers shows what an action has begun.
fn time_to_take_effect(action: &Action) -> Dur {
    match action {
        // A signal waits for the next cron, and data that was held up has yet to be read.
        Action::Terminate { .. }
        | Action::Restart { .. }
        | Action::Move { .. }
        | Action::Upgrade { .. }
        | Action::Resume { .. }
        | Action::Heal { .. }
        | Action::ClockJump { .. } => Dur::secs(1),
        Action::Busy { time, .. } => *time,
        // A delay can only cause a failover if a round trip takes longer than the timeout.
        Action::Slow { extra, .. } | Action::SlowDisk { extra, .. } => *extra * 4,
        Action::Command { .. } => Dur::ms(10),
        _ => Dur::ZERO,
    }
}

fn are_connected(w: &World, a: HostId, b: HostId) -> bool {
    !w.net.is_cut(a, b) && !w.net.is_cut(b, a)
}

/// Returns the time that steps have added to a round trip between two hosts.
fn added_delay(w: &World, a: HostId, b: HostId) -> Dur {
    let one_way = |link| w.net.slow.get(&link).copied().unwrap_or_default();
    one_way((a, b)) + one_way((b, a))
}

/// Returns whether a step has held up the reply to a ping for more than half the timeout. Later
/// pings don't count, because a bad network delays one now and then. `sent_ms` is on the clock of
/// `host`, and 0 if no ping is unanswered.
fn is_ping_delayed(w: &World, host: HostId, sent_ms: u64, timeout_ms: u64) -> bool {
    let age = Dur::ms(w.hosts[host].clock.read(w.now()).ms().saturating_sub(sent_ms));
    sent_ms != 0 && age > Dur::ms(timeout_ms / 2) && age >= w.now().since(end_of_steps(w))
}

// ---- Cluster ------------------------------------------------------------------------------------

fn is_cluster_settled(w: &World) -> bool {
    if running_nodes(w).next().is_none() {
        return false;
    }
    let voters: Vec<HostId> =
        running_nodes(w).filter(|(_, bus)| bus.me().may_vote()).map(|(host, _)| host).collect();

    // A node that knows no master with slots is not part of a cluster.
    let members = running_nodes(w).filter(|(_, bus)| bus.rows().any(|row| row.may_vote()));
    let (majority, minority): (Vec<_>, Vec<_>) =
        members.partition(|&(host, bus)| reaches_majority(w, host, bus, &voters));
    let Some(&(_, reference)) = majority.first().or(minority.first()) else { return true };

    // A master that has lost the majority may serve its clients, but is about to be replaced.
    let mut held = SlotSet::default();
    for slots in majority.iter().filter_map(|&(host, _)| w.claimed(host)) {
        held.insert_all(slots);
    }
    let mut masters = reference.rows().filter(|row| row.may_vote());
    if masters.any(|row| !w.names.slots(row.slots).without(&held).is_empty()) {
        return false;
    }

    // After a forced failover, the nodes have yet to notice that the old master is dead.
    let mut dead = replaced_since_last_fault(w);
    dead.retain(|&node| w.names.owner(node).is_some_and(|host| !w.hosts[host].is_active()));
    let is_calm = |&(host, bus): &(HostId, &Bus)| {
        bus.state_ok
            && dead.iter().all(|&node| bus.find(node).is_none_or(|row| bus.row(row).failed()))
            && !bus.manual.is_running()
            && bus.owners.same_as(&reference.owners)
            && !suspects_a_master(w, host, bus)
    };
    majority.iter().all(is_calm)
}

/// Returns whether most of the masters that a node counts can answer it in time.
fn reaches_majority(w: &World, host: HostId, bus: &Bus, voters: &[HostId]) -> bool {
    let timeout = Dur::ms(bus.conf.cluster_node_timeout);
    let answers_in_time =
        |voter| are_connected(w, host, voter) && added_delay(w, host, voter) <= timeout;
    voters.iter().filter(|&&voter| answers_in_time(voter)).count() as u32 > bus.size / 2
}

/// Returns the masters that were replaced after the last fault or failover command.
fn replaced_since_last_fault(w: &World) -> Vec<NodeId> {
    let mut replaced = Vec::new();
    for event in w.trace.events.iter().rev().take_while(|event| !event.fact.is_trouble()) {
        if let Fact::Promoted { from } = event.fact {
            replaced.push(from);
        }
    }
    replaced
}

/// Returns whether a node suspects a master that it could reach, or is about to.
fn suspects_a_master(w: &World, host: HostId, bus: &Bus) -> bool {
    for (node, row) in bus.nodes.all().filter(|(_, row)| row.may_vote()) {
        if row.failed() {
            return true;
        }
        // As in Redis, any data from the node is a sign of life.
        let silent_since = match bus.nodes.heartbeat(node).ping_sent {
            Some(sent) => sent.ms().max(Mstime::or_zero(row.data_received)),
            None => 0,
        };
        let is_late = is_ping_delayed(w, host, silent_since, bus.conf.cluster_node_timeout);
        let is_reachable = w.names.owner(row.id).is_some_and(|at| are_connected(w, host, at));
        if is_reachable && (row.timed_out() || is_late) {
            return true;
        }
    }
    false
}

// ---- Sentinel -----------------------------------------------------------------------------------

/// A sentinel's record of one monitored master.
#[derive(Clone, Copy)]
struct Watcher<'a> {
    host: HostId,
    sentinel: &'a Sentinel,
    group: GroupId,
}

impl Watcher<'_> {
    /// Returns whether the sentinel has its master at this address, and no reason to replace it.
    fn trusts_master_at(&self, w: &World, address: Addr) -> bool {
        let group = &self.sentinel.groups[self.group];
        let master = self.sentinel.master(self.group);
        let ping_sent = self.sentinel.link(group.master).pending_ping_since.unwrap_or(0);
        let is_late = is_ping_delayed(w, self.host, ping_sent as u64, master.down_after as u64);
        master.addr == address
            && group.state == FailoverState::None
            && !master.has_any(InstanceFlags::S_DOWN)
            && !is_late
    }
}

fn live_sentinel(w: &World, host: HostId) -> Option<&Sentinel> {
    if w.hosts[host].is_active() { w.sentinel(host) } else { None }
}

fn are_sentinels_settled(w: &World) -> bool {
    let live: Vec<(HostId, &Sentinel)> =
        w.node_hosts().filter_map(|host| Some((host, live_sentinel(w, host)?))).collect();
    let mut names = BTreeSet::new();
    for (_, sentinel) in &live {
        names.extend(sentinel.group_order.iter().map(|&group| &sentinel.groups[group].name));
    }
    for name in names {
        let watcher = |&(host, sentinel)| {
            Some(Watcher { host, sentinel, group: Sentinel::group(sentinel, name)? })
        };
        let watchers: Vec<Watcher<'_>> = live.iter().filter_map(watcher).collect();
        if !is_monitored_master_settled(w, &watchers) {
            return false;
        }
    }
    true
}

fn is_monitored_master_settled(w: &World, watchers: &[Watcher<'_>]) -> bool {
    let newest =
        watchers.iter().max_by_key(|watcher| watcher.sentinel.groups[watcher.group].config_epoch);
    let Some(&Watcher { sentinel, group, .. }) = newest else { return true };
    let address = sentinel.current_address(group);
    let Some(master) = w.host_at(address).filter(|&host| w.hosts[host].is_active()) else {
        return false;
    };

    let config = &sentinel.groups[group];
    let (near, cut_off): (Vec<Watcher<'_>>, Vec<Watcher<'_>>) =
        watchers.iter().partition(|watcher| are_connected(w, watcher.host, master));
    let can_be_elected = |watcher: &Watcher<'_>| {
        let voters = watchers.iter().filter(|other| are_connected(w, watcher.host, other.host));
        voters.count() > config.sentinels.len().div_ceil(2)
    };
    if cut_off.len() as i64 >= config.quorum && cut_off.iter().any(can_be_elected) {
        return false;
    }

    let awaits_demotion = |host| is_live_master(w, host) && are_connected(w, host, master);
    let mut replicas =
        config.replicas.iter().filter_map(|&r| w.host_at(sentinel.instances[r].addr));
    is_live_master(w, master)
        && near.iter().all(|watcher| watcher.trusts_master_at(w, address))
        && !replicas.any(awaits_demotion)
}

fn is_live_master(w: &World, host: HostId) -> bool {
    w.hosts[host].is_active() && w.server(host).is_some_and(|s| !s.repl.is_replica())
}

// ---- clients ------------------------------------------------------------------------------------

/// Returns whether a promoted master is still waiting for the first write of a client.
fn is_new_master_unused(w: &World) -> bool {
    if w.plan.clients.is_empty() {
        return false;
    }
    let mut promoted = BTreeSet::new();
    for event in w.trace.events.iter().filter(|event| w.since_formed(event.at) >= 0) {
        if let Fact::Promoted { .. } | Fact::MasterModeEnabled { .. } = event.fact {
            promoted.insert(event.host);
        }
    }
    promoted.into_iter().any(|host| {
        let is_unused = w.server(host).is_some_and(|s| !s.repl.is_replica() && !s.accepts_writes());
        is_unused && w.hosts[host].is_active() && has_writer(w, host)
    })
}

/// Returns whether a client that follows failovers has writes for this master, and can reach it.
fn has_writer(w: &World, master: HostId) -> bool {
    w.plan.clients.iter().any(|client| {
        if !w.host(&client.name).is_some_and(|host| are_connected(w, host, master)) {
            return false;
        }
        match (&client.spec, w.claimed(master)) {
            (ClientSpec::App(app), _) if app.reads >= 1000 => false,
            (ClientSpec::App(app), Some(slots)) => {
                let mut keys = 0..app.keys.count.min(KEYS_SEARCHED);
                keys.any(|n| slots.contains(key_slot(&app.key(&client.name, n))))
            }
            (ClientSpec::App(_), None) => match w.plan.discovery() {
                Discovery::Sentinel { group, .. } => is_monitored_as(w, master, &group),
                // Nothing tells clients which of several masters is the right one.
                Discovery::Replication | Discovery::Cluster => false,
            },
            (ClientSpec::Sentinel(spec), _) if spec.preset != Preset::Sticky => {
                is_monitored_as(w, master, &spec.group)
            }
            _ => false,
        }
    })
}

/// Returns whether a sentinel tells clients that this host is the master called `name`.
fn is_monitored_as(w: &World, master: HostId, name: &str) -> bool {
    let mut sentinels = w.node_hosts().filter_map(|host| live_sentinel(w, host));
    sentinels
        .any(|s| s.group(name).is_some_and(|g| w.host_at(s.current_address(g)) == Some(master)))
}
