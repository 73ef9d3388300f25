//! Draws the run bar: a row of marks, and below it the line of the whole run with its playhead.

use std::ops::Range;

use ratatui::layout::{Position, Rect};

use super::{StageCanvas, columns, fitting};
use crate::player::run_bar::RunBar;
use crate::tui::theme::Ink;

pub(super) const ROWS: u16 = 2;
/// The blank columns between a label and the next mark.
const LABEL_GAP: u16 = 1;

/// The columns of the line, between the labels of its ends.
pub(super) struct Track {
    left: u16,
    width: u16,
    from: i64,
    length: i64,
}

impl Track {
    pub fn within(bar: &RunBar, area: Rect) -> Track {
        let before = columns(&bar.start_label) + 1;
        let after = if bar.end_label.is_empty() { 0 } else { columns(&bar.end_label) + 1 };
        Track::new(bar, area.x + before, area.width.saturating_sub(before + after))
    }

    pub fn new(bar: &RunBar, left: u16, width: u16) -> Track {
        Track { left, width: width.max(2), from: bar.from, length: bar.to - bar.from }
    }

    fn column(&self, time: i64) -> u16 {
        let last = i64::from(self.width - 1);
        let passed = (time - self.from).clamp(0, self.length);
        self.left + ((passed * last + self.length / 2) / self.length) as u16
    }
}

/// With a single row, the marks are left out.
pub(super) fn draw(bar: &RunBar, track: &Track, canvas: &mut StageCanvas<'_>, area: Rect) {
    let y = area.bottom() - 1;
    canvas.text(area.x, y, &bar.start_label, Ink::Faint);
    canvas.text(track.left + track.width + 1, y, &bar.end_label, Ink::Faint);
    let playhead = track.column(bar.now);
    for x in track.left..track.left + track.width {
        let mut stretches = bar.stretches.iter();
        let stretch =
            stretches.rfind(|it| (track.column(it.from)..=track.column(it.to)).contains(&x));
        let style = canvas.theme.style(stretch.map_or(Ink::Faint, |it| it.ink)).not_underlined();
        // An outage has its own shape, for screens without colours.
        let (sign, style) = match stretch {
            Some(_) if !canvas.theme.shows_hues() => ("═", style),
            _ if x < playhead => ("━", style),
            Some(_) => ("─", style),
            None => ("─", style.dim()),
        };
        canvas.styled(x, y, sign, style);
    }
    canvas.sign(playhead, y, '●', Ink::Strong);
    if area.height >= ROWS {
        draw_marks(bar, track, canvas, Rect { y: y - 1, height: 1, ..area });
    }
}

/// A label follows its sign, and may hide the signs of less important marks. Where another mark is
/// in the way, the label stands before its sign instead, if that room is free.
fn draw_marks(bar: &RunBar, track: &Track, canvas: &mut StageCanvas<'_>, row: Rect) {
    let mut taken: Vec<Range<u16>> = Vec::new();
    let mut unlabelled = Vec::new();
    for mark in &bar.marks {
        let x = track.column(mark.at);
        if taken.iter().any(|columns| columns.contains(&x)) {
            continue;
        }
        let next = taken.iter().map(|columns| columns.start).filter(|&start| start > x).min();
        let limit = next.map_or(row.right(), |start| start - LABEL_GAP);
        let mut end = canvas.text(x, row.y, "▾", mark.label.ink);
        match fitting(&mark.label, limit.saturating_sub(end)) {
            Some(label) => end = canvas.text(end, row.y, label, mark.label.ink) + LABEL_GAP,
            None => unlabelled.push((x, &mark.label)),
        }
        taken.push(x..end);
    }
    for (x, label) in unlabelled {
        let previous = taken.iter().map(|columns| columns.end).filter(|&end| end <= x).max();
        let room = x.saturating_sub(previous.map_or(row.x, |end| end + LABEL_GAP));
        if let Some(text) = fitting(label, room) {
            canvas.text(x - columns(text), row.y, text, label.ink);
        }
    }
}

/// Returns the time at a position: that of a mark in its column, if there is one.
pub(super) fn time_at(bar: &RunBar, track: &Track, area: Rect, at: Position) -> Option<i64> {
    if !area.contains(at) {
        return None;
    }
    let mark = bar.marks.iter().find(|mark| track.column(mark.at) == at.x);
    let column = at.x.saturating_sub(track.left).min(track.width - 1);
    let time = track.from + i64::from(column) * track.length / i64::from(track.width - 1);
    Some(mark.map_or(time, |mark| mark.at))
}
