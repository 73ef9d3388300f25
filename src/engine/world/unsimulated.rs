//! The settings of a plan that may change its result on real servers, but not in the model.

use std::collections::BTreeSet;

use super::plan::Plan;
use crate::base::tr;
use crate::params::SetContext;

/// Returns a sentence that names such settings. It belongs beside the answer.
pub fn caveat<'a>(plans: impl IntoIterator<Item = &'a Plan>) -> Option<String> {
    let settings = BTreeSet::from_iter(plans.into_iter().flat_map(settings_of));
    let names = Vec::from_iter(settings.iter().map(|setting| format!("`{setting}`")));
    let list = names.join(&tr!(", ", "、"));
    (!names.is_empty()).then(|| {
        tr!(
            "This ignores {list}, so real servers may behave differently.",
            "结果未考虑 {list}，真实服务器的表现可能不同。"
        )
    })
}

fn settings_of(plan: &Plan) -> Vec<String> {
    let Some(first) = plan.nodes.first() else { return Vec::new() };
    if plan.real_program().is_some() {
        return Vec::new();
    }
    let mut settings = Vec::new();
    for node in &plan.nodes {
        settings.extend(node.conf.consequential_settings());
    }
    let mut changed = (*first.conf).clone();
    changed.adapt(first.rules.version.release());
    for request in plan.steps.iter().filter_map(|step| step.action.request()) {
        if let [command, subcommand, pairs @ ..] = request
            && command.eq_ignore_ascii_case("config")
            && subcommand.eq_ignore_ascii_case("set")
            && changed.config_set(pairs, SetContext::default()).is_ok()
        {
            settings.extend(changed.consequential_settings());
        }
    }
    settings
}
