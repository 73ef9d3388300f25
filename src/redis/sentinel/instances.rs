//! Monitored masters, replicas and sentinels: adding, finding, removing and resetting them.

use std::{net::Ipv4Addr, sync::Arc};

use super::state::{Group, Instance, InstanceFlags, Link, PeerInfo, SlaveInfo};
use super::{
    Addr, Cx, Detail, GroupId, InstanceId, Kind, Ms, Role, Sentinel, State, Watched, address,
};
use crate::params::sentinel::{
    BAD_PORT, DUPLICATE_MASTER, DUPLICATE_REPLICA, DUPLICATE_SENTINEL, UNRESOLVED,
};
use crate::trace::FactId;

/// redis: SENTINEL_DEFAULT_SLAVE_PRIORITY @7.0.15
const SLAVE_PRIORITY: i64 = 100;

impl Sentinel {
    /// Resolves a host and port. With `keep`, a name that fails to resolve because its host is down
    /// yields a placeholder address instead of an error.
    ///
    /// # Errors
    /// Redis's error message.
    ///
    /// redis: createSentinelAddr @7.0.15
    /// deviates: an unknown host name is always an error; in some places Redis keeps it and
    /// resolves it later.
    pub(super) fn resolve(
        &self,
        cx: &mut Cx<'_>,
        host: &str,
        port: i64,
        keep: bool,
    ) -> Result<Addr, &'static str> {
        let port = u16::try_from(port).map_err(|_| BAD_PORT)?;
        let ip = match address::read(host) {
            None if self.settings.resolve_hostnames => match cx.names.lost_lookup(host) {
                Some(time) => {
                    // The lookup blocks the event loop.
                    cx.busy(time);
                    (keep && cx.rules.sentinel.names_again).then(|| address::host(host))
                }
                None => cx.names.resolve(host),
            },
            found => found,
        };
        Ok(Addr { ip: ip.ok_or(UNRESOLVED)?, port })
    }

    /// Returns the address that this sentinel announces for an instance, which may be a host name.
    ///
    /// redis: announceSentinelAddr @7.0.15
    pub fn announced(&self, x: InstanceId) -> Addr {
        let x = &self.instances[x];
        if self.settings.announce_hostnames { Addr { ip: x.host, ..x.addr } } else { x.addr }
    }

    /// redis: createSentinelRedisInstance @7.0.15
    fn instance(
        &mut self,
        kind: Watched,
        group: GroupId,
        name: Arc<str>,
        addr: Addr,
        host: &str,
        now: Ms,
    ) -> InstanceId {
        let host = address::host(host);
        let down_after = match kind {
            Watched::Master => self.periods.default_down_after,
            _ => self.master(group).down_after,
        };
        let link = self.links.insert(Link::new(now));
        let slave = SlaveInfo {
            conf_change: now,
            priority: SLAVE_PRIORITY,
            announced: 1,
            ..Default::default()
        };
        let peer = PeerInfo {
            last_hello: now,
            last_down_reply: now,
            down_reply: FactId::NONE,
            ..Default::default()
        };
        self.instances.insert(Instance {
            kind,
            group,
            flags: InstanceFlags::empty(),
            name,
            runid: None,
            addr,
            host,
            link,
            last_pub: now,
            down_after,
            s_down_since: None,
            o_down_since: None,
            info_refresh: None,
            info: None,
            role: match kind {
                Watched::Master => Role::Master,
                Watched::Slave => Role::Slave,
                Watched::Sentinel => Role::Unknown,
            },
            role_since: now,
            reboot_since: None,
            failover_since: None,
            slave,
            peer,
            because: FactId::NONE,
        })
    }

    pub(super) fn add_master(
        &mut self,
        cx: &mut Cx<'_>,
        name: &str,
        host: &str,
        port: i64,
        quorum: i64,
    ) -> Result<GroupId, &'static str> {
        let addr = self.resolve(cx, host, port, true)?;
        if self.group(name).is_some() {
            return Err(DUPLICATE_MASTER);
        }
        let name: Arc<str> = name.into();
        let g = self.groups.insert(Group {
            name: name.clone(),
            me: InstanceId(u32::MAX),
            quorum,
            parallel_syncs: 1,
            failover_timeout: self.periods.default_failover_timeout,
            because: FactId::NONE,
            ..Group::default()
        });
        let me = self.instance(Watched::Master, g, name, addr, host, cx.now.ms() as Ms);
        self.groups[g].me = me;
        self.order.push(g);
        self.by_name.insert(self.groups[g].name.clone(), g);
        Ok(g)
    }

    pub(super) fn add_replica(
        &mut self,
        cx: &mut Cx<'_>,
        g: GroupId,
        host: &str,
        port: i64,
    ) -> Result<InstanceId, &'static str> {
        let addr = self.resolve(cx, host, port, true)?;
        if self.replica_at(g, addr).is_some() {
            return Err(DUPLICATE_REPLICA);
        }
        let shown = if self.settings.announce_hostnames {
            Addr { ip: address::host(host), ..addr }
        } else {
            addr
        };
        let x = self.instance(
            Watched::Slave,
            g,
            shown.bracketed().into(),
            addr,
            host,
            cx.now.ms() as Ms,
        );
        self.groups[g].replicas.push(x);
        Ok(x)
    }

    /// Adds another sentinel to a group. As in Redis, the caller sets its run id.
    pub(super) fn add_sentinel(
        &mut self,
        cx: &mut Cx<'_>,
        g: GroupId,
        id: &str,
        host: &str,
        port: i64,
    ) -> Result<InstanceId, &'static str> {
        let addr = self.resolve(cx, host, port, true)?;
        if self.groups[g].sentinels.iter().any(|&s| &*self.instances[s].name == id) {
            return Err(DUPLICATE_SENTINEL);
        }
        let x = self.instance(Watched::Sentinel, g, id.into(), addr, host, cx.now.ms() as Ms);
        self.groups[g].sentinels.push(x);
        Ok(x)
    }

    /// redis: sentinelRedisInstanceLookupSlave @7.0.15
    pub(super) fn replica_at(&self, g: GroupId, addr: Addr) -> Option<InstanceId> {
        self.groups[g].replicas.iter().copied().find(|&r| self.instances[r].addr == addr)
    }

    /// Finds a sentinel of a group by its id, its address or both. redis:
    /// getSentinelRedisInstanceByAddrAndRunID @7.0.15
    pub(super) fn peer(
        &self,
        g: GroupId,
        id: Option<&str>,
        addr: Option<Addr>,
    ) -> Option<InstanceId> {
        self.groups[g].sentinels.iter().copied().find(|&s| {
            let s = &self.instances[s];
            id.is_none_or(|id| s.runid.as_deref() == Some(id))
                && addr.is_none_or(|addr| s.addr == addr)
        })
    }

    /// redis: removeMatchingSentinelFromMaster @7.0.15
    pub(super) fn remove_peer(&mut self, cx: &mut Cx<'_>, g: GroupId, id: &str) -> bool {
        let Some(s) = self.peer(g, Some(id), None) else { return false };
        self.groups[g].sentinels.retain(|&other| other != s);
        self.release(cx, s);
        true
    }

    /// Removes an instance, and closes the connections to it if no other group uses them.
    ///
    /// redis: releaseSentinelRedisInstance @7.0.15
    pub(super) fn release(&mut self, cx: &mut Cx<'_>, x: InstanceId) {
        let link = self.instances[x].link;
        self.release_link(cx, link, Some(x));
        let g = self.instances[x].group;
        if self.groups.get(g).is_some_and(|group| group.promoted == Some(x)) {
            self.groups[g].promoted = None;
        }
        self.instances.remove(x);
    }

    /// Stops monitoring a master, along with its replicas and sentinels.
    pub(super) fn remove_master(&mut self, cx: &mut Cx<'_>, g: GroupId) {
        self.order.retain(|&other| other != g);
        let Some(group) = self.groups.remove(g) else { return };
        self.by_name.remove(&group.name);
        for x in group.replicas.into_iter().chain(group.sentinels).chain([group.me]) {
            self.release(cx, x);
        }
    }

    /// Returns the current master's address. During a failover, this changes as soon as the
    /// promotion is confirmed.
    ///
    /// redis: sentinelGetCurrentMasterAddress @7.0.15
    pub fn current_address(&self, g: GroupId) -> Addr {
        self.instances[self.current_master(g)].addr
    }

    /// Returns the group's master, or the promoted replica once its promotion is confirmed.
    pub(super) fn current_master(&self, g: GroupId) -> InstanceId {
        let group = &self.groups[g];
        let is_confirmed = self.master(g).is(InstanceFlags::FAILOVER_IN_PROGRESS)
            && group.state >= State::ReconfSlaves;
        match group.promoted {
            Some(promoted) if is_confirmed => promoted,
            _ => group.me,
        }
    }

    /// Removes the replicas and resets the state of the master. SENTINEL RESET also removes the
    /// other sentinels.
    ///
    /// redis: sentinelResetMaster @7.0.15
    pub(super) fn reset(&mut self, cx: &mut Cx<'_>, g: GroupId, by_command: bool) {
        let now = cx.now.ms() as Ms;
        let group = &mut self.groups[g];
        let mut gone = std::mem::take(&mut group.replicas);
        if by_command {
            gone.extend(std::mem::take(&mut group.sentinels));
        }
        for x in gone {
            self.release(cx, x);
        }
        let group = &mut self.groups[g];
        let me = group.me;
        group.leader = None;
        group.state = State::None;
        group.state_change = None;
        group.failover_start = None;
        group.promoted = None;
        group.because = FactId::NONE;
        let link = self.instances[me].link;
        self.close_link(cx, link);
        let master = &mut self.instances[me];
        master.flags = InstanceFlags::empty();
        master.runid = None;
        master.failover_since = None;
        master.slave.master_host = None;
        master.role = Role::Master;
        master.role_since = now;
        master.because = FactId::NONE;
        let link = &mut self.links[link];
        link.act_ping = Some(now);
        link.last_ping = None;
        link.last_avail = now;
        link.last_pong = now;
        if by_command {
            self.event(cx, Kind::Reset, Some(me), Detail::None);
        }
    }

    /// Switches the group to a new master, and keeps the other addresses as replicas.
    ///
    /// redis: sentinelResetMasterAndChangeAddress @7.0.15
    pub(super) fn change_address(&mut self, cx: &mut Cx<'_>, g: GroupId, to: Addr, host: Ipv4Addr) {
        let me = self.groups[g].me;
        let all = self.groups[g].replicas.iter().copied().chain([me]).map(|x| &self.instances[x]);
        let others: Vec<(Ipv4Addr, u16)> =
            all.filter(|x| x.addr != to).map(|x| (x.host, x.addr.port)).collect();
        self.reset(cx, g, false);
        let master = &mut self.instances[me];
        master.addr = to;
        master.host = host;
        master.o_down_since = None;
        master.s_down_since = None;
        for (host, port) in others {
            if let Ok(r) = self.add_replica(cx, g, &address::shown(host), i64::from(port)) {
                self.event(cx, Kind::Slave, Some(r), Detail::None);
            }
        }
        self.flush(cx);
    }

    /// Propagates the master's `down-after-milliseconds` to its replicas and sentinels.
    ///
    /// redis: sentinelPropagateDownAfterPeriod @7.0.15
    pub(super) fn propagate_down_after(&mut self, g: GroupId) {
        let down_after = self.master(g).down_after;
        let group = &self.groups[g];
        for &x in group.replicas.iter().chain(&group.sentinels) {
            self.instances[x].down_after = down_after;
        }
    }

    /// Returns whether the instance has not been marked down in the last `time` ms. redis:
    /// sentinelRedisInstanceNoDownFor @7.0.15
    pub(super) fn no_down_for(&self, x: InstanceId, time: Ms, now: Ms) -> bool {
        let x = &self.instances[x];
        let latest = x.s_down_since.max(x.o_down_since);
        latest.is_none_or(|since| now - since > time)
    }
}
