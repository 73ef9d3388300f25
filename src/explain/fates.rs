//! Finds out which masters of a run were replaced, lost or restarted.

use super::blame::just_before;
use super::recap::Recap;
use super::summary::{Lost, Restart, other_lost_masters, stopped_at};
use super::{Absence, Failover, absences, analyse, by_command, sentinel};
use crate::base::{Id as _, tr};
use crate::trace::{Event, Fact};
use crate::world::World;
use crate::world::probe::stances::Role;

/// The part of a [`Summary`](super::summary::Summary) that depends on the kind of deployment.
#[derive(Default)]
pub(super) struct MasterFates {
    pub failovers: Vec<Recap>,
    pub attempts: Vec<Recap>,
    pub lost: Vec<Lost>,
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
            away.extend(lost_successor(w, &failovers));
        }
        let lost = lost_masters(w, &all, &away);
        away.extend(all.iter().filter(|f| f.winner.is_none()).filter_map(|f| restart_of(w, f)));
        MasterFates { restarts: restarts(w, &away, &lost), failovers, attempts, lost, remarks }
    }

    fn with_sentinels(w: &World) -> MasterFates {
        let (failovers, attempts) = sentinel_recaps(w);
        let mut lost = Vec::new();
        let mut remarks = Vec::new();
        for down in sentinel::lost_masters(w) {
            let master = &down.masters[0];
            if has_running_successor(w, &failovers, master) {
                remarks.push(tr!(
                    "When the run ends, a sentinel still names {master} as the master.",
                    "运行结束时，仍有哨兵把 {master} 当作主节点。"
                ));
            } else {
                lost.push(down);
            }
        }
        let mut away = absences(&w.trace, &w.names, &w.plan, &[]);
        away.retain(|absence| !was_replaced(w, &failovers, absence));
        MasterFates { restarts: restarts(w, &away, &lost), failovers, attempts, lost, remarks }
    }
}

/// Returns the successful failovers, and the last attempt for each master that was not replaced.
fn sentinel_recaps(w: &World) -> (Vec<Recap>, Vec<Recap>) {
    let mut failovers: Vec<Recap> = Vec::new();
    let mut attempts: Vec<Recap> = Vec::new();
    for (_, mut recap) in sentinel::analyse(&w.trace, &w.names, &w.plan) {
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

/// Returns the lost masters by cause, first those that had an unsuccessful failover.
fn lost_masters(w: &World, failovers: &[Failover], away: &[Absence]) -> Vec<Lost> {
    let unsuccessful = failovers.iter().filter(|f| f.winner.is_none());
    let victims = unsuccessful
        .filter_map(|f| Lost::of(w, f.victim, Some(f.victim_node), Some(f.injected_at)));
    let mut grouped = Vec::new();
    for lost in victims.chain(other_lost_masters(w, failovers, away)) {
        lost.merge_into(&mut grouped);
    }
    grouped
}

fn restarts(w: &World, away: &[Absence], lost: &[Lost]) -> Vec<Restart> {
    let mut restarts = Vec::new();
    for absence in away {
        let master = w.names.host_name(absence.host).to_string();
        let before = w.stances.at(absence.host, just_before(absence.from));
        if let Some(to) = absence.to
            && before.is_none_or(|(_, stance)| !matches!(stance.role, Role::Replica { .. }))
            && !lost.iter().any(|lost| lost.masters.contains(&master))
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

/// Returns whether the last failover that involved a master replaced it with a node that still
/// runs as a master.
fn has_running_successor(w: &World, failovers: &[Recap], master: &String) -> bool {
    let involves = |r: &&Recap| r.master == *master || r.successor.as_ref() == Some(master);
    let last = failovers.iter().rfind(involves).filter(|recap| recap.master == *master);
    let successor = last.and_then(|recap| w.host(recap.successor.as_ref()?));
    successor.is_some_and(|host| {
        w.hosts[host].is_active() && w.server(host).is_some_and(|s| !s.repl.is_replica())
    })
}

/// Returns the last promoted node if it is down when the run ends.
fn lost_successor(w: &World, failovers: &[Recap]) -> Option<Absence> {
    let host = w.host(failovers.last()?.successor.as_ref()?)?;
    Some(Absence { host, from: stopped_at(w, host)?, to: None })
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
