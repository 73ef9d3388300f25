//! Draws the player. Functions here only read the model.

pub(super) mod advice;
mod beliefs;
mod branches;
mod chart;
pub(super) mod console;
mod events;
pub(super) mod footer;
mod header;
mod help;
mod links;
pub(super) mod list;
mod menu;
mod nodes;
mod overlay;
mod packets;
pub(super) mod palette;
mod phases;
mod prompt;
mod sentinels;
mod slot;
mod slots;
mod text;
mod topology;
mod widgets;

use ratatui::{Frame, buffer::Buffer, layout::Rect, text::Span};

pub use help::help_height;
pub(super) use overlay::glossary_height;
pub(super) use widgets::clear;

use self::widgets::{bar, head, health_ink, lines, popup, put, put_line, title};
use super::layout::{Areas, LEAST_ROWS, SMALLEST, areas};
use super::lesson::wrap::width;
use super::model::{Model, Overlay};
use super::{panel::Panel, stage, theme::Ink, words};
use crate::base::tr;
use crate::files::acts;
use crate::report::wrap::{padded, wrap_words};
use crate::world::probe::{lanes::MarkKind, view::Observer};

/// A narrower panel stays empty.
const MIN_PANEL_WIDTH: u16 = 8;

/// Draws the whole screen.
pub fn view(m: &Model, frame: &mut Frame<'_>) {
    screen(m, frame);
    sanitize(frame.buffer_mut());
}

/// Returns the glyph of a mark on a lane.
pub fn mark_sign(kind: MarkKind) -> char {
    chart::mark(kind).glyph
}

/// Removes bidirectional control characters, which would change the terminal's text direction.
/// ratatui only strips ordinary control characters.
pub(super) fn sanitize(buffer: &mut Buffer) {
    for cell in buffer.content.iter_mut().filter(|cell| cell.symbol().len() > 1) {
        if cell.symbol().contains(acts) {
            let rest = cell.symbol().replace(acts, "");
            cell.set_symbol(if rest.is_empty() { " " } else { &rest });
        }
    }
}

fn screen(m: &Model, frame: &mut Frame<'_>) {
    let all = m.area().intersection(frame.area());
    let (columns, rows) = SMALLEST;
    let min_height = if !m.has_card_below() {
        rows
    } else if m.shows_stage() {
        stage::MIN_ROWS
    } else {
        LEAST_ROWS
    };
    if all.width < columns || all.height < min_height {
        let needs = tr!(
            m.lang,
            "Slotscope needs {columns} x {rows}. Please enlarge it.",
            "Slotscope 需要 {columns} x {rows}，请放大窗口。"
        );
        too_small(m, frame, all, needs);
        return;
    }
    let areas = areas(m);
    if m.shows_stage() {
        stage::draw(m, frame.buffer_mut());
    } else {
        details(m, frame, &areas);
    }
    let last_row = Rect { y: all.bottom() - 1, height: 1, ..all };
    let has_prompt = matches!(m.overlay, Overlay::Asking(..));
    // Below the stage, a lesson has its own row of keys.
    if !m.shows_stage() || !m.has_card_below() || has_prompt || m.note.is_some() {
        footer::draw(m, frame, last_row);
    }
    popups(m, frame, all, &areas);
}

fn popups(m: &Model, frame: &mut Frame<'_>, all: Rect, areas: &Areas) {
    match &m.overlay {
        Overlay::Help(skip) => help::draw(m, frame, all, *skip),
        Overlay::Why => overlay::why(m, frame, areas),
        Overlay::Panels => overlay::panels(m, frame, all),
        Overlay::Acts => overlay::acts(m, frame, all),
        Overlay::Steps => overlay::steps(m, frame, all),
        Overlay::Glossary(skip) => overlay::glossary(m, frame, all, *skip),
        _ => {}
    }
    if let Some(menu) = m.coach.menu(m.lang) {
        menu::draw(m, frame, all, &menu);
    }
}

/// Draws the slots, the nodes, the chart and a panel.
fn details(m: &Model, frame: &mut Frame<'_>, areas: &Areas) {
    header::draw(m, frame, areas.header);
    if let Some(narration) = m.narration() {
        draw_narration(m, frame, areas.voice, narration);
    }
    if areas.slots_title.height > 0 {
        slots::draw(m, frame, areas);
    }
    if areas.nodes_title.height > 0 {
        nodes::draw(m, frame, areas);
        chart::draw(m, frame, areas);
    }
    draw_lower_half(m, frame, areas);
}

/// Draws the current panel, with the list of events beside it if the screen is wide enough.
fn draw_lower_half(m: &Model, frame: &mut Frame<'_>, areas: &Areas) {
    let panel = areas.panel();
    if m.panel == Panel::Events {
        tabs(m, frame, areas, areas.log_title, vec![events::count(m)]);
        events::list(m, frame, areas);
    } else if let Some((title_row, _)) = areas.panel_rows {
        let name = m.say(Panel::Events.title());
        let filter = events::filter_text(m);
        title(m, frame, areas.log_title, name, &filter, vec![events::count(m)]);
        events::list(m, frame, areas);
        tabs(m, frame, areas, title_row, observer_label(m));
        let rule = Rect { x: panel.x - 1, width: 1, ..panel };
        for row in 0..rule.height {
            put(frame, rule, row, "│", m.theme.style(Ink::Faint));
        }
    } else {
        tabs(m, frame, areas, areas.log_title, observer_label(m));
    }
    events::inspector(m, frame, areas.inspector, m.current());
    if panel.width < MIN_PANEL_WIDTH {
        return;
    }
    match m.panel {
        Panel::Events => {}
        Panel::Topology => topology::draw(m, frame, panel),
        Panel::Beliefs => beliefs::draw(m, frame, panel),
        Panel::Slot => slot::draw(m, frame, panel),
        Panel::Sentinels => sentinels::draw(m, frame, panel),
        Panel::Packets => packets::draw(m, frame, panel),
        Panel::Futures => branches::draw(m, frame, panel),
        Panel::Console => console::draw(m, frame, panel),
        _ => text::draw(m, frame, panel),
    }
}

/// Returns a label that names the observing node. Empty if the screen shows the true state instead
/// of a node's view.
fn observer_label(m: &Model) -> Vec<Span<'static>> {
    match m.observer {
        Observer::Truth => vec![],
        Observer::Node(_) => vec![m.theme.span(m.observer_text(), Ink::Warn)],
    }
}

/// Draws the names of the panels and highlights the current one.
fn tabs(m: &Model, frame: &mut Frame<'_>, areas: &Areas, area: Rect, right: Vec<Span<'_>>) {
    let theme = m.theme;
    title(m, frame, area, "", "", right);
    if areas.tabs.first().is_some_and(|(panel, _)| *panel != Panel::Events) {
        put(frame, area, 0, "‹", theme.style(Ink::Accent));
    }
    for (panel, tab) in &areas.tabs {
        let style = if *panel == m.panel {
            theme.style(Ink::Accent).reversed()
        } else {
            theme.style(Ink::Text)
        };
        put(frame, *tab, 0, &format!(" {} ", m.say(panel.title())), style);
    }
    if let Some((_, tab)) =
        areas.tabs.last().filter(|(panel, _)| Panel::of(m).last() != Some(panel))
    {
        put(frame, Rect { x: tab.right(), width: 1, ..area }, 0, "›", theme.style(Ink::Accent));
    }
    if m.panel == Panel::Events && areas.tabs.is_empty() {
        put(
            frame,
            area,
            0,
            &format!(" {} ", m.say(Panel::Events.title())),
            theme.style(Ink::Accent),
        );
    }
}

/// Draws a message asking the user to enlarge the terminal.
pub(super) fn too_small(m: &Model, frame: &mut Frame<'_>, all: Rect, needs: String) {
    let lines = [
        tr!(
            m.lang,
            "This terminal has {} x {} cells.",
            "终端现在是 {} x {}。",
            all.width,
            all.height
        ),
        needs,
        m.say(if m.prompt_has_focus() { words::SMALL_CTRL_C } else { words::SMALL_QUIT })
            .to_string(),
    ];
    for (i, line) in lines.iter().enumerate() {
        put(frame, all, i as u16, line, m.theme.style(Ink::Text));
    }
}

fn draw_narration(m: &Model, frame: &mut Frame<'_>, area: Rect, narration: &str) {
    let room = usize::from(area.width.saturating_sub(4)).max(20);
    let lines = wrap(narration, room);
    let rows = usize::from(area.height);
    for (i, line) in lines.iter().take(rows).enumerate() {
        let more = if i + 1 == rows && lines.len() > rows { " …" } else { "" };
        let spans = vec![m.theme.span(" ┃ ", Ink::Voice), Span::raw(format!("{line}{more}"))];
        put_line(frame, area, i as u16, spans);
    }
}

/// Breaks text into lines of at most `width` columns. A longer word gets its own line.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    wrap_words(&text.split_whitespace().collect::<Vec<_>>().join(" "), width)
}

/// Truncates text to at most `cells` columns, ending it with an ellipsis if anything was cut.
pub fn shorten(text: &str, cells: usize) -> String {
    if width(text) <= cells {
        return text.to_string();
    }
    let mut out = String::new();
    let mut left = cells.saturating_sub(1);
    for c in text.chars() {
        let Some(rest) = left.checked_sub(width(c.encode_utf8(&mut [0; 4]))) else { break };
        left = rest;
        out.push(c);
    }
    out.push('…');
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wraps_text_between_words() {
        assert_eq!(wrap("one two  three", 7), ["one two", "three"]);
        assert_eq!(wrap("", 7), [""]);
        assert_eq!(wrap("unbreakable", 4), ["unbreakable"]);
        assert_eq!(shorten("abcdef", 4), "abc…");
        assert_eq!(shorten("abcd", 4), "abcd");
        assert_eq!(shorten("主节点死了", 8), "主节点…");
    }
}
