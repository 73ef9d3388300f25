//! Decides from a moment of a run what the user has brought about.
//!
//! Moments are looked at only now and then. So a question is either about the history of the
//! service, or about a state that lasts until the user does something else.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::player::coach::WatchedRun;
use crate::player::totals::{Takeover, Totals};
use engine::base::{Dur, Id, SimTime};
use engine::check::Cause as LossCause;
use engine::check::ledger::{LossCourse, WriterLoss};
use engine::service::{Availability, Reason, Refusal, Service};
use engine::trace::HostId;
use engine::world::World;
use engine::world::journal::{Entry, FaultKind};
use engine::world::probe::conditions::{Condition, Conditions};
use engine::world::probe::view::{Observer, Opinion};
use scenario::steps;

/// Anything shorter is only a glitch.
const NOTICEABLE: Dur = Dur::secs(1);
/// A failover that has not happened after this many timeouts is not going to.
const TIMEOUTS_TO_GIVE_UP: u64 = 3;
/// The writes that a client may have sent into a cut link, and that arrive when it is healed.
const MAX_DELAYED_WRITES: u64 = 20;

pub(in crate::player::coach) struct Evidence<'a> {
    world: &'a World,
    totals: Arc<Totals>,
    conditions: Arc<Conditions>,
    service: Service,
    pub availability: Availability,
}

impl<'a> Evidence<'a> {
    pub fn of(WatchedRun { timeline, accounts }: WatchedRun<'a>) -> Evidence<'a> {
        let (service, availability) = accounts.service(timeline);
        Evidence {
            world: timeline.world(),
            totals: accounts.totals(timeline),
            conditions: accounts.conditions(timeline),
            service,
            availability,
        }
    }

    /// Returns whether there has been an outage, a lost write or a stuck client.
    pub fn has_damage(&self) -> bool {
        self.availability.downtime() >= NOTICEABLE
            || self.latest_loss().is_some()
            || !self.availability.stuck_clients(self.world).is_empty()
    }

    pub fn has_replaced_dead_master(&self) -> bool {
        let mut causes = self.availability.outages.iter().flat_map(|outage| &outage.causes);
        causes.any(|(cause, span)| {
            let is_during = |it: &Takeover| span.from <= it.at && it.at <= span.to;
            let is_replaced = self.takeovers_from(cause.master).any(is_during);
            cause.reason == Reason::Down && is_replaced && self.service.is_up()
        })
    }

    pub fn has_replaced_master_without_outage(&self) -> bool {
        self.totals.takeovers.iter().any(|takeover| {
            let after = takeover.at + NOTICEABLE;
            let mut spans = self.availability.outages.iter().map(|outage| outage.span);
            let is_calm = !spans.any(|it| it.from <= after && takeover.at <= it.to + NOTICEABLE);
            is_calm && after <= self.now()
        })
    }

    pub fn has_had_two_masters(&self) -> bool {
        self.availability.two_masters.iter().any(|time| time.span.length() >= NOTICEABLE)
    }

    pub fn has_used_replaced_master(&self) -> bool {
        let mut losses = self.totals.losses.iter().flat_map(|lost| &lost.by_writer);
        losses.any(|WriterLoss { client, loss, writes }| {
            // Any client writes to the old master until the sentinels announce the new one.
            let announced = self.first_time(|it| it.switched_at, loss.at);
            client.is_some()
                && matches!(loss.course, LossCourse::Stray { was_replaced: true, .. })
                && writes.len() > MAX_DELAYED_WRITES
                && announced.is_some_and(|at| at + NOTICEABLE <= loss.last_ack)
        })
    }

    pub fn has_lost_write_without_death(&self) -> bool {
        let Some((at, cause)) = self.latest_loss() else { return false };
        // Deleting a key does not lose it.
        !matches!(cause, LossCause::Deleted | LossCause::EmptyRestart | LossCause::OldFile)
            && self.dead_since(self.shortly_before(at)).is_empty()
    }

    pub fn has_lost_data_by_one_restart(&self) -> bool {
        let Some((at, LossCause::EmptyRestart)) = self.latest_loss() else { return false };
        let mut dead = self.dead_since(self.shortly_before(at));
        dead.retain(|&node| !self.is_sentinel(node));
        dead.len() == 1
    }

    pub fn is_stopped_by_two_deaths(&self) -> bool {
        self.unreplaced_master().is_some_and(|(_, since)| self.dead_since(since).len() == 2)
    }

    pub fn is_death_ignored_by_sentinels(&self) -> bool {
        let Some((_, since)) = self.unreplaced_master() else { return false };
        self.live_sentinels().next().is_some()
            && self.first_time(|it| it.declared_down_at, since).is_none()
    }

    pub fn is_master_declared_down_in_vain(&self) -> bool {
        let Some((master, since)) = self.unreplaced_master() else { return false };
        // A failover that follows needs a moment.
        let is_overdue = |at: SimTime| at + self.world.plan.detection_time() <= self.now();
        self.is_declared_down(master)
            && self.first_time(|it| it.declared_down_at, since).is_some_and(is_overdue)
    }

    pub fn is_replaced_master_refusing(&self) -> bool {
        let Some(latest) = self.totals.takeovers.last() else { return false };
        self.service.causes.iter().any(|cause| {
            cause.reason == Reason::Refuses(Refusal::TooFewReplicas)
                && latest.from == self.world.names.host_name(cause.master)
                && self.is_isolated(cause.master, latest.at)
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

    /// Returns the earliest time at which a death may have led to something at `at`.
    fn shortly_before(&self, at: SimTime) -> SimTime {
        SimTime(at.0.saturating_sub(self.time_to_give_up().0))
    }

    /// Returns the nodes that have been dead at some time since then.
    fn dead_since(&self, since: SimTime) -> BTreeSet<HostId> {
        let nodes = self.world.node_hosts();
        nodes.filter(|&node| self.conditions.was_dead(node, since, self.now())).collect()
    }

    /// Returns the first time since then that a field of any node's condition has.
    fn first_time(
        &self,
        field: fn(&Condition) -> Option<SimTime>,
        since: SimTime,
    ) -> Option<SimTime> {
        let all = self.world.node_hosts().flat_map(|node| self.conditions.history(node));
        let times = all.filter_map(|(_, condition)| field(condition));
        times.filter(|at| (since..=self.now()).contains(at)).min()
    }

    /// Returns a master that has been dead for longer than a failover takes, while nothing was
    /// wrong but dead nodes, and since when.
    fn unreplaced_master(&self) -> Option<(HostId, SimTime)> {
        let (cause, span) =
            self.availability.open_outage()?.causes.iter().find(|(cause, span)| {
                cause.reason == Reason::Down
                    && !span.is_over
                    && span.length() >= self.time_to_give_up()
            })?;
        let mut faults = self.world.journal.during(self.shortly_before(self.now()), self.now());
        let has_only_deaths = faults.all(|fault| match fault.kind {
            FaultKind::Command => true,
            // A node that has just returned has had no time to help.
            kind => kind.stops_process() && fault.until > self.now(),
        });
        has_only_deaths.then_some((cause.master, span.from))
    }

    fn is_sentinel(&self, node: HostId) -> bool {
        self.world.plan.nodes.get(node.index()).is_some_and(|node| node.sentinel.is_some())
    }

    fn live_sentinels(&self) -> impl Iterator<Item = HostId> {
        let nodes = self.world.node_hosts();
        nodes.filter(|&node| self.is_sentinel(node) && !self.world.process(node).is_down())
    }

    /// Returns whether a sentinel has marked the master as ODOWN.
    fn is_declared_down(&self, master: HostId) -> bool {
        self.live_sentinels().any(|sentinel| {
            let view = self.world.view(Observer::Node(sentinel));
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
