//! Shares out the rows of the screen. The map and the hosts get rows that depend only on its size,
//! so that they stay in their places. The main figure and the notes share those below them.

use ratatui::layout::Rect;

use super::timeline::TimeRows;
use super::{
    MarkedLine, cast::Cast, guide, lens, list, map, notes::StageNotes, run_bar, tabs::Tabs,
};
use crate::player::stage::{FigureRoom, Scene, Span, StageFrame};
use crate::tui::model::Model;
use crate::tui::view::footer::note_lines;

/// The greatest width of the stage.
const MAX_WIDTH: u16 = 180;
pub(super) const HEADER_ROWS: u16 = 1;
/// From this height on, empty rows separate the parts.
const SPACIOUS_HEIGHT: u16 = 32;
/// On a screen of this height, the bar of the slot map has one row. It gains one with every few
/// further rows.
const USUAL_HEIGHT: u16 = 24;
const ROWS_PER_BAR_ROW: u16 = 5;
const MAX_BAR_ROWS: u16 = 6;
const MIN_CAST_END: u16 = 11;
/// The rows that advice leaves for the hosts and a short reply.
const ROWS_BESIDE_ADVICE: u16 = 7;
/// The title and the phases of a failover, which a reply leaves in place.
const BRIEF_FAILOVER_ROWS: u16 = 3;
/// The rows that a list keeps beside a reply, and those for which it covers the clients' cards.
const LEAST_LIST_ROWS: u16 = 4;
const USUAL_LIST_ROWS: u16 = 8;
/// A failover needs a lane each for the master, the voters, the replicas and the clients.
pub(super) const LEAST_LANES: u16 = 4;

pub(super) struct StageLayout {
    pub header: Rect,
    pub maps: Rect,
    /// `None` while a long reply covers the hosts.
    pub cast: Option<Cast>,
    /// The timeline, the lens or the list.
    pub figure: Rect,
    pub tabs: Option<Tabs>,
    /// The other figures and the transcript.
    pub notes: Rect,
    pub note_lines: Vec<MarkedLine>,
    /// The rows of the latest command and its reply that do not fit.
    pub overflow: u16,
    pub guide: Rect,
    pub guide_lines: Vec<Span>,
    /// Empty in a lesson.
    pub run_bar: Rect,
}

impl StageLayout {
    /// If the timeline has too many lanes for its rows, it is replaced by one with fewer.
    pub fn new(m: &Model, scene: &Scene<'_>, stage: &mut StageFrame, screen: Rect) -> StageLayout {
        let area = m.area().intersection(screen);
        let width = stage_width(m, screen);
        let rows =
            |y: u16, end: u16| Rect::new((area.width - width) / 2, y, width, end.saturating_sub(y));
        let (_, height) = m.size;
        let gap = u16::from(height >= SPACIOUS_HEIGHT);

        let bar_rows = 1 + height.saturating_sub(USUAL_HEIGHT) / ROWS_PER_BAR_ROW;
        let map_rows = map::rows(&stage.maps, bar_rows.min(MAX_BAR_ROWS));
        let maps = rows(HEADER_ROWS + gap, HEADER_ROWS + gap + map_rows);
        let top = maps.bottom() + gap.min(map_rows);
        let prompt = area.bottom().saturating_sub(u16::from(m.prompt_line().is_some()));
        let bar_top = prompt.saturating_sub(run_bar_rows(m));
        let footer = bar_top.saturating_sub(note_lines(m).len() as u16);
        let advice_rows = footer.saturating_sub(top + ROWS_BESIDE_ADVICE);
        let guide_lines = guide::lines(m, scene, stage, width, advice_rows);
        // A short caption begins in the usual row, unless a note pushes it up.
        let usual_rows = if m.muted { 0 } else { guide::usual_rows(height) };
        let guide_top = footer.saturating_sub(guide_lines.len() as u16);
        let guide = rows(guide_top.min(bar_top.saturating_sub(usual_rows)), footer);

        // Only a long card, advice, or a lesson that points at too much takes rows from the nodes.
        let notes = StageNotes::new(m, stage, width);
        let pointed_rows = stage.timeline.as_ref().map_or(0, |it| TimeRows::pointed_at(it, width));
        let latest_end = guide.y.saturating_sub(notes.lit_rows() + pointed_rows);
        let mut cast = Cast::place(stage, rows(top, cast_end(m)), latest_end);
        let is_covered = notes.needs_screen(guide.y.saturating_sub(cast.area.bottom()));

        // If the timeline needs their rows, its lanes stand in for the clients' cards.
        let plain_rows = plain_figure_rows(stage, width);
        let has_failover = stage.timeline.as_ref().is_some_and(|it| !it.phases.is_empty());
        let least_rows = match &stage.list {
            Some(_) => LEAST_LIST_ROWS,
            None if has_failover => pointed_rows.max(BRIEF_FAILOVER_ROWS),
            None => pointed_rows,
        };
        // A figure that nobody has asked for gives way to a failover.
        let is_unasked = notes.lit_rows() == 0 && stage.transcript.is_empty();
        let gives_way = has_failover
            && is_unasked
            && cast.needed_until + plain_rows + notes.wanted_rows() > guide.y;
        let note_rows = if gives_way { 0 } else { notes.wanted_rows() };
        let is_subject =
            pointed_rows > 0 || stage.list.is_some() || stage.timeline.is_some() && is_unasked;
        let wanted = if is_unasked { note_rows } else { notes.lit_rows() }
            + if is_subject { plain_rows } else { least_rows };
        // Outside a lesson, the lanes keep clear of the cards and the caption.
        let margins = if is_subject && !m.muted && stage.timeline.is_some() { 2 } else { 0 };
        if cast.area.bottom() + wanted + margins > guide.y {
            cast.cover_from(guide.y.saturating_sub(wanted + margins.max(1)));
        }

        let below = rows(cast.area.bottom(), guide.y);
        let beside_figure = below.height.saturating_sub(least_rows).max(notes.lit_rows());
        let for_notes = note_rows.min(beside_figure).min(below.height);
        let for_figure = if is_covered { 0 } else { below.height - for_notes };
        let air = u16::from(for_figure > plain_rows);
        let air_below = u16::from(for_figure > plain_rows + 1 && !m.muted);
        let room = Rect { height: for_figure - air - air_below, ..below };
        let figure_rows = figure_rows(m, scene, stage, room);
        let figure = Rect { y: below.y + air, height: figure_rows, ..below };
        let air = u16::from(figure_rows > 0 && figure.bottom() + for_notes < guide.y);
        let rest = rows(if is_covered { top } else { figure.bottom() + air }, guide.y);
        let notes = StageNotes::new(m, stage, width);
        StageLayout {
            header: rows(0, HEADER_ROWS),
            maps,
            cast: (!is_covered).then_some(cast),
            figure,
            // In a lesson, only somebody who has left the usual figure needs them.
            tabs: (figure_rows > 0 && (m.lesson.is_none() || stage.list.is_some()))
                .then(|| Tabs::new(m, figure)),
            notes: rest,
            note_lines: notes.lines(usize::from(rest.height)),
            overflow: notes.wanted_rows().saturating_sub(rest.height),
            guide,
            guide_lines,
            run_bar: rows(bar_top, prompt.min(bar_top + run_bar::ROWS)),
        }
    }
}

fn stage_width(m: &Model, screen: Rect) -> u16 {
    m.area().intersection(screen).width.saturating_sub(2).min(MAX_WIDTH)
}

/// Returns the room that the timeline has on this screen at best.
pub(super) fn usual_figure_room(m: &Model, screen: Rect) -> FigureRoom {
    let (_, height) = m.size;
    let rows = height.saturating_sub(cast_end(m)) / 2 + 1;
    let lanes = usize::from(rows.saturating_sub(run_bar_rows(m)).max(LEAST_LANES));
    FigureRoom { columns: stage_width(m, screen), lanes: lanes.min(FigureRoom::default().lanes) }
}

/// Returns the rows of the main figure with all its lanes, but without the extras.
fn plain_figure_rows(stage: &StageFrame, width: u16) -> u16 {
    if stage.list.is_some() {
        return USUAL_LIST_ROWS;
    }
    match (&stage.timeline, &stage.lens) {
        (Some(it), _) => {
            TimeRows::within(it, width, u16::MAX).besides_lanes() + it.lanes.len() as u16
        }
        (None, Some(it)) => lens::rows(it),
        (None, None) => 0,
    }
}

/// Fits the main figure into a room, and returns its rows. One that is mere context is left out
/// unless its main parts fit.
fn figure_rows(m: &Model, scene: &Scene<'_>, stage: &mut StageFrame, room: Rect) -> u16 {
    if let Some(list) = &stage.list {
        return list::rows(list).min(room.height);
    }
    if let Some(lens) = &stage.lens {
        return if room.height >= lens::LEAST_ROWS { lens::rows(lens).min(room.height) } else { 0 };
    }
    let excess = usize::from(plain_figure_rows(stage, room.width).saturating_sub(room.height));
    let Some(figure) = &mut stage.timeline else { return 0 };
    if excess > 0 {
        let lanes = figure.lanes.len().saturating_sub(excess);
        let cue = m.stage_cue(FigureRoom { columns: room.width, lanes });
        if let Some(smaller) = scene.time_figure(&cue) {
            *figure = smaller;
        }
    }
    let least = if figure.phases.is_empty() { 2 + figure.lanes.len().max(1) as u16 } else { 2 };
    if room.height < least && !figure.is_pointed_at() {
        return 0;
    }
    TimeRows::within(figure, room.width, room.height).total().min(room.height)
}

/// Returns the row at which the room for the hosts ends, on a screen of this size.
pub(crate) fn cast_end(m: &Model) -> u16 {
    let (_, height) = m.size;
    (height / 2).saturating_sub(1).max(MIN_CAST_END)
}

/// Returns the rows of the run bar, with a free row below it on a large screen. A lesson has none,
/// because it would give away what is to come.
pub(crate) fn run_bar_rows(m: &Model) -> u16 {
    let (_, height) = m.size;
    match m.lesson {
        Some(_) => 0,
        None => run_bar::ROWS + u16::from(height >= SPACIOUS_HEIGHT),
    }
}
