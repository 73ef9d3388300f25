//! The lines that the user typed in the console, with their output.

use super::steps;
use crate::base::{Id, Lang, Localized, SimTime, localized};
use crate::params::{ignored_in_command, without_effect};
use crate::redis::tools::cli::no_connection;
use crate::trace::{Event, Fact, HostId};
use crate::world::{plan::Action, timeline::Timeline};

const NO_ANSWER: Localized = localized("(no answer yet)", "（还没有回答）");
const STILL_RUNS: Localized = localized(
    "(still running: waiting for the server's reply)",
    "（还在运行：正在等待服务器回答）",
);

/// Returns the console transcript up to the current time. The flag marks lines that the user typed.
pub fn transcript(timeline: &Timeline, lang: Lang) -> Vec<(SimTime, bool, String)> {
    let mut out: Vec<(SimTime, bool, String)> = Vec::new();
    let now = timeline.now();
    let actions = timeline.actions().iter().filter(|(at, _)| *at <= now);
    for (at, action) in actions {
        out.push((*at, true, steps::line(action)));
        out.extend(refusal(timeline, *at, action, lang).map(|text| (*at, false, text)));
    }
    let mine = |t: SimTime| timeline.actions().iter().any(|(at, _)| *at == t);
    // The trace event for a command already includes the reply, even if it is still in flight. The
    // world's `replies` only lists those that have arrived.
    let replies = &timeline.world().replies;
    let answered = |e: &Event, reply: &str| {
        replies.iter().find(|r| r.0 >= e.at && r.1 == e.host && r.2 == reply).map(|r| r.0)
    };
    for e in timeline.record().iter().take_while(|e| e.at <= now) {
        match &e.fact {
            Fact::Command { reply, .. } if mine(e.at) => match answered(e, reply) {
                None => out.push((e.at, false, NO_ANSWER.get(lang).into())),
                Some(at) => {
                    out.extend(reply.lines().map(|l| (e.at, false, l.to_string())));
                    // redis: redis-cli prints how long a reply took if it was half a second or
                    // more.
                    let took = at.since(e.at).0 / 10_000;
                    let slow = (took >= 50).then(|| format!("({}.{:02}s)", took / 100, took % 100));
                    out.extend(slow.map(|text| (e.at, false, text)));
                }
            },
            Fact::Printed { text, .. } => out.push((e.at, false, text.to_string())),
            _ => {}
        }
    }
    for (at, action) in timeline.actions().iter().filter(|(at, _)| *at <= now) {
        if let Some((command, ignored)) = action.request().and_then(ignored_in_command) {
            let note = without_effect(command, &ignored, &mut Vec::new());
            out.extend(note.map(|note| (*at, false, format!("({note})"))));
        }
    }
    out.extend(hanging(timeline).map(|at| (at, false, STILL_RUNS.get(lang).into())));
    out.sort_by_key(|(at, mine, _)| (*at, !mine));
    out
}

/// For each user-started redis-cli that is still running, returns the time of its last event.
fn hanging(timeline: &Timeline) -> impl Iterator<Item = SimTime> {
    let past = &timeline.record()[..timeline.record().partition_point(|e| e.at <= timeline.now())];
    let tools = past.iter().enumerate().filter(|(_, e)| matches!(e.fact, Fact::ToolStarted { .. }));
    tools.filter_map(move |(i, begun)| {
        let of_tool = || past[i..].iter().rev().filter(|e| e.host == begun.host);
        let ended = of_tool().any(|e| matches!(e.fact, Fact::ToolEnded { .. }));
        let mine = timeline.actions().iter().any(|(at, _)| *at == begun.at);
        of_tool().next().filter(|_| mine && !ended).map(|e| e.at)
    })
}

/// Returns the console's text for a command to a node that was down: redis-cli's "Connection
/// refused", or "(no answer yet)" if the node's machine had crashed. `None` if the node received
/// the command.
fn refusal(timeline: &Timeline, at: SimTime, action: &Action, lang: Lang) -> Option<String> {
    let Action::Command { node, .. } = action else { return None };
    let i = timeline.world().plan.nodes.iter().position(|n| n.name == *node)?;
    let past = &timeline.record()[..timeline.record().partition_point(|e| e.at <= at)];
    let mut of_node = past.iter().rev().filter(|e| e.host == HostId::new(i));
    if of_node.clone().any(|e| e.at == at && matches!(e.fact, Fact::Command { .. })) {
        return None;
    }
    let last = of_node.find(|e| matches!(e.fact, Fact::Crashed | Fact::Started { .. }));
    if last.is_some_and(|e| e.fact == Fact::Crashed) {
        return Some(NO_ANSWER.get(lang).into());
    }
    Some(no_connection(timeline.world().plan.nodes[i].addr(), "Connection refused"))
}
