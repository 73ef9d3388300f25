//! Reserves free ports on loopback, for real and simulated servers.
//!
//! A server may start long after its port was chosen, and may be down for a while. So the UDP port
//! with the same number is held as a lock. Other runs see it, and the kernel releases it however
//! this process ends.

use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::RangeInclusive;
use std::sync::OnceLock;

use engine::base::Error;
use engine::base::error;

const DEFAULT_PORTS: RangeInclusive<u16> = 12_000..=21_999;
/// The distance from a node's port to that of its cluster bus.
const BUS_OFFSET: u16 = 10_000;

/// The port range permitted by the user.
static ALLOWED_PORTS: OnceLock<RangeInclusive<u16>> = OnceLock::new();

/// Reserved ports whose bus ports are also free. By default, they lie outside the kernel's
/// ephemeral port range. They are released on drop.
#[derive(Debug, Default)]
pub struct Ports {
    pub numbers: Vec<u16>,
    locks: Vec<UdpSocket>,
}

impl Ports {
    /// Restricts this process to the given port range. The bus ports are 10000 higher.
    pub fn restrict(range: RangeInclusive<u16>) {
        ALLOWED_PORTS.get_or_init(|| range);
    }

    /// Reserves `count` free ports.
    ///
    /// # Errors
    /// If not enough ports are free.
    pub fn free(count: usize) -> Result<Ports, Error> {
        let mut ports = Ports::default();
        for port in candidates() {
            if ports.reserve(port) && ports.numbers.len() == count {
                return Ok(ports);
            }
        }
        let (first, last) = allowed().into_inner();
        Err(error!(
            "there are no {count} free ports between {first} and {last}",
            "{first} 到 {last} 之间找不到 {count} 个空闲端口"
        ))
    }

    /// Reserves `count` consecutive ports that are free, and that the caller `accepts`.
    ///
    /// # Errors
    /// If there are no such ports.
    pub fn consecutive(count: usize, accepts: impl Fn(u16) -> bool) -> Result<Ports, Error> {
        let mut ports = Ports::default();
        for port in candidates() {
            if ports.numbers.last().is_some_and(|&last| last + 1 != port) {
                ports = Ports::default();
            }
            if accepts(port) && ports.reserve(port) && ports.numbers.len() == count {
                return Ok(ports);
            }
        }
        Err(error!("cannot find {count} consecutive free ports", "找不到 {count} 个连续的空闲端口"))
    }

    /// Returns false if the port is not free.
    fn reserve(&mut self, port: u16) -> bool {
        let Ok(lock) = UdpSocket::bind((Ipv4Addr::LOCALHOST, port)) else { return false };
        if !can_bind(port) || !can_bind(port + BUS_OFFSET) {
            return false;
        }
        self.numbers.push(port);
        self.locks.push(lock);
        true
    }
}

fn allowed() -> RangeInclusive<u16> {
    ALLOWED_PORTS.get().cloned().unwrap_or(DEFAULT_PORTS)
}

/// Each process begins at another port, so that a late client of one run rarely reaches the next.
fn candidates() -> impl Iterator<Item = u16> {
    let (first, last) = allowed().into_inner();
    let offset = std::process::id() % 500 * 16;
    let begin = first + (offset % u32::from(last - first + 1)) as u16;
    (begin..=last).chain(first..begin)
}

fn can_bind(port: u16) -> bool {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok()
}
