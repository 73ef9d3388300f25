//! A connection to a real server, with limits on time and size.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use engine::base::tr;
use engine::resp::{ReplyReader, Value, encode_command};
use support::too_large;

/// Maximum size of a reply. CLUSTER NODES of 1,000 nodes has a fraction of this.
const MAX_REPLY_BYTES: usize = 2 << 20;

/// It is unusable after an error.
#[derive(Debug)]
pub struct Connection {
    stream: TcpStream,
    reader: ReplyReader,
    timeout: Duration,
}

impl Connection {
    /// Connects. `timeout` is the timeout for connecting, and for each complete reply.
    pub fn open(to: SocketAddr, timeout: Duration) -> io::Result<Connection> {
        let stream = TcpStream::connect_timeout(&to, timeout)?;
        stream.set_write_timeout(Some(timeout))?;
        stream.set_nodelay(true)?;
        Ok(Connection { stream, reader: ReplyReader::new(MAX_REPLY_BYTES), timeout })
    }

    /// Returns the reply to a command.
    ///
    /// # Errors
    /// The kind is [`ErrorKind::TimedOut`] if the reply is late.
    pub fn ask(&mut self, words: &[&str]) -> io::Result<Value> {
        self.send(words)?;
        self.receive()
    }

    pub fn send(&mut self, words: &[&str]) -> io::Result<()> {
        let mut request = Vec::new();
        encode_command(words, &mut request);
        self.stream.write_all(&request)
    }

    /// Returns the reply to the oldest command that has none yet.
    pub fn receive(&mut self) -> io::Result<Value> {
        let deadline = Instant::now() + self.timeout;
        let mut bytes = [0; 16_384];
        let mut size = 0;
        loop {
            let reply = self.reader.next_reply().map_err(|e| io::Error::other(e.to_string()))?;
            if let Some(reply) = reply {
                return Ok(reply);
            }
            let count = self.read(&mut bytes, deadline)?;
            size += count;
            if size > MAX_REPLY_BYTES {
                return Err(io::Error::other(too_large(MAX_REPLY_BYTES as u64)));
            }
            self.reader.feed(&bytes[..count]);
        }
    }

    fn read(&mut self, bytes: &mut [u8], deadline: Instant) -> io::Result<usize> {
        // What has already arrived is read even after the deadline, in case this host was busy.
        let left = deadline.saturating_duration_since(Instant::now()).max(Duration::from_micros(1));
        self.stream.set_read_timeout(Some(left))?;
        match self.stream.read(bytes) {
            Ok(0) => {
                Err(io::Error::other(tr!("the server closed the connection", "服务器关闭了连接")))
            }
            Err(e) if e.kind() == ErrorKind::WouldBlock => Err(ErrorKind::TimedOut.into()),
            Err(e) if e.kind() == ErrorKind::Interrupted => Ok(0),
            outcome => outcome,
        }
    }
}
