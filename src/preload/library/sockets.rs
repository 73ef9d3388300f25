//! TCP over IPv4, and host names. The world carries the bytes.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};

use crate::clock::{self, Time};
use crate::process::{Process, lock, unhandled, wait_for};
use crate::sys::{self, BROKEN, Fd, READABLE, WRITABLE, fail};
use crate::wire::{NEVER, Note, SocketId};

const AF_INET: c_int = 2;
const AF_INET6: c_int = 10;
const SOCK_STREAM: c_int = 1;
const SOL_SOCKET: c_int = 1;
const SO_ERROR: (c_int, c_int) = (SOL_SOCKET, 4);
const SO_RCVTIMEO: (c_int, c_int) = (SOL_SOCKET, 20);
const TCP_NODELAY: (c_int, c_int) = (6, 1);
const EAI_NONAME: c_int = -2;
/// The local port of outgoing connections, which only the process itself sees.
const OUTGOING_PORT: u16 = 40000;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    New,
    Listening,
    Connecting,
    Refused,
    Open,
    ClosedByPeer,
}

#[derive(Default)]
pub struct Socket {
    id: SocketId,
    stage: Stage,
    port: u16,
    peer: Option<SocketAddrV4>,
    received: VecDeque<u8>,
    /// The connections that a listening socket has yet to accept.
    backlog: VecDeque<SocketId>,
    has_no_delay: bool,
    /// How long a blocking read waits, in µs. 0 means forever.
    timeout: u64,
    /// The number of the arrival that made it ready.
    pub ready_since: u64,
}

impl Socket {
    pub fn readiness(&self) -> u32 {
        match self.stage {
            Stage::Listening if !self.backlog.is_empty() => READABLE,
            Stage::Open if self.received.is_empty() => WRITABLE,
            Stage::Open | Stage::ClosedByPeer => READABLE | WRITABLE,
            Stage::Refused => READABLE | WRITABLE | BROKEN,
            _ => 0,
        }
    }
}

pub struct Sockets {
    pub own_ip: Ipv4Addr,
    /// Includes connections that have not been accepted yet.
    by_id: BTreeMap<SocketId, Socket>,
    ids: BTreeMap<Fd, SocketId>,
    last_id: SocketId,
    arrivals: u64,
}

impl Sockets {
    pub const NONE: Sockets = Sockets {
        own_ip: Ipv4Addr::UNSPECIFIED,
        by_id: BTreeMap::new(),
        ids: BTreeMap::new(),
        last_id: 0,
        arrivals: 0,
    };

    pub fn get(&mut self, fd: Fd) -> Option<&mut Socket> {
        self.by_id.get_mut(self.ids.get(&fd)?)
    }

    /// Forgets a socket. Returns the note for its peer, if it has one.
    pub fn close(&mut self, fd: Fd) -> Option<Note> {
        let socket = self.by_id.remove(&self.ids.remove(&fd)?)?;
        socket.peer.map(|_| Note::Closed { socket: socket.id })
    }

    /// Returns a socket at which something arrives.
    fn arrive_at(&mut self, id: SocketId) -> Option<&mut Socket> {
        let socket = self.by_id.get_mut(&id)?;
        self.arrivals += 1;
        if socket.readiness() & READABLE == 0 {
            socket.ready_since = self.arrivals;
        }
        Some(socket)
    }

    fn set_stage(&mut self, id: SocketId, stage: Stage) {
        if let Some(socket) = self.arrive_at(id) {
            socket.stage = stage;
        }
    }

    pub fn take_in(&mut self, note: Note) {
        match note {
            Note::Accepted { socket: id, port, peer } => {
                let listens = |(_, s): &(_, &Socket)| s.stage == Stage::Listening && s.port == port;
                let Some((&listener, _)) = self.by_id.iter().find(listens) else { return };
                let Some(listener) = self.arrive_at(listener) else { return };
                listener.backlog.push_back(id);
                let peer = Some(peer);
                self.by_id
                    .insert(id, Socket { id, stage: Stage::Open, port, peer, ..Socket::default() });
            }
            Note::Data { socket, bytes } => {
                if let Some(socket) = self.arrive_at(socket) {
                    socket.received.extend(bytes);
                }
            }
            Note::Connected { socket } => self.set_stage(socket, Stage::Open),
            Note::Refused { socket } => self.set_stage(socket, Stage::Refused),
            Note::Closed { socket } => self.set_stage(socket, Stage::ClosedByPeer),
            _ => {}
        }
    }
}

/// `struct sockaddr_in`
#[repr(C)]
pub struct CAddress {
    family: u16,
    port: [u8; 2],
    ip: [u8; 4],
    padding: [u8; 8],
}

impl CAddress {
    fn get(&self) -> SocketAddrV4 {
        SocketAddrV4::new(self.ip.into(), u16::from_be_bytes(self.port))
    }
}

unsafe fn put_address(address: SocketAddrV4, to: *mut CAddress, length: *mut u32) -> c_int {
    if !to.is_null() {
        let port = address.port().to_be_bytes();
        *to = CAddress { family: AF_INET as u16, port, ip: address.ip().octets(), padding: [0; 8] };
        *length = size_of::<CAddress>() as u32;
    }
    0
}

/// Calls `action` with a socket and the notes for the world, or fails if `fd` is something else.
fn with_socket(fd: Fd, action: impl FnOnce(&mut Socket, &mut Vec<Note>) -> c_int) -> c_int {
    let Process { sockets, outbox, .. } = &mut *lock();
    match sockets.get(fd) {
        Some(socket) => action(socket, outbox),
        None => fail(sys::ENOTSOCK),
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn socket(family: c_int, kind: c_int, _protocol: c_int) -> Fd {
    if family == AF_INET6 {
        return fail(sys::EAFNOSUPPORT);
    }
    if family != AF_INET || kind & 0xf != SOCK_STREAM {
        unhandled("a socket other than TCP");
    }
    let fd = sys::placeholder(kind);
    let sockets = &mut lock().sockets;
    sockets.last_id += 2;
    let id = sockets.last_id;
    sockets.by_id.insert(id, Socket { id, port: OUTGOING_PORT, ..Socket::default() });
    sockets.ids.insert(fd, id);
    fd
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn bind(fd: Fd, address: *const CAddress, _length: u32) -> c_int {
    with_socket(fd, |socket, _| {
        socket.port = (*address).get().port();
        0
    })
}

#[unsafe(no_mangle)]
pub extern "C" fn listen(fd: Fd, _backlog: c_int) -> c_int {
    with_socket(fd, |socket, outbox| {
        socket.stage = Stage::Listening;
        outbox.push(Note::Listening);
        0
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn accept4(
    fd: Fd,
    peer: *mut CAddress,
    length: *mut u32,
    flags: c_int,
) -> Fd {
    let Some(id) = lock().sockets.get(fd).and_then(|socket| socket.backlog.pop_front()) else {
        return fail(sys::EAGAIN);
    };
    let accepted = sys::placeholder(flags);
    lock().sockets.ids.insert(accepted, id);
    getpeername(accepted, peer, length);
    accepted
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn accept(fd: Fd, peer: *mut CAddress, length: *mut u32) -> Fd {
    accept4(fd, peer, length, 0)
}

/// Even a refusal takes a round trip. If it came at once, Redis would start its failure timer
/// earlier.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn connect(fd: Fd, address: *const CAddress, _length: u32) -> c_int {
    if sys::is_blocking(fd) {
        unhandled("a blocking connect");
    }
    with_socket(fd, |socket, outbox| match socket.stage {
        Stage::New => {
            let to = (*address).get();
            socket.stage = Stage::Connecting;
            socket.peer = Some(to);
            outbox.push(Note::Connect { socket: socket.id, to });
            if socket.has_no_delay {
                outbox.push(Note::NoDelay { socket: socket.id });
            }
            fail(sys::EINPROGRESS)
        }
        Stage::Connecting => fail(sys::EALREADY),
        Stage::Refused => fail(sys::ECONNREFUSED),
        _ => fail(sys::EISCONN),
    })
}

#[unsafe(no_mangle)]
pub extern "C" fn shutdown(fd: Fd, _how: c_int) -> c_int {
    with_socket(fd, |socket, outbox| {
        socket.stage = Stage::ClosedByPeer;
        outbox.push(Note::Closed { socket: socket.id });
        0
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn getpeername(fd: Fd, address: *mut CAddress, length: *mut u32) -> c_int {
    with_socket(fd, |socket, _| match (socket.stage, socket.peer) {
        (Stage::Open | Stage::ClosedByPeer, Some(peer)) => put_address(peer, address, length),
        _ => fail(sys::ENOTCONN),
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn getsockname(fd: Fd, address: *mut CAddress, length: *mut u32) -> c_int {
    let ip = lock().sockets.own_ip;
    with_socket(fd, |socket, _| put_address(SocketAddrV4::new(ip, socket.port), address, length))
}

/// The other options, such as keepalive, make no difference to the world's network.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn setsockopt(
    fd: Fd,
    level: c_int,
    name: c_int,
    value: *const c_void,
    _length: u32,
) -> c_int {
    with_socket(fd, |socket, outbox| {
        if (level, name) == SO_RCVTIMEO {
            let [seconds, microseconds] = *value.cast::<Time>();
            socket.timeout = seconds * 1_000_000 + microseconds;
        } else if (level, name) == TCP_NODELAY && *value.cast::<c_int>() != 0 {
            socket.has_no_delay = true;
            outbox.push(Note::NoDelay { socket: socket.id });
        }
        0
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn getsockopt(
    fd: Fd,
    level: c_int,
    name: c_int,
    value: *mut c_int,
    _length: *mut u32,
) -> c_int {
    with_socket(fd, |socket, _| {
        let is_refused = (level, name) == SO_ERROR && socket.stage == Stage::Refused;
        *value = if is_refused { sys::ECONNREFUSED } else { 0 };
        0
    })
}

pub fn receive(fd: Fd, buffer: &mut [u8]) -> isize {
    let attempt = |process: &mut Process| {
        let socket = process.sockets.get(fd)?;
        if socket.stage == Stage::Refused {
            return Some(fail(sys::ECONNREFUSED));
        }
        let count = buffer.len().min(socket.received.len());
        for (to, byte) in buffer.iter_mut().zip(socket.received.drain(..count)) {
            *to = byte;
        }
        (count > 0 || socket.stage == Stage::ClosedByPeer).then_some(count as isize)
    };
    let patience = lock().sockets.get(fd).map(|socket| (socket.readiness(), socket.timeout));
    let deadline = match patience {
        Some((ready, _)) if ready & READABLE != 0 || !sys::is_blocking(fd) => 0,
        Some((_, timeout)) if timeout > 0 => clock::now() + timeout,
        _ => NEVER,
    };
    wait_for(deadline, attempt).unwrap_or_else(|| fail(sys::EAGAIN))
}

/// The world takes any amount of data, so sending never blocks.
pub fn transmit(fd: Fd, bytes: Vec<u8>) -> isize {
    let count = bytes.len() as isize;
    let result = with_socket(fd, |socket, outbox| match socket.stage {
        Stage::Open | Stage::ClosedByPeer => {
            outbox.push(Note::Data { socket: socket.id, bytes });
            0
        }
        Stage::Connecting => fail(sys::EAGAIN),
        Stage::Refused => fail(sys::ECONNREFUSED),
        Stage::New | Stage::Listening => fail(sys::EPIPE),
    });
    if result == 0 { count } else { -1 }
}

/// The world resolves names. The C library only turns the address into its own structures.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getaddrinfo(
    host: *const c_char,
    service: *const c_char,
    hints: *const c_int,
    result: *mut c_void,
) -> c_int {
    const AI_NUMERICHOST: c_int = 4;
    type Lookup =
        unsafe extern "C" fn(*const c_char, *const c_char, *const c_int, *mut c_void) -> c_int;
    let lookup: Lookup = sys::original(c"getaddrinfo");
    let name = if host.is_null() { c"0.0.0.0" } else { CStr::from_ptr(host) };
    let is_numeric = name.to_string_lossy().parse::<IpAddr>().is_ok();
    // The flags are the first field of the hints.
    if is_numeric || hints.as_ref().is_some_and(|flags| flags & AI_NUMERICHOST != 0) {
        return lookup(host, service, hints, result);
    }
    lock().outbox.push(Note::Resolve { name: name.to_bytes().into() });
    match wait_for(NEVER, |process| process.resolved.take()).map(CString::new) {
        Some(Ok(ip)) if !ip.is_empty() => lookup(ip.as_ptr(), service, hints, result),
        _ => EAI_NONAME,
    }
}
