//! `what-if redis://...` and the script of `what-if --collect` ask real servers.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::{Duration, Instant};

use super::real::{Servers, free_ports};
use crate::support::hang;
use crate::support::program::{Output, output, program};
use crate::support::require_redis;

const PASSWORD: &str = "geheim";
const SENTINEL_PASSWORD: &str = "streng-geheim";
const HUNG: &str = "Connected, but no reply in time";
const QUICK: [&str; 5] = ["--single", "--trials", "1", "--format", "json"];

/// Returns a reply as redis-cli prints it in a pipe.
pub(super) fn ask(servers: &mut Servers, n: usize, command: &str) -> String {
    let reply = servers.ask(n, &command.split(' ').collect::<Vec<_>>());
    assert!(!reply.is_error(), "{command}: {reply}");
    String::from_utf8(reply.to_raw()).expect("text")
}

pub(super) fn wait_until(mut is_reached: impl FnMut() -> bool) {
    let deadline = Instant::now() + hang::LIMIT;
    while !is_reached() {
        assert!(Instant::now() < deadline, "the servers do not settle");
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn stop(servers: &mut Servers, n: usize) {
    let info = ask(servers, n, "info server");
    let pid = info.lines().find_map(|line| line.strip_prefix("process_id:")).expect("a pid");
    assert_eq!(output(Command::new("sh").args(["-c", &format!("kill -STOP {pid}")])).code, Some(0));
}

/// Runs a command with these variables, and checks that it prints no password.
fn run(command: &mut Command, variables: &[(&str, &str)]) -> Output {
    let out = output(command.env_remove("REDISCLI_AUTH").envs(variables.iter().copied()));
    out.lacks(&[PASSWORD]);
    out
}

fn what_if(words: &[&str], variables: &[(&str, &str)]) -> Output {
    run(program(["what-if"]).args(words).args(QUICK), variables)
}

/// Runs the script that `--collect` prints for these arguments.
pub(super) fn collect(words: &[&str], variables: &[(&str, &str)]) -> Output {
    let script = run(program(["what-if", "--collect"]).args(words), variables).out;
    run(Command::new("sh").args(["-c", &script]), variables)
}

/// Checks that a transcript leads to the same report as asking directly.
fn assert_same_report(transcript: &str, live: &Output) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(file.path(), transcript).expect("a file");
    let from_file = what_if(&[file.path().to_str().expect("a path")], &[]);
    assert_eq!((live.code, live.err.as_str()), (Some(0), ""));
    assert_eq!(from_file.text(), live.text());
}

/// Returns how often each command has been run or rejected, apart from replication.
fn calls(servers: &mut Servers, n: usize) -> BTreeMap<String, String> {
    let mut calls = BTreeMap::new();
    for line in ask(servers, n, "info commandstats").lines() {
        let counts = line.strip_prefix("cmdstat_").and_then(|line| line.split_once(":calls="));
        if let Some((command, counts)) = counts {
            calls.insert(command.into(), counts.split(',').next().expect("a count").into());
        }
    }
    for own in ["ping", "replconf", "psync", "config|resetstat"] {
        calls.remove(own);
    }
    calls
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn asks_every_node_of_a_cluster() {
    require_redis();
    let ports = free_ports(6);
    let mut servers = Servers::start(&ports.iter().map(|&port| (port, true)).collect::<Vec<_>>());
    servers.create_cluster(&ports);
    for n in 0..6 {
        wait_until(|| ask(&mut servers, n, "cluster nodes").matches("slave").count() == 3);
        wait_until(|| !ask(&mut servers, n, "info replication").contains("link_status:down"));
    }
    for n in 0..6 {
        // One node has no password.
        if n != 1 {
            ask(&mut servers, n, &format!("config set requirepass {PASSWORD}"));
        }
        ask(&mut servers, n, "config resetstat");
    }
    let url = |n: usize| format!("redis://127.0.0.1:{}", ports[n]);
    let login = [("REDISCLI_AUTH", PASSWORD)];

    let live = what_if(&[&url(0)], &[("VALKEYCLI_AUTH", PASSWORD)]);
    live.has(&["\"node_timeout_ms\": 2000"]);
    assert_same_report(&collect(&[&url(0)], &login).out, &live);
    for n in 0..6 {
        let calls = calls(&mut servers, n);
        let commands: Vec<&str> = calls.keys().map(String::as_str).collect();
        let read_only = ["auth", "cluster|info", "cluster|nodes", "config|get", "info"];
        assert_eq!(commands, read_only[usize::from(n == 1)..], "node {n}");
        assert_eq!([&calls["cluster|nodes"], &calls["config|get"]], ["2", "12"], "node {n}");
    }
    what_if(&[&url(0), "--node-timeout", "1s"], &login).has(&["\"node_timeout_ms\": 1000"]);
    what_if(&[&url(0)], &[("REDISCLI_AUTH", "wrong")]).has(&["WRONGPASS", "REDISCLI_AUTH"]);

    servers.kill(4);
    stop(&mut servers, 5);
    std::thread::scope(|scope| {
        scope.spawn(|| what_if(&[&url(4)], &login).has(&["refused the connection"]));
        scope.spawn(|| what_if(&[&url(5)], &login).has(&["accepted the connection, but did not"]));
        scope.spawn(|| assert_eq!(what_if(&[&url(0)], &login).err, ""));
        collect(&[&url(0)], &login).has(&[
            &format!("at 127.0.0.1:{}: Connection refused", ports[4]),
            &format!("127.0.0.1:{}> cluster nodes\n{HUNG}\n", ports[5]),
        ]);
    });
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn asks_every_sentinel_and_server() {
    require_redis();
    // A master, two replicas, three sentinels, and the master of another group.
    let ports = free_ports(7);
    let follows = vec![("replicaof", vec![format!("127.0.0.1 {}", ports[0])])];
    let data = [(ports[0], Vec::new()), (ports[1], follows.clone()), (ports[2], follows)];
    let conf = |port: u16| {
        let mut text = format!("port {port}\nbind 127.0.0.1\n");
        text += &format!("sentinel monitor orders 127.0.0.1 {} 2\n", ports[0]);
        text += &format!("sentinel monitor other 127.0.0.1 {} 2\n", ports[6]);
        for replica in &ports[1..3] {
            text += &format!("sentinel known-replica orders 127.0.0.1 {replica}\n");
        }
        (port, text + "sentinel down-after-milliseconds orders 20000\n")
    };
    let sentinels: Vec<_> = ports[3..6].iter().copied().map(conf).collect();
    let mut servers = Servers::with_sentinels(&data, &sentinels);
    for n in 3..6 {
        wait_until(|| {
            let peers = ask(&mut servers, n, "sentinel sentinels orders");
            peers.matches("flags\nsentinel\n").count() == 2
        });
    }
    // These users may run nothing but the questions. The ACL log would show any other command.
    for n in 0..6 {
        let user = if n < 3 {
            format!(
                "reader >{PASSWORD} +config|get +pubsub|numsub +client|list +command|info +acl|dryrun"
            )
        } else {
            format!(
                "guest >{SENTINEL_PASSWORD} +sentinel|master +sentinel|replicas \
                 +sentinel|sentinels +sentinel|myid"
            )
        };
        ask(&mut servers, n, &format!("acl setuser {user} +info on"));
    }
    let url = format!("redis://reader@127.0.0.1:{}", ports[3]);
    let words = [url.as_str(), "--master", "orders"];
    let login = [
        ("REDISCLI_AUTH", PASSWORD),
        ("SENTINEL_USER", "guest"),
        ("SENTINEL_PASSWORD", SENTINEL_PASSWORD),
    ];

    what_if(&[&url], &login).has(&["monitors several masters", "--master NAME", "orders"]);
    collect(&[&url], &login).has(&["one of these masters", "orders"]);
    let transcript = collect(&words, &login).out;
    assert_eq!(transcript.matches("> info\n# Server").count(), 6, "{transcript}");
    assert_same_report(&transcript, &what_if(&words, &login));
    for n in 0..6 {
        assert_eq!(ask(&mut servers, n, "acl log"), "", "process {n}");
    }
    for n in 0..3 {
        assert_eq!(calls(&mut servers, n)["config|get"], "10", "server {n}");
    }

    servers.kill(2);
    stop(&mut servers, 5);
    std::thread::scope(|scope| {
        scope.spawn(|| assert_eq!(what_if(&words, &login).err, ""));
        collect(&words, &login).has(&[
            &format!("at 127.0.0.1:{}: Connection refused", ports[2]),
            &format!("127.0.0.1:{}> sentinel master orders\n{HUNG}\n", ports[5]),
        ]);
    });
}
