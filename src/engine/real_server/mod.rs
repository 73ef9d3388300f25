//! The interface between a world and a real server that runs on its clock.
//!
//! A node whose rules name an [`Executable`] runs that program instead of the model. The world
//! (`world::real`) gives it turns through a [`Machine`], in the words of [`wire`]. `preload`
//! implements the machine with a process of the operating system. The folder `library` is the other
//! end of the wire: a crate that is preloaded into that process.

pub mod wire;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use crate::base::{Error, Release};
use wire::Note;

/// A redis-server or valkey-server.
#[derive(Clone, Debug)]
pub struct Executable {
    pub path: PathBuf,
    pub release: Release,
    /// The first digits of the SHA-256 of the file.
    pub hash: String,
    /// Whether it knows [`PROTECTED_BUS`].
    pub protects_bus: bool,
    /// The program that a node runs after a restart with another version.
    pub upgrade: Option<Arc<Executable>>,
    pub new_machine: NewMachine,
}

/// Builds after Redis 8.10 only start a cluster node without TLS if this directive is `no`. Builds
/// that lack it reject it, and their version number does not always tell.
pub const PROTECTED_BUS: &str = "cluster-bus-port-protected-mode";

/// Returns whether a server knows [`PROTECTED_BUS`], given the contents of its file.
pub fn protects_bus(program: &[u8]) -> bool {
    memchr::memmem::find(program, PROTECTED_BUS.as_bytes()).is_some()
}

pub type NewMachine = fn() -> Result<Box<dyn Machine>, Error>;

impl Executable {
    /// Returns a name such as `Redis 7.0.15`.
    pub fn title(&self) -> String {
        format!("{} {}", self.release.title(), self.release.version_text())
    }
}

impl PartialEq for Executable {
    fn eq(&self, other: &Executable) -> bool {
        self.hash == other.hash && self.upgrade == other.upgrade
    }
}

/// Names the program by version and hash, such as `redis-7.0.15+4f1c09ab`. An upgrade follows after
/// two dots.
impl fmt::Display for Executable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}+{}", self.release.server(), self.release.version_text(), self.hash)?;
        match &self.upgrade {
            Some(upgrade) => write!(f, "..{upgrade}"),
            None => Ok(()),
        }
    }
}

/// How a process ended without being killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Exited(i32),
    Signalled(i32),
    /// It did not finish its turn within this many seconds of real time.
    Spinning(u64),
}

/// The real part of one host: a folder that outlasts restarts, a log, and at most one process.
/// Dropping it ends the process and removes the files.
pub trait Machine: fmt::Debug + Send {
    /// Starts a process, which waits for its first turn.
    fn start(&mut self, program: &Executable, arguments: &[&str]) -> Result<(), Error>;

    /// Gives the process a turn. Returns its notes, and how it has ended, if it has.
    fn turn(&mut self, notes: &[Note]) -> (Vec<Note>, Option<End>);

    fn kill(&mut self);

    /// Returns what the processes have logged, from this byte on.
    fn log_from(&mut self, offset: u64) -> Vec<u8>;

    fn read_file(&self, name: &str) -> Option<Vec<u8>>;

    fn write_file(&mut self, name: &str, content: &[u8]) -> Result<(), Error>;

    /// Removes a file or a folder. Returns whether it existed.
    fn remove_file(&mut self, name: &str) -> bool;

    /// Puts all that the files hold on the disk, as the kernel does from time to time.
    fn write_back(&mut self);

    /// Cuts off what is not on the disk, as a power loss does. Returns the number of bytes.
    fn lose_unsynced(&mut self) -> u64;

    /// Removes all files but the log.
    fn wipe(&mut self) -> Result<(), Error>;
}
