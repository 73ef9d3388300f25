//! What would have helped in the user's run, and replays of its faults with one of those changes.

mod reruns;

use self::reruns::{Conclusion, SlicedSearch};
use super::challenges::Evidence;
use super::menu::{Menu, MenuPick, MenuRow};
use super::{REVIEW, WatchedRun, line_to_own_run, row_index};
use crate::player::{MAX_RERUN_NODES, ink::Ink, outline::Outline, saving, stage::Span};
use analysis::{Help, Hindsight, amount_text, drawback_sentences, gain_text};
use engine::base::{Dur, Error, error, tr};
use engine::check::recovery::RunLength;
use engine::rerun::{self, Harm, HarmKind};
use engine::service::Availability;
use engine::world::{World, plan::Plan, time_travel::Timeline};
use scenario::{Directives, Scenario, Source};
use support::counted;

/// The most changes that are listed.
const MAX_HELPS: usize = 4;
/// A replay ends this long after the unchanged run, if it has recovered by then.
const LEAD_OUT: Dur = Dur::secs(5);

pub(super) fn is_small(plan: &Plan) -> bool {
    plan.nodes.len() <= MAX_RERUN_NODES
}

/// The user's faults as the steps of a scenario with one change.
pub(crate) struct ChangedRun {
    pub scenario: Scenario,
    pub outline: Outline,
    /// The settings in which it differs.
    pub change: String,
}

pub(super) struct Review {
    /// The scenario, with the user's actions as steps.
    source: Source,
    /// The time after which the run is left alone.
    end: Dur,
    state: ReviewState,
    chosen: usize,
    /// The index of the change that is being replayed.
    replayed: Option<usize>,
    last_replayed: Option<usize>,
}

enum ReviewState {
    Searching(Box<SlicedSearch>),
    Concluded(Conclusion),
}

impl Review {
    /// Prepares the review of a run up to its present moment.
    pub fn new(source: &Source, run: WatchedRun<'_>) -> Result<Review, Error> {
        let world = run.timeline.world();
        if !is_small(&world.plan) {
            return Err(error!(
                "The player reviews at most {MAX_RERUN_NODES} nodes. Save this run, and pass the \
                 file to `slotscope explain`.",
                "播放器最多能复盘 {MAX_RERUN_NODES} 个节点。请保存这次运行，再用 `slotscope explain` \
                 分析。"
            ));
        }
        let evidence = Evidence::of(run);
        if !evidence.has_damage() {
            return Err(error!(
                "There is nothing to review: no outage and no lost write so far.",
                "还没有可以复盘的：到目前为止没有中断，也没有丢失写入。"
            ));
        }
        let end = last_trouble(world, &evidence.availability);
        let source = with_past_actions(source, run.timeline, end)?;
        let search = SlicedSearch::new(Scenario::read(&source, Directives::Known)?, end);
        let state = ReviewState::Searching(Box::new(search));
        Ok(Review { source, end, state, chosen: 0, replayed: None, last_replayed: None })
    }

    pub fn has_same_question(&self, other: &Review) -> bool {
        self.source.text == other.source.text && self.end == other.end
    }

    pub fn is_working(&self) -> bool {
        matches!(self.state, ReviewState::Searching(_))
    }

    pub fn work(&mut self, events: u64) {
        if let ReviewState::Searching(search) = &mut self.state
            && let Some(conclusion) = search.work(events)
        {
            self.state = ReviewState::Concluded(conclusion);
        }
    }

    /// Returns what the search has found, and the length of the unchanged run.
    fn found(&self) -> Option<(&Hindsight, Dur)> {
        let ReviewState::Concluded(conclusion) = &self.state else { return None };
        let Conclusion::Found { hindsight, length } = conclusion else { return None };
        Some((hindsight, *length))
    }

    fn helps(&self) -> &[Help] {
        let Some((Hindsight { helps, .. }, _)) = self.found() else { return &[] };
        &helps[..helps.len().min(MAX_HELPS)]
    }

    /// During a replay, a last row leads back to the user's own run.
    pub fn choose(&mut self, row: usize) {
        let rows = self.helps().len() + usize::from(self.is_replaying());
        self.chosen = row.min(rows.saturating_sub(1));
    }

    pub fn is_replaying(&self) -> bool {
        self.replayed.is_some()
    }

    pub fn begin_replay(&mut self, number: &str) -> Result<ChangedRun, Error> {
        let (Some((_, length)), [_, ..]) = (self.found(), self.helps()) else {
            return Err(error!(
                "There is no change to replay. `review` looks for some.",
                "没有可以重放的改动。请先用 `review` 查找。"
            ));
        };
        let index = row_index(number, self.helps().len())?;
        let change = &self.helps()[index].change;
        let mut source = self.source.varied(&change.settings, Directives::Known)?;
        source.shown.clone_from(&self.source.name);
        let scenario = Scenario::read(&source, Directives::Known)?;
        let mut outline = Outline::of(&scenario);
        outline.end = length + LEAD_OUT;
        outline.length = RunLength::UntilRecovered;
        let change = change.to_string();
        self.replayed = Some(index);
        self.chosen = index;
        Ok(ChangedRun { scenario, outline, change })
    }

    pub fn end_replay(&mut self) {
        if let Some(index) = self.replayed.take() {
            self.chosen = index;
            self.last_replayed = Some(index);
        }
    }

    pub fn resume_replay(&mut self) {
        self.replayed = self.replayed.or(self.last_replayed);
    }

    pub fn replay_caption(&self) -> Option<Span> {
        let (hindsight, _) = self.found()?;
        let help = &self.helps()[self.replayed?];
        let change = &help.change;
        let gain = gain_text(hindsight, help);
        let text = tr!("Replay with `{change}`. {gain}.", "改用 `{change}` 重放：{gain}。");
        Some(Span::new(text, Ink::Accent))
    }

    pub fn menu(&self) -> Menu {
        let title = tr!("What would have helped?", "怎样才能减少损失？");
        let mut menu = Menu { title, chosen: self.chosen, ..Menu::default() };
        menu.intro = match &self.state {
            ReviewState::Searching(search) => {
                menu.progress = Some(search.progress);
                let runs = counted(search.runs_done, "run", "次");
                tr!(
                    "Repeating the same faults with one change at a time: {runs} so far.",
                    "正在用同样的故障逐项试验各种改动，已运行 {runs}。"
                )
            }
            ReviewState::Concluded(conclusion) => match conclusion {
                Conclusion::Found { hindsight, .. } => {
                    self.add_rows(&mut menu, hindsight);
                    verdict(hindsight)
                }
                Conclusion::NoHarm => tr!(
                    "Left alone, this run recovers at once and loses nothing.",
                    "不再干预的话，这次运行很快就会恢复，也不丢数据。"
                ),
                Conclusion::TooLong => too_long_text(),
            },
        };
        menu
    }

    fn add_rows(&self, menu: &mut Menu, hindsight: &Hindsight) {
        for (index, help) in self.helps().iter().enumerate() {
            let is_ticked = self.replayed == Some(index);
            let summary = gain_text(hindsight, help);
            menu.rows.push(MenuRow { text: help.change.to_string(), summary, is_ticked });
        }
        if self.is_replaying() {
            let text = tr!("Your own run", "你自己的运行");
            menu.rows.push(MenuRow { text, summary: String::new(), is_ticked: false });
        }
        if let Some(help) = self.helps().get(self.chosen) {
            let worst = drawback_sentences(hindsight, help).swap_remove(0);
            menu.details = vec![Span::new(worst, Ink::Text)];
            let label = tr!("Replay with this change", "用这项改动重放");
            menu.pick = Some(MenuPick { label, line: format!("{REVIEW} {}", self.chosen + 1) });
        } else if self.is_replaying() {
            let label = tr!("Go back to it", "回到那里");
            menu.pick = Some(MenuPick { label, line: line_to_own_run() });
        }
    }
}

/// Returns the time of the last step, or the beginning of the last outage if that is later.
fn last_trouble(world: &World, availability: &Availability) -> Dur {
    let formed = world.formed_at.unwrap_or_default();
    let last_step = world.plan.steps.iter().map(|step| step.at).max();
    // An outage can begin long after its cause, as it does with a full disk.
    let last_outage = availability.outages.last().map(|outage| outage.span.from.since(formed));
    last_step.max(last_outage).unwrap_or_default()
}

/// Returns the scenario with the user's actions so far as steps.
fn with_past_actions(source: &Source, timeline: &Timeline, end: Dur) -> Result<Source, Error> {
    let mut run = saving::played_run(source, timeline, end);
    let now = timeline.now().since(timeline.formed_at().unwrap_or_default());
    run.actions.retain(|(at, _)| *at <= now);
    run.scenario()
}

/// Says what the unchanged run costs, and whether anything helps.
fn verdict(hindsight: &Hindsight) -> String {
    let Hindsight { original, helps, untried, .. } = hindsight;
    let harm = &original.harm;
    if hindsight.tried() == 0 {
        return too_long_text();
    }
    let mut sentences = vec![harm_text(harm)];
    let stuck = harm.amount(HarmKind::StuckClient);
    if stuck.is_notable {
        let time = amount_text(HarmKind::StuckClient, stuck);
        sentences.push(tr!("A client is stuck for {time}.", "有客户端 {time} 无法写入。"));
    }
    if !untried.is_empty() {
        let changes = counted(untried.len(), "change", "项改动");
        let text = tr!("It is too long to try {changes}.", "运行太长，有 {changes}没有试。");
        sentences.push(text);
    }
    sentences.push(if helps.is_empty() {
        let changes = counted(hindsight.tried(), "change", "项改动");
        tr!("Of {changes} tried, none clearly helped.", "试了 {changes}，没有一项明显有用。")
    } else {
        tr!("With the same faults, this would have helped:", "同样的故障下，这些改动有用：")
    });
    sentences.join(&tr!(" ", ""))
}

fn harm_text(harm: &Harm) -> String {
    let outage = amount_text(HarmKind::Downtime, harm.amount(HarmKind::Downtime));
    let lost = match harm.evidence(HarmKind::LostWrites) {
        rerun::Evidence::Seen(amount) => amount_text(HarmKind::LostWrites, amount),
        rerun::Evidence::Absent => "0".into(),
        rerun::Evidence::NotMeasured(_) => tr!("not measured", "未测量"),
    };
    if harm.amount(HarmKind::NoRecovery).is_notable {
        tr!(
            "Left alone, your run does not recover. Lost writes: {lost}.",
            "不再干预的话，你的运行无法恢复。丢失的写入：{lost}。"
        )
    } else {
        tr!(
            "Left alone, your run has an outage of {outage}. Lost writes: {lost}.",
            "不再干预的话，你的运行不可用 {outage}。丢失的写入：{lost}。"
        )
    }
}

fn too_long_text() -> String {
    tr!(
        "This run is too long to repeat here. Save it, and pass the file to `slotscope explain` \
         with a large --budget.",
        "这次运行太长，无法在这里重跑。请保存它，再用 `slotscope explain` 加上较大的 --budget 分析。"
    )
}
