//! The addresses at which programs listen.

use std::fmt;

use super::tools::clients::Discovery;
use crate::base::Address;
use crate::trace::sentinel::Place;

/// An IP address or host name, and a port.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Addr {
    pub ip: Address,
    pub port: u16,
}

impl Addr {
    /// Formats the address as `ip:port`, or `[ip]:port` for IPv6, as in CLIENT LIST and replica
    /// names.
    ///
    /// redis: anet.c anetFormatAddr, sentinel.c announceSentinelAddrAndPort @7.0.15
    pub fn bracketed(self) -> String {
        let ip = self.ip.to_string();
        if ip.contains(':') { format!("[{ip}]:{}", self.port) } else { self.to_string() }
    }
}

/// 0.0.0.0:0, the value of an address that is not known yet.
impl Default for Addr {
    fn default() -> Addr {
        Addr { ip: Address::UNSPECIFIED, port: 0 }
    }
}

impl From<Place> for Addr {
    fn from(place: Place) -> Addr {
        Addr { ip: place.address(), port: place.port }
    }
}

impl fmt::Display for Addr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.ip, self.port)
    }
}

/// Provides the addresses of all nodes, for clients that have no seed addresses.
pub trait ClusterShape {
    fn addresses(&self) -> Vec<Addr>;
    /// Returns how applications find their masters.
    fn discovery(&self) -> Discovery {
        Discovery::Cluster
    }
}
