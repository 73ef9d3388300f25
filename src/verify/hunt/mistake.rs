//! A rule of the model that is given a wrong value on purpose, as `verify --all --set` does.

use std::fmt;
use std::sync::Arc;

use engine::redis::rules::Version;
use scenario::Scenario;

/// A version in which one rule has a wrong value.
#[derive(Clone, Debug)]
pub struct Mistake {
    pub version: Version,
    pub rule: &'static str,
    pub value: String,
}

impl Mistake {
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
