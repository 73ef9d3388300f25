//! Selects the settings of a real server that belong in a scenario.

use std::collections::BTreeSet;

use super::Directives;
use engine::params::{Config, Directive, Kind, Source, any_directive, ignored_setting};

/// Words in the names of directives that only say where a server runs and who may connect.
const ABOUT_ACCESS: [&str; 6] = ["port", "bind", "announce", "protected", "endpoint", "enable"];
/// Directives whose meaning the scenario has in another form.
const IMPLIED: [&str; 3] = ["cluster-enabled", "replicaof", "loglevel"];

#[derive(Default)]
pub struct Settings {
    config: Config,
    /// The directives that were set, and have no effect in the simulator.
    pub without_effect: BTreeSet<String>,
}

impl Settings {
    /// Applies a line of redis.conf. Returns false if it would have an effect, but its value cannot
    /// be read.
    pub fn set(&mut self, name: &str, words: &[&str]) -> bool {
        let Some(known) = any_directive(name) else {
            if name == "loadmodule" {
                self.without_effect.insert(name.into());
            }
            return true;
        };
        if is_about_access(known) || IMPLIED.contains(&known.name) {
            return true;
        }
        let has_effect = has_effect(name, &words.join(" "));
        let Ok(has_changed) = self.config.set(name, words, Source::File) else {
            return !has_effect;
        };
        if has_changed && !has_effect {
            self.without_effect.insert(name.into());
        }
        true
    }

    /// Returns the directives that have an effect and differ from their defaults.
    pub fn directives(&self) -> Directives {
        let mut directives = Directives::new();
        for (name, value) in [self.config.changed(), self.config.of_versions()].concat() {
            if has_effect(name, &value) {
                directives.insert(name.into(), value);
            }
        }
        directives
    }
}

fn has_effect(name: &str, value: &str) -> bool {
    // The simulator reports `maxmemory`, but it sets no limit.
    ignored_setting(name, value).is_none() && name != "maxmemory"
}

/// Returns whether a directive has an address, a path or a password. These cannot be copied as
/// they are.
fn is_about_access(directive: &Directive) -> bool {
    matches!(directive.kind, Kind::Text(_))
        || directive.is_sensitive()
        || directive.name.split('-').any(|word| ABOUT_ACCESS.contains(&word))
}
