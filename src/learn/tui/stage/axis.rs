//! Draws the timeline: a lane for each outage, the scale, and the writes beneath it. The same
//! column means the same time in all of them.

use ratatui::layout::Rect;

use super::labels::{self, Extent};
use super::scale::{AxisScale, ScaleRow, strips};
use super::{StageCanvas, columns, figure, fitting};
use crate::base::Lang;
use crate::learn::player::stage::{Gauge, OutageLane, TimeAxis, fold_lanes};
use crate::learn::tui::{theme::Ink, view::shorten};

/// How many rows each part gets.
#[derive(Clone, Copy, Default)]
pub(super) struct AxisRows {
    labels: u16,
    lane: u16,
    other_lanes: u16,
    scale: u16,
    /// For the labels of marks that have no room on the scale.
    marks: u16,
    strips: u16,
}

impl AxisRows {
    /// The durations of a lane's phases can stand in for the scale.
    pub fn least(axis: &TimeAxis) -> AxisRows {
        if axis.is_hidden {
            return AxisRows::default();
        }
        let lane = u16::from(axis.lane.is_some());
        let mut phases = axis.lane.iter().flat_map(|lane| &lane.phases);
        let needs_labels = phases.any(|phase| phase.lit || axis.lit);
        let is_lit = axis.writes.as_ref().is_some_and(|writes| writes.lit);
        let strips = if is_lit { strips(axis).len() as u16 } else { 0 };
        AxisRows {
            labels: u16::from(needs_labels),
            lane,
            scale: 1 - lane,
            strips,
            ..AxisRows::default()
        }
    }

    /// Adds further rows as far as the height allows, the most useful first. Beside another
    /// subject, the labels get no rows unless the text points at them.
    pub fn within(axis: &TimeAxis, width: u16, height: u16, is_aside: bool) -> AxisRows {
        let mut rows = AxisRows::least(axis);
        if axis.is_hidden || rows.total() > height {
            return AxisRows::default();
        }
        let area = Rect::new(0, 0, width, 1);
        let scale = AxisScale::new(axis, area);
        let extents = axis.lane.as_ref().map_or(Vec::new(), |lane| scale.extents(lane));
        let label_rows = (0..2).find(|&rows| labels::arrange(&extents, rows, 0, area).is_some());
        let is_plain = is_aside && rows.labels == 0;
        let label_rows = if is_plain { 0 } else { label_rows.unwrap_or(2) };
        let has_crowded_marks =
            !is_plain && axis.marks.iter().any(|mark| !scale.has_room_for(mark));
        if rows.total() < height {
            rows.labels = rows.labels.max(label_rows.min(1));
        }
        let mut free = height - rows.total();
        for (part, wanted) in [
            (&mut rows.scale, 1),
            (&mut rows.labels, label_rows),
            (&mut rows.strips, strips(axis).len() as u16),
            (&mut rows.other_lanes, axis.other_lanes.len() as u16),
            (&mut rows.marks, has_crowded_marks.into()),
        ] {
            let added = wanted.saturating_sub(*part).min(free);
            *part += added;
            free -= added;
        }
        rows
    }

    pub fn total(self) -> u16 {
        self.labels + self.lane + self.other_lanes + self.scale + self.marks + self.strips
    }
}

pub(super) fn draw(
    axis: &TimeAxis,
    rows: AxisRows,
    lang: Lang,
    canvas: &mut StageCanvas<'_>,
    area: Rect,
) {
    if area.height == 0 {
        return;
    }
    let scale = AxisScale::new(axis, area);
    let mut y = area.y + rows.labels;
    if let Some(lane) = &axis.lane {
        draw_lane(lane, &scale, canvas, Rect { y, ..area });
        labels::draw_all(&scale.extents(lane), rows.labels, canvas, Rect { y, ..area });
        y += 1;
    }
    let others = usize::from(rows.other_lanes);
    for lane in fold_lanes(&axis.other_lanes, others, lang).iter().rev().take(others) {
        draw_lane(lane, &scale, canvas, Rect { y, ..area });
        labels::draw_inside(&scale.extents(lane), canvas, y);
        y += 1;
    }
    if rows.scale > 0 {
        draw_scale(&scale, rows, canvas, Rect { y, ..area });
    }
    y += rows.scale + rows.marks;
    if axis.lit {
        for row in area.y..y {
            canvas.mark_margin(area, row);
        }
    }
    draw_strips(&scale, canvas, Rect { y, height: rows.strips, ..area });
}

fn draw_scale(scale: &AxisScale<'_>, rows: AxisRows, canvas: &mut StageCanvas<'_>, row: Rect) {
    let mut scale_row = ScaleRow::draw(scale, canvas, row.y);
    for mark in &scale.axis.marks {
        if scale.has_room_for(mark) {
            scale_row.label_in_full(mark, canvas);
        } else if rows.marks == 0 {
            scale_row.label_briefly(mark, canvas);
        }
    }
    scale_row.add_ticks(canvas);
    if rows.marks > 0 {
        draw_crowded_marks(scale, canvas, Rect { y: row.y + 1, ..row });
    }
}

fn draw_strips(scale: &AxisScale<'_>, canvas: &mut StageCanvas<'_>, area: Rect) {
    let axis = scale.axis;
    for (y, strip) in (area.y..area.bottom()).zip(strips(axis)) {
        let label = shorten(&strip.label, usize::from(scale.left - area.x - 1));
        canvas.text(area.x, y, &label, Ink::Strong);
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
