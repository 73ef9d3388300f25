//! Converts a scenario's version and rule settings to [`Rules`].

use std::sync::Arc;

use serde_spanned::Spanned;

use super::Lower;
use crate::schema::{Named, Setting};
use engine::base::tr;
use engine::redis::rules::{Rules, Version};
use engine::world::plan::NodeSpec;

impl Lower {
    /// Applies a table's version and per-rule overrides on top of the base rules in `otherwise`.
    pub(super) fn server_rules(
        &mut self,
        otherwise: &Arc<Rules>,
        version: Option<&Spanned<String>>,
        own: &Named<Setting>,
    ) -> Arc<Rules> {
        if version.is_none() && own.is_empty() {
            return otherwise.clone();
        }
        let mut rules = (**otherwise).clone();
        if let Some(version) = version.and_then(|name| self.version(name)) {
            rules = rules.in_version(version);
        }
        for (key, value) in own {
            if let Err(why) = rules.set(key.get_ref(), &value.get_ref().0) {
                self.report(key.span(), why, None);
            }
        }
        Arc::new(rules)
    }

    /// Looks up a version by name. Adds a note if its rules are unknown or unconfirmed.
    pub(super) fn version(&mut self, name: &Spanned<String>) -> Option<Version> {
        let version = match Version::read(name.get_ref()) {
            Ok(version) => version,
            Err(help) => {
                return self.reject(
                    name.span(),
                    tr!("there is no version `{}`", "没有 `{}` 这个版本", name.get_ref()),
                    help.to_string(),
                );
            }
        };
        let note = version.caveat().filter(|note| !self.notes.contains(note));
        self.notes.extend(note);
        Some(version)
    }

    /// Adds a note for each value that is set in a version that does not support it.
    pub(super) fn note_versions(&mut self) {
        self.note_value("shutdown-on-sigterm", "failover", Version::VALKEY_90, |rules| {
            rules.replication.hands_over
        });
        self.note_value("cluster-replica-no-failover", "if-empty", Version::VALKEY_92, |rules| {
            rules.version.release().includes(Version::VALKEY_92.release())
        });
    }

    fn note_value(&mut self, key: &str, value: &str, since: Version, works: fn(&Rules) -> bool) {
        let in_vain = |node: &&NodeSpec| {
            node.conf.value(key).is_some_and(|own| own.contains(value)) && !works(&node.rules)
        };
        if let Some(node) = self.nodes.iter().find(in_vain) {
            let name = &node.name;
            let version = node.rules.version;
            self.notes.push(tr!(
                "{name}: `{key} {value}` has no effect in {version}; it needs {since} or later",
                "{name}: `{key} {value}` 在 {version} 中不起作用，需要 {since} 或更新的版本"
            ));
        }
    }
}
