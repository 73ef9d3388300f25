//! Formats times, and describes events.

pub use crate::scenario::console::time::{parse_time, seconds};
pub(crate) use crate::support::report::wrap::padded;
use engine::base::{Lang, localized, tr};
use engine::trace::client_error::write_error;
use engine::trace::{Event, Fact, HostId, text::headline_in};
use engine::world::{NO_HOST, time_travel::Timeline};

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
pub(crate) fn describe(timeline: &Timeline, event: &Event, lang: Lang) -> String {
    if timeline.world().is_cluster() {
        return headline_in(&event.fact, timeline.names(), lang);
    }
    let is_server = |by: &HostId| *by == NO_HOST;
    match &event.fact {
        Fact::WriteAccepted { by, .. } if is_server(by) => {
            localized("accepts a write", "接受写入").get(lang).into()
        }
        Fact::WriteAccepted { .. } => localized("can write", "写入成功").get(lang).into(),
        Fact::WriteRefused { by, error, .. } if is_server(by) => {
            tr!(lang, "refuses a write: {error}", "拒绝写入：{error}")
        }
        Fact::WriteRefused { error, .. } => {
            let error = write_error(error, lang);
            tr!(lang, "cannot write: {error}", "写入失败：{error}")
        }
        _ => headline_in(&event.fact, timeline.names(), lang),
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
