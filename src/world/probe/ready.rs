//! Checks whether the sentinels are ready, meaning that they have discovered all the running
//! processes relevant to them.
//!
//! Stale entries in their configuration are ignored: real sentinels run for years with entries for
//! replicas or sentinels that no longer exist.

use std::sync::Arc;

use crate::base::Id;
use crate::redis::sentinel::state::flag::{O_DOWN, S_DOWN};
use crate::redis::sentinel::state::{GroupId, InstanceId};
use crate::redis::{Addr, sentinel::Sentinel};
use crate::trace::HostId;
use crate::world::{World, host::Power};

/// A reason why a sentinel is not ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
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
    pub(crate) fn sentinels_lack(&self) -> impl Iterator<Item = (HostId, Lack)> {
        let all: Vec<HostId> =
            self.node_hosts().filter(|&h| self.is_sentinel(h) && self.takes_part(h)).collect();
        all.clone().into_iter().flat_map(move |h| match self.sentinel(h) {
            None => vec![(h, Lack::Process)],
            Some(s) => {
                let lacks = s.order.iter().flat_map(|&g| self.group_lacks(s, g, &all));
                lacks.map(|lack| (h, lack)).collect()
            }
        })
    }

    fn group_lacks(&self, s: &Sentinel, g: GroupId, all: &[HostId]) -> Vec<Lack> {
        let group = &s.groups[g];
        let name = || group.name.clone();
        let others: Vec<(HostId, &Sentinel, GroupId)> = all
            .iter()
            .filter_map(|&h| Some((h, self.sentinel(h)?)))
            .filter(|(_, other)| !std::ptr::eq(*other, s))
            .filter_map(|(h, other)| Some((h, other, other.group(&group.name)?)))
            .collect();
        let mut out = Vec::new();
        let with_id = |id: &Option<Arc<str>>| {
            others.iter().filter(|(_, o, _)| Some(&o.myid) == id.as_ref()).count()
        };
        let sentinels = group.sentinels.iter().copied();
        let sentinels = sentinels.filter(|&x| match with_id(&s.instances[x].runid) {
            0 => self.exists(s, x),
            1 => true,
            // Sentinels that share an id keep replacing each other, so connections to them are
            // unstable.
            _ => false,
        });
        let replicas = || group.replicas.iter().copied().filter(|&x| self.exists(s, x));
        for x in [group.me].into_iter().chain(replicas()).chain(sentinels) {
            if s.instances[x].is(S_DOWN | O_DOWN) || s.link(x).disconnected {
                out.push(Lack::Connection { group: name(), to: s.instances[x].addr });
            } else if s.instances[x].info_refresh == 0 && !group.sentinels.contains(&x) {
                out.push(Lack::Info(s.instances[x].addr));
            }
        }
        let knows = |id: &Arc<str>| {
            *id == s.myid
                || group.sentinels.iter().any(|&x| s.instances[x].runid.as_ref() == Some(id))
        };
        let of = 1 + others.len();
        let known = 1 + others.iter().filter(|(_, o, _)| knows(&o.myid)).count();
        if known < of {
            out.push(Lack::Sentinels { group: name(), known, of });
        }
        let at = s.master(g).addr;
        let known = replicas().count();
        let master = self.host_at(at).and_then(|h| self.server(h)).filter(|m| !m.repl.is_replica());
        let of = master.map_or(known, |m| m.repl.replicas.len());
        if known != of {
            out.push(Lack::Replicas { master: at, known, of });
        }
        let agrees = |(_, o, g): &&(HostId, &Sentinel, GroupId)| {
            let theirs = &o.groups[*g].replicas;
            o.master(*g).addr == at
                && theirs.iter().filter(|&&x| self.exists(o, x)).count() == known
        };
        let other = others.iter().find(|other| !agrees(other));
        out.extend(other.map(|&(with, ..)| Lack::Agreement { group: name(), with }));
        out
    }

    /// Returns whether an instance known to a sentinel is part of the running deployment.
    fn exists(&self, s: &Sentinel, x: InstanceId) -> bool {
        self.host_at(s.instances[x].addr).is_some_and(|h| self.takes_part(h))
    }
}
