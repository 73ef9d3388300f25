//! The guide below the stage: a caption or advice, and hints on what to do next.

use ratatui::layout::Rect;

use super::StageCanvas;
use super::invitation::invitations;
use crate::base::{Lang, Localized, localized, tr};
use crate::player::stage::{Guide, Scene, Situation, Span};
use crate::tui::lesson::wrap::wrap;
use crate::tui::model::Model;
use crate::tui::theme::{Ink, prose};
use crate::tui::view::advice;

/// The rows of the guide. Lessons have their own texts instead.
const GUIDE_ROWS: u16 = 3;
/// The columns for the bar to the left of the text.
const MARGIN: u16 = 2;

const CHANGE_VIEW: Localized = localized(
    "Select another node or a client, or press Esc for the truth.",
    "可以换一个节点或客户端，按 Esc 回到实际情况。",
);
const LEAVE_REPLAY: Localized = localized(
    "Press Esc to go back to your own run, or Ctrl-R for the other changes.",
    "按 Esc 回到你自己的运行，按 Ctrl-R 看其他改动。",
);
const OFFER_REVIEW: Localized = localized(
    "Press Ctrl-R to see what would have helped.",
    "按 Ctrl-R 复盘，看看怎样才能减少损失。",
);

/// Returns the lines of the advice or, if there is none, of the caption. Advice may take up to
/// `most` rows.
pub(super) fn lines(m: &Model, scene: &Scene<'_>, width: u16, most: u16) -> Vec<Span> {
    if m.muted {
        return Vec::new();
    }
    let width = usize::from(width.saturating_sub(MARGIN));
    let usual_rows = usize::from(GUIDE_ROWS);
    let most = usize::from(most);
    let Sentences { facts, hints } = with_review(m, scene, sentences(m, scene));
    let mut lines = advice::lines(m, width, most.max(usual_rows));
    lines.extend(caption(facts, width, m.lang));
    // A long caption may take one more row for a hint. A hint is left out rather than cut off.
    let rows = usual_rows.max(most.min(lines.len() + 1));
    for hint in &hints {
        let hint = wrapped(hint, width);
        if lines.len() + hint.len() <= rows {
            lines.extend(hint);
        }
    }
    lines
}

/// Begins a line with each sentence, unless that takes too many rows.
fn caption(facts: Vec<Span>, width: usize, lang: Lang) -> Vec<Span> {
    let lines: Vec<Span> = facts.iter().flat_map(|fact| wrapped(fact, width)).collect();
    if lines.len() <= usize::from(GUIDE_ROWS) + 1 {
        return lines;
    }
    paragraphs(facts, lang).iter().flat_map(|paragraph| wrapped(paragraph, width)).collect()
}

fn wrapped(sentence: &Span, width: usize) -> Vec<Span> {
    let lines = wrap(&sentence.text.replace('`', ""), width);
    lines.into_iter().map(|line| Span::new(line, sentence.ink)).collect()
}

/// Joins neighbouring sentences of one colour, so that they take fewer rows.
fn paragraphs(sentences: Vec<Span>, lang: Lang) -> Vec<Span> {
    let mut paragraphs: Vec<Span> = Vec::new();
    for sentence in sentences {
        match paragraphs.last_mut().filter(|last| last.ink == sentence.ink) {
            Some(last) => last.text = tr!(lang, "{} {}", "{}{}", last.text, sentence.text),
            None => paragraphs.push(sentence),
        }
    }
    paragraphs
}

/// Returns the rows that the stage leaves for these lines.
pub(super) fn rows(m: &Model, lines: &[Span]) -> u16 {
    if m.muted { 0 } else { (lines.len() as u16).max(GUIDE_ROWS) }
}

pub(super) fn draw(lines: &[Span], canvas: &mut StageCanvas<'_>, area: Rect) {
    if area.height == 0 {
        return;
    }
    // A long caption grows upwards.
    let top = area.bottom().saturating_sub((lines.len() as u16).max(area.height));
    for (y, line) in (top..).zip(lines) {
        canvas.repeat(area.x, y, ' ', area.width, Ink::Text);
        canvas.sign(area.x, y, '┃', Ink::Voice);
        canvas.text(area.x + MARGIN, y, &line.text, prose(line.ink));
    }
}

#[derive(Default)]
struct Sentences {
    facts: Vec<Span>,
    /// Shown only if there is room.
    hints: Vec<Span>,
}

fn sentences(m: &Model, scene: &Scene<'_>) -> Sentences {
    if m.has_advice() {
        return Sentences::default();
    }
    let Guide { facts, hint, is_introduction } = scene.guide(m.narration(), m.eyes());
    if m.eyes().is_some() {
        return Sentences { facts, hints: vec![Span::new(m.say(CHANGE_VIEW), Ink::Voice)] };
    }
    if m.narration().is_some() {
        return Sentences { facts, hints: Vec::new() };
    }
    if scene.situation() == Situation::Healthy && !m.is_sandbox() {
        // Only a sandbox introduces itself.
        let facts = if is_introduction { Vec::new() } else { facts };
        return Sentences { facts, hints: Vec::new() };
    }
    let mut hints = Vec::from_iter(hint);
    hints.extend(invitations(m, scene).map(|it| Span::new(it.text(m.lang), Ink::Voice)));
    Sentences { facts, hints }
}

/// Says what a replay has changed or, once the user's own damage is over, offers a review.
fn with_review(m: &Model, scene: &Scene<'_>, sentences: Sentences) -> Sentences {
    let Sentences { mut facts, mut hints } = sentences;
    if let Some(caption) = m.coach.replay_caption(m.lang) {
        facts.insert(0, caption);
        hints =
            Vec::from_iter(m.esc_ends_replay().then(|| Span::new(m.say(LEAVE_REPLAY), Ink::Voice)));
    } else if m.coach.offers_review() && scene.situation().is_calm() && !m.has_advice() {
        hints.push(Span::new(m.say(OFFER_REVIEW), Ink::Voice));
    }
    Sentences { facts, hints }
}
