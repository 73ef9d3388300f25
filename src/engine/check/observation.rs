//! The state that the check of an expectation finds, and the words for it.

use super::agreement::Disagreement;
use super::expect::{Role, WriteCount, WritesWanted, describe_event, refusal_name};
use super::wording::{Wording, list, worded};
use super::{Ledger, Pattern};
use crate::base::{Dur, Lang, SimTime, tr};
use crate::redis::repl::LinkState;
use crate::slot::SlotSet;
use crate::trace::CantFailover;
use crate::world::{World, probe::health::Health};

/// A verdict for people names this many of the nodes that do not meet an expectation.
const MAX_NAMED_NODES: usize = 3;
/// The number of characters that a verdict quotes from a reply.
const MAX_QUOTED_REPLY: usize = 200;

pub(super) enum Observation<'a> {
    // The state of one node.
    Down,
    Paused,
    Sentinel,
    NoNodeId { node: &'a str },
    Role(Role),
    SlotCount(u16),
    Slots(&'a SlotSet),
    NoMaster,
    Link(LinkState),
    LinkTrouble(String),
    OneNode(NodeReport<'a>),

    // The state of all running nodes.
    NoNodes,
    DifferingNodes(Vec<NodeReport<'a>>),
    Agreement,
    Disagreement(Disagreement<'a>),

    // Events.
    NotReplaced { of: &'a str },
    Failovers(Vec<SeenFailover<'a>>),
    NoPromotion,
    Promotion { winner: &'a str, at: SimTime },
    Refusals(Vec<CantFailover>),
    MovedTo(Vec<String>),
    HappenedAt(Vec<SimTime>),
    InOrder,
    MissingEvent(&'a Pattern),

    // Data and commands.
    Writes { want: &'a WritesWanted, ledger: Ledger, unmet: Option<Box<WritesWanted>> },
    NoKey,
    Value(String),
    OtherType(&'static str),
    NoReply,
    Reply(&'a str),
    ToolNeverRun,
    Tool { outcome: ToolOutcome<'a>, last_line: Option<&'a str> },
}

impl Observation<'_> {
    /// Returns a clause that completes "expected that ..., but ...".
    pub fn describe(&self, w: &World, wording: Wording) -> String {
        let _language = wording.lang().enter();
        match self {
            Self::Down => tr!("it is down", "它没有运行"),
            Self::Paused => tr!("its process is paused", "它的进程已暂停"),
            Self::Sentinel => tr!("it is a running sentinel", "它是正在运行的哨兵"),
            Self::NoNodeId { node } => {
                tr!("{node} never had a node ID", "{node} 从未有过节点 ID")
            }
            Self::Role(role) => tr!("it is {}", "它{}", role.text()),
            Self::SlotCount(count) => tr!("it owns {count}", "它负责 {count}"),
            Self::Slots(slots) if slots.is_empty() => {
                tr!("it owns no slots", "它不负责任何槽")
            }
            Self::Slots(slots) => tr!("it owns {slots}", "它负责 {slots}"),
            Self::NoMaster => tr!("it has no master", "它没有主节点"),
            Self::Link(state) => {
                tr!("the state of the link is {state:?}", "链路的状态是 {state:?}")
            }
            Self::LinkTrouble(trouble) => tr!("it has {trouble}", "它有 {trouble}"),
            Self::OneNode(report) if wording == Wording::Stored => report.answer.describe(wording),
            Self::OneNode(report) => report.describe(wording),

            Self::NoNodes | Self::Disagreement(Disagreement::NoNodes) => {
                tr!("no node is running", "没有节点在运行")
            }
            Self::DifferingNodes(reports) => describe_differing_nodes(reports, wording),
            Self::Agreement => tr!("they do", "确实如此"),
            Self::Disagreement(Disagreement::AboutSlots(a, b)) => tr!(
                "{a} and {b} disagree about the owner of a slot",
                "{a} 和 {b} 对某个槽由谁负责有分歧"
            ),
            Self::Disagreement(Disagreement::AboutRoles(a, b)) => tr!(
                "{a} and {b} disagree about who is a replica of whom",
                "{a} 和 {b} 对谁是谁的从节点有分歧"
            ),

            Self::NotReplaced { of } => worded!(
                wording,
                "no replica took over the slots of {of}",
                "no replica replaced {of}",
                "没有从节点取代 {of}"
            ),
            Self::Failovers(all) => {
                list(&Vec::from_iter(all.iter().map(|failover| failover.describe(wording))))
            }
            Self::NoPromotion => tr!("there was none", "没有发生"),
            Self::Promotion { winner, at } => {
                let time = time_since_formed(w, *at, wording);
                tr!("{winner} was promoted at {time}", "{winner} 在 {time} 升为主节点")
            }
            Self::Refusals(reasons) => describe_refusals(reasons, wording),
            Self::MovedTo(masters) if masters.is_empty() => tr!("it stayed", "它没有迁移"),
            Self::MovedTo(masters) => {
                tr!("it moved to {}", "它迁移到了 {}", list(masters))
            }
            Self::HappenedAt(moments) => describe_occurrences(w, moments, wording),
            Self::InOrder => tr!("in this order", "顺序如此"),
            Self::MissingEvent(pattern) => {
                let event = describe_event(pattern, wording);
                tr!(
                    "there was no \"{event}\" after the events before it",
                    "前面的事件之后没有“{event}”"
                )
            }

            Self::Writes { want, ledger, unmet } => match wording {
                Wording::Stored => stored_counts(ledger, want),
                Wording::People => unmet.as_deref().unwrap_or(want).clause(),
            },
            Self::NoKey => tr!("there is no such key", "没有这个键"),
            Self::Value(value) => tr!("it is {value}", "它是 {value}"),
            Self::OtherType(name) => tr!("it is a {name}", "它是 {name}"),
            Self::NoReply => tr!("it has not answered any command", "它还没有响应过任何命令"),
            Self::Reply(text) => {
                let reply: String = text.chars().take(MAX_QUOTED_REPLY).collect();
                tr!("it replied {reply}", "它返回 {reply}")
            }
            Self::ToolNeverRun => tr!("it was never run", "从未运行过"),
            Self::Tool { outcome, last_line } => outcome.describe(*last_line),
        }
    }
}

pub(super) struct NodeReport<'a> {
    pub node: &'a str,
    pub answer: NodeAnswer,
}

impl NodeReport<'_> {
    fn describe(&self, wording: Wording) -> String {
        let node = self.node;
        let answer = self.answer.describe(wording);
        match (wording, &self.answer) {
            (Wording::Stored, _) => format!("{node}: {answer}"),
            (Wording::People, NodeAnswer::Peer { .. }) => {
                tr!("{node} {answer}", "{node} {answer}")
            }
            (Wording::People, _) => tr!("{node} says {answer}", "{node} 报告 {answer}"),
        }
    }
}

/// A node's answer to a question about its view of the cluster.
pub(super) enum NodeAnswer {
    ClusterState { ok: bool },
    Epoch(u64),
    Peer { is_known: bool },
    Health(Health),
    Silence,
}

impl NodeAnswer {
    fn describe(&self, wording: Wording) -> String {
        let _language = wording.lang().enter();
        match self {
            Self::ClusterState { ok: true } => "ok".into(),
            Self::ClusterState { ok: false } => "fail".into(),
            Self::Epoch(epoch) => epoch.to_string(),
            Self::Peer { is_known: true } => tr!("knows it", "认识它"),
            Self::Peer { is_known: false } => tr!("does not know it", "不认识它"),
            Self::Health(health) => health.text(),
            Self::Silence => worded!(wording, "it does not answer", "nothing", "为空"),
        }
    }
}

pub(super) struct SeenFailover<'a> {
    pub winner: &'a str,
    pub timing: FaultTiming,
}

impl SeenFailover<'_> {
    fn describe(&self, wording: Wording) -> String {
        let _language = wording.lang().enter();
        let winner = self.winner;
        match self.timing {
            FaultTiming::After(time) => {
                let time = wording.measured_time(time);
                tr!("{winner} took over {time} after the fault", "{winner} 在故障后 {time} 接管")
            }
            FaultTiming::Before(time) => {
                let time = wording.measured_time(time);
                tr!("{winner} took over {time} before the fault", "{winner} 在故障前 {time} 接管")
            }
            FaultTiming::NoFault => tr!("{winner} took over", "{winner} 已接管"),
        }
    }
}

/// When a failover happened, relative to the fault of the old master.
#[derive(Clone, Copy)]
pub(super) enum FaultTiming {
    After(Dur),
    Before(Dur),
    NoFault,
}

impl FaultTiming {
    pub fn is_within(self, limit: Dur) -> bool {
        matches!(self, Self::After(time) if time <= limit)
    }
}

/// How a run of redis-cli compares with the expectation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ToolOutcome<'a> {
    Running,
    WrongExit { code: u8, complaint: Option<&'a str> },
    NotPrinted,
    AsExpected,
}

impl ToolOutcome<'_> {
    fn describe(self, last_line: Option<&str>) -> String {
        let last = last_line.map_or_else(|| tr!("nothing", "没有输出"), String::from);
        match self {
            Self::Running => {
                tr!("it is still running; its last line: {last}", "还在运行；最后一行：{last}")
            }
            Self::WrongExit { code, complaint: Some(why) } => {
                tr!("its exit code is {code}, because: {why}", "退出码是 {code}，因为：{why}")
            }
            Self::WrongExit { code, complaint: None } => tr!(
                "its exit code is {code}; its last line: {last}",
                "退出码是 {code}；最后一行：{last}"
            ),
            Self::NotPrinted => {
                tr!("it did not; its last line: {last}", "没有；最后一行：{last}")
            }
            Self::AsExpected => tr!("its last line: {last}", "最后一行：{last}"),
        }
    }
}

fn describe_differing_nodes(reports: &[NodeReport<'_>], wording: Wording) -> String {
    let _language = wording.lang().enter();
    let count = reports.len();
    let clauses = Vec::from_iter(reports.iter().map(|report| report.describe(wording)));
    match &clauses[..] {
        [] => tr!("all of them", "全部如此"),
        [first, ..] if wording != Wording::Stored && count > MAX_NAMED_NODES => {
            tr!("{first} ({count} nodes differ)", "{first}（共 {count} 个节点不符）")
        }
        all => list(all),
    }
}

fn describe_refusals(reasons: &[CantFailover], wording: Wording) -> String {
    let _language = wording.lang().enter();
    if reasons.is_empty() {
        return tr!("it logged no reason", "它没有记录原因");
    }
    let names = Vec::from_iter(reasons.iter().map(|&why| match wording {
        Wording::Stored => format!("{why:?}"),
        Wording::People => refusal_name(why).into(),
    }));
    tr!("it logged {}", "它记录了 {}", list(&names))
}

fn describe_occurrences(w: &World, moments: &[SimTime], wording: Wording) -> String {
    let _language = wording.lang().enter();
    let Some(&first) = moments.first() else {
        return tr!("it did not happen", "没有发生");
    };
    let time = time_since_formed(w, first, wording);
    match moments.len() {
        1 => worded!(
            wording,
            "1 times, first at {time}",
            "it happened once, at {time}",
            "它在 {time} 发生了一次"
        ),
        count => worded!(
            wording,
            "{count} times, first at {time}",
            "it happened {count} times, first at {time}",
            "它发生了 {count} 次，第一次在 {time}"
        ),
    }
}

/// Formats a time as whole milliseconds since the deployment was formed.
fn time_since_formed(w: &World, at: SimTime, wording: Wording) -> String {
    wording.time(Dur::ms(w.since_formed(at).max(0) as u64 / 1000))
}

fn stored_counts(ledger: &Ledger, want: &WritesWanted) -> String {
    let mut stored = Vec::new();
    for what in WriteCount::ALL {
        // A breakdown of lost writes by cause means little without all counts.
        if want.counts[what.index()].is_some() || !want.lost_by.is_empty() {
            stored.push(format!("{} {}", ledger.count(what), what.name()));
        }
    }
    if !want.lost_by.is_empty() {
        stored.extend(ledger.lost_by_cause.iter().map(|(by, n)| format!("{n} {}", by.name())));
    }
    Lang::En.scope(|| list(&stored))
}
