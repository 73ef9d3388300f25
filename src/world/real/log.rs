//! The log of a real process becomes the events of the trace.

use super::{RealHost, files};
use crate::base::{Dur, Id as _, SimTime};
use crate::real_server::{End, wire::Note};
use crate::redis::bus::Bus;
use crate::redis::registry::{NodeName, Registry};
use crate::trace::{
    Fact, FactId, FailoverKind, HostId, LogLevel, NodeId,
    read::{self, Line},
};
use crate::trace::{sentinel::Detail, thought::SentinelThought};
use crate::world::{World, host::Program};

#[derive(Clone, Debug)]
pub(super) struct LogReader {
    bytes_read: u64,
    /// The latest step towards a failover, which causes the next one.
    last_step: FactId,
    /// The failover that the node is attempting.
    kind: FailoverKind,
    pub election_epoch: u64,
}

impl Default for LogReader {
    fn default() -> LogReader {
        let kind = FailoverKind::Automatic;
        LogReader { bytes_read: 0, last_step: FactId::NONE, kind, election_epoch: 0 }
    }
}

impl LogReader {
    /// Keeps track of the node's failover, and adds to a fact what its log line leaves out.
    fn follow(&mut self, fact: &mut Fact, quorum: u32) {
        match fact {
            Fact::FailQuorum { reports, needed, .. } => {
                *reports = quorum;
                *needed = quorum;
            }
            Fact::ManualAccepted { forced } => {
                self.kind = if *forced { FailoverKind::Forced } else { FailoverKind::Manual };
            }
            Fact::ManualTimedOut | Fact::Reconfigured { .. } | Fact::Ready { .. } => {
                self.kind = FailoverKind::Automatic;
            }
            Fact::ElectionStarted { epoch, .. } => self.election_epoch = *epoch,
            Fact::ElectionWon { kind } => {
                *kind = std::mem::replace(&mut self.kind, FailoverKind::Automatic);
            }
            Fact::Sentinel(event) => {
                if let Detail::Epoch(epoch) = event.detail {
                    self.election_epoch = epoch;
                }
            }
            _ => {}
        }
    }

    fn is_failover_step(&self, fact: &Fact, my_master: Option<NodeId>) -> bool {
        match fact {
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                Some(*node) == my_master && self.kind == FailoverKind::Automatic
            }
            Fact::ManualAccepted { .. } | Fact::TakingOver | Fact::Sentinel(_) => true,
            _ => continues_failover(fact),
        }
    }
}

fn continues_failover(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::ManualReady
            | Fact::ElectionScheduled { .. }
            | Fact::ElectionStarted { .. }
            | Fact::ElectionWon { .. }
            | Fact::Promoted { .. }
    )
}

/// Returns whether a fact is caused by the last step of a failover, rather than by its `input`.
fn follows_last_step(fact: &Fact, input: FactId) -> bool {
    match fact {
        Fact::CantFailover { .. } | Fact::RankUpdated { .. } => true,
        Fact::Sentinel(_) => !input.is_some(),
        _ => continues_failover(fact),
    }
}

/// How much of a process's state comes with a line of its log, the least first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    #[default]
    Nothing,
    /// Maybe something, because no fact is known for the line.
    Unknown,
    /// Something that a cluster node saves in nodes.conf.
    Table,
    /// Something that only the process can tell.
    Anything,
}

impl Change {
    fn of(fact: &Fact, level: LogLevel) -> Change {
        match fact {
            Fact::Pfail { .. } => Change::Anything,
            Fact::FailQuorum { .. }
            | Fact::FailMessage { .. }
            | Fact::FailCleared { .. }
            | Fact::RoleSeen { .. }
            | Fact::ReplacedReturned { .. }
            | Fact::ElectionStarted { .. }
            | Fact::VoteGranted { .. } => Change::Table,
            // The line itself says what has changed.
            Fact::StateChanged { .. } => Change::Nothing,
            Fact::Reported { .. }
            | Fact::ReportedBack { .. }
            | Fact::SyncStarted
            | Fact::CantFailover { .. }
            | Fact::VotesCounted { .. }
            | Fact::VoteDenied { .. }
            | Fact::ElectionScheduled { .. }
            | Fact::RankUpdated { .. }
            | Fact::ShardRankUpdated { .. }
            | Fact::BestRanked
            | Fact::ManualOffset { .. }
            | Fact::DownBecause { .. }
            | Fact::SentinelNote(_) => Change::Nothing,
            _ if level == LogLevel::Debug => Change::Nothing,
            _ => Change::Anything,
        }
    }
}

/// How much of a portrait is renewed after a turn.
#[derive(Clone, Copy)]
enum PortraitUpdate {
    Nothing,
    /// The table of nodes, from nodes.conf.
    Table,
    Whole,
}

/// Limits the portraits for unknown lines, of which Valkey logs several for each slot of a reshard.
#[derive(Clone, Debug, Default)]
pub(super) struct LookBudget {
    left: u32,
    until: SimTime,
}

impl LookBudget {
    const PER_SECOND: u32 = 20;

    fn take_one(&mut self, now: SimTime) -> bool {
        if now >= self.until {
            *self = LookBudget { left: LookBudget::PER_SECOND, until: now + Dur::secs(1) };
        }
        let has_one = self.left > 0;
        self.left = self.left.saturating_sub(1);
        has_one
    }
}

impl RealHost {
    /// Returns the facts that were logged since the last call, and the largest change among them.
    fn new_facts(&mut self, names: &mut Registry, port: u16) -> (Vec<Fact>, Change) {
        let text = self.shared().machine.log_from(self.log.bytes_read);
        self.log.bytes_read += text.len() as u64;
        let mut facts = Vec::new();
        let mut change = Change::Nothing;
        let mut node = |hex: &str| NodeName::from_hex(hex).map(|name| names.node(name));
        for line in String::from_utf8_lossy(&text).lines() {
            let Some(line) = read::line(line).filter(|line| line.role != 'C') else { continue };
            match read::fact(line.text, &mut node).or_else(|| fact_of_live_process(&line, port)) {
                // The world sees an exit itself, and the portrait shows a promotion.
                Some(Fact::Exited { .. } | Fact::Promoted { .. }) => {}
                // Each version has its own words for a pause, a failed save or the end of a sync.
                None if line.is_notice() => change = change.max(Change::Unknown),
                None => {}
                Some(fact) => {
                    change = change.max(Change::of(&fact, line.level));
                    facts.push(fact);
                }
            }
        }
        (facts, change)
    }
}

/// Reads the lines whose facts need more than a log can say.
fn fact_of_live_process(line: &Line<'_>, port: u16) -> Option<Fact> {
    if !line.is_notice() || line.role == 'X' {
        return None;
    }
    if line.text.to_lowercase().contains("ready to accept connections") {
        return Some(Fact::Ready { port });
    }
    if line.text.ends_with("Flushing old data") {
        return Some(Fact::SyncFlushing);
    }
    if line.text.contains("for overcoming of output buffer limits") {
        let (_, fields) = line.text.split_once(" addr=")?;
        let addr = fields.split(' ').next()?.into();
        return fields.contains(" flags=S").then_some(Fact::ReplicaOverfull { addr });
    }
    let takes_slots = line.text.ends_with("This node is now the owner of the slots")
        || line.text.contains(" is ready to takeover slots: ");
    if !takes_slots || line.role != 'M' {
        return None;
    }
    let (_, rest) = line.text.split_once("slots: ")?;
    let slots = rest.split('}').next()?;
    Some(Fact::SlotMoveTaken { slots: slots.into(), from: NodeId::NONE })
}

impl World {
    /// Records what a real process has logged in a turn, and keeps its portrait up to date.
    /// `cause` is that of the turn's input. Returns the cause of the turn's output.
    pub(super) fn trace_real_turn(
        &mut self,
        host: HostId,
        notes: &[Note],
        mut cause: FactId,
        end: Option<&End>,
    ) -> FactId {
        let port = self.plan.nodes[host.index()].conf.port;
        let Some(real) = &mut self.hosts[host].real else { return cause };
        let (mut facts, mut change) = real.new_facts(&mut self.names, port);
        // After a restart, a node of a cluster only becomes a replica in its cron.
        let has_no_master = self.server(host).is_some_and(|server| !server.repl.is_replica());
        if has_no_master && facts.contains(&Fact::SyncStarted) {
            change = Change::Anything;
        }
        self.add_former_owners(host, &mut facts);
        let Some(update) = self.plan_portrait_update(host, notes, &facts, change) else {
            return cause;
        };
        if end.is_none() {
            self.update_portrait(host, update, &mut facts);
        }
        for fact in facts {
            self.follow_real_data(host, &fact);
            let reason = self.reason_for(host, &fact);
            if let Some(reason) = reason {
                self.emit(host, cause, Fact::SentinelThought(Box::new(reason)));
            }
            cause = self.emit_real(host, fact, cause);
        }
        cause
    }

    /// Marks what a turn has made stale, and returns how much of the portrait to renew now. `None`
    /// if the host has no process.
    fn plan_portrait_update(
        &mut self,
        host: HostId,
        notes: &[Note],
        facts: &[Fact],
        change: Change,
    ) -> Option<PortraitUpdate> {
        let process = self.hosts[host].real.as_mut()?.process.as_mut()?;
        let has_saved = notes.iter().any(saves_configuration);
        let has_changed = match change {
            Change::Nothing => false,
            Change::Unknown => !has_saved && process.looks.take_one(self.now),
            Change::Table => !has_saved,
            Change::Anything => true,
        };
        // Reading a file is much cheaper than the fork for a portrait.
        let is_in_file = process.conf.cluster_enabled;
        // While the deployment forms, there is much change and nobody who looks.
        let is_watched = self.formed_at.is_some();
        process.needs_portrait |= has_changed || has_saved && !(is_in_file && is_watched);
        process.is_answer_old |=
            has_changed || facts.iter().any(|fact| matches!(fact, Fact::StateChanged { .. }));
        // The checks note whose data a replica has at this moment.
        let has_synced = facts.contains(&Fact::SyncDone);
        let needs_portrait = process.needs_portrait && (is_watched || has_synced);
        Some(if needs_portrait || self.hosts[host].program.is_none() {
            PortraitUpdate::Whole
        } else if has_saved && is_watched {
            PortraitUpdate::Table
        } else {
            PortraitUpdate::Nothing
        })
    }

    /// Renews a portrait, and adds the changes that it shows to `facts`.
    fn update_portrait(&mut self, host: HostId, update: PortraitUpdate, facts: &mut Vec<Fact>) {
        match update {
            PortraitUpdate::Nothing => {}
            PortraitUpdate::Table => {
                add_unlogged(facts, self.repaint_table(host).unwrap_or_default());
                // CLUSTER RESET also ends the replication, which is not in the table.
                if self.server(host).is_some_and(|it| it.is_master() && it.repl.is_replica()) {
                    add_unlogged(facts, self.repaint(host));
                }
            }
            PortraitUpdate::Whole => add_unlogged(facts, self.repaint(host)),
        }
    }

    /// Says whose slots a node has taken, which only its portrait from before the turn knows.
    fn add_former_owners(&self, host: HostId, facts: &mut [Fact]) {
        for fact in facts {
            if let Fact::SlotMoveTaken { slots, from } = fact {
                let first = slots.split(|c: char| !c.is_ascii_digit()).next();
                let owner = || self.bus(host)?.owners.get(first?.parse().ok()?);
                *from = owner().unwrap_or(NodeId::NONE);
            }
        }
    }

    fn reason_for(&self, host: HostId, fact: &Fact) -> Option<SentinelThought> {
        let Fact::Sentinel(event) = fact else { return None };
        let now = self.hosts[host].clock.read(self.now).ms() as i64;
        self.sentinel(host)?.reason_for(event, now)
    }

    /// Records a fact, with what the model would know of it and the log leaves out.
    pub(super) fn emit_real(&mut self, host: HostId, mut fact: Fact, cause: FactId) -> FactId {
        let my_master = self.bus(host).and_then(|bus| bus.master_of(bus.me()));
        let quorum = self.bus(host).map_or(0, Bus::quorum);
        let fault_of =
            |node| self.names.owner(node).map_or(FactId::NONE, |at| self.hosts[at].fault);
        let suspects_fault =
            if let Fact::Pfail { node } = fact { fault_of(node) } else { FactId::NONE };
        let Some(real) = &mut self.hosts[host].real else { return cause };
        let log = &mut real.log;
        log.follow(&mut fact, quorum);
        let is_step = log.is_failover_step(&fact, my_master);
        let own_cause =
            if follows_last_step(&fact, cause) { log.last_step } else { suspects_fault };
        let cause = own_cause.or(cause);
        let election_epoch = log.election_epoch;
        if let Some(portrait) = &mut self.hosts[host].program {
            apply_to_portrait(portrait, &fact, election_epoch);
        }
        let id = self.emit(host, cause, fact);
        if is_step && let Some(real) = &mut self.hosts[host].real {
            real.log.last_step = id;
        }
        id
    }
}

fn apply_to_portrait(portrait: &mut Program, fact: &Fact, election_epoch: u64) {
    if let Program::Server(server) = portrait
        && let Some(bus) = &mut server.bus
    {
        bus.election.epoch = election_epoch;
        if let Fact::StateChanged { ok } = *fact {
            bus.state_ok = ok;
        }
    }
    if let Program::Sentinel(sentinel) = portrait
        && let Fact::Sentinel(event) = fact
    {
        sentinel.note_real_event(event, election_epoch);
    }
}

fn saves_configuration(note: &Note) -> bool {
    matches!(note, Note::Opened { path } | Note::Sync { path } if files::is_configuration(path))
}

/// Adds the facts that only a portrait shows. They come before the changes of state that they
/// cause.
fn add_unlogged(facts: &mut Vec<Fact>, mut unlogged: Vec<Fact>) {
    unlogged.retain(|fact| !facts.contains(fact));
    let is_consequence =
        |fact: &Fact| matches!(fact, Fact::StateChanged { .. } | Fact::Reconfigured { .. });
    let first = facts.iter().position(is_consequence).unwrap_or(facts.len());
    let is_win = |fact: &Fact| matches!(fact, Fact::ElectionWon { .. } | Fact::TakingOver);
    let place = facts.iter().rposition(is_win).map_or(first, |win| first.max(win + 1));
    facts.splice(place..place, unlogged);
}
