//! The history of a run for the player: one lane per node.
//!
//! It is built from recorded facts only, incrementally as the run continues.

mod read;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::view::{Process, Role};
use crate::base::{Id, SimTime};
use crate::redis::{Addr, registry::Registry};
use crate::trace::{Event, FactId, HostId, NodeId, sentinel::Place};
use crate::world::plan::{NodeSpec, Plan};
use crate::world::time_travel::Timeline;

/// How sure an observer is that a node has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Doubt {
    Pfail,
    Fail,
}

/// A node's state during one interval of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaneState {
    pub process: Process,
    pub role: Role,
    /// Whether a full resynchronisation is in progress.
    pub syncing: bool,
    /// Number of running nodes that consider this node FAIL.
    pub failed_by: u16,
}

/// The kind of event that a mark on a lane represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkKind {
    /// The process was killed or exited, or its machine crashed.
    Down,
    Paused,
    Won,
    /// A master became a replica.
    Demoted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    pub at: SimTime,
    pub kind: MarkKind,
    pub fact: FactId,
}

/// A node has heard of another one from a third.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Discovery {
    pub at: SimTime,
    pub hearer: HostId,
    pub teller: NodeId,
    pub newcomer: NodeId,
}

/// The history of one node.
#[derive(Clone, Debug, Default)]
pub struct Lane {
    /// The node's states, each with its start time.
    pub states: Vec<(SimTime, LaneState)>,
    pub marks: Vec<Mark>,
    /// Each change of the address that it tries to replicate from. `None` is a promotion.
    pub masters: Vec<(SimTime, Option<Addr>)>,
    /// The address that it has last tried to replicate from.
    master: Option<Addr>,
    /// Changes in other nodes' opinions of this one, as (time, other node, opinion). The opinion is
    /// `Some(true)` for FAIL, `Some(false)` for PFAIL and `None` for neither.
    pub opinions: Vec<(SimTime, HostId, Option<bool>)>,
}

/// A hello message from which a sentinel has learned something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hello {
    pub at: SimTime,
    pub from: Place,
    pub to: HostId,
    pub news: HelloNews,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HelloNews {
    /// The receiver did not know the sender.
    NewSentinel,
    NewMaster,
}

/// A lane for each node.
#[derive(Clone, Debug, Default)]
pub struct Lanes {
    pub lanes: Vec<Lane>,
    /// In chronological order, like the next.
    pub hellos: Vec<Hello>,
    pub discoveries: Vec<Discovery>,
    /// In the order of `lanes`.
    addresses: Vec<Addr>,
    /// Number of facts processed so far.
    done: usize,
    /// Current suspicions, keyed by (suspected node, observer).
    opinions: BTreeMap<(HostId, HostId), Doubt>,
}

impl Lanes {
    pub fn new(plan: &Plan) -> Lanes {
        let nodes = plan.nodes.len();
        let state = LaneState {
            process: Process::Stopped,
            role: Role::Master,
            syncing: false,
            failed_by: 0,
        };
        let lane = Lane { states: vec![(SimTime::ZERO, state)], ..Lane::default() };
        Lanes {
            lanes: vec![lane; nodes],
            addresses: plan.nodes.iter().map(NodeSpec::addr).collect(),
            ..Lanes::default()
        }
    }

    /// Returns a node's state at time `t`.
    pub fn at(&self, node: usize, t: SimTime) -> LaneState {
        let states = &self.lanes[node].states;
        let later = states.partition_point(|(at, _)| *at <= t);
        let (_, state) = states[later.saturating_sub(1)];
        state
    }

    /// Reads all events up to the formation of the deployment, then sets the nodes' initial roles,
    /// which are not in the trace.
    pub fn begin(&mut self, run: &Timeline, formed: SimTime, roles: &[Role]) {
        let upto = run.record().partition_point(|e| e.at <= formed);
        self.read(&run.record()[..upto], run.names());
        for (i, &role) in roles.iter().enumerate().filter(|(_, r)| **r != Role::Unknown) {
            self.set_role(i, formed, role);
        }
    }

    /// Sets a node's role from time `at` onwards.
    pub fn set_role(&mut self, node: usize, at: SimTime, role: Role) {
        self.update_state(HostId::new(node), at, |state| state.role = role);
    }

    /// Processes the facts added since the last call. `events` is the run's complete trace.
    pub fn read(&mut self, events: &[Event], names: &Registry) {
        for (i, e) in events.iter().enumerate().skip(self.done) {
            self.read_fact(FactId::new(i), e, names);
        }
        self.done = self.done.max(events.len());
    }

    fn has_lane(&self, host: HostId) -> bool {
        host.index() < self.lanes.len()
    }

    fn host_at(&self, place: Place) -> Option<HostId> {
        let addr = Addr::from(place);
        self.addresses.iter().position(|known| *known == addr).map(HostId::new)
    }

    fn current_state(&self, host: HostId) -> LaneState {
        let (_, state) = self.lanes[host.index()].states.last().expect("a lane has a first state");
        *state
    }

    fn update_state(&mut self, host: HostId, at: SimTime, update: impl Fn(&mut LaneState)) {
        let Some(lane) = self.lanes.get_mut(host.index()) else { return };
        // The end of a slow command is recorded in advance, so there may already be later states.
        // Apply the change to those too.
        let later = lane.states.partition_point(|(since, _)| *since <= at);
        for (_, state) in &mut lane.states[later..] {
            update(state);
        }
        let (last_at, last) = lane.states[later - 1];
        let mut state = last;
        update(&mut state);
        if last_at == at {
            lane.states[later - 1] = (at, state);
        } else if state != last {
            lane.states.insert(later, (at, state));
        }
    }
}

fn pairs_starting_with(host: HostId) -> RangeInclusive<(HostId, HostId)> {
    (host, HostId(0))..=(host, HostId(u32::MAX))
}
