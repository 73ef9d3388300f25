//! One failover in a few words: its milestones, who took part, and a sentence for each step.

use std::collections::BTreeMap;

use super::{ExplainedPhase, sentinel, steps};
use crate::account::failovers::{Detection, FailoverRecord, Method, TracedRun};
use engine::base::{Dur, SimTime, tr};
use engine::service::{Availability, MIN_OUTAGE, Reason, Refusal, Span};
use engine::trace::phase::{Milestones, Phase, PhaseTime};
use engine::trace::text::localized_headline;
use engine::trace::{Fact, FactId};
use engine::world::World;
use support::{Order as _, counted};

/// The wording of a [`FailoverRecord`], or of what real logs show of a failover. Whatever is
/// unknown is left out of the sentences.
#[derive(Clone, Debug, Default)]
pub struct Recap {
    pub milestones: Milestones,
    /// The outage that this failover explains, from the account of a run.
    pub outage: Option<Span>,
    /// The master that was to be replaced.
    pub master: String,
    /// The replica that was promoted.
    pub successor: Option<String>,
    /// The fault or command at `milestones.began`, as a sentence without a full stop.
    pub trigger: Option<String>,
    /// The node or sentinel that suspected the master first.
    pub first_to_suspect: Option<String>,
    /// The node that marked the master FAIL first.
    pub first_to_confirm: Option<String>,
    /// The number of masters or sentinels that agreed on the failure.
    pub agreeing: Option<u32>,
    /// Whether the cluster refused writes from FAIL on.
    pub is_cluster_down: bool,
    /// How long the winner took to learn of FAIL, if that was notably long.
    pub late_news: Option<Dur>,
    /// When the winner stood in an earlier election, if it had to wait because of that.
    pub earlier_election: Option<Dur>,
    /// The sentinel that led the failover.
    pub leader: Option<String>,
    pub votes: Option<u32>,
    pub votes_needed: Option<u32>,
    /// Whether `milestones.writable` is the time of a write.
    pub has_first_write: bool,
    /// The client whose write reached the new master first.
    pub client: Option<String>,
    /// When the old master became a replica.
    pub rejoined: Option<SimTime>,
    /// How an attempt without a promotion ended.
    pub ending: Option<KeyMoment>,
    /// Sentences about what went wrong, such as a split vote.
    pub remarks: Vec<String>,
    /// What determined the length of each phase, in more words than the table of phases has.
    pub reasons: BTreeMap<Phase, String>,
}

/// A turning point of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyMoment {
    pub at: SimTime,
    /// A sentence without a full stop.
    pub text: String,
}

impl Recap {
    pub fn of(record: &FailoverRecord, run: TracedRun<'_>) -> Recap {
        match &record.method {
            Method::Cluster(details) => steps::recap(run, record, details),
            Method::Sentinel => sentinel::recap(run, record),
            Method::Command => Recap::outline(record, run),
        }
    }

    /// Returns what all kinds of failover have.
    pub(super) fn outline(record: &FailoverRecord, run: TracedRun<'_>) -> Recap {
        let client = record.first_write.and_then(|write| write.client);
        Recap {
            milestones: record.milestones,
            master: record.victim.name(run.names),
            successor: record.winner.map(|winner| winner.name(run.names)),
            has_first_write: record.first_write.is_some(),
            client: client.map(|host| run.names.host_name(host).into()),
            rejoined: record.rejoined,
            ..Recap::of_detection(record.detection, run)
        }
    }

    pub(super) fn of_detection(detection: Detection, run: TracedRun<'_>) -> Recap {
        Recap {
            trigger: detection.trigger.and_then(|id| describe_trigger(id, run)),
            first_to_suspect: detection.suspicion.map(|it| run.names.host_name(it.by).into()),
            agreeing: detection.agreement.map(|agreement| agreement.count),
            ..Recap::default()
        }
    }

    /// Finds the outage that a failover of this world explains. Without a client's write, the new
    /// master counts as ready when that outage ends.
    pub fn link_to(&mut self, w: &World, availability: &Availability) {
        let times = &mut self.milestones;
        let (Some(master), Some(began), Some(promoted)) =
            (w.host(&self.master), times.outage_start(), times.promoted)
        else {
            return;
        };
        let outage = availability.outage_of(master, began, promoted);
        self.is_cluster_down &= outage.is_some();
        let Some(outage) = outage else { return };
        self.outage = Some(outage.span);
        // A cluster without a majority has refused writes before FAIL.
        self.is_cluster_down &= !outage.causes.iter().any(|(cause, span)| {
            cause.reason == Reason::Refuses(Refusal::ClusterDown)
                && Some(span.from + MIN_OUTAGE) < times.failed
        });
        // The trace names no client whose writes have only waited. With WAIT, they may also fail.
        let is_unnamed = w.apps().any(|app| app.spec().wait.is_none());
        if self.has_first_write && !times.is_planned() && is_unnamed {
            self.client.get_or_insert_with(|| tr!("a client", "客户端"));
        }
        if self.client.is_none() {
            // The outage may have ended because the old master came back.
            let successor = self.successor.as_ref().and_then(|name| w.host(name));
            let was_out_of_reach = outage.causes.iter().any(|(cause, span)| {
                let is_last = span.to == outage.span.to;
                is_last && Some(cause.master) == successor && cause.reason == Reason::CutOff
            });
            let has_served = outage.span.is_over && !was_out_of_reach;
            times.writable = has_served.then_some(outage.span.to.max(promoted));
            self.has_first_write = false;
        }
    }

    /// Says who replaced whom, in a clause. `None` if no replica was promoted.
    pub fn replacement(&self) -> Option<String> {
        let old = &self.master;
        let new = self.successor.as_ref()?;
        Some(if self.milestones.is_planned() {
            tr!("{new} took over from {old} by command", "{new} 按命令接替了 {old}")
        } else if self.milestones.is_manual {
            tr!("{new} replaced {old} by command", "{new} 按命令接替了 {old}")
        } else {
            tr!("{new} replaced {old}", "{new} 接替了 {old}")
        })
    }

    /// Says who replaced whom, and how long that took.
    pub fn sentence(&self) -> String {
        let Some((replacement, time)) = self.replacement().zip(self.duration()) else {
            return tr!("{} was not replaced.", "{} 没有被接替。", self.master);
        };
        if time == Dur::ZERO {
            return tr!("{replacement}.", "{replacement}。");
        }
        let time = time.readable();
        if self.milestones.is_planned() {
            tr!("{replacement} in {time}.", "{replacement}，用时 {time}。")
        } else if self.milestones.suspected == self.milestones.outage_start() {
            tr!(
                "{replacement}, {time} after the first suspicion.",
                "{replacement}，距第一次怀疑 {time}。"
            )
        } else {
            tr!("{replacement} after {time}.", "{replacement}，用时 {time}。")
        }
    }

    /// Returns the time from the fault or command to the promotion.
    pub fn duration(&self) -> Option<Dur> {
        Some(self.milestones.promoted?.since(self.milestones.outage_start()?))
    }

    /// Returns for how long the outage went on after the promotion, if that is more than latency.
    pub fn aftermath(&self) -> Option<Dur> {
        let time = self.outage?.to.since(self.milestones.promoted?);
        (time >= MIN_OUTAGE).then_some(time)
    }

    /// Returns the few moments that tell the story, in chronological order.
    pub fn key_moments(&self) -> Vec<KeyMoment> {
        let times = &self.milestones;
        let old = &self.master;
        let all = [
            (times.down_since, Some(tr!("{old} goes down", "{old} 下线"))),
            (times.began, self.trigger.clone()),
            (times.suspected, self.suspicion_text()),
            (times.failed, self.confirmation_text()),
            (times.retried, Some(self.retry_text())),
            (times.elected, self.leadership_text()),
            (times.promoted, self.promotion_text()),
            (times.writable, self.first_write_text()),
            (self.rejoined, Some(tr!("{old} becomes a replica", "{old} 成为从节点"))),
        ];
        let known = all.into_iter().filter_map(|(at, text)| at.zip(text));
        let mut moments: Vec<KeyMoment> = known.map(|(at, text)| KeyMoment { at, text }).collect();
        moments.extend(self.ending.clone());
        moments.order_by_key(|moment| moment.at);
        moments
    }

    fn suspicion_text(&self) -> Option<String> {
        let first = self.first_to_suspect.as_ref()?;
        let flag = if self.milestones.by_sentinels { "SDOWN" } else { "PFAIL" };
        Some(tr!("{first} suspects {} ({flag})", "{first} 怀疑 {} 已下线（{flag}）", self.master))
    }

    fn confirmation_text(&self) -> Option<String> {
        let old = &self.master;
        if self.milestones.by_sentinels {
            return Some(tr!(
                "a quorum of sentinels agrees that {old} is down (ODOWN)",
                "认为 {old} 下线的哨兵数达到 quorum（ODOWN）"
            ));
        }
        let by = self.first_to_confirm.as_ref()?;
        Some(if self.is_cluster_down {
            tr!(
                "{by} marks {old} FAIL; the cluster refuses writes",
                "{by} 把 {old} 标记为 FAIL，集群拒绝写入"
            )
        } else {
            tr!("{by} marks {old} FAIL", "{by} 把 {old} 标记为 FAIL")
        })
    }

    fn retry_text(&self) -> String {
        match &self.leader {
            Some(leader) => {
                tr!(
                    "an attempt has failed; {leader} begins another",
                    "此前的尝试失败，{leader} 再次发起"
                )
            }
            None => tr!("an election has failed; another one is due", "选举失败，准备再次选举"),
        }
    }

    fn leadership_text(&self) -> Option<String> {
        let leader = self.leader.as_ref()?;
        let votes = counted(self.votes?, "vote", "票");
        Some(tr!("{leader} is elected leader with {votes}", "{leader} 以 {votes}当选领头哨兵"))
    }

    fn promotion_text(&self) -> Option<String> {
        let new = self.successor.as_ref()?;
        Some(match (&self.leader, self.votes) {
            (Some(leader), _) => {
                tr!(
                    "{leader} sees that {new} is the master now",
                    "{leader} 确认 {new} 已成为主节点"
                )
            }
            (None, Some(votes)) => {
                let votes = counted(votes, "vote", "票");
                tr!("{new} wins the election with {votes}", "{new} 以 {votes}赢得选举")
            }
            (None, None) => tr!("{new} becomes a master", "{new} 成为主节点"),
        })
    }

    fn first_write_text(&self) -> Option<String> {
        let new = self.successor.as_ref()?;
        Some(match &self.client {
            Some(client) => tr!("{client} writes to {new}", "{client} 成功写入 {new}"),
            None if self.has_first_write => {
                tr!("{new} gets its first write", "{new} 收到第一次写入")
            }
            None if self.outage.is_some() => tr!("the outage ends", "中断结束"),
            None => tr!("{new} is ready for writes", "{new} 可以接受写入"),
        })
    }

    /// Returns the phases whose reasons are known.
    pub(super) fn explained_phases(&self) -> Vec<ExplainedPhase> {
        let explain = |PhaseTime { phase, from, to }| {
            let what = self.reasons.get(&phase)?.clone();
            Some(ExplainedPhase { name: phase, from, to, what })
        };
        self.milestones.phases().into_iter().filter_map(explain).collect()
    }
}

/// Describes the fault or command that began a failover.
fn describe_trigger(id: FactId, run: TracedRun<'_>) -> Option<String> {
    let e = run.trace.get(id)?;
    let name = run.names.host_name(e.host);
    Some(match e.fact {
        Fact::Killed => tr!("{name} is killed", "{name} 的进程被杀掉"),
        Fact::LinkCut { .. } => tr!("a network partition begins", "网络分区开始"),
        _ => format!("{name} {}", localized_headline(&e.fact, run.names)),
    })
}
