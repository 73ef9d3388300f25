//! Which writes were lost, and how: by writer, and in the groups that reports list.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::listed::WriteFate;
use super::record::WriteRange;
use super::{Book, Cause, Loss, LossCourse, WriteSet, Writes, clients};
use crate::base::{NodeTime, SimTime};
use crate::redis::tools::clients::{App, Client};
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
    fn new(loss: Loss, is_of_commands: bool) -> LossGroup {
        let first_ack = SimTime::MAX;
        LossGroup { loss, count: 0, is_of_commands, first_ack, last_ack: SimTime::ZERO, timed: 0 }
    }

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
    /// Returns the lost writes, and how many writes of each client no running node serves. The book
    /// must be closed.
    pub(super) fn tally(&self, w: &World) -> (Vec<WriterLoss>, BTreeMap<HostId, u64>) {
        let mut all = WriterLosses::default();
        let mut unserved = BTreeMap::new();
        for (host, client) in clients(w) {
            let (Some(app), Some(record)) = (client.app(), self.records.get(&host)) else {
                continue;
            };
            unserved.insert(host, record.unserved);
            for (&key, losses) in &record.lost {
                for lost in losses {
                    let acked = lost.writes.count_acked(&app.history, key);
                    all.writes_of(Some(host), lost.loss).add(host, key, lost.writes, acked);
                }
            }
        }
        self.visit_fates(w, |host, index, fate| match fate {
            WriteFate::Kept => {}
            WriteFate::Unserved => *unserved.entry(host).or_default() += 1,
            WriteFate::Lost(loss) => all.writes_of(Some(host), loss).add_one(host, index),
        });
        for (index, loss) in self.lost_commands(w) {
            all.writes_of(None, loss).add_command(index);
        }
        let losses = all.0.into_values().filter(|lost| !lost.writes.is_empty());
        let losses = losses.map(|lost| WriterLoss { loss: lost.loss.as_of_now(w), ..lost });
        (losses.collect(), unserved)
    }
}

impl Writes {
    /// Joins the losses of all clients that share their circumstances. The largest comes first.
    pub fn loss_groups(&self, w: &World) -> Vec<LossGroup> {
        let mut groups: Vec<LossGroup> = Vec::new();
        let mut indices = BTreeMap::new();
        let mut of_apps: BTreeMap<HostId, RangesByKey> = BTreeMap::new();
        for lost in &self.losses {
            let is_of_commands = lost.client.is_none();
            let identity = (LossIdentity::of(lost.loss), is_of_commands);
            let index = *indices.entry(identity).or_insert_with(|| {
                groups.push(LossGroup::new(lost.loss, is_of_commands));
                groups.len() - 1
            });
            let group = &mut groups[index];
            group.count += lost.writes.len();
            group.loss.last_ack = group.loss.last_ack.max(lost.loss.last_ack);
            for (key, range) in lost.writes.ranges() {
                if let Some(host) = lost.client.filter(|&host| app_on(w, host).is_some()) {
                    of_apps.entry(host).or_default().entry(key).or_default().push((range, index));
                    continue;
                }
                for write in range.after..range.last {
                    let at = ack_time(w, lost.client, write as usize);
                    group.note_ack(at.unwrap_or(lost.loss.last_ack));
                }
            }
        }
        for (host, ranges) in of_apps {
            for (key, number, at) in app_on(w, host).into_iter().flat_map(|app| app.history.acks())
            {
                let mut own = ranges.get(&key).into_iter().flatten();
                if let Some(&(_, index)) = own.find(|(range, _)| range.contains(number)) {
                    groups[index].note_ack(true_time(w, at));
                }
            }
        }
        groups.sort_by_key(|it| (Reverse(it.count), LossIdentity::of(it.loss), it.is_of_commands));
        groups
    }
}

/// The lost writes to each key of an application, with the index of their group.
type RangesByKey = BTreeMap<u32, Vec<(WriteRange, usize)>>;

fn app_on(w: &World, host: HostId) -> Option<&App> {
    w.client(host).and_then(Client::app)
}

/// Returns when a command was acknowledged, or the write of a client that lists each one.
fn ack_time(w: &World, client: Option<HostId>, index: usize) -> Option<SimTime> {
    let Some(host) = client else { return w.command_writes()[index].acked_at };
    let at = match w.sentinel_client(host) {
        Some(client) => client.acks.get(index).map(|&(_, at, _)| at),
        None => w.client(host)?.writes[index].done.map(|(at, _)| at),
    };
    Some(true_time(w, at?))
}

fn true_time(w: &World, at: NodeTime) -> SimTime {
    SimTime(at.0.saturating_sub(w.plan.epoch_us))
}
