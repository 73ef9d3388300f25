//! Describes events and narration in the user's language.

use super::{Model, READING, is_landmark};
use crate::base::SimTime;
use crate::player::{steps, text};
use crate::trace::{Event, Fact};
use crate::tui::words::{self, localized};
use crate::world::{probe::view::Observer, timeline::Timeline};

impl Model {
    /// Returns the name of an event's source, which is usually a node.
    pub fn who(&self, event: &Event) -> &str {
        let names = &self.timeline.world().names;
        let name = names.host_name(event.host);
        match &event.fact {
            Fact::Say { .. } => self.say(localized("narrator", "旁白")),
            // The event is global, not tied to any host.
            _ if name == "world" && names.find_host(name) != Some(event.host) => {
                self.say(localized("world", "全局"))
            }
            _ => name,
        }
    }
    /// Describes an event in the user's language.
    pub fn words(&self, event: &Event) -> String {
        let words = self.words_of(&self.timeline, event);
        match event.fact {
            Fact::Say { .. } => self.marked(event.at, words),
            _ => words,
        }
    }
    /// Describes an event from the given branch.
    pub fn words_of(&self, branch: &Timeline, event: &Event) -> String {
        match &event.fact {
            Fact::Say { text } => format!("“{}”", self.translated(text)),
            _ => text::describe(branch, event, self.lang),
        }
    }
    /// Translates text from the scenario.
    pub(super) fn translated<'a>(&'a self, text: &'a str) -> &'a str {
        self.timeline.world().plan.text_in(text, self.lang)
    }
    /// Adds a caveat to scenario text if the user changed the run before `at`, because the text
    /// describes the original run.
    pub fn marked(&self, at: SimTime, written: String) -> String {
        let mut before = self.timeline.actions().iter().take_while(|(t, _)| *t <= at);
        match before.any(|(_, action)| steps::changes(action)) {
            true => words::UNCHANGED.with(self.lang, &[&written]),
            false => written,
        }
    }

    pub fn observer_text(&self) -> String {
        match self.observer {
            Observer::Truth => self.say(words::AS_IT_IS).to_string(),
            Observer::Node(h) => words::AS_SEEN.with(self.lang, &[&self.host_name(h)]),
        }
    }

    /// Returns the current narration, unless it is muted.
    pub fn narration(&self) -> Option<&str> {
        if self.muted { None } else { self.said.as_deref() }
    }

    /// Returns the latest narration, unless it has timed out and a landmark event has happened
    /// since.
    pub(super) fn current_narration(&self) -> Option<String> {
        let past = self.past();
        let (i, text) = past.iter().enumerate().rev().find_map(|(i, e)| match &e.fact {
            Fact::Say { text } => Some((i, text)),
            _ => None,
        })?;
        let at = past[i].at;
        let is_old = || past[i..].iter().any(|e| e.at > at && is_landmark(&e.fact));
        if self.now() >= at + READING && is_old() {
            return None;
        }
        Some(self.marked(at, self.translated(text).to_string()))
    }
}
