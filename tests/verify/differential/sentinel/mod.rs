//! Sends the same commands to real sentinels on loopback and to simulated ones: before and after a
//! failover, after SENTINEL FAILOVER, with dead sentinels, and after changes to the configuration.
//! Field names, their order and all values except times and ids must match, errors byte for byte.
//!
//! The setup determines the leader and the new master: s0 has a quorum of 1 and needs no other
//! sentinel to start, and r1 has the better priority.

mod both;
mod lines;
mod shape;

use std::time::{Duration, Instant};

use engine::base::Dur;
use engine::resp::{Protocol, Value};

use super::shape::Names;
use super::{REAL, SIM};
use crate::support::hang;
use crate::support::require_redis;
use both::{Both, MASTER, NODES, R1, R2, S0, S1, S2, SENTINELS};
use lines::{NON_SENTINEL_COMMANDS, REFUSED};
use shape::{info, instances, role, rows, value};

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn sentinel_commands_match_real_sentinels() {
    require_redis();
    let mut both = Both::start();
    for n in SENTINELS {
        both.compare_views(n);
    }
    both.compare_lines(S1, REFUSED);
    both.compare_lines(S1, NON_SENTINEL_COMMANDS);
    settings(&mut both);
    a_master_dies(&mut both);
    by_command(&mut both);
    sentinels_die(&mut both);
    reset_monitor_and_remove(&mut both);
    resp3(&mut both);
    both.assert_no_differences();
}

/// Changes settings, checks that they are reported, and restores them.
fn settings(both: &mut Both) {
    let n = S1;
    both.compare_lines(n, &["SENTINEL SET mymaster quorum 9 parallel-syncs 3"]);
    both.compare_until_equal(n, "SENTINEL MASTER mymaster", instances);
    both.compare_until_equal(n, "INFO sentinel", info);
    both.compare_lines(n, &["SENTINEL CKQUORUM mymaster"]);
    both.compare_lines(
        n,
        &["SENTINEL SET mymaster failover-timeout 5000 down-after-milliseconds 4000"],
    );
    for what in ["MASTER", "REPLICAS", "SENTINELS"] {
        both.compare_until_equal(n, &format!("SENTINEL {what} mymaster"), instances);
    }
    // A rejected value does not undo the ones before it.
    both.compare_lines(n, &["SENTINEL SET mymaster quorum 2 parallel-syncs 0"]);
    both.compare_lines(
        n,
        &["SENTINEL SET mymaster parallel-syncs 1 failover-timeout 4000 down-after-milliseconds \
           3000"],
    );
    both.compare_lines(
        n,
        &["SENTINEL SET mymaster rename-command GET fetch rename-command GET GET"],
    );
    both.compare_until_equal(n, "SENTINEL MASTER mymaster", instances);
    let config = [
        "SENTINEL CONFIG SET announce-port 26999",
        "SENTINEL CONFIG GET ANNOUNCE-PORT",
        "SENTINEL CONFIG SET announce-port 0",
        "SENTINEL CONFIG SET RESOLVE-HOSTNAMES yes",
        "SENTINEL CONFIG GET *hostnames",
        "SENTINEL CONFIG SET resolve-hostnames no",
        "SENTINEL DEBUG ask-period 900 publish-period 1900",
        "SENTINEL DEBUG",
        "SENTINEL DEBUG ask-period 1000 publish-period 2000",
        "SENTINEL FLUSHCONFIG",
        "SENTINEL SIMULATE-FAILURE crash-after-election crash-after-promotion",
    ];
    both.compare_lines(n, &config);
    both.compare_until_equal(n, "INFO sentinel", info);
    both.compare_lines(n, &["SENTINEL SIMULATE-FAILURE help"]);
    both.compare_until_equal(n, "INFO sentinel", info);
}

/// Checks that a failover passes through the same states on both sides.
fn compare_failover_states(both: &mut Both, n: usize) {
    let [real, sim] = [REAL, SIM].map(|side| states(both, side, n));
    // Some states last only one timer run. The real side may miss them but never shows others.
    let unknown: Vec<&String> = real.iter().filter(|state| !sim.contains(state)).collect();
    assert!(unknown.is_empty() && real.len() >= 3, "real {real:#?}\nsim {sim:#?}");
    both.compared += real.len();
}

/// Returns the states of a failover as its leader reports them, with the fields in each.
fn states(both: &mut Both, side: usize, n: usize) -> Vec<String> {
    const LOOK: Duration = Duration::from_millis(5);
    let mut seen = Vec::<String>::new();
    let mut waited = Duration::ZERO;
    while waited < hang::LIMIT {
        let begin = Instant::now();
        let row = rows(&both.ask(side, n, "SENTINEL MASTER mymaster")).remove(0);
        let state = value(&row, "failover-state").to_string();
        if state.is_empty() && !seen.is_empty() {
            return seen;
        }
        if !state.is_empty() {
            let addr = both.ask(side, n, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
            // The state may have changed between the two commands.
            let again = both.ask(side, n, "SENTINEL MASTER mymaster");
            let stays = value(&rows(&again)[0], "failover-state") == state;
            if stays && seen.last().is_none_or(|last| !last.starts_with(&state)) {
                let names: Vec<&str> = row.iter().map(|(name, _)| name.as_str()).collect();
                seen.push(format!("{state} {} {}", both.names[side].value(&addr), names.join(" ")));
            }
        }
        if side == REAL {
            std::thread::sleep(LOOK);
            waited += begin.elapsed();
        } else {
            both.sim.run_for(Dur::ms(LOOK.as_millis() as u64));
            waited += LOOK;
        }
    }
    panic!("the failover does not end: {seen:#?}")
}

fn until_all_name_as_master(both: &mut Both, node: usize) {
    let port = both.ports[node].to_string();
    for n in SENTINELS {
        both.until(
            n,
            "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
            &|reply| matches!(reply.as_array(), Some([_, named]) if named.as_str() == Some(&port)),
        );
    }
}

fn a_master_dies(both: &mut Both) {
    both.kill(MASTER);
    compare_failover_states(both, S0);
    until_all_name_as_master(both, R1);
    // The old master is now a replica, and down.
    for n in SENTINELS {
        both.until(n, "SENTINEL REPLICAS mymaster", &|v| {
            rows(v).len() == 2 && rows(v).iter().any(|r| value(r, "flags").starts_with("s_down"))
        });
    }
    for n in SENTINELS {
        both.compare_views(n);
    }
    both.compare_lines(S0, &["SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {r1:port} 1 {s1}"]);
}

/// SENTINEL FAILOVER promotes r2, and r1 stays up.
fn by_command(both: &mut Both) {
    let n = S2;
    both.compare_lines(n, &["SENTINEL FAILOVER mymaster", "SENTINEL FAILOVER mymaster"]);
    compare_failover_states(both, n);
    until_all_name_as_master(both, R2);
    for n in SENTINELS {
        for what in ["MASTER mymaster", "SENTINELS mymaster"] {
            both.compare_until_equal(n, &format!("SENTINEL {what}"), instances);
        }
        both.compare_until_equal(n, "INFO sentinel", info);
        both.compare_until_equal(n, "ROLE", role);
    }
    // With the only other replica dead, nobody can be promoted.
    let n = S0;
    both.kill(R1);
    both.until(n, "SENTINEL REPLICAS mymaster", &|v| {
        rows(v).iter().all(|r| value(r, "flags").contains("s_down"))
    });
    both.compare_lines(n, &["SENTINEL FAILOVER mymaster"]);
}

/// Kills one sentinel after the other.
fn sentinels_die(both: &mut Both) {
    let n = S0;
    for dead in [S1, S2] {
        both.kill(dead);
        let id = [REAL, SIM].map(|side| both.names[side].id(NODES[dead]).to_string());
        both.until(n, "SENTINEL SENTINELS mymaster", &|v| {
            rows(v).iter().any(|r| {
                id.iter().any(|id| value(r, "name") == id)
                    && value(r, "flags") == "s_down,sentinel,disconnected"
            })
        });
        both.compare_until_equal(n, "SENTINEL SENTINELS mymaster", instances);
        both.compare_lines(n, &["SENTINEL CKQUORUM mymaster"]);
    }
    both.compare_lines(n, &["SENTINEL SET mymaster quorum 2", "SENTINEL CKQUORUM mymaster"]);
}

/// Compares RESET, MONITOR and REMOVE.
fn reset_monitor_and_remove(both: &mut Both) {
    let n = S0;
    both.compare_lines(n, &["SENTINEL RESET my*"]);
    both.compare_until_equal(n, "SENTINEL MASTER mymaster", instances);
    both.compare_until_equal(n, "SENTINEL SENTINELS mymaster", instances);
    both.compare_lines(n, &["SENTINEL CKQUORUM mymaster"]);
    both.compare_lines(
        n,
        &["SENTINEL MONITOR other 127.0.0.1 {r2:port} 3", "SENTINEL GET-MASTER-ADDR-BY-NAME other"],
    );
    both.compare_until_equal(n, "SENTINEL MASTERS", instances);
    both.compare_until_equal(n, "INFO sentinel", info);
    both.compare_lines(n, &["SENTINEL CKQUORUM other", "SENTINEL FAILOVER other"]);
    both.compare_lines(n, &["SENTINEL MONITOR nowhere 127.0.0.1 1 1"]);
    both.compare_until_equal(n, "SENTINEL MASTERS", instances);
    both.compare_lines(
        n,
        &["SENTINEL REMOVE nowhere", "SENTINEL REMOVE nowhere", "SENTINEL REMOVE other"],
    );
    both.compare_until_equal(n, "SENTINEL MASTERS", instances);
    both.compare_until_equal(n, "ROLE", role);
}

/// Compares replies in RESP3, which has maps.
fn resp3(both: &mut Both) {
    let n = S0;
    let hello = |names: &Names, v: &Value| {
        let shown = names.value(v);
        // Removes the connection id.
        shown
            .split("\"id\": ")
            .map(|p| p.trim_start_matches(|c: char| c != ','))
            .collect::<Vec<_>>()
            .join("id *")
    };
    both.protocol = Protocol::Resp3;
    let answers = both.answers(n, "HELLO 3", hello);
    both.record(n, "HELLO 3", answers);
    both.compare_views(n);
}
