//! The states that a lane can show, and the one word for each.

use std::sync::Arc;

use super::Tone;
use crate::player::stage::Scene;
use engine::base::{Dur, Localized, localized, tr};
use engine::redis::server::refusal::Refusal;
use engine::world::probe::conditions::{Condition, Start};

/// What is wrong with a node, and what it does.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct State {
    /// The worst comes first.
    pub faults: Vec<Fault>,
    /// `None` if a fault says all that there is to say.
    pub activity: Option<Activity>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    NotStarted,
    Killed,
    PoweredOff,
    Stopped,
    Starting(Start),
    Frozen,
    Busy,
    Loading,
    Cut {
        peers: Peers,
        is_one_way: bool,
    },
    Slow {
        peers: Peers,
        extra: Dur,
    },
    Tilt,
    DiskFull,
    SlowDisk(Dur),
    /// It replies to this command with an error.
    Fails(Arc<str>),
    /// Its clock has jumped by this many milliseconds.
    Clock(i64),
    /// It has been promoted, but does not accept writes.
    Refuses(Refusal),
}

impl Fault {
    /// Returns the faults of a condition that do not halt the process.
    pub fn all_beside_halts(condition: &Condition) -> Vec<Fault> {
        let Condition { disk_delay, clock_offset_ms, .. } = *condition;
        let mut faults =
            Vec::from_iter(condition.failing_commands.iter().cloned().map(Fault::Fails));
        faults.extend(condition.is_in_tilt.then_some(Fault::Tilt));
        faults.extend(condition.is_disk_full.then_some(Fault::DiskFull));
        faults.extend((disk_delay > Dur::ZERO).then_some(Fault::SlowDisk(disk_delay)));
        faults.extend((clock_offset_ms != 0).then_some(Fault::Clock(clock_offset_ms)));
        faults
    }
}

/// The hosts at the other ends of broken or slow links.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Peers {
    /// Empty if they are too many to name.
    pub named: Vec<usize>,
    /// Whether they are most of the nodes, or most of those that vote.
    pub are_most: bool,
}

/// A lane of several nodes shows the variant that comes last. The numbers are nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Activity {
    Running,
    Watches(usize),
    Hears(usize),
    /// It gets no reply from the master, but does not suspect it yet.
    Waits(usize),
    Copies(usize),
    /// A former master copies another.
    Demoted(usize),
    /// It receives or loads a full copy of this master's data.
    Syncs(usize),
    HasNoSlots,
    RefusesWrites(Refusal),
    HoldsWrites,
    Suspects(usize),
    /// FAIL or ODOWN.
    Condemns(usize),
    Denied(usize),
    GaveUp(Defeat),
    Voted(usize),
    AwaitsTurn,
    /// It has got this command to fail over.
    Commanded(&'static str),
    Asks,
    Leads,
    Promotes(usize),
    /// It has been replaced, and still accepts writes.
    MasterToo,
    /// It has been promoted.
    Master,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Defeat {
    NoMajority,
    OldData,
    NoFitReplica,
    Timeout,
}

impl State {
    /// Whether it is a normal step of a start or a synchronisation, which matters only if it lasts.
    pub fn is_transitional(&self) -> bool {
        matches!(self.faults.first(), Some(Fault::Starting(Start::Plain) | Fault::Loading))
            || matches!(
                self.activity,
                Some(Activity::Syncs(_) | Activity::RefusesWrites(_) | Activity::HasNoSlots)
            )
    }
}

impl Fault {
    /// Whether the process does nothing meanwhile.
    pub fn halts(&self) -> bool {
        *self <= Fault::Loading
    }

    pub fn tone(&self) -> Tone {
        match self {
            Fault::NotStarted => Tone::Calm,
            Fault::Starting(Start::Plain) => Tone::Active,
            Fault::Loading => Tone::Doubt,
            Fault::Cut { peers, .. } if peers.are_most => Tone::Harm,
            _ if self.halts() => Tone::Harm,
            _ => Tone::Doubt,
        }
    }
}

impl Activity {
    /// Whether it is a voter's opinion of the master that has failed.
    pub fn is_opinion(self) -> bool {
        matches!(self, Activity::Waits(_) | Activity::Suspects(_) | Activity::Condemns(_))
    }

    /// Whether it is not worth a word beside a fault.
    pub fn is_idle(self) -> bool {
        use Activity::{Hears, Running, Waits, Watches};
        matches!(self, Running | Watches(_) | Hears(_) | Waits(_))
    }
}

impl Scene<'_> {
    pub(super) fn activity_tone(&self, activity: Activity, node: usize) -> Tone {
        use Activity::*;
        match activity {
            Running | Watches(_) | Hears(_) | Waits(_) | Copies(_) | Demoted(_) => Tone::Calm,
            Syncs(_) | Voted(_) | AwaitsTurn | Commanded(_) | Asks | Leads | Promotes(_) => {
                Tone::Active
            }
            HasNoSlots | HoldsWrites | Suspects(_) | Denied(_) | GaveUp(_) => Tone::Doubt,
            MasterToo | RefusesWrites(_) => Tone::Doubt,
            Condemns(_) => Tone::Harm,
            Master => Tone::Owner(self.colour(node)),
        }
    }

    /// Returns the forms of a fault's label, longest first.
    pub(super) fn fault_forms(&self, fault: &Fault) -> Vec<String> {
        let word = |en, zh| vec![localized(en, zh).get().to_string()];
        match fault {
            Fault::NotStarted => word("not started", "未启动"),
            Fault::Killed => word("killed", "被杀死"),
            Fault::PoweredOff => word("no power", "断电"),
            Fault::Stopped => word("stopped", "已停止"),
            Fault::Starting(Start::Plain) => word("starts", "启动"),
            Fault::Starting(Start::Restart) => word("restarts", "重启"),
            Fault::Starting(Start::Upgraded) => word("new version", "换版本"),
            Fault::Starting(Start::Moved) => word("new address", "换地址"),
            Fault::Starting(Start::Empty) => word("disk wiped", "磁盘清空"),
            Fault::Frozen => word("frozen", "被冻结"),
            Fault::Busy => word("busy", "繁忙"),
            Fault::Loading => word("loading", "加载中"),
            Fault::Cut { peers, is_one_way } => self.cut_forms(peers, *is_one_way),
            Fault::Slow { peers, extra } => {
                let extra = extra.readable();
                let mut forms = vec![tr!("slow: +{extra}", "慢：+{extra}")];
                if peers.named.is_empty() {
                    forms.insert(0, tr!("slow network: +{extra}", "网络慢：+{extra}"));
                } else {
                    let peers = self.names(&peers.named);
                    let long = tr!("slow link to {peers}: +{extra}", "到 {peers} 慢：+{extra}");
                    forms = vec![long, tr!("slow to {peers}", "到 {peers} 慢")];
                }
                [forms, word("slow", "慢")].concat()
            }
            Fault::Tilt => vec![
                tr!("in TILT: does not act", "处于 TILT：不行动"),
                tr!("in TILT", "处于 TILT"),
                "TILT".into(),
            ],
            Fault::DiskFull => word("disk full", "磁盘满"),
            Fault::SlowDisk(extra) => {
                let long = tr!("slow disk: +{}", "磁盘慢：+{}", extra.readable());
                vec![long, tr!("slow disk", "磁盘慢")]
            }
            Fault::Fails(command) => {
                vec![tr!("errors for {command}", "{command} 报错"), tr!("errors", "报错")]
            }
            Fault::Refuses(refusal) => {
                self.activity_forms(Activity::RefusesWrites(*refusal), false)
            }
            Fault::Clock(ms) => {
                let sign = if *ms < 0 { '-' } else { '+' };
                let time = Dur::ms(ms.unsigned_abs()).rounded();
                vec![tr!("clock {sign}{time}", "时钟 {sign}{time}"), tr!("clock", "时钟")]
            }
        }
    }

    fn cut_forms(&self, peers: &Peers, is_one_way: bool) -> Vec<String> {
        let names = self.names(&peers.named);
        let mut forms = Vec::new();
        if !names.is_empty() {
            forms.push(tr!("cut off from {names}", "与 {names} 断开"));
        } else if !peers.are_most {
            forms.push(tr!("cut off from some", "与部分节点断开"));
        }
        forms.push(tr!("cut off", "被隔离"));
        if is_one_way {
            forms.insert(0, tr!("{}, one-way", "{}（单向）", forms[0]));
        }
        forms
    }

    /// Returns the forms of an activity's label, longest first.
    pub(super) fn activity_forms(&self, activity: Activity, is_plural: bool) -> Vec<String> {
        let s = if is_plural { "" } else { "s" };
        let verb = |en: &str, zh: &str| tr!("{en}{s}", "{zh}");
        let of = |word: String, node: usize| vec![format!("{word} {}", self.name(node)), word];
        let for_node = |word: String, node: usize| {
            vec![tr!("{word} for {}", "{word} {}", self.name(node)), word]
        };
        match activity {
            Activity::Running => vec![tr!("running", "运行中"), tr!("up", "运行")],
            Activity::Watches(node) => {
                let word = if is_plural { "watch" } else { "watches" };
                vec![format!("{} {}", localized(word, "监控").get(), self.name(node))]
            }
            Activity::Hears(node) => {
                vec![format!("{} {}", verb("hear", "连得上"), self.name(node))]
            }
            Activity::Waits(node) => for_node(verb("wait", "等待"), node),
            Activity::Copies(node) => vec![tr!("copy of {}", "{} 的副本", self.name(node))],
            Activity::Demoted(node) => {
                vec![tr!("replica of {}", "{} 的从节点", self.name(node)), tr!("replica", "从节点")]
            }
            Activity::Syncs(node) => vec![
                tr!("full sync from {}", "从 {} 全量同步", self.name(node)),
                tr!("full sync", "全量同步"),
            ],
            Activity::HasNoSlots => vec![tr!("no slots", "没有槽")],
            Activity::RefusesWrites(refusal) => {
                let word = verb("refuse", "拒绝");
                let long = tr!("{word} writes", "{word}写入");
                let coded = refusal.code().map(|code| tr!("{long}: {code}", "{long}：{code}"));
                coded.into_iter().chain([long, word]).collect()
            }
            Activity::HoldsWrites => {
                let word = verb("hold", "暂停");
                vec![tr!("{word} writes", "{word}写入"), word]
            }
            Activity::Suspects(node) => {
                let forms = of(verb("suspect", "怀疑"), node);
                let flag = if self.is_cluster() { "PFAIL" } else { "SDOWN" };
                [vec![tr!("{} ({flag})", "{}（{flag}）", forms[0])], forms].concat()
            }
            Activity::Condemns(node) => {
                let flag = if self.is_cluster() { "FAIL" } else { "ODOWN" };
                vec![format!("{} {} {flag}", verb("mark", "判定"), self.name(node)), flag.into()]
            }
            Activity::Denied(node) => for_node(tr!("no vote", "不投票"), node),
            Activity::GaveUp(defeat) => {
                let reason = defeat.reason().get();
                vec![tr!("{reason}: gave up", "{reason}：放弃"), reason.into()]
            }
            Activity::Voted(node) => {
                vec![tr!("voted for {}", "已投给 {}", self.name(node)), tr!("voted", "已投票")]
            }
            Activity::AwaitsTurn => {
                let word = verb("wait", "等待");
                vec![tr!("{word} to ask", "{word}时机"), word]
            }
            Activity::Commanded(command) => {
                let last_word = command.rsplit(' ').next().unwrap_or(command);
                vec![command.into(), last_word.into()]
            }
            Activity::Asks => {
                let word = verb("ask", "拉票");
                let long = tr!("{word} for votes", "正在{word}");
                if self.is_cluster() {
                    return vec![long, word];
                }
                // A sentinel asks in the instant in which it has counted a quorum.
                let reasoned = |text: &str| tr!("ODOWN: {text}", "ODOWN：{text}");
                vec![reasoned(&long), reasoned(&word), word]
            }
            Activity::Leads => vec![tr!("leader", "领头")],
            Activity::Promotes(node) => of(verb("promote", "提升"), node),
            Activity::MasterToo => vec![tr!("master too", "也是主节点")],
            Activity::Master => vec![tr!("master", "主节点")],
        }
    }
}

impl Defeat {
    fn reason(self) -> Localized {
        match self {
            Defeat::NoMajority => localized("no majority", "票数不够"),
            Defeat::OldData => localized("data too old", "数据太旧"),
            Defeat::NoFitReplica => localized("no fit replica", "没有合适的从节点"),
            Defeat::Timeout => localized("timed out", "超时"),
        }
    }
}
