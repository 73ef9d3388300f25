//! redis-cli without `--cluster`: sends one command to one server and prints the reply.

use super::step::{Event, Flow};
use super::tool::Tool;
use crate::base::{Address, Error, error};
use crate::redis::request::request;
use crate::redis::{Addr, Cx};
use crate::resp::Value;

pub const DEFAULT_PORT: u16 = 6379;
const MAX_REDIRECTS: usize = 16;

/// Returns whether the server keeps sending messages after the command with this name.
pub fn is_endless(command: &str) -> bool {
    let endless = ["subscribe", "psubscribe", "ssubscribe", "monitor"];
    endless.iter().any(|name| name.eq_ignore_ascii_case(command))
}

/// A command with the options that say where to send it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    pub addr: Addr,
    /// Whether to follow MOVED and ASK.
    pub follows_redirects: bool,
    pub database: u32,
    pub words: Vec<String>,
}

impl Invocation {
    /// Parses the options, which end at the first word that does not start with a dash.
    ///
    /// redis: redis-cli.c parseOptions @7.0.15
    /// deviates: the only options are -h, -p, -c and -n, and there is no interactive mode.
    pub(super) fn parse(words: &[String]) -> Result<Invocation, Error> {
        let at = Addr { ip: Address::LOCALHOST, port: DEFAULT_PORT };
        let mut call =
            Invocation { addr: at, follows_redirects: false, database: 0, words: Vec::new() };
        let mut rest = words.iter().peekable();
        while let Some(option) = rest.next_if(|word| word.starts_with('-')) {
            let mut value = || rest.next().ok_or_else(|| super::line::unrecognized_option(option));
            match option.as_str() {
                "-c" => call.follows_redirects = true,
                "-h" => match value()?.as_str() {
                    "localhost" => call.addr.ip = at.ip,
                    host => call.addr.ip = Address::parse(host),
                },
                "-p" => {
                    let port = value()?;
                    let wrong = |_| {
                        error!(
                            "-p: `{port}` is neither a port nor a node's name",
                            "-p: `{port}` 既不是端口，也不是节点名"
                        )
                    };
                    call.addr.port = port.parse().map_err(wrong)?;
                }
                "-n" => call.database = super::line::parse_number(option, value()?)?,
                _ => {
                    return Err(error!(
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
            return Err(error!(
                "The simulated redis-cli is not interactive. Add a command, such as PING, or use \
                 --cluster.",
                "模拟的 redis-cli 不支持交互模式，请加上命令（例如 PING），或使用 --cluster。"
            ));
        }
        Ok(call)
    }

    fn is_command(&self, command: &str) -> bool {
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
enum CommandStage {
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
    phase: CommandStage,
    /// Whether the last redirection was ASK.
    needs_asking: bool,
}

impl Issue {
    pub fn new(tool: &mut Tool, cx: &Cx<'_>, call: Invocation) -> Issue {
        // Simulated machines have no loopback interface, so 127.0.0.1 means this machine.
        let is_local = call.addr.ip == Address::LOCALHOST && !cx.ip.is_loopback();
        let node =
            tool.add_node(if is_local { Addr { ip: cx.ip, ..call.addr } } else { call.addr });
        Issue { call, node, phase: CommandStage::Connecting, needs_asking: false }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => Flow::Connect(self.node),
            Event::Refused(error) => {
                tool.print_refusal(cx, self.call.addr, error);
                Flow::Fail
            }
            Event::Connected if self.call.database != 0 => {
                self.phase = CommandStage::Selecting;
                Flow::Issue(self.node, request(&["SELECT", &self.call.database.to_string()]))
            }
            Event::Connected => self.send(),
            Event::Reply(value) if self.phase == CommandStage::Sent => {
                self.handle_reply(tool, cx, &value)
            }
            Event::Reply(value) => {
                if let Value::Error(error) = value {
                    match self.phase {
                        CommandStage::Selecting => {
                            say!(tool, cx, "SELECT {} failed: {error}", self.call.database);
                        }
                        _ => say!(tool, cx, "ASKING failed: {error}"),
                    }
                }
                self.send()
            }
            Event::Lost if self.call.is_command("shutdown") => Flow::Done,
            Event::Lost => tool.fail(cx, "Error: Server closed the connection"),
            Event::Bulk(_) | Event::TimerFired | Event::Failed | Event::Returned(_) => {
                Flow::Listen(self.node)
            }
        }
    }

    /// Sends the command, or first ASKING if that is due.
    fn send(&mut self) -> Flow {
        if std::mem::take(&mut self.needs_asking) {
            self.phase = CommandStage::Asking;
            return Flow::Issue(self.node, request(&["ASKING"]));
        }
        self.phase = CommandStage::Sent;
        let words: Vec<&str> = self.call.words.iter().map(String::as_str).collect();
        Flow::Issue(self.node, request(&words))
    }

    fn handle_reply(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, value: &Value) -> Flow {
        if let Value::Error(error) = value
            && self.call.follows_redirects
            && tool.redirects.len() < MAX_REDIRECTS
            && let Some(to) = redirect_target(error, tool.addr(self.node))
        {
            tool.redirects.push(Redirect {
                from: tool.addr(self.node),
                to,
                error: error.to_string(),
            });
            tool.disconnect(cx, self.node);
            self.node = tool.add_node(to);
            self.call.addr = to;
            self.needs_asking = error.starts_with("ASK");
            self.phase = CommandStage::Connecting;
            return Flow::Connect(self.node);
        }
        if let Value::Error(error) = value {
            tool.note_failure(error);
        }
        let is_endless = !value.is_error() && is_endless(&self.call.words[0]);
        if is_endless && !tool.is_listening && !self.call.is_command("monitor") {
            tool.println(cx, "Reading messages... (press Ctrl-C to quit)");
        }
        for line in value.to_string().lines() {
            tool.mark_routine();
            tool.println(cx, line.trim_end_matches('\r'));
        }
        tool.is_listening |= is_endless;
        if tool.is_listening { Flow::Listen(self.node) } else { Flow::Done }
    }
}

/// Returns the address in a MOVED or ASK error of the server at `from`.
fn redirect_target(error: &str, from: Addr) -> Option<Addr> {
    let rest = error.strip_prefix("MOVED ").or(error.strip_prefix("ASK "))?;
    let (_slot, endpoint) = rest.split_once(' ')?;
    let (host, port) = endpoint.rsplit_once(':')?;
    Some(Addr { ip: Address::from_reply(host).unwrap_or(from.ip), port: port.parse().ok()? })
}
