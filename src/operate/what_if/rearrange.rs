//! Looks for the fewest changes that let a Sentinel deployment recover automatically from any
//! single process, host, rack or zone failure.
//!
//! The search is the same as in [`super::moves`], with more kinds of changes: moving or adding a
//! sentinel or replica, a failover, forgetting dead sentinels, lowering the quorum to a majority,
//! and making a replica eligible for promotion. Processes can be placed on the known hosts and on
//! one or two new ones.

use std::collections::BTreeSet;

use super::instance::{ASKED, Instance, Instances as _, Place};
use super::loss::{Class, Unit};
use super::search::{CandidateVisitor, SearchCost, SearchProblem, greedy};
use super::sentinels::{Part, Process, Watch};
use engine::base::tr;
use engine::redis::rules::majority;

/// Placeholder name for a new host in the suggested changes.
pub const NEW_HOST: &str = "another host";
/// Placeholder name for a second new host.
pub const THIRD_HOST: &str = "a third host";
/// The default priority of a replica.
pub(super) const USUAL_PRIORITY: u32 = 100;
/// The priority of a replica that has to be promoted before all others.
pub(super) const FIRST_PRIORITY: u32 = 1;

/// Returns a host's name. The placeholders for new hosts are translated.
pub(super) fn host_name(host: &str) -> String {
    match host {
        NEW_HOST => tr!("{NEW_HOST}", "另一台主机"),
        THIRD_HOST => tr!("{THIRD_HOST}", "第三台主机"),
        _ => host.into(),
    }
}

/// A change to a deployment. Processes are identified by their index before the change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// SENTINEL RESET: forgets sentinels that are down.
    Forget,
    /// Restores connectivity to sentinels that are running but that the others cannot reach.
    Admit,
    /// Starts a master or replica that is down.
    Start(usize),
    /// SENTINEL SET quorum: changes the quorum to this value.
    Quorum(usize),
    /// CONFIG SET replica-priority: makes this replica eligible for promotion.
    Allow(usize),
    /// SENTINEL FAILOVER: makes this replica the master.
    Failover(usize),
    /// Moves a replica or sentinel.
    Go(usize, Place),
    /// Adds a replica or sentinel.
    Add(Part, Place),
}

/// Returns changes that help the deployment recover automatically from any single process, host,
/// rack or zone failure, and the resulting deployment.
pub fn repair(watch: &Watch, most: usize) -> (Vec<Change>, Watch) {
    let mut after = watch.clone();
    let changes = greedy(&mut after, most, &|| true);
    // Once sentinels have been added, lowering the quorum may no longer be necessary.
    let same_quorum: Vec<Change> =
        changes.iter().filter(|change| !matches!(change, Change::Quorum(_))).cloned().collect();
    let with_same_quorum = with_changes(watch, &same_quorum);
    let is_enough = same_quorum.len() < changes.len() && with_same_quorum.cost() <= after.cost();
    if is_enough { (same_quorum, with_same_quorum) } else { (changes, after) }
}

/// Returns the deployment after these changes.
fn with_changes(watch: &Watch, changes: &[Change]) -> Watch {
    let mut watch = watch.clone();
    for change in changes {
        change.apply(&mut watch);
    }
    watch
}

impl SearchProblem for Watch {
    type Move = Change;

    /// Counts the processes, hosts, racks and zones whose loss is fatal. Includes the state after a
    /// failover to each replica, so that the advice still holds after the first failover.
    fn cost(&self) -> SearchCost {
        // An ongoing outage is worse than any hypothetical one.
        let down = self.judge(&self.down()).class == Class::Fatal;
        let now = if down { self.units().len() } else { 0 };
        let later: usize = after_failovers(self).iter().map(fatal_count).sum();
        SearchCost { fatal: now + fatal_count(self) + later, stranded: 0 }
    }

    fn candidates(&mut self, each: CandidateVisitor<'_, Change>) {
        for changes in candidates(self) {
            if !each(&changes, with_changes(self, &changes).cost()) {
                return;
            }
        }
    }

    fn apply(&mut self, change: &Change) {
        Change::apply(change, self);
    }
}

/// Returns the number of processes, hosts, racks and zones whose loss is fatal. Ignores those that
/// are already down.
pub(crate) fn fatal_count(watch: &Watch) -> usize {
    let down = watch.down();
    let units = watch.units().into_iter().filter(|unit| !unit.nodes.is_subset(&down));
    units.filter(|unit| watch.is_fatal(unit)).count()
}

/// For each replica that can be promoted, returns the deployment after a failover to it. The old
/// master is then a replica.
pub(crate) fn after_failovers(watch: &Watch) -> Vec<Watch> {
    (0..watch.processes.len())
        .filter(|&index| watch.is_promotable(index))
        .map(|index| with_changes(watch, &[Change::Failover(index)]))
        .collect()
}

/// Returns all single changes, easiest first. If none of them is sufficient, also returns pairs of
/// changes.
fn candidates(watch: &Watch) -> Vec<Vec<Change>> {
    let singles = single_changes(watch);
    let mut all = Vec::from_iter(singles.iter().map(|change| vec![change.clone()]));
    if all.iter().all(|changes| with_changes(watch, changes).cost().fatal > 0) {
        all.extend(pairs(watch, singles));
    }
    all
}

fn single_changes(watch: &Watch) -> Vec<Change> {
    let places = destinations(watch);
    let up = |part| {
        (0..watch.processes.len()).filter(move |&index| {
            watch.processes[index].part == part && !watch.processes[index].instance.is_down
        })
    };
    let mut changes = Vec::new();
    if watch.processes.iter().any(|process| process.greets) {
        changes.push(Change::Admit);
    }
    if watch.processes.iter().any(Process::is_dead_sentinel) {
        changes.push(Change::Forget);
    }
    for (index, process) in watch.processes.iter().enumerate() {
        if process.part != Part::Sentinel && process.instance.is_down {
            changes.push(Change::Start(index));
        }
    }
    let sentinels = watch.processes.iter().filter(|process| process.part == Part::Sentinel);
    let majority = majority(sentinels.count());
    if watch.quorum > majority {
        changes.push(Change::Quorum(majority));
    }
    let barred = up(Part::Replica).filter(|&index| watch.processes[index].priority == 0);
    changes.extend(barred.map(Change::Allow));
    let heirs = up(Part::Replica).filter(|&index| watch.is_promotable(index));
    changes.extend(heirs.map(Change::Failover));
    for part in [Part::Sentinel, Part::Replica] {
        for index in up(part) {
            let Some(host) = watch.processes[index].instance.known_host() else { continue };
            let elsewhere = places.iter().filter(|place| place.host != host);
            changes.extend(elsewhere.map(|place| Change::Go(index, place.clone())));
        }
    }
    for part in [Part::Sentinel, Part::Replica] {
        changes.extend(places.iter().map(|place| Change::Add(part, place.clone())));
    }
    changes
}

fn pairs(watch: &Watch, mut singles: Vec<Change>) -> Vec<Vec<Change>> {
    singles.retain(|change| *change != Change::Forget);
    let mut pairs = Vec::new();
    // Move a replica and make it the master.
    for change in &singles {
        if let Change::Go(moved, _) = *change
            && watch.processes[moved].part == Part::Replica
            && watch.processes[moved].priority > 0
        {
            pairs.push(vec![change.clone(), Change::Failover(moved)]);
        }
    }
    for (index, first) in singles.iter().enumerate() {
        for second in &singles[index + 1..] {
            if !first.affects_same_process(second) {
                pairs.push(vec![first.clone(), second.clone()]);
            }
        }
    }
    pairs
}

/// Returns the places to which a process can move, or where a new one can start.
fn destinations(watch: &Watch) -> Vec<Place> {
    let mut places: Vec<Place> = Vec::new();
    // Without a host map, the host of the sentinel that replied is unknown, so nothing can be moved
    // there.
    for Instance { place, .. } in watch.instances() {
        if place.host != ASKED && !places.contains(place) {
            places.push(place.clone());
        }
    }
    // Always offer one new host, and a second if that still makes fewer than three. With only two
    // hosts, one has at least half of the sentinels, so losing it prevents a failover.
    for host in [NEW_HOST, THIRD_HOST] {
        let is_wanted = host == NEW_HOST || places.len() < 3;
        if is_wanted && !places.iter().any(|place| place.host == host) {
            places.push(Place { host: host.into(), ..Place::default() });
        }
    }
    places
}

impl Change {
    /// Returns whether both changes affect the same process.
    fn affects_same_process(&self, other: &Change) -> bool {
        let about = |change: &Change| match change {
            Change::Allow(index) | Change::Failover(index) | Change::Go(index, _) => Some(*index),
            _ => None,
        };
        about(self).is_some() && about(self) == about(other)
    }

    pub(super) fn apply(&self, watch: &mut Watch) {
        match self {
            Change::Forget => watch.processes.retain(|process| !process.is_dead_sentinel()),
            Change::Admit => {
                for process in watch.processes.iter_mut().filter(|process| process.greets) {
                    process.greets = false;
                    process.instance.is_down = false;
                }
            }
            Change::Start(index) => watch.processes[*index].instance.is_down = false,
            Change::Quorum(quorum) => watch.quorum = *quorum,
            Change::Allow(index) => watch.processes[*index].priority = USUAL_PRIORITY,
            Change::Failover(index) => {
                for process in
                    watch.processes.iter_mut().filter(|process| process.part == Part::Master)
                {
                    process.part = Part::Replica;
                }
                watch.processes[*index].part = Part::Master;
                watch.processes[*index].priority = FIRST_PRIORITY;
            }
            Change::Go(index, place) => {
                let process = &mut watch.processes[*index];
                let host = host_name(&place.host);
                process.instance.addr = match process.part {
                    Part::Sentinel => tr!("new sentinel on {host}", "新哨兵（{host}）"),
                    _ => tr!("new replica on {host}", "新从节点（{host}）"),
                };
                process.instance.place = place.clone();
                process.instance.maybe.clear();
                process.stale = false;
            }
            Change::Add(part, place) => {
                watch.processes.push(Process {
                    part: *part,
                    priority: USUAL_PRIORITY,
                    ..Process::default()
                });
                Change::Go(watch.processes.len() - 1, place.clone()).apply(watch);
            }
        }
    }
}

impl Watch {
    fn is_fatal(&self, unit: &Unit) -> bool {
        self.judge(&unit.nodes).class == Class::Fatal
    }
}

impl Process {
    /// Returns whether this is a sentinel that no longer sends hello messages.
    pub(super) fn is_dead_sentinel(&self) -> bool {
        self.part == Part::Sentinel && self.instance.is_down && !self.greets
    }
}

/// Simulates every loss that was fatal before the changes but no longer is. Returns the number of
/// such losses, and how many of them left a running master (the old one or a promoted replica).
pub fn prove(before: &Watch, after: &Watch, seed: u64) -> (usize, usize) {
    let mut was_fatal = before.units();
    was_fatal.retain(|unit| before.is_fatal(unit));
    let mut fixed = after.units();
    fixed.retain(|unit| {
        let is_same = |old: &Unit| old.kind == unit.kind && old.name == unit.name;
        was_fatal.iter().any(is_same) && !after.is_fatal(unit)
    });
    let is_master = |&index: &usize| after.processes[index].part == Part::Master;
    let is_served =
        |lost: &BTreeSet<usize>| !lost.iter().any(is_master) || after.outage(lost, seed).is_some();
    let served = fixed.iter().filter(|unit| is_served(&unit.nodes)).count();
    (fixed.len(), served)
}

/// After each possible failover, simulates the loss of the largest host, rack or zone that contains
/// the new master. Returns the number of possible failovers and the number of runs in which the
/// sentinels failed over a second time.
pub fn prove_next(after: &Watch, seed: u64) -> (usize, usize) {
    let successors = after_failovers(after);
    let recovered = successors.iter().filter(|watch| outage_around_master(watch, seed).is_some());
    (successors.len(), recovered.count())
}

/// Simulates the loss of the largest unit that contains the master. See [`Watch::outage`].
fn outage_around_master(watch: &Watch, seed: u64) -> Option<f64> {
    let master = watch.processes.iter().position(|process| process.part == Part::Master)?;
    let units = watch.units().into_iter().filter(|unit| unit.nodes.contains(&master));
    let largest = units.max_by_key(|unit| unit.nodes.len())?;
    watch.outage(&largest.nodes, seed)
}

#[cfg(test)]
mod tests {
    use super::super::sentinels::tests::text;
    use super::*;
    use crate::what_if::procedure::sentinel::procedure;

    fn commands(watch: &Watch, changes: &[Change]) -> Vec<String> {
        procedure(watch, changes).commands()
    }

    fn placed(map: &str) -> Watch {
        let mut w = Watch::read("s", &text()).unwrap();
        w.place("map", map).unwrap();
        w
    }

    const SPREAD: &str = "10.0.0.1 a\n10.0.0.2 b\n10.0.0.3 c\nasked c\n";

    #[test]
    fn leaves_a_good_distribution() {
        let w = placed(SPREAD);
        assert_eq!((w.cost().fatal, repair(&w, 5).0), (0, vec![]));
    }

    #[test]
    fn separates_the_master_from_the_majority() {
        // 10.0.0.1 runs the master and two sentinels, including the one that was queried.
        let w = placed(&SPREAD.replace("asked c", "asked a"));
        let (changes, after) = repair(&w, 5);
        assert!(w.cost().fatal > 0 && after.cost().fatal == 0, "{changes:?}");
        // A failover alone would only fix the problem until the next failover.
        let c = Place { host: "c".into(), ..Place::default() };
        assert_eq!(changes, [Change::Go(3, c)]);
        let told = commands(&w, &changes);
        for end in ["sentinel 1 on c.", "monitor mymaster 10.0.0.1 6379 2", "reset mymaster"] {
            assert!(told.iter().any(|line| line.ends_with(end)), "{end}: {told:?}");
        }
        assert_eq!((prove(&w, &after, 1), prove_next(&after, 1)), ((1, 1), (1, 1)));
    }

    #[test]
    fn adds_a_host_if_there_is_only_one() {
        let w = placed("10.0.0.1 a\n10.0.0.2 a\n10.0.0.3 a\nasked a\n");
        let (changes, after) = repair(&w, 6);
        assert_eq!(after.cost().fatal, 0, "{changes:?}");
        let told = commands(&w, &changes).join("\n");
        assert!(
            told.contains("# Start new sentinel 1 on ") && told.contains("on another host"),
            "{told}"
        );
        let (lost, served) = prove(&w, &after, 1);
        assert!(lost > 0 && served == lost, "{served} of {lost}");
    }

    #[test]
    fn lowers_a_quorum_that_is_too_high() {
        let mut w = placed(SPREAD);
        w.quorum = 3;
        let (changes, after) = repair(&w, 5);
        assert_eq!(changes, [Change::Quorum(2)]);
        let told = commands(&w, &changes);
        let sent = told.iter().filter(|line| line.ends_with("sentinel set mymaster quorum 2"));
        assert_eq!(sent.count(), 3, "{told:?}");
        let (lost, served) = prove(&w, &after, 1);
        assert!(lost > 0 && served == lost, "{served} of {lost}");
    }

    #[test]
    fn allows_the_promotion_of_a_replica() {
        let mut w = placed(SPREAD);
        w.processes.remove(1);
        let (changes, after) = repair(&w, 5);
        assert_eq!(changes, [Change::Allow(1)]);
        assert_eq!(
            commands(&w, &changes)[0],
            "redis-cli -h 10.0.0.3 -p 6379 config set replica-priority 100"
        );
        let (lost, served) = prove(&w, &after, 1);
        assert!(lost > 0 && served == lost, "{served} of {lost}");
    }

    #[test]
    fn forgets_dead_sentinels() {
        let mut w = placed(SPREAD);
        for k in 0..2 {
            let instance = Instance::new(format!("10.0.9.{k}:26379"), "gone");
            let instance = Instance { is_down: true, ..instance };
            w.processes.push(Process { instance, ..w.processes[3].clone() });
        }
        // Three of the five known sentinels are running, and three votes are needed. Without the
        // master's host, only two sentinels are left.
        let (changes, after) = repair(&w, 5);
        assert_eq!(changes, [Change::Forget]);
        assert_eq!(after.processes.len(), 6);
        let told = commands(&w, &changes);
        let sent = told.iter().filter(|line| line.ends_with("sentinel reset mymaster"));
        assert_eq!(sent.count(), 3, "{told:?}");
        let (lost, served) = prove(&w, &after, 1);
        assert!(lost > 0 && served == lost, "{served} of {lost}");
    }
}
