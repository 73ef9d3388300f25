//! The latest command or fault of the learner or the scenario, and the world around it.
//!
//! `changes` compares that world with the present one. This module has no sentences: the stage
//! words what it finds.

pub(super) mod changes;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use super::MAX_RERUN_NODES;
use engine::base::{Dur, SimTime};
use engine::trace::HostId;
use engine::world::{World, plan::Action, time_travel::Timeline};
use support::Order as _;

/// Faults within this time count as one action, as those of `kill n1 n2` do.
const SAME_LINE: Dur = Dur::ms(1);
/// What an action changes by itself has changed after this time.
const SETTLED_AFTER: Dur = Dur::ms(200);

pub(super) struct LastAction<'a> {
    /// When the first of its steps happened.
    pub at: SimTime,
    /// The last of its steps.
    pub action: &'a Action,
}

pub(super) fn is_command(action: &Action) -> bool {
    matches!(action, Action::Command { .. } | Action::RedisCli { .. })
}

impl<'a> LastAction<'a> {
    /// Returns the latest action up to now among those that `counts` accepts.
    pub fn of(w: &'a World, counts: impl Fn(&Action) -> bool) -> Option<LastAction<'a>> {
        w.formed_at?;
        let mut steps = Vec::from_iter(w.step_times().map(|(at, step)| (at, &step.action)));
        steps.retain(|(at, action)| {
            *at <= w.now() && !matches!(action, Action::Say { .. }) && counts(action)
        });
        steps.order_by_key(|(at, _)| *at);
        let (mut at, action) = steps.pop()?;
        for (earlier, other) in steps.into_iter().rev() {
            if is_command(action) || is_command(other) || at.since(earlier) > SAME_LINE {
                break;
            }
            at = earlier;
        }
        Some(LastAction { at, action })
    }
}

/// Keeps the [`Snapshot`] of one action, because making it replays a part of the run.
#[derive(Debug, Default)]
pub(super) struct Snapshots(Mutex<Option<Arc<Snapshot>>>);

#[derive(Debug)]
pub(super) struct Snapshot {
    at: SimTime,
    /// The world just before the action.
    pub before: World,
    just_after: OnceLock<World>,
    takers: OnceLock<BTreeSet<HostId>>,
}

/// A copy starts empty, and makes its own snapshot when it needs one.
impl Clone for Snapshots {
    fn clone(&self) -> Snapshots {
        Snapshots::default()
    }
}

impl Snapshots {
    pub fn has(&self, action: &LastAction<'_>) -> bool {
        let kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        kept.as_ref().is_some_and(|snapshot| snapshot.at == action.at)
    }

    pub fn of(&self, timeline: &Timeline, action: &LastAction<'_>) -> Arc<Snapshot> {
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        kept.take_if(|snapshot| snapshot.at != action.at);
        let take = || {
            Arc::new(Snapshot {
                at: action.at,
                before: timeline.world_at(SimTime(action.at.0.saturating_sub(1))),
                just_after: OnceLock::new(),
                takers: OnceLock::new(),
            })
        };
        Arc::clone(kept.get_or_insert_with(take))
    }
}

impl Snapshot {
    /// Returns the world in which the action has had its own effect, once that is past.
    pub fn just_after(&self, timeline: &Timeline) -> Option<&World> {
        let at = self.at + SETTLED_AFTER;
        (at <= timeline.now()).then(|| self.just_after.get_or_init(|| timeline.world_at(at)))
    }

    /// Returns the nodes that would have accepted the action's command. `None` if there are too
    /// many nodes to try it on each.
    pub fn takers(&self, words: &[String]) -> Option<&BTreeSet<HostId>> {
        if self.before.plan.nodes.len() > MAX_RERUN_NODES {
            return None;
        }
        let nodes = self.before.node_hosts();
        Some(self.takers.get_or_init(|| nodes.filter(|&it| self.would_accept(it, words)).collect()))
    }

    /// Sends a command to a node in a copy of the world.
    fn would_accept(&self, node: HostId, words: &[String]) -> bool {
        let mut copy = self.before.clone();
        let node = self.before.names.host_name(node).to_string();
        copy.act(&Action::Command { node, words: words.to_vec() });
        let reply = copy.replies[self.before.replies.len()..].last();
        reply.is_some_and(|(.., value)| !value.is_error())
    }
}
