//! Draws the text-only panels.

use ratatui::text::Line;
use ratatui::{Frame, layout::Rect};

use super::lines;
use crate::learn::player::panels::{self, PanelContext};
use crate::learn::tui::{lesson::wrap::fold, model::Model, panel::Panel};

/// Minimum width of an inspector column. Its lines are short, so a wide screen fits several.
const MIN_INSPECTOR_WIDTH: u16 = 50;
const MAX_INSPECTOR_COLUMNS: u16 = 4;

pub fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let most_columns = if m.panel == Panel::Inspector { MAX_INSPECTOR_COLUMNS } else { 1 };
    let columns = (area.width / MIN_INSPECTOR_WIDTH).clamp(1, most_columns);
    let stride = area.width / columns;
    let width = if columns > 1 { stride - 1 } else { stride };
    let all = content(m, usize::from(stride).saturating_sub(1));
    // Fill the columns left to right. If the lines don't all fit, the user can scroll.
    let rows = all.len().div_ceil(usize::from(columns)).max(usize::from(area.height)).max(1);
    for (column, part) in (0..).zip(all.chunks(rows)) {
        lines(m, frame, Rect { x: area.x + column * stride, width, ..area }, part.to_vec());
    }
}

/// Returns the lines of the current panel. Those in a single colour are wrapped to `room`.
fn content(m: &Model, room: usize) -> Vec<Line<'static>> {
    let Some(write) = panels::content(m.panel) else { return Vec::new() };
    let context = PanelContext {
        timeline: m.timeline(),
        accounts: &m.accounts,
        view: &m.shot,
        details: &m.details,
        node: m.node,
        lang: m.lang,
    };
    let mut all = Vec::new();
    for line in write(&context) {
        if let [(text, ink)] = line.as_slice() {
            all.extend(fold(text, room).into_iter().map(|part| m.theme.line(part, *ink)));
        } else {
            all.push(line.into_iter().map(|(text, ink)| m.theme.span(text, ink)).collect());
        }
    }
    all
}
