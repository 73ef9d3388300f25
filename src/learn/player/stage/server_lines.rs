//! The lines in the box of a master, a replica or a silent server, the most important first.

use super::{Phrase, Scene, format_bytes};
use crate::player::ink::Ink;
use engine::base::{Id, tr};
use engine::trace::HostId;
use engine::world::probe::view::{Opinion, Process};

impl Scene<'_> {
    pub(super) fn master_lines(&self, node: usize) -> Vec<Phrase> {
        let mut lines = Vec::new();
        if let Some(candidate) = self.voted_for(node) {
            lines.push(self.vote_line(self.name(candidate)));
        }
        lines.extend(self.redirection_line(node));
        lines.extend(self.known_nodes(node));
        if self.is_refusing(node) {
            let text = tr!("refuses commands", "拒绝命令");
            lines.push(Phrase::new(text, Ink::Bad).or(tr!("refuses", "拒绝")));
        }
        if let Some(by) = self.successor(node) {
            lines.push(self.replacement_line(by));
        }
        lines.extend(self.suspicion_line(node));
        let slots = self.node(node).slots;
        let keys = self.shown_keys(node).map(|keys| Phrase::new(self.key_count(keys), Ink::Text));
        if slots > 0 {
            lines.extend(keys);
            lines.push(self.slot_count(slots.into()));
        } else if self.is_cluster() && lines.is_empty() {
            lines.push(Phrase::new(tr!("no slots", "没有槽"), Ink::Faint));
        } else {
            lines.extend(keys);
        }
        lines
    }

    pub(super) fn replica_lines(&self, node: usize) -> Vec<Phrase> {
        let mut lines = Vec::from_iter(self.redirection_line(node));
        if self.lanes.at(node, self.now()).syncing {
            let text = tr!("loading a full copy", "正在全量同步");
            lines.push(Phrase::new(text, Ink::Accent).or(tr!("syncing", "同步中")));
        } else if let Some(bytes) = self.lasting_lag(node) {
            let text = self.lag_text(bytes);
            lines.push(Phrase::new(text, Ink::Warn).or(tr!("behind", "落后")));
        }
        lines.extend(self.suspicion_line(node));
        lines.push(self.link_line(node));
        if let Some(keys) = self.shown_keys(node) {
            lines.push(Phrase::new(self.key_count(keys), Ink::Faint));
        }
        lines
    }

    /// Says what the others make of a node that is silent or cut off.
    pub(super) fn opinion_line(&self, node: usize) -> Option<Phrase> {
        if let Some(successor) = self.successor(node) {
            return Some(self.replacement_line(successor));
        }
        let view = self.node(node);
        Some(match view.opinion {
            Opinion::Failed => {
                let (verdict, ink) = self.verdict(Opinion::Failed);
                let text = if self.is_cluster() {
                    tr!("{verdict}: masters agree", "{verdict}：主节点已认定")
                } else {
                    tr!("{verdict}: quorum agrees", "{verdict}：客观下线")
                };
                Phrase::new(text, ink).or(verdict)
            }
            Opinion::Suspected => {
                let (verdict, ink) = self.verdict(Opinion::Suspected);
                let text = if self.is_cluster() {
                    tr!("{verdict}: suspected", "{verdict}：疑似下线")
                } else {
                    tr!("{verdict}: suspected", "{verdict}：主观下线")
                };
                Phrase::new(text, ink).or(verdict)
            }
            _ if view.process == Process::Starting => {
                Phrase::new(tr!("loading", "加载中"), Ink::Warn)
            }
            _ if self.is_responsive(node) => return None,
            _ if self.is_cluster() => {
                let text = tr!("not yet suspected", "还没被怀疑");
                Phrase::new(text, Ink::Warn).or(tr!("silent", "无响应"))
            }
            _ if self.world.plan.has_sentinels() => {
                Phrase::new(tr!("not yet SDOWN", "尚未判定下线"), Ink::Warn)
            }
            _ => Phrase::new(tr!("no reply", "没有响应"), Ink::Bad),
        })
    }

    fn redirection_line(&self, node: usize) -> Option<Phrase> {
        let redirections = self.redirections();
        if let Some(redirection) = redirections.iter().find(|it| it.from == node) {
            let word = redirection.word;
            let target = self.name(redirection.to);
            let text = tr!("{word}: go to {target}", "{word}：去找 {target}");
            return Some(Phrase::new(text, Ink::Warn).or(word));
        }
        let is_asked_again = redirections.iter().any(|it| it.to == node && it.is_retried);
        if !is_asked_again {
            return None;
        }
        let text = tr!("gets the second try", "收到重发的请求");
        Some(Phrase::new(text, Ink::Good).or(tr!("2nd try", "重发")))
    }

    /// Returns `None` if the node serves slots, or is part of a shard and knows all others.
    fn known_nodes(&self, node: usize) -> Option<Phrase> {
        let table_size = self.world.bus(HostId::new(node))?.nodes.order().len();
        let others = table_size - 1;
        if others == 0 {
            let text = tr!("knows nobody", "不认识任何节点");
            return Some(Phrase::new(text, Ink::Warn).or(tr!("alone", "孤立")));
        }
        let buses = self.world.servers().filter_map(|(_, server)| server.bus.as_ref());
        let largest_table = buses.map(|bus| bus.nodes.order().len()).max();
        let knows_all = largest_table == Some(table_size);
        // A node that is joining takes a moment to become known.
        let is_working = self.node(node).slots > 0 && !self.is_refusing(node);
        if is_working || knows_all && self.shard_of(node).is_some() {
            return None;
        }
        Some(match others {
            1 => {
                let text = tr!("knows 1 other", "认识 1 个节点");
                Phrase::new(text, Ink::Text).or(self.knows(1))
            }
            _ if knows_all => {
                let forms = [
                    tr!("no slots, knows {others} others", "没有槽，认识 {others} 个节点"),
                    tr!("no slots, knows {others}", "无槽，认识 {others} 个"),
                    tr!("no slots", "没有槽"),
                ];
                Phrase::of(forms, Ink::Text)
            }
            _ => {
                let text = tr!("knows {others} others", "认识 {others} 个节点");
                Phrase::new(text, Ink::Text).or(self.knows(others))
            }
        })
    }

    /// Names the nodes that this one suspects, or else has declared failed, unless all are
    /// replaced. A node that does not run has that verdict in its own box.
    fn suspicion_line(&self, node: usize) -> Option<Phrase> {
        if self.view.nodes.iter().all(|other| other.doubts == 0) {
            return None;
        }
        let nodes = self.open_doubts(node, Opinion::Suspected);
        if !nodes.is_empty() {
            let names = self.names(&nodes);
            let count = nodes.len();
            let forms = [
                tr!("suspects {names}", "怀疑 {names}"),
                tr!("suspects {count} nodes", "怀疑 {count} 个节点"),
                tr!("{names}: PFAIL", "{names}：PFAIL"),
                tr!("suspects {count}", "怀疑 {count} 个"),
            ];
            return Some(Phrase::of(forms, Ink::Warn));
        }
        let mut failed = self.open_doubts(node, Opinion::Failed);
        failed.retain(|&other| self.is_responsive(other));
        if failed.is_empty() {
            return None;
        }
        let names = self.names(&failed);
        let count = failed.len();
        let forms = [
            tr!("sees {names} as FAIL", "认为 {names} 已下线"),
            tr!("sees {count} FAIL", "{count} 个已下线"),
        ];
        Some(Phrase::of(forms, Ink::Bad))
    }

    /// Returns the nodes of which `holder` has this opinion, unless all have been replaced.
    fn open_doubts(&self, holder: usize, opinion: Opinion) -> Vec<usize> {
        let all = self.node_hosts();
        let doubted = Vec::from_iter(all.filter(|&other| self.opinion(holder, other) == opinion));
        let is_open = doubted.iter().any(|&other| self.successor(other).is_none());
        if is_open { doubted } else { Vec::new() }
    }

    /// Returns what a cluster node thinks of another.
    pub(super) fn opinion(&self, holder: usize, about: usize) -> Opinion {
        self.world.opinion(HostId::new(holder), HostId::new(about))
    }

    /// Returns the number of keys of a node, if keys matter in this run.
    fn shown_keys(&self, node: usize) -> Option<u64> {
        self.has_keys().then(|| self.world.dataset(HostId::new(node)).keys())
    }

    /// Whether there are keys anywhere, or will be soon.
    fn has_keys(&self) -> bool {
        let has_dump = |node: usize| {
            let dump = self.world.hosts[HostId::new(node)].disk.rdb.as_ref();
            dump.is_some_and(|dump| dump.data.has_keys())
        };
        !self.client_hosts().is_empty()
            || self.followed_write().is_some()
            || self.world.servers().any(|(_, server)| server.db.has_keys())
            || self.node_hosts().any(has_dump)
    }

    /// Returns how many bytes a replica is behind, if something keeps it from following its master.
    pub(super) fn lasting_lag(&self, replica: usize) -> Option<u64> {
        let behind = self.node(replica).lag? as u64;
        (behind > 0 && self.is_lagging(replica, self.master_of(replica)?)).then_some(behind)
    }

    fn link_line(&self, replica: usize) -> Phrase {
        let name = self.node(replica).master.as_deref().unwrap_or_default();
        let forms = if self.node(replica).link == Some(true) {
            [tr!("copy of {name}", "{name} 的副本"), tr!("of {name}", "复制 {name}")]
        } else if self.master_of(replica).is_some_and(|master| !self.is_lagging(replica, master)) {
            [tr!("connecting to {name}", "正在连接 {name}"), tr!("connecting", "连接中")]
        } else {
            [tr!("no link to {name}", "与 {name} 断开"), tr!("no link", "断开")]
        };
        Phrase::of(forms, Ink::Faint)
    }

    fn replacement_line(&self, successor: usize) -> Phrase {
        let successor = self.name(successor);
        let forms = [
            tr!("replaced by {successor}", "由 {successor} 接替"),
            tr!("now {successor}", "{successor} 接替"),
        ];
        Phrase::of(forms, Ink::Faint)
    }

    pub(super) fn lag_text(&self, bytes: u64) -> String {
        let bytes = format_bytes(bytes);
        tr!("{bytes} behind", "落后 {bytes}")
    }

    pub(super) fn key_count(&self, keys: u64) -> String {
        match keys {
            1 => tr!("1 key", "1 个键"),
            _ => tr!("{keys} keys", "{keys} 个键"),
        }
    }

    pub(super) fn slot_count(&self, slots: u64) -> Phrase {
        let text = match slots {
            1 => tr!("1 slot", "1 个槽"),
            _ => tr!("{slots} slots", "{slots} 个槽"),
        };
        Phrase::new(text, Ink::Text)
    }

    pub(super) fn vote_line(&self, candidate: &str) -> Phrase {
        let forms = [
            tr!("voted for {candidate}", "投给了 {candidate}"),
            tr!("vote: {candidate}", "投 {candidate}"),
        ];
        Phrase::of(forms, Ink::Strong)
    }

    /// The shortest way to say how many others a node or a sentinel knows.
    pub(super) fn knows(&self, others: usize) -> String {
        tr!("knows {others}", "认识 {others} 个")
    }
}
