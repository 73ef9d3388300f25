//! `slotscope what-if` for a master with replicas and sentinels.

use std::{collections::BTreeSet, process::ExitCode};

use serde::Serialize;

use super::conclusion::{SurveyResult, conclude};
use super::json::{OutagesJson, UnitJson, version_name};
use super::present::{CurrentState, PresentJson};
use super::report::{Doubles, FatalCounts, Interruption, Proof, Repair, SurveySummary};
use super::rows::{CLASSES, ClassCounts, FailedUnit, FailureRow, UnitNoun};
use super::{MAX_MOVES, NamedText, WhatIfArgs, already_down_note, assumptions, partial, trouble};
use crate::base::{Dur, Error, Lang, tr};
use crate::cli::input::join_errors;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::Job;
use crate::lab::parallel::par_map;
use crate::redis::rules::Version;
use crate::report::counted;
use crate::what_if::Class;
use crate::what_if::evidence::{Address, Evidence, Reading};
use crate::what_if::loss::{ClassReason, Unit, are_two};
use crate::what_if::outages::{Downtime, Outages};
use crate::what_if::procedure::sentinel::procedure;
use crate::what_if::procedure::{ProcedureJson, RehearsedProcedure, Rejection, approve};
use crate::what_if::rearrange::{after_failovers, fatal_count, prove, prove_next, repair};
use crate::what_if::sentinels::{ASKED, Judged, Part, Watch};
use crate::what_if::survey::Observer as _;
use crate::what_if::trouble::{Examiner, Objection, Surveyed};

/// A failure to examine: that of one node, host, rack or zone, or of two at the same time.
struct SentinelCase {
    units: Vec<Unit>,
    judged: Judged,
    /// Why it is fatal, if the layout would survive it.
    objection: Option<Objection>,
    /// Double failures, and failures that cause no failover, are not simulated.
    outages: Outages,
}

/// Suggested changes that remove single points of failure, and how well the changes work in
/// simulations.
#[derive(Default)]
struct SentinelAdvice {
    plan: Option<RehearsedProcedure>,
    rejection: Option<Rejection>,
    /// Number of single points of failure that remain.
    fatal: usize,
    /// Number of single points of failure after a failover, in the worst case.
    fatal_after_failover: usize,
    /// About the fatal failures that the changes fix.
    confirmed: Proof,
    /// About the failure of the new master's host, rack or zone after a failover.
    confirmed_after_failover: Proof,
}

pub(super) fn run(
    args: &WhatIfArgs,
    reading: &Reading<'_>,
    hosts: Option<&NamedText>,
    mut present: CurrentState,
    job: Job,
) -> Result<ExitCode, Error> {
    let lang = args.format.lang();
    let (mut watch, asked) = match Watch::of(reading, lang).map_err(join_errors) {
        Ok(read) => read,
        Err(error) => return partial::report_without_layout(args, reading, present, error),
    };
    watch.version = args.version_of(reading.text);
    if let Some(hosts) = hosts {
        watch.try_place(&hosts.name, &hosts.text, lang).map_err(join_errors)?;
    }
    if args.node_timeout() != super::NODE_TIMEOUT_MS {
        output::warn(tr!(
            "--node-timeout has no effect on sentinels, which use their own down-after-milliseconds",
            "--node-timeout 对哨兵不起作用，哨兵使用自己的 down-after-milliseconds"
        ));
    }
    present.lacks_master = watch.is_master_down();
    if !present.needs_survey(args) {
        return conclude(&present, args, SurveyResult::skipped(&job));
    }
    let findings = survey(args, &watch, asked.as_ref(), &reading.evidence, present, &job);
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
    asked: Option<&Address>,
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
    let processes = watch.processes.iter();
    let surveyed = processes.map(|p| Surveyed { address: &p.addr, id: "", is_down: p.down });
    present.prepare_survey(args, evidence, &Vec::from_iter(surveyed));
    for cases in [&mut singles, &mut doubles] {
        submit(cases, &down, &mut present.examiner, job);
    }
    let has_objection = singles.iter().any(|case| case.objection.is_some());
    let failovers = singles.iter().filter(|case| case.judged.class == Class::Degraded).count();
    job.expects(failovers as u64 * args.trials);
    let outages = par_map(singles.len(), |i| singles[i].simulate(watch, args.trials, job));
    for (case, outages) in singles.iter_mut().zip(outages) {
        case.outages = outages;
    }
    job.bar.finish_and_clear();
    let advice = if job.goes_on() && present.is_healthy() && !has_objection {
        args.format.lang().scope(|| find_advice(watch, asked, evidence, job))
    } else {
        let fatal = singles.iter().filter(|case| case.judged.class == Class::Fatal).count();
        SentinelAdvice { fatal, ..no_advice(watch) }
    };
    let stopped = job.is_stopped().then(|| interruption(&singles, &doubles, args.trials));
    SentinelFindings { watch, present, singles, doubles, advice, stopped }
}

fn interruption(singles: &[SentinelCase], doubles: &[SentinelCase], trials: u64) -> Interruption {
    let failovers = singles.iter().filter(|case| case.judged.class == Class::Degraded);
    let unfinished = failovers.filter(|case| case.outages.trials() as u64 != trials).count();
    let losses = (singles.len() + doubles.len()) as u64;
    Interruption { losses, losses_tried: losses - unfinished as u64 }
}

/// Marks the cases to which the examiner objects as fatal.
fn submit(cases: &mut [SentinelCase], down: &BTreeSet<usize>, examiner: &mut Examiner, job: &Job) {
    let is_survived = |case: &SentinelCase| case.judged.class != Class::Fatal;
    let losses = cases.iter().filter(|case| is_survived(case)).map(|case| &case.lost() | down);
    examiner.try_losses(losses, job);
    for case in cases.iter_mut().filter(|case| is_survived(case)) {
        case.objection = examiner.objection(&(&case.lost() | down));
        if let Some(objection) = &case.objection {
            case.judged.class = Class::Fatal;
            case.judged.why = Lang::En.scope(|| objection.describe());
        }
    }
}

impl SentinelCase {
    fn of(watch: &Watch, units: Vec<Unit>) -> SentinelCase {
        let judged = watch.judge_units(&units);
        SentinelCase { judged, units, objection: None, outages: Outages::default() }
    }

    fn lost(&self) -> BTreeSet<usize> {
        self.units.iter().flat_map(|unit| unit.nodes.iter().copied()).collect()
    }

    fn json(&self) -> SentinelCaseJson<'_> {
        SentinelCaseJson {
            lost: self.units.iter().map(UnitJson::of).collect(),
            class: self.judged.class,
            why: &self.judged.why,
            master_lost: self.judged.master,
            outage_ms: OutagesJson::of(&self.outages),
        }
    }

    /// Simulates a single failure, if it causes a failover.
    fn simulate(&self, watch: &Watch, trials: u64, job: &Job) -> Outages {
        if self.judged.class != Class::Degraded {
            return Outages::default();
        }
        let mut downtimes = Vec::new();
        for seed in 1..=trials {
            if !job.goes_on() {
                break;
            }
            let ms = watch.outage(&self.units[0].nodes, seed);
            downtimes.push(ms.map_or(Downtime::Endless, Downtime::Ms));
            job.one_more();
        }
        Outages::of(&downtimes)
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

fn failing_addresses(watch: &Watch) -> Vec<&str> {
    watch.processes.iter().filter(|p| p.down).map(|p| p.addr.as_str()).collect()
}

/// Finds changes that remove single points of failure, and rehearses them.
fn find_advice(
    watch: &Watch,
    asked: Option<&Address>,
    evidence: &Evidence,
    job: &Job,
) -> SentinelAdvice {
    let (changes, after) = repair(watch, MAX_MOVES);
    if changes.is_empty() {
        return no_advice(watch);
    }
    let rehearsed = procedure(watch, asked, &changes).rehearse(job);
    let plan = match approve(rehearsed, evidence, Some(&watch.name)) {
        Ok(plan) => plan,
        Err(rejection) => return SentinelAdvice { rejection: Some(rejection), ..no_advice(watch) },
    };
    SentinelAdvice {
        plan: Some(plan),
        rejection: None,
        fatal: fatal_count(&after),
        fatal_after_failover: fatal_after_failover(&after),
        confirmed: prove(watch, &after, 1).into(),
        confirmed_after_failover: prove_next(&after, 1).into(),
    }
}

fn no_advice(watch: &Watch) -> SentinelAdvice {
    SentinelAdvice {
        fatal: fatal_count(watch),
        fatal_after_failover: fatal_after_failover(watch),
        ..SentinelAdvice::default()
    }
}

/// Returns the number of single points of failure after the least fortunate failover.
fn fatal_after_failover(watch: &Watch) -> usize {
    after_failovers(watch).iter().map(fatal_count).max().unwrap_or(0)
}

struct SentinelFindings<'a> {
    watch: &'a Watch,
    present: CurrentState,
    singles: Vec<SentinelCase>,
    doubles: Vec<SentinelCase>,
    advice: SentinelAdvice,
    stopped: Option<Interruption>,
}

impl SentinelFindings<'_> {
    fn summary(&self, show: Option<usize>, known_version: Option<Version>) -> SurveySummary<'_> {
        let watch = self.watch;
        let placed = watch.processes.iter().filter(|p| p.maybe.is_empty());
        SurveySummary {
            subject: tr!("deployment", "这套部署"),
            deployment: self.describe_deployment(known_version),
            options: "--hosts, --version",
            hosts: placed.map(|p| &p.host).collect::<BTreeSet<_>>().len(),
            present: &self.present,
            notes: self.notes(),
            singles: self.rows(&self.singles, usize::MAX),
            doubles: Doubles {
                counts: ClassCounts::of(self.doubles.iter().map(|case| case.judged.class)),
                worst: self.rows(&self.doubles, Doubles::max_rows(show)),
            },
            repair: self.repair(),
            stopped: self.stopped,
        }
    }

    fn describe_deployment(&self, known_version: Option<Version>) -> String {
        let watch = self.watch;
        let count = |part| watch.processes.iter().filter(|p| p.part == part).count();
        let ending = match known_version {
            Some(version) => tr!(", {version}.", "，{version}。"),
            None => tr!(".", "。") + &assumptions(&[watch.version.to_string()]),
        };
        tr!(
            "{}: {}, {}, quorum {}, down after {}{ending}",
            "{}：{}，{}，quorum {}，{} 无响应即判下线{ending}",
            watch.name,
            counted(count(Part::Replica), "replica", "个从节点"),
            counted(count(Part::Sentinel), "sentinel", "个哨兵"),
            watch.quorum,
            Dur::ms(watch.down_after_ms.max(0) as u64).rounded()
        )
    }

    fn notes(&self) -> Vec<String> {
        let watch = self.watch;
        let mut notes = Vec::from_iter(already_down_note(&failing_addresses(watch)));
        if !watch.unplaced().is_empty() {
            notes.push(tr!(
                "The host of the queried sentinel is unknown, so the worst case is assumed. Add \
                 `{ASKED} HOST` to the --hosts file.",
                "不知道被询问的哨兵在哪台主机上，因此按最坏情况计算。请在 --hosts 文件中加上 \
                 `{ASKED} HOST`。"
            ));
        }
        notes.extend(watch.notes.iter().cloned());
        notes
    }

    /// Returns up to `most` rows of each class.
    fn rows<'c>(&self, cases: &'c [SentinelCase], most: usize) -> Vec<FailureRow<'c>> {
        let watch = self.watch;
        let noun = |i: usize| match watch.processes[i].part {
            Part::Master => UnitNoun::Master,
            Part::Replica => UnitNoun::Replica,
            Part::Sentinel => UnitNoun::Sentinel,
        };
        let mut rows = Vec::new();
        for class in CLASSES {
            for case in cases.iter().filter(|case| case.judged.class == class).take(most) {
                let is_guess = class == Class::Fatal && watch.is_guess(&case.units);
                rows.push(FailureRow {
                    targets: case.units.iter().map(|unit| FailedUnit::of(unit, noun)).collect(),
                    class,
                    staggered: None,
                    reason: match &case.objection {
                        Some(objection) => ClassReason::same(objection.describe()),
                        None => watch.reason(&case.lost()),
                    },
                    guessed: is_guess.then(|| tr!("the queried sentinel", "被询问的哨兵")),
                    outages: &case.outages,
                });
            }
        }
        rows
    }

    fn repair(&self) -> Repair<'_> {
        let advice = &self.advice;
        let objection = self.singles.iter().find_map(|case| case.objection.as_ref());
        let now = self.singles.iter().filter(|case| case.judged.class == Class::Fatal).count();
        let risk = |count: usize| {
            let points = counted(count, "single point", "个单点");
            tr!(
                "After a failover, there may be {points} of failure.",
                "故障转移之后，可能会有 {points}。"
            )
        };
        let next = fatal_after_failover(self.watch);

        Repair {
            requirements: if now == 0 && next > 0 { vec![risk(next)] } else { Vec::new() },
            plan: advice.plan.as_ref(),
            rejection: advice.rejection.as_ref(),
            fatal_counts: FatalCounts { before: now, after: advice.fatal },
            confirmed: advice.confirmed,
            holds_after_failover: advice.fatal_after_failover == 0
                && advice.confirmed_after_failover.losses > 0
                && advice.confirmed_after_failover.is_complete(),
            after_failover: (advice.fatal_after_failover > 0)
                .then(|| risk(advice.fatal_after_failover)),
            no_repair_message: match objection {
                Some(objection) => objection.cure(),
                None => tr!(
                    "Moving processes, or changing roles or the quorum, does not help.",
                    "迁移进程、调换角色或修改 quorum 都无济于事。"
                ),
            },
        }
    }

    fn json(&self) -> SentinelReportJson<'_> {
        let SentinelFindings { watch, advice, .. } = self;
        let mut notes = self.present.json_notes();
        notes.extend(already_down_note(&failing_addresses(watch)));
        notes.extend(watch.json_notes());
        notes.extend(advice.rejection.as_ref().and_then(Rejection::why_withheld));
        SentinelReportJson {
            present: self.present.json(),
            master: &watch.name,
            quorum: watch.quorum,
            rules: version_name(watch.version),
            already_down: failing_addresses(watch),
            single: self.singles.iter().map(SentinelCase::json).collect(),
            double: self.doubles.iter().map(SentinelCase::json).collect(),
            plan: advice.plan.as_ref().map(RehearsedProcedure::json).unwrap_or_default(),
            fatal_after: advice.fatal,
            fatal_after_failover: advice.fatal_after_failover,
            proof: advice.confirmed,
            notes,
            stopped: self.stopped,
        }
    }
}

#[derive(Serialize)]
struct SentinelReportJson<'a> {
    #[serde(flatten)]
    present: PresentJson<'a>,
    master: &'a str,
    quorum: usize,
    /// Version of Redis or Valkey that was simulated.
    rules: String,
    already_down: Vec<&'a str>,
    single: Vec<SentinelCaseJson<'a>>,
    double: Vec<SentinelCaseJson<'a>>,
    #[serde(flatten)]
    plan: ProcedureJson,
    fatal_after: usize,
    fatal_after_failover: usize,
    proof: Proof,
    notes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Interruption>,
}

#[derive(Serialize)]
struct SentinelCaseJson<'a> {
    lost: Vec<UnitJson<'a>>,
    class: Class,
    why: &'a str,
    master_lost: bool,
    outage_ms: OutagesJson,
}
