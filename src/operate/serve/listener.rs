//! A node's listening socket. It is closed while the process is down, and drops packets while the
//! node is cut off from the network.

use std::io;
use std::net::{Ipv6Addr, SocketAddr};

use mio::net::{TcpListener, TcpStream};
use mio::{Interest, Registry, Token};
use rustix::net;

/// How a listener responds to connection attempts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reachability {
    Accepts,
    /// The host refuses the connection, as if no process were listening.
    Refuses,
    /// Packets are dropped, so connection attempts time out.
    Silent,
}

/// A listener for a single port.
#[derive(Debug)]
pub struct Listener {
    at: SocketAddr,
    token: Token,
    state: Reachability,
    listener: Option<TcpListener>,
    /// A dummy connection that fills a silent listener's accept queue, so that the kernel drops
    /// further connection attempts.
    filler: Option<TcpStream>,
    /// The listener for the same port of `::1`.
    ipv6: Option<Box<Listener>>,
}

impl Listener {
    /// Returns a listener that refuses connections.
    pub fn closed(at: SocketAddr, token: Token) -> Listener {
        Listener {
            at,
            token,
            state: Reachability::Refuses,
            listener: None,
            filler: None,
            ipv6: None,
        }
    }

    /// Like [`Listener::closed`], but checks that the address is free, without listening on it.
    ///
    /// # Errors
    /// The address is in use or not available.
    pub fn closed_if_free(at: SocketAddr, token: Token) -> io::Result<Listener> {
        support::check_address(at)?;
        Ok(Listener::closed(at, token))
    }

    /// Returns a listener that accepts connections.
    ///
    /// # Errors
    /// The address is in use or not available.
    pub fn open(at: SocketAddr, token: Token, registry: &Registry) -> io::Result<Listener> {
        let mut listener = Listener::closed(at, token);
        listener.set_reachability(Reachability::Accepts, registry)?;
        Ok(listener)
    }

    /// Makes a closed listener cover `::1` as well, whenever that address is available.
    pub fn add_ipv6_loopback(&mut self) {
        let at = SocketAddr::from((Ipv6Addr::LOCALHOST, self.at.port()));
        self.ipv6 = Some(Box::new(Listener::closed(at, self.token)));
    }

    /// Returns the listener's address. If it was bound to port 0, this includes the port that was
    /// assigned.
    pub fn address(&self) -> SocketAddr {
        self.listener.as_ref().and_then(|l| l.local_addr().ok()).unwrap_or(self.at)
    }

    /// Changes how the listener responds to connection attempts.
    ///
    /// # Errors
    /// Fails if another program has bound the address in the meantime.
    pub fn set_reachability(&mut self, state: Reachability, registry: &Registry) -> io::Result<()> {
        if self.state == state {
            return Ok(());
        }
        if let Some(ipv6) = &mut self.ipv6 {
            // Many containers have no IPv6.
            let _ = ipv6.set_reachability(state, registry);
        }
        self.filler = None;
        match state {
            Reachability::Refuses => self.listener = None,
            Reachability::Accepts => {
                // Rebind, because a silent listener's accept queue is full.
                self.listener = None;
                let mut listener = TcpListener::bind(self.at)?;
                registry.register(&mut listener, self.token, Interest::READABLE)?;
                self.listener = Some(listener);
            }
            Reachability::Silent => {
                if self.listener.is_none() {
                    self.listener = Some(TcpListener::bind(self.at)?);
                }
                if let Some(listener) = &mut self.listener {
                    let _ = registry.deregister(listener);
                    net::listen(&*listener, 0)?;
                    self.filler = Some(TcpStream::connect(self.at)?);
                }
            }
        }
        self.state = state;
        Ok(())
    }

    /// Accepts the next pending connection, if any.
    pub fn accept(&self) -> Option<TcpStream> {
        if self.state != Reachability::Accepts {
            return None;
        }
        let Ok((stream, _)) = self.listener.as_ref()?.accept() else {
            return self.ipv6.as_ref()?.accept();
        };
        let _ = stream.set_nodelay(true);
        Some(stream)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_free_address_is_checked_without_accepting_connections() {
        let other = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let at = other.local_addr().expect("its address");
        assert_eq!(
            Listener::closed_if_free(at, Token(0)).expect_err("it is used").kind(),
            io::ErrorKind::AddrInUse
        );
        drop(other);
        let listener = Listener::closed_if_free(at, Token(0)).expect("it is free");
        assert_eq!(listener.state, Reachability::Refuses);
        assert!(std::net::TcpStream::connect(at).is_err());
    }
}
