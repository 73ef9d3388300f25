//! The datasets that are copied before a remedy changes a real deployment.
//!
//! They follow from the kinds of its steps, never from a rehearsal. A step counts as harmful unless
//! it is listed here. The files of a running server are a dataset too: they may have keys that its
//! memory has lost, and a dump or a sync overwrites them.

use std::collections::BTreeSet;

use super::directory::{Contact, Directory};
use super::remedy::{Remedy, RemedyStep};
use engine::base::tr;
use engine::trace::HostId;
use support::{counted, size};

/// The commands that can neither replace nor delete a dataset.
const HARMLESS: [&str; 3] =
    ["CONFIG REWRITE", "CONFIG SET min-replicas-to-write", "CLUSTER FORGET"];
/// The commands whose effect is limited to the shards of the nodes that they name.
const LOCAL: [&str; 6] = [
    "BGSAVE",
    "CLUSTER FAILOVER",
    "CLUSTER REPLICATE",
    "CLUSTER SETSLOT",
    "CONFIG SET",
    "REPLICAOF",
];

/// The data of a real server.
#[derive(Clone, Debug)]
pub struct Holding {
    /// The master that the server belongs to.
    pub shard: HostId,
    pub source: CopySource,
    /// Whether something is wrong in the shard, so that any change may set off a failover there.
    pub is_troubled: bool,
    /// Whether it is a master that the deployment may overwrite by itself.
    pub is_contested: bool,
    pub keys: Option<u64>,
    pub bytes: Option<u64>,
    /// Whether it is a replica that is not connected to its master.
    pub is_unlinked: bool,
}

impl Contact {
    /// Returns whether it is a real server that may have data, and does not reply.
    pub fn is_silent_server(&self) -> bool {
        self.holding.as_ref().is_some_and(|holding| holding.source == CopySource::Files)
    }

    pub fn is_contested(&self) -> bool {
        self.holding.as_ref().is_some_and(|holding| holding.is_contested)
    }
}

/// Where the data that a server serves is copied from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopySource {
    Memory,
    /// The server does not reply.
    Files,
    /// The server is a read-only replica that is in sync, so the copy of its master is enough.
    Master,
}

#[derive(Default)]
pub(super) struct Copies {
    /// The servers whose data the remedy could touch.
    pub scope: BTreeSet<HostId>,
    /// The servers whose files are copied. That comes first, because a dump overwrites them.
    pub files: Vec<HostId>,
    pub memories: Vec<HostId>,
}

impl Copies {
    pub fn of(remedy: &Remedy, directory: &Directory) -> Copies {
        let harmful = Vec::from_iter(remedy.steps.iter().filter(|step| !is_harmless(step)));
        // Sentinels may demote a second master while the operator only waits.
        if harmful.is_empty() && !directory.entries.iter().any(Contact::is_contested) {
            return Copies::default();
        }
        let shard = |node: HostId| Some(directory.entry(node).holding.as_ref()?.shard);
        let named: BTreeSet<HostId> =
            harmful.iter().flat_map(|step| step.nodes()).filter_map(shard).collect();
        let touches_all = !harmful.iter().all(|step| is_local(step, directory));
        let mut copies = Copies::default();
        for (node, entry) in directory.nodes() {
            let Some(holding) = &entry.holding else { continue };
            if touches_all || holding.is_troubled || named.contains(&holding.shard) {
                copies.add(node, holding);
            }
        }
        copies
    }

    fn add(&mut self, node: HostId, holding: &Holding) {
        self.scope.insert(node);
        if holding.is_troubled || holding.source == CopySource::Files {
            self.files.push(node);
        }
        if holding.source == CopySource::Memory {
            self.memories.push(node);
        }
    }

    /// Says what is copied. `None` if nothing is.
    pub fn clause(&self, directory: &Directory) -> Option<String> {
        let files = directory.names(&self.files);
        let memories = directory.names(&self.memories);
        match (files.is_empty(), memories.is_empty()) {
            (true, true) => None,
            (true, false) => Some(tr!("copy the data of {memories}", "备份 {memories} 的数据")),
            (false, true) => Some(tr!("copy the files of {files}", "备份 {files} 的文件")),
            (false, false) => Some(tr!(
                "copy the files of {files}, then the memory of {memories}",
                "先备份 {files} 的文件，再备份 {memories} 内存中的数据"
            )),
        }
    }

    /// Says what the copies of the running servers cost, if their size is known.
    pub fn cost(&self, directory: &Directory) -> Option<String> {
        let DataSize { keys, bytes } = self.size_in_memory(directory)?;
        let count = counted(keys, "key", "个键");
        let bytes = size(bytes);
        (keys > 0).then(|| {
            tr!(
                "Copying {count} forks the servers, and can take {bytes} of memory and of disk space.",
                "备份 {count}需要服务器 fork，最多会额外占用 {bytes} 内存和同样多的磁盘空间。"
            )
        })
    }

    /// Returns `None` if the size of any copied server is unknown.
    fn size_in_memory(&self, directory: &Directory) -> Option<DataSize> {
        let mut keys = 0;
        let mut bytes = 0;
        for &node in &self.memories {
            let holding = directory.entry(node).holding.as_ref()?;
            keys = holding.keys?.saturating_add(keys);
            bytes = holding.bytes?.saturating_add(bytes);
        }
        Some(DataSize { keys, bytes })
    }
}

struct DataSize {
    keys: u64,
    bytes: u64,
}

pub(super) fn is_harmless(step: &RemedyStep) -> bool {
    match step {
        RemedyStep::Wait(_)
        | RemedyStep::Sleep(_)
        | RemedyStep::FreeDisk(_)
        | RemedyStep::FreeMemory(_) => true,
        RemedyStep::Command { name, .. } => HARMLESS.contains(name),
        _ => false,
    }
}

/// Returns whether a step can only affect the troubled shards, and those that it names.
fn is_local(step: &RemedyStep, directory: &Directory) -> bool {
    if step.nodes().iter().any(|&node| directory.entry(node).is_sentinel) {
        return false;
    }
    match step.without_retry() {
        RemedyStep::Command { name, .. } => LOCAL.iter().any(|start| name.starts_with(start)),
        RemedyStep::Tool { .. } | RemedyStep::RepairNetwork(_) => false,
        _ => true,
    }
}
