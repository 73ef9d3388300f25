//! Groups and counts the lines that report trouble, so that none is passed over in silence.
//!
//! An outage explains only what the loss of a master causes by itself, such as refused connections.
//! A line that may be a cause, such as an error reply, is always reported.

use std::collections::{BTreeMap, BTreeSet};

use super::link::{is_sync_error, rejection_code};
use super::meanings::meaning;
use super::process::LoggedProcess;
use super::verdict::{LogVerdict, Quote};
use super::{LogPeriod, distance, elapsed};
use engine::base::Dur;
use engine::redis::registry::Registry;
use engine::trace::read::{Line, captures};
use engine::trace::sentinel::{Kind, SentinelNote};
use engine::trace::{CantFailover, Fact, HostId, LogLevel};
use support::Order as _;

/// Lines that look like trouble, although nothing is wrong.
const HARMLESS: [&str; 22] = [
    // Redis 8 closes this second connection after every full sync.
    "Connection with replica (rdbchannel)",
    "oO0OoO0OoO0Oo",
    "Redis version=",
    "Configuration loaded",
    "Server initialized",
    "Server started",
    "Done loading RDB",
    "Sentinel ID is",
    "Sentinel runid is",
    "Sentinel new configuration saved",
    "Setting secondary replication ID",
    "Master replication ID changed",
    "Diskless rdb transfer, done reading from pipe",
    "IP address for this node updated",
    "Address updated for node",
    "CONFIG REWRITE executed with success",
    "configEpoch updated after importing slot",
    "AOF write error looks solved",
    "Failover request received",
    "Received SIGTERM",
    "Received SIGINT",
    "systemd supervision",
];

/// Advice about the machine that servers give at every start.
const AT_START: [&str; 13] = [
    "<lua> Unable to determine",
    "WARNING: Redis does not require authentication",
    "WARNING supervised by",
    "WARNING Memory overcommit",
    "WARNING overcommit_memory",
    "WARNING: The TCP backlog",
    "WARNING you have Transparent Huge Pages",
    "WARNING Your system is configured to use the 'xen' clocksource",
    "WARNING: Changing databases number",
    "Warning: no config file specified",
    "You requested maxclients",
    "Server can't set maximum open files",
    "Current maximum open files",
];

/// Consequences of a lost connection.
const SYMPTOMS: [&str; 5] = [
    "Failed to read response from the server",
    "Connection with replica ~lost",
    "Disconnecting timedout replica",
    "Ignoring FAIL message from unknown node",
    "Discarding UPDATE message about myself",
];

/// Trouble that servers log as notices.
const NOTICES: [&str; 5] = [
    // These two only get here if their ids are cut off.
    "FAIL message received from",
    "Marking node ~ as failing",
    "Asynchronous AOF fsync is taking too long",
    "Unable to partial resync with replica",
    "Background ~ terminated ~ error",
];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LineClass {
    Trouble,
    /// Trouble that an outage at the same time explains.
    Symptom,
    /// A symptom that the timeline shows too.
    Event,
    Routine,
}

/// Lines of one kind.
#[derive(Clone, Debug)]
pub struct LogWarning {
    pub first: Quote,
    pub count: u64,
    /// The processes that logged them.
    pub hosts: BTreeSet<HostId>,
    /// Whether such lines are usual while servers start.
    pub is_routine: bool,
    /// Whether they are symptoms of an outage or a problem that the report describes.
    pub is_explained: bool,
    last: u64,
}

impl LogWarning {
    pub fn needs_attention(&self) -> bool {
        !self.is_routine && !self.is_explained
    }

    /// Returns whole sentences, if the kind of line is a known one.
    pub fn meaning(&self, names: &Registry) -> Option<String> {
        let mut logs = Vec::from_iter(self.hosts.iter().copied());
        logs.order_by_key(|&host| host != self.first.host);
        let logs = Vec::from_iter(logs.into_iter().map(|host| names.host_name(host)));
        meaning(&self.first.text, &logs, names)
    }
}

/// The lines of each kind, in bursts that are close in time.
#[derive(Default)]
pub(super) struct Warnings {
    bursts: BTreeMap<WarningKey, Vec<LogWarning>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct WarningKey {
    class: LineClass,
    /// See [`kind_of`].
    words: String,
}

impl Warnings {
    /// Adds a line if it reports trouble. `process` has not applied it yet.
    pub fn process_line(
        &mut self,
        host: HostId,
        line: &Line<'_>,
        fact: Option<&Fact>,
        process: Option<&LoggedProcess>,
    ) {
        /// Limits that keep the memory constant. Further lines are counted with earlier ones.
        const MAX_KINDS: usize = 500;
        const MAX_BURSTS: usize = 200;
        const PAUSE: Dur = Dur::secs(10);
        let Some(mut class) = classify(line, fact) else { return };
        // Replicas often start a moment before their masters.
        let started = process.and_then(|process| process.run.started);
        let is_early = started.is_some_and(|at| elapsed(at, line.clock) < Dur::secs(2));
        if is_early && class == LineClass::Symptom && is_sync_error(line.text) {
            class = LineClass::Routine;
        }
        // Valkey says why a cluster is down that is still being created.
        let is_new = started.is_some() && process.is_some_and(|it| it.reigns.is_empty());
        if is_new && matches!(fact, Some(Fact::DownBecause { .. })) {
            class = LineClass::Routine;
        }
        let mut key = WarningKey { class, words: kind_of(line.text) };
        if self.bursts.len() >= MAX_KINDS && !self.bursts.contains_key(&key) {
            // All further kinds share one entry.
            key.words.clear();
        }
        let bursts = self.bursts.entry(key).or_default();
        let is_near = |burst: &LogWarning| {
            burst.first.host == host && distance(burst.last, line.clock) <= PAUSE
        };
        let is_full = bursts.len() >= MAX_BURSTS;
        match bursts.last_mut().filter(|burst| is_full || is_near(burst)) {
            Some(burst) => {
                burst.count += 1;
                burst.last = line.clock;
                burst.hosts.insert(host);
            }
            None => bursts.push(LogWarning {
                first: Quote::new(host, line.clock, line.text),
                count: 1,
                hosts: BTreeSet::from([host]),
                is_routine: class == LineClass::Routine,
                is_explained: false,
                last: line.clock,
            }),
        }
    }

    /// Returns one entry for each kind, and another for its lines that the `outages` or the verdict
    /// explain. Trouble that no outage can explain comes first.
    pub fn by_kind(self, outages: &[LogPeriod], verdict: &LogVerdict) -> Vec<LogWarning> {
        let mut all = Vec::new();
        for (WarningKey { class, .. }, bursts) in self.bursts {
            let is_symptom = matches!(class, LineClass::Symptom | LineClass::Event);
            let (explained, others): (Vec<LogWarning>, Vec<LogWarning>) = bursts
                .into_iter()
                .partition(|burst| is_symptom && is_explained(burst, outages, verdict));
            all.extend(sum(others).map(|warning| (class, warning)));
            if class == LineClass::Symptom
                && let Some(warning) = sum(explained)
            {
                all.push((class, LogWarning { is_explained: true, ..warning }));
            }
        }
        all.order_by_key(|(class, w)| (w.is_routine, *class != LineClass::Trouble, w.first.clock));
        all.into_iter().map(|(_, warning)| warning).collect()
    }
}

/// Returns whether a burst begins during an outage, or comes with a line that the verdict quotes.
fn is_explained(burst: &LogWarning, outages: &[LogPeriod], verdict: &LogVerdict) -> bool {
    const MARGIN: Dur = Dur::secs(2);
    let period = LogPeriod { first: burst.first.clock, last: burst.last };
    outages.iter().any(|outage| outage.is_near(period.first, MARGIN))
        || verdict.problems.iter().any(|problem| period.is_near(problem.evidence.clock, MARGIN))
}

fn sum(mut bursts: Vec<LogWarning>) -> Option<LogWarning> {
    bursts.order_by_key(|burst| burst.first.clock);
    let mut bursts = bursts.into_iter();
    let mut sum = bursts.next()?;
    for burst in bursts {
        sum.count += burst.count;
        sum.hosts.extend(burst.hosts);
    }
    Some(sum)
}

fn classify(line: &Line<'_>, fact: Option<&Fact>) -> Option<LineClass> {
    if !line.is_notice() {
        // Servers log this only at level `debug`.
        let has_no_socket = line.text.starts_with("Unable to connect to Cluster Node");
        return has_no_socket.then_some(LineClass::Trouble);
    }
    if names_wrong_address(line.text) {
        return Some(LineClass::Trouble);
    }
    if let Some(fact) = fact {
        return classify_fact(fact);
    }
    let is_in = |phrases: &[&str]| phrases.iter().any(|p| captures(p, line.text).is_some());
    if is_in(&HARMLESS) {
        None
    } else if is_in(&NOTICES) || rejection_code(line.text).is_some() {
        Some(LineClass::Trouble)
    } else if is_in(&SYMPTOMS) || is_sync_error(line.text) {
        Some(LineClass::Symptom)
    } else if line.level != LogLevel::Warning {
        None
    } else if is_in(&AT_START) {
        Some(LineClass::Routine)
    } else {
        Some(LineClass::Trouble)
    }
}

/// Returns whether an everyday line has an address that can hardly be meant.
fn names_wrong_address(text: &str) -> bool {
    if let Some(order) = captures("REPLICAOF ~ enabled (user request", text) {
        return text.contains(&format!(" laddr={} ", order.words[0]));
    }
    captures("Address updated for node ~now 127.", text).is_some()
}

fn classify_fact(fact: &Fact) -> Option<LineClass> {
    match fact {
        Fact::Exited { .. }
        | Fact::MigratingTo { .. }
        | Fact::FailoverAborted { .. }
        | Fact::FailoverForced { .. }
        | Fact::SentinelNote(
            SentinelNote::SaveFailed | SentinelNote::Crash | SentinelNote::Unresolved { .. },
        ) => Some(LineClass::Trouble),
        Fact::CantFailover { why: CantFailover::WaitingDelay } => None,
        Fact::ShutdownRequested
        | Fact::FailQuorum { .. }
        | Fact::FailMessage { .. }
        | Fact::StateChanged { ok: false }
        | Fact::DownBecause { .. }
        | Fact::VoteDenied { .. }
        | Fact::CantFailover { .. }
        | Fact::ManualTimedOut
        | Fact::MasterLinkLost
        | Fact::MasterTimedOut => Some(LineClass::Event),
        Fact::Sentinel(event) => match event.event {
            Kind::ScriptFailed
            | Kind::ScriptTimedOut
            | Kind::InvalidAddress
            | Kind::Reset
            | Kind::Tilt
            | Kind::EndForTimeout
            | Kind::ReconfTimeout => Some(LineClass::Trouble),
            Kind::Sdown
            | Kind::Odown
            | Kind::Reboot
            | Kind::FixSlaveConfig
            | Kind::AbortNotElected
            | Kind::AbortNoGoodSlave
            | Kind::AbortSlaveTimeout
            | Kind::AbortMasterTimeout => Some(LineClass::Event),
            _ => None,
        },
        _ => None,
    }
}

/// Returns the first words of a line, without those that contain numbers, ids or addresses.
fn kind_of(text: &str) -> String {
    const WORDS: usize = 14;
    let words = text.split(' ').filter(|word| !word.contains(|c: char| c.is_ascii_digit()));
    words.take(WORDS).collect::<Vec<_>>().join(" ")
}
