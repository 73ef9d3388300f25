//! What was behind an outage. The account only has what a client would have got, such as
//! CLUSTERDOWN or no reply. This looks at the master at that moment.

use std::collections::{BTreeMap, BTreeSet};

use super::story::just_before;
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

/// The masters with which the same thing went wrong at about the same time of an outage.
pub(crate) struct Ground {
    pub reason: Reason,
    pub backdrop: Option<Backdrop>,
    pub began: SimTime,
    /// Each time for which it held, in the order in which they began.
    pub spans: Vec<(HostId, Span)>,
}

impl Ground {
    /// Returns the time for which it held, summed over its masters.
    pub fn length(&self) -> Dur {
        Dur(self.spans.iter().map(|(_, span)| span.length().0).sum())
    }

    pub fn masters(&self) -> Vec<HostId> {
        Vec::from_iter(BTreeSet::from_iter(self.spans.iter().map(|&(master, _)| master)))
    }

    /// Returns a part for each set of masters for which it began and ended together.
    pub fn split(&self) -> Vec<Ground> {
        let is_near = |a: SimTime, b: SimTime| a.max(b).since(a.min(b)) <= STATE_DELAY;
        let mut unbroken: Vec<(HostId, Span)> = Vec::new();
        for &(master, span) in &self.spans {
            match unbroken.iter_mut().find(|it| it.0 == master && is_near(it.1.to, span.from)) {
                Some((_, earlier)) => *earlier = Span { from: earlier.from, ..span },
                None => unbroken.push((master, span)),
            }
        }
        let mut parts: Vec<Ground> = Vec::new();
        for (master, span) in unbroken {
            let is_together = |part: &&mut Ground| {
                let (_, first) = part.spans[0];
                is_near(first.from, span.from) && is_near(first.to, span.to)
            };
            match parts.iter_mut().find(is_together) {
                Some(part) => part.spans.push((master, span)),
                None => {
                    parts.push(Ground { began: span.from, spans: vec![(master, span)], ..*self })
                }
            }
        }
        parts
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

/// Returns the grounds in the order in which they began. Leaves out a brief cause, a fork on the
/// side, and what follows from the absence of a master.
pub(crate) fn grounds(w: &World, outage: &Outage) -> Vec<Ground> {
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
        let is_same = |it: &&mut Ground| {
            let is_together = span.from.since(it.began) * 5 <= outage.span.length();
            (it.reason, it.backdrop) == (reason, backdrop)
                && (is_together || it.spans.iter().any(|&(known, _)| known == master))
        };
        match grounds.iter_mut().find(is_same) {
            Some(known) => known.spans.push((master, span)),
            None => {
                let spans = vec![(master, span)];
                grounds.push(Ground { reason, backdrop, began: span.from, spans });
            }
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
