//! The short story of a run: its faults, its commands and the key moments of its failovers.

use std::collections::BTreeSet;
use std::mem::discriminant;

use crate::base::{Dur, Id as _, Lang, localized, tr};
use crate::explain::recap::{KeyMoment, Recap};
use crate::explain::summary::{Summary, abbreviated_names};
use crate::report::{Cell, Column, Table, Tone, counted};
use crate::trace::text::{Topic, headline_in};
use crate::trace::{Event, Fact, HostId, Names as _};
use crate::world::{World, plan::Action};

/// Longer lines, such as commands with many arguments, are cut to this many characters.
const MAX_LINE_CHARS: usize = 120;
/// Longer replies are left to `-v`.
const MAX_REPLY_BYTES: usize = 20;

/// The order in which moments get a place in a story that is too long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The slowest failover, and what caused it.
    Main,
    Fault,
    Command,
    Narration,
}

#[derive(Clone, Debug)]
pub(super) struct RunStory {
    /// In chronological order.
    lines: Vec<StoryLine>,
}

#[derive(Clone, Debug)]
struct StoryLine {
    rank: Rank,
    /// The time since the deployment was formed.
    at: Dur,
    text: String,
}

impl RunStory {
    /// A lesson's narration is left out, because it describes the player's screen.
    pub fn of(w: &World, summary: &Summary, is_lesson: bool) -> RunStory {
        let Some(formed) = w.formed_at else { return RunStory { lines: Vec::new() } };
        let events = &w.trace.events[w.trace.events.partition_point(|e| e.at < formed)..];
        let main = summary.slowest().or(summary.attempts.first());
        let causes = main.map(|recap| [recap.milestones.down_since, recap.milestones.began]);
        let mut moments = Vec::new();
        let mut faults = faults(w, events);
        faults.extend(delays(w));
        let choices = super::experience::choices(w);
        let commands = commands(w, events);
        for (rank, all) in
            [(Rank::Command, choices), (Rank::Fault, faults), (Rank::Command, commands)]
        {
            for moment in all {
                let is_cause = causes.is_some_and(|causes| causes.contains(&Some(moment.at)));
                moments.push((if is_cause { Rank::Main } else { rank }, moment));
            }
        }
        for recap in summary.failovers.iter().chain(&summary.attempts) {
            if main.is_some_and(|main| std::ptr::eq(main, recap)) {
                // The faults and commands above include its causes.
                let mut effects = Recap { trigger: None, ..recap.clone() };
                effects.milestones.down_since = None;
                moments.extend(effects.key_moments().into_iter().map(|m| (Rank::Main, m)));
            } else if let Some(moment) = takeover_moment(recap) {
                moments.push((Rank::Fault, moment));
            }
        }
        if main.is_none() && !is_lesson {
            moments.extend(narration(w, events).into_iter().map(|m| (Rank::Narration, m)));
        }
        moments.sort_by_key(|(_, moment)| moment.at);
        let line =
            |(rank, m): (Rank, KeyMoment)| StoryLine { rank, at: m.at.since(formed), text: m.text };
        RunStory { lines: moments.into_iter().map(line).collect() }
    }

    /// Returns a table with at most `most` moments. Narration is told whole or not at all.
    pub fn table(&self, most: usize) -> Table {
        let mut chosen: Vec<usize> = (0..self.lines.len()).collect();
        if chosen.len() > most {
            chosen.retain(|i| self.lines[*i].rank != Rank::Narration);
        }
        let all = chosen.len();
        if all > most {
            chosen.sort_by_key(|i| self.lines[*i].rank);
            chosen.truncate(most.saturating_sub(1));
            chosen.sort_unstable();
        }
        let mut table = Table::new([Column::right(""), Column::left("")]);
        for &i in &chosen {
            let StoryLine { at, text, .. } = &self.lines[i];
            table.row([Cell::new(Tone::Dim, at.readable()), text.into()]);
        }
        if all > chosen.len() && !chosen.is_empty() {
            let others = counted(all - chosen.len(), "other event", "个事件");
            table.row(["".into(), Cell::new(Tone::Dim, tr!("and {others}", "另有 {others}"))]);
        }
        table
    }
}

/// Returns the end of a failover in one line, if a replica was promoted.
pub(in crate::cli) fn takeover_moment(recap: &Recap) -> Option<KeyMoment> {
    let at = recap.milestones.promoted?;
    let replacement = recap.replacement()?;
    let text = match recap.outage.filter(|outage| outage.is_over) {
        Some(outage) => {
            let outage = outage.length().readable();
            tr!("{replacement} (outage: {outage})", "{replacement}（不可用时间 {outage}）")
        }
        None => replacement,
    };
    Some(KeyMoment { at, text })
}

/// Describes the faults and repairs among the events. Similar ones at one time share a line.
pub(in crate::cli) fn faults(w: &World, events: &[Event]) -> Vec<KeyMoment> {
    let is_fault = |e: &&Event| match e.fact {
        Fact::Formed | Fact::Begun | Fact::Say { .. } => false,
        Fact::Command { .. } | Fact::ToolStarted { .. } | Fact::FileCopied { .. } => false,
        // A sentinel's echo of a command.
        Fact::Sentinel(_) | Fact::SentinelNote(_) => false,
        Fact::Started { .. } | Fact::Exited { .. } => e.host.index() < w.plan.nodes.len(),
        _ => Topic::of(&e.fact) == Topic::Action,
    };
    let faults: Vec<&Event> = events.iter().filter(is_fault).collect();
    let is_alike =
        |a: &&Event, b: &&Event| a.at == b.at && discriminant(&a.fact) == discriminant(&b.fact);
    let describe = |group: &[&Event]| KeyMoment { at: group[0].at, text: describe_fault(w, group) };
    faults.chunk_by(is_alike).map(describe).collect()
}

fn describe_fault(w: &World, group: &[&Event]) -> String {
    let first = group[0];
    let one_or_many = |one: &'static str, many: &'static str, zh: &'static str| {
        let hosts = host_names(w, group.iter().map(|e| e.host));
        let verb = localized(if group.len() == 1 { one } else { many }, zh);
        tr!("{hosts} {verb}", "{hosts} {verb}")
    };
    match first.fact {
        Fact::Killed => one_or_many("is killed", "are killed", "被杀死"),
        Fact::Crashed => one_or_many("loses power", "lose power", "断电"),
        Fact::Paused => one_or_many("is paused", "are paused", "被暂停"),
        Fact::Resumed => one_or_many("resumes", "resume", "继续运行"),
        Fact::Started { .. } => one_or_many("starts", "start", "启动"),
        Fact::Exited { .. } if group.iter().all(|e| matches!(e.fact, Fact::Exited { code: 0 })) => {
            one_or_many("shuts down", "shut down", "关闭")
        }
        Fact::LinkCut { .. } | Fact::LinkHealed { .. } => describe_links(w, group),
        _ if group.len() == 1 => sentence(w, first),
        _ => {
            let others = host_names(w, group[1..].iter().map(|e| e.host));
            tr!("{}; likewise {others}", "{}；{others} 也类似", sentence(w, first))
        }
    }
}

/// Describes links that were cut or healed together.
fn describe_links(w: &World, group: &[&Event]) -> String {
    let ends = |e: &&Event| match e.fact {
        Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } => Some((from, to)),
        _ => None,
    };
    let links: BTreeSet<(HostId, HostId)> = group.iter().filter_map(ends).collect();
    let Some(&(from, to)) = links.first() else { return String::new() };
    let senders: BTreeSet<HostId> = links.iter().filter(|l| l.1 == to).map(|l| l.0).collect();
    let receivers: BTreeSet<HostId> = links.iter().filter(|l| l.0 == from).map(|l| l.1).collect();
    let has_all = |a: &BTreeSet<HostId>, b: &BTreeSet<HostId>| {
        a.iter().all(|a| b.iter().all(|b| links.contains(&(*a, *b))))
    };
    let pairs = senders.len() * receivers.len();
    let is_one_way = links.len() == pairs && has_all(&senders, &receivers);
    let is_both_ways =
        links.len() == 2 * pairs && has_all(&senders, &receivers) && has_all(&receivers, &senders);
    let is_cut = matches!(group[0].fact, Fact::LinkCut { .. });
    let mut sides = [senders, receivers];
    if is_both_ways {
        sides.sort_by_key(BTreeSet::len);
    }
    let [first, second] = sides.map(|side| host_names(w, side));
    if is_cut && is_one_way {
        tr!("packets from {first} to {second} are dropped", "{first} 发给 {second} 的报文开始丢失")
    } else if is_cut && is_both_ways {
        tr!("a partition separates {first} from {second}", "网络分区把 {first} 与 {second} 隔开")
    } else if is_cut {
        tr!("the network is cut in several places", "网络在多处被切断")
    } else if is_one_way || is_both_ways {
        tr!("{first} can reach {second} again", "{first} 与 {second} 之间的网络恢复")
    } else {
        tr!("several network links are restored", "多处网络恢复")
    }
}

/// Describes the delays that have been set so far. The trace has no events for them.
pub(in crate::cli) fn delays(w: &World) -> Vec<KeyMoment> {
    let mut moments = Vec::new();
    for (at, step) in w.step_times().filter(|(at, _)| *at <= w.now()) {
        let Action::Slow { from, extra, .. } = &step.action else { continue };
        let hosts = abbreviated_names(from);
        let text = if *extra == Dur::ZERO {
            tr!("a delay on links of {hosts} ends", "{hosts} 的链路延迟结束")
        } else {
            tr!(
                "links of {hosts} get a delay of {}",
                "{hosts} 的链路增加 {} 的延迟",
                extra.readable()
            )
        };
        moments.push(KeyMoment { at, text });
    }
    moments
}

/// Describes what the operator types, and how redis-cli ends.
fn commands(w: &World, events: &[Event]) -> Vec<KeyMoment> {
    let mut moments = Vec::new();
    for event in events {
        let name = w.names.host_name(event.host);
        let text = match &event.fact {
            Fact::Command { text, reply } => {
                let command = shorten_command(w, text);
                match short_reply(reply) {
                    Some(reply) => {
                        tr!(
                            "{name} answers `{command}` with `{reply}`",
                            "{name} 收到 `{command}`，返回 `{reply}`"
                        )
                    }
                    None => tr!("{name} receives `{command}`", "{name} 收到 `{command}`"),
                }
            }
            Fact::ToolStarted { line } => format!("`redis-cli {}`", shorten_command(w, line)),
            Fact::ToolEnded { code } => {
                tr!("redis-cli ends with exit code {code}", "redis-cli 结束，退出码 {code}")
            }
            Fact::FileCopied { .. } => {
                let copies = headline_in(&event.fact, &w.names, Lang::current());
                tr!("the operator {copies}", "运维人员 {copies}")
            }
            _ => continue,
        };
        moments.push(KeyMoment { at: event.at, text });
    }
    moments
}

/// Returns a short reply or the code of an error. A plain OK is not worth mentioning.
fn short_reply(reply: &str) -> Option<&str> {
    let reply = reply.trim();
    if let Some(error) = reply.strip_prefix("(error) ") {
        return error.split(' ').next();
    }
    let is_short = (1..=MAX_REPLY_BYTES).contains(&reply.len()) && !reply.contains('\n');
    (is_short && reply != "OK").then_some(reply)
}

/// Replaces node ids with names, and cuts a command that is too long.
fn shorten_command(w: &World, command: &str) -> String {
    let named = |word: &str| w.names.called_by(word).unwrap_or_else(|| word.into());
    let command = command.split(' ').map(named).collect::<Vec<_>>().join(" ");
    match command.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("{}...", &command[..end]),
        None => command,
    }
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

fn sentence(w: &World, event: &Event) -> String {
    format!(
        "{} {}",
        w.names.host_name(event.host),
        headline_in(&event.fact, &w.names, Lang::current())
    )
}

pub(super) fn host_names(w: &World, hosts: impl IntoIterator<Item = HostId>) -> String {
    abbreviated_names(&hosts.into_iter().map(|host| w.names.host_name(host)).collect::<Vec<_>>())
}
