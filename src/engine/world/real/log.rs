//! The log of a real process becomes the events of the trace.

use super::{RealHost, refresh::Change};
use crate::base::Id as _;
use crate::real_server::{End, wire::Note};
use crate::redis::bus::Bus;
use crate::redis::formats::{DumpFormat, Unreadable};
use crate::redis::registry::{NodeName, Registry};
use crate::trace::log::{CHILD_ROLE, MASTER_ROLE, SENTINEL_ROLE};
use crate::trace::read::{self, Line};
use crate::trace::{Fact, FactId, FailoverKind, HostId, NodeId};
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
    /// The format of a dump that the process has just rejected.
    rejected: Option<DumpFormat>,
}

impl Default for LogReader {
    fn default() -> LogReader {
        let kind = FailoverKind::Automatic;
        LogReader {
            bytes_read: 0,
            last_step: FactId::NONE,
            kind,
            election_epoch: 0,
            rejected: None,
        }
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

impl RealHost {
    /// Returns the facts that were logged since the last call, and the largest change among them.
    fn new_facts(&mut self, names: &mut Registry, port: u16) -> (Vec<Fact>, Change) {
        let text = self.shared().machine.log_from(self.log.bytes_read);
        self.log.bytes_read += text.len() as u64;
        let mut facts = Vec::new();
        let mut change = Change::Nothing;
        let mut node = |hex: &str| NodeName::from_hex(hex).map(|name| names.node(name));
        for line in String::from_utf8_lossy(&text).lines() {
            let Some(line) = read::line(line).filter(|line| line.role != CHILD_ROLE) else {
                continue;
            };
            self.log.rejected = DumpFormat::rejected_in(line.text).or(self.log.rejected);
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
    if !line.is_notice() || line.role == SENTINEL_ROLE {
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
    if line.role == MASTER_ROLE
        && let Some(fact) = failed_move(line.text).or_else(|| rejected_import(line.text))
    {
        return Some(fact);
    }
    let takes_slots = line.text.ends_with("This node is now the owner of the slots")
        || line.text.contains(" is ready to takeover slots: ");
    if !takes_slots || line.role != MASTER_ROLE {
        return None;
    }
    let (_, rest) = line.text.split_once("slots: ")?;
    let slots = rest.split('}').next()?;
    Some(Fact::SlotMoveTaken { slots: slots.into(), from: NodeId::NONE })
}

/// Reads the line about a command that the target of a migration has rejected.
fn rejected_import(text: &str) -> Option<Fact> {
    let (_, rest) = text.strip_prefix("== CRITICAL == ")?.split_once("source: '")?;
    let (error, _) = rest.rsplit_once("' after processing the command")?;
    Some(Fact::ImportRejected { error: error.trim_start_matches('-').into() })
}

/// Reads the line with which Redis or Valkey ends a migration that has failed.
fn failed_move(text: &str) -> Option<Fact> {
    if let Some((task, rest)) = text.split_once(" failed: slots=") {
        let (slots, why) = rest.split_once(", err=")?;
        return Some(if task.starts_with("Import") && why.starts_with("Cancelled") {
            Fact::ImportCancelled { slots: slots.into(), why: why.into() }
        } else {
            Fact::SlotMoveFailed { slots: slots.into(), why: why.into() }
        });
    }
    let (job, end) = text.strip_prefix("Slot migration ")?.split_once(" finished. State: ")?;
    let (state, why) = end.split_once(", Message: ")?;
    let (_, slots) = job.split_once("slots: ")?;
    let slots = slots.split('}').next()?.into();
    (state != "success").then(|| Fact::SlotMoveFailed { slots, why: why.into() })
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
        if let Some(format) = real.log.rejected.take() {
            let kind = if end.is_some() { Unreadable::Dump } else { Unreadable::MastersDump };
            self.record_rejection(host, kind(format));
        }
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

    /// Says whose slots a node has taken, which only its portrait from before the turn knows.
    fn add_former_owners(&self, host: HostId, facts: &mut [Fact]) {
        for fact in facts {
            if let Fact::SlotMoveTaken { slots, from } = fact {
                *from = self.owner_of_first_slot(host, slots).unwrap_or(NodeId::NONE);
            }
        }
    }

    fn owner_of_first_slot(&self, host: HostId, slots: &str) -> Option<NodeId> {
        let first = slots.split(|c: char| !c.is_ascii_digit()).next()?;
        self.bus(host)?.owners.get(first.parse().ok()?)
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
        let suspects_fault = self.fault_of_suspect(&fact);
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

    /// Returns the fault of the node that a fact suspects, or [`FactId::NONE`].
    fn fault_of_suspect(&self, fact: &Fact) -> FactId {
        let Fact::Pfail { node } = *fact else { return FactId::NONE };
        self.names.owner(node).map_or(FactId::NONE, |suspect| self.hosts[suspect].fault)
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
