//! Tells a scenario from the replies of a real deployment.

use std::path::Path;
use std::sync::Arc;

use super::{NamedText, WhatIfArgs};
use crate::cli::progress;
use engine::base::Error;
use engine::world::World;
use scenario::Scenario;
use support::Text;

/// What the argument NODES names.
pub(super) enum Input {
    Scenario(Box<Scenario>),
    Replies(NamedText),
}

impl Input {
    pub fn read(args: &WhatIfArgs) -> Result<Input, Error> {
        let [path] = &args.nodes[..] else {
            return Ok(Input::Replies(NamedText::read_or_collect(args)?));
        };
        if scenario::built_in_named(path).is_some() {
            return Ok(Input::Scenario(Box::new(scenario::load(path)?)));
        }
        let paste = NamedText::read_or_collect(args)?;
        if !is_scenario(path, &paste.text) {
            return Ok(Input::Replies(paste));
        }
        let (source, _) =
            scenario::source_of_text(path, Text { text: paste.text, encoding: None })?;
        Ok(Input::Scenario(Box::new(Scenario::read(
            &source.with_stand_ins(&scenario::Secrets::default()),
            scenario::Directives::Known,
        )?)))
    }
}

/// Decides by the text, because a pipe has no extension, and replies may have any name.
fn is_scenario(path: &Path, text: &str) -> bool {
    let is_toml = path.extension().is_some_and(|end| end.eq_ignore_ascii_case("toml"));
    for line in text.split(['\n', '\r']).map(str::trim_start) {
        if line.starts_with("[cluster]")
            || line.starts_with("[replication]")
            || (is_toml && line.starts_with('['))
        {
            return true;
        }
    }
    let has_deployment =
        |file: toml::Table| file.contains_key("cluster") || file.contains_key("replication");
    text.parse().is_ok_and(has_deployment)
}

/// Forms the deployment of a scenario. Options take precedence over it.
pub(super) fn form(mut scenario: Scenario, args: &WhatIfArgs) -> World {
    let plan = Arc::make_mut(&mut scenario.plan);
    if let Some(version) = args.version {
        plan.set_version(version);
    }
    if let Some(timeout) = args.given_node_timeout {
        for node in &mut plan.nodes {
            Arc::make_mut(&mut node.conf).cluster_node_timeout = timeout;
        }
    }
    progress::form(&scenario)
}
