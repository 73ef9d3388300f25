//! Draws the slot map: its title, a bar for each map with the latest writes on it, and a row of
//! slot numbers and marks.

use std::ops::Range;

use ratatui::{layout::Rect, style::Style};

use super::{StageCanvas, columns};
use crate::player::stage::{Fill, LandedWrite, SlotMap, SlotRange, Span, StageFrame};
use crate::tui::theme::Ink;
use slot::SLOTS;

/// A range of this many columns leaves its last one blank, to part it from the next.
const WIDE_RANGE: u16 = 6;

/// More writes would hide the map.
const CELLS_PER_WRITE: usize = 4;

/// Returns the rows of the maps, if a single one has a bar of this height. Several maps share the
/// rows of the bar and of the scale.
pub(super) fn rows(maps: &[SlotMap], bar_rows: u16) -> u16 {
    if maps.is_empty() { 0 } else { 1 + (bar_rows + 1).max(maps.len() as u16) }
}

pub(super) fn draw(stage: &StageFrame, canvas: &mut StageCanvas<'_>, area: Rect) {
    let Some(first) = stage.maps.first() else { return };
    if let Some(title) = &stage.titles.slots {
        canvas.title(area, &title.name, Some(&title.note), first.lit);
    }
    let titles = stage.maps.iter().map(|map| columns(&map.title)).max().unwrap_or(0);
    let margin = if titles > 0 { (titles + 1).min(area.width / 2) } else { 0 };
    let count = stage.maps.len() as u16;
    let rows = area.height.saturating_sub(1);
    let height = (rows.saturating_sub(1) / count).max(1);
    let mut bar = Rect { x: area.x + margin, y: area.y + 1, width: area.width - margin, height };
    for (index, map) in stage.maps.iter().enumerate() {
        let is_lit = map.lit && index > 0;
        canvas.label(area.x, bar.y + (height - 1) / 2, &map.title, Ink::Strong, is_lit);
        draw_bar(map, index, &stage.writes, canvas, bar);
        if map.lit {
            for y in bar.y..bar.bottom() {
                canvas.mark_margin(area, y);
            }
        }
        bar.y += height;
        if count > 1 {
            // Without a line, the bar would melt into what stands below it.
            canvas
                .buffer
                .set_style(Rect { y: bar.y - 1, height: 1, ..bar }, Style::new().underlined());
        }
    }
    if bar.y < area.bottom() {
        draw_scale(first, canvas, bar);
    }
}

/// Draws a map with those of the writes that have its `index`.
pub(super) fn draw_bar(
    map: &SlotMap,
    index: usize,
    writes: &[LandedWrite],
    canvas: &mut StageCanvas<'_>,
    bar: Rect,
) {
    let areas = Vec::from_iter(extents(&map.ranges, bar.width).iter().map(|it| area_of(it, bar)));
    for (index, (range, &area)) in map.ranges.iter().zip(&areas).enumerate() {
        fill(range.fill, &range.owner, canvas, area);
        let needs_texture = area.width + 1 < WIDE_RANGE && !canvas.theme.shows_hues();
        if needs_texture && range.fill == Fill::Served && index % 2 == 1 {
            canvas.fill(area, '▒', canvas.theme.style(range.owner.ink));
        }
    }
    let column = |slot: u16| {
        let index = map.ranges.partition_point(|range| range.last < slot);
        column_in(&map.ranges[index], slot, areas[index]).min(bar.right().saturating_sub(1))
    };
    let writes = writes.iter().rev().filter(|write| write.map == index);
    for write in writes.take(bar.area() as usize / CELLS_PER_WRITE) {
        let range = map.range_of(write.slot);
        let style = match range.fill {
            Fill::Served => canvas.theme.solid(range.owner.ink),
            _ => canvas.theme.style(Ink::Bad).bg(canvas.theme.panel()),
        };
        let y = bar.y + write.slot % bar.height;
        canvas.styled(column(write.slot), y, if write.failed { "×" } else { "•" }, style);
    }
    for mark in &map.marks {
        let area = Rect { x: column(mark.slot), width: 1, ..bar };
        canvas.fill(area, '│', canvas.theme.style(mark.label.ink));
    }
    for (range, area) in map.ranges.iter().zip(&areas) {
        let marks = map.marks.iter().map(|mark| column(mark.slot));
        name_owner(range.fill, &range.owner, canvas, marks.fold(*area, clear_of));
    }
}

/// Returns the area, or its wider side if a mark in column `x` would run through a name.
fn clear_of(area: Rect, x: u16) -> Rect {
    let middle = area.x + area.width / 2;
    if x.abs_diff(middle) > area.width / 6 {
        area
    } else if x < middle {
        Rect { x: x + 1, width: area.right() - x - 1, ..area }
    } else {
        Rect { width: x - area.x, ..area }
    }
}

/// Fills the area of some slots. Its colour is their owner's, and its texture their state.
pub(super) fn fill(fill: Fill, owner: &Span, canvas: &mut StageCanvas<'_>, area: Rect) {
    let plain = canvas.theme.style(owner.ink).not_underlined();
    match fill {
        Fill::Served => canvas.fill(area, ' ', canvas.theme.solid(owner.ink)),
        Fill::Unserved => canvas.fill(area, '╱', plain.not_bold().dim()),
        Fill::Stale if area.width < WIDE_RANGE => {
            canvas.fill(area, '≠', canvas.theme.style(Ink::Warn))
        }
        Fill::Stale => canvas.fill(area, '░', plain),
        Fill::Unassigned | Fill::Unknown => canvas.fill(area, '·', plain),
    }
    if fill != Fill::Served {
        canvas.shade(area);
    }
}

/// Writes the owner in the middle of an area, if there is room.
pub(super) fn name_owner(fill: Fill, owner: &Span, canvas: &mut StageCanvas<'_>, area: Rect) {
    let name = if fill == Fill::Stale { format!("≠ {}", owner.text) } else { owner.text.clone() };
    let theme = canvas.theme;
    let style = match fill {
        Fill::Served => theme.solid(owner.ink),
        _ => theme.style(owner.ink).bg(theme.panel()),
    };
    let text = format!(" {name} ");
    if columns(&text) <= area.width {
        let x = area.x + (area.width - columns(&text)) / 2;
        canvas.styled(x, area.y + (area.height - 1) / 2, &text, style.bold());
    }
}

/// Draws the marks, and the first and the last slot of each range where there is room for them.
fn draw_scale(map: &SlotMap, canvas: &mut StageCanvas<'_>, row: Rect) {
    let extents = extents(&map.ranges, row.width);
    let mut space = ScaleSpace { width: row.width, taken: Vec::new() };
    for mark in &map.marks {
        let index = map.ranges.partition_point(|range| range.last < mark.slot);
        let x = column_in(&map.ranges[index], mark.slot, area_of(&extents[index], row)) - row.x;
        // Several marks need their shortest forms to fit beside each other.
        let skipped = if map.marks.len() > 1 { mark.label.forms.len() - 1 } else { 0 };
        let mut forms = mark.label.forms.iter().skip(skipped);
        if let Some((from, text)) = forms.find_map(|form| space.place_mark(x, form)) {
            canvas.label(row.x + from, row.y, &text, mark.label.ink, mark.lit);
        }
    }
    let mut numbers = Vec::new();
    for (range, extent) in map.ranges.iter().zip(&extents) {
        let area = area_of(extent, row);
        let last = range.last.to_string();
        numbers.push((extent.start, range.first.to_string()));
        if area.width > 2 * columns(&last) || extent.end == row.width {
            numbers.push(((area.right() - row.x).saturating_sub(columns(&last)), last));
        }
    }
    // The last slot of all comes first.
    numbers.rotate_right(1);
    for (x, text) in numbers {
        if space.claim(x, columns(&text)) {
            canvas.text(row.x + x, row.y, &text, if map.lit { Ink::Voice } else { Ink::Faint });
        }
    }
}

/// The columns of the scale, which go to the first text that claims them.
struct ScaleSpace {
    width: u16,
    taken: Vec<Range<u16>>,
}

impl ScaleSpace {
    /// Places a label to the right of a mark, or else to its left. Returns its column and text.
    fn place_mark(&mut self, x: u16, label: &str) -> Option<(u16, String)> {
        let width = columns(label) + 2;
        if self.claim(x, width) {
            return Some((x, format!("▲ {label}")));
        }
        let left = (x + 1).checked_sub(width)?;
        self.claim(left, width).then(|| (left, format!("{label} ▲")))
    }

    /// Takes columns that touch no other text. Returns whether they were free.
    fn claim(&mut self, start: u16, width: u16) -> bool {
        let end = start + width;
        let is_free = end <= self.width
            && self.taken.iter().all(|other| start > other.end || end < other.start);
        if is_free {
            self.taken.push(start..end);
        }
        is_free
    }
}

/// Returns the part of a bar that a range fills.
fn area_of(&Range { start, end }: &Range<u16>, bar: Rect) -> Rect {
    let has_gap = end - start >= WIDE_RANGE && end < bar.width;
    Rect { x: bar.x + start, width: end - start - u16::from(has_gap), ..bar }
}

fn column_in(range: &SlotRange, slot: u16, area: Rect) -> u16 {
    let before = u32::from(slot - range.first) * u32::from(area.width);
    area.x + (before / u32::from(range.last - range.first + 1)) as u16
}

/// Returns the columns of each range. Every range gets at least one, if there are enough.
fn extents(ranges: &[SlotRange], width: u16) -> Vec<Range<u16>> {
    let exact = |slot: u16| (u32::from(slot) * u32::from(width) / u32::from(SLOTS)) as u16;
    let mut starts: Vec<u16> = ranges.iter().map(|range| exact(range.first)).collect();
    if ranges.len() <= usize::from(width) / 2 {
        for i in 1..ranges.len() {
            let latest = width - (ranges.len() - i) as u16;
            starts[i] = starts[i].max(starts[i - 1] + 1).min(latest);
        }
    }
    let ends = starts.iter().skip(1).chain([&width]);
    starts.iter().zip(ends).map(|(&start, &end)| start..end).collect()
}
