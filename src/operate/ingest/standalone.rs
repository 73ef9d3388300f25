//! The verdict for servers without a cluster and without logs of sentinels.

use super::process::LoggedProcess;
use super::servers::{LoggedServers, stopped};
use super::verdict::{Harm, LogProblem, LogVerdict, Quote, SignsOfHealth, latest};

pub(super) fn verdict(servers: LoggedServers<'_>) -> LogVerdict {
    let running = servers.all().filter(|server| servers.exit_evidence(server).is_none());
    let (replicas, masters): (Vec<_>, Vec<_>) = running.partition(|server| server.run.is_replica);
    let only_master = if let [master] = masters[..] { Some(master) } else { None };
    let last_sync = only_master.and_then(|master| last_sync_with(servers, master));
    let address = only_master.and_then(|master| servers.directory.address_of(master.host));
    LogVerdict {
        problems: servers.all().filter_map(|server| problem(servers, server)).collect(),
        health: SignsOfHealth {
            has_synced_replica: replicas.iter().any(|replica| replica.run.link.synced().is_some()),
            has_agreement: last_sync.is_some(),
            master: last_sync,
        },
        running: address.map(str::to_string),
    }
}

fn last_sync_with(servers: LoggedServers<'_>, master: &LoggedProcess) -> Option<Quote> {
    let replicas = servers.all().filter(|server| servers.master_of(server) == Some(master.host));
    latest(replicas.filter_map(|replica| replica.run.link.synced()))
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
        None if server.run.is_replica => server.link_problem(servers),
        None => server.disk_problem(name),
    }
}
