//! Which failures a scenario has expected. They are its point, and no news.

use super::{Failure, Operation, OperationKind, Operations};
use engine::base::SimTime;
use engine::check::{Expect, Outcome};
use engine::world::World;

impl Operations {
    /// Returns the operations that have failed, although no expectation is about their failure.
    pub fn unforeseen_failures(&self, outcome: &Outcome) -> Vec<&Operation> {
        let failed = self.all.iter().filter(|operation| operation.failure().is_some());
        failed.filter(|operation| !self.is_foreseen(operation, outcome)).collect()
    }

    /// Returns whether the scenario checks how an operation has failed, or what that has left.
    pub fn is_foreseen(&self, operation: &Operation, outcome: &Outcome) -> bool {
        let w = &outcome.world;
        outcome.expectations.iter().any(|expectation| {
            let at = w.formed_at.unwrap_or_default() + expectation.at;
            at >= operation.span.to && self.is_about(operation, &expectation.expect, at, w)
        })
    }

    fn is_about(&self, operation: &Operation, expect: &Expect, at: SimTime, w: &World) -> bool {
        let Some(failure) = operation.failure() else { return false };
        let moves_slots = operation.slots_moved.is_some();
        let is_failover = matches!(failure, Failure::Abandoned(_)) && !moves_slots;
        match expect {
            Expect::Reply { node, .. } => {
                matches!(failure, Failure::Error(_)) && self.has_last_reply(operation, node, at, w)
            }
            Expect::RedisCli { exit, prints } => {
                // valkey-cli exits with 0 after a failed move, so that code foresees nothing.
                let has_error_code = operation.exit.is_some_and(|exit| exit.code != 0);
                let is_quoted = prints.as_deref().zip(operation.complaint());
                let is_checked = has_error_code && *exit != Some(0)
                    || is_quoted
                        .is_some_and(|(text, line)| line.contains(text) || text.contains(line));
                is_checked && self.last_tool(at) == Some(operation)
            }
            Expect::NoFailover { .. } => is_failover,
            Expect::Role { node, .. } => {
                is_failover && operation.requests.iter().any(|it| w.host(node) == Some(it.node))
            }
            Expect::Slots { .. } => moves_slots,
            Expect::Happened { what, .. } => match what.name() {
                "move-failed" => moves_slots,
                "file-missing" => *failure == Failure::NoSuchFile,
                name => is_failover && operation.complaint() == Some(name),
            },
            _ => false,
        }
    }

    /// Returns whether the last reply of a node at this time is one to the operation.
    fn has_last_reply(&self, operation: &Operation, node: &str, at: SimTime, w: &World) -> bool {
        let requests = self.all.iter().flat_map(|operation| &operation.requests);
        let mut own = requests.filter(|request| w.host(node) == Some(request.node));
        let last = own.rfind(|request| request.reply.as_ref().is_some_and(|reply| reply.at <= at));
        last.is_some_and(|request| operation.requests.contains(request))
    }

    fn last_tool(&self, at: SimTime) -> Option<&Operation> {
        self.all.iter().rfind(|it| it.kind == OperationKind::RedisCli && it.span.from <= at)
    }
}
