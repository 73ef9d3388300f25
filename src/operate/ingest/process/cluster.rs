//! Follows a process as a node of a cluster: its state, its FAIL marks and its elections.

use std::collections::BTreeMap;

use super::LoggedProcess;
use crate::ingest::verdict::Quote;
use analysis::Gate;
use engine::trace::read::Line;
use engine::trace::{CantFailover, Fact, FailClearReason, NodeId};

/// The part of a node's state that outlasts a restart.
#[derive(Default)]
pub(in crate::ingest) struct ClusterMember {
    /// Whether any line shows that the process runs in cluster mode.
    pub is_enabled: bool,
    /// Whether it has been a replica since its last election, so that it has no slots.
    pub has_no_slots: bool,
    /// The line in which it took a new node id, until it is part of a working cluster again.
    pub new_identity: Option<Quote>,
    /// The last time that it set or cleared FAIL for each node. `nodes.conf` keeps the marks.
    pub marks: BTreeMap<NodeId, HealthMark>,
    pub demotions: Vec<LoggedDemotion>,
}

/// A log line that declares a node or the cluster failed, or working again.
pub(in crate::ingest) struct HealthMark {
    pub is_failed: bool,
    pub line: Quote,
}

/// A replica's attempt to replace its master.
pub(in crate::ingest) struct PendingElection {
    /// The gate at which it stands.
    pub gate: Gate,
    pub line: Quote,
}

#[derive(PartialEq)]
pub(in crate::ingest) struct LoggedDemotion {
    pub at: u64,
    pub successor: NodeId,
}

impl LoggedProcess {
    pub fn says_ok(&self) -> bool {
        self.ok_line().is_some()
    }

    /// Returns the line in which it reported `cluster_state:ok`, if that is its last state.
    pub fn ok_line(&self) -> Option<&Quote> {
        self.run.state.as_ref().filter(|state| !state.is_failed).map(|state| &state.line)
    }

    /// Returns whether it gave up being a master after this time.
    pub fn has_stepped_down_since(&self, clock: u64) -> bool {
        self.cluster.has_no_slots
            && self.cluster.demotions.last().is_some_and(|demotion| demotion.at > clock)
    }

    /// Returns the line in which it reported `cluster_state:fail`, if that is its last state.
    pub fn says_fail(&self) -> Option<&Quote> {
        self.run.state.as_ref().filter(|state| state.is_failed).map(|state| &state.line)
    }

    pub fn has_marked(&self, node: Option<NodeId>) -> bool {
        node.and_then(|node| self.cluster.marks.get(&node)).is_some_and(|mark| mark.is_failed)
    }

    pub(super) fn apply_cluster_fact(&mut self, line: &Line<'_>, fact: &Fact) {
        let quote = self.quote(line);
        let run = &mut self.run;
        match *fact {
            Fact::StateChanged { ok } => {
                run.state = Some(HealthMark { is_failed: !ok, line: quote });
                run.is_isolated = !ok && !self.cluster.marks.values().any(|mark| mark.is_failed);
                if ok {
                    self.cluster.new_identity = None;
                }
            }
            Fact::DownBecause { minority } => {
                run.state = Some(HealthMark { is_failed: true, line: quote });
                run.is_isolated = minority;
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.cluster.marks.insert(node, HealthMark { is_failed: true, line: quote });
            }
            Fact::FailCleared { node, why } => {
                self.cluster.marks.insert(node, HealthMark { is_failed: false, line: quote });
                if why != FailClearReason::ReplicaReachable {
                    run.election = None;
                }
            }
            Fact::ManualAccepted { .. } => run.is_asked_to_take_over = true,
            Fact::ManualTimedOut => run.is_asked_to_take_over = false,
            Fact::ElectionScheduled { .. }
            | Fact::ElectionStarted { .. }
            | Fact::CantFailover { .. } => {
                let is_too_old = *fact == Fact::CantFailover { why: CantFailover::DataAge };
                let gate = if is_too_old { Gate::Candidate } else { Gate::Votes };
                if !run.is_asked_to_take_over {
                    run.election = Some(PendingElection { gate, line: quote });
                }
            }
            Fact::ElectionWon { .. } | Fact::TakingOver => {
                run.election = None;
                run.is_asked_to_take_over = false;
                self.record_promotion(line);
                self.cluster.has_no_slots = false;
            }
            Fact::Promoted { from } => {
                if let Some(promotion) = self.promotions.last_mut() {
                    promotion.old_master.identify(from);
                }
            }
            Fact::Reconfigured { master }
            | Fact::SubReplica { master }
            | Fact::MigratingTo { master } => {
                run.election = None;
                run.is_asked_to_take_over = false;
                if !self.cluster.has_no_slots {
                    self.cluster
                        .demotions
                        .push(LoggedDemotion { at: line.clock, successor: master });
                }
                self.become_replica(line);
            }
            Fact::VoteGranted { .. } | Fact::VoteDenied { .. } | Fact::ManualRequested { .. } => {}
            _ => return,
        }
        self.cluster.is_enabled = true;
    }

    /// Records a start without `nodes.conf`, or a hard reset.
    pub(super) fn record_new_identity(&mut self, line: &Line<'_>) {
        self.cluster.is_enabled = true;
        self.cluster.marks.clear();
        self.run.state = None;
        self.run.election = None;
        if self.run.is_restart || self.run.is_ready {
            self.cluster.new_identity = Some(self.quote(line));
        }
    }
}
