//! Loads a cluster's nodes and checks whether they agree on slot ownership.

use super::node::{Node, signature};
use super::step::{Event, Flow, Step};
use super::tool::Tool;
use crate::base::Dur;
use crate::redis::{Addr, Cx};
use crate::resp::Value;
use crate::text::{NodeFlags, parse_nodes};

/// Delay before the first consistency check, which gives the nodes time to start joining.
const BEFORE_JOIN: Dur = Dur::secs(1);
/// Interval between consistency checks while the nodes are joining.
const JOIN_POLL: Dur = Dur::secs(1);

/// Looks up a field in an INFO reply. redis: redis-cli.c getInfoField @7.0.15
pub(super) fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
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
    start: usize,
    at: Stage,
    friends: Vec<usize>,
}

#[derive(Clone, Copy, Debug)]
enum Stage {
    Connect,
    Info,
    Nodes,
    /// Connecting to the node at this index of `friends`.
    Friend(usize),
    /// Waiting for the CLUSTER NODES reply from the node at this index of `friends`.
    FriendNodes(usize),
}

impl Load {
    pub fn from(start: usize) -> Load {
        Load { start, at: Stage::Connect, friends: Vec::new() }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match (self.at, event) {
            (Stage::Connect, Event::Refused(error)) => {
                tool.fail(cx, no_connection(tool.addr(self.start), error))
            }
            (Stage::Connect, Event::Go) if tool.nodes[self.start].conn.is_none() => {
                Flow::Connect(self.start)
            }
            (Stage::Connect, _) => {
                self.at = Stage::Info;
                Flow::ask(self.start, "INFO")
            }
            (Stage::Info, event) => {
                if !is_cluster(tool, cx, self.start, event) {
                    return Flow::Fail;
                }
                self.at = Stage::Nodes;
                Flow::ask(self.start, "CLUSTER NODES")
            }
            (Stage::Nodes, event) => {
                let Some(reply) = tool.checked(cx, self.start, event) else { return Flow::Fail };
                let Ok(nodes) = parse_nodes(text_of(&reply)) else {
                    return tool.fail(cx, "Error: invalid CLUSTER NODES reply");
                };
                tool.list = vec![self.start];
                for line in &nodes.nodes {
                    match Node::address_in(line) {
                        _ if line.flags.has(NodeFlags::MYSELF) => {
                            tool.nodes[self.start].learn(line)
                        }
                        Some(addr) => {
                            let friend = tool.add(addr);
                            tool.nodes[friend].learn(line);
                            self.friends.push(friend);
                        }
                        None if !line.flags.has(NodeFlags::SLAVE) => tool.unreachable_masters += 1,
                        None => {}
                    }
                }
                self.friend(tool, cx, 0)
            }
            (Stage::Friend(i), Event::Refused(error)) => {
                tool.println(cx, no_connection(tool.addr(self.friends[i]), error));
                self.lost_friend(tool, cx, i)
            }
            (Stage::Friend(i), _) => {
                self.at = Stage::FriendNodes(i);
                Flow::ask(self.friends[i], "CLUSTER NODES")
            }
            (Stage::FriendNodes(i), event) => {
                let friend = self.friends[i];
                if !learn_itself(tool, friend, &event) {
                    say!(tool, cx, "[ERR] Unable to load info for node {}", tool.addr(friend));
                    return self.lost_friend(tool, cx, i);
                }
                // Nodes that the first node considers failed are left out, even if they reply.
                if tool.nodes[friend].failed {
                    return self.lost_friend(tool, cx, i);
                }
                tool.list.push(friend);
                self.friend(tool, cx, i + 1)
            }
        }
    }

    fn friend(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&friend) = self.friends.get(i) else {
            tool.count_replicas(cx);
            return Flow::Done;
        };
        self.at = Stage::Friend(i);
        Flow::Connect(friend)
    }

    fn lost_friend(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let friend = self.friends[i];
        tool.unreachable_masters += u32::from(!tool.nodes[friend].slave);
        tool.disconnect(cx, friend);
        self.friend(tool, cx, i + 1)
    }
}

/// Returns redis-cli's error message for a failed connection. redis: redis-cli.c
/// clusterManagerNodeConnect @7.0.15
pub fn no_connection(addr: Addr, error: &str) -> String {
    format!("Could not connect to Redis at {addr}: {error}")
}

/// redis: redis-cli.c clusterManagerNodeIsCluster @7.0.15
fn is_cluster(tool: &mut Tool, cx: &mut Cx<'_>, node: usize, event: Event) -> bool {
    let addr = tool.addr(node);
    let error = match &event {
        Event::Reply(Value::Error(error)) => error.as_str(),
        Event::Reply(value)
            if field(text_of(value), "cluster_enabled").is_some_and(|v| v != "0") =>
        {
            return true;
        }
        _ => "is not configured as a cluster node.",
    };
    say!(tool, cx, "[ERR] Node {addr} {error}");
    false
}

/// Updates a node from its own line of CLUSTER NODES. Returns false if there is no valid reply.
fn learn_itself(tool: &mut Tool, node: usize, event: &Event) -> bool {
    let Event::Reply(value) = event else { return false };
    // Parse only the node's own line, because parsing all lines would be slow in a large cluster.
    let is_mine =
        |line: &&str| line.split(' ').nth(2).is_some_and(|flags| flags.contains("myself"));
    let Ok(nodes) = parse_nodes(text_of(value).lines().find(is_mine).unwrap_or_default()) else {
        return false;
    };
    if let Some(line) = nodes.myself() {
        tool.nodes[node].learn(line);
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
    /// Number of replies so far. The requests are INFO, CLUSTER NODES, INFO and CLUSTER INFO, in
    /// this order.
    question: u8,
}

impl Inspect {
    pub fn node(node: usize) -> Inspect {
        Inspect { node, question: 0 }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = self.node;
        match event {
            Event::Go if tool.nodes[node].conn.is_none() => return Flow::Connect(node),
            Event::Go | Event::Connected => return Flow::ask(node, "INFO"),
            Event::Refused(error) => {
                tool.error = Some(error.to_string());
                return tool.fail(cx, no_connection(tool.addr(node), error));
            }
            _ => {}
        }
        self.question += 1;
        let info = match &event {
            Event::Reply(value) => Some(text_of(value)),
            _ => None,
        };
        match self.question {
            1 if is_cluster(tool, cx, node, event.clone()) => Flow::ask(node, "CLUSTER NODES"),
            2 => match tool.checked(cx, node, event.clone()) {
                Some(_) if learn_itself(tool, node, &event) => Flow::ask(node, "INFO"),
                _ => Flow::Fail,
            },
            3 if info.is_some_and(|info| !info.contains("db0:")) => Flow::ask(node, "CLUSTER INFO"),
            4 if info.and_then(|info| field(info, "cluster_known_nodes")) == Some("1") => {
                Flow::Done
            }
            1 => Flow::Fail,
            _ => {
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

/// Checks whether all nodes agree on slot ownership, and stores the result in [`Tool::ok`].
///
/// redis: redis-cli.c clusterManagerIsConfigConsistent @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Consistent {
    asked: usize,
    first: Option<String>,
}

impl Consistent {
    pub fn run(&mut self, tool: &mut Tool, _: &mut Cx<'_>, event: Event) -> Flow {
        tool.ok = true;
        if tool.list.len() <= 1 {
            return Flow::Done;
        }
        match event {
            Event::Go => return Flow::ask(tool.list[0], "CLUSTER NODES"),
            Event::Reply(value) if !value.is_error() => {
                let found = signature(text_of(&value));
                tool.ok = found.is_some()
                    && self.first.as_ref().is_none_or(|f| Some(f) == found.as_ref());
                self.first = self.first.take().or(found);
            }
            _ => tool.ok = false,
        }
        self.asked += 1;
        match tool.list.get(self.asked) {
            Some(&node) if tool.ok => Flow::ask(node, "CLUSTER NODES"),
            _ => Flow::Done,
        }
    }
}

/// Waits until all nodes agree on slot ownership. If that takes too long, prints the nodes that may
/// be unreachable.
///
/// redis: redis-cli.c clusterManagerWaitForClusterJoin, clusterManagerGetLinkStatus @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Join {
    at: JoinStage,
    rounds: u32,
    /// Unreachable addresses, each with the nodes that have no link to it.
    links: Vec<(String, Vec<String>)>,
}

#[derive(Clone, Copy, Debug, Default)]
enum JoinStage {
    #[default]
    Begin,
    Waited,
    Asked,
    Slept,
    Links(usize),
}

impl Join {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.at {
            JoinStage::Begin => {
                self.at = JoinStage::Waited;
                Flow::Sleep(BEFORE_JOIN)
            }
            JoinStage::Waited => {
                tool.println(cx, "Waiting for the cluster to join");
                self.look()
            }
            JoinStage::Asked if tool.ok => {
                tool.print(cx, "\n");
                Flow::Done
            }
            JoinStage::Asked => {
                tool.print(cx, ".");
                self.at = JoinStage::Slept;
                Flow::Sleep(JOIN_POLL)
            }
            JoinStage::Slept => {
                self.rounds += 1;
                if self.rounds > 20 + tool.list.len() as u32 * 15 / 100 {
                    self.rounds = 0;
                    self.links.clear();
                    self.at = JoinStage::Links(0);
                    return Flow::ask(tool.list[0], "CLUSTER NODES");
                }
                self.look()
            }
            JoinStage::Links(i) => {
                if let Some(value) = tool.checked(cx, tool.list[i], event) {
                    self.note_links(tool, tool.list[i], text_of(&value));
                }
                if let Some(&next) = tool.list.get(i + 1) {
                    self.at = JoinStage::Links(i + 1);
                    return Flow::ask(next, "CLUSTER NODES");
                }
                self.show_links(tool, cx);
                self.look()
            }
        }
    }

    fn look(&mut self) -> Flow {
        self.at = JoinStage::Asked;
        Flow::Call(vec![Step::from(Consistent::default())])
    }

    fn note_links(&mut self, tool: &Tool, node: usize, nodes: &str) {
        let Ok(nodes) = parse_nodes(nodes) else { return };
        for line in nodes.nodes.iter().filter(|l| !l.flags.has(NodeFlags::MYSELF)) {
            if line.connected && !line.flags.has(NodeFlags::HANDSHAKE) {
                continue;
            }
            let address = format!("{}:{}@{}", line.ip, line.port, line.cport);
            let from = tool.addr(node).to_string();
            match self.links.iter_mut().find(|(a, _)| *a == address) {
                Some((_, list)) => list.push(from),
                None => self.links.push((address, vec![from])),
            }
        }
    }

    /// redis: redis-cli.c clusterManagerGetDisconnectedLinks @7.0.15
    ///
    /// deviates: nodes are listed in order of discovery. redis-cli uses hash table order.
    fn show_links(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) {
        if self.links.is_empty() {
            return;
        }
        say!(tool, cx, "\nWarning: {} node(s) may be unreachable", self.links.len());
        for (address, from) in &self.links {
            let (host, cport) = address.rsplit_once('@').unwrap_or((address, ""));
            let ip = host.rsplit_once(':').map_or(host, |(ip, _)| ip);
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
