//! Decides which settings have no effect in the simulator, and words the note about them. Every
//! place that accepts a directive uses this module.

use super::later::{NEW_VALUES, NewValue};
use super::{Config, Later, Unmodelled, directive, directive_at, directive_index, later};
use crate::base::{Lang, Localized, localized, tr};

const WITHOUT_EFFECT: Localized =
    localized("without effect in the simulator", "在模拟器中不起作用");
/// The reason that most directives have. Notes leave it out.
const NOT_MODELLED: &str = "known to Redis, without effect in the simulator";

// Why a directive has no effect. `Unmodelled` keeps the English text.
const NO_EVICTION: Localized = localized(
    "keys are not evicted, and maxmemory sets no limit",
    "不会淘汰键，maxmemory 也不构成限制",
);
const NO_SCRIPTS: Localized = localized(
    "the script is not run; its calls are only recorded",
    "不会运行脚本，只记录对它的调用",
);
pub(super) const NO_INCLUDE: Localized = localized("the file is not read", "不会读取这个文件");
pub(super) const NO_ROLES: Localized = localized("roles are not modelled", "不模拟角色");
pub(super) const SOME_USERS: Localized = localized(
    "only where it has unknown rules, disables the default user, or gives it a password other \
     than `requirepass`",
    "仅限于含有未知规则、禁用默认用户，或给默认用户设置 `requirepass` 以外的密码的情况",
);
pub(super) const NO_MODULES: Localized = localized("modules are not modelled", "不模拟模块");
pub(super) const OBSOLETE: Localized =
    localized("accepted and ignored by Redis too", "Redis 同样会忽略它");
pub(super) const SENTINEL_MODE: Localized =
    localized("it asks for the sentinel mode", "它用于开启哨兵模式");
/// For a modelled directive that Redis 7.0.15 lacks. It is worded conditionally, because the parser
/// does not know which version the nodes will run.
pub(super) const ONLY_SOME_VERSIONS: Localized =
    localized("except on nodes whose version has it", "版本支持它的节点除外");
const REASONS: [Localized; 9] = [
    NO_EVICTION,
    NO_SCRIPTS,
    NO_INCLUDE,
    NO_ROLES,
    SOME_USERS,
    NO_MODULES,
    OBSOLETE,
    SENTINEL_MODE,
    ONLY_SOME_VERSIONS,
];

/// Directives of which the simulator ignores some values, although they decide about failovers,
/// replication or data.
const CONSEQUENTIAL: [&str; 14] = [
    "aof-use-rdb-preamble",
    "bgsave-default-method",
    "cluster-blacklist-ttl",
    "cluster-config-save-behavior",
    "cluster-ping-interval",
    "cluster-replica-priority",
    "import-mode",
    "maxmemory-policy",
    "preload-file",
    "repl-compression",
    "repl-disable-tcp-nodelay",
    "repl-throttling-enabled",
    "replica-ignore-maxmemory",
    "shutdown-on-sigterm",
];

impl Config {
    /// Returns the settings that would change what happens, but are not simulated.
    pub(crate) fn consequential_settings(&self) -> Vec<String> {
        let mut found = Vec::new();
        for name in CONSEQUENTIAL {
            let Some(index) = directive_index(name) else { continue };
            let value = self.text_at(index);
            let is_idle = name.contains("maxmemory") && self.maxmemory == 0;
            if value != directive_at(index).default
                && !is_idle
                && ignored_setting(name, &value).is_some()
            {
                found.push(format!("{name} {value}"));
            }
        }
        found
    }
}

/// Returns the setting if the simulator ignores it. That is either the directive or, if only some
/// of its values are ignored, the directive with such a value. Returns `None` for unknown names.
pub(crate) fn ignored_setting(name: &str, value: &str) -> Option<Unmodelled> {
    let later = later(name);
    let known = directive(name).or(later.map(|later| &**later))?;
    let name = name.to_ascii_lowercase();
    if !known.is_modelled() && !later.is_some_and(Later::is_modelled) {
        return Some(Unmodelled { name, line: 0, why: NOT_MODELLED });
    }
    if known.name == "maxmemory-policy" && !value.eq_ignore_ascii_case("noeviction") {
        return Some(Unmodelled { name, line: 0, why: NO_EVICTION.en });
    }
    for &NewValue { directive: of, value: word, substitute, .. } in NEW_VALUES {
        let is_given = value.split(' ').any(|given| given.eq_ignore_ascii_case(word));
        if of == known.name && is_given && substitute.is_none_or(|used| used == known.default) {
            return Some(Unmodelled { name: format!("{name} {word}"), line: 0, why: NOT_MODELLED });
        }
    }
    None
}

/// Like [`ignored_setting`], for an option of a master that sentinels monitor.
pub(crate) fn ignored_sentinel_option(option: &str) -> Option<Unmodelled> {
    let option = option.to_ascii_lowercase();
    if option != "notification-script" && option != "client-reconfig-script" {
        return None;
    }
    Some(Unmodelled { name: format!("sentinel {option}"), line: 0, why: NO_SCRIPTS.en })
}

/// If the request is CONFIG SET or SENTINEL SET, returns that name and the ignored settings.
pub(crate) fn ignored_in_command(
    request: &[impl AsRef<[u8]>],
) -> Option<(&'static str, Vec<Unmodelled>)> {
    let [command, subcommand, arguments @ ..] = request else { return None };
    if !subcommand.as_ref().eq_ignore_ascii_case(b"set") {
        return None;
    }
    let texts = || arguments.iter().map(|word| String::from_utf8_lossy(word.as_ref()));
    if command.as_ref().eq_ignore_ascii_case(b"config") {
        let words: Vec<_> = texts().collect();
        let (pairs, _) = words.as_chunks();
        let found = pairs.iter().filter_map(|[name, value]| ignored_setting(name, value));
        return Some(("CONFIG SET", found.collect()));
    }
    if command.as_ref().eq_ignore_ascii_case(b"sentinel") {
        let found = texts().skip(1).filter_map(|option| ignored_sentinel_option(&option));
        return Some(("SENTINEL SET", found.collect()));
    }
    None
}

/// Returns a note that lists the ignored directives of a file or another place, except those in
/// `reported`. Adds the listed ones to `reported`, so that a directive used in several places is
/// reported only once.
pub fn without_effect(
    file: &str,
    all: &[Unmodelled],
    reported: &mut Vec<String>,
) -> Option<String> {
    let mut entries = Vec::new();
    for setting in all {
        if !reported.contains(&setting.name) {
            entries.push(describe(setting));
            reported.push(setting.name.clone());
        }
    }
    if entries.is_empty() {
        return None;
    }
    let list = entries.join(&tr!(", ", "、"));
    Some(tr!("{file}: {WITHOUT_EFFECT}: {list}", "{file}: {WITHOUT_EFFECT}：{list}"))
}

fn describe(setting: &Unmodelled) -> String {
    let name = &setting.name;
    if setting.why == NOT_MODELLED {
        return format!("`{name}`");
    }
    let reason = REASONS.iter().find(|reason| reason.en == setting.why);
    let why = reason.map_or(setting.why, |reason| reason.get(Lang::current()));
    tr!("`{name}` ({why})", "`{name}`（{why}）")
}

/// Returns whether the note came from [`without_effect`], in any language. Only its text can tell,
/// because the public `Scenario::notes` is a list of strings.
pub(crate) fn is_ignored_settings_note(note: &str) -> bool {
    Lang::ALL.into_iter().any(|lang| note.contains(WITHOUT_EFFECT.get(lang)))
}
