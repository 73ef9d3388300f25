//! Connects a simulated program to its user's deployment, which it starts if necessary.

use std::fs::File;
use std::io::{self, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::settings::ProcessSettings;
use super::{ARGS_VAR, STDIN_VAR, version};
use crate::serve::universe::{Address, find};
use engine::base::Error;
use engine::resp::encode_command;

/// How long to retry joining, in case the previous deployment is still shutting down.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);
const JOIN_INTERVAL: Duration = Duration::from_millis(20);

/// Joins this user's deployment, starting one if necessary.
pub(super) fn join(settings: &ProcessSettings, dir: &Path) -> Result<TcpStream, Error> {
    let here = std::env::current_dir().map_err(|e| format!("current directory: {e}"))?;
    let here = here.to_string_lossy();
    let file = settings.file.as_deref().map(Path::to_string_lossy).unwrap_or_default();
    let pid = std::process::id().to_string();
    let kind = if settings.is_sentinel { "sentinel" } else { "server" };
    let version = version()?.to_string();
    // The deployment may be shutting down, so retry until it is gone and a new one starts.
    let begin = Instant::now();
    loop {
        let is_last_try = begin.elapsed() > JOIN_TIMEOUT;
        let Address { port, word } = find(dir, &mut || start_universe(dir))?;
        let words = ["join", &word, &pid, &here, kind, &file, &settings.text, &version];
        let mut request = Vec::new();
        encode_command(&words, &mut request);
        match send_request(port, &request) {
            Ok(Some(stream)) => return Ok(stream),
            Err(e) if is_last_try => {
                return Err(Error::new(format!("cannot join the deployment on port {port}: {e}")));
            }
            Ok(None) if is_last_try => return Err("the simulated deployment has ended".into()),
            _ => std::thread::sleep(JOIN_INTERVAL),
        }
    }
}

/// Returns the connection once a reply has begun, or `None` if it is closed without one.
fn send_request(port: u16, request: &[u8]) -> io::Result<Option<TcpStream>> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    stream.write_all(request)?;
    let has_reply = stream.peek(&mut [0])? > 0;
    Ok(has_reply.then_some(stream))
}

/// Starts a deployment as a separate process, which exits when no program has used it for a while.
fn start_universe(dir: &Path) -> io::Result<()> {
    let stderr = File::create(dir.join("said"))?;
    let mut command = Command::new(std::env::current_exe()?);
    command
        .args(["serve", "--programs", "--while-used", "--control", "0"])
        .env_remove(ARGS_VAR)
        .env_remove(STDIN_VAR);
    command
        .current_dir(dir)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(stderr)
        .spawn()
        .map(drop)
}
