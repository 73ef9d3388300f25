//! The verdict for servers without a cluster and without logs of sentinels.

use super::process::LoggedProcess;
use super::servers::{LoggedServers, stopped};
use super::verdict::{Harm, LogProblem, LogVerdict};

pub(super) fn verdict(servers: LoggedServers<'_>) -> LogVerdict {
    let running = servers.all().filter(|server| servers.exit_evidence(server).is_none());
    let address = match Vec::from_iter(running.filter(|server| !server.run.is_replica))[..] {
        [master] => servers.directory.address_of(master.host),
        _ => None,
    };
    LogVerdict {
        problems: servers.all().filter_map(|server| problem(servers, server)).collect(),
        running: address.map(str::to_string),
    }
}

fn problem(servers: LoggedServers<'_>, server: &LoggedProcess) -> Option<LogProblem> {
    let name = servers.name(server.host);
    let masters = servers.all().filter(|other| !other.run.is_replica).count();
    match servers.exit_evidence(server) {
        // A server without a log may have taken over.
        Some(line) if !server.run.is_replica && masters == 1 => {
            Some(LogProblem { harm: Harm::Doubt, is_master_down: true, ..stopped(name, line) })
        }
        Some(line) => Some(stopped(name, line)),
        None if server.run.is_replica => server.link_problem(name),
        None => server.disk_problem(name),
    }
}
