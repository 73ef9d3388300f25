//! `what-if redis://...` with wrong arguments, and with processes that misbehave. Real servers are
//! asked in `differential::live`.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread::JoinHandle;

use crate::support::program::{Output, output, program};

fn ask(url: &str) -> Output {
    let out = output(program(["what-if", url]).env_remove("REDISCLI_AUTH"));
    assert_eq!(out.code, Some(2), "{}", out.text());
    out
}

/// Starts a server that answers its first request with `reply`, and returns its URL.
fn server(reply: Vec<u8>) -> (String, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("valkey://{}", listener.local_addr().expect("an address"));
    let thread = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("a client");
        // The client may hang up at any time.
        let _ = stream.read(&mut [0; 100]);
        let _ = stream.write_all(&reply);
        let _ = stream.read(&mut [0; 100]);
    });
    (url, thread)
}

#[test]
fn refuses_a_password_in_the_url_without_printing_it() {
    for url in ["redis://:geheim@127.0.0.1:1", "rediss://u:geheim@127.0.0.1:1/0"] {
        for words in [&["what-if", url][..], &["what-if", "--collect", url]] {
            let out = output(&mut program(words));
            out.has(&["the URL has a password", "REDISCLI_AUTH"]);
            out.lacks(&["geheim"]);
        }
    }
}

#[test]
fn names_the_right_way_to_give_an_address() {
    ask("rediss://127.0.0.1:1").has(&["TLS", "what-if --collect rediss://127.0.0.1:1"]);
    ask("127.0.0.1:1").has(&["write `redis://127.0.0.1:1`"]);
    ask("redis://app@127.0.0.1:1").has(&["no password is set", "REDISCLI_AUTH"]);
    for url in ["http://127.0.0.1:1", "redis://", "redis://127.0.0.1:99999", "redis://a b:1"] {
        ask(url).has(&["not the address of a node or a sentinel"]);
    }
}

#[test]
fn names_the_sentinel_that_does_not_reply() {
    let (url, thread) = server(b"+cluster_enabled:0\r\n".to_vec());
    let closed = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
    let sentinel = closed.expect("an address");
    let printed = output(&mut program(["what-if", &url, &format!("redis://{sentinel}")]));
    printed.has(&[&format!("{sentinel} refused the connection")]);
    thread.join().expect("the server ends");
}

#[test]
fn says_why_the_first_process_is_of_no_use() {
    let endless = [&b"*2000000\r\n"[..], &b"$9\r\n123456789\r\n".repeat(200_000)].concat();
    for (reply, says) in [
        (b"-NOAUTH Authentication required.\r\n".to_vec(), "REDISCLI_AUTH"),
        (b"-DENIED Redis is running in protected mode\r\n".to_vec(), "refused: DENIED"),
        (b"-ERR max number of clients reached\r\n".to_vec(), "refused: ERR max number of clients"),
        (b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec(), "the connection to"),
        (b"+cluster_enabled:0\r\n".to_vec(), "neither a cluster node nor a sentinel"),
        (b"+sentinel_masters:0\r\n".to_vec(), "monitors no master"),
        (endless, "the limit"),
    ] {
        let (url, thread) = server(reply);
        ask(&url).has(&[says]);
        thread.join().expect("the server ends");
    }
}
