//! Finds the faults that each single outage and loss needs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::causes::{CauseSearch, Steps};
use crate::explain::causes::are_one_step;
use crate::explain::episodes::{Blame, Episode, Symptom, since_formed};
use engine::base::Dur;
use engine::check::recovery::RunLength;
use engine::check::{Outcome, Script};
use engine::redis::server::command::{self, CommandFlags};
use engine::rerun::gain::is_reduced;
use engine::rerun::{Budget, Repeat};
use engine::service::Availability;
use engine::world::World;
use engine::world::journal::{Entry, FaultKind};
use support::Order as _;

/// Commands and subcommands without keys that change nothing.
const QUERIES: [&str; 17] = [
    "info",
    "ping",
    "role",
    "config get",
    "cluster info",
    "cluster keyslot",
    "cluster myid",
    "cluster nodes",
    "cluster shards",
    "cluster slots",
    "sentinel ckquorum",
    "sentinel get-master-addr-by-name",
    "sentinel master",
    "sentinel masters",
    "sentinel replicas",
    "sentinel sentinels",
    "sentinel slaves",
];

/// Blames each episode of a run. That needs reruns only if several steps could be its cause.
pub fn blame(
    outcome: &Outcome,
    script: &Script,
    length: RunLength,
    budget: &mut Budget<'_>,
) -> Blame {
    let w = &outcome.world;
    let episodes = Episode::all(outcome);
    let suspects = Suspects::of(w);
    let has_one_fault = are_one_step(&suspects.faults);
    let repeat = Repeat::of(w, script, length);
    let measure = |run: &Outcome, _| Episode::all(run);
    let mut search = CauseSearch::new(w, episodes.clone(), measure, repeat, budget);
    let mut blamed = BTreeMap::new();
    for (i, &episode) in episodes.iter().enumerate() {
        let faults = if has_one_fault {
            suspects.recent(episode)
        } else {
            let period = suspects.period_of(episode, &episodes[..i]);
            match suspects.needed_steps(episode, period, &mut search) {
                Some(steps) => suspects.faults_of(&steps, episode),
                None => suspects.in_sight(episode),
            }
        };
        blamed.insert(episode, faults.into_iter().cloned().collect());
    }
    Blame(blamed)
}

/// The faults and commands of a run that can do harm.
struct Suspects<'a> {
    w: &'a World,
    /// In chronological order.
    faults: Vec<&'a Entry>,
    outage_ends: Vec<Dur>,
}

impl<'a> Suspects<'a> {
    fn of(w: &'a World) -> Suspects<'a> {
        let outages = Availability::of(w).outages;
        Suspects {
            w,
            faults: w.journal.entries.iter().filter(|fault| !is_query(fault)).collect(),
            outage_ends: outages.iter().map(|it| since_formed(w, it.span.to)).collect(),
        }
    }

    /// Returns the faults that were in force at some time from `from` to `to`.
    fn during(&self, from: Dur, to: Dur) -> Vec<&'a Entry> {
        let formed = self.w.formed_at.unwrap_or_default();
        let faults = self.w.journal.during(formed + from, formed + to);
        faults.filter(|fault| !is_query(fault)).collect()
    }

    /// Returns the faults before the end of an episode. For an outage, only those since the
    /// previous one.
    fn recent(&self, episode: Episode) -> Vec<&'a Entry> {
        let previous = match episode.symptom {
            Symptom::Outage(..) => self.outage_ends.iter().rfind(|&&end| end <= episode.from),
            Symptom::Loss(..) => None,
        };
        let since = previous.copied().unwrap_or_default();
        let mut faults = self.during(since, episode.to);
        let is_current = |fault: &&Entry| {
            since_formed(self.w, fault.from) >= since
                || since_formed(self.w, fault.until) >= episode.from
        };
        // The end of a fault can cause a second outage, as when a master returns.
        if faults.iter().any(is_current) {
            faults.retain(is_current);
        }
        faults
    }

    /// Returns the time in which a symptom of a rerun must begin to count as this episode. Other
    /// seeds shift it, but not past the faults that separate it from the `earlier` and later ones.
    fn period_of(&self, episode: Episode, earlier: &[Episode]) -> Range<Dur> {
        let next_fault = |after: Dur| {
            let mut times = self.faults.iter().map(|fault| since_formed(self.w, fault.from));
            times.find(|&at| at > after).unwrap_or(Dur(u64::MAX))
        };
        let mut separators =
            earlier.iter().filter(|it| it.symptom == episode.symptom).map(|it| next_fault(it.to));
        let start = separators.rfind(|&at| at <= episode.from).unwrap_or_default();
        let latest_start = episode.to.min(episode.from + self.w.plan.detection_time());
        start..next_fault(latest_start)
    }

    /// Returns `None` if the budget is too small.
    fn needed_steps(
        &self,
        episode: Episode,
        period: Range<Dur>,
        search: &mut CauseSearch<'_, '_, Vec<Episode>>,
    ) -> Option<Steps> {
        let is_same = |it: &&Episode| it.symptom == episode.symptom && period.contains(&it.from);
        let harm = |all: &Vec<Episode>| Episode::sum(all.iter().filter(is_same));
        let steps = steps_of(&self.during(Dur::ZERO, episode.to));
        let mut needed = search.needed_alone(&steps, &harm)?;
        // Without the budget for this, the steps that are known are still right.
        let _ = search.add_redundant(&mut needed, &steps, &harm);
        if needed.is_empty() {
            // Other seeds may lack the episode, because it needs luck or has another victim there.
            for step in steps_of(&self.in_sight(episode)) {
                if is_reduced(search.amount(&[], &harm)?, search.amount(&[step], &harm)?) {
                    needed.push(step);
                }
            }
        }
        if needed.is_empty() {
            // Several faults may each suffice, and each change the episode. This finds the first.
            for first in (0..steps.len()).rev() {
                if !search.amount(&steps[first..], &harm)?.is_notable {
                    return Some(vec![steps[first]]);
                }
            }
        }
        Some(needed)
    }

    /// Returns the faults of these steps. Of a step that acts repeatedly, those near the episode.
    fn faults_of(&self, steps: &[usize], episode: Episode) -> Vec<&'a Entry> {
        let recent = self.recent(episode);
        let earlier = self.during(Dur::ZERO, episode.to);
        let mut faults = Vec::new();
        for &step in steps {
            let is_its = |fault: &&&Entry| fault.step_index == Some(step);
            if recent.iter().any(|fault| is_its(&fault)) {
                faults.extend(recent.iter().filter(is_its).copied());
            } else {
                faults.extend(earlier.iter().rfind(is_its).copied());
            }
        }
        faults.order_by_key(|fault| fault.number);
        faults
    }

    /// Returns what the run itself shows: the fault that had stopped or frozen the master, or else
    /// the only one in force.
    fn in_sight(&self, episode: Episode) -> Vec<&'a Entry> {
        let until = match episode.symptom {
            Symptom::Outage(..) => episode.from,
            Symptom::Loss(..) => episode.to,
        };
        let in_force = self.during(episode.from, until);
        let mut on_master = in_force.clone();
        on_master.retain(|fault| {
            let is_disabling = fault.kind.stops_process() || fault.kind.freezes_process();
            is_disabling && fault.node == episode.master
        });
        if on_master.is_empty() && are_one_step(&in_force) { in_force } else { on_master }
    }
}

fn steps_of(faults: &[&Entry]) -> Steps {
    Vec::from_iter(BTreeSet::from_iter(faults.iter().filter_map(|fault| fault.step_index)))
}

fn is_query(entry: &Entry) -> bool {
    let Some(words @ [name, ..]) = entry.action.request() else { return false };
    let is_called = |query: &&str| {
        let length = query.split(' ').count();
        words.get(..length).is_some_and(|start| start.join(" ").eq_ignore_ascii_case(query))
    };
    let reads_keys = command::lookup(name.as_bytes())
        .is_some_and(|spec| spec.flags.contains(CommandFlags::READONLY));
    entry.kind == FaultKind::Command && (reads_keys || QUERIES.iter().any(is_called))
}
