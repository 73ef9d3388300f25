//! Replays scripts of client requests. The replies in `recorded/` come from a real redis-server
//! 7.0.15.
//!
//! Each section of `versions.txt` starts with `rules VERSION [cluster] [directive=value...]` and
//! must produce different output under Redis 7.0. In some scripts the server has a replica, and the
//! output then includes the replication stream.

use std::sync::Arc;

use super::{CLIENT_TAG, Server};
use crate::base::{Bytes, Dur};
use crate::params::{Config, GOSSIP_SHARE, MANUAL_TIMEOUT, Source};
use crate::redis::repl::{LinkState, replica::MASTER_TAG, stream::Backlog};
use crate::redis::rig::{Rig, address, play, sections};
use crate::redis::rules::{Rules, Version};
use crate::redis::{Addr, Disk, Effect, Input, Message, Timer, pubsub::message_reply};
use crate::resp::{Protocol, Value, quote_if_odd, split_args};
use crate::trace::ConnId;

/// The first client ID, chosen so that no other number in the replies looks like a client ID.
const FIRST_ID: u64 = 5001;

struct Steps {
    rig: Rig,
    server: Server,
    /// A replica of `server`, with the offset up to which it has applied the replication stream.
    replica: Option<(Server, i64)>,
    /// Clients that have connected and were not disconnected by `gone`.
    connected: Vec<ConnId>,
}

impl Steps {
    fn new() -> Steps {
        Steps::with(Version::default(), &[])
    }

    fn with(version: Version, directives: &[(&str, &str)]) -> Steps {
        let mut rig = Rig::new(&["n1", "app"]);
        rig.rules = Rules::of(version);
        let mut conf = Config::default();
        for (name, value) in
            [("enable-debug-command", "yes"), ("save", "")].iter().chain(directives)
        {
            conf.set(name, &[value], Source::File).expect("a directive");
        }
        let mut server = Server::boot(&mut rig.cx(), Arc::new(conf), &Disk::default(), 1);
        server.sessions.accepted_count = FIRST_ID - 1;
        rig.out.clear();
        Steps { rig, server, replica: None, connected: Vec::new() }
    }

    fn with_replica() -> Steps {
        let mut steps = Steps::new();
        let mut replica = Steps::new().server;
        steps.server.repl.backlog = Some(Backlog::new(0));
        replica.repl.masterhost = Some(Addr { ip: address(1), port: 6379 });
        replica.repl.state = LinkState::Connected;
        steps.replica = Some((replica, steps.server.repl.offset));
        steps
    }

    /// Runs one script step. `2> GET key` sends a request from client 2, `pass 200ms` advances
    /// time, `gone 2` disconnects client 2, and `load` puts the server into the loading state.
    /// `ID1` expands to the ID of client 1. `1> INFO | mode zone` filters the output to words that
    /// contain `mode` or `zone`.
    fn step(&mut self, input: &str) -> Vec<String> {
        if let Some((input, parts)) = input.split_once(" | ") {
            let shown = |word: &str| parts.split(' ').any(|part| word.contains(part));
            let lines = self.step(input).into_iter().map(|line| {
                let (client, text) = line.split_once(": ").expect("a client");
                let text = text.replace("\\r\\n", " ");
                let words: Vec<&str> = text.split(' ').filter(|word| shown(word)).collect();
                format!("{client}: {}", words.join(" "))
            });
            return lines.collect();
        }
        if let Some(version) = input.strip_prefix("rules ") {
            let mut words = version.split(' ');
            let version = Version::read(words.next().expect("a word")).expect("a version");
            let directives: Vec<(&str, &str)> = words
                .map(|word| word.split_once('=').unwrap_or(("cluster-enabled", "yes")))
                .collect();
            *self = Steps::with(version, &directives);
            return Vec::new();
        }
        if input == "load" {
            self.server.loading = true;
            return Vec::new();
        }
        if let Some(time) = input.strip_prefix("pass ") {
            let end = self.rig.now + Dur::parse(time).expect("a time");
            while self.rig.now < end {
                self.rig.now += Dur::ms(100);
                self.turn(Input::Timer(Timer::Cron));
            }
            return self.take_output();
        }
        if let Some(client) = input.strip_prefix("gone ") {
            let conn = ConnId(client.parse().expect("a number"));
            self.connected.retain(|&seen| seen != conn);
            self.turn(Input::Closed { conn, tag: CLIENT_TAG });
            return self.take_output();
        }
        let (client, line) = input.split_once("> ").expect("a client and its request");
        let conn = ConnId(client.parse().expect("a number"));
        if !self.connected.contains(&conn) {
            self.connected.push(conn);
            let peer = Addr { ip: address(1), port: 40_000 + conn.0 as u16 };
            self.turn(Input::Accepted { conn, bus: false, peer, trusted: true });
        }
        let mut line = line.to_string();
        for client in 1..9 {
            line = line.replace(&format!("ID{client}"), &id(client));
        }
        let words =
            split_args(&line).expect("quotes are closed").into_iter().map(Bytes::from).collect();
        self.turn(Input::Message { conn, tag: CLIENT_TAG, message: Message::Request(words) });
        self.take_output()
    }

    fn turn(&mut self, input: Input) {
        let mut cx = self.rig.cx();
        self.server.handle(&mut cx, input);
        self.server.before_sleep(&mut cx);
    }

    /// Returns the messages sent to clients and the commands added to the replication stream since
    /// the last call.
    fn take_output(&mut self) -> Vec<String> {
        let mut lines = Vec::new();
        for effect in std::mem::take(&mut self.rig.out) {
            let (conn, text) = match effect {
                Effect::Send(conn, Message::Reply(value), _) => {
                    (conn, self.format_reply(conn, value))
                }
                Effect::Send(conn, Message::Published(words), _) => {
                    (conn, self.format_reply(conn, message_reply(&words)))
                }
                Effect::Close(conn) => (conn, "is closed".to_string()),
                _ => continue,
            };
            lines.push((conn, format!("{}: {text}", conn.0)));
        }
        lines.sort_by_key(|(conn, _)| *conn);
        lines.into_iter().map(|(_, line)| line).chain(self.apply_stream()).collect()
    }

    /// Applies the new part of the replication stream to the replica, and returns its commands.
    /// Panics if the two servers' datasets then differ.
    fn apply_stream(&mut self) -> Vec<String> {
        let Some((replica, applied)) = &mut self.replica else { return Vec::new() };
        let backlog = self.server.repl.backlog.as_ref().expect("a backlog");
        let new = backlog.since(*applied + 1, u64::MAX);
        *applied = self.server.repl.offset;
        let mut lines = Vec::new();
        for (_, command) in new {
            replica.apply_replicated(&mut self.rig.cx(), &command);
            let is_time = |word: &str| word.len() == 13 && word.bytes().all(|b| b.is_ascii_digit());
            let words = command.iter().map(|word| quote_if_odd(word));
            let words: Vec<_> =
                words.map(|w| if is_time(&w) { "TIME".to_string() } else { w }).collect();
            lines.push(format!("    {}", words.join(" ")));
        }
        let data = |server: &Server| -> Vec<String> {
            server
                .db
                .non_empty()
                .map(|(n, db)| format!("{n}: {:?}", db.iter().collect::<Vec<_>>()))
                .collect()
        };
        assert!(lines.is_empty() || data(replica) == data(&self.server), "{lines:?}");
        lines
    }

    /// Formats a reply like redis-cli, but on one line. IDs, times and addresses become
    /// placeholders, and null arrays are marked.
    fn format_reply(&self, conn: ConnId, value: Value) -> String {
        if value == Value::NilArray {
            return "(nil array)".into();
        }
        let new = self.server.client(conn).is_some_and(|c| c.protocol == Protocol::Resp3);
        let value = if new { value } else { value.into_resp2() };
        let mut text = value.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
        for client in 1..9 {
            text = text.replace(&id(client), &format!("ID{client}"));
        }
        match text.split_once(" [0 ").and_then(|(_, rest)| rest.split_once("] ")) {
            Some((_, words)) if text.starts_with(|c: char| c.is_ascii_digit()) => {
                format!("TIME [0 ADDR] {words}")
            }
            _ => text,
        }
    }
}

fn id(client: u64) -> String {
    (FIRST_ID + client - 1).to_string()
}

fn play_steps(script: &str) {
    play_with(Steps::new(), script);
}

fn play_with(mut steps: Steps, script: &str) {
    play(&format!("server/steps/{script}.txt"), |input| steps.step(input));
}

#[test]
fn versions_differ_from_redis_7_0() {
    play_steps("versions");
    for section in sections("server/steps/versions.txt") {
        let (rules, inputs) = section.split_first().expect("a section begins with its version");
        let outcome = |head: &str| -> Vec<String> {
            let mut steps = Steps::new();
            std::iter::once(head)
                .chain(inputs.iter().map(|i| &**i))
                .flat_map(|i| steps.step(i))
                .collect()
        };
        let others = rules.splitn(3, ' ').nth(2).unwrap_or_default();
        let seen = outcome(rules);
        assert!(
            seen != outcome(format!("rules redis-7.0 {others}").trim_end()),
            "7.0 answers the same:\n{}",
            seen.join("\n")
        );
    }
}

#[test]
fn ignores_directives_that_a_version_does_not_have() {
    let told = |version| {
        let mut steps = Steps::with(version, &[("cluster-enabled", "yes")]);
        steps.step("1> CONFIG SET cluster-manual-failover-timeout 100");
        steps.step("1> CONFIG SET cluster-message-gossip-perc 50");
        let conf = &steps.server.bus.as_ref().expect("a node").conf;
        (conf.set_number(MANUAL_TIMEOUT), conf.set_number(GOSSIP_SHARE))
    };
    assert_eq!(told(Version::VALKEY_91), (Some(100), Some(50)));
    assert_eq!(
        [told(Version::VALKEY_81), told(Version::REDIS_84)],
        [(Some(100), None), (None, None)]
    );
}

#[test]
fn a_replica_ignores_a_master_that_it_has_left() {
    let mut steps = Steps::new();
    steps.step("1> REPLICAOF 10.0.0.8 1");
    let left = steps.server.repl.conn;
    steps.step("1> REPLICAOF 10.0.0.9 1");
    let conn = steps.server.repl.conn;
    steps.rig.out.clear();
    steps.turn(Input::Connected { conn: left, tag: MASTER_TAG });
    steps.turn(Input::ConnectFailed { conn: left, tag: MASTER_TAG, error: "Connection refused" });
    assert!(!steps.rig.out.iter().any(|effect| matches!(effect, Effect::Send(..))));
    assert!(left != conn && steps.server.repl.conn == conn);
}

#[test]
fn a_node_ignores_a_link_that_it_has_dropped() {
    let mut steps = Steps::with(Version::default(), &[("cluster-enabled", "yes")]);
    steps.step("1> CLUSTER MEET 10.0.0.8 7000");
    steps.rig.now += Dur::ms(100);
    steps.turn(Input::Timer(Timer::Cron));
    let opened = std::mem::take(&mut steps.rig.out).into_iter().find_map(|effect| match effect {
        Effect::Connect(conn, _, tag) => Some((conn, tag)),
        _ => None,
    });
    let (conn, tag) = opened.expect("a link");
    let mut sends = |conn| {
        steps.turn(Input::Connected { conn, tag });
        std::mem::take(&mut steps.rig.out).iter().any(|effect| matches!(effect, Effect::Send(..)))
    };
    assert!(!sends(ConnId(conn.0 + 1)) && sends(conn));
}

#[test]
fn pubsub_replies_match_redis() {
    play_steps("recorded/channels");
}

#[test]
fn client_replies_match_redis() {
    play_steps("recorded/clients");
}

#[test]
fn permissions_match_redis() {
    play_steps("recorded/users");
}

#[test]
fn monitor_output_matches_redis() {
    play_steps("recorded/observers");
}

#[test]
fn invalidation_messages_match_redis() {
    play_steps("recorded/tracking");
}

#[test]
fn replies_to_blocked_clients_match_redis() {
    play_with(Steps::with_replica(), "recorded/waiting");
}

#[test]
fn replies_to_data_commands_match_redis() {
    play_with(Steps::with_replica(), "recorded/data");
}

#[test]
fn databases_match_redis() {
    play_with(Steps::with_replica(), "recorded/databases");
}

#[test]
fn memory_usage_matches_redis() {
    play_with(Steps::with_replica(), "recorded/memory");
}

#[test]
fn scripts_replicate_as_in_redis() {
    play_with(Steps::with_replica(), "recorded/scripts");
}
