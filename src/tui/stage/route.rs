//! Finds a way for each arrow around the boxes, and draws the arrows.
//!
//! A way is the cheapest path over the free cells. Turns cost extra, and so do cells that other
//! arrows use. Arrows of one kind from one host share their cells, which makes a fork.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use ratatui::layout::{Position, Rect};

use super::{StageCanvas, cast::HostArea, columns};
use crate::player::stage::{Arrow, ArrowKind, FULL_LENGTH};
use crate::tui::theme::Ink;

/// The costs of a way.
const COLUMN_COST: u32 = 4;
const ROW_COST: u32 = 8;
const TURN_COST: u32 = 30;
const CROSSING_COST: u32 = 10;
const OVERLAP_COST: u32 = 28;
const FOREIGN_END_COST: u32 = 240;
/// For a cell of the wall, or with the head of another arrow.
const OBSTACLE_COST: u32 = 80;
/// For each column between the end of a link and the middle of its box.
const OFF_CENTRE_COST: u32 = 6;

/// A way stays within this many rows of its two boxes, which keeps the search small.
const MAX_DETOUR: u16 = 3;

/// See [`junction`].
const LIGHT: &str = "─│─╰││╭├─╯─┴╮┤┬┼";
const DASHED: &str = "╌╎╌╰╎╎╭├╌╯╌┴╮┤┬┼";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Heading {
    Up,
    Right,
    Down,
    Left,
}

impl Heading {
    pub const ALL: [Heading; 4] = [Heading::Up, Heading::Right, Heading::Down, Heading::Left];

    pub fn bit(self) -> u8 {
        1 << self as u8
    }

    fn opposite(self) -> Heading {
        Heading::ALL[(self as usize + 2) % 4]
    }

    fn is_vertical(self) -> bool {
        matches!(self, Heading::Up | Heading::Down)
    }

    fn head(self) -> char {
        ['▲', '▶', '▼', '◀'][self as usize]
    }
}

/// Returns the sign for a cell with lines in the directions of `arms`. `signs` has one for each
/// combination of [`Heading::bit`].
pub(super) fn junction(arms: u8, signs: &str) -> char {
    signs.chars().nth(usize::from(arms)).unwrap_or(' ')
}

#[derive(Clone, Default)]
struct BoardCell {
    is_box: bool,
    is_wall: bool,
    /// The arrows that pass, each with the directions of its line.
    arrows: Vec<(usize, u8)>,
    has_head: bool,
}

/// The cells of an arrow, from its source to its target.
struct Route {
    arrow: usize,
    cells: Vec<Position>,
    head: Heading,
}

/// The area of the cast, with everything that is on it.
pub(super) struct Board {
    area: Rect,
    cells: Vec<BoardCell>,
    routes: Vec<Route>,
}

/// A free cell beside a box, where an arrow may begin or end.
struct Port {
    at: Position,
    /// The direction away from the box.
    away: Heading,
    cost: u32,
}

/// A cell, and the direction in which a way enters it. The order of the fields breaks ties.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Waypoint {
    y: u16,
    x: u16,
    heading: Heading,
}

impl Waypoint {
    fn new(Position { x, y }: Position, heading: Heading) -> Waypoint {
        Waypoint { y, x, heading }
    }

    fn at(self) -> Position {
        Position { x: self.x, y: self.y }
    }
}

/// A way that the search may continue.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PartialWay {
    /// A lower bound on the cost of the whole way.
    estimate: u32,
    cost: u32,
    last: Waypoint,
    before: Option<Waypoint>,
}

/// What the search knows about a waypoint.
#[derive(Clone, Copy)]
struct Visit {
    cheapest: u32,
    is_settled: bool,
    before: Option<Waypoint>,
}

/// The end of a way that reaches its target.
#[derive(Clone, Copy)]
struct WayEnd {
    cost: u32,
    last: Waypoint,
    head: Heading,
}

/// Returns a lower bound on the cost of a way to a box. It keeps the search near the straight line.
fn least_cost(from: Position, to: Rect) -> u32 {
    let across = to.x.saturating_sub(from.x + 1) + from.x.saturating_sub(to.right());
    let down = to.y.saturating_sub(from.y + 1) + from.y.saturating_sub(to.bottom());
    (u32::from(across) * COLUMN_COST + u32::from(down) * ROW_COST) * 3 / 4
}

fn turn_cost(from: Heading, to: Heading) -> u32 {
    if from == to { 0 } else { TURN_COST }
}

/// Whether two arrows may share their cells: the links of one host, or the same message from or to
/// one host.
fn may_share_cells(a: &Arrow, b: &Arrow) -> bool {
    let is_message = a.kind == ArrowKind::Message;
    a.kind == b.kind && a.label == b.label && (a.from == b.from || is_message && a.to == b.to)
}

pub(super) fn ink(arrow: &Arrow) -> Ink {
    if arrow.lit { Ink::Voice } else { arrow.ink }
}

impl Board {
    pub fn new(area: Rect, places: &[HostArea]) -> Board {
        let cells = vec![BoardCell::default(); area.area() as usize];
        let mut board = Board { area, cells, routes: Vec::new() };
        for at in places.iter().flat_map(|place| place.area.intersection(area).positions()) {
            board.cell_mut(at).is_box = true;
        }
        board
    }

    fn index(&self, at: Position) -> usize {
        usize::from(at.y - self.area.y) * usize::from(self.area.width)
            + usize::from(at.x - self.area.x)
    }

    fn cell(&self, at: Position) -> &BoardCell {
        &self.cells[self.index(at)]
    }

    fn cell_mut(&mut self, at: Position) -> &mut BoardCell {
        let index = self.index(at);
        &mut self.cells[index]
    }

    /// Returns the next cell in a direction, unless it is off the board.
    pub fn step(&self, at: Position, heading: Heading) -> Option<Position> {
        let next = match heading {
            Heading::Up => Position { y: at.y.checked_sub(1)?, ..at },
            Heading::Right => Position { x: at.x + 1, ..at },
            Heading::Down => Position { y: at.y + 1, ..at },
            Heading::Left => Position { x: at.x.checked_sub(1)?, ..at },
        };
        self.area.contains(next).then_some(next)
    }

    pub fn build_wall(&mut self, cells: Vec<Position>) {
        for at in cells {
            let cell = self.cell_mut(at);
            cell.is_wall = !cell.is_box;
        }
    }

    pub fn is_wall(&self, at: Position) -> bool {
        self.cell(at).is_wall
    }

    /// Whether a cell is on the board, and has no box, wall or arrow.
    pub fn is_free(&self, at: Position) -> bool {
        let is_empty = |cell: &BoardCell| !cell.is_box && !cell.is_wall && cell.arrows.is_empty();
        self.area.contains(at) && is_empty(self.cell(at))
    }

    pub fn wall(&self) -> impl Iterator<Item = Position> {
        self.area.positions().filter(|at| self.is_wall(*at))
    }

    pub fn has_route(&self, arrow: usize) -> bool {
        self.routes.iter().any(|way| way.arrow == arrow)
    }

    // ---- finding a way --------------------------------------------------------------------------

    /// Returns the ports of a box.
    fn ports(&self, arrows: &[Arrow], arrow: &Arrow, host: Rect, partner: Rect) -> Vec<Port> {
        let corner = u16::from(host.height > 1);
        let middle = host.x + host.width / 2;
        // Links use the middle of a box, so a message keeps to the side that faces its partner.
        let aside = if arrow.kind > ArrowKind::Replication { host.width / 6 * corner } else { 0 };
        let middle = if partner.right() <= host.x { middle - aside } else { middle + aside };
        let mut edges = Vec::new();
        for x in host.x + corner..host.right() - corner {
            let cost = u32::from(x.abs_diff(middle)) * OFF_CENTRE_COST;
            // The lane above the first row belongs to the clients.
            if arrow.kind != ArrowKind::Replication || host.y != partner.y {
                edges.push((Position { x, y: host.y }, Heading::Up, cost));
            }
            edges.push((Position { x, y: host.bottom() - 1 }, Heading::Down, cost));
        }
        let y = host.y + (host.height - 1) / 2;
        let mut cost = u32::from(host.width / 2 * corner) * OFF_CENTRE_COST;
        // Between two boxes side by side, there is no room for a label.
        if !arrow.label.is_empty() && host.height > 1 {
            cost += FOREIGN_END_COST;
        }
        edges.push((Position { x: host.x, y }, Heading::Left, cost));
        edges.push((Position { x: host.right() - 1, y }, Heading::Right, cost));
        let mut ports = Vec::new();
        for (edge, heading, cost) in edges {
            let Some(at) = self.step(edge, heading).filter(|at| !self.cell(*at).is_box) else {
                continue;
            };
            let is_foreign = |at: Position| {
                self.cell(at)
                    .arrows
                    .iter()
                    .any(|(other, _)| !may_share_cells(arrow, &arrows[*other]))
            };
            let beside = [Heading::Left, Heading::Right].map(|side| self.step(at, side));
            let crowding = beside.into_iter().flatten().filter(|at| is_foreign(*at)).count() as u32;
            let taken = if is_foreign(at) { FOREIGN_END_COST } else { 0 };
            ports.push(Port { at, away: heading, cost: cost + taken + crowding * OVERLAP_COST });
        }
        ports
    }

    fn cost(&self, arrows: &[Arrow], arrow: &Arrow, at: Position, heading: Heading) -> u32 {
        let cell = self.cell(at);
        let mut cost = if heading.is_vertical() { ROW_COST } else { COLUMN_COST };
        for &(other, arms) in &cell.arrows {
            if may_share_cells(arrow, &arrows[other]) {
                return cost * 3 / 4;
            }
            let is_parallel = arms & (heading.bit() | heading.opposite().bit()) != 0;
            cost += if is_parallel { OVERLAP_COST } else { CROSSING_COST };
        }
        cost + if cell.is_wall || cell.has_head { OBSTACLE_COST } else { 0 }
    }

    /// Finds a way for the arrow at `index`, if there is one.
    pub fn route(&mut self, arrows: &[Arrow], index: usize, from: Rect, to: Rect) {
        let arrow = &arrows[index];
        let Some((steps, head)) = self.cheapest_way(arrows, arrow, from, to) else { return };
        // A broken arrow ends at the wall.
        let wall = steps.iter().rposition(|step| arrow.broken && self.is_wall(step.at()));
        self.add_route(index, &steps[wall.unwrap_or(0)..], head);
    }

    /// Searches with A*. Returns the way from its end backwards, and the direction of its head.
    fn cheapest_way(
        &self,
        arrows: &[Arrow],
        arrow: &Arrow,
        from: Rect,
        to: Rect,
    ) -> Option<(Vec<Waypoint>, Heading)> {
        let goals = self.ports(arrows, arrow, to, from);
        let span = from.union(to);
        let rows = span.y.saturating_sub(MAX_DETOUR)..span.bottom() + MAX_DETOUR;
        let index =
            |point: Waypoint| self.index(point.at()) * Heading::ALL.len() + point.heading as usize;
        let unvisited = Visit { cheapest: u32::MAX, is_settled: false, before: None };
        let mut visits = vec![unvisited; self.cells.len() * Heading::ALL.len()];
        let mut open = BinaryHeap::new();
        for Port { at, away, cost } in self.ports(arrows, arrow, from, to) {
            let cost = cost + self.cost(arrows, arrow, at, away);
            let estimate = cost + least_cost(at, to);
            let last = Waypoint::new(at, away);
            open.push(Reverse(PartialWay { estimate, cost, last, before: None }));
        }
        let mut best: Option<WayEnd> = None;
        while let Some(Reverse(PartialWay { estimate, cost, last, before })) = open.pop()
            && best.is_none_or(|best| estimate < best.cost)
        {
            let visit = &mut visits[index(last)];
            if visit.is_settled {
                continue;
            }
            visit.is_settled = true;
            visit.before = before;
            let is_beside_target = estimate == cost;
            let near = if is_beside_target { &goals[..] } else { &[] };
            for goal in near.iter().filter(|goal| goal.at == last.at()) {
                let head = goal.away.opposite();
                let cost = cost + goal.cost + turn_cost(last.heading, head);
                if best.is_none_or(|best| cost < best.cost) {
                    best = Some(WayEnd { cost, last, head });
                }
            }
            for next in self.next_points(last).filter(|next| rows.contains(&next.y)) {
                let visit = &mut visits[index(next)];
                if visit.is_settled {
                    continue;
                }
                let cost = cost
                    + turn_cost(last.heading, next.heading)
                    + self.cost(arrows, arrow, next.at(), next.heading);
                if cost <= visit.cheapest {
                    visit.cheapest = cost;
                    let estimate = cost + least_cost(next.at(), to);
                    open.push(Reverse(PartialWay {
                        estimate,
                        cost,
                        last: next,
                        before: Some(last),
                    }));
                }
            }
        }
        let WayEnd { last, head, .. } = best?;
        let steps = std::iter::successors(Some(last), |&point| visits[index(point)].before);
        Some((steps.collect(), head))
    }

    /// Returns where a way can go without turning back or entering a box.
    fn next_points(&self, from: Waypoint) -> impl Iterator<Item = Waypoint> {
        Heading::ALL
            .into_iter()
            .filter(move |&heading| heading != from.heading.opposite())
            .filter_map(move |heading| Some(Waypoint::new(self.step(from.at(), heading)?, heading)))
            .filter(|next| !self.cell(next.at()).is_box)
    }

    /// Records a way. `steps` lead from its end back to its beginning.
    fn add_route(&mut self, arrow: usize, steps: &[Waypoint], head: Heading) {
        self.cell_mut(steps[0].at()).has_head = true;
        let mut leaving = head;
        for step in steps {
            let arms = leaving.bit() | step.heading.opposite().bit();
            self.cell_mut(step.at()).arrows.push((arrow, arms));
            leaving = step.heading;
        }
        let cells = steps.iter().rev().map(|step| step.at()).collect();
        self.routes.push(Route { arrow, cells, head });
    }

    // ---- drawing --------------------------------------------------------------------------------

    /// Draws the arrows, and returns the areas of their labels.
    pub fn draw(&self, arrows: &[Arrow], canvas: &mut StageCanvas<'_>) -> Vec<Rect> {
        let mut ways: Vec<&Route> = self.routes.iter().collect();
        ways.sort_by_key(|way| {
            let arrow = &arrows[way.arrow];
            (arrow.lit, arrow.kind, &arrow.label, arrow.from, !arrow.broken)
        });
        // Each arrow covers those before it, except for the heads of its kin.
        for kin in ways.chunk_by(|a, b| may_share_cells(&arrows[a.arrow], &arrows[b.arrow])) {
            for way in kin {
                self.draw_line(arrows, way, canvas);
            }
            for way in kin {
                let arrow = &arrows[way.arrow];
                let Some(end) = way.cells.last() else { continue };
                let head = if arrow.broken { '╳' } else { way.head.head() };
                canvas.sign(end.x, end.y, head, ink(arrow));
            }
        }
        self.draw_labels(arrows, &ways, canvas)
    }

    fn draw_labels(
        &self,
        arrows: &[Arrow],
        ways: &[&Route],
        canvas: &mut StageCanvas<'_>,
    ) -> Vec<Rect> {
        let mut labels: Vec<(Rect, &Route)> = Vec::new();
        for way in ways.iter().rev() {
            let arrow = &arrows[way.arrow];
            let is_joined = |other: &Route| {
                may_share_cells(arrow, &arrows[other.arrow])
                    && other.cells.iter().any(|at| way.cells.contains(at))
            };
            if arrow.label.is_empty() || labels.iter().any(|(_, other)| is_joined(other)) {
                continue;
            }
            let is_free = |area: &Rect| labels.iter().all(|(other, _)| !other.intersects(*area));
            if let Some(area) =
                self.label_places(arrows, way, columns(&arrow.label) + 2).find(is_free)
            {
                canvas.label(area.x, area.y, &format!(" {} ", arrow.label), arrow.ink, arrow.lit);
                labels.push((area, way));
            }
        }
        labels.into_iter().map(|(area, _)| area).collect()
    }

    /// Draws the line of an arrow, and the dot that travels along it.
    fn draw_line(&self, arrows: &[Arrow], way: &Route, canvas: &mut StageCanvas<'_>) {
        let arrow = &arrows[way.arrow];
        let dot = arrow.way.map(|done| done as usize * way.cells.len() / FULL_LENGTH as usize);
        for (index, &at) in way.cells.iter().enumerate() {
            let passing = self.cell(at).arrows.iter();
            let kin = passing.filter(|(other, _)| may_share_cells(arrow, &arrows[*other]));
            let arms = kin.fold(0, |all, (_, arms)| all | arms);
            let line = junction(arms, if arrow.broken { DASHED } else { LIGHT });
            let sign = match line {
                _ if dot == Some(index) && arrow.kind == ArrowKind::Message => '●',
                '─' if dot == Some(index) => '•',
                '│' if dot == Some(index) && way.cells.len() > 2 => '•',
                line => line,
            };
            if !self.is_wall(at) {
                canvas.sign(at.x, at.y, sign, ink(arrow));
            }
        }
    }

    /// Returns places for a label: on the way if it has a long enough straight, or else beside it.
    fn label_places(
        &self,
        arrows: &[Arrow],
        way: &Route,
        width: u16,
    ) -> impl Iterator<Item = Rect> {
        let mut places = Vec::new();
        let mut straights: Vec<&[Position]> = way.cells.chunk_by(|a, b| a.y == b.y).collect();
        straights.sort_by_key(|straight| Reverse(straight.len()));
        for straight in straights.into_iter().filter(|s| s.len() >= usize::from(width) + 2) {
            let left = straight.iter().map(|at| at.x).min().unwrap_or(0) + 1;
            let last = left + straight.len() as u16 - 2 - width;
            let mut starts: Vec<u16> = (left..=last).collect();
            starts.sort_by_key(|x| x.abs_diff((left + last) / 2));
            places.extend(starts.into_iter().map(|x| Rect::new(x, straight[0].y, width, 1)));
        }
        for at in way.cells.iter().rev() {
            for x in [at.x + 1, at.x.saturating_sub(width)] {
                let beside = Rect::new(x, at.y, width, 1);
                if beside.positions().all(|at| self.is_free(at)) {
                    places.push(beside);
                }
            }
        }
        let kind = arrows[way.arrow].kind;
        places
            .into_iter()
            .filter(move |area| area.positions().all(|at| self.may_cover(arrows, kind, at)))
    }

    /// Whether the label of an arrow of this kind may cover a cell.
    fn may_cover(&self, arrows: &[Arrow], kind: ArrowKind, at: Position) -> bool {
        let ends_here =
            |way: &Route| way.cells.first() == Some(&at) || way.cells.last() == Some(&at);
        self.area.contains(at)
            && !self.cell(at).is_box
            && !self.is_wall(at)
            && !self.routes.iter().any(|way| arrows[way.arrow].kind >= kind && ends_here(way))
    }
}
