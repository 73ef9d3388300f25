//! Metrics about the acknowledged writes of the simulated clients.

use crate::lab::measure::{Metrics, round1};
use crate::redis::{Addr, tools::clients::sentinel::SentinelClient};
use crate::trace::HostId;
use crate::world::World;

/// Adds one writer's metrics. `fin` is the final master, which should have all of the writer's
/// acknowledged writes.
pub fn report(w: &World, writer: HostId, fin: Option<HostId>, m: &mut Metrics) {
    let Some(c) = w.sentinel_client(writer) else { return };
    let name = &c.spec.prefix;
    let gaps = c.acks.windows(2).map(|pair| pair[1].1.since(pair[0].1).0 as f64 / 1000.0);
    let gap = gaps.fold(0.0, f64::max);
    if let Some(server) = fin.and_then(|h| w.server(h)) {
        let kept = |n: u64| server.db.get(format!("{name}:{n}").as_bytes()).is_some();
        let lost = c.acks.iter().filter(|(n, _, _)| !kept(*n)).count();
        m.insert(format!("acked_lost:{name}"), Some(lost as f64));
    }
    m.insert(format!("longest_ack_gap:{name}"), Some(round1(gap)));
}

/// Returns when a node other than the old master first acknowledged a write after `t0`, in ms since
/// `t0`.
pub fn first_write_elsewhere(c: &SentinelClient, old: Addr, t0: f64) -> Option<f64> {
    let at = |t: crate::base::NodeTime| t.0 as f64 / 1000.0;
    c.acks
        .iter()
        .find(|(_, t, a)| c.addrs[*a] != old && at(*t) >= t0)
        .map(|(_, t, _)| round1(at(*t) - t0))
}

/// Returns the times of all acknowledgements in ms since `t0`.
pub fn ack_times(c: &SentinelClient, t0: f64) -> Vec<f64> {
    c.acks.iter().map(|(_, t, _)| t.0 as f64 / 1000.0 - t0).collect()
}
