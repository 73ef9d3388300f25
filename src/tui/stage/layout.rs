//! Shares out the rows of the screen. The slot map and the timeline always get theirs. Then comes
//! what the lesson points at, then the hosts, then whatever else fits.

use ratatui::layout::Rect;

use super::{MarkedLine, axis, cast::Cast, figure, frame, map, transcript};
use crate::player::stage::{Gauge, Scene, Span, StageFrame};
use crate::tui::model::{Ask, Model, Overlay};
use crate::tui::panel::Panel;

/// The greatest width of the stage.
const MAX_WIDTH: u16 = 180;
/// The rows that the hosts leave for the timeline even if it needs fewer.
const USUAL_TIMELINE_ROWS: u16 = 2;
/// From this height on, empty rows separate the parts.
const SPACIOUS_HEIGHT: u16 = 26;
/// Below this height, empty rows between figures and replies would crowd out some of them.
const AIRY_NOTES_HEIGHT: u16 = 44;
/// The hosts leave at most this many rows free for figures that nothing points at.
const MAX_RESERVED_ROWS: u16 = 16;
/// A row each for the clients, the masters and the replicas.
const MIN_CAST_ROWS: u16 = 3;
/// The rows that advice leaves for a command with a short reply.
const REPLY_ROWS: u16 = 2;
/// The rows that the latest command gets before such figures.
const LATEST_COMMAND_ROWS: usize = 4;

pub(super) struct StageLayout {
    pub header: Rect,
    pub maps: Rect,
    pub cast: Cast,
    pub timeline: Rect,
    pub timeline_rows: axis::AxisRows,
    /// The figures and the transcript.
    pub notes: Rect,
    pub note_lines: Vec<MarkedLine>,
    /// The rows of the latest command and its reply that do not fit.
    pub overflow: u16,
    pub guide: Rect,
    pub guide_lines: Vec<Span>,
}

impl StageLayout {
    pub fn new(m: &Model, scene: &Scene<'_>, stage: &StageFrame, screen: Rect) -> StageLayout {
        let area = m.area().intersection(screen);
        let width = area.width.saturating_sub(2).min(MAX_WIDTH);
        let page = Rect { x: (area.width - width) / 2, width, ..area };
        let air = u16::from(area.height >= SPACIOUS_HEIGHT);
        let maps = Rect { y: 1 + air, height: map::rows(&stage.maps), ..page };
        let top = maps.bottom() + if maps.height > 0 { air } else { 0 };
        let footer = area.bottom().saturating_sub(frame::footer_rows(m));
        let for_timeline = axis::AxisRows::least(&stage.timeline).total();
        let shared = footer.saturating_sub(top + for_timeline + 2 * air);
        let for_reply = if has_fresh_reply(stage) { REPLY_ROWS } else { 0 };
        let for_guide = shared.saturating_sub(MIN_CAST_ROWS + for_reply);
        let guide_lines = frame::guide_lines(m, scene, width, for_guide);
        let guide_rows = frame::guide_rows(m, &guide_lines, for_guide);
        let bottom = footer.saturating_sub(guide_rows);
        let spare = shared.saturating_sub(guide_rows);

        let is_tight = area.height < AIRY_NOTES_HEIGHT;
        let note_rows = NoteRows::of(stage, width, is_tight);
        let cast = place_cast(m, stage, Rect { y: top, height: spare, ..page }, &note_rows);

        let timeline_top = cast.area.bottom() + if cast.area.height > 0 { air } else { 0 };
        let for_notes = note_rows.above_lit_reply() + transcript_rows(m, stage, width, is_tight);
        let height = bottom.saturating_sub(timeline_top + air + for_notes as u16);
        let timeline_rows =
            axis::AxisRows::within(&stage.timeline, width, height, meter_rows(stage));
        let timeline = Rect { y: timeline_top, height: timeline_rows.total(), ..page };
        let notes_top = timeline.bottom() + air;
        let notes = Rect { y: notes_top, height: bottom.saturating_sub(notes_top), ..page };
        let for_latest = note_rows.lit_figures + note_rows.gap + note_rows.latest_reply;
        StageLayout {
            overflow: (for_latest as u16).saturating_sub(notes.height),
            header: Rect { height: 1, ..page },
            maps,
            cast,
            timeline,
            timeline_rows,
            notes,
            note_lines: note_lines(m, stage, notes, is_tight),
            guide: Rect { y: bottom, height: guide_rows, ..page },
            guide_lines,
        }
    }
}

/// The rows that the most important notes need.
struct NoteRows {
    lit_figures: usize,
    /// The empty row between those figures and a reply, if there is one.
    gap: usize,
    lit_reply: usize,
    latest_reply: usize,
}

impl NoteRows {
    fn of(stage: &StageFrame, width: u16, is_tight: bool) -> NoteRows {
        let lit = stage.figures.iter().filter(|figure| figure.lit);
        let lit_figures = figure::lines(lit, width, !is_tight).len();
        NoteRows {
            lit_figures,
            gap: usize::from(!is_tight && lit_figures > 0),
            lit_reply: transcript::min_rows(&stage.transcript, width, is_tight),
            latest_reply: transcript::latest_rows(&stage.transcript, width, is_tight),
        }
    }

    fn above_lit_reply(&self) -> usize {
        self.lit_figures + if self.lit_reply > 0 { self.gap } else { 0 }
    }
}

/// Places the hosts at the top of `shared`, and leaves rows below them for the notes.
fn place_cast(m: &Model, stage: &StageFrame, shared: Rect, notes: &NoteRows) -> Cast {
    let spare = shared.height;
    let mut needed = (notes.above_lit_reply() + notes.lit_reply) as u16;
    let for_labels = axis::AxisRows::for_more_labels(&stage.timeline, shared.width);
    let mut wanted = (needed + for_labels).max(reserved_rows(stage, spare));
    if is_console(m) && has_fresh_reply(stage) {
        // The hosts give way to a reply that then fits. Otherwise they keep a few rows.
        let reply = notes.latest_reply as u16;
        let may_cover = reply <= spare && !stage.actors().any(|actor| actor.lit);
        let most = if may_cover { spare } else { spare.saturating_sub(MIN_CAST_ROWS) };
        needed = needed.max((notes.lit_figures as u16 + reply).min(most));
        wanted = wanted.max(needed);
    }
    let room = Rect { height: spare.saturating_sub(needed), ..shared };
    Cast::place(m, stage, room, spare.saturating_sub(wanted))
}

/// Returns how many of the `spare` rows the hosts leave free even if nothing needs them yet.
fn reserved_rows(stage: &StageFrame, spare: u16) -> u16 {
    let for_timeline = axis::AxisRows::least(&stage.timeline).total();
    let usual_spare = (spare + for_timeline).saturating_sub(USUAL_TIMELINE_ROWS);
    let reserved = USUAL_TIMELINE_ROWS + (usual_spare / 3).min(MAX_RESERVED_ROWS);
    let reserved = if stage.timeline.is_hidden { reserved / 2 } else { reserved };
    reserved.saturating_sub(for_timeline)
}

fn has_fresh_reply(stage: &StageFrame) -> bool {
    stage.transcript.last().is_some_and(|exchange| exchange.is_fresh)
}

/// Whether the user is typing commands, so that their replies matter most.
fn is_console(m: &Model) -> bool {
    let is_open = matches!(m.overlay, Overlay::Asking(Ask::Console, _));
    m.panel == Panel::Console || is_open && !m.prompt_has_focus()
}

/// Returns the rows of the meters that nothing points at.
fn meter_rows(stage: &StageFrame) -> u16 {
    let rows = stage.figures.iter().filter(|figure| !figure.lit).flat_map(|figure| &figure.rows);
    rows.filter(|row| matches!(row.gauge, Some(Gauge::Meter { .. }))).count() as u16
}

/// Returns the rows that the transcript gets before anything that nothing points at.
fn transcript_rows(m: &Model, stage: &StageFrame, width: u16, is_tight: bool) -> usize {
    let latest = transcript::latest_rows(&stage.transcript, width, is_tight);
    let ordinary = if has_fresh_reply(stage) { latest.min(LATEST_COMMAND_ROWS) } else { 0 };
    let wanted = if is_console(m) { latest } else { ordinary };
    wanted.max(transcript::min_rows(&stage.transcript, width, is_tight))
}

/// Returns the figures that fit, and below them as much of the transcript as fits.
fn note_lines(m: &Model, stage: &StageFrame, area: Rect, is_tight: bool) -> Vec<MarkedLine> {
    let rows = usize::from(area.height);
    let exchanges = &stage.transcript;
    let is_console = is_console(m);
    let for_transcript = transcript_rows(m, stage, area.width, is_tight);
    let gap = usize::from(!is_tight && for_transcript > 0);

    let draw = |added: &[usize]| {
        let all = stage.figures.iter().enumerate();
        let shown = all.filter(|(index, figure)| figure.lit || added.contains(index));
        figure::lines(shown.map(|(_, figure)| figure), area.width, !is_tight)
    };
    // Neighbours align with each other, so a figure's height is known only beside the others.
    let mut added = Vec::new();
    for index in (0..stage.figures.len()).filter(|&index| !stage.figures[index].lit) {
        added.push(index);
        if draw(&added).len() + gap + for_transcript > rows {
            added.pop();
        }
    }
    let mut lines = draw(&added);
    if !lines.is_empty() && gap > 0 {
        lines.push(MarkedLine::default());
    }
    let left = rows.saturating_sub(lines.len());
    let view = transcript::Viewport {
        width: area.width,
        rows: left,
        is_tight,
        can_scroll: is_console,
        lang: m.lang,
    };
    lines.extend(view.lines(exchanges, if is_console { usize::from(m.scroll) } else { 0 }));
    lines
}
