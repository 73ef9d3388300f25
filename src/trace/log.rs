//! A process's log file as Redis writes it: `pid:R dd Mon yyyy HH:MM:SS.mmm L text`.
//!
//! [`Logger`] walks a trace and tracks the context for each line, such as the process id and the
//! role. Messages that differ from those in 7.0.15 are in `wording`.
//!
//! redis: serverLogRaw @7.0.15
//! deviates: memory figures and the amount of data that a child wrote are not modelled, so lines
//! that only report those are missing; the time zone is UTC.

use std::{collections::BTreeMap, fmt, sync::Arc};

use crate::base::{Hex, Release};

use super::calendar::CalendarDate;
use super::text::{Names, log_line, packet_kind};
use super::{Event, Fact, HostId, Job, LogLevel, NodeId, wording::Writer};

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
        let CalendarDate { year, month, day, .. } = CalendarDate::of(secs / 86_400);
        let of_day = secs % 86_400;
        write!(
            f,
            "{day:02} {month} {year} {:02}:{:02}:{:02}.{ms:03}",
            of_day / 3600,
            of_day / 60 % 60,
            of_day % 60
        )
    }
}

/// Formats Unix seconds like C's `ctime`, in UTC and without the newline:
/// `Mon Nov 23 09:49:26 2026`.
pub fn ctime(secs: u64) -> String {
    let CalendarDate { year, month, day, weekday } = CalendarDate::of(secs / 86_400);
    let of_day = secs % 86_400;
    format!(
        "{weekday} {month} {day:>2} {:02}:{:02}:{:02} {year}",
        of_day / 3600,
        of_day / 60 % 60,
        of_day % 60
    )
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

/// Turns the events of a trace into log lines. The events must be passed in order.
#[derive(Clone, Debug, Default)]
pub struct Logger {
    processes: BTreeMap<HostId, LoggingProcess>,
    /// Votes needed for a majority, or `None` until an event reveals the number.
    votes_needed: Option<u32>,
}

/// Returns all log lines of a run, each paired with the event that produced it.
pub(crate) fn all<'a>(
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
        let e = &events[i];
        let begin = out.len();
        self.lines_of_7_0(events, i, names, out);
        let Some(process) =
            self.processes.get(&e.host).filter(|process| process.release != Release::default())
        else {
            return;
        };
        if matches!(e.fact, Fact::Sentinel(_)) {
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
        new.retain_mut(|line| writer.reword(&e.fact, line));
        out.append(&mut new);
        if let Some(text) =
            writer.extra_line(&e.fact, self.votes_needed.map(|needed| (process.votes, needed)))
        {
            let role = if process.is_replica { 'S' } else { 'M' };
            out.push(LogLine {
                pid: process.pid,
                role,
                clock: e.clock,
                level: LogLevel::Notice,
                text,
            });
        }
    }

    fn lines_of_7_0(
        &mut self,
        events: &[Event],
        i: usize,
        names: &impl Names,
        out: &mut Vec<LogLine>,
    ) {
        use LogLevel::{Debug, Notice, Warning};
        let e = &events[i];
        let process = self.processes.entry(e.host).or_default();
        match e.fact {
            Fact::Started { pid, .. } => {
                *process = LoggingProcess {
                    pid,
                    release: names.release(e.host, pid),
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
        let pid = process.pid;
        let version = process.release.version_text();
        let role = if process.is_sentinel {
            'X'
        } else if process.is_replica {
            'S'
        } else {
            'M'
        };
        let mut put = |role: char, level: LogLevel, text: String| {
            out.push(LogLine { pid, role, clock: e.clock, level, text });
        };
        if let Fact::ChildForked { job } = e.fact {
            // Process ids are synthetic. A child's pid falls between its parent's and the next
            // host's.
            let child = pid + 50 + process.children % 50;
            let what = match job {
                Job::Sockets => "Background RDB transfer",
                Job::Disk => "Background saving",
                Job::Aof => "Background append only file rewriting",
                Job::Slots => "Background slot migration",
            };
            put(role, Notice, format!("{what} started by pid {child}"));
        }
        let Some((level, text)) = log_line(&e.fact, names) else { return };
        if let Fact::Started { .. } = e.fact {
            put('C', level, text);
            let version = format!(
                "Redis version={version}, bits=64, commit=00000000, modified=0, pid={pid}, just \
                 started"
            );
            put('C', Warning, version);
            put('C', Warning, "Configuration loaded".into());
            return;
        }
        if process.stage == Startup::Launched {
            process.stage = Startup::ClockLogged;
            put(role, Notice, "monotonic clock: POSIX clock_gettime".into());
        }
        if process.stage == Startup::ClockLogged
            && matches!(e.fact, Fact::Ready { .. } | Fact::Loaded { .. })
        {
            process.stage = Startup::ModeLogged;
            let mode = if process.is_cluster { "cluster" } else { "standalone" };
            let port = events[i..].iter().filter(|l| l.host == e.host).find_map(|l| match l.fact {
                Fact::Ready { port } => Some(port),
                _ => None,
            });
            if let Some(port) = port {
                put(role, Notice, format!("Running mode={mode}, port={port}."));
            }
            put(role, Warning, "Server initialized".into());
        }
        // Log lines that come before the main line of the fact.
        match &e.fact {
            Fact::Loaded { keys, .. } => {
                put(role, Notice, format!("Loading RDB produced by version {version}"));
                let counts = format!("keys loaded: {keys}, keys expired: {}", process.expired_keys);
                put(role, Notice, format!("Done loading RDB, {counts}."));
            }
            Fact::ReplicaSynced { addr } if process.saves_to_sockets => {
                let next = "Waiting for REPLCONF ACK from slave to enable streaming";
                let text =
                    format!("Streamed RDB transfer with replica {addr} succeeded (socket). {next}");
                put(role, Notice, text);
            }
            _ => {}
        }
        put(role, level, text);
        // Log lines that come after the main line of the fact.
        match &e.fact {
            Fact::PartialResync { new_replid } => {
                if let Some(new) = new_replid {
                    put(role, Warning, format!("Master replication ID changed to {}", Hex(new)));
                }
                let text = "MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.";
                put(role, Notice, text.into());
            }
            Fact::SyncLoading => {
                put(role, Notice, format!("Loading RDB produced by version {version}"))
            }
            Fact::PacketReceived { from, kind, .. } if *kind <= 2 => {
                let text =
                    format!("{} packet received: {}", packet_kind(*kind), names.node_hex(*from));
                put(role, Debug, text);
            }
            _ => {}
        }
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
