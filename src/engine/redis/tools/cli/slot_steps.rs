//! Small steps that inspect or change the state of one slot. Moving a slot and `fix` use them.

use super::step::{Event, Flow, StepResult};
use super::tool::Tool;
use crate::redis::Cx;
use crate::resp::Value;
use crate::trace::{Fact, Level};

const NOT_A_MASTER: &str = "ERR Please use SETSLOT only with masters.";
/// How else a master of Valkey refuses SETSLOT as it becomes a replica, or loses its replicas.
const BLOCKED_SOURCE: [&str; 3] =
    ["ERR Please use SETSLOT only with primaries.", "UNBLOCKED", "NOREPLICAS"];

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
    /// Whether the slot has moved once this command has succeeded.
    completes_move: bool,
    on_error: OnError,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum OnError {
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

    pub fn completing_move(self) -> SetSlot {
        SetSlot { completes_move: true, ..self }
    }

    /// Stores errors in [`Tool::error`] instead of printing them.
    pub fn keeping_errors(self) -> SetSlot {
        SetSlot { print_errors: false, ..self }
    }

    pub fn on_error(self, on_error: OnError) -> SetSlot {
        SetSlot { on_error, ..self }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => self.send(tool, cx),
            Event::Reply(Value::Error(error)) => self.handle_failure(tool, cx, Some(&error)),
            Event::Reply(_) => {
                if self.completes_move {
                    cx.note(Level::Account, || Fact::ToolMovedSlot { slot: self.slot });
                }
                Flow::Done
            }
            _ => self.handle_failure(tool, cx, None),
        }
    }

    fn send(&self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let SetSlot { node, slot, state, .. } = *self;
        if self.announced {
            say!(tool, cx, ">>> Setting {slot} as STABLE in {}", tool.addr(node));
        }
        let id = self.target.map_or(String::new(), |n| format!(" {}", tool.nodes[n].id));
        Flow::ask(node, format!("CLUSTER SETSLOT {slot} {state}{id}"))
    }

    /// `error` is `None` if there was no reply.
    fn handle_failure(&self, tool: &mut Tool, cx: &mut Cx<'_>, error: Option<&str>) -> Flow {
        if !self.print_errors {
            tool.error = Some(error.unwrap_or("CLUSTER SETSLOT failed to run").to_string());
        } else if let Some(error) = error {
            tool.print_error(cx, self.node, error);
        }
        let says = |prefix: &str| error.is_some_and(|error| error.starts_with(prefix));
        let is_blocked = BLOCKED_SOURCE.into_iter().any(says);
        let is_replica =
            says(NOT_A_MASTER) || is_blocked && cx.rules.texts.cli_ignores_blocked_source;
        match self.on_error {
            OnError::Continue => Flow::Done,
            OnError::FailUnlessReplica if is_replica => {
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
        let owner = owner_id(&reply, self.slot.into()).and_then(|id| tool.by_id(id));
        Flow::Return(StepResult::Unassigned(owner.is_none()))
    }
}

/// Returns the id of a slot's master in a reply to CLUSTER SLOTS.
fn owner_id(reply: &Value, slot: i64) -> Option<&str> {
    for row in reply.as_array()? {
        if let Some([first, last, nodes @ ..]) = row.as_array()
            && first.as_int().is_some_and(|first| first <= slot)
            && last.as_int().is_some_and(|last| slot <= last)
        {
            let [_ip, _port, id, ..] = nodes.first()?.as_array()? else { return None };
            return id.as_str();
        }
    }
    None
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
    pub fn new(node: usize, slot: u16) -> SetOwner {
        SetOwner::with(node, slot, None)
    }

    /// Like [`SetOwner::new`], but also ends the slot's importing or migrating state.
    pub fn closing(node: usize, slot: u16) -> SetOwner {
        SetOwner::with(node, slot, Some(format!("CLUSTER SETSLOT {slot} STABLE")))
    }

    fn with(node: usize, slot: u16, extra_command: Option<String>) -> SetOwner {
        let mut commands = vec![
            "MULTI".into(),
            format!("CLUSTER DELSLOTS {slot}"),
            format!("CLUSTER ADDSLOTS {slot}"),
        ];
        commands.extend(extra_command);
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
        let candidates = among.iter().copied().filter(|&n| tool.nodes[n].is_master()).collect();
        MostKeys { candidates, slot, asked: 0, best: None, max_keys: 0 }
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
