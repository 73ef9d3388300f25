//! Moving a slot with its keys from one node to another, and the smaller steps that `fix` also
//! uses.

use super::step::{Event, Flow, Step, StepResult};
use super::tool::Tool;
use crate::base::{Bytes, Dur, NodeTime};
use crate::params::CLUSTER_DATABASES;
use crate::redis::Cx;
use crate::redis::request::{Command, request};
use crate::resp::Value;

/// Sends `CLUSTER SETSLOT slot state id` to one node.
///
/// redis: redis-cli.c clusterManagerSetSlot, clusterManagerClearSlotStatus @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct SetSlot {
    node: usize,
    slot: u16,
    /// The state keyword (`importing`, `NODE` and so on), capitalised as redis-cli sends it.
    state: &'static str,
    /// The node whose id is passed as the last argument. `None` for STABLE.
    target: Option<usize>,
    /// Whether to print errors. Otherwise they go to [`Tool::error`].
    print_errors: bool,
    /// Whether to print `>>> Setting SLOT as STABLE in ADDRESS` before sending the command.
    announced: bool,
    on_error: OnError,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum OnError {
    #[default]
    Fail,
    /// Fails on any error except one reporting that the node is a replica, because the source may
    /// have turned into a replica.
    FailUnlessReplica,
    Continue,
}

impl SetSlot {
    pub fn new(node: usize, slot: u16, state: &'static str, target: usize) -> SetSlot {
        SetSlot { state, target: Some(target), ..SetSlot::stable(node, slot) }
    }
    pub fn stable(node: usize, slot: u16) -> SetSlot {
        SetSlot { node, slot, state: "STABLE", print_errors: true, ..SetSlot::default() }
    }
    pub fn announced(self) -> SetSlot {
        SetSlot { announced: true, ..self }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let error = match event {
            Event::Go => {
                if self.announced {
                    say!(
                        tool,
                        cx,
                        ">>> Setting {} as STABLE in {}",
                        self.slot,
                        tool.addr(self.node)
                    );
                }
                let id = self.target.map_or(String::new(), |n| format!(" {}", tool.nodes[n].id));
                return Flow::ask(
                    self.node,
                    format!("CLUSTER SETSLOT {} {}{id}", self.slot, self.state),
                );
            }
            Event::Reply(Value::Error(error)) => Some(error),
            Event::Reply(_) => return Flow::Done,
            _ => None,
        };
        if !self.print_errors {
            tool.error =
                Some(error.clone().unwrap_or_else(|| "CLUSTER SETSLOT failed to run".into()));
        } else if let Some(error) = &error {
            tool.print_error(cx, self.node, error);
        }
        let replica = "ERR Please use SETSLOT only with masters.";
        match self.on_error {
            OnError::Continue => Flow::Done,
            OnError::FailUnlessReplica if error.is_some_and(|e| e.starts_with(replica)) => {
                tool.error = None;
                Flow::Done
            }
            OnError::Fail | OnError::FailUnlessReplica => Flow::Fail,
        }
    }
}

/// Asks a node whether a slot has no known owner, and returns [`StepResult::Unassigned`]. A
/// missing reply counts as yes. An error reply is printed, and counts as no.
///
/// redis: redis-cli.c clusterManagerGetSlotOwner @7.0.15
#[derive(Clone, Debug)]
pub(super) struct IsUnassigned {
    pub node: usize,
    pub slot: u16,
}

impl IsUnassigned {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Go) {
            return Flow::ask(self.node, "CLUSTER SLOTS");
        }
        let no_reply = matches!(event, Event::Lost);
        let Some(reply) = tool.check_reply(cx, self.node, event) else {
            return Flow::Return(StepResult::Unassigned(no_reply));
        };
        let holds = |row: &&Value| {
            let bound = |i: usize| row.as_array()?.get(i)?.as_int();
            let slot = i64::from(self.slot);
            bound(0).is_some_and(|first| first <= slot) && bound(1).is_some_and(|last| slot <= last)
        };
        let row = reply.as_array().unwrap_or_default().iter().find(holds);
        let id = row.and_then(|row| row.as_array()?.get(2)?.as_array()?.get(2)?.as_str());
        let owner = id.and_then(|id| tool.by_id(id));
        Flow::Return(StepResult::Unassigned(owner.is_none()))
    }
}

/// Sends `CLUSTER DELSLOTS slot`. Errors are ignored if the slot is unassigned.
///
/// redis: redis-cli.c clusterManagerDelSlot @7.0.15
#[derive(Clone, Debug)]
pub(super) struct DelSlot {
    node: usize,
    slot: u16,
    fails_on_error: bool,
    error: Option<String>,
}

impl DelSlot {
    pub fn new(node: usize, slot: u16) -> DelSlot {
        DelSlot { node, slot, fails_on_error: true, error: None }
    }
    pub fn ignore_errors(self) -> DelSlot {
        DelSlot { fails_on_error: false, ..self }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => {
                return Flow::ask(self.node, format!("CLUSTER DELSLOTS {}", self.slot));
            }
            Event::Returned(StepResult::Unassigned(true)) => return Flow::Done,
            Event::Returned(_) => {
                tool.print_error(cx, self.node, &self.error.take().unwrap_or_default())
            }
            Event::Reply(Value::Error(error)) => {
                self.error = Some(error);
                return Flow::Call(vec![IsUnassigned { node: self.node, slot: self.slot }.into()]);
            }
            Event::Reply(_) => return Flow::Done,
            _ => {}
        }
        if self.fails_on_error { Flow::Fail } else { Flow::Done }
    }
}

/// Makes a node the owner of a slot, with a new config epoch, in one transaction.
///
/// redis: redis-cli.c clusterManagerSetSlotOwner, clusterManagerStartTransaction,
/// clusterManagerExecTransaction, clusterManagerOnSetOwnerErr @7.0.15
#[derive(Clone, Debug)]
pub(super) struct SetOwner {
    node: usize,
    commands: Vec<String>,
    asked: usize,
}

impl SetOwner {
    pub fn new(node: usize, slot: u16, close: bool) -> SetOwner {
        let mut commands = vec![
            "MULTI".into(),
            format!("CLUSTER DELSLOTS {slot}"),
            format!("CLUSTER ADDSLOTS {slot}"),
        ];
        if close {
            commands.push(format!("CLUSTER SETSLOT {slot} STABLE"));
        }
        commands.extend(["CLUSTER BUMPEPOCH".into(), "EXEC".into()]);
        SetOwner { node, commands, asked: 0 }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Go) {
            return Flow::ask(self.node, &self.commands[0]);
        }
        let first = self.asked == 0;
        let last = self.asked + 1 == self.commands.len();
        let reply = tool.check_reply(cx, self.node, event);
        if !last {
            if first && reply.is_none() {
                return Flow::Fail;
            }
            self.asked += 1;
            return Flow::ask(self.node, &self.commands[self.asked]);
        }
        // Only ADDSLOTS, the second command of the transaction, must succeed.
        let Some(results) = reply.as_ref().and_then(Value::as_array) else { return Flow::Fail };
        let Some(Value::Error(error)) = results.get(1) else { return Flow::Done };
        tool.print_error(cx, self.node, error);
        Flow::Fail
    }
}

/// Finds the master with the most keys in a slot, or the first master if none has any. Returns
/// [`StepResult::MostKeys`].
///
/// redis: redis-cli.c clusterManagerGetNodeWithMostKeysInSlot @7.0.15
#[derive(Clone, Debug)]
pub(super) struct MostKeys {
    candidates: Vec<usize>,
    slot: u16,
    asked: usize,
    best: Option<usize>,
    max_keys: i64,
}

impl MostKeys {
    pub fn new(tool: &Tool, among: &[usize], slot: u16) -> MostKeys {
        let among = among.iter().copied().filter(|&n| tool.nodes[n].is_master()).collect();
        MostKeys { candidates: among, slot, asked: 0, best: None, max_keys: 0 }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if !matches!(event, Event::Go) {
            let node = self.candidates[self.asked];
            let Some(keys) = tool.check_reply(cx, node, event).and_then(|v| v.as_int()) else {
                return Flow::Return(StepResult::MostKeys(None));
            };
            if keys > self.max_keys || self.best.is_none() {
                self.max_keys = keys;
                self.best = Some(node);
            }
            self.asked += 1;
        }
        match self.candidates.get(self.asked) {
            Some(&node) => Flow::count_keys(node, self.slot),
            None => Flow::Return(StepResult::MostKeys(self.best)),
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MoveOptions {
    /// Whether to print a dot for each moved key.
    pub verbose: bool,
    /// Whether to move only the keys, and leave the owner and state of the slot unchanged.
    pub cold: bool,
    /// Whether to update the tool's own record of the two nodes' slots.
    pub update: bool,
    pub quiet: bool,
    /// Whether to store errors in [`Tool::error`], so that the caller can report them.
    pub keep_error: bool,
}

/// Moves a slot and its keys to another node. redis: redis-cli.c clusterManagerMoveSlot @7.0.15
#[derive(Clone, Debug)]
pub(super) struct MoveSlot {
    pub source: usize,
    pub target: usize,
    pub slot: u16,
    pub options: MoveOptions,
    pub moved: bool,
}

impl MoveSlot {
    pub fn new(source: usize, target: usize, slot: u16, how: MoveOptions) -> MoveSlot {
        MoveSlot { source, target, slot, options: how, moved: false }
    }

    /// Moves the keys, but leaves the owner and the state of the slot unchanged.
    pub fn keys_only(source: usize, target: usize, slot: u16) -> MoveSlot {
        let how = MoveOptions { verbose: true, cold: true, ..MoveOptions::default() };
        MoveSlot::new(source, target, slot, how)
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, _: Event) -> Flow {
        let source = self.source;
        let target = self.target;
        let slot = self.slot;
        let how = self.options;
        if self.moved {
            if how.update {
                tool.nodes[source].slots.remove(slot);
                tool.nodes[target].slots.insert(slot);
            }
            return Flow::Done;
        }
        self.moved = true;
        tool.error = None;
        if !how.quiet {
            let from = tool.addr(source);
            let to = tool.addr(target);
            tool.mark_routine();
            tool.print(cx, format!("Moving slot {slot} from {from} to {to}: "));
        }
        let set = |node, state, other| SetSlot {
            print_errors: !how.keep_error,
            ..SetSlot::new(node, slot, state, other)
        };
        let keys = MigrateKeys {
            source,
            target,
            slot,
            options: how,
            databases: 1,
            ..MigrateKeys::default()
        };
        if how.cold {
            return Flow::Call(vec![keys.into()]);
        }
        let tolerated = if how.keep_error { OnError::FailUnlessReplica } else { OnError::Continue };
        let mut steps: Vec<Step> = vec![
            set(target, "importing", source).into(),
            set(source, "migrating", target).into(),
            keys.into(),
            set(target, "node", target).into(),
            SetSlot { on_error: tolerated, ..set(source, "node", target) }.into(),
        ];
        let others = tool.masters().into_iter().filter(|&n| n != source && n != target);
        steps.extend(others.map(|n| Step::from(set(n, "node", target))));
        Flow::Call(steps)
    }
}

/// Moves the keys of a slot from one node to another, in batches.
///
/// redis: redis-cli.c clusterManagerMigrateKeysInSlot, clusterManagerMigrateKeysInReply,
/// clusterManagerCompareKeysValues @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct MigrateKeys {
    source: usize,
    target: usize,
    slot: u16,
    options: MoveOptions,
    stage: MigrateStage,
    /// The database whose keys are being moved.
    db: u32,
    /// Number of databases on the source.
    databases: u32,
    keys: Vec<Bytes>,
    /// When the tool last asked for keys.
    asked_at: NodeTime,
    /// The source's reply to DEBUG DIGEST-VALUE.
    digests: Vec<Value>,
    /// The error reply to MIGRATE, kept while the tool looks up the slot's owner.
    migrate_error: String,
}

#[derive(Clone, Copy, Debug, Default)]
enum MigrateStage {
    #[default]
    Begin,
    Databases,
    Selected,
    Keys,
    Migrate,
    Owner,
    SetOwner,
    SourceDigests,
    TargetDigests,
    Retry,
    /// Waiting for as long as the slot's declared data takes.
    Declared,
    /// Switching back to database 0.
    End {
        moved: bool,
    },
}

impl MigrateKeys {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match (self.stage, event) {
            (MigrateStage::Begin, _) if cx.rules.texts.cluster_databases => {
                self.stage = MigrateStage::Databases;
                Flow::ask(self.source, format!("CONFIG GET {CLUSTER_DATABASES}"))
            }
            (MigrateStage::Begin, _) => self.ask_keys(tool, cx),
            (MigrateStage::Databases, Event::Reply(reply)) => {
                let value =
                    reply.as_pairs().and_then(|pairs| pairs.first()?.1.as_str()?.parse().ok());
                self.databases = value.unwrap_or(1);
                self.ask_keys(tool, cx)
            }
            (MigrateStage::Selected | MigrateStage::Retry, Event::Reply(Value::Error(error))) => {
                self.fail_with_error(tool, cx, error)
            }
            (MigrateStage::Selected, _) => self.ask_keys(tool, cx),
            (MigrateStage::Declared, _) => self.next_database(tool, cx),
            (MigrateStage::End { moved }, _) => self.end(tool, cx, moved),
            (MigrateStage::Keys, Event::Reply(Value::Error(error))) => {
                if self.options.keep_error {
                    tool.print_error(cx, self.source, &error);
                    tool.error = Some(error);
                }
                self.fail(tool, cx)
            }
            (MigrateStage::Keys, Event::Reply(reply)) => self.receive_keys(tool, cx, &reply),
            (MigrateStage::Migrate, Event::Reply(Value::Error(error))) => {
                self.handle_migrate_error(tool, cx, error)
            }
            // redis-cli ignores a missing reply and carries on. The next request will then fail for
            // the same reason.
            (MigrateStage::Migrate, Event::Lost) => self.ask_keys(tool, cx),
            (MigrateStage::Migrate, _) => self.finish_batch(tool, cx),
            (MigrateStage::Owner, Event::Returned(StepResult::Unassigned(true))) => {
                self.retry_unowned_slot(tool, cx)
            }
            (MigrateStage::Owner, _) => {
                let refusal = std::mem::take(&mut self.migrate_error);
                self.fail_with_error(tool, cx, refusal)
            }
            (MigrateStage::SetOwner, _) => self.retry_migrate(tool, false),
            (MigrateStage::SourceDigests, event) => {
                match tool.check_reply(cx, self.source, event) {
                    Some(reply) => {
                        self.digests = reply.as_array().unwrap_or_default().to_vec();
                        self.stage = MigrateStage::TargetDigests;
                        Flow::Ask(self.target, self.with_keys(&["DEBUG", "DIGEST-VALUE"]))
                    }
                    None => self.fail_value_check(tool, cx),
                }
            }
            (MigrateStage::TargetDigests, event) => {
                match tool.check_reply(cx, self.target, event) {
                    Some(reply) => {
                        self.compare_digests(tool, cx, reply.as_array().unwrap_or_default())
                    }
                    None => self.fail_value_check(tool, cx),
                }
            }
            (MigrateStage::Retry, Event::Reply(_)) => self.finish_batch(tool, cx),
            (MigrateStage::Databases | MigrateStage::Keys | MigrateStage::Retry, _) => {
                self.fail(tool, cx)
            }
        }
    }

    fn receive_keys(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, reply: &Value) -> Flow {
        let keys = reply.as_array().unwrap_or_default().iter();
        self.keys = keys.filter_map(|k| k.as_bytes().map(Bytes::from)).collect();
        if self.keys.is_empty() && self.db == 0 && cx.declared.shards > 0 {
            self.stage = MigrateStage::Declared;
            return Flow::Sleep(self.time_for_declared_data(tool, cx));
        }
        if self.keys.is_empty() {
            return self.next_database(tool, cx);
        }
        self.stage = MigrateStage::Migrate;
        self.migrate(tool, false)
    }

    fn handle_migrate_error(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, error: String) -> Flow {
        let busy = error.contains("BUSYKEY");
        self.migrate_error = error;
        if !busy {
            self.stage = MigrateStage::Owner;
            return Flow::Call(vec![IsUnassigned { node: self.source, slot: self.slot }.into()]);
        }
        tool.println(cx, "\n*** Target key exists");
        if tool.options.replace {
            return self.replace(tool, cx);
        }
        tool.println(cx, "*** Checking key values on both nodes...");
        self.stage = MigrateStage::SourceDigests;
        Flow::Ask(self.source, self.with_keys(&["DEBUG", "DIGEST-VALUE"]))
    }

    fn retry_unowned_slot(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        self.stage = MigrateStage::SetOwner;
        if !tool.fixing {
            return self.retry_migrate(tool, false);
        }
        say!(
            tool,
            cx,
            "*** Slot was not served, setting owner to node {}.",
            tool.addr(self.target)
        );
        let step = SetSlot::new(self.source, self.slot, "node", self.target);
        Flow::Call(vec![SetSlot { on_error: OnError::Continue, ..step }.into()])
    }

    fn ask_keys(&mut self, tool: &Tool, cx: &Cx<'_>) -> Flow {
        self.asked_at = cx.now;
        self.stage = MigrateStage::Keys;
        Flow::ask(
            self.source,
            format!("CLUSTER GETKEYSINSLOT {} {}", self.slot, tool.options.pipeline),
        )
    }

    /// Returns how long the batches with a slot's declared keys take. Each has three round trips:
    /// GETKEYSINSLOT, MIGRATE, and that of the source to the target.
    ///
    /// redis: redis-cli.c clusterManagerMigrateKeysInSlot @7.0.15
    /// deviates: declared keys take time in the tool, but do not block the two servers.
    fn time_for_declared_data(&self, tool: &Tool, cx: &Cx<'_>) -> Dur {
        let (keys, bytes) = cx.declared.in_slots(1);
        let round_trip = cx.now.0.saturating_sub(self.asked_at.0);
        let batches = keys.div_ceil(tool.options.pipeline.max(1).into());
        Dur(3 * batches * round_trip) + cx.machine.migrate(keys, bytes)
    }

    /// valkey: valkey-cli.c clusterManagerMigrateKeysInSlot @9.1
    fn next_database(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if self.db + 1 >= self.databases {
            return self.end(tool, cx, true);
        }
        self.db += 1;
        self.stage = MigrateStage::Selected;
        Flow::ask(self.source, format!("SELECT {}", self.db))
    }

    fn migrate(&self, tool: &Tool, replace: bool) -> Flow {
        let to = tool.addr(self.target);
        let ip = to.ip.to_string();
        let port = to.port.to_string();
        let db = self.db.to_string();
        let timeout = tool.options.timeout.to_string();
        let mut words = vec!["MIGRATE", &ip, &port, "", &db, &timeout];
        if replace {
            words.push("REPLACE");
        }
        if let Some(password) = &tool.options.password {
            words.extend(["AUTH", password.as_str()]);
        }
        words.push("KEYS");
        Flow::Ask(self.source, self.with_keys(&words))
    }

    fn finish_batch(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if self.options.verbose {
            tool.print(cx, ".".repeat(self.keys.len()));
        }
        self.ask_keys(tool, cx)
    }

    fn retry_migrate(&mut self, tool: &Tool, replace: bool) -> Flow {
        self.stage = MigrateStage::Retry;
        self.migrate(tool, replace)
    }

    fn replace(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        tool.println(cx, "*** Replacing target keys...");
        self.retry_migrate(tool, true)
    }

    /// Builds a command from `words` followed by the keys in the current batch.
    fn with_keys(&self, words: &[&str]) -> Command {
        request(words).iter().chain(&self.keys).cloned().collect()
    }

    fn compare_digests(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, theirs: &[Value]) -> Flow {
        let absent = "0".repeat(40);
        let mut differing = Vec::new();
        for ((ours, theirs), key) in self.digests.iter().zip(theirs).zip(&self.keys) {
            let Some((ours, theirs)) = ours.as_str().zip(theirs.as_str()) else { continue };
            let is_on_both = ours != absent && theirs != absent;
            if is_on_both && ours != theirs {
                differing.push(String::from_utf8_lossy(key).into_owned());
            }
        }
        if differing.is_empty() {
            return self.replace(tool, cx);
        }
        let n = differing.len();
        say!(
            tool,
            cx,
            "*** Found {n} key(s) in both source node and target node having different values."
        );
        say!(tool, cx, "    Source node: {}", tool.addr(self.source));
        say!(tool, cx, "    Target node: {}", tool.addr(self.target));
        tool.println(cx, "    Keys(s):");
        for key in differing {
            say!(tool, cx, "    - {key}");
        }
        tool.println(
            cx,
            "Please fix the above key(s) manually and try again or relaunch the command ",
        );
        tool.println(cx, "with --cluster-replace option to force key overriding.");
        self.fail(tool, cx)
    }

    fn fail_value_check(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        tool.println(cx, "*** Value check failed!");
        self.fail(tool, cx)
    }

    fn fail_with_error(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, error: String) -> Flow {
        tool.print(cx, "\n");
        tool.print_error(cx, self.source, &error);
        if self.options.keep_error {
            tool.error = Some(error);
        }
        self.fail(tool, cx)
    }

    fn fail(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        self.end(tool, cx, false)
    }

    fn end(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, moved: bool) -> Flow {
        if std::mem::take(&mut self.db) > 0 {
            self.stage = MigrateStage::End { moved };
            return Flow::ask(self.source, "SELECT 0");
        }
        if !self.options.quiet {
            tool.print(cx, "\n");
        }
        if moved { Flow::Done } else { Flow::Fail }
    }
}
