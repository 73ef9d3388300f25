//! Valid settings that do nothing while another directive is off. They are not errors, because a
//! command can turn that directive on, but a report begins with them.

use super::Setting;
use crate::Scenario;
use engine::base::tr;
use engine::params::{Config, any_directive};
use engine::redis::tools::clients::ClientSpec;
use engine::world::plan::Plan;

/// A directive, and those that only count while it is on.
struct Switch {
    name: &'static str,
    is_on: fn(&Config) -> bool,
    dependents: &'static [&'static str],
}

const SWITCHES: [Switch; 3] = [
    Switch {
        name: "appendonly",
        is_on: |conf| conf.appendonly,
        dependents: &[
            "appendfsync",
            "aof-load-truncated",
            "auto-aof-rewrite-min-size",
            "auto-aof-rewrite-percentage",
            "no-appendfsync-on-rewrite",
        ],
    },
    Switch {
        name: "min-replicas-to-write",
        is_on: |conf| conf.min_replicas_to_write > 0,
        dependents: &["min-replicas-max-lag"],
    },
    Switch {
        name: "save",
        is_on: |conf| !conf.save.is_empty(),
        dependents: &["stop-writes-on-bgsave-error"],
    },
];

/// Returns the directive that keeps a setting from having any effect in this plan.
pub fn switched_off(key: &str, plan: &Plan) -> Option<&'static str> {
    let name = any_directive(key.rsplit('.').next()?)?.name;
    let switch = SWITCHES.iter().find(|switch| switch.dependents.contains(&name))?;
    let mut servers = plan.nodes.iter().filter(|node| node.sentinel.is_none());
    let mut words = plan.steps.iter().filter_map(|step| step.action.request()).flatten();
    let may_be_on = servers.any(|node| (switch.is_on)(&node.conf))
        || words.any(|word| any_directive(word).is_some_and(|it| it.name == switch.name))
        || plan.clients.iter().any(|client| matches!(client.spec, ClientSpec::Outside(_)));
    (!may_be_on).then_some(switch.name)
}

pub fn sentence(key: &str, switch: &str) -> String {
    tr!(
        "`{key}` has no effect, because `{switch}` is off.",
        "`{switch}` 没有开启，所以 `{key}` 不起作用。"
    )
}

impl Scenario {
    /// Says which of the settings that the user gave have no effect, if any.
    #[doc(hidden)]
    pub fn dormant_settings(&self) -> Option<String> {
        let mut sentences = Vec::new();
        for Setting { key, .. } in self.settings.iter().filter_map(|text| text.parse().ok()) {
            sentences.extend(switched_off(&key, &self.plan).map(|switch| sentence(&key, switch)));
        }
        (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
    }
}
