//! Decides how much of a portrait to renew after a turn. A whole one costs a fork.

use super::{Freshness, files};
use crate::base::{Dur, SimTime};
use crate::real_server::wire::Note;
use crate::trace::{Fact, HostId, LogLevel};
use crate::world::World;

/// How much of a process's state comes with a line of its log, the least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Change {
    Nothing,
    /// Maybe something, because no fact is known for the line.
    Unknown,
    /// Something that a cluster node saves in nodes.conf.
    Table,
    /// Something that only the process can tell.
    Anything,
}

impl Change {
    pub fn of(fact: &Fact, level: LogLevel) -> Change {
        match fact {
            Fact::Pfail { .. } => Change::Anything,
            Fact::FailQuorum { .. }
            | Fact::FailMessage { .. }
            | Fact::FailCleared { .. }
            | Fact::RoleSeen { .. }
            | Fact::ReplacedReturned { .. }
            | Fact::ElectionStarted { .. }
            | Fact::VoteGranted { .. } => Change::Table,
            // The line itself says what has changed.
            Fact::StateChanged { .. } => Change::Nothing,
            Fact::Reported { .. }
            | Fact::ReportedBack { .. }
            | Fact::SyncStarted
            | Fact::CantFailover { .. }
            | Fact::VotesCounted { .. }
            | Fact::VoteDenied { .. }
            | Fact::ElectionScheduled { .. }
            | Fact::RankUpdated { .. }
            | Fact::ShardRankUpdated { .. }
            | Fact::BestRanked
            | Fact::ManualOffset { .. }
            | Fact::DownBecause { .. }
            | Fact::SentinelNote(_) => Change::Nothing,
            _ if level == LogLevel::Debug => Change::Nothing,
            _ => Change::Anything,
        }
    }
}

/// How much of a portrait is renewed after a turn.
#[derive(Clone, Copy)]
pub(super) enum PortraitUpdate {
    Nothing,
    /// The table of nodes, from nodes.conf.
    Table,
    Whole,
}

/// Limits the portraits for unknown lines, of which Valkey logs several for each slot of a reshard.
#[derive(Clone, Debug, Default)]
pub(super) struct LookBudget {
    left: u32,
    until: SimTime,
}

impl LookBudget {
    const PER_SECOND: u32 = 20;

    fn take_one(&mut self, now: SimTime) -> bool {
        if now >= self.until {
            *self = LookBudget { left: LookBudget::PER_SECOND, until: now + Dur::secs(1) };
        }
        let has_one = self.left > 0;
        self.left = self.left.saturating_sub(1);
        has_one
    }
}

impl World {
    /// Marks what a turn has made stale, and returns how much of the portrait to renew now. `None`
    /// if the host has no process.
    pub(super) fn plan_portrait_update(
        &mut self,
        host: HostId,
        notes: &[Note],
        facts: &[Fact],
        change: Change,
    ) -> Option<PortraitUpdate> {
        let process = self.hosts[host].real.as_mut()?.process.as_mut()?;
        let has_saved = notes.iter().any(saves_configuration);
        let has_changed = match change {
            Change::Nothing => false,
            Change::Unknown => !has_saved && process.looks.take_one(self.now),
            Change::Table => !has_saved,
            Change::Anything => true,
        };
        // Reading a file is much cheaper than the fork for a portrait.
        let is_in_file = process.conf.cluster_enabled;
        // While the deployment forms, there is much change and nobody who looks.
        let is_watched = self.formed_at.is_some();
        if has_changed || has_saved && !(is_in_file && is_watched) {
            process.portrait = Freshness::Wrong;
        }
        process.writes.is_old |=
            has_changed || facts.iter().any(|fact| matches!(fact, Fact::StateChanged { .. }));
        // The checks note whose data a replica has at this moment.
        let has_synced = facts.contains(&Fact::SyncDone);
        let needs_portrait = process.portrait == Freshness::Wrong && (is_watched || has_synced);
        Some(if needs_portrait || self.hosts[host].program.is_none() {
            PortraitUpdate::Whole
        } else if has_saved && is_watched {
            PortraitUpdate::Table
        } else {
            PortraitUpdate::Nothing
        })
    }

    /// Renews a portrait, and adds the changes that it shows to `facts`.
    pub(super) fn update_portrait(
        &mut self,
        host: HostId,
        update: PortraitUpdate,
        facts: &mut Vec<Fact>,
    ) {
        match update {
            PortraitUpdate::Nothing => {}
            PortraitUpdate::Table => {
                add_unlogged(facts, self.repaint_table(host).unwrap_or_default());
                // CLUSTER RESET also ends the replication, which is not in the table.
                if self.server(host).is_some_and(|it| it.is_master() && it.repl.is_replica()) {
                    add_unlogged(facts, self.repaint(host));
                }
            }
            PortraitUpdate::Whole => add_unlogged(facts, self.repaint(host)),
        }
    }
}

fn saves_configuration(note: &Note) -> bool {
    matches!(note, Note::Opened { path } | Note::Sync { path } if files::is_configuration(path))
}

/// Adds the facts that only a portrait shows. They come before the changes of state that they
/// cause.
fn add_unlogged(facts: &mut Vec<Fact>, mut unlogged: Vec<Fact>) {
    unlogged.retain(|fact| !facts.contains(fact));
    let first_consequence = facts
        .iter()
        .position(|fact| matches!(fact, Fact::StateChanged { .. } | Fact::Reconfigured { .. }));
    let mut place = first_consequence.unwrap_or(facts.len());
    // A promotion comes after the victory that leads to it.
    if let Some(victory) =
        facts.iter().rposition(|fact| matches!(fact, Fact::ElectionWon { .. } | Fact::TakingOver))
    {
        place = place.max(victory + 1);
    }
    facts.splice(place..place, unlogged);
}
