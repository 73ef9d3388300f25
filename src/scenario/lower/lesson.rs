//! Converts the `[lesson]` table of a scenario.

use std::ops::Range;

use serde_spanned::Spanned;

use super::super::lesson::staging::{QuestionPointers, implied};
use super::super::lesson::{
    Answer, Choice, Exercise, Lesson, Measure, Note, Picture, Prediction, Say, Shown, Text,
    TimeUnit, panel::Panel, shown, text::unfold,
};
use super::super::schema;
use super::Lower;
use crate::base::Dur;
use crate::check::{Expectation, Pattern, expect::WRITE_COUNTS};
use crate::world::plan::{Action, Step};

impl Lower {
    /// Converts a lesson, and adds its explanations to the run as steps. `initial` contains the
    /// steps that set up the network. The exercise begins with the same steps.
    pub(super) fn lesson(
        &mut self,
        l: &Spanned<schema::Lesson>,
        initial: Vec<Step>,
    ) -> Option<Lesson> {
        let (t, place) = (l.get_ref(), l.span());
        self.need(&t.order, place.clone(), "the lesson has no order", "add: order = 1");
        let order = self.number(&t.order, 1..=999, "place of a lesson").unwrap_or(1) as u32;
        self.staging.keys = t.keys.as_ref().map(|keys| self.keys(keys));
        self.staging.dial = t.dial.as_ref().and_then(|dial| self.dial(dial));
        self.staging.bugs = t.bug.iter().filter_map(|bug| self.bug(bug, &initial)).collect();
        self.staging.commands =
            t.commands.iter().map(|c| self.texts(c.get_ref(), "command")).collect();
        Some(Lesson {
            order,
            chapter: t.chapter.clone().unwrap_or_default(),
            title: self.text(t.title.as_ref(), &place, "title"),
            goal: self.text(t.goal.as_ref(), &place, "goal"),
            summary: self.text(t.summary.as_ref(), &place, "summary"),
            says: self.says(&t.say),
            predictions: t.predict.iter().filter_map(|p| self.prediction(p)).collect(),
            exercise: self.exercise(&t.exercise, &place, initial)?,
            picture: t.picture.as_ref().map(|p| self.picture(p)),
            commands: self.staging.commands.iter().map(|command| command.en.clone()).collect(),
            versions: self.optional_text(&t.versions, "versions"),
            notes: t.note.iter().map(|n| self.note(n)).collect(),
        })
    }

    fn picture(&mut self, p: &Spanned<schema::Picture>) -> Picture {
        let caption = self.text(p.get_ref().caption.as_ref(), &p.span(), "caption");
        let at = self.time(&p.get_ref().at, &p.span(), "the picture");
        self.staging.picture = self.pointers(&p.get_ref().points);
        Picture { at, keys: p.get_ref().keys.clone(), caption }
    }

    fn note(&mut self, n: &Spanned<schema::Note>) -> Note {
        let section = self.section(&n.get_ref().section, n.span(), "the note");
        Note { section, text: self.text(n.get_ref().text.as_ref(), &n.span(), "text") }
    }

    pub(super) fn section(
        &mut self,
        section: &Option<Spanned<String>>,
        place: Range<usize>,
        what: &str,
    ) -> String {
        let section = section.as_ref().map_or("", |s| s.get_ref().trim());
        if section.is_empty() {
            let message = format!("{what} does not say which section of the textbook it is about");
            self.missing(place, message, "add for example: section = \"5.6.1\"");
        }
        section.to_string()
    }

    fn says(&mut self, list: &[Spanned<schema::Say>]) -> Vec<Say> {
        let mut says: Vec<Say> = Vec::new();
        for say in list {
            let at = self.time(&say.get_ref().at, &say.span(), "what is said");
            let text = self.text(say.get_ref().text.as_ref(), &say.span(), "text");
            if says.last().is_some_and(|before| at < before.at) {
                self.wrong(
                    say.span(),
                    "this is earlier than the line before it",
                    "list the lines in order of time",
                );
            }
            // Among the steps of one moment, the texts come first and keep their order.
            let first = self.steps.partition_point(|s| s.at < at);
            let is_text = |s: &&Step| s.at == at && matches!(s.action, Action::Say { .. });
            let place = first + self.steps[first..].iter().take_while(is_text).count();
            let action = Action::Say { text: self.with_translation(&text) };
            self.steps.insert(place, Step { at, action });
            let shown = self.shown(say.get_ref());
            let mut pointers = self.pointers(&say.get_ref().points);
            if pointers.is_empty() {
                let nodes: Vec<&str> = self.nodes.iter().map(|n| n.name.as_str()).collect();
                pointers = implied(shown, &nodes);
            } else {
                self.staging.pointing_says += 1;
            }
            self.staging.says.push(pointers);
            says.push(Say { at, text, shown });
        }
        says
    }

    fn shown(&mut self, say: &schema::Say) -> Shown {
        let panel = say.panel.as_ref().and_then(|name| {
            Panel::named(name.get_ref())
                .or_else(|| self.pick(name, "panel", Panel::ALL.map(|p| (p.name(), p))))
        });
        let node = say.node.as_ref().and_then(|name| self.node_index(name));
        let speed = say.speed.as_ref().and_then(|speed| {
            let (text, help) =
                (&speed.get_ref().0, format!("times real time: {}", shown::speeds()));
            shown::speed(text).or_else(|| {
                self.reject(speed.span(), format!("the player has no speed `{text}`"), &help)
            })
        });
        Shown { panel, node, speed }
    }

    fn prediction(&mut self, p: &Spanned<schema::Predict>) -> Option<Prediction> {
        let (t, place) = (p.get_ref(), p.span());
        let at = self.time(&t.at, &place, "the question");
        let until = self.time(&t.until, &place, "the answer (until)");
        if until < at {
            self.wrong(place.clone(), "the answer is known before the question is asked", "");
        }
        let question = self.text(t.question.as_ref(), &place, "question");
        let because = self.text(t.because.as_ref(), &place, "because");
        let asked = self.pointers(&t.points);
        let answered = if t.shows.0.is_empty() { asked.clone() } else { self.pointers(&t.shows) };
        self.staging.questions.push(QuestionPointers { asked, answered });
        let answer = match (&t.number, t.choices.len()) {
            (Some(measure), 0) => {
                let near = self.number(&t.near, 0..=1_000_000, "distance");
                Answer::Number { measure: self.measure(measure)?, near: near.unwrap_or(0) as u64 }
            }
            (None, 2..) => {
                Answer::Choice(t.choices.iter().map(|c| self.choice(c, until)).collect())
            }
            _ => {
                let help = "give it `number`, or two `choices` and more";
                self.missing(place, "the question has no way to be answered", help);
                return None;
            }
        };
        Some(Prediction { at, until, question, answer, because })
    }

    fn choice(&mut self, c: &Spanned<schema::Choice>, at: Dur) -> Choice {
        let text = self.text(c.get_ref().text.as_ref(), &c.span(), "text");
        let expect = match &c.get_ref().expect {
            Some(e) => self.apart(|l| l.expect(e.get_ref(), e.span(), at, 0)).1,
            None => {
                let help = "add expect: what holds in the run if this is the answer";
                self.missing(c.span(), "nothing says when this choice is right", help);
                Vec::new()
            }
        };
        Choice { text, expect: expect.into_iter().map(|e| e.expect).collect() }
    }

    pub(super) fn measure(&mut self, m: &Spanned<schema::Measure>) -> Option<Measure> {
        let place = m.span();
        Some(match m.get_ref() {
            schema::Measure::Slot(key) => Measure::Slot(key.clone()),
            schema::Measure::Slots(node) => Measure::Slots(self.node(node)),
            schema::Measure::Epoch(node) => Measure::Epoch(self.node(node)),
            schema::Measure::Times(what) => Measure::Times(self.what(what, place)?),
            schema::Measure::Seconds(b) => self.between(b, place, TimeUnit::Seconds)?,
            schema::Measure::Milliseconds(b) => self.between(b, place, TimeUnit::Milliseconds)?,
            schema::Measure::Gap(client) => Measure::Gap(self.node_or_client(client)),
            schema::Measure::Writes(w) => {
                let client = w.client.as_ref().map(|c| self.node_or_client(c));
                let help = "add: count = \"lost\"";
                let count = self.need(&w.count, place, "this does not say which count", help)?;
                let counts = WRITE_COUNTS.into_iter().zip(0..);
                Measure::Writes { client, count: self.pick(count, "count of writes", counts)? }
            }
            schema::Measure::Reply(r) => {
                Measure::Reply { node: self.needed_node(&r.node, place)?, field: r.field.clone() }
            }
        })
    }

    fn between(
        &mut self,
        b: &schema::Between,
        place: Range<usize>,
        unit: TimeUnit,
    ) -> Option<Measure> {
        let help =
            "write: seconds = { from = { what = \"killed\" }, to = { what = \"promoted\" } }";
        let both = b.from.as_ref().zip(b.to.as_ref());
        let &(from, to) = self.need(&both, place, "a time lies between two happenings", help)?;
        let (from, to) =
            (self.what(from.get_ref(), from.span())?, self.what(to.get_ref(), to.span())?);
        Some(Measure::Between { from, to, unit })
    }

    pub(super) fn what(&mut self, t: &schema::What, place: Range<usize>) -> Option<Pattern> {
        self.pattern(&t.what, &t.on, &t.about, place)
    }

    fn exercise(
        &mut self,
        e: &Option<Spanned<schema::Exercise>>,
        lesson: &Range<usize>,
        mut steps: Vec<Step>,
    ) -> Option<Exercise> {
        let e =
            self.need(e, lesson.clone(), "the lesson has no exercise", "add: [lesson.exercise]")?;
        let (t, place) = (e.get_ref(), e.span());
        let task = self.text(t.task.as_ref(), &place, "task");
        let hints = t.hints.iter().map(|h| self.text(Some(h), &place, "hint")).collect();
        let end = self.time(&t.end, &place, "the exercise (end)");
        steps.extend(self.apart(|l| l.steps(&t.step, true)).0);
        let (solution, _) = self.apart(|l| l.steps(&t.solution, true));
        self.staging.exercise = self.task(t, end);
        if t.check.is_empty() || solution.is_empty() {
            let help = "add [[lesson.exercise.check]] and [[lesson.exercise.solution]]";
            self.missing(place.clone(), "the exercise has no check, or no solution", help);
        }
        if steps.iter().chain(&solution).any(|s| s.at > end) {
            self.wrong(place, "the exercise ends before its last step", "");
        }
        let check = self.staging.exercise.goals.iter().flat_map(|g| g.expect.clone()).collect();
        Some(Exercise { task, hints, steps, end, check, solution })
    }

    /// Runs `f` and captures the steps and expectations it adds, keeping them out of the main run.
    pub(super) fn apart(&mut self, f: impl FnOnce(&mut Lower)) -> (Vec<Step>, Vec<Expectation>) {
        let run = (std::mem::take(&mut self.steps), std::mem::take(&mut self.expectations));
        f(self);
        let found = (std::mem::take(&mut self.steps), std::mem::take(&mut self.expectations));
        (self.steps, self.expectations) = run;
        found
    }

    pub(super) fn time(
        &mut self,
        time: &Option<Spanned<schema::Time>>,
        place: &Range<usize>,
        what: &str,
    ) -> Dur {
        let message = format!("{what} has no time");
        let time = self.need(time, place.clone(), message, "add for example: at = \"10s\"");
        time.map_or(Dur::ZERO, |time| time.get_ref().0)
    }

    /// Converts a user-visible string. If it is given in several languages, returns the English
    /// text and stores the translation.
    pub(super) fn told(&mut self, told: &Spanned<schema::Told>, what: &str) -> String {
        match told.get_ref() {
            schema::Told::Each(each) => {
                let text = self.text(Some(each), &told.span(), what);
                self.with_translation(&text)
            }
            schema::Told::One(one) => {
                if one.trim().is_empty() {
                    self.wrong(told.span(), format!("the {what} is empty"), "");
                }
                one.trim().to_string()
            }
        }
    }

    /// Returns the English text for the plan, and stores its translation.
    pub(super) fn with_translation(&mut self, text: &Text) -> String {
        self.translations.push([text.en.clone(), text.zh.clone()]);
        text.en.clone()
    }

    pub(super) fn optional_text(
        &mut self,
        text: &Option<Spanned<schema::Text>>,
        what: &str,
    ) -> Option<Text> {
        text.as_ref().map(|text| self.text(Some(text), &text.span(), what))
    }

    /// Converts a string that must exist in every language.
    pub(super) fn text(
        &mut self,
        text: Option<&Spanned<schema::Text>>,
        place: &Range<usize>,
        what: &str,
    ) -> Text {
        let Some(t) = text else {
            let help = format!("add: {what} = {{ en = \"...\", zh = \"...\" }}");
            self.missing(place.clone(), format!("there is no {what}"), &help);
            return Text::default();
        };
        let mut one = |text: &Option<String>, lang: &str| {
            let text = text.as_deref().map(unfold).unwrap_or_default();
            if text.is_empty() {
                self.missing(
                    t.span(),
                    format!("the {what} has no `{lang}`"),
                    "every text is in en and zh",
                );
            }
            text
        };
        Text { en: one(&t.get_ref().en, "en"), zh: one(&t.get_ref().zh, "zh") }
    }
}
