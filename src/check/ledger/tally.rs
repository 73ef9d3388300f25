//! Reads a closed [`Book`]: how many writes were lost, which ones, and how.

use std::collections::BTreeMap;

use super::values::{copies, has_key, has_member, is_member};
use super::write_set::WriteRange;
use super::{Book, Cause, Ledger, Loss, LossCourse, WriteSet, clients};
use crate::base::SimTime;
use crate::redis::tools::clients::{Client, ClientSpec, Outcome, sentinel::SentinelClient};
use crate::slot::key_slot;
use crate::trace::HostId;
use crate::world::World;

/// The outcome of an acknowledged write.
#[derive(Clone, Copy)]
pub(super) enum WriteFate {
    Kept,
    Unserved,
    Lost(Loss),
}

impl Book {
    /// Adds the write counts of a client that does not use sentinels to `out`.
    pub(super) fn count(&self, w: &World, host: HostId, client: &Client, out: &mut Ledger) {
        if let Some(app) = client.app() {
            out.add(&app.history.counts);
            if let Some(record) = self.records.get(&host) {
                for (loss, &n) in &record.losses {
                    out.add_lost(loss.as_of_now(w).cause, n);
                }
                out.unserved += record.unserved;
            }
            return;
        }
        out.sent += client.writes.len() as u64;
        for (i, write) in client.writes.iter().enumerate() {
            match write.done {
                Some((_, Outcome::Refused)) => out.refused += 1,
                Some((_, Outcome::Unknown)) => out.unknown += 1,
                Some((_, Outcome::Acked)) => out.add_acked(self.fate(w, host, client, i)),
                None => {}
            }
        }
    }

    /// Returns the outcome of a writer's acknowledged write with index `i`.
    fn fate(&self, w: &World, host: HostId, client: &Client, i: usize) -> WriteFate {
        let write = &client.writes[i];
        let (ClientSpec::Writer { node, key, .. }, Some((at, _))) = (&client.spec, write.done)
        else {
            return WriteFate::Kept;
        };
        let has_copy = || copies(w, key.as_bytes()).any(|set| is_member(set, i));
        match self.owners.owner_of(write.slot).filter(|&o| self.owners.is_running(w, o)) {
            None => match self.erasure(w, write.slot) {
                Some(loss) if !has_copy() => {
                    WriteFate::Lost(Loss { acked_by: w.last_host_at(*node), ..loss })
                }
                _ => WriteFate::Unserved,
            },
            Some(o) if has_member(w, o, key, i) => WriteFate::Kept,
            Some(_) => {
                let at = SimTime(at.0.saturating_sub(w.plan.epoch_us));
                let by = w.last_host_at(*node);
                WriteFate::Lost(self.loss_of_write(
                    w,
                    by,
                    write.slot,
                    at,
                    self.changes_survived(host, i),
                ))
            }
        }
    }

    /// Adds a Sentinel client's write counts to `out`.
    pub(super) fn count_sentinel_client(
        &self,
        w: &World,
        host: HostId,
        client: &SentinelClient,
        out: &mut Ledger,
    ) {
        let acked = client.acks.len() as u64;
        let unknown = client.unacked.len() as u64;
        out.sent += client.sent;
        out.unknown += unknown;
        out.refused += client.sent.saturating_sub(acked + unknown + client.writes_in_flight());
        for i in 0..client.acks.len() {
            out.add_acked(self.fate_with_sentinels(w, host, client, i));
        }
    }

    /// Like [`Book::fate`], for a Sentinel client.
    fn fate_with_sentinels(
        &self,
        w: &World,
        host: HostId,
        client: &SentinelClient,
        i: usize,
    ) -> WriteFate {
        let (n, at, addr) = client.acks[i];
        let key = format!("{}:{n}", client.spec.prefix);
        let slot = key_slot(key.as_bytes());
        match self.owners.owner_of(slot).filter(|&o| self.owners.is_running(w, o)) {
            None => WriteFate::Unserved,
            Some(o) if has_key(w, o, &key) => WriteFate::Kept,
            Some(_) => {
                let at = SimTime(at.0.saturating_sub(w.plan.epoch_us));
                let by = w.last_host_at(client.addrs[addr]);
                WriteFate::Lost(self.loss_of_write(w, by, slot, at, self.changes_survived(host, i)))
            }
        }
    }

    /// Returns the lost writes. The book must be closed.
    pub(crate) fn lost_writes(&self, w: &World) -> WriteSet {
        let mut set = WriteSet::default();
        for (host, client) in clients(w) {
            if let (Some(app), Some(record)) = (client.app(), self.records.get(&host)) {
                for (&key, losses) in &record.lost {
                    for loss in losses {
                        let acked = app.history.acked_between(key, loss.from, loss.to);
                        set.add(host, key, WriteRange { after: loss.from, last: loss.to }, acked);
                    }
                }
            }
        }
        self.visit_single_losses(w, |host, index, _| set.add_one(host, index));
        set
    }

    /// Returns how writes were lost, with their numbers. The book must be closed.
    pub(crate) fn losses(&self, w: &World) -> BTreeMap<Loss, u64> {
        let mut losses = BTreeMap::new();
        for (loss, count) in self.records.values().flat_map(|record| &record.losses) {
            *losses.entry(loss.as_of_now(w)).or_default() += count;
        }
        // Like those of an application, the writes of one loss share the time of the last one.
        let mut merged: BTreeMap<Loss, (SimTime, u64)> = BTreeMap::new();
        self.visit_single_losses(w, |_, _, loss| {
            let (last, count) = merged.entry(Loss { last_ack: loss.at, ..loss }).or_default();
            *last = loss.last_ack.max(*last);
            *count += 1;
        });
        for (loss, (last_ack, count)) in merged {
            *losses.entry(Loss { last_ack, ..loss }).or_default() += count;
        }
        losses
    }

    /// Visits the lost writes of the clients that list each write, with the client and the index.
    fn visit_single_losses(&self, w: &World, mut visit: impl FnMut(HostId, usize, Loss)) {
        for (host, client) in clients(w) {
            for index in client.acked() {
                if let WriteFate::Lost(loss) = self.fate(w, host, client, index) {
                    visit(host, index, loss);
                }
            }
        }
        for host in w.hosts.ids() {
            let Some(client) = w.sentinel_client(host) else { continue };
            for index in 0..client.acks.len() {
                if let WriteFate::Lost(loss) = self.fate_with_sentinels(w, host, client, index) {
                    visit(host, index, loss);
                }
            }
        }
    }

    fn changes_survived(&self, client: HostId, write: usize) -> usize {
        self.survived.get(&client).and_then(|all| all.get(write)).copied().unwrap_or(0)
    }

    /// Returns how a write was lost that a node acknowledged at a given time. The write is known to
    /// have survived the first `survived` entries of `owner_changes`.
    fn loss_of_write(
        &self,
        w: &World,
        acked_by: Option<HostId>,
        slot: u16,
        acked_at: SimTime,
        survived: usize,
    ) -> Loss {
        let (by, at) = match self.owner_changes[..survived].iter().rfind(|it| it.moves(slot)) {
            // The write survived this ownership change, so the new owner had it.
            Some(change) => (Some(change.to.host), SimTime(change.at.0 + 1)),
            None => (acked_by, acked_at),
        };
        let after = self.changes_of(slot).find(|change| change.at >= at);
        let before = self.changes_of(slot).rfind(|change| change.at < at);
        let owner = match (before, after) {
            (Some(before), _) => Some(before.to.host),
            (None, Some(_)) => by,
            (None, None) => self.owners.owner_of(slot).map(|owner| owner.host),
        };
        let loss = match (by, after) {
            (Some(by), _) if owner != Some(by) => {
                Loss::stray(w, by, owner, at, self.changes_of(slot))
            }
            (_, Some(after)) => Loss::in_change(w, after, acked_at),
            _ => Loss::found(w, Cause::Unexplained, LossCourse::Other),
        };
        Loss { acked_by, ..loss.as_of_now(w) }
    }
}
