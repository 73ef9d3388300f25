//! Shares out the rows of the screen. The slot map and the timeline always get theirs. Then comes
//! what the lesson points at, then the hosts, then whatever else fits.

use ratatui::layout::Rect;

use super::{MarkedLine, axis, cast::Cast, guide, map, notes::StageNotes};
use crate::player::stage::{Scene, Span, StageFrame};
use crate::tui::model::{Model, Overlay};
use crate::tui::view::footer::note_lines;

/// The greatest width of the stage.
const MAX_WIDTH: u16 = 180;
pub(super) const HEADER_ROWS: u16 = 1;
/// The rows that the hosts leave for the timeline even if it needs fewer.
const USUAL_TIMELINE_ROWS: u16 = 2;
/// From this height on, empty rows separate the parts.
const SPACIOUS_HEIGHT: u16 = 26;
/// The hosts leave at most this many rows free for figures that nothing points at.
const MAX_RESERVED_ROWS: u16 = 16;
/// A row each for the clients, the masters and the replicas.
const MIN_CAST_ROWS: u16 = 3;
/// The rows that advice leaves for a command with a short reply.
const REPLY_ROWS: u16 = 2;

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
        let mut free = FreeRows::new(m.area().intersection(screen), footer_rows(m));
        let page = free.page;
        let notes = StageNotes::new(m, stage, page);
        let maps = free.top_rows(map::rows(&stage.maps));
        free.continue_below(maps);

        // Each part may take the rows that the later ones can do without.
        let timeline_min = axis::AxisRows::least(&stage.timeline).total() + 2 * free.gap;
        let reply_min = if notes.has_fresh_reply() { REPLY_ROWS } else { 0 };
        let guide_max = free.all_but(timeline_min + MIN_CAST_ROWS + reply_min);
        let guide_lines = guide::lines(m, scene, page.width, guide_max);
        let guide = free.take_bottom(guide::rows(m, &guide_lines, guide_max));

        let cast = place_cast(m, stage, free.top_rows(free.all_but(timeline_min)), &notes);
        free.continue_below(cast.area);

        let timeline_max = free.all_but(free.gap + notes.preferred_rows());
        let timeline_rows =
            axis::AxisRows::within(&stage.timeline, page.width, timeline_max, notes.meter_rows());
        let timeline = free.top_rows(timeline_rows.total());
        let rest = free.rest_below(timeline);
        StageLayout {
            header: Rect { height: HEADER_ROWS, ..page },
            maps,
            cast,
            timeline,
            timeline_rows,
            notes: rest,
            note_lines: notes.lines(usize::from(rest.height)),
            overflow: notes.overflow(rest.height),
            guide,
            guide_lines,
        }
    }
}

/// Returns the rows for the prompt and the note, or for the keys. A lesson shows the keys itself.
fn footer_rows(m: &Model) -> u16 {
    let is_asking = matches!(m.overlay, Overlay::Asking(..)) || m.prompt_line().is_some();
    let for_keys = u16::from(!m.has_card_below());
    for_keys.max(u16::from(is_asking) + note_lines(m).len() as u16)
}

/// The rows between the header and the footer that no part has taken yet.
struct FreeRows {
    /// The stage, centred on the screen.
    page: Rect,
    /// The empty rows between two parts.
    gap: u16,
    top: u16,
    bottom: u16,
}

impl FreeRows {
    fn new(area: Rect, footer_rows: u16) -> FreeRows {
        let width = area.width.saturating_sub(2).min(MAX_WIDTH);
        let gap = u16::from(area.height >= SPACIOUS_HEIGHT);
        FreeRows {
            page: Rect { x: (area.width - width) / 2, width, ..area },
            gap,
            top: HEADER_ROWS + gap,
            bottom: area.bottom().saturating_sub(footer_rows),
        }
    }

    fn all_but(&self, reserved: u16) -> u16 {
        self.bottom.saturating_sub(self.top + reserved)
    }

    fn top_rows(&self, height: u16) -> Rect {
        Rect { y: self.top, height, ..self.page }
    }

    fn continue_below(&mut self, part: Rect) {
        self.top = part.bottom() + if part.height > 0 { self.gap } else { 0 };
    }

    fn take_bottom(&mut self, height: u16) -> Rect {
        self.bottom = self.bottom.saturating_sub(height);
        Rect { y: self.bottom, height, ..self.page }
    }

    fn rest_below(self, part: Rect) -> Rect {
        let y = part.bottom() + self.gap;
        Rect { y, height: self.bottom.saturating_sub(y), ..self.page }
    }
}

/// Places the hosts at the top of `shared`, and leaves rows below them for the notes.
fn place_cast(m: &Model, stage: &StageFrame, shared: Rect, notes: &StageNotes<'_>) -> Cast {
    let spare = shared.height;
    let must_leave = notes.lit_rows().max(console_rows(stage, notes, spare));
    let with_labels =
        notes.lit_rows() + axis::AxisRows::for_more_labels(&stage.timeline, shared.width);
    let should_leave = must_leave.max(with_labels).max(reserved_rows(stage, spare));
    let room = Rect { height: spare.saturating_sub(must_leave), ..shared };
    Cast::place(m, stage, room, spare.saturating_sub(should_leave))
}

/// Returns how many of the `spare` rows the hosts yield to a reply in the console. They give way
/// entirely to a reply that then fits. Otherwise they keep a few rows.
fn console_rows(stage: &StageFrame, notes: &StageNotes<'_>, spare: u16) -> u16 {
    if !notes.is_console() || !notes.has_fresh_reply() {
        return 0;
    }
    let reply = notes.latest_reply_rows as u16;
    let may_cover = reply <= spare && !stage.actors().any(|actor| actor.lit);
    let most = if may_cover { spare } else { spare.saturating_sub(MIN_CAST_ROWS) };
    (notes.lit_figure_rows as u16 + reply).min(most)
}

/// Returns how many of the `spare` rows the hosts leave free even if nothing needs them yet.
fn reserved_rows(stage: &StageFrame, spare: u16) -> u16 {
    let for_timeline = axis::AxisRows::least(&stage.timeline).total();
    let usual_spare = (spare + for_timeline).saturating_sub(USUAL_TIMELINE_ROWS);
    let reserved = USUAL_TIMELINE_ROWS + (usual_spare / 3).min(MAX_RESERVED_ROWS);
    let reserved = if stage.timeline.is_hidden { reserved / 2 } else { reserved };
    reserved.saturating_sub(for_timeline)
}
