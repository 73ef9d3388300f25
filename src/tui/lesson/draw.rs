//! Draws the panel and the dialogs of a lesson. Their text comes from `lines`.

use ratatui::layout::{Position, Rect};
use ratatui::{Frame, widgets::Block};

use super::lines::{Line, dialog_text, is_narration, longest_text, newest, panel as told};
use super::words::{self, Localized};
use super::wrap::{width, wrap};
use super::{LessonPlayer, Stage};
use crate::scenario::lesson::Answer;
use crate::tui::view::{clear, sanitize, too_small, view};
use crate::tui::{layout::LEAST_ROWS, theme::Ink};

/// Minimum size of the terminal for a lesson.
const SMALLEST: (u16, u16) = (80, 24);
/// Width of the lesson panel when it is shown on the right of a wide screen.
const COLUMN: u16 = 54;

/// Returns the space that the panel takes, as (columns on the right, rows at the bottom). One of
/// the two is always zero. During narration, the panel has a fixed size that fits the longest
/// caption.
pub(super) fn reserved(c: &LessonPlayer) -> (u16, u16) {
    let (w, h) = c.size;
    if w >= 170 {
        return (COLUMN, 0);
    }
    let frame = Chrome::new(c, w);
    let lines = match c.stage {
        Stage::Goal | Stage::Watch | Stage::Free => longest_text(c, frame.room),
        _ => {
            // During the exercise, keep the panel as small as possible, because the learner needs
            // the space for the run.
            let all = told(c, frame.room, if c.stage == Stage::Exercise { 0 } else { usize::MAX });
            if h < 30 { all.iter().filter(|(text, _)| !text.is_empty()).count() } else { all.len() }
        }
    };
    let wanted = (lines + frame.rows()) as u16;
    (0, wanted.max((h / 4).clamp(6, 10)).min(h.saturating_sub(LEAST_ROWS)).max(6).min(h))
}

pub(super) fn panel_area(c: &LessonPlayer) -> Rect {
    let (w, h) = c.size;
    match c.model.reserved {
        (0, rows) => Rect::new(0, h - rows, w, rows),
        (columns, _) => Rect::new(w - columns, 0, columns, h),
    }
}

/// Draws the whole screen.
pub(super) fn screen(c: &LessonPlayer, frame: &mut Frame<'_>) {
    if c.size.0 < SMALLEST.0 || c.size.1 < SMALLEST.1 {
        return too_small(&c.model, frame, frame.area(), words::SMALL_NEEDS, SMALLEST);
    }
    view(&c.model, frame);
    let area = panel_area(c).intersection(frame.area());
    if area.height > 1 {
        panel(c, frame, area);
    }
    if c.has_dialog() {
        dialog(c, frame);
    }
    sanitize(frame.buffer_mut());
}

fn put(c: &LessonPlayer, frame: &mut Frame<'_>, area: Rect, lines: &[Line]) {
    for (row, (text, ink)) in lines.iter().take(usize::from(area.height)).enumerate() {
        let (y, room) = (area.y + row as u16, usize::from(area.width));
        frame.buffer_mut().set_stringn(area.x, y, text, room, c.model.theme.style(*ink));
    }
}

/// The title and the key hints of the panel. Their positions don't change during a lesson.
struct Chrome {
    heads: Vec<String>,
    keys: Vec<String>,
    /// Number of rows for the key hints, or zero if they share the title row.
    key_rows: usize,
    /// Width available for text, in columns.
    room: usize,
}

impl Chrome {
    fn new(c: &LessonPlayer, columns: u16) -> Chrome {
        let l = &c.lesson;
        let head =
            format!("{} {}/{} {}", words::LESSON.get(c.lang), l.order, c.of, l.title.get(c.lang));
        let room = usize::from(columns.saturating_sub(2));
        let all = words::PANEL_KEYS.map(|keys| keys.get(c.lang));
        let longest = all.iter().map(|keys| width(keys)).max().unwrap_or(0);
        if width(&head) + longest + 8 <= usize::from(columns) {
            return Chrome { heads: vec![head], keys: vec![keys(c)], key_rows: 0, room };
        }
        let key_rows = all.iter().map(|keys| key_lines(keys, room).len()).max().unwrap_or(0);
        Chrome {
            heads: wrap(&head, room.saturating_sub(2)),
            keys: key_lines(&keys(c), room),
            key_rows,
            room,
        }
    }

    fn rows(&self) -> usize {
        self.heads.len() + self.key_rows
    }
}

/// Returns whether the panel is a tall column, as it is on the right of a wide screen. If so, the
/// key hints go above the text.
fn is_column(area: Rect) -> bool {
    area.height > 30
}

/// Returns the text area and the first row of the key hints. The hints go above the text if the
/// panel is a column, and below it otherwise.
fn inside(area: Rect, chrome: &Chrome) -> (Rect, u16) {
    let (heads, rows) = (chrome.heads.len() as u16, chrome.key_rows as u16);
    let above = area.y + heads + 1;
    let (y, keys, gaps) = match is_column(area) {
        true => (above + rows + 1, above, 2),
        false => (area.y + heads, area.bottom().saturating_sub(rows), 0),
    };
    let height = area.height.saturating_sub(heads + rows + gaps);
    (Rect { x: area.x + 1, y, width: area.width.saturating_sub(2), height }, keys)
}

/// Returns the panel's visible lines, and the number of lines that don't fit.
fn seen(c: &LessonPlayer, inside: Rect) -> (Vec<Line>, usize) {
    let mut lines = told(c, usize::from(inside.width), usize::from(inside.height));
    let hidden = lines.len().saturating_sub(usize::from(inside.height));
    let scrolled = usize::from(c.scroll).min(hidden);
    // Show only whole captions, so that the text doesn't begin in the middle of an earlier one.
    if hidden > 0 && scrolled == 0 && is_narration(c.stage) {
        return (newest(c, usize::from(inside.width), usize::from(inside.height)), hidden);
    }
    lines.drain(..if is_narration(c.stage) { hidden - scrolled } else { scrolled });
    lines.truncate(usize::from(inside.height));
    (lines, hidden)
}

fn panel(c: &LessonPlayer, frame: &mut Frame<'_>, area: Rect) {
    clear(frame, area);
    let style = |ink| c.model.theme.style(ink);
    let rule = "─".repeat(usize::from(area.width));
    frame.buffer_mut().set_stringn(
        area.x,
        area.y,
        rule,
        usize::from(area.width),
        style(Ink::Faint),
    );
    let chrome = Chrome::new(c, area.width);
    for (y, head) in (area.y..area.bottom()).zip(&chrome.heads) {
        // The first heading line is drawn on the top border.
        let (x, head) = if y == area.y {
            (area.x + 1, format!(" {head} "))
        } else {
            (area.x + 2, head.clone())
        };
        frame.buffer_mut().set_stringn(x, y, &head, chrome.room, style(Ink::Accent));
    }
    let (inside, first) = inside(area, &chrome);
    put(c, frame, inside, &seen(c, inside).0);
    // An open dialog shows its own key hints.
    if c.has_dialog() {
        return;
    }
    let ink = if c.narration.waits { Ink::Warn } else { Ink::Text };
    if chrome.key_rows == 0 {
        let x = area.right() - width(&chrome.keys[0]) as u16 - 3;
        frame.buffer_mut().set_string(x, area.y, format!(" {} ", chrome.keys[0]), style(ink));
    }
    for (y, keys) in (first..first + chrome.key_rows as u16).zip(&chrome.keys) {
        frame.buffer_mut().set_stringn(area.x + 1, y, keys, chrome.room, style(ink));
    }
}

/// Wraps the key hints, never separating a key from its description.
fn key_lines(keys: &str, room: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for key in keys.split("  ") {
        match lines.last_mut() {
            Some(line) if width(line) + 2 + width(key) <= room => line.extend(["  ", key]),
            _ => lines.push(key.to_string()),
        }
    }
    lines
}

fn keys(c: &LessonPlayer) -> String {
    let said: &Localized = match c.stage {
        Stage::Goal => &words::KEYS_GOAL,
        Stage::Watch if c.narration.waits => {
            let seconds = c.unread().0.div_ceil(1_000_000);
            return words::KEYS_READING.with(c.lang, &[&seconds]);
        }
        Stage::Watch if c.model.playing => &words::KEYS_PLAYING,
        Stage::Watch => &words::KEYS_PAUSED,
        Stage::Free => &words::KEYS_FREE,
        Stage::Ask(i) => match &c.lesson.predictions[i].answer {
            Answer::Choice(choices) => return words::KEYS_CHOOSE.with(c.lang, &[&choices.len()]),
            Answer::Number { .. } => &words::KEYS_TYPE,
        },
        Stage::Known(_) => &words::KEYS_ON,
        Stage::Exercise => &words::KEYS_EXERCISE,
        Stage::Advice if c.hints == c.lesson.exercise.hints.len() => &words::KEYS_ADVISED,
        Stage::Advice => &words::KEYS_ADVICE,
        Stage::Proof => &words::KEYS_PROOF,
        Stage::Summary => &words::KEYS_DONE,
    };
    said.get(c.lang).to_string()
}

/// Returns the width of a dialog's text.
fn dialog_width(width: u16) -> usize {
    usize::from(width.saturating_sub(6).min(90))
}

/// Returns how many lines of text are visible when a dialog is too tall for the screen.
fn dialog_rows(height: u16) -> usize {
    usize::from(height).saturating_sub(4)
}

/// Returns the number of hidden lines in the dialog, or in the panel if there is no dialog.
pub(super) fn hidden_lines(c: &LessonPlayer) -> u16 {
    if !c.has_dialog() {
        let area = panel_area(c);
        return seen(c, inside(area, &Chrome::new(c, area.width)).0).1 as u16;
    }
    let lines = dialog_text(c, dialog_width(c.size.0)).1.len();
    match lines + 3 > usize::from(c.size.1) {
        true => lines.saturating_sub(dialog_rows(c.size.1)) as u16,
        false => 0,
    }
}

/// Returns the area of a dialog at the bottom of the player. Tall dialogs also cover the panel.
fn dialog_area(player: Rect, all: Rect, (w, h): (u16, u16)) -> Rect {
    let w = w.min(all.width);
    let x = if w <= player.width { player.x + (player.width - w) / 2 } else { (all.width - w) / 2 };
    let bottom = if h <= player.height { player.bottom() } else { all.bottom() };
    Rect::new(x, bottom - h, w, h)
}

/// Returns the area of the dialog, its title and its visible lines.
fn dialog_layout(c: &LessonPlayer, all: Rect) -> (Rect, &'static str, Vec<Line>) {
    let room = dialog_width(all.width);
    let (name, mut lines) = dialog_text(c, room);
    // Long texts scroll, but the key hints stay visible.
    if lines.len() + 3 > usize::from(all.height) {
        let keep = dialog_rows(all.height);
        let skip = usize::from(c.scroll).min(lines.len().saturating_sub(keep));
        lines.drain(..skip);
        lines.truncate(keep);
        lines.push((words::SCROLL.get(c.lang).to_string(), Ink::Faint));
    }
    lines.push((keys(c), Ink::Accent));
    let size = (room as u16 + 4, (lines.len() as u16 + 2).min(all.height));
    (dialog_area(c.model.area().intersection(all), all, size), name, lines)
}

/// Returns whether screen position `at` is inside the dialog.
pub(super) fn is_in_dialog(c: &LessonPlayer, at: Position) -> bool {
    dialog_layout(c, Rect::new(0, 0, c.size.0, c.size.1)).0.contains(at)
}

/// Returns the index of the answer that is displayed at a screen position, if any.
pub(super) fn choice_at(c: &LessonPlayer, at: Position) -> Option<usize> {
    let Stage::Ask(i) = c.stage else { return None };
    let Answer::Choice(choices) = &c.lesson.predictions[i].answer else { return None };
    let area = panel_area(c);
    let inside = inside(area, &Chrome::new(c, area.width)).0;
    let (lines, _) = seen(c, inside);
    let row = usize::from(at.y.checked_sub(inside.y)?);
    // Only the choices use `Ink::Text`. A long choice spans several lines.
    let begins = |l: &Line| (0..choices.len()).find(|n| l.0.starts_with(&format!("{}  ", n + 1)));
    lines.get(..=row)?.iter().rev().take_while(|l| l.1 == Ink::Text).find_map(begins)
}

fn dialog(c: &LessonPlayer, frame: &mut Frame<'_>) {
    let (r, name, lines) = dialog_layout(c, frame.area());
    // Clear the full width, because fragments of the player showing beside the dialog would be
    // confusing.
    let player = c.model.area().intersection(frame.area());
    let (x, right) = (r.x.min(player.x), r.right().max(player.right()));
    clear(frame, Rect { x, width: right - x, ..r });
    let title = ratatui::text::Line::styled(format!(" {name} "), c.model.theme.style(Ink::Accent));
    let block = Block::bordered().border_style(c.model.theme.style(Ink::Faint)).title(title);
    let inside = block.inner(r);
    frame.render_widget(block, r);
    put(
        c,
        frame,
        Rect { x: inside.x + 1, width: inside.width.saturating_sub(2), ..inside },
        &lines,
    );
}

/// Returns the heading of the list of lessons, with a progress bar.
pub fn banner(done: usize, of: usize, lang: crate::scenario::lesson::Lang) -> String {
    let filled = (done * 16).checked_div(of).unwrap_or(0);
    let bar: String = (0..16).map(|i| if i < filled { '█' } else { '░' }).collect();
    format!(" {bar} {done}/{of} {}   {}", words::PROGRESS.get(lang), words::CHOOSE.get(lang))
}
