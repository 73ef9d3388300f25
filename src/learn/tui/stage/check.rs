//! Checks a rendered screen against what a lesson points at.

use ratatui::layout::Position;
use ratatui::{buffer::Buffer, layout::Rect};

use super::cast::Cast;
use super::layout::{HEADER_ROWS, StageLayout};
use super::{card::has_highlight, wires::Wires};
use crate::player::stage::{
    Actor, Arrow, Cue, FigureRow, FigureShape, MAX_FIGURES, MeshLink, PhaseColumn, Phrase,
    ShownExchange, SlotMap, Span, StageFrame,
};
use crate::tui::{lesson::wrap::width, model::Model};
use engine::base::tr;
use scenario::Pointer;

/// Returns what is absent from the screen or cut off: the slot map, and each thing
/// that the model's cue points at.
pub(crate) fn missing(m: &Model, screen: &Buffer) -> Vec<String> {
    let (stage, mut layout) = super::lay_out(m, screen.area);
    let text = ScreenText::of(screen, HEADER_ROWS, m.area().bottom());
    // A reply that covers the stage is what the learner has asked for.
    let Some(cast) = layout.cast.take() else { return Vec::new() };
    let wires = Wires::new(&stage, &cast);
    let rendered = RenderedStage { stage, layout, cast, wires, screen, text };

    let mut missing = Vec::new();
    if m.is_cluster() && !rendered.has_slot_map() {
        missing.push(Pointer::Slots.to_string());
    }
    let scene = m.scene();
    for pointer in &m.cue.pointers {
        // On a stage with only this pointer, everything that is lit belongs to it.
        let pointers = vec![pointer.clone()];
        let cue = Cue { pointers, is_blind: m.cue.is_blind, is_lesson: true, ..Cue::default() };
        let alone = scene.stage(&cue);
        let mut parts = lit_parts(&alone);
        if matches!(pointer, Pointer::Links(_)) {
            parts.extend(alone.mesh.iter().copied().map(LitPart::Link));
        }
        if parts.is_empty() || !parts.iter().all(|&part| rendered.has(part)) {
            missing.push(pointer.to_string());
        }
    }
    for figure in m.cue.figures.iter().flat_map(|figure| &figure.rows) {
        if !figure.text.iter().all(|span| rendered.text.has(&span.text)) {
            missing.push(figure.label.clone());
        }
    }
    missing.dedup();
    missing
}

/// Where the nodes were drawn, and what that may depend on.
#[derive(Default)]
pub(crate) struct Arrangement {
    groups: Vec<Vec<usize>>,
    places: Vec<Option<Position>>,
}

/// Returns how a screen departs from a calm picture. `last` is updated from screen to screen.
pub(crate) fn clutter(m: &Model, screen: &Buffer, last: &mut Arrangement) -> Vec<String> {
    let (stage, layout) = super::lay_out(m, screen.area);
    let Some(cast) = &layout.cast else { return Vec::new() };
    let mut found = Vec::new();
    // A card of one row has signs for the roles.
    for Actor { host, name, role, .. } in stage.actors() {
        let Some(area) = cast.area_of(*host).filter(|area| area.height > 1) else { continue };
        if !ScreenText::within(screen, area).has(role) {
            found.push(tr!("{name} does not show its role", "{name} 没有显示角色"));
        }
    }
    let has_timeline = layout.figure.height > 0;
    let others = [has_timeline, !stage.transcript.is_empty()];
    if stage.figures.len() + others.into_iter().filter(|it| *it).count() > MAX_FIGURES {
        found.push(tr!("there are more than {MAX_FIGURES} figures", "图示超过了 {MAX_FIGURES} 个"));
    }
    let has_failover = followed_phases(&stage).count() > 1;
    if has_failover
        && !has_timeline
        && !m.cue.pointers.is_empty()
        && m.timeline().actions().is_empty()
    {
        found.push(tr!("the failover has no timeline", "故障转移没有时间线"));
    }
    let places =
        Vec::from_iter((0..m.nodes()).map(|node| cast.area_of(node).map(Rect::as_position)));
    let groups =
        Vec::from_iter(stage.shards.iter().map(|nodes| nodes.iter().map(|it| it.host).collect()));
    if groups == last.groups && !last.places.is_empty() && places != last.places {
        found.push(tr!("the nodes have moved", "节点的位置变了"));
    }
    *last = Arrangement { groups, places };
    found
}

/// A part of the stage that a lesson points at.
#[derive(Clone, Copy)]
enum LitPart<'a> {
    Map(&'a SlotMap),
    SlotMark(&'a Phrase),
    Actor(&'a Actor),
    Wall,
    Link(MeshLink),
    Arrow(&'a Arrow),
    FigureRow(&'a FigureRow, FigureShape),
    Timeline,
    Lanes,
    Tally(&'a Phrase),
    Phase,
    Exchange(&'a ShownExchange),
}

fn lit_parts(stage: &StageFrame) -> Vec<LitPart<'_>> {
    let mut parts = Vec::new();
    for map in &stage.maps {
        if map.lit {
            parts.push(LitPart::Map(map));
        }
        for mark in map.marks.iter().filter(|mark| mark.lit) {
            parts.push(LitPart::SlotMark(&mark.label));
        }
    }
    parts.extend(stage.actors().filter(|actor| actor.lit).map(LitPart::Actor));
    if stage.wall.as_ref().is_some_and(|wall| wall.lit) {
        parts.push(LitPart::Wall);
    }
    parts.extend(stage.arrows.iter().filter(|arrow| arrow.lit).map(LitPart::Arrow));
    for figure in stage.figures.iter().filter(|figure| figure.lit) {
        parts.extend(figure.rows.iter().map(|row| LitPart::FigureRow(row, figure.shape)));
    }
    if let Some(figure) = &stage.timeline {
        parts.extend(figure.lit.then_some(LitPart::Timeline));
        parts.extend(figure.lanes.iter().any(|lane| lane.lit).then_some(LitPart::Lanes));
        if figure.is_tally_lit {
            parts.extend(figure.tally.iter().map(LitPart::Tally));
        }
    }
    parts.extend(followed_phases(stage).find(|phase| phase.lit).map(|_| LitPart::Phase));
    parts.extend(stage.transcript.iter().filter(|exchange| exchange.lit).map(LitPart::Exchange));
    parts
}

fn followed_phases(stage: &StageFrame) -> impl Iterator<Item = &PhaseColumn> {
    stage.timeline.iter().flat_map(|figure| &figure.phases)
}

/// A stage, and the screen that it has been drawn on.
struct RenderedStage<'a> {
    stage: StageFrame,
    layout: StageLayout,
    cast: Cast,
    wires: Wires,
    screen: &'a Buffer,
    /// Everything below the header.
    text: ScreenText,
}

impl RenderedStage<'_> {
    fn has_slot_map(&self) -> bool {
        self.stage.maps.first().is_some_and(|map| self.rows_of(self.layout.maps).has_map(map))
    }

    fn has_timeline(&self) -> bool {
        let text = self.rows_of(self.layout.figure);
        self.layout.figure.height > 0 && followed_phases(&self.stage).all(|it| text.has(&it.name))
    }

    fn has_lanes(&self) -> bool {
        let text = self.rows_of(self.layout.figure);
        let mut lanes = self.stage.timeline.iter().flat_map(|figure| &figure.lanes);
        lanes.any(|lane| lane.lit && text.has(&lane.name[0].text))
    }

    /// Returns whether the screen shows a part in full.
    fn has(&self, part: LitPart<'_>) -> bool {
        match part {
            LitPart::Map(map) => self.text.has_map(map),
            LitPart::SlotMark(label) => self.text.has_phrase(label),
            LitPart::Actor(actor) => self.has_actor(actor),
            LitPart::Wall => {
                let cast = self.rows_of(self.cast.area);
                cast.has("┃") || cast.has("━")
            }
            LitPart::Arrow(arrow) => self.has_arrow(arrow),
            LitPart::FigureRow(row, shape) => self.text.has_row(row, shape),
            LitPart::Timeline => self.has_timeline(),
            LitPart::Lanes => self.has_lanes(),
            LitPart::Tally(tally) => self.text.has_phrase(tally),
            LitPart::Link(link) => self.wires.link_between(link.a, link.b).is_some(),
            LitPart::Phase => {
                let mut lit = followed_phases(&self.stage).filter(|phase| phase.lit);
                self.has_timeline() && lit.all(|phase| self.text.has(&phase.took))
            }
            LitPart::Exchange(exchange) => {
                let mut lines = exchange.reply.iter().filter(|line| line.lit);
                self.text.has(&exchange.command) && lines.all(|line| self.text.has(&line.text))
            }
        }
    }

    /// Returns whether the actor's place shows its name and what it is doing.
    fn has_actor(&self, actor: &Actor) -> bool {
        let actor = self.stage.actors().find(|drawn| drawn.host == actor.host).unwrap_or(actor);
        let Some(area) = self.cast.area_of(actor.host) else { return false };
        let text = ScreenText::within(self.screen, area);
        let needed = usize::from(actor.foot.is_none() || has_highlight(actor));
        text.has(&actor.name) && actor.lines.iter().take(needed).all(|line| text.has_phrase(line))
    }

    fn has_arrow(&self, arrow: &Arrow) -> bool {
        let is_same = |drawn: &Arrow| {
            drawn.from == arrow.from && drawn.to == arrow.to && drawn.kind == arrow.kind
        };
        let Some(index) = self.stage.arrows.iter().position(is_same) else { return false };
        self.wires.has_arrow(index, &self.cast) && self.rows_of(self.cast.area).has(&arrow.label)
    }

    fn rows_of(&self, area: Rect) -> ScreenText {
        ScreenText::of(self.screen, area.y, area.bottom())
    }
}

/// A part of the screen without blanks and margin marks, so that wrapped lines join up.
struct ScreenText(String);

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
        self.has(&map.title) && largest.is_some_and(|range| self.has(&range.owner.text))
    }
}

fn without_blanks(text: &str) -> String {
    text.chars().filter(|c| !c.is_whitespace() && *c != '▌').collect()
}
