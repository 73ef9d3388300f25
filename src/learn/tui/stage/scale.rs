//! The scale of the timeline: which column stands for a time, and the row that shows it.

use std::ops::Range;

use ratatui::layout::Rect;

use super::labels::Extent;
use super::{StageCanvas, columns, span_columns};
use crate::learn::player::stage::{FigureRow, OutageLane, TimeAxis, TimeMark};
use crate::learn::tui::theme::Ink;

/// The columns to the right of the scale, for one count of writes or for more. They do not follow
/// each digit, so that the scale stands still.
const NARROW_MARGIN: u16 = 15;
const WIDE_MARGIN: u16 = 27;
/// The columns to the left of the scale, if there is a lane.
const TITLE_WIDTH: u16 = 14;

/// Returns the rows with the writes of each client.
pub(super) fn strips(axis: &TimeAxis) -> &[FigureRow] {
    axis.writes.as_ref().map_or(&[], |writes| &writes.rows)
}

/// Returns the columns to the right of the scale that the counts of a strip need.
fn margin_for(strip: &FigureRow) -> u16 {
    let needed = span_columns(&strip.text) + 1;
    if needed <= NARROW_MARGIN { NARROW_MARGIN } else { needed.max(WIDE_MARGIN) }
}

fn seconds(time: i64) -> String {
    format!("{} s", time / 1_000_000)
}

/// The columns that stand for the time.
pub(super) struct AxisScale<'a> {
    pub axis: &'a TimeAxis,
    pub left: u16,
    pub width: u16,
}

impl<'a> AxisScale<'a> {
    pub fn new(axis: &'a TimeAxis, area: Rect) -> AxisScale<'a> {
        let mut gutter = columns(&seconds(axis.from));
        let mut margin = columns(&seconds(axis.to)) + 1;
        if axis.lane.is_some() {
            gutter = TITLE_WIDTH.max(area.width / 5);
            margin = NARROW_MARGIN;
        }
        for strip in strips(axis) {
            gutter = gutter.max(columns(&strip.label).min(area.width / 4));
            margin = margin.max(margin_for(strip));
        }
        let width = area.width.saturating_sub(gutter + 1 + margin).max(2);
        AxisScale { axis, left: area.x + gutter + 1, width }
    }

    fn column(&self, time: i64) -> u16 {
        let cell =
            (time - self.axis.from) * i64::from(self.width) / (self.axis.to - self.axis.from);
        self.left + cell.clamp(0, i64::from(self.width) - 1) as u16
    }

    pub fn right(&self) -> u16 {
        self.left + self.width
    }

    /// Returns the column of a mark or of the present, which leave the first one to the scale.
    pub fn inner_column(&self, time: i64) -> u16 {
        self.column(time).max(self.left + 1)
    }

    /// Returns the free columns to the right of a mark.
    fn room_after(&self, mark: &TimeMark) -> u16 {
        let x = self.inner_column(mark.at);
        let later = self.axis.marks.iter().filter(|other| other.at > mark.at).map(|other| other.at);
        let next = later.chain([self.axis.now]).map(|time| self.inner_column(time)).min();
        next.unwrap_or(x).saturating_sub(x + 1)
    }

    pub fn has_room_for(&self, mark: &TimeMark) -> bool {
        let is_latest = self.axis.marks.last().is_some_and(|last| last.at == mark.at);
        let ahead = self.right().saturating_sub(self.inner_column(self.axis.now) + 2);
        let room = self.room_after(mark).max(if is_latest { ahead } else { 0 });
        columns(&mark.label.text) + 2 <= room
    }

    pub fn extents<'l>(&self, lane: &'l OutageLane) -> Vec<Extent<'l>> {
        let mut extents = Vec::new();
        for phase in &lane.phases {
            extents.push(Extent {
                phase,
                first: self.column(phase.from),
                last: self.column(phase.to),
            });
        }
        extents
    }
}

/// The row of the scale. A text is left out if an earlier one has taken any of its columns.
pub(super) struct ScaleRow<'a> {
    scale: &'a AxisScale<'a>,
    y: u16,
    taken: Vec<Range<u16>>,
}

impl<'a> ScaleRow<'a> {
    /// Draws the line with its ends, and the signs for the present and the marks.
    pub fn draw(scale: &'a AxisScale<'a>, canvas: &mut StageCanvas<'_>, y: u16) -> ScaleRow<'a> {
        let axis = scale.axis;
        let now = scale.inner_column(axis.now);
        let end = scale.right() - 1;
        canvas.repeat(scale.left, y, '┄', scale.width, Ink::Faint);
        canvas.repeat(scale.left, y, '─', now - scale.left, Ink::Accent);
        let start = format!("{} ├", seconds(axis.from));
        canvas.text((scale.left + 1).saturating_sub(columns(&start)), y, &start, Ink::Faint);
        canvas.text(end, y, &format!("┤ {}", seconds(axis.to)), Ink::Faint);
        if axis.now <= axis.to {
            canvas.sign(now, y, '▸', Ink::Accent);
        }
        let mut signs = vec![scale.left, end, now];
        for mark in &axis.marks {
            let x = scale.inner_column(mark.at);
            canvas.sign(x, y, '◆', mark.label.ink);
            signs.push(x);
        }
        ScaleRow { scale, y, taken: signs.into_iter().map(|x| x..x + 1).collect() }
    }

    /// Writes a label after its mark, or else after the present. To the left of the mark, it would
    /// seem to belong to the one before.
    pub fn label_in_full(&mut self, mark: &TimeMark, canvas: &mut StageCanvas<'_>) {
        let places = [mark.at, self.scale.axis.now].map(|time| self.scale.inner_column(time) + 1);
        self.write(&places, &format!(" {} ", mark.label.text), mark.label.ink, canvas);
    }

    pub fn label_briefly(&mut self, mark: &TimeMark, canvas: &mut StageCanvas<'_>) {
        let first_word = mark.label.text.split(' ').next().unwrap_or_default();
        let x = self.scale.inner_column(mark.at) + 1;
        self.write(&[x], &format!(" {first_word} "), mark.label.ink, canvas);
    }

    pub fn add_ticks(&mut self, canvas: &mut StageCanvas<'_>) {
        let axis = self.scale.axis;
        for time in (axis.from..axis.to).step_by(axis.step as usize).skip(1) {
            let text = format!("┼ {} ", seconds(time));
            self.write(&[self.scale.column(time)], &text, Ink::Faint, canvas);
        }
    }

    /// Writes a text at the first of these columns where it has room, if any.
    fn write(&mut self, places: &[u16], text: &str, ink: Ink, canvas: &mut StageCanvas<'_>) {
        let mut places = places.iter().map(|&x| x..x + columns(text));
        if let Some(place) = places.find(|place| self.is_free(place)) {
            canvas.text(place.start, self.y, text, ink);
            self.taken.push(place);
        }
    }

    fn is_free(&self, place: &Range<u16>) -> bool {
        place.start >= self.scale.left
            && place.end <= self.scale.right()
            && self.taken.iter().all(|other| place.end <= other.start || other.end <= place.start)
    }
}
