//! What the reply to the latest command means.

use super::phrasebook::{self, Meaning};
use crate::base::{Bytes, Id, tr};
use crate::files::printable;
use crate::player::last_action::{LastAction, Snapshot};
use crate::player::stage::Scene;
use crate::player::stage::followed::{error_code, key_name, shortened, words_of};
use crate::player::transcript::{CommandExchange, CommandStatus};
use crate::redis::server::command::{self, CommandFlags};
use crate::redis::tools::cli::{CommandLine, Operation};
use crate::slot::{hash_tag, key_slot};
use crate::trace::HostId;
use crate::world::probe::last_write::keys_of;
use crate::world::{World, plan::Action};

/// The characters of an error that a caption quotes.
const MAX_QUOTE: usize = 100;

/// A command whose reply the caption explains.
pub(super) struct Reply<'a> {
    pub exchange: &'a CommandExchange,
    pub action: &'a Action,
}

impl Reply<'_> {
    /// Returns the words of the Redis command, or those from `--cluster` on.
    fn words(&self) -> &[String] {
        if let Action::RedisCli { words, .. } = self.action
            && let Some(first) = words.iter().position(|word| word == "--cluster")
        {
            return &words[first..];
        }
        self.action.request().unwrap_or_default()
    }

    /// Returns the node that the command was sent to first.
    fn addressee(&self, w: &World) -> Option<usize> {
        let Action::RedisCli { words, .. } = self.action else {
            return self.exchange.host.map(HostId::index);
        };
        let Operation::Command(call) = CommandLine::parse(words).ok()?.operation else {
            return None;
        };
        w.plan.nodes.iter().position(|node| node.listens_at(call.addr))
    }

    fn has_flag(&self, flag: CommandFlags) -> bool {
        command::find(&words_of(self.words())).is_some_and(|it| it.spec.flags.contains(flag))
    }

    fn is_cluster_tool(&self) -> bool {
        self.words().first().is_some_and(|word| word == "--cluster")
    }

    fn keys(&self) -> Vec<Bytes> {
        keys_of(&words_of(self.words()))
    }

    fn error(&self) -> Option<&str> {
        let last = self.exchange.reply.last().and_then(|line| line.strip_prefix("(error) "));
        last.or_else(|| self.exchange.reply.first()?.strip_prefix("(error) "))
    }

    /// Returns the meaning of the error, of the setting that the command names, or of the command.
    pub fn meaning(&self) -> Option<&'static Meaning> {
        if self.exchange.status == CommandStatus::Refused {
            return None;
        }
        let has_succeeded = self.exchange.status == CommandStatus::Done;
        let of_error = self.error().and_then(|error| phrasebook::error(error_code(error)));
        of_error
            .or_else(|| phrasebook::setting(self.setting_name()?))
            .or_else(|| phrasebook::command(self.words(), has_succeeded))
    }

    fn setting_name(&self) -> Option<&str> {
        let (command, arguments) = self.words().split_first()?;
        match (command.to_lowercase().as_str(), arguments) {
            ("config", [_, name, ..]) | ("sentinel", [_, _, name, ..]) => Some(name),
            _ => None,
        }
    }

    pub fn lesson(&self, is_cluster: bool) -> Option<&'static str> {
        match self.meaning().and_then(|meaning| meaning.lesson) {
            None if is_cluster => self.lesson_on_key(),
            lesson => lesson,
        }
    }

    fn lesson_on_key(&self) -> Option<&'static str> {
        let key = self.keys().into_iter().next()?;
        let has_tag = hash_tag(&key).len() < key.len();
        match self.exchange.redirects.first() {
            Some(hop) => phrasebook::error(error_code(&hop.error))?.lesson,
            None if has_tag => Some("lessons/08-hash-tags"),
            None => Some("lessons/06-hash-slots"),
        }
    }
}

/// How the value that a read has found compares with the learner's latest write.
enum ReadValue {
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

impl Scene<'_> {
    /// Says what has come of a command in this run. Its general meaning is not included.
    pub(super) fn explain_outcome(&self, reply: &Reply<'_>, last: &LastAction<'_>) -> Vec<String> {
        if reply.is_cluster_tool() {
            return Vec::from_iter(self.explain_tool(reply.exchange));
        }
        let hops = &reply.exchange.redirects;
        let node = match hops.last() {
            Some(hop) => self.node_at(&hop.to.to_string()),
            None => reply.addressee(self.world),
        };
        let Some(node) = node else {
            return Vec::from_iter(self.explain_tool(reply.exchange));
        };
        let name = self.name(node);
        let snapshot = || self.accounts.around_action.of(self.timeline, last);
        match reply.exchange.status {
            CommandStatus::Refused => vec![tr!(
                self.lang,
                "The command never reached {name}, so it has done nothing.",
                "命令没有到达 {name}，所以什么也没做。"
            )],
            CommandStatus::Pending => vec![tr!(
                self.lang,
                "{name} has not replied to the command yet.",
                "{name} 还没有响应这条命令。"
            )],
            CommandStatus::Failed => self.explain_error(reply, node, &snapshot()),
            CommandStatus::Done => self.explain_success(reply, node, &snapshot()),
        }
    }

    /// Quotes the complaint of redis-cli, or says that it is still at work.
    fn explain_tool(&self, exchange: &CommandExchange) -> Option<String> {
        if exchange.status == CommandStatus::Pending {
            return Some(tr!(self.lang, "redis-cli is still at work.", "redis-cli 还在执行。"));
        }
        let marks = ["[ERR] ", "[WARNING] ", "*** "];
        let marked = |mark: &&str| exchange.reply.iter().find(|line| line.starts_with(*mark));
        let last =
            if exchange.status == CommandStatus::Done { None } else { exchange.reply.last() };
        let line = marks.iter().find_map(marked).or(last)?;
        let complaint = printable(line.trim_start_matches("*** ").trim_end_matches(['.', '!']));
        Some(tr!(self.lang, "redis-cli reports: {complaint}.", "redis-cli 报告：{complaint}。"))
    }

    fn explain_error(&self, reply: &Reply<'_>, node: usize, snapshot: &Snapshot) -> Vec<String> {
        let Some(error) = reply.error() else {
            return Vec::from_iter(self.explain_tool(reply.exchange));
        };
        let keys = reply.keys();
        let name = self.name(node);
        if let (Some(key), Some(target)) = (keys.first(), self.redirection_target(error)) {
            return vec![self.explain_redirection(key, error_code(error), node, target, snapshot)];
        }
        if error_code(error) == "CROSSSLOT"
            && let Some(sentence) = self.explain_different_slots(&keys, name)
        {
            return vec![sentence];
        }
        let role = self.role_in(&snapshot.before, node);
        let mut sentences = vec![match error.strip_prefix("ERR ") {
            Some(reason) => tr!(
                self.lang,
                "{name}, {role}, has refused the command: “{}”.",
                "{name} 是{role}，它拒绝了这条命令：“{}”。",
                shortened(&printable(reason.trim_end_matches(['.', ' '])), MAX_QUOTE)
            ),
            None => tr!(
                self.lang,
                "{name}, {role}, has refused the command.",
                "{name} 是{role}，它拒绝了这条命令。"
            ),
        }];
        let takers = snapshot.takers(reply.words());
        if let Some(takers) = takers.filter(|it| !it.is_empty() && !it.contains(&HostId::new(node)))
        {
            let takers = self.listed(takers);
            sentences.push(tr!(
                self.lang,
                "{takers} would have accepted it.",
                "发给 {takers} 则可以执行。"
            ));
        }
        sentences
    }

    fn explain_different_slots(&self, keys: &[Bytes], name: &str) -> Option<String> {
        let mut slots = keys.iter().map(|key| (key, key_slot(key)));
        let (one, slot) = slots.next()?;
        let (other, other_slot) = slots.find(|(_, other)| *other != slot)?;
        let one = key_name(one);
        let other = key_name(other);
        Some(tr!(
            self.lang,
            "{one} is in slot {slot} and {other} in slot {other_slot}, so {name} has refused.",
            "{one} 在槽 {slot}，{other} 在槽 {other_slot}，所以 {name} 拒绝执行。"
        ))
    }

    /// Returns the node that a MOVED or an ASK names.
    fn redirection_target(&self, error: &str) -> Option<usize> {
        let ["MOVED" | "ASK", _, address] = Vec::from_iter(error.split(' '))[..] else {
            return None;
        };
        self.node_at(address)
    }

    fn explain_redirection(
        &self,
        key: &[u8],
        code: &str,
        from: usize,
        to: usize,
        snapshot: &Snapshot,
    ) -> String {
        let place = self.describe_slot_of(key);
        let is_its_replica =
            snapshot.before.followed_by(HostId::new(from)) == Some(HostId::new(to));
        let from = self.name(from);
        let to = self.name(to);
        if code == "ASK" {
            tr!(
                self.lang,
                "{place}, which is moving to {to}. {from} does not have the key, so it replied ASK.",
                "{place}，这个槽正在迁往 {to}。{from} 上没有这个键，所以返回 ASK。"
            )
        } else if is_its_replica {
            tr!(
                self.lang,
                "{place}. {from} replied MOVED and named its master {to}: a replica takes no writes, and \
                 reads only after READONLY.",
                "{place}。{from} 返回 MOVED，指向它的主节点 {to}：从节点不接受写入，READONLY \
                 之后才提供读取。"
            )
        } else {
            tr!(
                self.lang,
                "{place}, so {from} replied MOVED and named {to} as its owner.",
                "{place}，所以 {from} 返回 MOVED，指出这个槽归 {to}。"
            )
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

    fn explain_success(&self, reply: &Reply<'_>, node: usize, snapshot: &Snapshot) -> Vec<String> {
        let name = self.name(node);
        if reply.exchange.reply.first().is_some_and(|line| &**line == "QUEUED") {
            return vec![tr!(
                self.lang,
                "{name} has only queued the command. EXEC will run it.",
                "{name} 只是把命令排入队列，EXEC 时才会执行。"
            )];
        }
        let Some(key) = reply.keys().into_iter().next() else {
            return Vec::from_iter(self.summary_of(reply, name));
        };
        let mut sentences = Vec::from_iter(self.explain_route(reply, &key, name));
        sentences.extend(self.explain_role(reply, node, &snapshot.before));
        if reply.has_flag(CommandFlags::READONLY) {
            sentences.extend(self.explain_read(&key, node, &snapshot.before));
        }
        sentences
    }

    /// Says how a key has led to the node with this name.
    fn explain_route(&self, reply: &Reply<'_>, key: &[u8], name: &str) -> Option<String> {
        let place = self.describe_slot_of(key);
        match reply.exchange.redirects.first() {
            Some(hop) => {
                let asked = reply.addressee(self.world).map_or("", |asked| self.name(asked));
                Some(tr!(
                    self.lang,
                    "{place}, so {asked} replied {}, and redis-cli went on to {name}.",
                    "{place}，所以 {asked} 返回 {}，redis-cli 随即转向 {name}。",
                    error_code(&hop.error)
                ))
            }
            None if self.is_cluster() => Some(tr!(
                self.lang,
                "{place}, and {name} has served it.",
                "{place}，由 {name} 处理。"
            )),
            None => None,
        }
    }

    /// Says what it means that a master or a replica has served the command.
    fn explain_role(&self, reply: &Reply<'_>, node: usize, before: &World) -> Option<String> {
        let name = self.name(node);
        let master = before.followed_by(HostId::new(node)).map(|master| self.name(master.index()));
        let is_write = reply.has_flag(CommandFlags::WRITE);
        Some(match master {
            Some(master) => tr!(
                self.lang,
                "{name} has used its own copy, which can differ from that of its master {master}.",
                "{name} 用的是自己的副本，可能与它的主节点 {master} 不一致。"
            ),
            None if is_write && self.is_cluster() => tr!(
                self.lang,
                "{name} replied without waiting for a replica.",
                "{name} 没有等从节点，就直接回复了。"
            ),
            None if is_write => tr!(
                self.lang,
                "{name} has taken the write as a master, and replied without waiting for a replica.",
                "{name} 作为主节点接受了写入，没有等从节点就回复了。"
            ),
            None if self.is_cluster() => return None,
            None => tr!(
                self.lang,
                "{name} has answered as a master, from its own memory.",
                "{name} 作为主节点，用自己内存里的数据作了回复。"
            ),
        })
    }

    fn explain_read(&self, key: &[u8], node: usize, before: &World) -> Option<String> {
        let value = ReadValue::of(key, HostId::new(node), before)?;
        let node = self.name(node);
        let key = key_name(key);
        Some(match value {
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
        })
    }

    /// Describes a command that the phrasebook lacks, with the words of its help.
    fn summary_of(&self, reply: &Reply<'_>, node: &str) -> Option<String> {
        if reply.meaning().is_some() {
            return None;
        }
        let summary = command::find(&words_of(reply.words()))?.spec.summary.trim_end_matches('.');
        Some(tr!(
            self.lang,
            "{node} has run the command for itself alone: “{summary}”.",
            "{node} 执行了这条命令，它只涉及这一个节点：“{summary}”。"
        ))
    }
}
