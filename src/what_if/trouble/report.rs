//! The words for the trouble of a real deployment.

use std::collections::BTreeSet;

use serde::Serialize;

use super::fit::ReplyDifference;
use super::node::PicturedNode;
use super::picture::hosts;
use super::{
    FollowUp, ForecastObstacle, MAX_REBUILT, Outlook, RehearsedAdvice, Trouble, causes, table,
};
use crate::advice::clauses::sentence;
use crate::advice::diagnosis::Standing;
use crate::advice::json::{AdviceJson, CitationJson};
use crate::advice::remedy::{RemedyStep, StepArgument};
use crate::advice::script::commands;
use crate::advice::{Recommendation, RepairPlan};
use crate::base::{Dur, Id as _, tr};
use crate::files::shell_quote;
use crate::report::{Report, Tone};

/// The numbers of further facts and of differences that a report lists without `-v`.
const MAX_FACTS: usize = 8;
const MAX_DIFFERENCES: usize = 3;

/// The fields are in alphabetical order, like those of [`AdviceJson`].
#[derive(Serialize)]
pub(crate) struct TroubleJson<'a> {
    advice: Option<AdviceJson>,
    ask_again_ms: Option<u64>,
    cause: &'a str,
    differences: Vec<String>,
    evidence: Option<CitationJson>,
    facts: &'a [String],
    gate: Option<&'static str>,
    processes: Vec<table::ProcessRow>,
    promise: Promise,
    standing: Option<&'static str>,
    verdict: String,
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
        let is_lost = |node: &PicturedNode| node.tag.is_some() && !node.is_running();
        self.verdict.standing().is_some_and(|standing| !standing.is_writable())
            || self.has_errors
            || self.picture.has_misled_clients()
            || self.picture.nodes.iter().any(is_lost)
            || !self.picture.signs_of_others.is_empty()
    }

    pub fn verdict(&self) -> String {
        self.verdict.sentence()
    }

    pub fn facts(&self) -> &[String] {
        &self.facts
    }

    /// Adds what needs no simulation: the verdict, the cause, the processes and the other facts.
    pub fn add_facts(&self, report: &mut Report) {
        let is_outage = self.verdict.standing().is_some_and(|standing| !standing.is_writable());
        report.answer(if is_outage { Tone::Bad } else { Tone::Warning }, self.verdict());
        report.answer(Tone::Plain, sentence(&self.facts[0]));
        report.blank();
        table::add_to(report, table::rows(&self.picture));
        report.blank();
        add_list(report, &self.facts[1..], MAX_FACTS);
        self.add_rescue(report);
    }

    /// The deployment may overwrite a second master before there is a plan, or without one.
    fn add_rescue(&self, report: &mut Report) {
        let contested = self.picture.indices_where(|node| node.is_contested && node.is_running());
        if contested.is_empty() {
            return;
        }
        let names = self.picture.names(&contested);
        report.blank();
        report.answer(
            Tone::Bad,
            tr!(
                "The data of {names} may be overwritten at any moment. Copy it now:",
                "{names} 上的数据随时可能被覆盖，请立即备份："
            ),
        );
        let directory = self.picture.directory(Dur::ZERO);
        for line in commands::downloads(&hosts(&contested), &directory) {
            report.command(line);
        }
    }

    /// Adds the forecast and the plans, or the reason why there are none and the next question.
    pub fn add_outlook(&self, report: &mut Report) {
        match &self.outlook {
            Outlook::Pending => report.warning(tr!("stopped during the rehearsals", "演练被中断")),
            Outlook::Blocked(obstacle) => self.add_obstacle(report, obstacle),
            Outlook::Rehearsed(rehearsed) => self.add_advice(report, rehearsed),
        }
    }

    fn add_obstacle(&self, report: &mut Report, obstacle: &ForecastObstacle) {
        let question = FollowUp::about(&self.picture);
        let mut say = |text: String| report.paragraph(Tone::Strong, text);
        match obstacle {
            ForecastObstacle::Unasked => question.add_to(report),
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
        let text = tr!(
            "There is no forecast and no plan, because no simulation gives these replies.",
            "没有哪个模拟能得出同样的回复，所以不给出预测和方案。"
        );
        report.paragraph(Tone::Strong, text);
        add_list(report, &self.differences(), MAX_DIFFERENCES);
        let mut nodes = Vec::from_iter(differences.iter().map(|difference| difference.node));
        nodes.dedup();
        if !nodes.is_empty() {
            let names = self.picture.names(&nodes);
            report.text(tr!(
                "The logs may explain it, above all those of {names}:",
                "日志里可能有答案，尤其是 {names} 的日志："
            ));
            report.command("slotscope ingest LOG...");
        }
        report.text(copy_first());
        report.text(tr!("If the state was changing, ask again:", "如果状态还在变化，请再问一次："));
        FollowUp::about(&self.picture).add_command(report);
    }

    fn differences(&self) -> Vec<String> {
        let Outlook::Blocked(ForecastObstacle::Differences(differences)) = &self.outlook else {
            return Vec::new();
        };
        differences.iter().map(|difference| difference.describe(&self.picture)).collect()
    }

    fn add_advice(
        &self,
        report: &mut Report,
        RehearsedAdvice { advice, directory, .. }: &RehearsedAdvice,
    ) {
        if let Some(forecast) = advice.forecast() {
            report.text(forecast);
        }
        if matches!(advice.answer, Recommendation::Depends(_)) {
            report.text(match advice.plans() {
                [] => tr!("No plan is safe in every case.", "没有哪个方案在所有情况下都安全。"),
                _ => tr!(
                    "No plan is safe in every case, so you have to look, or to choose.",
                    "没有哪个方案在所有情况下都安全，需要你去查看或做出选择。"
                ),
            });
        }
        // The warnings refer to the plans, so `-q` has to name them.
        if report.is_quiet() {
            for headline in self.headlines() {
                report.answer(Tone::Strong, headline);
            }
        }
        advice.add_to(report, directory);
        report.notes(&self.remarks(advice.plans()));
        report.blank();
        if let Some(cost) = advice.cost_of_copies(directory) {
            let cache = tr!(
                "For a cache, pass --no-copy to the script.",
                "如果只是缓存，可以给脚本加上 --no-copy。"
            );
            report.aside(tr!("{cost} {cache}", "{cost}{cache}"));
        }
    }

    /// Returns what the plans leave to the operator.
    fn remarks(&self, plans: &[RepairPlan]) -> Vec<String> {
        let picture = &self.picture;
        let steps = Vec::from_iter(plans.iter().flat_map(|plan| &plan.remedy.steps));
        let mut remarks = Vec::new();
        let mut commands = Vec::new();
        for step in &steps {
            if let RemedyStep::Command { name, arguments, .. } = step {
                commands.push((*name, arguments));
            }
        }
        if commands
            .iter()
            .any(|(_, words)| words.iter().any(|w| matches!(w, StepArgument::User(_))))
        {
            remarks.push(tr!(
                "where a process needs a login, the plan gives it yours",
                "需要登录信息的进程，方案会把你的登录信息交给它"
            ));
        }
        if commands.iter().any(|(name, _)| *name == "SENTINEL REMOVE") {
            remarks.push(tr!(
                "SENTINEL REMOVE also removes rename-command and scripts, which no reply shows. If \
                 sentinel.conf has these, restore them afterwards",
                "SENTINEL REMOVE 会一并删除 rename-command 和脚本配置，而回复里看不到它们。\
                 如果 sentinel.conf 里有这些配置，请事后恢复"
            ));
        }
        if steps.iter().any(|step| matches!(step, RemedyStep::MoveKeys { .. })) {
            remarks.push(tr!(
                "if both ends of a migration have a key, the plan keeps the source's value",
                "如果迁移的两端有同一个键，方案保留源节点的值"
            ));
        }
        let mut targets = Vec::new();
        for step in &steps {
            if let RemedyStep::MoveKeys { to, .. } = step {
                targets.push(to.index());
            }
        }
        targets.retain(|&target| picture.nodes[target].evicts_when_full());
        targets.dedup();
        if !targets.is_empty() {
            let names = picture.names(&targets);
            remarks.push(tr!(
                "if the moved keys do not fit into the maxmemory of {names}, it evicts any of its \
                 keys. Raise the limit first",
                "如果迁入的键超出 {names} 的 maxmemory，它的任何键都可能被淘汰。请先调高上限"
            ));
        }
        let promotes = steps.iter().any(|step| step.is_promotion());
        let full = picture.indices_where(|node| node.share_to_evict().is_some());
        if promotes && !full.is_empty() {
            let names = picture.names(&full);
            remarks.push(tr!(
                "as a master, {names} would evict keys to get below maxmemory",
                "{names} 成为主节点后会淘汰一些键，直到低于 maxmemory"
            ));
        }
        let releases = BTreeSet::from_iter(picture.nodes.iter().filter_map(PicturedNode::release));
        if promotes && releases.len() > 1 {
            remarks.push(tr!(
                "the servers have different versions, and an older one may fail to sync from a newer",
                "各服务器的版本不同，旧版本可能无法从新版本同步"
            ));
        }
        if picture.may_hide_migration && promotes {
            remarks.push(tr!(
                "if a slot was being migrated between the silent masters, the keys that had moved \
                 will be unreachable. Asking the deployment directly rules that out",
                "如果没有回复的主节点之间正在迁移槽，已迁走的键将无法访问。直接询问部署可以排除这种情况"
            ));
        }
        let declining = picture.indices_where(|node| node.is_running() && causes::declines(node));
        if !declining.is_empty() && !steps.is_empty() {
            let names = picture.names(&declining);
            remarks.push(tr!(
                "after the plan, {names} will still be set not to take over",
                "方案执行后，{names} 仍然设置为不参与接替"
            ));
        }
        let is_stopped = |step: &RemedyStep| {
            matches!(step, RemedyStep::StartConnected(_) | RemedyStep::BringBack(_))
        };
        let last = steps.iter().rfind(|step| !step.is_wait());
        if let ([plan], Some(step)) = (plans, last)
            && is_stopped(step)
            && !plan.outcome.restarted.contains(&step.subjects()[0])
        {
            remarks.push(self.how_to_forget(step.subjects()[0].index()));
        }
        remarks
    }

    fn how_to_forget(&self, process: usize) -> String {
        let name = self.picture.names(&[process]);
        let id = self.picture.nodes[process].entry.id.as_deref().unwrap_or("ID");
        match &self.picture.group {
            Some(group) => {
                let group = shell_quote(group);
                tr!(
                    "if {name} will never return, leave it out. Once the master works, run `SENTINEL \
                     RESET {group}` on one sentinel after the other, 30 s apart",
                    "如果 {name} 不会再回来，就跳过它。等主节点正常后，\
                     每隔 30 秒在一个哨兵上执行 `SENTINEL RESET {group}`"
                )
            }
            None => tr!(
                "if {name} will never return, leave it out, and run `CLUSTER FORGET {id}` on all \
                 other nodes",
                "如果 {name} 不会再回来，就跳过它，并在其他所有节点上执行 `CLUSTER FORGET {id}`"
            ),
        }
    }

    /// Returns how much of a rehearsal must also hold in the real deployment.
    fn promise(&self) -> Promise {
        let picture = &self.picture;
        let is_untidy = !picture.cuts.is_empty() || !picture.last_actions.is_empty();
        let is_unseen_owner = |node: &PicturedNode| node.tag.is_some() && !node.is_running();
        if is_untidy || self.rehearsed().is_none() {
            Promise::Nothing
        } else if picture.group.is_none() && picture.nodes.iter().any(is_unseen_owner) {
            Promise::WritesIfSlotsAreKept
        } else if !picture.nodes.iter().all(PicturedNode::is_running) {
            Promise::Writes
        } else {
            Promise::Health
        }
    }

    /// Returns the addresses of the nodes that do not run, or may not.
    pub fn failing(&self) -> Vec<&str> {
        let failing = self.picture.nodes.iter().filter(|node| !PicturedNode::is_running(node));
        failing.map(|node| node.entry.name.as_str()).collect()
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
            ask_again_ms: self.picture.ask_again.map(Dur::as_ms),
            cause: &self.facts[0],
            differences: self.differences(),
            evidence: self.picture.citation.as_ref().map(|(witness, line)| CitationJson {
                from: self.picture.nodes[*witness].entry.name.clone(),
                line: line.clone(),
            }),
            facts: &self.facts,
            gate: self.gate.map(|gate| gate.name()),
            processes: table::rows(&self.picture),
            promise: self.promise(),
            standing: self.verdict.standing().map(Standing::name),
            verdict: self.verdict(),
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

fn copy_first() -> String {
    tr!(
        "Before you change anything, copy the files and then the memory of the servers.",
        "做任何改动之前，请先备份各服务器的文件，再备份内存中的数据。"
    )
}

fn add_list(report: &mut Report, items: &[String], most: usize) {
    let most = if report.is_verbose() { items.len() } else { most };
    for item in items.iter().take(most) {
        report.item(item);
    }
    if items.len() > most {
        report.aside(tr!("{} more: -v", "另有 {} 项：-v", items.len() - most));
    }
}
