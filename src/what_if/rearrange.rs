//! Looks for the fewest changes that let a Sentinel deployment recover automatically from any
//! single process, host, rack or zone failure.
//!
//! The search is the same as in [`super::moves`], with more kinds of changes: moving or adding a
//! sentinel or replica, a failover, forgetting dead sentinels, lowering the quorum to a majority,
//! and making a replica eligible for promotion. Processes can be placed on the known hosts and on
//! one or two new ones.

use std::collections::BTreeSet;

use super::procedure::sentinel::procedure;
use super::search::{CandidateVisitor, SearchCost, SearchProblem, greedy};
use super::sentinels::{ASKED, Part, Process, Watch};
use super::{Class, layout::Place};
use crate::base::tr;

/// Placeholder name for a new host in the suggested changes.
pub const NEW_HOST: &str = "another host";
/// Placeholder name for a second new host.
pub(crate) const THIRD_HOST: &str = "a third host";
/// The default priority of a replica.
pub(super) const USUAL_PRIORITY: u32 = 100;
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
    let lean: Vec<Change> =
        changes.iter().filter(|c| !matches!(c, Change::Quorum(_))).cloned().collect();
    let leaner = with_changes(watch, &lean);
    let is_enough = lean.len() < changes.len() && leaner.cost() <= after.cost();
    if is_enough { (lean, leaner) } else { (changes, after) }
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
    let units = watch.units().into_iter().filter(|u| !u.nodes.is_subset(&down));
    units.filter(|u| watch.judge(&u.nodes).class == Class::Fatal).count()
}

/// For each replica that can be promoted, returns the deployment after a failover to it. The old
/// master is then a replica.
pub(crate) fn after_failovers(watch: &Watch) -> Vec<Watch> {
    (0..watch.processes.len())
        .filter(|&i| watch.is_promotable(i))
        .map(|i| with_changes(watch, &[Change::Failover(i)]))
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
        (0..watch.processes.len())
            .filter(move |&i| watch.processes[i].part == part && !watch.processes[i].down)
    };
    let mut out = Vec::new();
    if watch.processes.iter().any(|process| process.greets) {
        out.push(Change::Admit);
    }
    if watch.processes.iter().any(Process::is_dead_sentinel) {
        out.push(Change::Forget);
    }
    for (i, process) in watch.processes.iter().enumerate() {
        if process.part != Part::Sentinel && process.down {
            out.push(Change::Start(i));
        }
    }
    let majority =
        watch.processes.iter().filter(|process| process.part == Part::Sentinel).count() / 2 + 1;
    if watch.quorum > majority {
        out.push(Change::Quorum(majority));
    }
    out.extend(up(Part::Replica).filter(|&i| watch.processes[i].priority == 0).map(Change::Allow));
    let heirs = up(Part::Replica).filter(|&i| watch.is_promotable(i));
    out.extend(heirs.map(Change::Failover));
    for part in [Part::Sentinel, Part::Replica] {
        for i in up(part).filter(|&i| watch.processes[i].maybe.is_empty()) {
            let elsewhere = places.iter().filter(|at| at.host != watch.processes[i].host);
            out.extend(elsewhere.map(|at| Change::Go(i, at.clone())));
        }
    }
    for part in [Part::Sentinel, Part::Replica] {
        out.extend(places.iter().map(|at| Change::Add(part, at.clone())));
    }
    out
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
    for (i, first) in singles.iter().enumerate() {
        for second in &singles[i + 1..] {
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
    for process in watch.processes.iter().filter(|process| process.host != ASKED) {
        let at = Place {
            host: process.host.clone(),
            rack: process.rack.clone(),
            zone: process.zone.clone(),
        };
        if !places.contains(&at) {
            places.push(at);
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
        let about = |c: &Change| match c {
            Change::Allow(i) | Change::Failover(i) | Change::Go(i, _) => Some(*i),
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
                    process.down = false;
                }
            }
            Change::Start(i) => watch.processes[*i].down = false,
            Change::Quorum(n) => watch.quorum = *n,
            Change::Allow(i) => watch.processes[*i].priority = USUAL_PRIORITY,
            Change::Failover(i) => {
                for process in
                    watch.processes.iter_mut().filter(|process| process.part == Part::Master)
                {
                    process.part = Part::Replica;
                }
                watch.processes[*i].part = Part::Master;
                watch.processes[*i].priority = FIRST_PRIORITY;
            }
            Change::Go(i, at) => {
                let process = &mut watch.processes[*i];
                let host = host_name(&at.host);
                process.addr = match process.part {
                    Part::Sentinel => tr!("new sentinel on {host}", "新哨兵（{host}）"),
                    _ => tr!("new replica on {host}", "新从节点（{host}）"),
                };
                process.host = at.host.clone();
                process.rack = at.rack.clone();
                process.zone = at.zone.clone();
                process.maybe = Vec::new();
                process.stale = false;
            }
            Change::Add(part, at) => {
                watch.processes.push(Process {
                    part: *part,
                    priority: USUAL_PRIORITY,
                    ..Process::default()
                });
                Change::Go(watch.processes.len() - 1, at.clone()).apply(watch);
            }
        }
    }
}

impl Process {
    /// Returns whether this is a sentinel that no longer sends hello messages.
    pub(super) fn is_dead_sentinel(&self) -> bool {
        self.part == Part::Sentinel && self.down && !self.greets
    }
}

/// Returns the commands that apply `changes`, in order, without the waits that they need.
pub fn commands(watch: &Watch, changes: &[Change]) -> Vec<String> {
    procedure(watch, None, changes).commands()
}

/// Simulates every loss that was fatal before the changes but no longer is. Returns the number of
/// such losses, and how many of them left a running master (the old one or a promoted replica).
pub fn prove(before: &Watch, after: &Watch, seed: u64) -> (usize, usize) {
    let fatal: Vec<_> = before
        .units()
        .into_iter()
        .filter(|u| before.judge(&u.nodes).class == Class::Fatal)
        .collect();
    let again = after.units().into_iter().filter(|u| {
        fatal.iter().any(|f| (f.kind, &f.name) == (u.kind, &u.name))
            && after.judge(&u.nodes).class != Class::Fatal
    });
    let again: Vec<_> = again.collect();
    let is_master = |i: &usize| after.processes[*i].part == Part::Master;
    let is_served =
        |lost: &BTreeSet<usize>| !lost.iter().any(is_master) || after.outage(lost, seed).is_some();
    let served = again.iter().filter(|u| is_served(&u.nodes)).count();
    (again.len(), served)
}

/// After each possible failover, simulates the loss of the largest host, rack or zone that contains
/// the new master. Returns the number of possible failovers and the number of runs in which the
/// sentinels failed over a second time.
pub fn prove_next(after: &Watch, seed: u64) -> (usize, usize) {
    let all = after_failovers(after);
    let lose = |w: &Watch| {
        let master = w.processes.iter().position(|p| p.part == Part::Master)?;
        let units = w.units().into_iter().filter(|u| u.nodes.contains(&master));
        let with_most = units.max_by_key(|u| u.nodes.len())?;
        w.outage(&with_most.nodes, seed)
    };
    (all.len(), all.iter().filter(|w| lose(w).is_some()).count())
}

#[cfg(test)]
mod tests {
    use super::super::sentinels::tests::text;
    use super::*;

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
        let dead = Process { down: true, host: "gone".into(), ..w.processes[3].clone() };
        for k in 0..2 {
            w.processes.push(Process { addr: format!("10.0.9.{k}:26379"), ..dead.clone() });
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
