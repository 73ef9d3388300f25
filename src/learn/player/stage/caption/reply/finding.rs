//! Says what has come of a command in this run.

use super::Reply;
use crate::player::last_action::{LastAction, Snapshot};
use crate::player::stage::labels::key_name;
use crate::player::stage::{Scene, followed::error_code};
use crate::player::transcript::{CommandExchange, CommandStatus};
use engine::base::{Id, tr};
use engine::redis::server::command::CommandFlags;
use engine::trace::HostId;
use engine::world::World;
use slot::{hash_tag, key_slot};

/// The prefixes with which redis-cli marks a complaint.
const COMPLAINT_MARKS: [&str; 4] = ["[ERR] ", "[WARNING] ", "*** WARNING", "*** Cluster seems"];

impl Scene<'_> {
    /// Says what has come of a command in this run. Its general meaning is not included.
    pub(in crate::player::stage::caption) fn explain_outcome(
        &self,
        reply: &Reply<'_>,
        last: &LastAction<'_>,
    ) -> Vec<String> {
        let Some(node) = self.last_asked(reply) else { return self.tool_outcome(reply.exchange) };
        let name = self.name(node);
        let snapshot = || self.accounts.around_action.of(self.timeline, last);
        match (reply.exchange.status, reply.error()) {
            (CommandStatus::Refused, _) => vec![tr!(
                "The command never reached {name}, so it has done nothing.",
                "命令没有到达 {name}，所以什么也没做。"
            )],
            (CommandStatus::Pending, _) => vec![tr!(
                "{name} has not replied to the command yet.",
                "{name} 还没有响应这条命令。"
            )],
            (CommandStatus::Failed, None) => self.tool_outcome(reply.exchange),
            (CommandStatus::Failed, Some(error)) => {
                self.examine_error(reply, error, node, &snapshot())
            }
            (CommandStatus::Done, _) => self.examine_success(reply, node, &snapshot().before),
        }
    }

    fn tool_outcome(&self, exchange: &CommandExchange) -> Vec<String> {
        if exchange.status == CommandStatus::Pending {
            return vec![tr!("redis-cli is still at work.", "redis-cli 还在执行。")];
        }
        let is_complaint = |line: &str| COMPLAINT_MARKS.iter().any(|mark| line.starts_with(mark));
        let has_complaint = exchange.reply.iter().any(|line| is_complaint(line));
        if !has_complaint && exchange.status == CommandStatus::Done {
            return Vec::new();
        }
        vec![tr!(
            "redis-cli reports a problem in its output.",
            "redis-cli 发现了问题，详见它的输出。"
        )]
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

    fn examine_error(
        &self,
        reply: &Reply<'_>,
        error: &str,
        node: usize,
        snapshot: &Snapshot,
    ) -> Vec<String> {
        let host = HostId::new(node);
        let name = self.name(node);
        let keys = reply.keys();
        if let Some(key) = keys.first()
            && let Some(to) = self.redirection_target(error)
        {
            return vec![self.describe_redirection(key, error, node, to, &snapshot.before)];
        }
        if error_code(error) == "CROSSSLOT"
            && let Some(one) = keys.first()
            && let Some(other) = keys.iter().find(|key| key_slot(key) != key_slot(one))
        {
            return vec![self.describe_different_slots(one, other, name)];
        }
        if reply.meaning().is_some() && error_code(error) != "READONLY" {
            return vec![tr!("{name} has refused the command.", "{name} 拒绝了这条命令。")];
        }
        let takers = snapshot.takers(reply.words());
        let Some(takers) = takers.filter(|it| !it.is_empty() && !it.contains(&host)) else {
            return vec![self.describe_error(error, name)];
        };
        let has_same_role =
            |taker: &HostId| snapshot.before.view_role(*taker) == snapshot.before.view_role(host);
        let rejection = if takers.iter().any(has_same_role) {
            self.describe_error(error, name)
        } else {
            let role = self.describe_role(self.role_in(&snapshot.before, node));
            tr!("{name}, {role}, has refused the command.", "{name} 是{role}，它拒绝了这条命令。")
        };
        let takers = self.listed(takers);
        vec![rejection, tr!("{takers} would have accepted it.", "发给 {takers} 则可以执行。")]
    }

    /// Returns the node that a MOVED or an ASK names.
    fn redirection_target(&self, error: &str) -> Option<usize> {
        let ["MOVED" | "ASK", _, address] = Vec::from_iter(error.split(' '))[..] else {
            return None;
        };
        self.node_at(address)
    }

    fn examine_success(&self, reply: &Reply<'_>, node: usize, before: &World) -> Vec<String> {
        let name = self.name(node);
        if reply.exchange.reply.first().is_some_and(|line| &**line == "QUEUED") {
            return vec![tr!(
                "{name} has only queued the command, until EXEC.",
                "{name} 只是把命令排入队列，EXEC 时才会执行。"
            )];
        }
        let Some(key) = reply.keys().into_iter().next() else {
            let Some(summary) = reply.summary() else { return Vec::new() };
            return vec![tr!(
                "{name} has run the command for itself alone: “{summary}”.",
                "{name} 执行了这条命令，它只涉及这一个节点：“{summary}”。"
            )];
        };
        let host = HostId::new(node);
        let mut findings = Vec::from_iter(self.describe_route(reply, &key, name));
        if let Some(master) = before.followed_by(host) {
            let master = self.name(master.index());
            findings.push(tr!(
                "{name} has used its own copy, which can differ from that of its master \
                 {master}.",
                "{name} 用的是自己的副本，可能与它的主节点 {master} 不一致。"
            ));
        } else if reply.has_flag(CommandFlags::WRITE) {
            findings.push(self.describe_write(name));
        } else if !self.is_cluster() {
            findings.push(tr!(
                "{name} has answered as a master, from its own memory.",
                "{name} 作为主节点，用自己内存里的数据作了回复。"
            ));
        }
        if reply.has_flag(CommandFlags::READONLY) {
            findings.extend(self.describe_read(&key, host, before));
        }
        findings
    }

    /// Says how a key has led to the node that served it.
    fn describe_route(&self, reply: &Reply<'_>, key: &[u8], name: &str) -> Option<String> {
        let place = self.describe_slot_of(key);
        match reply.exchange.redirects.first() {
            Some(hop) => {
                let asked = reply.addressee(self.world).map_or("", |asked| self.name(asked));
                let code = error_code(&hop.error);
                Some(tr!(
                    "{place}, so {asked} replied {code}, and redis-cli went on to {name}.",
                    "{place}，所以 {asked} 返回 {code}，redis-cli 随即转向 {name}。"
                ))
            }
            None if self.is_cluster() => {
                Some(tr!("{place}, and {name} has served it.", "{place}，由 {name} 处理。"))
            }
            None => None,
        }
    }

    fn describe_redirection(
        &self,
        key: &[u8],
        error: &str,
        from: usize,
        to: usize,
        before: &World,
    ) -> String {
        let is_replica_of_owner = before.followed_by(HostId::new(from)) == Some(HostId::new(to));
        let place = self.describe_slot_of(key);
        let from = self.name(from);
        let to = self.name(to);
        if error_code(error) == "ASK" {
            tr!(
                "{place}, which is moving to {to}, and {from} replied ASK because it lacks the \
                 key.",
                "{place}，这个槽正在迁往 {to}，而 {from} 上没有这个键，所以返回 ASK。"
            )
        } else if is_replica_of_owner {
            tr!(
                "{place}, and the replica {from} replied MOVED, because it serves only reads \
                 after READONLY.",
                "{place}，从节点 {from} 只在 READONLY 之后提供读取，所以返回 MOVED。"
            )
        } else {
            tr!(
                "{place}, so {from} replied MOVED and named {to} as its owner.",
                "{place}，所以 {from} 返回 MOVED，指出这个槽归 {to}。"
            )
        }
    }

    fn describe_different_slots(&self, one: &[u8], other: &[u8], name: &str) -> String {
        let [slot, other_slot] = [one, other].map(key_slot);
        let [one, other] = [one, other].map(key_name);
        tr!(
            "{one} is in slot {slot} and {other} in slot {other_slot}, so {name} has refused.",
            "{one} 在槽 {slot}，{other} 在槽 {other_slot}，所以 {name} 拒绝执行。"
        )
    }

    fn describe_error(&self, error: &str, name: &str) -> String {
        let first_sentence = error.split(". ").next().unwrap_or(error);
        let why = first_sentence.trim_start_matches("ERR ").trim_end_matches(['.', ' ']);
        tr!("{name} has refused the command: “{why}”.", "{name} 拒绝了这条命令，理由是“{why}”。")
    }

    fn describe_write(&self, name: &str) -> String {
        if self.is_cluster() {
            tr!(
                "{name} replied without waiting for a replica.",
                "{name} 没有等从节点，就直接回复了。"
            )
        } else {
            tr!(
                "{name} has taken the write as a master, and replied without waiting for a \
                 replica.",
                "{name} 作为主节点接受了写入，没有等从节点就回复了。"
            )
        }
    }

    /// Compares the value that a read has found with the learner's latest write. `before` is the
    /// world just before the read. Returns `None` if there is nothing to say.
    fn describe_read(&self, key: &[u8], node: HostId, before: &World) -> Option<String> {
        // A write that was still on its way may have arrived before the read, or after it.
        if before.tools().any(|tool| !tool.is_done()) {
            return None;
        }
        let stored = before.stored_key(node, key);
        let write = before.last_write().filter(|write| *write.key == *key);
        let written = write.filter(|it| it.after != it.before).and_then(|it| it.after.as_ref());
        let now_ms = before.hosts[node].clock.read(before.now()).ms();
        let has_expired = written.and_then(|it| it.expires).is_some_and(|at| at < now_ms);
        let node = self.name(node.index());
        let key = key_name(key);
        match (stored, written) {
            _ if has_expired => Some(tr!("{key} has expired.", "{key} 已经过期。")),
            (Some(stored), Some(written)) if stored.object == written.object => Some(tr!(
                "{node} has the value of the latest write.",
                "{node} 上有最近一次写入的值。"
            )),
            (_, Some(_)) => Some(tr!(
                "{node} does not have the value that was last written to {key}.",
                "{node} 上没有最近一次写入 {key} 的值。"
            )),
            (None, None) => Some(tr!("{node} has no key {key}.", "{node} 上没有键 {key}。")),
            (Some(_), None) => None,
        }
    }

    fn describe_slot_of(&self, key: &[u8]) -> String {
        let slot = key_slot(key);
        let tag = hash_tag(key);
        let name = key_name(key);
        if tag.len() == key.len() {
            return tr!("The key {name} is in slot {slot}", "键 {name} 在槽 {slot}");
        }
        let tag = key_name(tag);
        tr!(
            "Only the tag {tag} is hashed, so {name} is in slot {slot}",
            "只有标签 {tag} 参与计算，所以 {name} 在槽 {slot}"
        )
    }
}
