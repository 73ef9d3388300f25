//! Determines which node's data is authoritative for each slot.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use crate::base::{Address, Id as _};
use crate::redis::{Addr, registry::ClaimId, server::Server};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::HostId;
use crate::world::World;

/// A process, identified by its host and that host's boot count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process {
    pub host: HostId,
    pub boots: u32,
}

/// The slots that a running master claims.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct MasterClaim {
    process: Process,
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
    of_slot: Vec<Option<Process>>,
    /// The slots that each running master owned after the last update.
    slots_by_process: Vec<(Process, SlotSet)>,
    /// The replica outside a cluster that was last made a master.
    last_promoted: Option<Process>,
    /// The nodes that an operator has promoted since the last failover by sentinels.
    promoted_by_operator: BTreeSet<HostId>,
    /// The master that an operator promoted while clients could not reach the owner.
    successor: Option<HostId>,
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
        let mut all = Vec::new();
        for owner in self.of_slot.chunk_by(|a, b| a == b).filter_map(|run| run[0]) {
            if !all.contains(&owner) {
                all.push(owner);
            }
        }
        all
    }

    /// Returns whether the process is still running.
    pub fn is_running(&self, w: &World, process: Process) -> bool {
        w.server(process.host).is_some() && w.hosts[process.host].boots == process.boots
    }

    /// Records that a replica outside a cluster was made a master.
    pub fn note_promotion(&mut self, w: &World, host: HostId) {
        self.last_promoted = Some(Process { host, boots: w.hosts[host].boots });
        if is_being_promoted(w, host) {
            self.promoted_by_operator.clear();
            self.successor = None;
            return;
        }
        self.promoted_by_operator.insert(host);
        if self
            .sole_owner()
            .is_some_and(|owner| !self.is_running(w, owner) || is_out_of_reach(w, owner.host))
        {
            self.successor = Some(host);
        }
    }

    /// Returns the claim of a master that an operator has put in the place of another. It counts
    /// even if the old master returns, unless the sentinels send clients only to that one.
    fn claim_by_operator(&self, w: &World, claims: &[MasterClaim]) -> Option<MasterClaim> {
        let owner = self.sole_owner().map(|owner| owner.host);
        let host =
            self.successor.or(owner.filter(|host| self.promoted_by_operator.contains(host)))?;
        let claim = claims.iter().find(|c| c.process.host == host)?;
        let mut named = Vec::new();
        for sentinel in w.node_hosts().filter(|&h| w.hosts[h].is_active()) {
            let Some(s) = w.sentinel(sentinel) else { continue };
            named.extend(s.group_order.iter().filter_map(|&group| w.host_at(s.master(group).addr)));
        }
        let has_rival = claims.iter().any(|c| named.contains(&c.process.host));
        (named.contains(&host) || !has_rival).then_some(*claim)
    }

    /// Returns the claim of the master that counts in a deployment with sentinels. A replaced
    /// master that is paused, cut off or restarted still regards itself as a master, but it does
    /// not count, even while its successor is down.
    fn claim_by_sentinels(&self, w: &World, claims: &[MasterClaim]) -> Option<MasterClaim> {
        let Some(owner) = self.sole_owner() else { return claims.first().copied() };
        let current = claims.iter().find(|c| c.process.host == owner.host);
        if current.is_some() && (claims.len() == 1 || is_being_promoted(w, owner.host)) {
            return current.copied();
        }
        let named = named_masters(w);
        let is_named = |c: &&MasterClaim| named.contains(&c.process.host);
        let promoted = claims.iter().find(|c| Some(c.process) == self.last_promoted);
        let by_sentinels = current.filter(is_named).or(claims.iter().find(is_named));
        by_sentinels.or(current).or(promoted).copied()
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
        claims.sort_by_key(|c| std::cmp::Reverse(c.epoch));
        let mut free = SlotSet::from_range(0..=SLOTS - 1);
        let mut moves = Vec::new();
        self.of_slot.resize(SLOTS.into(), None);
        let before = std::mem::take(&mut self.slots_by_process);
        for claimant in &claims {
            let mut won = free.clone();
            if let Some(id) = claimant.slots {
                won.keep_all(w.names.slots(id));
            }
            let had =
                before.iter().find(|(process, _)| *process == claimant.process).map(|(_, had)| had);
            // Slots that this process already owned cannot have changed owners.
            let mut new = had.map_or_else(|| won.clone(), |had| won.without(had));
            if !new.is_empty() {
                let kept = kept_in_tie(w, claimant, &claims, &before);
                won.remove_all(&kept);
                new.remove_all(&kept);
            }
            free.remove_all(&won);
            for range in new.ranges() {
                self.assign(range, claimant.process, &mut moves);
            }
            self.slots_by_process.push((claimant.process, won));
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
        self.successor.take_if(|host| claims.iter().all(|c| c.process.host != *host));
        match self.claim_by_operator(w, &claims) {
            Some(claim) => vec![claim],
            None if w.plan.has_sentinels() => Vec::from_iter(self.claim_by_sentinels(w, &claims)),
            None => claims,
        }
    }

    /// Gives slots to a process, and adds a move for each part that had another owner.
    fn assign(&mut self, range: RangeInclusive<u16>, to: Process, moves: &mut Vec<Move>) {
        let mut first = *range.start();
        let slots = &mut self.of_slot[usize::from(first)..=usize::from(*range.end())];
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
    let process = Process { host, boots: w.hosts[host].boots };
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

/// Returns whether a node is paused, or cut off from a client.
fn is_out_of_reach(w: &World, node: HostId) -> bool {
    let is_client = |&h: &HostId| w.client(h).is_some() || w.sentinel_client(h).is_some();
    let is_cut = |client| w.net.is_cut(client, node) || w.net.is_cut(node, client);
    !w.hosts[node].is_active() || w.hosts.ids().filter(is_client).any(is_cut)
}

/// Orders the sentinels' configurations. In the same epoch, a running sentinel outranks a file.
#[derive(PartialEq, PartialOrd)]
struct ConfigRank {
    epoch: u64,
    is_running: bool,
}

/// Returns the master of each group, according to the sentinel with the newest configuration. A
/// sentinel that is down counts with its file.
fn named_masters(w: &World) -> Vec<HostId> {
    let mut newest: BTreeMap<String, (ConfigRank, Addr)> = BTreeMap::new();
    for host in w.node_hosts() {
        let Some(given) = &w.plan.nodes[host.index()].sentinel else { continue };
        let running = w.sentinel(host).map(|s| s.current_config());
        let file = w.hosts[host].disk.sentinel_conf.as_ref().unwrap_or(given);
        for master in &running.as_ref().unwrap_or(file).masters {
            let rank = ConfigRank { epoch: master.config_epoch, is_running: running.is_some() };
            if newest.get(&master.name).is_none_or(|(best, _)| rank > *best) {
                let at = Addr { ip: Address::parse(&master.host), port: master.port };
                newest.insert(master.name.clone(), (rank, at));
            }
        }
    }
    newest.into_values().filter_map(|(_, at)| w.host_at(at)).collect()
}

/// Returns whether a sentinel has selected this node in a failover that is still in progress.
fn is_being_promoted(w: &World, node: HostId) -> bool {
    w.node_hosts().filter_map(|host| w.sentinel(host)).any(|s| {
        let mut selected = s.group_order.iter().filter_map(|&group| s.groups[group].promoted);
        selected.any(|replica| w.host_at(s.announced_addr(replica)) == Some(node))
    })
}
