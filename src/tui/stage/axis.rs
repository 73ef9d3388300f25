//! Draws the timeline: a lane for each outage, the scale, and the writes beneath it. The same
//! column means the same time in all of them.

use ratatui::layout::Rect;

use super::labels::{self, Extent};
use super::scale::{AxisScale, ScaleRow, strips};
use super::{StageCanvas, columns, figure, fitting};
use crate::base::Lang;
use crate::player::stage::{FigureRow, Gauge, OutageLane, Texture, TimeAxis, fold_lanes};
use crate::tui::{theme::Ink, view::shorten};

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
        let area = Rect::new(0, 0, width, 1);
        let scale = AxisScale::new(axis, area);
        let extents = axis.lane.as_ref().map_or(Vec::new(), |lane| scale.extents(lane));
        let fit_one_row = |most_short| labels::arrange(&extents, 1, most_short, area).is_some();
        if rows.free(height) > 0 && !fit_one_row(extents.len()) {
            rows.labels = 2;
        }
        if rows.free(height) > 0 && axis.marks.iter().any(|mark| !scale.has_room_for(mark)) {
            rows.marks = 1;
        }
        let all_strips = strips(axis).len() as u16;
        if rows.free(height) + rows.strips >= all_strips {
            rows.strips = all_strips;
        }
        rows.other_lanes += rows.free(height).saturating_sub(spared);
        rows.other_lanes = rows.other_lanes.min(axis.other_lanes.len() as u16);
        if rows.free(height) > spared && !fit_one_row(0) {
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

    fn free(self, height: u16) -> u16 {
        height.saturating_sub(self.total())
    }

    pub fn total(self) -> u16 {
        let labelled_lane = u16::from(self.labels > 0);
        self.labels + labelled_lane + self.other_lanes + self.scale + self.marks + self.strips
    }
}

fn has_losses(strip: &FigureRow) -> bool {
    let Some(Gauge::Bar(segments)) = &strip.gauge else { return false };
    segments.iter().any(|segment| segment.texture == Texture::Lost)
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
