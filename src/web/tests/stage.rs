//! What the stage draws, beside what other readers of the same run find.

use serde_json::{Value, json};

use super::{ask, finish, items, open, see};
use crate::base::{Dur, Id, SimTime};
use crate::trace::text::packet_kind;
use crate::trace::{HostId, Level};
use crate::web::Session;
use crate::world::World;
use crate::world::plan::Action;
use crate::world::probe::messages::{Flight, flights};

/// Opens a run, and types lines at times in milliseconds.
fn played(name: &str, lines: &[(u64, &str)]) -> Session {
    let mut session = open(name);
    for (ms, line) in lines {
        while ask(&mut session, json!({"do": "work"}))["known"].as_u64() < Some(ms * 1000) {}
        ask(&mut session, json!({"do": "line", "t": ms * 1000, "line": line}));
    }
    while ask(&mut session, json!({"do": "work"}))["known"].as_u64() < Some(LENGTH_US) {}
    session
}

const LENGTH_US: u64 = 20_000_000;

/// Returns times all over the run, in an order that often goes back.
fn moments() -> impl Iterator<Item = u64> {
    (0..60).map(|index| index * 37 % 60 * (LENGTH_US / 61) + 7_000)
}

/// Does not wait for the marks of the masters.
fn stage_at(session: &mut Session, t: u64) -> Value {
    ask(session, json!({"do": "see", "t": t}))["stage"].take()
}

fn host(number: &Value) -> HostId {
    HostId::new(number.as_u64().expect("a host") as usize)
}

/// Returns the same run without anybody watching, at its beginning.
fn unwatched(session: &Session) -> World {
    World::new(session.branch().timeline().plan(), session.seed, Level::Headline)
}

/// Returns the kinds of packet that can carry what an arrow says.
fn carriers(label: &str) -> &'static [&'static str] {
    match label {
        "yes" => &["auth-ack"],
        _ if label.starts_with("vote?") => &["auth-req"],
        _ if label.ends_with("is FAIL") => &["fail"],
        _ => &["ping", "pong", "meet"],
    }
}

#[test]
fn every_message_on_the_stage_of_a_cluster_is_a_packet_of_the_run() {
    let faults = [(1_000, "kill n1"), (12_000, "cut n2 app"), (15_000, "heal")];
    let mut labels = Vec::new();
    for mut session in [played("cluster/sandbox", &faults), played("lessons/05-by-hand", &[])] {
        let formed = session.branch().formed_at();
        let end = formed + Dur(LENGTH_US);
        let logged: Vec<Flight> = flights(session.branch().timeline(), SimTime::ZERO, end);
        let is_logged = |ends: &Value, kinds: &[&str], from: SimTime, to: SimTime| {
            logged.iter().any(|flight| {
                (flight.from, flight.to) == (host(&ends["from"]), Some(host(&ends["to"])))
                    && kinds.contains(&packet_kind(flight.kind))
                    && (from..=to).contains(&flight.begins())
            })
        };
        let nodes = session.plan.nodes.len();
        for t in moments() {
            let now = formed + Dur(t);
            let stage = stage_at(&mut session, t);
            for packet in items(&stage["packets"]) {
                let label = packet["label"].as_str().expect("a label");
                // TCP may send a packet again, long after the node has.
                let from = if t > 12_000_000 { formed } else { SimTime(now.0 - 900_000) };
                let kind = label.to_lowercase();
                assert!(is_logged(&packet["choice"], &[&kind], from, now), "{packet} at {t}");
                labels.push(label.to_string());
            }
            for arrow in items(&stage["arrows"]) {
                if arrow["kind"] == "message" && host(&arrow["from"]).index() < nodes {
                    let label = arrow["label"].as_str().expect("a label");
                    // A node that hears of another one contacts it in its next cron.
                    let to = now + Dur::ms(if label == "so I PING" { 200 } else { 0 });
                    assert!(is_logged(arrow, carriers(label), formed, to), "{arrow} at {t}");
                    labels.push(label.to_string());
                }
            }
        }
    }
    for label in ["PING", "PONG", "MEET", "n1 seems down", "n1 is FAIL", "so I PING"] {
        assert!(labels.iter().any(|seen| seen == label), "no {label} was drawn");
    }
}

#[test]
fn every_heartbeat_of_a_sentinel_is_one_that_it_has_counted() {
    let mut session = played("sentinel/sandbox", &[(1_000, "kill n1")]);
    let mut packets = Vec::new();
    for t in moments() {
        packets.extend(items(&stage_at(&mut session, t)["packets"]).to_vec());
    }
    packets.sort_by_key(|packet| packet["choice"]["sent"].as_u64());
    assert!(packets.len() > 200, "{}", packets.len());
    let mut world = unwatched(&session);
    for packet in packets {
        let choice = &packet["choice"];
        let ends = [host(&choice["from"]), host(&choice["to"])];
        let [sentinel, peer] = if packet["label"] == "PING" { ends } else { [ends[1], ends[0]] };
        world.run_until(SimTime(choice["sent"].as_u64().expect("a time")) + Dur::ms(20));
        let silence = world.silence(sentinel, peer).expect("it watches its peer");
        assert!(silence.passed <= Dur::ms(20), "{packet}: {silence:?}");
    }
}

#[test]
fn a_followed_key_is_shown_exactly_on_the_nodes_that_have_it() {
    // The key belongs to n1, which takes it while it is cut off, and loses it afterwards.
    let lines = [
        (1_000, "cut n1 app"),
        (2_000, "n1> SET ticket 1"),
        (11_000, "heal"),
        (17_000, "redis-cli -c -p 7001 SET ticket 2"),
        (19_000, "kill n4"),
    ];
    let mut session = played("cluster/sandbox", &lines);
    let mut states = Vec::new();
    for t in moments() {
        let stage = stage_at(&mut session, t);
        let mut shown = Vec::new();
        let mut asked = Vec::new();
        for actor in items(&stage["shards"]).iter().flat_map(items) {
            let node = actor["name"].as_str().expect("a name");
            if actor["foot"]["forms"][0].as_str().is_some_and(|it| it.contains("ticket")) {
                shown.push(node.to_string());
            }
            let mut copy = session.branch().current_timeline().world().clone();
            let before = copy.replies.len();
            let words = vec!["KEYS".into(), "ticket".into()];
            copy.act(&Action::Command { node: node.into(), words });
            copy.run_for(Dur::ms(1));
            if copy.replies[before..].iter().any(|(_, _, text, _)| text.contains("ticket")) {
                asked.push(node.to_string());
            }
        }
        assert_eq!(shown, asked, "at {t}");
        states.push((t, shown.join(" ")));
    }
    states.sort();
    let mut story = Vec::from_iter(states.into_iter().map(|(_, holders)| holders));
    story.dedup();
    assert_eq!(story, ["", "n1", "", "n1 n4", "n1"]);
}

#[test]
fn watching_changes_no_digest() {
    for name in ["lessons/20-lost-writes", "lessons/13-sentinel"] {
        let mut session = open(name);
        finish(&mut session);
        for t in [9_000_000, 3_000_000, 11_000_000] {
            let packet = see(&mut session, t)["stage"]["packets"][0]["choice"].take();
            let opened = ask(&mut session, json!({"do": "see", "t": t, "packet": packet}));
            assert!(opened["stage"]["figures"][0].to_string().contains(" → "), "{name} at {t}");
        }
        let watched = session.branch().current_timeline().world();
        let mut world = unwatched(&session);
        world.run_until(watched.now());
        assert_eq!(watched.trace.digest, world.trace.digest, "{name}");
    }
}
