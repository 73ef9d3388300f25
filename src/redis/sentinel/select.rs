//! Selecting the replica to promote.

use std::cmp::Reverse;

use super::{
    Cx, GroupId, InstanceFlags, InstanceId, Ms, Sentinel, place, state::Instance, time_since,
};
use crate::trace::thought::{Eligible, SentinelThought, Unfit};

impl Sentinel {
    /// Returns why a replica is ineligible for promotion, or `None` if it is eligible. redis:
    /// sentinelSelectSlave @7.0.15
    pub fn unfit(&self, g: GroupId, r: InstanceId, now: Ms) -> Option<Unfit> {
        let master = self.master(g);
        let mut max_link_down = master.down_after * 10;
        let mut info_validity = self.periods.info * 3;
        if master.is(InstanceFlags::S_DOWN) {
            max_link_down += time_since(master.s_down_since, now);
            info_validity = self.periods.ping * 5;
        }
        let replica = &self.instances[r];
        let link = self.link(r);
        let reasons = [
            (replica.is(InstanceFlags::S_DOWN | InstanceFlags::O_DOWN), Unfit::Down),
            (link.disconnected, Unfit::Disconnected),
            (now - link.last_avail > self.periods.ping * 5, Unfit::Silent),
            (replica.slave.priority == 0, Unfit::PriorityZero),
            (time_since(replica.info_refresh, now) > info_validity, Unfit::OldInfo),
            (replica.slave.master_link_down > max_link_down, Unfit::LinkDownTooLong),
        ];
        reasons.into_iter().find_map(|(applies, reason)| applies.then_some(reason))
    }

    /// Returns the best replica: lowest priority number, then greatest offset, then smallest run
    /// id. Even a replica that has never completed a synchronisation can win. redis:
    /// sentinelSelectSlave @7.0.15
    pub(super) fn select_slave(&self, g: GroupId, now: Ms) -> Option<InstanceId> {
        let fit =
            self.groups[g].replicas.iter().copied().filter(|&r| self.unfit(g, r, now).is_none());
        fit.min_by_key(|&r| rank(&self.instances[r]))
    }

    /// Records the candidates in the trace.
    pub(super) fn note_choice(&self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        self.think(cx, || {
            let eligible = |&r: &InstanceId| {
                let x = &self.instances[r];
                let runid: String = x.runid.as_deref().unwrap_or("").chars().take(8).collect();
                Eligible {
                    at: place(x.addr),
                    priority: x.slave.priority,
                    offset: x.slave.repl_offset,
                    runid: runid.into(),
                    unfit: self.unfit(g, r, now),
                }
            };
            let group = &self.groups[g];
            let replicas = group.replicas.iter().map(eligible).collect();
            SentinelThought::Choice { group: group.name.clone(), replicas }
        });
    }
}

/// redis: compareSlavesForPromotion @7.0.15
fn rank(x: &Instance) -> impl Ord + use<> {
    let id = x.runid.as_ref().map(|id| id.to_ascii_lowercase());
    (x.slave.priority, Reverse(x.slave.repl_offset), id.is_none(), id)
}
