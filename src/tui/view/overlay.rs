//! Popups: help, menus, steps, and the causes of an event.

use ratatui::text::{Line, Text};
use ratatui::{Frame, layout::Rect};

use super::events::{causes, origin};
use super::{chart, padded, popup, put_line};
use crate::base::tr;
use crate::scenario::lesson::glossary::{GLOSSARY, Term};
use crate::trace::text::Topic;
use crate::tui::keys::{Action, Group, KEYMAP, LINE_KEYS};
use crate::tui::lesson::wrap::{width as columns, wrap};
use crate::tui::text::{about, seconds};
use crate::tui::words::{self, Localized, localized};
use crate::tui::{console, layout::Areas, model::Model, panel::Panel, theme::Ink};

/// Minimum screen width for laying out the help in two columns.
const TWO_COLUMN_WIDTH: u16 = 110;

/// Returns the width of the glossary's text.
fn glossary_width(m: &Model) -> usize {
    usize::from(m.area().width.saturating_sub(6).min(90))
}

/// Returns the height of the full glossary, including borders.
pub fn glossary_height(m: &Model) -> u16 {
    glossary_lines(m).len() as u16 + 2
}

/// Draws the glossary. `skip` is the scroll position.
pub fn glossary(m: &Model, frame: &mut Frame<'_>, all: Rect, skip: u16) {
    let lines = glossary_lines(m);
    let size = (glossary_width(m) as u16 + 4, (lines.len() as u16 + 2).min(all.height));
    let name = localized("Glossary: ↑ ↓ for more, esc closes", "术语表：↑ ↓ 看更多，esc 关闭");
    let inside = popup(m.theme, frame, all, size, m.say(name));
    frame.render_widget(Text::from_iter(lines.into_iter().skip(usize::from(skip))), inside);
}

/// Returns the glossary's lines: first the terms used in the current lesson, then all others in
/// lesson order.
fn glossary_lines(m: &Model) -> Vec<Line<'static>> {
    let theme = m.theme;
    let room = glossary_width(m);
    let is_here = |term: &&Term| m.lesson.as_ref().is_some_and(|lesson| lesson.uses(term));
    let (first, rest): (Vec<&Term>, Vec<&Term>) = GLOSSARY.iter().partition(is_here);
    let mut lines = Vec::new();
    for (name, terms) in [
        (localized("In this lesson", "这一课的术语"), first),
        (localized("In other lessons", "其他课的术语"), rest),
    ] {
        if m.lesson.is_some() {
            lines.push(theme.line(format!(" {}", m.say(name)), Ink::Accent));
        }
        for term in terms {
            lines.push(theme.line(format!(" {}", m.say(term.word)), Ink::Strong));
            let meaning = wrap(m.say(term.meaning), room.saturating_sub(3));
            lines.extend(meaning.into_iter().map(|l| theme.line(format!("   {l}"), Ink::Text)));
        }
    }
    lines
}

/// Returns the full height of the help popup, including borders.
pub fn help_height(m: &Model) -> u16 {
    let (_, column) = help_columns(m.size.0);
    let keys = key_lines(m, column).len();
    let signs = sign_lines(m, column).len();
    let rows = if m.size.0 >= TWO_COLUMN_WIDTH { two_columns(keys, signs) } else { keys + signs };
    rows as u16 + 2
}

/// Returns the width of the help popup and the width of each of its columns.
fn help_columns(screen: u16) -> (u16, usize) {
    if screen >= TWO_COLUMN_WIDTH {
        (108, 52)
    } else {
        (screen.min(78), usize::from(screen.min(78)).saturating_sub(2))
    }
}

/// Returns the number of rows needed to lay out the keys and then the symbols in two columns.
fn two_columns(keys: usize, signs: usize) -> usize {
    (keys + signs).div_ceil(2).max(signs)
}

/// Draws the help: its first page at position 0, then all keys and a legend of the symbols.
pub fn help(m: &Model, frame: &mut Frame<'_>, all: Rect, position: u16) {
    let Some(skip) = position.checked_sub(1) else {
        first_page(m, frame, all);
        return;
    };
    let two = all.width >= TWO_COLUMN_WIDTH;
    let (width, column) = help_columns(all.width);
    let mut keys = key_lines(m, column);
    let signs = sign_lines(m, column);
    let height = help_height(m).min(all.height);
    let name = if height < help_height(m) { words::HELP_MORE } else { words::HELP };
    let inside = popup(m.theme, frame, all, (width, height), m.say(name));
    let rows = if two { two_columns(keys.len(), signs.len()) } else { keys.len() + signs.len() };
    keys.extend(signs);
    let other = keys.split_off(rows.min(keys.len()));
    let columns = if two { 2 } else { 1 };
    for (i, lines) in [keys, other].into_iter().enumerate().take(columns) {
        let w = inside.width / columns as u16;
        let area = Rect { x: inside.x + i as u16 * w, width: w, ..inside };
        frame.render_widget(Text::from_iter(lines.into_iter().skip(usize::from(skip))), area);
    }
}

/// Draws the first page of the help, which has only the keys that a newcomer needs.
fn first_page(m: &Model, frame: &mut Frame<'_>, all: Rect) {
    let width = all.width.min(78);
    let column = usize::from(width).saturating_sub(2);
    let mut lines = Vec::new();
    if m.prompt_has_focus() {
        let typing = localized(
            "Type a command, such as help. For a shortcut, type its letter and press enter, or \
             press esc first.",
            "直接输入命令，例如 help。要用快捷键，可以输入它的字母再按 enter，或先按 esc。",
        );
        let text = wrap(m.say(typing), column.saturating_sub(3));
        lines.extend(text.iter().map(|line| m.theme.line(format!("  {line}"), Ink::Accent)));
    }
    for binding in FIRST_KEYS.iter().filter_map(|a| KEYMAP.iter().find(|b| b.action == *a)) {
        if binding.action == Action::NodeDown {
            let arrows = if m.shows_stage() { "← ↑ ↓ →" } else { "↑ ↓" };
            lines.extend(key_entry(
                m,
                arrows,
                m.say(localized("select a node", "选择节点")),
                column,
            ));
        } else {
            lines.extend(key_entry(m, &binding.keys[0].name(m.lang), m.say(binding.help), column));
        }
    }
    let more = localized("  Press ↓ for all keys and symbols.", "  按 ↓ 查看全部按键与符号。");
    lines.push(m.theme.line(m.say(more), Ink::Accent));
    let size = (width, lines.len() as u16 + 2);
    let inside = popup(m.theme, frame, all, size, m.say(words::FIRST_KEYS));
    frame.render_widget(Text::from(lines), inside);
}

/// Returns the keyboard shortcuts that apply to the deployment, by group.
fn key_lines(m: &Model, column: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for group in Group::ALL {
        lines.push(m.theme.line(format!(" {}", m.say(group.title())), Ink::Accent));
        for binding in KEYMAP.iter().filter(|b| b.group == group) {
            if m.is_cluster() || !binding.action.needs_cluster() {
                lines.extend(key_entry(m, &binding.keys_in(m.lang), m.say(binding.help), column));
            }
        }
        for it in LINE_KEYS.iter().filter(|it| it.group == group) {
            lines.extend(key_entry(m, &it.key.name(m.lang), m.say(it.help), column));
        }
    }
    lines
}

fn sign_lines(m: &Model, column: usize) -> Vec<Line<'static>> {
    let title = |name: Localized| m.theme.line(m.say(name), Ink::Accent);
    let explain = |(sign, means): (&str, Localized)| key_entry(m, sign, m.say(means), column);
    let mut lines = vec![title(localized("Masters on the stage", "画面上的主节点"))];
    lines.extend(MASTER_SIGNS.into_iter().flat_map(explain));
    lines.push(title(words::SIGNS_CHART));
    lines.extend(LANE_SIGNS.into_iter().flat_map(explain));
    if m.is_cluster() {
        lines.extend(CLUSTER_SIGNS.into_iter().flat_map(explain));
    } else if m.timeline().world().plan.has_sentinels() {
        lines.extend(SENTINEL_SIGNS.into_iter().flat_map(explain));
    }
    for (kind, means) in chart::MARKS {
        lines.extend(explain((&chart::mark(kind).glyph.to_string(), means)));
    }
    if m.is_cluster() {
        lines.push(title(words::SIGNS_SLOTS));
        lines.extend(SLOT_SIGNS.into_iter().flat_map(explain));
    }
    lines.push(title(words::SIGNS_EVENTS));
    for topic in Topic::ALL {
        let name = match topic {
            Topic::State if !m.is_cluster() => continue,
            Topic::Role if !m.is_cluster() => localized("roles", "角色"),
            _ => words::topic(topic),
        };
        lines.extend(explain((&topic.mark().to_string(), name)));
    }
    lines
}

const FIRST_KEYS: [Action; 13] = [
    Action::Proceed,
    Action::PlayPause,
    Action::NodeDown,
    Action::KillOrStart,
    Action::ObserveNode,
    Action::Acts,
    Action::Console,
    Action::Undo,
    Action::Picture,
    Action::Lessons,
    Action::LessonWords,
    Action::Back,
    Action::Quit,
];

#[rustfmt::skip]
const MASTER_SIGNS: [(&str, Localized); 2] = [
    ("✓", localized("if it died now, a replica would take over", "现在宕机的话，会有从节点接替")),
    ("!", localized("its death would lose writes, or stop them", "现在宕机的话，写入会丢失或一直中断")),
];
#[rustfmt::skip]
const LANE_SIGNS: [(&str, Localized); 4] = [
    ("━ ─", localized("master, replica", "正常的主节点、从节点")),
    ("·", localized("not running", "没有运行")),
    ("∘ ↓", localized("loading its data; full sync from its master", "启动并加载数据；接收主节点的全部数据")),
    ("╌ ≈", localized("paused; busy with a slow command", "被暂停；被一条慢命令占用")),
];
#[rustfmt::skip]
const CLUSTER_SIGNS: [(&str, Localized); 4] = [
    ("▁ ▆", localized("PFAIL: suspected by few or many nodes", "疑似下线（PFAIL）：被少数、多数节点怀疑")),
    ("▄", localized("in a node's view: PFAIL in its own opinion", "某个节点的视角：它自己认为疑似下线（PFAIL）")),
    ("█", localized("FAIL: a majority of masters agreed", "已下线（FAIL）：多数主节点已认定")),
    ("×", localized("reports cluster_state:fail", "它报告 cluster_state:fail")),
];
#[rustfmt::skip]
const SENTINEL_SIGNS: [(&str, Localized); 4] = [
    ("┄", localized("sentinel", "哨兵")),
    ("▁ ▆", localized("SDOWN for few or many sentinels", "主观下线（SDOWN）：少数、多数哨兵这样认为")),
    ("▄", localized("in a sentinel's view: SDOWN in its own opinion", "某个哨兵的视角：它自己认为主观下线（SDOWN）")),
    ("█", localized("ODOWN: a quorum of sentinels agreed", "客观下线（ODOWN）：认定的哨兵数达到 quorum")),
];
const SLOT_SIGNS: [(&str, Localized); 4] = [
    (
        "■ ▤ ▦",
        localized(
            "served, by owner; dim without keys, bold with many",
            "正常服务，按负责节点；暗：没有键，粗：键多",
        ),
    ),
    ("?", localized("the owner is suspected (PFAIL)", "负责节点疑似下线（PFAIL）")),
    (
        "×",
        localized(
            "the owner is down: FAIL in a node's view, or not responding in the actual state",
            "负责节点已下线（FAIL）；在实际情况里：它没有回应",
        ),
    ),
    ("·", localized("no owner: not assigned to any node", "没有负责节点：尚未分配")),
];

/// Formats a key or symbol next to its meaning, wrapped to `width`.
fn key_entry(m: &Model, key: &str, means: &str, width: usize) -> Vec<Line<'static>> {
    let pad = 15usize.saturating_sub(columns(key));
    let mut out = Vec::new();
    for (i, text) in wrap(means, width.saturating_sub(18)).into_iter().enumerate() {
        let head = if i == 0 { format!("  {key}{}", " ".repeat(pad)) } else { " ".repeat(17) };
        out.push(Line::from(vec![m.theme.span(head, Ink::Strong), m.theme.span(text, Ink::Text)]));
    }
    out
}

/// Draws the menu of panels: letter, name and description.
pub fn panels(m: &Model, frame: &mut Frame<'_>, all: Rect) {
    let list = Panel::of(m);
    let inside = popup(m.theme, frame, all, (72, list.len() as u16 + 2), m.say(words::PANELS));
    for (row, panel) in list.iter().enumerate() {
        let here = if *panel == m.panel { "▶" } else { " " };
        let line = Line::from(vec![
            m.theme.span(format!("{here}{} ", panel.letter()), Ink::Accent),
            m.theme.span(padded(m.say(panel.title()), 11), Ink::Strong),
            m.theme.span(m.say(panel.what()), Ink::Text),
        ]);
        put_line(frame, inside, row as u16, line);
    }
}

/// Draws the menu of actions on the selected node, in two columns if there is space.
pub fn acts(m: &Model, frame: &mut Frame<'_>, all: Rect) {
    let two = all.width >= 76;
    let acts: Vec<_> = console::menu_actions(m.is_cluster()).collect();
    let rows = if two { acts.len().div_ceil(2) } else { acts.len() };
    let width = if two { 74 } else { 40 };
    let node = m.node_name(m.node);
    let name = tr!(m.lang, "Actions on {node}: press a letter", "对 {node} 的操作：按字母选择");
    let inside = popup(m.theme, frame, all, (width, rows as u16 + 2), &name);
    for (i, (key, what, _)) in acts.into_iter().enumerate() {
        let column = i / rows;
        let row = i % rows;
        let area = Rect { x: inside.x + column as u16 * 36, width: inside.width.min(36), ..inside };
        let line = vec![
            m.theme.span(format!(" {key} "), Ink::Accent),
            m.theme.span(m.say(*what), Ink::Text),
        ];
        put_line(frame, area, row as u16, line);
    }
}

/// Draws the user's actions as scenario steps.
pub fn steps(m: &Model, frame: &mut Frame<'_>, all: Rect) {
    let text = m.steps_text();
    let lines: Vec<&str> = text.lines().skip(1).collect();
    let branch = m.future_name(m.future);
    let name = tr!(
        m.lang,
        "Your actions in “{branch}”, as steps of a scenario",
        "你在“{branch}”里的操作，写成场景步骤"
    );
    let height = (lines.len().max(1) as u16 + 2).min(all.height);
    let inside = popup(m.theme, frame, all, (all.width.min(100), height), &name);
    if lines.is_empty() {
        let none = m.theme.line(m.say(words::NO_STEPS), Ink::Faint);
        put_line(frame, inside, 0, none);
        return;
    }
    let skip = lines.len().saturating_sub(usize::from(inside.height));
    let shown = lines.into_iter().skip(skip).map(|line| format!(" {line}"));
    frame.render_widget(Text::from_iter(shown).style(m.theme.style(Ink::Text)), inside);
}

/// Draws the current event's causal chain, with the root cause at the top.
pub fn why(m: &Model, frame: &mut Frame<'_>, areas: &Areas) {
    let theme = m.theme;
    let Some(i) = m.current() else { return };
    let mut chain = causes(m, i);
    chain.reverse();
    chain.push(i);
    let top = areas.voice.bottom();
    let area = Rect { y: top, height: areas.inspector.y.saturating_sub(top), ..areas.header };
    let width = area.width.saturating_sub(4).min(110);
    let room = usize::from(width).saturating_sub(4);
    let mut lines: Vec<Line<'static>> = Vec::new();
    let mut before = None;
    for (n, &c) in chain.iter().enumerate() {
        let event = &m.record()[c];
        let last = n + 1 == chain.len();
        let later = before.map_or(String::new(), |b| {
            tr!(m.lang, "  {} later", "  {} 之后", about(event.at.since(b)))
        });
        before = Some(event.at);
        let head = format!(" {} {}", seconds(m.relative(event.at), 6), m.who(event));
        let arrow = theme.span(if n == 0 { "   " } else { " └▶" }, Ink::Faint);
        lines.push(Line::from(vec![
            arrow,
            theme.span(head, Ink::Accent),
            theme.span(later, Ink::Faint),
        ]));
        for text in wrap(&m.words(event), room.saturating_sub(4)) {
            lines.push(
                theme.line(format!("     {text}"), if last { Ink::Strong } else { Ink::Text }),
            );
        }
    }
    if chain.len() == 1 {
        lines.push(theme.line(format!("     {}", origin(m, &m.record()[i])), Ink::Faint));
    }
    let area = Rect { height: area.height.min(lines.len() as u16 + 2), ..area };
    let inside = popup(m.theme, frame, area, (width, area.height), m.say(words::WHY));
    let skip = lines.len().saturating_sub(usize::from(inside.height));
    frame.render_widget(Text::from_iter(lines.into_iter().skip(skip)), inside);
}
