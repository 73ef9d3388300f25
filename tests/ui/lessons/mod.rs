//! The files of lessons. `checks` plays them.

mod checks;

use std::sync::OnceLock;

use rayon::prelude::*;
use slotscope::base::Dur;
use slotscope::scenario::lesson::exam::Truth;
use slotscope::scenario::lesson::shown::SPEEDS;
use slotscope::scenario::lesson::{Answer, Lang};
use slotscope::scenario::{self, Lesson, Scenario, library};

use crate::support::program::{output, program};
use crate::support::sweep;
use crate::support::transcript::transcripts;

transcripts![list, replay];

pub const SMALL: &str = include_str!("small.toml");

/// Returns [`SMALL`] with the first occurrence of each text replaced.
pub fn changed(changes: &[(&str, &str)]) -> String {
    let mut text = SMALL.to_string();
    for (old, new) in changes {
        assert!(text.contains(old), "no {old:?} in small.toml");
        text = text.replacen(old, new, 1);
    }
    text
}

/// A lesson and the answers that its run gives.
pub struct AnsweredLesson {
    pub name: String,
    pub scenario: Scenario,
    pub truths: Vec<Option<Truth>>,
}

/// Returns all lessons, or a sample of them. They are run once for all tests.
pub fn answered_lessons() -> &'static [AnsweredLesson] {
    static ALL: OnceLock<Vec<AnsweredLesson>> = OnceLock::new();
    ALL.get_or_init(|| {
        let run = |(name, scenario): (String, Scenario)| {
            let truths = lesson_of(&scenario).truths(&scenario.plan, scenario.seed);
            AnsweredLesson { name, scenario, truths }
        };
        sweep::every(6, lessons()).into_par_iter().map(run).collect()
    })
}

pub fn lessons() -> Vec<(String, Scenario)> {
    let found = library::lessons();
    let files = library::paths().filter(|path| path.starts_with("@/lessons/")).count();
    assert_eq!(found.len(), files, "every file of lessons loads");
    assert!(files > 20, "{files}");
    found
}

fn lesson_of(scenario: &Scenario) -> &Lesson {
    scenario.lesson.as_deref().expect("a lesson")
}

#[test]
fn lessons_are_numbered_without_a_gap() {
    for (i, (name, scenario)) in lessons().iter().enumerate() {
        assert_eq!(lesson_of(scenario).order as usize, i + 1, "{name}");
        assert!(name.starts_with(&format!("{:02}-", i + 1)), "{name}");
        assert!(!lesson_of(scenario).chapter.is_empty(), "{name}");
        assert!(!lesson_of(scenario).commands.is_empty(), "{name}");
        assert!(!lesson_of(scenario).exercise.hints.is_empty(), "{name}");
    }
}

#[test]
fn every_question_has_an_answer_in_the_run() {
    for AnsweredLesson { name, scenario, truths } in answered_lessons() {
        assert!(!truths.is_empty(), "{name}");
        for (prediction, &truth) in lesson_of(scenario).predictions.iter().zip(truths) {
            let question = &prediction.question.en;
            // Also `None` if several choices are right.
            let truth = truth.unwrap_or_else(|| panic!("{name}: {question}: the run does not say"));
            assert!(prediction.is_right(truth, truth), "{name}: {question}");
            let wrong = match truth {
                Truth::Number(n) => Truth::Number(n + 1_000_001),
                Truth::Choice(i) => Truth::Choice(i + 1),
            };
            assert!(!prediction.is_right(wrong, truth), "{name}: {question}");
        }
    }
}

/// The run's narration is the lesson's text, and can be translated.
#[test]
fn lesson_texts_are_narrated_in_the_run() {
    for (name, scenario) in lessons() {
        let says = &lesson_of(&scenario).says;
        // The goal is on screen until the first text is due.
        assert!(says.first().is_some_and(|say| say.at <= Dur::secs(4)), "{name} begins too late");
        for (i, say) in says.iter().enumerate() {
            // Several texts may share a moment.
            let last = lesson_of(&scenario).saying(say.at).expect("a text");
            assert!(last >= i && says[last].at == say.at, "{name}");
            assert_eq!(
                lesson_of(&scenario).translate(&say.text.en, Lang::Zh),
                say.text.zh,
                "{name}"
            );
        }
    }
}

#[test]
fn rejects_a_text_without_a_translation() {
    let text = changed(&[(", zh = \"小\"", "")]);
    let mistakes =
        scenario::parse("lesson.toml", &text, std::path::Path::new("")).expect_err("a mistake");
    let mistakes = mistakes.to_string();
    assert!(mistakes.contains("`title` has no `zh`"), "{mistakes}");
    assert!(mistakes.contains("lesson.toml:"), "{mistakes}");
}

/// A text can choose the panel, node and speed. A note names a section of the textbook.
#[test]
fn validates_what_a_text_shows() {
    let parse = |more: &str| {
        let text = format!("{SMALL}\n{more}\n");
        scenario::parse("lesson.toml", &text, std::path::Path::new(""))
    };
    let say = r#"
        [[lesson.say]]
        at = "6s"
        text = { en = "so", zh = "是" }
    "#;
    let note = r#"
        [[lesson.note]]
        section = "5.6.1"
        text = { en = "so", zh = "是" }
    "#;
    let shown = r#"
        panel = "writes"
        node = "n1"
        speed = "1/100"
    "#;
    let scenario = parse(&format!("{say}{shown}{note}"));
    let scenario = scenario.unwrap_or_else(|e| panic!("{e}"));
    let shown = lesson_of(&scenario).says.last().expect("it").shown;
    let speed = shown.speed.map(|i| SPEEDS[i]);
    assert_eq!(
        (shown.panel.map(|panel| panel.name()), shown.node, speed),
        (Some("Writes"), Some(0), Some((1, 100)))
    );
    assert_eq!(lesson_of(&scenario).notes.last().map(|n| n.section.as_str()), Some("5.6.1"));
    for (more, wanted) in [
        (format!("{say}panel = \"vots\""), ["no panel `vots`", "did you mean `Votes`?"]),
        (format!("{say}node = \"n99\""), ["no node `n99`", "n1"]),
        (format!("{say}speed = \"1/3\""), ["no speed `1/3`", "1/1000, 1/500"]),
        (format!("{say}speed = 3"), ["no speed `3`", "1, 2, 5"]),
        (
            note.replace("section = \"5.6.1\"\n", ""),
            ["missing key `section`", "section = \"5.6.1\""],
        ),
    ] {
        let mistakes = parse(&more).expect_err(&more).to_string();
        assert!(mistakes.contains("lesson.toml:"), "{mistakes}");
        for wanted in wanted {
            assert!(mistakes.contains(wanted), "no `{wanted}` in {mistakes}");
        }
    }
}

#[test]
fn explains_errors_in_pointers_dials_bugs_and_goals() {
    for (old, new, wanted) in [
        ("points = \"slots\"", "points = [\"n1\", \"wal\"]", "did you mean `wall`?"),
        ("points = \"slots\"", "points = \"view n9\"", "there is no node `n9`"),
        ("first = \"cart\",", "", "missing key `first`"),
        ("setting = \"cluster-node-timeout", "setting = \"cluster-node-timeuot", "did you mean"),
        ("start = 1000", "start = 1000\nalso = [\"quorum\"]", "is not KEY=VALUE"),
        ("start = 1000", "start = 3", "there is no value `3`"),
        ("values = [1000, 60000]", "values = [1000]", "2 to 7 entries, not 1"),
        ("wrong = 'print", "wrong = 'say", "these lines occur 0 times"),
        ("\"n1> PING\"", "\"ping n1\"", "a script cannot do `ping n1`"),
        ("\"n1> PING\"", "\"n9> PING\"", "there is no node `n9`"),
        ("\"sleep 0.2\"", "\"sleep 0.9\"", "the script is checked before it ends"),
        ("\"sleep 0.2\"", "\"sleep long\"", "a script cannot sleep `long`"),
        ("goal = { en = \"One", "gaol = { en = \"One", "did you mean `goal`?"),
        ("goal = { en = \"One", "# ", "missing key `goal`"),
        ("sent = {", "is = 2\nsent = {", "missing key `number`"),
        ("sent = {", "prints = \"x\"\nsent = {", "an exercise has none"),
        ("pause = \"1s\"", "pause = \"1500ms\"", "earlier than the pause"),
    ] {
        let text = changed(&[(old, new)]);
        let errors = scenario::parse("small", &text, std::path::Path::new("")).expect_err(new);
        assert!(errors.to_string().contains(wanted), "no `{wanted}` in {errors}");
    }
}

#[test]
fn explains_each_error_in_an_incident_once() {
    let exam = include_str!("../../../scenarios/lessons/23-exam.toml");
    for (old, new, wanted) in [
        ("do.pause = \"$master\"", "do.pause = \"$mister\"", "there is no node `$mister`"),
        ("do.pause = \"$sentinel\"", "do.pause = \"s9\"", "there is no node `s9`"),
        ("group = \"keys\"", "group = \"fourth\"", "4 groups of faults need 4 places"),
        ("group = \"keys\"", "gruop = \"keys\"", "did you mean `group`?"),
        (", lacks = \"OOM\"", "", "missing key `contains`"),
        ("\"25s\", do.heal", "\"5s\", do.heal", "earlier than the pause"),
    ] {
        let text = exam.replacen(old, new, 1);
        let errors = scenario::parse("exam", &text, std::path::Path::new("")).expect_err(new);
        assert_eq!(errors.to_string().matches(wanted).count(), 1, "`{wanted}` in {errors}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_position_of_the_right_answer_dominates() {
    let mut words = vec!["lessons", "--lang", "en"];
    words.extend(answered_lessons().iter().map(|t| t.name.as_str()));
    let printed = output(&mut program(words)).out;
    let mut counts = [0; 9];
    for AnsweredLesson { scenario, truths, .. } in answered_lessons() {
        for (prediction, truth) in lesson_of(scenario).predictions.iter().zip(truths) {
            let (Answer::Choice(choices), Some(Truth::Choice(i))) = (&prediction.answer, truth)
            else {
                continue;
            };
            let (_, after) = printed.split_once(&prediction.question.en).expect("the question");
            let right = format!(") {}", choices[*i].text.en);
            let position = after.lines().skip(1).position(|line| line.ends_with(&right));
            counts[position.expect("its answer")] += 1;
        }
    }
    let all: usize = counts.iter().sum();
    assert!(all >= 20 && counts.iter().all(|count| count * 100 <= all * 60), "{counts:?}");
}
