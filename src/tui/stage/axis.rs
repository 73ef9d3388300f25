//! Draws the timeline in two rows.

use ratatui::layout::Rect;

use super::{Canvas, columns, fitting};
use crate::player::stage::{Axis, PhaseSpan, Phrase};
use crate::tui::theme::Ink;

/// The columns that are left free for the phases that have not begun.
const AHEAD: u16 = 14;

pub(super) fn draw(axis: &Axis, canvas: &mut Canvas<'_>, area: Rect) {
    match &axis.title {
        Some(title) => failover(axis, title, canvas, area),
        None => whole_run(axis, canvas, area),
    }
    if axis.lit {
        canvas.mark_margin(area, area.y);
        canvas.mark_margin(area, area.y + 1);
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

/// Draws the phases to scale, but each at least one column wide, with their names above them.
fn failover(axis: &Axis, title: &Phrase, canvas: &mut Canvas<'_>, area: Rect) {
    let y = area.y + 1;
    let title = fitting(title, area.width / 5).unwrap_or_default();
    let mut x = canvas.text(area.x, y, title, Ink::Strong) + 1;
    canvas.sign(x, y, '┣', Ink::Faint);
    x += 1;
    let is_open = axis.phases.last().is_some_and(|phase| !phase.is_over);
    let least = 2 * axis.phases.len() as u16 + if is_open { AHEAD } else { 0 };
    let free = u64::from(area.right().saturating_sub(x + least));
    let total = axis.to.abs_diff(axis.from);
    let mut elapsed = 0;
    let mut middles = Vec::new();
    for (i, phase) in axis.phases.iter().enumerate() {
        let before = elapsed * free / total.max(1);
        elapsed += phase.length;
        let wide = 1 + (elapsed * free / total.max(1) - before) as u16;
        canvas.repeat(x, y, if phase.lit { '█' } else { '━' }, wide, phase.ink);
        middles.push(x + wide / 2);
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
    names(&axis.phases, &middles, canvas, area);
}

/// Writes the name and the duration of each phase, as near to its middle as the others allow.
fn names(phases: &[PhaseSpan], middles: &[u16], canvas: &mut Canvas<'_>, area: Rect) {
    let mut labels: Vec<String> = phases.iter().map(|p| format!("{} {}", p.name, p.took)).collect();
    let total = |labels: &[String], gap: u16| {
        labels.iter().map(|label| columns(label) + gap).sum::<u16>().saturating_sub(gap)
    };
    for (index, phase) in phases.iter().enumerate().rev() {
        if total(&labels, 1) > area.width {
            labels[index].clone_from(&phase.name);
        }
    }
    let gap = if total(&labels, 2) <= area.width { 2 } else { 1 };
    let mut free_from = area.x;
    for (index, (phase, label)) in phases.iter().zip(&labels).enumerate() {
        let latest = area.right().saturating_sub(total(&labels[index..], gap));
        let x = middles[index].saturating_sub(columns(label) / 2).min(latest).max(free_from);
        free_from = canvas.label(x, area.y, label, phase.ink, phase.lit) + gap;
    }
}
