//! Simulated clients.
//!
//! [`app`] is an application with a cluster-aware library, and `library` has the rules of popular
//! libraries. Under sentinels, `lookup` finds its master by `sentinel_rules`. Behind an `endpoint`,
//! it follows `standalone_rules`.
//! [`sentinel`] has clients that find their master through sentinels. `probe` models the
//! simple clients used when recording real clusters. Start with [`AppSpec`], then read `library`.

pub mod app;
mod discovery;
mod endpoint;
pub mod history;
mod lanes;
pub mod library;
mod links;
mod lookup;
mod presets;
mod probe;
mod refresh;
mod replies;
pub mod sentinel;
mod sentinel_rules;
pub mod session;
pub mod setter;
mod standalone_rules;
pub mod topology;
mod upkeep;
pub mod workload;

use std::collections::VecDeque;
use std::sync::Arc;

use self::app::Failure;
use self::history::{Gap, SlotMove};
use self::lookup::SUBSCRIPTION_TAG;
use crate::base::{Address, Dur, NodeTime, Quantiles, Rng};
use crate::redis::pubsub::message_reply;
use crate::redis::{Addr, ClusterShape, Cx, Input, Message, Timer};
use crate::resp::Value;

pub use app::{App, AppSpec, ReadFrom};
pub use discovery::Discovery;
pub(crate) use endpoint::Backends;
pub use endpoint::Endpoint;
pub use history::{Counts, History};
pub use library::LibraryRules;

/// The kind and configuration of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientSpec {
    /// Sends `SADD key n` to one node at a fixed rate, without waiting for replies. Ignores
    /// redirections, to show which writes this node acknowledges. Stops when its connection is
    /// lost, unless `reconnects` is set.
    Writer { node: Addr, key: String, interval: Dur, reconnects: bool },
    /// Sends one write at a time to one node, every `period`, and records when the kind of reply
    /// changes.
    Prober { node: Addr, key: String, period: Dur },
    /// An application with a library that finds the masters.
    App(Box<AppSpec>),
    /// A writer that finds its master through sentinels.
    Sentinel(Box<sentinel::SentinelClientSpec>),
    /// Real programs connected to the simulation. The session holds any recorded actions to replay.
    Outside(Arc<session::Session>),
}

impl ClientSpec {
    /// Returns the address of an application that knows only one.
    pub(crate) fn endpoint(&self) -> Option<Endpoint> {
        if let ClientSpec::App(app) = self { app.endpoint } else { None }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Acked,
    /// An error reply or a refused connection. The write was definitely not executed.
    Refused,
    /// No reply, or WAIT reported too few replicas. The write may have been executed.
    Unknown,
}

/// One write of a [`ClientSpec::Writer`].
#[derive(Clone, Debug)]
pub struct Write {
    pub sent: NodeTime,
    pub done: Option<(NodeTime, Outcome)>,
    pub slot: u16,
}

/// The outcome of a prober's write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    Ok,
    Moved(Addr),
    Error(Arc<str>),
    Timeout,
    NoConnection,
}

#[derive(Clone, Debug)]
pub struct Client {
    pub spec: ClientSpec,
    /// Whether the client starts writing as soon as its process starts. Otherwise, it waits until
    /// the deployment is formed.
    pub starts_at_boot: bool,
    /// The distribution of a prober's wake-up latency, and the random stream used to sample it.
    pub wake_latency: Option<(Quantiles, Rng)>,
    pub writes: Vec<Write>,
    /// Every change in a prober's outcome, as (time, new outcome).
    pub changes: Vec<(NodeTime, Answer)>,
    probe: probe::State,
    discovery: Discovery,
    /// When the application's address moves, and where to.
    moves: VecDeque<(NodeTime, Backends)>,
    app: Option<Box<App>>,
    /// The shards, for an application that has yet to begin.
    first_shards: SlotMove,
    running: bool,
    has_begun: bool,
}

/// The `Timer::Tick` that sends the next command.
const SEND: u8 = 0;
/// The `Timer::Tick` that checks for timeouts.
const EXPIRE: u8 = 1;
/// The `Timer::Tick` that ends pauses.
const WAKE: u8 = 2;
/// The `Timer::Tick` that moves an application's address.
pub(crate) const MOVE: u8 = 3;

impl Client {
    pub fn new(spec: &ClientSpec, shape: &impl ClusterShape) -> Client {
        let mut spec = spec.clone();
        let mut discovery = shape.discovery();
        if let ClientSpec::App(app) = &mut spec {
            if app.endpoint.is_some() {
                discovery = Discovery::Endpoint;
            }
            discovery.adapt(&mut app.rules);
            if let Discovery::Sentinel { sentinels, .. } = &discovery {
                app.seeds.clone_from(sentinels);
            } else if app.seeds.is_empty() {
                app.seeds = shape.addresses();
            }
        }
        Client {
            spec,
            starts_at_boot: false,
            wake_latency: None,
            writes: Vec::new(),
            changes: Vec::new(),
            probe: probe::State::new(),
            discovery,
            moves: VecDeque::new(),
            app: None,
            first_shards: SlotMove::default(),
            running: false,
            has_begun: false,
        }
    }

    /// Stops sending commands. Replies to commands already sent are still counted.
    pub fn stop(&mut self) {
        self.running = false;
        if let Some(app) = &mut self.app {
            app.stop();
        }
    }

    /// Lets the application's address lead to other servers from `at` on. The caller arms [`MOVE`].
    pub(crate) fn plan_move(&mut self, at: NodeTime, backends: Backends) {
        self.moves.push_back((at, backends));
    }

    fn move_endpoint_if_due(&mut self, cx: &mut Cx<'_>) {
        let Some(app) = &mut self.app else { return };
        while let Some((at, backends)) = self.moves.front() {
            if *at > cx.now {
                cx.arm(Timer::Tick(MOVE), at.since(cx.now));
                return;
            }
            app.move_endpoint(cx, backends);
            self.moves.pop_front();
        }
    }

    /// Reseeds the random streams.
    pub fn branch(&mut self, salt: u64) {
        if let Some(app) = &mut self.app {
            app.branch(salt);
        }
    }

    /// Returns the simulated application, or `None` if it has not started or this is another kind
    /// of client.
    pub fn app(&self) -> Option<&App> {
        self.app.as_deref()
    }

    /// Returns the indices of acknowledged writes in `writes`.
    pub fn acked(&self) -> impl Iterator<Item = usize> + Clone + '_ {
        let acked = |w: &Write| matches!(w.done, Some((_, Outcome::Acked)));
        self.writes.iter().enumerate().filter(move |(_, w)| acked(w)).map(|(i, _)| i)
    }

    /// Returns the longest gap, those with a long struggle, and perhaps others.
    pub(crate) fn notable_gaps(&self, now: NodeTime) -> Vec<Gap> {
        if let Some(app) = &self.app {
            return app.notable_gaps(now);
        }
        let Some(first) = self.writes.first() else { return Vec::new() };
        let acks = self.acked().filter_map(|i| self.writes[i].done).map(|(at, _)| at);
        Vec::from_iter(Gap::between(first.sent, acks, now).max_by_key(Gap::length))
    }

    /// Tells an application which shard its gaps belong to. That has no effect on its requests.
    pub(crate) fn follow_slots(&mut self, moved: &SlotMove, now: NodeTime) {
        match &mut self.app {
            Some(app) => app.history.gaps.follow_slots(moved, now),
            None => self.first_shards.shard_of_slot = Arc::clone(&moved.shard_of_slot),
        }
    }

    pub(crate) fn writes_in_flight(&self) -> u64 {
        match &self.app {
            Some(app) => app.writes_in_flight().count() as u64,
            None => self.writes.iter().filter(|write| write.done.is_none()).count() as u64,
        }
    }

    /// Returns the approximate size of a copy of the client in bytes.
    pub fn bytes(&self) -> usize {
        self.writes.len() * size_of::<Write>() + self.app.as_ref().map_or(0, |a| a.history.bytes())
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Boot(_) if self.starts_at_boot => self.begin(cx),
            Input::Timer(Timer::Tick(SEND)) if !self.has_begun => self.begin(cx),
            Input::Timer(Timer::Tick(MOVE)) => self.move_endpoint_if_due(cx),
            input => match &mut self.app {
                Some(app) => handle_app_input(app, cx, input),
                None => self.handle_probe_input(cx, input),
            },
        }
    }

    fn begin(&mut self, cx: &mut Cx<'_>) {
        self.has_begun = true;
        self.running = true;
        match &self.spec {
            ClientSpec::App(spec) => {
                let mut app = Box::new(App::new(cx, spec, self.discovery.clone()));
                if let Some((_, backends)) = self.moves.pop_front() {
                    app.move_endpoint(cx, &backends);
                }
                app.history.gaps.follow_slots(&std::mem::take(&mut self.first_shards), cx.now);
                app.begin(cx);
                self.app = Some(app);
            }
            _ => self.begin_probe(cx),
        }
    }
}

fn handle_app_input(app: &mut App, cx: &mut Cx<'_>, input: Input) {
    match input {
        Input::Message { message: Message::Published(words), .. } => {
            app.on_event(cx, &message_reply(&words))
        }
        Input::Message { tag: SUBSCRIPTION_TAG.., message: Message::Reply(reply), .. } => {
            app.on_subscription_reply(cx, &reply)
        }
        Input::ConnectFailed { conn, tag: SUBSCRIPTION_TAG.., .. }
        | Input::Closed { conn, tag: SUBSCRIPTION_TAG.. } => app.on_subscription_lost(cx, conn),
        Input::Message { conn, tag, message: Message::Reply(reply) } => {
            app.on_reply(cx, conn, tag, &reply)
        }
        Input::Timer(Timer::Tick(SEND)) => app.send_scheduled(cx),
        Input::Timer(Timer::Tick(EXPIRE)) => app.expire_requests(cx),
        Input::Timer(Timer::Tick(WAKE)) => app.wake_due_workers(cx),
        Input::Connected { conn, tag } => app.on_connected(cx, conn, tag),
        Input::ConnectFailed { conn, tag, .. } => {
            app.on_connection_lost(cx, conn, tag, Failure::Refused)
        }
        Input::Closed { conn, tag } => app.on_connection_lost(cx, conn, tag, Failure::Closed),
        _ => {}
    }
}

/// Returns the address in a MOVED or ASK error, such as `MOVED 1234 10.0.0.1:7000`.
fn redirect_target(error: &str) -> Option<Addr> {
    let mut words = error.split(' ');
    let ("MOVED" | "ASK", _, at) = (words.next()?, words.next()?, words.next()?) else {
        return None;
    };
    let (ip, port) = at.rsplit_once(':')?;
    Some(Addr { ip: Address::from_reply(ip)?, port: port.parse().ok()? })
}

fn classify_reply(reply: &Value) -> Answer {
    if !reply.is_error() {
        return Answer::Ok;
    }
    let text = reply.as_str().unwrap_or("");
    redirect_target(text).map_or_else(|| Answer::Error(text.into()), Answer::Moved)
}
