//! The part of the caption about the latest action: its reply, and what has changed since.

use super::phrasebook::{self, Meaning};
use super::reply::Reply;
use crate::player::last_action::{LastAction, changes, is_command};
use crate::player::stage::{Scene, Situation};
use crate::player::transcript::{CommandExchange, exchanges};
use engine::base::{SimTime, tr};
use engine::world::plan::Action;
use scenario::steps;

#[derive(Default)]
pub(super) struct ActionReport {
    /// What has come of the action.
    pub outcome: Option<String>,
    /// What else the reply shows, or what the action means in general.
    pub meaning: Option<String>,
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
        exchanges(self.watched_run()).pop().filter(|exchange| exchange.at == last.at)
    }

    pub(super) fn lesson_on_action(&self) -> Option<&'static str> {
        let last = self.last_action()?;
        match self.last_exchange(&last) {
            Some(exchange) => Reply { exchange: &exchange, action: last.action }.lesson(self.world),
            None => meaning_of_fault(last.action)?.lesson(&self.world.plan),
        }
    }

    pub(super) fn explain_action(&self) -> ActionReport {
        let Some(last) = self.last_action() else { return ActionReport::default() };
        let Some(exchange) = self.last_exchange(&last) else { return self.explain_fault(&last) };
        let reply = Reply { exchange: &exchange, action: last.action };
        let change = if reply.was_refused() { None } else { self.main_change(&last) };
        let has_changed_something = change.is_some();
        let mut findings = self.explain_outcome(&reply, &last).into_iter();
        let outcome = change.or(findings.next());
        let meaning = reply.meaning().map(|it| it.text.get().into());
        ActionReport { outcome, meaning: findings.next_back().or(meaning), has_changed_something }
    }

    fn explain_fault(&self, last: &LastAction<'_>) -> ActionReport {
        let mut outcome = self.main_change(last);
        if outcome.is_none() && self.situation() == Situation::Healthy && self.are_writes_fine() {
            outcome = Some(tr!(
                "After `{}`, all nodes reach each other, and writes succeed.",
                "`{}` 之后，所有节点互相连通，写入正常。",
                steps::echo(last.action)
            ));
        }
        let meaning = meaning_of_fault(last.action).map(|it| it.text.get().into());
        ActionReport { outcome, meaning, has_changed_something: true }
    }

    /// Describes how the world differs from that before the action. If it does not, but did at
    /// first, describes how that was undone.
    fn main_change(&self, last: &LastAction<'_>) -> Option<String> {
        let snapshot = self.accounts.around_action.of(self.timeline, last);
        let first_since =
            |earlier| Some(self.describe_change(changes::between(earlier, self.world).first()?));
        let change = first_since(&snapshot.before);
        if change.is_some() || !is_command(last.action) {
            return change;
        }
        let undoing = first_since(snapshot.just_after(self.timeline)?)?;
        Some(tr!(
            "The command's effect has not lasted: {undoing}",
            "命令的效果没有保持住：{undoing}"
        ))
    }
}

fn meaning_of_fault(action: &Action) -> Option<&'static Meaning> {
    phrasebook::fault(steps::line(action).split(' ').next()?)
}
