//! What the stage draws, beside what other readers of the same run find.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use serde_json::{Value, json};

use super::{ask, finish, items, open, see, source};
use crate::web::Session;
use engine::base::{Dur, Id, SimTime};
use engine::trace::text::packet_kind;
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::plan::Action;
use engine::world::probe::messages::{Flight, flights};

/// How far each run is played.
const LENGTH: Dur = Dur::secs(20);
/// When the cluster sandbox is cut in two.
const CUT_AT: Dur = Dur::secs(12);
/// How long ago a packet on the stage may have been sent, unless TCP had to repeat it.
const MAX_PACKET_AGE: Dur = Dur::ms(900);

fn work_until(session: &mut Session, t: Dur) {
    loop {
        let progress = ask(session, json!({"do": "work"}));
        // Negative until the deployment has formed.
        let known = progress["known"].as_i64().expect("how far the run is known");
        if known >= t.0 as i64 {
            return;
        }
    }
}

/// Opens a run, and types each line at its time.
fn played(name: &str, lines: &[(Dur, &str)]) -> Session {
    let mut session = open(name);
    for &(t, line) in lines {
        work_until(&mut session, t);
        ask(&mut session, json!({"do": "line", "t": t.0, "line": line}));
    }
    work_until(&mut session, LENGTH);
    session
}

/// Returns evenly spaced times all over the run, in an order that often goes back.
fn moments() -> impl Iterator<Item = Dur> {
    const COUNT: u64 = 60;
    // Has no factor in common with `COUNT`, so each step is visited once.
    const STRIDE: u64 = 37;
    const FIRST: Dur = Dur::ms(7);
    let spacing = LENGTH.0 / (COUNT + 1);
    let steps = (0..COUNT).map(|index| index * STRIDE % COUNT);
    steps.map(move |step| Dur::us(FIRST.0 + step * spacing))
}

/// Does not wait for the marks of the masters.
fn stage_at(session: &mut Session, t: Dur) -> Value {
    ask(session, json!({"do": "see", "t": t.0}))["stage"].take()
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

/// The packets that the nodes of a run have really sent.
struct Traffic {
    formed: SimTime,
    flights: Vec<Flight>,
}

impl Traffic {
    fn contains(&self, ends: &Value, kinds: &[&str], sent: RangeInclusive<SimTime>) -> bool {
        self.flights.iter().any(|flight| {
            flight.from == host(&ends["from"])
                && flight.to == Some(host(&ends["to"]))
                && kinds.contains(&packet_kind(flight.kind))
                && sent.contains(&flight.sent.or(flight.read).unwrap_or_default())
        })
    }

    fn assert_has_packet(&self, packet: &Value, t: Dur) {
        let now = self.formed + t;
        // After the cut, TCP may send a packet again, long after the node has.
        let earliest = if t > CUT_AT { self.formed } else { SimTime(now.0 - MAX_PACKET_AGE.0) };
        let kind = label_of(packet).to_lowercase();
        assert!(self.contains(packet, &[&kind], earliest..=now), "{packet} at {t}");
    }

    fn assert_has_carrier(&self, arrow: &Value, t: Dur) {
        let label = label_of(arrow);
        // A node that hears of another one contacts it in its next cron.
        let delay = if label == "so I PING" { Dur::ms(200) } else { Dur::ZERO };
        let latest = self.formed + t + delay;
        assert!(self.contains(arrow, carriers(label), self.formed..=latest), "{arrow} at {t}");
    }
}

fn label_of(drawn: &Value) -> &str {
    drawn["label"].as_str().expect("a label")
}

/// Returns the packets in the views of all nodes, each of which shows its own.
fn packets_at(session: &mut Session, t: Dur) -> Vec<Value> {
    let mut packets = Vec::new();
    for node in 0..session.plan.nodes.len() {
        let frame = ask(session, json!({"do": "see", "t": t.0, "as": node}));
        packets.extend_from_slice(items(&frame["stage"]["packets"]));
    }
    packets
}

/// Checks the messages that are drawn against the traffic of the run, and returns their labels.
fn check_messages(mut session: Session) -> Vec<String> {
    let formed = session.branch().formed_at();
    let flights = flights(session.branch().timeline(), SimTime::ZERO, formed + LENGTH);
    let traffic = Traffic { formed, flights };
    let nodes = session.plan.nodes.len();
    let mut labels = Vec::new();
    let mut checked = BTreeSet::new();
    // The messages of a failover are seen only while it plays slowly, from event to event.
    let mut due = Vec::from_iter(moments());
    while let Some(t) = due.pop() {
        let next_event =
            ask(&mut session, json!({"do": "see", "t": t.0}))["pace"]["until"].as_u64();
        due.extend(next_event.map(Dur).filter(|&next| next < LENGTH && checked.insert(next)));
        let stage = stage_at(&mut session, t);
        for packet in &packets_at(&mut session, t) {
            traffic.assert_has_packet(packet, t);
            labels.push(label_of(packet).to_string());
        }
        for arrow in items(&stage["arrows"]) {
            if arrow["kind"] == "message" && host(&arrow["from"]).index() < nodes {
                traffic.assert_has_carrier(arrow, t);
                labels.push(label_of(arrow).to_string());
            }
        }
    }
    labels
}

#[test]
#[ignore = "slow: .ci/run long"]
fn every_message_on_the_stage_of_a_cluster_is_a_packet_of_the_run() {
    let faults = [(Dur::secs(1), "kill n1"), (CUT_AT, "cut n2 app"), (Dur::secs(15), "heal")];
    let mut labels = check_messages(played("cluster/sandbox", &faults));
    labels.extend(check_messages(played("lessons/05-by-hand", &[])));
    for label in ["PING", "PONG", "MEET", "n1 seems down", "n1 is FAIL", "so I PING"] {
        assert!(labels.iter().any(|seen| seen == label), "no {label} was drawn");
    }
}

#[test]
fn every_heartbeat_of_a_sentinel_is_one_that_it_has_counted() {
    let mut session = played("sentinel/sandbox", &[(Dur::secs(1), "kill n1")]);
    let mut packets = Vec::new();
    for t in moments() {
        packets.extend(packets_at(&mut session, t));
    }
    packets.sort_by_key(|packet| packet["sent"].as_u64());
    assert!(packets.len() > 200, "{}", packets.len());
    let mut world = unwatched(&session);
    for packet in packets {
        let ends = [host(&packet["from"]), host(&packet["to"])];
        let [sentinel, peer] = if packet["label"] == "PING" { ends } else { [ends[1], ends[0]] };
        world.run_until(SimTime(packet["sent"].as_u64().expect("a time")) + Dur::ms(20));
        let silence = world.silence(sentinel, peer).expect("it watches its peer");
        assert!(silence.passed <= Dur::ms(20), "{packet}: {silence:?}");
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_followed_key_is_shown_exactly_on_the_nodes_that_have_it() {
    // The key belongs to n1, which takes it while it is cut off, and loses it afterwards.
    let lines = [
        (Dur::secs(1), "cut n1 app"),
        (Dur::secs(2), "n1> SET ticket 1"),
        (Dur::secs(11), "heal"),
        (Dur::secs(17), "redis-cli -c -p 7001 SET ticket 2"),
        (Dur::secs(19), "kill n4"),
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
        for t in [Dur::secs(9), Dur::secs(3), Dur::secs(11)] {
            let row = packets_at(&mut session, t)[0]["row"].take();
            let opened =
                ask(&mut session, json!({"do": "see", "t": t.0, "figure": "packets", "row": row}));
            assert_eq!(opened["stage"]["list"]["selected"], row, "{name} at {t}");
        }
        let watched = session.branch().current_timeline().world();
        let mut world = unwatched(&session);
        world.run_until(watched.now());
        assert_eq!(watched.trace.digest, world.trace.digest, "{name}");
    }
}

#[test]
fn a_master_is_unprotected_until_its_replica_is_back() {
    let text = r#"
        title = "A replica comes back"
        end = "20s"
        cluster = { form = "settled", config = { cluster-node-timeout = 1000 } }
        step = [{ at = "1s", do.kill = "n4" }, { at = "10s", do.start = "n4" }]
    "#;
    let source = source(&json!({"text": text})).expect("a scenario");
    let mut session = Session::open(source, None).expect("it opens");
    finish(&mut session);
    for (seconds, is_marked) in [(4, true), (6, true), (9, true), (19, false), (6, true)] {
        let shards = see(&mut session, Dur::secs(seconds).0)["stage"]["shards"].to_string();
        assert_eq!(shards.contains("unprotected"), is_marked, "{seconds} s: {shards}");
    }
}
