//! The words for a diagnosis and for advice.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::clauses;
use super::copies::{Copies, Holding};
use super::diagnosis::{Diagnosis, Problem, ProblemKind};
use super::directory::{Contact, Directory};
use super::rehearsal::RehearsalOutcome;
use super::remedy::RemedyStep;
use super::script::listing;
use super::standing::Standing;
use super::{Advice, HarmfulRemedy, Recommendation, RepairPlan, Until};
use crate::explain::gate::Gate;
use engine::base::{Dur, Lang, tr};
use engine::trace::HostId;
use engine::world::World;
use support::{Report, Tone, counted, sentence};

/// The number of clauses in the summary of a plan, besides the one about a copy.
const MAX_CLAUSES: usize = 4;

impl Diagnosis {
    /// Returns the problems that do not follow from more severe ones.
    pub fn root_causes(&self) -> Vec<&Problem> {
        root_causes(&self.problems)
    }

    /// Describes the root causes.
    pub fn findings(&self, directory: &Directory) -> Vec<String> {
        self.root_causes().into_iter().map(|problem| problem.describe(directory)).collect()
    }

    /// Says where the failover is stuck, and cites the line that shows it.
    pub fn stall_text(&self, w: &World, directory: &Directory) -> Option<String> {
        let stall = self.stall(w)?;
        Some(stall.gate.cite(&directory.entry(stall.witness).name, &stall.line))
    }
}

/// Leaves out the problems that are to be expected with the others.
fn root_causes(problems: &[Problem]) -> Vec<&Problem> {
    problems.iter().filter(|problem| !follows_from(problem, problems)).collect()
}

fn follows_from(problem: &Problem, problems: &[Problem]) -> bool {
    let mut kinds = problems.iter().map(|other| other.kind);
    let is_lost = |node: &HostId| {
        problems.iter().any(|p| p.kind == ProblemKind::LostMaster && p.nodes.contains(node))
    };
    match problem.kind {
        ProblemKind::OutOfSync | ProblemKind::Outdated | ProblemKind::Unwatched(None) => {
            kinds.any(|kind| {
                kind.needs_repair() || kind <= ProblemKind::NoMaster || kind == ProblemKind::Moved
            })
        }
        ProblemKind::Refusing(error) if error.starts_with("CLUSTERDOWN") => {
            kinds.any(|kind| kind == ProblemKind::LostMaster)
        }
        ProblemKind::Stopped => problem.nodes.iter().all(is_lost),
        _ => false,
    }
}

impl Advice {
    /// Returns whether an outage ends if nobody does anything. `None` if there is no outage, or if
    /// the rehearsals disagree.
    pub fn recovers_by_itself(&self) -> Option<bool> {
        match self.idle.writable_after {
            Some(time) => (time > Dur::ZERO).then_some(true),
            None => (!self.idle.was_ever_writable).then_some(false),
        }
    }

    /// Says what happens if nobody does anything. `None` if clients can write, and that stays so.
    pub fn forecast(&self) -> Option<String> {
        self.forecast_with(self.idle.gate)
    }

    /// Like [`Advice::forecast`], for a report that has named the causes itself.
    pub fn bare_forecast(&self) -> Option<String> {
        self.forecast_with(None)
    }

    fn forecast_with(&self, gate: Option<Gate>) -> Option<String> {
        let patience = self.time_tried.rounded();
        Some(match self.idle.writable_after {
            Some(Dur::ZERO) => return None,
            Some(time) if !self.idle.demoted.is_empty() => {
                let time = Seconds::of(time);
                tr!(
                    "Without a repair, one master is left within {time}.",
                    "如果不修复，{time} 内会只剩一个主节点。"
                )
            }
            Some(time) => {
                let time = Seconds::of(time);
                tr!(
                    "Without a repair, it accepts writes again within {time}.",
                    "即使不干预，它也会在 {time} 内恢复写入。"
                )
            }
            None if self.idle.was_ever_writable => tr!(
                "Without a repair, it recovers in some simulations, and not in others.",
                "如果不干预，它在有的模拟中能恢复，在有的模拟中不能。"
            ),
            None if self.idle.standing == Standing::Split => tr!(
                "Without a repair, the masters go on accepting writes (simulated for another {patience}).",
                "如果不干预，这些主节点会一直接受写入（又模拟了 {patience}）。"
            ),
            None => match gate.map(Gate::failure) {
                Some(why) => tr!(
                    "Without a repair, it does not recover: {why} (simulated for another {patience}).",
                    "如果不干预，它不会恢复：{why}（又模拟了 {patience}）。"
                ),
                None => tr!(
                    "Without a repair, it does not recover (simulated for another {patience}).",
                    "如果不干预，它不会恢复（又模拟了 {patience}）。"
                ),
            },
        })
    }

    pub fn add_warnings(&self, report: &mut Report, directory: &Directory) {
        for warning in &self.warnings {
            if let Some(text) = warning.text(directory) {
                report.warning(text);
            }
        }
    }

    pub fn add_plans(&self, report: &mut Report, directory: &Directory) {
        for plan in self.plans() {
            report.blank();
            plan.add_to(report, directory);
        }
        if matches!(self.answer, Recommendation::NoRemedy) {
            report.blank();
            report.paragraph(Tone::Strong, no_remedy());
            if report.is_verbose() {
                self.add_rejections(report, directory);
            }
        }
        report.blank();
        if let Some(fallback) = &self.fallback {
            let summary = fallback.summary(directory);
            let effect = fallback.effect(directory);
            report.text(tr!(
                "If that cannot be done, {summary}. {effect}",
                "如果做不到，就{summary}。{effect}"
            ));
            if report.is_verbose() {
                listing::add_to(report, &fallback.remedy, directory);
                report.blank();
            } else {
                report.aside(tr!("The commands for that: -v", "相应的命令：-v"));
            }
        }
        if let Some(reason) = self.why_withheld(directory) {
            report.answer(Tone::Strong, reason);
            report.blank();
        }
    }

    fn add_rejections(&self, report: &mut Report, directory: &Directory) {
        if self.rejections.is_empty() {
            report.item(tr!(
                "No remedy that Slotscope knows applies, or each one got stuck.",
                "已知的办法要么不适用，要么都在中途卡住了。"
            ));
        }
        // Remedies that differ only in their pauses have the same words.
        let mut listed = BTreeSet::new();
        for rejection in &self.rejections {
            let (steps, flaw) = rejection.describe(directory);
            if listed.insert(steps.clone()) {
                report
                    .item(space_latin_words(&sentence(&tr!("{steps}: {flaw}", "{steps}：{flaw}"))));
            }
        }
    }

    /// Says what each plan does and whose writes it gives up, without its commands.
    pub fn ways_out(&self, directory: &Directory) -> Vec<String> {
        self.plans().iter().map(|plan| plan.way_out(directory)).collect()
    }

    /// Says what the copies of the first plan cost. `None` if it makes none of a known size.
    pub fn cost_of_copies(&self, directory: &Directory) -> Option<String> {
        Copies::of(&self.plans().first()?.remedy, directory).cost(directory)
    }
}

pub fn no_remedy() -> String {
    tr!(
        "Slotscope knows no safe repair for this state.",
        "Slotscope 没有能安全修复当前状态的办法。"
    )
}

impl RepairPlan {
    fn add_to(&self, report: &mut Report, directory: &Directory) {
        if listing::numbered_steps(&self.remedy, directory).is_empty() {
            report.paragraph(Tone::Strong, self.headline(directory));
        } else if let Some(finding) = &self.finding {
            let condition = tr!("If {finding}:", "如果{finding}：");
            report.paragraph(Tone::Strong, space_latin_words(&condition));
        } else {
            report.paragraph(Tone::Strong, tr!("Plan:", "方案："));
        }
        listing::add_to(report, &self.remedy, directory);
        report.text(self.effect(directory));
    }

    /// Says what to do, and under which condition.
    pub fn headline(&self, directory: &Directory) -> String {
        let summary = self.summary(directory);
        if let Some(finding) = &self.finding {
            space_latin_words(&tr!("If {finding}: {summary}.", "如果{finding}：{summary}。"))
        } else {
            space_latin_words(&tr!("Plan: {summary}.", "方案：{summary}。"))
        }
    }

    fn way_out(&self, directory: &Directory) -> String {
        if listing::numbered_steps(&self.remedy, directory).is_empty() {
            return self.headline(directory);
        }
        let copies = Copies::of(&self.remedy, directory).clause(directory);
        let summary =
            self.summary_after(copies.map(|_| tr!("copy the data", "备份数据")), directory);
        let losers = directory.names(&Vec::from_iter(self.outcome.discards.keys().copied()));
        let text = if let Some(finding) = &self.finding {
            tr!("If {finding}: {summary}.", "如果{finding}：{summary}。")
        } else if losers.is_empty() {
            tr!("Way out: {summary}.", "出路：{summary}。")
        } else {
            tr!(
                "Way out: {summary}. That gives up any writes that are only on {losers}.",
                "出路：{summary}。只存在于 {losers} 上的写入会被放弃。"
            )
        };
        let sentences = Vec::from_iter([text].into_iter().chain(self.urgency()));
        space_latin_words(&sentences.join(&tr!(" ", "")))
    }

    /// Says that the plan has to be followed soon, if that is so.
    pub(super) fn urgency(&self) -> Option<String> {
        self.outcome.is_urgent.then(|| {
            tr!(
                "Act now: a sentinel that has just started promotes no replica whose link has been \
                 down for 10 times down-after-milliseconds.",
                "请尽快操作：从节点断开超过 down-after-milliseconds 的 10 倍之后，\
                 刚启动的哨兵就不会提升它了。"
            )
        })
    }

    fn summary(&self, directory: &Directory) -> String {
        self.summary_after(Copies::of(&self.remedy, directory).clause(directory), directory)
    }

    fn summary_after(&self, copies: Option<String>, directory: &Directory) -> String {
        let mut steps = clauses::step_clauses(&self.remedy, directory);
        if steps.len() > MAX_CLAUSES {
            steps.truncate(MAX_CLAUSES - 1);
            steps.push(tr!("tidy up", "收尾"));
        }
        let clauses = Vec::from_iter(copies.into_iter().chain(steps));
        if clauses.is_empty() {
            return tr!("wait", "等待");
        }
        clauses.join(&tr!(", then ", "，然后"))
    }

    /// Returns the worst problem that is left, unless it waits for a repair that the plan omits.
    fn remaining_problem(&self) -> Option<&Problem> {
        let has_failed_repair = self.outcome.standing != Standing::Healthy
            && self.remedy.steps.iter().any(RemedyStep::is_repair);
        let needs_repair = self.outcome.problems.iter().any(|problem| problem.kind.needs_repair());
        if needs_repair && !has_failed_repair {
            return None;
        }
        root_causes(&self.outcome.problems).first().copied()
    }

    /// Says what the rehearsals have shown: the time to recover, and the cost.
    pub fn effect(&self, directory: &Directory) -> String {
        let mut sentences = vec![describe_recovery(&self.outcome, directory)];
        if let Some(problem) = self.remaining_problem() {
            let left = problem.describe(directory);
            sentences.push(space_latin_words(&tr!("Still, {left}.", "但{left}。")));
        }
        sentences.extend(self.urgency());
        sentences.extend(describe_cost(&self.outcome, directory));
        let abandoned = self.abandoned(directory);
        if !abandoned.is_empty() {
            let names = directory.names(&abandoned);
            sentences.push(tr!(
                "The memory of {names} cannot be copied.",
                "{names} 内存中的数据无法备份。"
            ));
        }
        sentences.join(&tr!(" ", ""))
    }
}

/// Puts a space before each Latin word or number that follows a Chinese character, as happens where
/// a clause that begins with a name is inserted into a sentence.
fn space_latin_words(text: &str) -> String {
    let mut spaced = String::new();
    for letter in text.chars() {
        let follows_chinese =
            spaced.ends_with(|last: char| last.is_alphabetic() && !last.is_ascii());
        if follows_chinese && letter.is_ascii_alphanumeric() && Lang::current() == Lang::Zh {
            spaced.push(' ');
        }
        spaced.push(letter);
    }
    spaced
}

/// Says how a deployment has recovered in the rehearsals of a plan.
fn describe_recovery(outcome: &RehearsalOutcome, directory: &Directory) -> String {
    let Some(writable_after) = outcome.writable_after else {
        return tr!(
            "In a simulation, that does not end the outage.",
            "演练中，这样做不能恢复服务。"
        );
    };
    let writable = Seconds::of(writable_after);
    if !outcome.demoted.is_empty() {
        return tr!(
            "In a simulation, one master is left within {writable}.",
            "演练中，{writable} 内只剩一个主节点。"
        );
    }
    // No reply shows the settings and the files with which a silent server would come back.
    let shows_health = !directory.entries.iter().any(Contact::is_silent_server);
    let healthy_after = if shows_health { outcome.healthy_after } else { None };
    let is_outage = writable_after > Dur::ZERO;
    match healthy_after.map(Seconds::of) {
        Some(healthy) if is_outage && writable != healthy => tr!(
            "In a simulation, writes resume within {writable}, and all is healthy within \
             {healthy}.",
            "演练中，{writable} 内恢复写入，{healthy} 内完全恢复。"
        ),
        Some(healthy) => tr!(
            "In a simulation, all is healthy within {healthy}.",
            "演练中，{healthy} 内完全恢复。"
        ),
        None if is_outage => tr!(
            "In a simulation, writes resume within {writable}.",
            "演练中，{writable} 内恢复写入。"
        ),
        None => tr!("In a simulation, writes go on without a break.", "演练中，写入没有中断。"),
    }
}

/// A time that is rounded up to whole seconds, and is at least one.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Seconds(u64);

impl Seconds {
    fn of(time: Dur) -> Seconds {
        Seconds(time.as_ms().div_ceil(1000).max(1))
    }
}

impl fmt::Display for Seconds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} s", self.0)
    }
}

fn describe_loss(outcome: &RehearsalOutcome, directory: &Directory) -> Option<String> {
    let losers: Vec<HostId> = outcome.discards.keys().copied().collect();
    let names = directory.names(&losers);
    let no_loss = if outcome.still_lost > 0 {
        tr!("No further write is lost", "不会再丢失写入")
    } else if !outcome.demoted.is_empty() {
        tr!("No earlier write is lost", "已有的写入不会丢失")
    } else if !losers.is_empty() {
        tr!("No acknowledged write is lost", "已确认的写入不会丢失")
    } else {
        tr!("No write is lost", "不丢失写入")
    };
    Some(match outcome.lost {
        Some(0) if losers.is_empty() => tr!("{no_loss}.", "{no_loss}。"),
        Some(0) => tr!(
            "{no_loss}, but old data that only {names} had is discarded.",
            "{no_loss}，但只有 {names} 才有的旧数据会被丢弃。"
        ),
        Some(lost) if outcome.still_lost > 0 => {
            let writes = counted(lost, "more write", "次写入");
            tr!("This plan loses up to {writes}.", "此方案最多再丢失 {writes}。")
        }
        Some(lost) => {
            let writes = counted(lost, "acknowledged write", "次已确认的写入");
            tr!("This plan loses up to {writes}.", "此方案最多丢失 {writes}。")
        }
        None if losers.is_empty() => return None,
        None => tr!(
            "The deployment gives up any writes that are only on {names}.",
            "只存在于 {names} 上的写入会被放弃。"
        ),
    })
}

fn describe_cost(outcome: &RehearsalOutcome, directory: &Directory) -> Vec<String> {
    let mut sentences = Vec::from_iter(describe_loss(outcome, directory));
    if !outcome.demoted.is_empty() {
        let names = directory.names(&Vec::from_iter(outcome.demoted.clone()));
        sentences.push(tr!(
            "Whatever is written to {names} until then is lost.",
            "在此之前 {names} 接受的写入都会丢失。"
        ));
    }
    if outcome.lost.is_none() && !outcome.restarted.is_empty() {
        let names = directory.names(&Vec::from_iter(outcome.restarted.clone()));
        sentences.push(tr!(
            "Only what {names} can load is kept, so check `dir` and `appendonly` in redis.conf first.",
            "只有 {names} 启动时加载的数据会保留，请先检查 redis.conf 里的 `dir` 和 `appendonly`。"
        ));
    }
    sentences
}

impl HarmfulRemedy {
    pub fn is_about_a_start(&self) -> bool {
        matches!(self.steps.first(), Some(RemedyStep::Start(_)))
    }

    fn describe_harm(&self, directory: &Directory) -> String {
        if let Some(lost) = self.lost {
            let writes = counted(lost, "write", "次写入");
            return tr!("that loses {writes}", "那样会丢失 {writes}");
        }
        let victims = directory.names(&self.victims);
        let holdings = self.victims.iter().filter_map(|&v| directory.entry(v).holding.as_ref());
        // The servers of a shard have copies of the same keys.
        let mut by_shard = BTreeMap::new();
        for Holding { shard, keys, .. } in holdings {
            let most: &mut Option<u64> = by_shard.entry(shard).or_default();
            *most = (*most).max(*keys);
        }
        match by_shard.into_values().flatten().reduce(u64::saturating_add) {
            Some(keys) => {
                let keys = counted(keys, "key", "个键");
                tr!("that destroys up to {keys} on {victims}", "那样会毁掉 {victims} 上多达 {keys}")
            }
            None => tr!("that destroys data on {victims}", "那样会毁掉 {victims} 上的数据"),
        }
    }

    pub fn text(&self, directory: &Directory) -> Option<String> {
        let step = clauses::clause(&self.steps, directory)?;
        let harm = self.describe_harm(directory);
        let reason = match &self.supposition {
            Some(supposition) => tr!("If {supposition}, {harm}.", "如果{supposition}，{harm}。"),
            None => sentence(&harm),
        };
        let ban = match self.until {
            Until::TheirTurn => {
                tr!("Do not {step} before the plan says so.", "方案没走到那一步之前，不要{step}。")
            }
            Until::PlanIsImpossible => tr!(
                "Do not {step} unless the plan is impossible.",
                "除非方案无法执行，否则不要{step}。"
            ),
            Until::CaseIsKnown => tr!(
                "Do not {step} before you know which case applies.",
                "弄清是哪种情况之前，不要{step}。"
            ),
            Until::DataIsChosen => tr!(
                "Do not {step} before you have decided whose data to keep.",
                "决定保留谁的数据之前，不要{step}。"
            ),
            Until::OutageIsOver => {
                tr!("Do not {step} while this lasts.", "故障消除之前，不要{step}。")
            }
        };
        Some(space_latin_words(&tr!("{ban} {reason}", "{ban}{reason}")))
    }
}
