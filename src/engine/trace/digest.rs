//! The digest of a run. It covers every dispatched event, recorded or not, so two runs have the
//! same digest only if they did the same things in the same order at the same times. Intermediate
//! digests ("rungs") narrow a mismatch down to 1,024 events.

use crate::base::rng::mix;

/// Version of the simulation model. Bump it whenever a change affects the results of runs.
/// Otherwise `tests/lab/model.rs` fails, and prints the command that bumps it.
pub const MODEL: u32 = 24;

/// Number of events between two intermediate digests.
const EVENTS_PER_RUNG: u64 = 1024;

/// A rolling 64-bit digest with its intermediate values.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Digest {
    state: u64,
    events: u64,
    rungs: Vec<Rung>,
}

/// The digest after `events` dispatched events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rung {
    pub events: u64,
    pub value: u64,
}

impl Digest {
    /// Mixes one dispatched event into the digest.
    pub fn event(&mut self, at_us: u64, what: u64) {
        self.state = mix(self.state ^ at_us.wrapping_mul(0x9E37_79B9_7F4A_7C15)) ^ what;
        self.events += 1;
        if self.events.is_multiple_of(EVENTS_PER_RUNG) {
            self.rungs.push(Rung { events: self.events, value: self.state });
        }
    }

    /// Mixes additional data about the last event into the digest.
    pub fn detail(&mut self, what: u64) {
        self.state = mix(self.state ^ what);
    }

    /// Returns the number of events so far.
    pub fn events(&self) -> u64 {
        self.events
    }

    pub fn value(&self) -> u64 {
        mix(self.state ^ self.events)
    }
}

impl std::fmt::Display for Digest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:016x}", self.value())
    }
}
