//! Checks a rendered screen against what a lesson points at.

use ratatui::{buffer::Buffer, layout::Rect};

use super::{actor::essential_lines, layout::StageLayout, mesh};
use crate::player::stage::{
    Actor, Cue, FigureRow, FigureShape, PhaseSpan, Phrase, SlotMap, Span, StageFrame,
};
use crate::scenario::lesson::pointer::Pointer;
use crate::tui::{lesson::wrap::width, model::Model};

/// Returns what is absent from the screen or cut off: the slot map, the timeline, and each thing
/// that the model's cue points at.
pub(crate) fn missing(m: &Model, screen: &Buffer) -> Vec<String> {
    if !m.shows_stage() {
        return vec!["stage".into()];
    }
    let (stage, layout) = super::lay_out(m, screen.area);
    let mut missing = Vec::new();
    let rows = |from: u16, to: u16| ScreenText::of(screen, from, to);
    let is_cluster = m.timeline().world().is_cluster();
    let map = rows(layout.maps.y, layout.maps.bottom());
    if is_cluster && !stage.maps.first().is_some_and(|actual| map.has_map(actual)) {
        missing.push(Pointer::Slots.to_string());
    }
    let timeline = rows(layout.timeline.y, layout.timeline.bottom());
    let has_phases = followed_phases(&stage).all(|phase| timeline.has(&phase.name));
    let has_scale = stage.timeline.is_hidden || timeline.has("├");
    if !has_phases || !has_scale || layout.timeline.bottom() > layout.guide.y {
        missing.push(Pointer::Timeline.to_string());
    }

    let scene = m.scene();
    let everything = rows(1, m.area().bottom());
    for pointer in &m.cue.pointers {
        // On a stage with only this pointer, everything that is lit belongs to it.
        let pointers = vec![pointer.clone()];
        let cue = Cue { pointers, is_blind: m.cue.is_blind, is_lesson: true, ..Cue::default() };
        let parts = lit_parts(&scene.stage(&cue), &stage, &layout, screen, &everything);
        if parts.is_empty() || parts.contains(&false) {
            missing.push(pointer.to_string());
        }
    }
    for figure in m.cue.figures.iter().flat_map(|figure| &figure.rows) {
        if !figure.text.iter().all(|span| everything.has(&span.text)) {
            missing.push(figure.label.clone());
        }
    }
    missing.dedup();
    missing
}

fn followed_phases(stage: &StageFrame) -> impl Iterator<Item = &PhaseSpan> {
    stage.timeline.lane.iter().flat_map(|lane| &lane.phases)
}

/// For each part that is lit on `alone`, returns whether the screen of `stage` shows it in full.
fn lit_parts(
    alone: &StageFrame,
    stage: &StageFrame,
    layout: &StageLayout,
    screen: &Buffer,
    text: &ScreenText,
) -> Vec<bool> {
    let mut parts = Vec::new();
    for map in &alone.maps {
        if map.lit {
            parts.push(text.has_map(map));
        }
        let marks = map.marks.iter().filter(|mark| mark.lit);
        let scale = ScreenText::of(screen, layout.maps.y, layout.maps.y + 1);
        parts.extend(marks.map(|mark| scale.has_phrase(&mark.label) && scale.has("▼")));
    }
    for actor in alone.actors().filter(|actor| actor.lit) {
        let actor = stage.actors().find(|same| same.host == actor.host).unwrap_or(actor);
        parts.push(has_actor(actor, layout, screen));
    }
    let cast = ScreenText::of(screen, layout.cast.area.y, layout.cast.area.bottom());
    if alone.wall.as_ref().is_some_and(|wall| wall.lit) {
        parts.push(cast.has("┃") || cast.has("━"));
    }
    let board = layout.cast.board(stage);
    for arrow in alone.arrows.iter().filter(|arrow| arrow.lit) {
        let key = (arrow.from, arrow.to, arrow.kind);
        let index = stage.arrows.iter().position(|same| (same.from, same.to, same.kind) == key);
        let is_drawn = index.is_some_and(|index| {
            board.has_route(index) || mesh::is_straight(arrow, stage, &layout.cast)
        });
        parts.push(is_drawn && cast.has(&arrow.label));
    }
    for figure in alone.figures.iter().chain(&alone.timeline.writes).filter(|figure| figure.lit) {
        parts.extend(figure.rows.iter().map(|row| text.has_row(row, figure.shape)));
    }
    if alone.timeline.lit {
        parts.push(true);
    }
    let phases = followed_phases(alone).filter(|phase| phase.lit);
    parts.extend(phases.map(|phase| text.has(&phase.name) && text.has(&phase.took)));
    for exchange in alone.transcript.iter().filter(|exchange| exchange.lit) {
        let mut lines = exchange.reply.iter().filter(|line| line.lit);
        parts.push(text.has(&exchange.command) && lines.all(|line| text.has(&line.text)));
    }
    parts
}

/// Whether the actor's place shows its name and what it is doing.
fn has_actor(actor: &Actor, layout: &StageLayout, screen: &Buffer) -> bool {
    let Some(area) = layout.cast.area_of(actor.host) else { return false };
    let text = ScreenText::within(screen, area);
    let needed = usize::from(essential_lines(actor));
    text.has(&actor.name) && actor.lines.iter().take(needed).all(|line| text.has_phrase(line))
}

/// A part of the screen without blanks and margin marks, so that wrapped lines join up.
struct ScreenText(String);

fn without_blanks(text: &str) -> String {
    text.chars().filter(|c| !c.is_whitespace() && *c != '▌').collect()
}

impl ScreenText {
    fn of(screen: &Buffer, from: u16, to: u16) -> ScreenText {
        let rows = Rect { y: from, height: to.saturating_sub(from), ..screen.area };
        ScreenText::within(screen, rows)
    }

    fn within(screen: &Buffer, area: Rect) -> ScreenText {
        let mut text = String::new();
        let mut covered = 0;
        for at in area.intersection(screen.area).positions() {
            if covered > 0 {
                covered -= 1;
                continue;
            }
            text.push_str(screen[at].symbol());
            covered = width(screen[at].symbol()).saturating_sub(1);
        }
        ScreenText(without_blanks(&text))
    }

    fn has(&self, text: &str) -> bool {
        self.0.contains(&without_blanks(text))
    }

    fn has_phrase(&self, phrase: &Phrase) -> bool {
        phrase.forms.iter().any(|form| self.has(form))
    }

    fn has_row(&self, row: &FigureRow, shape: FigureShape) -> bool {
        let has_span = |span: &Span| match shape {
            // The lines of a paragraph alternate with those of its neighbours.
            FigureShape::SideBySide => span.text.chars().all(|sign| self.has(&sign.to_string())),
            _ => self.has(&span.text),
        };
        self.has(&row.label) && row.text.iter().all(has_span)
    }

    /// Whether the map is there with its title, and with the owner of its largest range.
    fn has_map(&self, map: &SlotMap) -> bool {
        let largest = map.ranges.iter().max_by_key(|range| range.last - range.first);
        self.has(&map.title) && largest.is_some_and(|range| self.has_phrase(&range.label))
    }
}
