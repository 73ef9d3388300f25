//! Finds the failovers in a trace and analyses each of them.

use super::story::{Index, Story, failed_node, is_candidacy, stops};
use super::votes::{ballots, losers};
use super::{Failover, Times, mechanism::mechanisms, recap::Recap, steps};
use crate::base::{SimTime, tr};
use crate::redis::registry::Registry;
use crate::trace::{Event, Fact, FactId, FailoverKind, HostId, NodeId, Trace};
use crate::world::{World, plan::Plan};
use std::collections::{BTreeMap, BTreeSet};

/// Returns all failovers since the deployment was formed: the successful ones in chronological
/// order, then the failed attempts.
pub fn failovers(trace: &Trace, names: &Registry, plan: &Plan) -> Vec<Failover> {
    let index = Index::new(trace, names, plan);
    tried(Story::new(trace, names, plan, &index)).into_iter().map(|(f, _)| f).collect()
}

/// Returns the [`failovers`] of a world and then its [`unreplaced`] masters, each with its recap.
pub(crate) fn analyse(w: &World) -> Vec<(Failover, Recap)> {
    let index = Index::new(&w.trace, &w.names, &w.plan);
    let s = Story::new(&w.trace, &w.names, &w.plan, &index);
    let mut all = tried(s);
    let known: Vec<&Failover> = all.iter().map(|(f, _)| f).collect();
    let others = untried(s, &known);
    all.extend(others);
    all
}

pub(super) fn tried(s: Story<'_>) -> Vec<(Failover, Recap)> {
    let formed = s.trace.time_zero();
    let promoted = |(id, e): (FactId, &Event)| match e.fact {
        Fact::Promoted { from } => Some(finished(s, id, e, from)),
        _ => None,
    };
    let mut out: Vec<_> = s.in_short().between(formed, s.end()).filter_map(promoted).collect();
    out.extend(unfinished(s, formed, &out));
    out
}

/// Returns a failover without a winner for each failed master that no replica tried to replace. A
/// master counts as failed if a majority agreed on its failure, or if it was suspected and is down
/// when the run ends. `tried` lists all failovers that were attempted.
pub fn unreplaced(
    trace: &Trace,
    names: &Registry,
    plan: &Plan,
    tried: &[Failover],
) -> Vec<Failover> {
    let index = Index::new(trace, names, plan);
    let s = Story::new(trace, names, plan, &index);
    untried(s, &tried.iter().collect::<Vec<_>>()).into_iter().map(|(f, _)| f).collect()
}

fn untried(s: Story<'_>, tried: &[&Failover]) -> Vec<(Failover, Recap)> {
    let formed = s.trace.time_zero();
    // For each suspected node, the time at which a majority first agreed on its failure (`true`),
    // or else the time at which it was first suspected (`false`).
    let mut suspects: BTreeMap<NodeId, (SimTime, bool)> = BTreeMap::new();
    for (_, e) in s.between(formed, s.end()) {
        let (Fact::Pfail { node } | Fact::FailQuorum { node, .. }) = e.fact else { continue };
        let agreed = matches!(e.fact, Fact::FailQuorum { .. });
        let first = suspects.entry(node).or_insert((e.at, agreed));
        if agreed && !first.1 {
            *first = (e.at, true);
        }
    }
    let running = s.running(s.end());
    let is_tried = |node, at| {
        tried.iter().any(|f| f.victim_node == node && f.times.won.is_none_or(|won| won >= at))
    };
    let lost = |(victim_node, (at, failed)): (NodeId, (SimTime, bool))| {
        let victim = s.owner(victim_node).filter(|_| !is_tried(victim_node, at))?;
        let is_lost = failed || !running.contains(&victim);
        (is_lost && s.masters(at).contains(&victim)).then(|| unwon(s, victim, victim_node, at))
    };
    suspects.into_iter().filter_map(lost).collect()
}

/// Builds a failover without a winner. `at` is any time by which other nodes suspected the master.
fn unwon(s: Story<'_>, victim: HostId, victim_node: NodeId, at: SimTime) -> (Failover, Recap) {
    let injected = s.fault(victim, at);
    build(s, Begun { kind: FailoverKind::Automatic, victim, victim_node, injected }, None, s.end())
}

/// Returns whether the event is a fault or a command that can begin a failover.
pub(crate) fn is_trouble(f: &Fact) -> bool {
    let is_command = matches!(f, Fact::ManualAccepted { .. } | Fact::TakingOver);
    is_command || stops(f) || matches!(f, Fact::Busy { .. } | Fact::LinkCut { .. })
}

/// Returns the end of the time window for a failover that completed at `done`: just before the next
/// fault or CLUSTER FAILOVER, or else the end of the run.
fn end_after(s: Story<'_>, done: SimTime) -> SimTime {
    let next =
        s.in_short().between(done, s.end()).find(|(_, e)| e.at > done && is_trouble(&e.fact));
    next.map_or(s.end(), |(_, e)| SimTime(e.at.0 - 1))
}

fn finished(s: Story<'_>, promoted: FactId, e: &Event, victim_node: NodeId) -> (Failover, Recap) {
    let winner = e.host;
    let victim = s.owner(victim_node).unwrap_or(winner);
    let order = s.cause(promoted, |f| matches!(f, Fact::ManualAccepted { .. } | Fact::TakingOver));
    let kind = match order.and_then(|id| s.trace.get(id)).map(|e| &e.fact) {
        Some(Fact::TakingOver) => FailoverKind::Takeover,
        Some(Fact::ManualAccepted { forced: true }) => FailoverKind::Forced,
        Some(_) => FailoverKind::Manual,
        None => FailoverKind::Automatic,
    };
    let injected = match order {
        Some(order) => s.cause(order, |f| matches!(f, Fact::Command { .. })).or(Some(order)),
        None => {
            let failed = s.cause(promoted, |f| {
                matches!(f, Fact::FailQuorum { .. } | Fact::FailMessage { .. })
            });
            s.fault(victim, failed.and_then(|id| s.time(id)).unwrap_or(e.at))
        }
    };
    let to = end_after(s, e.at);
    build(s, Begun { kind, victim, victim_node, injected }, Some((promoted, winner)), to)
}

/// Returns the failovers without a winner in which a replica scheduled an election or logged why it
/// could not.
fn unfinished(s: Story<'_>, formed: SimTime, done: &[(Failover, Recap)]) -> Vec<(Failover, Recap)> {
    // For each victim, the last time at which a replica scheduled an election or could not hold
    // one.
    let mut tried: BTreeMap<NodeId, SimTime> = BTreeMap::new();
    for (id, e) in s.in_short().between(formed, s.end()) {
        if let Fact::ElectionScheduled { .. } | Fact::CantFailover { .. } = e.fact
            && let Some(node) = failed_node(s.trace, id)
        {
            tried.insert(node, e.at);
        }
    }
    // A replica that has not yet heard of the winner may still schedule an election. That is not a
    // new failover, unless the old master has regained slots.
    let has_slots_again = |node: NodeId, won: SimTime, at: SimTime| {
        s.between(won, at).any(|(_, e)| match e.fact {
            Fact::Promoted { .. } => s.owner(node) == Some(e.host),
            Fact::SlotsMoved { to, .. } => to == node,
            _ => false,
        })
    };
    let covered = |node: NodeId, at: SimTime| {
        let ends_it = |won: SimTime| won >= at || !has_slots_again(node, won, at);
        done.iter().any(|(f, _)| f.victim_node == node && f.times.won.is_some_and(ends_it))
    };
    let open = tried.into_iter().filter(|&(node, at)| !covered(node, at));
    open.filter_map(|(node, at)| Some(unwon(s, s.owner(node)?, node, at))).collect()
}

struct Begun {
    kind: FailoverKind,
    victim: HostId,
    victim_node: NodeId,
    injected: Option<FactId>,
}

fn build(s: Story<'_>, b: Begun, end: Option<(FactId, HostId)>, to: SimTime) -> (Failover, Recap) {
    let (promoted, winner) = end.unzip();
    let focus = s.focus((b.victim, b.victim_node), winner);
    let s = s.about(&focus);
    let suspected = |e: &Event| matches!(e.fact, Fact::Pfail { node } if node == b.victim_node);
    let won_at = promoted.and_then(|id| s.time(id));
    let until = won_at.unwrap_or(to);
    // Without a fault, count from the delay that explains the first suspicion, or else from that
    // suspicion.
    let without_fault = || match s.events(SimTime::ZERO, until).find(|e| suspected(e)) {
        Some(e) => s.delayed_since(b.victim, e.at, s.node_timeout(e.host)).unwrap_or(e.at),
        None => until,
    };
    let injected_at = b.injected.and_then(|id| s.time(id)).unwrap_or_else(without_fault);
    let mut f = Failover {
        kind: b.kind,
        victim: b.victim,
        victim_node: b.victim_node,
        winner,
        injected: b.injected,
        injected_at,
        times: Times::default(),
        phases: Vec::new(),
        chain: Vec::new(),
        ballots: ballots(s, b.victim_node, injected_at, until),
        losers: Vec::new(),
        mechanisms: Vec::new(),
    };
    let served = times(s, &mut f, won_at, to);
    f.losers = losers(s, &f, to);
    let mut recap = steps::recap(s, &f);
    let served_by = served.and_then(|id| s.trace.get(id)).map(|e| &e.fact);
    recap.has_first_write = matches!(served_by, Some(Fact::WriteAccepted { .. }));
    f.phases = recap.described_phases();
    f.chain = chain(s, &f, promoted, served);
    f.mechanisms = mechanisms(s, &f, to);
    let rules = f.rules(s.trace, s.plan);
    let costly = f.mechanisms.iter().filter(|mechanism| mechanism.is_costly());
    recap.remarks = costly.map(|mechanism| mechanism.text_by(s.names, &rules)).collect();
    if f.winner.is_none() {
        let losers = f.losers.iter().map(|loser| loser.text(s.names));
        recap.remarks.extend(losers.map(|loser| tr!("{loser}.", "{loser}。")));
    }
    (f, recap)
}

/// Fills in the time of each step of a failover. Returns the event that shows the winner serving
/// its slots.
fn times(s: Story<'_>, f: &mut Failover, won: Option<SimTime>, to: SimTime) -> Option<FactId> {
    let mut t = Times { won, ..Times::default() };
    let node = f.victim_node;
    let winner = f.winner;
    let running = s.running(won.unwrap_or(to));
    let live = |h: HostId| h != f.victim && running.contains(&h);
    let widen = |first: &mut Option<SimTime>, last: &mut Option<SimTime>, at: SimTime| {
        first.get_or_insert(at);
        *last = Some(at);
    };
    let mut suspecting = BTreeSet::new();
    let mut failing = BTreeSet::new();
    let mut views = BTreeMap::new();
    let mut states = BTreeMap::new();
    let mut served = None;
    let mut says_ok = None;
    let winner_node = |n: NodeId| winner.is_some() && s.owner(n) == winner;
    for (id, e) in s.between(f.injected_at, to).filter(|(_, e)| live(e.host)) {
        let before = won.is_none_or(|w| e.at <= w);
        let after = won.is_some_and(|w| e.at >= w);
        let mine = Some(e.host) == winner;
        match e.fact {
            Fact::Pfail { node: n } if n == node && suspecting.insert(e.host) => {
                widen(&mut t.pfail_first, &mut t.pfail_last, e.at);
            }
            Fact::FailQuorum { node: n, .. } | Fact::FailMessage { node: n, .. }
                if n == node && failing.insert(e.host) =>
            {
                widen(&mut t.fail_first, &mut t.fail_last, e.at);
            }
            Fact::ElectionScheduled { delay_ms, .. } if mine && before => {
                t.scheduled = Some(e.at);
                t.announced_delay_ms = Some(delay_ms);
            }
            Fact::ElectionStarted { .. } if mine && before => t.election_start = Some(e.at),
            Fact::VoteGranted { to, .. } if winner_node(to) && before => {
                _ = t.vote_first.get_or_insert(e.at)
            }
            Fact::SlotsMoved { to, .. } if winner_node(to) && after => {
                _ = views.insert(e.host, e.at)
            }
            Fact::StateChanged { ok } => {
                states.insert(e.host, (e.at, ok));
                says_ok = says_ok.or((ok && mine && after).then_some(id));
            }
            Fact::WriteAccepted { by, .. } if mine && by != e.host && after => {
                served = served.or(Some(id))
            }
            _ => {}
        }
    }
    let served = served.or(says_ok);
    if let (Some(won), Some(w)) = (won, winner) {
        // If the winner's cluster state never left ok, it serves its slots as soon as it wins.
        let was_ok = !states.contains_key(&w);
        t.slots_served = served.and_then(|id| s.time(id)).or(was_ok.then_some(won));
        if running.iter().filter(|&&h| live(h) && h != w).all(|h| views.contains_key(h)) {
            t.views_converged = views.values().copied().max().or(Some(won));
        }
        if states.values().all(|(_, ok)| *ok) {
            t.state_ok_last = states.values().map(|(at, _)| *at).max();
        }
    }
    f.times = t;
    served
}

/// Returns the causal chain from the fault or command to the promotion, and on to the first write.
fn chain(
    s: Story<'_>,
    f: &Failover,
    promoted: Option<FactId>,
    served: Option<FactId>,
) -> Vec<FactId> {
    // Without a winner, the chain ends with the last attempt to hold an election or, if there was
    // none, with the last suspicion.
    let last = promoted.or_else(|| {
        let mine = |id: FactId| failed_node(s.trace, id).is_none_or(|n| n == f.victim_node);
        let known = |x: &Fact| match *x {
            Fact::FailQuorum { node, .. } | Fact::Pfail { node } => node == f.victim_node,
            _ => false,
        };
        let mut all = s.between(f.injected_at, s.end());
        let plan = all.clone().rev().find(|(id, e)| is_candidacy(&e.fact) && mine(*id));
        plan.or_else(|| all.rfind(|(_, e)| known(&e.fact))).map(|(id, _)| id)
    });
    let mut out = last.map(|id| s.trace.chain(id)).unwrap_or_default();
    out.reverse();
    out.retain(|&id| s.trace.get(id).is_some_and(|e| e.at >= f.injected_at));
    if let Some(id) = f.injected.filter(|id| !out.contains(id)) {
        out.insert(0, id);
    }
    if let (Some(promoted), Some(winner)) = (promoted, f.winner) {
        let at = s.time(promoted).unwrap_or(SimTime::ZERO);
        let mut since = s.between(at, f.times.slots_served.unwrap_or(at));
        let says_ok =
            since.find(|(_, e)| e.host == winner && e.fact == Fact::StateChanged { ok: true });
        for id in says_ok.map(|(id, _)| id).into_iter().chain(served) {
            if !out.contains(&id) {
                out.push(id);
            }
        }
    }
    out
}
