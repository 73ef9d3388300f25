//! Every exercise and ten seeds of the exam, as a learner does them: typed lines, then a check.

use std::path::Path;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use rayon::prelude::*;

use super::rows;
use crate::player::path::solution_lines;
use crate::tui::Msg;
use crate::tui::lesson::{LessonPlayer, Stage};
use crate::tui::theme::{Depth, Theme};
use engine::base::{Dur, Lang};
use scenario::{Assignment, Text, code_parts};
use testkit::sweep;

pub const EXAM: usize = 23;
const EXAM_SEEDS: [u64; 10] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 7490];
const TOO_LATE: &str = "came too late";

/// A lesson's number, and the seed if it is not the lesson's own.
pub type Exercise = (usize, Option<u64>);

pub fn exercises() -> Vec<Exercise> {
    let lessons = (1..=library::count()).filter(|number| *number != EXAM);
    lessons.map(|number| (number, None)).chain(EXAM_SEEDS.map(|seed| (EXAM, Some(seed)))).collect()
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Clock {
    Start,
    Middle,
    End,
}

fn at_all_times() -> Vec<(Exercise, Clock)> {
    let times = [Clock::Start, Clock::Middle, Clock::End];
    exercises().into_iter().flat_map(|exercise| times.map(|time| (exercise, time))).collect()
}

pub struct Learner {
    pub player: LessonPlayer,
    pub assignment: Assignment,
}

impl Learner {
    pub fn new((number, seed): Exercise) -> Learner {
        let scenario = scenario::load(Path::new(&number.to_string())).expect("a lesson");
        let seed = seed.unwrap_or(scenario.seed);
        let player = LessonPlayer::new(&scenario, seed, Theme::new(Depth::True));
        let player = player.expect("a lesson");
        let assignment = Assignment::new(&player.lesson, &scenario.plan, seed);
        let mut learner = Learner { player, assignment };
        learner.send(Event::Resize(200, 50));
        learner.send(Event::Key(KeyEvent::new(KeyCode::Char('e'), KeyModifiers::CONTROL)));
        learner
    }

    fn at(exercise: Exercise, clock: Clock) -> Learner {
        let mut learner = Learner::new(exercise);
        let pause = learner.assignment.exercise.pause.as_ms();
        let end = learner.assignment.exercise.end.as_ms();
        match clock {
            Clock::Start => {}
            Clock::Middle => learner.enter(&format!("go {}ms", pause.midpoint(end))),
            Clock::End => learner.enter(&format!("go {end}ms")),
        }
        learner
    }

    pub fn send(&mut self, event: Event) {
        self.player.update(Msg::Term(event));
        self.settle();
    }

    fn settle(&mut self) {
        while self.player.model.is_working() {
            self.player.update(Msg::Work(100_000));
        }
        self.player.update(Msg::Present);
    }

    /// A new card ignores Enter for a moment.
    fn press_enter(&mut self) {
        if !self.player.model.playing {
            self.player.update(Msg::Tick(Dur::secs(1)));
        }
        self.send(Event::Key(KeyEvent::from(KeyCode::Enter)));
    }

    /// Enters a line, and waits until it has finished.
    pub fn enter(&mut self, line: &str) {
        self.send(Event::Paste(line.into()));
        self.press_enter();
        while self.player.model.playing {
            self.player.update(Msg::Tick(Dur::ms(500)));
            self.settle();
        }
    }

    /// Enters a line, and returns its output. `None` if the console refuses it.
    fn reply_to(&mut self, line: &str) -> Option<String> {
        let before = self.player.model.transcript();
        self.enter(line);
        let after = self.player.model.transcript();
        let command = after.iter().rposition(|(_, is_typed, _)| *is_typed)?;
        let reply = Vec::from_iter(after[command + 1..].iter().map(|(.., text)| text.as_str()));
        (after != before).then(|| reply.join("\n"))
    }

    fn enter_solution(&mut self) {
        let exercise = &self.assignment.exercise;
        for line in solution_lines(&exercise.solution, exercise.pause) {
            self.enter(&line);
        }
    }

    /// Asks for a check, skips to its result, and returns the words of the card.
    pub fn check(&mut self) -> String {
        self.press_enter();
        assert_ne!(self.player.current_stage(), Stage::Exercise, "no check:\n{}", self.card());
        while self.player.model.playing {
            self.player.update(Msg::Tick(Dur::secs(1)));
            if self.player.model.playing {
                self.press_enter();
            }
        }
        self.card()
    }

    pub fn card(&self) -> String {
        let (width, height) = self.player.size;
        let mut terminal = Terminal::new(TestBackend::new(width, height)).expect("in memory");
        terminal.draw(|frame| self.player.draw(frame)).expect("in memory");
        let rows = rows(terminal.backend().buffer());
        let panel = rows[self.player.model.area().height.into()..].join(" ");
        Vec::from_iter(panel.replace('─', " ").split_whitespace()).join(" ")
    }
}

/// Runs all cases, each of which returns what went wrong.
#[track_caller]
pub fn assert_none_wrong<T: Send>(cases: Vec<T>, run: impl Fn(T) -> Option<String> + Send + Sync) {
    let count = cases.len();
    let wrong: Vec<String> = cases.into_par_iter().filter_map(run).collect();
    assert!(wrong.is_empty(), "{} of {count} are wrong:\n{}", wrong.len(), wrong.join("\n"));
    println!("all {count} are right");
}

#[test]
fn the_solution_passes_or_is_too_late_and_passes_after_going_back() {
    let sample = vec![((1, None), Clock::End), ((EXAM, Some(6)), Clock::Start)];
    assert_none_wrong(sweep::choose(sample, at_all_times()), solve);
}

fn solve((exercise, clock): (Exercise, Clock)) -> Option<String> {
    let mut learner = Learner::at(exercise, clock);
    learner.enter_solution();
    let mut card = learner.check();
    let began_too_late = card.contains("You began too late");
    if clock != Clock::Start && (began_too_late || card.contains(TOO_LATE)) {
        learner.press_enter();
        if began_too_late {
            learner.enter_solution();
        }
        card = learner.check();
    }
    (!learner.player.has_passed()).then(|| format!("{exercise:?} {clock:?}: {card}"))
}

/// Each list ends with a reply that some goal might take for the one that it measures.
const READS: [&[&str]; 5] = [
    &["PING", "INFO", "INFO replication", "ROLE", "TIME", "DBSIZE", "CLUSTER KEYSLOT a"],
    &["CLUSTER INFO", "CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "EXISTS user:1001"],
    &[
        "GET cart",
        "KEYS order:*",
        "SCAN 0",
        "MGET user:2 cart:2",
        "TTL cart",
        "WAIT 1 10",
        "PUBSUB NUMPAT",
    ],
    &[
        "SENTINEL MASTERS",
        "SENTINEL REPLICAS mymaster",
        "SENTINEL SENTINELS mymaster",
        "SENTINEL CKQUORUM mymaster",
        "SENTINEL get-master-addr-by-name mymaster",
        "PING 'OK 3 usable Sentinels'",
    ],
    &["CONFIG GET appendonly", "CLIENT LIST", "LASTSAVE", "CLUSTER COUNTKEYSINSLOT 5712", "MULTI"],
];

#[test]
fn reading_solves_no_exercise_and_repairs_no_fault() {
    let cases = at_all_times().into_iter().flat_map(|case| READS.map(|reads| (case, reads)));
    let sample = vec![(((6, None), Clock::End), READS[0]), (((14, None), Clock::End), READS[3])];
    assert_none_wrong(sweep::choose(sample, cases.collect()), read);
}

fn read(((exercise, clock), reads): ((Exercise, Clock), &[&str])) -> Option<String> {
    let mut learner = Learner::at(exercise, clock);
    learner.enter("redis-cli -c -p 7000 GET user:1001");
    for node in learner.assignment.plan.clone().nodes.iter().map(|node| &node.name) {
        for command in reads {
            learner.enter(&format!("{node}> {command}"));
        }
    }
    let card = learner.check();
    let has_repaired = exercise.0 == EXAM && !card.contains("faults (so far: 0)");
    let is_wrong = learner.player.has_passed() || has_repaired || card.contains(TOO_LATE);
    is_wrong.then(|| format!("{exercise:?} {clock:?} {reads:?}: {card}"))
}

/// What hints put in backticks to name it, apart from single words.
const NAMES: [&str; 7] = [
    "CONFIG GET",
    "CONFIG SET",
    "CLUSTER KEYSLOT",
    "SENTINEL RESET",
    "SENTINEL SET",
    "redis-cli --cluster",
    "appendonly yes",
];

/// Part of a command, and what its hint promises that the reply contains.
const PROMISES: [(&str, &str); 10] = [
    ("GETKEYSINSLOT", "{cart}:paid"),
    ("MIGRATE", "OK"),
    ("rebalance", "Moving"),
    ("add-node", "as replica of"),
    ("get-master-addr-by-name", "6380"),
    ("> ROLE", "slave"),
    ("SENTINEL RESET", "(integer) 1"),
    ("GET cart:", "pen"),
    ("--cluster check", "slots are open"),
    ("INFO replication", "role:slave"),
];

/// The lessons whose hints spell out every command.
const SOLVED_BY_HINTS: [usize; 6] = [1, 10, 11, 12, 15, 18];

fn commands_in(hints: &[Text]) -> Vec<String> {
    let mut commands = Vec::new();
    for part in hints.iter().flat_map(|hint| code_parts(hint.get())) {
        let is_whole = part.text.contains(' ') || matches!(part.text, "heal" | "ls");
        if part.is_code && is_whole && !NAMES.contains(&part.text) {
            commands.push(part.text.to_string());
        }
    }
    commands
}

#[test]
fn each_hint_works_as_printed() {
    let mut cases = Vec::new();
    for exercise in exercises() {
        let topics = if exercise.0 == EXAM { 3 } else { 1 };
        for topic in 0..topics {
            cases.extend(Lang::ALL.map(|lang| (exercise, topic, lang)));
        }
    }
    let sample = vec![((11, None), 0, Lang::Zh), ((EXAM, Some(1)), 2, Lang::En)];
    assert_none_wrong(sweep::choose(sample, cases), follow_hints);
}

/// Types the commands of an exercise's hints. The exam has hints for each fault, and gives them
/// when the faults before it are repaired.
fn follow_hints((exercise, fault, lang): (Exercise, usize, Lang)) -> Option<String> {
    let _language = lang.enter();
    let mut learner = Learner::new(exercise);
    let Assignment { exercise: task, faults, .. } = learner.assignment.clone();
    for earlier in faults.iter().take(fault) {
        for line in solution_lines(&earlier.solution, task.pause) {
            learner.enter(&line);
        }
        learner.enter("sleep 10");
    }
    let hints = faults.get(fault).map_or(&task.hints, |fault| &fault.hints);
    for command in commands_in(hints) {
        let reply = learner.reply_to(&command);
        if !reply.as_ref().is_some_and(|reply| is_as_promised(exercise, &command, reply)) {
            return Some(format!("{exercise:?} {lang:?} `{command}`: {reply:?}"));
        }
    }
    if SOLVED_BY_HINTS.contains(&exercise.0) {
        let card = learner.check();
        if !learner.player.has_passed() {
            return Some(format!("{exercise:?} {lang:?}: {card}"));
        }
    }
    None
}

fn is_as_promised((lesson, _): Exercise, command: &str, reply: &str) -> bool {
    let is_silent = reply.starts_with("Could not connect") || reply.contains("(waiting for");
    let is_silent = is_silent || reply.contains("（正在等待");
    // In the exam, hints ask nodes by name to find those that do not reply.
    if is_silent {
        return lesson == EXAM && command.contains("> ") && !command.contains("SET");
    }
    // These errors are what the hint, or the next one, is about.
    let announced = ["No such master", "NOQUORUM", "only with masters", "is not a master"];
    if reply.starts_with("(error)") || reply.contains("[ERR]") {
        return lesson == EXAM && announced.iter().any(|error| reply.contains(error));
    }
    PROMISES.iter().all(|(part, promise)| !command.contains(part) || reply.contains(promise))
}

/// A lesson, console lines, what the card then says, and what it must not say.
const FEEDBACK: [(usize, &str, &str, &str); 24] = [
    (6, "n2> SET cart:{user:1001}", "Hint 1 of 2", "MOVED"),
    (6, "n2> GET cart:{user:1001}", "Hint 1 of 2", "MOVED"),
    (6, "go 30; n1> SET cart:{user:1001} pen", "MOVED means", "Start over to"),
    (6, "go 30; n2> CLUSTER KEYSLOT a", "to two (in this run: 1)", "Solved"),
    (6, "n1> SET user:1001:cart pen", "A common prefix", "MOVED"),
    (6, "n2> SET cart:{user:1001} pen; n2> MULTI", "Solved", "Not solved"),
    (6, "n2> SET cart:{user:1001} pen; n2> SUBSCRIBE news", "Solved", "Not solved"),
    (1, "go 5; CONFIG SET appendonly yes; CONFIG REWRITE", TOO_LATE, "REWRITE"),
    (1, "CONFIG SET appendonly yes; go 4.5; CONFIG REWRITE", TOO_LATE, "did not load"),
    (1, "go 5; CONFIG SET appendonly yes", "even the solution would fail", "The AOF has every"),
    (1, "CONFIG SET appendonly yes; go 5; INFO", "The AOF has every", TOO_LATE),
    (1, "CONFIG GET save", "Hint 1 of 2", "That saves"),
    (3, "CLUSTER ADDSLOTSRANGE 0 16384", "Hint 1 of 2", "Start over and"),
    (7, "n2> SET order:3001 paid NX XX", "Hint 1 of 2", "MOVED"),
    (8, "n1> MSET {order:1}:a 1 {order:1}:b 2", "MOVED means", "CROSSSLOT"),
    (8, "n3> MSET {order:1}:a 1 {order:1}:b", "Hint 1 of 2", "CROSSSLOT"),
    (9, "n3> SET order:3001 x; go 100", "✗ Remove the cause", "broke something else"),
    (13, "s1> WAIT_FOR 30000; s2> WAIT_FOR 30000; s3> WAIT_FOR 30000", "too long", "longer"),
    (13, "s1> WAIT_FOR 30000; s2> WAIT_FOR 30000; go 60", "too long", "broke something else"),
    (13, "s1> WAIT_FOR 6000; s2> WAIT_FOR 6000; s3> WAIT_FOR 6000", "gave up before", "too long"),
    (13, "s1> WAIT_FOR 10s", "Hint 1 of 2", "gave up before"),
    (16, "go 30; s1> SENTINEL MASTERS; n1> SET cart pen", "Hint 1 of 2", "replies OK"),
    (18, "n5> CLUSTER FAILOVER", "Hint 1 of 2", "wait for n1"),
    (21, "n1> SET {bar}bonus 5; n1> WAIT 1 0; power-loss n1", "Hint 1", "returned 0"),
];

#[test]
fn feedback_names_only_what_has_happened() {
    assert_none_wrong(sweep::every(8, FEEDBACK), |(lesson, lines, said, not_said)| {
        let mut learner = Learner::new((lesson, None));
        for line in lines.split("; ") {
            learner
                .enter(&line.replace("WAIT_FOR", "SENTINEL SET mymaster down-after-milliseconds"));
        }
        let card = learner.check();
        (!card.contains(said) || card.contains(not_said)).then(|| format!("{lines}: {card}"))
    });
}
