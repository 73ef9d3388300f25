//! Reads a closed [`Book`]: how many writes were lost, which ones, and how.

use std::collections::BTreeMap;

use super::owners::Process;
use super::values::{copies, has_key, has_member, is_member};
use super::write_set::WriteRange;
use super::{Book, Cause, Ledger, Loss, LossCourse, WriteSet, clients};
use crate::base::{NodeTime, SimTime};
use crate::redis::Addr;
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

/// The acknowledgement of a write, for a client that lists each write.
struct WriteReceipt {
    client: HostId,
    /// The position of the write in the client's list.
    index: usize,
    slot: u16,
    acked_at: NodeTime,
    acked_by: Addr,
}

/// What the writes of one [`Loss`] share, whenever each of them was acknowledged.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LossIdentity {
    cause: Cause,
    course: LossCourse,
    at: SimTime,
    acked_by: Option<HostId>,
    copy_on: Option<HostId>,
}

impl LossIdentity {
    fn of(loss: Loss) -> LossIdentity {
        let Loss { cause, course, at, last_ack: _, acked_by, copy_on } = loss;
        LossIdentity { cause, course, at, acked_by, copy_on }
    }
}

/// The lost writes with one [`LossIdentity`].
struct MergedLoss {
    /// The loss of the write that was acknowledged last.
    latest: Loss,
    writes: u64,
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
        let receipt = WriteReceipt {
            client: host,
            index: i,
            slot: write.slot,
            acked_at: at,
            acked_by: *node,
        };
        let fate = self.fate_at_owner(w, &receipt, |owner| has_member(w, owner, key, i));
        if matches!(fate, WriteFate::Unserved)
            && let Some(loss) = self.erasure(w, write.slot)
            && !copies(w, key.as_bytes()).any(|set| is_member(set, i))
        {
            return WriteFate::Lost(Loss { acked_by: w.last_host_at(*node), ..loss });
        }
        fate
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
        let (n, acked_at, addr) = client.acks[i];
        let key = format!("{}:{n}", client.spec.prefix);
        let slot = key_slot(key.as_bytes());
        let acked_by = client.addrs[addr];
        let receipt = WriteReceipt { client: host, index: i, slot, acked_at, acked_by };
        self.fate_at_owner(w, &receipt, |owner| has_key(w, owner, &key))
    }

    /// Judges a write by whether the owner of its slot runs and has it.
    fn fate_at_owner(
        &self,
        w: &World,
        receipt: &WriteReceipt,
        has_write: impl Fn(Process) -> bool,
    ) -> WriteFate {
        match self.owners.owner_of(receipt.slot).filter(|&owner| self.owners.is_running(w, owner)) {
            None => WriteFate::Unserved,
            Some(owner) if has_write(owner) => WriteFate::Kept,
            Some(_) => WriteFate::Lost(self.loss_of_write(w, receipt)),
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
        let mut by_identity = BTreeMap::new();
        self.visit_single_losses(w, |_, _, loss| {
            let identity = LossIdentity::of(loss);
            let merged =
                by_identity.entry(identity).or_insert(MergedLoss { latest: loss, writes: 0 });
            if loss.last_ack > merged.latest.last_ack {
                merged.latest = loss;
            }
            merged.writes += 1;
        });
        for MergedLoss { latest, writes } in by_identity.into_values() {
            *losses.entry(latest).or_default() += writes;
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

    /// Returns how many of the first `owner_changes` a write is known to have survived.
    fn changes_survived(&self, client: HostId, write: usize) -> usize {
        self.survived.get(&client).and_then(|all| all.get(write)).copied().unwrap_or(0)
    }

    /// Returns how an acknowledged write was lost.
    fn loss_of_write(&self, w: &World, receipt: &WriteReceipt) -> Loss {
        let slot = receipt.slot;
        let acked_at = SimTime(receipt.acked_at.0.saturating_sub(w.plan.epoch_us));
        let acked_by = w.last_host_at(receipt.acked_by);
        let survived = self.changes_survived(receipt.client, receipt.index);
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
