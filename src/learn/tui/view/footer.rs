//! Draws the bottom of the screen: the prompt with its row of keys, and above the run bar a note.

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::{clear, prompt, put, put_line};
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::{keys::SPACE, model::Model, stage, theme::Ink};
use engine::base::{Localized, localized};

pub fn draw(m: &Model, frame: &mut Frame<'_>, mut area: Rect) {
    if m.is_comparing() {
        area.height -= 1;
        comparison_keys(m, frame, Rect { y: area.bottom(), height: 1, ..area });
    } else if let Some(line) = m.prompt_line() {
        area.height -= 1;
        prompt::draw(m, frame, Rect { y: area.bottom(), height: 1, ..area }, line);
    }
    area.height = area.height.saturating_sub(stage::run_bar_rows(m));
    note(m, frame, area);
}

/// A comparison has no prompt, so its keys have the whole row.
fn comparison_keys(m: &Model, frame: &mut Frame<'_>, row: Rect) {
    let key = |key: &str, name: Localized| FooterKey::new(key, m.say(name));
    let mut keys = vec![
        key("enter", localized("next", "下一步")),
        key("←→", localized("seek", "前后")),
        play_key(m),
        key("1 2", localized("open one run", "打开单次运行")).essential(),
    ];
    if m.has_run_to_return_to() {
        keys.push(key("esc", localized("back", "返回")).essential());
    }
    keys.push(key("?", localized("help", "帮助")).essential());
    keys.push(key("^C", localized("quit", "退出")));
    let line = Line::from(fitting_keys(m, keys, row.width.saturating_sub(2).into()));
    let width = row.width.min(line.width() as u16 - 1);
    put_line(frame, Rect { x: row.right() - width, width, ..row }, 0, line);
}

pub(super) fn play_key(m: &Model) -> FooterKey {
    let name = if m.playing { localized("pause", "暂停") } else { localized("play", "播放") };
    FooterKey::new(m.say(SPACE), m.say(name))
}

/// Returns the lines of the transient note.
pub fn note_lines(m: &Model) -> Vec<String> {
    let room = usize::from(m.area().width).saturating_sub(2);
    m.note.as_ref().map_or(Vec::new(), |note| wrap(note, room))
}

/// Draws the transient note, if any, at the bottom of `area`.
fn note(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let lines = note_lines(m);
    let rows = (lines.len() as u16).min(area.height);
    let area = Rect { y: area.bottom() - rows, height: rows, ..area };
    clear(frame, area);
    for (row, line) in (0..rows).zip(lines) {
        put(frame, area, row, &format!(" {line}"), m.theme.style(Ink::Warn));
    }
}

pub(super) struct FooterKey {
    key: String,
    name: String,
    /// Whether it is shown even if it does not fit.
    is_essential: bool,
}

impl FooterKey {
    pub fn new(key: &str, name: &str) -> FooterKey {
        FooterKey { key: key.into(), name: name.into(), is_essential: false }
    }

    pub fn essential(self) -> FooterKey {
        FooterKey { is_essential: true, ..self }
    }

    /// Returns the number of cells, with the blanks after the key and after its name.
    fn width(&self) -> usize {
        width(&self.key) + width(&self.name) + 3
    }
}

/// Returns a row of keys, without the last ones if they do not fit in `room` cells.
pub(super) fn fitting_keys(m: &Model, mut keys: Vec<FooterKey>, room: usize) -> Vec<Span<'static>> {
    let theme = m.theme;
    // The row begins with one blank, and the two after the last key may be cut off.
    while keys.iter().map(FooterKey::width).sum::<usize>() > room + 1
        && let Some(last) = keys.iter().rposition(|key| !key.is_essential)
    {
        keys.remove(last);
    }
    let mut spans = vec![Span::raw(" ")];
    for FooterKey { key, name, .. } in keys {
        spans.push(theme.span(key, Ink::Accent));
        spans.push(theme.span(format!(" {name}  "), Ink::Text));
    }
    spans
}
