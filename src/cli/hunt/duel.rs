//! `slotscope hunt --versions A,B` and `--server OLD --server NEW`.

use std::process::ExitCode;
use std::time::Instant;

use super::HuntArgs;
use super::duel_report::DuelSummary;
use crate::cli::output;
use crate::cli::progress::new_job;
use engine::base::halt::unless_interrupted;
use engine::base::{Error, Lang, error, text, tr};
use scenario::Scenario;
use support::{Job, Order as _};
use verify::{
    Both, Case, Description, Difference, Duel, ROUNDS, Referee, SeedPlan, Side, Which, aimed_cases,
    count_ways,
};

/// A comparison of real programs ends once the new one is worse in this many ways.
const ENOUGH_REGRESSIONS: usize = 2;

pub(super) fn run(
    args: &HuntArgs,
    bases: &[Scenario],
    sides: Both<Side>,
    end: Option<Instant>,
) -> Result<ExitCode, Error> {
    refuse_search_options(args)?;
    let aimed = aimed(args)?;
    let mut duel = Duel::new(bases, sides.clone(), &args.faults)?;
    if let Some(dir) = &args.report {
        for note in duel.keep_in(dir)? {
            output::note(note);
        }
    }
    let description = Description { sides: &sides, names: names(args, &sides) };
    let seeds = seed_plan(args);
    let aimed_pairs = aimed.len() as u64 * ROUNDS;
    let pairs = aimed_pairs + args.planned_seeds().unwrap_or(0);
    let progress = DuelProgress {
        job: new_job(pairs, &tr!("pairs of runs", "对运行")),
        end,
        description: &description,
        lang: Lang::current(),
    };
    let compare = || {
        duel.run_aimed(&aimed, &progress);
        if duel.ways(Which::New) == 0 || args.seeds.is_some() {
            duel.run_seeds(seeds, &progress);
        }
    };
    Lang::En.scope(|| unless_interrupted(compare));
    progress.job.bar.finish_and_clear();
    if let Some(error) = duel.error() {
        return Err(error.clone());
    }
    // Regressions come first.
    duel.differences.order_by_key(|difference| difference.worse == Which::Old);
    let summary = DuelSummary {
        args,
        duel: &duel,
        description: &description,
        aimed_pairs,
        aimed_pairs_done: progress.job.bar.position().min(aimed_pairs),
        is_stopped: progress.job.is_stopped(),
    };
    summary.conclude(bases)
}

fn refuse_search_options(args: &HuntArgs) -> Result<(), Error> {
    if args.known.is_none() && !args.orders && args.check.is_empty() && args.verify.is_empty() {
        return Ok(());
    }
    Err(error!(
        "a comparison does not take --known, --check, --orders or --verify",
        "比较时不能使用 --known、--check、--orders 或 --verify"
    )
    .with_help(text!(
        "they belong to the search of one version or program",
        "它们只用于搜索单个版本或程序"
    )))
}

/// Returns the aimed scenarios, unless the user has chosen the faults.
fn aimed(args: &HuntArgs) -> Result<Vec<Case>, Error> {
    if args.faults.is_empty() {
        aimed_cases(&args.overrides.set, args.servers.directives())
    } else {
        Ok(Vec::new())
    }
}

fn seed_plan(args: &HuntArgs) -> SeedPlan {
    let seeds = args.seeds();
    let are_chosen = args.seeds.is_none() && !args.servers.paths.is_empty();
    SeedPlan { first: seeds.first, count: seeds.count(), are_chosen }
}

/// Returns the names of the sides. Only their paths tell two builds of one version apart.
fn names(args: &HuntArgs, sides: &Both<Side>) -> Both<String> {
    if let Both { old: Side::Real(old), new: Side::Real(new) } = sides
        && old.title() == new.title()
        && let [old, new] = &args.servers.paths[..]
    {
        return Both { old: old.display().to_string(), new: new.display().to_string() };
    }
    Both { old: sides.old.name(), new: sides.new.name() }
}

/// Shows the progress of a comparison, and ends it on time.
struct DuelProgress<'a> {
    job: Job,
    end: Option<Instant>,
    description: &'a Description<'a>,
    /// The user's language. The comparison itself runs in English.
    lang: Lang,
}

impl DuelProgress<'_> {
    fn is_real(&self) -> bool {
        matches!(self.description.sides.new, Side::Real(_))
    }
}

impl Referee for DuelProgress<'_> {
    fn is_over(&self) -> bool {
        self.job.is_stopped() || self.end.is_some_and(|end| Instant::now() >= end)
    }

    fn has_enough(&self, differences: &[Difference]) -> bool {
        self.is_real() && count_ways(differences, Which::New) >= ENOUGH_REGRESSIONS
    }

    fn pair_finished(&self) {
        self.job.bar.inc(1);
    }

    fn confirmed(&self, difference: &Difference) {
        // The model is quick, and its report follows soon.
        if !self.is_real() {
            return;
        }
        self.lang.scope(|| {
            let origin = &difference.case.origin;
            let harm = self.description.harm(difference, &difference.evidence[0]);
            self.job.bar.suspend(|| output::note(tr!("{origin}: {harm}", "{origin}：{harm}")));
        });
    }
}
