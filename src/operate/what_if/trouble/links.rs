//! Finds the silent processes and the broken links of a deployment, and states them as facts.

use std::collections::BTreeSet;

use super::deployment::Deployment;
use super::node::{LONG_SILENCE, Presence};
use engine::base::{Dur, tr};

/// Why a replica is not connected to its running master.
enum BrokenLink {
    FullSync,
    /// It has only been down for this time, and may come back by itself.
    Recent(Dur),
    Cut,
    Lasting {
        is_locked_out: bool,
    },
}

impl Deployment {
    /// Describes the silent processes. The causes say what has become of the masters.
    pub fn absences(&self) -> Vec<String> {
        let mut facts = Vec::new();
        if let Some(names) = self.absent_names(|presence| presence == Presence::Stopped) {
            facts.push(tr!("nothing listens at {names}", "{names} 上没有进程在监听"));
        }
        if let Some(names) = self.absent_names(|presence| presence == Presence::Frozen) {
            facts.push(tr!("connections to {names} get no reply", "{names} 能连上，但没有回复"));
        }
        if let Some(names) = self.absent_names(Presence::is_unsure) {
            facts.push(tr!("no reply from {names}", "{names} 没有回复"));
        }
        facts
    }

    /// Names the processes whose presence passes a test, except for masters. `None` if none does.
    fn absent_names(&self, test: fn(Presence) -> bool) -> Option<String> {
        let nodes = self.indices_where(|node| {
            node.contact.address.is_some() && !node.heads_shard() && test(node.presence)
        });
        (!nodes.is_empty()).then(|| self.names(&nodes))
    }

    /// Adds the facts about links, which do not depend on the kind of deployment.
    pub fn add_broken_links(&mut self) {
        self.add_broken_replication();
        self.findings.facts.extend(self.describe_cuts());
    }

    /// Describes the replicas that are not connected to their master, although it runs.
    fn add_broken_replication(&mut self) {
        let mut syncing = Vec::new();
        let mut disconnected = Vec::new();
        for replica in self.indices_where(|node| node.is_running() && !node.is_sentinel()) {
            let Some(master) = self.followed(replica).or(self.nodes[replica].master) else {
                continue;
            };
            self.discard_unconfirmed_sync(replica, master);
            match self.broken_link(replica, master) {
                None => {}
                Some(BrokenLink::FullSync) => {
                    syncing.push(replica);
                    self.wait_for(LONG_SILENCE);
                }
                Some(BrokenLink::Recent(time)) => {
                    disconnected.push(replica);
                    self.wait_for(LONG_SILENCE + Dur::secs(1) - time);
                }
                Some(BrokenLink::Cut) => {
                    self.cuts.insert((replica, master));
                }
                Some(BrokenLink::Lasting { is_locked_out }) => {
                    disconnected.push(replica);
                    self.nodes[replica].faults.is_locked_out = is_locked_out;
                }
            }
        }
        if !syncing.is_empty() {
            self.findings.facts.push(self.describe_full_sync(&syncing));
        }
        if !disconnected.is_empty() {
            self.findings.facts.push(self.describe_disconnected(&disconnected));
        }
    }

    /// A replica that its master turns away also reports a full sync, for a moment each time.
    fn discard_unconfirmed_sync(&mut self, replica: usize, master: usize) {
        let is_linked =
            |&other: &usize| self.is_in_sync(other) && self.followed(other) == Some(master);
        if self.nodes[replica].is_syncing() {
            let linked = (0..self.nodes.len()).filter(is_linked).count() as i64;
            if self.nodes[master].number("connected_slaves") == Some(linked) {
                self.nodes[replica].fields.retain(|name| name != "master_sync_in_progress");
            }
        }
    }

    /// Returns `None` if the link works, or if the state of the master explains why it does not.
    fn broken_link(&self, replica: usize, master: usize) -> Option<BrokenLink> {
        let node = &self.nodes[replica];
        let head = &self.nodes[master];
        let is_down = node.is_link_down() || node.has_lost_touch();
        let is_explained = !head.is_running()
            || head.error.is_some()
            || head.is_loading()
            || head.is_replica() && !self.is_in_sync(master)
            || head.faults.has_moved
            || head.faults.is_emptied;
        if !is_down || is_explained {
            return None;
        }
        Some(if node.is_syncing() {
            BrokenLink::FullSync
        } else if let Some(time) = node.time_apart()
            && !node.has_lost_touch()
        {
            BrokenLink::Recent(time)
        } else if self.is_cut(replica) || self.is_cut(master) {
            BrokenLink::Cut
        } else {
            let errors = ["errorstat_WRONGPASS", "errorstat_NOAUTH"];
            let is_locked_out = errors.iter().any(|name| head.field(name).is_some());
            BrokenLink::Lasting { is_locked_out }
        })
    }

    fn describe_cuts(&self) -> Option<String> {
        let &(from, to) = self.cuts.first()?;
        let from = self.names(&[from]);
        let to = self.names(&[to]);
        let links: BTreeSet<_> = self.cuts.iter().map(|&(a, b)| (a.min(b), a.max(b))).collect();
        Some(match links.len() {
            1 => tr!(
                "{from} gets no reply from {to}, which runs",
                "{to} 仍在运行，但 {from} 收不到它的回复"
            ),
            links => tr!(
                "{links} pairs of running processes are out of touch, such as {from} and {to}",
                "有 {links} 对运行中的进程互相联系不上，例如 {from} 和 {to}"
            ),
        })
    }

    fn describe_full_sync(&self, replicas: &[usize]) -> String {
        let names = self.names(replicas);
        tr!("a full sync is running on {names}", "{names} 正在全量同步")
    }

    fn describe_disconnected(&self, replicas: &[usize]) -> String {
        let names = self.names(replicas);
        let master = if replicas.iter().any(|&replica| self.nodes[replica].faults.is_locked_out) {
            tr!("and the master has refused logins", "而主节点拒绝过登录")
        } else {
            tr!("although the master runs", "而主节点仍在运行")
        };
        tr!(
            "replication is down on {names}, {master}. The replica's log has the reason",
            "{names} 的复制已中断，{master}。从节点的日志里有具体原因"
        )
    }
}
