//! Folders with trials that an earlier release stored without the metrics of outages.

use super::{CLUSTER, KILL, Lab, ROWS, json};

#[test]
fn a_report_with_trials_of_an_earlier_release_has_one_meaning() {
    let lab = Lab::new(&["end = '6s'", CLUSTER, KILL]);
    let words = "t.toml --trials 2 --out out --resume --threads 1";
    lab.run(&format!("{words} --precision 1% --metric slots_served"));
    let rows = lab.read(ROWS);
    let mut older = json(rows.lines().next().expect("a trial"));
    for added in ["outage", "total_downtime", "n_outages", "two_masters"] {
        older["metrics"].as_object_mut().expect("metrics").remove(added).expect(added);
    }
    lab.write(ROWS, &format!("{older}\n"));
    for words in [&format!("{words} --precision 1%"), "merge out --metric outage"] {
        let printed = lab.run(words);
        printed.has(&["The length of the first failover is", "1 trial without the outage"]);
        printed.lacks(&["outage lasts"]);
    }
}
