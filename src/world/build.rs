//! Builds a world from its plan.

use std::{collections::BTreeMap, net::Ipv4Addr, sync::Arc};

use super::formation::CHECK_PERIOD;
use super::host::{Clock, Host, Power, Program};
use super::layout::{even_layout, write_nodes_conf};
use super::plan::{self, Formation, Plan, Start};
use super::{Addresses, Ev, NO_HOST, NodePort, World, net::Network, queue::Queue};
use crate::base::{Dur, IdVec, Rng, SimTime};
use crate::redis::tools::cli::Admin;
use crate::redis::tools::clients::{
    Client, ClientSpec, sentinel::SentinelClient, session::Outside,
};
use crate::redis::{Addr, ConnIds, NodesFile, registry::Registry};
use crate::trace::{HostId, Level, Trace};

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
            ticking: NO_HOST,
            queue: Queue::default(),
            listeners: Addresses::default(),
            machines: Arc::new(planned_addresses(&plan)),
            former: BTreeMap::new(),
            unsettled: None,
            table_to_join: None,
            agreed_at: None,
            formed_at: None,
            waiting: Vec::new(),
            admin: None,
            outbox: Vec::new(),
            write: 0,
            conns: ConnIds::default(),
            replies: Vec::new(),
            operator: Default::default(),
            files: BTreeMap::new(),
            copies: None,
            boot_model: plan.host.boot,
            neighbour_time: Dur::ZERO,
            mishaps: Vec::new(),
            stances: Default::default(),
            routines: Default::default(),
            faults: Default::default(),
            journal: Default::default(),
            readings: Default::default(),
            events_of_retries: 0,
            events_since_data_check: 0,
            tap: None,
            last_write: None,
            declared: plan.declared(),
            plan,
        };
        w.names.lost_lookup = w.plan.network.lost_names;
        w.add_nodes();
        w.add_clients();
        let first_check = if w.table_to_join.is_some() {
            w.joining_time()
        } else if w.plan.formation == Formation::None {
            SimTime::ZERO
        } else {
            SimTime::ZERO + CHECK_PERIOD
        };
        w.queue.push(first_check, Ev::Watch);
        w
    }

    fn add_host(&mut self, name: &str, ip: Ipv4Addr, spec: plan::ClockSpec) -> HostId {
        let id = self.names.add_host(name, ip.into());
        let rng = Rng::named(self.key, &format!("{name} host"));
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
                    Dur(Rng::named(self.key, &format!("{} start", node.name)).below64(before.0))
                }
            };
            self.queue.push(SimTime::ZERO + after, Ev::Start { host: id });
        }
        match &plan.formation {
            Formation::NodesConf { masters } => {
                let n = plan.nodes.iter().filter(|n| n.start.is_by_itself()).count() as u32;
                write_nodes_conf(self, &even_layout(*masters, n));
            }
            Formation::Seats(layout) => write_nodes_conf(self, layout),
            _ => {}
        }
        if plan.starts_settled() {
            self.table_to_join = self.hosts.iter().find_map(|host| match &host.disk.nodes_conf {
                Some(NodesFile::Shared(table, _)) => Some(table.clone()),
                _ => None,
            });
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
            let ip = plan.nodes.first().map_or(Ipv4Addr::LOCALHOST, |n| n.ip);
            let forming = plan.nodes.iter().filter(|n| n.start.is_by_itself());
            let nodes = forming.map(plan::NodeSpec::addr).collect();
            let admin = Admin::create(nodes, replicas).with_password(plan.password());
            let admin = Program::Admin(Box::new(admin));
            self.admin = Some(self.add_client("redis-cli", ip, admin));
        }
    }

    /// Adds a client to the running world and starts it immediately.
    pub fn add_client(&mut self, name: &str, ip: Ipv4Addr, program: Program) -> HostId {
        let id = self.add_host(name, ip, plan::ClockSpec::default());
        let host = &mut self.hosts[id];
        host.program = Some(program);
        host.power = Power::Up;
        self.queue.push(self.now, Ev::Boot { host: id, life: host.life });
        id
    }
}

/// Maps every address in the plan to its node. If two nodes share an address, the first one wins.
pub(super) fn planned_addresses(plan: &Plan) -> Addresses {
    let mut addresses = Addresses::default();
    for (index, node) in plan.nodes.iter().enumerate() {
        let address = node.addr();
        addresses.entry(address).or_insert(NodePort::client(HostId(index as u32)));
    }
    // On the same machine, one node's bus port can clash with another's client port. The client
    // port takes precedence.
    for (index, node) in plan.nodes.iter().enumerate() {
        if node.conf.cluster_enabled && node.sentinel.is_none() {
            let address = Addr { ip: node.address(), port: node.cport() };
            addresses.entry(address).or_insert(NodePort::bus(HostId(index as u32)));
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use crate::base::Address;

    use super::plan::NodeSpec;
    use super::*;
    use crate::params::Config;

    #[test]
    fn client_ports_take_precedence_over_bus_ports() {
        let node = |port, clustered| {
            let mut conf = Config::default();
            conf.port = port;
            conf.cluster_enabled = clustered;
            NodeSpec::new(format!("n{port}"), conf)
        };
        let all = planned_addresses(&Plan::new(
            "t",
            vec![node(20000, true), node(30000, true), node(21000, false)],
        ));
        let at = |port| all.get(&Addr { ip: Address::LOCALHOST, port }).copied();
        assert_eq!(at(30000), Some(NodePort::client(HostId(1))));
        assert_eq!(at(40000), Some(NodePort::bus(HostId(1))));
        assert_eq!(at(31000), None, "only cluster nodes have a bus port");
    }
}
