//! Finds expectations that no longer hold after the user has changed a run, and similar ones that
//! do.

use std::sync::Arc;

use super::expect::{Count, Expect, Role, SlotsWanted, WriteCount};
use super::judge::holds;
use super::ledger::{Book, ledger};
use super::nodes::{role_of, running_nodes};
use super::{Finding, Run, Script};
use crate::trace::Level;
use crate::world::{World, plan::Plan, probe::health::Overall};

/// Runs the plan. For each failed expectation, returns its index and, if possible, a replacement of
/// the same kind that holds. Also returns the results of all invariants.
pub fn untrue(
    plan: &Arc<Plan>,
    script: &Script,
    seed: u64,
) -> (Vec<(usize, Option<Expect>)>, Vec<Finding>) {
    let mut run = Run::new(plan, seed, Level::Headline);
    let mut wrong = Vec::new();
    for (i, e) in script.expectations.iter().enumerate() {
        run.advance(script, e.at);
        if run.verdicts.get(i).is_some_and(|v| !v.ok) {
            wrong.push((i, replacement(&run.world, &run.monitor.book, &e.expect)));
        }
    }
    run.advance(script, script.over());
    (wrong, run.finish(script).findings)
}

/// Returns an expectation of the same kind that holds now.
fn replacement(w: &World, book: &Book, expect: &Expect) -> Option<Expect> {
    let taken = |of: &String| Expect::Failover { of: of.clone(), by: Vec::new(), within: None };
    let all = match expect.clone() {
        Expect::ClusterState { node, ok } => vec![Expect::ClusterState { node, ok: !ok }],
        Expect::Link { node, up } => vec![Expect::Link { node, up: !up }],
        Expect::Knows { who, node, knows } => vec![Expect::Knows { who, node, knows: !knows }],
        Expect::Role { node, .. } => match role_of(w, &node) {
            Role::ReplicaOf(of) if w.host(&of).is_none() => {
                vec![Expect::Role { node, role: Role::Replica }]
            }
            role => vec![Expect::Role { node, role }],
        },
        Expect::Slots { node, .. } => {
            let owned = w.names.claim_len(w.bus(w.host(&node)?)?.me().slots);
            vec![Expect::Slots { node, want: SlotsWanted::Count(Count::Exactly(owned.into())) }]
        }
        Expect::Epoch { node, .. } => {
            let epochs = running_nodes(w).map(|(_, bus)| Count::Exactly(bus.current_epoch));
            epochs.map(|want| Expect::Epoch { node: node.clone(), want }).collect()
        }
        Expect::Failover { of, .. } => vec![taken(&of), Expect::NoFailover { of: Some(of) }],
        Expect::NoFailover { of: Some(of) } => vec![taken(&of)],
        Expect::NoFailover { of: None } => w.plan.nodes.iter().map(|n| taken(&n.name)).collect(),
        Expect::Health { node, .. } => {
            Overall::ALL.map(|overall| Expect::Health { node: node.clone(), overall }).to_vec()
        }
        Expect::Writes(mut want) => {
            let counted = ledger(w, book, want.client.as_deref());
            for what in WriteCount::ALL {
                let count = &mut want.counts[what.index()];
                *count = count.map(|count| count.otherwise(counted.count(what)));
            }
            for (cause, want) in &mut want.lost_by {
                *want = want.otherwise(counted.lost_by_cause.get(cause).copied().unwrap_or(0));
            }
            vec![Expect::Writes(want)]
        }
        Expect::Happened { what, times, since } => {
            let from = w.formed_at.unwrap_or_default() + since.unwrap_or_default();
            let n = w.trace.events.iter().filter(|e| e.at >= from && what.matches(w, e)).count();
            vec![Expect::Happened { what, times: times.otherwise(n as u64), since }]
        }
        Expect::Refused { .. }
        | Expect::Migrated { .. }
        | Expect::Key { .. }
        | Expect::RedisCli { .. }
        | Expect::Reply { .. }
        | Expect::Order(_)
        | Expect::Agreement => Vec::new(),
    };
    all.into_iter().find(|expect| holds(w, book, expect))
}
