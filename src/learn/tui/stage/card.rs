//! Draws a node, a sentinel or a client as a card: a head with its name and role, and below it
//! what it is doing. A card of one row has both side by side.

use ratatui::layout::Rect;
use ratatui::style::Style;

use super::figure::timer_bar;
use super::{StageCanvas, columns, fitting};
use crate::player::stage::{Actor, ActorKind, Phrase};
use crate::tui::{model::Model, theme::Ink};
use engine::base::localized;

/// The columns before the name and the lines: the edge, the sign and a blank.
pub(super) const INDENT: u16 = 3;
/// The columns of a timer.
const TIMER_WIDTH: u16 = 5;
/// The columns of a foot that is only a sign.
const SHORTEST_FOOT: u16 = 2;

pub(super) fn draw(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, area: Rect) {
    let edge = if actor.kind == ActorKind::Client { Ink::Faint } else { actor.ink };
    canvas.fill(Rect { width: 1, ..area }, '▎', canvas.theme.style(edge).not_underlined());
    let head = Rect { height: 1, ..area };
    if area.height == 1 {
        draw_in_one_row(m, actor, canvas, head);
    } else {
        let free = draw_head(m, actor, canvas, head, true);
        let mut free = draw_side(actor, canvas, free);
        if has_keys(m, actor) {
            free.width -= corner(&Phrase::new(kill_key(m), Ink::Accent), canvas, free).unwrap_or(0);
        }
        let body = Rect { y: area.y + 1, height: area.height - 1, ..area };
        for phrase in draw_body(actor, canvas, body, free.width) {
            free.width -= corner(phrase, canvas, free).unwrap_or(0);
        }
        draw_place(actor, canvas, free);
    }
    canvas.shade(area);
    if actor.lit || has_keys(m, actor) {
        let style = canvas.theme.style(if actor.lit { Ink::Voice } else { Ink::Accent });
        canvas.fill(Rect { x: area.x.saturating_sub(1), width: 1, ..area }, '▐', style);
        canvas.fill(Rect { x: area.right(), width: 1, ..area }, '▌', style);
    }
}

/// Writes the sign, the name and the role, and returns the rest of the row.
fn draw_head(
    m: &Model,
    actor: &Actor,
    canvas: &mut StageCanvas<'_>,
    row: Rect,
    has_role: bool,
) -> Rect {
    let style = head_style(actor, canvas, actor.ink);
    if actor.is_solid {
        canvas.fill(row, ' ', style);
    }
    // A narrow card has either the role or its sign.
    let words = columns(&actor.name) + 1 + columns(&actor.role);
    let has_sign = !has_role || !(words + 1..words + INDENT).contains(&row.width);
    canvas.styled(row.x + 1, row.y, &actor.kind.sign().to_string(), style);
    let mut x = name(m, actor, canvas, (row.x + if has_sign { INDENT } else { 1 }, row.y), style);
    if has_role && x + columns(&actor.role) < row.right() {
        let ink = match actor.kind {
            ActorKind::Silent => actor.ink,
            ActorKind::Client => Ink::Faint,
            _ => Ink::Text,
        };
        x = canvas.styled(x + 1, row.y, &actor.role, head_style(actor, canvas, ink));
    }
    Rect { x, width: row.right().saturating_sub(x), ..row }
}

/// Writes the side of the wall at the right end of a row, and returns the rest of it.
fn draw_side(actor: &Actor, canvas: &mut StageCanvas<'_>, mut free: Rect) -> Rect {
    if let Some(side) = &actor.side
        && let Some(text) = fitting(side, free.width.saturating_sub(3))
    {
        let badge = format!(" {text} ");
        free.width -= columns(&badge);
        canvas.styled(free.right(), free.y, &badge, canvas.theme.solid(side.ink));
    }
    free
}

fn head_style(actor: &Actor, canvas: &StageCanvas<'_>, ink: Ink) -> Style {
    if actor.is_solid { canvas.theme.solid(actor.ink) } else { canvas.theme.style(ink) }
}

/// Writes the name, and returns the column after it.
fn name(
    m: &Model,
    actor: &Actor,
    canvas: &mut StageCanvas<'_>,
    (x, y): (u16, u16),
    style: Style,
) -> u16 {
    if actor.lit {
        return canvas.label(x, y, &actor.name, actor.ink, true);
    }
    let style = if has_keys(m, actor) { style.underlined() } else { style };
    canvas.styled(x, y, &actor.name, style.bold())
}

fn draw_in_one_row(m: &Model, actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) {
    let for_foot = if actor.foot.is_some() { SHORTEST_FOOT } else { 0 };
    let taken = INDENT + columns(&actor.name) + 2 + for_foot;
    let beside_role = first_line(actor, row.width.saturating_sub(taken + 1 + columns(&actor.role)));
    let has_role = beside_role.is_some() || actor.lines.is_empty();
    let mut free = draw_head(m, actor, canvas, row, has_role);
    // A card that a lesson points at needs its line more than its side.
    if !actor.lit {
        free = draw_side(actor, canvas, free);
    }
    let row = Rect { width: free.right() - row.x, ..row };
    if let Some((text, ink)) = first_line(actor, free.width.saturating_sub(2 + for_foot)) {
        let is_plain = !matches!(ink, Ink::Warn | Ink::Bad);
        let style = if is_plain { head_style(actor, canvas, ink) } else { canvas.theme.style(ink) };
        let end = canvas.styled(free.x + 2, row.y, &text, style);
        free = Rect { x: end, width: row.right().saturating_sub(end), ..row };
    }
    if let Some(foot) = &actor.foot {
        corner(foot, canvas, free);
    }
}

/// Writes the lines, the foot and the mark. Returns those of the last two that must go into the
/// free columns of the head.
fn draw_body<'a>(
    actor: &'a Actor,
    canvas: &mut StageCanvas<'_>,
    body: Rect,
    free: u16,
) -> Vec<&'a Phrase> {
    let room = body.width.saturating_sub(INDENT);
    let mut lines = Vec::from_iter(first_line(actor, room));
    lines.extend(actor.lines.iter().skip(1).filter_map(|line| fitted(line, room)));
    lines.truncate(usize::from(body.height));
    let mut left_over = Vec::new();
    let mut mark = actor.mark.as_ref();
    let has_row = actor.foot.is_none() && (body.height > 1 || !has_highlight(actor));
    let warning = mark.take_if(|mark| has_row && matches!(mark.ink, Ink::Warn | Ink::Bad));
    if let Some(foot) = actor.foot.as_ref().or(warning) {
        let fits_in_head = fitting(foot, free.saturating_sub(2)).is_some_and(|it| columns(it) > 1);
        let keeps_line = has_highlight(actor) && (fits_in_head || actor.lit);
        if body.height > 1 || !keeps_line {
            lines.truncate(usize::from(body.height - 1));
            lines.extend(fitted(foot, room));
        } else {
            left_over.push(foot);
        }
    }
    let mut last_row = Rect { x: body.x + INDENT, y: body.bottom() - 1, width: room, height: 1 };
    for (y, (text, ink)) in (body.y..).zip(lines) {
        let end = canvas.text(body.x + INDENT, y, &text, ink);
        if y == last_row.y {
            last_row = Rect { x: end, width: body.right() - end, ..last_row };
        }
    }
    if let Some(mark) = mark
        && corner(mark, canvas, last_row).is_none()
    {
        left_over.push(mark);
    }
    left_over
}

/// Whether the first line matters more than the foot or a warning.
pub(super) fn has_highlight(actor: &Actor) -> bool {
    actor.lines.first().is_some_and(Phrase::is_highlighted)
}

/// Writes a phrase at the right end of a row, and returns the columns that it has taken.
fn corner(phrase: &Phrase, canvas: &mut StageCanvas<'_>, row: Rect) -> Option<u16> {
    let text = fitting(phrase, row.width.checked_sub(2)?)?;
    let width = columns(text) + 2;
    canvas.text(row.right() - width, row.y, &format!(" {text} "), phrase.ink);
    Some(width)
}

/// Writes as much of the zone and the address as fits at the right end of a row.
fn draw_place(actor: &Actor, canvas: &mut StageCanvas<'_>, row: Rect) {
    let both = format!("{} {}", actor.zone, actor.address);
    let forms = [both.trim(), &actor.zone];
    if let Some(text) = forms.into_iter().find(|text| columns(text) + 2 <= row.width) {
        let style = head_style(actor, canvas, Ink::Faint);
        canvas.styled(row.right() - columns(text) - 1, row.y, text, style);
    }
}

fn fitted(phrase: &Phrase, room: u16) -> Option<(String, Ink)> {
    Some((fitting(phrase, room)?.into(), phrase.ink))
}

/// Returns the first line, with its timer if that fits, too.
fn first_line(actor: &Actor, room: u16) -> Option<(String, Ink)> {
    let line = actor.lines.first()?;
    if let Some(passed) = actor.timer
        && let Some(text) = fitting(line, room.saturating_sub(TIMER_WIDTH + 1))
    {
        return Some((format!("{text} {}", timer_bar(passed, TIMER_WIDTH)), line.ink));
    }
    fitted(line, room)
}

/// Says what Ctrl-X does to the selected node.
fn kill_key(m: &Model) -> &'static str {
    let is_down = m.process().is_down();
    let key = if is_down {
        localized("^X start", "^X 启动")
    } else {
        localized("^X kill", "^X 杀死")
    };
    m.say(key)
}

/// Whether the user has selected this node. In a lesson, pointers take the place of that.
fn has_keys(m: &Model, actor: &Actor) -> bool {
    actor.host == m.node && m.marks_node() && m.lesson.is_none()
}
