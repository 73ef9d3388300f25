//! Reads from the replies alone to which slots clients can write.

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use super::symptom::Symptom;
use analysis::Writes;
use slot::{SLOTS, SlotSet};

/// The errors with which a server turns away every client, not just the one that asked.
const GENERAL_ERRORS: [&str; 4] = ["BUSY", "LOADING", "MISCONF", "ERR max number of clients"];

pub(super) fn writes(deployment: &Deployment) -> Writes {
    let mut accepted = SlotSet::default();
    let mut unknown = SlotSet::default();
    let mut has_two_masters = false;
    for node in deployment.nodes.iter().filter(|node| !node.claims.is_empty()) {
        match accepts_writes(node) {
            Some(true) => {
                has_two_masters |= node.claims.without(&accepted) != node.claims;
                accepted.insert_all(&node.claims.without(&node.faults.dead_ends));
            }
            Some(false) => {}
            None => unknown.insert_all(&node.claims),
        }
    }
    if deployment.has_misled_clients() {
        // It depends on the sentinel that a client asks.
        unknown.insert_all(&std::mem::take(&mut accepted));
    }
    let mut writing_rivals = deployment.rivals();
    writing_rivals.retain(|&rival| accepts_writes(&deployment.nodes[rival]) == Some(true));
    let unknown = if deployment.is_cut_short && accepted.len() < SLOTS {
        SLOTS - accepted.len()
    } else {
        unknown.without(&accepted).len()
    };
    Writes {
        refused: Some(SLOTS - accepted.len() - unknown),
        unknown,
        masters: writing_rivals.len().max(1 + usize::from(has_two_masters)),
    }
}

/// Returns whether a master accepts writes to the slots that it claims. `None` if that is unknown.
fn accepts_writes(node: &ObservedNode) -> Option<bool> {
    if let Some(error) = &node.error {
        return GENERAL_ERRORS.iter().any(|start| error.starts_with(start)).then_some(false);
    }
    let refuses = node.faults.is_emptied
        || node.faults.sees_cluster_down
        || node.is_replica()
        || Symptom::of(&node.fields).is_some();
    match node.presence {
        Presence::Stopped | Presence::Frozen | Presence::Gone => Some(false),
        Presence::Unreachable | Presence::Silent => node.peer_view.is_marked_down.then_some(false),
        Presence::Running if refuses => Some(false),
        Presence::Running if node.fields.unreadable().is_some() => None,
        Presence::Running if node.faults.may_be_paused || node.lacks_hostname() => None,
        Presence::Running => (node.was_asked && !node.has_disk_error()).then_some(true),
    }
}
