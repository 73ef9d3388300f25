//! Decides which master owns the data of a deployment without cluster mode.

use std::collections::{BTreeMap, BTreeSet};

use super::owners::{MasterClaim, Process};
use crate::base::{Address, Id as _};
use crate::redis::Addr;
use crate::trace::HostId;
use crate::world::World;

/// The promotions that decide between several masters. In its methods, `owner` is the master that
/// has counted so far.
#[derive(Clone, Debug, Default)]
pub(super) struct SoleMaster {
    /// The replica that was last made a master.
    last_promoted: Option<Process>,
    /// The nodes that an operator has promoted since the last failover by sentinels.
    promoted_by_operator: BTreeSet<HostId>,
    /// The master that an operator promoted while clients could not reach the owner.
    successor: Option<HostId>,
}

impl SoleMaster {
    pub fn note_promotion(&mut self, w: &World, host: HostId, owner: Option<Process>) {
        self.last_promoted = Some(Process::on(w, host));
        if is_being_promoted(w, host) {
            self.promoted_by_operator.clear();
            self.successor = None;
            return;
        }
        self.promoted_by_operator.insert(host);
        if owner.is_some_and(|owner| !owner.is_running(w) || is_out_of_reach(w, owner.host)) {
            self.successor = Some(host);
        }
    }

    /// Removes the claims that an operator or the sentinels have overruled.
    pub fn valid_claims(
        &mut self,
        w: &World,
        claims: Vec<MasterClaim>,
        owner: Option<Process>,
    ) -> Vec<MasterClaim> {
        self.successor.take_if(|host| claim_of(&claims, *host).is_none());
        if let Some(claim) = self.claim_by_operator(w, &claims, owner) {
            vec![claim]
        } else if w.plan.has_sentinels() {
            Vec::from_iter(self.claim_by_sentinels(w, &claims, owner))
        } else {
            claims
        }
    }

    /// Returns the claim of a master that an operator has put in the place of another. It counts
    /// even if the old master returns, unless the sentinels send clients only to that one.
    fn claim_by_operator(
        &self,
        w: &World,
        claims: &[MasterClaim],
        owner: Option<Process>,
    ) -> Option<MasterClaim> {
        let promoted_owner =
            owner.map(|owner| owner.host).filter(|host| self.promoted_by_operator.contains(host));
        let host = self.successor.or(promoted_owner)?;
        let claim = claim_of(claims, host)?;
        let mut named = Vec::new();
        for (_, sentinel) in w.sentinels().filter(|&(host, _)| w.hosts[host].is_active()) {
            for &group in &sentinel.group_order {
                named.extend(w.host_at(sentinel.master(group).addr));
            }
        }
        let has_rival = claims.iter().any(|other| named.contains(&other.process.host));
        (named.contains(&host) || !has_rival).then_some(claim)
    }

    /// Returns the claim of the master that counts in a deployment with sentinels. A replaced
    /// master that is paused, cut off or restarted still regards itself as a master, but it does
    /// not count, even while its successor is down.
    fn claim_by_sentinels(
        &self,
        w: &World,
        claims: &[MasterClaim],
        owner: Option<Process>,
    ) -> Option<MasterClaim> {
        let Some(owner) = owner else { return claims.first().copied() };
        let current = claim_of(claims, owner.host);
        if current.is_some() && (claims.len() == 1 || is_being_promoted(w, owner.host)) {
            return current;
        }
        let named = named_masters(w);
        let is_named = |claim: &MasterClaim| named.contains(&claim.process.host);
        let first_named = claims.iter().copied().find(is_named);
        let promoted =
            claims.iter().copied().find(|claim| Some(claim.process) == self.last_promoted);
        current.filter(is_named).or(first_named).or(current).or(promoted)
    }
}

fn claim_of(claims: &[MasterClaim], host: HostId) -> Option<MasterClaim> {
    claims.iter().copied().find(|claim| claim.process.host == host)
}

/// Returns whether a node is paused, or cut off from a client.
fn is_out_of_reach(w: &World, node: HostId) -> bool {
    let is_client = |&h: &HostId| w.client(h).is_some() || w.sentinel_client(h).is_some();
    let is_cut = |client| w.is_cut_between(client, node);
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
    w.sentinels().any(|(_, s)| {
        let mut selected = s.group_order.iter().filter_map(|&group| s.groups[group].promoted);
        selected.any(|replica| w.host_at(s.announced_addr(replica)) == Some(node))
    })
}
