//! A summary of many failovers, for example when a third of a large cluster dies.

use std::io::{self, Write};

use super::waterfall;
use crate::explain::{Failover, lengths};
use crate::lab::stats::{quantile, sorted};
use crate::world::World;

/// Maximum number of failovers to explain individually. Larger numbers are summarised.
pub const MOST_IN_DETAIL: usize = 20;
/// Maximum number of names in a list.
const MOST_NAMES: usize = 10;

/// Lists the first few names, followed by a count of the rest.
pub fn names<T: AsRef<str>>(all: &[T]) -> String {
    let first: Vec<&str> = all.iter().take(MOST_NAMES).map(AsRef::as_ref).collect();
    match all.len() - first.len() {
        0 => first.join(", "),
        n => format!("{} and {n} more", first.join(", ")),
    }
}

pub fn summarise(out: &mut impl Write, w: &World, all: &[Failover]) -> io::Result<()> {
    let (won, open): (Vec<&Failover>, Vec<&Failover>) =
        all.iter().partition(|f| f.winner.is_some());
    let whole = if open.is_empty() { ", all that were lost" } else { "" };
    writeln!(out, "{} masters were replaced{whole}", won.len())?;
    if !open.is_empty() {
        let all: Vec<&str> = open.iter().map(|f| w.names.host_name(f.victim)).collect();
        writeln!(out, "{} were not: {}", open.len(), names(&all))?;
    }
    writeln!(out, "\n  ms                 shortest     median        p99    longest  masters")?;
    let mut phases: Vec<(&str, Vec<f64>)> = Vec::new();
    let (mut replaced, mut outages) = (Vec::new(), Vec::new());
    for f in &won {
        for (name, length) in lengths(&f.phases) {
            let ms = length.0 as f64 / 1000.0;
            match phases.iter_mut().find(|(known, _)| *known == name) {
                Some((_, all)) => all.push(ms),
                None => phases.push((name, vec![ms])),
            }
        }
        replaced.extend(f.times.won.map(|won| won.since(f.injected_at).0 as f64 / 1000.0));
        outages.extend(f.outage().map(|d| d.0 as f64 / 1000.0));
    }
    let unserved = won.len() - outages.len();
    phases.push(("replaced after", replaced));
    phases.push(("whole outage", outages));
    for (name, values) in &phases {
        let values = sorted(values);
        let of = |q: f64| quantile(&values, q).map_or("-".to_string(), |ms| format!("{ms:.1}"));
        let ([shortest, median, p99, longest], masters) =
            ([0.0, 0.5, 0.99, 1.0].map(of), values.len());
        writeln!(
            out,
            "  {name:<16} {shortest:>10} {median:>10} {p99:>10} {longest:>10} {masters:>8}"
        )?;
    }
    if unserved > 0 {
        writeln!(
            out,
            "  {unserved} of the new masters never served a request because their cluster_state \
             was not ok"
        )?;
    }
    let slowest = won.iter().max_by_key(|f| (f.times.won, f.outage()));
    if let Some((f, winner)) = slowest.and_then(|f| Some((f, f.winner?))) {
        let (victim, winner) = (w.names.host_name(f.victim), w.names.host_name(winner));
        writeln!(out, "\nThe slowest failover: {victim} was replaced by {winner}")?;
        waterfall(out, f)?;
    }
    Ok(())
}
