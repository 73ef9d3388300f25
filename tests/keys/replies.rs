//! Replies that list no keys: CLUSTER SLOT-STATS is read, and all others are refused.

use serde_json::Value;

use super::{errors, text, with_input};
use crate::support::program::in_inputs;

/// Real clusters gave these after 20,000 reads of `user:42`.
#[test]
fn names_the_slot_of_a_busy_key() {
    let slot = slotscope::slot::key_slot(b"user:42");
    for file in ["valkey-9.1.txt", "redis-8.8.txt"] {
        let printed = in_inputs("slot-stats", &["slot", "--keys", file, "--json"]);
        let report: Value = serde_json::from_str(&printed.out).expect(&printed.err);
        assert_eq!(report["top_slots"][0]["slot"], slot, "{file}");
        assert_eq!(report["top_slots"][0]["hot"], true, "{file}");
        assert_eq!(report["slots_listed"], 12);
        assert!(report["spread"].is_null(), "twelve slots say nothing about the masters");
    }
}

#[test]
fn reads_slot_stats_in_every_form() {
    for reply in [
        "5\nkey-count\n2\ncpu-usec\n70\n",
        "5\r\nkey-count 2\r\ncpu-usec 70\r\n",
        "127.0.0.1:7000> CLUSTER SLOT-STATS SLOTSRANGE 0 9\n1) 1) (integer) 5\n   2) 1# \"key-count\" => (integer) 2\n      2# \"cpu-usec\" => (integer) 70\n",
        r#"[[5,{"key-count":2,"cpu-usec":70}]]"#,
        "[\n [\n  5,\n  {\n   \"key-count\": 2,\n   \"cpu-usec\": 70\n  }\n ]\n]\n",
        r#"5,"key-count",2,"cpu-usec",70"#,
        "*1\r\n*2\r\n:5\r\n%2\r\n$9\r\nkey-count\r\n:2\r\n$8\r\ncpu-usec\r\n:70\r\n",
    ] {
        let out = with_input(&["--keys", "-", "--json"], reply.as_bytes());
        let report: Value = serde_json::from_str(&text(&out)).expect(reply);
        let top = &report["top_slots"][0];
        assert_eq!([&top["slot"], &top["keys"], &top["load"]], [5, 2, 70], "{reply}");
    }
}

#[test]
fn other_replies_are_not_counted_as_keys() {
    let slots = "0\n5460\n127.0.0.1\n7000\nid1\n\n5461\n10922\n127.0.0.1\n7001\nid2\n\n10923\n16383\n127.0.0.1\n7002\nid3\n";
    for reply in [
        slots,
        &format!("0\n16383\n\n7000\n{}\n", "a".repeat(40)),
        ">>> Calling keys *\n127.0.0.1:7000: user:1\nuser:2\n",
        "server\nredis\nversion\n8.8.0\nproto\n2\nid\n9\nmode\ncluster\nrole\nmaster\nmodules\nname\nvectorset\nver\n1\npath\n",
        "maxmemory\n0\n",
        "peak.allocated\n9\ntotal.allocated\n8\nkeys.count\n7\ndataset.bytes\n6\n",
        "cluster_state:ok\r\ncluster_slots_assigned:16384\r\n",
        "id=3 addr=a laddr=b fd=8 name= age=0 idle=0 flags=N db=0\n",
        "1) \"master\"\n2) (integer) 0\n",
        "1# \"server\" => \"redis\"\n",
        r#"["master",0,[]]"#,
        r#"0,5460,"127.0.0.1",7000"#,
        "*2\r\n$6\r\nmaster\r\n:0\r\n",
        "user:1\nNOAUTH Authentication required.\n",
        r#"error:"ERR unknown command""#,
    ] {
        let out = with_input(&["--keys", "-"], reply.as_bytes());
        assert_eq!(out.status.code(), Some(2), "{reply}: {}", text(&out));
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn keys_that_resemble_replies_are_counted() {
    for (list, keys) in [
        ("1001\n1002\n1003\n1004\n", 4),
        ("counter\n1001\nqueue\nlock\n", 4),
        ("(empty array)\n", 0),
        ("ERR 404\nMOVED items\n", 2),
        ("user:1\n[12]\nuser:2\n", 3),
        ("key-count\ncpu-usec\n", 2),
        ("[1]:a\n{user}:1\n{\"id\":1}\n{\"id\":2}\n", 4),
        ("\"a\" 1\n\"a\" 2\n\"a\" 3\n", 3),
        ("a => b\nERROR:count\n", 2),
    ] {
        let out = with_input(&["--keys", "-", "--json"], list.as_bytes());
        let report: Value = serde_json::from_str(&text(&out)).expect(list);
        assert_eq!(report["keys"], keys, "{list}");
    }
    let requests = with_input(&["--keys", "-"], "user:1\nuser:2\n".repeat(9).as_bytes());
    assert_eq!(requests.status.code(), Some(0));
    assert!(errors(&requests).contains("most lines repeat"), "{}", errors(&requests));
}

#[test]
fn a_few_slots_lead_to_the_recipe_of_the_book() {
    let mut blocks = include_str!("../../book/src/questions.md").split("```sh\n");
    let block = blocks.find(|block| block.contains("slot-stats slotsrange")).expect("a recipe");
    let recipe = Vec::from_iter(block.lines().take_while(|line| *line != "```"));
    in_inputs("slot-stats", &["slot", "--keys", "valkey-9.1.txt"]).has(&recipe);
}
