//! Draws the player. Functions here only read the model.

pub(super) mod advice;
mod beliefs;
mod branches;
mod chart;
pub(super) mod console;
mod events;
pub(super) mod list;
mod menu;
mod nodes;
mod overlay;
mod packets;
pub(super) mod palette;
mod prompt;
mod sentinels;
mod slot;
mod slots;
mod text;
mod topology;

use ratatui::style::{Modifier, Style};
use ratatui::text::{Line, Span, Text};
use ratatui::{Frame, buffer::Buffer, layout::Rect, widgets::Clear};

pub(super) use overlay::glossary_height;
pub use overlay::help_height;

/// Returns the glyph of a mark on a lane.
pub fn mark_sign(kind: crate::world::probe::lanes::MarkKind) -> char {
    chart::mark(kind).glyph
}

use super::keys::{Action, Binding, KEYMAP, PICTURE_KEYS};
use super::layout::{Areas, LEAST_ROWS, SMALLEST, areas};
use super::lesson::wrap::{width, wrap as wrap_any};
use super::model::{Ask, Model, Overlay};
use super::theme::{Ink, Theme};
use super::words::{self, localized};
use super::{panel::Panel, stage, text::seconds};
use crate::base::tr;
use crate::files::acts;
use crate::report::wrap::{padded, wrap_words};
use crate::world::probe::view::{HealthLevel, Observer};

/// Draws the whole screen.
pub fn view(m: &Model, frame: &mut Frame<'_>) {
    screen(m, frame);
    sanitize(frame.buffer_mut());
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
    let rows = match m.reserved.1 {
        0 => SMALLEST.1,
        _ if m.shows_stage() => stage::MIN_ROWS,
        _ => LEAST_ROWS,
    };
    if all.width < SMALLEST.0 || all.height < rows {
        let (columns, rows) = SMALLEST;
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
    if !m.shows_stage() || m.reserved.1 == 0 || has_prompt || m.note.is_some() {
        footer(m, frame, last_row);
    }
    match &m.overlay {
        Overlay::Help(skip) => overlay::help(m, frame, all, *skip),
        Overlay::Why => overlay::why(m, frame, &areas),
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
    header(m, frame, areas.header);
    if let Some(said) = m.narration() {
        draw_narration(m, frame, areas.voice, said);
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
        for y in panel.y..panel.bottom() {
            put(
                frame,
                Rect { x: panel.x - 1, y, width: 1, height: 1 },
                0,
                "│",
                m.theme.style(Ink::Faint),
            );
        }
    } else {
        tabs(m, frame, areas, areas.log_title, observer_label(m));
    }
    events::inspector(m, frame, areas.inspector, m.current());
    if panel.width < 8 {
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

/// Draws a panel's lines, starting at its scroll position.
fn lines(m: &Model, frame: &mut Frame<'_>, area: Rect, lines: Vec<Line<'_>>) {
    let hidden = (lines.len() as u16).saturating_sub(area.height);
    let skip = m.scroll.min(hidden);
    let mut more = more_lines_hint(m, hidden - skip);
    let mut shown: Vec<Line<'_>> =
        lines.into_iter().skip(usize::from(skip)).take(usize::from(area.height)).collect();
    // Drop the last line if the "more lines" hint doesn't fit next to it.
    let room = usize::from(area.width).saturating_sub(width(&more) + 1);
    if hidden > skip && shown.len() > 1 && shown.last().is_some_and(|line| line.width() > room) {
        shown.pop();
        more = more_lines_hint(m, hidden - skip + 1);
    }
    frame.render_widget(Text::from(shown), area);
    if hidden > skip {
        let w = width(&more) as u16;
        let at =
            Rect { x: area.right().saturating_sub(w), y: area.bottom() - 1, width: w, height: 1 };
        put(frame, at, 0, &more, m.theme.style(Ink::Accent).add_modifier(Modifier::REVERSED));
    }
}

fn more_lines_hint(m: &Model, count: u16) -> String {
    tr!(m.lang, " {count} more: pgdn ", " 还有 {count} 行：pgdn ")
}

/// Returns a heading line: `name`, followed by `more` in a faint style.
fn head<'a>(m: &Model, name: &str, more: &str) -> Line<'a> {
    Line::from(vec![
        m.theme.span(format!(" {name}"), Ink::Accent),
        m.theme.span(if more.is_empty() { String::new() } else { format!("  {more}") }, Ink::Faint),
    ])
}

/// Returns a progress bar `cells` wide, filled to `part / whole`.
fn bar(m: &Model, part: u64, whole: u64, cells: u16, ink: Ink) -> Vec<Span<'static>> {
    let full =
        if whole == 0 { 0 } else { (part.min(whole) * u64::from(cells)).div_ceil(whole) as usize };
    vec![
        m.theme.span("█".repeat(full), ink),
        m.theme.span("░".repeat(usize::from(cells) - full), Ink::Faint),
    ]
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

/// Writes text to one row of `area`, truncating it at the edge.
fn put(frame: &mut Frame<'_>, area: Rect, row: u16, text: &str, style: Style) {
    if row < area.height {
        let y = area.y + row;
        frame.buffer_mut().set_stringn(area.x, y, text, usize::from(area.width), style);
    }
}

/// Writes a styled line to one row of `area`.
fn put_line<'a>(frame: &mut Frame<'_>, area: Rect, row: u16, line: impl Into<Line<'a>>) {
    if row < area.height {
        frame.render_widget(line.into(), Rect { y: area.y + row, height: 1, ..area });
    }
}

/// Draws a title such as `─ Nodes as n2 sees it ────── note ─`.
fn title(
    m: &Model,
    frame: &mut Frame<'_>,
    area: Rect,
    name: &str,
    more: &str,
    right: Vec<Span<'_>>,
) {
    let faint = m.theme.style(Ink::Faint);
    put(frame, area, 0, &"─".repeat(usize::from(area.width)), faint);
    let mut left = Vec::new();
    if !name.is_empty() {
        left.push(m.theme.span(format!(" {name} "), Ink::Accent));
    }
    if !more.is_empty() {
        left.push(m.theme.span(format!("{more} "), Ink::Text));
    }
    let left = Line::from(left);
    let used = left.width() as u16 + 2;
    put_line(frame, Rect { x: area.x + 1, width: area.width.saturating_sub(1), ..area }, 0, left);
    let line = Line::from(right);
    let width = line.width() as u16;
    if width > 0 && used + width + 4 < area.width {
        let x = area.right() - width - 3;
        put(
            frame,
            Rect { x, width: width + 2, ..area },
            0,
            &" ".repeat(usize::from(width) + 2),
            faint,
        );
        put_line(frame, Rect { x: x + 1, width, ..area }, 0, line);
    }
}

fn health_ink(level: HealthLevel) -> (Ink, char) {
    match level {
        HealthLevel::Healthy => (Ink::Good, '●'),
        HealthLevel::Degraded => (Ink::Warn, '◐'),
        HealthLevel::Unhealthy => (Ink::Bad, '○'),
    }
}

fn header(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let theme = m.theme;
    let sign = match (m.is_forming(), m.playing) {
        (true, _) => "… ",
        (_, true) => "▶ ",
        (_, false) => "‖ ",
    };
    let h = &m.shot.health;
    // Nodes take a while to notice a partition, so show it even if they still report a healthy
    // cluster.
    let ((ink, dot), health) = if m.is_split() && h.level == HealthLevel::Healthy {
        ((Ink::Warn, '◐'), localized("partitioned", "网络分区"))
    } else {
        (health_ink(h.level), words::health(h.level))
    };
    let mut right = vec![theme.span(format!("{dot} {}", m.say(health)), ink)];
    if m.is_cluster() {
        right.push(theme.span(format!("  {} {}", m.say(words::EPOCH), h.current_epoch), Ink::Text));
    }
    if area.width >= 110 && !m.shot.slots.is_empty() {
        let state = if h.state_ok { "ok" } else { "fail" };
        let slots = h.slots_assigned;
        // When showing the true state, make clear that this is what the nodes report, which may
        // differ from reality.
        let report = match m.observer {
            Observer::Truth if h.level == HealthLevel::Healthy => {
                tr!(m.lang, "  slots {slots}/16384", "  槽 {slots}/16384")
            }
            Observer::Truth => tr!(
                m.lang,
                "  nodes say {state}  slots {slots}/16384",
                "  节点报告 {state}  槽 {slots}/16384"
            ),
            Observer::Node(_) => tr!(
                m.lang,
                "  state {state}  slots {slots}/16384",
                "  状态 {state}  槽 {slots}/16384"
            ),
        };
        right.insert(1, theme.span(report, Ink::Text));
    }
    right.push(Span::raw(" "));
    let right = Line::from(right);
    let width = right.width() as u16;
    let clock = format!("{} s", seconds(m.relative(m.now()), if area.width < 100 { 3 } else { 6 }));
    let mut middle = vec![
        theme.span(format!("  {clock}"), Ink::Strong),
        theme.span(format!("  {}", m.speed_text()), Ink::Accent),
    ];
    let branch = (m.futures.len() > 1 && area.width >= 100).then(|| m.future_name(m.future));
    if branch.is_none() {
        // The name of a branch is more important than the seed, which all branches share.
        let seed = tr!(m.lang, "seed {}", "种子 {}", m.seed);
        middle.push(theme.span(format!("  {seed}"), Ink::Faint));
    }
    if m.is_forming() {
        middle.push(theme.span(format!("  {}", m.say(words::FORMING)), Ink::Warn));
    } else if m.is_working() && !m.playing {
        middle.push(theme.span(format!("  {}", m.say(words::RUNNING)), Ink::Warn));
    }
    let middle_width: u16 = middle.iter().map(|s| s.width() as u16).sum();
    let mut room = usize::from(area.width.saturating_sub(width + middle_width + 6)).max(8);
    if let Some(name) = branch {
        // The branch name takes priority over the title.
        let name = format!("  ⑂ {}", shorten(name, room.saturating_sub(16).max(8)));
        room = room.saturating_sub(Span::raw(name.as_str()).width()).max(8);
        middle.insert(2, theme.span(name, Ink::Paused));
    }
    let name = shorten(m.title(), room);
    let mut left = vec![theme.span(format!(" {sign}"), Ink::Accent), theme.span(name, Ink::Strong)];
    left.extend(middle);
    put_line(frame, area, 0, Line::from(left));
    put_line(frame, Rect { x: area.right().saturating_sub(width), width, ..area }, 0, right);
}

fn draw_narration(m: &Model, frame: &mut Frame<'_>, area: Rect, said: &str) {
    let room = usize::from(area.width.saturating_sub(4)).max(20);
    let lines = wrap(said, room);
    let rows = usize::from(area.height);
    for (i, line) in lines.iter().take(rows).enumerate() {
        let more = if i + 1 == rows && lines.len() > rows { " …" } else { "" };
        let spans = vec![m.theme.span(" ┃ ", Ink::Voice), Span::raw(format!("{line}{more}"))];
        put_line(frame, area, i as u16, spans);
    }
}

fn footer(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let theme = m.theme;
    if let Some(line) = m.prompt_line() {
        prompt::draw(m, frame, area, line);
        note(m, frame, Rect { height: area.y, y: 0, ..area });
        return;
    }
    if let Overlay::Asking(ask, line) = &m.overlay {
        let question = match ask {
            // The line already names a node, so leave it out of the prompt.
            Ask::Console if crate::tui::console::named(line).is_some() => " ".into(),
            Ask::Console => format!(" {}> ", m.node_name(m.node)),
            ask => format!(" {}", m.say(ask.question())),
        };
        let helps = match ask {
            Ask::Console => [words::ASK_CONSOLE, words::ASK_OTHER],
            _ => [words::ASK_OTHER; 2],
        };
        // Show the end of a long line, where the cursor is.
        let room = usize::from(area.width).saturating_sub(Span::raw(question.as_str()).width() + 3);
        let from = line.chars().count().saturating_sub(room);
        let shown: String = line.chars().skip(from).collect();
        // Show the longest help text that fits.
        let left = usize::from(area.width).saturating_sub(width(&question) + width(&shown) + 1);
        let help = helps
            .into_iter()
            .map(|help| m.say(help))
            .find(|help| width(help) <= left)
            .unwrap_or("");
        let spans = vec![
            theme.span(question, Ink::Accent),
            theme.span(format!("{shown}▏"), Ink::Strong),
            theme.span(help, Ink::Faint),
        ];
        put_line(frame, area, 0, Line::from(spans));
        note(m, frame, Rect { height: area.y, y: 0, ..area });
        return;
    }
    if m.note.is_some() {
        note(m, frame, Rect { height: area.bottom(), y: 0, ..area });
        return;
    }
    put_line(frame, area, 0, Line::from(footer_keys(m, usize::from(area.width))));
}

/// Returns the lines of the transient note.
pub(super) fn note_lines(m: &Model) -> Vec<String> {
    let room = usize::from(m.area().width).saturating_sub(2);
    m.note.as_ref().map_or(Vec::new(), |note| wrap_any(note, room))
}

/// Draws the transient note, if any, at the bottom of `area`.
fn note(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let lines = note_lines(m);
    let rows = (lines.len() as u16).min(area.height);
    let area = Rect { y: area.bottom() - rows, height: rows, ..area };
    clear(frame, area);
    for (row, line) in (0..rows).zip(lines) {
        put(frame, area, row, &format!(" {line}"), m.theme.style(Ink::Warn));
    }
}

struct FooterKey {
    key: String,
    name: String,
    /// Whether it is shown even if it does not fit.
    is_essential: bool,
}

impl FooterKey {
    /// Returns the number of cells, with the blanks after the key and after its name.
    fn width(&self) -> usize {
        width(&self.key) + width(&self.name) + 3
    }
}

/// Returns as many of the footer's keyboard shortcuts as fit in `room` cells, most important first.
/// The keys for help and for quitting are always among them.
fn footer_keys(m: &Model, room: usize) -> Vec<Span<'static>> {
    let has_picture = m.shows_stage();
    let rank = |binding: &Binding| {
        if has_picture {
            PICTURE_KEYS.iter().position(|action| *action == binding.action).map(|i| i as u8)
        } else {
            binding.footer.map(|(rank, _)| rank)
        }
    };
    let works = KEYMAP.iter().filter(|binding| !m.only_looked_at || binding.group.looks());
    let works = works.filter(|binding| binding.action != Action::Picture || m.has_stage());
    let works = works.filter(|binding| binding.action != Action::ObserveNode || has_picture);
    let mut wanted: Vec<_> =
        works.filter_map(|binding| Some((rank(binding)?, binding.footer?.1, binding))).collect();
    wanted.sort_by_key(|(rank, ..)| *rank);
    let is_down = m.shot.nodes.get(m.node).is_some_and(|n| n.process.is_down());
    let mut keys = Vec::from_iter(review_key(m));
    for (_, name, binding) in wanted {
        let name = match binding.action {
            Action::PlayPause if m.playing => m.say(words::PAUSE).to_string(),
            Action::KillOrStart if is_down => m.say(localized("start", "启动")).to_string(),
            Action::Picture if has_picture => m.say(localized("details", "详情")).to_string(),
            Action::Console if has_picture => m.say(words::TYPE_COMMAND).to_string(),
            Action::Proceed => match m.offer() {
                Some(o) => tr!(m.lang, "lesson {}", "第 {} 课", o.lesson.number.unwrap_or(0)),
                None => continue,
            },
            Action::Lessons if m.navigation.offers.finished.0 > 0 => {
                let (finished, all) = m.navigation.offers.finished;
                tr!(m.lang, "lessons {finished}/{all}", "课程 {finished}/{all}")
            }
            _ => m.say(name).to_string(),
        };
        let key = if binding.action == Action::NodeDown {
            "↑↓".into()
        } else {
            binding.keys[0].name(m.lang)
        };
        let is_essential = matches!(binding.action, Action::Help | Action::Quit);
        keys.push(FooterKey { key, name, is_essential });
    }
    fitting_keys(m, keys, room)
}

/// Returns the key that shows what would have helped, once there is damage.
fn review_key(m: &Model) -> Option<FooterKey> {
    let name = m.say(localized("review", "复盘")).into();
    m.coach.offers_review().then(|| FooterKey { key: "^R".into(), name, is_essential: false })
}

/// Returns a row of keys, without the last ones if they do not fit in `room` cells.
fn fitting_keys(m: &Model, mut keys: Vec<FooterKey>, room: usize) -> Vec<Span<'static>> {
    let theme = m.theme;
    // The row begins with one blank, and the two after the last key may be cut off.
    while keys.iter().map(FooterKey::width).sum::<usize>() > room + 1
        && let Some(last) = keys.iter().rposition(|key| !key.is_essential)
    {
        keys.remove(last);
    }
    let mut spans = vec![Span::raw(" ")];
    for FooterKey { key, name, .. } in keys {
        spans.push(theme.span(key, Ink::Accent));
        spans.push(theme.span(format!(" {name}  "), Ink::Text));
    }
    spans
}

/// Clears an area for a popup, including any wide characters that straddle its left edge.
pub(super) fn clear(frame: &mut Frame<'_>, area: Rect) {
    frame.render_widget(Clear, area);
    let Some(left) = area.x.checked_sub(1) else { return };
    for y in area.y..area.bottom() {
        let cell = &mut frame.buffer_mut()[(left, y)];
        if Span::raw(cell.symbol()).width() > 1 {
            cell.set_char(' ');
        }
    }
}

/// Draws an empty popup in the middle of an area and returns its content area.
fn popup(theme: Theme, frame: &mut Frame<'_>, area: Rect, size: (u16, u16), name: &str) -> Rect {
    let w = size.0.min(area.width);
    let h = size.1.min(area.height);
    let r = Rect::new(area.x + (area.width - w) / 2, area.y + (area.height - h) / 2, w, h);
    clear(frame, r);
    let block = ratatui::widgets::Block::bordered()
        .border_style(theme.style(Ink::Faint))
        .title(theme.line(format!(" {name} "), Ink::Accent));
    let inside = block.inner(r);
    frame.render_widget(block, r);
    inside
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
