//! Compares scenarios, to verify that a written file reads back as the original. The patterns are
//! exhaustive, so a new field causes a compile error until it is compared here.

use std::fmt::Debug;

use super::{expect, node};
use crate::Scenario;
use engine::check::Script;
use engine::world::plan::{NodeSpec, Plan};

/// Describes the first difference between two scenarios.
pub(super) fn first_difference(a: &Scenario, b: &Scenario) -> Option<String> {
    let Scenario {
        name: _,
        source: _,
        settings: _,
        title,
        teaches,
        seed,
        model,
        plan,
        script: Script { expectations: _, end, breaks },
        questions,
        notes: _,
        ignored_directives: _,
        oracle,
        lesson: _, // the texts of a lesson are not written
    } = a;
    let parts = [
        ("the title", *title == b.title),
        ("the text of `teaches`", *teaches == b.teaches),
        ("the seed", *seed == b.seed),
        ("the model", *model == b.model),
        ("the end", *end == b.script.end),
        ("an invariant", same_debug_text(breaks, &b.script.breaks)),
        ("a question", *questions == b.questions),
        ("an expectation", expect::expectations(a) == expect::expectations(b)),
        ("the recording", *oracle == b.oracle),
    ];
    first_plan_difference(plan, &b.plan).or_else(|| first_unequal(&parts))
}

fn first_plan_difference(a: &Plan, b: &Plan) -> Option<String> {
    let Plan {
        title: _,
        translations: _,
        nodes,
        clients,
        formation,
        formations,
        network,
        host,
        steps: _,
        declared: _,
        is_settled: _,
        forms_like_real: _,
        epoch_us,
    } = a;
    let parts = [
        ("the number of nodes", nodes.len() == b.nodes.len()),
        ("a client", same_debug_text(clients, &b.clients)),
        ("the formation", *formation == b.formation && *formations == b.formations),
        ("the network", same_debug_text(network, &b.network)),
        ("the machine", same_debug_text(host, &b.host)),
        ("a step", step_texts(a) == step_texts(b)),
        ("the wall clock", epoch_us / 1_000_000 == b.epoch_us / 1_000_000),
    ];
    let in_nodes = nodes.iter().zip(&b.nodes).find_map(|(a, b)| first_node_difference(a, b));
    in_nodes.or_else(|| first_unequal(&parts))
}

/// Describes the first difference between two nodes, such as `the address of n1`.
fn first_node_difference(a: &NodeSpec, b: &NodeSpec) -> Option<String> {
    let NodeSpec {
        name,
        ip,
        conf: _,
        sentinel,
        place,
        start,
        is_late: _,
        disk: _,
        clock,
        access: _,
        names: _,
        rules,
    } = a;
    let parts = [
        ("name", *name == b.name),
        ("address", *ip == b.ip),
        ("place", *place == b.place),
        ("start", *start == b.start),
        ("clock", *clock == b.clock),
        ("sentinel.conf", *sentinel == b.sentinel),
        ("redis.conf", node::same_conf(a, b)),
        ("version", *rules == b.rules),
    ];
    first_unequal(&parts).map(|part| format!("the {part} of {name}"))
}

/// Returns the name of the first part that is not the same on both sides.
fn first_unequal(parts: &[(&str, bool)]) -> Option<String> {
    parts.iter().find(|(_, is_same)| !is_same).map(|(name, _)| name.to_string())
}

/// Compares values that do not implement `PartialEq`.
fn same_debug_text<T: Debug>(a: &T, b: &T) -> bool {
    format!("{a:?}") == format!("{b:?}")
}

fn step_texts(plan: &Plan) -> Vec<String> {
    plan.steps.iter().map(|step| format!("{step:?}")).collect()
}
