//! Deprecated aliases for items in `base`.

pub use crate::base::localized as said;

pub type Said = crate::base::Localized;

pub mod lang {
    pub use super::{Said, said};
}

/// The methods of [`Address`](crate::base::Address), for addresses that are stored in an
/// `Ipv4Addr`.
pub mod address {
    use std::{net::Ipv4Addr, sync::Arc};

    use crate::base::Address;

    pub fn read(text: &str) -> Option<Ipv4Addr> {
        Address::parse_ip(text).map(Ipv4Addr::from)
    }

    pub fn host(text: &str) -> Ipv4Addr {
        Address::parse(text).into()
    }

    pub fn told(text: &str) -> Option<Ipv4Addr> {
        Address::from_reply(text).map(Ipv4Addr::from)
    }

    pub fn name(ip: Ipv4Addr) -> Option<Arc<str>> {
        Address::from(ip).host_name().map(Arc::from)
    }

    pub fn shown(ip: Ipv4Addr) -> String {
        Address::from(ip).to_string()
    }

    pub fn show(ip: Ipv4Addr, out: &mut String) {
        out.push_str(&shown(ip));
    }

    pub fn after(ip: Ipv4Addr, n: u32) -> Ipv4Addr {
        Address::from(ip).after(n).into()
    }

    pub fn is_loopback(ip: Ipv4Addr) -> bool {
        Address::from(ip).is_loopback()
    }
}
