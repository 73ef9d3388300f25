//! An application with a client library. Outside a cluster, its slot map has a single shard.
//!
//! Each in-flight command occupies a `Lane`. The command is routed to a node using the slot map,
//! waits for a connection, and is sent. `replies` handles its reply or its failure.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::discovery::Discovery;
use super::endpoint::Endpoint;
use super::history::{self, Gap, History, LONG_WAIT, Setback};
use super::lanes::{Activity, Lane, LaneId, Lanes, NEVER};
use super::library::{LibraryRules, OnFailure};
use super::links::{Expected, LinkId, Links};
use super::lookup::Lookup;
use super::sentinel_rules::OnReadOnly;
use super::topology::{NO_INDEX, Node, Topology};
use super::workload::{Chooser, Keys, Load};
use super::{Outcome, SEND};
use crate::base::{Bytes, Dur, NodeTime, Rng};
use crate::redis::request::Command;
use crate::redis::{Addr, Cx, Message, Timer};
use crate::slot::key_slot;

/// After this time, a failure no longer explains why other writes are overdue.
const OUTDATED_FAILURE: Dur = Dur::secs(5);

/// The nodes that reads are sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadFrom {
    Master,
    /// A random replica, or the master if there are no replicas.
    Replica,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppSpec {
    /// Nodes to request the initial slot map from. Empty means all nodes.
    pub seeds: Vec<Addr>,
    pub rules: LibraryRules,
    pub load: Load,
    /// Number of reads per 1,000 commands.
    pub reads: u32,
    pub read_from: ReadFrom,
    pub keys: Keys,
    /// Size of values in bytes.
    pub value_size: u32,
    /// The bytes per second that all writes together count as, whatever their values are.
    pub throughput: Option<u64>,
    /// The replica count and timeout for a WAIT after each write. A write counts as acknowledged
    /// only if enough replicas confirm it.
    pub wait: Option<(u32, Dur)>,
    /// The one address that it connects to, instead of looking for the master.
    pub endpoint: Option<Endpoint>,
    /// Whether it closes a connection after READONLY, even if its library would keep it.
    pub reconnects_on_read_only: bool,
}

impl AppSpec {
    /// Returns its reaction to READONLY, or `None` if it then searches for the master by role.
    pub(super) fn on_read_only(&self) -> Option<OnReadOnly> {
        let default = match self.endpoint {
            Some(_) => self.rules.standalone.on_read_only,
            None => self.rules.sentinel?.on_read_only,
        };
        Some(if self.reconnects_on_read_only { OnReadOnly::CloseAndRetry } else { default })
    }

    /// Returns whether it goes on using a connection that has answered READONLY.
    pub fn stays_on_replica(&self) -> bool {
        matches!(self.on_read_only(), Some(OnReadOnly::Fail | OnReadOnly::Retry))
    }

    /// Returns the length in bytes that each write has on the wire, if `throughput` decides that.
    pub fn declared_write_size(&self) -> Option<u64> {
        let Load::Open { interval, .. } = self.load else { return None };
        let per_command = self.throughput? * interval.0 / 1_000_000;
        (per_command * 1000).checked_div(u64::from(1000 - self.reads))
    }

    /// Returns the prefix of a client's keys.
    fn key_prefix(&self, client: &str) -> String {
        match &self.keys.tag {
            Some(tag) => format!("{{{tag}}}:{client}:"),
            None => format!("{client}:"),
        }
    }

    /// Returns the `n`th key of the named client.
    pub fn key(&self, client: &str, n: u32) -> Bytes {
        Bytes::numbered(self.key_prefix(client).as_bytes(), n)
    }
}

/// What to do when a pause ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wake {
    Lane(LaneId),
    /// Reopen the connection.
    Link(LinkId),
    /// Give up on the connection, unless it has become usable.
    ConnectTimeout(LinkId),
    /// Ask the sentinels again.
    Lookup,
    /// Subscribe to this sentinel again.
    Subscription(Node),
}

/// A pending slot map request.
#[derive(Clone, Debug)]
pub(super) struct Refresh {
    /// Nodes to ask if the current one fails, in reverse order.
    pub queue: Vec<Node>,
    /// The connection of the current request. `None` between two requests.
    pub link: Option<LinkId>,
    pub deadline: NodeTime,
    /// The commands waiting for the slot map.
    pub waiting: Vec<LaneId>,
}

/// Why a command got no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    Refused,
    Closed,
    Timeout,
}

/// A MOVED or ASK that the client has followed.
#[derive(Clone, Copy, Debug)]
pub struct Redirect {
    pub at: NodeTime,
    pub from: Node,
    pub to: Node,
    pub is_ask: bool,
}

#[derive(Clone, Debug)]
pub struct App {
    pub(super) spec: Arc<AppSpec>,
    pub(super) discovery: Discovery,
    pub topology: Topology,
    pub history: History,
    pub last_redirect: Option<Redirect>,
    pub(super) links: Links,
    pub(super) lookup: Lookup,
    pub(super) lanes: Lanes,
    pub(super) wakes: BTreeSet<(NodeTime, Wake)>,
    /// When the timer for the first of `wakes` fires.
    pub(super) wake_at: NodeTime,
    /// When the timer for timeouts fires.
    pub(super) expiry_at: NodeTime,
    pub(super) refresh: Option<Refresh>,
    pub(super) refreshed_at: NodeTime,
    /// When the map was last requested in the background.
    pub(super) background_refresh_at: Option<NodeTime>,
    /// When the client last looked for a replica to read from.
    pub(super) replica_search_at: NodeTime,
    /// The node of the latest command that got no reply.
    pub(super) last_failed: Node,
    pub(super) moved_since_refresh: u32,
    next_due: NodeTime,
    chooser: Chooser,
    /// The start of the names of all keys.
    prefix: Bytes,
    workload_rng: Rng,
    pub(super) retry_rng: Rng,
    running: bool,
}

impl App {
    pub fn new(cx: &mut Cx<'_>, spec: &AppSpec, discovery: Discovery) -> App {
        let mut topology = Topology::default();
        for &seed in &spec.seeds {
            topology.add_node(seed);
        }
        let key_name = spec.key_prefix(cx.names.host_name(cx.host));
        App {
            history: History::default(),
            last_redirect: None,
            links: Links::default(),
            lookup: Lookup::default(),
            lanes: Lanes::default(),
            wakes: BTreeSet::new(),
            wake_at: NEVER,
            expiry_at: NEVER,
            refresh: None,
            refreshed_at: cx.now,
            background_refresh_at: None,
            replica_search_at: cx.now,
            last_failed: NO_INDEX,
            moved_since_refresh: 0,
            next_due: cx.now,
            chooser: Chooser::new(&spec.keys),
            workload_rng: cx.random_stream("keys"),
            retry_rng: cx.random_stream("retries"),
            running: true,
            discovery,
            topology,
            prefix: Bytes::from(key_name.into_bytes()),
            spec: Arc::new(spec.clone()),
        }
    }

    pub fn spec(&self) -> &AppSpec {
        &self.spec
    }

    /// Returns the slot of each key that the client has tried to write.
    pub fn slots(&self) -> impl Iterator<Item = u16> + '_ {
        self.history.registers.iter().map(|(_, register)| register.slot)
    }

    /// Returns the node of each command that has been sent, but not answered.
    pub fn nodes_awaiting_reply(&self) -> impl Iterator<Item = Node> + '_ {
        self.lanes.iter().filter(|lane| lane.stage == Activity::Sent).map(|lane| lane.node)
    }

    /// Returns when the oldest command in flight began, and the node that it is waiting for.
    pub(super) fn oldest_request(&self) -> Option<(NodeTime, Option<Addr>)> {
        let in_flight = self.lanes.iter().filter(|lane| lane.is_in_flight());
        let lane = in_flight.min_by_key(|lane| lane.began)?;
        let node = self.topology.nodes.get(usize::from(lane.node)).filter(|_| lane.can_time_out());
        Some((lane.began, node.copied()))
    }

    pub(super) fn notable_gaps(&self, now: NodeTime) -> Vec<Gap> {
        self.history.gaps.notable(self.writes_in_flight(), now)
    }

    /// Returns the slot and the start of each write in flight.
    pub(super) fn writes_in_flight(&self) -> impl Iterator<Item = (u16, NodeTime)> {
        let writes = self.lanes.iter().filter(|lane| lane.is_write && lane.is_in_flight());
        writes.map(|lane| (lane.slot, lane.began))
    }

    /// Returns why the latest write to some shard has failed, or that one is overdue.
    pub(crate) fn current_setback(&self, now: NodeTime) -> Option<Setback> {
        if !self.running {
            return None;
        }
        let is_overdue = self.writes_in_flight().any(|(_, began)| now.since(began) >= LONG_WAIT);
        match self.history.gaps.current_failure() {
            Some((at, _)) if is_overdue && now.since(at) > OUTDATED_FAILURE => {
                Some(Setback::Waited)
            }
            Some((_, setback)) => Some(setback),
            None => is_overdue.then_some(Setback::Waited),
        }
    }

    /// Returns whether new writes are dropped, because reads that hang have taken all the room.
    pub(crate) fn is_clogged(&self, now: NodeTime) -> bool {
        let hangs = |lane: &Lane| lane.is_in_flight() && now.since(lane.began) >= LONG_WAIT;
        self.running && self.history.counts.dropped > 0 && self.lanes.iter().all(hangs)
    }

    /// Stops sending new commands.
    pub fn stop(&mut self) {
        self.running = false;
    }

    pub(super) fn branch(&mut self, salt: u64) {
        self.workload_rng.branch(salt);
        self.retry_rng.branch(salt);
    }

    pub fn key(&self, n: u32) -> Bytes {
        Bytes::numbered(&self.prefix, n)
    }

    /// The inverse of [`App::key`].
    pub(crate) fn number_of_key(&self, key: &[u8]) -> Option<u32> {
        str::from_utf8(key.strip_prefix(&self.prefix[..])?).ok()?.parse().ok()
    }

    /// Returns a free lane, unless the maximum number of commands is in flight.
    fn take_free_lane(&mut self) -> Option<LaneId> {
        self.lanes.take_free(self.spec.load.max_in_flight().max(1))
    }

    /// Requests the slot map and starts the workload.
    pub fn begin(&mut self, cx: &mut Cx<'_>) {
        if self.discovery == Discovery::Endpoint {
            self.open_idle_connections(cx);
        } else {
            self.start_refresh(cx, None);
        }
        match self.spec.load {
            Load::Open { interval, .. } => {
                // Start at a random offset, so that identical clients do not all send at the same
                // time.
                self.next_due = cx.now + Dur(self.workload_rng.below64(interval.0.max(1)));
                cx.arm(Timer::Tick(SEND), self.next_due.since(cx.now));
            }
            Load::Closed { .. } => {
                while let Some(lane) = self.take_free_lane() {
                    self.start_command(cx, lane);
                }
            }
        }
    }

    /// Sends the next scheduled command of an open-loop client, or drops it if too many commands
    /// are in progress.
    pub fn send_scheduled(&mut self, cx: &mut Cx<'_>) {
        if !self.running {
            return;
        }
        match self.take_free_lane() {
            Some(lane) => self.start_command(cx, lane),
            None => self.history.record_drop(cx.now),
        }
        // If the process was paused, skip the commands it missed instead of catching up.
        self.next_due =
            (self.next_due + self.spec.load.next_interval(&mut self.workload_rng)).max(cx.now);
        cx.arm(Timer::Tick(SEND), self.next_due.since(cx.now));
    }

    fn start_command(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        let key_count = self.spec.keys.count;
        let write = self.spec.reads == 0 || self.workload_rng.below(1000) >= self.spec.reads;
        let mut key = self.chooser.draw(&mut self.workload_rng) % key_count.max(1);
        if write && self.history.register(key).in_flight {
            // Only one write per key can be in flight, so use the next free key.
            let free = (1..key_count)
                .map(|step| (key + step) % key_count)
                .find(|&k| !self.history.register(k).in_flight);
            let Some(free) = free else {
                self.history.record_drop(cx.now);
                self.release_lane(cx, id, Outcome::Refused);
                return;
            };
            key = free;
        }
        let slot = match self.history.registers.get(key) {
            Some(register) => register.slot,
            None => key_slot(&self.key(key)),
        };
        let version = if write {
            self.history.begin_write(key, slot)
        } else {
            self.history.register(key).acked
        };
        let serial = self.lanes[id].serial;
        self.lanes[id] =
            Lane { serial, key, version, is_write: write, slot, began: cx.now, ..Lane::idle() };
        self.refresh_if_old(cx);
        self.route(cx, id);
    }

    /// Ends the command in this lane. If the lane belongs to a worker, its next command starts
    /// after a pause.
    pub(super) fn release_lane(&mut self, cx: &mut Cx<'_>, id: LaneId, outcome: Outcome) {
        // Bump the serial number, so that late replies to this command are ignored.
        let lane = &mut self.lanes[id];
        lane.stage = Activity::Free;
        lane.serial = lane.serial.wrapping_add(1);
        match self.spec.load {
            Load::Closed { think, .. } if self.running => {
                // The pause keeps a worker from spinning if its commands fail immediately.
                let pause = if outcome == Outcome::Acked { think } else { think.max(Dur::ms(1)) };
                if pause == Dur::ZERO {
                    self.start_command(cx, id);
                    return;
                }
                self.lanes[id].stage = Activity::Thinking;
                self.schedule_wake(cx, pause, Wake::Lane(id));
            }
            _ => self.lanes.release(id),
        }
    }

    /// Starts a worker's next command after a pause, or frees the worker if the client has stopped.
    pub(super) fn resume_worker(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        self.lanes[id].stage = Activity::Free;
        if self.running { self.start_command(cx, id) } else { self.lanes.release(id) }
    }

    // ---- routing --------------------------------------------------------------------------------

    /// Routes the command, after requesting the slot map if that is necessary.
    pub(super) fn route(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        if self.needs_lookup() {
            self.reroute_with_new_map(cx, id);
        } else if self.topology.is_known() {
            self.route_by_map(cx, id);
        } else {
            self.await_map(cx, id, None);
        }
    }

    /// Routes the command using the slot map: to the slot's master, or to a replica if the client
    /// reads from replicas.
    pub(super) fn route_by_map(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        let lane = &self.lanes[id];
        let slot = lane.slot;
        let wants_replica = !lane.is_write && self.spec.read_from == ReadFrom::Replica;
        if wants_replica {
            self.look_for_replicas(cx, slot);
        }
        let node = match self.topology.shard(slot) {
            Some(shard) if wants_replica && !shard.replicas.is_empty() => {
                shard.replicas[self.retry_rng.below(shard.replicas.len() as u32) as usize]
            }
            Some(shard) => shard.master,
            // The slot has no known owner, so try a random node, which may redirect us.
            None => self.retry_rng.below(self.topology.nodes.len() as u32) as Node,
        };
        self.send_to(cx, id, node);
    }

    pub(super) fn send_to(&mut self, cx: &mut Cx<'_>, id: LaneId, node: Node) {
        self.lanes[id].node = node;
        let link = self.link_to(cx, node);
        self.lanes[id].link = link;
        if self.links.is_up(link) {
            self.transmit(cx, id);
        } else {
            let deadline = self.timeout_until_connected(link).map_or(NEVER, |t| cx.now + t);
            let lane = &mut self.lanes[id];
            lane.stage = Activity::Connecting;
            lane.deadline = deadline;
            self.links.add_waiter(link, id);
            self.schedule_expiry(cx, deadline);
        }
    }

    /// Returns how long a command may wait for `link` to open.
    fn timeout_until_connected(&self, link: LinkId) -> Option<Dur> {
        let rules = &self.spec.rules;
        if !self.waits_for_reconnect() || !self.links.get(link).shared {
            rules.connect_timeout
        } else if rules.timeout_closes_shared {
            None
        } else {
            rules.timeout
        }
    }

    /// Returns whether commands wait while a lost connection is reopened.
    pub(super) fn waits_for_reconnect(&self) -> bool {
        matches!(self.spec.rules.on_failure, OnFailure::Reconnect { .. })
    }

    /// Sends the command over its connection, which must already be open.
    pub(super) fn transmit(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        let deadline = self.spec.rules.timeout.map_or(NEVER, |t| cx.now + t);
        let lane = &mut self.lanes[id];
        lane.node = self.links.get(lane.link).node;
        lane.stage = Activity::Sent;
        lane.serial = lane.serial.wrapping_add(1);
        lane.deadline = deadline;
        let link = lane.link;
        let serial = lane.serial;
        let asking = std::mem::take(&mut lane.asking);
        let name = Bytes::numbered(&self.prefix, lane.key);
        let words: Command = if lane.is_write {
            let value = history::value(lane.version, self.spec.value_size as usize);
            let set = Command::from([Bytes::from(b"SET"), name, value]);
            match self.spec.declared_write_size() {
                Some(bytes) => set.inflated(bytes),
                None => set,
            }
        } else {
            [Bytes::from(b"GET"), name].into()
        };
        if asking {
            self.links.send_words(cx, link, &["ASKING"], Expected::Nothing);
        }
        self.links.send(cx, link, Message::Request(words), Expected::Command { lane: id, serial });
        self.schedule_expiry(cx, deadline);
    }
}
