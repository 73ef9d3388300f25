//! `serve --server`: applications get a real server, with all its commands.

use redis::{Value, cmd};

use super::clock::{
    LONG_TIMEOUT, assert_nothing_is_skipped, assert_skips_until_n4_replaces_n1, wait_at,
};
use super::{Served, text};
use crate::support::program::{output, program};
use crate::verify::virtual_time::servers;

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_stream_survives_a_failover_and_the_session_replays() {
    for server in servers() {
        let served = Served::start(&["--server", &server.path]);
        let mut n1 = served.connect(served.port).expect("it answers");
        cmd("XADD").arg(&["hello", "1-1", "job", "first"]).exec(&mut n1).expect("a stream");
        assert_eq!(cmd("WAIT").arg(1).arg(5000).query(&mut n1), Ok(1));
        served.send_control("kill n1");
        assert_eq!(text(&served.send_control("wait-for-failover")), "n4");
        let mut n4 = served.connect(served.port + 3).expect("it answers");
        assert_eq!(cmd("XLEN").arg("hello").query(&mut n4), Ok(1));

        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("mine.toml").display().to_string();
        served.send_control(&format!("save {file}"));
        output(&mut program(["run", &file, "--server", &server.path])).has(&["n4 replaced n1"]);
    }
}

#[test]
fn the_model_names_the_option_for_a_command_that_it_lacks() {
    let served = Served::start(&["--masters", "1"]);
    let mut client = served.connect(served.port).expect("it answers");
    let refused = cmd("XLEN").arg("jobs").exec(&mut client).expect_err("no streams").to_string();
    assert!(refused.contains("'xlen'") && refused.contains("serve --server PATH"), "{refused}");
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn control_commands_follow_a_login_and_a_subscription() {
    let server = servers().remove(0);
    let served = Served::start(&["--masters", "1", "--password", "word", "--server", &server.path]);
    let mut client = served.connect(served.port).expect("it answers");
    assert!(cmd("SLOTSCOPE").arg("time").exec(&mut client).is_err());
    cmd("AUTH").arg("word").exec(&mut client).expect("the password");
    let mut publisher = served.connect(served.port).expect("it answers");
    cmd("AUTH").arg("word").exec(&mut publisher).expect("the password");
    {
        let mut subscriber = client.as_pubsub();
        subscriber.subscribe("news").expect("a subscription");
        assert_eq!(cmd("PUBLISH").arg("news").arg("hello").query(&mut publisher), Ok(1));
        assert_eq!(subscriber.get_message().expect("a message").get_payload_bytes(), b"hello");
    }
    assert_eq!(cmd("SLOTSCOPE").arg(&["step", "1s"]).query(&mut client), Ok(Value::Okay));
    let refused = cmd("SLOTSCOPE").arg(&["error", "n1", "GET", "LOADING"]).exec(&mut client);
    assert!(refused.is_err_and(|error| error.to_string().contains("real servers cannot")));
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn auto_skips_a_failover_but_no_outage_without_an_end() {
    let server = servers().remove(0);
    let words = ["--speed", "auto", "--config", LONG_TIMEOUT];
    let served = Served::start(&[&words[..], &["--server", &server.path]].concat());
    served.send_control("pause n1");
    let mut reader = None;
    assert_skips_until_n4_replaces_n1(&served, || reader = Some(wait_at(served.port, "GET hello")));
    drop(reader);

    served.send_control("pause n4");
    let _reader = wait_at(served.port + 3, "GET hello");
    assert_nothing_is_skipped(&served);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_setting_that_the_server_rejects_is_quoted() {
    let server = servers().remove(0);
    let words = ["--port", "0", "--control", "0", "--config", "no-such-option=1"];
    let refused = output(program(["serve", "--server", &server.path]).args(words));
    assert_eq!(refused.code, Some(2), "{}", refused.text());
    refused.has(&["no-such-option", "Bad directive"]);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn sentinels_start_with_a_password_that_needs_quotes() {
    let server = servers().remove(0);
    let served =
        Served::start(&["--sentinels", "3", "--password", "a b", "--server", &server.path]);
    let mut control = served.connect(served.control).expect("the simulator answers");
    redis::cmd("AUTH").arg("a b").exec(&mut control).expect("the right password");
    assert_eq!(redis::cmd("master-of").query(&mut control), Ok("n1".to_string()));
}
