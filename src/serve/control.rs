//! Commands to the simulator itself. Clients send them to the control port or, prefixed with
//! `SLOTSCOPE`, to any node.

use std::path::Path;

use super::listings::format_seconds;
use super::{Pace, Server, Speed, failover, text};
use crate::base::{Dur, Error, Id as _, Lang};
use crate::resp::{Protocol, Value};
use crate::scenario::Directives;
use crate::slot::key_slot;
use crate::tui::console::VERBS;
use crate::tui::text::parse_time;
use crate::world::plan::Action;

/// The number of events that `events` lists by default.
const DEFAULT_EVENTS: usize = 20;

/// How long `wait-for-failover` waits by default, in simulated time.
const FAILOVER_TIMEOUT: Dur = Dur::secs(600);

const IS_A_PROCESS: &str = "this node is a process. A master that restarts before it has been \
    replaced is still the master, and its replicas copy what it loaded. To go ahead, start \
    redis-server again";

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

impl Server {
    /// Runs a control command and returns the reply, or `None` if the reply was already sent or
    /// will be sent later.
    pub(super) fn control_command(
        &mut self,
        connection: u32,
        node: Option<usize>,
        words: &[Vec<u8>],
    ) -> Result<Option<Value>, Error> {
        let has_prefix = node.is_some() || words[0].eq_ignore_ascii_case(b"slotscope");
        let words = &words[usize::from(has_prefix)..];
        let lines: Vec<String> =
            words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect();
        let Some(verb) = lines.first().map(|w| w.to_lowercase()) else {
            return Ok(Some(self.help()));
        };
        let rest = &lines[1..];
        match (verb.as_str(), rest) {
            ("quit", []) => {
                if let Some(connection) = self.connections.get_mut(&connection) {
                    connection.send(&Value::ok());
                    connection.close_after_flush();
                }
            }
            ("terminate", []) if let Some(host) = self.host_of_program(connection) => {
                // The program has received SIGTERM or SIGINT, and waits for its exit code.
                self.act(Action::Terminate { node: self.world.names.host_name(host).into() });
            }
            ("step", [time]) => self.begin_step(connection, parse_duration(time)?, None),
            ("wait-for-failover", []) => self.wait_for_failover(connection, FAILOVER_TIMEOUT),
            ("wait-for-failover", [time]) => {
                self.wait_for_failover(connection, parse_duration(time)?);
            }
            _ => return self.answer(connection, node, &verb, rest, words).map(Some),
        }
        Ok(None)
    }

    /// Runs a command that replies at once. `words` are the bytes of `verb` and `rest`.
    fn answer(
        &mut self,
        connection: u32,
        node: Option<usize>,
        verb: &str,
        rest: &[String],
        words: &[Vec<u8>],
    ) -> Result<Value, Error> {
        match (verb, rest) {
            // Client libraries send these when they connect.
            ("hello", _) if node.is_none() => Ok(self.hello(connection, rest)),
            ("client" | "command" | "select", _) if node.is_none() => handshake(verb, rest),
            ("ping", []) if node.is_none() => Ok(Value::status("PONG")),
            // `redis-cli --pipe` ends with ECHO and random bytes.
            ("echo", [_]) if node.is_none() => Ok(Value::Bulk(words[1].clone())),
            ("join", _) if node.is_none() => self.join(connection, rest),
            ("help", _) => Ok(self.help()),
            ("nodes", []) => {
                Ok(Value::Array(self.node_rows().into_iter().map(Value::bulks).collect()))
            }
            ("nodes", [form]) if form.eq_ignore_ascii_case("table") => Ok(self.node_table()),
            ("digest", []) => Ok(text(&self.world.trace.digest.to_string())),
            ("time", []) => Ok(text(&format_seconds(self.world.now().since(self.formed_at)))),
            ("master-of", []) if !self.world.is_cluster() => self.master_of(b""),
            ("master-of", []) => Err("a cluster needs a key: `master-of KEY`".into()),
            ("master-of", [_]) => self.master_of(&words[1]),
            ("maint_notifications", _) if node.is_some() && self.maintenance.is_some() => {
                self.set_notifications(connection, rest)
            }
            ("push", [node, name, fields @ ..]) => self.push_notification(node, name, fields),
            ("speed", []) if self.outage_skipper.is_some() => Ok(text("auto")),
            ("speed", []) => Ok(text(&format_pace(self.clock.pace()))),
            ("speed", [word]) => self.speed_command(word),
            ("events", []) => Ok(self.last_events(DEFAULT_EVENTS)),
            ("events", [count]) => match count.parse() {
                Ok(count) => Ok(self.last_events(count)),
                Err(_) => Err(Error::new(format!("`{count}` is not a number"))),
            },
            ("save", _) if self.programs.is_some() => {
                Err("sessions of simulated programs cannot be saved".into())
            }
            ("save", [file]) => self.save_session(Path::new(file)),
            ("start" | "start-empty" | "restart", _) if self.programs.is_some() => {
                Err(IS_A_PROCESS.into())
            }
            _ => match SERVE_COMMANDS.iter().find(|own| own.name == verb) {
                Some(own) => Err(Error::new(format!("usage: {verb} {}", own.arguments))),
                None => self.run_console_line(node, words, verb),
            },
        }
    }

    fn save_session(&self, file: &Path) -> Result<Value, Error> {
        let end = self.world.now().since(self.formed_at);
        self.record.save(&self.source, Directives::of(&self.world.plan), self.seed, end, file)?;
        Ok(Value::ok())
    }

    fn master_of(&self, key: &[u8]) -> Result<Value, Error> {
        match failover::master_of(&self.world, key_slot(key)) {
            Some(master) => Ok(text(&self.world.plan.nodes[master.index()].name)),
            None => Err("cannot tell which master owns the key: the running nodes know of none, \
                         or of several"
                .into()),
        }
    }

    fn speed_command(&mut self, word: &str) -> Result<Value, Error> {
        self.set_speed(Speed::read(word)?);
        Ok(Value::ok())
    }

    /// Answers HELLO, which client libraries send when they connect.
    fn hello(&mut self, connection: u32, rest: &[String]) -> Value {
        let protocol = match rest.first().map(String::as_str) {
            None | Some("2") => Protocol::Resp2,
            Some("3") => Protocol::Resp3,
            _ => return Value::error("NOPROTO unsupported protocol version"),
        };
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.conversation.protocol = protocol;
        }
        let version = Value::Int(if protocol == Protocol::Resp3 { 3 } else { 2 });
        Value::fields([("server", text("slotscope")), ("proto", version)])
    }

    fn help(&self) -> Value {
        let own = SERVE_COMMANDS
            .iter()
            .map(|own| format!("{} {}: {}", own.name, own.arguments, own.about));
        let verbs = VERBS
            .iter()
            .filter(|v| !SERVE_COMMANDS.iter().any(|own| own.name == v.word) && v.is_fault());
        let faults = verbs.map(|v| format!("{} {}: {}", v.word, v.form, v.what.get(Lang::En)));
        Value::Array(own.chain(faults).map(|line| text(&line.replace(" :", ":"))).collect())
    }
}

/// Returns the names of the commands that only `serve` has, and those of the faults.
pub(super) fn command_names() -> Vec<&'static str> {
    let faults = VERBS.iter().filter(|verb| verb.is_fault()).map(|verb| verb.word);
    SERVE_COMMANDS.iter().map(|own| own.name).chain(faults).collect()
}

/// Answers the CLIENT, COMMAND and SELECT requests that clients send when they connect.
fn handshake(verb: &str, rest: &[String]) -> Result<Value, Error> {
    let first = rest.first().map(|word| word.to_lowercase());
    match (verb, first.as_deref()) {
        ("client", Some("setname" | "setinfo")) | ("select", Some("0")) => Ok(Value::ok()),
        ("command", None | Some("docs")) => Ok(Value::Array(Vec::new())),
        _ => {
            let name = verb.to_uppercase();
            Err(Error::new(format!(
                "this is the control port; to ask a node, name it: `n1> {name} ...`"
            )))
        }
    }
}

fn parse_duration(word: &str) -> Result<Dur, Error> {
    let time = parse_time(word).ok().and_then(|us| u64::try_from(us).ok());
    time.map(Dur)
        .ok_or_else(|| Error::new(format!("`{word}` is not a duration such as 30s, 250ms or 2m")))
}

fn format_pace(pace: Pace) -> String {
    match pace {
        Pace::Leap => "leap".into(),
        Pace::Thousandths(0) => "stop".into(),
        Pace::Thousandths(1000) => "real".into(),
        Pace::Thousandths(n) => format!("{}.{:03}", n / 1000, n % 1000),
    }
}
