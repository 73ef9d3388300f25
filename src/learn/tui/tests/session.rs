//! The way from the home screen to the lessons and back.

#![allow(clippy::disallowed_types)] // the screen prints parts of seconds

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

use super::{assert_drawn, rows};
use crate::tui::Msg;
use crate::tui::lesson::progress::{Mark, keep};
use crate::tui::library::Library;
use crate::tui::session::Session;
use crate::tui::theme::{Depth, Theme};
use engine::base::Dur;
use engine::base::Lang;
use engine::base::lang::LangScope;
use testkit::sweep;

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 36), (200, 60)];

/// A user at a terminal, with a folder for the progress.
pub(super) struct Visitor {
    session: Session,
    size: (u16, u16),
    home: tempfile::TempDir,
    /// The user may switch the language, and other tests share the thread.
    _language: LangScope,
}

impl Visitor {
    /// Opens the program with these lessons completed.
    fn after(lessons: &[&str], size: (u16, u16)) -> Visitor {
        let home = tempfile::tempdir().expect("a folder");
        let file = home.path().join("lessons");
        for name in lessons {
            keep(&file, name, Mark { right: 1, questions: 2, passed: true }).expect("kept");
        }
        let library = Library::new(Theme::new(Depth::Mono), Some(file));
        let first = library.home().expect("its scenario is there");
        let session = Session::new(first, Box::new(library));
        let mut user = Visitor { session, size, home, _language: Lang::current().enter() };
        user.resize(size);
        user
    }

    pub fn new(size: (u16, u16)) -> Visitor {
        Visitor::after(&[], size)
    }

    fn settle(&mut self) {
        while self.session.is_working() {
            self.session.update(Msg::Work(10_000));
        }
        self.session.update(Msg::Present);
    }

    fn resize(&mut self, (width, h): (u16, u16)) {
        self.size = (width, h);
        self.session.update(Msg::Term(Event::Resize(width, h)));
        self.settle();
    }

    fn press_with(&mut self, code: KeyCode, held: KeyModifiers) -> &mut Visitor {
        self.session.update(Msg::Term(Event::Key(KeyEvent::new(code, held))));
        self.settle();
        self
    }

    pub fn press(&mut self, code: KeyCode) -> &mut Visitor {
        self.press_with(code, KeyModifiers::NONE)
    }

    pub fn type_in(&mut self, keys: &str) -> &mut Visitor {
        for c in keys.chars() {
            self.press(KeyCode::Char(c));
        }
        self
    }

    /// Types a line, and presses Enter.
    pub fn enter(&mut self, line: &str) -> &mut Visitor {
        self.type_in(line).press(KeyCode::Enter)
    }

    pub fn paste(&mut self, text: &str) -> &mut Visitor {
        self.session.update(Msg::Term(Event::Paste(text.into())));
        self.settle();
        self
    }

    pub fn has_quit(&self) -> bool {
        self.session.has_quit()
    }

    pub fn ctrl(&mut self, letter: char) -> &mut Visitor {
        self.press_with(KeyCode::Char(letter), KeyModifiers::CONTROL)
    }

    /// Opens a lesson or a scenario from the list.
    pub fn open(&mut self, name: &str) -> &mut Visitor {
        self.enter("lessons").type_in("/").enter(name)
    }

    /// Lets time pass.
    pub fn wait(&mut self, seconds: f64) -> &mut Visitor {
        for _ in 0..(seconds * 10.0) as usize {
            self.session.update(Msg::Tick(Dur::ms(100)));
            self.settle();
        }
        self
    }

    /// Lets time pass until the screen contains `text`.
    pub fn until(&mut self, text: &str) -> &mut Visitor {
        for _ in 0..450 {
            if self.screen().contains(text) {
                return self;
            }
            self.wait(0.1);
        }
        panic!("it never says {text:?}:\n{}", self.screen());
    }

    pub fn screen(&self) -> String {
        let mut terminal =
            Terminal::new(TestBackend::new(self.size.0, self.size.1)).expect("in memory");
        terminal.draw(|frame| self.session.draw(frame)).expect("in memory");
        rows(terminal.backend().buffer()).join("\n")
    }

    #[track_caller]
    pub fn sees(&mut self, text: &str) -> &mut Visitor {
        let screen = self.screen();
        assert!(screen.contains(text), "no {text:?}:\n{screen}");
        self
    }

    /// The title of a lesson is shortened to fit, but always has its number first.
    #[track_caller]
    pub fn sees_lesson(&mut self, number: u32) -> &mut Visitor {
        let screen = self.screen();
        let title = screen.trim_start().trim_start_matches("Lesson ");
        assert!(title.starts_with(&format!("{number} ")), "not lesson {number}:\n{screen}");
        self
    }

    #[track_caller]
    pub fn sees_no(&mut self, text: &str) -> &mut Visitor {
        let screen = self.screen();
        assert!(!screen.contains(text), "{text:?}:\n{screen}");
        self
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn explains_the_first_kill_step_by_step() {
    let mut user = Visitor::new((80, 24));
    user.sees("to kill a master").sees("lesson 1");
    user.wait(3.0).sees_no("×");
    user.ctrl('x').wait(1.0).sees("n1 is down, but nobody suspects it yet").sees("^X start");
    user.until("others now suspect it (PFAIL)")
        .until("most masters agree")
        .until("after an outage of");
    let screen = user.screen();
    let took = screen.split("outage of ").nth(1).and_then(|rest| rest.split(" s").next());
    let took: f64 = took.expect("how long").parse().expect("seconds");
    assert!((5.0..9.0).contains(&took), "a timeout of 5 s and an election: {took}\n{screen}");
    // The timeline says where the seconds went.
    user.sees("▏silence").sees("▏votes").until("▏ok").resize((120, 58));

    user.until("enter lesson 18").press(KeyCode::Enter).sees_lesson(18);
    // Leaving the lesson leads to the list, and then back to the cluster.
    user.enter("q").sees("lessons completed").press(KeyCode::Esc).sees("n4 took over from n1");
    user.ctrl('x').until("n1 is back as a replica");
    // Ctrl-Z undoes the kill.
    user.ctrl('z').ctrl('z').sees("to kill a master");
}

#[test]
fn explains_an_empty_restart_and_offers_its_lesson() {
    let mut user = Visitor::new((80, 24));
    user.wait(3.0).ctrl('x').wait(0.8).ctrl('x').until("Writes succeeded again");
    user.until("because a master restarted without data").sees_no("to kill a master");
    user.sees("lesson 22").press(KeyCode::Enter).sees_lesson(22);
}

#[test]
fn explains_each_kind_of_kill() {
    let mut user = Visitor::new((120, 36));
    user.type_in("]]]").ctrl('x').wait(1.0).sees("If n1 died now, nothing would replace it");
    user.type_in("[[[").ctrl('x').wait(1.0).sees("n1 is down, and the replica n4").sees("^X start");
    user.type_in("]").wait(1.0).sees_no("it needs the votes");
    user.ctrl('x').wait(1.0).sees("a failover needs 2 of the 3");
    user.ctrl('x').type_in("[").ctrl('x').until("! unprotected");
}

#[test]
fn ctrl_x_counts_again_after_a_moment_while_the_clock_is_paused() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0).type_in(" ").ctrl('x').ctrl('x').sees("^X start");
    assert!(user.session.is_moving(), "only a moving screen is told how much time has passed");
    user.wait(1.0).ctrl('x').sees("^X kill");
}

#[test]
fn rewinding_pauses() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0).ctrl('x').wait(1.0).sees("n1 is down");
    user.ctrl('z').wait(2.0).sees("‖").sees_no("n1 is down");
}

#[test]
fn a_long_reply_shows_from_its_first_line() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0).enter("info").wait(0.5);
    user.sees("# Server").sees("pgdn shows more");
    user.press(KeyCode::PageDown).sees_no("# Server");
}

#[test]
fn ctrl_h_erases_like_backspace() {
    let mut user = Visitor::new((80, 24));
    user.type_in("pingx").ctrl('h').sees("> ping▏").press(KeyCode::Esc);
    user.enter("lessons").type_in("/06-hash-slotsx").ctrl('h').sees_no("slotsx");
    user.press(KeyCode::Enter).sees_lesson(6);
    for _ in 0..100 {
        if user.screen().contains("Try a key name") {
            break;
        }
        user.press(KeyCode::Enter).wait(0.5);
    }
    user.ctrl('u').type_in("{bar}x").ctrl('h').sees("> {bar}▏");
}

#[test]
fn ctrl_c_cancels_a_command_before_it_quits() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0).enter(" blpop user:1000 0").wait(0.5).sees("Time runs until");
    assert!(!user.ctrl('c').has_quit());
    user.sees("Not done after").type_in("a typo").sees("a typo");
    assert!(!user.ctrl('c').has_quit());
    user.sees_no("a typo");
    assert!(user.ctrl('c').has_quit());
}

#[test]
fn ctrl_c_does_not_leave_the_exam_while_a_command_hangs() {
    let mut user = Visitor::new((80, 24));
    user.enter("lessons").enter("23").ctrl('e').enter("pause n4");
    user.type_in("redis-cli --cluster check n1");
    user.press(KeyCode::Enter).wait(1.0).sees("which does not respond");
    assert!(!user.ctrl('c').has_quit());
    user.sees("stays in the background").enter("ping").sees("PONG");
}

#[test]
fn the_blind_stage_of_the_exam_learns_from_a_check() {
    let mut user = Visitor::new((120, 36));
    user.enter("lessons").enter("23").ctrl('e').enter("kill n5");
    user.sees("not asked").enter("redis-cli --cluster check n1").wait(1.0);
    user.press(KeyCode::Esc).sees_no("not asked").sees("unreachable").sees("n1 at 25");
}

#[test]
fn a_blind_exercise_learns_roles_and_follows_redirections() {
    let mut user = Visitor::new((120, 36));
    user.enter("lessons")
        .enter("7")
        .ctrl('e')
        .sees_no("n4 replica")
        .enter("n4> role")
        .sees("n4 replica");
    user.paste("redis-cli -c -p 7000\nset order:3001 paid\nkeys order:*\n");
    user.press(KeyCode::Enter).until("Solved");
}

#[test]
fn enter_continues_with_the_next_lesson() {
    let mut user = Visitor::after(&["01-one-node", "02-architecture"], (80, 24));
    user.sees("Enter for lesson 3").sees("lessons 2/23").press(KeyCode::Esc).resize((120, 36));
    user.sees("lessons 2/23").press(KeyCode::Enter).sees_lesson(3);
    user.enter("q").sees("2/").sees("✓").press(KeyCode::Enter).sees_lesson(3);
    assert!(user.home.path().join("lessons").exists());
}

#[test]
fn a_solved_lesson_leads_to_the_next() {
    let mut user = Visitor::new((80, 24));
    user.enter("lessons")
        .type_in("6")
        .sees("Hash slots (§5.3.1)")
        .press(KeyCode::Enter)
        .sees("Lesson 6 of 23");
    user.ctrl('e').type_in("n2> SET {user:1001}:cart pen");
    for _ in 0..10 {
        if !user.screen().contains("enter next lesson") {
            user.wait(0.7).press(KeyCode::Enter);
        }
    }
    user.press(KeyCode::Enter).sees_lesson(7).enter("q").sees("1/23");
    let kept = std::fs::read_to_string(user.home.path().join("lessons")).expect("kept");
    assert!(kept.contains("06-hash-slots passed"), "{kept}");
}

/// Each word opens the same on every screen, also in a lesson.
#[test]
fn glossary_and_lessons_open_on_every_screen() {
    let mut user = Visitor::new((80, 24));
    for screen in ["cluster/sandbox", "two-clusters", "lost writes"] {
        user.open(screen);
        user.enter("glossary")
            .sees("Glossary")
            .sees("acknowledged")
            .press(KeyCode::Esc)
            .sees_no("Glossary:");
        user.enter("lessons")
            .sees("lessons completed")
            .press(KeyCode::Esc)
            .sees_no("lessons completed");
    }
}

/// Time slows down so that each vote can be seen on its way, and all times are on the same clock.
#[test]
#[ignore = "slow: .ci/run slow"]
fn shows_votes_on_their_way() {
    let mut user = Visitor::new((120, 58));
    user.wait(1.0).sees("▶ 1.0 s").ctrl('x').wait(0.5);
    user.until("refuses commands").sees("slow motion").until("vote?").until("yes");
    user.until("1 of 2 votes").until("replaced by n4").until("after an outage of").sees_no("▲");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn explains_a_partition() {
    let mut user = Visitor::new((80, 24));
    user.enter("cut n1");
    user.until("n4 took over from n1").sees("▏cut off").sees("silence");
    // Now the client is on the side of the old master.
    let mut user = Visitor::new((80, 24));
    user.enter("cut n1 app").press(KeyCode::Esc).press(KeyCode::Esc).wait(1.5);
    user.sees("n1 is cut off").sees("partitioned").sees("at risk");
    user.until("n4 asks the masters");
}

/// A replica that was restarted while its master was down has no recent data.
#[test]
fn says_why_a_replica_does_not_take_over() {
    let mut user = Visitor::new((80, 24));
    user.enter("kill n4").enter("kill n1").enter("start n4").wait(0.2);
    user.until("n1 is down, and the replica n4").sees("not synchronised");
    user.sees("Type “advise” to see what to do");
    user.enter("start n1").until("healthy");
}

#[test]
fn announces_no_election_for_a_master_that_is_back() {
    let mut user = Visitor::new((80, 24));
    user.enter("cut n1 n4").enter("sleep 12").enter("heal").enter("sleep 5");
    user.sees("still marked as failed").sees("verdict is lifted").sees_no("asks for votes");
}

#[test]
fn explains_a_failover_in_the_terms_of_sentinel() {
    let mut user = Visitor::new((80, 24));
    user.open("sentinel/sandbox").wait(0.5);
    user.enter("kill n1")
        .until("✗ n1")
        .sees("the sentinels wait for a reply")
        .until("n1 silent")
        .until("quorum")
        .sees_no("PFAIL");
    user.until("after an outage of").until("enter lesson 13");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn shows_a_slot_on_its_way_and_the_redirection() {
    let mut user = Visitor::new((80, 24));
    user.open("half-moved").until("slot 5061").until("ASK: go to n2");
    user.sees("slot 5061");
}

/// An incident begins with a call and ends with an explanation.
#[test]
#[ignore = "slow: .ci/run slow"]
fn an_incident_ends() {
    let mut user = Visitor::new((80, 24));
    user.open("two-clusters").sees("You are called");
    for _ in 0..40 {
        if user.screen().contains("home again") {
            break;
        }
        user.wait(3.0);
    }
    user.sees("home again").sees("Cause:").sees("60.0 s");
    let end = user.screen();
    assert_eq!(user.wait(1.0).screen(), end);
}

#[test]
fn lists_lessons_and_groups() {
    let mut user = Visitor::new((80, 24));
    user.enter("lessons").sees("Lessons").sees("0/23").press(KeyCode::End).sees("▸ ");
    let screen = user.screen();
    assert!(screen.lines().filter(|l| l.contains("▸ ")).count() >= 5, "{screen}");
    user.sees_no("Rare bugs").sees_no("maintainers").sees_no("finding bugs");
    user.sees_no("split-vote").press(KeyCode::Enter).press(KeyCode::Down).sees("split-vote");
    user.type_in("20").sees("▶   20 ★").press(KeyCode::Enter).sees_lesson(20);
    user.enter("q").sees("▶ …").type_in("?").sees("Keys of the list").press(KeyCode::Esc);
    user.press(KeyCode::Esc).sees("to kill a master");
    user.enter("lessons").type_in("q");
    assert!(user.session.has_quit(), "q is for those who want to go");
}

#[test]
fn searches_names_titles_and_numbers_in_both_languages() {
    let mut user = Visitor::new((120, 36));
    for (query, found) in [
        ("frozen", "play frozen-master"),
        ("split-vote", "play split-vote"),
        ("lesson 18", "learn 18"),
        ("5.3.3", "learn 8"),
        ("丢失的写", "learn 20"),
    ] {
        user.enter("lessons").type_in("/").type_in(query).sees(&format!("slotscope {found}"));
        user.press(KeyCode::Esc)
            .sees("lessons completed")
            .press(KeyCode::Esc)
            .sees("to kill a master");
    }
    user.enter("lessons")
        .type_in("/nothing like this")
        .sees("No lesson or scenario matches")
        .press(KeyCode::Enter)
        .sees("search:");
}

/// Esc closes a list that was opened from a lesson and returns there.
#[test]
fn esc_returns_to_the_previous_screen() {
    let mut user = Visitor::new((80, 24));
    user.press(KeyCode::Enter).press(KeyCode::Enter).wait(2.0);
    user.enter("lessons").sees("lessons completed");
    user.type_in("/")
        .sees("search:")
        .press(KeyCode::Esc)
        .sees("lessons completed")
        .press(KeyCode::Esc);
    user.sees_lesson(1).sees_no("About this lesson");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_home_screen_at_three_sizes_in_both_languages() {
    for lang in [Lang::En, Lang::Zh] {
        for (width, height) in sweep::every(3, SIZES) {
            let _language = lang.enter();
            let mut user = Visitor::new((width, height));
            user.wait(4.0);
            let mut pictures = vec![user.screen()];
            pictures.push(user.enter("kill n1").wait(2.0).screen());
            pictures.push(user.wait(8.0).screen());
            insta::assert_snapshot!(
                format!("home_{}_{width}x{height}", lang.name()),
                pictures.join("\n\n")
            );
        }
    }
}

#[test]
fn the_list_at_three_sizes() {
    for lang in [Lang::En, Lang::Zh] {
        for (width, height) in sweep::every(3, SIZES) {
            let _language = lang.enter();
            let mut user = Visitor::after(&["01-one-node"], (width, height));
            let mut pictures = vec![user.enter("lessons").screen()];
            pictures.push(user.type_in("/failover").screen());
            insta::assert_snapshot!(
                format!("list_{}_{width}x{height}", lang.name()),
                pictures.join("\n\n")
            );
        }
    }
}

#[test]
fn the_home_screen_draws_at_every_size() {
    let _language = Lang::Zh.enter();
    let mut user = Visitor::new((80, 24));
    user.ctrl('x').wait(3.0);
    for size in [(60, 18), (72, 22), (73, 23), (99, 30), (260, 100), (400, 20), (20, 5), (1, 1)] {
        user.resize(size);
        assert_drawn(size, &user.screen());
        assert_drawn(size, &user.type_in("?").screen());
        assert_drawn(size, &user.enter("lessons").screen());
        assert_drawn(size, &user.type_in("?").screen());
        user.press(KeyCode::Esc).press(KeyCode::Esc);
    }
}
