//! What surrounds the stage: the header above it, and the guide below it.

use ratatui::layout::Rect;

use super::{StageCanvas, columns};
use crate::base::{Lang, localized, tr};
use crate::player::stage::{Guide, Scene, Situation, Span, StageFrame, format_clock};
use crate::tui::lesson::wrap::wrap;
use crate::tui::model::{Model, Overlay};
use crate::tui::{theme::Ink, theme::prose, view::advice, view::note_lines, view::shorten};
use crate::world::probe::view::Role;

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
    let (mut facts, mut hints) = sentences(m, scene);
    add_review(m, scene, &mut facts, &mut hints);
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
    let for_keys = u16::from(m.reserved.1 == 0);
    for_keys.max(u16::from(is_asking) + note_lines(m).len() as u16)
}

pub(super) fn header(m: &Model, stage: &StageFrame, canvas: &mut StageCanvas<'_>, area: Rect) {
    let mut right = Vec::new();
    for span in &stage.status {
        right.push(Span::new(format!("{}  ", span.text), span.ink));
    }
    let speed = m.speed_text();
    if m.playing && speed != "1x" {
        right.push(Span::new(format!("{speed} "), Ink::Accent));
    }
    right.push(Span::new(if m.playing { "▶ " } else { "‖ " }, Ink::Accent));
    right.push(Span::new(format_clock(stage.timeline.now), Ink::Strong));
    let wide: u16 = right.iter().map(|span| columns(&span.text)).sum();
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
        if end + spans.iter().map(|span| columns(&span.text)).sum::<u16>() <= area.x + room {
            canvas.spans(end, area.y, &spans);
        }
    }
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

/// Returns the sentences that have to be shown, and those that are shown if there is room.
fn sentences(m: &Model, scene: &Scene<'_>) -> (Vec<Span>, Vec<Span>) {
    if m.has_advice() {
        return (Vec::new(), Vec::new());
    }
    let Guide { facts, hint, is_introduction } = scene.guide(m.narration(), m.eyes());
    if m.eyes().is_some() {
        let keys = localized(
            "Select another node or a client, or press Esc for the truth.",
            "可以换一个节点或客户端，按 Esc 回到实际情况。",
        );
        return (facts, vec![Span::new(m.say(keys), Ink::Voice)]);
    }
    if m.narration().is_some() {
        return (facts, Vec::new());
    }
    if scene.situation == Situation::Healthy && !m.is_sandbox() {
        // Only a sandbox introduces itself.
        return (if is_introduction { Vec::new() } else { facts }, Vec::new());
    }
    let invitations = invitation(m, scene).into_iter().chain(offer(m, scene));
    let hints = hint.into_iter().chain(invitations.map(|text| Span::new(text, Ink::Voice)));
    (facts, hints.collect())
}

/// Says what a replay has changed or, once the user's own damage is over, offers a review.
fn add_review(m: &Model, scene: &Scene<'_>, facts: &mut Vec<Span>, hints: &mut Vec<Span>) {
    if let Some(caption) = m.coach.replay_caption(m.lang) {
        facts.insert(0, caption);
        let keys = localized(
            "Press Esc to go back to your own run, or Ctrl-R for the other changes.",
            "按 Esc 回到你自己的运行，按 Ctrl-R 看其他改动。",
        );
        *hints = Vec::from_iter(m.esc_ends_replay().then(|| Span::new(m.say(keys), Ink::Voice)));
    } else if m.coach.offers_review() && scene.situation.is_calm() && !m.has_advice() {
        let offer = localized(
            "Press Ctrl-R to see what would have helped.",
            "按 Ctrl-R 复盘，看看怎样才能减少损失。",
        );
        hints.push(Span::new(m.say(offer), Ink::Voice));
    }
}

fn invitation(m: &Model, scene: &Scene<'_>) -> Option<String> {
    if m.prompt_has_focus() {
        return invitation_to_type(m, scene);
    }
    let text = match scene.situation {
        _ if scene.is_stuck() => localized(
            "Press H to rehearse remedies, and see what to do.",
            "按 H 演练各种办法，看看该怎么做。",
        ),
        _ if scene.lesson().is_some() => return None,
        Situation::Healthy | Situation::Restored | Situation::Damaged => {
            localized("Press K to kill a master.", "按 K 杀死一个主节点。")
        }
        situation if situation.is_calm() => localized(
            "Now select a master with the arrow keys, and press K.",
            "再用方向键选一个主节点，按 K。",
        ),
        _ => return None,
    };
    Some(m.say(text).into())
}

fn invitation_to_type(m: &Model, scene: &Scene<'_>) -> Option<String> {
    if scene.is_stuck() {
        return Some(tr!(
            m.lang,
            "Type “advise” to rehearse remedies, and see what to do.",
            "输入“advise”演练各种办法，看看该怎么做。"
        ));
    }
    if scene.lesson().is_some() || !scene.situation.is_calm() {
        return None;
    }
    let is_master = |node: &usize| {
        let node = &m.shot.nodes[*node];
        node.role == Role::Master && !node.process.is_down() && (node.slots > 0 || !m.is_cluster())
    };
    let master = m.node_name([m.node].into_iter().chain(0..m.nodes()).find(is_master)?);
    let is_untouched = m.timeline().actions().is_empty();
    Some(if is_untouched && m.is_cluster() && m.sandbox_named("sentinel").is_some() {
        tr!(
            m.lang,
            "Type “kill {master}” to kill a master, or “sentinel” to try Sentinel instead.",
            "输入“kill {master}”杀死一个主节点，或输入“sentinel”试试哨兵。"
        )
    } else {
        tr!(m.lang, "Type “kill {master}” to kill a master.", "输入“kill {master}”杀死一个主节点。")
    })
}

/// Returns a sentence suggesting the lesson that Enter opens. Returns `None` if there is no such
/// lesson, or while the cluster is forming or has a failure that needs the user's attention.
fn offer(m: &Model, scene: &Scene<'_>) -> Option<String> {
    let offer = m.offer()?;
    let number = offer.lesson.number.unwrap_or(0);
    let title = offer.lesson.title.get(m.lang);
    if scene.lesson().is_some() && m.prompt_has_focus() {
        Some(tr!(
            m.lang,
            "Press Enter to see why in lesson {number}, or type “lessons” for all of them.",
            "按 Enter 到第 {number} 课看看为什么，或输入“lessons”查看全部课程。"
        ))
    } else if scene.lesson().is_some() {
        Some(tr!(
            m.lang,
            "Press Enter to see why in lesson {number}, or l to begin with lesson 1.",
            "按 Enter 到第 {number} 课看看为什么，或者按 l 从第 1 课学起。"
        ))
    } else if !scene.situation.is_calm() {
        None
    } else if m.navigation.offers.has_begun {
        Some(tr!(
            m.lang,
            "Or press Enter for lesson {number}, “{title}”.",
            "或者按 Enter 继续学习第 {number} 课《{title}》。"
        ))
    } else {
        Some(tr!(
            m.lang,
            "Or press Enter to start lesson {number}, “{title}”.",
            "或者按 Enter 从头学起，第 {number} 课《{title}》。"
        ))
    }
}
