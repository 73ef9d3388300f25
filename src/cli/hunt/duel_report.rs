//! The report, the files and the exit code of a comparison of two versions or programs.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::HuntArgs;
use super::reduced::add_steps;
use crate::cli::exit::Exit;
use crate::cli::output;
use crate::cli::progress::format_progress;
use engine::base::halt::unless_interrupted;
use engine::base::{Error, tr};
use scenario::Scenario;
use support::{Report, Tone, counted, shell_quote};
use verify::{Both, Description, Difference, Duel, Origin, Which};

/// The result of a comparison.
pub(super) struct DuelSummary<'a> {
    pub args: &'a HuntArgs,
    pub duel: &'a Duel,
    pub description: &'a Description<'a>,
    /// The planned pairs of runs of aimed scenarios.
    pub aimed_pairs: u64,
    pub aimed_pairs_done: u64,
    pub is_stopped: bool,
}

impl DuelSummary<'_> {
    /// Writes the files and the report, and returns the exit code.
    pub fn conclude(&self, bases: &[Scenario]) -> Result<ExitCode, Error> {
        // The findings are printed even if they cannot be saved.
        let pages = self.write_reports();
        let saved = self.save_first();
        let mut report = output::report();
        self.add_results(&mut report, bases, pages.as_deref().unwrap_or_default());
        report.blank();
        if let Ok(saved) = saved {
            self.add_follow_up(&mut report, saved);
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
        self.duel.ways(Which::New) > 0 || (is_better && !self.args.fail_on_regression)
    }

    /// A search without a last seed is meant to end when the time is up.
    fn is_unfinished(&self) -> bool {
        let duel = self.duel;
        let has_ended_as_planned = self.args.planned_seeds().is_none()
            && duel.seeds.compared > 0
            && duel.unconfirmed.is_empty();
        self.is_stopped || (duel.is_cut_off && !has_ended_as_planned)
    }

    fn has_compared(&self) -> bool {
        self.duel.aimed.compared + self.duel.seeds.compared > 0
    }

    fn add_results(&self, report: &mut Report, bases: &[Scenario], pages: &[PathBuf]) {
        let duel = self.duel;
        let is_complete = !self.is_unfinished() && self.has_compared();
        let calm = if is_complete { Tone::Good } else { Tone::Warning };
        report.answer(if self.has_failed() { Tone::Bad } else { calm }, self.verdict_text());
        self.add_scope(report, bases);
        self.add_caveats(report);
        for (i, difference) in duel.differences.iter().enumerate() {
            report.blank();
            self.add_difference(report, difference);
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

    fn add_scope(&self, report: &mut Report, bases: &[Scenario]) {
        let duel = self.duel;
        let cases = self.compared_text();
        if let [base] = bases {
            let title = base.localized_title();
            report.aside(tr!("{title} ({cases})", "{title}（{cases}）"));
        } else if !duel.differences.is_empty() {
            report.aside(tr!("Compared {cases}.", "比较了 {cases}。"));
        }
        if self.is_unfinished() && !duel.differences.is_empty() {
            report.text(self.unfinished_text());
        }
    }

    /// Adds what limits the worth of the comparison.
    fn add_caveats(&self, report: &mut Report) {
        let duel = self.duel;
        if duel.aimed.skipped > 0 {
            report.text(tr!(
                "Left out {} that one side cannot run.",
                "有 {}在其中一方无法运行，未计入结果。",
                counted(duel.aimed.skipped, "targeted scenario", "个定向场景")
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

    fn add_difference(&self, report: &mut Report, difference: &Difference) {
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
                let title = scenario.localized_title();
                tr!("{frequency} {title} ({name}):", "{frequency}{title}（{name}）：")
            }
        });
        add_steps(report, &scenario.plan);
    }

    fn verdict_text(&self) -> String {
        let Both { old, new } = &self.description.names;
        let ways = |count: usize| counted(count, "way", "个方面");
        match (self.duel.ways(Which::Old), self.duel.ways(Which::New)) {
            (0, 0) if self.is_unfinished() => self.unfinished_text(),
            (0, 0) if !self.has_compared() => tr!(
                "No seed could be compared between {old} and {new}.",
                "没有种子可用于比较 {old} 和 {new}。"
            ),
            (0, 0) => tr!(
                "{} run: neither {old} nor {new} was clearly worse.",
                "在 {}中，{old} 和 {new} 都没有明显更差。",
                self.compared_text()
            ),
            (0, count) => {
                tr!("{new} is worse than {old} in {}.", "{new} 在 {}不如 {old}。", ways(count))
            }
            (count, 0) => {
                tr!("{old} is worse than {new} in {}.", "{old} 在 {}不如 {new}。", ways(count))
            }
            (old_ways, new_ways) => tr!(
                "{new} is worse than {old} in {}, and better in {}.",
                "{new} 在 {}不如 {old}，在 {}更好。",
                ways(new_ways),
                ways(old_ways)
            ),
        }
    }

    /// Returns `80 aimed scenarios and 20 seeds`, without a part that has none.
    fn compared_text(&self) -> String {
        let aimed = counted(self.duel.aimed.compared, "targeted scenario", "个定向场景");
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
                "during the targeted scenarios, after {pairs} pairs of runs",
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

    /// Suggests what to do next.
    fn add_follow_up(&self, report: &mut Report, saved: Option<&Path>) {
        let has_folder = self.args.report.is_some();
        if let Some(path) = saved {
            report.text(tr!("The first is saved. Compare it again:", "第一个已保存。再比较一次："));
            report.command(self.compare_command(path));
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

    fn compare_command(&self, scenario: &Path) -> String {
        let sides = match &self.args.versions[..] {
            [old, new] => format!(" --sweep version={old},{new}"),
            _ => self.args.servers.command_words(),
        };
        format!("slotscope lab {}{sides}", shell_quote(&scenario.to_string_lossy()))
    }
}
