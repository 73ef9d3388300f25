//! Navigation between screens.
//!
//! A [`Session`] is a stack of [`AnyScreen`]s. Leaving a screen returns to the one below, with its
//! state intact. Lessons and scenarios come from a [`Catalog`].

use ratatui::Frame;
use ratatui::crossterm::event::{Event, KeyCode, KeyEventKind, KeyModifiers};

use super::home::Offers;
use super::model::{Model, Msg, update};
use super::picker::{Entry, List};
use super::view::view;
use super::{lesson::LessonPlayer, live::Live, theme::Theme};
use engine::base::Lang;

/// A full-screen view with its own state.
pub(super) trait Screen {
    fn update(&mut self, msg: Msg);
    fn view(&self, frame: &mut Frame<'_>);
    /// Whether the screen changes as time passes.
    fn is_moving(&self) -> bool;
    /// Whether there is pending work for [`Msg::Work`] to do.
    fn is_working(&self) -> bool;
    fn has_quit(&self) -> bool;
    /// Returns the player, if the screen has one.
    fn player(&mut self) -> Option<&mut Model>;
    fn theme(&self) -> Theme;
    /// Takes the screen's pending request to the session, if any.
    fn take_request(&mut self) -> Option<ScreenRequest> {
        None
    }
}

/// A screen's request to the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScreenRequest {
    /// Open an entry of the catalog, by its index.
    Open(usize),
    /// Open the list of lessons and scenarios.
    List,
    /// Open the built-in lesson with this number.
    Lesson(u32),
    /// Leave the last lesson for the list.
    Finished,
    /// Show all screens in this language.
    Language(Lang),
    /// Undo in the attempt. A lesson takes this request before the session sees it.
    Undo,
    /// Exit the program.
    Quit,
}

pub enum AnyScreen {
    /// The list of lessons and scenarios.
    List(Box<List>),
    /// The player, running a scenario.
    Run(Box<Model>),
    Lesson(Box<LessonPlayer>),
    /// A run in another process.
    Live(Box<Live>),
}

impl AnyScreen {
    fn screen(&self) -> &dyn Screen {
        match self {
            AnyScreen::List(s) => &**s,
            AnyScreen::Run(s) => &**s,
            AnyScreen::Lesson(s) => &**s,
            AnyScreen::Live(s) => &**s,
        }
    }

    fn screen_mut(&mut self) -> &mut dyn Screen {
        match self {
            AnyScreen::List(s) => &mut **s,
            AnyScreen::Run(s) => &mut **s,
            AnyScreen::Lesson(s) => &mut **s,
            AnyScreen::Live(s) => &mut **s,
        }
    }
}

impl Screen for Model {
    fn update(&mut self, msg: Msg) {
        update(self, msg);
    }

    fn view(&self, frame: &mut Frame<'_>) {
        view(self, frame);
    }

    fn is_moving(&self) -> bool {
        self.playing || self.has_locked_key()
    }

    fn is_working(&self) -> bool {
        Model::is_working(self)
    }

    fn has_quit(&self) -> bool {
        self.quit
    }

    fn player(&mut self) -> Option<&mut Model> {
        Some(self)
    }

    fn theme(&self) -> Theme {
        self.theme
    }

    fn take_request(&mut self) -> Option<ScreenRequest> {
        self.navigation.request.take()
    }
}

/// A source of lessons and scenarios.
pub trait Catalog {
    /// Returns all entries with the learner's progress. Their order never changes.
    fn entries(&self) -> Vec<Entry>;
    /// Returns the screen for an entry, or `None` to end the session and leave it to the caller to
    /// open the entry.
    fn open(&self, entry: usize) -> Option<AnyScreen>;
}

/// An empty catalog.
impl Catalog for () {
    fn entries(&self) -> Vec<Entry> {
        Vec::new()
    }

    fn open(&self, _: usize) -> Option<AnyScreen> {
        None
    }
}

/// A stack of screens.
pub struct Session {
    /// The screen stack, with the visible screen last. Never empty.
    screens: Vec<AnyScreen>,
    catalog: Box<dyn Catalog>,
    /// Size of the terminal in cells.
    size: (u16, u16),
    /// The entry that the user picked, if the caller has to open it after the session ends.
    pub chosen: Option<usize>,
    /// The error message, if the learner's progress could not be saved.
    pub unkept: Option<String>,
    quit: bool,
}

impl Session {
    pub fn new(first: AnyScreen, catalog: Box<dyn Catalog>) -> Session {
        let screens = vec![first];
        let size = super::SMALLEST;
        Session { screens, catalog, size, chosen: None, unkept: None, quit: false }
    }

    pub fn has_quit(&self) -> bool {
        self.quit
    }

    pub fn is_moving(&self) -> bool {
        self.top().is_moving()
    }

    pub fn is_working(&self) -> bool {
        self.top().is_working()
    }

    fn top(&self) -> &dyn Screen {
        self.screens.last().expect("never empty").screen()
    }

    fn top_mut(&mut self) -> &mut dyn Screen {
        self.screens.last_mut().expect("never empty").screen_mut()
    }

    /// Returns the current screen if it is a lesson.
    pub(super) fn lesson(&mut self) -> Option<&mut LessonPlayer> {
        match self.screens.last_mut() {
            Some(AnyScreen::Lesson(player)) => Some(player),
            _ => None,
        }
    }

    pub(super) fn theme(&self) -> Theme {
        self.top().theme()
    }

    pub fn draw(&self, frame: &mut Frame<'_>) {
        self.top().view(frame);
    }

    /// Handles a message, then any request that the current screen has made to the session.
    pub fn update(&mut self, mut msg: Msg) {
        if let Msg::Term(Event::Resize(width, height)) = msg {
            self.size = (width, height);
        }
        // Some terminals send Ctrl-H for Backspace.
        if let Msg::Term(Event::Key(key)) = &mut msg
            && (key.code, key.modifiers) == (KeyCode::Char('h'), KeyModifiers::CONTROL)
        {
            (key.code, key.modifiers) = (KeyCode::Backspace, KeyModifiers::NONE);
        }
        match &msg {
            Msg::Term(Event::Key(key)) if key.kind == KeyEventKind::Release => {}
            Msg::Term(event) if is_ctrl_c(event) => self.interrupt(),
            _ => {
                self.top_mut().update(msg);
                self.handle_request();
            }
        }
    }

    /// Cancels a command or, if there is none, quits.
    fn interrupt(&mut self) {
        let is_cancelled = self.top_mut().player().is_some_and(Model::cancel_command);
        self.quit |= !is_cancelled;
    }

    /// Fulfils the request of the current screen, if there is one.
    fn handle_request(&mut self) {
        match self.top_mut().take_request() {
            Some(ScreenRequest::Open(entry)) => self.open(entry),
            Some(ScreenRequest::List) => self.open_list(),
            Some(ScreenRequest::Lesson(number)) => {
                match self.catalog.entries().iter().position(|e| e.number == Some(number)) {
                    Some(entry) => self.open(entry),
                    None => self.leave(),
                }
            }
            Some(ScreenRequest::Finished) => self.finish_lessons(),
            Some(ScreenRequest::Language(lang)) => {
                lang.make_current();
                self.adjust_screen();
            }
            Some(ScreenRequest::Quit) => self.quit = true,
            None if self.top().has_quit() => self.leave(),
            Some(ScreenRequest::Undo) | None => {}
        }
    }

    /// Closes the current screen and shows the previous one. Quits if there is none.
    fn leave(&mut self) {
        self.close_lesson();
        if self.screens.len() == 1 {
            self.quit = true;
            return;
        }
        let left = self.screens.pop();
        match self.screens.last_mut() {
            Some(AnyScreen::Run(model)) => {
                model.navigation.offers = Offers::new(&self.catalog.entries())
            }
            Some(AnyScreen::List(list)) => {
                list.refresh(self.catalog.entries());
                if matches!(left, Some(AnyScreen::Lesson(player)) if player.has_passed()) {
                    list.move_selection(1);
                }
            }
            // The first screen is a lesson that the learner has finished.
            Some(AnyScreen::Lesson(player)) if player.has_quit() => self.quit = true,
            _ => {}
        }
        self.adjust_screen();
    }

    /// Closes a lesson that has no successor, and shows the list.
    fn finish_lessons(&mut self) {
        if self.screens.len() > 1 || self.catalog.entries().is_empty() {
            self.leave();
            return;
        }
        self.close_lesson();
        self.open_list();
    }

    /// Saves the learner's progress if the current screen is a lesson.
    fn close_lesson(&mut self) {
        if let Some(player) = self.lesson() {
            player.keep();
            let unkept = player.unkept.clone();
            self.unkept = unkept.or(self.unkept.take());
        }
    }

    /// Saves the progress in all open lessons. Closes all screens except the first.
    pub(super) fn close(&mut self) {
        while self.screens.len() > 1 {
            self.close_lesson();
            self.screens.pop();
        }
        self.close_lesson();
    }

    /// Gives the current screen the size of the session, and lays it out again.
    fn adjust_screen(&mut self) {
        let resize = Msg::resize(self.size);
        self.top_mut().update(resize);
    }

    /// Opens an entry of the catalog. Closing it returns to the list, and closing the list returns
    /// to the first screen.
    fn open(&mut self, entry: usize) {
        let Some(screen) = self.catalog.open(entry) else {
            self.chosen = Some(entry);
            self.quit = true;
            return;
        };
        self.close_lesson();
        self.screens.truncate(1);
        self.open_list();
        if let Some(AnyScreen::List(list)) = self.screens.last_mut() {
            list.choose(entry);
        }
        self.screens.push(screen);
        self.adjust_screen();
    }

    fn open_list(&mut self) {
        let entries = self.catalog.entries();
        if entries.is_empty() {
            return;
        }
        let list = List::new(entries, self.top().theme());
        self.screens.push(AnyScreen::List(Box::new(list)));
        self.adjust_screen();
    }
}

pub(super) fn is_ctrl_c(event: &Event) -> bool {
    let Event::Key(key) = event else { return false };
    key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL)
}
