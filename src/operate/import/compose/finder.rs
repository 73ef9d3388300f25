//! Finds out which servers of a compose file form a cluster, or a master with replicas.

use std::collections::{BTreeMap, BTreeSet};

use super::container::Container;
use super::defects::Defect;
use super::deployment::ComposeDeployment;
use super::network::{Caller, Route};
use super::placeholders::is_unknown;
use super::process::{AddressMatch, ServerCopy, Upstream};
use super::server::{ComposeAddress, Creation, ServerConfig, is_loopback};
use super::tls;
use engine::base::tr;
use engine::params::Config;
use engine::redis::access::USER;
use support::counted;

/// `redis-cli --cluster create` refuses fewer masters.
pub(super) const MIN_MASTERS: usize = 3;
/// The budget that it takes to compare an address with one server.
const MATCH_COST: usize = 8;

/// A replica or sentinel, with what it says about its master.
struct MasterReference<'p, 'a> {
    process: &'p ServerCopy<'a>,
    address: Option<ComposeAddress>,
    /// A sentinel's name for the master.
    name: Option<&'a str>,
}

/// Groups servers and sentinels into deployments. A server is identified by its index in `servers`.
pub(super) struct Finder<'a> {
    containers: &'a [Container<'a>],
    servers: Vec<ServerCopy<'a>>,
    sentinels: Vec<ServerCopy<'a>>,
    /// The servers that belong to a cluster.
    assigned: BTreeSet<usize>,
}

impl<'a> Finder<'a> {
    pub fn new(containers: &'a [Container<'a>], processes: Vec<ServerCopy<'a>>) -> Finder<'a> {
        let (sentinels, servers): (Vec<_>, Vec<_>) =
            processes.into_iter().partition(|process| process.server.is_sentinel);
        Finder { containers, servers, sentinels, assigned: BTreeSet::new() }
    }

    pub fn deployments(mut self) -> Vec<ComposeDeployment<'a>> {
        let mut found = Vec::new();
        for container in self.containers {
            for creation in &container.creations {
                found.extend(self.created_cluster(container, creation));
            }
        }
        if found.is_empty() {
            let members = self.unassigned(|server| server.is_cluster_node());
            found.extend(self.cluster(&members, None));
        }
        found.extend(self.replications());
        found
    }

    fn unassigned(&self, is_suitable: impl Fn(&ServerConfig) -> bool) -> Vec<usize> {
        let all = 0..self.servers.len();
        all.filter(|&i| !self.assigned.contains(&i) && is_suitable(self.servers[i].server))
            .collect()
    }

    /// Returns the one server that a container reaches at an address.
    fn resolve(&self, address: &ComposeAddress, from: &Container<'_>) -> Option<usize> {
        if !from.project.budget.spend(self.servers.len() * MATCH_COST) {
            return None;
        }
        AddressMatch::BEST_FIRST.into_iter().find_map(|how| {
            let mut matching =
                (0..self.servers.len()).filter(|&i| self.servers[i].matches(address, from, how));
            let first = matching.next()?;
            matching.next().is_none().then_some(first)
        })
    }

    /// Returns the cluster that a container creates.
    fn created_cluster(
        &mut self,
        creator: &'a Container<'a>,
        creation: &Creation,
    ) -> Option<ComposeDeployment<'a>> {
        let mut members = Vec::new();
        for address in &creation.nodes {
            let Some(i) = self.resolve(address, creator) else { continue };
            if !members.contains(&i) {
                members.push(i);
            }
        }
        let mut cluster = if !members.is_empty() && members.len() == creation.nodes.len() {
            let mut cluster = self.cluster(&members, creation.replicas)?;
            cluster.defects = self.creation_defects(creator, creation, &cluster);
            cluster.leaves_loopback = creation.nodes.iter().any(leaves_loopback);
            cluster
        } else {
            self.guessed_cluster(creation)?
        };
        cluster.helpers.push(creator);
        cluster.pair_like_redis_cli();
        Some(cluster)
    }

    /// Returns the reasons for which redis-cli would not make a cluster of these nodes.
    fn creation_defects(
        &self,
        container: &Container<'_>,
        creation: &Creation,
        cluster: &ComposeDeployment<'a>,
    ) -> Vec<Defect> {
        let caller = Caller { container, host: &container.service.name };
        let creator = || caller.host.to_string();
        let mut defects = Vec::new();
        for (address, node) in creation.nodes.iter().zip(&cluster.nodes) {
            let to = node.host.clone();
            if lacks_password(creation, node) {
                defects
                    .push(Defect::CreationWithoutPassword { creator: creator(), to: to.clone() });
            }
            defects.extend(tls::of_creation(caller.host, creation, address, node));
            // The nodes meet at the addresses that redis-cli has.
            let is_apart = node.namespace() != cluster.nodes[0].namespace();
            match caller.route(address, node, self.containers) {
                Route::Broken(defect) => defects.push(defect),
                Route::Open if !(is_apart && is_loopback(&address.host)) => {}
                Route::Open | Route::OwnLoopback => {
                    let address = address.shown();
                    defects.push(Defect::CreationOnLoopback { creator: creator(), address, to });
                }
            }
        }
        let standalone =
            cluster.nodes.iter().filter(|n| n.is_certain() && n.server.is_standalone());
        let mut hosts = Vec::from_iter(standalone.map(|node| node.host.clone()));
        hosts.dedup();
        if !hosts.is_empty() {
            defects.push(Defect::NotClusterNodes(hosts));
        }
        if cluster.masters < Some(MIN_MASTERS) {
            defects.push(Defect::TooFewMasters { creator: creator() });
        }
        defects
    }

    /// Returns a cluster of the servers that may be nodes, if addresses do not tell them apart.
    fn guessed_cluster(&mut self, creation: &Creation) -> Option<ComposeDeployment<'a>> {
        let mut members =
            self.unassigned(|server| server.is_cluster_node() || server.is_incomplete);
        // Fewer addresses cannot be the whole list.
        if creation.nodes.len() >= MIN_MASTERS {
            members.truncate(creation.nodes.len());
        }
        let mut cluster = self.cluster(&members, creation.replicas)?;
        let nodes = counted(members.len(), "node", "个节点");
        cluster.remarks.assume(tr!(
            "The cluster has {nodes}. Its addresses could not be matched to services.",
            "集群有 {nodes}。创建集群时用的地址无法与服务一一对应。"
        ));
        Some(cluster)
    }

    /// Assigns the servers to a new cluster, unless one of them has a cluster already.
    fn cluster(
        &mut self,
        members: &[usize],
        replicas: Option<usize>,
    ) -> Option<ComposeDeployment<'a>> {
        if members.is_empty() || members.iter().any(|i| self.assigned.contains(i)) {
            return None;
        }
        let mut cluster = ComposeDeployment::default();
        for &i in members {
            self.assigned.insert(i);
            cluster.nodes.push(self.servers[i].clone());
        }
        let per_master = replicas.unwrap_or(usize::from(members.len() >= 2 * MIN_MASTERS));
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
    fn replications(&self) -> Vec<ComposeDeployment<'a>> {
        let members = self.unassigned(|server| !server.is_cluster_node());
        let (replicas, masters): (Vec<usize>, Vec<usize>) =
            members.into_iter().partition(|&i| self.servers[i].is_replica());
        let likely = self.likely_master(masters);
        let mut found: BTreeMap<usize, ComposeDeployment<'a>> = BTreeMap::new();
        for MasterReference { process, address, name } in self.references(&replicas) {
            let exact = address.as_ref().and_then(|at| self.resolve(at, process.container));
            let top = exact.and_then(|server| self.top_master(server));
            let Some(master) = top.or(likely) else { continue };
            let target = &self.servers[top.and(exact).unwrap_or(master)];
            let deployment = found.entry(master).or_insert_with(|| ComposeDeployment {
                nodes: vec![self.servers[master].clone()],
                ..ComposeDeployment::default()
            });
            let mut process = process.clone();
            if target.master.is_some() {
                process.upstream =
                    Upstream::Replica { host: target.host.clone(), port: target.port };
            }
            let route = |address| process.as_caller().route(address, target, self.containers);
            match address.as_ref().map_or(Route::Open, route) {
                Route::Broken(defect) => deployment.defects.push(defect),
                Route::OwnLoopback => {
                    let port = address.as_ref().and_then(|it| it.port);
                    process.upstream =
                        Upstream::OwnLoopback { port: port.unwrap_or(Config::default().port) };
                }
                Route::Open => {
                    if top.is_none() {
                        deployment.remarks.assume(guess(&process, address.as_ref(), &target.host));
                    }
                    let judge = |at| tls::of_reference(&process, at, target, self.containers);
                    deployment.defects.extend(address.as_ref().and_then(judge));
                }
            }
            deployment.leaves_loopback |= address.as_ref().is_some_and(leaves_loopback);
            if !process.server.is_sentinel {
                deployment.nodes.push(process);
                continue;
            }
            if let (Some((first, Some(usual))), Some(name)) = (deployment.sentinels.first(), name)
                && *usual != name
                && first.host != process.host
                && !is_unknown(usual)
                && !is_unknown(name)
                && top.is_some()
            {
                let first = first.host.clone();
                deployment
                    .defects
                    .push(Defect::DifferentMasterNames { first, second: process.host.clone() });
            }
            deployment.sentinels.push((process, name));
        }
        found.into_values().collect()
    }

    /// Returns the master that is meant if an address leads nowhere.
    fn likely_master(&self, mut masters: Vec<usize>) -> Option<usize> {
        if masters.len() > 1 {
            masters.retain(|&i| self.servers[i].is_called(["master", "primary"]));
        }
        if let [only] = masters[..] { Some(only) } else { None }
    }

    /// Returns the references of these replicas, and then those of all sentinels.
    fn references(&self, replicas: &[usize]) -> Vec<MasterReference<'_, 'a>> {
        let mut all = Vec::new();
        for process in replicas.iter().map(|&i| &self.servers[i]) {
            all.push(MasterReference { process, address: process.master.clone(), name: None });
        }
        for process in &self.sentinels {
            let mut monitors = process.server.sentinel_lines("monitor").peekable();
            if monitors.peek().is_none() && process.server.is_incomplete {
                all.push(MasterReference { process, address: None, name: None });
            }
            for monitor in monitors {
                if let [name, host, port, ..] = monitor {
                    let address = Some(ComposeAddress::new(host, port));
                    all.push(MasterReference { process, address, name: Some(name) });
                }
            }
        }
        all
    }

    /// Returns the master at the top of a server's chain, unless the chain is broken or a circle.
    fn top_master(&self, mut server: usize) -> Option<usize> {
        for _ in 0..self.servers.len() {
            let process = &self.servers[server];
            match &process.master {
                Some(address) => server = self.resolve(address, process.container)?,
                None if process.server.is_cluster_node() || self.assigned.contains(&server) => {
                    break;
                }
                None => return Some(server),
            }
        }
        None
    }
}

fn leaves_loopback(address: &ComposeAddress) -> bool {
    !is_loopback(&address.host) && !is_unknown(&address.host)
}

/// Returns whether redis-cli is known not to have the password of a node.
fn lacks_password(creation: &Creation, node: &ServerCopy<'_>) -> bool {
    let Some(required) = node.server.word("requirepass").filter(|it| !it.is_empty()) else {
        return false;
    };
    let may_match = |given: &String| given == required || is_unknown(given) || is_unknown(required);
    node.has_known_logins()
        && node.server.line(USER).is_none()
        && !creation.password.as_ref().is_some_and(may_match)
}

/// Says why a replica or sentinel was given this master, although no address says so.
fn guess(process: &ServerCopy<'_>, address: Option<&ComposeAddress>, master: &str) -> String {
    let is_computed = address.is_some_and(ComposeAddress::is_computed);
    match address.map(ComposeAddress::shown) {
        _ if is_computed => tr!(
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
