//! Says which timeout to use, or why none is recommended.

use super::BudgetReport;
use engine::base::{Dur, Lang, tr};
use lab::{MeasuredCost, Scale};
use support::counted;

impl BudgetReport<'_> {
    pub(super) fn verdict(&self) -> String {
        let Some(choice) = self.recommendation() else {
            return self.why_no_recommendation();
        };
        let setting = format!("{} {}", self.detector.directive(), choice.cost.timeout);
        let trials = counted(choice.runs, "trial", "次试验");
        if let Some(limit) = self.args.max_outage {
            let limit = limit.rounded();
            let p99 = outage_text(choice, 0.99);
            return tr!(
                "Use {setting}: the longest timeout tried whose p99 outage is within {limit} \
                 ({p99} in {trials}).",
                "请使用 {setting}：在试过的超时时间中，它是 p99 不可用时间不超过 {limit} \
                 的最大值（{trials}测得 {p99}）。"
            );
        }
        let limit = failover_rate_text(self.args.limit);
        let longest = outage_text(choice, 1.0);
        tr!(
            "Use {setting}: of the timeouts with at most {limit}, it has the shortest outage (up to \
             {longest} in {trials}).",
            "请使用 {setting}：在不超过{limit}的超时时间中，它的不可用时间最短（{trials}中最长 \
             {longest}）。"
        )
    }

    fn why_no_recommendation(&self) -> String {
        if self.stopped.is_some() {
            return tr!(
                "Stopped: not all timeouts have been compared, so none is recommended.",
                "已中止：还没有比较完所有超时时间，因此不做推荐。"
            );
        }
        if self.measured.iter().all(MeasuredCost::never_recovers) {
            return tr!(
                "No timeout is recommended: with each one, no trial recovers.",
                "不做推荐：无论使用哪个超时时间，都没有一次试验恢复。"
            );
        }
        let goal = self.args.goal();
        if let Some(open) = self.measured.iter().find(|m| !m.meets(goal) && !m.misses(goal)) {
            let timeout = timeout_text(open);
            return tr!(
                "No timeout is recommended: the trials cannot show whether {timeout} stays \
                 within the limit. Give it more --trials, or try other --timeouts.",
                "不做推荐：这些试验无法确定 {timeout} 是否满足限制。请增加 --trials，或用 \
                 --timeouts 尝试其他取值。"
            );
        }
        if let Some(limit) = self.args.max_outage {
            return self.why_outages_exceed(limit);
        }
        let limit = failover_rate_text(self.args.limit);
        if self.measured.iter().any(|m| m.meets(goal)) {
            return tr!(
                "No timeout is recommended: with those that have at most {limit}, some trials \
                 never recover.",
                "不做推荐：不超过{limit}的那些超时时间，都有试验始终未恢复。"
            );
        }
        tr!(
            "No timeout that was tried has at most {limit}. Try longer --timeouts, or \
             avoid the pauses.",
            "试过的超时时间都超过了{limit}。请用 --timeouts 尝试更大的值，或设法避免暂停。"
        )
    }

    fn why_outages_exceed(&self, limit: Dur) -> String {
        let limit = limit.rounded();
        let longest =
            self.measured.iter().filter_map(|m| Some((m, m.outage.quantile(1.0)?.exact()?)));
        match longest.min_by(|(_, a), (_, b)| a.total_cmp(b)) {
            Some((best, longest_ms)) => {
                let timeout = timeout_text(best);
                let longest = Scale::Time.exact(longest_ms);
                tr!(
                    "No timeout that was tried keeps the p99 outage within {limit}. The best \
                     is {timeout}, with outages of up to {longest}.",
                    "试过的超时时间都不能让 p99 不可用时间保持在 {limit} 以内。\
                     最好的是 {timeout}，不可用时间最长 {longest}。"
                )
            }
            None => tr!(
                "No timeout keeps the outage within {limit}: with each one, some trials \
                 never recover.",
                "没有哪个超时时间能让不可用时间不超过 {limit}：每个取值都有试验始终未恢复。"
            ),
        }
    }
}

pub(super) fn outage_text(measured: &MeasuredCost, quantile: f64) -> String {
    Scale::Time.cell(measured.outage.supported_quantile(quantile))
}

pub(super) fn timeout_text(measured: &MeasuredCost) -> String {
    Dur::ms(measured.cost.timeout).rounded()
}

/// Writes `1.4 needless failovers per week`.
pub(super) fn failover_rate_text(rate: f64) -> String {
    let rate = Scale::Number.exact(rate);
    let noun = if rate == "1" { "failover" } else { "failovers" };
    match Lang::current() {
        Lang::En => format!("{rate} needless {noun} per week"),
        Lang::Zh => format!("每周 {rate} 次不必要的故障转移"),
    }
}
