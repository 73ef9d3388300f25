//! The wall clock of a host.

use crate::base::{NodeTime, SimTime};
use crate::world::plan::ClockSpec;

/// A host's wall clock, which may be offset and may drift.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    base: SimTime,
    base_clock: u64,
    drift_ppm: i32,
}

impl Clock {
    pub fn new(epoch_us: u64, spec: ClockSpec) -> Clock {
        Clock {
            base: SimTime::ZERO,
            base_clock: epoch_us.saturating_add_signed(spec.offset_us),
            drift_ppm: spec.drift_ppm,
        }
    }

    /// Returns a lower bound on the simulation time at which this clock reaches `t`.
    pub(in crate::world) fn earliest_time_at(&self, t: NodeTime) -> SimTime {
        let left = t.0.saturating_sub(self.base_clock);
        let drift = if self.drift_ppm > 0 {
            (left / 1_000_000 + 1).saturating_mul(self.drift_ppm as u64)
        } else {
            0
        };
        SimTime(self.base.0.saturating_add(left.saturating_sub(drift)))
    }

    pub fn read(&self, now: SimTime) -> NodeTime {
        let passed = now.since(self.base).0;
        if self.drift_ppm == 0 {
            return NodeTime(self.base_clock + passed);
        }
        let drift = i128::from(passed) * i128::from(self.drift_ppm) / 1_000_000;
        NodeTime((self.base_clock + passed).saturating_add_signed(drift as i64))
    }

    pub fn jump(&mut self, now: SimTime, by_us: i64) {
        self.base_clock = self.read(now).0.saturating_add_signed(by_us);
        self.base = now;
    }
}
