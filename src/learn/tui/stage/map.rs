//! Draws the slot map: a row of slot numbers and marks, and a bar for each map.

use std::ops::Range;

use ratatui::layout::Rect;

use super::{StageCanvas, columns, fitting};
use crate::base::{Localized, localized};
use crate::learn::player::stage::{Fill, SlotMap, SlotRange};
use crate::learn::tui::theme::Ink;
use crate::slot::SLOTS;

/// Without hues, neighbouring owners differ in texture.
const OWNED: [char; 2] = ['█', '▓'];

/// Says at the left end of the scale what the bar shows.
pub(super) const FIRST_SLOT: Localized = localized("hash slots from 0", "哈希槽 0");

/// The scale and the actual map.
const USUAL_ROWS: u16 = 2;

pub(super) fn rows(maps: &[SlotMap], has_second_map: bool) -> u16 {
    let Some((_, believed)) = maps.split_first() else { return 0 };
    USUAL_ROWS + (believed.len() as u16).max(has_second_map.into())
}

pub(super) fn draw(maps: &[SlotMap], first_slot: &str, canvas: &mut StageCanvas<'_>, area: Rect) {
    let Some(actual) = maps.first() else { return };
    let titles = maps.iter().map(|map| columns(&map.title)).max().unwrap_or(0);
    let margin = if titles > 0 { (titles + 1).min(area.width / 2) } else { 0 };
    let bars = Rect { x: area.x + margin, width: area.width - margin, ..area };
    scale(actual, first_slot, canvas, bars);
    for (y, map) in (area.y + 1..).zip(maps) {
        canvas.label(area.x, y, &map.title, Ink::Strong, map.lit);
        bar(map, canvas, Rect { y, height: 1, ..bars });
        if map.lit {
            canvas.mark_margin(area, y);
        }
    }
}

/// Draws the marks, and the first slot of each range where there is room for it.
fn scale(map: &SlotMap, first_slot: &str, canvas: &mut StageCanvas<'_>, area: Rect) {
    let mut space = ScaleSpace { width: area.width, taken: Vec::new() };
    for mark in &map.marks {
        let x = column_of(mark.slot, &map.ranges, area.width).min(area.width.saturating_sub(1));
        // Several marks need their shortest forms to fit beside each other.
        let skipped = if map.marks.len() > 1 { mark.label.forms.len() - 1 } else { 0 };
        let mut forms = mark.label.forms.iter().skip(skipped);
        if let Some((from, text)) = forms.find_map(|form| space.place_mark(x, form)) {
            canvas.label(area.x + from, area.y, &text, mark.label.ink, mark.lit);
        }
    }

    let ink = if map.lit { Ink::Voice } else { Ink::Faint };
    let mut write = |x: u16, text: &str| {
        if space.claim(x, columns(text)) {
            canvas.text(area.x + x, area.y, text, ink);
        }
    };
    let last_slot = (SLOTS - 1).to_string();
    write(area.width.saturating_sub(columns(&last_slot)), &last_slot);
    write(0, first_slot);
    for (range, extent) in map.ranges.iter().zip(extents(&map.ranges, area.width)) {
        write(extent.start, &range.first.to_string());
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
            return Some((x, format!("▼ {label}")));
        }
        let left = (x + 1).checked_sub(width)?;
        self.claim(left, width).then(|| (left, format!("{label} ▼")))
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

fn bar(map: &SlotMap, canvas: &mut StageCanvas<'_>, area: Rect) {
    for (range, Range { start, end }) in map.ranges.iter().zip(extents(&map.ranges, area.width)) {
        let ink = range.label.ink;
        let sign = match (range.fill, ink) {
            (Fill::Served, Ink::Node(shard)) if !canvas.theme.shows_hues() => {
                OWNED[shard % OWNED.len()]
            }
            (Fill::Served, _) => '█',
            (Fill::Unserved, _) => '░',
            (Fill::Stale, _) => '╱',
            (Fill::Unassigned | Fill::Unknown, _) => '·',
        };
        let room = end - start;
        canvas.repeat(area.x + start, area.y, sign, room, ink);
        if let Some(name) = fitting(&range.label, room.saturating_sub(2)) {
            let x = area.x + start + (room - columns(name) - 2) / 2;
            let style = canvas.theme.style(ink).bold();
            canvas.styled(x, area.y, &format!(" {name} "), style);
        }
    }
}

fn column_of(slot: u16, ranges: &[SlotRange], width: u16) -> u16 {
    let index = ranges.partition_point(|range| range.last < slot);
    let SlotRange { first, last, .. } = ranges[index];
    let Range { start, end } = extents(ranges, width)[index];
    let inside = u32::from(slot - first) * u32::from(end - start) / u32::from(last - first + 1);
    start + inside as u16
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
