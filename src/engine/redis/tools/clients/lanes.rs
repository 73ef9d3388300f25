//! The commands that an application has in flight. Each occupies a lane.

use super::Outcome;
use std::ops::{Index, IndexMut};

use super::history::{LONG_WAIT, Setback};
use super::links::LinkId;
use super::topology::{NO_INDEX, Node};
use crate::base::NodeTime;
use crate::trace::client_error;

/// What the command in a lane is waiting for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Activity {
    #[default]
    Free,
    /// Think time between two of a worker's commands.
    Thinking,
    /// Pausing before a retry.
    Sleeping,
    NeedsMap,
    /// Waiting for a connection to open.
    Connecting,
    Sent,
    /// The write succeeded, and WAIT was sent.
    WaitSent,
}

/// The state of one in-flight command.
#[derive(Clone, Debug, Default)]
pub(super) struct Lane {
    pub stage: Activity,
    /// Incremented with each attempt. Replies to earlier attempts are ignored.
    pub serial: u32,
    pub key: u32,
    /// For a write, its sequence number. For a read, the sequence number of the key's last
    /// acknowledged write when the read began.
    pub version: u32,
    pub is_write: bool,
    pub slot: u16,
    /// The target node for the current or next attempt.
    pub node: Node,
    pub link: LinkId,
    pub deadline: NodeTime,
    pub asking: bool,
    pub retries: u32,
    pub redirections: u32,
    /// Number of consecutive failures.
    pub failures: u32,
    /// Whether an earlier attempt got no reply. In that case, the command may already have been
    /// executed.
    pub maybe_executed: bool,
    pub began: NodeTime,
}

/// A deadline that never expires.
pub(super) const NEVER: NodeTime = NodeTime(u64::MAX);

impl Lane {
    pub fn idle() -> Lane {
        Lane { node: NO_INDEX, deadline: NEVER, ..Lane::default() }
    }

    /// Returns what has held up a command that ends now, with this error if it has failed.
    pub fn setback(&self, outcome: Outcome, error: &str, now: NodeTime) -> Option<Setback> {
        let has_waited = now.since(self.began) >= LONG_WAIT;
        match outcome {
            Outcome::Acked => has_waited.then_some(Setback::Waited),
            _ if error == client_error::TOO_FEW_REPLICAS => Some(Setback::Unconfirmed),
            _ if error.starts_with("READONLY") => Some(Setback::ReadOnly),
            _ if has_waited && error == client_error::TIMEOUT => Some(Setback::Waited),
            Outcome::Unknown if has_waited => Some(Setback::Waited),
            Outcome::Unknown | Outcome::Refused => Some(Setback::Failed),
        }
    }

    pub fn is_in_flight(&self) -> bool {
        !matches!(self.stage, Activity::Free | Activity::Thinking)
    }

    /// Returns whether the command is waiting for `link` to connect.
    pub fn waits_for(&self, link: LinkId) -> bool {
        self.stage == Activity::Connecting && self.link == link
    }

    /// Returns whether the command is waiting for a connection or for a reply.
    pub fn can_time_out(&self) -> bool {
        matches!(self.stage, Activity::Connecting | Activity::Sent | Activity::WaitSent)
    }
}

/// Identifies an entry of [`Lanes`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LaneId(u32);

/// Grows to the largest number of commands that were in flight at once.
#[derive(Clone, Debug, Default)]
pub(super) struct Lanes {
    lanes: Vec<Lane>,
    free: Vec<LaneId>,
}

impl Lanes {
    /// Returns a free lane, unless `limit` lanes are in use.
    pub fn take_free(&mut self, limit: u32) -> Option<LaneId> {
        let count = self.lanes.len() as u32;
        if self.free.is_empty() && count < limit {
            self.lanes.push(Lane::idle());
            return Some(LaneId(count));
        }
        self.free.pop()
    }

    pub fn release(&mut self, lane: LaneId) {
        self.free.push(lane);
    }

    pub fn ids(&self) -> impl Iterator<Item = LaneId> + use<> {
        (0..self.lanes.len() as u32).map(LaneId)
    }

    pub fn iter(&self) -> impl Iterator<Item = &Lane> {
        self.lanes.iter()
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut Lane> {
        self.lanes.iter_mut()
    }
}

impl Index<LaneId> for Lanes {
    type Output = Lane;

    fn index(&self, lane: LaneId) -> &Lane {
        &self.lanes[lane.0 as usize]
    }
}

impl IndexMut<LaneId> for Lanes {
    fn index_mut(&mut self, lane: LaneId) -> &mut Lane {
        &mut self.lanes[lane.0 as usize]
    }
}
