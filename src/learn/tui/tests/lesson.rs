//! The path through a lesson, with the keys that the screen names. `lessons::checks` walks the
//! built-in lessons.

use std::path::Path;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::KeyCode::{Backspace, Down, Enter, Esc, Left, Right, Tab};
use ratatui::crossterm::event::{
    Event, KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};

use super::rows;
use crate::tui::Msg;
use crate::tui::lesson::progress::{Keeper, Mark, Progress};
use crate::tui::lesson::{LessonPlayer, Stage};
use crate::tui::library::Library;
use crate::tui::session::AnyScreen;
use crate::tui::theme::{Depth, Theme};
use engine::base::Dur;
use scenario::MainFigure;
use testkit::lesson::{SMALL, changed};

pub struct Learner {
    pub player: LessonPlayer,
}

impl Learner {
    fn of(text: &str) -> Learner {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("small.toml");
        std::fs::write(&file, text).expect("written");
        let scenario = scenario::load(&file).unwrap_or_else(|e| panic!("{e}"));
        let library = Library::new(Theme::new(Depth::True), None);
        let AnyScreen::Lesson(mut player) = library.screen(&scenario, scenario.seed) else {
            panic!("no lesson")
        };
        player.keeper = None;
        let mut learner = Learner { player: *player };
        learner.send(Msg::Present);
        learner
    }

    pub fn built_in(number: &str) -> Learner {
        let scenario = scenario::load(Path::new(number)).expect("a lesson");
        let player = LessonPlayer::new(&scenario, scenario.seed, Theme::new(Depth::True));
        let mut learner = Learner { player: player.expect("a lesson") };
        learner.send(Msg::Present);
        learner
    }

    pub fn send(&mut self, msg: Msg) -> &mut Learner {
        self.player.update(msg);
        while self.player.model.is_working() {
            self.player.update(Msg::Work(100_000));
        }
        // Spare time goes to the other value of the dial.
        self.player.update(Msg::Work(100_000));
        self.player.update(Msg::Present);
        self
    }

    /// Takes a moment to read the card, unless the run plays, and presses a key.
    fn press(&mut self, code: KeyCode) -> &mut Learner {
        if !self.player.model.playing {
            self.send(Msg::Tick(Dur::secs(1)));
        }
        self.press_at_once(code)
    }

    fn press_at_once(&mut self, code: KeyCode) -> &mut Learner {
        self.send(Msg::Term(Event::Key(KeyEvent::from(code))))
    }

    /// Starts or restarts the exercise.
    fn exercise(&mut self) -> &mut Learner {
        self.send(Msg::Term(Event::Key(KeyEvent::new(KeyCode::Char('e'), KeyModifiers::CONTROL))))
    }

    pub fn type_in(&mut self, text: &str) -> &mut Learner {
        for c in text.chars() {
            self.press(if c == '\n' { Enter } else { KeyCode::Char(c) });
        }
        self
    }

    /// Lets the run play to its next stop. Returns the wall-clock time in tenths of a second.
    fn watch(&mut self) -> usize {
        for tenths in 0..1000 {
            if !self.player.model.playing {
                return tenths;
            }
            self.send(Msg::Tick(Dur::ms(100)));
        }
        panic!("the run does not stop:\n{}", self.screen());
    }

    /// Watches, and takes a moment to read.
    fn read(&mut self) -> &mut Learner {
        self.watch();
        self.send(Msg::Tick(Dur::secs(1)))
    }

    /// Presses Enter until the screen contains `text`.
    #[track_caller]
    fn go_to(&mut self, text: &str) -> &mut Learner {
        for _ in 0..100 {
            if self.screen().contains(text) {
                return self;
            }
            self.press(Enter);
        }
        panic!("Enter never leads to {text:?}:\n{}", self.screen());
    }

    fn screen(&self) -> String {
        let (width, height) = self.player.size;
        let mut terminal = Terminal::new(TestBackend::new(width, height)).expect("in memory");
        terminal.draw(|frame| self.player.draw(frame)).expect("in memory");
        rows(terminal.backend().buffer()).join("\n")
    }

    fn panel(&self) -> String {
        let top = self.player.model.area().height;
        self.screen().lines().skip(top.into()).collect::<Vec<_>>().join("\n")
    }

    /// Returns the digit of the choice that contains `text`.
    fn digit_of(&self, text: &str) -> String {
        let panel = self.panel();
        let row = panel.lines().rfind(|row| row.contains(text)).expect("a choice");
        row.chars().find(char::is_ascii_digit).expect("its digit").into()
    }

    #[track_caller]
    fn sees(&mut self, text: &str) -> &mut Learner {
        assert!(self.screen().contains(text), "no {text:?}:\n{}", self.screen());
        self
    }

    #[track_caller]
    fn sees_no(&mut self, text: &str) -> &mut Learner {
        assert!(!self.screen().contains(text), "{text:?}:\n{}", self.screen());
        self
    }
}

#[test]
fn enter_alone_leads_through_every_kind_of_stop() {
    let mut learner = Learner::of(SMALL);
    let mut panels = Vec::new();
    while !learner.player.has_quit() {
        assert!(panels.len() < 40, "{}", panels.join("\n"));
        let panel = learner.panel();
        let rows: Vec<&str> = panel.lines().filter(|row| !row.is_empty()).collect();
        panels.push(format!(
            "{:?} at {}\n{}",
            learner.player.current_stage(),
            learner.player.now(),
            rows.join("\n")
        ));
        if learner.press(Enter).player.model.playing {
            learner.press(Enter);
        }
    }
    assert!(!learner.player.has_passed());
    insta::assert_snapshot!(panels.join("\n\n"));
}

#[test]
fn the_run_plays_to_the_next_stop_and_waits_there() {
    let mut learner = Learner::of(SMALL);
    learner.press(Enter).sees("First, code.").sees("Small (§1.2)").press(Enter).sees("skip ahead");
    assert_eq!(learner.watch(), 10, "one second at the speed of real time");
    // An Enter that was meant to skip the way does not dismiss the new text.
    learner.press_at_once(Enter).sees("Second.").read().read();
    assert_eq!(learner.player.now(), Dur::secs(1));
    learner.press(Left).sees("First, code.");
    assert!(learner.player.now() < Dur::ms(500));
}

#[test]
fn a_text_of_an_earlier_release_gets_the_figure_that_has_its_panels_facts() {
    for (panel, figure) in [
        ("events", MainFigure::Events),
        ("Inspector", MainFigure::Node),
        ("health", MainFigure::Node),
        ("topology", MainFigure::Failover),
        ("slot", MainFigure::Failover),
        ("futures", MainFigure::Failover),
        ("console", MainFigure::Failover),
    ] {
        let text = format!(
            "{SMALL}\n[[lesson.say]]\nat = '6s'\npanel = '{panel}'\nnode = 'n3'\n\
             text = {{ en = 'Stored.', zh = '旧的。' }}"
        );
        let mut learner = Learner::of(&text);
        learner.go_to("Stored.");
        assert_eq!((learner.player.model.figure(), learner.player.model.node), (figure, 2));
        learner.go_to("Turn the dial");
        assert_eq!(learner.player.model.figure(), MainFigure::Failover, "{panel}");
    }
}

#[test]
fn a_clicker_leads_through_a_lesson() {
    let mut learner = Learner::of(SMALL);
    learner.press(KeyCode::PageDown).sees("First, code.").press(KeyCode::PageUp).sees("The goal.");
    for _ in 0..80 {
        if !learner.player.has_quit() {
            learner.press(KeyCode::PageDown);
        }
    }
    assert!(learner.player.has_quit(), "{}", learner.screen());
}

#[test]
fn page_keys_scroll_a_long_reply_in_a_lesson() {
    let mut learner = Learner::of(SMALL);
    learner
        .exercise()
        .type_in("INFO\n")
        .sees("# Server")
        .press(KeyCode::PageDown)
        .sees_no("# Server");
    learner.press(KeyCode::PageUp).sees("# Server");
    assert_eq!(learner.player.current_stage(), Stage::Exercise);
}

#[test]
fn a_long_way_takes_a_few_seconds() {
    let mut learner = Learner::of(&changed(&[
        ("end = \"6s\"", "end = \"60s\""),
        ("at = \"1s\"\ndo.kill = \"n1\"", "at = \"60s\"\ndo.kill = \"n1\""),
        ("until = \"5s\"", "until = \"40s\""),
        ("at = \"5s\"\nuntil = \"5s\"", "at = \"40s\"\nuntil = \"40s\""),
    ]));
    learner.go_to("Who takes over?").press(Enter);
    assert!((30..=45).contains(&learner.watch()));
    learner.sees("This run does not answer the question.");
}

#[test]
fn an_answer_is_marked_when_it_happens() {
    let mut learner = Learner::of(SMALL);
    let wrong = learner.go_to("Who takes over?").digit_of("n5 does");
    learner.type_in("kill n1\n").sees("No command can run at this step");
    learner.type_in(&wrong).sees("You said “n5 does”.").sees_no("The answer is");
    assert!(
        learner.player.model.timeline().actions().is_empty(),
        "a question cannot be tampered with"
    );
    learner.read().sees("✗ You said “n5 does”. The answer is “n4 does”.").sees_no("Second.");
    assert_eq!(
        (learner.player.current_stage(), learner.player.now()),
        (Stage::Known(0), Dur::secs(5))
    );
    // Going back does not offer the question again.
    learner.press(Left).sees("Second.").press(Enter).press(Enter).sees("The answer is");
    assert_eq!(learner.player.mark().right, 0);
}

#[test]
fn judges_numbers_as_right_close_or_wrong() {
    for (typed, verdict) in [
        ("5461", "✓ Correct: 5461."),
        ("5400", "✓ You said 5400, which is close enough. The answer is 5461."),
        ("5200", "✗ You said 5200, which is close. The answer is 5461."),
        ("7", "✗ You said 7. The answer is 5461."),
        ("", " The answer is 5461."),
    ] {
        let mut learner = Learner::of(SMALL);
        learner
            .go_to("How many slots?")
            .sees("within 100")
            .type_in(typed)
            .press(Enter)
            .sees(verdict);
    }
}

#[test]
fn enter_returns_from_an_experiment_to_the_lesson() {
    let mut learner = Learner::of(SMALL);
    learner.go_to("Second.").type_in(":kill n4\n").press(Esc).type_in(" ");
    assert!(learner.player.model.playing && !learner.player.model.timeline().actions().is_empty());
    learner.press(Enter).sees("Who takes over?");
    assert!(learner.player.model.timeline().actions().is_empty());
    assert_eq!(learner.player.now(), Dur::secs(1));
}

#[test]
fn the_commands_of_an_experiment_can_be_recalled() {
    let mut learner = Learner::of(SMALL);
    learner.go_to("Second.").type_in("kill n4\n").exercise().sees_no("kill n4");
    assert_eq!(learner.press(KeyCode::Up).player.model.prompt_line(), Some("kill n4"));
}

#[test]
fn typing_at_a_text_opens_the_console() {
    let mut learner = Learner::built_in("7");
    learner.press(Enter).read().type_in("redis-cli -c -p 7000 set a 1\n");
    learner.sees("redis-cli -c -p 7000 set a 1").sees("OK").sees("● n1").sees_no("is in slot");
    let stop = learner.panel();
    learner.press(Enter).read().sees_no("set a 1");
    assert_ne!(learner.panel().lines().next(), stop.lines().next());
}

#[test]
fn redis_cli_alone_connects_the_prompt_and_follows_redirections() {
    let mut learner = Learner::of(SMALL);
    learner
        .exercise()
        .type_in("redis-cli -c -p 7001\n")
        .sees("Commands now go to n2")
        .sees(" n2> ");
    learner
        .type_in("set foo 订单\n")
        .sees("so redis-cli asked n3")
        .sees("set foo 订")
        .sees_no("\\x");
    learner.type_in("n2> get foo\n").sees("(error) MOVED");
}

#[test]
fn a_notice_leaves_the_end_of_the_output_in_sight() {
    let mut learner = Learner::built_in("4");
    learner
        .exercise()
        .type_in("redis-cli --cluster create n4 n5 n6 n1 n2 n3 --cluster-replicas 1\n")
        .read();
    learner.sees("Time ran for").sees("[OK] All 16384 slots covered.");
}

#[test]
fn no_exercise_passes_through_a_setting_that_is_not_simulated() {
    let mut learner = Learner::built_in("9");
    learner
        .exercise()
        .type_in("n3> set order:3001 1\nconfig set maxmemory-policy allkeys-lru\n\n\n");
    learner.sees("do without maxmemory-policy");
    assert!(!learner.player.has_passed());
}

#[test]
fn a_restore_must_survive_the_next_crash() {
    let mut learner = Learner::built_in("22");
    learner.exercise().type_in("cp /backup/n3.rdb n3:dump.rdb\nstart n3\n").read();
    learner.type_in("n3> config set appendonly no\nconfig rewrite\nrestart n3\n").read();
    learner.type_in("config set appendonly yes\n\n\n").sees("redis.conf says appendonly no");
    assert!(!learner.player.has_passed());
}

#[test]
fn shows_the_slot_of_a_key_as_it_is_typed() {
    let mut learner = Learner::built_in("6");
    learner.go_to("Try a key name");
    learner.send(Msg::Term(Event::Key(KeyEvent::new(KeyCode::Char('u'), KeyModifiers::CONTROL))));
    learner.type_in("q{bar}").sees("5061").type_in(" more").sees("5061");
    for _ in 0.." more}".len() {
        learner.press(Backspace);
    }
    learner.sees("> q{bar▏").sees_no("5061");
}

#[test]
fn the_dial_has_a_row_for_each_value() {
    let mut learner = Learner::of(SMALL);
    learner.go_to("Turn the dial").sees("▌● 1000 ").sees("▌○ 60000 ").sees("no failover");
    learner.sees("● n4").press(Right).sees("▌○ 1000 ").sees("▌● 60000 ").sees("○ n4");
    learner.press(Right).sees("● 60000").press(Left).sees("● 1000").sees("● n4");
    learner.press(Enter).sees("Spot the bug (§1.4)");
}

#[test]
fn a_script_and_its_fixes_run_on_the_cluster() {
    let mut learner = Learner::of(SMALL);
    learner.go_to("It promotes n4.").sees("except ConnectionError:").press(Enter).read();
    learner
        .sees("n4> CLUSTER FAILOVER")
        .sees("It prints: n4 says OK")
        .sees("✗ Still to achieve: n4 is a master");
    let wrong = learner.press(Enter).digit_of("cluster_size");
    learner.type_in(&wrong).read().sees("n4> CLUSTER INFO").sees("This only asks.");
    learner.press(Enter).sees(&format!("✗ {wrong}")).press(Enter).read().sees("✓ n4 is a master");
    learner
        .press(Enter)
        .sees("▶     redis(\"n4\", \"CLUSTER FAILOVER TAKEOVER\")")
        .sees("does not wait");
}

#[test]
fn the_learner_chooses_the_keys_of_an_exercise() {
    let mut learner = Learner::of(SMALL);
    learner.exercise();
    assert_eq!(
        (learner.player.current_stage(), learner.player.now()),
        (Stage::Exercise, Dur::secs(1))
    );
    learner.type_in("mset b x f y\n").sees("CROSSSLOT").press(Enter).read();
    learner.sees("✗ Still to achieve: One MSET stores two keys").sees("They are in two slots.");
    assert_eq!(learner.player.current_stage(), Stage::Advice);
    learner.press(Enter).sees("enter get a hint").press(Enter).sees("Hint 1 of 1: Use a tag.");
    learner.exercise();
    learner.sees_no("CROSSSLOT").type_in("MSET b x\n\n").read().sees("✗").sees_no("in two slots");
    learner
        .press(Enter)
        .type_in("redis-cli -c -p 7000 mset {q}a 1 {q}b 2\n\n")
        .read()
        .sees("✓ One MSET");
    assert!(learner.player.has_passed() && learner.player.current_stage() == Stage::Proof);
    learner.press(Enter).sees("The exercise is solved.");
}

#[test]
fn replies_look_as_redis_cli_prints_them() {
    let mut learner = Learner::of(SMALL);
    learner
        .exercise()
        .type_in("CONFIG GET appendonly\n")
        .sees("1) \"appendonly\"")
        .sees("2) \"no\"");
    learner.type_in("CLUSTER INFO\n").sees("\n cluster_state:ok").sees_no("\\r\\n");
}

#[test]
fn a_solved_exercise_shows_its_effect() {
    let mut learner = Learner::built_in("20");
    learner
        .exercise()
        .type_in("CONFIG SET min-replicas-to-write 1\nCONFIG SET min-replicas-max-lag 1\n\n\n");
    learner.sees("✓ shop's lost writes (at most 250): ").sees("without your changes");
    let screen = learner.screen();
    let row = screen.lines().find(|row| row.contains("(at most 250): ")).expect("a result");
    let numbers =
        Vec::from_iter(row.split(|c: char| !c.is_ascii_digit()).flat_map(str::parse::<u64>));
    assert!(matches!(numbers[..], [250, after, before] if after <= 250 && before > 500), "{row}");
}

#[test]
fn a_blind_exercise_shows_only_what_was_asked() {
    let mut learner = Learner::of(SMALL);
    learner.exercise().sees("✗ n6");
    let mut learner = Learner::of(&changed(&[("blind = false", "blind = true")]));
    learner.exercise().sees_no("✗ n6").type_in("slot 1\n").sees("you have to ask the nodes");
    let before = learner.press(Esc).press(Down).screen();
    assert_eq!(learner.press(Tab).type_in("@]/|").screen(), before);
    learner.sees_no("tab figure").type_in(":help\n").sees_no("✗ n6");
}

#[test]
fn a_blind_stage_shows_what_any_reply_has_revealed() {
    let mut learner = Learner::built_in("7");
    learner
        .exercise()
        .type_in("redis-cli -c -p 7000 set order:3001 paid\n")
        .sees("slot 11673 is on n2");
    assert_eq!(learner.screen().matches("replied").count(), 3, "{}", learner.screen());
    for command in ["slots", "shards"] {
        let mut learner = Learner::built_in("7");
        learner.exercise().sees("unknown until").type_in(&format!("cluster {command}\n"));
        let screen = learner.sees("n1 at 3.0 s").screen();
        let map = screen.lines().find(|row| row.contains("n1 at 3.0 s")).expect("a map");
        assert!(map.contains(" n2 ") && map.contains(" n3"), "{screen}");
    }
}

#[test]
fn saves_progress_immediately_or_shows_the_error() {
    let mut learner = Learner::of(SMALL);
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("lessons");
    learner.player.keeper = Some(Keeper(Some(file.clone())));
    learner.go_to("How many slots?").read().type_in("5461\n");
    let right = learner.player.mark().right;
    assert!(right > 0);
    assert_eq!(Progress::load(&file).0["small"], Mark { right, questions: 2, passed: false });
    learner.player.keeper = Some(Keeper(Some(file.join("below-a-file"))));
    learner.exercise().type_in("MSET {b}1 x {b}2 y\n\n").read().sees("progress was not saved");
}

#[test]
fn clicks_answer_and_continue() {
    let click = |row: usize| {
        let kind = MouseEventKind::Down(MouseButton::Left);
        let modifiers = KeyModifiers::NONE;
        Msg::Term(Event::Mouse(MouseEvent { kind, column: 8, row: row as u16, modifiers }))
    };
    let mut learner = Learner::of(SMALL);
    learner.send(click(20)).sees("First, code.").go_to("Who takes over?");
    let row = learner.screen().lines().position(|row| row.contains("n4 does")).expect("a choice");
    learner.send(click(row)).send(click(23)).read().sees("n5 does");
    learner.send(click(row)).read().sees("✓ Correct: “n4 does”.");
}

#[test]
fn enter_pages_through_a_long_summary() {
    let long = format!("Start. {}End.", "Many words. ".repeat(100));
    let mut learner = Learner::of(&changed(&[("The summary.", &long)]));
    learner.exercise().go_to("Start.").sees("enter more").sees_no("End.");
    learner.press(Enter).sees("End.").press(Left).sees("Start.");
    learner.press(Enter).press(Enter).sees("§1.3 A note.");
}

#[test]
fn every_stop_draws_at_every_size() {
    let mut learner = Learner::of(SMALL);
    while !learner.player.has_quit() {
        for (width, height) in [(1, 1), (79, 24), (400, 23), (260, 100), (80, 24)] {
            learner.send(Msg::Term(Event::Resize(width, height)));
            assert_eq!(
                learner.screen().contains("Lessons need 80 x 24"),
                width > 1 && (width < 80 || height < 24)
            );
        }
        learner.press(Enter);
    }
}
