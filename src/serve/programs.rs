//! Simulated nodes backed by real processes on this machine: the `redis-server` and
//! `redis-sentinel` shims from `slotscope serve --install-shims`. Each process holds a connection
//! to the control port. Pausing the process pauses its node, and ending it kills the node.
//! Conversely, the process exits if its node goes down.
//!
//! A program sends `join SECRET PID FOLDER sentinel|server FILE TEXT VERSION`. It receives `+OK`
//! when its node starts, then its log lines, and finally its exit code, or -9 if the node was
//! killed or crashed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use std::{fs, net::Ipv4Addr, sync::Arc};

use mio::Token;

use super::addresses::check_program_sockets;
use super::universe::{Address, Claim};
use super::{CHECK_INTERVAL, Options, Server, disk::NodeFolder, listener::Listener};
use crate::base::{Error, Id as _, Quantiles};
use crate::params::{ConfFile, Config, Setting, parse_conf, parse_sentinel_conf};
use crate::platform::process::is_stopped;
use crate::redis::rules::{Rules, Version};
use crate::redis::{access::Access, tools::clients::session::ClientAction, users::Users};
use crate::resp::Value;
use crate::scenario::Source;
use crate::trace::{Fact, HostId, log::Logger};
use crate::world::host::Power;
use crate::world::plan::{Action, NodeSpec, Plan};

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

/// A program's request to join the deployment.
struct JoinRequest<'a> {
    pid: u32,
    folder: &'a str,
    is_sentinel: bool,
    /// Path to the configuration file.
    file: Option<&'a str>,
    text: &'a str,
    version: Version,
}

impl Server {
    /// Starts an empty deployment that programs can join. They discover it through the folder
    /// `dir`.
    ///
    /// # Errors
    /// Same as [`Server::open`]. Also fails if another deployment is using the folder.
    pub fn for_programs(dir: &Path, while_used: bool, options: Options) -> Result<Server, String> {
        Ok(Self::try_for_programs(dir, while_used, options)?)
    }

    pub(crate) fn try_for_programs(
        dir: &Path,
        while_used: bool,
        options: Options,
    ) -> Result<Server, Error> {
        let mut claim = Claim::new(dir)?;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        // Hosts cannot be added later, so preallocate spare ones.
        let unused = || {
            let mut node = NodeSpec::new("", Default::default());
            Arc::make_mut(&mut node.conf).port = 0;
            node
        };
        let mut plan = Plan::new("Programs", (0..MOST_PROGRAMS).map(|_| unused()).collect());
        plan.epoch_us = now.as_micros() as u64;
        // The real process has already started, so don't simulate a boot delay on top.
        plan.host.boot = Quantiles::default();
        let name = String::from("programs");
        let source = Source { shown: name.clone(), name, text: String::new(), dir: PathBuf::new() };
        let mut server = Server::of(plan, source, options)?;
        server.world.collect_disk_writes();
        let unique = now.as_nanos() as u64 ^ u64::from(std::process::id()) << 40;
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
        let left = |p: &Programs| {
            p.stops_when_unused && p.running.is_empty() && p.last_used.elapsed() > LINGER
        };
        self.programs.as_ref().is_some_and(left)
    }

    /// Starts the node of a simulated `redis-server` or `redis-sentinel` program.
    pub(super) fn join(&mut self, connection: u32, words: &[String]) -> Result<Value, Error> {
        let request = match words {
            [word, pid, folder, kind, file, text, version]
                if self.programs.as_ref().is_some_and(|p| p.secret == *word) =>
            {
                let pid = pid.parse().map_err(|_| format!("`{pid}` is not a process id"))?;
                let version = Version::read(version)?;
                let file = if file.is_empty() { None } else { Some(file.as_str()) };
                JoinRequest { pid, folder, is_sentinel: kind == "sentinel", file, text, version }
            }
            _ => return Err("only programs of `slotscope serve --install-shims` can join".into()),
        };
        let (node, folder) = self.create_node(&request)?;
        let place = self.find_host(&node)?;
        let listener = Listener::closed_if_free((node.ip, node.conf.port).into(), Token(place));
        self.listeners[place] = listener.map_err(|e| {
            let port = node.conf.port;
            format!(
                "Warning: Could not create server TCP listening socket {}:{port}: bind: {e}. \
                 Failed listening on port {port} (TCP), aborting.",
                node.ip
            )
        })?;
        if binds_ipv6_loopback(&node.conf) {
            self.listeners[place].add_ipv6_loopback();
        }
        let at = self.next_input_time();
        self.world.run_until(at);
        let host = HostId::new(place);
        // Set the release now, because the startup event is logged before the simulated process can
        // set it.
        self.world.names.set_release(host, request.pid, request.version.release());
        self.world.join(host, node, request.pid);
        self.invalidate_listeners();
        if let Some(programs) = &mut self.programs {
            let notes = BTreeSet::new();
            let program =
                JoinedProgram { host, pid: request.pid, folder, is_stopped: false, notes };
            programs.running.insert(connection, program);
        }
        Ok(Value::ok())
    }

    /// Creates the node from its configuration and the files in its folder.
    fn create_node(&mut self, request: &JoinRequest<'_>) -> Result<(NodeSpec, NodeFolder), Error> {
        let name = request.file.unwrap_or("the command line");
        let read = read_conf(request.is_sentinel, name, request.text)?;
        let mut conf = read.config;
        conf.dir = request.folder.into();
        let ip = loopback_address(&conf);
        let letter = if request.is_sentinel { 's' } else { 'n' };
        let conf = Arc::new(conf);
        let file = request.file.map(PathBuf::from);
        let mut access = Access::of(&read.settings).map_err(|(_, why)| why)?;
        // Real clients know the passwords of all users, so the lines apply as they are.
        access.users = read_users(&conf, &read.settings, request.version)?;
        access.lines.clear();
        let (folder, disk) = NodeFolder::open(file, conf.clone(), &mut self.world.names)?;
        let node = NodeSpec {
            ip,
            sentinel: request.is_sentinel.then(|| Arc::new(read.sentinel.unwrap_or_default())),
            disk,
            access: Access { has_unknown_users: false, ..access },
            rules: Arc::new(Rules::of(request.version)),
            ..NodeSpec::new(format!("{letter}{}", conf.port), (*conf).clone())
        };
        Ok((node, folder))
    }

    /// Picks a host for a node, in order of preference: the host that last had its address, an
    /// unused host, or one whose node is down.
    fn find_host(&self, node: &NodeSpec) -> Result<usize, Error> {
        let nodes = &self.world.plan.nodes;
        let runs = |i: usize| {
            matches!(self.world.hosts[HostId::new(i)].power, Power::Up | Power::Starting)
        };
        if let Some(i) = nodes.iter().position(|n| !n.name.is_empty() && n.addr() == node.addr()) {
            if runs(i) {
                return Err(Error::new(format!("{} already uses {}", nodes[i].name, node.addr())));
            }
            return Ok(i);
        }
        let free = nodes.iter().position(|n| n.name.is_empty());
        let free = free.or_else(|| (0..nodes.len()).find(|&i| !runs(i)));
        free.ok_or_else(|| {
            Error::new(format!(
                "{MOST_PROGRAMS} programs are running already, which is the maximum"
            ))
        })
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
            let lacks = |what: &ClientAction| match what {
                ClientAction::Send(words) => program.folder.lacks_script(words),
                _ => false,
            };
            refused.script = inputs.iter().any(|(_, what)| lacks(what));
            self.world.hosts[program.host].refused = refused;
        }
    }

    /// Writes a note to the log of the node's program, unless the log has it already.
    pub(super) fn log_note(&mut self, node: usize, text: &str) {
        let Some(programs) = &mut self.programs else { return };
        let found = programs.running.iter_mut().find(|(_, program)| program.host.index() == node);
        if let Some((&connection, program)) = found
            && program.notes.insert(text.to_string())
        {
            self.send_to_program(connection, &Value::bulk(format!("# {text}")));
        }
    }

    fn send_to_program(&mut self, connection: u32, value: &Value) {
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.send(value);
        }
        self.pending.insert(connection);
    }
}

impl Programs {
    fn write_files(&mut self, server: &mut Server) {
        for (host, write) in server.world.take_disk_writes() {
            let Some((&connection, program)) =
                self.running.iter_mut().find(|(_, p)| p.host == host)
            else {
                continue;
            };
            if let Some(node) = server.world.server(host) {
                program.folder.conf = node.conf.clone();
            }
            let now = server.world.hosts[host].clock.read(server.world.now()).unix();
            if let Err(wrong) = program.folder.apply_write(write, &server.world.names, now) {
                server.send_to_program(connection, &Value::bulk(format!("# {wrong}")));
            }
        }
    }

    fn write_logs(&mut self, server: &mut Server) {
        let mut messages = Vec::new();
        let events = &server.world.trace.events;
        for i in self.events_logged..events.len() {
            let mut lines = Vec::new();
            self.logger.lines(events, i, &server.world.names, &mut lines);
            let host = events[i].host;
            let fact = &events[i].fact;
            let Some((&connection, program)) = self.running.iter().find(|(_, p)| p.host == host)
            else {
                continue;
            };
            let least = program.folder.conf.loglevel;
            let shown = lines.iter().filter(|line| least as u8 <= line.level as u8);
            messages.extend(shown.map(|line| (connection, Value::bulk(line.to_string()))));
            let end = match fact {
                Fact::Exited { code } => i64::from(*code),
                Fact::Killed | Fact::Crashed => KILLED,
                _ => continue,
            };
            messages.push((connection, Value::Int(end)));
            self.running.remove(&connection);
        }
        self.events_logged = events.len();
        for (connection, value) in messages {
            server.send_to_program(connection, &value);
        }
    }
}

/// Returns the address on which the node of a program listens.
pub(crate) fn loopback_address(conf: &Config) -> Ipv4Addr {
    let mut own = conf.bind.iter().filter_map(|at| at.trim_start_matches('-').parse().ok());
    own.find(Ipv4Addr::is_loopback).unwrap_or(Ipv4Addr::LOCALHOST)
}

fn binds_ipv6_loopback(conf: &Config) -> bool {
    conf.bind.iter().any(|at| matches!(at.trim_start_matches('-'), "::1" | "::" | "::*"))
}

/// Parses a program's configuration.
///
/// # Errors
/// Returns all parse errors, one per line. If there are none, reports the first directive that
/// `serve` does not support.
pub fn read_conf(sentinel: bool, name: &str, text: &str) -> Result<ConfFile, String> {
    // The errors are the output of a simulated server, which is always in English.
    let read = crate::base::Lang::En.scope(|| {
        let read = if sentinel { parse_sentinel_conf(name, text) } else { parse_conf(name, text) };
        read.map_err(|errors| errors.iter().map(|e| e.to_string()).collect::<Vec<_>>().join("\n"))
    })?;
    check_program_sockets(&read.config)?;
    Ok(read)
}

/// Reads the ACL users in the configuration and in its `aclfile`. redis: acl.c
/// ACLLoadUsersAtStartup @7.0.15
fn read_users(conf: &Config, settings: &[Setting], version: Version) -> Result<Users, Error> {
    let all_channels = conf.grants_all_channels(version.release());
    let mut users = Users::default();
    for setting in settings.iter().filter(|setting| setting.name == "user") {
        users.load(&format!("user {}", setting.words.join(" ")), all_channels)?;
    }
    if let Some(name) = conf.value("aclfile").filter(|name| !name.is_empty()) {
        let file = Path::new(&conf.dir).join(name);
        let text = fs::read_to_string(&file)
            .map_err(|e| format!("Error loading ACLs, opening file '{}': {e}", file.display()))?;
        users.load(&text, all_channels).map_err(|why| {
            format!("Aborting Redis startup because of ACL errors: {}:{why}", file.display())
        })?;
    }
    Ok(users)
}
