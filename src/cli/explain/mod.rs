//! `slotscope explain`: the phases, causes and votes of each failover.

pub(super) mod many;
mod sentinel;

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::{process::ExitCode, sync::Arc, sync::atomic::Ordering};

use serde_json::{Value, json};

use super::{Format, finish, lessons, output, stop_on_ctrl_c};
use crate::base::{Id as _, Lang, SimTime};
use crate::explain::obstacle::{LostMaster, Obstacle};
use crate::explain::{self, Absence, Failover, Phase, waits_for};
use crate::fidelity::real::{folder, servers::Program};
use crate::lab::hunt::{self, report::Cost};
use crate::redis::bus::node::{ME, flag};
use crate::redis::rules::{Rules, Version};
use crate::scenario::{self, Scenario};
use crate::trace::text::{denied, headline};
use crate::trace::{Event, HostId, Level, NodeId};
use crate::tui::view::wrap;
use crate::world::{World, plan::Plan};

/// Explain the failovers of a run: phases, causes, votes and delays
#[derive(clap::Args, Debug)]
pub struct ExplainArgs {
    /// Scenario file, or name of a built-in scenario
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Random seed [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Redis or Valkey version to simulate, such as valkey-9.1 [default: the scenario's]
    #[arg(long, value_name = "VERSION", value_parser = output::read_version)]
    version: Option<Version>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Write a bug report instead, as `hunt --report` does: a page, the scenario, and a script for
    /// real servers
    #[arg(long, value_name = "DIR", conflicts_with = "format")]
    report: Option<PathBuf>,
    /// Run the script against this redis-server or valkey-server, and add its success rate to the
    /// page
    #[arg(long, value_name = "PATH", requires = "report")]
    verify: Vec<PathBuf>,
    /// Number of times that --verify runs the script
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    trials: u64,
    #[arg(from_global)]
    lang: Option<Lang>,
}

/// Maximum length of a bar in characters.
const BAR: u64 = 40;

pub fn run(args: &ExplainArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &ExplainArgs) -> Result<ExitCode, String> {
    let mut scenario = scenario::load(&args.file).map_err(|e| e.to_string())?;
    if let Some(version) = args.version {
        Arc::make_mut(&mut scenario.plan).follow(version);
    }
    let seed = args.seed.unwrap_or(scenario.seed);
    if let Some(dir) = &args.report {
        scenario.seed = seed;
        return report(args, &scenario, dir);
    }
    let outcome = scenario.run(seed, scenario.explained_at());
    let w = &outcome.world;
    match args.format {
        Format::Text => {
            output::print(|out| text(out, &scenario, (seed, lessons::language(args.lang)), w))
        }
        Format::Json => output::json(&as_json(&scenario.title, seed, w)),
    }
    .map(|()| ExitCode::SUCCESS)
}

/// Writes a bug report folder for the defect that the scenario exposes.
fn report(args: &ExplainArgs, s: &Scenario, dir: &Path) -> Result<ExitCode, String> {
    let programs: Vec<Program> =
        args.verify.iter().map(|p| Program::find(Some(p))).collect::<Result<_, _>>()?;
    let outcome = hunt::run(s);
    let broken: Vec<_> =
        outcome.findings.iter().filter(|f| f.is_broken()).map(|f| f.invariant).collect();
    if broken.is_empty() && !(outcome.ok() && Cost::least(s, &outcome).lost > 0) {
        return Err(format!(
            "{} shows no defect with seed {}. The run must violate an invariant, or lose writes \
             as `expect.writes` says",
            args.file.display(),
            s.seed
        ));
    }
    let stop = stop_on_ctrl_c();
    folder::write(dir, s, &broken, &programs, args.trials, &stop)?;
    output::print(|out| writeln!(out, "wrote {}", dir.join("report.md").display()))?;
    Ok(ExitCode::from(if stop.load(Ordering::Relaxed) { 130 } else { 0 }))
}

/// Prints the scenario's title, seed and notes, and the server versions unless every node runs the
/// default.
pub(super) fn heading(
    out: &mut impl Write,
    scenario: &Scenario,
    (seed, lang): (u64, Lang),
) -> io::Result<()> {
    let mut versions: Vec<String> =
        scenario.plan.nodes.iter().map(|n| n.rules.version.name()).collect();
    versions.dedup();
    let rules = match &versions[..] {
        [] => String::new(),
        [one] if *one == Version::default().name() => String::new(),
        _ => format!(", {}", versions.join(", ")),
    };
    writeln!(out, "{}   (seed {seed}{rules})", scenario.title_in(lang))?;
    for note in &scenario.notes {
        for (i, line) in wrap(note, 100).iter().enumerate() {
            writeln!(out, "  {} {line}", if i == 0 { "note:" } else { "     " })?;
        }
    }
    Ok(())
}

fn text(
    out: &mut impl Write,
    scenario: &Scenario,
    (seed, lang): (u64, Lang),
    w: &World,
) -> io::Result<()> {
    heading(out, scenario, (seed, lang))?;
    pairs(out, &scenario.plan, seed)?;
    if w.formed_at.is_none() {
        return not_formed(out, w);
    }
    if w.plan.has_sentinels() {
        return sentinel::text(out, w);
    }
    let all = failovers(w);
    let away = absences(w, &all);
    if all.is_empty() && away.is_empty() {
        return writeln!(out, "\nNo master was lost or asked to hand over its slots.");
    }
    away.iter().try_for_each(|line| writeln!(out, "\n{line}"))?;
    if all.len() > many::MOST_IN_DETAIL {
        writeln!(out)?;
        return many::summarise(out, w, &all);
    }
    for f in &all {
        let victim = w.names.host_name(f.victim);
        match f.winner {
            Some(winner) => {
                writeln!(out, "\n{victim} was replaced by {}", w.names.host_name(winner))?
            }
            None => {
                writeln!(out, "\n{victim} was not replaced")?;
                hindrances(f, w).iter().try_for_each(|why| writeln!(out, "  {why}"))?;
            }
        }
        waterfall(out, f)?;
        causes(out, f, w)?;
        votes(out, f, w)?;
    }
    Ok(())
}

/// Returns all completed and attempted failovers, followed by the lost masters for which none was
/// attempted.
pub(super) fn failovers(w: &World) -> Vec<Failover> {
    let mut all = explain::failovers(&w.trace, &w.names, &w.plan);
    all.extend(explain::unreplaced(&w.trace, &w.names, &w.plan, &all));
    all
}

/// Returns why the master was not replaced and how to fix that, or an empty list if it was
/// replaced.
pub(super) fn hindrances(f: &Failover, w: &World) -> Vec<String> {
    if f.winner.is_some() {
        return Vec::new();
    }
    match explain::lost_master(w, f.victim, Some(f.victim_node)) {
        Some(lost) => causes_and_advice(&lost),
        None => vec!["it is back when the run ends".into()],
    }
}

fn causes_and_advice(lost: &LostMaster<'_>) -> Vec<String> {
    let mut out: Vec<String> = lost.obstacles().iter().map(Obstacle::cause).collect();
    match lost.advice() {
        Some(advice) => out.extend(advice.notes()),
        None => out.push(
            "the run ends before a replica takes over, and no obstacle was found. Set a later \
             `end` to see whether a failover follows"
                .into(),
        ),
    }
    out
}

/// An outage that lasts until the end of the run and that the reported failovers do not explain.
pub(super) struct Unserved {
    masters: Vec<String>,
    /// When the first of these masters went down. `None` if they are all running.
    since: Option<SimTime>,
    hindrances: Vec<String>,
}

/// Returns the masters whose slots are not served when the run ends, except those with an
/// unsuccessful failover in `told`. Masters with the same causes are combined into one outage.
fn unserved(
    w: &World,
    owners: &[(HostId, NodeId)],
    told: &[Failover],
    away: &[Absence],
) -> Vec<Unserved> {
    let mut lost: Vec<_> = owners.iter().map(|&(host, node)| (host, Some(node))).collect();
    let gone =
        away.iter().filter(|a| a.to.is_none() && !lost.iter().any(|(host, _)| *host == a.host));
    lost.extend(gone.map(|a| (a.host, w.node_id(a.host))).collect::<Vec<_>>());
    lost.retain(|&(host, _)| !told.iter().any(|f| f.victim == host && f.winner.is_none()));
    let mut out: Vec<Unserved> = Vec::new();
    for (host, node) in lost {
        let Some(lost) = explain::lost_master(w, host, node) else { continue };
        let since = away.iter().rfind(|a| a.host == host).map(|a| a.from);
        let hindrances = causes_and_advice(&lost);
        match out.iter_mut().find(|o| o.hindrances == hindrances) {
            Some(o) => {
                o.masters.push(lost.name);
                o.since = o.since.min(since).or(o.since).or(since);
            }
            None => out.push(Unserved { masters: vec![lost.name], since, hindrances }),
        }
    }
    out
}

/// Returns a paragraph for each outage that the failovers in `told` do not explain, and one for
/// slots without an owner.
pub(super) fn absences(w: &World, told: &[Failover]) -> Vec<String> {
    let away = explain::absences(&w.trace, &w.names, &w.plan, told);
    let (owners, free) = explain::last_owners(w);
    let unserved = unserved(w, &owners, told, &away);
    let at = |t: SimTime| format!("{:.3} s", w.since_formed(t) as f64 / 1e6);
    let back = away.iter().filter_map(|a| {
        let name = w.names.host_name(a.host);
        let is_back = !unserved.iter().any(|o| o.masters.iter().any(|lost| lost == name));
        let (from, to) = (at(a.from), at(a.to.filter(|_| is_back)?));
        Some(format!(
            "{name} was down from {from} to {to}, and no replica replaced it. Its unsaved data is \
             lost, and its replicas copy what remains"
        ))
    });
    let lasting = unserved.iter().map(|o| {
        let since = o
            .since
            .map_or("when the run ends".into(), |t| format!("from {} until the run ends", at(t)));
        format!(
            "{} did not serve {since}\n  {}",
            many::names(&o.masters),
            o.hindrances.join("\n  ")
        )
    });
    let unowned = (!owners.is_empty() && !free.is_empty()).then(|| {
        format!(
            "No master owns these slots when the run ends: {free}\n  what helps: run CLUSTER \
             ADDSLOTS on the master that has their keys"
        )
    });
    back.chain(lasting).chain(unowned).collect()
}

/// Prints each replica's master, if `redis-cli` assigned replicas at random and the assignment may
/// affect the run.
fn pairs(out: &mut impl Write, plan: &Arc<Plan>, seed: u64) -> io::Result<()> {
    if !plan.has_random_pairs() {
        return Ok(());
    }
    let mut w = World::new(plan.clone(), seed, Level::Headline);
    w.run_until_formed();
    let pair = |h| {
        let bus = w.bus(h).filter(|bus| bus.my_master_or_me() != ME)?;
        let master = w.names.owner(bus.row(bus.my_master_or_me()).id)?;
        Some(format!("{} follows {}", w.names.host_name(h), w.names.host_name(master)))
    };
    let pairs: Vec<String> = w.node_hosts().filter_map(pair).collect();
    writeln!(out, "  with this seed: {}", many::names(&pairs))
}

/// Explains why the deployment did not form.
pub(super) fn not_formed(out: &mut impl Write, w: &World) -> io::Result<()> {
    writeln!(out, "\nThe deployment did not form. It is waiting for:")?;
    waits_for(w).iter().try_for_each(|what| writeln!(out, "  {what}"))?;
    writeln!(out)
}

/// Explains why no replica took over in any run: the deployment did not form, no master was lost,
/// or a failover was impossible.
pub(super) fn no_takeover(scenario: &Scenario, seed: u64) -> String {
    let w = scenario.run(seed, scenario.explained_at()).world;
    if w.formed_at.is_none() {
        return format!(
            "the deployment does not form. It is waiting for:\n  {}",
            waits_for(&w).join("\n  ")
        );
    }
    let why = match failovers(&w).first() {
        Some(f) => format!(
            "{} was lost.\n  {}",
            w.names.host_name(f.victim),
            hindrances(f, &w).join("\n  ")
        ),
        None => "the scenario must lose a master".into(),
    };
    format!("no replica took over in any run: {why}")
}

/// Prints the phases of a failover as bars on a common time scale.
pub(super) fn waterfall(out: &mut impl Write, f: &Failover) -> io::Result<()> {
    bars(out, &f.phases, f.injected_at)
}

pub(super) fn bars(out: &mut impl Write, phases: &[Phase], zero: SimTime) -> io::Result<()> {
    let since = |t: SimTime| t.0.saturating_sub(zero.0);
    let end = phases.iter().map(|p| since(p.to)).max().unwrap_or(0).max(1);
    for p in phases {
        let from = since(p.from) * BAR / end;
        let to = (since(p.to) * BAR).div_ceil(end).max(from + 1);
        let bar = format!("{}{}", " ".repeat(from as usize), "#".repeat((to - from) as usize));
        let ms = p.length().0 as f64 / 1000.0;
        writeln!(out, "  {:<14} {:<42} {ms:>9.1} ms  {}", p.name, bar, p.what)?;
    }
    Ok(())
}

/// Returns the explanation as JSON. Times are in ms since the start of each failover.
fn as_json(title: &str, seed: u64, w: &World) -> Value {
    if w.plan.has_sentinels() {
        return json!({ "scenario": title, "seed": seed, "sentinel": sentinel::as_json(w) });
    }
    let all = failovers(w);
    let away = explain::absences(&w.trace, &w.names, &w.plan, &all);
    let unserved = unserved(w, &explain::last_owners(w).0, &all, &away);
    let unserved =
        unserved.iter().map(|o| json!({ "masters": o.masters, "hindrances": o.hindrances }));
    json!({
        "scenario": title, "seed": seed,
        "failovers": all.iter().map(|f| failover_json(f, w)).collect::<Vec<_>>(),
        "unserved": unserved.collect::<Vec<_>>(),
    })
}

fn failover_json(f: &Failover, w: &World) -> Value {
    let name = |h| w.names.host_name(h).to_string();
    let at = |t: SimTime| json!((ms(f, t) * 10.0).round() / 10.0);
    let event = |id| {
        w.trace.get(id).map(|e| {
        json!({ "at": at(e.at), "host": name(e.host), "what": headline(&e.fact, &w.names), "why": why(w, e) })
    })
    };
    let phases = f
        .phases
        .iter()
        .map(|p| json!({ "name": p.name, "from": at(p.from), "to": at(p.to), "what": p.what }));
    let ballots = f.ballots.iter().map(|b| {
        json!({
            "candidate": name(b.candidate), "epoch": b.epoch, "started": at(b.started), "won": b.won,
            "granted": b.granted.iter().map(|&(h, t)| json!({ "by": name(h), "at": at(t) })).collect::<Vec<_>>(),
            "denied": b.denied.iter().map(|r| json!({ "by": name(r.by), "at": at(r.at), "why": denied(&r.why) }))
                .collect::<Vec<_>>(),
            "silent": b.silent.iter().map(|&h| name(h)).collect::<Vec<_>>(),
        })
    });
    json!({
        "victim": name(f.victim), "winner": f.winner.map(name),
        "hindrances": hindrances(f, w),
        "phases": phases.collect::<Vec<_>>(),
        "chain": f.chain.iter().filter_map(|&id| event(id)).collect::<Vec<_>>(),
        "ballots": ballots.collect::<Vec<_>>(),
        "losers": f.losers.iter().map(|l| l.text(&w.names)).collect::<Vec<_>>(),
        "seen_here": f.mechanisms.iter().map(|m| m.text_by(&w.names, &rules_of(w, f))).collect::<Vec<_>>(),
    })
}

/// Explains an event's timing in terms of the rules of the version that its node runs.
fn why(w: &World, e: &Event) -> Option<String> {
    let node = w.plan.nodes.get(e.host.index())?;
    let rules = explain::rules_at(&w.trace, &w.plan, e.host, e.at);
    explain::why_by(&e.fact, &rules, node.conf.cluster_node_timeout)
}

/// Returns the rules for the version run by a failover's first candidate, or by the old master if
/// there was no candidate.
fn rules_of(w: &World, f: &Failover) -> Arc<Rules> {
    let (host, at) = f
        .ballots
        .first()
        .map_or((f.victim, f.injected_at), |ballot| (ballot.candidate, ballot.started));
    explain::rules_at(&w.trace, &w.plan, host, at)
}

fn ms(f: &Failover, t: SimTime) -> f64 {
    f.since(t) as f64 / 1000.0
}

fn causes(out: &mut impl Write, f: &Failover, w: &World) -> io::Result<()> {
    writeln!(out, "\n  chain of events, in ms since the start of the failover:")?;
    for &id in &f.chain {
        let Some(e) = w.trace.get(id) else { continue };
        let host = w.names.host_name(e.host);
        writeln!(out, "  {:>10.1} {host:<6} {}", ms(f, e.at), headline(&e.fact, &w.names))?;
        if let Some(why) = why(w, e) {
            writeln!(out, "  {:17} {why}", "")?;
        }
    }
    Ok(())
}

fn votes(out: &mut impl Write, f: &Failover, w: &World) -> io::Result<()> {
    for b in &f.ballots {
        let name = |h| w.names.host_name(h).to_string();
        let result = if b.won { "won" } else { "not won" };
        writeln!(out, "\n  {} asks for votes in epoch {}: {result}", name(b.candidate), b.epoch)?;
        for &(by, at) in &b.granted {
            writeln!(out, "  {:>10.1} {:<6} yes", ms(f, at), name(by))?;
        }
        for r in &b.denied {
            writeln!(out, "  {:>10.1} {:<6} no: {}", ms(f, r.at), name(r.by), denied(&r.why))?;
        }
        for &h in &b.silent {
            let empty =
                w.bus(h).is_some_and(|bus| bus.me().is(flag::MASTER) && bus.me().numslots == 0);
            let what = if empty { "has no slots, so it has no vote" } else { "does not answer" };
            writeln!(out, "  {:>10} {:<6} {what}", "-", name(h))?;
        }
    }
    for l in &f.losers {
        writeln!(out, "  {}", l.text(&w.names))?;
    }
    for m in &f.mechanisms {
        writeln!(out, "  seen here: {}: {}", m.name(), m.text_by(&w.names, &rules_of(w, f)))?;
    }
    Ok(())
}
