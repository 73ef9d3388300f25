//! What each node does in a failover, and the messages between them. All are from its record.

use super::Story;
use super::state::{Activity, Defeat};
use crate::player::ink::Ink;
use crate::player::stage::{Scene, Span};
use analysis::{EventKind, FailoverEvent};
use engine::base::{Id, SimTime, tr};
use engine::trace::{CantFailover, FailoverKind, HostId};

/// With more voters, their reports are not shown, and they share a lane.
pub(super) const FEW_VOTERS: usize = 5;

/// A node begins an activity.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    pub at: SimTime,
    pub host: usize,
    pub activity: Activity,
}

/// A message that has reached its receiver.
#[derive(Clone)]
pub(in crate::player::stage) struct Message {
    pub from: usize,
    pub to: usize,
    /// The same as `arrives` if the trace does not have it.
    pub sent: SimTime,
    pub arrives: SimTime,
    pub label: Span,
}

impl Scene<'_> {
    /// Adds the marks and the messages from the beginning of a failover until a time.
    pub(super) fn add_marks(&self, story: &mut Story, until: SimTime) {
        let victim = story.attempt.victim;
        let events = self.events_about(victim, story.attempt.began, until);
        if self.is_cluster() {
            let is_quorum = |kind| matches!(kind, EventKind::Condemns { reports: Some(_), .. });
            story.judge = events.iter().find(|it| is_quorum(it.kind)).map(|it| it.host.index());
        }
        for event in &events {
            let host = event.host.index();
            if let Some(activity) = (EventReader { scene: self, story, event, host, victim }).read()
            {
                story.marks.push(Mark { at: event.at, host, activity });
            }
        }
    }
}

struct EventReader<'a, 's> {
    scene: &'a Scene<'s>,
    story: &'a mut Story,
    event: &'a FailoverEvent,
    host: usize,
    victim: usize,
}

impl EventReader<'_, '_> {
    fn read(&mut self) -> Option<Activity> {
        let victim = self.victim;
        match self.event.kind {
            EventKind::Suspects => Some(Activity::Suspects(victim)),
            EventKind::Condemns { .. } => Some(Activity::Condemns(victim)),
            EventKind::ClearsSuspicion => Some(Activity::Hears(victim)),
            _ if self.scene.is_cluster() => self.read_cluster_node(),
            _ => self.read_sentinel(),
        }
    }

    fn read_cluster_node(&mut self) -> Option<Activity> {
        let victim = self.victim;
        let replica =
            |host: HostId| Some(host.index()).filter(|it| self.story.replicas.contains(it));
        match self.event.kind {
            EventKind::GetsReport { from } => {
                self.add_report(from.index());
                None
            }
            EventKind::HearsVerdict { from } => {
                let text = tr!("{} is FAIL", "{} 已 FAIL", self.scene.name(victim));
                let verdict = Activity::Condemns(victim);
                self.add_message(from?.index(), Some(verdict), Span::new(text, Ink::Bad));
                Some(verdict)
            }
            EventKind::Votes { candidate, .. } => Some(self.vote_for(replica(candidate)?)),
            EventKind::Refuses { candidate, .. } => {
                let candidate = replica(candidate)?;
                self.add_request_of(candidate);
                // The vote for a rival says more.
                let latest = self.story.marks.iter().rfind(|mark| mark.host == self.host);
                let has_voted = latest.is_some_and(|it| matches!(it.activity, Activity::Voted(_)));
                (!has_voted).then_some(Activity::Denied(candidate))
            }
            EventKind::PausesWrites => Some(Activity::HoldsWrites),
            EventKind::ResumesWrites => Some(Activity::Hears(victim)),
            _ if self.story.replicas.contains(&self.host) => self.read_replica(),
            _ => None,
        }
    }

    fn read_replica(&mut self) -> Option<Activity> {
        Some(match self.event.kind {
            EventKind::SchedulesElection { delay_ms: 1.., .. } => Activity::AwaitsTurn,
            EventKind::AsksForVotes { .. } => Activity::Asks,
            EventKind::GetsVote { from, votes, needed } if votes <= needed => {
                self.add_vote_of(from.index());
                return None;
            }
            EventKind::CannotFailOver(CantFailover::Expired) => {
                Activity::GaveUp(Defeat::NoMajority)
            }
            EventKind::CannotFailOver(CantFailover::DataAge) => Activity::GaveUp(Defeat::OldData),
            EventKind::CommandTimesOut => Activity::GaveUp(Defeat::Timeout),
            EventKind::Commanded(FailoverKind::Manual) => Activity::Commanded("CLUSTER FAILOVER"),
            EventKind::Commanded(FailoverKind::Forced) => Activity::Commanded("FAILOVER FORCE"),
            EventKind::LearnsOffset => {
                let label = Span::new(tr!("my offset", "我的偏移量"), Ink::Text);
                self.add_message(self.victim, Some(Activity::HoldsWrites), label);
                return None;
            }
            _ => return None,
        })
    }

    fn read_sentinel(&mut self) -> Option<Activity> {
        Some(match self.event.kind {
            EventKind::GetsReport { from } => {
                self.add_opinion(from.index());
                return None;
            }
            EventKind::RetractsVerdict if self.still_suspects() => Activity::Suspects(self.victim),
            EventKind::Commanded(_) => Activity::Commanded("SENTINEL FAILOVER"),
            EventKind::AsksForVotes { .. } => Activity::Asks,
            EventKind::Votes { candidate, .. } if candidate != self.event.host => {
                self.vote_for(candidate.index())
            }
            EventKind::IsElected => self.leadership(),
            EventKind::Selects(replica) => Activity::Promotes(replica.host()?.index()),
            EventKind::LosesElection => Activity::GaveUp(Defeat::NoMajority),
            EventKind::FindsNoReplica => Activity::GaveUp(Defeat::NoFitReplica),
            EventKind::PromotionTimesOut => Activity::GaveUp(Defeat::Timeout),
            _ => return None,
        })
    }

    /// A sentinel that hears from the master again clears SDOWN, and then ODOWN in the same
    /// instant.
    fn still_suspects(&self) -> bool {
        self.last_time(self.host, Activity::Hears(self.victim)) != Some(self.event.at)
    }

    fn last_time(&self, host: usize, activity: Activity) -> Option<SimTime> {
        let mark = self.story.marks.iter().rfind(|it| it.host == host && it.activity == activity);
        mark.map(|mark| mark.at)
    }

    /// Adds a message that arrives with this event, and that left when its sender began `activity`.
    fn add_message(&mut self, from: usize, activity: Option<Activity>, label: Span) {
        let arrives = self.event.at;
        let sent = activity.and_then(|activity| self.last_time(from, activity)).unwrap_or(arrives);
        self.story.messages.push(Message { from, to: self.host, sent, arrives, label });
    }

    fn add_report(&mut self, reporter: usize) {
        let counts = self.story.voters.contains(&self.host) || self.story.judge == Some(self.host);
        if counts
            && self.story.voters.len() <= FEW_VOTERS
            && self.last_time(self.host, Activity::Condemns(self.victim)).is_none()
        {
            self.add_suspicion_of(reporter);
        }
    }

    /// Adds a reply, if it has completed the first quorum.
    fn add_opinion(&mut self, sentinel: usize) {
        let verdict = Activity::Condemns(self.victim);
        if !self.story.marks.iter().any(|mark| mark.activity == verdict && mark.at < self.event.at)
        {
            self.add_suspicion_of(sentinel);
        }
    }

    fn add_suspicion_of(&mut self, reporter: usize) {
        let victim = self.scene.name(self.victim);
        let text = tr!("{victim} seems down", "{victim} 疑似下线");
        self.add_message(reporter, None, Span::new(text, Ink::Warn));
    }

    fn add_request_of(&mut self, candidate: usize) {
        let label = Span::new(tr!("vote?", "拉票"), Ink::Text);
        self.add_message(candidate, Some(Activity::Asks), label);
    }

    fn add_vote_of(&mut self, voter: usize) {
        let label = Span::new(tr!("yes", "同意"), self.scene.colour(self.victim));
        self.add_message(voter, Some(Activity::Voted(self.host)), label);
    }

    fn vote_for(&mut self, candidate: usize) -> Activity {
        self.add_request_of(candidate);
        if !self.story.has_part(self.host) {
            self.story.new_voters.push(self.host);
            self.story.new_voters.sort_unstable();
        }
        Activity::Voted(candidate)
    }

    fn leadership(&mut self) -> Activity {
        let asked = self.last_time(self.host, Activity::Asks);
        let requests = self.story.messages.iter().filter(|it| it.from == self.host);
        let requests = requests.filter(|it| Some(it.sent) == asked && it.sent < it.arrives);
        for voter in Vec::from_iter(requests.map(|request| request.to)) {
            self.add_vote_of(voter);
        }
        Activity::Leads
    }
}
