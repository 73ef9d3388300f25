//! An application with a client library. Outside a cluster, its slot map has a single shard.
//!
//! Each in-flight command occupies a `Lane`. The command is routed to a node using the slot map,
//! waits for a connection, is sent, and then either gets a reply or fails. [`LibraryRules`] decide
//! whether to retry.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::discovery::Discovery;
use super::history::{self, History, LONG_WAIT, Outages, Setback, Struggle};
use super::library::{Backoff, LibraryRules, OnBusy, OnFailure, OnMoved};
use super::links::{Expected, LinkId, Links};
use super::lookup::Lookup;
use super::topology::{NO_INDEX, Node, Topology};
use super::workload::{Chooser, Keys, Load};
use super::{Outcome, SEND, redirect_target};
use crate::base::{Bytes, Dur, NodeTime, Rng};
use crate::redis::request::{Command, request};
use crate::redis::{Addr, Cx, Message, Timer};
use crate::resp::Value;
use crate::slot::key_slot;
use crate::trace::{Fact, Level, client_error};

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
}

impl AppSpec {
    /// Returns the length in bytes that each write has on the wire, if `throughput` decides that.
    pub(crate) fn declared_write_size(&self) -> Option<u64> {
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

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Activity {
    #[default]
    Free,
    /// Think time between two of a worker's commands.
    Thinking,
    /// Pausing before a retry.
    Sleeping,
    NeedsMap,
    /// Waiting for a connection to open.
    Connecting,
    Sent,
    /// The write succeeded, and WAIT was sent.
    WaitSent,
}

/// The state of one in-flight command.
#[derive(Clone, Debug, Default)]
pub(super) struct Lane {
    pub stage: Activity,
    /// Incremented with each attempt. Replies to earlier attempts are ignored.
    pub serial: u32,
    key: u32,
    /// For a write, its sequence number. For a read, the sequence number of the key's last
    /// acknowledged write when the read began.
    version: u32,
    is_write: bool,
    slot: u16,
    /// The target node for the current or next attempt.
    pub node: Node,
    pub link: LinkId,
    pub deadline: NodeTime,
    asking: bool,
    retries: u32,
    redirections: u32,
    /// Number of consecutive failures.
    pub failures: u32,
    /// Whether an earlier attempt got no reply. In that case, the command may already have been
    /// executed.
    pub maybe_executed: bool,
    began: NodeTime,
}

/// Minimum interval between searches for the master while the known one replies READONLY.
const DEMOTED_REFRESH: Dur = Dur::ms(100);

/// A deadline that never expires.
pub(super) const NEVER: NodeTime = NodeTime(u64::MAX);

impl Lane {
    fn idle() -> Lane {
        Lane { node: NO_INDEX, deadline: NEVER, ..Lane::default() }
    }

    /// Returns what has held up a command that ends now.
    fn setback(&self, ok: bool, now: NodeTime) -> Option<Setback> {
        if !ok && self.stage == Activity::WaitSent {
            Some(Setback::Unconfirmed)
        } else if now.since(self.began) >= LONG_WAIT {
            Some(Setback::Waited)
        } else {
            (!ok).then_some(Setback::Failed)
        }
    }

    fn is_in_flight(&self) -> bool {
        !matches!(self.stage, Activity::Free | Activity::Thinking)
    }

    /// Returns whether the command is waiting for `link` to connect.
    pub fn waits_for(&self, link: LinkId) -> bool {
        self.stage == Activity::Connecting && self.link == link
    }

    /// Returns whether the command is waiting for a connection or for a reply.
    pub fn can_time_out(&self) -> bool {
        matches!(self.stage, Activity::Connecting | Activity::Sent | Activity::WaitSent)
    }
}

/// What to do when a pause ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wake {
    Lane(u32),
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
    /// Indices of the commands waiting for the slot map.
    pub waiting: Vec<u32>,
}

/// Why a command got no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    Refused,
    Closed,
    Timeout,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TemporaryError {
    ClusterDown,
    /// TRYAGAIN or LOADING.
    TryAgain,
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
    /// Grows to the largest number of commands that were in flight at once.
    pub(super) lanes: Vec<Lane>,
    free_lanes: Vec<u32>,
    pub(super) wakes: BTreeSet<(NodeTime, Wake)>,
    pub(super) wake_at: NodeTime,
    pub(super) expiry_at: NodeTime,
    pub(super) refresh: Option<Refresh>,
    pub(super) refreshed_at: NodeTime,
    /// When the map was last requested in the background.
    pub(super) background_refresh_at: Option<NodeTime>,
    /// When the client last looked for a replica to read from.
    pub(super) replica_search_at: NodeTime,
    /// The node of the latest command that got no reply.
    pub(super) last_failed: Node,
    moved_since_refresh: u32,
    next_due: NodeTime,
    chooser: Chooser,
    /// The start of the names of all keys.
    prefix: Bytes,
    /// The first slot map that arrived. Outages are measured for each of its shards.
    pub(super) first_map: Option<Arc<Topology>>,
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
            lanes: Vec::new(),
            free_lanes: Vec::new(),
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
            first_map: None,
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

    /// Returns the longest time in which the client tried in vain to write to a shard.
    pub(crate) fn longest_struggle(&self, now: NodeTime) -> Option<Struggle> {
        let writes = self.lanes.iter().filter(|lane| lane.is_write && lane.is_in_flight());
        let waiting = writes.filter(|lane| now.since(lane.began) >= LONG_WAIT);
        let waiting = waiting.map(|lane| (self.outage_group(lane.slot), lane.began));
        self.history.outages.longest_struggle(waiting, now)
    }

    fn outage_group(&self, slot: u16) -> u16 {
        self.first_map.as_ref().map_or(Outages::INITIAL_GROUP, |map| map.outage_group(slot))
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

    /// Returns a free lane, unless the maximum number of commands is in flight.
    fn take_free_lane(&mut self) -> Option<u32> {
        let count = self.lanes.len() as u32;
        if self.free_lanes.is_empty() && count < self.spec.load.max_in_flight().max(1) {
            self.lanes.push(Lane::idle());
            return Some(count);
        }
        self.free_lanes.pop()
    }

    /// Requests the slot map and starts the workload.
    pub fn begin(&mut self, cx: &mut Cx<'_>) {
        self.start_refresh(cx, None);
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

    fn start_command(&mut self, cx: &mut Cx<'_>, at: u32) {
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
                self.release_lane(cx, at, true);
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
            self.history.counts.reads += 1;
            self.history.register(key).acked
        };
        let serial = self.lanes[at as usize].serial;
        self.lanes[at as usize] =
            Lane { serial, key, version, is_write: write, slot, began: cx.now, ..Lane::idle() };
        self.refresh_if_old(cx);
        self.route(cx, at);
    }

    /// Ends the command in this lane. If the lane belongs to a worker, its next command starts
    /// after a pause.
    fn release_lane(&mut self, cx: &mut Cx<'_>, at: u32, failed: bool) {
        // Bump the serial number, so that late replies to this command are ignored.
        let lane = &mut self.lanes[at as usize];
        lane.stage = Activity::Free;
        lane.serial = lane.serial.wrapping_add(1);
        match self.spec.load {
            Load::Closed { think, .. } if self.running => {
                // The pause keeps a worker from spinning if its commands fail immediately.
                let pause = if failed { think.max(Dur::ms(1)) } else { think };
                if pause == Dur::ZERO {
                    self.start_command(cx, at);
                    return;
                }
                self.lanes[at as usize].stage = Activity::Thinking;
                self.schedule_wake(cx, pause, Wake::Lane(at));
            }
            _ => self.free_lanes.push(at),
        }
    }

    /// Starts a worker's next command after a pause, or frees the worker if the client has stopped.
    pub(super) fn resume_worker(&mut self, cx: &mut Cx<'_>, at: u32) {
        self.lanes[at as usize].stage = Activity::Free;
        if self.running { self.start_command(cx, at) } else { self.free_lanes.push(at) }
    }

    // ---- routing --------------------------------------------------------------------------------

    /// Routes the command, after requesting the slot map if that is necessary.
    pub(super) fn route(&mut self, cx: &mut Cx<'_>, at: u32) {
        if self.needs_lookup() {
            self.reroute_with_new_map(cx, at);
        } else if self.topology.is_known() {
            self.route_by_map(cx, at);
        } else {
            self.await_map(cx, at, None);
        }
    }

    /// Routes the command using the slot map: to the slot's master, or to a replica if the client
    /// reads from replicas.
    pub(super) fn route_by_map(&mut self, cx: &mut Cx<'_>, at: u32) {
        let lane = &self.lanes[at as usize];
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
        self.send_to(cx, at, node);
    }

    pub(super) fn send_to(&mut self, cx: &mut Cx<'_>, at: u32, node: Node) {
        self.lanes[at as usize].node = node;
        let link = self.link_to(cx, node);
        self.lanes[at as usize].link = link;
        if self.links.is_up(link) {
            self.transmit(cx, at);
        } else {
            let rules = &self.spec.rules;
            let timeout = if self.waits_for_reconnect() && self.links.get(link).shared {
                if rules.timeout_closes_shared { None } else { rules.timeout }
            } else {
                rules.connect_timeout
            };
            let deadline = timeout.map_or(NEVER, |t| cx.now + t);
            let lane = &mut self.lanes[at as usize];
            lane.stage = Activity::Connecting;
            lane.deadline = deadline;
            self.links.add_waiter(link, at);
            self.schedule_expiry(cx, deadline);
        }
    }

    /// Returns whether commands wait while a lost connection is reopened.
    pub(super) fn waits_for_reconnect(&self) -> bool {
        matches!(self.spec.rules.on_failure, OnFailure::Reconnect { .. })
    }

    /// Sends the command over its connection, which must already be open.
    pub(super) fn transmit(&mut self, cx: &mut Cx<'_>, at: u32) {
        let deadline = self.spec.rules.timeout.map_or(NEVER, |t| cx.now + t);
        let lane = &mut self.lanes[at as usize];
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
        self.links.send(cx, link, Message::Request(words), Expected::Command { lane: at, serial });
        self.schedule_expiry(cx, deadline);
    }

    // ---- answers --------------------------------------------------------------------------------

    /// Handles the reply to a command.
    pub(super) fn handle_command_reply(&mut self, cx: &mut Cx<'_>, at: u32, reply: &Value) {
        let lane = &self.lanes[at as usize];
        let link = lane.link;
        if lane.stage == Activity::WaitSent {
            let enough = self
                .spec
                .wait
                .is_some_and(|(n, _)| reply.as_int().is_some_and(|got| got >= i64::from(n)));
            self.links.release(link);
            let outcome = if enough { Outcome::Acked } else { Outcome::Unknown };
            self.finish_command(cx, at, outcome, client_error::TOO_FEW_REPLICAS);
            return;
        }
        if !reply.is_error() {
            if lane.is_write
                && let Some((replicas, time)) = self.spec.wait
            {
                self.send_wait(cx, at, replicas, time);
                return;
            }
            self.links.release(link);
            if !lane.is_write {
                let seen = reply.as_bytes().map_or(0, history::version);
                if seen < lane.version {
                    self.history.record_stale_read(lane.key, seen, lane.began);
                }
            }
            self.finish_command(cx, at, Outcome::Acked, "");
            return;
        }
        self.links.release(link);
        self.handle_error(cx, at, reply.as_str().unwrap_or(""));
    }

    fn send_wait(&mut self, cx: &mut Cx<'_>, at: u32, replicas: u32, time: Dur) {
        let lane = &mut self.lanes[at as usize];
        lane.stage = Activity::WaitSent;
        lane.deadline = self.spec.rules.timeout.map_or(NEVER, |t| cx.now + t + time);
        let Lane { link, serial, deadline, .. } = *lane;
        let words = request(&["WAIT", &replicas.to_string(), &time.as_ms().to_string()]);
        self.links.send(cx, link, Message::Request(words), Expected::Command { lane: at, serial });
        self.schedule_expiry(cx, deadline);
    }

    fn handle_error(&mut self, cx: &mut Cx<'_>, at: u32, text: &str) {
        match text.split(' ').next().unwrap_or("") {
            moved @ ("MOVED" | "ASK") => self.handle_redirect(cx, at, moved == "ASK", text),
            "CLUSTERDOWN" => self.handle_temporary_error(cx, at, TemporaryError::ClusterDown, text),
            "TRYAGAIN" | "LOADING" => {
                self.handle_temporary_error(cx, at, TemporaryError::TryAgain, text)
            }
            // The master has become a replica.
            "READONLY" if self.discovery != Discovery::Cluster => {
                if let Some(rules) = self.sentinel_rules() {
                    self.handle_read_only(cx, at, rules.on_read_only, text);
                    return;
                }
                self.refresh_in_background(cx, DEMOTED_REFRESH);
                self.finish_command(cx, at, Outcome::Refused, text);
            }
            _ => self.finish_command(cx, at, Outcome::Refused, text),
        }
    }

    fn handle_redirect(&mut self, cx: &mut Cx<'_>, at: u32, ask: bool, text: &str) {
        let rules = self.spec.rules;
        let from = self.lanes[at as usize].node;
        let lane = &mut self.lanes[at as usize];
        lane.failures = 0;
        self.history.counts.redirections += 1;
        let spent = lane.redirections + if rules.shares_retry_budget { lane.retries } else { 0 };
        let addr = match redirect_target(text) {
            Some(addr) if spent < rules.redirections => addr,
            _ => {
                self.finish_command(cx, at, Outcome::Refused, text);
                return;
            }
        };
        lane.redirections += 1;
        lane.asking = ask;
        let slot = lane.slot;
        let node = self.topology.add_node(addr);
        self.last_redirect = Some(Redirect { at: cx.now, from, to: node, is_ask: ask });
        match rules.on_moved {
            OnMoved::Follow { refresh_after: Some(interval) } => {
                self.refresh_in_background(cx, interval)
            }
            OnMoved::Patch { refresh_every } if !ask => {
                self.moved_since_refresh += 1;
                if self.moved_since_refresh >= refresh_every {
                    self.moved_since_refresh = 0;
                    self.reroute_with_new_map(cx, at);
                    return;
                }
                self.topology.apply_moved(slot, node);
            }
            OnMoved::Refresh if !ask => {
                // Use the node named by MOVED, even if the new slot map disagrees.
                self.lanes[at as usize].node = node;
                self.await_map(cx, at, Some(from));
                return;
            }
            _ => {}
        }
        self.send_to(cx, at, node);
    }

    /// Handles CLUSTERDOWN, TRYAGAIN and LOADING, which are temporary errors.
    fn handle_temporary_error(
        &mut self,
        cx: &mut Cx<'_>,
        at: u32,
        error: TemporaryError,
        text: &str,
    ) {
        let policy = match error {
            TemporaryError::ClusterDown => self.spec.rules.on_cluster_down,
            TemporaryError::TryAgain => self.spec.rules.on_try_again,
        };
        if !matches!(policy, OnBusy::Pause(_) | OnBusy::Retry) || !self.consume_retry(at) {
            self.finish_command(cx, at, Outcome::Refused, text);
        } else if let OnBusy::Pause(pause) = policy {
            if error == TemporaryError::ClusterDown {
                self.lanes[at as usize].node = NO_INDEX;
            }
            self.sleep(cx, at, pause);
        } else {
            self.lanes[at as usize].failures += 1;
            self.back_off(cx, at);
        }
    }

    // ---- failures -------------------------------------------------------------------------------

    /// Handles a command that got no reply. The caller must already have closed the connection, if
    /// necessary.
    pub(super) fn handle_failure(&mut self, cx: &mut Cx<'_>, at: u32, why: Failure) {
        let rules = self.spec.rules;
        let lane = &mut self.lanes[at as usize];
        lane.serial = lane.serial.wrapping_add(1);
        lane.maybe_executed |= matches!(lane.stage, Activity::Sent | Activity::WaitSent);
        lane.failures += 1;
        lane.deadline = NEVER;
        let node = lane.node;
        self.last_failed = node;
        self.forget_replica(node);
        let text = match why {
            Failure::Refused => client_error::CONNECTION_REFUSED,
            Failure::Closed => client_error::CONNECTION_LOST,
            Failure::Timeout => {
                self.history.counts.timeouts += 1;
                client_error::TIMEOUT
            }
        };
        let retries = match rules.on_failure {
            OnFailure::Fail { refresh_after } => {
                self.refresh_in_background(cx, refresh_after);
                false
            }
            OnFailure::Reconnect { .. } | OnFailure::FailAndReconnect { .. } => false,
            _ => self.consume_retry(at),
        };
        if retries {
            self.retry_after_failure(cx, at);
        } else {
            self.finish_command(cx, at, Outcome::Refused, text);
        }
    }

    fn retry_after_failure(&mut self, cx: &mut Cx<'_>, at: u32) {
        let Lane { failures, node, .. } = self.lanes[at as usize];
        match self.spec.rules.on_failure {
            OnFailure::RefreshAndRetry => {
                self.reroute_with_new_map(cx, at);
            }
            OnFailure::RetryThenRefresh if failures < 2 => self.send_to(cx, at, node),
            OnFailure::RetryThenRefresh => {
                self.lanes[at as usize].failures = 0;
                self.lanes[at as usize].node = NO_INDEX;
                self.back_off(cx, at);
            }
            _ => self.back_off(cx, at),
        }
    }

    /// Consumes one retry. Returns false if none are left.
    pub(super) fn consume_retry(&mut self, at: u32) -> bool {
        let rules = self.spec.rules;
        let lane = &mut self.lanes[at as usize];
        let spent = lane.retries + if rules.shares_retry_budget { lane.redirections } else { 0 };
        if spent >= rules.retries {
            return false;
        }
        lane.retries += 1;
        self.history.counts.retries += 1;
        true
    }

    /// Delays a command's next attempt according to the library's backoff policy.
    pub(super) fn back_off(&mut self, cx: &mut Cx<'_>, at: u32) {
        let lane = &self.lanes[at as usize];
        let pause = match self.spec.rules.backoff {
            Backoff::None => Dur::ZERO,
            Backoff::Exponential { min, max } => {
                let part = self.retry_rng.below64(min.0 << lane.retries.min(20));
                Dur(min.0 + part).min(max)
            }
            Backoff::FullJitter { base, max } => {
                Dur(self.retry_rng.below64(base.0 << lane.retries.min(20))).min(max)
            }
            Backoff::Between { min, max } => min + Dur(self.retry_rng.below64(max.0 - min.0 + 1)),
            Backoff::OfTimeLeft { total } => {
                let left = total.saturating_sub(cx.now.since(lane.began)).as_ms();
                let attempts =
                    u64::from(self.spec.rules.retries.saturating_sub(lane.retries)).max(1);
                Dur::ms(self.retry_rng.below64(left / (attempts * attempts) + 1))
            }
        };
        self.sleep(cx, at, pause);
    }

    fn sleep(&mut self, cx: &mut Cx<'_>, at: u32, pause: Dur) {
        let lane = &mut self.lanes[at as usize];
        lane.stage = Activity::Sleeping;
        lane.deadline = NEVER;
        self.schedule_wake(cx, pause.max(Dur::us(1)), Wake::Lane(at));
    }

    /// Records the final outcome of a command.
    pub(super) fn finish_command(
        &mut self,
        cx: &mut Cx<'_>,
        at: u32,
        outcome: Outcome,
        text: &str,
    ) {
        let lane = &self.lanes[at as usize];
        // If an earlier attempt may have been executed, a refusal leaves the outcome unknown.
        let outcome = if outcome == Outcome::Refused && lane.maybe_executed {
            Outcome::Unknown
        } else {
            outcome
        };
        let ok = outcome == Outcome::Acked;
        if ok {
            self.history.latencies.add(cx.now.since(lane.began));
        }
        if lane.is_write {
            self.record_write(cx, at, outcome, text);
        } else if !ok {
            self.history.counts.reads_failed += 1;
        }
        self.release_lane(cx, at, !ok);
    }

    /// Adds a finished write to the history and the trace.
    fn record_write(&mut self, cx: &mut Cx<'_>, at: u32, outcome: Outcome, text: &str) {
        let lane = &self.lanes[at as usize];
        let Lane { key, version, node, slot, began, .. } = *lane;
        let ok = outcome == Outcome::Acked;
        let setback = lane.setback(ok, cx.now);
        if ok && self.spec.reads > 0 {
            self.history.record_ack_time(key, version, cx.now);
        }
        match outcome {
            Outcome::Acked => {
                self.history.record_ack(key, version, node);
                self.history.record_last_ack(node, cx.now);
            }
            Outcome::Refused => self.history.record_refusal(key, version),
            Outcome::Unknown => self.history.record_unknown(key, version),
        }
        let group = self.outage_group(slot);
        if let Some(setback) = setback {
            self.history.outages.record_setback(group, setback, began, cx.now);
        }
        let has_changed = self.history.outages.record_availability(group, ok, cx.now);
        let by = cx.host;
        if outcome == Outcome::Acked {
            cx.note(Level::Debug, || Fact::WriteAcked { by, key, version, slot });
        } else {
            cx.note(Level::Debug, || Fact::WriteFailed {
                by,
                key,
                version,
                slot,
                error: text.into(),
            });
        }
        if has_changed {
            cx.emit(if ok {
                Fact::WriteAccepted { by, slot }
            } else {
                Fact::WriteRefused { by, slot, error: text.into() }
            });
        }
    }
}
