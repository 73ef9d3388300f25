//! The failovers that a figure can show, and the phases of each.

use std::borrow::Cow;

use super::history::Histories;
use super::marks::{Mark, Message};
use super::state::Activity;
use crate::player::failovers::drawn_phases;
use crate::player::stage::pace::FIRST_WRITE_FORESEEN;
use crate::player::stage::{Cue, Scene, successor};
use analysis::FailoverRecord;
use engine::base::{Dur, Id, SimTime};
use engine::service::Span;
use engine::trace::HostId;
use engine::trace::phase::{Milestones, Phase};
use support::Order as _;

/// The phases of an automatic failover whose first election succeeds.
const CLUSTER_PHASES: [Phase; 4] =
    [Phase::Silence, Phase::Agreement, Phase::ElectionDelay, Phase::Votes];
const SENTINEL_PHASES: [Phase; 4] =
    [Phase::Silence, Phase::Agreement, Phase::Votes, Phase::Promotion];
/// If clients wait for less than this after the promotion, only their lane shows it.
pub(super) const NOTICEABLE: Dur = Dur::secs(1);
/// A sentinel goes on with a failover until it hears of the promotion. It is followed for this
/// long.
const SENTINEL_NEWS_TIME: Dur = Dur::secs(5);

/// A master that has been replaced, or would have to be.
#[derive(Clone, Copy)]
pub(in crate::player::stage) struct Attempt {
    pub victim: usize,
    pub began: SimTime,
    /// It may lie ahead.
    pub promotion: Option<Promotion>,
}

#[derive(Clone, Copy)]
pub(in crate::player::stage) struct Promotion {
    pub winner: usize,
    pub at: SimTime,
    pub milestones: Milestones,
}

/// A column of the figure. Its ends may lie ahead, and are `None` if they are not known.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub kind: StepKind,
    pub from: Option<SimTime>,
    pub to: Option<SimTime>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum StepKind {
    Phase(Phase),
    /// The part of an outage that follows the promotion, or in which a failover has stalled.
    StillDown,
    Afterwards,
}

/// What a figure draws of one failover, with what is known of its future.
#[derive(Clone)]
pub(in crate::player::stage) struct Story {
    pub attempt: Attempt,
    /// The other masters or the sentinels, and the victim's replicas, when it began.
    pub(super) voters: Vec<usize>,
    pub(super) replicas: Vec<usize>,
    /// Nodes that have become masters since, and have voted.
    pub(super) new_voters: Vec<usize>,
    /// The node that is first to mark the victim FAIL. It may be the replica of any master.
    pub(super) judge: Option<usize>,
    /// The silence after which a node suspects the victim.
    pub(super) timeout: Option<Dur>,
    pub(super) outage: Option<Span>,
    pub(super) steps: Vec<Step>,
    /// The time that clients need to find the new master.
    pub(super) first_write: Option<Step>,
    /// In the order of the trace.
    pub(super) marks: Vec<Mark>,
    /// The time after which nothing belongs to it. `None` without a promotion.
    pub(super) marks_end: Option<SimTime>,
    pub messages: Vec<Message>,
}

impl Attempt {
    /// Returns the last moment before it. A fault or TAKEOVER changes states in its first instant.
    pub(super) fn eve(self) -> SimTime {
        SimTime(self.began.0.saturating_sub(1))
    }

    /// A replica that takes over while it is cut off has not failed as a master.
    fn has_promoted(self, node: usize, since: SimTime) -> bool {
        self.promotion.is_some_and(|promotion| promotion.winner == node && promotion.at > since)
    }
}

impl Step {
    fn new(phase: Phase, from: Option<SimTime>, to: Option<SimTime>) -> Step {
        Step { kind: StepKind::Phase(phase), from, to }
    }

    /// Returns `None` if the step has not begun.
    pub fn length_at(self, now: SimTime) -> Option<Dur> {
        let from = self.from.filter(|from| *from <= now)?;
        Some(self.to.map_or(now, |to| to.min(now)).since(from))
    }

    pub fn is_over_at(self, now: SimTime) -> bool {
        self.to.is_some_and(|to| to <= now)
    }
}

impl Story {
    /// Whether a node may vote or take over, or gives the verdict.
    pub fn involves(&self, node: usize) -> bool {
        self.has_part(node) && node != self.attempt.victim || self.judge == Some(node)
    }

    pub(super) fn has_part(&self, node: usize) -> bool {
        [&self.voters, &self.new_voters, &self.replicas].iter().any(|it| it.contains(&node))
            || node == self.attempt.victim
    }

    /// Returns `None` if the end is not known.
    pub fn end(&self) -> Option<SimTime> {
        self.first_write.as_ref().or(self.steps.last())?.to
    }
}

impl Scene<'_> {
    /// Returns the failovers that have begun, in that order.
    pub(in crate::player::stage) fn attempts(&self) -> Vec<Attempt> {
        if self.world.formed_at.is_none() || !self.can_fail_over() {
            return Vec::new();
        }
        let mut attempts = self.successful_attempts();
        for victim in self.shards().iter().map(|shard| shard.master) {
            let is_foreseen = attempts.iter().any(|it| it.victim == victim && self.is_open(it));
            if !is_foreseen
                && self.needs_replacing(victim)
                && let Some(began) = self.missed_since(victim)
                && !attempts.iter().any(|it| it.has_promoted(victim, began))
            {
                attempts.push(Attempt { victim, began, promotion: None });
            }
        }
        attempts.order_by_key(|attempt| (attempt.began, attempt.victim));
        attempts
    }

    fn successful_attempts(&self) -> Vec<Attempt> {
        let is_in_sight = |attempt: &Attempt| {
            attempt.promotion.is_some_and(|promotion| {
                // A command that is yet to come must not show in the phases.
                let began = promotion.milestones.began.unwrap_or(attempt.began);
                began <= self.now() && promotion.at <= self.horizon()
            })
        };
        let known = self.failovers.iter();
        known.filter_map(|it| self.successful_attempt(it)).filter(is_in_sight).collect()
    }

    pub(super) fn successful_attempt(&self, known: &FailoverRecord) -> Option<Attempt> {
        // Only the write of a client that had been refused is drawn as the first write.
        let first_write = known.first_write.filter(|write| write.client.is_some());
        let milestones = Milestones { writable: first_write.map(|it| it.at), ..known.milestones };
        let at = milestones.promoted?;
        let [victim, winner] = [known.victim.host()?, known.winner_host()?].map(HostId::index);
        let began = milestones.outage_start().or(milestones.suspected).unwrap_or(at);
        let promotion = Some(Promotion { winner, at, milestones });
        (self.is_node(victim) && self.is_node(winner)).then_some(Attempt {
            victim,
            began,
            promotion,
        })
    }

    pub(in crate::player::stage) fn is_open(&self, attempt: &Attempt) -> bool {
        attempt.promotion.is_none_or(|promotion| promotion.at > self.now())
    }

    /// Returns the failover that the caption is about.
    pub(in crate::player::stage) fn story(&self) -> Option<&Story> {
        self.derived.story.get_or_init(|| Some(self.tell(self.followed_attempt()?))).as_ref()
    }

    fn followed_attempt(&self) -> Option<Attempt> {
        let attempts = self.attempts();
        let victim = self.situation().victim().or(self.failover().map(|it| it.victim));
        let open = attempts.iter().filter(|attempt| self.is_open(attempt));
        if let Some(attempt) = open.max_by_key(|attempt| Some(attempt.victim) == victim) {
            return Some(*attempt);
        }
        attempts.into_iter().rfind(|attempt| Some(attempt.victim) == victim)
    }

    /// Returns the failover that the viewer has chosen, or else the one that the caption is about.
    pub(super) fn chosen_story(&self, cue: &Cue) -> Option<Cow<'_, Story>> {
        match cue.failover.and_then(|index| self.attempts().get(index).copied()) {
            Some(attempt) => Some(Cow::Owned(self.tell(attempt))),
            None => self.story().map(Cow::Borrowed),
        }
    }

    pub(super) fn tell(&self, attempt: Attempt) -> Story {
        let replicas = self.replicas_of(attempt);
        let mut voters = self.voters_of(attempt);
        voters.retain(|voter| !replicas.contains(voter));
        let mut story = Story {
            attempt,
            new_voters: Vec::new(),
            judge: None,
            timeout: self.timeout_in(attempt, &voters),
            voters,
            replicas,
            outage: None,
            steps: Vec::new(),
            first_write: None,
            marks: Vec::new(),
            marks_end: None,
            messages: Vec::new(),
        };
        match attempt.promotion {
            Some(promotion) => {
                self.add_explained_steps(&mut story, promotion);
                let news_time = if self.is_cluster() { Dur::ZERO } else { SENTINEL_NEWS_TIME };
                let end = promotion.at + news_time;
                story.marks_end = Some(end);
                self.add_marks(&mut story, self.now().clamp(promotion.at, end));
            }
            None => {
                self.add_marks(&mut story, self.horizon());
                story.steps = self.steps_by_marks(&story);
            }
        }
        story
    }

    /// Returns the record of a failover. There is none until a node suspects the master.
    fn record_of(&self, attempt: Attempt) -> Option<&FailoverRecord> {
        let all = self.failovers.iter().map(|record| &**record);
        let mut own = all.filter(|record| record.is_about(HostId::new(attempt.victim)));
        match attempt.promotion {
            Some(promotion) => own.find(|record| record.milestones.promoted == Some(promotion.at)),
            None => own.find(|record| !record.is_over_by(self.now())),
        }
    }

    /// Returns the timeout that has ended the silence or, until then, the one that is in force.
    fn timeout_in(&self, attempt: Attempt, voters: &[usize]) -> Option<Dur> {
        let suspicion = self.record_of(attempt).and_then(|record| record.detection.suspicion);
        let past = suspicion.filter(|first| first.at <= self.now()).and_then(|it| it.timeout_ms);
        past.map(Dur::ms).or_else(|| self.timeout_of(*voters.first()?))
    }

    fn voters_of(&self, attempt: Attempt) -> Vec<usize> {
        let voters = self.world.voters_at(attempt.eve().max(self.formed_at()));
        let is_in_office = |&node: &usize| {
            node != attempt.victim && successor(&self.failovers, node, attempt.began).is_none()
        };
        voters.into_iter().map(HostId::index).filter(is_in_office).collect()
    }

    fn replicas_of(&self, attempt: Attempt) -> Vec<usize> {
        let winner = attempt.promotion.map(|promotion| promotion.winner);
        let eve = attempt.eve().max(self.formed_at());
        let histories = Histories::new(self, None, eve..=eve);
        let is_replica = |node: usize| histories.first_master(node) == Some(attempt.victim);
        let others = self.node_hosts().filter(|&node| node != attempt.victim);
        others.filter(|&node| winner == Some(node) || is_replica(node)).collect()
    }

    /// Adds the phases that `explain` has, and what follows the promotion.
    fn add_explained_steps(&self, story: &mut Story, promotion: Promotion) {
        for time in drawn_phases(&promotion.milestones) {
            if time.length() > Dur::ZERO {
                story.steps.push(Step::new(time.phase, Some(time.from), Some(time.to)));
            }
        }
        if story.steps.is_empty() {
            // TAKEOVER takes no time at all.
            story.steps.push(Step::new(Phase::Start, Some(promotion.at), Some(promotion.at)));
        }
        let record = self.record_of(story.attempt);
        story.outage = record.and_then(|it| it.outage(&self.availability)).map(|it| it.span);
        let mut served = promotion.at;
        if let Some(outage) = story.outage {
            served = served.max(outage.to);
            if served >= promotion.at + NOTICEABLE {
                let to = outage.is_over.then_some(served);
                story.steps.push(Step { kind: StepKind::StillDown, from: Some(promotion.at), to });
            }
        }
        if story.end().is_none() {
            return;
        }
        let foreseen = self.now().max(promotion.at + FIRST_WRITE_FORESEEN).min(self.horizon());
        let written = promotion.milestones.writable.filter(|at| *at <= foreseen);
        let is_awaited = self
            .failover()
            .is_some_and(|it| it.winner == Some(promotion.winner) && it.awaits_first_write);
        if is_awaited || written.is_some_and(|at| at > served) {
            story.first_write = Some(Step::new(Phase::FirstWrite, Some(served), written));
        }
    }

    /// Returns the usual phases of a failover that has no promotion in sight, as far as it comes.
    fn steps_by_marks(&self, story: &Story) -> Vec<Step> {
        let phases = if self.is_cluster() { CLUSTER_PHASES } else { SENTINEL_PHASES };
        let mut steps = vec![Step::new(Phase::Silence, Some(story.attempt.began), None)];
        let mut latest = 0;
        for phase in &phases[1..] {
            let is_start = |mark: &&Mark| {
                self.phase_begun_by(mark.activity) == Some(*phase)
                    && Some(mark.at) >= steps[latest].from
            };
            let from = story.marks.iter().find(is_start).map(|mark| mark.at);
            if from.is_some() {
                // A phase that has been skipped has no column.
                steps.truncate(latest + 1);
                steps[latest].to = from;
                latest += 1;
            }
            steps.push(Step::new(*phase, from, None));
        }
        let current = steps[latest];
        let mut since = story.marks.iter().filter(|mark| Some(mark.at) >= current.from);
        let has_candidate = since.clone().any(|mark| mark.activity == Activity::AwaitsTurn);
        if let Some(defeat) = since.find(|mark| matches!(mark.activity, Activity::GaveUp(_))) {
            steps.truncate(latest + 1);
            steps[latest].to = Some(defeat.at);
            steps.push(Step { kind: StepKind::StillDown, from: Some(defeat.at), to: None });
        } else if current.kind == StepKind::Phase(Phase::ElectionDelay) && !has_candidate {
            steps[latest].kind = StepKind::StillDown;
        }
        steps
    }

    fn phase_begun_by(&self, activity: Activity) -> Option<Phase> {
        match activity {
            Activity::Suspects(_) => Some(Phase::Agreement),
            Activity::Condemns(_) if self.is_cluster() => Some(Phase::ElectionDelay),
            Activity::Condemns(_) | Activity::Asks => Some(Phase::Votes),
            Activity::Leads => Some(Phase::Promotion),
            _ => None,
        }
    }
}
