//! The prompt below the stage: what is typed there is a command, from the first screen on.

use ratatui::crossterm::event::KeyCode;
use slotscope::scenario::lesson::Lang;

use super::session::Visitor;

fn visitor() -> Visitor {
    Visitor::new(Lang::En, (80, 24))
}

fn header(v: &Visitor) -> String {
    v.screen().lines().next().expect("a header").to_string()
}

#[test]
fn the_first_screen_has_a_prompt_and_says_what_to_type() {
    let mut v = visitor();
    v.sees("n1> ▏type a command").sees("hash slots").sees("Type “kill n1”").sees_no("K kill");
    v.enter("kill n1").wait(1.0).sees("✗ n1").sees("n1> ▏");
    visitor().sees("“sentinel”").enter("sentinel").sees("s1 sentinel").sees("Type “kill n1”");
}

#[test]
fn a_pasted_read_waits_for_the_write_before_it() {
    let mut v = visitor();
    v.enter("redis-cli -c -p 7000");
    for line in ["SET user:1001 a", "GET user:1001"] {
        v.type_in(line).press(KeyCode::Enter);
    }
    v.wait(1.0).sees("GET user:1001").sees("has the value of the latest write");
}

#[test]
fn commands_get_their_replies_while_the_clock_runs() {
    let mut v = visitor();
    for (line, reply) in [
        ("set foo bar", "MOVED 12182"),
        ("redis-cli -c -p 7000 get x", "(nil)"),
        ("n2> ping", "PONG"),
        (":7002> echo hello", "\"hello\""),
        ("CLUSTER NODES", "myself,master"),
        ("help", "kill NODE..."),
    ] {
        let before = header(&v);
        v.type_in(line).wait(0.2);
        assert_ne!(header(&v), before, "the clock stands while `{line}` is typed");
        v.press(KeyCode::Enter).wait(0.3).sees(reply).sees("▶").sees("n4");
    }
    // The next command gives the stage its room back.
    v.enter("kill n2").wait(0.3).sees("n4 replica :7003");
}

#[test]
fn no_character_but_space_and_help_is_a_shortcut() {
    let mut v = visitor();
    let before = v.screen();
    for c in ('!'..='~').filter(|c| !matches!(c, '?' | ':')) {
        v.press(KeyCode::Char(c)).sees(&format!("> {c}▏"));
        // The second Backspace undoes nothing.
        v.press(KeyCode::Backspace).press(KeyCode::Backspace);
        assert_eq!(v.screen(), before, "{c}");
    }
    v.type_in(" ").sees("‖").type_in("?").sees("Most useful");
    v.enter("ping").sees_no("Most useful").sees("PONG");
}

#[test]
fn shortcuts_work_with_enter_or_after_esc() {
    let mut v = visitor();
    v.type_in("K").sees("enter: kill the selected node").press(KeyCode::Enter).wait(0.2);
    v.sees("✗ n1").enter("undo").sees_no("✗ n1");
    v.press(KeyCode::Esc).sees(": type a command").sees_no("▏").type_in("K").sees("✗ n1");
    v.type_in(":").sees("n1> ▏").enter("lessons").sees("lessons completed").press(KeyCode::Esc);
    v.palette().enter("the glossary").sees("Glossary").press(KeyCode::Esc);
    assert!(!v.has_quit() && v.enter("quit").has_quit());
}

#[test]
fn arrows_select_nodes_and_recall_commands() {
    let mut v = visitor();
    v.press(KeyCode::Down).sees("n4> ▏").enter("ping").press(KeyCode::Up).sees("n4> ping▏");
    v.press(KeyCode::Esc).press(KeyCode::Left).sees("n1> ▏");
}

#[test]
fn tab_leads_to_the_overview_after_a_command() {
    let mut v = visitor();
    v.enter("cluster nodes").wait(0.2).press(KeyCode::Tab).sees("Nodes and time");
    v.sees_no("myself,master").press(KeyCode::Tab).sees("n1> ▏");
}
