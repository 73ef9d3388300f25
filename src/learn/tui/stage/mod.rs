//! Draws the stage in the terminal. What it shows comes from [`crate::player::stage`].
//!
//! `layout` shares out the rows among the `map`, the `cast` of hosts, and the `timeline` or the
//! `lens`. Each host is a `card`. `wires`
//! has the links and messages between them, for which `route` finds a way.

mod canvas;
mod card;
mod cast;
mod check;
mod comparison;
mod figure;
mod guide;
mod header;
mod invitation;
mod layout;
mod lens;
mod list;
mod map;
mod notes;
mod route;
mod run_bar;
mod tabs;
mod timeline;
mod transcript;
mod wall;
mod wires;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

pub(crate) use check::{Arrangement, clutter, missing};
pub(super) use layout::{cast_end, run_bar_rows};

use self::canvas::{MarkedLine, StageCanvas, columns, fitting, span_columns};
use self::{layout::StageLayout, run_bar::Track, wires::Wires};
use super::model::Model;
use crate::player::stage::StageFrame;
use engine::base::Dur;
use scenario::MainFigure;

/// The rows of the header, the slot map and one row of hosts.
pub(super) const MIN_ROWS: u16 = 5;

/// Returns the present picture, and where its parts go on the screen.
fn lay_out(m: &Model, screen: Rect) -> (StageFrame, StageLayout) {
    let scene = m.scene();
    let mut stage = m.stage(&scene, layout::usual_figure_room(m, screen));
    let layout = StageLayout::new(m, &scene, &mut stage, screen);
    (stage, layout)
}

/// Draws the stage with its header, and with the guide if there is no lesson.
pub(super) fn draw(m: &Model, buffer: &mut Buffer) {
    if m.is_comparing() {
        comparison::draw(m, buffer);
        return;
    }
    let (stage, layout) = lay_out(m, buffer.area);
    let mut canvas = StageCanvas { buffer, theme: m.theme };
    header::draw(m, &stage, &mut canvas, layout.header);
    map::draw(&stage, &mut canvas, layout.maps);
    if let Some(cast) = &layout.cast {
        cast.draw(m, &stage, &mut canvas);
    }
    if let Some(figure) = &stage.timeline {
        timeline::draw(figure, &mut canvas, layout.figure);
    }
    if let Some(lens) = &stage.lens {
        lens::draw(lens, &mut canvas, layout.figure);
    }
    if let Some(list) = &stage.list {
        let tab_columns = layout.tabs.as_ref().map_or(0, |tabs| tabs.area.width);
        list::draw(list, &mut canvas, layout.figure, tab_columns);
    }
    if let Some(tabs) = &layout.tabs {
        tabs.draw(m, &mut canvas);
    }
    canvas.lines(layout.notes, &layout.note_lines);
    guide::draw(&layout.guide_lines, &mut canvas, layout.guide);
    if !layout.run_bar.is_empty() {
        let bar = m.run_bar();
        run_bar::draw(&bar, &Track::within(&bar, layout.run_bar), &mut canvas, layout.run_bar);
    }
}

/// Returns how far the transcript must scroll to show the beginning of the latest command.
pub(super) fn overflow(m: &Model) -> u16 {
    let (_, layout) = lay_out(m, m.area());
    layout.overflow
}

/// Returns how far the transcript can scroll.
pub(super) fn hidden_replies(m: &Model) -> u16 {
    let (stage, layout) = lay_out(m, m.area());
    notes::StageNotes::new(m, &stage, layout.notes.width).hidden_rows(layout.notes.height)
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

/// Returns the id of the packet that is drawn at a position.
pub(super) fn packet_at(m: &Model, at: Position) -> Option<usize> {
    let (stage, layout) = lay_out(m, m.area());
    Wires::new(&stage, &layout.cast?).packet_at(&stage, at)
}

/// A part of the screen below the hosts that reacts to a click.
pub(super) enum Control {
    Tab(MainFigure),
    /// The id of a row of the list.
    Row(usize),
    /// A time on the run bar, since the deployment was formed.
    Time(Dur),
}

pub(super) fn control_at(m: &Model, at: Position) -> Option<Control> {
    if m.is_comparing() {
        return comparison::time_at(m, at).map(|time| Control::Time(Dur(time as u64)));
    }
    let (stage, layout) = lay_out(m, m.area());
    if layout.run_bar.contains(at) {
        let bar = m.run_bar();
        let time =
            run_bar::time_at(&bar, &Track::within(&bar, layout.run_bar), layout.run_bar, at)?;
        return Some(Control::Time(Dur(time as u64)));
    }
    if let Some(figure) = layout.tabs.and_then(|tabs| tabs.figure_at(at)) {
        return Some(Control::Tab(figure));
    }
    list::row_at(&stage.list?, layout.figure, at).map(Control::Row)
}
