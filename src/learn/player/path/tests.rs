//! Answers to the exercises of the built-in lessons, as a learner would type them.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use rayon::prelude::*;

use super::{ExerciseAttempt, LessonInput, LessonPath, Stop, solution_lines};
use engine::base::Dur;
use engine::check::Book;
use engine::world::World;
use engine::world::plan::{Plan, Step};
use scenario::checks::check_faults;
use scenario::{Assignment, Request, Scenario, all_met, formed_at, replay};
use testkit::sweep;

fn load(lesson: usize) -> Scenario {
    Scenario::load(Path::new(&lesson.to_string())).expect("a built-in lesson")
}

fn assignment_of(scenario: &Scenario, seed: u64) -> Assignment {
    let lesson = scenario.lesson.as_ref().expect("a lesson");
    Assignment::new(lesson, &scenario.plan, seed)
}

fn assignment(lesson: usize) -> Assignment {
    let scenario = load(lesson);
    assignment_of(&scenario, scenario.seed)
}

/// Converts console lines, which are separated by `;`. `solve` stands for the solution.
fn typed(assignment: &Assignment, lines: &str) -> Vec<Step> {
    let mut now = assignment.exercise.pause;
    let mut steps = Vec::new();
    for line in lines.split(';').map(str::trim) {
        if line == "solve" {
            let delay = now.saturating_sub(assignment.exercise.pause);
            for Step { at, action, .. } in assignment.exercise.solution.clone() {
                now = at + delay;
                steps.push(Step::new(now, action));
            }
            continue;
        }
        if let Some(time) = line.strip_prefix("sleep ") {
            now += Dur(scenario::parse_console_time(time).expect(line) as u64);
            continue;
        }
        match scenario::parse_line(line, &assignment.plan, 0).expect(line) {
            Request::GoTo(time) => {
                now = Dur(scenario::parse_console_time(&time).expect(line) as u64)
            }
            Request::Do(all) => steps.extend(all.into_iter().map(|action| Step::new(now, action))),
            _ => panic!("`{line}` does nothing"),
        }
        // As on a timeline, no two lines have the same time.
        now += Dur(1);
    }
    steps
}

/// Returns the lines of the goals that an answer misses.
fn missed(assignment: &Assignment, lines: &str) -> Vec<String> {
    let steps = typed(assignment, lines);
    let results = assignment.check(&steps, steps.last().map_or(Dur::ZERO, |step| step.at));
    results.iter().filter(|met| !met.ok).map(|met| met.text.en.clone()).collect()
}

/// The faults that a task asks for, and that the sweep finds together with the solution.
const ASKED_FOR: [(usize, &str); 3] = [(2, "kill n2"), (2, "kill n4"), (2, "kill n6")];

/// Returns whether the console would carry out a fault after some steps. It refuses to kill a dead
/// node, for example.
fn has_effect(assignment: &Assignment, before: &[Step], fault: &Step) -> bool {
    let (world, _) = replay_steps(&assignment.plan, assignment.seed, before, fault.at);
    check_faults(&world, vec![fault.action.clone()]).is_ok_and(|it| !it.actions.is_empty())
}

#[derive(Clone, Copy)]
enum FaultOrder {
    Alone,
    BeforeSolution,
    AfterSolution,
}

struct AnswerWithFault<'a> {
    lesson: usize,
    assignment: &'a Assignment,
    fault: String,
    order: FaultOrder,
}

impl AnswerWithFault<'_> {
    fn lines(&self) -> String {
        match self.order {
            FaultOrder::Alone => self.fault.clone(),
            FaultOrder::BeforeSolution => format!("{}; solve", self.fault),
            FaultOrder::AfterSolution => format!("solve; {}", self.fault),
        }
    }

    fn passes_wrongly(&self) -> bool {
        let steps = typed(self.assignment, &self.lines());
        let fault = match self.order {
            FaultOrder::Alone | FaultOrder::BeforeSolution => 0,
            FaultOrder::AfterSolution => steps.len() - 1,
        };
        missed(self.assignment, &self.lines()).is_empty()
            && has_effect(self.assignment, &steps[..fault], &steps[fault])
            && !ASKED_FOR.contains(&(self.lesson, self.fault.as_str()))
    }
}

#[test]
fn no_exercise_passes_with_a_fault_that_it_does_not_ask_for() {
    let all = Vec::from_iter((1..=library::count()).map(assignment));
    let mut answers = Vec::new();
    for (lesson, assignment) in (1..).zip(&all) {
        for node in &assignment.plan.nodes {
            for verb in ["kill", "pause", "cut"] {
                for order in
                    [FaultOrder::Alone, FaultOrder::BeforeSolution, FaultOrder::AfterSolution]
                {
                    let fault = format!("{verb} {}", node.name);
                    answers.push(AnswerWithFault { lesson, assignment, fault, order });
                }
            }
        }
    }
    let wrong = sweep::every(149, answers).into_par_iter().filter(AnswerWithFault::passes_wrongly);
    let wrong: Vec<_> = wrong.map(|answer| (answer.lesson, answer.lines())).collect();
    assert_eq!(wrong, []);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn no_exercise_passes_with_a_flush_of_a_master_that_has_data() {
    let mut flushes = 0;
    let mut passed = Vec::new();
    for lesson in 1..=library::count() {
        let assignment = assignment(lesson);
        let Assignment { exercise, plan, seed, .. } = &assignment;
        let solved_at = exercise.solution.last().map_or(exercise.pause, |step| step.at);
        for at in [solved_at + Dur::ms(100), exercise.end] {
            let (world, _) = replay_steps(plan, *seed, &exercise.solution, at);
            for (host, server) in world.servers() {
                let is_accepted =
                    || world.clone().ask(host, &["FLUSHALL"]).is_some_and(|it| !it.is_error());
                if !server.is_master() || !server.db.has_keys() || !is_accepted() {
                    continue;
                }
                let master = world.names.host_name(host);
                let lines = format!("solve; go {}ms; {master}> FLUSHALL", at.as_ms());
                flushes += 1;
                if missed(&assignment, &lines).is_empty() {
                    passed.push(format!("lesson {lesson}: {lines}"));
                }
            }
        }
    }
    println!("{flushes} answers with FLUSHALL");
    assert!(flushes > library::count());
    // That n1 has been replaced, and is about to drop its stale keys anyway.
    assert_eq!(passed, ["lesson 16: solve; go 12100ms; n1> FLUSHALL"]);
}

#[test]
fn a_harmful_answer_is_told_what_it_has_harmed() {
    let cases = [
        (20, "kill n4", "You left n4 down, which"),
        (13, "s1> sentinel set mymaster down-after-milliseconds 10000; kill s2", "left s2 down"),
        (21, "cut n5; solve", "the link between n1 and n5"),
        (6, "solve; n4> SHUTDOWN NOSAVE", "You left n4 down"),
        (6, "solve; n4> CONFIG SET cluster-replica-no-failover yes", "If n1 died now"),
        (6, "solve; n1> CONFIG SET maxmemory 1", "Some writes still fail"),
        (6, "solve; pause n1; go 5; resume n1", "stops writes for 4"),
        (6, "solve; n2> SET user:1001 junk", "destroys keys"),
        (6, "solve; n2> EXPIRE user:1001 600", "destroys keys"),
        (18, "solve; n5> CLUSTER RESET", "fewer replicas in sync"),
        (19, "solve; n1> FLUSHALL", "loses acknowledged writes"),
        (19, "solve; slow-disk n4 10ms", "You left n4 with a fault"),
    ];
    for (lesson, lines, wanted) in sweep::every(4, cases) {
        let missed = missed(&assignment(lesson), lines);
        assert!(missed.iter().any(|it| it.contains(wanted)), "{lesson}: {lines}: {missed:?}");
    }
}

#[test]
fn a_sentinel_that_stops_watching_is_harm() {
    let assignment = assignment(13);
    for lines in [
        "s3> SENTINEL REMOVE mymaster",
        "go 29; s3> SENTINEL REMOVE mymaster; s3> SENTINEL MONITOR other 127.0.0.1 6381 2",
        "s3> SENTINEL SET mymaster down-after-milliseconds 3600000",
        "go 29; s3> SENTINEL SET mymaster rename-command PING PONG",
        "go 29; s3> SENTINEL DEBUG tilt-trigger 1",
    ] {
        let missed = missed(&assignment, &format!("solve; {lines}"));
        assert!(missed.iter().any(|it| it.contains("s3 no longer watches")), "{lines}: {missed:?}");
    }
    assert_eq!(missed(&assignment, "solve; s3> SENTINEL RESET mymaster"), [""; 0]);
}

#[test]
fn other_valid_answers_pass() {
    let timeout = |sentinel: &str, ms: u32| {
        format!("{sentinel}> SENTINEL SET mymaster down-after-milliseconds {ms}")
    };
    let lag = "n1> CONFIG SET min-replicas-max-lag 2; n1> CONFIG SET min-replicas-to-write 1";
    let rebalance = "redis-cli --cluster rebalance n1 --cluster-use-empty-masters";
    let cases: Vec<(usize, String)> = vec![
        (2, "kill n1 n5 n6".into()),
        (2, "kill n4; go 4; kill n5; go 6; kill n3".into()),
        (2, "kill n1; go 15; kill n2; go 30; kill n6".into()),
        (1, "go 2; solve".into()),
        (3, "go 4; solve".into()),
        (4, "redis-cli --cluster create n6 n4 n5 n3 n2 n1 --cluster-replicas 1".into()),
        (5, "go 14; solve".into()),
        (6, "solve; kill n4; go 5; start n4".into()),
        (6, "solve; go 3; n4> CLUSTER FAILOVER".into()),
        (9, "go 7; solve".into()),
        (10, format!("redis-cli --cluster add-node n8 n1 --cluster-slave; go 15; {rebalance}")),
        (11, "go 20; solve".into()),
        (12, "go 9; solve; go 12; stop n4".into()),
        (13, format!("{}; {}", timeout("s2", 8000), timeout("s3", 8000))),
        (13, ["s1", "s2", "s3"].map(|sentinel| timeout(sentinel, 14_000)).join(";")),
        (14, "go 8; solve".into()),
        (15, "go 9; solve".into()),
        (16, "go 30; solve".into()),
        (17, "go 5; cut n1 from n3; cut n2 from n3".into()),
        (17, "solve; go 16; heal".into()),
        (18, "go 7; solve".into()),
        (19, "go 14; solve; n4> CONFIG SET cluster-require-full-coverage no".into()),
        (20, format!("go 8; {lag}")),
        (21, "n1> SET {bar}bonus 100; n1> WAIT 1 0; go 12; kill n1".into()),
        (22, "go 25; solve; go 35; start n6".into()),
        (23, "go 50; solve".into()),
    ];
    let failure = |(lesson, lines): (usize, String)| {
        let missed = missed(&assignment(lesson), &lines);
        (!missed.is_empty()).then(|| format!("{lesson}: {lines}: {missed:?}"))
    };
    let failures: Vec<String> =
        sweep::every(9, cases).into_par_iter().filter_map(failure).collect();
    assert!(failures.is_empty(), "{failures:#?}");
}

const EXAM: usize = 23;

fn faults_of(assignment: &Assignment) -> Vec<String> {
    assignment.faults.iter().map(|fault| fault.cause.en.clone()).collect()
}

#[test]
fn the_exam_draws_many_incidents_on_all_its_topics() {
    let exam = load(EXAM);
    let incidents =
        BTreeSet::from_iter((1..=200).map(|seed| faults_of(&assignment_of(&exam, seed))));
    println!("200 seeds give {} incidents", incidents.len());
    assert!(incidents.len() > 120, "{}", incidents.len());
    for topic in ["sentinel", "hash tag", "backup", "slot"] {
        let count = incidents.iter().filter(|faults| faults.concat().contains(topic)).count();
        assert!(count >= 10, "{topic}: {count}");
    }
}

#[test]
fn each_seed_of_the_exam_is_solved_by_its_solution_and_not_by_waiting() {
    let exam = load(EXAM);
    let flaw = |seed: u64| {
        let assignment = assignment_of(&exam, seed);
        let lines = solution_lines(&assignment.exercise.solution, assignment.exercise.pause);
        let mut flaws = missed(&assignment, &lines.join(";"));
        let waited = assignment.check(&[], Dur::secs(120));
        if all_met(&waited) || waited.iter().any(|met| !met.repaired.is_empty()) {
            flaws.push("waiting repairs a fault".into());
        }
        (!flaws.is_empty()).then(|| format!("{seed}: {:?}: {flaws:?}", faults_of(&assignment)))
    };
    let flaws: Vec<String> = sweep::every(200, 1..=200).into_par_iter().filter_map(flaw).collect();
    assert!(flaws.is_empty(), "{flaws:#?}");
}

#[test]
fn the_story_of_the_exam_has_the_same_answers_with_any_seed() {
    let scenario = load(EXAM);
    let truths = |seed| scenario.lesson.as_ref().expect("a lesson").truths(&scenario.plan, seed);
    let wanted = truths(scenario.seed);
    for seed in sweep::every(40, 1000..1040) {
        assert_eq!(truths(seed), wanted, "{seed}");
    }
}

#[test]
fn a_hint_of_the_exam_is_about_a_fault_that_is_left() {
    let exam = load(EXAM);
    let mut path = LessonPath::new(&exam, 1).expect("a lesson");
    path.visit(Stop::Exercise);
    let Assignment { plan, faults, .. } = path.assignment().clone();
    let formed = replay(&plan, 1, &[], Dur::ZERO).0.formed_at.expect("formed");
    let repairs = faults[..2].iter().flat_map(|fault| &fault.solution);
    let mut actions = Vec::from_iter(repairs.map(|step| (formed + step.at, step.action.clone())));
    actions.sort_by_key(|(at, _)| *at);
    for (actions, fault) in [(&[][..], &faults[0]), (&actions[..], &faults[2])] {
        let attempt = ExerciseAttempt { actions, now: Dur::secs(40) };
        path.press(LessonInput::Hint, attempt);
        let card = serde_json::to_string(&path.card(attempt)).expect("JSON");
        let start = fault.hints[0].en.split('`').next().unwrap_or_default();
        assert!(card.contains(&format!("Hint 1 of 2: {start}")), "{card}");
    }
}

#[test]
fn the_last_stop_of_a_core_lesson_offers_the_next_one() {
    for (lesson, input, next) in [
        (7, LessonInput::Core, Some(11)),
        (7, LessonInput::Enter, Some(8)),
        (8, LessonInput::Core, None),
    ] {
        let scenario = load(lesson);
        let mut path = LessonPath::new(&scenario, 1).expect("a lesson");
        path.visit(Stop::Commands);
        path.press(input, ExerciseAttempt::default());
        assert_eq!(path.is_finished().then(|| path.next_lesson()).flatten(), next, "{lesson}");
    }
}

fn replay_steps(plan: &Arc<Plan>, seed: u64, steps: &[Step], to: Dur) -> (World, Book) {
    let formed = formed_at(plan, seed);
    let actions: Vec<_> = steps.iter().map(|s| (formed + s.at, s.action.clone())).collect();
    replay(plan, seed, &actions, to)
}
