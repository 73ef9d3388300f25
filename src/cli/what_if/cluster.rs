//! `slotscope what-if` for a cluster.

use std::{cmp::Reverse, collections::BTreeSet, process::ExitCode};

use serde::{Serialize, Serializer};

use super::conclusion::{SurveyResult, conclude};
use super::json::{OutagesJson, UnitJson, version_name};
use super::present::{CurrentState, PresentJson};
use super::report::{Doubles, FatalCounts, Interruption, Proof, Repair, SurveySummary};
use super::rows::{CLASSES, ClassCounts, FailedUnit, FailureRow, UnitNoun};
use super::{MAX_MOVES, NamedText, WhatIfArgs, already_down_note, assumptions, partial, trouble};
use crate::base::{Dur, Error, tr};
use crate::cli::input::join_errors;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::Job;
use crate::report::{counted, grouped};
use crate::what_if::evidence::{Evidence, Reading};
use crate::what_if::grow::{add_host, add_masters};
use crate::what_if::procedure::cluster::{ClusterChange, rehearse};
use crate::what_if::procedure::{ProcedureJson, RehearsedProcedure, Rejection, approve};
use crate::what_if::survey::{Case, MOST_NODES, Observer as _, Survey, Weakening, worst_weakening};
use crate::what_if::trouble::{Objection, Surveyed};
use crate::what_if::{
    Class, Layout,
    loss::{Kind, Unit},
    moves::repair_while,
    read::GuessedHosts,
    shards::Shards,
};

struct ClusterFindings<'a> {
    args: &'a WhatIfArgs,
    survey: Survey<'a>,
    is_version_known: bool,
    present: CurrentState,
    advice: ClusterAdvice,
    stopped: Option<Interruption>,
}

/// Commands that remove single points of failure, and how well they work in simulations.
#[derive(Default)]
struct ClusterAdvice {
    plan: Option<RehearsedProcedure>,
    rejection: Option<Rejection>,
    /// Whether a third host is needed. With only two hosts, one of them always runs at least half
    /// of the masters.
    needs_host: bool,
    fatal_counts: FatalCounts,
    /// About the former single points of failure.
    confirmed: Proof,
    /// The temporary failure that creates the most new single points of failure.
    relapse: Option<Weakening>,
}

pub(super) fn run(
    args: &WhatIfArgs,
    reading: &Reading<'_>,
    hosts: Option<&NamedText>,
    mut present: CurrentState,
    job: Job,
) -> Result<ExitCode, Error> {
    let lang = args.format.lang();
    let mut layout = match Layout::of(reading, lang).map_err(join_errors) {
        Ok(layout) => layout,
        Err(error) => return partial::report_without_layout(args, reading, present, error),
    };
    layout.version = args.version_of(reading.text);
    layout.flatten_chains();
    if let Some(hosts) = hosts {
        layout.try_place(&hosts.name, &hosts.text, lang).map_err(join_errors)?;
    }
    present.lacks_master = is_master_down(&layout);
    if !present.needs_survey(args) {
        return conclude(&present, args, SurveyResult::skipped(&job));
    }
    let members = layout.members.iter();
    let surveyed = members.map(|m| Surveyed { address: &m.addr, id: &m.id, is_down: m.failing });
    present.prepare_survey(args, &reading.evidence, &Vec::from_iter(surveyed));
    let mut survey = Survey::new(&layout, !args.single, &job);
    survey.submit_to(&mut present.examiner, &job);
    survey.simulate(args.node_timeout(), args.trials, &job)?;
    let advice = if present.is_healthy() && first_objection(&survey).is_none() {
        lang.scope(|| find_advice(args, &survey, &reading.evidence, &job))?
    } else {
        ClusterAdvice::default()
    };
    job.bar.finish_and_clear();
    let stopped = job.is_stopped().then(|| {
        let (losses_tried, losses) = survey.progress(args.trials);
        Interruption { losses, losses_tried }
    });
    let is_version_known = args.known_version(reading.text).is_some();
    let findings = ClusterFindings { args, survey, is_version_known, present, advice, stopped };
    let summary = findings.summary();
    match args.format {
        Format::Text => trouble::show_next(summary.present, &summary.report(args))?,
        Format::Json => lang.scope(|| output::json(&findings.json()))?,
    }
    conclude(summary.present, args, SurveyResult::of(args, &summary))
}

fn first_objection<'s>(survey: &'s Survey<'_>) -> Option<&'s Objection> {
    survey.singles.iter().find_map(|case| survey.objection(case))
}

fn failing_addresses(layout: &Layout) -> Vec<&str> {
    layout.members.iter().filter(|m| m.failing).map(|m| m.addr.as_str()).collect()
}

fn is_master_down(layout: &Layout) -> bool {
    layout.voters().any(|k| layout.members[k].failing)
}

/// Returns the number of single points of failure.
fn fatal_count(layout: &Layout) -> usize {
    let shards = Shards::of(layout);
    let units = layout.units();
    units.iter().filter(|unit| shards.summarise_loss(&unit.nodes).class == Class::Fatal).count()
}

struct Rearrangement {
    changes: Vec<ClusterChange>,
    after: Layout,
    needs_host: bool,
}

/// Adds masters if there are too few, and moves roles and replicas. Adds a third host if that
/// removes the remaining single points of failure.
fn rearrange(layout: &Layout, fatal_before: usize, job: &Job) -> Rearrangement {
    let repair = |mut changes: Vec<ClusterChange>, base: &Layout| {
        let (moves, after) = repair_while(base, MAX_MOVES, &|| job.goes_on());
        changes.extend(moves.into_iter().map(ClusterChange::Move));
        Rearrangement { changes, after, needs_host: false }
    };
    let grown = if fatal_before > 0 { add_masters(layout) } else { None };
    let (additions, base) = grown.unwrap_or_else(|| (Vec::new(), layout.clone()));
    let has_grown = !additions.is_empty();
    let on_same_hosts = repair(additions, &base);
    if has_grown || fatal_count(&on_same_hosts.after) == 0 {
        return on_same_hosts;
    }
    let Some((additions, base)) = add_host(layout) else { return on_same_hosts };
    let with_host = repair(additions, &base);
    let best = if fatal_count(&with_host.after) == 0 { with_host } else { on_same_hosts };
    Rearrangement { needs_host: true, ..best }
}

/// Finds changes that remove single points of failure, and rehearses them. Then simulates the
/// previously fatal failures again.
fn find_advice(
    args: &WhatIfArgs,
    survey: &Survey<'_>,
    evidence: &Evidence,
    job: &Job,
) -> Result<ClusterAdvice, Error> {
    let layout = survey.layout;
    // While a master is down, moving its replica would erase the last copy of its data.
    if is_master_down(layout) {
        return Ok(ClusterAdvice::default());
    }
    let before = fatal_count(layout);
    let Rearrangement { changes, after, needs_host } = rearrange(layout, before, job);
    if changes.is_empty() {
        return Ok(ClusterAdvice { needs_host, ..ClusterAdvice::default() });
    }
    let plan = match approve(rehearse(layout, &changes, args.node_timeout(), job), evidence, None) {
        Ok(plan) => plan,
        Err(rejection) => {
            let rejection = Some(rejection);
            return Ok(ClusterAdvice { needs_host, rejection, ..ClusterAdvice::default() });
        }
    };
    Ok(ClusterAdvice {
        plan: Some(plan),
        rejection: None,
        needs_host,
        fatal_counts: FatalCounts { before, after: fatal_count(&after) },
        confirmed: survey.prove(&after, args.node_timeout(), job)?.into(),
        relapse: worst_weakening(&after, job),
    })
}

impl ClusterFindings<'_> {
    /// Returns up to `most` cases of a severity class, worst first. Ranks by the number of
    /// permanently lost slots, then interrupted slots, then masters without a replica, then by
    /// name.
    fn ranked<'c>(&self, cases: &'c [Case], class: Class, most: usize) -> Vec<&'c Case> {
        let rank = ranks_by_name(&self.survey.units);
        let worst = |case: &&Case| {
            let toll = (case.summary.stranded, case.summary.slots, case.summary.bare);
            (Reverse(toll), rank[case.first()], case.second().map(|b| rank[b]))
        };
        let mut out: Vec<&Case> = cases.iter().filter(|case| case.summary.class == class).collect();
        if most < out.len() {
            out.select_nth_unstable_by_key(most, worst);
            out.truncate(most);
        }
        out.sort_unstable_by_key(worst);
        out
    }

    fn summary(&self) -> SurveySummary<'_> {
        let ClusterFindings { args, survey, .. } = self;
        let layout = survey.layout;
        let placed = layout.members.iter().filter(|m| m.maybe.is_empty());
        let hosts = placed.map(|m| &m.host).collect::<BTreeSet<_>>().len();
        let rows = |cases, most| {
            let ranked = CLASSES.iter().flat_map(|&class| self.ranked(cases, class, most));
            ranked.map(|case| self.row(case)).collect()
        };
        SurveySummary {
            subject: tr!("cluster", "集群"),
            deployment: self.describe_deployment(hosts),
            options: "--hosts, --version, --node-timeout",
            hosts,
            present: &self.present,
            notes: self.notes(),
            singles: rows(&survey.singles, usize::MAX),
            doubles: Doubles {
                counts: ClassCounts::of(survey.doubles.iter().map(|case| case.summary.class)),
                worst: rows(&survey.doubles, Doubles::max_rows(args.show)),
            },
            repair: self.repair(),
            stopped: self.stopped,
        }
    }

    fn describe_deployment(&self, hosts: usize) -> String {
        let ClusterFindings { args, survey, .. } = self;
        let layout = survey.layout;
        let nodes = counted(layout.members.len(), "node", "个节点");
        let mut known = vec![tr!("{nodes} on {}", "{nodes}，{}", counted(hosts, "host", "台主机"))];
        let mut assumed = Vec::new();
        let timeout = format!("cluster-node-timeout {}", Dur::ms(args.node_timeout()).rounded());
        for (setting, is_known) in [
            (layout.version.to_string(), self.is_version_known),
            (timeout, args.known_node_timeout.is_some()),
        ] {
            if is_known { known.push(setting) } else { assumed.push(setting) }
        }
        tr!("{}.", "{}。", known.join(&tr!(", ", "，"))) + &assumptions(&assumed)
    }

    fn notes(&self) -> Vec<String> {
        let ClusterFindings { args, survey, .. } = self;
        let layout = survey.layout;
        let mut notes = Vec::from_iter(already_down_note(&failing_addresses(layout)));
        notes.extend(GuessedHosts::of(&layout.members).map(|guess| guess.note()));
        notes.extend(layout.notes.iter().cloned());
        if !args.single && layout.members.len() > MOST_NODES {
            notes.push(tr!(
                "Double failures are only examined in clusters of up to {} nodes.",
                "只有不超过 {} 个节点的集群才检查双重故障。",
                grouped(MOST_NODES)
            ));
        }
        if survey.uses_extracts() {
            notes.push(tr!(
                "Each trial has only the affected shards and the voting masters.",
                "每次试验只模拟受影响的分片和参与投票的主节点。"
            ));
        }
        notes
    }

    fn row(&self, case: &Case) -> FailureRow<'_> {
        let survey = &self.survey;
        FailureRow {
            targets: survey.lost(case).map(|unit| self.target(unit)).collect(),
            class: case.summary.class,
            staggered: case.staggered,
            reason: survey.reason(case),
            guessed: survey.guessed(case),
            outages: survey.outages(case),
        }
    }

    fn target(&self, unit: &Unit) -> FailedUnit {
        let members = &self.survey.layout.members;
        FailedUnit::of(unit, |k| match &members[k] {
            member if member.master.is_some() => UnitNoun::Replica,
            member if member.slots.is_empty() => UnitNoun::EmptyMaster,
            _ => UnitNoun::Master,
        })
    }

    fn repair(&self) -> Repair<'_> {
        let advice = &self.advice;
        let mut needs = Vec::new();
        if advice.needs_host {
            needs.push(tr!(
                "The cluster needs a third host. Of two, one is always needed for a majority of \
                 the masters.",
                "集群需要第三台主机。只有两台时，总有一台是主节点达到多数所离不开的。"
            ));
        }
        match self.survey.layout.voters().count() {
            _ if advice.plan.is_none() && advice.rejection.is_none() => {}
            1 => needs.push(tr!(
                "The cluster needs three masters with slots. If the only one fails, none can vote.",
                "集群需要三个持有槽的主节点。唯一的主节点故障后，就没有节点能投票了。"
            )),
            2 => needs.push(tr!(
                "The cluster needs a third master with slots. One of two is not a majority.",
                "集群需要第三个持有槽的主节点。两个中剩下一个，达不到多数。"
            )),
            _ => {}
        }
        let after_failover = advice.relapse.as_ref().map(describe_relapse);
        Repair {
            requirements: needs,
            plan: advice.plan.as_ref(),
            rejection: advice.rejection.as_ref(),
            fatal_counts: advice.fatal_counts,
            confirmed: advice.confirmed,
            holds_after_failover: after_failover.is_none(),
            after_failover,
            no_repair_message: match first_objection(&self.survey) {
                Some(objection) => objection.cure(),
                None => tr!(
                    "Moving roles or replicas does not help. The cluster needs more hosts or \
                     replicas.",
                    "调换角色或从节点都无济于事。集群需要更多的主机或从节点。"
                ),
            },
        }
    }

    fn json(&self) -> impl Serialize {
        let advice = &self.advice;
        let layout = self.survey.layout;
        let mut notes = self.present.json_notes();
        notes.extend(already_down_note(&failing_addresses(layout)));
        notes.extend(GuessedHosts::of(&layout.members).map(|guess| guess.json_note()));
        notes.extend(layout.notes.iter().cloned());
        notes.extend(advice.rejection.as_ref().and_then(Rejection::why_withheld));
        ClusterReportJson {
            present: self.present.json(),
            already_failing: failing_addresses(layout),
            plan: advice.plan.as_ref().map(RehearsedProcedure::json).unwrap_or_default(),
            double: Cases(self, &self.survey.doubles),
            extract: self.survey.uses_extracts().then_some(true),
            node_timeout_ms: self.args.node_timeout(),
            nodes: self.survey.layout.members.len(),
            notes,
            proof: advice.confirmed,
            rules: version_name(self.survey.layout.version),
            single: Cases(self, &self.survey.singles),
            stopped: self.stopped,
            trials: self.args.trials,
        }
    }

    fn case_json(&self, case: &Case) -> ClusterCaseJson<'_> {
        let verdict = self.survey.verdict(case);
        ClusterCaseJson {
            class: verdict.class,
            lost: self.survey.lost(case).map(UnitJson::of).collect(),
            masters_lost: verdict.masters.len(),
            masters_without_replica: verdict.bare,
            one_after_the_other: verdict.staggered,
            outage_ms: OutagesJson::of(self.survey.outages(case)),
            slots_interrupted: verdict.slots,
            slots_stranded: verdict.stranded,
            votes: verdict.votes,
            votes_needed: verdict.needed,
            why: verdict.why,
        }
    }
}

fn describe_relapse(relapse: &Weakening) -> String {
    let Weakening { failed: first, first_fatal: next, fatal_count: count } = relapse;
    // The roles are those after the changes, so a node is named without one.
    let [first, next] = [first, next].map(|unit| FailedUnit::of(unit, |_| UnitNoun::Node));
    let others = match count - 1 {
        0 => String::new(),
        more => tr!(", and {more} more", "（另外还有 {more} 个）"),
    };
    tr!(
        "Once {first} has failed and come back, there is a new single point of failure: \
         {next}{others}. Run CLUSTER FAILOVER on the former masters to restore their roles.",
        "{first} 故障并恢复之后，会出现新的单点：{next}{others}。\
         届时请在原主节点上执行 CLUSTER FAILOVER，换回角色。"
    )
}

/// Returns each unit's place in an order that is the same in every language. There may be half a
/// million cases, so they are sorted by these numbers instead of by names.
fn ranks_by_name(units: &[Unit]) -> Vec<usize> {
    // The position tells units with the same name apart.
    let keys = Vec::from_iter(units.iter().map(english_name).zip(0_usize..));
    let mut sorted = Vec::from_iter(&keys);
    sorted.sort();
    keys.iter().map(|key| sorted.partition_point(|other| *other < key)).collect()
}

fn english_name(unit: &Unit) -> String {
    let name = &unit.name;
    match unit.kind {
        Kind::Node => name.clone(),
        Kind::Host => format!("host {name}"),
        Kind::Rack => format!("rack {name}"),
        Kind::Zone => format!("zone {name}"),
    }
}

/// The report as JSON. The cases are serialised one by one, because there may be half a million.
#[derive(Serialize)]
struct ClusterReportJson<'a> {
    #[serde(flatten)]
    present: PresentJson<'a>,
    already_failing: Vec<&'a str>,
    #[serde(flatten)]
    plan: ProcedureJson,
    double: Cases<'a>,
    /// Set if the simulations omit the replicas of unaffected shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    extract: Option<bool>,
    node_timeout_ms: u64,
    nodes: usize,
    notes: Vec<String>,
    proof: Proof,
    /// Version of Redis or Valkey that was simulated.
    rules: String,
    single: Cases<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Interruption>,
    trials: u64,
}

#[derive(Serialize)]
struct ClusterCaseJson<'a> {
    class: Class,
    lost: Vec<UnitJson<'a>>,
    masters_lost: usize,
    masters_without_replica: usize,
    one_after_the_other: Option<Class>,
    outage_ms: OutagesJson,
    slots_interrupted: u32,
    slots_stranded: u32,
    votes: usize,
    votes_needed: usize,
    why: String,
}

struct Cases<'a>(&'a ClusterFindings<'a>, &'a [Case]);

impl Serialize for Cases<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Cases(findings, cases) = self;
        let ranked = CLASSES.iter().flat_map(|&class| findings.ranked(cases, class, usize::MAX));
        serializer.collect_seq(ranked.map(|case| findings.case_json(case)))
    }
}
