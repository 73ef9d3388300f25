//! The part of the caption about the latest action: its reply, and what has changed since.

use super::phrasebook::{self, Meaning};
use super::reply::Reply;
use crate::base::{Id, SimTime, tr};
use crate::player::last_action::changes::{self, Change};
use crate::player::last_action::{LastAction, is_command};
use crate::player::stage::{Scene, Situation};
use crate::player::steps;
use crate::player::transcript::{CommandExchange, exchanges};
use crate::world::{World, plan::Action};

/// A caption names this many changes at most.
const MAX_CHANGES: usize = 2;

#[derive(Default)]
pub(super) struct ActionReport {
    /// What has come of the action, and then what it means in general.
    pub sentences: Vec<String>,
    /// Whether it is a fault, or a command after which roles, slots, members or settings differ.
    pub has_changed_something: bool,
}

impl Scene<'_> {
    fn last_action(&self) -> Option<LastAction<'_>> {
        LastAction::of(self.world, |_| true)
    }

    /// Whether something that ended at this time has been followed by no command and no fault.
    pub(in crate::player::stage) fn is_news(&self, end: SimTime) -> bool {
        let is_repair = |action: &Action| {
            matches!(action, Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. })
        };
        LastAction::of(self.world, |action| !is_repair(action)).is_none_or(|last| last.at <= end)
    }

    fn last_exchange(&self, last: &LastAction<'_>) -> Option<CommandExchange> {
        if !is_command(last.action) {
            return None;
        }
        exchanges(self.timeline, self.lang).pop().filter(|exchange| exchange.at == last.at)
    }

    pub(super) fn lesson_on_action(&self) -> Option<&'static str> {
        let last = self.last_action()?;
        match self.last_exchange(&last) {
            Some(exchange) => {
                Reply { exchange: &exchange, action: last.action }.lesson(self.is_cluster())
            }
            None => meaning_of_fault(last.action)?.lesson,
        }
    }

    pub(super) fn explain_action(&self) -> ActionReport {
        let Some(last) = self.last_action() else { return ActionReport::default() };
        let mut report = ActionReport::default();
        let exchange = self.last_exchange(&last);
        let reply = exchange.as_ref().map(|exchange| Reply { exchange, action: last.action });
        if let Some(reply) = &reply {
            report.sentences = self.explain_outcome(reply, &last);
        }
        let changes = self.describe_changes(&last);
        report.has_changed_something = reply.is_none() || !changes.is_empty();
        report.sentences.extend(changes);
        let is_undisturbed = self.situation() == Situation::Healthy && self.are_writes_fine();
        if !is_command(last.action) && is_undisturbed && report.sentences.is_empty() {
            report.sentences.push(tr!(
                self.lang,
                "After `{}`, all nodes reach each other, and writes succeed.",
                "`{}` 之后，所有节点互相连通，写入正常。",
                steps::echo(last.action)
            ));
        }
        let meaning = reply.map_or_else(|| meaning_of_fault(last.action), |it| it.meaning());
        report.sentences.extend(meaning.map(|it| it.text.get(self.lang).to_string()));
        report
    }

    /// Describes how the world differs from that before the action. If it does not, but did at
    /// first, describes how that was undone.
    fn describe_changes(&self, last: &LastAction<'_>) -> Vec<String> {
        let snapshot = self.accounts.around_action.of(self.timeline, last);
        let mut sentences = Vec::new();
        let mut changes = self.changes_since(&snapshot.before, last);
        if changes.is_empty()
            && is_command(last.action)
            && let Some(just_after) = snapshot.just_after(self.timeline)
        {
            changes = self.changes_since(just_after, last);
            if !changes.is_empty() {
                sentences.push(tr!(
                    self.lang,
                    "Its effect has not lasted.",
                    "命令的效果没有保持住。"
                ));
            }
        }
        sentences.extend(changes.iter().take(MAX_CHANGES).map(|it| self.describe_change(it)));
        sentences
    }

    fn changes_since(&self, earlier: &World, last: &LastAction<'_>) -> Vec<Change> {
        let mut all = changes::between(earlier, self.world);
        all.retain(|change| !self.is_part_of_failover(change, last.at));
        all
    }

    /// Whether the sentence about the situation covers a change.
    fn is_part_of_failover(&self, change: &Change, since: SimTime) -> bool {
        let is_recent = |won: SimTime| since <= won && won <= self.now();
        let mut failovers = self.lanes.failovers.iter().filter(|it| it.won.is_some_and(is_recent));
        match (change, self.situation()) {
            (
                Change::Started { node } | Change::Back { node } | Change::Role { node },
                Situation::Returned { victim, .. },
            ) if node.index() == victim => true,
            // A sentinel promotes a replica long before the failover is over.
            (Change::Role { .. }, Situation::Promoting { .. }) => true,
            (Change::Role { node }, _) => failovers
                .any(|it| it.winner == Some(*node) || it.winner == self.world.followed_by(*node)),
            (Change::Slots { to, .. }, _) => failovers.any(|it| it.winner == *to),
            _ => false,
        }
    }
}

fn meaning_of_fault(action: &Action) -> Option<&'static Meaning> {
    phrasebook::fault(steps::line(action).split(' ').next()?)
}
