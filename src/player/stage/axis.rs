//! The timeline: the phases of a failover or, if there is none, the faults and repairs so far.

use super::{Axis, Cue, PhaseSpan, Phrase, Scene, Situation, Span, TimeMark, failover::Failover};
use crate::base::{Dur, Localized, localized};
use crate::player::{failovers, panels::Ink, steps, text::length_text};
use crate::scenario::lesson::pointer::Pointer;
use crate::service::SHORTEST_OUTAGE;
use crate::trace::phase::Phase;
use crate::world::plan::Action;

/// The axis grows in steps of this length, so that its marks do not move with every frame.
const STRIDE: i64 = 10_000_000;
/// The axis of an open failover is at least this long, so that its first phase is seen to grow.
const MIN_FAILOVER_AXIS: Dur = Dur::secs(5);

impl Scene<'_> {
    pub(super) fn axis(&self, cue: &Cue) -> Axis {
        match &self.failover {
            Some(failover) => self.failover_axis(failover, cue),
            None => Axis { marks: self.faults_and_repairs(), ..self.empty_axis(cue) },
        }
    }

    pub(super) fn empty_axis(&self, cue: &Cue) -> Axis {
        let now = self.relative(self.now()).max(0);
        let to = (now / STRIDE + 1) * STRIDE;
        Axis { from: 0, to, now, lit: cue.has(&Pointer::Timeline), ..Axis::default() }
    }

    fn phase_name(&self, phase: Phase, is_over: bool) -> Localized {
        let is_blocked = !is_over && matches!(self.situation, Situation::ShardLost(_));
        match phase {
            Phase::ElectionDelay | Phase::Votes if is_blocked => localized("stuck", "无法接替"),
            Phase::Agreement if !is_over => localized(phase.name().en, "等待共识"),
            _ => failovers::label(phase, !self.is_cluster()),
        }
    }

    fn failover_axis(&self, failover: &Failover, cue: &Cue) -> Axis {
        let span = |phase: Phase, length: Dur, is_over: bool| PhaseSpan {
            name: self.localize(self.phase_name(phase, is_over), &[]),
            length: length.0,
            took: length_text(length, is_over),
            is_over,
            ink: failovers::ink(phase),
            lit: cue.has(&Pointer::Phase(phase)),
        };
        let mut phases = Vec::new();
        for time in &failover.done {
            // A sentinel asks for votes at once, and the beginning of a silence may be unknown.
            if time.length() > Dur::ZERO || time.phase == Phase::Votes {
                phases.push(span(time.phase, time.length(), true));
            }
        }
        if phases.is_empty() && failover.winner.is_some() {
            // TAKEOVER takes no time at all.
            phases.push(span(Phase::Start, Dur::ZERO, true));
        }
        let mut end = failover.last_phase_end();
        if failover.winner.is_some() {
            phases.extend(self.aftermath(failover));
            end = failover.served_at();
        }
        if let Some(time) = failover.first_write {
            phases.push(span(time.phase, time.length(), true));
            end = time.to;
        }
        if let Some(phase) = failover.current {
            phases.push(span(phase, self.now().since(end), false));
            end = self.now().max(
                failover.began + if failover.is_manual { Dur::ZERO } else { MIN_FAILOVER_AXIS },
            );
        }
        Axis {
            from: self.relative(failover.began),
            to: self.relative(end),
            title: Some(self.failover_title(failover)),
            phases,
            ..self.empty_axis(cue)
        }
    }

    /// Returns the part of the outage that follows the promotion, if it is more than latency.
    fn aftermath(&self, failover: &Failover) -> Option<PhaseSpan> {
        let outage = failover.outage?;
        let length = outage.to.since(failover.last_phase_end());
        (length >= SHORTEST_OUTAGE).then(|| PhaseSpan {
            name: self.localize(localized("afterwards", "此后"), &[]),
            length: length.0,
            took: length_text(length, outage.is_over),
            is_over: outage.is_over,
            ink: Ink::Bad,
            lit: false,
        })
    }

    /// Names the nodes. A time in the title is always the length of the outage.
    fn failover_title(&self, failover: &Failover) -> Phrase {
        let victim = self.name(failover.victim);
        let outage = failover.outage.map(|span| length_text(span.length(), span.is_over));
        let Some(winner) = failover.winner else {
            if let Some(outage) = outage
                && self.is_stuck()
            {
                let forms = [localized("outage {0}", "不可用 {0}")];
                return self.phrase(&forms, &[&outage], Ink::Strong).or(outage);
            }
            let forms = [localized("failover of {0}", "{0} 的故障转移")];
            return self.phrase(&forms, &[&victim], Ink::Strong).or(victim);
        };
        let winner = self.name(winner);
        let pair = format!("{victim}→{winner}");
        let Some(outage) = outage else {
            let forms = [localized("{1} replaces {0}: no outage", "{1} 接替 {0}：没有中断")];
            return self.phrase(&forms, &[&victim, &winner], Ink::Strong).or(pair);
        };
        let forms = [localized("{1} replaces {0}: {2}", "{1} 接替 {0}：{2}")];
        let title = self.phrase(&forms, &[&victim, &winner, &outage], Ink::Strong);
        title.or(format!("{pair} {outage}")).or(outage)
    }

    /// Returns a mark for each fault or repair that the scenario or the user has caused so far.
    fn faults_and_repairs(&self) -> Vec<TimeMark> {
        let steps = self.world.plan.steps.iter();
        let past = steps.filter(|step| self.formed_at() + step.at <= self.now());
        time_marks(past.map(|step| (step.at, &step.action)))
    }
}

/// Returns a mark for each fault or repair. The same action on several nodes gets one mark.
pub(super) fn time_marks<'a>(actions: impl Iterator<Item = (Dur, &'a Action)>) -> Vec<TimeMark> {
    let mut marks: Vec<TimeMark> = Vec::new();
    for (at, action) in actions {
        let ink = match action {
            Action::Say { .. }
            | Action::Command { .. }
            | Action::RedisCli { .. }
            | Action::Copy { .. } => continue,
            Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. } => Ink::Good,
            _ => Ink::Bad,
        };
        let text = match action {
            Action::Cut { from, to, both } if to.len() == 1 => {
                format!("cut {}{}{}", from.join(" "), if *both { "–" } else { "→" }, to[0])
            }
            Action::Slow { from, to, extra } if to.len() == 1 => {
                format!("slow {}–{} {extra}", from.join(" "), to[0])
            }
            _ => steps::short(action),
        };
        let at = at.0 as i64;
        if let Some(last) = marks.last_mut().filter(|last| last.at.abs_diff(at) < 1000)
            && let Some((verb, rest)) = text.split_once(' ')
            && last.label.text.split(' ').next() == Some(verb)
        {
            last.label.text += &format!(" {rest}");
        } else {
            marks.push(TimeMark { at, label: Span::new(text, ink) });
        }
    }
    marks
}
