//! Formats the report of `slotscope what-if` as text and as JSON.

use std::io::{self, Write};
use std::{cmp::Reverse, collections::BTreeSet};

use indicatif::HumanCount;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::{WhatIfArgs, named, shown, title};
use crate::lab::stats::quantile;
use crate::production::what_if::survey::{Case, MOST_NODES, Survey};
use crate::production::what_if::{Class, loss::Unit, now::Present};
use crate::redis::rules::Version;

pub(super) struct Report<'a> {
    pub args: &'a WhatIfArgs,
    pub survey: &'a Survey<'a>,
    pub present: Present,
    pub advice: Advice,
    /// Whether Ctrl-C interrupted the run before all node and host failures had been simulated.
    pub stopped: bool,
}

/// Commands that remove single points of failure, and how well they work in simulations.
#[derive(Default)]
pub(super) struct Advice {
    pub commands: Vec<String>,
    /// Whether a third host is needed. With only two hosts, one of them always runs at least half
    /// of the masters.
    pub needs_host: bool,
    /// Whether a master with slots is down. No commands are proposed then, because moving its
    /// replica would erase the last copy of its data.
    pub is_outage: bool,
    /// Number of single points of failure in the current state.
    pub now: usize,
    /// Number of single points of failure before and after the commands, assuming that all masters
    /// are up.
    pub fatal: (usize, usize),
    /// The number of former single points of failure that were simulated after applying the
    /// commands, and the number of those runs that ended with all slots served.
    pub proof: (usize, usize),
    /// The node, host, rack or zone whose temporary failure creates the most new single points of
    /// failure, followed by the first of those and their count.
    pub relapse: Option<(Unit, Unit, usize)>,
}

/// Returns the simulated version for the JSON report.
pub(super) fn rules(version: Version) -> String {
    version.name().trim_start_matches("redis-").into()
}

pub(super) fn print_version(out: &mut impl Write, version: Version) -> io::Result<()> {
    writeln!(out, "note: outages are simulated with {version}; --version selects another version")?;
    version.substitute_note().map_or(Ok(()), |note| writeln!(out, "note: {note}"))
}

/// Replaces the proposed changes while a master is down.
pub(super) const OUTAGE_FIRST: &str =
    "First end the outage as described above. Then run what-if again, to see which changes help.";

const CLASSES: [(Class, &str); 3] =
    [(Class::Fatal, "FATAL"), (Class::Degraded, "outage"), (Class::Survivable, "ok")];

/// Prints the number of single and double failures in each class, followed by the details of each
/// class. `lines` formats the first few failures in a class.
pub(super) fn print_losses<C>(
    out: &mut impl Write,
    all: [&[C]; 2],
    class_of: fn(&C) -> Class,
    lines: impl Fn(&[C], Class) -> Vec<String>,
) -> io::Result<()> {
    for (name, cases) in
        ["single", "double"].into_iter().zip(all).filter(|(_, cases)| !cases.is_empty())
    {
        let count = |class| cases.iter().filter(|c| class_of(c) == class).count();
        let ([fatal, failover, none], n) = (CLASSES.map(|(class, _)| count(class)), cases.len());
        writeln!(
            out,
            "\n{n} {name} losses: {fatal} fatal, {failover} with an outage, {none} without"
        )?;
        for (class, word) in CLASSES {
            let shown = lines(cases, class);
            shown.iter().try_for_each(|line| writeln!(out, "  {word:<6} {line}"))?;
            if let more @ 1.. = count(class) - shown.len() {
                writeln!(out, "  {word:<6} ... {more} more")?;
            }
        }
    }
    Ok(())
}

/// Formats the median and p99 of the sorted `outages` as a suffix for a report line. Returns an
/// empty string if nothing was simulated.
pub(super) fn out_for(outages: &[f64]) -> String {
    let both = quantile(outages, 0.5).zip(quantile(outages, 0.99));
    both.map_or(String::new(), |(median, p99)| {
        format!("; out for {} (p99 {})", shown(median), shown(p99))
    })
}

pub(super) fn outage_json(outages: &[f64]) -> Value {
    let q = |at| quantile(outages, at).filter(|ms| *ms != f64::MAX);
    json!({"median": q(0.5), "p90": q(0.9), "p99": q(0.99), "max": q(1.0)})
}

impl Report<'_> {
    /// Returns up to `most` cases of a severity class, worst first. Ranks by the number of
    /// permanently lost slots, then interrupted slots, then masters without a replica, then by
    /// name.
    fn ranked<'c>(&self, cases: &'c [Case], class: Class, most: usize) -> Vec<&'c Case> {
        let mut by_name: Vec<usize> = (0..self.survey.units.len()).collect();
        by_name.sort_by_cached_key(|&u| named(&self.survey.units[u]));
        let mut rank = vec![0; by_name.len()];
        by_name.iter().enumerate().for_each(|(i, &u)| rank[u] = i);
        let worst = |c: &&Case| {
            let toll = (c.toll.stranded, c.toll.slots, c.toll.bare);
            (Reverse(toll), rank[c.first()], c.second().map(|b| rank[b]))
        };
        let mut out: Vec<&Case> = cases.iter().filter(|c| c.toll.class == class).collect();
        if most < out.len() {
            out.select_nth_unstable_by_key(most, worst);
            out.truncate(most);
        }
        out.sort_unstable_by_key(worst);
        out
    }

    pub fn text(&self, out: &mut impl Write) -> io::Result<()> {
        let l = self.survey.layout;
        let masters = l.voters().count();
        let hosts: BTreeSet<&str> = l.members.iter().map(|m| m.host.as_str()).collect();
        let counted = |n: usize, what: &str| format!("{n} {what}{}", if n == 1 { "" } else { "s" });
        let (nodes, masters) = (counted(l.members.len(), "node"), counted(masters, "master"));
        let hosts = if hosts.len() == 1 { "one host".into() } else { counted(hosts.len(), "host") };
        let timeout = self.args.node_timeout;
        writeln!(
            out,
            "{nodes} on {hosts}: {masters} with slots; cluster-node-timeout {timeout} ms"
        )?;
        self.present.lines.iter().try_for_each(|line| writeln!(out, "{line}"))?;
        l.remarks().iter().try_for_each(|note| writeln!(out, "note: {note}"))?;
        if self.survey.simulations(1) > 0 {
            print_version(out, l.version)?;
        }
        if self.survey.takes_extracts() {
            writeln!(
                out,
                "note: each simulation has only the affected shards and the voting masters"
            )?;
        }
        if !self.args.single && l.members.len() > MOST_NODES {
            let most = HumanCount(MOST_NODES as u64);
            writeln!(out, "note: double losses are only tried in clusters of up to {most} nodes")?;
        }
        if self.stopped {
            let (tried, all) = self.survey.tried(self.args.trials);
            writeln!(out, "stopped: {} of {} losses tried", HumanCount(tried), HumanCount(all))?;
        }
        let lines = |cases: &[Case], class| {
            self.ranked(cases, class, self.args.show).iter().map(|c| self.line(c)).collect()
        };
        print_losses(out, [&self.survey.singles, &self.survey.doubles], |c| c.toll.class, lines)?;
        self.advice(out)
    }

    fn line(&self, c: &Case) -> String {
        let (v, title) = (self.survey.verdict(c), title(self.survey.lost(c)));
        let staggered = match (v.class, v.staggered) {
            (Class::Fatal, Some(Class::Fatal)) => "; also if lost one after the other",
            (Class::Fatal, Some(_)) => "; not if the cluster recovers in between",
            (_, Some(Class::Fatal)) => "; fatal if lost one after the other",
            _ => "",
        };
        format!(
            "{title:<34} {:>5} slots  {}{}{staggered}",
            v.slots,
            v.why,
            out_for(self.survey.outages(c))
        )
    }

    fn advice(&self, out: &mut impl Write) -> io::Result<()> {
        let Advice { commands, needs_host, is_outage, now, relapse, .. } = &self.advice;
        let ((before, after), (cases, served)) = (self.advice.fatal, self.advice.proof);
        if *is_outage {
            return writeln!(out, "\n{OUTAGE_FIRST}");
        }
        if *now == 0 && before == 0 {
            let no = if self.present.lines.is_empty() { "No" } else { "After that, no" };
            return writeln!(out, "\n{no} single loss is fatal.");
        }
        writeln!(out)?;
        if *needs_host {
            writeln!(
                out,
                "Of two hosts, one always has the majority of the masters. The cluster needs a \
                 third host."
            )?;
        }
        if commands.is_empty() {
            let why = match self.stopped {
                true => "Stopped before finding commands that help.",
                false => {
                    "Moving roles or replicas does not help. The cluster needs more hosts or \
                     replicas."
                }
            };
            return writeln!(out, "{why}");
        }
        match self.survey.layout.voters().count() {
            1 => writeln!(
                out,
                "The cluster needs three masters with slots. If the only one is lost, none can \
                 vote."
            )?,
            2 => writeln!(
                out,
                "The cluster needs a third master with slots. One of two is not a majority."
            )?,
            _ => {}
        }
        let reduce = if commands.len() == 1 { "command reduces" } else { "commands reduce" };
        writeln!(
            out,
            "{} {reduce} the fatal single losses from {before} to {after}:",
            commands.len()
        )?;
        commands.iter().try_for_each(|line| writeln!(out, "  {line}"))?;
        if self.stopped {
            return Ok(());
        }
        writeln!(
            out,
            "Simulated with these changes: all slots are served again after {served} of {cases} \
             losses."
        )?;
        let Some((lost, next, n)) = relapse else {
            return writeln!(out, "This also holds after a first failover.");
        };
        let more = if *n > 1 { format!(", and {} more", n - 1) } else { String::new() };
        writeln!(
            out,
            "After a first failover it may not hold: when {} was lost and is back, losing {} \
             would be fatal{more}. Run CLUSTER FAILOVER on the former masters to restore their \
             roles.",
            named(lost),
            named(next)
        )
    }

    pub fn json(&self) -> impl Serialize {
        let (advice, layout) = (&self.advice, self.survey.layout);
        let (tried, all) = self.survey.tried(self.args.trials);
        Page {
            already_failing: layout
                .members
                .iter()
                .filter(|m| m.failing)
                .map(|m| &*m.addr)
                .collect(),
            commands: &advice.commands,
            double: Cases(self, &self.survey.doubles),
            extract: self.survey.takes_extracts().then_some(true),
            node_timeout_ms: self.args.node_timeout,
            nodes: self.survey.layout.members.len(),
            notes: [&self.present.lines[..], &self.survey.layout.remarks()].concat(),
            proof: json!({"losses": advice.proof.0, "served_again": advice.proof.1}),
            rules: rules(self.survey.layout.version),
            single: Cases(self, &self.survey.singles),
            stopped: self.stopped.then(|| json!({"losses_tried": tried, "losses": all})),
            trials: self.args.trials,
        }
    }

    fn case(&self, c: &Case) -> Value {
        let v = self.survey.verdict(c);
        json!({
            "lost": self.survey.lost(c).map(|u| json!({"kind": u.kind, "name": u.name})).collect::<Vec<_>>(),
            "class": v.class,
            "why": v.why,
            "masters_lost": v.masters.len(),
            "slots_interrupted": v.slots,
            "slots_stranded": v.stranded,
            "votes": v.votes,
            "votes_needed": v.needed,
            "masters_without_replica": v.bare,
            "one_after_the_other": v.staggered,
            "outage_ms": outage_json(self.survey.outages(c)),
        })
    }
}

/// The report as JSON. The cases are serialised one by one, because there may be half a million.
#[derive(Serialize)]
struct Page<'a> {
    already_failing: Vec<&'a str>,
    commands: &'a [String],
    double: Cases<'a>,
    /// Set if the simulations omit the replicas of unaffected shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    extract: Option<bool>,
    node_timeout_ms: u64,
    nodes: usize,
    notes: Vec<String>,
    proof: Value,
    /// Version of Redis or Valkey that was simulated.
    rules: String,
    single: Cases<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Value>,
    trials: u64,
}

struct Cases<'a>(&'a Report<'a>, &'a [Case]);

impl Serialize for Cases<'_> {
    fn serialize<S: Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        let Cases(report, cases) = self;
        let ranked = CLASSES.iter().flat_map(|&(class, _)| report.ranked(cases, class, usize::MAX));
        s.collect_seq(ranked.map(|c| report.case(c)))
    }
}
