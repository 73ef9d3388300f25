//! Reads a closed [`Book`]: how many writes were lost, which ones, and how.

use std::collections::BTreeMap;

use super::{Book, Cause, Ledger, Loss, LossCourse, RequestCounts, WriteSet, clients};
use crate::base::{NodeTime, SimTime};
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

/// Writes that one node acknowledged, and that were lost together.
#[derive(Clone, Copy, Debug)]
pub struct LossGroup {
    /// The loss of the write that was acknowledged last.
    pub loss: Loss,
    pub count: u64,
    /// Whether the commands of the scenario or the user made them, and not clients.
    pub is_of_commands: bool,
    first_ack: SimTime,
    last_ack: SimTime,
    /// The number of writes whose time is known.
    timed: u64,
}

impl LossGroup {
    /// Returns when the first and the last of them were acknowledged. `None` if their client has
    /// made so many writes since that it no longer knows.
    pub fn ack_times(&self) -> Option<(SimTime, SimTime)> {
        (self.timed == self.count).then_some((self.first_ack, self.last_ack))
    }

    fn note_ack(&mut self, at: SimTime) {
        self.first_ack = self.first_ack.min(at);
        self.last_ack = self.last_ack.max(at);
        self.timed += 1;
    }
}

#[derive(Default)]
struct LossGroups(BTreeMap<(LossIdentity, bool), LossGroup>);

impl LossGroups {
    fn group_of(&mut self, loss: Loss, is_of_commands: bool) -> &mut LossGroup {
        let group = self.0.entry((LossIdentity::of(loss), is_of_commands)).or_insert(LossGroup {
            loss,
            count: 0,
            is_of_commands,
            first_ack: SimTime(u64::MAX),
            last_ack: SimTime::ZERO,
            timed: 0,
        });
        group.loss.last_ack = group.loss.last_ack.max(loss.last_ack);
        group
    }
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
        self.visit_single_losses(w, |host, index, _, loss| {
            all.writes_of(Some(host), loss).add_one(host, index);
        });
        for (index, loss) in self.lost_commands(w) {
            all.writes_of(None, loss).add_command(index);
        }
        let losses = all.0.into_values().filter(|lost| !lost.writes.is_empty());
        losses.map(|lost| WriterLoss { loss: lost.loss.as_of_now(w), ..lost }).collect()
    }

    /// Returns how writes were lost, those of commands included. The book must be closed.
    pub fn losses(&self, w: &World) -> Vec<LossGroup> {
        let true_time = |at: NodeTime| SimTime(at.0.saturating_sub(w.plan.epoch_us));
        let mut all = LossGroups::default();
        for (&host, record) in self.records.iter().filter(|(_, it)| !it.losses.is_empty()) {
            for (loss, count) in &record.losses {
                all.group_of(loss.as_of_now(w), false).count += count;
            }
            let Some(app) = w.client(host).and_then(Client::app) else { continue };
            for (key, number, at) in app.history.acks() {
                let mut losses = record.lost.get(&key).into_iter().flatten();
                if let Some(lost) = losses.find(|lost| lost.writes.contains(number)) {
                    all.group_of(lost.loss.as_of_now(w), false).note_ack(true_time(at));
                }
            }
        }
        self.visit_single_losses(w, |_, _, at, loss| {
            let group = all.group_of(loss, false);
            group.count += 1;
            group.note_ack(true_time(at));
        });
        for (index, loss) in self.lost_commands(w) {
            let group = all.group_of(loss, true);
            group.count += 1;
            group.note_ack(w.command_writes()[index].acked_at.unwrap_or(loss.last_ack));
        }
        all.0.into_values().collect()
    }
}
