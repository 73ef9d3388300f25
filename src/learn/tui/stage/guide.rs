//! The guide below the stage: a caption or advice.

use ratatui::layout::Rect;

use super::StageCanvas;
use super::invitation::invitation;
use crate::player::stage::{Guide, Scene, Span, StageFrame};
use crate::tui::lesson::wrap::wrap;
use crate::tui::model::Model;
use crate::tui::theme::{Ink, prose};
use crate::tui::view::advice;

/// The rows of two sentences, of which one may wrap. Lessons have their own texts instead.
const GUIDE_ROWS: u16 = 3;
/// On a lower screen, a caption gets its third row only while it needs it.
const ROOMY_HEIGHT: u16 = 28;
/// The columns for the bar to the left of the text.
pub(super) const MARGIN: u16 = 2;

pub(super) fn usual_rows(height: u16) -> u16 {
    if height < ROOMY_HEIGHT { GUIDE_ROWS - 1 } else { GUIDE_ROWS }
}

/// Returns the lines of the advice or, if there is none, of the caption. Advice may take up to
/// `most` rows.
pub(super) fn lines(
    m: &Model,
    scene: &Scene<'_>,
    stage: &StageFrame,
    width: u16,
    most: u16,
) -> Vec<Span> {
    if m.muted {
        return Vec::new();
    }
    let width = usize::from(width.saturating_sub(MARGIN));
    if m.has_advice() {
        return advice::lines(m, width, most.max(GUIDE_ROWS).into());
    }
    sentences(m, scene, stage).iter().flat_map(|sentence| wrapped(sentence, width)).collect()
}

pub(super) fn wrapped(sentence: &Span, width: usize) -> Vec<Span> {
    let lines = wrap(&sentence.text.replace('`', ""), width);
    lines.into_iter().map(|line| Span::new(line, sentence.ink)).collect()
}

pub(super) fn draw(lines: &[Span], canvas: &mut StageCanvas<'_>, area: Rect) {
    for (y, line) in (area.y..).zip(lines) {
        canvas.sign(area.x, y, '┃', Ink::Voice);
        canvas.text(area.x + MARGIN, y, &line.text, prose(line.ink));
    }
}

fn sentences(m: &Model, scene: &Scene<'_>, stage: &StageFrame) -> Vec<Span> {
    if let Some(question) = m.run_moment().question(m.outline()) {
        return question;
    }
    if let Some(list) = stage.list.as_ref().filter(|list| !list.caption.is_empty()) {
        return list.caption.clone();
    }
    let Guide { mut sentences, is_introduction } = scene.guide(m.narration(), m.eyes());
    // Only a sandbox introduces itself.
    if is_introduction && !m.is_sandbox() {
        sentences.clear();
    }
    if let Some(replay) = m.coach.replay_caption() {
        sentences.insert(0, replay);
        sentences.truncate(Guide::SENTENCES);
    } else if (sentences.len() == 1 || sentences.last() == scene.nothing_lost().as_ref())
        && m.narration().is_none()
        && m.eyes().is_none()
        && let Some(text) = invitation(m, scene)
    {
        // A note takes the row of the second sentence.
        sentences.truncate(if m.note.is_some() { 1 } else { Guide::SENTENCES });
        sentences.push(Span::new(text, Ink::Voice));
    }
    sentences
}
