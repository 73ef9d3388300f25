//! The laws of a run's account, in the built-in scenarios and in random ones.

mod laws;
mod scenarios;

use rayon::prelude::*;

use crate::support::no_mistakes;
use scenarios::Subject;

fn assert_all(rule: &str, subjects: &[Subject], judge: impl Fn(&Subject) -> Vec<String> + Sync) {
    let named = |subject: &Subject| {
        let mistakes = judge(subject).into_iter();
        Vec::from_iter(mistakes.take(3).map(|mistake| format!("{}: {mistake}", subject.name)))
    };
    let mistakes: Vec<String> = subjects.par_iter().flat_map(named).collect();
    no_mistakes(rule, &mistakes);
}

#[test]
fn built_in_scenarios_obey_the_laws() {
    assert_all("The account obeys its laws.", &Subject::built_in(50), laws::violations);
}

#[test]
fn random_scenarios_obey_the_laws() {
    assert_all("The account obeys its laws.", &Subject::random(30), laws::violations);
}

#[test]
fn a_run_without_faults_has_no_harm_at_any_lag() {
    assert_all(
        "A healthy deployment is called healthy.",
        &Subject::healthy(50),
        laws::false_alarms,
    );
}
