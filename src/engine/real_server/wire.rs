//! What a real process and its world say to each other. The preloaded library compiles this file
//! too, so it uses nothing but the standard library.
//!
//! They take turns. The world sends what has arrived, and ends with [`Note::Run`]. The process runs
//! until it would block, sends what it has done, and ends with [`Note::Wait`].

use std::ffi::CStr;
use std::io::{self, Read};
use std::net::SocketAddrV4;

/// Names a socket for the life of a process. The world chooses odd numbers, and the process even
/// ones.
pub type SocketId = u64;

/// The deadline of a process that only input can wake.
pub const NEVER: u64 = u64::MAX;

/// The folder in which a copy of a process writes its files. See [`Note::OnCopy`].
pub const COPY_FOLDER: &CStr = c"copy";

/// How many picoseconds each byte of a dump takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rates {
    pub dump: u64,
    pub load: u64,
    pub send: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    // ---- to the process ----
    /// The first note that a process gets. `address` has its own IP address.
    Start {
        pid: u64,
        seed: u64,
        address: SocketAddrV4,
    },
    /// A connection has arrived at one of the process's ports.
    Accepted {
        socket: SocketId,
        port: u16,
        peer: SocketAddrV4,
    },
    Connected {
        socket: SocketId,
    },
    Refused {
        socket: SocketId,
    },
    /// So much is unread that the kernel would take no more, or there is room again.
    SendBuffer {
        socket: SocketId,
        is_full: bool,
    },
    /// The answer to [`Note::Resolve`]: an IP address, or nothing if the name is unknown.
    Resolved {
        ip: Vec<u8>,
    },
    /// SIGTERM.
    Terminate,
    /// A copy of the process takes this turn and is then discarded. The process stays as it was.
    OnCopy,
    /// From now on, a call that would block the main thread times out at once.
    Hurry,
    /// Until a process gets this, its work takes no time.
    Rates(Rates),
    /// The disk has become full, or has room again.
    DiskSpace {
        is_full: bool,
    },
    /// All times are in µs. `sync_time` is how long the disk takes to sync a file.
    Run {
        wall_clock: u64,
        monotonic_clock: u64,
        sync_time: u64,
    },

    // ---- in both directions ----
    Data {
        socket: SocketId,
        bytes: Vec<u8>,
    },
    Closed {
        socket: SocketId,
    },

    // ---- from the process ----
    /// The process has started up, and accepts connections.
    Listening,
    Connect {
        socket: SocketId,
        to: SocketAddrV4,
    },
    /// The process has turned off Nagle's algorithm.
    NoDelay {
        socket: SocketId,
    },
    Resolve {
        name: Vec<u8>,
    },
    /// The process has opened a file for writing.
    Opened {
        path: Vec<u8>,
    },
    /// The main thread waits until this file or folder is on the disk.
    Sync {
        path: Vec<u8>,
    },
    /// A file of this length is about to grow.
    Appending {
        inode: u64,
        length: u64,
    },
    /// This much of a file is on the disk.
    Synced {
        inode: u64,
        length: u64,
    },
    Forked,
    /// The main thread writes a dump for this many µs.
    Saving {
        time: u64,
    },
    /// This many bytes have arrived, and the process has not read them.
    Unread {
        socket: SocketId,
        bytes: u64,
    },
    /// The process has made a call that would leave the simulation, and has been ended.
    Unhandled {
        call: Vec<u8>,
    },
    /// `until` is on the monotonic clock.
    Wait {
        until: u64,
    },
}

fn pack(address: SocketAddrV4) -> u64 {
    u64::from(address.ip().to_bits()) << 16 | u64::from(address.port())
}

fn unpack(number: u64) -> SocketAddrV4 {
    SocketAddrV4::new(((number >> 16) as u32).into(), number as u16)
}

impl Note {
    /// Appends the note as five numbers, which are its kind, three fields and the length of its
    /// text, followed by that text.
    pub fn write(&self, out: &mut Vec<u8>) {
        let (kind, fields, text): (u64, [u64; 3], &[u8]) = match self {
            Note::Start { pid, seed, address } => (0, [*pid, *seed, pack(*address)], &[]),
            Note::Accepted { socket, port, peer } => {
                (1, [*socket, u64::from(*port), pack(*peer)], &[])
            }
            Note::Connected { socket } => (2, [*socket, 0, 0], &[]),
            Note::Refused { socket } => (3, [*socket, 0, 0], &[]),
            Note::Resolved { ip } => (4, [0; 3], ip),
            Note::Terminate => (5, [0; 3], &[]),
            Note::OnCopy => (6, [0; 3], &[]),
            Note::Run { wall_clock, monotonic_clock, sync_time } => {
                (7, [*wall_clock, *monotonic_clock, *sync_time], &[])
            }
            Note::Data { socket, bytes } => (8, [*socket, 0, 0], bytes),
            Note::Closed { socket } => (9, [*socket, 0, 0], &[]),
            Note::Connect { socket, to } => (10, [*socket, pack(*to), 0], &[]),
            Note::NoDelay { socket } => (11, [*socket, 0, 0], &[]),
            Note::Resolve { name } => (12, [0; 3], name),
            Note::Opened { path } => (13, [0; 3], path),
            Note::Sync { path } => (14, [0; 3], path),
            Note::Unhandled { call } => (15, [0; 3], call),
            Note::Wait { until } => (16, [*until, 0, 0], &[]),
            Note::Listening => (17, [0; 3], &[]),
            Note::Hurry => (18, [0; 3], &[]),
            Note::SendBuffer { socket, is_full } => (19, [*socket, u64::from(*is_full), 0], &[]),
            Note::Rates(Rates { dump, load, send }) => (20, [*dump, *load, *send], &[]),
            Note::DiskSpace { is_full } => (21, [u64::from(*is_full), 0, 0], &[]),
            Note::Appending { inode, length } => (22, [*inode, *length, 0], &[]),
            Note::Synced { inode, length } => (23, [*inode, *length, 0], &[]),
            Note::Forked => (24, [0; 3], &[]),
            Note::Unread { socket, bytes } => (25, [*socket, *bytes, 0], &[]),
            Note::Saving { time } => (26, [*time, 0, 0], &[]),
        };
        for number in [kind, fields[0], fields[1], fields[2], text.len() as u64] {
            out.extend(number.to_le_bytes());
        }
        out.extend(text);
    }

    /// Reads what [`Note::write`] has written.
    ///
    /// # Errors
    /// If the other side has ended, or does not answer in time.
    pub fn read(from: &mut impl Read) -> io::Result<Note> {
        let mut header = [[0; 8]; 5];
        from.read_exact(header.as_flattened_mut())?;
        let [kind, a, b, c, length] = header.map(u64::from_le_bytes);
        let mut text = Vec::new();
        from.take(length).read_to_end(&mut text)?;
        Ok(match kind {
            0 => Note::Start { pid: a, seed: b, address: unpack(c) },
            1 => Note::Accepted { socket: a, port: b as u16, peer: unpack(c) },
            2 => Note::Connected { socket: a },
            3 => Note::Refused { socket: a },
            4 => Note::Resolved { ip: text },
            5 => Note::Terminate,
            6 => Note::OnCopy,
            7 => Note::Run { wall_clock: a, monotonic_clock: b, sync_time: c },
            8 => Note::Data { socket: a, bytes: text },
            9 => Note::Closed { socket: a },
            10 => Note::Connect { socket: a, to: unpack(b) },
            11 => Note::NoDelay { socket: a },
            12 => Note::Resolve { name: text },
            13 => Note::Opened { path: text },
            14 => Note::Sync { path: text },
            15 => Note::Unhandled { call: text },
            16 => Note::Wait { until: a },
            17 => Note::Listening,
            18 => Note::Hurry,
            19 => Note::SendBuffer { socket: a, is_full: b != 0 },
            20 => Note::Rates(Rates { dump: a, load: b, send: c }),
            21 => Note::DiskSpace { is_full: a != 0 },
            22 => Note::Appending { inode: a, length: b },
            23 => Note::Synced { inode: a, length: b },
            24 => Note::Forked,
            25 => Note::Unread { socket: a, bytes: b },
            26 => Note::Saving { time: a },
            _ => return Err(io::ErrorKind::InvalidData.into()),
        })
    }

    /// Reads the notes of one turn into `notes`.
    ///
    /// # Errors
    /// Like [`Note::read`]. `notes` then has those that came before.
    pub fn read_turn(from: &mut impl Read, notes: &mut Vec<Note>) -> io::Result<()> {
        loop {
            notes.push(Note::read(from)?);
            if let Some(Note::Run { .. } | Note::Wait { .. }) = notes.last() {
                return Ok(());
            }
        }
    }

    /// Returns the bytes of these notes.
    pub fn write_turn(notes: &[Note]) -> Vec<u8> {
        let mut bytes = Vec::new();
        for note in notes {
            note.write(&mut bytes);
        }
        bytes
    }
}
