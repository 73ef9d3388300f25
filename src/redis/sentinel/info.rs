//! Processing of INFO replies: role changes, newly discovered replicas, and misconfigured replicas.

use std::sync::{Arc, LazyLock};

use memchr::memmem::Finder;

use super::{
    Cx, Detail, GroupId, InstanceFlags, InstanceId, Kind, Ms, Role, Sentinel, State, Watched,
    time_since,
};
use crate::params::sentinel::{atoi, strtoull};

impl Sentinel {
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    pub(super) fn refresh_info(&mut self, cx: &mut Cx<'_>, x: InstanceId, text: &str, now: Ms) {
        self.instances[x].info = Some(text.into());
        let role = self.read_info(cx, x, text, now);
        if cx.rules.sentinel.frees_stuck {
            let since = &mut self.instances[x].failover_since;
            if is_failing_over(text) {
                since.get_or_insert(now);
            } else {
                *since = None;
            }
        }
        self.instances[x].info_refresh = Some(now);
        let instance = &mut self.instances[x];
        if role != instance.role {
            instance.role = role;
            instance.role_since = now;
            if role == Role::Slave {
                instance.slave.conf_change = now;
            }
            let expected = if instance.is_master() { Role::Master } else { Role::Slave };
            let kind = if role == expected { Kind::RoleAsExpected } else { Kind::RoleUnexpected };
            self.event(cx, kind, Some(x), Detail::Role { master: role == Role::Master });
        }
        if self.is_in_tilt() || self.instances[x].kind != Watched::Slave {
            return;
        }
        let g = self.instances[x].group;
        match role {
            Role::Master => self.replica_says_master(cx, g, x, now),
            Role::Slave => self.replica_says_slave(cx, g, x, now),
            Role::Unknown => {}
        }
        self.reconf_progress(cx, g, x, role);
    }

    /// Parses an INFO reply and returns the reported role.
    ///
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    /// deviates: only the run id and the replication section are read.
    fn read_info(&mut self, cx: &mut Cx<'_>, x: InstanceId, text: &str, now: Ms) -> Role {
        self.instances[x].slave.master_link_down = 0;
        let mut role = Role::Unknown;
        for line in relevant_lines(text) {
            let Some(colon) = memchr::memchr(b':', line.as_bytes()) else { continue };
            let name = &line[..colon];
            let value = &line[colon + 1..];
            let slave = &mut self.instances[x].slave;
            let is_slave = role == Role::Slave;
            match name {
                "run_id" if value.len() >= 40 => self.saw_run_id(cx, x, &value[..40], now),
                "master_link_down_since_seconds" => slave.master_link_down = number(value) * 1000,
                "role" if value.starts_with("master") => role = Role::Master,
                "role" if value.starts_with("slave") => role = Role::Slave,
                "master_host" if is_slave => {
                    if slave.master_host.as_deref().is_none_or(|h| !h.eq_ignore_ascii_case(value)) {
                        slave.master_host = Some(value.into());
                        slave.conf_change = now;
                    }
                }
                "master_port" if is_slave => {
                    let port = atoi(value);
                    if slave.master_port != port {
                        slave.master_port = port;
                        slave.conf_change = now;
                    }
                }
                "master_link_status" if is_slave => {
                    slave.link_up = value.eq_ignore_ascii_case("up")
                }
                "slave_priority" if is_slave => slave.priority = atoi(value),
                "slave_repl_offset" if is_slave => slave.repl_offset = strtoull(value),
                "replica_announced" if is_slave => slave.announced = atoi(value),
                _ => self.saw_replica_line(cx, x, name, value),
            }
        }
        role
    }

    fn saw_run_id(&mut self, cx: &mut Cx<'_>, x: InstanceId, id: &str, now: Ms) {
        if self.instances[x].runid.as_deref() == Some(id) {
            return;
        }
        if self.instances[x].runid.replace(Arc::from(id)).is_some() {
            self.event(cx, Kind::Reboot, Some(x), Detail::None);
            let watched =
                cx.rules.sentinel.reboot_down_after && self.group_of(x).reboot_down_after != 0;
            let instance = &mut self.instances[x];
            if instance.is_master() && watched {
                instance.flags.insert(InstanceFlags::MASTER_REBOOT);
                instance.reboot_since = Some(now);
            }
        }
    }

    /// Adds a replica that a master's INFO lists (`slave0:ip=...,port=...`), unless it is already
    /// known.
    fn saw_replica_line(&mut self, cx: &mut Cx<'_>, x: InstanceId, name: &str, value: &str) {
        let numbered =
            name.strip_prefix("slave").is_some_and(|n| n.starts_with(|c: char| c.is_ascii_digit()));
        if !numbered || !self.instances[x].is_master() {
            return;
        }
        let field = |key: &str| value[value.find(key)? + key.len()..].split(',').next();
        let (Some(ip), Some(port)) = (field("ip="), field("port=")) else { return };
        let g = self.instances[x].group;
        if let Ok(replica) = self.add_replica(cx, g, ip, atoi(port)) {
            self.event(cx, Kind::Slave, Some(replica), Detail::None);
            self.flush(cx);
        }
    }

    /// redis: sentinelMasterLooksSane @7.0.15
    fn master_looks_sane(&self, g: GroupId, now: Ms) -> bool {
        let master = self.master(g);
        master.role == Role::Master
            && !master.is(InstanceFlags::S_DOWN | InstanceFlags::O_DOWN)
            && time_since(master.info_refresh, now) < self.periods.info * 2
    }

    /// Handles a replica that reports itself as a master. Either this sentinel promoted it, or it
    /// must be reconfigured.
    ///
    /// redis: sentinelRefreshInstanceInfo @7.0.15
    fn replica_says_master(&mut self, cx: &mut Cx<'_>, g: GroupId, x: InstanceId, now: Ms) {
        let promoted = self.instances[x].is(InstanceFlags::PROMOTED);
        let waiting = self.groups[g].state == State::WaitPromotion
            && self.master(g).is(InstanceFlags::FAILOVER_IN_PROGRESS);
        if promoted && waiting {
            self.become_promoted(cx, g, x, now);
            return;
        }
        // Wait for a while, because a newer configuration may still arrive.
        let wait = self.periods.publish * 4;
        if !promoted
            && self.master_looks_sane(g, now)
            && self.no_down_for(x, wait, now)
            && now - self.instances[x].role_since > wait
        {
            self.send_slaveof(cx, x, Some(self.announced(self.groups[g].me)));
            self.event(cx, Kind::ConvertToSlave, Some(x), Detail::None);
        }
    }

    /// Advances the failover to the reconfiguration step once the selected replica reports itself
    /// as a master.
    fn become_promoted(&mut self, cx: &mut Cx<'_>, g: GroupId, x: InstanceId, now: Ms) {
        let group = &mut self.groups[g];
        group.config_epoch = group.failover_epoch;
        group.state = State::ReconfSlaves;
        group.state_change = Some(now);
        let me = group.me;
        let cause = group.because;
        self.flush(cx);
        self.groups[g].because =
            self.event_because(cx, Kind::Promoted, Some(x), Detail::None, cause);
        if self.crash_after_promotion {
            self.crash(cx);
            return;
        }
        if self.instances[me].is(InstanceFlags::COORDINATED) {
            self.end_pause(cx, me);
            self.end_pause(cx, x);
        }
        self.event(cx, Kind::ReconfSlaves, Some(me), Detail::None);
        self.reconfig_script(cx, g, "leader", self.announced(me), self.announced(x));
        self.force_hello(g);
    }

    /// Sends SLAVEOF to a replica that follows the wrong master or is stuck in a FAILOVER, once
    /// this has lasted longer than `failover-timeout`.
    fn replica_says_slave(&mut self, cx: &mut Cx<'_>, g: GroupId, x: InstanceId, now: Ms) {
        let since = match self.instances[x].failover_since {
            None if self.follows(cx, x, self.groups[g].me) => return,
            None => self.instances[x].slave.conf_change,
            Some(since) => since,
        };
        let wait = self.groups[g].failover_timeout;
        if self.master_looks_sane(g, now) && self.no_down_for(x, wait, now) && now - since > wait {
            self.send_slaveof(cx, x, Some(self.announced(self.groups[g].me)));
            self.event(cx, Kind::FixSlaveConfig, Some(x), Detail::None);
        }
    }

    /// Returns whether the replica reports the address of `master` as its master. redis:
    /// sentinelAddrEqualsHostname @7.0.15
    fn follows(&self, cx: &mut Cx<'_>, x: InstanceId, master: InstanceId) -> bool {
        let slave = &self.instances[x].slave;
        let at = slave
            .master_host
            .as_deref()
            .and_then(|h| self.resolve(cx, h, slave.master_port, true).ok());
        at.is_some_and(|at| self.instances[master].is_at(at))
    }

    /// Updates the progress of a replica that was told to follow the new master. redis:
    /// sentinelRefreshInstanceInfo @7.0.15
    fn reconf_progress(&mut self, cx: &mut Cx<'_>, g: GroupId, x: InstanceId, role: Role) {
        if role != Role::Slave
            || !self.instances[x].is(InstanceFlags::RECONF_SENT | InstanceFlags::RECONF_INPROG)
        {
            return;
        }
        let promoted = self.groups[g].promoted;
        if self.instances[x].is(InstanceFlags::RECONF_SENT)
            && promoted.is_some_and(|p| self.follows(cx, x, p))
        {
            let flags = &mut self.instances[x].flags;
            flags.remove(InstanceFlags::RECONF_SENT);
            flags.insert(InstanceFlags::RECONF_INPROG);
            self.event(cx, Kind::ReconfInprog, Some(x), Detail::None);
        }
        if self.instances[x].is(InstanceFlags::RECONF_INPROG) && self.instances[x].slave.link_up {
            let flags = &mut self.instances[x].flags;
            flags.remove(InstanceFlags::RECONF_INPROG);
            flags.insert(InstanceFlags::RECONF_DONE);
            self.event(cx, Kind::ReconfDone, Some(x), Detail::None);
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
fn number(text: &str) -> i64 {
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
