//! Reads from a simulated world what decides whether its sentinels can replace a master.

use super::known::{Horizon, monitored_masters};
use crate::account::failovers::sentinel::monitors_group;
use crate::explain::lost::absence;
use crate::explain::obstacle::{Drawback, Heir, LostMaster, Obstacle, Votes};
use crate::explain::reach::NodeReach;
use crate::explain::watch::{MonitoredMaster, Prospect, SentinelKnowledge};
use engine::base::Id as _;
use engine::world::World;

/// Returns the monitored masters that are down.
pub(in crate::explain) fn lost_masters(w: &World) -> Vec<LostMaster> {
    let all = monitored_masters(w, Horizon::Now);
    all.iter().filter(|watch| watch.is_down).map(|watch| read(w, watch)).collect()
}

fn read(w: &World, watch: &MonitoredMaster) -> LostMaster {
    let reach = NodeReach::Actual(w);
    let running = Vec::from_iter(watch.sentinels.iter().filter(|s| reach.is_running(&s.name)));
    let mut lost =
        LostMaster { name: watch.master.clone(), by_sentinels: true, ..LostMaster::default() };
    // SENTINEL FAILOVER needs no votes.
    if running.iter().any(|sentinel| sentinel.is_forcing) {
        return lost;
    }
    let Some(best) = watch.best_prospect(reach) else {
        lost.impediments.extend(leavers(w, watch));
        if running.is_empty() && lost.impediments.is_empty() {
            lost.impediments.push(Obstacle::Alone);
        }
        return lost;
    };
    if let Some(unresolved) = watch.unresolved_name.as_ref().filter(|name| !name.is_recognised)
        && watch.sentinels.len() > 1
    {
        lost.impediments.push(Obstacle::UnrecognisedName(unresolved.name.clone()));
    }
    if !best.can_be_elected() {
        lost.impediments.extend(leavers(w, watch));
        lost.impediments.extend(impediments(watch, &best, &running));
    }
    let all = best.by.known_sentinels();
    lost.votes = Some(Votes { able: best.votes, needed: best.needed, all, is_second_hand: false });
    lost.replicas = best.by.replicas.iter().map(|replica| heir(w, replica, &best)).collect();
    lost.knows_all_replicas = true;
    lost
}

/// Returns why running sentinels do not help to agree on a failure.
fn impediments(
    watch: &MonitoredMaster,
    best: &Prospect<'_>,
    running: &[&SentinelKnowledge],
) -> Vec<Obstacle> {
    let named = |test: &dyn Fn(&SentinelKnowledge) -> bool| {
        let names = Vec::from_iter(running.iter().filter(|s| test(s)).map(|s| s.name.clone()));
        (!names.is_empty()).then_some(names)
    };
    let is_stranger = |s: &SentinelKnowledge| running.iter().any(|other| !s.knows(&other.myid));
    let mut found = Vec::new();
    if let Some(sentinels) = named(&|s| s.has_wrong_address) {
        found.push(Obstacle::WrongAddresses(sentinels));
    } else if let Some(sentinels) = named(&|s| is_stranger(s) && s.was_reset) {
        found.push(Obstacle::Strangers { sentinels, were_reset: true });
    } else if let Some(sentinels) = named(&is_stranger) {
        found.push(Obstacle::Strangers { sentinels, were_reset: false });
    }
    if let Some(sentinels) = named(&|s| s.tilt && !best.has_quorum()) {
        found.push(Obstacle::Tilt(sentinels));
        let unresolved = watch.unresolved_name.iter();
        found.extend(unresolved.map(|it| Obstacle::SlowLookups(it.name.clone(), Some(it.lookup))));
    }
    if let Some(twin) = running.iter().find(|s| watch.has_twin(s)) {
        let twins = watch.sentinels.iter().filter(|s| s.myid == twin.myid);
        found.push(Obstacle::SameId(twins.map(|s| s.name.clone()).collect()));
    }
    found
}

/// Adds to what a sentinel knows of a replica what only the world does.
fn heir(w: &World, known: &Heir, best: &Prospect<'_>) -> Heir {
    let reach = NodeReach::Actual(w);
    let drawback = match known.drawback {
        Some(Drawback::Missing) => known.drawback,
        _ if !reach.is_running(&known.name) => Some(absence(w, &known.name)),
        _ if !reach.connects(&best.by.name, &known.name) => Some(Drawback::CutOff),
        // Until a failover begins, a sentinel asks its replicas too rarely to judge them.
        Some(Drawback::OldInfo) => None,
        other => other,
    };
    Heir { name: known.name.clone(), drawback }
}

/// Names the running sentinels that no longer monitor a master.
fn leavers(w: &World, watch: &MonitoredMaster) -> Option<Obstacle> {
    let mut leavers = Vec::new();
    for (host, sentinel) in w.sentinels() {
        let node = w.plan.nodes.get(host.index())?;
        if monitors_group(node, &watch.group) && sentinel.group(&watch.group).is_none() {
            leavers.push(node.name.clone());
        }
    }
    (!leavers.is_empty()).then_some(Obstacle::Leavers(leavers))
}
