//! Lists the servers and sentinels that the replies name, and matches the replies to them.

use std::collections::BTreeSet;

use super::record::{gets_replies, is_rejected, is_replica};
use crate::what_if::evidence::{Address, Evidence, Fields, RecordFlag, Witness};
use engine::params::SENTINEL_PORT;
use support::Order as _;

/// The position of the server that was the master when all was well.
pub(in crate::what_if::trouble) const MASTER: usize = 0;

/// The replies of one sentinel.
pub(super) struct SentinelReplies<'a> {
    pub witness: &'a Witness,
    pub master: &'a Fields,
}

impl SentinelReplies<'_> {
    pub fn epoch(&self) -> Option<i64> {
        self.master.number("config-epoch")
    }

    pub fn sentinels(&self) -> impl Iterator<Item = &Fields> {
        self.witness.records.iter().filter(|record| record.has(RecordFlag::Sentinel))
    }

    pub fn servers(&self) -> impl Iterator<Item = &Fields> {
        self.witness.records.iter().filter(|record| !record.has(RecordFlag::Sentinel))
    }

    /// Returns whether all servers that reply to the sentinel do so with an error.
    pub fn is_rejected_by_all(&self) -> bool {
        let replying = Vec::from_iter(self.servers().filter(|record| gets_replies(record)));
        !replying.is_empty() && replying.into_iter().all(is_rejected)
    }
}

/// The processes, with the servers first.
pub(super) struct SentinelRoster<'a> {
    pub evidence: &'a Evidence,
    pub views: Vec<SentinelReplies<'a>>,
    /// `None` for a sentinel that has replied without showing its address.
    pub addresses: Vec<Option<Address>>,
    pub server_count: usize,
    /// The position of each view's sentinel in `addresses`.
    owners: Vec<usize>,
}

impl<'a> SentinelRoster<'a> {
    pub fn of(evidence: &'a Evidence) -> Option<SentinelRoster<'a>> {
        let view = |witness: &'a Witness| {
            let master = witness.records.iter().find(|record| record.has(RecordFlag::Master))?;
            witness.silence.is_none().then_some(SentinelReplies { witness, master })
        };
        let mut views: Vec<SentinelReplies<'_>> =
            evidence.witnesses.iter().filter_map(view).collect();
        // The master of the oldest configuration is the one that was there when all was well.
        views.order_by_key(|view| (is_replica(view.master, evidence), view.epoch()));
        let mut addresses = listed_servers(&views, evidence)?;
        let (silent_sentinels, silent_servers) = silent_processes(&views, evidence);
        for address in silent_servers {
            add_address(&mut addresses, Some(address));
        }
        let server_count = addresses.len();
        for record in views.iter().flat_map(SentinelReplies::sentinels) {
            add_address(&mut addresses, record.address());
        }
        let mut owners = Vec::new();
        for view in &views {
            if let Some(listed) = owner(view, &addresses[server_count..]) {
                owners.push(server_count + listed);
            } else {
                owners.push(addresses.len());
                addresses.push(view.witness.address.clone());
            }
        }
        for address in silent_sentinels {
            add_address(&mut addresses, Some(address));
        }
        Some(SentinelRoster { evidence, views, addresses, server_count, owners })
    }

    pub fn is_sentinel(&self, process: usize) -> bool {
        process >= self.server_count
    }

    /// Returns the replies that name the [`MASTER`].
    pub fn oldest_view(&self) -> &SentinelReplies<'a> {
        &self.views[0]
    }

    /// Returns each sentinel that has replied, with its replies.
    pub fn replies(&self) -> impl Iterator<Item = (usize, &SentinelReplies<'a>)> {
        self.owners.iter().copied().zip(&self.views)
    }

    pub fn find(&self, address: Option<Address>) -> Option<usize> {
        self.addresses.iter().position(|known| known.is_some() && *known == address)
    }

    /// Returns the server that a sentinel names as the master.
    pub fn named_by(&self, view: &SentinelReplies<'_>) -> Option<usize> {
        self.find(view.master.address())
    }

    /// Returns what each sentinel knows about a process.
    pub fn records(&self, process: usize) -> impl Iterator<Item = (usize, &'a Fields)> {
        let at = self.addresses[process].as_ref();
        self.replies().filter_map(move |(owner, view)| {
            let mut records = view.witness.records.iter();
            Some((owner, records.find(|record| record.address().as_ref() == at)?))
        })
    }
}

/// Returns the servers that any reply names, the [`MASTER`] first. `None` if there is no master.
fn listed_servers(
    views: &[SentinelReplies<'_>],
    evidence: &Evidence,
) -> Option<Vec<Option<Address>>> {
    let mut addresses = vec![Some(views.first()?.master.address()?)];
    for record in views.iter().flat_map(SentinelReplies::servers) {
        add_address(&mut addresses, record.address());
    }
    for witness in evidence.witnesses.iter().filter(|w| w.fields.contains_key("role")) {
        add_address(&mut addresses, witness.address.clone());
        for replica in witness.connected_replicas() {
            add_address(&mut addresses, Some(replica));
        }
        if witness.fields.flag("master_link_status") == Some(true) {
            add_address(&mut addresses, witness.fields.master());
        }
    }
    Some(addresses)
}

/// Divides the silent processes into sentinels and servers. If nobody lists one, only its port and
/// the quorum say what it is.
fn silent_processes(
    views: &[SentinelReplies<'_>],
    evidence: &Evidence,
) -> (Vec<Address>, Vec<Address>) {
    let peers = || views.iter().flat_map(SentinelReplies::sentinels);
    let sentinels = peers().filter_map(Fields::address);
    let asked = views.iter().filter_map(|view| view.witness.address.clone());
    let ports: BTreeSet<u16> = sentinels.chain(asked).map(|at| at.port).collect();
    let silent = evidence.witnesses.iter().filter(|witness| witness.silence.is_some());
    let quorum = views[0].master.number("quorum").unwrap_or(0);
    let lacks_sentinels = peers().next().is_none() && quorum > views.len() as i64;
    silent
        .filter_map(|witness| witness.address.clone())
        .partition(|at| lacks_sentinels || ports.contains(&at.port) || at.port >= SENTINEL_PORT)
}

/// Adds an address that is not yet in the list.
fn add_address(addresses: &mut Vec<Option<Address>>, address: Option<Address>) {
    // Sentinels treat `redis-cli --rdb` as a replica with port 0.
    if address.as_ref().is_some_and(|at| at.port > 0) && !addresses.contains(&address) {
        addresses.push(address);
    }
}

/// Returns the position of the sentinel that wrote a view. A sentinel does not list itself, so it
/// is the one that only the others list.
fn owner(view: &SentinelReplies<'_>, sentinels: &[Option<Address>]) -> Option<usize> {
    if let Some(known) = sentinels.iter().position(|at| at.is_some() && *at == view.witness.address)
    {
        return Some(known);
    }
    let listed: BTreeSet<_> = view.witness.records.iter().map(Fields::address).collect();
    let unlisted =
        Vec::from_iter((0..sentinels.len()).filter(|&i| !listed.contains(&sentinels[i])));
    let lists_peers = view.witness.records.iter().any(|record| record.has(RecordFlag::Sentinel));
    (lists_peers && unlisted.len() == 1).then(|| unlisted[0])
}
