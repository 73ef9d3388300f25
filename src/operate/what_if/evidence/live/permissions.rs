//! Asks a server whether the sentinels may send it the commands of a failover.

use std::collections::BTreeSet;
use std::io;

use super::visit::{Login, ask_first, connect};
use crate::what_if::evidence::permissions::{
    ALLOWED, COMMAND_INFO, COMMAND_LIST, DRYRUN, GETUSER, OTHER_CLIENTS, REQUESTS, SUBSCRIBERS,
    client_field, command_of, is_named_sentinel, sentinel_clients,
};
use crate::what_if::evidence::{Address, Connection};
use engine::resp::Value;

/// Maximum number of users to ask about.
pub(super) const MAX_USERS: usize = 10;

/// A connection, with the transcript of the parts of its replies that matter.
struct Interview<'a> {
    address: &'a Address,
    connection: Connection,
    transcript: &'a mut String,
}

/// Adds the replies to the transcript, without the addresses of clients and the hashes of
/// passwords.
pub(super) fn ask(address: &Address, logins: &[&Login], transcript: &mut String) -> io::Result<()> {
    let mut connection = connect(address)?;
    let reply = ask_first(&mut connection, logins, &words(SUBSCRIBERS))?;
    let mut interview = Interview { address, connection, transcript };
    let mut clients = interview.record_clients(SUBSCRIBERS, &reply);
    if !clients.iter().any(|line| is_named_sentinel(line)) {
        let reply = interview.connection.ask(&words(OTHER_CLIENTS))?;
        clients.extend(interview.record_clients(OTHER_CLIENTS, &reply));
    }
    for command in REQUESTS.map(command_of) {
        if interview.ask(&format!("{COMMAND_INFO} {command}"), None)?.is_empty() {
            interview.ask(&format!("{COMMAND_LIST} {command}"), None)?;
        }
    }
    let users = BTreeSet::from_iter(clients.iter().filter_map(|line| client_field(line, "user")));
    for user in users.into_iter().take(MAX_USERS) {
        let mut reply = String::new();
        for request in REQUESTS {
            reply = interview.ask(&format!("{DRYRUN} {user} {request}"), None)?;
        }
        if reply.starts_with("ERR Unknown subcommand") {
            interview.ask(&format!("{GETUSER} {user}"), Some("commands"))?;
        }
    }
    Ok(())
}

impl Interview<'_> {
    /// Records and returns one line of the reply: an error, the value of `field`, or the first.
    fn ask(&mut self, question: &str, field: Option<&str>) -> io::Result<String> {
        let reply = self.connection.ask(&words(question))?;
        let mut lines = lines_of(&reply).into_iter();
        let line = match field {
            Some(field) if !reply.is_error() => lines.skip_while(|line| line != field).nth(1),
            _ => lines.next().map(|line| if line == "OK" { ALLOWED.into() } else { line }),
        };
        self.record(question, line.as_slice());
        Ok(line.unwrap_or_default())
    }

    /// Records and returns the clients that may be sentinels.
    fn record_clients(&mut self, question: &str, reply: &Value) -> Vec<String> {
        let lines = lines_of(reply);
        let clients = Vec::from_iter(sentinel_clients(&lines).into_iter().map(brief_client));
        self.record(question, if reply.is_error() { &lines } else { &clients });
        clients
    }

    fn record(&mut self, question: &str, lines: &[String]) {
        *self.transcript += &format!("{}> {question}\n", self.address);
        for line in lines {
            *self.transcript += &format!("{line}\n");
        }
    }
}

fn words(question: &str) -> Vec<&str> {
    question.split(' ').collect()
}

fn lines_of(reply: &Value) -> Vec<String> {
    String::from_utf8_lossy(&reply.to_raw()).lines().map(String::from).collect()
}

fn brief_client(line: &str) -> String {
    let is_kept = |field: &&str| ["name=", "sub=", "user="].iter().any(|it| field.starts_with(it));
    Vec::from_iter(line.split(' ').filter(is_kept)).join(" ")
}
