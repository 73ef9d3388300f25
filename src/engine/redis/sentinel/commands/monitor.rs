//! SENTINEL CKQUORUM, FAILOVER, FLUSHCONFIG, MONITOR, REMOVE, RESET and SIMULATE-FAILURE.

use super::{
    ConnId, Cx, Reply, Sentinel, Value, Words, fail, instances::named_group, integer, refuse, text,
};
use crate::redis::rules;
use crate::redis::sentinel::state::{GroupId, InstanceFlags, Ms};
use crate::resp::glob_match;
use crate::trace::sentinel::{Detail, Kind, SentinelNote};

impl Sentinel {
    /// Returns the number of reachable sentinels (including this one), whether they meet the
    /// quorum, and whether they form the majority needed to authorise a failover.
    ///
    /// redis: sentinelIsQuorumReachable @7.0.15
    pub fn quorum_reachable(&self, group_id: GroupId) -> (usize, bool, bool) {
        let group = &self.groups[group_id];
        let down = InstanceFlags::S_DOWN | InstanceFlags::O_DOWN;
        let usable = 1 + self.peers(group_id).filter(|(_, peer)| !peer.has_any(down)).count();
        (usable, usable as i64 >= group.quorum, usable >= rules::majority(group.voters()))
    }
}

pub fn ckquorum(sentinel: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    let (usable, quorum, majority) = sentinel.quorum_reachable(group_id);
    if quorum && majority {
        return Ok(Value::status(format!(
            "OK {usable} usable Sentinels. Quorum and failover authorization can be reached"
        )));
    }
    let reach = "Not enough available Sentinels to reach the";
    let why = [
        (quorum, "specified quorum for this master"),
        (majority, "majority and authorize a failover"),
    ];
    let why: Vec<String> =
        why.iter().filter(|(met, _)| !met).map(|(_, what)| format!("{reach} {what}")).collect();
    fail(Value::error(format!("NOQUORUM {usable} usable Sentinels. {}", why.join(". "))))
}

/// SENTINEL FAILOVER name \[COORDINATED\]. Starts a failover without a quorum or votes. With
/// COORDINATED, the sentinels first elect a leader, which makes the master hand over to a replica.
/// redis: sentinelCommand @7.0.15
pub fn failover(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    let coordinated = words.get(3).is_some();
    if words.get(3).is_some_and(|option| !option.eq_ignore_ascii_case(b"coordinated")) {
        return refuse("Unknown failover option specified");
    }
    if sentinel.master(group_id).has_any(InstanceFlags::FAILOVER_IN_PROGRESS) {
        return fail(Value::error("INPROG Failover already in progress"));
    }
    let now = cx.now.ms() as Ms;
    if sentinel.select_slave(group_id, now).is_none() {
        return fail(Value::error("NOGOODSLAVE No suitable replica to promote"));
    }
    let group = sentinel.groups[group_id].name.clone();
    sentinel.emit_note(cx, SentinelNote::Manual { group });
    sentinel.groups[group_id].cause = cx.cause;
    // Mark the master SDOWN, because votes are only requested for a master that is down.
    if coordinated || cx.rules.sentinel.marks_sdown {
        let master = sentinel.master_mut(group_id);
        master.flags.insert(InstanceFlags::S_DOWN);
        master.s_down_since = Some(now);
    }
    sentinel.start_failover(cx, group_id);
    let mode = if coordinated { InstanceFlags::COORDINATED } else { InstanceFlags::FORCE_FAILOVER };
    sentinel.master_mut(group_id).flags.insert(mode);
    if coordinated {
        sentinel.ask_other_sentinels(cx, group_id, now, true);
    }
    Ok(Value::ok())
}

/// Saves the configuration and replies with OK or an error.
///
/// redis: sentinelFlushConfigAndReply @7.0.15
pub fn flush_and_reply(sentinel: &mut Sentinel, cx: &mut Cx<'_>) -> Reply {
    if sentinel.flush_config(cx) {
        Ok(Value::ok())
    } else {
        refuse("Failed to save config file. Check server logs.")
    }
}

/// SENTINEL MONITOR name ip port quorum. redis: sentinelCommand @7.0.15
pub fn monitor(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let Some(quorum) = integer(&words[5]) else { return refuse("Invalid quorum") };
    let Some(port) = integer(&words[4]) else { return refuse("Invalid port") };
    if quorum <= 0 {
        return refuse("Quorum must be 1 or greater.");
    }
    let host = text(&words[3]);
    if sentinel.resolve(cx, &host, 0, false).is_err() {
        return refuse("Invalid IP address or hostname specified");
    }
    let group_id =
        sentinel.add_master(cx, &text(&words[2]), &host, port, quorum).or_else(refuse)?;
    let reply = flush_and_reply(sentinel, cx);
    sentinel.emit_master_event(cx, Kind::Monitor, group_id, Detail::Quorum(quorum));
    reply
}

pub fn remove(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    sentinel.emit_master_event(cx, Kind::MonitorRemoved, group_id, Detail::None);
    sentinel.remove_master(cx, group_id);
    flush_and_reply(sentinel, cx)
}

/// SENTINEL RESET pattern. redis: sentinelResetMastersByPattern @7.0.15
pub fn reset(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let matching = |group_id: &GroupId| {
        glob_match(&words[2], sentinel.groups[*group_id].name.as_bytes(), false)
    };
    let chosen: Vec<GroupId> = sentinel.group_order.iter().copied().filter(matching).collect();
    for &group_id in &chosen {
        sentinel.reset_master(cx, group_id, true);
    }
    Ok(Value::Int(chosen.len() as i64))
}

/// SENTINEL SIMULATE-FAILURE crash-after-election|crash-after-promotion|help...
///
/// redis: sentinelCommand @7.0.15
pub fn simulate_failure(
    sentinel: &mut Sentinel,
    cx: &mut Cx<'_>,
    _: ConnId,
    words: &Words,
) -> Reply {
    sentinel.crash_after_election = false;
    sentinel.crash_after_promotion = false;
    for word in &words[2..] {
        match text(word).to_ascii_lowercase().as_str() {
            "crash-after-election" => {
                sentinel.crash_after_election = true;
                sentinel.emit_note(cx, SentinelNote::WillCrash { after_promotion: false });
            }
            "crash-after-promotion" => {
                sentinel.crash_after_promotion = true;
                sentinel.emit_note(cx, SentinelNote::WillCrash { after_promotion: true });
            }
            "help" => return Ok(Value::bulks(["crash-after-election", "crash-after-promotion"])),
            _ => return refuse("Unknown failure simulation specified"),
        }
    }
    Ok(Value::ok())
}
