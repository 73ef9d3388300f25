//! Turns the steps of a scenario into shell commands.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::{one_line, port_of, sleep_command};
use crate::hunt::report::in_words;
use crate::servers::loopback::is_talk;
use engine::base::Dur;
use engine::trace::{Event, Fact, sentinel::Kind};
use engine::world::World;
use engine::world::plan::{Action, Plan, Step};
use scenario::step_text;
use support::shell_quote;

pub(super) struct ScriptSteps<'a> {
    plan: &'a Plan,
    /// The ports of the servers that are paused after the steps so far.
    paused: BTreeSet<u16>,
    pub code: String,
    /// Describes the steps that have no equivalent.
    pub left_out: Vec<String>,
}

/// The shell code of one step.
struct ShellStep {
    wait: String,
    command: String,
}

impl<'a> ScriptSteps<'a> {
    /// Translates all steps, and waits until `end`. `w` is the simulated run.
    pub fn of(plan: &'a Plan, w: &World, end: Dur) -> Self {
        let mut steps = ScriptSteps {
            plan,
            paused: BTreeSet::new(),
            code: String::new(),
            left_out: Vec::new(),
        };
        let mut now = Dur::ZERO;
        for step @ Step { trigger, .. } in plan.steps.iter().filter(|step| !is_talk(&step.action)) {
            if trigger.is_some() {
                steps.left_out.push(one_line(&step_text(plan, &step.action, trigger.as_ref())));
                continue;
            }
            let shown = format!("{}: {}", step.at, one_line(&in_words(plan, &step.action)));
            let Some(ShellStep { wait, command }) = steps.translate(step, now, w) else {
                steps.left_out.push(shown);
                continue;
            };
            let _ = writeln!(steps.code, "{wait}# {shown}\n{command}");
            now = now.max(step.at);
        }
        steps.code += &sleep_command(end.saturating_sub(now));
        steps
    }

    /// `previous` is the time of the previous step.
    fn translate(&mut self, step: &Step, previous: Dur, w: &World) -> Option<ShellStep> {
        if let Some(for_leader) = self.command_for_leader(step, previous, w) {
            return Some(for_leader);
        }
        let command = self.command(&step.action)?;
        Some(ShellStep { wait: sleep_command(step.at.saturating_sub(previous)), command })
    }

    /// Handles a command sent to the sentinel that is leading the first failover in the simulated
    /// run `w`. Real sentinels may elect a different leader at a different time, so the script
    /// waits for the same log line and targets whichever sentinel logged it.
    fn command_for_leader(&self, step: &Step, previous: Dur, w: &World) -> Option<ShellStep> {
        let Action::Command { node, words } = &step.action else { return None };
        let formed = w.formed_at?;
        let at = formed + step.at;
        let reached = |kind| Some((kind, first_event(w, kind).filter(|event| event.at <= at)?));
        let (kind, event) = reached(Kind::Promoted).or_else(|| reached(Kind::Elected))?;
        let is_leading = reached(Kind::End).is_none() && w.host(node) == Some(event.host);
        if !is_leading || event.at <= formed + previous {
            return None;
        }
        let wait = format!(
            "# Wait for the leader of the failover, which may be any sentinel.\nlogged '[+]{}' \
             '*'\n",
            kind.name().trim_start_matches('+')
        );
        let wait = wait + &sleep_command(Dur::ms(at.since(event.at).0 / 1000));
        Some(ShellStep { wait, command: format!("ask \"$who\" {}", self.words(words)) })
    }

    /// Returns the shell command for an action, or `None` if it has no equivalent.
    fn command(&mut self, action: &Action) -> Option<String> {
        let empty =
            |port: u16, wipe: &bool| if *wipe { format!("empty {port}; ") } else { String::new() };
        Some(match action {
            Action::Kill { node } | Action::Crash { node } => {
                format!("stop {}", port_of(self.plan, node)?)
            }
            Action::Start { node, wipe } => {
                let port = port_of(self.plan, node)?;
                format!("{}start {port}", empty(port, wipe))
            }
            Action::Restart { node, wipe } => {
                let port = port_of(self.plan, node)?;
                format!("stop {port}; {}start {port}", empty(port, wipe))
            }
            Action::Terminate { node } => format!("signal TERM {}", port_of(self.plan, node)?),
            Action::Pause { node } => {
                let port = port_of(self.plan, node)?;
                self.paused.insert(port);
                format!("signal STOP {port}")
            }
            Action::Resume { node } => {
                let port = port_of(self.plan, node)?;
                self.paused.remove(&port);
                format!("signal CONT {port}")
            }
            Action::Busy { node, time } => {
                let port = port_of(self.plan, node)?;
                format!("signal STOP {port}; (sleep {}; signal CONT {port}) &", time.0 as f64 / 1e6)
            }
            Action::Command { node, words } => {
                let port = port_of(self.plan, node)?;
                // A paused server does not reply until SIGCONT, so its commands run in the
                // background. The sleep keeps them in order.
                let later = if self.paused.contains(&port) { " &\nsleep 0.1" } else { "" };
                format!("ask {port} {}{later}", self.words(words))
            }
            Action::RedisCli { words, answers } if answers.is_empty() => {
                format!("\"$cli\" {}", self.words(words))
            }
            _ => return None,
        })
    }

    fn words(&self, words: &[String]) -> String {
        Vec::from_iter(words.iter().map(|word| self.word(word))).join(" ")
    }

    /// Quotes a word for the shell. A placeholder such as `{n3.id}` becomes the node's cluster id.
    fn word(&self, word: &str) -> String {
        let quoted = |part: &str| {
            if part.is_empty() { String::new() } else { shell_quote(part).into_owned() }
        };
        for node in &self.plan.nodes {
            if let Some((before, after)) = word.split_once(&format!("{{{}.id}}", node.name)) {
                let port = node.conf.port;
                return format!("{}\"$(node_id {port})\"{}", quoted(before), quoted(after));
            }
        }
        shell_quote(word).into_owned()
    }
}

/// Returns the first event of this kind on any sentinel.
fn first_event(w: &World, kind: Kind) -> Option<&Event> {
    w.trace.events.iter().find(|it| matches!(&it.fact, Fact::Sentinel(e) if e.event == kind))
}
