//! Halts a run whose data outgrows the limit, which its scenario could only estimate.

use std::collections::BTreeSet;

use super::World;
use crate::base::halt::{Halt, MAX_DATA_BYTES};

/// A check looks at all hosts, so it takes place after this many events for each of them.
const EVENTS_PER_HOST: usize = 64;

impl World {
    pub(super) fn check_data_if_due(&mut self) {
        self.events_since_data_check += 1;
        if self.events_since_data_check >= EVENTS_PER_HOST * self.hosts.len() {
            self.check_data();
        }
    }

    pub(super) fn check_data(&mut self) {
        self.events_since_data_check = 0;
        if self.stored_bytes() > MAX_DATA_BYTES {
            Halt::TooMuchData.raise();
        }
    }

    /// Returns the size of the masters' data.
    fn stored_bytes(&self) -> u64 {
        let servers = self.servers().map(|(_, server)| server);
        let mut masters = Vec::from_iter(servers.filter(|server| server.is_master()));
        // A master that has been replaced shares its data with its successor.
        let replaced = BTreeSet::from_iter(masters.iter().map(|master| master.repl.replid2));
        masters.retain(|master| !replaced.contains(&master.repl.replid));
        masters.iter().map(|master| master.stored_bytes()).sum()
    }
}
