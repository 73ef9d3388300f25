//! Draws the row above the stage: title, seed, settings, score, status and clock.

use ratatui::layout::Rect;

use super::{StageCanvas, columns, span_columns};
use crate::player::comparison::ComparisonFrame;
use crate::player::stage::{Pace, Span, StageFrame, format_clock};
use crate::tui::{model::Model, theme::Ink, view::shorten};
use engine::base::tr;

/// How real time is written. The header shows only other speeds.
const USUAL_SPEED: &str = "1x";
/// The seed and the settings leave this much of a title.
const MIN_TITLE_COLUMNS: u16 = 12;

pub(super) fn draw(m: &Model, stage: &StageFrame, canvas: &mut StageCanvas<'_>, area: Rect) {
    let right = status_and_clock(m, &stage.status, stage.now);
    let wide = span_columns(&right);
    canvas.spans(area.right().saturating_sub(wide), area.y, &right);

    let room = area.width.saturating_sub(wide + 2);
    let changes = fitting_changes(m, room.saturating_sub(MIN_TITLE_COLUMNS));
    let title = fitting_title(m, room.saturating_sub(span_columns(&changes)));
    let mut end = canvas.text(area.x, area.y, &title, Ink::Strong);
    end = canvas.spans(end, area.y, &changes);
    // The latest branch is named after an action that the timeline shows.
    if let Some(name) = m.earlier_branch_name()
        && m.lesson.is_none()
    {
        let branch = format!(" · {name}");
        if end + columns(&branch) <= area.x + room {
            end = canvas.text(end, area.y, &branch, Ink::Paused);
        }
    }
    if let Some((reached, all)) = m.coach.score() {
        let score = tr!(" challenges {reached}/{all}", " 挑战 {reached}/{all}");
        let spans = [Span::new("   ^G", Ink::Accent), Span::new(score, Ink::Text)];
        if end + span_columns(&spans) <= area.x + room {
            canvas.spans(end, area.y, &spans);
        }
    }
}

pub(super) fn draw_for_two_runs(
    m: &Model,
    frame: &ComparisonFrame,
    canvas: &mut StageCanvas<'_>,
    area: Rect,
) {
    let right = status_and_clock(m, &[], frame.now);
    let wide = span_columns(&right);
    canvas.spans(area.right().saturating_sub(wide), area.y, &right);
    let room = area.width.saturating_sub(wide + 4);
    let note = shorten(&frame.note, room.saturating_sub(MIN_TITLE_COLUMNS).into());
    let end = canvas.text(area.x, area.y, &fitting_title(m, room - columns(&note)), Ink::Strong);
    canvas.text(end + 2, area.y, &note, Ink::Faint);
}

/// Returns the seed and the changed settings. Those that do not fit are counted.
fn fitting_changes(m: &Model, room: u16) -> Vec<Span> {
    if m.lesson.is_some() {
        return Vec::new();
    }
    let mut spans = m.outline().changes(m.seed);
    for span in &mut spans {
        span.text.insert_str(0, "  ");
    }
    let all = spans.len();
    for shown in (1..=all).rev() {
        spans.truncate(shown);
        if shown < all {
            let count = all - shown;
            spans.push(Span::new(tr!("  +{count} set", "  另 {count} 项设置"), Ink::Accent));
        }
        if span_columns(&spans) <= room {
            return spans;
        }
    }
    Vec::new()
}

/// Returns the longest form of the title that fits, or else the beginning of the shortest.
fn fitting_title(m: &Model, room: u16) -> String {
    let titles = m.titles();
    let best = titles.iter().find(|title| columns(title) <= room).or(titles.last());
    shorten(best.map_or("", String::as_str), usize::from(room))
}

fn status_and_clock(m: &Model, status: &[Span], now: i64) -> Vec<Span> {
    let mut spans = Vec::new();
    for span in status {
        spans.push(Span::new(format!("{}  ", span.text), span.ink));
    }
    let speed = match m.pace() {
        Some(Pace { speed, .. }) if 2 * speed.simulated < speed.real => {
            tr!("slow motion", "慢放")
        }
        Some(Pace { speed, .. }) if speed.is_slow_motion() => USUAL_SPEED.into(),
        _ => m.speed_text(),
    };
    if m.playing && speed != USUAL_SPEED {
        spans.push(Span::new(format!("{speed} "), Ink::Accent));
    }
    spans.push(Span::new(if m.playing { "▶ " } else { "‖ " }, Ink::Accent));
    spans.push(Span::new(format_clock(now), Ink::Strong));
    spans
}
