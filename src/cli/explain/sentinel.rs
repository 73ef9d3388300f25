//! `slotscope explain` for Sentinel failovers, as text and as JSON.

use std::io::{self, Write};

use serde_json::{Value, json};

use super::BAR;
use crate::base::{SimTime, address};
use crate::explain::Phase;
use crate::explain::sentinel::{
    Attempt, Clock, Placement, attempts, placements_now, strays, stuck,
};
use crate::trace::{HostId, text::headline};
use crate::world::World;

pub(super) fn text(out: &mut impl Write, w: &World) -> io::Result<()> {
    let all = attempts(&w.trace, &w.names, &w.plan);
    let stuck = stuck(w);
    if all.is_empty() {
        writeln!(out, "\nNo sentinel started a failover.")?;
        if stuck.is_empty() {
            let away = super::absences(w, &[]);
            away.iter().try_for_each(|line| writeln!(out, "\n{line}"))?;
        }
    }
    for a in &all {
        attempt(out, a, w)?;
    }
    for (master, reasons) in &stuck {
        writeln!(out, "\n{master} when the run ends, and no failover follows:")?;
        reasons.iter().try_for_each(|why| writeln!(out, "  {why}"))?;
    }
    strays(w).iter().try_for_each(|stray| writeln!(out, "\n{stray}"))?;
    placements_now(w).iter().try_for_each(|p| placement(out, p, w))
}

fn ms(a: &Attempt, t: SimTime) -> f64 {
    a.since(t) as f64 / 1000.0
}

fn attempt(out: &mut impl Write, a: &Attempt, w: &World) -> io::Result<()> {
    let name = |h: HostId| w.names.host_name(h).to_string();
    let how = if a.manual { ", by command" } else { "" };
    let (Attempt { group, master, epoch, .. }, by, outcome) = (a, name(a.by), a.outcome.text());
    writeln!(
        out,
        "\n{by} runs the failover of {group} ({master}) in epoch {epoch}{how}: {outcome}"
    )?;
    match a.injected.and_then(|id| w.trace.get(id)) {
        Some(e) => {
            writeln!(out, "  ms count from: {} {}", name(e.host), headline(&e.fact, &w.names))?
        }
        None if a.phases.iter().any(|p| p.name == "silence" && p.from < p.to) => {
            writeln!(out, "  ms count from the step that delays the messages of {master}")?
        }
        None => writeln!(out, "  ms count from the first sentinel that saw {} as down", a.master)?,
    }
    super::bars(out, &a.phases, a.injected_at)?;
    votes(out, a, w)?;
    choice(out, a)?;
    clocks(out, a, w)?;
    a.mechanisms.iter().try_for_each(|m| writeln!(out, "\n  seen here: {m}"))
}

fn votes(out: &mut impl Write, a: &Attempt, w: &World) -> io::Result<()> {
    if a.votes.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n  votes for {} in epoch {}:", w.names.host_name(a.by), a.epoch)?;
    for v in &a.votes {
        let at = v.at.map_or_else(|| "-".to_string(), |t| format!("{:.1}", ms(a, t)));
        let yes = if v.granted { "yes" } else { "no" };
        let heard = v.heard.map_or_else(String::new, |t| format!(" (heard at {:.1})", ms(a, t)));
        writeln!(out, "  {at:>10} {:<6} {yes:<3}  {}{heard}", w.names.host_name(v.of), v.why)?;
    }
    let gone = a.known.saturating_sub(a.votes.len());
    if gone > 0 {
        let (s, it) = if gone == 1 { ("", "it counts") } else { ("s", "they count") };
        writeln!(
            out,
            "  {:>10} {gone} more sentinel{s} that it remembers: {it} until SENTINEL RESET",
            "-"
        )?;
    }
    Ok(())
}

fn choice(out: &mut impl Write, a: &Attempt) -> io::Result<()> {
    if a.choice.is_empty() {
        return Ok(());
    }
    writeln!(
        out,
        "\n  replicas: the lowest priority value first, then the most data, then the smallest run \
         id:"
    )?;
    for r in &a.choice {
        let at = format!("{}:{}", address::shown(r.at.ip), r.at.port);
        let (priority, offset, runid) = (r.priority, r.offset, &r.runid);
        let why = r.unfit.map_or_else(String::new, |u| format!("  not suitable: {}", u.text()));
        writeln!(out, "  {at:>21}  priority {priority:<4} offset {offset:<9} run id {runid}{why}")?;
    }
    Ok(())
}

/// Prints the timers of a failover as bars: `#` while a timer ran, `!` where it expired, `.` for
/// the remaining time of a timer that was stopped.
fn clocks(out: &mut impl Write, a: &Attempt, w: &World) -> io::Result<()> {
    if a.clocks.is_empty() {
        return Ok(());
    }
    let from = a.clocks.iter().map(|c| c.from).min().unwrap_or(a.injected_at).min(a.injected_at);
    let to = a.clocks.iter().map(|c| c.ended).max().unwrap_or(a.ended).max(a.ended);
    let span = (to.0 - from.0).max(1);
    let column = |t: SimTime| t.0.saturating_sub(from.0) * BAR / span;
    writeln!(
        out,
        "\n  timers, {:.1} to {:.1} ms (# ran, ! expired, . was left):",
        ms(a, from),
        ms(a, to)
    )?;
    for c in &a.clocks {
        let (host, bar) = (w.names.host_name(c.host), bar(c, column));
        let (length, how) = (c.due.since(c.from), if c.struck() { "expired" } else { "stopped" });
        let end = format!("{length} from {:.1}, {how} at {:.1}", ms(a, c.from), ms(a, c.ended));
        writeln!(out, "  {host:<6} {:<24} |{bar}| {end}: {}", c.name, c.what)?;
    }
    Ok(())
}

fn bar(c: &Clock, column: impl Fn(SimTime) -> u64) -> String {
    let (from, end) = (column(c.from), column(c.ended).max(column(c.from)));
    let due = column(c.due).min(BAR);
    let cell = |i: u64| match i {
        _ if c.struck() && i == end.min(BAR - 1) => '!',
        _ if (from..=end).contains(&i) => '#',
        _ if i > end && i < due => '.',
        _ => ' ',
    };
    (0..BAR).map(cell).collect()
}

fn placement(out: &mut impl Write, p: &Placement, w: &World) -> io::Result<()> {
    let gone = match p.gone.len() {
        0 => String::new(),
        n => format!(" ({n} missing: {})", p.gone.join(", ")),
    };
    let Placement { group, sentinels, quorum, needed, .. } = p;
    let [s, votes] = [*sentinels, *needed].map(|n| if n == 1 { "" } else { "s" });
    writeln!(
        out,
        "\n{group} when the run ends: {sentinels} sentinel{s}{gone}, quorum {quorum} to detect, \
         {needed} vote{votes} to authorise"
    )?;
    let state = |name: &String| match w.host(name) {
        Some(h) if w.hosts[h].is_active() => {
            let is_cut =
                w.node_hosts().any(|other| w.net.is_cut(h, other) || w.net.is_cut(other, h));
            if is_cut { format!("{name} (has cut links)") } else { name.clone() }
        }
        Some(h) if w.hosts[h].is_up() => format!("{name} (paused)"),
        _ => format!("{name} (down)"),
    };
    for (host, what) in &p.hosts {
        writeln!(out, "  {host:<12} {}", what.iter().map(state).collect::<Vec<_>>().join(", "))?;
    }
    writeln!(
        out,
        "  {:<24} {:>9}  {:<7} {:<10}",
        "lost hosts", "sentinels", "detect", "authorise"
    )?;
    for r in &p.rows {
        let lost = if r.lost.is_empty() { "none".into() } else { r.lost.join(", ") };
        let [detects, authorises] =
            [r.detects, r.authorises].map(|it| if it { "yes" } else { "no" });
        let (left, verdict) = (r.sentinels_left, r.verdict());
        writeln!(out, "  {lost:<24} {left:>9}  {detects:<7} {authorises:<10} {verdict}")?;
    }
    Ok(())
}

/// Returns the failover attempts as JSON, along with a table for each monitored master that shows
/// which hosts can fail without blocking a failover. Times are in ms since the event that triggered
/// each attempt.
pub(super) fn as_json(w: &World) -> Value {
    let all = attempts(&w.trace, &w.names, &w.plan);
    let attempts: Vec<Value> = all.iter().map(|a| attempt_json(a, w)).collect();
    let table = |p: &Placement| {
        let rows = p.rows.iter().map(|r| {
            json!({
                "lost": r.lost, "sentinels_left": r.sentinels_left, "detects": r.detects,
                "authorises": r.authorises, "master_lost": r.master_lost,
                "replicas_left": r.replicas_left, "verdict": r.verdict(),
            })
        });
        let hosts: serde_json::Map<String, Value> =
            p.hosts.iter().map(|(host, what)| (host.clone(), json!(what))).collect();
        json!({
            "group": p.group, "sentinels": p.sentinels, "gone": p.gone, "quorum": p.quorum, "votes_needed": p.needed,
            "hosts": hosts, "rows": rows.collect::<Vec<_>>(),
        })
    };
    let tables: Vec<Value> = placements_now(w).iter().map(table).collect();
    json!({ "attempts": attempts, "placements": tables })
}

fn attempt_json(a: &Attempt, w: &World) -> Value {
    let name = |h: HostId| w.names.host_name(h).to_string();
    let at = |t: SimTime| json!((ms(a, t) * 10.0).round() / 10.0);
    let cause = a.injected.and_then(|id| w.trace.get(id));
    let phase =
        |p: &Phase| json!({ "name": p.name, "from": at(p.from), "to": at(p.to), "what": p.what });
    let votes = a.votes.iter().map(|v| {
        json!({
            "of": name(v.of), "at": v.at.map(at), "granted": v.granted, "heard": v.heard.map(at), "why": v.why,
        })
    });
    let choice = a.choice.iter().map(|r| {
        json!({
            "address": format!("{}:{}", address::shown(r.at.ip), r.at.port), "priority": r.priority, "offset": r.offset,
            "runid": r.runid, "not_possible": r.unfit.map(|u| u.text()),
        })
    });
    let clocks = a.clocks.iter().map(|c| {
        json!({
            "host": name(c.host), "name": c.name, "from": at(c.from), "due": at(c.due), "ended": at(c.ended),
            "struck": c.struck(), "what": c.what,
        })
    });
    json!({
        "group": a.group, "by": name(a.by), "epoch": a.epoch, "manual": a.manual, "master": a.master,
        "cause": cause.map(|e| format!("{} {}", name(e.host), headline(&e.fact, &w.names))),
        "began": at(a.began), "ended": at(a.ended), "outcome": a.outcome.word(), "result": a.outcome.text(),
        "phases": a.phases.iter().map(phase).collect::<Vec<_>>(), "votes": votes.collect::<Vec<_>>(),
        "replicas": choice.collect::<Vec<_>>(), "clocks": clocks.collect::<Vec<_>>(),
        "seen_here": a.mechanisms,
    })
}
