//! Handles clicks and the wheel.

use ratatui::crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::Position;

use super::Model;
use crate::tui::keys::Action;
use crate::tui::stage::{self, Control};
use engine::base::Dur;

impl Model {
    pub(super) fn handle_mouse(&mut self, mouse: MouseEvent) {
        self.is_derived_current = false;
        let at = Position { x: mouse.column, y: mouse.row };
        match mouse.kind {
            MouseEventKind::Down(MouseButton::Left) => self.click(at),
            MouseEventKind::Drag(MouseButton::Left) => self.drag(at),
            MouseEventKind::ScrollUp => self.turn_wheel(Action::Up, Action::ScrollUp),
            MouseEventKind::ScrollDown => self.turn_wheel(Action::Down, Action::ScrollDown),
            _ => {}
        }
    }

    fn turn_wheel(&mut self, in_list: Action, in_replies: Action) {
        if self.overlay.is_some() || self.has_rows() {
            self.run_shortcut(in_list);
        } else if self.is_reading_replies() {
            self.run_shortcut(in_replies);
        }
    }

    fn click(&mut self, at: Position) {
        if self.coach.has_menu() {
            self.coach.close_menu();
        } else if self.overlay.is_some() {
            self.overlay = None;
        } else {
            self.click_stage(at);
        }
    }

    fn click_stage(&mut self, at: Position) {
        match stage::control_at(self, at) {
            Some(Control::Tab(figure)) => self.show_figure(figure),
            Some(Control::Row(id)) => self.select_row(id),
            Some(Control::Time(time)) => self.seek_since_formed(time),
            None if self.is_comparing() => {}
            None => self.click_cast(at),
        }
    }

    fn drag(&mut self, at: Position) {
        if let Some(Control::Time(time)) = stage::control_at(self, at) {
            self.seek_since_formed(time);
        }
    }

    fn seek_since_formed(&mut self, time: Dur) {
        self.seek(self.timeline().formed_at().unwrap_or_default() + time);
    }

    fn click_cast(&mut self, at: Position) {
        let host = stage::host_at(self, at);
        if !self.pick_packet_at(at)
            && let Some(host) = host
        {
            self.select_on_stage(host);
        }
    }
}
