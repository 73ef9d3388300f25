//! Docker's networks: where an address leads, and which containers reach each other.

use std::collections::BTreeMap;

use super::container::Container;
use super::defects::Defect;
use super::deployment::ComposeDeployment;
use super::placeholders::is_unknown;
use super::process::ServerCopy;
use super::server::{ComposeAddress, is_loopback};
use super::service::{ComposeService, NetworkMode};
use engine::base::Address;

/// Where a connection to a server's supposed address ends.
pub(super) enum Route {
    /// At the server, as far as the file shows.
    Open,
    /// In the container that it comes from.
    OwnLoopback,
    Broken(Defect),
}

/// A container that connects to servers.
pub(super) struct Caller<'a> {
    pub container: &'a Container<'a>,
    /// See [`ServerCopy::host`].
    pub host: &'a str,
}

impl Caller<'_> {
    /// Follows an address that is meant to be that of `to`. `all` are the file's containers.
    pub fn route(
        &self,
        address: &ComposeAddress,
        to: &ServerCopy<'_>,
        all: &[Container<'_>],
    ) -> Route {
        let service = self.container.service;
        let target = to.container.service;
        let host = &address.host;
        if is_unknown(host) || self.container.is_uncertain {
            return Route::Open;
        }
        let from = self.host.to_string();
        let is_beside = service.namespace(self.host) == to.namespace();
        if is_loopback(host) && !is_beside {
            let is_published = target.published.iter().any(|it| Some(it.host) == address.port);
            let is_on_host = service.network_mode == NetworkMode::Host;
            return if is_published && is_on_host { Route::Open } else { Route::OwnLoopback };
        }
        if !is_loopback(host) && !target.addresses.contains(host) {
            let mut known = all.iter().flat_map(|it| &it.service.addresses);
            if known.any(|name| name.eq_ignore_ascii_case(host)) || may_lead_to(service, host, to) {
                return Route::Open;
            }
            let likely = target.name.clone();
            return Route::Broken(Defect::UnknownHost { from, host: host.clone(), likely });
        }
        if !is_beside && let Some(defect) = self.missing_network(host, to) {
            return Route::Broken(defect);
        }
        match (address.port, to.plain_port()) {
            (Some(given), Some(port)) if given != port => {
                let address = address.shown();
                Route::Broken(Defect::WrongPort { from, address, to: to.host.clone(), port })
            }
            _ => Route::Open,
        }
    }

    /// Checks that one of the addresses of `to` exists in the caller's networks.
    fn missing_network(&self, host: &str, to: &ServerCopy<'_>) -> Option<Defect> {
        let service = self.container.service;
        let target = to.container.service;
        let is_routed = service.network_mode == NetworkMode::Host && is_ip(host);
        if is_routed || service.knows_other_hosts {
            return None;
        }
        let from = self.host.to_string();
        if !share_network(service, target) {
            return Some(Defect::NoCommonNetwork { from, to: to.host.clone() });
        }
        let scopes = Vec::from_iter(target.aliases.iter().filter(|it| it.address == host));
        let is_visible = scopes.is_empty()
            || host == target.name
            || scopes.iter().any(|it| service.networks.contains(&it.network));
        let likely = target.name.clone();
        (!is_visible).then(|| Defect::UnknownHost { from, host: host.into(), likely })
    }
}

/// Returns whether an address that no service has may still lead to a server, for example through
/// the host, or because Docker assigns it.
fn may_lead_to(from: &ComposeService, host: &str, to: &ServerCopy<'_>) -> bool {
    let target = to.container.service;
    if from.knows_other_hosts || from.network_mode == NetworkMode::Host || to.has_name_like(host) {
        return true;
    }
    if !is_ip(host) {
        return host.contains('.');
    }
    let has_static_ip = |network: &String| {
        target.aliases.iter().any(|it| it.network == *network && is_ip(&it.address))
    };
    target.networks.is_empty()
        || !target.published.is_empty()
        || !target.networks.iter().all(has_static_ip)
}

pub(super) fn is_ip(host: &str) -> bool {
    Address::parse_ip(host).is_some()
}

fn share_network(a: &ComposeService, b: &ComposeService) -> bool {
    a.networks.iter().any(|network| b.networks.contains(network))
}

/// Returns the defects in how the processes listen, and in how they reach those that they discover.
pub(super) fn defects(deployment: &ComposeDeployment<'_>) -> Vec<Defect> {
    let mut defects = Vec::new();
    let mut listeners = BTreeMap::new();
    for process in deployment.processes().filter(|process| process.is_certain()) {
        let Some(port) = process.port else { continue };
        if let Some(first) = listeners.insert((process.namespace(), port), &process.host) {
            let second = process.host.clone();
            defects.push(Defect::PortTaken { first: first.clone(), second, port });
        }
    }
    let callers: Vec<&ServerCopy<'_>> = match deployment.masters {
        Some(_) => deployment.nodes.iter().collect(),
        None => deployment.sentinels.iter().map(|(process, _)| process).collect(),
    };
    for to in deployment.processes().filter(|process| process.is_certain()) {
        let Some(announcement) = deployment.announcement(to) else { continue };
        let target = to.container.service;
        if to.server.is_sentinel
            && announcement.host.is_some_and(is_loopback)
            && let Some(port) = announcement.port.or(to.port)
            && let Some(from) =
                callers.iter().find(|it| it.port == Some(port) && it.namespace() != to.namespace())
        {
            let sentinel = from.host.clone();
            let peer = to.host.clone();
            defects.push(Defect::TakesItselfForPeer { sentinel, peer, port });
        }
        // Any other address may lead to a published port.
        if announcement.host.is_some_and(|host| !target.addresses.iter().any(|own| own == host)) {
            continue;
        }
        if let (Some(announced), Some(port)) = (announcement.port, to.plain_port())
            && announced != port
        {
            let setting = announcement.port_setting;
            let host = to.host.clone();
            defects.push(Defect::WrongAnnouncedPort { host, setting, announced, port });
        }
        let is_cut_off = |from: &ComposeService| {
            let uses_host = from.networks.is_empty() || target.networks.is_empty();
            !uses_host && !share_network(from, target)
        };
        if let Some(from) = callers.iter().find(|from| is_cut_off(from.container.service)) {
            defects.push(Defect::NoCommonNetwork { from: from.host.clone(), to: to.host.clone() });
        }
    }
    defects
}
