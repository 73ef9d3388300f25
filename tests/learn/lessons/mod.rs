//! The files of lessons. `checks` plays them, and `errors` breaks them.

mod checks;
mod errors;

use std::sync::OnceLock;

use engine::base::Dur;
use engine::trace::{Fact, Level, sentinel::Kind};
use engine::world::World;
use rayon::prelude::*;
use slotscope::slot::{SLOTS, crc16, key_slot};

use crate::support::program::{output, program};
use crate::support::transcript::transcripts;
use scenario::{Answer, Lesson, Scenario, Truth};
use testkit::sweep;

transcripts![
    #[ignore = "not in the sample: .ci/run rest"]
    learn,
    #[ignore = "not in the sample: .ci/run rest"]
    list,
    #[ignore = "not in the sample: .ci/run rest"]
    replay,
];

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
    let found = scenario::built_in_lessons();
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
        let lesson = lesson_of(scenario);
        assert!(!lesson.exercise.hints.is_empty() || lesson.draws_incident(), "{name}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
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
        }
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

#[test]
#[allow(clippy::disallowed_types)] // shares have decimals
fn lesson_6_has_the_true_shares_of_keys_that_move() {
    let keys = Vec::from_iter((0..100_000).map(|i| format!("user:{i}").into_bytes()));
    let percent = |moves: &dyn Fn(&[u8]) -> bool| {
        let moved = keys.iter().filter(|key| moves(key)).count();
        format!("{:.0}%", 100.0 * moved as f64 / keys.len() as f64)
    };
    let by_modulo = percent(&|key| crc16(key) % 3 != crc16(key) % 4);
    // A rebalance takes the first slots of each of the three masters.
    let taken = SLOTS / 4;
    let by_slots = percent(&|key| key_slot(key) % SLOTS.div_ceil(3) < taken / 3);
    let (_, scenario) = &lessons()[5];
    let says = &lesson_of(scenario).says;
    let say = says.iter().find(|say| say.text.en.contains("mod 3")).expect("the text");
    for figure in [by_modulo, taken.to_string(), by_slots] {
        assert!(say.text.en.contains(&figure) && say.text.zh.contains(&figure), "{figure}");
    }
}

/// Returns how many replicas switch to the new master at the same time, and how long all take.
fn switch_replicas(file: &str) -> (usize, Dur) {
    let scenario = slotscope::scenario::load(file.as_ref()).expect("a scenario");
    let mut world = World::new(scenario.plan, scenario.seed, Level::Notice);
    world.run_for(Dur::secs(40));
    let mut switching = 0;
    let mut most = 0;
    let mut times = Vec::new();
    for event in &world.trace.events {
        match &event.fact {
            Fact::Sentinel(logged) if logged.event == Kind::ReconfSent => switching += 1,
            Fact::Sentinel(logged) if logged.event == Kind::ReconfDone => switching -= 1,
            _ => continue,
        }
        most = most.max(switching);
        times.push(event.at);
    }
    (most, times[times.len() - 1].since(times[0]))
}

#[test]
fn parallel_syncs_works_as_lesson_13_says() {
    let (one, slow) = switch_replicas("@/sentinel/parallel-syncs-one.toml");
    let (four, fast) = switch_replicas("@/sentinel/parallel-syncs-many.toml");
    assert_eq!((one, four), (1, 4));
    assert!(fast < slow, "{fast} against {slow}");
}

#[test]
fn lessons_have_one_chinese_word_for_an_outage() {
    for (name, scenario) in lessons() {
        for say in lesson_of(&scenario).says.iter().filter(|say| say.text.en.contains("outage")) {
            assert!(!say.text.zh.contains("停机"), "{name}: an outage is 中断: {}", say.text.zh);
        }
    }
}

#[test]
fn what_belongs_to_a_node_takes_a_possessive() {
    for (name, scenario) in lessons() {
        for say in &lesson_of(&scenario).says {
            for noun in ["delay", "keys", "map", "slots", "that", "those", "vote", "writes"] {
                for owner in ["n1", "n2", "n3", "n4", "n7", "s1", "shop", "blog"] {
                    let phrase = format!("{noun} of {owner}");
                    assert!(!say.text.en.contains(&phrase), "{name}: {phrase}");
                }
            }
        }
    }
}
