//! Simulates the loss of processes in a Sentinel deployment.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::instance::Instances as _;
use super::sentinels::{Part, Process, Watch};
use super::trial::{downtime, for_trial, nodes};
use super::trouble::{PORT, ip};
use engine::base::Dur;
use engine::params::{Config, MonitorConf, ReplicaOf, SENTINEL_PORT, SentinelConf};
use engine::redis::rules::Rules;
use engine::rerun::drills::KILL;
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::net::NetModel;
use engine::world::plan::{Formation, NodeSpec, Plan, Start};

const SETTLING_TIME: Dur = Dur::secs(2);

impl Watch {
    /// Simulates the loss of these processes. Returns the outage in ms, which ends when a sentinel
    /// names a new master. `None` if no master has replaced the old one in time.
    pub fn outage(&self, lost: &BTreeSet<usize>, seed: u64) -> Option<f64> {
        let before = for_trial(&self.world()?, seed);
        downtime(&before, &self.nodes(lost), &KILL, &|| true)?.ms().filter(|&ms| ms > 0.0)
    }

    /// Returns a model of the layout. `None` if it does not form.
    pub fn world(&self) -> Option<World> {
        let mut w = World::new(Arc::new(self.plan()), 1, Level::Headline);
        if !w.run_until_formed() {
            return None;
        }
        w.run_for(SETTLING_TIME);
        Some(w)
    }

    /// Returns the nodes of [`Watch::world`] that are down after a loss.
    pub fn nodes(&self, lost: &BTreeSet<usize>) -> Vec<HostId> {
        nodes(&(lost | &self.down()))
    }

    /// Returns a plan of the deployment on a local network, with a separate address for each
    /// process.
    pub(super) fn plan(&self) -> Plan {
        let master = self.processes.iter().position(|process| process.part == Part::Master);
        let master_ip = ip(0, master.unwrap_or(0)).to_string();
        let rules = Arc::new(Rules::of(self.version));
        let mut nodes = Vec::new();
        for (index, process) in self.processes.iter().enumerate() {
            let mut spec = NodeSpec::new(node_name(index), config(process, &master_ip));
            spec.ip = ip(0, index);
            spec.start = Start::Random(Dur::ms(200));
            spec.rules = rules.clone();
            if process.part == Part::Sentinel {
                spec.sentinel = Some(Arc::new(self.sentinel_conf(&master_ip)));
            }
            nodes.push(spec);
        }
        Plan {
            formation: Formation::Sentinel,
            network: NetModel::LAN,
            ..Plan::new("what if", nodes)
        }
    }

    fn sentinel_conf(&self, master_ip: &str) -> SentinelConf {
        let quorum = self.quorum.max(1) as i64;
        let mut monitor = MonitorConf::new(&self.name, master_ip, PORT, quorum);
        monitor.down_after_ms = self.down_after_ms.max(1);
        monitor.failover_timeout_ms = self.failover_timeout_ms.max(1);
        SentinelConf { masters: vec![monitor], ..SentinelConf::default() }
    }
}

fn config(process: &Process, master_ip: &str) -> Config {
    let mut conf = Config::default();
    conf.save.clear();
    conf.port = if process.part == Part::Sentinel { SENTINEL_PORT } else { PORT };
    conf.replica_priority = if process.stale { 0 } else { process.priority };
    if process.part == Part::Replica {
        conf.replicaof = Some(ReplicaOf { host: master_ip.into(), port: PORT });
    }
    conf
}

fn node_name(index: usize) -> String {
    format!("p{index}")
}
