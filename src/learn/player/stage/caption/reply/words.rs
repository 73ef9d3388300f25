//! The sentences about what has come of a command.

use super::Reply;
use super::finding::{ReadValue, RedirectReason, ReplyFinding, ReplyOutcome};
use crate::base::tr;
use crate::learn::player::last_action::LastAction;
use crate::learn::player::stage::Scene;
use crate::learn::player::stage::labels::key_name;
use crate::slot::{hash_tag, key_slot};

impl Scene<'_> {
    /// Says what has come of a command in this run. Its general meaning is not included.
    pub(in crate::learn::player::stage::caption) fn explain_outcome(
        &self,
        reply: &Reply<'_>,
        last: &LastAction<'_>,
    ) -> Vec<String> {
        let Some(outcome) = self.reply_outcome(reply, last) else { return Vec::new() };
        match outcome {
            ReplyOutcome::ToolAtWork => {
                vec![tr!(self.lang, "redis-cli is still at work.", "redis-cli 还在执行。")]
            }
            ReplyOutcome::ToolComplaint => vec![tr!(
                self.lang,
                "redis-cli reports a problem in its output.",
                "redis-cli 发现了问题，详见它的输出。"
            )],
            ReplyOutcome::AtNode { node, findings } => {
                findings.into_iter().map(|it| self.describe_finding(it, self.name(node))).collect()
            }
        }
    }

    fn describe_finding(&self, finding: ReplyFinding<'_>, name: &str) -> String {
        match finding {
            ReplyFinding::NeverReached => tr!(
                self.lang,
                "The command never reached {name}, so it has done nothing.",
                "命令没有到达 {name}，所以什么也没做。"
            ),
            ReplyFinding::Unanswered => tr!(
                self.lang,
                "{name} has not replied to the command yet.",
                "{name} 还没有响应这条命令。"
            ),
            ReplyFinding::Redirected { key, to, why } => {
                self.describe_redirection(&key, why, name, self.name(to))
            }
            ReplyFinding::DifferentSlots { one, other } => {
                self.describe_different_slots(&one, &other, name)
            }
            ReplyFinding::Rejected => {
                tr!(self.lang, "{name} has refused the command.", "{name} 拒绝了这条命令。")
            }
            ReplyFinding::RejectedWithError(error) => {
                let first_sentence = error.split(". ").next().unwrap_or(error);
                let why = first_sentence.trim_start_matches("ERR ").trim_end_matches(['.', ' ']);
                tr!(
                    self.lang,
                    "{name} has refused the command: “{why}”.",
                    "{name} 拒绝了这条命令，理由是“{why}”。"
                )
            }
            ReplyFinding::RejectedForRole(role) => {
                let role = self.describe_role(role);
                tr!(
                    self.lang,
                    "{name}, {role}, has refused the command.",
                    "{name} 是{role}，它拒绝了这条命令。"
                )
            }
            ReplyFinding::AcceptableTo(takers) => {
                let takers = self.listed(&takers);
                tr!(self.lang, "{takers} would have accepted it.", "发给 {takers} 则可以执行。")
            }
            ReplyFinding::Queued => tr!(
                self.lang,
                "{name} has only queued the command, until EXEC.",
                "{name} 只是把命令排入队列，EXEC 时才会执行。"
            ),
            ReplyFinding::RanLocally(summary) => tr!(
                self.lang,
                "{name} has run the command for itself alone: “{summary}”.",
                "{name} 执行了这条命令，它只涉及这一个节点：“{summary}”。"
            ),
            ReplyFinding::ServedDirectly(key) => {
                let place = self.describe_slot_of(&key);
                tr!(self.lang, "{place}, and {name} has served it.", "{place}，由 {name} 处理。")
            }
            ReplyFinding::ServedAfterRedirect { key, asked, code } => {
                let place = self.describe_slot_of(&key);
                let asked = asked.map_or("", |asked| self.name(asked));
                tr!(
                    self.lang,
                    "{place}, so {asked} replied {code}, and redis-cli went on to {name}.",
                    "{place}，所以 {asked} 返回 {code}，redis-cli 随即转向 {name}。"
                )
            }
            ReplyFinding::UsedCopyOf(master) => {
                let master = self.name(master);
                tr!(
                    self.lang,
                    "{name} has used its own copy, which can differ from that of its master \
                     {master}.",
                    "{name} 用的是自己的副本，可能与它的主节点 {master} 不一致。"
                )
            }
            ReplyFinding::WroteAsMaster if self.is_cluster() => tr!(
                self.lang,
                "{name} replied without waiting for a replica.",
                "{name} 没有等从节点，就直接回复了。"
            ),
            ReplyFinding::WroteAsMaster => tr!(
                self.lang,
                "{name} has taken the write as a master, and replied without waiting for a \
                 replica.",
                "{name} 作为主节点接受了写入，没有等从节点就回复了。"
            ),
            ReplyFinding::ReadAsMaster => tr!(
                self.lang,
                "{name} has answered as a master, from its own memory.",
                "{name} 作为主节点，用自己内存里的数据作了回复。"
            ),
            ReplyFinding::Read(key, value) => self.describe_read(&key, value, name),
        }
    }

    fn describe_redirection(
        &self,
        key: &[u8],
        why: RedirectReason,
        from: &str,
        to: &str,
    ) -> String {
        let place = self.describe_slot_of(key);
        match why {
            RedirectReason::SlotIsMoving => tr!(
                self.lang,
                "{place}, which is moving to {to}, and {from} replied ASK because it lacks the \
                 key.",
                "{place}，这个槽正在迁往 {to}，而 {from} 上没有这个键，所以返回 ASK。"
            ),
            RedirectReason::IsReplicaOfOwner => tr!(
                self.lang,
                "{place}, and the replica {from} replied MOVED, because it serves only reads \
                 after READONLY.",
                "{place}，从节点 {from} 只在 READONLY 之后提供读取，所以返回 MOVED。"
            ),
            RedirectReason::OtherOwner => tr!(
                self.lang,
                "{place}, so {from} replied MOVED and named {to} as its owner.",
                "{place}，所以 {from} 返回 MOVED，指出这个槽归 {to}。"
            ),
        }
    }

    fn describe_different_slots(&self, one: &[u8], other: &[u8], name: &str) -> String {
        let [slot, other_slot] = [one, other].map(key_slot);
        let [one, other] = [one, other].map(key_name);
        tr!(
            self.lang,
            "{one} is in slot {slot} and {other} in slot {other_slot}, so {name} has refused.",
            "{one} 在槽 {slot}，{other} 在槽 {other_slot}，所以 {name} 拒绝执行。"
        )
    }

    fn describe_read(&self, key: &[u8], value: ReadValue, node: &str) -> String {
        let key = key_name(key);
        match value {
            ReadValue::Expired => tr!(self.lang, "{key} has expired.", "{key} 已经过期。"),
            ReadValue::Latest => tr!(
                self.lang,
                "{node} has the value of the latest write.",
                "{node} 上有最近一次写入的值。"
            ),
            ReadValue::Outdated => tr!(
                self.lang,
                "{node} does not have the value that was last written to {key}.",
                "{node} 上没有最近一次写入 {key} 的值。"
            ),
            ReadValue::Missing => {
                tr!(self.lang, "{node} has no key {key}.", "{node} 上没有键 {key}。")
            }
        }
    }

    fn describe_slot_of(&self, key: &[u8]) -> String {
        let slot = key_slot(key);
        let tag = hash_tag(key);
        let name = key_name(key);
        if tag.len() == key.len() {
            return tr!(self.lang, "The key {name} is in slot {slot}", "键 {name} 在槽 {slot}");
        }
        let tag = key_name(tag);
        tr!(
            self.lang,
            "Only the tag {tag} is hashed, so {name} is in slot {slot}",
            "只有标签 {tag} 参与计算，所以 {name} 在槽 {slot}"
        )
    }
}
