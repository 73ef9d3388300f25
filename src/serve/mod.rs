//! L6: real clients. The nodes of a simulated deployment listen on real sockets, and a control port
//! accepts commands that inject faults and set the clock.
//!
//! Socket input is injected at a simulation time when no other event is scheduled, and is recorded
//! so that a session can be saved as a scenario. Everything runs on one thread, in one
//! event loop.
//!
//! With `programs`, each node is a process on this machine, and nodes can join and leave.
//! `universe` lets these processes find the deployment, and `disk` maps their folders to simulated
//! disks.

mod addresses;
mod client;
mod clock;
mod connection;
mod control;
mod conversation;
mod deprecated;
mod disk;
mod failover;
mod listener;
mod maintenance;
mod notes;
mod outage;
mod output;
mod pacing;
pub mod programs;
mod record;
pub mod universe;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{io, sync::Arc};

use mio::{Events, Interest, Poll, Token};

use self::addresses::{check_addresses, open_listeners};
pub(crate) use self::clock::Speed;
use self::connection::{Connection, Deferred, READ_SIZE};
use self::listener::{Listener, Reachability};
use self::maintenance::{Maintenance, Notifications};
use self::notes::overflow_note;
use self::outage::OutageSkipper;
pub(crate) use self::output::MAX_UNSENT;
use self::record::{OUTSIDE, Record};
pub use self::{client::send_command, clock::Pace, record::MAX_RECORD};
use self::{clock::Clock, control::PendingStep, programs::Programs};
use crate::base::{Dur, Error, Id as _, Lang, SimTime, error, text};
use crate::params::{Config, OutputLimit};
use crate::redis::tools::clients::session::{ClientAction, Received};
use crate::redis::{access::NOAUTH, server::command, tools::clients::ClientSpec};
use crate::resp::Value;
use crate::scenario::{Scenario, Source};
use crate::trace::{HostId, Level};
use crate::world::plan::{ClientPlan, Place, Plan};
use crate::world::{World, host::Power, probe::view::Process};
#[doc(hidden)]
pub use deprecated::*;

/// How far simulated time may run ahead of real time, so that replies are not held up by the clock.
const MAX_LEAD: Dur = Dur::ms(1);
/// How often to check for signals and stopped processes.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// No script runs `kill` in less time.
const MIN_SIGNAL: Duration = Duration::from_micros(500);
/// Maximum number of open connections. Any beyond this are closed immediately.
pub const MAX_CONNECTIONS: usize = 10_000;
/// Once the trace exceeds this many events, only [`Level::Headline`] events are recorded.
const MAX_DETAILED_EVENTS: usize = 500_000;
/// Maximum number of distinct unknown commands to count.
const MAX_UNKNOWN_COMMANDS: usize = 1000;

#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub seed: u64,
    pub pace: Pace,
    /// The control port. Zero picks a free port.
    pub control: u16,
}

#[derive(Debug, Default)]
pub struct Summary {
    /// Connections to nodes. Those to the control port do not count.
    pub connections: u64,
    pub requests: u64,
    /// Request counts for commands that are not simulated, keyed by command name.
    pub unknown: BTreeMap<String, u64>,
}

/// A simulated deployment with its sockets.
pub struct Server {
    world: World,
    formed_at: SimTime,
    /// The simulated client that represents all real clients.
    outside: HostId,
    clock: Clock,
    /// Set while the speed is `auto`.
    outage_skipper: Option<OutageSkipper>,
    poll: Poll,
    /// One listener per node, followed by one for the control port.
    listeners: Vec<Listener>,
    connections: BTreeMap<u32, Connection>,
    /// Connections with something to read or to send in this round.
    pending: BTreeSet<u32>,
    waiting: BTreeSet<u32>,
    /// Connections with replies that their sockets have not accepted yet.
    backlogged: BTreeSet<u32>,
    /// The id to assign to the next connection.
    next_connection: u32,
    buffer: Vec<u8>,
    /// Input from the connections that has not been passed to the simulation yet.
    inputs: Vec<(u32, ClientAction)>,
    /// `step` and `wait-for-failover` commands that are still in progress.
    steps: Vec<PendingStep>,
    /// The replicas at the last fault or `wait-for-failover`. Only their promotions are awaited.
    former_replicas: Vec<HostId>,
    /// Time of the last input.
    last_input_at: Instant,
    /// Length of the trace when the listeners were last updated.
    events_at_listener_update: usize,
    record: Record,
    source: Source,
    seed: u64,
    summary: Summary,
    /// The `redis-server` and `redis-sentinel` processes attached as nodes. `None` if this
    /// deployment does not accept any.
    programs: Option<Programs>,
    /// Set if clients can turn on maintenance notifications with CLIENT MAINT_NOTIFICATIONS.
    maintenance: Option<Maintenance>,
    /// The notes that have been shown.
    notes: BTreeSet<String>,
    show_note: fn(&str),
    /// The language of the notes. Replies and logs are always English.
    lang: Lang,
}

impl Server {
    /// Forms the deployment and opens its sockets.
    ///
    /// # Errors
    /// Fails if the deployment does not form or an address is unavailable.
    pub fn open(scenario: &Scenario, source: Source, options: Options) -> Result<Server, String> {
        Ok(Self::try_open(scenario, source, options)?)
    }

    pub(crate) fn try_open(
        scenario: &Scenario,
        source: Source,
        options: Options,
    ) -> Result<Server, Error> {
        check_addresses(&scenario.plan)?;
        Server::of(scenario.plan.as_ref().clone(), source, options)
    }

    fn of(plan: Plan, source: Source, options: Options) -> Result<Server, Error> {
        let plan = with_outside(plan);
        let mut world = World::new(Arc::new(plan), options.seed, Level::Notice);
        let outside = HostId::new(world.plan.nodes.len() + world.plan.clients.len() - 1);
        if !world.run_until_formed() {
            if let Some(why) = world.first_mishap() {
                return Err(error!("the deployment does not form: {why}", "部署无法组建：{why}"));
            }
            return Err(error!("the deployment does not form", "部署无法组建").with_help(text!(
                "`slotscope run` with the same scenario shows why",
                "用 `slotscope run` 运行同一个场景，可以看到原因"
            )));
        }
        if let Some(outside) = world.outside(outside) {
            outside.start_collecting();
        }
        let poll =
            Poll::new().map_err(|e| error!("cannot poll sockets: {e}", "无法轮询套接字：{e}"))?;
        let listeners = open_listeners(&world.plan, options.control, poll.registry())?;
        let now = world.now();
        Ok(Server {
            formed_at: world.formed_at.unwrap_or_default(),
            outside,
            clock: Clock::new(options.pace, now),
            outage_skipper: None,
            poll,
            listeners,
            connections: BTreeMap::new(),
            pending: BTreeSet::new(),
            waiting: BTreeSet::new(),
            backlogged: BTreeSet::new(),
            buffer: vec![0; READ_SIZE],
            next_connection: 1,
            inputs: Vec::new(),
            steps: Vec::new(),
            former_replicas: failover::replicas(&world),
            last_input_at: Instant::now(),
            events_at_listener_update: 0,
            record: Record::new(&world.plan.clients[world.plan.clients.len() - 1].name),
            source,
            seed: options.seed,
            summary: Summary::default(),
            programs: None,
            maintenance: None,
            notes: BTreeSet::new(),
            show_note: |_| {},
            lang: Lang::current(),
            world,
        })
    }

    pub fn plan(&self) -> &Plan {
        &self.world.plan
    }

    pub(crate) fn world(&self) -> &World {
        &self.world
    }

    /// Returns whether the nodes are programs that join and leave.
    pub(crate) fn has_programs(&self) -> bool {
        self.programs.is_some()
    }

    pub fn control(&self) -> u16 {
        self.listeners.last().map_or(0, |listener| listener.address().port())
    }

    pub(crate) fn set_speed(&mut self, speed: Speed) {
        self.clock.restart(Some(speed.pace()), self.world.now());
        self.outage_skipper = (speed == Speed::Auto).then(OutageSkipper::default);
    }

    /// Serves clients until `stop` is set or, with `while_used`, until no program has used the
    /// deployment for a while.
    ///
    /// # Errors
    /// Fails if the sockets cannot be polled.
    pub fn run(self, stop: &AtomicBool) -> Result<Summary, String> {
        let lang = self.lang;
        let ended = self.run_watched(stop, |_| {});
        let (summary, _) = ended.map_err(|error| lang.scope(|| error.to_string()))?;
        Ok(summary)
    }

    /// Like [`Server::run`], and calls `watch` after each round. Also returns the last world.
    pub(crate) fn run_watched(
        mut self,
        stop: &AtomicBool,
        mut watch: impl FnMut(&World),
    ) -> Result<(Summary, World), Error> {
        let mut events = Events::with_capacity(1024);
        while !stop.load(Ordering::Relaxed) && !self.is_unused() {
            Lang::En.scope(|| self.run_iteration(&mut events))?;
            watch(&self.world);
        }
        Ok((self.summary, self.world))
    }

    /// Runs one event loop iteration. Waits for socket activity or the next simulated event, then
    /// processes input and sends replies.
    fn run_iteration(&mut self, events: &mut Events) -> Result<(), Error> {
        let timeout = self.poll_timeout();
        match self.poll.poll(events, Some(timeout)) {
            Err(e) if e.kind() != io::ErrorKind::Interrupted => {
                return Err(error!("sockets: {e}", "套接字：{e}").caused_by(e));
            }
            _ => {}
        }
        let mut ready = Vec::new();
        for event in &*events {
            let Some(number) = event.token().0.checked_sub(self.listeners.len()) else {
                self.accept(event.token().0);
                continue;
            };
            let number = number as u32;
            if let Some(connection) = self.connections.get_mut(&number) {
                if event.is_readable() {
                    connection.mark_readable();
                }
                self.pending.insert(number);
                ready.push(number);
            }
        }
        self.read(&ready);
        if !self.inputs.is_empty() {
            self.deliver_inputs();
        }
        self.advance();
        self.collect_replies();
        self.sync_programs();
        self.carry_out_maintenance();
        // By the time a client sees the reply to `kill n1`, n1's port must already be closed.
        self.update_listeners();
        self.send_replies();
        Ok(())
    }

    /// Returns whether the network separates a node from the real clients.
    fn is_cut_off(&self, host: HostId) -> bool {
        self.world.net.is_cut(self.outside, host) || self.world.net.is_cut(host, self.outside)
    }

    // ---- input ----------------------------------------------------------------------------------

    fn accept(&mut self, listener: usize) {
        let is_control_port = listener + 1 >= self.listeners.len();
        let node = if is_control_port { None } else { Some(listener) };
        let notifications = if self.maintenance.is_some() {
            Notifications::Off
        } else {
            Notifications::Unavailable
        };
        while let Some(mut stream) = self.listeners[listener].accept() {
            let number = self.next_connection;
            let token = Token(self.listeners.len() + number as usize);
            let wants = Interest::READABLE | Interest::WRITABLE;
            if self.connections.len() >= MAX_CONNECTIONS
                || self.poll.registry().register(&mut stream, token, wants).is_err()
            {
                continue;
            }
            self.next_connection += 1;
            let is_ipv6 = stream.peer_addr().is_ok_and(|peer| peer.is_ipv6());
            let connection = Connection::new(stream, node, notifications);
            self.connections.insert(number, connection);
            self.pending.insert(number);
            if let Some(node) = node {
                self.summary.connections += 1;
                let addr = self.world.plan.nodes[node].addr();
                self.inputs.push((number, ClientAction::Open(addr)));
                if is_ipv6 && let Some(outside) = self.world.outside(self.outside) {
                    outside.mark_ipv6(number);
                }
            }
        }
    }

    /// Reads once from each connection that has input. Like Redis, starts with the `ready`
    /// connections, in the order that the kernel reported them.
    fn read(&mut self, ready: &[u32]) {
        let mut others = self.pending.clone();
        for number in ready {
            if others.remove(number) {
                self.read_from(*number);
            }
        }
        for number in others {
            self.read_from(number);
        }
    }

    fn read_from(&mut self, number: u32) {
        let Some(connection) = self.connections.get_mut(&number) else { return };
        if !connection.read(&mut self.buffer) {
            self.disconnect(number);
            return;
        }
        let node = connection.node;
        let by_sentinel = node.is_some_and(|node| self.world.plan.nodes[node].sentinel.is_some());
        let requests: Vec<_> = std::iter::from_fn(|| connection.next_request()).collect();
        for words in requests {
            self.summary.requests += 1;
            if !by_sentinel && !self.world.is_real() && command::lookup(&words[0]).is_none() {
                count_command(&mut self.summary.unknown, &words[0]);
            }
            self.note_ignored(node, &words);
            let request = words.into_iter().map(Into::into).collect();
            self.inputs.push((number, ClientAction::Send(request)));
        }
    }

    /// Removes a closed connection. If it was connected to a node, also closes it in the
    /// simulation.
    fn disconnect(&mut self, number: u32) {
        let connection = self.connections.remove(&number);
        self.pending.remove(&number);
        self.waiting.remove(&number);
        self.backlogged.remove(&number);
        self.steps.retain(|step| step.connection != number);
        self.program_disconnected(number);
        if connection.is_some_and(|connection| connection.node.is_some()) {
            self.inputs.push((number, ClientAction::Close));
        }
    }

    /// Advances the simulation to just before the next time at which input can be injected, and
    /// returns that time.
    fn next_input_time(&mut self) -> SimTime {
        let due = self.clock.target_time(self.world.now());
        self.world.next_free_time(due)
    }

    /// Delivers in-flight loopback traffic between nodes. A real kernel delivers it during the
    /// write call, so a client that writes to a master and then reads from a replica cannot
    /// overtake it. Slow links keep their delay.
    fn await_loopback(&mut self) {
        let limit = self.clock.target_time(self.world.now()) + MAX_LEAD;
        let links = self.world.net.conns.iter().filter(|conn| !conn.is_bus() && !conn.is_real());
        let last = links.flat_map(|conn| conn.last_arrival).filter(|&at| at <= limit).max();
        if let Some(last) = last
            && self.world.net.model.wakes
            && last > self.world.now()
        {
            self.world.run_until(last);
        }
    }

    /// Injects the clients' input, then runs the simulation briefly so that the nodes can reply.
    fn deliver_inputs(&mut self) {
        // A script that has paused between two requests may have sent a signal meanwhile.
        if self.last_input_at.elapsed() >= MIN_SIGNAL {
            self.notice_stopped_programs();
        }
        self.last_input_at = Instant::now();
        let inputs = std::mem::take(&mut self.inputs);
        self.check_files(&inputs);
        self.await_loopback();
        let at = self.next_input_time();
        // Don't record sessions with attached programs, because they cannot be saved.
        if self.programs.is_none() {
            self.record.add(at.since(self.formed_at), &inputs);
        }
        let asked = inputs.iter().filter(|(_, what)| matches!(what, ClientAction::Send(_))).count();
        self.world.schedule_input(self.outside, at, inputs);
        if asked > 0 {
            self.world.run_until_output(self.outside, asked, at + MAX_LEAD);
            if self.clock.pace() == Pace::Thousandths(0) && self.world.net.model.wakes {
                self.finish_transfers();
            }
        }
    }

    /// Runs the simulation until the requests and replies on loopback links have arrived. With a
    /// stopped clock, a client would otherwise wait for them forever. Slow links keep their delay.
    fn finish_transfers(&mut self) {
        let mut last = self.world.now();
        // A request travels, waits for its node, and its reply travels. The bound is for nodes that
        // never stop sending.
        for _ in 0..8 {
            self.world.run_until(last);
            let world = &self.world;
            for conn in world.net.conns.iter().filter(|conn| conn.is_real()) {
                let [client, node] = conn.hosts;
                if world.net.slow.contains_key(&(client, node)) {
                    continue;
                }
                last = last.max(conn.last_arrival[0]).max(conn.last_arrival[1]);
                if world.process(node) == Process::Up && !world.hosts[node].inbox.is_empty() {
                    last = last.max(world.hosts[node].busy_until);
                }
            }
            if last == world.now() {
                return;
            }
        }
    }

    // ---- output ---------------------------------------------------------------------------------

    /// Queues replies from the simulation, and runs deferred control commands once all earlier
    /// requests have been answered.
    fn collect_replies(&mut self) {
        for (number, what) in self.world.take_output(self.outside) {
            let Some(connection) = self.connections.get_mut(&number) else { continue };
            match what {
                Received::Message(message) => connection.receive(message),
                Received::Closed => connection.close_after_flush(),
            }
            self.pending.insert(number);
        }
        let asking: Vec<u32> = self.pending.iter().copied().collect();
        for number in asking {
            self.run_deferred(number);
        }
    }

    /// Writes the queued replies to the sockets.
    fn send_replies(&mut self) {
        // A limit can also be reached without new replies, as time passes or after CONFIG SET.
        let with_output: Vec<u32> = self.pending.union(&self.backlogged).copied().collect();
        for number in with_output {
            self.enforce_output_limit(number);
        }
        for number in std::mem::take(&mut self.pending) {
            let Some(connection) = self.connections.get_mut(&number) else { continue };
            if !connection.flush() {
                self.disconnect(number);
                continue;
            }
            if connection.has_input() {
                self.pending.insert(number);
            }
            if connection.output.is_empty() {
                self.backlogged.remove(&number);
            } else {
                self.backlogged.insert(number);
            }
            if connection.conversation.is_waiting() {
                self.waiting.insert(number);
            } else {
                self.waiting.remove(&number);
            }
        }
    }

    /// Closes the connection if too many of its replies are unsent. A client in MONITOR mode
    /// belongs to the class `normal`.
    ///
    /// redis: networking.c closeClientOnOutputBufferLimitReached, getClientType @7.0.15
    fn enforce_output_limit(&mut self, number: u32) {
        let Some(connection) = self.connections.get_mut(&number) else { return };
        let node = connection.node;
        let limits = node.map(|node| conf_of(&self.world, node).client_output_buffer_limit);
        let (class, limit) = match limits {
            Some(limits) if connection.conversation.is_subscriber() => ("pubsub", limits.pubsub),
            Some(limits) => ("normal", limits.normal),
            None => ("normal", OutputLimit { hard_bytes: 0, soft_bytes: 0, soft_seconds: 0 }),
        };
        let now = self.world.now().0 / 1_000_000;
        let Some(overflow) = connection.output.overflow(limit, now) else { return };
        self.disconnect(number);
        self.note(node, || Some(overflow_note(overflow, class)));
    }

    /// Runs a deferred control command once all earlier requests have been answered.
    fn run_deferred(&mut self, number: u32) {
        let Some(connection) = self.connections.get_mut(&number) else { return };
        if connection.conversation.has_unanswered() {
            return;
        }
        let node = connection.node;
        match connection.deferred.take() {
            Some(Deferred::ProtocolError(error)) => {
                connection.send(&error.reply());
                connection.close_after_flush();
            }
            Some(Deferred::Sync) => {
                let why = "ERR the simulator does not support SYNC and PSYNC from real programs";
                connection.send(&Value::error(why));
            }
            Some(Deferred::Command(words)) => {
                let answer = match node {
                    Some(node) if !self.is_authorised(number, node) => Some(Value::error(NOAUTH)),
                    _ => self.control_command(number, node, &words),
                };
                if let Some(answer) = answer
                    && let Some(connection) = self.connections.get_mut(&number)
                {
                    connection.send(&answer);
                }
            }
            None => {}
        }
    }

    /// Returns whether the connection may send control commands through the node's port. If the
    /// node has a password, the client must have authenticated.
    fn is_authorised(&mut self, connection: u32, node: usize) -> bool {
        let conn = self.world.outside(self.outside).and_then(|outside| outside.conn(connection));
        let server = self.world.server(HostId::new(node));
        let conf = server.map_or(&self.world.plan.nodes[node].conf, |server| &server.conf);
        let client = server.zip(conn).and_then(|(server, conn)| server.client(conn));
        let has_authenticated = if self.world.is_real() {
            self.connections.get(&connection).is_some_and(|c| c.conversation.has_authenticated)
        } else {
            client.is_some_and(|client| client.authenticated)
        };
        conf.requirepass.is_empty() || has_authenticated
    }

    /// Makes the next update of the listeners take place even without new events.
    fn invalidate_listeners(&mut self) {
        self.events_at_listener_update = 0;
    }

    /// Opens or closes node ports to reflect nodes that have started, stopped or been cut off from
    /// the network.
    fn update_listeners(&mut self) {
        if self.world.trace.events.len() == self.events_at_listener_update {
            return;
        }
        self.events_at_listener_update = self.world.trace.events.len();
        if self.events_at_listener_update > MAX_DETAILED_EVENTS {
            self.world.trace.level = Level::Headline;
        }
        for i in 0..self.world.plan.nodes.len().min(self.listeners.len()) {
            let host = HostId::new(i);
            let state = match self.world.hosts[host].power {
                Power::Off => Reachability::Silent,
                _ if self.is_cut_off(host) => Reachability::Silent,
                Power::Up => Reachability::Accepts,
                Power::Stopped | Power::Starting => Reachability::Refuses,
            };
            if self.listeners[i].set_reachability(state, self.poll.registry()).is_err() {
                // The port is in use by another program. Retry in the next round.
                self.invalidate_listeners();
            }
        }
    }
}

/// Returns the current configuration of a node, or its initial one if the node is down.
fn conf_of(world: &World, node: usize) -> &Config {
    let host = HostId::new(node);
    match (world.server(host), world.sentinel(host)) {
        (Some(server), _) => &server.conf,
        (_, Some(sentinel)) => &sentinel.conf,
        _ => &world.plan.nodes[node].conf,
    }
}

/// Adds the client that represents all real clients. It gets a unique name, because a saved session
/// already contains such a client.
fn with_outside(mut plan: Plan) -> Plan {
    let ip = plan.nodes.first().map_or(Ipv4Addr::LOCALHOST, |n| n.ip);
    let spec = ClientSpec::Outside(Arc::default());
    let names = (2..).map(|i| format!("{OUTSIDE}-{i}"));
    let is_free = |name: &String| {
        !plan.clients.iter().any(|c| c.name == *name)
            && !plan.nodes.iter().any(|n| n.is_called(name))
    };
    let name = std::iter::once(OUTSIDE.to_string()).chain(names).find(is_free).unwrap_or_default();
    plan.clients.push(ClientPlan { name, ip, place: Place::default(), spec });
    plan
}

fn count_command(names: &mut BTreeMap<String, u64>, name: &[u8]) {
    let name = String::from_utf8_lossy(&name[..name.len().min(64)]).to_uppercase();
    if names.len() < MAX_UNKNOWN_COMMANDS || names.contains_key(&name) {
        *names.entry(name).or_default() += 1;
    }
}

fn text(words: &str) -> Value {
    Value::bulk(words)
}
