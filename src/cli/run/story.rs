//! The short story of a run: its faults, its commands and the key moments of its failovers.

use super::series::condense;
use crate::base::{Dur, Lang, SimTime, tr};
use crate::cli::operations::{operations, takeover_moment};
use crate::explain::recap::{KeyMoment, Recap};
use crate::explain::summary::Summary;
use crate::report::{Cell, Column, Table, Tone, counted};
use crate::trace::{Event, Fact};
use crate::world::World;

/// The order in which moments get a place in a story that is too long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The cause of the slowest failover, and its promotion.
    Main,
    Fault,
    Command,
    /// The other moments of the slowest failover.
    Detail,
    OtherFailover,
    Narration,
}

#[derive(Clone, Debug, Default)]
pub(super) struct RunStory {
    /// In chronological order.
    lines: Vec<StoryLine>,
    /// The same story with one line for each series of faults or commands.
    condensed: Vec<StoryLine>,
}

#[derive(Clone, Debug)]
struct StoryLine {
    rank: Rank,
    /// The time since the deployment was formed.
    at: Dur,
    text: String,
    /// The number of moments that the line covers.
    count: usize,
}

impl RunStory {
    /// A lesson's narration is left out, because it describes the player's screen.
    pub fn of(w: &World, summary: &Summary, is_lesson: bool) -> RunStory {
        let Some(formed) = w.formed_at else { return RunStory::default() };
        let events = &w.trace.events[w.trace.events.partition_point(|e| e.at < formed)..];
        let main = summary.slowest().or(summary.attempts.first());
        let causes = main.map(|recap| [recap.milestones.down_since, recap.milestones.began]);
        let is_cause = |at| causes.is_some_and(|causes| causes.contains(&Some(at)));
        let line =
            |rank, at: SimTime, text| StoryLine { rank, at: at.since(formed), text, count: 1 };

        let operations = operations(w, events);
        let mut lines = Vec::new();
        for operation in &operations {
            let rank = if operation.is_command { Rank::Command } else { Rank::Fault };
            let rank = if is_cause(operation.at) { Rank::Main } else { rank };
            lines.push(line(rank, operation.at, operation.text.clone()));
        }
        let mut condensed = Vec::new();
        for series in condense(w, &operations) {
            let first = &lines[series.members[0]];
            condensed.push(StoryLine { text: series.text, count: series.members.len(), ..*first });
            let later = series.members.iter().map(|&i| &lines[i]).filter(|it| it.at > first.at);
            condensed.extend(later.filter(|it| it.rank == Rank::Main).cloned());
        }

        let mut moments = failover_moments(summary, main);
        if main.is_none() && !is_lesson {
            moments.extend(narration(w, events).into_iter().map(|m| (Rank::Narration, m)));
        }
        for story in [&mut lines, &mut condensed] {
            story.extend(moments.iter().map(|(rank, m)| line(*rank, m.at, m.text.clone())));
            story.sort_by_key(|line| line.at);
        }
        RunStory { lines, condensed }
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
            lines.retain(|line| line.rank != Rank::Narration);
        }
        let required = lines.iter().filter(|line| line.rank <= Rank::Command).count();
        // One row says what is left out.
        let room = required.min(most_faults).max(most.saturating_sub(1));
        let mut by_rank = Vec::from_iter(0..lines.len());
        by_rank.sort_by_key(|&i| lines[i].rank);
        let shown = if lines.len() <= room + 1 { lines.len() } else { room };
        let (chosen, omitted) = by_rank.split_at_mut(shown);
        chosen.sort_unstable();

        let mut table = Table::new([Column::right(""), Column::left("")]);
        for &i in chosen.iter() {
            let StoryLine { at, text, .. } = &lines[i];
            table.row([Cell::new(Tone::Dim, at.readable()), text.into()]);
        }
        if !omitted.is_empty() {
            let text = describe_omitted(omitted.iter().map(|&i| &lines[i]));
            table.row(["".into(), Cell::new(Tone::Dim, text)]);
        }
        table
    }
}

fn describe_omitted<'a>(lines: impl Iterator<Item = &'a StoryLine>) -> String {
    let mut faults = 0;
    let mut commands = 0;
    let mut others = 0;
    for line in lines {
        match line.rank {
            Rank::Fault => faults += line.count,
            Rank::Command => commands += line.count,
            _ => others += line.count,
        }
    }
    let mut parts = Vec::new();
    if faults > 0 {
        parts.push(counted(faults, "more fault", "个故障"));
    }
    if commands > 0 {
        parts.push(counted(commands, "more command", "条命令"));
    }
    if others > 0 {
        parts.push(counted(others, "other event", "个事件"));
    }
    tr!("and {}", "另有 {}", parts.join(&tr!(", ", "、")))
}

/// Returns the key moments of the main failover, and one moment for each of the others.
fn failover_moments(summary: &Summary, main: Option<&Recap>) -> Vec<(Rank, KeyMoment)> {
    let mut moments = Vec::new();
    for recap in summary.failovers.iter().chain(&summary.attempts) {
        if !main.is_some_and(|main| std::ptr::eq(main, recap)) {
            moments.extend(takeover_moment(recap).map(|moment| (Rank::OtherFailover, moment)));
            continue;
        }
        // The faults and commands include its causes.
        let mut effects = Recap { trigger: None, ..recap.clone() };
        effects.milestones.down_since = None;
        let effects = effects.key_moments();
        let promotion = effects.iter().rposition(|it| Some(it.at) <= recap.milestones.promoted);
        for (i, moment) in effects.into_iter().enumerate() {
            moments.push((if Some(i) == promotion { Rank::Main } else { Rank::Detail }, moment));
        }
    }
    moments
}

/// Returns the narration, unless a part of it is missing in the current language.
fn narration(w: &World, events: &[Event]) -> Vec<KeyMoment> {
    let mut moments = Vec::new();
    for event in events {
        let Fact::Say { text } = &event.fact else { continue };
        let shown = w.plan.text_in(text, Lang::current());
        if Lang::current() == Lang::Zh && shown.is_ascii() {
            return Vec::new();
        }
        moments.push(KeyMoment { at: event.at, text: shown.into() });
    }
    moments
}
