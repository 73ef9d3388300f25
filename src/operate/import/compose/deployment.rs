//! A deployment in a compose file, and the choice among several.

use std::collections::BTreeSet;

use super::ComposeFile;
use super::container::Container;
use super::defects::Defect;
use super::finder::Finder;
use super::process::{ServerCopy, processes};
use super::reasons::nothing_found;
use engine::base::{Error, tr};
use scenario::Remarks;
use support::abbreviated_names;

#[derive(Clone, Default)]
pub(super) struct ComposeDeployment<'a> {
    /// The number of masters of a cluster.
    pub masters: Option<usize>,
    /// Masters first, then the first replica of each, and so on.
    pub nodes: Vec<ServerCopy<'a>>,
    /// Each sentinel, with its name for the master if that is known.
    pub sentinels: Vec<(ServerCopy<'a>, Option<&'a str>)>,
    /// The other containers that set it up.
    pub helpers: Vec<&'a Container<'a>>,
    /// Whether a process is told to reach another at an address other than a loopback one.
    pub leaves_loopback: bool,
    pub defects: Vec<Defect>,
    pub remarks: Remarks,
}

/// The address at which a process tells the others to reach it, where that is not its own.
pub(super) struct Announcement<'a> {
    pub host_setting: &'static str,
    pub port_setting: &'static str,
    pub host: Option<&'a str>,
    pub port: Option<u16>,
}

impl<'a> ComposeDeployment<'a> {
    pub fn processes(&self) -> impl Iterator<Item = &ServerCopy<'a>> {
        self.nodes.iter().chain(self.sentinels.iter().map(|(process, _)| process))
    }

    /// Puts the replicas where `redis-cli --cluster create` does. It moves the first one to the
    /// end, and gives each master all its replicas in turn. If nodes share an address, it goes on
    /// to swap them at random.
    pub fn pair_like_redis_cli(&mut self) {
        let Some(masters) = self.masters.filter(|&count| count < self.nodes.len()) else { return };
        let machines = BTreeSet::from_iter(self.nodes.iter().map(ServerCopy::namespace));
        if machines.len() < self.nodes.len() {
            self.remarks.assume(tr!(
                "Replicas are assigned to masters in order. redis-cli may pair them differently.",
                "从节点按顺序分配给主节点，redis-cli 的分配可能不同。"
            ));
            return;
        }
        let mut replicas = self.nodes.split_off(masters);
        replicas.rotate_left(1);
        let per_master = replicas.len() / masters;
        for rank in 0..per_master {
            for master in 0..masters {
                self.nodes.push(replicas[master * per_master + rank].clone());
            }
        }
        self.nodes.extend_from_slice(&replicas[masters * per_master..]);
    }

    /// Returns what a process announces, or `None` if no other process has to discover it.
    pub fn announcement(&self, process: &ServerCopy<'a>) -> Option<Announcement<'a>> {
        let server = process.server;
        let [host_setting, port_setting] = if server.is_sentinel {
            ["announce-ip", "announce-port"]
        } else if self.masters.is_some() {
            ["cluster-announce-ip", "cluster-announce-port"]
        } else if process.is_replica() && !self.sentinels.is_empty() {
            ["replica-announce-ip", "replica-announce-port"]
        } else {
            return None;
        };
        let value = |name: &'static str| {
            let of_sentinel = server.sentinel_lines(name).last().and_then(|words| words.first());
            of_sentinel.map(String::as_str).or(server.word(name)).filter(|it| !it.is_empty())
        };
        let port = value(port_setting).and_then(|port| port.parse().ok()).filter(|&port| port != 0);
        Some(Announcement { host_setting, port_setting, host: value(host_setting), port })
    }

    pub fn has(&self, service: &str) -> bool {
        self.processes().any(|process| process.container.service.name == service)
    }
}

/// Returns the deployment that the user has asked for, or else the largest one.
pub(super) fn choose<'a>(
    containers: &'a [Container<'a>],
    input: &ComposeFile<'_>,
    remarks: &mut Remarks,
) -> Result<ComposeDeployment<'a>, Error> {
    let all = processes(containers, input.name)?;
    let is_wanted =
        |found: &ComposeDeployment<'_>| input.service.is_none_or(|name| found.has(name));
    // Services with a profile do not start by default, so they count only if they are needed.
    let by_default = all.iter().filter(|process| !process.container.service.has_profile);
    let mut found = Finder::new(containers, by_default.cloned().collect()).deployments();
    if !found.iter().any(is_wanted) {
        found = Finder::new(containers, all.clone()).deployments();
    }
    let has_choice = found.len() > 1;
    let wanted = found.into_iter().rev().filter(is_wanted);
    let Some(chosen) = wanted.max_by_key(|found| found.processes().count()) else {
        return Err(nothing_found(containers, &all, input));
    };
    let used: BTreeSet<&str> = chosen.processes().map(|p| &*p.container.service.name).collect();
    let others = unused_services(all.iter().map(|process| process.container), &used);
    if !others.is_empty() {
        let services = abbreviated_names(&others);
        let omitted = if has_choice {
            tr!(
                "The servers of {services}. --service selects another deployment.",
                "{services} 中的服务器。可以用 --service 选择另一个部署。"
            )
        } else {
            tr!("The servers of {services}.", "{services} 中的服务器。")
        };
        remarks.leave_out(omitted);
    }
    let unknown = unused_services(containers.iter().filter(|it| it.runs_unknown_program()), &used);
    if !unknown.is_empty() {
        let services = abbreviated_names(&unknown);
        remarks.leave_out(tr!(
            "What {services} would do. No server was found there.",
            "{services} 会做的事，其中没有找到服务器。"
        ));
    }
    Ok(chosen)
}

/// Returns the names of the containers' services, except those that are `used`.
fn unused_services<'a>(
    containers: impl Iterator<Item = &'a Container<'a>>,
    used: &BTreeSet<&str>,
) -> Vec<&'a str> {
    let mut names: Vec<&str> = containers.map(|it| it.service.name.as_str()).collect();
    names.retain(|name| !used.contains(name));
    names.dedup();
    names
}
