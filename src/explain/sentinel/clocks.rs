//! The timers that run during an attempt, with their start, end and effect.

use super::Clock;
use super::attempt::{Scene, called, event, thought};
use crate::base::{Dur, SimTime, tr};
use crate::trace::sentinel::{Kind, Place, Watched};
use crate::trace::thought::{DownWhy, SentinelThought};
use crate::trace::{Event, FactId, HostId};

/// How long a sentinel waits for a replica to start replicating from the new master.
///
/// redis: sentinelFailoverReconfNextSlave, sentinelCheckTiltCondition @7.0.15
const RECONF_TIMEOUT: Dur = Dur::secs(10);
/// Duration of TILT mode.
const TILT: Dur = Dur::secs(30);
/// Once a replica has reported itself as a master for this long (4 x SENTINEL_PUBLISH_PERIOD), a
/// sentinel demotes it.
const CONVERT: Dur = Dur::secs(8);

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
pub(super) fn clocks(c: &Scene<'_>) -> Vec<Clock> {
    let mut out = Vec::new();
    silences(c, &mut out);
    elections(c, &mut out);
    own_steps(c, &mut out);
    others(c, &mut out);
    out.sort_by_key(|k| (k.from, k.host, k.name));
    out
}

/// Returns the events from the trigger to the end of the attempt.
fn window<'a>(c: &Scene<'a>) -> impl Iterator<Item = (FactId, &'a Event)> + use<'a> {
    c.s.between(c.injected_at.min(c.began), c.ended)
}

/// Adds the `down-after-milliseconds` timers of the master and of other silent instances.
fn silences(c: &Scene<'_>, out: &mut Vec<Clock>) {
    for (_, e) in window(c) {
        let Some(SentinelThought::Down { about, for_ms, limit_ms, why: DownWhy::Silent }) =
            thought(e)
        else {
            continue;
        };
        if *about.group != *c.group {
            continue;
        }
        let who = match about.kind {
            Watched::Sentinel => tr!("another sentinel", "另一个哨兵"),
            _ => called(c.s, about.at),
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
fn elections(c: &Scene<'_>, out: &mut Vec<Clock>) {
    for (_, e) in window(c) {
        match thought(e) {
            Some(SentinelThought::Candidate { group, start_in_ms, election_ms, epoch, .. })
                if **group == *c.group =>
            {
                let from = e.at + ms(*start_in_ms);
                let over = first(
                    c,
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
                    [e.at, due, over.unwrap_or(c.ended)],
                    &what,
                ));
                let due = from + ms(2 * failover_timeout(c, e.host));
                let ended =
                    first(c, e.host, e.at, &[Kind::Switch]).unwrap_or(due.min(c.ended.max(from)));
                let what = tr!(
                    "blocks the next attempt, and is cleared when the master changes",
                    "阻止下一次尝试，主节点变更后清除"
                );
                out.push(clock(e.host, "2 x failover-timeout", [from, due, ended], &what));
            }
            Some(SentinelThought::HoldsBack { group, ms: wait }) if **group == *c.group => {
                let due = e.at + ms(*wait);
                let ended = first(c, e.host, e.at, &[Kind::Switch]).unwrap_or(due.min(c.ended));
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
fn own_steps(c: &Scene<'_>, out: &mut Vec<Clock>) {
    let limit = ms(failover_timeout(c, c.by));
    let mut put = |from: Option<SimTime>, ended: Option<SimTime>, what: &str| {
        let times = from.map(|from| [from, from + limit, ended.unwrap_or(c.ended)]);
        out.extend(times.map(|times| clock(c.by, "failover-timeout", times, what)));
    };
    let promoted = c.step(Kind::Promoted);
    let over = promoted.or(c.step(Kind::AbortSlaveTimeout));
    put(
        c.step(Kind::WaitPromotion),
        over,
        &tr!("the promotion must show in INFO by then", "在此之前，INFO 必须表明提升已完成"),
    );
    put(
        promoted,
        c.step(Kind::End),
        &tr!(
            "after it the other replicas are told without waiting",
            "到期后不再等待，直接通知其余从节点"
        ),
    );
    for (_, e) in c.s.between(c.began, c.ended).filter(|(_, e)| e.host == c.by) {
        let Some(x) = event(e).filter(|x| x.event == Kind::ReconfSent) else { continue };
        let Some(at) = x.about.as_ref().map(|a| a.at) else { continue };
        let ended =
            next(c, c.by, e.at, at, &[Kind::ReconfInprog, Kind::ReconfDone, Kind::ReconfTimeout]);
        let what = tr!(
            "{} must say that it follows the new master",
            "{} 必须表明自己已跟随新的主节点",
            called(c.s, at)
        );
        out.push(clock(c.by, "slave-reconf-timeout", [e.at, e.at + RECONF_TIMEOUT, ended], &what));
    }
}

/// Adds the TILT timer, and the delay before a sentinel reconfigures a replica that claims to be a
/// master.
fn others(c: &Scene<'_>, out: &mut Vec<Clock>) {
    let from = before(c.injected_at, TILT);
    for (_, e) in c.s.between(from, c.ended) {
        let Some(x) = event(e) else { continue };
        if x.event == Kind::Tilt {
            let ended = first(c, e.host, e.at, &[Kind::TiltOver]).unwrap_or(c.ended);
            out.push(clock(
                e.host,
                "tilt-period",
                [e.at, e.at + TILT, ended],
                &tr!("it watches and does not act", "只观察，不采取行动"),
            ));
        }
        let Some(about) =
            x.about.as_ref().filter(|a| *a.group == *c.group && a.kind == Watched::Slave)
        else {
            continue;
        };
        if x.event == Kind::RoleUnexpected && Some(about.at) != c.promoted && e.at >= c.injected_at
        {
            let ended =
                next(c, e.host, e.at, about.at, &[Kind::ConvertToSlave, Kind::RoleAsExpected]);
            let who = called(c.s, about.at);
            let what = tr!(
                "{who} says it is a master: it is made a replica at the first INFO after this time",
                "{who} 自称主节点：到期后的第一次 INFO 会让它被改为从节点"
            );
            out.push(clock(e.host, "4 x publish-period", [e.at, e.at + CONVERT, ended], &what));
        }
    }
}

/// Returns when the sentinel next recorded an event of one of these kinds about the node at `at`,
/// or else the end of the attempt.
fn next(c: &Scene<'_>, host: HostId, from: SimTime, at: Place, kinds: &[Kind]) -> SimTime {
    let about = |e: &Event| Some(event(e).filter(|x| kinds.contains(&x.event))?.about.as_ref()?.at);
    c.s.events(from, c.ended)
        .find(|e| e.host == host && about(e) == Some(at))
        .map_or(c.ended, |e| e.at)
}

/// Returns when the sentinel first recorded an event of one of these kinds, at `from` or later.
/// Events about other groups are ignored.
fn first(c: &Scene<'_>, host: HostId, from: SimTime, kinds: &[Kind]) -> Option<SimTime> {
    let is = |e: &Event| {
        let of = |g: Option<&str>| g.is_none_or(|g| g == c.group);
        e.host == host && event(e).is_some_and(|x| kinds.contains(&x.event) && of(x.group()))
    };
    c.s.between(from, c.s.end()).find(|(_, e)| is(e)).map(|(_, e)| e.at)
}

/// Returns the sentinel's `failover-timeout` in ms.
fn failover_timeout(c: &Scene<'_>, h: HostId) -> i64 {
    let node = c.s.plan.nodes.get(h.0 as usize);
    let masters =
        node.and_then(|n| n.sentinel.as_ref()).map(|s| s.masters.as_slice()).unwrap_or_default();
    masters.iter().find(|m| m.name == c.group).map_or(180_000, |m| m.failover_timeout_ms)
}
