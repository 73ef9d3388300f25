//! The directives of redis.conf, with their names, ranges, defaults and error messages. Other
//! modules implement their effects.
//!
//! Start with [`Config`], then [`DIRECTIVES`] in `table.rs`, then [`parse_conf`].

mod c_numbers;
mod conf;
mod declared;
mod describe;
mod effect;
mod field;
mod free_text;
mod ignored;
mod include;
mod kind;
pub mod later;
mod nearest;
mod reader;
mod releases;
mod rewrite;
mod secrets;
pub mod sentinel;
mod set;
mod table;
mod written;

pub use conf::{
    ConfError, ConfFile, MAX_CONF_BYTES, MAX_CONF_ERRORS, Place, SENTINEL_PORT, Setting,
    Unmodelled, parse_conf, parse_for_real_server, parse_sentinel_conf,
};
pub use declared::Declared;
pub use effect::{
    LIMITS, Risk, ignored_in_command, ignored_sentinel_option, ignored_setting, risk_of,
};
pub use field::{
    AppendFsync, DisklessLoad, EndpointType, LocalAction, LogLevel, MaxmemoryPolicy, OutputLimit,
    OutputLimits, PropagationError, ReplicaOf, SavePoint,
};
pub use free_text::takes_free_text;
pub use ignored::without_effect;
pub use include::{BadInclude, MAX_INCLUDE_DEPTH, ReadFile, Whole, follow_includes};
pub use kind::{Form, Kind, Number, Source, TextRule, Unit, parse_memory};
pub(crate) use later::RDB_VERSION_CHECK;
pub(crate) use later::*;
pub use later::{CLUSTER_DATABASES, GOSSIP_SHARE, LATER, Later, MANUAL_TIMEOUT};
pub use nearest::nearest;
pub use nearest::{choices, did_you_mean, mistyped, suggestion, unknown};
pub use releases::{is_of_versions, strange_to};
pub use rewrite::rewrite;
pub use secrets::{
    BLANK, Secret, blank_secrets, replace_in_url, replace_secrets, takes_password,
    without_echoed_arguments,
};
pub use sentinel::{MonitorConf, SentinelConf};
pub use set::{SetContext, SetError};
pub use table::{Config, DIRECTIVES, Directive};
pub use written::LOAD_MODULE;

use std::ops::{Deref, Range};

use crate::base::Release;
use crate::base::release::REDIS_7_0;
use crate::resp::glob_match;

/// Finds a directive by name or alias, ignoring case. Also accepts the new names of directives
/// renamed in later releases.
pub fn directive(name: &str) -> Option<&'static Directive> {
    directive_index(name).and_then(|index| DIRECTIVES.get(index))
}

/// Like [`directive`], but also finds the directives in [`LATER`].
pub fn any_directive(name: &str) -> Option<&'static Directive> {
    directive(name).or_else(|| later(name).map(Deref::deref))
}

/// Returns every name that a directive has in any release, with the directive.
pub fn all_names() -> Vec<(&'static str, &'static Directive)> {
    let mut names = Vec::new();
    for directive in all_indices().map(directive_at) {
        names.push((directive.name, directive));
        names.extend(directive.alias.map(|alias| (alias, directive)));
    }
    for row in later::NEW_NAMES {
        if let Some(index) = directive_index(row.name) {
            names.push((row.name, directive_at(index)));
        }
    }
    names
}

/// Finds one of the directives in [`LATER`] by name, ignoring case.
pub fn later(name: &str) -> Option<&'static Later> {
    LATER.iter().find(|later| later.name.eq_ignore_ascii_case(name))
}

impl Config {
    /// Returns the value of a directive, given by name or alias, in the format of CONFIG GET.
    pub fn value(&self, name: &str) -> Option<String> {
        let (index, _) = self.lookup(name)?;
        Some(self.text_at(index))
    }

    /// Switches to the directives and defaults of the given release.
    pub fn adapt(&mut self, release: Release) {
        self.release = release;
    }

    pub fn release(&self) -> Release {
        self.release
    }

    /// Returns the configured value of a numeric directive that Redis 7.0.15 does not have. `None`
    /// if it has its default value, or if the server's release does not have the directive.
    pub fn set_number(&self, name: &str) -> Option<u32> {
        let (index, _) = self.lookup(name)?;
        self.stored_text(index)?.parse().ok()
    }

    /// Returns the value of a numeric directive, or 0 if the server's release does not have it.
    pub(crate) fn number_or_zero(&self, name: &str) -> i64 {
        self.value(name).and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    /// Executes CONFIG GET with the given arguments. Words with `*`, `?` or `[` are globs that
    /// match names and aliases. Other words must be exact names or aliases, and the reply echoes
    /// their spelling.
    ///
    /// deviates: names are sorted, while Redis replies in the random order of a hash table.
    ///
    /// redis: config.c configGetCommand @7.0.15
    pub fn config_get<W: AsRef<[u8]>>(&self, patterns: &[W]) -> Vec<(String, String)> {
        let mut found: Vec<(String, String)> = Vec::new();
        for pattern in patterns {
            for (index, name) in self.matching(&c_string(pattern.as_ref())) {
                if !found.iter().any(|(other, _)| other.eq_ignore_ascii_case(&name)) {
                    found.push((name, self.reported_value(index)));
                }
            }
        }
        found.sort_by_key(|(name, _)| name.to_ascii_lowercase());
        found
    }

    /// Returns the index and the name of each directive that an argument of CONFIG GET selects.
    fn matching(&self, pattern: &str) -> Vec<(usize, String)> {
        if !pattern.contains(['*', '?', '[']) {
            return Vec::from_iter(self.lookup(pattern).map(|(index, _)| (index, pattern.into())));
        }
        let mut found = Vec::new();
        for index in all_indices() {
            if !self.has_directive(index) || directive_at(index).is_hidden() {
                continue;
            }
            for name in self.names(index) {
                if glob_match(pattern.as_bytes(), name.as_bytes(), true) {
                    found.push((index, name.into()));
                }
            }
        }
        found
    }

    /// Returns the names and values of the directives that differ from their defaults, in
    /// [`DIRECTIVES`] order. Some are included even if explicitly set to the default: `loglevel`,
    /// because leaving it unset logs everything, and directives whose default depends on the
    /// version.
    pub fn changed(&self) -> Vec<(&'static str, String)> {
        let mut changed = Vec::new();
        for (index, directive) in DIRECTIVES.iter().enumerate() {
            let text = self.text_at(index);
            let is_explicit = match directive.name {
                "loglevel" => self.loglevel_was_set,
                name => self.is_set_explicitly(name),
            };
            if text != directive.default || is_explicit {
                changed.push((directive.name, text));
            }
        }
        changed
    }

    /// Returns whether the directive is unset and its default differs from `value`.
    pub fn has_other_default(&self, name: &str, value: &str) -> bool {
        !self.is_set_explicitly(name) && self.value(name).is_some_and(|now| now != value)
    }

    /// Overrides a directive's version-dependent default. The directive still counts as unset.
    pub fn set_default(&mut self, name: &str, value: &str) {
        let field = directive(name).and_then(|directive| directive.field);
        if let Some(field) = field {
            (field.set)(self, value);
        }
    }

    /// Returns whether a new ACL user may use all channels.
    pub fn grants_all_channels(&self, release: Release) -> bool {
        if self.is_set_explicitly("acl-pubsub-default") {
            return self.acl_pubsub_default == "allchannels";
        }
        !release.includes(REDIS_7_0)
    }

    fn is_set_explicitly(&self, name: &str) -> bool {
        versioned_default_index(name).is_some_and(|index| self.decided[index])
    }

    /// Returns the cluster bus port: `cluster-port`, or else `port` + 10000. The result may exceed
    /// 65535, in which case the server refuses to start.
    pub fn bus_port(&self) -> u32 {
        if self.cluster_port == 0 {
            u32::from(self.port) + 10_000
        } else {
            self.cluster_port.into()
        }
    }

    /// Returns the log level, or `None` unless a configuration file, a scenario key or CONFIG SET
    /// has set it.
    pub fn log_level(&self) -> Option<LogLevel> {
        self.loglevel_was_set.then_some(self.loglevel)
    }

    fn text_at(&self, index: usize) -> String {
        match (self.stored_text(index), directive_at(index).field) {
            (Some(text), _) => text.into(),
            (None, Some(field)) => (field.get)(self),
            (None, None) => self.release_default(index).into(),
        }
    }

    /// Returns the value of a directive if no field holds it, unless it is the default.
    fn stored_text(&self, index: usize) -> Option<&str> {
        self.others.get(&(index as u16)).map(String::as_str)
    }

    /// Returns the default value of a directive in the server's release, ignoring
    /// [`set_default`](Config::set_default).
    fn release_default(&self, index: usize) -> &'static str {
        let directive = directive_at(index);
        later::NEW_DEFAULTS
            .iter()
            .find(|row| row.directive == directive.name && self.release.has(row.since))
            .map_or(directive.default, |row| row.value)
    }

    /// Returns whether the server's release recognises the directive. See [`adapt`](Config::adapt).
    fn has_directive(&self, index: usize) -> bool {
        match index.checked_sub(DIRECTIVES.len()) {
            Some(later) => LATER[later].is_in(self.release),
            None => {
                self.release.includes(REDIS_7_0) || !later::is_since_7_0(directive_at(index).name)
            }
        }
    }

    fn names(&self, index: usize) -> impl Iterator<Item = &'static str> + use<> {
        let directive = directive_at(index);
        let release = self.release;
        let renames = later::NEW_NAMES.iter().filter(|row| row.old == directive.name);
        let new_names = renames.filter(move |row| release.has(row.since)).map(|row| row.name);
        std::iter::once(directive.name).chain(directive.alias).chain(new_names)
    }

    /// Returns the index and canonical name of a directive, if the server's release recognises it.
    fn lookup(&self, name: &str) -> Option<(usize, &'static str)> {
        let index = directive_index(name).filter(|&index| self.has_directive(index))?;
        Some((index, self.names(index).find(|known| known.eq_ignore_ascii_case(name))?))
    }

    fn store_at(&mut self, index: usize, text: &str) {
        let directive = directive_at(index);
        let default_varies = later::NEW_DEFAULTS.iter().any(|row| row.directive == directive.name);
        match directive.field {
            Some(field) if text == later::IF_EMPTY && directive.kind == table::YES_NO => {
                (field.set)(self, "no");
                self.others.insert(index as u16, text.into());
            }
            Some(field) => {
                (field.set)(self, text);
                self.others.remove(&(index as u16));
            }
            None if text == directive.default && !default_varies => {
                self.others.remove(&(index as u16));
            }
            None => {
                self.others.insert(index as u16, text.into());
            }
        }
        self.loglevel_was_set |= directive.name == "loglevel";
        if let Some(i) = versioned_default_index(directive.name) {
            self.decided[i] = true;
        }
        // redis: config.c updateHZ @7.0.15
        self.hz = self.hz.clamp(1, 500);
    }
}

fn versioned_default_index(name: &str) -> Option<usize> {
    table::VERSIONED_DEFAULTS.iter().position(|known| *known == name)
}

fn all_indices() -> Range<usize> {
    0..DIRECTIVES.len() + LATER.len()
}

/// Returns a directive by index. Indices past the end of [`DIRECTIVES`] refer to [`LATER`].
fn directive_at(index: usize) -> &'static Directive {
    DIRECTIVES.get(index).unwrap_or_else(|| &LATER[index - DIRECTIVES.len()])
}

/// Looks up a directive's index by name, accepting the names and aliases of every version.
fn directive_index(name: &str) -> Option<usize> {
    let name = later::NEW_NAMES
        .iter()
        .find(|row| row.name.eq_ignore_ascii_case(name))
        .map_or(name, |row| row.old);
    let is_name = |known: &str| known.eq_ignore_ascii_case(name);
    all_indices().find(|&index| {
        let directive = directive_at(index);
        is_name(directive.name) || directive.alias.is_some_and(is_name)
    })
}

/// Converts bytes up to the first NUL, like a C string. redis: config.c configSetCommand @7.0.15
///
/// deviates: invalid UTF-8 becomes the replacement character.
fn c_string(bytes: &[u8]) -> String {
    let end = bytes.iter().position(|&b| b == 0).unwrap_or(bytes.len());
    String::from_utf8_lossy(&bytes[..end]).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(config: &mut Config, words: &[&str]) -> String {
        let before = config.clone();
        let error = config.config_set(words, SetContext::default()).unwrap_err();
        assert_eq!(*config, before, "a refused CONFIG SET changes nothing");
        error.reply()
    }

    #[test]
    fn the_table_is_consistent() {
        let mut names: Vec<&str> =
            DIRECTIVES.iter().flat_map(|d| [Some(d.name), d.alias]).flatten().collect();
        let count = names.len();
        names.sort();
        names.dedup();
        assert_eq!(names.len(), count, "a name is declared twice");
        assert_eq!(count, 197, "178 directives and 19 aliases");
        let config = Config::default();
        for directive in DIRECTIVES {
            assert_eq!(
                config.value(directive.name).as_deref(),
                Some(directive.default),
                "{}",
                directive.name
            );
            let words: Vec<&str> = if directive.kind.takes_many() {
                directive.default.split(' ').collect()
            } else {
                vec![directive.default]
            };
            let again = directive
                .kind
                .read(&words, if directive.kind == Kind::Save { "" } else { directive.default });
            if directive.kind != Kind::ReplicaOf {
                assert_eq!(again.as_deref(), Ok(directive.default), "{}", directive.name);
            }
            assert!(directive.doc.ends_with('.'), "{}", directive.name);
        }
    }

    /// The expected error messages come from redis-server 7.0.15.
    #[test]
    fn config_set_has_the_errors_of_redis() {
        let mut config = Config::default();
        let cases: &[(&[&str], &str)] = &[
            (
                &["port", "99999"],
                "ERR CONFIG SET failed (possibly related to argument 'port') - argument must be \
                 between 0 and 65535 inclusive",
            ),
            (&["foo", "1"], "ERR Unknown option or number of arguments for CONFIG SET - 'foo'"),
            (&["port", "1", "hz"], "ERR syntax error"),
            (
                &["HZ", "1", "hz", "2"],
                "ERR CONFIG SET failed (possibly related to argument 'hz') - duplicate parameter",
            ),
            (
                &["Daemonize", "yes"],
                "ERR CONFIG SET failed (possibly related to argument 'Daemonize') - can't set \
                 immutable config",
            ),
            (
                &["dir", "/data"],
                "ERR CONFIG SET failed (possibly related to argument 'dir') - can't set protected \
                 config",
            ),
            (
                &["APPENDFSYNC", "xx"],
                "ERR CONFIG SET failed (possibly related to argument 'appendfsync') - argument(s) \
                 must be one of the following: everysec, always, no",
            ),
            (
                &["CLUSTER-node-timeout", "abc"],
                "ERR CONFIG SET failed (possibly related to argument 'cluster-node-timeout') - \
                 argument couldn't be parsed into an integer",
            ),
            (
                &["repl-timeout", "0"],
                "ERR CONFIG SET failed (possibly related to argument 'repl-timeout') - argument \
                 must be between 1 and 2147483647 inclusive",
            ),
            (
                &["hz", "20", "repl-backlog-size", "1x"],
                "ERR CONFIG SET failed (possibly related to argument 'repl-backlog-size') - \
                 argument must be a memory value",
            ),
        ];
        for (words, want) in cases {
            assert_eq!(refused(&mut config, words), *want);
        }
    }

    #[test]
    fn config_set_sets_all_pairs_or_none() {
        let mut config = Config::default();
        let changed = config
            .config_set(
                &[
                    "cluster-node-timeout",
                    "2000",
                    "slave-priority",
                    "7",
                    "repl-backlog-size",
                    "2mb",
                    "hz",
                    "100000",
                    "save",
                    "60 5",
                    "timeout",
                    "0",
                ],
                SetContext::default(),
            )
            .unwrap();
        let names: Vec<&str> = changed.iter().map(|d| d.name).collect();
        assert_eq!(
            names,
            ["cluster-node-timeout", "replica-priority", "repl-backlog-size", "hz", "save"]
        );
        assert_eq!((config.cluster_node_timeout, config.replica_priority), (2000, 7));
        assert_eq!((config.repl_backlog_size, config.hz), (2 << 20, 500));
        assert_eq!(config.save, [SavePoint { seconds: 60, changes: 5 }]);
        let got = config.config_get(&["*-priority"]);
        assert_eq!(
            got,
            [("replica-priority".into(), "7".into()), ("slave-priority".into(), "7".into())]
        );
        assert_eq!(
            config.config_get(&["PORT", "port", "use-exit-*"]),
            [("PORT".into(), "6379".into())]
        );
        assert_eq!(config.config_get(&["use-exit-on-panic"]).len(), 1);
        assert_eq!(config.config_get(&["*"]).len(), 192, "as many as a real server shows");
        config.config_set(&["slowlog-max-len", "7"], SetContext::default()).unwrap();
        assert_eq!(config.value("slowlog-max-len").as_deref(), Some("7"));
        config.config_set(&["save", ""], SetContext::default()).unwrap();
        assert_eq!(config.save, []);
        config.config_set(&["save", "1 3000000000"], SetContext::default()).unwrap();
        assert_eq!(config.save, [SavePoint { seconds: 1, changes: 0 }]);
        assert_eq!(config.changed().len(), 6);
        assert_eq!(Config::default().changed(), []);
    }

    fn recorded<T: serde::de::DeserializeOwned>(file: &str) -> T {
        let path = format!("{}/../../tests/fixtures/real/{file}", env!("CARGO_MANIFEST_DIR"));
        serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
    }

    /// Each row has a name, a value, and the replies of redis-server 7.0.15 to CONFIG SET and
    /// CONFIG GET.
    #[test]
    fn config_set_replies_like_a_recorded_server() {
        let cases: Vec<(String, String, String, String)> = recorded("config_set.json");
        for (name, value, reply, got) in cases {
            let mut config = Config::default();
            let ours = match config.config_set(&[&name, &value], SetContext::default()) {
                Ok(_) => "+OK".to_string(),
                Err(error) => format!("-{}", error.reply()),
            };
            assert_eq!((ours, config.value(&name)), (reply, Some(got)), "{name} {value:?}");
        }
    }

    /// Each row has a line of redis.conf and the error message of redis-server 7.0.15, which is
    /// empty if there was none.
    #[test]
    fn conf_lines_get_the_errors_of_a_recorded_server() {
        let cases: Vec<(String, String)> = recorded("config_file.json");
        for (line, want) in cases {
            let ours = parse_conf("f", &line)
                .err()
                .map_or(String::new(), |errors| errors[0].message.clone());
            assert_eq!(ours, want, "{line:?}");
        }
    }
}
