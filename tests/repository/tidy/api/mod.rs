//! Checks that programs written for earlier releases still compile. The lists are in
//! `tests/fixtures/released/*/`.
//!
//! | list | a break is | module |
//! | --- | --- | --- |
//! | `public-api.txt` | an item that is missing or has another type | [`listing`] |
//! | `shapes.txt` | a new variant or field, or `#[non_exhaustive]` | [`shapes`] |
//! | `auto-traits.txt` | a lost auto trait, such as `Sync` | [`auto_traits`] |
//!
//! They cover all public items outside `redis`, hidden or not, and each other type that the
//! signature of such an item names. `withdrawn.txt` has the exceptions to `public-api.txt`, with
//! the reason.

mod auto_traits;
mod examples;
mod listing;
mod macros;
mod shapes;
mod spelling;

use super::library::Library;
use super::{no_mistakes, page};
use crate::repository::released::lists::{breaks, missing, released_names};
use crate::repository::released::versions_with;
use auto_traits::ANSWERS;
use listing::Listing;
use shapes::Shapes;

/// This is one test because reading the library takes most of its time.
#[test]
#[ignore = "slow: .ci/run long"]
fn programs_for_earlier_releases_still_compile() {
    let mut library = Library::read();
    macros::expand_types(&mut library);
    let now = Listing::new(&library);
    let mut mistakes = Vec::new();
    // Each list has only what its release added.
    let mut unreleased = now.lines.clone();
    let mut leaked = now.engine_names.clone();
    for version in versions_with("public-api.txt") {
        let withdrawn = std::fs::read_to_string(version.join("withdrawn.txt")).unwrap_or_default();
        let withdrawn: Vec<&str> = withdrawn.lines().collect();
        let is_there = |line: &str| now.has(line) != withdrawn.contains(&line);
        let list = version.join("public-api.txt");
        mistakes.extend(missing(&list, &unreleased, is_there));
        for item in released_names(&list) {
            unreleased.remove(&item);
            leaked.remove(&spelling::split(&item).0);
        }
    }

    let shapes = Shapes::new(&now);
    for version in versions_with("shapes.txt") {
        let growth = |line: &str| shapes.growth(line);
        mistakes.extend(breaks(&version.join("shapes.txt"), &shapes.lines, growth));
    }

    let types = auto_traits::types_to_probe(&now);
    page("tests/repository/tidy/api/types.in", &types);
    let is_compiled = types.lines().eq(include_str!("types.in").lines());
    assert!(is_compiled, "types.in has changed: run this command again");
    let lines = auto_traits::lines(ANSWERS);
    for version in versions_with("auto-traits.txt") {
        let loss = |line: &str| auto_traits::loss(ANSWERS, line);
        mistakes.extend(breaks(&version.join("auto-traits.txt"), &lines, loss));
    }

    no_mistakes(
        "These released items are gone or have changed, so programs that use them no longer \
         compile. book/src/internals/changing.md says how to change a public item:",
        &mistakes,
    );
    no_mistakes(
        "No release has these items of the engine. Mark a member #[doc(hidden)], and keep any \
         other item out of the lists in src/released/engine:",
        &Vec::from_iter(leaked),
    );
}
