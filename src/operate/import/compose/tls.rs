//! Finds the connections that use TLS at one end only. TLS itself is not simulated, because it
//! makes no difference where both ends agree.

use super::container::Container;
use super::defects::Defect;
use super::deployment::ComposeDeployment;
use super::placeholders::is_unknown;
use super::process::{ServerCopy, Upstream};
use super::server::{ComposeAddress, Creation};

const REPLICATION: &str = "tls-replication";
const BUS: &str = "tls-cluster";

/// How a connection fails to fit the port that it is made to.
#[derive(Clone, Copy, Debug)]
pub(super) enum TlsMismatch {
    /// The server has no port without TLS.
    NeedsTls,
    /// The server has no port with TLS.
    LacksTls,
    /// The server has both kinds, and this is the right one.
    OtherPort { uses_tls: bool, port: u16 },
}

/// The ports and the TLS settings of a process.
#[derive(Clone, Copy)]
struct Transport {
    plain_port: Option<u16>,
    tls_port: Option<u16>,
    /// Whether it connects to its master with TLS. A sentinel then uses TLS for all connections.
    connects_with_tls: bool,
    has_tls_bus: bool,
}

impl Transport {
    /// Returns `None` unless all of it is known.
    fn of(process: &ServerCopy<'_>) -> Option<Transport> {
        let server = process.server;
        let mut values =
            ["tls-port", REPLICATION, BUS].into_iter().filter_map(|it| server.word(it));
        // `startup` reports a process that has one port for both.
        if !process.is_certain() || values.any(is_unknown) || server.has_port_conflict() {
            return None;
        }
        Some(Transport {
            plain_port: if server.word("port") == Some("0") { None } else { Some(process.port?) },
            tls_port: server.tls_port(),
            connects_with_tls: server.is_on(REPLICATION),
            has_tls_bus: server.is_on(BUS),
        })
    }

    fn port(self, uses_tls: bool) -> Option<u16> {
        if uses_tls { self.tls_port } else { self.plain_port }
    }

    /// Judges a connection to the process. A port that it does not have may be a published one.
    fn mismatch(self, uses_tls: bool, port: Option<u16>) -> Option<TlsMismatch> {
        let other = self.port(!uses_tls)?;
        match self.port(uses_tls) {
            None if uses_tls => Some(TlsMismatch::LacksTls),
            None => Some(TlsMismatch::NeedsTls),
            Some(right) => {
                (port == Some(other)).then_some(TlsMismatch::OtherPort { uses_tls, port: right })
            }
        }
    }
}

/// Judges the connection of a replica or sentinel to the address in its configuration. `all` are
/// the file's containers.
pub(super) fn of_reference(
    from: &ServerCopy<'_>,
    address: &ComposeAddress,
    to: &ServerCopy<'_>,
    all: &[Container<'_>],
) -> Option<Defect> {
    if may_be_proxy(address, to, all) {
        return None;
    }
    let uses_tls = Transport::of(from)?.connects_with_tls;
    let mismatch = Transport::of(to)?.mismatch(uses_tls, address.port)?;
    Some(Defect::OneSidedTls { from: from.host.clone(), to: to.host.clone(), mismatch })
}

/// Judges the connection of `redis-cli --cluster create` to a node.
pub(super) fn of_creation(
    creator: &str,
    creation: &Creation,
    address: &ComposeAddress,
    to: &ServerCopy<'_>,
) -> Option<Defect> {
    let mismatch = Transport::of(to)?.mismatch(creation.uses_tls?, address.port)?;
    Some(Defect::CreationWithOneSidedTls { creator: creator.into(), to: to.host.clone(), mismatch })
}

/// Returns whether an address belongs to another service, which may add or remove TLS.
fn may_be_proxy(address: &ComposeAddress, to: &ServerCopy<'_>, all: &[Container<'_>]) -> bool {
    let has_address = |it: &Container<'_>| it.service.addresses.contains(&address.host);
    !has_address(to.container) && all.iter().any(has_address)
}

/// Returns the defects of the connections between processes that discover each other.
pub(super) fn defects(deployment: &ComposeDeployment<'_>) -> Vec<Defect> {
    let mut known = Vec::new();
    for (index, process) in deployment.processes().enumerate() {
        if let Some(transport) = Transport::of(process) {
            let shard = index % deployment.masters.unwrap_or(1);
            known.push(Member { process, transport, shard });
        }
    }
    if known.iter().all(|it| !it.uses_any_tls()) {
        return Vec::new();
    }
    if deployment.masters.is_some() {
        if let Some(defect) = of_bus(&known) {
            return vec![defect];
        }
    } else if deployment.sentinels.is_empty() {
        return Vec::new();
    }
    // The connections that are only needed after a failover come last.
    let (servers, sentinels): (Vec<&Member<'_, '_>>, Vec<_>) =
        known.iter().partition(|it| !it.process.server.is_sentinel);
    let mut pairs = Vec::new();
    for from in sentinels {
        pairs.extend(known.iter().map(|to| (from, to)));
    }
    for &from in servers.iter().rev() {
        pairs.extend(servers.iter().filter(|to| to.shard == from.shard).map(|&to| (from, to)));
    }
    Vec::from_iter(pairs.into_iter().find_map(|(from, to)| of_discovered(deployment, from, to)))
}

struct Member<'p, 'a> {
    process: &'p ServerCopy<'a>,
    transport: Transport,
    /// The index of its master.
    shard: usize,
}

impl Member<'_, '_> {
    fn uses_any_tls(&self) -> bool {
        let Transport { tls_port, connects_with_tls, has_tls_bus, .. } = self.transport;
        tls_port.is_some() || connects_with_tls || has_tls_bus
    }

    /// An older node announces only the client port that is of the same kind as the bus.
    fn announces_both_ports(&self) -> bool {
        self.process.container.image.version().version.release().has("Redis 7.2")
    }
}

fn of_bus(nodes: &[Member<'_, '_>]) -> Option<Defect> {
    let host = |node: &Member<'_, '_>| node.process.host.clone();
    let with = nodes.iter().find(|node| node.transport.has_tls_bus);
    let without = Vec::from_iter(nodes.iter().filter(|it| !it.transport.has_tls_bus).map(host));
    if let Some(with) = with
        && !without.is_empty()
    {
        return Some(Defect::MixedBus { with: host(with), without });
    }
    let uses_tls = with.is_some();
    let lacking = nodes
        .iter()
        .filter(|it| !it.announces_both_ports() && it.transport.port(uses_tls).is_none());
    let hosts = Vec::from_iter(lacking.map(host));
    (!hosts.is_empty()).then_some(Defect::BusWithoutPort { hosts, uses_tls })
}

/// Judges the connection to the port that a process announces. Any server may become a replica of
/// another one in its shard.
fn of_discovered(
    deployment: &ComposeDeployment<'_>,
    from: &Member<'_, '_>,
    to: &Member<'_, '_>,
) -> Option<Defect> {
    if std::ptr::eq(from.process, to.process) || from.process.upstream != Upstream::Master {
        return None;
    }
    let uses_tls = from.transport.connects_with_tls;
    let announces_tls = if deployment.masters.is_none() {
        to.transport.connects_with_tls && to.transport.tls_port.is_some()
    } else if to.announces_both_ports() {
        uses_tls
    } else {
        to.transport.has_tls_bus
    };
    let is_first_master = std::ptr::eq(to.process, &deployment.nodes[0]);
    let port = match deployment.announcement(to.process) {
        // The sentinels have its address in their configuration.
        None if is_first_master => None,
        Some(announcement) if deployment.masters.is_none() && announcement.port.is_some() => {
            announcement.port
        }
        _ => to.transport.port(announces_tls),
    };
    let mismatch = to.transport.mismatch(uses_tls, port)?;
    let (from, to) = (from.process.host.clone(), to.process.host.clone());
    Some(match mismatch {
        TlsMismatch::OtherPort { .. } => Defect::AnnouncesOtherTransport { from, to, uses_tls },
        _ => Defect::OneSidedTls { from, to, mismatch },
    })
}
