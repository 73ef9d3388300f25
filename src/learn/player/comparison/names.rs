//! What the two runs are called.

use super::Subject;
use crate::player::stage::{Phrase, format_clock};
use crate::player::{branch::Branch, ink::Ink};
use engine::base::{SimTime, tr};
use engine::world::plan::Action;
use scenario::{FAULT, Setting, steps};

pub(super) struct RunName {
    /// Above its lanes.
    pub title: Phrase,
    /// In the table.
    pub row: Phrase,
    /// At the beginning of a sentence, such as "With 15 s".
    pub lead_in: String,
}

pub(super) fn of(subject: &Subject, runs: [&Branch; 2]) -> [RunName; 2] {
    let [first, second] = runs;
    match subject {
        Subject::Sweep(settings) => {
            let values = values(settings);
            [0, 1].map(|index| swept(&settings[index].key, &values[index]).after(runs[index]))
        }
        Subject::Review(change) => {
            let own = RunName::plain(tr!("Your run", "你的运行"), tr!("In your run", "你的运行中"));
            let lead_in = tr!("With the change", "改动之后");
            let changed = tr!("Changed", "改动后");
            let title = [tr!("With {change}", "改用 {change}"), change.clone(), changed.clone()];
            let changed = RunName { title: strong(title), row: strong([changed]), lead_in };
            [own, changed.after(second)]
        }
        Subject::Branches => {
            let names = [branch(first, second), branch(second, first)];
            if names[0].lead_in != names[1].lead_in {
                return names;
            }
            let [first, second] = names;
            [first.numbered(1), second.numbered(2)]
        }
    }
}

/// Times get their unit, unless rounding makes them alike.
fn values(settings: &[Setting; 2]) -> [String; 2] {
    let times = settings.each_ref().map(|it| it.duration().map(|time| time.readable()));
    [0, 1].map(|index| match &times[index] {
        Some(time) if times[0] != times[1] => time.clone(),
        _ => settings[index].value.clone(),
    })
}

fn swept(key: &str, value: &str) -> RunName {
    let last_word = key.rsplit('.').next().unwrap_or(key);
    let short = format!("{last_word} = {value}");
    // A bare "1" or "off" says nothing.
    let is_telling = value.contains(' ') || [FAULT, "version", "library"].contains(&last_word);
    let name = if is_telling { value } else { &short };
    RunName {
        title: strong([format!("{key} = {value}"), short.clone(), value.into()]),
        row: strong([name.into(), value.into()]),
        lead_in: tr!("With {name}", "{name} 时"),
    }
}

/// Names a branch after the first action that the other branch lacks.
fn branch(run: &Branch, other: &Branch) -> RunName {
    if let Some(name) = &run.name {
        return RunName::plain(name.clone(), tr!("In \"{name}\"", "在“{name}”中"));
    }
    let own = changes_not_in(run, other.actions());
    let others = changes_not_in(other, run.actions());
    if let Some((_, action)) = own.first() {
        let action = action.clone();
        let is_told_apart = others.first().is_none_or(|(_, other)| *other != action);
        let title = action_forms(run, &own);
        let name = if is_told_apart { action } else { title[title.len() - 1].clone() };
        let lead_in = tr!("After {name}", "{name} 之后");
        return RunName { title: strong(title), row: strong([name]), lead_in };
    }
    match others.first() {
        Some((_, action)) if !changes_not_in(run, &[]).is_empty() => {
            let name = tr!("Without {action}", "没有{action}");
            RunName::plain(name.clone(), tr!("{name}", "{name} 时"))
        }
        _ => RunName::plain(
            tr!("The original run", "原来的运行"),
            tr!("In the original run", "原来的运行中"),
        ),
    }
}

/// Names the user's changes to a run, from the first that is not among `shared`.
fn changes_not_in(run: &Branch, shared: &[(SimTime, Action)]) -> Vec<(SimTime, String)> {
    let common = run.actions().iter().zip(shared).take_while(|(a, b)| a == b).count();
    let changes =
        Vec::from_iter(run.actions()[common..].iter().filter(|(_, it)| steps::changes(it)));
    let mut named = Vec::new();
    for together in changes.chunk_by(|(a, _), (b, _)| steps::are_together(*a, *b)) {
        let actions = Vec::from_iter(together.iter().map(|(_, action)| action));
        named.push((together[0].0, steps::short_together(&actions)));
    }
    named
}

/// Lists actions with their times, in several lengths.
fn action_forms(run: &Branch, actions: &[(SimTime, String)]) -> Vec<String> {
    /// The longest form names this many.
    const MOST: usize = 3;
    let mut texts = Vec::new();
    for (at, action) in actions.iter().take(MOST) {
        let time = format_clock(run.relative(*at));
        texts.push(tr!("{action} at {time}", "{action}（{time}）"));
    }
    let mut forms = Vec::new();
    for count in (1..=texts.len()).rev() {
        let named = texts[..count].join(&tr!(", ", "，"));
        forms.push(match actions.len() - count {
            0 => named,
            more => tr!("{named} and {more} more", "{named}及另外 {more} 项"),
        });
    }
    forms
}

fn strong(forms: impl Into<Vec<String>>) -> Phrase {
    Phrase::of(forms, Ink::Strong)
}

impl RunName {
    fn plain(name: String, lead_in: String) -> RunName {
        RunName { title: strong([name.clone()]), row: strong([name]), lead_in }
    }

    /// Adds what the user has done in a run that is named after something else.
    fn after(mut self, run: &Branch) -> RunName {
        let actions = action_forms(run, &changes_not_in(run, &[]));
        if let Some(shortest) = actions.last() {
            for form in &mut self.title.forms {
                *form = tr!("{form}, then {shortest}", "{form}，然后{shortest}");
            }
        }
        self
    }

    fn numbered(self, number: usize) -> RunName {
        let row = strong([tr!("Run {number}", "运行 {number}")]);
        RunName { row, lead_in: tr!("In run {number}", "运行 {number} 中"), ..self }
    }
}
