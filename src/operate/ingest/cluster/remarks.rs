//! The words for elections and manual failovers in a cluster.

use crate::ingest::incident::FailoverOption;
use crate::ingest::node_history::{DelayParts, NodeHistory};
use crate::ingest::outage::time_of_day;
use engine::base::{Dur, tr};
use engine::redis::registry::Registry;
use engine::trace::text::{denied, localized_headline};
use engine::trace::{DenyReason, Fact};
use support::counted;

/// Says what a failover with FORCE or TAKEOVER has skipped. `marked` is when the master was marked
/// FAIL.
pub(super) fn forced(
    replica: &str,
    master: &str,
    log: &NodeHistory,
    option: FailoverOption,
    marked: Option<u64>,
) -> Vec<String> {
    let mut remarks = vec![tr!(
        "{} does not wait for the data of {master}, and the logs do not show how much of it \
         {replica} lacked",
        "{} 不等待 {master} 的数据，日志中看不出 {replica} 缺少多少数据",
        option.word()
    )];
    if let Some(before) = log.time_without_master().map(Dur::rounded) {
        remarks.push(tr!(
            "{replica} had lost {master} {before} before the command",
            "命令发出前 {before}，{replica} 已与 {master} 断开"
        ));
    }
    if let Some(at) = marked.map(time_of_day) {
        remarks.push(tr!("{master} was marked FAIL at {at}", "{master} 在 {at} 被标记为 FAIL"));
    }
    remarks
}

/// Describes the delay that a replica announced for its election.
pub(super) fn election_delay(name: &str, ms: i64, parts: Option<DelayParts>) -> String {
    let parts = match parts {
        None => String::new(),
        Some(DelayParts { random, for_rank: 0 }) => {
            tr!(" (500 fixed + {random} random)", "（固定 500 + 随机 {random}）")
        }
        Some(DelayParts { random, for_rank }) => tr!(
            " (500 fixed + {random} random + {for_rank} for replicas with newer data)",
            "（固定 500 + 随机 {random} + 让数据更新的从节点先选 {for_rank}）"
        ),
    };
    tr!(
        "{name} waits {ms} ms before asking for votes{parts}",
        "{name} 等待 {ms} ms 后才请求投票{parts}"
    )
}

/// Says how far a manual failover had come when it timed out.
pub(super) fn manual_timeout(name: &str, log: &NodeHistory) -> String {
    if !log.elections.is_empty() {
        tr!("{name} asked for votes, but did not win", "{name} 请求了投票，但没有获胜")
    } else if log.option.is_some() || log.caught_up.is_some() {
        tr!("{name} did not start an election", "{name} 没有发起选举")
    } else if log.offset_known.is_some() {
        tr!("{name} did not catch up with its master", "{name} 没有追平主节点的数据")
    } else {
        tr!("{name} never received its master's offset", "{name} 一直没有收到主节点的偏移量")
    }
}

/// Explains why a replica did not take over.
pub(super) fn no_takeover(name: &str, log: &NodeHistory, names: &Registry) -> Vec<String> {
    let Some(&last) = log.elections.last() else {
        let Some(why) = log.cant_failover else { return Vec::new() };
        let why = localized_headline(&Fact::CantFailover { why }, names);
        return vec![format!("{name} {why}")];
    };
    let mut remarks = vec![tr!(
        "{name} held {} without winning; the last was at {}, in epoch {}, with {} in these logs",
        "{name} 发起了 {}，都没有获胜；最后一次在 {}，纪元 {}，这些日志中有 {}",
        counted(log.elections.len(), "election", "次选举"),
        time_of_day(last),
        log.epoch,
        counted(log.votes, "vote", "票")
    )];
    remarks.extend(refusals(log, names));
    remarks
}

/// Says why each master has refused to vote for a replica.
pub(super) fn refusals(log: &NodeHistory, names: &Registry) -> Vec<String> {
    log.denied.iter().map(|(voter, why)| refusal(names.host_name(*voter), why)).collect()
}

fn refusal(voter: &str, why: &DenyReason) -> String {
    tr!("{voter} refused: {}", "{voter} 拒绝投票：{}", denied(why))
}
