//! Host addresses: IPv4, IPv6 or a host name, each in four bytes.
//!
//! The engine stores every address as an [`Ipv4Addr`]. An IPv6 address or a host name gets a
//! placeholder in 240.0.0.0/4, a range that no machine uses. A process-wide table maps placeholders
//! back to their text. The placeholder is a hash of the text, so runs stay deterministic.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::{Arc, PoisonError, RwLock};

use super::rng::mix;

/// The first placeholder, 240.0.0.0.
const FIRST: u32 = 0xf000_0000;

static TEXTS: RwLock<BTreeMap<u32, Arc<str>>> = RwLock::new(BTreeMap::new());

/// Returns the placeholder for an IPv6 address or a host name.
fn placeholder(text: &str) -> Ipv4Addr {
    let hash = text.bytes().fold(text.len() as u64, |hash, byte| mix(hash ^ u64::from(byte)));
    let mut number = FIRST | (hash >> 36) as u32;
    let mut texts = TEXTS.write().unwrap_or_else(PoisonError::into_inner);
    // Skip 255.255.255.255, which is a real address, and placeholders that are already taken.
    // Collisions are unlikely unless there are thousands of placeholders.
    while number == u32::MAX || texts.get(&number).is_some_and(|other| **other != *text) {
        number = FIRST | number.wrapping_add(1);
    }
    texts.entry(number).or_insert_with(|| text.into());
    Ipv4Addr::from(number)
}

/// Returns the IPv6 address or host name behind a placeholder, or `None` for a real IPv4 address.
#[inline]
fn text_of(ip: Ipv4Addr) -> Option<Arc<str>> {
    let number = u32::from(ip);
    if number < FIRST {
        return None;
    }
    TEXTS.read().unwrap_or_else(PoisonError::into_inner).get(&number).cloned()
}

/// Parses an IPv4 or IPv6 address.
pub fn read(text: &str) -> Option<Ipv4Addr> {
    Some(match text.parse().ok()? {
        IpAddr::V4(ip) => ip,
        IpAddr::V6(ip) => v6(ip),
    })
}

fn v6(ip: Ipv6Addr) -> Ipv4Addr {
    ip.to_ipv4_mapped().unwrap_or_else(|| placeholder(&ip.to_string()))
}

/// Parses an IP address. Anything else is treated as a host name and gets a placeholder address.
pub fn host(text: &str) -> Ipv4Addr {
    read(text).unwrap_or_else(|| placeholder(text))
}

/// Parses the host in a Redis reply such as MOVED. Returns `None` for an empty host or `?`, which
/// mean "unknown".
pub fn told(text: &str) -> Option<Ipv4Addr> {
    (!matches!(text, "" | "?")).then(|| host(text))
}

/// Returns the host name behind a placeholder, or `None` if `ip` is an IPv4 address or an IPv6
/// placeholder.
#[inline]
pub fn name(ip: Ipv4Addr) -> Option<Arc<str>> {
    text_of(ip).filter(|text| !text.contains(':'))
}

/// Formats the address as Redis prints it.
pub fn shown(ip: Ipv4Addr) -> String {
    let mut text = String::with_capacity("255.255.255.255".len());
    show(ip, &mut text);
    text
}

/// Serialises the address as Redis prints it. Every serialised address field needs this, or it
/// would show the placeholder.
#[cfg(feature = "engine")]
pub(crate) fn serialize<S: serde::Serializer>(ip: &Ipv4Addr, s: S) -> Result<S::Ok, S::Error> {
    s.serialize_str(&shown(*ip))
}

/// Appends the address to `out`. Ten times as fast as `write!`.
pub fn show(ip: Ipv4Addr, out: &mut String) {
    if let Some(text) = text_of(ip) {
        return out.push_str(&text);
    }
    let mut digits = itoa::Buffer::new();
    for (i, part) in ip.octets().into_iter().enumerate() {
        out.push_str(if i > 0 { "." } else { "" });
        out.push_str(digits.format(part));
    }
}

/// Returns the address plus `n`. The placeholder of a host name is returned unchanged.
pub fn after(ip: Ipv4Addr, n: u32) -> Ipv4Addr {
    match text_of(ip).map(|text| text.parse::<Ipv6Addr>()) {
        None => Ipv4Addr::from(u32::from(ip).wrapping_add(n)),
        Some(Ok(ip)) => v6(Ipv6Addr::from(u128::from(ip).wrapping_add(n.into()))),
        Some(Err(_)) => ip,
    }
}

/// Returns whether only processes on the same machine can reach the address.
pub fn is_loopback(ip: Ipv4Addr) -> bool {
    ip.is_loopback() || text_of(ip).is_some_and(|text| &*text == "::1" || &*text == "localhost")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_print_as_they_were_parsed() {
        for text in ["10.0.0.1", "0.0.0.0", "255.255.255.255", "fd00::1", "2001:db8::ff", "::1"] {
            let ip = read(text).expect("an address");
            assert_eq!(shown(ip), text);
            assert_eq!(name(ip), None);
            assert_eq!(read(text), Some(ip), "parsing again gives the same placeholder");
        }
        assert_eq!(read("fd00:0:0::1"), read("fd00::1"));
        assert_eq!(read("redis-0"), None);
        assert_eq!(read("fd00::1::2"), None);
    }

    #[test]
    fn host_names_print_as_they_were_parsed() {
        let ip = host("redis-0.redis.svc");
        assert_eq!(name(ip).as_deref(), Some("redis-0.redis.svc"));
        assert_eq!(shown(ip), "redis-0.redis.svc");
        assert_ne!(ip, host("redis-1.redis.svc"));
        assert_eq!(host("10.0.0.1"), Ipv4Addr::new(10, 0, 0, 1));
    }

    #[test]
    fn after_carries_over_to_the_next_byte() {
        let of = |text| read(text).expect("an address");
        assert_eq!(shown(after(of("10.0.0.255"), 1)), "10.0.1.0");
        assert_eq!(shown(after(of("fd00::9"), 1)), "fd00::a");
        assert!(
            is_loopback(of("::1")) && is_loopback(of("127.0.0.1")) && !is_loopback(of("fd00::1"))
        );
    }
}
