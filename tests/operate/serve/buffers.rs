//! Large pipelines, and clients that do not read their replies.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use engine::resp::encode_command;

use super::Served;
use crate::support::hang;

/// A blocking client that reads only when it is told to.
pub(super) struct RawClient(BufReader<TcpStream>);

impl RawClient {
    pub(super) fn connect(port: u16) -> RawClient {
        let stream = TcpStream::connect(("127.0.0.1", port)).expect("it listens");
        stream.set_read_timeout(Some(hang::LIMIT)).expect("a timeout");
        stream.set_write_timeout(Some(hang::LIMIT)).expect("a timeout");
        RawClient(BufReader::new(stream))
    }

    fn send(&mut self, commands: &[&[&str]], times: usize) {
        let mut bytes = Vec::new();
        for words in commands {
            encode_command(words, &mut bytes);
        }
        self.0.get_mut().write_all(&bytes.repeat(times)).expect("the server keeps reading");
    }

    /// Returns the next line, or an empty text if the connection is closed.
    pub(super) fn line(&mut self) -> String {
        let mut line = String::new();
        match self.0.read_line(&mut line) {
            Err(e) if e.kind() == std::io::ErrorKind::ConnectionReset => String::new(),
            read => read.map(|_| line.trim_end().to_string()).expect("a reply"),
        }
    }

    /// Sends words that are separated by spaces, and returns the first line of the reply.
    pub(super) fn ask(&mut self, line: &str) -> String {
        self.send(&[&line.split(' ').collect::<Vec<_>>()], 1);
        self.line()
    }
}

/// Sends 20 MB in each direction, which is more than the buffers of a socket hold, before it reads.
pub(super) fn send_large_pipeline(port: u16) {
    let value = "x".repeat(100_000);
    let mut client = RawClient::connect(port);
    client.send(&[&["PING", &value], &["PING"]], 200);
    for _ in 0..200 {
        assert_eq!(client.line(), "$100000");
        assert!(client.line() == value);
        assert_eq!(client.line(), "+PONG");
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn servers_sentinels_and_the_control_port_read_a_whole_pipeline() {
    let served = Served::start(&["--sentinels", "1", "--replicas", "0"]);
    for port in [served.port, served.port + 1, served.control] {
        send_large_pipeline(port);
    }
}

#[test]
fn a_blocked_client_can_finish_sending_its_pipeline() {
    let served = Served::start(&["--masters", "1"]);
    let mut client = RawClient::connect(served.port);
    client.send(&[&["BLPOP", "queue", "0"]], 1);
    client.send(&[&["SET", "key", &"x".repeat(1000)]], 30_000);
    assert_eq!(RawClient::connect(served.port).ask("RPUSH queue job"), ":1");
    assert_eq!([(); 5].map(|()| client.line()), ["*2", "$5", "queue", "$3", "job"]);
    for _ in 0..30_000 {
        assert_eq!(client.line(), "+OK");
    }
}

#[test]
fn pipelined_control_commands_wait_for_a_step() {
    let served = Served::start(&["--masters", "1", "--speed", "stop"]);
    let mut control = RawClient::connect(served.control);
    control.send(&[&["step", "1000s"], &["time"]], 1);
    assert_eq!(control.line(), "+OK");
    control.line();
    assert!(control.line().starts_with("1000."));
}

fn subscribe(port: u16) -> RawClient {
    let mut subscriber = RawClient::connect(port);
    assert_eq!(subscriber.ask("SUBSCRIBE news"), "*3");
    subscriber
}

/// Publishes messages of 100 kB, and returns how many had a recipient.
fn publish(port: u16, count: usize) -> usize {
    let mut publisher = RawClient::connect(port);
    let command = format!("PUBLISH news {}", "x".repeat(100_000));
    let mut received = 0;
    for _ in 0..count {
        if publisher.ask(&command) == ":1" {
            received += 1;
        }
    }
    received
}

#[test]
fn a_subscriber_that_does_not_read_is_closed_at_32_mb() {
    let served = Served::start(&["--masters", "1"]);
    let _subscriber = subscribe(served.port);
    // 32 MiB are 335 messages. The buffers of the sockets hold some more.
    let received = publish(served.port, 600);
    assert!((335..500).contains(&received), "{received}");
    assert!(served.notes().contains("the hard client-output-buffer-limit for pubsub"));
}

#[test]
fn the_soft_limit_closes_a_subscriber_after_its_seconds() {
    let limit = "client-output-buffer-limit=pubsub 0 1mb 60";
    let served = Served::start(&["--masters", "1", "--speed", "stop", "--config", limit]);
    let _subscriber = subscribe(served.port);
    assert_eq!(publish(served.port, 400), 400);
    served.send_control("step 58s");
    assert_eq!(publish(served.port, 1), 1);
    served.send_control("step 4s");
    assert_eq!(publish(served.port, 1), 0);
    assert!(served.notes().contains("the soft client-output-buffer-limit for pubsub"));
}

#[test]
fn config_set_changes_the_limit_of_one_class() {
    let served = Served::start(&["--masters", "1"]);
    let mut client = RawClient::connect(served.port);
    client.send(&[&["CONFIG", "SET", "client-output-buffer-limit", "normal 1mb 0 0"]], 1);
    assert_eq!(client.line(), "+OK");
    let _subscriber = subscribe(served.port);
    assert_eq!(publish(served.port, 200), 200);
    assert_eq!(client.ask("SETRANGE large 2000000 x"), ":2000001");
    assert_eq!(client.ask("GET large"), "", "Redis closes the connection without a reply");
}

#[test]
fn large_replies_arrive_while_the_clock_is_stopped() {
    let served = Served::start(&["--masters", "1", "--speed", "stop"]);
    let mut client = RawClient::connect(served.port);
    assert_eq!(client.ask("SETRANGE large 20000000 x"), ":20000001");
    assert_eq!(client.ask("GET large"), "$20000001");
}

#[test]
fn a_request_for_the_replication_stream_gets_an_error() {
    let served = Served::start(&["--masters", "1"]);
    let mut client = RawClient::connect(served.port);
    for request in ["SYNC", "PSYNC ? -1"] {
        assert!(client.ask(request).contains("does not support SYNC and PSYNC"));
    }
    assert_eq!(client.ask("PING"), "+PONG");
}
