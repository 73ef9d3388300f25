//! What log lines of newer servers mean. Ids are written as `{a}`, which is the node n1, and so on.

use engine::trace::text::headline;
use operate::{Known, Log, ingest};

use super::with_ids;

/// Versions that write the line, the line, and its meaning.
const LINES: &[(&str, &str, &str)] = &[
    // processes
    ("all", "User requested shutdown...", "is asked to shut down"),
    (
        "valkey 9",
        "User requested shutdown... (user request from 'id=3 addr=10.0.0.9:4000')",
        "is asked to shut down",
    ),
    (
        "redis 7.2, valkey 8",
        "Received shutdown signal during loading, scheduling shutdown.",
        "is asked to shut down",
    ),
    ("all", "Sentinel is now ready to exit, bye bye...", "says goodbye"),
    ("valkey 8", "Valkey is now ready to exit, bye bye...", "says goodbye"),
    ("valkey 9", "Perform auto failover to replica {b} on shutdown.", "tells n2 to take over"),
    (
        "valkey 9",
        "Unable to find a replica to perform the auto failover on shutdown.",
        "has no replica that could be told to take over",
    ),
    (
        "valkey 9",
        "Unable to perform auto failover on shutdown since there are legacy replicas.",
        "has no replica that could be told to take over",
    ),
    // the state of the cluster
    (
        "valkey 8.1",
        "Cluster is currently down: At least one hash slot is not served by any available node. \
         Please check the 'cluster-require-full-coverage' configuration.",
        "refuses commands: some slots have no working master",
    ),
    (
        "valkey 8.1",
        "Cluster is currently down: I am part of a minority partition.",
        "refuses commands: it cannot reach a majority of the masters",
    ),
    // elections
    (
        "valkey 9.1",
        "Myself become the best ranked replica, initiate the election immediately.",
        "has the newest data of all replicas, and asks for votes immediately",
    ),
    (
        "valkey 9.1",
        "This is the best ranked replica and can initiate the election immediately.",
        "has the newest data of all replicas, and asks for votes immediately",
    ),
    (
        "redis 7.2",
        "Needed quorum: 2. Number of votes received so far: 1",
        "has 1 of 2 needed votes",
    ),
    (
        "valkey 9",
        "Failover election in progress for epoch 7, but received a new manual failover. Resetting \
         the election.",
        "gives up its election of epoch 7, and may schedule another immediately",
    ),
    (
        "valkey 9",
        "Failover auth denied to {b} (10.0.0.2:6379) for epoch 9: its primary is up",
        "refuses to vote for n2: it does not see the candidate's master as FAIL",
    ),
    ("all", "New configEpoch set to 9", "takes configEpoch 9 without asking other nodes"),
    ("all", "configEpoch set to 9 via CLUSTER SET-CONFIG-EPOCH", "is given configEpoch 9"),
    ("all", "configEpoch set to 0 via CLUSTER RESET HARD", "falls back to configEpoch 0"),
    (
        "redis 7.2",
        "WARNING: configEpoch collision with node {b} (). configEpoch set to 9",
        "takes configEpoch 9, because n2 had the same one",
    ),
    (
        "valkey 8",
        "configEpoch collision with node {b} (10.0.0.2:6379). configEpoch set to 9",
        "takes configEpoch 9, because n2 had the same one",
    ),
    // roles
    (
        "redis 7.2",
        "I'm a sub-replica! Reconfiguring myself as a replica of grandmaster {b} ()",
        "follows n2, the master of its master",
    ),
    (
        "valkey 8",
        "I'm a sub-replica! Reconfiguring myself as a replica of {b} from {a}",
        "follows n2, the master of its master",
    ),
    (
        "valkey 8",
        "Lost my last slot during slot migration. Reconfiguring myself as a replica of {b} () in \
         shard {c}",
        "becomes a replica of n2, which took its last slots",
    ),
    (
        "redis 7.2",
        "A failover occurred in shard {c}; node {a} () lost 5461 slot(s) to node {b} () with a \
         config epoch of 9",
        "sees n1 return as a replica of n2, which took over (configEpoch 9)",
    ),
    (
        "valkey 8",
        "A failover occurred in shard {c}; node {a} () failed over to node {b} () with a config \
         epoch of 9",
        "sees n1 return as a replica of n2, which took over (configEpoch 9)",
    ),
    (
        "valkey 9",
        "A failover occurred in shard {c}; node {a} (10.0.0.1:1) lost 0 slot(s) and failed over \
         to node {b} (10.0.0.2:1) with a config epoch of 9",
        "sees n1 return as a replica of n2, which took over (configEpoch 9)",
    ),
    (
        "redis 7.2",
        "Node {b} () is no longer master of shard {c}; removed all 9 slot(s) it used to own",
        "sees n2 as a replica",
    ),
    (
        "valkey 8",
        "Node {b} () is no longer primary of shard {c}; removed all 9 slot(s) it used to own",
        "sees n2 as a replica",
    ),
    (
        "valkey 8",
        "Node {b} () is now a replica of node {a} () in shard {c}",
        "sees n2 as a replica",
    ),
    (
        "valkey 9",
        "Reconfiguring node {b} (10.0.0.2:6379) as primary for shard {c}",
        "sees n2 as a master",
    ),
    // FAILOVER of servers without a cluster
    (
        "redis 6.2",
        "FAILOVER to 10.0.0.2:6379 aborted: Replica never caught up before timeout",
        "stays the master: Replica never caught up before timeout",
    ),
    (
        "redis 6.2",
        "FAILOVER to any replica aborted: Failover manually aborted",
        "stays the master: Failover manually aborted",
    ),
    (
        "redis 6.2",
        "Failover request received for replid {a}.",
        "is asked by its master to take over",
    ),
    (
        "valkey 9",
        "Stop replication and turning myself into empty primary (request from 'id=3').",
        "is told to be a master",
    ),
    // sentinels
    ("all", "-script-error /etc/notify.sh 0 1", "sees a script fail: /etc/notify.sh returned 1"),
    (
        "all",
        "-script-error /etc/notify.sh 9 0",
        "sees a script fail: /etc/notify.sh was ended by signal 9",
    ),
    (
        "all",
        "-script-timeout /etc/notify.sh 4711",
        "kills a script that takes too long: /etc/notify.sh 4711",
    ),
    ("all", "-script-child 4711 0 0", "sees the end of script 4711 0 0"),
    (
        "all",
        "+sentinel-address-switch master cache 10.0.0.1 6379 ip 10.0.1.2 port 26379 for {d}",
        "learns that sentinel dddddddd is now at 10.0.1.2:26379",
    ),
    (
        "redis 3",
        "10.0.1.22:26379 voted for {d} 3",
        "learns that 10.0.1.22:26379 voted for dddddddd in epoch 3",
    ),
    (
        "redis 6.2",
        "Failed to resolve hostname 'cache-0.cache'",
        "cannot resolve the name cache-0.cache",
    ),
    (
        "all",
        "WARNING: Sentinel was not able to save the new configuration on disk!!!: No space left \
         on device",
        "cannot save its configuration",
    ),
    ("all", "Sentinel CRASH because of SENTINEL simulate-failure", "crashes, as it was told to"),
];

fn log(name: &str, id: &str, line: &str) -> Log {
    let start = format!("9:M 20 Dec 2026 10:00:00.000 * Node configuration loaded, I'm {id}");
    let text = format!("{start}\n9:M 20 Dec 2026 10:00:01.000 * {line}\n");
    Log { name: name.into(), text: with_ids(text) }
}

#[test]
fn knows_the_lines_of_newer_servers() {
    for (version, line, meaning) in LINES {
        let logs = [log("n1", "{a}", "x"), log("n2", "{b}", "x"), log("n3", "{c}", line)];
        let all = ingest(&logs, &Known::default()).expect("logs");
        let found: Vec<String> =
            all.trace.events.iter().map(|event| headline(&event.fact, &all.names)).collect();
        assert!(found.iter().any(|text| text == meaning), "{version}: {line}\n{found:?}");
    }
}
