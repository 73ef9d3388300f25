//! Overrides scenario keys for `--set` and `--sweep`.
//!
//! A key is a top-level one such as `end`, a redis.conf directive (which goes into `config` in
//! `[cluster]` or `[replication]`), a key of `[sentinel]`, `[cluster]`, `[replication]` or
//! `[network]`, a version rule, or a dotted path such as `client.rate`. In a list of tables, the
//! next path segment selects one table by `name` or index; if it is omitted, all of them are
//! changed. A path such as `node.n4.version` works even if the scenario has no `[[node]]` table for
//! n4. A table at the next free index is added to the list.
//!
//! The value `off` removes a key of the scenario, and gives a directive or a rule the value that
//! turns it off. The key `fault` replaces the steps with a standard fault, and `suspect-after` is
//! the node timeout of a cluster, or the same time of sentinels.
//!
//! [`vary`] applies any setting that the scenario's format allows. `effect` then refuses those that
//! a user has typed in vain.

pub(crate) mod dormant;
pub(crate) mod edit;
pub(crate) mod effect;
#[cfg(test)]
mod every_key;
mod keys;
mod places;
mod spelling;

use std::str::FromStr;

use toml::{Table, Value};

use self::edit::KeyEdit;
pub use self::keys::SUSPECT_AFTER;
use self::keys::{directive_at, path_of, siblings, unknown_setting_error};
pub use self::places::same_places_by_rule;
use super::document::Document;
use super::faults::{self, FAULT};
use super::spread::PLACE_KEYS;
use super::{Directives, Scenario, Source, has_key, lower};
use engine::base::{Bilingual, Dur, Error, error, text};
use engine::check::recovery::RunLength;
use engine::params::{Kind, Number, Unit, any_directive};
use engine::redis::rules::Rules;
use engine::rerun::drills::NO_FAULT;

/// The value that turns a setting off.
pub const OFF: &str = "off";

/// A key with its new value, written as `KEY=VALUE` on the command line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Setting {
    pub key: String,
    pub value: String,
}

impl FromStr for Setting {
    type Err = Error;

    fn from_str(text: &str) -> Result<Setting, Error> {
        match text.split_once('=') {
            Some((key, value)) if !key.trim().is_empty() => {
                Ok(Setting { key: key.trim().into(), value: value.trim().into() })
            }
            _ => Err(error!(
                "`{text}` is not KEY=VALUE; write for example cluster-node-timeout=5s",
                "`{text}` 不是 KEY=VALUE 的形式，应写成 cluster-node-timeout=5s 这样"
            )),
        }
    }
}

impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

impl Setting {
    /// Returns whether the key is a directive of redis.conf for all nodes, and so suits any
    /// deployment.
    pub fn is_directive(&self) -> bool {
        any_directive(&self.key).is_some()
    }

    /// Returns the setting with the unit that a bare number of a time has.
    pub fn with_unit(mut self) -> Setting {
        if let (Ok(count), Some(time)) = (self.value.parse::<u64>(), self.duration())
            && count > 0
        {
            self.value += if time == Dur::ms(count) { "ms" } else { "s" };
        }
        self
    }

    /// Returns the value as a duration, if the setting is one.
    pub fn duration(&self) -> Option<Dur> {
        let mut path: Vec<&str> = self.key.split('.').collect();
        if let [name] = path[..] {
            path.insert(0, if any_directive(name).is_some() { "config" } else { "sentinel" });
        }
        match (time_unit(&path), self.value.parse::<u64>()) {
            (Some(unit), Ok(count)) => count.checked_mul(unit.0).map(Dur),
            // To a directive that counts bytes, `1m` is a size.
            (None, _) if directive_at(&path).is_some() => None,
            _ => Dur::parse(&self.value).ok(),
        }
    }
}

impl Source {
    /// Returns the source with `settings` applied to its text.
    #[doc(hidden)]
    pub fn varied(&self, settings: &[Setting], directives: Directives) -> Result<Source, Error> {
        let mut varied = self.with_text(varied_text(self, settings, directives)?);
        for setting in settings {
            varied.settings.push(self.secrets.in_setting(setting).with_unit().to_string());
        }
        Ok(varied)
    }
}

/// Reads a scenario with `settings` applied. They do not change the text of its source.
pub fn vary(
    source: &Source,
    settings: &[Setting],
    directives: Directives,
) -> Result<Scenario, Error> {
    read_varied(source, settings, directives).map_err(|error| {
        for (index, setting) in settings.iter().enumerate() {
            let works = |instead: &[Setting]| {
                read_varied(source, &[&settings[..index], instead].concat(), directives).is_ok()
            };
            // The correction would repeat a secret, and an earlier mistake spoils all attempts.
            if source.secrets.in_setting(setting) == *setting
                && let Some(correction) = spelling::correction(setting, &works)
                && works(&[])
                && path_is_known(source, setting, directives)
            {
                return correction;
            }
        }
        error
    })
}

fn path_is_known(source: &Source, setting: &Setting, directives: Directives) -> bool {
    let file = source.text.parse().unwrap_or_default();
    setting.key == FAULT || path_of(&setting.key, &file, directives).is_ok()
}

fn read_varied(
    source: &Source,
    settings: &[Setting],
    directives: Directives,
) -> Result<Scenario, Error> {
    if settings.is_empty() {
        return Ok(lower::scenario(source, directives)?);
    }
    let changed = source.varied(settings, directives)?;
    let mut varied = lower::scenario(&changed, directives).map_err(|errors| {
        let Some(first) = errors.problems.first() else { return errors.error() };
        // If the file has this problem without the settings, report it with the file's own line
        // numbers. Rewriting moves every span, so the two are compared by their messages.
        if let Err(own) = lower::scenario(source, directives)
            && own.problems.iter().any(|problem| problem.message == first.message)
        {
            return own.error();
        }
        let shown = settings.iter().map(|it| source.secrets.in_setting(it).to_string());
        let shown = Vec::from_iter(shown).join(" ");
        let name = &source.shown;
        error!("{name} with {shown}: {}", "{name} 设置 {shown} 后：{}", first.message)
            .with_optional_help(first.help.as_deref())
            .with_optional_help(help_without_steps(&changed, directives))
    })?;
    for setting in settings.iter().filter(|setting| setting.key == FAULT) {
        varied.notes.extend(faults::note_about_places(&setting.value, &varied.plan));
    }
    Ok(Scenario { source: source.clone(), ..varied })
}

/// Returns the options that remove the offending steps, if the scenario is valid without them.
fn help_without_steps(source: &Source, directives: Directives) -> Option<Bilingual> {
    /// Each step costs one parse of the scenario.
    const MAX_STEPS: usize = 30;
    let mut file: Table = source.text.parse().ok()?;
    let steps = file.get("step")?.as_array().filter(|steps| steps.len() <= MAX_STEPS)?.clone();
    let mut kept = Vec::new();
    let mut options = String::new();
    for (index, step) in steps.into_iter().enumerate() {
        kept.push(step);
        file.insert("step".into(), kept.clone().into());
        if lower::scenario(&source.with_text(toml::to_string(&file).ok()?), directives).is_err() {
            kept.pop();
            // The last step comes first, because a removal renumbers the later ones.
            options.insert_str(0, &format!(" --set step.{index}={OFF}"));
        }
    }
    let options = options.strip_prefix(' ').filter(|_| !kept.is_empty())?;
    Some(text!(
        "or leave out the steps that do not fit: `{options}`",
        "也可以去掉不适用的步骤：`{options}`"
    ))
}

/// Returns the text of a scenario with `settings` applied.
///
/// # Errors
/// Returns a message if a setting is invalid.
pub fn varied_text(
    source: &Source,
    settings: &[Setting],
    directives: Directives,
) -> Result<String, Error> {
    let name = &source.shown;
    let mut document =
        Document::parse(&source.text).map_err(|why| match lower::scenario(source, directives) {
            Err(diagnostics) => diagnostics.error(),
            Ok(_) => why.at(name),
        })?;
    let original = document.file.clone();
    // A standard fault chooses its victims among the nodes and places that the settings make.
    let (first, others): (Vec<_>, Vec<_>) =
        settings.iter().partition(|setting| shapes_deployment(&setting.key));
    for setting in first.into_iter().chain(others) {
        apply(&mut document.file, &source.secrets.in_setting(setting), directives)?;
    }
    places::check_lists(&original, &document.file).map_err(|error| error.at(name))?;
    Ok(document.into_text())
}

/// Returns when a run of the scenario with this text and these settings ends: at its `end`, or else
/// once it has recovered. The scenario's other files need not exist.
pub fn run_length(scenario: &str, settings: &[Setting]) -> RunLength {
    let mut has_end = has_key(scenario, "end");
    for Setting { key, value } in settings {
        if key == "end" {
            has_end = value != OFF;
        } else if key == FAULT && value != NO_FAULT {
            has_end = false;
        }
    }
    if has_end { RunLength::Fixed } else { RunLength::UntilRecovered }
}

fn shapes_deployment(key: &str) -> bool {
    let key =
        key.rsplit_once('.').filter(|(table, _)| *table == "spread").map_or(key, |(_, key)| key);
    PLACE_KEYS.contains(&key) || ["replicas", "replicas-per-master"].contains(&key)
}

/// Checks that a scenario with these tables has the key, without reading the scenario.
pub(super) fn check_key(key: &str, tables: &[&str], directives: Directives) -> Result<(), Error> {
    let file = tables.iter().map(|name| (name.to_string(), Table::new().into())).collect();
    path_of(key, &file, directives).map(drop)
}

fn apply(file: &mut Table, setting: &Setting, directives: Directives) -> Result<(), Error> {
    let explain = |error: Error| {
        error.within(|why| text!("cannot set {setting}: {why}", "无法设置 {setting}：{why}"))
    };
    if setting.key == FAULT {
        return faults::apply(&setting.value, file);
    }
    let mut path = path_of(&setting.key, file, directives)?;
    expand_wait(&mut path, &setting.value);
    // A list of places is for the nodes one by one, unless the file has the rule already.
    if let Some(key) = PLACE_KEYS.into_iter().find(|key| *key == setting.key)
        && (!setting.value.starts_with('[') || file.contains_key("spread"))
    {
        path = vec!["spread", key];
    }
    if let ["spread", key] = path[..] {
        places::make_way_for_rule(file, key, setting.value == OFF);
    }
    let text = if setting.value == OFF {
        off_value(&path).map_err(explain)?
    } else {
        Some(&*setting.value)
    };
    let value = text.map(value_of);
    let Some((last, tables)) = path.split_last() else { return Ok(()) };
    let was_there =
        edit::set(file, tables, KeyEdit { key: last, value: value.as_ref() }).map_err(explain)?;
    // The parser rejects other unknown keys, but it never sees one that is removed.
    let siblings = siblings(tables);
    if value.is_none() && !was_there && !siblings.contains(last) {
        let parent = setting.key.strip_suffix(last).unwrap_or_default();
        let known: Vec<String> = siblings.iter().map(|key| format!("{parent}{key}")).collect();
        return Err(unknown_setting_error(&setting.key, &known));
    }
    Ok(())
}

/// `client.wait=1` is short for `client.wait.replicas=1`. To turn either off is to remove the whole
/// `wait` table, which is invalid without `replicas`.
fn expand_wait(path: &mut Vec<&str>, value: &str) {
    if path.ends_with(&["wait", "replicas"]) {
        path.pop();
    }
    if matches!(path[..], ["client", .., "wait"]) && value != OFF {
        path.push("replicas");
    }
}

/// Returns the unit of the key at this path, if it is a time that is written as a plain number.
fn time_unit(path: &[&str]) -> Option<Dur> {
    if matches!(path, ["sentinel", "down-after-milliseconds" | "failover-timeout"]) {
        return Some(Dur::ms(1));
    }
    match directive_at(path)?.kind {
        Kind::Number(Number { unit: Unit::Milliseconds, .. }) => Some(Dur::ms(1)),
        Kind::Number(Number { unit: Unit::Seconds, .. }) => Some(Dur::secs(1)),
        _ => None,
    }
}

/// Returns the value that turns the key at this path off, or `None` if its absence does.
fn off_value(path: &[&str]) -> Result<Option<&'static str>, Error> {
    if let [.., "rules", name] = path {
        let takes_no = Rules::default().set(name, "no").is_ok();
        return Ok(Some(if takes_no { "no" } else { OFF }));
    }
    let Some(directive) = directive_at(path) else {
        return Ok(match path {
            ["title"] => Some(OFF),
            ["shortcuts"] => Some("false"),
            _ => None,
        });
    };
    // The absence of a directive is its default, which is often far from off.
    let default = directive.default;
    match directive.kind {
        Kind::YesNo => Ok(Some("no")),
        Kind::Save => Ok(Some("")),
        Kind::Choice { names, .. } => {
            let word = [OFF, "no", "disabled"].into_iter().find(|word| names.contains(word));
            Ok(word.or(Some(OFF)))
        }
        _ if default.is_empty() || default == "0" => Ok(Some(default)),
        Kind::Number(_) => Err(error!("this directive cannot be turned off", "这个配置项不能关闭")
            .with_help(text!(
                "give it a number; its default is {default}",
                "请给它一个数值，默认值是 {default}"
            ))),
        _ => Ok(Some(OFF)),
    }
}

/// Converts a string to an integer, a boolean, a list or a table if possible.
fn value_of(text: &str) -> Value {
    if text.starts_with(['[', '{'])
        && let Ok(value) = text.parse()
    {
        return value;
    }
    match (text.parse::<i64>(), text) {
        (Ok(n), _) => Value::Integer(n),
        (_, "true") => Value::Boolean(true),
        (_, "false") => Value::Boolean(false),
        _ => Value::String(text.into()),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::keys::{TOP_LEVEL, keys_of};
    use super::*;
    use engine::redis::rules::Version;

    fn source(text: &str) -> Source {
        Source::new("x.toml", text.into(), Path::new(""))
    }

    fn varied_from(text: &str, settings: &[Setting]) -> Result<Scenario, Error> {
        vary(&source(text), settings, Directives::Known)
    }

    const TEXT: &str = r#"
title = "x"
[cluster]
masters = 3
[[client]]
kind = "cluster-writer"
name = "a"
rate = 10
[[client]]
kind = "cluster-writer"
name = "b"
rate = 10
"#;

    fn varied(settings: &[&str]) -> Result<Scenario, Error> {
        let settings: Vec<Setting> = settings.iter().map(|s| s.parse().unwrap()).collect();
        varied_from(TEXT, &settings)
    }

    #[test]
    fn sets_directives_and_keys_in_tables_and_lists() {
        let s =
            varied(&["cluster-node-timeout=3000", "masters=4", "loss=1%", "replicas-per-master=2"])
                .unwrap();
        assert_eq!(s.plan.nodes.len(), 12);
        assert!(s.plan.nodes.iter().all(|n| n.conf.cluster_node_timeout == 3000));
        assert_eq!(s.plan.network.loss_ppm, 10_000);
        let clients = |setting| format!("{:?}", varied(&[setting]).unwrap().plan.clients);
        assert_eq!(clients("client.keys=777").matches("777").count(), 2);
        assert_eq!(clients("client.b.keys=777").matches("777").count(), 1);
        assert_eq!(clients("client.b.keys=777"), clients("client.1.keys=777"));
    }

    #[test]
    fn sets_every_top_level_key() {
        for key in keys_of(TOP_LEVEL) {
            let setting = Setting { key: key.into(), value: "7".into() };
            let file: Table =
                varied_text(&source(TEXT), &[setting], Directives::Known).unwrap().parse().unwrap();
            assert_eq!(file[key], Value::Integer(7), "{key}");
        }
        let plan = |setting| varied(&[setting]).unwrap().plan;
        assert_eq!(plan("unix-time=1800000000").epoch_us, 1_800_000_000_000_000);
        assert!(!plan("shortcuts=false").host.machine.shortcuts);
        assert!(!plan("shortcuts=off").host.machine.shortcuts);
        assert_eq!(plan("data={size='1kb', keys=2}").declared.keys, 2);
        assert!(plan("client=off").clients.is_empty());
    }

    #[test]
    fn sets_versions_and_rules() {
        let rules = |settings: &[&str]| varied(settings).unwrap().plan.nodes[5].rules.clone();
        assert_eq!(*rules(&["version=valkey-9.1"]), Rules::of(Version::VALKEY_91));
        let one = rules(&["vote.once-per-2nt=no", "version=redis-7.4"]);
        assert_eq!(
            (one.version, one.cluster.vote_once_per_two_timeouts),
            (Version::REDIS_74, false)
        );
        assert!(
            varied(&["version=valkey-9"])
                .unwrap_err()
                .to_string()
                .contains("did you mean `valkey-9.0`?")
        );
        assert!(
            varied(&["election.delay=soon"])
                .unwrap_err()
                .to_string()
                .contains("takes `fixed`, `scaled`")
        );
    }

    #[test]
    fn sets_versions_and_rules_of_individual_nodes() {
        let nodes =
            varied(&["node.n4.version=valkey-9.1", "node.n5.vote.once-per-2nt=no"]).unwrap().plan;
        let seen = |i: usize| {
            (nodes.nodes[i].rules.version, nodes.nodes[i].rules.cluster.vote_once_per_two_timeouts)
        };
        assert_eq!(seen(3), (Version::VALKEY_91, false));
        assert_eq!([seen(4), seen(5)], [(Version::REDIS_70, false), (Version::REDIS_70, true)]);
        assert!(
            varied(&["node.n9.version=valkey-9.1"])
                .unwrap_err()
                .to_string()
                .contains("no node `n9`")
        );
    }

    #[test]
    fn finds_keys_of_sentinels_without_a_table_name() {
        let text = r#"
title = "x"
end = "5s"
[replication]
replicas = 1
[sentinel]
"#;
        let set = |s: &str| varied_from(text, &[s.parse().unwrap()]).unwrap();
        let watched = |s: &Scenario| s.plan.nodes[2].sentinel.as_ref().unwrap().masters[0].clone();
        assert_eq!(watched(&set("down-after-milliseconds=777")).down_after_ms, 777);
        assert_eq!(watched(&set("quorum=3")).quorum, 3);
        assert_eq!(set("replicas=4").plan.nodes.len(), 8);
        assert_eq!(
            set("repl-diskless-sync-delay=1").plan.nodes[0].conf.repl_diskless_sync_delay,
            1
        );
    }

    #[test]
    fn directives_take_times() {
        let s = varied(&["cluster-node-timeout=1.5s", "node.n1.config.repl-timeout=2m"]).unwrap();
        let conf = &s.plan.nodes[0].conf;
        assert_eq!((conf.cluster_node_timeout, conf.repl_timeout), (1500, 120));
        let duration = |text: &str| text.parse::<Setting>().unwrap().duration();
        for five_seconds in ["failover-timeout=5000", "repl-timeout=5", "client.timeout=5s"] {
            assert_eq!(duration(five_seconds), Some(Dur::secs(5)), "{five_seconds}");
        }
        assert_eq!([duration("maxmemory=1m"), duration("masters=5")], [None, None]);
    }

    #[test]
    fn off_removes_a_key_and_turns_a_directive_off() {
        let clients = |settings: &[&str]| {
            let settings = [&["client.kind=app"], settings].concat();
            format!("{:?}", varied(&settings).unwrap().plan.clients)
        };
        assert_ne!(clients(&["client.wait=1"]), clients(&[]));
        assert_eq!(clients(&["client.wait=1"]), clients(&["client.wait.replicas=1"]));
        assert_eq!(clients(&["client.wait=1", "client.wait=off"]), clients(&[]));
        assert_eq!(clients(&["client.b.wait=off"]), clients(&[]));
        assert_eq!(varied(&["client.a=off"]).unwrap().plan.clients.len(), 1);
        for (key, value) in [
            ("cluster-require-full-coverage", "\"no\""),
            ("save", "\"\""),
            ("min-replicas-to-write", "0"),
            ("tls-auth-clients-user", "\"off\""),
            ("repl-diskless-load", "\"disabled\""),
        ] {
            let off = Setting { key: key.into(), value: OFF.into() };
            let text = varied_text(&source(TEXT), &[off], Directives::Known).unwrap();
            assert!(text.contains(&format!("{key} = {value} }}")), "{text}");
        }
        let rules = varied(&["vote.once-per-2nt=off"]).unwrap().plan.nodes[0].rules.clone();
        assert!(!rules.cluster.vote_once_per_two_timeouts);
    }

    #[test]
    fn explains_errors() {
        for (bad, says) in [
            ("masters=0", "masters=0"),
            ("cluster-node-timeout=never", "cluster-node-timeout"),
            ("masterz=3", "did you mean `masters`?"),
            ("cluster-node-timeuot=5", "did you mean `cluster-node-timeout`?"),
            ("election.dealy=scaled", "did you mean `election.delay`?"),
            ("versoin=valkey-9.1", "did you mean `version`?"),
            ("node-timeout=5000", "did you mean `cluster-node-timeout`?"),
            ("rate=1", "did you mean `client.rate`?"),
            ("client.rat=off", "did you mean `client.rate`?"),
            ("client.c.rate=off", "no client `c`"),
            ("cluster-node-timeout=off", "its default is 15000"),
            ("title.x=1", "not a table"),
            ("step.0.at=1s", "no [[step]]"),
        ] {
            let e = varied(&[bad]).unwrap_err();
            assert!(e.to_string().contains(says), "{bad}: {e}");
        }
        assert!("masters".parse::<Setting>().is_err());
        assert!("=3".parse::<Setting>().is_err());
    }
}
