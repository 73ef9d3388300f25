//! The timers that run during an attempt, with their start, end and effect.

use super::Clock;
use super::attempt::{AttemptContext, name_at, sentinel_event, thought};
use crate::base::{Dur, SimTime, tr};
use crate::trace::sentinel::{Kind, Place, Watched};
use crate::trace::thought::{DownWhy, SentinelThought};
use crate::trace::{Event, FactId, HostId};

/// How long a sentinel waits for a replica to start replicating from the new master.
///
/// redis: sentinelFailoverReconfNextSlave, sentinelCheckTiltCondition @7.0.15
const RECONF_TIMEOUT: Dur = Dur::secs(10);
/// Duration of TILT mode.
const TILT_PERIOD: Dur = Dur::secs(30);
/// Once a replica has reported itself as a master for this long (4 x SENTINEL_PUBLISH_PERIOD), a
/// sentinel demotes it.
const DEMOTION_DELAY: Dur = Dur::secs(8);

fn ms(n: i64) -> Dur {
    Dur::ms(n.max(0) as u64)
}

fn before(t: SimTime, by: Dur) -> SimTime {
    SimTime(t.0.saturating_sub(by.0))
}

fn clock(host: HostId, name: &'static str, [from, due, ended]: [SimTime; 3], what: &str) -> Clock {
    Clock { host, name, from, due, ended, what: what.into() }
}

/// Returns all timers, ordered by start time.
pub(super) fn clocks(cx: &AttemptContext<'_>) -> Vec<Clock> {
    let mut out = Vec::new();
    add_down_after_timers(cx, &mut out);
    add_election_timers(cx, &mut out);
    add_leader_timers(cx, &mut out);
    add_other_timers(cx, &mut out);
    out.sort_by_key(|k| (k.from, k.host, k.name));
    out
}

/// Returns the events from the trigger to the end of the attempt.
fn window<'a>(cx: &AttemptContext<'a>) -> impl Iterator<Item = (FactId, &'a Event)> + use<'a> {
    cx.story.between(cx.injected_at.min(cx.began), cx.ended)
}

/// Adds the `down-after-milliseconds` timers of the master and of other silent instances.
fn add_down_after_timers(cx: &AttemptContext<'_>, out: &mut Vec<Clock>) {
    for (_, e) in window(cx) {
        let Some(SentinelThought::Down { about, for_ms, limit_ms, why: DownWhy::Silent }) =
            thought(e)
        else {
            continue;
        };
        if *about.group != *cx.group {
            continue;
        }
        let who = match about.kind {
            Watched::Sentinel => tr!("another sentinel", "另一个哨兵"),
            _ => name_at(cx.story, about.at),
        };
        let from = before(e.at, ms(*for_ms));
        let what = tr!(
            "no answer from {who}: SDOWN at the next tick after this time",
            "{who} 没有回应：到期后的下一个定时周期判定 SDOWN"
        );
        out.push(clock(
            e.host,
            "down-after-milliseconds",
            [from, from + ms(*limit_ms), e.at],
            &what,
        ));
    }
}

/// Adds the election timeout and the delay before the next attempt.
fn add_election_timers(cx: &AttemptContext<'_>, out: &mut Vec<Clock>) {
    for (_, e) in window(cx) {
        match thought(e) {
            Some(SentinelThought::Candidate { group, start_in_ms, election_ms, epoch, .. })
                if **group == *cx.group =>
            {
                let from = e.at + ms(*start_in_ms);
                let over = first_event_of(
                    cx,
                    e.host,
                    e.at,
                    &[Kind::Elected, Kind::AbortNotElected, Kind::ConfigUpdate],
                );
                let what = tr!(
                    "time to be elected in epoch {epoch}; counts from a random moment, \
                     {start_in_ms} ms after the start",
                    "在纪元 {epoch} 当选的期限；从一个随机时刻（发起后 {start_in_ms} ms）算起"
                );
                // Redis starts the timeout at a random point within the next second, so measure
                // `due` from there.
                let due = from + ms(*election_ms);
                out.push(clock(
                    e.host,
                    "election-timeout",
                    [e.at, due, over.unwrap_or(cx.ended)],
                    &what,
                ));
                let due = from + ms(2 * failover_timeout(cx, e.host));
                let ended = first_event_of(cx, e.host, e.at, &[Kind::Switch])
                    .unwrap_or(due.min(cx.ended.max(from)));
                let what = tr!(
                    "blocks the next attempt, and is cleared when the master changes",
                    "阻止下一次尝试，主节点变更后清除"
                );
                out.push(clock(e.host, "2 x failover-timeout", [from, due, ended], &what));
            }
            Some(SentinelThought::HoldsBack { group, ms: wait }) if **group == *cx.group => {
                let due = e.at + ms(*wait);
                let ended =
                    first_event_of(cx, e.host, e.at, &[Kind::Switch]).unwrap_or(due.min(cx.ended));
                let what = tr!(
                    "having voted, a sentinel cannot start a failover until this timer expires",
                    "投过票的哨兵要等它到期才能发起故障转移"
                );
                out.push(clock(e.host, "2 x failover-timeout", [e.at, due, ended], &what));
            }
            _ => {}
        }
    }
}

/// Adds the timeouts that the leader applies to each step of its failover.
fn add_leader_timers(cx: &AttemptContext<'_>, out: &mut Vec<Clock>) {
    let limit = ms(failover_timeout(cx, cx.by));
    let mut put = |from: Option<SimTime>, ended: Option<SimTime>, what: &str| {
        if let Some(from) = from {
            let times = [from, from + limit, ended.unwrap_or(cx.ended)];
            out.push(clock(cx.by, "failover-timeout", times, what));
        }
    };
    let promoted = cx.time_of(Kind::Promoted);
    let over = promoted.or(cx.time_of(Kind::AbortSlaveTimeout));
    put(
        cx.time_of(Kind::WaitPromotion),
        over,
        &tr!("the promotion must show in INFO by then", "在此之前，INFO 必须表明提升已完成"),
    );
    put(
        promoted,
        cx.time_of(Kind::End),
        &tr!(
            "after it the other replicas are told without waiting",
            "到期后不再等待，直接通知其余从节点"
        ),
    );
    for (_, e) in cx.story.between(cx.began, cx.ended).filter(|(_, e)| e.host == cx.by) {
        let Some(logged) = sentinel_event(e).filter(|logged| logged.event == Kind::ReconfSent)
        else {
            continue;
        };
        let Some(at) = logged.about.as_ref().map(|a| a.at) else { continue };
        let ended = next_event_about(
            cx,
            cx.by,
            e.at,
            at,
            &[Kind::ReconfInprog, Kind::ReconfDone, Kind::ReconfTimeout],
        );
        let what = tr!(
            "{} must say that it follows the new master",
            "{} 必须表明自己已跟随新的主节点",
            name_at(cx.story, at)
        );
        out.push(clock(cx.by, "slave-reconf-timeout", [e.at, e.at + RECONF_TIMEOUT, ended], &what));
    }
}

/// Adds the TILT timer, and the delay before a sentinel reconfigures a replica that claims to be a
/// master.
fn add_other_timers(cx: &AttemptContext<'_>, out: &mut Vec<Clock>) {
    let from = before(cx.injected_at, TILT_PERIOD);
    for (_, e) in cx.story.between(from, cx.ended) {
        let Some(logged) = sentinel_event(e) else { continue };
        if logged.event == Kind::Tilt {
            let ended = first_event_of(cx, e.host, e.at, &[Kind::TiltOver]).unwrap_or(cx.ended);
            out.push(clock(
                e.host,
                "tilt-period",
                [e.at, e.at + TILT_PERIOD, ended],
                &tr!("it watches and does not act", "只观察，不采取行动"),
            ));
        }
        let Some(about) =
            logged.about.as_ref().filter(|a| *a.group == *cx.group && a.kind == Watched::Slave)
        else {
            continue;
        };
        if logged.event == Kind::RoleUnexpected
            && Some(about.at) != cx.promoted
            && e.at >= cx.injected_at
        {
            let ended = next_event_about(
                cx,
                e.host,
                e.at,
                about.at,
                &[Kind::ConvertToSlave, Kind::RoleAsExpected],
            );
            let who = name_at(cx.story, about.at);
            let what = tr!(
                "{who} says it is a master: it is made a replica at the first INFO after this time",
                "{who} 自称主节点：到期后的第一次 INFO 会让它被改为从节点"
            );
            out.push(clock(
                e.host,
                "4 x publish-period",
                [e.at, e.at + DEMOTION_DELAY, ended],
                &what,
            ));
        }
    }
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
    let is = |e: &Event| {
        let of = |g: Option<&str>| g.is_none_or(|g| g == cx.group);
        e.host == host
            && sentinel_event(e).is_some_and(|x| kinds.contains(&x.event) && of(x.group()))
    };
    cx.story.between(from, cx.story.end()).find(|(_, e)| is(e)).map(|(_, e)| e.at)
}

/// Returns the sentinel's `failover-timeout` in ms.
fn failover_timeout(cx: &AttemptContext<'_>, host: HostId) -> i64 {
    let node = cx.story.plan.nodes.get(host.0 as usize);
    let masters =
        node.and_then(|n| n.sentinel.as_ref()).map(|s| s.masters.as_slice()).unwrap_or_default();
    masters.iter().find(|m| m.name == cx.group).map_or(180_000, |m| m.failover_timeout_ms)
}
