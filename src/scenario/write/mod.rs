//! Writes a scenario as TOML, the inverse of [`super::parse`].
//!
//! The contents of redis.conf files are written as `config`.

mod clients;
mod compare;
mod deploy;
mod environment;
mod expect;
mod node;
mod places;
mod sentinel;
mod steps;

use std::fmt::Write as _;
use std::path::Path;

pub(super) use expect::expectation;
pub(super) use steps::{action_key, action_step, expectation_step};
pub use steps::{action_step_text, command_line, step_text};

use self::compare::first_difference;
use super::{Directives, Scenario, Source, lower, lower::EPOCH_US};
use engine::base::Error;
use engine::base::error;
use engine::base::{Dur, Lang, tr};
use engine::world::plan::Plan;

/// Serialises a scenario to TOML. For a lesson, only the title and explanations are written, not
/// its other text.
///
/// # Errors
/// Fails if part of the scenario cannot be expressed in a file, such as a client that replays a
/// recorded session.
pub fn write(scenario: &Scenario) -> Result<String, Error> {
    let mut out = String::new();
    write_top_level_keys(&mut out, scenario);
    deploy::write(&mut out, &scenario.plan)?;
    for client in &scenario.plan.clients {
        clients::write(&mut out, &scenario.plan, client)?;
    }
    if let Some(oracle) = &scenario.oracle {
        out.push_str("\n[oracle]\n");
        put(&mut out, "scenario", quoted(&oracle.scenario));
        put_if(&mut out, !oracle.variants.is_empty(), "variants", list(&oracle.variants));
    }
    steps::write(&mut out, scenario);
    let source = Source::new(&scenario.name, out.clone(), Path::new(""));
    let again = lower::scenario(&source, Directives::of(&scenario.plan))
        .map_err(|e| tr!("cannot be written: {e}", "无法写成场景文件：{e}"))?;
    match first_difference(scenario, &again) {
        None => Ok(out),
        Some(what) => Err(error!(
            "cannot be written: a scenario file cannot express {what}",
            "无法写成场景文件：它无法表达 `{what}`"
        )),
    }
}

/// Returns whether two scenarios have the same deployment, clients and steps.
pub fn have_same_plan(a: &Scenario, b: &Scenario) -> bool {
    first_difference(a, &Scenario { plan: b.plan.clone(), ..a.clone() }).is_none()
}

fn write_top_level_keys(out: &mut String, scenario: &Scenario) {
    let plan = &scenario.plan;
    put(out, "title", translatable(plan, &scenario.title));
    put_if(out, !scenario.teaches.is_empty(), "teaches", list(&scenario.teaches));
    put(out, "seed", scenario.seed);
    put_some(out, "model", scenario.model);
    put(out, "end", time(scenario.script.end));
    let breaks: Vec<String> = scenario.script.breaks.iter().map(|i| i.name.to_string()).collect();
    put_if(out, !breaks.is_empty(), "breaks", list(&breaks));
    put_if(out, plan.epoch_us != EPOCH_US, "unix-time", plan.epoch_us / 1_000_000);
    put_if(out, !plan.host.machine.shortcuts, "shortcuts", false);
    put_if(out, plan.forms_like_real, "begin-like-real", true);
}

fn put(out: &mut String, key: &str, value: impl std::fmt::Display) {
    let _ = writeln!(out, "{key} = {value}");
}

/// Writes a key if it has a value.
fn put_some(out: &mut String, key: &str, value: Option<impl std::fmt::Display>) {
    if let Some(value) = value {
        put(out, key, value);
    }
}

/// Writes a key only if `needed` is true.
fn put_if(out: &mut String, needed: bool, key: &str, value: impl std::fmt::Display) {
    if needed {
        put(out, key, value);
    }
}

/// Formats a TOML string.
pub(super) fn quoted(text: &str) -> String {
    let mut out = String::from('"');
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            c if c.is_control() => out += &format!("\\u{:04X}", u32::from(c)),
            c => out.push(c),
        }
    }
    out + "\""
}

/// Formats the value of a directive. Only numbers need no quotes.
pub(super) fn directive_value(value: &str) -> String {
    match value.parse::<i64>() {
        Ok(number) if number.to_string() == value => value.into(),
        _ => quoted(value),
    }
}

/// Formats one of the plan's strings, with its translation if there is one.
fn translatable(plan: &Plan, text: &str) -> String {
    match Lang::Zh.scope(|| plan.localized_text(text)) {
        zh if zh == text => quoted(text),
        zh => table(&[("en", Some(quoted(text))), ("zh", Some(quoted(zh)))]),
    }
}

pub(super) fn list(words: &[String]) -> String {
    format!("[{}]", words.iter().map(|w| quoted(w)).collect::<Vec<_>>().join(", "))
}

/// Formats a single word as a string, and several as a list.
fn words(words: &[String]) -> String {
    match words {
        [one] => quoted(one),
        more => list(more),
    }
}

pub(super) fn time(d: Dur) -> String {
    quoted(&d.to_string())
}

/// Formats a signed duration given in microseconds.
pub(crate) fn signed(us: i64) -> String {
    format!("{}{}", if us < 0 { "-" } else { "" }, Dur(us.unsigned_abs()))
}

/// Formats an inline table. Leaves out keys whose value is `None`.
fn table(pairs: &[(&str, Option<String>)]) -> String {
    let there: Vec<String> =
        pairs.iter().filter_map(|(k, v)| Some(format!("{k} = {}", v.as_ref()?))).collect();
    format!("{{ {} }}", there.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_the_wall_clock() {
        let text = r#"
title = "t"
unix-time = 1700000000
[cluster]
form = "nodes.conf"
"#;
        let scenario = crate::parse("t", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        assert!(write(&scenario).expect("can be written").contains("\nunix-time = 1700000000\n"));
    }
}
