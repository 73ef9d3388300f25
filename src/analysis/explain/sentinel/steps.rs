//! The recap of a failover by sentinels, and what determined the length of each phase.

use std::collections::BTreeMap;

use super::attempt::AttemptView;
use crate::account::failovers::sentinel::{Circumstance, WriteAfterPromotion};
use crate::account::failovers::{Agreement, FailoverRecord, FirstSuspicion, TracedRun};
use crate::explain::ExplainedPhase;
use crate::explain::recap::{KeyMoment, Recap};
use engine::base::tr;
use engine::trace::phase::Phase;

/// Returns the recap of the deciding attempt. If nothing about that one is unusual, it has the
/// remarks on an earlier one.
pub(in crate::explain) fn recap(run: TracedRun<'_>, record: &FailoverRecord) -> Recap {
    let is_later = |view: &AttemptView<'_>| record.is_won() && !view.attempt.has_promoted();
    let mut latest_first = AttemptView::all(run, record).rev().skip_while(is_later);
    let Some(deciding) = latest_first.next() else { return Recap::outline(record, run) };
    let mut recap = deciding.recap();
    for earlier in latest_first {
        if recap.remarks.is_empty()
            && earlier.leadership.milestones.began == record.milestones.began
        {
            recap.remarks = earlier.remarks();
        }
    }
    recap
}

impl AttemptView<'_> {
    pub(super) fn recap(self) -> Recap {
        let AttemptView { run, record, attempt, leadership } = self;
        let mut reasons = describe_detection(self);
        reasons.extend(describe_promotion(self));
        let common = if attempt.has_promoted() {
            Recap::outline(record, run)
        } else {
            Recap {
                milestones: leadership.milestones,
                master: self.master(),
                ending: self.ending(),
                ..Recap::of_detection(leadership.detection, run)
            }
        };
        let has_votes = !attempt.votes.is_empty();
        Recap {
            leader: Some(self.candidate().into()),
            votes: has_votes.then_some(attempt.received),
            votes_needed: attempt.needed.filter(|_| has_votes),
            remarks: self.remarks(),
            reasons,
            ..common
        }
    }

    /// Returns the sentences about what did harm. Rivals do none if one of them is elected.
    fn remarks(self) -> Vec<String> {
        self.describe(|it| !matches!(it, Circumstance::Rivals { leader: Some(_), .. }))
    }

    fn ending(self) -> Option<KeyMoment> {
        let &(at, _) = self.attempt.end.as_ref()?;
        let outcome = self.outcome().text();
        let text = tr!(
            "the attempt by {} ends ({outcome})",
            "{} 的尝试结束（{outcome}）",
            self.candidate()
        );
        Some(KeyMoment { at, text })
    }

    /// Returns the phases in the form that the library and JSON have. There, the first write counts
    /// from the moment in which the replica became a master.
    pub(super) fn explained_phases(self, recap: &Recap) -> Vec<ExplainedPhase> {
        let mut phases = recap.explained_phases();
        if let Some(WriteAfterPromotion { became_master: from, accepted: to }) =
            self.leadership.write
        {
            let what = tr!("a client writes to {}", "客户端写入 {}", selected_replica_name(self));
            phases.push(ExplainedPhase { name: Phase::FirstWrite, from, to, what });
        }
        phases
    }
}

/// Describes the phases up to the election.
fn describe_detection(view: AttemptView<'_>) -> BTreeMap<Phase, String> {
    if view.leadership.milestones.is_manual {
        let reason = tr!("SENTINEL FAILOVER needs no quorum", "SENTINEL FAILOVER 不需要 quorum");
        return BTreeMap::from([(Phase::Start, reason)]);
    }
    let detection = view.leadership.detection;
    let mut reasons = BTreeMap::new();
    if let Some(suspicion) = detection.suspicion {
        reasons.insert(Phase::Silence, describe_silence(view, suspicion));
    }
    if let Some(Agreement { count, needed: quorum, .. }) = detection.agreement {
        let reason = tr!(
            "until {} knows that {count} (quorum {quorum}) agree: ODOWN",
            "直到 {} 知道有 {count} 个哨兵同意（quorum 为 {quorum}）：ODOWN",
            view.candidate()
        );
        reasons.insert(Phase::Agreement, reason);
    }
    let reason = tr!(
        "it starts a new epoch, at the earliest 2 x failover-timeout after the last attempt",
        "它开始新的纪元，离上次尝试至少 2 倍 failover-timeout"
    );
    reasons.insert(Phase::ElectionDelay, reason);
    let reason = tr!(
        "an attempt without a promotion; the next may begin 2 x failover-timeout after it",
        "一次没有提升从节点的尝试；下一次至少要隔 2 倍 failover-timeout"
    );
    reasons.insert(Phase::FailedAttempt, reason);
    reasons
}

fn describe_silence(view: AttemptView<'_>, suspicion: FirstSuspicion) -> String {
    let silent_ms = suspicion.silent_ms.unwrap_or(0);
    let first = view.run.names.host_name(suspicion.by);
    let master = view.master();
    match suspicion.replica_ms {
        Some(ms) => tr!(
            "{master} has reported to {first} for {ms} ms that it is a replica: SDOWN",
            "{master} 连续 {ms} ms 向 {first} 报告自己是从节点：SDOWN"
        ),
        None => tr!(
            "until the first sentinel, {first}, has had no answer for {silent_ms} ms: SDOWN",
            "直到 {first} 作为第一个哨兵 {silent_ms} ms 没有得到回应：SDOWN"
        ),
    }
}

/// Describes the phases from the election on.
fn describe_promotion(view: AttemptView<'_>) -> BTreeMap<Phase, String> {
    let chosen = selected_replica_name(view);
    let is_coordinated = view.leadership.milestones.is_manual && !view.attempt.votes.is_empty();
    let instruction = if is_coordinated {
        tr!("the master is told to hand over to {chosen}", "通知主节点把角色交给 {chosen}")
    } else {
        tr!("{chosen} receives REPLICAOF NO ONE", "向 {chosen} 发送 REPLICAOF NO ONE")
    };
    let promotion = tr!(
        "until the next INFO of {chosen} shows that it is a master",
        "直到 {chosen} 的下一次 INFO 表明它是主节点"
    );
    BTreeMap::from([
        (Phase::Votes, describe_election(view)),
        (Phase::Selection, tr!("{chosen} is selected", "选中 {chosen}")),
        (Phase::Instruction, instruction),
        (Phase::Promotion, promotion),
        (Phase::Reconfiguration, tr!("until the other replicas follow it", "直到其他从节点跟随它")),
        (Phase::Propagation, describe_propagation(view)),
    ])
}

fn describe_election(view: AttemptView<'_>) -> String {
    let granted = view.attempt.received;
    let needed = view.attempt.needed.unwrap_or(0);
    let voters = view.leadership.known;
    if view.leadership.milestones.is_manual && view.attempt.votes.is_empty() {
        // SENTINEL FAILOVER has skipped the election.
        tr!("needs no votes", "不需要投票")
    } else if view.leadership.milestones.elected.is_some() {
        tr!(
            "{granted} of {voters} votes, {needed} needed; counted once per tick",
            "{voters} 票中得到 {granted} 票，需要 {needed} 票；每个定时周期统计一次"
        )
    } else {
        tr!(
            "{granted} of {voters} votes, {needed} needed",
            "{voters} 票中得到 {granted} 票，需要 {needed} 票"
        )
    }
}

fn describe_propagation(view: AttemptView<'_>) -> String {
    match view.leadership.announcers {
        Some((first, last)) => tr!(
            "{} announces the new address first, {} last",
            "{} 最先公布新地址，{} 最后",
            view.run.names.host_name(first),
            view.run.names.host_name(last)
        ),
        None => tr!("the sentinels announce the new master", "哨兵公布新的主节点"),
    }
}

fn selected_replica_name(view: AttemptView<'_>) -> String {
    let selected = view.leadership.selected;
    selected.map_or_else(|| tr!("a replica", "从节点"), |replica| replica.name(view.run.names))
}
