//! Pub/Sub across the nodes of a cluster.

use slotscope::base::Dur;
use slotscope::redis_output::parse_cluster_info;
use slotscope::resp::Value;
use slotscope::trace::HostId;

use super::{PORTS, text};
use crate::support::Cluster;

/// Runs `act`, waits, and returns the messages that node `n` pushed to its client.
fn messages(c: &mut Cluster, n: usize, time: Dur, act: impl FnOnce(&mut Cluster)) -> Vec<String> {
    let before = c.world.replies.len();
    act(c);
    c.run(time);
    let replies = c.world.replies[before..].iter();
    replies
        .filter(|(_, host, ..)| *host == HostId(n as u32))
        .map(|(.., message)| one_line(message))
        .collect()
}

fn one_line(message: &Value) -> String {
    let mut words = Vec::new();
    for part in message.as_array().unwrap_or_default() {
        words.push(part.as_str().map_or_else(|| part.to_string(), String::from));
    }
    words.join(" ")
}

/// redis: clusterPropagatePublish @7.0.15
#[test]
fn publishes_to_subscribers_on_every_node() {
    let mut c = Cluster::formed(PORTS, 7);
    for n in 1..6 {
        c.ask(n, "SUBSCRIBE news");
    }
    let sent = |c: &mut Cluster| {
        let info = c.ask(0, "CLUSTER INFO");
        let info = parse_cluster_info(text(&info)).unwrap();
        info.sent.iter().find(|(kind, _)| kind == "publish").map_or(0, |(_, count)| *count)
    };
    assert_eq!(sent(&mut c), 0);
    for n in 1..6 {
        let received = messages(&mut c, n, Dur::ms(100), |c| {
            assert_eq!(
                c.ask(0, "PUBLISH news hello"),
                Value::Int(0),
                "only subscribers on this node are counted"
            );
        });
        assert_eq!(received, ["message news hello"], "n{}", n + 1);
    }
    assert_eq!(sent(&mut c), 25);
    // Node 1 drops PUBLISH packets.
    c.ask(1, "UNSUBSCRIBE news");
    c.ask(1, "DEBUG DROP-CLUSTER-PACKET-FILTER 4");
    c.ask(1, "SUBSCRIBE news");
    let publish = |c: &mut Cluster| drop(c.ask(0, "PUBLISH news again"));
    assert!(messages(&mut c, 1, Dur::ms(100), publish).is_empty());
    assert_eq!(messages(&mut c, 2, Dur::ms(100), publish), ["message news again"]);
}

#[test]
fn publishes_shard_messages_until_the_slot_moves() {
    let mut c = Cluster::formed(PORTS, 7);
    let replica = c.replica_of(0);
    let other = c.replica_of(1);
    let moved = c.ask(1, "SSUBSCRIBE bar");
    assert_eq!(text(&moved), "MOVED 5061 127.0.0.1:7000");
    assert!(text(&c.ask(other, "SSUBSCRIBE bar")).starts_with("MOVED"));
    assert!(text(&c.ask(0, "SSUBSCRIBE bar foo")).starts_with("CROSSSLOT"));
    let id = c.id(replica);
    c.ask(replica, "SSUBSCRIBE bar {bar}2");
    let publish = |c: &mut Cluster| assert_eq!(c.ask(0, "SPUBLISH bar hello"), Value::Int(0));
    assert_eq!(messages(&mut c, replica, Dur::ms(100), publish), ["smessage bar hello"]);
    // The message is lost if the link is closed at the same time.
    let lost = messages(&mut c, replica, Dur::secs(1), |c| {
        for line in ["MULTI", &format!("DEBUG CLUSTERLINK KILL TO {id}"), "SPUBLISH bar lost"] {
            c.ask(0, line);
        }
        assert_eq!(c.ask(0, "EXEC"), Value::Array(vec![Value::ok(), Value::Int(0)]));
    });
    assert!(lost.is_empty(), "{lost:?}");
    assert_eq!(messages(&mut c, replica, Dur::ms(100), publish), ["smessage bar hello"]);
    // Move the slot to another master.
    let from = c.id(0);
    let to = c.id(1);
    let unsubscribed = messages(&mut c, replica, Dur::secs(2), |c| {
        c.ask(1, &format!("CLUSTER SETSLOT 5061 IMPORTING {from}"));
        c.ask(1, &format!("CLUSTER SETSLOT 5061 NODE {to}"));
        c.ask(0, &format!("CLUSTER SETSLOT 5061 NODE {to}"));
    });
    assert_eq!(unsubscribed, ["sunsubscribe bar (integer) 1", "sunsubscribe {bar}2 (integer) 0"]);
    assert_eq!(text(&c.ask(0, "SPUBLISH bar hello")), "MOVED 5061 127.0.0.1:7001");
}
