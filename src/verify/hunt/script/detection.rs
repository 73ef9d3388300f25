//! How a reproduction script recognises its defect.

use super::port_of;
use super::templates::{QUESTIONS, ROLES, fill};
use engine::check::{Expect, Invariant, Role, role_of};
use engine::trace::Fact;
use engine::world::World;
use engine::world::plan::{Action, NodeSpec, Plan};
use scenario::Scenario;
use support::shell_quote;

pub(super) struct DefectTest {
    /// A sentence that explains the test.
    pub criterion: String,
    /// Shell code that prints a message only if the defect occurred.
    pub code: String,
}

/// Looks for the first of the violations that is visible through logs or redis-cli, if any is.
pub(super) fn by_invariant(broken: &[&Invariant]) -> Option<DefectTest> {
    for invariant in broken {
        if let Some((_, code)) = QUESTIONS.iter().find(|(names, _)| names.contains(&invariant.name))
        {
            let criterion =
                format!("The script looks for a violation of this rule: {}", invariant.doc);
            return Some(DefectTest { criterion, code: code.trim_matches('\n').into() });
        }
    }
    None
}

/// Compares roles and elections with the simulated run `w`.
pub(super) fn by_roles(plan: &Plan, w: &World) -> DefectTest {
    let expected: String = plan.nodes.iter().map(|node| role_line(plan, w, node)).collect();
    let criterion = "The script checks that all servers end with the roles and election wins of \
                     the simulated run.";
    DefectTest { criterion: criterion.into(), code: fill(ROLES, &[("@SIMULATED@", &expected)]) }
}

fn role_line(plan: &Plan, w: &World, node: &NodeSpec) -> String {
    let role = match role_of(w, &node.name) {
        Role::ReplicaOf(master) => match port_of(plan, &master) {
            Some(port) => format!("replica of {port}"),
            None => "replica of nobody".into(),
        },
        Role::Down if node.sentinel.is_some() => "sentinel".into(),
        Role::Down => "down".into(),
        Role::Master | Role::Replica => "master".into(),
    };
    let host = w.host(&node.name);
    let events = w.trace.events.iter().filter(|event| Some(event.host) == host);
    let won = events.filter(|event| matches!(event.fact, Fact::ElectionWon { .. })).count();
    format!("{}: {role}, won {won} elections\n", node.conf.port)
}

/// Looks for the keys from the scenario's own commands that it expects to be missing at the end.
/// `None` if there are no such keys.
pub(super) fn by_lost_keys(scenario: &Scenario, plan: &Plan) -> Option<DefectTest> {
    let is_in_command = |key: &String| {
        let mut actions = scenario.plan.steps.iter().map(|step| &step.action);
        actions.any(|action| matches!(action, Action::Command { words, .. } if words.contains(key)))
    };
    let mut lines = Vec::new();
    for expectation in &scenario.script.expectations {
        if let Expect::Key { node, key, value: None } = &expectation.expect
            && expectation.at == scenario.script.over()
            && is_in_command(key)
        {
            let port = port_of(plan, node)?;
            let key = shell_quote(key);
            lines.push(format!(
                r#"    [ "$(ask {port} -c exists {key})" != 0 ] || printf 'the key %s is lost\n' {key}"#
            ));
        }
    }
    let criterion = "The script checks that the keys which the scenario expects to lose are gone.";
    (!lines.is_empty()).then(|| DefectTest { criterion: criterion.into(), code: lines.join("\n") })
}
