//! The state of a lane's actors over time, before it is laid out.

use serde::Serialize;

use crate::learn::player::ink::Ink;
use crate::learn::player::stage::Phrase;
use engine::base::SimTime;

/// A state that holds from a time until the next band of its lane begins.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::learn::player::stage) struct Band {
    pub from: SimTime,
    pub label: Phrase,
    pub tone: Tone,
}

/// How a band is filled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Tone {
    /// Nothing unusual.
    Calm,
    /// The actor takes a step of the failover, such as asking or voting.
    Active,
    Doubt,
    Harm,
    /// The actor is the master, in the colour of its shard.
    Owner(Ink),
}
