//! The lanes of the timeline: one for each failover, and one for each outage without a failover.

use super::{Cue, OutageLane, PhaseSpan, Phrase, Scene, Situation, failover::FailoverProgress};
use crate::base::{Dur, Id, Lang, Localized, SimTime, localized, tr};
use crate::learn::player::{failovers, panels::Ink, text::length_text};
use crate::scenario::lesson::pointer::Pointer;
use crate::service::{Cause, MIN_OUTAGE, Outage, Reason, Span};
use crate::trace::phase::{Phase, PhaseTime};

/// What the title of a failover's lane says. A time in it is always the length of the outage.
enum LaneTitle {
    /// Nothing can replace the master, so only the outage goes on.
    Stuck {
        outage: Span,
    },
    UnderWay,
    Replaced {
        winner: usize,
    },
    ReplacedAfter {
        winner: usize,
        outage: Span,
    },
    /// The lane is longer than the outage, so a bare number would pass for its length.
    ReplacedWithLateOutage {
        winner: usize,
        outage: Span,
    },
}

impl Scene<'_> {
    /// Returns all lanes. The last is the one that the caption is about.
    pub(super) fn lanes(&self, cue: &Cue) -> Vec<OutageLane> {
        let others = self.other_failovers();
        let mut lanes = Vec::new();
        for failover in &others {
            lanes.push(self.failover_lane(failover, &Cue::default()));
        }
        for outage in &self.account.outages {
            let mut failovers = others.iter().chain(self.failover());
            if !failovers.any(|failover| failover.outage == Some(outage.span)) {
                lanes.extend(self.outage_lane(outage));
            }
        }
        lanes.sort_by_key(|lane| lane.phases[0].from);
        lanes.extend(self.failover().map(|failover| self.failover_lane(failover, cue)));
        lanes
    }

    fn failover_lane(&self, failover: &FailoverProgress, cue: &Cue) -> OutageLane {
        let mut phases = Vec::new();
        for time in &failover.done {
            // A sentinel asks for votes at once, and the beginning of a silence may be unknown.
            if time.length() > Dur::ZERO || time.phase == Phase::Votes {
                phases.push(self.finished_phase(*time, cue));
            }
        }
        let mut end = failover.last_phase_end();
        if phases.is_empty() && (failover.winner.is_some() || failover.current.is_none()) {
            // TAKEOVER takes no time at all.
            let instant = PhaseTime { phase: Phase::Start, from: end, to: end };
            phases.push(self.finished_phase(instant, cue));
        }
        if failover.winner.is_some() {
            phases.extend(failover.outage.and_then(|outage| self.aftermath(outage, end)));
            end = failover.served_at();
        }
        if let Some(time) = failover.first_write {
            phases.push(self.finished_phase(time, cue));
            end = time.to;
        }
        if let Some(phase) = failover.current {
            let name = self.open_phase_name(failover, phase);
            let span = Span { from: end, to: self.now(), is_over: false };
            phases.push(self.failover_phase(phase, name, span, cue));
        }
        let title = self.describe_title(self.failover_title(failover), failover.victim);
        OutageLane { title, phases, count: 1 }
    }

    fn finished_phase(&self, PhaseTime { phase, from, to }: PhaseTime, cue: &Cue) -> PhaseSpan {
        let name = failovers::label(phase, !self.is_cluster());
        self.failover_phase(phase, name, Span { from, to, is_over: true }, cue)
    }

    fn failover_phase(&self, phase: Phase, name: Localized, span: Span, cue: &Cue) -> PhaseSpan {
        let unlit = self.phase_span(name.get(self.lang).into(), span, failovers::ink(phase));
        PhaseSpan { lit: cue.has(&Pointer::Phase(phase)), ..unlit }
    }

    /// Names the phase that is under way.
    fn open_phase_name(&self, failover: &FailoverProgress, phase: Phase) -> Localized {
        let is_blocked = self.situation() == Situation::ShardLost(failover.victim);
        match phase {
            Phase::ElectionDelay | Phase::Votes if is_blocked => localized("stuck", "无法接替"),
            Phase::Votes if self.situation() == Situation::Failed(failover.victim) => {
                localized("wait for a retry", "等待重试")
            }
            Phase::Agreement => localized(phase.name().en, "等待共识"),
            _ => failovers::label(phase, !self.is_cluster()),
        }
    }

    fn phase_span(&self, name: String, span: Span, ink: Ink) -> PhaseSpan {
        PhaseSpan {
            name,
            from: self.relative(span.from),
            to: self.relative(span.to),
            took: span_text(span),
            is_over: span.is_over,
            ink,
            lit: false,
        }
    }

    /// Returns the part of an outage that follows a promotion, if it is more than latency.
    fn aftermath(&self, outage: Span, promoted: SimTime) -> Option<PhaseSpan> {
        let span = Span { from: promoted, ..outage };
        let name = tr!(self.lang, "still down", "仍不可用");
        (span.length() >= MIN_OUTAGE).then(|| self.phase_span(name, span, Ink::Bad))
    }

    fn failover_title(&self, failover: &FailoverProgress) -> LaneTitle {
        let is_stuck = self.is_stuck() && self.situation().victim() == Some(failover.victim);
        match (failover.winner, failover.outage) {
            (None, Some(outage)) if is_stuck => LaneTitle::Stuck { outage },
            (None, _) => LaneTitle::UnderWay,
            (Some(winner), None) => LaneTitle::Replaced { winner },
            (Some(winner), Some(outage)) if outage.from > failover.began + MIN_OUTAGE => {
                LaneTitle::ReplacedWithLateOutage { winner, outage }
            }
            (Some(winner), Some(outage)) => LaneTitle::ReplacedAfter { winner, outage },
        }
    }

    fn describe_title(&self, title: LaneTitle, victim: usize) -> Phrase {
        let victim = self.name(victim);
        let forms = match title {
            LaneTitle::Stuck { outage } => return self.outage_title(outage),
            LaneTitle::UnderWay => {
                vec![tr!(self.lang, "failover of {victim}", "{victim} 的故障转移"), victim.into()]
            }
            LaneTitle::Replaced { winner } => {
                let winner = self.name(winner);
                vec![
                    tr!(self.lang, "{winner} replaces {victim}", "{winner} 接替 {victim}"),
                    format!("{victim}→{winner}"),
                ]
            }
            LaneTitle::ReplacedAfter { winner, outage } => {
                let winner = self.name(winner);
                let pair = format!("{victim}→{winner}");
                let outage = span_text(outage);
                vec![
                    tr!(
                        self.lang,
                        "{winner} replaces {victim}: {outage}",
                        "{winner} 接替 {victim}：{outage}"
                    ),
                    format!("{pair} {outage}"),
                    pair,
                ]
            }
            LaneTitle::ReplacedWithLateOutage { winner, outage } => {
                let winner = self.name(winner);
                let pair = format!("{victim}→{winner}");
                let outage = span_text(outage);
                vec![
                    tr!(
                        self.lang,
                        "{winner} replaces {victim}, outage {outage}",
                        "{winner} 接替 {victim}，不可用 {outage}"
                    ),
                    tr!(self.lang, "{pair}, outage {outage}", "{pair}，不可用 {outage}"),
                    tr!(self.lang, "{winner} replaces {victim}", "{winner} 接替 {victim}"),
                    pair,
                ]
            }
        };
        Phrase::of(forms, Ink::Strong)
    }

    fn outage_title(&self, outage: Span) -> Phrase {
        let length = span_text(outage);
        Phrase::new(tr!(self.lang, "outage {length}", "不可用 {length}"), Ink::Strong).or(length)
    }

    fn outage_lane(&self, outage: &Outage) -> Option<OutageLane> {
        let (cause, _) = outage.causes.first()?;
        let phase = self.phase_span(self.cause_name(*cause), outage.span, Ink::Bad);
        let title = self.outage_title(outage.span);
        Some(OutageLane { title, phases: vec![phase], count: 1 })
    }

    fn cause_name(&self, cause: Cause) -> String {
        let master = self.name(cause.master.index());
        match cause.reason {
            Reason::Down => tr!(self.lang, "{master} down", "{master} 宕机"),
            Reason::Frozen => tr!(self.lang, "{master} frozen", "{master} 被暂停"),
            Reason::Busy => tr!(self.lang, "{master} busy", "{master} 繁忙"),
            Reason::CutOff => tr!(self.lang, "network cut", "网络不通"),
            Reason::Resigned => tr!(self.lang, "no master", "没有主节点"),
            Reason::Paused => tr!(self.lang, "{master} holds writes", "{master} 暂停写入"),
            Reason::BrokenMigration => tr!(self.lang, "broken migration", "迁移中断"),
            Reason::Refuses(refusal) => match refusal.code() {
                Some(code) => format!("{master} {code}"),
                None => tr!(self.lang, "{master} refuses", "{master} 拒绝"),
            },
            Reason::Unannounced => tr!(self.lang, "{master} not announced", "{master} 未被通告"),
        }
    }
}

fn span_text(span: Span) -> String {
    length_text(span.length(), span.is_over)
}

/// Returns at most `most` lanes. If there are more, the earliest are merged into the first.
pub(crate) fn fold_lanes(lanes: &[OutageLane], most: usize, lang: Lang) -> Vec<OutageLane> {
    if lanes.len() <= most {
        return lanes.to_vec();
    }
    let (hidden, shown) = lanes.split_at(lanes.len() - most.saturating_sub(1));
    let count = hidden.iter().map(|lane| lane.count).sum();
    let phases = || hidden.iter().flat_map(|lane| &lane.phases);
    let phase = PhaseSpan {
        name: String::new(),
        from: phases().map(|phase| phase.from).min().unwrap_or_default(),
        to: phases().map(|phase| phase.to).max().unwrap_or_default(),
        took: String::new(),
        is_over: phases().all(|phase| phase.is_over),
        ink: Ink::Faint,
        lit: false,
    };
    let title = Phrase::new(tr!(lang, "{count} more", "另有 {count} 次"), Ink::Faint);
    let mut folded = vec![OutageLane { title, phases: vec![phase], count }];
    folded.extend_from_slice(shown);
    folded
}
