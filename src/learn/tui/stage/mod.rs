//! Draws the stage in the terminal. What it shows comes from [`crate::learn::player::stage`].
//!
//! `layout` shares out the rows, `cast` places the hosts, and `route` finds a way for each arrow.
//! `mesh` has the direct lines between nodes. If there is no room for boxes, `table` lists the
//! hosts.

mod actor;
mod axis;
mod cast;
mod check;
mod clients;
mod figure;
mod guide;
mod header;
mod invitation;
mod labels;
mod layout;
mod map;
mod mesh;
mod notes;
mod route;
mod scale;
mod table;
mod transcript;
mod wall;
mod wire;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

pub(crate) use check::{Arrangement, clutter, missing};
pub(super) use layout::cast_end;

use self::layout::StageLayout;
use super::keys::ArrowKey;
use super::lesson::wrap::width;
use super::model::Model;
use super::theme::{Ink, Theme};
use crate::learn::player::stage::{PacketChoice, Phrase, Span, StageFrame};

/// The rows of the header, the slot map and the timeline.
pub(super) const MIN_ROWS: u16 = 5;

/// Returns the present picture, and where its parts go on the screen.
fn lay_out(m: &Model, screen: Rect) -> (StageFrame, StageLayout) {
    let scene = m.scene();
    let stage = m.stage(&scene);
    let layout = StageLayout::new(m, &scene, &stage, screen);
    (stage, layout)
}

/// Draws the stage with its header, and with the guide if there is no lesson.
pub(super) fn draw(m: &Model, buffer: &mut Buffer) {
    let (stage, layout) = lay_out(m, buffer.area);
    let mut canvas = StageCanvas { buffer, theme: m.theme };
    header::draw(m, &stage, &mut canvas, layout.header);
    // A lesson introduces the map itself.
    let first_slot = if m.has_prompt() { m.say(map::FIRST_SLOT) } else { "0" };
    map::draw(&stage.maps, first_slot, &mut canvas, layout.maps);
    if let Some(cast) = &layout.cast {
        cast.draw(m, &stage, &mut canvas);
    }
    axis::draw(&stage.timeline, layout.timeline_rows, m.lang, &mut canvas, layout.timeline);
    canvas.lines(layout.notes, &layout.note_lines);
    guide::draw(&layout.guide_lines, &mut canvas, layout.guide);
}

/// Returns how far the transcript must scroll to show the beginning of the latest command.
pub(super) fn overflow(m: &Model) -> u16 {
    let (_, layout) = lay_out(m, m.area());
    layout.overflow
}

/// Returns the number of nodes and clients. The operator's redis-cli comes after them.
fn host_count(m: &Model) -> usize {
    m.nodes() + m.timeline().world().plan.clients.len()
}

/// Returns the node or the client that is drawn at a position.
pub(super) fn host_at(m: &Model, at: Position) -> Option<usize> {
    let (_, layout) = lay_out(m, m.area());
    let host = layout.cast?.places.iter().find(|place| place.area.contains(at))?.host;
    (host < host_count(m)).then_some(host)
}

/// Returns the packet that is drawn at a position.
pub(super) fn packet_at(m: &Model, at: Position) -> Option<PacketChoice> {
    let (stage, layout) = lay_out(m, m.area());
    mesh::packet_at(&stage, &layout.cast?, at)
}

/// Returns the nearest node in a direction from the selected one.
/// While the stage shows somebody's beliefs, that may be a client.
pub(super) fn neighbour(m: &Model, direction: ArrowKey) -> Option<usize> {
    let (stage, layout) = lay_out(m, m.area());
    let cast = layout.cast?;
    if cast.is_table() {
        return next_in_table(&stage, m.eyes().unwrap_or(m.node), direction);
    }
    let hosts = if m.eyes().is_some() { host_count(m) } else { m.nodes() };
    let Some(selected) = cast.area_of(m.eyes().unwrap_or(m.node)) else {
        return cast.places.iter().map(|place| place.host).find(|&host| host < m.nodes());
    };
    let centre = |area: Rect| Position { x: area.x + area.width / 2, y: area.y };
    let from = centre(selected);
    let nearest = cast
        .places
        .iter()
        .filter(|place| place.host < hosts && lies_towards(from, centre(place.area), direction))
        .min_by_key(|place| {
            let to = centre(place.area);
            (to.y.abs_diff(from.y), to.x.abs_diff(from.x), place.host)
        });
    nearest.map(|place| place.host)
}

fn lies_towards(from: Position, to: Position, direction: ArrowKey) -> bool {
    match direction {
        ArrowKey::Left => to.x < from.x,
        ArrowKey::Right => to.x > from.x,
        ArrowKey::Up => to.y < from.y,
        ArrowKey::Down => to.y > from.y,
    }
}

/// Moves from shard to shard, or within one, because a table does not name every node.
fn next_in_table(stage: &StageFrame, node: usize, direction: ArrowKey) -> Option<usize> {
    let mut rows = Vec::new();
    for actors in stage.shards_in_order().into_iter().chain([&stage.sentinels[..]]) {
        let mut hosts = Vec::from_iter(actors.iter().map(|actor| actor.host));
        hosts.sort_unstable();
        rows.push(hosts);
    }
    let y = rows.iter().position(|row| row.contains(&node)).unwrap_or(0);
    let x = rows[y].iter().position(|&host| host == node).unwrap_or(0);
    let (x, y) = match direction {
        ArrowKey::Left => (x.checked_sub(1)?, y),
        ArrowKey::Right => (x + 1, y),
        ArrowKey::Up => (x, y.checked_sub(1)?),
        ArrowKey::Down => (x, y + 1),
    };
    let row = rows.get(y)?;
    row.get(x).or(row.last()).copied()
}

/// A line of text, with a mark in the margin if the lesson points at it.
#[derive(Clone, Debug, Default)]
struct MarkedLine {
    spans: Vec<Span>,
    lit: bool,
}

/// A buffer that ignores whatever falls outside it.
struct StageCanvas<'a> {
    buffer: &'a mut Buffer,
    theme: Theme,
}

impl StageCanvas<'_> {
    /// Writes text, and returns the column after it.
    fn styled(&mut self, x: u16, y: u16, text: &str, style: Style) -> u16 {
        if !self.buffer.area.contains(Position { x, y }) {
            return x;
        }
        self.buffer.set_stringn(x, y, text, usize::MAX, Style::reset().patch(style)).0
    }

    fn text(&mut self, x: u16, y: u16, text: &str, ink: Ink) -> u16 {
        self.styled(x, y, text, self.theme.style(ink))
    }

    fn sign(&mut self, x: u16, y: u16, sign: char, ink: Ink) {
        self.text(x, y, sign.encode_utf8(&mut [0; 4]), ink);
    }

    /// Writes text that stands out if it is `lit`, even without colours.
    fn label(&mut self, x: u16, y: u16, text: &str, ink: Ink, lit: bool) -> u16 {
        let highlight = self.theme.style(Ink::Voice).bold().reversed();
        self.styled(x, y, text, if lit { highlight } else { self.theme.style(ink) })
    }

    fn repeat(&mut self, x: u16, y: u16, sign: char, count: u16, ink: Ink) {
        self.text(x, y, &sign.to_string().repeat(usize::from(count)), ink);
    }

    fn spans(&mut self, mut x: u16, y: u16, spans: &[Span]) -> u16 {
        for span in spans {
            x = self.text(x, y, &span.text, span.ink);
        }
        x
    }

    /// Marks a row that the lesson points at, in the margin to the left of `area`.
    fn mark_margin(&mut self, area: Rect, y: u16) {
        self.sign(area.x.saturating_sub(1), y, '▌', Ink::Voice);
    }

    fn lines(&mut self, area: Rect, lines: &[MarkedLine]) {
        for (y, line) in (area.y..area.bottom()).zip(lines) {
            self.spans(area.x, y, &line.spans);
            if line.lit {
                self.mark_margin(area, y);
            }
        }
    }
}

fn columns(text: &str) -> u16 {
    width(text).min(usize::from(u16::MAX)) as u16
}

fn span_columns(spans: &[Span]) -> u16 {
    spans.iter().map(|span| columns(&span.text)).sum()
}

/// Returns the longest form of a phrase that fits into `room` columns.
fn fitting(phrase: &Phrase, room: u16) -> Option<&str> {
    phrase.forms.iter().map(String::as_str).find(|form| columns(form) <= room)
}
