//! Works out what has come of a command in this run.

use std::collections::BTreeSet;

use super::Reply;
use crate::base::{Bytes, Id};
use crate::learn::player::last_action::{LastAction, Snapshot};
use crate::learn::player::stage::caption::change::NodeRole;
use crate::learn::player::stage::{Scene, followed::error_code};
use crate::learn::player::transcript::{CommandExchange, CommandStatus};
use crate::redis::server::command::CommandFlags;
use crate::slot::key_slot;
use crate::trace::HostId;
use crate::world::World;

/// The prefixes with which redis-cli marks a complaint.
const COMPLAINT_MARKS: [&str; 3] = ["[ERR] ", "[WARNING] ", "*** "];

pub(super) enum ReplyOutcome<'a> {
    ToolAtWork,
    ToolComplaint,
    AtNode { node: usize, findings: Vec<ReplyFinding<'a>> },
}

/// What the last node that was asked has done with a command.
pub(super) enum ReplyFinding<'a> {
    NeverReached,
    Unanswered,
    Redirected {
        key: Bytes,
        to: usize,
        why: RedirectReason,
    },
    DifferentSlots {
        one: Bytes,
        other: Bytes,
    },
    /// The phrasebook has the reason.
    Rejected,
    RejectedForRole(NodeRole),
    RejectedWithError(&'a str),
    AcceptableTo(BTreeSet<HostId>),
    Queued,
    /// It has run a command without keys, which has this summary in the help.
    RanLocally(&'static str),
    ServedDirectly(Bytes),
    /// The node `asked` has sent redis-cli here, with the error `code`.
    ServedAfterRedirect {
        key: Bytes,
        asked: Option<usize>,
        code: &'a str,
    },
    UsedCopyOf(usize),
    WroteAsMaster,
    ReadAsMaster,
    Read(Bytes, ReadValue),
}

#[derive(Clone, Copy)]
pub(super) enum RedirectReason {
    SlotIsMoving,
    IsReplicaOfOwner,
    OtherOwner,
}

impl Scene<'_> {
    /// Returns `None` if there is nothing to say.
    pub(super) fn reply_outcome<'r>(
        &self,
        reply: &'r Reply<'_>,
        last: &LastAction<'_>,
    ) -> Option<ReplyOutcome<'r>> {
        let Some(node) = self.last_asked(reply) else { return tool_outcome(reply.exchange) };
        let snapshot = || self.accounts.around_action.of(self.timeline, last);
        let findings = match (reply.exchange.status, reply.error()) {
            (CommandStatus::Refused, _) => vec![ReplyFinding::NeverReached],
            (CommandStatus::Pending, _) => vec![ReplyFinding::Unanswered],
            (CommandStatus::Failed, None) => return tool_outcome(reply.exchange),
            (CommandStatus::Failed, Some(error)) => {
                self.examine_error(reply, error, node, &snapshot())
            }
            (CommandStatus::Done, _) => self.examine_success(reply, node, &snapshot().before),
        };
        Some(ReplyOutcome::AtNode { node, findings })
    }

    fn last_asked(&self, reply: &Reply<'_>) -> Option<usize> {
        if reply.is_cluster_tool() {
            return None;
        }
        match reply.exchange.redirects.last() {
            Some(hop) => self.node_at(&hop.to.to_string()),
            None => reply.addressee(self.world),
        }
    }

    fn examine_error<'r>(
        &self,
        reply: &Reply<'_>,
        error: &'r str,
        node: usize,
        snapshot: &Snapshot,
    ) -> Vec<ReplyFinding<'r>> {
        let host = HostId::new(node);
        let keys = reply.keys();
        if let Some(key) = keys.first()
            && let Some(to) = self.redirection_target(error)
        {
            let why = if error_code(error) == "ASK" {
                RedirectReason::SlotIsMoving
            } else if snapshot.before.followed_by(host) == Some(HostId::new(to)) {
                RedirectReason::IsReplicaOfOwner
            } else {
                RedirectReason::OtherOwner
            };
            return vec![ReplyFinding::Redirected { key: key.clone(), to, why }];
        }
        if error_code(error) == "CROSSSLOT"
            && let Some(one) = keys.first()
            && let Some(other) = keys.iter().find(|key| key_slot(key) != key_slot(one))
        {
            return vec![ReplyFinding::DifferentSlots { one: one.clone(), other: other.clone() }];
        }
        if reply.meaning().is_some() && error_code(error) != "READONLY" {
            return vec![ReplyFinding::Rejected];
        }
        let takers = snapshot.takers(reply.words());
        let Some(takers) = takers.filter(|it| !it.is_empty() && !it.contains(&host)) else {
            return vec![ReplyFinding::RejectedWithError(error)];
        };
        let role = self.role_in(&snapshot.before, node);
        let has_same_role =
            |taker: &HostId| snapshot.before.view_role(*taker) == snapshot.before.view_role(host);
        let rejection = if takers.iter().any(has_same_role) {
            ReplyFinding::RejectedWithError(error)
        } else {
            ReplyFinding::RejectedForRole(role)
        };
        vec![rejection, ReplyFinding::AcceptableTo(takers.clone())]
    }

    /// Returns the node that a MOVED or an ASK names.
    fn redirection_target(&self, error: &str) -> Option<usize> {
        let ["MOVED" | "ASK", _, address] = Vec::from_iter(error.split(' '))[..] else {
            return None;
        };
        self.node_at(address)
    }

    fn examine_success<'r>(
        &self,
        reply: &'r Reply<'_>,
        node: usize,
        before: &World,
    ) -> Vec<ReplyFinding<'r>> {
        if reply.exchange.reply.first().is_some_and(|line| &**line == "QUEUED") {
            return vec![ReplyFinding::Queued];
        }
        let Some(key) = reply.keys().into_iter().next() else {
            return Vec::from_iter(reply.summary().map(ReplyFinding::RanLocally));
        };
        let host = HostId::new(node);
        let mut findings = Vec::from_iter(self.route_of(reply, key.clone()));
        if let Some(master) = before.followed_by(host) {
            findings.push(ReplyFinding::UsedCopyOf(master.index()));
        } else if reply.has_flag(CommandFlags::WRITE) {
            findings.push(ReplyFinding::WroteAsMaster);
        } else if !self.is_cluster() {
            findings.push(ReplyFinding::ReadAsMaster);
        }
        if reply.has_flag(CommandFlags::READONLY)
            && let Some(value) = ReadValue::of(&key, host, before)
        {
            findings.push(ReplyFinding::Read(key, value));
        }
        findings
    }

    /// Returns how a key has led to the node that served it.
    fn route_of<'r>(&self, reply: &'r Reply<'_>, key: Bytes) -> Option<ReplyFinding<'r>> {
        match reply.exchange.redirects.first() {
            Some(hop) => Some(ReplyFinding::ServedAfterRedirect {
                key,
                asked: reply.addressee(self.world),
                code: error_code(&hop.error),
            }),
            None if self.is_cluster() => Some(ReplyFinding::ServedDirectly(key)),
            None => None,
        }
    }
}

fn tool_outcome(exchange: &CommandExchange) -> Option<ReplyOutcome<'_>> {
    if exchange.status == CommandStatus::Pending {
        return Some(ReplyOutcome::ToolAtWork);
    }
    let is_complaint = |line: &str| COMPLAINT_MARKS.iter().any(|mark| line.starts_with(mark));
    let has_complaint = exchange.reply.iter().any(|line| is_complaint(line));
    (has_complaint || exchange.status != CommandStatus::Done).then_some(ReplyOutcome::ToolComplaint)
}

/// How the value that a read has found compares with the learner's latest write.
#[derive(Clone, Copy)]
pub(super) enum ReadValue {
    Expired,
    Latest,
    Outdated,
    Missing,
}

impl ReadValue {
    /// `before` is the world just before the read. Returns `None` if there is nothing to say.
    fn of(key: &[u8], node: HostId, before: &World) -> Option<ReadValue> {
        // A write that was still on its way may have arrived before the read, or after it.
        if before.tools().any(|tool| !tool.is_done()) {
            return None;
        }
        let stored = before.stored_key(node, key);
        let write = before.last_write().filter(|write| *write.key == *key);
        let written = write.filter(|it| it.after != it.before).and_then(|it| it.after.as_ref());
        let now_ms = before.hosts[node].clock.read(before.now()).ms();
        let has_expired = written.and_then(|it| it.expires).is_some_and(|at| at < now_ms);
        match (stored, written) {
            _ if has_expired => Some(ReadValue::Expired),
            (Some(stored), Some(written)) if stored.object == written.object => {
                Some(ReadValue::Latest)
            }
            (_, Some(_)) => Some(ReadValue::Outdated),
            (None, None) => Some(ReadValue::Missing),
            (Some(_), None) => None,
        }
    }
}
