//! Commands to the simulator itself. Clients send them to the control port or, prefixed with
//! `SLOTSCOPE`, to any node.

use std::path::Path;

use super::{Server, clock::Pace, text};
use crate::base::{Dur, Lang, SimTime};
use crate::resp::{Protocol, Value, quote_if_odd};
use crate::tui::console::{self, Request, VERBS};
use crate::tui::text::parse_time;
use crate::world::plan::Action;

/// A `step` command that is still in progress.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    pub connection: u32,
    pub until: SimTime,
}

/// Commands specific to `slotscope serve`, as (name, arguments, description). All other commands
/// are shared with the player's console.
const OWN: [(&str, &str, &str); 8] = [
    ("nodes", "", "list the nodes: name, address, role and state of the process"),
    ("time", "", "simulated seconds since the deployment was formed"),
    ("step", "TIME", "advance simulated time as fast as possible, and reply when done"),
    (
        "speed",
        "real|leap|stop|N",
        "set the speed of simulated time; leap skips the time in which all clients wait",
    ),
    (
        "push",
        "NODE MESSAGE [FIELD...]",
        "send a message of planned maintenance, such as `push n1 MOVING 15 n2`, to clients that \
         asked for it",
    ),
    ("events", "[N]", "list the last N events"),
    ("digest", "", "hash of all events so far; equal runs have the same digest"),
    ("save", "FILE", "save the session as a scenario that you can run and play without clients"),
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
        let own = node.is_some() || words[0].eq_ignore_ascii_case(b"slotscope");
        let words = &words[usize::from(own)..];
        let lines: Vec<String> =
            words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect();
        let Some(verb) = lines.first().map(|w| w.to_lowercase()) else { return Some(self.help()) };
        let rest = &lines[1..];
        let done = match (verb.as_str(), rest) {
            // Client libraries send these when they connect.
            ("hello", _) if node.is_none() => Ok(self.greet(connection, rest)),
            ("client" | "command" | "select", _) if node.is_none() => Ok(Value::ok()),
            ("ping", []) if node.is_none() => Ok(Value::status("PONG")),
            ("quit", []) => {
                if let Some(connection) = self.connections.get_mut(&connection) {
                    connection.send(&Value::ok());
                    connection.close_after_flush();
                }
                return None;
            }
            ("join", _) if node.is_none() => self.join(connection, rest),
            ("terminate", []) if self.terminate(connection) => return None,
            ("help", _) => Ok(self.help()),
            ("nodes", []) => Ok(self.nodes()),
            ("digest", []) => Ok(text(&self.world.trace.digest.to_string())),
            ("time", []) => Ok(text(&seconds(self.world.now().since(self.formed)))),
            ("step", [time]) => match duration(time) {
                Ok(time) => {
                    self.steps.push(Step { connection, until: self.world.now() + time });
                    return None;
                }
                Err(wrong) => Err(wrong),
            },
            ("maint_notifications", _) if self.maintenance.is_some() => {
                self.set_notifications(connection, rest)
            }
            ("push", [node, name, fields @ ..]) => self.push(node, name, fields),
            ("speed", []) => Ok(text(&pace(self.clock.pace()))),
            ("speed", [word]) => Pace::read(word).map(|pace| {
                self.clock.set(Some(pace), self.world.now());
                Value::ok()
            }),
            ("events", []) => Ok(self.events(20)),
            ("events", [n]) => {
                n.parse().map(|n| self.events(n)).map_err(|_| format!("`{n}` is not a number"))
            }
            ("save", _) if self.programs.is_some() => {
                Err("sessions of simulated programs cannot be saved".into())
            }
            ("save", [file]) => {
                let end = self.world.now().since(self.formed);
                self.record
                    .save(&self.source, self.seed, end, Path::new(file))
                    .map(|()| Value::ok())
            }
            _ => match OWN.iter().find(|(own, ..)| *own == verb) {
                Some((_, form, _)) => Err(format!("usage: {verb} {form}")),
                None if self.programs.is_some()
                    && ["start", "restart"].contains(&verb.as_str()) =>
                {
                    let rule = crate::explain::restart::RESTART_RULE.en;
                    Err(format!(
                        "this node is a process. {rule}. To go ahead, start redis-server again"
                    ))
                }
                None => self.line(node.unwrap_or(0), words, &verb),
            },
        };
        Some(done.unwrap_or_else(|wrong| Value::error(format!("ERR {wrong}"))))
    }

    /// Answers HELLO, which client libraries send when they connect.
    fn greet(&mut self, connection: u32, rest: &[String]) -> Value {
        let protocol = match rest.first().map(String::as_str) {
            None | Some("2") => Protocol::Resp2,
            Some("3") => Protocol::Resp3,
            _ => return Value::error("NOPROTO unsupported protocol version"),
        };
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.set_protocol(protocol);
        }
        let version = Value::Int(if protocol == Protocol::Resp3 { 3 } else { 2 });
        Value::fields([("server", text("slotscope")), ("proto", version)])
    }

    /// Runs a player console command, which either injects a fault or sends a request to a node.
    fn line(&mut self, node: usize, words: &[Vec<u8>], verb: &str) -> Result<Value, String> {
        // Commands are case-insensitive, as in Redis.
        let known = VERBS.iter().find(|v| v.word == verb);
        let mut line: Vec<String> = words.iter().map(|w| quote_if_odd(w)).collect();
        if let Some(known) = known {
            line[0] = verb.to_string();
            let plan = &self.world.plan;
            let named =
                line.get(1).is_some_and(|word| plan.nodes.iter().any(|n| n.is_called_by(word)));
            if known.form.starts_with("NODE") && !named {
                // Without a node name, the command applies to the node that received it.
                line.insert(1, plan.nodes[node].name.clone());
            }
        }
        let line = line.join(" ");
        match console::read(&line, &self.world.plan, node, Lang::En)? {
            Request::Do(actions) => {
                Ok(actions.into_iter().fold(Value::ok(), |_, action| self.act(action)))
            }
            _ => Err(format!(
                "`{verb}` only works in the player: save the session and open it with `slotscope \
                 play`"
            )),
        }
    }

    /// Applies a fault or another action to the deployment, and records it in the session.
    pub(super) fn act(&mut self, action: Action) -> Value {
        let at = self.next_moment();
        self.record.actions.push((at.since(self.formed), action.clone()));
        self.world.replies.clear();
        self.world.add_step(at, action);
        self.world.run_until(at);
        // The action may have opened or closed ports, so force a listener update.
        self.seen = 0;
        self.update_listeners();
        self.world.replies.pop().map_or(Value::ok(), |(_, _, _, reply)| reply)
    }

    /// Replies to `step` commands that have reached their target time.
    pub(super) fn end_steps(&mut self) {
        let now = self.world.now();
        for step in self.steps.extract_if(.., |step| step.until <= now) {
            if let Some(connection) = self.connections.get_mut(&step.connection) {
                connection.send(&Value::ok());
                self.pending.insert(step.connection);
            }
        }
    }

    fn help(&self) -> Value {
        let own = OWN.iter().map(|(word, form, what)| format!("{word} {form}: {what}"));
        let verbs =
            VERBS.iter().filter(|v| !OWN.iter().any(|(own, ..)| *own == v.word) && v.is_fault());
        let faults = verbs.map(|v| format!("{} {}: {}", v.word, v.form, v.what.get(Lang::En)));
        Value::Array(own.chain(faults).map(|line| text(&line.replace(" :", ":"))).collect())
    }

    fn nodes(&self) -> Value {
        let one = |(i, n): (usize, &crate::world::plan::NodeSpec)| {
            let host = crate::trace::HostId(i as u32);
            let role = match (self.world.server(host), self.world.sentinel(host)) {
                (Some(s), _) if s.repl.is_replica() => "replica",
                (Some(_), _) => "master",
                (_, Some(_)) => "sentinel",
                _ => "",
            };
            Value::bulks([&*n.name, &n.addr().to_string(), role, self.world.process(host).word()])
        };
        let nodes = self.world.plan.nodes.iter().enumerate();
        Value::Array(nodes.filter(|(_, n)| !n.name.is_empty()).map(one).collect())
    }

    fn events(&self, count: usize) -> Value {
        let all = &self.world.trace.events;
        let last = &all[all.len().saturating_sub(count)..];
        let line = |e: &crate::trace::Event| {
            let at = seconds(e.at.since(self.formed));
            let host = self.world.names.host_name(e.host);
            text(&format!(
                "{at} {host} {}",
                crate::trace::text::headline(&e.fact, &self.world.names)
            ))
        };
        Value::Array(last.iter().map(line).collect())
    }
}

fn seconds(d: Dur) -> String {
    format!("{}.{:06}", d.0 / 1_000_000, d.0 % 1_000_000)
}

fn duration(word: &str) -> Result<Dur, String> {
    let time = parse_time(word).ok().and_then(|us| u64::try_from(us).ok());
    time.map(Dur).ok_or_else(|| format!("`{word}` is not a duration such as 30s, 250ms or 2m"))
}

fn pace(pace: Pace) -> String {
    match pace {
        Pace::Leap => "leap".into(),
        Pace::Thousandths(0) => "stop".into(),
        Pace::Thousandths(1000) => "real".into(),
        Pace::Thousandths(n) => format!("{}.{:03}", n / 1000, n % 1000),
    }
}
