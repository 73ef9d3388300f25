//! What a node believes, in its own words.

use super::sentinels::main_group;
use super::timers::is_worrying;
use super::{Phrase, Scene, Span, format_clock};
use crate::player::ink::Ink;
use engine::base::{Id, tr};
use engine::trace::HostId;
use engine::world::probe::view::Opinion;
use engine::world::probe::waits::Silence;
use slot::SlotSet;

/// More nodes are counted instead of named.
const MAX_NAMES: usize = 3;

impl Scene<'_> {
    /// Returns what a running node would say: its role, whom it misses, and what it does with
    /// writes. The first form of each phrase is a sentence.
    pub(super) fn voice(&self, node: usize) -> Vec<Phrase> {
        let role = self.role_claim(node);
        let worry = self.worry(node);
        let answer = self.write_answer(node);
        [role, worry, answer].into_iter().flatten().collect()
    }

    /// Joins the sentences of a voice.
    pub(super) fn speech(&self, node: usize) -> Vec<Span> {
        let gap = tr!(" ", "");
        let sentence = |phrase: Phrase| Span::new(format!("{}{gap}", phrase.forms[0]), phrase.ink);
        self.voice(node).into_iter().map(sentence).collect()
    }

    /// Returns the master of a server's own shard, or the one that a sentinel watches.
    pub(super) fn believed_master(&self, node: usize) -> Option<usize> {
        if self.is_sentinel(node) {
            let views = self.world.sentinel_views();
            let view = views.iter().find(|view| view.host.index() == node)?;
            return self.host_named(&main_group(view)?.master.name);
        }
        if self.is_master(node) { Some(node) } else { self.master_of(node) }
    }

    /// Says which role a node believes it has.
    fn role_claim(&self, node: usize) -> Option<Phrase> {
        let master = self.name(self.believed_master(node)?);
        let text = if self.is_sentinel(node) {
            tr!("{master} is the master.", "{master} 是主节点。")
        } else if !self.is_master(node) {
            tr!("I copy {master}.", "我是 {master} 的从节点。")
        } else if let Some(slots) = self.world.claimed(HostId::new(node)) {
            self.slot_claim(slots)
        } else {
            tr!("I am the master.", "我是主节点。")
        };
        Some(Phrase::new(text, Ink::Text))
    }

    fn slot_claim(&self, slots: &SlotSet) -> String {
        match &slots.ranges()[..] {
            [] => tr!("I own no slots.", "我没有槽。"),
            [range] if range.start() == range.end() => {
                let slot = range.start();
                tr!("I own slot {slot}.", "我负责槽 {slot}。")
            }
            [range] => {
                let first = range.start();
                let last = range.end();
                tr!("I own slots {first}–{last}.", "我负责槽 {first}–{last}。")
            }
            _ => {
                let count = slots.len();
                tr!("I own {count} slots.", "我负责 {count} 个槽。")
            }
        }
    }

    /// Returns `None` if the node watches nobody, and misses nothing.
    fn worry(&self, node: usize) -> Option<Phrase> {
        let silences = self.silences(node);
        if silences.is_empty() {
            let text = tr!("My link to it is down.", "我和它的连接断了。");
            return (self.node(node).link == Some(false)).then(|| Phrase::new(text, Ink::Warn));
        }
        let mut missed = Vec::from_iter(silences.iter().filter(|(_, it)| is_worrying(it)));
        let Some(worst) = missed.iter().map(|(_, silence)| severity(silence)).max() else {
            let text = tr!("All seems well.", "看起来一切正常。");
            return Some(Phrase::new(text, Ink::Text));
        };
        if missed.len() == silences.len() && missed.len() > 1 {
            let silence = missed.iter().map(|(_, silence)| silence.passed).min()?;
            let time = format_clock(silence.0 as i64);
            let forms = [
                tr!("I have heard from nobody for {time}.", "我已有 {time} 没收到任何消息。"),
                tr!("I hear nobody.", "我联系不上任何节点。"),
            ];
            return Some(Phrase::of(forms, Ink::Warn));
        }
        missed.retain(|(_, silence)| severity(silence) == worst);
        let peers = Vec::from_iter(missed.iter().map(|(peer, _)| *peer));
        Some(self.describe_missed_peers(&peers, worst))
    }

    /// Says what a node thinks of the peers of which it thinks the worst.
    fn describe_missed_peers(&self, peers: &[usize], opinion: Opinion) -> Phrase {
        let who = match peers.len() {
            ..=MAX_NAMES => self.names(peers),
            count => tr!("{count} nodes", "{count} 个节点"),
        };
        let text = match opinion {
            Opinion::Failed => {
                tr!("I consider {who} dead.", "我认定 {who} 已下线。")
            }
            Opinion::Suspected => tr!("I suspect {who}.", "我怀疑 {who}。"),
            _ => tr!("I wait for {who}.", "我在等 {who}。"),
        };
        Phrase::new(text, if opinion == Opinion::Failed { Ink::Bad } else { Ink::Warn })
    }

    /// Returns `None` if the node has nothing to say about writes.
    fn write_answer(&self, node: usize) -> Option<Phrase> {
        let view = self.node(node);
        if !self.is_master(node) {
            let text = tr!("The cluster is down.", "集群不可用。");
            return (view.state_ok == Some(false)).then(|| Phrase::new(text, Ink::Bad));
        }
        if self.is_cluster() && view.slots == 0 {
            return None;
        }
        let (_, stance) = self.world.stances.at(HostId::new(node), self.now())?;
        Some(if stance.refusal().is_some() {
            Phrase::new(tr!("I refuse writes.", "我拒绝写入。"), Ink::Bad)
        } else {
            Phrase::new(tr!("I accept writes.", "我接受写入。"), Ink::Good)
        })
    }
}

fn severity(silence: &Silence) -> Opinion {
    match silence.opinion {
        Opinion::Suspected | Opinion::Failed => silence.opinion,
        _ => Opinion::Fine,
    }
}
