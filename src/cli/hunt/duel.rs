//! `slotscope hunt --versions A,B` and `--server OLD --server NEW`.

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

use super::{HuntArgs, summary::steps_table};
use crate::base::{Error, Lang, error, text, tr};
use crate::cli::exit::Exit;
use crate::cli::{Job, output};
use crate::files::{ensure_writable, replace_file, shell_quote};
use crate::hunt::duel::{Both, Difference, Duel, DuelHarm, Side, Suspicion, Which};
use crate::hunt::search::prepare_for_saving;
use crate::report::{Report, Tone, counted, grouped};
use crate::scenario::{self, Scenario};

pub(super) fn run(args: &HuntArgs, base: &Scenario, sides: [Side; 2]) -> Result<ExitCode, Error> {
    if args.report.is_some() || args.known.is_some() || args.orders || !args.check.is_empty() {
        return Err(error!(
            "a comparison does not take --report, --known, --check or --orders",
            "比较时不能使用 --report、--known、--check 或 --orders"
        )
        .with_help(text!(
            "--save keeps the run of a difference",
            "--save 可以保存出现差异的运行"
        )));
    }
    if let Some(path) = &args.save {
        ensure_writable(path)?;
    }
    let [old, new] = sides;
    let mut duel = Duel::new(base, Both { old, new }, &args.faults)?;
    let seeds = args.seeds();
    let job = Job::new(seeds.count(), &tr!("seeds", "个种子"));
    let end = args.end();
    let is_over = || job.is_stopped() || end.is_some_and(|end| Instant::now() >= end);
    Lang::En.scope(|| duel.run(seeds.first, seeds.count(), &|| job.bar.inc(1), &is_over));
    job.bar.finish_and_clear();

    // List regressions of the new side first.
    duel.differences.sort_by_key(|difference| difference.worse == Which::Old);
    let to_save = args.save.as_deref().zip(duel.differences.first());
    let saved = to_save.map(|(path, difference)| save(path, &duel, difference)).transpose();
    let mut report = output::report();
    let names = names(args, &duel.sides);
    let summary = DuelSummary { args, duel: &duel, names, is_stopped: job.is_stopped() };
    summary.write(base, &mut report);
    report.blank();
    match to_save {
        Some((path, _)) if saved.is_ok() => {
            report.text(tr!("The first is saved. Compare it again:", "第一个已保存。再比较一次："));
            let sides = match &args.versions[..] {
                [a, b] => format!(" --sweep version={a},{b}"),
                _ => args.servers.command_words(),
            };
            report
                .command(format!("slotscope lab {}{sides}", shell_quote(&path.to_string_lossy())));
        }
        // The error below says why saving failed.
        Some(_) => {}
        None if duel.differences.is_empty() => report.aside(tr!(
            "Search further with --seeds or --for 10m.",
            "用 --seeds 或 --for 10m 继续搜索。"
        )),
        None => report.aside(tr!(
            "Save the first with --save found.toml.",
            "用 --save found.toml 保存第一个。"
        )),
    }
    output::show(&report)?;
    saved?;
    if job.is_stopped() {
        return Ok(Exit::Interrupted.into());
    }
    Ok(Exit::Found.when(summary.has_failed()))
}

/// Saves the run of the worse side.
fn save(path: &Path, duel: &Duel, difference: &Difference) -> Result<(), Error> {
    let broken = match difference.harm {
        DuelHarm::Violation(invariant, _) => vec![invariant],
        DuelHarm::LostWrites | DuelHarm::Downtime => Vec::new(),
    };
    let scenario = duel.sides[difference.worse].apply(&difference.scenario)?;
    let scenario = Lang::En.scope(|| prepare_for_saving(scenario, &broken));
    replace_file(path, scenario::write(&scenario.on_the_model())?.as_bytes())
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

/// The result of a comparison.
struct DuelSummary<'a> {
    args: &'a HuntArgs,
    duel: &'a Duel,
    names: Both<String>,
    is_stopped: bool,
}

impl DuelSummary<'_> {
    /// Returns the number of ways in which a side is worse.
    fn ways(&self, side: Which) -> usize {
        self.duel.differences.iter().filter(|found| found.worse == side).count()
    }

    fn has_failed(&self) -> bool {
        self.ways(Which::New) > 0 || self.ways(Which::Old) > 0 && !self.args.fail_on_regression
    }

    fn is_unfinished(&self) -> bool {
        self.duel.is_unfinished || self.is_stopped
    }

    fn write(&self, base: &Scenario, report: &mut Report) {
        let duel = self.duel;
        let is_complete = !self.is_unfinished() && duel.compared > 0;
        let calm = if is_complete { Tone::Good } else { Tone::Warning };
        report.answer(if self.has_failed() { Tone::Bad } else { calm }, self.verdict());
        let title = base.title_in(Lang::current());
        let seeds = counted(duel.compared, "seed", "个种子");
        report.aside(tr!("{title} ({seeds})", "{title}（{seeds}）"));
        if self.is_unfinished() && !duel.differences.is_empty() {
            report.text(self.unfinished_text());
        }
        if duel.skipped > 0 {
            report.text(tr!(
                "Left out {} that the two sides cannot run with the same steps.",
                "有 {}无法在两方以相同的步骤运行，未计入结果。",
                counted(duel.skipped, "seed", "个种子")
            ));
        }
        for difference in &duel.differences {
            report.blank();
            report.paragraph(Tone::Strong, self.harm_text(difference));
            let shown = difference.shown_by.len();
            let tried = difference.tried;
            let seed = difference.found_with;
            report.aside(tr!(
                "In {shown} of {tried} fresh seeds, and never the reverse. Found with seed {seed}:",
                "{tried} 个新种子中有 {shown} 个如此，没有相反的情况。由种子 {seed} 发现："
            ));
            steps_table(report, &difference.scenario.plan);
        }
        if !duel.unconfirmed.is_empty() {
            report.blank();
            report.text(tr!(
                "Not confirmed yet, and possibly chance:",
                "以下差异尚未确认，可能只是偶然："
            ));
        }
        for suspicion in &duel.unconfirmed {
            report.item(self.suspicion_text(suspicion));
        }
    }

    fn verdict(&self) -> String {
        let Both { old, new } = &self.names;
        let seeds = counted(self.duel.compared, "seed", "个种子");
        let of_old = counted(self.ways(Which::Old), "way", "个方面");
        let of_new = counted(self.ways(Which::New), "way", "个方面");
        match (self.ways(Which::Old), self.ways(Which::New)) {
            (0, 0) if self.is_unfinished() => self.unfinished_text(),
            (0, 0) if self.duel.compared == 0 => tr!(
                "No seed could be compared between {old} and {new}.",
                "没有种子可用于比较 {old} 和 {new}。"
            ),
            (0, 0) => tr!(
                "{seeds} run: neither {old} nor {new} was clearly worse.",
                "在 {seeds}中，{old} 和 {new} 都没有明显更差。"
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

    fn unfinished_text(&self) -> String {
        let Both { old, new } = &self.names;
        let seeds = self.args.progress_text(self.duel.seeds());
        if self.is_stopped {
            tr!(
                "Unfinished: the comparison of {old} and {new} was stopped after {seeds}.",
                "未完成：{old} 和 {new} 的比较已中止，运行了 {seeds}。"
            )
        } else {
            tr!(
                "Unfinished: the comparison of {old} and {new} ran out of time after {seeds}.",
                "未完成：{old} 和 {new} 的比较时间已到，运行了 {seeds}。"
            )
        }
    }

    fn suspicion_text(&self, suspicion: &Suspicion) -> String {
        let worse = &self.names[suspicion.worse];
        let seed = suspicion.seed;
        match &suspicion.harm {
            DuelHarm::Violation(_, violation) => tr!(
                "seed {seed}: only with {worse}, {violation}",
                "种子 {seed}：只有 {worse} 出现：{violation}"
            ),
            DuelHarm::LostWrites => {
                tr!("seed {seed}: {worse} loses more writes", "种子 {seed}：{worse} 丢失的写入更多")
            }
            DuelHarm::Downtime => {
                tr!("seed {seed}: {worse} is down for longer", "种子 {seed}：{worse} 停得更久")
            }
        }
    }

    fn harm_text(&self, difference: &Difference) -> String {
        let worse = &self.names[difference.worse];
        let better = &self.names[difference.worse.other()];
        let bad = &difference.scores[difference.worse];
        let good = &difference.scores[difference.worse.other()];
        match &difference.harm {
            DuelHarm::Violation(_, violation) => {
                tr!("Only with {worse}, {violation}.", "只有 {worse} 出现：{violation}。")
            }
            DuelHarm::LostWrites => tr!(
                "{worse} loses {}, and {better} {}.",
                "{worse} 丢失了 {}，{better} 丢失了 {} 次。",
                counted(bad.lost, "acknowledged write", "次已确认的写入"),
                grouped(good.lost)
            ),
            DuelHarm::Downtime => tr!(
                "{worse} is down for {}, and {better} for {}.",
                "{worse} 停了 {}，{better} 停了 {}。",
                bad.downtime.rounded(),
                good.downtime.rounded()
            ),
        }
    }
}
