//! The nodes in table order, from which a gossip section takes consecutive ones.
//!
//! Valkey 9 picks nodes that way. Redis draws a bucket and then a node in it, for each entry. In a
//! [large cluster](super::LARGE_CLUSTER) these draws take longer than everything else, so a section instead takes one node from
//! each of several consecutive buckets. A node is still mentioned less often the more nodes share its bucket. Which nodes are
//! mentioned together does not matter, because receivers process each entry separately, and every sender has its own order.

use super::{dict::Dict, gossip::Gossip, node::RowIdx};
use crate::base::prefetch_all;
use crate::base::rng::{Counter, scale};
use crate::redis::registry::ProfileId;

/// One card for each node. Empty while it is not needed, or after nodes were added or removed.
#[derive(Clone, Debug, Default)]
pub(super) struct Deck {
    /// The node's profile, above the bits of its turns. Zero if the node may not be mentioned.
    cards: Vec<u32>,
    /// For each card, one bit for each turn in which it is taken.
    turns: Vec<u16>,
    buckets: usize,
}

/// The nodes of a bucket take turns. Two, three, four or six nodes share this number of turns evenly.
pub const TURNS: usize = 12;
/// An additional turn, in which all nodes of a bucket are taken.
pub const ALL: usize = TURNS;
const PROFILE_SHIFT: usize = ALL + 1;

impl Deck {
    pub fn is_empty(&self) -> bool {
        self.cards.is_empty()
    }
    pub fn clear(&mut self) {
        self.cards.clear();
    }

    /// Lays out the cards. `eligible` returns a row's profile if the node may be mentioned.
    pub fn new(dict: &Dict, eligible: impl Fn(RowIdx) -> Option<ProfileId>) -> Deck {
        let (mut turns, mut buckets) = (Vec::with_capacity(dict.rows().len()), 0);
        for bucket in dict.buckets() {
            let before = |node: usize| (1 << (node * TURNS / bucket.len())) - 1;
            turns.extend((0..bucket.len()).map(|node| before(node + 1) ^ before(node) | 1 << ALL));
            buckets += 1;
        }
        let cards = dict.rows().iter().zip(&turns).map(|(&r, &turns)| card(turns, eligible(r))).collect();
        Deck { cards, turns, buckets }
    }

    /// Replaces the profile at a position. `None` means that the node may not be mentioned.
    pub fn update(&mut self, position: usize, profile: Option<ProfileId>) {
        self.cards[position] = card(self.turns[position], profile);
    }

    /// Returns a random position.
    pub fn cut(&self, rng: &mut Counter) -> usize {
        scale(rng.u32(), self.cards.len())
    }

    /// Asks the processor to load the cards for the next section that is dealt with `rng`. That takes about a sixth of them.
    #[inline]
    pub fn prefetch(&self, mut rng: Counter) {
        let next = &self.cards[self.cut(&mut rng)..];
        prefetch_all(&next[..next.len().min(self.cards.len() / 6 + 16)]);
    }

    /// Returns how many cards `buckets` buckets have on average.
    pub fn span(&self, buckets: usize) -> usize {
        buckets * self.cards.len() / self.buckets
    }

    /// Fills `hand` with the nodes whose turn it is among at most `span` cards, beginning at `start`. Returns the number of
    /// entries, which have no times yet.
    pub fn deal(&self, start: usize, span: usize, turn: usize, hand: &mut [Gossip]) -> usize {
        let (before, after) = self.cards.split_at(start);
        let wrapped = span.saturating_sub(after.len()).min(start);
        let mut dealt = 0;
        for cards in [&after[..span.min(after.len())], &before[..wrapped]] {
            for card in cards {
                let Some(entry) = hand.get_mut(dealt) else { return dealt };
                // Branchless, because the CPU cannot predict whose turn it is.
                entry.about = ProfileId(card >> PROFILE_SHIFT);
                dealt += (card >> turn & 1) as usize;
            }
        }
        dealt
    }
}

#[inline]
fn card(turns: u16, profile: Option<ProfileId>) -> u32 {
    let shifted = |ProfileId(id)| id.checked_mul(1 << PROFILE_SHIFT).expect("fewer than 2^19 profiles");
    profile.map_or(0, |profile| shifted(profile) | u32::from(turns))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::base::Rng;
    use crate::redis::registry::NodeName;

    #[test]
    fn mentions_each_node_about_as_often_as_redis_draws_it() {
        const NODES: u16 = 300;
        const WANTED: usize = 30;
        let (mut rng, mut dict) = (Rng::named(1, "deck"), Dict::new(5));
        (0..NODES).for_each(|r| dict.add(r, NodeName::random(&mut rng)));
        let deck = Deck::new(&dict, |r| (r % 10 != 0).then_some(ProfileId(r.into())));
        let (mut dealt, mut drawn) = ([0u32; NODES as usize], [0u32; NODES as usize]);
        for _ in 0..6000 {
            let mut hand = [Gossip::default(); WANTED];
            let (start, turn) = (rng.below(NODES.into()) as usize, rng.below(TURNS as u32) as usize);
            assert_eq!(deck.deal(start, deck.span(3 * WANTED), turn, &mut hand), WANTED);
            assert_eq!(BTreeSet::from_iter(hand.map(|g| g.about)).len(), WANTED, "no node twice");
            hand.iter().for_each(|g| dealt[g.about.0 as usize] += 1);
            let mut section = BTreeSet::new();
            while section.len() < WANTED {
                let (r, is_accepted) = dict.pick(rng.u32());
                section.extend(Some(r).filter(|r| is_accepted && r % 10 != 0));
            }
            section.into_iter().for_each(|r| drawn[usize::from(r)] += 1);
        }
        assert!(dealt.iter().step_by(10).all(|&times| times == 0), "ineligible nodes are never mentioned");
        for sharing in 1..=3 {
            let rows = || dict.buckets().filter(|bucket| bucket.len() == sharing).flatten();
            let [dealt, drawn] =
                [dealt, drawn].map(|times| rows().map(|&r| times[usize::from(r)]).sum::<u32>());
            assert!(dealt.abs_diff(drawn) < drawn / 15, "buckets of {sharing}: {dealt} instead of {drawn}");
        }
    }
}
