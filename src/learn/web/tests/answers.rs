//! What the sandbox answers to a learner's lines: the whole caption, the marks and the lesson.
//!
//! `INSTA_UPDATE=always cargo test --lib answers` updates the snapshots.

use std::fmt::Write as _;

use serde_json::json;

use super::captions::{CLUSTER_SANDBOX, SENTINEL_SANDBOX, caption};
use super::{ask, formed, items, see};
use engine::base::{Dur, Lang};

/// Types the lines of a story, which `;` separates, and returns what the stage then says. A number
/// lets that many seconds pass.
fn answer(sandbox: &str, story: &str) -> String {
    let mut session = formed(sandbox);
    let mut t = Dur::secs(1).0;
    for line in story.split("; ") {
        t = match line.parse() {
            Ok(seconds) => t + Dur::secs(seconds).0,
            Err(_) => {
                let reply = ask(&mut session, json!({"do": "line", "t": t, "line": line}));
                reply["done"].as_u64().expect("a time")
            }
        };
    }
    let frame = see(&mut session, t);
    let mut text = format!("> {story}\n");
    for sentence in caption(&frame) {
        writeln!(text, "  {sentence}").expect("memory");
    }
    let mut notes = Vec::new();
    for node in items(&frame["stage"]["shards"]).iter().flat_map(items) {
        if let (Some(name), Some(mark)) = (node["name"].as_str(), node["mark"]["forms"][1].as_str())
        {
            notes.push(format!("{name} {mark}"));
        }
    }
    notes.extend(frame["lesson"].as_str().map(String::from));
    text + &format!("  [{}]\n", notes.join(", "))
}

fn answers(sandbox: &str, stories: &[&str]) -> String {
    String::from_iter(stories.iter().map(|story| answer(sandbox, story)))
}

#[test]
fn replies_are_explained() {
    let stories = [
        "n1> SET foo bar",
        "redis-cli -c -p 7000 SET foo bar",
        "n6> GET foo",
        "n6> READONLY; n6> GET foo",
        "n1> MSET a 1 b 2",
        "n2> MSET {user}a 1 {user}b 2",
        "n1> CLUSTER FAILOVER",
        "n1> SELECT 1",
        "n1> CLUSTER NODES",
        "n1> TIME",
        "kill n4; n4> PING",
        "redis-cli --cluster del-node n1 n2",
    ];
    insta::assert_snapshot!(answers(CLUSTER_SANDBOX, &stories));
}

#[test]
fn changes_are_named() {
    let stories = [
        "redis-cli --cluster reshard n1 --cluster-from n1 --cluster-to n2 --cluster-slots 20 \
         --cluster-yes; 1",
        "n5> CLUSTER REPLICATE n1; 1",
        "n1> CLUSTER FORGET n5; 1",
        "clock n1 +60s; 2",
        "n4> CLUSTER RESET; 1",
        "n1> CONFIG SET cluster-node-timeout 20000",
        "n1> CLUSTER SETSLOT 100 MIGRATING n2; 3",
        "n4> CLUSTER FAILOVER; 1",
        "kill n3; 12; start-empty n3; 2",
    ];
    insta::assert_snapshot!(answers(CLUSTER_SANDBOX, &stories));
}

#[test]
fn faults_are_named_with_what_they_leave_unprotected() {
    let stories = [
        "kill n4 n5 n6; 2",
        "kill n1; 10",
        "kill n1; 10; start n1; 8",
        "cut n1 from n4; 3",
        "cut n1 from n2; 8",
        "cut n4 from n2; kill n1; 22",
        "cut n1 app; 16",
        "cut n1 n2; 10",
        "n2> CONFIG SET cluster-require-full-coverage no; kill n1 n4; 10",
        "slow n1 3s; 10",
        "n2> CLIENT PAUSE 30000 WRITE; 10",
        "n1> CLUSTER DELSLOTS 100; 7",
        "n4> CONFIG SET min-replicas-to-write 1",
    ];
    insta::assert_snapshot!(answers(CLUSTER_SANDBOX, &stories));
}

#[track_caller]
fn assert_answers(sandbox: &str, story: &str, wanted: &str) {
    let answer = answer(sandbox, story);
    assert!(answer.contains(wanted), "no {wanted:?} in\n{answer}");
}

#[test]
fn a_refusal_names_the_role_only_if_that_is_its_cause() {
    for (story, wanted) in [
        ("n1> MOVE bar 1", "a cluster has only database 0"),
        ("n1> CLUSTER NODES all", "n1 has refused the command: “wrong number of arguments"),
        ("n1> CLUSTER SETSLOT 100 IMPORTING n2", "n1 has refused the command: “I'm already"),
        ("n4> CLUSTER SETSLOT 100 STABLE", "n4, a replica of n1, has refused"),
    ] {
        assert_answers(CLUSTER_SANDBOX, story, wanted);
    }
    assert_answers(SENTINEL_SANDBOX, "s1> GET foo", "s1, a sentinel, has refused");
    assert_answers(SENTINEL_SANDBOX, "n1> CLUSTER INFO", "cluster support disabled");
}

#[test]
fn a_skipped_step_is_named() {
    for (story, wanted) in [
        ("n6> CLUSTER FAILOVER TAKEOVER; 2", "TAKEOVER asks for no votes"),
        ("n6> CLUSTER FAILOVER FORCE; 2", "FORCE does not wait for n3"),
        ("n1> CLUSTER SETSLOT 100 MIGRATING n2; 1", "Slot 100 is MIGRATING on n1 but not IMP"),
    ] {
        assert_answers(CLUSTER_SANDBOX, story, wanted);
    }
}

#[test]
fn the_lesson_follows_the_caption_and_not_the_last_command() {
    assert_answers(CLUSTER_SANDBOX, "kill n3; CLUSTER INFO; 20", "lessons/18-");
    assert_answers(CLUSTER_SANDBOX, "kill n3; 20; CLUSTER INFO", "lessons/09-");
    assert_answers(CLUSTER_SANDBOX, "n6> CLUSTER FAILOVER TAKEOVER; 2", "lessons/12-");
    assert_answers(SENTINEL_SANDBOX, "kill n1; n2> PING; 20", "lessons/13-");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_rebalance_counts_the_slots_of_all_masters() {
    let story = "start n7; 1; redis-cli --cluster add-node n7 n1; 3; \
                 redis-cli --cluster rebalance n1 --cluster-use-empty-masters; 1";
    assert_answers(CLUSTER_SANDBOX, story, "n7 has taken over 4,096 slots from n1, n2 and n3.");
}

#[test]
fn clear_removes_the_reply_until_the_next_command() {
    let mut session = formed(CLUSTER_SANDBOX);
    for (second, line, is_shown) in [(1, "PING", true), (3, "clear", false), (5, "TIME", true)] {
        ask(&mut session, json!({"do": "line", "t": Dur::secs(second).0, "line": line}));
        let frame = see(&mut session, Dur::secs(second + 1).0);
        assert_eq!(!items(&frame["stage"]["transcript"]).is_empty(), is_shown, "{line}");
    }
}

#[test]
fn a_lone_suspicion_is_one_sentence_in_chinese() {
    let answer = Lang::Zh.scope(|| answer(CLUSTER_SANDBOX, "cut n1 from n2; 8"));
    assert!(answer.contains("（PFAIL），但持这种看法的主节点没有过半，写入仍能成功。"), "{answer}");
}

const UNDER_SENTINELS: [&str; 11] = [
    "n2> SET foo bar",
    "s1> SENTINEL REMOVE mymaster; s2> SENTINEL REMOVE mymaster; 2",
    "clock s1 +60s; 2",
    "kill s1 s2; 2",
    "n2> REPLICAOF NO ONE; 2",
    "n2> REPLICAOF NO ONE; 30",
    "n1> REPLICAOF 127.0.0.1 6380; 6",
    "n2> REPLICAOF NO ONE; 3; kill n1; 9",
    "cut s1 from n1; 8",
    "n1> CONFIG SET save \"1 1\"; fill-disk n1; 5",
    "kill n1; 12; kill n2 n3; 12; start n1; 15",
];

#[test]
fn sentinels_get_the_same_answers() {
    insta::assert_snapshot!(answers(SENTINEL_SANDBOX, &UNDER_SENTINELS));
}

#[test]
fn answers_exist_in_chinese() {
    let stories = ["n1> SET foo bar", "n4> CLUSTER REPLICATE n4", "n5> CLUSTER REPLICATE n1; 1"];
    let of_cluster = Lang::Zh.scope(|| answers(CLUSTER_SANDBOX, &stories));
    insta::assert_snapshot!(
        of_cluster + &Lang::Zh.scope(|| answers(SENTINEL_SANDBOX, &UNDER_SENTINELS[..5]))
    );
}
