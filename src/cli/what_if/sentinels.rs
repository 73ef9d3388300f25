//! `slotscope what-if` for a master with replicas and sentinels.

use std::io::{self, Write};
use std::process::ExitCode;

use indicatif::HumanCount;
use serde_json::{Value, json};

use super::super::{Format, Job, output};
use super::report::{out_for, outage_json, print_losses, print_version, rules};
use super::{MOST_MOVES, WhatIfArgs, exit_code, gate::Tried, title};
use crate::lab::parallel::par_map;
use crate::lab::stats::sorted;
use crate::production::what_if::Class;
use crate::production::what_if::loss::{Unit, are_two};
use crate::production::what_if::rearrange::{
    after_failovers, commands, fatal, prove, prove_next, repair,
};
use crate::production::what_if::sentinels::{Judged, Part, Watch};
use crate::production::what_if::survey::Observer as _;

/// The name and contents of the `--hosts` file.
type HostMap = Option<(String, String)>;

/// A failure to examine: the loss of one node, host, rack or zone, or of two at the same time.
struct Case {
    units: Vec<Unit>,
    judged: Judged,
    /// Simulated outages in ms, sorted. Empty for double failures and for failures that cause no
    /// failover.
    outages: Vec<f64>,
}

/// Suggested changes that remove single points of failure, and how well the changes work in
/// simulations.
#[derive(Default)]
struct Advice {
    commands: Vec<String>,
    changes: usize,
    /// Number of single points of failure that remain.
    fatal: usize,
    /// Number of single points of failure after a failover, in the worst case.
    next: usize,
    /// The number of fatal failures that the changes fix, and how many of those left a writable
    /// master in simulation.
    proof: (usize, usize),
    /// The number of simulations that took down the new master's host, rack or zone after a
    /// failover, and how many of those ended with a writable master.
    next_proof: (usize, usize),
}

pub(super) fn run(
    args: &WhatIfArgs,
    name: &str,
    text: &str,
    map: HostMap,
) -> Result<ExitCode, String> {
    let mut watch = Watch::read(name, text).map_err(|e| e.join("\n"))?;
    if let Some((path, text)) = map {
        watch.place(&path, &text).map_err(|e| e.join("\n"))?;
    }
    watch.version = args.version_of(text);
    if args.node_timeout != super::NODE_TIMEOUT_MS {
        complain!(
            "slotscope what-if: --node-timeout has no effect on sentinels, which use their own \
             down-after-milliseconds"
        );
    }
    let (down, unplaced) = (watch.down(), watch.unplaced());
    let units: Vec<Unit> =
        watch.units().into_iter().filter(|u| !u.nodes.is_subset(&down)).collect();
    let case =
        |units: Vec<Unit>| Case { judged: watch.judge_units(&units), units, outages: Vec::new() };
    let mut singles: Vec<Case> = units.iter().map(|u| case(vec![u.clone()])).collect();
    let mut doubles = Vec::new();
    for (i, a) in units.iter().enumerate().filter(|_| !args.single) {
        let others = units[i + 1..].iter().filter(|b| are_two(a, b, &unplaced));
        doubles.extend(others.map(|b| case(vec![a.clone(), b.clone()])));
    }
    // Double failures are classified analytically rather than simulated.
    let run = Job::new(0, "simulated losses");
    let failovers = singles.iter().filter(|c| c.judged.class == Class::Degraded).count();
    run.expects(failovers as u64 * args.trials);
    let outages = par_map(singles.len(), |i| {
        let c = &singles[i];
        if c.judged.class != Class::Degraded {
            return Vec::new();
        }
        let one = |seed: u64| {
            let outage = watch.outage(&c.units[0].nodes, seed + 1).unwrap_or(f64::MAX);
            run.one_more();
            outage
        };
        sorted(&(0..args.trials).take_while(|_| run.goes_on()).map(one).collect::<Vec<_>>())
    });
    singles.iter_mut().zip(outages).for_each(|(c, outages)| c.outages = outages);
    run.bar.finish_and_clear();
    let advice = if run.goes_on() { advice(&watch) } else { Advice::default() };
    let stopped = (!run.goes_on()).then(|| {
        let is_tried =
            |c: &&Case| c.judged.class != Class::Degraded || c.outages.len() as u64 == args.trials;
        let (tried, all) = (singles.iter().filter(is_tried).count(), singles.len());
        ((tried + doubles.len()) as u64, (all + doubles.len()) as u64)
    });
    let tried = || {
        singles.iter().map(|c| Tried {
            title: title(c.units.iter()),
            class: c.judged.class,
            outages: &c.outages,
        })
    };
    let broken: Vec<String> = args.gate.iter().filter_map(|g| g.violated(tried())).collect();
    let report = Report { args, watch: &watch, singles, doubles, advice, stopped };
    match args.format {
        Format::Text => output::print(|out| report.text(out))?,
        Format::Json => output::json(&report.json())?,
    }
    Ok(exit_code(&broken, stopped.is_some()))
}

fn advice(watch: &Watch) -> Advice {
    // While the master is down, moving a replica would erase the last copy of the data.
    let most = if watch.is_master_down() { 0 } else { MOST_MOVES };
    let (changes, after) = repair(watch, most);
    Advice {
        commands: commands(watch, &changes),
        fatal: fatal(&after),
        next: after_failovers(&after).iter().map(fatal).max().unwrap_or(0),
        changes: changes.len(),
        proof: prove(watch, &after, 1),
        next_proof: if changes.is_empty() { (0, 0) } else { prove_next(&after, 1) },
    }
}

struct Report<'a> {
    args: &'a WhatIfArgs,
    watch: &'a Watch,
    singles: Vec<Case>,
    doubles: Vec<Case>,
    advice: Advice,
    /// If Ctrl-C interrupted the run, how many failures had been simulated, and the total.
    stopped: Option<(u64, u64)>,
}

impl Report<'_> {
    fn text(&self, out: &mut impl Write) -> io::Result<()> {
        let Report { args, watch: w, .. } = self;
        let count = |part| w.processes.iter().filter(|p| p.part == part).count();
        let sentinels = count(Part::Sentinel);
        write!(out, "{}: {} replicas, {sentinels} sentinels; ", w.name, count(Part::Replica))?;
        write!(
            out,
            "quorum {}, a leader needs {} votes; ",
            w.quorum,
            (sentinels / 2 + 1).max(w.quorum)
        )?;
        writeln!(out, "down-after-milliseconds {}", w.down_after_ms)?;
        w.present().iter().try_for_each(|line| writeln!(out, "{line}"))?;
        w.remarks().iter().try_for_each(|note| writeln!(out, "note: {note}"))?;
        if self.singles.iter().any(|c| !c.outages.is_empty()) {
            print_version(out, w.version)?;
        }
        if let Some((tried, all)) = self.stopped {
            writeln!(out, "stopped: {} of {} losses tried", HumanCount(tried), HumanCount(all))?;
        }
        let line = |c: &Case| {
            format!("{:<40} {}{}", title(c.units.iter()), c.judged.why, out_for(&c.outages))
        };
        let lines = |cases: &[Case], class| {
            cases.iter().filter(|c| c.judged.class == class).take(args.show).map(line).collect()
        };
        print_losses(out, [&self.singles, &self.doubles], |c| c.judged.class, lines)?;
        self.advice(out)
    }

    fn advice(&self, out: &mut impl Write) -> io::Result<()> {
        if self.watch.is_master_down() {
            return writeln!(out, "\n{}", super::report::OUTAGE_FIRST);
        }
        let advice = &self.advice;
        let now = self.singles.iter().filter(|c| c.judged.class == Class::Fatal).count();
        if now == 0 {
            writeln!(out, "\nNo single loss is fatal.")?;
            let next = after_failovers(self.watch).iter().map(fatal).max().unwrap_or(0);
            if next == 0 {
                return Ok(());
            }
            let losses = if next == 1 { "one is".into() } else { format!("{next} are") };
            writeln!(out, "After a failover, {losses}.")?;
        }
        if advice.changes == 0 && self.stopped.is_some() {
            return writeln!(out, "\nStopped before looking for changes that help.");
        }
        if advice.changes == 0 {
            return writeln!(
                out,
                "\nMoving processes, or changing roles or the quorum, does not help."
            );
        }
        let left = match advice.fatal {
            0 => "no fatal single loss".to_string(),
            n => format!("{n} fatal single losses"),
        };
        let changes = if advice.changes == 1 { "change leaves" } else { "changes leave" };
        writeln!(out, "\n{} {changes} {left} of {now}:", advice.changes)?;
        advice.commands.iter().try_for_each(|line| writeln!(out, "  {line}"))?;
        let (cases, served) = advice.proof;
        writeln!(
            out,
            "Simulated with these changes: a master accepts writes again after {served} of \
             {cases} losses."
        )?;
        let (cases, served) = advice.next_proof;
        match advice.next {
            _ if cases == 0 => Ok(()),
            0 => writeln!(
                out,
                "This also holds after a first failover: when the new master is lost with its \
                 host, a master accepts writes again after {served} of {cases} losses."
            ),
            n => writeln!(out, "After a failover, {n} single losses may still be fatal."),
        }
    }

    fn json(&self) -> Value {
        let Report { watch: w, advice, .. } = self;
        let case = |c: &Case| {
            json!({
                "lost": c.units.iter().map(|u| json!({"kind": u.kind, "name": u.name})).collect::<Vec<_>>(),
                "class": c.judged.class,
                "why": c.judged.why,
                "master_lost": c.judged.master,
                "outage_ms": outage_json(&c.outages),
            })
        };
        let mut all = json!({
            "master": w.name,
            "quorum": w.quorum,
            "single": self.singles.iter().map(case).collect::<Vec<_>>(),
            "double": self.doubles.iter().map(case).collect::<Vec<_>>(),
            "commands": advice.commands,
            "fatal_after": advice.fatal,
            "fatal_after_failover": advice.next,
            "already_down": w.down().iter().map(|&i| &w.processes[i].addr).collect::<Vec<_>>(),
            "notes": w.present().into_iter().chain(w.remarks()).collect::<Vec<_>>(),
            "rules": rules(w.version),
            "proof": {"losses": advice.proof.0, "served_again": advice.proof.1},
        });
        if let Some((tried, losses)) = self.stopped {
            all["stopped"] = json!({"losses_tried": tried, "losses": losses});
        }
        all
    }
}
