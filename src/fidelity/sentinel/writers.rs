//! Metrics about the acknowledged writes of the simulated clients.

use crate::lab::measure::{Metrics, round1};
use crate::redis::{Addr, tools::clients::sentinel::SentinelClient};
use crate::trace::HostId;
use crate::world::World;

/// Adds one writer's metrics. `final_master` should have all of the writer's acknowledged writes.
pub fn report(w: &World, writer: HostId, final_master: Option<HostId>, metrics: &mut Metrics) {
    let Some(client) = w.sentinel_client(writer) else { return };
    let name = &client.spec.prefix;
    let gaps = client.acks.windows(2).map(|pair| pair[1].1.since(pair[0].1).0 as f64 / 1000.0);
    let gap = gaps.fold(0.0, f64::max);
    if let Some(db) = final_master.and_then(|h| w.db(h)) {
        let kept = |n: u64| db.get(format!("{name}:{n}").as_bytes()).is_some();
        let lost = client.acks.iter().filter(|(n, _, _)| !kept(*n)).count();
        metrics.insert(format!("acked_lost:{name}"), Some(lost as f64));
    }
    metrics.insert(format!("longest_ack_gap:{name}"), Some(round1(gap)));
}

/// Returns when a node other than the old master first acknowledged a write after `t0`, in ms since
/// `t0`.
pub fn first_write_elsewhere(client: &SentinelClient, old: Addr, t0: f64) -> Option<f64> {
    let at = |t: crate::base::NodeTime| t.0 as f64 / 1000.0;
    client
        .acks
        .iter()
        .find(|(_, t, a)| client.addrs[*a] != old && at(*t) >= t0)
        .map(|(_, t, _)| round1(at(*t) - t0))
}

/// Returns the times of all acknowledgements in ms since `t0`.
pub fn ack_times(client: &SentinelClient, t0: f64) -> Vec<f64> {
    client.acks.iter().map(|(_, t, _)| t.0 as f64 / 1000.0 - t0).collect()
}
