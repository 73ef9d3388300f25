//! The result of an exercise that was drawn from the seed: its card, and the file to hand in.

use serde::{Deserialize, Serialize};

use super::card::{Card, LessonInput, ReportFile};
use super::{LessonPath, words};
use crate::player::ink::Ink;
use crate::player::text::seconds;
use engine::base::{Dur, tr};
use engine::trace::MODEL;
use scenario::repaired_faults;
use support::{counted, shell_quote};

/// What a learner hands in. `slotscope lessons --replay` checks the commands again.
#[derive(Debug, Serialize, Deserialize)]
pub struct ExamReport {
    pub format: u32,
    pub lesson: String,
    pub seed: u64,
    pub model: u32,
    pub solved: bool,
    pub correct_predictions: usize,
    pub predictions: usize,
    pub hints: usize,
    pub saw_solution: bool,
    /// In seconds since the deployment was formed.
    pub checked_at: String,
    /// Console lines, each after its time in seconds.
    pub commands: Vec<String>,
}

impl ExamReport {
    pub const FORMAT: u32 = 1;

    /// Returns the sentences on what a replay cannot confirm.
    pub fn circumstances(&self) -> String {
        let right = self.correct_predictions;
        let count = self.predictions;
        let help = if self.saw_solution {
            tr!("The solution was shown.", "看过参考答案。")
        } else {
            tr!("Hints: {}.", "用了 {} 条提示。", self.hints)
        };
        tr!(
            "Correct predictions: {right} of {count}. {help}",
            "{count} 道预测题，答对 {right} 道。{help}"
        )
    }

    /// Returns the line that says whether the incident was solved.
    pub fn headline(&self, is_solved: bool) -> String {
        let seed = self.seed;
        let commands = counted(self.commands.len(), "command", "条命令");
        if is_solved {
            tr!("Seed {seed}: solved with {commands}.", "种子 {seed}：已解决，用了 {commands}。")
        } else {
            tr!("Seed {seed}: not solved.", "种子 {seed}：未解决。")
        }
    }
}

impl LessonPath {
    fn report(&self) -> ExamReport {
        let counted = self.counted_result.as_ref();
        let checked_at = counted.map_or(self.assignment.exercise.end, |it| it.checked_at);
        let lines = self.attempt.counted_check.iter().flat_map(|check| &check.commands.lines);
        let (correct_predictions, predictions) = self.score();
        ExamReport {
            format: ExamReport::FORMAT,
            lesson: self.attempt.lesson.clone(),
            seed: self.seed(),
            model: MODEL,
            solved: self.has_passed(),
            correct_predictions,
            predictions,
            hints: self.attempt.hints.len(),
            saw_solution: self.shows_solution(),
            checked_at: timestamp(checked_at),
            commands: lines.map(|(at, line)| format!("{} {line}", timestamp(*at))).collect(),
        }
    }

    pub(super) fn report_card(&self, card: &mut Card) {
        let report = self.report();
        card.heading = words::YOUR_RESULT.get().into();
        let headline = report.headline(report.solved);
        let circumstances = report.circumstances();
        card.text(&tr!("{headline} {circumstances}", "{headline}{circumstances}"), Ink::Voice);
        let repaired = repaired_faults(self.counted_result.as_ref().map_or(&[], |it| &it.results));
        for (i, fault) in self.assignment.faults.iter().enumerate() {
            card.verdict(repaired.contains(&i), fault.cause.get());
        }
        let lesson = if self.source.is_built_in() {
            self.lesson.order.to_string()
        } else {
            shell_quote(&self.source.shown).to_string()
        };
        let command = ["slotscope", "play", &lesson, "--seed", &self.seed().to_string()].join(" ");
        let again = tr!("The same incident again: `{command}`", "重做这次事故：`{command}`");
        card.text(&again, Ink::Text);
        card.button(LessonInput::Enter, words::CONTINUE.get());
        card.button(LessonInput::Save, words::SAVE_RESULT.get());
        card.report = Some(ReportFile {
            stem: format!("{}-seed-{}", self.attempt.lesson, self.seed()),
            text: serde_json::to_string_pretty(&report).unwrap_or_default() + "\n",
        });
    }
}

fn timestamp(at: Dur) -> String {
    seconds(at.0 as i64, 6).trim_start_matches('+').into()
}
