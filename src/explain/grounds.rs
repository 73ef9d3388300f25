//! What was behind an outage. The account only has what a client would have got, such as
//! CLUSTERDOWN or no reply. This looks at the master at that moment.

use std::collections::{BTreeMap, BTreeSet};

use super::blame::{self, Blame, earlier_by, just_before};
use crate::base::{Dur, SimTime};
use crate::service::syncs::Syncs;
use crate::service::{Cause, MIN_OUTAGE, Outage, Reason, Refusal, Span};
use crate::trace::{Fact, HostId};
use crate::world::World;
use crate::world::journal::{Entry, FaultKind};
use crate::world::plan::Action;
use crate::world::probe::stances::{Role, Work};

/// A master that has started in a cluster waits for 2 s, and then for its next cron.
const START_DELAY: Dur = Dur::secs(3);
/// A node updates its `cluster_state` within this time of the news that changes it.
const STATE_DELAY: Dur = Dur::ms(200);
/// The effects of a master's absence end within this time of it.
const RECOVERY_DELAY: Dur = Dur::secs(1);

/// The masters that had the same thing wrong with them during an outage.
pub(crate) struct Ground {
    pub reason: Reason,
    pub backdrop: Option<Backdrop>,
    pub began: SimTime,
    /// The time for which it held, summed over its masters.
    pub length: Dur,
    pub masters: Vec<HostId>,
    pub blame: Blame,
}

/// What lay behind a master that was busy, or that answered CLUSTERDOWN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Backdrop {
    Fork,
    FinalSave,
    SlowCommand,
    SlowDisk,
    Loading,
    Starting,
    /// It had marked this master FAIL.
    Failed(HostId),
    NoMajority,
}

impl Ground {
    /// Returns whether its description makes clear that such a fault has happened.
    pub fn tells(&self, kind: FaultKind) -> bool {
        match (self.reason, self.backdrop) {
            (_, Some(Backdrop::Loading | Backdrop::Starting | Backdrop::FinalSave))
            | (Reason::Down | Reason::Refuses(Refusal::Loading), _) => kind.stops_process(),
            (Reason::Frozen, _) => kind == FaultKind::Pause,
            (Reason::Busy, _) => matches!(kind, FaultKind::SlowCommand | FaultKind::SlowDisk),
            (Reason::CutOff, _) => kind == FaultKind::Cut,
            (Reason::Refuses(Refusal::DiskError), _) => kind == FaultKind::FullDisk,
            (Reason::Refuses(Refusal::Other), _) => kind == FaultKind::Errors,
            _ => false,
        }
    }
}

/// What lay behind one cause of an outage.
pub(crate) struct Behind {
    backdrop: Option<Backdrop>,
    pub blame: Blame,
}

struct ExplainedCause {
    cause: Cause,
    span: Span,
    behind: Behind,
}

/// Returns the grounds in the order in which they began.
pub(crate) fn grounds(w: &World, outage: &Outage) -> Vec<Ground> {
    let mut grounds: Vec<Ground> = Vec::new();
    for (&(cause, span), behind) in outage.causes.iter().zip(behind_causes(w, outage)) {
        let Some(Behind { backdrop, blame }) = behind else { continue };
        let Cause { reason, master } = cause;
        match grounds.iter_mut().find(|it| it.reason == reason && it.backdrop == backdrop) {
            Some(known) => {
                if !known.masters.contains(&master) {
                    known.masters.push(master);
                }
                known.length += span.length();
                known.blame.add(blame);
            }
            None => {
                let masters = vec![master];
                let length = span.length();
                grounds.push(Ground { reason, backdrop, began: span.from, length, masters, blame });
            }
        }
    }
    grounds
}

/// Looks behind each cause of an outage. `None` for a brief one, for a fork on the side, and for
/// one that follows from the absence of a master.
pub(crate) fn behind_causes(w: &World, outage: &Outage) -> Vec<Option<Behind>> {
    let brief = brief_causes(outage);
    let absences = outage.causes.iter().filter(|(cause, _)| cause.reason.is_absence());
    let absent_until = absences.map(|(_, span)| span.to).max();
    let mut all = Vec::new();
    // A restart takes only milliseconds, and is told with what it leads to.
    let mut restarts: BTreeMap<HostId, Blame> = BTreeMap::new();
    for &(cause, span) in &outage.causes {
        let Cause { reason, master } = cause;
        let is_brief = brief.contains(&cause);
        if is_brief && reason == Reason::Down {
            restarts.insert(master, blame::last_stop(w, master, span.from));
        }
        let is_consequence = absent_until.is_some_and(|end| follows_absence(w, cause, span, end));
        if is_brief || is_consequence || is_minor_fork(w, outage, cause, span) {
            all.push(None);
            continue;
        }
        let mut behind = look_behind(w, outage, cause, span);
        let may_follow_restart =
            !reason.is_absence() || w.is_cluster() && span.length() <= START_DELAY;
        if may_follow_restart {
            behind.blame.add(restarts.remove(&master).unwrap_or_default());
        }
        all.push(Some(ExplainedCause { cause, span, behind }));
    }
    add_hidden_refusals(w, all.iter_mut().flatten());
    all.into_iter().map(|explained| explained.map(|it| it.behind)).collect()
}

/// Returns the causes that add up to less than an outage. The longest one is never brief.
fn brief_causes(outage: &Outage) -> BTreeSet<Cause> {
    let mut lengths: BTreeMap<Cause, Dur> = BTreeMap::new();
    for (cause, span) in &outage.causes {
        *lengths.entry(*cause).or_default() += span.length();
    }
    let longest = lengths.values().copied().max().unwrap_or_default();
    lengths.retain(|_, length| *length < MIN_OUTAGE.min(longest));
    lengths.into_keys().collect()
}

fn follows_absence(w: &World, cause: Cause, span: Span, absent_until: SimTime) -> bool {
    cause.reason.may_follow_absence()
        && span.to <= absent_until + RECOVERY_DELAY
        && !has_just_started(w, cause.master, span.from)
}

/// Returns whether a cause is a fork that takes less than half of the outage.
fn is_minor_fork(w: &World, outage: &Outage, cause: Cause, span: Span) -> bool {
    cause.reason == Reason::Busy
        && span.length() * 2 < outage.span.length()
        && work(w, cause.master, span.from) == Some(Backdrop::Fork)
}

/// The account has one cause for a master at a time. A refusal that comes directly before or after
/// another cause may have gone on beneath it, and would have been enough.
fn add_hidden_refusals<'a>(w: &World, causes: impl Iterator<Item = &'a mut ExplainedCause>) {
    let mut previous: BTreeMap<HostId, &mut ExplainedCause> = BTreeMap::new();
    for later in causes {
        if let Some(earlier) = previous.remove(&later.cause.master)
            && later.span.from.since(earlier.span.to) < MIN_OUTAGE
        {
            if !earlier.cause.reason.is_absence() {
                later.behind.blame.add(earlier.behind.blame.clone());
            }
            if later.cause.reason == Reason::Refuses(Refusal::DiskError) {
                let begun =
                    Blame::of(later.behind.blame.faults(w).filter(|it| it.from < earlier.span.to));
                earlier.behind.blame.add(begun);
            }
        }
        previous.insert(later.cause.master, later);
    }
}

fn look_behind(w: &World, outage: &Outage, cause: Cause, span: Span) -> Behind {
    let master = cause.master;
    let blame = match cause.reason {
        Reason::Down | Reason::Frozen | Reason::Busy | Reason::CutOff => {
            absence(w, outage, cause, span)
        }
        Reason::Refuses(Refusal::ClusterDown) => return cluster_down(w, master, span),
        Reason::Refuses(Refusal::Loading) => blame::incapacity(w, master, span.from),
        Reason::Refuses(Refusal::DiskError) => {
            blame::on_node(w, master, FaultKind::FullDisk, span.from)
        }
        Reason::Refuses(Refusal::Other) => blame::on_node(w, master, FaultKind::Errors, span.from),
        Reason::Refuses(Refusal::TooFewReplicas) => missing_replicas(w, master, span),
        Reason::Resigned if has_just_started(w, master, span.from) => {
            blame::last_stop(w, master, span.from)
        }
        Reason::Paused => blame::last_command(w, span.from),
        _ => Blame::default(),
    };
    let backdrop = if cause.reason == Reason::Busy { work(w, master, span.from) } else { None };
    Behind { backdrop, blame }
}

/// Returns the faults that began the absence of a master, and those that kept it away until its
/// end. Any one of them may have been enough.
fn absence(w: &World, outage: &Outage, cause: Cause, span: Span) -> Blame {
    let master = cause.master;
    let mut blame = Blame::default();
    for at in ends(span) {
        blame.add(blame::incapacity(w, master, at));
        for &client in outage.clients.keys() {
            blame.add(blame::on_link(w, [master, client], FaultKind::Cut, at));
        }
        if outage.clients.is_empty() {
            let isolation = w.isolating_faults(master, at).into_iter();
            blame.add(Blame::of(isolation.filter(|fault| fault.kind == FaultKind::Cut)));
        }
    }
    // A master in a cluster stops serving once it has lost the majority.
    if w.is_cluster() {
        blame.add(long_isolation(w, master, span.from));
    }
    // A brief fault adds nothing beside one that covers it, unless it is the visible cause.
    let is_visible = |fault: &Entry| cause.reason == Reason::CutOff && fault.kind == FaultKind::Cut;
    Blame::of(blame.faults(w).filter(|fault| is_visible(fault) || !is_covered(w, fault, &blame)))
}

/// Returns whether a fault is too slight to matter by itself, and another one outlasts it.
fn is_covered(w: &World, fault: &Entry, others: &Blame) -> bool {
    let is_slight = !fault.kind.stops_process() && !blame::outlasts_timeout(w, fault);
    let covers = |other: &Entry| other.from <= fault.from + MIN_OUTAGE && other.until > fault.until;
    is_slight && others.faults(w).any(covers)
}

/// Returns the faults that had isolated a master for long enough to be noticed.
fn long_isolation(w: &World, master: HostId, at: SimTime) -> Blame {
    let began = earlier_by(at, w.plan.detection_time());
    let isolation = w.isolating_faults(master, began);
    Blame::of(isolation.into_iter().filter(|fault| fault.until > at))
}

/// Returns what had taken the replicas from a master.
fn missing_replicas(w: &World, master: HostId, span: Span) -> Blame {
    let mut blame = Blame::default();
    let conf = w.saved_config(master);
    let max_lag = Dur::secs(conf.min_replicas_max_lag.into());
    let mut unharmed = 0;
    for replica in w.shard_mates_at(master, span.from) {
        let [first, last] = ends(span).map(|at| harmful_faults(w, master, replica, max_lag, at));
        if first.is_empty() && last.faults(w).all(|fault| fault.kind != FaultKind::Delay) {
            unharmed += 1;
        }
        blame.add(first);
        blame.add(last);
    }
    // Enough replicas were well, so they had only not caught up yet.
    if unharmed >= conf.min_replicas_to_write {
        blame = Blame::default();
    }
    if has_just_started(w, master, span.from) {
        blame.add(blame::last_stop(w, master, span.from));
    }
    blame
}

/// Returns the faults that keep a replica from counting for `min-replicas-to-write`.
fn harmful_faults(w: &World, master: HostId, replica: HostId, max_lag: Dur, at: SimTime) -> Blame {
    // A short delay does not interrupt a replica, but it does prolong a synchronisation.
    let is_harmless = |fault: &Entry| {
        matches!(*fault.action, Action::Slow { extra, .. } if extra < max_lag)
            && Syncs::of(w).gap_at(replica, at).is_none()
    };
    let faults = blame::broken_replication(w, master, replica, at);
    Blame::of(faults.faults(w).filter(|fault| !is_harmless(fault)))
}

/// Returns the first and the last moment of a span.
fn ends(span: Span) -> [SimTime; 2] {
    [span.from, just_before(span.to).max(span.from)]
}

fn has_just_started(w: &World, master: HostId, at: SimTime) -> bool {
    let before = w.stances.at(master, just_before(at));
    before.is_some_and(|(_, stance)| stance.role == Role::Down || stance.is_loading)
}

/// Returns what kept a master busy.
fn work(w: &World, master: HostId, at: SimTime) -> Option<Backdrop> {
    let has = |kind| !blame::on_node(w, master, kind, at).is_empty();
    let (_, stance) = w.stances.at(master, at)?;
    match stance.work {
        _ if has(FaultKind::SlowCommand) => Some(Backdrop::SlowCommand),
        Work::Fork => Some(Backdrop::Fork),
        Work::FinalSave => Some(Backdrop::FinalSave),
        Work::Other => has(FaultKind::SlowDisk).then_some(Backdrop::SlowDisk),
    }
}

fn cluster_down(w: &World, master: HostId, span: Span) -> Behind {
    let before = just_before(span.from);
    if w.stances.at(master, before).is_some_and(|(_, stance)| stance.role == Role::Down) {
        return cluster_down_after_start(w, master, span);
    }
    let events = &w.trace.events[..w.trace.events.partition_point(|e| e.at <= span.from)];
    let recent = events.iter().rev().take_while(|e| span.from.since(e.at) <= STATE_DELAY);
    for event in recent.filter(|event| event.host == master) {
        match event.fact {
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                let failed = w.names.owner(node).filter(|it| w.voters_at(event.at).contains(it));
                if let Some(failed) = failed {
                    let blame = blame::silence(w, failed, event.at);
                    return Behind { backdrop: Some(Backdrop::Failed(failed)), blame };
                }
            }
            Fact::Pfail { .. } => {
                let faults = w.isolating_faults(master, event.at);
                return Behind { backdrop: Some(Backdrop::NoMajority), blame: Blame::of(faults) };
            }
            _ => {}
        }
    }
    Behind { backdrop: None, blame: Blame::default() }
}

fn cluster_down_after_start(w: &World, master: HostId, span: Span) -> Behind {
    let loaded = w.stances.since(master, span.from).find(|(_, stance)| !stance.is_loading);
    let loading = span.overlap(span.from, loaded.map_or(span.to, |(at, _)| at));
    let backdrop = if loading * 2 >= span.length() {
        Some(Backdrop::Loading)
    } else {
        (span.length() <= loading + START_DELAY).then_some(Backdrop::Starting)
    };
    let mut blame = blame::last_stop(w, master, just_before(span.from));
    blame.add(match backdrop {
        Some(_) => long_isolation(w, master, span.from),
        None => Blame::of(w.isolating_faults(master, span.from)),
    });
    Behind { backdrop, blame }
}
