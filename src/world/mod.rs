//! L3: the simulation engine. Hosts with event loops, a network, and a plan of what happens to
//! them.
//!
//! [`World::new`] takes a plan and a seed. [`World::run_until`] dispatches events. A world is plain
//! data, so a clone is a checkpoint. [`World::act`] applies faults and operators' commands.
//!
//! Start with [`Ev`] and [`World::step`]. Then read `turn` (one turn of an event loop), `io` and
//! `net` (TCP), `process` (starting and killing processes, disks) and `act` (faults and operators'
//! commands). `probe` answers questions about the state of a world.
//!
//! ```
//! use slotscope::base::Dur;
//! use slotscope::trace::Level;
//! use slotscope::world::plan::Action;
//! use slotscope::world::timeline::Timeline;
//! use std::path::Path;
//!
//! // A timeline is a world that can go back in time.
//! let scenario =
//!     slotscope::scenario::load(Path::new("cluster/two-replicas")).expect("a scenario");
//! let mut run = Timeline::new(scenario.plan, 1, Level::Headline);
//! assert!(run.run_until_formed());
//! let formed = run.formed_at().expect("the cluster is formed");
//! run.seek(formed + Dur::ms(500));
//! run.act(Action::Kill { node: "n1".into() });
//! let n1 = run.world().host("n1").expect("a node");
//! assert!(!run.world().hosts[n1].is_up());
//! run.seek(formed);
//! assert!(run.world().hosts[n1].is_up(), "n1 runs again");
//! ```

mod act;
pub(crate) mod dataset;
mod external;
pub(crate) mod files;
pub mod host;
mod inbox;
mod io;
pub mod net;
pub mod plan;
mod prefetch;
pub mod probe;
mod process;
pub mod queue;
mod refusals;
mod resend;
pub mod timeline;
pub(crate) mod trigger;
mod turn;
mod weight;

use std::{collections::BTreeMap, sync::Arc};

use crate::base::{Dur, IdVec, Quantiles, Rng, SimTime};
#[doc(hidden)]
pub use crate::deprecated::world::packed;
use crate::redis::tools::cli::Admin;
use crate::redis::tools::clients::{
    Client, ClientSpec, sentinel::SentinelClient, session::Outside,
};
use crate::redis::{Addr, ConnIds, Disk, DiskWrite, Effect, File, Input, SparePackets, Timer};
use crate::redis::{bus::LARGE_CLUSTER, registry::Registry};
use crate::trace::{ConnId, Event, Fact, FactId, HostId, Level, Trace};
use host::{Clock, Host, Power, Program};
use net::Network;
use plan::{Formation, Plan, Start};
use queue::Queue;

/// The host at each [address](Addr::number), and whether the address is its cluster bus port. Every
/// node tries to reconnect to each stopped node ten times a second, so lookups must be fast. The
/// order of the map is never used.
type Addresses = rustc_hash::FxHashMap<u64, (HostId, bool)>;

/// An event in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ev {
    /// A message sent by `side` reaches the peer's kernel.
    Deliver { conn: ConnId, generation: u16, side: u8, flight: u32 },
    /// A SYN reaches the server.
    Syn { conn: ConnId, generation: u16 },
    /// The server's SYN-ACK reaches the client.
    SynAck { conn: ConnId, generation: u16 },
    /// The client learns that its connection was refused.
    Refused { conn: ConnId, generation: u16 },
    /// A FIN sent by `side` reaches the peer.
    Fin { conn: ConnId, generation: u16, side: u8 },
    /// An acknowledgement arrives, so data held back by Nagle's algorithm can be sent.
    Flush { conn: ConnId, generation: u16 },
    /// A retransmission timer expires.
    Retry { conn: ConnId, generation: u16, side: u8 },
    /// A process timer expires. Ignored if the timer has since been re-armed or cancelled.
    Timer { host: HostId, index: u8, generation: u32 },
    /// A process's cron timer may be due. Ignored if a newer event has superseded this one.
    Cron { host: HostId, generation: u32 },
    /// The event loop is no longer busy.
    Free { host: HostId, life: u32 },
    /// A process has finished starting up.
    Boot { host: HostId, life: u32 },
    /// A host's process is launched.
    Start { host: HostId },
    /// Time to check whether the deployment has formed.
    Watch,
    /// The plan step with this index is due.
    Step(u32),
    /// The host's kernel flushes its page cache to disk.
    Writeback { host: HostId, life: u32 },
}

/// The complete state of a simulated deployment at one point in its run.
#[derive(Clone, Debug)]
pub struct World {
    pub plan: Arc<Plan>,
    pub seed: u64,
    /// Seed for new random streams. It differs from `seed` only while forming a deployment that
    /// several runs share. See [`Plan::formations`].
    key: u64,
    pub trace: Trace,
    pub names: Registry,
    pub hosts: IdVec<HostId, Host>,
    pub net: Network,
    now: SimTime,
    /// Exclusive upper bound on how far [`Ev::Cron`] may fast-forward the clock when nothing else
    /// is due.
    limit: SimTime,
    /// The host whose cron event is being handled, or `u32::MAX` during other events.
    ticking: HostId,
    queue: Queue,
    /// The addresses on which a process is listening.
    listeners: Addresses,
    /// Like `listeners`, but covers every address in the plan, whether or not its process is
    /// running.
    machines: Arc<Addresses>,
    /// For each vacated address, the last node that moved away from it.
    former: BTreeMap<Addr, HostId>,
    /// A server that was not ready at the latest [`Ev::Watch`]. `None` if all were ready.
    unsettled: Option<HostId>,
    /// When the nodes came to agree, if the run then had to diverge from others. See
    /// [`DIVERGENCE`].
    pub(crate) agreed_at: Option<SimTime>,
    /// When the deployment was formed. The plan's step times are relative to this.
    pub formed_at: Option<SimTime>,
    pub(crate) waiting: Vec<trigger::Waiting>,
    admin: Option<HostId>,
    operator_conns: BTreeMap<HostId, ConnId>,
    /// Operator commands still awaiting a reply, as (node, connection, trace event).
    asked: Vec<(HostId, ConnId, FactId)>,
    outbox: Vec<Effect>,
    spare_packets: SparePackets,
    /// Whether the deployment has at least [`LARGE_CLUSTER`] nodes.
    is_large: bool,
    /// The bus links of the current turn that will be refused, with their tags.
    refusals: Vec<(ConnId, u32)>,
    /// Sequence number of the current write. On an outgoing bus link, all messages of a write share
    /// a TCP segment.
    write: u32,
    /// Allocates ids for new connections.
    conns: ConnIds,
    /// Replies to operator commands, as (time, node, reply text, reply value).
    pub replies: Vec<(SimTime, HostId, String, crate::resp::Value)>,
    /// The command that each of `replies` answers.
    replied_to: Vec<FactId>,
    /// The operator's files, keyed by path.
    pub files: BTreeMap<String, File>,
    /// Disk writes that [`World::written`] has not returned yet. `None` if disk writes are not
    /// collected.
    copies: Option<Vec<(HostId, DiskWrite)>>,
    boot_model: Quantiles,
    /// How long another process on the same machine occupies the CPU after the current turn.
    gives_way: Dur,
}

/// File names on a node's disk.
pub const DUMP: &str = "dump.rdb";
pub const NODES_CONF: &str = "nodes.conf";
/// How often to check whether the deployment is formed.
const WATCH: Dur = Dur::ms(10);
/// How long a copy of a shared cluster runs with its own seed before the steps begin, plus a random
/// part of a ping cycle.
///
/// The time to detect a failure depends on when the other nodes last heard of the victim, which
/// must not be the same in all copies. Gossip renews that within three seconds, but the nodes also
/// tend to ping the victim together, every half node timeout.
const DIVERGENCE: Dur = Dur::secs(3);
/// Timeout for forming a deployment, in simulated time.
pub const FORMATION_LIMIT: Dur = Dur::secs(600);

impl World {
    pub fn new(plan: Arc<Plan>, seed: u64, level: Level) -> World {
        let key = seed.checked_rem(plan.formations).unwrap_or(seed);
        let mut w = World {
            seed,
            key,
            trace: Trace::new(level),
            names: Registry::default(),
            hosts: IdVec::new(),
            net: Network::new(plan.network.clone(), Rng::named(key, "links").u64()),
            now: SimTime::ZERO,
            limit: SimTime::ZERO,
            ticking: HostId(u32::MAX),
            queue: Queue::default(),
            listeners: Addresses::default(),
            machines: Arc::new(machines(&plan)),
            former: BTreeMap::new(),
            unsettled: None,
            agreed_at: None,
            formed_at: None,
            waiting: Vec::new(),
            admin: None,
            operator_conns: BTreeMap::new(),
            asked: Vec::new(),
            outbox: Vec::new(),
            spare_packets: SparePackets::new(),
            is_large: plan.nodes.len() >= LARGE_CLUSTER,
            refusals: Vec::new(),
            write: 0,
            conns: ConnIds::default(),
            replies: Vec::new(),
            replied_to: Vec::new(),
            files: BTreeMap::new(),
            copies: None,
            boot_model: plan.host.boot,
            gives_way: Dur::ZERO,
            plan,
        };
        w.names.lost_lookup = w.plan.network.lost_names;
        w.add_nodes();
        w.add_clients();
        let first = if w.plan.formation == Formation::None { Dur::ZERO } else { WATCH };
        w.queue.push(SimTime::ZERO + first, Ev::Watch);
        w
    }

    pub fn now(&self) -> SimTime {
        self.now
    }

    /// Converts `t` to microseconds since the deployment was formed, or since the start of the run
    /// if it has not formed yet.
    pub fn since_formed(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.formed_at.unwrap_or_default().0 as i64
    }

    /// Returns the number of events dispatched so far, excluding [`Ev::Cron`].
    pub fn dispatched(&self) -> u64 {
        self.trace.digest.events()
    }

    pub fn next_time(&self) -> Option<SimTime> {
        self.queue.next_time()
    }

    pub fn host(&self, name: &str) -> Option<HostId> {
        self.names.find_host(name)
    }

    /// Returns how many times the host's cron timer has been armed: once at start-up, and once
    /// after each cron run.
    pub fn cron_generation(&self, host: HostId) -> u32 {
        self.hosts[host].cron.runs
    }

    fn add_host(&mut self, name: &str, ip: std::net::Ipv4Addr, spec: plan::ClockSpec) -> HostId {
        let id = self.names.add_host(name, ip);
        let rng = Rng::named(self.key, &format!("{name} host"));
        let made = self.hosts.push(Host {
            name: name.to_string(),
            ip,
            place: plan::Place::default(),
            power: Power::Stopped,
            program: None,
            disk: Disk::default(),
            disk_full: false,
            refused: Default::default(),
            slow_disk: Dur::ZERO,
            exiting: None,
            writeback_due: false,
            gates: Vec::new(),
            clock: Clock::new(self.plan.epoch_us, spec),
            rules: Arc::default(),
            paused: false,
            timers_first: false,
            busy_until: SimTime::ZERO,
            inbox: Default::default(),
            waits_for: None,
            held: Vec::new(),
            cron: Default::default(),
            timers: Vec::new(),
            shows_ticks: false,
            last_poll: SimTime::ZERO,
            boots: 0,
            pid: 0,
            life: 0,
            rng,
            fault: FactId::NONE,
        });
        debug_assert_eq!(id, made);
        self.net.bus_bytes.push(0);
        self.net.bus_messages.push(0);
        id
    }

    fn add_nodes(&mut self) {
        let plan = self.plan.clone();
        self.net.reserve(plan.nodes.iter().filter(|n| n.conf.cluster_enabled).count());
        for node in &plan.nodes {
            let id = self.add_host(&node.name, node.ip, node.clock);
            self.hosts[id].place = node.place.clone();
            self.hosts[id].rules = node.rules.clone();
            self.hosts[id].disk = node.disk.clone();
            for name in node.aliases() {
                self.names.add_alias(name, id);
            }
            let after = match node.start {
                Start::Never => continue,
                Start::At(after) => after,
                Start::Random(before) => {
                    Dur(Rng::named(self.key, &format!("{} start", node.name)).below64(before.0))
                }
            };
            self.queue.push(SimTime::ZERO + after, Ev::Start { host: id });
        }
        match &plan.formation {
            Formation::NodesConf { masters } => {
                let n = plan.nodes.iter().filter(|n| n.start.is_by_itself()).count() as u32;
                probe::write_nodes_conf(self, &probe::even_layout(*masters, n));
            }
            Formation::Seats(layout) => probe::write_nodes_conf(self, layout),
            _ => {}
        }
    }

    fn add_clients(&mut self) {
        let plan = self.plan.clone();
        for c in &plan.clients {
            let program = match &c.spec {
                ClientSpec::Sentinel(spec) => {
                    Program::SentinelClient(Box::new(SentinelClient::new((**spec).clone())))
                }
                ClientSpec::Outside(session) => Program::Outside(Box::new(Outside::new(session))),
                spec => Program::Client(Box::new(Client::new(spec, &*plan))),
            };
            let id = self.add_client(&c.name, c.ip, program);
            self.hosts[id].place = c.place.clone();
        }
        if let Formation::RedisCli { replicas } = plan.formation {
            let ip = plan.nodes.first().map_or(std::net::Ipv4Addr::LOCALHOST, |n| n.ip);
            let forming = plan.nodes.iter().filter(|n| n.start.is_by_itself());
            let nodes = forming.map(plan::NodeSpec::addr).collect();
            let admin = Admin::create(nodes, replicas).with_password(plan.password());
            let admin = Program::Admin(Box::new(admin));
            self.admin = Some(self.add_client("redis-cli", ip, admin));
        }
    }

    /// Adds a client to the running world and starts it immediately.
    pub fn add_client(&mut self, name: &str, ip: std::net::Ipv4Addr, program: Program) -> HostId {
        let id = self.add_host(name, ip, plan::ClockSpec::default());
        let host = &mut self.hosts[id];
        host.program = Some(program);
        host.power = Power::Up;
        self.queue.push(self.now, Ev::Boot { host: id, life: host.life });
        id
    }

    /// Stops a client from sending further requests. Replies to outstanding ones are still counted.
    pub fn stop_client(&mut self, host: HostId) {
        match &mut self.hosts[host].program {
            Some(Program::Client(c)) => c.stop(),
            Some(Program::SentinelClient(c)) => c.stop(),
            _ => {}
        }
    }

    /// Dispatches the next event. Returns false if there is none.
    pub fn step(&mut self) -> bool {
        self.dispatch_next(SimTime::MAX, SimTime::ZERO)
    }

    /// Dispatches the next event if it is due by `t`. Returns false if it is not.
    #[inline]
    pub fn step_until(&mut self, t: SimTime) -> bool {
        self.dispatch_next(t, t)
    }

    /// Dispatches all events up to and including `t`, and sets the clock to `t`.
    pub fn run_until(&mut self, t: SimTime) {
        while self.step_until(t) {}
        self.now = self.now.max(t);
        self.all_rest();
    }

    pub fn run_for(&mut self, d: Dur) {
        self.run_until(self.now + d);
    }

    /// Runs until the deployment is formed. Returns false if it is not formed by
    /// [`FORMATION_LIMIT`].
    pub fn run_until_formed(&mut self) -> bool {
        while self.formed_at.is_none() && self.now < SimTime::ZERO + FORMATION_LIMIT && self.step()
        {
        }
        self.formed_at.is_some()
    }

    /// Dispatches the next event if it is due by `t`. Sets `self.limit` to `limit` first.
    fn dispatch_next(&mut self, t: SimTime, limit: SimTime) -> bool {
        let Some((at, ev)) = self.queue.pop_until(t) else { return false };
        self.limit = limit;
        debug_assert!(at >= self.now, "time never goes back");
        self.now = at;
        self.ticking = if let Ev::Cron { host, .. } = ev { host } else { HostId(u32::MAX) };
        if let Some(what) = digest_of(ev) {
            self.trace.digest.event(self.now.0, what);
        }
        if self.is_large {
            self.prefetch_events();
        }
        match ev {
            Ev::Cron { host, generation } => self.tick(host, generation),
            Ev::Timer { host, index, generation } => self.timer(host, index, generation),
            Ev::Deliver { conn, generation, side, flight } => {
                self.deliver(conn, generation, side, flight)
            }
            Ev::Syn { conn, generation } => self.syn(conn, generation),
            Ev::SynAck { conn, generation } => self.syn_ack(conn, generation),
            Ev::Refused { conn, generation } => {
                self.refused(conn, generation, "Connection refused")
            }
            Ev::Fin { conn, generation, side } => self.fin(conn, generation, side),
            Ev::Flush { conn, generation } => self.flush(conn, generation),
            Ev::Retry { conn, generation, side } => self.retry(conn, generation, side),
            Ev::Free { host, life } => {
                if self.hosts[host].life == life {
                    self.wake(host);
                }
            }
            Ev::Boot { host, life } => self.boot(host, life),
            Ev::Start { host } => self.start(host, FactId::NONE),
            Ev::Watch => self.watch(),
            Ev::Writeback { host, life: _ } => self.writeback(host),
            Ev::Step(i) => self.act(&self.plan.clone().steps[i as usize].action),
        }
        true
    }

    /// Reseeds all randomness from here on: latencies, delays, election jitter and clients' keys.
    /// In-flight messages and armed timers are unaffected. Branching at the same time with the same
    /// salt always gives the same run.
    pub fn branch(&mut self, salt: u64) {
        self.all_rest();
        self.seed = crate::base::rng::mix(self.seed ^ crate::base::rng::mix(salt));
        self.key = self.seed;
        self.net.branch(salt);
        for host in self.hosts.iter_mut() {
            host.rng.branch(salt);
            if let Some(program) = &mut host.program {
                program.branch(salt);
            }
        }
    }

    /// Turns a shared deployment whose nodes have just come to agree into the run for `seed`. See
    /// [`Plan::formations`].
    pub(crate) fn continue_as(&mut self, seed: u64) {
        if seed != self.key {
            self.branch(seed);
            self.seed = seed;
            self.key = seed;
        }
    }

    pub(crate) fn emit(&mut self, host: HostId, cause: FactId, fact: Fact) -> FactId {
        if fact.level() == Level::Headline {
            self.trace.digest.detail(self.now.0);
        }
        let clock = self
            .hosts
            .get(host)
            .map_or(self.plan.epoch_us + self.now.0, |h| h.clock.read(self.now).0);
        let id = self.trace.emit(Event { at: self.now, clock, host, cause, fact });
        if self.names.reports_events && id != cause {
            self.trigger_steps(id);
        }
        id
    }

    fn watch(&mut self) {
        if self.formed_at.is_some() {
            return;
        }
        let admin_done = self.admin.is_none_or(|a| match &self.hosts[a].program {
            Some(Program::Admin(admin)) => admin.is_done(),
            _ => true,
        });
        let none = self.plan.formation == Formation::None;
        if let Some(agreed) = self.agreed_at {
            let cycle = self.plan.nodes[0].conf.cluster_node_timeout.div_ceil(2000).min(30) * 1000;
            let end =
                agreed + DIVERGENCE + Dur::ms(Rng::named(self.key, "divergence").below64(cycle));
            if self.now < end {
                return self.queue.push(end, Ev::Watch);
            }
        } else if admin_done && !none {
            self.unsettled = probe::unsettled(self, self.unsettled);
        }
        let is_ready =
            none || admin_done && self.unsettled.is_none() && probe::sentinels_are_ready(self);
        // Clusters that could be shared diverge even if they are not, so that sharing changes no
        // distribution.
        let diverges = self.plan.formations.max(self.plan.usual_formations()) > 0;
        if is_ready && diverges && self.agreed_at.is_none() {
            self.agreed_at = Some(self.now);
            self.queue.push(self.now + DIVERGENCE, Ev::Watch);
            self.continue_as(self.seed);
        } else if is_ready {
            self.formed_at = Some(self.now);
            self.emit(
                HostId(u32::MAX),
                FactId::NONE,
                if none { Fact::Begun } else { Fact::Formed },
            );
            self.schedule_steps();
            for h in self.hosts.ids() {
                if let Some(Program::Client(_) | Program::SentinelClient(_) | Program::Outside(_)) =
                    self.hosts[h].program
                {
                    self.input(h, Input::Timer(Timer::Tick(0)), FactId::NONE);
                }
            }
        } else if self.now < SimTime::ZERO + FORMATION_LIMIT {
            self.queue.push(self.now + WATCH, Ev::Watch);
        }
    }
}

/// Maps every address in the plan to its node. If two nodes share an address, the first one wins.
fn machines(plan: &Plan) -> Addresses {
    let mut out = Addresses::default();
    let mut add = |i: usize, port| {
        let node = &plan.nodes[i];
        out.entry(Addr { ip: node.ip, port }.number())
            .or_insert((HostId(i as u32), port != node.conf.port));
    };
    for i in 0..plan.nodes.len() {
        add(i, plan.nodes[i].conf.port);
    }
    // On the same machine, one node's bus port can clash with another's client port. The client
    // port takes precedence.
    let has_bus = |node: &plan::NodeSpec| node.conf.cluster_enabled && node.sentinel.is_none();
    let buses = (0..plan.nodes.len()).filter(|&i| has_bus(&plan.nodes[i]));
    for i in buses {
        add(i, plan.nodes[i].cport());
    }
    out
}

/// Encodes an event for the run's digest, or returns `None` if the digest excludes it.
#[inline]
fn digest_of(ev: Ev) -> Option<u64> {
    let pack = |kind: u64, a: u32, b: u32| kind << 56 ^ u64::from(a) << 24 ^ u64::from(b);
    Some(match ev {
        Ev::Deliver { conn, generation, side, .. } => {
            pack(1 + u64::from(side), conn.0, u32::from(generation))
        }
        Ev::Syn { conn, generation } => pack(3, conn.0, u32::from(generation)),
        Ev::SynAck { conn, generation } => pack(4, conn.0, u32::from(generation)),
        Ev::Refused { conn, generation } => pack(5, conn.0, u32::from(generation)),
        Ev::Fin { conn, generation, side } => {
            pack(6 + u64::from(side), conn.0, u32::from(generation))
        }
        Ev::Flush { conn, generation } => pack(8, conn.0, u32::from(generation)),
        Ev::Retry { conn, generation, side } => {
            pack(9 + u64::from(side), conn.0, u32::from(generation))
        }
        Ev::Timer { host, index, .. } => pack(11, host.0, u32::from(index)),
        // This event only checks whether a host's cron is due, and the number of checks does not
        // matter. The effects of the cron itself are in the digest.
        Ev::Cron { .. } => return None,
        Ev::Free { host, .. } => pack(12, host.0, 0),
        Ev::Boot { host, .. } => pack(13, host.0, 0),
        Ev::Start { host } => pack(14, host.0, 0),
        Ev::Watch => pack(15, 0, 0),
        Ev::Step(i) => pack(16, i, 0),
        Ev::Writeback { host, .. } => pack(17, host.0, 0),
    })
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::plan::NodeSpec;
    use super::*;
    use crate::params::Config;

    #[test]
    fn servers_sleep_through_runs_of_the_cron_without_work() {
        let node = |i: u16| {
            let mut conf = Config::default();
            conf.port = 7000 + i;
            conf.cluster_enabled = true;
            conf.cluster_node_timeout = 2000;
            NodeSpec { start: Start::At(Dur::ZERO), ..NodeSpec::new(format!("n{i}"), conf) }
        };
        let kill =
            plan::Step { at: Dur::secs(30), action: plan::Action::Kill { node: "n1".into() } };
        let plan = Arc::new(Plan {
            formation: Formation::NodesConf { masters: 3 },
            steps: vec![kill],
            ..Plan::new("t", (1..=6).map(node).collect())
        });
        let run = |awake: bool| {
            let mut w = World::new(plan.clone(), 1, Level::Headline);
            if awake {
                w.show_ticks();
            }
            let crons = |w: &World| w.hosts.ids().map(|h| w.cron_generation(h)).sum::<u32>();
            let events =
                std::iter::from_fn(|| w.step_until(SimTime(60_000_000)).then_some(())).count();
            w.run_until(SimTime(60_000_000));
            (events, crons(&w), w.trace.digest)
        };
        let (few, crons, digest) = run(false);
        let (many, all, same) = run(true);
        assert_eq!((digest, crons), (same, all));
        assert!(few + 1000 < many, "{few} events instead of {many}");
    }

    #[test]
    fn client_ports_take_precedence_over_bus_ports() {
        let node = |port, clustered| {
            let mut conf = Config::default();
            conf.port = port;
            conf.cluster_enabled = clustered;
            NodeSpec::new(format!("n{port}"), conf)
        };
        let all = machines(&Plan::new(
            "t",
            vec![node(20000, true), node(30000, true), node(21000, false)],
        ));
        let at = |port| all.get(&Addr { ip: Ipv4Addr::LOCALHOST, port }.number()).copied();
        assert_eq!(at(30000), Some((HostId(1), false)));
        assert_eq!(at(40000), Some((HostId(1), true)));
        assert_eq!(at(31000), None, "only cluster nodes have a bus port");
    }
}
