//! The time of each healthy node's last PONG, in one byte per node.
//!
//! In a large cluster nearly all gossip is about healthy nodes, and does nothing but advance these
//! times. It picks nodes at random, so its speed depends on how much of the table fits in the
//! processor's caches.

use std::hint::cold_path;

use super::gossip::Gossip;
use crate::redis::registry::ProfileId;

/// Times in Unix seconds, within a window of two minutes. The [table](super::table) decides which
/// nodes are listed.
///
/// A node is listed under its profile. So gossip that disagrees with the table, such as a failure
/// report, finds nothing here.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentPongs {
    /// For each profile: [`UNLISTED`], [`NEVER`] or the seconds since `base`. The last two may have
    /// [`FROZEN`] added.
    codes: Vec<u8>,
    pub base: u32,
    /// A lower bound on the codes of the listed nodes that [`RecentPongs::take_early`] has not
    /// found yet.
    least: u8,
}

/// The number of consecutive profiles in a block. The compiler processes them together, with vector
/// instructions.
pub(super) const LANES: usize = 32;

/// One byte for each node of a block.
pub(super) type Lanes = [u8; LANES];

/// Returns a byte with all bits set if `is_true`. Unlike conditions, such masks reliably become
/// vector instructions.
#[inline(always)]
pub(super) fn mask(is_true: bool) -> u8 {
    u8::from(is_true).wrapping_neg()
}

/// Gossip about some healthy nodes of one block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Block {
    pub index: u32,
    /// The sender's codes without [`FROZEN`], and [`UNLISTED`] for the nodes that are not
    /// mentioned.
    codes: Lanes,
}

const UNLISTED: u8 = 0;
/// The node has not been heard of yet, so its time is 0.
const NEVER: u8 = 1;
/// The codes of the seconds in the window.
const FIRST: u8 = 2;
const LAST: u8 = FROZEN - 1;
/// Gossip must not advance the node's time. It cannot, because such a code is higher than any time.
const FROZEN: u8 = 128;

impl RecentPongs {
    /// Returns an empty list with `second` in the later half of its window. Nodes with the same
    /// time get the same window.
    pub fn around(second: u32) -> RecentPongs {
        RecentPongs { base: (second / 64).saturating_sub(1) * 64, ..RecentPongs::default() }
    }

    /// Returns the last second of the window.
    pub fn end(&self) -> u32 {
        self.base.saturating_add(LAST.into())
    }

    #[inline]
    pub fn get(&self, node: ProfileId) -> Option<u32> {
        time(self.base, *self.codes.get(node.0 as usize)? % FROZEN)
    }

    #[inline]
    pub fn blocks(&self) -> &[Lanes] {
        self.codes.as_chunks().0
    }

    /// Lists a node, and returns true unless its time is outside the window. If `is_frozen`, gossip
    /// leaves the time unchanged, and [`RecentPongs::take_early`] ignores the node.
    #[inline(always)] // as part of `NodeTable::set_heartbeat`
    pub fn insert(&mut self, node: ProfileId, second: u32, is_frozen: bool) -> bool {
        let code = match u8::try_from(second.wrapping_sub(self.base)) {
            Ok(code @ FIRST..=LAST) => code,
            _ if second == 0 => NEVER,
            _ => return false,
        } + if is_frozen { FROZEN } else { 0 };
        if self.codes.len() <= node.0 as usize {
            self.codes.resize((node.0 as usize + 1).next_multiple_of(LANES), UNLISTED);
        }
        self.codes[node.0 as usize] = code;
        self.least = self.least.min(code);
        true
    }

    #[inline]
    pub fn remove(&mut self, node: ProfileId) {
        if let Some(code) = self.codes.get_mut(node.0 as usize) {
            *code = UNLISTED;
        }
    }

    /// Advances the times of listed nodes from gossip, up to the first entry that needs more than
    /// that: its profile is not listed or has no time yet, or its time is outside the window or
    /// after `latest`. Returns the rest of the section, beginning with that entry.
    #[inline]
    pub fn advance<'a>(&mut self, mut section: &'a [Gossip], latest: u32) -> &'a [Gossip] {
        let base = self.base;
        let last = self.last_code(latest);
        let codes = &mut self.codes[..];
        while let [g, rest @ ..] = section
            && let Some(code) = codes.get_mut(g.about.0 as usize)
        {
            let new = g.pong_received.wrapping_sub(base);
            if *code < FIRST {
                cold_path();
                if *code == UNLISTED || g.pong_received != 0 {
                    break;
                }
            } else if new <= last {
                *code = u32::from(*code).max(new) as u8;
            } else if g.pong_received != 0 {
                break;
            }
            section = rest;
        }
        section
    }

    fn last_code(&self, latest: u32) -> u32 {
        latest.min(self.end()).saturating_sub(self.base)
    }

    /// Returns gossip about the picked nodes of a block. Those that are not listed are passed to
    /// `unlisted` instead.
    #[inline]
    pub fn tell(&self, index: usize, picked: Lanes, mut unlisted: impl FnMut(ProfileId)) -> Block {
        let own = self.blocks().get(index).unwrap_or(&[UNLISTED; LANES]);
        let mut codes = [UNLISTED; LANES];
        let mut missing = [0; LANES];
        for lane in 0..LANES {
            codes[lane] = picked[lane] & (own[lane] % FROZEN);
            missing[lane] = picked[lane] & mask(own[lane] == UNLISTED);
        }
        each_marked(index, missing, |node, _| unlisted(node));
        Block { index: index as u32, codes }
    }

    /// Like [`RecentPongs::advance`], for a block from a window that begins at `base`. Adds the
    /// entries that need more to `news`.
    #[inline]
    pub fn hear(&mut self, block: &Block, base: u32, latest: u32, news: &mut Vec<Gossip>) {
        let last = if base == self.base { self.last_code(latest) as u8 } else { NEVER };
        let mut spare = [UNLISTED; LANES];
        let mut is_news = [0; LANES];
        let own = self.codes.as_chunks_mut().0.get_mut(block.index as usize).unwrap_or(&mut spare);
        let mut codes = *own;
        let new = block.codes;
        for lane in 0..LANES {
            is_news[lane] = mask((codes[lane] < new[lane].min(FIRST)) | (new[lane] > last));
            codes[lane] = codes[lane].max(new[lane] & !is_news[lane]);
        }
        *own = codes;
        each_marked(block.index as usize, is_news, |about, lane| {
            news.push(Gossip { about, pong_received: time(base, block.codes[lane]).unwrap_or(0) });
        });
    }

    /// Returns the nodes whose times may be before `second`, and a lower bound on the times of the
    /// others. A node may be found only once after it was inserted.
    pub fn take_early(&mut self, second: u64) -> (Vec<ProfileId>, Option<u32>) {
        // The highest code that is early enough.
        let early =
            second.saturating_sub(u64::from(self.base) + 1).clamp(NEVER.into(), LAST.into()) as u8;
        let mut found = Vec::new();
        if self.least <= early {
            // Wrapping turns lower codes into the highest ones, so that the compiler can use vector
            // instructions.
            let least = self
                .codes
                .iter()
                .fold(u8::MAX, |least, code| least.min(code.wrapping_sub(early + 1)));
            self.least = least.saturating_add(early + 1);
            for (index, codes) in self.blocks().iter().enumerate() {
                let mut is_early = [0; LANES];
                for lane in 0..LANES {
                    is_early[lane] = mask(codes[lane].wrapping_sub(NEVER) < early);
                }
                each_marked(index, is_early, |node, _| found.push(node));
            }
        }
        (found, (self.least <= LAST).then(|| self.base + u32::from(self.least)))
    }
}

/// Returns the time that a code without [`FROZEN`] represents.
#[inline]
fn time(base: u32, code: u8) -> Option<u32> {
    if code < FIRST {
        cold_path();
        return (code == NEVER).then_some(0);
    }
    Some(base + u32::from(code))
}

/// Calls `f` with the profile and the lane of each marked node of a block. Usually none is marked.
#[inline(always)]
fn each_marked(index: usize, marks: Lanes, mut f: impl FnMut(ProfileId, usize)) {
    if marks != [0; LANES] {
        cold_path();
        for (i, word) in marks.as_chunks().0.iter().enumerate() {
            let mut bits = u64::from_le_bytes(*word) & u64::from_le_bytes([1; 8]);
            while bits != 0 {
                let lane = i * 8 + bits.trailing_zeros() as usize / 8;
                f(ProfileId((index * LANES + lane) as u32), lane);
                bits &= bits - 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    const NOW: u32 = 1_700_000_050;

    /// Returns a list in which each node of one block is unlisted, was never heard of, or was heard
    /// of around `second`.
    fn random_list(rng: &mut Rng, second: u32) -> RecentPongs {
        let mut list = RecentPongs::around(second);
        for node in (0..LANES as u32).map(ProfileId) {
            match rng.below(8) {
                0 => false,
                1 => list.insert(node, 0, rng.below(2) == 0),
                _ => list.insert(node, second - rng.below(10), rng.below(4) == 0),
            };
        }
        list
    }

    #[test]
    fn a_block_has_the_effect_of_its_entries() {
        let mut rng = Rng::named(1, "blocks");
        // The sender's clock agrees, is a little ahead, or is so far off that its window differs.
        for senders_time in [NOW, NOW + 3, NOW - 70, NOW + 70].repeat(100) {
            let sender = random_list(&mut rng, senders_time);
            let mut by_block = random_list(&mut rng, NOW);
            let mut by_entry = by_block.clone();
            let picked: Lanes = std::array::from_fn(|_| mask(rng.below(2) == 0));
            let mut unlisted = Vec::new();
            let mut news = Vec::new();
            by_block.hear(
                &sender.tell(0, picked, |node| unlisted.push(node)),
                sender.base,
                NOW,
                &mut news,
            );
            for (about, picked) in (0..).map(ProfileId).zip(picked) {
                let told = sender.get(about).filter(|_| picked != 0);
                assert_eq!(unlisted.contains(&about), picked != 0 && told.is_none());
                let entry = told.map(|pong_received| Gossip { about, pong_received });
                let rest = news.iter().find(|g| g.about == about);
                assert!(
                    rest.is_none() || rest == entry.as_ref(),
                    "news is passed on as it was told"
                );
                let left = by_block.advance(rest.copied().as_slice(), NOW).len();
                assert_eq!(left, by_entry.advance(entry.as_slice(), NOW).len());
                assert_eq!(by_block.get(about), by_entry.get(about));
            }
        }
    }
}
