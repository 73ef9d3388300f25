//! Builds a world from its plan.

use crate::base::Address;
use std::{collections::BTreeMap, sync::Arc};

use super::formation::CHECK_PERIOD;
use super::host::{Clock, Host, Power, Program};
use super::layout::{even_layout, write_nodes_conf};
use super::plan::{self, Formation, Plan, Start};
use super::{AddressBook, Ev, World, net::Network, queue::Queue};
use crate::base::{Dur, IdVec, Rng, SimTime};
use crate::params::Declared;
use crate::redis::tools::cli::Admin;
use crate::redis::tools::clients::{
    Client, ClientSpec, sentinel::SentinelClient, session::Outside,
};
use crate::redis::{ConnIds, NodesFile, registry::Registry};
use crate::trace::{HostId, Level, Trace};

impl World {
    pub fn new(plan: Arc<Plan>, seed: u64, level: Level) -> World {
        let stream_seed = seed.checked_rem(plan.formations).unwrap_or(seed);
        let mut w = World {
            seed,
            stream_seed,
            boot_model: plan.host.boot,
            declared: Declared { bandwidth: plan.network.bandwidth, ..plan.declared },
            now: SimTime::ZERO,
            queue: Queue::default(),
            fast_forward_limit: SimTime::ZERO,
            ticking: None,
            outbox: Vec::new(),
            events_of_retries: 0,
            events_since_data_check: 0,
            names: Registry::default(),
            hosts: IdVec::new(),
            net: Network::new(plan.network.clone(), Rng::named(stream_seed, "links").u64()),
            addresses: AddressBook::new(&plan),
            conns: ConnIds::default(),
            write_number: 0,
            external: Default::default(),
            forming: Default::default(),
            agreed_at: None,
            formed_at: None,
            waiting: Vec::new(),
            routines: Default::default(),
            faults: Default::default(),
            operator: Default::default(),
            replies: Vec::new(),
            files: BTreeMap::new(),
            trace: Trace::new(level),
            mishaps: Vec::new(),
            rejections: Vec::new(),
            stances: Default::default(),
            shards: Default::default(),
            journal: Default::default(),
            readings: Default::default(),
            tap: None,
            command_writes: Vec::new(),
            endpoint: None,
            last_data: BTreeMap::new(),
            plan,
        };
        w.names.lost_lookup = w.plan.network.lost_names;
        w.add_nodes();
        w.add_nodes_conf();
        w.add_clients();
        w.add_cluster_creator();
        let first_check = if w.forming.table_to_join.is_some() {
            w.joining_time()
        } else if w.plan.formation == Formation::None {
            SimTime::ZERO
        } else {
            SimTime::ZERO + CHECK_PERIOD
        };
        w.queue.push(first_check, Ev::Watch);
        w
    }

    fn add_host(&mut self, name: &str, ip: Address, spec: plan::ClockSpec) -> HostId {
        let id = self.names.add_host(name, ip);
        let rng = Rng::named(self.stream_seed, &format!("{name} host"));
        let clock = Clock::new(self.plan.epoch_us, spec);
        let made = self.hosts.push(Host::new(name, ip, clock, rng, &self.plan.host));
        debug_assert_eq!(id, made);
        self.net.bus_bytes.push(0);
        self.net.bus_messages.push(0);
        id
    }

    fn add_nodes(&mut self) {
        let plan = self.plan.clone();
        self.net.reserve(plan.nodes.iter().filter(|n| n.conf.cluster_enabled).count());
        self.net.late_hosts = plan.known_nodes().count() as u32..plan.nodes.len() as u32;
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
                    let mut rng = Rng::named(self.stream_seed, &format!("{} start", node.name));
                    Dur(rng.below64(before.0))
                }
            };
            self.queue.push(SimTime::ZERO + after, Ev::Start { host: id });
        }
    }

    /// Gives the nodes the nodes.conf of an existing cluster, if the plan starts with one.
    fn add_nodes_conf(&mut self) {
        let plan = self.plan.clone();
        match &plan.formation {
            Formation::NodesConf { masters } => {
                let n = plan.nodes.iter().filter(|n| n.start.is_by_itself()).count() as u32;
                write_nodes_conf(self, &even_layout(*masters, n));
            }
            Formation::Seats(layout) => write_nodes_conf(self, layout),
            _ => {}
        }
        if plan.starts_settled() {
            self.forming.table_to_join =
                self.hosts.iter().find_map(|host| match &host.disk.nodes_conf {
                    Some(NodesFile::Shared(table, _)) => Some(table.clone()),
                    _ => None,
                });
        }
    }

    fn add_clients(&mut self) {
        let plan = self.plan.clone();
        for client in &plan.clients {
            let program = match &client.spec {
                ClientSpec::Sentinel(spec) => {
                    Program::SentinelClient(Box::new(SentinelClient::new((**spec).clone())))
                }
                ClientSpec::Outside(session) => Program::Outside(Box::new(Outside::new(session))),
                spec => Program::Client(Box::new(Client::new(spec, &*plan))),
            };
            let id = self.add_client(&client.name, client.ip, program);
            self.hosts[id].place = client.place.clone();
        }
    }

    /// Starts `redis-cli --cluster create`, if the plan forms its cluster that way.
    fn add_cluster_creator(&mut self) {
        let plan = self.plan.clone();
        if let Formation::RedisCli { replicas } = plan.formation {
            let ip = plan.nodes.first().map_or(Address::LOCALHOST, |n| n.ip);
            let forming = plan.nodes.iter().filter(|n| n.start.is_by_itself());
            let nodes = forming.map(plan::NodeSpec::addr).collect();
            let admin = Admin::create(nodes, replicas).with_password(plan.password());
            let admin = Program::Admin(Box::new(admin));
            self.forming.admin = Some(self.add_client("redis-cli", ip, admin));
        }
    }

    /// Adds a client to the running world and starts it immediately.
    pub fn add_client(&mut self, name: &str, ip: Address, program: Program) -> HostId {
        let id = self.add_host(name, ip, plan::ClockSpec::default());
        let host = &mut self.hosts[id];
        host.program = Some(program);
        host.power = Power::Up;
        self.queue.push(self.now, Ev::Boot { host: id, life: host.life });
        id
    }
}
