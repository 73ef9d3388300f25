//! MONITOR, SLOWLOG and LATENCY.

use std::collections::{BTreeMap, VecDeque};

use super::super::command::{CommandFlags, flags, full_name};
use super::{
    Bytes, Caller, Command, ConnId, Cx, NoReply, Reply, Server, Spec, Value, arg_text, help_sub,
    integer, refuse, sub, subcommand_syntax_error,
};
use crate::params::directive;
use crate::redis::{Effect, Message};
use crate::resp::quote;

/// The subcommands, in the order of SLOWLOG HELP. redis: slowlogCommand @7.0.15
#[rustfmt::skip]
pub const SLOWLOG: &[Spec] = &[
    sub("get", -2, flags!(ADMIN | ANYTIME), slowlog_get, "GET [<count>]",
        "Return top <count> entries from the slowlog (default: 10, -1 mean all).\n\
         Entries are made of:\n\
         id, timestamp, time in microseconds, arguments array, client IP and port,\nclient name",
        "server 2.2.12 O(N) >all_nodes ~output | [count#]"),
    sub("len", 2, flags!(ADMIN | ANYTIME),
        |server, _, _, _| Ok(Value::Int(server.sessions.slow_log.entries.len() as i64)), "LEN",
        "Return the length of the slowlog.",
        "server 2.2.12 O(1) >all_nodes <agg_sum ~output"),
    sub("reset", 2, flags!(ADMIN | ANYTIME), |server, _, _, _| {
            server.sessions.slow_log.entries.clear();
            Ok(Value::ok())
        }, "RESET",
        "Reset the slowlog.",
        "server 2.2.12 O(N) >all_nodes <all_succeeded"),
    help_sub(flags!(ANYTIME), "server 6.2.0 O(1)"),
];

/// The subcommands, in the order of LATENCY HELP. DOCTOR and GRAPH are not supported.
///
/// redis: latencyCommand @7.0.15
#[rustfmt::skip]
pub const LATENCY: &[Spec] = &[
    sub("history", 3, flags!(ADMIN | ANYTIME | NOSCRIPT), latency_history, "HISTORY <event>",
        "Return time-latency samples for the <event> class.",
        "server 2.8.13 O(1) ~output >all_nodes <special | event"),
    sub("latest", 2, flags!(ADMIN | ANYTIME | NOSCRIPT), latency_latest, "LATEST",
        "Return the latest latency samples for all events.",
        "server 2.8.13 O(1) ~output >all_nodes <special"),
    sub("reset", -2, flags!(ADMIN | ANYTIME | NOSCRIPT), latency_reset, "RESET [<event> ...]",
        "Reset latency data of one or more <event> classes.\n(default: reset all data for all event classes)",
        "server 2.8.13 O(1) >all_nodes <all_succeeded | [event...]"),
    sub("histogram", -2, flags!(ADMIN | ANYTIME | NOSCRIPT), latency_histogram,
        "HISTOGRAM [COMMAND ...]",
        "Return a cumulative distribution of latencies in the format of a histogram for the specified command names.\n\
         If no commands are specified then all histograms are replied.",
        "server 7.0.0 O(N) ~output >all_nodes <special | [command...]"),
    help_sub(flags!(ANYTIME), "server 2.8.13 O(1)"),
];

/// redis: server.h slowlog @7.0.15
#[derive(Clone, Debug, Default)]
pub struct SlowLog {
    /// The logged commands, newest first.
    entries: VecDeque<SlowLogEntry>,
    next_id: i64,
}

/// redis: slowlogEntry @7.0.15
#[derive(Clone, Debug)]
struct SlowLogEntry {
    id: i64,
    unix: u64,
    us: u64,
    words: Vec<Bytes>,
    peer: String,
    name: String,
}

/// Latency samples, keyed by event name. redis: latency.h latencyTimeSeries @7.0.15
pub type Latency = BTreeMap<&'static str, Samples>;

/// The latencies of one kind of event.
#[derive(Clone, Debug, Default)]
pub struct Samples {
    /// The oldest first.
    recent: VecDeque<Sample>,
    all_time_max_ms: u64,
}

/// The worst latency within one second.
#[derive(Clone, Copy, Debug, Default)]
struct Sample {
    unix: u64,
    ms: u64,
}

impl Samples {
    fn add(&mut self, sample: Sample) {
        self.all_time_max_ms = self.all_time_max_ms.max(sample.ms);
        match self.recent.back_mut() {
            Some(last) if last.unix == sample.unix => last.ms = last.ms.max(sample.ms),
            _ => self.recent.push_back(sample),
        }
        if self.recent.len() > MAX_SAMPLES {
            self.recent.pop_front();
        }
    }
}

/// redis: latency.h LATENCY_TS_LEN @7.0.15
const MAX_SAMPLES: usize = 160;
/// redis: slowlog.h SLOWLOG_ENTRY_MAX_ARGC, SLOWLOG_ENTRY_MAX_STRING @7.0.15
const MAX_ARGS: usize = 32;
const MAX_ARG_LEN: usize = 128;
/// An upper bound on the duration of ordinary commands, in µs. They are logged as slow only if the
/// threshold is below this.
const MAX_ORDINARY_US: i64 = 1000;

impl Server {
    /// Returns whether executed commands must be passed to [`Server::observe`].
    pub(crate) fn is_observed(&self) -> bool {
        !self.sessions.monitors.is_empty()
            || !self.sessions.tracking.is_idle()
            || (0..MAX_ORDINARY_US).contains(&self.conf.slowlog_log_slower_than)
    }

    /// Feeds an executed command to the slow log, latency monitor, MONITOR and client tracking.
    /// `effects` is the number of effects in `cx.out` before the command ran.
    ///
    /// redis: server.c call, slowlogPushCurrentCommand; replication.c
    /// replicationFeedMonitors @7.0.15
    pub(crate) fn observe(
        &mut self,
        cx: &mut Cx<'_>,
        caller: Caller,
        spec: &'static Spec,
        args: &Command,
        effects: usize,
    ) {
        let blocked_us = |effect: &Effect| if let Effect::Busy(time) = effect { time.0 } else { 0 };
        let us = self.command_cpu_ns(cx.machine, Some(spec)) / 1000
            + cx.out.iter().skip(effects).map(blocked_us).sum::<u64>();
        let unix = cx.now.unix();
        let ms = us / 1000;
        let threshold = self.conf.latency_monitor_threshold;
        if threshold > 0 && ms >= threshold {
            let event = if spec.has_any(CommandFlags::FAST) { "fast-command" } else { "command" };
            self.sessions.latency.entry(event).or_default().add(Sample { unix, ms });
        }
        let limit = self.conf.slowlog_log_slower_than;
        if limit >= 0 && us as i64 >= limit && !spec.has_any(CommandFlags::SKIP_SLOWLOG) {
            self.log_slow(caller, args, unix, us);
        }
        if !self.sessions.monitors.is_empty()
            && !self.loading
            && !spec.has_any(CommandFlags::ADMIN | CommandFlags::SKIP_MONITOR)
        {
            self.feed_monitors(cx, caller.conn, args);
        }
        self.sessions.tracking.record_reads(caller.conn, spec, args);
    }

    /// redis: slowlogPushEntryIfNeeded, slowlogCreateEntry @7.0.15
    fn log_slow(&mut self, caller: Caller, args: &Command, unix: u64, us: u64) {
        let mut words: Vec<Bytes> = redacted_args(args).into_iter().take(MAX_ARGS).collect();
        for word in &mut words {
            if word.len() > MAX_ARG_LEN {
                let more = format!("... ({} more bytes)", word.len() - MAX_ARG_LEN);
                *word = Bytes::from([&word[..MAX_ARG_LEN], more.as_bytes()].concat());
            }
        }
        if args.len() > MAX_ARGS {
            words[MAX_ARGS - 1] =
                format!("... ({} more arguments)", args.len() - MAX_ARGS + 1).into();
        }
        let client = self.client(caller.conn);
        let peer = self.peer_of(caller.conn);
        let name = client.map_or(String::new(), |c| c.name.clone());
        let log = &mut self.sessions.slow_log;
        log.entries.push_front(SlowLogEntry { id: log.next_id, unix, us, words, peer, name });
        log.next_id += 1;
        log.entries.truncate(self.conf.slowlog_max_len.min(1 << 20) as usize);
    }

    /// The address of a client, or of the master for commands from the replication stream.
    fn peer_of(&self, conn: ConnId) -> String {
        let client = self.client(conn).map(|c| c.peer);
        client.or(self.repl.masterhost).map_or(String::new(), |addr| addr.bracketed())
    }

    pub(crate) fn feed_monitors(&mut self, cx: &mut Cx<'_>, by: ConnId, args: &Command) {
        let words: Vec<String> = redacted_args(args).iter().map(|w| quote(w)).collect();
        let seconds = cx.now.0 / 1_000_000;
        let us = cx.now.0 % 1_000_000;
        let peer = if self.scripts.running { "lua".to_string() } else { self.peer_of(by) };
        let line =
            format!("{seconds}.{us:06} [{} {peer}] {}", self.db.selected_number(), words.join(" "));
        for &conn in &self.sessions.monitors {
            let line = Value::status(line.clone());
            if conn == by {
                self.sessions.after_reply.push(line);
            } else {
                cx.send(conn, Message::Reply(line));
            }
        }
    }
}

/// Returns the arguments of a command, with passwords redacted.
///
/// redis: redactClientCommandArgument in authCommand, helloCommand, migrateCommand, aclCommand,
/// configSetCommand @7.0.15
pub(in crate::redis::server) fn redacted_args(args: &Command) -> Vec<Bytes> {
    let mut words = args.to_vec();
    for (at, word) in words.iter_mut().enumerate() {
        if is_secret(&args[..at]) {
            *word = b"(redacted)".into();
        }
    }
    words
}

/// Returns whether the argument after these words of a request must not be shown.
fn is_secret(before: &[Bytes]) -> bool {
    let (Some(command), Some(previous)) = (before.first(), before.last()) else { return false };
    let is = |word: &Bytes, name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    let follows_pair = |option| matches!(before, [.., word, _user] if is(word, option));
    if is(command, "hello") {
        is(previous, "auth") || follows_pair("auth")
    } else if is(command, "migrate") {
        is(previous, "auth") || is(previous, "auth2") || follows_pair("auth2")
    } else if is(command, "acl") {
        before.get(1).is_some_and(|subcommand| is(subcommand, "setuser"))
    } else if is(command, "config") {
        directive(&arg_text(previous)).is_some_and(|directive| directive.is_sensitive())
    } else {
        is(command, "auth")
    }
}

/// redis: monitorCommand @7.0.15
pub fn monitor(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    if server.sessions.monitors.contains(&caller.conn) {
        return Err(NoReply);
    }
    server.sessions.monitors.push(caller.conn);
    Ok(Value::ok())
}

/// SLOWLOG GET [count]. redis: slowlogCommand @7.0.15
fn slowlog_get(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let count = match args.get(2).map(|w| integer(w)) {
        _ if args.len() > 3 => return subcommand_syntax_error(args),
        None => 10,
        Some(Some(-1)) => usize::MAX,
        Some(Some(n @ 0..)) => n as usize,
        Some(_) => return refuse("count should be greater than or equal to -1"),
    };
    let row = |entry: &SlowLogEntry| {
        Value::Array(vec![
            Value::Int(entry.id),
            Value::Int(entry.unix as i64),
            Value::Int(entry.us as i64),
            Value::bulks(&entry.words),
            Value::bulk(&entry.peer),
            Value::bulk(&entry.name),
        ])
    };
    Ok(Value::Array(server.sessions.slow_log.entries.iter().take(count).map(row).collect()))
}

fn latency_history(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let found = server.sessions.latency.iter().find(|(event, _)| args[2] == event.as_bytes());
    let samples = found.into_iter().flat_map(|(_, samples)| &samples.recent);
    let rows = samples.map(|&Sample { unix, ms }| {
        Value::Array(vec![Value::Int(unix as i64), Value::Int(ms as i64)])
    });
    Ok(Value::Array(rows.collect()))
}

/// redis: latencyCommandReplyWithLatestEvents @7.0.15
fn latency_latest(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let mut rows = Vec::new();
    for (event, samples) in &server.sessions.latency {
        let latest = samples.recent.back().copied().unwrap_or_default();
        rows.push(Value::Array(vec![
            Value::bulk(event),
            Value::Int(latest.unix as i64),
            Value::Int(latest.ms as i64),
            Value::Int(samples.all_time_max_ms as i64),
        ]));
    }
    Ok(Value::Array(rows))
}

/// LATENCY RESET [event...]. Returns the number of events that were reset.
fn latency_reset(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let before = server.sessions.latency.len();
    let named = |event: &str| args.len() == 2 || args[2..].iter().any(|w| *w == event.as_bytes());
    server.sessions.latency.retain(|event, _| !named(event));
    Ok(Value::Int((before - server.sessions.latency.len()) as i64))
}

/// LATENCY HISTOGRAM [command...]
///
/// redis: fillCommandCDF, latencyAllCommandsFillCDF, latencySpecificCommandsFillCDF @7.0.15
/// deviates: every call to a command is reported with that command's typical duration.
fn latency_histogram(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let called = server.stats.by_command().iter().filter(|(_, calls)| calls.executed > 0);
    let mut all = Vec::new();
    for (spec, calls) in called {
        let name = full_name(spec);
        let count = Value::Int(calls.executed as i64);
        let is_meant = |word: &Bytes| {
            let word = arg_text(word).to_ascii_lowercase();
            name == word || name.split('|').next() == Some(&*word)
        };
        if args.len() > 2 && !args[2..].iter().any(is_meant) {
            continue;
        }
        // Bucket sizes double each time, and each bucket is labelled with its upper bound.
        let ns = server.command_cpu_ns(cx.machine, Some(spec)).next_power_of_two().max(1024);
        let bucket = Value::Int(((ns + ns / 128 - 1) / 1000) as i64);
        let times = Value::Map(vec![(bucket, count.clone())]);
        all.push((Value::bulk(name), Value::fields([("calls", count), ("histogram_usec", times)])));
    }
    Ok(Value::Map(all))
}
