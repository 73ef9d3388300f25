//! Shares out the rows of the screen. The hosts get rows that depend only on its size, so that they
//! stay in their places. The subject and the timeline share those below them.

use ratatui::layout::Rect;

use super::{MarkedLine, axis, cast::Cast, guide, map, notes::StageNotes};
use crate::learn::player::stage::{Scene, Span, StageFrame};
use crate::learn::tui::model::{Model, Overlay};
use crate::learn::tui::view::footer::note_lines;

/// The greatest width of the stage.
const MAX_WIDTH: u16 = 180;
pub(super) const HEADER_ROWS: u16 = 1;
/// From this height on, empty rows separate the parts.
const SPACIOUS_HEIGHT: u16 = 30;
/// The usual rows of a lesson's card, and of a caption with the prompt.
const CARD_ROWS: u16 = 7;
const CAPTION_ROWS: u16 = 6;
/// The rows for figures on the usual screen. Of any further rows, they get a third.
const USUAL_HEIGHT: u16 = 24;
const MIN_FIGURE_ROWS: u16 = 5;
const MIN_CAST_END: u16 = 10;
/// The rows that advice leaves for the hosts, the timeline and a short reply.
const ROWS_BESIDE_ADVICE: u16 = 7;

pub(super) struct StageLayout {
    pub header: Rect,
    pub maps: Rect,
    /// `None` while a long reply covers the hosts.
    pub cast: Option<Cast>,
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
        let rows =
            |y: u16, end: u16| Rect::new((area.width - width) / 2, y, width, end.saturating_sub(y));
        let (_, height) = m.size;
        let gap = u16::from(height >= SPACIOUS_HEIGHT);

        let map_rows = map::rows(&stage.maps, m.cue.has_second_map);
        let maps = rows(HEADER_ROWS + gap, HEADER_ROWS + gap + map_rows);
        let top = maps.bottom() + gap.min(map_rows);
        let footer = area.bottom().saturating_sub(footer_rows(m));
        let guide_lines =
            guide::lines(m, scene, width, footer.saturating_sub(top + ROWS_BESIDE_ADVICE));
        let guide = rows(footer.saturating_sub(guide::rows(m, &guide_lines)), footer);

        // Only a long card, advice, or a lesson that points at too much takes rows from the hosts.
        let notes = StageNotes::new(m, stage, width);
        let needs_timeline = stage.timeline.is_pointed_at() || !m.has_card_below();
        let timeline_min =
            if needs_timeline { axis::AxisRows::least(&stage.timeline).total() } else { 0 };
        let latest_end = guide.y.saturating_sub(notes.lit_rows() + timeline_min);
        let cast = Cast::place(m, stage, rows(top, latest_end.min(cast_end(m))));
        let below = rows(cast.area.bottom(), guide.y);

        let is_covered = notes.needs_screen(below.height.saturating_sub(timeline_min));
        let for_notes = notes.wanted_rows().min(below.height.saturating_sub(timeline_min));
        let for_timeline = if is_covered { 0 } else { below.height.saturating_sub(for_notes) };
        let has_other_subject = for_notes > 0 || stage.timeline.writes.is_some();
        let is_aside = m.has_card_below() && gap == 0 && has_other_subject;
        let timeline_rows = axis::AxisRows::within(&stage.timeline, width, for_timeline, is_aside);
        let spare = for_timeline - timeline_rows.total();
        let timeline = Rect { y: below.y + spare.min(1), height: timeline_rows.total(), ..below };
        let air = u16::from(spare > 1 && timeline.height > 0);
        let rest = rows(if is_covered { top } else { timeline.bottom() + air }, guide.y);
        StageLayout {
            header: rows(0, HEADER_ROWS),
            maps,
            cast: (!is_covered).then_some(cast),
            timeline,
            timeline_rows,
            notes: rest,
            note_lines: notes.lines(usize::from(rest.height)),
            overflow: notes.wanted_rows().saturating_sub(rest.height),
            guide,
            guide_lines,
        }
    }
}

/// Returns the row at which the room for the hosts ends, on a screen of this size.
pub(crate) fn cast_end(m: &Model) -> u16 {
    let text_rows = if m.lesson.is_some() { CARD_ROWS } else { CAPTION_ROWS };
    let (_, height) = m.size;
    let figure_rows = MIN_FIGURE_ROWS + height.saturating_sub(USUAL_HEIGHT) / 3;
    height.saturating_sub(text_rows + figure_rows).max(MIN_CAST_END)
}

/// Returns the rows for the prompt and the note, or for the keys. A lesson shows the keys itself.
fn footer_rows(m: &Model) -> u16 {
    let is_asking = matches!(m.overlay, Overlay::Asking(..)) || m.prompt_line().is_some();
    let for_keys = u16::from(!m.has_card_below());
    for_keys.max(u16::from(is_asking) + note_lines(m).len() as u16)
}
