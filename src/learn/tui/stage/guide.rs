//! The guide below the stage: a caption or advice.

use ratatui::layout::Rect;

use super::StageCanvas;
use super::invitation::invitation;
use crate::learn::player::stage::{Guide, Scene, Span};
use crate::learn::tui::lesson::wrap::wrap;
use crate::learn::tui::model::Model;
use crate::learn::tui::theme::{Ink, prose};
use crate::learn::tui::view::advice;

/// The rows of the guide. Lessons have their own texts instead.
pub(super) const GUIDE_ROWS: u16 = 3;
/// The columns for the bar to the left of the text.
const MARGIN: u16 = 2;

/// Returns the lines of the advice or, if there is none, of the caption. Advice may take up to
/// `most` rows.
pub(super) fn lines(m: &Model, scene: &Scene<'_>, width: u16, most: u16) -> Vec<Span> {
    if m.muted {
        return Vec::new();
    }
    let width = usize::from(width.saturating_sub(MARGIN));
    if m.has_advice() {
        return advice::lines(m, width, most.max(GUIDE_ROWS).into());
    }
    sentences(m, scene).iter().flat_map(|sentence| wrapped(sentence, width)).collect()
}

fn wrapped(sentence: &Span, width: usize) -> Vec<Span> {
    let lines = wrap(&sentence.text.replace('`', ""), width);
    lines.into_iter().map(|line| Span::new(line, sentence.ink)).collect()
}

pub(super) fn draw(lines: &[Span], canvas: &mut StageCanvas<'_>, area: Rect) {
    for (y, line) in (area.y..).zip(lines) {
        canvas.sign(area.x, y, '┃', Ink::Voice);
        canvas.text(area.x + MARGIN, y, &line.text, prose(line.ink));
    }
}

fn sentences(m: &Model, scene: &Scene<'_>) -> Vec<Span> {
    let Guide { mut sentences, is_introduction } = scene.guide(m.narration(), m.eyes());
    // Only a sandbox introduces itself.
    if is_introduction && !m.is_sandbox() {
        sentences.clear();
    }
    if let Some(replay) = m.coach.replay_caption(m.lang) {
        sentences.insert(0, replay);
        sentences.truncate(Guide::SENTENCES);
    } else if sentences.len() == 1 && m.narration().is_none() && m.eyes().is_none() {
        sentences.extend(invitation(m, scene).map(|text| Span::new(text, Ink::Voice)));
    }
    sentences
}
