//! Converts the directives that control access: `user` and `rename-command`.

use serde_spanned::Spanned;

use super::{Lower, Problem};
use crate::schema::Setting;
use engine::base::tr;
use engine::params::{ConfFile, Config, Unmodelled, parse_conf};
use engine::redis::access::{Access, RENAME_COMMAND, USER};
use engine::redis::users::DEFAULT;
use support::reported_by;

impl Lower {
    /// Returns the access control of a configuration file, and notes its directives that have no
    /// effect, except those in `noted`.
    pub(super) fn file_access(
        &mut self,
        name: &Spanned<String>,
        shown: &str,
        read: &ConfFile,
        noted: &mut Vec<String>,
    ) -> Option<Access> {
        let access = match Access::of(&read.settings) {
            Ok(access) => access,
            Err((line, why)) => {
                let why = reported_by("Redis", &why);
                let message = format!("{shown}: `{} {}`: {why}", line.name, line.words[0]);
                return self.reject(name.span(), message, None);
            }
        };
        let ignored = unmodelled(read, &access, &read.config);
        self.note_without_effect(shown, &ignored, noted);
        Some(access)
    }
}

/// Returns whether a key of a `config` table is one for [`set`].
pub(super) fn is_access_directive(key: &str) -> bool {
    key.eq_ignore_ascii_case(USER) || key.eq_ignore_ascii_case(RENAME_COMMAND)
}

/// Applies the lines of `user` or `rename-command` in a `config` table. Returns the directive if
/// some of it has no effect.
pub(super) fn set(
    access: &mut Access,
    conf: &Config,
    key: &str,
    value: &Spanned<Setting>,
) -> Result<Option<Unmodelled>, Problem> {
    let name = key.to_ascii_lowercase();
    let refused = |why: String| {
        let example = if name == USER { "app on >secret ~* &* +@all" } else { "CONFIG \"\"" };
        let help = tr!(
            "write the arguments as in redis.conf, such as `{name} = '{example}'`, or several \
             lines of them between `'''`",
            "请按 redis.conf 的格式写参数，例如 `{name} = '{example}'`；多行参数写在 `'''` 之间"
        );
        Problem::new(value.span(), why, Some(help))
    };
    let Setting(arguments) = value.get_ref();
    let text: String =
        arguments.trim().split('\n').map(|line| format!("{name} {line}\n")).collect();
    let read = parse_conf("", text).map_err(|errors| refused(errors[0].message.clone()))?;
    for line in &read.settings {
        access.apply(&name, &line.words).map_err(|why| refused(reported_by("Redis", &why)))?;
    }
    Ok(unmodelled(&read, access, conf).pop())
}

/// Returns the directives of a file that have no effect. `user` is among them only if one of its
/// lines is not applied in full.
fn unmodelled(read: &ConfFile, access: &Access, conf: &Config) -> Vec<Unmodelled> {
    let mut users = read.settings.iter().filter(|line| line.name == USER);
    let mut all = read.unmodelled.clone();
    if users.all(|line| is_applied(&line.words, access, conf)) {
        all.retain(|directive| directive.name != USER);
    }
    all
}

/// Returns whether the simulator applies a `user` line in full. It cannot disable the default user,
/// or give it a password other than `requirepass`.
fn is_applied(arguments: &[String], access: &Access, conf: &Config) -> bool {
    let mut accepted = access.lines.iter().filter_map(|line| line.split_first());
    if !accepted.any(|(_directive, words)| words == arguments) {
        return false;
    }
    let has = |rule: &str| arguments.iter().any(|word| word.eq_ignore_ascii_case(rule));
    let is_default_user = arguments.first().is_some_and(|user| user == DEFAULT);
    !is_default_user || (has("on") && (has("nopass") || !conf.requirepass.is_empty()))
}
