//! Writes the steps in chronological order: actions, captions, questions and expectations.

use toml::Table;

use super::super::Scenario;
use super::expect::{expectation, pattern};
use super::{list, put, put_if, put_some, quoted, signed, table, time, translatable, words};
use engine::base::Dur;
use engine::check::Expect;
use engine::world::plan::Step;
use engine::world::plan::{Action, Plan};
use engine::world::routine::{ReadinessProbe, Rolling, Routine, SEPARATOR, Schedule};
use engine::world::trigger::Trigger;
use support::Order as _;

pub(super) fn write(out: &mut String, scenario: &Scenario) {
    let mut times: Vec<Dur> = scenario.plan.steps.iter().map(|step| step.at).collect();
    times.extend(scenario.script.expectations.iter().map(|e| e.at));
    times.extend(scenario.questions.iter().map(|q| q.at));
    times.sort();
    times.dedup();
    let mut steps = Vec::from_iter(&scenario.plan.steps);
    steps.order_by_key(|it| it.at);
    let mut steps = steps.into_iter().peekable();
    for at in times {
        while let Some(first) = steps.next_if(|it| it.at == at) {
            begin_table(out, at);
            put_some(out, "after", first.trigger.as_ref().map(after));
            step_keys(out, &scenario.plan, first);
            if let Some(action) = steps.next_if(|next| is_caption_of(first, next)) {
                step_keys(out, &scenario.plan, action);
            }
        }
        for e in scenario.script.expectations.iter().filter(|e| e.at == at) {
            begin_table(out, at);
            expectation_key(out, &e.expect);
        }
        for q in scenario.questions.iter().filter(|q| q.at == at) {
            begin_table(out, at);
            put(out, "ask.question", translatable(&scenario.plan, &q.question));
            put(out, "ask.answer", translatable(&scenario.plan, &q.answer));
            put_if(out, !q.choices.is_empty(), "ask.choices", list(&q.choices));
        }
    }
}

/// Formats an action as a step, preceded by a blank line.
pub fn action_step_text(plan: &Plan, at: Dur, action: &Action) -> String {
    let mut out = String::new();
    begin_table(&mut out, at);
    step_keys(&mut out, plan, &Step::new(at, action.clone()));
    out
}

pub(crate) fn action_step(plan: &Plan, at: Dur, action: &Action) -> Table {
    step_table(at, |out| step_keys(out, plan, &Step::new(at, action.clone())))
}

pub(crate) fn expectation_step(at: Dur, expect: &Expect) -> Table {
    step_table(at, |out| expectation_key(out, expect))
}

fn step_table(at: Dur, write_keys: impl FnOnce(&mut String)) -> Table {
    let mut out = String::new();
    put(&mut out, "at", time(at));
    write_keys(&mut out);
    out.parse().expect("our own steps are TOML")
}

fn expectation_key(out: &mut String, expect: &Expect) {
    let (key, value) = expectation(expect);
    put(out, &format!("expect.{key}"), value);
}

fn begin_table(out: &mut String, at: Dur) {
    *out += &format!("\n[[step]]\nat = {}\n", time(at));
}

fn is_caption(action: &Action) -> bool {
    matches!(action, Action::Say { .. })
}

/// Returns whether two steps are a caption and an action that can share a table.
fn is_caption_of(first: &Step, next: &Step) -> bool {
    let are_together = first.at == next.at && first.trigger == next.trigger;
    are_together && is_caption(&first.action) && !is_caption(&next.action)
}

fn step_keys(out: &mut String, plan: &Plan, step: &Step) {
    let action = &step.action;
    match step.routine {
        Some(Routine::Rolling(rolling)) => rolling_restart(out, rolling, action),
        Some(Routine::Fault(schedule)) => fault(out, plan, schedule, action),
        None if is_caption(action) => *out += &format!("{}\n", action_text(plan, action)),
        None => *out += &format!("do.{}\n", action_text(plan, action)),
    }
}

fn fault(out: &mut String, plan: &Plan, schedule: Schedule, template: &Action) {
    *out += &format!("do.{}\n", action_text(plan, template));
    put_some(out, "for", schedule.lasts.map(time));
    let (least, most) = schedule.every;
    put_if(out, least > Dur::ZERO, "times", schedule.times);
    put_if(out, least > Dur::ZERO, "every", quoted(&format!("{least}..{most}")));
}

fn rolling_restart(out: &mut String, rolling: Rolling, template: &Action) {
    let word_if = |is_set: bool, word: &str| is_set.then(|| quoted(word));
    let version = match template {
        Action::Upgrade { version, .. } => Some(quoted(&version.name())),
        _ => None,
    };
    let probe = match rolling.probe {
        ReadinessProbe::InSync => None,
        ReadinessProbe::Ping => Some("ping"),
        ReadinessProbe::ClusterOk => Some("cluster-ok"),
    };
    let keys = [
        ("nodes", template.node().map(nodes)),
        ("handover", Some(rolling.hands_over.to_string())),
        ("hold-writes", rolling.holds_writes.map(time)),
        ("grace", rolling.grace.map(time)),
        ("signal", word_if(rolling.kills, "kill")),
        ("down", Some(time(rolling.down))),
        ("ip", word_if(rolling.changes_address, "new")),
        ("disk", word_if(template.wipes_disk(), "empty")),
        ("version", version),
        ("ready", probe.map(quoted)),
        ("pause", Some(time(rolling.pause))),
        ("patience", Some(time(rolling.patience))),
    ];
    put(out, "do.rolling-restart", table(&keys));
}

/// Formats the node of an action, or the several of a template.
fn nodes(node: &str) -> String {
    words(&Vec::from_iter(node.split(SEPARATOR).map(String::from)))
}

/// Formats an action in scenario syntax, such as `kill = "n1"`.
fn action_text(plan: &Plan, action: &Action) -> String {
    format!("{} = {}", action_key(action), action_value(plan, action))
}

fn after(trigger: &Trigger) -> String {
    let by = ("by", (trigger.by > Dur::ZERO).then(|| time(trigger.by)));
    table(&[&pattern(&trigger.event)[..], &[by]].concat())
}

/// Formats a step's action and trigger, such as `kill = "n4", after = { what = "promoted" }`.
pub fn step_text(plan: &Plan, action: &Action, trigger: Option<&Trigger>) -> String {
    action_text(plan, action)
        + &trigger.map_or_else(String::new, |t| format!(", after = {}", after(t)))
}

/// Returns the TOML key for an action.
pub(crate) fn action_key(action: &Action) -> &'static str {
    match action {
        Action::Kill { .. } => "kill",
        Action::Start { wipe: false, .. } => "start",
        Action::Start { wipe: true, .. } => "start-empty",
        Action::Terminate { .. } => "stop",
        Action::Crash { .. } => "power-loss",
        Action::Pause { .. } => "pause",
        Action::Resume { .. } => "resume",
        Action::Cut { .. } => "cut",
        Action::Heal { .. } => "heal",
        Action::Slow { .. } => "slow",
        Action::ClockJump { .. } => "clock-jump",
        Action::Command { .. } => "command",
        Action::RedisCli { .. } => "redis-cli",
        Action::Busy { .. } => "busy",
        Action::DiskFull { full: true, .. } => "fill-disk",
        Action::DiskFull { full: false, .. } => "free-disk",
        Action::SlowDisk { .. } => "slow-disk",
        Action::Error { .. } => "error",
        Action::Restart { .. } | Action::Move { .. } | Action::Upgrade { .. } => "restart",
        Action::Remove { .. } => "remove",
        Action::Copy { .. } => "copy",
        Action::Say { .. } => "say",
    }
}

/// Formats an inline table whose first key is `node`.
pub(super) fn node_table(node: &str, rest: &[(&str, Option<String>)]) -> String {
    table(&[&[("node", Some(nodes(node)))], rest].concat())
}

fn action_value(plan: &Plan, action: &Action) -> String {
    let disk = |wipe: bool| ("disk", wipe.then(|| quoted("empty")));
    let between = |from: &[String], to: &[String], last| {
        table(&[("from", Some(words(from))), ("to", other_group(plan, from, to)), last])
    };
    match action {
        Action::Kill { node }
        | Action::Start { node, .. }
        | Action::Terminate { node }
        | Action::Crash { node }
        | Action::Pause { node }
        | Action::Resume { node }
        | Action::DiskFull { node, .. } => nodes(node),
        Action::Cut { from, to, both } => {
            between(from, to, ("one-way", (!both).then(|| "true".into())))
        }
        Action::Heal { from, .. } if from.is_empty() => quoted("all"),
        Action::Heal { from, .. } => words(from),
        Action::Slow { from, to, extra } => between(from, to, ("extra", Some(time(*extra)))),
        Action::ClockJump { node, by_us } => {
            node_table(node, &[("by", Some(quoted(&signed(*by_us))))])
        }
        Action::Command { node, words } => {
            node_table(node, &[("run", Some(quoted(&command_line(words))))])
        }
        Action::RedisCli { words, answers } => table(&[
            ("run", Some(quoted(&command_line(words)))),
            ("answers", (!answers.is_empty()).then(|| list(answers))),
        ]),
        Action::Busy { node, time: t } => node_table(node, &[("time", Some(time(*t)))]),
        Action::SlowDisk { node, extra } => node_table(node, &[("extra", Some(time(*extra)))]),
        Action::Error { node, command, error } => node_table(
            node,
            &[("command", Some(quoted(command))), ("with", error.as_deref().map(quoted))],
        ),
        Action::Restart { node, wipe } => node_table(node, &[disk(*wipe)]),
        Action::Move { node, ip, wipe } => {
            node_table(node, &[("ip", Some(quoted(&(*ip).to_string()))), disk(*wipe)])
        }
        Action::Upgrade { node, version, wipe } => {
            node_table(node, &[("version", Some(quoted(&version.name()))), disk(*wipe)])
        }
        Action::Remove { file } => quoted(file),
        Action::Copy { from, to } => {
            table(&[("from", Some(quoted(from))), ("to", Some(quoted(to)))])
        }
        Action::Say { text } => translatable(plan, text),
    }
}

/// Formats the `to` group, or returns `None` if it contains exactly the nodes and clients that are
/// not in `from`.
fn other_group(plan: &Plan, from: &[String], to: &[String]) -> Option<String> {
    let all = plan.nodes.iter().map(|n| &n.name).chain(plan.clients.iter().map(|c| &c.name));
    let others = all.filter(|name| !from.contains(name));
    (!to.is_empty() && !others.eq(to.iter())).then(|| words(to))
}

/// Joins words into a command line that round-trips through [`engine::resp::split_args`].
pub fn command_line(words: &[String]) -> String {
    let plain = |w: &str| {
        !w.is_empty()
            && !crate::console::shell_line::is_shell_syntax(w)
            && w.bytes().all(|b| b.is_ascii_graphic() && !matches!(b, b'"' | b'\'' | b'\\'))
    };
    let quote = |w: &String| if plain(w) { w.clone() } else { engine::resp::quote(w.as_bytes()) };
    words.iter().map(quote).collect::<Vec<_>>().join(" ")
}
