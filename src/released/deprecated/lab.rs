//! Deprecated paths in `lab`. Many of them lead to other folders.

pub use crate::operate::what_if;
pub use crate::verify::fidelity::compare::{Comparison, Options, compare, compare_recording};
pub use crate::verify::fidelity::recording::{Recording, RecordingError};
pub use crate::verify::fidelity::{cluster as oracle, compare, recording, replication};
pub use crate::verify::hunt;

use crate::lab::experiment::Experiment;
use crate::lab::provenance::Provenance;
use crate::lab::store::Store;

pub mod ingest {
    pub use crate::operate::ingest::*;
}

pub mod real {
    pub use crate::verify::fidelity::wall_clock::*;

    pub mod measure {
        pub use crate::verify::fidelity::wall_clock::measure::{TimedAction as Deed, measure};
    }
}

pub mod basis {
    pub use crate::lab::provenance::{Files, MODEL, Provenance as Basis};
}

pub mod script {
    pub use crate::lab::measure::{Metrics, round1};
    pub use crate::verify::fidelity::script::Trial;
}

impl Experiment {
    #[deprecated(note = "renamed to `provenance`")]
    pub fn basis(&self) -> Provenance {
        self.provenance()
    }
}

pub mod report {
    pub use crate::verify::fidelity::report::{svg, text, write_comparison};
}

pub mod sentinel {
    pub use crate::operate::ingest::sentinel_metrics as extract;
    pub use crate::verify::fidelity::sentinel::*;

    pub mod events {
        pub use crate::lab::measure::round1;
        pub use crate::operate::ingest::sentinel_metrics::Line;
        pub use crate::verify::fidelity::sentinel::events::*;
    }
}

pub mod store {
    use std::io;
    use std::path::Path;

    use super::{Provenance, Store};
    use crate::lab::experiment::Shard;
    use crate::lab::store::Opened;
    pub use crate::lab::store::merge_with_notes as merge_noting;

    impl Store {
        /// # Errors
        /// Same as [`Store::open_with`].
        #[deprecated(note = "renamed to `open_with`")]
        pub fn open_on(
            dir: &Path,
            of: &Provenance,
            shard: Shard,
            resume: bool,
        ) -> Result<Opened, String> {
            Store::open_with(dir, of, shard, resume)
        }
    }

    #[deprecated(note = "use `files::write_whole`, whose error names the file")]
    pub fn write_whole(path: &Path, text: &str) -> io::Result<()> {
        crate::support::files::write_whole(path, text.as_bytes()).map_err(io::Error::other)
    }
}

pub mod experiment {
    pub use crate::lab::experiment::Shard as Place;
    pub use crate::lab::remaining::is_precise;
}

pub mod budget {
    pub use crate::lab::budget::{Cost as Price, Detector as Judge};
}
