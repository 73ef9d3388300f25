//! The steps of a failover as a list, with a tick for those that are done.

use super::failover::{FailoverProgress, USUAL_PHASES};
use super::{Figure, FigureRow, Scene, Span, format_clock};
use crate::base::{SimTime, tr};
use crate::player::panels::Ink;
use crate::trace::phase::Phase;

impl Scene<'_> {
    /// Returns `None` unless a failover takes the usual steps.
    pub(super) fn checklist(&self) -> Option<Figure> {
        let failover = self.failover().filter(|failover| takes_usual_steps(failover))?;
        let victim = self.name(failover.victim);
        let fault = tr!(self.lang, "{victim} stops answering", "{victim} 不再响应");
        let mut rows = vec![self.checklist_row(Some(failover.began), fault)];
        for phase in USUAL_PHASES {
            let end = failover.end_of(phase);
            if end.is_some() || failover.current.is_some_and(|current| phase >= current) {
                rows.push(self.checklist_row(end, self.end_of_phase(phase, victim)));
            }
        }
        if let Some(outage) = failover.outage {
            let end = outage.is_over.then_some(outage.to);
            rows.push(self.checklist_row(end, tr!(self.lang, "writes succeed again", "恢复写入")));
        }
        Some(Figure::new(rows, false))
    }

    fn checklist_row(&self, done_at: Option<SimTime>, step: String) -> FigureRow {
        let (label, ink) = match done_at {
            Some(at) => (format!("✓ {:>7}", format_clock(self.relative(at))), Ink::Text),
            None => (format!("· {:>7}", ""), Ink::Faint),
        };
        FigureRow { label, gauge: None, text: vec![Span::new(step, ink)] }
    }

    /// Describes the end of one of the [`USUAL_PHASES`].
    fn end_of_phase(&self, phase: Phase, victim: &str) -> String {
        if self.is_cluster() {
            self.cluster_step(phase, victim)
        } else {
            self.sentinel_step(phase, victim)
        }
    }

    fn cluster_step(&self, phase: Phase, victim: &str) -> String {
        match phase {
            Phase::Silence => tr!(
                self.lang,
                "no reply, so others suspect {victim} (PFAIL)",
                "没有响应，其他节点怀疑 {victim}（PFAIL）"
            ),
            Phase::Agreement => {
                tr!(self.lang, "most masters agree (FAIL)", "多数主节点认定下线（FAIL）")
            }
            Phase::ElectionDelay => tr!(
                self.lang,
                "after a delay, a replica asks for votes",
                "等待片刻后，一个从节点请求投票"
            ),
            _ => tr!(self.lang, "the other masters elect it", "其他主节点选它当主节点"),
        }
    }

    fn sentinel_step(&self, phase: Phase, victim: &str) -> String {
        match phase {
            Phase::Silence => tr!(
                self.lang,
                "no reply, so a sentinel finds {victim} down (SDOWN)",
                "没有响应，一个哨兵认为 {victim} 主观下线（SDOWN）"
            ),
            Phase::Agreement => tr!(
                self.lang,
                "a quorum of sentinels agrees (ODOWN)",
                "达到 quorum，判定客观下线（ODOWN）"
            ),
            Phase::ElectionDelay => tr!(
                self.lang,
                "a sentinel asks for votes, to be the leader",
                "一个哨兵请求投票，竞选领头哨兵"
            ),
            _ => tr!(self.lang, "the leader promotes a replica", "领头哨兵把一个从节点升为主节点"),
        }
    }
}

/// The usual steps are those of a master that has gone silent, and of a failover that was neither
/// asked for nor forced.
fn takes_usual_steps(failover: &FailoverProgress) -> bool {
    let is_past_agreement = failover.current.is_none_or(|phase| phase >= Phase::Votes);
    let is_forced = is_past_agreement && failover.end_of(Phase::Agreement).is_none();
    let lacks_silence = failover.end_of(Phase::Silence) == Some(failover.began);
    !(failover.is_manual || is_forced || lacks_silence)
}
