//! Draws the timeline: a lane for each outage, the scale, and the writes beneath it. The same
//! column means the same time in all of them.

use std::ops::Range;

use ratatui::layout::Rect;

use super::labels::{self, Extent};
use super::{StageCanvas, columns, figure, fitting, span_columns};
use crate::base::Lang;
use crate::player::stage::{FigureRow, Gauge, OutageLane, Texture, TimeAxis, TimeMark, fold_lanes};
use crate::tui::{theme::Ink, view::shorten};

/// The columns to the right of the scale, for one count of writes or for more. They do not follow
/// each digit, so that the scale stands still.
const NARROW_MARGIN: u16 = 15;
const WIDE_MARGIN: u16 = 27;
/// The columns to the left of the scale, if there is a lane.
const TITLE_WIDTH: u16 = 14;

/// How many rows each part gets. The lane below the labels has one.
#[derive(Clone, Copy)]
pub(super) struct AxisRows {
    labels: u16,
    other_lanes: u16,
    scale: u16,
    /// For the labels of marks that have no room on the scale.
    marks: u16,
    strips: u16,
}

impl AxisRows {
    pub fn least(axis: &TimeAxis) -> AxisRows {
        let is_lit = axis.writes.as_ref().is_some_and(|writes| writes.lit);
        let with_losses = strips(axis).iter().filter(|strip| has_losses(strip)).count();
        AxisRows {
            labels: u16::from(axis.lane.is_some()),
            other_lanes: u16::from(!axis.other_lanes.is_empty()),
            scale: u16::from(!axis.is_hidden),
            marks: 0,
            strips: if is_lit { strips(axis).len() } else { with_losses } as u16,
        }
    }

    /// Adds the writes, then further lanes, then a second row of labels. The last two leave
    /// `spared` rows free. Labels that would not all find a place come first.
    pub fn within(axis: &TimeAxis, width: u16, height: u16, spared: u16) -> AxisRows {
        let mut rows = AxisRows::least(axis);
        let free = |rows: AxisRows| height.saturating_sub(rows.total());
        let area = Rect::new(0, 0, width, 1);
        let scale = AxisScale::new(axis, area);
        let extents = axis.lane.as_ref().map_or(Vec::new(), |lane| scale.extents(lane));
        let fit_one_row = |most_short| labels::arrange(&extents, 1, most_short, area).is_some();
        if free(rows) > 0 && !fit_one_row(extents.len()) {
            rows.labels = 2;
        }
        if free(rows) > 0 && axis.marks.iter().any(|mark| !scale.has_room_for(mark)) {
            rows.marks = 1;
        }
        let all_strips = strips(axis).len() as u16;
        if free(rows) + rows.strips >= all_strips {
            rows.strips = all_strips;
        }
        rows.other_lanes += free(rows).saturating_sub(spared);
        rows.other_lanes = rows.other_lanes.min(axis.other_lanes.len() as u16);
        if free(rows) > spared && !fit_one_row(0) {
            rows.labels = 2;
        }
        rows
    }

    /// Returns the further row that phases need if their labels do not fit into one.
    pub fn for_more_labels(axis: &TimeAxis, width: u16) -> u16 {
        let area = Rect::new(0, 0, width, 1);
        let scale = AxisScale::new(axis, area);
        let is_crowded = |lane| labels::arrange(&scale.extents(lane), 1, 0, area).is_none();
        u16::from(axis.lane.as_ref().is_some_and(is_crowded))
    }

    pub fn total(self) -> u16 {
        let labelled_lane = u16::from(self.labels > 0);
        self.labels + labelled_lane + self.other_lanes + self.scale + self.marks + self.strips
    }
}

fn strips(axis: &TimeAxis) -> &[FigureRow] {
    axis.writes.as_ref().map_or(&[], |writes| &writes.rows)
}

fn has_losses(strip: &FigureRow) -> bool {
    let Some(Gauge::Bar(segments)) = &strip.gauge else { return false };
    segments.iter().any(|segment| segment.texture == Texture::Lost)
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
struct AxisScale<'a> {
    axis: &'a TimeAxis,
    left: u16,
    width: u16,
}

impl<'a> AxisScale<'a> {
    fn new(axis: &'a TimeAxis, area: Rect) -> AxisScale<'a> {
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

    fn right(&self) -> u16 {
        self.left + self.width
    }

    /// Returns the column of a mark or of the present, which leave the first one to the scale.
    fn inner_column(&self, time: i64) -> u16 {
        self.column(time).max(self.left + 1)
    }

    /// Returns the free columns to the right of a mark.
    fn room_after(&self, mark: &TimeMark) -> u16 {
        let x = self.inner_column(mark.at);
        let later = self.axis.marks.iter().filter(|other| other.at > mark.at).map(|other| other.at);
        let next = later.chain([self.axis.now]).map(|time| self.inner_column(time)).min();
        next.unwrap_or(x).saturating_sub(x + 1)
    }

    fn has_room_for(&self, mark: &TimeMark) -> bool {
        let is_latest = self.axis.marks.last().is_some_and(|last| last.at == mark.at);
        let ahead = self.right().saturating_sub(self.inner_column(self.axis.now) + 2);
        let room = self.room_after(mark).max(if is_latest { ahead } else { 0 });
        columns(&mark.label.text) + 2 <= room
    }

    fn extents<'l>(&self, lane: &'l OutageLane) -> Vec<Extent<'l>> {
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

pub(super) fn draw(
    axis: &TimeAxis,
    rows: AxisRows,
    lang: Lang,
    canvas: &mut StageCanvas<'_>,
    area: Rect,
) {
    if axis.is_hidden {
        return;
    }
    let scale = AxisScale::new(axis, area);
    let mut y = area.y + rows.labels;
    if let Some(lane) = &axis.lane {
        draw_lane(lane, &scale, canvas, Rect { y, ..area });
        labels::draw_all(&scale.extents(lane), rows.labels, canvas, Rect { y, ..area });
        y += 1;
    }
    for lane in fold_lanes(&axis.other_lanes, usize::from(rows.other_lanes), lang).iter().rev() {
        draw_lane(lane, &scale, canvas, Rect { y, ..area });
        labels::draw_inside(&scale.extents(lane), canvas, y);
        y += 1;
    }
    let mut scale_row = ScaleRow::draw(&scale, canvas, y);
    for mark in &axis.marks {
        if scale.has_room_for(mark) {
            scale_row.label_in_full(mark, canvas);
        } else if rows.marks == 0 {
            scale_row.label_briefly(mark, canvas);
        }
    }
    scale_row.add_ticks(canvas);
    if rows.marks > 0 {
        y += 1;
        draw_crowded_marks(&scale, canvas, Rect { y, ..area });
    }
    if axis.lit {
        for row in area.y..=y {
            canvas.mark_margin(area, row);
        }
    }
    draw_strips(&scale, rows, canvas, Rect { y: y + 1, ..area });
}

/// Draws the writes of all clients or, if there are too few rows, of those with losses.
fn draw_strips(scale: &AxisScale<'_>, rows: AxisRows, canvas: &mut StageCanvas<'_>, area: Rect) {
    let axis = scale.axis;
    let has_all = usize::from(rows.strips) == strips(axis).len();
    let shown = strips(axis).iter().filter(|strip| has_all || has_losses(strip));
    for (y, strip) in (area.y..).zip(shown) {
        canvas.text(
            area.x,
            y,
            &shorten(&strip.label, usize::from(scale.left - area.x - 1)),
            Ink::Strong,
        );
        if let Some(Gauge::Bar(segments)) = &strip.gauge {
            canvas.spans(scale.left, y, &figure::bar_spans(segments, scale.width));
        }
        canvas.spans(scale.right() + 1, y, &strip.text);
        if axis.writes.as_ref().is_some_and(|writes| writes.lit) {
            canvas.mark_margin(area, y);
        }
    }
}

fn draw_lane(lane: &OutageLane, scale: &AxisScale<'_>, canvas: &mut StageCanvas<'_>, row: Rect) {
    let title = fitting(&lane.title, scale.left - row.x - 1).unwrap_or_default();
    canvas.text(row.x, row.y, title, lane.title.ink);
    for (index, Extent { phase, first, last }) in scale.extents(lane).into_iter().enumerate() {
        canvas.repeat(first, row.y, if phase.lit { '█' } else { '━' }, last - first, phase.ink);
        canvas.sign(first, row.y, if index == 0 { '┣' } else { '╋' }, phase.ink);
        canvas.sign(last, row.y, if phase.is_over { '┫' } else { '▸' }, phase.ink);
    }
    if lane.phases[0].from < scale.axis.from {
        canvas.sign(scale.left, row.y, '◂', Ink::Faint);
    }
}

/// The row of the scale. A text is left out if an earlier one has taken any of its columns.
struct ScaleRow<'a> {
    scale: &'a AxisScale<'a>,
    y: u16,
    taken: Vec<Range<u16>>,
}

impl<'a> ScaleRow<'a> {
    /// Draws the line with its ends, and the signs for the present and the marks.
    fn draw(scale: &'a AxisScale<'a>, canvas: &mut StageCanvas<'_>, y: u16) -> ScaleRow<'a> {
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
    fn label_in_full(&mut self, mark: &TimeMark, canvas: &mut StageCanvas<'_>) {
        let places = [mark.at, self.scale.axis.now].map(|time| self.scale.inner_column(time) + 1);
        self.write(&places, &format!(" {} ", mark.label.text), mark.label.ink, canvas);
    }

    fn label_briefly(&mut self, mark: &TimeMark, canvas: &mut StageCanvas<'_>) {
        let first_word = mark.label.text.split(' ').next().unwrap_or_default();
        let x = self.scale.inner_column(mark.at) + 1;
        self.write(&[x], &format!(" {first_word} "), mark.label.ink, canvas);
    }

    fn add_ticks(&mut self, canvas: &mut StageCanvas<'_>) {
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

/// Hangs the labels for which the scale has no room below their marks, the latest first.
fn draw_crowded_marks(scale: &AxisScale<'_>, canvas: &mut StageCanvas<'_>, row: Rect) {
    let mut free_until = row.right();
    for mark in scale.axis.marks.iter().rev().filter(|mark| !scale.has_room_for(mark)) {
        let x = scale.inner_column(mark.at);
        let label = &mark.label.text;
        let wide = columns(label) + 2;
        if x + wide < free_until {
            canvas.text(x, row.y, &format!("╰ {label}"), mark.label.ink);
            free_until = x;
        } else if x < free_until && x + 1 >= row.x + wide {
            free_until = x + 1 - wide;
            canvas.text(free_until, row.y, &format!("{label} ╯"), mark.label.ink);
        }
    }
}
