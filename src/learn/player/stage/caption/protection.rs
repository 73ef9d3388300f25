//! What the death of a master would do: a sentence, and a mark on each master.

use crate::player::ink::Ink;
use crate::player::stage::{Phrase, Scene, Span};
use analysis::Prospect;
use engine::base::{Dur, Id, tr};
use engine::rerun::readiness::Readiness;

impl Scene<'_> {
    pub(in crate::player::stage) fn protection_mark(&self, node: usize) -> Option<Phrase> {
        Some(match self.prospect_of(node)?.readiness {
            Readiness::Ready { .. } => {
                Phrase::new(tr!("✓ protected", "✓ 有保护"), Ink::Good).or("✓")
            }
            Readiness::LosesData { .. } => {
                Phrase::new(tr!("! data at risk", "! 数据有风险"), Ink::Warn).or("!")
            }
            Readiness::NoNewClients { .. } | Readiness::WaitFails | Readiness::NoRecovery => {
                Phrase::new(tr!("! unprotected", "! 无保护"), Ink::Bad).or("!")
            }
        })
    }

    pub(in crate::player::stage) fn lacks_protection(&self, node: usize) -> bool {
        self.prospect_of(node).is_some_and(is_at_risk)
    }

    fn prospect_of(&self, master: usize) -> Option<&Prospect> {
        self.prospects.iter().find(|prospect| prospect.master.index() == master)
    }

    /// Among equally bad prospects, returns the first.
    fn worst_prospect(&self) -> Option<&Prospect> {
        self.prospects.iter().rev().max_by_key(|prospect| prospect.readiness)
    }

    /// Whether the death of some master would cost more than a failover.
    pub(in crate::player::stage) fn is_unprotected(&self) -> bool {
        self.worst_prospect().is_some_and(is_at_risk)
    }

    pub(super) fn lesson_on_protection(&self) -> Option<&'static str> {
        match self.worst_prospect()?.readiness {
            Readiness::Ready { .. } => None,
            Readiness::LosesData { .. } | Readiness::WaitFails => Some("lessons/20-lost-writes"),
            Readiness::NoRecovery if self.is_cluster() => Some("lessons/19-failed-slots"),
            Readiness::NoNewClients { .. } | Readiness::NoRecovery => Some("lessons/15-quorum"),
        }
    }

    /// Names the worst harm that the death of a master would do, or else the time of a failover.
    pub(super) fn explain_protection(&self) -> Option<Span> {
        let worst = self.worst_prospect()?;
        let warning = match worst.readiness {
            Readiness::Ready { downtime } => return Some(self.explain_readiness(downtime)),
            Readiness::LosesData { .. } => tr!(
                "If {} died now, a replica that is out of sync would take over.",
                "如果 {} 现在宕机，接替它的会是一个没有同步的从节点。",
                self.name(worst.master.index())
            ),
            Readiness::WaitFails => tr!(
                "If {} died now, its successor would have too few replicas for WAIT.",
                "如果 {} 现在宕机，接替者的从节点不够，WAIT 会一直失败。",
                self.name(worst.master.index())
            ),
            Readiness::NoNewClients { .. } | Readiness::NoRecovery => {
                self.explain_lack_of_protection(worst)
            }
        };
        Some(Span::new(warning, Ink::Warn))
    }

    fn explain_readiness(&self, downtime: Dur) -> Span {
        let seconds = downtime.as_ms().div_ceil(1000);
        let text = if let [only] = self.prospects {
            let master = self.name(only.master.index());
            tr!(
                "If {master} died now, a replica would take over in about {seconds} s.",
                "如果 {master} 现在宕机，大约 {seconds} 秒后会有从节点接替。"
            )
        } else {
            tr!(
                "If any master died now, a replica would take over within about {seconds} s.",
                "任何一个主节点现在宕机，大约 {seconds} 秒内都会有从节点接替。"
            )
        };
        Span::new(text, Ink::Text)
    }

    fn explain_lack_of_protection(&self, prospect: &Prospect) -> String {
        let master = self.name(prospect.master.index());
        if let Some(obstacle) = &prospect.obstacle {
            let obstacle = obstacle.get();
            return tr!(
                "If {master} died now, nothing would replace it, because {obstacle}.",
                "如果 {master} 现在宕机，没有节点会接替它，因为 {obstacle}。"
            );
        }
        let is_replaced = prospect.causes.iter().all(|cause| cause.master != prospect.master);
        if is_replaced && let Some(cause) = prospect.causes.first() {
            // A replica would take over, but would not serve. One that ties with it might.
            let successor = self.name(cause.master.index());
            let subject = tr!("{successor} would be", "届时 {successor}");
            let state = self.describe_state(cause.reason, &subject);
            return tr!(
                "If {master} died now, writes could stay down: {state}.",
                "如果 {master} 现在宕机，写入可能无法恢复：{state}。"
            );
        }
        tr!(
            "If {master} died now, nothing would replace it.",
            "如果 {master} 现在宕机，没有节点会接替它。"
        )
    }
}

fn is_at_risk(prospect: &Prospect) -> bool {
    prospect.readiness.is_fatal()
}
