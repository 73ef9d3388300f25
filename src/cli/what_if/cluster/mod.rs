//! `slotscope what-if` for a cluster.

mod json;
mod summary;

use std::cmp::Reverse;
use std::process::ExitCode;

use super::conclusion::{SurveyResult, conclude};
use super::present::CurrentState;
use super::report::Interruption;
use super::{NamedText, WhatIfArgs, partial, trouble};
use crate::cli::input::join_errors;
use crate::cli::options::Format;
use crate::cli::output;
use engine::base::Error;
use operate::trouble::Objection;
use operate::{
    Case, Class, ClusterAdvice, Kind, Layout, Losses, Reading, Survey, Unit, find_advice,
    is_master_down,
};
use support::Job;

struct ClusterFindings<'a> {
    args: &'a WhatIfArgs,
    survey: Survey<'a>,
    is_version_known: bool,
    present: CurrentState,
    advice: ClusterAdvice,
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
    let mut layout = match lang.scope(|| Layout::of(reading)).map_err(join_errors) {
        Ok(layout) => layout,
        Err(error) => return partial::report_without_layout(args, reading, present, error),
    };
    layout.version = args.version_of(reading.text);
    layout.flatten_chains();
    if let Some(hosts) = hosts {
        lang.scope(|| layout.place(&hosts.name, &hosts.text)).map_err(join_errors)?;
    }
    present.lacks_master = is_master_down(&layout);
    if !present.needs_survey(args) {
        return conclude(&present, args, SurveyResult::skipped(&job));
    }
    present.prepare_survey(args, &reading.evidence, &layout);
    let mut survey = Survey::new(&layout, !args.single, &job);
    survey.submit_to(&mut present.examiner, &job);
    survey.simulate(Losses::Single, &present.examiner, args.node_timeout(), args.trials, &job)?;
    // The short report only counts the double failures.
    if args.format == Format::Json || output::report().is_verbose() {
        survey.simulate(
            Losses::Double,
            &present.examiner,
            args.node_timeout(),
            args.trials,
            &job,
        )?;
    }
    // Changes are sought by the rules of the layout, so those must agree with the drills.
    let is_overruled = survey.singles.iter().any(|case| survey.is_overruled(case));
    let advice = if present.is_healthy() && !is_overruled {
        lang.scope(|| find_advice(&survey, args.node_timeout(), &reading.evidence, &job))?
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
}

/// Returns each unit's place in an order that is the same in every language. There may be half a
/// million cases, so they are sorted by these numbers instead of by names.
fn ranks_by_name(units: &[Unit]) -> Vec<usize> {
    let mut in_order = Vec::from_iter(0..units.len());
    in_order.sort_by_cached_key(|&unit| english_name(&units[unit]));
    let mut ranks = vec![0; units.len()];
    for (rank, unit) in in_order.into_iter().enumerate() {
        ranks[unit] = rank;
    }
    ranks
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
