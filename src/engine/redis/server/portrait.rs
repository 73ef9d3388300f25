//! A server that never runs, but has the state that a real one has reported. See `world::real`.

use std::sync::Arc;

use super::Server;
use super::command::{CommandFlags, find};
use super::dispatch::first_slot;
use crate::base::Address;
use crate::params::Config;
use crate::redis::bus::Bus;
use crate::redis::registry::NodeName;
use crate::redis::repl::{LinkState, ReplicaLink, ReplicaState};
use crate::redis::request::Command;
use crate::redis::{Addr, Cx, Disk, NodesFile, NodesImage};
use crate::redis_output::{ClusterInfo, InfoSection};
use crate::resp::Value;
use crate::trace::ConnId;

/// What a real server says about itself.
pub(crate) struct SelfReport {
    pub info: InfoSection,
    /// CLUSTER NODES and CLUSTER INFO.
    pub cluster: Option<(Arc<NodesImage>, ClusterInfo)>,
}

impl SelfReport {
    fn number(&self, name: &str) -> Option<i64> {
        self.info.get(name)?.parse().ok()
    }

    fn says(&self, name: &str, value: &str) -> bool {
        self.info.get(name) == Some(value)
    }
}

impl Server {
    /// Returns a server without data. `before` is the previous portrait of the same process.
    pub(crate) fn portrait(
        cx: &mut Cx<'_>,
        conf: Arc<Config>,
        pid: u32,
        report: &SelfReport,
        before: Option<&Server>,
    ) -> Server {
        let nodes_conf = report.cluster.as_ref().map(|(nodes, _)| NodesFile::Image(nodes.clone()));
        let mut server = Server::boot(cx, conf, &Disk { nodes_conf, ..Disk::default() }, pid);
        if let (Some(bus), Some((nodes, info))) = (&mut server.bus, &report.cluster) {
            complete_bus(bus, nodes, info.state_ok);
            bus.size = info.size;
        }
        server.portray_replication(cx, report);
        server.loading = report.says("loading", "1");
        server.persist.bgsave_ok = !report.says("rdb_last_bgsave_status", "err");
        if let Some(before) = before.filter(|before| before.is_master() == server.is_master()) {
            server.last_write_accepted = before.last_write_accepted;
        }
        server
    }

    fn portray_replication(&mut self, cx: &Cx<'_>, report: &SelfReport) {
        let master = report.info.get("master_host").zip(report.number("master_port"));
        self.repl.masterhost =
            master.and_then(|(host, port)| self.resolve_address(cx, host, port as u16));
        let repl = &mut self.repl;
        repl.state = match master {
            None => LinkState::None,
            Some(_) if report.says("master_link_status", "up") => LinkState::Connected,
            Some(_) if report.says("master_sync_in_progress", "1") => LinkState::Transfer,
            Some(_) => LinkState::Connect,
        };
        // Redis reports -1 for "never".
        let time_ago = |name| cx.now.unix().checked_sub(u64::try_from(report.number(name)?).ok()?);
        repl.last_io = time_ago("master_last_io_seconds_ago").unwrap_or(0);
        repl.down_since = time_ago("master_link_down_since_seconds");
        repl.offset = report.number("master_repl_offset").unwrap_or(0);
        repl.reploff = report.number("slave_repl_offset").unwrap_or(0);
        let id = |name| Some(NodeName::from_hex(report.info.get(name)?)?.0);
        repl.replid = id("master_replid").unwrap_or_default();
        repl.replid2 = id("master_replid2").unwrap_or_default();
        repl.second_offset = report.number("second_repl_offset").filter(|&offset| offset >= 0);
        let lines = (0..).map_while(|i| report.info.get(&format!("slave{i}")));
        repl.replicas = lines.filter_map(|line| replica(line, cx.now.unix())).collect();
        self.good_replicas = report.number("min_slaves_good_slaves").unwrap_or(0) as usize;
    }

    /// Traces a real server's reply to a write, as the model does with its own.
    pub(crate) fn note_real_reply(&mut self, cx: &mut Cx<'_>, request: &Command, reply: &Value) {
        if let Some(found) = find(request)
            && found.spec.has_any(CommandFlags::WRITE)
        {
            self.trace_write(cx, reply, || first_slot(found.spec, request));
        }
    }
}

/// Returns the bus of a real node with this table.
pub(crate) fn portray_bus(
    cx: &mut Cx<'_>,
    conf: Arc<Config>,
    nodes: &NodesImage,
    state_ok: bool,
) -> Bus {
    let mut bus = Bus::load(cx, conf, nodes);
    complete_bus(&mut bus, nodes, state_ok);
    bus.size = bus.nodes.voters().all;
    bus
}

/// Adds what a node that starts from nodes.conf would not take over.
fn complete_bus(bus: &mut Bus, nodes: &NodesImage, state_ok: bool) {
    bus.state_ok = state_ok;
    bus.current_epoch = nodes.current_epoch;
    for line in &nodes.nodes {
        let Some(node) = bus.find(line.id) else { continue };
        bus.nodes.set_heartbeat(node, line.heartbeat);
        let mut row = bus.nodes.update(node);
        row.link = line.connected.then_some(ConnId::NONE);
        row.link_up = line.connected;
    }
}

/// Parses a line of INFO such as `ip=10.0.0.2,port=6379,state=online,offset=14,lag=0`.
fn replica(line: &str, unix: u64) -> Option<ReplicaLink> {
    let field =
        |name: &str| line.split(',').find_map(|field| field.strip_prefix(name)?.strip_prefix('='));
    let ack_time = unix.saturating_sub(field("lag")?.parse().ok()?);
    let addr = Addr { ip: Address::parse(field("ip")?), port: field("port")?.parse().ok()? };
    let mut link = ReplicaLink::new(ConnId::NONE, addr, ack_time);
    link.ack_offset = field("offset")?.parse().ok()?;
    if field("state")? == "online" {
        link.state = ReplicaState::Online { streaming: true };
    }
    Some(link)
}
