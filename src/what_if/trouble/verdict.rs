//! Whether clients can write, judged from the replies alone.

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use super::symptom::Symptom;
use crate::advice::diagnosis::Standing;
use crate::base::tr;
use crate::report::counted;
use crate::slot::{SLOTS, SlotSet};

/// The errors with which a server turns away every client, not just the one that asked.
const GENERAL_ERRORS: [&str; 4] = ["BUSY", "LOADING", "MISCONF", "ERR max number of clients"];

#[derive(Clone, Copy, Debug)]
pub(super) struct WriteVerdict {
    /// The number of slots to which no master accepts writes.
    refused: u16,
    /// The number of slots about which the replies say nothing.
    unknown: u16,
    has_two_masters: bool,
    /// See [`Deployment::is_coverage_unknown`].
    is_coverage_unknown: bool,
}

impl WriteVerdict {
    pub fn of(deployment: &Deployment) -> WriteVerdict {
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
        WriteVerdict {
            refused: SLOTS - accepted.len() - unknown,
            unknown,
            has_two_masters: has_two_masters || writing_rivals.len() > 1,
            is_coverage_unknown: deployment.is_coverage_unknown,
        }
    }

    /// Returns `None` if the replies do not settle it.
    pub fn standing(self) -> Option<Standing> {
        if self.has_two_masters {
            Some(Standing::Split)
        } else if self.refused > 0 {
            Some(Standing::Outage)
        } else {
            (self.unknown == 0).then_some(Standing::Degraded)
        }
    }

    pub fn sentence(self) -> String {
        let slots = counted(self.refused, "slot", "个槽");
        match self.standing() {
            Some(Standing::Split) => tr!(
                "Two masters accept writes for the same keys.",
                "两个主节点都在接受同一批键的写入。"
            ),
            Some(Standing::Outage) if self.refused == SLOTS => {
                tr!("Clients cannot write.", "客户端无法写入。")
            }
            Some(Standing::Outage) if self.unknown > 0 && self.is_coverage_unknown => tr!(
                "Clients cannot write to at least {slots} (all, unless full coverage is off).",
                "客户端至少无法写入 {slots}（除非关闭了完整覆盖的要求，否则是全部）。"
            ),
            Some(Standing::Outage) if self.unknown > 0 => {
                tr!("Clients cannot write to at least {slots}.", "客户端至少无法写入 {slots}。")
            }
            Some(Standing::Outage) => {
                tr!("Clients cannot write to {slots}.", "客户端无法写入 {slots}。")
            }
            Some(_) => tr!("Clients can write.", "客户端可以写入。"),
            None => tr!(
                "The replies do not show whether clients can write.",
                "从这些回复看不出客户端能否写入。"
            ),
        }
    }
}

/// Returns whether a master accepts writes to the slots that it claims. `None` if that is unknown.
fn accepts_writes(node: &ObservedNode) -> Option<bool> {
    if let Some(error) = &node.error {
        return GENERAL_ERRORS.iter().any(|start| error.starts_with(start)).then_some(false);
    }
    let refuses = node.faults.is_emptied
        || node.faults.sees_cluster_down
        || node.field("role") == Some("slave")
        || Symptom::of(&node.fields).is_some();
    match node.presence {
        Presence::Stopped | Presence::Frozen | Presence::Gone => Some(false),
        Presence::Unreachable | Presence::Silent => node.peer_view.is_marked_down.then_some(false),
        Presence::Running if refuses => Some(false),
        Presence::Running if node.faults.may_be_paused || node.lacks_hostname() => None,
        Presence::Running => (node.was_asked && !node.has_disk_error()).then_some(true),
    }
}
