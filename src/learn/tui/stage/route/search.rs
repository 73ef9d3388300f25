//! Finds a way for an arrow around the boxes.
//!
//! A way is the cheapest path over the free cells. Turns cost extra, and so do cells that other
//! arrows use. Arrows of one kind from one host share their cells, which makes a fork.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

use ratatui::layout::{Position, Rect};

use super::{Board, Ground, Heading, Route, may_share_cells};
use crate::player::stage::Arrow;

// The costs of a way.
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

/// A cell on or beside the border of a box, where an arrow may begin or end.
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

/// The way of an arrow.
pub(super) struct Way {
    /// From its end back to its beginning.
    steps: Vec<Waypoint>,
    head: Heading,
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

/// An A* search for the cheapest way of one arrow.
struct WaySearch<'a> {
    board: &'a Board,
    arrows: &'a [Arrow],
    arrow: &'a Arrow,
    target: Rect,
    goals: Vec<Port>,
    /// The rows that the way may use.
    rows: Range<u16>,
    /// Indexed by [`WaySearch::index`].
    visits: Vec<Visit>,
    open: BinaryHeap<Reverse<PartialWay>>,
    best: Option<WayEnd>,
}

impl<'a> WaySearch<'a> {
    fn new(board: &'a Board, arrows: &'a [Arrow], arrow: &'a Arrow, from: Rect, to: Rect) -> Self {
        let span = from.union(to);
        let unvisited = Visit { cheapest: u32::MAX, is_settled: false, before: None };
        let mut search = WaySearch {
            board,
            arrows,
            arrow,
            target: to,
            goals: board.ports(arrows, arrow, to, from),
            rows: span.y.saturating_sub(MAX_DETOUR)..span.bottom() + MAX_DETOUR,
            visits: vec![unvisited; board.cells.len() * Heading::ALL.len()],
            open: BinaryHeap::new(),
            best: None,
        };
        for Port { at, away, cost } in board.ports(arrows, arrow, from, to) {
            let cost = cost + board.cost(arrows, arrow, at, away);
            search.push(Waypoint::new(at, away), cost, None);
        }
        search
    }

    fn run(mut self) -> Option<Way> {
        while let Some(Reverse(way)) = self.open.pop()
            && self.best.is_none_or(|best| way.estimate < best.cost)
        {
            let index = self.index(way.last);
            let visit = &mut self.visits[index];
            if visit.is_settled {
                continue;
            }
            visit.is_settled = true;
            visit.before = way.before;
            self.try_to_end(&way);
            self.extend(&way);
        }
        let WayEnd { last, head, .. } = self.best?;
        let steps =
            std::iter::successors(Some(last), |&point| self.visits[self.index(point)].before);
        Some(Way { steps: steps.collect(), head })
    }

    fn index(&self, point: Waypoint) -> usize {
        self.board.index(point.at()) * Heading::ALL.len() + point.heading as usize
    }

    fn push(&mut self, last: Waypoint, cost: u32, before: Option<Waypoint>) {
        let estimate = cost + least_cost(last.at(), self.target);
        self.open.push(Reverse(PartialWay { estimate, cost, last, before }));
    }

    /// Keeps a way if it has reached the target more cheaply than any other.
    fn try_to_end(&mut self, way: &PartialWay) {
        let is_beside_target = way.estimate == way.cost;
        if !is_beside_target {
            return;
        }
        for goal in self.goals.iter().filter(|goal| goal.at == way.last.at()) {
            let head = goal.away.opposite();
            let cost = way.cost + goal.cost + turn_cost(way.last.heading, head);
            if self.best.is_none_or(|best| cost < best.cost) {
                self.best = Some(WayEnd { cost, last: way.last, head });
            }
        }
    }

    /// Queues each step by which a way can go on.
    fn extend(&mut self, way: &PartialWay) {
        let board = self.board;
        for next in board.next_points(way.last) {
            let index = self.index(next);
            let visit = &mut self.visits[index];
            if visit.is_settled || !self.rows.contains(&next.y) {
                continue;
            }
            let cost = way.cost
                + turn_cost(way.last.heading, next.heading)
                + board.cost(self.arrows, self.arrow, next.at(), next.heading);
            if cost <= visit.cheapest {
                visit.cheapest = cost;
                self.push(next, cost, Some(way.last));
            }
        }
    }
}

impl Board {
    /// Finds a way for an arrow. `arrows` has those that are on the board.
    pub(super) fn find_way(&self, ground: &Ground, arrows: &[Arrow], arrow: &Arrow) -> Option<Way> {
        let place_of = |host| ground.places.iter().find(|place| place.host == host);
        let from = place_of(arrow.from)?.area;
        let to = place_of(arrow.to)?.area;
        let mut way = WaySearch::new(self, arrows, arrow, from, to).run()?;
        // A broken arrow ends at the wall.
        let wall = way.steps.iter().rposition(|step| arrow.broken && self.is_wall(step.at()));
        way.steps.drain(..wall.unwrap_or(0));
        Some(way)
    }

    /// Returns the free cells beside a box.
    fn ports(&self, arrows: &[Arrow], arrow: &Arrow, host: Rect, partner: Rect) -> Vec<Port> {
        let mut ports = Vec::new();
        for Port { at: edge, away, cost } in border_ports(arrow, host, partner) {
            if let Some(at) = self.step(edge, away)
                && !self.cell(at).is_box
            {
                ports.push(Port { at, away, cost: cost + self.crowding_cost(arrows, arrow, at) });
            }
        }
        ports
    }

    /// Returns the cost of ending on or beside an unrelated arrow.
    fn crowding_cost(&self, arrows: &[Arrow], arrow: &Arrow, at: Position) -> u32 {
        let is_foreign = |at: Position| {
            self.cell(at).arrows.iter().any(|(other, _)| !may_share_cells(arrow, &arrows[*other]))
        };
        let mut cost = if is_foreign(at) { FOREIGN_END_COST } else { 0 };
        for side in [Heading::Left, Heading::Right] {
            if self.step(at, side).is_some_and(is_foreign) {
                cost += OVERLAP_COST;
            }
        }
        cost
    }

    fn cost(&self, arrows: &[Arrow], arrow: &Arrow, at: Position, heading: Heading) -> u32 {
        let cell = self.cell(at);
        let mut cost = if heading.is_vertical() { ROW_COST } else { COLUMN_COST };
        for &(other, arms) in &cell.arrows {
            if may_share_cells(arrow, &arrows[other]) {
                return when_shared(cost);
            }
            let is_parallel = arms & (heading.bit() | heading.opposite().bit()) != 0;
            cost += if is_parallel { OVERLAP_COST } else { CROSSING_COST };
        }
        cost + if cell.is_wall || cell.has_head { OBSTACLE_COST } else { 0 }
    }

    /// Returns where a way can go without turning back or entering a box.
    fn next_points(&self, from: Waypoint) -> impl Iterator<Item = Waypoint> {
        Heading::ALL
            .into_iter()
            .filter(move |&heading| heading != from.heading.opposite())
            .filter_map(move |heading| Some(Waypoint::new(self.step(from.at(), heading)?, heading)))
            .filter(|next| !self.cell(next.at()).is_box)
    }

    pub(super) fn add_route(&mut self, arrow: usize, Way { steps, head }: &Way) {
        self.cell_mut(steps[0].at()).has_head = true;
        let mut leaving = *head;
        for step in steps {
            let arms = leaving.bit() | step.heading.opposite().bit();
            self.cell_mut(step.at()).arrows.push((arrow, arms));
            leaving = step.heading;
        }
        let cells = steps.iter().rev().map(|step| step.at()).collect();
        self.routes.push(Route { arrow, cells, head: *head });
    }
}

/// Returns the cells of the border of `host` that an arrow to or from `partner` may use.
fn border_ports(arrow: &Arrow, host: Rect, partner: Rect) -> Vec<Port> {
    // A way keeps to the side that faces its partner, or to the columns that both have.
    let (left, right) = (host.x.max(partner.x), host.right().min(partner.right()));
    let middle = if left < right {
        left.midpoint(right)
    } else if partner.x < host.x {
        host.x + host.width / 3
    } else {
        host.right() - host.width / 3
    };
    let mut edges = Vec::new();
    for x in host.x..host.right() {
        let cost = u32::from(x.abs_diff(middle)) * OFF_CENTRE_COST;
        edges.push(Port { at: Position { x, y: host.y }, away: Heading::Up, cost });
        edges.push(Port { at: Position { x, y: host.bottom() - 1 }, away: Heading::Down, cost });
    }
    let y = host.y + (host.height - 1) / 2;
    let mut cost = u32::from(host.width / 2) * OFF_CENTRE_COST;
    // Between two boxes side by side, there is no room for a label.
    if !arrow.label.is_empty() {
        cost += FOREIGN_END_COST;
    }
    edges.push(Port { at: Position { x: host.x, y }, away: Heading::Left, cost });
    edges.push(Port { at: Position { x: host.right() - 1, y }, away: Heading::Right, cost });
    edges
}

/// Returns a lower bound on the cost of a way to a box. It keeps the search near the straight line.
fn least_cost(from: Position, to: Rect) -> u32 {
    let across = to.x.saturating_sub(from.x + 1) + from.x.saturating_sub(to.right());
    let down = to.y.saturating_sub(from.y + 1) + from.y.saturating_sub(to.bottom());
    when_shared(u32::from(across) * COLUMN_COST + u32::from(down) * ROW_COST)
}

/// Cells that a related arrow uses are cheaper, so that the two run together.
fn when_shared(cost: u32) -> u32 {
    cost * 3 / 4
}

fn turn_cost(from: Heading, to: Heading) -> u32 {
    if from == to { 0 } else { TURN_COST }
}
