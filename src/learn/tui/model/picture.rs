//! The model's side of the stage: what it shows, and at what speed.

use ratatui::layout::Position;

use super::{Model, REAL_TIME, time::SeekGoal};
use crate::player::path;
use crate::player::speed::Speed;
use crate::player::stage::{self, Cue, FigureRoom, Pace, Scene, StageFrame};
use engine::base::{Dur, SimTime};
use engine::world::plan::Action;
use scenario::MainFigure;

/// The speed while nothing happens.
const IDLE_SPEED: Speed = Speed::times(5);
/// The run is not idle this long before a step, and this long after an important event.
const BUSY_BEFORE_STEP: Dur = Dur::ms(1500);
const BUSY_AFTER_LANDMARK: Dur = Dur::secs(3);

/// The state of the stage.
pub(super) struct StagePicture {
    /// See [`Scene::lesson`].
    lesson: Option<&'static str>,
    /// See [`Scene::is_stuck`].
    is_stuck: bool,
    /// The playback speed that suits the situation.
    speed: Speed,
    /// Where that speed comes from during a failover.
    pace: Option<Pace>,
    /// See [`Scene::foresight`].
    foresight: Option<SimTime>,
    /// The failover that the user has chosen, and how many there were to choose from.
    choice: Option<(usize, usize)>,
}

impl Default for StagePicture {
    fn default() -> StagePicture {
        StagePicture {
            lesson: None,
            is_stuck: false,
            speed: Speed::REAL_TIME,
            pace: None,
            foresight: None,
            choice: None,
        }
    }
}

impl Model {
    /// Leaves rows at the bottom to a lesson's card, which takes over showing the keys.
    pub(crate) fn reserve_card_rows(&mut self, rows: u16) {
        self.card_rows = rows;
    }

    /// Opens the packet at a position in the list of packets. Returns whether there is one.
    pub(crate) fn pick_packet_at(&mut self, at: Position) -> bool {
        let Some(row) = crate::tui::stage::packet_at(self, at) else { return false };
        self.show_figure(MainFigure::Packets);
        self.select_row(row);
        true
    }

    pub(crate) fn scene(&self) -> Scene<'_> {
        let mut scene = Scene::new(self.run_moment());
        if self.playing {
            scene.play_at(self.current_speed());
        }
        scene
    }

    /// Returns what the lesson and the user ask of the stage.
    pub(crate) fn stage_cue(&self, room: FigureRoom) -> Cue {
        Cue {
            eyes: self.eyes(),
            is_lesson: self.lesson.is_some(),
            selected: self.node,
            has_history: self.cue.has_history || self.scroll() > 0,
            figure: self.figure(),
            row: self.selection.row,
            search: self.selection.search.clone(),
            failover: self.picture.choice.map(|(index, _)| index),
            room,
            ..self.cue.clone()
        }
    }

    /// Shows the failover before the one on the stage, or else the last.
    pub(crate) fn choose_other_failover(&mut self) {
        let figure = self.scene().time_figure(&self.stage_cue(FigureRoom::default()));
        let count = self.scene().failover_count();
        let shown = figure.and_then(|figure| figure.choice).map_or(0, |(index, _)| index);
        self.picture.choice = (count > 0).then(|| ((shown + count - 1) % count, count));
    }

    /// Returns the stage, with the output of the console's own commands in its transcript.
    pub(crate) fn stage(&self, scene: &Scene<'_>, room: FigureRoom) -> StageFrame {
        let mut stage = scene.stage(&self.stage_cue(room));
        self.connection.hide_cleared(self.branch().watched_run(), &mut stage);
        self.coach.hide_unneeded_zones(&mut stage);
        if self.is_still && self.playing {
            stage.hold_still();
        }
        if self.has_rows() && !self.replies.is_fresh {
            stage.transcript.clear();
        }
        stage.transcript.extend(self.printed_exchange());
        stage
    }

    /// Returns the name of the lesson about what has just happened.
    pub(crate) fn lesson_on_the_run(&self) -> Option<&'static str> {
        self.picture.lesson
    }

    pub(crate) fn is_stuck(&self) -> bool {
        self.picture.is_stuck
    }

    /// Returns the title in several lengths, the longest first.
    pub(crate) fn titles(&self) -> Vec<String> {
        match &self.lesson {
            Some(lesson) => path::title(lesson).forms,
            None => vec![self.title().into()],
        }
    }

    /// Works out the lesson and the speed that suit the situation.
    pub(super) fn update_picture(&mut self) {
        let scene = self.scene();
        let lesson = scene.lesson();
        let is_stuck = scene.is_stuck();
        let has_caption = !self.muted && self.eyes().is_none();
        let foresight = scene.foresight();
        // The speed would give away what a blind stage hides.
        let pace = if self.cue.is_blind { None } else { scene.pace(has_caption) };
        let speed = match (pace, self.playback.lesson_speed) {
            (Some(pace), None) => pace.speed,
            (Some(pace), Some(_)) if pace.speed.is_slow_motion() => pace.speed,
            (_, Some(factor)) => Speed::times(factor),
            _ if self.is_quiet() && !self.cue.is_blind => IDLE_SPEED,
            _ => Speed::REAL_TIME,
        };
        let choice = self.picture.choice;
        let choice = choice.filter(|&(_, count)| count == scene.failover_count());
        self.picture = StagePicture { lesson, is_stuck, speed, pace, foresight, choice };
    }

    /// Finds out how far the run must be simulated for the picture of this moment.
    pub(super) fn note_foresight(&mut self) {
        self.picture.foresight =
            if self.is_waiting() || self.is_comparing() { None } else { self.scene().foresight() };
    }

    pub(super) fn wants_foresight(&self) -> bool {
        self.playback.awaited.is_none() && self.picture.foresight.is_some()
    }

    pub(super) fn look_ahead(&mut self, events: u64) {
        let Some(until) = self.picture.foresight else { return };
        stage::look_ahead(self.branch_mut().current_timeline_mut(), until, events);
        self.branch_mut().read_trace();
        self.note_foresight();
    }

    /// Returns the speed that suits the situation, unless the user has chosen one.
    pub(super) fn automatic_speed(&self) -> Option<Speed> {
        let speed = self.shown_comparison().map_or(self.picture.speed, |it| it.speed());
        (self.speed == REAL_TIME).then_some(speed)
    }

    /// Returns the pace of the failover that sets the speed, if one does.
    pub(crate) fn pace(&self) -> Option<Pace> {
        let is_paced =
            self.speed == REAL_TIME && self.playback.awaited.is_none() && !self.is_comparing();
        self.picture.pace.filter(|pace| is_paced && pace.until > self.now())
    }

    /// Whether the run plays through a phase that Enter would skip.
    pub(crate) fn is_in_phase(&self) -> bool {
        self.playing && self.pace().is_some()
    }

    pub(super) fn skip_phase(&mut self) {
        if let Some(pace) = self.pace() {
            self.playback.goal = SeekGoal::At(pace.next_phase);
        }
    }

    /// Returns the time of the scenario's next step whose action satisfies `is`.
    pub(super) fn next_step(&self, is: impl Fn(&Action) -> bool) -> Option<SimTime> {
        let formed = self.timeline().formed_at()?;
        let steps = self.timeline().world().plan.steps.iter().filter(|step| is(&step.action));
        steps.map(|step| formed + step.at).find(|at| *at > self.now())
    }

    /// Whether nothing important has happened in the last three seconds, no step of the scenario is
    /// due soon, and the narration has been read.
    fn is_quiet(&self) -> bool {
        let next = self.next_step(|_| true).unwrap_or(self.end());
        !self.is_sandbox()
            && next > self.now() + BUSY_BEFORE_STEP
            && self.reading_time_left() == Dur::ZERO
            && !self.recent(BUSY_AFTER_LANDMARK).any(|event| event.fact.is_landmark())
    }
}
