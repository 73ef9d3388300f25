//! Checks the slots against CLUSTER KEYSLOT on a real server.

use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tempfile::TempDir;

use super::{KNOWN, key_slot, random_keys};

/// A Unix socket in the server's own folder cannot be taken by another program.
const SOCKET: &str = "socket";
const LOG: &str = "server.log";
const CONNECT_INTERVAL: Duration = Duration::from_millis(25);
/// As in `tests/support/hang.rs`, which this crate cannot use.
const HANG_LIMIT: Duration = Duration::from_mins(15);

/// A redis-server in cluster mode, which is stopped when it is dropped.
struct Server {
    process: Child,
    dir: TempDir,
}

impl Server {
    fn start() -> io::Result<Server> {
        let dir = tempfile::tempdir().unwrap();
        let free_port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let process = Command::new("redis-server")
            .args(["--port", "0", "--bind", "127.0.0.1", "--unixsocket", SOCKET])
            .args(["--cluster-enabled", "yes", "--cluster-port", &free_port.to_string()])
            .args(["--save", "", "--appendonly", "no", "--logfile", LOG])
            .current_dir(dir.path())
            .stdout(Stdio::null())
            .spawn()?;
        Ok(Server { process, dir })
    }

    /// Waits until the server listens.
    fn connect(&mut self) -> UnixStream {
        for _ in 0..HANG_LIMIT.as_millis() / CONNECT_INTERVAL.as_millis() {
            if self.process.try_wait().unwrap().is_some() {
                break;
            }
            if let Ok(stream) = UnixStream::connect(self.dir.path().join(SOCKET)) {
                stream.set_read_timeout(Some(HANG_LIMIT)).unwrap();
                return stream;
            }
            std::thread::sleep(CONNECT_INTERVAL);
        }
        let log = std::fs::read_to_string(self.dir.path().join(LOG)).unwrap_or_default();
        panic!("redis-server does not answer: {log}");
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn sample_keys() -> Vec<Vec<u8>> {
    let mut keys: Vec<Vec<u8>> = KNOWN.iter().map(|(key, _)| key.to_vec()).collect();
    keys.extend((0..=255).map(|byte| vec![byte]));
    for (seed, max_len) in [(11, 20), (12, 70), (13, 1200)] {
        keys.extend(random_keys(seed, 1000, max_len));
    }
    keys
}

/// Encodes one CLUSTER KEYSLOT for each key, in RESP.
fn keyslot_requests(keys: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for key in keys {
        write!(bytes, "*3\r\n$7\r\nCLUSTER\r\n$7\r\nKEYSLOT\r\n${}\r\n", key.len()).unwrap();
        bytes.extend_from_slice(key);
        bytes.extend_from_slice(b"\r\n");
    }
    bytes
}

#[test]
#[ignore = "needs redis-server: .ci/run servers"]
fn agrees_with_a_running_server() {
    let mut server = Server::start().expect("redis-server is installed");
    let mut connection = BufReader::new(server.connect());
    for batch in sample_keys().chunks(100) {
        connection.get_mut().write_all(&keyslot_requests(batch)).unwrap();
        for key in batch {
            let mut reply = String::new();
            connection.read_line(&mut reply).unwrap();
            assert_eq!(reply, format!(":{}\r\n", key_slot(key)), "{}", key.escape_ascii());
        }
    }
}
