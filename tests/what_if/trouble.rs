//! `what-if` with texts from clusters in trouble: incomplete tables, nodes that disagree, and
//! leftovers.

use super::{SURVIVES, quick, what_if};

/// Three masters and their replicas, each on its own host.
const NODES: &str = "\
0101010101010101010101010101010101010101 10.0.0.1:6379@16379 myself,master - 0 1790000000000 1 \
                     connected 0-5460
0202020202020202020202020202020202020202 10.0.0.2:6379@16379 master - 0 1790000000000 2 connected \
                     5461-10922
0303030303030303030303030303030303030303 10.0.0.3:6379@16379 master - 0 1790000000000 3 connected \
                     10923-16383
0404040404040404040404040404040404040404 10.0.0.4:6379@16379 slave \
                     0101010101010101010101010101010101010101 0 1790000000000 1 connected
0505050505050505050505050505050505050505 10.0.0.5:6379@16379 slave \
                     0202020202020202020202020202020202020202 0 1790000000000 2 connected
0606060606060606060606060606060606060606 10.0.0.6:6379@16379 slave \
                     0303030303030303030303030303030303030303 0 1790000000000 3 connected
";

/// Runs `what-if --single` and checks the exit code and the output.
#[track_caller]
fn says(input: &str, code: i32, has: &[&str], lacks: &[&str]) {
    let (found, text) = what_if(&quick(&["-", "--single"]), input);
    assert_eq!(found, Some(code), "{text}");
    has.iter().for_each(|part| assert!(text.contains(part), "lacks `{part}`:\n{text}"));
    lacks.iter().for_each(|part| assert!(!text.contains(part), "has `{part}`:\n{text}"));
}

fn line(number: usize) -> &'static str {
    NODES.split_inclusive('\n').nth(number - 1).expect("a node")
}

#[test]
fn never_recommends_fix_while_a_master_is_missing() {
    let check = "M: 0101010101010101010101010101010101010101 10.0.0.1:6379\n   slots:[0-5460] \
                 (5461 slots) master\n";
    let orphan = "S: 0505050505050505050505050505050505050505 10.0.0.5:6379\n   slots: (0 slots) \
                  slave\n   replicates 0202020202020202020202020202020202020202\n";
    let missing = [
        "10,923 slots have no owner",
        "its replicas copy what it loaded",
        "-h 10.0.0.1 -p 6379 cluster nodes",
        "Do not run `redis-cli --cluster fix`",
    ];
    says(check, 2, &missing, &[]);
    says(
        &[check, orphan].concat(),
        2,
        &[&missing[..], &["10.0.0.5:6379 is a replica of a node that is not"]].concat(),
        &[],
    );
    let cut: String = (1..4).filter(|&n| n != 2).map(line).collect();
    says(&cut, 2, &["5,462 slots have no owner", "cluster_known_nodes above 2", "Do not run"], &[]);
}

/// The table after the second master stopped to answer `seconds` ago. It has these flags.
fn down(flags: &str, seconds: i64) -> String {
    let since = 1_790_000_000_000 - seconds * 1000;
    let from = "10.0.0.2:6379@16379 master - 0 1790000000000 2 connected";
    NODES.replace(from, &format!("10.0.0.2:6379@16379 {flags} - {since} {since} 2 disconnected"))
}

#[test]
fn begins_with_the_present_outage() {
    let force = [
        "start 10.0.0.2:6379 only after it has been replaced",
        "-h 10.0.0.5 -p 6379 cluster failover force",
    ];
    for (flags, seconds, has) in [
        ("master", 1, &["10.0.0.2:6379 does not answer the queried node"][..]),
        (
            "master,fail",
            2,
            &[
                "5,462 slots, but a failover should follow.",
                "21 Sep 2026 14:13:18 UTC from 10.0.0.2:6379, 2 s ago",
                "10.0.0.5:6379 takes over",
                "Next: wait",
            ],
        ),
        ("master,fail", 9, &["should have taken over", force[0], force[1]]),
        ("master,fail", 60, &["its data is too old", force[0], force[1]]),
        (
            "master,fail?",
            9,
            &["the other masters have not agreed", "`redis-cli -h 10.0.0.5 -p 6379 cluster nodes`"],
        ),
        ("master,noaddr", 9, &["only valkey-8.1 or later marks it FAIL", force[1]]),
    ] {
        says(&down(flags, seconds), 0, has, &["--cluster fix", "takeover"]);
    }
    // Without a majority, a replica needs the last resort.
    let two = down("master,fail?", 60)
        .replace("10.0.0.3:6379@16379 master", "10.0.0.3:6379@16379 master,fail?");
    says(
        &two,
        0,
        &["1 of 3 masters with slots can vote", "start 10.0.0", "cluster failover takeover"],
        &[],
    );
}

#[test]
fn begins_with_the_present_outage_of_a_watched_master() {
    let down = |flags: &str, ms: &str| {
        let master = format!("\"{flags}\"\n   11) \"s-down-time\"\n   12) \"{ms}\"\n");
        super::sentinels().replacen("\"master\"\n", &master, 1)
    };
    says(
        &down("s_down,o_down,master", "2000"),
        0,
        &["but a failover should follow", "down for 2 s", "Next: wait"],
        &["sentinel failover"],
    );
    says(
        &down("s_down,o_down,master", "60000"),
        0,
        &["should have followed", "warning: A master that", "sentinel failover mymaster"],
        &[" again\n", "Next: start", "shutdown\n"],
    );
    says(
        &down("s_down,master", "60000"),
        0,
        &["only the sentinel that was asked", "on another sentinel"],
        &["sentinel failover"],
    );
    let alone =
        down("s_down,master", "60000").replace("flags\nsentinel\n", "flags\ns_down,sentinel\n");
    says(
        &alone,
        0,
        &["are not replacing it", "down for 60 s", "cause no quorum", "sentinel failover mymaster"],
        &[],
    );
}

#[test]
fn compares_the_tables_of_several_nodes() {
    let cut = NODES.replace("10.0.0.2:6379@16379 master -", "10.0.0.2:6379@16379 master,fail -");
    let other = NODES
        .replace("myself,master", "master")
        .replace("10.0.0.6:6379@16379 slave", "10.0.0.6:6379@16379 myself,slave");
    let differ = [
        "Believe 10.0.0.6:6379",
        "10.0.0.1:6379 cannot reach 10.0.0.2:6379, but 10.0.0.6:6379 can",
    ];
    says(&format!("--- a\n{cut}--- b\n{other}"), 0, &differ, &["No master can be reached"]);
    says(&[&*cut, &*other].concat(), 0, &differ, &[]);
    let hosts: String =
        cut.lines().zip(other.lines()).map(|(a, b)| format!("a: {a}\nb: {b}\n")).collect();
    says(&hosts, 0, &differ, &[]);
    // Another node, asked later.
    let later = other.replace("0 1790000000000", "0 1790000060000");
    says(
        &[&*cut, &*later].concat(),
        0,
        &["10.0.0.1:6379 was asked 60 s earlier"],
        &["cannot reach"],
    );
    // The same node, asked twice.
    says(
        &format!("{cut}\nlater:\n{NODES}"),
        0,
        &[SURVIVES],
        &["disagree", "No master can be reached"],
    );
}

#[test]
fn reads_rows_after_other_words() {
    let prefixed: String = NODES.lines().map(|l| format!("db1: {l}\n")).collect();
    for text in [format!("$ redis-cli cluster nodes{NODES}"), prefixed] {
        says(&text, 0, &["6 nodes on 6 hosts", SURVIVES], &[]);
    }
}

#[test]
fn names_leftovers_at_the_address_of_another_node() {
    let old = "0707070707070707070707070707070707070707 10.0.0.2:6379@16379 master,fail - 1 1 7 \
               disconnected\n";
    says(&[NODES, old].concat(), 0, &["6 nodes", "CLUSTER FORGET 07070707", SURVIVES], &[]);
}

#[test]
fn closes_a_slot_on_the_master_of_the_node_that_was_asked() {
    let open = " connected [100->-0202020202020202020202020202020202020202]\n0505";
    let asked = NODES
        .replace("myself,", "")
        .replace("10.0.0.4:6379@16379 slave", "10.0.0.4:6379@16379 myself,slave");
    let text = asked.replacen(" connected\n0505", open, 1);
    says(
        &text,
        0,
        &["`redis-cli -h 10.0.0.1 -p 6379 cluster setslot 100 stable`"],
        &["--cluster fix"],
    );
}

#[test]
fn leaves_open_slots_alone_while_a_master_cannot_be_reached() {
    let open = |text: &str| {
        text.replacen(" 0-5460\n", " 0-5460 [100->-0202020202020202020202020202020202020202]\n", 1)
    };
    says(&open(NODES), 0, &["--cluster fix closes it"], &[]);
    for flags in ["master", "master,fail"] {
        says(
            &open(&down(flags, 2)),
            0,
            &["close it when all masters can be reached again"],
            &["--cluster fix"],
        );
    }
}

#[test]
fn explains_a_loopback_address_of_another_node() {
    let text = NODES.replace("10.0.0.2:6379@16379", "127.0.0.1:6380@16380");
    says(
        &text,
        0,
        &["127.0.0.1:6380 runs on 10.0.0.1", "cluster meet 10.0.0.1 6380"],
        &["was asked"],
    );
}

#[test]
fn recommends_a_third_host() {
    let mut text = NODES.to_string();
    for (i, host) in [(2, 1), (3, 2), (4, 2), (5, 2), (6, 1)] {
        text = text.replace(&format!("10.0.0.{i}:6379"), &format!("10.0.0.{host}:{}", 7000 + i));
    }
    let has = [
        "The cluster needs a third host",
        "on a third host",
        "remove the only single point of failure",
        "survives the failure of host",
    ];
    says(&text, 0, &has, &["cluster replicate"]);
}

#[test]
fn names_texts_for_other_commands() {
    for (text, part) in [
        (
            "10.0.0.1:6379 (01010101...) -> 9 keys | 5461 slots | 1 slaves.\n",
            "`redis-cli --cluster info`; expected the output of CLUSTER NODES",
        ),
        ("# Sentinel\nsentinel_masters:1\n", "expected the output of SENTINEL MASTERS"),
        (
            "port 26379\nsentinel monitor a 10.0.0.1 6379 2\n",
            "`conf-files` in the `[sentinel]` table",
        ),
        ("1:M 20 Dec 2026 10:00:00.000 * Ready\n", "for `slotscope ingest`"),
    ] {
        says(text, 2, &[part], &[]);
    }
}

#[test]
fn waits_for_a_sentinel_that_has_just_started() {
    let text = super::sentinels().replacen("\"master\"", "\"master,disconnected\"", 1);
    says(&text, 2, &["only begun to watch 10.0.0.1:6379", "Ask it again in 10 s"], &["FATAL"]);
}

#[test]
fn clients_wait_until_a_sentinel_names_the_new_master() {
    // A second after the promotion, which takes another second to be seen.
    let (code, text) =
        what_if(&quick(&["-", "--single", "--gate", "p50 outage < 2s"]), &super::sentinels());
    assert_eq!(code, Some(1), "{text}");
}
