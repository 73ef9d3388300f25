//! Replies of simulated nodes. The parsers for replies of real nodes read them.

mod channels;
mod create;
mod data;
mod memory;
mod migration;
mod scripts;

use slotscope::base::Dur;
use slotscope::redis_output::{
    InfoSection, NodeFlags, OpenSlot, parse_cli, parse_cluster_info, parse_info, parse_links,
    parse_nodes, parse_shards, parse_slots, subfields,
};
use slotscope::resp::{Protocol, Value};
use slotscope::trace::HostId;
use slotscope::world::plan::Action;

use crate::support::Cluster;

const PORTS: [u16; 6] = [7000, 7001, 7002, 7003, 7004, 7005];

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a text: {value:?}"))
}

/// Returns the replies of all nodes, without the first `skipped` ones.
fn replies_after(cluster: &Cluster, skipped: usize) -> Vec<Value> {
    cluster.world.replies[skipped..].iter().map(|(.., reply)| reply.clone()).collect()
}

fn info_section(cluster: &mut Cluster, node: usize, section: &str) -> InfoSection {
    parse_info(text(&cluster.ask(node, &format!("INFO {section}")))).unwrap().remove(0)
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
            let slots = parse_slots(&convert(cluster.ask(n, "CLUSTER SLOTS"))).unwrap();
            let ranges: Vec<_> =
                slots.iter().map(|row| (row.first, row.last, row.nodes.len())).collect();
            assert_eq!(ranges, [(0, 5460, 2), (5461, 10922, 2), (10923, 16383, 2)]);
            assert_eq!(slots[1].nodes[0].name.as_str(), cluster.id(1));

            let shards = parse_shards(&convert(cluster.ask(n, "CLUSTER SHARDS"))).unwrap();
            assert_eq!(shards.len(), 3);
            for shard in &shards {
                let roles: Vec<_> = shard.nodes.iter().map(|node| node.is_master).collect();
                assert_eq!((shard.slots.len(), roles), (1, vec![true, false]));
                assert!(shard.nodes.iter().all(|node| node.health == "online"));
            }

            let links = parse_links(&convert(cluster.ask(n, "CLUSTER LINKS"))).unwrap();
            assert_eq!(links.iter().filter(|link| link.to).count(), 5);
            assert_eq!(links.iter().filter(|link| !link.to).count(), 5);
            assert!(
                links.iter().all(|link| link.events == "r" && link.create_time > 1_800_000_000_000)
            );
        }
        // The output of redis-cli parses to the same reply.
        let shards = cluster.ask(n, "CLUSTER SHARDS").into_resp2();
        assert_eq!(parse_cli(shards.to_string()).unwrap(), shards);
    }
}

#[test]
fn returns_the_sections_of_info_in_order() {
    let mut cluster = Cluster::formed(PORTS, 7);
    cluster.ask(0, "SET bar v");
    let all = parse_info(text(&cluster.ask(0, "INFO"))).unwrap();
    let titles: Vec<&str> = all.iter().map(|s| s.title.as_str()).collect();
    let expected = [
        "Server",
        "Clients",
        "Memory",
        "Persistence",
        "Stats",
        "Replication",
        "Modules",
        "Errorstats",
        "Cluster",
        "Keyspace",
    ];
    assert_eq!(titles, expected);
    assert_eq!(parse_info(text(&cluster.ask(0, "INFO default"))).unwrap().len(), expected.len());
    for all in ["INFO all", "INFO EVERYTHING"] {
        let all = parse_info(text(&cluster.ask(0, all))).unwrap();
        let titles: Vec<&str> = all.iter().map(|s| s.title.as_str()).collect();
        assert_eq!(titles, [&expected[..7], &["Commandstats"], &expected[7..]].concat());
    }
    let two = parse_info(text(&cluster.ask(0, "INFO keyspace REPLICATION keyspace"))).unwrap();
    assert_eq!(
        two.iter().map(|s| s.title.as_str()).collect::<Vec<_>>(),
        ["Replication", "Keyspace"]
    );
    assert_eq!(text(&cluster.ask(0, "INFO nonsense")), "");
}

fn has_lagging_replica(cluster: &Cluster) -> bool {
    let master = &cluster.world.server(HostId(0)).expect("n1 runs").repl;
    master.replicas.iter().any(|replica| replica.ack_offset < master.offset)
}

#[test]
fn info_of_a_master_agrees_with_its_replica() {
    let mut cluster = Cluster::formed(PORTS, 7);
    cluster.ask(0, "SET bar v");
    cluster.ask(0, "SET hello v");
    // Wait until the replicas have acknowledged the whole stream.
    cluster.run(Dur::ms(500));
    while has_lagging_replica(&cluster) {
        cluster.run(Dur::ms(10));
    }
    let master = info_section(&mut cluster, 0, "replication");
    assert_eq!((master.get("role"), master.get("connected_slaves")), (Some("master"), Some("1")));
    let replica = cluster.replica_of(0);
    let slave0 = subfields(master.get("slave0").unwrap());
    let names: Vec<&str> = slave0.iter().map(|(name, _)| *name).collect();
    assert_eq!(names, ["ip", "port", "state", "offset", "lag"]);
    assert_eq!(slave0[1].1, PORTS[replica].to_string());
    assert_eq!(slave0[3].1, master.get("master_repl_offset").unwrap());

    let slave = info_section(&mut cluster, replica, "replication");
    assert_eq!((slave.get("role"), slave.get("master_link_status")), (Some("slave"), Some("up")));
    assert_eq!(slave.get("master_port"), Some("7000"));
    assert_eq!(slave.get("slave_repl_offset"), master.get("master_repl_offset"));
    assert_eq!(slave.get("master_replid"), master.get("master_replid"));
    assert_eq!(slave.get("master_link_down_since_seconds"), None);
    assert_eq!(
        info_section(&mut cluster, replica, "keyspace").fields,
        info_section(&mut cluster, 0, "keyspace").fields
    );
}

#[test]
fn counts_errors_by_code() {
    let mut cluster = Cluster::formed(PORTS, 7);
    for line in ["GET bar", "NOPE", "CLUSTER NOPE", "CLUSTER MEET", "CONFIG SET port x"] {
        assert!(cluster.ask(1, line).is_error(), "{line}");
    }
    let stats = info_section(&mut cluster, 1, "errorstats");
    assert_eq!(
        (stats.get("errorstat_ERR"), stats.get("errorstat_MOVED")),
        (Some("count=4"), Some("count=1"))
    );
    cluster.ask(1, "CONFIG RESETSTAT");
    assert!(info_section(&mut cluster, 1, "errorstats").fields.is_empty());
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

#[test]
fn keeps_the_rewritten_configuration_after_a_restart() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let host = HostId(0);
    let value = |cluster: &mut Cluster| {
        cluster.ask(0, "CONFIG GET cluster-node-timeout").into_resp2().to_string()
    };
    assert_eq!(cluster.ask(0, "CONFIG SET cluster-node-timeout 2500"), Value::ok());
    assert_eq!(cluster.ask(0, "CONFIG REWRITE"), Value::ok());
    assert_eq!(cluster.ask(0, "CONFIG SET cluster-node-timeout 3000"), Value::ok());
    assert!(value(&mut cluster).contains("\"3000\""));
    assert_eq!(cluster.world.ask(host, &["SHUTDOWN", "NOSAVE", "NOW"]), None);
    cluster.world.act(&Action::Start { node: "n1".into(), wipe: false });
    cluster.run(Dur::secs(1));
    assert!(value(&mut cluster).contains("\"2500\""));
}

#[test]
fn announces_the_hostname_and_flags_of_the_configuration_after_a_restart() {
    let mut cluster = Cluster::formed(PORTS, 7);
    cluster.ask(
        0,
        "CONFIG SET cluster-announce-hostname host-0.example cluster-replica-no-failover yes",
    );
    cluster.ask(0, "CONFIG REWRITE");
    cluster.ask(
        0,
        "CONFIG SET cluster-announce-hostname host-9.example cluster-replica-no-failover no",
    );
    let me = |cluster: &mut Cluster| cluster.nodes(0).myself().unwrap().clone();
    assert_eq!(me(&mut cluster).hostname, "host-9.example");
    assert!(!me(&mut cluster).flags.has(NodeFlags::NOFAILOVER));
    cluster.world.act(&Action::Kill { node: "n1".into() });
    cluster.world.act(&Action::Start { node: "n1".into(), wipe: false });
    cluster.run(Dur::secs(1));
    assert_eq!(me(&mut cluster).hostname, "host-0.example");
    assert!(me(&mut cluster).flags.has(NodeFlags::NOFAILOVER));
}

#[test]
fn tracks_the_name_and_protocol_of_a_client() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let id = cluster.ask(0, "CLIENT ID").as_int().unwrap();
    assert_eq!(cluster.ask(0, "CLIENT GETNAME"), Value::Nil);
    assert_eq!(cluster.ask(0, "CLIENT SETNAME tester"), Value::ok());
    assert_eq!(text(&cluster.ask(0, "CLIENT GETNAME")), "tester");
    assert!(cluster.ask(0, &["CLIENT", "SETNAME", "a b"]).is_error());
    let hello = cluster.ask(0, "HELLO 3");
    let pairs = hello.as_pairs().unwrap();
    assert_eq!(pairs[2].1, &Value::Int(3));
    assert_eq!(pairs[3].1, &Value::Int(id));
    assert_eq!(text(&cluster.ask(0, "HELLO 4")), "NOPROTO unsupported protocol version");
    let info = cluster.ask(0, "CLIENT INFO");
    assert!(text(&info).starts_with(&format!("id={id} addr=127.0.0.1:")));
    assert!(text(&info).ends_with(" cmd=client|info user=default redir=-1 resp=3\n"));
    let list = cluster.ask(0, "CLIENT LIST");
    assert_eq!(text(&list).lines().count(), 2, "expected this client and the replica:\n{list}");
    assert_eq!(text(&cluster.ask(0, "CLIENT LIST TYPE replica")).lines().count(), 1);
}

#[test]
fn describes_commands() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let count = cluster.ask(0, "COMMAND COUNT").as_int().unwrap() as usize;
    assert_eq!(cluster.ask(0, "COMMAND").as_array().unwrap().len(), count);
    assert!(
        cluster.ask(0, "COMMAND LIST").as_array().unwrap().len() > count,
        "subcommands are listed too"
    );
    let hashes = cluster.ask(0, "COMMAND LIST FILTERBY ACLCAT hash");
    assert!(hashes.as_array().unwrap().iter().all(|name| text(name).starts_with('h')));
    assert_eq!(cluster.ask(0, "COMMAND DOCS").as_pairs().unwrap().len(), count);
    let get = cluster.ask(0, "COMMAND INFO get cluster|nodes nope");
    let rows = get.as_array().unwrap();
    assert_eq!(rows[0].as_array().unwrap()[1], Value::Int(2));
    assert_eq!(text(&rows[1].as_array().unwrap()[0]), "cluster|nodes");
    assert_eq!(rows[2], Value::Nil);
    assert_eq!(cluster.ask(0, "COMMAND GETKEYS DEL a b"), Value::bulks(["a", "b"]));
}
