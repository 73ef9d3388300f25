//! The steps that one node of a cluster has taken towards replacing its master.

use std::collections::{BTreeMap, BTreeSet};

use super::elapsed;
use super::incident::FailoverOption;
use super::outage::{Sign, time_of_day};
use crate::base::{Dur, Lang, SimTime, tr};
use crate::redis::registry::Registry;
use crate::report::counted;
use crate::trace::phase::Milestones;
use crate::trace::text::{denied_in, headline_in};
use crate::trace::{CantFailover, DenyReason, Fact, HostId, NodeId};

#[derive(Clone, Copy)]
pub(super) struct ScheduledElection {
    pub at: u64,
    pub delay_ms: i64,
    /// The number of replicas that were ahead of the node.
    pub rank: u32,
}

/// What has happened on a node since it last started or took over, mostly according to its own log.
#[derive(Default)]
pub(super) struct NodeHistory {
    /// When the node lost contact with its master. Reset to `None` once it has a master again.
    pub link_lost_at: Option<u64>,
    timed_out: Option<u64>,
    /// When the node was told to take over by a command.
    pub commanded_at: Option<u64>,
    /// The option of that command.
    pub option: Option<FailoverOption>,
    /// The nodes that it has marked FAIL.
    pub marked_failed: BTreeSet<NodeId>,
    /// Whether it reports `cluster_state:fail` because of one of these.
    pub misses_slots: bool,
    /// In a manual failover, when the master paused writes, when its offset arrived, and when the
    /// node had caught up.
    pub paused: Option<u64>,
    offset_known: Option<u64>,
    caught_up: Option<u64>,
    pub scheduled: Option<ScheduledElection>,
    pub elections: Vec<u64>,
    /// The epoch of the last election.
    pub epoch: u64,
    /// Votes in the last election, according to the logs of the voters or the node's own count.
    pub votes: u32,
    /// The most recent reason the node logged for being unable to fail over.
    pub cant_failover: Option<CantFailover>,
    /// The most recent reason for which each master refused to vote for the node.
    pub denied: BTreeMap<HostId, DenyReason>,
    pub failed_master: Option<NodeId>,
    /// When the node failed or exited, and the evidence for that time.
    pub down: Option<(u64, Sign)>,
}

impl NodeHistory {
    /// Applies a fact that concerns only this node.
    pub fn record(&mut self, fact: &Fact, now: u64) {
        match fact {
            Fact::Started { .. } | Fact::Resumed => *self = NodeHistory::default(),
            Fact::ShutdownRequested | Fact::Exited { .. } => {
                self.down.get_or_insert((now, Sign::Exit));
            }
            Fact::MasterTimedOut => self.timed_out = Some(now),
            Fact::MasterLinkLost => {
                // If the replica closed the connection because of a timeout, the master was lost
                // much earlier, so ignore this timestamp.
                let is_late = self.timed_out.is_some_and(|at| elapsed(at, now) < Dur::secs(1));
                if !is_late {
                    self.link_lost_at.get_or_insert(now);
                }
            }
            Fact::SyncDone | Fact::PartialResync { .. } => {
                self.link_lost_at = None;
                self.timed_out = None;
                // If the master that the replica tried to replace is unknown, discard the replica's
                // elections once it has synced with any master.
                if self.failed_master.is_none() {
                    self.elections.clear();
                }
            }
            Fact::ManualAccepted { .. } | Fact::TakingOver => {
                self.commanded_at = Some(now);
                self.option = match *fact {
                    Fact::TakingOver => Some(FailoverOption::Takeover),
                    Fact::ManualAccepted { forced: true } => Some(FailoverOption::Force),
                    _ => None,
                };
                if *fact == Fact::TakingOver {
                    self.votes = 0;
                }
                self.offset_known = None;
                self.caught_up = None;
                self.elections.clear();
            }
            Fact::ManualOffset { .. } => self.offset_known = self.offset_known.or(Some(now)),
            Fact::ManualReady => self.caught_up = Some(now),
            Fact::SubReplica { .. } | Fact::MigratingTo { .. } => self.commanded_at = None,
            Fact::VotesCounted { votes, .. } => self.votes = self.votes.max(*votes),
            _ => {}
        }
    }

    /// Fills in the steps that led to the node's promotion.
    pub fn add_milestones(&self, milestones: &mut Milestones) {
        milestones.asked = self.elections.last().copied().map(SimTime);
        if let Some(command) = self.commanded_at {
            milestones.is_manual = true;
            milestones.paused = self.paused.filter(|at| *at >= command).map(SimTime);
            milestones.offset_known = self.offset_known.map(SimTime);
            milestones.caught_up = self.caught_up.map(SimTime);
        } else if self.elections.len() > 1 {
            milestones.retried = self.scheduled.map(|scheduled| SimTime(scheduled.at));
        }
    }

    /// Says what a failover with FORCE or TAKEOVER has skipped. The master was marked FAIL at
    /// `failed`.
    pub fn forced_remarks(
        &self,
        name: &str,
        option: FailoverOption,
        failed: Option<u64>,
    ) -> Vec<String> {
        let option = option.word();
        let mut remarks = vec![tr!(
            "{option} does not wait for the master's data, and the logs do not show how much of it \
             {name} lacked",
            "{option} 不等待主节点的数据，日志中看不出 {name} 缺少多少数据"
        )];
        let lost = self.link_lost_at.or(self.timed_out);
        if let Some(before) = lost.and_then(|lost| self.commanded_at?.checked_sub(lost)) {
            let before = Dur(before).rounded();
            remarks.push(tr!(
                "{name} had lost its master {before} before the command",
                "命令发出前 {before}，{name} 已与主节点断开"
            ));
        }
        if let Some(at) = failed.map(time_of_day) {
            remarks.push(tr!("the master was marked FAIL at {at}", "主节点在 {at} 被标记为 FAIL"));
        }
        remarks
    }

    /// Describes the delay that the node announced for its election. Its parts are only known if
    /// the node follows Redis's formula.
    pub fn describe_delay(&self, name: &str, is_like_redis: bool) -> Option<String> {
        let scheduled = self.scheduled.filter(|scheduled| scheduled.delay_ms > 0)?;
        let ms = scheduled.delay_ms;
        // redis: cluster.c clusterHandleSlaveFailover @7.0.15
        let behind = 1000 * i64::from(scheduled.rank);
        let random = ms - 500 - behind;
        let parts = match behind {
            _ if !is_like_redis || !(0..500).contains(&random) => String::new(),
            0 => tr!(" (500 fixed + {random} random)", "（固定 500 + 随机 {random}）"),
            _ => tr!(
                " (500 fixed + {random} random + {behind} for replicas with newer data)",
                "（固定 500 + 随机 {random} + 让数据更新的从节点先选 {behind}）"
            ),
        };
        Some(tr!(
            "{name} waits {ms} ms before asking for votes{parts}",
            "{name} 等待 {ms} ms 后才请求投票{parts}"
        ))
    }

    /// Explains why a replica did not take over.
    pub fn explain_no_takeover(&self, name: &str, names: &Registry) -> Vec<String> {
        let Some(&last) = self.elections.last() else {
            let Some(why) = self.cant_failover else { return Vec::new() };
            let why = headline_in(&Fact::CantFailover { why }, names, Lang::current());
            return vec![format!("{name} {why}")];
        };
        let mut out = vec![tr!(
            "{name} held {} without winning; the last was at {}, in epoch {}, with {} in these logs",
            "{name} 发起了 {}，都没有获胜；最后一次在 {}，纪元 {}，这些日志中有 {}",
            counted(self.elections.len(), "election", "次选举"),
            time_of_day(last),
            self.epoch,
            counted(self.votes, "vote", "票")
        )];
        out.extend(self.refusals(names));
        out
    }

    /// Says how far a manual failover had come when it timed out.
    pub fn explain_timeout(&self, name: &str) -> String {
        if !self.elections.is_empty() {
            tr!("{name} asked for votes, but did not win", "{name} 请求了投票，但没有获胜")
        } else if self.option.is_some() || self.caught_up.is_some() {
            tr!("{name} did not start an election", "{name} 没有发起选举")
        } else if self.offset_known.is_some() {
            tr!("{name} did not catch up with its master", "{name} 没有追平主节点的数据")
        } else {
            tr!("the master's offset never reached {name}", "{name} 一直没有收到主节点的偏移量")
        }
    }

    pub fn refusals(&self, names: &Registry) -> Vec<String> {
        self.denied.iter().map(|(voter, why)| refusal(names.host_name(*voter), why)).collect()
    }
}

fn refusal(voter: &str, why: &DenyReason) -> String {
    tr!("{voter} refused: {}", "{voter} 拒绝投票：{}", denied_in(why, Lang::current()))
}
