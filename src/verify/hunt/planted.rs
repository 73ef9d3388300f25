//! Mistakes that are planted in the model on purpose, to measure what a check notices.
//!
//! There is one for each rule. It takes the rule's latest change back, in the release that made
//! that change. If no release has changed it, a number is doubled, and a choice gets its last
//! value.

use std::fmt;
use std::sync::Arc;

use engine::redis::rules::{Rule, Rules, Version};
use scenario::Scenario;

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

/// A version in which one rule has a wrong value.
#[derive(Clone, Debug)]
pub struct Mistake {
    pub version: Version,
    pub rule: &'static str,
    pub value: String,
}

impl Mistake {
    pub fn of(rule: &Rule) -> Mistake {
        let version = rule.changed_in().last().unwrap_or_default();
        let right = Rules::of(version).value(rule);
        let history = [Version::OLDEST].into_iter().chain(rule.changed_in());
        let values = history.map(|version| Rules::of(version).value(rule));
        let earlier = values.filter(|value| *value != right).last();
        let value = earlier.unwrap_or_else(|| rule.other_value(&Rules::of(version)));
        Mistake { version, rule: rule.key, value }
    }

    /// Returns the same mistake in another version, or its reverse if that version has it.
    pub fn in_version(&self, rule: &Rule, version: Version) -> Mistake {
        let mut value = self.value.clone();
        if Rules::of(version).value(rule) == value {
            value = Rules::of(self.version).value(rule);
        }
        Mistake { version, rule: self.rule, value }
    }

    pub fn can_cost_time_or_writes(&self) -> bool {
        !HARMLESS.contains(&self.rule)
    }

    pub fn plant(&self, scenario: &mut Scenario) {
        let plan = Arc::make_mut(&mut scenario.plan);
        plan.set_version(self.version);
        plan.set_rule(self.rule, &self.value).unwrap_or_else(|e| unreachable!("{e}"));
    }
}

/// Writes the mistake as `--set` takes it.
impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.rule, self.value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::redis::rules::{all, rule};

    #[test]
    fn each_rule_has_a_mistake_that_changes_only_this_rule() {
        for rule in all() {
            let mistake = Mistake::of(rule);
            for mistake in [mistake.in_version(rule, Version::REDIS_70), mistake] {
                let mut rules = Rules::of(mistake.version);
                rules.set(rule.key, &mistake.value).expect("a value of the rule");
                assert_eq!(rules.overrides(), [(rule.key, mistake.value)]);
            }
        }
        assert!(HARMLESS.iter().all(|key| rule(key).is_some()));
    }
}
