//! RESP, the protocol between clients and servers. Start with [`Value`], then [`split_args`].
//!
//! ```
//! use slotscope::resp::{ReplyReader, Value, encode_command, split_args};
//!
//! let words = split_args(r#"SET greeting "hello world""#).expect("every quote is closed");
//! let mut request = Vec::new();
//! encode_command(&words, &mut request);
//! assert_eq!(request, b"*3\r\n$3\r\nSET\r\n$8\r\ngreeting\r\n$11\r\nhello world\r\n");
//!
//! let mut replies = ReplyReader::default();
//! replies.feed(b"+OK\r\n:4");
//! assert_eq!(replies.next_reply(), Ok(Some(Value::ok())));
//! assert_eq!(replies.next_reply(), Ok(None), "the second is not whole yet");
//! ```

pub(crate) use slotscope_engine::resp::*;
pub use slotscope_engine::resp::{
    Protocol, ProtocolError, ReplyReader, RequestLimits, RequestReader, Unbalanced, Value, Word,
    command_len, encode_command, glob_match, quote, quote_if_needed, quote_if_odd, split_args,
    split_words,
};
