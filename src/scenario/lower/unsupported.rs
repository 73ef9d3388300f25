//! Notes about directives that a server's version does not support.
//!
//! A real server would refuse to start. The simulator only adds a note, so that
//! `--sweep version=...` can run one scenario against every version, and old scenarios still open.

use super::Lower;
use crate::diagnostics::line_of;
use crate::schema::{Named, Setting};
use engine::base::tr;
use engine::params::{ConfFile, is_of_versions, strange_to};
use engine::redis::rules::Version;
use engine::world::plan::NodeSpec;

/// A version-specific directive set by the scenario or a configuration file. Directives that have
/// no effect are reported elsewhere.
pub(super) struct VersionedDirective {
    name: String,
    /// File and line where the directive was first set.
    at: String,
    /// The nodes that the directive applies to. `None` means all nodes.
    nodes: Option<Vec<String>>,
}

impl Lower {
    /// Records version-specific directives that the scenario sets, for one node or for all.
    pub(super) fn record_versioned_directives(
        &mut self,
        settings: &Named<Setting>,
        node: Option<&str>,
    ) {
        for (name, _) in settings.iter().filter(|(name, _)| is_of_versions(name.get_ref())) {
            let at = format!(
                "{}:{}",
                self.sources[0].0,
                line_of(&self.input.source.text, name.span().start)
            );
            let mut known = self.confs.versioned_directives.iter_mut();
            let same = known.find(|it| it.at == at && it.name.eq_ignore_ascii_case(name.get_ref()));
            if let Some(VersionedDirective { nodes: Some(nodes), .. }) = same {
                nodes.extend(node.map(String::from));
                continue;
            }
            let nodes = node.map(|node| vec![node.to_string()]);
            self.confs.versioned_directives.push(VersionedDirective {
                name: name.get_ref().to_ascii_lowercase(),
                at,
                nodes,
            });
        }
    }

    /// Records version-specific directives from a node's configuration file. Each is reported once,
    /// even if several files set it.
    pub(super) fn record_versioned_directives_of_file(
        &mut self,
        file: &str,
        read: &ConfFile,
        node: &str,
    ) {
        // If the file includes others, line numbers refer to the combined text and would be
        // misleading.
        let is_whole = read.settings.iter().all(|setting| setting.name != "include");
        for setting in read.settings.iter().filter(|setting| is_of_versions(&setting.name)) {
            if let Some(known) =
                self.confs.versioned_directives.iter_mut().find(|a| a.name == setting.name)
            {
                known.nodes.get_or_insert_default().push(node.to_string());
                continue;
            }
            let at =
                if is_whole { format!("{file}:{}", setting.place.line) } else { file.to_string() };
            self.confs.versioned_directives.push(VersionedDirective {
                name: setting.name.clone(),
                at,
                nodes: Some(vec![node.to_string()]),
            });
        }
    }

    pub(super) fn note_unsupported_directives(&mut self) {
        for directive in &self.confs.versioned_directives {
            for version in Version::ALL {
                let affected = self
                    .nodes
                    .iter()
                    .filter(|node| node.rules.version == version && directive.applies_to(node));
                self.notes.extend(directive.note(version, &Vec::from_iter(affected)));
            }
        }
    }
}

impl VersionedDirective {
    fn applies_to(&self, node: &NodeSpec) -> bool {
        node.sentinel.is_none()
            && self.nodes.as_ref().is_none_or(|nodes| nodes.contains(&node.name))
    }

    /// Returns the note for these servers of one version, if that lacks the directive.
    fn note(&self, version: Version, servers: &[&NodeSpec]) -> Option<String> {
        let VersionedDirective { name, at, .. } = self;
        let node = &servers.first()?.name;
        let why = strange_to(version.release(), name)?;
        let others = match servers.len() - 1 {
            0 => String::new(),
            more => tr!(" and {more} more", " 和另外 {more} 个节点"),
        };
        Some(tr!(
            "{at}: {version} does not know `{name}`: {why} ({node}{others})",
            "{at}: {version} 没有配置项 `{name}`：{why}（{node}{others}）"
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::{parse, write};

    fn notes(text: &str) -> Vec<String> {
        parse("x", text, Path::new("")).unwrap_or_else(|e| panic!("{e}")).notes
    }

    #[test]
    fn notes_the_line_of_directives_that_a_version_does_not_have() {
        let text = r#"title = "x"
[cluster]
config = { cluster-databases = 4 }
"#;
        let told = notes(text);
        let [note] = told.as_slice() else { panic!("{told:?}") };
        assert!(
            note.ends_with(
                ":3: redis-7.0 does not know `cluster-databases`: it was added in Valkey 9.0 (n1 \
                 and 5 more)"
            ),
            "{note}"
        );
        let new = text.replace("[cluster]\n", "[cluster]\nversion = \"valkey-9.0\"\n");
        assert!(notes(&new).is_empty());
        // A directive shared by all nodes is written once, not per node.
        let written = write(&parse("x", &new, Path::new("")).unwrap_or_else(|e| panic!("{e}")));
        let written = written.unwrap_or_else(|e| panic!("{e}"));
        assert!(
            written.contains("cluster-databases = 4") && !written.contains("[[node]]"),
            "{written}"
        );
        let mixed = format!(
            r#"{new}[[node]]
name = "n4"
version = "redis-6.2"
config = {{ shutdown-timeout = 5 }}
"#
        );
        let told = notes(&mixed);
        assert_eq!(told.len(), 2, "{told:?}");
        assert!(
            told.iter().all(|note| note.contains("redis-6.2") && note.ends_with("(n4)")),
            "{told:?}"
        );
    }
}
