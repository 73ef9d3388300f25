//! Explains unusual Sentinel failover attempts, such as those with rival candidates, too few votes
//! or TILT mode.

use super::Vote;
use super::attempt::{
    Scene, called, candidate, epoch_of, event, is_down, known, node_at, says_replica, thought,
};
use crate::base::{Dur, SimTime, listed};
use crate::explain::{story::stops, watch::seconds};
use crate::trace::sentinel::{Kind, Place};
use crate::trace::{Event, Fact, HostId, thought::SentinelThought};

/// Events less than this far apart count as simultaneous. For example, if two sentinels start
/// attempts within this time, neither knew of the other's attempt.
const NEARLY: Dur = Dur::ms(200);
/// How long another sentinel's reply remains valid. redis:
/// sentinelAskMasterStateToOtherSentinels @7.0.15
const REMEMBERED_MS: i64 = 5000;

pub(super) fn mechanisms(c: &Scene<'_>, votes: &[Vote], master: Option<HostId>) -> Vec<String> {
    let all =
        [needless(c, master), rivals(c, votes), too_few(c, votes), tilted(c), hangs(c), loading(c)];
    all.into_iter().flatten().collect()
}

fn ms(d: Dur) -> String {
    format!("{}.{} ms", d.0 / 1000, d.0 / 100 % 10)
}

/// Explains why sentinels replaced a master that was running and reachable. Returns `None` if the
/// master was down or unreachable.
fn needless(c: &Scene<'_>, master: Option<HostId>) -> Option<String> {
    let host = master?;
    let by = c.name(c.by);
    let &(_, at, silent) = c.seen_down.iter().find(|d| d.0 == c.by)?;
    if is_down(c.s, host, at) {
        return None;
    }
    let name = called(c.s, c.master);
    if says_replica(c, c.by).is_some() {
        return Some(format!(
            "{name} is running, but it is a replica. A master that reports to be a replica for \
             longer than down-after-milliseconds + 2 x 10 s is seen as down. {}",
            demoted(c, host, at)
        ));
    }
    let mut text = format!(
        "needless: {name} was running and could be reached. {by} had no answer from it for \
         {silent} ms"
    );
    // Find the sentinel's last master switch, which shows how long it had regarded this node as the
    // master.
    let taken =
        c.s.events(SimTime::ZERO, at)
            .rfind(|e| e.host == c.by && c.event(e, Kind::Switch).is_some());
    if let Some(when) =
        taken.map(|e| e.at).filter(|&t| at.since(t) < Dur::ms(silent.max(0) as u64) + NEARLY)
    {
        text += &format!(
            ": that is since it took {name} for the master, {} ago. It drops its connections \
             then, and opens new ones no sooner than 1000 ms after it last tried to reach the old \
             master, so no PING could be answered in time",
            ms(at.since(when))
        );
    }
    text += ".";
    let opinions = c.s.events(at, c.began).find_map(|e| match thought(e)? {
        SentinelThought::Opinions { group, yes } if e.host == c.by && **group == *c.group => {
            Some(yes)
        }
        _ => None,
    });
    let old = opinions.into_iter().flatten().filter(|o| o.about != c.master);
    let old = old.map(|o| {
        format!("{} ({} ms ago, of {})", c.s.sentinel_name(&o.of), o.age_ms, called(c.s, o.about))
    });
    let old: Vec<String> = old.collect();
    if !old.is_empty() {
        text += &format!(
            " Nobody else saw it down: what counted were answers about the old master, of {}. \
             They are remembered for {REMEMBERED_MS} ms and not forgotten when the master changes.",
            listed(&old)
        );
    }
    Some(text)
}

/// Explains which sentinel or command demoted a monitored master to a replica.
fn demoted(c: &Scene<'_>, host: HostId, until: SimTime) -> String {
    let name = c.name(host);
    let before = |t: SimTime| c.s.events(SimTime::ZERO, t).rev();
    let told = before(until).find_map(|e| match e.fact {
        Fact::ReplicaofEnabled { ip, port, .. } if e.host == host => {
            Some((e.at, Place { ip, port }))
        }
        _ => None,
    });
    let Some((told_at, to)) = told else {
        return format!(
            "{name} was a replica from the start: `sentinel monitor` should name its master."
        );
    };
    let new = called(c.s, to);
    let when = seconds(told_at.since(c.s.trace.time_zero()).0 as i64);
    // A sentinel that turns a node into a replica records one of these events at the same time.
    let kinds =
        [Kind::ConvertToSlave, Kind::FixSlaveConfig, Kind::ReconfSent, Kind::ReconfSentBestEffort];
    let of_node = |e: &&Event| {
        let of = event(e).filter(|x| kinds.contains(&x.event)).and_then(|x| x.about.as_ref());
        of.is_some_and(|about| node_at(c.s, about.at) == Some(host))
    };
    let by = before(told_at).take_while(|e| told_at.since(e.at) < NEARLY).find(of_node);
    let mut text = match by {
        None => format!("A command made {name} a replica of {new} at {when}."),
        Some(e) => {
            let by = c.name(e.host);
            let why = match led(c, e.host, told_at, to) {
                Some(epoch) => {
                    format!("its own failover, in epoch {epoch}, had made {new} the master")
                }
                None => format!("it still knew {new} as the master"),
            };
            format!("{by} made {name} a replica of {new} at {when}, because {why}.")
        }
    };
    let role =
        before(told_at).filter(|e| node_at(c.s, to) == Some(e.host)).find_map(|e| match e.fact {
            Fact::ReplicaofEnabled { ip, port, .. } => Some(node_at(c.s, Place { ip, port })),
            Fact::MasterModeEnabled { .. } => Some(None),
            _ => None,
        });
    let next =
        c.s.events(told_at, c.s.end()).find(|e| matches!(e.fact, Fact::MasterModeEnabled { .. }));
    if let Some(next) = next.filter(|_| role == Some(Some(host))) {
        let gap = seconds(next.at.since(told_at).0 as i64);
        text += &format!(" {new} already followed {name}, so there was no master for {gap}.");
    }
    text
}

/// Returns the epoch of the sentinel's last failover before `until`, provided that failover
/// promoted the node at `to`.
fn led(c: &Scene<'_>, by: HostId, until: SimTime, to: Place) -> Option<u64> {
    let mut own = c.s.events(SimTime::ZERO, until).rev().filter(|e| e.host == by).filter_map(event);
    let promoted = own.find(|x| x.event == Kind::Promoted)?.about.as_ref()?.at;
    own.skip_while(|x| x.event != Kind::TryFailover).find_map(epoch_of).filter(|_| promoted == to)
}

/// Explains a failed promotion of a replica that was still loading its data. Returns `None` if that
/// did not happen.
fn loading(c: &Scene<'_>) -> Option<String> {
    let sent = c.step(Kind::WaitPromotion).filter(|_| c.step(Kind::Promoted).is_none())?;
    let host = node_at(c.s, c.promoted?)?;
    let starts =
        |e: &&Event| e.host == host && matches!(e.fact, Fact::Started { .. } | Fact::Ready { .. });
    let last = c.s.events(SimTime::ZERO, sent).rfind(starts)?;
    let what =
        "was loading its dump and answered LOADING to REPLICAOF NO ONE, so it stayed a replica.";
    matches!(last.fact, Fact::Started { .. }).then(|| format!("{} {what}", c.name(host)))
}

/// Describes any other sentinels that attempted a failover of the same master at almost the same
/// time.
fn rivals(c: &Scene<'_>, votes: &[Vote]) -> Option<String> {
    let from = SimTime(c.began.0.saturating_sub(NEARLY.0));
    let is_rival = |e: &&Event| e.host != c.by && c.event(e, Kind::TryFailover).is_some();
    let apart =
        |e: &Event| format!("{} {} apart", c.name(e.host), ms(Dur(e.at.0.abs_diff(c.began.0))));
    let rivals: Vec<String> =
        c.s.events(from, c.began + NEARLY).filter(is_rival).map(apart).collect();
    if rivals.is_empty() {
        return None;
    }
    let granted = votes.iter().filter(|v| v.granted).count();
    let end = match c.step(Kind::Elected).is_none() {
        true => "each waits before it tries again, a random 0 to 1000 ms longer than it must",
        false => "it got enough votes all the same",
    };
    Some(format!(
        "split vote: {} started too, in the same epoch, before they could hear of each other: a \
         candidate votes for itself before its requests leave. {} got {granted} of {} votes: \
         {end}.",
        rivals.join(", "),
        c.name(c.by),
        known(c, votes)
    ))
}

/// Explains an election that failed because too few sentinels were running. Returns `None` if that
/// is not the reason.
fn too_few(c: &Scene<'_>, votes: &[Vote]) -> Option<String> {
    c.step(Kind::AbortNotElected)?;
    let running = c.s.running(c.began);
    let up = votes.iter().filter(|v| running.contains(&v.of)).count();
    let needed = candidate(c)?.1 as usize;
    (up < needed).then(|| {
        format!(
            "no majority: {needed} votes are needed, but only {up} of the {} sentinels that {} \
             knows are running. Those that are gone count until SENTINEL RESET.",
            known(c, votes),
            c.name(c.by)
        )
    })
}

/// Names the sentinels that were in TILT mode when the attempt began. Returns `None` if there were
/// none.
fn tilted(c: &Scene<'_>) -> Option<String> {
    let mut tilt: Vec<HostId> = Vec::new();
    for (_, e) in c.s.between(SimTime::ZERO, c.began) {
        match event(e).map(|x| x.event) {
            Some(Kind::Tilt) if !tilt.contains(&e.host) => tilt.push(e.host),
            Some(Kind::TiltOver) => tilt.retain(|h| *h != e.host),
            _ => {}
        }
    }
    let names: Vec<String> = tilt.iter().map(|&h| c.name(h)).collect();
    let what =
        "only watched. In TILT a sentinel answers that no master is down, but it still votes.";
    (!names.is_empty()).then(|| format!("TILT: {} {what}", names.join(", ")))
}

/// Explains a failover that hangs because its promoted replica went down. Returns `None` for any
/// other failover.
fn hangs(c: &Scene<'_>) -> Option<String> {
    let promoted = c.step(Kind::Promoted).filter(|_| c.step(Kind::End).is_none())?;
    let host = node_at(c.s, c.promoted?)?;
    let died = c.s.events(promoted, c.ended).find(|e| e.host == host && stops(&e.fact))?;
    Some(format!(
        "the new master went down {} after its promotion: while it is down the failover does not \
         end, not even by failover-timeout. Sentinels that already know it as the master start \
         the next failover.",
        ms(died.at.since(promoted))
    ))
}
