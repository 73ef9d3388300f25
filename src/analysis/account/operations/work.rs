//! The commands whose work goes on after their reply, and the events that end it.

use std::sync::Arc;

use super::{Failure, Progress};
use engine::redis::tools::cli::is_endless;
use engine::trace::sentinel::Kind;
use engine::trace::text::log_line;
use engine::trace::{Fact, Names};
use slot::{SLOTS, SlotSet};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Work {
    /// CLUSTER FAILOVER.
    Takeover,
    /// FAILOVER.
    Handover,
    /// SENTINEL FAILOVER of this master name.
    SentinelFailover(Arc<str>),
    /// CLUSTER MIGRATION IMPORT. Redis retries it until it is cancelled.
    Import(Box<SlotSet>),
    /// CLUSTER MIGRATESLOTS. Valkey does not retry it.
    Export(Box<SlotSet>),
    /// It has no reply unless it fails.
    Shutdown,
    /// A command such as SUBSCRIBE. It is done with its first reply, although redis-cli goes on.
    Listen,
}

impl Work {
    pub fn of(command: &str) -> Option<Work> {
        let words = Vec::from_iter(command.split(' '));
        let is = |index: usize, word: &str| {
            words.get(index).is_some_and(|given| given.eq_ignore_ascii_case(word))
        };
        let is_abort = (1..words.len()).any(|index| is(index, "abort"));
        if is(0, "cluster") && is(1, "failover") {
            Some(Work::Takeover)
        } else if is(0, "failover") && !is_abort {
            Some(Work::Handover)
        } else if is(0, "sentinel") && is(1, "failover") {
            Some(Work::SentinelFailover((*words.get(2)?).into()))
        } else if is(0, "cluster") && is(1, "migration") && is(2, "import") {
            Some(Work::Import(slot_pairs(&words)))
        } else if is(0, "cluster") && is(1, "migrateslots") {
            Some(Work::Export(slot_pairs(&words)))
        } else if is(0, "shutdown") && !is_abort {
            Some(Work::Shutdown)
        } else {
            is_endless(words[0]).then_some(Work::Listen)
        }
    }

    pub fn slots(&self) -> Option<&SlotSet> {
        if let Work::Import(slots) | Work::Export(slots) = self { Some(slots) } else { None }
    }

    /// Returns whether a fact of the command's node shows that it has begun a failover. That may
    /// be over before the reply arrives.
    pub fn is_begun_by(&self, fact: &Fact) -> bool {
        match (self, fact) {
            (Work::Takeover, Fact::ManualAccepted { .. } | Fact::TakingOver) => true,
            (Work::Handover, Fact::FailoverRequested { .. }) => true,
            (Work::SentinelFailover(group), Fact::Sentinel(told)) => {
                told.event == Kind::TryFailover && told.group() == Some(group)
            }
            _ => false,
        }
    }

    /// Returns the outcome of a failover, if this fact of the command's node ends it.
    pub fn outcome_by(&self, fact: &Fact, names: &impl Names) -> Option<Progress> {
        let reason = match (self, fact) {
            (Work::Takeover, Fact::Promoted { .. })
            | (Work::Handover, Fact::PartialResync { .. } | Fact::FullResync { .. }) => {
                return Some(Progress::Done);
            }
            // A replica that gets another master drops its failover without a word.
            (
                Work::Takeover,
                Fact::ManualTimedOut
                | Fact::Reconfigured { .. }
                | Fact::MigratingTo { .. }
                | Fact::SubReplica { .. },
            ) => log_line(fact, names)?.1.into(),
            (Work::Handover, Fact::FailoverAborted { why, .. }) => (*why).into(),
            (Work::SentinelFailover(group), Fact::Sentinel(told))
                if told.group() == Some(group) =>
            {
                match told.event {
                    Kind::Switch => return Some(Progress::Done),
                    Kind::AbortNotElected
                    | Kind::AbortNoGoodSlave
                    | Kind::AbortSlaveTimeout
                    | Kind::AbortMasterTimeout
                    | Kind::Reset
                    | Kind::MonitorRemoved => told.event.name().into(),
                    _ => return None,
                }
            }
            _ => return None,
        };
        Some(Progress::Failed(Failure::Abandoned(reason)))
    }
}

/// Returns whether a replica drops its CLUSTER FAILOVER for this command, which it does not log.
pub(super) fn cancels_takeover(command: &str) -> bool {
    let command = command.to_ascii_uppercase();
    command.starts_with("CLUSTER REPLICATE") || command.starts_with("CLUSTER RESET")
}

/// Reads the numbers in a command as the first and the last slots of ranges.
fn slot_pairs(words: &[&str]) -> Box<SlotSet> {
    let numbers = Vec::from_iter(words.iter().filter_map(|word| slot_number(word)));
    let mut slots = Box::new(SlotSet::EMPTY);
    for &[first, last] in numbers.as_chunks::<2>().0 {
        if first <= last {
            slots.insert_range(first..=last);
        }
    }
    slots
}

/// Reads the ranges of a fact, such as `0-99 200`.
pub(super) fn slot_ranges(text: &str) -> SlotSet {
    let mut slots = SlotSet::EMPTY;
    for range in text.split([' ', ',']) {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        if let Some((first, last)) = slot_number(first).zip(slot_number(last)) {
            slots.insert_range(first..=last);
        }
    }
    slots
}

fn slot_number(word: &str) -> Option<u16> {
    word.parse().ok().filter(|&slot| slot < SLOTS)
}
