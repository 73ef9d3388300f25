//! Checks whether an expectation holds in the current state of a world.

use super::expect::{
    Count, Expect, ReplyWanted, Role, SlotsWanted, WriteCount, WritesWanted, describe_event,
    refusal_name,
};
use super::ledger::{Book, Ledger, ledger};
use super::wording::{Wording, worded};
use super::{Expectation, Verdict, happening::Pattern};
use crate::base::{Dur, Lang, Localized, SimTime, localized, tr};
use crate::redis::{bus::Bus, data::keyspace::Object, repl::LinkState, server::Server};
use crate::trace::{CantFailover, Event, Fact, HostId, NodeId};
use crate::world::{World, probe::promotions::Promotion};

/// Checks the expectation in the current state of the world, which the caller must have advanced to
/// `expectation.at`.
pub fn judge(w: &World, book: &Book, expectation: &Expectation) -> Verdict {
    judge_in(w, book, expectation, Wording::Stored)
}

/// Like [`judge`], in the given wording.
pub(crate) fn judge_in(
    w: &World,
    book: &Book,
    expectation: &Expectation,
    wording: Wording,
) -> Verdict {
    let (ok, seen) = evaluate(w, book, &expectation.expect, wording);
    Verdict {
        at: expectation.at,
        line: expectation.line,
        text: expectation.expect.describe(wording),
        ok,
        seen,
    }
}

/// Whether an expectation holds, and a description of the actual state.
type Evaluation = (bool, String);

const DOWN: Localized = localized("it is down", "它没有运行");
/// A verdict for people names this many of the nodes that do not meet an expectation.
const MAX_NAMED_NODES: usize = 3;
/// The number of characters that a verdict quotes from a reply.
const MAX_QUOTED_REPLY: usize = 200;
const NO_NODE: Localized = localized("no node is running", "没有节点在运行");

/// Joins items with the language's list separator.
pub(super) fn list(items: &[String], lang: Lang) -> String {
    items.join(localized(", ", "，").get(lang))
}

pub(super) fn holds(w: &World, book: &Book, expect: &Expect) -> bool {
    let (ok, _) = evaluate(w, book, expect, Wording::Stored);
    ok
}

fn evaluate(w: &World, book: &Book, expect: &Expect, wording: Wording) -> Evaluation {
    let lang = wording.lang();
    match expect {
        Expect::ClusterState { node, ok } => judge_each_node(w, node, wording, says, |_, bus| {
            let state = if bus.state_ok { "ok" } else { "fail" };
            (bus.state_ok == *ok, state.into())
        }),
        Expect::Epoch { node, want } => judge_each_node(w, node, wording, says, |_, bus| {
            (want.holds(bus.current_epoch), bus.current_epoch.to_string())
        }),
        Expect::Role { node, .. } if w.host(node).is_some_and(|h| w.sentinel(h).is_some()) => {
            (false, tr!(lang, "it is a running sentinel", "它是正在运行的哨兵"))
        }
        Expect::Role { node, role } => {
            let is = role_of(w, node);
            let ok = *role == is || matches!((role, &is), (Role::Replica, Role::ReplicaOf(_)));
            (ok, tr!(lang, "it is {}", "它{}", is.text(lang)))
        }
        Expect::Slots { node, want } => judge_slots(w, node, want, lang),
        Expect::Failover { of, by, within } => judge_failover(w, of, by, *within, wording),
        Expect::NoFailover { of } => judge_no_failover(w, of.as_deref(), wording),
        Expect::Refused { node, why } => judge_refusal(w, node, *why, wording),
        Expect::Migrated { node, to } => judge_migration(w, node, to.as_deref(), lang),
        Expect::Knows { who, node, knows } => {
            let Some(id) = w.host(node).and_then(|h| w.node_id(h)) else {
                let seen = tr!(lang, "{node} never had a node ID", "{node} 从未有过节点 ID");
                return (!knows, seen);
            };
            judge_each_node(w, who, wording, does, |_, bus| {
                let found = bus.find(id).is_some();
                let seen = if found {
                    localized("knows it", "认识它")
                } else {
                    localized("does not know it", "不认识它")
                };
                (found == *knows || bus.me().id == id, seen.get(lang).to_string())
            })
        }
        Expect::Writes(want) => judge_writes(w, book, want, wording),
        Expect::Link { node, up } => judge_link(w, node, *up, lang),
        Expect::Key { node, key, value } => judge_key(w, node, key, value.as_deref(), lang),
        Expect::Health { node, overall } => {
            judge_each_node(w, node, wording, says, |host, _| match w.health_in(host, lang) {
                None => (false, worded!(wording, "it does not answer", "nothing", "为空")),
                Some(health) => (health.overall == *overall, health.text(lang)),
            })
        }
        Expect::RedisCli { exit, prints } => judge_redis_cli(w, *exit, prints.as_deref(), lang),
        Expect::Reply { node, want } => judge_reply(w, node, want, lang),
        Expect::Happened { what, times, since } => judge_happened(w, what, *times, *since, wording),
        Expect::Order(patterns) => judge_order(w, patterns, wording),
        Expect::Agreement => judge_agreement(w, lang),
    }
}

fn judge_no_failover(w: &World, of: Option<&str>, wording: Wording) -> Evaluation {
    let lang = wording.lang();
    let found = promotions(w, of);
    let seen = match found.first() {
        None => tr!(lang, "there was none", "没有发生"),
        Some(first) => {
            let winner = w.names.host_name(first.winner);
            let time = time_since_formed(w, first.at, wording);
            tr!(lang, "{winner} was promoted at {time}", "{winner} 在 {time} 升为主节点")
        }
    };
    (found.is_empty(), seen)
}

fn judge_refusal(w: &World, node: &str, why: CantFailover, wording: Wording) -> Evaluation {
    let lang = wording.lang();
    let reason = |e: &Event| if let Fact::CantFailover { why } = e.fact { Some(why) } else { None };
    let ok = events_on(w, node).any(|e| reason(e) == Some(why));
    let name = |why| match wording {
        Wording::Stored => format!("{why:?}"),
        Wording::People(_) => refusal_name(why).into(),
    };
    let said: Vec<String> = events_on(w, node).filter_map(reason).map(name).collect();
    let seen = if said.is_empty() {
        tr!(lang, "it logged no reason", "它没有记录原因")
    } else {
        tr!(lang, "it logged {}", "它记录了 {}", list(&said, lang))
    };
    (ok, seen)
}

fn judge_migration(w: &World, node: &str, to: Option<&str>, lang: Lang) -> Evaluation {
    let target = |e: &Event| {
        if let Fact::MigratingTo { master } = e.fact { Some(master) } else { None }
    };
    let moves: Vec<String> =
        events_on(w, node).filter_map(target).map(|to| w.names.nick(to)).collect();
    let ok = to.map_or(!moves.is_empty(), |to| moves.iter().any(|moved| moved == to));
    let seen = if moves.is_empty() {
        tr!(lang, "it stayed", "它没有迁移")
    } else {
        tr!(lang, "it moved to {}", "它迁移到了 {}", list(&moves, lang))
    };
    (ok, seen)
}

fn judge_link(w: &World, node: &str, up: bool, lang: Lang) -> Evaluation {
    match server(w, node) {
        None => (!up, DOWN.get(lang).to_string()),
        Some(_) if w.host(node).is_some_and(|h| w.hosts[h].paused) => {
            (!up, tr!(lang, "its process is paused", "它的进程已暂停"))
        }
        Some(s) => {
            let is = s.repl.is_replica() && s.repl.state == LinkState::Connected;
            let trouble = w.host(node).and_then(|h| w.trouble_of(h));
            let seen = match (s.repl.is_replica(), trouble) {
                (false, _) => tr!(lang, "it has no master", "它没有主节点"),
                (true, Some(trouble)) => tr!(lang, "it has {trouble}", "它有 {trouble}"),
                (true, None) => {
                    tr!(lang, "the state of the link is {:?}", "链路的状态是 {:?}", s.repl.state)
                }
            };
            (is == up, seen)
        }
    }
}

fn judge_key(w: &World, node: &str, key: &str, value: Option<&str>, lang: Lang) -> Evaluation {
    match w.host(node).and_then(|host| w.db(host)) {
        None => (false, DOWN.get(lang).to_string()),
        Some(db) => match (db.get(key.as_bytes()), value) {
            (None, want) => (want.is_none(), tr!(lang, "there is no such key", "没有这个键")),
            (Some(Object::String(is)), want) => {
                let is = String::from_utf8_lossy(is);
                (want == Some(&*is), tr!(lang, "it is {is}", "它是 {is}"))
            }
            (Some(other), _) => (false, tr!(lang, "it is a {}", "它是 {}", other.kind().name())),
        },
    }
}

fn judge_reply(w: &World, node: &str, want: &ReplyWanted, lang: Lang) -> Evaluation {
    let Some(text) = last_reply(w, node) else {
        return (false, tr!(lang, "it has not answered any command", "它还没有响应过任何命令"));
    };
    let ok = match want {
        ReplyWanted::Is(t) => t == text,
        ReplyWanted::StartsWith(t) => text.starts_with(t.as_str()),
        ReplyWanted::Contains(t) => text.contains(t.as_str()),
    };
    let reply: String = text.chars().take(MAX_QUOTED_REPLY).collect();
    (ok, tr!(lang, "it replied {reply}", "它返回 {reply}"))
}

fn judge_happened(
    w: &World,
    what: &Pattern,
    times: Count,
    since: Option<Dur>,
    wording: Wording,
) -> Evaluation {
    let lang = wording.lang();
    let from = w.formed_at.unwrap_or_default() + since.unwrap_or_default();
    let found: Vec<&Event> =
        w.trace.events.iter().filter(|e| e.at >= from && what.matches(w, e)).collect();
    let seen = match found.first() {
        None => tr!(lang, "it did not happen", "没有发生"),
        Some(e) => {
            let time = time_since_formed(w, e.at, wording);
            match found.len() {
                1 => worded!(
                    wording,
                    "1 times, first at {time}",
                    "it happened once, at {time}",
                    "它在 {time} 发生了一次"
                ),
                count => worded!(
                    wording,
                    "{count} times, first at {time}",
                    "it happened {count} times, first at {time}",
                    "它发生了 {count} 次，第一次在 {time}"
                ),
            }
        }
    };
    (times.holds(found.len() as u64), seen)
}

/// Formats a time as whole milliseconds since the deployment was formed.
fn time_since_formed(w: &World, at: SimTime, wording: Wording) -> String {
    wording.time(Dur::ms(w.since_formed(at).max(0) as u64 / 1000))
}

fn judge_writes(w: &World, book: &Book, want: &WritesWanted, wording: Wording) -> Evaluation {
    let ledger = ledger(w, book, want.client.as_deref());
    let wrong = unmet_counts(&ledger, want);
    let ok = wrong.conditions().next().is_none() && wrong.lost_by.is_empty();
    let seen = match wording {
        Wording::Stored => stored_counts(&ledger, want),
        Wording::People(lang) if ok => want.clause(lang),
        Wording::People(lang) => wrong.clause(lang),
    };
    (ok, seen)
}

/// Returns the actual value of each count that does not meet its condition.
fn unmet_counts(ledger: &Ledger, want: &WritesWanted) -> WritesWanted {
    let mut wrong = WritesWanted { client: want.client.clone(), ..WritesWanted::default() };
    for (what, count) in want.conditions() {
        let n = ledger.count(what);
        if !count.holds(n) {
            wrong.counts[what.index()] = Some(Count::Exactly(n));
        }
    }
    for (cause, count) in &want.lost_by {
        let n = ledger.lost_by_cause.get(cause).copied().unwrap_or(0);
        if !count.holds(n) {
            wrong.lost_by.push((*cause, Count::Exactly(n)));
        }
    }
    wrong
}

fn stored_counts(ledger: &Ledger, want: &WritesWanted) -> String {
    let mut stored = Vec::new();
    for what in WriteCount::ALL {
        // A breakdown of lost writes by cause means little without all counts.
        if want.counts[what.index()].is_some() || !want.lost_by.is_empty() {
            stored.push(format!("{} {}", ledger.count(what), what.name()));
        }
    }
    if !want.lost_by.is_empty() {
        stored.extend(ledger.lost_by_cause.iter().map(|(by, n)| format!("{n} {}", by.name())));
    }
    list(&stored, Lang::En)
}

fn says(node: &str, answer: &str, lang: Lang) -> String {
    tr!(lang, "{node} says {answer}", "{node} 报告 {answer}")
}

fn does(node: &str, action: &str, lang: Lang) -> String {
    tr!(lang, "{node} {action}", "{node} {action}")
}

/// Checks one node, or all running nodes. On failure, the answer names the offending nodes.
/// `clause` joins the name of a node and its answer.
fn judge_each_node(
    w: &World,
    node: &Option<String>,
    wording: Wording,
    clause: fn(&str, &str, Lang) -> String,
    check: impl Fn(HostId, &Bus) -> Evaluation,
) -> Evaluation {
    let lang = wording.lang();
    if let Some(name) = node {
        return match w.host(name).and_then(|h| Some(check(h, w.bus(h)?))) {
            Some(evaluation) if wording == Wording::Stored => evaluation,
            Some((ok, seen)) => (ok, clause(name, &seen, lang)),
            None => (false, DOWN.get(lang).into()),
        };
    }
    if running_nodes(w).next().is_none() {
        return (false, NO_NODE.get(lang).into());
    }
    let mut wrong = Vec::new();
    for (host, bus) in running_nodes(w) {
        let (ok, seen) = check(host, bus);
        if !ok {
            let name = w.names.host_name(host);
            wrong.push(match wording {
                Wording::Stored => format!("{name}: {seen}"),
                Wording::People(lang) => clause(name, &seen, lang),
            });
        }
    }
    if wrong.is_empty() {
        return (true, tr!(lang, "all of them", "全部如此"));
    }
    if wording != Wording::Stored && wrong.len() > MAX_NAMED_NODES {
        let first = &wrong[0];
        let count = wrong.len();
        return (
            false,
            tr!(lang, "{first} ({count} nodes differ)", "{first}（共 {count} 个节点不符）"),
        );
    }
    (false, list(&wrong, lang))
}

/// Returns the node's last reply to an operator.
pub(crate) fn last_reply<'a>(w: &'a World, node: &str) -> Option<&'a str> {
    let host = w.host(node);
    let (_, _, shown, value) = w.replies.iter().rev().find(|(_, from, ..)| Some(*from) == host)?;
    Some(value.as_str().unwrap_or(shown))
}

/// Returns the cluster nodes that are running and not paused.
pub(crate) fn running_nodes(w: &World) -> impl Iterator<Item = (HostId, &Bus)> {
    w.servers().filter(|(h, _)| !w.hosts[*h].paused).filter_map(|(h, s)| Some((h, s.bus.as_ref()?)))
}

fn server<'a>(w: &'a World, node: &str) -> Option<&'a Server> {
    w.server(w.host(node)?)
}

/// Returns the events on a node since the deployment was formed.
fn events_on<'a>(w: &'a World, node: &str) -> impl Iterator<Item = &'a Event> {
    let host = w.host(node);
    let from = w.formed_at.unwrap_or_default();
    w.trace.events.iter().filter(move |e| e.at >= from && Some(e.host) == host)
}

/// Checks the exit code and the output of the last run of redis-cli.
fn judge_redis_cli(w: &World, exit: Option<u8>, prints: Option<&str>, lang: Lang) -> Evaluation {
    let Some(tool) = w.tools().last() else {
        return (false, tr!(lang, "it was never run", "从未运行过"));
    };
    let nothing = || tr!(lang, "nothing", "没有输出");
    let last = tool.output().last().map_or_else(nothing, |l| l.to_string());
    let Some(code) = tool.exit_code() else {
        let seen =
            tr!(lang, "it is still running; its last line: {last}", "还在运行；最后一行：{last}");
        return (false, seen);
    };
    if exit.is_some_and(|want| want != code) {
        // Search the whole output, because the error may be far above the last line.
        let wrong = |l: &&std::sync::Arc<str>| l.starts_with("[ERR]") || l.starts_with("[WARNING]");
        let seen = match tool.output().iter().find(wrong) {
            Some(why) => {
                tr!(lang, "its exit code is {code}, because: {why}", "退出码是 {code}，因为：{why}")
            }
            None => {
                tr!(
                    lang,
                    "its exit code is {code}; its last line: {last}",
                    "退出码是 {code}；最后一行：{last}"
                )
            }
        };
        return (false, seen);
    }
    match prints {
        Some(text) if !tool.output().iter().any(|l| l.contains(text)) => {
            (false, tr!(lang, "it did not; its last line: {last}", "没有；最后一行：{last}"))
        }
        _ => (true, tr!(lang, "its last line: {last}", "最后一行：{last}")),
    }
}

pub(crate) fn role_of(w: &World, node: &str) -> Role {
    let Some(s) = server(w, node) else { return Role::Down };
    match &s.bus {
        Some(bus) if bus.me().is_replica() => Role::ReplicaOf(match bus.me().slaveof {
            Some(master) => w.names.nick(bus.id(master)),
            None => "nobody".into(),
        }),
        None if s.repl.is_replica() => {
            let master = s.repl.masterhost.expect("a replica has a master");
            let found = w.plan.nodes.iter().find(|n| n.addr() == master);
            Role::ReplicaOf(found.map_or_else(|| master.to_string(), |n| n.name.clone()))
        }
        _ => Role::Master,
    }
}

fn judge_slots(w: &World, node: &str, want: &SlotsWanted, lang: Lang) -> Evaluation {
    let Some(bus) = w.host(node).and_then(|h| w.bus(h)) else {
        return (false, DOWN.get(lang).into());
    };
    let claim = bus.me().slots;
    match want {
        SlotsWanted::Count(n) => {
            let len = w.names.claim_len(claim);
            (n.holds(len.into()), tr!(lang, "it owns {len}", "它负责 {len}"))
        }
        SlotsWanted::These(set) => {
            let slots = w.names.slots(claim);
            let seen = if slots.is_empty() {
                tr!(lang, "it owns no slots", "它不负责任何槽")
            } else {
                tr!(lang, "it owns {slots}", "它负责 {slots}")
            };
            (**slots == **set, seen)
        }
    }
}

/// Returns the promotions that replaced the node `of`, or all of them.
fn promotions(w: &World, of: Option<&str>) -> Vec<Promotion> {
    let mut found = w.promotions();
    if let Some(name) = of {
        found.retain(|promotion| promotion.replaced == w.host(name));
    }
    found
}

fn judge_failover(
    w: &World,
    of: &str,
    by: &[String],
    within: Option<Dur>,
    wording: Wording,
) -> Evaluation {
    let lang = wording.lang();
    let mut seen: Vec<String> = Vec::new();
    let mut ok = false;
    for Promotion { at, winner, .. } in promotions(w, Some(of)) {
        let winner = w.names.host_name(winner);
        let took = last_fault(w, of, at).map(|t| at.since(t));
        seen.push(match (took, first_fault(w, of, at)) {
            (Some(took), _) => {
                let time = wording.measured_time(took);
                tr!(
                    lang,
                    "{winner} took over {time} after the fault",
                    "{winner} 在故障后 {time} 接管"
                )
            }
            (None, Some(fault)) => {
                let time = wording.measured_time(fault.since(at));
                tr!(
                    lang,
                    "{winner} took over {time} before the fault",
                    "{winner} 在故障前 {time} 接管"
                )
            }
            (None, None) => tr!(lang, "{winner} took over", "{winner} 已接管"),
        });
        let in_time = within.is_none_or(|limit| took.is_some_and(|d| d <= limit));
        ok |= in_time && (by.is_empty() || by.iter().any(|b| b == winner));
    }
    if seen.is_empty() {
        let none = worded!(
            wording,
            "no replica took over the slots of {of}",
            "no replica replaced {of}",
            "没有从节点取代 {of}"
        );
        return (false, none);
    }
    (ok, list(&seen, lang))
}

/// Returns the time of the last fault that affected the node, at or before `until`.
fn last_fault(w: &World, node: &str, until: SimTime) -> Option<SimTime> {
    let host = w.host(node)?;
    w.trace
        .events
        .iter()
        .rev()
        .filter(|e| e.at <= until)
        .find(|e| is_fault_of(e, host))
        .map(|e| e.at)
}

/// Returns the time of the node's first fault after `from`.
fn first_fault(w: &World, node: &str, from: SimTime) -> Option<SimTime> {
    let host = w.host(node)?;
    w.trace.events.iter().find(|e| e.at > from && is_fault_of(e, host)).map(|e| e.at)
}

/// Returns whether an event is a fault that affects the host: its process stops or hangs, or one of
/// its links is cut.
fn is_fault_of(e: &Event, host: HostId) -> bool {
    match e.fact {
        Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::ShutdownRequested => {
            e.host == host
        }
        Fact::Paused | Fact::Busy { .. } => e.host == host,
        Fact::LinkCut { from, to } => from == host || to == host,
        _ => false,
    }
}

fn judge_order(w: &World, patterns: &[Pattern], wording: Wording) -> Evaluation {
    let lang = wording.lang();
    let formed = w.formed_at.unwrap_or_default();
    let mut from = w.trace.events.partition_point(|e| e.at < formed);
    for pattern in patterns {
        let Some(i) = w.trace.events[from..].iter().position(|e| pattern.matches(w, e)) else {
            let event = describe_event(pattern, wording);
            let none = tr!(
                lang,
                "there was no \"{event}\" after the events before it",
                "前面的事件之后没有“{event}”"
            );
            return (false, none);
        };
        from += i + 1;
    }
    (true, tr!(lang, "in this order", "顺序如此"))
}

/// Returns whether the nodes of a cluster agree about its members, their roles and the slots.
pub(crate) fn nodes_agree(w: &World) -> bool {
    disagreement(w).is_none()
}

enum Disagreement<'a> {
    NoNodes,
    AboutSlots(&'a str, &'a str),
    AboutRoles(&'a str, &'a str),
}

fn disagreement(w: &World) -> Option<Disagreement<'_>> {
    let mut views = running_nodes(w).filter(|(_, bus)| bus.nodes.len() > 1);
    let Some((first, reference)) = views.next() else { return Some(Disagreement::NoNodes) };
    let wanted = masters_by_node(w, reference);
    for (h, bus) in views {
        let a = w.names.host_name(first);
        let b = w.names.host_name(h);
        if !bus.owners.same_as(&reference.owners) {
            return Some(Disagreement::AboutSlots(a, b));
        }
        if masters_by_node(w, bus) != wanted {
            return Some(Disagreement::AboutRoles(a, b));
        }
    }
    None
}

fn judge_agreement(w: &World, lang: Lang) -> Evaluation {
    let found = disagreement(w);
    let seen = match found {
        None => tr!(lang, "they do", "确实如此"),
        Some(Disagreement::NoNodes) => NO_NODE.get(lang).into(),
        Some(Disagreement::AboutSlots(a, b)) => tr!(
            lang,
            "{a} and {b} disagree about the owner of a slot",
            "{a} 和 {b} 对某个槽由谁负责有分歧"
        ),
        Some(Disagreement::AboutRoles(a, b)) => tr!(
            lang,
            "{a} and {b} disagree about who is a replica of whom",
            "{a} 和 {b} 对谁是谁的从节点有分歧"
        ),
    };
    (found.is_none(), seen)
}

/// Returns each running node and its master, as seen by `bus`.
fn masters_by_node(w: &World, bus: &Bus) -> Vec<(NodeId, NodeId)> {
    let up =
        |id: NodeId| w.names.owner(id).is_some_and(|h| w.server(h).is_some() && !w.hosts[h].paused);
    let master = |master: Option<_>| master.map_or(NodeId::NONE, |master| bus.id(master));
    let mut out: Vec<_> =
        bus.in_order().filter(|r| up(r.id)).map(|r| (r.id, master(r.slaveof))).collect();
    out.sort_unstable();
    out
}
