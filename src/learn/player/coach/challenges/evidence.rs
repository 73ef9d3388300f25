//! Decides from a moment of a run what the user has brought about.
//!
//! Moments are looked at only now and then. So a question is either about the history of the
//! service, or about a state that lasts until the user does something else.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::learn::player::coach::WatchedRun;
use crate::learn::player::totals::{Takeover, Totals};
use crate::scenario::console::steps;
use engine::base::{Dur, Id, Lang, SimTime};
use engine::check::{Cause as LossCause, ledger::LossCourse};
use engine::service::{Account, Reason, Refusal, Service};
use engine::trace::{Event, Fact, HostId};
use engine::world::World;
use engine::world::journal::{Entry, FaultKind};
use engine::world::probe::view::{Observer, Opinion};

/// Anything shorter is only a glitch.
const NOTICEABLE: Dur = Dur::secs(1);
/// A failover that has not happened after this many timeouts is not going to.
const TIMEOUTS_TO_GIVE_UP: u64 = 3;

pub(in crate::learn::player::coach) struct Evidence<'a> {
    world: &'a World,
    totals: Arc<Totals>,
    service: Service,
    pub account: Account,
}

impl<'a> Evidence<'a> {
    pub fn of(WatchedRun { timeline, accounts }: WatchedRun<'a>) -> Evidence<'a> {
        let (service, account) = accounts.service(timeline);
        Evidence { world: timeline.world(), totals: accounts.totals(timeline), service, account }
    }

    /// Returns whether there has been an outage, a lost write or a stuck client.
    pub fn has_damage(&self) -> bool {
        self.account.downtime() >= NOTICEABLE
            || self.latest_loss().is_some()
            || !self.account.stuck_clients(self.world).is_empty()
    }

    pub fn has_replaced_dead_master(&self) -> bool {
        let mut causes = self.account.outages.iter().flat_map(|outage| &outage.causes);
        causes.any(|(cause, span)| {
            let is_during = |it: &Takeover| span.from <= it.at && it.at <= span.to;
            let is_replaced = self.takeovers_from(cause.master).any(is_during);
            cause.reason == Reason::Down && is_replaced && self.service.is_up()
        })
    }

    pub fn has_replaced_master_without_outage(&self) -> bool {
        self.totals.takeovers.iter().any(|takeover| {
            let after = takeover.at + NOTICEABLE;
            let mut spans = self.account.outages.iter().map(|outage| outage.span);
            let is_calm = !spans.any(|it| it.from <= after && takeover.at <= it.to + NOTICEABLE);
            is_calm && after <= self.now()
        })
    }

    pub fn has_had_two_masters(&self) -> bool {
        self.account.two_masters.iter().any(|time| time.span.length() >= NOTICEABLE)
    }

    pub fn has_used_replaced_master(&self) -> bool {
        let mut losses = self.totals.losses.iter().flat_map(|lost| &lost.by_writer);
        let has_written = losses.any(|lost| {
            lost.client.is_some()
                && matches!(lost.loss.course, LossCourse::Stray { was_replaced: true, .. })
        });
        has_written && self.account.two_masters.iter().any(|time| time.in_reach >= NOTICEABLE)
    }

    pub fn has_lost_write_without_death(&self) -> bool {
        let Some((at, cause)) = self.latest_loss() else { return false };
        // Deleting a key does not lose it.
        if cause == LossCause::Deleted || self.has_lost_write_by_restart() {
            return false;
        }
        if self.world.journal.in_force(at).any(|fault| fault.kind.stops_process()) {
            return false;
        }
        let events = &self.world.trace.events;
        let first = events.partition_point(|event| event.at + self.time_to_give_up() < at);
        let is_death = |event: &Event| {
            matches!(event.fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. })
        };
        !events[first..].iter().take_while(|event| event.at <= at).any(is_death)
    }

    pub fn has_lost_write_by_restart(&self) -> bool {
        matches!(self.latest_loss(), Some((_, LossCause::EmptyRestart | LossCause::OldFile)))
    }

    pub fn is_stopped_by_two_deaths(&self) -> bool {
        let dead = self.world.node_hosts().filter(|&node| self.has_died(node));
        self.unreplaced_master().is_some() && dead.count() <= 2
    }

    pub fn is_death_ignored_by_sentinels(&self) -> bool {
        let has_sentinel = self.live_sentinels().next().is_some();
        has_sentinel && self.unreplaced_master().is_some_and(|it| !self.is_declared_down(it))
    }

    pub fn is_master_declared_down_in_vain(&self) -> bool {
        self.unreplaced_master().is_some_and(|master| self.is_declared_down(master))
    }

    pub fn is_replaced_master_refusing(&self) -> bool {
        self.service.causes.iter().any(|cause| {
            cause.reason == Reason::Refuses(Refusal::TooFewReplicas)
                && self.takeovers_from(cause.master).any(|it| self.is_isolated(cause.master, it.at))
        })
    }

    /// Returns whether writes have come back by themselves, although a whole zone is gone.
    pub fn has_survived_loss_of_zone(&self) -> bool {
        self.service.is_up()
            && self.zone_losses().any(|at| {
                let mut later = self.world.journal.entries.iter().filter(|it| it.from > at);
                let is_repair =
                    |it: &Entry| it.kind == FaultKind::Command && steps::changes(&it.action);
                at + self.world.plan.detection_time() * 2 <= self.now() && !later.any(is_repair)
            })
    }

    /// Returns the times since which whole zones have been gone.
    pub fn zone_losses(&self) -> impl Iterator<Item = SimTime> {
        let nodes = self.world.plan.nodes.iter();
        let zones = BTreeSet::from_iter(nodes.filter_map(|node| node.place.zone.as_deref()));
        zones.into_iter().filter_map(|zone| self.zone_lost_at(zone))
    }

    fn now(&self) -> SimTime {
        self.world.now()
    }

    fn time_to_give_up(&self) -> Dur {
        self.world.plan.detection_time() * TIMEOUTS_TO_GIVE_UP
    }

    fn latest_loss(&self) -> Option<(SimTime, LossCause)> {
        self.totals.losses.last().map(|lost| (lost.at, lost.cause))
    }

    fn takeovers_from(&self, master: HostId) -> impl Iterator<Item = &Takeover> {
        let name = self.world.names.host_name(master);
        self.totals.takeovers.iter().filter(move |takeover| takeover.from == name)
    }

    fn is_isolated(&self, node: HostId, at: SimTime) -> bool {
        !self.world.isolating_faults(node, at).is_empty()
    }

    /// A spare node that has never run is not dead.
    fn has_died(&self, node: HostId) -> bool {
        let has_run = self.world.plan.nodes[node.index()].start.is_by_itself()
            || self.world.journal.entries.iter().any(|entry| entry.node == Some(node));
        has_run && self.world.process(node).is_down()
    }

    /// Returns a master that has been dead for longer than a failover takes, while nothing was
    /// wrong but dead nodes.
    fn unreplaced_master(&self) -> Option<HostId> {
        let (cause, _) = self.account.open_outage()?.causes.iter().find(|(cause, span)| {
            cause.reason == Reason::Down && !span.is_over && span.length() >= self.time_to_give_up()
        })?;
        let since = SimTime(self.now().0 - self.time_to_give_up().0);
        let mut faults = self.world.journal.during(since, self.now());
        let has_only_deaths = faults.all(|fault| match fault.kind {
            FaultKind::Command => true,
            // A node that has just returned has had no time to help.
            kind => kind.stops_process() && fault.until > self.now(),
        });
        has_only_deaths.then_some(cause.master)
    }

    fn live_sentinels(&self) -> impl Iterator<Item = HostId> {
        let is_sentinel = |node: HostId| self.world.plan.nodes[node.index()].sentinel.is_some();
        let nodes = self.world.node_hosts();
        nodes.filter(move |&node| is_sentinel(node) && !self.world.process(node).is_down())
    }

    /// Returns whether a sentinel has marked the master as ODOWN.
    fn is_declared_down(&self, master: HostId) -> bool {
        self.live_sentinels().any(|sentinel| {
            let view = self.world.view_in(Observer::Node(sentinel), Lang::En);
            view.nodes[master.index()].opinion == Opinion::Failed
        })
    }

    /// Returns when the last node of a zone died, froze or was cut off. `None` if one is left.
    fn zone_lost_at(&self, zone: &str) -> Option<SimTime> {
        let world = self.world;
        let mut latest = None;
        for node in world.node_hosts() {
            if world.plan.nodes[node.index()].place.zone.as_deref() != Some(zone) {
                continue;
            }
            let mut faults = world.isolating_faults(node, self.now());
            faults.extend(world.journal.in_force(self.now()).filter(|fault| {
                let is_out = fault.kind.stops_process() || fault.kind.freezes_process();
                is_out && fault.node == Some(node)
            }));
            if faults.is_empty() && !world.process(node).is_down() {
                return None;
            }
            latest = latest.max(faults.iter().map(|fault| fault.from).min());
        }
        latest
    }
}
