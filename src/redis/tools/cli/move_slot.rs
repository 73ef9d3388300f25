//! Moving a slot with its keys from one node to another, and the smaller steps that `fix` also
//! uses.

use super::{Cx, Event, Flow, Step, Tool, Value};
use crate::base::{Bytes, address};
use crate::params::CLUSTER_DATABASES;
use crate::redis::request::{Command, request};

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
    GoOn,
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

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let error = match event {
            Event::Go => {
                if self.announced {
                    say!(t, cx, ">>> Setting {} as STABLE in {}", self.slot, t.addr(self.node));
                }
                let id = self.target.map_or(String::new(), |n| format!(" {}", t.nodes[n].id));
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
            t.error = Some(error.clone().unwrap_or_else(|| "CLUSTER SETSLOT failed to run".into()));
        } else if let Some(error) = &error {
            t.print_error(cx, self.node, error);
        }
        let replica = "ERR Please use SETSLOT only with masters.";
        match self.on_error {
            OnError::GoOn => Flow::Done,
            OnError::FailUnlessReplica if error.is_some_and(|e| e.starts_with(replica)) => {
                t.error = None;
                Flow::Done
            }
            OnError::Fail | OnError::FailUnlessReplica => Flow::Fail,
        }
    }
}

/// Asks a node who owns a slot, and stores the owner, if any, in [`Tool::found`]. On an error
/// reply, prints the error and sets [`Tool::ok`] to false. redis: redis-cli.c
/// clusterManagerGetSlotOwner @7.0.15
#[derive(Clone, Debug)]
pub(super) struct OwnerOf {
    pub node: usize,
    pub slot: u16,
}

impl OwnerOf {
    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Go) {
            return Flow::ask(self.node, "CLUSTER SLOTS");
        }
        t.found = None;
        let no_reply = matches!(event, Event::Lost);
        let Some(reply) = t.checked(cx, self.node, event) else {
            t.ok = no_reply;
            return Flow::Done;
        };
        t.ok = true;
        let holds = |row: &&Value| {
            let bound = |i: usize| row.as_array()?.get(i)?.as_int();
            let slot = i64::from(self.slot);
            bound(0).is_some_and(|first| first <= slot) && bound(1).is_some_and(|last| slot <= last)
        };
        let row = reply.as_array().unwrap_or_default().iter().find(holds);
        let id = row.and_then(|row| row.as_array()?.get(2)?.as_array()?.get(2)?.as_str());
        t.found = id.and_then(|id| t.by_id(id));
        Flow::Done
    }
}

/// Sends `CLUSTER DELSLOTS slot`. Errors are ignored if the slot is unassigned. redis: redis-cli.c
/// clusterManagerDelSlot @7.0.15
#[derive(Clone, Debug)]
pub(super) struct DelSlot {
    node: usize,
    slot: u16,
    must: bool,
    error: Option<String>,
}

impl DelSlot {
    pub fn new(node: usize, slot: u16) -> DelSlot {
        DelSlot { node, slot, must: true, error: None }
    }
    pub fn ignore_errors(self) -> DelSlot {
        DelSlot { must: false, ..self }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go if self.error.is_none() => {
                return Flow::ask(self.node, format!("CLUSTER DELSLOTS {}", self.slot));
            }
            Event::Go if t.found.is_none() && t.ok => return Flow::Done,
            Event::Go => t.print_error(cx, self.node, &self.error.take().unwrap_or_default()),
            Event::Reply(Value::Error(error)) => {
                self.error = Some(error);
                return Flow::Again(vec![OwnerOf { node: self.node, slot: self.slot }.into()]);
            }
            Event::Reply(_) => return Flow::Done,
            _ => {}
        }
        if self.must { Flow::Fail } else { Flow::Done }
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

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Go) {
            return Flow::ask(self.node, &self.commands[0]);
        }
        let first = self.asked == 0;
        let last = self.asked + 1 == self.commands.len();
        let reply = t.checked(cx, self.node, event);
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
        t.print_error(cx, self.node, error);
        Flow::Fail
    }
}

/// Finds the master with the most keys in a slot, or the first master if none has any. Stores the
/// result in [`Tool::found`].
///
/// redis: redis-cli.c clusterManagerGetNodeWithMostKeysInSlot @7.0.15
#[derive(Clone, Debug)]
pub(super) struct MostKeys {
    among: Vec<usize>,
    slot: u16,
    asked: usize,
    most: i64,
}

impl MostKeys {
    pub fn new(t: &Tool, among: &[usize], slot: u16) -> MostKeys {
        let among = among.iter().copied().filter(|&n| t.nodes[n].is_master()).collect();
        MostKeys { among, slot, asked: 0, most: 0 }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => t.found = None,
            event => {
                let node = self.among[self.asked];
                let Some(keys) = t.checked(cx, node, event).and_then(|v| v.as_int()) else {
                    t.found = None;
                    return Flow::Done;
                };
                if keys > self.most || t.found.is_none() {
                    self.most = keys;
                    t.found = Some(node);
                }
                self.asked += 1;
            }
        }
        self.among.get(self.asked).map_or(Flow::Done, |&node| Flow::count_keys(node, self.slot))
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
    pub how: MoveOptions,
    pub moved: bool,
}

impl MoveSlot {
    pub fn new(source: usize, target: usize, slot: u16, how: MoveOptions) -> MoveSlot {
        MoveSlot { source, target, slot, how, moved: false }
    }

    /// Moves the keys, but leaves the owner and the state of the slot unchanged.
    pub fn keys_only(source: usize, target: usize, slot: u16) -> MoveSlot {
        let how = MoveOptions { verbose: true, cold: true, ..MoveOptions::default() };
        MoveSlot::new(source, target, slot, how)
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, _: Event) -> Flow {
        let source = self.source;
        let target = self.target;
        let slot = self.slot;
        let how = self.how;
        if self.moved {
            if how.update {
                t.nodes[source].slots.remove(slot);
                t.nodes[target].slots.insert(slot);
            }
            return Flow::Done;
        }
        self.moved = true;
        t.error = None;
        if !how.quiet {
            let from = t.addr(source);
            let to = t.addr(target);
            t.routine();
            t.print(cx, format!("Moving slot {slot} from {from} to {to}: "));
        }
        let set = |node, state, other| SetSlot {
            print_errors: !how.keep_error,
            ..SetSlot::new(node, slot, state, other)
        };
        let keys =
            MigrateKeys { source, target, slot, how, databases: 1, ..MigrateKeys::default() };
        if how.cold {
            return Flow::Again(vec![keys.into()]);
        }
        let tolerated = if how.keep_error { OnError::FailUnlessReplica } else { OnError::GoOn };
        let mut steps: Vec<Step> = vec![
            set(target, "importing", source).into(),
            set(source, "migrating", target).into(),
            keys.into(),
            set(target, "node", target).into(),
            SetSlot { on_error: tolerated, ..set(source, "node", target) }.into(),
        ];
        let others = t.masters().into_iter().filter(|&n| n != source && n != target);
        steps.extend(others.map(|n| Step::from(set(n, "node", target))));
        Flow::Again(steps)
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
    how: MoveOptions,
    at: At,
    /// The database whose keys are being moved.
    db: u32,
    /// Number of databases on the source.
    databases: u32,
    keys: Vec<Bytes>,
    /// The source's reply to DEBUG DIGEST-VALUE.
    digests: Vec<Value>,
    /// The error reply to MIGRATE, kept while the tool looks up the slot's owner.
    refusal: String,
}

#[derive(Clone, Copy, Debug, Default)]
enum At {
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
    Again,
    /// Switching back to database 0.
    End {
        moved: bool,
    },
}

impl MigrateKeys {
    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match (self.at, event) {
            (At::Begin, _) if cx.rules.texts.cluster_databases => {
                self.at = At::Databases;
                Flow::ask(self.source, format!("CONFIG GET {CLUSTER_DATABASES}"))
            }
            (At::Begin, _) => self.ask_keys(t),
            (At::Databases, Event::Reply(reply)) => {
                let value =
                    reply.as_pairs().and_then(|pairs| pairs.first()?.1.as_str()?.parse().ok());
                self.databases = value.unwrap_or(1);
                self.ask_keys(t)
            }
            (At::Selected | At::Again, Event::Reply(Value::Error(error))) => {
                self.refused(t, cx, error)
            }
            (At::Selected, _) => self.ask_keys(t),
            (At::End { moved }, _) => self.end(t, cx, moved),
            (At::Keys, Event::Reply(Value::Error(error))) => {
                if self.how.keep_error {
                    t.print_error(cx, self.source, &error);
                    t.error = Some(error);
                }
                self.fail(t, cx)
            }
            (At::Keys, Event::Reply(reply)) => {
                let keys = reply.as_array().unwrap_or_default().iter();
                self.keys = keys.filter_map(|k| k.as_bytes().map(Bytes::from)).collect();
                if self.keys.is_empty() {
                    return self.next_database(t, cx);
                }
                self.at = At::Migrate;
                self.migrate(t, false)
            }

            (At::Migrate, Event::Reply(Value::Error(error))) => {
                let busy = error.contains("BUSYKEY");
                self.refusal = error;
                if !busy {
                    self.at = At::Owner;
                    return Flow::Again(vec![
                        OwnerOf { node: self.source, slot: self.slot }.into(),
                    ]);
                }
                t.println(cx, "\n*** Target key exists");
                if t.options.replace {
                    return self.replace(t, cx);
                }
                t.println(cx, "*** Checking key values on both nodes...");
                self.at = At::SourceDigests;
                Flow::Ask(self.source, self.with_keys(&["DEBUG", "DIGEST-VALUE"]))
            }
            // redis-cli ignores a missing reply and carries on. The next request will then fail for
            // the same reason.
            (At::Migrate, Event::Lost) => self.ask_keys(t),
            (At::Migrate, _) => self.sent(t, cx),
            (At::Owner, _) if t.found.is_none() && t.ok => {
                self.at = At::SetOwner;
                if !t.fixing {
                    return self.again(t, false);
                }
                say!(
                    t,
                    cx,
                    "*** Slot was not served, setting owner to node {}.",
                    t.addr(self.target)
                );
                let step = SetSlot::new(self.source, self.slot, "node", self.target);
                Flow::Again(vec![SetSlot { on_error: OnError::GoOn, ..step }.into()])
            }
            (At::Owner, _) => {
                let refusal = std::mem::take(&mut self.refusal);
                self.refused(t, cx, refusal)
            }
            (At::SetOwner, _) => self.again(t, false),
            (At::SourceDigests, event) => match t.checked(cx, self.source, event) {
                Some(reply) => {
                    self.digests = reply.as_array().unwrap_or_default().to_vec();
                    self.at = At::TargetDigests;
                    Flow::Ask(self.target, self.with_keys(&["DEBUG", "DIGEST-VALUE"]))
                }
                None => self.unchecked(t, cx),
            },
            (At::TargetDigests, event) => match t.checked(cx, self.target, event) {
                Some(reply) => self.compare(t, cx, reply.as_array().unwrap_or_default()),
                None => self.unchecked(t, cx),
            },
            (At::Again, Event::Reply(_)) => self.sent(t, cx),
            (At::Databases | At::Keys | At::Again, _) => self.fail(t, cx),
        }
    }

    fn ask_keys(&mut self, t: &Tool) -> Flow {
        self.at = At::Keys;
        Flow::ask(
            self.source,
            format!("CLUSTER GETKEYSINSLOT {} {}", self.slot, t.options.pipeline),
        )
    }

    /// valkey: valkey-cli.c clusterManagerMigrateKeysInSlot @9.1
    fn next_database(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if self.db + 1 >= self.databases {
            return self.end(t, cx, true);
        }
        self.db += 1;
        self.at = At::Selected;
        Flow::ask(self.source, format!("SELECT {}", self.db))
    }

    fn migrate(&self, t: &Tool, replace: bool) -> Flow {
        let to = t.addr(self.target);
        let ip = address::shown(to.ip);
        let port = to.port.to_string();
        let db = self.db.to_string();
        let timeout = t.options.timeout.to_string();
        let mut words = vec!["MIGRATE", &ip, &port, "", &db, &timeout];
        words.extend(replace.then_some("REPLACE"));
        words.extend(t.options.password.iter().flat_map(|password| ["AUTH", password.as_str()]));
        words.push("KEYS");
        Flow::Ask(self.source, self.with_keys(&words))
    }

    fn sent(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if self.how.verbose {
            t.print(cx, ".".repeat(self.keys.len()));
        }
        self.ask_keys(t)
    }

    fn again(&mut self, t: &Tool, replace: bool) -> Flow {
        self.at = At::Again;
        self.migrate(t, replace)
    }

    fn replace(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        t.println(cx, "*** Replacing target keys...");
        self.again(t, true)
    }

    /// Builds a command from `words` followed by the keys in the current batch.
    fn with_keys(&self, words: &[&str]) -> Command {
        request(words).iter().chain(&self.keys).cloned().collect()
    }

    fn compare(&mut self, t: &mut Tool, cx: &mut Cx<'_>, theirs: &[Value]) -> Flow {
        let absent = "0".repeat(40);
        let pairs = self.digests.iter().zip(theirs).zip(&self.keys);
        let differing: Vec<String> = pairs
            .filter_map(|((mine, its), key)| {
                let mine = mine.as_str()?;
                let its = its.as_str()?;
                let both = mine != absent && its != absent;
                (both && mine != its).then(|| String::from_utf8_lossy(key).into_owned())
            })
            .collect();
        if differing.is_empty() {
            return self.replace(t, cx);
        }
        let n = differing.len();
        say!(
            t,
            cx,
            "*** Found {n} key(s) in both source node and target node having different values."
        );
        say!(t, cx, "    Source node: {}", t.addr(self.source));
        say!(t, cx, "    Target node: {}", t.addr(self.target));
        t.println(cx, "    Keys(s):");
        for key in differing {
            say!(t, cx, "    - {key}");
        }
        t.println(
            cx,
            "Please fix the above key(s) manually and try again or relaunch the command ",
        );
        t.println(cx, "with --cluster-replace option to force key overriding.");
        self.fail(t, cx)
    }

    fn unchecked(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        t.println(cx, "*** Value check failed!");
        self.fail(t, cx)
    }

    fn refused(&mut self, t: &mut Tool, cx: &mut Cx<'_>, error: String) -> Flow {
        t.print(cx, "\n");
        t.print_error(cx, self.source, &error);
        if self.how.keep_error {
            t.error = Some(error);
        }
        self.fail(t, cx)
    }

    fn fail(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        self.end(t, cx, false)
    }

    fn end(&mut self, t: &mut Tool, cx: &mut Cx<'_>, moved: bool) -> Flow {
        if std::mem::take(&mut self.db) > 0 {
            self.at = At::End { moved };
            return Flow::ask(self.source, "SELECT 0");
        }
        if !self.how.quiet {
            t.print(cx, "\n");
        }
        if moved { Flow::Done } else { Flow::Fail }
    }
}
