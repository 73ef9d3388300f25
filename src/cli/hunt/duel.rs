//! `slotscope hunt --versions A,B` and `--server OLD --server NEW`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use super::{HuntArgs, summary::steps_table};
use crate::base::halt::unless_interrupted;
use crate::base::{Error, Lang, error, text, tr};
use crate::cli::exit::Exit;
use crate::cli::output;
use crate::cli::progress::{Job, format_progress};
use crate::files::shell_quote;
use crate::hunt::duel::{
    Both, Case, Description, Difference, Duel, Origin, ROUNDS, Referee, SeedPlan, Side, Which,
    aimed_cases, count_ways,
};
use crate::report::{Report, Tone, counted};
use crate::scenario::Scenario;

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
    let referee = Terminal {
        job: Job::new(pairs, &tr!("pairs of runs", "对运行")),
        end,
        description: &description,
        lang: Lang::current(),
    };
    let compare = || {
        duel.run_aimed(&aimed, &referee);
        if duel.ways(Which::New) == 0 || args.seeds.is_some() {
            duel.run_seeds(seeds, &referee);
        }
    };
    Lang::En.scope(|| unless_interrupted(compare));
    referee.job.bar.finish_and_clear();
    if let Some(error) = duel.error() {
        return Err(error.clone());
    }
    duel.differences.sort_by_key(|difference| difference.worse == Which::Old);
    let is_stopped = referee.job.is_stopped();
    let aimed_pairs_done = referee.job.bar.position().min(aimed_pairs);
    let summary = DuelSummary {
        args,
        duel: &duel,
        description: &description,
        aimed_pairs,
        aimed_pairs_done,
        is_stopped,
    };
    summary.conclude(bases)
}

pub(super) fn refuse_search_options(args: &HuntArgs) -> Result<(), Error> {
    let has_witnesses = !args.verify.is_empty() && args.plant.is_none();
    if args.known.is_none() && !args.orders && args.check.is_empty() && !has_witnesses {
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
pub(super) fn aimed(args: &HuntArgs) -> Result<Vec<Case>, Error> {
    if args.faults.is_empty() {
        aimed_cases(&args.overrides.set, args.servers.directives())
    } else {
        Ok(Vec::new())
    }
}

pub(super) fn seed_plan(args: &HuntArgs) -> SeedPlan {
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
struct Terminal<'a> {
    job: Job,
    end: Option<Instant>,
    description: &'a Description<'a>,
    /// The user's language. The comparison itself runs in English.
    lang: Lang,
}

impl Terminal<'_> {
    fn is_real(&self) -> bool {
        matches!(self.description.sides.new, Side::Real(_))
    }
}

impl Referee for Terminal<'_> {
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

/// The result of a comparison.
struct DuelSummary<'a> {
    args: &'a HuntArgs,
    duel: &'a Duel,
    description: &'a Description<'a>,
    /// The planned pairs of runs of aimed scenarios.
    aimed_pairs: u64,
    aimed_pairs_done: u64,
    is_stopped: bool,
}

impl DuelSummary<'_> {
    /// Writes the files and the report, and returns the exit code.
    fn conclude(&self, bases: &[Scenario]) -> Result<ExitCode, Error> {
        // The findings are printed even if they cannot be saved.
        let pages = self.write_reports();
        let saved = self.save_first();
        let mut report = output::report();
        self.write(bases, pages.as_deref().unwrap_or_default(), &mut report);
        report.blank();
        if let Ok(saved) = saved {
            self.next_step(saved, &mut report);
        }
        output::show(&report)?;
        saved.and(pages)?;
        if self.is_stopped {
            return Ok(Exit::Interrupted.into());
        }
        Ok(Exit::Found.when(self.has_failed()))
    }

    /// Returns the file of `--save`, if there was a difference to write to it.
    fn save_first(&self) -> Result<Option<&Path>, Error> {
        let (Some(path), Some(first)) = (&self.args.save, self.duel.differences.first()) else {
            return Ok(None);
        };
        self.description.save(first, path)?;
        Ok(Some(path))
    }

    /// Writes a report for each difference, until the rerun for one of them is halted.
    fn write_reports(&self) -> Result<Vec<PathBuf>, Error> {
        let Some(dir) = &self.args.report else { return Ok(Vec::new()) };
        self.duel
            .differences
            .iter()
            .map_while(|found| unless_interrupted(|| self.description.write_report(found, dir)))
            .collect()
    }

    fn has_failed(&self) -> bool {
        let is_better = self.duel.ways(Which::Old) > 0;
        self.duel.ways(Which::New) > 0 || is_better && !self.args.fail_on_regression
    }

    /// A search without a last seed is meant to end when the time is up.
    fn is_unfinished(&self) -> bool {
        let duel = self.duel;
        let has_ended_as_planned = self.args.planned_seeds().is_none()
            && duel.seeds.compared > 0
            && duel.unconfirmed.is_empty();
        self.is_stopped || duel.is_cut_off && !has_ended_as_planned
    }

    fn has_compared(&self) -> bool {
        self.duel.aimed.compared + self.duel.seeds.compared > 0
    }

    fn write(&self, bases: &[Scenario], pages: &[PathBuf], report: &mut Report) {
        let duel = self.duel;
        let is_complete = !self.is_unfinished() && self.has_compared();
        let calm = if is_complete { Tone::Good } else { Tone::Warning };
        report.answer(if self.has_failed() { Tone::Bad } else { calm }, self.verdict());
        self.scope(bases, report);
        for (i, difference) in duel.differences.iter().enumerate() {
            report.blank();
            self.difference(difference, report);
            if let Some(page) = pages.get(i) {
                report.aside(tr!("Report: {}", "报告：{}", page.display()));
            }
        }
        if !duel.unconfirmed.is_empty() {
            report.blank();
            report.text(tr!(
                "Not confirmed yet, and possibly chance:",
                "以下差异尚未确认，可能只是偶然："
            ));
        }
        for suspicion in &duel.unconfirmed {
            report.item(self.description.suspicion(suspicion));
        }
    }

    fn scope(&self, bases: &[Scenario], report: &mut Report) {
        let duel = self.duel;
        let cases = self.compared_text();
        if let [base] = bases {
            let title = base.title_in(Lang::current());
            report.aside(tr!("{title} ({cases})", "{title}（{cases}）"));
        } else if !duel.differences.is_empty() {
            report.aside(tr!("Compared {cases}.", "比较了 {cases}。"));
        }
        if self.is_unfinished() && !duel.differences.is_empty() {
            report.text(self.unfinished_text());
        }
        if duel.aimed.skipped > 0 {
            report.text(tr!(
                "Left out {} that one side cannot run.",
                "有 {}在其中一方无法运行，未计入结果。",
                counted(duel.aimed.skipped, "aimed scenario", "个定向场景")
            ));
        }
        if duel.seeds.skipped > 0 {
            report.text(tr!(
                "Left out {} that the two sides cannot run with the same steps.",
                "有 {}无法在两方以相同的步骤运行，未计入结果。",
                counted(duel.seeds.skipped, "seed", "个种子")
            ));
        }
        if self.has_compared() && !duel.have_runs_differed() {
            report.text(tr!(
                "Both sides had the same events in every run. What differs between them has no \
                 effect on these, or was not reached.",
                "两方每次运行的事件都相同。两者的区别要么不影响这些事件，要么没有被执行到。"
            ));
        }
    }

    fn difference(&self, difference: &Difference, report: &mut Report) {
        for (i, evidence) in difference.evidence.iter().enumerate() {
            let tone = if i == 0 { Tone::Strong } else { Tone::Plain };
            report.paragraph(tone, self.description.harm(difference, evidence));
        }
        let scenario = &difference.case.scenario;
        let frequency = Description::frequency(difference);
        report.aside(match &difference.case.origin {
            Origin::Seed(seed) => {
                tr!("{frequency} Found with seed {seed}:", "{frequency}由种子 {seed} 发现：")
            }
            Origin::Aimed(name) => {
                let title = scenario.title_in(Lang::current());
                tr!("{frequency} {title} ({name}):", "{frequency}{title}（{name}）：")
            }
        });
        steps_table(report, &scenario.plan);
    }

    fn verdict(&self) -> String {
        let Both { old, new } = &self.description.names;
        let cases = self.compared_text();
        let ways = Both { old: self.duel.ways(Which::Old), new: self.duel.ways(Which::New) };
        let of_old = counted(ways.old, "way", "个方面");
        let of_new = counted(ways.new, "way", "个方面");
        match (ways.old, ways.new) {
            (0, 0) if self.is_unfinished() => self.unfinished_text(),
            (0, 0) if !self.has_compared() => tr!(
                "No seed could be compared between {old} and {new}.",
                "没有种子可用于比较 {old} 和 {new}。"
            ),
            (0, 0) => tr!(
                "{cases} run: neither {old} nor {new} was clearly worse.",
                "在 {cases}中，{old} 和 {new} 都没有明显更差。"
            ),
            (0, _) => {
                tr!("{new} is worse than {old} in {of_new}.", "{new} 在 {of_new}不如 {old}。")
            }
            (_, 0) => {
                tr!("{old} is worse than {new} in {of_old}.", "{old} 在 {of_old}不如 {new}。")
            }
            _ => tr!(
                "{new} is worse than {old} in {of_new}, and better in {of_old}.",
                "{new} 在 {of_new}不如 {old}，在 {of_old}更好。"
            ),
        }
    }

    /// Returns `80 aimed scenarios and 20 seeds`, without a part that has none.
    fn compared_text(&self) -> String {
        let aimed = counted(self.duel.aimed.compared, "aimed scenario", "个定向场景");
        let seeds = counted(self.duel.seeds.compared, "seed", "个种子");
        match (self.duel.aimed.compared, self.duel.seeds.compared) {
            (0, _) => seeds,
            (_, 0) => aimed,
            _ => tr!("{aimed} and {seeds}", "{aimed}和 {seeds}"),
        }
    }

    fn unfinished_text(&self) -> String {
        let Both { old, new } = &self.description.names;
        let progress = if self.duel.seeds.tried() == 0 && self.aimed_pairs > 0 {
            let pairs = format_progress(self.aimed_pairs_done, self.aimed_pairs);
            tr!(
                "during the aimed scenarios, after {pairs} pairs of runs",
                "定向场景运行了 {pairs} 对"
            )
        } else {
            let seeds = self.args.progress_text(self.duel.seeds.tried());
            tr!("after {seeds}", "运行了 {seeds}")
        };
        if self.is_stopped {
            tr!(
                "Unfinished: the comparison of {old} and {new} was stopped {progress}.",
                "未完成：{old} 和 {new} 的比较已中止，{progress}。"
            )
        } else {
            tr!(
                "Unfinished: the comparison of {old} and {new} ran out of time {progress}.",
                "未完成：{old} 和 {new} 的比较时间已到，{progress}。"
            )
        }
    }

    fn next_step(&self, saved: Option<&Path>, report: &mut Report) {
        let has_folder = self.args.report.is_some();
        if let Some(path) = saved {
            report.text(tr!("The first is saved. Compare it again:", "第一个已保存。再比较一次："));
            let sides = match &self.args.versions[..] {
                [a, b] => format!(" --sweep version={a},{b}"),
                _ => self.args.servers.command_words(),
            };
            let path = path.to_string_lossy();
            report.command(format!("slotscope lab {}{sides}", shell_quote(&path)));
        } else if self.is_unfinished() && has_folder {
            report.aside(tr!("The same command continues.", "再次运行同一条命令即可继续。"));
        } else if self.is_unfinished() {
            report.aside(tr!(
                "With --out DIR, the same command continues where it has ended.",
                "加上 --out DIR 后，同一条命令可以从中断处继续。"
            ));
        } else if self.duel.differences.is_empty() {
            report.aside(tr!(
                "Search further with --seeds or --for 10m.",
                "用 --seeds 或 --for 10m 继续搜索。"
            ));
        } else if !has_folder {
            report.aside(tr!(
                "Save the first with --save found.toml, or write reports with --out DIR.",
                "用 --save found.toml 保存第一个，或用 --out DIR 写出报告。"
            ));
        }
    }
}
