//! Connects the terminal to the challenges and the review of [`crate::player::coach`].

use ratatui::crossterm::event::{KeyCode, KeyEvent};

use super::Model;
use crate::player::coach::{Coach, CoachReply, Menu};
use engine::base::{Error, text};
use scenario::Source;

/// What the coach makes of a key.
enum CoachKey {
    /// The key has its usual meaning.
    Ignored,
    Handled,
    /// The key runs this console line.
    Runs(String),
    /// The user sets out to reach this goal.
    Starts(String),
}

impl Model {
    /// Offers the challenges of this scenario, and the review of its runs.
    pub fn with_coach(mut self, source: &Source) -> Model {
        self.coach = Coach::new(source);
        self
    }

    pub(super) fn ask_coach(&mut self, line: &str) -> Result<(), Error> {
        let run = self.branches.current().watched_run();
        let reply = self.coach.run_line(line, run, self.source.as_ref())?;
        self.dismiss_prompt();
        match reply {
            CoachReply::ShowMenu => self.forget_outdated_comparison(),
            CoachReply::Replay(changed) => self.begin_replay(*changed),
            CoachReply::ReturnToOwnRun => self.leave_comparison(),
        }
        self.hold_for_overlay();
        Ok(())
    }

    /// Runs a line on behalf of a key, and shows the reason if it is refused.
    pub(super) fn tell_coach(&mut self, line: &str) {
        self.note = None;
        if let Err(why) = self.ask_coach(line) {
            self.show_error(&why);
        }
    }

    /// Announces a challenge that has just been reached.
    pub(super) fn let_coach_watch(&mut self) {
        let run = self.branches.current().watched_run();
        if let Some(news) = self.coach.watch(run) {
            self.notify(news);
        }
    }

    /// Returns false if the key is not for the coach. Such a key closes the menu.
    pub(super) fn coach_key(&mut self, key: KeyEvent) -> bool {
        match self.coach_key_effect(key) {
            CoachKey::Ignored => return false,
            CoachKey::Handled => self.note = None,
            CoachKey::Starts(goal) => self.notify(text!("Your goal: {goal}", "你的目标：{goal}")),
            CoachKey::Runs(line) => self.tell_coach(&line),
        }
        self.is_derived_current = false;
        true
    }

    fn coach_key_effect(&mut self, key: KeyEvent) -> CoachKey {
        match self.coach.menu() {
            Some(menu) => self.menu_key(key, menu),
            None => CoachKey::Ignored,
        }
    }

    /// Moves in the menu, picks from it, or closes it.
    fn menu_key(&mut self, key: KeyEvent, menu: Menu) -> CoachKey {
        match key.code {
            KeyCode::Enter if menu.has_goals => {
                self.coach.close_menu();
                return CoachKey::Starts(menu.rows[menu.chosen].text.clone());
            }
            KeyCode::Enter | KeyCode::Right => {
                return menu.pick.map_or(CoachKey::Handled, |it| CoachKey::Runs(it.line));
            }
            KeyCode::Up => self.coach.choose(menu.chosen.saturating_sub(1)),
            KeyCode::Down => self.coach.choose(menu.chosen + 1),
            KeyCode::Char(digit @ '1'..='9') => self.coach.choose(digit as usize - '1' as usize),
            KeyCode::Esc => self.coach.close_menu(),
            _ => {
                self.coach.close_menu();
                return CoachKey::Ignored;
            }
        }
        CoachKey::Handled
    }
}
