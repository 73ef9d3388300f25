//! Plants mistakes in the model, and checks that `hunt` and `verify` notice them.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::hunt::duel::{
    Both, Case, Difference, Duel, Effort, Judge, Origin, Referee, Ruling, SeedPlan, Side, Which,
    aimed_cases,
};
use crate::hunt::mistake::Mistake;
use crate::preload;
use engine::real_server::Executable;
use engine::redis::rules::{Rule, Rules, Version, all, rule};
use scenario::Directives;

/// The rules that can cost neither time nor writes. They decide about bytes on the wire, the form
/// of an error, or entries and keys that are left over.
const HARMLESS: [&str; 9] = [
    "blocked-clients.after-failover",
    "forget.gossiped",
    "nodes-conf.replica-epoch",
    "packet.extensions",
    "promotion.deletes-foreign-keys",
    "repl.ping-only-when-idle",
    "repl.rdb-channel-announces",
    "slot-migration.tells-replicas",
    "slot.lost-keys",
];

/// The number of seeds of `hunt --versions A,B`.
const SEEDS: u64 = 200;
/// The effort of `verify --all --trials 3` in aimed scenarios.
const EFFORT: Effort = Effort { seeds: 3, simulated: None };
/// The share of the harmful mistakes that `hunt` must notice.
const LEAST_NOTICED_PERCENT: usize = 80;

/// Takes the rule's latest change back, in the release that made that change. If no release has
/// changed it, a number is doubled, and a choice gets its last value.
fn mistake_in(rule: &Rule) -> Mistake {
    let version = rule.changed_in().last().unwrap_or_default();
    let right = Rules::of(version).value(rule);
    let history = [Version::OLDEST].into_iter().chain(rule.changed_in());
    let values = history.map(|version| Rules::of(version).value(rule));
    let earlier = values.filter(|value| *value != right).last();
    let value = earlier.unwrap_or_else(|| rule.other_value(&Rules::of(version)));
    Mistake { version, rule: rule.key, value }
}

/// Returns the rule's mistake in another version, or its reverse if that version has it.
fn mistake_in_version(rule: &Rule, version: Version) -> Mistake {
    let mistake = mistake_in(rule);
    let mut value = mistake.value;
    if Rules::of(version).value(rule) == value {
        value = Rules::of(mistake.version).value(rule);
    }
    Mistake { version, rule: rule.key, value }
}

fn harmful_rules() -> Vec<&'static Rule> {
    all().filter(|rule| !HARMLESS.contains(&rule.key)).collect()
}

fn aimed() -> Vec<Case> {
    aimed_cases(&[], Directives::Known).expect("the aimed scenarios")
}

/// Ends a comparison at its first difference, without reducing it.
struct UntilNoticed {
    has_noticed: AtomicBool,
}

impl Referee for UntilNoticed {
    fn is_over(&self) -> bool {
        self.has_noticed.load(Ordering::Relaxed)
    }

    fn has_enough(&self, differences: &[Difference]) -> bool {
        !differences.is_empty()
    }

    fn confirmed(&self, _: &Difference) {
        self.has_noticed.store(true, Ordering::Relaxed);
    }
}

/// Compares a version with and without the rule's mistake, until one of them is worse.
fn hunt_for(rule: &Rule, aimed: &[Case], faults: &[String], seeds: u64) -> Option<Difference> {
    let mistake = mistake_in(rule);
    let sides = Both { old: Side::Model(mistake.version), new: Side::Mistaken(vec![mistake]) };
    let bases = ["hunt/cluster", "hunt/sentinel"]
        .map(|name| scenario::load(Path::new(name)).expect("a scenario"));
    let mut duel = Duel::new(&bases, sides, faults).expect("a duel");
    let referee = UntilNoticed { has_noticed: AtomicBool::new(false) };
    duel.run_aimed(aimed, &referee);
    duel.run_seeds(SeedPlan { first: 1, count: seeds, are_chosen: false }, &referee);
    duel.differences.pop()
}

/// The comparison of the model with the redis-server in `PATH`, whose runs are kept.
struct Verifier {
    program: Arc<Executable>,
    judge: Judge,
    aimed: Vec<Case>,
}

impl Verifier {
    fn new() -> Verifier {
        let program = preload::find(Path::new("redis-server")).expect("a server");
        Verifier { judge: Judge::new(Side::Real(program.clone())), program, aimed: aimed() }
    }

    /// Returns the first scenario in which the server differs from the model only with the rule's
    /// mistake.
    fn notices(&mut self, rule: &Rule) -> Option<Origin> {
        let version = self.program.release.version().unwrap_or_default();
        let sound = Side::Model(version);
        let mistaken = Side::Mistaken(vec![mistake_in_version(rule, version)]);
        let mut sound_model = Judge::new(sound.clone());
        for case in &self.aimed {
            // Real runs are expensive, and cannot show a mistake that makes no difference in the
            // model.
            if differs(&mut sound_model, &mistaken, case)
                && differs(&mut self.judge, &mistaken, case)
                && !differs(&mut self.judge, &sound, case)
            {
                return Some(case.origin.clone());
            }
        }
        None
    }
}

fn differs(judge: &mut Judge, model: &Side, case: &Case) -> bool {
    let ruling = judge.compare(model, case, EFFORT, &|| false).expect("no folder to write");
    matches!(ruling, Ruling::Different(_))
}

/// Prints where each harmful mistake is noticed, and returns the rules whose mistake is not.
fn missed_rules(mut notices: impl FnMut(&Rule) -> Option<Origin>) -> Vec<&'static str> {
    let rules = harmful_rules();
    let mut missed = Vec::new();
    for rule in &rules {
        if let Some(origin) = notices(rule) {
            println!("{}: {origin}", rule.key);
        } else {
            println!("{}: not noticed", rule.key);
            missed.push(rule.key);
        }
    }
    println!("noticed {} of {}", rules.len() - missed.len(), rules.len());
    missed
}

#[test]
fn each_rule_has_a_mistake_that_changes_only_this_rule() {
    for rule in all() {
        for mistake in [mistake_in_version(rule, Version::REDIS_70), mistake_in(rule)] {
            let mut rules = Rules::of(mistake.version);
            rules.set(rule.key, &mistake.value).expect("a value of the rule");
            assert_eq!(rules.overrides(), [(rule.key, mistake.value)]);
        }
    }
    assert!(HARMLESS.iter().all(|key| rule(key).is_some()));
}

#[test]
fn hunt_notices_a_slower_election_but_not_a_harmless_mistake() {
    let hunt = |key| hunt_for(rule(key).expect("a rule"), &[], &["kill".into()], 4);
    let difference = hunt("election.delay-fixed").expect("a difference");
    assert_eq!(difference.worse, Which::New);
    assert!(hunt("forget.gossiped").is_none());
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn hunt_notices_most_mistakes() {
    let aimed = aimed();
    let missed = missed_rules(|rule| Some(hunt_for(rule, &aimed, &[], SEEDS)?.case.origin));
    let planted = harmful_rules().len();
    let noticed = planted - missed.len();
    assert!(100 * noticed >= LEAST_NOTICED_PERCENT * planted, "not noticed: {missed:?}");
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn verify_notices_a_slower_election() {
    let rule = rule("election.delay-fixed").expect("a rule");
    assert!(Verifier::new().notices(rule).is_some());
}

#[test]
#[ignore = "no check: it only prints rates"]
fn print_the_mistakes_that_verify_notices() {
    let mut verifier = Verifier::new();
    missed_rules(|rule| verifier.notices(rule));
}
