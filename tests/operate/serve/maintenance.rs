//! Messages about planned maintenance.

use std::io::{Read, Write};
use std::net::TcpStream;

use engine::resp::ReplyReader;
use redis::Value;

use super::{Served, text};
use crate::support::hang;

/// A client that has asked for the messages.
struct Listener {
    stream: TcpStream,
    replies: ReplyReader,
}

impl Listener {
    fn connect(port: u16) -> Listener {
        let mut stream = TcpStream::connect(("127.0.0.1", port)).expect("the node answers");
        stream.set_read_timeout(Some(hang::LIMIT)).expect("a timeout");
        let ask = b"HELLO 3\r\nCLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type none\r\n";
        stream.write_all(ask).expect("it is sent");
        let mut listener = Listener { stream, replies: ReplyReader::default() };
        assert!(listener.receive().contains("proto"));
        assert_eq!(listener.receive(), "OK");
        listener
    }

    /// Returns the next message on one line, or "closed".
    fn receive(&mut self) -> String {
        loop {
            if let Some(reply) = self.replies.next_reply().expect("valid replies") {
                let shown = reply.to_string();
                let values = shown.split_whitespace().filter(|word| !is_label(word));
                return Vec::from_iter(values).join(" ");
            }
            let mut bytes = [0; 4096];
            let count = self.stream.read(&mut bytes).expect("a message");
            if count == 0 {
                return "closed".into();
            }
            self.replies.feed(&bytes[..count]);
        }
    }
}

/// Whether redis-cli prints this word before a value, as it does with `2)` and `(integer)`.
fn is_label(word: &str) -> bool {
    word == "(integer)" || word.strip_suffix(')').is_some_and(|index| index.parse::<u8>().is_ok())
}

#[test]
fn clients_hear_of_slots_that_move_but_not_of_failovers() {
    let served = Served::start(&["--maintenance"]);
    let mut client = Listener::connect(served.port + 1);
    let id = served.send_control("n2> CLUSTER MYID");
    served.send_control(&format!("n1> CLUSTER SETSLOT 7 MIGRATING {}", text(&id)));
    served.send_control(&format!("n2> CLUSTER SETSLOT 7 NODE {}", text(&id)));
    served.send_control("step 5s");
    let [n1, n2] = [0, 1].map(|i| format!("127.0.0.1:{}", served.port + i));
    assert_eq!(client.receive(), format!(r#""SMIGRATED" 2 "{n1}" "{n2}" "7""#));

    served.send_control("n4> CLUSTER FAILOVER");
    served.send_control("step 5s");
    served.send_control("kill n4");
    served.send_control("step 60s");
    assert_eq!(served.send_control("push n2 MOVING 15 n1"), Value::Int(1));
    assert_eq!(served.send_control("push n1 MOVING 15 n2"), Value::Int(0));
    assert_eq!(client.receive(), r#""MOVING" 3 15 (nil)"#);
}

#[test]
fn a_cancelled_move_is_closed_with_an_empty_message() {
    let served = Served::start(&["--maintenance"]);
    let mut client = Listener::connect(served.port);
    let id = served.send_control("n2> CLUSTER MYID");
    served.send_control(&format!("n1> CLUSTER SETSLOT 7 MIGRATING {}", text(&id)));
    assert_eq!(client.receive(), r#""SMIGRATING" 1 "7""#);
    served.send_control("n1> CLUSTER SETSLOT 7 STABLE");
    assert_eq!(client.receive(), r#""SMIGRATED" 2 (empty array)"#);
}

#[test]
fn messages_about_a_node_list_its_shards() {
    let served = Served::start(&["--maintenance"]);
    let mut client = Listener::connect(served.port);
    served.send_control("push n1 FAILING_OVER 15");
    assert_eq!(client.receive(), r#""FAILING_OVER" 1 15 "[\"1\"]""#);
    served.send_control("push n1 FAILED_OVER [7]");
    assert_eq!(client.receive(), r#""FAILED_OVER" 2 "[7]""#);
}

#[test]
fn a_client_that_ignores_moving_is_disconnected_when_its_time_is_over() {
    let served = Served::start(&["--maintenance", "--speed", "stop"]);
    let mut client = Listener::connect(served.port);
    served.send_control("push n1 MOVING 15 n2");
    assert_eq!(client.receive(), r#""MOVING" 1 15 (nil)"#);
    served.send_control("step 14s");
    assert_eq!(served.send_control("push n1 MIGRATED"), Value::Int(1));
    assert!(client.receive().contains("MIGRATED"));
    served.send_control("step 2s");
    assert_eq!(client.receive(), "closed");
}
