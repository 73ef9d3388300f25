//! Processing of INFO replies: role changes, newly discovered replicas, and misconfigured replicas.

use std::sync::{Arc, LazyLock};

use memchr::memmem::Finder;

use super::{
    Cx, Detail, FailoverState, Group, GroupId, InstanceFlags, InstanceId, Kind, Ms, Role, Sentinel,
    Watched, time_since,
};
use crate::params::sentinel::{atoi, strtoull};

impl Sentinel {
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    pub(super) fn refresh_info(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        text: &str,
        now: Ms,
    ) {
        self.instances[instance_id].info = Some(text.into());
        let role = self.read_info(cx, instance_id, text, now);
        if cx.rules.sentinel.frees_stuck {
            let since = &mut self.instances[instance_id].failover_since;
            if is_failing_over(text) {
                since.get_or_insert(now);
            } else {
                *since = None;
            }
        }
        self.instances[instance_id].info_refresh = Some(now);
        let instance = &mut self.instances[instance_id];
        if role != instance.role {
            instance.role = role;
            instance.role_since = now;
            if role == Role::Slave {
                instance.slave.conf_changed_at = now;
            }
            let expected = if instance.is_master() { Role::Master } else { Role::Slave };
            let kind = if role == expected { Kind::RoleAsExpected } else { Kind::RoleUnexpected };
            self.emit_event(
                cx,
                kind,
                Some(instance_id),
                Detail::Role { master: role == Role::Master },
            );
        }
        if self.is_in_tilt() || self.instances[instance_id].kind != Watched::Slave {
            return;
        }
        let group_id = self.instances[instance_id].group;
        match role {
            Role::Master => self.handle_replica_reporting_master(cx, group_id, instance_id, now),
            Role::Slave => self.fix_replica_config(cx, group_id, instance_id, now),
            Role::Unknown => {}
        }
        self.update_reconf_progress(cx, group_id, instance_id, role);
    }

    /// Parses an INFO reply and returns the reported role.
    ///
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    /// deviates: only the run id and the replication section are read.
    fn read_info(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, text: &str, now: Ms) -> Role {
        self.instances[instance_id].slave.master_link_down_ms = 0;
        let mut role = Role::Unknown;
        for line in relevant_lines(text) {
            let Some(colon) = memchr::memchr(b':', line.as_bytes()) else { continue };
            let name = &line[..colon];
            let value = &line[colon + 1..];
            let slave = &mut self.instances[instance_id].slave;
            let is_slave = role == Role::Slave;
            match name {
                "run_id" if value.len() >= 40 => {
                    self.update_run_id(cx, instance_id, &value[..40], now)
                }
                "master_link_down_since_seconds" => {
                    slave.master_link_down_ms = parse_signed(value) * 1000
                }
                "role" if value.starts_with("master") => role = Role::Master,
                "role" if value.starts_with("slave") => role = Role::Slave,
                "master_host" if is_slave => {
                    if slave
                        .master_host
                        .as_deref()
                        .is_none_or(|host| !host.eq_ignore_ascii_case(value))
                    {
                        slave.master_host = Some(value.into());
                        slave.conf_changed_at = now;
                    }
                }
                "master_port" if is_slave => {
                    let port = atoi(value);
                    if slave.master_port != port {
                        slave.master_port = port;
                        slave.conf_changed_at = now;
                    }
                }
                "master_link_status" if is_slave => {
                    slave.link_up = value.eq_ignore_ascii_case("up")
                }
                "slave_priority" if is_slave => slave.priority = atoi(value),
                "slave_repl_offset" if is_slave => slave.repl_offset = strtoull(value),
                "replica_announced" if is_slave => slave.announced = atoi(value),
                _ => self.discover_replica(cx, instance_id, name, value),
            }
        }
        role
    }

    fn update_run_id(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, id: &str, now: Ms) {
        if self.instances[instance_id].runid.as_deref() == Some(id) {
            return;
        }
        if self.instances[instance_id].runid.replace(Arc::from(id)).is_some() {
            self.emit_event(cx, Kind::Reboot, Some(instance_id), Detail::None);
            let watched = cx.rules.sentinel.reboot_down_after
                && self.group_of(instance_id).reboot_down_after != 0;
            let instance = &mut self.instances[instance_id];
            if instance.is_master() && watched {
                instance.flags.insert(InstanceFlags::MASTER_REBOOT);
                instance.reboot_since = Some(now);
            }
        }
    }

    /// Adds a replica that a master's INFO lists (`slave0:ip=...,port=...`), unless it is already
    /// known.
    fn discover_replica(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        name: &str,
        value: &str,
    ) {
        let numbered =
            name.strip_prefix("slave").is_some_and(|n| n.starts_with(|c: char| c.is_ascii_digit()));
        if !numbered || !self.instances[instance_id].is_master() {
            return;
        }
        let field = |key: &str| value[value.find(key)? + key.len()..].split(',').next();
        let (Some(ip), Some(port)) = (field("ip="), field("port=")) else { return };
        let group_id = self.instances[instance_id].group;
        if let Ok(replica) = self.add_replica(cx, group_id, ip, atoi(port)) {
            self.emit_event(cx, Kind::Slave, Some(replica), Detail::None);
            self.flush_config(cx);
        }
    }

    /// redis: sentinelMasterLooksSane @7.0.15
    fn master_looks_sane(&self, group_id: GroupId, now: Ms) -> bool {
        let master = self.master(group_id);
        master.role == Role::Master
            && !master.has_any(InstanceFlags::S_DOWN | InstanceFlags::O_DOWN)
            && time_since(master.info_refresh, now) < self.periods.info * 2
    }

    /// Handles a replica that reports itself as a master. Either this sentinel promoted it, or it
    /// must be reconfigured.
    ///
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    fn handle_replica_reporting_master(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        instance_id: InstanceId,
        now: Ms,
    ) {
        let promoted = self.instances[instance_id].has_any(InstanceFlags::PROMOTED);
        let waiting = self.groups[group_id].state == FailoverState::WaitPromotion
            && self.master(group_id).has_any(InstanceFlags::FAILOVER_IN_PROGRESS);
        if promoted && waiting {
            self.confirm_promotion(cx, group_id, instance_id, now);
            return;
        }
        // Wait for a while, because a newer configuration may still arrive.
        let wait = self.periods.publish * 4;
        if !promoted
            && self.master_looks_sane(group_id, now)
            && self.has_been_up_for(instance_id, wait, now)
            && now - self.instances[instance_id].role_since > wait
        {
            let master = self.announced_addr(self.master_id(group_id));
            self.send_slaveof(cx, instance_id, Some(master));
            self.emit_event(cx, Kind::ConvertToSlave, Some(instance_id), Detail::None);
        }
    }

    /// Advances the failover to the reconfiguration step once the selected replica reports itself
    /// as a master.
    fn confirm_promotion(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        instance_id: InstanceId,
        now: Ms,
    ) {
        let group = &mut self.groups[group_id];
        group.config_epoch = group.failover_epoch;
        group.enter_state(FailoverState::ReconfSlaves, now);
        let master_id = group.master;
        let cause = group.cause;
        self.flush_config(cx);
        self.groups[group_id].cause =
            self.emit_event_with_cause(cx, Kind::Promoted, Some(instance_id), Detail::None, cause);
        if self.crash_after_promotion {
            self.crash(cx);
            return;
        }
        if self.instances[master_id].has_any(InstanceFlags::COORDINATED) {
            self.end_pause(cx, master_id);
            self.end_pause(cx, instance_id);
        }
        self.emit_event(cx, Kind::ReconfSlaves, Some(master_id), Detail::None);
        self.run_reconfig_script(
            cx,
            group_id,
            "leader",
            self.announced_addr(master_id),
            self.announced_addr(instance_id),
        );
        self.force_hello(group_id);
    }

    /// Sends SLAVEOF to a replica that follows the wrong master or is stuck in a FAILOVER, once
    /// this has lasted longer than `failover-timeout`.
    fn fix_replica_config(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        instance_id: InstanceId,
        now: Ms,
    ) {
        let Group { master: master_id, failover_timeout: wait, .. } = self.groups[group_id];
        let since = match self.instances[instance_id].failover_since {
            None if self.is_replica_of(cx, instance_id, master_id) => return,
            None => self.instances[instance_id].slave.conf_changed_at,
            Some(since) => since,
        };
        if self.master_looks_sane(group_id, now)
            && self.has_been_up_for(instance_id, wait, now)
            && now - since > wait
        {
            self.send_slaveof(cx, instance_id, Some(self.announced_addr(master_id)));
            self.emit_event(cx, Kind::FixSlaveConfig, Some(instance_id), Detail::None);
        }
    }

    /// Returns whether the replica reports the address of `master` as its master.
    ///
    /// redis: sentinelAddrEqualsHostname @7.0.15
    fn is_replica_of(&self, cx: &mut Cx<'_>, instance_id: InstanceId, master: InstanceId) -> bool {
        let slave = &self.instances[instance_id].slave;
        let at = slave
            .master_host
            .as_deref()
            .and_then(|host| self.resolve(cx, host, slave.master_port, true).ok());
        at.is_some_and(|at| self.instances[master].is_at(at))
    }

    /// Updates the progress of a replica that was told to follow the new master.
    ///
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    fn update_reconf_progress(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        instance_id: InstanceId,
        role: Role,
    ) {
        if role != Role::Slave
            || !self.instances[instance_id]
                .has_any(InstanceFlags::RECONF_SENT | InstanceFlags::RECONF_INPROG)
        {
            return;
        }
        let promoted = self.groups[group_id].promoted;
        if self.instances[instance_id].has_any(InstanceFlags::RECONF_SENT)
            && promoted.is_some_and(|promoted_id| self.is_replica_of(cx, instance_id, promoted_id))
        {
            let flags = &mut self.instances[instance_id].flags;
            flags.remove(InstanceFlags::RECONF_SENT);
            flags.insert(InstanceFlags::RECONF_INPROG);
            self.emit_event(cx, Kind::ReconfInprog, Some(instance_id), Detail::None);
        }
        if self.instances[instance_id].has_any(InstanceFlags::RECONF_INPROG)
            && self.instances[instance_id].slave.link_up
        {
            let flags = &mut self.instances[instance_id].flags;
            flags.remove(InstanceFlags::RECONF_INPROG);
            flags.insert(InstanceFlags::RECONF_DONE);
            self.emit_event(cx, Kind::ReconfDone, Some(instance_id), Detail::None);
        }
    }
}

/// Returns whether INFO shows a FAILOVER in progress.
fn is_failing_over(text: &str) -> bool {
    let state = text.split_once("master_failover_state:").map(|(_, state)| state);
    state.is_some_and(|state| !state.starts_with("no-failover"))
}

/// Returns the INFO lines that a sentinel uses: the run id, and the replication section up to
/// `master_failover_state`.
fn relevant_lines(text: &str) -> impl Iterator<Item = &str> {
    static RUN_ID: LazyLock<Finder<'_>> = LazyLock::new(|| Finder::new("run_id:"));
    static REPLICATION: LazyLock<Finder<'_>> = LazyLock::new(|| Finder::new("# Replication"));
    let from = |what: &Finder<'_>| what.find(text.as_bytes()).map(|at| &text[at..]);
    let run_id = from(&RUN_ID).into_iter().flat_map(|rest| lines(rest).take(1));
    let section = |rest| {
        lines(rest)
            .take_while(|line| !line.is_empty() && !line.starts_with("master_failover_state"))
    };
    run_id.chain(from(&REPLICATION).into_iter().flat_map(section))
}

/// Splits the text at CRLFs.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    let mut ends = memchr::memchr_iter(b'\n', text.as_bytes());
    let mut start = Some(0);
    std::iter::from_fn(move || {
        let from = start?;
        for end in ends.by_ref() {
            if end > from && text.as_bytes()[end - 1] == b'\r' {
                start = Some(end + 1);
                return Some(&text[from..end - 1]);
            }
        }
        start = None;
        Some(&text[from..])
    })
}

/// Parses a number in INFO like C's `strtoll`.
fn parse_signed(text: &str) -> i64 {
    text.strip_prefix('-').map_or(strtoull(text) as i64, |rest| -(strtoull(rest) as i64))
}

#[cfg(test)]
mod tests {
    use super::{lines, relevant_lines};

    #[test]
    fn finds_the_relevant_lines() {
        let text = "# Server\r\nhz:10\r\nrun_id:ab\r\n\r\n# \
                    Replication\r\nrole:master\r\nslave0:ip=1\r\n\r\nx:1\r\n";
        let found: Vec<&str> = relevant_lines(text).collect();
        assert_eq!(found, ["run_id:ab", "# Replication", "role:master", "slave0:ip=1"]);
        assert_eq!(relevant_lines("").count(), 0);
    }

    #[test]
    fn splits_only_at_crlf() {
        for text in ["", "a", "a\r\n", "\r\n", "a\nb\r\nc\r", "\n\r\n\r\n# x\r\ny:z\r\n"] {
            assert_eq!(lines(text).collect::<Vec<_>>(), text.split("\r\n").collect::<Vec<_>>());
        }
    }
}
