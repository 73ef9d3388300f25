//! Commands to the simulator itself. Clients send them to the control port or, prefixed with
//! `SLOTSCOPE`, to any node.

use std::path::Path;

use super::failover::{self, FailoverProgress, FailoverWait, LOOK_INTERVAL};
use super::{Pace, Server, Speed, text};
use crate::base::{Dur, Error, Id as _, Lang, SimTime};
use crate::player::checks;
use crate::report::{Column, Report, Screen, Table};
use crate::resp::{Protocol, Value, quote_if_odd};
use crate::scenario::{Directives, real};
use crate::slot::key_slot;
use crate::trace::{Event, HostId, text::headline};
use crate::tui::console::{self, Request, VERBS};
use crate::tui::text::parse_time;
use crate::world::plan::{Action, NodeSpec};
use crate::world::{World, probe::view::Process};

/// How long a control command waits for a node to start or to reply, in simulated time.
const MAX_WAIT: Dur = Dur::secs(1);

/// How long `wait-for-failover` waits by default, in simulated time.
const FAILOVER_TIMEOUT: Dur = Dur::secs(600);

const IS_A_PROCESS: &str = "this node is a process. A master that restarts before it has been \
    replaced is still the master, and its replicas copy what it loaded. To go ahead, start \
    redis-server again";

/// A command that replies when simulated time has advanced.
#[derive(Clone, Copy, Debug)]
pub struct PendingStep {
    pub connection: u32,
    pub until: SimTime,
    failover: Option<FailoverWait>,
}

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
    ) -> Option<Value> {
        let has_prefix = node.is_some() || words[0].eq_ignore_ascii_case(b"slotscope");
        let words = &words[usize::from(has_prefix)..];
        let lines: Vec<String> =
            words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect();
        let Some(verb) = lines.first().map(|w| w.to_lowercase()) else { return Some(self.help()) };
        let rest = &lines[1..];
        let done = match (verb.as_str(), rest) {
            // Client libraries send these when they connect.
            ("hello", _) if node.is_none() => Ok(self.hello(connection, rest)),
            ("client" | "command" | "select", _) if node.is_none() => handshake(&verb, rest),
            ("ping", []) if node.is_none() => Ok(Value::status("PONG")),
            // `redis-cli --pipe` ends with ECHO and random bytes.
            ("echo", [_]) if node.is_none() => Ok(Value::Bulk(words[1].clone())),
            ("quit", []) => {
                if let Some(connection) = self.connections.get_mut(&connection) {
                    connection.send(&Value::ok());
                    connection.close_after_flush();
                }
                return None;
            }
            ("join", _) if node.is_none() => self.join(connection, rest),
            ("terminate", []) if let Some(host) = self.host_of_program(connection) => {
                // The program has received SIGTERM or SIGINT, and waits for its exit code.
                self.act(Action::Terminate { node: self.world.names.host_name(host).into() });
                return None;
            }
            ("help", _) => Ok(self.help()),
            ("nodes", []) => {
                Ok(Value::Array(self.node_rows().into_iter().map(Value::bulks).collect()))
            }
            ("nodes", [form]) if form.eq_ignore_ascii_case("table") => Ok(self.node_table()),
            ("digest", []) => Ok(text(&self.world.trace.digest.to_string())),
            ("time", []) => Ok(text(&format_seconds(self.world.now().since(self.formed_at)))),
            ("step", [time]) => match parse_duration(time) {
                Ok(time) => return self.begin_step(connection, time, None),
                Err(wrong) => Err(wrong),
            },
            ("master-of", []) if !self.world.is_cluster() => self.master_of(b""),
            ("master-of", []) => Err("a cluster needs a key: `master-of KEY`".into()),
            ("master-of", [_]) => self.master_of(&words[1]),
            ("wait-for-failover", []) => {
                return self.wait_for_failover(connection, FAILOVER_TIMEOUT);
            }
            ("wait-for-failover", [time]) => match parse_duration(time) {
                Ok(timeout) => return self.wait_for_failover(connection, timeout),
                Err(wrong) => Err(wrong),
            },
            ("maint_notifications", _) if node.is_some() && self.maintenance.is_some() => {
                self.set_notifications(connection, rest)
            }
            ("push", [node, name, fields @ ..]) => self.push_notification(node, name, fields),
            ("speed", []) if self.outage_skipper.is_some() => Ok(text("auto")),
            ("speed", []) => Ok(text(&format_pace(self.clock.pace()))),
            ("speed", [word]) => self.speed_command(word),
            ("events", []) => Ok(self.last_events(20)),
            ("events", [n]) => n
                .parse()
                .map(|n| self.last_events(n))
                .map_err(|_| Error::new(format!("`{n}` is not a number"))),
            ("save", _) if self.programs.is_some() => {
                Err("sessions of simulated programs cannot be saved".into())
            }
            ("save", [file]) => self.save_session(Path::new(file)),
            ("start" | "start-empty" | "restart", _) if self.programs.is_some() => {
                Err(IS_A_PROCESS.into())
            }
            _ => match SERVE_COMMANDS.iter().find(|own| own.name == verb) {
                Some(own) => Err(Error::new(format!("usage: {verb} {}", own.arguments))),
                None => self.run_console_line(node, words, &verb),
            },
        };
        Some(done.unwrap_or_else(|wrong| Value::error(format!("ERR {wrong}"))))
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

    fn wait_for_failover(&mut self, connection: u32, timeout: Dur) -> Option<Value> {
        let wait = FailoverWait::until(self.world.now() + timeout);
        self.begin_step(connection, Dur::ZERO, Some(wait))
    }

    /// Lets simulated time advance. There is no reply until [`Server::end_steps`] sends it.
    fn begin_step(
        &mut self,
        connection: u32,
        time: Dur,
        failover: Option<FailoverWait>,
    ) -> Option<Value> {
        self.connections.get_mut(&connection)?.is_stepping = true;
        self.steps.push(PendingStep { connection, until: self.world.now() + time, failover });
        None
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

    /// Runs a player console command, which either injects a fault or sends a request to a node.
    fn run_console_line(
        &mut self,
        receiver: Option<usize>,
        words: &[Vec<u8>],
        verb: &str,
    ) -> Result<Value, Error> {
        if words.iter().any(|word| str::from_utf8(word).is_err()) {
            return Err("control commands must be UTF-8; send binary data to a node's port".into());
        }
        let node = receiver.unwrap_or(0);
        // Commands are case-insensitive, as in Redis.
        let known = VERBS.iter().find(|v| v.word == verb);
        let mut line: Vec<String> = words.iter().map(|w| quote_if_odd(w)).collect();
        if let Some(known) = known {
            line[0] = verb.to_string();
            let plan = &self.world.plan;
            let named = line.get(1).is_some_and(|word| {
                plan.nodes.iter().any(|n| n.is_called_by(word))
                    || plan.clients.iter().any(|client| client.name == *word)
            });
            if known.form.starts_with("NODE") && receiver.is_none() && line.len() == 1 {
                return Err(Error::new(format!("usage: {verb} {}", known.form)));
            }
            if known.form.starts_with("NODE") && !named {
                // Without a node name, the command applies to the node that received it.
                line.insert(1, quote_if_odd(plan.nodes[node].name.as_bytes()));
            }
        }
        let line = line.join(" ");
        let faults = VERBS.iter().filter(|verb| verb.is_fault()).map(|verb| verb.word);
        let verbs: Vec<&str> = SERVE_COMMANDS.iter().map(|own| own.name).chain(faults).collect();
        match console::parse_among(&line, &verbs, &self.world.plan, node)
            .map_err(|why| why.to_string_in(Lang::En))?
        {
            Request::Do(actions) => self.run_actions(actions),
            _ => Err(Error::new(format!(
                "`{verb}` only works in the player: save the session and open it with `slotscope \
                 play`"
            ))),
        }
    }

    /// Runs the actions of one line. The reply is OK only if all of them were done.
    fn run_actions(&mut self, actions: Vec<Action>) -> Result<Value, Error> {
        let plan = &self.world.plan;
        if let Some(program) = plan.real_program()
            && let Some(why) = actions.iter().find_map(|it| real::of_action(it, program))
        {
            return Err(Error::new(format!("real servers cannot do this: {why}")));
        }
        for name in actions.iter().filter_map(Action::node) {
            if name.is_empty() {
                return Err("no such node has started yet; `nodes` lists the nodes".into());
            }
            if let Some(host) = self.world.host(name) {
                self.run_briefly(|world| world.process(host) != Process::Starting);
            }
        }
        let checked = checks::check_faults(&self.world, actions, Lang::En)
            .map_err(|why| why.to_string_in(Lang::En))?;
        for action in checked.actions {
            if let Some(request) = action.request() {
                let node = action.node().and_then(|name| self.world.host(name));
                self.note_ignored(node.map(HostId::index), request);
            }
            match &action {
                Action::Command { node, .. } => return self.send_to_node(&node.clone(), action),
                Action::RedisCli { .. } => {
                    self.act(action);
                    return Ok(Value::status("redis-cli has started. `events` shows how it ends."));
                }
                _ => self.act(action),
            }
        }
        if checked.needless.is_empty() {
            return Ok(Value::ok());
        }
        Ok(Value::status(checked.needless.join(" ")))
    }

    /// Sends a Redis command to a node, and returns the node's reply.
    fn send_to_node(&mut self, name: &str, command: Action) -> Result<Value, Error> {
        let not_running = || Error::new(checks::not_running(name).get(Lang::En));
        let host = self.world.host(name).ok_or_else(not_running)?;
        match self.world.process(host) {
            Process::Up | Process::Busy => {}
            Process::Paused => return Err(Error::new(checks::paused(name).get(Lang::En))),
            _ => return Err(not_running()),
        }
        let is_shutdown = command.request().is_some_and(|r| r[0].eq_ignore_ascii_case("shutdown"));
        let first_event = self.world.trace.events.len();
        self.act(command);
        let asked = self.world.first_command(host, first_event).ok_or_else(not_running)?;
        self.run_briefly(|world| !world.awaits_reply(asked));
        if self.world.awaits_reply(asked) {
            return Err(Error::new(format!(
                "{name} has not replied within a second, but may still do it"
            )));
        }
        match self.world.reply_to(asked) {
            Some(reply) => Ok(reply),
            // A successful SHUTDOWN has no reply.
            None if is_shutdown => Ok(Value::ok()),
            None => Err(Error::new(format!("{name} ended before it replied"))),
        }
    }

    /// Runs the simulation until `is_done` returns true, but no longer than [`MAX_WAIT`].
    fn run_briefly(&mut self, is_done: impl Fn(&World) -> bool) {
        let begin = self.world.now();
        while !is_done(&self.world) && self.world.now().since(begin) < MAX_WAIT {
            self.world.run_for(Dur::us(100));
        }
        if self.world.now() > begin {
            // Otherwise, time would stand still until the real clock has caught up.
            self.clock.restart(None, self.world.now());
        }
    }

    /// Applies a fault or another action to the deployment, and records it in the session.
    pub(super) fn act(&mut self, action: Action) {
        if takes_node_away(&action) {
            self.former_replicas = failover::replicas(&self.world);
        }
        if let Some(skipper) = &mut self.outage_skipper {
            skipper.forget_forecast();
        }
        let at = self.next_input_time();
        self.record.actions.push((at.since(self.formed_at), action.clone()));
        self.world.replies.clear();
        self.world.add_step(at, action);
        self.world.run_until(at);
        // The action may have opened or closed ports.
        self.invalidate_listeners();
        self.update_listeners();
    }

    /// Replies to the commands that have reached their target time.
    pub(super) fn end_steps(&mut self) {
        let now = self.world.now();
        let due: Vec<_> = self.steps.extract_if(.., |step| step.until <= now).collect();
        for mut step in due {
            let wait = step.failover.as_mut();
            let reply = match wait.map(|wait| wait.look(&self.world, &self.former_replicas)) {
                None => Value::ok(),
                Some(FailoverProgress::Waiting) => {
                    self.steps.push(PendingStep { until: now + LOOK_INTERVAL, ..step });
                    continue;
                }
                Some(FailoverProgress::Done { new_master }) => {
                    self.former_replicas = failover::replicas(&self.world);
                    text(&self.world.plan.nodes[new_master.index()].name)
                }
                Some(FailoverProgress::TimedOut) => {
                    Value::error("ERR no failover was completed in time")
                }
            };
            if let Some(connection) = self.connections.get_mut(&step.connection) {
                connection.is_stepping = false;
                connection.send(&reply);
                self.pending.insert(step.connection);
            }
        }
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

    /// Returns a line for each node, for people. Programs read the fields from plain `nodes`.
    fn node_table(&self) -> Value {
        let mut table = Table::new([""; 4].map(Column::left));
        for row in self.node_rows() {
            table.row(row);
        }
        let mut report = Report::default();
        report.table(table);
        let lines = report.render(Screen { width: 1000, ..Screen::PLAIN });
        Value::bulks(lines.lines().map(str::trim_start))
    }

    /// Returns the name, address, role and state of each node.
    fn node_rows(&self) -> Vec<[String; 4]> {
        let row = |(i, node): (usize, &NodeSpec)| {
            let host = HostId::new(i);
            let role = match (self.world.server(host), self.world.sentinel(host)) {
                (Some(server), _) if server.repl.is_replica() => "replica",
                (Some(_), _) => "master",
                (_, Some(_)) => "sentinel",
                _ => "",
            };
            [&*node.name, &node.addr().to_string(), role, self.world.process(host).word()]
                .map(String::from)
        };
        let nodes = self.world.plan.nodes.iter().enumerate();
        nodes.filter(|(_, node)| !node.name.is_empty()).map(row).collect()
    }

    fn last_events(&self, count: usize) -> Value {
        let all = &self.world.trace.events;
        let last = &all[all.len().saturating_sub(count)..];
        let line = |event: &Event| {
            let at = format_seconds(event.at.since(self.formed_at));
            let host = self.world.names.host_name(event.host);
            text(&format!("{at} {host} {}", headline(&event.fact, &self.world.names)))
        };
        Value::Array(last.iter().map(line).collect())
    }
}

fn takes_node_away(action: &Action) -> bool {
    use Action::{Crash, Cut, Kill, Pause, Terminate};
    matches!(action, Kill { .. } | Terminate { .. } | Crash { .. } | Pause { .. } | Cut { .. })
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

fn format_seconds(time: Dur) -> String {
    format!("{}.{:06}", time.0 / 1_000_000, time.0 % 1_000_000)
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
