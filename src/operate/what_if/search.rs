//! A greedy search for the changes that leave a deployment with the fewest fatal failures.

/// The cost to minimise. The search ends when no loss is fatal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SearchCost {
    /// The number of nodes, hosts, racks and zones whose loss is fatal.
    pub fatal: usize,
    /// The number of slots that would stay without a master, summed over these losses.
    pub stranded: u64,
}

/// A callback that receives a set of moves and the resulting cost, and returns whether to continue.
pub(super) type CandidateVisitor<'a, M> = &'a mut dyn FnMut(&[M], SearchCost) -> bool;

/// The reduction in each component of [`SearchCost`].
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
struct Gain {
    fatal: i64,
    stranded: i64,
}

impl Gain {
    fn between(before: SearchCost, after: SearchCost) -> Gain {
        Gain {
            fatal: before.fatal as i64 - after.fatal as i64,
            stranded: before.stranded as i64 - after.stranded as i64,
        }
    }

    fn times(self, factor: usize) -> Gain {
        Gain { fatal: self.fatal * factor as i64, stranded: self.stranded * factor as i64 }
    }
}

/// A problem that [`greedy`] can solve: a state with a cost, and moves that may reduce it.
pub(super) trait SearchProblem {
    type Move: Clone;
    fn cost(&self) -> SearchCost;
    fn candidates(&mut self, each: CandidateVisitor<'_, Self::Move>);
    fn apply(&mut self, change: &Self::Move);
}

/// Repeatedly applies the candidate with the largest cost reduction per move, taking the first in a
/// tie. Stops when no loss is fatal any more, no candidate reduces the cost, at least `most`
/// moves have been applied, or `wanted` returns false. Returns the applied moves.
pub(super) fn greedy<P: SearchProblem>(
    problem: &mut P,
    most: usize,
    wanted: &dyn Fn() -> bool,
) -> Vec<P::Move> {
    let mut done = Vec::new();
    while done.len() < most && wanted() {
        let now = problem.cost();
        if now.fatal == 0 {
            break;
        }
        let mut best: Option<(Gain, Vec<P::Move>)> = None;
        problem.candidates(&mut |moves, new_cost| {
            let gain = Gain::between(now, new_cost);
            // Cross-multiplying compares the gains per move without a division.
            let is_best = best.as_ref().is_none_or(|(best_gain, best_moves)| {
                gain.times(best_moves.len()) > best_gain.times(moves.len())
            });
            if gain > Gain::default() && is_best {
                best = Some((gain, moves.to_vec()));
            }
            wanted()
        });
        let Some((_, moves)) = best else { break };
        if !wanted() {
            break;
        }
        for m in &moves {
            problem.apply(m);
        }
        done.extend(moves);
    }
    done
}
