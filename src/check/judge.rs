//! Checks whether an expectation holds in the current state of a world.

use super::agreement::{Disagreement, disagreement};
use super::expect::{
    Count, Expect, ReplyWanted, Role, SlotsWanted, WriteCount, WritesWanted, describe_event,
    refusal_name,
};
use super::happening::Pattern;
use super::ledger::{Book, Ledger, ledger};
use super::nodes::{
    events_on, first_fault, last_fault, last_reply, promotions, role_of, running_nodes, server,
};
use super::wording::{Wording, worded};
use super::{Expectation, Verdict};
use crate::base::{Dur, Lang, Localized, SimTime, localized, tr};
use crate::redis::bus::Bus;
use crate::redis::data::keyspace::Object;
use crate::redis::repl::LinkState;
use crate::redis::server::Server;
use crate::trace::{CantFailover, Event, Fact, HostId};
use crate::world::World;
use crate::world::probe::promotions::Promotion;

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
    let Evaluation { ok, seen } = evaluate(w, book, &expectation.expect, wording);
    Verdict {
        at: expectation.at,
        line: expectation.line,
        text: expectation.expect.describe(wording),
        ok,
        seen,
    }
}

struct Evaluation {
    /// Whether the expectation holds.
    ok: bool,
    /// Describes the actual state.
    seen: String,
}

impl Evaluation {
    fn new(ok: bool, seen: String) -> Evaluation {
        Evaluation { ok, seen }
    }

    fn met(seen: String) -> Evaluation {
        Evaluation { ok: true, seen }
    }

    fn unmet(seen: String) -> Evaluation {
        Evaluation { ok: false, seen }
    }
}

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
    evaluate(w, book, expect, Wording::Stored).ok
}

fn evaluate(w: &World, book: &Book, expect: &Expect, wording: Wording) -> Evaluation {
    let lang = wording.lang();
    match expect {
        Expect::ClusterState { node, ok } => {
            judge_each_node(w, node.as_deref(), wording, says, |_, bus| {
                let state = if bus.state_ok { "ok" } else { "fail" };
                Evaluation::new(bus.state_ok == *ok, state.into())
            })
        }
        Expect::Epoch { node, want } => {
            judge_each_node(w, node.as_deref(), wording, says, |_, bus| {
                Evaluation::new(want.holds(bus.current_epoch), bus.current_epoch.to_string())
            })
        }
        Expect::Role { node, .. } if w.host(node).is_some_and(|h| w.sentinel(h).is_some()) => {
            Evaluation::unmet(tr!(lang, "it is a running sentinel", "它是正在运行的哨兵"))
        }
        Expect::Role { node, role } => {
            let is = role_of(w, node);
            let ok = *role == is || matches!((role, &is), (Role::Replica, Role::ReplicaOf(_)));
            Evaluation::new(ok, tr!(lang, "it is {}", "它{}", is.text(lang)))
        }
        Expect::Slots { node, want } => judge_slots(w, node, want, lang),
        Expect::Failover { of, by, within } => judge_failover(w, of, by, *within, wording),
        Expect::NoFailover { of } => judge_no_failover(w, of.as_deref(), wording),
        Expect::Refused { node, why } => judge_refusal(w, node, *why, wording),
        Expect::Migrated { node, to } => judge_migration(w, node, to.as_deref(), lang),
        Expect::Knows { who, node, knows } => {
            let Some(id) = w.host(node).and_then(|h| w.node_id(h)) else {
                let seen = tr!(lang, "{node} never had a node ID", "{node} 从未有过节点 ID");
                return Evaluation::new(!knows, seen);
            };
            judge_each_node(w, who.as_deref(), wording, does, |_, bus| {
                let found = bus.find(id).is_some();
                let seen = if found {
                    localized("knows it", "认识它")
                } else {
                    localized("does not know it", "不认识它")
                };
                Evaluation::new(found == *knows || bus.me().id == id, seen.get(lang).to_string())
            })
        }
        Expect::Writes(want) => judge_writes(w, book, want, wording),
        Expect::Link { node, up } => judge_link(w, node, *up, lang),
        Expect::Key { node, key, value } => judge_key(w, node, key, value.as_deref(), lang),
        Expect::Health { node, overall } => {
            judge_each_node(w, node.as_deref(), wording, says, |host, _| {
                match w.health_in(host, lang) {
                    None => {
                        Evaluation::unmet(worded!(wording, "it does not answer", "nothing", "为空"))
                    }
                    Some(health) => Evaluation::new(health.overall == *overall, health.text(lang)),
                }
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
    Evaluation::new(found.is_empty(), seen)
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
    Evaluation::new(ok, seen)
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
    Evaluation::new(ok, seen)
}

fn judge_link(w: &World, node: &str, up: bool, lang: Lang) -> Evaluation {
    let Some(Server { repl, .. }) = server(w, node) else {
        return Evaluation::new(!up, DOWN.get(lang).into());
    };
    let host = w.host(node);
    if host.is_some_and(|host| w.hosts[host].paused) {
        return Evaluation::new(!up, tr!(lang, "its process is paused", "它的进程已暂停"));
    }
    if !repl.is_replica() {
        return Evaluation::new(!up, tr!(lang, "it has no master", "它没有主节点"));
    }
    let seen = match host.and_then(|host| w.trouble_of(host)) {
        Some(trouble) => tr!(lang, "it has {trouble}", "它有 {trouble}"),
        None => tr!(lang, "the state of the link is {:?}", "链路的状态是 {:?}", repl.state),
    };
    let is_up = repl.state == LinkState::Connected;
    Evaluation::new(is_up == up, seen)
}

fn judge_key(w: &World, node: &str, key: &str, value: Option<&str>, lang: Lang) -> Evaluation {
    match w.host(node).and_then(|host| w.db(host)) {
        None => Evaluation::unmet(DOWN.get(lang).to_string()),
        Some(db) => match (db.get(key.as_bytes()), value) {
            (None, want) => {
                Evaluation::new(want.is_none(), tr!(lang, "there is no such key", "没有这个键"))
            }
            (Some(Object::String(is)), want) => {
                let is = String::from_utf8_lossy(is);
                Evaluation::new(want == Some(&*is), tr!(lang, "it is {is}", "它是 {is}"))
            }
            (Some(other), _) => {
                Evaluation::unmet(tr!(lang, "it is a {}", "它是 {}", other.kind().name()))
            }
        },
    }
}

fn judge_reply(w: &World, node: &str, want: &ReplyWanted, lang: Lang) -> Evaluation {
    let Some(text) = last_reply(w, node) else {
        return Evaluation::unmet(tr!(
            lang,
            "it has not answered any command",
            "它还没有响应过任何命令"
        ));
    };
    let ok = match want {
        ReplyWanted::Is(t) => t == text,
        ReplyWanted::StartsWith(t) => text.starts_with(t.as_str()),
        ReplyWanted::Contains(t) => text.contains(t.as_str()),
    };
    let reply: String = text.chars().take(MAX_QUOTED_REPLY).collect();
    Evaluation::new(ok, tr!(lang, "it replied {reply}", "它返回 {reply}"))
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
    Evaluation::new(times.holds(found.len() as u64), seen)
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
    Evaluation::new(ok, seen)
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
    node: Option<&str>,
    wording: Wording,
    clause: fn(&str, &str, Lang) -> String,
    check: impl Fn(HostId, &Bus) -> Evaluation,
) -> Evaluation {
    let lang = wording.lang();
    if let Some(name) = node {
        return match w.host(name).and_then(|h| Some(check(h, w.bus(h)?))) {
            Some(evaluation) if wording == Wording::Stored => evaluation,
            Some(Evaluation { ok, seen }) => Evaluation::new(ok, clause(name, &seen, lang)),
            None => Evaluation::unmet(DOWN.get(lang).into()),
        };
    }
    if running_nodes(w).next().is_none() {
        return Evaluation::unmet(NO_NODE.get(lang).into());
    }
    let mut wrong = Vec::new();
    for (host, bus) in running_nodes(w) {
        let Evaluation { ok, seen } = check(host, bus);
        if !ok {
            let name = w.names.host_name(host);
            wrong.push(match wording {
                Wording::Stored => format!("{name}: {seen}"),
                Wording::People(lang) => clause(name, &seen, lang),
            });
        }
    }
    if wrong.is_empty() {
        return Evaluation::met(tr!(lang, "all of them", "全部如此"));
    }
    if wording != Wording::Stored && wrong.len() > MAX_NAMED_NODES {
        let first = &wrong[0];
        let count = wrong.len();
        return Evaluation::unmet(tr!(
            lang,
            "{first} ({count} nodes differ)",
            "{first}（共 {count} 个节点不符）"
        ));
    }
    Evaluation::unmet(list(&wrong, lang))
}

/// Checks the exit code and the output of the last run of redis-cli.
fn judge_redis_cli(w: &World, exit: Option<u8>, prints: Option<&str>, lang: Lang) -> Evaluation {
    let Some(tool) = w.tools().last() else {
        return Evaluation::unmet(tr!(lang, "it was never run", "从未运行过"));
    };
    let nothing = || tr!(lang, "nothing", "没有输出");
    let last = tool.output().last().map_or_else(nothing, |l| l.to_string());
    let Some(code) = tool.exit_code() else {
        let seen =
            tr!(lang, "it is still running; its last line: {last}", "还在运行；最后一行：{last}");
        return Evaluation::unmet(seen);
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
        return Evaluation::unmet(seen);
    }
    match prints {
        Some(text) if !tool.output().iter().any(|l| l.contains(text)) => Evaluation::unmet(tr!(
            lang,
            "it did not; its last line: {last}",
            "没有；最后一行：{last}"
        )),
        _ => Evaluation::met(tr!(lang, "its last line: {last}", "最后一行：{last}")),
    }
}

fn judge_slots(w: &World, node: &str, want: &SlotsWanted, lang: Lang) -> Evaluation {
    let Some(bus) = w.host(node).and_then(|h| w.bus(h)) else {
        return Evaluation::unmet(DOWN.get(lang).into());
    };
    let claim = bus.me().slots;
    match want {
        SlotsWanted::Count(n) => {
            let len = w.names.claim_len(claim);
            Evaluation::new(n.holds(len.into()), tr!(lang, "it owns {len}", "它负责 {len}"))
        }
        SlotsWanted::These(set) => {
            let slots = w.names.slots(claim);
            let seen = if slots.is_empty() {
                tr!(lang, "it owns no slots", "它不负责任何槽")
            } else {
                tr!(lang, "it owns {slots}", "它负责 {slots}")
            };
            Evaluation::new(**slots == **set, seen)
        }
    }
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
        return Evaluation::unmet(none);
    }
    Evaluation::new(ok, list(&seen, lang))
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
            return Evaluation::unmet(none);
        };
        from += i + 1;
    }
    Evaluation::met(tr!(lang, "in this order", "顺序如此"))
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
    Evaluation::new(found.is_none(), seen)
}
