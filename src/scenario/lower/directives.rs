//! Applies the directives of `config` tables to the configuration of a node.

use serde_spanned::Spanned;

use super::conf::NodeConfig;
use super::{Lower, Problem, access};
use crate::real::{Directives, unknown_directive_help};
use crate::schema::{Named, Setting};
use engine::base::tr;
use engine::params::{
    Config, DIRECTIVES, LOAD_MODULE, Source, Unmodelled, any_directive, did_you_mean,
    ignored_setting, nearest,
};
use engine::redis::access::RENAME_COMMAND;
use engine::resp::split_args;

impl Lower {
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
                conf.record_module(&self.input.source.dir, words_of(line));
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
    let Some(known) = any_directive(name) else {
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
