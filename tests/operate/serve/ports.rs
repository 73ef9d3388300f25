//! `--port` moves the nodes of a scenario file.

use super::{Served, text};

#[test]
fn a_scenario_is_served_twice_and_its_sessions_keep_their_ports() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("mine.toml");
    let scenario = r#"
title = "t"
[replication]
replicas = 2
[sentinel]
sentinels = 3
[[node]]
name = "n2"
config = { port = 6400 }
"#;
    std::fs::write(&file, scenario).expect("it is written");
    let words = [file.to_str().expect("UTF-8")];

    let both = [Served::start(&words), Served::start(&words)];
    for served in &both {
        let nodes: Vec<Vec<String>> =
            redis::from_redis_value(served.send_control("nodes")).expect("a list");
        assert_eq!(nodes.len(), 6);
        for (node, port) in nodes.iter().zip(served.port..) {
            assert_eq!(node[1], format!("127.0.0.1:{port}"));
        }
        let replication = text(&served.send_control("n2> INFO replication"));
        assert!(replication.contains(&format!("master_port:{}", served.port)), "{replication}");
    }

    let saved = dir.path().join("saved.toml");
    both[0].send_control(&format!("save {}", saved.display()));
    let saved = std::fs::read_to_string(saved).expect("it is saved");
    assert!(saved.contains(&format!("base-port = {}", both[0].port)), "{saved}");
}

#[test]
fn a_cluster_from_configuration_files_forms_on_other_ports() {
    let served = Served::start(&["failover"]);
    let nodes = text(&served.send_control("n1> CLUSTER NODES"));
    for port in served.port..served.port + 6 {
        assert!(nodes.contains(&format!("127.0.0.1:{port}@")), "{nodes}");
    }
}
