//! Reads the configuration files of nodes and sentinels.

use std::path::Path;

use serde_spanned::Spanned;

use super::{Lower, MAX_NODES, Problem};
use crate::lookalikes::kept_note;
use crate::real::{Directives, unknown_directive_help};
use crate::schema;
use crate::{Secrets, encoding_note, read_text};
use engine::base::{Error, tr};
use engine::params::{
    ConfError, ConfFile, Config, MAX_CONF_BYTES, Whole, did_you_mean, follow_includes, parse_conf,
    parse_for_real_server, parse_sentinel_conf,
};
use engine::redis::access::Access;
use support::lookalike::strays;

/// What a configuration file and `config` tables set for one node.
#[derive(Clone, Default)]
pub(super) struct NodeConfig {
    pub conf: Config,
    pub access: Access,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConfKind {
    Server,
    Sentinel,
}

impl Lower {
    /// Reads the redis.conf files, if any are listed. A file with errors yields a `None` entry.
    pub(super) fn conf_files(
        &mut self,
        cluster: &schema::Cluster,
    ) -> Option<Vec<Option<NodeConfig>>> {
        let list = cluster.conf_files.as_ref()?;
        if list.get_ref().is_empty() {
            self.report(
                list.span(),
                tr!("`conf-files` is empty", "`conf-files` 是空的"),
                tr!(
                    "list one file per node, or remove the key",
                    "请为每个节点列出一个文件，或删除这个键"
                ),
            );
        }
        let mut noted: Vec<String> = Vec::new();
        // If the scenario sets `cluster-enabled`, it overrides the value in every file.
        let overrides_mode = cluster
            .config
            .iter()
            .any(|(name, _)| name.get_ref().eq_ignore_ascii_case("cluster-enabled"));
        let mut configs = Vec::new();
        for file in list.get_ref().iter().take(MAX_NODES + 1) {
            let config = self.conf_file(file, &mut noted);
            if !overrides_mode && let Some(config) = &config {
                self.check_cluster_enabled(file, &config.conf);
            }
            configs.push(config);
        }
        Some(configs)
    }

    fn conf_file(&mut self, name: &Spanned<String>, noted: &mut Vec<String>) -> Option<NodeConfig> {
        self.confs.files_read += 1;
        let node = format!("n{}", self.confs.files_read);
        let (shown, read) = self.try_read_conf(name, ConfKind::Server)?;
        self.record_versioned_directives_of_file(&shown, &read, &node);
        let access = self.file_access(name, &shown, &read, noted)?;
        Some(NodeConfig { conf: read.config, access })
    }

    /// Checks that the file enables cluster mode if and only if the deployment is a cluster.
    fn check_cluster_enabled(&mut self, name: &Spanned<String>, conf: &Config) {
        let is_cluster = !self.is_standalone;
        if conf.cluster_enabled == is_cluster {
            return;
        }
        let file = name.get_ref();
        let message = if is_cluster {
            tr!("{file} does not enable cluster mode", "{file} 没有启用集群模式")
        } else {
            tr!(
                "{file} enables cluster mode, but the scenario has [replication]",
                "{file} 启用了集群模式，但场景用的是 [replication]"
            )
        };
        let want = if is_cluster { "yes" } else { "no" };
        let help = tr!(
            "write `cluster-enabled {want}` in the file, or add `config = {{ cluster-enabled = \
             \"{want}\" }}` to the scenario",
            "请在文件中写上 `cluster-enabled {want}`，或在场景中加上 `config = {{ \
             cluster-enabled = \"{want}\" }}`"
        );
        self.report(name.span(), message, help);
    }

    /// Reads and parses a configuration file. Any errors are reported along with the scenario's
    /// own.
    pub(super) fn try_read_conf(
        &mut self,
        name: &Spanned<String>,
        kind: ConfKind,
    ) -> Option<(String, ConfFile)> {
        let path = self.input.source.dir.join(name.get_ref());
        let support::Text { text, encoding } =
            match read_conf_text(&path, &self.input.source.secrets) {
                Ok(text) => text,
                Err(message) => {
                    return self.reject(
                        name.span(),
                        format!("{}: {message}", name.get_ref()),
                        None,
                    );
                }
            };
        let shown = path.display().to_string();
        self.notes.extend(encoding.map(|e| encoding_note(&shown, e)));
        let secrets = &self.input.source.secrets;
        let whole =
            follow_includes(&path, text, &mut |path| Ok(read_conf_text(path, secrets)?.text));
        self.notes.extend(whole.notes.iter().cloned());
        let read = if self.input.directives == Directives::Any {
            parse_for_real_server(&shown, &whole.text, kind == ConfKind::Sentinel)
        } else if kind == ConfKind::Sentinel {
            parse_sentinel_conf(&shown, &whole.text)
        } else {
            parse_conf(&shown, &whole.text)
        };
        if whole.mistakes.is_empty()
            && let Ok(read) = read
        {
            self.note_lookalikes(&shown, &read);
            return Some((shown, read));
        }
        self.report_conf_errors(&shown, whole, read.err().unwrap_or_default());
        None
    }

    /// Reports the errors and the failed includes of a file, each in the file that has the line.
    fn report_conf_errors(&mut self, shown: &str, whole: Whole, errors: Vec<ConfError>) {
        // Several nodes may use the same file, but its errors are reported only once. The first
        // source is the scenario itself.
        if self.sources[1..].iter().any(|(name, _)| name == shown) {
            return;
        }
        let first = self.sources.len();
        for error in errors {
            let near = error.nearest.map(did_you_mean);
            let near = near.or(error.is_bad_directive().then(unknown_directive_help));
            let (file, start) = whole.origin(error.place.start);
            self.problems.push(Problem {
                source: first + file,
                span: start..start + error.place.len,
                message: error.message,
                help: error.help.or(near),
            });
        }
        self.problems.extend(whole.mistakes.into_iter().map(|m| Problem {
            source: first + m.file,
            span: m.place,
            message: m.message,
            help: m.help,
        }));
        self.sources.extend(whole.files.into_iter().map(|(name, text)| (name, text.into())));
    }

    /// Notes lookalikes in free text and names of masters. Elsewhere in a file, they are errors.
    fn note_lookalikes(&mut self, file: &str, read: &ConfFile) {
        for setting in &read.settings {
            let Some((_, found)) = setting.words.iter().flat_map(|word| strays(word)).next() else {
                continue;
            };
            let note = format!("{file}: {}: {}", setting.name, kept_note(found));
            if !self.notes.contains(&note) {
                self.notes.push(note);
            }
        }
    }
}

fn read_conf_text(path: &Path, secrets: &Secrets) -> Result<support::Text, Error> {
    let mut file = read_text(path, MAX_CONF_BYTES as u64)?;
    file.text = secrets.in_conf(&file.text);
    Ok(file)
}
