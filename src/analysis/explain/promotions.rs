//! The promotions of a run that is still going on.

use super::fates::join_attempts;
use super::recap::Recap;
use super::story::{StoryIndex, TraceStory};
use super::{anatomy, by_command, sentinel};
use engine::base::SimTime;
use engine::redis::registry::Registry;
use engine::trace::Trace;
use engine::world::{World, plan::Plan};

/// Follows a trace that only grows, without reading it again from its start.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunningPromotions {
    index: StoryIndex,
    /// Each with the time of the event by which it was found.
    attempts: Vec<(SimTime, Recap)>,
}

impl RunningPromotions {
    pub fn update(&mut self, trace: &Trace, names: &Registry, plan: &Plan) {
        self.index.read(trace, names, plan);
        let story = TraceStory::new(trace, names, plan, &self.index);
        // New events can still add to the latest attempts. Each node may have one under way.
        let oldest_open = self.attempts.iter().nth_back(plan.nodes.len());
        let from = oldest_open.map_or(SimTime::ZERO, |(at, _)| *at);
        self.attempts.truncate(self.attempts.partition_point(|(at, _)| *at < from));
        if plan.has_sentinels() {
            for (attempt, recap) in sentinel::attempts_from(story, from) {
                self.attempts.push((attempt.began, recap));
            }
        } else {
            for (failover, recap) in anatomy::finished_failovers(story, from) {
                self.attempts.extend(failover.milestones.promoted.map(|won| (won, recap)));
            }
        }
    }

    /// Returns the failovers in which a cluster or sentinels have promoted a replica.
    pub fn all(&self) -> Vec<Recap> {
        let (mut recaps, _) = join_attempts(self.attempts.iter().map(|(_, recap)| recap.clone()));
        recaps.sort_by_key(|recap| recap.milestones.promoted);
        recaps
    }
}

/// Returns the failovers that commands have made in a deployment without a cluster or sentinels.
pub(crate) fn promotions_by_command(w: &World) -> Vec<Recap> {
    let (failovers, _) = by_command::promotions(w);
    failovers
}
