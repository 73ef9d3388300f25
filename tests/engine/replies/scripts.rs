//! Lua scripts in a cluster.

use engine::base::Dur;
use engine::resp::Value;
use engine::world::plan::Action;

use super::{PORTS, text};
use crate::support::Cluster;

const WRITE: &str = "return redis.call('set', KEYS[1], ARGV[1])";
const READ: &str = "return redis.call('get', KEYS[1])";

#[test]
fn redirects_scripts_by_their_keys() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let replica = cluster.replica_of(0);
    assert_eq!(cluster.ask(0, &["EVAL", WRITE, "1", "bar", "v"]), Value::ok());
    for (node, keys, why) in
        [(1, &["1", "bar"][..], "MOVED 5061 "), (0, &["2", "bar", "foo"], "CROSSSLOT ")]
    {
        let answer = cluster.ask(node, [&["EVAL", READ], keys].concat().as_slice());
        assert!(text(&answer).starts_with(why), "{answer:?}");
    }
    cluster.run(Dur::ms(100));
    cluster.ask(replica, "READONLY");
    assert!(text(&cluster.ask(replica, &["EVAL", READ, "1", "bar"])).starts_with('v'));
    // A script without flags can run on a replica until its first write.
    let refused = cluster.ask(replica, &["EVAL", WRITE, "1", "bar", "w"]);
    assert!(
        text(&refused)
            .starts_with("READONLY You can't write against a read only replica. script: ")
    );
    let declared = cluster.ask(replica, &["EVAL", "#!lua\nreturn 1", "1", "bar"]);
    assert!(text(&declared).starts_with("MOVED 5061 "), "{declared:?}");
}

#[test]
fn refuses_the_first_write_of_a_script_if_the_disk_is_full() {
    let mut cluster = Cluster::formed(PORTS, 7);
    cluster.ask(0, "CONFIG SET appendonly yes");
    cluster.run(Dur::secs(2));
    cluster.world.act(&Action::DiskFull { node: "n1".into(), full: true });
    cluster.ask(0, "SET bar v");
    cluster.run(Dur::secs(2));
    let refused = cluster.ask(0, &["EVAL", WRITE, "1", "bar", "w"]);
    assert!(text(&refused).starts_with("MISCONF Errors writing to the AOF file"), "{refused:?}");
    assert!(!cluster.ask(0, &["EVAL", READ, "1", "bar"]).is_error());
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn ends_an_endless_script_and_counts_its_time() {
    let mut cluster = Cluster::formed(PORTS, 7);
    cluster.ask(0, "CONFIG SET busy-reply-threshold 40");
    for script in [
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "redis.call('set', KEYS[1], 'v') repeat until false",
        "local c = coroutine.wrap(function() while true do end end) while true do pcall(c) end",
        "while true do redis.call('get', KEYS[1]) end",
    ] {
        let before = cluster.world.now();
        let answer = cluster.ask_and_wait(0, &["EVAL", script, "1", "bar"]);
        let killed = "ERR Script killed by user with SCRIPT KILL... script: ";
        assert!(text(&answer).starts_with(killed), "{script}: {answer:?}");
        cluster.wait_until_free(0);
        let took = cluster.world.now().since(before);
        assert!(Dur::ms(39) < took && took < Dur::ms(60), "{script}: {took}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn limits_the_memory_of_a_script() {
    let mut cluster = Cluster::formed(PORTS, 7);
    cluster.ask(0, "CONFIG SET busy-reply-threshold 40");
    for script in [
        "return string.rep('x', 2^30)",
        "local t = {} while true do t[#t + 1] = string.rep('x' .. #t, 2^24) end",
        "local t = {} for i = 1, 60 do t = {t, t} end return t",
    ] {
        assert!(cluster.ask_and_wait(0, &["EVAL", script, "0"]).is_error(), "{script}");
    }
    // A table that contains itself.
    let answer = cluster.ask_and_wait(0, &["EVAL", "local t = {} t[1] = t return t", "0"]);
    assert!(answer.to_string().ends_with("(error) ERR reached lua stack limit"));
}

#[test]
fn loses_the_script_cache_in_a_restart() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let sha = text(&cluster.ask(0, &["SCRIPT", "LOAD", READ])).to_string();
    assert_eq!(cluster.ask(0, &["EVALSHA", &sha, "1", "bar"]), Value::Nil);
    cluster.world.act(&Action::Restart { node: "n1".into(), wipe: false });
    cluster.run(Dur::secs(5));
    let answer = cluster.ask(0, &["EVALSHA", &sha, "1", "bar"]);
    assert_eq!(text(&answer), "NOSCRIPT No matching script. Please use EVAL.");
}

#[test]
fn pauses_scripts_during_a_manual_failover() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let replica = cluster.replica_of(0);
    cluster.ask(replica, "CLUSTER FAILOVER");
    let n1 = cluster.world.host("n1").expect("a node");
    let mut acked = 0;
    let mut waits = false;
    for _ in 0..3000 {
        match cluster.world.ask(n1, &["EVAL", "return redis.call('incr', KEYS[1])", "1", "bar"]) {
            Some(Value::Int(n)) => acked = n,
            Some(other) => panic!("{other:?} after {acked}"),
            None => {
                waits = true;
                break;
            }
        }
        cluster.run(Dur::ms(1));
    }
    assert!(waits && acked > 0, "{acked}");
    cluster.run(Dur::secs(3));
    assert_eq!(cluster.ask(replica, "GET bar"), Value::bulk(acked.to_string()));
}

#[test]
fn a_script_leaves_nothing_behind_for_the_next() {
    let mut cluster = Cluster::formed(PORTS, 7);
    let mut eval = |script: &str| cluster.ask_and_wait(0, &["EVAL", script, "0"]);
    let probes = [
        "return {tostring({}), cjson.encode(1/3), #KEYS, type(redis.call('get', 'bar'))}",
        "return collectgarbage('count') * 1024",
    ];
    let before = probes.map(&mut eval);
    eval("redis.setresp(3) cjson.encode_number_precision(2) KEYS[1] = tostring({}) return 1");
    eval("local t = {} for i = 1, 5000 do t[i] = {} end return collectgarbage('stop')");
    assert_eq!(probes.map(&mut eval), before);
}
