//! Starts and stops real redis-server and redis-sentinel processes on loopback. If this process is
//! killed, they end with it or, without `setpriv`, when the next run cleans up.

mod program;

use std::fs::{self, File};
use std::io::Read;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use super::files::{self, Home};
use super::scratch::Scratch;
use engine::base::Error;
use engine::base::error;
use engine::real_server::PROTECTED_BUS;
use engine::resp::Value;
use engine::world::plan::Plan;
use operate::{Connection, Log};
pub(crate) use program::search_path;
pub use program::{Program, missing};
use support::process::{self, Signal};
use support::{path_error, replace_without_sync};

/// Timeout for a reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for server start-up and for redis-cli.
const PROCESS_TIMEOUT: Duration = Duration::from_secs(60);
/// How often to check whether a process is ready or has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The file in a node's folder that takes its standard output and error.
const OUTPUT: &str = "said.txt";
const LOG: &str = "redis.log";
/// The arguments of `setpriv` that tie a process to its parent.
const TIE: [&str; 3] = ["--pdeathsig", "KILL", "--"];
/// Maximum number of bytes to read from a log. The rest is ignored.
const MAX_LOG_BYTES: u64 = 256 << 20;

/// Returns the wall-clock time in microseconds since the epoch.
pub fn clock() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |d| d.as_micros() as u64)
}

/// Sleeps until `moment`.
///
/// # Errors
/// If `stop` is set in the meantime.
pub fn sleep_until(moment: Instant, stop: &AtomicBool) -> Result<(), Error> {
    loop {
        if stop.load(Ordering::Relaxed) {
            return Err("stopped".into());
        }
        let left = moment.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Ok(());
        }
        std::thread::sleep(left.min(Duration::from_millis(50)));
    }
}

/// Returns a command whose process the kernel kills when the spawning thread exits, even if this
/// program dies from SIGKILL. Needs `setpriv` from util-linux, and falls back to an ordinary
/// command without it.
pub fn tied(program: &str) -> Command {
    tied_path(Path::new(program))
}

fn tied_path(program: &Path) -> Command {
    static CAN_TIE: OnceLock<bool> = OnceLock::new();
    if !*CAN_TIE.get_or_init(has_setpriv) {
        return Command::new(program);
    }
    // `setpriv` asks the kernel to kill the server when this process exits, but that has no effect
    // if this process is already gone. So the shell first checks that its parent is still this
    // process.
    const IF_PARENT_LIVES: &str = r#"[ "$PPID" = "$0" ] && exec "$@""#;
    let mut command = Command::new("setpriv");
    command
        .args(TIE)
        .args(["sh", "-c", IF_PARENT_LIVES, &std::process::id().to_string()])
        .arg(program);
    command
}

fn has_setpriv() -> bool {
    let mut probe = Command::new("setpriv");
    probe.args(TIE).arg("true");
    probe.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    probe.status().is_ok_and(|status| status.success())
}

/// A child process. Dropping it kills the process.
#[derive(Debug)]
struct ChildProcess(Child);

impl ChildProcess {
    fn signal(&self, signal: Signal) -> std::io::Result<()> {
        // The pid can't have been reused, because the process has not been reaped.
        process::signal(self.0.id(), signal)
    }
}

impl Drop for ChildProcess {
    fn drop(&mut self) {
        // Ignore errors, since the process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A node with its process and folder.
#[derive(Debug)]
struct RealNode {
    name: String,
    port: u16,
    file: &'static str,
    /// The initial contents of `file`, which Redis rewrites. Restored when the node restarts with
    /// an empty disk.
    conf: String,
    home: PathBuf,
    conn: Option<Connection>,
    process: Option<ChildProcess>,
}

/// The real servers for a plan, in the same order as its nodes.
#[derive(Debug)]
pub struct Servers {
    // Must be dropped before `dir`, because the processes write there.
    nodes: Vec<RealNode>,
    dir: Scratch,
    /// Path of the server program.
    pub program: PathBuf,
    /// Whether the program knows [`PROTECTED_BUS`]. Its file is read at the first start.
    protects_bus: OnceLock<bool>,
}

impl Servers {
    /// Creates all nodes' folders without starting the nodes. For a cluster, an in-memory file
    /// system is used if available, as in the recordings, because syncing nodes.conf to disk would
    /// delay every vote.
    ///
    /// # Errors
    /// If writing fails.
    pub fn new(plan: &Plan, homes: &[Home]) -> Result<Servers, Error> {
        let dir = Scratch::new(plan.nodes.iter().any(|node| node.conf.cluster_enabled))?;
        let mut nodes = Vec::new();
        for (node, home) in plan.nodes.iter().zip(homes) {
            let path = dir.path().join(&node.name);
            write_home(&path, home)?;
            let name = node.name.clone();
            let port = node.conf.port;
            let file = files::conf_name(node);
            let conf = home.files.iter().find(|(name, _)| *name == file);
            let conf = conf.map(|(_, text)| text.clone()).unwrap_or_default();
            nodes.push(RealNode { name, port, file, conf, home: path, conn: None, process: None });
        }
        Ok(Servers { nodes, dir, program: "redis-server".into(), protects_bus: OnceLock::new() })
    }

    /// Starts a node unless it is running. `wipe` empties its disk first.
    ///
    /// # Errors
    /// If the process can't be started.
    pub fn start(&mut self, i: usize, wipe: bool) -> Result<(), Error> {
        let node = &mut self.nodes[i];
        if node.is_running() {
            return Ok(());
        }
        node.conn = None;
        node.process = None;
        if wipe {
            node.wipe()?;
        }
        let output = File::options().create(true).append(true).open(node.home.join(OUTPUT));
        let output = output.map_err(|e| format!("{}: {e}", node.home.display()))?;
        let mut command = tied_path(&self.program);
        command.arg(node.file).current_dir(&node.home).env("TZ", "UTC");
        if node.file == "sentinel.conf" {
            command.arg("--sentinel");
        } else if *self.protects_bus.get_or_init(|| program::has_protected_bus(&self.program)) {
            command.arg(format!("--{PROTECTED_BUS}")).arg("no");
        }
        // Give the server its own process group, so that Ctrl-C doesn't reach it. We stop it
        // ourselves.
        process::use_new_group(&mut command);
        let err = output.try_clone().map_err(|e| e.to_string())?;
        command.stdin(Stdio::null()).stdout(output).stderr(err);
        let child = command.spawn().map_err(|e| path_error(&self.program, &e))?;
        self.dir.record(&child);
        node.process = Some(ChildProcess(child));
        Ok(())
    }

    /// Waits until the nodes reply to PING.
    ///
    /// # Errors
    /// If a node exits or doesn't reply in time, or if `stop` is set.
    pub fn wait_ready(&mut self, nodes: &[usize], stop: &AtomicBool) -> Result<(), Error> {
        let deadline = Instant::now() + PROCESS_TIMEOUT;
        for &i in nodes {
            while !self.ask(i, &["PING"]).is_ok_and(|reply| !reply.is_error()) {
                let node = &mut self.nodes[i];
                if !node.is_running() || Instant::now() > deadline {
                    return Err(error!(
                        "{} does not reply: {}",
                        "{} 没有响应：{}",
                        node.name,
                        node.last_output()
                    ));
                }
                sleep_until(Instant::now() + POLL_INTERVAL, stop)?;
            }
        }
        Ok(())
    }

    /// Kills a node with SIGKILL.
    pub fn kill(&mut self, i: usize) {
        self.nodes[i].conn = None;
        self.nodes[i].process = None;
    }

    /// Sends a signal to a node, if it is running.
    ///
    /// # Errors
    /// If the signal can't be sent.
    pub fn signal(&mut self, i: usize, signal: Signal) -> Result<(), Error> {
        let node = &self.nodes[i];
        let Some(process) = &node.process else { return Ok(()) };
        process.signal(signal).map_err(|e| Error::new(e.to_string()).at(&node.name))
    }

    /// Sends a command and returns the reply.
    ///
    /// # Errors
    /// If the node doesn't reply.
    pub fn ask(&mut self, i: usize, words: &[&str]) -> Result<Value, Error> {
        let node = &mut self.nodes[i];
        let mut conn = match node.conn.take() {
            Some(conn) => conn,
            None => {
                Connection::open(SocketAddr::from((Ipv4Addr::LOCALHOST, node.port)), REPLY_TIMEOUT)
                    .map_err(|e| format!("port {}: {e}", node.port))?
            }
        };
        let answer = conn.ask(words).map_err(|e| format!("{}: {e}", words.join(" ")))?;
        node.conn = Some(conn);
        Ok(answer)
    }

    /// Returns the id of a cluster node.
    ///
    /// # Errors
    /// If the node doesn't reply.
    pub fn id(&mut self, i: usize) -> Result<String, Error> {
        match self.ask(i, &["CLUSTER", "MYID"])? {
            Value::Bulk(id) => Ok(String::from_utf8_lossy(&id).into_owned()),
            other => Err(error!(
                "{} replies to CLUSTER MYID with {other}",
                "{} 对 CLUSTER MYID 返回了 {other}", self.nodes[i].name
            )),
        }
    }

    /// Runs redis-cli and waits until it exits.
    ///
    /// # Errors
    /// If it fails or takes too long, or if `stop` is set.
    pub fn redis_cli(&self, words: &[String], stop: &AtomicBool) -> Result<(), Error> {
        let path = self.dir.path().join("redis-cli.txt");
        let output = File::create(&path).map_err(|e| path_error(&path, &e))?;
        let err = output.try_clone().map_err(|e| e.to_string())?;
        let mut command = tied("redis-cli");
        process::use_new_group(&mut command);
        command.args(words).stdin(Stdio::null()).stdout(output).stderr(err);
        let mut cli = ChildProcess(command.spawn().map_err(|e| format!("redis-cli: {e}"))?);
        self.dir.record(&cli.0);
        let deadline = Instant::now() + PROCESS_TIMEOUT;
        loop {
            if let Some(status) = cli.0.try_wait().map_err(|e| e.to_string())? {
                if status.success() {
                    return Ok(());
                }
                return Err(format!(
                    "redis-cli: {}",
                    fs::read_to_string(&path).unwrap_or_default()
                )
                .into());
            }
            if Instant::now() > deadline {
                return Err(error!(
                    "redis-cli {} takes longer than a minute",
                    "redis-cli {} 运行超过了一分钟",
                    words.join(" ")
                ));
            }
            sleep_until(Instant::now() + POLL_INTERVAL, stop)?;
        }
    }

    /// Returns the logs so far. Nodes that never ran have none.
    ///
    /// # Errors
    /// If reading fails.
    pub fn logs(&self) -> Result<Vec<Log>, Error> {
        let mut logs = Vec::new();
        for node in &self.nodes {
            let path = node.home.join(LOG);
            if !path.exists() {
                continue;
            }
            let mut bytes = Vec::new();
            File::open(&path)
                .and_then(|file| file.take(MAX_LOG_BYTES).read_to_end(&mut bytes))
                .map_err(|e| path_error(&path, &e))?;
            if !bytes.is_empty() {
                let text = String::from_utf8_lossy(&bytes).into_owned();
                logs.push(Log { name: node.name.clone(), text });
            }
        }
        Ok(logs)
    }
}

impl RealNode {
    fn is_running(&mut self) -> bool {
        self.process
            .as_mut()
            .is_some_and(|ChildProcess(child)| matches!(child.try_wait(), Ok(None)))
    }

    /// Deletes the data, and restores the initial configuration.
    fn wipe(&self) -> Result<(), Error> {
        for name in ["nodes.conf", "dump.rdb", "appendonlydir"] {
            let path = self.home.join(name);
            let _ = fs::remove_file(&path);
            let _ = fs::remove_dir_all(&path);
        }
        let path = self.home.join(self.file);
        fs::write(&path, &self.conf).map_err(|e| path_error(&path, &e))?;
        Ok(())
    }

    /// Returns the last lines of the node's output and log, for error messages.
    fn last_output(&self) -> String {
        let read = |file: &str| fs::read_to_string(self.home.join(file)).unwrap_or_default();
        let all = read(OUTPUT) + &read(LOG);
        let lines: Vec<&str> = all.lines().filter(|l| !l.trim().is_empty()).collect();
        lines[lines.len().saturating_sub(4)..].join(" / ")
    }
}

/// Writes the files of a node to a folder.
///
/// # Errors
/// If writing fails. The message contains the path.
pub fn write_home(path: &Path, home: &Home) -> Result<(), Error> {
    fs::create_dir_all(path).map_err(|e| path_error(path, &e))?;
    for (name, text) in &home.files {
        replace_without_sync(&path.join(name), text.as_bytes())?;
    }
    Ok(())
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    /// Simulates a dead parent by starting the command through a shell, so that its parent is no
    /// longer this process.
    #[test]
    fn a_server_does_not_start_after_its_parent_ended() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("started");
        let command = tied("touch");
        if command.get_program() != "setpriv" {
            return;
        }
        let words = || {
            std::iter::once(command.get_program())
                .chain(command.get_args())
                .chain([file.as_os_str()])
        };
        let status =
            Command::new("sh").args(["-c", r#""$@"; exit 0"#, "sh"]).args(words()).status();
        assert!(status.expect("a shell").success() && !file.exists());
        let status = Command::new(command.get_program()).args(words().skip(1)).status();
        assert!(status.expect("setpriv").success() && file.exists());
    }
}
