//! Checks whether an expectation holds in the current state of a world. `observation` has the words
//! for what it finds.

use super::agreement::disagreement;
use super::expect::{Count, Expect, ReplyWanted, Role, SlotsWanted, WritesWanted};
use super::happening::Pattern;
use super::ledger::{Book, Ledger, ledger};
use super::nodes::{
    events_on, first_fault, last_fault, last_reply, promotions, role_of, running_nodes, server,
};
use super::observation::{
    FaultTiming, NodeAnswer, NodeReport, Observation, SeenFailover, ToolOutcome,
};
use super::wording::Wording;
use super::{Expectation, Verdict};
use crate::base::Dur;
use crate::redis::bus::Bus;
use crate::redis::data::keyspace::Object;
use crate::redis::repl::LinkState;
use crate::redis::server::Server;
use crate::trace::{CantFailover, Fact, HostId};
use crate::world::World;
use crate::world::probe::promotions::Promotion;

/// Checks the expectation in the current state of the world, which the caller must have advanced to
/// `expectation.at`.
pub fn judge_in(w: &World, book: &Book, expectation: &Expectation, wording: Wording) -> Verdict {
    let Evaluation { ok, seen } = wording.lang().scope(|| evaluate(w, book, &expectation.expect));
    Verdict {
        at: expectation.at,
        line: expectation.line,
        text: expectation.expect.describe(wording),
        ok,
        seen: seen.describe(w, wording),
    }
}

pub(super) fn holds(w: &World, book: &Book, expect: &Expect) -> bool {
    evaluate(w, book, expect).ok
}

struct Evaluation<'a> {
    /// Whether the expectation holds.
    ok: bool,
    seen: Observation<'a>,
}

impl<'a> Evaluation<'a> {
    fn new(ok: bool, seen: Observation<'a>) -> Self {
        Evaluation { ok, seen }
    }

    fn met(seen: Observation<'a>) -> Self {
        Evaluation { ok: true, seen }
    }

    fn unmet(seen: Observation<'a>) -> Self {
        Evaluation { ok: false, seen }
    }
}

fn evaluate<'a>(w: &'a World, book: &Book, expect: &'a Expect) -> Evaluation<'a> {
    match expect {
        Expect::ClusterState { node, ok } => judge_each_node(w, node.as_deref(), |_, bus| {
            (bus.state_ok == *ok, NodeAnswer::ClusterState { ok: bus.state_ok })
        }),
        Expect::Epoch { node, want } => judge_each_node(w, node.as_deref(), |_, bus| {
            (want.holds(bus.current_epoch), NodeAnswer::Epoch(bus.current_epoch))
        }),
        Expect::Health { node, overall } => {
            judge_each_node(w, node.as_deref(), |host, _| match w.health(host) {
                Some(health) => (health.overall == *overall, NodeAnswer::Health(health)),
                None => (false, NodeAnswer::Silence),
            })
        }
        Expect::Knows { who, node, knows } => {
            let Some(id) = w.host(node).and_then(|h| w.node_id(h)) else {
                return Evaluation::new(!knows, Observation::NoNodeId { node });
            };
            judge_each_node(w, who.as_deref(), |_, bus| {
                let is_known = bus.find(id).is_some();
                (is_known == *knows || bus.me().id == id, NodeAnswer::Peer { is_known })
            })
        }
        Expect::Role { node, role } => judge_role(w, node, role),
        Expect::Slots { node, want } => judge_slots(w, node, want),
        Expect::Failover { of, by, within } => judge_failover(w, of, by, *within),
        Expect::NoFailover { of } => judge_no_failover(w, of.as_deref()),
        Expect::Refused { node, why } => judge_refusal(w, node, *why),
        Expect::Migrated { node, to } => judge_migration(w, node, to.as_deref()),
        Expect::Writes(want) => judge_writes(w, book, want),
        Expect::Link { node, up } => {
            let Evaluation { ok: is_up, seen } = judge_link_up(w, node);
            Evaluation::new(is_up == *up, seen)
        }
        Expect::Key { node, key, value } => judge_key(w, node, key, value.as_deref()),
        Expect::RedisCli { exit, prints } => judge_redis_cli(w, *exit, prints.as_deref()),
        Expect::Reply { node, want } => judge_reply(w, node, want),
        Expect::Happened { what, times, since } => judge_happened(w, what, *times, *since),
        Expect::Order(patterns) => judge_order(w, patterns),
        Expect::Agreement => match disagreement(w) {
            Some(found) => Evaluation::unmet(Observation::Disagreement(found)),
            None => Evaluation::met(Observation::Agreement),
        },
    }
}

/// Checks one node, or all running nodes. `check` returns whether a node meets the expectation,
/// and its answer.
fn judge_each_node<'a>(
    w: &'a World,
    node: Option<&'a str>,
    check: impl Fn(HostId, &Bus) -> (bool, NodeAnswer),
) -> Evaluation<'a> {
    if let Some(node) = node {
        let Some((ok, answer)) = w.host(node).and_then(|h| Some(check(h, w.bus(h)?))) else {
            return Evaluation::unmet(Observation::Down);
        };
        return Evaluation::new(ok, Observation::OneNode(NodeReport { node, answer }));
    }
    if running_nodes(w).next().is_none() {
        return Evaluation::unmet(Observation::NoNodes);
    }
    let mut wrong = Vec::new();
    for (host, bus) in running_nodes(w) {
        let (ok, answer) = check(host, bus);
        if !ok {
            wrong.push(NodeReport { node: w.names.host_name(host), answer });
        }
    }
    Evaluation::new(wrong.is_empty(), Observation::DifferingNodes(wrong))
}

fn judge_role(w: &World, node: &str, want: &Role) -> Evaluation<'static> {
    if w.host(node).is_some_and(|host| w.sentinel(host).is_some()) {
        return Evaluation::unmet(Observation::Sentinel);
    }
    let role = role_of(w, node);
    let ok = *want == role || matches!((want, &role), (Role::Replica, Role::ReplicaOf(_)));
    Evaluation::new(ok, Observation::Role(role))
}

fn judge_slots<'a>(w: &'a World, node: &str, want: &SlotsWanted) -> Evaluation<'a> {
    let Some(bus) = w.host(node).and_then(|h| w.bus(h)) else {
        return Evaluation::unmet(Observation::Down);
    };
    let claim = bus.me().slots;
    match want {
        SlotsWanted::Count(count) => {
            let owned = w.names.claim_len(claim);
            Evaluation::new(count.holds(owned.into()), Observation::SlotCount(owned))
        }
        SlotsWanted::These(set) => {
            let slots = w.names.slots(claim);
            Evaluation::new(**slots == **set, Observation::Slots(slots))
        }
    }
}

fn judge_failover<'a>(
    w: &'a World,
    of: &'a str,
    by: &[String],
    within: Option<Dur>,
) -> Evaluation<'a> {
    let mut failovers = Vec::new();
    for Promotion { at, winner, .. } in promotions(w, Some(of)) {
        let timing = match (last_fault(w, of, at), first_fault(w, of, at)) {
            (Some(fault), _) => FaultTiming::After(at.since(fault)),
            (None, Some(fault)) => FaultTiming::Before(fault.since(at)),
            (None, None) => FaultTiming::NoFault,
        };
        failovers.push(SeenFailover { winner: w.names.host_name(winner), timing });
    }
    if failovers.is_empty() {
        return Evaluation::unmet(Observation::NotReplaced { of });
    }
    let ok = failovers.iter().any(|failover| {
        within.is_none_or(|limit| failover.timing.is_within(limit))
            && (by.is_empty() || by.iter().any(|name| name == failover.winner))
    });
    Evaluation::new(ok, Observation::Failovers(failovers))
}

fn judge_no_failover<'a>(w: &'a World, of: Option<&str>) -> Evaluation<'a> {
    match promotions(w, of).first() {
        Some(first) => {
            let winner = w.names.host_name(first.winner);
            Evaluation::unmet(Observation::Promotion { winner, at: first.at })
        }
        None => Evaluation::met(Observation::NoPromotion),
    }
}

fn judge_refusal(w: &World, node: &str, want: CantFailover) -> Evaluation<'static> {
    let mut reasons = Vec::new();
    for event in events_on(w, node) {
        if let Fact::CantFailover { why } = event.fact {
            reasons.push(why);
        }
    }
    Evaluation::new(reasons.contains(&want), Observation::Refusals(reasons))
}

fn judge_migration(w: &World, node: &str, to: Option<&str>) -> Evaluation<'static> {
    let mut masters = Vec::new();
    for event in events_on(w, node) {
        if let Fact::MigratingTo { master } = event.fact {
            masters.push(w.names.nick(master));
        }
    }
    let ok = masters.iter().any(|master| to.is_none_or(|to| master == to));
    Evaluation::new(ok, Observation::MovedTo(masters))
}

fn judge_writes<'a>(w: &World, book: &Book, want: &'a WritesWanted) -> Evaluation<'a> {
    let ledger = ledger(w, book, want.client.as_deref());
    let wrong = unmet_counts(&ledger, want);
    let ok = wrong.conditions().next().is_none() && wrong.lost_by.is_empty();
    let unmet = if ok { None } else { Some(Box::new(wrong)) };
    Evaluation::new(ok, Observation::Writes { want, ledger, unmet })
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

fn judge_link_up(w: &World, node: &str) -> Evaluation<'static> {
    let (Some(host), Some(Server { repl, .. })) = (w.host(node), server(w, node)) else {
        return Evaluation::unmet(Observation::Down);
    };
    if w.hosts[host].paused {
        return Evaluation::unmet(Observation::Paused);
    }
    if !repl.is_replica() {
        return Evaluation::unmet(Observation::NoMaster);
    }
    let seen = w.trouble_of(host).map_or(Observation::Link(repl.state), Observation::LinkTrouble);
    Evaluation::new(repl.state == LinkState::Connected, seen)
}

fn judge_key(w: &World, node: &str, key: &str, want: Option<&str>) -> Evaluation<'static> {
    let Some(db) = w.host(node).and_then(|host| w.db(host)) else {
        return Evaluation::unmet(Observation::Down);
    };
    match db.get(key.as_bytes()) {
        None => Evaluation::new(want.is_none(), Observation::NoKey),
        Some(Object::String(bytes)) => {
            let value = String::from_utf8_lossy(bytes).into_owned();
            Evaluation::new(want == Some(value.as_str()), Observation::Value(value))
        }
        Some(other) => Evaluation::unmet(Observation::OtherType(other.kind().name())),
    }
}

/// Checks the exit code and the output of the last run of redis-cli.
fn judge_redis_cli<'a>(w: &'a World, exit: Option<u8>, prints: Option<&str>) -> Evaluation<'a> {
    let Some(tool) = w.tools().last() else {
        return Evaluation::unmet(Observation::ToolNeverRun);
    };
    let output = tool.output();
    let outcome = match tool.exit_code() {
        None => ToolOutcome::Running,
        Some(code) if exit.is_some_and(|want| want != code) => {
            // Search the whole output, because the error may be far above the last line.
            let complaint = output.iter().map(AsRef::as_ref).find(|line: &&str| is_complaint(line));
            ToolOutcome::WrongExit { code, complaint }
        }
        Some(_) if prints.is_some_and(|text| !output.iter().any(|line| line.contains(text))) => {
            ToolOutcome::NotPrinted
        }
        Some(_) => ToolOutcome::AsExpected,
    };
    let last_line = output.last().map(AsRef::as_ref);
    Evaluation::new(outcome == ToolOutcome::AsExpected, Observation::Tool { outcome, last_line })
}

fn is_complaint(line: &str) -> bool {
    line.starts_with("[ERR]") || line.starts_with("[WARNING]")
}

fn judge_reply<'a>(w: &'a World, node: &str, want: &ReplyWanted) -> Evaluation<'a> {
    let Some(reply) = last_reply(w, node) else { return Evaluation::unmet(Observation::NoReply) };
    let ok = match want {
        ReplyWanted::Is(text) => reply == text,
        ReplyWanted::StartsWith(text) => reply.starts_with(text),
        ReplyWanted::Contains(text) => reply.contains(text),
    };
    Evaluation::new(ok, Observation::Reply(reply))
}

fn judge_happened(
    w: &World,
    what: &Pattern,
    times: Count,
    since: Option<Dur>,
) -> Evaluation<'static> {
    let from = w.formed_at.unwrap_or_default() + since.unwrap_or_default();
    let events = w.trace.events.iter().filter(|e| e.at >= from && what.matches(w, e));
    let moments = Vec::from_iter(events.map(|event| event.at));
    Evaluation::new(times.holds(moments.len() as u64), Observation::HappenedAt(moments))
}

fn judge_order<'a>(w: &World, patterns: &'a [Pattern]) -> Evaluation<'a> {
    let formed = w.formed_at.unwrap_or_default();
    let mut from = w.trace.events.partition_point(|e| e.at < formed);
    for pattern in patterns {
        let Some(i) = w.trace.events[from..].iter().position(|e| pattern.matches(w, e)) else {
            return Evaluation::unmet(Observation::MissingEvent(pattern));
        };
        from += i + 1;
    }
    Evaluation::met(Observation::InOrder)
}
