//! Decides whether a deployment has recovered from its faults, so that a run can end, and an
//! experiment knows which of its measurements are final.
//!
//! A deployment has recovered when [`Service`] says that writes are served, and all has settled:
//! the nodes that can reach each other agree, no failover is due or under way, and clients have
//! written to each new master. A dead replica does not prevent that, unless a client waits for it.

mod clients;
mod cluster;
mod sentinels;

use crate::base::{Dur, SimTime};
use crate::check::{Run, Script};
use crate::params::Declared;
use crate::redis::rules::election_retry_ms;
use crate::redis::server::Server;
use crate::service::Service;
use crate::trace::{Fact, HostId};
use crate::world::plan::{Action, Plan};
use crate::world::{World, host::Power};

pub use clients::{
    are_writes_unconfirmed, is_client_struggling, lacks_replicas_for_wait, replicas_in_sync,
    struggling_clients,
};

/// How far a deployment has recovered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovery {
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
    /// The servers have recovered, but a client still waits for a confirmed write.
    ClientsWaiting,
    Complete,
}

/// When a run ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RunLength {
    /// At the end of its script.
    #[default]
    Fixed,
    /// Once its script is over and the deployment has recovered, or at the [`time_limit`], which
    /// begins again whenever a slot has moved.
    UntilRecovered,
}

/// The limit on the simulated time of a run.
pub const MAX_RUN_DAYS: u64 = 365;
pub const MAX_RUN_TIME: Dur = Dur::secs(MAX_RUN_DAYS * 86_400);
/// The number of failover attempts that fit into the [`time_limit`].
pub const ATTEMPTS: u64 = 4;
/// Time for everything that does not depend on a timeout, such as clients that reconnect.
pub const GRACE: Dur = Dur::secs(60);
/// How often a run that waits for recovery looks at the deployment.
pub(crate) const POLL: Dur = Dur::secs(1);

/// Returns how long a run waits for recovery after its script: the time to detect a failure, plus
/// [`ATTEMPTS`] failover attempts and synchronisations of declared data, plus [`GRACE`].
pub fn time_limit(plan: &Plan) -> Dur {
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
pub fn patience(plan: &Plan) -> Dur {
    (plan.detection_time() + sync_time(plan)) * ATTEMPTS + GRACE
}

/// Returns how long a full synchronisation of the declared data takes.
pub fn sync_time(plan: &Plan) -> Dur {
    let machine = &plan.host.machine;
    let Declared { keys, bytes, dump_rate, load_rate, .. } = plan.declared;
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
    pub fn advance_to_end(&mut self, script: &Script, length: RunLength) -> Dur {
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
        let mut ending = Ending::new(script.over(), patience);
        ending.end = ending.end.max(self.world.now().since(formed));
        self.advance(script, ending.end);
        if length == RunLength::UntilRecovered {
            while !self.is_stopped() && ending.postpone(&self.world) {
                self.advance(script, ending.end);
            }
        }
        ending.end
    }
}

/// Finds the end of a run that waits for recovery. Times count from the formation.
#[derive(Clone, Copy, Debug)]
pub struct Ending {
    /// When the run ends, unless that is postponed.
    pub end: Dur,
    script_over: Dur,
    patience: Dur,
    /// The latest end, which is known once all routines have finished.
    limit: Option<Dur>,
}

impl Ending {
    pub fn new(script_over: Dur, patience: Dur) -> Ending {
        Ending { end: script_over, script_over, patience, limit: None }
    }

    /// Looks at the world at [`Ending::end`], and moves that end a little if the run must go on.
    /// Returns whether it must.
    pub fn postpone(&mut self, w: &World) -> bool {
        // Each routine has limits of its own.
        if self.limit.is_none() && self.end < MAX_RUN_TIME && has_unfinished_routine(w) {
            self.end += POLL;
            return true;
        }
        let last_step = if w.routines.all.is_empty() { self.script_over } else { self.end };
        let mut limit = *self.limit.get_or_insert((last_step + self.patience).min(MAX_RUN_TIME));
        if self.end >= limit
            && let Some(idle) = time_since_slot_moved(w, self.patience)
        {
            limit = (self.end + self.patience.saturating_sub(idle)).min(MAX_RUN_TIME);
            self.limit = Some(limit);
        }
        if self.end >= limit || is_at_end(w) {
            return false;
        }
        self.end = (self.end + POLL).min(limit);
        true
    }
}

/// Returns how long ago a migration has last moved a slot, if that is less than `within`.
pub(super) fn time_since_slot_moved(w: &World, within: Dur) -> Option<Dur> {
    let events = w.trace.events.iter().rev();
    let mut recent = events.take_while(|event| w.now().since(event.at) < within);
    let is_move =
        |fact: &Fact| matches!(fact, Fact::ToolMovedSlot { .. } | Fact::SlotMoveTaken { .. });
    recent.find(|event| is_move(&event.fact)).map(|event| w.now().since(event.at))
}

/// Returns whether a run that waits for recovery can end.
pub(crate) fn is_at_end(w: &World) -> bool {
    recovery(w) == Recovery::Complete && !is_waiting_for_sync(w) && !clients::is_about_to_refuse(w)
}

/// Returns how far the deployment has recovered. All steps with a fixed time must be over.
pub fn recovery(w: &World) -> Recovery {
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
    } else if clients::is_new_master_unused(w) || is_client_struggling(w) {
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
    if w.is_cluster() { cluster::is_settled(w) } else { sentinels::are_settled(w) }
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
    let mut unfinished = w.routines.all.iter().filter(|routine| !routine.is_over);
    unfinished.any(|routine| !is_untriggered(routine.step) && !w.awaits_frozen_process(routine))
}

/// Returns whether a load or a synchronisation is still to come that decides how the run ends: one
/// of declared data, or one that will fail.
fn is_waiting_for_sync(w: &World) -> bool {
    let has_data = w.plan.declared.bytes > 0;
    w.servers().any(|(host, server)| {
        let master = w.followed_by(host).filter(|&master| w.hosts[master].is_active());
        let is_awaited = |master| has_data || w.is_about_to_reject(host, master);
        has_data && server.loading || !server.repl.is_connected() && master.is_some_and(is_awaited)
    })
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
    !w.is_cut_between(a, b)
}

/// Returns whether a step has held up the reply to a ping for more than half the timeout. Later
/// pings don't count, because a bad network delays one now and then. `sent_ms` is on the clock of
/// `host`.
fn is_ping_delayed(w: &World, host: HostId, sent_ms: u64, timeout_ms: u64) -> bool {
    let age = Dur::ms(w.hosts[host].clock.read(w.now()).ms().saturating_sub(sent_ms));
    age > Dur::ms(timeout_ms / 2) && age >= w.now().since(end_of_steps(w))
}
