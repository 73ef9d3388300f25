//! The words above the lanes of a failover: its title, and the names and rules of its phases.

use super::parts::{columns, first_fitting};
use super::story::{Attempt, NOTICEABLE, Step, StepKind, Story};
use super::{PhaseColumn, WIDE};
use crate::player::failovers;
use crate::player::ink::Ink;
use crate::player::stage::{Cue, Phrase, Scene, format_clock};
use engine::base::{Dur, SimTime, localized, tr};
use engine::redis::rules::majority;
use engine::service::MIN_OUTAGE;
use engine::trace::phase::Phase;
use scenario::Pointer;

/// The columns for a duration, which must not depend on its growing number.
pub(crate) const DURATION_WIDTH: u16 = 6;

impl Scene<'_> {
    pub(super) fn failover_title(&self, story: &Story) -> Phrase {
        let clock = self.clock(story.attempt.began);
        let mut forms = self.outcome_forms(story);
        let shortest = forms.last().cloned();
        for form in &mut forms {
            *form = tr!("at {clock}: {form}", "始于 {clock}：{form}");
        }
        forms.extend(shortest);
        Phrase::of(forms, Ink::Text)
    }

    /// Formats a time of the run, such as `5 s` or `7.4 s`.
    pub(super) fn clock(&self, time: SimTime) -> String {
        format_clock(self.relative(time)).replace(".0", "")
    }

    fn outcome_forms(&self, story: &Story) -> Vec<String> {
        let Attempt { victim, began, promotion } = story.attempt;
        let old = self.name(victim);
        let Some(promotion) = promotion.filter(|it| it.at <= self.now()) else {
            if promotion.is_some_and(|it| it.milestones.is_planned()) {
                return vec![tr!("{old} is being replaced by command", "正按命令替换 {old}")];
            }
            let time = brief(self.now().since(began));
            return vec![
                tr!("{old} is not yet replaced, after {time}", "{old} 过了 {time} 尚未被接替"),
                tr!("{old} is not yet replaced", "{old} 尚未被接替"),
            ];
        };
        let new = self.name(promotion.winner);
        let short = if promotion.milestones.is_manual && promotion.milestones.asked.is_none() {
            tr!("{new} replaced {old} by TAKEOVER", "{new} 用 TAKEOVER 接替了 {old}")
        } else if promotion.milestones.is_manual {
            tr!("{new} replaced {old} by command", "{new} 按命令接替了 {old}")
        } else {
            tr!("{new} replaced {old}", "{new} 接替了 {old}")
        };
        let length = promotion.at.since(began);
        let timed = match length {
            Dur::ZERO => short.clone(),
            _ => tr!("{short} in {}", "{short}，用时 {}", length.rounded()),
        };
        let outage = match story.outage {
            None if !self.has_outage_between(began, promotion.at) => {
                tr!("no outage", "没有中断")
            }
            Some(outage)
                if outage.is_over && outage.length().0.abs_diff(length.0) >= MIN_OUTAGE.0 =>
            {
                tr!("outage {}", "中断 {}", outage.length().rounded())
            }
            Some(outage) if !outage.is_over && self.now() >= promotion.at + NOTICEABLE => {
                tr!("still down", "仍不可用")
            }
            _ => return vec![timed, short],
        };
        vec![tr!("{timed}; {outage}", "{timed}；{outage}"), timed, short]
    }

    /// Returns for how long the clients have been looking for the new master, while they are.
    pub(super) fn search_phrase(&self, story: &Story) -> Option<Phrase> {
        let step = story.first_write.filter(|step| !step.is_over_at(self.now()))?;
        let time = brief(step.length_at(self.now()).filter(|length| *length >= NOTICEABLE)?);
        let name = self.name(story.attempt.promotion?.winner);
        let text = tr!("no write to {name} for {time}", "{time} 内没有写入 {name}");
        Some(Phrase::new(text, Ink::Warn))
    }

    /// Returns the forms of a step's name, longest first, as of a time. A wide figure numbers them.
    pub(super) fn step_names(
        &self,
        step: Step,
        index: usize,
        time: SimTime,
        width: u16,
    ) -> Vec<String> {
        let word = |en, zh| localized(en, zh).get();
        let names = match step.kind {
            StepKind::Afterwards => return vec![word("afterwards", "之后").into()],
            StepKind::StillDown => vec![word("still down", "仍不可用")],
            // Until it is over, nobody knows that it will fail.
            StepKind::Phase(Phase::FailedAttempt) if !step.is_over_at(time) => {
                vec![word("election", "选举")]
            }
            StepKind::Phase(phase) => {
                let name = failovers::label(phase, !self.is_cluster()).get();
                match phase {
                    Phase::FailedAttempt => vec![name, word("failed", "选举失败")],
                    Phase::ElectionDelay => vec![name, word("delay", "等待")],
                    _ => vec![name],
                }
            }
        };
        let number = if width < WIDE { String::new() } else { format!("{} ", index + 1) };
        names.into_iter().map(|name| format!("{number}{name}")).collect()
    }

    /// Returns the headings of the steps, which come with their first columns.
    pub(super) fn phase_columns(
        &self,
        story: &Story,
        steps: &[(Step, u16)],
        width: u16,
        cue: &Cue,
    ) -> Vec<PhaseColumn> {
        let now = self.now();
        let in_bar = steps.iter().filter(|(step, _)| step.kind != StepKind::Afterwards);
        let lengths = Vec::from_iter(in_bar.filter_map(|(step, _)| step.length_at(now)));
        let true_edges = true_edges(&lengths, width);
        let mut phases = Vec::new();
        for (index, &(step, from)) in steps.iter().enumerate() {
            let to = steps.get(index + 1).map_or(width, |(_, next)| *next);
            let names = self.step_names(step, index, now, width);
            let room = (to - from).saturating_sub(2);
            let beside_duration = if width < WIDE { 0 } else { 1 + DURATION_WIDTH };
            let name = names.iter().find(|name| columns(name) + beside_duration <= room);
            let name = name.or(names.last()).filter(|name| columns(name) <= room + 1);
            let [true_from, true_to] =
                [index, index + 1].map(|i| true_edges.get(i).copied().unwrap_or(width));
            let number = (width >= WIDE).then(|| (index + 1).to_string());
            let labels = names.iter().cloned().chain(number).map(|label| format!(" {label}"));
            let length = step.length_at(now);
            let is_current = index < lengths.len() && !step.is_over_at(now);
            phases.push(PhaseColumn {
                from,
                to,
                name: name.cloned().unwrap_or_default(),
                took: first_fitting(length.map(|length| duration(length, width)), room + 1),
                took_ink: if is_current { Ink::Warn } else { Ink::Faint },
                rule: first_fitting(self.rule_of(step, story), room),
                true_from,
                true_to,
                true_label: first_fitting(labels, true_to - true_from),
                lit: matches!(step.kind, StepKind::Phase(it) if cue.has(&Pointer::Phase(it))),
            });
        }
        phases
    }

    /// Returns the forms of what ends a step, longest first.
    pub(super) fn rule_of(&self, step: Step, story: &Story) -> Vec<String> {
        let victim = self.name(story.attempt.victim);
        let all = story.voters.len() + usize::from(self.is_cluster());
        let most = majority(all);
        let watch = story.voters.iter().find_map(|&it| self.world.plan.nodes[it].sentinel.as_ref());
        let watched = watch.and_then(|conf| conf.masters.first());
        let limit = story.timeout.map(Dur::rounded);
        let setting =
            if self.is_cluster() { "cluster-node-timeout" } else { "down-after-milliseconds" };
        let StepKind::Phase(phase) = step.kind else { return Vec::new() };
        match (phase, watched) {
            (Phase::Silence, _) => Vec::from_iter(limit.iter().flat_map(|limit| {
                [
                    tr!("{setting}: {limit}", "{setting}：{limit}"),
                    tr!("timeout: {limit}", "超时：{limit}"),
                ]
            })),
            (Phase::Agreement, None) => vec![
                tr!(
                    "{most} of the {all} masters must suspect {victim}",
                    "{all} 个主节点中要有 {most} 个怀疑 {victim}"
                ),
                tr!("{most} masters must agree", "需 {most} 个主节点一致"),
            ],
            (Phase::Agreement, Some(_)) => {
                let quorum = self.quorum().unwrap_or(most);
                vec![
                    tr!(
                        "quorum: {quorum} sentinels must suspect {victim}",
                        "法定人数：要有 {quorum} 个哨兵怀疑 {victim}"
                    ),
                    tr!("quorum: {quorum}", "法定人数：{quorum}"),
                ]
            }
            (Phase::ElectionDelay, None) => vec![
                tr!("random, and longer by rank", "随机，排名越靠后越久"),
                tr!("random", "随机"),
            ],
            (Phase::Votes, _) => {
                let needed = most.max(self.quorum().unwrap_or(0));
                vec![
                    tr!(
                        "a majority must vote: {needed} of {all}",
                        "需要多数票：{all} 票中的 {needed} 票"
                    ),
                    tr!("majority: {needed} of {all}", "多数票：{needed}/{all}"),
                ]
            }
            (Phase::Promotion, _) => vec![
                tr!("the leader picks and promotes a replica", "领头哨兵挑选并提升从节点"),
                tr!("by the leader", "由领头哨兵执行"),
            ],
            _ => Vec::new(),
        }
    }
}

/// Divides a width in proportion to these lengths, with at least one column for each.
fn true_edges(lengths: &[Dur], width: u16) -> Vec<u16> {
    let whole = lengths.iter().map(|length| length.0).sum::<u64>().max(1);
    let mut edges: Vec<u16> = Vec::new();
    let mut passed = 0;
    for (index, length) in lengths.iter().enumerate() {
        let exact = ((passed * u64::from(width) + whole / 2) / whole) as u16;
        let earliest = edges.last().map_or(0, |last| last + 1);
        let latest = width.saturating_sub((lengths.len() - index) as u16);
        edges.push(exact.max(earliest).min(latest));
        passed += length.0;
    }
    edges
}

/// Formats a duration as `explain` does or, in a narrow figure, with fewer digits.
pub(super) fn duration(length: Dur, width: u16) -> String {
    if width < WIDE { brief(length) } else { length.rounded() }
}

/// Formats a duration in at most six columns, if it is below an hour.
fn brief(length: Dur) -> String {
    let tenths = |unit: u64| (length.0 * 10 + unit / 2) / unit;
    let decimal = |tenths: u64| format!("{}.{}", tenths / 10, tenths % 10);
    match length.0 {
        0 => "0 s".into(),
        1..9_950 => format!("{} ms", decimal(tenths(1000))),
        9_950..999_500 => format!("{} ms", (length.0 + 500) / 1000),
        999_500..99_950_000 => format!("{} s", decimal(tenths(1_000_000))),
        _ => format!("{} s", (length.0 + 500_000) / 1_000_000),
    }
}
