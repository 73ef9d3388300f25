//! The CLUSTER commands that describe a cluster or assign its slots.

use engine::base::Dur;
use engine::redis_output::{
    NodeFlags, OpenSlot, parse_cli, parse_cluster_info, parse_nodes, parse_shards, parse_slots,
};
use engine::resp::{Protocol, Value};
use engine::trace::HostId;

use super::{PORTS, text};
use crate::support::Cluster;

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap()
}

/// Returns one field of each map in a list.
fn column<'a>(list: &'a Value, name: &str) -> Vec<&'a str> {
    items(list).iter().map(|map| map.field(name).unwrap().as_str().unwrap()).collect()
}

#[test]
fn parses_cluster_replies_in_both_protocols() {
    let mut cluster = Cluster::formed(PORTS, 7);
    for n in 0..6 {
        let nodes = cluster.ask(n, "CLUSTER NODES");
        assert!(matches!(nodes, Value::Verbatim { .. }));
        let read = parse_nodes(text(&nodes)).unwrap();
        assert_eq!(read.to_string(), text(&nodes));
        assert_eq!((read.nodes.len(), read.check_loadable()), (6, Ok(())));
        assert!(read.nodes.iter().all(|node| node.connected && node.ip == "127.0.0.1"));

        let info = parse_cluster_info(text(&cluster.ask(n, "CLUSTER INFO"))).unwrap();
        assert!(info.state_ok);
        assert_eq!(
            (info.known_nodes, info.size, info.slots_ok, info.current_epoch),
            (6, 3, 16384, 6)
        );
        assert_eq!(info.messages_sent, info.sent.iter().map(|(_, count)| count).sum::<u64>());

        for protocol in [Protocol::Resp2, Protocol::Resp3] {
            let convert = |v: Value| if protocol == Protocol::Resp2 { v.into_resp2() } else { v };
            let slots = convert(cluster.ask(n, "CLUSTER SLOTS"));
            let ranges = parse_slots(&slots).unwrap();
            let bounds = Vec::from_iter(ranges.iter().map(|range| (range.first, range.last)));
            assert_eq!(bounds, [(0, 5460), (5461, 10922), (10923, 16383)]);
            assert!(items(&slots).iter().all(|row| items(row).len() == 4));
            let second_master = &items(&items(&slots)[1])[2];
            assert_eq!(text(&items(second_master)[2]), cluster.id(1));

            let shards = convert(cluster.ask(n, "CLUSTER SHARDS"));
            let mut served = parse_shards(&shards).unwrap();
            served.sort_by_key(|range| range.first);
            assert_eq!((items(&shards).len(), served), (3, ranges));
            for shard in items(&shards) {
                let nodes = shard.field("nodes").unwrap();
                assert_eq!(column(nodes, "role"), ["master", "replica"]);
                assert_eq!(column(nodes, "health"), ["online"; 2]);
            }

            let links = convert(cluster.ask(n, "CLUSTER LINKS"));
            assert_eq!(column(&links, "direction"), ["to", "from"].repeat(5));
            assert_eq!(column(&links, "events"), ["r"; 10]);
            for link in items(&links) {
                assert!(link.field("create-time").unwrap().as_int() > Some(1_800_000_000_000));
            }
        }
        // The output of redis-cli parses to the same reply.
        let shards = cluster.ask(n, "CLUSTER SHARDS").into_resp2();
        assert_eq!(parse_cli(shards.to_string()).unwrap(), shards);
    }
}

#[test]
fn moves_a_slot_with_setslot() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let source = cluster.id(0);
    let target = cluster.id(1);
    let slot = cluster.ask(0, "CLUSTER KEYSLOT bar").as_int().unwrap();
    assert!(slot <= 5460, "the test needs a slot of n1");
    assert_eq!(cluster.ask(1, &format!("CLUSTER SETSLOT {slot} IMPORTING {source}")), Value::ok());
    assert_eq!(cluster.ask(0, &format!("CLUSTER SETSLOT {slot} MIGRATING {target}")), Value::ok());
    let open = |cluster: &mut Cluster, n: usize| cluster.nodes(n).myself().unwrap().open.clone();
    assert!(matches!(open(&mut cluster, 0)[..], [OpenSlot::Migrating { .. }]));
    assert!(matches!(open(&mut cluster, 1)[..], [OpenSlot::Importing { .. }]));
    assert_eq!(text(&cluster.ask(0, "GET bar")), format!("ASK {slot} 127.0.0.1:7001"));
    assert_eq!(text(&cluster.ask(1, "GET bar")), format!("MOVED {slot} 127.0.0.1:7000"));
    assert_eq!(cluster.ask(1, "ASKING"), Value::ok());
    assert_eq!(cluster.ask(1, "SET bar v"), Value::ok());
    let epoch = |cluster: &mut Cluster, n: usize| cluster.nodes(n).myself().unwrap().epoch;
    let before = epoch(&mut cluster, 1);
    assert_eq!(cluster.ask(1, &format!("CLUSTER SETSLOT {slot} NODE {target}")), Value::ok());
    assert_eq!(cluster.ask(0, &format!("CLUSTER SETSLOT {slot} NODE {target}")), Value::ok());
    assert_eq!((before, epoch(&mut cluster, 1)), (2, 7), "importing a slot raises the epoch");
    assert_eq!(text(&cluster.ask(0, "GET bar")), format!("MOVED {slot} 127.0.0.1:7001"));
    assert_eq!(text(&cluster.ask(1, "GET bar")), "v");
    cluster.run(Dur::secs(2));
    for n in 0..6 {
        let nodes = cluster.nodes(n);
        let owner = nodes.nodes.iter().find(|node| node.slots.iter().any(|r| r.0 == slot as u16));
        assert_eq!(owner.unwrap().name.as_str(), target, "according to n{}", n + 1);
        assert!(nodes.myself().unwrap().open.is_empty());
    }
}

#[test]
fn turns_a_master_without_slots_into_a_replica() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let target = cluster.id(1);
    for slot in 0..=5460 {
        assert_eq!(cluster.ask(0, &format!("CLUSTER SETSLOT {slot} NODE {target}")), Value::ok());
    }
    let nodes = cluster.nodes(0);
    let me = nodes.myself().unwrap();
    assert!(me.flags.has(NodeFlags::SLAVE));
    assert_eq!(me.master.unwrap().as_str(), target);
    assert_eq!(
        text(&cluster.ask(0, "CLUSTER SETSLOT 0 STABLE")),
        "ERR Please use SETSLOT only with masters."
    );
}

/// Redis asserts that a replica owns no slots, but ADDSLOTS can assign some.
#[test]
fn crashes_when_a_replica_with_slots_gets_another_master() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let replica = cluster.replica_of(0);
    let other = cluster.id(1);
    assert_eq!(cluster.ask(replica, "CLUSTER DELSLOTS 9"), Value::ok());
    assert_eq!(cluster.ask(replica, "CLUSTER ADDSLOTS 9"), Value::ok());
    let host = HostId(replica as u32);
    cluster.wait_until_free(replica);
    assert_eq!(cluster.world.ask(host, &["CLUSTER", "REPLICATE", &other]), None);
    assert!(cluster.world.server(host).is_none(), "the process has crashed");
}
