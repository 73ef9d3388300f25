//! Converts the parts of `[lesson]` that are stops of their own.

use std::ops::Range;

use serde_spanned::Spanned;

use super::Lower;
use super::groups::Naming;
use crate::lesson::Text;
use crate::lesson::goal::{Asks, Goal, GoalTime};
use crate::lesson::pointer::Pointer;
use crate::lesson::replies::Sent;
use crate::lesson::staging::{Dial, Keys, Mistake, Notch, Quantity, Reading};
use crate::schema::{self, Words};
use crate::vary::{Setting, check_key};
use engine::base::{Dur, localized, tr};

/// The maximum number of a dial's values and of its measures.
const MAX_NOTCHES: usize = 7;
const MAX_READINGS: usize = 2;

impl Lower {
    pub(super) fn pointers(&mut self, points: &Words) -> Vec<Pointer> {
        let mut pointers = Vec::new();
        for text in &points.0 {
            let nodes: Vec<&str> = self.nodes.iter().map(|n| n.name.as_str()).collect();
            let clients: Vec<&str> = self.clients.iter().map(|c| c.name.as_str()).collect();
            match Pointer::parse(text.get_ref(), &nodes, &clients) {
                Ok(pointer) => pointers.push(pointer),
                Err(_) if self.gaps.may_lack_names => {}
                Err(why) => self.report(text.span(), why, None),
            }
        }
        pointers
    }

    pub(super) fn keys(&mut self, spanned: &Spanned<schema::Keys>) -> Keys {
        let table = spanned.get_ref();
        if self.is_standalone {
            self.report(
                spanned.span(),
                tr!("keys have slots only in a cluster", "只有在集群中，键才有槽"),
                tr!("remove [lesson.keys]", "请删除 [lesson.keys]"),
            );
        }
        let first = self.require(&table.first, spanned.span(), "first = \"user:1001\"");
        Keys {
            at: table.at.map(|at| at.0),
            text: self.text(table.text.as_ref(), &spanned.span(), "text"),
            first: first.cloned().unwrap_or_default(),
        }
    }

    pub(super) fn dial(&mut self, spanned: &Spanned<schema::Dial>) -> Option<Dial> {
        let table = spanned.get_ref();
        let place = spanned.span();
        let text = self.text(table.text.as_ref(), &place, "text");
        let at = self.time(&table.at, &place, "at");
        let pointers = self.pointers(&table.points);
        let readings = table.measure.iter().filter_map(|m| self.reading(m)).collect();
        self.check_count(place.clone(), "measure", table.measure.len(), 1..=MAX_READINGS);
        self.check_count(place.clone(), "values", table.values.len(), 2..=MAX_NOTCHES);
        let key =
            self.require(&table.setting, place.clone(), "setting = \"cluster-node-timeout\"")?;
        self.setting_key(key.get_ref(), key.span());
        let also: Vec<Setting> = table.also.iter().filter_map(|text| self.setting(text)).collect();
        let mut notches = Vec::new();
        let mut values = Vec::new();
        for notch in &table.values {
            let schema::DialValue(given) = notch.get_ref();
            let schema::Setting(value) =
                self.require(&given.value, notch.span(), "value = 5000")?;
            let mut settings = also.clone();
            settings.push(Setting { key: key.get_ref().clone(), value: value.clone() });
            notches.push(Notch { label: self.label(&given.label, value), settings });
            values.push(value.as_str());
        }
        let start = self.require(&table.start, place, "start = 5000")?;
        let start = Spanned::new(start.span(), start.get_ref().0.clone());
        Some(Dial {
            text,
            label: self.label(&table.label, key.get_ref()),
            notches,
            start: self.look_up(&start, localized("value", "取值"), values.into_iter().zip(0..))?,
            at,
            until: table.until.map_or(at, |until| until.0),
            pointers,
            readings,
        })
    }

    fn label(&mut self, label: &Option<Spanned<schema::Translatable>>, default: &str) -> Text {
        label.as_ref().map_or(Text::same(default), |label| self.texts(label.get_ref(), "label"))
    }

    fn setting(&mut self, text: &Spanned<String>) -> Option<Setting> {
        match text.get_ref().parse::<Setting>() {
            Ok(setting) => {
                self.setting_key(&setting.key, text.span());
                Some(setting)
            }
            Err(why) => self.reject(text.span(), why, None),
        }
    }

    fn setting_key(&mut self, key: &str, place: Range<usize>) {
        let mut tables = Vec::new();
        if self.is_standalone {
            tables.push("replication");
        }
        if self.nodes.iter().any(|node| node.sentinel.is_some()) {
            tables.push("sentinel");
        }
        if let Err(why) = check_key(key, &tables, self.input.directives) {
            self.report(place, why, None);
        }
    }

    fn reading(&mut self, spanned: &Spanned<schema::Reading>) -> Option<Reading> {
        let table = spanned.get_ref();
        let label = self.text(table.label.as_ref(), &spanned.span(), "label");
        let none = self.optional_text(&table.none, "none");
        let steps = self.separate_steps(&table.step);
        if table.outage {
            if let Some(number) = &table.number {
                let problem = tr!(
                    "a measure has `outage` or `number`, not both",
                    "`outage` 和 `number` 只能二选一"
                );
                self.report(number.span(), problem, None);
            }
            return Some(Reading { label, quantity: Quantity::Outage, none, steps });
        }
        let number =
            self.require(&table.number, spanned.span(), "number.writes = { count = \"lost\" }")?;
        Some(Reading { label, quantity: Quantity::Number(self.measure(number)?), none, steps })
    }

    pub(super) fn pause(&mut self, exercise: &schema::Exercise, end: Dur) -> Dur {
        let pause = exercise.pause.as_ref().map_or(Dur::ZERO, |pause| pause.get_ref().0);
        if let Some(pause) = exercise.pause.as_ref().filter(|pause| pause.get_ref().0 > end) {
            self.report(
                pause.span(),
                tr!("the exercise ends before it pauses", "练习在暂停之前就结束了"),
                None,
            );
        }
        self.reject_steps_before(pause, &exercise.solution);
        pause
    }

    pub(super) fn mistakes(
        &mut self,
        exercise: &schema::Exercise,
        pause: Dur,
        end: Dur,
    ) -> Vec<Mistake> {
        let mistakes = exercise.mistake.iter().map(|m| self.mistake(m, end)).collect();
        for mistake in &exercise.mistake {
            self.reject_steps_before(pause, &mistake.get_ref().step);
        }
        mistakes
    }

    pub(super) fn reject_prints(&mut self, checks: &[Spanned<schema::Check>]) {
        for prints in checks.iter().filter_map(|check| check.get_ref().own.prints.as_ref()) {
            let help =
                tr!("use `sent`, `reply` or `redis-cli`", "请改用 `sent`、`reply` 或 `redis-cli`");
            self.report(
                prints.span(),
                tr!(
                    "`prints` checks a script, and an exercise has none",
                    "`prints` 用于检查脚本的输出，而练习没有脚本"
                ),
                help,
            );
        }
    }

    /// Reports goals of a script that have a time of their own.
    pub(super) fn reject_goal_times(&mut self, checks: &[Spanned<schema::Check>]) {
        for time in times_of(checks) {
            let problem =
                tr!("only the goal of an exercise has a time", "只有练习的目标才能指定时间");
            let help = tr!("a script is checked at its `end`", "脚本在它的 `end` 时刻检查");
            self.report(time.span(), problem, help);
        }
    }

    pub(super) fn reject_goals_after(&mut self, end: Dur, checks: &[Spanned<schema::Check>]) {
        for time in times_of(checks) {
            self.reject_time_after(end, Some(time));
        }
    }

    pub(super) fn reject_time_after(&mut self, end: Dur, time: Option<&Spanned<schema::Time>>) {
        if let Some(time) = time.filter(|time| time.get_ref().0 > end) {
            let problem = tr!("the exercise ends before this time", "练习在这个时间之前就结束了");
            self.report(time.span(), problem, tr!("its `end` is {end}", "它的 `end` 是 {end}"));
        }
    }

    /// Reports steps of the learner that are earlier than the pause.
    pub(super) fn reject_steps_before(&mut self, pause: Dur, steps: &[Spanned<schema::Step>]) {
        for at in steps.iter().filter_map(|step| step.get_ref().at.as_ref()) {
            if at.get_ref().0 < pause {
                let help =
                    tr!("the learner takes over at {pause}", "学习者从 {pause} 起才开始操作");
                self.report(
                    at.span(),
                    tr!("this step is earlier than the pause", "这个步骤早于暂停的时间"),
                    help,
                );
            }
        }
    }

    fn mistake(&mut self, spanned: &Spanned<schema::Mistake>, end: Dur) -> Mistake {
        let table = spanned.get_ref();
        let steps = self.separate_steps(&table.step);
        self.reject_goals_after(end, &table.check);
        if table.step.is_empty() {
            let help = tr!(
                "add [[lesson.exercise.mistake.step]]",
                "请添加 [[lesson.exercise.mistake.step]]"
            );
            self.report_missing(
                spanned.span(),
                tr!("the mistake has no steps", "这个错误做法没有步骤"),
                help,
            );
        }
        if steps.iter().any(|step| step.at > end) {
            self.report(
                spanned.span(),
                tr!(
                    "the exercise ends before the last step of this mistake",
                    "练习在这个错误做法的最后一个步骤之前就结束了"
                ),
                None,
            );
        }
        Mistake {
            steps,
            like: table.like.clone(),
            facts: table.check.iter().map(|check| self.goal(check)).collect(),
            why: self.text(table.why.as_ref(), &spanned.span(), "why"),
        }
    }

    pub(super) fn goals(&mut self, checks: &[Spanned<schema::Check>]) -> Vec<Goal> {
        let mut goals = Vec::new();
        for check in checks {
            let goal = self.goal(check);
            if goal.text.is_some() {
                goals.push(goal);
            } else if goal.todo.is_some() || has_own_condition(&check.get_ref().own) {
                self.text(None, &check.span(), "goal");
            } else {
                let plain = |expect| Goal { time: goal.time, ..Goal::plain(expect) };
                goals.extend(goal.expect.into_iter().map(plain));
            }
        }
        goals
    }

    pub(super) fn goal(&mut self, check: &Spanned<schema::Check>) -> Goal {
        let schema::Check { own, expect } = check.get_ref();
        let mut goal = Goal {
            text: self.optional_text(&own.goal, "goal"),
            todo: self.optional_text(&own.todo, "todo"),
            time: self.goal_time(own),
            expect: Vec::new(),
            number: own.number.as_ref().and_then(|number| self.measure(number)),
            is: own.is.map(|is| is.0),
            sent: own.sent.as_ref().and_then(|sent| self.sent(sent)),
            replied: own.replied.0.iter().map(|word| word.get_ref().clone()).collect(),
            asks: own.asks.as_ref().and_then(|asks| self.asks(asks)),
            prints: own.prints.as_ref().map(|prints| prints.get_ref().clone()),
        };
        if own.is.is_some() && own.number.is_none() {
            self.report_missing_key(check.span(), "number.slots = \"n1\"");
        }
        if expect.is_some() || !has_own_condition(own) {
            let expect = expect.clone().unwrap_or_default();
            self.check_applicable(&expect);
            goal.expect = self.conditions(&expect, check.span());
        }
        goal
    }

    fn goal_time(&mut self, goal: &schema::Goal) -> GoalTime {
        match (&goal.at, &goal.by) {
            (None, None) => GoalTime::Check,
            (Some(at), None) => GoalTime::At(at.get_ref().0),
            (None, Some(by)) => GoalTime::By(by.get_ref().0),
            (Some(_), Some(by)) => {
                let problem = tr!("a goal has `at` or `by`, not both", "`at` 和 `by` 只能二选一");
                self.report(by.span(), problem, None);
                GoalTime::Check
            }
        }
    }

    fn asks(&mut self, spanned: &Spanned<schema::Asks>) -> Option<Asks> {
        let schema::Asks { node, run, contains, lacks } = spanned.get_ref().clone();
        if contains.is_none() && lacks.is_none() {
            self.report_missing_key(spanned.span(), "contains = \"PONG\"");
        }
        let node = node.map(|node| Words(vec![node]));
        let command =
            self.command(&schema::Command { node, run }, spanned.span(), Naming::Fixed)?;
        Some(Asks { command, contains, lacks })
    }

    fn sent(&mut self, spanned: &Spanned<schema::Sent>) -> Option<Sent> {
        let table = spanned.get_ref();
        let command = self.require(&table.command, spanned.span(), "command = \"MSET\"")?.clone();
        Some(Sent { command, keys: table.keys.map(|keys| keys.0), reply: table.reply.clone() })
    }
}

fn times_of(checks: &[Spanned<schema::Check>]) -> impl Iterator<Item = &Spanned<schema::Time>> {
    checks.iter().map(|check| &check.get_ref().own).flat_map(|own| own.at.iter().chain(&own.by))
}

/// Returns whether a check has a condition that is not an expectation.
fn has_own_condition(goal: &schema::Goal) -> bool {
    goal.is.is_some()
        || !goal.replied.0.is_empty()
        || goal.sent.is_some()
        || goal.asks.is_some()
        || goal.prints.is_some()
}
