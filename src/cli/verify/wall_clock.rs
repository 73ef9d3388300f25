//! `slotscope verify`: compares the model with real servers that run on loopback, in real time.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::ExitCode;

use super::VerifyArgs;
use crate::cli::destinations::Destinations;
use crate::cli::exit::Exit;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::{format_progress, new_job};
use engine::base::{Error, error, text, tr};
use lab::samples;
use scenario::{Scenario, Source};
use support::Ports;
use verify::{
    Comparison, Options, Program, Subject, compare, run_real_trials, run_simulated_trials, text,
};

/// Compares one scenario.
pub(super) fn run(
    args: &VerifyArgs,
    scenario: &Scenario,
    source: &Source,
) -> Result<ExitCode, Error> {
    Destinations::default().folder("--out", args.out.as_deref()).check()?;
    let subject = Subject::new(scenario)?;
    if let Some(range) = &args.ports {
        restrict_ports(args, &subject, range)?;
    }
    let program = Program::find(args.server.first().map(PathBuf::as_path))?;
    let subject = subject.on(&program.path, args.version.unwrap_or(program.version));
    let request = args.request();
    let job = new_job(args.trials, &tr!("real trials", "次真实试验"));
    let (store, done) = match &args.out {
        Some(dir) => {
            let (store, rows) =
                request.open_store(dir, source, scenario, program.setting(), args.version, &job)?;
            (Some(store), rows)
        }
        None => (None, Vec::new()),
    };
    let simulated = run_simulated_trials(&request, &subject, &job.stop)?;
    let real = run_real_trials(&request, &subject, done, store.as_ref(), args.jobs, &job);
    job.bar.finish_and_clear();
    let (real, errors) = real?;
    for error in errors {
        output::warn(error.within(|trial| text!("left out {trial}", "已舍弃{trial}")));
    }
    if job.is_stopped() {
        warn_of_interruption(args, real.len());
        return Ok(Exit::Interrupted.into());
    }
    let lang = args.format.lang();
    let comparison =
        lang.scope(|| compare(&samples(&simulated), &samples(&real), Options::default()));
    print(&comparison, args.format, &program, &subject)?;
    Ok(Exit::Found.when(!comparison.passes))
}

fn warn_of_interruption(args: &VerifyArgs, done: usize) {
    let done = format_progress(done as u64, args.trials);
    let message = error!(
        "stopped after {done} real trials, without a verdict",
        "已停止，完成了 {done} 次真实试验，没有结论"
    );
    let help = args.out.is_some().then(|| text!("continue with --resume", "可以用 --resume 继续"));
    output::warn(message.with_optional_help(help));
}

fn print(
    comparison: &Comparison,
    format: Format,
    program: &Program,
    subject: &Subject,
) -> Result<(), Error> {
    if format == Format::Json {
        return output::json(comparison);
    }
    let mut report = output::report();
    text::describe(comparison, Some(program.to_string()), &mut report);
    for what in &subject.left_out {
        report.aside(tr!("Left out on both sides: {what}", "两侧都未包含：{what}"));
    }
    output::show(&report)
}

fn restrict_ports(
    args: &VerifyArgs,
    subject: &Subject,
    range: &RangeInclusive<u16>,
) -> Result<(), Error> {
    let nodes = subject.plan.nodes.len() as u64;
    let jobs = args.jobs.min(args.trials);
    if (range.len() as u64) < nodes * jobs {
        return Err(error!(
            "--ports has {} ports, but needs {}: {nodes} nodes times {jobs} for --jobs",
            "--ports 只有 {} 个端口，但需要 {} 个：{nodes} 个节点乘以 --jobs 的 {jobs}",
            range.len(),
            nodes * jobs
        ));
    }
    Ports::restrict(range.clone());
    Ok(())
}
