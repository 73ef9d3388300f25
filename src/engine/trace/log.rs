//! A process's log file as Redis writes it: `pid:R dd Mon yyyy HH:MM:SS.mmm L text`.
//!
//! [`Logger`] walks a trace and tracks the context for each line, such as the process id and the
//! role. Messages that differ from those in 7.0.15 are in `wording`.
//!
//! redis: serverLogRaw @7.0.15
//! deviates: memory figures and the amount of data that a child wrote are not simulated, so lines
//! that only report those are missing; the time zone is UTC.

use std::{collections::BTreeMap, fmt, sync::Arc};

use super::LogLevel::{Debug, Notice, Warning};
use super::calendar::CalendarDate;
use super::text::{Names, log_line, packet_kind};
use super::wording::{Votes, Writer};
use super::{Event, Fact, HostId, Job, LogLevel, NodeId};
use crate::base::{Hex, Release};

const SECONDS_PER_DAY: u64 = 86_400;
/// The number of process ids that a server's children take in turn.
const CHILD_PIDS: u32 = 50;

// The letters of `LogLine::role`.
pub(crate) const MASTER_ROLE: char = 'M';
const REPLICA_ROLE: char = 'S';
pub(crate) const SENTINEL_ROLE: char = 'X';
pub(crate) const CHILD_ROLE: char = 'C';

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLine {
    pub pid: u32,
    /// `M` for a master, `S` for a replica, `X` for a sentinel, `C` for a child or a server that is
    /// starting.
    pub role: char,
    /// The host's clock in microseconds since the Unix epoch, printed as UTC.
    pub clock: u64,
    pub level: LogLevel,
    pub text: String,
}

impl fmt::Display for LogLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pid = self.pid;
        let role = self.role;
        let mark = self.level.mark();
        write!(f, "{pid}:{role} {} {mark} {}", Date(self.clock), self.text)
    }
}

/// Microseconds since the epoch, displayed as in a Redis log: `02 Jan 2006 15:04:05.678`, in UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Date(pub u64);

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = self.0 / 1000 % 1000;
        let secs = self.0 / 1_000_000;
        let CalendarDate { year, month, day, .. } = CalendarDate::of(secs / SECONDS_PER_DAY);
        write!(f, "{day:02} {month} {year} {}.{ms:03}", time_of_day(secs))
    }
}

/// Formats Unix seconds like C's `ctime`, in UTC and without the newline:
/// `Mon Nov 23 09:49:26 2026`.
pub fn ctime(secs: u64) -> String {
    let CalendarDate { year, month, day, weekday } = CalendarDate::of(secs / SECONDS_PER_DAY);
    format!("{weekday} {month} {day:>2} {} {year}", time_of_day(secs))
}

/// Formats Unix seconds as `HH:MM:SS`.
fn time_of_day(secs: u64) -> String {
    format!("{:02}:{:02}:{:02}", secs / 3600 % 24, secs / 60 % 60, secs % 60)
}

/// How far a process has got through its start-up log lines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
enum Startup {
    #[default]
    Launched,
    ClockLogged,
    ModeLogged,
}

/// The per-process state needed to format log lines.
#[derive(Clone, Debug, Default)]
struct LoggingProcess {
    pid: u32,
    is_replica: bool,
    stage: Startup,
    is_cluster: bool,
    is_sentinel: bool,
    children: u32,
    saves_to_sockets: bool,
    release: Release,
    port: Option<u16>,
    /// Votes received in the current election.
    votes: u32,
    /// The keys that were left out of the dump at startup.
    expired_keys: u64,
    /// The names that nodes have announced for logs.
    node_names: BTreeMap<NodeId, Arc<str>>,
}

impl LoggingProcess {
    /// Returns the letter of [`LogLine::role`].
    fn role(&self) -> char {
        if self.is_sentinel { SENTINEL_ROLE } else { self.server_role() }
    }

    fn server_role(&self) -> char {
        if self.is_replica { REPLICA_ROLE } else { MASTER_ROLE }
    }

    fn line(&self, event: &Event, level: LogLevel, text: String) -> LogLine {
        LogLine { pid: self.pid, role: self.role(), clock: event.clock, level, text }
    }

    fn fork_line(&self, event: &Event, job: Job) -> LogLine {
        // Process ids are synthetic. A child's pid falls between its parent's and the next host's.
        let child = self.pid + CHILD_PIDS + self.children % CHILD_PIDS;
        let what = match job {
            Job::Sockets => "Background RDB transfer",
            Job::Disk => "Background saving",
            Job::Aof => "Background append only file rewriting",
            Job::Slots => "Background slot migration",
        };
        self.line(event, Notice, format!("{what} started by pid {child}"))
    }

    /// Returns the lines that a process logs before it has a role, starting with `first`.
    fn banner(&self, event: &Event, first: LogLine) -> [LogLine; 3] {
        let version = format!(
            "Redis version={}, bits=64, commit=00000000, modified=0, pid={}, just started",
            self.release.version_text(),
            self.pid
        );
        let lines = [
            first,
            self.line(event, Warning, version),
            self.line(event, Warning, "Configuration loaded".into()),
        ];
        lines.map(|line| LogLine { role: CHILD_ROLE, ..line })
    }

    /// Appends the start-up lines that are due before `event`. `rest` is the trace from `event` on.
    fn add_startup_lines(&mut self, event: &Event, rest: &[Event], out: &mut Vec<LogLine>) {
        if self.stage == Startup::Launched {
            self.stage = Startup::ClockLogged;
            out.push(self.line(event, Notice, "monotonic clock: POSIX clock_gettime".into()));
        }
        if self.stage == Startup::ClockLogged
            && matches!(event.fact, Fact::Ready { .. } | Fact::Loaded { .. })
        {
            self.stage = Startup::ModeLogged;
            let mode = if self.is_cluster { "cluster" } else { "standalone" };
            let mut own_events = rest.iter().filter(|later| later.host == event.host);
            let port = own_events.find_map(|later| match later.fact {
                Fact::Ready { port } => Some(port),
                _ => None,
            });
            if let Some(port) = port {
                out.push(self.line(event, Notice, format!("Running mode={mode}, port={port}.")));
            }
            out.push(self.line(event, Warning, "Server initialized".into()));
        }
    }

    /// Appends the lines that come before the main line of the event.
    fn add_lines_before(&self, event: &Event, out: &mut Vec<LogLine>) {
        match &event.fact {
            Fact::Loaded { keys, .. } => {
                out.push(self.loading_line(event));
                let counts = format!("keys loaded: {keys}, keys expired: {}", self.expired_keys);
                out.push(self.line(event, Notice, format!("Done loading RDB, {counts}.")));
            }
            Fact::ReplicaSynced { addr } if self.saves_to_sockets => {
                let next = "Waiting for REPLCONF ACK from slave to enable streaming";
                let text =
                    format!("Streamed RDB transfer with replica {addr} succeeded (socket). {next}");
                out.push(self.line(event, Notice, text));
            }
            _ => {}
        }
    }

    /// Appends the lines that come after the main line of the event.
    fn add_lines_after(&self, event: &Event, names: &impl Names, out: &mut Vec<LogLine>) {
        match &event.fact {
            Fact::PartialResync { new_replid } => {
                if let Some(new) = new_replid {
                    let text = format!("Master replication ID changed to {}", Hex(new));
                    out.push(self.line(event, Warning, text));
                }
                let text = "MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.";
                out.push(self.line(event, Notice, text.into()));
            }
            Fact::SyncLoading => out.push(self.loading_line(event)),
            Fact::PacketReceived { from, kind, .. } => {
                if let kind @ ("ping" | "pong" | "meet") = packet_kind(*kind) {
                    let text = format!("{kind} packet received: {}", names.node_hex(*from));
                    out.push(self.line(event, Debug, text));
                }
            }
            _ => {}
        }
    }

    fn loading_line(&self, event: &Event) -> LogLine {
        let version = self.release.version_text();
        self.line(event, Notice, format!("Loading RDB produced by version {version}"))
    }
}

/// Turns the events of a trace into log lines. The events must be passed in order.
#[derive(Clone, Debug, Default)]
pub struct Logger {
    processes: BTreeMap<HostId, LoggingProcess>,
    /// Votes needed for a majority, or `None` until an event reveals the number.
    votes_needed: Option<u32>,
}

/// Returns all log lines of a run, each paired with the event that produced it.
pub fn all<'a>(
    events: &'a [Event],
    names: &impl Names,
) -> impl Iterator<Item = (&'a Event, LogLine)> {
    let mut logger = Logger::default();
    events.iter().enumerate().flat_map(move |(i, event)| {
        let mut lines = Vec::new();
        logger.lines(events, i, names, &mut lines);
        lines.into_iter().map(move |line| (event, line))
    })
}

impl Logger {
    /// Appends the lines that event `i` produces in the log of its host.
    pub fn lines(
        &mut self,
        events: &[Event],
        i: usize,
        names: &impl Names,
        out: &mut Vec<LogLine>,
    ) {
        let event = &events[i];
        let begin = out.len();
        self.lines_of_7_0(events, i, names, out);
        let Some(process) = self.processes.get(&event.host) else { return };
        if process.release == Release::default() || matches!(event.fact, Fact::Sentinel(_)) {
            return;
        }
        let port_of = |node| self.processes.get(&names.owner(node)?)?.port;
        let writer = Writer {
            release: process.release,
            is_master: !process.is_replica,
            names,
            port_of: &port_of,
            node_names: &process.node_names,
        };
        let mut new = out.split_off(begin);
        new.retain_mut(|line| writer.reword(&event.fact, line));
        out.append(&mut new);
        let votes = self.votes_needed.map(|needed| Votes { received: process.votes, needed });
        if let Some(text) = writer.extra_line(&event.fact, votes) {
            out.push(LogLine { role: process.server_role(), ..process.line(event, Notice, text) });
        }
    }

    fn lines_of_7_0(
        &mut self,
        events: &[Event],
        i: usize,
        names: &impl Names,
        out: &mut Vec<LogLine>,
    ) {
        let event = &events[i];
        let process = self.track(event, names);
        if let Fact::ChildForked { job } = event.fact {
            out.push(process.fork_line(event, job));
        }
        let Some((level, text)) = log_line(&event.fact, names) else { return };
        let main = process.line(event, level, text);
        if let Fact::Started { .. } = event.fact {
            out.extend(process.banner(event, main));
            return;
        }
        process.add_startup_lines(event, &events[i..], out);
        process.add_lines_before(event, out);
        out.push(main);
        process.add_lines_after(event, names, out);
    }

    /// Updates the state of the process that the event is about, and returns that process.
    fn track(&mut self, event: &Event, names: &impl Names) -> &mut LoggingProcess {
        let process = self.processes.entry(event.host).or_default();
        match event.fact {
            Fact::Started { pid, .. } => {
                *process = LoggingProcess {
                    pid,
                    release: names.release(event.host, pid),
                    ..LoggingProcess::default()
                };
            }
            Fact::Ready { port } => process.port = Some(port),
            Fact::ExpiredInDump { keys } => process.expired_keys = keys,
            Fact::NodeNamed { node, ref nodename } => {
                process.node_names.insert(node, nodename.clone());
            }
            Fact::ElectionStarted { .. } => process.votes = 0,
            Fact::VoteReceived { votes, needed, .. } => {
                process.votes = votes;
                self.votes_needed = Some(needed);
            }
            Fact::FailQuorum { needed, .. } if needed > 0 => self.votes_needed = Some(needed),
            // Redis derives the role letter in its log from `masterhost`, which changes before
            // these lines are logged.
            Fact::CachedMasterMade | Fact::ConnectingToMaster { .. } => process.is_replica = true,
            Fact::Promoted { .. } | Fact::SecondaryReplid { .. } => process.is_replica = false,
            Fact::NodeConfigNew { .. } | Fact::NodeConfigLoaded { .. } => process.is_cluster = true,
            Fact::SentinelNote(_) => process.is_sentinel = true,
            Fact::BgsaveStarted { sockets } => process.saves_to_sockets = sockets,
            Fact::ChildForked { .. } => process.children += 1,
            _ => {}
        }
        process
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_those_of_the_calendar() {
        assert_eq!(ctime(1_795_427_366), "Mon Nov 23 09:49:26 2026");
        assert_eq!(ctime(951_782_400), "Tue Feb 29 00:00:00 2000");
        assert_eq!(ctime(0), "Thu Jan  1 00:00:00 1970");
        for (us, text) in [
            (0, "01 Jan 1970 00:00:00.000"),
            (951_782_399_999_999, "28 Feb 2000 23:59:59.999"),
            (951_782_400_000_000, "29 Feb 2000 00:00:00.000"),
            (1_795_427_313_119_000, "23 Nov 2026 09:48:33.119"),
            (4_107_542_400_000_000, "01 Mar 2100 00:00:00.000"),
        ] {
            assert_eq!(Date(us).to_string(), text);
        }
    }
}
