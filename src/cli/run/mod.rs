//! `slotscope run`: runs a scenario to the end and prints the result as text.

mod logs;
mod timeline;

use std::io::{self, IsTerminal, Write};
use std::{collections::BTreeMap, fs, path::PathBuf, process::ExitCode};

use serde_json::{Value, json};

use super::{Format, explain::many, finish, lessons, output};
use crate::base::Lang;
use crate::check::invariant::{Finding, Held, Kind};
use crate::check::{self, Ledger, Outcome, Verdict};
use crate::explain;
use crate::explain::Failover;
use crate::files::{check_writable, write_by};
use crate::scenario::{self, Scenario};
use crate::trace::{Level, MODEL, text::Topic};
use crate::tui::view::wrap;
use crate::world::{World, probe::health::Overall};

/// Run a scenario, print its timeline and check its expectations
#[derive(clap::Args, Debug)]
pub struct RunArgs {
    /// Scenario file, or name of a built-in scenario or lesson
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Random seed [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Write every event to FILE, one JSON object per line
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Write a log file per node into DIR, in Redis's format. `loglevel` filters the lines; without
    /// that setting, all are written
    #[arg(long, value_name = "DIR")]
    log: Option<PathBuf>,
    #[arg(from_global)]
    lang: Option<Lang>,
}

pub fn run(args: &RunArgs) -> ExitCode {
    let scenario = match scenario::load(&args.file) {
        Ok(s) => s,
        Err(d) => {
            let colour = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
            let text = if colour { d.fancy(true, 100) } else { d.to_string() };
            // Escaping this text would strip its colours. Its excerpts from the scenario are
            // already escaped.
            let _ = writeln!(io::stderr(), "{}", text.trim_end());
            return ExitCode::from(2);
        }
    };
    finish(try_run(args, &scenario))
}

fn try_run(args: &RunArgs, scenario: &Scenario) -> Result<ExitCode, String> {
    args.trace.as_deref().map_or(Ok(()), check_writable)?;
    if let Some(dir) = &args.log {
        fs::create_dir_all(dir).map_err(|e| format!("{}: {e}", dir.display()))?;
        scenario
            .plan
            .nodes
            .iter()
            .try_for_each(|n| check_writable(&dir.join(logs::name(&n.name))))?;
    }
    let seed = args.seed.unwrap_or(scenario.seed);
    let level =
        if args.trace.is_some() || args.log.is_some() { Level::Debug } else { Level::Headline };
    let outcome = scenario.run(seed, level);
    // The result is printed even if the files cannot be written.
    let written = write_files(args, &outcome.world);
    match args.format {
        Format::Text => {
            output::print(|out| write_text(out, scenario, lessons::language(args.lang), &outcome))?
        }
        Format::Json => output::json(&as_json(scenario, seed, &outcome))?,
    }
    written?;
    Ok(ExitCode::from(if outcome.ok() { 0 } else { 1 }))
}

/// Writes the trace and the logs, if requested.
fn write_files(args: &RunArgs, w: &World) -> Result<(), String> {
    if let Some(path) = &args.trace {
        write_by(path, |out| crate::trace::ndjson::write(&w.trace, &w.names, out))?;
    }
    args.log.as_deref().map_or(Ok(()), |dir| logs::write(dir, w))
}

/// Formats a time as seconds since the formation of the deployment. Earlier times are negative.
fn seconds(w: &World, at: crate::base::SimTime) -> String {
    let us = w.since_formed(at);
    let sign = if us < 0 { "-" } else { "" };
    format!("{sign}{}.{:03}", us.unsigned_abs() / 1_000_000, us.unsigned_abs() / 1000 % 1000)
}

fn write_text(
    out: &mut impl Write,
    scenario: &Scenario,
    lang: Lang,
    outcome: &Outcome,
) -> io::Result<()> {
    let w = &outcome.world;
    super::explain::heading(out, scenario, (w.seed, lang))?;
    writeln!(out)?;
    timeline::write(out, w)?;
    let marks: Vec<String> =
        Topic::ALL.iter().map(|t| format!("{} {}", t.mark(), t.name())).collect();
    writeln!(out, "\n{}\n", marks.join("  "))?;
    if w.formed_at.is_none() {
        super::explain::not_formed(out, w)?;
    }
    let mut failovers = super::explain::failovers(w);
    if !w.plan.has_sentinels() {
        super::explain::absences(w, &failovers)
            .iter()
            .try_for_each(|line| writeln!(out, "{line}\n"))?;
    }
    if failovers.len() > many::MOST_IN_DETAIL {
        many::summarise(out, w, &std::mem::take(&mut failovers))?;
        writeln!(out)?;
    }
    for f in failovers {
        let victim = w.names.host_name(f.victim);
        match f.winner {
            Some(winner) => {
                writeln!(out, "{victim} was replaced by {}", w.names.host_name(winner))?
            }
            None => writeln!(out, "{victim} was not replaced")?,
        }
        super::explain::hindrances(&f, w).iter().try_for_each(|why| writeln!(out, "  {why}"))?;
        super::explain::waterfall(out, &f)?;
        writeln!(out)?;
    }
    write_writes(out, outcome)?;
    write_health(out, w)?;
    for v in &outcome.verdicts {
        writeln!(out, "{v}")?;
    }
    write_findings(out, &outcome.findings)?;
    let (digest, events, end) = (w.trace.digest.value(), w.dispatched(), seconds(w, w.now()));
    writeln!(out, "digest {digest:016x}  {events} events to {end}s  model {MODEL}")
}

/// Prints each node's final CLUSTER INFO health, omitting nodes that report a healthy cluster. If
/// many nodes agree, they are grouped on one line.
fn write_health(out: &mut impl Write, w: &World) -> io::Result<()> {
    let seen = w.node_hosts().filter_map(|host| {
        let health = w.health(host).filter(|h| h.overall != Overall::Healthy)?;
        Some((w.names.host_name(host), health.to_string()))
    });
    let seen: Vec<(&str, String)> = seen.collect();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    seen.iter().for_each(|(_, health)| *counts.entry(health).or_default() += 1);
    for (name, health) in &seen {
        match counts.get(&**health) {
            Some(&n) if n > many::MOST_IN_DETAIL => {
                writeln!(out, "health as {name} and {} others see it: {health}", n - 1)?;
                counts.insert(health, 0);
            }
            Some(0) => {}
            _ => writeln!(out, "health as {name} sees it: {health}")?,
        }
    }
    Ok(())
}

/// Prints a line for each invariant that was violated or was expected to be. The rest are listed by
/// name only.
fn write_findings(out: &mut impl Write, findings: &[Finding]) -> io::Result<()> {
    let (violated, rest): (Vec<&Finding>, Vec<&Finding>) =
        findings.iter().partition(|f| f.expected || f.is_broken());
    violated.iter().try_for_each(|f| writeln!(out, "{f}"))?;
    // Group the invariants by result, in order of first appearance.
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for f in rest {
        let title = match (&f.held, f.invariant.kind) {
            (Held::Unjudged(why), _) => format!("not judged, {why}"),
            (Held::Yes, Kind::Sometimes) => "rare events in this run".into(),
            (Held::Yes, _) => "held".into(),
            (Held::No { seen, .. }, _) => seen.clone(),
        };
        match groups.iter_mut().find(|(t, _)| *t == title) {
            Some((_, names)) => names.push(f.invariant.name),
            None => groups.push((title, vec![f.invariant.name])),
        }
    }
    for (title, names) in groups {
        let lines = wrap(&format!("{title}: {}", names.join(", ")), 100);
        lines.iter().try_for_each(|line| writeln!(out, "{line}"))?;
    }
    Ok(())
}

/// Prints the writes of each client, then the lost writes by cause.
fn write_writes(out: &mut impl Write, outcome: &Outcome) -> io::Result<()> {
    let w = &outcome.world;
    let all = check::ledger(w, &outcome.book, None);
    if all.sent == 0 && all.reads == 0 {
        return Ok(());
    }
    writeln!(
        out,
        "writes            sent     acked      kept    lost unserved  refused  unknown     reads   stale  longest gap"
    )?;
    let mut line = |name: &str, l: &Ledger, gap: String| {
        writeln!(
            out,
            "{name:<12} {:>9} {:>9} {:>9} {:>7} {:>8} {:>8} {:>8} {:>9} {:>7} {gap:>12}",
            l.sent,
            l.acked,
            l.kept,
            l.lost,
            l.unserved,
            l.refused,
            l.unknown,
            l.reads,
            l.stale_reads
        )
    };
    let each: Vec<_> = check::ledger::longest_gaps(w).collect();
    for (host, gap) in &each {
        let name = w.names.host_name(*host);
        let l = check::ledger(w, &outcome.book, Some(name));
        let gap = match gap {
            Some(d) => format!("{}.{:03}s", d.0 / 1_000_000, d.0 / 1000 % 1000),
            None if l.sent > 0 => "whole run".into(),
            None => String::new(),
        };
        if l.sent > 0 || l.reads > 0 {
            line(name, &l, gap)?;
        }
    }
    if each.len() > 1 {
        line("all", &all, String::new())?;
    }
    if all.lost > 0 {
        writeln!(out, "\nlost writes by cause")?;
        let other = outcome.book.on_other_replica;
        let own = |cause| if cause == check::Cause::DiedFirst { other } else { 0 };
        let remedy = |cause| outcome.book.prevention(w, cause).en;
        let causes = all.lost_by_cause.iter().map(|(&c, n)| (n - own(c), c.name(), remedy(c)));
        let elsewhere = "a replica had it, but another one was promoted";
        let rows = causes.chain([(other, elsewhere, remedy(check::Cause::DiedFirst))]);
        for (n, cause, remedy) in rows.filter(|(n, ..)| *n > 0) {
            writeln!(out, "{n:>9}  {cause}")?;
            if !remedy.is_empty() {
                writeln!(out, "           how to prevent this: {remedy}")?;
            }
        }
    }
    writeln!(out)
}

fn writes_json(w: &World, outcome: &Outcome) -> Value {
    let one = |client: Option<&str>| {
        let l = check::ledger(w, &outcome.book, client);
        let causes: serde_json::Map<_, _> =
            l.lost_by_cause.iter().map(|(cause, n)| (cause.name().to_string(), json!(n))).collect();
        json!({"sent": l.sent, "acked": l.acked, "kept": l.kept, "lost": l.lost, "lost_by_cause": causes,
               "refused": l.refused, "unknown": l.unknown, "unserved": l.unserved,
               "reads": l.reads, "stale_reads": l.stale_reads})
    };
    let mut all = one(None);
    let clients = check::ledger::longest_gaps(w).map(|(host, gap)| {
        let name = w.names.host_name(host);
        let mut client = one(Some(name));
        client["longest_gap_ms"] = json!(gap.map(|d| d.0 as f64 / 1000.0));
        if let Some(app) = w.client(host).and_then(|c| c.app()) {
            let c = app.history.counts;
            client["library"] = json!(app.spec().rules.name);
            client["retries"] = json!(c.retries);
            client["redirections"] = json!(c.redirections);
            client["refreshes"] = json!(c.refreshes);
            client["timeouts"] = json!(c.timeouts);
            client["dropped"] = json!(c.dropped);
        }
        (name.to_string(), client)
    });
    all["clients"] = clients.collect::<serde_json::Map<_, _>>().into();
    all
}

fn as_json(scenario: &Scenario, seed: u64, outcome: &Outcome) -> Value {
    let w = &outcome.world;
    let expectation = |v: &Verdict| json!({"at_ms": v.at.0 as f64 / 1000.0, "text": v.text, "ok": v.ok, "seen": v.seen});
    let check = |f: &Finding| json!({"name": f.invariant.name, "kind": f.invariant.kind.name(), "ok": f.is_ok()});
    let failover = |f: &Failover| {
        let mut metrics = serde_json::Map::new();
        for (name, t) in f.times.moments() {
            let ms = t.map(|t| (f.since(t) as f64 / 100.0).round() / 10.0);
            metrics.insert(name.to_string(), json!(ms));
        }
        metrics.insert("announced_delay".to_string(), json!(f.times.announced_delay_ms));
        json!({
            "kind": "cluster",
            "victim": w.names.host_name(f.victim),
            "winner": f.winner.map(|h| w.names.host_name(h)),
            "injected_at_ms": w.since_formed(f.injected_at) as f64 / 1000.0,
            "metrics": metrics,
        })
    };
    json!({
        "scenario": scenario.name,
        "seed": seed,
        "digest": w.trace.digest.to_string(),
        "model": MODEL,
        "end_ms": w.since_formed(w.now()) as f64 / 1000.0,
        "events": w.dispatched(),
        "ok": outcome.ok(),
        "failovers": explain::failovers(&w.trace, &w.names, &w.plan).iter().map(failover).collect::<Value>(),
        "writes": writes_json(w, outcome),
        "expectations": outcome.verdicts.iter().map(expectation).collect::<Value>(),
        "checks": outcome.findings.iter().map(check).collect::<Value>(),
    })
}
