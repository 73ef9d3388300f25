//! `slotscope explain`: why writes were down or lost, and what would have helped.
//!
//! `answer` writes the default report. `cluster` and `sentinel` add the details of `-v`, and `json`
//! has the same details for programs. `reruns` tries what would have helped, and `plan` rehearses
//! the way out if the run ends in trouble.

mod answer;
mod cluster;
mod json;
mod plan;
mod reruns;
mod sentinel;

use std::path::{Path, PathBuf};
use std::{process::ExitCode, sync::Arc, sync::atomic::Ordering};

use super::destinations::Destinations;
use super::ending::Ending;
use super::exit::{Exit, finish};
use super::interrupt::stop_on_ctrl_c;
use super::options::Format;
use super::overrides::Overrides;
use super::progress::{Threads, run_to_end};
use super::servers::{self, ServerOptions, add_mishaps, log_name};
use super::{notes, output};
use crate::base::halt::unless_interrupted;
use crate::base::{Error, Lang, error, text, tr};
use crate::check::Outcome;
use crate::explain::recap::Recap;
use crate::explain::summary::{Summary, abbreviated_names};
use crate::hindsight::{self, Original};
use crate::hunt::{self, report::ClientImpact};
use crate::redis::bus::node::ME;
use crate::report::{Column, Report, Table, Tone};
use crate::rerun::readiness::Victim;
use crate::scenario::{Directives, Loaded, Scenario, Source};
use crate::servers::defect_folder;
use crate::trace::Level;
use crate::world::{World, plan::Plan};
use plan::Rehearsed;
use reruns::{DEFAULT_BUDGET, MAX_HELPS, Reruns};

/// The number of failovers up to which `-v` explains each one.
const MAX_IN_DETAIL: usize = 20;

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Show why writes were down or lost, and what would have helped",
    "说明写入为什么中断或丢失，以及哪些改动有用"
))]
pub struct ExplainArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Scenario file, or name of a built-in scenario",
        "场景文件，或内置场景的名称"
    ))]
    file: PathBuf,
    #[arg(long, value_name = "N", help = tr!(
        "Random seed [default: the scenario's]",
        "随机种子 [默认：场景中的种子]"
    ))]
    seed: Option<u64>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    servers: ServerOptions,
    #[arg(long, value_name = "DIR", requires = "paths", help = tr!(
        "Keep the logs of the real servers in DIR",
        "把真实服务器的日志保存到 DIR"
    ))]
    log: Option<PathBuf>,

    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!(
        "Output format",
        "输出格式"
    ))]
    format: Format,
    #[arg(long, value_name = "FILE", conflicts_with_all = ["no_plan", "report", "paths"], help = tr!(
        "Write the rehearsal of the plan as a scenario, to watch it with `play`",
        "把方案的演练写成场景文件，可以用 `play` 观看"
    ))]
    save: Option<PathBuf>,
    #[arg(long, help = tr!(
        "Do not rehearse a plan if the run ends in trouble. This is quicker",
        "即使运行结束时有问题，也不演练恢复方案。这样更快"
    ))]
    no_plan: bool,
    #[arg(long, value_name = "EVENTS", default_value_t = DEFAULT_BUDGET, help = tr!(
        "Limit for the reruns that find out what would have helped. 0 skips them",
        "为找出有用的改动而重跑时，事件数的上限。0 表示不重跑"
    ))]
    budget: u64,
    #[command(flatten)]
    threads: Threads,
    #[arg(long, value_name = "DIR", conflicts_with_all = ["format", "paths"], help = tr!(
        "Write a bug report instead, as `hunt --report` does: a page, the scenario, and a script \
         for real servers",
        "改为写一份缺陷报告，与 `hunt --report` 相同：一页说明、场景，以及在真实服务器上运行的脚本"
    ))]
    report: Option<PathBuf>,
    #[arg(long, value_name = "PATH", requires = "report", help = tr!(
        "Repeat the run on this redis-server or valkey-server, in virtual time and with its script",
        "在这个 redis-server 或 valkey-server 上重现这次运行：先用虚拟时间，再用脚本"
    ))]
    verify: Vec<PathBuf>,
    #[arg(
        long,
        value_name = "N",
        default_value_t = 10,
        value_parser = clap::value_parser!(u64).range(1..=10_000),
        help = tr!("Number of times that --verify runs the script", "--verify 运行脚本的次数")
    )]
    trials: u64,
}

pub fn run(args: &ExplainArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &ExplainArgs) -> Result<ExitCode, Error> {
    args.threads.apply();
    let Loaded { mut scenario, source, .. } =
        args.overrides.load(&args.file, args.servers.directives())?;
    scenario.seed = args.seed.unwrap_or(scenario.seed);
    let log_names = scenario.plan.nodes.iter().map(|node| log_name(&node.name));
    Destinations::default()
        .file("--save", args.save.as_deref())
        .folder_with("--log", args.log.as_deref(), log_names)
        .folder_with("--report", args.report.as_deref(), defect_folder::FILES)
        .check()?;
    if args.save.is_some() || args.report.is_some() {
        // Both contain the scenario, and a file cannot express every one.
        crate::scenario::write(&scenario).map_err(|why| Error::new(why).at(args.file.display()))?;
    }
    if let Some(dir) = &args.report {
        return write_bug_report(args, &scenario, dir);
    }
    args.servers.install(&mut scenario)?;
    let length = args.overrides.run_length(&source);
    let Some(run) = run_to_end(&scenario, scenario.seed, scenario.explained_at(), length, false)
    else {
        return Ok(Exit::Interrupted.into());
    };
    let has_ended = !run.is_stopped();
    let mut is_stopped = !has_ended;
    let outcome = run.finish(&scenario.script);
    let w = &outcome.world;
    if let Some(dir) = &args.log {
        servers::write_logs(dir, w)?;
    }
    let ending = Ending::of_run(&outcome);
    let mut reruns = None;
    if args.wants_reruns(w) && !is_stopped {
        reruns = unless_interrupted(|| args.rerun(source, &scenario, &outcome, &ending))
            .unwrap_or(Ok(None))?;
        is_stopped = reruns.is_none();
    }
    let reruns = reruns.as_ref();
    let mut rehearsed = None;
    if args.wants_plan(&ending) && !is_stopped {
        rehearsed = unless_interrupted(|| Rehearsed::rehearse(&outcome)).flatten();
        is_stopped = rehearsed.is_none();
    }
    if is_stopped && has_ended {
        output::warn(tr!("stopped before all reruns were done", "已中止，重跑没有全部完成"));
    }
    let rehearsed = rehearsed.as_ref();
    // The result is printed even if the rehearsal cannot be saved.
    let save_to = if is_stopped { None } else { args.save.as_deref() };
    let saved = save_to.map(|path| plan::save(path, &scenario, rehearsed));
    match args.format {
        Format::Text => {
            let mut report = report(args, &scenario, w, &ending, rehearsed, reruns);
            if let (Some(path), Some(Ok(()))) = (&args.save, &saved) {
                plan::add_saved(&mut report, path);
            }
            output::show(&report)?;
        }
        Format::Json => {
            output::sorted_json(
                &Lang::En
                    .scope(|| json::ExplanationJson::of(&scenario, w, &ending, rehearsed, reruns)),
            )?;
        }
    }
    saved.transpose()?;
    Ok(Exit::Interrupted.when(is_stopped))
}

impl ExplainArgs {
    fn wants_reruns(&self, w: &World) -> bool {
        let is_shown = matches!(self.format, Format::Json) || !output::report().is_quiet();
        is_shown && self.budget > 0 && w.formed_at.is_some() && !w.is_real()
    }

    /// Returns `None` after Ctrl-C.
    fn rerun(
        &self,
        source: Source,
        scenario: &Scenario,
        outcome: &Outcome,
        ending: &Ending<'_>,
    ) -> Result<Option<Reruns>, Error> {
        let length = self.overrides.run_length(&source);
        let source = self.overrides.apply(source, Directives::Known)?;
        let mut changes = hindsight::changes(&source.text, &scenario.plan);
        if self.overrides.version.is_some() {
            // That option would override the setting that repeats such a change.
            changes.retain(|change| change.settings.iter().all(|it| it.key != "version"));
        }
        let mut victims = Victim::all(&outcome.world);
        let wants_all = matches!(self.format, Format::Json) || output::report().is_verbose();
        if !wants_all {
            victims.retain(|victim| ending.has_problems() && matches!(victim, Victim::Master(_)));
        }
        if ending.is_alarming() {
            victims.clear();
        }
        let original = Original { source: &source, scenario, outcome, length };
        Ok(Reruns::run(&original, changes, victims, self.budget))
    }

    fn wants_plan(&self, ending: &Ending<'_>) -> bool {
        // Only the model can be branched to rehearse a plan.
        if self.no_plan || !self.servers.paths.is_empty() || !ending.has_problems() {
            return false;
        }
        let is_for_program = self.save.is_some() || matches!(self.format, Format::Json);
        is_for_program || output::report().is_verbose() || ending.needs_plan()
    }
}

fn report(
    args: &ExplainArgs,
    scenario: &Scenario,
    w: &World,
    ending: &Ending<'_>,
    rehearsed: Option<&Rehearsed>,
    reruns: Option<&Reruns>,
) -> Report {
    let summary = ending.summary();
    let lay_out = |most: usize, has_phases: bool| {
        let mut report = output::report();
        if let Some(mishap) = w.mishaps.first() {
            report.answer(Tone::Bad, tr!("{}.", "{}。", mishap.describe(w)));
            add_mishaps(&mut report, w);
        }
        answer::add(&mut report, w, &summary, ending, has_phases);
        if let Some(reruns) = reruns {
            reruns.add_helps(&mut report, most);
        }
        report.blank();
        ending.add_state(&mut report, &summary.lost);
        if let Some(reruns) = reruns {
            reruns.add_readiness(&mut report, w);
        }
        if let Some(rehearsed) = rehearsed {
            rehearsed.add_to(&mut report, ending);
        }
        add_details(&mut report, w, &summary);
        add_footer(&mut report, args, scenario, &summary, rehearsed);
        report
    };
    if output::report().is_verbose() {
        return lay_out(usize::MAX, true);
    }
    let full = lay_out(MAX_HELPS, true);
    if full.fits_screen() {
        return full;
    }
    // The phases explain only the outage, so they give way to a worse harm.
    let has_phases = summary.losses.as_ref().is_none_or(Vec::is_empty);
    let mut shorter = (1..=MAX_HELPS).rev().map(|most| lay_out(most, has_phases));
    shorter.find(Report::fits_screen).unwrap_or_else(|| lay_out(1, has_phases))
}

fn add_details(report: &mut Report, w: &World, summary: &Summary) {
    if !report.is_verbose() || summary.unformed.is_some() {
        return;
    }
    if w.plan.has_sentinels() {
        sentinel::add(report, w);
    } else {
        cluster::add(report, w);
    }
}

fn add_footer(
    report: &mut Report,
    args: &ExplainArgs,
    scenario: &Scenario,
    summary: &Summary,
    rehearsed: Option<&Rehearsed>,
) {
    report.blank();
    add_notes(report, scenario);
    if report.is_verbose() {
        report.aside(notes::title(scenario, scenario.seed));
    } else if args.save.is_none() && rehearsed.is_some_and(|r| !r.advice.plans().is_empty()) {
        report.aside(tr!(
            "Details: -v. To watch the rehearsal: --save FILE",
            "详情：-v。要观看演练：--save FILE"
        ));
    } else if !summary.failovers.is_empty() || !summary.attempts.is_empty() {
        report.aside(tr!("Each step and the rule behind it: -v", "每一步及其背后的规则：-v"));
    } else {
        let mut words = args.overrides.command_words(&args.file) + &args.servers.command_words();
        if let Some(seed) = args.seed {
            words += &format!(" --seed {seed}");
        }
        report.aside(tr!("To see all events of this run:", "查看这次运行的全部事件："));
        report.command(format!("slotscope run {words} -v"));
    }
}

fn add_notes(report: &mut Report, scenario: &Scenario) {
    notes::add_notes(report, scenario);
    if scenario.plan.has_random_pairs() {
        let pairs = replica_assignments(&scenario.plan, scenario.seed);
        report.aside(tr!("With this seed, {}.", "用这个种子时，{}。", abbreviated_names(&pairs)));
    }
}

/// Says which master `redis-cli` has given each replica.
fn replica_assignments(plan: &Arc<Plan>, seed: u64) -> Vec<String> {
    let mut w = World::new(plan.clone(), seed, Level::Headline);
    w.run_until_formed();
    let pair = |h| {
        let bus = w.bus(h).filter(|bus| bus.my_master_or_me() != ME)?;
        let master = w.names.owner(bus.row(bus.my_master_or_me()).id)?;
        Some(tr!("{} follows {}", "{} 跟随 {}", w.names.host_name(h), w.names.host_name(master)))
    };
    w.node_hosts().filter_map(pair).collect()
}

/// Adds all phases of a failover, each with what determined its length.
fn add_reasons(report: &mut Report, recap: &Recap) {
    let mut table = Table::new([Column::left(""), Column::right(""), Column::left("")]);
    for time in recap.milestones.phases() {
        let reason = recap.reasons.get(&time.phase).cloned().or_else(|| recap.phase_note(time));
        table.row([
            time.phase.name().to_string(),
            time.length().readable(),
            reason.unwrap_or_default(),
        ]);
    }
    report.blank();
    report.table(table);
}

/// Adds the unusual circumstances of a failover.
fn add_mechanisms(report: &mut Report, sentences: &[String]) {
    for sentence in sentences {
        report.blank();
        report.text(sentence);
    }
}

/// Writes a bug report folder for the defect that the scenario exposes.
fn write_bug_report(
    args: &ExplainArgs,
    scenario: &Scenario,
    dir: &Path,
) -> Result<ExitCode, Error> {
    let witnesses = servers::witnesses(scenario, &args.verify, args.trials)?;
    let outcome = hunt::run(scenario);
    let broken: Vec<_> =
        outcome.findings.iter().filter(|f| f.is_broken()).map(|f| f.invariant).collect();
    if broken.is_empty() && !(outcome.ok() && ClientImpact::minimum(scenario, &outcome).lost > 0) {
        let file = args.file.display();
        return Err(error!(
            "{file} shows no defect with seed {}",
            "{file} 在种子 {} 下没有表现出缺陷", scenario.seed
        )
        .with_help(text!(
            "the run must violate an invariant, or lose writes as `expect.writes` says",
            "这次运行必须违反某个不变量，或者如 `expect.writes` 所预期的那样丢失写入"
        )));
    }
    let stop = stop_on_ctrl_c();
    Lang::En.scope(|| defect_folder::write(dir, scenario, &broken, &witnesses, &stop))?;
    let mut report = output::report();
    report.answer(Tone::Plain, tr!("Wrote {}.", "已写入 {}。", dir.join("report.md").display()));
    output::show(&report)?;
    Ok(Exit::Interrupted.when(stop.load(Ordering::Relaxed)))
}
