//! The figure in which a node from each side of a partition says what it believes.

use super::shards::StageShard;
use super::sides::PartitionSides;
use super::timers::is_worrying;
use super::{Cue, Figure, FigureRow, FigureShape, Scene, Span};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, tr};
use engine::trace::HostId;
use engine::world::probe::stances::Change;

/// For how long after a partition its sides are still compared.
const MERGE_SHOWN: Dur = Dur::secs(10);
const MAX_SIDES: usize = 3;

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
    /// Lets a node of each side speak, during a partition and until the sides have just merged.
    pub(super) fn beliefs_figure(&self, cue: &Cue) -> Option<Figure> {
        let is_split = self.is_partitioned();
        let sides = if is_split { self.sides().clone() } else { self.sides_before_healing()? };
        let speakers = self.speakers(&sides);
        if speakers.len() < 2 || cue.eyes.is_some() {
            return None;
        }
        if !is_split && let Some(master) = self.agreed_master(&speakers) {
            return Some(Figure::new(vec![self.agreement_row(master)]));
        }
        let rows = speakers.iter().map(|&node| self.speaker_row(node)).collect();
        Some(Figure { rows, shape: FigureShape::SideBySide, lit: false })
    }

    fn agreement_row(&self, master: usize) -> FigureRow {
        let master = self.name(master);
        let text = tr!("{master} is the master.", "{master} 是主节点。");
        FigureRow::text(tr!("both sides", "两边"), vec![Span::new(text, Ink::Good)])
    }

    fn speaker_row(&self, node: usize) -> FigureRow {
        let name = self.name(node);
        FigureRow::text(tr!("{name}:", "{name}："), self.speech(node))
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
