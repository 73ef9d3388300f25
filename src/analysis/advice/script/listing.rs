//! Divides a remedy into numbered steps, and shows them with their commands.

use std::ops::Range;

use super::commands::CommandWriter;
use crate::advice::clauses::{clause, describe_wait, instruction, is_alike, settle};
use crate::advice::copies::Copies;
use crate::advice::directory::Directory;
use crate::advice::remedy::{Condition, Remedy, RemedyStep};
use engine::base::tr;
use support::{Report, sentence};

/// The commands that belong to the step before them.
const SEQUELS: [&str; 3] = ["CONFIG REWRITE", "CONFIG SET masteruser", "CLUSTER BUMPEPOCH"];
/// The number of commands that a step shows without `-v`.
const MAX_COMMANDS: usize = 12;

pub(crate) struct NumberedStep {
    pub title: String,
    pub content: Content,
}

pub(crate) enum Content {
    Copies,
    /// Positions in the remedy.
    Steps(Range<usize>),
}

pub(crate) fn numbered_steps(remedy: &Remedy, directory: &Directory) -> Vec<NumberedStep> {
    let steps = &remedy.steps;
    let mut numbered = Vec::new();
    if let Some(clause) = Copies::of(remedy, directory).clause(directory) {
        numbered.push(NumberedStep { title: sentence(&clause), content: Content::Copies });
    }
    let mut start = 0;
    while start < steps.len() {
        let length = length_of_first(&steps[start..]);
        let range = start..start + length;
        let title = title(&steps[range.clone()], directory);
        numbered.push(NumberedStep { title, content: Content::Steps(range) });
        start += length;
    }
    numbered
}

/// Returns how many of these steps get the number of the first.
fn length_of_first(steps: &[RemedyStep]) -> usize {
    let first = steps[0].without_retry();
    let mut is_closed = false;
    for (index, step) in steps.iter().enumerate().skip(1) {
        let is_part = is_sequel(step) || !is_closed && is_alike(first, step.without_retry());
        if !is_part {
            return index;
        }
        is_closed |= first.is_repair() && step.separates_repairs();
    }
    steps.len()
}

fn is_sequel(step: &RemedyStep) -> bool {
    step.is_wait() || matches!(step, RemedyStep::Command { name, .. } if SEQUELS.contains(name))
}

fn title(steps: &[RemedyStep], directory: &Directory) -> String {
    let first = steps[0].without_retry();
    let mut alike = Vec::from_iter(steps.iter().map(|step| step.without_retry().clone()));
    alike.retain(|step| is_alike(first, step));
    match &alike[..] {
        [only] if only.is_repair() => instruction(only, directory),
        _ => sentence(&clause(&alike, directory).unwrap_or_else(settle)),
    }
}

/// Adds the numbered steps of a remedy.
pub fn add_to(report: &mut Report, remedy: &Remedy, directory: &Directory) {
    let mut commands = CommandWriter::new(directory);
    let mut steps = Vec::new();
    for step in numbered_steps(remedy, directory) {
        let mut lines = match step.content {
            Content::Copies => copy_lines(&Copies::of(remedy, directory), &mut commands),
            Content::Steps(range) => step_lines(&remedy.steps[range], &mut commands, directory),
        };
        if lines.len() > MAX_COMMANDS && !report.is_verbose() {
            let more = lines.len() + 1 - MAX_COMMANDS;
            lines.truncate(MAX_COMMANDS - 1);
            lines.push(tr!("# {more} more lines: -v", "# 另有 {more} 行：-v"));
        }
        steps.push((step.title, lines));
    }
    for line in commands.preamble() {
        report.command(line);
    }
    for (number, (title, lines)) in (1..).zip(steps) {
        report.item(format!("{number}. {title}"));
        for line in lines {
            report.command(format!("     {line}"));
        }
    }
}

fn copy_lines(copies: &Copies, commands: &mut CommandWriter<'_>) -> Vec<String> {
    copies.memories.iter().map(|&node| commands.copy(node)).collect()
}

fn step_lines(
    steps: &[RemedyStep],
    commands: &mut CommandWriter<'_>,
    directory: &Directory,
) -> Vec<String> {
    let comment = |clause: String| format!("# {}", sentence(&clause));
    let mut lines = Vec::new();
    for step in steps {
        match step {
            RemedyStep::Wait(Condition::Replies(_)) => {}
            RemedyStep::Wait(condition) => lines.push(comment(describe_wait(condition, directory))),
            RemedyStep::Sleep(time) => {
                lines.push(format!("sleep {}  {}", time.as_ms().div_ceil(1000), comment(settle())));
            }
            RemedyStep::Retry(_, heirs) => {
                lines.extend(commands.lines(step));
                lines.push(comment(describe_wait(&Condition::IsMaster(heirs.clone()), directory)));
            }
            _ if step.is_repair() => {}
            _ => lines.extend(commands.lines(step)),
        }
    }
    lines
}
