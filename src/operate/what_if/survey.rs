//! Determines what happens to a cluster when it loses a node, host, rack or zone, or two of the
//! same type, and simulates the resulting outages.
//!
//! Losses are equivalent if the protocol cannot tell them apart: they have the same number of lost
//! masters, surviving replicas and spare votes, and the same fault and timeouts. Only one loss
//! from each equivalence class is simulated.

use super::instance::Instances as _;
use std::collections::{BTreeMap, BTreeSet};

use super::layout::Layout;
use super::loss::{Class, ClassReason, Kind as UnitKind, Unit, Verdict, are_two, reason, verdict};
use super::outages::Outages;
use super::proof::Proof;
use super::shards::{Aftermath, LossSummary, Shards};
use super::trial::{SMALL, Strike, fault_of, outages, outages_in};
use super::trouble::{Examiner, Objection};
use engine::base::{Error, listed};
use engine::rerun::Workers;
use support::{Job, par_filter_map, par_map};

/// The loss of one or two units (nodes, hosts, racks or zones) and its effect. Holds no strings,
/// because a survey can have a million cases.
#[derive(Clone, Copy, Debug)]
pub struct Case {
    pub summary: LossSummary,
    /// For a pair of units, the effect of losing them one at a time, with time to recover in
    /// between, in whichever order is worse.
    pub staggered: Option<Class>,
    units: LostUnits,
    /// The position of its [`LossGroup`], if it needs a simulation.
    group: Option<u32>,
}

/// Positions in [`Survey::units`]. They are stored as `u32` to keep a [`Case`] small.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct LostUnits {
    first: u32,
    second: Option<u32>,
}

impl LostUnits {
    fn single(unit: usize) -> LostUnits {
        LostUnits { first: unit as u32, second: None }
    }

    fn pair(first: usize, second: usize) -> LostUnits {
        LostUnits { first: first as u32, second: Some(second as u32) }
    }

    fn first(self) -> usize {
        self.first as usize
    }

    fn second(self) -> Option<usize> {
        self.second.map(|unit| unit as usize)
    }

    fn positions(self) -> impl Iterator<Item = usize> {
        std::iter::once(self.first()).chain(self.second())
    }
}

/// A class of equivalent losses (see the module documentation). Only its first member is simulated.
#[derive(Clone, Debug)]
struct LossGroup {
    strike: Strike,
    outages: Outages,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Losses {
    Single,
    Double,
}

/// Equivalent losses that a rearranged layout survives.
struct FixedLosses {
    /// The loss that is simulated.
    first: Strike,
    count: usize,
}

impl Case {
    /// Returns the index of the first lost unit in [`Survey::units`].
    pub fn first(&self) -> usize {
        self.units.first()
    }

    pub fn second(&self) -> Option<usize> {
        self.units.second()
    }
}

/// Receives progress reports from a long-running job, and can cancel it.
pub trait Observer: Sync {
    /// Returns false if the job should be cancelled.
    fn goes_on(&self) -> bool;
    /// Adds `more` to the expected number of simulations.
    fn expects(&self, more: u64);
    /// Called when a simulation finishes.
    fn one_more(&self);
}

impl Observer for Job {
    fn goes_on(&self) -> bool {
        !self.is_stopped()
    }

    fn expects(&self, more: u64) {
        self.bar.inc_length(more);
    }

    fn one_more(&self) {
        self.bar.inc(1);
    }
}

/// The effects of every single and double failure of nodes, hosts, racks and zones.
#[derive(Debug)]
pub struct Survey<'a> {
    pub layout: &'a Layout,
    pub units: Vec<Unit>,
    pub singles: Vec<Case>,
    pub doubles: Vec<Case>,
    shards: Shards,
    /// Nodes that were already down.
    already_down: BTreeSet<usize>,
    /// Nodes whose host is unknown.
    unplaced: BTreeSet<usize>,
    groups: Vec<LossGroup>,
    /// The `cluster-node-timeout` of each node. Empty if the examiner's world is not timed.
    timeouts: Vec<u64>,
    /// Why cases are fatal that the layout would survive, by their units.
    objections: BTreeMap<LostUnits, Objection>,
    /// Number of unit pairs left unchecked because the job was cancelled.
    untried: u64,
}

/// Maximum cluster size, in nodes, for which double failures are checked. A cluster this large has
/// eight million pairs, which take more than a gigabyte of memory.
pub const MOST_NODES: usize = 4_000;

/// The properties that determine how the cluster handles a failure.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct EquivalenceKey {
    /// The number of lost masters, by the number of their surviving replicas. Large numbers are
    /// rounded, so that zones of 33 and of 34 masters are simulated once.
    lost_masters: BTreeMap<usize, u32>,
    /// At most [`MANY_VOTES`].
    spare_votes: u32,
    fault: &'static str,
    /// The timeouts of the lost masters and their replicas, where they are known.
    timeouts: Vec<u64>,
}

/// Cap on the number of spare votes (surviving votes beyond a majority). Any more make no
/// difference to the outcome.
pub(super) const MANY_VOTES: u32 = 3;
/// The precision of a number of lost masters.
const SIGNIFICANT_BITS: u32 = 4;

impl<'a> Survey<'a> {
    /// Checks the loss of each unit. If `with_doubles` is set and the cluster has at most
    /// [`MOST_NODES`] nodes, also checks pairs of units of the same kind. If the observer cancels
    /// the job, some pairs are left unchecked.
    pub fn new(layout: &'a Layout, with_doubles: bool, observer: &impl Observer) -> Survey<'a> {
        let units = layout.units();
        let shards = Shards::of(layout);
        let already_down = layout.down();
        let unplaced = layout.unplaced();
        let mut survey = Survey {
            layout,
            units,
            shards,
            already_down,
            unplaced,
            singles: Vec::new(),
            doubles: Vec::new(),
            groups: Vec::new(),
            timeouts: Vec::new(),
            objections: BTreeMap::new(),
            untried: 0,
        };
        let lost_now = (0..survey.units.len()).filter(|&a| !survey.is_gone(a));
        survey.singles = lost_now.map(|a| survey.judge_case(LostUnits::single(a), None)).collect();
        // A small cluster is surveyed in milliseconds, so don't check for cancellation.
        let goes_on = || layout.members.len() <= SMALL || observer.goes_on();
        let with_doubles = with_doubles && layout.members.len() <= MOST_NODES;
        if with_doubles {
            survey.doubles = survey.pairs(&goes_on);
        }
        survey.group_equivalent_cases(&goes_on);
        if with_doubles && !goes_on() {
            survey.untried = survey.count_pairs().saturating_sub(survey.doubles.len() as u64);
        }
        survey
    }

    /// Returns the number of pairs in a complete survey. Every pair of units of the same type
    /// counts, because such units overlap only in nodes whose host is unknown.
    fn count_pairs(&self) -> u64 {
        let mut of_kind: BTreeMap<UnitKind, u64> = BTreeMap::new();
        for case in &self.singles {
            *of_kind.entry(self.units[case.first()].kind).or_default() += 1;
        }
        of_kind.into_values().map(|n| n * (n - 1) / 2).sum()
    }

    fn judge_case(&self, units: LostUnits, staggered: Option<Class>) -> Case {
        let summary = self.shards.summarise_loss(&self.down_nodes(units));
        Case { summary, staggered, units, group: None }
    }

    /// Returns whether all nodes of a unit are already down.
    fn is_gone(&self, unit: usize) -> bool {
        self.units[unit].nodes.is_subset(&self.already_down)
    }

    /// Returns the nodes of these units, and the nodes that were already down.
    fn down_nodes(&self, units: LostUnits) -> BTreeSet<usize> {
        units
            .positions()
            .flat_map(|unit| &self.units[unit].nodes)
            .chain(&self.already_down)
            .copied()
            .collect()
    }

    fn pairs(&self, goes_on: &(dyn Fn() -> bool + Sync)) -> Vec<Case> {
        let Some(in_turn) = self.losses_in_turn(goes_on) else { return Vec::new() };
        let count = self.units.len();
        let pair = |a: usize, b: usize| {
            let staggered = in_turn[a][b]?.max(in_turn[b][a]?);
            Some(self.judge_case(LostUnits::pair(a, b), Some(staggered)))
        };
        let cases = par_filter_map(count, |a| {
            goes_on().then(|| Vec::from_iter((a + 1..count).filter_map(|b| pair(a, b))))
        });
        cases.into_iter().flatten().collect()
    }

    /// Returns, at `[a][b]`, the effect of losing unit `b` once the cluster has recovered from
    /// losing `a`. An entry is `None` if they are no pair. Returns `None` if the job is cancelled.
    fn losses_in_turn(
        &self,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Option<Vec<Vec<Option<Class>>>> {
        let units = &self.units;
        let gone: Vec<bool> = (0..units.len()).map(|unit| self.is_gone(unit)).collect();
        let rows = par_map(units.len(), |a| {
            if !goes_on() {
                return None;
            }
            let end = Aftermath::new(&self.shards, self.down_nodes(LostUnits::single(a)));
            let mut classes = Vec::with_capacity(units.len());
            for (b, unit) in units.iter().enumerate() {
                let is_pair = !gone[a] && !gone[b] && are_two(&units[a], unit, &self.unplaced);
                classes.push(is_pair.then(|| end.class_after(&unit.nodes)));
            }
            Some(classes)
        });
        rows.into_iter().collect()
    }

    /// If the job is cancelled, the pairs that have not been grouped are dropped.
    fn group_equivalent_cases(&mut self, goes_on: &dyn Fn() -> bool) {
        self.groups.clear();
        let mut known = BTreeMap::new();
        for i in 0..self.singles.len() {
            if !goes_on() {
                self.doubles.clear();
                return;
            }
            self.singles[i].group = self.find_or_add_group(self.singles[i], &mut known);
        }
        for i in 0..self.doubles.len() {
            if !goes_on() {
                self.doubles.truncate(i);
                return;
            }
            self.doubles[i].group = self.find_or_add_group(self.doubles[i], &mut known);
        }
    }

    /// Returns `None` if the case needs no simulation.
    fn find_or_add_group(
        &mut self,
        case: Case,
        known: &mut BTreeMap<EquivalenceKey, u32>,
    ) -> Option<u32> {
        if case.summary.class != Class::Degraded {
            return None;
        }
        let fault = fault_of(&self.units[case.first()]);
        let strike = Strike { lost: self.down_nodes(case.units), fault };
        let key = equivalence_key(&self.shards, &strike, &self.timeouts);
        Some(*known.entry(key).or_insert_with(|| {
            self.groups.push(LossGroup { strike, outages: Outages::default() });
            self.groups.len() as u32 - 1
        }))
    }

    /// Gives each case the examiner's verdict.
    pub fn submit_to(&mut self, examiner: &mut Examiner, workers: &dyn Workers) {
        if examiner.is_idle() {
            return;
        }
        let mut objections = BTreeMap::new();
        let mut survived = BTreeMap::new();
        for cases in [&self.singles, &self.doubles] {
            examiner.try_losses(cases.iter().map(|case| self.down_nodes(case.units)), workers);
            for case in cases {
                let lost = self.down_nodes(case.units);
                if case.summary.class == Class::Fatal {
                    survived.extend(examiner.survived_as(&lost).map(|it| (case.units, it)));
                } else {
                    objections.extend(examiner.objection(&lost).map(|it| (case.units, it)));
                }
            }
        }
        for case in self.singles.iter_mut().chain(&mut self.doubles) {
            if objections.contains_key(&case.units) {
                case.summary.class = Class::Fatal;
                case.summary.stranded = case.summary.slots;
            } else if let Some(&class) = survived.get(&case.units) {
                case.summary.class = class;
                case.summary.stranded = 0;
            }
            let is_fatal_alone = |unit: usize| objections.contains_key(&LostUnits::single(unit));
            if case.second().is_some() && case.units.positions().any(is_fatal_alone) {
                case.staggered = Some(Class::Fatal);
            }
        }
        self.objections = objections;
        if let Some(w) = examiner.timing_world() {
            let timeout = |member: usize| {
                let node = examiner.nodes(&[member].into()).pop();
                node.map_or(0, |node| w.saved_config(node).cluster_node_timeout)
            };
            self.timeouts = (0..self.layout.members.len()).map(timeout).collect();
        }
        if !self.objections.is_empty() || !survived.is_empty() || !self.timeouts.is_empty() {
            self.group_equivalent_cases(&|| true);
        }
    }

    /// Returns why a case is fatal, if the layout would survive it.
    pub fn objection(&self, case: &Case) -> Option<&Objection> {
        self.objections.get(&case.units)
    }

    /// Simulates one representative of each group of equivalent losses, with `trials` different
    /// seeds, and in the world of the examiner if it has one. The observer can stop this early.
    ///
    /// # Errors
    /// If the cluster does not form.
    pub fn simulate(
        &mut self,
        losses: Losses,
        examiner: &Examiner,
        timeout_ms: u64,
        trials: u64,
        observer: &impl Observer,
    ) -> Result<(), Error> {
        let last_of_singles = self.singles.iter().filter_map(|case| case.group).max();
        let (singles, doubles) =
            self.groups.split_at_mut(last_of_singles.map_or(0, |last| last as usize + 1));
        let groups = if losses == Losses::Single { singles } else { doubles };
        observer.expects(groups.len() as u64 * trials);
        let strikes = Vec::from_iter(groups.iter().map(|group| group.strike.clone()));
        let known = match examiner.timing_world() {
            Some(w) => Vec::from_iter(strikes.iter().map(|Strike { lost, fault }| {
                outages_in(w, &examiner.nodes(lost), fault, trials, observer)
            })),
            None => outages(self.layout, &self.shards, &strikes, timeout_ms, trials, observer)?,
        };
        for (group, outages) in groups.iter_mut().zip(known) {
            group.outages = outages;
        }
        Ok(())
    }

    /// Returns the simulated outages of this loss or an equivalent one.
    pub fn outages(&self, case: &Case) -> &Outages {
        case.group.map_or(Outages::NONE, |group| &self.groups[group as usize].outages)
    }

    /// Returns the nodes of a unit, and those that are down and own no slots. The advice treats the
    /// latter as permanently lost. It assumes that slot-owning masters will come back, because no
    /// moves are possible without them.
    fn with_dead(&self, unit: &Unit) -> BTreeSet<usize> {
        let dead = self.already_down.iter().filter(|&&node| !self.shards.is_voter(node));
        unit.nodes.iter().chain(dead).copied().collect()
    }

    /// Counts the units (nodes, hosts, racks or zones) whose loss is fatal now but not in the
    /// rearranged layout `after`, and simulates these losses to confirm that all slots recover.
    ///
    /// # Errors
    /// If the cluster does not form.
    pub(crate) fn prove(
        &self,
        after: &Layout,
        node_timeout_ms: u64,
        observer: &impl Observer,
    ) -> Result<Proof, Error> {
        let shards = Shards::of(after);
        let units = after.units();
        let now: BTreeMap<(UnitKind, &str), &Unit> =
            units.iter().map(|unit| ((unit.kind, unit.name.as_str()), unit)).collect();
        let mut groups: BTreeMap<EquivalenceKey, FixedLosses> = BTreeMap::new();
        for unit in self.singles.iter().map(|case| &self.units[case.first()]) {
            if self.shards.summarise_loss(&self.with_dead(unit)).class != Class::Fatal {
                continue;
            }
            let lost = self.with_dead(now.get(&(unit.kind, unit.name.as_str())).unwrap_or(&unit));
            if shards.summarise_loss(&lost).class != Class::Fatal {
                let first = Strike { lost, fault: fault_of(unit) };
                let key = equivalence_key(&shards, &first, &[]);
                groups.entry(key).or_insert(FixedLosses { first, count: 0 }).count += 1;
            }
        }
        let losses = Vec::from_iter(groups.values().map(|group| group.first.clone()));
        observer.expects(losses.len() as u64);
        let simulated = outages(after, &shards, &losses, node_timeout_ms, 1, observer)?;
        let mut proof = Proof::default();
        for (group, outages) in groups.values().zip(&simulated) {
            proof.losses += group.count;
            if outages.has_recovery() {
                proof.served_again += group.count;
            }
        }
        Ok(proof)
    }

    /// Returns whether outages are simulated on extracts instead of the whole cluster. See
    /// `super::extract`.
    pub fn uses_extracts(&self) -> bool {
        self.layout.members.len() > SMALL && !self.groups.is_empty()
    }

    /// Returns the number of finished cases and the total. A case that needs simulating is finished
    /// after `trials` runs.
    pub fn progress(&self, trials: u64) -> (u64, u64) {
        let all = || self.singles.iter().chain(&self.doubles);
        let is_settled = |case: &&Case| {
            case.summary.class != Class::Degraded || self.outages(case).trials() as u64 >= trials
        };
        (all().filter(is_settled).count() as u64, all().count() as u64 + self.untried)
    }

    /// Returns the effect of this case on the cluster, with the reason.
    pub fn verdict(&self, case: &Case) -> Verdict {
        let mut result = verdict(self.layout, &self.shards, &self.down_nodes(case.units));
        result.staggered = case.staggered;
        if result.class != case.summary.class {
            result.class = case.summary.class;
            result.stranded = case.summary.stranded;
            result.why = self.reason(case).specific;
        }
        if let Some(guessed) = self.guessed(case) {
            result.why += &format!(", if {guessed} runs there");
        }
        result
    }

    pub fn reason(&self, case: &Case) -> ClassReason {
        if let Some(objection) = self.objection(case) {
            return ClassReason::same(objection.describe());
        }
        if self.is_overruled(case) {
            return ClassReason::survived();
        }
        reason(self.layout, &self.shards, &self.down_nodes(case.units))
    }

    /// Returns whether the examiner has given a case another class than the layout would.
    pub fn is_overruled(&self, case: &Case) -> bool {
        self.shards.summarise_loss(&self.down_nodes(case.units)).class != case.summary.class
    }

    /// If this case is fatal, returns its nodes that are only assumed to run on the failed hosts.
    pub fn guessed(&self, case: &Case) -> Option<String> {
        let members = &self.layout.members;
        let mut guessed = Vec::new();
        for &node in &self.unplaced {
            if self.lost(case).any(|unit| unit.is_guess_for(node, &members[node].instance)) {
                guessed.push(members[node].instance.addr.as_str());
            }
        }
        (case.summary.class == Class::Fatal && !guessed.is_empty()).then(|| listed(&guessed))
    }

    /// Returns the one or two units that are lost in this case.
    pub fn lost(&self, case: &Case) -> impl Iterator<Item = &Unit> {
        case.units.positions().map(|unit| &self.units[unit])
    }
}

/// `timeouts` has that of each node, or none.
fn equivalence_key(shards: &Shards, strike: &Strike, timeouts: &[u64]) -> EquivalenceKey {
    let Strike { lost, fault } = strike;
    let summary = shards.summarise_loss(lost);
    let mut key = EquivalenceKey {
        lost_masters: BTreeMap::new(),
        spare_votes: summary.votes.saturating_sub(summary.needed).min(MANY_VOTES),
        fault: fault.name,
        timeouts: Vec::new(),
    };
    for &master in lost.iter().filter(|&&node| shards.is_voter(node)) {
        let left = shards.replicas(master).iter().filter(|replica| !lost.contains(replica));
        *key.lost_masters.entry(left.clone().count()).or_default() += 1;
        key.timeouts.extend([&master].into_iter().chain(left).filter_map(|&it| timeouts.get(it)));
    }
    for count in key.lost_masters.values_mut() {
        let step = 1 << count.ilog2().saturating_sub(SIGNIFICANT_BITS - 1);
        *count -= *count % step;
    }
    key
}

#[cfg(test)]
pub(super) mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use proptest::strategy::{Strategy, ValueTree};
    use proptest::test_runner::TestRunner;

    use super::super::extract::extracts;
    use super::super::layout::tests::ring;
    use super::super::shards::tests::layouts;
    use super::super::trial::{Base, ReplicaMigration};
    use super::*;

    /// An observer that stops the job after a given number of simulations.
    pub struct Counter(pub AtomicU64, pub u64);

    impl Observer for Counter {
        fn expects(&self, _: u64) {}
        fn goes_on(&self) -> bool {
            self.0.load(Ordering::Relaxed) < self.1
        }
        fn one_more(&self) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn counts_double_losses_that_were_not_tried() {
        let l = ring(60, &["a", "b", "c", "d", "e", "f"]);
        let all = Survey::new(&l, true, &Counter(AtomicU64::new(0), 1));
        let none = Survey::new(&l, true, &Counter(AtomicU64::new(0), 0));
        assert_eq!((none.doubles.len(), none.progress(1).1), (0, all.progress(1).1));
        assert_eq!(none.singles.len(), all.singles.len());
    }

    #[test]
    fn tries_no_double_losses_in_very_large_clusters() {
        let l = ring(MOST_NODES / 2 + 1, &["a", "b", "c"]);
        let s = Survey::new(&l, true, &Counter(AtomicU64::new(0), 0));
        assert_eq!(s.progress(1).1, s.singles.len() as u64);
    }

    #[test]
    fn simulates_equivalent_losses_once() {
        let hosts: Vec<String> = (0..60).map(|i| format!("h{i}")).collect();
        let l = ring(60, &hosts.iter().map(String::as_str).collect::<Vec<_>>());
        let s = Survey::new(&l, true, &Counter(AtomicU64::new(0), 1));
        // 120 nodes on 60 hosts, each running one master and another master's replica. A pair is
        // either two nodes or two hosts.
        assert_eq!((s.singles.len(), s.doubles.len()), (180, 120 * 119 / 2 + 60 * 59 / 2));
        // Four kinds of losses need a simulation: one master or two, with or without the host.
        assert_eq!(s.groups.len(), 4);
        assert_eq!(s.progress(20).1, 180 + 120 * 119 / 2 + 60 * 59 / 2);
    }

    #[test]
    fn keeps_finished_simulations_when_stopped_early() {
        let l = ring(3, &["a", "b", "c"]);
        let mut s = Survey::new(&l, false, &Counter(AtomicU64::new(0), 1));
        let observer = Counter(AtomicU64::new(0), 40);
        s.simulate(Losses::Single, &Examiner::default(), 1000, 50, &observer).unwrap();
        let (tried, all) = s.progress(50);
        let known = s.groups.iter().map(|group| group.outages.trials()).min().unwrap();
        assert!((1..50).contains(&known) && tried < all, "{known} {tried} {all}");
        assert_eq!(s.progress(known as u64), (all, all));
    }

    /// Simulates the loss of single nodes, hosts, racks and zones, both on the complete cluster and
    /// on an extract of it. The outcomes must agree with each other, with the class of the loss,
    /// and with the survey's own simulation.
    #[test]
    fn extracts_have_the_same_outcome_as_the_whole_cluster() {
        let mut runner = TestRunner::deterministic();
        for seed in 1..4 {
            let mut l = layouts().new_tree(&mut runner).unwrap().current();
            for m in &mut l.members {
                m.no_failover = false;
            }
            let mut s = Survey::new(&l, false, &Counter(AtomicU64::new(0), 1));
            s.simulate(
                Losses::Single,
                &Examiner::default(),
                1000,
                1,
                &Counter(AtomicU64::new(0), u64::MAX),
            )
            .unwrap();
            // Disable replica migration, because the survey's rules ignore it.
            let formed = |l: &Layout| {
                Base::new_cancellable(l, 1000, seed, ReplicaMigration::Off, &|| true)
                    .unwrap()
                    .unwrap()
            };
            let whole = formed(&l);
            let losses: Vec<BTreeSet<usize>> =
                s.singles.iter().map(|c| s.down_nodes(c.units)).collect();
            for part in extracts(&l, &s.shards, &losses) {
                let base = formed(&part.layout);
                for loss in &part.losses {
                    let c = &s.singles[loss.position];
                    let survives = c.summary.class != Class::Fatal;
                    let ends = [whole.outage(&losses[loss.position]), base.outage(&loss.nodes)];
                    assert_eq!(
                        ends.map(|ms| ms.is_some()),
                        [survives; 2],
                        "{:?} {:?}",
                        s.verdict(c),
                        l
                    );

                    assert_eq!(s.outages(c).has_recovery(), c.summary.class == Class::Degraded);
                }
            }
        }
    }
}
