//! Gives each process of a Sentinel deployment an identity that lasts through a list of changes.
//!
//! A [`Change`] refers to processes by their positions, which earlier changes shift or reuse.

use crate::what_if::instance::Instance;
use crate::what_if::rearrange::{Change, USUAL_PRIORITY};
use crate::what_if::sentinels::{Part, Process, Watch};
use engine::base::Id as _;
use engine::trace::HostId;
use support::Order as _;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// The process has this position before the first change.
    Existing(usize),
    /// The change with this number starts it.
    StartedBy(usize),
}

/// A deployment after some changes, with the origin of each process.
#[derive(Clone)]
pub(super) struct TrackedWatch {
    watch: Watch,
    origins: Vec<Origin>,
}

impl TrackedWatch {
    pub fn new(watch: &Watch) -> TrackedWatch {
        let origins = (0..watch.processes.len()).map(Origin::Existing).collect();
        TrackedWatch { watch: watch.clone(), origins }
    }

    pub fn watch(&self) -> &Watch {
        &self.watch
    }

    pub fn origin(&self, position: usize) -> Origin {
        self.origins[position]
    }

    pub fn processes(&self) -> impl Iterator<Item = (Origin, &Process)> {
        self.origins.iter().copied().zip(&self.watch.processes)
    }

    pub fn apply(&mut self, number: usize, change: &Change) {
        match *change {
            Change::Forget => {
                let kept = self.processes().filter(|(_, process)| !process.is_dead_sentinel());
                self.origins = kept.map(|(origin, _)| origin).collect();
            }
            Change::Go(position, _) => self.origins[position] = Origin::StartedBy(number),
            Change::Add(..) => self.origins.push(Origin::StartedBy(number)),
            _ => {}
        }
        change.apply(&mut self.watch);
    }
}

/// A process that runs at some point of a procedure.
pub(super) struct Participant {
    origin: Origin,
    /// Its state when it first takes part.
    pub process: Process,
}

impl Participant {
    pub fn is_new(&self) -> bool {
        matches!(self.origin, Origin::StartedBy(_))
    }

    pub fn is_sentinel(&self) -> bool {
        self.process.part == Part::Sentinel
    }
}

/// All participants, in the order of a scenario's nodes: the master first, and the sentinels last.
pub(super) struct Participants(Vec<Participant>);

impl Participants {
    pub fn of(watch: &Watch, changes: &[Change]) -> Participants {
        let mut state = TrackedWatch::new(watch);
        let mut all = Vec::new();
        for (origin, process) in state.processes() {
            all.push(Participant { origin, process: process.clone() });
        }
        for (number, change) in changes.iter().enumerate() {
            state.apply(number, change);
            let origin = Origin::StartedBy(number);
            if let Some((_, started)) = state.processes().find(|(it, _)| *it == origin) {
                let process = Process {
                    instance: Instance::new("", &started.instance.place.host),
                    part: started.part,
                    priority: USUAL_PRIORITY,
                    ..Process::default()
                };
                all.push(Participant { origin, process });
            }
        }
        all.order_by_key(|it| (it.is_sentinel(), it.process.part != Part::Master));
        Participants(all)
    }

    pub fn iter(&self) -> impl Iterator<Item = (HostId, &Participant)> {
        (0..).map(HostId::new).zip(&self.0)
    }

    /// Returns the simulated node of a process.
    pub fn node(&self, origin: Origin) -> HostId {
        let position = self.0.iter().position(|participant| participant.origin == origin);
        HostId::new(position.expect("the origin is from the same changes"))
    }
}
