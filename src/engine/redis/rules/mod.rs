//! The differences between versions of Redis and Valkey. Each rule is one row in the table of
//! `cluster`, `replication` or `sentinel`, with its value in each version and its source. `texts`
//! has the differences in replies and files, `dumps` the formats of dumps, and `formulas` the
//! arithmetic that all versions share.
//!
//! The simulated programs never ask for a version. They ask for a rule where they apply it:
//! `cx.rules.cluster.vote_once_per_two_timeouts`.
//!
//! ```
//! use slotscope_engine::redis::rules::{ElectionDelay, Rules, Version};
//!
//! let mut rules = Rules::of(Version::VALKEY_81);
//! assert_eq!(rules.cluster.election_delay, ElectionDelay::Fixed);
//! rules.set("election.delay", "scaled").expect("a value of this rule");
//! assert_eq!(rules.cluster.election_delay, ElectionDelay::Scaled);
//! ```

use std::sync::Arc;

use crate::base::{Bilingual, Error, Release, error, tr};
use crate::params::{did_you_mean, nearest};
use crate::real_server::Executable;

/// A release of Redis or Valkey, from Redis 6.2.0 on. Its rules follow the source code of that
/// release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(pub(super) Release);

/// For each release series, the latest release whose source code or notes the rules are based on.
#[rustfmt::skip]
impl Version {
    pub const REDIS_62: Version = Version::parse("redis-6.2.16").unwrap();
    pub const REDIS_70: Version = Version::parse("redis-7.0.15").unwrap();
    pub const REDIS_72: Version = Version::parse("redis-7.2.8").unwrap();
    pub const REDIS_74: Version = Version::parse("redis-7.4.1").unwrap();
    pub const REDIS_80: Version = Version::parse("redis-8.0.2").unwrap();
    pub const REDIS_82: Version = Version::parse("redis-8.2.3").unwrap();
    pub const REDIS_84: Version = Version::parse("redis-8.4.0").unwrap();
    pub const REDIS_86: Version = Version::parse("redis-8.6.3").unwrap();
    pub const REDIS_88: Version = Version::parse("redis-8.8.0").unwrap();
    pub const REDIS_810: Version = Version::parse("redis-8.10.2").unwrap();
    pub const VALKEY_72: Version = Version::parse("valkey-7.2.10").unwrap();
    pub const VALKEY_80: Version = Version::parse("valkey-8.0.9").unwrap();
    pub const VALKEY_81: Version = Version::parse("valkey-8.1.7").unwrap();
    pub const VALKEY_90: Version = Version::parse("valkey-9.0.4").unwrap();
    pub const VALKEY_91: Version = Version::parse("valkey-9.1.0").unwrap();
    pub const VALKEY_92: Version = Version::parse("valkey-9.2.0").unwrap();
    const REDIS_UNSTABLE: Version = Version::parse("redis-unstable").unwrap();
    const VALKEY_UNSTABLE: Version = Version::parse("valkey-unstable").unwrap();
}

/// The version that a development branch reports.
const UNSTABLE: [u32; 3] = [255; 3];

impl Default for Version {
    fn default() -> Version {
        Version::REDIS_70
    }
}

impl Version {
    pub const OLDEST: Version = Version::parse("redis-6.2.0").unwrap();

    /// The newest release of Redis whose rules real servers have confirmed.
    pub const NEWEST_REDIS: Version = Version::REDIS_88;

    /// The versions that are compared by default, Redis first.
    pub const ALL: [Version; 13] = [
        Version::REDIS_62,
        Version::REDIS_70,
        Version::REDIS_72,
        Version::REDIS_74,
        Version::REDIS_80,
        Version::REDIS_84,
        Version::REDIS_88,
        Version::REDIS_810,
        Version::VALKEY_80,
        Version::VALKEY_81,
        Version::VALKEY_90,
        Version::VALKEY_91,
        Version::VALKEY_92,
    ];

    /// Returns the latest known release of each series, Redis first.
    fn latest() -> impl Iterator<Item = Version> {
        let others = [
            Version::REDIS_82,
            Version::REDIS_86,
            Version::REDIS_UNSTABLE,
            Version::VALKEY_72,
            Version::VALKEY_UNSTABLE,
        ];
        let mut latest = [&Version::ALL[..], &others].concat();
        latest.sort();
        latest.into_iter()
    }

    /// Parses `redis-7.4` or `redis-7.4.1`. A missing patch number counts as 0.
    const fn parse(name: &str) -> Option<Version> {
        let (valkey, mut rest) = match name.as_bytes() {
            [b'r', b'e', b'd', b'i', b's', b'-', rest @ ..] => (false, rest),
            [b'v', b'a', b'l', b'k', b'e', b'y', b'-', rest @ ..] => (true, rest),
            _ => return None,
        };
        if matches!(rest, b"unstable") {
            return Some(Version(Release { valkey, number: UNSTABLE }));
        }
        let mut number = [0; 3];
        let mut part = 0;
        let mut digits = 0;
        while let [byte, after @ ..] = rest {
            match *byte {
                b'0'..=b'9' if digits < 3 => {
                    number[part] = number[part] * 10 + (*byte - b'0') as u32;
                    digits += 1;
                }
                b'.' if digits > 0 && part < 2 => {
                    part += 1;
                    digits = 0;
                }
                _ => return None,
            }
            rest = after;
        }
        if part > 0 && digits > 0 { Some(Version(Release { valkey, number })) } else { None }
    }

    /// Looks up a version by name. A series such as `redis-7.4` resolves to its latest known
    /// release.
    ///
    /// # Errors
    /// If `name` is not a release from Redis 6.2 onwards. The message suggests a similar name or
    /// lists the known series.
    pub fn read(name: &str) -> Result<Version, Error> {
        let name = name.to_ascii_lowercase();
        if let Some(named) = Version::parse(&name) {
            let known = Version::latest().find(|known| known.name() == name);
            return known.or(named.0.version()).ok_or_else(|| {
                error!("the oldest is `{}`", "支持的最早版本是 `{}`", Version::ALL[0])
            });
        }
        let names = Vec::from_iter(Version::latest().map(Version::name));
        Err(match nearest(&name, names.iter().map(String::as_str)) {
            Some(near) => did_you_mean(near).into(),
            None => error!(
                "choose from {}, or one of their patch releases",
                "可选的有 {}，以及它们的补丁版本",
                names.join(&tr!(", ", "、"))
            ),
        })
    }

    /// Returns whether this is a development branch, which has no number.
    pub fn is_unstable(self) -> bool {
        self.0.number == UNSTABLE
    }

    /// Returns the name used in scenarios: `redis-7.2` for the latest known release of a series,
    /// otherwise `redis-7.2.3`.
    pub fn name(self) -> String {
        if self.is_unstable() {
            return format!("{}-unstable", self.0.server());
        }
        let Release { number: [major, minor, patch], .. } = self.0;
        let series = format!("{}-{major}.{minor}", self.0.server());
        if Version::latest().any(|known| known == self) {
            series
        } else {
            format!("{series}.{patch}")
        }
    }

    pub fn release(self) -> Release {
        self.0
    }

    /// If this release is newer than the simulator knows, returns the one whose rules it follows.
    pub fn substitute(self) -> Option<Version> {
        let older = Version::latest()
            .filter(|known| known.0.valkey == self.0.valkey && *known <= self)
            .last()?;
        let has_newer_patch =
            Version::latest().any(|known| known.0.series() == self.0.series() && self < known);
        (older != self && !has_newer_patch).then_some(older)
    }

    /// Returns a note that says so, if there is a substitute.
    pub fn substitute_note(self) -> Option<String> {
        let older = self.substitute()?;
        Some(if older.0.series() == self.0.series() {
            tr!(
                "{self} follows the rules of its series, {older}",
                "{self} 沿用所属系列 {older} 的规则"
            )
        } else {
            tr!(
                "the rules of {self} are not known yet, so it follows those of {older}",
                "还不知道 {self} 的规则，暂按 {older} 的规则模拟"
            )
        })
    }

    /// Returns whether too little is known of this release to compare it with `others`. A patch
    /// release inherits the rules of its series, so it cannot be compared with those.
    pub fn is_unknown_among(self, others: &[Version]) -> bool {
        let Some(older) = self.substitute() else { return false };
        let has_same_rules =
            |other: &Version| *other != self && other.substitute().unwrap_or(*other) == older;
        older.0.series() != self.0.series() || others.iter().any(has_same_rules)
    }

    /// Returns whether it is newer than any series that was compared with a real program.
    pub fn is_unconfirmed(self) -> bool {
        let newest = if self.0.valkey { Version::VALKEY_91 } else { Version::NEWEST_REDIS };
        self.0.series() > newest.0.series()
    }

    /// Returns a note if the rules of this release are unknown or unconfirmed.
    pub fn caveat(self) -> Option<String> {
        let unconfirmed = || {
            tr!(
                "the rules of {self} come from release notes and pull requests; no real server has \
                 confirmed them",
                "{self} 的规则来自发布说明和合并请求，尚未经真实服务器验证"
            )
        };
        self.substitute_note().or_else(|| self.is_unconfirmed().then(unconfirmed))
    }

    /// Returns a rule's value in this version, given the releases that changed it. A change in a
    /// patch release applies only to its own series, so each backport needs its own entry in
    /// `changes`. If no Valkey entry applies, Valkey inherits the value from Redis 7.2.4, from
    /// which it was forked.
    fn rule_value<T: Copy>(self, in_6_2: T, changes: &[(Version, T)]) -> T {
        let until = |release: Release| {
            let applies = |since: Release| {
                since.valkey == release.valkey
                    && since.number <= release.number
                    && (since.number[2] == 0 || since.series() == release.series())
            };
            let before = changes.iter().filter(|(since, _)| applies(since.0));
            before.max_by_key(|(since, _)| since.0.number).map(|&(_, value)| value)
        };
        until(self.0).or_else(|| until(self.0.redis_version())).unwrap_or(in_6_2)
    }
}

impl std::fmt::Display for Version {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name())
    }
}

/// A type that can be used as a rule's value. Scenarios specify the value as text.
pub trait Choice: Copy + PartialEq {
    fn read(text: &str) -> Option<Self>;
    fn text(self) -> String;
    /// Returns a description of the allowed values, for use in error messages.
    fn allowed_values() -> String;
    /// Returns a value that differs from this one.
    fn other(self) -> Self;
}

impl Choice for bool {
    fn read(text: &str) -> Option<bool> {
        match text {
            "yes" | "true" => Some(true),
            "no" | "false" => Some(false),
            _ => None,
        }
    }
    fn text(self) -> String {
        if self { "yes".into() } else { "no".into() }
    }
    fn allowed_values() -> String {
        tr!("`yes` or `no`", "`yes` 或 `no`")
    }
    fn other(self) -> bool {
        !self
    }
}

impl Choice for u32 {
    fn read(text: &str) -> Option<u32> {
        text.parse().ok()
    }
    fn text(self) -> String {
        self.to_string()
    }
    fn allowed_values() -> String {
        tr!("a number", "数字")
    }
    fn other(self) -> u32 {
        self.saturating_mul(2).max(1)
    }
}

/// Declares enums for rules, with the text of each variant.
macro_rules! choices {
    ($($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $word:literal,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name { $($(#[$variant_doc])* $variant,)* }

        impl Choice for $name {
            fn read(text: &str) -> Option<$name> {
                match text {
                    $($word => Some($name::$variant),)*
                    _ => None,
                }
            }
            fn text(self) -> String {
                match self { $($name::$variant => $word.into(),)* }
            }
            fn allowed_values() -> String {
                [$(concat!("`", $word, "`"),)*].join(", ")
            }
            fn other(self) -> $name {
                [$($name::$variant,)*].into_iter().rfind(|&value| value != self).unwrap_or(self)
            }
        }
    )*};
}

/// The description of a rule, as shown on the command line and in the book.
pub struct Rule {
    /// The name in scenarios, such as `election.delay`.
    pub key: &'static str,
    pub doc: &'static str,
    /// The pull requests and functions that the rule is based on.
    pub source: &'static str,
    /// The releases that changed the rule's value.
    pub changes: &'static [&'static str],
    allowed_values: fn() -> String,
    text: fn(&Rules) -> String,
    other_text: fn(&Rules) -> String,
    set: fn(&mut Rules, &str) -> bool,
}

impl Rule {
    /// Returns a description of the allowed values.
    pub fn allowed_values(&self) -> String {
        (self.allowed_values)()
    }

    /// Returns the releases that changed the value, Redis first.
    pub fn changed_in(&self) -> impl Iterator<Item = Version> {
        self.changes.iter().map(|name| since(name))
    }

    /// Returns an allowed value other than the one in `rules`.
    pub fn other_value(&self, rules: &Rules) -> String {
        (self.other_text)(rules)
    }
}

/// Declares a table of rules: `Name = field of Rules; field: Type = value in 6.2.0, { "release":
/// new value, ... }, "key", "description", "source"; ...`. List each release that changed the rule.
/// A backported fix needs one entry per series.
macro_rules! rules {
    ($(#[$about:meta])* $name:ident = $part:ident; $($field:ident: $type:ty = $old:expr, { $($since:literal: $new:expr),* }, $key:literal, $doc:literal, $source:literal;)*) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq)]
        pub struct $name { $(#[doc = $doc] pub $field: $type,)* }

        impl $name {
            pub(super) fn of(version: $crate::redis::rules::Version) -> $name {
                $name { $($field: version.rule_value($old, &[$((const { $crate::redis::rules::since($since) }, $new)),*]),)* }
            }

            /// All rules, in the order in which the book lists them.
            pub(super) const TABLE: &[$crate::redis::rules::Rule] = &[$($crate::redis::rules::Rule {
                key: $key,
                doc: $doc,
                source: $source,
                changes: &[$($since),*],
                allowed_values: <$type as $crate::redis::rules::Choice>::allowed_values,
                text: |rules| $crate::redis::rules::Choice::text(rules.$part.$field),
                other_text: |rules| {
                    use $crate::redis::rules::Choice as _;
                    rules.$part.$field.other().text()
                },
                set: |rules, text| {
                    let Some(value) = <$type as $crate::redis::rules::Choice>::read(text) else {
                        return false;
                    };
                    rules.$part.$field = value;
                    true
                },
            },)*];
        }
    };
}

/// Parses a release name in a rule table. An invalid name is a compile error.
pub const fn since(name: &str) -> Version {
    Version::parse(name).expect("a release such as redis-7.2.8")
}

mod cluster;
pub mod dumps;
mod formulas;
mod replication;
mod sentinel;
mod texts;

pub use cluster::{
    Cluster, DelayMs, Demotion, ElectionDelay, EmptyReplica, LastSlot, MeetRetry, MovedOffset,
    PfailCheck, RankTie, Refusals, ReportEnds, ResetsElection, RoleBroadcast, StaleDemotion,
    SubReplica, UnclaimedSlot,
};
pub use formulas::election_retry_ms;
pub(crate) use formulas::election_timeout_ms;
pub use formulas::majority;
pub use replication::Replication;
pub use sentinel::Sentinel;
pub use texts::Texts;

/// The rules of one process.
#[derive(Clone, Debug, PartialEq)]
pub struct Rules {
    /// The version that these rules are based on. Individual rules may have been overridden.
    pub version: Version,
    pub cluster: Cluster,
    pub replication: Replication,
    pub sentinel: Sentinel,
    pub texts: Texts,
    /// The program that runs instead of the model. The rules then only serve to explain it.
    pub real: Option<Arc<Executable>>,
}

/// Returns all cluster, replication and Sentinel rules.
pub fn all() -> impl Iterator<Item = &'static Rule> + Clone {
    [Cluster::TABLE, Replication::TABLE, Sentinel::TABLE].into_iter().flatten()
}

impl Default for Rules {
    fn default() -> Rules {
        Rules::of(Version::default())
    }
}

impl Rules {
    pub fn of(version: Version) -> Rules {
        Rules {
            version,
            cluster: Cluster::of(version),
            replication: Replication::of(version),
            sentinel: Sentinel::of(version),
            texts: Texts::of(version),
            real: None,
        }
    }

    pub fn of_program(program: Arc<Executable>) -> Rules {
        let version = program.release.version().unwrap_or_default();
        Rules { real: Some(program), ..Rules::of(version) }
    }

    /// Returns the value of a rule as text.
    pub fn value(&self, rule: &Rule) -> String {
        (rule.text)(self)
    }

    /// Sets a rule by its key.
    ///
    /// # Errors
    /// If there is no such rule, or the value is not allowed.
    pub fn set(&mut self, key: &str, value: &str) -> Result<(), Error> {
        let Some(rule) = rule(key) else {
            let unknown = error!("there is no rule `{key}`", "没有名为 `{key}` 的规则");
            return Err(match nearest(key, all().map(|r| r.key)) {
                Some(near) => unknown.with_help(Bilingual::new(|| did_you_mean(near))),
                None => unknown,
            });
        };
        if (rule.set)(self, value) {
            Ok(())
        } else {
            Err(error!(
                "{key} takes {}, not `{value}`",
                "{key} 不能是 `{value}`，它的取值：{}",
                rule.allowed_values()
            ))
        }
    }

    /// Returns the rules of another version, with the same overrides applied.
    #[must_use]
    pub fn in_version(&self, version: Version) -> Rules {
        let mut rules = Rules::of(version);
        for (key, value) in self.overrides() {
            rules.set(key, &value).unwrap_or_else(|e| unreachable!("{e}"));
        }
        rules
    }

    /// Returns the overridden rules and their values.
    pub fn overrides(&self) -> Vec<(&'static str, String)> {
        let original = Rules::of(self.version);
        let changed = all().filter(|r| self.value(r) != original.value(r));
        changed.map(|r| (r.key, self.value(r))).collect()
    }
}

/// Finds a rule by its key.
pub fn rule(key: &str) -> Option<&'static Rule> {
    all().find(|r| r.key == key)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn releases_have_the_fixes_of_their_series() {
        let rules = |name: &str| {
            Rules::of(Version::read(name).unwrap_or_else(|e| panic!("{name}: {e}"))).cluster
        };
        let unpauses =
            ["redis-6.2.7", "redis-6.2.8", "redis-7.0.0", "valkey-9.1"].map(|v| rules(v).unpauses);
        assert_eq!(unpauses, [false, true, true, true]);
        let demotion = [
            "redis-7.2.7",
            "redis-7.2",
            "redis-7.4.0",
            "valkey-7.2",
            "valkey-8.0.0",
            "valkey-9.0.0",
        ];
        let nobody = Demotion::Nobody;
        let old = Demotion::Old;
        let new = Demotion::New;
        assert_eq!(demotion.map(|v| rules(v).demotion), [nobody, new, new, nobody, old, new]);
        let checks = [
            "redis-7.2.4",
            "redis-7.2.5",
            "redis-8.4",
            "valkey-7.2.5",
            "valkey-7.2.6",
            "valkey-8.1.3",
        ];
        use PfailCheck::{IfSoleVoter, Masters, Nobody, SoleMaster};
        let wanted = [Nobody, IfSoleVoter, IfSoleVoter, Nobody, SoleMaster, Masters];
        assert_eq!(checks.map(|v| rules(v).pfail_checks_quorum), wanted);
        let resets = ["valkey-8.0.4", "valkey-8.0.5", "valkey-8.1.0"]
            .map(|v| rules(v).newer_epoch_resets_election);
        assert_eq!(resets, [false, true, true]);
        assert_eq!(
            ["valkey-9.1", "valkey-9.2"].map(|v| rules(v).refusals),
            [Refusals::Silent, Refusals::OfEpoch]
        );
    }

    #[test]
    fn reads_back_every_printed_value() {
        for version in Version::ALL {
            let rules = Rules::of(version);
            assert_eq!(Version::read(&version.name()), Ok(version));
            assert_eq!(rules.overrides(), []);
            for rule in all() {
                let mut other = Rules::default();
                other.set(rule.key, &rules.value(rule)).unwrap_or_else(|e| panic!("{e}"));
                assert_eq!(other.value(rule), rules.value(rule), "{}", rule.key);
            }
        }
    }

    #[test]
    fn a_series_means_its_latest_known_release() {
        for (name, release, printed) in [
            ("redis-7.2", [7, 2, 8], "redis-7.2"),
            ("Redis-7.2.8", [7, 2, 8], "redis-7.2"),
            ("redis-7.2.0", [7, 2, 0], "redis-7.2.0"),
            ("redis-8.2", [8, 2, 3], "redis-8.2"),
            ("valkey-7.2", [7, 2, 10], "valkey-7.2"),
            ("redis-unstable", [255; 3], "redis-unstable"),
            ("valkey-9.3", [9, 3, 0], "valkey-9.3.0"),
            ("valkey-unstable", [255; 3], "valkey-unstable"),
        ] {
            let version = Version::read(name).unwrap_or_else(|e| panic!("{name}: {e}"));
            assert_eq!((version.release().number, &*version.name()), (release, printed), "{name}");
        }
    }

    #[test]
    fn unknown_releases_follow_the_one_before() {
        let note = |name: &str| Version::read(name).expect("a release").substitute_note();
        for (name, older) in [("redis-8.12.1", "redis-8.10"), ("valkey-10.0", "valkey-9.2")] {
            let note = note(name).expect("a note");
            assert!(note.ends_with(&format!("it follows those of {older}")), "{note}");
        }
        assert_eq!(["redis-6.2.0", "redis-7.2", "valkey-8.0.3"].map(note), [None, None, None]);
    }

    #[test]
    fn a_patch_release_is_compared_with_other_series_only() {
        let [patch, own, other] =
            ["redis-7.4.9", "redis-7.4", "redis-8.0"].map(|name| Version::read(name).unwrap());
        assert_eq!(patch.substitute(), Some(own));
        assert!(!patch.is_unknown_among(&[patch, other]));
        assert!(patch.is_unknown_among(&[patch, own]));
    }

    /// Rules that no unit test covers, each with the reason.
    const UNSEEN: &[(&str, &str)] = &[
        (
            "names.again",
            "it depends on the network's host names, which `tests/analysis/explain/names.md` lets vanish",
        ),
        ("link.no-delay", "no version turns it on"),
        (
            "packet.written-apart",
            "its effect depends on delayed acknowledgements, which the recordings of CLUSTER \
             FAILOVER show",
        ),
    ];

    /// Recursively appends the contents of all `.rs` and `.txt` files in `folder`, skipping this
    /// module's directory.
    fn texts(folder: &Path, all: &mut String) {
        for entry in
            std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").path())
        {
            if entry.is_dir() && !entry.ends_with("src/engine/redis/rules") {
                texts(&entry, all);
            } else if entry.extension().is_some_and(|ext| ext == "rs" || ext == "txt") {
                all.push_str(&std::fs::read_to_string(&entry).unwrap_or_default());
            }
        }
    }

    /// Checks that every rule not in `UNSEEN` is mentioned in a test. Outside this folder, rule
    /// keys appear only in tests.
    #[test]
    fn every_rule_has_a_test() {
        let mut tests = String::new();
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        for folder in ["redis", "../scenario"] {
            texts(&root.join(folder), &mut tests);
        }
        let is_tested = |key: &str| tests.contains(key);
        let is_excused = |key: &str| UNSEEN.iter().any(|(unseen, _)| *unseen == key);
        let left: Vec<&str> =
            all().map(|r| r.key).filter(|key| !is_tested(key) && !is_excused(key)).collect();
        assert!(
            left.is_empty(),
            "write a test that fails with another value, or say in UNSEEN why not: {left:?}"
        );
    }

    #[test]
    fn errors_suggest_the_closest_name() {
        let mut rules = Rules::default();
        assert_eq!(
            Version::read("valkey9.1").unwrap_err().to_string(),
            "did you mean `valkey-9.1`?"
        );
        assert!(Version::read("latest").unwrap_err().to_string().contains("redis-6.2, redis-7.0"));
        assert_eq!(
            Version::read("redis-5.0").unwrap_err().to_string(),
            "the oldest is `redis-6.2`"
        );
        assert_eq!(
            rules.set("election.delya", "fixed").unwrap_err().to_string(),
            "there is no rule `election.delya`\n  help: did you mean `election.delay`?"
        );
        assert_eq!(
            rules.set("election.delay", "3").unwrap_err().to_string(),
            "election.delay takes `fixed`, `scaled`, not `3`"
        );
    }
}
