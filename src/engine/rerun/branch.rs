//! Copies of a world that go their own way.

use crate::base::SimTime;
use crate::check::recovery::RunLength;
use crate::check::{Book, Run, Script, Writes};
use crate::world::World;

/// A copy of a world, with the ledger of its writes.
pub struct Branch {
    pub world: World,
    book: Option<Book>,
}

impl Branch {
    /// With seed 0, the copy goes on as the original would. Other seeds draw new random numbers.
    pub fn new(world: &World, book: Option<&Book>, seed: u64) -> Branch {
        Branch { world: reseeded(world.clone(), seed), book: book.cloned() }
    }

    pub fn run_until(&mut self, end: SimTime) {
        if let Some(book) = &mut self.book {
            book.watch(&self.world);
            while self.world.step_until(end) {
                book.watch(&self.world);
            }
        }
        self.world.run_until(end);
    }

    /// Compares the lost writes with those of the original. `None` without clients.
    pub fn balance(&self, original: &World, book: Option<&Book>) -> Option<Balance> {
        if original.plan.clients.is_empty() {
            return None;
        }
        let lost = |w: &World, book: &Book| Writes::of(w, book).lost_by_clients();
        let before = lost(original, book?);
        let after = lost(&self.world, self.book.as_ref()?);
        let rescued = before.count_not_in(&after, &self.world);
        Some(Balance {
            lost: after.count_not_in(&before, &self.world),
            still_lost: before.len().saturating_sub(rescued),
        })
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Balance {
    /// The writes that only the copy has lost.
    pub lost: u64,
    /// The writes that the original counts as lost, and that the copy has not got back.
    pub still_lost: u64,
}

/// Like a [`Branch`], for a run with its checks. Returns the copy at the end of its script.
pub fn continue_run(original: &Run, script: &Script, length: RunLength, seed: u64) -> Run {
    let mut run = original.clone();
    run.world = reseeded(run.world, seed);
    run.advance_to_end(script, length);
    run
}

fn reseeded(mut world: World, seed: u64) -> World {
    if seed > 0 {
        world.branch(seed);
    }
    world
}
