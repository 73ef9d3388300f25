//! The laws of a run's account, in the built-in scenarios and in random ones.

mod figures;
mod laws;
mod scenarios;

use rayon::prelude::*;

use crate::support::no_mistakes;
use scenarios::Subject;

fn assert_all(rule: &str, subjects: &[Subject], judge: impl Fn(&Subject) -> Vec<String> + Sync) {
    let named = |subject: &Subject| {
        let mut mistakes = judge(subject);
        mistakes.truncate(3);
        let Subject { name, text, .. } = subject;
        let text = text.as_deref().unwrap_or_default();
        (!mistakes.is_empty()).then(|| format!("{name}: {}\n{text}", mistakes.join("\n")))
    };
    let mistakes: Vec<String> = subjects.par_iter().filter_map(named).collect();
    no_mistakes(rule, &mistakes);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn built_in_scenarios_obey_the_laws() {
    assert_all("The account obeys its laws.", &Subject::built_in(50), laws::violations);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn random_scenarios_obey_the_laws() {
    assert_all("The account obeys its laws.", &Subject::random(30), laws::violations);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn built_in_scenarios_have_one_figure_for_each_name() {
    assert_all("All outputs have the same figures.", &Subject::built_in(110), figures::differences);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn random_scenarios_have_one_figure_for_each_name() {
    assert_all("All outputs have the same figures.", &Subject::random(75), figures::differences);
}

#[test]
fn a_run_without_faults_has_no_harm_at_any_lag() {
    assert_all(
        "A healthy deployment is called healthy.",
        &Subject::healthy(50),
        laws::false_alarms,
    );
}
