//! Long work: shows its progress on stderr, and lets Ctrl-C stop it.

use std::io::{self, IsTerminal as _, Write as _};
use std::panic::RefUnwindSafe;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

use super::interrupt::stop_on_ctrl_c;
use super::options::Format;
use super::output;
use engine::base::halt::unless_interrupted;
use engine::base::{Dur, Lang, SimTime, tr};
use engine::check::recovery::RunLength;
use engine::check::{Onlooker, Run};
use engine::trace::Level;
use engine::world::World;
use scenario::Scenario;
use support::{Job, grouped, set_threads};

/// A run that is shorter than this shows no progress.
const QUIET_TIME: Duration = Duration::from_millis(500);
/// A formation with more events than this takes seconds.
const MANY_EVENTS: u64 = 1_000_000;

/// With this environment variable, progress is written for a program, such as the Python package.
const PROGRESS_LINES: &str = "SLOTSCOPE_PROGRESS";
const LINE_INTERVAL: Duration = Duration::from_millis(250);

static SLOW_FORMATION: Once = Once::new();

#[derive(clap::Args, Debug)]
pub(super) struct Threads {
    #[arg(long, value_name = "N", value_parser = thread_count_parser())]
    #[arg(help = tr!(
        "Number of worker threads. Does not change the results [default: one per core]",
        "工作线程数，不影响结果 [默认：每个核心一个]"
    ))]
    threads: Option<u16>,
}

pub(super) fn thread_count_parser() -> clap::builder::RangedI64ValueParser<u16> {
    clap::value_parser!(u16).range(1..=1024)
}

impl Threads {
    pub fn apply(&self) {
        if let Some(count) = self.threads {
            set_threads(count);
        }
    }
}

/// Returns a progress bar that counts `unit`s. It is hidden unless stderr is a terminal.
pub(super) fn progress_bar(total: u64, unit: &str) -> ProgressBar {
    if std::env::var_os(PROGRESS_LINES).is_some() {
        return bar_with_lines(total);
    }
    if !io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let template = tr!(
        "{{wide_bar}} {{human_pos}}/{{human_len}} {unit}, {{per_sec:.0}}, {{eta}} left{{msg}}",
        "{{wide_bar}} {{human_pos}}/{{human_len}} {unit}，{{per_sec:.0}}，还需 {{eta}}{{msg}}"
    );
    ProgressBar::new(total)
        .with_style(ProgressStyle::with_template(&template).expect("a valid template"))
}

/// Returns a hidden bar whose progress is written as lines, such as `progress 12 40`.
fn bar_with_lines(total: u64) -> ProgressBar {
    let bar = ProgressBar::hidden();
    bar.set_length(total);
    let watched = bar.downgrade();
    std::thread::spawn(move || {
        loop {
            std::thread::sleep(LINE_INTERVAL);
            let Some(bar) = watched.upgrade().filter(|bar| !bar.is_finished()) else { return };
            let line = format!("progress {} {}\n", bar.position(), bar.length().unwrap_or(0));
            let _ = io::stderr().write_all(line.as_bytes());
        }
    });
    bar
}

/// Returns a job that shows its progress in a terminal, and that Ctrl-C stops.
pub(super) fn new_job(total: u64, unit: &str) -> Job {
    Job { bar: progress_bar(total, unit), stop: stop_on_ctrl_c(), print_note: output::note }
}

fn job_for_one_run(stop: Arc<AtomicBool>) -> Job {
    let style = ProgressStyle::with_template("{msg}").expect("a valid template");
    Job { bar: ProgressBar::no_length().with_style(style), stop, print_note: output::note }
}

/// Returns the onlooker of one run, which shows its simulated time beside the bar.
pub(super) fn onlooker(job: &Job) -> Onlooker {
    onlooker_with(job, |world| tr!("; {}", "；{}", place_in_time(world)))
}

fn onlooker_with(
    job: &Job,
    status: impl Fn(&World) -> String + Send + Sync + RefUnwindSafe + 'static,
) -> Onlooker {
    let bar = job.bar.clone();
    let stop = job.stop.clone();
    let lang = Lang::current();
    let begin = Instant::now();
    Onlooker::new(move |world| {
        if is_forming_slowly(world) {
            SLOW_FORMATION.call_once(|| lang.scope(|| bar.suspend(note_slow_formation)));
        }
        if !bar.is_hidden() && begin.elapsed() > QUIET_TIME {
            bar.set_message(lang.scope(|| status(world)));
        }
        !stop.load(Ordering::Relaxed)
    })
}

/// Formats the progress of interrupted work, such as `1,101 of 6,000`.
pub(super) fn format_progress(done: u64, all: u64) -> String {
    tr!("{} of {}", "{}/{}", grouped(done), grouped(all))
}

/// Forms the deployment of a scenario. There is no partial result, so Ctrl-C ends the program.
pub(super) fn form(scenario: &Scenario) -> World {
    let job = job_for_one_run(Arc::default());
    let onlooker = onlooker_with(&job, place_in_time);
    let run = Run::watched(&scenario.plan, scenario.seed, Level::Headline, onlooker);
    job.bar.finish_and_clear();
    run.world
}

/// Runs a scenario to its end, or until Ctrl-C, and words its `verdicts` for that format. Returns
/// `None` if it was stopped before the deployment had formed.
pub(super) fn run_to_end(
    scenario: &Scenario,
    seed: u64,
    level: Level,
    length: RunLength,
    verdicts: Format,
) -> Option<Run> {
    let job = job_for_one_run(stop_on_ctrl_c());
    let end = scenario.script.over();
    let onlooker = onlooker_with(&job, move |world| status(world, end, length));
    let mut run = Run::watched(&scenario.plan, seed, level, onlooker);
    if verdicts == Format::Text {
        run.word_for_people();
    }
    let advance = || run.advance_to_end(&scenario.script, length);
    if verdicts.lang().scope(|| unless_interrupted(advance)).is_none() {
        run.stop();
    }
    job.bar.finish_and_clear();
    if !run.is_stopped() {
        return Some(run);
    }
    let place = place_in_time(&run.world);
    if run.world.formed_at.is_none() {
        output::warn(tr!("stopped: {place}", "已中止：{place}"));
        return None;
    }
    output::warn(tr!(
        "stopped: {place}. The report ends there, and later expectations were not checked",
        "已中止：{place}。报告只到这里为止，之后的预期没有检查"
    ));
    Some(run)
}

fn status(world: &World, end: Dur, length: RunLength) -> String {
    let place = place_in_time(world);
    let end = end.readable();
    let planned = match length {
        RunLength::Fixed => tr!("the run has {end}", "共 {end}"),
        RunLength::UntilRecovered => tr!("the run has at least {end}", "至少 {end}"),
    };
    tr!("{place} ({planned}). Ctrl-C stops here.", "{place}（{planned}）。按 Ctrl-C 在此停止。")
}

fn place_in_time(world: &World) -> String {
    let time = world.now().since(world.formed_at.unwrap_or(SimTime::ZERO)).readable();
    if world.formed_at.is_some() {
        tr!("{time} simulated", "已模拟 {time}")
    } else {
        tr!("still forming after {time} simulated", "已模拟 {time}，部署仍在组建")
    }
}

fn is_forming_slowly(world: &World) -> bool {
    let could_start_settled =
        world.is_cluster() && !world.is_real() && !world.plan.starts_settled();
    world.formed_at.is_none() && world.dispatched() > MANY_EVENTS && could_start_settled
}

fn note_slow_formation() {
    output::note(tr!(
        "forming this cluster takes long; `form = \"settled\"` in [cluster] skips that",
        "组建这个集群耗时较长；在 [cluster] 中设置 `form = \"settled\"` 可以跳过组建过程"
    ));
}
