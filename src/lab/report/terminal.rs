//! The report of an experiment on a terminal.

use super::conclusion::Conclusion;
use super::conclusion::Exhibit;
use super::origin::Origin;
use super::plots::is_about_requests;
use super::scorecard::{self, Amount, Role, Row, Strength};
use super::sheets::{self, Sheet};
use super::study::Study;
use super::verdict::{self, Failures, trials};
use super::{availability, course, format::capitalised};
use crate::metric::{EndDependence, Metric};
use engine::base::tr;
use engine::rerun::BlindSpot;
use support::{DEFAULT_WIDTH, Report, Tone, counted, wrap};

/// The number of lines with which a report begins.
const ANSWER_LINES: usize = 3;
/// The numbers of rows and of reasons for failures that fit on one screen with the rest.
const ROWS: usize = 12;
const REASONS: usize = 3;
/// The number of variants whose other metrics `-v` lists.
pub(super) const VARIANTS: usize = 12;

pub fn describe(report: &mut Report, study: &Study<'_>) {
    let conclusion = Conclusion::of(study);
    let failures = Failures::of(study);
    // The line on failures takes the place of one line of the conclusion.
    let lines = if failures.is_some() { ANSWER_LINES - 1 } else { ANSWER_LINES };
    let shown = sentences_that_fit(&conclusion, lines);
    report.answer(Tone::Strong, conclusion.text(shown));
    if let Some(failures) = &failures {
        report.answer(Tone::Bad, &failures.summary);
    }
    report.caveat(study.caveat.clone());
    report.aside(study.subject());
    report.blank();

    let is_verbose = report.is_verbose();
    add_scorecard(report, study, &conclusion);
    for sheet in availability::sheets(study) {
        report.blank();
        table(report, &sheet);
    }
    report.blank();
    if is_verbose || is_about_requests(&study.asked_metrics) {
        add_requests(report, study);
    }
    for sentence in &conclusion.sentences[shown..] {
        report.text(&sentence.text);
    }
    remarks(report, study);
    if let Some(failures) = &failures {
        add_failures(report, failures);
    }
    if is_verbose && study.is_comparison() {
        comparison_details(report, study);
    } else if is_verbose {
        single_details(report, study);
    }
    report.blank();
    if let Some(ReplayHint { intro, command }) = worst_trial(study, &conclusion) {
        report.text(intro);
        report.command(command);
    }
    if is_verbose {
        report.aside(Origin::of(study).text());
    }
}

/// Returns how many sentences of the conclusion fit into these lines, but at least 1.
fn sentences_that_fit(conclusion: &Conclusion<'_>, lines: usize) -> usize {
    let fits = |&count: &usize| wrap(&conclusion.text(count), DEFAULT_WIDTH).len() <= lines;
    (2..=conclusion.sentences.len()).rfind(fits).unwrap_or(1)
}

fn add_failures(report: &mut Report, failures: &Failures) {
    let title = tr!("reason for exit code 1", "退出码为 1 的原因");
    let most = if report.is_verbose() { usize::MAX } else { REASONS };
    report.blank();
    table(report, &failures.sheet(title, most));
}

fn add_scorecard(report: &mut Report, study: &Study<'_>, conclusion: &Conclusion<'_>) {
    let most = if report.is_verbose() { None } else { Some(ROWS) };
    let scorecard = scorecard::sheet(study, conclusion, most);
    report.table(scorecard.table());
    if scorecard.omitted > 0 {
        let lines = counted(scorecard.omitted, "more line", "行");
        report.item(tr!("and {lines} (-v)", "还有 {lines}（-v）"));
    }
    if let Some(legend) = scorecard::verdict_legend(study, &scorecard) {
        report.aside(legend);
    }
}

fn add_requests(report: &mut Report, study: &Study<'_>) {
    for (name, courses) in study.courses_with_failures().unwrap_or_default() {
        report.aside(if name.is_empty() {
            tr!("Requests over time (medians):", "请求随时间的变化（中位数）：")
        } else {
            tr!("Requests with {name} (medians):", "{name} 的请求（中位数）：")
        });
        course::add_to(report, courses);
    }
    report.blank();
}

fn table(report: &mut Report, sheet: &Sheet) {
    report.table(sheet.table());
    if let Some(more) = verdict::omitted_note(sheet.omitted) {
        report.item(more);
    }
}

/// Adds what the reader must know in order to read the table correctly.
fn remarks(report: &mut Report, study: &Study<'_>) {
    if let Some(remark) = repeated_elections(study) {
        report.text(remark);
    }
    for warning in verdict::warnings(study) {
        report.warning(warning);
    }
    for note in &study.notes {
        report.note(note);
    }
}

/// Names the usual reason for outages that are far above the median.
fn repeated_elections(study: &Study<'_>) -> Option<String> {
    if study.is_comparison() || !study.asked_metrics.is_empty() {
        return None;
    }
    let split = study.count(0, &Metric::Mechanism("split vote".into()));
    let repeated = study.count(0, &Metric::Mechanism("retry after a failed election".into()));
    if split > 0 {
        let trials = trials(split);
        return Some(tr!(
            "{trials} had a split vote, in which no replica got a majority.",
            "有 {trials}出现选票分散，没有一个从节点得到多数票。"
        ));
    }
    let trials = trials(repeated);
    (repeated > 0).then(|| tr!("{trials} needed a second election.", "有 {trials}需要重新选举。"))
}

/// Lists the metrics of an experiment without sweeps.
fn single_details(report: &mut Report, study: &Study<'_>) {
    let all = if study.asked_metrics.is_empty() {
        study.metrics()
    } else {
        sheets::detailed_metrics(study)
    };
    let of_kind = |kinds: &[EndDependence]| -> Vec<Metric> {
        all.iter().filter(|metric| kinds.contains(&metric.dependence())).cloned().collect()
    };
    let results = sheets::metrics(study, &of_kind(&[EndDependence::Time, EndDependence::Count]));
    section(report, tr!("Times and counts", "时间和次数"), &results);
    let heading = tr!("Totals, which depend on the length of the run", "总量（取决于运行时长）");
    section(report, heading, &sheets::metrics(study, &of_kind(&[EndDependence::Total])));
    if study.asked_metrics.is_empty() {
        let flags = sheets::flags(study, &of_kind(&[EndDependence::Flag]));
        section(report, tr!("Trials", "试验"), &flags);
    }
}

fn section(report: &mut Report, heading: String, sheet: &Sheet) {
    if !sheet.rows.is_empty() {
        report.heading(heading);
        report.table(sheet.table());
    }
}

fn comparison_details(report: &mut Report, study: &Study<'_>) {
    for metric in sheets::detailed_metrics(study) {
        let label = capitalised(&study.label(&metric));
        report.heading(tr!("{label} (`{}`)", "{label}（`{}`）", metric.display_name()));
        report.table(sheets::details(study, &metric).table());
        report.blank();
        report.table(sheets::differences(study, &metric).table());
    }
    if study.asked_metrics.is_empty() {
        report.heading(all_metrics_heading());
        report.table(sheets::typical_values(study, VARIANTS).table());
    }
}

pub(super) fn all_metrics_heading() -> String {
    tr!("Metrics (medians, unless stated)", "各项指标（未注明的是中位数）")
}

/// The command that replays a trial, and the words that introduce it.
pub(super) struct ReplayHint {
    pub intro: String,
    pub command: String,
}

/// Suggests replaying the trial with the worst harm, or else the first one that failed.
pub(super) fn worst_trial<'a>(
    study: &'a Study<'_>,
    conclusion: &Conclusion<'a>,
) -> Option<ReplayHint> {
    let Some(worst) = trial_with_worst_harm(study, conclusion) else {
        let (point, seed) = first_failed_trial(study)?;
        let intro = tr!("Replay the first trial that failed:", "回放第一次未通过的试验：");
        return Some(ReplayHint { intro, command: study.replay_command(point, seed) });
    };
    let seed = worst.seed(study);
    let Some((mildest, sweep)) = worst.mildest_counterpart(study) else {
        let intro = tr!("Replay the worst trial:", "回放最差的一次试验：");
        return Some(ReplayHint { intro, command: study.replay_command(worst.point, seed) });
    };
    let points = [mildest.min(worst.point), mildest.max(worst.point)];
    let intro = tr!(
        "Replay the worst trial beside another value, with the same seed:",
        "回放最差的一次试验，并与同一种子的另一个取值对比："
    );
    Some(ReplayHint { intro, command: study.comparison_command(points, sweep, seed) })
}

/// The trial with the highest value of a row.
struct WorstTrial<'a> {
    row: &'a Row,
    point: usize,
    amount: &'a Amount,
}

impl WorstTrial<'_> {
    fn seed(&self, study: &Study<'_>) -> u64 {
        study.results.grid.identity.first_seed.wrapping_add(self.amount.trial)
    }

    /// Returns the point at which one other value does the least harm with the same seed, and the
    /// sweep of that value. `None` if no value does less.
    fn mildest_counterpart(&self, study: &Study<'_>) -> Option<(usize, usize)> {
        let mut found = None;
        let mut least = self.amount.value.low();
        for side in &self.row.sides {
            if let Some(sweep) = study.playable_sweep(self.point, side.point)
                && let Some(amount) = side.trials.iter().find(|it| it.trial == self.amount.trial)
                && amount.value.low() < least
            {
                least = amount.value.low();
                found = Some((side.point, sweep));
            }
        }
        found
    }
}

/// Returns the point and the seed of the trial that a report suggests replaying.
pub fn suggested_trial(study: &Study<'_>) -> Option<(usize, u64)> {
    match trial_with_worst_harm(study, &Conclusion::of(study)) {
        Some(worst) => Some((worst.point, worst.seed(study))),
        None => first_failed_trial(study),
    }
}

/// Prefers the harms in which the first sentence finds a difference, and then its other harms.
fn trial_with_worst_harm<'a>(
    study: &'a Study<'_>,
    conclusion: &Conclusion<'a>,
) -> Option<WorstTrial<'a>> {
    if study.blind_spots.contains(&BlindSpot::NeverForms) {
        return None;
    }
    let mut rows = Vec::new();
    for Exhibit { row, finding } in &conclusion.first().exhibits {
        if finding.is_some_and(|finding| finding.strength >= Strength::Suspected) {
            rows.push(*row);
        }
    }
    rows.extend(conclusion.first().exhibits.iter().map(|exhibit| exhibit.row));
    rows.extend(&study.scorecard.rows);
    rows.retain(|row| row.is_judged() && row.role != Role::Cost);
    rows.into_iter().find_map(highest)
}

fn first_failed_trial(study: &Study<'_>) -> Option<(usize, u64)> {
    study.checked_points().into_iter().find_map(|point| {
        let failed = study.trials(point).iter().find(|row| !row.ok)?;
        Some((point, failed.seed))
    })
}

/// Returns the first trial with the highest value of a row, unless that is zero.
fn highest(row: &Row) -> Option<WorstTrial<'_>> {
    let mut found = None;
    let mut most = 0.0;
    for side in &row.sides {
        for amount in &side.trials {
            if amount.value.low() > most {
                most = amount.value.low();
                found = Some(WorstTrial { row, point: side.point, amount });
            }
        }
    }
    found
}
