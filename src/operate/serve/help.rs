//! The names and descriptions of the control commands.

use super::text;
use engine::resp::Value;
use scenario::VERBS;

/// A command that only `slotscope serve` has. All others are shared with the player's console.
struct ServeCommand {
    name: &'static str,
    arguments: &'static str,
    about: &'static str,
}

const SERVE_COMMANDS: [ServeCommand; 10] = [
    ServeCommand {
        name: "nodes",
        arguments: "[table]",
        about: "list each node's name, address, role and state; `table` puts them on one line",
    },
    ServeCommand {
        name: "time",
        arguments: "",
        about: "simulated seconds since the deployment was formed",
    },
    ServeCommand {
        name: "step",
        arguments: "TIME",
        about: "advance simulated time as fast as possible, and reply when done",
    },
    ServeCommand {
        name: "master-of",
        arguments: "[KEY]",
        about: "name the master that owns the key; only a cluster needs a key",
    },
    ServeCommand {
        name: "wait-for-failover",
        arguments: "[TIME]",
        about: "advance simulated time until clients can find a new master, and name it; give \
                up after TIME, by default 10m",
    },
    ServeCommand {
        name: "speed",
        arguments: "real|auto|leap|stop|N",
        about: "set the speed of simulated time; auto skips a failover that clients wait for, and \
                leap any time in which they wait",
    },
    ServeCommand {
        name: "push",
        arguments: "NODE MESSAGE [FIELD...]",
        about: "send a message of planned maintenance, such as `push n1 MOVING 15 n2`, to \
                clients that asked for it",
    },
    ServeCommand { name: "events", arguments: "[N]", about: "list the last N events" },
    ServeCommand {
        name: "digest",
        arguments: "",
        about: "hash of all events so far; equal runs have the same digest",
    },
    ServeCommand {
        name: "save",
        arguments: "FILE",
        about: "save the session as a scenario that you can run and play without clients",
    },
];

fn find(name: &str) -> Option<&'static ServeCommand> {
    SERVE_COMMANDS.iter().find(|command| command.name == name)
}

/// Returns the usage of a command that only `serve` has.
pub(super) fn usage(name: &str) -> Option<String> {
    Some(format!("usage: {name} {}", find(name)?.arguments))
}

/// Returns the names of the commands that only `serve` has, and those of the faults.
pub(super) fn command_names() -> Vec<&'static str> {
    let faults = VERBS.iter().filter(|verb| verb.is_fault()).map(|verb| verb.word);
    SERVE_COMMANDS.iter().map(|own| own.name).chain(faults).collect()
}

/// Returns the reply to `help`: a line for each command of `serve`, and for each fault.
pub(super) fn reply() -> Value {
    let mut lines = Vec::new();
    for command in &SERVE_COMMANDS {
        lines.push(line(command.name, command.arguments, command.about));
    }
    for verb in VERBS.iter().filter(|verb| find(verb.word).is_none() && verb.is_fault()) {
        lines.push(line(verb.word, verb.form, verb.what.en));
    }
    Value::Array(lines)
}

fn line(name: &str, arguments: &str, about: &str) -> Value {
    // Without arguments, the colon follows the name directly.
    text(&format!("{name} {arguments}: {about}").replace(" :", ":"))
}
