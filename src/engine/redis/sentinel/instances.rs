//! Monitored masters, replicas and sentinels: adding, finding, removing and resetting them.

use std::sync::Arc;

use super::state::{Group, Instance, InstanceFlags, Link, PeerInfo, SlaveInfo};
use super::{
    Addr, Cx, Detail, FailoverState, GroupId, InstanceId, Kind, Ms, Role, Sentinel, Watched,
};
use crate::base::Address;
use crate::params::sentinel::{
    BAD_PORT, DUPLICATE_MASTER, DUPLICATE_REPLICA, DUPLICATE_SENTINEL, UNRESOLVED,
};
use crate::trace::FactId;

/// redis: SENTINEL_DEFAULT_SLAVE_PRIORITY @7.0.15
const SLAVE_PRIORITY: i64 = 100;

impl Sentinel {
    /// Resolves a host and port. With `keep`, a name that fails to resolve because its host is down
    /// is kept, and is not an error.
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
        let ip = match Address::parse_ip(host) {
            None if self.settings.resolve_hostnames => match cx.names.failed_lookup_time(host) {
                Some(time) => {
                    // The lookup blocks the event loop.
                    cx.block_for(time);
                    (keep && cx.rules.sentinel.names_again).then(|| Address::parse(host))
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
    pub fn announced_addr(&self, instance_id: InstanceId) -> Addr {
        let instance = &self.instances[instance_id];
        if self.settings.announce_hostnames {
            Addr { ip: instance.host, ..instance.addr }
        } else {
            instance.addr
        }
    }

    /// redis: createSentinelRedisInstance @7.0.15
    fn create_instance(
        &mut self,
        kind: Watched,
        group: GroupId,
        name: Arc<str>,
        addr: Addr,
        host: &str,
        now: Ms,
    ) -> InstanceId {
        let host = Address::parse(host);
        let down_after = match kind {
            Watched::Master => self.periods.default_down_after,
            _ => self.master(group).down_after,
        };
        let link = self.links.insert(Link::new(now));
        let slave = SlaveInfo {
            conf_changed_at: now,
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
            last_hello_sent: now,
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
            cause: FactId::NONE,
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
        let group_id = self.groups.insert(Group {
            name: name.clone(),
            master: InstanceId(u32::MAX),
            quorum,
            parallel_syncs: 1,
            failover_timeout: self.periods.default_failover_timeout,
            cause: FactId::NONE,
            ..Group::default()
        });
        let now = cx.now.ms() as Ms;
        self.groups[group_id].master =
            self.create_instance(Watched::Master, group_id, name.clone(), addr, host, now);
        self.group_order.push(group_id);
        self.by_name.insert(name, group_id);
        Ok(group_id)
    }

    pub(super) fn add_replica(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        host: &str,
        port: i64,
    ) -> Result<InstanceId, &'static str> {
        let addr = self.resolve(cx, host, port, true)?;
        if self.replica_at(group_id, addr).is_some() {
            return Err(DUPLICATE_REPLICA);
        }
        let shown = if self.settings.announce_hostnames {
            Addr { ip: Address::parse(host), ..addr }
        } else {
            addr
        };
        let instance_id = self.create_instance(
            Watched::Slave,
            group_id,
            shown.bracketed().into(),
            addr,
            host,
            cx.now.ms() as Ms,
        );
        self.groups[group_id].replicas.push(instance_id);
        Ok(instance_id)
    }

    /// Adds another sentinel to a group. As in Redis, the caller sets its run id.
    pub(super) fn add_sentinel(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        id: &str,
        host: &str,
        port: i64,
    ) -> Result<InstanceId, &'static str> {
        let addr = self.resolve(cx, host, port, true)?;
        if self.peers(group_id).any(|(_, peer)| &*peer.name == id) {
            return Err(DUPLICATE_SENTINEL);
        }
        let instance_id = self.create_instance(
            Watched::Sentinel,
            group_id,
            id.into(),
            addr,
            host,
            cx.now.ms() as Ms,
        );
        self.groups[group_id].sentinels.push(instance_id);
        Ok(instance_id)
    }

    /// redis: sentinelRedisInstanceLookupSlave @7.0.15
    pub(super) fn replica_at(&self, group_id: GroupId, addr: Addr) -> Option<InstanceId> {
        let (replica_id, _) = self.replicas(group_id).find(|(_, replica)| replica.addr == addr)?;
        Some(replica_id)
    }

    /// Finds a sentinel of a group by its id, its address or both.
    ///
    /// redis: getSentinelRedisInstanceByAddrAndRunID @7.0.15
    pub(super) fn find_peer(
        &self,
        group_id: GroupId,
        id: Option<&str>,
        addr: Option<Addr>,
    ) -> Option<InstanceId> {
        let (peer_id, _) = self.peers(group_id).find(|(_, peer)| {
            id.is_none_or(|id| peer.runid.as_deref() == Some(id))
                && addr.is_none_or(|addr| peer.addr == addr)
        })?;
        Some(peer_id)
    }

    /// redis: removeMatchingSentinelFromMaster @7.0.15
    pub(super) fn remove_peer(&mut self, cx: &mut Cx<'_>, group_id: GroupId, id: &str) -> bool {
        let Some(peer_id) = self.find_peer(group_id, Some(id), None) else { return false };
        self.groups[group_id].sentinels.retain(|&other| other != peer_id);
        self.release_instance(cx, peer_id);
        true
    }

    /// Removes an instance, and closes the connections to it if no other group uses them.
    ///
    /// redis: releaseSentinelRedisInstance @7.0.15
    pub(super) fn release_instance(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        let link = self.instances[instance_id].link;
        self.release_link(cx, link, Some(instance_id));
        let group_id = self.instances[instance_id].group;
        if let Some(group) = self.groups.get_mut(group_id)
            && group.promoted == Some(instance_id)
        {
            group.promoted = None;
        }
        self.instances.remove(instance_id);
    }

    /// Stops monitoring a master, along with its replicas and sentinels.
    pub(super) fn remove_master(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        self.group_order.retain(|&other| other != group_id);
        let Some(group) = self.groups.remove(group_id) else { return };
        self.by_name.remove(&group.name);
        for instance_id in group.replicas.into_iter().chain(group.sentinels).chain([group.master]) {
            self.release_instance(cx, instance_id);
        }
    }

    /// Returns the current master's address. During a failover, this changes as soon as the
    /// promotion is confirmed.
    ///
    /// redis: sentinelGetCurrentMasterAddress @7.0.15
    pub fn current_address(&self, group_id: GroupId) -> Addr {
        self.instances[self.current_master(group_id)].addr
    }

    /// Returns the group's master, or the promoted replica once its promotion is confirmed.
    pub(super) fn current_master(&self, group_id: GroupId) -> InstanceId {
        let group = &self.groups[group_id];
        let is_confirmed = self.master(group_id).has_any(InstanceFlags::FAILOVER_IN_PROGRESS)
            && group.state >= FailoverState::ReconfSlaves;
        match group.promoted {
            Some(promoted) if is_confirmed => promoted,
            _ => group.master,
        }
    }

    /// Removes the replicas and resets the state of the master. SENTINEL RESET also removes the
    /// other sentinels.
    ///
    /// redis: sentinelResetMaster @7.0.15
    pub(super) fn reset_master(&mut self, cx: &mut Cx<'_>, group_id: GroupId, by_command: bool) {
        let now = cx.now.ms() as Ms;
        let group = &mut self.groups[group_id];
        let mut gone = std::mem::take(&mut group.replicas);
        if by_command {
            gone.extend(std::mem::take(&mut group.sentinels));
        }
        let master_id = group.master;
        group.reset();
        for instance_id in gone {
            self.release_instance(cx, instance_id);
        }
        let link = self.instances[master_id].link;
        self.close_link(cx, link);
        let master = &mut self.instances[master_id];
        master.flags = InstanceFlags::empty();
        master.runid = None;
        master.failover_since = None;
        master.slave.master_host = None;
        master.role = Role::Master;
        master.role_since = now;
        master.cause = FactId::NONE;
        let link = &mut self.links[link];
        link.pending_ping_since = Some(now);
        link.last_ping = None;
        link.last_valid_reply = now;
        link.last_pong = now;
        if by_command {
            self.emit_event(cx, Kind::Reset, Some(master_id), Detail::None);
        }
    }

    /// Switches the group to a new master, and keeps the other addresses as replicas.
    ///
    /// redis: sentinelResetMasterAndChangeAddress @7.0.15
    pub(super) fn change_address(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        to: Addr,
        host: Address,
    ) {
        let all =
            self.replicas(group_id).map(|(_, replica)| replica).chain([self.master(group_id)]);
        let others: Vec<(Address, u16)> = all
            .filter(|other| other.addr != to)
            .map(|other| (other.host, other.addr.port))
            .collect();
        self.reset_master(cx, group_id, false);
        let master = self.master_mut(group_id);
        master.addr = to;
        master.host = host;
        master.o_down_since = None;
        master.s_down_since = None;
        for (host, port) in others {
            if let Ok(replica_id) =
                self.add_replica(cx, group_id, &host.to_string(), i64::from(port))
            {
                self.emit_event(cx, Kind::Slave, Some(replica_id), Detail::None);
            }
        }
        self.flush_config(cx);
    }

    /// Propagates the master's `down-after-milliseconds` to its replicas and sentinels.
    ///
    /// redis: sentinelPropagateDownAfterPeriod @7.0.15
    pub(super) fn propagate_down_after(&mut self, group_id: GroupId) {
        let down_after = self.master(group_id).down_after;
        let group = &self.groups[group_id];
        for &instance_id in group.replicas.iter().chain(&group.sentinels) {
            self.instances[instance_id].down_after = down_after;
        }
    }

    /// Returns whether the instance has not been marked down in the last `time` ms.
    ///
    /// redis: sentinelRedisInstanceNoDownFor @7.0.15
    pub(super) fn has_been_up_for(&self, instance_id: InstanceId, time: Ms, now: Ms) -> bool {
        let instance = &self.instances[instance_id];
        let latest = instance.s_down_since.max(instance.o_down_since);
        latest.is_none_or(|since| now - since > time)
    }
}
