//! `slotscope what-if` for a master with replicas and sentinels.

mod json;
mod summary;

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::process::ExitCode;

use super::conclusion::{SurveyResult, conclude};
use super::present::CurrentState;
use super::report::Interruption;
use super::settings::{self, DOWN_AFTER, FAILOVER_TIMEOUT};
use super::{NamedText, WhatIfArgs, partial, trouble};
use crate::cli::input::join_errors;
use crate::cli::options::Format;
use crate::cli::output;
use engine::base::{Error, Lang, tr};
use operate::sentinels::{SentinelAdvice, find_advice, no_advice};
use operate::trouble::{Examiner, Objection};
use operate::{
    Class, ClassReason, Downtime, Evidence, HinderedServer, Instances as _, Judged, Observer as _,
    Outages, Reading, Unit, Watch, are_two, fault_of, outages_in,
};
use support::Job;

/// A failure to examine: that of one node, host, rack or zone, or of two at the same time.
struct SentinelCase {
    units: Vec<Unit>,
    judged: Judged,
    /// Why it is fatal, if the layout would survive it.
    objection: Option<Objection>,
    /// The replica that the sentinels may not promote, if only that makes it fatal.
    denial: Option<HinderedServer>,
    /// Double failures, and failures that cause no failover, are not simulated.
    outages: Outages,
}

struct SentinelFindings<'a> {
    watch: &'a Watch,
    present: CurrentState,
    singles: Vec<SentinelCase>,
    doubles: Vec<SentinelCase>,
    advice: SentinelAdvice,
    stopped: Option<Interruption>,
}

pub(super) fn run(
    args: &WhatIfArgs,
    reading: &Reading<'_>,
    hosts: Option<&NamedText>,
    mut present: CurrentState,
    job: Job,
) -> Result<ExitCode, Error> {
    let lang = args.format.lang();
    let mut watch = match lang.scope(|| Watch::of(reading)).map_err(join_errors) {
        Ok(watch) => watch,
        Err(error) => return partial::report_without_layout(args, reading, present, error),
    };
    watch.version = args.version_of(reading.text);
    if let Some(hosts) = hosts {
        lang.scope(|| watch.place(&hosts.name, &hosts.text)).map_err(join_errors)?;
    }
    if args.given_node_timeout.is_some() {
        output::warn(tr!(
            "--node-timeout has no effect on sentinels, which use their own down-after-milliseconds",
            "--node-timeout 对哨兵不起作用，哨兵使用自己的 down-after-milliseconds"
        ));
    }
    present.lacks_master = watch.is_master_down();
    if !present.needs_survey(args) {
        return conclude(&present, args, SurveyResult::skipped(&job));
    }
    let findings = survey(args, &watch, &reading.evidence, present, &job);
    let summary = findings.summary(args.show, args.known_version(reading.text));
    match args.format {
        Format::Text => trouble::show_next(summary.present, &summary.report(args))?,
        Format::Json => output::sorted_json(&lang.scope(|| findings.json()))?,
    }
    conclude(summary.present, args, SurveyResult::of(args, &summary))
}

/// Judges and simulates the failures, and looks for changes that help.
fn survey<'a>(
    args: &WhatIfArgs,
    watch: &'a Watch,
    evidence: &Evidence,
    mut present: CurrentState,
    job: &Job,
) -> SentinelFindings<'a> {
    let down = watch.down();
    let units: Vec<Unit> =
        watch.units().into_iter().filter(|u| !u.nodes.is_subset(&down)).collect();
    let mut singles: Vec<SentinelCase> =
        units.iter().map(|u| SentinelCase::of(watch, vec![u.clone()])).collect();
    let mut doubles = if args.single { Vec::new() } else { double_failures(watch, &units) };
    present.prepare_survey(args, evidence, watch);
    let promotions = present.unchecked.check_promotions(watch, evidence);
    for cases in [&mut singles, &mut doubles] {
        submit(cases, &down, &mut present.examiner, job);
        for case in cases.iter_mut().filter(|case| case.judged.class != Class::Fatal) {
            if let Some(server) = promotions.denial(watch, &case.lost()) {
                case.judged.class = Class::Fatal;
                case.judged.why = Lang::En.scope(|| server.describe());
                case.denial = Some(server.clone());
            }
        }
    }
    // Changes are sought by the rules of the layout, so those must agree with the drills.
    let is_overruled = singles.iter().any(|case| case.is_overruled(watch));
    // The model of the layout has one setting for all sentinels, so it takes the longest.
    let mut slowest = watch.clone();
    for (name, ms) in [
        (DOWN_AFTER, &mut slowest.down_after_ms),
        (FAILOVER_TIMEOUT, &mut slowest.failover_timeout_ms),
    ] {
        *ms = settings::values(evidence, name).pop_last().unwrap_or(*ms);
    }
    simulate_all(&mut singles, &slowest, &present.examiner, args.trials, job);
    let advice = if job.goes_on() && present.is_healthy() && !is_overruled {
        args.format.lang().scope(|| find_advice(watch, evidence, job))
    } else {
        let fatal = count_of(&singles, Class::Fatal);
        SentinelAdvice { fatal, ..no_advice(watch) }
    };
    let stopped = job.is_stopped().then(|| interruption(&singles, &doubles, args.trials));
    SentinelFindings { watch, present, singles, doubles, advice, stopped }
}

fn count_of(cases: &[SentinelCase], class: Class) -> usize {
    cases.iter().filter(|case| case.judged.class == class).count()
}

/// Measures the outages of the single failures that cause a failover.
fn simulate_all(
    singles: &mut [SentinelCase],
    watch: &Watch,
    examiner: &Examiner,
    trials: u64,
    job: &Job,
) {
    job.expects(count_of(singles, Class::Degraded) as u64 * trials);
    let model = LazyCell::new(|| watch.world());
    for case in singles.iter_mut().filter(|case| case.judged.class == Class::Degraded) {
        let time = |w, nodes: Vec<_>| outages_in(w, &nodes, fault_of(&case.units[0]), trials, job);
        case.outages = if let Some(w) = examiner.timing_world() {
            time(w, examiner.nodes(&case.lost()))
        } else if let Some(w) = &*model {
            time(w, watch.nodes(&case.lost()))
        } else {
            Outages::of(&vec![Downtime::Endless; trials as usize])
        };
    }
    job.bar.finish_and_clear();
}

fn interruption(singles: &[SentinelCase], doubles: &[SentinelCase], trials: u64) -> Interruption {
    let failovers = singles.iter().filter(|case| case.judged.class == Class::Degraded);
    let unfinished = failovers.filter(|case| case.outages.trials() as u64 != trials).count();
    let losses = (singles.len() + doubles.len()) as u64;
    Interruption { losses, losses_tried: losses - unfinished as u64 }
}

/// Gives each case the examiner's verdict.
fn submit(cases: &mut [SentinelCase], down: &BTreeSet<usize>, examiner: &mut Examiner, job: &Job) {
    examiner.try_losses(cases.iter().map(|case| &case.lost() | down), job);
    for case in cases {
        let lost = &case.lost() | down;
        if case.judged.class == Class::Fatal {
            if let Some(class) = examiner.survived_as(&lost) {
                case.judged.class = class;
                case.judged.why = Lang::En.scope(ClassReason::survived).specific;
            }
        } else if let Some(objection) = examiner.objection(&lost) {
            case.judged.class = Class::Fatal;
            case.judged.why = Lang::En.scope(|| objection.describe());
            case.objection = Some(objection);
        }
    }
}

impl SentinelCase {
    fn of(watch: &Watch, units: Vec<Unit>) -> SentinelCase {
        let judged = watch.judge_units(&units);
        SentinelCase { judged, units, objection: None, denial: None, outages: Outages::default() }
    }

    fn is_overruled(&self, watch: &Watch) -> bool {
        watch.judge(&self.lost()).class != self.judged.class
    }

    fn lost(&self) -> BTreeSet<usize> {
        self.units.iter().flat_map(|unit| unit.nodes.iter().copied()).collect()
    }
}

fn double_failures(watch: &Watch, units: &[Unit]) -> Vec<SentinelCase> {
    let unplaced = watch.unplaced();
    let mut doubles = Vec::new();
    for (i, first) in units.iter().enumerate() {
        for second in &units[i + 1..] {
            if are_two(first, second, &unplaced) {
                doubles.push(SentinelCase::of(watch, vec![first.clone(), second.clone()]));
            }
        }
    }
    doubles
}
