//! Finds out which servers of a compose file form a cluster, or a master with replicas.

use std::collections::{BTreeMap, BTreeSet};

use super::Input;
use super::container::Container;
use super::server::{Address, Server};
use crate::base::{listed, tr};
use crate::explain::summary::some_names;
use crate::params::{did_you_mean, nearest};
use crate::report::{counted, grouped, with_help};
use crate::scenario::MAX_NODES;
use crate::scenario::draft::Remarks;

/// One running server or sentinel.
#[derive(Clone)]
pub(super) struct Process<'a> {
    /// The name of its service, with a number if that has several containers.
    pub host: String,
    pub container: &'a Container<'a>,
    pub server: &'a Server,
    port: Option<u16>,
    master: Option<Address>,
    /// Its other host names and addresses.
    pub names: Vec<&'a str>,
}

#[derive(Clone, Default)]
pub(super) struct Deployment<'a> {
    /// The number of masters of a cluster.
    pub masters: Option<usize>,
    /// Masters first.
    pub nodes: Vec<Process<'a>>,
    /// Each sentinel, with its name for the master if that is known.
    pub sentinels: Vec<(Process<'a>, Option<&'a str>)>,
    /// The other containers that set it up.
    pub helpers: Vec<&'a Container<'a>>,
    pub remarks: Remarks,
}

impl<'a> Deployment<'a> {
    pub fn processes(&self) -> impl Iterator<Item = &Process<'a>> {
        self.nodes.iter().chain(self.sentinels.iter().map(|(process, _)| process))
    }

    fn has(&self, service: &str) -> bool {
        self.processes().any(|process| process.container.service.name == service)
    }
}

/// What stands in for the server of a container whose program is unknown.
static UNKNOWN_SERVER: Server =
    Server { lines: Vec::new(), is_sentinel: false, is_incomplete: true };
static UNKNOWN_SENTINEL: Server =
    Server { lines: Vec::new(), is_sentinel: true, is_incomplete: true };

/// Returns the deployment that the user has asked for, or else the largest one.
pub(super) fn choose<'a>(
    containers: &'a [Container<'a>],
    input: &Input<'_>,
    remarks: &mut Remarks,
) -> Result<Deployment<'a>, String> {
    let all = processes(containers, input.name)?;
    let is_wanted = |found: &Deployment<'_>| input.service.is_none_or(|name| found.has(name));
    // Services with a profile do not start by default, so they count only if they are needed.
    let by_default = all.iter().filter(|process| !process.container.service.has_profile);
    let mut found = Finder::new(by_default.cloned().collect()).deployments(containers);
    if !found.iter().any(is_wanted) {
        found = Finder::new(all.clone()).deployments(containers);
    }
    let has_choice = found.len() > 1;
    let wanted = found.into_iter().rev().filter(is_wanted);
    let Some(chosen) = wanted.max_by_key(|found| found.processes().count()) else {
        return Err(nothing_found(containers, &all, input));
    };
    let used: BTreeSet<&str> = chosen.processes().map(|p| &*p.container.service.name).collect();
    let mut others: Vec<&str> = all.iter().map(|p| &*p.container.service.name).collect();
    others.retain(|name| !used.contains(name));
    others.dedup();
    if !others.is_empty() {
        let others = some_names(&others);
        remarks.leave_out(if has_choice {
            tr!(
                "The servers of {others}. --service selects another deployment.",
                "{others} 中的服务器。可以用 --service 选择另一个部署。"
            )
        } else {
            tr!("The servers of {others}.", "{others} 中的服务器。")
        });
    }
    let puzzling = containers.iter().filter(|container| container.is_puzzling());
    let mut puzzling: Vec<&str> = puzzling.map(|container| &*container.service.name).collect();
    puzzling.retain(|name| !used.contains(name));
    if !puzzling.is_empty() {
        let services = some_names(&puzzling);
        remarks.leave_out(tr!(
            "What {services} would do. No server was found there.",
            "{services} 会做的事，其中没有找到服务器。"
        ));
    }
    Ok(chosen)
}

fn processes<'a>(containers: &'a [Container<'a>], file: &str) -> Result<Vec<Process<'a>>, String> {
    let mut all = Vec::new();
    for container in containers {
        let service = container.service;
        let mut servers: Vec<&Server> = container.servers.iter().collect();
        if servers.is_empty() && container.creations.is_empty() {
            servers.extend(by_name(container));
        }
        let copies = service.copies.unwrap_or(1);
        if copies.saturating_mul(servers.len()).saturating_add(all.len()) > MAX_NODES {
            let most = grouped(MAX_NODES);
            return Err(tr!(
                "{file} has more than {most} servers",
                "{file} 中的服务器超过了 {most} 个"
            ));
        }
        for server in servers {
            let mut names: Vec<&str> = service.addresses.iter().map(String::as_str).collect();
            for name in ["cluster-announce-ip", "cluster-announce-hostname", "replica-announce-ip"]
            {
                names.extend(server.value(name).and_then(<[String]>::first).map(String::as_str));
            }
            let port = server.port();
            for copy in 1..=copies {
                let name = &service.name;
                let host = if copies == 1 { name.clone() } else { format!("{name}-{copy}") };
                container.project.budget.spend(names.len() + server.cost());
                let names = names.clone();
                all.push(Process { host, container, server, port, master: server.master(), names });
            }
        }
    }
    Ok(all)
}

/// Returns the words of a service's name, without numbers.
fn name_words(name: &str) -> Vec<String> {
    let words = name.split(|c: char| !c.is_alphabetic()).filter(|word| word.len() > 1);
    words.map(str::to_lowercase).collect()
}

/// Guesses from its name what a container runs whose image or script is unknown.
fn by_name(container: &Container<'_>) -> Option<&'static Server> {
    const WORDS: [&str; 9] =
        ["redis", "valkey", "sentinel", "master", "primary", "slave", "replica", "node", "cluster"];
    let words = name_words(&container.service.name);
    let is_about_redis = |text: &str| WORDS[..3].iter().any(|word| text.contains(word));
    let is_opaque = !container.image.is_known() || !container.missing.is_empty();
    let is_server = is_opaque
        && words.iter().all(|word| WORDS.contains(&word.as_str()))
        && (is_about_redis(&container.service.name) || is_about_redis(&container.image.name));
    let is_sentinel = words.iter().any(|word| word == "sentinel");
    is_server.then_some(if is_sentinel { &UNKNOWN_SENTINEL } else { &UNKNOWN_SERVER })
}

struct Finder<'a> {
    servers: Vec<Process<'a>>,
    sentinels: Vec<Process<'a>>,
    /// Whether each server belongs to a cluster.
    is_taken: Vec<bool>,
}

impl<'a> Finder<'a> {
    fn new(processes: Vec<Process<'a>>) -> Finder<'a> {
        let (sentinels, servers): (Vec<_>, Vec<_>) =
            processes.into_iter().partition(|process| process.server.is_sentinel);
        Finder { is_taken: vec![false; servers.len()], servers, sentinels }
    }

    fn deployments(mut self, containers: &'a [Container<'a>]) -> Vec<Deployment<'a>> {
        let mut found = Vec::new();
        for container in containers {
            for creation in &container.creations {
                found.extend(self.created(container, &creation.nodes, creation.replicas));
            }
        }
        if found.is_empty() {
            let members = self.free(|server| server.is_cluster_node());
            found.extend(self.cluster(&members, None));
        }
        found.extend(self.replications());
        found
    }

    fn free(&self, is_suitable: impl Fn(&Server) -> bool) -> Vec<usize> {
        let all = 0..self.servers.len();
        all.filter(|&i| !self.is_taken[i] && is_suitable(self.servers[i].server)).collect()
    }

    /// Returns the one server that a container reaches at an address.
    fn resolve(&self, address: &Address, from: &Container<'_>) -> Option<usize> {
        if !from.project.budget.spend(self.servers.len() * 8) {
            return None;
        }
        let host = address.host.trim_start_matches("tasks.");
        let short = host.split('.').next().unwrap_or(host);
        let is_local = matches!(host, "localhost" | "::1") || host.starts_with("127.");
        let is_named = |p: &Process<'_>| {
            // Compose puts the project's name before those of containers.
            let numbered = short.replace('_', "-");
            p.names.contains(&host)
                || p.names.contains(&short)
                || numbered.ends_with(&format!("-{}", p.host.replace('_', "-")))
                || numbered.ends_with(&format!("-{}-1", p.host.replace('_', "-")))
        };
        let listens = |p: &Process<'_>| p.port.is_some() && p.port == address.port;
        let publishes = |p: &Process<'_>| {
            let mut ports = p.container.service.published.iter();
            ports.any(|&(outer, inner)| {
                Some(outer) == address.port && p.port.is_none_or(|port| port == inner)
            })
        };
        let is_here = |p: &Process<'_>| is_local && p.container.service.name == from.service.name;
        let tests: [&dyn Fn(&Process<'_>) -> bool; 6] = [
            &|p| is_here(p) && listens(p),
            &|p| p.names.contains(&host) && listens(p),
            &|p| is_named(p) && listens(p),
            &|p| !is_local && is_named(p),
            &publishes,
            &listens,
        ];
        tests.iter().find_map(|test| {
            let mut matching = (0..self.servers.len()).filter(|&i| test(&self.servers[i]));
            let first = matching.next()?;
            matching.next().is_none().then_some(first)
        })
    }

    /// Returns the cluster that a container creates. If the addresses do not tell the servers
    /// apart, it consists of those that may be nodes of a cluster.
    fn created(
        &mut self,
        creator: &'a Container<'a>,
        nodes: &[Address],
        replicas: Option<usize>,
    ) -> Option<Deployment<'a>> {
        let mut members = Vec::new();
        for address in nodes {
            members.extend(self.resolve(address, creator).filter(|i| !members.contains(i)));
        }
        let is_exact = !nodes.is_empty() && members.len() == nodes.len();
        if !is_exact {
            members = self.free(|server| server.is_cluster_node() || server.is_incomplete);
            if nodes.len() >= 3 {
                members.truncate(nodes.len());
            }
        }
        if members.iter().any(|&i| self.is_taken[i]) {
            return None;
        }
        let mut cluster = self.cluster(&members, replicas)?;
        cluster.helpers.push(creator);
        if !is_exact {
            let nodes = counted(members.len(), "node", "个节点");
            cluster.remarks.assume(tr!(
                "The cluster has {nodes}. Its addresses could not be matched to services.",
                "集群有 {nodes}。创建集群时用的地址无法与服务一一对应。"
            ));
        }
        Some(cluster)
    }

    fn cluster(&mut self, members: &[usize], replicas: Option<usize>) -> Option<Deployment<'a>> {
        if members.is_empty() {
            return None;
        }
        let mut cluster = Deployment::default();
        for &i in members {
            self.is_taken[i] = true;
            cluster.nodes.push(self.servers[i].clone());
        }
        let per_master = replicas.unwrap_or(usize::from(members.len() >= 6));
        let masters = (members.len() / per_master.saturating_add(1)).max(1);
        cluster.masters = Some(masters);
        if replicas.is_none() {
            let masters = counted(masters, "master", "个主节点");
            cluster.remarks.assume(tr!(
                "The cluster has {masters}. The file does not say how it is created.",
                "集群有 {masters}。文件中没有说明集群是怎样创建的。"
            ));
        }
        Some(cluster)
    }

    /// Returns each master that has replicas or sentinels.
    fn replications(&self) -> Vec<Deployment<'a>> {
        let members = self.free(|server| !server.is_cluster_node());
        let is_called = |i: usize, names: [&str; 2]| {
            name_words(&self.servers[i].host).iter().any(|word| names.contains(&word.as_str()))
        };
        let is_replica = |i: usize| {
            let Process { server, master, .. } = &self.servers[i];
            master.is_some() || server.is_incomplete && is_called(i, ["slave", "replica"])
        };
        let (replicas, mut masters): (Vec<usize>, Vec<usize>) =
            members.into_iter().partition(|&i| is_replica(i));
        // This one is meant if an address leads nowhere.
        if masters.len() > 1 {
            masters.retain(|&i| is_called(i, ["master", "primary"]));
        }
        let likely = if let [only] = masters[..] { Some(only) } else { None };

        let mut found: BTreeMap<usize, Deployment<'a>> = BTreeMap::new();
        let mut join = |process: &Process<'a>, address: Option<Address>, name| {
            let exact = address.as_ref().and_then(|at| self.resolve(at, process.container));
            let top = exact.and_then(|server| self.top(server));
            let Some(master) = top.or(likely) else { return };
            let deployment = found.entry(master).or_insert_with(|| Deployment {
                nodes: vec![self.servers[master].clone()],
                ..Deployment::default()
            });
            if process.server.is_sentinel {
                deployment.sentinels.push((process.clone(), name));
            } else {
                deployment.nodes.push(process.clone());
            }
            if exact != Some(master) {
                let master = &self.servers[master].host;
                deployment.remarks.assume(guess(process, address, top.is_some(), master));
            }
        };
        for i in replicas {
            join(&self.servers[i], self.servers[i].master.clone(), None);
        }
        for sentinel in &self.sentinels {
            let mut monitors = sentinel.server.sentinel_lines("monitor").peekable();
            if monitors.peek().is_none() && sentinel.server.is_incomplete {
                join(sentinel, None, None);
            }
            for monitor in monitors {
                if let [name, host, port, ..] = monitor {
                    join(sentinel, Some(Address::new(host, port)), Some(name.as_str()));
                }
            }
        }
        found.into_values().collect()
    }

    /// Returns the master at the top of a server's chain, unless the chain is broken or a circle.
    fn top(&self, mut server: usize) -> Option<usize> {
        for _ in 0..self.servers.len() {
            let process = &self.servers[server];
            match &process.master {
                Some(address) => server = self.resolve(address, process.container)?,
                None if process.server.is_cluster_node() || self.is_taken[server] => break,
                None => return Some(server),
            }
        }
        None
    }
}

/// Says why a replica or sentinel was given this master.
fn guess(process: &Process<'_>, address: Option<Address>, is_chain: bool, master: &str) -> String {
    match address.map(|address| address.shown()) {
        Some(address) if is_chain => tr!(
            "{master} takes the place of its replica {address} as a master.",
            "以从节点 {address} 为主节点的配置，改为直接指向 {master}。"
        ),
        Some(address) if address.starts_with("$(") => tr!(
            "The address that a script computes is that of {master}.",
            "脚本算出的地址是 {master} 的地址。"
        ),
        Some(address) => {
            tr!("`{address}` is the address of {master}.", "`{address}` 是 {master} 的地址。")
        }
        None if process.server.is_sentinel => tr!(
            "The sentinels monitor {master}. Their settings are not known.",
            "哨兵监控的是 {master}，但不知道它们的设置。"
        ),
        None => tr!(
            "Services that are named like replicas are replicas of {master}.",
            "名字像从节点的服务是 {master} 的从节点。"
        ),
    }
}

/// Explains why there is nothing to translate.
fn nothing_found(containers: &[Container<'_>], all: &[Process<'_>], input: &Input<'_>) -> String {
    let file = input.name;
    let names = || containers.iter().map(|container| container.service.name.as_str());
    if let Some(service) = input.service
        && !names().any(|name| name == service)
    {
        let help = match nearest(service, names()) {
            Some(near) => did_you_mean(near),
            None => tr!("it has {}", "其中有 {}", listed(&names().collect::<Vec<_>>())),
        };
        return with_help(
            tr!("{file} has no service `{service}`", "{file} 中没有服务 `{service}`"),
            help,
        );
    }
    let by_options = tr!(
        "describe the deployment with options, such as --masters 3 or --sentinel",
        "请改用选项描述部署，例如 --masters 3 或 --sentinel"
    );
    let missing = missing_files(all.iter().map(|process| process.container));
    if !missing.is_empty() {
        let missing = some_names(&missing);
        return with_help(
            tr!(
                "the roles of the servers in {file} are unknown without {missing}",
                "缺少 {missing}，无法确定 {file} 中各服务器的角色"
            ),
            tr!("put these files in place, or {by_options}", "请补上这些文件；或者，{by_options}"),
        );
    }
    let mut sentinels = all.iter().filter(|process| process.server.is_sentinel);
    let monitored = sentinels.find_map(|process| process.server.sentinel_lines("monitor").next());
    if let Some([_, host, port, ..]) = monitored
        && input.service.is_none()
    {
        let address = Address::new(host, port).shown();
        return with_help(
            tr!(
                "the sentinels monitor `{address}`, which is no server of {file}",
                "哨兵监控的 `{address}` 不是 {file} 中的服务器"
            ),
            tr!(
                "if it is in another file, pipe `docker compose -f A -f B config` into `--from -`",
                "如果它在另一个文件中，请把 `docker compose -f A -f B config` 的输出交给 `--from -`"
            ),
        );
    }
    let mut hosts: Vec<&str> = all.iter().map(|process| process.host.as_str()).collect();
    hosts.dedup();
    let guessed = all.iter().map(|process| process.container);
    let known = containers.iter().filter(|container| container.image.is_known());
    let unknown = guessed.chain(known).find(|c| c.servers.is_empty() || c.is_uncertain);
    let hosts = some_names(&hosts);
    let message = if let Some(service) = input.service {
        tr!(
            "`{service}` belongs to no cluster, and to no master with replicas",
            "`{service}` 既不属于集群，也不属于主从部署"
        )
    } else if let Some(container) = unknown {
        let service = &container.service.name;
        tr!(
            "cannot tell which servers the service `{service}` in {file} starts",
            "无法判断 {file} 中的服务 `{service}` 会启动哪些服务器"
        )
    } else if all.is_empty() {
        tr!(
            "no service in {file} starts Redis or Valkey",
            "{file} 中没有启动 Redis 或 Valkey 的服务"
        )
    } else {
        tr!(
            "{file} has no cluster and no master with replicas, only {hosts}",
            "{file} 中既没有集群，也没有主从部署，只有 {hosts}"
        )
    };
    with_help(message, by_options)
}

/// Returns the files that the containers need and that were not found.
pub(super) fn missing_files<'a>(
    containers: impl Iterator<Item = &'a Container<'a>>,
) -> Vec<&'a str> {
    let all: BTreeSet<&str> = containers.flat_map(|c| &c.missing).map(String::as_str).collect();
    all.into_iter().collect()
}
