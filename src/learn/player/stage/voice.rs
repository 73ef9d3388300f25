//! What a node believes, in its own words.

use super::sentinels::main_group;
use super::timers::is_worrying;
use super::{Phrase, Scene, Span, format_clock};
use crate::base::{Dur, Id, tr};
use crate::learn::player::panels::Ink;
use crate::slot::SlotSet;
use crate::trace::HostId;
use crate::world::probe::view::Opinion;
use crate::world::probe::waits::Silence;

/// More nodes are counted instead of named.
const MAX_NAMES: usize = 3;

/// The role that a node believes it has.
enum RoleClaim {
    Watches {
        master: usize,
    },
    Copies {
        master: usize,
    },
    /// It is a master outside a cluster.
    Master,
    NoSlots,
    OneSlot(u16),
    SlotRange {
        first: u16,
        last: u16,
    },
    ScatteredSlots {
        count: u16,
    },
}

impl RoleClaim {
    fn of_slots(slots: &SlotSet) -> RoleClaim {
        match &slots.ranges()[..] {
            [] => RoleClaim::NoSlots,
            [range] if range.start() == range.end() => RoleClaim::OneSlot(*range.start()),
            [range] => RoleClaim::SlotRange { first: *range.start(), last: *range.end() },
            _ => RoleClaim::ScatteredSlots { count: slots.len() },
        }
    }
}

/// What a node would do with a write.
enum WriteAnswer {
    Accept,
    Refuse,
    /// It is a replica that finds the whole cluster down.
    ClusterDown,
}

/// Whom a node misses.
enum Worry {
    Nobody,
    /// A replica that watches no peers has lost the link to its master.
    Master,
    /// All peers have been silent for at least this long.
    Everybody(Dur),
    /// The peers of which it thinks the worst.
    Peers(Vec<usize>, Opinion),
}

impl Scene<'_> {
    /// Returns what a running node would say: its role, whom it misses, and what it does with
    /// writes. The first form of each phrase is a sentence.
    pub(super) fn voice(&self, node: usize) -> Vec<Phrase> {
        let role = self.role_claim(node).map(|claim| self.describe_claim(claim));
        let worry = self.worry(node).map(|worry| self.describe_worry(worry));
        let answer = self.write_answer(node).map(|answer| self.describe_answer(answer));
        [role, worry, answer].into_iter().flatten().collect()
    }

    /// Joins the sentences of a voice.
    pub(super) fn speech(&self, node: usize) -> Vec<Span> {
        let gap = tr!(self.lang, " ", "");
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

    fn role_claim(&self, node: usize) -> Option<RoleClaim> {
        let master = self.believed_master(node)?;
        Some(if self.is_sentinel(node) {
            RoleClaim::Watches { master }
        } else if !self.is_master(node) {
            RoleClaim::Copies { master }
        } else if let Some(slots) = self.world.claimed(HostId::new(node)) {
            RoleClaim::of_slots(slots)
        } else {
            RoleClaim::Master
        })
    }

    fn describe_claim(&self, claim: RoleClaim) -> Phrase {
        let text = match claim {
            RoleClaim::Watches { master } => {
                let master = self.name(master);
                tr!(self.lang, "{master} is the master.", "{master} 是主节点。")
            }
            RoleClaim::Copies { master } => {
                let master = self.name(master);
                tr!(self.lang, "I copy {master}.", "我是 {master} 的从节点。")
            }
            RoleClaim::Master => tr!(self.lang, "I am the master.", "我是主节点。"),
            RoleClaim::NoSlots => tr!(self.lang, "I own no slots.", "我没有槽。"),
            RoleClaim::OneSlot(slot) => tr!(self.lang, "I own slot {slot}.", "我负责槽 {slot}。"),
            RoleClaim::SlotRange { first, last } => {
                tr!(self.lang, "I own slots {first}–{last}.", "我负责槽 {first}–{last}。")
            }
            RoleClaim::ScatteredSlots { count } => {
                tr!(self.lang, "I own {count} slots.", "我负责 {count} 个槽。")
            }
        };
        Phrase::new(text, Ink::Text)
    }

    /// Returns `None` if the node watches nobody, and misses nothing.
    fn worry(&self, node: usize) -> Option<Worry> {
        let silences = self.silences(node);
        if silences.is_empty() {
            return (self.node(node).link == Some(false)).then_some(Worry::Master);
        }
        let mut missed = Vec::from_iter(silences.iter().filter(|(_, it)| is_worrying(it)));
        let Some(worst) = missed.iter().map(|(_, silence)| severity(silence)).max() else {
            return Some(Worry::Nobody);
        };
        if missed.len() == silences.len() && missed.len() > 1 {
            return missed.iter().map(|(_, silence)| silence.passed).min().map(Worry::Everybody);
        }
        missed.retain(|(_, silence)| severity(silence) == worst);
        Some(Worry::Peers(missed.iter().map(|(peer, _)| *peer).collect(), worst))
    }

    fn describe_worry(&self, worry: Worry) -> Phrase {
        match worry {
            Worry::Nobody => {
                Phrase::new(tr!(self.lang, "All seems well.", "看起来一切正常。"), Ink::Text)
            }
            Worry::Master => Phrase::new(
                tr!(self.lang, "My link to it is down.", "我和它的连接断了。"),
                Ink::Warn,
            ),
            Worry::Everybody(silence) => {
                let time = format_clock(silence.0 as i64);
                let forms = [
                    tr!(
                        self.lang,
                        "I have heard from nobody for {time}.",
                        "我已有 {time} 没收到任何消息。"
                    ),
                    tr!(self.lang, "I hear nobody.", "我联系不上任何节点。"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            Worry::Peers(peers, opinion) => {
                let who = match peers.len() {
                    ..=MAX_NAMES => self.names(&peers),
                    count => tr!(self.lang, "{count} nodes", "{count} 个节点"),
                };
                let text = match opinion {
                    Opinion::Failed => {
                        tr!(self.lang, "I consider {who} dead.", "我认定 {who} 已下线。")
                    }
                    Opinion::Suspected => tr!(self.lang, "I suspect {who}.", "我怀疑 {who}。"),
                    _ => tr!(self.lang, "I wait for {who}.", "我在等 {who}。"),
                };
                Phrase::new(text, if opinion == Opinion::Failed { Ink::Bad } else { Ink::Warn })
            }
        }
    }

    /// Returns `None` if the node has nothing to say about writes.
    fn write_answer(&self, node: usize) -> Option<WriteAnswer> {
        let view = self.node(node);
        if !self.is_master(node) {
            return (view.state_ok == Some(false)).then_some(WriteAnswer::ClusterDown);
        }
        if self.is_cluster() && view.slots == 0 {
            return None;
        }
        let (_, stance) = self.world.stances.at(HostId::new(node), self.now())?;
        Some(if stance.refusal().is_some() { WriteAnswer::Refuse } else { WriteAnswer::Accept })
    }

    fn describe_answer(&self, answer: WriteAnswer) -> Phrase {
        match answer {
            WriteAnswer::Accept => {
                Phrase::new(tr!(self.lang, "I accept writes.", "我接受写入。"), Ink::Good)
            }
            WriteAnswer::Refuse => {
                Phrase::new(tr!(self.lang, "I refuse writes.", "我拒绝写入。"), Ink::Bad)
            }
            WriteAnswer::ClusterDown => {
                Phrase::new(tr!(self.lang, "The cluster is down.", "集群不可用。"), Ink::Bad)
            }
        }
    }
}

fn severity(silence: &Silence) -> Opinion {
    match silence.opinion {
        Opinion::Suspected | Opinion::Failed => silence.opinion,
        _ => Opinion::Fine,
    }
}
