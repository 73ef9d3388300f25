//! Loads a cluster's nodes and checks whether they agree on slot ownership.

use super::node::{Node, signature};
use super::step::{Event, Flow, Step, StepResult};
use super::tool::Tool;
use crate::base::Dur;
use crate::redis::{Addr, Cx};
use crate::redis_output::{NodeFlags, NodeLine, parse_nodes};
use crate::resp::Value;

/// Delay before the first consistency check, which gives the nodes time to start joining.
const BEFORE_JOIN: Dur = Dur::secs(1);
/// Interval between consistency checks while the nodes are joining.
const JOIN_POLL: Dur = Dur::secs(1);

/// Looks up a field in an INFO reply. redis: redis-cli.c getInfoField @7.0.15
pub(super) fn info_field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    // The first line is a heading, so each field follows a newline.
    let begin = ["\n", name, ":"].concat();
    let value = &info[memchr::memmem::find(info.as_bytes(), begin.as_bytes())? + begin.len()..];
    value.lines().next()
}

fn text_of(value: &Value) -> &str {
    value.as_str().unwrap_or("")
}

/// Loads the cluster layout from a seed node, by connecting to every node that the seed knows and
/// querying its state.
/// redis: redis-cli.c clusterManagerLoadInfoFromNode @7.0.15
#[derive(Clone, Debug)]
pub(super) struct Load {
    seed: usize,
    stage: LoadStage,
    /// The other nodes that the seed knows.
    friends: Vec<usize>,
    /// Whether nodes that have failed stay in the cluster's list.
    keeps_unreachable: bool,
}

#[derive(Clone, Copy, Debug)]
enum LoadStage {
    Connect,
    Info,
    Nodes,
    /// Connecting to the node at this index of `friends`.
    Friend(usize),
    /// Waiting for the CLUSTER NODES reply from the node at this index of `friends`.
    FriendNodes(usize),
}

impl Load {
    pub fn from(seed: usize) -> Load {
        Load { seed, stage: LoadStage::Connect, friends: Vec::new(), keeps_unreachable: false }
    }

    /// valkey: valkey-cli.c clusterManagerCommandDeleteNode @9.1
    pub fn keeping_unreachable(self, keeps_unreachable: bool) -> Load {
        Load { keeps_unreachable, ..self }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match (self.stage, event) {
            (LoadStage::Connect, Event::Refused(error)) => {
                tool.print_refusal(cx, tool.addr(self.seed), error);
                Flow::Fail
            }
            (LoadStage::Connect, Event::Go) if tool.nodes[self.seed].conn.is_none() => {
                Flow::Connect(self.seed)
            }
            (LoadStage::Connect, _) => {
                self.stage = LoadStage::Info;
                Flow::ask(self.seed, "INFO")
            }
            (LoadStage::Info, event) => {
                if !is_cluster(tool, cx, self.seed, event) {
                    return Flow::Fail;
                }
                self.stage = LoadStage::Nodes;
                Flow::ask(self.seed, "CLUSTER NODES")
            }
            (LoadStage::Nodes, event) => {
                let Some(reply) = tool.check_reply(cx, self.seed, event) else { return Flow::Fail };
                let Ok(nodes) = parse_nodes(text_of(&reply)) else {
                    return tool.fail(cx, "Error: invalid CLUSTER NODES reply");
                };
                tool.cluster_nodes = vec![self.seed];
                for line in &nodes.nodes {
                    self.add_listed_node(tool, line);
                }
                self.connect_to_friend(tool, cx, 0)
            }
            (LoadStage::Friend(i), Event::Refused(error)) => {
                tool.print_refusal(cx, tool.addr(self.friends[i]), error);
                self.skip_friend(tool, cx, i)
            }
            (LoadStage::Friend(i), _) => {
                self.stage = LoadStage::FriendNodes(i);
                Flow::ask(self.friends[i], "CLUSTER NODES")
            }
            (LoadStage::FriendNodes(i), event) => {
                let friend = self.friends[i];
                if !load_own_line(tool, friend, &event) {
                    say!(tool, cx, "[ERR] Unable to load info for node {}", tool.addr(friend));
                    return self.skip_friend(tool, cx, i);
                }
                // Nodes that the first node considers failed are left out, even if they reply.
                if tool.nodes[friend].failed {
                    return self.skip_friend(tool, cx, i);
                }
                tool.cluster_nodes.push(friend);
                self.connect_to_friend(tool, cx, i + 1)
            }
        }
    }

    /// Records a line of the seed's CLUSTER NODES.
    fn add_listed_node(&mut self, tool: &mut Tool, line: &NodeLine) {
        if line.flags.has(NodeFlags::MYSELF) {
            tool.nodes[self.seed].update_from(line);
        } else if let Some(addr) = Node::address_in(line) {
            let friend = tool.add_node(addr);
            tool.nodes[friend].update_from(line);
            if self.keeps_unreachable {
                let counts = line.slots.iter().map(|&(first, last)| last - first + 1);
                tool.nodes[friend].slots_count = counts.sum();
            }
            self.friends.push(friend);
        } else if !line.flags.has(NodeFlags::SLAVE) {
            tool.unreachable_masters += 1;
        }
    }

    fn connect_to_friend(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&friend) = self.friends.get(i) else {
            tool.count_replicas(cx);
            return Flow::Done;
        };
        self.stage = LoadStage::Friend(i);
        Flow::Connect(friend)
    }

    fn skip_friend(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let friend = self.friends[i];
        tool.unreachable_masters += u32::from(!tool.nodes[friend].slave);
        if self.keeps_unreachable {
            tool.cluster_nodes.push(friend);
        } else {
            tool.disconnect(cx, friend);
        }
        self.connect_to_friend(tool, cx, i + 1)
    }
}

/// Returns redis-cli's error message for a failed connection.
///
/// redis: redis-cli.c clusterManagerNodeConnect @7.0.15
pub fn connect_error(addr: Addr, error: &str) -> String {
    format!("Could not connect to Redis at {addr}: {error}")
}

/// redis: redis-cli.c clusterManagerNodeIsCluster @7.0.15
fn is_cluster(tool: &mut Tool, cx: &mut Cx<'_>, node: usize, event: Event) -> bool {
    let addr = tool.addr(node);
    let error = match &event {
        Event::Reply(Value::Error(error)) => error.as_str(),
        Event::Reply(value)
            if info_field(text_of(value), "cluster_enabled").is_some_and(|v| v != "0") =>
        {
            return true;
        }
        _ => "is not configured as a cluster node.",
    };
    say!(tool, cx, "[ERR] Node {addr} {error}");
    false
}

/// Updates a node from its own line of CLUSTER NODES. Returns false if there is no valid reply.
fn load_own_line(tool: &mut Tool, node: usize, event: &Event) -> bool {
    let Event::Reply(value) = event else { return false };
    // Parse only the node's own line, because parsing all lines would be slow in a large cluster.
    let is_mine =
        |line: &&str| line.split(' ').nth(2).is_some_and(|flags| flags.contains("myself"));
    let Ok(nodes) = parse_nodes(text_of(value).lines().find(is_mine).unwrap_or_default()) else {
        return false;
    };
    if let Some(line) = nodes.myself() {
        tool.nodes[node].update_from(line);
    }
    !value.is_error()
}

/// Checks a node before it joins. It must be in cluster mode, know no other nodes, and have no keys
/// in database 0.
///
/// redis: redis-cli.c clusterManagerNodeIsEmpty, clusterManagerNodeLoadInfo @7.0.15
#[derive(Clone, Debug)]
pub(super) struct Inspect {
    node: usize,
    stage: InspectStage,
}

/// What the next reply is checked for.
#[derive(Clone, Copy, Debug)]
enum InspectStage {
    ClusterMode,
    OwnLine,
    NoKeys,
    NoOtherNodes,
}

impl Inspect {
    pub fn node(node: usize) -> Inspect {
        Inspect { node, stage: InspectStage::ClusterMode }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = self.node;
        match event {
            Event::Go if tool.nodes[node].conn.is_none() => return Flow::Connect(node),
            Event::Go | Event::Connected => return Flow::ask(node, "INFO"),
            Event::Refused(error) => {
                tool.error = Some(error.to_string());
                tool.print_refusal(cx, tool.addr(node), error);
                return Flow::Fail;
            }
            _ => {}
        }
        let info = match &event {
            Event::Reply(value) => Some(text_of(value)),
            _ => None,
        };
        match self.stage {
            InspectStage::ClusterMode => {
                if !is_cluster(tool, cx, node, event) {
                    return Flow::Fail;
                }
                self.stage = InspectStage::OwnLine;
                Flow::ask(node, "CLUSTER NODES")
            }
            InspectStage::OwnLine => {
                if tool.check_reply(cx, node, event.clone()).is_none()
                    || !load_own_line(tool, node, &event)
                {
                    return Flow::Fail;
                }
                self.stage = InspectStage::NoKeys;
                Flow::ask(node, "INFO")
            }
            InspectStage::NoKeys if info.is_some_and(|info| !info.contains("db0:")) => {
                self.stage = InspectStage::NoOtherNodes;
                Flow::ask(node, "CLUSTER INFO")
            }
            InspectStage::NoOtherNodes
                if info.and_then(|info| info_field(info, "cluster_known_nodes")) == Some("1") =>
            {
                Flow::Done
            }
            InspectStage::NoKeys | InspectStage::NoOtherNodes => {
                let not_empty = "is not empty. Either the node already knows other nodes (check \
                                 with CLUSTER NODES) or contains some key in database 0.";
                let error = if let Event::Reply(Value::Error(error)) = &event {
                    error.as_str()
                } else {
                    not_empty
                };
                tool.fail(cx, format!("[ERR] Node {} {error}", tool.addr(node)))
            }
        }
    }
}

/// Checks whether all nodes agree on slot ownership. Returns [`StepResult::Consistent`].
///
/// redis: redis-cli.c clusterManagerIsConfigConsistent @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Consistent {
    asked: usize,
    first_signature: Option<String>,
}

impl Consistent {
    pub fn run(&mut self, tool: &mut Tool, _: &mut Cx<'_>, event: Event) -> Flow {
        if tool.cluster_nodes.len() <= 1 {
            return Flow::Return(StepResult::Consistent(true));
        }
        let found = match event {
            Event::Go => return Flow::ask(tool.cluster_nodes[0], "CLUSTER NODES"),
            Event::Reply(value) if !value.is_error() => signature(text_of(&value)),
            _ => None,
        };
        if self.first_signature.is_none() {
            self.first_signature.clone_from(&found);
        }
        let agrees = found.is_some() && found == self.first_signature;
        self.asked += 1;
        match tool.cluster_nodes.get(self.asked) {
            Some(&node) if agrees => Flow::ask(node, "CLUSTER NODES"),
            _ => Flow::Return(StepResult::Consistent(agrees)),
        }
    }
}

/// Waits until all nodes agree on slot ownership. If that takes too long, prints the nodes that may
/// be unreachable.
///
/// redis: redis-cli.c clusterManagerWaitForClusterJoin, clusterManagerGetLinkStatus @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Join {
    stage: JoinStage,
    rounds: u32,
    /// Unreachable addresses, each with the nodes that have no link to it.
    unreachable: Vec<(BusAddress, Vec<Addr>)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct BusAddress {
    ip: String,
    port: u16,
    cport: u16,
}

#[derive(Clone, Copy, Debug, Default)]
enum JoinStage {
    #[default]
    Begin,
    Waited,
    Asked,
    Slept,
    /// Asking the node at this index of [`Tool::cluster_nodes`] for the state of its links.
    Links(usize),
}

/// Returns how often redis-cli polls before it looks for broken links: 20 times, plus 15% of the
/// number of nodes.
fn rounds_before_link_check(tool: &Tool) -> u32 {
    20 + tool.cluster_nodes.len() as u32 * 15 / 100
}

impl Join {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.stage {
            JoinStage::Begin => {
                self.stage = JoinStage::Waited;
                Flow::Sleep(BEFORE_JOIN)
            }
            JoinStage::Waited => {
                tool.println(cx, "Waiting for the cluster to join");
                self.check_consistency()
            }
            JoinStage::Asked if matches!(event, Event::Returned(StepResult::Consistent(true))) => {
                tool.print(cx, "\n");
                Flow::Done
            }
            JoinStage::Asked => {
                tool.print(cx, ".");
                self.stage = JoinStage::Slept;
                Flow::Sleep(JOIN_POLL)
            }
            JoinStage::Slept => {
                self.rounds += 1;
                if self.rounds > rounds_before_link_check(tool) {
                    self.rounds = 0;
                    self.unreachable.clear();
                    self.stage = JoinStage::Links(0);
                    return Flow::ask(tool.cluster_nodes[0], "CLUSTER NODES");
                }
                self.check_consistency()
            }
            JoinStage::Links(i) => {
                if let Some(value) = tool.check_reply(cx, tool.cluster_nodes[i], event) {
                    self.record_unreachable(tool, tool.cluster_nodes[i], text_of(&value));
                }
                if let Some(&next) = tool.cluster_nodes.get(i + 1) {
                    self.stage = JoinStage::Links(i + 1);
                    return Flow::ask(next, "CLUSTER NODES");
                }
                self.show_unreachable(tool, cx);
                self.check_consistency()
            }
        }
    }

    fn check_consistency(&mut self) -> Flow {
        self.stage = JoinStage::Asked;
        Flow::Call(vec![Step::from(Consistent::default())])
    }

    fn record_unreachable(&mut self, tool: &Tool, node: usize, nodes: &str) {
        let Ok(nodes) = parse_nodes(nodes) else { return };
        for line in nodes.nodes.iter().filter(|l| !l.flags.has(NodeFlags::MYSELF)) {
            if line.connected && !line.flags.has(NodeFlags::HANDSHAKE) {
                continue;
            }
            let address = BusAddress { ip: line.ip.clone(), port: line.port, cport: line.cport };
            let from = tool.addr(node);
            match self.unreachable.iter_mut().find(|(a, _)| *a == address) {
                Some((_, list)) => list.push(from),
                None => self.unreachable.push((address, vec![from])),
            }
        }
    }

    /// redis: redis-cli.c clusterManagerGetDisconnectedLinks @7.0.15
    ///
    /// deviates: nodes are listed in order of discovery. redis-cli uses hash table order.
    fn show_unreachable(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) {
        if self.unreachable.is_empty() {
            return;
        }
        say!(tool, cx, "\nWarning: {} node(s) may be unreachable", self.unreachable.len());
        for (BusAddress { ip, cport, .. }, from) in &self.unreachable {
            say!(tool, cx, " - The port {cport} of node {ip} may be unreachable from:");
            for source in from {
                say!(tool, cx, "   {source}");
            }
            tool.println(cx, "Cluster bus ports must be reachable by every node.");
            tool.println(
                cx,
                "Remember that cluster bus ports are different from standard instance ports.",
            );
        }
    }
}
