//! The prompt below the stage: what is typed there is a command, from the first screen on.

use ratatui::crossterm::event::KeyCode;
use slotscope::scenario::lesson::Lang;

use super::session::Visitor;

fn visitor() -> Visitor {
    Visitor::new(Lang::En, (80, 24))
}

fn header(user: &Visitor) -> String {
    user.screen().lines().next().expect("a header").to_string()
}

#[test]
fn the_first_screen_has_a_prompt_and_says_what_to_type() {
    let mut user = visitor();
    user.sees("n1> ▏type a command").sees("hash slots").sees("Type “kill n1”").sees_no("K kill");
    user.enter("kill n1").wait(1.0).sees("✗ n1").sees("n1> ▏");
    visitor().sees("“sentinel”").enter("sentinel").sees("s1 sentinel").sees("Type “kill n1”");
}

#[test]
fn a_pasted_read_waits_for_the_write_before_it() {
    let mut user = visitor();
    user.enter("redis-cli -c -p 7000");
    for line in ["SET user:1001 a", "GET user:1001"] {
        user.type_in(line).press(KeyCode::Enter);
    }
    user.wait(1.0).sees("GET user:1001").sees("has the value of the latest write");
}

#[test]
fn commands_get_their_replies_while_the_clock_runs() {
    let mut user = visitor();
    for (line, reply) in [
        ("set foo bar", "MOVED 12182"),
        ("redis-cli -c -p 7000 get x", "(nil)"),
        ("n2> ping", "PONG"),
        (":7002> echo hello", "\"hello\""),
        ("CLUSTER NODES", "myself,master"),
        ("help", "kill NODE..."),
    ] {
        let before = header(&user);
        user.type_in(line).wait(0.2);
        assert_ne!(header(&user), before, "the clock stands while `{line}` is typed");
        user.press(KeyCode::Enter).wait(0.3).sees(reply).sees("▶").sees("n4");
    }
    // The next command gives the stage its room back.
    user.enter("kill n2").wait(0.3).sees("n4 replica :7003");
}

#[test]
fn no_character_but_space_and_help_is_a_shortcut() {
    let mut user = visitor();
    let before = user.screen();
    for c in ('!'..='~').filter(|c| !matches!(c, '?' | ':')) {
        user.press(KeyCode::Char(c)).sees(&format!("> {c}▏"));
        // The second Backspace undoes nothing.
        user.press(KeyCode::Backspace).press(KeyCode::Backspace);
        assert_eq!(user.screen(), before, "{c}");
    }
    user.type_in(" ").sees("‖").type_in("?").sees("Most useful");
    user.enter("ping").sees_no("Most useful").sees("PONG");
}

#[test]
fn shortcuts_work_with_enter_or_after_esc() {
    let mut user = visitor();
    user.type_in("K").sees("enter: kill the selected node").press(KeyCode::Enter).wait(0.2);
    user.sees("✗ n1").enter("undo").sees_no("✗ n1");
    user.press(KeyCode::Esc).sees(": type a command").sees_no("▏").type_in("K").sees("✗ n1");
    user.type_in(":").sees("n1> ▏").enter("lessons").sees("lessons completed").press(KeyCode::Esc);
    user.palette().enter("the glossary").sees("Glossary").press(KeyCode::Esc);
    assert!(!user.has_quit() && user.enter("quit").has_quit());
}

#[test]
fn arrows_select_nodes_and_recall_commands() {
    let mut user = visitor();
    user.press(KeyCode::Down).sees("n4> ▏").enter("ping").press(KeyCode::Up).sees("n4> ping▏");
    user.press(KeyCode::Esc).press(KeyCode::Left).sees("n1> ▏");
}

#[test]
fn tab_leads_to_the_overview_after_a_command() {
    let mut user = visitor();
    user.enter("cluster nodes").wait(0.2).press(KeyCode::Tab).sees("Nodes and time");
    user.sees_no("myself,master").press(KeyCode::Tab).sees("n1> ▏");
}
