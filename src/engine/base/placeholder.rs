//! Stores any [`Address`] in the public fields and parameters whose type is [`Ipv4Addr`].
//!
//! Other programs depend on the type of `NodeSpec::ip`, `ClientPlan::ip`, `Host::ip`,
//! `Action::Move::ip`, `sentinel::Place::ip`, the addresses in a `Fact`, `Names::ip` and
//! `World::add_client`. There, an IPv6 address or a host name is represented by a placeholder in
//! 240.0.0.0/4, a range that no machine uses.
//!
//! Such a value may be copied to another of these fields, or tested for equality with one. For
//! anything else, convert it first with `Address::from`. New fields are an [`Address`].

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::{PoisonError, RwLock};

use serde::{Serialize as _, Serializer};

use super::{Address, rng::mix};

/// The first placeholder, 240.0.0.0.
const FIRST: u32 = 0xf000_0000;

/// The address behind each placeholder that this process has used.
static ADDRESSES: RwLock<BTreeMap<u32, Address>> = RwLock::new(BTreeMap::new());

/// Returns an IPv4 address unchanged, and a placeholder for any other address.
impl From<Address> for Ipv4Addr {
    fn from(address: Address) -> Ipv4Addr {
        if let Address::V4(ip) = address {
            return ip;
        }
        let text = address.to_string();
        let hash = text.bytes().fold(text.len() as u64, |hash, byte| mix(hash ^ u64::from(byte)));
        let mut number = FIRST | (hash >> 36) as u32;
        let mut addresses = ADDRESSES.write().unwrap_or_else(PoisonError::into_inner);
        // Skip 255.255.255.255, which is a real address, and placeholders that are taken. After a
        // collision, the result depends on which address this process saw first.
        while number == u32::MAX || addresses.get(&number).is_some_and(|other| *other != address) {
            number = FIRST | number.wrapping_add(1);
        }
        addresses.insert(number, address);
        Ipv4Addr::from_bits(number)
    }
}

/// Returns the address behind a placeholder, and any other IPv4 address unchanged.
impl From<Ipv4Addr> for Address {
    fn from(ip: Ipv4Addr) -> Address {
        if ip.to_bits() < FIRST {
            return Address::V4(ip);
        }
        let addresses = ADDRESSES.read().unwrap_or_else(PoisonError::into_inner);
        addresses.get(&ip.to_bits()).copied().unwrap_or(Address::V4(ip))
    }
}

/// Serialises a field that may hold a placeholder.
pub(crate) fn serialize<S: Serializer>(ip: &Ipv4Addr, serializer: S) -> Result<S::Ok, S::Error> {
    Address::from(*ip).serialize(serializer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_address_survives_the_round_trip() {
        for text in ["10.0.0.1", "255.255.255.255", "fd00::1", "::1", "redis-0.redis.svc"] {
            let address = Address::parse(text);
            let ip = Ipv4Addr::from(address);
            assert_eq!(Address::from(ip), address);
            assert_eq!(Ipv4Addr::from(address), ip, "the placeholder stays the same");
        }
        assert_eq!(Ipv4Addr::from(Address::LOCALHOST), Ipv4Addr::LOCALHOST);
    }
}
