//! Formats times, and describes events.

use engine::trace::Event;
use engine::trace::text::{headline_without_slots, localized_headline};
use engine::world::time_travel::Timeline;
pub use scenario::{parse_time, seconds};
pub(crate) use support::padded;

/// Formats a speed: `1x`, `0.05x`, `2,000x`.
pub fn speed((simulated, real): (u64, u64)) -> String {
    if real != 1 {
        let digits = real.ilog10() as usize;
        let fraction = format!("{simulated:0digits$}");
        format!("0.{}x", fraction.trim_end_matches('0'))
    } else if simulated >= 1000 {
        format!("{},{:03}x", simulated / 1000, simulated % 1000)
    } else {
        format!("{simulated}x")
    }
}

/// Describes an event of this run. Outside a cluster, writes are described without their slots.
pub(crate) fn describe(timeline: &Timeline, event: &Event) -> String {
    if timeline.world().is_cluster() {
        localized_headline(&event.fact, timeline.names())
    } else {
        headline_without_slots(&event.fact, timeline.names())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_speeds() {
        assert_eq!(speed((1, 1)), "1x");
        assert_eq!(speed((1, 1000)), "0.001x");
        assert_eq!(speed((5, 100)), "0.05x");
        assert_eq!(speed((100_000, 1)), "100,000x");
    }
}
