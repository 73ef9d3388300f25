//! Looks for the fewest commands that let the cluster recover automatically from any single node,
//! host, rack or zone failure.
//!
//! The search is greedy. It repeatedly picks the single command or replica swap with the best gain
//! per command, until no single failure needs an operator, or nothing helps. Ties are broken by the
//! number of lost slots and then by node order, so the result is deterministic.

use smallvec::SmallVec;

use super::instance::Instances as _;
use super::search::{CandidateVisitor, SearchCost, SearchProblem, greedy};
use super::{layout::Layout, loss::promote, shards::Shards};

/// A command for a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// Index of the node that receives the command.
    pub node: usize,
    pub deed: Deed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deed {
    /// CLUSTER FAILOVER: the replica swaps roles with its master.
    Failover,
    /// CLUSTER REPLICATE: the node becomes a replica of this master.
    Replicate(usize),
}

impl Move {
    fn replicate(node: usize, master: usize) -> Move {
        Move { node, deed: Deed::Replicate(master) }
    }

    pub fn apply(&self, layout: &mut Layout) {
        match self.deed {
            Deed::Failover => promote(layout, self.node),
            Deed::Replicate(master) => layout.members[self.node].master = Some(master),
        }
    }
}

/// Returns moves that help the cluster recover automatically from any single node, host, rack or
/// zone failure, and the resulting layout. `most` limits the number of moves, but a final replica
/// swap may exceed it by one. Stops early with the moves so far if `wanted` returns false.
#[cfg(test)]
pub fn repair(layout: &Layout, most: usize) -> (Vec<Move>, Layout) {
    repair_while(layout, most, &|| true)
}

/// Returns moves that help the cluster recover automatically from any single node, host, rack or
/// zone failure, and the resulting layout. `most` limits the number of moves, but a final replica
/// swap may exceed it by one.
pub fn repair_while(
    layout: &Layout,
    most: usize,
    wanted: &dyn Fn() -> bool,
) -> (Vec<Move>, Layout) {
    let start = Exposure::of(layout);
    let moves = drop_unnecessary(&start, greedy(&mut start.clone(), most, wanted));
    let mut exposure = start;
    let mut after = layout.clone();
    for change in &moves {
        exposure.apply(change);
    }
    exposure.shards.apply_to(&mut after);
    (moves, after)
}

/// Drops moves that do not help, such as a move that a later one undoes. A move helps if it reduces
/// the number of nodes, hosts, racks and zones whose loss would be fatal.
fn drop_unnecessary(start: &Exposure, mut moves: Vec<Move>) -> Vec<Move> {
    let fatal = |moves: &[Move]| {
        let mut exposure = start.clone();
        for change in moves {
            if !exposure.accepts(change) {
                return None;
            }
            exposure.apply_undoably(change)?;
        }
        Some(exposure.fatal)
    };
    let Some(least) = fatal(&moves) else { return moves };
    for i in (0..moves.len()).rev() {
        let mut fewer = moves.clone();
        fewer.remove(i);
        if fatal(&fewer).is_some_and(|n| n <= least) {
            moves = fewer;
        }
    }
    moves
}

/// The effect of losing each unit (node, host, rack or zone). Updated incrementally, since a move
/// affects at most two shards and only the units that contain their masters.
#[derive(Clone)]
struct Exposure {
    shards: Shards,
    /// For each node, the units that contain it: the node itself, and its host, rack and zone. If
    /// its host is unknown, all possible hosts are included.
    units_of_node: Vec<SmallVec<usize, 4>>,
    /// Nodes that are down and cannot execute commands.
    down: Vec<bool>,
    units: Vec<UnitCounts>,
    /// The totals over all units. See [`SearchCost`].
    fatal: usize,
    stranded: u64,
}

/// The number of masters in a unit and the number of slots they own. The other two fields are the
/// same counts, restricted to masters with no eligible replica outside the unit.
#[derive(Clone, Copy, Default)]
struct UnitCounts {
    masters: i64,
    slots: i64,
    orphans: i64,
    orphaned_slots: i64,
}

impl Exposure {
    fn of(layout: &Layout) -> Exposure {
        let units = layout.units();
        let mut units_of_node = vec![SmallVec::new(); layout.members.len()];
        for (i, unit) in units.iter().enumerate() {
            for &node in &unit.nodes {
                units_of_node[node].push(i);
            }
        }
        let down = layout.instances().map(|instance| instance.is_down).collect();
        let shards = Shards::of(layout);
        let units = vec![UnitCounts::default(); units.len()];
        let mut exposure = Exposure { shards, units_of_node, down, units, fatal: 0, stranded: 0 };
        for master in exposure.shards.voters().collect::<Vec<_>>() {
            exposure.add_master(master);
        }
        exposure
    }

    /// Returns the number of slots that stay without a master if the unit is lost, or `None` if
    /// that loss is not fatal.
    fn stranded_if_lost(&self, unit: usize) -> Option<u64> {
        let counts = self.units[unit];
        let no_majority = i64::from(self.shards.voter_count()) - counts.masters
            < i64::from(self.shards.votes_needed());
        let slots = if no_majority { counts.slots } else { counts.orphaned_slots };
        (counts.masters > 0 && (no_majority || counts.orphans > 0)).then_some(slots as u64)
    }

    fn add_master(&mut self, master: usize) {
        self.count_master(master, 1);
    }

    fn remove_master(&mut self, master: usize) {
        self.count_master(master, -1);
    }

    /// Adds a master to the counts of all units that contain it. A `sign` of -1 removes it.
    fn count_master(&mut self, master: usize, sign: i64) {
        if !self.shards.is_voter(master) {
            return;
        }
        let slots = i64::from(self.shards.slots(master));
        for i in 0..self.units_of_node[master].len() {
            let unit = self.units_of_node[master][i];
            let before = self.stranded_if_lost(unit);
            let orphan = self
                .shards
                .promotable_replica(master, |replica| self.units_of_node[replica].contains(&unit))
                .is_none();
            let counts = &mut self.units[unit];
            counts.masters += sign;
            counts.slots += sign * slots;
            if orphan {
                counts.orphans += sign;
                counts.orphaned_slots += sign * slots;
            }
            let after = self.stranded_if_lost(unit);
            self.fatal = self.fatal + usize::from(after.is_some()) - usize::from(before.is_some());
            self.stranded = self.stranded + after.unwrap_or(0) - before.unwrap_or(0);
        }
    }

    /// Returns whether the nodes have the roles that the command requires.
    fn accepts(&self, change: &Move) -> bool {
        let is_replica = self.shards.master(change.node).is_some();
        match change.deed {
            Deed::Failover => is_replica,
            Deed::Replicate(master) => {
                (is_replica || self.shards.is_idle(change.node))
                    && self.shards.master(master).is_none()
            }
        }
    }

    /// Applies a move, and returns the information needed to undo it.
    fn apply_undoably(&mut self, change: &Move) -> Option<UndoMove> {
        let master = self.shards.master(change.node);
        match (change.deed, master) {
            (Deed::Failover, Some(master)) => {
                self.remove_master(master);
                self.shards.promote(change.node);
                self.add_master(change.node);
                Some(UndoMove::Failover(master))
            }
            (Deed::Failover, None) => None,
            (Deed::Replicate(other), _) => {
                self.set_master(change.node, Some(other));
                Some(UndoMove::Follow(change.node, master))
            }
        }
    }

    /// Changes the master of a node.
    fn set_master(&mut self, node: usize, to: Option<usize>) {
        let both = [self.shards.master(node), to];
        for &master in both.iter().flatten() {
            self.remove_master(master);
        }
        self.shards.set_master(node, to);
        for &master in both.iter().flatten() {
            self.add_master(master);
        }
    }

    /// Returns the cost that the deployment would have after these moves. Undoes them before
    /// returning.
    fn cost_after(&mut self, moves: &[Move]) -> SearchCost {
        let undo: SmallVec<Option<UndoMove>, 2> =
            moves.iter().map(|change| self.apply_undoably(change)).collect();
        let cost = self.cost();
        for undo in undo.into_iter().rev().flatten() {
            match undo {
                UndoMove::Failover(node) => {
                    self.apply_undoably(&Move { node, deed: Deed::Failover });
                }
                UndoMove::Follow(node, master) => self.set_master(node, master),
            }
        }
        cost
    }

    /// Returns whether the loss of the node, its host, its rack or its zone is fatal. If not,
    /// moving the node to another shard cannot help.
    fn is_threatened(&self, node: usize) -> bool {
        self.units_of_node[node].iter().any(|&unit| self.stranded_if_lost(unit).is_some())
    }

    /// Returns whether two nodes share a host, rack or zone.
    fn share_a_unit(&self, a: usize, b: usize) -> bool {
        self.units_of_node[a].iter().any(|unit| self.units_of_node[b].contains(unit))
    }
}

/// The nodes from which the candidates of one round of the search are made.
struct Choices {
    /// A copy of the state, because trying a candidate changes the original for a moment.
    exposure: Exposure,
    /// The running replicas, each with its master.
    replicas: Vec<(usize, usize)>,
    /// The running masters with neither slots nor replicas.
    idle: Vec<usize>,
    masters: Vec<usize>,
    /// For each node, see [`Exposure::is_threatened`].
    threatened: Vec<bool>,
}

impl Choices {
    fn of(exposure: &Exposure) -> Choices {
        let shards = &exposure.shards;
        let running = || (0..shards.len()).filter(|&node| !exposure.down[node]);
        Choices {
            exposure: exposure.clone(),
            replicas: running().filter_map(|node| Some((node, shards.master(node)?))).collect(),
            idle: running().filter(|&node| shards.is_idle(node)).collect(),
            masters: shards.voters().collect(),
            threatened: (0..shards.len()).map(|node| exposure.is_threatened(node)).collect(),
        }
    }

    /// Lets a replica replace its threatened master.
    fn failovers(&self) -> impl Iterator<Item = Move> {
        let may_help = |master: usize| self.threatened[master] && !self.exposure.down[master];
        let replicas = self.replicas.iter().filter(move |&&(_, master)| may_help(master));
        replicas.map(|&(node, _)| Move { node, deed: Deed::Failover })
    }

    /// Makes an idle master the replica of a threatened one.
    fn adoptions(&self) -> impl Iterator<Item = Move> {
        self.idle.iter().flat_map(move |&node| {
            let masters = self.masters.iter().filter(move |&&master| self.threatened[master]);
            masters.map(move |&master| Move::replicate(node, master))
        })
    }

    /// Gives a replica another master.
    fn transfers(&self) -> impl Iterator<Item = Move> {
        self.replicas.iter().flat_map(move |&(replica, old)| {
            let masters = self.masters.iter().filter(move |&&new| self.may_help(replica, old, new));
            masters.map(move |&new| Move::replicate(replica, new))
        })
    }

    /// Exchanges two replicas, the first of which shares a host, rack or zone with its master.
    fn swaps(&self) -> impl Iterator<Item = [Move; 2]> {
        let misplaced = self
            .replicas
            .iter()
            .filter(move |&&(replica, master)| self.exposure.share_a_unit(replica, master));
        misplaced.flat_map(move |&(a, master_a)| {
            let partners = self.replicas.iter().filter(move |&&(b, master_b)| {
                self.may_help(a, master_a, master_b) && self.may_help(b, master_b, master_a)
            });
            partners.map(move |&(b, master_b)| {
                [Move::replicate(a, master_b), Move::replicate(b, master_a)]
            })
        })
    }

    /// Returns whether it may help to move a replica from the master `old` to `new`.
    fn may_help(&self, replica: usize, old: usize, new: usize) -> bool {
        old != new
            && (self.threatened[old] || self.threatened[new])
            && !self.exposure.share_a_unit(replica, new)
    }
}

/// How to undo a move.
enum UndoMove {
    /// Promotes the old master again.
    Failover(usize),
    /// Reattaches a node to its old master. With `None`, the node reverts to a master without
    /// slots.
    Follow(usize, Option<usize>),
}

impl SearchProblem for Exposure {
    type Move = Move;

    fn cost(&self) -> SearchCost {
        SearchCost { fatal: self.fatal, stranded: self.stranded }
    }

    /// Tries single commands first, then swaps of replicas.
    fn candidates(&mut self, each: CandidateVisitor<'_, Move>) {
        let choices = Choices::of(self);
        let failovers = choices.failovers();
        let singles = failovers.chain(choices.adoptions()).chain(choices.transfers());
        for single in singles {
            let moves = [single];
            if !each(&moves, self.cost_after(&moves)) {
                return;
            }
        }
        for moves in choices.swaps() {
            if !each(&moves, self.cost_after(&moves)) {
                return;
            }
        }
    }

    fn apply(&mut self, change: &Move) {
        self.apply_undoably(change);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::layout::tests::ring;
    use super::super::loss::{Class, judge};
    use super::super::shards::tests::layouts;
    use super::*;
    use testkit::fuzz;

    fn fatal(layout: &Layout) -> usize {
        cost(layout).fatal
    }

    /// Recomputes `Exposure::cost` from scratch, by evaluating the failure of every node, host,
    /// rack and zone.
    fn cost(layout: &Layout) -> SearchCost {
        let fatal = layout
            .units()
            .into_iter()
            .map(|u| judge(layout, &u.nodes))
            .filter(|v| v.class == Class::Fatal);
        let stranded = Vec::from_iter(fatal.map(|verdict| u64::from(verdict.stranded)));
        SearchCost { fatal: stranded.len(), stranded: stranded.iter().sum() }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(100)))]

        #[test]
        fn the_cost_after_a_move_is_that_of_the_layout_after_it(mut l in layouts()) {
            let mut exposure = Exposure::of(&l);
            let mut wrong = None;
            for _ in 0..3 {
                prop_assert_eq!(exposure.cost(), cost(&l));
                let mut best: Option<(SearchCost, Vec<Move>)> = None;
                exposure.candidates(&mut |moves, then| {
                    let mut next = l.clone();
                    for m in moves {
                        m.apply(&mut next);
                    }
                    if then != cost(&next) {
                        wrong = Some(moves.to_vec());
                    }
                    if best.as_ref().is_none_or(|(least, _)| then < *least) {
                        best = Some((then, moves.to_vec()));
                    }
                    true
                });
                prop_assert_eq!(&wrong, &None);
                for m in best.into_iter().flat_map(|(_, moves)| moves) {
                    exposure.apply(&m);
                    m.apply(&mut l);
                }
            }
        }
    }

    #[test]
    fn separates_masters_from_their_replicas() {
        // Make each replica follow the master on its own host.
        let mut l = ring(4, &["a", "b", "c", "d"]);
        for i in 0..4 {
            l.members[4 + i].master = Some(i);
        }
        let (moves, after) = repair(&l, 20);
        assert_eq!((fatal(&l), fatal(&after)), (4, 0));
        assert_eq!(moves.len(), 4);
        assert!(matches!(moves[0].deed, Deed::Replicate(_)), "{moves:?}");
        assert_eq!(repair(&after, 20).0, []);
    }

    #[test]
    fn moves_a_master_away_from_a_host_with_the_majority() {
        // Two of three masters share a host and their replicas do not, so one failover is enough.
        let mut l = ring(3, &["a", "b", "c"]);
        l.members[1].instance.place.host = "a".into();
        l.members[3].instance.place.host = "b".into();
        let (moves, _) = repair(&l, 10);
        assert_eq!(moves.len(), 1, "{moves:?}");
        assert_eq!(moves[0].deed, Deed::Failover);
    }

    #[test]
    fn drops_moves_that_are_not_necessary() {
        // Each master shares its host with its replica. The greedy search moves one replica twice.
        let mut l = ring(3, &["a", "b", "c"]);
        for i in 0..3 {
            l.members[3 + i].master = Some(i);
        }
        let (moves, after) = repair(&l, 20);
        assert_eq!((moves.len(), fatal(&after)), (3, 0), "{moves:?}");
        // One of two hosts always has the majority of the masters. If it is lost, 10,923 slots have
        // no master. A failover could only reduce this to 10,922, which is not worth a
        // resynchronisation.
        let mut l = ring(3, &["a", "b"]);
        l.members[5].instance.place.host = "b".into();
        assert_eq!(repair(&l, 20).0, []);
    }

    #[test]
    fn leaves_layouts_that_cannot_be_improved() {
        let l = ring(3, &["a"]);
        assert_eq!(repair(&l, 10).0, []);
    }
}
