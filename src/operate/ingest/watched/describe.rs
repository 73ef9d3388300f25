//! Puts the outage of a monitored master into words.

use super::outage::{
    AbortCause, AbortedAttempt, FailedAttempts, GroupOutage, LoggedReplacement, MasterReturn,
    OutageEvent, OutageOutcome,
};
use crate::ingest::{incident::Incident, outage::time_of_day, servers::LoggedServers};
use analysis::Recap;
use engine::base::{SimTime, tr};
use engine::redis::registry::Registry;
use engine::trace::HostId;
use support::counted;

impl GroupOutage {
    pub fn incident(&self, servers: LoggedServers<'_>) -> Incident {
        let name = |host: HostId| servers.name(host).to_string();
        let recap = Recap {
            master: self.master.label(servers),
            milestones: self.milestones,
            successor: self.successor(servers, |address| servers.name_at(address).into()),
            first_to_suspect: self.first_to_suspect.map(name),
            leader: self.leader.map(name),
            agreeing: self.agreeing,
            votes: self.votes,
            ..Recap::default()
        };
        Incident {
            recap,
            is_master_known: true,
            addressed_master: Some(self.master.addressed()),
            addressed_successor: self.successor(servers, str::to_string),
            title: self.title(servers),
            sign: self.sign,
            ended: self.ended(),
            lasted_until: self.lasted_until(),
            remarks: self.remarks(servers),
            ..Incident::default()
        }
    }

    fn successor(
        &self,
        servers: LoggedServers<'_>,
        name_at: impl Fn(&str) -> String,
    ) -> Option<String> {
        let OutageOutcome::Replaced(new) = &self.outcome else { return None };
        let name = name_at(&new.address);
        Some(match new.host.map(|host| servers.name(host)) {
            Some(log) if log != name => format!("{name} ({log})"),
            _ => name,
        })
    }

    fn title(&self, servers: LoggedServers<'_>) -> Option<String> {
        let OutageOutcome::Returned { length, .. } = self.outcome else { return None };
        Some(tr!(
            "{} was considered down for {}, and was not replaced",
            "{} 被认为下线了 {}，没有被接替",
            self.master.label(servers),
            length.rounded()
        ))
    }

    fn remarks(&self, servers: LoggedServers<'_>) -> Vec<String> {
        let master = servers.name_at(&self.master.address);
        match &self.outcome {
            OutageOutcome::Replaced(new) => {
                describe_replacement(servers.name_at(&new.address), new, self.milestones.promoted)
            }
            OutageOutcome::Aborted(failed) => describe_attempts(master, failed, servers.names),
            OutageOutcome::Returned { back, had_quorum: true, .. } => {
                vec![describe_return(master, *back)]
            }
            OutageOutcome::Returned { back, had_quorum: false, .. } => {
                vec![
                    tr!("no line shows a quorum", "没有哪行日志表明达到了 quorum"),
                    describe_return(master, *back),
                ]
            }
            OutageOutcome::Unfinished => {
                vec![tr!("the logs end before the failover does", "日志结束时，故障转移还没有完成")]
            }
            OutageOutcome::Untried { .. } => Vec::new(),
        }
    }
}

fn describe_replacement(
    to: &str,
    new: &LoggedReplacement,
    promoted: Option<SimTime>,
) -> Vec<String> {
    if !new.has_leaders_log {
        return vec![tr!(
            "the log of the sentinel that led the failover is missing",
            "缺少领头哨兵的日志"
        )];
    }
    let (Some(at), Some(named)) = (new.writable, promoted) else { return Vec::new() };
    vec![tr!(
        "{to} accepts writes from {}, but clients can learn its address only from {}",
        "{to} 从 {} 起就接受写入，但客户端要到 {} 才能得知它的地址",
        time_of_day(at),
        time_of_day(named.0)
    )]
}

fn describe_return(master: &str, back: MasterReturn) -> String {
    let at = time_of_day(back.at);
    if back.has_restarted {
        tr!("{master} was back at {at}, after a restart", "{master} 重启后在 {at} 恢复")
    } else {
        tr!("{master} was back at {at}", "{master} 在 {at} 恢复")
    }
}

/// Says how many attempts failed, each reason once, and when the next attempt is due.
fn describe_attempts(master: &str, failed: &FailedAttempts, names: &Registry) -> Vec<String> {
    let mut remarks = Vec::new();
    let count = failed.aborts().count();
    if count > 1 {
        remarks.push(tr!("{count} attempts failed", "{count} 次尝试均告失败"));
    }
    for event in &failed.events {
        match event {
            OutageEvent::Return(back) => remarks.push(describe_return(master, *back)),
            OutageEvent::Abort(abort) => {
                let why = describe_abort(abort, names);
                if !remarks.contains(&why) {
                    remarks.push(why);
                }
            }
        }
    }
    if let Some(next) = failed.aborts().next_back().and_then(|last| last.next_attempt)
        && !failed.is_over
    {
        let at = &time_of_day(next)[.."10:05:20".len()];
        remarks.push(tr!("next attempt at {at}", "下一次尝试在 {at}"));
    }
    remarks
}

fn describe_abort(abort: &AbortedAttempt, names: &Registry) -> String {
    let by = names.host_name(abort.by);
    match &abort.cause {
        AbortCause::NotElected { votes, known, needed } => not_elected(by, *votes, *known, *needed),
        AbortCause::Other(event) => format!("{by} {}", event.localized(names)),
    }
}

fn not_elected(name: &str, votes: usize, known: usize, needed: usize) -> String {
    let counted_votes = counted(votes, "vote", "票");
    if votes >= needed {
        return tr!(
            "{name} was not elected: these logs show {counted_votes}, but not how many it needed",
            "{name} 没有当选：这些日志中有 {counted_votes}，但看不出它需要多少票"
        );
    }
    tr!(
        "{name} was not elected: {counted_votes}, and it needed at least {needed} (it knows at \
         least {})",
        "{name} 没有当选：得到 {counted_votes}，至少需要 {needed} 票（它至少知道 {}）",
        counted(known, "sentinel", "个哨兵")
    )
}
