//! Checks whether the sentinels are ready, meaning that they have discovered all the running
//! processes relevant to them.
//!
//! Stale entries in their configuration are ignored: real sentinels run for years with entries for
//! replicas or sentinels that no longer exist.

use std::sync::Arc;

use crate::base::Id;
use crate::redis::sentinel::state::{GroupId, InstanceFlags, InstanceId};
use crate::redis::{Addr, sentinel::Sentinel};
use crate::trace::HostId;
use crate::world::{World, host::Power};

/// A reason why a sentinel is not ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Shortfall {
    /// The sentinel's process is not running.
    Process,
    /// The sentinel has not received an INFO reply from this server.
    Info(Addr),
    /// The sentinel cannot reach this process.
    Connection { group: Arc<str>, to: Addr },
    /// The sentinel does not know all sentinels that monitor this master. `known` and `of` include
    /// the sentinel itself.
    Sentinels { group: Arc<str>, known: usize, of: usize },
    /// The sentinel's replica count for this master differs from the master's actual number of
    /// replicas.
    Replicas { master: Addr, known: usize, of: usize },
    /// The sentinel `with` monitors a different address under the same name, or knows a different
    /// number of replicas.
    Agreement { group: Arc<str>, with: HostId },
}

impl World {
    /// Returns whether the node is expected to be running. False only if it needs a step to start
    /// it and is currently [`Power::Stopped`].
    pub(super) fn takes_part(&self, h: HostId) -> bool {
        self.plan.nodes[h.index()].start.is_by_itself() || self.hosts[h].power != Power::Stopped
    }

    /// Returns the reasons why sentinels are not ready yet. Empty if all of them are ready.
    pub(crate) fn sentinel_shortfalls(&self) -> impl Iterator<Item = (HostId, Shortfall)> {
        let all: Vec<HostId> =
            self.node_hosts().filter(|&h| self.is_sentinel(h) && self.takes_part(h)).collect();
        all.clone().into_iter().flat_map(move |h| match self.sentinel(h) {
            None => vec![(h, Shortfall::Process)],
            Some(s) => {
                let lacks = s.group_order.iter().flat_map(|&g| self.group_shortfalls(s, g, &all));
                lacks.map(|lack| (h, lack)).collect()
            }
        })
    }

    fn group_shortfalls(&self, sentinel: &Sentinel, g: GroupId, all: &[HostId]) -> Vec<Shortfall> {
        let group = &sentinel.groups[g];
        let name = || group.name.clone();
        let others: Vec<(HostId, &Sentinel, GroupId)> = all
            .iter()
            .filter_map(|&h| Some((h, self.sentinel(h)?)))
            .filter(|(_, other)| !std::ptr::eq(*other, sentinel))
            .filter_map(|(h, other)| Some((h, other, other.group(&group.name)?)))
            .collect();
        let mut out = Vec::new();
        let with_id = |id: &Option<Arc<str>>| {
            others.iter().filter(|(_, peer, _)| Some(&peer.myid) == id.as_ref()).count()
        };
        let sentinels = group.sentinels.iter().copied();
        let sentinels =
            sentinels.filter(|&instance| match with_id(&sentinel.instances[instance].runid) {
                0 => self.is_deployed(sentinel, instance),
                1 => true,
                // Sentinels that share an id keep replacing each other, so connections to them are
                // unstable.
                _ => false,
            });
        let replicas = || {
            group.replicas.iter().copied().filter(|&instance| self.is_deployed(sentinel, instance))
        };
        for instance in [group.master].into_iter().chain(replicas()).chain(sentinels) {
            if sentinel.instances[instance].has_any(InstanceFlags::S_DOWN | InstanceFlags::O_DOWN)
                || sentinel.link(instance).disconnected
            {
                out.push(Shortfall::Connection {
                    group: name(),
                    to: sentinel.instances[instance].addr,
                });
            } else if sentinel.instances[instance].info_refresh.is_none()
                && !group.sentinels.contains(&instance)
            {
                out.push(Shortfall::Info(sentinel.instances[instance].addr));
            }
        }
        let knows = |id: &Arc<str>| {
            *id == sentinel.myid
                || group
                    .sentinels
                    .iter()
                    .any(|&instance| sentinel.instances[instance].runid.as_ref() == Some(id))
        };
        let of = 1 + others.len();
        let known = 1 + others.iter().filter(|(_, peer, _)| knows(&peer.myid)).count();
        if known < of {
            out.push(Shortfall::Sentinels { group: name(), known, of });
        }
        let at = sentinel.master(g).addr;
        let known = replicas().count();
        let master = self.host_at(at).and_then(|h| self.server(h)).filter(|m| !m.repl.is_replica());
        let of = master.map_or(known, |m| m.repl.replicas.len());
        if known != of {
            out.push(Shortfall::Replicas { master: at, known, of });
        }
        let agrees = |(_, peer, g): &&(HostId, &Sentinel, GroupId)| {
            let theirs = &peer.groups[*g].replicas;
            peer.master(*g).addr == at
                && theirs.iter().filter(|&&instance| self.is_deployed(peer, instance)).count()
                    == known
        };
        let other = others.iter().find(|other| !agrees(other));
        out.extend(other.map(|&(with, ..)| Shortfall::Agreement { group: name(), with }));
        out
    }

    /// Returns whether an instance known to a sentinel is part of the running deployment.
    fn is_deployed(&self, sentinel: &Sentinel, instance: InstanceId) -> bool {
        self.host_at(sentinel.instances[instance].addr).is_some_and(|h| self.takes_part(h))
    }
}
