//! Real programs connected to the simulation, which sees them as a single client with many
//! connections.
//!
//! `serve` forwards the data that arrives on real sockets. Replaying a recorded session reproduces
//! the same run.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::net::Ipv6Addr;
use std::sync::Arc;

use crate::base::{Address, Bilingual, Dur, NodeTime, text};
use crate::redis::request::Command;
use crate::redis::{Addr, Cx, Input, Message, Timer};
use crate::resp::{quote_if_odd, split_args};
use crate::trace::ConnId;

/// The first line of a session file.
const HEADER: &str = "# slotscope session 1";

/// An action that a real program performs on a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientAction {
    Open(Addr),
    Send(Command),
    Close,
}

/// A timestamped action. Requests with the same time and connection are sent together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedAction {
    /// Time since the deployment was formed.
    pub at: Dur,
    /// The connection number, starting at 1.
    pub conn: u32,
    pub what: ClientAction,
}

/// A recorded session: all actions of the real programs, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Session(pub Vec<TimedAction>);

impl Session {
    /// Formats the session as the contents of a session file.
    pub fn text(&self) -> String {
        let mut out = format!(
            "{HEADER}\n# seconds, connection, action: + opens it, > sends a command, - closes it\n"
        );
        for TimedAction { at, conn, what } in &self.0 {
            let what = match what {
                ClientAction::Open(to) => format!("+ {to}"),
                ClientAction::Send(words) => {
                    words.iter().fold(">".into(), |line, w| format!("{line} {}", quote_if_odd(w)))
                }
                ClientAction::Close => "-".into(),
            };
            let _ = writeln!(out, "{}.{:06} {conn} {what}", at.0 / 1_000_000, at.0 % 1_000_000);
        }
        out
    }

    /// Parses a session file.
    ///
    /// # Errors
    /// Returns the line number of the first invalid line and an error message.
    pub fn read(text: &str) -> Result<Session, (usize, Bilingual)> {
        if text.lines().next().map(str::trim_end) != Some(HEADER) {
            return Err((1, Mistake::NoHeader.text()));
        }
        let mut all: Vec<TimedAction> = Vec::new();
        for (number, line) in (1..).zip(text.lines()) {
            let line = line.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let action = parse_action(line).ok_or_else(|| (number, Mistake::NotAnAction.text()))?;
            if all.last().is_some_and(|last| last.at > action.at) {
                return Err((number, Mistake::OutOfOrder.text()));
            }
            all.push(action);
        }
        Ok(Session(all))
    }
}

/// What is wrong with a line of a session file.
#[derive(Clone, Copy)]
enum Mistake {
    NoHeader,
    NotAnAction,
    OutOfOrder,
}

impl Mistake {
    fn text(self) -> Bilingual {
        match self {
            Mistake::NoHeader => text!(
                "a recorded session must begin with `{HEADER}`",
                "录制的会话必须以 `{HEADER}` 开头"
            ),
            Mistake::NotAnAction => text!(
                "expected a line such as `12.345678 3 > SET key value`",
                "这一行应写成 `12.345678 3 > SET key value` 这样"
            ),
            Mistake::OutOfOrder => {
                text!("the time is earlier than in the line before", "时间比上一行还早")
            }
        }
    }
}

/// Parses seconds with exactly six decimal places.
fn parse_time(text: &str) -> Option<Dur> {
    let (seconds, micros) = text.split_once('.')?;
    let has_only_digits = seconds.bytes().chain(micros.bytes()).all(|b| b.is_ascii_digit());
    if micros.len() != 6 || !has_only_digits {
        return None;
    }
    let whole = seconds.parse::<u64>().ok()?.checked_mul(1_000_000)?;
    whole.checked_add(micros.parse().ok()?).map(Dur)
}

fn parse_action(line: &str) -> Option<TimedAction> {
    let (time, rest) = line.split_once(' ')?;
    let (conn, rest) = rest.split_once(' ')?;
    let at = parse_time(time)?;
    let what = match rest.split_at_checked(1)? {
        ("+", to) => {
            let (ip, port) = to.trim().rsplit_once(':')?;
            ClientAction::Open(Addr { ip: Address::parse_ip(ip)?, port: port.parse().ok()? })
        }
        (">", words) => {
            let words =
                split_args(words.trim().as_bytes()).ok().filter(|words| !words.is_empty())?;
            ClientAction::Send(words.into_iter().map(Into::into).collect())
        }
        ("-", "") => ClientAction::Close,
        _ => return None,
    };
    Some(TimedAction { at, conn: conn.parse().ok()?, what })
}

/// Data and events that a real program receives on a connection.
#[derive(Clone, Debug)]
pub enum Received {
    Message(Message),
    /// The connection was refused, closed by the other end, or timed out.
    Closed,
}

/// The simulated client that sends the requests of real programs, either live or from a recorded
/// session.
#[derive(Clone, Debug, Default)]
pub struct Outside {
    session: Arc<Session>,
    /// Index of the next session action to replay.
    next: usize,
    /// When the deployment was formed. The clock of a client's host neither drifts nor jumps.
    formed: Option<NodeTime>,
    /// Pending actions to run when the timer fires.
    scheduled: Vec<(u32, ClientAction)>,
    conns: BTreeMap<u32, ConnId>,
    /// The connections that come from `::1`.
    from_ipv6: BTreeSet<u32>,
    /// Received data and events. `None` until [`Outside::start_collecting`] is called.
    received: Option<Vec<(u32, Received)>>,
}

impl Outside {
    pub fn new(session: &Arc<Session>) -> Outside {
        Outside { session: session.clone(), ..Outside::default() }
    }

    /// Starts collecting received data and events for [`Outside::take_received`].
    pub fn start_collecting(&mut self) {
        self.received = Some(Vec::new());
    }

    /// Returns the data and events received since the last call, each with its connection number.
    pub fn take_received(&mut self) -> Vec<(u32, Received)> {
        self.received.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Returns the number of messages and events that [`Outside::take_received`] would return.
    pub fn received_len(&self) -> usize {
        self.received.as_ref().map_or(0, Vec::len)
    }

    pub fn conn(&self, number: u32) -> Option<ConnId> {
        self.conns.get(&number).copied()
    }

    /// Lets a connection that is about to be opened come from `::1`.
    pub fn mark_ipv6(&mut self, number: u32) {
        self.from_ipv6.insert(number);
    }

    /// Returns the source address of a new connection, unless it is that of the host.
    pub fn source_of(&self, number: u32) -> Option<Address> {
        self.from_ipv6.contains(&number).then_some(Address::V6(Ipv6Addr::LOCALHOST))
    }

    /// Sets the actions to run when the timer fires.
    pub fn schedule(&mut self, actions: Vec<(u32, ClientAction)>) {
        self.scheduled = actions;
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Timer(Timer::Tick(_)) => self.run_due_actions(cx),
            Input::Message { tag, message, .. } => {
                self.collect_received(tag, Received::Message(message))
            }
            Input::Closed { tag, .. } | Input::ConnectFailed { tag, .. } => {
                self.conns.remove(&tag);
                self.from_ipv6.remove(&tag);
                self.collect_received(tag, Received::Closed);
            }
            _ => {}
        }
    }

    fn collect_received(&mut self, conn: u32, what: Received) {
        if let Some(received) = &mut self.received {
            received.push((conn, what));
        }
    }

    fn run_due_actions(&mut self, cx: &mut Cx<'_>) {
        let formed = *self.formed.get_or_insert(cx.now);
        for (conn, what) in std::mem::take(&mut self.scheduled) {
            self.run_action(cx, conn, what);
        }
        let session = self.session.clone();
        while let Some(action) = session.0.get(self.next) {
            let left = (formed + action.at).since(cx.now);
            if left > Dur::ZERO {
                cx.arm(Timer::Tick(0), left);
                return;
            }
            self.next += 1;
            self.run_action(cx, action.conn, action.what.clone());
        }
    }

    fn run_action(&mut self, cx: &mut Cx<'_>, number: u32, what: ClientAction) {
        match (what, self.conns.get(&number)) {
            (ClientAction::Open(addr), None) => {
                let conn = cx.connect(addr, number);
                self.conns.insert(number, conn);
            }
            (ClientAction::Send(words), Some(&conn)) => cx.send(conn, Message::Request(words)),
            (ClientAction::Close, Some(&conn)) => {
                cx.close(conn);
                self.conns.remove(&number);
                self.from_ipv6.remove(&number);
            }
            // Ignore actions on a closed connection, and attempts to open a connection twice.
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_sessions_it_writes() {
        let text = "# slotscope session 1\n# seconds, connection, action: + opens it, > sends a \
                    command, - closes it\n0.000001 1 + 127.0.0.1:7000\n1.500000 1 > SET \"a b\" \
                    \"\\x00\\n\"\n1.500000 1 > GET \"\"\n12.000000 1 -\n";
        let session = Session::read(text).expect("a session");
        assert_eq!((session.0.len(), session.text().as_str()), (4, text));
        let wrong =
            |line: &str| Session::read(&format!("{HEADER}\n2.000000 1 -\n{line}\n")).unwrap_err();
        let (line, problem) = wrong("1.000000 1 -");
        assert_eq!(line, 3);
        assert_eq!(problem.to_string(), "the time is earlier than in the line before");
        for line in [
            "3.0 1 -",
            "3.000000 1 > ",
            "3.000000 x -",
            "3.000000 1 + n1",
            "3.000000",
            "SET a b",
            "3.000000 1 > \"a",
        ] {
            assert_eq!(wrong(line).0, 3, "{line}");
        }
        assert_eq!(Session::read("").unwrap_err().0, 1);
    }
}
