//! Translates the settings whose effect depends on which processes share an address.

use super::deployment::ComposeDeployment;
use super::network::is_ip;
use super::placeholders::is_unknown;
use super::process::{ServerCopy, Upstream};
use super::server::is_loopback;
use engine::base::{Address, release::REDIS_7_0};
use engine::params::Config;
use engine::redis::access::is_loopback_only;
use scenario::{DEFAULT_PORT, DraftDirectives as Directives};

const FIRST_IP: Address = Address::v4(10, 0, 0, 1);

/// The addresses of a deployment's processes in the scenario.
pub(super) struct Addressing<'a> {
    deployment: &'a ComposeDeployment<'a>,
    /// The address of each node, and then of each sentinel. Empty if no setting depends on them, so
    /// that the scenario runs on loopback.
    pub ips: Vec<String>,
}

impl<'a> Addressing<'a> {
    pub fn of(deployment: &'a ComposeDeployment<'a>) -> Addressing<'a> {
        let mut addressing = Addressing { deployment, ips: Vec::new() };
        let depends_on_them = deployment.processes().any(|process| {
            matches!(process.upstream, Upstream::OwnLoopback { .. })
                || addressing.announces_loopback(process)
                || !restrictions(process).is_empty()
        });
        if !depends_on_them {
            return addressing;
        }
        let mut machines = Vec::new();
        for process in deployment.processes() {
            // Even on the host's network, a connection to its IP address is not one to loopback.
            let machine =
                if deployment.leaves_loopback { &process.host } else { process.namespace() };
            let index = machines.iter().position(|known| *known == machine).unwrap_or_else(|| {
                machines.push(machine);
                machines.len() - 1
            });
            addressing.ips.push(FIRST_IP.after(index as u32).to_string());
        }
        if machines.len() == 1 {
            addressing.ips.clear();
        }
        addressing
    }

    /// Returns the directives of a process that concern addresses.
    pub fn directives(&self, process: &ServerCopy<'a>) -> Directives {
        let mut directives = Directives::new();
        if !self.ips.is_empty() {
            directives = restrictions(process);
        }
        if process.server.is_sentinel {
            return directives;
        }
        if process.upstream != Upstream::Master {
            let (host, port) = self.address(&process.upstream);
            directives.insert("replicaof".into(), format!("{host} {port}"));
        }
        if let Some(announcement) = self.deployment.announcement(process) {
            let setting = announcement.host_setting.into();
            if self.announces_loopback(process) {
                directives.insert(setting, Address::LOCALHOST.to_string());
            } else if let Some(name) = self.unresolved_name(process) {
                directives.insert(setting, name.into());
            }
        }
        directives
    }

    /// Returns the host and the port of a master in the scenario.
    pub fn address(&self, upstream: &Upstream) -> (String, u16) {
        let localhost = Address::LOCALHOST.to_string();
        let mut nodes = self.deployment.nodes.iter();
        let index = match upstream {
            Upstream::OwnLoopback { port } => return (localhost, *port),
            Upstream::Master => None,
            Upstream::Replica { host, port } => {
                nodes.position(|n| n.host == *host && n.port == *port)
            }
        };
        let index = index.unwrap_or(0);
        (self.ips.get(index).cloned().unwrap_or(localhost), DEFAULT_PORT + index as u16)
    }

    /// Returns whether a process tells other containers to reach it at a loopback address.
    pub fn announces_loopback(&self, process: &ServerCopy<'a>) -> bool {
        self.announced_host(process).is_some_and(is_loopback)
            && self.deployment.processes().any(|other| other.namespace() != process.namespace())
    }

    /// Returns the host name that a replica announces, if one of the sentinels does not resolve it.
    pub fn unresolved_name(&self, replica: &ServerCopy<'a>) -> Option<&'a str> {
        let name = self.announced_host(replica).filter(|host| {
            !is_ip(host) && !is_unknown(host) && !replica.container.computed.contains(*host)
        })?;
        let mut sentinels = self.deployment.sentinels.iter();
        sentinels.any(|(sentinel, _)| !sentinel.resolves_hostnames()).then_some(name)
    }

    fn announced_host(&self, process: &ServerCopy<'a>) -> Option<&'a str> {
        self.deployment.announcement(process)?.host
    }
}

/// Returns the directives with which a process refuses other machines.
fn restrictions(process: &ServerCopy<'_>) -> Directives {
    let server = process.server;
    let mut directives = Directives::new();
    let mut conf = Config::default();
    let bind = server.value("bind");
    if let Some(words) = bind {
        conf.bind = words.iter().flat_map(|it| it.split_whitespace()).map(String::from).collect();
    }
    if is_loopback_only(&conf) {
        directives.insert("bind".into(), conf.bind.join(" "));
    }
    // Before Redis 7.0, `bind` turns protected mode off.
    let is_old = !process.container.image.version().version.release().includes(REDIS_7_0);
    let has_password = server.word("requirepass").is_some_and(|password| !password.is_empty());
    let is_exempt = has_password || is_old && bind.is_some();
    if server.is_on("protected-mode") && !is_exempt && process.has_known_logins() {
        directives.insert("protected-mode".into(), "yes".into());
    }
    directives
}
