//! Real clients. The nodes of a simulated deployment listen on real sockets, and a control port
//! accepts commands that inject faults and set the clock.
//!
//! Socket input is injected at a simulation time when no other event is scheduled, and is recorded
//! so that a session can be saved as a scenario. Everything runs on one thread, in one
//! event loop.
//!
//! With `programs`, each node is a process on this machine, and nodes can join and leave.
//! `universe` lets these processes find the deployment, and `disk` maps their folders to simulated
//! disks.

mod actions;
mod addresses;
mod client;
mod clock;
mod connection;
mod control;
mod conversation;
mod disk;
mod failover;
mod help;
mod input;
mod listener;
mod listings;
mod login;
mod maintenance;
mod notes;
mod outage;
mod output;
mod pacing;
pub(crate) mod ports;
#[cfg(unix)]
pub(crate) mod process;
pub mod programs;
mod record;
mod replies;
mod slot_moves;
mod steps;
pub mod universe;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{io, sync::Arc};

use mio::{Events, Poll};

use self::addresses::{check_addresses, open_listeners};
use self::connection::{Connection, READ_SIZE};
use self::listener::{Listener, Reachability};
use self::maintenance::Maintenance;
use self::notes::Notes;
use self::outage::OutageSkipper;
use self::record::{OUTSIDE, Record};
use self::{clock::Clock, programs::Programs, steps::PendingStep};
use engine::base::Address;
use engine::base::{Error, Id as _, Lang, SimTime, error, text};
use engine::redis::tools::clients::ClientSpec;
use engine::redis::tools::clients::session::ClientAction;
use engine::resp::Value;
use engine::trace::{HostId, Level};
use engine::world::plan::{ClientPlan, Place, Plan};
use engine::world::{World, host::Power};
use scenario::{Directives, Scenario, Source, with_outside_client};

pub use self::{client::send_with_password, clock::Speed};
pub use self::{clock::Pace, record::MAX_RECORD};
pub use output::MAX_UNSENT;

/// How often to check for signals and stopped processes.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Maximum number of open connections. Any beyond this are closed immediately.
pub const MAX_CONNECTIONS: usize = 10_000;
/// Once the trace exceeds this many events, only [`Level::Headline`] events are recorded.
const MAX_DETAILED_EVENTS: usize = 500_000;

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

/// The ids of the connections that the event loop has to attend to.
#[derive(Default)]
struct Attention {
    /// Connections with something to read or to send in this round.
    pending: BTreeSet<u32>,
    /// Connections whose clients wait for a reply or a pushed message.
    waiting: BTreeSet<u32>,
    /// Connections with replies that their sockets have not accepted yet.
    backlogged: BTreeSet<u32>,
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
    /// Length of the trace when the listeners were last updated.
    events_at_listener_update: usize,
    connections: BTreeMap<u32, Connection>,
    attention: Attention,
    /// The id to assign to the next connection.
    next_connection: u32,
    read_buffer: Vec<u8>,

    /// Input from the connections that has not been passed to the simulation yet.
    inputs: Vec<(u32, ClientAction)>,
    /// `step` and `wait-for-failover` commands that are still in progress.
    steps: Vec<PendingStep>,
    /// The replicas at the last fault or `wait-for-failover`. Only their promotions are awaited.
    former_replicas: Vec<HostId>,
    /// Time of the last input.
    last_input_at: Instant,

    record: Record,
    source: Source,
    seed: u64,
    summary: Summary,

    /// The `redis-server` and `redis-sentinel` processes attached as nodes. `None` if this
    /// deployment does not accept any.
    programs: Option<Programs>,
    /// Set if clients can turn on maintenance notifications with CLIENT MAINT_NOTIFICATIONS.
    maintenance: Option<Maintenance>,
    notes: Notes,
    /// A password for the control port alone, which the program that started this one has chosen.
    control_key: Option<String>,
    /// The language of the notes. Replies and logs are always English.
    lang: Lang,
}

impl Server {
    /// Forms the deployment and opens its sockets.
    ///
    /// # Errors
    /// Fails if the deployment does not form or an address is unavailable.
    pub fn open(scenario: &Scenario, source: Source, options: Options) -> Result<Server, Error> {
        check_addresses(&scenario.plan)?;
        Server::of(scenario.plan.as_ref().clone(), source, options)
    }

    fn of(plan: Plan, source: Source, options: Options) -> Result<Server, Error> {
        let mut plan = with_outside(plan);
        extend_network_faults(&mut plan, &source);
        let last_client = plan.clients.len() - 1;
        let outside = HostId::new(plan.nodes.len() + last_client);
        let record = Record::new(&plan.clients[last_client].name);
        let mut world = World::new(Arc::new(plan), options.seed, Level::Notice);
        if !world.run_until_formed() {
            return Err(not_formed(&world));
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
            attention: Attention::default(),
            read_buffer: vec![0; READ_SIZE],
            next_connection: 1,
            inputs: Vec::new(),
            steps: Vec::new(),
            former_replicas: failover::replicas(&world),
            last_input_at: Instant::now(),
            events_at_listener_update: 0,
            control_key: None,
            record,
            source,
            seed: options.seed,
            summary: Summary::default(),
            programs: None,
            maintenance: None,
            notes: Notes::new(),
            lang: Lang::current(),
            world,
        })
    }

    pub fn plan(&self) -> &Plan {
        &self.world.plan
    }

    pub fn world(&self) -> &World {
        &self.world
    }

    /// Returns whether the nodes are programs that join and leave.
    pub fn has_programs(&self) -> bool {
        self.programs.is_some()
    }

    pub fn control(&self) -> u16 {
        self.listeners.last().map_or(0, |listener| listener.address().port())
    }

    pub fn set_speed(&mut self, speed: Speed) {
        self.clock.restart(Some(speed.pace()), self.world.now());
        self.outage_skipper = (speed == Speed::Auto).then(OutageSkipper::default);
    }

    /// Serves clients until `stop` is set or, with `while_used`, until no program has used the
    /// deployment for a while. Calls `watch` after each round.
    ///
    /// # Errors
    /// Fails if the sockets cannot be polled.
    pub fn run_watched(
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
        let ready = self.handle_events(events);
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

fn not_formed(world: &World) -> Error {
    match world.first_mishap() {
        Some(why) => error!("the deployment does not form: {why}", "部署无法组建：{why}"),
        None => error!("the deployment does not form", "部署无法组建").with_help(text!(
            "`slotscope run` with the same scenario shows why",
            "用 `slotscope run` 运行同一个场景，可以看到原因"
        )),
    }
}

/// Adds the client that represents all real clients. It gets a unique name, because a saved session
/// already contains such a client.
fn with_outside(mut plan: Plan) -> Plan {
    let ip = plan.nodes.first().map_or(Address::LOCALHOST, |n| n.ip);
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

/// Lets a fault between some hosts and "all others" include the real clients, as it does when the
/// saved session is read. The plan alone does not tell which faults were written like that.
fn extend_network_faults(plan: &mut Plan, source: &Source) {
    let Some(outside) = plan.clients.last() else { return };
    let Ok(text) = with_outside_client(&source.text, &outside.name, None) else { return };
    let Ok(saved) = Scenario::read(&source.with_text(text), Directives::Known) else { return };
    for (step, saved) in plan.steps.iter_mut().zip(&saved.plan.steps) {
        if step.at == saved.at && record::is_network_fault(&step.action) {
            step.action = saved.action.clone();
        }
    }
}

fn text(words: &str) -> Value {
    Value::bulk(words)
}
