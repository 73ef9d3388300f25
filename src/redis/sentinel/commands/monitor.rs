//! SENTINEL CKQUORUM, FAILOVER, FLUSHCONFIG, MONITOR, REMOVE, RESET and SIMULATE-FAILURE.

use super::{
    ConnId, Cx, Reply, Sentinel, Value, Words, granted, instances::named, integer, refuse, text,
};
use crate::redis::sentinel::state::{GroupId, InstanceFlags, Ms};
use crate::resp::glob_match;
use crate::trace::sentinel::{Detail, Kind, SentinelNote};

impl Sentinel {
    /// Returns the number of reachable sentinels (including this one), whether they meet the
    /// quorum, and whether they form the majority needed to authorise a failover. redis:
    /// sentinelIsQuorumReachable @7.0.15
    pub fn quorum_reachable(&self, g: GroupId) -> (usize, bool, bool) {
        let group = &self.groups[g];
        let up = group
            .sentinels
            .iter()
            .filter(|&&s| !self.instances[s].is(InstanceFlags::S_DOWN | InstanceFlags::O_DOWN));
        let usable = 1 + up.count();
        (usable, usable as i64 >= group.quorum, usable > group.voters() / 2)
    }
}

pub fn ckquorum(s: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let g = granted!(named(s, words));
    let (usable, quorum, majority) = s.quorum_reachable(g);
    if quorum && majority {
        return Some(Value::status(format!(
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
    Some(Value::error(format!("NOQUORUM {usable} usable Sentinels. {}", why.join(". "))))
}

/// SENTINEL FAILOVER name \[COORDINATED\]. Starts a failover without a quorum or votes. With
/// COORDINATED, the sentinels first elect a leader, which makes the master hand over to a replica.
/// redis: sentinelCommand @7.0.15
pub fn failover(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let g = granted!(named(s, words));
    let coordinated = words.get(3).is_some();
    if words.get(3).is_some_and(|option| !option.eq_ignore_ascii_case(b"coordinated")) {
        return refuse("Unknown failover option specified");
    }
    let me = s.groups[g].me;
    if s.instances[me].is(InstanceFlags::FAILOVER_IN_PROGRESS) {
        return Some(Value::error("INPROG Failover already in progress"));
    }
    let now = cx.now.ms() as Ms;
    if s.select_slave(g, now).is_none() {
        return Some(Value::error("NOGOODSLAVE No suitable replica to promote"));
    }
    let group = s.groups[g].name.clone();
    s.note(cx, SentinelNote::Manual { group });
    s.groups[g].because = cx.cause;
    // Mark the master SDOWN, because votes are only requested for a master that is down.
    if coordinated || cx.rules.sentinel.marks_sdown {
        s.instances[me].flags.insert(InstanceFlags::S_DOWN);
        s.instances[me].s_down_since = Some(now);
    }
    s.start_failover(cx, g);
    let mode = if coordinated { InstanceFlags::COORDINATED } else { InstanceFlags::FORCE_FAILOVER };
    s.instances[me].flags.insert(mode);
    if coordinated {
        s.ask_others(cx, g, now, true);
    }
    Some(Value::ok())
}

/// Saves the configuration and replies with OK or an error. redis:
/// sentinelFlushConfigAndReply @7.0.15
pub fn flush_and_reply(s: &mut Sentinel, cx: &mut Cx<'_>) -> Reply {
    if s.flush(cx) {
        Some(Value::ok())
    } else {
        refuse("Failed to save config file. Check server logs.")
    }
}

/// SENTINEL MONITOR name ip port quorum. redis: sentinelCommand @7.0.15
pub fn monitor(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let Some(quorum) = integer(&words[5]) else { return refuse("Invalid quorum") };
    let Some(port) = integer(&words[4]) else { return refuse("Invalid port") };
    if quorum <= 0 {
        return refuse("Quorum must be 1 or greater.");
    }
    let host = text(&words[3]);
    if s.resolve(cx, &host, 0, false).is_err() {
        return refuse("Invalid IP address or hostname specified");
    }
    let g = match s.add_master(cx, &text(&words[2]), &host, port, quorum) {
        Ok(g) => g,
        Err(why) => return refuse(why),
    };
    let reply = flush_and_reply(s, cx);
    s.event(cx, Kind::Monitor, Some(s.groups[g].me), Detail::Quorum(quorum));
    reply
}

pub fn remove(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let g = granted!(named(s, words));
    s.event(cx, Kind::MonitorRemoved, Some(s.groups[g].me), Detail::None);
    s.remove_master(cx, g);
    flush_and_reply(s, cx)
}

/// SENTINEL RESET pattern. redis: sentinelResetMastersByPattern @7.0.15
pub fn reset(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let matching = |g: &GroupId| glob_match(&words[2], s.groups[*g].name.as_bytes(), false);
    let chosen: Vec<GroupId> = s.order.iter().copied().filter(matching).collect();
    for &g in &chosen {
        s.reset(cx, g, true);
    }
    Some(Value::Int(chosen.len() as i64))
}

/// SENTINEL SIMULATE-FAILURE crash-after-election|crash-after-promotion|help... redis:
/// sentinelCommand @7.0.15
pub fn simulate_failure(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    s.crash_after_election = false;
    s.crash_after_promotion = false;
    for word in &words[2..] {
        match text(word).to_ascii_lowercase().as_str() {
            "crash-after-election" => {
                s.crash_after_election = true;
                s.note(cx, SentinelNote::WillCrash { after_promotion: false });
            }
            "crash-after-promotion" => {
                s.crash_after_promotion = true;
                s.note(cx, SentinelNote::WillCrash { after_promotion: true });
            }
            "help" => return Some(Value::bulks(["crash-after-election", "crash-after-promotion"])),
            _ => return refuse("Unknown failure simulation specified"),
        }
    }
    Some(Value::ok())
}
