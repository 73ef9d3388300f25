//! Rehearsed advice, as a user meets it: break something, ask, and type the steps on the screen.

use ratatui::crossterm::event::KeyCode;

use super::session::Visitor;
use engine::base::Lang;

const HEALTHY: &str = "The deployment is healthy.";

/// Returns the text of the guide in one line.
fn guide(user: &Visitor) -> String {
    let screen = user.screen();
    let rows: Vec<&str> = screen.lines().filter_map(|row| row.trim().strip_prefix("┃ ")).collect();
    rows.join(" ")
}

fn number_after(text: &str, words: &str) -> Option<u64> {
    let (_, rest) = text.split_once(words)?;
    rest.split(' ').next()?.replace(',', "").parse().ok()
}

fn lost(user: &Visitor) -> u64 {
    let screen = user.screen();
    let header = screen.lines().next().expect("a header");
    // The short form is "lost 49".
    let long = header.split_once(" writes lost").and_then(|(start, _)| start.rsplit(' ').next());
    long.and_then(|number| number.parse().ok()).or(number_after(header, "lost ")).unwrap_or(0)
}

/// Types the steps of the plan, and checks that it keeps its promises. Returns the lines typed,
/// and the number of writes that were lost meanwhile.
fn follow_plan(user: &mut Visitor) -> (Vec<String>, u64) {
    let advice = guide(user);
    assert!(advice.contains("all is healthy within"), "{advice}");
    let most_lost = number_after(&advice, "loses up to ").unwrap_or(0);
    let lost_before = lost(user);
    let mut typed = Vec::new();
    for _ in 0..300 {
        let screen = user.screen();
        let Some((_, step)) = screen.lines().find_map(|row| row.split_once("┃ ▶ ")) else {
            break;
        };
        if step.starts_with("wait ") || step.starts_with("repeat ") {
            user.wait(0.1);
        } else {
            user.type_in(step).press(KeyCode::Enter);
            typed.push(step.to_string());
        }
    }
    if user.screen().lines().next().is_some_and(|header| header.contains('‖')) {
        user.type_in(" ");
    }
    for _ in 0..60 {
        if user.screen().contains("The plan as of") {
            user.wait(0.5);
        }
    }
    user.enter("advise").sees(HEALTHY);
    let lost = lost(user) - lost_before;
    assert!(lost <= most_lost, "{lost} writes were lost:\n{advice}");
    assert_eq!(lost > 0, most_lost > 0, "{advice}");
    (typed, lost)
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn leads_a_cluster_without_a_majority_back_to_health() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0);
    // n4 misses the writes of the last second.
    user.enter("cut n4 from n1");
    user.wait(1.0);
    user.enter("kill n1 n2");
    user.wait(7.0).sees("advise what to do").enter("advise");
    user.sees("Clients cannot write").sees("too few nodes agree that the master");
    user.sees("Without a repair, it does not recover").sees("Do not start n1");
    let (typed, lost) = follow_plan(&mut user);
    assert!(typed.iter().any(|line| line == "n4> CLUSTER FAILOVER TAKEOVER"), "{typed:?}");
    assert!(lost > 0);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn leads_sentinels_without_a_quorum_back_to_health() {
    let mut user = Visitor::new((80, 24));
    user.open("sentinel/sandbox").wait(1.0);
    user.enter("kill n1 s1 s2");
    // The timeline says what is missing, and stays until the user asks.
    user.until("quorum: 1 of 2").wait(30.0).sees_no("Without a repair").sees("Type “advise”");
    user.enter("advise").until("Without a repair, it does not recover");
    let (typed, lost) = follow_plan(&mut user);
    assert_eq!(lost, 0);
    assert!(typed.iter().any(|line| line == "start s1"), "{typed:?}");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn nobody_has_to_ask_once_an_outage_without_a_failover_is_overdue() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0).enter("n1> CONFIG SET min-replicas-to-write 2");
    user.wait(5.0).sees_no("Without a repair").until("Without a repair, it does not recover");
}

#[test]
fn advice_lasts_until_the_user_does_something_else() {
    let _language = Lang::Zh.enter();
    let mut user = Visitor::new((80, 24));
    // A wide character is followed by an empty cell.
    let shows = |user: &Visitor, text: &str| user.screen().replace(' ', "").contains(text);
    user.enter("kill n5 n6");
    user.enter("advise");
    user.enter("n3> PING");
    assert!(shows(&user, "方案：") && shows(&user, "▶startn5"), "{}", user.screen());
    user.press(KeyCode::Tab).press(KeyCode::Enter).sees("✓ start n5");
    user.press(KeyCode::Tab).sees("> start n6▏").press(KeyCode::Esc);
    user.sees("▶ start n6").enter("pause n4");
    assert!(!shows(&user, "方案"), "{}", user.screen());
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_step_stays_open_while_its_command_fails() {
    let mut user = Visitor::new((80, 24));
    user.wait(1.0).enter("kill n1 n2");
    user.wait(7.0).enter("advise").until("┃ ▶ n");
    let screen = user.screen();
    let (_, step) = screen.lines().find_map(|row| row.split_once("┃ ▶ ")).expect("a step");
    let (node, _) = step.split_once("> ").expect("a command");
    // A connection that has subscribed refuses other commands.
    user.enter(&format!("{node}> HELLO 2")).enter(&format!("{node}> SUBSCRIBE news"));
    user.enter(step).sees(&format!("▶ {step}"));
    user.enter(&format!("{node}> RESET")).enter(step).sees_no(&format!("▶ {step}"));
    user.sees("The plan as of");
}

#[test]
fn advice_ends_with_esc_or_a_rewind() {
    let mut user = Visitor::new((80, 24));
    user.wait(2.0).enter("advise").sees(HEALTHY).press(KeyCode::Esc).sees_no(HEALTHY);
    user.enter("advise").sees(HEALTHY).press(KeyCode::Left).sees_no(HEALTHY);
}

#[test]
fn gives_no_advice_in_an_exercise() {
    let mut user = Visitor::new((80, 24));
    user.enter("lessons").type_in("19").press(KeyCode::Enter).ctrl('e').until("enter check");
    user.type_in("advise").press(KeyCode::Enter).sees("There is no advice in a lesson");
}
