//! The player's state. [`update`] handles all input. Each submodule adds one group of
//! methods to [`Model`], and owns the private state that they need.

mod actions;
mod advice;
mod branching;
mod coach;
mod comparison;
mod derived;
mod editing;
mod history;
mod input;
mod live;
mod messages;
mod moments;
mod mouse;
mod narration;
mod overlay;
mod picture;
mod playback;
mod prompt;
mod queries;
mod replies;
mod saving;
mod selection;
mod shortcuts;
mod time;
mod wait;
mod wording;

use std::sync::Arc;

use super::{home::Offers, session::ScreenRequest, theme::Theme};
use crate::player::{branch::Branch, branches::Branches, outline::Outline};
use crate::player::{coach::Coach, comparison::Pairing, connection::PromptConnection, stage::Cue};
use engine::base::{Dur, SimTime};
use engine::trace::Level;
use engine::world::{plan::Plan, time_travel::Timeline};
use scenario::{Lesson, Scenario};

pub use messages::{Msg, press, update};
pub use overlay::Overlay;
pub use scenario::SPEEDS;

use advice::AdviceState;
use comparison::WayBack;
use history::LineHistory;
use narration::Narration;
use picture::StagePicture;
use playback::Playback;
use prompt::Prompt;
use replies::Replies;
use selection::Selection;

/// The index of real time in [`SPEEDS`].
pub(super) const REAL_TIME: usize = 9;

/// The ways from this screen to others.
#[derive(Default)]
pub struct Navigation {
    /// The lessons that the screen suggests.
    pub offers: Offers,
    /// A pending request to the session, for example to open a lesson.
    pub request: Option<ScreenRequest>,
    /// Whether undo is left to the lesson.
    pub passes_on_undo: bool,
}

/// The state of the player.
pub struct Model {
    pub seed: u64,
    pub theme: Theme,
    /// The lesson that this run belongs to, if any.
    pub lesson: Option<Arc<Lesson>>,
    /// Size of the terminal in cells.
    pub size: (u16, u16),
    /// The rows at the bottom that are left to a lesson's card.
    card_rows: u16,
    /// Plan index of the selected node.
    pub node: usize,
    pub playing: bool,
    /// The playback speed, as an index into [`SPEEDS`].
    pub(super) speed: usize,
    /// The time at which playback stops, if any.
    pub hold: Option<SimTime>,
    /// Whether narration is hidden because a lesson shows it.
    pub(super) muted: bool,
    /// The scenario's source file, which is required to save the run.
    pub source: Option<scenario::Source>,
    /// Gives typed commands the stand-ins of the scenario.
    pub secrets: scenario::Secrets,
    /// A snapshot of the files that the scenario refers to, taken at the start. If `None`, they are
    /// re-read when saving.
    pub named: Option<Vec<scenario::Named>>,
    /// A transient message, cleared by the next key press or after a few seconds of playback.
    pub note: Option<String>,
    pub quit: bool,

    /// What a lesson asks of the stage.
    pub(super) cue: Cue,
    /// Whether nothing travels over the stage while the run plays.
    pub(super) is_still: bool,
    pub navigation: Navigation,
    pub(crate) coach: Coach,
    pairing: Pairing<Model>,
    way_back: WayBack,
    branches: Branches,
    outline: Outline,
    /// The open popup, and the lines by which it has been scrolled.
    overlay: Option<(Overlay, u16)>,
    selection: Selection,
    replies: Replies,
    playback: Playback,
    narration: Narration,
    pub(super) history: LineHistory,
    prompt: Prompt,
    connection: PromptConnection,
    /// Whether nothing has changed since the last frame.
    is_derived_current: bool,
    advice: AdviceState,
    picture: StagePicture,
}

impl Model {
    /// Creates a player. `end` is the duration of the scenario after formation. `None` estimates it
    /// from the steps.
    pub fn new(
        plan: Arc<Plan>,
        seed: u64,
        end: Option<Dur>,
        theme: Theme,
        size: (u16, u16),
    ) -> Model {
        let mut outline = Outline::of_plan(&plan, seed);
        outline.end = end.unwrap_or(outline.end);
        Model::with_outline(plan, seed, outline, theme, size)
    }

    /// Creates a player that also knows the scenario's questions, changed settings and end.
    pub fn of(scenario: &Scenario, seed: u64, theme: Theme, size: (u16, u16)) -> Model {
        Model::with_outline(Arc::clone(&scenario.plan), seed, Outline::of(scenario), theme, size)
    }

    fn with_outline(
        plan: Arc<Plan>,
        seed: u64,
        outline: Outline,
        theme: Theme,
        size: (u16, u16),
    ) -> Model {
        Model {
            seed,
            theme,
            lesson: None,
            size,
            card_rows: 0,
            branches: Branches::new(Branch::of(Timeline::new(plan, seed, Level::Debug))),
            outline,
            node: 0,
            playing: false,
            speed: REAL_TIME,
            hold: None,
            muted: false,
            overlay: None,
            source: None,
            secrets: scenario::Secrets::default(),
            named: None,
            note: None,
            quit: false,
            selection: Selection::default(),
            replies: Replies::default(),
            playback: Playback::default(),
            history: LineHistory::default(),
            prompt: Prompt::default(),
            connection: PromptConnection::default(),
            is_derived_current: false,
            advice: AdviceState::default(),
            picture: StagePicture::default(),
            narration: Narration::default(),
            navigation: Navigation::default(),
            coach: Coach::default(),
            pairing: Pairing::default(),
            way_back: WayBack::default(),
            cue: Cue::default(),
            is_still: false,
        }
    }
}
