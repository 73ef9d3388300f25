//! Scenario expectations and their human-readable descriptions.

use std::fmt;

use super::{Wording, happening::Pattern, judge::list, ledger::Cause};
use crate::base::{Dur, Lang, listed, localized, tr};
use crate::report::grouped;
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
    pub fn parse(text: &str) -> Result<Count, String> {
        let trimmed = text.trim();
        let split = trimmed.find(|c: char| c.is_ascii_digit()).unwrap_or(trimmed.len());
        let (sign, digits) = trimmed.split_at(split);
        let bad = || {
            tr!(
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

    fn describe(self, lang: Lang) -> String {
        match self {
            Count::Exactly(n) => n.to_string(),
            Count::AtLeast(n) => localized("at least {0}", "至少 {0}").with(lang, &[&n]),
            Count::AtMost(n) => localized("at most {0}", "最多 {0}").with(lang, &[&n]),
        }
    }
}

/// The English singular and plural of a noun, and the Chinese noun.
type Noun = [&'static str; 3];

const LOST_WRITE: Noun = ["lost write", "lost writes", "丢失的写入"];

/// What each of [`WRITE_COUNTS`] counts.
const WRITE_NOUNS: [Noun; 7] = [
    ["acknowledged write", "acknowledged writes", "已确认的写入"],
    ["surviving write", "surviving writes", "保留的写入"],
    LOST_WRITE,
    ["refused write", "refused writes", "被拒绝的写入"],
    ["unanswered write", "unanswered writes", "结果不明的写入"],
    ["unavailable write", "unavailable writes", "无法访问的写入"],
    ["stale read", "stale reads", "读到旧值的读取"],
];

/// Returns a phrase such as "at least 1,000 lost writes".
fn quantity(count: Count, [one, many, zh]: Noun, lang: Lang) -> String {
    let (text, n) = match count {
        Count::Exactly(0) | Count::AtMost(0) => (localized("no {1}", "0 次{1}"), 0),
        Count::Exactly(n) => (localized("{0} {1}", "{0} 次{1}"), n),
        Count::AtLeast(n) => (localized("at least {0} {1}", "至少 {0} 次{1}"), n),
        Count::AtMost(n) => (localized("at most {0} {1}", "最多 {0} 次{1}"), n),
    };
    let noun = localized(if n == 1 { one } else { many }, zh);
    text.with(lang, &[&grouped(n), &noun.get(lang)])
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(Lang::En))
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
    pub(super) fn text(&self, lang: Lang) -> String {
        match self {
            Role::Master => localized("a master", "是主节点").get(lang).into(),
            Role::Replica => localized("a replica", "是从节点").get(lang).into(),
            Role::ReplicaOf(master) => {
                localized("a replica of {0}", "是 {0} 的从节点").with(lang, &[master])
            }
            Role::Down => localized("down", "没有运行").get(lang).into(),
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(Lang::En))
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
    pub(crate) fn text(&self, lang: Lang) -> String {
        self.describe(Wording::People(lang))
    }

    pub(super) fn describe(&self, wording: Wording) -> String {
        let lang = wording.lang();
        let every = || localized("every running node", "每个运行中的节点").get(lang).to_string();
        let who = |node: &Option<String>| node.clone().unwrap_or_else(every);
        match self {
            Expect::ClusterState { node, ok } => {
                localized("{0} says cluster_state:{1}", "{0} 报告 cluster_state:{1}")
                    .with(lang, &[&who(node), if *ok { &"ok" } else { &"fail" }])
            }
            Expect::Role { node, role } => {
                localized("{0} is {1}", "{0} {1}").with(lang, &[node, &role.text(lang)])
            }
            Expect::Slots { node, want: SlotsWanted::Count(n) } => {
                localized("{0} owns {1} slots", "{0} 负责 {1} 个槽")
                    .with(lang, &[node, &n.describe(lang)])
            }
            Expect::Slots { node, want: SlotsWanted::These(s) } => {
                localized("{0} owns the slots {1}", "{0} 负责槽 {1}").with(lang, &[node, s])
            }
            Expect::Epoch { node, want } => {
                localized("currentEpoch of {0} is {1}", "{0} 的 currentEpoch 是 {1}")
                    .with(lang, &[&who(node), &want.describe(lang)])
            }
            Expect::Failover { of, by, within } => {
                let by = if by.is_empty() {
                    localized("a replica", "某个从节点").get(lang).into()
                } else {
                    by.join(localized(" or ", " 或 ").get(lang))
                };
                match within {
                    Some(d) => wording.fill(
                        "{0} takes over the slots of {1} within {2} of its fault",
                        localized(
                            "{0} replaces {1} within {2} of its fault",
                            "{0} 在故障后 {2} 之内取代 {1}",
                        ),
                        &[&by, of, &wording.time(*d)],
                    ),
                    None => {
                        let text = localized("{0} replaces {1}", "{0} 取代 {1}");
                        wording.fill("{0} takes over the slots of {1}", text, &[&by, of])
                    }
                }
            }
            Expect::NoFailover { of: Some(of) } => {
                let text = localized("no replica replaces {0}", "没有从节点取代 {0}");
                wording.fill("nobody takes over the slots of {0}", text, &[of])
            }
            Expect::NoFailover { of: None } => {
                localized("no failover happens", "不发生故障转移").get(lang).into()
            }
            Expect::Refused { node, why } => {
                let why = refusal_name(*why);
                let text = localized("{0} cannot fail over ({1})", "{0} 无法故障转移（{1}）");
                wording.fill("{0} says that it cannot fail over: {1}", text, &[node, &why])
            }
            Expect::Migrated { node, to: Some(to) } => {
                localized("{0} migrates to {1}", "{0} 迁移到 {1}").with(lang, &[node, to])
            }
            Expect::Migrated { node, to: None } => {
                localized("{0} migrates to another master", "{0} 迁移到另一个主节点")
                    .with(lang, &[node])
            }
            Expect::Knows { who: observer, node, knows: true } => {
                localized("{0} knows {1}", "{0} 认识 {1}").with(lang, &[&who(observer), node])
            }
            Expect::Knows { who: Some(observer), node, knows: false } => {
                localized("{0} does not know {1}", "{0} 不认识 {1}").with(lang, &[observer, node])
            }
            Expect::Knows { who: None, node, knows: false } => {
                localized("no running node knows {0}", "没有运行中的节点认识 {0}")
                    .with(lang, &[node])
            }
            Expect::Writes(want) if wording == Wording::Stored => want.stored_text(),
            Expect::Writes(want) => want.clause(lang),
            Expect::Link { node, up: true } => {
                localized("{0} is in sync with its master", "{0} 已与主节点同步")
                    .with(lang, &[node])
            }
            Expect::Link { node, up: false } => {
                localized("{0} is not in sync with its master", "{0} 没有与主节点同步")
                    .with(lang, &[node])
            }
            Expect::Key { node, key, value: Some(v) } => {
                localized("{0} on {1} is {2}", "{1} 上的 {0} 是 {2}").with(lang, &[key, node, v])
            }
            Expect::Key { node, key, value: None } => {
                localized("{0} has no {1}", "{0} 没有 {1}").with(lang, &[node, key])
            }
            Expect::Health { node, overall } => wording.fill(
                "the cluster is {0} in the eyes of {1}",
                localized("{1} sees the cluster as {0}", "{1} 认为集群{0}"),
                &[&overall.text().get(lang), &who(node)],
            ),
            Expect::RedisCli { exit, prints } => {
                let text = match (exit, prints) {
                    (None, None) => localized("redis-cli is done", "redis-cli 已结束"),
                    (Some(_), None) => localized(
                        "redis-cli is done with exit code {0}",
                        "redis-cli 已结束，退出码 {0}",
                    ),
                    (None, Some(_)) => localized(
                        "redis-cli is done and printed {1}",
                        "redis-cli 已结束，并打印 {1}",
                    ),
                    (Some(_), Some(_)) => localized(
                        "redis-cli is done with exit code {0} and printed {1}",
                        "redis-cli 已结束，退出码 {0}，并打印 {1}",
                    ),
                };
                text.with(lang, &[&exit.unwrap_or(0), &prints.as_deref().unwrap_or("")])
            }
            Expect::Reply { node, want } => {
                let reply = match want {
                    ReplyWanted::Is(t) => t.clone(),
                    ReplyWanted::StartsWith(t) => format!("{t}..."),
                    ReplyWanted::Contains(t) => format!("...{t}..."),
                };
                localized("{0} replied {1}", "{0} 返回 {1}").with(lang, &[node, &reply])
            }
            Expect::Happened { what, times, since } => {
                describe_happened(what, *times, *since, wording)
            }
            Expect::Order(patterns) => {
                let events: Vec<String> =
                    patterns.iter().map(|p| describe_event(p, wording)).collect();
                let then = localized("{0}, then {1}", "{0}，然后 {1}");
                let joined = events.into_iter().reduce(|a, b| then.with(lang, &[&a, &b]));
                joined.unwrap_or_default()
            }
            Expect::Agreement => localized(
                "all running nodes agree on slots and roles",
                "所有运行中的节点对槽和角色的视图一致",
            )
            .get(lang)
            .into(),
        }
    }
}

pub(super) fn describe_event(pattern: &Pattern, wording: Wording) -> String {
    match wording {
        Wording::Stored => pattern.to_string(),
        Wording::People(lang) => pattern.clause(lang),
    }
}

fn describe_happened(what: &Pattern, times: Count, since: Option<Dur>, wording: Wording) -> String {
    let (stored, text) = match times {
        Count::Exactly(0) | Count::AtMost(0) => {
            ("never: {0}", localized("\"{0}\" never happens", "不会出现“{0}”"))
        }
        Count::AtLeast(1) => ("{0}", localized("{0}", "{0}")),
        Count::Exactly(1) => ("{0}, {1} times", localized("{0} (once)", "{0}（1 次）")),
        Count::AtMost(1) => ("{0}, {1} times", localized("{0} (at most once)", "{0}（最多 1 次）")),
        _ => ("{0}, {1} times", localized("{0} ({1} times)", "{0}（{1} 次）")),
    };
    let text = wording.fill(
        stored,
        text,
        &[&describe_event(what, wording), &times.describe(wording.lang())],
    );
    let Some(since) = since else { return text };
    let from = localized("from {1} on, {0}", "从 {1} 起，{0}");
    wording.fill("{0}, since {1}", from, &[&text, &wording.time(since)])
}

impl WritesWanted {
    fn stored_text(&self) -> String {
        let mut parts = Vec::new();
        for (name, count) in WRITE_COUNTS.iter().zip(self.counts) {
            parts.extend(count.map(|count| format!("{name} {count}")));
        }
        for (cause, count) in &self.lost_by {
            parts.push(format!("lost ({}) {count}", cause.name()));
        }
        let client = self.client.as_deref().unwrap_or("all clients");
        format!("writes of {client}: {}", list(&parts, Lang::En))
    }

    /// Returns a clause such as "shop has no lost writes".
    pub(super) fn clause(&self, lang: Lang) -> String {
        let mut parts = Vec::new();
        for (noun, count) in WRITE_NOUNS.into_iter().zip(self.counts) {
            parts.extend(count.map(|count| quantity(count, noun, lang)));
        }
        for (cause, count) in &self.lost_by {
            let lost = quantity(*count, LOST_WRITE, lang);
            let text = localized("{0} with the cause \"{1}\"", "{0}（原因：{1}）");
            parts.push(text.with(lang, &[&lost, &cause.text().get(lang)]));
        }
        let counts = lang.scope(|| listed(&parts));
        match &self.client {
            Some(client) => localized("{0} has {1}", "{0} 有 {1}").with(lang, &[client, &counts]),
            None => localized("the clients have {0}", "客户端共有 {0}").with(lang, &[&counts]),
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
