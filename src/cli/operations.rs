//! The faults, repairs, commands and takeovers of a run in one line each, for `run` and `serve`.

use std::collections::BTreeSet;
use std::mem::{Discriminant, discriminant, swap};

use crate::base::{Dur, Id as _, Lang, SimTime, tr};
use crate::explain::recap::{KeyMoment, Recap};
use crate::explain::summary::abbreviated_names;
use crate::trace::text::{Topic, headline_in};
use crate::trace::{Event, Fact, HostId, Names as _};
use crate::world::World;
use crate::world::plan::Action;
use crate::world::probe::stances::Role;
use crate::world::routine::{Group, Selector};

/// Longer lines, such as commands with many arguments, are cut to this many characters.
const MAX_LINE_CHARS: usize = 120;
/// Longer replies are left to `-v`.
const MAX_REPLY_BYTES: usize = 20;
/// If a process needs longer to exit, the SIGTERM has its own line.
const PROMPT_EXIT: Dur = Dur::secs(1);

/// A fault, a repair or a command.
#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub at: SimTime,
    pub text: String,
    pub hosts: Vec<HostId>,
    pub kind: OperationKind,
}

/// Operations of the same kind can form a series.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum OperationKind {
    Process(ProcessOperation),
    Move,
    Upgrade {
        release: String,
    },
    Fact(Discriminant<Fact>),
    Delay,
    EndOfDelay,
    /// The start or end of redis-cli, or the copying of a file. Only identical ones form a series.
    Tool(String),
}

impl OperationKind {
    pub fn is_command(&self) -> bool {
        matches!(
            self,
            OperationKind::Process(ProcessOperation::Command { .. }) | OperationKind::Tool(_)
        )
    }

    /// Says what happens to the hosts of a series: "lose power". `None` if no phrase fits them all.
    pub fn series_predicate(&self) -> Option<String> {
        match self {
            OperationKind::Process(operation) => Some(operation.predicate(VerbNumber::Plural)),
            OperationKind::Move => Some(tr!("get new addresses", "更换地址")),
            OperationKind::Upgrade { release } => {
                Some(tr!("switch to {release}", "换成 {release} 版本"))
            }
            OperationKind::Fact(_)
            | OperationKind::Delay
            | OperationKind::EndOfDelay
            | OperationKind::Tool(_) => None,
        }
    }
}

/// An operation whose line consists of the names of processes and a predicate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ProcessOperation {
    Kill,
    Shutdown,
    Start,
    Crash,
    Pause,
    Resume,
    /// A SIGTERM after which the process does not exit at once.
    Terminate,
    Command {
        command: String,
        reply: Option<String>,
    },
}

#[derive(Clone, Copy)]
enum VerbNumber {
    Singular,
    Plural,
}

impl ProcessOperation {
    fn sentence_about(&self, name: &str) -> String {
        let predicate = self.predicate(VerbNumber::Singular);
        // Unlike `format!`, this drops the space between two Chinese characters.
        tr!("{name} {predicate}", "{name} {predicate}")
    }

    fn predicate(&self, number: VerbNumber) -> String {
        use VerbNumber::{Plural, Singular};
        match (self, number) {
            (Self::Kill, Singular) => tr!("is killed", "被杀死"),
            (Self::Kill, Plural) => tr!("are killed", "被杀死"),
            (Self::Shutdown, Singular) => tr!("shuts down", "关闭"),
            (Self::Shutdown, Plural) => tr!("shut down", "关闭"),
            (Self::Start, Singular) => tr!("starts", "启动"),
            (Self::Start, Plural) => tr!("start", "启动"),
            (Self::Crash, Singular) => tr!("loses power", "断电"),
            (Self::Crash, Plural) => tr!("lose power", "断电"),
            (Self::Pause, Singular) => tr!("is paused", "被暂停"),
            (Self::Pause, Plural) => tr!("are paused", "被暂停"),
            (Self::Resume, Singular) => tr!("resumes", "继续运行"),
            (Self::Resume, Plural) => tr!("resume", "继续运行"),
            (Self::Terminate, Singular) => tr!("is sent SIGTERM", "收到 SIGTERM"),
            (Self::Terminate, Plural) => tr!("are sent SIGTERM", "收到 SIGTERM"),
            (Self::Command { command, reply: Some(reply) }, Singular) => {
                tr!("answers `{command}` with `{reply}`", "收到 `{command}`，返回 `{reply}`")
            }
            (Self::Command { command, reply: Some(reply) }, Plural) => {
                tr!("answer `{command}` with `{reply}`", "收到 `{command}`，返回 `{reply}`")
            }
            (Self::Command { command, reply: None }, Singular) => {
                tr!("receives `{command}`", "收到 `{command}`")
            }
            (Self::Command { command, reply: None }, Plural) => {
                tr!("receive `{command}`", "收到 `{command}`")
            }
        }
    }
}

/// Returns all faults, repairs and commands in chronological order.
pub(super) fn operations(w: &World, events: &[Event]) -> Vec<Operation> {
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
pub(super) fn takeover_moment(recap: &Recap) -> Option<KeyMoment> {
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
pub(super) fn faults(w: &World, events: &[Event]) -> Vec<KeyMoment> {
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
    let text = if let OperationKind::Process(operation) = &kind {
        let names = target_names(w, first.at, &hosts);
        let number = if hosts.len() == 1 { VerbNumber::Singular } else { VerbNumber::Plural };
        format!("{names} {}", operation.predicate(number))
    } else if matches!(first.fact, Fact::LinkCut { .. } | Fact::LinkHealed { .. }) {
        describe_links(w, group)
    } else if hosts.len() == 1 {
        let name = target_names(w, first.at, &hosts);
        format!("{name} {}", headline_in(&first.fact, &w.names, Lang::current()))
    } else {
        let others = target_names(w, first.at, &hosts[1..]);
        tr!("{}; likewise {others}", "{}；{others} 也类似", sentence(w, first))
    };
    Operation { at: first.at, text, hosts, kind }
}

fn kind_of_fault(group: &[&Event]) -> OperationKind {
    match &group[0].fact {
        Fact::Killed => OperationKind::Process(ProcessOperation::Kill),
        Fact::Started { .. } => OperationKind::Process(ProcessOperation::Start),
        Fact::Exited { .. } if group.iter().all(|e| matches!(e.fact, Fact::Exited { code: 0 })) => {
            OperationKind::Process(ProcessOperation::Shutdown)
        }
        Fact::Crashed => OperationKind::Process(ProcessOperation::Crash),
        Fact::Paused => OperationKind::Process(ProcessOperation::Pause),
        Fact::Resumed => OperationKind::Process(ProcessOperation::Resume),
        Fact::Moved { .. } => OperationKind::Move,
        Fact::Upgraded { release } => OperationKind::Upgrade { release: release.to_string() },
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
        let text = ProcessOperation::Terminate.sentence_about(&name);
        let kind = OperationKind::Process(ProcessOperation::Terminate);
        operations.push(Operation { at, text, hosts: vec![host], kind });
    }
    operations
}

/// Links from each host of one group to each host of another.
struct LinkBundle {
    senders: Vec<HostId>,
    receivers: Vec<HostId>,
    /// Whether it includes the links back. Then `senders` is the smaller group.
    is_both_ways: bool,
}

impl LinkBundle {
    /// Returns `None` if the links of these events have no such pattern.
    fn of(events: &[&Event]) -> Option<LinkBundle> {
        let mut links = BTreeSet::new();
        for event in events {
            if let Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } = event.fact {
                links.insert((from, to));
            }
        }
        let &(first_sender, first_receiver) = links.first()?;
        let mut senders = Vec::new();
        let mut receivers = Vec::new();
        for &(from, to) in &links {
            if to == first_receiver {
                senders.push(from);
            }
            if from == first_sender {
                receivers.push(to);
            }
        }
        let has_all = |from: &[HostId], to: &[HostId]| {
            from.iter().all(|&a| to.iter().all(|&b| links.contains(&(a, b))))
        };
        let pairs = senders.len() * receivers.len();
        let is_both_ways = links.len() == 2 * pairs && has_all(&receivers, &senders);
        if !has_all(&senders, &receivers) || links.len() != pairs && !is_both_ways {
            return None;
        }
        if is_both_ways && receivers.len() < senders.len() {
            swap(&mut senders, &mut receivers);
        }
        Some(LinkBundle { senders, receivers, is_both_ways })
    }
}

/// Describes links that were cut or healed together.
fn describe_links(w: &World, group: &[&Event]) -> String {
    let is_cut = matches!(group[0].fact, Fact::LinkCut { .. });
    let bundle = match LinkBundle::of(group) {
        Some(bundle) => bundle,
        None if is_cut => return tr!("the network is cut in several places", "网络在多处被切断"),
        None => return tr!("several network links are restored", "多处网络恢复"),
    };
    let first = target_names(w, group[0].at, &bundle.senders);
    let second = target_names(w, group[0].at, &bundle.receivers);
    if !is_cut {
        tr!("{first} can reach {second} again", "{first} 与 {second} 之间的网络恢复")
    } else if bundle.is_both_ways {
        tr!("a partition separates {first} from {second}", "网络分区把 {first} 与 {second} 隔开")
    } else {
        tr!("packets from {first} to {second} are dropped", "{first} 发给 {second} 的报文开始丢失")
    }
}

/// Describes the delays that have been set so far. The trace has no events for them.
pub(super) fn delays(w: &World) -> Vec<KeyMoment> {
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
        operations.push(Operation { at, text, hosts, kind });
    }
    operations
}

/// Describes what the operator types, and how redis-cli ends.
fn commands(w: &World, events: &[Event]) -> Vec<Operation> {
    let mut operations = Vec::new();
    for event in events {
        let text = match &event.fact {
            Fact::Command { text, reply } => {
                operations.push(describe_command(w, event, text, reply));
                continue;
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
        let kind = OperationKind::Tool(text.clone());
        let hosts = vec![event.host];
        operations.push(Operation { at: event.at, text, hosts, kind });
    }
    operations
}

fn describe_command(w: &World, event: &Event, command: &str, reply: &str) -> Operation {
    let name = w.names.host_name(event.host);
    let command = shorten_command(w, command);
    let reply = short_reply(reply).map(String::from);
    let operation = ProcessOperation::Command { command, reply };
    let text = operation.sentence_about(name);
    let kind = OperationKind::Process(operation);
    Operation { at: event.at, text, hosts: vec![event.host], kind }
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
