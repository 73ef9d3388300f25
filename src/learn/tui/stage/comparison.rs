//! Draws two runs above each other, with the table of their results, the caption and the run bar.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::run_bar::{self, Track};
use super::{StageCanvas, columns, fitting, guide, header, map, timeline};
use crate::learn::player::comparison::{ComparedRun, ComparisonFrame, ResultTable};
use crate::learn::player::stage::{FigureRoom, Phrase, Span};
use crate::learn::tui::{model::Model, theme::Ink, view::shorten};

/// The rows of a screen that are not for lanes, if its parts have blank rows between them.
const ROWS_BESIDES_LANES: u16 = 22;
const LEAST_LANES: u16 = 4;
const MOST_LANES: u16 = 8;
const MOST_CAPTION_ROWS: u16 = 3;
/// The least and the most blank columns before a column of the table.
const COLUMN_GAPS: (u16, u16) = (2, 8);

/// The rows of the parts whose height depends on the screen. They stay the same while it plays.
#[derive(Default)]
struct Rows {
    /// Above the first run, the second run, the table, the caption, the run bar and the keys.
    gaps: [u16; 6],
    map: u16,
    below_map: u16,
    lanes: u16,
    /// Whether the columns of the table have a row of their own below its title.
    headings: u16,
    caption: u16,
}

impl Rows {
    /// Gives the rows of an area to the parts that gain most from them.
    fn within(frame: &ComparisonFrame, height: u16) -> Rows {
        let has_map = u16::from(frame.runs.iter().any(|run| !run.maps.is_empty()));
        let lanes = frame.runs.iter().map(|run| run.figure.lanes.len()).max().unwrap_or(0) as u16;
        let mut rows = Rows { map: has_map, lanes, caption: 2, ..Rows::default() };
        let table = 3;
        let needed = 2 * (1 + rows.map + lanes) + table + rows.caption + run_bar::ROWS;
        let mut free = height.saturating_sub(needed);
        let mut grant = |each: u16, count: u16| {
            let granted = if each * count <= free { each } else { 0 };
            free -= granted * count;
            granted
        };
        for gap in [1, 2, 3, 0] {
            rows.gaps[gap] = grant(1, 1);
        }
        rows.below_map = grant(has_map, 2);
        rows.headings = grant(1, 1);
        for gap in [4, 5] {
            rows.gaps[gap] = grant(1, 1);
        }
        rows.caption += grant(MOST_CAPTION_ROWS - rows.caption, 1);
        rows.map += grant(has_map, 2);
        for gap in [1, 2, 3] {
            rows.gaps[gap] += grant(1, 1);
        }
        rows.map += grant(has_map, 2);
        rows
    }
}

/// Returns the screen without its margins, its header and its row of keys.
fn body(screen: Rect) -> Rect {
    Rect::new(1, 1, screen.width.saturating_sub(2), screen.height.saturating_sub(2))
}

fn frame(m: &Model, screen: Rect) -> Option<ComparisonFrame> {
    let lanes = screen.height.saturating_sub(ROWS_BESIDES_LANES) / 2;
    let lanes = lanes.clamp(LEAST_LANES, MOST_LANES).into();
    m.comparison_frame(FigureRoom { columns: body(screen).width, lanes })
}

pub(super) fn draw(m: &Model, buffer: &mut Buffer) {
    let Some(frame) = frame(m, buffer.area) else { return };
    let area = body(buffer.area);
    let mut canvas = StageCanvas { buffer, theme: m.theme };
    header::draw_for_two_runs(m, &frame, &mut canvas, Rect { y: 0, height: 1, ..area });
    let rows = Rows::within(&frame, area.height);
    let mut y = area.y;
    for (run, gap) in frame.runs.iter().zip(rows.gaps) {
        y = draw_run(run, &rows, &mut canvas, Rect { y: y + gap, height: 1, ..area });
    }
    if let Some(table) = &frame.table {
        let row = Rect { y: y + rows.gaps[2], height: 1, ..area };
        y = draw_table(table, &rows, &mut canvas, row);
    }
    let caption = Rect { y: y + rows.gaps[3], height: rows.caption, ..area };
    guide::draw(&caption_lines(&frame.caption, caption), &mut canvas, caption);
    if let Some((bar, (track, bar_area))) = frame.bar.as_ref().zip(bar_place(&frame, area)) {
        let mut bar = bar.clone();
        // The line is as wide as the lanes, so its end is named above it.
        let end_label = std::mem::take(&mut bar.end_label);
        run_bar::draw(&bar, &track, &mut canvas, bar_area);
        let width = columns(&end_label) + 1;
        let label = Rect { x: area.right() - width, width, height: 1, ..bar_area };
        if canvas.is_blank(label) {
            canvas.text(label.x + 1, label.y, &end_label, Ink::Faint);
        }
    }
}

fn bar_place(frame: &ComparisonFrame, area: Rect) -> Option<(Track, Rect)> {
    let figure = &frame.runs.first()?.figure;
    let track = Track::new(frame.bar.as_ref()?, area.x + figure.gutter, figure.width);
    let y = area.bottom().saturating_sub(run_bar::ROWS + Rows::within(frame, area.height).gaps[5]);
    Some((track, Rect { y, height: run_bar::ROWS, ..area }))
}

/// Returns the time at a position on the run bar.
pub(super) fn time_at(m: &Model, at: Position) -> Option<i64> {
    let frame = frame(m, m.area())?;
    let (track, area) = bar_place(&frame, body(m.area()))?;
    run_bar::time_at(frame.bar.as_ref()?, &track, area, at)
}

/// Draws a run from `row` on, and returns the row after it.
fn draw_run(run: &ComparedRun, rows: &Rows, canvas: &mut StageCanvas<'_>, row: Rect) -> u16 {
    let shortest_headline = run.headline.forms.last().map_or(0, |form| columns(form));
    let name = within(&run.name, row.width.saturating_sub(shortest_headline + 3));
    let headline = within(&run.headline, row.width.saturating_sub(columns(&name) + 3));
    let title = Rect { width: row.width - columns(&headline) - 1, ..row };
    canvas.title(title, &name, None, false);
    canvas.text(title.right() + 1, row.y, &headline, run.headline.ink);

    let figure = &run.figure;
    let map_rows = rows.map + rows.below_map;
    let count = (run.maps.len() as u16).min(map_rows);
    let height = if count > 1 { map_rows / count } else { rows.map };
    for (index, shown) in run.maps.iter().enumerate().take(count.into()) {
        let bar = Rect::new(
            row.x + figure.gutter,
            row.y + 1 + index as u16 * height,
            figure.width,
            height,
        );
        let name = if shown.title.is_empty() { &run.maps_name } else { &shown.title };
        let name = shorten(name, figure.gutter.saturating_sub(1).into());
        canvas.text(row.x, bar.y + (height - 1) / 2, &name, Ink::Faint);
        map::draw_bar(shown, index, &run.writes, canvas, bar);
    }
    let lanes = Rect { y: row.y + 1 + map_rows, height: rows.lanes, ..row };
    timeline::draw_lanes(figure, canvas, lanes);
    lanes.bottom()
}

/// Returns the longest form that fits, or else the beginning of the shortest.
fn within(phrase: &Phrase, room: u16) -> String {
    let form = fitting(phrase, room).or(phrase.forms.last().map(String::as_str));
    shorten(form.unwrap_or_default(), room.into())
}

/// Draws the table from `row` on, and returns the row after it.
fn draw_table(table: &ResultTable, rows: &Rows, canvas: &mut StageCanvas<'_>, row: Rect) -> u16 {
    let mut widths = Vec::from_iter(table.columns.iter().map(|name| columns(name)));
    for result in &table.rows {
        for (width, cell) in widths.iter_mut().zip(&result.cells) {
            *width = columns(&cell.text).max(*width);
        }
    }
    let (least_gap, most_gap) = COLUMN_GAPS;
    let count = widths.len() as u16;
    let room = row.width.saturating_sub(widths.iter().sum());
    let name_room = room.saturating_sub(count * least_gap);
    let names = Vec::from_iter(table.rows.iter().map(|result| within(&result.name, name_room)));
    let name_width =
        names.iter().chain([&table.title]).map(|name| columns(name)).max().unwrap_or(0);
    let gap = (room.saturating_sub(name_width) / count).clamp(least_gap, most_gap);

    if rows.headings > 0 {
        canvas.title(row, &table.title, None, false);
    } else {
        canvas.text(row.x, row.y, &table.title, Ink::Strong);
    }
    let top = row.y + rows.headings;
    for (y, name) in (top + 1..).zip(&names) {
        canvas.text(row.x, y, name, Ink::Strong);
    }
    let mut right = row.x + name_width;
    for (index, (heading, width)) in table.columns.iter().zip(widths).enumerate() {
        right += gap + width;
        canvas.text(right - columns(heading), top, heading, Ink::Faint);
        for (y, result) in (top + 1..).zip(&table.rows) {
            let cell = &result.cells[index];
            canvas.text(right - columns(&cell.text), y, &cell.text, cell.ink);
        }
    }
    top + 1 + table.rows.len() as u16
}

/// Returns the lines of as many whole sentences as fit.
fn caption_lines(sentences: &[Span], area: Rect) -> Vec<Span> {
    let mut lines = Vec::new();
    for sentence in sentences {
        let more = guide::wrapped(sentence, (area.width - guide::MARGIN).into());
        if lines.is_empty() || lines.len() + more.len() <= area.height.into() {
            lines.extend(more);
        }
    }
    lines.truncate(area.height.into());
    lines
}
