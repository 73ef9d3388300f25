//! The servers and sentinels of all containers, with the names by which they are reached.

use super::container::Container;
use super::network::Caller;
use super::placeholders::is_unknown;
use super::server::{ComposeAddress, ServerConfig, is_loopback};
use engine::base::{Error, error};
use scenario::MAX_NODES;
use support::grouped;

/// One running server or sentinel.
#[derive(Clone)]
pub(super) struct ServerCopy<'a> {
    /// The name of its service, with a number if that has several containers.
    pub host: String,
    pub container: &'a Container<'a>,
    pub server: &'a ServerConfig,
    pub port: Option<u16>,
    pub master: Option<ComposeAddress>,
    /// Its other host names and addresses.
    pub names: Vec<&'a str>,
    pub upstream: Upstream,
}

/// What a replica follows, or a sentinel monitors.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Upstream {
    /// The master of its deployment.
    Master,
    Replica {
        host: String,
        port: Option<u16>,
    },
    OwnLoopback {
        port: u16,
    },
}

/// A way in which an address can denote a server.
#[derive(Clone, Copy)]
pub(super) enum AddressMatch {
    LoopbackAndPort,
    NameAndPort,
    SimilarNameAndPort,
    SimilarName,
    PublishedPort,
    Port,
}

impl AddressMatch {
    pub const BEST_FIRST: [AddressMatch; 6] = [
        AddressMatch::LoopbackAndPort,
        AddressMatch::NameAndPort,
        AddressMatch::SimilarNameAndPort,
        AddressMatch::SimilarName,
        AddressMatch::PublishedPort,
        AddressMatch::Port,
    ];
}

impl ServerCopy<'_> {
    /// Returns whether an address that the container `from` uses denotes this server.
    pub fn matches(
        &self,
        address: &ComposeAddress,
        from: &Container<'_>,
        how: AddressMatch,
    ) -> bool {
        let host = address.host.trim_start_matches("tasks.");
        let service = self.container.service;
        let listens = self.port.is_some() && self.port == address.port;
        match how {
            AddressMatch::LoopbackAndPort => {
                listens && is_loopback(host) && service.name == from.service.name
            }
            AddressMatch::NameAndPort => listens && self.names.contains(&host),
            AddressMatch::SimilarNameAndPort => listens && self.has_name_like(host),
            AddressMatch::SimilarName => !is_loopback(host) && self.has_name_like(host),
            AddressMatch::PublishedPort => service.published.iter().any(|mapping| {
                Some(mapping.host) == address.port
                    && self.port.is_none_or(|port| port == mapping.container)
            }),
            AddressMatch::Port => listens,
        }
    }

    pub fn has_name_like(&self, host: &str) -> bool {
        let short = host.split('.').next().unwrap_or(host);
        // Compose puts the project's name before those of containers.
        let numbered = short.replace('_', "-");
        let own = self.host.replace('_', "-");
        self.names.contains(&host)
            || self.names.contains(&short)
            || numbered.ends_with(&format!("-{own}"))
            || numbered.ends_with(&format!("-{own}-1"))
    }

    pub fn is_called(&self, words: [&str; 2]) -> bool {
        name_words(&self.host).iter().any(|word| words.contains(&word.as_str()))
    }

    /// Returns whether its configuration or, if that is missing, its name makes it a replica.
    pub fn is_replica(&self) -> bool {
        self.master.is_some() || self.server.is_incomplete && self.is_called(["slave", "replica"])
    }

    pub fn as_caller(&self) -> Caller<'_> {
        Caller { container: self.container, host: &self.host }
    }

    /// Returns a name that is the same for the processes that share a loopback interface.
    pub fn namespace(&self) -> &str {
        self.container.service.namespace(&self.host)
    }

    /// Returns its port, if it is known to have no other one for TLS.
    pub fn plain_port(&self) -> Option<u16> {
        let has_tls = self.server.word("tls-port").is_some_and(|port| port != "0");
        if has_tls || !self.is_certain() { None } else { self.port }
    }

    /// Returns whether all of its configuration has been read.
    pub fn is_certain(&self) -> bool {
        let container = self.container;
        !self.server.is_incomplete
            && !container.is_uncertain
            && container.service.missing.is_empty()
    }

    pub fn has_known_logins(&self) -> bool {
        self.is_certain() && !self.server.has_unknown_users
    }

    /// Returns whether a sentinel accepts host names, or may do so.
    pub fn resolves_hostnames(&self) -> bool {
        let value =
            self.server.sentinel_lines("resolve-hostnames").last().and_then(|it| it.first());
        value.is_some_and(|value| value.eq_ignore_ascii_case("yes") || is_unknown(value))
            || self.container.image.is_before_6_2()
            || !self.is_certain()
    }
}

/// A placeholder for the server of a container whose program is unknown.
static UNKNOWN_SERVER: ServerConfig = ServerConfig::unknown_server();
static UNKNOWN_SENTINEL: ServerConfig = ServerConfig::unknown_sentinel();

/// Lists the servers of each copy of each container.
pub(super) fn processes<'a>(
    containers: &'a [Container<'a>],
    file: &str,
) -> Result<Vec<ServerCopy<'a>>, Error> {
    let mut all = Vec::new();
    for container in containers {
        let service = container.service;
        let mut servers: Vec<&ServerConfig> = container.servers.iter().collect();
        if servers.is_empty() && container.creations.is_empty() {
            servers.extend(guess_from_name(container));
        }
        let copies = service.copies.unwrap_or(1);
        if copies.saturating_mul(servers.len()).saturating_add(all.len()) > MAX_NODES {
            let most = grouped(MAX_NODES);
            return Err(error!(
                "{file} has more than {most} servers",
                "{file} 中的服务器超过了 {most} 个"
            ));
        }
        for server in servers {
            let names = names_of(container, server);
            let port = server.port();
            for copy in 1..=copies {
                let name = &service.name;
                let host = if copies == 1 { name.clone() } else { format!("{name}-{copy}") };
                container.project.budget.spend(names.len() + server.cost());
                let names = names.clone();
                all.push(ServerCopy {
                    host,
                    container,
                    server,
                    port,
                    master: server.master(),
                    names,
                    upstream: Upstream::Master,
                });
            }
        }
    }
    Ok(all)
}

/// Returns the addresses of a server's container, and those that the server announces.
fn names_of<'a>(container: &Container<'a>, server: &'a ServerConfig) -> Vec<&'a str> {
    let mut names: Vec<&str> = container.service.addresses.iter().map(String::as_str).collect();
    for name in ["cluster-announce-ip", "cluster-announce-hostname", "replica-announce-ip"] {
        names.extend(server.word(name));
    }
    names
}

/// Returns the words of a service's name, without numbers.
fn name_words(name: &str) -> Vec<String> {
    let words = name.split(|c: char| !c.is_alphabetic()).filter(|word| word.len() > 1);
    words.map(str::to_lowercase).collect()
}

/// Guesses from its name what a container runs whose image or script is unknown.
fn guess_from_name(container: &Container<'_>) -> Option<&'static ServerConfig> {
    const PROGRAMS: [&str; 3] = ["redis", "valkey", "sentinel"];
    const ROLES: [&str; 6] = ["master", "primary", "slave", "replica", "node", "cluster"];
    let words = name_words(&container.service.name);
    let is_about_redis = |text: &str| PROGRAMS.iter().any(|word| text.contains(word));
    let is_opaque = !container.image.is_known() || !container.missing.is_empty();
    let is_server = is_opaque
        && words
            .iter()
            .all(|word| PROGRAMS.contains(&word.as_str()) || ROLES.contains(&word.as_str()))
        && (is_about_redis(&container.service.name) || is_about_redis(&container.image.name));
    let is_sentinel = words.iter().any(|word| word == "sentinel");
    is_server.then_some(if is_sentinel { &UNKNOWN_SENTINEL } else { &UNKNOWN_SERVER })
}
