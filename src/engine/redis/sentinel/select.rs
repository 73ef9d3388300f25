//! Selecting the replica to promote.

use std::cmp::Reverse;

use super::{
    Cx, GroupId, InstanceFlags, InstanceId, Ms, Sentinel, place, state::Instance, time_since,
};
use crate::trace::thought::{Eligible, SentinelThought, Unfit};

/// Returns for how long a replica's link may have been down, if it is to be promoted. `down_for` is
/// the time since the sentinel marked the master as down.
pub fn max_link_down(down_after: Ms, down_for: Ms) -> Ms {
    down_after.saturating_mul(10).saturating_add(down_for)
}

impl Sentinel {
    /// Returns why a replica is ineligible for promotion, or `None` if it is eligible.
    ///
    /// redis: sentinelSelectSlave @7.0.15
    pub fn why_ineligible(
        &self,
        group_id: GroupId,
        replica_id: InstanceId,
        now: Ms,
    ) -> Option<Unfit> {
        let master = self.master(group_id);
        let mut down_for = 0;
        let mut info_validity = self.periods.info * 3;
        if master.has_any(InstanceFlags::S_DOWN) {
            down_for = time_since(master.s_down_since, now);
            info_validity = self.periods.ping * 5;
        }
        let max_link_down = max_link_down(master.down_after, down_for);
        let replica = &self.instances[replica_id];
        let link = self.link(replica_id);
        let reasons = [
            (replica.has_any(InstanceFlags::S_DOWN | InstanceFlags::O_DOWN), Unfit::Down),
            (link.disconnected, Unfit::Disconnected),
            (now - link.last_valid_reply > self.periods.ping * 5, Unfit::Silent),
            (replica.slave.priority == 0, Unfit::PriorityZero),
            (time_since(replica.info_refresh, now) > info_validity, Unfit::OldInfo),
            (replica.slave.master_link_down_ms > max_link_down, Unfit::LinkDownTooLong),
        ];
        reasons.into_iter().find_map(|(applies, reason)| applies.then_some(reason))
    }

    /// Returns the best replica: lowest priority number, then greatest offset, then smallest run
    /// id. Even a replica that has never completed a synchronisation can win.
    ///
    /// redis: sentinelSelectSlave @7.0.15
    pub(super) fn select_slave(&self, group_id: GroupId, now: Ms) -> Option<InstanceId> {
        let eligible = self
            .replicas(group_id)
            .filter(|&(id, _)| self.why_ineligible(group_id, id, now).is_none());
        let (best, _) = eligible.min_by_key(|(_, replica)| rank(replica))?;
        Some(best)
    }

    /// Records the candidates in the trace.
    pub(super) fn trace_candidates(&self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        self.trace_reason(cx, || {
            let eligible = |&replica_id: &InstanceId| {
                let replica = &self.instances[replica_id];
                let runid: String =
                    replica.runid.as_deref().unwrap_or("").chars().take(8).collect();
                Eligible {
                    at: place(replica.addr),
                    priority: replica.slave.priority,
                    offset: replica.slave.repl_offset,
                    runid: runid.into(),
                    unfit: self.why_ineligible(group_id, replica_id, now),
                }
            };
            let group = &self.groups[group_id];
            let replicas = group.replicas.iter().map(eligible).collect();
            SentinelThought::Choice { group: group.name.clone(), replicas }
        });
    }
}

/// redis: compareSlavesForPromotion @7.0.15
fn rank(replica: &Instance) -> impl Ord + use<> {
    let id = replica.runid.as_ref().map(|id| id.to_ascii_lowercase());
    (replica.slave.priority, Reverse(replica.slave.repl_offset), id.is_none(), id)
}
