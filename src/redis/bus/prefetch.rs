//! Asks the processor to load the parts of a node's tables that an event needs. Nothing here
//! changes a result.

use super::node::{ME, RowIdx};
use super::packet::{Packet, kind};
use super::{Bus, links::LinkTag};
use crate::base::{prefetch, prefetch_all, prefetch_index};

impl Bus {
    /// Prefetches for a packet on the link with this tag. Without a packet, the link has just
    /// connected or, if the tag is not a link's, the cron runs.
    #[inline]
    pub(crate) fn prefetch_tables(&self, tag: u32, packet: Option<&Packet>) {
        self.nodes.prefetch_row(ME);
        match LinkTag::unpack(tag) {
            Some(LinkTag::Out(r)) => self.nodes.prefetch(r),
            Some(LinkTag::In(r)) => self.nodes.prefetch_row(r),
            Some(LinkTag::Stranger) => {}
            None => {
                prefetch!(self.conf.hz, self.rng_ping);
                return self.nodes.prefetch_sets();
            }
        }
        if packet.is_none_or(|packet| packet.kind == kind::PING) {
            self.prefetch_gossip();
        }
    }

    /// Prefetches what the next gossip section is made from.
    #[inline]
    pub(super) fn prefetch_gossip(&self) {
        let sampler = &self.nodes.sampler;
        let times = self.nodes.recent.blocks();
        sampler.each_block(self.rng_gossip.clone().u64(), self.nodes.wanted(), |block| {
            prefetch_index(&sampler.odds, block);
            prefetch_index(times, block);
        });
    }

    /// Prefetches what can be found once [`Bus::prefetch_tables`] has taken effect: the times that
    /// the packet gossips about, its sender's failure reports, and the rows of the masters of both
    /// ends.
    #[inline]
    pub(crate) fn prefetch_rest(&self, tag: u32, packet: &Packet) {
        let Some(section) = packet.gossip() else { return };
        for b in section.blocks.iter() {
            prefetch_index(self.nodes.recent.blocks(), b.index as usize);
        }
        self.prefetch_master(ME);
        let Some(LinkTag::In(r) | LinkTag::Out(r)) = LinkTag::unpack(tag) else {
            return self.find(packet.sender).into_iter().for_each(|r| self.nodes.prefetch_row(r));
        };
        self.prefetch_master(r);
        if !section.entries.is_empty() {
            if let Some(all) = self.nodes.reports.reporters.get(usize::from(r)) {
                prefetch_all(all);
            }
        }
    }

    #[inline]
    fn prefetch_master(&self, r: RowIdx) {
        if let Some(row) = self.rows().get(usize::from(r)) {
            self.nodes.prefetch_row(row.slaveof);
        }
    }
}
