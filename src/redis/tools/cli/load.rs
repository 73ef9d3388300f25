//! Loads a cluster's nodes and checks whether they agree on slot ownership.

use super::node::{Node, signature};
use super::{Addr, Cx, Dur, Event, Flow, Step, Tool, Value};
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
    at: At,
    friends: Vec<usize>,
}

#[derive(Clone, Copy, Debug)]
enum At {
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
        Load { start, at: At::Connect, friends: Vec::new() }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match (self.at, event) {
            (At::Connect, Event::Refused(error)) => {
                t.fail(cx, no_connection(t.addr(self.start), error))
            }
            (At::Connect, Event::Go) if t.nodes[self.start].conn.is_none() => {
                Flow::Connect(self.start)
            }
            (At::Connect, _) => {
                self.at = At::Info;
                Flow::ask(self.start, "INFO")
            }
            (At::Info, event) => {
                if !is_cluster(t, cx, self.start, event) {
                    return Flow::Fail;
                }
                self.at = At::Nodes;
                Flow::ask(self.start, "CLUSTER NODES")
            }
            (At::Nodes, event) => {
                let Some(reply) = t.checked(cx, self.start, event) else { return Flow::Fail };
                let Ok(nodes) = parse_nodes(text_of(&reply)) else {
                    return t.fail(cx, "Error: invalid CLUSTER NODES reply");
                };
                t.list = vec![self.start];
                for line in &nodes.nodes {
                    match Node::address_in(line) {
                        _ if line.flags.has(NodeFlags::MYSELF) => t.nodes[self.start].learn(line),
                        Some(addr) => {
                            let friend = t.add(addr);
                            t.nodes[friend].learn(line);
                            self.friends.push(friend);
                        }
                        None if !line.flags.has(NodeFlags::SLAVE) => t.unreachable_masters += 1,
                        None => {}
                    }
                }
                self.friend(t, cx, 0)
            }
            (At::Friend(i), Event::Refused(error)) => {
                t.println(cx, no_connection(t.addr(self.friends[i]), error));
                self.lost_friend(t, cx, i)
            }
            (At::Friend(i), _) => {
                self.at = At::FriendNodes(i);
                Flow::ask(self.friends[i], "CLUSTER NODES")
            }
            (At::FriendNodes(i), event) => {
                let friend = self.friends[i];
                if !learn_itself(t, friend, &event) {
                    say!(t, cx, "[ERR] Unable to load info for node {}", t.addr(friend));
                    return self.lost_friend(t, cx, i);
                }
                // Nodes that the first node considers failed are left out, even if they reply.
                if t.nodes[friend].failed {
                    return self.lost_friend(t, cx, i);
                }
                t.list.push(friend);
                self.friend(t, cx, i + 1)
            }
        }
    }

    fn friend(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&friend) = self.friends.get(i) else {
            t.count_replicas(cx);
            return Flow::Done;
        };
        self.at = At::Friend(i);
        Flow::Connect(friend)
    }

    fn lost_friend(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let friend = self.friends[i];
        t.unreachable_masters += u32::from(!t.nodes[friend].slave);
        t.disconnect(cx, friend);
        self.friend(t, cx, i + 1)
    }
}

/// Returns redis-cli's error message for a failed connection. redis: redis-cli.c
/// clusterManagerNodeConnect @7.0.15
pub fn no_connection(addr: Addr, error: &str) -> String {
    format!("Could not connect to Redis at {addr}: {error}")
}

/// redis: redis-cli.c clusterManagerNodeIsCluster @7.0.15
fn is_cluster(t: &mut Tool, cx: &mut Cx<'_>, node: usize, event: Event) -> bool {
    let addr = t.addr(node);
    let error = match &event {
        Event::Reply(Value::Error(error)) => error.as_str(),
        Event::Reply(value)
            if field(text_of(value), "cluster_enabled").is_some_and(|v| v != "0") =>
        {
            return true;
        }
        _ => "is not configured as a cluster node.",
    };
    say!(t, cx, "[ERR] Node {addr} {error}");
    false
}

/// Updates a node from its own line of CLUSTER NODES. Returns false if there is no valid reply.
fn learn_itself(t: &mut Tool, node: usize, event: &Event) -> bool {
    let Event::Reply(value) = event else { return false };
    // Parse only the node's own line, because parsing all lines would be slow in a large cluster.
    let is_mine =
        |line: &&str| line.split(' ').nth(2).is_some_and(|flags| flags.contains("myself"));
    let Ok(nodes) = parse_nodes(text_of(value).lines().find(is_mine).unwrap_or_default()) else {
        return false;
    };
    if let Some(line) = nodes.myself() {
        t.nodes[node].learn(line);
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

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = self.node;
        match event {
            Event::Go if t.nodes[node].conn.is_none() => return Flow::Connect(node),
            Event::Go | Event::Connected => return Flow::ask(node, "INFO"),
            Event::Refused(error) => {
                t.error = Some(error.to_string());
                return t.fail(cx, no_connection(t.addr(node), error));
            }
            _ => {}
        }
        self.question += 1;
        match self.question {
            1 if is_cluster(t, cx, node, event.clone()) => Flow::ask(node, "CLUSTER NODES"),
            2 => match t.checked(cx, node, event.clone()) {
                Some(_) if learn_itself(t, node, &event) => Flow::ask(node, "INFO"),
                _ => Flow::Fail,
            },
            3 if matches!(&event, Event::Reply(v) if !text_of(v).contains("db0:")) => {
                Flow::ask(node, "CLUSTER INFO")
            }
            4 if matches!(&event, Event::Reply(v) if field(text_of(v), "cluster_known_nodes") == Some("1")) => {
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
                t.fail(cx, format!("[ERR] Node {} {error}", t.addr(node)))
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
    pub fn run(&mut self, t: &mut Tool, _: &mut Cx<'_>, event: Event) -> Flow {
        t.ok = true;
        if t.list.len() <= 1 {
            return Flow::Done;
        }
        match event {
            Event::Go => return Flow::ask(t.list[0], "CLUSTER NODES"),
            Event::Reply(value) if !value.is_error() => {
                let found = signature(text_of(&value));
                t.ok = found.is_some()
                    && self.first.as_ref().is_none_or(|f| Some(f) == found.as_ref());
                self.first = self.first.take().or(found);
            }
            _ => t.ok = false,
        }
        self.asked += 1;
        match t.list.get(self.asked) {
            Some(&node) if t.ok => Flow::ask(node, "CLUSTER NODES"),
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
    at: JoinAt,
    rounds: u32,
    /// Unreachable addresses, each with the nodes that have no link to it.
    links: Vec<(String, Vec<String>)>,
}

#[derive(Clone, Copy, Debug, Default)]
enum JoinAt {
    #[default]
    Begin,
    Waited,
    Asked,
    Slept,
    Links(usize),
}

impl Join {
    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.at {
            JoinAt::Begin => {
                self.at = JoinAt::Waited;
                Flow::Sleep(BEFORE_JOIN)
            }
            JoinAt::Waited => {
                t.println(cx, "Waiting for the cluster to join");
                self.look()
            }
            JoinAt::Asked if t.ok => {
                t.print(cx, "\n");
                Flow::Done
            }
            JoinAt::Asked => {
                t.print(cx, ".");
                self.at = JoinAt::Slept;
                Flow::Sleep(JOIN_POLL)
            }
            JoinAt::Slept => {
                self.rounds += 1;
                if self.rounds > 20 + t.list.len() as u32 * 15 / 100 {
                    self.rounds = 0;
                    self.links.clear();
                    self.at = JoinAt::Links(0);
                    return Flow::ask(t.list[0], "CLUSTER NODES");
                }
                self.look()
            }
            JoinAt::Links(i) => {
                if let Some(value) = t.checked(cx, t.list[i], event) {
                    self.note_links(t, t.list[i], text_of(&value));
                }
                if let Some(&next) = t.list.get(i + 1) {
                    self.at = JoinAt::Links(i + 1);
                    return Flow::ask(next, "CLUSTER NODES");
                }
                self.show_links(t, cx);
                self.look()
            }
        }
    }

    fn look(&mut self) -> Flow {
        self.at = JoinAt::Asked;
        Flow::Again(vec![Step::from(Consistent::default())])
    }

    fn note_links(&mut self, t: &Tool, node: usize, nodes: &str) {
        let Ok(nodes) = parse_nodes(nodes) else { return };
        for line in nodes.nodes.iter().filter(|l| !l.flags.has(NodeFlags::MYSELF)) {
            if line.connected && !line.flags.has(NodeFlags::HANDSHAKE) {
                continue;
            }
            let address = format!("{}:{}@{}", line.ip, line.port, line.cport);
            let from = t.addr(node).to_string();
            match self.links.iter_mut().find(|(a, _)| *a == address) {
                Some((_, list)) => list.push(from),
                None => self.links.push((address, vec![from])),
            }
        }
    }

    /// redis: redis-cli.c clusterManagerGetDisconnectedLinks @7.0.15
    ///
    /// deviates: nodes are listed in order of discovery. redis-cli uses hash table order.
    fn show_links(&mut self, t: &mut Tool, cx: &mut Cx<'_>) {
        if self.links.is_empty() {
            return;
        }
        say!(t, cx, "\nWarning: {} node(s) may be unreachable", self.links.len());
        for (address, from) in &self.links {
            let (host, cport) = address.rsplit_once('@').unwrap_or((address, ""));
            let ip = host.rsplit_once(':').map_or(host, |(ip, _)| ip);
            say!(t, cx, " - The port {cport} of node {ip} may be unreachable from:");
            for a in from {
                say!(t, cx, "   {a}");
            }
            t.println(cx, "Cluster bus ports must be reachable by every node.");
            t.println(
                cx,
                "Remember that cluster bus ports are different from standard instance ports.",
            );
        }
    }
}
