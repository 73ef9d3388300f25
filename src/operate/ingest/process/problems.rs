//! The problems that a server's own log shows.

use super::LoggedProcess;
use crate::ingest::link::MasterLink;
use crate::ingest::servers::LoggedServers;
use crate::ingest::sync_failure::{SyncCause, SyncFailure};
use crate::ingest::verdict::{Harm, LogProblem, Quote};
use analysis::Gate;
use engine::base::tr;

impl LoggedProcess {
    /// Returns the problem of a master that cannot write to its disk.
    pub fn disk_problem(&self, name: &str) -> Option<LogProblem> {
        let disk = &self.run.disk;
        let problem = match &disk.append {
            Some(line) => cannot_append(name, line),
            None => cannot_save(name, disk.snapshot.as_ref()?),
        };
        Some(LogProblem { has_cause: true, ..problem.at(Gate::Clients) })
    }

    /// Returns the problem of a replica that is not in sync with its master.
    pub fn link_problem(&self, servers: LoggedServers<'_>) -> Option<LogProblem> {
        let MasterLink::Down(line) = &self.run.link else { return None };
        if !self.run.is_replica {
            return None;
        }
        let name = servers.name(self.host);
        let master = servers.master_of(self).map(|host| servers.name(host));
        let what = match master.or(self.ties.upstream.address.as_deref()) {
            Some(master) => {
                tr!("{name} is not in sync with {master}", "{name} 没有与 {master} 保持同步")
            }
            None => tr!("{name} is not in sync", "{name} 没有保持同步"),
        };
        let rejection = self.contact.describe_rejection(name);
        Some(match &self.run.sync_failure {
            Some(failure) => failed_sync(&what, failure, rejection),
            None => link_down(&what, line, rejection),
        })
    }
}

fn cannot_append(name: &str, line: &Quote) -> LogProblem {
    let text = tr!(
        "{name} cannot write its append-only file, so it refuses writes.",
        "{name} 无法写入 AOF 文件，因此拒绝写入。"
    );
    LogProblem::new(Harm::Outage, text, line)
}

fn cannot_save(name: &str, line: &Quote) -> LogProblem {
    let text = tr!("The last snapshot of {name} failed.", "{name} 最近一次保存快照失败。");
    LogProblem::new(Harm::Doubt, text, line).because(tr!(
        "{name} refuses writes with MISCONF unless stop-writes-on-bgsave-error is off.",
        "除非关闭了 stop-writes-on-bgsave-error，否则 {name} 会以 MISCONF 拒绝写入。"
    ))
}

fn failed_sync(what: &str, failure: &SyncFailure, rejection: Option<String>) -> LogProblem {
    let why = failure.cause.clause();
    let text = tr!("{what}, because {why}.", "{what}，因为{why}。");
    let refuses_writes = failure.cause == SyncCause::MasterCannotSave;
    let harm = if refuses_writes { Harm::Doubt } else { Harm::Replica };
    failure.problem(harm, text, rejection)
}

fn link_down(what: &str, line: &Quote, rejection: Option<String>) -> LogProblem {
    let text = tr!("{what}.", "{what}。");
    let mut problem = LogProblem::new(Harm::Replica, text, line);
    problem.details.extend(rejection);
    problem
}
