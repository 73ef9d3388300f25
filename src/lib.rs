//! Slotscope is a deterministic simulator of Redis Cluster, Valkey Cluster and Redis Sentinel.
//!
//! A run is `(Plan, Seed) -> Trace`. The same plan and seed always give the same events, on any
//! machine. Everything else writes plans or reads traces. Cargo features select the parts you need:
//!
//! | feature | contents | requires |
//! | --- | --- | --- |
//! | none | [`slot`]: hash slots of keys, using the processor's fastest instructions | |
//! | `engine` | simulated deployments: [`scenario`], [`world`], [`explain`] | |
//! | `lab` | experiments with many runs: [`lab`] | `engine` |
//! | `terminal` | screens and sockets: [`tui`], `serve`; with `lab` also `cli` | `engine` |
//!
//! All features are enabled by default. For hash slots only, set `default-features = false`.
//!
//! ```
//! use slotscope::slot::{Keys, key_slot, key_slots};
//!
//! assert_eq!(key_slot(b"{user:1000}.cart"), key_slot(b"user:1000"));
//! // Batches are several times as fast. This one contains `foo` and `bar`.
//! let mut slots = [0; 2];
//! key_slots(&Keys::packed(b"foobar", &[0, 3, 6])?, &mut slots);
//! assert_eq!(slots, [12182, 5061]);
//! # Ok::<(), slotscope::slot::BadOffsets>(())
//! ```
//!
//! With `engine`, run a scenario in which one of six nodes is killed. This also works with the path
//! of your own file:
//!
//! ```
//! use slotscope::{explain, scenario, trace::Level};
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let outcome = scenario.run(1, Level::Headline);
//! assert!(outcome.ok(), "an expectation or an invariant failed");
//!
//! let world = &outcome.world;
//! for failover in explain::failovers(&world.trace, &world.names, &world.plan) {
//!     println!(
//!         "{} was replaced after {:?}",
//!         world.names.host_name(failover.victim),
//!         failover.outage()
//!     );
//! }
//! ```
//!
//! With `lab`, calculate statistics over several seeds. [`lab`] has an example with different
//! settings:
//!
//! ```
//! use slotscope::lab::stats::{Bootstrap, Summary};
//! use slotscope::{explain, scenario, trace::Level};
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let failover = |seed| {
//!     let world = scenario.run(seed, Level::Headline).world;
//!     explain::failovers(&world.trace, &world.names, &world.plan)
//!         .first()?
//!         .outage()
//!         .map(|t| t.0 as f64 / 1e6)
//! };
//! let seconds: Vec<f64> = (1..=5).filter_map(failover).collect();
//! let summary = Summary::of("failover", &seconds, 5, Bootstrap { seed: 0, resamples: 100 })
//!     .expect("five failovers");
//! println!("median failover: {:.1} s", summary.median);
//! ```
//!
//! With `terminal`, render the player's screen as an image:
//!
//! ```
//! use slotscope::scenario;
//! use slotscope::tui::{
//!     Model,
//!     cast::settle,
//!     picture::picture,
//!     theme::{Depth, Theme},
//! };
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let mut screen = Model::new(scenario.plan, 1, None, Theme::new(Depth::True), (120, 36));
//! settle(&mut screen);
//! assert!(picture(&screen).starts_with("<svg"));
//! ```
//!
//! # Entry points
//!
//! - the slot of a key, and its owner: [`slot::key_slot`], [`slot::even_split`]
//! - `CLUSTER NODES`, nodes.conf, `INFO`, redis.conf: [`redis_output::parse_nodes`],
//!   [`redis_output::parse_info`], [`params::parse_conf`]
//! - the Redis protocol: [`resp::Value`], [`resp::encode_command`]
//! - scenarios from files or text: [`scenario::load`], [`scenario::parse`],
//!   [`scenario::write`](fn@scenario::write)
//! - a run with its results: [`scenario::Scenario::run`], [`check::Outcome`]
//! - the causes of an outage: [`explain::failovers`], [`explain::sentinel::attempts`]
//! - a run that you can rewind and change: [`world::timeline::Timeline`]
//! - many runs, with distributions and the effect of settings: [`lab::experiment::Experiment`]
//! - the player's screen as an image: [`tui::picture::picture`]
//!
//! This documentation shows the entry points and the types that they need, and hides the other
//! public items. All public items keep their path and meaning in later releases. If one is renamed,
//! the old name stays as a deprecated alias. Only the internals of the engine may change:
//!
//! - the module `redis`, apart from the types that public items of other modules name
//! - the methods, fields and constants of a type that are `#[doc(hidden)]`
//! - whatever the crate `slotscope-engine` has, and this one does not export
//!
//! To read the source, begin with the map in `book/src/internals/map.md`.

#![deny(unsafe_code)]
// Without all features, some parts of the engine are unused.
#![cfg_attr(
    all(feature = "engine", not(all(feature = "lab", feature = "terminal"))),
    allow(dead_code, unused_imports)
)]

// What the purposes share.
#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
mod analysis;
#[cfg(feature = "engine")]
pub mod scenario;
#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
mod support;

// The purposes, which never import each other.
#[cfg(all(feature = "lab", feature = "terminal"))]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // floats, threads and the wall clock
mod keys;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub mod lab;
#[cfg(feature = "engine")]
mod learn;
#[cfg(feature = "engine")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod operate;

// What builds on them.
#[cfg(all(feature = "lab", feature = "terminal"))]
#[doc(hidden)]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the world outside: clocks, files
pub mod cli;
#[cfg(feature = "engine")]
mod released;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod verify;

#[cfg(feature = "engine")]
pub use released::engine::{base, check, params, redis_output, resp, trace, world};
#[cfg(feature = "engine")]
pub use released::*;
#[cfg(feature = "engine")]
pub use slotscope_engine::id_type;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use slotscope_engine::redis;
#[cfg(feature = "engine")]
use slotscope_engine::{real_server, rerun, service};
#[doc(inline)]
pub use slotscope_slot as slot;
