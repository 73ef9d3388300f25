//! Tests that run whole scenarios.

mod rule_by_rule;
mod upstream;
