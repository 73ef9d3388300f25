//! Deprecated paths in `lab`. Many of them lead to other modules of the same layer.

pub use crate::fidelity::compare::{Comparison, Options, compare, compare_recording};
pub use crate::fidelity::recording::{Recording, RecordingError};
pub use crate::fidelity::{cluster as oracle, compare, recording, replication};
pub use crate::{hunt, what_if};

use crate::lab::experiment::Experiment;
use crate::lab::provenance::Provenance;
use crate::lab::store::Store;

pub mod ingest {
    pub use crate::ingest::*;
}

pub mod real {
    pub use crate::fidelity::wall_clock::*;

    pub mod measure {
        pub use crate::fidelity::wall_clock::measure::{TimedAction as Deed, measure};
    }
}

pub mod basis {
    pub use crate::lab::provenance::{Files, MODEL, Provenance as Basis};
}

pub mod script {
    pub use crate::fidelity::script::Trial;
    pub use crate::lab::measure::{Metrics, round1};
}

impl Experiment {
    #[deprecated(note = "renamed to `provenance`")]
    pub fn basis(&self) -> Provenance {
        self.provenance()
    }
}

pub mod report {
    pub use crate::fidelity::report::{svg, text, write_comparison};
}

pub mod sentinel {
    pub use crate::fidelity::sentinel::*;
    pub use crate::ingest::sentinel_metrics as extract;

    pub mod events {
        pub use crate::fidelity::sentinel::events::*;
        pub use crate::ingest::sentinel_metrics::Line;
        pub use crate::lab::measure::round1;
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
        crate::files::write_whole(path, text.as_bytes()).map_err(io::Error::other)
    }
}

pub mod experiment {
    pub use crate::lab::experiment::Shard as Place;
    pub use crate::lab::remaining::is_precise;
}

pub mod budget {
    pub use crate::lab::budget::{Cost as Price, Detector as Judge};
}
