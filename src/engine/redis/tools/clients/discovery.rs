//! How an application finds the master of a deployment that is not a cluster.

use super::library::{LibraryRules, OnBusy, OnFailure, Sharing, Sources};
use super::sentinel_rules::Question;
use crate::base::Address;
use crate::redis::Addr;
use crate::resp::Value;

/// The kind of deployment, which decides how an application finds its masters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Discovery {
    /// Asks any node for CLUSTER SLOTS.
    Cluster,
    /// Asks each server for its ROLE, until one is a master. No library does that.
    Replication,
    /// Asks nobody, because its address follows the master.
    Endpoint,
    /// Asks the sentinels for the address of the master. Without a library, it then asks that
    /// server for its ROLE.
    Sentinel { group: String, sentinels: Vec<Addr> },
}

impl Discovery {
    /// Adapts the rules of a cluster library, which has others for sentinels and for one address.
    /// Without a library, nothing redirects a client, so it looks for the master after every
    /// failure.
    pub(super) fn adapt(&self, rules: &mut LibraryRules) {
        if let (Discovery::Sentinel { .. }, Some(own)) = (self, rules.sentinel) {
            rules.sources = own.sources;
            rules.on_failure = own.on_failure;
            rules.retries = own.retries;
            rules.limits_waiting = own.limits_waiting;
            rules.reconnect_delay = own.reconnect_delay.unwrap_or(rules.reconnect_delay);
            rules.map_timeout = None;
            rules.max_map_age = None;
            rules.needs_map = true;
            return;
        }
        rules.sentinel = None;
        match self {
            Discovery::Cluster => {}
            Discovery::Endpoint => {
                let own = rules.standalone;
                rules.on_failure = own.on_failure;
                rules.retries = own.retries;
                rules.limits_waiting = own.limits_waiting;
                rules.reconnect_delay = own.reconnect_delay.unwrap_or(rules.reconnect_delay);
                rules.max_map_age = None;
                if let OnBusy::Pause(_) = rules.on_try_again {
                    rules.on_try_again = OnBusy::Retry;
                }
            }
            Discovery::Replication | Discovery::Sentinel { .. } => {
                if rules.retries > 0 {
                    rules.on_failure = OnFailure::RefreshAndRetry;
                }
                rules.sharing = Sharing::Pool;
                rules.sources = Sources::Configured;
            }
        }
    }

    /// Returns the command that asks the node at `addr` where the master is.
    pub(super) fn discovery_command(&self, addr: Addr) -> Vec<&str> {
        match self {
            Discovery::Cluster => vec!["CLUSTER", "SLOTS"],
            Discovery::Sentinel { group, sentinels } if sentinels.contains(&addr) => {
                Question::Address.words(group)
            }
            _ => vec!["ROLE"],
        }
    }
}

/// Parses an array that begins with a host and a port, as sentinels and ROLE send them.
pub(super) fn host_and_port(value: &Value) -> Option<Addr> {
    let [ip, port, ..] = value.as_array()? else { return None };
    Some(Addr { ip: Address::from_reply(ip.as_str()?)?, port: port.as_str()?.parse().ok()? })
}

/// Returns the replicas in a reply to ROLE, or `None` if the server is not a master.
pub(super) fn replicas_of_master(role: &Value) -> Option<Vec<Addr>> {
    let [name, _, replicas] = role.as_array()? else { return None };
    if name.as_str()? != "master" {
        return None;
    }
    Some(replicas.as_array()?.iter().filter_map(host_and_port).collect())
}

impl Question {
    pub(super) fn words(self, group: &str) -> Vec<&str> {
        match self {
            Question::Address => vec!["SENTINEL", "get-master-addr-by-name", group],
            Question::AllMasters => vec!["SENTINEL", "MASTERS"],
            Question::OneMaster => vec!["SENTINEL", "MASTER", group],
        }
    }
}

/// Returns the master's address in a sentinel's reply, unless the library would reject it.
pub(super) fn usable_master(question: Question, reply: &Value, group: &str) -> Option<Addr> {
    match question {
        Question::Address => host_and_port(reply),
        Question::AllMasters => {
            let entry = reply.as_array()?.iter().find(|it| field(it, "name") == Some(group))?;
            usable_address(entry, &["s_down", "o_down"])
        }
        Question::OneMaster => {
            usable_address(reply, &["s_down", "disconnected", "failover_in_progress"])
        }
    }
}

/// Returns the address in a sentinel's description of a server, unless it has an unusable flag.
pub(super) fn usable_address(entry: &Value, unusable: &[&str]) -> Option<Addr> {
    if field(entry, "flags")?.split(',').any(|flag| unusable.contains(&flag)) {
        return None;
    }
    let ip = Address::from_reply(field(entry, "ip")?)?;
    Some(Addr { ip, port: field(entry, "port")?.parse().ok()? })
}

fn field<'a>(entry: &'a Value, name: &str) -> Option<&'a str> {
    entry.as_pairs()?.into_iter().find(|(key, _)| key.as_str() == Some(name))?.1.as_str()
}

/// Returns the new address in a message `+switch-master name oldip oldport newip newport`.
pub(super) fn announced_master(message: &Value, group: &str) -> Option<Addr> {
    let [_, _, text] = message.as_array()? else { return None };
    let words: Vec<&str> = text.as_str()?.split(' ').collect();
    let [name, _, _, ip, port] = words[..] else { return None };
    (name == group).then_some(Addr { ip: Address::from_reply(ip)?, port: port.parse().ok()? })
}
