//! Failure detection: SDOWN is the opinion of this sentinel, ODOWN the opinion of a quorum. While a
//! master is SDOWN, the other sentinels are asked about it.

use super::{
    Cx, Detail, FailoverState, Group, GroupId, InstanceFlags, InstanceId, Kind, Ms, Pending, Role,
    Sentinel, SentinelNote, Value, place, state::Instance, time_since,
};
use crate::trace::FactId;
use crate::trace::thought::{DownWhy, Opinion, SentinelThought};

impl Sentinel {
    /// Returns how long the oldest pending PING has gone unanswered. With no PING pending, returns
    /// the time since the last valid reply if the link is disconnected, and 0 otherwise.
    pub fn silent_for(&self, instance_id: InstanceId, now: Ms) -> Ms {
        let link = self.link(instance_id);
        match link.pending_ping_since {
            Some(sent) => now - sent,
            None if link.disconnected => now - link.last_valid_reply,
            None => 0,
        }
    }

    /// redis: sentinelCheckSubjectivelyDown @7.0.15
    pub(super) fn check_subjectively_down(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        now: Ms,
    ) {
        let instance = &self.instances[instance_id];
        let id = instance.link;
        let down_after = instance.down_after;
        let link = &self.links[id];
        let elapsed = self.silent_for(instance_id, now);
        // Replace a connection that is open but gets no replies.
        if link.command_conn.is_some()
            && now - link.command_conn_time > self.periods.min_link_reconnect
            && link.pending_ping_since.is_some_and(|sent| now - sent > down_after / 2)
            && now - link.last_pong > down_after / 2
        {
            self.close_command_conn(cx, id);
        }
        let link = &self.links[id];
        if link.pubsub_conn.is_some()
            && now - link.pubsub_conn_time > self.periods.min_link_reconnect
            && time_since(link.pubsub_last_activity, now) > self.periods.publish * 3
        {
            self.close_pubsub_conn(cx, id);
        }
        let instance = &self.instances[instance_id];
        let role_for = now - instance.role_since;
        let role_limit = down_after + self.periods.info * 2;
        let reboot_for = time_since(instance.reboot_since, now);
        let reboot_limit = self.group_of(instance_id).reboot_down_after;
        let reason = if elapsed > down_after {
            Some((DownWhy::Silent, elapsed, down_after))
        } else if instance.is_master() && instance.role == Role::Slave && role_for > role_limit {
            Some((DownWhy::SaysReplica, role_for, role_limit))
        } else if instance.has_any(InstanceFlags::MASTER_REBOOT) && reboot_for > reboot_limit {
            Some((DownWhy::Rebooted, reboot_for, reboot_limit))
        } else {
            None
        };
        if reason.is_some() == instance.has_any(InstanceFlags::S_DOWN) {
            return;
        }
        if let Some((why, for_ms, limit_ms)) = reason {
            self.trace_reason(cx, || SentinelThought::Down {
                about: self.subject(instance_id),
                for_ms,
                limit_ms,
                why,
            });
            let cause = self.instances[instance_id].cause;
            let fact =
                self.emit_event_with_cause(cx, Kind::Sdown, Some(instance_id), Detail::None, cause);
            let instance = &mut self.instances[instance_id];
            instance.s_down_since = Some(now);
            instance.flags.insert(InstanceFlags::S_DOWN);
            instance.cause = fact;
        } else {
            self.emit_event(cx, Kind::SdownCleared, Some(instance_id), Detail::None);
            let instance = &mut self.instances[instance_id];
            instance.flags.remove(InstanceFlags::S_DOWN | InstanceFlags::SCRIPT_KILL_SENT);
            instance.cause = FactId::NONE;
        }
    }

    /// Sets or clears ODOWN, depending on whether a quorum considers the master down. Uses the
    /// other sentinels' latest replies, even if they are a few seconds old.
    ///
    /// redis: sentinelCheckObjectivelyDown @7.0.15
    pub(super) fn check_objectively_down(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let Group { master: master_id, quorum, .. } = self.groups[group_id];
        let master = &self.instances[master_id];
        let count = if master.has_any(InstanceFlags::S_DOWN) {
            1 + self.agreeing_peers(group_id).count() as u32
        } else {
            0
        };
        let is_down = count > 0 && i64::from(count) >= quorum;
        if is_down == master.has_any(InstanceFlags::O_DOWN) {
            return;
        }
        if is_down {
            let replies = self.agreeing_peers(group_id).map(|other| other.peer.down_reply);
            let cause = replies.filter(|reply| reply.is_some()).last().unwrap_or(master.cause);
            self.trace_opinions(cx, group_id, now);
            let detail = Detail::Agree { count, quorum };
            self.groups[group_id].cause =
                self.emit_event_with_cause(cx, Kind::Odown, Some(master_id), detail, cause);
            let master = self.master_mut(group_id);
            master.flags.insert(InstanceFlags::O_DOWN);
            master.o_down_since = Some(now);
        } else {
            self.emit_master_event(cx, Kind::OdownCleared, group_id, Detail::None);
            self.master_mut(group_id).flags.remove(InstanceFlags::O_DOWN);
        }
    }

    /// Returns the other sentinels that consider the master down.
    fn agreeing_peers(&self, group_id: GroupId) -> impl Iterator<Item = &Instance> {
        let peers = self.peers(group_id).map(|(_, peer)| peer);
        peers.filter(|peer| peer.has_any(InstanceFlags::MASTER_DOWN))
    }

    /// Traces which other sentinels consider the master down, how old each opinion is, and which
    /// master address it refers to.
    fn trace_opinions(&self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        self.trace_reason(cx, || {
            let group = &self.groups[group_id];
            let opinion = |other: &Instance| Opinion {
                of: other.name.clone(),
                age_ms: now - other.peer.last_down_reply,
                about: other.peer.answered_about.unwrap_or(place(self.master(group_id).addr)),
            };
            let yes = self.agreeing_peers(group_id).map(opinion).collect();
            SentinelThought::Opinions { group: group.name.clone(), yes }
        });
    }

    /// If this sentinel considers the master down, asks the others whether they agree and, during a
    /// failover, for their votes. Unless `forced`, skips sentinels that replied less than an `ask`
    /// period ago.
    ///
    /// redis: sentinelAskMasterStateToOtherSentinels @7.0.15
    pub(super) fn ask_other_sentinels(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        now: Ms,
        forced: bool,
    ) {
        let group = &self.groups[group_id];
        let master = &self.instances[group.master];
        let down = master.has_any(InstanceFlags::S_DOWN);
        let addr = master.addr;
        let announced = self.announced_addr(group.master);
        let seeks_vote = group.state > FailoverState::None;
        let cause = if seeks_vote { group.cause } else { master.cause };
        if !down && cx.rules.sentinel.opinions_kept {
            return;
        }
        for i in 0..group.sentinels.len() {
            let peer_id = self.groups[group_id].sentinels[i];
            let peer = &mut self.instances[peer_id];
            let age = now - peer.peer.last_down_reply;
            if age > self.periods.ask * 5 {
                peer.flags.remove(InstanceFlags::MASTER_DOWN);
                peer.peer.leader = None;
            }
            if !down || self.links[peer.link].disconnected || (!forced && age < self.periods.ask) {
                continue;
            }
            let id = if seeks_vote { self.myid.clone() } else { "*".into() };
            let ip = announced.ip.to_string();
            let port = announced.port.to_string();
            let epoch = self.current_epoch.to_string();
            let words = ["SENTINEL", "is-master-down-by-addr", &ip, &port, &epoch, &id];
            let before = std::mem::replace(&mut cx.cause, cause);
            self.instances[peer_id].peer.asked_about = Some(place(addr));
            self.send(cx, peer_id, Pending::MasterDown(peer_id), &words);
            cx.cause = before;
        }
    }

    /// Processes another sentinel's reply: whether it considers the master down, and its vote.
    ///
    /// redis: sentinelReceiveIsMasterDownReply @7.0.15
    pub(super) fn receive_master_down_reply(
        &mut self,
        cx: &mut Cx<'_>,
        peer_id: InstanceId,
        value: &Value,
        now: Ms,
    ) {
        let Some([Value::Int(down), Value::Bulk(leader), Value::Int(epoch)]) = value.as_array()
        else {
            return;
        };
        let down = *down == 1;
        let epoch = *epoch as u64;
        let peer = &mut self.instances[peer_id];
        peer.peer.last_down_reply = now;
        peer.flags.set(InstanceFlags::MASTER_DOWN, down);
        peer.peer.down_reply = cx.cause;
        peer.peer.answered_about = peer.peer.asked_about;
        if leader == b"*" {
            return;
        }
        let leader: std::sync::Arc<str> = String::from_utf8_lossy(leader).into();
        if peer.peer.leader_epoch != epoch {
            let by = peer.name.clone();
            self.emit_note(cx, SentinelNote::VoteHeard { by, leader: leader.clone(), epoch });
            let group_id = self.instances[peer_id].group;
            self.groups[group_id].cause = cx.cause;
        }
        let peer = &mut self.instances[peer_id].peer;
        peer.leader = Some(leader);
        peer.leader_epoch = epoch;
    }

    /// Answers another sentinel's query about whether a master is down. Also votes if the request
    /// names a candidate.
    ///
    /// redis: sentinelCommand (is-master-down-by-addr) @7.0.15
    pub(super) fn answer_is_master_down(
        &mut self,
        cx: &mut Cx<'_>,
        ip: &str,
        port: i64,
        epoch: u64,
        candidate: &str,
    ) -> Value {
        let addr = self.resolve(cx, ip, port, true).ok();
        let found = self
            .group_order
            .iter()
            .copied()
            .find(|&group_id| addr.is_some_and(|addr| self.master(group_id).is_at(addr)));
        let down = !self.is_in_tilt()
            && found.is_some_and(|group_id| self.master(group_id).has_any(InstanceFlags::S_DOWN));
        let mut leader = None;
        let mut leader_epoch = 0;
        if let Some(group_id) = found
            && candidate != "*"
        {
            let before = self.groups[group_id].leader_epoch;
            (leader, leader_epoch) = self.vote(cx, group_id, epoch, candidate);
            if leader_epoch == before {
                self.trace_reason(cx, || SentinelThought::VoteKept {
                    group: self.groups[group_id].name.clone(),
                    by: candidate.into(),
                    epoch,
                    given: leader.clone(),
                    given_epoch: leader_epoch,
                });
            }
        }
        let leader = Value::bulk(leader.as_deref().unwrap_or("*"));
        Value::Array(vec![Value::Int(down.into()), leader, Value::Int(leader_epoch as i64)])
    }
}
