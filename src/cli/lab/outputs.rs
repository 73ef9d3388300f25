//! The reports of an experiment: on the terminal, for programs, and in files.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::wrote_message;
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::exit::Exit;
use crate::cli::options::LabFormat;
use crate::cli::output;
use engine::base::{Error, Lang, error, text, tr};
use lab::course::Course;
use lab::rows::{self, TrialRow};
use lab::verdict::{self, Failures};
use lab::{
    Grid, Metric, Provenance, Results, Study, csv, full_text, gate, html, json, mark_older_trials,
    no_effect, older_trials_notes, plots, shared_clusters, terminal, tidy,
};
use support::Gate;

const JSON_REPORT: &str = "report.json";
const CSV_REPORT: &str = "trials.csv";
const TEXT_REPORT: &str = "report.txt";
const HTML_REPORT: &str = "report.html";
/// The reports in an experiment's folder.
const REPORTS: [(&str, FileKind); 4] = [
    (JSON_REPORT, FileKind::JsonReport),
    (CSV_REPORT, FileKind::CsvReport),
    (TEXT_REPORT, FileKind::TextReport),
    (HTML_REPORT, FileKind::Page),
];
/// The number of reasons for failed trials that are printed beside JSON or CSV.
const REASONS: usize = 10;

#[derive(clap::Args, Debug)]
pub(super) struct Outputs {
    #[arg(long, value_name = "NAME", help = tr!(
        "Report this metric, such as outage, lost_writes or longest_gap. Can be repeated",
        "报告这个指标，例如 outage、lost_writes 或 longest_gap。可重复使用"
    ))]
    pub metric: Vec<String>,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write a chart of the conclusion, ready for a slide",
        "把结论画成一张可直接放进幻灯片的图"
    ))]
    pub svg: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write the report as a web page",
        "把报告写成网页"
    ))]
    pub html: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = LabFormat::Text)]
    #[arg(help = tr!("Output format", "输出格式"))]
    pub format: LabFormat,
    #[arg(long, help = tr!(
        "Exit with 1 if a variant is worse than the first one, or if something could not be measured",
        "如果某种取值比第一种更差，或有项目未能测量，则以 1 退出"
    ))]
    pub fail_if_worse: bool,
    #[arg(long, value_name = "CONDITION", help = tr!(
        "Exit with 1 unless this holds, such as 'fatal = 0' or 'p99 outage < 10s'. Can be repeated",
        "不满足该条件时退出码为 1，例如 'fatal = 0' 或 'p99 outage < 10s'。可重复使用"
    ))]
    pub gate: Vec<Gate>,
}

/// The trials of an experiment, and what its reports need to know besides.
pub(super) struct Finished<'a> {
    pub grid: &'a Grid,
    pub provenance: &'a Provenance,
    pub rows: Vec<TrialRow>,
    /// The requests over time of each point, as far as they are known.
    pub courses: Vec<Vec<Course>>,
    /// A sentence about settings that are not simulated.
    pub caveat: Option<String>,
    /// The metrics of `--metric`.
    pub metrics: Vec<Metric>,
    pub mixed_warning: Option<MixedWarning>,
}

/// The warning that a folder mixes two experiments.
pub(super) struct MixedWarning {
    pub in_english: String,
    pub localized: String,
}

impl MixedWarning {
    fn text(&self) -> String {
        if Lang::current() == Lang::En { self.in_english.clone() } else { self.localized.clone() }
    }
}

impl Outputs {
    /// Returns the files of the options, and the reports in `folder`.
    pub fn destinations(&self, folder: Option<&Path>) -> Destinations {
        Destinations::default()
            .file("--svg", FileKind::Svg, self.svg.as_deref())
            .file("--html", FileKind::Page, self.html.as_deref())
            .folder_with("--out", folder, REPORTS)
    }

    /// Checks that the options suit an experiment.
    pub fn check(&self, grid: &Grid) -> Result<(), Error> {
        if self.fail_if_worse && !grid.is_comparison() {
            return Err(error!(
                "--fail-if-worse needs something to compare",
                "--fail-if-worse 需要有可比较的对象"
            )
            .with_help(text!("name two files, or add --sweep", "请给出两个文件，或加上 --sweep")));
        }
        if !self.metric.is_empty()
            && matches!(self.format, LabFormat::Csv | LabFormat::Jsonl | LabFormat::Rows)
        {
            output::note(tr!(
                "CSV and JSON Lines have all metrics, whatever --metric names",
                "无论 --metric 指定什么，CSV 和 JSON Lines 都包含全部指标"
            ));
        }
        Ok(())
    }

    /// Returns whether any option asks for more than the usual text.
    pub fn shape_a_report(&self) -> bool {
        let has_files = self.svg.is_some() || self.html.is_some();
        has_files || !self.metric.is_empty() || self.format != LabFormat::Text
    }

    /// Returns whether a report will show the requests over time.
    pub fn shows_requests(&self, metrics: &[Metric]) -> bool {
        plots::is_about_requests(metrics) || self.html.is_some() || output::report().is_verbose()
    }

    /// Prints the report and writes its files. Each output is tried even if another one fails.
    /// Returns exit code 1 if an expectation or an invariant failed in any trial, or for
    /// `--fail-if-worse` and `--gate`.
    pub fn write(&self, finished: Finished<'_>, folder: Option<&Path>) -> Result<ExitCode, Error> {
        let Finished { grid, provenance, mut rows, courses, caveat, metrics, mixed_warning } =
            finished;
        let older = mark_older_trials(&mut rows);
        let mut results = Results::new(grid, rows);
        let notes = |rows: &[TrialRow]| {
            let mut notes = older_trials_notes(rows, older);
            notes.extend(shared_clusters(provenance.formations));
            notes.extend(mixed_warning.as_ref().map(MixedWarning::text));
            notes
        };
        // JSON and stored reports have the notes of the results, which are always in English.
        results.notes = Lang::En.scope(|| notes(&results.rows));
        let mut study = Study::new(&results, provenance, &metrics);
        study.notes = notes(&results.rows);
        study.courses = courses;
        study.caveat = caveat;

        let mut errors = Vec::new();
        if let Some(dir) = folder {
            errors =
                Lang::En.scope(|| write_reports(&Study::new(&results, provenance, &metrics), dir));
        }
        errors.extend(self.write_requested(&study));
        Error::check_all(errors)?;
        let mut objections =
            Vec::from_iter(self.gate.iter().filter_map(|it| gate::objection(&study, it)));
        if self.fail_if_worse {
            objections.extend(verdict::objection(&study));
        }
        for objection in &objections {
            output::warn(objection);
        }
        Ok(Exit::Failed.when(!objections.is_empty() || Failures::of(&study).is_some()))
    }

    /// Writes the files of `--svg` and `--html`, prints the report, and returns the errors.
    fn write_requested(&self, study: &Study<'_>) -> Vec<Error> {
        let mut errors = Vec::new();
        let mut written = Vec::new();
        let chart = self.svg.as_ref().map(|path| (path, plots::slide(study)));
        let page = self.html.as_ref().map(|path| (path, html::render(study)));
        for (path, text) in chart.into_iter().chain(page) {
            match support::replace_file(path, text.as_bytes()) {
                Ok(()) => written.push(path.as_path()),
                Err(error) => errors.push(error),
            }
        }
        errors.extend(self.print(study, &written).err());
        errors
    }

    fn print(&self, study: &Study<'_>, written: &[&Path]) -> Result<(), Error> {
        let results = study.results;
        let printed = match self.format {
            LabFormat::Text => return show(study, written),
            LabFormat::Json => output::stream_json(|out| json::write(study, out)),
            LabFormat::Jsonl => {
                output::stream_json(|out| rows::write_json_lines(out, &results.rows))
            }
            LabFormat::Rows => output::stream_json(|out| {
                rows::write_json_lines(out, tidy::rows(results.grid, &results.rows))
            }),
            LabFormat::Csv => output::print(|out| csv::write(study, out)),
        };
        let openings = [no_effect::sentences(study), study.unknown_rules.clone()];
        for warning in openings.into_iter().flatten().chain(verdict::warnings(study)) {
            output::warn(warning);
        }
        if let Some(failures) = Failures::of(study) {
            output::warn(format!("{}\n{}", failures.summary, failures.lines(REASONS).join("\n")));
        }
        printed
    }
}

/// Removes the partial reports of killed processes. The caller must have locked the folder.
pub(super) fn remove_leftovers(dir: &Path) {
    for (name, _) in REPORTS {
        support::remove_leftovers(&dir.join(name));
    }
}

fn show(study: &Study<'_>, written: &[&Path]) -> Result<(), Error> {
    let mut report = output::report();
    terminal::describe(&mut report, study);
    for path in written {
        report.aside(wrote_message(path));
    }
    if written.is_empty() && !report.is_verbose() {
        report.aside(tr!(
            "More metrics: -v. A chart for a slide: --svg FILE",
            "更多指标：-v。幻灯片用图：--svg FILE"
        ));
    }
    output::show(&report)
}

/// Writes the [`REPORTS`] of an experiment's folder, and returns the errors.
fn write_reports(study: &Study<'_>, dir: &Path) -> Vec<Error> {
    let mut json = Vec::new();
    let mut csv = Vec::new();
    let rendered = json::write(study, &mut json).and_then(|()| csv::write(study, &mut csv));
    if let Err(error) = rendered {
        return vec![Error::new(error.to_string())];
    }
    let contents = [
        (JSON_REPORT, json),
        (CSV_REPORT, csv),
        (TEXT_REPORT, full_text(study).into()),
        (HTML_REPORT, html::render(study).into()),
    ];
    let mut errors = Vec::new();
    for (name, bytes) in contents {
        if let Err(error) = support::replace_file(&dir.join(name), &bytes) {
            errors.push(error);
        }
    }
    errors
}
