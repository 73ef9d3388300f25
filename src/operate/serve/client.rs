//! A client for the control port of a running `slotscope serve`.

use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use crate::base::tr;
use crate::resp::{ReplyReader, Value, encode_command};

const TIMEOUT: Duration = Duration::from_secs(30);

/// Sends a command to the control port and returns the reply.
///
/// # Errors
/// Fails if no deployment is listening on the port, or if it rejects the command.
pub fn send_command(port: u16, words: &[&str]) -> Result<Value, String> {
    let fail = |e: std::io::Error| {
        tr!(
            "no deployment answers on control port {port}: {e}",
            "控制端口 {port} 上没有部署响应：{e}"
        )
    };
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).map_err(fail)?;
    stream.set_read_timeout(Some(TIMEOUT)).map_err(fail)?;
    let mut out = Vec::new();
    encode_command(words, &mut out);
    stream.write_all(&out).map_err(fail)?;
    let mut reader = ReplyReader::default();
    let mut buffer = vec![0; 16 << 10];
    loop {
        match stream.read(&mut buffer).map_err(fail)? {
            0 => {
                return Err(tr!(
                    "the deployment on control port {port} has ended",
                    "控制端口 {port} 上的部署已经结束"
                ));
            }
            n => reader.feed(&buffer[..n]),
        }
        match reader.next_reply().map_err(|e| e.0)? {
            Some(Value::Error(e)) => return Err(e.trim_start_matches("ERR ").into()),
            Some(answer) => return Ok(answer),
            None => {}
        }
    }
}
