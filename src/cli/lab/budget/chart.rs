//! The chart of the outage against the timeout.

use super::BudgetReport;
use super::verdict::{failover_rate_text, timeout_text};
use engine::base::tr;
use lab::{Axis, Chart, Estimate, Guide, Line, Lines, Plot, Scale};
use support::counted;

impl BudgetReport<'_> {
    fn line(&self, name: String, quantile: f64) -> Line {
        let mut points = Vec::new();
        for measured in self.sorted() {
            let Some(outage) = measured.outage.quantile(quantile) else { continue };
            let estimate = Estimate {
                not_recovered: measured.cost.unserved,
                never_recovers: measured.never_recovers(),
                ..Estimate::of(outage)
            };
            points.push((measured.cost.timeout as f64, estimate));
        }
        Line { name, points }
    }

    pub(super) fn chart(&self) -> Chart {
        let mut guides = Vec::new();
        if let Some(limit) = self.args.max_outage {
            let label = tr!("limit: {}", "上限：{}", limit.rounded());
            guides.push(Guide::Horizontal(limit.as_ms() as f64, label));
        }
        if let Some(choice) = self.recommendation() {
            let cost = failover_rate_text(choice.rounded_failover_rate(self.args.limit));
            let label = tr!("{}: {cost}", "{}：{cost}", timeout_text(choice));
            guides.push(Guide::Vertical(choice.cost.timeout as f64, label));
        }
        let trials = counted(self.args.trials, "trial", "次试验");
        let tail = if self.measured.iter().all(|m| m.outage.supports(0.99)) {
            self.line("p99".into(), 0.99)
        } else {
            self.line(tr!("longest", "最长"), 1.0)
        };
        Chart {
            title: self.verdict(),
            subtitle: tr!(
                "{}: {} (at least {trials} per timeout)",
                "{}：{}（每个超时时间至少 {trials}）",
                self.deployed,
                self.title
            ),
            caption: self.pause_assumption(),
            plot: Plot::Lines(Lines {
                x: Axis { title: self.detector.directive().into(), scale: Scale::Time },
                y: Axis { title: tr!("outage", "不可用时间"), scale: Scale::Time },
                legend_title: String::new(),
                lines: vec![self.line(tr!("median", "中位数"), 0.5), tail],
                guides,
            })
            .with_room_for_no_recovery(),
        }
    }
}
