//! Redis Sentinel: `sentinel.c`. Start with [`Sentinel::handle`] and `Sentinel::run_timer`.
//!
//! - [`state`], `instances`: monitored masters, replicas and sentinels; adding, removing and
//!   resetting them
//! - `links`, `periodic`: connections; PING, INFO and PUBLISH at their intervals
//! - `info`, `hello`: processing INFO replies and hello messages
//! - `down`, `vote`: SDOWN, ODOWN and the votes for a leader
//! - `failover`, `select`: the failover state machine, and the choice of a replica
//! - `conf`, `events`: the configuration file; the log, Pub/Sub messages and scripts
//! - [`commands`], `clients`: the commands of clients, and their connections

mod clients;
pub mod commands;
mod conf;
mod down;
mod events;
mod failover;
mod hello;
mod info;
mod instances;
mod links;
mod periodic;
mod portrait;
mod select;
pub mod state;
#[cfg(test)]
mod steps;
mod vote;

use std::{collections::BTreeMap, sync::Arc};

// The submodules import many of these names from here.
use self::clients::Client;
pub use self::select::max_link_down;
use self::state::{
    FailoverState, Group, GroupId, Instance, InstanceFlags, InstanceId, Link, LinkId, Ms, Pending,
    Role, Slab, place, time_since,
};
use super::access::Access;
use super::{Addr, Cx, Disk, Effect, Input, Message, Timer, pubsub::PubSub};
use crate::base::{Address, Dur, Rng};
use crate::params::{Config, SentinelConf};
use crate::redis::request::{Command, request};
use crate::resp::Value;
use crate::trace::sentinel::{Detail, Kind, SentinelNote, Watched};
use crate::trace::{ConnId, Fact};

/// The channel on which sentinels find each other.
pub const HELLO_CHANNEL: &str = "__sentinel__:hello";
/// Minimum timer frequency in Hz. After each tick, the frequency is set to a random value from `HZ`
/// to `2 * HZ - 1`.
///
/// redis: server.h CONFIG_DEFAULT_HZ @7.0.15
const HZ: u32 = 10;
/// redis: initServer @7.0.15
const FIRST_TIMER: Dur = Dur::ms(1);
/// redis: SENTINEL_MAX_DESYNC @7.0.15
const MAX_DESYNC: u32 = 1000;

/// Declares the intervals and timeouts that SENTINEL DEBUG can change, in the order of its output.
/// Syntax: `field = default in ms, "name"; ...`
macro_rules! periods {
    ($($field:ident = $ms:literal, $name:literal;)*) => {
        #[derive(Clone, Debug)]
        pub struct Periods { $(pub $field: Ms,)* }

        impl Periods {
            /// The name of each interval, with an accessor for its field.
            const TABLE: &[(&str, fn(&mut Periods) -> &mut Ms)] = &[$(($name, |p| &mut p.$field),)*];
        }
        impl Default for Periods {
            fn default() -> Self {
                Periods { $($field: $ms,)* }
            }
        }
    };
}

periods! {
    info = 10_000, "info-period";
    ping = 1000, "ping-period";
    ask = 1000, "ask-period";
    publish = 2000, "publish-period";
    default_down_after = 30_000, "default-down-after";
    default_failover_timeout = 180_000, "default-failover-timeout";
    tilt_trigger = 2000, "tilt-trigger";
    tilt = 30_000, "tilt-period";
    slave_reconf_timeout = 10_000, "slave-reconf-timeout";
    min_link_reconnect = 15_000, "min-link-reconnect-period";
    election_timeout = 10_000, "election-timeout";
    script_max_runtime = 60_000, "script-max-runtime";
    script_retry_delay = 30_000, "script-retry-delay";
}

/// A sentinel process.
#[derive(Clone, Debug)]
pub struct Sentinel {
    pub conf: Arc<Config>,
    pub myid: Arc<str>,
    pub current_epoch: u64,
    /// The monitored masters, oldest first.
    pub group_order: Vec<GroupId>,
    by_name: BTreeMap<Arc<str>, GroupId>,
    pub groups: Slab<GroupId, Group>,
    pub instances: Slab<InstanceId, Instance>,
    links: Slab<LinkId, Link>,
    /// When TILT mode was last triggered. `None` outside TILT mode.
    pub tilt_start: Option<Ms>,
    previous_time: Ms,
    pub periods: Periods,
    /// The sentinel's global settings. Its id, epoch and masters are kept in separate fields.
    settings: SentinelConf,
    crash_after_election: bool,
    crash_after_promotion: bool,
    clients: BTreeMap<ConnId, Client>,
    pubsub: PubSub,
    next_client_id: u64,
    /// The current frequency of the timer.
    pub hz: u32,
    random: Rng,
    disk_rng: Rng,
    pub pid: u32,
    pub run_id: [u8; 20],
    started_unix: u64,
    total_connections: u64,
    total_commands: u64,
    ip: Address,
    pub access: Access,
    /// Incremented whenever a setting that affects hello messages changes.
    hello_version: u32,
    /// Whether the process has exited. It then ignores all input.
    has_exited: bool,
    /// PING and INFO, built once because they are sent often.
    ping_request: Command,
    info_request: Command,
}

impl Sentinel {
    /// Starts a sentinel from the configuration on its disk, or from `given` if there is none.
    ///
    /// redis: main, initSentinel, sentinelIsRunning @7.0.15
    pub fn boot(
        cx: &mut Cx<'_>,
        conf: Arc<Config>,
        given: &SentinelConf,
        disk: &Disk,
        pid: u32,
    ) -> Sentinel {
        cx.names.set_release(cx.host, pid, cx.release());
        let given = disk.sentinel_conf.as_deref().unwrap_or(given);
        let mut ids = cx.random_stream("run id");
        let now = cx.now.ms() as Ms;
        let mut sentinel = Sentinel {
            conf,
            myid: "".into(),
            current_epoch: given.current_epoch,
            group_order: Vec::new(),
            by_name: BTreeMap::new(),
            groups: Slab::default(),
            instances: Slab::default(),
            links: Slab::default(),
            tilt_start: None,
            previous_time: now,
            periods: Periods::default(),
            settings: SentinelConf { masters: Vec::new(), ..given.clone() },
            crash_after_election: false,
            crash_after_promotion: false,
            clients: BTreeMap::new(),
            pubsub: PubSub::default(),
            next_client_id: 1,
            hz: HZ,
            random: cx.random_stream("sentinel"),
            disk_rng: cx.random_stream("disk"),
            pid,
            run_id: super::repl::random_replid(&mut ids),
            started_unix: cx.now.unix(),
            total_connections: 0,
            total_commands: 0,
            ip: cx.ip,
            access: Access::default(),
            hello_version: 0,
            has_exited: false,
            ping_request: request(&["PING"]),
            info_request: request(&["INFO"]),
        };
        sentinel.load_config(cx, given);
        cx.emit(Fact::SentinelNote(SentinelNote::Running { port: sentinel.conf.port }));
        match &given.myid {
            Some(id) => sentinel.myid = id.as_str().into(),
            None => {
                sentinel.myid =
                    super::repl::replid_text(&super::repl::random_replid(&mut ids)).into();
                sentinel.flush_config(cx);
            }
        }
        // Register the sentinel's id, so that logs and the UI can show the host's name in its
        // place.
        if let Some(name) = super::registry::NodeName::from_hex(&sentinel.myid) {
            let node = cx.names.node(name);
            cx.names.set_owner(node, cx.host);
        }
        cx.emit(Fact::SentinelNote(SentinelNote::Id(sentinel.myid.clone())));
        for group_id in sentinel.group_order.clone() {
            let quorum = Detail::Quorum(sentinel.groups[group_id].quorum);
            sentinel.emit_master_event(cx, Kind::Monitor, group_id, quorum);
        }
        cx.arm(Timer::Cron, FIRST_TIMER);
        sentinel
    }

    /// Reseeds the random generators so that a cloned run can diverge from the original.
    pub fn branch(&mut self, salt: u64) {
        self.random.branch(salt);
        self.disk_rng.branch(salt);
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        if self.has_exited {
            return;
        }
        match input {
            Input::Timer(Timer::Cron) => self.run_timer(cx),
            Input::Timer(_)
            | Input::Boot(_)
            | Input::Connected { .. }
            | Input::SendBufferFull { .. } => {}
            Input::Accepted { conn, peer, trusted, .. } => {
                self.accept_client(cx, conn, peer, trusted)
            }
            Input::Message { conn, tag, message } => match (links::unpack(tag), message) {
                (Some((link, false)), Message::Reply(value)) => {
                    self.receive_reply(cx, link, conn, &value)
                }
                (Some((link, true)), Message::Reply(value)) => {
                    self.receive_on_pubsub(cx, link, conn, Err(&value));
                }
                (Some((link, true)), Message::Published(message)) => {
                    self.receive_on_pubsub(cx, link, conn, Ok(&message));
                }
                (None, Message::Request(words)) => self.handle_request(cx, conn, &words),
                _ => {}
            },
            Input::ConnectFailed { conn, tag, .. } | Input::Closed { conn, tag } => {
                match links::unpack(tag) {
                    Some((link, _)) => self.handle_link_error(cx, link, conn),
                    None => self.remove_client(conn),
                }
            }
            Input::Terminate => self.shutdown(cx),
        }
    }

    /// Handles SIGTERM and SHUTDOWN. redis: sentinel.c, server.c prepareForShutdown @7.0.15
    /// deviates: acts on SIGTERM at once, not in the next run of the cron.
    fn shutdown(&mut self, cx: &mut Cx<'_>) {
        cx.emit(Fact::ShutdownRequested);
        cx.emit(Fact::ByeBye);
        self.has_exited = true;
        cx.out.push(Effect::Exit(0));
    }

    /// Ends the process for SENTINEL SIMULATE-FAILURE. redis: sentinelSimFailureCrash @7.0.15
    fn crash(&mut self, cx: &mut Cx<'_>) {
        cx.emit(Fact::SentinelNote(SentinelNote::Crash));
        self.has_exited = true;
        cx.out.push(Effect::Exit(99));
    }

    // ---- the timer ------------------------------------------------------------------------------

    /// redis: serverCron, sentinelTimer, sentinelHandleDictOfRedisInstances @7.0.15
    fn run_timer(&mut self, cx: &mut Cx<'_>) {
        let now = cx.now.ms() as Ms;
        self.check_tilt(cx, now);
        // Older versions switch at most one group to its new master per timer tick. If several are
        // ready, the last one is switched and the others wait for the next tick.
        let mut switch = None;
        for i in 0..self.group_order.len() {
            let group_id = self.group_order[i];
            self.handle_group(cx, group_id, now);
            if self.has_exited {
                return;
            }
            if self.groups[group_id].state == FailoverState::UpdateConfig {
                if cx.rules.sentinel.switch_all {
                    self.switch_to_promoted(cx, group_id);
                } else {
                    switch = Some(group_id);
                }
            }
        }
        if let Some(group_id) = switch {
            self.switch_to_promoted(cx, group_id);
        }

        self.hz = HZ + self.random.below(HZ);
        cx.arm(Timer::Cron, Dur::ms(u64::from(1000 / self.hz)));
    }

    /// Enters TILT mode if the time since the last tick is negative or too long, because timings
    /// are then unreliable.
    ///
    /// redis: sentinelCheckTiltCondition @7.0.15
    fn check_tilt(&mut self, cx: &mut Cx<'_>, now: Ms) {
        let delta = now - self.previous_time;
        if delta < 0 || delta > self.periods.tilt_trigger {
            self.tilt_start = Some(now);
            self.emit_event(cx, Kind::Tilt, None, Detail::Words("#tilt mode entered".into()));
        }
        self.previous_time = now;
    }

    /// Runs the periodic tasks for a master, its replicas and its sentinels.
    fn handle_group(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let mut index = 0;
        while let Some(instance_id) = self.groups[group_id].member(index) {
            self.handle_instance(cx, instance_id, now);
            index += 1;
        }
    }

    /// Runs the periodic tasks for one instance. redis: sentinelHandleRedisInstance @7.0.15
    fn handle_instance(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, now: Ms) {
        self.reconnect(cx, instance_id, now);
        self.send_periodic(cx, instance_id, now);
        if let Some(start) = self.tilt_start {
            if now - start < self.periods.tilt {
                return;
            }
            self.tilt_start = None;
            self.emit_event(cx, Kind::TiltOver, None, Detail::Words("#tilt mode exited".into()));
        }
        self.check_subjectively_down(cx, instance_id, now);
        if self.instances[instance_id].is_master() {
            let group_id = self.instances[instance_id].group;
            self.check_objectively_down(cx, group_id, now);
            if self.start_failover_if_needed(cx, group_id, now) {
                self.ask_other_sentinels(cx, group_id, now, true);
            }
            self.failover_step(cx, group_id, now);
            self.ask_other_sentinels(cx, group_id, now, false);
        }
    }

    // ---- access ---------------------------------------------------------------------------------

    pub fn is_in_tilt(&self) -> bool {
        self.tilt_start.is_some()
    }

    /// Returns the group of the master with this name.
    pub fn group(&self, name: &str) -> Option<GroupId> {
        self.by_name.get(name).copied()
    }
    pub fn link(&self, instance_id: InstanceId) -> &Link {
        &self.links[self.instances[instance_id].link]
    }
    fn link_mut(&mut self, instance_id: InstanceId) -> &mut Link {
        &mut self.links[self.instances[instance_id].link]
    }
    fn group_of(&self, instance_id: InstanceId) -> &Group {
        &self.groups[self.instances[instance_id].group]
    }
    /// Returns the master of a group.
    pub fn master(&self, group_id: GroupId) -> &Instance {
        &self.instances[self.master_id(group_id)]
    }
    fn master_mut(&mut self, group_id: GroupId) -> &mut Instance {
        let master_id = self.master_id(group_id);
        &mut self.instances[master_id]
    }
    fn master_id(&self, group_id: GroupId) -> InstanceId {
        self.groups[group_id].master
    }
    /// Returns the replicas of a group's master.
    fn replicas(&self, group_id: GroupId) -> impl Iterator<Item = (InstanceId, &Instance)> {
        self.groups[group_id].replicas.iter().map(|&id| (id, &self.instances[id]))
    }
    /// Returns the other sentinels that monitor a group's master.
    fn peers(&self, group_id: GroupId) -> impl Iterator<Item = (InstanceId, &Instance)> {
        self.groups[group_id].sentinels.iter().map(|&id| (id, &self.instances[id]))
    }
}
