//! Finds the processes that went down together with a master. Only a line counts as evidence: a log
//! that merely ends may have been cut off.

use std::collections::BTreeSet;

use super::causes::name_with_id;
use super::incident::Incident;
use super::periods::Lapse;
use super::servers::LoggedServers;
use super::views::address;
use engine::base::{Dur, listed, tr};
use engine::trace::sentinel::{Kind, Watched};
use engine::trace::{Event, Fact, Trace};

/// Processes that fail together are logged at most this far apart, because pings take turns.
const SAME_TIME: Dur = Dur::secs(2);

/// Returns a sentence that names them. `None` if there are none.
pub(super) fn describe(
    incident: &Incident,
    trace: &Trace,
    servers: LoggedServers<'_>,
    node_timeout: Dur,
) -> Option<String> {
    let milestones = &incident.recap.milestones;
    let masters = match &incident.period {
        _ if milestones.is_manual || incident.is_data_loss => return None,
        _ if incident.is_master_known => vec![incident.server()],
        Some(period) if period.lapse <= Lapse::Silent => {
            period.masters.iter().map(String::as_str).collect()
        }
        _ => return None,
    };
    let stopped = shut_down_with(incident, trace, servers);
    let marks = match milestones.failed {
        // A node pings another only half a timeout after its last reply.
        Some(failed) if !milestones.by_sentinels => {
            events_near(trace, Some(failed.0), Dur(node_timeout.0 / 2).max(SAME_TIME))
        }
        _ => {
            let noticed = incident.noticed().or_else(|| {
                let (first, last) = incident.span();
                let mut events = events_between(trace, first, last).iter();
                let is_master = |name: String| masters.contains(&name.as_str());
                let mark =
                    events.find(|it| marked_down(it, &masters, servers).is_some_and(is_master));
                mark.map(|event| event.clock)
            });
            events_near(trace, noticed, SAME_TIME)
        }
    };
    let mut others = stopped.clone();
    others.extend(marks.iter().filter_map(|event| marked_down(event, &masters, servers)));
    others.retain(|name| !masters.contains(&name.as_str()));
    if others.is_empty() {
        return None;
    }
    let master = listed(&masters);
    let who = listed(&Vec::from_iter(&others));
    Some(if others.is_subset(&stopped) {
        tr!("Shut down together with {master}: {who}.", "与 {master} 一起关闭的有：{who}。")
    } else {
        tr!("Considered down with {master}: {who}.", "与 {master} 一起被判定为下线的有：{who}。")
    })
}

/// Returns the processes that logged a shutdown as the outage began, and were down during it.
fn shut_down_with(
    incident: &Incident,
    trace: &Trace,
    servers: LoggedServers<'_>,
) -> BTreeSet<String> {
    let began = incident.began().filter(|(_, sign)| !sign.is_estimate()).map(|(at, _)| at);
    let mut stopped = BTreeSet::new();
    for event in events_near(trace, began, SAME_TIME) {
        let name = servers.name(event.host);
        let is_late = incident.is_over() && event.clock > incident.last_time();
        if event.fact == Fact::ShutdownRequested && !is_late {
            stopped.insert(name.to_string());
        } else if matches!(event.fact, Fact::Started { .. }) && Some(event.clock) < began {
            stopped.remove(name);
        }
    }
    stopped
}

fn events_near(trace: &Trace, time: Option<u64>, margin: Dur) -> &[Event] {
    time.map_or(&[], |time| events_between(trace, time.saturating_sub(margin.0), time + margin.0))
}

fn events_between(trace: &Trace, first: u64, last: u64) -> &[Event] {
    let rest = &trace.events[trace.events.partition_point(|event| event.clock < first)..];
    &rest[..rest.partition_point(|event| event.clock <= last)]
}

/// Returns the node that an event marks FAIL, or the peer of `masters` that a sentinel marks down.
fn marked_down(event: &Event, masters: &[&str], servers: LoggedServers<'_>) -> Option<String> {
    let names = servers.names;
    match &event.fact {
        // The sender's log has the right time, whereas a frozen node reads the message late.
        Fact::FailMessage { from, .. }
            if names.owner(*from).is_some_and(|host| servers.get(host).is_some()) =>
        {
            None
        }
        Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
            Some(servers.name(names.owner(*node)?).into())
        }
        Fact::Sentinel(logged) if logged.event == Kind::Sdown => {
            let about = logged.about.as_ref()?;
            let at = address(&about.at);
            if !masters.contains(&servers.name_at(&address(&about.master))) {
                None
            } else if about.kind != Watched::Sentinel {
                Some(servers.name_at(&at).into())
            } else if let Some(name) = name_with_id(&about.name, names) {
                Some(name.into())
            } else {
                Some(tr!("the sentinel at {at}", "哨兵 {at}"))
            }
        }
        _ => None,
    }
}
