//! What would keep a deployment that has just formed from failing over.

use std::collections::BTreeSet;

use super::diagnosis::{Diagnosis, ProblemKind};
use super::directory::Directory;
use crate::explain::prospect::ProspectSearch;
use engine::base::tr;
use engine::world::World;
use scenario::watched_replica_notes;

/// Kills n1 in a copy of the world, and says why it is not replaced, if it is not.
pub fn of_first_master(w: &World) -> Option<String> {
    let obstacle = ProspectSearch::of_first_master(w.clone())?.obstacle?;
    let reason = obstacle.get();
    Some(tr!("n1 will not be replaced, because {reason}", "n1 不会被接替：{reason}"))
}

/// Names the servers that deny a command of a failover to the sentinels, and a replica that these
/// monitor in place of its master.
pub fn of_settings(w: &World) -> Vec<String> {
    if w.is_cluster() {
        return Vec::new();
    }
    let mut diagnosis = Diagnosis::of(w);
    diagnosis.problems.retain(|problem| matches!(problem.kind, ProblemKind::Denying(_)));
    let mut obstacles = diagnosis.findings(&Directory::of_run(w));
    obstacles.extend(watched_replica_notes(&w.plan.nodes).into_iter().next());
    obstacles
}

/// Returns the obstacles that the replies of one sentinel do not show.
pub fn hidden_from_replies(w: &World) -> Vec<String> {
    let mut obstacles = of_settings(w);
    let mut ids = BTreeSet::new();
    let mut sentinels = w.node_hosts().filter_map(|host| w.sentinel(host));
    if sentinels.any(|sentinel| !ids.insert(&sentinel.myid)) {
        obstacles.extend(of_first_master(w));
    }
    obstacles
}
