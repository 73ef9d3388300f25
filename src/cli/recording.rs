//! Reproduces a recording of real Redis in the simulator and compares the results, for `verify` and
//! `lab`.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use super::destinations::{Destinations, FileKind};
use super::exit::Exit;
use super::options::LabFormat;
use super::output;
use super::progress::{format_progress, new_job};
use engine::base::{Error, Lang, error, tr};
use engine::real_server::Executable;
use engine::redis::rules::Version;
use lab::rows::{self, TrialRow};
use lab::{Samples, samples};
use scenario::Scenario;
use verify::{
    Comparison, Exceptions, Options, RecorderTrials, Recording, chart_path, compare_recording,
    short_times, text, write_comparison,
};

/// Options for repeating the trials of a recording in the simulator.
pub(super) struct Replay<'a> {
    pub trials: u64,
    pub seed: u64,
    pub recording: Option<&'a Path>,
    pub report: Option<&'a Path>,
    pub format: LabFormat,
}

impl Replay<'_> {
    /// Runs the trials of a scenario with an `[oracle]` table and compares them with the recording,
    /// if there is one.
    pub(super) fn run(&self, scenario: &Scenario) -> Result<ExitCode, Error> {
        let Some(oracle) = &scenario.oracle else {
            return Err(error!(
                "only a scenario with an `[oracle]` table, such as the built-in `S1`, repeats a \
                 recording",
                "只有带 `[oracle]` 表的场景才能重现录制结果，例如内置场景 `S1`"
            ));
        };
        let recording = self.recording.map(Recording::read).transpose().map_err(|e| e.message())?;
        self.check_report(recording.as_ref())?;
        let mut scenario = scenario.clone();
        if let Some(recording) = &recording {
            adopt_version(&mut scenario, recording);
        }
        let job = new_job(self.trials, &tr!("trials", "次试验"));
        let trials = RecorderTrials { count: self.trials, seed: self.seed };
        let rows = trials.run(&scenario, &oracle.scenario, recording.as_ref(), &job);
        job.bar.finish_and_clear();
        let rows = rows?;
        if job.is_stopped() {
            let done = format_progress(rows.len() as u64, self.trials);
            output::warn(tr!(
                "stopped after {done} trials, without a verdict",
                "已停止，完成了 {done} 次试验，没有结论"
            ));
            return Ok(Exit::Interrupted.into());
        }
        self.conclude(&rows, recording.as_ref(), scenario.plan.real_program())
    }

    fn check_report(&self, recording: Option<&Recording>) -> Result<(), Error> {
        let (Some(path), Some(recording)) = (self.report, recording) else { return Ok(()) };
        let mut outputs =
            Destinations::default().file("--report", FileKind::Comparison, Some(path));
        for variant in recording.variants() {
            outputs = outputs.file("--report", FileKind::Svg, Some(&chart_path(path, variant)));
        }
        outputs.check()
    }

    fn compare(
        &self,
        samples: &Samples,
        recording: &Recording,
        program: Option<&Executable>,
    ) -> Comparison {
        let shown = self.recording.map_or(String::new(), |p| p.display().to_string());
        // The notes of a comparison are part of its JSON.
        let is_for_people = self.format == LabFormat::Text && self.report.is_none();
        let lang = if is_for_people { Lang::current() } else { Lang::En };
        lang.scope(|| {
            let except = if program.is_some() {
                short_times(&recording.samples())
            } else {
                Exceptions::new()
            };
            compare_recording(&shown, samples, recording, Options::default(), except)
        })
    }

    /// Prints the result, writes the report, and returns the exit code.
    fn conclude(
        &self,
        rows: &[TrialRow],
        recording: Option<&Recording>,
        program: Option<&Executable>,
    ) -> Result<ExitCode, Error> {
        let samples = &samples(rows);
        let comparison = recording.map(|recording| self.compare(samples, recording, program));
        let printed = self.print(rows, samples, comparison.as_ref(), program);
        if let (Some(path), Some(comparison), Some(recording)) =
            (self.report, &comparison, recording)
        {
            let written = write_comparison(path, comparison, samples, &recording.samples())
                .map_err(|e| e.to_string())?;
            for file in written {
                output::note(tr!("wrote {}", "已写入 {}", file.display()));
            }
        }
        printed?;
        Ok(match &comparison {
            Some(comparison) if !comparison.passes => Exit::Found.into(),
            None if rows.iter().any(|row| !row.ok) => Exit::Failed.into(),
            _ => ExitCode::SUCCESS,
        })
    }

    fn print(
        &self,
        rows: &[TrialRow],
        samples: &Samples,
        comparison: Option<&Comparison>,
        program: Option<&Executable>,
    ) -> Result<(), Error> {
        let summary = rows::summarise(samples);
        match (self.format, comparison) {
            (LabFormat::Text, Some(comparison)) => show_comparison(comparison, program),
            (LabFormat::Text, None) => {
                let mut report = output::report();
                rows::describe_summary(&mut report, samples, &summary);
                output::show(&report)
            }
            (LabFormat::Json, Some(comparison)) => output::json(comparison),
            (LabFormat::Json, None) => output::stream_json(|out| {
                rows::write_json(out, rows, &summary)?;
                writeln!(out)
            }),
            (LabFormat::Jsonl | LabFormat::Rows, _) => {
                output::stream_json(|out| rows::write_json_lines(out, rows))
            }
            (LabFormat::Csv, _) => output::print(|out| rows::write_csv(out, rows)),
        }
    }
}

/// Makes the model follow the rules of the release that was recorded.
fn adopt_version(scenario: &mut Scenario, recording: &Recording) {
    if let Some(release) = recording.release
        && let Some(version) = release.version()
        && version != Version::default()
        && scenario.plan.real_program().is_none()
    {
        output::note(tr!(
            "the recording is of {release}, so the simulator follows the rules of {version}",
            "录制的是 {release}，因此模拟器采用 {version} 的规则"
        ));
        Arc::make_mut(&mut scenario.plan).set_version(version);
    }
}

fn show_comparison(comparison: &Comparison, program: Option<&Executable>) -> Result<(), Error> {
    let mut report = output::report();
    if let Some(program) = program {
        let side = tr!("{} in virtual time", "虚拟时间中的 {} ", program.title());
        text::describe_side(comparison, &side, Some(tr!("the recording", "录制结果")), &mut report);
    } else {
        text::describe(comparison, None, &mut report);
    }
    output::show(&report)
}
