//! Asks one process, and writes down what redis-cli would have shown.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::mpsc;
use std::time::Duration;

use super::TIMEOUT_S;
use crate::what_if::evidence::{Address, Connection, HUNG};
use engine::resp::Value;
use slot::SlotSet;

const TIMEOUT: Duration = Duration::from_secs(TIMEOUT_S);
/// Maximum number of IP addresses to try for a name.
const MAX_IPS: usize = 3;
/// The number of questions that are sent before their replies are read.
const BATCH: usize = 500;
const TOO_MANY_CLIENTS: &str = "ERR max number of clients";
/// The errors after which a connection is of no use.
const FINAL_ERRORS: [&str; 4] = ["NOAUTH", "WRONGPASS", "DENIED", TOO_MANY_CLIENTS];

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Login {
    pub user: Option<String>,
    pub password: String,
}

/// Asks the process at `address`, and writes the transcript. It ends with the first question that
/// gets no reply, or that needs a password which none of `logins` has.
///
/// # Errors
/// If the connection fails. The transcript says so too, as redis-cli would.
pub(super) fn query_process(
    address: &Address,
    logins: &[&Login],
    questions: &[Vec<&str>],
    transcript: &mut String,
) -> io::Result<()> {
    let Some(first) = questions.first() else { return Ok(()) };
    *transcript += &prompt(address, first);
    let mut connection = connect(address).inspect_err(|why| {
        // Windows words a refusal in the user's language.
        let is_refused = why.kind() == ErrorKind::ConnectionRefused;
        let why = if is_refused { "Connection refused".into() } else { why.to_string() };
        *transcript += &format!("Could not connect to Redis at {address}: {why}\n");
    })?;
    for (index, question) in questions.iter().enumerate() {
        let reply = if index == 0 {
            ask_first(&mut connection, logins, question)
        } else {
            *transcript += &prompt(address, question);
            connection.ask(question)
        };
        let reply = match (reply, &question[..]) {
            // Before Redis 5.0, the command had only its old name.
            (Ok(reply), ["sentinel", "replicas", group]) if is_error(&reply, "ERR Unknown") => {
                connection.ask(&["sentinel", "slaves", group])
            }
            (reply, _) => reply,
        };
        let reply = reply.inspect_err(|why| match why.kind() {
            ErrorKind::TimedOut => *transcript += &format!("{HUNG}\n"),
            _ => *transcript += &format!("Error: {why}\n"),
        })?;
        *transcript += &String::from_utf8_lossy(&reply.to_raw()).replace('\r', "");
        transcript.push('\n');
        if FINAL_ERRORS.iter().any(|code| is_error(&reply, code)) {
            break;
        }
    }
    Ok(())
}

fn prompt(address: &Address, question: &[&str]) -> String {
    format!("{address}> {}\n", question.join(" "))
}

/// Returns the transcript of CLUSTER COUNTKEYSINSLOT for these slots. It ends with the first error.
pub(super) fn count_keys(
    address: &Address,
    logins: &[&Login],
    slots: &SlotSet,
) -> io::Result<String> {
    let mut connection = connect(address)?;
    ask_first(&mut connection, logins, &["cluster", "countkeysinslot", "0"])?;
    let slots = Vec::from_iter(slots.iter().map(|slot| slot.to_string()));
    let mut transcript = String::new();
    for batch in slots.chunks(BATCH) {
        for slot in batch {
            connection.send(&["cluster", "countkeysinslot", slot])?;
        }
        for slot in batch {
            let reply = connection.receive()?;
            let text = String::from_utf8_lossy(&reply.to_raw()).into_owned();
            transcript += &format!("{address}> cluster countkeysinslot {slot}\n{text}\n");
            if reply.is_error() {
                return Ok(transcript);
            }
        }
    }
    Ok(transcript)
}

/// Asks the first question on a connection. A password is only sent if the process asks for one, or
/// if it belongs to a named user, who may be allowed more than the default user.
pub(super) fn ask_first(
    connection: &mut Connection,
    logins: &[&Login],
    words: &[&str],
) -> io::Result<Value> {
    if logins.iter().all(|login| login.user.is_none()) {
        let reply = connection.ask(words)?;
        if logins.is_empty() || !is_error(&reply, "NOAUTH") {
            return Ok(reply);
        }
    }
    let mut is_wrong = false;
    for login in logins {
        let mut auth = vec!["auth"];
        auth.extend(login.user.as_deref());
        auth.push(&login.password);
        let reply = connection.ask(&auth)?;
        if is_error(&reply, TOO_MANY_CLIENTS) {
            return Ok(reply);
        }
        is_wrong = reply.is_error();
        if !is_wrong {
            break;
        }
    }
    let reply = connection.ask(words)?;
    if is_wrong && is_error(&reply, "NOAUTH") {
        // The reply to AUTH is not passed on, because it may quote the password.
        return Ok(Value::error("WRONGPASS invalid username-password pair or user is disabled."));
    }
    Ok(reply)
}

fn is_error(reply: &Value, code: &str) -> bool {
    matches!(reply, Value::Error(text) if text.starts_with(code))
}

/// Connects to the first IP address that accepts. The error is a refusal only if no address that
/// may be the process's has stayed silent.
pub(super) fn connect(address: &Address) -> io::Result<Connection> {
    let mut errors = Vec::new();
    for to in resolve(address)?.into_iter().take(MAX_IPS) {
        match Connection::open(to, TIMEOUT) {
            Ok(connection) => return Ok(connection),
            Err(why) => errors.push(why),
        }
    }
    let weight = |why: &io::Error| match why.kind() {
        ErrorKind::TimedOut | ErrorKind::HostUnreachable => 2,
        ErrorKind::ConnectionRefused => 1,
        _ => 0,
    };
    Err(errors.into_iter().max_by_key(weight).unwrap_or_else(|| ErrorKind::NotFound.into()))
}

/// Looks up a name in a thread of its own, because the system's resolver has no timeout.
fn resolve(address: &Address) -> io::Result<Vec<SocketAddr>> {
    if let Ok(ip) = address.host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(ip, address.port)]);
    }
    let (sender, receiver) = mpsc::channel();
    let place = (address.host.clone(), address.port);
    std::thread::Builder::new()
        .spawn(move || sender.send(place.to_socket_addrs().map(Vec::from_iter)).is_ok())?;
    receiver.recv_timeout(TIMEOUT).unwrap_or_else(|_| Err(ErrorKind::TimedOut.into()))
}
