//! Converts the `[lesson]` table of a scenario.

use std::ops::Range;

use serde_spanned::Spanned;

use super::Lower;
use crate::lesson::incident::Pool;
use crate::lesson::pointer::Pointer;
use crate::lesson::{
    Answer, Choice, Exercise, Lesson, Measure, Note, Picture, Prediction, Say, Shown, Text,
    TimeUnit, former_panels, main_figure::MainFigure, shown,
};
use crate::schema;
use engine::base::{Dur, localized, tr};
use engine::check::Pattern;
use engine::check::expect::{Role, WriteCount};
use engine::world::plan::{Action, Step};

impl Lower {
    /// Converts a lesson, and adds its explanations to the run as steps. `initial` contains the
    /// steps that set up the network. The exercise begins with the same steps.
    pub(super) fn lesson(
        &mut self,
        spanned: &Spanned<schema::Lesson>,
        initial: Vec<Step>,
    ) -> Option<Lesson> {
        let table = spanned.get_ref();
        let place = spanned.span();
        self.require(&table.order, place.clone(), "order = 1");
        let order = self.number(&table.order, 1..=999, "order").unwrap_or(1) as u32;
        let keys = table.keys.as_ref().map(|keys| self.keys(keys));
        let dial = table.dial.as_ref().and_then(|dial| self.dial(dial));
        let bugs = table.bug.iter().filter_map(|bug| self.bug(bug, &initial)).collect();
        let commands = table.commands.iter().map(|c| self.texts(c.get_ref(), "commands")).collect();
        let mut pools = Vec::new();
        let mut lesson = Lesson {
            order,
            chapter: table.chapter.clone().unwrap_or_default(),
            title: self.text(table.title.as_ref(), &place, "title"),
            goal: self.text(table.goal.as_ref(), &place, "goal"),
            summary: self.text(table.summary.as_ref(), &place, "summary"),
            says: self.says(&table.say),
            predictions: table.predict.iter().filter_map(|p| self.prediction(p)).collect(),
            exercise: self.exercise(&table.exercise, &place, initial, &mut pools)?,
            keys,
            dial,
            bugs,
            pools,
            picture: table.picture.as_ref().map(|p| self.picture(p)),
            commands,
            versions: self.optional_text(&table.versions, "versions"),
            notes: table.note.iter().map(|n| self.note(n)).collect(),
        };
        self.variants(spanned, &mut lesson.pools);
        Some(lesson)
    }

    fn picture(&mut self, spanned: &Spanned<schema::Picture>) -> Picture {
        let caption = self.text(spanned.get_ref().caption.as_ref(), &spanned.span(), "caption");
        let at = self.time(&spanned.get_ref().at, &spanned.span(), "at");
        let pointers = self.pointers(&spanned.get_ref().points);
        Picture { at, keys: spanned.get_ref().keys.clone(), caption, pointers }
    }

    fn note(&mut self, spanned: &Spanned<schema::Note>) -> Note {
        let section = self.section(&spanned.get_ref().section, spanned.span());
        Note { section, text: self.text(spanned.get_ref().text.as_ref(), &spanned.span(), "text") }
    }

    pub(super) fn section(
        &mut self,
        section: &Option<Spanned<String>>,
        place: Range<usize>,
    ) -> String {
        let section = section.as_ref().map_or("", |s| s.get_ref().trim());
        if section.is_empty() {
            self.report_missing_key(place, "section = \"5.6.1\"");
        }
        section.to_string()
    }

    fn says(&mut self, list: &[Spanned<schema::Say>]) -> Vec<Say> {
        let mut says: Vec<Say> = Vec::new();
        for say in list {
            let at = self.time(&say.get_ref().at, &say.span(), "at");
            let text = self.text(say.get_ref().text.as_ref(), &say.span(), "text");
            if says.last().is_some_and(|before| at < before.at) {
                self.report(
                    say.span(),
                    tr!("this text is earlier than the one before it", "这段文字比上一段还早"),
                    tr!("list the texts in order of time", "请按时间顺序排列"),
                );
            }
            self.insert_caption(at, &text);
            let mut shown = self.shown(say.get_ref());
            let mut pointers = self.pointers(&say.get_ref().points);
            let has_points = !pointers.is_empty();
            if has_points {
                shown.figure = MainFigure::default();
            } else {
                pointers.extend(self.implied_pointer(say.get_ref(), shown));
            }
            says.push(Say { at, text, shown, pointers, has_points });
        }
        says
    }

    fn insert_caption(&mut self, at: Dur, text: &Text) {
        // Among the steps of one moment, the texts come first and keep their order.
        let first = self.timeline.steps.partition_point(|s| s.at < at);
        let is_text = |s: &&Step| s.at == at && matches!(s.action, Action::Say { .. });
        let place = first + self.timeline.steps[first..].iter().take_while(is_text).count();
        let action = Action::Say { text: self.with_translation(text) };
        self.timeline.steps.insert(place, Step::new(at, action));
    }

    fn shown(&mut self, say: &schema::Say) -> Shown {
        let figure = say.panel.as_ref().and_then(|name| self.figure(name)).unwrap_or_default();
        let node = say.node.as_ref().and_then(|name| self.node_index(name));
        let speed = say.speed.as_ref().and_then(|speed| self.speed(speed));
        Shown { figure, node, speed }
    }

    fn figure(&mut self, name: &Spanned<String>) -> Option<MainFigure> {
        let former = former_panels::named(name.get_ref()).map(|panel| panel.figure);
        former.or(MainFigure::named(name.get_ref())).or_else(|| {
            let figures = MainFigure::ALL.map(|figure| (figure.name().en, figure));
            self.look_up(name, localized("figure", "图"), figures)
        })
    }

    /// Returns the pointer that a text's `panel` and `node` represent.
    fn implied_pointer(&self, say: &schema::Say, shown: Shown) -> Option<Pointer> {
        let former = say.panel.as_ref().and_then(|name| former_panels::named(name.get_ref()));
        let node = shown.node.filter(|_| shown.figure != MainFigure::Node);
        let view = node.map(|node| Pointer::View(self.nodes[node].name.clone()));
        former.and_then(|panel| panel.pointer.clone()).or(view)
    }

    fn speed(&mut self, speed: &Spanned<schema::Setting>) -> Option<usize> {
        let schema::Setting(text) = speed.get_ref();
        if let Some(index) = shown::speed(text) {
            return Some(index);
        }
        let message = tr!("the player has no speed `{text}`", "播放器没有 `{text}` 这一档速度");
        let help = tr!("choose a multiple of real time: {}", "可选的倍速有 {}", shown::speeds());
        self.reject(speed.span(), message, help)
    }

    fn prediction(&mut self, spanned: &Spanned<schema::Predict>) -> Option<Prediction> {
        let table = spanned.get_ref();
        let place = spanned.span();
        let at = self.time(&table.at, &place, "at");
        let until = self.time(&table.until, &place, "until");
        if until < at {
            self.report(
                place.clone(),
                tr!("`until` must not be earlier than `at`", "`until` 不能早于 `at`"),
                None,
            );
        }
        let question = self.text(table.question.as_ref(), &place, "question");
        let because = self.text(table.because.as_ref(), &place, "because");
        let question_pointers = self.pointers(&table.points);
        let answer_pointers = if table.shows.0.is_empty() {
            question_pointers.clone()
        } else {
            self.pointers(&table.shows)
        };
        let answer = self.answer(table, place)?;
        Some(Prediction {
            at,
            until,
            question,
            answer,
            because,
            question_pointers,
            answer_pointers,
        })
    }

    fn answer(&mut self, table: &schema::Predict, place: Range<usize>) -> Option<Answer> {
        Some(match (&table.number, table.choices.len()) {
            (Some(measure), 0) => {
                let near = self.number(&table.near, 0..=1_000_000, "near");
                Answer::Number { measure: self.measure(measure)?, near: near.unwrap_or(0) as u64 }
            }
            (None, 2..) => Answer::Choice(table.choices.iter().map(|c| self.choice(c)).collect()),
            _ => {
                let help = tr!(
                    "give it either `number` or at least two `choices`",
                    "请写上 `number` 或至少两个 `choices`，二者取其一"
                );
                self.report_missing(
                    place,
                    tr!("the question cannot be answered", "这道题无法作答"),
                    help,
                );
                return None;
            }
        })
    }

    fn choice(&mut self, spanned: &Spanned<schema::Choice>) -> Choice {
        let text = self.text(spanned.get_ref().text.as_ref(), &spanned.span(), "text");
        let expect = match &spanned.get_ref().expect {
            Some(e) => self.conditions_of_choice(e),
            None => {
                self.report_missing_key(spanned.span(), "expect.role.n4 = \"master\"");
                Vec::new()
            }
        };
        Choice { text, expect }
    }

    pub(super) fn measure(&mut self, spanned: &Spanned<schema::Measure>) -> Option<Measure> {
        let place = spanned.span();
        Some(match spanned.get_ref() {
            schema::Measure::Slot(key) => Measure::Slot(key.clone()),
            schema::Measure::Slots(node) => Measure::Slots(self.node(node)),
            schema::Measure::Epoch(node) => Measure::Epoch(self.node(node)),
            schema::Measure::Times(what) => Measure::Times(self.event_pattern(what, place)?),
            schema::Measure::HostsWith(what) => {
                Measure::HostsWith(self.event_pattern(what, place)?)
            }
            schema::Measure::Nodes(role) => {
                let roles =
                    [("master", Role::Master), ("replica", Role::Replica), ("down", Role::Down)];
                Measure::Nodes(self.look_up(role, localized("role", "角色"), roles)?)
            }
            schema::Measure::Seconds(b) => self.between(b, place, TimeUnit::Seconds)?,
            schema::Measure::Milliseconds(b) => self.between(b, place, TimeUnit::Milliseconds)?,
            schema::Measure::Gap(client) => Measure::Gap(self.node_or_client(client)),
            schema::Measure::Writes(w) => {
                let client = w.client.as_ref().map(|c| self.node_or_client(c));
                let count = self.require(&w.count, place, "count = \"lost\"")?;
                let counts = WriteCount::ALL.map(|what| (what.name(), what.index()));
                Measure::Writes {
                    client,
                    count: self.look_up(count, localized("count of writes", "写入计数"), counts)?,
                }
            }
            schema::Measure::Reply(r) => {
                Measure::Reply { node: self.required_node(&r.node, place)?, field: r.field.clone() }
            }
        })
    }

    fn between(
        &mut self,
        b: &schema::Between,
        place: Range<usize>,
        unit: TimeUnit,
    ) -> Option<Measure> {
        let from = self.require(&b.from, place.clone(), "from = { what = \"killed\" }")?;
        let to = self.require(&b.to, place, "to = { what = \"promoted\" }")?;
        let from = self.event_pattern(from.get_ref(), from.span())?;
        let to = self.event_pattern(to.get_ref(), to.span())?;
        Some(Measure::Between { from, to, unit })
    }

    pub(super) fn event_pattern(
        &mut self,
        table: &schema::What,
        place: Range<usize>,
    ) -> Option<Pattern> {
        self.pattern(&table.what, &table.on, &table.about, place)
    }

    fn exercise(
        &mut self,
        spanned: &Option<Spanned<schema::Exercise>>,
        lesson: &Range<usize>,
        mut steps: Vec<Step>,
        pools: &mut Vec<Pool>,
    ) -> Option<Exercise> {
        let Some(spanned) = spanned else {
            let help = tr!("add [lesson.exercise]", "请添加 [lesson.exercise]");
            self.report_missing(
                lesson.clone(),
                tr!("the lesson has no exercise", "课程没有练习"),
                help,
            );
            return None;
        };
        let table = spanned.get_ref();
        let place = spanned.span();
        let task = self.text(table.task.as_ref(), &place, "task");
        let hints = table.hints.iter().map(|h| self.text(Some(h), &place, "hints")).collect();
        let end = self.time(&table.end, &place, "end");
        steps.extend(self.separate_steps(&table.step));
        let solution = self.separate_steps(&table.solution);
        let pause = self.pause(table, end);
        self.reject_prints(&table.check);
        self.reject_goals_after(end, &table.check);
        self.reject_time_after(end, table.deadline.as_ref());
        let mistakes = self.mistakes(table, pause, end);
        let pointers = self.pointers(&table.points);
        let goals = self.goals(&table.check);
        if table.incident.is_none() && (table.check.is_empty() || solution.is_empty()) {
            let help = tr!(
                "add [[lesson.exercise.check]] and [[lesson.exercise.solution]]",
                "请添加 [[lesson.exercise.check]] 和 [[lesson.exercise.solution]]"
            );
            self.report_missing(
                place.clone(),
                tr!("the exercise needs a check and a solution", "练习需要有检查项和解答"),
                help,
            );
        }
        if steps.iter().chain(&solution).any(|s| s.at > end) {
            self.report(
                place,
                tr!("the exercise ends before its last step", "练习在最后一个步骤之前就结束了"),
                None,
            );
        }
        let exercise = Exercise {
            task,
            hints,
            steps,
            end,
            pause,
            deadline: table.deadline.as_ref().map(|deadline| deadline.get_ref().0),
            blind: table.blind,
            pointers,
            goals,
            mistakes,
            solution,
        };
        if let Some(incident) = &table.incident {
            pools.push(self.pool(incident, exercise.clone())?);
        }
        Some(exercise)
    }

    /// Converts the steps of another run than the lesson's own.
    pub(super) fn separate_steps(&mut self, list: &[Spanned<schema::Step>]) -> Vec<Step> {
        let own_steps = std::mem::take(&mut self.timeline.steps);
        let own_expectations = self.timeline.expectations.len();
        self.steps(list);
        if self.timeline.expectations.len() > own_expectations {
            self.timeline.expectations.truncate(own_expectations);
            self.notes.push(tr!(
                "`expect` is not checked in the steps of an exercise. Move it to a `check` table \
                 or a top-level [[step]]",
                "练习步骤中的 `expect` 不会被检查。请把它移到 `check` 表或顶层的 [[step]] 中"
            ));
        }
        std::mem::replace(&mut self.timeline.steps, own_steps)
    }

    pub(super) fn time(
        &mut self,
        time: &Option<Spanned<schema::Time>>,
        place: &Range<usize>,
        key: &str,
    ) -> Dur {
        let time = self.require(time, place.clone(), &format!("{key} = \"10s\""));
        time.map_or(Dur::ZERO, |time| time.get_ref().0)
    }
}
