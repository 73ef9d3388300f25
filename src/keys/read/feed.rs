//! Passes the keys of a list to another thread while they are read, in bounded memory.

use std::sync::mpsc::{self, Receiver, SyncSender};
use std::sync::{Arc, Mutex, PoisonError};

use crate::bench::Workload;

/// A batch is sent when it has this many bytes or keys. Waking the other thread for each key would
/// take longer than all the rest.
const BATCH_SIZE: usize = 32 << 10;

/// All clones share one batch, so the keys stay in their order. The last one sends the rest.
#[derive(Clone)]
pub struct KeyFeed(Arc<Mutex<Batch>>);

struct Batch {
    keys: Workload,
    sender: SyncSender<Workload>,
}

impl KeyFeed {
    pub fn new() -> (KeyFeed, Receiver<Workload>) {
        let (sender, receiver) = mpsc::sync_channel(1);
        let batch = Batch { keys: Workload::new("", []), sender };
        (KeyFeed(Arc::new(Mutex::new(batch))), receiver)
    }

    pub(super) fn add<'a>(&self, keys: impl IntoIterator<Item = &'a [u8]>) {
        let mut batch = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for key in keys {
            batch.keys.push(key);
        }
        if batch.keys.bytes.len().max(batch.keys.len()) >= BATCH_SIZE {
            batch.send();
        }
    }
}

impl Batch {
    fn send(&mut self) {
        let keys = std::mem::replace(&mut self.keys, Workload::new("", []));
        // A receiver that has had enough also ends the input.
        let _ = self.sender.send(keys);
    }
}

impl Drop for Batch {
    fn drop(&mut self) {
        if !self.keys.is_empty() {
            self.send();
        }
    }
}
