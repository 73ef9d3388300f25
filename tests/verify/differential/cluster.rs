//! Sends the same commands to a real cluster on loopback and to a simulated one. Errors must match
//! byte for byte. Other replies must match except for ids, times and ports.
//!
//! If two masters bump their configEpoch at about the same time, node ids and timing decide which
//! one gets the higher epoch. From then on epochs are compared by structure, see [`shape::Epochs`].

use engine::resp::{Protocol, Value};
use engine::world::plan::Action;

use super::both::Both;
use super::{REAL, SIM, lines, shape};
use crate::support::require_redis;

/// The masters and their replicas.
const MEMBERS: [&str; 6] = ["m0", "m1", "m2", "r0", "r1", "r2"];

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn cluster_commands_match_a_real_cluster() {
    require_redis();
    let mut both = Both::start();
    quiet_views(&mut both);
    refusals(&mut both);
    redirections(&mut both);
    slot_migration(&mut both);
    lone_nodes(&mut both);
    join_and_leave(&mut both);
    resp3(&mut both);
    failovers(&mut both);
    forced_failovers(&mut both);
    endpoints(&mut both);
    a_lost_master(&mut both);
    error_counters(&mut both);
    both.assert_no_differences();
}

/// Compares the views of all nodes in a healthy cluster.
fn quiet_views(both: &mut Both) {
    for role in MEMBERS {
        both.compare_views(role);
        both.compare_lines(role, &["CONFIG RESETSTAT"]);
        both.compare_info(role, "INFO");
        both.compare_info(role, "INFO all");
        both.compare_info(role, "INFO replication server");
        for n in 0..3 {
            both.compare_shaped(role, &format!("CLUSTER REPLICAS {{m{n}}}"), shape::nodes);
            both.compare_shaped(role, &format!("CLUSTER SLAVES {{m{n}}}"), shape::nodes);
        }
    }
    both.compare_lines("m0", &["CLUSTER HELP", "CONFIG HELP", "INFO nonsense", "CLIENT GETNAME"]);
    for pattern in ["*", "cluster-*", "*timeout*", "save maxmemory hz", "nonsense", "HZ hz"] {
        both.compare_shaped("m0", &format!("CONFIG GET {pattern}"), shape::config);
    }
    both.compare_lines("m0", &lines::SETTINGS);
}

/// Compares error replies of a master and a replica.
fn refusals(both: &mut Both) {
    both.compare_lines(
        "m0",
        &["SET bar v", "SET {bar}2 v", "SET {bar}1 v", "CLUSTER COUNTKEYSINSLOT 5061"],
    );
    both.until_text("r0", "INFO keyspace", "keys=3");
    for role in ["m0", "r0"] {
        both.compare_lines(role, lines::CLUSTER);
        both.compare_lines(role, lines::OTHERS);
    }
    both.compare_lines("m0", lines::MASTER);
    both.compare_lines("r0", lines::REPLICA);
    let spaces =
        [&["CLIENT", "SETNAME", "a b"][..], &["NOPE", "a\r\nb", "c d"], &["CLUSTER", "a\r\nb"]];
    for words in spaces {
        let [real, sim] = [REAL, SIM].map(|side| {
            let reply = both.raw(side, 0, words);
            both.names[side].value(&reply)
        });
        both.compare("m0", &words.join("+"), &real, &sim);
    }
    both.compare_info("r0", "INFO keyspace");
}

/// Compares redirections: keys of other nodes, unassigned slots, several slots.
fn redirections(both: &mut Both) {
    for role in ["m0", "r0", "m1"] {
        both.compare_lines(role, lines::KEYS);
    }
    // Without its slot the key cannot be served, and the cluster is down for the rest.
    both.compare_lines("m0", &["CLUSTER DELSLOTS 5061 5062"]);
    both.compare_lines(
        "m0",
        &[
            "GET bar",
            "GET hello",
            "GET foo",
            "SET hello v",
            "DEL bar hello",
            "CLUSTER DELSLOTS 5061",
        ],
    );
    both.compare_lines("m0", &["CLUSTER SLOTS"]);
    both.compare_shaped("m0", "CLUSTER SHARDS", shape::shards);
    both.compare_lines(
        "m0",
        &["CONFIG SET cluster-allow-reads-when-down yes", "GET hello", "GET foo", "SET hello v"],
    );
    both.compare_lines("m0", &["CONFIG SET cluster-allow-reads-when-down no"]);
    both.compare_lines(
        "m0",
        &["CLUSTER ADDSLOTSRANGE 5061 5062", "GET bar", "CLUSTER ADDSLOTS 5061"],
    );
    both.until_text("m0", "CLUSTER INFO", "cluster_state:ok");
    both.compare_lines("m0", &["GET bar", "SET hello v", "DEL hello"]);
}

/// Moves a slot from m0 to m1 and back.
fn slot_migration(both: &mut Both) {
    // The first master that imports a slot takes the next epoch. Two at the same time collide.
    both.loosen_epochs();
    both.compare_lines("m1", &["CLUSTER SETSLOT 5061 IMPORTING {m0}"]);
    both.compare_lines("m0", &["CLUSTER SETSLOT 5061 MIGRATING {m1}"]);
    for role in ["m0", "m1", "r0"] {
        both.compare_shaped(role, "CLUSTER NODES", shape::nodes);
    }
    both.compare_lines(
        "m0",
        &["GET bar", "GET {bar}9", "DEL bar {bar}9", "DEL {bar}8 {bar}9", "SET {bar}9 v"],
    );
    both.compare_lines(
        "m1",
        &["GET bar", "ASKING", "GET bar", "GET bar", "ASKING", "SET {bar}9 v"],
    );
    both.compare_lines(
        "m1",
        &["ASKING", "PING", "GET {bar}9", "ASKING", "DEL {bar}8 {bar}9", "ASKING", "GET {bar}9"],
    );
    both.compare_lines(
        "m0",
        &["CLUSTER SETSLOT 5061 NODE {m1}", "CLUSTER GETKEYSINSLOT 5061 10", "GET bar"],
    );
    both.compare_lines(
        "m0",
        &["DEL bar", "DEL {bar}1", "DEL {bar}2", "CLUSTER COUNTKEYSINSLOT 5061"],
    );
    both.compare_lines("m1", &["CLUSTER SETSLOT 5061 NODE {m1}", "CLUSTER GETKEYSINSLOT 5061 10"]);
    both.compare_lines("m0", &["CLUSTER SETSLOT 5061 NODE {m1}", "GET bar"]);
    both.advance(200);
    both.compare_lines("m2", &["CLUSTER SETSLOT 5061 NODE {m1}", "GET bar"]);
    both.compare_shaped("m2", "CLUSTER BUMPEPOCH", shape::bump);
    both.compare_shaped("m2", "CLUSTER BUMPEPOCH", shape::bump);
    both.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1"] {
        both.compare_views(role);
    }
    both.compare_lines(
        "m1",
        &["DEL {bar}9", "CLUSTER SETSLOT 5061 MIGRATING {m0}", "CLUSTER SETSLOT 5061 STABLE"],
    );
    both.compare_shaped("m1", "CLUSTER NODES", shape::nodes);
    both.compare_lines(
        "m0",
        &["CLUSTER SETSLOT 5061 IMPORTING {m1}", "CLUSTER SETSLOT 5061 NODE {m0}"],
    );
    both.compare_lines("m1", &["CLUSTER SETSLOT 5061 NODE {m0}"]);
    both.advance(300);
    for role in ["m0", "m1", "m2", "r0", "r1"] {
        both.compare_views(role);
    }
}

/// Compares a node that is not in the cluster, and a server without cluster mode.
fn lone_nodes(both: &mut Both) {
    both.compare_lines("alone", lines::ALONE);
    both.compare_info("alone", "INFO");
    both.compare_views("fresh");
    both.compare_lines(
        "fresh",
        &[
            "GET foo",
            "SET foo v",
            "PING",
            "CLUSTER SET-CONFIG-EPOCH 0",
            "CLUSTER SET-CONFIG-EPOCH 5",
        ],
    );
    both.compare_lines(
        "fresh",
        &["CLUSTER SET-CONFIG-EPOCH 6", "CLUSTER BUMPEPOCH", "CLUSTER REPLICATE {fresh}"],
    );
    both.compare_lines(
        "fresh",
        &["CLUSTER FAILOVER", "CLUSTER FAILOVER FORCE", "CLUSTER RESET", "CLUSTER FORGET {fresh}"],
    );
    both.compare_lines("fresh", &["CLUSTER ADDSLOTSRANGE 0 100 102 16383", "GET foo"]);
    both.compare_views("fresh");
    both.compare_lines(
        "fresh",
        &["CLUSTER SETSLOT 101 IMPORTING {fresh}", "CLUSTER ADDSLOTS 101", "CLUSTER SLOTS"],
    );
    both.until_text("fresh", "CLUSTER INFO", "cluster_state:ok");
    both.compare_views("fresh");
    both.compare_lines(
        "fresh",
        &["SET foo v", "CLUSTER RESET", "CLUSTER RESET HARD", "CLUSTER FLUSHSLOTS", "FLUSHALL"],
    );
    both.compare_lines("fresh", &["CLUSTER FLUSHSLOTS", "CLUSTER NODES x", "GET foo"]);
    both.compare_views("fresh");
    both.compare_lines("fresh", &["CLUSTER RESET HARD"]);
    both.learn_names();
    both.compare_views("fresh");
}

/// The lone node joins, becomes a replica and is forgotten.
fn join_and_leave(both: &mut Both) {
    both.compare_lines(
        "m0",
        &["CLUSTER MEET 127.0.0.1 {fresh:port}", "CLUSTER MEET 127.0.0.1 {fresh:port} {fresh:bus}"],
    );
    for role in ["m0", "m1", "r2", "fresh"] {
        both.until(role, "CLUSTER NODES", "seven known nodes", |v| {
            let text = v.as_str().unwrap_or_default();
            text.lines().count() == 7 && !text.contains("handshake")
        });
        both.until_text(role, "CLUSTER INFO", "cluster_state:ok");
    }
    both.advance(300);
    for role in ["m0", "fresh"] {
        both.compare_views(role);
    }
    both.compare_lines(
        "fresh",
        &["CLUSTER REPLICATE {r0}", "CLUSTER REPLICATE {m1}", "CLUSTER REPLICATE {fresh}"],
    );
    both.until_text("fresh", "INFO replication", "master_link_status:up");
    both.advance(300);
    for role in ["m0", "m1", "fresh"] {
        both.compare_views(role);
    }
    both.compare_info("m1", "INFO replication");
    both.compare_lines(
        "fresh",
        &["CLUSTER FORGET {m1}", "CLUSTER REPLICATE {m2}", "CLUSTER FORGET {m1}"],
    );
    both.compare_shaped("fresh", "CLUSTER NODES", shape::nodes);
    for role in MEMBERS {
        both.compare_lines(role, &["CLUSTER FORGET {fresh}", "CLUSTER FORGET {fresh}"]);
    }
    both.compare_lines("fresh", &["CLUSTER RESET SOFT"]);
    both.advance(300);
    for role in ["m0", "r1", "fresh"] {
        both.compare_views(role);
    }
}

/// Compares replies in RESP3.
fn resp3(both: &mut Both) {
    both.protocol = Protocol::Resp3;
    for side in [REAL, SIM] {
        let n = both.node(side, "m0");
        let hello = both.raw(side, n, &["HELLO", "3"]);
        assert!(matches!(hello, Value::Map(_)), "{hello:?}");
    }
    for line in [
        "HELLO 3 nope",
        "CLIENT GETNAME",
        "CLUSTER MYID",
        "CONFIG GET hz",
        "CONFIG GET nope",
        "GET hello",
    ] {
        both.compare_lines("m0", &[line]);
    }
    both.compare_shaped("m0", "CLUSTER SLOTS", |names, v| names.value(v));
    both.compare_views("m0");
    for line in ["CLUSTER NODES", "CLUSTER INFO", "INFO"] {
        for side in [REAL, SIM] {
            let value = both.ask(side, "m0", line);
            assert!(matches!(&value, Value::Verbatim { format, .. } if format == b"txt"), "{line}");
        }
    }
    let m0 = [REAL, SIM].map(|side| both.node(side, "m0"));
    for side in [REAL, SIM] {
        let hello = both.raw(side, m0[side], &["HELLO", "2"]);
        assert!(hello.as_pairs().is_some(), "{hello:?}");
    }
    both.protocol = Protocol::Resp2;
    both.compare_lines("m0", &["GET hello"]);
}

/// r0 replaces m0, and m0 takes over again with TAKEOVER.
fn failovers(both: &mut Both) {
    // A PING at the wrong moment would put a master ahead of its replica and force a full resync.
    for role in MEMBERS {
        both.compare_lines(role, &["CONFIG SET repl-ping-replica-period 3600"]);
    }
    let before = both.epoch("r0");
    both.compare_lines("r0", &["CLUSTER FAILOVER"]);
    both.until_text("r0", "CLUSTER NODES", "myself,master");
    for role in ["m0", "m1", "r0", "r2"] {
        both.until_greatest(role, "r0", before);
    }
    both.until_text("m0", "CLUSTER NODES", "myself,slave");
    both.until_text("m0", "INFO replication", "master_link_status:up");
    both.advance(300);
    for role in MEMBERS {
        both.compare_views(role);
        both.compare_info(role, "INFO replication");
    }
    both.compare_lines("r0", &["GET bar", "CLUSTER FAILOVER"]);
    both.compare_lines(
        "m0",
        &["GET bar", "SET bar v", "READONLY", "GET bar", "SET bar v", "READWRITE", "GET bar"],
    );
    let before = both.epoch("m0");
    both.compare_lines("m0", &["CLUSTER FAILOVER TAKEOVER"]);
    // A node that has not heard of the epoch would use it again.
    for role in MEMBERS {
        both.until_greatest(role, "m0", before);
    }
    both.until_text("r0", "CLUSTER NODES", "myself,slave");
    both.until_text("r0", "INFO replication", "master_link_status:up");
    both.advance(300);
    for role in ["m0", "m1", "r0"] {
        both.compare_views(role);
        both.compare_info(role, "INFO replication");
    }
}

/// r1 replaces m1 with FORCE, and m1 does the same.
fn forced_failovers(both: &mut Both) {
    for (heir, other) in [("r1", "m1"), ("m1", "r1")] {
        let before = both.epoch(heir);
        both.compare_lines(heir, &["CLUSTER FAILOVER FORCE x", "CLUSTER FAILOVER FORCE"]);
        for role in ["m0", "m1", "m2", "r1"] {
            both.until_greatest(role, heir, before);
        }
        both.until_text(heir, "CLUSTER NODES", "myself,master");
        both.until_text(other, "CLUSTER NODES", "myself,slave");
        both.until_text(other, "INFO replication", "master_link_status:up");
        // A node that still considers it a master refuses its vote.
        for role in ["m0", "m2", heir] {
            both.until_replica(role, other);
        }
        both.advance(300);
        both.compare_lines(heir, &["CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER TAKEOVER"]);
        for role in MEMBERS {
            both.compare_views(role);
            both.compare_info(role, "INFO replication");
        }
    }
}

/// Compares the endpoints that clients are told to use.
fn endpoints(both: &mut Both) {
    // A returning replica is listed once its offset is known.
    for role in ["m0", "m1"] {
        both.until(role, "CLUSTER SLOTS", "every master has a replica", shape::has_three_pairs);
    }
    both.compare_lines("m0", &["CONFIG SET cluster-announce-hostname host-0.example"]);
    both.compare_lines("r1", &["CONFIG SET cluster-announce-hostname host-4.example"]);
    for role in ["m0", "m1"] {
        both.until_text(role, "CLUSTER NODES", ",host-0.example");
        both.until_text(role, "CLUSTER NODES", ",host-4.example");
        for kind in ["hostname", "unknown-endpoint", "ip"] {
            both.compare_lines(
                role,
                &[&format!("CONFIG SET cluster-preferred-endpoint-type {kind}")],
            );
            both.compare_lines(role, &["GET bar", "GET foo", "CLUSTER SLOTS"]);
            both.compare_views(role);
        }
    }
    both.compare_lines(
        "m0",
        &["CONFIG SET cluster-announce-hostname \"\"", "CONFIG SET cluster-announce-hostname a..b"],
    );
}

/// Kills m2 and waits for the election of r2.
fn a_lost_master(both: &mut Both) {
    let before = both.epoch("m1");
    let m2 = both.node(REAL, "m2");
    both.real.kill(m2);
    both.sim.world.act(&Action::Kill { node: "n3".into() });
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        both.until_text(role, "CLUSTER NODES", "master,fail ");
    }
    both.until_text("r2", "CLUSTER NODES", "myself,master");
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        both.until_greatest(role, "r2", before);
    }
    both.advance(300);
    for role in ["m0", "m1", "r0", "r1", "r2"] {
        both.compare_views(role);
        both.compare_lines(
            role,
            &["GET foo", "CLUSTER REPLICAS {r2}", "CLUSTER COUNT-FAILURE-REPORTS {r2}"],
        );
        both.compare_info(role, "INFO replication");
    }
}

/// Compares the error counters.
fn error_counters(both: &mut Both) {
    for role in ["m1", "r1"] {
        both.compare_info(role, "INFO errorstats");
    }
    both.compare_lines("m1", &["CONFIG RESETSTAT"]);
    both.compare_info("m1", "INFO errorstats");
}
