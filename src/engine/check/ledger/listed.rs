//! The outcome of writes by clients that list each write. These are all clients but applications,
//! which only number the writes to each key.

use super::values::{has_key, has_member};
use super::{Book, Cause, Loss, LossCourse, clients};
use crate::base::{NodeTime, SimTime};
use crate::redis::tools::clients::{Client, ClientSpec, sentinel::SentinelClient};
use crate::redis::{Addr, data::keyspace::Databases};
use crate::slot::key_slot;
use crate::trace::HostId;
use crate::world::{World, host::Program};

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

impl Book {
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
        self.fate_at_owner(w, &receipt, |data| has_member(data, key, i))
    }

    /// Like [`Book::fate`], for a Sentinel client.
    fn fate_with_sentinels(
        &self,
        w: &World,
        host: HostId,
        client: &SentinelClient,
        i: usize,
    ) -> WriteFate {
        let (number, acked_at, addr_index) = client.acks[i];
        let key = format!("{}:{number}", client.spec.prefix);
        let slot = key_slot(key.as_bytes());
        let acked_by = client.addrs[addr_index];
        let receipt = WriteReceipt { client: host, index: i, slot, acked_at, acked_by };
        self.fate_at_owner(w, &receipt, |data| has_key(data, &key))
    }

    /// Judges a write by whether the owner of its slot has it, or had it when it stopped.
    fn fate_at_owner(
        &self,
        w: &World,
        receipt: &WriteReceipt,
        has_write: impl Fn(&Databases) -> bool,
    ) -> WriteFate {
        let Some(owner) = self.owners.owner_of(receipt.slot) else { return WriteFate::Unserved };
        if owner.is_running(w) {
            if w.db(owner.host).is_some_and(has_write) {
                return WriteFate::Kept;
            }
        } else if w.last_data(owner.host).is_none_or(&has_write) {
            let has_copy = || w.node_hosts().filter_map(|it| w.dataset(it).data).any(&has_write);
            return match self.erasure(w, receipt.slot) {
                Some(loss) if !has_copy() => {
                    WriteFate::Lost(Loss { acked_by: w.last_host_at(receipt.acked_by), ..loss })
                }
                _ => WriteFate::Unserved,
            };
        }
        WriteFate::Lost(self.loss_of_write(w, receipt))
    }

    /// Visits the acknowledged writes of the clients that list each write, with the client and the
    /// index of the write.
    pub(super) fn visit_fates(&self, w: &World, mut visit: impl FnMut(HostId, usize, WriteFate)) {
        for (host, client) in clients(w) {
            for index in client.acked() {
                visit(host, index, self.fate(w, host, client, index));
            }
        }
        for host in w.hosts.ids() {
            let Some(client) = w.sentinel_client(host) else { continue };
            for index in 0..client.acks.len() {
                visit(host, index, self.fate_with_sentinels(w, host, client, index));
            }
        }
    }

    /// Records which writes survived this ownership change, so that a later loss is not blamed on
    /// it.
    pub(super) fn note_survivors(&mut self, w: &World) {
        for (host, machine) in w.hosts.enumerate() {
            let Some(program) = &machine.program else { continue };
            let Some(present) = self.writes_on_owners(w, program) else { continue };
            let survived = self.survived.entry(host).or_default();
            survived.resize(present.len(), 0);
            for (survived, is_present) in survived.iter_mut().zip(present) {
                if is_present {
                    *survived = self.owner_changes.len();
                }
            }
        }
    }

    /// Returns for each write whether the owner of its slot has it. `None` unless the program is a
    /// client that lists each write.
    fn writes_on_owners(&self, w: &World, program: &Program) -> Option<Vec<bool>> {
        let data_of = |slot| w.db(self.owners.owner_of(slot)?.host);
        let mut present = Vec::new();
        match program {
            Program::Client(client) => {
                let ClientSpec::Writer { key, .. } = &client.spec else { return None };
                for (i, write) in client.writes.iter().enumerate() {
                    present.push(data_of(write.slot).is_some_and(|data| has_member(data, key, i)));
                }
            }
            Program::SentinelClient(client) => {
                for (n, ..) in &client.acks {
                    let key = format!("{}:{n}", client.spec.prefix);
                    let data = data_of(key_slot(key.as_bytes()));
                    present.push(data.is_some_and(|data| has_key(data, &key)));
                }
            }
            _ => return None,
        }
        Some(present)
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
        let last_survived = self.owner_changes[..survived].iter().rfind(|it| it.moves(slot));
        // The last node that is known to have had the write, and from when.
        let (holder, since) = match last_survived {
            Some(change) => (Some(change.to.host), SimTime(change.at.0 + 1)),
            None => (acked_by, acked_at),
        };
        let next_change = self.changes_of(slot).find(|change| change.at >= since);
        let previous_change = self.changes_of(slot).rfind(|change| change.at < since);
        let owner = match (previous_change, next_change) {
            (Some(change), _) => Some(change.to.host),
            (None, Some(_)) => holder,
            (None, None) => self.owners.owner_of(slot).map(|owner| owner.host),
        };
        let loss = match (holder, next_change) {
            (Some(holder), _) if owner != Some(holder) => {
                Loss::stray(w, holder, owner, since, self.changes_of(slot))
            }
            (_, Some(change)) => Loss::in_change(w, change, acked_at),
            _ => Loss::found(w, Cause::Unexplained, LossCourse::Other),
        };
        Loss { acked_by, ..loss.as_of_now(w) }
    }
}
