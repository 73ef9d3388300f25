//! Failure detection: PFAIL (this node's own opinion), failure reports (other nodes' opinions),
//! FAIL (agreed by a majority of the masters), and the cluster state.

use super::super::Cx;
use super::super::rules::{PfailCheck, ReportEnds};
use super::node::{ME, RowIdx, flag};
use super::packet::{Body, kind};
use super::{Bus, Host, todo};
use crate::trace::{Fact, FactId, FailClearReason, Level, NodeId};

/// A report older than this many node timeouts is dropped. redis:
/// CLUSTER_FAIL_REPORT_VALIDITY_MULT @7.0.15
const REPORT_VALIDITY_MULT: u64 = 2;
/// If a failed master is reachable again and nobody took its slots, FAIL is cleared after this many
/// node timeouts.
/// redis: CLUSTER_FAIL_UNDO_TIME_MULT @7.0.15
const FAIL_UNDO_TIME_MULT: u64 = 2;
/// After a restart, a master's cluster state stays `fail` for at least this long. redis:
/// CLUSTER_WRITABLE_DELAY @7.0.15
const WRITABLE_DELAY_MS: u64 = 2000;
/// Bounds on how long a master waits after leaving a minority partition before it accepts queries
/// again. redis: CLUSTER_MIN_REJOIN_DELAY, CLUSTER_MAX_REJOIN_DELAY @7.0.15
const REJOIN_DELAY_MS: std::ops::RangeInclusive<u64> = 500..=5000;

impl Bus {
    /// Marks an unresponsive node as PFAIL. Some versions escalate to FAIL at once if enough
    /// masters have reported it.
    pub(super) fn mark_pfail(&mut self, cx: &mut Cx<'_>, host: &Host, r: RowIdx) {
        assert!(!self.row(r).is(flag::PFAIL | flag::FAIL), "PFAIL is set once");
        self.set_flags(r, flag::PFAIL, 0);
        let node = self.row(r).id;
        let fact = cx.emit(Fact::Pfail { node });
        self.row_mut(r).rare_mut().because = fact;
        let me = self.me();
        let counts = match cx.rules.cluster.pfail_checks_quorum {
            PfailCheck::Nobody => false,
            PfailCheck::SoleMaster => me.may_vote() && self.size == 1,
            PfailCheck::IfSoleVoter => me.is_master() && self.size == 1,
            PfailCheck::Masters => me.may_vote(),
        };
        if counts {
            self.mark_as_failing_if_needed(cx, host, r);
        }
    }

    /// Clears PFAIL after a PONG on the outbound link. Clears FAIL if the node is a replica, or a
    /// master that has no slots or was not replaced in time.
    ///
    /// redis: the PONG part of clusterProcessPacket, clearNodeFailureIfNeeded @7.0.15
    #[inline]
    pub(super) fn clear_failure(&mut self, cx: &mut Cx<'_>, r: RowIdx, now: u64) {
        let row = self.row(r);
        let node = row.id;
        if row.timed_out() {
            self.set_flags(r, 0, flag::PFAIL);
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
            cx.note(Level::Headline, || Fact::PfailCleared { node });
        } else if row.failed() {
            let why = if row.is(flag::SLAVE) {
                FailClearReason::ReplicaReachable
            } else if row.numslots == 0 {
                FailClearReason::MasterWithoutSlots
            } else if now.saturating_sub(row.rare().fail_time)
                > self.node_timeout * FAIL_UNDO_TIME_MULT
            {
                FailClearReason::NobodyServesItsSlots
            } else {
                return;
            };
            self.set_flags(r, 0, flag::FAIL);
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
            cx.emit(Fact::FailCleared { node, why });
        }
    }

    /// Adds or renews a failure report. Returns true if the reporter is new. redis:
    /// clusterNodeAddFailureReport @7.0.15
    pub(super) fn add_failure_report(&mut self, cx: &mut Cx<'_>, r: RowIdx, by: RowIdx) -> bool {
        let mut now = cx.now.ms();
        if cx.rules.cluster.report_rounded {
            if self.nodes.is(r, flag::FAIL) {
                return false;
            }
            now = now / 1000 * 1000 + 999;
        }
        self.nodes.add_report(r, by, now)
    }

    /// Removes a failure report. Returns true if there was one. redis:
    /// clusterNodeDelFailureReport @7.0.15
    pub(super) fn remove_failure_report(&mut self, cx: &mut Cx<'_>, r: RowIdx, by: RowIdx) -> bool {
        let had = self.nodes.reports.remove(r, by);
        if had {
            self.drop_old_reports(cx, r);
        }
        had
    }

    /// redis: clusterNodeFailureReportsCount @7.0.15
    pub fn failure_reports(&mut self, cx: &Cx<'_>, r: RowIdx) -> u32 {
        self.drop_old_reports(cx, r);
        self.nodes.reports_of(r)
    }

    fn drop_old_reports(&mut self, cx: &Cx<'_>, r: RowIdx) {
        if self.nodes.reports_of(r) == 0 {
            return;
        }
        let oldest = cx.now.ms().saturating_sub(self.node_timeout * REPORT_VALIDITY_MULT);
        self.nodes.reports.drop_before(r, oldest);
        if cx.rules.cluster.report_ends == ReportEnds::WithVote {
            self.nodes.drop_reports_without_vote();
        }
    }

    /// Marks a PFAIL node as FAIL if a majority of the masters report it. This node's own PFAIL
    /// counts as a report if it is a master (since Valkey 7.2.6, only if it has slots). Replicas
    /// also mark nodes and broadcast FAIL.
    ///
    /// redis: markNodeAsFailingIfNeeded @7.0.15
    pub(super) fn mark_as_failing_if_needed(&mut self, cx: &mut Cx<'_>, host: &Host, r: RowIdx) {
        if !self.nodes.is(r, flag::PFAIL) || self.nodes.is(r, flag::FAIL) {
            return;
        }
        let needed = self.size / 2 + 1;
        let mut reports = self.failure_reports(cx, r);
        let me = self.me();
        if me.is_master() && (me.numslots > 0 || !cx.rules.cluster.only_voters_count) {
            reports += 1;
        }
        if reports < needed {
            return;
        }
        let node = self.row(r).id;
        let own = self.row(r).rare().because;
        let cause = own.or(cx.cause);
        cx.cause = cause;
        let fact = cx.emit(Fact::FailQuorum { node, reports, needed });
        self.declare_fail(cx, host, r, fact);
        self.todo |= todo::UPDATE_STATE | todo::SAVE_CONFIG;
    }

    /// Marks the node as FAIL and broadcasts it.
    pub(super) fn declare_fail(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        r: RowIdx,
        because: FactId,
    ) {
        self.mark_fail(cx, r, because);
        let packet = self.packet(cx, host, kind::FAIL, Body::Fail(self.row(r).id));
        self.broadcast(cx, &packet);
    }

    /// redis: the FAIL branch of clusterProcessPacket @7.0.15
    pub(super) fn receive_fail(&mut self, cx: &mut Cx<'_>, from: NodeId, about: NodeId) {
        let Some(r) = self.find(about) else { return };
        if self.row(r).is(flag::FAIL | flag::MYSELF) {
            return;
        }
        let fact = cx.emit(Fact::FailMessage { from, node: about });
        self.mark_fail(cx, r, fact);
        self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
    }

    fn mark_fail(&mut self, cx: &Cx<'_>, r: RowIdx, because: FactId) {
        assert!(r != ME && !self.row(r).failed(), "FAIL is set once, and never about myself");
        self.set_flags(r, flag::FAIL, flag::PFAIL);
        let now = cx.now.ms();
        let mut row = self.row_mut(r);
        let rare = row.rare_mut();
        rare.fail_time = now;
        rare.because = because;
        drop(row);
        // Keep the cause, because the resulting failover is only scheduled later, in the cron or at
        // the end of this event loop iteration.
        self.because = because;
        if self.me().slaveof == r {
            self.me_mut().master_failed = cx.rules.cluster.best_replica_does_not_wait;
            if cx.rules.cluster.fail_schedules_failover {
                self.todo |= todo::HANDLE_FAILOVER;
            }
        }
    }

    /// Returns whether this node is a master that started less than two seconds ago and whose
    /// cluster state is still `fail`. The delay gives other nodes time to tell it that it has been
    /// replaced.
    pub(super) fn has_just_started(&self, now: u64) -> bool {
        let may_serve = self.first_call_time + WRITABLE_DELAY_MS;
        self.me().is_master() && !self.state_ok && (self.first_call_time == 0 || now < may_serve)
    }

    /// Recomputes the cluster state as this node sees it.
    ///
    /// redis: clusterUpdateState @7.0.15
    pub fn update_state(&mut self, cx: &mut Cx<'_>) {
        let now = cx.now.ms();
        self.todo &= !todo::UPDATE_STATE;
        if self.first_call_time == 0 {
            self.first_call_time = now;
        }
        // Until the startup delay has passed, `size` keeps its initial value of 1.
        if self.has_just_started(now) {
            return;
        }
        let voters = self.nodes.voters();
        let mut ok = true;
        if self.conf.cluster_require_full_coverage
            && (self.owners.unowned() > 0 || voters.failed > 0)
        {
            ok = false;
        }
        self.size = voters.all;
        if voters.reachable < voters.all / 2 + 1 {
            ok = false;
            self.among_minority_time = now;
        }
        if ok == self.state_ok {
            return;
        }
        let rejoin = self.node_timeout.clamp(*REJOIN_DELAY_MS.start(), *REJOIN_DELAY_MS.end());
        if ok && self.me().is_master() && now.saturating_sub(self.among_minority_time) < rejoin {
            return;
        }
        self.state_ok = ok;
        let cause = cx.cause.or(self.because);
        cx.emit_because(Fact::StateChanged { ok }, cause);
    }
}
