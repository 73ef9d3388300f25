//! The life of a simulated program: it passes signals to its node, and writes the node's log.

mod join;
pub(crate) mod settings;
mod unix_socket;

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::serve::programs::KILLED;
use engine::base::Error;
use engine::params::Config;
use engine::redis::rules::Version;
use engine::resp::{ReplyReader, Value};
use join::join;
use settings::ProcessSettings;
use support::process::{self, Signal};

/// Environment variable that preserves the original command line when the process re-executes to
/// change its title.
pub const ARGS_VAR: &str = "SLOTSCOPE_PROGRAM";

/// Environment variable that preserves standard input across the re-exec, since it can be read only
/// once.
pub const STDIN_VAR: &str = "SLOTSCOPE_PROGRAM_INPUT";

/// Environment variable with the version to simulate.
const VERSION: &str = "SLOTSCOPE_VERSION";

/// Default PID file with `daemonize`. redis: server.h CONFIG_DEFAULT_PID_FILE @7.0.15
const PID_FILE: &str = "/var/run/redis.pid";

/// Returns the version that this process simulates.
pub fn version() -> Result<Version, Error> {
    let wanted = std::env::var(VERSION).ok().filter(|name| !name.is_empty());
    wanted.map_or(Ok(Version::default()), |name| {
        Version::read(&name).map_err(|error| error.at(VERSION))
    })
}

/// Joins the deployment in the folder that `universe` finds, and exits when the node stops.
pub fn run_node(
    settings: &ProcessSettings,
    universe: fn() -> Result<PathBuf, Error>,
) -> Result<(), Error> {
    let conf = &settings.conf;
    if conf.daemonize {
        process::detach();
    }
    std::env::set_current_dir(&conf.dir)
        .map_err(|e| format!("Can't chdir to '{}': {e}", conf.dir))?;
    let log = ServerLog { file: Some(conf.logfile.clone()).filter(|f| !f.is_empty()) };
    // Install the signal handlers before the port opens. Otherwise, a signal sent right after the
    // first reply could be lost or bypass the shutdown.
    let signals = Signals::new([SIGHUP, SIGINT, SIGTERM]).map_err(|e| format!("signals: {e}"))?;
    let joined = universe().and_then(|dir| join(settings, &dir));
    let mut stream = joined.inspect_err(|error| log.write(&error.to_string()))?;
    if let Some(note) = &settings.note {
        log.write(&format!("# {note}"));
    }
    // Scripts read these two from the logo.
    if conf.value("always-show-logo").is_some_and(|value| value == "yes") {
        log.write(&format!(
            "Simulated by Slotscope. Port: {} PID: {}",
            conf.port,
            std::process::id()
        ));
    }
    let socket = unix_socket::listen(conf)
        .map_err(|e| format!("Failed opening Unix socket: {e}"))
        .inspect_err(|error| log.write(error))?;
    forward_signals(signals, &stream)?;
    let pid_file = write_pid_file(conf, &log);
    let code = write_log(&mut stream, &log)?;
    if code == KILLED {
        let _ = process::signal(std::process::id(), Signal::KILL);
    }
    for file in [pid_file, socket.as_deref()].into_iter().flatten() {
        let _ = fs::remove_file(file);
    }
    std::process::exit(code as i32)
}

/// Returns the file, if one was written.
fn write_pid_file<'a>(conf: &'a Config, log: &ServerLog) -> Option<&'a str> {
    let file = match conf.pidfile.as_str() {
        "" if conf.daemonize => PID_FILE,
        "" => return None,
        file => file,
    };
    if let Err(e) = fs::write(file, format!("{}\n", std::process::id())) {
        log.write(&format!("# Failed to write PID file: {e}"));
        return None;
    }
    Some(file)
}

/// The log file, or standard output. The file is reopened for each line, so that it can be rotated.
struct ServerLog {
    file: Option<String>,
}

impl ServerLog {
    fn write(&self, line: &str) {
        let line = format!("{line}\n");
        let _ = match &self.file {
            Some(file) => File::options()
                .create(true)
                .append(true)
                .open(file)
                .and_then(|mut file| file.write_all(line.as_bytes())),
            None => io::stdout().write_all(line.as_bytes()).and_then(|()| io::stdout().flush()),
        };
    }
}

/// Forwards SIGINT and SIGTERM to the node, and ignores SIGHUP. redis: server.c
/// setupSignalHandlers @7.0.15
fn forward_signals(mut signals: Signals, stream: &TcpStream) -> Result<(), Error> {
    let mut stream = stream.try_clone().map_err(|e| format!("signals: {e}"))?;
    std::thread::spawn(move || {
        for _ in signals.forever().filter(|&signal| signal != SIGHUP) {
            let _ = stream.write_all(b"*1\r\n$9\r\nterminate\r\n");
        }
    });
    Ok(())
}

/// Writes the log until the node stops. Returns the node's exit code.
fn write_log(stream: &mut TcpStream, log: &ServerLog) -> Result<i64, Error> {
    let mut reader = ReplyReader::default();
    let mut buffer = vec![0; 16 << 10];
    loop {
        match stream.read(&mut buffer) {
            Ok(0) => break,
            Ok(n) => reader.feed(&buffer[..n]),
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(_) => break,
        }
        while let Ok(Some(value)) = reader.next_reply() {
            match value {
                Value::Int(code) => return Ok(code),
                Value::Bulk(line) => log.write(&String::from_utf8_lossy(&line)),
                Value::Error(error) => {
                    let error = error.trim_start_matches("ERR ").to_string();
                    log.write(&error);
                    return Err(error.into());
                }
                _ => {}
            }
        }
    }
    Err("the simulated deployment has ended, and this node with it".into())
}
