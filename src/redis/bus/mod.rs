//! The cluster bus, which is `cluster.c` in Redis. [`Bus`] is the state of one node, which is
//! `server.cluster` in Redis.
//!
//! Read these modules first:
//!
//! - [`node`], [`table`]: `clusterNode`, and the node table (its order is in `dict`, failure
//!   reports in `fail_reports`, PONG times of healthy nodes in `recent`)
//! - [`packet`], [`gossip`]: the header and the gossip section of a packet, and how they are filled
//!   and read (`sampler` picks the nodes in large clusters)
//! - [`ping`], [`receive`]: `clusterCron` and `clusterProcessPacket`
//! - [`failure`]: PFAIL, failure reports, FAIL, the cluster state
//! - [`failover`], `rank`: elections, votes, promotion, manual failover; which replica starts first
//!
//! The other modules are [`links`] (connections, MEET, FORGET), `roles` (masters, replicas,
//! shards), [`slots`] (claims, epochs, replica migration), [`owners`] (the owner of each slot),
//! `open_slots` (slots being moved) and [`nodes_conf`] (`saved_table` is the table as it was last
//! saved). `prefetch` only makes large clusters faster.
//!
//! The bus has no access to the keyspace or to replication. The server passes the necessary values
//! in [`Host`], and carries out the [`Order`]s that the bus returns.

mod dict;
mod fail_reports;
pub mod failover;
pub mod failure;
pub mod gossip;
pub mod links;
pub mod node;
pub mod nodes_conf;
mod open_slots;
pub mod owners;
pub mod packet;
pub mod ping;
mod prefetch;
mod rank;
pub mod receive;
mod recent;
mod roles;
mod sampler;
mod saved_table;
pub mod slots;
#[cfg(test)]
mod steps;
pub mod table;

use std::{collections::BTreeMap, sync::Arc};

use super::registry::{Endpoint, NodeName};
use super::{Cx, rules::MeetRetry};
use crate::base::{Rng, address, rng::Counter};
use crate::params::{Config, GOSSIP_SHARE};
use crate::redis::request::Command;
use crate::slot::SlotSet;
use crate::trace::{FactId, NodeId};
use failover::{Election, ManualFailover};
use node::{ME, flag};
use owners::SlotOwners;
use packet::kind;
use ping::Pongs;
use table::NodeTable;

/// The number of nodes from which the simulation takes shortcuts that leave the times of failovers
/// unchanged.
pub const LARGE_CLUSTER: usize = 200;

/// Server state that callers pass to the bus.
#[derive(Clone, Copy, Debug, Default)]
pub struct Host {
    /// The replication offset: `master_repl_offset` on a master, or the processed offset on a
    /// replica.
    pub repl_offset: i64,
    /// Whether `masterhost` is set.
    pub has_masterhost: bool,
    /// Whether the replication link to the master is up.
    pub repl_connected: bool,
    /// When this replica's data was last up to date, in Unix seconds; 0 if it has not been in sync
    /// since boot.
    pub repl_last_io: u64,
    /// Redis's cached clocks: `server.mstime` in ms, and `server.unixtime` in seconds.
    pub mstime: u64,
    pub unixtime: u64,
    /// Whether any database has keys. If not, there is nothing to delete when this node loses a
    /// slot.
    pub has_keys: bool,
}

/// An action that the bus asks the server to perform.
#[derive(Clone, Debug, PartialEq)]
pub enum Order {
    /// Become (or stay) a replica of this address. redis: replicationSetMaster @7.0.15
    Follow { ip: std::net::Ipv4Addr, port: u16 },
    /// Become a master. redis: replicationUnsetMaster @7.0.15
    Lead,
    /// Recompute the cluster state after the preceding orders.
    UpdateState,
    /// redis: pauseClients, CLIENT_PAUSE_WRITE @7.0.15
    PauseWrites { ms: u64 },
    /// Resume processing writes.
    Unpause,
    /// Delete the keys in a slot that this node has lost. redis: delKeysInSlot @7.0.15
    DeleteKeys { slot: u16 },
    /// Empty the dataset, after CLUSTER RESET or CLUSTER REPLICATE NO ONE on a replica.
    FlushAll,
    /// Deliver a message that was published on another node.
    Publish { words: Command, shard: bool },
    /// Unsubscribe clients from shard channels in slots that this shard has lost. redis:
    /// removeChannelsInSlot @7.0.15
    CloseChannels(Box<SlotSet>),
    /// Exit with this code.
    Exit { code: i32 },
}

/// Work deferred to `before_sleep`. redis: CLUSTER_TODO_* @7.0.15
pub mod todo {
    pub const HANDLE_FAILOVER: u8 = 1;
    pub const UPDATE_STATE: u8 = 2;
    pub const SAVE_CONFIG: u8 = 4;
    pub const FSYNC_CONFIG: u8 = 8;
    pub const HANDLE_MANUALFAILOVER: u8 = 16;
    /// Broadcast this node's role and epoch in a PONG.
    pub const BROADCAST: u8 = 32;
}

/// `server.cluster` and the static variables of cluster.c. Times are the host's `mstime()`, 0 if
/// never.
///
/// The fields that every heartbeat uses come first, so that they share cache lines.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub struct Bus {
    pub current_epoch: u64,
    rng_gossip: Counter,
    iteration: u64,
    /// Number of PFAIL nodes at the last run of clusterCron. At most this many of them are appended
    /// to a gossip section.
    pub stats_pfail_nodes: u32,
    pub todo: u8,
    pub state_ok: bool,
    /// Whether this node has moved to another shard and does not have that shard's data yet.
    has_foreign_data: bool,
    /// The type of incoming packets to drop. Set by DEBUG DROP-CLUSTER-PACKET-FILTER.
    pub dropped_kind: u8,
    /// A copy of `cluster-node-timeout` in ms, so that a heartbeat does not have to load `conf`.
    node_timeout: u64,
    pub manual: ManualFailover,
    pub nodes: NodeTable,
    /// The server's redis.conf.
    pub conf: Arc<Config>,
    /// The announced address and ports from redis.conf. If no address is configured, the node
    /// discovers its own.
    announced: Endpoint,
    pub orders: Vec<Order>,
    pub stats_sent: [u64; kind::COUNT],
    pub stats_received: [u64; kind::COUNT],
    /// Bytes sent and received, each as a pair of total and Pub/Sub bytes. Counted only in versions
    /// that report them.
    pub bytes: [[u64; 2]; 2],
    rng_ping: Rng,
    pub election: Election,
    /// The number of times a replica has been attached to a master.
    attachments: u32,
    /// The shard id that each node announced, indexed by row. See [`Bus::shard`].
    shards: Vec<NodeId>,
    /// The node table as it was last saved to nodes.conf.
    saved: Option<Arc<saved_table::SavedTable>>,
    pub last_vote_epoch: u64,
    /// The number of masters with slots at the last `clusterUpdateState`.
    pub size: u32,
    pub owners: SlotOwners,
    pub migrating_to: BTreeMap<u16, NodeId>,
    pub importing_from: BTreeMap<u16, NodeId>,
    pub owner_not_claiming: Option<Box<SlotSet>>,
    /// Nodes removed by CLUSTER FORGET, each with the time in ms at which its ban expires.
    pub blacklist: Vec<(NodeId, u64)>,
    among_minority_time: u64,
    first_call_time: u64,
    rng_election: Rng,
    rng_name: Rng,
    /// The latest failure or failover trace event. Later events emitted by the cron cite it as
    /// their cause.
    because: FactId,
}

impl Bus {
    /// The size in bytes of the fields that every heartbeat uses.
    pub(in crate::redis) const HOT_BYTES: usize = std::mem::offset_of!(Bus, bytes);

    /// Creates the state of a new node, which has a random id and knows no other nodes.
    ///
    /// redis: clusterInit @7.0.15
    pub fn new(cx: &mut Cx<'_>, conf: Arc<Config>) -> Bus {
        let mut rng_name = cx.stream("node id");
        let name = NodeName::random(&mut rng_name);
        Bus::named(cx, conf, name, rng_name)
    }

    fn named(cx: &mut Cx<'_>, conf: Arc<Config>, name: NodeName, rng_name: Rng) -> Bus {
        let id = cx.names.node(name);
        cx.names.set_owner(id, cx.host);
        let meets_again = cx.rules.cluster.meet_retry == MeetRetry::Again;
        let mut bus = Bus {
            announced: announced(&conf),
            node_timeout: conf.cluster_node_timeout,
            conf,
            nodes: NodeTable::new(cx.stream("node table").u64(), meets_again),
            current_epoch: 0,
            last_vote_epoch: 0,
            state_ok: false,
            size: 1,
            owners: SlotOwners::default(),
            migrating_to: BTreeMap::new(),
            importing_from: BTreeMap::new(),
            owner_not_claiming: None,
            election: Election::default(),
            manual: ManualFailover::default(),
            todo: 0,
            stats_sent: [0; kind::COUNT],
            stats_received: [0; kind::COUNT],
            bytes: [[0; 2]; 2],
            stats_pfail_nodes: 0,
            blacklist: Vec::new(),
            orders: Vec::new(),
            among_minority_time: 0,
            first_call_time: 0,
            iteration: 0,
            dropped_kind: kind::NONE,
            attachments: 0,
            has_foreign_data: false,
            shards: Vec::new(),
            saved: None,
            rng_ping: cx.stream("random ping"),
            rng_gossip: Counter::named(cx.stream("gossip").u64(), 0, 0, 0),
            rng_election: cx.stream("election"),
            rng_name,
            because: FactId::NONE,
        };
        bus.add_row(id, name, flag::MYSELF | flag::MASTER, cx.now.ms());
        bus.update_myself(cx);
        bus
    }

    /// Reseeds the random generators so that a cloned run can diverge from the original.
    pub(in crate::redis) fn branch(&mut self, salt: u64) {
        let all = [&mut self.rng_ping, &mut self.rng_election, &mut self.rng_name];
        for rng in all {
            rng.branch(salt);
        }
        self.rng_gossip.branch(salt);
    }

    pub fn reconfigure(&mut self, cx: &mut Cx<'_>, conf: Arc<Config>) {
        self.announced = announced(&conf);
        self.node_timeout = conf.cluster_node_timeout;
        self.conf = conf;
        self.update_myself(cx);
    }

    /// Updates the node table's settings and this node's own entry from the configuration.
    ///
    /// redis: deriveAnnouncedPorts, clusterUpdateMyselfIp, clusterUpdateMyselfFlags,
    /// clusterUpdateMyselfHostname @7.0.15
    fn update_myself(&mut self, cx: &mut Cx<'_>) {
        let rules = &cx.rules.cluster;
        let nodes = &mut self.nodes;
        nodes.percent = self.conf.set_number(GOSSIP_SHARE).unwrap_or(rules.gossip_percent);
        nodes.is_consecutive = rules.gossip_consecutive;
        nodes.has_odds = false;
        self.derive_my_endpoint(cx);
        let (set, clear) = if self.conf.cluster_replica_no_failover {
            (flag::NOFAILOVER, 0)
        } else {
            (0, flag::NOFAILOVER)
        };
        let old = self.me().flags;
        self.set_flags(ME, set, clear);
        if self.me().flags != old {
            self.todo |= todo::SAVE_CONFIG;
        }
        let hostname =
            Some(self.conf.cluster_announce_hostname.as_str()).filter(|name| !name.is_empty());
        if self.me().rare().hostname.as_deref() != hostname {
            let hostname = hostname.map(Arc::from);
            self.me_mut().rare_mut().hostname = hostname;
        }
    }

    fn derive_my_endpoint(&mut self, cx: &mut Cx<'_>) {
        let old = cx.names.endpoint_of(self.me().endpoint);
        let ip = self.announced.ip.or(old.ip);
        self.me_mut().endpoint = cx.names.endpoint(Endpoint { ip, ..self.announced });
    }

    /// Runs the work deferred to the end of this turn, before the turn's packets are sent.
    ///
    /// redis: clusterBeforeSleep @7.0.15
    pub fn before_sleep(&mut self, cx: &mut Cx<'_>, host: &Host) {
        let flags = std::mem::take(&mut self.todo);
        if flags == 0 {
            return;
        }
        // Versions with the rule `fail.starts-failover-at-once` update the cluster state before a
        // failover, others after it.
        let state_first = cx.rules.cluster.fail_schedules_failover;
        if flags & todo::UPDATE_STATE != 0 && state_first {
            self.update_state(cx);
        }
        if flags & todo::HANDLE_MANUALFAILOVER != 0 {
            if self.me().is(flag::SLAVE) {
                self.handle_manual_failover(cx, host);
                self.handle_slave_failover(cx, host);
            }
        } else if flags & todo::HANDLE_FAILOVER != 0 {
            self.handle_slave_failover(cx, host);
        }
        if flags & todo::UPDATE_STATE != 0 && !state_first {
            self.update_state(cx);
        }
        if flags & todo::SAVE_CONFIG != 0 {
            self.save(cx, flags & todo::FSYNC_CONFIG != 0);
        }
        if flags & todo::BROADCAST != 0 {
            self.broadcast_pong(cx, host, Pongs::All);
        }
    }
}

/// redis: deriveAnnouncedPorts @7.0.15
fn announced(c: &Config) -> Endpoint {
    let or = |announced: u16, own: u16| if announced != 0 { announced } else { own };
    Endpoint {
        ip: address::read(&c.cluster_announce_ip),
        port: or(c.cluster_announce_port, c.port),
        cport: or(c.cluster_announce_bus_port, c.bus_port() as u16),
    }
}
