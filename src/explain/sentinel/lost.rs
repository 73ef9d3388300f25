//! The masters that sentinels have not replaced, and why.

use super::attempt::monitors_group;
use super::known::{Horizon, monitored_masters};
use super::obstacle::{SentinelObstacle, obstacles};
use crate::base::{Id as _, listed, tr};
use crate::explain::reach::NodeReach;
use crate::explain::summary::{Lost, stopped_at};
use crate::explain::watch::MonitoredMaster;
use crate::world::World;

/// Returns the monitored masters that are down and have not been replaced.
pub(crate) fn lost_masters(w: &World) -> Vec<Lost> {
    let reach = NodeReach::Actual(w);
    let mut all = Vec::new();
    for watch in monitored_masters(w, Horizon::Now).iter().filter(|watch| watch.is_down) {
        let is_forced = watch.sentinels.iter().any(|s| s.is_forcing && reach.is_running(&s.name));
        let obstacles = obstacles(watch, reach);
        let mut causes = Vec::new();
        let mut in_tilt = Vec::new();
        if !is_forced && !obstacles.is_empty() {
            causes.extend(decisive_leavers(w, watch).map(|names| describe_leavers(&names, watch)));
            for obstacle in &obstacles {
                causes.push(obstacle.describe(watch));
                if let SentinelObstacle::Tilt(sentinels) = obstacle {
                    in_tilt.extend(sentinels.iter().map(|sentinel| sentinel.name.clone()));
                }
            }
        }
        let since = w.host(&watch.master).and_then(|host| stopped_at(w, host));
        all.push(Lost { masters: vec![watch.master.clone()], since, causes, in_tilt });
    }
    all
}

/// Names the running sentinels that no longer monitor a master, if the others are too few.
fn decisive_leavers<'a>(w: &'a World, watch: &MonitoredMaster) -> Option<Vec<&'a str>> {
    let mut leavers = Vec::new();
    for (host, sentinel) in w.sentinels() {
        let node = w.plan.nodes.get(host.index())?;
        if monitors_group(node, &watch.group) && sentinel.group(&watch.group).is_none() {
            leavers.push(node.name.as_str());
        }
    }
    let running =
        Vec::from_iter(watch.sentinels.iter().filter(|s| NodeReach::Actual(w).is_running(&s.name)));
    if leavers.is_empty() || running.iter().any(|s| running.len() >= s.votes_needed()) {
        return None;
    }
    Some(leavers)
}

fn describe_leavers(leavers: &[&str], watch: &MonitoredMaster) -> String {
    let monitor = if leavers.len() == 1 { "monitors" } else { "monitor" };
    tr!(
        "{} no longer {monitor} {}, which leaves too few sentinels",
        "{} 不再监控 {}，剩下的哨兵不够",
        listed(leavers),
        watch.master
    )
}
