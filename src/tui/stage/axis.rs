//! Draws the timeline in two rows.

use ratatui::layout::Rect;

use super::{Canvas, columns, fitting};
use crate::base::{Lang, localized};
use crate::player::stage::{Axis, PhaseSpan, Phrase, clock};
use crate::tui::theme::Ink;

/// The columns that are left free for the phases that have not begun.
const AHEAD: u16 = 14;

pub(super) fn draw(axis: &Axis, lang: Lang, canvas: &mut Canvas<'_>, area: Rect) {
    match &axis.title {
        Some(title) => failover(axis, title, lang, canvas, area),
        None => whole_run(axis, canvas, area),
    }
    if axis.lit {
        canvas.point(area, area.y);
        canvas.point(area, area.y + 1);
    }
}

fn whole_run(axis: &Axis, canvas: &mut Canvas<'_>, area: Rect) {
    let y = area.y + 1;
    let left = canvas.text(area.x, y, "0 s ├", Ink::Faint);
    let end = format!("┤ {} s", axis.to / 1_000_000);
    let wide = area.right().saturating_sub(left + columns(&end));
    let column = |at: i64| left + (at.max(0) * i64::from(wide) / axis.to.max(1)) as u16;
    canvas.repeat(left, y, '┄', wide, Ink::Faint);
    canvas.text(left + wide, y, &end, Ink::Faint);
    let now = column(axis.now);
    canvas.repeat(left, y, '━', now - left, Ink::Accent);
    canvas.sign(now, y, '▸', Ink::Accent);
    // The latest marks come first, because they matter most.
    let mut free_until = area.right();
    for mark in axis.marks.iter().rev() {
        let x = column(mark.at);
        canvas.sign(x, y, '◆', mark.label.ink);
        let wide = columns(&mark.label.text);
        let from = x.min(free_until.saturating_sub(wide));
        if from + wide > x && from >= area.x {
            canvas.text(from, area.y, &mark.label.text, mark.label.ink);
            free_until = from.saturating_sub(2);
        }
    }
}

/// Returns the columns that a phase needs for its name and its duration.
fn least_width(phase: &PhaseSpan) -> u16 {
    columns(&phase.name).max(columns(&phase.took).saturating_sub(1)) + 2
}

fn failover(axis: &Axis, title: &Phrase, lang: Lang, canvas: &mut Canvas<'_>, area: Rect) {
    let y = area.y + 1;
    let names: u16 = axis.phases.iter().map(|phase| least_width(phase) + 1).sum();
    let title = fitting(title, (area.width / 5).min(area.width.saturating_sub(names + 2)));
    let began = localized("from {0}", "自 {0}").with(lang, &[&clock(axis.from)]);
    let mut x = area.x;
    if let Some(title) = title {
        canvas.text(x, area.y, title, Ink::Strong);
        canvas.text(x, y, &began, Ink::Faint);
        x += columns(title).max(columns(&began)) + 1;
    }
    let is_open = axis.phases.last().is_some_and(|phase| !phase.is_over);
    let free = area.right().saturating_sub(x + names + 1);
    let free = free - if is_open { free.min(AHEAD) } else { 0 };
    let total: u64 = axis.phases.iter().map(|phase| phase.length).sum();
    let mut elapsed = 0;
    let mut shared = 0;
    canvas.sign(x, y, '┣', Ink::Faint);
    x += 1;
    for (i, phase) in axis.phases.iter().enumerate() {
        elapsed += phase.length;
        let share = (elapsed * u64::from(free) / total.max(1)) as u16 - shared;
        shared += share;
        let wide = least_width(phase) + share;
        canvas.repeat(x, y, '━', wide, phase.ink);
        let name = format!(" {} ", phase.name);
        canvas.label(x + (wide - columns(&name)) / 2, y, &name, phase.ink, phase.lit);
        let took = x + wide.saturating_sub(columns(&phase.took)) / 2;
        canvas.text(took, area.y, &phase.took, if phase.lit { Ink::Voice } else { Ink::Text });
        x += wide;
        let (end, ink) = match (phase.is_over, i + 1 == axis.phases.len()) {
            (false, _) => ('▸', phase.ink),
            (true, true) => ('┫', Ink::Faint),
            (true, false) => ('╋', Ink::Faint),
        };
        canvas.sign(x, y, end, ink);
        x += 1;
    }
    if is_open {
        canvas.repeat(x, y, '┄', area.right().saturating_sub(x), Ink::Faint);
    }
}
