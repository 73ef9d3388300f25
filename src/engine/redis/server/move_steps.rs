//! Scripted tests of slot migrations between three servers. The output contains the replies to
//! requests, along with the migrations' messages and trace events.
//!
//! `n1> GET k` sends a request to n1, `pass 1s` advances time, `cut` closes the migration
//! connections, and `kill n1` stops a server. `rules redis-8.4` starts over with that version.
//! `{n2}` in a request is replaced by the ID of n2. In the output, IDs become `n2` or `NAME`, and
//! times become `TIME`.

use std::{collections::BTreeMap, sync::Arc};

use super::slot_migration::SLOTS_TAG;
use super::{Addr, Bytes, CLIENT_TAG, Command, Config, ConnId, Dur, Effect, Fact, Message, Server};
use crate::params::Source;
use crate::redis::rig::{Rig, address, play};
use crate::redis::rules::{Rules, Version};
use crate::redis::{Disk, Input, bus::node::ME};
use crate::resp::split_args;
use crate::slot::SlotSet;
use crate::trace::Names as _;

const BUS: u16 = 10_000;
/// Latency of all connections.
const LATENCY: Dur = Dur::us(200);
/// How long a test waits for a line of output, in simulated time.
const MAX_WAIT_MS: u32 = 60_000;

/// An input on its way to the server on `host`.
struct DueInput {
    at: Dur,
    host: usize,
    input: Input,
}

/// A server's end of a connection, with the tag that the server assigned to it.
struct ScriptedEnd {
    host: usize,
    tag: u32,
}

struct ScriptedConn {
    /// `None` if the script opened the connection to send a request.
    opener: Option<ScriptedEnd>,
    acceptor: ScriptedEnd,
}

impl ScriptedConn {
    fn ends(&self) -> impl Iterator<Item = &ScriptedEnd> {
        self.opener.iter().chain([&self.acceptor])
    }

    fn end_mut(&mut self, host: usize) -> Option<&mut ScriptedEnd> {
        if self.acceptor.host == host { Some(&mut self.acceptor) } else { self.opener.as_mut() }
    }

    /// Returns the host at the other end, or `None` if the script is at that end.
    fn peer_of(&self, host: usize) -> Option<usize> {
        let opener = self.opener.as_ref()?;
        Some(if opener.host == host { self.acceptor.host } else { opener.host })
    }

    fn is_migration(&self) -> bool {
        self.ends().any(|end| end.tag == SLOTS_TAG)
    }
}

struct Steps {
    rig: Rig,
    servers: Vec<Option<Server>>,
    conns: BTreeMap<ConnId, ScriptedConn>,
    in_flight: Vec<DueInput>,
    output: Vec<String>,
}

impl Steps {
    /// Creates a cluster in which n1 has the first half of the slots and n2 the second half. n3 is
    /// a replica of n2.
    fn new(version: &str) -> Steps {
        let mut rig = Rig::new(&["n1", "n2", "n3"]);
        rig.rules = Rules::of(Version::read(version).expect("a version"));
        let mut conf = Config::default();
        for (name, value) in [
            ("cluster-enabled", "yes"),
            ("save", ""),
            ("cluster-databases", "2"),
            ("repl-diskless-sync-delay", "0"),
            ("enable-debug-command", "yes"),
        ] {
            conf.set(name, &[value], Source::File).expect("a directive");
        }
        let conf = Arc::new(conf);
        let mut steps = Steps {
            rig,
            servers: Vec::new(),
            conns: BTreeMap::new(),
            in_flight: Vec::new(),
            output: Vec::new(),
        };
        for host in 0..3 {
            steps.rig.host = host;
            let server =
                Server::boot(&mut steps.rig.cx(), conf.clone(), &Disk::default(), host as u32 + 1);
            steps.servers.push(Some(server));
            steps.apply_effects(host);
        }
        for (host, slots) in [(0, 0..=8191), (1, 8192..=16383)] {
            steps.rig.host = host;
            let server = steps.servers[host].as_mut().expect("the server runs");
            let slots = SlotSet::from_range(slots);
            server.with_bus(&mut steps.rig.cx(), |bus, cx, _| {
                bus.assign_slots(cx, &slots, Some(ME));
                bus.me_mut().config_epoch = host as u64 + 1;
                bus.current_epoch = 2;
            });
        }
        steps.step("n1> CLUSTER MEET 10.0.0.2 6379");
        steps.step("n1> CLUSTER MEET 10.0.0.3 6379");
        steps.step("pass 5s");
        steps.step("n3> CLUSTER REPLICATE {n2}");
        steps.step("pass 5s");
        steps
    }

    fn id(&self, host: usize) -> String {
        let bus =
            self.servers[host].as_ref().and_then(|server| server.bus.as_ref()).expect("a node");
        self.rig.names.node_name(bus.me().id).to_string()
    }

    fn step(&mut self, input: &str) -> Vec<String> {
        let mut input = input.to_string();
        for host in (0..3).filter(|&host| self.servers[host].is_some()) {
            input = input.replace(&format!("{{n{}}}", host + 1), &self.id(host));
        }
        if let Some(version) = input.strip_prefix("rules ") {
            *self = Steps::new(version);
        } else if let Some(time) = input.strip_prefix("pass ") {
            self.pass(Dur::parse(time).expect("a time"));
        } else if input == "cut" {
            for conn in self.conns_where(ScriptedConn::is_migration) {
                self.close(conn, None);
            }
        } else if let Some(host) = input.strip_prefix("kill n") {
            let host = host.parse::<usize>().expect("a number") - 1;
            self.servers[host] = None;
            for conn in self.conns_where(|link| link.ends().any(|end| end.host == host)) {
                self.close(conn, Some(host));
            }
        } else {
            let (host, words) = input.split_once("> ").expect("a node and a request");
            let host = host[1..].parse::<usize>().expect("a number") - 1;
            let words: Command =
                split_args(words).expect("words").into_iter().map(Bytes::from).collect();
            let conn = self.rig.cx().conns.take();
            let acceptor = ScriptedEnd { host, tag: CLIENT_TAG };
            self.conns.insert(conn, ScriptedConn { opener: None, acceptor });
            let peer = Addr { ip: address(9), port: 40_000 };
            self.turn(host, Input::Accepted { conn, bus: false, peer, trusted: true });
            self.turn(
                host,
                Input::Message { conn, tag: CLIENT_TAG, message: Message::Request(words) },
            );
        }
        std::mem::take(&mut self.output)
    }

    fn conns_where(&self, wanted: impl Fn(&ScriptedConn) -> bool) -> Vec<ConnId> {
        self.conns.iter().filter(|(_, link)| wanted(link)).map(|(conn, _)| *conn).collect()
    }

    /// Advances time in steps of 1 ms until a line contains `text`. Returns that step's output.
    fn pass_until(&mut self, text: &str) -> Vec<String> {
        for _ in 0..MAX_WAIT_MS {
            let said = self.step("pass 1ms");
            if said.iter().any(|line| line.contains(text)) {
                return said;
            }
        }
        panic!("no line contains {text:?} after {MAX_WAIT_MS} ms");
    }

    fn pass(&mut self, time: Dur) {
        let end = self.rig.now + time;
        while let Some(DueInput { at, host, input }) = self.take_due(end) {
            self.rig.now = self.rig.now.max(at);
            self.turn(host, input);
        }
        self.rig.now = end;
    }

    /// Removes the earliest input that arrives by `end`. Ties go to the one that was queued first.
    fn take_due(&mut self, end: Dur) -> Option<DueInput> {
        let (i, next) = self.in_flight.iter().enumerate().min_by_key(|(_, due)| due.at)?;
        (next.at <= end).then(|| self.in_flight.remove(i))
    }

    fn turn(&mut self, host: usize, mut input: Input) {
        // The tag may have changed since the message was sent.
        if let Input::Message { conn, tag, .. } | Input::Closed { conn, tag } = &mut input
            && let Some(end) = self.conns.get_mut(conn).and_then(|link| link.end_mut(host))
        {
            *tag = end.tag;
        }
        self.rig.host = host;
        let Some(server) = &mut self.servers[host] else { return };
        server.handle(&mut self.rig.cx(), input);
        server.before_sleep(&mut self.rig.cx());
        self.apply_effects(host);
        let told = self.rig.new_events(|event, names| match &event.fact {
            Fact::SlotMoveLog { .. } => None,
            fact if format!("{fact:?}").starts_with("SlotMove")
                || matches!(fact, Fact::DirtySlotsDeleted { .. }) =>
            {
                let said = crate::trace::text::headline(fact, names);
                Some(format!("{} {said}", names.host(event.host)))
            }
            _ => None,
        });
        self.output.extend(told.into_iter().map(|line| line.replace(" ms", " MS")));
    }

    /// Carries out the effects that a server requested, such as sending a message.
    fn apply_effects(&mut self, host: usize) {
        for effect in std::mem::take(&mut self.rig.out) {
            match effect {
                Effect::Send(conn, message, _) | Effect::Write(conn, message, _) => {
                    self.send(host, conn, message)
                }
                Effect::Connect(conn, addr, tag) => {
                    let to = (0..255).find(|&host| address(host) == addr.ip).expect("a host");
                    let bus = addr.port > BUS;
                    if self.servers.get(to).is_none_or(Option::is_none) {
                        let error = "Connection refused";
                        self.deliver(host, Input::ConnectFailed { conn, tag, error });
                        continue;
                    }
                    let opener = Some(ScriptedEnd { host, tag });
                    let acceptor = ScriptedEnd { host: to, tag: 0 };
                    self.conns.insert(conn, ScriptedConn { opener, acceptor });
                    let peer = Addr { ip: address(host), port: 40_000 };
                    self.deliver(to, Input::Accepted { conn, bus, peer, trusted: false });
                    self.deliver(host, Input::Connected { conn, tag });
                }
                Effect::Close(conn) => self.close(conn, Some(host)),
                Effect::Tag(conn, tag) => {
                    if let Some(link) = self.conns.get_mut(&conn)
                        && let Some(end) = link.end_mut(host)
                    {
                        end.tag = tag;
                    }
                }
                Effect::Arm(timer, after) | Effect::ArmWhenSent(timer, after, _) => {
                    let same = |due: &DueInput| {
                        due.host == host && matches!(due.input, Input::Timer(t) if t == timer)
                    };
                    self.in_flight.retain(|due| !same(due));
                    let at = self.rig.now + after.max(Dur::us(1));
                    self.in_flight.push(DueInput { at, host, input: Input::Timer(timer) });
                }
                _ => {}
            }
        }
    }

    fn send(&mut self, host: usize, conn: ConnId, message: Message) {
        let Some(link) = self.conns.get(&conn) else { return };
        let Some(to) = link.peer_of(host) else {
            if let Message::Reply(value) = message {
                let text = value.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
                self.output.push(format!("n{}: {}", host + 1, self.with_placeholders(&text)));
            }
            return;
        };
        if link.is_migration() {
            let words = |command: &Command| -> String {
                let word = |w: &Bytes| String::from_utf8_lossy(&w[..w.len().min(50)]).into_owned();
                command.iter().map(word).collect::<Vec<_>>().join(" ")
            };
            let text = match &message {
                Message::Request(command) => words(command),
                Message::Stream(all) => {
                    all.iter().map(|(_, c)| words(c)).collect::<Vec<_>>().join("; ")
                }
                Message::Reply(value) => format!("+{}", value.as_str().unwrap_or_default()),
                _ => "data".into(),
            };
            if !text.contains("SYNCSLOTS ACK") {
                let text = self.with_placeholders(&text);
                self.output.push(format!("    n{} to n{}: {text}", host + 1, to + 1));
            }
        }
        self.deliver(to, Input::Message { conn, tag: 0, message });
    }

    /// Closes a connection and notifies both ends, except for the host `by` that closed it.
    fn close(&mut self, conn: ConnId, by: Option<usize>) {
        let Some(link) = self.conns.get(&conn) else { return };
        let hosts: Vec<usize> =
            link.ends().map(|end| end.host).filter(|&host| Some(host) != by).collect();
        for host in hosts {
            self.deliver(host, Input::Closed { conn, tag: 0 });
        }
    }

    /// Queues an input that reaches `host` after `LATENCY`.
    fn deliver(&mut self, host: usize, input: Input) {
        self.in_flight.push(DueInput { at: self.rig.now + LATENCY, host, input });
    }

    /// Replaces IDs and times with placeholders, because they differ between runs.
    fn with_placeholders(&self, text: &str) -> String {
        let mut text = text.to_string();
        for host in (0..3).filter(|&host| self.servers[host].is_some()) {
            text = text.replace(&self.id(host), &format!("n{}", host + 1));
        }
        let plain = |word: &str| {
            let bare = word.trim_matches(['"', ',']);
            let is_id = bare.len() == 40 && bare.bytes().all(|b| b.is_ascii_hexdigit());
            let is_time = bare.len() >= 10 && bare.bytes().all(|b| b.is_ascii_digit());
            if is_id {
                "NAME".into()
            } else if is_time {
                "TIME".into()
            } else {
                word.to_string()
            }
        };
        text.split(' ').map(plain).collect::<Vec<_>>().join(" ")
    }
}

fn steps(script: &str) {
    let mut steps = Steps::new("valkey-9.1");
    play(&format!("server/steps/{script}.txt"), |input| steps.step(input));
}

#[test]
fn pauses_writes_when_few_are_left_to_send() {
    for (most, pauses) in [("0", false), ("1mb", true), ("-1", true)] {
        let mut steps = Steps::new("valkey-9.1");
        steps.step(&format!("n1> CONFIG SET slot-migration-max-failover-repl-bytes {most}"));
        steps.step("n1> CONFIG SET rdb-key-save-delay 20000");
        steps.step("n1> SET {06S}b x");
        steps.step("n1> CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE {n2}");
        let mut said = steps.pass_until("copies");
        steps.step(&format!("n1> SET {{06S}}a {}", "a".repeat(100_000)));
        if !said.iter().any(|line| line.contains("REQUEST-PAUSE")) {
            said = steps.pass_until("REQUEST-PAUSE");
        }
        said.extend(steps.step("pass 1ms"));
        assert_eq!(
            said.iter().any(|line| line.contains("pauses writes")),
            pauses,
            "{most}: {said:?}"
        );
        said.extend(steps.step("pass 300ms"));
        assert!(said.iter().any(|line| line.contains("learns that")), "{most}: {said:?}");
    }
}

#[test]
fn valkey_migrations() {
    steps("moves");
}

#[test]
fn redis_migrations() {
    steps("moves-redis");
}
