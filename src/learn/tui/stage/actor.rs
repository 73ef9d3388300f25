//! Draws a node, a sentinel or a client: as a box or, in a single row, as a line of text.

use std::ops::Range;

use ratatui::layout::Rect;

use super::figure::timer_bar;
use super::{StageCanvas, columns, fitting};
use crate::base::localized;
use crate::learn::player::stage::{Actor, ActorKind, Phrase};
use crate::learn::tui::{model::Model, theme::Ink};

/// The corners from the top left to the bottom right, then the horizontal and the vertical line.
const PLAIN: [char; 6] = ['╭', '╮', '╰', '╯', '─', '│'];
const LIT: [char; 6] = ['╔', '╗', '╚', '╝', '═', '║'];
/// The least room for text in a client's box.
const MIN_CLIENT_TEXT: u16 = 20;
/// The columns of a timer.
const TIMER_WIDTH: u16 = 5;
/// The columns of a foot that is only a sign.
const SHORTEST_FOOT: u16 = 3;

/// Returns the columns that a client needs in a cell.
pub(super) fn client_width(client: &Actor, cell: Rect) -> u16 {
    let name = columns(&client.name) + 2;
    let line = |room: u16| client.lines.first().and_then(|line| fitting(line, room)).map(columns);
    if cell.height > 1 {
        return cell.width.min(name.max(MIN_CLIENT_TEXT) + 4);
    }
    name + 2 + line(cell.width.saturating_sub(name + 4)).map_or(0, |wide| wide + 2)
}

pub(super) fn draw(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, area: Rect) {
    if area.height == 1 {
        line(m, actor, canvas, area);
        return;
    }
    border(actor, canvas, area);
    let top_edge = Rect { x: area.x + 1, width: area.width - 2, height: 1, ..area };
    let bottom_edge = Rect { y: area.bottom() - 1, ..top_edge };
    let has_footer = has_footer(actor, area);
    body(actor, canvas, area, area.height - 1 - u16::from(has_footer));
    let role_end = title(m, actor, canvas, top_edge);
    let mut details_end = top_edge.right();
    if has_footer {
        let foot_end = foot(actor, canvas, bottom_edge);
        let has_key = is_selected(m, actor) && !m.prompt_has_focus();
        let key = has_key.then(|| Phrase::new(kill_key(m), Ink::Accent));
        let key_start = corner(key.as_ref(), canvas, foot_end..bottom_edge.right(), bottom_edge.y);
        corner(actor.mark.as_ref(), canvas, foot_end..key_start, bottom_edge.y);
    } else {
        let phrase = actor.foot.as_ref().or(actor.mark.as_ref());
        details_end = corner(phrase, canvas, role_end..details_end, area.y);
    }
    place(actor, canvas, role_end..details_end, area.y);
}

/// Whether the bottom edge is free of lines. In a flat box, the foot displaces a plain one.
pub(super) fn has_footer(actor: &Actor, area: Rect) -> bool {
    let is_plain = !actor.lines.first().is_some_and(Phrase::is_highlighted);
    area.height >= essential_lines(actor) + 2 || actor.foot.is_some() && is_plain
}

/// Writes a phrase at the right end of these columns, and returns where it begins.
fn corner(phrase: Option<&Phrase>, canvas: &mut StageCanvas<'_>, free: Range<u16>, y: u16) -> u16 {
    let Some(phrase) = phrase else { return free.end };
    let Some(text) = fitting(phrase, free.end.saturating_sub(free.start + 2)) else {
        return free.end;
    };
    let x = free.end - columns(text) - 2;
    canvas.text(x, y, &format!(" {text} "), phrase.ink);
    x
}

/// Writes up to `rows` lines below the top edge of a box.
fn body(actor: &Actor, canvas: &mut StageCanvas<'_>, area: Rect, rows: u16) {
    for (y, (text, ink)) in (area.y + 1..=area.y + rows).zip(lines(actor, area.width - 3)) {
        let end = canvas.text(area.x + 1, y, &format!(" {text}"), ink);
        if end < area.right() - 1 {
            canvas.sign(end, y, ' ', ink);
        }
    }
}

/// Returns the number of lines that must be shown. A sentinel has two.
pub(super) fn essential_lines(actor: &Actor) -> u16 {
    if actor.kind == ActorKind::Sentinel { 2 } else { 1 }
}

fn border(actor: &Actor, canvas: &mut StageCanvas<'_>, area: Rect) {
    let ink = if actor.lit { Ink::Voice } else { actor.ink };
    let [top_left, top_right, bottom_left, bottom_right, across, down] =
        if actor.lit { LIT } else { PLAIN };
    let right = area.right() - 1;
    let bottom = area.bottom() - 1;
    for (y, left_corner, right_corner) in
        [(area.y, top_left, top_right), (bottom, bottom_left, bottom_right)]
    {
        canvas.repeat(area.x, y, across, area.width, ink);
        canvas.sign(area.x, y, left_corner, ink);
        canvas.sign(right, y, right_corner, ink);
    }
    for y in area.y + 1..bottom {
        canvas.sign(area.x, y, down, ink);
        canvas.sign(right, y, down, ink);
    }
}

/// Says what K does to the selected node.
fn kill_key(m: &Model) -> &'static str {
    let is_down = m.shot.nodes[m.node].process.is_down();
    let key =
        if is_down { localized("K start", "K 启动") } else { localized("K kill", "K 杀死") };
    m.say(key)
}

/// Writes the foot at the left of a row, and returns the column after it.
fn foot(actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) -> u16 {
    let Some(phrase) = &actor.foot else { return row.x };
    let Some(text) = fitting(phrase, row.width.saturating_sub(2)) else { return row.x };
    canvas.text(row.x, row.y, &format!(" {text} "), phrase.ink)
}

/// Writes the name, and returns the column after it.
pub(super) fn name(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, x: u16, y: u16) -> u16 {
    if is_selected(m, actor) {
        return canvas.styled(x, y, &actor.name, canvas.theme.style(Ink::Accent).reversed());
    }
    canvas.label(x, y, &actor.name, Ink::Strong, actor.lit)
}

fn sign_and_name(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, x: u16, y: u16) -> u16 {
    let x = canvas.text(x, y, &format!("{} ", actor.kind.sign()), actor.ink);
    name(m, actor, canvas, x, y)
}

/// Writes the name and the role, and returns the column after them. A narrow box has either the
/// role or its sign.
fn title(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) -> u16 {
    let role = if actor.role.is_empty() { String::new() } else { format!(" {}", actor.role) };
    let spare = row.width.checked_sub(columns(&actor.name) + columns(&role));
    let sign = match spare {
        Some(spare @ 0..=2) => " ".repeat(spare.min(1).into()),
        _ => format!(" {} ", actor.kind.sign()),
    };
    let x = canvas.text(row.x, row.y, &sign, actor.ink);
    let x = name(m, actor, canvas, x, row.y);
    let ink = if actor.kind == ActorKind::Silent { actor.ink } else { Ink::Text };
    if spare.is_some() { canvas.text(x, row.y, &role, ink) } else { x }
}

/// Writes as much of the zone and the address as fits into these columns.
fn place(actor: &Actor, canvas: &mut StageCanvas<'_>, free: Range<u16>, y: u16) {
    let mut x = free.start;
    for text in [&actor.zone, &actor.address] {
        if !text.is_empty() && x + columns(text) < free.end {
            x = canvas.text(x, y, &format!(" {text}"), Ink::Faint);
        }
    }
    if x < free.end {
        canvas.sign(x, y, ' ', Ink::Text);
    }
}

fn line(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, area: Rect) {
    let margin = u16::from(area.width > columns(&actor.name) + 3);
    let mut x = sign_and_name(m, actor, canvas, area.x + margin, area.y);
    let for_foot = if actor.foot.is_some() { SHORTEST_FOOT } else { 0 };
    let room = area.right().saturating_sub(x + 2 + for_foot);
    if let Some((text, ink)) = lines(actor, room).first() {
        x = canvas.text(x + 2, area.y, text, *ink);
    }
    foot(actor, canvas, Rect { x, width: area.right().saturating_sub(x), ..area });
}

/// Returns the lines that fit into `room` columns, the first with its timer if that fits, too.
fn lines(actor: &Actor, room: u16) -> Vec<(String, Ink)> {
    let mut lines = Vec::new();
    for (index, line) in actor.lines.iter().enumerate() {
        if index == 0
            && let Some(passed) = actor.timer
            && let Some(text) = fitting(line, room.saturating_sub(TIMER_WIDTH + 2))
        {
            lines.push((format!("{text} {}", timer_bar(passed, TIMER_WIDTH)), line.ink));
        } else if let Some(text) = fitting(line, room) {
            lines.push((text.into(), line.ink));
        }
    }
    lines
}

/// In a lesson, the keys that act on the selected node are not in use.
fn is_selected(m: &Model, actor: &Actor) -> bool {
    actor.host == m.node && !m.only_looked_at && m.lesson.is_none()
}
