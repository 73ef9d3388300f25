//! The servers of the replication recorder, as each scenario and variant configures them.

use std::sync::Arc;

use crate::fidelity::script::empty_plan;
use engine::base::Address;
use engine::base::Bytes;
use engine::params::{Config, ReplicaOf, Source};
use engine::redis::data::keyspace::{Databases, Object};
use engine::redis::{Disk, Rdb};
use engine::world::plan::{NodeSpec, Plan};

/// The master's port. Those of the replicas follow it.
pub const PORT: u16 = 24_000;
const MASTER_IP: Address = Address::v4(127, 0, 2, 1);

/// What the recorder does in a scenario.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Procedure {
    Handshake,
    Lag,
    Cut,
    FullSync,
    Unknown,
}

impl Procedure {
    pub fn of(scenario: &str) -> Procedure {
        match scenario {
            "R1handshake" => Procedure::Handshake,
            "R1lag" => Procedure::Lag,
            "R1cut" => Procedure::Cut,
            "R1full" => Procedure::FullSync,
            _ => Procedure::Unknown,
        }
    }
}

/// Parameters for one variant of the R1cut scenario, which cuts the network between master and
/// replica. Without `seconds`, the replication connection is killed instead.
pub struct Cut {
    backlog: &'static str,
    /// Writes per second.
    pub rate: u64,
    pub seconds: Option<f64>,
    /// `repl-timeout`, in seconds.
    timeout: u32,
}

impl Cut {
    pub fn of(variant: &str) -> Cut {
        let cut = Cut { backlog: "1mb", rate: 200, seconds: Some(8.0), timeout: 5 };
        match variant {
            "short2" => Cut { seconds: Some(2.0), timeout: 60, ..cut },
            "long20_t60" => Cut { seconds: Some(20.0), timeout: 60, ..cut },
            "killlink" => Cut { seconds: None, timeout: 60, ..cut },
            "d8_64k_20" => Cut { backlog: "64kb", rate: 20, ..cut },
            "d8_64k_200" => Cut { backlog: "64kb", ..cut },
            "d8_256k_200" => Cut { backlog: "256kb", ..cut },
            _ => cut,
        }
    }
}

/// Returns the deployment of a trial: m1, r1 and so on, at the recorder's addresses. The script
/// starts the nodes.
pub fn plan(scenario: &str, variant: &str, base: &Plan) -> Plan {
    let procedure = Procedure::of(scenario);
    let mut conf = shared_conf(procedure, variant);
    let mut master = node("m1".into(), 0, &conf);
    if procedure == Procedure::FullSync {
        // The replica starts on its own, and the script sends it REPLICAOF.
        master.disk = initial_disk(variant);
    } else {
        conf.replicaof = Some(ReplicaOf { host: MASTER_IP.to_string(), port: PORT });
    }
    let replicas = if procedure == Procedure::Lag { 2 } else { 1 };
    let mut nodes = vec![master];
    nodes.extend((1..=replicas).map(|index| node(format!("r{index}"), index, &conf)));
    empty_plan(base, scenario, nodes)
}

fn node(name: String, index: u8, conf: &Config) -> NodeSpec {
    let mut conf = conf.clone();
    conf.port = PORT + u16::from(index);
    let ip = MASTER_IP.after(index.into());
    NodeSpec { ip, ..NodeSpec::new(name, conf) }
}

fn shared_conf(procedure: Procedure, variant: &str) -> Config {
    let mut conf = Config::default();
    let mut set = |name: &str, value: &str| {
        let _ = conf.set(name, &[value], Source::File);
    };
    set("save", "");
    let transfer = variant.rsplit_once('_').map_or(variant, |(transfer, _)| transfer);
    match (procedure, transfer) {
        (Procedure::Handshake | Procedure::FullSync, "disk") => set("repl-diskless-sync", "no"),
        (Procedure::Handshake | Procedure::FullSync, "diskless0") => {
            set("repl-diskless-sync-delay", "0")
        }
        (Procedure::FullSync, "swapdb") => {
            set("repl-diskless-sync-delay", "0");
            set("repl-diskless-load", "swapdb");
        }
        (Procedure::Cut, _) => {
            let cut = Cut::of(variant);
            set("repl-timeout", &cut.timeout.to_string());
            set("repl-backlog-size", cut.backlog);
            set("repl-ping-replica-period", "2");
            set("repl-diskless-sync-delay", "0");
        }
        _ => {}
    }
    conf
}

/// Returns a disk holding the recorder's initial dataset of 1000-byte values. The suffix of the
/// variant name gives the total size in MB.
fn initial_disk(variant: &str) -> Disk {
    let mb: u64 = variant.rsplit_once('_').and_then(|(_, n)| n.parse().ok()).unwrap_or(1);
    let value = Bytes::from(vec![b'x'; 1000]);
    let mut data = Databases::default();
    for i in 0..mb * 1000 {
        data.set(format!("key:{i}").as_bytes(), Object::String(value.clone()));
    }
    let rdb = Rdb::portable(Arc::new(data));
    Disk { rdb: Some(Arc::new(rdb)), ..Disk::default() }
}
