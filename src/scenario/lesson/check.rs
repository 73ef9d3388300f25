//! Verifies that a lesson's run bears out what its file says.

use super::exam::replay;
use super::goal::{Met, are_met};
use super::page::answer;
use super::staging::{Dial, Staging};
use super::{Lang, Lesson};
use crate::scenario::Scenario;
use crate::trace::Level;

/// The lines of a report, each with whether it is good.
#[derive(Default)]
pub(crate) struct Report {
    pub lines: Vec<(bool, String)>,
}

impl Report {
    pub fn add(&mut self, ok: bool, text: String) {
        self.lines.push((ok, text));
    }

    pub fn is_ok(&self) -> bool {
        self.lines.iter().all(|(ok, _)| *ok)
    }
}

/// Runs the lesson, each value of its dial, each version of its scripts, and its exercise.
pub(crate) fn verify(s: &Scenario, l: &Lesson, staging: &Staging, lang: Lang) -> Report {
    let mut report = Report::default();
    let outcome = s.run(s.seed, Level::Headline);
    for v in outcome.verdicts.iter().filter(|v| !v.ok) {
        report.add(false, v.to_string());
    }
    report.add(outcome.ok(), format!("run: {} expectations", outcome.verdicts.len()));
    for (p, truth) in l.predictions.iter().zip(l.truths(&s.plan, s.seed)) {
        let text = format!("{} -> {}", p.question.get(lang), answer(p, truth, lang));
        report.add(truth.is_some(), text);
    }
    if let Some(dial) = &staging.dial {
        verify_dial(&mut report, s, staging, dial);
    }
    for (i, bug) in staging.bugs.iter().enumerate() {
        let results: Vec<_> =
            (0..bug.variants.len()).map(|v| bug.run(v, &s.plan, s.seed)).collect();
        report.add(!are_met(&results[0]), format!("bug {}: {}", i + 1, failures(&results[0])));
        let passing: Vec<usize> = (1..results.len()).filter(|v| are_met(&results[*v])).collect();
        let text = format!("bug {}: exactly one fix must pass, and these do: {passing:?}", i + 1);
        report.add(passing.len() == 1, text);
    }
    let task = &staging.exercise;
    let unsolved = task.run(&l.exercise, &[], &s.plan, s.seed);
    report.add(!are_met(&unsolved), format!("exercise unsolved: {}", failures(&unsolved)));
    for (i, mistake) in task.mistakes.iter().enumerate() {
        let results = task.run(&l.exercise, &mistake.steps, &s.plan, s.seed);
        report
            .add(!are_met(&results), format!("exercise mistake {}: {}", i + 1, failures(&results)));
    }
    for met in task.run(&l.exercise, &l.exercise.solution, &s.plan, s.seed) {
        report.add(met.ok, format!("exercise solved: {}", met.verdict(lang)));
    }
    report
}

fn failures(results: &[Met]) -> String {
    format!("{} of {} fail", results.iter().filter(|met| !met.ok).count(), results.len())
}

fn verify_dial(report: &mut Report, s: &Scenario, staging: &Staging, dial: &Dial) {
    let mut runs = Vec::new();
    for notch in 0..dial.notches.len() {
        match staging.turned(notch, &s.plan, s.seed) {
            Ok(turned) => runs.push(turned.numbers),
            Err(why) => return report.add(false, format!("dial: {why}")),
        }
    }
    for (i, reading) in dial.readings.iter().enumerate() {
        let mut all = Vec::new();
        for (notch, run) in dial.notches.iter().zip(&runs) {
            let number = run[i].map_or("none".into(), |n| n.to_string());
            all.push(format!("{} -> {number}", notch.label.en));
        }
        let changes = runs.iter().any(|run| run[i] != runs[dial.start][i]);
        let verb = if changes { "changes" } else { "does not change" };
        report.add(changes, format!("dial {verb} {}: {}", reading.label.en, all.join(", ")));
    }
    // A start such as "off" is no valid setting, and one with `also` describes another run.
    let start = &dial.notches[dial.start];
    if let ([setting], Ok(plan)) = (&start.settings[..], staging.varied(start)) {
        let (w, book) = replay(&plan, s.seed, &[], dial.until);
        if dial.readings.iter().map(|r| r.measure.value(&w, &book)).ne(runs[dial.start].clone()) {
            report.add(false, format!("dial: the lesson does not run with its start, {setting}"));
        }
    }
}

/// Adds what built-in lessons must have, although other lessons play without it.
pub(crate) fn verify_completeness(report: &mut Report, l: &Lesson, staging: &Staging) {
    let mut need = |ok: bool, what: &str| {
        if !ok {
            report.add(false, format!("incomplete: {what}"));
        }
    };
    need(staging.pointing_says == l.says.len(), "every text needs `points`");
    need(!staging.picture.is_empty(), "the lesson needs a picture with `points`");
    let goals = staging.exercise.goals.iter().chain(staging.bugs.iter().flat_map(|bug| &bug.goals));
    need(goals.clone().all(|goal| goal.text.is_some()), "every check needs a `goal`");
    need(!staging.exercise.mistakes.is_empty(), "the exercise needs a mistake");
    let mut questions: Vec<_> = l.predictions.iter().map(|p| (p.at, p.until)).collect();
    questions.sort();
    let overlap = questions.windows(2).any(|pair| pair[1].0 < pair[0].1);
    need(!overlap, "each question must be answered before the next one is asked");
}
