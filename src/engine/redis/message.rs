//! The messages that programs send each other.

use std::sync::Arc;

use super::bus::packet::Packet;
use super::repl::{BulkPart, stream::StreamChunk};
use super::request::Command;
use crate::resp::{Protocol, Value};

/// A message on a connection.
#[derive(Clone, Debug)]
pub enum Message {
    /// A packet of the cluster bus.
    Bus(Box<Packet>),
    Request(Command),
    Reply(Value),
    /// A Pub/Sub message.
    Published(Command),
    /// A run of commands from the replication stream.
    Stream(StreamChunk),
    /// An empty line sent as a keepalive during a full synchronisation. Masters send it to waiting
    /// replicas, and replicas send it to their master while loading.
    Newline,
    /// A part of a full synchronisation.
    Bulk(Arc<BulkPart>),
    /// What one real program has written to another.
    Bytes(Vec<u8>),
}

impl Message {
    /// Length on the wire in bytes.
    pub fn wire_len(&self) -> u32 {
        match self {
            Message::Bus(packet) => packet.wire_len(),
            Message::Request(words) | Message::Published(words) => words.wire_len() as u32,
            Message::Reply(value) => value.encoded_len(Protocol::Resp2) as u32,
            Message::Stream(stretch) => {
                stretch.iter().map(|(_, command)| command.wire_len()).sum::<u64>() as u32
            }
            Message::Newline => 1,
            Message::Bulk(part) => part.len,
            Message::Bytes(bytes) => bytes.len() as u32,
        }
    }
}
