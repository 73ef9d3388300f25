//! The data that a node has in memory, or would load from its files.

use super::World;
use super::plan::Action;
use super::plan::ClientPlan;
use super::plan::Plan;
use crate::base::Id as _;
use crate::params::Config;
use crate::redis::data::keyspace::Databases;
use crate::redis::server::command::{self, CommandFlags};
use crate::redis::tools::clients::ClientSpec;
use crate::redis::{ReplId, StoredData};
use crate::trace::HostId;

/// The data of a running node, or the data that a stopped node would load.
#[derive(Clone, Copy, Default)]
pub struct Dataset<'a> {
    pub data: Option<&'a Databases>,
    /// The replication id and offset of the data, if known.
    pub position: Option<(ReplId, i64)>,
}

impl Dataset<'_> {
    pub fn keys(self) -> u64 {
        self.data.map_or(0, |data| data.keys_and_bytes().0)
    }
}

impl Action {
    /// Returns whether it is a command that may write keys.
    pub fn may_write_keys(&self) -> bool {
        let name = self.request().and_then(|request| request.first());
        name.and_then(|name| command::lookup(name.as_bytes())).is_some_and(|spec| {
            spec.flags.contains(CommandFlags::WRITE)
                || ["debug", "eval", "fcall"].contains(&spec.name)
        })
    }
}

impl Plan {
    /// Returns the commands of steps that may write keys.
    pub(crate) fn writing_commands(&self) -> impl Iterator<Item = &[String]> {
        let actions = self.steps.iter().map(|step| &step.action);
        actions.filter(|action| action.may_write_keys()).filter_map(Action::request)
    }
}

impl World {
    /// Returns the keys and values of a running server.
    pub fn db(&self, host: HostId) -> Option<&Databases> {
        let server = self.server(host)?;
        match &self.hosts[host].real {
            Some(real) => real.data().map(|data| &**data),
            None => Some(&server.db),
        }
    }

    pub fn dataset(&self, host: HostId) -> Dataset<'_> {
        let disk = &self.hosts[host].disk;
        if let Some(s) = self.server(host).filter(|s| !s.loading) {
            return Dataset { data: self.db(host), position: Some((s.repl.replid, s.repl.offset)) };
        }
        // With `appendonly yes`, Redis ignores the dump file.
        if self.saved_config(host).appendonly {
            let data = match disk.aof.as_ref().map(|aof| &aof.written) {
                Some(StoredData::Data(data)) => Some(&**data),
                _ => None,
            };
            return Dataset { data, position: None };
        }
        let Some(rdb) = &disk.rdb else { return Dataset::default() };
        Dataset { data: Some(&rdb.data), position: rdb.repl.map(|(id, offset, _)| (id, offset)) }
    }

    /// Keeps the data of a master whose process ends, so that its successor can be compared.
    pub(super) fn keep_last_data(&mut self, host: HostId) {
        let lists_writes = |client: &ClientPlan| {
            matches!(client.spec, ClientSpec::Writer { .. } | ClientSpec::Sentinel(_))
        };
        if let Some(server) = self.server(host).filter(|it| it.is_master() && !it.loading)
            && self.hosts[host].real.is_none()
            && (self.plan.writing_commands().next().is_some()
                || self.plan.clients.iter().any(lists_writes))
        {
            self.last_data.insert(host, server.db.snapshot());
        }
    }

    pub(crate) fn last_data(&self, host: HostId) -> Option<&Databases> {
        self.last_data.get(&host)
    }

    /// Returns whether the replication stream of a running node has passed through a dataset.
    pub fn continues_stream(&self, node: HostId, earlier: Dataset<'_>) -> bool {
        let (Some(server), Some((id, offset))) = (self.server(node), earlier.position) else {
            return false;
        };
        let repl = &server.repl;
        let is_in_current_history = id == repl.replid && offset <= repl.offset;
        let is_in_previous_history =
            id == repl.replid2 && repl.second_offset.is_some_and(|end| offset < end);
        is_in_current_history || is_in_previous_history
    }

    /// Returns the configuration with which a node would start.
    pub fn saved_config(&self, host: HostId) -> &Config {
        self.hosts[host].disk.conf.as_ref().unwrap_or(&self.plan.nodes[host.index()].conf)
    }
}
