//! The words for a diagnosis and for advice.

use super::diagnosis::{Diagnosis, Problem, ProblemKind, Standing};
use super::directory::Directory;

use super::rehearsal::Outcome;
use super::remedy::Step;
use super::script::{self, sentence};
use super::{Advice, Answer, Plan, Warning};
use crate::base::{Dur, Lang, tr};
use crate::explain::gate::Gate;
use crate::report::{Report, Tone, counted};
use crate::trace::HostId;
use crate::world::World;

/// The number of problems that a report lists without `-v`.
const MAX_PROBLEMS: usize = 3;
/// The number of clauses in the summary of a plan, besides the one about a copy.
const MAX_CLAUSES: usize = 4;

impl Diagnosis {
    /// Describes the problems that do not follow from more severe ones.
    pub fn findings(&self, directory: &Directory, all: bool) -> Vec<String> {
        let most = if all { usize::MAX } else { MAX_PROBLEMS };
        root_causes(&self.problems).into_iter().take(most).map(|p| p.describe(directory)).collect()
    }

    /// Says where the failover is stuck, and cites the line that shows it.
    pub fn stall_text(&self, w: &World, directory: &Directory) -> Option<String> {
        let stall = self.stall(w)?;
        Some(stall.gate.cite(&directory.entry(stall.witness).name, &stall.line))
    }
}

/// Leaves out the problems that are to be expected with the others.
fn root_causes(problems: &[Problem]) -> Vec<&Problem> {
    let any = |test: fn(ProblemKind) -> bool| problems.iter().any(|problem| test(problem.kind));
    let is_lost = |node: &HostId| {
        problems.iter().any(|p| p.kind == ProblemKind::LostMaster && p.nodes.contains(node))
    };
    let follows = |problem: &Problem| match problem.kind {
        ProblemKind::OutOfSync | ProblemKind::Outdated | ProblemKind::Unwatched(None) => {
            any(|kind| {
                kind.needs_repair() || kind <= ProblemKind::NoMaster || kind == ProblemKind::Moved
            })
        }
        ProblemKind::Refusing(error) if error.starts_with("CLUSTERDOWN") => {
            any(|kind| kind == ProblemKind::LostMaster)
        }
        ProblemKind::Stopped => problem.nodes.iter().all(is_lost),
        _ => false,
    };
    problems.iter().filter(|problem| !follows(problem)).collect()
}

impl Advice {
    /// Says what happens if nobody does anything. `None` if clients can write, and that stays so.
    pub fn forecast(&self) -> Option<String> {
        let patience = self.time_tried.rounded();
        Some(match self.idle.writable_after {
            Some(Dur::ZERO) => return None,
            Some(time) => {
                let time = whole_seconds(time);
                tr!(
                    "Left alone, it accepts writes again within {time}.",
                    "即使不干预，它也会在 {time} 内恢复写入。"
                )
            }
            None if self.may_recover => tr!(
                "Whether it recovers by itself depends on what is not known.",
                "它能否自行恢复，取决于还不清楚的情况。"
            ),
            None if self.idle.standing == Standing::Split => tr!(
                "Left alone, two masters go on accepting writes (simulated for {patience}).",
                "如果不干预，两个主节点会一直接受写入（模拟了 {patience}）。"
            ),
            None => match self.idle.gate.map(Gate::failure) {
                Some(why) => tr!(
                    "Left alone, it does not recover: {why} (simulated for {patience}).",
                    "如果不干预，它不会恢复：{why}（模拟了 {patience}）。"
                ),
                None => tr!(
                    "Left alone, it does not recover (simulated for {patience}).",
                    "如果不干预，它不会恢复（模拟了 {patience}）。"
                ),
            },
        })
    }

    /// Adds the plans and the warnings. Without `with_scripts`, plans are only summarised.
    pub fn add_to(&self, report: &mut Report, directory: &Directory, with_scripts: bool) {
        for plan in self.plans() {
            report.blank();
            if matches!(self.answer, Answer::Depends(_)) && plan.finding.is_empty() {
                let finding = tr!("the replicas have the data", "从节点存有数据");
                Plan { finding, ..plan.clone() }.add_to(report, directory, with_scripts);
            } else {
                plan.add_to(report, directory, with_scripts);
            }
        }
        if matches!(self.answer, Answer::NoRemedy) {
            report.blank();
            report.paragraph(Tone::Strong, no_remedy());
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
                fallback.add_script(report, directory);
                report.blank();
            } else {
                report.aside(tr!("The commands for that: -v", "相应的命令：-v"));
            }
        }
        for warning in &self.warnings {
            if let Some(text) = warning.text(directory) {
                report.warning(text);
            }
        }
    }
}

pub(crate) fn no_remedy() -> String {
    tr!("None of the rehearsed remedies helps.", "演练过的办法都不起作用。")
}

impl Plan {
    fn add_to(&self, report: &mut Report, directory: &Directory, with_script: bool) {
        report.paragraph(Tone::Strong, self.headline(directory));
        if with_script {
            report.text(self.effect(directory));
            report.blank();
            self.add_script(report, directory);
        }
    }

    fn add_script(&self, report: &mut Report, directory: &Directory) {
        for line in script::lines(&self.remedy, directory) {
            report.command(line);
        }
    }

    /// Says what to do, and under which condition.
    pub fn headline(&self, directory: &Directory) -> String {
        let summary = self.summary(directory);
        let finding = &self.finding;
        if finding.is_empty() && self.remedy.steps.is_empty() {
            return tr!("Nothing needs to be done.", "什么都不用做。");
        }
        if finding.is_empty() {
            return space_latin_words(&tr!("Plan: {summary}.", "方案：{summary}。"));
        }
        space_latin_words(&tr!("If {finding}: {summary}.", "如果{finding}：{summary}。"))
    }

    fn summary(&self, directory: &Directory) -> String {
        let mut clauses = script::clauses(&self.remedy, directory);
        if clauses.is_empty() {
            return tr!("wait", "等待");
        }
        let most = MAX_CLAUSES + usize::from(script::needs_copy(&self.remedy, directory));
        if clauses.len() > most {
            clauses.truncate(most - 1);
            clauses.push(tr!("tidy up", "收尾"));
        }
        clauses.join(&tr!(", then ", "，然后"))
    }

    /// Says what the rehearsals have shown: the time to recover, and the cost.
    pub fn effect(&self, directory: &Directory) -> String {
        let mut sentences = vec![describe_recovery(&self.outcome)];
        let has_failed_repair = self.outcome.standing != Standing::Healthy
            && self.remedy.steps.iter().any(Step::is_repair);
        let needs_repair = self.outcome.problems.iter().any(|problem| problem.kind.needs_repair());
        if has_failed_repair || !needs_repair {
            let left = root_causes(&self.outcome.problems).first().map(|p| p.describe(directory));
            sentences
                .extend(left.map(|left| space_latin_words(&tr!("Still, {left}.", "但{left}。"))));
        }
        sentences.extend(describe_cost(&self.outcome, directory));
        if script::needs_copy(&self.remedy, directory) {
            sentences.push(tr!(
                "Real servers can lose data that a rehearsal keeps.",
                "演练中保住的数据，在真实服务器上仍可能丢失。"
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

fn describe_recovery(outcome: &Outcome) -> String {
    let is_outage = outcome.writable_after > Some(Dur::ZERO);
    match (outcome.writable_after.map(whole_seconds), outcome.healthy_after.map(whole_seconds)) {
        (None, _) => {
            tr!("In rehearsal, that does not end the outage.", "演练中，这样做不能恢复服务。")
        }
        (Some(writable), _) if !outcome.demoted.is_empty() => tr!(
            "In rehearsal, one master is left within {writable}.",
            "演练中，{writable} 内只剩一个主节点。"
        ),
        (Some(writable), Some(healthy)) if is_outage && writable != healthy => tr!(
            "In rehearsal, writes resume within {writable}, and all is healthy within {healthy}.",
            "演练中，{writable} 内恢复写入，{healthy} 内完全恢复。"
        ),
        (_, Some(healthy)) => {
            tr!("In rehearsal, all is healthy within {healthy}.", "演练中，{healthy} 内完全恢复。")
        }
        (Some(writable), None) if is_outage => {
            tr!("In rehearsal, writes resume within {writable}.", "演练中，{writable} 内恢复写入。")
        }
        (Some(_), None) => {
            tr!("In rehearsal, writes go on without a break.", "演练中，写入没有中断。")
        }
    }
}

/// Rounds a time up to whole seconds.
fn whole_seconds(time: Dur) -> String {
    format!("{} s", time.as_ms().div_ceil(1000).max(1))
}

fn describe_cost(outcome: &Outcome, directory: &Directory) -> Vec<String> {
    let losers: Vec<HostId> = outcome.discards.keys().copied().collect();
    let names = directory.names(&losers);
    let mut sentences = Vec::new();
    match outcome.lost {
        Some(0) if losers.is_empty() => sentences.push(tr!("No write is lost.", "不丢失写入。")),
        Some(0) => sentences.push(tr!(
            "No further write is lost, but old data that only {names} had is discarded.",
            "不会再丢失写入，但只有 {names} 才有的旧数据会被丢弃。"
        )),
        Some(lost) => {
            let writes = counted(lost, "acknowledged write", "次已确认的写入");
            sentences.push(tr!("It loses up to {writes}.", "最多丢失 {writes}。"));
        }
        None if !losers.is_empty() => sentences.push(tr!(
            "Writes that only {names} had may be lost.",
            "只有 {names} 才有的写入可能丢失。"
        )),
        None => {}
    }
    if !outcome.demoted.is_empty() {
        let names = directory.names(&Vec::from_iter(outcome.demoted.clone()));
        sentences.push(tr!(
            "Whatever {names} accepts until then is lost.",
            "在此之前 {names} 接受的写入都会丢失。"
        ));
    }
    if outcome.lost.is_none() && !outcome.restarted.is_empty() {
        let names = directory.names(&Vec::from_iter(outcome.restarted.clone()));
        sentences.push(tr!(
            "Any writes that are not in the files of {names} are lost.",
            "{names} 的文件里没有的写入会丢失。"
        ));
    }
    sentences
}

impl Warning {
    pub fn text(&self, directory: &Directory) -> Option<String> {
        let step = script::clause(&self.steps, directory)?;
        let harm = match self.lost {
            Some(lost) => {
                let writes = counted(lost, "write", "次写入");
                tr!("that loses {writes}", "那样会丢失 {writes}")
            }
            None => {
                let victims = directory.names(&self.victims);
                tr!("that destroys data on {victims}", "那样会毁掉 {victims} 上的数据")
            }
        };
        let supposition = &self.supposition;
        let reason = if supposition.is_empty() {
            sentence(&harm)
        } else {
            tr!("If {supposition}, {harm}.", "如果{supposition}，{harm}。")
        };
        Some(space_latin_words(&tr!("Do not {step} now. {reason}", "现在不要{step}。{reason}")))
    }
}
