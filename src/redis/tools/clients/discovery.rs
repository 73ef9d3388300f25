//! How an application finds the master of a deployment that is not a cluster.

use super::library::{LibraryRules, OnFailure, Sharing, Sources};
use crate::base::Address;

use crate::redis::Addr;
use crate::resp::Value;

/// The kind of deployment, which decides how an application finds its masters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Discovery {
    /// Asks any node for CLUSTER SLOTS.
    Cluster,
    /// Asks each server for its ROLE, until one is a master.
    Replication,
    /// Asks the sentinels for the address of the master, then that server for its ROLE.
    Sentinel { group: String, sentinels: Vec<Addr> },
}

impl Discovery {
    /// Adapts the rules of a cluster library. Outside a cluster nothing redirects a client, so it
    /// has to look for the master after every failure. Timeouts and retries stay the same.
    pub(super) fn adapt(&self, rules: &mut LibraryRules) {
        if *self == Discovery::Cluster {
            return;
        }
        rules.on_failure = match rules.on_failure {
            _ if rules.retries == 0 => LibraryRules::PLAIN.on_failure,
            OnFailure::BackOff | OnFailure::BackOffThenRefresh => OnFailure::BackOffThenRefresh,
            _ => OnFailure::RefreshAndRetry,
        };
        rules.sharing = Sharing::Pool;
        rules.sources = Sources::Configured;
    }

    /// Returns the command that asks the node at `addr` where the master is.
    pub(super) fn discovery_command(&self, addr: Addr) -> Vec<&str> {
        match self {
            Discovery::Cluster => vec!["CLUSTER", "SLOTS"],
            Discovery::Sentinel { group, sentinels } if sentinels.contains(&addr) => {
                vec!["SENTINEL", "get-master-addr-by-name", group]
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
