//! Draws the slot map: a row of slot numbers and marks, and a bar for each map.

use ratatui::layout::Rect;

use super::{StageCanvas, columns, fitting};
use crate::base::{Localized, localized};
use crate::player::stage::{Fill, SlotMap, SlotRange};
use crate::slot::SLOTS;
use crate::tui::theme::Ink;

/// Without hues, neighbouring owners differ in texture.
const OWNED: [char; 2] = ['█', '▓'];

/// Says at the left end of the scale what the bar shows.
pub(super) const FIRST_SLOT: Localized = localized("hash slots from 0", "哈希槽 0");

pub(super) fn rows(maps: &[SlotMap]) -> u16 {
    if maps.is_empty() { 0 } else { 1 + maps.len() as u16 }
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

/// Returns the first column of each range, and the width at the end. Every range gets a column, if
/// there are enough.
fn edges(ranges: &[SlotRange], width: u16) -> Vec<u16> {
    let exact = |slot: u16| (u32::from(slot) * u32::from(width) / u32::from(SLOTS)) as u16;
    let mut edges: Vec<u16> = ranges.iter().map(|range| exact(range.first)).collect();
    edges.push(width);
    if ranges.len() <= usize::from(width) / 2 {
        for i in 1..ranges.len() {
            let latest = width - (ranges.len() - i) as u16;
            edges[i] = edges[i].max(edges[i - 1] + 1).min(latest);
        }
    }
    edges
}

fn column_of(slot: u16, ranges: &[SlotRange], edges: &[u16]) -> u16 {
    let i = ranges.partition_point(|range| range.last < slot);
    let range = &ranges[i];
    let wide = u32::from(edges[i + 1] - edges[i]);
    let inside = u32::from(slot - range.first) * wide / u32::from(range.last - range.first + 1);
    edges[i] + inside as u16
}

/// Draws the marks, and the first slot of each range where there is room for it.
fn scale(map: &SlotMap, first_slot: &str, canvas: &mut StageCanvas<'_>, area: Rect) {
    let edges = edges(&map.ranges, area.width);
    let mut taken: Vec<(u16, u16)> = Vec::new();
    let mut claim = |from: u16, wide: u16| {
        let is_free = taken.iter().all(|&(start, end)| from > end || from + wide < start);
        let fits = is_free && from + wide <= area.width;
        if fits {
            taken.push((from, from + wide));
        }
        fits
    };
    for mark in &map.marks {
        let x = column_of(mark.slot, &map.ranges, &edges).min(area.width.saturating_sub(1));
        // Several marks need their shortest forms to fit beside each other.
        let longer = if map.marks.len() > 1 { mark.label.forms.len() - 1 } else { 0 };
        for form in &mark.label.forms[longer..] {
            let wide = columns(form) + 2;
            let (from, text) = if claim(x, wide) {
                (x, format!("▼ {form}"))
            } else if x + 1 >= wide && claim(x + 1 - wide, wide) {
                (x + 1 - wide, format!("{form} ▼"))
            } else {
                continue;
            };
            canvas.label(area.x + from, area.y, &text, mark.label.ink, mark.lit);
            break;
        }
    }
    let last = (SLOTS - 1).to_string();
    let end = (area.width.saturating_sub(columns(&last)), last);
    let starts = map.ranges.iter().zip(&edges).map(|(range, &x)| (x, range.first.to_string()));
    for (x, number) in [end, (0, first_slot.into())].into_iter().chain(starts) {
        if claim(x, columns(&number)) {
            canvas.text(area.x + x, area.y, &number, if map.lit { Ink::Voice } else { Ink::Faint });
        }
    }
}

fn bar(map: &SlotMap, canvas: &mut StageCanvas<'_>, area: Rect) {
    let edges = edges(&map.ranges, area.width);
    for (range, edge) in map.ranges.iter().zip(edges.windows(2)) {
        let ink = range.label.ink;
        let sign = match (range.fill, ink) {
            (Fill::Served, Ink::Node(shard)) if !canvas.theme.shows_hues() => {
                OWNED[shard % OWNED.len()]
            }
            (Fill::Served, _) => OWNED[0],
            (Fill::Unserved, _) => '░',
            (Fill::Stale, _) => '╱',
            (Fill::Unassigned | Fill::Unknown, _) => '·',
        };
        canvas.repeat(area.x + edge[0], area.y, sign, edge[1] - edge[0], ink);
        let room = edge[1] - edge[0];
        if let Some(name) = fitting(&range.label, room.saturating_sub(2)) {
            let x = area.x + edge[0] + (room - columns(name) - 2) / 2;
            let style = canvas.theme.style(ink).bold();
            canvas.styled(x, area.y, &format!(" {name} "), style);
        }
    }
}
