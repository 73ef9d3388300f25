//! The report of `lab no-return`: when the outcome became certain, and how its odds changed.

use super::NoReturnArgs;
use engine::base::{Dur, tr};
use engine::check::Violation;
use lab::{
    Answer, CERTAIN, CLOSE, Ending, Leap, Moment, Operator, Question, Scale, UnfinishedAt,
    is_fault, step_in_words,
};
use scenario::Source;
use support::{Cell, Column, Report, Table, Tone, bar, counted, percent};

/// The width of a bar that represents 100%.
const BAR_WIDTH: usize = 20;

/// The result of the command.
pub(super) struct Odds<'a> {
    pub args: &'a NoReturnArgs,
    pub source: &'a Source,
    pub question: &'a Question<'a>,
    /// Its leaps have the events that changed the odds.
    pub answer: Answer,
    pub unfinished: UnfinishedAt,
    pub violation: Option<Violation>,
}

impl Odds<'_> {
    /// Returns whether undecided branches could raise the share of this point.
    fn has_undecided_branches(&self, moment: &Moment) -> bool {
        self.unfinished[&moment.at_us].undecided > 0
    }

    fn share(&self, moment: &Moment) -> String {
        format!(
            "{}{}",
            if self.has_undecided_branches(moment) { "≥" } else { "" },
            percent(moment.so.into(), moment.of.into())
        )
    }

    /// Returns the outcome as the subject of a sentence.
    fn outcome(&self) -> String {
        let ending = &self.question.ending;
        match nonzero_metric(ending) {
            Some("n_failovers") => tr!("A failover", "故障转移"),
            Some("n_writes_lost") => tr!("A lost write", "写入丢失"),
            _ => tr!("The outcome `{ending}`", "`{ending}` 这一结果"),
        }
    }

    /// Says when the outcome became certain.
    pub(super) fn verdict(&self) -> String {
        let outcome = self.outcome();
        let moments = &self.answer.moments;
        let at = match self.answer.certain_from_us {
            Some(0) => {
                return tr!(
                    "{outcome} was certain from the start: the scenario decides it, not chance.",
                    "{outcome}从一开始就是定局：它由场景决定，而非出于偶然。"
                );
            }
            Some(us) => Dur(us),
            None if self.answer.stopped.is_some() => {
                return tr!(
                    "The search was stopped, so the point of no return is unknown.",
                    "搜索已中止，无法确定何时成为定局。"
                );
            }
            None if moments.iter().any(|moment| self.has_undecided_branches(moment)) => {
                return tr!(
                    "Some branches ended undecided, so the point of no return is unknown.",
                    "有些分支到结束时仍无定论，无法确定何时成为定局。"
                );
            }
            None => return tr!("{outcome} was never certain.", "{outcome}始终不是定局。"),
        };
        match moments.iter().map(|moment| Dur(moment.at_us)).rfind(|&before| before < at) {
            Some(before) if before + CLOSE < at && before.readable() != at.readable() => {
                let [earlier, time] = [before, at].map(Dur::readable);
                tr!(
                    "{outcome} became certain between {earlier} and {time}.",
                    "{outcome}在 {earlier} 到 {time} 之间成为定局。"
                )
            }
            _ => self.relate_to_first_fault(&outcome, at),
        }
    }

    fn relate_to_first_fault(&self, outcome: &str, at: Dur) -> String {
        let time = at.readable();
        let plan = &self.question.scenario.plan;
        let first_fault = plan.steps.iter().find(|step| is_fault(&step.action));
        // The time of a step with a trigger is only its earliest.
        let Some(step @ engine::world::plan::Step { trigger: None, .. }) = first_fault else {
            return tr!("{outcome} was certain from {time}.", "{outcome}从 {time} 起已成定局。");
        };
        let fault = step_in_words(plan, &step.action, None);
        let gap = Dur(at.0.abs_diff(step.at.0)).readable();
        if at < step.at {
            tr!(
                "{outcome} was certain from {time}, {gap} before the first fault ({fault}).",
                "{outcome}从 {time} 起已成定局，比第一个故障（{fault}）还早 {gap}。"
            )
        } else {
            tr!(
                "{outcome} was certain from {time}, {gap} after the first fault ({fault}).",
                "{outcome}从 {time} 起已成定局，即第一个故障（{fault}）之后 {gap}。"
            )
        }
    }

    pub(super) fn subject(&self) -> String {
        let title = self.question.scenario.localized_title();
        tr!("{title} (seed {})", "{title}（种子 {}）", self.question.seed)
    }

    pub(super) fn write(&self, report: &mut Report, warning: Option<&str>) {
        let is_known = self.answer.certain_from_us.is_some();
        report.answer(if is_known { Tone::Strong } else { Tone::Warning }, self.verdict());
        report.aside(self.subject());
        if let Some(warning) = warning {
            report.warning(warning);
        }
        report.blank();
        if report.is_verbose() {
            self.write_outcome(report);
            self.write_all_points(report);
            self.write_leaps(report);
        } else {
            self.write_turning_points(report);
        }
        report.blank();
        let count = self.answer.stopped.map_or(self.args.branches, |s| s.futures_run);
        report.aside(tr!(
            "{} from each point; certain means at least {}. All points: -v",
            "每个时刻 {}；达到 {} 即算定局。全部时刻：-v",
            counted(count, "branch", "个分支"),
            Scale::Share.exact(CERTAIN)
        ));
        report.text(tr!("Watch the run:", "观看这次运行："));
        let scenario = self.args.overrides.command_words(&self.args.file, self.source);
        report.command(format!("slotscope play {scenario} --seed {}", self.question.seed));
    }

    /// Returns the share of a point, as a number and as a bar.
    fn share_cells(&self, moment: &Moment) -> [Cell; 2] {
        [
            self.share(moment).into(),
            Cell::new(Tone::Accent, bar(moment.so.into(), moment.of.into(), BAR_WIDTH)),
        ]
    }

    /// Lists the start, the leaps and the point of no return.
    fn write_turning_points(&self, report: &mut Report) {
        let mut table = Table::new([
            Column::right(tr!("from", "时刻")),
            Column::right(tr!("chance", "概率")),
            Column::left(""),
            Column::left(tr!("what happened", "发生了什么")),
        ]);
        // The number of branches that reach the outcome, in the latest row.
        let mut last_count = None;
        for moment in &self.answer.moments {
            let leap = self.answer.leaps.iter().find(|leap| leap.after.at_us == moment.at_us);
            let is_certain = self.answer.certain_from_us == Some(moment.at_us);
            let what = match (leap, last_count) {
                (Some(leap), _) => what_happened(leap),
                (None, None) => String::new(),
                (None, Some(count)) if is_certain && count != moment.so => {
                    tr!("no single jump was found", "没有发现明显的跳变")
                }
                _ => continue,
            };
            let [share, bar] = self.share_cells(moment);
            table.row([Dur(moment.at_us).readable().into(), share, bar, what.into()]);
            last_count = Some(moment.so);
        }
        report.table(table);
    }

    fn write_outcome(&self, report: &mut Report) {
        let seen = &self.answer.seen;
        match &self.question.ending {
            Ending::Metric { name, .. } => {
                report.text(tr!(
                    "In this run, `{name}` is {seen}.",
                    "这次运行中，`{name}` 为 {seen}。"
                ));
            }
            Ending::Breaks { .. } => {
                if let Some(violation) = &self.violation {
                    report.text(tr!("In this run, {violation}.", "这次运行中，{violation}。"));
                }
            }
            Ending::Never { .. } => {}
        }
    }

    fn write_all_points(&self, report: &mut Report) {
        let mut table = Table::new([
            Column::right(tr!("from", "时刻")),
            Column::right(tr!("chance", "概率")),
            Column::left(""),
            Column::right(tr!("95% interval", "95% 置信区间")),
        ]);
        // Of consecutive points with equal odds, only the first and the last are shown.
        for equal in self.answer.moments.chunk_by(|a, b| self.share(a) == self.share(b)) {
            if let [first, _, .., last] = equal {
                table.row(self.point_cells(first));
                table.row(["..."]);
                table.row(self.point_cells(last));
            } else {
                for moment in equal {
                    table.row(self.point_cells(moment));
                }
            }
        }
        report.blank();
        report.table(table);
    }

    fn point_cells(&self, moment: &Moment) -> [Cell; 4] {
        let [share, bar] = self.share_cells(moment);
        [format_precise_time(moment.at_us as i64).into(), share, bar, self.interval(moment).into()]
    }

    fn interval(&self, moment: &Moment) -> String {
        let (low, high) = moment.interval();
        let high =
            if self.has_undecided_branches(moment) { "?".into() } else { Scale::Share.exact(high) };
        tr!("{} to {high}", "{} 到 {high}", Scale::Share.exact(low))
    }

    fn write_leaps(&self, report: &mut Report) {
        for leap in &self.answer.leaps {
            report.heading(self.leap_heading(leap));
            let mut table = Table::new([Column::right(""), Column::left("")]);
            for event in &leap.events {
                table.row([format_precise_time(event.at_us), event.sentence()]);
            }
            report.table(table);
            if leap.events.is_empty() {
                report.item(what_happened(leap));
            }
        }
    }

    fn leap_heading(&self, leap: &Leap) -> String {
        let [from, to] = [&leap.before, &leap.after].map(|moment| self.share(moment));
        let [began, ended] =
            [&leap.before, &leap.after].map(|moment| format_precise_time(moment.at_us as i64));
        if !leap.is_sudden() {
            tr!(
                "Between {began} and {ended}, the chance goes from {from} to {to}:",
                "在 {began} 到 {ended} 之间，概率从 {from} 变为 {to}："
            )
        } else if leap.after.so > leap.before.so {
            tr!(
                "At {ended}, the chance rises from {from} to {to}:",
                "在 {ended}，概率从 {from} 升到 {to}："
            )
        } else {
            tr!(
                "At {ended}, the chance falls from {from} to {to}:",
                "在 {ended}，概率从 {from} 降到 {to}："
            )
        }
    }
}

/// Returns the name of the metric if the outcome is `METRIC > 0` or `METRIC >= 1`.
fn nonzero_metric(ending: &Ending) -> Option<&str> {
    let Ending::Metric { name, operator, value } = ending else { return None };
    let bound = match operator {
        Operator::More => 0.0,
        Operator::AtLeast => 1.0,
        _ => return None,
    };
    value.total_cmp(&bound).is_eq().then_some(name)
}

fn what_happened(leap: &Leap) -> String {
    if !leap.is_sudden() {
        let since = Dur(leap.before.at_us).readable();
        return tr!("a gradual change since {since}", "从 {since} 起逐渐变化");
    }
    match leap.events.first() {
        Some(event) => event.sentence(),
        None => tr!("no event was recorded at this time", "此刻没有记录到事件"),
    }
}

/// Writes a time with its milliseconds, because three digits cannot tell nearby points apart.
fn format_precise_time(us: i64) -> String {
    format!("{:.3} s", us as f64 / 1e6)
}
