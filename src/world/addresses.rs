//! A hash map from addresses to hosts.

use crate::base::rng;
use crate::redis::Addr;
use crate::trace::HostId;

/// A host, and whether the address is its cluster bus port.
type Who = (HostId, bool);

/// A hash table from addresses to hosts, kept at most half full. Lookups must be fast, because every node tries to reconnect to
/// each down node ten times a second.
#[derive(Clone, Debug, Default)]
pub struct Addresses {
    places: Vec<Option<(Addr, Who)>>,
    len: usize,
}

impl Addresses {
    /// Returns the index of the bucket that holds the address, or of the empty bucket where it would be inserted.
    fn place(&self, addr: Addr) -> usize {
        let last = self.places.len() - 1;
        // Fibonacci hashing spreads consecutive addresses evenly, so that they rarely collide.
        let mut place = (addr.number().wrapping_mul(rng::STEP) >> (last as u64).leading_zeros()) as usize;
        while self.places[place].is_some_and(|(other, _)| other != addr) {
            place = (place + 1) & last;
        }
        place
    }

    #[inline]
    pub fn get(&self, addr: Addr) -> Option<Who> {
        if self.places.is_empty() {
            return None;
        }
        self.places[self.place(addr)].map(|(_, who)| who)
    }

    pub fn insert(&mut self, addr: Addr, who: Who) {
        if self.places.len() < 2 * (self.len + 1) {
            self.rebuild(2 * self.places.len().max(4), |_| true);
        }
        let place = self.place(addr);
        self.len += usize::from(self.places[place].is_none());
        self.places[place] = Some((addr, who));
    }

    /// Removes all addresses of a host.
    pub fn remove(&mut self, host: HostId) {
        self.rebuild(self.places.len(), |(other, _)| other != host);
    }

    fn rebuild(&mut self, places: usize, stays: impl Fn(Who) -> bool) {
        let old = std::mem::replace(&mut self.places, vec![None; places]);
        self.len = 0;
        for (addr, who) in old.into_iter().flatten().filter(|&(_, who)| stays(who)) {
            let place = self.place(addr);
            self.places[place] = Some((addr, who));
            self.len += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removes_all_addresses_of_a_host() {
        let addr = |i: u32| Addr { ip: i.into(), port: (i % 7) as u16 };
        let mut all = Addresses::default();
        assert_eq!(all.get(addr(1)), None);
        (0..100).for_each(|i| all.insert(addr(i), (HostId(i / 2), i % 2 == 1)));
        all.insert(addr(5), (HostId(5), false));
        all.remove(HostId(7));
        for i in 0..101 {
            let expected = match i {
                5 => Some((HostId(5), false)),
                14 | 15 | 100 => None,
                _ => Some((HostId(i / 2), i % 2 == 1)),
            };
            assert_eq!(all.get(addr(i)), expected, "{i}");
        }
    }
}
