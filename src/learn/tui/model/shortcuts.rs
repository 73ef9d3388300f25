//! Carries out the actions of the keymap.

use super::time::Towards;
use super::{Model, Overlay, SPEEDS};
use crate::player::coach;
use crate::tui::keys::Action;
use crate::tui::session::ScreenRequest;

impl Model {
    pub(super) fn run_shortcut(&mut self, action: Action) {
        self.note = None;
        match action {
            Action::Quit => self.quit = true,
            _ if self.overlay.is_some() => self.act_on_overlay(action),
            Action::Close | Action::PlayPause | Action::Proceed if self.stop_waiting() => {}
            _ => self.run_action(action),
        }
    }

    fn run_action(&mut self, action: Action) {
        match action {
            Action::PlayPause if self.playing => self.playing = false,
            Action::PlayPause => {
                self.dismiss_prompt();
                self.play();
            }
            Action::Proceed => self.proceed(),
            Action::PreviousMoment => self.go_to_previous_moment(),
            Action::Back => self.skip(Towards::Previous),
            Action::Forward => self.skip(Towards::Next),
            Action::Start => self.seek(self.timeline().formed_at().unwrap_or_default()),
            Action::End => self.seek(self.end()),
            Action::Slower => self.speed = self.speed.saturating_sub(1),
            Action::Faster => self.speed = (self.speed + 1).min(SPEEDS.len() - 1),
            Action::NextFigure => self.step_figure(Towards::Next),
            Action::PreviousFigure => self.step_figure(Towards::Previous),
            Action::Up => self.step_row(Towards::Previous),
            Action::Down => self.step_row(Towards::Next),
            Action::Find => self.begin_search(),
            Action::PreviousNode => self.step_host(Towards::Previous),
            Action::NextNode => self.step_host(Towards::Next),
            Action::ViewAsNode => self.look_through(self.eyes().is_none().then_some(self.node)),
            Action::OtherFailover => self.choose_other_failover(),
            Action::ScrollUp => self.scroll_replies(Towards::Previous),
            Action::ScrollDown => self.scroll_replies(Towards::Next),
            Action::KillOrStart => self.kill_or_start(),
            Action::FreezeOrResume => self.freeze_or_resume(),
            Action::Undo => self.undo(),
            Action::Advice => self.ask_for_advice(),
            Action::Review => self.tell_coach(coach::REVIEW),
            Action::Challenges => self.tell_coach(coach::CHALLENGES),
            Action::NextBranch => self.next_branch(),
            Action::Compare => self.compare(),
            Action::Save => self.begin_line("save "),
            Action::Help => self.open_overlay(Overlay::Help),
            Action::Close if self.esc_returns_to_comparison() => self.compare(),
            Action::Close => self.close_innermost(),
            Action::Quit => self.quit = true,
            // Only a lesson has these.
            Action::Exercise | Action::NextCoreLesson => {}
        }
    }

    fn proceed(&mut self) {
        if let Some(at) = self.time_of_row() {
            let row = self.selection.row;
            self.seek(at);
            self.selection.row = row;
        } else if !self.is_sandbox() {
            self.go_to_next_moment();
        } else if self.is_in_phase() {
            self.skip_phase();
        } else if !self.has_rows() {
            self.navigation.request = self.offer().map(|offer| ScreenRequest::Open(offer.entry));
        }
    }

    /// Whether Esc has something to close.
    pub(crate) fn has_something_open(&self) -> bool {
        self.is_reading_replies() || self.has_advice() || self.has_own_view()
    }

    fn close_innermost(&mut self) {
        if self.is_reading_replies() || self.prompt.is_called {
            self.close_replies();
            self.dismiss_prompt();
        } else if self.has_advice() {
            self.drop_advice();
        } else {
            self.close_view();
        }
    }
}
