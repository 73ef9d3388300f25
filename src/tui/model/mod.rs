//! The player's state, and [`update`], which handles all input. `time` navigates the run, `input`
//! handles the keyboard and mouse, `actions` changes the run and manages its branches, `wait`
//! advances time until a command completes, `totals` compares branches, and `scene` derives the
//! contents of the cluster picture.

mod actions;
mod input;
pub(crate) mod scene;
mod time;
mod totals;
mod wait;

#[doc(hidden)]
pub use crate::deprecated::tui::model::*;

use std::sync::Arc;

use ratatui::crossterm::event::{Event as TermEvent, KeyCode, KeyEvent, KeyEventKind};
use ratatui::layout::Rect;

use super::words::{self, Localized, localized};
use super::{home::Offers, panel::Panel, session::Request, steps, text, theme::Theme};
use crate::base::{Dur, Id, SimTime};
use crate::player::stage::Cue;
use crate::scenario::{Lesson, lesson::Lang};
use crate::trace::{Event, Fact, HostId, Level};
use crate::world::probe::lanes::{LaneState, Lanes};
use crate::world::probe::view::{ClusterView, Observer, Role};
use crate::world::{plan::Plan, timeline::Timeline};

pub use crate::player::accounts::{Accounts, Takeover};
pub use crate::player::panels::Details;
use crate::player::panels::votes::failovers;
pub use crate::scenario::lesson::shown::SPEEDS;
pub use actions::{Future, Row, merged};
use scene::{Failover, Scene, Shard};
pub use time::is_landmark;
use time::{Goal, Kind, Packets};
pub use totals::Totals;
use wait::Awaited;

const REAL_TIME: usize = 9;
/// Minimum simulated time for which narration stays visible. Also the wall-clock playback time
/// after which a note disappears.
const READING: Dur = Dur::secs(5);
const ZOOM_MAX: u8 = 16;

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
    /// The help screen, with its scroll position in lines.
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

/// The filter applied to the event list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Filter {
    pub level: Level,
    /// Show only events that occur on this node or mention it.
    pub node: Option<usize>,
    pub search: String,
}

/// The state of the player.
pub struct Model {
    pub seed: u64,
    /// Time from the formation of the deployment to the end of the scenario.
    end: Dur,
    /// The furthest simulation time shown so far.
    reached: SimTime,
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
    packets: Packets,
    /// Number of trace events that `details.failovers` was computed from.
    analysed: usize,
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
    /// Whether playback resumes when the popup closes.
    held: bool,
    /// The time at which playback stops, if any.
    pub hold: Option<SimTime>,
    /// Rounding remainder carried over when converting wall-clock time to simulated time.
    carry: u64,
    goal: Goal,
    pub filter: Filter,
    /// Trace indices of the events shown in the event list.
    pub listed: Vec<usize>,
    listed_done: usize,
    /// The observer that `listed` was built for.
    listed_for: Observer,
    /// The selected event. `None` selects the latest listed event at or before the current time.
    cursor: Option<usize>,
    said: Option<String>,
    /// Whether narration is hidden because a lesson shows it.
    pub muted: bool,
    /// Whether a lesson has disabled the keys that seek or change the run. If so, their hints are
    /// hidden.
    pub only_looked_at: bool,
    zoom: u8,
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
    history: Vec<String>,
    /// Index in `history` of the line that the user has recalled.
    recalled: Option<usize>,
    /// Output of the console's built-in commands.
    pub printed: Vec<(SimTime, String)>,
    /// The scenario's source file, which is required to save the run.
    pub source: Option<crate::scenario::Source>,
    /// A snapshot of the files that the scenario refers to, taken at the start. If `None`, they are
    /// re-read when saving.
    pub named: Option<Vec<crate::scenario::Named>>,
    /// A transient message, cleared by the next key press or after a few seconds of playback.
    pub note: Option<String>,
    /// How long the run has been playing while the note was visible. Pausing resets this to zero.
    noted: Dur,
    /// Key presses queued until the current seek completes.
    queued_keys: Vec<KeyEvent>,
    pub quit: bool,
    /// Whether `lanes` has been given the nodes' initial roles.
    roles_known: bool,
    /// Each node's role when the deployment was formed. This is the same in all branches.
    formed_roles: Vec<Role>,
    stale: bool,
    /// Whether the user wants the cluster picture rather than the tables. `None` if this player has
    /// no picture mode.
    pub(crate) picture: Option<bool>,
    pub(crate) shards: Vec<Shard>,
    /// The situation that the picture explains.
    pub(crate) scene: Scene,
    /// The last failover.
    pub(crate) failover: Option<Failover>,
    /// The last known master of each node.
    masters: Vec<Option<usize>>,
    /// The playback speed chosen automatically for the cluster picture. It applies unless the user
    /// has selected a speed.
    automatic: (u64, u64),
    /// How long the current narration has been visible during playback.
    narrated: Dur,
    /// The lessons that the screen suggests.
    pub(crate) offers: Offers,
    /// A pending request to the session, for example to open a lesson.
    pub(crate) request: Option<Request>,
    /// What a lesson asks of the stage.
    pub(crate) cue: Cue,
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
            end,
            reached: SimTime::ZERO,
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
            packets: Packets::default(),
            analysed: usize::MAX,
            keys_by_cell: Vec::new(),
            observer: Observer::Truth,
            node: 0,
            slot: 0,
            playing: false,
            held: false,
            speed: REAL_TIME,
            hold: None,
            carry: 0,
            goal: Goal::Formed,
            filter: Filter { level: Level::Headline, node: None, search: String::new() },
            listed: Vec::new(),
            listed_done: 0,
            listed_for: Observer::Truth,
            cursor: None,
            said: None,
            muted: false,
            only_looked_at: false,
            zoom: 0,
            overlay: Overlay::None,
            panel: Panel::Events,
            expanded: false,
            scroll: 0,
            bookmarks: Vec::new(),
            futures: vec![Future::default()],
            future: 0,
            other: None,
            awaited: None,
            history: Vec::new(),
            recalled: None,
            printed: Vec::new(),
            source: None,
            named: None,
            note: None,
            noted: Dur::ZERO,
            queued_keys: Vec::new(),
            quit: false,
            roles_known: false,
            formed_roles: Vec::new(),
            stale: true,
            picture: None,
            shards: Vec::new(),
            scene: Scene::default(),
            failover: None,
            masters: Vec::new(),
            automatic: SPEEDS[REAL_TIME],
            narrated: Dur::ZERO,
            offers: Offers::default(),
            request: None,
            cue: Cue::default(),
        }
    }

    /// Starts the player with the cluster picture shown.
    pub(crate) fn with_picture(mut self) -> Model {
        self.picture = Some(true);
        self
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
        (self.size, self.lang, self.theme) = (other.size, other.lang, other.theme);
        (self.observer, self.node, self.slot) = (other.observer, other.node, other.slot);
        (self.panel, self.expanded, self.scroll, self.zoom) =
            (other.panel, other.expanded, other.scroll, other.zoom);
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
        self.noted = Dur::ZERO;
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
        text::speed(self.pace())
    }
    /// Converts a time to microseconds since formation, or since the start if the cluster never
    /// formed.
    pub fn relative(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.timeline.formed_at().unwrap_or_default().0 as i64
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
    /// Returns the name of an event's source, which is usually a node.
    pub fn who(&self, event: &Event) -> &str {
        let names = &self.timeline.world().names;
        let name = names.host_name(event.host);
        match &event.fact {
            Fact::Say { .. } => self.say(localized("narrator", "旁白")),
            // The event is global, not tied to any host.
            _ if name == "world" && names.find_host(name) != Some(event.host) => {
                self.say(localized("world", "全局"))
            }
            _ => name,
        }
    }
    /// Describes an event in the user's language.
    pub fn words(&self, event: &Event) -> String {
        let words = self.words_of(&self.timeline, event);
        match event.fact {
            Fact::Say { .. } => self.marked(event.at, words),
            _ => words,
        }
    }
    /// Describes an event from the given branch.
    pub fn words_of(&self, branch: &Timeline, event: &Event) -> String {
        match &event.fact {
            Fact::Say { text } => format!("“{}”", self.translated(text)),
            _ => text::words_in(branch.names(), event, self.lang),
        }
    }
    /// Translates text from the scenario.
    fn translated<'a>(&'a self, text: &'a str) -> &'a str {
        self.timeline.world().plan.text_in(text, self.lang)
    }
    /// Adds a caveat to scenario text if the user changed the run before `at`, because the text
    /// describes the original run.
    pub fn marked(&self, at: SimTime, written: String) -> String {
        let mut before = self.timeline.actions().iter().take_while(|(t, _)| *t <= at);
        match before.any(|(_, action)| steps::changes(action)) {
            true => words::UNCHANGED.with(self.lang, &[&written]),
            false => written,
        }
    }

    pub fn observer_text(&self) -> String {
        match self.observer {
            Observer::Truth => self.say(words::AS_IT_IS).to_string(),
            Observer::Node(h) => words::AS_SEEN.with(self.lang, &[&self.host_name(h)]),
        }
    }

    /// Returns the selected event or, if none is selected, the last listed event that has already
    /// happened.
    pub fn current(&self) -> Option<usize> {
        self.cursor.or_else(|| {
            let n = self.listed.partition_point(|&i| self.record()[i].at <= self.now());
            n.checked_sub(1).map(|i| self.listed[i])
        })
    }

    /// Returns the index of the current event in the list.
    pub fn current_row(&self) -> usize {
        let at = self.current().unwrap_or(0);
        self.listed.partition_point(|&i| i < at)
    }

    /// Returns the current narration, unless it is muted.
    pub fn narration(&self) -> Option<&str> {
        self.said.as_deref().filter(|_| !self.muted)
    }

    /// Returns the latest narration, unless it has timed out and a landmark event has happened
    /// since.
    fn current_narration(&self) -> Option<String> {
        let past = self.past();
        let (i, text) = past.iter().enumerate().rev().find_map(|(i, e)| match &e.fact {
            Fact::Say { text } => Some((i, text)),
            _ => None,
        })?;
        let at = past[i].at;
        let is_old = || past[i..].iter().any(|e| e.at > at && is_landmark(&e.fact));
        if self.now() >= at + READING && is_old() {
            return None;
        }
        Some(self.marked(at, self.translated(text).to_string()))
    }

    /// Returns the time at which the scenario ends.
    pub fn end(&self) -> SimTime {
        self.timeline.formed_at().unwrap_or_default() + self.end
    }

    /// Returns the time range that the chart covers.
    pub fn window(&self) -> (SimTime, SimTime) {
        let (from, to) = self.full_window();
        if self.zoom == 0 {
            return (from, to);
        }
        let span = Dur((to.since(from).0 >> self.zoom).max(1000));
        let ahead = Dur(span.0 * 2 / 5);
        let end = (self.now() + ahead).clamp(from + span, to.max(from + span));
        (SimTime(end.0 - span.0), end)
    }

    fn full_window(&self) -> (SimTime, SimTime) {
        let to = self.end().max(self.reached).max(self.now()) + Dur::ms(1);
        match self.timeline.formed_at() {
            Some(formed) if self.now() >= formed => (formed, to),
            _ => (SimTime::ZERO, to),
        }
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
                return m.queued_keys.push(key);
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
    /// Starts playback. If a popup is open, playback starts when it closes.
    pub fn play(&mut self) {
        self.playing = true;
        self.cursor = None;
        self.hold_for_overlay();
    }

    /// Pauses playback while a popup needs the user's attention, and resumes it afterwards.
    pub(super) fn hold_for_overlay(&mut self) {
        if !self.overlay.pauses_run() {
            self.playing |= std::mem::take(&mut self.held);
        } else if self.awaited.is_none() {
            self.held |= std::mem::take(&mut self.playing);
        }
    }

    /// Applies an action at the current time.
    pub fn action(&mut self, action: crate::world::plan::Action) {
        self.do_all(vec![action]);
        self.stale = true;
    }

    // ---- updates --------------------------------------------------------------------------------

    /// Whether there is work that the user isn't waiting for.
    fn has_background(&self) -> bool {
        if self.is_forming() {
            return false;
        }
        let behind = self.compared().is_some_and(|t| t.now() != self.now());
        let looks = self.panel == Panel::Packets && !self.has_packets();
        behind || looks || self.branch_to_count().is_some()
    }

    fn wants_accounts(&self) -> bool {
        self.panel == Panel::Writes || matches!(self.goal, Goal::Find { what: Kind::Loss, .. })
    }

    /// Returns the branch that the current one is being compared with, if any.
    pub fn compared(&self) -> Option<&Timeline> {
        let other = self.other.filter(|&i| i != self.future && self.panel == Panel::Futures)?;
        self.futures.get(other)?.timeline.as_ref()
    }

    fn background(&mut self, events: u64) {
        let now = self.now();
        if self.compared().is_some()
            && let Some(t) = self.other.and_then(|i| self.futures[i].timeline.as_mut())
            && t.now() != now
        {
            t.approach(now, events);
        } else if self.panel == Panel::Packets && !self.has_packets() {
            self.look_for_packets(events);
        } else if let Some(branch) = self.branch_to_count() {
            self.count(branch, events);
        }
        self.stale = true;
    }

    /// Feeds new trace events into the lanes.
    fn read_trace(&mut self) {
        if self.timeline.record().len() < self.lanes.done() {
            self.reset_derived();
        }
        if let Some(formed) = self.timeline.formed_at()
            && !self.roles_known
            && self.now() >= formed
        {
            if self.formed_roles.is_empty() {
                let w = self.timeline.world();
                self.formed_roles = w.node_hosts().map(|h| w.view_role(h)).collect();
            }
            self.lanes.begin(&self.timeline, formed, &self.formed_roles);
            self.roles_known = true;
        }
        if self.roles_known {
            self.lanes.read(self.timeline.record(), &self.timeline.world().names);
        }
    }

    /// Discards everything that was computed from the previous trace.
    fn reset_derived(&mut self) {
        self.lanes = Lanes::new(&self.timeline.world().plan);
        self.roles_known = false;
        self.analysed = usize::MAX;
        self.packets = Packets::default();
        self.reached = SimTime::ZERO;
        self.rebuild_list();
    }

    fn present(&mut self) {
        if !self.stale {
            return;
        }
        self.stale = false;
        self.read_trace();
        if self.goal == Goal::Nothing {
            self.reached = self.reached.max(self.now());
        }
        self.shot = self.timeline.world().view_in(self.observer, self.lang);
        if self.observer == Observer::Truth {
            self.group();
        }
        let said = self.current_narration();
        if self.said != said {
            (self.said, self.narrated) = (said, Dur::ZERO);
        }
        if self.picture.is_some() {
            self.scene = self.find_scene();
            self.failover = self.find_failover();
            self.automatic = self.automatic_speed();
        }
        self.seen = match self.observer {
            Observer::Truth => Vec::new(),
            Observer::Node(by) => {
                (0..self.nodes()).map(|i| self.lanes.as_seen(i, by.index())).collect()
            }
        };
        self.list();
        self.load_details();
    }

    /// Loads the data that the current panel displays.
    fn load_details(&mut self) {
        let areas = super::layout::areas(self);
        let w = self.timeline.world();
        let cells =
            usize::from(areas.slots.width.saturating_sub(2)) * usize::from(areas.slots.height);
        self.keys_by_cell =
            if cells > 0 { w.keys_by_part(&self.shot.slots, cells) } else { Vec::new() };
        match self.panel {
            Panel::Topology => self.details.links = w.link_views(),
            Panel::Beliefs => {
                self.details.beliefs = w.beliefs();
                let rows = usize::from(areas.panel().height);
                let runs = self.shot.slots.iter().take(rows);
                self.details.owners = runs.map(|r| (r.first, w.slot_beliefs(r.first))).collect();
            }
            Panel::Slot => {
                self.details.slot = w.slot_beliefs(self.slot);
                let holder =
                    self.details.slot.iter().max_by_key(|b| (b.keys, b.owner == Some(b.believer)));
                let keys = holder.map(|b| w.keys_of_slot(b.believer, self.slot, 24));
                self.details.slot_keys = keys.unwrap_or_default();
            }
            Panel::Sentinels => self.details.sentinels = w.sentinel_views(),
            Panel::Packets => {
                self.details.flights = self.packets_around(usize::from(areas.panel().height))
            }
            Panel::Votes => {
                let known = self.past().len();
                if self.analysed != known {
                    self.details.failovers = failovers(&self.timeline, self.lang);
                    self.analysed = known;
                }
            }
            panel => self.details.load(panel, w, self.node, self.lang),
        }
    }

    /// Brings the event list up to date with the trace.
    fn list(&mut self) {
        if self.listed_done > self.record().len() || self.listed_for != self.observer {
            self.listed_for = self.observer;
            self.rebuild_list();
        }
        for i in self.listed_done..self.record().len() {
            if self.is_listed(&self.record()[i]) {
                self.listed.push(i);
            }
        }
        self.listed_done = self.record().len();
    }

    fn rebuild_list(&mut self) {
        self.listed.clear();
        self.listed_done = 0;
        self.stale = true;
    }

    /// Returns whether an event is visible to the observer. A node sees only its own events.
    /// Narration is always visible.
    fn is_noticed(&self, e: &Event) -> bool {
        match self.observer {
            Observer::Truth => true,
            Observer::Node(h) => e.host == h || matches!(e.fact, Fact::Say { .. }),
        }
    }

    fn is_listed(&self, e: &Event) -> bool {
        let f = &self.filter;
        let is_muted = self.muted && matches!(e.fact, Fact::Say { .. });
        if is_muted || e.fact.level() > f.level || !self.is_noticed(e) {
            return false;
        }
        if let Some(node) = f.node
            && e.host != HostId::new(node)
            && !names(&text::words(self.timeline.names(), e), self.node_name(node))
        {
            return false;
        }
        if f.search.is_empty() {
            return true;
        }
        let wanted = f.search.to_lowercase();
        self.words(e).to_lowercase().contains(&wanted)
            || self.host_name(e.host).to_lowercase() == wanted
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

/// Estimates when a scenario ends: the time of its last step, plus time to recover from it.
fn estimated_end(plan: &Plan) -> Dur {
    let last = plan.steps.iter().map(|s| s.at).max().unwrap_or_default();
    let timeout = plan.nodes.iter().map(|n| n.conf.cluster_node_timeout).max().unwrap_or(0);
    last + Dur::ms(2 * timeout) + Dur::secs(5)
}

/// Whether `text` contains the name of a node as a whole word.
fn names(text: &str, node: &str) -> bool {
    text.split(|c: char| !c.is_alphanumeric() && c != '-' && c != '_').any(|w| w == node)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_node_names_only_as_whole_words() {
        assert!(names("n1 is suspected (PFAIL)", "n1"));
        assert!(names("votes for n1.", "n1"));
        assert!(!names("n10 and n-1", "n1"));
    }
}
