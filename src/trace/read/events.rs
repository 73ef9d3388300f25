//! Parses sentinel log lines.

use std::{net::Ipv4Addr, sync::Arc};

use super::{clock::clock, phrases::is_id};
use crate::base::Address;
use crate::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote, Subject, Watched};

/// Returns whether the text starts with the name of a sentinel event, such as `+sdown`.
pub(super) fn starts_with_event(text: &str) -> bool {
    text.starts_with(['+', '-']) && Kind::named(text.split(' ').next().unwrap_or(text)).is_some()
}

/// Parses a host and port. If the host is not an IPv4 address, it is also returned as it was
/// written.
fn parse_place(host: &str, port: &str) -> Option<(Place, Option<Arc<str>>)> {
    let port = port.parse().ok()?;
    let is_host = |c: char| c.is_alphanumeric() || matches!(c, '.' | '-' | '_' | ':' | '%');
    match host.parse::<Ipv4Addr>() {
        Ok(ip) => Some((Place { ip, port }, None)),
        Err(_) if !host.is_empty() && host.chars().all(is_host) => {
            Some((Place { ip: Address::parse(host).into(), port }, Some(host.into())))
        }
        Err(_) => None,
    }
}

/// Parses an event: its name, `TYPE NAME IP PORT`, then `@ MASTER IP PORT` for replicas and
/// sentinels, then details.
pub(super) fn parse_event(text: &str) -> Option<SentinelEvent> {
    let (name, payload) = text.split_once(' ').unwrap_or((text, ""));
    let event = Kind::named(name)?;
    let words: Vec<&str> = payload.split(' ').filter(|w| !w.is_empty()).collect();
    if event == Kind::Switch {
        let [group, ip, port, new_ip, new_port] = words[..] else { return None };
        let (from, host) = parse_place(ip, port)?;
        let (to, new_host) = parse_place(new_ip, new_port)?;
        let detail = match (&host, &new_host) {
            (None, None) => Detail::Switch { from, to },
            _ => Detail::Words(format!("from {ip}:{port} to {new_ip}:{new_port}").into()),
        };
        let group: Arc<str> = group.into();
        let about = Subject {
            kind: Watched::Master,
            name: group.clone(),
            at: from,
            group,
            master: from,
            host,
        };
        return Some(SentinelEvent { event, about: Some(about), detail });
    }
    let kind = match words.first() {
        Some(&"master" | &"primary") => Some(Watched::Master),
        Some(&"slave" | &"replica") => Some(Watched::Slave),
        Some(&"sentinel") => Some(Watched::Sentinel),
        _ => None,
    };
    let (about, rest) = match (kind, &words[..]) {
        (Some(kind), [_, name, ip, port, rest @ ..]) => {
            let (at, host) = parse_place(ip, port)?;
            let (group, master, rest) = match rest {
                ["@", group, ip, port, rest @ ..] => (*group, parse_place(ip, port)?.0, rest),
                rest => (*name, at, rest),
            };
            (
                Some(Subject { kind, name: (*name).into(), at, group: group.into(), master, host }),
                rest,
            )
        }
        _ => (None, &words[..]),
    };
    let detail = match (event, rest) {
        (_, []) => Detail::None,
        (_, ["#quorum", counts]) => {
            let (count, quorum) = counts.split_once('/')?;
            Detail::Agree { count: count.parse().ok()?, quorum: quorum.parse().ok()? }
        }
        (_, ["quorum", n]) => Detail::Quorum(n.parse().ok()?),
        (Kind::NewEpoch, [epoch]) => Detail::Epoch(epoch.parse().ok()?),
        (Kind::Vote, [leader, epoch]) => {
            Detail::Vote { leader: (*leader).into(), epoch: epoch.parse().ok()? }
        }
        (_, ["new", "reported", "role", "is", role]) => Detail::Role { master: *role == "master" },
        (_, ["ip", ip, "port", port, "for", id]) => {
            Detail::Moved { ip: (*ip).into(), port: port.parse().ok()?, id: (*id).into() }
        }
        (Kind::ScriptFailed, [name @ .., signal, code]) if !name.is_empty() => Detail::Script {
            name: name.join(" ").into(),
            signal: signal.parse().ok()?,
            code: code.parse().ok()?,
        },
        (_, words) => Detail::Words(words.join(" ").into()),
    };
    Some(SentinelEvent { event, about, detail })
}

/// Parses a sentinel log line that is not an event.
pub(super) fn parse_note(text: &str) -> Option<SentinelNote> {
    if let Some(until) =
        text.strip_prefix("Next failover delay: I will not start a failover before ")
    {
        // The line does not say which master it is about.
        return Some(SentinelNote::Delay {
            group: "its master".into(),
            until: clock(until)? / 1_000_000,
        });
    }
    if let Some(rest) = text.strip_prefix("Executing user requested FAILOVER of '") {
        return Some(SentinelNote::Manual { group: rest.trim_end_matches('\'').into() });
    }
    if let Some(rest) = text.strip_prefix("Failed to resolve hostname '") {
        return Some(SentinelNote::Unresolved { host: rest.trim_end_matches('\'').into() });
    }
    let begins = |begin: &str| text.starts_with(begin);
    match text {
        _ if begins("WARNING: Sentinel was not able to save") => {
            return Some(SentinelNote::SaveFailed);
        }
        _ if begins("Sentinel CRASH because of") => return Some(SentinelNote::Crash),
        _ if begins("Failure simulation: this Sentinel will crash after ") => {
            return Some(SentinelNote::WillCrash { after_promotion: text.contains("promoting") });
        }
        _ => {}
    }
    let (by, rest) = text.split_once(" voted for ")?;
    let (leader, epoch) = rest.split_once(' ')?;
    let epoch = epoch.parse().ok()?;
    let is_vote = !by.contains(' ') && is_id(leader);
    is_vote.then(|| SentinelNote::VoteHeard { by: by.into(), leader: leader.into(), epoch })
}
