//! Tries every order in which the other nodes can learn of a promotion, a new epoch or a slot
//! handover.
//!
//! Between the event and a node's turn, its incoming messages are delayed, except those from its
//! predecessor in the order. The node therefore cannot learn of the event early from a third node,
//! but can still learn of it second-hand. The steps that slow the links are triggered by the event,
//! so they stay aligned with it when other steps or the seed change.

use std::{ops::Range, sync::Arc};

use engine::base::{Dur, SimTime};
use engine::check::happening::{Pattern, happening};
use engine::trace::{Event, Level};
use engine::world::plan::Action;
use engine::world::plan::Step;
use engine::world::{NO_HOST, World, trigger::Trigger};
use scenario::Scenario;
use support::Order as _;

/// The events whose propagation order is varied.
const EVENTS: [&str; 3] = ["promoted", "move-taken", "epoch-taken"];
/// Maximum number of nodes to permute. Five nodes give 120 orders.
const MAX_LISTENERS: usize = 5;

/// An event in a run, and the nodes that learn of it.
struct Announcement {
    event: Pattern,
    /// The time at which to start waiting for the event. No other matching event occurs between
    /// this time and the event.
    from: Dur,
    listeners: Vec<String>,
    /// Delay between consecutive listeners: a tenth of the node timeout, so that the last one can
    /// still reply in time.
    gap: Dur,
}

/// Returns a scenario for each event of the finished run and each order of its listeners.
pub(super) fn orders<'a>(
    scenario: &'a Scenario,
    finished: &World,
) -> impl Iterator<Item = Scenario> + use<'a> {
    announcements(scenario, finished).into_iter().flat_map(move |news| {
        let count = (1..=news.listeners.len()).product();
        (0..count).map(move |k| news.scenario_for_order(scenario, permutation(&news.listeners, k)))
    })
}

fn announcements(scenario: &Scenario, finished: &World) -> Vec<Announcement> {
    let Some(formed) = finished.formed_at else { return Vec::new() };
    let events = &finished.trace.events;
    let mut all = Vec::new();
    let mut last = None;
    // Replay the run to find each node's role at the time of each event.
    let mut w = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    for e in events.iter().filter(|e| e.at >= formed && e.host != NO_HOST) {
        let node = finished.names.host_name(e.host);
        let mut kinds = EVENTS
            .into_iter()
            .filter_map(happening)
            .map(|h| Pattern::new(h, Some(node.into()), None));
        let Some(event) = kinds.find(|kind| kind.matches(finished, e)) else { continue };
        if last.replace((e.at, e.host)) == Some((e.at, e.host)) {
            continue;
        }
        w.run_until(e.at);
        let Some(bus) = w.bus(e.host) else { continue };
        let gap = Dur::ms(bus.conf.cluster_node_timeout / 10);
        let listeners = listeners(&w, e, &event);
        if listeners.len() > 1 {
            let from = start_of_wait(scenario, finished, &event, formed..e.at);
            all.push(Announcement { event, from, listeners, gap });
        }
    }
    all
}

/// Returns the time of the last step in a period that begins at time zero or, if that is later, the
/// moment after its last matching event.
fn start_of_wait(
    scenario: &Scenario,
    finished: &World,
    event: &Pattern,
    period: Range<SimTime>,
) -> Dur {
    let mut events = finished.trace.events.iter();
    let previous = events.rfind(|e| period.contains(&e.at) && event.matches(finished, e));
    let after_previous = previous.map(|e| e.at.since(period.start) + Dur::us(1));
    let steps = scenario.plan.steps.iter().map(|step| step.at);
    let last_step = steps.filter(|&at| at <= period.end.since(period.start)).max();
    last_step.max(after_previous).unwrap_or_default()
}

/// Returns the running nodes most affected by an event: first those in the shards involved, then
/// other masters, then other replicas.
fn listeners(w: &World, e: &Event, event: &Pattern) -> Vec<String> {
    let involved = [Some(e.host), event.subject(w, e)];
    let mut others = Vec::from_iter(w.node_hosts().filter_map(|host| Some((host, w.bus(host)?))));
    others.retain(|&(host, _)| host != e.host && w.hosts[host].is_active());
    others.order_by_key(|(_, bus)| {
        let master = w.names.owner(bus.row(bus.my_master_or_me()).id);
        (!involved.contains(&master), !bus.me().may_vote())
    });
    others.iter().take(MAX_LISTENERS).map(|&(host, _)| w.names.host_name(host).into()).collect()
}

/// Returns the permutation of `items` with the zero-based index `number`, in lexicographic order of
/// item positions.
fn permutation(items: &[String], mut number: usize) -> Vec<String> {
    let mut left = items.to_vec();
    let mut out = Vec::new();
    while !left.is_empty() {
        let each: usize = (1..left.len()).product();
        out.push(left.remove(number / each));
        number %= each;
    }
    out
}

impl Announcement {
    /// Returns a scenario in which the first node in `order` learns of the event immediately, and
    /// the others follow one at a time.
    fn scenario_for_order(&self, scenario: &Scenario, order: Vec<String>) -> Scenario {
        let after = |by, action| Step {
            trigger: Some(Trigger { event: self.event.clone(), by }),
            ..Step::new(self.from, action)
        };
        let mut hold = Vec::new();
        let mut release = Vec::new();
        for rank in 1..order.len() {
            // Skip the predecessor, and also later listeners, whose own iterations add longer
            // delays to these links.
            let mut others = Vec::from_iter(scenario.plan.nodes.iter().map(|n| n.name.clone()));
            others.retain(|name| !order[rank - 1..].contains(name));
            let slow = |extra| {
                let from = vec![order[rank].clone()];
                Action::Slow { from, to: others.clone(), extra }
            };
            let turn = Dur(self.gap.0 * rank as u64);
            hold.push(after(Dur::ZERO, slow(turn)));
            release.push(after(turn, slow(Dur::ZERO)));
        }
        let mut scenario = scenario.clone();
        let steps = &mut Arc::make_mut(&mut scenario.plan).steps;
        steps.extend(hold.into_iter().chain(release));
        steps.order_by_key(|step| step.at);
        scenario
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, path::Path};

    use super::*;
    use crate::hunt::run;
    use engine::trace::{Fact, HostId};

    #[test]
    fn the_nodes_hear_of_a_promotion_in_every_order() {
        let text = r#"
            title = "t"
            end = "5s"
            [cluster]
            form = "nodes.conf"
            masters = 3
            replicas-per-master = 1
            config = { cluster-node-timeout = 1000 }
            [[step]]
            at = "1s"
            do.kill = ["n1", "n6"]
        "#;
        let s = scenario::parse("t", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        let heard = |s: Scenario| -> Vec<HostId> {
            let events = run(&s).world.trace.events;
            let later = events.iter().skip_while(|e| !matches!(e.fact, Fact::Promoted { .. }));
            let is_news =
                |e: &&Event| e.host != HostId(3) && e.fact == Fact::StateChanged { ok: true };
            later.filter(is_news).map(|e| e.host).collect()
        };
        let seen: Vec<Vec<HostId>> = orders(&s, &run(&s).world).map(heard).collect();
        assert!(seen.len() == 6 && seen.iter().all(|order| order.len() == 3), "{seen:?}");
        assert_eq!(BTreeSet::from_iter(&seen).len(), 6, "{seen:?}");
    }
}
