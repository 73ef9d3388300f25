//! What a node believes, in its own words, and the beliefs of the sides of a partition.

use super::sentinels::main_group;
use super::shards::StageShard;
use super::sides::PartitionSides;
use super::timers::is_worrying;
use super::{Cue, Figure, FigureRow, FigureShape, Phrase, Scene, Span, format_clock};
use crate::base::{Dur, Id, tr};
use crate::player::panels::Ink;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::HostId;
use crate::world::probe::stances::Change;
use crate::world::probe::view::Opinion;
use crate::world::probe::waits::Silence;

/// For how long after a partition its sides are still compared.
const MERGE_SHOWN: Dur = Dur::secs(10);
const MAX_SIDES: usize = 3;
/// More nodes are counted instead of named.
const MAX_NAMES: usize = 3;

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

/// How much a node knows about the shard at stake, from most to least. Replaced masters count as
/// masters.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum SpeakerRank {
    ItsMaster,
    Sentinel,
    ItsReplica,
    OtherMaster,
    OtherReplica,
}

impl Scene<'_> {
    /// Returns what a running node would say: its role, whom it misses, and what it does with
    /// writes. The first form of each phrase is a sentence.
    pub(super) fn voice(&self, node: usize) -> Vec<Phrase> {
        let worry = self.worry(node).map(|worry| self.describe_worry(worry));
        let phrases = [self.own_role(node), worry, self.own_answer(node)];
        phrases.into_iter().flatten().collect()
    }

    /// Joins the sentences of a voice.
    pub(super) fn speech(&self, node: usize) -> Vec<Span> {
        let gap = tr!(self.lang, " ", "");
        let sentence = |phrase: Phrase| Span::new(format!("{}{gap}", phrase.forms[0]), phrase.ink);
        self.voice(node).into_iter().map(sentence).collect()
    }

    /// Returns the master of a server's own shard, or the one that a sentinel watches.
    fn believed_master(&self, node: usize) -> Option<usize> {
        if self.is_sentinel(node) {
            let views = self.world.sentinel_views();
            let view = views.iter().find(|view| view.host.index() == node)?;
            return self.host_named(&main_group(view)?.master.name);
        }
        if self.is_master(node) { Some(node) } else { self.master_of(node) }
    }

    fn own_role(&self, node: usize) -> Option<Phrase> {
        let master = self.name(self.believed_master(node)?);
        let text = if self.is_sentinel(node) {
            tr!(self.lang, "{master} is the master.", "{master} 是主节点。")
        } else if !self.is_master(node) {
            tr!(self.lang, "I copy {master}.", "我复制 {master}。")
        } else if let Some(slots) = self.world.claimed(HostId::new(node)) {
            let count = slots.len();
            match slots.ranges().first().map(|range| (*range.start(), *range.end())) {
                None => tr!(self.lang, "I own no slots.", "我没有槽。"),
                Some((slot, _)) if count == 1 => {
                    tr!(self.lang, "I own slot {slot}.", "我负责槽 {slot}。")
                }
                Some((first, last)) if slots.ranges().len() == 1 => {
                    tr!(self.lang, "I own slots {first}–{last}.", "我负责槽 {first}–{last}。")
                }
                Some(_) => tr!(self.lang, "I own {count} slots.", "我负责 {count} 个槽。"),
            }
        } else {
            tr!(self.lang, "I am the master.", "我是主节点。")
        };
        Some(Phrase::new(text, Ink::Text))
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
                        "我已经 {time} 没听到任何节点了。"
                    ),
                    tr!(self.lang, "I hear nobody.", "我听不到任何节点。"),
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
                        tr!(self.lang, "I take {who} for dead.", "我认定 {who} 已下线。")
                    }
                    Opinion::Suspected => tr!(self.lang, "I suspect {who}.", "我怀疑 {who}。"),
                    _ => tr!(self.lang, "I wait for {who}.", "我在等 {who}。"),
                };
                Phrase::new(text, if opinion == Opinion::Failed { Ink::Bad } else { Ink::Warn })
            }
        }
    }

    /// Says what a master does with a write, or that a replica finds the whole cluster down.
    fn own_answer(&self, node: usize) -> Option<Phrase> {
        if !self.is_master(node) && self.node(node).state_ok == Some(false) {
            let text = tr!(self.lang, "The cluster is down.", "集群不可用。");
            return Some(Phrase::new(text, Ink::Bad));
        }
        if !self.is_master(node) || self.is_cluster() && self.node(node).slots == 0 {
            return None;
        }
        let (_, stance) = self.world.stances.at(HostId::new(node), self.now())?;
        Some(match stance.refusal() {
            Some(_) => Phrase::new(tr!(self.lang, "I refuse writes.", "我拒绝写入。"), Ink::Bad),
            None => Phrase::new(tr!(self.lang, "I accept writes.", "我接受写入。"), Ink::Good),
        })
    }

    /// Lets a node of each side speak, during a partition and until the sides have just merged.
    pub(super) fn beliefs_figure(&self, cue: &Cue) -> Option<Figure> {
        let is_split = self.is_partitioned();
        let sides = if is_split { self.sides().clone() } else { self.sides_before_healing()? };
        let speakers = self.speakers(&sides);
        if speakers.len() < 2 || cue.eyes.is_some() {
            return None;
        }
        let lit = cue.has(&Pointer::Beliefs) || !cue.is_lesson;
        if !is_split && let Some(master) = self.agreed_master(&speakers) {
            let master = self.name(master);
            let label = tr!(self.lang, "both sides", "两边");
            let text = tr!(self.lang, "{master} is the master.", "{master} 是主节点。");
            return Some(Figure::new(
                vec![FigureRow::text(label, vec![Span::new(text, Ink::Good)])],
                lit,
            ));
        }
        let row = |&node: &usize| {
            let name = self.name(node);
            FigureRow::text(tr!(self.lang, "{name}:", "{name}："), self.speech(node))
        };
        let rows = speakers.iter().map(row).collect();
        Some(Figure { shape: FigureShape::SideBySide, ..Figure::new(rows, lit) })
    }

    /// Returns the master that all these nodes name, if none of them misses a peer.
    fn agreed_master(&self, nodes: &[usize]) -> Option<usize> {
        let master = self.believed_master(*nodes.first()?);
        for &node in nodes {
            if self.believed_master(node) != master
                || self.silences(node).iter().any(|(_, silence)| is_worrying(silence))
            {
                return None;
            }
        }
        master
    }

    /// Returns the sides of a partition that has just ended.
    fn sides_before_healing(&self) -> Option<PartitionSides> {
        let mut ended = self.now();
        for (at, change) in self.world.stances.changes.iter().rev() {
            let Change::Cuts(cuts) = change else { continue };
            if ended < self.ago(MERGE_SHOWN) {
                return None;
            }
            let sides = self.sides_under(|a, b| {
                let [a, b] = [a, b].map(HostId::new);
                cuts.contains(&(a, b)) || cuts.contains(&(b, a))
            });
            if !sides.cut_off.is_empty() {
                return Some(sides);
            }
            ended = *at;
        }
        None
    }

    /// Returns for each side, the main one last, the node that knows most about the shard at stake.
    fn speakers(&self, sides: &PartitionSides) -> Vec<usize> {
        let shard = self.shard_at_stake(sides);
        let speaker = |side: &Vec<usize>| {
            self.responsive_nodes(side).min_by_key(|&node| (self.speaker_rank(node, shard), node))
        };
        let cut_off = sides.cut_off.iter().filter_map(speaker).take(MAX_SIDES - 1);
        cut_off.chain(speaker(&sides.main)).collect()
    }

    /// Returns the shard of a master that is cut off, or else of such a replica, or else the first.
    fn shard_at_stake(&self, sides: &PartitionSides) -> Option<&StageShard> {
        let cut_off = || sides.cut_off.iter().flat_map(|side| self.responsive_nodes(side));
        let master = cut_off().find(|&node| self.is_or_was_master(node));
        let server = master.or_else(|| cut_off().find(|&node| !self.is_sentinel(node)));
        server.and_then(|node| self.shard_of(node)).or(self.shards().first())
    }

    fn speaker_rank(&self, node: usize, at_stake: Option<&StageShard>) -> SpeakerRank {
        if self.is_sentinel(node) {
            return SpeakerRank::Sentinel;
        }
        let is_in_shard = at_stake.is_some_and(|shard| shard.nodes.contains(&node));
        match (is_in_shard, self.is_or_was_master(node)) {
            (true, true) => SpeakerRank::ItsMaster,
            (true, false) => SpeakerRank::ItsReplica,
            (false, true) => SpeakerRank::OtherMaster,
            (false, false) => SpeakerRank::OtherReplica,
        }
    }

    fn responsive_nodes(&self, side: &[usize]) -> impl Iterator<Item = usize> {
        side.iter().copied().filter(|&host| self.is_node(host) && self.is_responsive(host))
    }

    fn is_or_was_master(&self, node: usize) -> bool {
        self.is_master(node) || self.successor(node).is_some()
    }
}

fn severity(silence: &Silence) -> Opinion {
    match silence.opinion {
        Opinion::Suspected | Opinion::Failed => silence.opinion,
        _ => Opinion::Fine,
    }
}
