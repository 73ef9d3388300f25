//! The book's way to list the keys of a cluster, on a real one.

use std::path::Path;
use std::process::Command;

use super::real::{Servers, free_ports};
use crate::support::hang;
use crate::support::program::{Output, PROGRAM, output};

const QUESTIONS: &str = include_str!("../../../book/src/questions.md");

/// Runs commands in which HOST and PORT stand for the node with this port.
fn run(script: &str, port: u16) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    let programs = Path::new(PROGRAM).parent().expect("a folder").display();
    let script = script.replace("HOST", "127.0.0.1").replace("PORT", &port.to_string());
    let mut bash = Command::new("bash");
    bash.args(["-ec", &format!("PATH='{programs}':$PATH\n{script}")]);
    output(bash.current_dir(&folder).env("LC_ALL", "C.UTF-8").env("COLUMNS", "1000"))
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn the_recipe_of_the_book_calls_an_even_cluster_even() {
    let ports = free_ports(6);
    let mut servers = Servers::start(&Vec::from_iter(ports.iter().map(|&port| (port, true))));
    servers.create_cluster(&ports);
    let started = std::time::Instant::now();
    for node in 0..ports.len() {
        while !servers.ask(node, &["CLUSTER", "INFO"]).to_string().contains("cluster_state:ok") {
            assert!(started.elapsed() < hang::LIMIT, "the cluster stays down");
        }
    }
    // Until gossip says otherwise, a new replica looks like a master without slots.
    while servers.ask(0, &["CLUSTER", "NODES"]).to_string().matches("slave").count() < 3 {
        assert!(started.elapsed() < hang::LIMIT, "the replicas stay unknown");
    }
    // Each master takes its own keys, and redirects the others.
    for &port in &ports[..3] {
        run("seq -f 'SET user:%.0f 1' 30000 | redis-cli -p PORT --pipe", port);
    }

    let one_node = run("redis-cli -p PORT --scan | slotscope slot --keys -", ports[0]);
    one_node.has(&["only some nodes' keys", "none is in the slots 5461-16383"]);
    one_node.lacks(&["uneven", "reshard"]);

    let block = QUESTIONS.split("```").find(|block| block.contains("slot --keys keys.txt"));
    let recipe = block.and_then(|block| block.strip_prefix("sh\n")).expect("a recipe");
    one_node.has(&Vec::from_iter(recipe.lines()));
    run(recipe, ports[0]).has(&["The keys are spread evenly", "30,000 keys"]);
}
