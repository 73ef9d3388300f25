//! Formats the text of the lesson's panel and dialogs into lines.

use super::words::{self, Localized};
use super::wrap::{width, wrap};
use super::{LessonPlayer, Stage};
use crate::base::Lang;
use crate::player::answers::{answer, change, command, found, name, tolerance, with_unit};
use crate::scenario::lesson::{Answer, exam::Truth};
use crate::tui::{text::moment, theme::Ink};

/// A line of text with its style.
pub(super) type Line = (String, Ink);

/// Builds a list of lines, each at most `room` columns wide.
struct Page<'a> {
    c: &'a LessonPlayer,
    room: usize,
    lines: Vec<Line>,
}

/// Returns whether the panel shows captions in this stage, with the latest at the bottom.
pub(super) fn is_narration(stage: Stage) -> bool {
    matches!(stage, Stage::Watch | Stage::Free)
}

/// Returns the panel's text, wrapped to `room` columns. `height` is the number of visible lines.
pub(super) fn panel(c: &LessonPlayer, room: usize, height: usize) -> Vec<Line> {
    let mut p = Page { c, room, lines: Vec::new() };
    match c.stage {
        Stage::Ask(i) => {
            p.question(i);
            p.earlier_texts(height);
        }
        Stage::Known(i) => {
            p.answer(i);
            p.earlier_texts(height);
        }
        Stage::Exercise | Stage::Advice => p.exercise(height),
        Stage::Proof | Stage::Summary => p.proof(),
        Stage::Goal => {}
        _ => p.narration(),
    }
    // If there is not enough space, remove empty lines first.
    let mut over = p.lines.len().saturating_sub(height);
    p.lines.retain(|(text, _)| {
        let goes = text.is_empty() && over > 0;
        over -= usize::from(goes);
        !goes
    });
    p.lines
}

/// Returns the current caption, and as many complete earlier ones as fit above it.
pub(super) fn newest(c: &LessonPlayer, room: usize, height: usize) -> Vec<Line> {
    let mut p = Page { c, room, lines: Vec::new() };
    p.narration();
    // Captions are separated by empty lines.
    let texts = p.lines.split(|(text, _)| text.is_empty()).rev();
    let mut lines: Vec<Line> = Vec::new();
    for text in texts {
        let used = lines.len() + text.len();
        if !lines.is_empty() && used > height {
            break;
        }
        let gap = (!lines.is_empty() && used < height).then(|| (String::new(), Ink::Text));
        lines.splice(0..0, text.iter().cloned().chain(gap));
    }
    lines
}

/// Returns the height of the longest caption, in lines.
pub(super) fn longest_text(c: &LessonPlayer, room: usize) -> usize {
    let all = c.lesson.says.iter().map(|say| wrap(say.text.get(c.lang), room - VOICE.len()).len());
    all.max().unwrap_or(0)
}

/// Line prefixes of the current caption and of earlier captions.
const VOICE: [&str; 2] = ["┃ ", "  "];

impl Page<'_> {
    fn say(&self, s: &Localized) -> &'static str {
        s.get(self.c.lang)
    }

    fn add(&mut self, ink: Ink, text: &str) {
        self.lines.extend(wrap(text, self.room).into_iter().map(|l| (l, ink)));
    }

    /// Adds an empty line, unless the last line is already empty.
    fn gap(&mut self) {
        if self.lines.last().is_some_and(|(text, _)| !text.is_empty()) {
            self.lines.push((String::new(), Ink::Text));
        }
    }

    fn voice(&mut self, is_now: bool, text: &str) {
        let (mark, ink) = if is_now { (VOICE[0], Ink::Voice) } else { (VOICE[1], Ink::Text) };
        let lines = wrap(text, self.room.saturating_sub(width(mark)));
        self.lines.extend(lines.into_iter().map(|l| (format!("{mark}{l}"), ink)));
    }

    /// Inserts as many of the latest captions as fit in full above a question or its answer.
    fn earlier_texts(&mut self, height: usize) {
        // Earlier captions don't count towards the panel's preferred size.
        let mut room =
            if height == usize::MAX { 0 } else { height.saturating_sub(self.lines.len()) };
        for i in self.c.narration.at.map_or(0..0, |i| 0..i + 1).rev() {
            let mut p = Page { c: self.c, room: self.room, lines: Vec::new() };
            p.voice(false, &self.c.text(i));
            p.gap();
            if p.lines.len() > room {
                break;
            }
            room -= p.lines.len();
            self.lines.splice(0..0, p.lines);
        }
    }

    /// Adds all captions shown so far, oldest first.
    fn narration(&mut self) {
        let free = self.c.stage == Stage::Free;
        // The first caption is already visible while the cluster forms.
        let now = self.c.narration.at.unwrap_or(0);
        for i in 0..(now + 1).min(self.c.lesson.says.len()) {
            self.gap();
            self.voice(i == now && !free, &self.c.text(i));
        }
        if free {
            self.gap();
            self.voice(true, self.say(&words::FREE));
        }
    }

    fn question(&mut self, i: usize) {
        let p = &self.c.lesson.predictions[i];
        self.add(Ink::Strong, p.question.get(self.c.lang));
        self.gap();
        match &p.answer {
            Answer::Choice(choices) => {
                for (n, choice) in choices.iter().enumerate() {
                    self.add(Ink::Text, &format!("{}  {}", n + 1, choice.text.get(self.c.lang)));
                }
            }
            Answer::Number { measure, near } => {
                let typed = with_unit(measure, &format!("{}▏", self.c.typed), self.c.lang);
                self.add(
                    Ink::Accent,
                    &format!("> {typed}   {}", tolerance(measure, *near, self.c.lang)),
                );
            }
        }
    }

    /// Adds a question with the verdict on the learner's answer, the correct answer, the
    /// explanation and the evidence.
    fn answer(&mut self, i: usize) {
        let (c, p, r) = (self.c, &self.c.lesson.predictions[i], &self.c.replies[i]);
        self.add(Ink::Text, p.question.get(c.lang));
        self.gap();
        let truth = r.truth.unwrap_or(Truth::Choice(usize::MAX));
        let close = r.given.is_some_and(|given| p.is_close(given, truth));
        let (verdict, ink) = match (r.given, r.right) {
            (None, _) => (&words::SKIPPED, Ink::Warn),
            (_, true) => (&words::RIGHT, Ink::Good),
            _ if close => (&words::CLOSE, Ink::Warn),
            _ => (&words::WRONG, Ink::Bad),
        };
        let mut told = vec![self.say(verdict).to_string()];
        let other = r.given.filter(|given| *given != truth);
        told.extend(other.map(|given| words::YOU_SAID.with(c.lang, &[&said(c, i, given)])));
        told.push(words::ANSWER.with(c.lang, &[&said(c, i, truth)]));
        if let (Answer::Number { measure, near }, Some(_)) = (&p.answer, other) {
            told.push(tolerance(measure, *near, c.lang));
        }
        self.add(ink, told.join(if c.lang == Lang::En { " " } else { "" }).trim_end());
        self.unkept();
        self.gap();
        self.add(Ink::Voice, p.because.get(c.lang));
        self.gap();
        let seen = evidence(c, i);
        if !seen.is_empty() {
            self.add(Ink::Text, &words::MEASURED.with(c.lang, &[&moment(p.until), &seen]));
        }
    }

    /// Adds the task, the last hint and, if there is space, the result of the last check.
    /// [`Stage::Advice`] always shows the result, and all hints so far.
    fn exercise(&mut self, height: usize) {
        self.voice(true, self.c.lesson.exercise.task.get(self.c.lang));
        self.gap();
        if self.c.stage == Stage::Advice {
            self.verdicts();
            return self.hints(0);
        }
        self.hints(self.c.hints.saturating_sub(1));
        let needed = self.lines.len();
        self.verdicts();
        if self.lines.iter().filter(|(text, _)| !text.is_empty()).count() > height {
            self.lines.truncate(needed);
        }
    }

    fn hints(&mut self, first: usize) {
        let all = &self.c.lesson.exercise.hints;
        for i in first..self.c.hints {
            let head = format!("{} {}/{}", self.say(&words::HINT), i + 1, all.len());
            self.add(Ink::Text, &words::PAIR.with(self.c.lang, &[&head, &all[i].get(self.c.lang)]));
        }
    }

    /// Adds the result of the last check.
    fn verdicts(&mut self) {
        let c = self.c;
        if let Some(v) = c.verdicts.iter().find(|v| !v.ok) {
            self.add(Ink::Warn, &words::FAILED.with(c.lang, &[&moment(v.at)]));
        }
        // List unmet goals first, in case they don't all fit.
        let (good, bad): (Vec<_>, Vec<_>) = c.verdicts.iter().partition(|v| v.ok);
        for v in bad.into_iter().chain(good) {
            let (sign, ink) = if v.ok { ("✓", Ink::Good) } else { ("✗", Ink::Bad) };
            let text =
                if v.ok { v.text.clone() } else { words::ACTUAL.with(c.lang, &[&v.text, &v.seen]) };
            self.add(ink, &format!("{sign} {text}"));
        }
    }

    fn proof(&mut self) {
        let end = self.c.lesson.exercise.end;
        // The run may already be past the end of the exercise.
        match self.c.now() > end {
            true => self.add(Ink::Good, self.say(&words::SOLVED)),
            false => self.add(Ink::Good, &words::PROOF.with(self.c.lang, &[&moment(end)])),
        }
        self.unkept();
        self.changes();
    }

    /// Adds a comparison of the exercise with and without the learner's actions.
    fn changes(&mut self) {
        let c = self.c;
        if !c.changes.is_empty() {
            self.add(Ink::Text, self.say(&words::CHANGED));
        }
        for effect in &c.changes {
            let [what, before, after] = change(effect, c.lang);
            let line = words::PAIR.with(c.lang, &[&what, &format!("{before} → {after}")]);
            self.add(Ink::Strong, &format!("· {line}"));
        }
    }

    /// Adds a warning if the progress could not be saved.
    fn unkept(&mut self) {
        if let Some(why) = &self.c.unkept {
            self.add(Ink::Bad, &words::UNKEPT.with(self.c.lang, &[why]));
        }
    }

    fn goal(&mut self) {
        let (l, lang) = (&self.c.lesson, self.c.lang);
        self.add(Ink::Strong, l.title.get(lang));
        self.gap();
        self.add(Ink::Text, l.goal.get(lang));
    }

    fn summary(&mut self) {
        let (c, l) = (self.c, &self.c.lesson);
        self.add(Ink::Good, self.say(&words::SOLVED));
        self.unkept();
        self.changes();
        self.add(Ink::Text, &words::SCORE.with(c.lang, &[&c.score(), &c.replies.len()]));
        self.gap();
        self.add(Ink::Text, l.summary.get(c.lang));
        if let Some(versions) = &l.versions {
            self.gap();
            self.add(Ink::Text, versions.get(c.lang));
        }
        self.gap();
        self.add(Ink::Strong, self.say(&words::COMMANDS));
        let room = self.room.saturating_sub(6);
        for text in &l.commands {
            let command = command(text, c.lang);
            // Long commands wrap onto an indented line, and their comment moves to a line of its
            // own.
            let parts = match command.split_once('#').filter(|_| width(&command) > room) {
                _ if width(&command) + 2 <= self.room => vec![command],
                Some((line, what)) => {
                    [wrap(line.trim_end(), room), wrap(&format!("#{what}"), room)].concat()
                }
                None => wrap(&command, room),
            };
            let part = |(i, l): (usize, String)| {
                (format!("{}{l}", " ".repeat(2 + 4 * i.min(1))), Ink::Text)
            };
            self.lines.extend(parts.into_iter().enumerate().map(part));
        }
    }
}

/// Returns the title and the text of the dialog.
pub(super) fn dialog_text(c: &LessonPlayer, room: usize) -> (&'static str, Vec<Line>) {
    let mut p = Page { c, room, lines: Vec::new() };
    let name = if c.stage == Stage::Goal { words::GOAL } else { words::SUMMARY };
    if c.stage == Stage::Goal {
        p.goal()
    } else {
        p.summary()
    }
    p.gap();
    (name.get(c.lang), p.lines)
}

/// Formats an answer to question `i` for display.
fn said(c: &LessonPlayer, i: usize, truth: Truth) -> String {
    let said = answer(&c.lesson.predictions[i], truth, c.lang);
    said.unwrap_or_else(|| words::NO_ANSWER.get(c.lang).to_string())
}

/// Maximum number of events to list as evidence for an answer.
const NAMED: usize = 3;

/// Describes the events that prove the answer, or the measured value if there are none.
fn evidence(c: &LessonPlayer, i: usize) -> String {
    let p = &c.lesson.predictions[i];
    let between = words::SEMICOLON.get(c.lang);
    let Answer::Number { measure, .. } = &p.answer else {
        return c.proof.iter().map(|f| found(f, c.lang)).collect::<Vec<_>>().join(between);
    };
    let (w, formed) =
        (c.model.timeline().world(), c.model.timeline().formed_at().unwrap_or_default());
    let events = measure.events(w, c.model.record(), formed + p.until);
    if events.is_empty() {
        return match c.replies[i].truth {
            Some(Truth::Number(n)) => {
                words::PAIR.with(c.lang, &[&name(measure, c.lang), &with_unit(measure, &n, c.lang)])
            }
            _ => name(measure, c.lang),
        };
    }
    let describe = |e: &&crate::trace::Event| {
        let at = crate::tui::text::seconds(c.model.relative(e.at), 3);
        format!("{at} s {} {}", c.model.who(e), c.model.words(e))
    };
    let mut all: Vec<String> = events.iter().take(NAMED).map(describe).collect();
    if events.len() > NAMED {
        all.push("...".into());
    }
    all.join(between)
}
