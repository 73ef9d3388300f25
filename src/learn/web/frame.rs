//! Everything that the page shows of one moment: the stage, and the text and buttons beside it.

use serde::Serialize;
use serde_json::Value;

use super::{Session, buttons::node_buttons};
use crate::player::adviser::SheetEntry;
use crate::player::path::Card;
use crate::player::run_bar::RunBar;
use crate::player::speed::Speed;
use crate::player::stage::{
    Cue, FigureRoom, Guide, ListFigure, Pace, Scene, Situation, Span, StageFrame,
};
use engine::base::{Dur, SimTime};
use scenario::{MainFigure, Pointer};

/// The events that a frame spends on finding out which shards are protected.
const EVENTS_PER_FRAME: u64 = 2000;

/// How the reader looks at a moment.
#[derive(Default)]
pub(super) struct ViewOptions {
    pub selected: Option<usize>,
    /// The node or the client whose beliefs the stage shows.
    pub observer: Option<usize>,
    /// The speed that the reader has chosen instead of the automatic one.
    pub speed: Option<Speed>,
    pub room: FigureRoom,
    /// See [`Cue::failover`].
    pub failover: Option<usize>,
    /// See [`Cue::stopped_for`].
    pub stopped_for: Dur,
    /// `None` leaves the choice to the lesson.
    pub figure: Option<MainFigure>,
    /// See [`Cue::row`].
    pub row: Option<usize>,
    pub search: String,
    /// Whether to do without the reruns that mark protected masters.
    pub skips_protection: bool,
}

impl ViewOptions {
    /// Combines them with what the card of a lesson asks of the stage.
    fn cue(&self, card: Option<&Card>) -> Cue {
        let lesson = card.map(|card| card.cue.clone()).unwrap_or_default();
        Cue {
            eyes: self.observer,
            is_lesson: card.is_some(),
            selected: self.selected.unwrap_or(lesson.selected),
            room: self.room,
            failover: self.failover,
            stopped_for: self.stopped_for,
            figure: self.figure.unwrap_or(lesson.figure),
            row: self.row,
            search: self.search.clone(),
            ..lesson
        }
    }
}

/// One moment, as `page/types.d.ts` declares it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PageFrame {
    t: i64,
    pub stage: PageStage,
    points: Vec<String>,
    pub pace: Option<PagePace>,
    card: Option<Card>,
    guide: Vec<Span>,
    is_question: bool,
    situation: &'static str,
    lesson: Option<&'static str>,
    has_trouble: bool,
    advice: Option<Vec<SheetEntry>>,
    coach: Value,
    actions: Vec<Value>,
    is_unfinished: bool,
    prompt_node: usize,
}

/// A [`Pace`], with its times as the page counts them.
#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PagePace {
    pub speed: Speed,
    pub until: i64,
}

#[derive(Serialize)]
pub(super) struct PageStage {
    #[serde(flatten)]
    pub parts: StageFrame,
    pub bar: RunBar,
}

impl Session {
    pub(super) fn frame(&mut self, t: SimTime, options: &ViewOptions) -> PageFrame {
        self.branch_mut().prepare(t);
        self.follow_advice();
        let coach = self.coach_frame();
        let card = self.card(t);
        // In a lesson, the marks would give away the answers to its questions.
        let wants_marks = card.is_none() && !options.skips_protection;
        let is_unfinished = wants_marks && self.branch_mut().judge_protection(EVENTS_PER_FRAME);
        let cue = options.cue(card.as_ref());
        let branch = self.branch();
        let (scene, pace) = self.paced_scene(options.speed, &cue);
        let actions = match options.selected {
            Some(node) if !cue.is_blind => node_buttons(branch.current_timeline().world(), node),
            _ => Vec::new(),
        };
        let (guide, situation) = match card {
            Some(_) => (Vec::new(), ""),
            None => (self.guide(&scene, cue.eyes), situation_name(&scene)),
        };
        let mut stage = scene.stage(&cue);
        self.coach.hide_unneeded_zones(&mut stage);
        self.connection.hide_cleared(branch.watched_run(), &mut stage);
        let has_trouble = card.is_none() && scene.has_trouble();
        let is_question = card.is_none() && branch.moment().question(&self.outline).is_some();
        PageFrame {
            t: branch.relative(t),
            stage: PageStage { parts: stage, bar: self.run_bar(&cue) },
            points: cue.pointers.iter().map(Pointer::to_string).collect(),
            pace: pace
                .map(|Pace { speed, until, .. }| PagePace { speed, until: branch.relative(until) }),
            card,
            guide,
            is_question,
            situation,
            lesson: scene.lesson(),
            has_trouble,
            advice: self.consultation.as_ref().map(|advice| advice.sheet()),
            coach,
            actions,
            is_unfinished,
            prompt_node: self.prompt_node(cue.selected),
        }
    }

    /// Returns the list of a figure, for the moment that the branch has been prepared for.
    pub(super) fn list(&self, figure: MainFigure) -> Option<ListFigure> {
        Scene::new(self.branch().moment()).list_figure(&Cue { figure, ..Cue::default() })
    }

    /// Returns the scene, and the pace that it asks for.
    fn paced_scene(&self, chosen: Option<Speed>, cue: &Cue) -> (Scene<'_>, Option<Pace>) {
        let mut scene = Scene::new(self.branch().moment());
        let pace = if cue.is_blind { None } else { scene.pace(!cue.is_lesson) };
        scene.play_at(chosen.or(pace.map(|pace| pace.speed)).unwrap_or(Speed::REAL_TIME));
        (scene, pace)
    }

    /// Like [`Session::frame`], with all the time that it needs.
    pub(super) fn finished_frame(&mut self, t: SimTime, options: &ViewOptions) -> PageFrame {
        let frame = self.frame(t, options);
        if !frame.is_unfinished {
            return frame;
        }
        while self.branch_mut().judge_protection(u64::MAX) {}
        self.frame(t, options)
    }

    /// In the exam, the bar has only the time.
    fn run_bar(&self, cue: &Cue) -> RunBar {
        let mut bar = self.branch().moment().run_bar(&self.outline, self.end_time());
        if cue.is_blind {
            bar.marks.clear();
            bar.stretches.clear();
        }
        bar
    }

    fn guide(&self, scene: &Scene<'_>, eyes: Option<usize>) -> Vec<Span> {
        let guide = self.branch().moment().caption(scene, &self.outline, eyes);
        match self.coach.replay_caption() {
            Some(replay) => {
                [replay].into_iter().chain(guide.sentences).take(Guide::SENTENCES).collect()
            }
            None => guide.sentences,
        }
    }
}

/// Names the situations in which the page offers something. The page expects an empty name for
/// all others.
fn situation_name(scene: &Scene<'_>) -> &'static str {
    match scene.situation() {
        _ if scene.is_stuck() => "stuck",
        Situation::Healthy | Situation::Restored => "calm",
        _ => "",
    }
}
