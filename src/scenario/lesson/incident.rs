//! Exercises that draw their faults from the seed, such as the exam.

use std::sync::Arc;

use super::exam::shuffled;
use super::goal::Goal;
use super::{Exercise, Text};
use engine::base::Rng;
use engine::world::plan::{Plan, Step};
use support::Order as _;

/// An exercise, and the faults that can be drawn for it.
#[derive(Clone, Debug)]
pub struct Pool {
    /// `None` for the lesson's own deployment.
    pub deployment: Option<Arc<Plan>>,
    /// What all incidents share.
    pub exercise: Exercise,
    /// For each place, all faults as they would happen there.
    pub places: Vec<Vec<Fault>>,
}

/// A fault at one place.
#[derive(Clone, Debug)]
pub struct Fault {
    /// Its position in the file, which is the same at every place.
    pub id: usize,
    pub group: String,
    /// What was wrong, for the result.
    pub cause: Text,
    /// What the task says about it.
    pub report: Option<Text>,
    pub hints: Vec<Text>,
    pub steps: Vec<Step>,
    /// It is repaired if all of these are met.
    pub goals: Vec<Goal>,
    pub solution: Vec<Step>,
}

impl Pool {
    /// Returns the pool of a seed, if the lesson has any.
    pub fn of_seed(pools: &[Pool], seed: u64) -> Option<&Pool> {
        pools.get(*shuffled(pools.len(), seed, "deployment").first()?)
    }

    /// Returns one fault of each group, in the order of the groups. No two have the same place.
    pub fn draw(&self, seed: u64) -> Vec<Fault> {
        let places = shuffled(self.places.len(), seed, "places");
        let mut drawn = Vec::new();
        for (group, place) in groups(&self.places[0]).into_iter().zip(places) {
            let faults = Vec::from_iter(self.places[place].iter().filter(|it| it.group == group));
            let index = Rng::named(seed, group).below(faults.len() as u32);
            drawn.push(faults[index as usize].clone());
        }
        drawn
    }

    /// Returns the exercise with the steps, hints and solutions of some faults.
    pub fn exercise_with(&self, faults: &[Fault]) -> Exercise {
        let mut exercise = self.exercise.clone();
        for fault in faults {
            exercise.hints.extend_from_slice(&fault.hints);
            exercise.steps.extend_from_slice(&fault.steps);
            exercise.solution.extend_from_slice(&fault.solution);
        }
        exercise.steps.order_by_key(|step| step.at);
        exercise.solution.order_by_key(|step| step.at);
        exercise
    }
}

/// Returns the names of the groups, in the order of their first faults.
pub(crate) fn groups(faults: &[Fault]) -> Vec<&str> {
    let mut groups = Vec::new();
    for fault in faults {
        if !groups.contains(&fault.group.as_str()) {
            groups.push(&fault.group);
        }
    }
    groups
}
