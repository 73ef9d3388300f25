//! The list of lessons and scenarios. Lessons come first, by section. Everything else is grouped by
//! folder.

use std::collections::BTreeSet;

use ratatui::crossterm::event::{
    Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};
use ratatui::{Frame, layout::Size};

use super::session::{Screen, ScreenRequest};
use super::{Msg, lesson::progress::Mark, model::Model, theme::Theme, view::list as drawn};
use crate::player::search::{Keywords, search};
use crate::player::words::is_listed;
use scenario::{Text, begins_section};

/// The rows by which PgUp and PgDn move the selection.
const PAGE_ROWS: i64 = 10;
const MAX_QUERY_BYTES: usize = 80;

/// A lesson or a scenario that can be opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The folder and file name, such as `lessons/01-one-node`.
    pub name: String,
    pub title: Text,
    /// The description. Empty for languages it has not been translated into.
    pub about: Text,
    /// The lesson's number. `None` for scenarios.
    pub number: Option<u32>,
    /// The learner's progress in a lesson.
    pub mark: Option<Mark>,
    pub keywords: Keywords,
}

impl Entry {
    pub fn folder(&self) -> &str {
        self.name.split_once('/').map_or("", |(folder, _)| folder)
    }

    /// Returns the number of a built-in lesson.
    pub(super) fn number_in_course(&self) -> Option<u32> {
        if self.folder() == "lessons" { self.number } else { None }
    }

    /// Whether this is a lesson that the learner hasn't completed.
    pub(super) fn is_unfinished(&self) -> bool {
        self.number.is_some() && !self.mark.is_some_and(|m| m.passed)
    }
}

/// A row of the list. Folders are identified by their first entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ListRow {
    /// The heading of the folder that is always open.
    Head(usize),
    /// The heading of the section of the course that begins with this lesson.
    Section(u32),
    /// A folder that the user can open and close.
    Folder(usize),
    Entry(usize),
}

impl ListRow {
    fn is_heading(self) -> bool {
        matches!(self, ListRow::Head(_) | ListRow::Section(_))
    }
}

pub struct List {
    pub(super) theme: Theme,
    pub(super) entries: Vec<Entry>,
    /// The line shown above the list. If `None`, the number of finished lessons is shown instead.
    pub(super) banner: Option<String>,
    /// The folder that the user has expanded, identified by its first entry. The top folder is
    /// always expanded as well.
    open_folder: Option<usize>,
    pub(super) rows: Vec<ListRow>,
    /// The selected row, as an index into `rows`.
    pub(super) chosen: usize,
    /// The search query, while a search is active.
    pub(super) query: Option<String>,
    /// The lesson number typed so far.
    digits: u32,
    pub(super) shows_help: bool,
    size: Size,
    request: Option<ScreenRequest>,
    quit: bool,
}

impl List {
    /// Creates the list and selects the first unfinished lesson.
    pub fn new(entries: Vec<Entry>, theme: Theme) -> List {
        let first = entries.iter().position(Entry::is_unfinished).unwrap_or(0);
        let mut list = List {
            theme,
            entries,
            banner: None,
            open_folder: None,
            rows: Vec::new(),
            chosen: 0,
            query: None,
            digits: 0,
            shows_help: false,
            size: super::SMALLEST.into(),
            request: None,
            quit: false,
        };
        list.choose(first);
        list
    }

    /// Shows the matches of a query, and selects the best one.
    pub(super) fn search_for(&mut self, query: &str) {
        self.query = Some(query.into());
        self.chosen = 0;
        self.update_rows();
    }

    /// Selects an entry and opens its folder.
    pub(super) fn choose(&mut self, entry: usize) {
        let Some(folder) = self.entries.get(entry).map(Entry::folder) else {
            self.update_rows();
            return;
        };
        self.open_folder = self.entries.iter().position(|e| e.folder() == folder);
        self.query = None;
        self.update_rows();
        self.chosen = self.rows.iter().position(|r| *r == ListRow::Entry(entry)).unwrap_or(0);
    }

    /// Replaces the entries when the list becomes visible again, because the learner's progress may
    /// have changed.
    pub(super) fn refresh(&mut self, entries: Vec<Entry>) {
        self.entries = entries;
        self.quit = false;
        self.update_rows();
    }

    fn update_rows(&mut self) {
        self.rows = match &self.query {
            Some(query) => {
                let found = search(query, self.entries.iter().map(|entry| &entry.keywords));
                found.into_iter().map(ListRow::Entry).collect()
            }
            None => self.folder_rows(),
        };
        self.move_selection(0);
    }

    fn folder_rows(&self) -> Vec<ListRow> {
        let open = self.open_folder.map(|first| self.entries[first].folder());
        let mut seen = BTreeSet::new();
        let mut rows = Vec::new();
        for (first, folder) in self.entries.iter().map(Entry::folder).enumerate() {
            let is_shown = is_listed(folder) || open == Some(folder);
            if !is_shown || !seen.insert(folder) {
                continue;
            }
            let is_top = rows.is_empty();
            rows.push(if is_top { ListRow::Head(first) } else { ListRow::Folder(first) });
            if is_top || self.is_unfolded(first) {
                self.push_entries(folder, &mut rows);
            }
        }
        rows
    }

    fn push_entries(&self, folder: &str, rows: &mut Vec<ListRow>) {
        for (i, entry) in self.entries.iter().enumerate().filter(|(_, it)| it.folder() == folder) {
            if let Some(number) = entry.number_in_course()
                && begins_section(number)
            {
                rows.push(ListRow::Section(number));
            }
            rows.push(ListRow::Entry(i));
        }
    }

    /// Returns the number of entries in the folder whose first entry is `first`.
    pub(super) fn folder_size(&self, first: usize) -> usize {
        self.entries.iter().filter(|e| e.folder() == self.entries[first].folder()).count()
    }

    pub(super) fn is_unfolded(&self, first: usize) -> bool {
        self.open_folder == Some(first)
    }

    /// Returns the selected entry.
    pub(super) fn entry(&self) -> Option<&Entry> {
        match self.rows.get(self.chosen)? {
            ListRow::Entry(i) => self.entries.get(*i),
            _ => None,
        }
    }

    /// Returns the shortest name that the command line accepts for an entry.
    pub(super) fn short_name<'a>(&self, entry: &'a Entry) -> &'a str {
        let file = entry.name.rsplit('/').next().unwrap_or(&entry.name);
        let same = |e: &&Entry| e.name.rsplit('/').next() == Some(file);
        if self.entries.iter().filter(same).count() > 1 { &entry.name } else { file }
    }

    /// Returns the width of the screen in columns.
    pub(super) fn width(&self) -> u16 {
        self.size.width
    }

    /// Returns the number of rows for the description below the list.
    pub(super) fn about_rows(&self, height: u16) -> u16 {
        match height {
            _ if self.banner.is_some() || self.size.width >= drawn::WIDE => 1,
            0..8 => 0,
            8..20 => 1,
            _ => 3,
        }
    }

    /// Returns the number of rows that the list can show.
    pub(super) fn visible_rows(&self, height: u16) -> usize {
        usize::from(height.saturating_sub(drawn::HEADER_ROWS + 1 + self.about_rows(height).max(1)))
    }

    /// Returns the first visible row, keeping the selection centred where possible.
    pub(super) fn first_visible(&self, height: u16) -> usize {
        let count = self.visible_rows(height);
        self.chosen.saturating_sub(count / 2).min(self.rows.len().saturating_sub(count))
    }

    /// Moves the selection down by `by` rows, or up if `by` is negative.
    pub(super) fn move_selection(&mut self, by: i64) {
        let last = self.rows.len().saturating_sub(1) as i64;
        let to = (self.chosen as i64 + by).clamp(0, last) as usize;
        let can_select = |row: &usize| !self.rows[*row].is_heading();
        let below = (to..self.rows.len()).find(can_select);
        let above = (0..self.rows.len().min(to + 1)).rfind(can_select);
        self.chosen = if by < 0 { above.or(below) } else { below.or(above) }.unwrap_or(0);
    }

    fn enter(&mut self) {
        match self.rows.get(self.chosen) {
            Some(ListRow::Entry(i)) => self.request = Some(ScreenRequest::Open(*i)),
            Some(ListRow::Folder(first)) => self.toggle_folder(*first),
            _ => {}
        }
    }

    /// Toggles a folder open or closed.
    fn toggle_folder(&mut self, first: usize) {
        self.open_folder = if self.open_folder == Some(first) { None } else { Some(first) };
        self.update_rows();
        self.chosen = self.rows.iter().position(|r| *r == ListRow::Folder(first)).unwrap_or(0);
    }

    /// Selects a lesson by number. Appends the digit to the number typed so far if such a lesson
    /// exists, and otherwise starts a new number.
    fn type_digit(&mut self, digit: u32) {
        let of = |n: u32| self.entries.iter().position(|e| e.number == Some(n));
        let longer = self.digits.saturating_mul(10).saturating_add(digit);
        let found = [longer, digit].into_iter().find_map(|n| Some((n, of(n)?)));
        if let Some((n, entry)) = found {
            self.choose(entry);
            self.digits = n;
        }
    }

    fn handle_key(&mut self, key: KeyEvent) {
        let typed = std::mem::take(&mut self.digits);
        if std::mem::take(&mut self.shows_help) {
            return;
        }
        if self.query.is_some() {
            self.search_key(key);
            return;
        }
        match key.code {
            KeyCode::Esc => self.quit = true,
            KeyCode::Char('q') => self.request = Some(ScreenRequest::Quit),
            KeyCode::Char('/') => {
                self.query = Some(String::new());
                self.chosen = 0;
                self.update_rows();
            }
            KeyCode::Char('?' | 'h') => self.shows_help = true,
            KeyCode::Char(c @ '0'..='9') => {
                self.digits = typed;
                self.type_digit(u32::from(c) - u32::from('0'));
            }
            KeyCode::Char('k') => self.move_selection(-1),
            KeyCode::Char('j') => self.move_selection(1),
            code => self.navigate(code),
        }
    }

    fn search_key(&mut self, key: KeyEvent) {
        let Some(query) = &mut self.query else { return };
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Esc => {
                let chosen = self.rows.get(self.chosen).copied();
                self.query = None;
                match chosen {
                    Some(ListRow::Entry(i)) => self.choose(i),
                    _ => self.update_rows(),
                }
                return;
            }
            KeyCode::Backspace => {
                query.pop();
            }
            KeyCode::Char('u') if control => query.clear(),
            KeyCode::Char(c) if !control && query.len() < MAX_QUERY_BYTES => query.push(c),
            _ => {
                self.navigate(key.code);
                return;
            }
        }
        self.chosen = 0;
        self.update_rows();
    }

    fn navigate(&mut self, code: KeyCode) {
        match (code, self.rows.get(self.chosen)) {
            (KeyCode::Enter, _) => self.enter(),
            (KeyCode::Up, _) => self.move_selection(-1),
            (KeyCode::Down, _) => self.move_selection(1),
            (KeyCode::PageUp, _) => self.move_selection(-PAGE_ROWS),
            (KeyCode::PageDown, _) => self.move_selection(PAGE_ROWS),
            (KeyCode::Home, _) => self.move_selection(-(self.rows.len() as i64)),
            (KeyCode::End, _) => self.move_selection(self.rows.len() as i64),
            (KeyCode::Right, Some(&ListRow::Folder(first))) if self.open_folder != Some(first) => {
                self.toggle_folder(first)
            }
            (KeyCode::Left, Some(&ListRow::Folder(first))) if self.open_folder == Some(first) => {
                self.toggle_folder(first)
            }
            _ => {}
        }
    }

    fn handle_mouse(&mut self, mouse: MouseEvent) {
        match mouse.kind {
            MouseEventKind::ScrollUp => self.move_selection(-1),
            MouseEventKind::ScrollDown => self.move_selection(1),
            MouseEventKind::Down(MouseButton::Left) => self.click(mouse.row),
            _ => {}
        }
    }

    /// Opens or closes a folder, or selects an entry. A second click opens the entry.
    fn click(&mut self, y: u16) {
        let Some(row) = y.checked_sub(drawn::HEADER_ROWS).map(usize::from) else { return };
        if row >= self.visible_rows(self.size.height) {
            return;
        }
        let index = self.first_visible(self.size.height) + row;
        match self.rows.get(index) {
            Some(ListRow::Entry(_)) if index != self.chosen => self.chosen = index,
            Some(ListRow::Entry(_) | ListRow::Folder(_)) => {
                self.chosen = index;
                self.enter();
            }
            _ => {}
        }
    }
}

impl Screen for List {
    fn update(&mut self, msg: Msg) {
        match msg {
            Msg::Term(Event::Key(key)) if key.kind != KeyEventKind::Release => self.handle_key(key),
            Msg::Term(Event::Paste(text)) => {
                self.query
                    .get_or_insert_default()
                    .push_str(text.lines().next().unwrap_or("").trim());
                self.chosen = 0;
                self.update_rows();
            }
            Msg::Term(Event::Mouse(mouse)) => self.handle_mouse(mouse),
            Msg::Term(Event::Resize(width, height)) => self.size = Size { width, height },
            _ => {}
        }
    }

    fn view(&self, frame: &mut Frame<'_>) {
        drawn::draw(self, frame);
    }

    fn is_moving(&self) -> bool {
        false
    }

    fn is_working(&self) -> bool {
        false
    }

    fn has_quit(&self) -> bool {
        self.quit
    }

    fn player(&mut self) -> Option<&mut Model> {
        None
    }

    fn theme(&self) -> Theme {
        self.theme
    }

    fn take_request(&mut self) -> Option<ScreenRequest> {
        self.request.take()
    }
}
