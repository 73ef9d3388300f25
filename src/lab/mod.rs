//! Experiments, their statistics and their reports. An experiment runs a scenario many times,
//! with different seeds and settings.
//!
//! Floats are allowed here, because no result flows back into a run. Randomness (the bootstrap)
//! still comes from [`crate::base::Rng`], so a report is reproducible.
//!
//! Read first: [`experiment`], then [`stats`] and [`report`].
//!
//! ```
//! use slotscope::lab::experiment::{Experiment, FORMAT, Identity};
//! use slotscope::lab::report::experiment::Results;
//! use slotscope::lab::stats::Bootstrap;
//! use std::path::Path;
//!
//! let source =
//!     slotscope::scenario::source(Path::new("cluster/two-replicas")).expect("a scenario");
//! let experiment = Experiment::new(
//!     &source.dir,
//!     Identity {
//!         format: FORMAT,
//!         scenario: source.name,
//!         title: String::new(),
//!         text: source.text,
//!         settings: Vec::new(),
//!         sweeps: vec!["cluster-node-timeout=1000,2000".parse().expect("a sweep")],
//!         first_seed: 1,
//!         trials: 3,
//!         precision: None,
//!     },
//! )
//! .expect("an experiment");
//! // Two points of a grid, under the same seeds.
//! let rows: Vec<_> = (0..6).map(|i| experiment.trial(i / 3, i as u64 % 3)).collect();
//! let results = Results::new(&experiment.grid, rows, Bootstrap { seed: 0, resamples: 100 });
//! // NaN if it depends on trials that have not recovered.
//! let median = |point: &str| results.summary[point]["outage"].median;
//! assert!(median("cluster-node-timeout=1000") < median("cluster-node-timeout=2000"));
//! ```

pub(crate) mod binomial;
pub(crate) mod bounds;
#[doc(hidden)]
pub mod budget;
pub(crate) mod differences;
pub(crate) mod earlier_rules;
pub mod experiment;
mod formed;
mod grid;
pub(crate) mod journal;
mod lock;
#[doc(hidden)]
pub mod measure;
pub(crate) mod metric;
#[doc(hidden)]
pub mod no_return;
pub mod provenance;
pub(crate) mod releases;
#[doc(hidden)]
pub mod remaining;
pub mod report;
pub(crate) mod restored;
pub mod samples;
mod shard;
pub mod stats;
pub(crate) mod steps;
#[doc(hidden)]
pub mod store;
pub mod versions;

pub use samples::{Samples, Unit, VariantSamples};

#[doc(hidden)]
pub use crate::released::deprecated::lab::*;
