//! What a report can say about a run, and how to check it.

use std::collections::BTreeSet;

use engine::base::Dur;
use engine::redis::repl::LinkState;
use engine::service::{Reason, Service};
use engine::trace::{Fact, HostId};
use engine::world::World;
use engine::world::journal::FaultKind;

use crate::analysis::advice::truth::Truth;

/// A process may need this long to notice a change, so a sentence may be this much out of date.
const GRACE: Dur = Dur::secs(3);
const LOOK_INTERVAL: Dur = Dur::ms(250);

/// Words that mark a guess.
const GUESSES: [&str; 4] = ["probably", "Check ", " usual cause", "Usually "];

type RunCheck = fn(&Run) -> bool;
type NodeCheck = fn(&Run, HostId) -> bool;

/// Each claim has the words that make it, separated by `|`.
const ABOUT_THE_RUN: [(&str, RunCheck); 8] = [
    ("clients can write|writes still succeed|servers accept writes", |run| {
        run.lately(servers_accept)
    }),
    // Before Redis 8, no reply shows that a master has paused writes.
    ("Clients can write", |run| {
        run.lately(|w| {
            servers_accept(w) || w.servers().any(|(_, it)| it.paused_until_ms().is_some())
        })
    }),
    ("lients cannot write|some writes fail|The cluster is down", |run| {
        run.lately(|w| !Service::of(w).is_up() || sentinels_mislead(w))
    }),
    ("masters accept writes|accept writes to the same keys|are masters at the same", |run| {
        run.lately(|w| !Service::of(w).rivals.is_empty() || count_writers(w) > 1)
    }),
    ("No failover took place", |run| {
        let w = run.world();
        w.promotions().is_empty() || !(w.is_cluster() || w.plan.has_sentinels())
    }),
    ("bytes of replication", |run| {
        run.nodes.iter().any(|&node| run.has(node, |it| matches!(it, Fact::PsyncTry { .. })))
    }),
    ("the data of this shard is gone", |run| run.nodes.iter().any(|&it| run.came_back_empty(it))),
    ("Replication is down on|replication is down on", |run| {
        let is_down = |w: &World, node| !is_master(w, node) && !is_in_sync(w, node);
        run.lately(|w| w.servers().any(|(node, _)| is_down(w, node))) || run.has_silence()
    }),
];

/// What can be said of the nodes whose names come just before the words.
const ABOUT_NODES: [(&str, NodeCheck); 14] = [
    (" is down| are down| is not running| are not running", |run, node| {
        run.lately(|w| !w.hosts[node].is_up() || w.hosts[node].exiting.is_some())
    }),
    (" is frozen| are frozen", |run, node| run.lately(|w| w.hosts[node].paused)),
    (" does not reply,| does not reply.| has not replied| have not replied", Run::may_seem_silent),
    (" is unreachable| is still unreachable| is cut off| are cut off", Run::may_seem_silent),
    (" is not in sync| are not in sync| does not follow a working", |run, node| {
        run.lately(|w| !is_in_sync(w, node)) || run.has_silence()
    }),
    (
        " runs as a master| acts as a master| is now the master| remains the master| is a second master",
        |run, node| run.lately(|w| is_master(w, node)),
    ),
    (" has become a replica| is back as a replica", |run, node| {
        run.lately(|w| w.server(node).is_some() && !is_master(w, node))
    }),
    (" has not become a replica", |run, node| run.lately(|w| !is_in_sync(w, node))),
    (" replaced n| replaced mymaster| took over from | has been promoted", |run, node| {
        // Sentinels can also select a server that has been a master all along.
        run.has(node, |it| matches!(it, Fact::Promoted { .. } | Fact::MasterModeEnabled { .. }))
            || run.world().plan.has_sentinels()
                && !run.world().promotions().is_empty()
                && run.lately(|w| is_master(w, node))
    }),
    // With several faults, it may have been replaced after another one.
    (" was not replaced| failed and was not replaced| has not been replaced", |run, _| {
        run.world().promotions().is_empty() || run.world().journal.entries.len() > 1
    }),
    (" is marked FAIL| is still marked FAIL", |run, node| run.lately(|w| is_failed(w, node))),
    (" restarted without data| came back empty", Run::came_back_empty),
    (" came back as a new node", |run, node| {
        run.count(node, |it| matches!(it, Fact::NodeConfigNew { .. })) > 0
            && run.world().hosts[node].boots > 1
    }),
    (" cannot write its append-only file", |run, node| run.lately(|w| w.hosts[node].disk_full)),
];

fn is_master(w: &World, node: HostId) -> bool {
    w.server(node).is_some_and(|server| server.is_master())
}

/// No server can tell whether clients reach it.
fn servers_accept(w: &World) -> bool {
    Service::of(w).causes.iter().all(|cause| cause.reason == Reason::CutOff)
}

/// Returns whether a node has a link to a master. In a cluster, that cannot be another replica.
fn is_in_sync(w: &World, node: HostId) -> bool {
    let upstream = w.server(node).and_then(|server| w.host_at(server.repl.masterhost?));
    let follows_master = upstream.is_some_and(|it| is_master(w, it));
    w.server(node).is_some_and(|server| server.repl.state == LinkState::Connected)
        && (follows_master || !w.is_cluster())
}

/// Returns whether a sentinel names a server that is no master.
fn sentinels_mislead(w: &World) -> bool {
    let groups = w.sentinel_views().into_iter().flat_map(|view| view.groups);
    groups.filter_map(|group| w.host(&group.master.name)).any(|named| !is_master(w, named))
}

/// Counts the servers outside a cluster that accept a write, whether or not clients know them.
fn count_writers(w: &World) -> usize {
    let accepts = |&node: &HostId| {
        let reply = w.clone().ask(node, &["SET", "key", "1"]);
        reply.is_some_and(|reply| !reply.is_error())
    };
    if w.is_cluster() { 0 } else { w.node_hosts().filter(accepts).count() }
}

/// Returns whether the latest word of some node about this one is FAIL.
fn is_failed(w: &World, node: HostId) -> bool {
    let mut doubters = BTreeSet::new();
    for event in &w.trace.events {
        match event.fact {
            Fact::FailQuorum { node: id, .. } | Fact::FailMessage { node: id, .. }
                if w.names.owner(id) == Some(node) =>
            {
                doubters.insert(event.host);
            }
            Fact::FailCleared { node: id, .. } if w.names.owner(id) == Some(node) => {
                doubters.remove(&event.host);
            }
            _ => {}
        }
    }
    !doubters.is_empty()
}

/// A run up to some moment.
#[derive(Clone)]
pub struct Run {
    pub nodes: Vec<HostId>,
    /// Its states within the grace. The last one has the history.
    states: Vec<World>,
}

impl Run {
    fn at_end(world: World) -> Run {
        Run { nodes: world.node_hosts().collect(), states: vec![world] }
    }

    pub fn advance(truth: &mut Truth, time: Dur) -> Run {
        let mut left = time.min(GRACE);
        truth.advance(time - left);
        let mut run = Run::at_end(truth.world.clone());
        while left > Dur::ZERO {
            truth.advance(left.min(LOOK_INTERVAL));
            left = left.saturating_sub(LOOK_INTERVAL);
            run.states.push(truth.world.clone());
        }
        run
    }

    /// Extends the run by the time that questions have taken.
    pub fn until(&self, later: &Truth) -> Run {
        let mut run = self.clone();
        run.states.push(later.world.clone());
        run
    }

    fn world(&self) -> &World {
        self.states.last().expect("a state")
    }

    fn lately(&self, holds: impl Fn(&World) -> bool) -> bool {
        self.states.iter().any(holds)
    }

    fn count(&self, node: HostId, is_wanted: impl Fn(&Fact) -> bool) -> usize {
        let events = self.world().trace.events.iter();
        events.filter(|event| event.host == node && is_wanted(&event.fact)).count()
    }

    fn has(&self, node: HostId, is_wanted: impl Fn(&Fact) -> bool) -> bool {
        self.count(node, is_wanted) > 0
    }

    /// Returns whether a node has restarted and loaded no keys.
    fn came_back_empty(&self, node: HostId) -> bool {
        let loads = self.count(node, |it| matches!(it, Fact::Loaded { keys: 1.., .. }));
        let restarts = self.world().hosts[node].boots.saturating_sub(1) as usize;
        loads < restarts
    }

    /// Returns whether a process or the network gives somebody a reason to miss a node.
    fn may_seem_silent(&self, node: HostId) -> bool {
        let is_of_network = |kind| matches!(kind, FaultKind::Cut | FaultKind::Delay);
        self.lately(|w| {
            !w.hosts[node].is_reading(w.now())
                || w.journal.in_force(w.now()).any(|fault| is_of_network(fault.kind))
        })
    }

    fn has_silence(&self) -> bool {
        self.nodes.iter().any(|&node| self.may_seem_silent(node))
    }

    /// Finds a node by its name, its address, or an IP address that it has for itself.
    fn node(&self, word: &str) -> Option<HostId> {
        let word = word.trim_matches(['(', ')', ',', '.']);
        let specs = self.nodes.iter().zip(&self.world().plan.nodes);
        let mut found = specs.filter(|(_, spec)| {
            [spec.name.clone(), spec.addr().to_string(), spec.ip.to_string()].contains(&word.into())
        });
        let first = found.next().map(|(&node, _)| node);
        first.filter(|_| found.next().is_none())
    }

    /// Returns the nodes that are listed at the end of a text.
    fn last_named(&self, text: &str) -> Vec<HostId> {
        let words = text.rsplit(' ').filter(|&word| word != "and");
        words.map_while(|word| self.node(word)).collect()
    }

    pub fn false_sentences(&self, report: &str) -> Vec<String> {
        let mut sentences = Vec::new();
        for paragraph in report.split("\n\n") {
            let lines = paragraph.lines().map(str::trim);
            // Quoted lines are the servers' own, and tables and such lists are about earlier times.
            let lines = lines.take_while(|line| !line.starts_with("What held up the failover"));
            for line in lines.filter(|line| !line.starts_with('>') && !line.contains("  ")) {
                sentences.extend(line.split_inclusive(". ").map(str::trim));
            }
        }
        sentences.into_iter().filter(|it| !self.bears_out(it)).map(String::from).collect()
    }

    fn bears_out(&self, sentence: &str) -> bool {
        if GUESSES.iter().any(|word| sentence.contains(word)) {
            return false;
        }
        // Neither a condition nor an open question is a claim.
        if sentence.starts_with("If ")
            || sentence.contains("whether")
            || sentence.contains("shows that")
        {
            return true;
        }
        for (phrases, holds) in ABOUT_THE_RUN {
            if phrases.split('|').any(|words| sentence.contains(words)) && !holds(self) {
                return false;
            }
        }
        for (phrases, holds) in ABOUT_NODES {
            for (before, _) in phrases.split('|').filter_map(|words| sentence.split_once(words)) {
                if !self.last_named(before).into_iter().all(|node| holds(self, node)) {
                    return false;
                }
            }
        }
        true
    }
}
