//! Failovers without a cluster or sentinels: `REPLICAOF NO ONE` and `FAILOVER`.

use super::cases::{Case, Cases};
use super::story::TraceStory;
use super::{Detection, EventKind, FailoverRecord, Method, SecondMaster, Server};
use engine::trace::phase::Milestones;
use engine::trace::{Event, Fact, FactId, FailoverKind};

/// Assigns an event to its failover. Returns the promotion if it has replaced nobody.
pub(super) fn read(
    cases: &mut Cases,
    story: TraceStory<'_>,
    id: FactId,
    e: &Event,
) -> Option<SecondMaster> {
    if story.has_sentinels() || story.is_cluster_node(e.host) {
        return None;
    }
    match e.fact {
        Fact::FailoverRequested { .. } => {
            let index = cases.open(Server::Host(e.host), None);
            cases.add(index, story, id, e, EventKind::Commanded(FailoverKind::Manual));
        }
        Fact::FailoverAborted { .. } | Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
            let index = cases.open_case(Server::Host(e.host))?;
            cases.add(index, story, id, e, EventKind::ResumesWrites);
            cases.all[index].abandoned = Some(e.at);
        }
        Fact::MasterModeEnabled { request, .. } => {
            let master = story.master_of(e.host)?;
            if request != "failover" && story.down_since(master, e.at).is_none() {
                return Some(SecondMaster { at: e.at, old: master, new: e.host });
            }
            let index = cases.open(Server::Host(master), None);
            cases.promote(index, story, id, e, Server::Host(e.host));
        }
        _ => {}
    }
    None
}

pub(super) fn record(story: TraceStory<'_>, case: &Case) -> FailoverRecord {
    let command = case.first_event(EventKind::is_command);
    let promoted = case.promotion.map(|promotion| promotion.at);
    let replaced = case.victim.host().zip(promoted);
    let milestones = Milestones {
        is_manual: true,
        down_since: replaced.and_then(|(master, at)| story.down_since(master, at)),
        began: command.map(|command| command.at).or(promoted),
        promoted,
        writable: promoted,
        given_up: case.abandoned,
        ..Milestones::default()
    };
    FailoverRecord {
        method: Method::Command,
        kind: FailoverKind::Manual,
        victim: case.victim,
        winner: case.promotion.map(|promotion| promotion.winner),
        milestones,
        detection: Detection { trigger: command.map(|command| command.id), ..Detection::default() },
        attempts: Vec::new(),
        events: case.events.clone(),
        first_write: None,
        rejoined: None,
        abandoned: case.abandoned,
    }
}
