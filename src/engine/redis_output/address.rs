//! The address of a real process, as replies, prompts and URLs give it.

use std::fmt;
use std::net::IpAddr;

use super::NodeLine;

/// The port to which redis-cli connects by default.
pub const DEFAULT_PORT: u16 = 6379;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// A name or an IP address, without brackets.
    pub host: String,
    pub port: u16,
}

impl Address {
    /// Parses `host:port`. An IPv6 address may have brackets.
    pub fn parse(text: &str) -> Option<Address> {
        let (host, port) = text.rsplit_once(':')?;
        let host = host.trim_matches(['[', ']']);
        if host.is_empty() {
            return None;
        }
        Some(Address { host: host.into(), port: port.parse().ok()? })
    }

    /// Returns the host and port of `redis://user:password@host:port/0`.
    pub fn in_url(url: &str) -> Option<Address> {
        let (_, rest) = url.split_once("://")?;
        let place = rest.rsplit('@').next()?.split('/').next()?;
        if place.ends_with(']') || !place.contains(':') {
            return Address::parse(&format!("{place}:{DEFAULT_PORT}"));
        }
        Address::parse(place)
    }

    /// Returns the address in a line of CLUSTER NODES, if it has one.
    pub fn of_node(node: &NodeLine) -> Option<Address> {
        let (port, _uses_tls) = node.client_port();
        Address::parse(&format!("{}:{port}", node.ip))
    }

    /// Returns whether the host is an IP address by which other hosts can know the process.
    pub fn is_remote_ip(&self) -> bool {
        self.host.parse::<IpAddr>().is_ok() && !self.is_loopback()
    }

    pub fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host.contains(':') {
            return write!(f, "[{}]:{}", self.host, self.port);
        }
        write!(f, "{}:{}", self.host, self.port)
    }
}

/// Returns whether the address is loopback or unspecified (`0.0.0.0`), so it does not identify a
/// host.
pub fn is_loopback(ip: &str) -> bool {
    let is_here = |ip: IpAddr| ip.is_loopback() || ip.is_unspecified();
    ip.eq_ignore_ascii_case("localhost") || ip.parse().is_ok_and(is_here)
}
