//! Commands to the simulator itself. Clients send them to the control port or, prefixed with
//! `SLOTSCOPE`, to any node.

use std::path::Path;

use super::listings::format_seconds;
use super::{Pace, Server, Speed, failover, help, text};
use engine::base::{Dur, Error, Id as _};
use engine::resp::{Protocol, Value};
use engine::world::plan::Action;
use scenario::{Directives, parse_time};
use slot::key_slot;

/// The number of events that `events` lists by default.
const DEFAULT_EVENTS: usize = 20;

/// How long `wait-for-failover` waits by default, in simulated time.
const FAILOVER_TIMEOUT: Dur = Dur::secs(600);

const IS_A_PROCESS: &str = "this node is a process. A master that restarts before it has been \
    replaced is still the master, and its replicas copy what it loaded. To go ahead, start \
    redis-server again";

/// A command to the simulator, without the prefix `SLOTSCOPE`.
pub(super) struct ControlRequest<'a> {
    connection: u32,
    /// The node that received it. `None` for the control port.
    pub node: Option<usize>,
    /// The first word, in lower case.
    pub verb: String,
    pub args: Vec<String>,
    /// The verb and the arguments as they were sent, which need not be UTF-8.
    pub words: &'a [Vec<u8>],
}

impl<'a> ControlRequest<'a> {
    /// Returns `None` if there is nothing but the prefix.
    fn parse(connection: u32, node: Option<usize>, words: &'a [Vec<u8>]) -> Option<Self> {
        let has_prefix = node.is_some() || words[0].eq_ignore_ascii_case(b"slotscope");
        let words = if has_prefix { &words[1..] } else { words };
        let mut texts = words.iter().map(|word| String::from_utf8_lossy(word).into_owned());
        let verb = texts.next()?.to_lowercase();
        Some(ControlRequest { connection, node, verb, args: texts.collect(), words })
    }

    fn first_arg_bytes(&self) -> &'a [u8] {
        &self.words[1]
    }
}

impl Server {
    /// Runs a control command and returns the reply, or `None` if the reply was already sent or
    /// will be sent later.
    pub(super) fn control_command(
        &mut self,
        connection: u32,
        node: Option<usize>,
        words: &[Vec<u8>],
    ) -> Result<Option<Value>, Error> {
        let request = ControlRequest::parse(connection, node, words);
        if let Some(reply) = self.check_login(connection, node, request.as_ref()) {
            return Ok(Some(reply));
        }
        let Some(request) = request else {
            return Ok(Some(help::reply()));
        };
        match (request.verb.as_str(), &request.args[..]) {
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
            _ if node.is_none() => return self.answer_on_control_port(&request).map(Some),
            _ => return self.answer(&request).map(Some),
        }
        Ok(None)
    }

    /// Runs a command that replies at once. The control port answers what client libraries send
    /// when they connect, because there is no node behind it to do so.
    fn answer_on_control_port(&mut self, request: &ControlRequest<'_>) -> Result<Value, Error> {
        let args = &request.args[..];
        match (request.verb.as_str(), args) {
            ("hello", _) => Ok(self.hello(request.connection, args)),
            ("client" | "command" | "select", _) => handshake(&request.verb, args),
            ("ping", []) => Ok(Value::status("PONG")),
            // `redis-cli --pipe` ends with ECHO and random bytes.
            ("echo", [_]) => Ok(Value::Bulk(request.first_arg_bytes().to_vec())),
            ("join", _) => self.join(request.connection, args),
            _ => self.answer(request),
        }
    }

    /// Runs a command that replies at once.
    fn answer(&mut self, request: &ControlRequest<'_>) -> Result<Value, Error> {
        let args = &request.args[..];
        match (request.verb.as_str(), args) {
            ("help", _) => Ok(help::reply()),
            ("nodes", []) => {
                Ok(Value::Array(self.node_rows().into_iter().map(Value::bulks).collect()))
            }
            ("nodes", [form]) if form.eq_ignore_ascii_case("table") => Ok(self.node_table()),
            ("digest", []) => Ok(text(&self.world.trace.digest.to_string())),
            ("time", []) => Ok(text(&format_seconds(self.world.now().since(self.formed_at)))),
            ("master-of", []) if !self.world.is_cluster() => self.master_of(b""),
            ("master-of", []) => Err("a cluster needs a key: `master-of KEY`".into()),
            ("master-of", [_]) => self.master_of(request.first_arg_bytes()),
            ("maint_notifications", _) if request.node.is_some() && self.maintenance.is_some() => {
                self.set_notifications(request.connection, args)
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
            (verb, _) => match help::usage(verb) {
                Some(usage) => Err(Error::new(usage)),
                None => self.run_console_line(request),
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
    fn hello(&mut self, connection: u32, args: &[String]) -> Value {
        let protocol = match args.first().map(String::as_str) {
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
}

/// Answers the CLIENT, COMMAND and SELECT requests that clients send when they connect.
fn handshake(verb: &str, args: &[String]) -> Result<Value, Error> {
    let first = args.first().map(|word| word.to_lowercase());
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
        Pace::STOPPED => "stop".into(),
        Pace::REAL => "real".into(),
        Pace::Thousandths(n) => format!("{}.{:03}", n / 1000, n % 1000),
    }
}
