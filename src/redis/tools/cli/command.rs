//! redis-cli without `--cluster`: sends one command to one server and prints the reply.

use super::no_connection;
use super::step::{Event, Flow};
use super::tool::Tool;
use crate::base::{Address, tr};
use crate::redis::request::request;
use crate::redis::{Addr, Cx};
use crate::resp::Value;

pub const DEFAULT_PORT: u16 = 6379;
const MAX_REDIRECTS: usize = 16;
/// Commands after which the server keeps sending messages.
const ENDLESS: [&str; 4] = ["subscribe", "psubscribe", "ssubscribe", "monitor"];

/// A command with the options that say where to send it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    pub at: Addr,
    /// Whether to follow MOVED and ASK.
    pub follows: bool,
    pub database: u32,
    pub words: Vec<String>,
}

impl Invocation {
    /// Parses the options, which end at the first word that does not start with a dash.
    ///
    /// redis: redis-cli.c parseOptions @7.0.15
    /// deviates: the only options are -h, -p, -c and -n, and there is no interactive mode.
    pub(super) fn parse(words: &[String]) -> Result<Invocation, String> {
        let at = Addr { ip: Address::LOCALHOST, port: DEFAULT_PORT };
        let mut call = Invocation { at, follows: false, database: 0, words: Vec::new() };
        let mut rest = words.iter().peekable();
        while let Some(option) = rest.next_if(|word| word.starts_with('-')) {
            let missing = || super::line::unrecognized(option);
            let mut value = || rest.next().ok_or_else(missing);
            match option.as_str() {
                "-c" => call.follows = true,
                "-h" => match value()?.as_str() {
                    "localhost" => call.at.ip = at.ip,
                    host => call.at.ip = Address::parse(host),
                },
                "-p" => {
                    let port = value()?;
                    let wrong = |_| {
                        tr!(
                            "-p: `{port}` is neither a port nor a node's name",
                            "-p: `{port}` 既不是端口，也不是节点名"
                        )
                    };
                    call.at.port = port.parse().map_err(wrong)?;
                }
                "-n" => call.database = super::line::number(option, value()?)?,
                _ => {
                    return Err(tr!(
                        "The simulated redis-cli has no option `{option}`. It has -h, -p, -c, -n \
                         and --cluster.",
                        "模拟的 redis-cli 没有 `{option}` 选项，只支持 -h、-p、-c、-n 和 \
                         --cluster。"
                    ));
                }
            }
        }
        call.words = rest.cloned().collect();
        if call.words.is_empty() {
            return Err(tr!(
                "The simulated redis-cli is not interactive. Add a command, such as PING, or use \
                 --cluster.",
                "模拟的 redis-cli 不支持交互模式，请加上命令（例如 PING），或使用 --cluster。"
            ));
        }
        Ok(call)
    }

    fn is(&self, command: &str) -> bool {
        self.words[0].eq_ignore_ascii_case(command)
    }
}

/// A MOVED or ASK that redis-cli has followed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redirect {
    pub from: Addr,
    pub to: Addr,
    /// The server's reply.
    pub error: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Connecting,
    Selecting,
    Asking,
    Sent,
}

/// redis: redis-cli.c issueCommandRepeat, cliSendCommand, cliReadReply @7.0.15
/// deviates: gives up after 16 redirections, whereas redis-cli follows them forever.
#[derive(Clone, Debug)]
pub(super) struct Issue {
    call: Invocation,
    node: usize,
    phase: Phase,
    /// Whether the last redirection was ASK.
    asks: bool,
}

impl Issue {
    pub fn new(tool: &mut Tool, cx: &Cx<'_>, call: Invocation) -> Issue {
        // Simulated machines have no loopback interface, so 127.0.0.1 means this machine.
        let is_local = call.at.ip == Address::LOCALHOST && !cx.ip.is_loopback();
        let node = tool.add(if is_local { Addr { ip: cx.ip, ..call.at } } else { call.at });
        Issue { call, node, phase: Phase::Connecting, asks: false }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => Flow::Connect(self.node),
            Event::Refused(error) => tool.fail(cx, no_connection(self.call.at, error)),
            Event::Connected if self.call.database != 0 => {
                self.phase = Phase::Selecting;
                Flow::Issue(self.node, request(&["SELECT", &self.call.database.to_string()]))
            }
            Event::Connected => self.send(),
            Event::Reply(value) if self.phase == Phase::Sent => self.replied(tool, cx, &value),
            Event::Reply(value) => {
                if let Value::Error(error) = value {
                    match self.phase {
                        Phase::Selecting => {
                            say!(tool, cx, "SELECT {} failed: {error}", self.call.database);
                        }
                        _ => say!(tool, cx, "ASKING failed: {error}"),
                    }
                }
                self.send()
            }
            Event::Lost if self.call.is("shutdown") => Flow::Done,
            Event::Lost => tool.fail(cx, "Error: Server closed the connection"),
            Event::Bulk(_) | Event::TimerFired | Event::Failed => Flow::Listen(self.node),
        }
    }

    /// Sends the command, or first ASKING if that is due.
    fn send(&mut self) -> Flow {
        if std::mem::take(&mut self.asks) {
            self.phase = Phase::Asking;
            return Flow::Issue(self.node, request(&["ASKING"]));
        }
        self.phase = Phase::Sent;
        let words: Vec<&str> = self.call.words.iter().map(String::as_str).collect();
        Flow::Issue(self.node, request(&words))
    }

    fn replied(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, value: &Value) -> Flow {
        if let Value::Error(error) = value
            && self.call.follows
            && tool.redirects.len() < MAX_REDIRECTS
            && let Some(to) = target(error, tool.addr(self.node))
        {
            tool.redirects.push(Redirect {
                from: tool.addr(self.node),
                to,
                error: error.to_string(),
            });
            tool.disconnect(cx, self.node);
            self.node = tool.add(to);
            self.call.at = to;
            self.asks = error.starts_with("ASK");
            self.phase = Phase::Connecting;
            return Flow::Connect(self.node);
        }
        let is_endless = !value.is_error() && ENDLESS.iter().any(|command| self.call.is(command));
        if is_endless && !tool.listens && !self.call.is("monitor") {
            tool.println(cx, "Reading messages... (press Ctrl-C to quit)");
        }
        for line in value.to_string().lines() {
            tool.routine();
            tool.println(cx, line.trim_end_matches('\r'));
        }
        tool.listens |= is_endless;
        if tool.listens { Flow::Listen(self.node) } else { Flow::Done }
    }
}

/// Returns the address in a MOVED or ASK error of the server at `from`.
fn target(error: &str, from: Addr) -> Option<Addr> {
    let rest = error.strip_prefix("MOVED ").or(error.strip_prefix("ASK "))?;
    let (_slot, endpoint) = rest.split_once(' ')?;
    let (host, port) = endpoint.rsplit_once(':')?;
    Some(Addr { ip: Address::from_reply(host).unwrap_or(from.ip), port: port.parse().ok()? })
}
