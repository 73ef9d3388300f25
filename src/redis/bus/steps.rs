//! Script tests of the bus: one node is real, and the scripts in `steps/` contain the packets of
//! the others.
//!
//! - `cluster n4>n1 n1:0-99 ...`: creates a cluster: n4 replicates n1, which has the slots 0-99;
//!   the first node is tested
//! - `cron`, `run 6s`: runs the cron once, or every 100 ms while the others answer its pings
//! - `wait 2s`: lets time pass without running the cron
//! - `silent n3`, `speaks n3`: n3 stops answering, or answers again
//! - `n2: pong epoch=7 n3=fail?`: n2 sends a PONG with a new epoch, which it keeps, and gossip
//!   about n3
//! - `n2: ping current=9 offset=5 of=n1 slots=0-9 forgot=n4`: other fields of the header, which n2
//!   keeps too
//! - `n2: auth-nack for=5 voted`: n2 denies its vote for epoch 5; with `voted`, because it has
//!   voted in that epoch
//! - `n2 accepts`, `n2 refuses`, `n2 hangs up`: the link to n2 is connected, refused or closed
//! - `n1 drops its link`, `n1 is replaced by n9`: n1 closes its link to the node; n9 answers at the
//!   address of n1
//! - `offset 100`, `synced`: sets the node's replication offset; marks the node as in sync with its
//!   master
//! - `FAILOVER FORCE`, `MEET 10.0.0.9`, `FORGET n3`, `REPLICATE n2`, `SETSLOT 5 n2`: commands to
//!   the node
//! - `MIGRATING 5 n2`, `IMPORTING 5 n2`, `open`: opens a slot; lists the open slots
//! - `config cluster-node-timeout 9000`: changes a directive of the node's redis.conf
//! - `ids fall`: before `cluster`: gives the first node the greatest id instead of the smallest
//! - `started`: after `cluster`: treats the node as just started
//! - `table`, `reports n3`: prints the node table; prints the number of failure reports about n3
//! - `lengths`, `gossip`: from now on, prints the length of packets, or the nodes in their gossip
//!   section
//!
//! The scripts in `steps/rules` test differences between versions. `rules KEY=VALUE ...` starts
//! again with these rules. A test also checks that the output changes if the first rule keeps its
//! Redis 7.0 value.

use crate::base::Address;

use super::node::{Flags, Heartbeat, ME, Node};
use super::nodes_conf::{NodeLine, NodesImage, flags_text};
use super::packet::{Body, Kind, MessageFlags, Packet};
use super::{Bus, Host, Order, gossip::Gossip, links::LinkTag, manual::FailoverOption};
use super::{receive::Link, time::Mstime};
use crate::base::Dur;
use crate::params::{Config, Source};
use crate::redis::registry::{Endpoint, NodeName};
use crate::redis::rig::{Rig, address, play, sections};
use crate::redis::{DiskWrite, Effect, Message, rules::Rules};
use crate::slot::SlotSet;
use crate::trace::{ConnId, HostId, NodeId, text};

const PORT: u16 = 6379;
const CPORT: u16 = 16379;

/// A scripted peer of the node under test, with the state that it announces.
struct Peer {
    name: String,
    id: NodeId,
    of: Option<String>,
    slots: SlotSet,
    epoch: u64,
    current: u64,
    offset: i64,
    silent: bool,
    /// Whether this peer considers its master FAIL.
    master_failed: bool,
    forgotten: Option<NodeId>,
    /// The link that this peer opened to the tested node. Set when the peer first sends something
    /// on it.
    inbound: Option<ConnId>,
}

struct Steps {
    rig: Rig,
    bus: Option<Bus>,
    host: Host,
    peers: Vec<Peer>,
    /// The node's connections, each with the index of the peer.
    links: Vec<(ConnId, usize)>,
    inbound_tags: Vec<(ConnId, u32)>,
    rules: Rules,
    shows_lengths: bool,
    shows_gossip: bool,
    /// Whether the first node has the greatest id, not the smallest.
    ids_fall: bool,
}

/// Parses slots such as `0-99,7`.
fn slots(text: &str) -> SlotSet {
    let mut all = SlotSet::EMPTY;
    for part in text.split(',') {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let slot = |text: &str| text.parse().expect("a slot");
        all.insert_range(slot(first)..=slot(last));
    }
    all
}

fn length(text: &str) -> Dur {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).expect("a unit"));
    let number: u64 = number.parse().expect("a length of time");
    if unit == "ms" { Dur::ms(number) } else { Dur::secs(number) }
}

impl Steps {
    fn new() -> Steps {
        Steps {
            rig: Rig::new(&[]),
            bus: None,
            host: Host::default(),
            peers: Vec::new(),
            links: Vec::new(),
            inbound_tags: Vec::new(),
            rules: Rules::default(),
            shows_lengths: false,
            shows_gossip: false,
            ids_fall: false,
        }
    }

    fn peer(&self, name: &str) -> usize {
        self.peers.iter().position(|p| p.name == name).unwrap_or_else(|| panic!("who is {name}?"))
    }
    /// Returns the row of a peer. During the handshake, finds it by the peer's address, because its
    /// id is not known yet.
    fn row(&self, peer: usize) -> Node {
        let bus = self.bus.as_ref().expect("a script begins with a cluster");
        let ip = Some(address(peer));
        let mut handshakes = bus.nodes.all().filter(|(_, row)| row.in_handshake());
        let met = handshakes.find(|(_, row)| self.rig.names.endpoint_of(row.endpoint).ip == ip);
        bus.find(self.peers[peer].id)
            .or(met.map(|(node, _)| node))
            .expect("the node knows the peer")
    }

    fn link_to(&self, node: Node) -> Option<ConnId> {
        self.bus.as_ref()?.row(node).link
    }

    /// Runs one turn of the event loop. Passes an input to the bus, applies the bus's orders to the
    /// server, and calls `before_sleep`. Returns the new trace events and the orders as text.
    fn turn(
        &mut self,
        input: impl FnOnce(&mut Bus, &mut crate::redis::Cx<'_>, &Host),
    ) -> Vec<String> {
        let bus = self.bus.as_mut().expect("a script begins with a cluster");
        let mut cx = self.rig.cx();
        self.host.mstime = cx.now.ms();
        self.host.unixtime = cx.now.unix();
        if self.host.repl_connected {
            self.host.repl_last_io = self.host.unixtime;
        }
        input(bus, &mut cx, &self.host);
        let mut ordered = Vec::new();
        for last in [false, true] {
            while !bus.orders.is_empty() {
                for order in std::mem::take(&mut bus.orders) {
                    match order {
                        Order::UpdateState => bus.update_state(&mut cx),
                        Order::Follow { .. } => {
                            self.host.has_masterhost = true;
                            self.host.repl_connected = false;
                        }
                        Order::Lead => self.host.has_masterhost = false,
                        _ => {}
                    }
                    if !matches!(order, Order::UpdateState | Order::CloseChannels(_)) {
                        ordered.push(format!("orders {order:?}"));
                    }
                }
            }
            if !last {
                bus.before_sleep(&mut cx, &self.host);
            }
        }
        let mut lines =
            self.rig.new_events(|event, names| Some(text::headline(&event.fact, names)));
        lines.extend(ordered);
        lines
    }

    /// Describes the node's packets, connections and file writes. Peers with the same description
    /// are listed together.
    fn effects(&mut self) -> Vec<(String, Vec<usize>)> {
        let mut lines: Vec<(String, Vec<usize>)> = Vec::new();
        for effect in std::mem::take(&mut self.rig.out) {
            let (what, whom) = match effect {
                Effect::Send(conn, Message::Bus(packet), _) => {
                    (self.format(&packet), self.at(conn))
                }
                Effect::Connect(conn, addr, _) => {
                    let known = (0..self.peers.len()).find(|&i| address(i) == addr.ip);
                    self.links.extend(known.map(|peer| (conn, peer)));
                    let stranger = format!("connects to {addr}");
                    (if known.is_none() { stranger } else { "connects".to_string() }, known)
                }
                Effect::Close(conn) => ("closes a link".to_string(), self.at(conn)),
                Effect::Persist(DiskWrite::NodesConf { sync, .. }) => (
                    if sync { "saves nodes.conf, and waits" } else { "saves nodes.conf" }
                        .to_string(),
                    None,
                ),
                Effect::Tag(conn, tag) => {
                    self.inbound_tags.retain(|(c, _)| *c != conn);
                    self.inbound_tags.push((conn, tag));
                    continue;
                }
                _ => continue,
            };
            match lines.iter_mut().find(|(line, _)| *line == what) {
                Some((_, all)) => all.extend(whom),
                None => lines.push((what, whom.into_iter().collect())),
            }
        }
        lines
    }

    /// Creates a cluster from nodes such as `n1:0-99`, a master with slots, and `n4>n1`, a replica
    /// of n1.
    fn cluster(&mut self, nodes: &[&str]) -> Vec<String> {
        let names: Vec<&str> =
            nodes.iter().map(|n| n.split([':', '>']).next().expect("a name")).collect();
        self.rig = Rig::new(&names);
        self.rig.rules = self.rules.clone();
        let mut image = NodesImage { current_epoch: 1, ..NodesImage::default() };
        for (i, (node, name)) in nodes.iter().zip(&names).enumerate() {
            let digits = if self.ids_fall { 100 - i as u8 } else { i as u8 + 1 };
            let id = self.rig.names.node(NodeName([digits; 20]));
            self.rig.names.set_owner(id, HostId(i as u32));
            let of = node.split_once('>').map(|(_, master)| master.to_string());
            let own = node.split_once(':').map_or(SlotSet::EMPTY, |(_, own)| slots(own));
            let endpoint = Endpoint { ip: Some(address(i)), port: PORT, cport: CPORT };
            image.nodes.push(NodeLine {
                id,
                endpoint: self.rig.names.endpoint(endpoint),
                flags: if of.is_some() { Flags::SLAVE } else { Flags::MASTER }
                    | if i == 0 { Flags::MYSELF } else { Flags::empty() },
                heartbeat: Heartbeat { ping_sent: None, pong_received: Mstime::read(1) },
                config_epoch: 1 + i as u64,
                slots: self.rig.names.claim(&own),
                ..NodeLine::default()
            });
            let epoch = 1 + i as u64;
            self.peers.push(Peer {
                name: name.to_string(),
                id,
                of,
                slots: own,
                epoch,
                current: nodes.len() as u64,
                offset: 0,
                silent: false,
                master_failed: false,
                forgotten: None,
                inbound: None,
            });
        }
        for i in 0..nodes.len() {
            let master = self.peers[i].of.as_ref().map(|m| self.peer(m));
            image.nodes[i].master = master.map(|master| self.peers[master].id);
            self.peers[i].epoch = 1 + master.unwrap_or(i) as u64;
        }
        let mut conf = Config::default();
        conf.port = PORT;
        conf.cluster_port = CPORT;
        conf.cluster_node_timeout = 5000;
        let replica = self.peers[0].of.is_some();
        self.host = Host { has_masterhost: replica, repl_connected: replica, ..Host::default() };
        self.bus = Some(Bus::load(&mut self.rig.cx(), conf.into(), &image));
        // Open links in both directions, and wait out the master's startup delay.
        self.run(Dur::secs(3));
        for i in 1..self.peers.len() {
            self.packet(i, "ping", &[]);
            self.rig.out.clear();
        }
        let ok = self.bus.as_ref().is_some_and(|b| b.state_ok);
        vec![format!("the cluster state is {}", if ok { "ok" } else { "fail" })]
    }

    /// Runs the cron for the given time. Peers answer unless they are silent. Returns all events
    /// except heartbeats and new connections, each with its time.
    fn run(&mut self, time: Dur) -> Vec<String> {
        let from = self.rig.now;
        let mut lines = Vec::new();
        while self.rig.now < from + time {
            self.rig.now += Dur::ms(100);
            let mut seen = self.turn(Bus::cron);
            loop {
                let effects = self.effects();
                if effects.is_empty() {
                    break;
                }
                for (what, whom) in effects {
                    let everyday = ["ping", "pong", "connects"]
                        .contains(&what.split(' ').next().unwrap_or(""));
                    if !everyday {
                        seen.push(self.line(&what, &whom));
                    }
                    for i in whom.into_iter().filter(|&i| !self.peers[i].silent).collect::<Vec<_>>()
                    {
                        seen.extend(match what.split(' ').next() {
                            Some("ping" | "meet") => self.packet(i, "pong", &[]),
                            Some("connects") => self.accepts(i),
                            _ => Vec::new(),
                        });
                    }
                }
            }
            let everyday =
                |line: &String| line.starts_with("pings ") || line.starts_with("link to ");
            seen.retain(|line| !everyday(line));
            let after = self.rig.since(from);
            lines.extend(seen.into_iter().map(|line| format!("{after} {line}")));
        }
        lines
    }

    fn accepts(&mut self, peer: usize) -> Vec<String> {
        let row = self.row(peer);
        self.turn(|bus, cx, host| bus.link_connected(cx, host, row))
    }

    fn packet_of(&mut self, from: usize, kind: Kind, mflags: MessageFlags, body: Body) -> Packet {
        let master = self.peers[from].of.as_ref().map(|m| self.peer(m));
        let peer = &self.peers[from];
        let role = if master.is_some() { Flags::SLAVE } else { Flags::MASTER };
        Packet {
            mflags,
            flags: role | if peer.master_failed { Flags::MASTER_FAILED } else { Flags::empty() },
            port: PORT,
            cport: CPORT,
            slaveof: master.map(|master| self.peers[master].id),
            slots: self.rig.names.claim(&self.peers[master.unwrap_or(from)].slots),
            current_epoch: peer.current,
            config_epoch: peer.epoch,
            offset: peer.offset,
            forgotten: peer.forgotten.iter().map(|&node| (node, 60)).collect(),
            body,
            kind,
            sender: peer.id,
            myip: None,
            hostname: None,
            labels: None,
            extensions: 0,
            shard: None,
        }
    }

    /// Delivers a packet from a peer. Header fields such as `epoch=7` persist for that peer's later
    /// packets.
    fn packet(&mut self, from: usize, what: &str, words: &[&str]) -> Vec<String> {
        let kind =
            Kind::ALL.into_iter().find(|kind| kind.name() == what).expect("a kind of packet");
        let mut about = None;
        let mut body_epoch = 0;
        let mut body_slots = SlotSet::EMPTY;
        let mut mflags = MessageFlags::empty();
        let mut gossip = Vec::new();
        let mut of_epoch = false;
        for word in words {
            let Some((key, value)) = word.split_once('=') else {
                match *word {
                    "master-failed" => self.peers[from].master_failed = true,
                    "voted" => of_epoch = true,
                    "force" => mflags |= MessageFlags::FORCEACK,
                    "paused" => mflags |= MessageFlags::PAUSED,
                    node => about = Some(self.peers[self.peer(node)].id),
                }
                continue;
            };
            let number = || value.parse::<u64>().expect("a number");
            let peer = &mut self.peers[from];
            match key {
                "epoch" if about.is_some() => body_epoch = number(),
                "for" => body_epoch = number(),
                "slots" if about.is_some() => body_slots = slots(value),
                "epoch" => peer.epoch = number(),
                "current" => peer.current = number(),
                "offset" => peer.offset = number() as i64,
                "slots" => peer.slots = slots(value),
                "of" => peer.of = Some(value.to_string()).filter(|v| v != "-"),
                "forgot" => {
                    let node = self.peers[self.peer(value)].id;
                    self.peers[from].forgotten = Some(node);
                }
                node => {
                    let other = self.peer(node);
                    let now = self.rig.cx().now.unix() as u32;
                    let failing = Flags::printed().find(|(_, name)| *name == value);
                    let endpoint = Endpoint { ip: Some(address(other)), port: PORT, cport: CPORT };
                    gossip.push(Gossip {
                        id: self.peers[other].id,
                        endpoint: self.rig.names.endpoint(endpoint),
                        flags: Flags::MASTER | failing.map_or(Flags::empty(), |(flag, _)| flag),
                        pong_second: if value == "heard" { now } else { 0 },
                    });
                }
            }
        }
        let body = match (kind, about) {
            (Kind::Fail, Some(node)) => Body::Fail(node),
            (Kind::Update, Some(node)) => {
                let slots = self.rig.names.claim(&body_slots);
                Body::Update { node, config_epoch: body_epoch, slots }
            }
            (Kind::AuthNack, _) => Body::Refusal { epoch: body_epoch, of_epoch },
            (Kind::Ping | Kind::Pong | Kind::Meet, _) => Body::Gossip(gossip),
            _ => Body::Empty,
        };
        let packet = self.packet_of(from, kind, mflags, body);
        let node = self.row(from);
        let link = match self.link_to(node) {
            Some(conn) if kind == Kind::Pong => Link { conn, tag: LinkTag::Out(node) },
            _ => {
                let conn = *self.peers[from].inbound.get_or_insert(ConnId(1000 + from as u32));
                let tag = self.inbound_tags.iter().find(|(other, _)| *other == conn);
                let tag = tag.and_then(|&(_, tag)| LinkTag::unpack(tag));
                Link { conn, tag: tag.unwrap_or(LinkTag::Stranger) }
            }
        };
        self.turn(|bus, cx, host| bus.receive(cx, host, link, &packet))
    }

    fn table(&self) -> Vec<String> {
        let bus = self.bus.as_ref().expect("a script begins with a cluster");
        let line = |peer: &Peer| {
            let row = bus.row(bus.find(peer.id)?);
            let slots = self.rig.names.slots(row.slots);
            let slots = if slots.is_empty() { String::new() } else { format!(" {slots}") };
            Some(format!(
                "{} {} epoch {}{slots}",
                peer.name,
                flags_text(row.flags),
                bus.shown_epoch(row)
            ))
        };
        self.peers.iter().filter_map(line).collect()
    }

    fn open_slots(&self) -> Vec<String> {
        let (migrating, importing) =
            self.bus.as_ref().expect("a script begins with a cluster").open_slots();
        let line = |way: &str, (slot, node)| format!("{slot} {way} {}", self.rig.names.nick(node));
        let lines = migrating.iter().map(|&open| line("migrates to", open));
        let lines = lines.chain(importing.iter().map(|&open| line("is imported from", open)));
        lines.collect()
    }

    fn step(&mut self, input: &str) -> Vec<String> {
        let words: Vec<&str> = input.split(' ').collect();
        let lines = match words[..] {
            ["rules", ref rules @ ..] => {
                *self = Steps::new();
                for (key, value) in rules.iter().filter_map(|rule| rule.split_once('=')) {
                    self.rules.set(key, value).unwrap_or_else(|e| panic!("{e}"));
                }
                return Vec::new();
            }
            ["cluster", ref nodes @ ..] => return self.cluster(nodes),
            ["table"] => return self.table(),
            ["open"] => return self.open_slots(),
            ["MIGRATING" | "IMPORTING", slot, who] => {
                let node = self.peers[self.peer(who)].id;
                let bus = self.bus.as_mut().expect("a script begins with a cluster");
                let open = if words[0] == "MIGRATING" {
                    &mut bus.migrating_to
                } else {
                    &mut bus.importing_from
                };
                open.insert(slot.parse().expect("a slot"), node);
                return Vec::new();
            }
            ["run", time] => return self.run(length(time)),
            ["wait", time] => {
                self.rig.now += length(time);
                return Vec::new();
            }
            ["cron"] => {
                self.rig.now += Dur::ms(100);
                self.turn(Bus::cron)
            }
            ["silent" | "speaks", who] => {
                let who = self.peer(who);
                self.peers[who].silent = words[0] == "silent";
                return Vec::new();
            }
            ["offset", n] => {
                self.host.repl_offset = n.parse().expect("an offset");
                return Vec::new();
            }
            ["FAILOVER", ref how @ ..] => {
                let how = match how {
                    ["FORCE"] => FailoverOption::Force,
                    ["TAKEOVER"] => FailoverOption::Takeover,
                    _ => FailoverOption::Plain,
                };
                self.turn(|bus, cx, host| bus.start_manual_failover(cx, host, how))
            }
            ["MEET", ip] => {
                let ip = Address::parse_ip(ip).expect("an address");
                self.turn(|bus, cx, _| bus.start_handshake(cx, ip, PORT, CPORT))
            }
            ["FORGET", who] => {
                let row = self.row(self.peer(who));
                self.turn(|bus, cx, _| bus.forget(cx, row))
            }
            ["REPLICATE", who] => {
                let row = self.row(self.peer(who));
                self.turn(|bus, cx, _| assert!(bus.set_my_master(cx, row), "it has no slots"))
            }
            ["SETSLOT", slot, who] => {
                let slot = slot.parse().expect("a slot");
                let row = self.row(self.peer(who));
                self.turn(|bus, cx, host| bus.setslot_node(cx, host, slot, row, false))
            }
            ["config", name, value] => {
                self.turn(|bus, cx, _| {
                    let mut conf = Config::clone(&bus.conf);
                    conf.set(name, &[value], Source::File).expect("a directive with its value");
                    bus.reconfigure(cx, conf.into());
                });
                return Vec::new();
            }
            ["synced"] => {
                self.host.repl_connected = true;
                return Vec::new();
            }
            ["ids", "fall"] => {
                self.ids_fall = true;
                return Vec::new();
            }
            ["started"] => {
                self.turn(|bus, cx, _| {
                    bus.state_ok = false;
                    bus.first_call_time = Some(cx.now.into());
                });
                return Vec::new();
            }
            ["gossip"] => {
                self.shows_gossip = true;
                Vec::new()
            }
            ["lengths"] => {
                self.shows_lengths = true;
                return Vec::new();
            }
            ["reports", who] => {
                let row = self.row(self.peer(who));
                let mut count = 0;
                self.turn(|bus, cx, _| count = bus.count_failure_reports(cx, row));
                return vec![count.to_string()];
            }
            [who, "drops", "its", "link"] => {
                let who = self.peer(who);
                let row = self.row(who);
                self.peers[who].inbound = None;
                self.turn(|bus, cx, _| bus.link_closed(cx, LinkTag::In(row)))
            }
            [who, "is", "replaced", "by", other] => {
                let row = self.row(self.peer(who));
                let link =
                    Link { conn: self.link_to(row).expect("a link"), tag: LinkTag::Out(row) };
                let body = Body::Gossip(Vec::new());
                let pong =
                    self.packet_of(self.peer(other), Kind::Pong, MessageFlags::empty(), body);
                self.turn(|bus, cx, host| bus.receive(cx, host, link, &pong))
            }
            [who, "accepts"] => self.accepts(self.peer(who)),
            [who, "refuses"] => {
                let row = self.row(self.peer(who));
                let link = self.link_to(row).expect("a link");
                self.turn(|bus, cx, _| bus.link_failed(cx, row, link))
            }
            [who, "hangs", "up"] => {
                let row = self.row(self.peer(who));
                self.turn(|bus, cx, _| bus.link_closed(cx, LinkTag::Out(row)))
            }
            [who, what, ref words @ ..] if who.ends_with(':') => {
                let from = self.peer(who.trim_end_matches(':'));
                self.packet(from, what, words)
            }
            _ => panic!("no such step: {input}"),
        };
        self.show(lines)
    }

    /// The index of the peer at the other end of a connection.
    fn at(&self, conn: ConnId) -> Option<usize> {
        let mine = self.links.iter().find(|(c, _)| *c == conn).map(|(_, peer)| *peer);
        mine.or_else(|| self.peers.iter().position(|p| p.inbound == Some(conn)))
    }

    fn format(&self, packet: &Packet) -> String {
        let mut text = packet.kind.name().to_string();
        match &packet.body {
            Body::Fail(node) => text += &format!(" {}", self.rig.names.nick(*node)),
            Body::Update { node, config_epoch, slots } => {
                let node = self.rig.names.nick(*node);
                let slots = self.rig.names.slots(*slots);
                text += &format!(" {node} epoch={config_epoch} slots={slots}");
            }
            Body::Gossip(section) => {
                for entry in section.iter().filter(|entry| entry.is_failing()) {
                    let state = flags_text(entry.flags & Flags::FAILING);
                    text += &format!(" {}={state}", self.rig.names.nick(entry.id));
                }
            }
            Body::Refusal { epoch, of_epoch } => {
                text += &format!(" for={epoch}{}", if *of_epoch { " voted" } else { "" })
            }
            _ if packet.kind == Kind::AuthRequest => {
                text += &format!(" current={}", packet.current_epoch)
            }
            _ => {}
        }
        for (bit, word) in [(MessageFlags::PAUSED, " paused"), (MessageFlags::FORCEACK, " force")] {
            text += if packet.mflags.contains(bit) { word } else { "" };
        }
        if packet.flags.contains(Flags::MASTER_FAILED) {
            text += " master-failed";
        }
        if self.shows_gossip {
            for entry in packet.gossip() {
                text += &format!(" {}", self.rig.names.nick(entry.id));
            }
        }
        if self.shows_lengths {
            text += &format!(" of {} bytes", packet.wire_len());
        }
        text
    }

    /// Formats a line of output. The names of the receivers, if any, follow an arrow.
    fn line(&self, what: &str, whom: &[usize]) -> String {
        let names: Vec<&str> = whom.iter().map(|&i| self.peers[i].name.as_str()).collect();
        if names.is_empty() { what.to_string() } else { format!("{what} -> {}", names.join(" ")) }
    }

    fn show(&mut self, mut lines: Vec<String>) -> Vec<String> {
        let effects = self.effects();
        lines.extend(effects.iter().map(|(what, whom)| self.line(what, whom)));
        lines
    }
}

/// Runs a script whose sections each begin with a list of rules, and checks that each section's
/// first rule affects the output.
fn play_rules(of: &str) {
    let script = format!("bus/steps/rules/{of}.txt");
    let mut steps = Steps::new();
    play(&script, |input| steps.step(input));
    for section in sections(&script) {
        let (rules, inputs) = section.split_first().expect("a section begins with its rules");
        let mut rules = rules.split(' ').skip(1);
        let first = rules.next().expect("a rule");
        let others = rules.fold("rules".to_string(), |all, rule| all + " " + rule);
        let outcome = |head: &str| -> Vec<String> {
            let mut steps = Steps::new();
            std::iter::once(head)
                .chain(inputs.iter().map(|i| &**i))
                .flat_map(|i| steps.step(i))
                .collect()
        };
        let with = outcome(&format!("{others} {first}"));
        assert!(with != outcome(&others), "{first} changes nothing of this:\n{}", with.join("\n"));
    }
}

fn play_steps(of: &str) {
    let mut steps = Steps::new();
    play(&format!("bus/steps/{of}.txt"), |input| steps.step(input));
    if let Some(bus) = &steps.bus {
        assert!(bus.row(ME).is(Flags::MYSELF));
        bus.nodes.check_caches();
    }
}

#[test]
fn steps_of_receive() {
    play_steps("receive");
}
#[test]
fn steps_of_ping() {
    play_steps("ping");
}
#[test]
fn steps_of_failure() {
    play_steps("failure");
}
#[test]
fn steps_of_failover() {
    play_steps("failover");
}
#[test]
fn steps_of_manual_failover() {
    play_steps("manual");
}
#[test]
fn steps_of_slots() {
    play_steps("slots");
}
#[test]
fn steps_of_links() {
    play_steps("links");
}
#[test]
fn steps_of_detection_rules() {
    play_rules("detection");
}
#[test]
fn steps_of_election_rules() {
    play_rules("elections");
}
#[test]
fn steps_of_slot_rules() {
    play_rules("slots");
}
#[test]
fn steps_of_membership_rules() {
    play_rules("members");
}
