//! The operator's names for the nodes of a rehearsal, and how to connect to them.

use super::copies::Holding;
use super::hazards::OtherGroups;
use super::rehearsal::recovery_limit;
use super::remedy::password;
use engine::base::{Dur, Id as _};
use engine::redis_output::Address;
use engine::trace::HostId;
use engine::world::World;
use support::{abbreviated_names, shell_quote};

/// The variable from which redis-cli takes its password.
pub(crate) const PASSWORD: &str = "REDISCLI_AUTH";

#[derive(Clone, Debug, Default)]
pub struct Directory {
    /// One for each node of the plan.
    pub entries: Vec<Contact>,
    /// The user with whom the operator logs in, unless it is the default user.
    pub user: Option<String>,
    /// How long a wait may take with a small dataset.
    pub patience: Dur,
    pub other_groups: OtherGroups,
}

#[derive(Clone, Debug, Default)]
pub struct Contact {
    pub name: String,
    /// `None` if the evidence does not show it.
    pub address: Option<Address>,
    pub is_tls: bool,
    /// The node's id in a cluster, if it is known.
    pub id: Option<String>,
    /// The real id for which an earlier id of the simulated node stands.
    pub former_id: Option<String>,
    /// The environment variable with the node's password, unless it is `PASSWORD`.
    pub password: Option<String>,
    pub is_sentinel: bool,
    /// Whether the process does not exist before a plan starts it.
    pub is_new: bool,
    /// The host on which a real process runs. `None` if it may be any.
    pub machine: Option<String>,
    /// The path of a real server's dump, if the replies show it.
    pub dump: Option<String>,
    /// Set for real servers that may have data.
    pub holding: Option<Holding>,
    /// Signs that a real process is still in the state on which a plan relies.
    pub signs: Vec<StateSign>,
}

#[derive(Clone, Debug)]
pub enum StateSign {
    NoReply,
    /// The reply to a read-only command has these lines.
    Reply {
        question: String,
        lines: Vec<String>,
    },
}

impl Directory {
    /// Returns the names and addresses that the nodes have in a run.
    pub fn of_run(w: &World) -> Directory {
        let mut passwords: Vec<&str> = Vec::new();
        let mut entries = Vec::new();
        for node in w.node_hosts() {
            let own = password(w, node);
            if !own.is_empty() && !passwords.contains(&own) {
                passwords.push(own);
            }
            let variable = match passwords.iter().position(|known| *known == own) {
                // The first password is in the usual variable.
                None | Some(0) => None,
                Some(index) => Some(format!("PASSWORD_{}", index + 1)),
            };
            let at = w.plan.nodes[node.index()].addr();
            entries.push(Contact {
                name: w.names.host_name(node).into(),
                address: Some(Address { host: at.ip.to_string(), port: at.port }),
                id: w.node_id(node).map(|id| w.names.node_name(id).to_string()),
                password: variable,
                is_sentinel: w.plan.nodes[node.index()].sentinel.is_some(),
                ..Contact::default()
            });
        }
        Directory { entries, patience: recovery_limit(w), ..Directory::default() }
    }

    pub fn entry(&self, node: HostId) -> &Contact {
        &self.entries[node.index()]
    }

    pub fn nodes(&self) -> impl Iterator<Item = (HostId, &Contact)> {
        self.entries.iter().enumerate().map(|(index, entry)| (HostId::new(index), entry))
    }

    /// Returns the URL of each process whose address is known.
    pub fn urls(&self) -> Vec<String> {
        let user = self.user.as_ref().map(|user| format!("{user}@")).unwrap_or_default();
        let url = |address| shell_quote(&format!("redis://{user}{address}")).to_string();
        self.addresses().map(url).collect()
    }

    /// Returns the addresses that are known.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.entries.iter().filter_map(|entry| entry.address.as_ref())
    }

    /// Names the first few nodes, and counts the rest.
    pub fn names(&self, nodes: &[HostId]) -> String {
        abbreviated_names(&nodes.iter().map(|&node| self.short_name(node)).collect::<Vec<_>>())
    }

    /// Returns a node's name, without the port if no other node is on its host.
    fn short_name(&self, node: HostId) -> &str {
        let entry = self.entry(node);
        let Some(Address { host, .. }) = &entry.address else { return &entry.name };
        let is_alone = self.addresses().filter(|other| other.host == *host).count() == 1;
        if entry.name.contains(':') && is_alone { host } else { &entry.name }
    }
}
