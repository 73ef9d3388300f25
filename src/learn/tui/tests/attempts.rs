//! An attempt at a lesson survives a restart of the program, and starting over can be undone.

use std::fs;
use std::path::{Path, PathBuf};

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

use super::rows;
use crate::tui::Msg;
use crate::tui::lesson::progress::{Keeper, Mark, Progress};
use crate::tui::lesson::{LessonPlayer, Stage};
use crate::tui::library::Library;
use crate::tui::session::AnyScreen;
use crate::tui::theme::{Depth, Theme};
use engine::base::Dur;
use scenario::steps::line;
use testkit::lesson::{SMALL, changed};

const SOLUTION: &str = "n1> MSET {b}1 x {b}2 y";

/// A folder with the learner's progress, and the small lesson.
struct Home(tempfile::TempDir);

impl Home {
    fn new() -> Home {
        let home = Home(tempfile::tempdir().expect("a folder"));
        fs::write(home.file("small.toml"), SMALL).expect("written");
        home
    }

    fn file(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn start(&self, lesson: &Path) -> Program {
        self.start_with_seed(lesson, None)
    }

    fn start_with_seed(&self, lesson: &Path, seed: Option<u64>) -> Program {
        let scenario = scenario::load(lesson).expect("a lesson");
        let library = Library::new(Theme::new(Depth::Mono), Some(self.file("lessons")));
        let AnyScreen::Lesson(player) = library.screen(&scenario, seed.unwrap_or(scenario.seed))
        else {
            panic!("no lesson")
        };
        let mut program = Program(player);
        program.send(Msg::Present);
        program
    }

    fn start_small(&self) -> Program {
        self.start(&self.file("small.toml"))
    }
}

/// It is dropped without a chance to save anything, as if it were killed.
struct Program(Box<LessonPlayer>);

impl Program {
    fn send(&mut self, msg: Msg) {
        self.0.update(msg);
        while self.0.model.is_working() {
            self.0.update(Msg::Work(100_000));
        }
        self.0.update(Msg::Present);
    }

    /// Presses a key after reading the card, and skips the way to the next stop.
    fn press(&mut self, code: KeyCode, held: KeyModifiers) -> &mut Program {
        self.send(Msg::Tick(Dur::secs(1)));
        self.send(Msg::Term(Event::Key(KeyEvent::new(code, held))));
        if self.0.model.playing {
            self.send(Msg::Term(Event::Key(KeyCode::Enter.into())));
        }
        self
    }

    fn enter(&mut self) -> &mut Program {
        self.press(KeyCode::Enter, KeyModifiers::NONE)
    }

    fn back(&mut self) -> &mut Program {
        self.press(KeyCode::Left, KeyModifiers::NONE)
    }

    fn key(&mut self, letter: char) -> &mut Program {
        self.press(KeyCode::Char(letter), KeyModifiers::NONE)
    }

    fn ctrl(&mut self, letter: char) -> &mut Program {
        self.press(KeyCode::Char(letter), KeyModifiers::CONTROL)
    }

    fn run(&mut self, line: &str) -> &mut Program {
        self.send(Msg::Term(Event::Paste(format!("{line}\n"))));
        while self.0.model.playing {
            self.send(Msg::Tick(Dur::secs(1)));
        }
        self
    }

    fn go_to(&mut self, text: &str) -> &mut Program {
        for _ in 0..100 {
            if self.card().contains(text) {
                return self;
            }
            self.enter();
        }
        panic!("Enter never leads to {text:?}:\n{}", self.card());
    }

    fn screen(&self) -> Vec<String> {
        let mut terminal = Terminal::new(TestBackend::new(80, 24)).expect("in memory");
        terminal.draw(|frame| self.0.draw(frame)).expect("in memory");
        rows(terminal.backend().buffer())
    }

    /// Returns the card without the row of keys.
    fn card(&self) -> String {
        self.screen()[self.0.model.area().height.into()..23].join("\n")
    }

    fn commands(&self) -> Vec<String> {
        self.0.model.timeline().actions().iter().map(|(_, action)| line(action)).collect()
    }

    fn state(&self) -> impl PartialEq + std::fmt::Debug + use<> {
        let actions = self.0.model.timeline().actions().to_vec();
        (self.card(), self.0.current_stage(), self.0.now(), self.0.mark(), actions)
    }

    #[track_caller]
    fn sees(&mut self, text: &str) -> &mut Program {
        let screen = self.screen().join("\n");
        assert!(screen.contains(text), "no {text:?}:\n{screen}");
        self
    }
}

/// Walks a lesson with Enter, types the solution when it is shown, and starts the program a second
/// time at each stop.
fn restart_at_each_stop(home: &Home, lesson: &Path) {
    let mut program = home.start(lesson);
    let compare = |program: &Program| {
        // A long card opens at its first page.
        if program.0.scroll == 0 {
            assert_eq!(home.start(lesson).state(), program.state());
        }
    };
    while !program.0.has_quit() {
        compare(&program);
        if program.card().contains("A solution to type") && program.commands().is_empty() {
            for line in program.0.solution() {
                compare(program.run(&line));
            }
        }
        program.enter();
    }
    assert!(program.0.has_passed());
}

#[test]
fn a_restart_shows_the_same_stop_commands_and_score() {
    let home = Home::new();
    restart_at_each_stop(&home, &home.file("small.toml"));
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_restart_at_each_stop_of_three_lessons_and_the_exam_changes_nothing() {
    for lesson in ["1", "6", "13", "23"] {
        restart_at_each_stop(&Home::new(), Path::new(lesson));
    }
}

#[test]
fn the_exam_keeps_its_result_and_offers_a_new_incident() {
    let home = Home::new();
    let mut program = home.start(Path::new("23"));
    program.ctrl('e').key('!');
    for line in program.0.solution() {
        program.run(&line);
    }
    let commands = program.commands();
    let result = program.go_to("Your result").sees("Hints: 1.").sees(": solved with").card();

    let mut program = home.start(Path::new("23"));
    assert_eq!(program.card(), result);
    assert_eq!(program.back().sees("Solved").commands(), commands);
    let seed = program.0.model.seed;
    program.enter().ctrl('r').sees("About this lesson");
    assert!(program.0.model.seed != seed && !program.0.has_passed());
    assert_eq!(program.ctrl('z').card(), result);
}

#[test]
fn an_unsolved_exam_can_be_handed_in_without_seeing_the_solution() {
    let home = Home::new();
    let mut program = home.start(Path::new("23"));
    program.ctrl('e').run("n2> CONFIG SET maxmemory 0").sees("^S hand in").ctrl('s');
    program.sees("Seed 1: not solved.").sees("Hints: 0.").sees("✓ n2 had reached");
    // The result has named the other faults.
    program.back().enter();
    for line in program.0.solution() {
        program.run(&line);
    }
    program.go_to("Your result").sees(": solved with").sees("Hints: 6.");
}

#[test]
fn a_command_at_an_earlier_time_says_that_it_drops_the_later_ones() {
    let home = Home::new();
    let mut program = home.start_small();
    let typed = program.ctrl('e').run("go 1.5").run(SOLUTION).commands();
    program.run("go 1.2").run("PING").sees("leaves out 1 later command");
    program.enter().sees("Not solved yet").sees("leaves out 1 later command");
    assert_eq!(program.ctrl('z').commands(), typed);
    program.enter().sees("Solved");
}

#[test]
fn undo_brings_back_the_commands() {
    let home = Home::new();
    let mut program = home.start_small();
    let typed = program.ctrl('e').run("n1> SET b 1").run("n1> GET b").commands();
    assert!(program.ctrl('e').sees("restore earlier commands").commands().is_empty());
    let mut program = home.start_small();
    assert_eq!(program.run("undo").commands(), typed);
    assert!(program.go_to("A solution to type").commands().is_empty());
    assert_eq!(program.ctrl('z').commands(), typed);
    assert_eq!(program.run("go 1").run("PING").ctrl('z').commands(), typed);
    assert_eq!(program.ctrl('z').commands(), typed[..1]);
}

#[test]
fn entering_an_undone_command_again_gives_the_same_run() {
    let home = Home::new();
    let mut program = home.start_small();
    program.ctrl('e').run("kill n4").run("go 7.25").run("n1> SET b 1");
    let before = program.state();
    program.ctrl('z').sees("To redo it, enter: n1> SET b 1");
    assert_eq!(program.run("n1> SET b 1").state(), before);
}

#[test]
fn commands_at_a_text_are_there_again_after_the_next_stop() {
    let home = Home::new();
    let mut program = home.start(Path::new("20"));
    program.enter().sees("Two clients").send(Msg::Line("kill n2".into()));
    let before = program.state();
    for _ in 0..2 {
        assert!(program.enter().sees("Follow one write").commands().is_empty());
        assert_eq!(program.back().sees("This run has your commands").state(), before);
    }
    assert_eq!(program.key('!').state(), before);
    assert!(program.back().enter().sees("Two clients").commands().is_empty());
}

#[test]
fn a_look_at_other_seeds_leaves_the_way_back_to_an_unfinished_exam() {
    let home = Home::new();
    let exam = Path::new("23");
    let typed = home.start(exam).ctrl('e').run("n1> PING").commands();
    for seed in 70..77 {
        assert_eq!(home.start_with_seed(exam, Some(seed)).0.model.seed, seed);
    }
    let mut program = home.start_with_seed(exam, Some(77));
    assert_eq!(program.sees("back to your last attempt").ctrl('z').commands(), typed);
}

#[test]
fn a_restart_keeps_the_pipe_of_a_command_and_the_node_of_the_prompt() {
    let home = Home::new();
    home.start_small().ctrl('e').run("n3> CLUSTER INFO | grep size");
    let screen = home.start_small().sees("| grep size").sees("cluster_size:3").screen().join("\n");
    assert!(screen.contains(" n3> ▏") && !screen.contains("cluster_state"), "{screen}");
}

#[test]
fn a_command_that_was_undone_is_not_judged() {
    let home = Home::new();
    home.start_small().ctrl('e').run(SOLUTION).run("kill n4").ctrl('z').enter().sees("Solved");
}

#[test]
fn a_second_window_neither_improves_an_answer_nor_loses_commands() {
    let home = Home::new();
    let mut first = home.start_small();
    first.go_to("How many slots?");
    let mut second = home.start_small();
    first.key('7').enter().sees("You said 7.").ctrl('e').run(SOLUTION);
    second.key('9').enter().sees("You said 7.");
    assert_eq!(home.start_small().ctrl('e').commands(), first.commands());
}

#[test]
fn a_solved_lesson_starts_again_and_a_skipped_exercise_waits() {
    let home = Home::new();
    let mut program = home.start_small();
    program.ctrl('e').go_to("The summary.").sees("gets its ✓ once").go_to("ROLE").enter();
    assert!(program.0.has_quit());

    let mut program = home.start_small();
    assert_eq!(program.sees("where you left off").0.current_stage(), Stage::Exercise);
    program.run(SOLUTION).go_to("ROLE").enter();
    let mut program = home.start_small();
    assert!(!program.sees("The goal.").0.has_passed());
    assert!(program.ctrl('z').sees("ROLE").0.has_passed());
}

#[test]
fn an_older_progress_file_opens_and_says_where_to_continue() {
    let home = Home::new();
    let old = "01-one-node passed 2 2\n02-architecture begun 1 2\n";
    fs::write(home.file("lessons"), old).expect("written");
    let keeper = Keeper(Some(home.file("lessons")));
    assert_eq!(keeper.lesson_to_continue(), Some(2));
    home.start(Path::new("6")).sees("About this lesson").enter();
    assert_eq!(keeper.lesson_to_continue(), Some(6));
    home.start(Path::new("6")).ctrl('e').run("n2> SET {user:1001}:cart pen").go_to("Summary");
    assert_eq!(keeper.lesson_to_continue(), Some(7));
    assert!(fs::read_to_string(home.file("lessons")).expect("a file").starts_with(old));
}

#[test]
fn damaged_and_outdated_attempts_cost_no_mark() {
    let home = Home::new();
    home.start_small().go_to("Store two keys").run("n6> PING").run(SOLUTION).enter().sees("Solved");
    let good = fs::read_to_string(home.file("attempts")).expect("a file");
    let Progress(marks) = Progress::load(&home.file("lessons"));
    assert!(matches!(marks["small"], Mark { passed: true, .. }));
    for damaged in [
        good[..good.len() / 2].into(),
        good.replace(r#""stop":"exercise""#, r#""stop":{"say":99}"#),
        good.replace(r#""stop":"exercise""#, r#""stop":"dial""#).replace("notch\":0", "notch\":9"),
        good.replace("n6> PING", "n66> PING").replace("\"revealed\":[", "\"revealed\":[7,"),
        good.replace("\"now\":", "\"now\":999999999").replace("\"hints\":[", "\"hints\":[9"),
    ] {
        assert_ne!(damaged, good);
        fs::write(home.file("attempts"), damaged).expect("written");
        home.start_small().enter().ctrl('e').enter().card();
        assert!(Progress::load(&home.file("lessons")).0["small"].passed);
    }

    fs::write(home.file("attempts"), good).expect("written");
    let harder = changed(&[(r#"keys = ">= 2""#, r#"keys = ">= 3""#)]);
    fs::write(home.file("small.toml"), harder).expect("written");
    home.start_small().sees("Not solved yet");
}
