//! `slotscope verify --all`.

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use super::VerifyArgs;
use super::virtual_time::check_trials;
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::exit::Exit;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::{format_progress, new_job};
use engine::base::{Error, Lang, error, text, tr};
use engine::real_server::Executable;
use support::replace_file;
use verify::{RUNS, subjects, survey};

pub(super) fn run(args: &VerifyArgs, programs: &[Arc<Executable>]) -> Result<ExitCode, Error> {
    check_trials(args)?;
    let runs = programs.iter().map(|it| (Path::new(&it.to_string()).join(RUNS), FileKind::Runs));
    Destinations::default()
        .file("--table", FileKind::Agreement, args.table.as_deref())
        .folder_with("--out", args.out.as_deref(), runs)
        .check()?;
    let subjects = subjects(&args.only)?;
    let job = new_job((subjects.len() * programs.len()) as u64, &tr!("comparisons", "次比较"));
    // The table is a page of the book.
    let lang = if args.table.is_some() { Lang::En } else { args.format.lang() };
    let is_verbose = output::report().is_verbose();
    let agreement =
        lang.scope(|| survey(&args.request(), &subjects, programs, is_verbose, &job))?;
    job.bar.finish_and_clear();
    if job.is_stopped() {
        let done = format_progress(agreement.scenarios.len() as u64, subjects.len() as u64);
        output::warn(tr!("stopped after {done} scenarios", "已中止，完成了 {done} 个场景"));
    }
    let obstacle = agreement.obstacle_to_all();
    if args.format == Format::Json {
        output::json(&agreement)?;
    } else if !agreement.scenarios.is_empty() && obstacle.is_none() {
        let mut report = output::report();
        agreement.describe(&mut report);
        output::show(&report)?;
    }
    if job.is_stopped() {
        return Ok(Exit::Interrupted.into());
    }
    if let Some((name, why)) = obstacle {
        let error = error!(
            "nothing was compared, because {name} cannot run on real servers: {why}",
            "没有做任何比较，因为 {name} 无法在真实服务器上运行：{why}"
        );
        return Err(error.with_help(text!(
            "give --only another scenario or a folder, such as `cluster`",
            "请给 --only 指定别的场景或一个目录，例如 `cluster`"
        )));
    }
    if let Some(path) = &args.table {
        replace_file(path, lang.scope(|| agreement.markdown()).as_bytes())?;
    }
    Ok(Exit::Found.when(agreement.has_differences()))
}
