//! Puts the differences of a comparison into words, and writes their reports.

use std::fmt::{self, Write as _};
use std::path::{Path, PathBuf};

use super::score::Cost;
use super::{Both, Difference, Evidence, Harm, Origin, Side, Suspicion};
use crate::hunt::report::{escape_markdown, node_table, numbered_steps};
use crate::hunt::{defect_folder, report_events::timeline, search::prepare_for_saving};
use engine::base::{Dur, Error, Lang, tr};
use engine::check::{invariant::violable, run_for_people};
use engine::trace::Level;
use scenario::Scenario;
use support::{counted, grouped, path_error, replace_file};

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Aimed(name) => f.write_str(name),
            Origin::Seed(seed) => f.write_str(&tr!("seed {seed}", "种子 {seed}")),
        }
    }
}

impl Cost {
    fn name(self) -> String {
        match self {
            Cost::LostWrites => tr!("lost writes", "丢失的写入"),
            Cost::DivergedKeys => tr!("diverged keys", "不一致的键"),
            Cost::TwoMasters => tr!("time with two masters", "双主时间"),
            Cost::Downtime => tr!("outage", "不可用时间"),
            Cost::FailedWrites => tr!("failed writes", "失败的写入"),
            Cost::Failovers => tr!("failovers", "故障转移次数"),
            Cost::FullSyncs => tr!("full syncs", "全量同步次数"),
            Cost::TimeOutOfSync => tr!("time out of sync", "未同步的时间"),
        }
    }

    /// Says that the side `worse` has the amount `bad`, and the side `better` only `good`.
    fn sentence(self, worse: &str, bad: u64, better: &str, good: u64) -> String {
        let long = Dur(bad).rounded();
        let short = Dur(good).rounded();
        let few = grouped(good);
        match self {
            Cost::LostWrites => tr!(
                "{worse} loses {}, and {better} {few}.",
                "{worse} 丢失了 {}，{better} 丢失了 {few} 次。",
                counted(bad, "acknowledged write", "次已确认的写入")
            ),
            Cost::DivergedKeys => tr!(
                "Replicas that claim to be in sync differ from their master in {} with {worse}, \
                 and in {few} with {better}.",
                "自称已同步的从节点与主节点不一致：{worse} 有 {}，{better} 有 {few} 个。",
                counted(bad, "key", "个键")
            ),
            Cost::TwoMasters => tr!(
                "Two masters accept writes for {long} with {worse}, and for {short} with {better}.",
                "两个主节点同时接受写入的时间：{worse} 为 {long}，{better} 为 {short}。"
            ),
            Cost::Downtime => tr!(
                "{worse} is down for {long}, and {better} for {short}.",
                "{worse} 停了 {long}，{better} 停了 {short}。"
            ),
            Cost::FailedWrites => tr!(
                "{worse} fails {}, and {better} {few}.",
                "{worse} 有 {}失败，{better} 有 {few} 次。",
                counted(bad, "write", "次写入")
            ),
            Cost::Failovers => tr!(
                "{worse} has {}, and {better} {few}.",
                "{worse} 发生了 {}，{better} 发生了 {few} 次。",
                counted(bad, "failover", "次故障转移")
            ),
            Cost::FullSyncs => tr!(
                "{worse} needs {}, and {better} {few}.",
                "{worse} 需要 {}，{better} 需要 {few} 次。",
                counted(bad, "full sync", "次全量同步")
            ),
            Cost::TimeOutOfSync => tr!(
                "Replicas are out of sync for {long} with {worse}, and for {short} with {better}.",
                "从节点未同步的时间：{worse} 为 {long}，{better} 为 {short}。"
            ),
        }
    }
}

impl Harm {
    /// Names the kind of harm in a few words.
    pub fn name(&self) -> String {
        match self {
            Harm::Violation { invariant, .. } => invariant.clone(),
            Harm::Expectation(_) => tr!("failed expectation", "未满足的预期"),
            Harm::Cost(cost, _) => cost.name(),
        }
    }
}

/// Describes differences between two sides, which people know by these names.
pub struct Description<'a> {
    pub sides: &'a Both<Side>,
    pub names: Both<String>,
}

impl Description<'_> {
    pub fn suspicion(&self, suspicion: &Suspicion) -> String {
        let Suspicion { worse, harm, origin } = suspicion;
        let worse = &self.names[*worse];
        let name = harm.name();
        match harm {
            Harm::Violation { violation, .. } => {
                tr!(
                    "{origin}: only with {worse}, {violation}",
                    "{origin}：只有 {worse} 出现：{violation}"
                )
            }
            Harm::Expectation(_) => {
                tr!(
                    "{origin}: only {worse} fails an expectation",
                    "{origin}：只有 {worse} 未满足预期"
                )
            }
            Harm::Cost(..) => {
                tr!("{origin}: {worse} is worse in {name}", "{origin}：{worse} 更差（{name}）")
            }
        }
    }

    /// Says in what the worse side is worse, with the figures of one seed.
    pub fn harm(&self, difference: &Difference, evidence: &Evidence) -> String {
        let worse = &self.names[difference.worse];
        let better = &self.names[difference.worse.other()];
        match &evidence.harm {
            Harm::Violation { violation, .. } => {
                tr!("Only with {worse}, {violation}.", "只有 {worse} 出现：{violation}。")
            }
            Harm::Expectation(index) => {
                let failure = self.failed_expectation(difference, evidence, *index);
                tr!("Only {worse} fails {failure}.", "只有 {worse} 未满足{failure}。")
            }
            Harm::Cost(cost, _) => {
                let bad = evidence.scores[difference.worse].cost(*cost);
                let good = evidence.scores[difference.worse.other()].cost(*cost);
                cost.sentence(worse, bad, better, good)
            }
        }
    }

    /// Says how reliably the first harm shows.
    pub fn frequency(difference: &Difference) -> String {
        let Evidence { shown_by, reversed, tried, .. } = &difference.evidence[0];
        let shown = shown_by.len();
        if *reversed == 0 {
            tr!(
                "In {shown} of {tried} fresh seeds, and never the reverse.",
                "{tried} 个新种子中有 {shown} 个如此，没有相反的情况。"
            )
        } else {
            tr!(
                "In {shown} of {tried} fresh seeds, and the reverse in {reversed}.",
                "{tried} 个新种子中有 {shown} 个如此，{reversed} 个相反。"
            )
        }
    }

    fn failed_expectation(&self, found: &Difference, evidence: &Evidence, index: usize) -> String {
        let run = self.worse_run(found, evidence).ok().map(|scenario| {
            run_for_people(&scenario.plan, &scenario.script, scenario.seed, Level::Headline)
        });
        let Some(verdict) = run.as_ref().and_then(|run| run.verdicts.get(index)) else {
            return tr!("an expectation", "一项预期");
        };
        let at = verdict.at.rounded();
        match (&verdict.text, verdict.seen.as_str()) {
            (text, "") => tr!("at {at}: {text}", " {at} 时的预期：{text}"),
            (text, seen) => tr!(
                "at {at}: expected that {text}, but {seen}",
                " {at} 时的预期：{text}，但 {seen}"
            ),
        }
    }

    fn worse_run(&self, difference: &Difference, evidence: &Evidence) -> Result<Scenario, Error> {
        let scenario = self.sides[difference.worse].apply(&difference.case.scenario)?;
        Ok(Scenario { seed: evidence.shown_by[0], ..scenario })
    }

    /// Saves the run of the worse side as a scenario.
    pub fn save(&self, difference: &Difference, path: &Path) -> Result<(), Error> {
        let scenario = self.scenario_to_save(difference)?;
        replace_file(path, scenario::write(&scenario.on_the_model())?.as_bytes())
    }

    fn scenario_to_save(&self, difference: &Difference) -> Result<Scenario, Error> {
        let evidence = &difference.evidence[0];
        let mut scenario = self.worse_run(difference, evidence)?;
        if let Origin::Seed(_) = difference.case.origin {
            let broken = match &evidence.harm {
                Harm::Violation { invariant, .. } => vec![violable(invariant)?],
                Harm::Expectation(_) | Harm::Cost(..) => Vec::new(),
            };
            scenario = Lang::En.scope(|| prepare_for_saving(scenario, &broken));
        }
        Ok(scenario)
    }

    /// Writes a report and its scenario into a new folder below `dir`. Returns the report's path.
    pub fn write_report(&self, difference: &Difference, dir: &Path) -> Result<PathBuf, Error> {
        let case = Lang::En.scope(|| difference.case.origin.to_string()).replace(['/', ' '], "-");
        let dir = dir.join(self.sides.new.name());
        let folder =
            dir.join(defect_folder::name_for(&self.scenario_to_save(difference)?, &dir, &case)?);
        std::fs::create_dir_all(&folder).map_err(|e| path_error(&folder, &e))?;
        self.save(difference, &folder.join("scenario.toml"))?;
        let path = folder.join("report.md");
        replace_file(&path, Lang::En.scope(|| self.markdown(difference))?.as_bytes())?;
        Ok(path)
    }

    fn markdown(&self, difference: &Difference) -> Result<String, Error> {
        let worse = escape_markdown(&self.names[difference.worse]);
        let better = escape_markdown(&self.names[difference.worse.other()]);
        let bad = self.worse_run(difference, &difference.evidence[0])?;
        let good = self.sides[difference.worse.other()].apply(&difference.case.scenario)?;
        let good = Scenario { seed: bad.seed, ..good };
        let mut out = format!("# {worse} is worse than {better}\n\n");
        let _ = writeln!(out, "{}.\n", escape_markdown(&bad.title));
        let _ = writeln!(out, "{}", numbered_steps(&bad.plan));
        for evidence in &difference.evidence {
            let _ = writeln!(out, "- {}", escape_markdown(&self.harm(difference, evidence)));
        }
        let _ = writeln!(out, "\n{}", Description::frequency(difference));
        let _ = writeln!(out, "\n{}", node_table(&bad));
        for (name, run) in [(&worse, &bad), (&better, &good)] {
            let _ = write!(out, "\n## With {name}, seed {}\n\n{}", run.seed, timeline(run));
        }
        Ok(out)
    }
}
