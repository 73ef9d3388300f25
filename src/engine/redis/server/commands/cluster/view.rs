//! CLUSTER NODES, SLOTS, SHARDS, INFO and other reports.

use super::super::info::InfoText;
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

pub fn myid(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(server, cx, |bus, cx, _| Ok(Value::bulk(cx.names.node_name(bus.me().id).to_string())))
}

pub fn myshardid(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(server, cx, |bus, cx, _| {
        Ok(Value::bulk(cx.names.node_name(bus.shard(ME)).of_shard().to_string()))
    })
}

/// redis: clusterGenNodesDescription @7.0.15
pub fn nodes(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    with_view(server, cx, caller, |view| {
        let lines = view.bus.nodes.order().iter().map(|&node| view.node_line(node) + "\n");
        Ok(Value::text(lines.collect::<String>()))
    })
}

/// CLUSTER REPLICAS id, CLUSTER SLAVES id
pub fn replicas(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    with_view(server, cx, caller, |view| match lookup_node(view.bus, view.cx, &args[2]) {
        None => unknown_node(&args[2]),
        Some(node) if view.bus.row(node).is_replica() => {
            refuse("The specified node is not a master")
        }
        Some(node) => Ok(Value::bulks(
            view.bus
                .listed_replicas(view.cx, node)
                .into_iter()
                .map(|replica| view.node_line(replica)),
        )),
    })
}

/// CLUSTER COUNT-FAILURE-REPORTS id
pub fn count_failure_reports(
    server: &mut Server,
    cx: &mut Cx<'_>,
    _: Caller,
    args: &Command,
) -> Reply {
    on_bus(server, cx, |bus, cx, _| match lookup_node(bus, cx, &args[2]) {
        None => unknown_node(&args[2]),
        Some(node) => Ok(Value::Int(bus.count_failure_reports(cx, node).into())),
    })
}

pub fn info(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let moves =
        if cx.release().includes(REDIS_8_4) { server.slot_migration_info() } else { String::new() };
    on_bus(server, cx, |bus, cx, _| Ok(Value::text(info_with(bus, &cx.rules.texts) + &moves)))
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
    let mut out = InfoText::default();
    out.put("cluster_state", if bus.state_ok { "ok" } else { "fail" });
    out.put("cluster_slots_assigned", assigned);
    out.put("cluster_slots_ok", assigned - fail - pfail);
    out.put("cluster_slots_pfail", pfail);
    out.put("cluster_slots_fail", fail);
    if texts.counts_lost_nodes {
        write_failing_nodes(bus, &mut out);
    }
    out.put("cluster_known_nodes", bus.nodes.len());
    out.put("cluster_size", bus.size);
    out.put("cluster_current_epoch", bus.current_epoch);
    out.put("cluster_my_epoch", bus.shown_epoch(bus.me()));
    write_traffic(bus, texts, &mut out);
    if texts.limits_links {
        out.put("total_cluster_links_buffer_limit_exceeded", bus.overfull_links);
    }
    let InfoText(text) = out;
    text
}

fn write_traffic(bus: &Bus, texts: &Texts, out: &mut InfoText) {
    let directions = [("sent", &bus.sent), ("received", &bus.received)];
    for (direction, traffic) in directions {
        for kind in Kind::ALL {
            let count = traffic.packets(kind);
            if count > 0 {
                out.put(&format!("cluster_stats_messages_{}_{direction}", kind.name()), count);
            }
        }
        out.put(&format!("cluster_stats_messages_{direction}"), traffic.all_packets());
    }
    if !texts.counts_bytes {
        return;
    }
    for (direction, traffic) in directions {
        out.put(&format!("cluster_stats_bytes_{direction}"), traffic.bytes);
    }
    for (direction, traffic) in directions {
        out.put(&format!("cluster_stats_pubsub_bytes_{direction}"), traffic.pubsub_bytes);
    }
    // Modules are not simulated, so these counters are always zero.
    out.put("cluster_stats_module_bytes_sent", 0);
    out.put("cluster_stats_module_bytes_received", 0);
}

/// Counts the PFAIL and FAIL nodes, first overall and then among voters only.
fn write_failing_nodes(bus: &Bus, out: &mut InfoText) {
    let count = |is: fn(&Row) -> bool| bus.in_order().filter(|row| is(row)).count();
    let suspected = count(|row| !row.failed() && row.timed_out());
    let failed = count(Row::failed);
    let suspected_voters = count(|row| !row.failed() && row.timed_out() && row.may_vote());
    let failed_voters = count(|row| row.failed() && row.may_vote());
    out.put("cluster_nodes_pfail", suspected);
    out.put("cluster_nodes_fail", failed);
    out.put("cluster_voting_nodes_pfail", suspected_voters);
    out.put("cluster_voting_nodes_fail", failed_voters);
}

/// Formats the address of a node for replies.
struct ShownNode<'a> {
    row: &'a Row,
    at: Endpoint,
    prefer: EndpointType,
}

impl ShownNode<'_> {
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
    fn shown(&self, node: Node) -> ShownNode<'_> {
        let row = self.bus.row(node);
        ShownNode { row, at: row.endpoint_for(self.client, self.cx.names), prefer: self.prefer }
    }

    /// redis: clusterGenNodeDescription @7.0.15
    fn node_line(&self, node: Node) -> String {
        let open = self.bus.row(node).is(Flags::MYSELF).then(|| self.bus.open_slots());
        let open = open.as_ref().map(|(to, from)| (&to[..], &from[..]));
        self.bus.nodes.line(node).text(self.cx.names, self.shown(node).at, open, None)
    }

    fn id(&self, node: Node) -> Value {
        Value::Bulk(Hex(&self.cx.names.node_name(self.bus.row(node).id).0).digits().to_vec())
    }

    /// redis: replicationGetSlaveOffset @7.0.15
    fn offset(&self, node: Node) -> i64 {
        let row = self.bus.row(node);
        if node != ME {
            row.repl_offset
        } else if row.is_replica() && !self.host.has_masterhost {
            0
        } else {
            self.host.repl_offset
        }
    }

    /// redis: addNodeToNodeReply @7.0.15
    fn slots_node(&self, node: Node) -> Value {
        let shown = self.shown(node);
        let mut others = Vec::new();
        if self.prefer != EndpointType::Ip {
            others.push(("ip", shown.ip()));
        }
        if self.prefer != EndpointType::Hostname
            && let Some(name) = shown.hostname()
        {
            others.push(("hostname", name));
        }
        let port = Value::Int(shown.at.port.into());
        let mut entry = vec![shown.endpoint(Value::Nil), port, self.id(node)];
        if self.cx.rules.texts.slots_tell_more {
            entry.push(Value::fields(others));
        }
        Value::Array(entry)
    }

    /// redis: addNodeDetailsToShardReply @7.0.15
    fn shard_node(&self, node: Node) -> Value {
        let shown = self.shown(node);
        let row = shown.row;
        let replica = row.is_replica();
        let health = match self.offset(node) {
            _ if row.failed() => "fail",
            0 if replica => "loading",
            _ => "online",
        };
        let mut fields = vec![("id", self.id(node))];
        fields.extend((shown.at.port != 0).then(|| ("port", Value::Int(shown.at.port.into()))));
        fields.push(("ip", shown.ip()));
        fields.push(("endpoint", shown.endpoint(Value::bulk(""))));
        fields.extend(shown.hostname().map(|name| ("hostname", name)));
        fields.push(("role", Value::bulk(if replica { "replica" } else { "master" })));
        fields.push(("replication-offset", Value::Int(self.offset(node))));
        fields.push(("health", Value::bulk(health)));
        Value::fields(fields)
    }

    fn by_master(&self) -> Vec<Vec<Node>> {
        let masters = self.bus.nodes.order().iter().filter(|&&node| self.bus.row(node).is_master());
        masters
            .map(|&node| {
                std::iter::once(node).chain(self.bus.listed_replicas(self.cx, node)).collect()
            })
            .collect()
    }

    /// Groups the nodes by shard. Shards are in node table order, and the nodes within a shard are
    /// in order of discovery.
    fn by_shard(&self) -> Vec<Vec<Node>> {
        let mut shards: Vec<(NodeId, Vec<Node>)> = Vec::new();
        for &node in
            self.bus.nodes.order().iter().filter(|&&node| !self.bus.row(node).in_handshake())
        {
            let shard = self.bus.shard(node);
            match shards.iter_mut().find(|(known, _)| *known == shard) {
                Some((_, nodes)) => nodes.push(node),
                None => shards.push((shard, vec![node])),
            }
        }
        for (_, nodes) in shards.iter_mut() {
            nodes.sort();
        }
        shards.into_iter().map(|(_, nodes)| nodes).collect()
    }
}

fn with_view(
    server: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    f: impl FnOnce(&View<'_, '_>) -> Reply,
) -> Reply {
    let prefer = server.conf.cluster_preferred_endpoint_type;
    let client = server.client(caller.conn).map(|client| client.peer.ip);
    on_bus(server, cx, |bus, cx, host| f(&View { bus, cx, host, prefer, client }))
}

/// redis: clusterReplyMultiBulkSlots @7.0.15
pub fn slots(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    with_view(server, cx, caller, |view| {
        let owned =
            view.bus.owners.runs().filter_map(|(run, owner)| Some((run, view.bus.find(owner?)?)));
        let rows = owned.map(|(run, node)| {
            let bounds = [Value::Int((*run.start()).into()), Value::Int((*run.end()).into())];
            // redis: isReplicaAvailable @7.0.15
            let is_available =
                |&node: &Node| !view.bus.row(node).failed() && view.offset(node) != 0;
            let replicas = view.bus.listed_replicas(view.cx, node).into_iter().filter(is_available);
            let nodes = std::iter::once(node).chain(replicas).map(|n| view.slots_node(n));
            Value::Array(bounds.into_iter().chain(nodes).collect())
        });
        Ok(Value::Array(rows.collect()))
    })
}

/// redis: clusterReplyShards @7.0.15
pub fn shards(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    with_view(server, cx, caller, |view| {
        let texts = &view.cx.rules.texts;
        let shards = if texts.tells_shards { view.by_shard() } else { view.by_master() };
        let shards = shards.into_iter().map(|nodes| {
            let owner = nodes.iter().map(|&node| view.bus.row(node)).find(|row| row.numslots > 0);
            let ranges = owner.map_or_else(Vec::new, |row| view.cx.names.slots(row.slots).ranges());
            let bounds = ranges.iter().flat_map(|range| [*range.start(), *range.end()]);
            let slots = bounds.map(|slot| Value::Int(slot.into())).collect();
            let members = nodes.iter().map(|&n| view.shard_node(n)).collect();
            let mut fields = vec![("slots", Value::Array(slots)), ("nodes", Value::Array(members))];
            if texts.names_shards {
                let id = view.cx.names.node_name(view.bus.shard(nodes[0])).of_shard();
                fields.push(("id", Value::bulk(id.to_string())));
            }
            Value::fields(fields)
        });
        Ok(Value::Array(shards.collect()))
    })
}

/// redis: addReplyClusterLinkDescription @7.0.15
/// deviates: send buffers are shown as empty, and an inbound link appears with its first packet.
pub fn links(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(server, cx, |bus, cx, _| {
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
