//! Finds a way for an arrow around the boxes.
//!
//! A way is the cheapest path over the free cells. Turns cost extra, and so do cells that other
//! arrows use. Arrows of one kind from one host share their cells, which makes a fork.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use ratatui::layout::{Position, Rect};

use super::{Board, Heading, Route, may_share_cells};
use crate::player::stage::{Arrow, ArrowKind};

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

impl Board {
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
                return cost * 3 / 4;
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
}

/// Returns the cells of the border of `host` that an arrow to or from `partner` may use.
fn border_ports(arrow: &Arrow, host: Rect, partner: Rect) -> Vec<Port> {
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
            edges.push(Port { at: Position { x, y: host.y }, away: Heading::Up, cost });
        }
        edges.push(Port { at: Position { x, y: host.bottom() - 1 }, away: Heading::Down, cost });
    }
    let y = host.y + (host.height - 1) / 2;
    let mut cost = u32::from(host.width / 2 * corner) * OFF_CENTRE_COST;
    // Between two boxes side by side, there is no room for a label.
    if !arrow.label.is_empty() && host.height > 1 {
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
    (u32::from(across) * COLUMN_COST + u32::from(down) * ROW_COST) * 3 / 4
}

fn turn_cost(from: Heading, to: Heading) -> u32 {
    if from == to { 0 } else { TURN_COST }
}
