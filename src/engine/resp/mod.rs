//! RESP, the protocol between clients and servers.
//!
//! Values and their encoding in RESP2 and RESP3, requests, the quoting rules of command lines, and
//! the output format of `redis-cli`. Start with [`Value`], then [`command_len`] and [`split_args`].

mod args;
mod codec;
mod glob;
mod value;

pub use args::{
    Unbalanced, Word, command_len, decode_escape, encode_command, quote, quote_if_needed,
    quote_if_odd, split_args, split_words,
};
pub(crate) use codec::integer;
pub use codec::{ProtocolError, ReplyReader, RequestLimits, RequestReader};
pub use glob::glob_match;
pub use value::{Protocol, Value};

/// Tests against recorded output of redis-server and redis-cli 7.0.15. Each character in the
/// recordings represents one byte.
#[cfg(test)]
mod tests {
    use super::*;

    fn recorded<T: serde::de::DeserializeOwned>(file: &str) -> T {
        let path = format!("{}/../../tests/fixtures/real/{file}", env!("CARGO_MANIFEST_DIR"));
        serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
    }

    fn bytes(text: &str) -> Vec<u8> {
        text.chars().map(|c| c as u8).collect()
    }

    /// Each row has the bytes sent and the server's protocol error, which is empty if there was
    /// none.
    #[test]
    fn broken_requests_get_the_errors_of_a_recorded_server() {
        let cases: Vec<(String, String)> = recorded("requests.json");
        for (sent, want) in cases {
            let mut reader = RequestReader::default();
            reader.feed(&bytes(&sent));
            let ours = loop {
                match reader.next_request() {
                    Ok(Some(_)) => {}
                    Ok(None) => break String::new(),
                    Err(error) => break error.to_string(),
                }
            };
            assert_eq!(ours, want, "{sent:?}");
        }
    }

    /// Each row has the RESP version, the command, the encoded reply, and redis-cli's TTY and
    /// non-TTY output.
    #[test]
    fn replies_print_like_those_of_a_recorded_redis_cli() {
        let cases: Vec<(u8, String, String, String, String)> = recorded("cli_replies.json");
        for (version, command, wire, terminal, raw) in cases {
            let protocol = if version == 3 { Protocol::Resp3 } else { Protocol::Resp2 };
            let mut reader = ReplyReader::default();
            reader.feed(&bytes(&wire));
            let value = reader.next_reply().unwrap().unwrap();
            assert_eq!(value.to_bytes(protocol), bytes(&wire), "{command}");
            assert_eq!(bytes(&terminal), format!("{value}\n").as_bytes(), "{command}");
            assert_eq!(bytes(&raw), [value.to_raw(), b"\n".to_vec()].concat(), "{command}");
        }
    }
}
