//! Draws the map of all 16,384 slots. Each cell covers a few dozen slots and uses their owner's
//! colour and glyph.

use ratatui::{Frame, style::Modifier, text::Span};

use super::title;
use crate::slot::SLOTS;
use crate::tui::{layout::Areas, model::Model, theme::Ink, words};
use crate::world::probe::view::{SlotRun, SlotState};

pub fn draw(m: &Model, frame: &mut Frame<'_>, areas: &Areas) {
    let right = match m.shot.health.issues.first() {
        Some(issue) => vec![m.theme.span(issue.clone(), m.shot.health.level.into())],
        None => legend(m, usize::from(areas.slots_title.width).saturating_sub(30)),
    };
    title(m, frame, areas.slots_title, m.say(words::SLOTS), &m.observer_text(), right);
    let width = areas.slots.width.saturating_sub(2);
    let cells = u32::from(width) * u32::from(areas.slots.height);
    if cells == 0 {
        return;
    }
    let bound = |i: u32| (i * u32::from(SLOTS) / cells) as u16;
    let total = m.keys_by_cell.iter().sum();
    let mut run = 0;
    for i in 0..cells {
        let first = bound(i);
        let last = bound(i + 1).max(bound(i) + 1) - 1;
        while m.shot.slots[run].last < first {
            run += 1;
        }
        let r = widest(&m.shot.slots[run..], first, last);
        let x = areas.slots.x + 1 + (i % u32::from(width)) as u16;
        let y = areas.slots.y + (i / u32::from(width)) as u16;
        let (glyph, style) = run_style(m, &r);
        let style = style.add_modifier(key_density(m, i as usize, total));
        frame.buffer_mut()[(x, y)].set_char(glyph).set_style(style);
    }
    labels(m, frame, areas, cells, u32::from(width));
}

/// Returns the style for a cell's key density: dim if it has no keys, bold if it has more than
/// twice the average.
fn key_density(m: &Model, cell: usize, total: u64) -> Modifier {
    let keys = m.keys_by_cell.get(cell).copied().unwrap_or(0);
    match keys * m.keys_by_cell.len() as u64 {
        _ if total == 0 => Modifier::empty(),
        0 => Modifier::DIM,
        share if share > 2 * total => Modifier::BOLD,
        _ => Modifier::empty(),
    }
}

/// Returns the item of `runs` that covers the most slots from `first` to `last`.
fn widest(runs: &[SlotRun], first: u16, last: u16) -> SlotRun {
    let inside = runs.iter().take_while(|r| r.first <= last);
    let share = |r: &SlotRun| r.last.min(last) - r.first.max(first);
    *inside.max_by_key(|r| share(r)).expect("runs cover all slots")
}

pub fn run_style(m: &Model, run: &SlotRun) -> (char, ratatui::style::Style) {
    let theme = m.theme;
    match (run.state, run.owner) {
        (SlotState::Failed, _) => ('×', theme.style(Ink::Bad)),
        (SlotState::Suspected, _) => ('?', theme.style(Ink::Warn)),
        (SlotState::Unassigned, _) | (_, None) => ('·', theme.style(Ink::Faint)),
        (SlotState::Served, Some(i)) => (theme.owner_glyph(i), theme.style(Ink::Node(i))),
    }
}

/// Labels the start of each slot range with its owner's name, if there is room.
fn labels(m: &Model, frame: &mut Frame<'_>, areas: &Areas, cells: u32, width: u32) {
    for run in &m.shot.slots {
        let Some(owner) = run.owner else { continue };
        let cell = |slot: u16| (u32::from(slot) * cells).div_ceil(u32::from(SLOTS));
        let from = cell(run.first);
        let to = cell(run.last);
        let name = format!(" {} ", m.shot.nodes[owner].name);
        let w = name.len() as u32;
        let x = from % width;
        if to.saturating_sub(from) < w + 3 || x + w + 1 > width {
            continue;
        }
        let (_, style) = run_style(m, run);
        let px = areas.slots.x + 1 + (x + 1) as u16;
        let py = areas.slots.y + (from / width) as u16;
        frame.buffer_mut().set_string(px, py, name, style.bold());
    }
}

/// Lists the slot owners with their slot counts.
fn legend(m: &Model, room: usize) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    let mut used = 0;
    for (i, node) in m.shot.nodes.iter().enumerate().filter(|(_, node)| node.slots > 0) {
        let text = format!("{} {} {}", m.theme.owner_glyph(i), node.name, node.slots);
        used += text.chars().count() + 2;
        if used > room {
            break;
        }
        if !spans.is_empty() {
            spans.push(Span::raw("  "));
        }
        spans.push(m.theme.span(text, Ink::Node(i)));
    }
    spans
}
