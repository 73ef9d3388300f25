//! Describes a run as a whole: its title, hosts and branches.

use serde_json::{Value, json};

use super::{Session, lesson};
use crate::player::branch::Branch;
use crate::player::{ink::Ink, outline::Outline, path, stage::Span};
use engine::base::Lang;
use engine::trace::MODEL;
use scenario::{MainFigure, steps};

impl Session {
    /// Returns general information about the run, such as its title, nodes and branches.
    pub(super) fn info(&self) -> Value {
        let lesson = self.scenario.lesson.as_deref();
        let mut info = json!({
            "name": library::inside(&self.scenario.source.shown),
            "title": self.scenario.localized_title(),
            "lang": Lang::current().name(),
            "seed": self.seed,
            "changes": self.changes(),
            "figures": MainFigure::ALL.map(|figure| (figure, figure.name().get())),
            "compared": self.comparison_info(),
            "place": self.pairing.place(),
            "model": MODEL,
            "warning": self.scenario.opening_note(),
            "end": self.end.0,
            "cluster": self.branch().timeline().world().is_cluster(),
            "sentinels": self.plan.has_sentinels(),
            "nodes": self.plan.nodes.iter().map(|node| &node.name).collect::<Vec<_>>(),
            "clients": self.plan.clients.iter().map(|client| &client.name).collect::<Vec<_>>(),
            "hasFaults": self.plan.steps.iter().any(|step| steps::changes(&step.action)),
            "lesson": lesson.map(path::title),
            "terms": lesson.map(lesson::terms),
            "lessons": lesson::names(),
            "teaches": self.path.is_some(),
            "exercise": self.is_exercise(),
            "blind": self.is_blind(),
            "branches": self.branches.all().iter().map(origin).collect::<Value>(),
            "current": self.branches.index(),
            "actions": action_lines(self.branch()),
        });
        if self.scenario.lesson.as_ref().is_some_and(|lesson| lesson.draws_incident()) {
            info["drawsIncident"] = true.into();
        }
        if self.coach.is_replaying() {
            let source = &self.scenario.source;
            info["link"] = json!({"text": source.text, "set": source.settings});
        }
        info
    }

    /// Returns the seed and the changed settings. A lesson has them only if they are unusual.
    fn changes(&self) -> Vec<Span> {
        let mut changes = Outline::of(&self.scenario).changes(self.seed);
        changes.retain(|span| self.path.is_none() || span.ink != Ink::Faint);
        changes
    }
}

/// Names a branch, and says when it has diverged, and from which one.
fn origin(branch: &Branch) -> Value {
    let parted = branch.forked_at.map(|at| branch.relative(at));
    json!({"name": branch.name(), "parted": parted, "parent": branch.parent})
}

/// Returns the user's actions in a branch as console lines, each with its time.
pub(super) fn action_lines(branch: &Branch) -> Value {
    let actions = branch.actions().iter();
    actions
        .map(|(at, action)| json!([branch.relative(*at), branch.typed.line(*at, action)]))
        .collect()
}
