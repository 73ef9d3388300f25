//! Commands and their arguments, as they appear in client requests and the replication stream.

use std::ops::Deref;

use triomphe::{Arc, HeaderSlice};

use crate::base::Bytes;
use crate::resp::command_len;

/// A command and its arguments. Reference-counted, so cloning is cheap.
#[derive(Clone, Debug)]
pub struct Command(Arc<HeaderSlice<u64, [Bytes]>>);

impl Command {
    /// Returns the length in bytes, which is the same on the wire, in the replication stream and in
    /// an append-only file.
    pub fn wire_len(&self) -> u64 {
        self.0.header
    }
    /// Returns the same command, with a length of at least `bytes` bytes wherever it is sent or
    /// logged.
    pub fn inflated(&self, bytes: u64) -> Command {
        Command(Arc::from_header_and_vec(self.wire_len().max(bytes), self.to_vec()))
    }
    /// Returns whether `self` and `other` share the same allocation.
    pub fn ptr_eq(&self, other: &Command) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl PartialEq for Command {
    fn eq(&self, other: &Command) -> bool {
        **self == **other
    }
}
impl Eq for Command {}

impl Deref for Command {
    type Target = [Bytes];
    fn deref(&self) -> &[Bytes] {
        &self.0.slice
    }
}

impl From<Vec<Bytes>> for Command {
    fn from(words: Vec<Bytes>) -> Command {
        Command(Arc::from_header_and_vec(command_len(&words) as u64, words))
    }
}
impl<const N: usize> From<[Bytes; N]> for Command {
    fn from(words: [Bytes; N]) -> Command {
        Command(Arc::from_header_and_iter(command_len(&words) as u64, words.into_iter()))
    }
}
impl FromIterator<Bytes> for Command {
    fn from_iter<I: IntoIterator<Item = Bytes>>(words: I) -> Command {
        Command::from(words.into_iter().collect::<Vec<_>>())
    }
}

/// Builds a request from words.
pub fn request(words: &[&str]) -> Command {
    words.iter().map(|&w| Bytes::from(w)).collect()
}
