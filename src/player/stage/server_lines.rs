//! The lines in the box of a master, a replica or a silent server, the most important first.

use super::{Phrase, Scene, format_bytes};
use crate::base::{Id, tr};
use crate::player::panels::Ink;
use crate::trace::HostId;
use crate::world::probe::view::{Opinion, Process};

impl Scene<'_> {
    /// Says what the others make of a node that is silent or cut off.
    pub(super) fn opinion_line(&self, node: usize) -> Option<Phrase> {
        let view = self.node(node);
        if let Some(successor) = self.successor(node) {
            let successor = self.name(successor);
            let forms = [
                tr!(self.lang, "replaced by {successor}", "由 {successor} 接替"),
                tr!(self.lang, "now {successor}", "{successor} 接替"),
            ];
            return Some(Phrase::of(forms, Ink::Faint));
        }
        let (verdict, ink) = self.verdict(view.opinion);
        Some(match view.opinion {
            Opinion::Failed => {
                let text = if self.is_cluster() {
                    tr!(self.lang, "{verdict}: masters agree", "{verdict}：主节点已认定")
                } else {
                    tr!(self.lang, "{verdict}: quorum agrees", "{verdict}：达到法定人数")
                };
                Phrase::new(text, ink).or(verdict)
            }
            Opinion::Suspected => {
                let text = tr!(self.lang, "{verdict}: suspected", "{verdict}：疑似下线");
                Phrase::new(text, ink).or(verdict)
            }
            _ if view.process == Process::Starting => {
                Phrase::new(tr!(self.lang, "loading", "加载中"), Ink::Warn)
            }
            _ if self.is_responsive(node) => return None,
            _ if !self.is_cluster() && self.world.plan.has_sentinels() => {
                Phrase::new(tr!(self.lang, "not yet SDOWN", "尚未判定下线"), Ink::Warn)
            }
            _ if self.is_cluster() => {
                let forms = [
                    tr!(self.lang, "not yet suspected", "还没被怀疑"),
                    tr!(self.lang, "silent", "无响应"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            _ => Phrase::new(tr!(self.lang, "no reply", "没有响应"), Ink::Bad),
        })
    }

    pub(super) fn master_lines(&self, node: usize) -> Vec<Phrase> {
        let mut lines = Vec::new();
        if let Some(candidate) = self.voted_for(node) {
            lines.push(self.vote_line(self.name(candidate)));
        }
        lines.extend(self.redirection_line(node));
        lines.extend(self.known_nodes_line(node));
        if self.is_refusing(node) {
            let forms =
                [tr!(self.lang, "refuses commands", "拒绝命令"), tr!(self.lang, "refuses", "拒绝")];
            lines.push(Phrase::of(forms, Ink::Bad));
        }
        if self.successor(node).is_some() {
            lines.extend(self.opinion_line(node));
        }
        lines.extend(self.suspicion_line(node));
        let slots = self.node(node).slots;
        let keys = self.has_keys().then(|| self.keys_line(node));
        if slots > 0 {
            lines.extend(keys);
            lines.push(self.slot_count(slots.into()));
        } else if self.is_cluster() && lines.is_empty() {
            lines.push(Phrase::new(tr!(self.lang, "no slots", "没有槽"), Ink::Faint));
        } else {
            lines.extend(keys);
        }
        lines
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

    fn keys_line(&self, node: usize) -> Phrase {
        Phrase::new(self.key_count(self.world.dataset(HostId::new(node)).keys()), Ink::Text)
    }

    pub(super) fn key_count(&self, keys: u64) -> String {
        match keys {
            1 => tr!(self.lang, "1 key", "1 个键"),
            _ => tr!(self.lang, "{keys} keys", "{keys} 个键"),
        }
    }

    pub(super) fn slot_count(&self, slots: u64) -> Phrase {
        let text = match slots {
            1 => tr!(self.lang, "1 slot", "1 个槽"),
            _ => tr!(self.lang, "{slots} slots", "{slots} 个槽"),
        };
        Phrase::new(text, Ink::Text)
    }

    pub(super) fn vote_line(&self, candidate: &str) -> Phrase {
        let forms = [
            tr!(self.lang, "voted for {candidate}", "投给了 {candidate}"),
            tr!(self.lang, "vote: {candidate}", "投 {candidate}"),
        ];
        Phrase::of(forms, Ink::Good)
    }

    /// Says how many others a cluster node knows, unless it is part of a shard and knows them all.
    fn known_nodes_line(&self, node: usize) -> Option<Phrase> {
        let bus = self.world.bus(HostId::new(node))?;
        let known = bus.nodes.order().len() - 1;
        let largest =
            self.world.servers().filter_map(|(_, s)| Some(s.bus.as_ref()?.nodes.order().len()));
        let knows_all = known > 0 && largest.max() == Some(known + 1);
        // A node that is joining takes a moment to become known.
        let is_working = self.node(node).slots > 0 && !self.is_refusing(node) && known > 0;
        if is_working || knows_all && self.shard_of(node).is_some() {
            return None;
        }
        let forms = match known {
            0 => vec![
                tr!(self.lang, "knows nobody", "不认识任何节点"),
                tr!(self.lang, "alone", "孤立"),
            ],
            1 => vec![tr!(self.lang, "knows 1 other", "认识 1 个节点"), self.knows(known)],
            _ if knows_all => vec![
                tr!(self.lang, "no slots, knows {known} others", "没有槽，认识 {known} 个节点"),
                tr!(self.lang, "no slots, knows {known}", "无槽，认识 {known} 个"),
                tr!(self.lang, "no slots", "没有槽"),
            ],
            _ => vec![
                tr!(self.lang, "knows {known} others", "认识 {known} 个节点"),
                self.knows(known),
            ],
        };
        Some(Phrase::of(forms, if known == 0 { Ink::Warn } else { Ink::Text }))
    }

    /// The shortest way to say how many others a node or a sentinel knows.
    pub(super) fn knows(&self, others: usize) -> String {
        tr!(self.lang, "knows {others}", "认识 {others} 个")
    }

    /// Says which nodes this one suspects, or else has declared failed, unless all are replaced.
    /// A node that does not run has that verdict in its own box.
    fn suspicion_line(&self, node: usize) -> Option<Phrase> {
        if self.view.nodes.iter().all(|other| other.doubts == 0) {
            return None;
        }
        let suspects = self.open_doubts(node, Opinion::Suspected);
        if !suspects.is_empty() {
            return Some(self.suspects_line(node, &suspects));
        }
        let mut failed = self.open_doubts(node, Opinion::Failed);
        failed.retain(|&other| self.is_responsive(other));
        if failed.is_empty() {
            return None;
        }
        let names = self.names(&failed);
        let count = failed.len();
        let forms = [
            tr!(self.lang, "sees {names} as FAIL", "认为 {names} 已下线"),
            tr!(self.lang, "sees {count} FAIL", "{count} 个已下线"),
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

    fn suspects_line(&self, node: usize, suspects: &[usize]) -> Phrase {
        let names = self.names(suspects);
        let count = suspects.len();
        let mut forms = Vec::new();
        if let [only] = suspects
            && self.first_to_suspect(*only) == Some(node)
        {
            forms.push(tr!(self.lang, "first to suspect {names}", "最先怀疑 {names}"));
        }
        forms.extend([
            tr!(self.lang, "suspects {names}", "怀疑 {names}"),
            tr!(self.lang, "suspects {count} nodes", "怀疑 {count} 个节点"),
            tr!(self.lang, "{names}: PFAIL", "{names}：PFAIL"),
            tr!(self.lang, "suspects {count}", "怀疑 {count} 个"),
        ]);
        Phrase::of(forms, Ink::Warn)
    }

    /// Returns what a cluster node thinks of another.
    pub(super) fn opinion(&self, holder: usize, about: usize) -> Opinion {
        self.world.opinion(HostId::new(holder), HostId::new(about))
    }

    /// Says how far a replica is behind, if something keeps it from following its master.
    pub(super) fn lag_text(&self, replica: usize) -> Option<String> {
        let behind = self.node(replica).lag? as u64;
        if behind == 0 || !self.is_lagging(replica, self.master_of(replica)?) {
            return None;
        }
        let bytes = format_bytes(behind);
        Some(tr!(self.lang, "{bytes} behind", "落后 {bytes}"))
    }

    pub(super) fn replica_lines(&self, node: usize) -> Vec<Phrase> {
        let mut lines = Vec::from_iter(self.redirection_line(node));
        let view = self.node(node);
        let master = self.master_of(node);
        if self.lanes.at(node, self.now()).syncing {
            let forms = [
                tr!(self.lang, "loading a full copy", "正在全量同步"),
                tr!(self.lang, "syncing", "同步中"),
            ];
            lines.push(Phrase::of(forms, Ink::Accent));
        } else if let Some(behind) = self.lag_text(node) {
            lines.push(Phrase::new(behind, Ink::Warn).or(tr!(self.lang, "behind", "落后")));
        }
        lines.extend(self.suspicion_line(node));
        let name = view.master.as_deref().unwrap_or_default();
        lines.push(if view.link == Some(true) {
            let forms = [
                tr!(self.lang, "copy of {name}", "{name} 的副本"),
                tr!(self.lang, "of {name}", "复制 {name}"),
            ];
            Phrase::of(forms, Ink::Faint)
        } else if master.is_some_and(|master| !self.is_lagging(node, master)) {
            let forms = [
                tr!(self.lang, "connecting to {name}", "正在连接 {name}"),
                tr!(self.lang, "connecting", "连接中"),
            ];
            Phrase::of(forms, Ink::Faint)
        } else {
            let forms = [
                tr!(self.lang, "no link to {name}", "与 {name} 断开"),
                tr!(self.lang, "no link", "断开"),
            ];
            Phrase::of(forms, Ink::Faint)
        });
        if self.has_keys() {
            lines.push(Phrase { ink: Ink::Faint, ..self.keys_line(node) });
        }
        lines
    }

    fn redirection_line(&self, node: usize) -> Option<Phrase> {
        let redirections = self.redirections();
        if let Some(redirection) = redirections.iter().find(|it| it.from == node) {
            let word = redirection.word;
            let target = self.name(redirection.to);
            let text = tr!(self.lang, "{word}: go to {target}", "{word}：去找 {target}");
            return Some(Phrase::new(text, Ink::Warn).or(word));
        }
        let is_asked_again = redirections.iter().any(|it| it.to == node && it.is_retried);
        is_asked_again.then(|| {
            let forms = [
                tr!(self.lang, "gets the second try", "收到重发的请求"),
                tr!(self.lang, "2nd try", "重发"),
            ];
            Phrase::of(forms, Ink::Good)
        })
    }
}
