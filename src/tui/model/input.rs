//! Handles keyboard input.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::packets::Untraced;
use super::search::JumpTarget;
use super::time::Towards;
use super::{Ask, Model, Overlay, REAL_TIME, SPEEDS};
use crate::base::Error;
use crate::player::adviser::Consultation;
use crate::trace::Level;
use crate::tui::keys::{self, Action, ArrowKey};
use crate::tui::layout::areas;
use crate::tui::view::{glossary_height, help_height};
use crate::tui::words::{Localized, localized};
use crate::tui::{console, panel::Panel, session::ScreenRequest, stage};

const MAX_ANSWER_BYTES: usize = 120;
const MAX_COMMAND_BYTES: usize = 500;

const ONLY_IN_CLUSTER: Localized =
    localized("That key only works in a Redis Cluster.", "这个按键只能用于 Redis Cluster。");

impl Model {
    pub(super) fn handle_key(&mut self, key: KeyEvent) {
        if self.coach_key(key) {
            return;
        }
        if self.is_for_prompt(key) {
            self.prompt_key(key);
        } else {
            self.handle_shortcut(key);
        }
    }

    /// Handles a key as if the stage had no prompt.
    pub(crate) fn handle_shortcut(&mut self, key: KeyEvent) {
        if self.prompt_line().is_some() {
            self.overlay = Overlay::None;
        }
        self.note = None;
        if self.interrupt_wait(key) {
            return;
        }
        let action = keys::action(key);
        if !matches!(action, Some(Action::NextPacket | Action::PrevPacket)) {
            self.pick_packet(None);
        }
        if action == Some(Action::Quit) && !self.is_typing(key) {
            self.quit = true;
            return;
        }
        self.derived.invalidate();
        match std::mem::replace(&mut self.overlay, Overlay::None) {
            Overlay::Asking(Ask::Console, line) => self.console_key(key, line),
            Overlay::Asking(ask, line) => self.question_key(key, ask, line),
            Overlay::Panels => self.choose_panel(key),
            Overlay::Acts => self.choose_action(key),
            overlay => match action {
                Some(action) => self.act(action, key, overlay),
                None => self.overlay = overlay,
            },
        }
    }

    /// Returns whether a key must be queued until a quick command has finished, or until the
    /// current seek completes because it would change the run or earlier keys are already queued.
    pub(super) fn must_wait(&self, key: KeyEvent) -> bool {
        let is_text = self.is_for_prompt(key);
        let action = if is_text { None } else { keys::action(key) };
        let has_queue = self.playback.has_queued_keys();
        // Behind queued keys, a letter may turn out to be part of a command.
        let may_be_text = has_queue && self.has_prompt();
        if action == Some(Action::Quit) && !may_be_text {
            return false;
        }
        if self.is_finishing_command() {
            return true;
        }
        let is_busy = self.is_seeking() || self.is_forming_for_prompt();
        is_busy && (has_queue || self.key_changes_run(key, action))
    }

    fn key_changes_run(&self, key: KeyEvent, action: Option<Action>) -> bool {
        if keys::line(key).is_some() {
            return true;
        }
        match &self.overlay {
            Overlay::Asking(Ask::Console, _) => key.code == KeyCode::Enter,
            Overlay::Acts => true,
            Overlay::None | Overlay::Why => {
                matches!(
                    action,
                    Some(Action::KillOrStart | Action::PauseOrResume | Action::LessonHint)
                )
            }
            _ => false,
        }
    }

    /// Whether a key is text input or selects from a menu.
    fn is_typing(&self, key: KeyEvent) -> bool {
        self.overlay.takes_letters()
            && matches!(key.code, KeyCode::Char(_))
            && !key.modifiers.contains(KeyModifiers::CONTROL)
    }

    fn question_key(&mut self, key: KeyEvent, ask: Ask, mut line: String) {
        match key.code {
            KeyCode::Esc => return,
            KeyCode::Enter => {
                self.submit_prompt(ask, line);
                return;
            }
            KeyCode::Backspace => {
                line.pop();
            }
            KeyCode::Char(c) if line.len() < MAX_ANSWER_BYTES => line.push(c),
            _ => {}
        }
        self.overlay = Overlay::Asking(ask, line);
    }

    fn submit_prompt(&mut self, ask: Ask, line: String) {
        if let Err(why) = self.try_submit_prompt(ask, line) {
            self.show_error(&why);
        }
    }

    fn try_submit_prompt(&mut self, ask: Ask, line: String) -> Result<(), Error> {
        match ask {
            Ask::GoTo => self.go_to(&line)?,
            Ask::Search => {
                self.filter.search = line;
                self.rebuild_list();
            }
            Ask::Slot => self.choose_slot(&line)?,
            Ask::Save if !line.trim().is_empty() => self.save(line.trim())?,
            Ask::Name if !line.trim().is_empty() => {
                self.futures[self.future].name = line.trim().to_string();
            }
            Ask::Save | Ask::Name | Ask::Console => {}
        }
        Ok(())
    }

    pub(super) fn console_key(&mut self, key: KeyEvent, mut line: String) {
        match key.code {
            KeyCode::Esc => return,
            KeyCode::Enter => {
                self.overlay = Overlay::Asking(Ask::Console, String::new());
                if !line.trim().is_empty() {
                    self.run_line(&line);
                }
                return;
            }
            KeyCode::Tab
                if line.is_empty()
                    && let Some(next) = self.consultation().and_then(Consultation::next_line) =>
            {
                line = next.into()
            }
            KeyCode::Tab => line = console::complete(&line, &self.timeline.world().plan),
            KeyCode::Up => line = self.history.recall(-1).unwrap_or(line),
            KeyCode::Down => line = self.history.recall(1).unwrap_or(line),
            KeyCode::PageUp => self.scroll = self.scroll.saturating_add(5),
            KeyCode::PageDown => self.scroll = self.scroll.saturating_sub(5),
            KeyCode::Backspace => {
                line.pop();
            }
            KeyCode::Char('u') if key.modifiers.contains(KeyModifiers::CONTROL) => line.clear(),
            KeyCode::Char(c)
                if line.len() < MAX_COMMAND_BYTES
                    && !key.modifiers.contains(KeyModifiers::CONTROL) =>
            {
                line.push(c);
            }
            _ => {}
        }
        self.overlay = Overlay::Asking(Ask::Console, line);
    }

    fn choose_panel(&mut self, key: KeyEvent) {
        if let Some(panel) = Panel::of(self).into_iter().find(|p| key.code.is_char(p.letter())) {
            self.show_panel(panel);
        }
    }

    fn choose_action(&mut self, key: KeyEvent) {
        if let Some((_, _, line)) =
            console::menu_actions(self.is_cluster()).find(|(k, ..)| key.code.is_char(*k))
        {
            let line = line.replace("{}", self.node_name(self.node));
            self.run_line(&line);
        }
    }

    fn act(&mut self, action: Action, key: KeyEvent, overlay: Overlay) {
        match action {
            Action::Quit => self.quit = true,
            Action::Help => {
                self.overlay = if overlay.is_help() {
                    Overlay::None
                } else {
                    Overlay::Help(Overlay::FIRST_PAGE)
                }
            }
            Action::Why => {
                self.overlay = if overlay == Overlay::Why { Overlay::None } else { Overlay::Why }
            }
            Action::Back if overlay == Overlay::None && self.esc_leaves_prompt() => {
                self.focus_shortcuts()
            }
            Action::Back => self.back(overlay),
            _ if overlay.is_help() => self.overlay = self.scrolled_help(overlay, action),
            _ => {
                // Keep the list of causes open while the user steps through the events.
                if overlay == Overlay::Why {
                    self.overlay = overlay;
                }
                self.act_on_run(action, key);
            }
        }
    }

    /// Returns the help or the glossary after an action. One that does not scroll closes it.
    fn scrolled_help(&self, overlay: Overlay, action: Action) -> Overlay {
        let (Overlay::Help(from) | Overlay::Glossary(from)) = overlay else { return Overlay::None };
        let height = self.area().height;
        let page = height.saturating_sub(4);
        let to = match action {
            Action::NodeDown => from + 1,
            Action::NodeUp => from.saturating_sub(1),
            Action::LogDown => from + page,
            Action::LogUp => from.saturating_sub(page),
            _ => return Overlay::None,
        };
        match overlay {
            Overlay::Help(Overlay::FIRST_PAGE) => Overlay::Help(to.min(Overlay::ALL_KEYS)),
            Overlay::Help(_) => {
                Overlay::Help(to.min(Overlay::ALL_KEYS + help_height(self).saturating_sub(height)))
            }
            _ => Overlay::Glossary(to.min(glossary_height(self).saturating_sub(height))),
        }
    }

    fn act_on_run(&mut self, action: Action, key: KeyEvent) {
        if self.shows_stage()
            && let Some(direction) = keys::direction(keys::Key::of(key))
        {
            self.move_on_stage(direction);
            return;
        }
        if matches!(action, Action::NextPacket | Action::PrevPacket)
            && self.shows_stage()
            && self.timeline.world().plan.has_sentinels()
        {
            let towards =
                if action == Action::NextPacket { Towards::Next } else { Towards::Previous };
            self.pick_neighbouring_packet(towards);
            return;
        }
        if action.needs_cluster() && !self.is_cluster() {
            self.notify(ONLY_IN_CLUSTER);
            return;
        }
        self.run_action(action, key);
    }

    fn run_action(&mut self, action: Action, key: KeyEvent) {
        match action {
            Action::PlayPause if self.playing => self.playing = false,
            Action::PlayPause => self.play(),
            Action::Faster => self.speed = (self.speed + 1).min(SPEEDS.len() - 1),
            Action::Slower => self.speed = self.speed.saturating_sub(1),
            Action::RealTime => self.speed = REAL_TIME,
            Action::NextEvent => self.jump_to_next(JumpTarget::Listed),
            Action::PrevEvent => self.jump_to_previous(JumpTarget::Listed),
            Action::Skip(ms) => self.skip(ms),
            Action::NextLandmark => self.jump_to_next(JumpTarget::Landmark),
            Action::PrevLandmark => self.jump_to_previous(JumpTarget::Landmark),
            Action::NextFailure => self.jump_to_next(JumpTarget::Failure),
            Action::PrevFailure => self.jump_to_previous(JumpTarget::Failure),
            Action::NextElection => self.jump_to_next(JumpTarget::Election),
            Action::PrevElection => self.jump_to_previous(JumpTarget::Election),
            Action::NextDisagreement => self.jump_to_next(JumpTarget::Disagreement),
            Action::PrevDisagreement => self.jump_to_previous(JumpTarget::Disagreement),
            Action::NextLoss => self.jump_to_next(JumpTarget::Loss),
            Action::PrevLoss => self.jump_to_previous(JumpTarget::Loss),
            Action::NextPacket => self.jump_to_untraced(Untraced::Packet, Towards::Next),
            Action::PrevPacket => self.jump_to_untraced(Untraced::Packet, Towards::Previous),
            Action::NextCron => self.jump_to_untraced(Untraced::Cron, Towards::Next),
            Action::PrevCron => self.jump_to_untraced(Untraced::Cron, Towards::Previous),
            Action::Believed => self.jump_to_opinion_change(),
            Action::Bookmark => self.toggle_bookmark(),
            Action::NextBookmark => self.go_to_bookmark(Towards::Next),
            Action::PrevBookmark => self.go_to_bookmark(Towards::Previous),
            Action::GoTo => self.open_prompt(Ask::GoTo, String::new()),
            Action::Home => self.seek(self.timeline.formed_at().unwrap_or_default()),
            Action::End => self.seek(self.end()),
            // There is no chart to zoom while the cluster picture is shown.
            Action::ZoomIn | Action::ZoomOut | Action::ZoomAll if self.shows_stage() => {}
            Action::ZoomIn => self.window.zoom_in(),
            Action::ZoomOut => self.window.zoom_out(),
            Action::ZoomAll => self.window.show_all(),
            Action::NextObserver => self.step_observer(1),
            Action::PrevObserver => self.step_observer(-1),
            Action::ObserveNode if self.shows_stage() && self.eyes().is_some() => {
                self.look_through(None)
            }
            Action::ObserveNode => self.look_through(Some(self.node)),
            Action::ObserveTruth => self.look_through(None),
            Action::NodeUp => self.select(self.node.saturating_sub(1)),
            Action::NodeDown => self.select(self.node + 1),
            Action::NodeByNumber => self.select_by_number(key),
            Action::Slot => self.open_prompt(Ask::Slot, String::new()),
            Action::NextPanel => self.step_panel(1),
            Action::PrevPanel => self.step_panel(-1),
            Action::PanelMenu => self.overlay = Overlay::Panels,
            Action::ZoomPanel => self.expanded = !self.expanded,
            Action::LogUp => self.scroll_page(-1),
            Action::LogDown => self.scroll_page(1),
            Action::LogLevel => self.cycle_level(),
            Action::LogNode => self.toggle_node_filter(),
            Action::Search => self.open_prompt(Ask::Search, self.filter.search.clone()),
            Action::KillOrStart => self.kill_or_start(),
            Action::PauseOrResume => self.pause_or_resume(),
            Action::Acts => self.overlay = Overlay::Acts,
            Action::Console => self.open_console(String::new()),
            Action::Undo => self.undo(),
            Action::NextFuture => self.next_future(),
            Action::Compare if self.panel == Panel::Futures => self.show_panel(Panel::Events),
            Action::Compare => self.show_panel(Panel::Futures),
            Action::Rename => {
                self.open_prompt(Ask::Name, self.future_name(self.future).to_string())
            }
            Action::Steps => self.overlay = Overlay::Steps,
            Action::Save => self.open_prompt(Ask::Save, String::new()),
            // A lesson takes this key for its own hints.
            Action::LessonHint => self.ask_for_advice(),
            Action::LessonOn
            | Action::LessonCheck
            | Action::LessonShow
            | Action::LessonUp
            | Action::LessonDown => {}
            Action::LessonWords => self.overlay = Overlay::Glossary(0),
            Action::Picture if self.shows_stage() => self.show_details(),
            Action::Picture => self.show_stage(true),
            Action::Lessons => self.navigation.request = Some(ScreenRequest::List),
            Action::Proceed => {
                self.navigation.request = self.offer().map(|o| ScreenRequest::Open(o.entry))
            }
            Action::Palette => {
                self.theme = self.theme.next();
                self.note = Some(self.say(self.theme.palette.what()).into());
            }
            Action::Everything | Action::Help | Action::Why | Action::Back | Action::Quit => {}
        }
    }

    fn move_on_stage(&mut self, direction: ArrowKey) {
        let mut next = stage::neighbour(self, direction);
        // At the prompt ↑ recalls a command, so ← and → also lead to the other rows.
        if next.is_none() && self.prompt_has_focus() {
            next = match direction {
                ArrowKey::Left => stage::neighbour(self, ArrowKey::Up),
                ArrowKey::Right => stage::neighbour(self, ArrowKey::Down),
                ArrowKey::Up | ArrowKey::Down => None,
            };
        }
        if let Some(host) = next {
            self.select_on_stage(host);
        }
    }

    fn select_by_number(&mut self, key: KeyEvent) {
        let number = key.code.as_char().and_then(|c| c.to_digit(10));
        if let Some(i) = number.map(|n| n.saturating_sub(1) as usize)
            && i < self.nodes()
        {
            if self.shows_stage() { self.select_on_stage(i) } else { self.select(i) }
        }
    }

    fn cycle_level(&mut self) {
        self.filter.level = match self.filter.level {
            Level::Headline => Level::Notice,
            Level::Notice => Level::Debug,
            _ => Level::Headline,
        };
        self.rebuild_list();
    }

    fn toggle_node_filter(&mut self) {
        self.filter.node = if self.filter.node == Some(self.node) { None } else { Some(self.node) };
        self.rebuild_list();
    }

    fn open_prompt(&mut self, ask: Ask, line: String) {
        self.overlay = Overlay::Asking(ask, line);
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
        self.derived.invalidate();
    }

    fn step_panel(&mut self, by: i64) {
        let all = Panel::of(self);
        let at = all.iter().position(|p| *p == self.panel).unwrap_or(0) as i64;
        self.show_panel(all[(at + by).rem_euclid(all.len() as i64) as usize]);
    }

    fn back(&mut self, overlay: Overlay) {
        if overlay != Overlay::None {
            return;
        }
        if self.expanded {
            self.expanded = false;
        } else if self.panel != Panel::Events {
            self.show_panel(Panel::Events);
        } else if self.has_advice() {
            self.drop_advice();
        } else if !self.filter.search.is_empty() || self.filter.node.is_some() {
            self.filter.search.clear();
            self.filter.node = None;
            self.rebuild_list();
        } else {
            self.events.cursor = None;
            self.show_stage(true);
        }
    }

    fn step_observer(&mut self, by: i64) {
        let clients = if self.shows_stage() { self.timeline.world().plan.clients.len() } else { 0 };
        let hosts = self.nodes() + clients;
        // The true state comes between the last host and the first.
        let at = self.eyes().unwrap_or(hosts);
        let next = (at as i64 + by).rem_euclid(hosts as i64 + 1) as usize;
        self.look_through((next < hosts).then_some(next));
    }

    pub fn select(&mut self, i: usize) {
        self.node = i.min(self.nodes().saturating_sub(1));
        if self.filter.node.is_some() {
            self.filter.node = Some(self.node);
            self.rebuild_list();
        }
    }

    /// Scrolls the panel or the list of events by a page.
    fn scroll_page(&mut self, by: i64) {
        let areas = areas(self);
        if self.panel == Panel::Events {
            self.move_cursor(by * (i64::from(areas.log_rows.height.max(2)) - 1));
            return;
        }
        self.scroll_panel(by * (i64::from(areas.panel().height.max(2)) - 1));
    }

    pub(super) fn scroll_panel(&mut self, by: i64) {
        self.scroll = (i64::from(self.scroll) + by).clamp(0, 10_000) as u16;
    }

    pub(super) fn move_cursor(&mut self, by: i64) {
        if self.listed.is_empty() {
            return;
        }
        let at = (self.current_row() as i64 + by).clamp(0, self.listed.len() as i64 - 1);
        self.go_to_event(self.listed[at as usize]);
    }
}
