//! What a run has cost, and how it is worse than another one.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::hunt::signature::Signature;
use crate::tolerance::Tolerance;
use analysis::{Account, Method};
use engine::base::Dur;
use engine::check::{Downtime, Outcome, Violation};
use engine::redis::data::keyspace::Databases;
use engine::trace::FailoverKind;
use engine::world::World;

/// This much less downtime outweighs all less serious costs.
const CLEAR_GAIN: Dur = Dur::secs(1);

/// Something that a run should have little of, the most serious first. Times are in µs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cost {
    LostWrites,
    /// Keys that differ at the end between a master and a replica that says it is in sync.
    DivergedKeys,
    TwoMasters,
    Downtime,
    /// Writes that were refused, or never answered.
    FailedWrites,
    /// Failovers that an election has led to without a command, and those of sentinels.
    Failovers,
    FullSyncs,
    /// The time for which running replicas were not in sync, added up.
    TimeOutOfSync,
}

impl Cost {
    /// Returns the smallest difference that counts.
    fn resolution(self) -> u64 {
        match self {
            Cost::LostWrites | Cost::DivergedKeys | Cost::Failovers | Cost::FullSyncs => 1,
            Cost::FailedWrites => 5,
            Cost::TwoMasters | Cost::Downtime => Dur::ms(20).0,
            Cost::TimeOutOfSync => Dur::ms(200).0,
        }
    }
}

/// A way in which a run is worse than another one.
#[derive(Clone, Debug)]
pub enum Harm {
    /// Only this run violates the invariant in this way.
    Violation { invariant: String, violation: Violation },
    /// Only this run fails the verdict with this index.
    Expectation(usize),
    /// This run costs more, by this amount.
    Cost(Cost, u64),
}

impl Harm {
    /// Returns whether this is the same kind of harm as `other`, and at least half as large.
    pub fn matches(&self, other: &Harm) -> bool {
        match (self, other) {
            (
                Harm::Violation { invariant, violation },
                Harm::Violation { invariant: other_invariant, violation: other_violation },
            ) => {
                let own = Signature::of_violation(invariant, violation);
                let other = Signature::of_violation(other_invariant, other_violation);
                // A real program also says how it has crashed, and the model only that it has.
                let is_any_crash = violation.is_crash() || other_violation.is_crash();
                own == other || is_any_crash && invariant == other_invariant
            }
            (Harm::Expectation(index), Harm::Expectation(other_index)) => index == other_index,
            (Harm::Cost(cost, excess), Harm::Cost(other_cost, other_excess)) => {
                cost == other_cost && 2 * excess >= *other_excess
            }
            _ => false,
        }
    }
}

/// The result of one run. The folder of a comparison keeps it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RunScore {
    pub digest: String,
    /// By the name of the invariant.
    violations: Vec<(String, Violation)>,
    failed_verdicts: Vec<usize>,
    costs: BTreeMap<Cost, u64>,
}

impl RunScore {
    pub fn of(outcome: &Outcome, downtime: Downtime) -> RunScore {
        let w = &outcome.world;
        let mut score = RunScore { digest: w.trace.digest.to_string(), ..RunScore::default() };
        for result in &outcome.invariants {
            if let Some((_, violation)) = result.violation() {
                score.violations.push((result.invariant.name.into(), violation.clone()));
            }
        }
        for (index, verdict) in outcome.verdicts.iter().enumerate() {
            // A verdict without a line says that the event of a step never came, which is no harm.
            if !verdict.ok && (verdict.line > 0 || w.formed_at.is_none()) {
                score.failed_verdicts.push(index);
            }
        }
        let account = Account::of_run(outcome);
        let writes = account.writes.total();
        score.costs = BTreeMap::from([
            // A real server does not show what became of the writes of commands.
            (Cost::LostWrites, writes.lost),
            (Cost::DivergedKeys, diverged_keys(w)),
            (Cost::TwoMasters, downtime.with_two_masters.0),
            (Cost::Downtime, downtime.total.0),
            (Cost::FailedWrites, writes.refused + writes.unknown),
            (Cost::Failovers, unplanned_failovers(&account)),
            (Cost::FullSyncs, account.syncs.full()),
            (Cost::TimeOutOfSync, downtime.out_of_sync.0),
        ]);
        score
    }

    pub fn cost(&self, cost: Cost) -> u64 {
        self.costs.get(&cost).copied().unwrap_or(0)
    }

    /// Returns how much more than the other this run costs, or 0 if that is too little to count.
    fn excess(&self, other: &RunScore, cost: Cost, tolerance: Tolerance) -> u64 {
        let excess = self.cost(cost).saturating_sub(other.cost(cost));
        let is_tolerated = tolerance.allows(excess as f64, other.cost(cost) as f64);
        if excess < cost.resolution() || is_tolerated { 0 } else { excess }
    }

    /// Returns the ways in which this run is worse than the other, the most telling first.
    pub fn harms(&self, other: &RunScore, tolerance: Tolerance) -> Vec<Harm> {
        let mut harms = self.own_failures(other);
        // A fix has its price: the failover that the other run lacks loses writes and needs a sync.
        if !other.own_failures(self).is_empty() {
            return harms;
        }
        let ends_an_outage = other.excess(self, Cost::Downtime, tolerance) >= CLEAR_GAIN.0;
        for &cost in self.costs.keys() {
            let excess = self.excess(other, cost, tolerance);
            if excess > 0 && !(ends_an_outage && cost > Cost::Downtime) {
                harms.push(Harm::Cost(cost, excess));
            }
        }
        harms
    }

    /// Returns the harm with this run's words and figures, if it is worse than the other in it.
    pub fn find(&self, other: &RunScore, harm: &Harm, tolerance: Tolerance) -> Option<Harm> {
        self.harms(other, tolerance).into_iter().find(|found| found.matches(harm))
    }

    fn own_failures(&self, other: &RunScore) -> Vec<Harm> {
        let theirs = other.failures();
        let mut own = self.failures();
        own.retain(|harm| !theirs.iter().any(|theirs| theirs.matches(harm)));
        own
    }

    fn failures(&self) -> Vec<Harm> {
        let mut failures = Vec::new();
        for (invariant, violation) in self.violations.clone() {
            failures.push(Harm::Violation { invariant, violation });
        }
        failures.extend(self.failed_verdicts.iter().copied().map(Harm::Expectation));
        failures
    }
}

fn unplanned_failovers(account: &Account) -> u64 {
    let won = account.failovers.won().into_iter();
    won.filter(|it| it.method == Method::Sentinel || it.kind == FailoverKind::Automatic).count()
        as u64
}

fn diverged_keys(w: &World) -> u64 {
    let mut count = 0;
    for (replica, server) in w.servers() {
        let Some(master) = w.followed_by(replica) else { continue };
        let are_running = w.hosts[replica].is_active() && w.hosts[master].is_active();
        if are_running
            && server.repl.is_connected()
            && let (Some(copy), Some(original)) = (w.db(replica), w.db(master))
        {
            count += differing_keys(original, copy).max(differing_keys(copy, original));
        }
    }
    count
}

/// Counts the keys that `other` lacks, or has with another value or time of expiry.
fn differing_keys(data: &Databases, other: &Databases) -> u64 {
    let mut count = 0;
    for (number, keys) in data.non_empty() {
        let Some(other_keys) = other.database(number) else {
            count += keys.len();
            continue;
        };
        for (key, value) in keys.iter() {
            let is_same = other_keys.get(key) == Some(value)
                && other_keys.expire_at(key) == keys.expire_at(key);
            count += u64::from(!is_same);
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    fn down_for(ms: u64) -> RunScore {
        RunScore { costs: [(Cost::Downtime, Dur::ms(ms).0)].into(), ..RunScore::default() }
    }

    #[test]
    fn the_failover_that_ends_an_outage_is_no_harm() {
        let mut fixed = down_for(3000);
        fixed.costs.extend([(Cost::Failovers, 1), (Cost::FullSyncs, 1)]);
        assert!(fixed.harms(&down_for(11_000), Tolerance::NONE).is_empty());
        assert_eq!(fixed.harms(&down_for(3000), Tolerance::NONE).len(), 2);
    }

    #[test]
    fn a_small_difference_does_not_stand_in_for_a_large_one() {
        let usual = down_for(3000);
        assert!(down_for(3010).harms(&usual, Tolerance::NONE).is_empty());
        let large = &down_for(11_000).harms(&usual, Tolerance::NONE)[0];
        assert!(down_for(7000).find(&usual, large, Tolerance::NONE).is_some());
        assert!(down_for(3400).find(&usual, large, Tolerance::NONE).is_none());
        assert!(usual.find(&down_for(11_000), large, Tolerance::NONE).is_none());
    }

    /// Returns the costs in which the model differs from a real server, for better or worse.
    fn differences(model: &RunScore, real: &RunScore) -> Vec<Cost> {
        let mut harms = model.harms(real, Tolerance::OF_THE_MODEL);
        harms.extend(real.harms(model, Tolerance::OF_THE_MODEL));
        let cost = |harm| if let Harm::Cost(cost, _) = harm { Some(cost) } else { None };
        harms.into_iter().filter_map(cost).collect()
    }

    #[test]
    fn the_model_may_be_a_few_ticks_off_in_a_long_outage_but_a_build_may_not() {
        let mut real = down_for(16_300);
        real.costs.insert(Cost::FailedWrites, 326);
        let mut model = down_for(17_000);
        model.costs.insert(Cost::FailedWrites, 340);
        assert_eq!(differences(&model, &real), []);
        assert_eq!(model.harms(&real, Tolerance::NONE).len(), 2);

        model.costs.insert(Cost::LostWrites, 1);
        assert_eq!(differences(&model, &real), [Cost::LostWrites]);
    }

    #[test]
    fn a_slot_that_stays_lost_and_a_doubled_short_outage_are_beyond_the_tolerance() {
        assert_eq!(differences(&down_for(60_000), &down_for(16_300)), [Cost::Downtime]);
        assert_eq!(differences(&down_for(60), &down_for(120)), [Cost::Downtime]);
    }

    #[test]
    fn a_tolerated_gain_excuses_no_failover() {
        let mut model = down_for(40_000);
        model.costs.insert(Cost::Failovers, 1);
        assert_eq!(differences(&model, &down_for(41_500)), [Cost::Failovers]);
    }
}
