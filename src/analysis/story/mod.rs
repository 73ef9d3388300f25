//! The short story of a run: its faults, its commands and the key moments of its failovers.

pub(crate) mod ending;
mod final_state;
pub(crate) mod operations;
mod routines;

use std::collections::BTreeSet;

use crate::explain::recap::{KeyMoment, Recap};
use crate::explain::summary::Summary;
use engine::base::{Lang, SimTime, tr};
use engine::trace::Fact;
use engine::world::World;
use operations::{Operation, operations};
use routines::{routine_of, start_of_routine};
use support::{Cell, Column, Order as _, Table, Tone, counted};

/// The order in which moments get a place in a story that is too long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The fault or command behind the slowest failover.
    Cause,
    Fault,
    Repair,
    /// The promotion in the slowest failover.
    Promotion,
    Command,
    OtherFailover,
    /// The other moments of the slowest failover.
    Detail,
    /// What a fault does to a node, such as the loss of a file's end.
    Effect,
    Narration,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct RunStory {
    formed: SimTime,
    /// In chronological order.
    lines: Vec<StoryLine>,
    /// The same story without narration, and with one line for each long routine.
    condensed: Vec<StoryLine>,
}

#[derive(Clone, Debug)]
struct StoryLine {
    rank: Rank,
    at: SimTime,
    text: String,
}

impl StoryLine {
    fn of_moment(rank: Rank, moment: KeyMoment) -> StoryLine {
        StoryLine { rank, at: moment.at, text: moment.text }
    }

    fn of_operation(operation: &Operation, main: Option<&Recap>) -> StoryLine {
        let at = operation.at;
        let causes = main.map(|recap| [recap.milestones.down_since, recap.milestones.began]);
        let is_cause = matches!(operation.rank, Rank::Fault | Rank::Command)
            && causes.is_some_and(|causes| causes.contains(&Some(at)));
        let rank = if is_cause { Rank::Cause } else { operation.rank };
        StoryLine { rank, at, text: operation.text.clone() }
    }
}

impl RunStory {
    pub fn of(w: &World, summary: &Summary) -> RunStory {
        let Some(formed) = w.formed_at else { return RunStory::default() };
        let events = &w.trace.events[w.trace.events.partition_point(|e| e.at < formed)..];
        let main = summary.slowest().or(summary.attempts.first());
        let mut lines = Vec::new();
        let mut condensed = Vec::new();
        let mut begun = BTreeSet::new();
        for operation in operations(w, events, &summary.account.operations) {
            let line = StoryLine::of_operation(&operation, main);
            match routine_of(w, &operation) {
                Some(step) if begun.insert(step) => {
                    let start = start_of_routine(w, step, &operation);
                    condensed.push(StoryLine::of_moment(line.rank.min(Rank::Fault), start));
                }
                Some(_) if line.rank != Rank::Cause => {}
                _ => condensed.push(line.clone()),
            }
            lines.push(line);
        }
        let failovers = failover_lines(summary, main);
        for story in [&mut lines, &mut condensed] {
            story.extend_from_slice(&failovers);
            story.order_by_key(|line| line.at);
        }
        RunStory { formed, lines, condensed }
    }

    /// Adds the scenario's narration, unless a part of it is missing in the current language.
    pub fn add_narration(&mut self, w: &World) {
        let mut narration = Vec::new();
        for event in w.trace.events.iter().filter(|event| event.at >= self.formed) {
            let Fact::Say { text } = &event.fact else { continue };
            let shown = w.plan.localized_text(text);
            if Lang::current() == Lang::Zh && shown.is_ascii() {
                return;
            }
            narration.push(StoryLine { rank: Rank::Narration, at: event.at, text: shown.into() });
        }
        self.lines.extend(narration);
        self.lines.order_by_key(|line| line.at);
    }

    /// Returns a table with at most `most` rows, unless the faults and commands need more. They
    /// may take `most_faults` rows. Narration is told whole or not at all.
    pub fn table(&self, most: usize, most_faults: usize) -> Table {
        let mut lines = self.lines.clone();
        if lines.len() > most {
            lines.retain(|line| line.rank != Rank::Narration);
        }
        if lines.len() > most {
            lines.clone_from(&self.condensed);
        }
        let required = lines.iter().filter(|line| line.rank <= Rank::Command).count();
        // One row says what is left out.
        let room = required.min(most_faults).max(most.saturating_sub(1));
        let omitted = if lines.len() > room + 1 { shorten(&mut lines, room) } else { Vec::new() };

        let mut table = Table::new([Column::right(""), Column::left("")]);
        for StoryLine { at, text, .. } in lines {
            table.row([Cell::new(Tone::Dim, at.since(self.formed).readable()), text.into()]);
        }
        if !omitted.is_empty() {
            table.row(["".into(), Cell::new(Tone::Dim, describe_omitted(&omitted))]);
        }
        table
    }
}

/// Keeps the `room` most important lines in their order, and returns the others.
fn shorten(lines: &mut Vec<StoryLine>, room: usize) -> Vec<StoryLine> {
    let mut numbered = Vec::from_iter(lines.drain(..).enumerate());
    numbered.order_by_key(|(_, line)| line.rank);
    let omitted = numbered.drain(room..).map(|(_, line)| line).collect();
    numbered.order_by_key(|(position, _)| *position);
    lines.extend(numbered.into_iter().map(|(_, line)| line));
    omitted
}

fn describe_omitted(lines: &[StoryLine]) -> String {
    let events = counted(lines.len(), "more event", "个事件");
    let faults = lines.iter().filter(|line| line.rank <= Rank::Fault).count();
    if faults == 0 {
        return tr!("({events} not shown)", "（另有 {events}未列出）");
    }
    let faults = counted(faults, "fault", "个故障");
    tr!("({events} not shown, including {faults})", "（另有 {events}未列出，含 {faults}）")
}

/// Returns the key moments of the main failover, and one moment for each of the others.
fn failover_lines(summary: &Summary, main: Option<&Recap>) -> Vec<StoryLine> {
    let mut lines = Vec::new();
    for recap in summary.failovers.iter().chain(&summary.attempts) {
        if main.is_some_and(|main| std::ptr::eq(main, recap)) {
            lines.extend(main_failover_lines(recap));
        } else if let Some((at, text)) = recap.milestones.promoted.zip(recap.replacement()) {
            lines.push(StoryLine { rank: Rank::OtherFailover, at, text });
        }
    }
    lines
}

fn main_failover_lines(recap: &Recap) -> impl Iterator<Item = StoryLine> {
    // Its causes are left out, because they are among the faults and commands.
    let mut effects = Recap { trigger: None, ..recap.clone() };
    effects.milestones.down_since = None;
    let moments = effects.key_moments();
    let promoted = recap.milestones.promoted;
    let promotion = promoted.and_then(|at| moments.iter().position(|moment| moment.at >= at));
    moments.into_iter().enumerate().map(move |(i, moment)| {
        StoryLine::of_moment(
            if Some(i) == promotion { Rank::Promotion } else { Rank::Detail },
            moment,
        )
    })
}
