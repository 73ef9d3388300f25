//! What a script has to know about each process: what to copy, and what to check.

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use analysis::{Contact, CopySource, Directory, Holding, StateSign};
use engine::base::{Dur, Id as _};
use engine::trace::HostId;

/// The fields of INFO that a restart or a change of roles alters.
const ROLE_FIELDS: [&str; 4] = ["run_id", "role", "master_host", "master_port"];
/// The fields of CLUSTER INFO that a failover or a change of slots alters.
const CLUSTER_FIELDS: [&str; 3] = ["cluster_state", "cluster_slots_assigned", "cluster_my_epoch"];

impl Deployment {
    /// `patience` is how long a wait may take.
    pub fn directory(&self, patience: Dur) -> Directory {
        let mut entries = Vec::new();
        for (index, node) in self.nodes.iter().enumerate() {
            let mut contact = Contact { is_sentinel: node.is_sentinel(), ..node.contact.clone() };
            if contact.address.is_some() && node.presence != Presence::Gone {
                let may_have_data = !node.is_sentinel() || node.may_be_server;
                contact.holding = may_have_data.then(|| self.holding(index));
                contact.signs = self.signs(index);
            }
            entries.push(contact);
        }
        Directory { entries, user: self.user.clone(), patience, ..Directory::default() }
    }

    fn holding(&self, server: usize) -> Holding {
        let node = &self.nodes[server];
        let shard = node.master.unwrap_or(server);
        let source = if !node.is_running() {
            CopySource::Files
        } else if self.is_in_sync(server) && node.fields.flag("slave_read_only") != Some(false) {
            CopySource::Master
        } else {
            CopySource::Memory
        };
        Holding {
            shard: HostId::new(shard),
            source,
            is_troubled: self.is_troubled(shard),
            is_contested: node.faults.is_contested,
            keys: node.keys(),
            bytes: node.number("used_memory").and_then(|bytes| bytes.try_into().ok()),
            is_unlinked: node.is_link_down(),
        }
    }

    fn signs(&self, process: usize) -> Vec<StateSign> {
        let node = &self.nodes[process];
        if !node.is_running() {
            return vec![StateSign::NoReply];
        }
        let mut lines = field_lines(node, &ROLE_FIELDS);
        if self.is_in_sync(process) {
            lines.push("master_link_status:up".into());
        }
        let mut signs = vec![StateSign::Reply { question: "info".into(), lines }];
        let lines = field_lines(node, &CLUSTER_FIELDS);
        if !lines.is_empty() {
            signs.push(StateSign::Reply { question: "cluster info".into(), lines });
        }
        if let Some((group, master)) = self.group.as_ref().zip(node.named_master.as_ref()) {
            signs.push(StateSign::Reply {
                question: format!("sentinel get-master-addr-by-name {group}"),
                lines: vec![master.host.clone(), master.port.to_string()],
            });
        }
        signs
    }
}

fn field_lines(node: &ObservedNode, names: &[&str]) -> Vec<String> {
    names.iter().filter_map(|name| Some(format!("{name}:{}", node.field(name)?))).collect()
}
