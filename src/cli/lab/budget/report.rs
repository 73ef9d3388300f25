//! The report of `lab budget`: the verdict, a table of the timeouts, and their phases.

use super::BudgetReport;
use super::verdict::{failover_rate_text, outage_text, timeout_text};
use engine::base::{Dur, tr};
use engine::trace::phase::Phase;
use lab::{Detector, Goal, MeasuredCost, Pauses, Sample, Scale};
use support::{Cell, Column, Report, Table, Tone, bar, counted, grouped};

/// The number of timeouts that are listed without `-v`.
const MAX_LISTED: usize = 10;
const BAR_WIDTH: usize = 24;

impl BudgetReport<'_> {
    pub(super) fn write(&self, report: &mut Report) {
        let choice = self.recommendation();
        report.answer(if choice.is_some() { Tone::Good } else { Tone::Bad }, self.verdict());
        if let Some(choice) = choice {
            self.write_cost(report, choice);
        }
        self.write_warnings(report, choice);
        report.blank();
        self.write_table(report);
        if report.is_verbose() {
            for measured in self.sorted() {
                self.write_details(report, measured);
            }
        }
        report.blank();
        self.write_assumptions(report);
    }

    /// Warns of trials that say less than they seem to.
    fn write_warnings(&self, report: &mut Report, choice: Option<&MeasuredCost>) {
        if choice.is_some_and(|choice| choice.with_failover == 0) {
            report.warning(tr!(
                "no replica took over with this timeout, so the result says nothing about a \
                 master that stays down",
                "使用这个超时时间时没有从节点接替，所以结果不能说明主节点一直不恢复时的情况"
            ));
        }
        let not_recovered: usize = self.measured.iter().map(|m| m.cost.unserved).sum();
        if not_recovered > 0 {
            let trials: usize = self.measured.iter().map(|m| m.runs).sum();
            let trials = counted(trials, "trial", "次试验");
            report.warning(tr!(
                "{} of {trials} did not recover within the time limit; ≥ marks a lower bound",
                "{trials}中有 {} 次未在时限内恢复；带 ≥ 的数字只是下界",
                grouped(not_recovered)
            ));
        }
    }

    fn write_assumptions(&self, report: &mut Report) {
        if let Some(node) = &self.killed {
            report.aside(tr!(
                "The scenario has no fault, so each trial kills the master {node}.",
                "场景中没有故障，所以每次试验都杀死主节点 {node}。"
            ));
        }
        report.aside(tr!(
            "{} Describe your own pauses with --pauses.",
            "{}用 --pauses 可以描述你自己的暂停情况。",
            self.pause_assumption()
        ));
        if !report.is_verbose() {
            report.aside(tr!("The phases of the failover: -v", "故障转移的各个阶段：-v"));
        }
    }

    /// Says what the recommended timeout costs in needless failovers, where the verdict doesn't.
    fn write_cost(&self, report: &mut Report, choice: &MeasuredCost) {
        let limit = self.args.limit;
        let cost = failover_rate_text(choice.rounded_failover_rate(self.args.limit));
        if choice.cost.false_per_week > limit {
            report.warning(tr!(
                "with the pauses assumed below, expect about {cost}, which is more than \
                 --limit {limit} accepts",
                "按下面假设的暂停情况，预计约有{cost}，超过了 --limit {limit} 允许的范围"
            ));
            return;
        }
        if self.args.max_outage.is_some() {
            let most = failover_rate_text(choice.false_per_week_at_most);
            report.text(tr!(
                "Expect at most {most} (95% confidence).",
                "预计至多有{most}（置信度 95%）。"
            ));
        }
    }

    pub(super) fn pause_assumption(&self) -> String {
        let Pauses { per_week, length } = self.args.pauses;
        let times = Scale::Number.exact(per_week);
        let how_often = if times == "1" { "once".into() } else { format!("{times} times") };
        let [median, p99, max] = [length.p50(), length.p99(), length.max()].map(Dur::rounded);
        tr!(
            "This assumes that each master pauses {how_often} a week (median {median}, p99 {p99}, \
             at most {max}).",
            "假设每个主节点每周暂停 {times} 次（中位数 {median}，p99 {p99}，最长 {max}）。"
        )
    }

    fn write_table(&self, report: &mut Report) {
        let has_open_trials = self.measured.iter().any(|m| m.cost.unserved > 0);
        let open_title =
            if has_open_trials { tr!("not\nrecovered", "未恢复") } else { String::new() };
        let has_p99 = self.measured.iter().any(|m| m.outage.supports(0.99));
        let mut table = Table::new([
            Column::left(""),
            Column::right(tr!("timeout", "超时时间")),
            Column::right(tr!("trials", "试验次数")),
            Column::right(tr!("outage\nmedian", "不可用时间\n中位数")),
            Column::right(if has_p99 { "p99" } else { "" }),
            Column::right(tr!("max", "最大")),
            Column::right(open_title),
            Column::right(tr!("needless\nfailovers a week", "每周不必要的\n故障转移")),
            Column::right(tr!("at most\n(95%)", "至多\n（95%）")),
        ]);
        let choice = self.recommendation().map(|measured| measured.cost.timeout);
        let listed = if report.is_verbose() { self.sorted() } else { self.around(choice) };
        let omitted = self.measured.len() - listed.len();
        for measured in listed {
            let is_choice = Some(measured.cost.timeout) == choice;
            let cells = [
                if is_choice { ">".into() } else { String::new() },
                timeout_text(measured),
                grouped(measured.runs),
                outage_text(measured, 0.5),
                if has_p99 { outage_text(measured, 0.99) } else { String::new() },
                outage_text(measured, 1.0),
                if has_open_trials { grouped(measured.cost.unserved) } else { String::new() },
                self.rate_cell(measured),
                Scale::Number.exact(measured.false_per_week_at_most),
            ];
            let tone = if is_choice { Tone::Good } else { Tone::Plain };
            table.row(cells.map(|text| Cell::new(tone, text)));
        }
        report.table(table);
        if omitted > 0 {
            report.item(tr!("and {omitted} more (-v)", "还有 {omitted} 个（-v）"));
        }
    }

    /// Returns up to [`MAX_LISTED`] neighbouring timeouts, with the chosen one in the middle.
    fn around(&self, choice: Option<u64>) -> Vec<&MeasuredCost> {
        let sorted = self.sorted();
        let count = sorted.len().min(MAX_LISTED);
        let middle = sorted.iter().position(|m| Some(m.cost.timeout) == choice).unwrap_or(0);
        let first = middle.saturating_sub(count / 2).min(sorted.len() - count);
        sorted[first..first + count].to_vec()
    }

    /// Writes the rate of needless failovers. That none was seen says nothing if the pauses were
    /// too few to rule out the limit.
    fn rate_cell(&self, measured: &MeasuredCost) -> String {
        if measured.cost.failovers == 0 && !measured.meets(Goal::Failovers(self.args.limit)) {
            return "?".into();
        }
        Scale::Number.exact(measured.rounded_failover_rate(self.args.limit))
    }

    fn write_details(&self, report: &mut Report, measured: &MeasuredCost) {
        report.heading(format!("{} {}", self.detector.directive(), measured.cost.timeout));
        let mut table = Table::new([
            Column::left(tr!("phase", "阶段")),
            Column::right(tr!("median", "中位数")),
            Column::right("p90"),
            Column::right(tr!("max", "最大")),
            Column::left(""),
        ]);
        let by_sentinels = self.detector == Detector::Sentinels;
        for (key, times) in &measured.phases {
            let Some(phase) = Phase::with_key(key, by_sentinels) else { continue };
            let remark = phase_remark(measured, phase, times);
            table.row(phase_row(phase.name().to_string(), times, remark));
        }
        table.row(phase_row(tr!("outage", "不可用时间"), &measured.outage, String::new()));
        report.table(table);
        if measured.with_failover < measured.runs {
            let count = measured.runs - measured.with_failover;
            let trials = counted(measured.runs, "trial", "次试验");
            report.item(tr!(
                "{count} of {trials} had no failover.",
                "{trials}中有 {count} 次没有发生故障转移。"
            ));
        }
        report.item(describe_pauses(measured));
    }
}

fn phase_row(name: String, times: &Sample, remark: String) -> [String; 5] {
    let [median, p90, max] = [0.5, 0.9, 1.0].map(|q| Scale::Time.cell(times.supported_quantile(q)));
    [name, median, p90, max, remark]
}

/// Draws a phase's share of the median outage, or says why it has none.
fn phase_remark(measured: &MeasuredCost, phase: Phase, times: &Sample) -> String {
    let count = times.exact().len();
    let is_rare = 2 * count <= measured.cost.outage.len();
    if is_rare {
        let trials = counted(measured.runs, "trial", "次试验");
        return tr!("in {count} of {trials}", "{trials}中出现 {count} 次");
    }
    if !phase.is_part_of_outage() || phase == Phase::FirstWrite {
        return tr!("after the outage", "不计入不可用时间");
    }
    bar(median_ms(times), median_ms(&measured.outage), BAR_WIDTH)
}

fn median_ms(times: &Sample) -> u64 {
    times.quantile(0.5).map_or(0, |ms| ms.low() as u64)
}

fn describe_pauses(measured: &MeasuredCost) -> String {
    let least = Dur::ms(measured.cost.timeout / 2).rounded();
    let pauses = counted(measured.cost.paused, "pause", "次暂停");
    let failovers = grouped(measured.cost.failovers);
    if measured.cost.paused == 0 {
        tr!("No pause reaches half of this timeout.", "没有哪次暂停能达到这个超时时间的一半。")
    } else {
        tr!(
            "{failovers} of {pauses} of at least {least} caused a failover.",
            "不短于 {least} 的 {pauses}中，有 {failovers} 次引发了故障转移。"
        )
    }
}
