//! Scenario expectations and their human-readable descriptions.

use std::fmt;

use super::wording::{Wording, list, worded};
use super::{happening::Pattern, ledger::Cause};
use crate::base::Error;
use crate::base::error;
use crate::base::wording::grouped;
use crate::base::{Dur, Lang, Localized, listed, localized, tr};
use crate::slot::SlotSet;
use crate::trace::CantFailover;
use crate::world::probe::health::Overall;

/// A condition on a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Count {
    Exactly(u64),
    AtLeast(u64),
    AtMost(u64),
}

impl Count {
    pub fn holds(self, n: u64) -> bool {
        match self {
            Count::Exactly(want) => n == want,
            Count::AtLeast(want) => n >= want,
            Count::AtMost(want) => n <= want,
        }
    }

    /// Returns this condition if it holds for `n`. Otherwise, returns its negation, as a bound that
    /// `n` satisfies.
    pub fn otherwise(self, n: u64) -> Count {
        match self {
            _ if self.holds(n) => self,
            Count::Exactly(want) | Count::AtMost(want) if n > want => Count::AtLeast(want + 1),
            Count::Exactly(want) | Count::AtLeast(want) | Count::AtMost(want) => {
                Count::AtMost(want - 1)
            }
        }
    }

    /// Parses `5`, `>= 5`, `<= 5`, `> 5` or `< 5`.
    ///
    /// # Errors
    /// Returns a message that lists the accepted forms.
    pub fn parse(text: &str) -> Result<Count, Error> {
        let trimmed = text.trim();
        let split = trimmed.find(|c: char| c.is_ascii_digit()).unwrap_or(trimmed.len());
        let (sign, digits) = trimmed.split_at(split);
        let bad = || {
            error!(
                "`{text}` is not a condition on a number: write for example 5, \">= 5\" or \"<= \
                 5\"",
                "`{text}` 不是对数值的条件：可以写 5、\">= 5\" 或 \"<= 5\""
            )
        };
        let n: u64 = digits.parse().map_err(|_| bad())?;
        match sign.trim() {
            "" | "=" | "==" => Ok(Count::Exactly(n)),
            ">=" => Ok(Count::AtLeast(n)),
            "<=" => Ok(Count::AtMost(n)),
            ">" => n.checked_add(1).map(Count::AtLeast).ok_or_else(bad),
            "<" => n.checked_sub(1).map(Count::AtMost).ok_or_else(bad),
            _ => Err(bad()),
        }
    }

    fn describe(self) -> String {
        match self {
            Count::Exactly(n) => n.to_string(),
            Count::AtLeast(n) => tr!("at least {n}", "至少 {n}"),
            Count::AtMost(n) => tr!("at most {n}", "最多 {n}"),
        }
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Lang::En.scope(|| self.describe()))
    }
}

/// A count of writes that a scenario can check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteCount {
    Acknowledged,
    Kept,
    Lost,
    Refused,
    Unknown,
    Unserved,
    StaleReads,
}

impl WriteCount {
    /// In the order of [`WritesWanted::counts`].
    pub const ALL: [WriteCount; 7] = [
        WriteCount::Acknowledged,
        WriteCount::Kept,
        WriteCount::Lost,
        WriteCount::Refused,
        WriteCount::Unknown,
        WriteCount::Unserved,
        WriteCount::StaleReads,
    ];

    pub fn index(self) -> usize {
        self as usize
    }

    /// Returns the name in stored texts and in lessons.
    pub fn name(self) -> &'static str {
        WRITE_COUNTS[self.index()]
    }

    /// Returns the noun that follows the number `n`.
    fn noun(self, n: u64) -> Localized {
        let noun = |one, many, zh| localized(if n == 1 { one } else { many }, zh);
        match self {
            WriteCount::Acknowledged => {
                noun("acknowledged write", "acknowledged writes", "已确认的写入")
            }
            WriteCount::Kept => noun("surviving write", "surviving writes", "保留的写入"),
            WriteCount::Lost => noun("lost write", "lost writes", "丢失的写入"),
            WriteCount::Refused => noun("refused write", "refused writes", "被拒绝的写入"),
            WriteCount::Unknown => noun("unanswered write", "unanswered writes", "结果不明的写入"),
            WriteCount::Unserved => {
                noun("unavailable write", "unavailable writes", "无法访问的写入")
            }
            WriteCount::StaleReads => noun("stale read", "stale reads", "读到旧值的读取"),
        }
    }

    /// Returns a phrase such as "at least 1,000 lost writes".
    fn quantity(self, count: Count) -> String {
        let (Count::Exactly(n) | Count::AtLeast(n) | Count::AtMost(n)) = count;
        let number = grouped(n);
        let noun = self.noun(n);
        match count {
            Count::Exactly(0) | Count::AtMost(0) => tr!("no {noun}", "0 次{noun}"),
            Count::Exactly(_) => tr!("{number} {noun}", "{number} 次{noun}"),
            Count::AtLeast(_) => tr!("at least {number} {noun}", "至少 {number} 次{noun}"),
            Count::AtMost(_) => tr!("at most {number} {noun}", "最多 {number} 次{noun}"),
        }
    }
}

/// The role that a node believes it has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    Master,
    Replica,
    ReplicaOf(String),
    /// Not running.
    Down,
}

impl Role {
    /// Describes the role as a phrase that completes "it is ...". The Chinese phrase includes the
    /// verb.
    pub(super) fn text(&self) -> String {
        match self {
            Role::Master => tr!("a master", "是主节点"),
            Role::Replica => tr!("a replica", "是从节点"),
            Role::ReplicaOf(master) => {
                tr!("a replica of {master}", "是 {master} 的从节点")
            }
            Role::Down => tr!("down", "没有运行"),
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Lang::En.scope(|| self.text()))
    }
}

/// A condition on the slots that a node considers its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SlotsWanted {
    Count(Count),
    These(Box<SlotSet>),
}

/// A condition on a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplyWanted {
    Is(String),
    StartsWith(String),
    Contains(String),
}

/// Conditions on the write counts of one client, a group of clients, or all clients.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct WritesWanted {
    /// The name of a client or a group of clients. `None` means all clients together.
    pub client: Option<String>,
    /// Conditions in the order of [`WRITE_COUNTS`]. `None` allows any number.
    pub counts: [Option<Count>; 7],
    pub lost_by: Vec<(Cause, Count)>,
}

/// Display names of the write counts that a scenario can check.
pub const WRITE_COUNTS: [&str; 7] =
    ["acknowledged", "kept", "lost", "refused", "unknown", "unserved", "stale reads"];

/// A condition that a scenario can check. Where `node` or `who` is optional, `None` means every
/// running node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expect {
    /// `cluster_state` in the node's view.
    ClusterState { node: Option<String>, ok: bool },
    /// The role that the node believes it has.
    Role { node: String, role: Role },
    /// The slots that the node believes it owns.
    Slots { node: String, want: SlotsWanted },
    /// `cluster_current_epoch` in the node's view.
    Epoch { node: Option<String>, want: Count },
    /// A node in `by`, or any node if `by` is empty, replaced the master `of`. `within`
    /// limits the time from the last fault on `of` to the takeover.
    Failover { of: String, by: Vec<String>, within: Option<Dur> },
    /// No replica took over from the node `of`. `None` means that no failover happened at all.
    NoFailover { of: Option<String> },
    /// The replica logged `why` as the reason it cannot fail over.
    Refused { node: String, why: CantFailover },
    /// The replica moved on its own to the master `to` or, if that is `None`, to any other master
    /// (replica migration).
    Migrated { node: String, to: Option<String> },
    /// Whether `who` has `node` in its node table.
    Knows { who: Option<String>, node: String, knows: bool },
    /// The outcome of the clients' writes.
    Writes(WritesWanted),
    /// Whether the replica is in sync with its master.
    Link { node: String, up: bool },
    /// The key has this string value on the node. `None` means that the key does not exist.
    Key { node: String, key: String, value: Option<String> },
    /// Cluster health, as seen by a monitoring tool that queries this node.
    Health { node: Option<String>, overall: Overall },
    /// The last run of redis-cli exited with this code and printed this text.
    RedisCli { exit: Option<u8>, prints: Option<String> },
    /// The node's last reply to an operator.
    Reply { node: String, want: ReplyWanted },
    /// The number of events that match `what`, counted from time `since`, satisfies `times`.
    Happened { what: Pattern, times: Count, since: Option<Dur> },
    /// These events happened in this order.
    Order(Vec<Pattern>),
    /// All running nodes agree on the owner of every slot and the master of every replica.
    Agreement,
}

/// Reasons why a replica cannot fail over, with their names in scenarios.
pub const REFUSALS: [(&str, CantFailover); 4] = [
    ("data-age", CantFailover::DataAge),
    ("waiting-delay", CantFailover::WaitingDelay),
    ("expired", CantFailover::Expired),
    ("waiting-votes", CantFailover::WaitingVotes),
];

pub(super) fn refusal_name(why: CantFailover) -> &'static str {
    REFUSALS.iter().find(|(_, other)| *other == why).map_or("", |(name, _)| name)
}

impl Expect {
    /// Describes the expectation for people, as a clause.
    pub fn text(&self) -> String {
        self.describe(Wording::People)
    }

    pub(super) fn describe(&self, wording: Wording) -> String {
        let _language = wording.lang().enter();
        let every = localized("every running node", "每个运行中的节点").get();
        let who = |node: &Option<String>| node.as_deref().unwrap_or(every).to_string();
        match self {
            Expect::ClusterState { node, ok } => {
                let node = who(node);
                let state = if *ok { "ok" } else { "fail" };
                tr!("{node} says cluster_state:{state}", "{node} 报告 cluster_state:{state}")
            }
            Expect::Role { node, role } => {
                let role = role.text();
                tr!("{node} is {role}", "{node} {role}")
            }
            Expect::Slots { node, want: SlotsWanted::Count(n) } => {
                let count = n.describe();
                tr!("{node} owns {count} slots", "{node} 负责 {count} 个槽")
            }
            Expect::Slots { node, want: SlotsWanted::These(slots) } => {
                tr!("{node} owns the slots {slots}", "{node} 负责槽 {slots}")
            }
            Expect::Epoch { node, want } => {
                let node = who(node);
                let epoch = want.describe();
                tr!("currentEpoch of {node} is {epoch}", "{node} 的 currentEpoch 是 {epoch}")
            }
            Expect::Failover { of, by, within } => describe_failover(of, by, *within, wording),
            Expect::NoFailover { of: Some(of) } => {
                worded!(
                    wording,
                    "nobody takes over the slots of {of}",
                    "no replica replaces {of}",
                    "没有从节点取代 {of}"
                )
            }
            Expect::NoFailover { of: None } => {
                tr!("no failover happens", "不发生故障转移")
            }
            Expect::Refused { node, why } => {
                let why = refusal_name(*why);
                worded!(
                    wording,
                    "{node} says that it cannot fail over: {why}",
                    "{node} cannot fail over ({why})",
                    "{node} 无法故障转移（{why}）"
                )
            }
            Expect::Migrated { node, to: Some(to) } => {
                tr!("{node} migrates to {to}", "{node} 迁移到 {to}")
            }
            Expect::Migrated { node, to: None } => {
                tr!("{node} migrates to another master", "{node} 迁移到另一个主节点")
            }
            Expect::Knows { who: observer, node, knows: true } => {
                let observer = who(observer);
                tr!("{observer} knows {node}", "{observer} 认识 {node}")
            }
            Expect::Knows { who: Some(observer), node, knows: false } => {
                tr!("{observer} does not know {node}", "{observer} 不认识 {node}")
            }
            Expect::Knows { who: None, node, knows: false } => {
                tr!("no running node knows {node}", "没有运行中的节点认识 {node}")
            }
            Expect::Writes(want) if wording == Wording::Stored => want.stored_text(),
            Expect::Writes(want) => want.clause(),
            Expect::Link { node, up: true } => {
                tr!("{node} is in sync with its master", "{node} 已与主节点同步")
            }
            Expect::Link { node, up: false } => {
                tr!("{node} is not in sync with its master", "{node} 没有与主节点同步")
            }
            Expect::Key { node, key, value: Some(value) } => {
                tr!("{key} on {node} is {value}", "{node} 上的 {key} 是 {value}")
            }
            Expect::Key { node, key, value: None } => {
                tr!("{node} has no {key}", "{node} 没有 {key}")
            }
            Expect::Health { node, overall } => {
                let node = who(node);
                let health = overall.text().get();
                worded!(
                    wording,
                    "the cluster is {health} in the eyes of {node}",
                    "{node} sees the cluster as {health}",
                    "{node} 认为集群{health}"
                )
            }
            Expect::RedisCli { exit, prints } => describe_redis_cli(*exit, prints.as_deref()),
            Expect::Reply { node, want } => {
                let reply = match want {
                    ReplyWanted::Is(t) => t.clone(),
                    ReplyWanted::StartsWith(t) => format!("{t}..."),
                    ReplyWanted::Contains(t) => format!("...{t}..."),
                };
                tr!("{node} replied {reply}", "{node} 返回 {reply}")
            }
            Expect::Happened { what, times, since } => {
                describe_happened(what, *times, *since, wording)
            }
            Expect::Order(patterns) => {
                let events = patterns.iter().map(|pattern| describe_event(pattern, wording));
                let then = |first, next| tr!("{first}, then {next}", "{first}，然后 {next}");
                events.reduce(then).unwrap_or_default()
            }
            Expect::Agreement => tr!(
                "all running nodes agree on slots and roles",
                "所有运行中的节点对槽和角色的视图一致"
            ),
        }
    }
}

fn describe_failover(of: &str, by: &[String], within: Option<Dur>, wording: Wording) -> String {
    let _language = wording.lang().enter();
    let by = if by.is_empty() {
        tr!("a replica", "某个从节点")
    } else {
        by.join(localized(" or ", " 或 ").get())
    };
    match within {
        Some(limit) => {
            let limit = wording.time(limit);
            worded!(
                wording,
                "{by} takes over the slots of {of} within {limit} of its fault",
                "{by} replaces {of} within {limit} of its fault",
                "{by} 在故障后 {limit} 之内取代 {of}"
            )
        }
        None => worded!(
            wording,
            "{by} takes over the slots of {of}",
            "{by} replaces {of}",
            "{by} 取代 {of}"
        ),
    }
}

fn describe_redis_cli(exit: Option<u8>, prints: Option<&str>) -> String {
    match (exit, prints) {
        (None, None) => tr!("redis-cli is done", "redis-cli 已结束"),
        (Some(code), None) => {
            tr!("redis-cli is done with exit code {code}", "redis-cli 已结束，退出码 {code}")
        }
        (None, Some(text)) => {
            tr!("redis-cli is done and printed {text}", "redis-cli 已结束，并打印 {text}")
        }
        (Some(code), Some(text)) => tr!(
            "redis-cli is done with exit code {code} and printed {text}",
            "redis-cli 已结束，退出码 {code}，并打印 {text}"
        ),
    }
}

pub(super) fn describe_event(pattern: &Pattern, wording: Wording) -> String {
    match wording {
        Wording::Stored => pattern.to_string(),
        Wording::People => pattern.clause(),
    }
}

fn describe_happened(what: &Pattern, times: Count, since: Option<Dur>, wording: Wording) -> String {
    let event = describe_event(what, wording);
    let count = wording.lang().scope(|| times.describe());
    let text = match times {
        Count::Exactly(0) | Count::AtMost(0) => {
            worded!(wording, "never: {event}", "\"{event}\" never happens", "不会出现“{event}”")
        }
        Count::AtLeast(1) => event,
        Count::Exactly(1) => {
            worded!(wording, "{event}, {count} times", "{event} (once)", "{event}（1 次）")
        }
        Count::AtMost(1) => worded!(
            wording,
            "{event}, {count} times",
            "{event} (at most once)",
            "{event}（最多 1 次）"
        ),
        _ => worded!(
            wording,
            "{event}, {count} times",
            "{event} ({count} times)",
            "{event}（{count} 次）"
        ),
    };
    let Some(since) = since else { return text };
    let since = wording.time(since);
    worded!(wording, "{text}, since {since}", "from {since} on, {text}", "从 {since} 起，{text}")
}

impl WritesWanted {
    /// Returns the counts that have a condition, each with its condition.
    pub fn conditions(&self) -> impl Iterator<Item = (WriteCount, Count)> {
        WriteCount::ALL.into_iter().filter_map(|what| Some((what, self.counts[what.index()]?)))
    }

    fn stored_text(&self) -> String {
        let mut parts = Vec::new();
        for (what, count) in self.conditions() {
            parts.push(format!("{} {count}", what.name()));
        }
        for (cause, count) in &self.lost_by {
            parts.push(format!("lost ({}) {count}", cause.name()));
        }
        let client = self.client.as_deref().unwrap_or("all clients");
        format!("writes of {client}: {}", Lang::En.scope(|| list(&parts)))
    }

    /// Returns a clause such as "shop has no lost writes".
    pub(super) fn clause(&self) -> String {
        let mut parts = Vec::new();
        for (what, count) in self.conditions() {
            parts.push(what.quantity(count));
        }
        for (cause, count) in &self.lost_by {
            let lost = WriteCount::Lost.quantity(*count);
            let cause = cause.text();
            parts.push(tr!("{lost} with the cause \"{cause}\"", "{lost}（原因：{cause}）"));
        }
        let counts = listed(&parts);
        match &self.client {
            Some(client) => tr!("{client} has {counts}", "{client} 有 {counts}"),
            None => tr!("the clients have {counts}", "客户端共有 {counts}"),
        }
    }
}

/// Writes the stored wording, which experiments use as the name of a metric.
impl fmt::Display for Expect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(Wording::Stored))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_and_checks_conditions() {
        assert!(Count::parse(">= 3").unwrap().holds(3));
        assert!(!Count::parse("> 3").unwrap().holds(3));
        assert!(Count::parse("< 3").unwrap().holds(2));
        assert_eq!(Count::parse(" 7 "), Ok(Count::Exactly(7)));
        for want in [Count::Exactly(3), Count::AtLeast(3), Count::AtMost(3)] {
            assert!((0..7).all(|n| want.otherwise(n).holds(n)), "{want:?}");
            assert_eq!(want.otherwise(3), want);
        }
        for bad in ["", "x", ">=", "=> 3", "-1", "< 0", "> 18446744073709551615", "1 2"] {
            assert!(Count::parse(bad).is_err(), "{bad}");
        }
    }
}
