//! The speed `auto` skips failovers that clients wait for, and no other time.

use std::io::Write as _;
use std::net::TcpStream;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::{Served, text};
use crate::support::hang::{SECONDS_BEYOND_LIMIT, eventually};

/// A clock that gains this many seconds on the real one has skipped them.
const SKIP_S: f64 = 5.0;
/// About the longest node timeout whose failover `auto` foresees at once.
pub(super) const LONG_TIMEOUT: &str = "cluster-node-timeout=110000";

/// Sends a request whose reply is never read.
pub(super) fn wait_at(port: u16, request: &str) -> TcpStream {
    let mut client = TcpStream::connect(("127.0.0.1", port)).expect("it accepts");
    client.write_all(format!("{request}\r\n").as_bytes()).expect("it is sent");
    client
}

fn seconds(served: &Served) -> f64 {
    text(&served.send_control("time")).parse().expect("a number")
}

/// Leaves the clients waiting for a moment, and returns whether the clock has gained on the real
/// one. A busy machine can only make it fall behind.
fn is_skipping(served: &Served) -> bool {
    let real = Instant::now();
    let before = seconds(served);
    sleep(Duration::from_millis(300));
    seconds(served) - before - real.elapsed().as_secs_f64() >= SKIP_S
}

#[track_caller]
pub(super) fn assert_nothing_is_skipped(served: &Served) {
    assert!(!is_skipping(served), "time was skipped");
}

/// Fails unless the simulated clock gains on the real one meanwhile.
pub(super) fn assert_skips_until_n4_replaces_n1(served: &Served, begin_wait: impl FnOnce()) {
    let real = Instant::now();
    let before = seconds(served);
    begin_wait();
    let master = || text(&served.send_control("master-of hello"));
    eventually(|| master() != "n1");
    assert_eq!(master(), "n4");
    assert!(seconds(served) - before > real.elapsed().as_secs_f64() + SKIP_S, "nothing is skipped");
}

#[test]
fn a_failover_is_skipped_once_no_client_waits_at_a_healthy_node() {
    let served = Served::start(&["--speed", "auto", "--config", LONG_TIMEOUT]);
    assert_eq!(text(&served.send_control("speed")), "auto");
    let consumer = wait_at(served.port + 2, "BLPOP greeting 0");
    assert_nothing_is_skipped(&served);

    served.send_control("pause n1");
    let _reader = wait_at(served.port, "GET hello");
    assert_nothing_is_skipped(&served);

    assert_skips_until_n4_replaces_n1(&served, || drop(consumer));
    assert!(eventually(|| !is_skipping(&served)), "time is skipped after the failover");
}

#[test]
fn an_outage_that_no_failover_ends_is_not_skipped() {
    let served = Served::start(&["--masters", "1", "--replicas", "1", "--speed", "auto"]);
    served.send_control("pause n1");
    let _reader = wait_at(served.port, "GET hello");
    assert_nothing_is_skipped(&served);
}

#[test]
fn leap_skips_the_timeout_of_a_blocked_client() {
    let served = Served::start(&["--masters", "1", "--speed", "auto"]);
    served.send_control("speed leap");
    let mut client = served.connect(served.port).expect("it answers");
    redis::cmd("BLPOP")
        .arg("jobs")
        .arg(SECONDS_BEYOND_LIMIT)
        .exec(&mut client)
        .expect("it ends early");
}

#[test]
fn a_wait_for_a_replica_that_is_gone_is_skipped() {
    let served = Served::start(&["--masters", "1", "--replicas", "1", "--speed", "auto"]);
    let too_many = wait_at(served.port, "WAIT 2 100000");
    assert_nothing_is_skipped(&served);
    drop(too_many);

    served.send_control("kill n2");
    let mut client = served.connect(served.port).expect("it answers");
    redis::cmd("SET").arg("a").arg(1).exec(&mut client).expect("it takes writes");
    assert_eq!(
        redis::cmd("WAIT").arg(1).arg(SECONDS_BEYOND_LIMIT * 1000).query(&mut client),
        Ok(0)
    );
}
