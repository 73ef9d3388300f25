//! Metrics about the acknowledged writes of the simulated clients.

use engine::base::NodeTime;
use engine::redis::{Addr, tools::clients::sentinel::SentinelClient};
use engine::trace::HostId;
use engine::world::World;
use lab::{Metrics, round1};

/// Adds one writer's metrics. `final_master` should have all of the writer's acknowledged writes.
pub fn report(w: &World, writer: HostId, final_master: Option<HostId>, metrics: &mut Metrics) {
    let Some(client) = w.sentinel_client(writer) else { return };
    let name = &client.spec.prefix;
    let times = Vec::from_iter(client.acks.iter().map(|&(_, at, _)| at));
    let gaps = times.windows(2).map(|pair| pair[1].since(pair[0]).0 as f64 / 1000.0);
    let longest_gap = gaps.fold(0.0, f64::max);
    metrics.insert(format!("longest_ack_gap:{name}"), Some(round1(longest_gap)));
    if let Some(db) = final_master.and_then(|master| w.db(master)) {
        let keys = client.acks.iter().map(|(number, ..)| format!("{name}:{number}"));
        let lost = keys.filter(|key| db.get(key.as_bytes()).is_none()).count();
        metrics.insert(format!("acked_lost:{name}"), Some(lost as f64));
    }
}

/// Returns when a node other than the old master first acknowledged a write after `t0`, in ms since
/// `t0`.
pub fn first_write_elsewhere(client: &SentinelClient, old: Addr, t0: f64) -> Option<f64> {
    for &(_, at, addr_index) in &client.acks {
        if client.addrs[addr_index] != old && ms(at) >= t0 {
            return Some(round1(ms(at) - t0));
        }
    }
    None
}

/// Returns the times of all acknowledgements in ms since `t0`.
pub fn ack_times(client: &SentinelClient, t0: f64) -> Vec<f64> {
    client.acks.iter().map(|&(_, at, _)| ms(at) - t0).collect()
}

fn ms(clock: NodeTime) -> f64 {
    clock.0 as f64 / 1000.0
}
