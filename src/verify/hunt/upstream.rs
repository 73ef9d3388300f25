//! The defects that are known already, by the violation that each of them shows.
//!
//! Another defect may show the same violation. So a finding is only said to be like a known one,
//! and only in a version that still has it.

use std::fmt;
use std::sync::Arc;

use super::{catch_panic, run_for_search};
use engine::base::tr;
use engine::check::{InvariantResult, Violation};
use engine::redis::rules::{Rules, Version, rule};
use scenario::Scenario;

struct KnownDefect {
    /// The [`Violation::kind`].
    symptom: &'static str,
    source: Source,
    /// `None` if all versions have the defect.
    cause: Option<FaultyRule>,
}

/// Where a defect is described.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// An issue or a pull request.
    GitHub(&'static str),
    Book,
}

/// The rule behind a defect, and the values that have it.
#[derive(Clone, Copy)]
struct FaultyRule {
    key: &'static str,
    values: &'static [&'static str],
}

/// The book's page on defects.
const BOOK_PAGE: &str = "found.md";

const fn reported(symptom: &'static str, link: &'static str) -> KnownDefect {
    KnownDefect { symptom, source: Source::GitHub(link), cause: None }
}

const fn in_book(symptom: &'static str) -> KnownDefect {
    KnownDefect { symptom, source: Source::Book, cause: None }
}

impl KnownDefect {
    const fn only_if(self, key: &'static str, values: &'static [&'static str]) -> KnownDefect {
        KnownDefect { cause: Some(FaultyRule { key, values }), ..self }
    }
}

const KNOWN_DEFECTS: &[KnownDefect] = &[
    reported("earlier_election", "valkey-io/valkey#782")
        .only_if("election.reset-on-new-master", &["never"]),
    reported("empty_master", "valkey-io/valkey#2811")
        .only_if("demotion.stale-message", &["none", "older-than-new-master"]),
    in_book("epoch_fell"),
    reported("few_reports", "valkey-io/valkey#1184")
        .only_if("fail.report-dies-with-vote", &["no", "if-taken-back"]),
    in_book("few_votes").only_if("election.reset-by-rival", &["yes"]),
    reported("ghost_keys", "redis/redis#10967").only_if("slot.lost-keys", &["no"]),
    in_book("healthy_replaced").only_if("election.none-for-best", &["yes"]),
    reported("manual_voted_recently", "valkey-io/valkey#1305")
        .only_if("vote.once-per-2nt", &["yes"]),
    reported("moved_slots", "valkey-io/valkey#2724"),
    reported("not_marked", "valkey-io/valkey#1191").only_if("fail.noaddr-is-fail", &["no"]),
    reported("old_config_epoch", "valkey-io/valkey#2178").only_if("vote.refusal-teaches", &["no"]),
    reported("older_won", "redis/redis#12564").only_if("slot.mark-cleared", &["no"]),
    reported("phantom", "redis/redis#14729").only_if("repl.rdb-channel-announces", &["no"]),
    reported("replica_loop", "valkey-io/valkey#1777").only_if("demotion.stale-message", &["none"]),
    reported("sub_replica", "redis/redis#15472")
        .only_if("sub-replica.fixed-when", &["never", "slots-differ"]),
    reported("unowned_slots", "redis/redis#13018").only_if("demotion.moves-slots", &["nobody"]),
    reported("unsynced_chosen", "redis/redis#13533"),
    reported("voted_recently", "valkey-io/valkey#1305").only_if("vote.once-per-2nt", &["yes"]),
    reported("without_data", "redis/redis#15680").only_if("moved-replica.offset", &["kept"]),
    reported("without_vote", "valkey-io/valkey#974").only_if("setslot.replicated", &["yes"]),
    reported("won_twice", "redis/redis#8752")
        .only_if("election.reset-on-new-master", &["never", "following"]),
    reported("wrong_master", "redis/redis#15472")
        .only_if("sub-replica.fixed-when", &["never", "slots-differ"]),
];

/// The known defect that a violation is like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Precedent {
    source: Source,
    fixed_in: Option<Version>,
}

impl Precedent {
    /// Returns `None` if no known defect of a server with these rules shows this violation.
    pub fn of(violation: &Violation, rules: &Rules) -> Option<Precedent> {
        let known = KNOWN_DEFECTS.iter().find(|known| Some(known.symptom) == violation.kind())?;
        let source = known.source;
        let Some(FaultyRule { key, values }) = known.cause else {
            return Some(Precedent { source, fixed_in: None });
        };
        let rule = rule(key)?;
        let has_defect = |rules: &Rules| values.contains(&rules.value(rule).as_str());
        if !has_defect(rules) {
            return None;
        }
        let mut later = rule.changed_in().filter(|&version| version > rules.version);
        let fixed_in = later.find(|&version| !has_defect(&Rules::of(version)));
        Some(Precedent { source, fixed_in })
    }

    /// Returns whether the run still has its violation in the version with the fix.
    pub fn is_refuted_by(self, scenario: &Scenario, violation: &Violation) -> bool {
        let Some(version) = self.fixed_in else { return false };
        let mut fixed = scenario.on_the_model();
        Arc::make_mut(&mut fixed.plan).set_version(version);
        let Some((run, _)) = catch_panic(|| run_for_search(&fixed)) else { return false };
        let mut violations = run.invariants.iter().filter_map(InvariantResult::violation);
        violations.any(|(_, found)| found.kind() == violation.kind())
    }
}

impl fmt::Display for Precedent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let link = match self.source {
            Source::GitHub(link) => link,
            Source::Book => BOOK_PAGE,
        };
        f.write_str(&match (self.fixed_in.map(release_name), self.source) {
            (Some(version), _) => {
                tr!("like {link}, fixed in {version}", "类似 {link}，已在 {version} 中修复")
            }
            (None, Source::Book) => {
                tr!("like one in the book's {link}", "类似手册 {link} 中的一个")
            }
            (None, Source::GitHub(_)) => tr!("like {link}", "类似 {link}"),
        })
    }
}

fn release_name(version: Version) -> String {
    if version.is_unstable() { version.name() } else { version.release().to_string() }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::hunt::run;

    #[test]
    fn rows_name_violations_rules_and_values_that_exist() {
        let violations = include_str!("../../engine/check/violation.rs");
        for known in KNOWN_DEFECTS {
            assert!(violations.contains(&format!("\n    {}(", known.symptom)), "{}", known.symptom);
            let Some(FaultyRule { key, values }) = known.cause else { continue };
            for value in values {
                Rules::default().set(key, value).expect("a value of a rule");
            }
        }
    }

    #[test]
    fn a_symptom_is_new_in_a_version_that_has_the_fix() {
        let scenario = scenario::load(Path::new("ghost-keys")).expect("a scenario");
        let results = run(&scenario).invariants;
        let ghosts = results.iter().find(|result| result.invariant.name == "no-ghost-keys");
        let (_, violation) = ghosts.and_then(|result| result.violation()).expect("a violation");
        let known = Precedent::of(violation, &Rules::of(Version::REDIS_70)).expect("a precedent");
        assert_eq!(known.to_string(), "like redis/redis#10967, fixed in Redis 7.2.0");
        assert_eq!(Precedent::of(violation, &Rules::of(Version::REDIS_72)), None);
        assert!(!known.is_refuted_by(&scenario, violation));
    }
}
