//! Draws the challenges, or the changes that would have helped, in a popup.

use ratatui::text::{Line, Span, Text};
use ratatui::{Frame, layout::Rect};

use super::footer::{FooterKey, fitting_keys};
use super::{bar, popup, put_line, shorten};
use crate::player::coach::Menu;
use crate::tui::{lesson::wrap::wrap, model::Model, theme::Ink};
use engine::base::localized;
use support::padded;

const WIDTH: u16 = 72;
/// The details have at least this many rows, so that the popup keeps its size from row to row.
const DETAIL_ROWS: usize = 3;

pub(super) fn draw(m: &Model, frame: &mut Frame<'_>, all: Rect, menu: &Menu) {
    let width = WIDTH.min(all.width);
    let room = usize::from(width).saturating_sub(4);
    let mut lines = paragraph(m, &menu.intro, Ink::Text, room);
    if let Some(progress) = menu.progress {
        let mut spans = vec![Span::raw(" ")];
        spans.extend(bar(m, progress, 1000, room as u16, Ink::Accent));
        lines.push(Line::from(spans));
    }
    if !menu.rows.is_empty() {
        if !lines.is_empty() {
            lines.push(Line::default());
        }
        lines.extend(rows(m, menu, room));
        lines.push(Line::default());
        lines.extend(details(m, menu, room));
    }
    // The border takes two rows, and the keys two more.
    let inside = popup(m.theme, frame, all, (width, lines.len() as u16 + 4), &menu.title);
    let last_row = inside.height.saturating_sub(1);
    frame.render_widget(Text::from(lines), Rect { height: last_row, ..inside });
    put_line(frame, inside, last_row, fitting_keys(m, keys(m, menu), room));
}

fn paragraph(m: &Model, text: &str, ink: Ink, room: usize) -> Vec<Line<'static>> {
    let lines = wrap(&text.replace('`', ""), room).into_iter().filter(|line| !line.is_empty());
    lines.map(|line| m.theme.line(format!(" {line}"), ink)).collect()
}

fn rows(m: &Model, menu: &Menu, room: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for (index, row) in menu.rows.iter().enumerate() {
        let mut style = m.theme.style(if row.is_ticked { Ink::Good } else { Ink::Strong });
        if index == menu.chosen {
            style = m.theme.style(Ink::Accent).reversed();
        }
        let tick = if row.is_ticked { '✓' } else { ' ' };
        let text = shorten(&format!("{tick} {} {}", index + 1, row.text), room);
        lines.push(Line::from(vec![Span::raw(" "), Span::styled(padded(&text, room), style)]));
        for text in wrap(&row.summary, room - 4).iter().filter(|text| !text.is_empty()) {
            lines.push(m.theme.line(format!("     {text}"), Ink::Text));
        }
    }
    lines
}

fn details(m: &Model, menu: &Menu, room: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for span in &menu.details {
        lines.extend(paragraph(m, &span.text, span.ink, room));
    }
    let has_summaries = menu.rows.iter().any(|row| !row.summary.is_empty());
    let least = if has_summaries { 1 } else { DETAIL_ROWS };
    lines.resize(lines.len().max(least), Line::default());
    lines
}

fn keys(m: &Model, menu: &Menu) -> Vec<FooterKey> {
    let mut keys = Vec::new();
    if menu.has_goals {
        keys.push(FooterKey::new("enter", m.say(localized("start", "开始"))));
    }
    let key = if menu.has_goals { "→" } else { "enter" };
    keys.extend(menu.pick.iter().map(|pick| FooterKey::new(key, &pick.label.to_lowercase())));
    if menu.rows.len() > 1 {
        keys.push(FooterKey::new("↑↓", m.say(localized("select", "选择"))));
    }
    keys.push(FooterKey::new("esc", m.say(localized("close", "关闭"))));
    keys
}
