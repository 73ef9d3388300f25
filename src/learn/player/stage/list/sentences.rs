//! The sentence of each event, and how much it matters. The steps of a failover have the words of
//! the lanes. Other events keep the sentences of the trace, with names in place of addresses.

use crate::player::stage::Scene;
use crate::player::{ink::Ink, text};
use engine::base::{Dur, Id, tr};
use engine::redis::Addr;
use engine::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote};
use engine::trace::text::{Names, Topic, denied};
use engine::trace::thought::SentinelThought;
use engine::trace::{CantFailover, EpochCause, Event, Fact, Level, NodeId};

/// How much an event matters, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Weight {
    /// Only a search finds it.
    Routine,
    /// It follows from a decision.
    Echo,
    Decision,
    /// A fault, a repair or a command.
    Step,
}

/// What follows the name of a host.
#[derive(Clone, Debug)]
pub(super) struct Sentence {
    pub text: String,
    pub ink: Ink,
    pub weight: Weight,
}

impl Scene<'_> {
    pub(super) fn weight(&self, event: &Event) -> Weight {
        use Fact::*;
        match &event.fact {
            Sentinel(news) => self.weight_for_sentinel(event, news),
            SentinelThought(thought) if is_refusal(thought) => Weight::Echo,
            SentinelNote(self::SentinelNote::VoteHeard { .. })
            | SentinelNote(self::SentinelNote::Running { .. })
            | Reported { .. }
            | VoteReceived { .. }
            | ElectionWon { .. }
            | Ready { .. }
            | HandshakeStarted { .. }
            | Printed { .. }
            | Busy { what: "MIGRATE", .. }
            | SlotsMoved { count: 1, .. }
            | EpochSet { cause: EpochCause::Failover | EpochCause::Import { .. }, .. }
            | CantFailover {
                why: self::CantFailover::WaitingDelay | self::CantFailover::WaitingVotes,
            } => Weight::Routine,
            SlotsMoved { to, .. } if self.owner(*to) == Some(event.host.index()) => Weight::Routine,
            WriteAccepted { by, .. } | WriteRefused { by, .. } if *by != event.host => {
                Weight::Routine
            }
            fact if fact.level() > Level::Headline => Weight::Routine,
            Started { .. } | Exited { .. } => Weight::Step,
            fact if Topic::of(fact) == Topic::Action => Weight::Step,
            Pfail { .. } | FailQuorum { .. } | Promoted { .. } | Reconfigured { .. } => {
                Weight::Decision
            }
            MigratingTo { .. } | MasterModeEnabled { .. } | ToolEnded { .. } => Weight::Decision,
            SlotMoveBegun { .. } | SlotMoveTaken { .. } | SlotMoveFailed { .. } => Weight::Decision,
            SentinelNote(_) => Weight::Echo,
            fact if Topic::of(fact) == Topic::Election => Weight::Decision,
            _ => Weight::Echo,
        }
    }

    fn weight_for_sentinel(&self, event: &Event, news: &SentinelEvent) -> Weight {
        use Kind::*;
        if let Detail::Vote { leader, .. } = &news.detail {
            let is_own = self.sentinel_called(leader) == Some(event.host.index());
            return if is_own { Weight::Routine } else { Weight::Decision };
        }
        match news.event {
            NewEpoch | SelectSlave | SendSlaveofNoOne | WaitPromotion | ReconfSlaves
            | ReconfInprog | ReconfDone | RoleAsExpected | RoleUnexpected | ConfigUpdate
            | OdownCleared => Weight::Routine,
            kind if kind.level() > Level::Headline => Weight::Routine,
            Sdown if !news.about_master() => Weight::Echo,
            Sdown | Odown | Selected | Tilt | TiltOver | ConvertToSlave => Weight::Decision,
            AbortNoGoodSlave | AbortSlaveTimeout | AbortMasterTimeout => Weight::Decision,
            kind if kind.topic() == Topic::Election => Weight::Decision,
            _ => Weight::Echo,
        }
    }

    pub(super) fn event_sentence(&self, event: &Event, weight: Weight) -> Sentence {
        let own = match &event.fact {
            Fact::Sentinel(news) => self.sentinel_words(news),
            fact => self.fact_words(fact),
        };
        let text = own.unwrap_or_else(|| {
            let words = text::describe(self.timeline, event);
            let is_quoted = weight == Weight::Step || Topic::of(&event.fact) == Topic::Client;
            if is_quoted { words } else { self.with_names(&words) }
        });
        let plain = if weight > Weight::Echo { Ink::Text } else { Ink::Faint };
        let ink = if weight == Weight::Routine { None } else { trouble_ink(&event.fact) };
        Sentence { text, ink: ink.unwrap_or(plain), weight }
    }

    fn fact_words(&self, fact: &Fact) -> Option<String> {
        let name = |node: &NodeId| self.timeline.names().nick(*node);
        Some(match fact {
            Fact::Killed => tr!("is killed", "被杀死"),
            Fact::Paused => tr!("is frozen", "被冻结"),
            Fact::Resumed => tr!("wakes up", "恢复运行"),
            Fact::Started { boot: 2.., .. } => tr!("starts again", "重新启动"),
            Fact::Started { .. } => tr!("starts", "启动"),
            Fact::LinkCut { to, .. } => {
                tr!("is cut off from {}", "与 {} 断开", self.name_span(to.index()).text)
            }
            Fact::LinkHealed { to, .. } => {
                tr!("reaches {} again", "与 {} 恢复连通", self.name_span(to.index()).text)
            }
            Fact::Pfail { node } => {
                tr!("suspects {} (PFAIL)", "怀疑 {}（PFAIL）", name(node))
            }
            Fact::FailQuorum { node, reports, .. } => tr!(
                "marks {} FAIL: {reports} masters suspect it",
                "判定 {} FAIL：{reports} 个主节点怀疑它",
                name(node)
            ),
            Fact::FailMessage { node, .. } => {
                tr!("hears that {} is FAIL", "得知 {} 已 FAIL", name(node))
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                tr!("trusts {} again", "不再怀疑 {}", name(node))
            }
            Fact::StateChanged { ok: false } => {
                tr!("refuses commands (cluster_state:fail)", "拒绝命令（cluster_state:fail）")
            }
            Fact::StateChanged { ok: true } => {
                tr!("accepts commands (cluster_state:ok)", "接受命令（cluster_state:ok）")
            }
            Fact::ElectionScheduled { delay_ms, rank, .. } => {
                let delay = Dur::ms((*delay_ms).max(0) as u64).rounded();
                tr!("waits to ask: {delay}, at rank {rank}", "等待时机：{delay}，排名 {rank}")
            }
            Fact::ElectionStarted { epoch, .. } => {
                tr!("asks for votes, in epoch {epoch}", "请求投票，纪元 {epoch}")
            }
            Fact::VoteGranted { to, .. } => tr!("votes for {}", "投给 {}", name(to)),
            Fact::VoteDenied { to, why } => {
                let why = denied(why);
                tr!("has no vote for {}: {why}", "不投给 {}：{why}", name(to))
            }
            Fact::Promoted { from } => {
                tr!("replaces {}, and takes its slots", "接替 {}，接管它的槽", name(from))
            }
            Fact::MasterModeEnabled { .. } => tr!("becomes a master", "成为主节点"),
            Fact::Reconfigured { master } => {
                tr!("becomes a replica of {}", "成为 {} 的从节点", name(master))
            }
            Fact::SlotsMoved { to, from, count: 2.. } if from.is_some() => {
                let [to, from] = [to, from].map(name);
                tr!("learns that {to} has slots of {from}", "得知 {to} 接管了 {from} 的槽")
            }
            Fact::SentinelNote(SentinelNote::Delay { .. }) => tr!(
                "holds back its own failover: the last attempt was too recent",
                "暂不发起故障转移：上次尝试才过去不久"
            ),
            _ => return None,
        })
    }

    fn sentinel_words(&self, news: &SentinelEvent) -> Option<String> {
        let name_at = |place: Place| Some(self.name(self.node_in(place)?));
        if let Detail::Vote { leader, epoch } = &news.detail {
            let leader = self.name(self.sentinel_called(leader)?);
            return Some(tr!(
                "votes for {leader}, in epoch {epoch}",
                "投给 {leader}，纪元 {epoch}"
            ));
        }
        if let Detail::Switch { to, .. } = news.detail {
            return Some(tr!("names {} as the master", "改认 {} 为主节点", name_at(to)?));
        }
        let node = name_at(news.about.as_ref()?.at)?;
        Some(match (news.event, &news.detail) {
            (Kind::Sdown, _) => tr!("suspects {node} (SDOWN)", "怀疑 {node}（SDOWN）"),
            (Kind::SdownCleared, _) => tr!("trusts {node} again", "不再怀疑 {node}"),
            (Kind::Odown, Detail::Agree { count, quorum }) => tr!(
                "marks {node} ODOWN: {count} agree, and the quorum is {quorum}",
                "判定 {node} ODOWN：{count} 个哨兵同意，法定人数是 {quorum}"
            ),
            (Kind::TryFailover, _) => {
                tr!("starts a failover of {node}", "发起 {node} 的故障转移")
            }
            (Kind::Elected, _) => tr!("is elected leader", "当选领头哨兵"),
            (Kind::Selected, _) => tr!("picks {node}", "选中 {node}"),
            (Kind::Promoted, _) => tr!("announces {node}", "通告 {node}"),
            _ => return None,
        })
    }

    /// Replaces the addresses of nodes by their names.
    fn with_names(&self, words: &str) -> String {
        let is_gap = |sign: char| !sign.is_ascii_digit() && !".:".contains(sign);
        let mut named = String::new();
        for piece in words.split_inclusive(is_gap) {
            let address = piece.trim_end_matches(|sign: char| !sign.is_ascii_digit());
            match address.contains(':').then(|| self.node_at(address)).flatten() {
                Some(node) => named.extend([self.name(node), &piece[address.len()..]]),
                None => named.push_str(piece),
            }
        }
        named
    }

    pub(super) fn node_in(&self, place: Place) -> Option<usize> {
        self.world.last_host_at(Addr::from(place)).map(Id::index)
    }

    pub(super) fn sentinel_called(&self, id: &str) -> Option<usize> {
        self.host_named(&self.timeline.names().called_by(id)?)
    }
}

fn is_refusal(thought: &SentinelThought) -> bool {
    matches!(thought, SentinelThought::VoteKept { .. })
}

/// Returns amber for doubt, and red for harm.
fn trouble_ink(fact: &Fact) -> Option<Ink> {
    match fact {
        Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::Paused => Some(Ink::Bad),
        Fact::Busy { .. } | Fact::LinkCut { .. } | Fact::DiskFull => Some(Ink::Bad),
        Fact::FailQuorum { .. } | Fact::WriteRefused { .. } => Some(Ink::Bad),
        Fact::Pfail { .. } | Fact::VoteDenied { .. } | Fact::CantFailover { .. } => Some(Ink::Warn),
        Fact::ManualTimedOut | Fact::ClockJumped { .. } | Fact::SentinelThought(_) => {
            Some(Ink::Warn)
        }
        Fact::WriteAccepted { .. } => Some(Ink::Good),
        Fact::Sentinel(news) => match news.event {
            Kind::Odown => Some(Ink::Bad),
            Kind::Sdown | Kind::Tilt | Kind::AbortNotElected | Kind::AbortNoGoodSlave => {
                Some(Ink::Warn)
            }
            _ => None,
        },
        _ => None,
    }
}
