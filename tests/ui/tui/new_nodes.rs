//! Nodes that the user starts, and the other commands of a tutorial.

use std::sync::Arc;

use ratatui::crossterm::event::KeyCode;
use slotscope::base::Dur;
use slotscope::scenario::lesson::Lang;
use slotscope::scenario::{load, write};
use slotscope::trace::Level;
use slotscope::tui::Model;
use slotscope::world::World;

use super::session::Visitor;
use super::{assert_note, console_lines, go, line, play};

const CLUSTER: &str = "@/cluster/sandbox.toml";
const SENTINEL: &str = "@/sentinel/sandbox.toml";

/// Returns the time and the host of each event so far.
fn history(m: &Model) -> Vec<String> {
    let world = m.timeline().world();
    let events = world.trace.events.iter();
    events.map(|it| format!("{:?} {}", it.at, world.names.host_name(it.host))).collect()
}

/// Runs a line, and returns the last line of its reply.
fn reply(m: &mut Model, typed: &str) -> String {
    line(m, typed);
    console_lines(m).pop().expect("a reply")
}

#[test]
fn a_new_node_leaves_the_past_as_it_was() {
    for (file, start) in [(CLUSTER, "start n7 n9"), (SENTINEL, "start s4 n4")] {
        let mut m = play(file);
        go(&mut m, 500);
        line(&mut m, "redis-cli -p n2 INFO server");
        line(&mut m, "restart n2");
        go(&mut m, 2_000);
        let before = (history(&m), m.transcript());
        let nodes = m.nodes();
        line(&mut m, start);
        assert_eq!(m.nodes(), nodes + 2, "{:?}", m.note);
        go(&mut m, 2_000);
        assert_eq!((history(&m), m.transcript()), before, "{file}");
    }
}

#[test]
fn a_new_replica_and_a_new_sentinel_join_and_are_saved() {
    let mut m = play(SENTINEL);
    go(&mut m, 500);
    line(&mut m, "redis-server --port 6390 --replicaof 127.0.0.1 6379");
    line(&mut m, "redis-sentinel /etc/redis/sentinel-26382.conf");
    go(&mut m, 5_000);
    assert!(reply(&mut m, "s1> SENTINEL CKQUORUM mymaster").starts_with("OK 4 usable"));
    assert_eq!(reply(&mut m, "n1> WAIT 3 100"), "(integer) 3");

    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("grown.toml");
    line(&mut m, &format!("save {}", file.display()));
    let saved = load(&file).unwrap_or_else(|why| panic!("{:?}: {why}", m.note));
    std::fs::write(&file, write(&saved).expect("it can be written")).expect("a file");
    for scenario in [saved, load(&file).expect("what was written")] {
        let mut alone = World::new(Arc::clone(&scenario.plan), scenario.seed, Level::Headline);
        alone.run_until(m.now());
        assert_eq!(alone.trace.digest, m.timeline().world().trace.digest);
    }
}

#[test]
fn a_new_node_becomes_a_replica_on_the_stage() {
    let mut v = Visitor::new(Lang::En, (120, 36));
    v.sees_no("n7").enter("redis-server --port 7006 --cluster-enabled yes").wait(0.3);
    v.sees(":7006").sees("To add it: redis-cli --cluster add-node n7 n1");
    v.enter("redis-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000 \\");
    v.enter("    --cluster-slave --cluster-master-id n2").until("n7 replica").sees(":7006");
    // The original run has the node, too, but never starts it.
    v.enter("X").sees_no("n7 replica").enter("X").sees("n7 replica");
    v.press(KeyCode::Tab).sees("Nodes and time").sees("n7");
}

#[test]
fn other_lines_of_a_tutorial_say_what_to_type() {
    const START: &str = "redis-server --port 7006 --cluster-enabled yes";
    let mut m = play(CLUSTER);
    go(&mut m, 500);
    for (typed, answer) in [
        ("redis-server /opt/redis-cluster/7000/redis.conf", "n1 is already running."),
        ("redis-server", START),
        ("redis-server --port 7006", START),
        ("redis-server --port 7001 --appendonly yes", "belongs to n2"),
        ("redis-server --port 17000 --cluster-enabled yes", "a port that n1 uses"),
        ("redis-server --port x", "from 1 to 65535"),
        ("redis-server 7006/redis.conf --apendonly yes", "appendonly"),
        ("redis-sentinel /etc/redis/sentinel.conf", "sentinel/sandbox"),
        ("start n7 nobody", "No node is named `nobody`"),
        ("gem install redis", START),
        ("./redis-trib.rb create --replicas 1 a:1", "--cluster create --cluster-replicas 1 a:1`"),
        (
            "redis-cli --cluster reshard n1 --cluster-to n2",
            "--cluster-slots 1000 --cluster-from all",
        ),
    ] {
        m.note = None;
        line(&mut m, typed);
        assert_note(&m, answer);
        assert!(m.nodes() == 6 && m.timeline().actions().is_empty(), "{typed}");
    }
    let began = m.now();
    for (typed, answer) in [
        ("redis-cli --cluster create n1 n2 n3 n4 n5 n6 --cluster-replicas 1", START),
        ("redis-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000", START),
        ("$ redis-cli -h 127.0.0.1 -p 7000 ping", "PONG"),
        ("127.0.0.1:7001> ping", "PONG"),
        ("redis-cli --cluster check 127.0.0.1:7000", "All 16384 slots covered"),
        ("redis-cli --cluster info 127.0.0.1:7000", "keys per slot"),
    ] {
        let reply = reply(&mut m, typed);
        assert!(reply.contains(answer), "{typed}: {reply}");
    }
    assert!(m.now().since(began) < Dur::secs(1));
}
