//! Draws two runs above each other, with the table of their results, the caption and the run bar.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::run_bar::{self, Track};
use super::{StageCanvas, columns, fitting, guide, header, map, timeline};
use crate::player::comparison::{ComparedRun, ComparisonFrame, ResultTable};
use crate::player::run_bar::RunBar;
use crate::player::stage::{FigureRoom, Phrase, Span, TimeFigure};
use crate::tui::{model::Model, theme::Ink, view::shorten};

/// The rows of a screen that are not for lanes, if its parts have blank rows between them.
const ROWS_BESIDES_LANES: u16 = 22;
const LEAST_LANES: u16 = 4;
const MOST_LANES: u16 = 8;
/// The headings, and a row for each run.
const TABLE_ROWS: u16 = 3;
/// The least and the most blank columns before a column of the table.
const COLUMN_GAPS: (u16, u16) = (2, 8);

/// The rows of the parts whose height depends on the screen.
#[derive(Default)]
struct Rows {
    below_header: u16,
    map: u16,
    /// The second map of a partition takes this row.
    below_map: u16,
    axis: u16,
    lanes: u16,
    between_lanes: u16,
    /// After each run.
    below_run: [u16; 2],
    /// Whether the title of the table has a row of its own.
    table_title: u16,
    below_table: u16,
    caption: u16,
    below_caption: u16,
    bar: u16,
    below_bar: u16,
}

impl Rows {
    /// Gives the rows of an area to the parts that gain most from them.
    fn within(frame: &ComparisonFrame, height: u16) -> Rows {
        let has_map = u16::from(frame.runs.iter().any(|run| !run.maps.is_empty()));
        let lanes = frame.runs.iter().map(|run| run.figure.lanes.len()).max().unwrap_or(0) as u16;
        let mut rows = Rows { lanes, caption: 1, bar: 1, ..Rows::default() };
        let needed = 2 * (1 + lanes) + TABLE_ROWS + rows.caption + rows.bar;
        let mut free = height.saturating_sub(needed);
        let mut grant = |each: u16, count: u16| {
            let granted = if each * count <= free { each } else { 0 };
            free -= granted * count;
            granted
        };
        rows.caption += grant(1, 1);
        rows.map = grant(has_map, 2);
        rows.bar += grant(run_bar::ROWS - rows.bar, 1);
        rows.below_run = [grant(1, 1), grant(1, 1)];
        rows.below_table = grant(1, 1);
        rows.below_header = grant(1, 1);
        rows.below_map = grant(rows.map, 2);
        rows.table_title = grant(1, 1);
        rows.below_caption = grant(1, 1);
        rows.below_bar = grant(1, 1);
        rows.axis = grant(1, 2);
        rows.caption += grant(1, 1);
        rows.between_lanes = grant(1, 2 * lanes.saturating_sub(1));
        rows.map += grant(has_map, 2);
        rows.below_run = rows.below_run.map(|rows| rows + grant(1, 1));
        rows.map += grant(has_map, 2);
        rows
    }

    fn bar_area(&self, area: Rect) -> Rect {
        Rect {
            y: area.bottom().saturating_sub(self.bar + self.below_bar),
            height: self.bar,
            ..area
        }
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
    let mut y = area.y + rows.below_header;
    for (run, gap) in frame.runs.iter().zip(rows.below_run) {
        y = draw_run(run, &rows, &mut canvas, Rect { y, height: 1, ..area }) + gap;
    }
    if let Some(table) = &frame.table {
        draw_table(table, &rows, &mut canvas, Rect { y, height: 1, ..area });
    }
    let bar_area = rows.bar_area(area);
    let y = bar_area.y.saturating_sub(rows.below_caption + rows.caption);
    let caption = Rect { y, height: rows.caption, ..area };
    guide::draw(&caption_lines(&frame.caption, caption), &mut canvas, caption);
    if let Some((bar, track)) = frame.bar.as_ref().zip(track(&frame, area)) {
        // The line is as wide as the lanes, so its end is named above it.
        let line = RunBar { end_label: String::new(), ..bar.clone() };
        run_bar::draw(&line, &track, &mut canvas, bar_area);
        let width = columns(&bar.end_label) + 1;
        let label = Rect { x: area.right() - width, width, height: 1, ..bar_area };
        if canvas.is_blank(label) {
            canvas.text(label.x + 1, label.y, &bar.end_label, Ink::Faint);
        }
    }
}

fn track(frame: &ComparisonFrame, area: Rect) -> Option<Track> {
    let figure = &frame.runs.first()?.figure;
    Some(Track::new(frame.bar.as_ref()?, area.x + figure.gutter, figure.width))
}

/// Returns the time at a position on the run bar.
pub(super) fn time_at(m: &Model, at: Position) -> Option<i64> {
    let frame = frame(m, m.area())?;
    let area = body(m.area());
    let bar_area = Rows::within(&frame, area.height).bar_area(area);
    run_bar::time_at(frame.bar.as_ref()?, &track(&frame, area)?, bar_area, at)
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
    let top = row.y + 1 + map_rows + rows.axis;
    if rows.axis > 0 {
        timeline::draw_ticks(figure, canvas, row.x + figure.gutter, top - 1);
    }
    let step = 1 + rows.between_lanes;
    let mut single = TimeFigure { lanes: Vec::new(), ..figure.clone() };
    for (index, lane) in figure.lanes.iter().enumerate() {
        single.lanes = vec![lane.clone()];
        timeline::draw_lanes(&single, canvas, Rect { y: top + index as u16 * step, ..row });
    }
    top + (rows.lanes * step).saturating_sub(rows.between_lanes)
}

/// Returns the longest form that fits, or else the beginning of the shortest.
fn within(phrase: &Phrase, room: u16) -> String {
    let form = fitting(phrase, room).or(phrase.forms.last().map(String::as_str));
    shorten(form.unwrap_or_default(), room.into())
}

/// Draws the table from `row` on. A narrow screen omits its last columns.
fn draw_table(table: &ResultTable, rows: &Rows, canvas: &mut StageCanvas<'_>, row: Rect) {
    let mut widths = Vec::from_iter(table.columns.iter().map(|name| columns(name)));
    for result in &table.rows {
        for (width, cell) in widths.iter_mut().zip(&result.cells) {
            *width = columns(&cell.text).max(*width);
        }
    }
    let (least_gap, most_gap) = COLUMN_GAPS;
    let needed = |widths: &[u16]| widths.iter().map(|width| width + least_gap).sum::<u16>();
    while widths.len() > 1 && columns(&table.title) + needed(&widths) > row.width {
        widths.pop();
    }
    let count = widths.len() as u16;
    let room = row.width.saturating_sub(widths.iter().sum());
    let name_room = room.saturating_sub(count * least_gap);
    let names = Vec::from_iter(table.rows.iter().map(|result| within(&result.name, name_room)));
    let name_width =
        names.iter().chain([&table.title]).map(|name| columns(name)).max().unwrap_or(0);
    let gap = (room.saturating_sub(name_width) / count).clamp(least_gap, most_gap);

    if rows.table_title > 0 {
        canvas.title(row, &table.title, None, false);
    } else {
        canvas.text(row.x, row.y, &table.title, Ink::Strong);
    }
    let top = row.y + rows.table_title;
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
}

/// Returns the lines of as many sentences as fit. They share lines only where they must.
fn caption_lines(sentences: &[Span], area: Rect) -> Vec<Span> {
    let room = area.width - guide::MARGIN;
    let rows = usize::from(area.height);
    let mut lines: Vec<Span> = Vec::new();
    for sentence in sentences {
        let more = guide::wrapped(sentence, room.into());
        if let (Some(last), [only]) = (lines.last_mut(), &more[..])
            && sentences.len() > rows
            && columns(&last.text) + 1 + columns(&only.text) <= room
        {
            last.text = format!("{} {}", last.text, only.text).replace("。 ", "。");
        } else if lines.is_empty() || lines.len() + more.len() <= rows {
            lines.extend(more);
        }
    }
    lines.truncate(rows);
    lines
}
