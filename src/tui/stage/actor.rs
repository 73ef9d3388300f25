//! Draws a node, a sentinel or a client: as a box or, in a single row, as a line of text.

use ratatui::layout::Rect;

use super::figure::timer_bar;
use super::{StageCanvas, columns, fitting};
use crate::base::localized;
use crate::player::stage::{Actor, ActorKind};
use crate::tui::{model::Model, theme::Ink};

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
    let inner_rows = area.height - 2;
    if inner_rows < essential_lines(actor) {
        // A line takes the bottom edge, so the foot moves to the top.
        body(actor, canvas, area, inner_rows + 1);
        let foot_width = foot_beside_name(actor, canvas, top_edge);
        heading(m, actor, canvas, Rect { width: top_edge.width - foot_width, ..top_edge });
    } else {
        body(actor, canvas, area, inner_rows);
        heading(m, actor, canvas, top_edge);
        footer(m, actor, canvas, Rect { y: area.bottom() - 1, ..top_edge });
    }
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

fn heading(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) {
    let mark_width = mark(actor, canvas, row);
    title(m, actor, canvas, Rect { width: row.width - mark_width, ..row });
}

/// Writes the foot and, if that leaves room, the key for the selected node.
fn footer(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) {
    let foot_end = foot(actor, canvas, row);
    if is_selected(m, actor) && !m.prompt_has_focus() {
        let key = kill_key(m);
        let x = row.right().saturating_sub(columns(key) + 1).max(row.x);
        if x >= foot_end {
            canvas.text(x, row.y, key, Ink::Accent);
        }
    }
}

/// Writes the foot at the right of a row, and returns its columns.
fn foot_beside_name(actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) -> u16 {
    let Some(phrase) = &actor.foot else { return 0 };
    let width = fitting(phrase, room_beside_name(actor, row)).map_or(0, |text| columns(text) + 2);
    foot(actor, canvas, Rect { x: row.right() - width, width, ..row });
    width
}

/// Returns the columns that the sign, the name and their blanks leave for another text.
fn room_beside_name(actor: &Actor, row: Rect) -> u16 {
    row.width.saturating_sub(columns(&actor.name) + 5)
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
    let key = if is_down {
        localized(" K start ", " K 启动 ")
    } else {
        localized(" K kill ", " K 杀死 ")
    };
    m.say(key)
}

/// Writes the mark at the right of a row, and returns its columns. The name stays, and so do the
/// role and the address unless the mark is a warning.
fn mark(actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) -> u16 {
    let Some(phrase) = &actor.mark else { return 0 };
    let beside_name = room_beside_name(actor, row);
    let details = [&actor.role, &actor.zone, &actor.address].map(|text| columns(text) + 1);
    let room = match phrase.ink {
        Ink::Good => beside_name.saturating_sub(details.iter().sum()),
        _ => beside_name,
    };
    let Some(text) = fitting(phrase, room).or(fitting(phrase, beside_name.min(1))) else {
        return 0;
    };
    let wide = columns(text) + 2;
    canvas.text(row.right() - wide, row.y, &format!(" {text} "), phrase.ink);
    wide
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

/// Writes the name, and the details that fit.
fn title(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, area: Rect) {
    canvas.sign(area.x, area.y, ' ', Ink::Text);
    let mut x = sign_and_name(m, actor, canvas, area.x + 1, area.y);
    let room = area.right().saturating_sub(x);
    for (text, ink) in title_details(actor, room).into_iter().filter(|(text, _)| !text.is_empty()) {
        x = canvas.text(x, area.y, &format!(" {text}"), ink);
    }
    if x < area.right() {
        canvas.sign(x, area.y, ' ', Ink::Text);
    }
}

/// Returns as much of the role, the zone and the address as fits. The sign tells the role, too,
/// unless the node does not reply.
fn title_details(actor: &Actor, room: u16) -> Vec<(&str, Ink)> {
    let is_silent = actor.kind == ActorKind::Silent;
    let role = (actor.role.as_str(), if is_silent { actor.ink } else { Ink::Text });
    let zone = (actor.zone.as_str(), Ink::Faint);
    let address = (actor.address.as_str(), Ink::Faint);
    let place = if actor.zone.is_empty() { address } else { zone };
    let last_resort = if is_silent { role } else { place };
    for details in [vec![role, zone, address], vec![role, place], vec![last_resort]] {
        if details.iter().map(|(text, _)| columns(text) + 1).sum::<u16>() <= room {
            return details;
        }
    }
    Vec::new()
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
