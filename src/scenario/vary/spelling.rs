//! The right spelling of a value that is a list, or that lacks its unit.

use toml::Table;

use super::keys::{directive_at, path_of};
use super::{Setting, time_unit};
use crate::Directives;
use engine::base::{Dur, Error, error, text, tr};
use engine::params::{Kind, Number, Unit};
use engine::redis::rules::Version;
use support::shell_quote;

/// A timeout of up to this many milliseconds is most likely meant in seconds.
const MAX_SECONDS: u64 = 60;
/// A size of up to this many bytes is most likely meant in larger units.
const MAX_MEGABYTES: u64 = 1024;
/// The units with which a number is tried.
const UNITS: [&str; 4] = ["s", "ms", "%", "Mbit"];

/// Refuses a number that is valid without a unit, but was hardly meant in the usual one.
pub(super) fn check_unit(setting: &Setting, file: &Table) -> Result<(), Error> {
    let Ok(path) = &path_of(&setting.key, file, Directives::Known) else { return Ok(()) };
    let Ok(number @ 1..) = setting.value.parse::<u64>() else { return Ok(()) };
    let name = path.last().copied().unwrap_or_default();
    let is_timeout = time_unit(path) == Some(Dur::ms(1))
        && (name.ends_with("timeout") || name == "down-after-milliseconds");
    let is_size = match directive_at(path) {
        Some(directive) => {
            matches!(directive.kind, Kind::Number(Number { unit: Unit::Bytes, .. }))
                && !name.ends_with("bytes")
        }
        None => matches!(
            path[..],
            ["data", "size" | "dump-rate" | "transfer-rate" | "load-rate"]
                | ["client", .., "throughput"]
        ),
    };
    let units: &[&str] = if is_timeout && number <= MAX_SECONDS {
        &["s", "ms"]
    } else if is_size && number <= MAX_MEGABYTES {
        &["mb", "gb", "b"]
    } else {
        return Ok(());
    };
    Err(lacks_unit(setting, units))
}

/// Returns an error with the right spelling of a setting that does not work, if one is found.
/// `works` tells whether the scenario can be read with other settings in its place.
pub(super) fn correction(setting: &Setting, works: &dyn Fn(&[Setting]) -> bool) -> Option<Error> {
    let Setting { key, value } = setting;
    let works_as = |value: String| works(&[Setting { key: key.clone(), value }]);
    let is_range = value.starts_with(|c: char| c.is_ascii_digit()) && value.contains("..");
    let is_number = !is_range && value.split('.').all(|part| part.parse::<u64>().is_ok());
    let items = value.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(value);
    let is_list = items.contains([',', '，']) && !items.contains(['[', '{']);
    if !(is_number || is_range || is_list) || works_as(value.clone()) {
        return None;
    }
    if is_number && key.ends_with("version") {
        return series_of(setting);
    }
    if is_number {
        // A key that takes any text would take any unit.
        let units = Vec::from_iter(UNITS.into_iter().filter(|it| works_as(format!("{value}{it}"))));
        return (!units.is_empty() && units.len() < UNITS.len())
            .then(|| lacks_unit(setting, &units));
    }

    let parts = items.split([',', '，']).map(|part| part.trim().trim_matches(['"', '\'']));
    let parts = Vec::from_iter(parts);
    let as_list = |parts: &[&str]| toml::Value::from(parts.to_vec()).to_string();
    // A list in brackets may be right for the key, and fail for another reason.
    if items != value && (!works_as(parts[0].into()) || works_as(as_list(&parts[..1]))) {
        return None;
    }
    if let Some(settings) = several_settings(key, &parts).filter(|settings| works(settings)) {
        let options = Vec::from_iter(settings.iter().map(|it| format!("--set {it}"))).join(" ");
        let error = error!("`{setting}` has several settings", "`{setting}` 中有多项设置");
        return Some(error.with_help(text!("write `{options}`", "请写成 `{options}`")));
    }
    let list = as_list(&parts);
    let error = error!("`{setting}` has several values", "`{setting}` 中有多个取值");
    if is_list && works_as(list.clone()) {
        let option = shell_quote(&format!("{key}={list}")).to_string();
        return Some(
            error
                .with_help(text!("write a list: `--set {option}`", "请写成列表：`--set {option}`")),
        );
    }
    // A comma may also be part of a number, as in `1,5ms` and `5,000`.
    if is_list && !parts.iter().all(|part| *part != "000" && works_as(part.to_string())) {
        return None;
    }
    let values = parts.join(",");
    Some(error.with_help(text!(
        "--set takes one. To compare them, give `slotscope lab` the option `--sweep {key}={values}`",
        "--set 只接受一个取值。要比较它们，请在 `slotscope lab` 中使用 `--sweep {key}={values}`"
    )))
}

/// Reads `masters=5,replicas=2`, whose first value is `5`.
fn several_settings(key: &str, parts: &[&str]) -> Option<Vec<Setting>> {
    let [value, others @ ..] = parts else { return None };
    let mut settings = vec![Setting { key: key.into(), value: value.to_string() }];
    for other in others {
        settings.push(other.parse().ok()?);
    }
    (settings.len() > 1).then_some(settings)
}

fn series_of(Setting { key, value }: &Setting) -> Option<Error> {
    let mut names = Vec::from_iter(Version::ALL.map(Version::name));
    names.retain(|name| {
        name.ends_with(&format!("-{value}")) || name.contains(&format!("-{value}."))
    });
    if names.is_empty() {
        return None;
    }
    let error = error!("`{key}={value}` names no server", "`{key}={value}` 没有指明服务器");
    Some(error.with_help(text!("write {}", "请写成 {}", alternatives(&names))))
}

fn lacks_unit(setting: &Setting, units: &[&str]) -> Error {
    let spellings = Vec::from_iter(units.iter().map(|unit| format!("{}{unit}", setting.value)));
    error!("`{setting}` has no unit", "`{setting}` 缺少单位").with_help(text!(
        "write {}",
        "请写成 {}",
        alternatives(&spellings)
    ))
}

fn alternatives(words: &[String]) -> String {
    let mut quoted = Vec::from_iter(words.iter().map(|word| format!("`{word}`")));
    let last = quoted.pop().unwrap_or_default();
    if quoted.is_empty() {
        return last;
    }
    tr!("{} or {last}", "{} 或 {last}", quoted.join(&tr!(", ", "、")))
}
