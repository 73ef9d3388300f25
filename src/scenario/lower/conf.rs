//! Reads the configuration of nodes: their files, and the directives of `config` tables.

use std::path::Path;

use serde_spanned::Spanned;

use super::{Lower, MAX_NODES, Problem, access};
use crate::base::{Error, ErrorKind, tr};
use crate::files;
use crate::files::lookalike::strays;
use crate::params::{
    ConfError, ConfFile, Config, DIRECTIVES, LOAD_MODULE, MAX_CONF_BYTES, Source, Unmodelled,
    Whole, ascii_comments, did_you_mean, directive, follow_includes, ignored_setting, later,
    nearest, parse_conf, parse_for_real_server, parse_sentinel_conf,
};
use crate::redis::access::{Access, RENAME_COMMAND};
use crate::resp::split_args;
use crate::scenario::lookalikes::kept_note;
use crate::scenario::real::{Directives, unknown_directive_help};
use crate::scenario::schema::{self, Named, Setting};
use crate::scenario::{encoding_note, read_text};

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
        if conf.cluster_enabled == self.is_standalone {
            let file = name.get_ref();
            let (message, want) = if self.is_standalone {
                (
                    tr!(
                        "{file} enables cluster mode, but the scenario has [replication]",
                        "{file} 启用了集群模式，但场景用的是 [replication]"
                    ),
                    "no",
                )
            } else {
                (tr!("{file} does not enable cluster mode", "{file} 没有启用集群模式"), "yes")
            };
            let help = tr!(
                "write `cluster-enabled {want}` in the file, or add `config = {{ cluster-enabled = \
                 \"{want}\" }}` to the scenario",
                "请在文件中写上 `cluster-enabled {want}`，或在场景中加上 `config = {{ \
                 cluster-enabled = \"{want}\" }}`"
            );
            self.report(name.span(), message, help);
        }
    }

    /// Reads and parses a configuration file. Any errors are reported along with the scenario's
    /// own.
    pub(super) fn try_read_conf(
        &mut self,
        name: &Spanned<String>,
        kind: ConfKind,
    ) -> Option<(String, ConfFile)> {
        let path = self.input.dir.join(name.get_ref());
        let files::Text { text, encoding } = match read_conf_text(&path) {
            Ok(text) => text,
            Err(message) => {
                return self.reject(name.span(), format!("{}: {message}", name.get_ref()), "");
            }
        };
        let shown = path.display().to_string();
        self.notes.extend(encoding.map(|e| encoding_note(&shown, e)));
        let whole = follow_includes(&path, text, &mut |path| Ok(read_conf_text(path)?.text));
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

    /// Applies a `config` table, and reports its errors and its directives without effect.
    pub(super) fn apply_settings(&mut self, config: &mut NodeConfig, settings: &Named<Setting>) {
        for (name, value) in settings {
            match self.apply_setting(config, name, value) {
                Ok(ignored) => self.confs.ignored.extend(ignored),
                Err(problem) => self.problems.push(problem),
            }
        }
    }

    /// Applies a table that has been reported on for another node.
    pub(super) fn reapply_settings(&self, config: &mut NodeConfig, settings: &Named<Setting>) {
        for (name, value) in settings {
            let _ = self.apply_setting(config, name, value);
        }
    }

    /// Returns the directive if it has no effect.
    fn apply_setting(
        &self,
        NodeConfig { conf, access }: &mut NodeConfig,
        name: &Spanned<String>,
        value: &Spanned<Setting>,
    ) -> Result<Option<Unmodelled>, Problem> {
        access.protected |= name.get_ref().eq_ignore_ascii_case("protected-mode");
        if access::is_access_directive(name.get_ref()) {
            access::set(access, conf, name.get_ref(), value)
        } else if name.get_ref() == LOAD_MODULE && self.input.directives == Directives::Any {
            for line in value.get_ref().0.trim().lines() {
                conf.record_module(&self.input.dir, words_of(line));
            }
            Ok(None)
        } else {
            set_directive(conf, name, value, self.input.directives)
        }
    }
}

/// Sets a directive of a `config` table. Returns it if it has no effect.
fn set_directive(
    conf: &mut Config,
    key: &Spanned<String>,
    value: &Spanned<Setting>,
    directives: Directives,
) -> Result<Option<Unmodelled>, Problem> {
    let name = key.get_ref();
    let Some(known) = directive(name).or(later(name).map(|later| &**later)) else {
        set_unknown_directive(conf, key, value.get_ref(), directives)?;
        return Ok(None);
    };
    let text = known.kind.duration_to_number(&value.get_ref().0);
    let text = text.map_err(|why| Problem::new(value.span(), why, None))?;
    if let Err(error) = conf.set(name, &[&text], Source::File)
        && directives == Directives::Known
    {
        let why = error.file_message();
        let message = tr!("Redis rejects this value: `{why}`", "Redis 不接受这个值：`{why}`");
        return Err(Problem::new(value.span(), message, Some(known.kind.help(name))));
    }
    let words = if known.kind.takes_many() { words_of(&text) } else { vec![text.to_string()] };
    conf.record_line(name, words);
    Ok(ignored_setting(name, &text))
}

/// Keeps a directive that the model does not know for real servers, or else refuses it.
fn set_unknown_directive(
    conf: &mut Config,
    key: &Spanned<String>,
    Setting(value): &Setting,
    directives: Directives,
) -> Result<(), Problem> {
    let name = key.get_ref();
    if ["include", "loadmodule", "role", "sentinel"].contains(&name.as_str()) {
        let message = tr!("`{name}` cannot be set in `config`", "`{name}` 不能写在 `config` 中");
        let help = tr!("put it in a file of `conf-files`", "请把它写在 `conf-files` 的文件中");
        return Err(Problem::new(key.span(), message, Some(help)));
    }
    let is_name = name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
    let is_special = ["include", "sentinel"].contains(&name.to_ascii_lowercase().as_str());
    if directives == Directives::Any && is_name && !is_special {
        conf.record_line(name, vec![value.clone()]);
        return Ok(());
    }
    let names = DIRECTIVES.iter().flat_map(|d| [Some(d.name), d.alias]).flatten();
    let names = names.chain([RENAME_COMMAND]);
    let message = tr!("redis.conf has no directive `{name}`", "redis.conf 中没有配置项 `{name}`");
    let help = nearest(name, names).map_or_else(unknown_directive_help, did_you_mean);
    Err(Problem::new(key.span(), message, Some(help)))
}

/// Splits the arguments of a directive. A text that is empty or cannot be split stays one word.
fn words_of(text: &str) -> Vec<String> {
    let words = split_args(text).unwrap_or_default();
    if words.is_empty() {
        return vec![text.into()];
    }
    words.iter().map(|word| String::from_utf8_lossy(word).into()).collect()
}

/// Reads a configuration file. Comments need not be UTF-8, because Redis accepts any bytes there.
fn read_conf_text(path: &Path) -> Result<files::Text, Error> {
    match read_text(path, MAX_CONF_BYTES as u64) {
        Err(error) if error.kind() == ErrorKind::Input => {
            let bytes = files::read_bytes(path, MAX_CONF_BYTES as u64);
            let text = bytes.ok().and_then(ascii_comments).ok_or(error)?;
            Ok(files::Text { text, encoding: None })
        }
        read => read,
    }
}
