//! Converts the `[[step]]` tables of a scenario to the steps of a plan.

use std::ops::Range;

use serde_spanned::Spanned;

use super::groups::{Among, Naming};
use super::{Lower, MAX_STEPS, errors::too_many, span};
use crate::Question;
use crate::schema::{self, Do};
use engine::base::{Dur, localized, tr};
use engine::check::happening::happening;
use engine::world::plan::Action;
use engine::world::plan::Step;
use engine::world::trigger::Trigger;
use support::Order as _;

impl Lower {
    pub(super) fn steps(&mut self, list: &[Spanned<schema::Step>]) {
        if let Some(first) = list.get(MAX_STEPS) {
            self.report(first.span(), too_many(localized("steps", "步骤"), MAX_STEPS), None);
        }
        self.note_moves(list);
        let mut last = Dur::ZERO;
        let line_ends: Vec<usize> =
            memchr::memchr_iter(b'\n', self.input.source.text.as_bytes()).collect();
        for step in list.iter().take(MAX_STEPS) {
            let table = step.get_ref();
            let time = self.time_of_step(step, last);
            last = last.max(time);
            let steps = self.step(table, step.span(), time, &line_ends);
            let trigger = self.trigger(table);
            self.timeline
                .steps
                .extend(steps.into_iter().map(|step| Step { trigger: trigger.clone(), ..step }));
        }
        self.timeline.steps.order_by_key(|step| (step.at, step.trigger.is_some()));
    }

    /// `last` is the time of the step before it.
    fn time_of_step(&mut self, step: &Spanned<schema::Step>, last: Dur) -> Dur {
        let table = step.get_ref();
        if table.at.is_none() && table.after.is_none() {
            self.report_missing_key(step.span(), "at = \"10s\"");
        }
        let time = table.at.as_ref().map_or(last, |at| at.get_ref().0);
        if let Some(at) = &table.at
            && time < last
        {
            let help = tr!(
                "list the steps in order of time; the previous one is at {last}",
                "请按时间顺序排列步骤；上一个步骤在 {last}"
            );
            self.report(
                at.span(),
                tr!("this step is earlier than the one before it", "这个步骤比上一个步骤还早"),
                help,
            );
        }
        time
    }

    /// Records the nodes whose address is not known until a step runs.
    fn note_moves(&mut self, list: &[Spanned<schema::Step>]) {
        // Errors are reported when the steps are converted.
        let problems = self.problems.len();
        for step in list.iter().take(MAX_STEPS) {
            match step.get_ref().r#do.as_ref().map(Spanned::get_ref) {
                Some(Do::Restart(schema::Restart { node: Some(nodes), ip: Some(_), .. })) => {
                    let nodes = self.expand_group(nodes, Among::Nodes, Naming::Fixed);
                    self.timeline.moving_nodes.extend(nodes);
                }
                Some(Do::RollingRestart(rolling))
                    if rolling.ip == Some(schema::AddressWord::New) =>
                {
                    self.timeline.moving_nodes = self.node_names();
                }
                _ => {}
            }
        }
        self.problems.truncate(problems);
    }

    /// Converts a step's `after` key to a trigger.
    fn trigger(&mut self, table: &schema::Step) -> Option<Trigger> {
        let (place, after) = table.after.as_ref().map(|after| (after.span(), after.get_ref()))?;
        self.check_can_wait(table, place.clone());
        let event = self.pattern(&after.what, &after.on, &after.about, place)?;
        self.check_takes_about(happening(event.name())?, &after.about);
        if let Some(by) = &after.by
            && after.delay.is_some()
        {
            let message = tr!("`by` is another name for `delay`", "`by` 是 `delay` 的另一个名字");
            self.report(by.span(), message, tr!("remove `by`", "请删除 `by`"));
        }
        let delay = after.delay.or(after.by.as_ref().map(|by| *by.get_ref()));
        Some(Trigger { event, by: delay.map_or(Dur::ZERO, |delay| delay.0) })
    }

    /// Reports a step that has an `after` key at `place`, although it needs a fixed time.
    fn check_can_wait(&mut self, table: &schema::Step, place: Range<usize>) {
        if self.is_lesson {
            let help = tr!(
                "a lesson's texts and pictures have fixed times, so use `at` alone",
                "课程的文字和插图都有固定的时间，请只用 `at`"
            );
            self.report(
                place,
                tr!("a step of a lesson cannot wait for an event", "课程中的步骤不能等待事件"),
                help,
            );
        }
        if let Some(fixed) = span(&table.expect).or(span(&table.ask)) {
            let help = tr!(
                "move it to a step without `after`; expect.order checks the order of events",
                "请把它移到没有 `after` 的步骤中；事件的先后顺序可以用 `expect.order` 检查"
            );
            self.report(
                fixed,
                tr!("only `say` and `do` can wait for an event", "只有 `say` 和 `do` 可以等待事件"),
                help,
            );
        }
    }

    /// Returns the caption and the actions of a step, and records its expectations and question.
    fn step(
        &mut self,
        table: &schema::Step,
        place: Range<usize>,
        at: Dur,
        line_ends: &[usize],
    ) -> Vec<Step> {
        if table.say.is_none()
            && table.r#do.is_none()
            && table.expect.is_none()
            && table.ask.is_none()
        {
            self.report_missing(
                place.clone(),
                tr!("the step does nothing", "这个步骤没有任何内容"),
                tr!("add `do`, `expect`, `say` or `ask`", "请加上 `do`、`expect`、`say` 或 `ask`"),
            );
        }
        let mut steps = Vec::new();
        if let Some(text) = &table.say {
            let text = self.translatable(text, "say");
            steps.push(Step::new(at, Action::Say { text }));
        }
        steps.extend(self.actions_of_step(table, at));
        if let Some(expect) = &table.expect {
            let line = line_ends.partition_point(|&end| end < expect.span().start) as u32 + 1;
            self.expect(expect.get_ref(), expect.span(), at, line);
        }
        if let Some(ask) = &table.ask {
            self.ask(ask, at);
        }
        steps
    }

    fn ask(&mut self, ask: &Spanned<schema::Ask>, at: Dur) {
        let table = ask.get_ref();
        let question = self.require(&table.question, ask.span(), "question = \"...\"").cloned();
        let answer = self.require(&table.answer, ask.span(), "answer = \"...\"").cloned();
        if let (Some(question), Some(answer)) = (question, answer) {
            let question = self.translatable(&question, "question");
            let answer = self.translatable(&answer, "answer");
            self.timeline.questions.push(Question {
                at,
                question,
                choices: table.choices.clone(),
                answer,
            });
        }
    }
}
