//! The scripts of a lesson with the replies that they get in the simulator, so that Python can run
//! them and confirm that they do what the lesson lists.

use serde_json::{Value as Json, json};

use super::exam::replay;
use super::staging::{Bug, ScriptLine};
use crate::Scenario;
use engine::base::SimTime;
use engine::check::running_nodes;
use engine::resp::Value;
use engine::trace::{Fact, HostId};
use engine::world::{World, plan::Action};
use slot::SlotSet;

/// Returns an object for each version of each script: its `name`, its `code`, the lines of `does`,
/// the `replies` to them, and the `owners` of the slots. A reply has a `value` or an `error`, or is
/// null if there is none.
pub fn with_replies(scenario: &Scenario) -> Vec<Json> {
    let mut all = Vec::new();
    for (i, bug) in scenario.lesson.iter().flat_map(|lesson| &lesson.bugs).enumerate() {
        let (at_start, _) =
            replay(&bug.variants[Bug::ORIGINAL].plan(&scenario.plan), scenario.seed, &[], bug.at);
        let owners = owners(&at_start);
        for (version, variant) in bug.variants.iter().enumerate() {
            let (world, _) = replay(&variant.plan(&scenario.plan), scenario.seed, &[], bug.end);
            let mut name = format!("{}, bug {}", scenario.name, i + 1);
            if version != Bug::ORIGINAL {
                name += &format!(", fix {version}");
            }
            let does: Vec<&String> = variant.does.iter().map(|line| &line.text).collect();
            let replies: Vec<Json> = variant.does.iter().map(|line| reply(&world, line)).collect();
            let code = bug.code(variant).cloned().collect::<Vec<_>>().join("\n");
            all.push(json!({
                "name": name, "code": code, "does": does, "replies": replies, "owners": owners
            }));
        }
    }
    all
}

/// Returns the first slot, the last slot and the name of each range that a running master claims.
fn owners(world: &World) -> Vec<Json> {
    let mut all = Vec::new();
    for (host, _) in running_nodes(world).filter(|(_, bus)| bus.me().is_master()) {
        for range in world.claimed(host).map(SlotSet::ranges).unwrap_or_default() {
            all.push(json!([range.start(), range.end(), world.names.host_name(host)]));
        }
    }
    all
}

fn reply(world: &World, line: &ScriptLine) -> Json {
    let at = world.formed_at.unwrap_or_default() + line.at;
    match &line.actions[..] {
        [Action::RedisCli { .. }] => json!({"value": tool_output(world, at)}),
        [Action::Command { node, .. }] => {
            world.host(node).map_or(Json::Null, |host| command_reply(world, at, host))
        }
        _ => Json::Null,
    }
}

/// Returns what the redis-cli that started at this time has printed.
fn tool_output(world: &World, at: SimTime) -> String {
    let mut lines = Vec::new();
    for event in world.trace.events.iter().filter(|e| e.at >= at) {
        match &event.fact {
            Fact::Printed { text, .. } => lines.push(text.to_string()),
            Fact::ToolEnded { .. } => break,
            _ => {}
        }
    }
    lines.join("\n")
}

fn command_reply(world: &World, at: SimTime, host: HostId) -> Json {
    // If the node did not get this command, its next reply belongs to a later one.
    let mut events = world.trace.events.iter();
    if !events.any(|e| e.at == at && e.host == host && matches!(e.fact, Fact::Command { .. })) {
        return Json::Null;
    }
    match world.replies.iter().find(|(time, from, ..)| *time >= at && *from == host) {
        None => Json::Null,
        Some((.., Value::Error(error))) => json!({"error": error}),
        Some((.., value)) => json!({"value": to_json(value)}),
    }
}

/// Converts a reply as a client library does over RESP2.
fn to_json(value: &Value) -> Json {
    match value {
        Value::Nil | Value::NilArray => Json::Null,
        Value::Int(n) => json!(n),
        Value::Bool(yes) => json!(u8::from(*yes)),
        Value::Status(text) => json!(text),
        Value::Error(text) | Value::Double(text) => json!(text),
        Value::Bulk(text) | Value::Verbatim { text, .. } => json!(String::from_utf8_lossy(text)),
        Value::Array(all) | Value::Set(all) | Value::Push(all) => all.iter().map(to_json).collect(),
        Value::Map(pairs) => pairs.iter().flat_map(|(k, v)| [to_json(k), to_json(v)]).collect(),
    }
}
