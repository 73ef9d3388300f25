//! The replies of one process, and the other processes that they name.

use std::io;

use super::logins::password_hint;
use super::script_hint;
use super::target::is_valid_address;
use super::visit::{Login, query_process};
use crate::what_if::evidence::{Address, Asked, Evidence, RecordFlag, Silence, Witness};
use engine::base::{Bilingual, Error, Lang, text};
use engine::redis_output::NodeFlags;
use support::printable;

/// The replies of one process.
pub(super) struct Visit {
    pub address: Address,
    pub transcript: String,
    /// Why the connection failed, if it did.
    pub failure: Option<io::Error>,
    pub witness: Witness,
}

impl Visit {
    pub fn of(address: &Address, logins: &[&Login], questions: &[Vec<&str>]) -> Visit {
        let mut transcript = String::new();
        let outcome = Lang::En.scope(|| query_process(address, logins, questions, &mut transcript));
        // A reply that cannot be read is reported with the whole transcript.
        let witnesses = Evidence::read("", &transcript).unwrap_or_default().witnesses;
        let witness = witnesses.into_iter().next().unwrap_or_default();
        Visit { address: address.clone(), transcript, failure: outcome.err(), witness }
    }

    pub fn is_sentinel(&self) -> bool {
        self.witness.fields.contains_key("sentinel_masters")
    }

    pub fn is_cluster_node(&self) -> bool {
        self.witness.fields.flag("cluster_enabled") == Some(true)
    }

    /// Returns the witness, or an error that says why the process has given no reply at all.
    pub fn require_reply(&self) -> Result<&Witness, Error> {
        let silence = match &self.witness.silence {
            Some(silence) if !self.witness.has_replied() => silence,
            _ => return Ok(&self.witness),
        };
        let problem = Error::new(Bilingual::new(|| silence.describe(&self.address.to_string())));
        let another = text!(
            "check the address, or pass that of another node or sentinel",
            "请检查地址，或改用另一个节点或哨兵的地址"
        );
        Err(match silence {
            Silence::Error(error) if error.starts_with("NOAUTH") || error.starts_with("WRONG") => {
                problem.with_help(password_hint())
            }
            Silence::Error(_) => problem,
            Silence::Unreachable => {
                let why = self.failure.as_ref().map(io::Error::to_string).unwrap_or_default();
                let why = printable(&why);
                let problem = problem.within(|what| text!("{what}: {why}", "{what}：`{why}`"));
                problem.with_help(script_hint(&self.address.to_string()))
            }
            _ => problem.with_help(another),
        })
    }

    /// Returns the node id and the run id of the process.
    pub fn ids(&self) -> impl Iterator<Item = String> {
        let node = self.witness.table.as_ref().and_then(|table| table.myself());
        let run_id = self.witness.fields.text("run_id").map(String::from);
        node.map(|node| node.name.to_string()).into_iter().chain(run_id)
    }

    /// Returns the processes that the reply names. `first` is what the first process was asked.
    pub fn named_processes<'a>(&self, first: Asked<'a>) -> Vec<Lead<'a>> {
        let mut leads = Vec::new();
        let mut add = |address: Option<Address>, id: Option<String>, asked| {
            if let Some(address) = address {
                leads.push(Lead { address, id, asked });
            }
        };
        let Witness { table, records, fields, .. } = &self.witness;
        for node in table.iter().flat_map(|table| &table.nodes) {
            if !node.flags.has(NodeFlags::HANDSHAKE) && !node.flags.has(NodeFlags::NOADDR) {
                add(Address::of_node(node), Some(node.name.to_string()), Asked::ClusterNode);
            }
        }
        for record in records {
            let asked = if record.has(RecordFlag::Sentinel) { first } else { Asked::Server };
            add(record.address(), record.text("runid").map(String::from), asked);
        }
        let is_cluster = first == Asked::ClusterNode;
        if !is_cluster || self.lacks_address_of_master() {
            let asked = if is_cluster { first } else { Asked::Server };
            add(fields.master(), None, asked);
        }
        if !is_cluster {
            for replica in self.witness.connected_replicas() {
                add(Some(replica), None, Asked::Server);
            }
        }
        // Another host's loopback address would lead to this host.
        leads.retain(|lead| self.address.is_loopback() || !lead.address.is_loopback());
        leads.retain(|lead| is_valid_address(&lead.address));
        leads
    }

    /// A table has no address for a master that has come back as another node.
    fn lacks_address_of_master(&self) -> bool {
        let Some(table) = &self.witness.table else { return false };
        let master = table.myself().and_then(|me| table.node(me.master?));
        master.is_some_and(|master| master.flags.has(NodeFlags::NOADDR))
    }
}

/// A process that a reply names.
pub(super) struct Lead<'a> {
    pub address: Address,
    /// Its node id or run id.
    pub id: Option<String>,
    pub asked: Asked<'a>,
}
