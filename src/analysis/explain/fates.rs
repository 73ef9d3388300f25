//! Finds out which masters of a run were replaced or restarted.

use super::recap::Recap;
use super::story::just_before;
use super::summary::Restart;
use super::{Absence, Failover, absences, analyse, by_command, sentinel};
use engine::base::Id as _;
use engine::trace::{Event, Fact};
use engine::world::World;
use engine::world::probe::stances::Role;

/// The part of a [`Summary`](super::summary::Summary) that depends on the kind of deployment.
#[derive(Default)]
pub(super) struct MasterFates {
    pub failovers: Vec<Recap>,
    pub attempts: Vec<Recap>,

    pub restarts: Vec<Restart>,
    pub remarks: Vec<String>,
}

impl MasterFates {
    pub fn of(w: &World) -> MasterFates {
        if w.formed_at.is_none() {
            MasterFates::default()
        } else if w.plan.has_sentinels() {
            MasterFates::with_sentinels(w)
        } else {
            MasterFates::without_sentinels(w)
        }
    }

    fn without_sentinels(w: &World) -> MasterFates {
        let (all, recaps): (Vec<Failover>, Vec<Recap>) = analyse(w).into_iter().unzip();
        let (elected, attempts): (Vec<Recap>, Vec<Recap>) =
            recaps.into_iter().partition(|recap| recap.successor.is_some());
        let (failovers, remarks) = if w.is_cluster() {
            (elected, by_command::timeouts(w))
        } else {
            by_command::promotions(w)
        };
        let mut away = absences(&w.trace, &w.names, &w.plan, &all);
        if !w.is_cluster() {
            away.retain(|absence| !was_replaced(w, &failovers, absence));
        }

        away.extend(all.iter().filter(|f| f.winner.is_none()).filter_map(|f| restart_of(w, f)));
        MasterFates { restarts: restarts(w, &away), failovers, attempts, remarks }
    }

    fn with_sentinels(w: &World) -> MasterFates {
        let (failovers, attempts) = sentinel_recaps(w);
        let mut away = absences(&w.trace, &w.names, &w.plan, &[]);
        away.retain(|absence| !was_replaced(w, &failovers, absence));
        MasterFates { restarts: restarts(w, &away), failovers, attempts, remarks: Vec::new() }
    }
}

fn sentinel_recaps(w: &World) -> (Vec<Recap>, Vec<Recap>) {
    let attempts = sentinel::analyse(&w.trace, &w.names, &w.plan);
    join_attempts(attempts.into_iter().map(|(_, recap)| recap))
}

/// Returns the successful failovers, and the last attempt for each master that was not replaced.
pub(super) fn join_attempts(all: impl Iterator<Item = Recap>) -> (Vec<Recap>, Vec<Recap>) {
    let mut failovers: Vec<Recap> = Vec::new();
    let mut attempts: Vec<Recap> = Vec::new();
    for mut recap in all {
        if let Some(index) = attempts.iter().position(|earlier| earlier.master == recap.master) {
            let earlier = attempts.remove(index);
            if earlier.milestones.began == recap.milestones.began {
                carry_over(earlier, &mut recap);
            }
        }
        if recap.successor.is_some() {
            failovers.push(recap);
        } else if !failovers.iter().any(|done| is_same_failure(done, &recap)) {
            attempts.push(recap);
        }
    }
    (failovers, attempts)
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

/// Returns whether a failover began before the master was back.
fn was_replaced(w: &World, failovers: &[Recap], absence: &Absence) -> bool {
    failovers.iter().any(|recap| {
        recap.master == w.names.host_name(absence.host)
            && absence.to.is_none_or(|to| recap.milestones.began <= Some(to))
    })
}

/// Adds to an attempt what an earlier one about the same failure has found.
fn carry_over(earlier: Recap, recap: &mut Recap) {
    recap.is_retry = earlier.is_retry || earlier.milestones.given_up <= recap.milestones.asked;
    // The time since the first agreement was not spent on detecting the failure.
    let agreed = earlier.milestones.failed;
    if recap.is_retry && agreed.is_some() && agreed < recap.milestones.failed {
        recap.milestones.failed = agreed;
        recap.agreeing = earlier.agreeing;
    }
    if recap.remarks.is_empty() {
        recap.remarks = earlier.remarks;
    }
}

/// Returns the time for which the master of an unsuccessful failover was down, if it restarted.
fn restart_of(w: &World, failover: &Failover) -> Option<Absence> {
    let since = &w.trace.events[failover.injected?.index()..];
    let starts = |e: &&Event| e.host == failover.victim && matches!(e.fact, Fact::Started { .. });
    let to = since.iter().find(starts)?.at;
    Some(Absence { host: failover.victim, from: failover.injected_at, to: Some(to) })
}

/// Returns whether an attempt is a rival or a latecomer of a failover that succeeded.
fn is_same_failure(done: &Recap, attempt: &Recap) -> bool {
    done.master == attempt.master && attempt.milestones.began <= done.milestones.promoted
}
