//! Draws a figure along time: a title, the phases or the ticks, and lanes of filled bands.

use std::ops::Range;

use ratatui::layout::Rect;
use ratatui::style::Color;

use super::{StageCanvas, columns, fitting};
use crate::player::stage::{DURATION_WIDTH, LaneMessage, PhaseColumn, TimeFigure, Tone};
use crate::tui::{lesson::wrap::wrap, theme::Ink};
use engine::base::tr;

/// The left edge of a band or a column.
const EDGE: &str = "▏";
/// The columns at the end of the title that are left for the tabs.
const TAB_COLUMNS: u16 = 12;

/// The rows of each part below the title. A part is either whole or absent.
#[derive(Clone, Copy, Default)]
pub(super) struct TimeRows {
    bar: u16,
    below_bar: u16,
    /// The names of the phases, or the ticks. Durations that do not fit beside them get a row.
    headings: u16,
    durations: u16,
    rules: u16,
    lanes: u16,
    /// Between the lanes, for the messages.
    gaps: u16,
    missing: u16,
    /// Whether a lesson points at the bar. Otherwise it only gets a row that is left over.
    is_bar_needed: bool,
}

impl TimeRows {
    /// Returns the parts that fit into an area, the most useful first.
    pub fn within(figure: &TimeFigure, width: u16, height: u16) -> TimeRows {
        let has_phases = u16::from(!figure.phases.is_empty());
        let is_crowded = figure.phases.iter().any(|phase| !has_room_for_duration(phase));
        let lanes = figure.lanes.len() as u16;
        let mut rows = TimeRows::default();
        let mut free = height.saturating_sub(1);
        let mut grant = |wanted: u16| {
            let granted = if wanted <= free { wanted } else { 0 };
            free -= granted;
            granted
        };
        rows.headings = grant(1);
        rows.missing = grant(missing_lines(figure, width).len() as u16);
        let are_lanes_lit = figure.lanes.iter().any(|lane| lane.lit);
        if are_lanes_lit {
            rows.lanes = grant(lanes);
        }
        rows.durations = grant(is_crowded.into());
        rows.is_bar_needed = figure.lit || figure.phases.iter().any(|phase| phase.lit);
        if rows.is_bar_needed {
            rows.bar = grant(has_phases);
        }
        if !are_lanes_lit {
            rows.lanes = grant(lanes);
        }
        if !rows.is_bar_needed {
            rows.bar = grant(has_phases);
        }
        if rows.lanes > 0 {
            rows.gaps = grant(has_phases * lanes);
            rows.rules = grant(has_phases);
            rows.below_bar = grant(has_phases * rows.gaps.min(1));
        }
        rows
    }

    pub fn total(self) -> u16 {
        let spare_bar = if self.is_bar_needed { 0 } else { self.bar };
        self.besides_lanes() + spare_bar + self.below_bar + self.rules + self.lanes + self.gaps
    }

    /// Returns the rows that a plain figure has in addition to its lanes.
    pub fn besides_lanes(self) -> u16 {
        let bar = if self.is_bar_needed { self.bar } else { 0 };
        1 + bar + self.headings + self.durations + self.missing
    }

    /// Returns the rows without which the figure would not show what the lesson points at.
    pub fn pointed_at(figure: &TimeFigure, width: u16) -> u16 {
        let all = TimeRows::within(figure, width, u16::MAX);
        if figure.lanes.iter().any(|lane| lane.lit) {
            all.besides_lanes() + all.lanes.min(super::layout::LEAST_LANES)
        } else if figure.lit || figure.phases.iter().any(|phase| phase.lit) {
            all.besides_lanes()
        } else {
            figure.is_tally_lit.into()
        }
    }
}

fn has_room_for_duration(phase: &PhaseColumn) -> bool {
    let took = columns(&phase.took).max(DURATION_WIDTH);
    columns(&phase.name) + took + 3 <= phase.to - phase.from
}

fn missing_lines(figure: &TimeFigure, width: u16) -> Vec<String> {
    figure.missing.as_ref().map_or(Vec::new(), |text| wrap(&text.replace('`', ""), width.into()))
}

pub(super) fn draw(figure: &TimeFigure, canvas: &mut StageCanvas<'_>, area: Rect) {
    if area.height == 0 {
        return;
    }
    let rows = TimeRows::within(figure, area.width, area.height);
    let left = area.x + figure.gutter;
    draw_title(figure, canvas, area);
    let mut y = area.y + 1;
    if rows.bar > 0 {
        canvas.text(area.x, y, &figure.scale_name, Ink::Faint);
        draw_bar(figure, canvas, left, y);
        y += 1 + rows.below_bar;
    }
    if rows.headings > 0 {
        draw_headings(figure, rows, canvas, left, y);
        y += 1 + rows.durations + rows.rules;
    }
    let body = Rect { y, height: rows.gaps + rows.lanes, ..area };
    let step = 1 + rows.gaps.min(1);
    let lane_y = |lane: usize| body.y + step * (lane as u16 + 1) - 1;
    draw_now(figure, canvas, body);
    for index in 0..usize::from(rows.lanes) {
        draw_lane(figure, index, canvas, Rect { y: lane_y(index), ..area });
    }
    if rows.gaps > 0 {
        let placed = |it: &LaneMessage| (left + it.x, lane_y(it.from), lane_y(it.to));
        for message in &figure.messages {
            draw_message_line(message, placed(message), canvas);
        }
        for message in &figure.messages {
            label_message(message, placed(message), canvas, left..area.right());
        }
    }
    let missing = missing_lines(figure, area.width);
    for (y, line) in (body.bottom()..body.bottom() + rows.missing).zip(missing) {
        canvas.text(area.x, y, &line, Ink::Warn);
    }
    if figure.lit {
        for y in area.y..area.y + rows.total() {
            canvas.mark_margin(area, y);
        }
    }
}

/// Draws only the lanes, one in each row of the area.
pub(super) fn draw_lanes(figure: &TimeFigure, canvas: &mut StageCanvas<'_>, area: Rect) {
    draw_now(figure, canvas, Rect { height: area.height.min(figure.lanes.len() as u16), ..area });
    for (index, row) in area.rows().take(figure.lanes.len()).enumerate() {
        draw_lane(figure, index, canvas, row);
    }
}

/// The choice among several failovers and the tally stand at the right, before the tabs.
fn draw_title(figure: &TimeFigure, canvas: &mut StageCanvas<'_>, mut row: Rect) {
    canvas.title(row, "", None, false);
    row.width = row.width.saturating_sub(TAB_COLUMNS);
    if let Some((index, count)) = figure.choice {
        let text = tr!(" {} of {count} ", " 第 {}/{count} 次 ", index + 1);
        row.width = row.width.saturating_sub(columns(&text) + 3);
        let x = canvas.text(row.right(), row.y, " ^O", Ink::Accent);
        canvas.text(x, row.y, &text, Ink::Text);
    }
    if let Some(tally) = &figure.tally {
        let room = row.width.saturating_sub(columns(&figure.name) + 3);
        let title = figure.title.as_ref().map_or(0, |title| columns(&title.forms[0]) + 1);
        let shortest = tally.forms.last().map(String::as_str).filter(|text| columns(text) <= room);
        if let Some(text) = fitting(tally, room.saturating_sub(title)).or(shortest) {
            row.width -= columns(text) + 2;
            canvas.text(row.right(), row.y, &" ".repeat(usize::from(columns(text)) + 2), Ink::Text);
            canvas.label(row.right() + 1, row.y, text, tally.ink, figure.is_tally_lit);
        }
    }
    canvas.text(row.x, row.y, &" ".repeat(row.width.into()), Ink::Text);
    canvas.title(row, &figure.name, figure.title.as_ref(), figure.lit);
}

fn draw_bar(figure: &TimeFigure, canvas: &mut StageCanvas<'_>, left: u16, y: u16) {
    for (index, phase) in figure.phases.iter().enumerate() {
        let style =
            if phase.lit { canvas.theme.solid(Ink::Voice) } else { canvas.theme.bar(index) };
        let area = Rect::new(left + phase.true_from, y, phase.true_to - phase.true_from, 1);
        canvas.fill(area, ' ', style);
        canvas.styled(area.x, y, &phase.true_label, style);
    }
}

fn draw_headings(
    figure: &TimeFigure,
    rows: TimeRows,
    canvas: &mut StageCanvas<'_>,
    left: u16,
    y: u16,
) {
    draw_ticks(figure, canvas, left, y);
    for phase in &figure.phases {
        let x = left + phase.from;
        for y in y..=y + rows.durations + rows.rules {
            canvas.text(x, y, EDGE, Ink::Faint);
        }
        let has_begun = !phase.took.is_empty();
        let ink = if has_begun { Ink::Strong } else { Ink::Faint };
        let end = canvas.label(x + 1, y, &phase.name, ink, phase.lit);
        if rows.durations > 0 {
            canvas.text(x + 1, y + 1, &phase.took, phase.took_ink);
        } else if has_room_for_duration(phase) {
            canvas.text(end + 1, y, &phase.took, phase.took_ink);
        }
        if rows.rules > 0 {
            canvas.text(x + 1, y + rows.durations + 1, &phase.rule, Ink::Faint);
        }
    }
}

fn draw_now(figure: &TimeFigure, canvas: &mut StageCanvas<'_>, area: Rect) {
    let Some(now) = figure.now.filter(|now| *now < figure.width) else { return };
    for row in area.rows() {
        canvas.text(area.x + figure.gutter + now, row.y, EDGE, Ink::Warn);
    }
}

fn draw_lane(figure: &TimeFigure, index: usize, canvas: &mut StageCanvas<'_>, row: Rect) {
    let lane = &figure.lanes[index];
    let [name, role] = &lane.name;
    let end = canvas.styled(row.x, row.y, &name.text, canvas.theme.style(name.ink).bold());
    canvas.text(end + 1, row.y, &role.text, role.ink);
    let left = row.x + figure.gutter;
    for span in &lane.spans {
        let style = canvas.theme.band(span.tone, index);
        let x = left + span.from;
        let is_solid = matches!(span.tone, Tone::Owner(_));
        // Where bands have no ground, a line shows how long they last.
        let has_ground = is_solid || canvas.theme.panel() != Color::Reset;
        let filler = match span.tone {
            _ if has_ground => ' ',
            Tone::Harm => '━',
            _ => '─',
        };
        canvas.fill(Rect::new(x, row.y, span.to - span.from, 1), filler, style);
        canvas.styled(x, row.y, if is_solid { " " } else { EDGE }, style);
        let end = canvas.styled(x + 1, row.y, &span.label, style);
        if end < left + span.to && !span.label.is_empty() {
            canvas.styled(end, row.y, " ", style);
        }
    }
    if lane.lit {
        canvas.mark_margin(row, row.y);
    }
}

/// Returns the row beside the receiver's lane in which a message has its head.
fn head_row(from: u16, to: u16) -> u16 {
    if from < to { to - 1 } else { to + 1 }
}

fn draw_message_line(
    message: &LaneMessage,
    (x, from, to): (u16, u16, u16),
    canvas: &mut StageCanvas<'_>,
) {
    for y in (from.min(to) + 1..from.max(to)).step_by(2) {
        if y == head_row(from, to) {
            canvas.sign(x, y, if from < to { '↓' } else { '↑' }, message.label.ink);
        } else if canvas.is_blank(Rect::new(x, y, 1, 1)) {
            canvas.sign(x, y, '│', message.label.ink);
        }
    }
}

/// Writes a message's label to the right of its head, or else to the left.
fn label_message(
    message: &LaneMessage,
    (x, from, to): (u16, u16, u16),
    canvas: &mut StageCanvas<'_>,
    room: Range<u16>,
) {
    let width = columns(&message.label.text) + 2;
    for start in [x + 1, x.saturating_sub(width)] {
        let area = Rect::new(start, head_row(from, to), width, 1);
        if start >= room.start && area.right() <= room.end && canvas.is_blank(area) {
            canvas.text(start + 1, area.y, &message.label.text, message.label.ink);
            return;
        }
    }
}

pub(super) fn draw_ticks(figure: &TimeFigure, canvas: &mut StageCanvas<'_>, left: u16, y: u16) {
    for tick in &figure.ticks {
        canvas.text(left + tick.x, y, &tick.label.text, tick.label.ink);
        if tick.is_time {
            canvas.text(left + tick.x, y, EDGE, tick.label.ink);
        }
    }
}
