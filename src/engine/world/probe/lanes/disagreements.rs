//! Finds the facts with which the views of the nodes begin to differ.

use super::Lanes;
use crate::base::Id;
use crate::redis::registry::Registry;
use crate::trace::sentinel::Kind;
use crate::trace::{Fact, FactId, HostId};
use crate::world::probe::view::Process;

impl Lanes {
    /// Adds the fact to `disagreements` if it makes the nodes' views diverge.
    pub(super) fn note_disagreement(&mut self, id: FactId, fact: &Fact, names: &Registry) {
        let begins = match fact {
            Fact::Sentinel(e) if e.event == Kind::Sdown => {
                // Sentinels detect failures independently, so the first one to do so disagrees with
                // the rest.
                let about = e.about.as_ref().and_then(|subject| self.host_at(subject.at));
                about.is_some_and(|about| self.current_state(about).suspected_by == 1)
            }
            Fact::Pfail { node }
            | Fact::PfailCleared { node }
            | Fact::FailCleared { node, .. }
            | Fact::FailQuorum { node, .. }
            | Fact::FailMessage { node, .. } => {
                let about = names.owner(*node).filter(|&about| self.has_lane(about));
                about.is_some_and(|about| self.compare_opinions(about))
            }
            Fact::StateChanged { .. } => self.compare_cluster_states(),
            // At this moment, only the promoted node knows about its promotion.
            Fact::Promoted { .. } => true,
            _ => false,
        };
        if begins {
            self.disagreements.push(id);
        }
    }

    /// Notes whether the opinions about a node differ. Returns true if they did not before.
    fn compare_opinions(&mut self, about: HostId) -> bool {
        if self.opinions_differ(about) {
            return self.disputed.insert(about);
        }
        self.disputed.remove(&about);
        false
    }

    /// Notes whether the cluster states differ. Returns true if they did not before.
    fn compare_cluster_states(&mut self) -> bool {
        let is_any_ok = self.running().any(|host| self.current_state(host).state_ok);
        let is_any_down = self.running().any(|host| !self.current_state(host).state_ok);
        let differed = self.states_differ;
        self.states_differ = is_any_ok && is_any_down;
        self.states_differ && !differed
    }

    /// Returns whether the other running nodes disagree on whether a node has failed.
    fn opinions_differ(&self, about: HostId) -> bool {
        let state = self.current_state(about);
        let others = self.running().filter(|&h| h != about).count();
        let suspected = usize::from(state.suspected_by);
        let failed = usize::from(state.failed_by);
        let fine = others.saturating_sub(suspected + failed);
        [suspected, failed, fine].into_iter().filter(|&holders| holders > 0).count() > 1
    }

    fn running(&self) -> impl Iterator<Item = HostId> + '_ {
        (0..self.lanes.len())
            .map(HostId::new)
            .filter(|&h| self.current_state(h).process == Process::Up)
    }
}
