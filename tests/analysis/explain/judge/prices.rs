//! Judges the drawbacks of changes by the trials of `lab`, with seeds that `explain` has not used.

use rayon::prelude::*;
use serde_json::Value;

use super::{Case, json, list};

const CASES: u64 = 100;
const TRIALS: usize = 8;
const FAULTS: &str = "kill,hiccup,pause,restart,partition,with-sentinel,shutdown,power-loss,\
                      replica-partition,with-replica,two-nodes,blackout";

struct Harm {
    /// Its name in `reruns.harm`.
    field: &'static str,
    /// A trial has the sum of these.
    metrics: &'static [&'static str],
    /// A smaller difference is none.
    margin: f64,
    /// The words with which a price names it.
    words: &'static str,
}

/// The worst first.
const HARMS: [Harm; 4] = [
    Harm {
        field: "no_recovery",
        metrics: &["outage_at_least", "unconfirmed"],
        margin: 0.0,
        words: "never recover",
    },
    Harm { field: "lost_keys", metrics: &["n_keys_lost"], margin: 0.0, words: "data is lost" },
    Harm { field: "lost_writes", metrics: &["n_writes_lost"], margin: 2.0, words: "lost write" },
    Harm {
        field: "downtime_ms",
        metrics: &["total_downtime"],
        margin: 500.0,
        words: "of downtime",
    },
];

impl Harm {
    fn amount(&self, trial: &Value) -> f64 {
        let sum: f64 = self.metrics.iter().filter_map(|it| trial["metrics"][it].as_f64()).sum();
        if self.field == "no_recovery" { sum.min(1.0) } else { sum }
    }

    /// Returns whether a side is clearly worse in at least half of the seeds, and better in none.
    fn has_grown(&self, before: &[Value], after: &[Value]) -> bool {
        let count = |high: &[Value], low: &[Value]| {
            let pairs = high.iter().zip(low);
            pairs.filter(|(a, b)| self.amount(a) > 1.2 * self.amount(b) + self.margin).count()
        };
        2 * count(after, before) >= TRIALS && count(before, after) == 0
    }
}

fn drills(case: &Case, settings: &[Value]) -> Vec<Value> {
    let mut options =
        vec![format!("--sweep=fault={FAULTS}"), format!("--trials={TRIALS}"), "--seed=1000".into()];
    options.extend(settings.iter().filter_map(Value::as_str).map(|it| format!("--set={it}")));
    list(&json("lab", case, &options)["trials"]).to_vec()
}

/// Returns the number of changes that `explain` lists, and the prices that it hides.
fn judge(case: &Case) -> (usize, Vec<String>) {
    let explanation = json("explain", case, &["--no-plan".into()]);
    let helps = list(&explanation["reruns"]["helps"]);
    let unchanged = if helps.is_empty() { Vec::new() } else { drills(case, &[]) };
    let mut hidden = Vec::new();
    for help in helps {
        let changed = drills(case, list(&help["set"]));
        let price = help["price"].as_str().expect("a text");
        for harm in HARMS.iter().take_while(|harm| help["reduces"] != harm.field) {
            for (before, after) in unchanged.chunks(TRIALS).zip(changed.chunks(TRIALS)) {
                if harm.has_grown(before, after) && !price.contains(harm.words) {
                    let fault = &before[0]["variant"];
                    hidden.push(format!("{} under {fault}: {help}\n{}", harm.field, case.text()));
                }
            }
        }
    }
    (helps.len(), hidden)
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_no_advice_makes_a_worse_harm_worse_without_saying_so() {
    let judge = |number| judge(&Case::random(number));
    let (counts, hidden): (Vec<_>, Vec<_>) = (0..CASES).into_par_iter().map(judge).unzip();
    let changes: usize = counts.iter().sum();
    let hidden = hidden.concat();
    println!("{changes} changes, with {} hidden prices", hidden.len());
    assert!(hidden.is_empty(), "{}", hidden.join("\n"));
    assert!(changes as u64 >= CASES / 2, "saying nothing is no way to pass");
}
