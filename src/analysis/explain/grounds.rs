//! What was behind an outage. The account only has what a client would have got, such as
//! CLUSTERDOWN or no reply. This looks at the master at that moment.

use std::collections::{BTreeMap, BTreeSet};

use super::just_before;
use engine::base::{Dur, SimTime};
use engine::service::{Cause, MIN_OUTAGE, Outage, Reason, Refusal, Span};
use engine::trace::{Fact, HostId};
use engine::world::World;
use engine::world::journal::FaultKind;
use engine::world::probe::stances::{Role, Work};

/// A master that has started in a cluster waits for 2 s, and then for its next cron.
const START_DELAY: Dur = Dur::secs(3);
/// A node updates its `cluster_state` within this time of the news that changes it.
const STATE_DELAY: Dur = Dur::ms(200);
/// The effects of a master's absence end within this time of it.
const RECOVERY_DELAY: Dur = Dur::secs(1);

/// The masters with which the same thing was wrong during the same part of an outage.
pub(crate) struct Ground {
    pub reason: Reason,
    pub backdrop: Option<Backdrop>,
    pub masters: BTreeSet<HostId>,
    pub span: Span,
}

impl Ground {
    pub fn is_like(&self, other: &Ground) -> bool {
        (self.reason, self.backdrop) == (other.reason, other.backdrop)
    }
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

/// Returns the grounds in the order in which they began.
pub(crate) fn grounds(w: &World, outage: &Outage) -> Vec<Ground> {
    let mut grounds: Vec<Ground> = Vec::new();
    for new in grounds_of_single_masters(w, outage) {
        let mut recent =
            grounds.iter_mut().rev().take_while(|it| is_near(it.span.from, new.span.from));
        match recent.find(|it| it.is_like(&new) && is_near(it.span.to, new.span.to)) {
            Some(known) => known.masters.extend(new.masters),
            None => grounds.push(new),
        }
    }
    grounds
}

fn is_near(a: SimTime, b: SimTime) -> bool {
    a.max(b).since(a.min(b)) <= STATE_DELAY
}

/// Leaves out a brief cause, a fork on the side, and what follows from the absence of a master.
fn grounds_of_single_masters(w: &World, outage: &Outage) -> Vec<Ground> {
    let brief = brief_causes(outage);
    let is_absence = |cause: &Cause| cause.reason.is_absence() && !brief.contains(cause);
    let absences = outage.causes.iter().filter(|(cause, _)| is_absence(cause));
    let absent_until = absences.map(|(_, span)| span.to).max();
    let mut grounds: Vec<Ground> = Vec::new();
    for &(cause, span) in &outage.causes {
        let is_consequence = absent_until.is_some_and(|end| follows_absence(w, cause, span, end));
        if brief.contains(&cause) || is_consequence || is_minor_fork(w, outage, cause, span) {
            continue;
        }
        let Cause { reason, master } = cause;
        let backdrop = match reason {
            Reason::Busy => work(w, master, span.from),
            Reason::Refuses(Refusal::ClusterDown) => why_cluster_down(w, master, span),
            _ => None,
        };
        let new = Ground { reason, backdrop, masters: BTreeSet::from([master]), span };
        match grounds.iter_mut().rfind(|it| it.masters == new.masters && it.is_like(&new)) {
            Some(earlier) if is_near(earlier.span.to, span.from) => {
                earlier.span = Span { from: earlier.span.from, ..span };
            }
            _ => grounds.push(new),
        }
    }
    grounds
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

fn has_just_started(w: &World, master: HostId, at: SimTime) -> bool {
    let before = w.stances.at(master, just_before(at));
    before.is_some_and(|(_, stance)| stance.role == Role::Down || stance.is_loading)
}

/// Returns what kept a master busy.
fn work(w: &World, master: HostId, at: SimTime) -> Option<Backdrop> {
    let has = |kind| w.journal.in_force(at).any(|it| it.kind == kind && it.node == Some(master));
    let (_, stance) = w.stances.at(master, at)?;
    match stance.work {
        _ if has(FaultKind::SlowCommand) => Some(Backdrop::SlowCommand),
        Work::Fork => Some(Backdrop::Fork),
        Work::FinalSave => Some(Backdrop::FinalSave),
        Work::Other => has(FaultKind::SlowDisk).then_some(Backdrop::SlowDisk),
    }
}

fn why_cluster_down(w: &World, master: HostId, span: Span) -> Option<Backdrop> {
    let before = just_before(span.from);
    if w.stances.at(master, before).is_some_and(|(_, stance)| stance.role == Role::Down) {
        return why_down_after_start(w, master, span);
    }
    let events = &w.trace.events[..w.trace.events.partition_point(|e| e.at <= span.from)];
    let recent = events.iter().rev().take_while(|e| span.from.since(e.at) <= STATE_DELAY);
    for event in recent.filter(|event| event.host == master) {
        match event.fact {
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                let failed = w.names.owner(node).filter(|it| w.voters_at(event.at).contains(it));
                if let Some(failed) = failed {
                    return Some(Backdrop::Failed(failed));
                }
            }
            Fact::Pfail { .. } => return Some(Backdrop::NoMajority),
            _ => {}
        }
    }
    None
}

fn why_down_after_start(w: &World, master: HostId, span: Span) -> Option<Backdrop> {
    let loaded = w.stances.since(master, span.from).find(|(_, stance)| !stance.is_loading);
    let loading = span.overlap(span.from, loaded.map_or(span.to, |(at, _)| at));
    if loading * 2 >= span.length() {
        return Some(Backdrop::Loading);
    }
    (span.length() <= loading + START_DELAY).then_some(Backdrop::Starting)
}
