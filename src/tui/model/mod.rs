//! The player's state, and [`update`], which handles all input. Each submodule adds one group of
//! methods to [`Model`], and owns the private state that they need.

mod actions;
mod advice;
mod derived;
mod events;
mod history;
mod input;
mod packets;
mod picture;
mod playback;
mod time;
mod totals;
mod wait;
mod window;
mod wording;

#[doc(hidden)]
pub use crate::deprecated::tui::model::*;

use std::sync::Arc;

use ratatui::crossterm::event::{Event as TermEvent, KeyCode, KeyEvent, KeyEventKind};
use ratatui::layout::Rect;

use super::words::{self, Localized};
use super::{home::Offers, panel::Panel, session::Request, text, theme::Theme};
use crate::base::{Dur, SimTime};
use crate::player::stage::Cue;
use crate::scenario::{Lesson, lesson::Lang};
use crate::trace::{Event, HostId, Level};
use crate::world::probe::lanes::{LaneState, Lanes};
use crate::world::probe::view::{ClusterView, Observer};
use crate::world::{plan::Plan, timeline::Timeline};

pub use crate::player::accounts::{Accounts, Takeover};
pub use crate::player::panels::Details;
pub use crate::scenario::lesson::shown::SPEEDS;
pub use actions::{Future, Row, merged};
use advice::Advice;
use derived::Derived;
use events::EventList;
pub use events::Filter;
use history::History;
use picture::Picture;
use playback::Playback;
use time::Goal;
pub use time::is_landmark;
pub use totals::Totals;
use wait::Awaited;
use window::{Window, estimated_end};

pub(super) const REAL_TIME: usize = 9;
/// Minimum simulated time for which narration stays visible. Also the wall-clock playback time
/// after which a note disappears.
const READING: Dur = Dur::secs(5);

/// An input to the player.
#[derive(Clone, Debug)]
pub enum Msg {
    Term(TermEvent),
    /// Wall-clock time has passed.
    Tick(Dur),
    /// Advance the simulation by roughly this many events.
    Work(u64),
    /// Bring derived state up to date before drawing.
    Present,
    /// Run a console line.
    Line(String),
}

/// The kind of input prompt shown at the bottom of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ask {
    GoTo,
    Search,
    Slot,
    Save,
    Name,
    Console,
}

impl Ask {
    pub fn question(self) -> Localized {
        match self {
            Ask::GoTo => words::GO_TO,
            Ask::Search => words::SEARCH,
            Ask::Slot => words::SLOT,
            Ask::Save => words::SAVE,
            Ask::Name => words::NAME,
            // The console displays the selected node's name instead of this prompt.
            Ask::Console => words::ASK_CONSOLE,
        }
    }
}

/// A popup or an input line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Overlay {
    None,
    /// The help. Position 0 is its first page, and the list of all keys starts at 1.
    Help(u16),
    Why,
    Panels,
    /// The menu of actions on the selected node.
    Acts,
    /// The user's actions, formatted as scenario steps.
    Steps,
    /// The glossary, with its scroll position in lines.
    Glossary(u16),
    Asking(Ask, String),
}

impl Overlay {
    /// Returns whether this overlay pauses playback so that the user doesn't miss anything. Every
    /// overlay does, except the list of an event's causes.
    fn pauses_run(&self) -> bool {
        !matches!(self, Overlay::None | Overlay::Why)
    }
}

/// The state of the player.
pub struct Model {
    pub seed: u64,
    pub theme: Theme,
    pub lang: Lang,
    /// The lesson that this run belongs to, if any.
    pub lesson: Option<Arc<Lesson>>,
    /// Size of the terminal in cells.
    pub size: (u16, u16),
    /// Space that the player leaves free, as (columns on the right, rows at the bottom).
    pub reserved: (u16, u16),
    timeline: Timeline,
    pub lanes: Lanes,
    /// The lanes as the observer sees them. Empty when the true state is shown.
    pub seen: Vec<Vec<(SimTime, LaneState)>>,
    /// The observer's view at the current time.
    pub shot: ClusterView,
    pub details: Details,
    /// Number of keys in each cell of the slot map.
    pub keys_by_cell: Vec<u64>,
    pub observer: Observer,
    /// Plan index of the selected node.
    pub node: usize,
    /// The selected slot.
    pub slot: u16,
    pub playing: bool,
    /// The playback speed, as an index into [`SPEEDS`].
    pub speed: usize,
    /// The time at which playback stops, if any.
    pub hold: Option<SimTime>,
    goal: Goal,
    pub filter: Filter,
    /// Trace indices of the events shown in the event list.
    pub listed: Vec<usize>,
    said: Option<String>,
    /// Whether narration is hidden because a lesson shows it.
    pub muted: bool,
    /// Whether a lesson has disabled the keys that seek or change the run. If so, their hints are
    /// hidden.
    pub only_looked_at: bool,
    pub overlay: Overlay,
    pub panel: Panel,
    /// Whether the panel fills the screen.
    pub expanded: bool,
    /// Scroll position of the panel in lines.
    pub scroll: u16,
    /// The user's bookmarks, sorted by time.
    pub bookmarks: Vec<SimTime>,
    /// All branches of the run. The current branch's timeline is stored in `timeline` instead.
    pub futures: Vec<Future>,
    /// Index of the current branch.
    pub future: usize,
    /// The branch being compared with the current one.
    pub other: Option<usize>,
    pub accounts: Accounts,
    /// The command whose result the user is waiting for. Time keeps running until it finishes, even
    /// if playback is paused.
    awaited: Option<Awaited>,
    /// Output of the console's built-in commands.
    pub printed: Vec<(SimTime, String)>,
    /// The scenario's source file, which is required to save the run.
    pub source: Option<crate::scenario::Source>,
    /// A snapshot of the files that the scenario refers to, taken at the start. If `None`, they are
    /// re-read when saving.
    pub named: Option<Vec<crate::scenario::Named>>,
    /// A transient message, cleared by the next key press or after a few seconds of playback.
    pub note: Option<String>,
    pub quit: bool,
    window: Window,
    playback: Playback,
    events: EventList,
    history: History,
    derived: Derived,
    advice: Advice,
    /// Whether the derived data must be updated before the next frame.
    stale: bool,
    /// `None` if this player has only the details, and no stage.
    picture: Option<Picture>,
    /// How long the current narration has been visible during playback.
    narrated: Dur,
    /// The lessons that the screen suggests.
    pub(crate) offers: Offers,
    /// A pending request to the session, for example to open a lesson.
    pub(crate) request: Option<Request>,
    /// What a lesson asks of the stage.
    pub(crate) cue: Cue,
    /// The multiple of real time at which a lesson plays to its next stop, apart from slow motion.
    pub(crate) cruise: Option<u64>,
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
        let end = end.unwrap_or_else(|| estimated_end(&plan));
        Model::of(Timeline::new(plan, seed, Level::Debug), end, theme, size)
    }

    /// Creates a player for an existing timeline.
    pub fn of(timeline: Timeline, end: Dur, theme: Theme, size: (u16, u16)) -> Model {
        let seed = timeline.world().seed;
        let shot = timeline.world().view(Observer::Truth);
        Model {
            seed,
            theme,
            lang: Lang::default(),
            lesson: None,
            size,
            reserved: (0, 0),
            accounts: Accounts::new(&timeline),
            lanes: Lanes::new(&timeline.world().plan),
            timeline,
            seen: Vec::new(),
            shot,
            details: Details::default(),
            keys_by_cell: Vec::new(),
            observer: Observer::Truth,
            node: 0,
            slot: 0,
            playing: false,
            speed: REAL_TIME,
            hold: None,
            goal: Goal::Formed,
            filter: Filter { level: Level::Headline, node: None, search: String::new() },
            listed: Vec::new(),
            said: None,
            muted: false,
            only_looked_at: false,
            overlay: Overlay::None,
            panel: Panel::Events,
            expanded: false,
            scroll: 0,
            bookmarks: Vec::new(),
            futures: vec![Future::default()],
            future: 0,
            other: None,
            awaited: None,
            printed: Vec::new(),
            source: None,
            named: None,
            note: None,
            quit: false,
            window: Window::new(end),
            playback: Playback::default(),
            events: EventList::new(),
            history: History::default(),
            derived: Derived::default(),
            advice: Advice::default(),
            stale: true,
            picture: None,
            narrated: Dur::ZERO,
            offers: Offers::default(),
            request: None,
            cue: Cue::default(),
            cruise: None,
        }
    }

    // ---- live runs ------------------------------------------------------------------------------

    /// Seeks to the end of the run. If the deployment is still forming, finishes forming it first.
    pub fn go_to_end(&mut self) {
        while self.is_forming() && self.is_waiting() {
            update(self, Msg::Work(u64::MAX));
        }
        self.seek(self.end());
    }

    /// Returns whether the end of the run is shown, no popup is open, and the user hasn't changed
    /// the run.
    pub fn is_at_end(&self) -> bool {
        let is_idle = self.overlay == Overlay::None && !self.is_waiting();
        is_idle && self.futures.len() == 1 && self.now() >= self.end()
    }

    /// Copies the view settings of another player.
    pub fn copy_view_from(&mut self, other: &Model) {
        self.size = other.size;
        self.lang = other.lang;
        self.theme = other.theme;
        self.observer = other.observer;
        self.node = other.node;
        self.slot = other.slot;
        self.panel = other.panel;
        self.expanded = other.expanded;
        self.scroll = other.scroll;
        self.window.copy_zoom_from(&other.window);
        self.filter.clone_from(&other.filter);
        self.bookmarks.clone_from(&other.bookmarks);
        self.note.clone_from(&other.note);
        self.stale = true;
    }

    // ---- queries --------------------------------------------------------------------------------

    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }
    /// Returns the display name of branch `i`.
    pub fn future_name(&self, i: usize) -> &str {
        match self.futures[i].name.as_str() {
            "" => self.say(words::AS_WRITTEN),
            name => name,
        }
    }
    /// Shows a transient note in the user's language.
    fn notify(&mut self, said: Localized, parts: &[&dyn std::fmt::Display]) {
        self.note = Some(said.with(self.lang, parts));
        self.playback.restart_note();
    }
    /// Returns the text in the user's language.
    pub fn say(&self, said: Localized) -> &'static str {
        said.get(self.lang)
    }
    pub fn title(&self) -> &str {
        self.translated(&self.timeline.world().plan.title)
    }
    pub fn now(&self) -> SimTime {
        self.timeline.now()
    }
    pub fn record(&self) -> &[Event] {
        self.timeline.record()
    }
    /// Returns the events up to the current moment.
    fn past(&self) -> &[Event] {
        &self.record()[..self.record().partition_point(|e| e.at <= self.now())]
    }

    /// Returns the events within `span` before the current time, latest first.
    fn recent(&self, span: Dur) -> impl Iterator<Item = &Event> {
        self.past().iter().rev().take_while(move |e| e.at + span > self.now())
    }

    /// Returns the area of the screen without the reserved columns and rows.
    pub fn area(&self) -> Rect {
        let (w, h) = self.size;
        Rect::new(0, 0, w.saturating_sub(self.reserved.0), h.saturating_sub(self.reserved.1))
    }
    /// Returns whether the user is waiting for the simulation, for example during a seek or search.
    pub fn is_waiting(&self) -> bool {
        self.goal != Goal::Nothing
    }
    /// Returns whether there is any pending work, in the foreground or the background.
    pub fn is_working(&self) -> bool {
        self.is_waiting() || self.has_background()
    }
    pub fn is_forming(&self) -> bool {
        self.goal == Goal::Formed
    }
    pub fn speed_text(&self) -> String {
        text::speed(self.pace().into())
    }
    /// Converts a time to microseconds since formation, or since the start if the cluster never
    /// formed.
    pub fn relative(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.timeline.formed_at().unwrap_or_default().0 as i64
    }
    pub(crate) fn is_cluster(&self) -> bool {
        self.timeline.world().is_cluster()
    }
    pub fn nodes(&self) -> usize {
        self.timeline.world().plan.nodes.len()
    }
    pub fn node_name(&self, i: usize) -> &str {
        &self.timeline.world().plan.nodes[i].name
    }
    pub fn host_name(&self, host: HostId) -> &str {
        self.timeline.world().names.host_name(host)
    }
}

/// Updates the model in response to a message.
pub fn update(m: &mut Model, msg: Msg) {
    match msg {
        Msg::Tick(passed) => m.tick(passed),
        Msg::Work(events) => m.work(events),
        Msg::Present => m.present(),
        Msg::Line(line) => m.do_line(&line),
        Msg::Term(TermEvent::Key(key)) if key.kind != KeyEventKind::Release => {
            if m.must_wait(key) {
                return m.playback.queue_key(key);
            }
            m.key(key);
            m.hold_for_overlay();
        }
        Msg::Term(TermEvent::Mouse(mouse)) => {
            m.mouse(mouse);
            m.hold_for_overlay();
        }
        Msg::Term(TermEvent::Resize(w, h)) => {
            m.size = (w, h);
            m.stale = true;
        }
        Msg::Term(_) => {}
    }
}

/// Simulates a key press. Used for screenshots and tests.
pub fn press(m: &mut Model, c: char) {
    let code = match c {
        '\t' => KeyCode::Tab,
        '\n' => KeyCode::Enter,
        '\u{1b}' => KeyCode::Esc,
        c => KeyCode::Char(c),
    };
    update(m, Msg::Term(TermEvent::Key(KeyEvent::from(code))));
}

impl Model {
    /// Applies an action at the current time.
    pub fn action(&mut self, action: crate::world::plan::Action) {
        self.do_all(vec![action]);
        self.stale = true;
    }

    /// Shows a panel. It replaces the event list if there is no room for both.
    pub fn show_panel(&mut self, panel: Panel) {
        if self.panel != panel {
            self.scroll = 0;
        }
        self.panel = panel;
        if panel == Panel::Futures && self.other.is_none_or(|i| i == self.future) {
            self.other = (0..self.futures.len()).rev().find(|&i| i != self.future);
        }
        self.stale = true;
    }
}
