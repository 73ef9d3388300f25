//! Notes about directives that a server's version does not support.
//!
//! A real server would refuse to start. The simulator only adds a note, so that
//! `--sweep version=...` can run one scenario against every version, and old scenarios still open.

use super::super::diagnostics::line_of;
use super::super::schema::{Named, Setting};
use super::Lower;
use crate::base::tr;
use crate::params::{ConfFile, is_of_versions, strange_to};
use crate::redis::rules::Version;

/// A version-specific directive set by the scenario or a configuration file. Directives that have
/// no effect are reported elsewhere.
pub(super) struct VersionedDirective {
    name: String,
    /// File and line where the directive was first set.
    at: String,
    /// The nodes that the directive applies to. Empty means all nodes.
    nodes: Vec<String>,
}

impl Lower {
    /// Records version-specific directives that the scenario sets, for one node or for all.
    pub(super) fn record_versioned_directives(
        &mut self,
        settings: &Named<Setting>,
        node: Option<&str>,
    ) {
        for (name, _) in settings.iter().filter(|(name, _)| is_of_versions(name.get_ref())) {
            let at = format!("{}:{}", self.sources[0].0, line_of(&self.text, name.span().start));
            let nodes = node.map(str::to_string).into_iter().collect();
            self.versioned_directives.push(VersionedDirective {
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
        let is_whole = read.settings.iter().all(|s| s.name != "include");
        for s in read.settings.iter().filter(|s| is_of_versions(&s.name)) {
            if let Some(known) = self.versioned_directives.iter_mut().find(|a| a.name == s.name) {
                known.nodes.push(node.to_string());
                continue;
            }
            let at = if is_whole { format!("{file}:{}", s.place.line) } else { file.to_string() };
            self.versioned_directives.push(VersionedDirective {
                name: s.name.clone(),
                at,
                nodes: vec![node.to_string()],
            });
        }
    }

    pub(super) fn note_unsupported_directives(&mut self) {
        let servers = || self.nodes.iter().filter(|n| n.sentinel.is_none());
        let versions =
            Version::ALL.into_iter().filter(|v| servers().any(|n| n.rules.version == *v));
        let versions: Vec<Version> = versions.collect();
        let mut notes = Vec::new();
        for VersionedDirective { name, at, nodes } in &self.versioned_directives {
            for &version in &versions {
                let Some(why) = strange_to(version.release(), name) else { continue };
                let asked = |node: &str| nodes.is_empty() || nodes.iter().any(|n| n == node);
                let mut who = servers().filter(|n| n.rules.version == version && asked(&n.name));
                let Some(first) = who.next() else { continue };
                let others = match who.count() {
                    0 => String::new(),
                    more => tr!(" and {more} more", " 和另外 {more} 个节点"),
                };
                let node = &first.name;
                notes.push(tr!(
                    "{at}: {version} does not know `{name}`: {why} ({node}{others})",
                    "{at}: {version} 没有配置项 `{name}`：{why}（{node}{others}）"
                ));
            }
        }
        self.notes.extend(notes);
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::scenario::{parse, write};

    fn notes(text: &str) -> Vec<String> {
        parse("x", text, Path::new("")).unwrap_or_else(|e| panic!("{e}")).notes
    }

    #[test]
    fn notes_the_line_of_directives_that_a_version_does_not_have() {
        let text = "title = \"x\"\n[cluster]\nconfig = { cluster-databases = 4 }\n";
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
            "{new}[[node]]\nname = \"n4\"\nversion = \"redis-6.2\"\nconfig = {{ shutdown-timeout \
             = 5 }}\n"
        );
        let told = notes(&mixed);
        assert_eq!(told.len(), 2, "{told:?}");
        assert!(
            told.iter().all(|note| note.contains("redis-6.2") && note.ends_with("(n4)")),
            "{told:?}"
        );
    }
}
