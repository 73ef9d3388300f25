//! Simulated nodes backed by real processes on this machine: the `redis-server` and
//! `redis-sentinel` shims from `slotscope serve --install-shims`. Each process holds a connection
//! to the control port. Pausing the process pauses its node, and ending it kills the node.
//! Conversely, the process exits if its node goes down.
//!
//! A program sends `join SECRET PID FOLDER sentinel|server FILE TEXT VERSION`. It receives `+OK`
//! when its node starts, then its log lines, and finally its exit code, or -9 if the node was
//! killed or crashed.

mod conf;
mod join;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use super::universe::{Address, Claim};
use super::{CHECK_INTERVAL, Options, Server, disk::NodeFolder};
use engine::base::{Error, Id as _, Quantiles};
use engine::redis::tools::clients::session::ClientAction;
use engine::resp::Value;
use engine::trace::{Fact, HostId, log::Logger};
use engine::world::plan::{Action, NodeSpec, Plan};
use scenario::Source;
use support::process::is_stopped;

#[cfg(unix)]
pub(crate) use conf::{loopback_address, read_conf};

/// Maximum number of running `redis-server` and `redis-sentinel` programs.
pub const MOST_PROGRAMS: usize = 250;
/// A deployment that stops when it is unused does so after this long without a running program.
const LINGER: Duration = Duration::from_secs(3);
/// Exit code that a program receives if its node was killed or crashed.
pub const KILLED: i64 = -9;

#[derive(Debug)]
pub struct Programs {
    secret: String,
    /// Running programs, keyed by connection id.
    running: BTreeMap<u32, JoinedProgram>,
    /// Ids of closed program connections whose nodes have not been killed yet.
    disconnected: Vec<u32>,
    logger: Logger,
    /// Number of trace events that have been written to the logs.
    events_logged: usize,
    /// Time of the last check for stopped processes.
    last_check: Instant,
    /// The last time any program was running.
    last_used: Instant,
    /// Whether the deployment shuts down once no program has used it for a while.
    stops_when_unused: bool,
    _claim: Claim,
}

#[derive(Debug)]
struct JoinedProgram {
    host: HostId,
    pid: u32,
    folder: NodeFolder,
    is_stopped: bool,
    /// The notes that have been written to its log.
    notes: BTreeSet<String>,
}

impl Server {
    /// Starts an empty deployment that programs can join. They discover it through the folder
    /// `dir`.
    ///
    /// # Errors
    /// Same as [`Server::open`]. Also fails if another deployment is using the folder.
    pub fn for_programs(dir: &Path, while_used: bool, options: Options) -> Result<Server, Error> {
        let mut claim = Claim::new(dir)?;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let name = String::from("programs");
        let source = Source::new(&name, String::new(), Path::new(""));
        let mut server = Server::of(empty_plan(now), source, options)?;
        server.world.collect_disk_writes();
        let unique = now.as_nanos() as u64 ^ (u64::from(std::process::id()) << 40);
        let secret = format!("{:016x}{unique:016x}", options.seed);
        claim.publish(&Address { port: server.control(), word: secret.clone() })?;
        let begin = Instant::now();
        server.programs = Some(Programs {
            secret,
            running: BTreeMap::new(),
            disconnected: Vec::new(),
            logger: Logger::default(),
            events_logged: 0,
            last_check: begin,
            last_used: begin,
            stops_when_unused: while_used,
            _claim: claim,
        });
        Ok(server)
    }

    /// Returns whether the deployment has been idle long enough to shut down.
    pub(super) fn is_unused(&self) -> bool {
        let Some(programs) = &self.programs else { return false };
        programs.stops_when_unused
            && programs.running.is_empty()
            && programs.last_used.elapsed() > LINGER
    }

    /// If the closed connection belonged to a program, records that its process has exited.
    pub(super) fn program_disconnected(&mut self, connection: u32) {
        if let Some(programs) = &mut self.programs
            && programs.running.contains_key(&connection)
        {
            programs.disconnected.push(connection);
        }
    }

    pub(super) fn host_of_program(&self, connection: u32) -> Option<HostId> {
        Some(self.programs.as_ref()?.running.get(&connection)?.host)
    }

    /// Pauses the nodes whose processes were stopped, and resumes those that run again.
    pub(super) fn notice_stopped_programs(&mut self) {
        let Some(mut programs) = self.programs.take() else { return };
        programs.last_check = Instant::now();
        for program in programs.running.values_mut() {
            let stopped = is_stopped(program.pid);
            if program.is_stopped != stopped {
                program.is_stopped = stopped;
                let node = self.world.names.host_name(program.host).into();
                self.act(if stopped { Action::Pause { node } } else { Action::Resume { node } });
            }
        }
        self.programs = Some(programs);
    }

    /// Pauses, resumes or kills each node to match the state of its real process. Then writes the
    /// nodes' files and logs, and tells the processes of dead nodes to exit.
    pub(super) fn sync_programs(&mut self) {
        if self.programs.as_ref().is_some_and(|p| p.last_check.elapsed() >= CHECK_INTERVAL) {
            self.notice_stopped_programs();
        }
        let Some(mut programs) = self.programs.take() else { return };
        programs.write_files(self);
        for connection in std::mem::take(&mut programs.disconnected) {
            if let Some(program) = programs.running.get(&connection) {
                let node = self.world.names.host_name(program.host).into();
                self.act(Action::Kill { node });
                programs.write_files(self);
                programs.running.remove(&connection);
            }
        }
        programs.write_logs(self);
        if !programs.running.is_empty() {
            programs.last_used = Instant::now();
        }
        self.programs = Some(programs);
    }

    /// For each program that is about to receive requests, checks which of its files cannot be
    /// written or executed.
    pub(super) fn check_files(&mut self, inputs: &[(u32, ClientAction)]) {
        let Some(programs) = &self.programs else { return };
        let asked: BTreeSet<usize> = inputs
            .iter()
            .filter_map(|(connection, _)| self.connections.get(connection)?.node)
            .collect();
        for program in programs.running.values().filter(|p| asked.contains(&p.host.index())) {
            let conf = self.world.server(program.host).map(|server| server.conf.clone());
            let mut refused =
                program.folder.refused_writes(conf.as_ref().unwrap_or(&program.folder.conf));
            refused.script = inputs.iter().any(|(_, action)| match action {
                ClientAction::Send(words) => program.folder.lacks_script(words),
                _ => false,
            });
            self.world.hosts[program.host].refused = refused;
        }
    }

    /// Writes a note to the log of the node's program, unless the log has it already.
    pub(super) fn log_note(&mut self, node: usize, text: &str) {
        let Some(programs) = &mut self.programs else { return };
        if let Some((connection, program)) = programs.at_host(HostId::new(node))
            && program.notes.insert(text.to_string())
        {
            self.send_to_program(connection, &Value::bulk(format!("# {text}")));
        }
    }

    fn send_to_program(&mut self, connection: u32, value: &Value) {
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.send(value);
        }
        self.attention.pending.insert(connection);
    }
}

impl Programs {
    /// Returns the program that runs a host, with its connection.
    fn at_host(&mut self, host: HostId) -> Option<(u32, &mut JoinedProgram)> {
        let (&connection, program) =
            self.running.iter_mut().find(|(_, program)| program.host == host)?;
        Some((connection, program))
    }

    fn write_files(&mut self, server: &mut Server) {
        for (host, write) in server.world.take_disk_writes() {
            let Some((connection, program)) = self.at_host(host) else { continue };
            if let Some(node) = server.world.server(host) {
                program.folder.conf = node.conf.clone();
            }
            let now = server.world.hosts[host].clock.read(server.world.now()).unix();
            if let Err(error) = program.folder.apply_write(write, &server.world.names, now) {
                server.send_to_program(connection, &Value::bulk(format!("# {error}")));
            }
        }
    }

    /// Sends each program its node's new log lines and, if the node has gone down, its exit code.
    fn write_logs(&mut self, server: &mut Server) {
        let mut messages = Vec::new();
        let events = &server.world.trace.events;
        for (i, event) in events.iter().enumerate().skip(self.events_logged) {
            let mut lines = Vec::new();
            self.logger.lines(events, i, &server.world.names, &mut lines);
            let Some((connection, program)) = self.at_host(event.host) else { continue };
            let min_level = program.folder.conf.loglevel as u8;
            for line in lines.iter().filter(|line| line.level as u8 >= min_level) {
                messages.push((connection, Value::bulk(line.to_string())));
            }
            if let Some(code) = exit_code(&event.fact) {
                messages.push((connection, Value::Int(code)));
                self.running.remove(&connection);
            }
        }
        self.events_logged = events.len();
        for (connection, value) in messages {
            server.send_to_program(connection, &value);
        }
    }
}

/// Returns a plan that begins at the Unix time `now`. Hosts cannot be added later, so it has a
/// spare one for each possible program.
fn empty_plan(now: Duration) -> Plan {
    let mut plan = Plan::new("Programs", (0..MOST_PROGRAMS).map(|_| spare_node()).collect());
    plan.epoch_us = now.as_micros() as u64;
    // The real process has already started, so don't simulate a boot delay on top.
    plan.host.boot = Quantiles::default();
    plan
}

fn spare_node() -> NodeSpec {
    let mut node = NodeSpec::new("", Default::default());
    Arc::make_mut(&mut node.conf).port = 0;
    node
}

/// Returns whether a node is a placeholder that no program has used yet.
pub(super) fn is_spare(node: &NodeSpec) -> bool {
    node.name.is_empty()
}

fn exit_code(fact: &Fact) -> Option<i64> {
    match fact {
        Fact::Exited { code } => Some(i64::from(*code)),
        Fact::Killed | Fact::Crashed => Some(KILLED),
        _ => None,
    }
}
