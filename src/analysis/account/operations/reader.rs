//! Follows the operator's commands through the trace.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::migrations::Migrations;
use super::work::{Work, cancels_takeover, slot_ranges};
use super::{Failure, ImportRejection, Operation, OperationKind, Operations, Progress};
use super::{Reply, Request, ShutdownTimeout, ToolExit};
use engine::base::{Id, SimTime};
use engine::service::Span;
use engine::trace::{Event, Fact, FactId, HostId, Names};
use slot::SlotSet;

/// Reads each event of a run once, and gives the operations as they stood at any time up to there.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OperationsReader {
    events_read: usize,
    has_begun: bool,
    histories: Vec<History>,
    /// The operation of each redis-cli, by its host.
    tools: BTreeMap<HostId, usize>,
    /// The operation of each request that has no reply yet.
    unanswered: BTreeMap<FactId, usize>,
    /// The work that is under way, by its operation.
    works: BTreeMap<usize, OpenWork>,
    migrations: Migrations,
    /// The first error of the import that is running on each target.
    import_errors: BTreeMap<HostId, Arc<str>>,
    /// Since when each master has been waiting for its replicas in order to shut down.
    shutdowns: BTreeMap<HostId, SimTime>,
    shutdown_timeouts: Vec<ShutdownTimeout>,
}

/// An operation after the latest event, and what is needed to tell its earlier states.
#[derive(Clone, Debug, PartialEq, Eq)]
struct History {
    latest: Operation,
    /// The number of slots that had moved at each time.
    slots_moved: Vec<(SimTime, u32)>,
    setbacks: Vec<(SimTime, Arc<str>)>,
    rejections: Vec<(SimTime, ImportRejection)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct OpenWork {
    work: Work,
    node: HostId,
    /// Until the node has accepted the command, its events are about something else.
    is_accepted: bool,
}

impl OperationsReader {
    /// Reads the events that are new. `events` is the trace from its beginning.
    pub fn read(&mut self, events: &[Event], names: &impl Names) {
        for (index, event) in events.iter().enumerate().skip(self.events_read) {
            self.has_begun |= event.fact.is_time_zero();
            if self.has_begun {
                self.read_event(FactId::new(index), event, names);
            }
        }
        self.events_read = self.events_read.max(events.len());
    }

    /// Returns the operations after all events up to and including this time.
    pub fn at(&self, time: SimTime) -> Operations {
        let begun = self.histories.iter().take_while(|it| it.latest.span.from <= time);
        let timeouts = self.shutdown_timeouts.iter().take_while(|it| it.span.to <= time);
        Operations {
            all: begun.map(|history| history.at(time)).collect(),
            shutdown_timeouts: timeouts.copied().collect(),
        }
    }

    fn read_event(&mut self, id: FactId, event: &Event, names: &impl Names) {
        let Event { at, host, cause, .. } = *event;
        match &event.fact {
            // Its `reply` is filled in later, so only `Replied` is the same whenever it is read.
            Fact::Command { text, .. } => {
                let operation = self.begin(OperationKind::Command, event, text);
                let request =
                    Request { event: id, node: host, at, text: text.clone(), reply: None };
                self.send(operation, request);
            }
            Fact::CommandMissed { text } => {
                let operation = self.begin(OperationKind::Command, event, text);
                self.fail(operation, at, Failure::NotRunning);
            }
            Fact::Replied { reply } => self.receive(cause, Reply { at, text: reply.clone() }),
            Fact::FileCopied { from, to, found } => self.read_copy(event, from, to, *found),
            Fact::ToolStarted { line } => self.start_tool(event, line),
            Fact::ImportRejected { error } => {
                self.import_errors.entry(host).or_insert_with(|| error.clone());
            }
            Fact::SlotMoveTaken { slots, .. } => {
                self.assign_import_error(event, slots);
                self.take_slots(at, &slot_ranges(slots));
            }
            Fact::SlotMoveFailed { slots, why } => {
                self.assign_import_error(event, slots);
                self.fail_attempt(at, &slot_ranges(slots), why);
            }
            Fact::ImportCancelled { why, .. } => self.cancel_import(event, why),
            Fact::ShutdownWaiting => _ = self.shutdowns.insert(host, at),
            Fact::ShutdownRequested => _ = self.shutdowns.remove(&host),
            Fact::ShutdownReplicas { in_sync, of } => self.end_shutdown_wait(event, of - in_sync),
            fact if fact.ends_process() => self.end_process(event),
            _ if let Some(&tool) = self.tools.get(&host) => self.follow_tool(tool, event),
            _ => self.follow_failovers(event, names),
        }
    }

    fn begin(&mut self, kind: OperationKind, event: &Event, line: &Arc<str>) -> usize {
        let moves_slots = kind == OperationKind::Command && asks_for_slots(line);
        let latest = Operation {
            kind,
            host: event.host,
            line: line.clone(),
            span: Span { from: event.at, to: event.at, is_over: false },
            progress: Progress::Running { setback: None },
            requests: Vec::new(),
            exit: None,
            slots_moved: moves_slots.then_some(0),
            rejection: None,
        };
        self.histories.push(History {
            latest,
            slots_moved: Vec::new(),
            setbacks: Vec::new(),
            rejections: Vec::new(),
        });
        self.histories.len() - 1
    }

    /// Ends an operation, unless it has an outcome already.
    fn end(&mut self, operation: usize, at: SimTime, outcome: Progress) {
        self.works.remove(&operation);
        let latest = &mut self.histories[operation].latest;
        if latest.is_running() {
            latest.progress = outcome;
            latest.span = Span { to: at, is_over: true, ..latest.span };
        }
    }

    fn fail(&mut self, operation: usize, at: SimTime, failure: Failure) {
        self.end(operation, at, Progress::Failed(failure));
    }

    fn read_copy(&mut self, event: &Event, from: &Arc<str>, to: &Arc<str>, is_found: bool) {
        let copy = OperationKind::Copy { to: to.clone() };
        let operation =
            self.begin(if to.is_empty() { OperationKind::Remove } else { copy }, event, from);
        let outcome = if is_found { Progress::Done } else { Progress::Failed(Failure::NoSuchFile) };
        self.end(operation, event.at, outcome);
    }

    fn send(&mut self, operation: usize, request: Request) {
        if let Some(work) = Work::of(&request.text) {
            if let Some(slots) = work.slots() {
                self.migrations.add(operation, slots.clone());
            }
            self.works.insert(operation, OpenWork { work, node: request.node, is_accepted: false });
        }
        self.unanswered.insert(request.event, operation);
        self.histories[operation].latest.requests.push(request);
    }

    fn receive(&mut self, command: FactId, reply: Reply) {
        let Some(operation) = self.unanswered.remove(&command) else { return };
        let at = reply.at;
        let error = reply.error().map(Arc::from);
        // Inside a transaction, a command does nothing yet.
        let is_accepted = error.is_none() && &*reply.text != "QUEUED";
        let latest = &mut self.histories[operation].latest;
        let is_direct = latest.kind == OperationKind::Command;
        if let Some(request) = latest.requests.iter_mut().rfind(|it| it.event == command) {
            request.reply = Some(reply);
            if is_accepted && cancels_takeover(&request.text) {
                let Request { node, text, .. } = request.clone();
                self.cancel_takeovers(node, at, &text);
            }
        }
        if !is_accepted {
            self.works.remove(&operation);
            self.migrations.remove(operation);
        }
        match (self.works.get_mut(&operation), error) {
            (Some(open), _) if open.work == Work::Listen => self.end(operation, at, Progress::Done),
            (Some(open), _) => open.is_accepted = true,
            // redis-cli may follow a redirection, so its outcome comes with its exit.
            (None, _) if !is_direct => {}
            (None, Some(error)) => self.fail(operation, at, Failure::Error(error)),
            (None, None) => self.end(operation, at, Progress::Done),
        }
    }

    fn cancel_takeovers(&mut self, node: HostId, at: SimTime, command: &Arc<str>) {
        let own = self.works.extract_if(.., |_, it| it.node == node && it.work == Work::Takeover);
        for (operation, _) in Vec::from_iter(own) {
            self.fail(operation, at, Failure::Abandoned(command.clone()));
        }
    }

    fn start_tool(&mut self, event: &Event, line: &Arc<str>) {
        let operation = self.begin(OperationKind::RedisCli, event, line);
        self.tools.insert(event.host, operation);
        let latest = &mut self.histories[operation].latest;
        let is_reshard = matches!(latest.subcommand(), Some("reshard" | "rebalance" | "fix"));
        let mut suffixes = line.match_indices(' ').map(|(space, _)| &line[space + 1..]);
        if is_reshard || asks_for_slots(line) || suffixes.any(asks_for_slots) {
            latest.slots_moved = Some(0);
        }
    }

    fn follow_tool(&mut self, tool: usize, event: &Event) {
        let at = event.at;
        match &event.fact {
            Fact::ToolSent => self.adopt_last_command(tool),
            Fact::ToolMovedSlot { .. } => self.histories[tool].add_slots(at, 1),
            Fact::ToolRequestedMove { slots } => self.migrations.add(tool, slot_ranges(slots)),
            Fact::ToolFailed { line, lacks_yes } => {
                let failure = if *lacks_yes { Failure::Unconfirmed } else { Failure::Error };
                self.fail(tool, at, failure(line.clone()));
            }
            Fact::ToolEnded { code } => {
                self.histories[tool].latest.exit = Some(ToolExit { at, code: *code });
                if !self.works.contains_key(&tool) {
                    self.end(tool, at, Progress::Done);
                }
            }
            _ => {}
        }
    }

    /// Turns the command of the event just before into a request of this redis-cli.
    fn adopt_last_command(&mut self, tool: usize) {
        let Some(mut command) = self.histories.pop() else { return };
        self.works.remove(&self.histories.len());
        self.migrations.remove(self.histories.len());
        if let Some(request) = command.latest.requests.pop() {
            self.send(tool, request);
        }
    }

    fn follow_failovers(&mut self, event: &Event, names: &impl Names) {
        let mut ended = Vec::new();
        for (&operation, open) in self.works.iter_mut().filter(|(_, it)| it.node == event.host) {
            open.is_accepted |= open.work.is_begun_by(&event.fact);
            if open.is_accepted
                && let Some(outcome) = open.work.outcome_by(&event.fact, names)
            {
                ended.push((operation, outcome));
            }
        }
        for (operation, outcome) in ended {
            self.end(operation, event.at, outcome);
        }
    }

    /// At the end of an import, gives its error to the latest operation that asked for its slots.
    fn assign_import_error(&mut self, end: &Event, slots: &str) {
        let Some(error) = self.import_errors.remove(&end.host) else { return };
        let Some(&operation) = self.migrations.waiting_for(&slot_ranges(slots)).last() else {
            return;
        };
        let is_ignored = matches!(end.fact, Fact::SlotMoveTaken { .. });
        let rejection = ImportRejection { target: end.host, error, is_ignored };
        self.histories[operation].rejections.push((end.at, rejection));
    }

    fn take_slots(&mut self, at: SimTime, slots: &SlotSet) {
        let waiting = self.migrations.waiting_for(slots);
        self.migrations.complete(slots);
        let running = waiting.iter().find(|&&it| self.histories[it].latest.is_running());
        let Some(&operation) = running.or(waiting.last()) else { return };
        self.histories[operation].add_slots(at, slots.len().into());
        if self.works.contains_key(&operation) && !self.migrations.is_pending(operation) {
            self.end(operation, at, Progress::Done);
        }
    }

    fn fail_attempt(&mut self, at: SimTime, slots: &SlotSet, why: &Arc<str>) {
        for operation in self.migrations.waiting_for(slots) {
            if let Some(OpenWork { work: Work::Export(_), .. }) = self.works.get(&operation) {
                self.fail(operation, at, Failure::Abandoned(why.clone()));
            } else {
                self.histories[operation].add_setback(at, why);
            }
        }
    }

    /// A node has one import at a time. A new one cancels the old before it is accepted.
    fn cancel_import(&mut self, event: &Event, why: &Arc<str>) {
        let is_cancelled = |open: &OpenWork| {
            open.node == event.host && open.is_accepted && matches!(open.work, Work::Import(_))
        };
        if let Some((&operation, _)) = self.works.iter().find(|(_, open)| is_cancelled(open)) {
            self.fail(operation, event.at, Failure::Abandoned(why.clone()));
        }
    }

    /// A master that has waited only goes on with lagging replicas once its time is up.
    fn end_shutdown_wait(&mut self, event: &Event, lagging_replicas: u32) {
        if let Some(from) = self.shutdowns.remove(&event.host)
            && lagging_replicas > 0
        {
            let span = Span { from, to: event.at, is_over: true };
            let node = event.host;
            self.shutdown_timeouts.push(ShutdownTimeout { node, span, lagging_replicas });
        }
    }

    fn end_process(&mut self, event: &Event) {
        let Event { at, host, .. } = *event;
        self.import_errors.remove(&host);
        let works = self.works.extract_if(.., |_, open| open.node == host);
        for (operation, open) in Vec::from_iter(works) {
            if open.work == Work::Shutdown && matches!(event.fact, Fact::Exited { .. }) {
                self.end(operation, at, Progress::Done);
            } else {
                self.fail(operation, at, Failure::ProcessEnded(host));
            }
        }
        // redis-cli notices the end by itself, or never.
        let histories = &self.histories;
        let lost = self.unanswered.extract_if(.., |_, it| histories[*it].latest.host == host);
        for (_, operation) in Vec::from_iter(lost) {
            self.fail(operation, at, Failure::ProcessEnded(host));
        }
    }
}

fn asks_for_slots(command: &str) -> bool {
    Work::of(command).is_some_and(|work| work.slots().is_some())
}

impl History {
    fn add_slots(&mut self, at: SimTime, count: u32) {
        let total = self.latest.slots_moved.unwrap_or(0) + count;
        self.latest.slots_moved = Some(total);
        self.slots_moved.push((at, total));
    }

    fn add_setback(&mut self, at: SimTime, why: &Arc<str>) {
        if self.setbacks.last().is_none_or(|(_, last)| last != why) {
            self.setbacks.push((at, why.clone()));
        }
    }

    fn at(&self, time: SimTime) -> Operation {
        let mut operation = self.latest.clone();
        if operation.is_running() || operation.span.to > time {
            operation.span = Span { to: time, is_over: false, ..operation.span };
            operation.progress = Progress::Running { setback: last_at(&self.setbacks, time) };
        }
        operation.requests.retain(|request| request.at <= time);
        for request in &mut operation.requests {
            request.reply.take_if(|reply| reply.at > time);
        }
        operation.exit.take_if(|exit| exit.at > time);
        operation.rejection = last_at(&self.rejections, time);
        if let Some(slots) = &mut operation.slots_moved {
            *slots = last_at(&self.slots_moved, time).unwrap_or(0);
        }
        operation
    }
}

fn last_at<T: Clone>(changes: &[(SimTime, T)], time: SimTime) -> Option<T> {
    let past = &changes[..changes.partition_point(|(at, _)| *at <= time)];
    past.last().map(|(_, value)| value.clone())
}
