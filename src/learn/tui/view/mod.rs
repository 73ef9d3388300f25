//! Draws the player. Functions here only read the model.

pub(super) mod advice;
pub(super) mod footer;
pub(super) mod help;
pub(super) mod list;
mod menu;
mod prompt;
pub(super) mod wide;
mod widgets;

use ratatui::{Frame, buffer::Buffer, layout::Rect};

pub(super) use support::shorten;
pub(super) use widgets::clear;

use self::widgets::{bar, popup, put, put_line};
use super::{SMALLEST, model::Model, stage, theme::Ink};
use engine::base::tr;
use support::{acts, padded, width};

/// Draws the whole screen.
pub fn view(m: &Model, frame: &mut Frame<'_>) {
    screen(m, frame);
    sanitize(frame.buffer_mut());
}

/// Removes bidirectional control characters, which would change the terminal's text direction.
/// ratatui only strips ordinary control characters.
pub(super) fn sanitize(buffer: &mut Buffer) {
    for cell in buffer.content.iter_mut().filter(|cell| cell.symbol().len() > 1) {
        if cell.symbol().contains(acts) {
            let rest = cell.symbol().replace(acts, "");
            cell.set_symbol(if rest.is_empty() { " " } else { &rest });
        }
    }
}

fn screen(m: &Model, frame: &mut Frame<'_>) {
    let all = m.area().intersection(frame.area());
    let (columns, rows) = SMALLEST;
    let min_height = if m.has_card_below() { stage::MIN_ROWS } else { rows };
    if all.width < columns || all.height < min_height {
        let needs = tr!(
            "Slotscope needs {columns} x {rows}. Please enlarge it.",
            "Slotscope 需要 {columns} x {rows}，请放大窗口。"
        );
        too_small(m, frame, all, needs);
        return;
    }
    stage::draw(m, frame.buffer_mut());
    footer::draw(m, frame, all);
    if let Some(menu) = m.coach.menu() {
        menu::draw(m, frame, all, &menu);
    }
    help::draw(m, frame, frame.area());
}

/// Draws a message asking the user to enlarge the terminal.
pub(super) fn too_small(m: &Model, frame: &mut Frame<'_>, all: Rect, needs: String) {
    let Rect { width, height, .. } = all;
    let size =
        tr!("This terminal has {width} x {height} cells.", "终端现在是 {width} x {height}。");
    let lines = [size, needs, tr!("Press Ctrl-C to quit.", "按 Ctrl-C 退出。")];
    for (i, line) in lines.iter().enumerate() {
        put(frame, all, i as u16, line, m.theme.style(Ink::Text));
    }
}
