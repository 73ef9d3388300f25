//! Refuses a `--set` or `--sweep` that cannot affect the deployment, because its run would seem to
//! say that the setting makes no difference.
//!
//! Only what a user types is checked. Files, links and stored experiments open as they are.

use std::collections::BTreeMap;

use toml::Table;

use super::keys::{Part, SUSPECT_AFTER, directive_at, lacks, path_of};
use super::{OFF, Setting, spelling};
use crate::faults::FAULT;
use crate::{Directives, Source};
use engine::base::{Dur, Error, Release, error, text};
use engine::params::later::NEW_VALUES;
use engine::params::{self, Config, Directive, ignored_setting, strange_to};
use engine::redis::rules::{Rules, Version, rule};
use engine::rerun::drills::NO_FAULT;
use engine::world::plan::{Action, Plan};
use support::Order as _;

/// The servers that get the settings of a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Servers {
    Simulated,
    Real,
    Both,
}

impl From<Directives> for Servers {
    fn from(directives: Directives) -> Servers {
        if directives == Directives::Any { Servers::Real } else { Servers::Simulated }
    }
}

/// One way in which a command runs a scenario: its settings, and the plan that they make.
pub struct Variant<'a> {
    pub settings: Vec<Setting>,
    pub plan: &'a Plan,
}

/// Checks that each setting can affect at least one of the variants of `source` that have it.
///
/// # Errors
/// Says why a setting cannot, and which one can.
pub fn check(source: &Source, variants: &[Variant], servers: Servers) -> Result<(), Error> {
    let file = source.text.parse().unwrap_or_default();
    let mut results: BTreeMap<&Setting, Result<(), Error>> = BTreeMap::new();
    for variant in variants {
        for (index, setting) in variant.settings.iter().enumerate() {
            if results.get(setting).is_some_and(Result::is_ok) {
                continue;
            }
            let shown = source.secrets.in_setting(setting);
            let later = &variant.settings[index + 1..];
            let result = check_one(&shown, later, &file, variant.plan, servers);
            results.insert(setting, result.and_then(|()| spelling::check_unit(&shown, &file)));
        }
    }
    results.into_values().collect()
}

/// Returns the settings of a variant without those that cannot affect it.
pub fn effective(source: &Source, variant: &Variant, servers: Servers) -> Vec<Setting> {
    let file = source.text.parse().unwrap_or_default();
    let Variant { settings, plan } = variant;
    let mut found = Vec::new();
    for (index, setting) in settings.iter().enumerate() {
        if check_one(setting, &settings[index + 1..], &file, plan, servers).is_ok() {
            found.push(setting.clone());
        }
    }
    found
}

/// Refuses the setting `seed` in a command whose seeds come from `option`.
///
/// # Errors
/// If there is such a setting.
pub fn refuse_seed(settings: &[Setting], option: &str) -> Result<(), Error> {
    if settings.iter().all(|setting| setting.key != "seed") {
        return Ok(());
    }
    Err(error!(
        "`seed` is not a setting here, because each trial has its own",
        "每次试验都有自己的种子，所以这里不能设置 `seed`"
    )
    .with_help(text!("choose the seeds with `{option}`", "请用 `{option}` 选择种子")))
}

fn check_one(
    setting: &Setting,
    later: &[Setting],
    file: &Table,
    plan: &Plan,
    servers: Servers,
) -> Result<(), Error> {
    // The other keys, such as `fault` and `scenario`, select something and are checked there.
    let Ok(path) = path_of(&setting.key, file, Directives::Known) else { return Ok(()) };
    check_later(setting, &path, later, file)?;
    if later.iter().any(|other| other.key == setting.key) {
        return Ok(());
    }
    let key = &setting.key;
    if let Some(directive) = directive_at(&path) {
        check_deployment(key, directive.name, plan)?;
        if servers == Servers::Simulated {
            check_simulated(setting, directive, plan)?;
            check_releases(setting, directive, plan)?;
        }
    }
    match path[..] {
        [.., "rules", name] => check_rule(name, plan, servers),
        ["teaches" | "model"] => {
            Err(error!("`{key}` has no effect on a run", "`{key}` 对运行没有影响").with_help(
                text!(
                    "it only describes a file, so write it there",
                    "它只用来描述文件，请写在文件里"
                ),
            ))
        }
        ["network", "latency-zones", ..] if !has_zones(plan) => Err(error!(
            "`{key}` has no effect, because the scenario has no zones",
            "场景中没有可用区，所以 `{key}` 不起作用"
        )
        .with_help(text!(
            "add `--set zones=3`, or use `latency`",
            "请加上 `--set zones=3`，或改用 `latency`"
        ))),
        _ => check_overridden(setting, &path, file, plan),
    }
}

/// Checks that no later setting undoes this one. The same key may be repeated, and its last value
/// counts.
fn check_later(
    setting: &Setting,
    path: &[&str],
    later: &[Setting],
    file: &Table,
) -> Result<(), Error> {
    let key = &setting.key;
    for other in later.iter().filter(|other| other.key != *key) {
        let is_dropped = match path[0] {
            "step" | "breaks" => true,
            "end" => other.value != NO_FAULT,
            _ => false,
        };
        if other.key == FAULT && is_dropped && setting.value != OFF {
            return Err(error!(
                "`{key}` has no effect, because `fault` then replaces the steps and the end",
                "`fault` 随后会替换所有步骤和结束时间，所以 `{key}` 不起作用"
            )
            .with_help(text!(
                "to change a standard fault, name it first: `--set {other} --set {key}=...`",
                "要修改标准故障，请先指定它：`--set {other} --set {key}=...`"
            )));
        }
        if path_of(&other.key, file, Directives::Known).is_ok_and(|it| is_same_key(path, &it)) {
            let other = &other.key;
            return Err(error!(
                "`{key}` and `{other}` are the same setting",
                "`{key}` 和 `{other}` 是同一项设置"
            )
            .with_help(text!("give only one of them", "请只保留其中一个")));
        }
    }
    Ok(())
}

fn is_same_key(a: &[&str], b: &[&str]) -> bool {
    match (directive_at(a), directive_at(b)) {
        (Some(first), Some(second)) => {
            first.name == second.name && a[..a.len() - 1] == b[..b.len() - 1]
        }
        _ => a == b,
    }
}

/// Checks that the deployment has the part that reads a directive.
fn check_deployment(key: &str, directive: &str, plan: &Plan) -> Result<(), Error> {
    let is_cluster = has_cluster(plan);
    let needed = match directive {
        "cluster-enabled" => return Ok(()),
        "replica-priority" | "replica-announced" if !plan.has_sentinels() => Part::Sentinels,
        "databases" if is_cluster => Part::Standalone,
        "slot-migration-max-failover-repl-bytes" if !is_cluster => Part::Cluster,
        _ if directive.starts_with("cluster-") && !is_cluster => Part::Cluster,
        _ => return Ok(()),
    };
    Err(lacks(needed, key, directive, Part::of(is_cluster, plan.has_sentinels())))
}

fn has_cluster(plan: &Plan) -> bool {
    plan.nodes.iter().any(|node| node.conf.cluster_enabled)
}

fn has_zones(plan: &Plan) -> bool {
    let nodes = plan.nodes.iter().map(|node| &node.place);
    nodes.chain(plan.clients.iter().map(|client| &client.place)).any(|place| place.zone.is_some())
}

fn check_simulated(setting: &Setting, directive: &Directive, plan: &Plan) -> Result<(), Error> {
    let value = if setting.value == OFF { directive.default } else { &setting.value };
    if ignored_setting(directive.name, value).is_none() {
        return Ok(());
    }
    let is_only_value = ignored_setting(directive.name, directive.default).is_none();
    let name = if is_only_value { setting.to_string() } else { setting.key.clone() };
    let timeout = Part::of(has_cluster(plan), plan.has_sentinels()).timeout();
    let help = match (directive.name, timeout) {
        ("timeout" | "tcp-keepalive", Some(timeout)) => text!(
            "it closes idle connections. A failure is suspected after `{timeout}`, and a client \
             waits for `client.timeout`",
            "它用于关闭空闲连接。怀疑节点故障的时间是 `{timeout}`，客户端等待回复的时间是 `client.timeout`"
        ),
        _ => text!(
            "leave it out, or try it on real servers with `slotscope run --server PROGRAM`",
            "请去掉它，或用 `slotscope run --server PROGRAM` 在真实服务器上试验"
        ),
    };
    Err(error!("`{name}` is not simulated", "没有模拟 `{name}`").with_help(help))
}

/// Checks that some release of the run has the directive, and its value.
fn check_releases(setting: &Setting, directive: &Directive, plan: &Plan) -> Result<(), Error> {
    let mut versions = Vec::from_iter(plan.nodes.iter().map(|node| node.rules.version));
    for step in &plan.steps {
        if let Action::Upgrade { version, .. } = step.action {
            versions.push(version);
        }
    }
    versions.dedup();
    let works_in = |version: &Version| {
        strange_to(version.release(), directive.name).is_none()
            && has_value(version.release(), directive.name, &setting.value)
    };
    if versions.iter().any(works_in) {
        return Ok(());
    }
    let Some(&version) = versions.first() else { return Ok(()) };
    let has_directive = strange_to(version.release(), directive.name).is_none();
    let name = if has_directive { setting.to_string() } else { setting.key.clone() };
    let mut others = Vec::from_iter(Version::ALL.into_iter().filter(works_in));
    others.order_by_key(|other| other.release().valkey != version.release().valkey);
    Err(error!("{version} does not have `{name}`", "{version} 没有 `{name}`").with_optional_help(
        others.first().map(|other| {
            text!(
                "it needs another version, such as `--version {other}`",
                "它需要其他版本，例如 `--version {other}`"
            )
        }),
    ))
}

/// Returns false if a word of the value only exists in other releases.
fn has_value(release: Release, directive: &str, value: &str) -> bool {
    value.split(' ').all(|word| {
        let mut rows = NEW_VALUES.iter().filter(|row| row.directive == directive);
        let Some(new) = rows.clone().find(|row| row.value.eq_ignore_ascii_case(word)) else {
            return true;
        };
        rows.any(|row| row.substitute == new.substitute && release.has(row.since))
    })
}

fn check_rule(name: &str, plan: &Plan, servers: Servers) -> Result<(), Error> {
    if servers == Servers::Real {
        return Err(error!(
            "`{name}` is a rule of the simulator, and has no effect on real servers",
            "`{name}` 是模拟器的规则，对真实服务器不起作用"
        )
        .with_help(text!("leave out the rule, or --server", "请去掉这条规则，或去掉 --server")));
    }
    let Some(rule) = rule(name) else { return Ok(()) };
    let usual = Rules::default();
    let mut changed = usual.clone();
    changed.set(name, &rule.other_value(&usual))?;
    let present = Part::of(has_cluster(plan), plan.has_sentinels());
    if changed.cluster != usual.cluster && present != Part::Cluster {
        return Err(lacks(Part::Cluster, name, name, present));
    }
    if changed.sentinel != usual.sentinel && present != Part::Sentinels {
        return Err(lacks(Part::Sentinels, name, name, present));
    }
    Ok(())
}

/// Checks that a value for the whole deployment reaches a node, although `[[node]]` takes
/// precedence.
fn check_overridden(
    setting: &Setting,
    path: &[&str],
    file: &Table,
    plan: &Plan,
) -> Result<(), Error> {
    let Setting { key, value } = setting;
    let tables = || file.get("node").and_then(|nodes| nodes.as_array()).into_iter().flatten();
    let is_in_nodes = |name: &str| tables().any(|node| node.get(name).is_some());
    let help = match path {
        ["cluster" | "replication", "version"] if is_in_nodes("version") => {
            let wanted = Version::read(value).ok();
            if wanted.is_none() || plan.nodes.iter().any(|it| Some(it.rules.version) == wanted) {
                return Ok(());
            }
            text!("use `--version {value}`", "请改用 `--version {value}`")
        }
        ["cluster" | "replication", "config", name] if is_in_nodes("config") => {
            if reaches_a_server(path, value, plan) != Some(false) {
                return Ok(());
            }
            text!("use `node.config.{name}={value}`", "请改用 `node.config.{name}={value}`")
        }
        ["sentinel", "down-after-milliseconds"] if is_in_nodes("conf-lines") => {
            let sentinels = plan.nodes.iter().filter_map(|node| node.sentinel.as_deref());
            let mut monitors = sentinels.flat_map(|conf| &conf.masters);
            let wanted = setting.duration();
            if wanted.is_none()
                || monitors.any(|it| Some(Dur::ms(it.down_after_ms as u64)) == wanted)
            {
                return Ok(());
            }
            text!("remove it from their `conf-lines`", "请从它们的 `conf-lines` 中删除它")
        }
        _ => return Ok(()),
    };
    let key = if key == SUSPECT_AFTER { path[path.len() - 1] } else { key };
    Err(error!(
        "`{key}` has no effect, because each node has its own value in [[node]]",
        "每个节点在 [[node]] 中都有自己的取值，所以 `{key}` 不起作用"
    )
    .with_help(help))
}

/// Returns whether a server has this value of a directive. `None` if that cannot be told, as for
/// values that add to earlier ones.
fn reaches_a_server(path: &[&str], value: &str, plan: &Plan) -> Option<bool> {
    let Directive { name, kind, .. } = directive_at(path).filter(|it| !it.kind.takes_many())?;
    let text = kind.duration_to_number(value).ok()?;
    let mut alone = Config::default();
    alone.set(name, &[&text], params::Source::File).ok()?;
    let wanted = Some(alone.value(name)?);
    let mut servers = plan.nodes.iter().filter(|node| node.sentinel.is_none());
    Some(servers.any(|node| node.conf.value(name) == wanted))
}
