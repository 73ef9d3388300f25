//! The states of a node over time, from the records of its past.

use std::ops::RangeInclusive;
use std::sync::Arc;

use super::Story;
use super::network::Network;
use super::state::{Activity, Fault, State};
use super::story::Attempt;
use crate::player::stage::Scene;
use engine::base::{Id, SimTime};
use engine::redis::Addr;
use engine::redis::registry::ClaimId;
use engine::redis::server::refusal::Refusal;
use engine::trace::HostId;
use engine::world::journal::FaultKind;
use engine::world::probe::conditions::{Condition, Conditions, Life, Start};
use engine::world::probe::stances::{Answer, Role, Stance};
use support::Order as _;

/// Each state of a node, with the time at which it begins.
pub(super) type History = Vec<(SimTime, State)>;

/// Reads the histories of nodes in one stretch of time.
pub(super) struct Histories<'a, 's> {
    scene: &'a Scene<'s>,
    story: Option<&'a Story>,
    time: RangeInclusive<SimTime>,
    networks: Vec<Network<'a>>,
    conditions: Arc<Conditions>,
    /// The history of the story's victim.
    victim: History,
}

/// Something that can change a node's state.
enum Input<'a> {
    Condition(&'a Condition),
    /// The address that it tries to replicate from. `None` is a promotion.
    Master(Option<Addr>),
    Stance(&'a Stance),
    Network(&'a Network<'a>),
    Mark(Activity),
    /// What it thinks of the victim. Not every change of mind is a mark of the failover.
    Opinion(Option<Activity>),
    Wiped,
    /// A slow command blocks it until then.
    Busy(SimTime),
    /// Whether it receives or loads a full copy of its master's data.
    Syncing(bool),
    /// Whether a failover has put another node in its place.
    Replaced(bool),
    Victim(&'a State),
    FailoverBegins,
    FailoverEnds,
    /// Only time has passed.
    Tick,
}

/// What is known of a node after some of its inputs.
#[derive(Default)]
struct NodeReader<'a> {
    /// `None` while the process runs.
    down: Option<Fault>,
    condition: Condition,
    /// Whether its next start finds no files.
    is_wiped: bool,
    is_loading: bool,
    is_syncing: bool,
    busy_until: SimTime,
    stance: Option<&'a Stance>,
    network: Option<&'a Network<'a>>,
    /// `None` unless it is a replica.
    master: Option<usize>,
    /// Whether it was a master before the stretch of time, and whether it has become one in it.
    was_master: bool,
    is_promoted: bool,
    is_replaced: bool,
    /// Whether the failover is under way, and what the node has done in it.
    is_involved: bool,
    opinion: Option<Activity>,
    step: Option<Activity>,
    victim: Option<&'a State>,
}

impl<'a, 's> Histories<'a, 's> {
    /// Beyond the present, a history has only what the trace shows.
    pub fn new(
        scene: &'a Scene<'s>,
        story: Option<&'a Story>,
        time: RangeInclusive<SimTime>,
    ) -> Histories<'a, 's> {
        let networks = scene.networks(*time.start());
        let conditions = scene.accounts.conditions(scene.timeline);
        let mut histories =
            Histories { scene, story, time, networks, conditions, victim: Vec::new() };
        if let Some(story) = story {
            histories.victim = histories.of(story.attempt.victim);
        }
        histories
    }

    pub fn network_at(&self, time: SimTime) -> Option<&Network<'a>> {
        self.networks.iter().rfind(|network| network.from <= time)
    }

    /// Returns when a host's network has ceased to have a fault, after a time at which it had it.
    pub fn end_of(&self, fault: &Fault, host: usize, after: SimTime) -> Option<SimTime> {
        let mut later = self.networks.iter().filter(|network| network.from > after);
        later.find(|network| !network.faults_of(host).contains(fault)).map(|network| network.from)
    }

    pub fn of(&self, node: usize) -> History {
        let from = *self.time.start();
        let inputs = self.inputs(node);
        let mut reader = NodeReader { down: Some(Fault::NotStarted), ..NodeReader::default() };
        let mut history = History::new();
        for instant in inputs.chunk_by(|(a, _), (b, _)| a == b) {
            let (at, _) = instant[0];
            for (_, input) in instant {
                reader.read(self.scene, input);
            }
            if at <= from {
                reader.was_master = reader.master.is_none();
                reader.is_promoted = false;
            }
            if at >= from {
                let state = self.state(node, &reader, at);
                if history.last().is_none_or(|(_, last)| *last != state) {
                    history.push((at, state));
                }
            }
        }
        history
    }

    /// Returns the master that a node followed at the beginning or, if it was down, before that.
    pub fn first_master(&self, node: usize) -> Option<usize> {
        let inputs = self.inputs(node);
        let mut reader = NodeReader::default();
        for (_, input) in inputs.iter().take_while(|(at, _)| at <= self.time.start()) {
            reader.read(self.scene, input);
        }
        reader.master
    }

    /// Returns the inputs of a node from the start of the run, in chronological order.
    fn inputs(&self, node: usize) -> Vec<(SimTime, Input<'_>)> {
        let world = self.scene.world;
        let host = HostId::new(node);
        let mut inputs = vec![(*self.time.start(), Input::Tick)];
        for entry in world.journal.entries.iter().filter(|entry| entry.node == Some(host)) {
            match entry.kind {
                FaultKind::EmptyDisk => inputs.push((entry.from, Input::Wiped)),
                FaultKind::SlowCommand => {
                    inputs.extend([
                        (entry.from, Input::Busy(entry.until)),
                        (entry.until, Input::Tick),
                    ]);
                }
                _ => {}
            }
        }
        let conditions = self.conditions.history(host).iter();
        inputs.extend(conditions.map(|(at, condition)| (*at, Input::Condition(condition))));
        let masters = self.scene.lanes.lanes[node].masters.iter();
        inputs.extend(masters.map(|&(at, master)| (at, Input::Master(master))));
        for (at, stance) in world.stances.since(host, SimTime::ZERO) {
            inputs.push((at, Input::Stance(stance)));
            inputs.push((stance.busy_until.max(at), Input::Tick));
            inputs.extend(pause_end(stance).map(|end| (end.max(at), Input::Tick)));
        }
        let states =
            self.scene.lanes.lanes[node].states.chunk_by(|(_, a), (_, b)| a.syncing == b.syncing);
        inputs.extend(
            states.map(|run| run[0]).map(|(at, state)| (at, Input::Syncing(state.syncing))),
        );
        inputs.extend(self.networks.iter().map(|it| (it.from, Input::Network(it))));
        for failover in self.scene.failovers.iter().filter(|it| it.is_about(host)) {
            let Some((winner, at)) = failover.winner_host().zip(failover.milestones.promoted)
            else {
                continue;
            };
            inputs.push((at, Input::Replaced(true)));
            let follows = Role::Replica { master: Some(host) };
            let undone = world.stances.since(winner, at).find(|(_, it)| it.role == follows);
            inputs.extend(undone.map(|(at, _)| (at, Input::Replaced(false))));
        }
        if let Some(story) = self.story {
            let Attempt { victim, began, .. } = story.attempt;
            let opinions = self.scene.lanes.lanes[victim].opinions.iter();
            let mut cleared_at = None;
            for &(at, _, is_fail) in opinions.filter(|(_, holder, _)| *holder == host) {
                // A sentinel clears ODOWN after SDOWN, which leaves no suspicion behind.
                let opinion = match is_fail.filter(|_| cleared_at != Some(at)) {
                    Some(true) => Some(Activity::Condemns(victim)),
                    Some(false) => Some(Activity::Suspects(victim)),
                    None => None,
                };
                cleared_at = opinion.is_none().then_some(at);
                inputs.push((at, Input::Opinion(opinion)));
            }
            inputs.push((began, Input::FailoverBegins));
            let marks = story.marks.iter().filter(|mark| mark.host == node);
            inputs.extend(marks.map(|mark| (mark.at, Input::Mark(mark.activity))));
            inputs.extend(story.marks_end.map(|at| (at, Input::FailoverEnds)));
            inputs.extend(self.victim.iter().map(|(at, state)| (*at, Input::Victim(state))));
        }
        inputs.retain(|(at, _)| at <= self.time.end());
        inputs.order_by_key(|(at, _)| *at);
        inputs
    }

    fn state(&self, node: usize, reader: &NodeReader<'_>, at: SimTime) -> State {
        let mut faults = Vec::from_iter(reader.halt(at));
        let is_halted = !faults.is_empty();
        faults.extend(reader.network.iter().flat_map(|it| it.faults_of(node)).cloned());
        faults.extend(Fault::all_beside_halts(&reader.condition));
        let activity = self.activity(node, reader, at);
        // A cluster that is down is not the fault of its new master.
        let refusal =
            reader.stance.and_then(Stance::refusal).filter(|it| *it != Refusal::ClusterDown);
        if activity == Activity::Master && !is_halted {
            faults.extend(refusal.map(Fault::Refuses));
        }
        faults.sort();
        let is_shown = faults.is_empty() || !is_halted && !activity.is_idle();
        State { faults, activity: is_shown.then_some(activity) }
    }

    fn activity(&self, node: usize, reader: &NodeReader<'_>, at: SimTime) -> Activity {
        if let Some(step) = reader.step {
            return step;
        }
        if let Some(master) = reader.master {
            return if reader.is_syncing {
                Activity::Syncs(master)
            } else if reader.was_master {
                Activity::Demoted(master)
            } else {
                Activity::Copies(master)
            };
        }
        let is_voter = self.story.is_some_and(|story| story.voters.contains(&node));
        if let Some(story) = self.story.filter(|_| is_voter && reader.is_involved)
            && let Some(opinion) = reader.opinion_of(story.attempt.victim, node)
        {
            return opinion;
        }
        match reader.stance.map(|stance| &stance.role) {
            Some(Role::Sentinel { masters }) => {
                masters.first().map_or(Activity::Running, |it| Activity::Watches(it.index()))
            }
            _ if reader.is_promoted && !reader.is_replaced => Activity::Master,
            Some(Role::Master(master)) if !is_voter => match master.answer {
                _ if master.slots == Some(ClaimId::EMPTY) => Activity::HasNoSlots,
                Answer::Refuses(refusal) => Activity::RefusesWrites(refusal),
                Answer::PausesUntil(end) if at < end => Activity::HoldsWrites,
                _ if reader.is_replaced => Activity::MasterToo,
                _ => Activity::Running,
            },
            _ => Activity::Running,
        }
    }
}

impl<'a> NodeReader<'a> {
    fn read(&mut self, scene: &Scene<'_>, input: &Input<'a>) {
        match *input {
            Input::Condition(condition) => self.read_condition(condition),
            Input::Master(Some(address)) => self.follow(scene.node_listening_at(address)),
            Input::Master(None) => self.lead(),
            Input::Stance(stance) => self.read_stance(stance),
            Input::Network(network) => self.network = Some(network),
            Input::Mark(activity) if self.is_involved => self.read_mark(activity),
            Input::Wiped => {
                self.is_wiped = true;
                // It will take over opinions from gossip, and no event shows that.
                self.opinion = Some(Activity::Running);
            }
            Input::Replaced(is_replaced) => self.is_replaced = is_replaced && self.master.is_none(),
            Input::Victim(state) => self.victim = Some(state),
            Input::Opinion(opinion) => self.opinion = opinion,
            Input::Busy(until) if self.down.is_none() => {
                self.busy_until = self.busy_until.max(until)
            }
            Input::Syncing(is_syncing) => self.is_syncing = is_syncing,
            Input::FailoverBegins => self.is_involved = true,
            Input::FailoverEnds => {
                self.is_involved = false;
                self.step
                    .take_if(|step| !(scene.is_cluster() && matches!(step, Activity::Voted(_))));
            }
            Input::Mark(_) | Input::Busy(_) | Input::Tick => {}
        }
    }

    fn read_condition(&mut self, condition: &Condition) {
        let before = std::mem::replace(&mut self.condition, condition.clone());
        match condition.life {
            life if life == before.life => {}
            Life::NotStarted => self.down = Some(Fault::NotStarted),
            Life::Killed => self.stop(Fault::Killed),
            Life::PoweredOff => self.stop(Fault::PoweredOff),
            Life::Exited => self.stop(Fault::Stopped),
            Life::Starting(start) => {
                let is_wiped = std::mem::take(&mut self.is_wiped);
                self.down = Some(Fault::Starting(if is_wiped { Start::Empty } else { start }));
            }
            Life::Running => {
                self.down = None;
                self.is_loading = false;
            }
        }
    }

    fn read_stance(&mut self, stance: &'a Stance) {
        let previous = self.stance.replace(stance).map(|it| &it.role);
        self.is_loading = stance.is_loading;
        if stance.role != Role::Down {
            self.busy_until = self.busy_until.max(stance.busy_until);
        }
        match &stance.role {
            Role::Down => return,
            Role::Replica { master } => self.follow(master.map(Id::index)),
            // A replica that starts without its configuration has not been promoted.
            Role::Master(_) if previous == Some(&Role::Down) => self.master = None,
            Role::Master(master) => {
                self.lead();
                self.is_replaced &= master.slots != Some(ClaimId::EMPTY);
            }
            role @ Role::Sentinel { .. } if previous != Some(role) => {
                self.is_involved &= !matches!(previous, Some(Role::Sentinel { .. }));
                self.step = None;
                self.opinion = None;
            }
            Role::Sentinel { .. } => {}
        }
        self.down.take_if(|down| matches!(down, Fault::Starting(_)));
    }

    fn read_mark(&mut self, activity: Activity) {
        match activity {
            Activity::Suspects(_) | Activity::Condemns(_) => self.opinion = Some(activity),
            Activity::Hears(_) => {
                self.opinion = None;
                self.step.take_if(|step| !matches!(step, Activity::Leads | Activity::Promotes(_)));
            }
            // A master that wakes up may vote and step down in one instant.
            Activity::Voted(_) | Activity::Denied(_) if self.master.is_some() => {}
            _ => self.step = Some(activity),
        }
    }

    fn stop(&mut self, fault: Fault) {
        self.down = Some(fault);
        self.busy_until = SimTime::ZERO;
        self.step = None;
        // Its files decide what it believes after the next start, and no event shows that.
        self.opinion = self.opinion.and(Some(Activity::Running));
    }

    fn follow(&mut self, master: Option<usize>) {
        if self.master != master {
            self.step = None;
            self.is_syncing = false;
        }
        self.master = master;
        self.is_promoted = false;
        self.is_replaced = false;
    }

    fn lead(&mut self) {
        if self.master.take().is_some() {
            self.is_promoted = true;
            self.step = None;
        }
    }

    /// Returns what keeps the process from working.
    fn halt(&self, at: SimTime) -> Option<Fault> {
        if self.down.is_some() {
            self.down.clone()
        } else if self.condition.is_frozen {
            Some(Fault::Frozen)
        } else if self.is_loading {
            Some(Fault::Loading)
        } else {
            (at < self.busy_until).then_some(Fault::Busy)
        }
    }

    /// Returns `None` if nothing is wrong with the victim, and the voter knows it.
    fn opinion_of(&self, victim: usize, voter: usize) -> Option<Activity> {
        let faults = self.victim.map_or(&[][..], |state| &state.faults);
        let is_halted = faults.iter().any(|fault| fault.halts() && *fault != Fault::Loading);
        if self.opinion.is_some() {
            self.opinion
        } else if is_halted || self.network.is_some_and(|it| it.hinders(voter, victim)) {
            Some(Activity::Waits(victim))
        } else {
            (!faults.is_empty()).then_some(Activity::Hears(victim))
        }
    }
}

fn pause_end(stance: &Stance) -> Option<SimTime> {
    let Role::Master(master) = &stance.role else { return None };
    if let Answer::PausesUntil(end) = master.answer { Some(end) } else { None }
}

impl Scene<'_> {
    /// Returns the node that is or was at an address.
    pub(super) fn node_listening_at(&self, address: Addr) -> Option<usize> {
        self.world.host_at(address).or_else(|| self.world.last_host_at(address)).map(Id::index)
    }
}
