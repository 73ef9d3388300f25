//! The two sides of a comparison.

use std::ops::Index;
use std::sync::Arc;

use crate::hunt::mistake::Mistake;
use engine::base::Error;
use engine::real_server::Executable;
use engine::redis::rules::Version;
use scenario::Scenario;

/// One side of a comparison: the implementation that runs the nodes.
#[derive(Clone, Debug)]
pub enum Side {
    Model(Version),
    /// All have the same version, and there is at least one.
    Mistaken(Vec<Mistake>),
    Real(Arc<Executable>),
}

impl Side {
    pub(super) fn is_real(&self) -> bool {
        matches!(self, Side::Real(_))
    }

    pub fn name(&self) -> String {
        match self {
            Side::Model(version) => version.name(),
            Side::Mistaken(mistakes) => {
                let changes = Vec::from_iter(mistakes.iter().map(Mistake::to_string));
                format!("{} with {}", mistakes[0].version, changes.join(" "))
            }
            Side::Real(program) => program.to_string(),
        }
    }

    /// # Errors
    /// If a real program cannot run the scenario.
    pub fn apply(&self, scenario: &Scenario) -> Result<Scenario, Error> {
        let mut scenario = scenario.clone();
        match self {
            Side::Model(version) => Arc::make_mut(&mut scenario.plan).set_version(*version),
            Side::Mistaken(mistakes) => {
                for mistake in mistakes {
                    mistake.plant(&mut scenario);
                }
            }
            Side::Real(program) => scenario.install(program)?,
        }
        Ok(scenario)
    }
}

/// One of the two sides, in the order in which they were given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Which {
    Old,
    New,
}

impl Which {
    pub(super) const BOTH: [Which; 2] = [Which::Old, Which::New];

    pub fn other(self) -> Which {
        match self {
            Which::Old => Which::New,
            Which::New => Which::Old,
        }
    }
}

/// A value for each side.
#[derive(Clone)]
pub struct Both<T> {
    pub old: T,
    pub new: T,
}

impl<T> Index<Which> for Both<T> {
    type Output = T;

    fn index(&self, which: Which) -> &T {
        match which {
            Which::Old => &self.old,
            Which::New => &self.new,
        }
    }
}
