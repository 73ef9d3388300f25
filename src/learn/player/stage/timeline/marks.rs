//! What each node does in a failover, and the messages between them. Each is an event of the trace.

use super::Story;
use super::state::{Activity, Defeat};
use crate::learn::player::ink::Ink;
use crate::learn::player::stage::{Scene, Span};
use engine::base::{Id, SimTime, tr};
use engine::trace::sentinel::{Detail, Kind, SentinelEvent};
use engine::trace::text::Names;
use engine::trace::thought::SentinelThought;
use engine::trace::{CantFailover, Event, Fact, NodeId};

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
pub(in crate::learn::player::stage) struct Message {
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
        let record = self.timeline.record();
        let first = record.partition_point(|event| event.at < story.attempt.began);
        let events = record[first..].iter().take_while(|event| event.at <= until);
        let victim = story.attempt.victim;
        story.judge = events.clone().find_map(|event| match event.fact {
            Fact::FailQuorum { node, .. } if self.owner(node) == Some(victim) => {
                Some(event.host.index())
            }
            _ => None,
        });
        for event in events {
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
    event: &'a Event,
    host: usize,
    victim: usize,
}

impl EventReader<'_, '_> {
    fn read(&mut self) -> Option<Activity> {
        let lang = self.scene.lang;
        let victim = self.victim;
        let is_victim = |node: NodeId| self.scene.owner(node) == Some(victim);
        let replica = |id| self.scene.owner(id).filter(|it| self.story.replicas.contains(it));
        match self.event.fact {
            Fact::Sentinel(ref news) => self.read_sentinel_event(news),
            Fact::SentinelThought(ref thought) => {
                self.add_opinions(thought);
                None
            }
            Fact::Pfail { node } if is_victim(node) => Some(Activity::Suspects(victim)),
            Fact::Reported { by, node } if is_victim(node) => {
                self.add_report(self.scene.owner(by)?);
                None
            }
            Fact::FailQuorum { node, .. } | Fact::NodeReplaced { node, .. } if is_victim(node) => {
                Some(Activity::Condemns(victim))
            }
            Fact::FailMessage { from, node } if is_victim(node) => {
                let text = tr!(lang, "{} is FAIL", "{} 已 FAIL", self.scene.name(victim));
                let verdict = Activity::Condemns(victim);
                self.add_message(self.scene.owner(from)?, Some(verdict), Span::new(text, Ink::Bad));
                Some(verdict)
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } if is_victim(node) => {
                Some(Activity::Hears(victim))
            }
            Fact::VoteGranted { to, .. } => Some(self.vote_for(replica(to)?)),
            Fact::VoteDenied { to, .. } => {
                let candidate = replica(to)?;
                self.add_request_of(candidate);
                // The vote for a rival says more.
                let latest = self.story.marks.iter().rfind(|mark| mark.host == self.host);
                let has_voted = latest.is_some_and(|it| matches!(it.activity, Activity::Voted(_)));
                (!has_voted).then_some(Activity::Denied(candidate))
            }
            Fact::ManualRequested { .. } if self.host == victim => Some(Activity::HoldsWrites),
            Fact::ManualTimedOut if self.host == victim => Some(Activity::Hears(victim)),
            _ if self.story.replicas.contains(&self.host) => self.read_replica(),
            _ => None,
        }
    }

    fn read_replica(&mut self) -> Option<Activity> {
        Some(match self.event.fact {
            Fact::ElectionScheduled { delay_ms: 1.., .. } => Activity::AwaitsTurn,
            Fact::ElectionStarted { .. } => Activity::Asks,
            Fact::VoteReceived { from, votes, needed } if votes <= needed => {
                self.add_vote_of(self.scene.owner(from)?);
                return None;
            }
            Fact::CantFailover { why: CantFailover::Expired } => {
                Activity::GaveUp(Defeat::NoMajority)
            }
            Fact::CantFailover { why: CantFailover::DataAge } => Activity::GaveUp(Defeat::OldData),
            Fact::ManualTimedOut => Activity::GaveUp(Defeat::Timeout),
            Fact::ManualAccepted { forced: false } => Activity::Commanded("CLUSTER FAILOVER"),
            Fact::ManualAccepted { forced: true } => Activity::Commanded("FAILOVER FORCE"),
            Fact::ManualOffset { .. } => {
                let label = Span::new(tr!(self.scene.lang, "my offset", "我的偏移量"), Ink::Text);
                self.add_message(self.victim, Some(Activity::HoldsWrites), label);
                return None;
            }
            _ => return None,
        })
    }

    fn read_sentinel_event(&mut self, news: &SentinelEvent) -> Option<Activity> {
        if let Detail::Vote { leader, .. } = &news.detail {
            let candidate = self.sentinel_with_id(leader).filter(|&it| it != self.host)?;
            return Some(self.vote_for(candidate));
        }
        let about = news.about.as_ref()?;
        let subject = self.scene.node_listening_at(about.at.into())?;
        let master = self.scene.node_listening_at(about.master.into());
        Some(match news.event {
            Kind::Selected if master == Some(self.victim) => Activity::Promotes(subject),
            _ if subject != self.victim => return None,
            Kind::Sdown => Activity::Suspects(subject),
            Kind::OdownCleared if self.still_suspects() => Activity::Suspects(subject),
            Kind::SdownCleared | Kind::Reset => Activity::Hears(subject),
            Kind::Odown => Activity::Condemns(subject),
            Kind::TryFailover if self.is_commanded() => Activity::Commanded("SENTINEL FAILOVER"),
            Kind::TryFailover => Activity::Asks,
            Kind::Elected => self.leadership(),
            Kind::AbortNotElected => Activity::GaveUp(Defeat::NoMajority),
            Kind::AbortNoGoodSlave => Activity::GaveUp(Defeat::NoFitReplica),
            Kind::AbortSlaveTimeout | Kind::AbortMasterTimeout => Activity::GaveUp(Defeat::Timeout),
            _ => return None,
        })
    }

    /// A sentinel that hears from the master again clears SDOWN, and then ODOWN in the same
    /// instant.
    fn still_suspects(&self) -> bool {
        self.last_time(self.host, Activity::Hears(self.victim)) != Some(self.event.at)
    }

    /// Without a command, a sentinel starts a failover only after its ODOWN.
    fn is_commanded(&self) -> bool {
        let mut opinions = self.scene.lanes.lanes[self.victim].opinions.iter();
        let latest =
            opinions.rfind(|(at, holder, _)| *at <= self.event.at && *holder == self.event.host);
        !matches!(latest, Some((_, _, Some(true))))
    }

    fn sentinel_with_id(&self, id: &str) -> Option<usize> {
        self.scene.host_named(&self.scene.timeline.names().called_by(id)?)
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

    /// Adds the replies that have completed the first quorum.
    fn add_opinions(&mut self, thought: &SentinelThought) {
        let SentinelThought::Opinions { yes, .. } = thought else { return };
        let verdict = Activity::Condemns(self.victim);
        if self.story.marks.iter().any(|mark| mark.activity == verdict && mark.at < self.event.at) {
            return;
        }
        for opinion in yes {
            if self.scene.node_listening_at(opinion.about.into()) == Some(self.victim)
                && let Some(sentinel) = self.sentinel_with_id(&opinion.of)
            {
                self.add_suspicion_of(sentinel);
            }
        }
    }

    fn add_suspicion_of(&mut self, reporter: usize) {
        let victim = self.scene.name(self.victim);
        let text = tr!(self.scene.lang, "{victim} seems down", "{victim} 疑似下线");
        self.add_message(reporter, None, Span::new(text, Ink::Warn));
    }

    fn add_request_of(&mut self, candidate: usize) {
        let label = Span::new(tr!(self.scene.lang, "vote?", "拉票"), Ink::Text);
        self.add_message(candidate, Some(Activity::Asks), label);
    }

    fn add_vote_of(&mut self, voter: usize) {
        let label = Span::new(tr!(self.scene.lang, "yes", "同意"), self.scene.colour(self.victim));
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
