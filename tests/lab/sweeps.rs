//! The values of `--sweep`.

use super::{CLUSTER, KILL, Lab, number};

#[test]
fn a_value_can_be_a_list() {
    let lab = Lab::new(&["end = '6s'", CLUSTER, KILL]);
    let report = lab.json(r#"t.toml --trials 1 --sweep 'step.0.do.kill=["n1","n4"],n1'"#);
    let failovers = |trial: usize| number(&report["trials"][trial]["metrics"]["n_failovers"]);
    assert_eq!(failovers(0), 0.0, "the master dies with its replica");
    assert_eq!(failovers(1), 1.0, "the master dies alone");
}
