//! The time of each healthy node's last PONG, in one byte per node.
//!
//! In a large cluster nearly all gossip is about healthy nodes, and does nothing but advance these times. It picks nodes at
//! random, so its speed depends on how much of the table fits in the processor's caches.

use std::hint::cold_path;

use super::gossip::Gossip;
use crate::base::prefetch_all;
use crate::redis::registry::ProfileId;

/// Times in Unix seconds, within a window of two minutes. The [table](super::table) decides which nodes are listed.
///
/// A node is listed under its profile. So gossip that disagrees with the table, such as a failure report, finds nothing here.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentPongs {
    /// For each profile: [`UNLISTED`], [`NEVER`] or the seconds since `base`. The last two may have [`FROZEN`] added.
    codes: Vec<u8>,
    base: u32,
    /// A lower bound on the codes of the listed nodes that [`RecentPongs::take_early`] has not found yet.
    least: u8,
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
    /// Returns an empty list with `second` in the middle of its window.
    pub fn around(second: u32) -> RecentPongs {
        RecentPongs { base: second.saturating_sub((LAST / 2).into()), ..RecentPongs::default() }
    }

    /// Returns the last second of the window.
    pub fn end(&self) -> u32 {
        self.base.saturating_add(LAST.into())
    }

    #[inline]
    pub fn get(&self, node: ProfileId) -> Option<u32> {
        self.lookup()(node)
    }

    /// Returns [`RecentPongs::get`] as a function that keeps the list's address in registers.
    #[inline]
    pub fn lookup(&self) -> impl Fn(ProfileId) -> Option<u32> {
        let (base, codes) = (self.base, &self.codes[..]);
        move |node| {
            let code = *codes.get(node.0 as usize)? % FROZEN;
            if code < FIRST {
                cold_path();
                return (code == NEVER).then_some(0);
            }
            Some(base + u32::from(code))
        }
    }

    /// Asks the processor to load the list.
    #[inline]
    pub fn prefetch(&self) {
        prefetch_all(&self.codes);
    }

    /// Lists a node, and returns true unless its time is outside the window. If `is_frozen`, gossip leaves the time unchanged,
    /// and [`RecentPongs::take_early`] ignores the node.
    #[inline(always)] // as part of `NodeTable::set_heartbeat`
    pub fn insert(&mut self, node: ProfileId, second: u32, is_frozen: bool) -> bool {
        let code = match u8::try_from(second.wrapping_sub(self.base)) {
            Ok(code @ FIRST..=LAST) => code,
            _ if second == 0 => NEVER,
            _ => return false,
        } + if is_frozen { FROZEN } else { 0 };
        if self.codes.len() <= node.0 as usize {
            self.codes.resize(node.0 as usize + 1, UNLISTED);
        }
        self.codes[node.0 as usize] = code;
        self.least = self.least.min(code);
        true
    }

    #[inline]
    pub fn remove(&mut self, node: ProfileId) {
        self.codes.get_mut(node.0 as usize).into_iter().for_each(|code| *code = UNLISTED);
    }

    /// Advances the times of listed nodes from gossip, up to the first entry that needs more than that: its profile is not
    /// listed or has no time yet, or its time is outside the window or after `latest`. Returns the rest of the section,
    /// beginning with that entry.
    #[inline]
    pub fn advance<'a>(&mut self, mut section: &'a [Gossip], latest: u32) -> &'a [Gossip] {
        let (base, last, codes) =
            (self.base, latest.min(self.end()).saturating_sub(self.base), &mut self.codes[..]);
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

    /// Returns the nodes whose times may be before `second`, and a lower bound on the times of the others.
    /// A node may be found only once after it was inserted.
    pub fn take_early(&mut self, second: u64) -> (Vec<ProfileId>, Option<u32>) {
        const LANES: usize = 16;
        // The highest code that is early enough.
        let early = second.saturating_sub(u64::from(self.base) + 1).clamp(NEVER.into(), LAST.into()) as u8;
        let mut found = Vec::new();
        if self.least <= early {
            // Wrapping turns lower codes into the highest ones, so that the compiler can use vector instructions.
            let least =
                self.codes.iter().fold(u8::MAX, |least, code| least.min(code.wrapping_sub(early + 1)));
            self.least = least.saturating_add(early + 1);
            let is_early = |code: &u8| code.wrapping_sub(NEVER) < early;
            let has_early = |chunk: &[u8; LANES]| chunk.iter().fold(false, |has, code| has | is_early(code));
            for (i, chunk) in self.codes.chunks(LANES).enumerate() {
                if chunk.as_array().is_none_or(has_early) {
                    let nodes = (i * LANES..).zip(chunk).filter(|(_, code)| is_early(code));
                    nodes.for_each(|(node, _)| found.push(ProfileId(node as u32)));
                }
            }
        }
        (found, (self.least <= LAST).then(|| self.base + u32::from(self.least)))
    }
}
