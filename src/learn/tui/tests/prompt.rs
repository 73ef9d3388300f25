//! The prompt below the stage: what is typed there is a command, from the first screen on.

use ratatui::crossterm::event::KeyCode;

use super::session::Visitor;

fn visitor() -> Visitor {
    Visitor::new((80, 24))
}

fn header(user: &Visitor) -> String {
    user.screen().lines().next().expect("a header").to_string()
}

#[test]
fn the_first_screen_has_a_prompt_and_says_what_to_type() {
    let mut user = visitor();
    user.sees("n1> ▏type a command").sees("Hash slots").sees("Type “kill n1”").sees_no("^X kill");
    user.enter("kill n1").wait(1.0).sees("✗ n1").sees("n2> ▏");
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
        user.press(KeyCode::Enter).wait(0.3).sees(reply).sees("▶");
    }
    // The next command gives the stage its room back.
    user.enter("kill n2").wait(0.3).sees("○ n4 replica");
}

#[test]
fn typing_triggers_no_shortcut() {
    let mut user = visitor();
    let before = user.screen();
    for c in ('!'..='~').filter(|c| !r"?:<+-/[]@!\|".contains(*c)) {
        user.press(KeyCode::Char(c)).sees(&format!("> {c}▏"));
        // The second Backspace undoes nothing.
        user.press(KeyCode::Backspace).press(KeyCode::Backspace);
        assert_eq!(user.screen(), before, "{c}");
    }
    user.type_in(r"echo ?:<+-/[]@!\| x").ctrl('x').sees(r"?:<+-/[]@!\| x▏").press(KeyCode::Esc);
    assert_eq!(user.screen(), before, "no key is a shortcut within a line");
    user.type_in(" ").sees("‖").type_in("?").sees("Lessons and program");
    user.enter("ping").sees_no("Lessons and program").sees("PONG");
}

#[test]
fn words_lead_through_the_program() {
    let mut user = visitor();
    user.enter("kill n1").wait(0.2).sees("✗ n1").enter("undo").sees_no("✗ n1");
    user.enter("lessons").sees("lessons completed").press(KeyCode::Esc);
    user.enter("glossary").sees("Glossary").press(KeyCode::Esc).sees_no("Glossary");
    assert!(!user.has_quit() && user.enter("quit").has_quit());
}

#[test]
fn brackets_select_nodes_and_arrows_recall_commands() {
    let mut user = visitor();
    user.type_in("]").sees("n2> ▏").enter("ping").press(KeyCode::Up).sees("n2> ping▏");
    user.press(KeyCode::Esc).type_in("[[").sees("n6> ▏");
}

#[test]
fn tab_closes_a_long_reply() {
    let mut user = visitor();
    user.enter("info").wait(0.2).sees("# Server").press(KeyCode::Tab);
    user.sees("Events").sees("○ n4 replica").sees_no("redis_version");
}

#[test]
fn slot_says_who_owns_a_slot_in_each_view() {
    let mut user = visitor();
    user.enter("n3> set foo 1").wait(0.2).enter("slot foo").sees("The key foo is in slot 12182.");
    user.sees("n1 n2 n3 n4 n5 n6: slot 12182 belongs to n3").sees("Keys on n6 (1): foo");
    user.enter("n1> cluster delslots 12182").wait(0.1).enter("slot 12182");
    user.sees("n1: slot 12182 has no owner").sees("n2 n3 n4 n5 n6: slot 12182 belongs to n3");
}

#[test]
fn a_paste_is_text() {
    let mut user = visitor();
    let value = "x".repeat(800);
    user.paste(&format!("\r\n# a comment\r\nq\r\nK\r\n\tSET bar \\\r\n{value}\r\n\r\nSTRLEN"));
    user.wait(0.3).sees("n1> STRLEN▏").sees("Unknown command `K`").sees_no("✗ n1");
    user.paste(" bar\n").wait(0.3).sees("(integer) 800");
    user.paste(&format!("SET bar {}\n", "x".repeat(140_000))).sees("takes up to 131072");
    user.paste(&"PING\n".repeat(3000)).sees("Nothing was pasted");
}

#[test]
fn the_line_has_the_editing_keys_of_a_shell() {
    let mut user = visitor();
    user.type_in("cho 你 wrong").ctrl('w').ctrl('a').type_in("e").ctrl('e').type_in("ac");
    user.press(KeyCode::Left).paste("b").press(KeyCode::End).sees("n1> echo 你").sees(" abc▏");
    user.ctrl('w').sees_no("abc").ctrl('y').ctrl('y').sees(" abcabc▏");
}

#[test]
fn commands_go_where_redis_cli_would_send_them() {
    let mut user = visitor();
    user.paste("redis-cli -c -p 7000\nSET foo 1\nKEYS foo\n")
        .wait(1.0)
        .sees("1) \"foo\"")
        .sees("n3> ▏");
    user.enter("kill n3").wait(0.2).sees("n1> ▏");
    user.enter("sentinel").enter("sentinel master mymaster").wait(0.3).sees("s1> sentinel master");
    let has_field = |row: &str| row.contains("\"name\"") && row.contains("\"mymaster\"");
    assert!(user.screen().lines().any(has_field), "{}", user.screen());
}

#[test]
fn a_line_of_a_conf_file_gets_its_command() {
    let mut user = Visitor::new((160, 24));
    for (line, command) in [
        ("cluster-node-timeout 15000", "CONFIG SET cluster-node-timeout 15000"),
        ("save 900 1", "CONFIG SET save '900 1'"),
        ("port 7006", "redis-server --port 7006"),
        ("sentinel parallel-syncs mymaster 1", "SENTINEL SET mymaster parallel-syncs 1"),
    ] {
        user.enter(line).sees(command);
    }
}

#[test]
fn a_pipe_into_a_filter_is_not_sent_to_the_node() {
    let mut user = visitor();
    user.enter("cluster info | grep size")
        .wait(0.3)
        .sees("cluster_size:3")
        .sees_no("cluster_state:");
    user.enter("rpush bar a | b").wait(0.3).sees("(integer) 3");
}

#[test]
fn kill_takes_a_signal_as_in_a_shell() {
    let mut model = super::play("@/cluster/sandbox.toml");
    for (typed, meant) in [
        ("kill -9 7000", "kill n1"),
        ("sudo kill -KILL n3", "kill n3"),
        ("kill -SIGTERM n4", "stop n4"),
        ("kill -STOP 7001", "pause n2"),
        ("kill -s cont n2", "resume n2"),
    ] {
        super::line(&mut model, typed);
        assert_eq!(super::console_lines(&model).last().map(String::as_str), Some(meant));
    }
    visitor()
        .enter("kill -HUP n1")
        .sees("KILL, TERM, STOP and CONT")
        .enter("kill -9")
        .sees("Usage");
}

#[test]
fn clear_removes_the_output() {
    let mut user = visitor();
    user.enter("help").sees("kill NODE...").enter("clear");
    user.sees_no("kill NODE...").sees_no("Unknown command");
}

#[test]
fn sleep_goes_forward_and_go_says_if_it_does_not() {
    visitor().enter("go 25").enter("sleep 10").sees("35.0 s").enter("go +6").sees("`sleep 6`");
}

#[test]
fn the_first_screen_offers_the_other_language() {
    let mut user = visitor();
    user.sees("zh 中").enter("zh").sees("en English").sees_no("master");
    user.press(KeyCode::Enter).sees("§5.1.1").sees_no("Lesson");
}
