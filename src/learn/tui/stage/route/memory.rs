//! Keeps the ways of arrows from one frame to the next. They rarely change, and the search for them
//! takes as long as the rest of a frame.

use std::cell::RefCell;

use super::search::Way;
use super::{Board, Ground};
use crate::player::stage::Arrow;

/// The last board. A way depends only on the ground, its arrow, and the arrows before it.
#[derive(Default)]
struct Memory {
    ground: Ground,
    ways: Vec<(Arrow, Option<Way>)>,
}

thread_local! {
    static MEMORY: RefCell<Memory> = RefCell::default();
}

impl Board {
    /// Returns a board with a way for each of the arrows whose indices are in `order`.
    pub fn with_routes(ground: Ground, arrows: &[Arrow], order: &[usize]) -> Board {
        let mut board = Board::new(&ground);
        let last = MEMORY.take();
        let mut ways = if last.ground == ground { last.ways } else { Vec::new() };
        for (turn, &index) in order.iter().enumerate() {
            let arrow = Arrow { way: None, lit: false, ..arrows[index].clone() };
            if ways.get(turn).is_none_or(|(known, _)| *known != arrow) {
                let way = board.find_way(&ground, arrows, &arrow);
                ways.truncate(turn);
                ways.push((arrow, way));
            }
            if let (_, Some(way)) = &ways[turn] {
                board.add_route(index, way);
            }
        }
        MEMORY.set(Memory { ground, ways });
        board
    }
}
