//! Determines which node's data is authoritative for each slot.

use std::cmp::Reverse;
use std::ops::RangeInclusive;
use std::sync::Arc;

use super::sole_master::SoleMaster;
use crate::redis::{registry::ClaimId, server::Server};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::HostId;
use crate::world::World;

/// A process, identified by its host and that host's boot count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process {
    pub host: HostId,
    pub boots: u32,
}

impl Process {
    /// Returns the latest process of a host.
    pub(super) fn on(w: &World, host: HostId) -> Process {
        Process { host, boots: w.hosts[host].boots }
    }

    pub fn is_running(self, w: &World) -> bool {
        w.server(self.host).is_some() && w.hosts[self.host].boots == self.boots
    }
}

/// The slots that a running master claims.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MasterClaim {
    pub process: Process,
    epoch: u64,
    /// `None` means all slots, for a server without cluster mode.
    slots: Option<ClaimId>,
}

/// The owner of each slot. A slot belongs to the running master that claims it with the highest
/// configEpoch. Without cluster mode, all slots belong to the master that the sentinels have chosen
/// or that an operator has promoted, or else to the first running master. A slot that no running
/// master claims stays with its last owner.
#[derive(Clone, Debug, Default)]
pub struct Owners {
    claims: Vec<MasterClaim>,
    /// Shared with copies, like the next field, because each checkpoint has one.
    of_slot: Arc<Vec<Option<Process>>>,
    /// The slots that each running master owned after the last update.
    slots_by_process: Arc<Vec<(Process, SlotSet)>>,
    sole_master: SoleMaster,
}

/// Slots that moved from one owner to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    pub slots: RangeInclusive<u16>,
    pub from: Option<Process>,
    pub to: Process,
}

impl Owners {
    pub fn owner_of(&self, slot: u16) -> Option<Process> {
        self.of_slot.get(usize::from(slot)).copied().flatten()
    }

    /// Returns the owner of all keys, in a deployment without cluster mode.
    fn sole_owner(&self) -> Option<Process> {
        self.owner_of(0)
    }

    /// Returns each process that owns slots.
    pub fn processes(&self) -> Vec<Process> {
        self.first_slots().into_iter().map(|(owner, _)| owner).collect()
    }

    /// Returns each process that owns slots, with the first of them.
    pub(super) fn first_slots(&self) -> Vec<(Process, u16)> {
        let mut all: Vec<(Process, u16)> = Vec::new();
        let mut slot = 0;
        for run in self.of_slot.chunk_by(|a, b| a == b) {
            if let Some(owner) = run[0]
                && all.iter().all(|(known, _)| *known != owner)
            {
                all.push((owner, slot));
            }
            slot += run.len() as u16;
        }
        all
    }

    /// Records that a replica outside a cluster was made a master.
    pub fn note_promotion(&mut self, w: &World, host: HostId) {
        self.sole_master.note_promotion(w, host, self.sole_owner());
    }

    /// Updates the owners and returns the slots whose owner has changed.
    pub fn update(&mut self, w: &World) -> Vec<Move> {
        let mut claims = self.valid_claims(w);
        if claims == self.claims {
            return Vec::new();
        }
        self.claims.clone_from(&claims);
        // On an epoch tie, a slot stays with its current owner. If it has no owner, the first claim
        // wins.
        claims.sort_by_key(|claim| Reverse(claim.epoch));
        let mut free = SlotSet::from_range(0..=SLOTS - 1);
        let mut moves = Vec::new();
        if self.of_slot.is_empty() {
            self.of_slot = Arc::new(vec![None; SLOTS.into()]);
        }
        let before = std::mem::take(&mut self.slots_by_process);
        for claimant in &claims {
            let mut won = free.clone();
            if let Some(id) = claimant.slots {
                won.keep_all(w.names.slots(id));
            }
            // Slots that this process already owned cannot have changed owners.
            let mut new = match before.iter().find(|(process, _)| *process == claimant.process) {
                Some((_, owned)) => won.without(owned),
                None => won.clone(),
            };
            if !new.is_empty() {
                let kept = kept_in_tie(w, claimant, &claims, &before);
                won.remove_all(&kept);
                new.remove_all(&kept);
            }
            free.remove_all(&won);
            for range in new.ranges() {
                self.assign(range, claimant.process, &mut moves);
            }
            Arc::make_mut(&mut self.slots_by_process).push((claimant.process, won));
        }
        moves.sort_unstable_by_key(|m| *m.slots.start());
        moves
    }

    /// Returns the claims of the running masters, without those that an operator or the sentinels
    /// have overruled.
    fn valid_claims(&mut self, w: &World) -> Vec<MasterClaim> {
        let claims = Vec::from_iter(w.servers().filter_map(|(host, s)| claim_of(w, host, s)));
        if claims.iter().any(|claim| claim.slots.is_some()) {
            return claims;
        }
        self.sole_master.valid_claims(w, claims, self.sole_owner())
    }

    /// Gives slots to a process, and adds a move for each part that had another owner.
    fn assign(&mut self, range: RangeInclusive<u16>, to: Process, moves: &mut Vec<Move>) {
        let mut first = *range.start();
        let of_slot = Arc::make_mut(&mut self.of_slot);
        let slots = &mut of_slot[usize::from(first)..=usize::from(*range.end())];
        for part in slots.chunk_by(|a, b| a == b) {
            let last = first + (part.len() - 1) as u16;
            if part[0] != Some(to) {
                moves.push(Move { slots: first..=last, from: part[0], to });
            }
            first = last.wrapping_add(1);
        }
        slots.fill(Some(to));
    }
}

fn claim_of(w: &World, host: HostId, server: &Server) -> Option<MasterClaim> {
    let process = Process::on(w, host);
    match server.bus.as_ref().map(|bus| bus.me()) {
        _ if server.loading => None,
        Some(me) if me.is_master() && me.slots != ClaimId::EMPTY => {
            Some(MasterClaim { process, epoch: me.config_epoch, slots: Some(me.slots) })
        }
        None if !server.repl.is_replica() => Some(MasterClaim { process, epoch: 0, slots: None }),
        _ => None,
    }
}

/// Returns the slots that other masters owned `before`, and still claim with the claimant's epoch.
fn kept_in_tie(
    w: &World,
    claimant: &MasterClaim,
    claims: &[MasterClaim],
    before: &[(Process, SlotSet)],
) -> SlotSet {
    let mut all = SlotSet::default();
    for (owner, had) in before.iter().filter(|(owner, _)| *owner != claimant.process) {
        let rival = claims.iter().find(|it| it.process == *owner && it.epoch == claimant.epoch);
        if let Some(id) = rival.and_then(|rival| rival.slots) {
            let mut kept = had.clone();
            kept.keep_all(w.names.slots(id));
            all.insert_all(&kept);
        }
    }
    all
}
