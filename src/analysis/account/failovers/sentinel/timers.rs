//! The timers that run during an attempt, with their start and end.

use super::context::{AttemptContext, sentinel_event, thought};
use crate::account::failovers::Server;
use crate::account::failovers::story::earlier_by;
use engine::base::{Dur, Id as _, SimTime};
use engine::trace::sentinel::{Detail, Kind, Place, SentinelEvent, Watched};
use engine::trace::thought::{DownWhy, SentinelThought};
use engine::trace::{Event, HostId};

/// How long a sentinel waits for a replica to start replicating from the new master.
///
/// redis: sentinelFailoverReconfNextSlave, sentinelCheckTiltCondition @7.0.15
const RECONF_TIMEOUT: Dur = Dur::secs(10);
/// Duration of TILT mode.
const TILT_PERIOD: Dur = Dur::secs(30);
/// Once a replica has reported itself as a master for this long (4 x SENTINEL_PUBLISH_PERIOD), a
/// sentinel demotes it.
const DEMOTION_DELAY: Dur = Dur::secs(8);
const DEFAULT_FAILOVER_TIMEOUT_MS: i64 = 180_000;

/// What a sentinel waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timer {
    DownAfter(Watched, Server),
    Election { epoch: u64, start_in_ms: i64 },
    AfterOwnAttempt,
    AfterVote,
    Promotion,
    Reconfiguration,
    ReconfigurationOf(Server),
    Tilt,
    DemotionOf(Server),
}

/// A timer that ran on a sentinel during an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimerRun {
    pub host: HostId,
    pub timer: Timer,
    pub from: SimTime,
    /// When the timer expires if nothing ends it earlier.
    pub due: SimTime,
    pub ended: SimTime,
}

/// Returns all timers that have to do with the attempt.
pub(super) fn timers(cx: &AttemptContext<'_>) -> Vec<TimerRun> {
    let mut timers = Timers { cx, all: Vec::new() };
    for e in cx.story.events(cx.injected_at.min(cx.began), cx.ended) {
        timers.add_timers_of_thought(e);
    }
    timers.add_leader_timers();
    for e in cx.story.events(earlier_by(cx.injected_at, TILT_PERIOD), cx.ended) {
        timers.add_tilt_or_demotion(e);
    }
    timers.all
}

struct Timers<'a> {
    cx: &'a AttemptContext<'a>,
    all: Vec<TimerRun>,
}

impl Timers<'_> {
    fn add(&mut self, host: HostId, timer: Timer, from: SimTime, due: SimTime, ended: SimTime) {
        self.all.push(TimerRun { host, timer, from, due, ended });
    }

    /// Adds the timers behind a suspicion, a candidacy or a vote.
    fn add_timers_of_thought(&mut self, e: &Event) {
        let cx = self.cx;
        let next = |kinds: &[Kind]| first_event_of(cx, e.host, e.at, kinds);
        match thought(e) {
            Some(SentinelThought::Down { about, for_ms, limit_ms, why: DownWhy::Silent })
                if *about.group == *cx.group =>
            {
                let from = earlier_by(e.at, ms(*for_ms));
                let timer = Timer::DownAfter(about.kind, cx.story.server_at(about.at));
                self.add(e.host, timer, from, from + ms(*limit_ms), e.at);
            }
            Some(SentinelThought::Candidate { group, start_in_ms, election_ms, epoch, .. })
                if **group == *cx.group =>
            {
                // Redis starts both timeouts at a random point within the next second.
                let start = e.at + ms(*start_in_ms);
                let timer = Timer::Election { epoch: *epoch, start_in_ms: *start_in_ms };
                let ended = next(&[Kind::Elected, Kind::AbortNotElected, Kind::ConfigUpdate]);
                self.add(e.host, timer, e.at, start + ms(*election_ms), ended.unwrap_or(cx.ended));

                let due = start + ms(2 * failover_timeout(cx, e.host));
                let ended = next(&[Kind::Switch]).unwrap_or(due.min(cx.ended.max(start)));
                self.add(e.host, Timer::AfterOwnAttempt, start, due, ended);
            }
            Some(SentinelThought::HoldsBack { group, ms: wait }) if **group == *cx.group => {
                let due = e.at + ms(*wait);
                let ended = next(&[Kind::Switch]).unwrap_or(due.min(cx.ended));
                self.add(e.host, Timer::AfterVote, e.at, due, ended);
            }
            _ => {}
        }
    }

    /// Adds the timeouts that the leader applies to each step of its failover.
    fn add_leader_timers(&mut self) {
        let cx = self.cx;
        let limit = ms(failover_timeout(cx, cx.by));
        let promoted = cx.time_of(Kind::Promoted);
        if let Some(from) = cx.time_of(Kind::WaitPromotion) {
            let ended = promoted.or(cx.time_of(Kind::AbortSlaveTimeout)).unwrap_or(cx.ended);
            self.add(cx.by, Timer::Promotion, from, from + limit, ended);
        }
        if let Some(from) = promoted {
            let ended = cx.time_of(Kind::End).unwrap_or(cx.ended);
            self.add(cx.by, Timer::Reconfiguration, from, from + limit, ended);
        }
        for e in cx.story.events(cx.began, cx.ended).filter(|e| e.host == cx.by) {
            if let Some(logged) = sentinel_event(e)
                && logged.event == Kind::ReconfSent
                && let Some(replica) = &logged.about
            {
                let endings = [Kind::ReconfInprog, Kind::ReconfDone, Kind::ReconfTimeout];
                let ended = next_event_about(cx, cx.by, e.at, replica.at, &endings);
                let timer = Timer::ReconfigurationOf(cx.story.server_at(replica.at));
                self.add(cx.by, timer, e.at, e.at + RECONF_TIMEOUT, ended);
            }
        }
    }

    fn add_tilt_or_demotion(&mut self, e: &Event) {
        let cx = self.cx;
        let Some(logged) = sentinel_event(e) else { return };
        if logged.event == Kind::Tilt {
            let ended = first_event_of(cx, e.host, e.at, &[Kind::TiltOver]).unwrap_or(cx.ended);
            self.add(e.host, Timer::Tilt, e.at, e.at + TILT_PERIOD, ended);
        }
        if logged.event == Kind::RoleUnexpected
            && e.at >= cx.injected_at
            && let Some(about) = &logged.about
            && *about.group == *cx.group
            && about.kind == Watched::Slave
            && Some(about.at) != cx.promoted
        {
            let endings = [Kind::ConvertToSlave, Kind::RoleAsExpected];
            let ended = next_event_about(cx, e.host, e.at, about.at, &endings);
            let timer = Timer::DemotionOf(cx.story.server_at(about.at));
            self.add(e.host, timer, e.at, e.at + DEMOTION_DELAY, ended);
        }
    }
}

fn ms(n: i64) -> Dur {
    Dur::ms(n.max(0) as u64)
}

/// Returns when the sentinel next recorded an event of one of these kinds about the node at `at`,
/// or else the end of the attempt.
fn next_event_about(
    cx: &AttemptContext<'_>,
    host: HostId,
    from: SimTime,
    at: Place,
    kinds: &[Kind],
) -> SimTime {
    let about = |e: &Event| {
        Some(sentinel_event(e).filter(|x| kinds.contains(&x.event))?.about.as_ref()?.at)
    };
    cx.story
        .events(from, cx.ended)
        .find(|e| e.host == host && about(e) == Some(at))
        .map_or(cx.ended, |e| e.at)
}

/// Returns when the sentinel first recorded an event of one of these kinds, at `from` or later.
/// Events about other groups are ignored.
fn first_event_of(
    cx: &AttemptContext<'_>,
    host: HostId,
    from: SimTime,
    kinds: &[Kind],
) -> Option<SimTime> {
    let is_wanted = |logged: &SentinelEvent| {
        kinds.contains(&logged.event) && logged.group().is_none_or(|group| group == cx.group)
    };
    let mut own = cx.story.events(from, cx.story.end()).filter(|e| e.host == host);
    own.find(|e| sentinel_event(e).is_some_and(is_wanted)).map(|e| e.at)
}

/// Returns the sentinel's `failover-timeout` in ms, as it was when the attempt began.
fn failover_timeout(cx: &AttemptContext<'_>, host: HostId) -> i64 {
    for e in cx.story.of_sentinel(host).events(SimTime::ZERO, cx.began).rev() {
        if let Some(SentinelEvent { detail: Detail::Words(words), .. }) = cx.event(e, Kind::Set)
            && let Some((name, value)) = words.split_once(' ')
            && name.eq_ignore_ascii_case("failover-timeout")
            && let Ok(ms) = value.parse()
        {
            return ms;
        }
    }
    let node = cx.story.plan.nodes.get(host.index());
    let masters =
        node.and_then(|n| n.sentinel.as_ref()).map(|s| s.masters.as_slice()).unwrap_or_default();
    masters
        .iter()
        .find(|m| m.name == cx.group)
        .map_or(DEFAULT_FAILOVER_TIMEOUT_MS, |m| m.failover_timeout_ms)
}
