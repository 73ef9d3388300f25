//! How `lab budget` searches for a timeout.

use serde_json::Value;

use super::{CLUSTER, Lab, NO_PAUSES};

fn timeout_ms(row: &Value) -> u64 {
    row["timeout_ms"].as_u64().expect("a timeout")
}

/// Returns whether the outages of a timeout meet `--max-outage 2.5s`.
fn is_within_limit(row: &Value) -> bool {
    row["outage_ms"]["p99"].as_f64().is_some_and(|ms| ms <= 2500.0)
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn budget_finds_the_longest_round_timeout_within_a_limit() {
    let sentinels = "
        replication.replicas = 2
        sentinel.sentinels = 3
    ";
    for deployment in [CLUSTER, sentinels] {
        let lab = Lab::new(&[deployment]);
        let report = lab.json(&format!("budget t.toml --max-outage 2.5s --trials 2 {NO_PAUSES}"));
        let rows = report["prices"].as_array().expect("rows");
        let mut rows = rows.iter().skip_while(|row| row["timeout_ms"] != report["recommended_ms"]);
        let recommended = rows.next().expect("the timeout was simulated");
        let longer: Vec<&Value> = rows.collect();
        assert!(is_within_limit(recommended), "{report}");
        assert!(!longer.iter().copied().any(is_within_limit), "{report}");

        // The next round timeout was tried, too.
        let step = if timeout_ms(recommended) < 2000 { 100 } else { 500 };
        assert_eq!(timeout_ms(longer[0]), timeout_ms(recommended) + step, "{report}");
    }
}

#[test]
fn budget_runs_more_pauses_until_their_upper_bound_decides() {
    // Of these pauses, 1.5 a week reach half of the longer timeout, and none causes a failover.
    let words =
        "budget t.toml --trials 2 --timeouts 100,4s --pauses '1 p50=2s max=2100ms' --limit 0.5";
    let report = Lab::new(&[CLUSTER]).json(words);
    let long = &report["prices"][1];
    assert_eq!(report["recommended_ms"], 4000, "{report}");
    assert!(long["pauses_run"].as_u64() > Some(2), "{long}");
    assert!(
        long["false_failovers_per_week_at_most"].as_f64().is_some_and(|it| it <= 0.5),
        "{long}"
    );
}
