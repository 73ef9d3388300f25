//! Reads a closed [`Book`]: how many writes were lost, which ones, and how.

use std::collections::BTreeMap;

use super::{Book, Cause, Ledger, Loss, LossCourse, RequestCounts, WriteSet, clients};
use crate::base::SimTime;
use crate::redis::tools::clients::{Client, sentinel::SentinelClient};
use crate::trace::HostId;
use crate::world::World;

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

/// The writes that one writer has lost in one way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriterLoss {
    /// `None` for the commands of the scenario and the user.
    pub client: Option<HostId>,
    /// The loss of the write that was acknowledged last.
    pub loss: Loss,
    pub writes: WriteSet,
}

#[derive(Default)]
struct WriterLosses(BTreeMap<(LossIdentity, Option<HostId>), WriterLoss>);

impl WriterLosses {
    fn writes_of(&mut self, client: Option<HostId>, loss: Loss) -> &mut WriteSet {
        let new = || WriterLoss { client, loss, writes: WriteSet::default() };
        let merged = self.0.entry((LossIdentity::of(loss), client)).or_insert_with(new);
        merged.loss.last_ack = merged.loss.last_ack.max(loss.last_ack);
        &mut merged.writes
    }
}

impl Book {
    /// Adds the write counts of a client that does not use sentinels to `out`.
    pub(super) fn count(&self, w: &World, host: HostId, client: &Client, out: &mut Ledger) {
        let counts = RequestCounts::of_client(client, RequestCounts::default());
        if let Some(app) = client.app() {
            out.add(app.history.counts.sent, counts);
            if let Some(record) = self.records.get(&host) {
                for (loss, &n) in &record.losses {
                    out.add_lost(loss.as_of_now(w).cause, n);
                }
                out.unserved += record.unserved;
            }
            return;
        }
        out.add(client.writes.len() as u64, counts);
        for i in client.acked() {
            out.add_fate(self.fate(w, host, client, i));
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
        out.add(client.sent, RequestCounts::of_sentinel_client(client));
        for i in 0..client.acks.len() {
            out.add_fate(self.fate_with_sentinels(w, host, client, i));
        }
    }

    /// Returns the lost writes of the clients. The book must be closed.
    pub fn lost_writes(&self, w: &World) -> WriteSet {
        let mut set = WriteSet::default();
        for lost in self.writer_losses(w).iter().filter(|lost| lost.client.is_some()) {
            set.add_all(&lost.writes);
        }
        set
    }

    /// Returns all lost writes, those of commands included. The book must be closed.
    pub fn writer_losses(&self, w: &World) -> Vec<WriterLoss> {
        let mut all = WriterLosses::default();
        for (host, client) in clients(w) {
            let (Some(app), Some(record)) = (client.app(), self.records.get(&host)) else {
                continue;
            };
            for (&key, losses) in &record.lost {
                for lost in losses {
                    let acked = lost.writes.count_acked(&app.history, key);
                    all.writes_of(Some(host), lost.loss).add(host, key, lost.writes, acked);
                }
            }
        }
        self.visit_single_losses(w, |host, index, loss| {
            all.writes_of(Some(host), loss).add_one(host, index);
        });
        for (index, loss) in self.lost_commands(w) {
            all.writes_of(None, loss).add_command(index);
        }
        let losses = all.0.into_values().filter(|lost| !lost.writes.is_empty());
        losses.map(|lost| WriterLoss { loss: lost.loss.as_of_now(w), ..lost }).collect()
    }

    /// Returns how writes were lost, with their numbers. The book must be closed.
    pub fn losses(&self, w: &World) -> BTreeMap<Loss, u64> {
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
}
