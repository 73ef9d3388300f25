//! Nodes that the user starts, and the other commands of a tutorial.

use std::sync::Arc;

use ratatui::crossterm::event::KeyCode;

use super::session::Visitor;
use super::{assert_note, console_lines, go, line, play};
use crate::tui::Model;
use engine::base::Dur;
use engine::trace::Level;
use engine::world::World;
use scenario::{load, write};

const CLUSTER: &str = "@/cluster/sandbox.toml";
const SENTINEL: &str = "@/sentinel/sandbox.toml";

/// Returns the time and the host of each event so far.
fn history(model: &Model) -> Vec<String> {
    let world = model.timeline().world();
    let events = world.trace.events.iter();
    events.map(|it| format!("{:?} {}", it.at, world.names.host_name(it.host))).collect()
}

/// Runs a line, and returns the last line of its reply.
fn reply(model: &mut Model, typed: &str) -> String {
    line(model, typed);
    console_lines(model).pop().expect("a reply")
}

#[test]
fn a_new_node_leaves_the_past_as_it_was() {
    for (file, start) in [(CLUSTER, "start n7 n9"), (SENTINEL, "start s4 n4")] {
        let mut model = play(file);
        go(&mut model, 500);
        line(&mut model, "redis-cli -p n2 INFO server");
        line(&mut model, "restart n2");
        go(&mut model, 2_000);
        let before = (history(&model), model.transcript());
        let nodes = model.nodes();
        line(&mut model, start);
        assert_eq!(model.nodes(), nodes + 2, "{:?}", model.note);
        go(&mut model, 2_000);
        assert_eq!((history(&model), model.transcript()), before, "{file}");
    }
}

#[test]
fn a_new_replica_and_a_new_sentinel_join_and_are_saved() {
    let mut model = play(SENTINEL);
    go(&mut model, 500);
    line(&mut model, "redis-server --port 6390 --replicaof 127.0.0.1 6379");
    line(&mut model, "redis-sentinel /etc/redis/sentinel-26382.conf");
    go(&mut model, 5_000);
    assert!(reply(&mut model, "s1> SENTINEL CKQUORUM mymaster").starts_with("OK 4 usable"));
    assert_eq!(reply(&mut model, "n1> WAIT 3 100"), "(integer) 3");

    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("grown.toml");
    line(&mut model, &format!("save {}", file.display()));
    let saved = load(&file).unwrap_or_else(|why| panic!("{:?}: {why}", model.note));
    std::fs::write(&file, write(&saved).expect("it can be written")).expect("a file");
    for scenario in [saved, load(&file).expect("what was written")] {
        let mut alone = World::new(Arc::clone(&scenario.plan), scenario.seed, Level::Headline);
        alone.run_until(model.now());
        assert_eq!(alone.trace.digest, model.timeline().world().trace.digest);
    }
}

#[test]
fn a_new_node_becomes_a_replica_on_the_stage() {
    let mut user = Visitor::new((120, 36));
    user.sees_no("n7").enter("redis-server --port 7006 --cluster-enabled yes").wait(0.3);
    user.sees(":7006").sees("To add it: redis-cli --cluster add-node n7 n1");
    user.enter("redis-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000 \\");
    user.enter("    --cluster-slave --cluster-master-id n2").until("n7 replica").sees(":7006");
    // The original run has the node, too, but never starts it.
    user.type_in("\\").sees_no("n7 replica").type_in("\\").sees("n7 replica");
    user.press(KeyCode::Tab).sees("Events").sees("n7");
}

#[test]
fn other_lines_of_a_tutorial_say_what_to_type() {
    const START: &str = "redis-server --port 7006 --cluster-enabled yes";
    let mut model = play(CLUSTER);
    go(&mut model, 500);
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
    ] {
        model.note = None;
        line(&mut model, typed);
        assert_note(&model, answer);
        assert!(model.nodes() == 6 && model.timeline().actions().is_empty(), "{typed}");
    }
    let began = model.now();
    for (typed, answer) in [
        ("redis-cli --cluster create n1 n2 n3 n4 n5 n6 --cluster-replicas 1", START),
        ("redis-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000", START),
        ("$ redis-cli -h 127.0.0.1 -p 7000 ping", "PONG"),
        ("127.0.0.1:7001> ping", "PONG"),
        ("redis-cli --cluster check 127.0.0.1:7000", "All 16384 slots covered"),
        ("redis-cli --cluster info 127.0.0.1:7000", "keys per slot"),
    ] {
        let reply = reply(&mut model, typed);
        assert!(reply.contains(answer), "{typed}: {reply}");
    }
    assert!(model.now().since(began) < Dur::secs(1));
}
