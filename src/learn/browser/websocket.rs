//! The part of RFC 6455 that a WebSocket without messages needs: the handshake, Ping and Close.

use std::io::{self, Read, Write};

use base64::prelude::{BASE64_STANDARD, Engine as _};

/// From section 1.3.
const GUID: &str = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
/// The first bytes of control frames, which are never fragmented.
const CLOSE: u8 = 0x88;
const PING: u8 = 0x89;
const PONG: u8 = 0x8a;
/// The bit of the second byte that all frames of a client have. The others are the length.
const MASKED: u8 = 0x80;
const MAX_CONTROL_BYTES: u8 = 125;

/// Accepts a WebSocket whose request had this `Sec-WebSocket-Key`.
pub(super) fn accept(key: &str, mut output: impl Write) -> io::Result<()> {
    let digest = sha1_smol::Sha1::from(format!("{key}{GUID}")).digest();
    let whole = format!(
        "HTTP/1.1 101 Switching Protocols\r\n\
         Upgrade: websocket\r\n\
         Connection: Upgrade\r\n\
         Sec-WebSocket-Accept: {}\r\n\
         \r\n",
        BASE64_STANDARD.encode(digest.bytes())
    );
    output.write_all(whole.as_bytes())
}

/// Answers each Ping, until the client closes the socket or sends what the page never would.
pub(super) fn keep_open(mut input: impl Read, mut output: impl Write) -> io::Result<()> {
    loop {
        let [kind, second] = read_array(&mut input)?;
        let length = second & !MASKED;
        let is_control = matches!(kind, CLOSE | PING | PONG) && length <= MAX_CONTROL_BYTES;
        if !is_control || second & MASKED == 0 {
            return Ok(());
        }
        let mask: [u8; 4] = read_array(&mut input)?;
        let mut payload = vec![0; length.into()];
        input.read_exact(&mut payload)?;
        for (byte, mask) in payload.iter_mut().zip(mask.iter().cycle()) {
            *byte ^= mask;
        }
        let reply = |kind| [&[kind, length], &payload[..]].concat();
        match kind {
            PING => output.write_all(&reply(PONG))?,
            CLOSE => return output.write_all(&reply(CLOSE)),
            _ => {}
        }
    }
}

fn read_array<const N: usize>(input: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    input.read_exact(&mut bytes)?;
    Ok(bytes)
}
