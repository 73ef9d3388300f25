//! The state of the sentinels: monitored masters, failures, votes and the progress of failovers.

use super::view::Process;
use crate::base::Dur;
use crate::redis::sentinel::Sentinel;
use crate::redis::sentinel::state::{FailoverState, Group, InstanceFlags, InstanceId};
use crate::trace::HostId;
use crate::trace::sentinel::sentinel_name;
use crate::world::World;

/// A sentinel timeout that is currently counting down, such as `down-after`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    pub name: &'static str,
    pub passed: Dur,
    pub whole: Dur,
}

/// A master, replica or other sentinel, as a sentinel sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchedView {
    pub name: String,
    pub s_down: bool,
    pub o_down: bool,
    /// If this is another sentinel, whether it reports the master as down.
    pub agrees: bool,
    /// If this is another sentinel, the sentinel it voted for.
    pub voted_for: Option<String>,
    /// How long the instance has been silent, as compared against `down-after-milliseconds`.
    /// Measured from the oldest unanswered PING. With no PING outstanding, it is measured from the
    /// last reply if the link is down, and is zero if the link is up.
    pub silent: Dur,
    /// The replication offset, if this is a replica.
    pub offset: u64,
    pub priority: i64,
    pub link_up: bool,
}

/// One monitored master, as a sentinel sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupView {
    pub name: String,
    pub master: WatchedView,
    pub quorum: i64,
    /// Number of sentinels eligible to vote, including this one.
    pub voters: usize,
    /// Number of sentinels that consider the master down, including this one.
    pub agreeing: usize,
    pub state: &'static str,
    pub in_failover: bool,
    pub config_epoch: u64,
    /// The sentinel that this sentinel voted for in `leader_epoch`.
    pub leader: Option<String>,
    pub leader_epoch: u64,
    pub promoted: Option<String>,
    pub replicas: Vec<WatchedView>,
    pub sentinels: Vec<WatchedView>,
    pub waits: Vec<Wait>,
}

/// The state of a sentinel.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentinelView {
    pub host: HostId,
    pub name: String,
    pub process: Process,
    pub current_epoch: u64,
    pub tilt: bool,
    pub groups: Vec<GroupView>,
}

impl World {
    /// Returns how long ago a sentinel has sent its latest hello through its master.
    pub fn time_since_hello(&self, host: HostId, group: &str) -> Option<Dur> {
        let sentinel = self.sentinel(host)?;
        let mut groups = sentinel.group_order.iter().map(|&id| &sentinel.groups[id]);
        let master = groups.find(|known| *known.name == *group)?.master;
        let now = self.hosts[host].clock.read(self.now()).ms() as i64;
        Some(Dur::ms((now - sentinel.instances[master].last_hello_sent).max(0) as u64))
    }

    /// Returns a view of every sentinel in the plan. Sentinels that are down have no groups.
    pub fn sentinel_views(&self) -> Vec<SentinelView> {
        let hosts = self.node_hosts().filter(|&host| self.is_sentinel(host));
        hosts.map(|host| self.sentinel_view(host)).collect()
    }

    fn sentinel_view(&self, host: HostId) -> SentinelView {
        let sentinel = self.sentinel(host);
        let now = self.hosts[host].clock.read(self.now()).ms() as i64;
        let mut groups = Vec::new();
        if let Some(sentinel) = sentinel {
            for &group in &sentinel.group_order {
                groups.push(self.group_view(sentinel, &sentinel.groups[group], now));
            }
        }
        SentinelView {
            host,
            name: self.hosts[host].name.clone(),
            process: self.process(host),
            current_epoch: sentinel.map_or(0, |sentinel| sentinel.current_epoch),
            tilt: sentinel.is_some_and(|sentinel| sentinel.is_in_tilt()),
            groups,
        }
    }

    /// Returns the name of the sentinel with this run id, falling back to the first eight
    /// characters of the id.
    fn instance_view(&self, sentinel: &Sentinel, id: InstanceId, now: i64) -> WatchedView {
        let instance = &sentinel.instances[id];
        // How long the instance has been silent, which sentinels compare with
        // down-after-milliseconds.
        let silent = sentinel.silent_for(id, now);
        WatchedView {
            name: self.name_of(instance.addr),
            s_down: instance.has_any(InstanceFlags::S_DOWN),
            o_down: instance.has_any(InstanceFlags::O_DOWN),
            agrees: instance.has_any(InstanceFlags::MASTER_DOWN),
            voted_for: instance.peer.leader.as_deref().map(|id| sentinel_name(id, &self.names)),
            silent: Dur::ms(silent.max(0) as u64),
            offset: instance.slave.repl_offset,
            priority: instance.slave.priority,
            link_up: instance.slave.link_up,
        }
    }

    fn group_view(&self, sentinel: &Sentinel, group: &Group, now: i64) -> GroupView {
        let all = |ids: &[InstanceId]| -> Vec<WatchedView> {
            ids.iter().map(|&i| self.instance_view(sentinel, i, now)).collect()
        };
        let master = self.instance_view(sentinel, group.master, now);
        let replicas = all(&group.replicas);
        let sentinels = all(&group.sentinels);
        let agreeing = usize::from(master.s_down) + sentinels.iter().filter(|p| p.agrees).count();
        let waits = running_timeouts(sentinel, group, &master, now);
        GroupView {
            name: group.name.to_string(),
            quorum: group.quorum,
            voters: group.voters(),
            agreeing,
            state: group.state.name(),
            in_failover: group.state != FailoverState::None,
            config_epoch: group.config_epoch,
            leader: group.leader.as_deref().map(|id| sentinel_name(id, &self.names)),
            leader_epoch: group.leader_epoch,
            promoted: group.promoted.map(|i| self.name_of(sentinel.instances[i].addr)),
            master,
            replicas,
            sentinels,
            waits,
        }
    }
}

fn running_timeouts(
    sentinel: &Sentinel,
    group: &Group,
    master: &WatchedView,
    now: i64,
) -> Vec<Wait> {
    let wait = |name, since: i64, whole: i64| Wait {
        name,
        passed: Dur::ms(now.saturating_sub(since).clamp(0, whole.max(0)) as u64),
        whole: Dur::ms(whole.max(0) as u64),
    };
    let mut waits = Vec::new();
    if !master.s_down {
        let down_after = sentinel.instances[group.master].down_after;
        waits.push(wait("down-after", now - master.silent.as_ms() as i64, down_after));
    }
    if group.state == FailoverState::WaitStart {
        let timeout = sentinel.periods.election_timeout.min(group.failover_timeout);
        waits.push(wait("election", group.failover_start.unwrap_or(0), timeout));
    } else if group.state != FailoverState::None {
        waits.push(wait(
            "failover-timeout",
            group.state_changed_at.unwrap_or(0),
            group.failover_timeout,
        ));
    } else if let Some(start) = group.failover_start
        && now < start + 2 * group.failover_timeout
    {
        waits.push(wait("no new try", start, 2 * group.failover_timeout));
    }
    if let Some(start) = sentinel.tilt_start {
        waits.push(wait("tilt", start, sentinel.periods.tilt));
    }
    waits
}
