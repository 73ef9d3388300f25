//! The words for the trouble of a real deployment.

use std::collections::BTreeSet;

use serde::Serialize;

use super::deployment::hosts;
use super::node::ObservedNode;
use super::statements::ReplyDifference;
use super::{
    FollowUp, ForecastObstacle, MAX_REBUILT, Outlook, RehearsedAdvice, Trouble, remarks, table,
    warnings, way_out,
};
use analysis::{AdviceJson, CitationJson, Recommendation, Standing, commands};
use engine::base::{Dur, tr};
use support::{Report, Tone, sentence};

/// The number of further facts that a report lists without `-v`.
const MAX_FACTS: usize = 3;

/// The fields are in alphabetical order, like those of [`AdviceJson`].
#[derive(Serialize)]
pub struct TroubleJson<'a> {
    advice: Option<AdviceJson>,
    ask_again_ms: Option<u64>,
    cause: &'a str,
    differences: Vec<String>,
    evidence: Option<CitationJson>,
    facts: &'a [String],
    gate: Option<&'static str>,
    processes: Vec<table::ProcessJson>,
    promise: Promise,
    standing: Option<&'static str>,
    verdict: String,
    warnings: Vec<String>,
    way_out: Vec<String>,
    withheld: Option<String>,
}

/// What a rehearsal shows for certain.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Promise {
    /// The evidence does not show what led to the state, so the real one may behave differently.
    Nothing,
    /// As `Writes`, unless a master that could not be asked has given up slots unnoticed.
    #[serde(rename = "writes if slots are kept")]
    WritesIfSlotsAreKept,
    /// The outage ends, but a node that could not be asked may bring other trouble with it.
    Writes,
    Health,
}

impl Trouble {
    /// Returns whether clients may be unable to write, so that further failures hardly matter.
    pub fn is_urgent(&self) -> bool {
        self.verdict.standing().is_some_and(|standing| !standing.is_writable())
            || self.facts.has_errors
            || self.deployment.is_divided
            || self
                .deployment
                .masters()
                .iter()
                .any(|&m| self.deployment.nodes[m].faults.may_be_paused)
            || self.deployment.has_misled_clients()
            || self.deployment.nodes.iter().any(ObservedNode::is_lost_master)
            || !self.deployment.findings.signs_of_others.is_empty()
    }

    pub fn verdict(&self) -> String {
        self.verdict.sentence()
    }

    pub fn facts(&self) -> &[String] {
        &self.facts.all
    }

    /// Adds what needs no simulation: the verdict, the cause, the processes, and what not to do.
    pub fn add_facts(&self, report: &mut Report) {
        let is_outage = self.verdict.standing().is_some_and(|standing| !standing.is_writable());
        report.answer(if is_outage { Tone::Bad } else { Tone::Warning }, self.verdict());
        report.answer(Tone::Plain, sentence(&self.facts.all[0]));
        report.blank();
        table::add_to(report, &self.deployment);
        report.blank();
        let mut facts = self.facts.all[1..].to_vec();
        facts.retain(|fact| report.is_verbose() || !self.facts.details.contains(fact));
        add_further_facts(report, &facts);
        for warning in warnings::all(&self.deployment) {
            report.warning(warning);
        }
        self.add_rescue(report);
    }

    /// The deployment may overwrite a second master before there is a plan, or without one.
    fn add_rescue(&self, report: &mut Report) {
        let contested =
            self.deployment.indices_where(|node| node.faults.is_contested && node.is_running());
        if contested.is_empty() {
            return;
        }
        let names = self.deployment.names(&contested);
        report.answer(
            Tone::Bad,
            tr!(
                "The data of {names} may be overwritten at any moment. Copy it now:",
                "{names} 上的数据随时可能被覆盖，请立即备份："
            ),
        );
        let directory = self.deployment.directory(Dur::ZERO);
        for line in commands::downloads(&hosts(&contested), &directory) {
            report.command(line);
        }
    }

    /// Adds the forecast and the way out, or the reason why there is none and the next question.
    pub fn add_outlook(&self, report: &mut Report, shows_steps: bool) {
        match &self.outlook {
            Outlook::Pending => {
                report.warning(tr!("stopped while plans were simulated", "演练被中断"))
            }
            Outlook::Blocked(obstacle) => self.add_obstacle(report, obstacle),
            Outlook::Rehearsed(rehearsed) if shows_steps => self.add_steps(report, rehearsed),
            Outlook::Rehearsed(rehearsed) => self.add_summary(report, rehearsed),
        }
    }

    /// Returns what each plan does, and what the facts suggest where plans are missing.
    fn ways_out(&self) -> Vec<String> {
        let mut ways = Vec::new();
        if let Some(RehearsedAdvice { advice, directory, .. }) = self.rehearsed() {
            ways = advice.ways_out(directory);
        }
        ways.extend(self.cures());
        ways
    }

    /// Returns the way out that the facts suggest, unless there is a plan for every case.
    fn cures(&self) -> Vec<String> {
        let is_needed = match &self.outlook {
            Outlook::Rehearsed(rehearsed) => !rehearsed.covers_all_cases(),
            Outlook::Blocked(ForecastObstacle::UnknownProcesses | ForecastObstacle::Eviction) => {
                false
            }
            _ => true,
        };
        if is_needed { way_out::all(&self.deployment, &self.known) } else { Vec::new() }
    }

    fn add_cures(&self, report: &mut Report) {
        report.text(self.cures().join(&tr!(" ", "")));
    }

    fn add_obstacle(&self, report: &mut Report, obstacle: &ForecastObstacle) {
        self.add_cures(report);
        let question = FollowUp::about(&self.deployment);
        let mut say = |text: String| report.paragraph(Tone::Strong, text);
        match obstacle {
            ForecastObstacle::Unasked => question.add_to(report),
            ForecastObstacle::Known => report.aside(tr!(
                "There is no forecast while this lasts.",
                "这个状态消除之前，不给出预测。"
            )),
            ForecastObstacle::TooSmall => {}
            ForecastObstacle::UnknownProcesses => {
                say(tr!(
                    "Change nothing yet, and start nothing. Ask again with the address of every \
                     process, which only reads:",
                    "先不要改动，也不要启动任何进程。请带上每个进程的地址再问一次（只读）："
                ));
                question.add_command_with_others(report);
                report.text(tr!(
                    "If there is no other process, there is no plan.",
                    "如果确实没有别的进程，就给不出方案。"
                ));
                report.text(copy_first());
            }
            ForecastObstacle::Errors => {
                say(tr!(
                    "There is no forecast and no plan while a process replies with an error. Once \
                     that is fixed, ask again:",
                    "只要还有进程回复错误，就不给出预测和方案。解决之后请再问一次："
                ));
                question.add_command(report);
            }
            ForecastObstacle::Changing(time) => {
                say(tr!(
                    "It is too early to tell whether this will last. Change nothing, and ask again \
                     in {}:",
                    "现在还无法判断这个状态会不会持续。请不要改动，{} 后再问一次：",
                    time.rounded()
                ));
                question.add_command(report);
            }
            ForecastObstacle::Eviction => {
                say(tr!(
                    "There is no plan while a failover could evict keys. Raise the limit with \
                     CONFIG SET maxmemory, and ask again:",
                    "故障转移可能导致键被淘汰，所以不给出方案。\
                     请先用 CONFIG SET maxmemory 调高上限，再问一次："
                ));
                question.add_command(report);
            }
            ForecastObstacle::HiddenKeys => {
                say(tr!(
                    "There is no plan, because it could strand these keys. A dump of such a node \
                     lists them, and `slotscope slot` gives their slots.",
                    "任何方案都可能让这些键无法访问，所以不给出方案。\
                     这些键可以在节点的转储文件里找到，再用 `slotscope slot` 算出它们的槽。"
                ));
            }
            ForecastObstacle::TooLarge => say(tr!(
                "There is no forecast and no plan, because at most {MAX_REBUILT} processes are \
                 simulated.",
                "最多只模拟 {MAX_REBUILT} 个进程，所以不给出预测和方案。"
            )),
            ForecastObstacle::Differences(differences) => self.add_differences(report, differences),
        }
    }

    fn add_differences(&self, report: &mut Report, differences: &[ReplyDifference]) {
        let mut nodes = Vec::from_iter(differences.iter().map(|difference| difference.node));
        nodes.dedup();
        if !nodes.is_empty() && self.cures().is_empty() {
            let names = self.deployment.names(&nodes);
            report.text(tr!("The logs of {names} may say why:", "{names} 的日志里可能有原因："));
            report.command("slotscope ingest LOG...");
            report.text(copy_first());
        }
        if report.is_verbose() {
            report.text(tr!(
                "There is no forecast, because no simulation gives these replies:",
                "没有哪个模拟能得出同样的回复，所以不给出预测："
            ));
            for difference in self.differences() {
                report.item(difference);
            }
        } else {
            report.aside(tr!(
                "There is no forecast, because no simulation gives these replies. Details: -v",
                "没有哪个模拟能得出同样的回复，所以不给出预测。详情：-v"
            ));
        }
    }

    fn differences(&self) -> Vec<String> {
        let Outlook::Blocked(ForecastObstacle::Differences(differences)) = &self.outlook else {
            return Vec::new();
        };
        differences.iter().map(|difference| difference.describe(&self.deployment)).collect()
    }

    /// Adds the forecast, and the way out without its commands.
    fn add_summary(&self, report: &mut Report, rehearsed: &RehearsedAdvice) {
        let RehearsedAdvice { advice, directory, .. } = rehearsed;
        rehearsed.add_warnings(report);
        if let Some(forecast) = advice.bare_forecast() {
            report.text(forecast);
        }
        for way in advice.ways_out(directory) {
            report.answer(Tone::Strong, way);
        }
        self.add_cures(report);
        if !self.script().is_empty() {
            report.aside(tr!(
                "The steps, tested in a simulation: -v, or --script FILE",
                "经过模拟演练的具体步骤：-v 或 --script FILE"
            ));
        } else if advice.plans().is_empty() {
            report.aside(tr!(
                "The simulations found no safe script that helps. Reasons: -v",
                "演练过的脚本中，没有确认安全且有效的。详情：-v"
            ));
        }
    }

    fn add_steps(&self, report: &mut Report, rehearsed: &RehearsedAdvice) {
        let RehearsedAdvice { advice, directory, .. } = rehearsed;
        rehearsed.add_warnings(report);
        if let Some(forecast) = advice.forecast() {
            report.text(forecast);
        }
        if matches!(advice.answer, Recommendation::Depends(_)) && advice.plans().len() > 1 {
            report.text(tr!(
                "No plan is safe in every case, so you have to look, or to choose.",
                "没有哪个方案在所有情况下都安全，需要你去查看或做出选择。"
            ));
        }
        advice.add_plans(report, directory);
        self.add_cures(report);
        report.notes(&remarks::all(&self.deployment, advice.plans()));
        report.blank();
        if let Some(cost) = advice.cost_of_copies(directory) {
            let cache = tr!(
                "For a cache, pass --no-copy to the script.",
                "如果只是缓存，可以给脚本加上 --no-copy。"
            );
            report.aside(tr!("{cost} {cache}", "{cost}{cache}"));
        }
    }

    /// Returns how much of a rehearsal must also hold in the real deployment.
    fn promise(&self) -> Promise {
        let deployment = &self.deployment;
        let is_untidy = !deployment.cuts.is_empty() || !deployment.replay.last_actions.is_empty();
        if is_untidy || self.rehearsed().is_none() {
            Promise::Nothing
        } else if deployment.is_cluster()
            && deployment.nodes.iter().any(ObservedNode::is_lost_master)
        {
            Promise::WritesIfSlotsAreKept
        } else if !deployment.nodes.iter().all(ObservedNode::is_running) {
            Promise::Writes
        } else {
            Promise::Health
        }
    }

    /// Returns the addresses of the nodes that do not run, or may not.
    pub fn failing(&self) -> Vec<&str> {
        let failing = self.deployment.nodes.iter().filter(|node| !node.is_running());
        failing.map(|node| node.contact.name.as_str()).collect()
    }

    /// Returns the headline of each plan.
    pub fn headlines(&self) -> Vec<String> {
        let Some(RehearsedAdvice { advice, directory, .. }) = self.rehearsed() else {
            return Vec::new();
        };
        advice.plans().iter().map(|plan| plan.headline(directory)).collect()
    }

    pub fn json(&self) -> TroubleJson<'_> {
        TroubleJson {
            advice: self.advice_json(),
            ask_again_ms: self.deployment.ask_again.map(Dur::as_ms),
            cause: &self.facts.all[0],
            differences: self.differences(),
            evidence: self.deployment.findings.citation.as_ref().map(|citation| CitationJson {
                from: self.deployment.nodes[citation.witness].contact.name.clone(),
                line: citation.line.clone(),
            }),
            facts: &self.facts.all,
            gate: self.facts.gate.map(|gate| gate.name()),
            processes: table::json(&self.deployment),
            promise: self.promise(),
            standing: self.verdict.standing().map(Standing::name),
            verdict: self.verdict(),
            warnings: warnings::all(&self.deployment),
            way_out: self.ways_out(),
            withheld: self.rehearsed().and_then(|it| it.advice.why_withheld(&it.directory)),
        }
    }

    fn advice_json(&self) -> Option<AdviceJson> {
        match &self.outlook {
            Outlook::Rehearsed(rehearsed) => Some(rehearsed.advice.json(&rehearsed.directory)),
            Outlook::Blocked(ForecastObstacle::Unasked) => Some(AdviceJson::unasked()),
            _ => None,
        }
    }
}

impl RehearsedAdvice {
    fn covers_all_cases(&self) -> bool {
        let findings = BTreeSet::from_iter(self.worlds.iter().map(|world| &world.case.finding));
        matches!(self.advice.answer, Recommendation::Plan(_))
            || self.advice.plans().len() == findings.len()
    }

    /// Adds what only the rehearsals have shown. The facts warn about starts.
    fn add_warnings(&self, report: &mut Report) {
        for warning in self.advice.warnings.iter().filter(|it| !it.is_about_a_start()) {
            if let Some(text) = warning.text(&self.directory) {
                report.warning(text);
            }
        }
    }
}

fn copy_first() -> String {
    tr!(
        "Before you change anything, copy the files and then the memory of the servers.",
        "做任何改动之前，请先备份各服务器的文件，再备份内存中的数据。"
    )
}

fn add_further_facts(report: &mut Report, items: &[String]) {
    let most = if report.is_verbose() { items.len() } else { MAX_FACTS };
    for item in items.iter().take(most) {
        report.item(item);
    }
    if items.len() > most {
        report.aside(tr!("{} more: -v", "另有 {} 项：-v", items.len() - most));
    }
}
