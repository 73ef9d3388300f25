//! The short story of a run: its faults, its commands and the key moments of its failovers.

use std::collections::BTreeSet;
use std::mem::discriminant;

use super::series::{Operation, OperationKind, condense};
use crate::base::{Dur, Id as _, Lang, SimTime, tr};
use crate::explain::recap::{KeyMoment, Recap};
use crate::explain::summary::{Summary, abbreviated_names};
use crate::report::{Cell, Column, Table, Tone, counted};
use crate::trace::text::{Topic, headline_in};
use crate::trace::{Event, Fact, HostId, Names as _};
use crate::world::probe::stances::Role;
use crate::world::routine::{Group, Selector};
use crate::world::{World, plan::Action};

/// Longer lines, such as commands with many arguments, are cut to this many characters.
const MAX_LINE_CHARS: usize = 120;
/// Longer replies are left to `-v`.
const MAX_REPLY_BYTES: usize = 20;
/// If a process needs longer to exit, the SIGTERM has its own line.
const PROMPT_EXIT: Dur = Dur::secs(1);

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

/// Returns all faults, repairs and commands in chronological order.
fn operations(w: &World, events: &[Event]) -> Vec<Operation> {
    let mut all = slow_shutdowns(w, events);
    all.extend(fault_operations(w, events));
    all.extend(delay_operations(w));
    all.extend(commands(w, events));
    all.sort_by_key(|operation| operation.at);
    all
}

fn key_moment(operation: Operation) -> KeyMoment {
    KeyMoment { at: operation.at, text: operation.text }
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
    fault_operations(w, events).into_iter().map(key_moment).collect()
}

fn fault_operations(w: &World, events: &[Event]) -> Vec<Operation> {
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
    faults.chunk_by(is_alike).map(|group| describe_fault(w, group)).collect()
}

fn describe_fault(w: &World, group: &[&Event]) -> Operation {
    let first = group[0];
    let hosts = Vec::from_iter(group.iter().map(|e| e.host));
    let kind = kind_of_fault(group);
    let singular = match first.fact {
        Fact::Killed => Some(tr!("is killed", "被杀死")),
        Fact::Crashed => Some(tr!("loses power", "断电")),
        Fact::Paused => Some(tr!("is paused", "被暂停")),
        Fact::Resumed => Some(tr!("resumes", "继续运行")),
        Fact::Started { .. } => Some(tr!("starts", "启动")),
        _ if kind == OperationKind::Shutdown => Some(tr!("shuts down", "关闭")),
        _ => None,
    };
    let text = if let Some((singular, plural)) = singular.zip(kind.predicate()) {
        let names = target_names(w, first.at, &hosts);
        format!("{names} {}", if hosts.len() == 1 { singular } else { plural })
    } else if matches!(first.fact, Fact::LinkCut { .. } | Fact::LinkHealed { .. }) {
        describe_links(w, group)
    } else if hosts.len() == 1 {
        let name = target_names(w, first.at, &hosts);
        format!("{name} {}", headline_in(&first.fact, &w.names, Lang::current()))
    } else {
        let others = target_names(w, first.at, &hosts[1..]);
        tr!("{}; likewise {others}", "{}；{others} 也类似", sentence(w, first))
    };
    Operation { at: first.at, text, hosts, kind, is_command: false }
}

fn kind_of_fault(group: &[&Event]) -> OperationKind {
    match &group[0].fact {
        Fact::Killed => OperationKind::Kill,
        Fact::Started { .. } => OperationKind::Start,
        Fact::Exited { .. } if group.iter().all(|e| matches!(e.fact, Fact::Exited { code: 0 })) => {
            OperationKind::Shutdown
        }
        Fact::Crashed => OperationKind::Predicate(tr!("lose power", "断电")),
        Fact::Paused => OperationKind::Predicate(tr!("are paused", "被暂停")),
        Fact::Resumed => OperationKind::Predicate(tr!("resume", "继续运行")),
        Fact::Moved { .. } => OperationKind::Predicate(tr!("get new addresses", "更换地址")),
        Fact::Upgraded { release } => {
            OperationKind::Predicate(tr!("switch to {release}", "换成 {release} 版本"))
        }
        fact => OperationKind::Fact(discriminant(fact)),
    }
}

/// Describes each SIGTERM after which the process goes on for a while, or never exits.
fn slow_shutdowns(w: &World, events: &[Event]) -> Vec<Operation> {
    let mut operations = Vec::new();
    for (at, step) in w.step_times().filter(|(at, _)| *at <= w.now()) {
        let Action::Terminate { node } = &step.action else { continue };
        let Some(host) = w.host(node) else { continue };
        if w.stances.at(host, at).is_some_and(|(_, stance)| stance.role == Role::Down) {
            continue;
        }
        let later = &events[events.partition_point(|e| e.at < at)..];
        let mut soon = later.iter().take_while(|e| e.at <= at + PROMPT_EXIT);
        if soon.any(|e| e.host == host && matches!(e.fact, Fact::Exited { .. })) {
            continue;
        }
        let name = target_names(w, at, &[host]);
        let text = tr!("{name} is sent SIGTERM", "{name} 收到 SIGTERM");
        let kind = OperationKind::Predicate(tr!("are sent SIGTERM", "收到 SIGTERM"));
        operations.push(Operation { at, text, hosts: vec![host], kind, is_command: false });
    }
    operations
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
    let [first, second] = sides.map(|side| target_names(w, group[0].at, &Vec::from_iter(side)));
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
    delay_operations(w).into_iter().map(key_moment).collect()
}

fn delay_operations(w: &World) -> Vec<Operation> {
    let mut operations = Vec::new();
    for (at, step) in w.step_times().filter(|(at, _)| *at <= w.now()) {
        let Action::Slow { from, extra, .. } = &step.action else { continue };
        let hosts = Vec::from_iter(from.iter().filter_map(|name| w.host(name)));
        let names = target_names(w, at, &hosts);
        let (kind, text) = if *extra == Dur::ZERO {
            let text = tr!("a delay on links of {names} ends", "{names} 的链路延迟结束");
            (OperationKind::EndOfDelay, text)
        } else {
            let extra = extra.readable();
            let text =
                tr!("links of {names} get a delay of {extra}", "{names} 的链路增加 {extra} 的延迟");
            (OperationKind::Delay, text)
        };
        operations.push(Operation { at, text, hosts, kind, is_command: false });
    }
    operations
}

/// Describes what the operator types, and how redis-cli ends.
fn commands(w: &World, events: &[Event]) -> Vec<Operation> {
    let mut operations = Vec::new();
    for event in events {
        let name = w.names.host_name(event.host);
        let mut plural = None;
        let text = match &event.fact {
            Fact::Command { text, reply } => {
                let command = shorten_command(w, text);
                if let Some(reply) = short_reply(reply) {
                    plural = Some(tr!(
                        "answer `{command}` with `{reply}`",
                        "收到 `{command}`，返回 `{reply}`"
                    ));
                    tr!(
                        "{name} answers `{command}` with `{reply}`",
                        "{name} 收到 `{command}`，返回 `{reply}`"
                    )
                } else {
                    plural = Some(tr!("receive `{command}`", "收到 `{command}`"));
                    tr!("{name} receives `{command}`", "{name} 收到 `{command}`")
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
        let kind = match plural {
            Some(plural) => OperationKind::Predicate(plural),
            None => OperationKind::Text(text.clone()),
        };
        let hosts = vec![event.host];
        operations.push(Operation { at: event.at, text, hosts, kind, is_command: true });
    }
    operations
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

/// Names the hosts of a fault, with their place if a selector such as `any zone` chose it.
fn target_names(w: &World, at: SimTime, hosts: &[HostId]) -> String {
    with_places(w, host_names(w, hosts.iter().copied()), [(at, hosts)])
}

/// Appends the places that selectors chose for these faults, each given by its time and hosts.
pub(super) fn with_places<'a>(
    w: &World,
    names: String,
    faults: impl IntoIterator<Item = (SimTime, &'a [HostId])>,
) -> String {
    let mut places = BTreeSet::new();
    for (at, hosts) in faults {
        let Some(group) = chosen_group(w, at, hosts) else { continue };
        for name in hosts.iter().filter_map(|&host| group.name_in(&w.hosts[host].place)) {
            places.insert(match group {
                Group::Zone => tr!("zone {name}", "可用区 {name}"),
                Group::Rack => tr!("rack {name}", "机架 {name}"),
                _ => tr!("host {name}", "主机 {name}"),
            });
        }
    }
    if places.is_empty() {
        return names;
    }
    tr!("{names} ({})", "{names}（{}）", abbreviated_names(&Vec::from_iter(places)))
}

/// Returns the group from which the latest selectors before a fault chose its hosts, if they did.
fn chosen_group(w: &World, at: SimTime, hosts: &[HostId]) -> Option<Group> {
    let choices = &w.routines.choices;
    let earlier = &choices[..choices.partition_point(|choice| choice.at <= at)];
    let latest = earlier.last()?.at;
    for choice in earlier.iter().rev().take_while(|choice| choice.at == latest) {
        if let Selector::Any(_, group) = choice.selector
            && hosts.iter().all(|host| choice.hosts.contains(host))
        {
            return Some(group);
        }
    }
    None
}
