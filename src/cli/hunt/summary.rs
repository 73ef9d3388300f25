//! The report of `slotscope hunt` on a search: its verdict, the causes, and what to do next.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use super::HuntArgs;
use super::reduced::Reduced;
use engine::base::halt::unless_interrupted;
use engine::base::{listed, tr};
use engine::check::Invariant;
use engine::check::invariant::Kind;
use engine::world::plan::Plan;
use scenario::Scenario;
use support::{Cell, Column, Order as _, Report, Table, Tone, counted, grouped, shell_quote};
use verify::{Hit, Precedent, RootCause, Search, SearchResults, WINDOW, Way};

/// The number of invariants, steps or reports that are listed without `-v`.
const LISTED: usize = 4;
/// Without `-v`, this many causes are listed.
const LISTED_CAUSES: usize = 8;

/// The name of an invariant, and a way in which it was violated.
type ViolatedWay = (&'static str, Way);

/// A cause, and the known defect that it is like.
pub(super) struct CauseRow {
    pub cause: RootCause,
    precedent: Option<Precedent>,
}

/// The reasons to list a cause after others, the weightiest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NoveltyRank {
    /// `--check` does not name its invariant.
    is_unwanted: bool,
    is_stray: bool,
    is_expected: bool,
    has_precedent: bool,
}

/// The result of a search.
pub(super) struct SearchSummary<'a> {
    pub args: &'a HuntArgs,
    /// The scenario as the user wrote it.
    pub base: &'a Scenario,
    pub search: &'a Search,
    pub results: SearchResults,
    /// The first seed that the search looks for, unless it has a bug report.
    pub unreported: Option<Hit>,
    pub reduced: Option<Reduced>,
    pub is_saved: bool,
    pub is_stopped: bool,
}

impl SearchSummary<'_> {
    /// Returns whether a seed is what the search looks for.
    pub fn has_found(&self) -> bool {
        self.unreported.is_some() || !self.results.defects.is_empty()
    }

    pub fn add_to(&self, report: &mut Report) {
        let violated = self.results.violations();
        let causes = self.ordered_causes();
        self.add_answer(report, self.verdict(&violated));
        self.add_scope(report);
        self.add_omitted_seeds(report);
        report.blank();
        self.add_causes(report, &causes);
        self.add_expected_violations(report, &violated);
        if report.is_verbose() {
            self.add_details(report, &violated);
        }
        report.blank();
        if let Some(reduced) = &self.reduced {
            reduced.add_to(report, listed_causes(report, &causes));
        }
        if let Some(dir) = &self.args.report {
            self.add_bug_reports(report, dir);
        }
        report.blank();
        self.add_follow_up(report);
    }

    /// Returns what is new first, and the most harmful first among equals.
    fn ordered_causes(&self) -> Vec<CauseRow> {
        let mut rows = Vec::new();
        for cause in self.results.causes(&self.search.options.targets) {
            rows.push(CauseRow { precedent: self.precedent(&cause.way), cause });
        }
        rows.order_by_key(|row| {
            let way = &row.cause.way;
            (self.novelty_rank(row), Reverse(way.damage), Reverse(way.seeds))
        });
        rows
    }

    fn novelty_rank(&self, row: &CauseRow) -> NoveltyRank {
        let RootCause { invariant, way, .. } = &row.cause;
        NoveltyRank {
            is_unwanted: !self.args.check.iter().any(|name| name == invariant),
            is_stray: way.is_stray,
            is_expected: self.is_expected(invariant),
            has_precedent: row.precedent.is_some(),
        }
    }

    /// Returns the known defect that a way is like, unless its rerun refutes that or is halted.
    fn precedent(&self, way: &Way) -> Option<Precedent> {
        let (seed, violation) = &way.first;
        let precedent = Precedent::of(violation, &self.base.plan.nodes.first()?.rules)?;
        let rerun = || precedent.is_refuted_by(&self.search.hunt.scenario(*seed), violation);
        let is_refuted = unless_interrupted(rerun)?;
        (!is_refuted).then_some(precedent)
    }

    fn is_expected(&self, invariant: &str) -> bool {
        self.base.script.breaks.iter().any(|i| i.name == invariant)
    }

    fn verdict(&self, violated: &[ViolatedWay]) -> String {
        let results = &self.results;
        if results.run == 0 {
            return tr!(
                "No seed has finished, so nothing was checked.",
                "还没有种子运行完，未做任何检查。"
            );
        }
        let seeds = counted(results.run, "seed", "个种子");
        if !self.has_found() && !self.args.check.is_empty() {
            let targets = listed(&self.args.check);
            return if self.args.check.len() > 1 {
                tr!(
                    "No run was found that violates {targets} together ({seeds}).",
                    "在 {seeds}中，没有找到同时违反 {targets} 的运行。"
                )
            } else if results.known + results.partly_known > 0 {
                tr!(
                    "No new violation of {targets} was found in {seeds}.",
                    "在 {seeds}中，没有发现对 {targets} 的新违反。"
                )
            } else {
                tr!("{targets} was not violated in {seeds}.", "在 {seeds}中，{targets} 未被违反。")
            };
        }
        match BTreeSet::from_iter(violated.iter().map(|(invariant, _)| invariant)).len() {
            0 if results.known > 0 => {
                tr!("{seeds} run: no new violation was found.", "在 {seeds}中，没有发现新的违反。")
            }
            0 => tr!("{seeds} run: no invariant was violated.", "在 {seeds}中，没有不变量被违反。"),
            1 => {
                tr!("{seeds} run: 1 invariant was violated.", "在 {seeds}中，有 1 个不变量被违反。")
            }
            count => tr!(
                "{seeds} run: {count} invariants were violated.",
                "在 {seeds}中，有 {count} 个不变量被违反。"
            ),
        }
    }

    fn add_answer(&self, report: &mut Report, text: String) {
        let is_complete = self.results.run > 0 && !self.is_stopped;
        let clean = if is_complete { Tone::Good } else { Tone::Warning };
        report.answer(if self.has_found() { Tone::Bad } else { clean }, text);
    }

    /// Says what was searched. The seeds are those in the results, which may be fewer than were
    /// asked for, or more if the folder already had them.
    fn add_scope(&self, report: &mut Report) {
        let first = self.search.options.first_seed;
        let done = self.results.seeds();
        let seeds = match done {
            0 => tr!("no seeds", "没有种子"),
            1 => tr!("seed {first}", "种子 {first}"),
            _ => tr!("seeds {first} to {}", "种子 {first} 到 {}", first + (done - 1)),
        };
        let versions = version_names(&self.base.plan);
        let title = self.base.localized_title();
        report.aside(tr!("{title} ({versions}, {seeds})", "{title}（{versions}，{seeds}）"));
        if self.search.options.orders {
            let orders = counted(self.results.orders, "order", "种顺序");
            report.aside(if self.results.has_uncounted_orders {
                tr!("Tried at least {orders} of delivery.", "消息送达至少尝试了 {orders}。")
            } else {
                tr!("Tried {orders} of delivery.", "消息送达尝试了 {orders}。")
            });
        }
    }

    fn add_omitted_seeds(&self, report: &mut Report) {
        let done = self.results.seeds();
        if self.results.known > 0 {
            let known = counted(self.results.known, "seed", "个种子");
            report.text(tr!(
                "{known} with a known violation did not count.",
                "有 {known}出现了已知的违反，未计入结果。"
            ));
        }
        if self.results.partly_known > 0 {
            let seeds = counted(self.results.partly_known, "seed", "个种子");
            report.text(tr!(
                "{seeds} had both known and new violations. Only the new ones count.",
                "有 {seeds}同时出现了已知的和新的违反，只计入新的。"
            ));
        }
        if let Some(planned) = self.args.planned_seeds()
            && done < planned
            && !self.is_stopped
        {
            let seeds = self.args.progress_text(done);
            report.text(tr!("The time was up after {seeds}.", "时间已到，运行了 {seeds}。"));
        }
        if !self.results.panicked.is_empty() {
            add_panics(report, &self.results.panicked);
        }
    }

    fn add_causes(&self, report: &mut Report, causes: &[CauseRow]) {
        let mut table = Table::new([
            Column::left(tr!("invariant", "不变量")),
            Column::right(tr!("seeds", "种子数")),
            Column::right(tr!("first", "首个")),
            Column::left(tr!("example", "例子")),
        ]);
        let shown = listed_causes(report, causes);
        for row in shown {
            let RootCause { invariant, way, .. } = &row.cause;
            let (first_seed, _) = way.first;
            let is_excused = way.is_stray || self.is_expected(invariant);
            let tone = if is_excused { Tone::Warning } else { Tone::Bad };
            table.row([
                Cell::new(tone, format!("{invariant}{}", if way.is_stray { " *" } else { "" })),
                grouped(way.seeds).into(),
                first_seed.to_string().into(),
                self.description(row).into(),
            ]);
        }
        report.table(table);
        if shown.len() < causes.len() {
            report.item(tr!("and {} more (-v)", "还有 {} 个（-v）", causes.len() - shown.len()));
        }
        if shown.iter().any(|row| row.cause.way.is_stray) {
            report.aside(tr!(
                "* Only after a SETSLOT or BUMPEPOCH that no operator would send.",
                "* 只在运维人员不会发送的 SETSLOT 或 BUMPEPOCH 之后出现。"
            ));
        }
    }

    /// Gives an example of a cause, what follows from it, and where to read more.
    fn description(&self, row: &CauseRow) -> String {
        let RootCause { invariant, way, consequences } = &row.cause;
        let (_, example) = &way.first;
        let mut parts = vec![example.to_string()];
        if !consequences.is_empty() {
            let names = listed(&Vec::from_iter(consequences));
            parts.push(tr!("then {names}", "随后违反 {names}"));
        }
        if way.damage.lost_writes > 0 {
            let writes = counted(way.damage.lost_writes, "write", "次写入");
            parts.push(tr!("up to {writes} lost", "最多丢失 {writes}"));
        }
        parts.extend(row.precedent.map(|precedent| precedent.to_string()));
        let text = parts.join(&tr!("; ", "；"));
        match self.results.defect_of_way(invariant, way) {
            Some(defect) => tr!("{text} (report {})", "{text}（报告 {}）", defect.name),
            None => text,
        }
    }

    fn add_expected_violations(&self, report: &mut Report, violated: &[ViolatedWay]) {
        let mut expected = BTreeSet::from_iter(violated.iter().map(|&(invariant, _)| invariant));
        expected.retain(|invariant| self.is_expected(invariant));
        let expected = Vec::from_iter(expected);
        if !expected.is_empty() {
            report.text(tr!(
                "The scenario already expects violations of {} (`breaks`).",
                "场景已经预期会违反 {}（`breaks`）。",
                listed(&expected)
            ));
        }
    }

    fn add_details(&self, report: &mut Report, violated: &[ViolatedWay]) {
        let faults: Vec<&str> = self.search.hunt.faults().iter().map(|f| f.name).collect();
        if !faults.is_empty() {
            report.blank();
            report.text(tr!(
                "Each seed has a story, or {} of random faults: {}.",
                "每个种子有一个故事，或 {} 的随机故障：{}。",
                WINDOW.readable(),
                listed(&faults)
            ));
        }
        self.add_tallies(report);
        if !violated.is_empty() {
            report.heading(tr!("Lines for a --known file", "可写入 --known 文件的行"));
        }
        for (invariant, Way { first: (_, example), .. }) in violated {
            report.command(format!("`{invariant}: {}`", example.stored()));
        }
    }

    fn add_tallies(&self, report: &mut Report) {
        let mut invariants = Table::new([
            Column::left(tr!("invariant", "不变量")),
            Column::right(tr!("seeds checked", "已检查的种子")),
            Column::right(tr!("violated", "被违反")),
        ]);
        let mut events = Table::new([
            Column::left(tr!("rare event", "罕见事件")),
            Column::right(tr!("seeds", "种子数")),
            Column::right(tr!("first", "首个")),
        ]);
        for tally in self.results.tally().iter().filter(|tally| tally.judged > 0) {
            if tally.kind == Kind::Sometimes {
                let first = tally.first.as_ref().map(|(seed, _)| seed.to_string());
                events.row([
                    tally.invariant.into(),
                    grouped(tally.hits),
                    first.unwrap_or_default(),
                ]);
            } else {
                invariants.row([
                    tally.invariant.into(),
                    grouped(tally.judged),
                    grouped(tally.hits),
                ]);
            }
        }
        for table in [invariants, events] {
            report.blank();
            report.table(table);
        }
    }

    fn add_bug_reports(&self, report: &mut Report, dir: &Path) {
        if !self.results.defects.is_empty() {
            report.text(tr!("Reports:", "报告："));
        }
        for defect in listed_entries(report, &self.results.defects) {
            let page = dir.join(&defect.name).join("report.md");
            let path = page.display();
            let seeds = counted(defect.seeds, "seed", "个种子");
            report.item(if page.exists() && defect.is_confirmed {
                tr!("{path} ({seeds}, confirmed)", "{path}（{seeds}，已确认）")
            } else if page.exists() {
                tr!("{path} ({seeds})", "{path}（{seeds}）")
            } else {
                tr!(
                    "{path} (deleted; search in a new folder to get it back)",
                    "{path}（已删除；换一个目录重新搜索即可找回）"
                )
            });
        }
        add_omitted_count(report, self.results.defects.len());
        if self.results.defects.iter().any(|defect| !defect.is_confirmed) {
            report.aside(tr!(
                "A finding is a defect only once a real server has confirmed it (--verify).",
                "只有在真实服务器上得到确认（--verify），发现才算缺陷。"
            ));
        }
        if let Some((seed, broken)) = &self.unreported {
            report.text(tr!(
                "Seed {seed} violates {}. Run the command again to write its report.",
                "种子 {seed} 违反了 {}。再运行一次这条命令，即可写出它的报告。",
                invariant_names(broken)
            ));
        }
    }

    /// Suggests what to do next.
    fn add_follow_up(&self, report: &mut Report) {
        if let (Some(dir), Some(defect)) = (&self.args.report, self.results.defects.first()) {
            let path = dir.join(&defect.name).join("scenario.toml");
            report.text(tr!("Watch the first one:", "观看第一个："));
            report.command(self.watch_command(&path));
        } else if self.is_saved
            && let Some(path) = &self.args.save
        {
            report.text(tr!("Saved as {}. Watch it:", "已保存为 {}。观看它：", path.display()));
            report.command(self.watch_command(path));
        } else if self.reduced.is_some() {
            report.aside(tr!(
                "Save it with --save found.toml, or write bug reports with --report DIR.",
                "用 --save found.toml 保存它，或用 --report DIR 写出缺陷报告。"
            ));
        } else if self.args.report.is_none()
            && let Some((seed, broken)) = &self.unreported
        {
            report.text(tr!(
                "Seed {seed} violates {}. To reduce or save it, use --seeds {seed}..{seed}.",
                "种子 {seed} 违反了 {}。要精简或保存它，请使用 --seeds {seed}..{seed}。",
                invariant_names(broken)
            ));
        } else if !self.has_found() {
            report.aside(tr!(
                "Search further with --seeds or --for 10m. What was checked: -v",
                "用 --seeds 或 --for 10m 继续搜索。检查了什么：-v"
            ));
        }
    }

    /// The player cannot show real servers, so their scenarios are only run.
    fn watch_command(&self, scenario: &Path) -> String {
        let servers = self.args.servers.command_words();
        let verb = if servers.is_empty() { "play" } else { "run" };
        format!("slotscope {verb} {}{servers}", shell_quote(&scenario.to_string_lossy()))
    }
}

fn version_names(plan: &Plan) -> String {
    if let Some(program) = plan.real_program() {
        return tr!("real {}", "真实的 {}", program.title());
    }
    let versions = BTreeSet::from_iter(plan.nodes.iter().map(|node| node.rules.version));
    listed(&Vec::from_iter(versions.into_iter().map(|version| version.name())))
}

fn add_panics(report: &mut Report, panicked: &[u64]) {
    let count = counted(panicked.len(), "seed", "个种子");
    let mut seeds: Vec<String> =
        listed_entries(report, panicked).iter().map(u64::to_string).collect();
    if seeds.len() < panicked.len() {
        seeds.push(tr!("more (-v)", "其他（-v）"));
    }
    report.warning(tr!(
        "left out {count} in which the simulator panicked: {}",
        "有 {count}使模拟器崩溃，未计入结果：{}",
        listed(&seeds)
    ));
}

fn listed_causes<'a>(report: &Report, all: &'a [CauseRow]) -> &'a [CauseRow] {
    if report.is_verbose() { all } else { &all[..all.len().min(LISTED_CAUSES)] }
}

pub(super) fn invariant_names(invariants: &[&'static Invariant]) -> String {
    listed(&invariants.iter().map(|i| i.name).collect::<Vec<_>>())
}

/// Returns the entries of a list that the report has room for. A single further entry takes no
/// more room than the line that would replace it.
pub(super) fn listed_entries<'a, T>(report: &Report, all: &'a [T]) -> &'a [T] {
    if report.is_verbose() || all.len() <= LISTED + 1 { all } else { &all[..LISTED] }
}

pub(super) fn add_omitted_count(report: &mut Report, count: usize) {
    if !report.is_verbose() && count > LISTED + 1 {
        report.item(tr!("and {} more (-v)", "还有 {} 个（-v）", count - LISTED));
    }
}
