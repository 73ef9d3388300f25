//! What surrounds the stage: the header above it, and the guide below it.

use ratatui::layout::Rect;

use super::invitation::invitations;
use super::{StageCanvas, columns, span_columns};
use crate::base::{Lang, localized, tr};
use crate::player::stage::{Guide, Scene, Situation, Span, StageFrame, format_clock};
use crate::tui::lesson::wrap::wrap;
use crate::tui::model::{Model, Overlay};
use crate::tui::theme::{Ink, prose};
use crate::tui::view::{advice, footer::note_lines, shorten};

/// The rows of the guide. Lessons have their own texts instead.
const GUIDE_ROWS: u16 = 3;

/// Returns the lines of the advice or, if there is none, of the caption. Advice may take up to
/// `most` rows.
pub(super) fn guide_lines(m: &Model, scene: &Scene<'_>, width: u16, most: u16) -> Vec<Span> {
    if m.muted {
        return Vec::new();
    }
    let width = text_width(width);
    let rows = usize::from(GUIDE_ROWS);
    let wrapped = |sentence: Span| {
        let lines = wrap(&sentence.text.replace('`', ""), width).into_iter();
        Vec::from_iter(lines.map(|line| Span::new(line, sentence.ink)))
    };
    let Sentences { facts, hints } = with_review(m, scene, sentences(m, scene));
    let mut lines = advice::lines(m, width, usize::from(most).max(rows));
    let mut caption = Vec::from_iter(facts.iter().cloned().flat_map(wrapped));
    if caption.len() > rows + 1 {
        caption = paragraphs(facts, m.lang).into_iter().flat_map(wrapped).collect();
    }
    lines.extend(caption);
    // A long caption may take one more row for a hint. A hint is left out rather than cut off.
    let rows = rows.max(usize::from(most).min(lines.len() + 1));
    for hint in hints.into_iter().map(wrapped) {
        if lines.len() + hint.len() <= rows {
            lines.extend(hint);
        }
    }
    lines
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
pub(super) fn guide_rows(m: &Model, lines: &[Span], most: u16) -> u16 {
    if m.muted { 0 } else { (lines.len() as u16).min(most).max(GUIDE_ROWS) }
}

/// Returns the columns that the guide's margin leaves free.
fn text_width(width: u16) -> usize {
    usize::from(width).saturating_sub(2)
}

/// Returns the rows for the prompt and the note, or for the keys. A lesson shows the keys itself.
pub(super) fn footer_rows(m: &Model) -> u16 {
    let is_asking = matches!(m.overlay, Overlay::Asking(..)) || m.prompt_line().is_some();
    let for_keys = u16::from(!m.has_card_below());
    for_keys.max(u16::from(is_asking) + note_lines(m).len() as u16)
}

pub(super) fn header(m: &Model, stage: &StageFrame, canvas: &mut StageCanvas<'_>, area: Rect) {
    let right = status_and_clock(m, stage);
    let wide = span_columns(&right);
    canvas.spans(area.right().saturating_sub(wide), area.y, &right);

    let room = area.width.saturating_sub(wide + 2);
    let titles = m.titles();
    let fits = titles.iter().find(|title| columns(title) <= room).or(titles.last());
    let title = shorten(fits.map_or("", String::as_str), usize::from(room));
    let mut end = canvas.text(area.x, area.y, &title, Ink::Strong);
    // The latest branch is named after an action that the timeline shows.
    if m.future + 1 < m.futures.len() && m.lesson.is_none() {
        let branch = format!(" · {}", m.future_name(m.future));
        if columns(&title) + columns(&branch) <= room {
            end = canvas.text(end, area.y, &branch, Ink::Paused);
        }
    }
    if let Some((reached, all)) = m.coach.score() {
        let score = tr!(m.lang, " challenges {reached}/{all}", " 挑战 {reached}/{all}");
        let spans = [Span::new("   ^G", Ink::Accent), Span::new(score, Ink::Text)];
        if end + span_columns(&spans) <= area.x + room {
            canvas.spans(end, area.y, &spans);
        }
    }
}

fn status_and_clock(m: &Model, stage: &StageFrame) -> Vec<Span> {
    let mut spans = Vec::new();
    for span in &stage.status {
        spans.push(Span::new(format!("{}  ", span.text), span.ink));
    }
    let speed = m.speed_text();
    if m.playing && speed != "1x" {
        spans.push(Span::new(format!("{speed} "), Ink::Accent));
    }
    spans.push(Span::new(if m.playing { "▶ " } else { "‖ " }, Ink::Accent));
    spans.push(Span::new(format_clock(stage.timeline.now), Ink::Strong));
    spans
}

pub(super) fn guide(lines: &[Span], canvas: &mut StageCanvas<'_>, area: Rect) {
    if area.height == 0 {
        return;
    }
    // A long caption grows upwards.
    let top = area.bottom().saturating_sub((lines.len() as u16).max(area.height));
    for (y, line) in (top..).zip(lines) {
        canvas.repeat(area.x, y, ' ', area.width, Ink::Text);
        canvas.sign(area.x, y, '┃', Ink::Voice);
        canvas.text(area.x + 2, y, &line.text, prose(line.ink));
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
        let keys = localized(
            "Select another node or a client, or press Esc for the truth.",
            "可以换一个节点或客户端，按 Esc 回到实际情况。",
        );
        return Sentences { facts, hints: vec![Span::new(m.say(keys), Ink::Voice)] };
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
        let keys = localized(
            "Press Esc to go back to your own run, or Ctrl-R for the other changes.",
            "按 Esc 回到你自己的运行，按 Ctrl-R 看其他改动。",
        );
        hints = Vec::from_iter(m.esc_ends_replay().then(|| Span::new(m.say(keys), Ink::Voice)));
    } else if m.coach.offers_review() && scene.situation().is_calm() && !m.has_advice() {
        let offer = localized(
            "Press Ctrl-R to see what would have helped.",
            "按 Ctrl-R 复盘，看看怎样才能减少损失。",
        );
        hints.push(Span::new(m.say(offer), Ink::Voice));
    }
    Sentences { facts, hints }
}
