//! Finds out which masters of a run were replaced or restarted.

use super::recap::Recap;
use super::summary::Restart;
use super::{by_command, just_before};
use crate::account::Account;
use crate::account::failovers::{Absence, TracedRun};
use engine::world::World;
use engine::world::probe::stances::Role;

/// The part of a [`Summary`](super::summary::Summary) that words the failovers.
#[derive(Default)]
pub(super) struct MasterFates {
    pub failovers: Vec<Recap>,
    pub attempts: Vec<Recap>,
    pub restarts: Vec<Restart>,
    pub remarks: Vec<String>,
}

impl MasterFates {
    pub fn of(w: &World, account: &Account) -> MasterFates {
        let all = &account.failovers;
        if w.formed_at.is_none() {
            return MasterFates::default();
        }
        let run = TracedRun::of(w);
        let recaps = all.notable().into_iter().map(|record| Recap::of(record, run));
        let (failovers, attempts) = recaps.partition(|recap| recap.successor.is_some());
        MasterFates {
            failovers,
            attempts,
            restarts: restarts(w, &all.absences),
            remarks: by_command::remarks(run, account),
        }
    }
}

fn restarts(w: &World, away: &[Absence]) -> Vec<Restart> {
    let mut restarts = Vec::new();
    for absence in away {
        let master = w.names.host_name(absence.host).to_string();
        let before = w.stances.at(absence.host, just_before(absence.from));
        if let Some(to) = absence.to
            && before.is_none_or(|(_, stance)| !matches!(stance.role, Role::Replica { .. }))
        {
            restarts.push(Restart { master, from: absence.from, to });
        }
    }
    restarts
}
