//! CLUSTER NODES, SLOTS, SHARDS, INFO and other reports.

use super::super::{Caller, Command, Cx, Reply, Server, Value, refuse};
use super::{lookup_node, on_bus, unknown_node};
use crate::base::release::REDIS_8_4;
use crate::base::{Address, Hex};
use crate::params::EndpointType;
use crate::redis::bus::node::{Flags, ME, Node, Row};
use crate::redis::bus::{Bus, Host, packet::Kind, time::Mstime};
use crate::redis::registry::Endpoint;
use crate::redis::rules::{Rules, Texts};
use crate::trace::NodeId;

pub fn myid(s: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(s, cx, |bus, cx, _| Ok(Value::bulk(cx.names.node_name(bus.me().id).to_string())))
}

pub fn myshardid(s: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(s, cx, |bus, cx, _| {
        Ok(Value::bulk(cx.names.node_name(bus.shard(ME)).of_shard().to_string()))
    })
}

/// redis: clusterGenNodesDescription @7.0.15
pub fn nodes(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    with_view(s, cx, caller, |v| {
        let lines = v.bus.nodes.order().iter().map(|&r| v.node_line(r) + "\n");
        Ok(Value::text(lines.collect::<String>()))
    })
}

/// CLUSTER REPLICAS id, CLUSTER SLAVES id
pub fn replicas(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    with_view(s, cx, caller, |v| match lookup_node(v.bus, v.cx, &args[2]) {
        None => unknown_node(&args[2]),
        Some(r) if v.bus.row(r).is_replica() => refuse("The specified node is not a master"),
        Some(r) => {
            Ok(Value::bulks(v.bus.listed_replicas(v.cx, r).into_iter().map(|s| v.node_line(s))))
        }
    })
}

/// CLUSTER COUNT-FAILURE-REPORTS id
pub fn count_failure_reports(s: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    on_bus(s, cx, |bus, cx, _| match lookup_node(bus, cx, &args[2]) {
        None => unknown_node(&args[2]),
        Some(r) => Ok(Value::Int(bus.count_failure_reports(cx, r).into())),
    })
}

pub fn info(s: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let moves =
        if cx.release().includes(REDIS_8_4) { s.slot_migration_info() } else { String::new() };
    on_bus(s, cx, |bus, cx, _| Ok(Value::text(info_with(bus, &cx.rules.texts) + &moves)))
}

/// Returns the CLUSTER INFO text in the format of Redis 7.0.
pub fn info_text(bus: &Bus) -> String {
    info_with(bus, &Rules::default().texts)
}

fn info_with(bus: &Bus, texts: &Texts) -> String {
    let slots = |is: fn(&Row) -> bool| {
        bus.in_order().filter(move |row| is(row)).map(|row| u32::from(row.numslots))
    };
    let assigned: u32 = slots(|_| true).sum();
    let fail: u32 = slots(Row::failed).sum();
    let pfail: u32 = slots(|row| !row.failed() && row.timed_out()).sum();
    let ok = assigned - fail - pfail;
    let mut out = format!(
        "cluster_state:{}\r\ncluster_slots_assigned:{assigned}\r\ncluster_slots_ok:{ok}\r\n\
         cluster_slots_pfail:{pfail}\r\ncluster_slots_fail:{fail}\r\n{}cluster_known_nodes:{}\r\n\
         cluster_size:{}\r\ncluster_current_epoch:{}\r\ncluster_my_epoch:{}\r\n",
        if bus.state_ok { "ok" } else { "fail" },
        if texts.counts_lost_nodes { failing_node_counts(bus) } else { String::new() },
        bus.nodes.len(),
        bus.size,
        bus.current_epoch,
        bus.shown_epoch(bus.me()),
    );
    let directions = [("sent", &bus.sent), ("received", &bus.received)];
    for (direction, traffic) in directions {
        for kind in Kind::ALL {
            let count = traffic.packets(kind);
            if count > 0 {
                let name = kind.name();
                out.push_str(&format!("cluster_stats_messages_{name}_{direction}:{count}\r\n"));
            }
        }
        out.push_str(&format!("cluster_stats_messages_{direction}:{}\r\n", traffic.all_packets()));
    }
    if texts.counts_bytes {
        for (direction, traffic) in directions {
            out.push_str(&format!("cluster_stats_bytes_{direction}:{}\r\n", traffic.bytes));
        }
        for (direction, traffic) in directions {
            let bytes = traffic.pubsub_bytes;
            out.push_str(&format!("cluster_stats_pubsub_bytes_{direction}:{bytes}\r\n"));
        }
        // Modules are not simulated, so these counters are always zero.
        out.push_str(
            "cluster_stats_module_bytes_sent:0\r\ncluster_stats_module_bytes_received:0\r\n",
        );
    }
    if texts.limits_links {
        let count = bus.overfull_links;
        out.push_str(&format!("total_cluster_links_buffer_limit_exceeded:{count}\r\n"));
    }
    out
}

/// Returns the CLUSTER INFO lines that count PFAIL and FAIL nodes, first overall and then among
/// voters only.
fn failing_node_counts(bus: &Bus) -> String {
    let count = |is: fn(&Row) -> bool| bus.in_order().filter(|row| is(row)).count();
    let suspected = count(|r| !r.failed() && r.timed_out());
    let failed = count(Row::failed);
    let voters = (
        count(|r| !r.failed() && r.timed_out() && r.may_vote()),
        count(|r| r.failed() && r.may_vote()),
    );
    format!(
        "cluster_nodes_pfail:{suspected}\r\ncluster_nodes_fail:{failed}\r\ncluster_voting_nodes_pfail:{}\r\n\
         cluster_voting_nodes_fail:{}\r\n",
        voters.0, voters.1
    )
}

/// Formats the address of a node for replies.
struct Shown<'a> {
    row: &'a Row,
    at: Endpoint,
    prefer: EndpointType,
}

impl Shown<'_> {
    fn ip(&self) -> Value {
        Value::Bulk(self.at.ip.map_or(Vec::new(), |ip| ip.to_string().into_bytes()))
    }
    fn hostname(&self) -> Option<Value> {
        self.row.rare().hostname.as_deref().map(Value::bulk)
    }
    /// Returns the endpoint selected by `cluster-preferred-endpoint-type`, or `unknown` if that is
    /// set to `unknown-endpoint`.
    /// redis: getPreferredEndpoint @7.0.15
    fn endpoint(&self, unknown: Value) -> Value {
        match self.prefer {
            EndpointType::Ip => self.ip(),
            EndpointType::Hostname => self.hostname().unwrap_or(Value::bulk("?")),
            EndpointType::UnknownEndpoint => unknown,
        }
    }
}

/// The state that CLUSTER NODES, SLOTS and SHARDS report.
struct View<'a, 'b> {
    bus: &'a Bus,
    cx: &'a Cx<'b>,
    host: &'a Host,
    prefer: EndpointType,
    /// The address of the client that asks.
    client: Option<Address>,
}

impl View<'_, '_> {
    fn shown(&self, r: Node) -> Shown<'_> {
        let row = self.bus.row(r);
        Shown { row, at: row.endpoint_for(self.client, self.cx.names), prefer: self.prefer }
    }
    /// redis: clusterGenNodeDescription @7.0.15
    fn node_line(&self, r: Node) -> String {
        let open = self.bus.row(r).is(Flags::MYSELF).then(|| self.bus.open_slots());
        let open = open.as_ref().map(|(to, from)| (&to[..], &from[..]));
        self.bus.nodes.line(r).text(self.cx.names, self.shown(r).at, open, None)
    }
    fn id(&self, r: Node) -> Value {
        Value::Bulk(Hex(&self.cx.names.node_name(self.bus.row(r).id).0).digits().to_vec())
    }
    /// redis: replicationGetSlaveOffset @7.0.15
    fn offset(&self, r: Node) -> i64 {
        let replica = self.bus.row(r).is_replica();
        match (r, replica) {
            (ME, true) if !self.host.has_masterhost => 0,
            (ME, _) => self.host.repl_offset,
            _ => self.bus.row(r).repl_offset,
        }
    }

    /// redis: addNodeToNodeReply @7.0.15
    fn slots_node(&self, r: Node) -> Value {
        let shown = self.shown(r);
        let mut others = Vec::new();
        if self.prefer != EndpointType::Ip {
            others.push(("ip", shown.ip()));
        }
        if let (true, Some(name)) = (self.prefer != EndpointType::Hostname, shown.hostname()) {
            others.push(("hostname", name));
        }
        let port = Value::Int(shown.at.port.into());
        let mut node = vec![shown.endpoint(Value::Nil), port, self.id(r)];
        if self.cx.rules.texts.slots_tell_more {
            node.push(Value::fields(others));
        }
        Value::Array(node)
    }

    /// redis: addNodeDetailsToShardReply @7.0.15
    fn shard_node(&self, r: Node) -> Value {
        let shown = self.shown(r);
        let row = shown.row;
        let replica = row.is_replica();
        let health = match self.offset(r) {
            _ if row.failed() => "fail",
            0 if replica => "loading",
            _ => "online",
        };
        let mut fields = vec![("id", self.id(r))];
        fields.extend((shown.at.port != 0).then(|| ("port", Value::Int(shown.at.port.into()))));
        fields.push(("ip", shown.ip()));
        fields.push(("endpoint", shown.endpoint(Value::bulk(""))));
        fields.extend(shown.hostname().map(|name| ("hostname", name)));
        fields.push(("role", Value::bulk(if replica { "replica" } else { "master" })));
        fields.push(("replication-offset", Value::Int(self.offset(r))));
        fields.push(("health", Value::bulk(health)));
        Value::fields(fields)
    }
}

fn with_view(
    s: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    f: impl FnOnce(&View<'_, '_>) -> Reply,
) -> Reply {
    let prefer = s.conf.cluster_preferred_endpoint_type;
    let client = s.client(caller.conn).map(|client| client.peer.ip);
    on_bus(s, cx, |bus, cx, host| f(&View { bus, cx, host, prefer, client }))
}

/// redis: clusterReplyMultiBulkSlots @7.0.15
pub fn slots(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    with_view(s, cx, caller, |v| {
        let owned = v.bus.owners.runs().filter_map(|(run, owner)| Some((run, v.bus.find(owner?)?)));
        let rows = owned.map(|(run, r)| {
            let bounds = [Value::Int((*run.start()).into()), Value::Int((*run.end()).into())];
            // redis: isReplicaAvailable @7.0.15
            let is_available = |&r: &Node| !v.bus.row(r).failed() && v.offset(r) != 0;
            let replicas = v.bus.listed_replicas(v.cx, r).into_iter().filter(is_available);
            let nodes = std::iter::once(r).chain(replicas).map(|n| v.slots_node(n));
            Value::Array(bounds.into_iter().chain(nodes).collect())
        });
        Ok(Value::Array(rows.collect()))
    })
}

impl View<'_, '_> {
    fn by_master(&self) -> Vec<Vec<Node>> {
        let masters = self.bus.nodes.order().iter().filter(|&&r| self.bus.row(r).is_master());
        masters
            .map(|&r| std::iter::once(r).chain(self.bus.listed_replicas(self.cx, r)).collect())
            .collect()
    }

    /// Groups the nodes by shard. Shards are in node table order, and the nodes within a shard are
    /// in order of discovery.
    fn by_shard(&self) -> Vec<Vec<Node>> {
        let mut shards: Vec<(NodeId, Vec<Node>)> = Vec::new();
        for &r in self.bus.nodes.order().iter().filter(|&&r| !self.bus.row(r).in_handshake()) {
            let shard = self.bus.shard(r);
            match shards.iter_mut().find(|(known, _)| *known == shard) {
                Some((_, nodes)) => nodes.push(r),
                None => shards.push((shard, vec![r])),
            }
        }
        for (_, nodes) in shards.iter_mut() {
            nodes.sort();
        }
        shards.into_iter().map(|(_, nodes)| nodes).collect()
    }
}

/// redis: clusterReplyShards @7.0.15
pub fn shards(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    with_view(s, cx, caller, |v| {
        let texts = &v.cx.rules.texts;
        let shards = if texts.tells_shards { v.by_shard() } else { v.by_master() };
        let shards = shards.into_iter().map(|nodes| {
            let owner = nodes.iter().map(|&r| v.bus.row(r)).find(|row| row.numslots > 0);
            let ranges = owner.map_or_else(Vec::new, |row| v.cx.names.slots(row.slots).ranges());
            let bounds = ranges.iter().flat_map(|range| [*range.start(), *range.end()]);
            let slots = bounds.map(|slot| Value::Int(slot.into())).collect();
            let told = nodes.iter().map(|&n| v.shard_node(n)).collect();
            let mut fields = vec![("slots", Value::Array(slots)), ("nodes", Value::Array(told))];
            if texts.names_shards {
                let id = v.cx.names.node_name(v.bus.shard(nodes[0])).of_shard();
                fields.push(("id", Value::bulk(id.to_string())));
            }
            Value::fields(fields)
        });
        Ok(Value::Array(shards.collect()))
    })
}

/// redis: addReplyClusterLinkDescription @7.0.15
/// deviates: send buffers are shown as empty, and an inbound link appears with its first packet.
pub fn links(s: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(s, cx, |bus, cx, _| {
        bus.reveal_links(cx);
        let mut out = Vec::new();
        for row in bus.in_order() {
            let mut link = |direction, created: Option<Mstime>, readable: bool| {
                out.push(Value::fields([
                    ("direction", Value::bulk(direction)),
                    ("node", Value::bulk(cx.names.node_name(row.id).to_string())),
                    ("create-time", Value::Int(Mstime::or_zero(created) as i64)),
                    ("events", Value::bulk(if readable { "r" } else { "" })),
                    ("send-buffer-allocated", Value::Int(0)),
                    ("send-buffer-used", Value::Int(0)),
                ]));
            };
            if row.link.is_some() {
                link("to", row.link_created, row.link_up);
            }
            if row.inbound.is_some() {
                link("from", row.inbound_changed, true);
            }
        }
        Ok(Value::Array(out))
    })
}
