//! The pace of a failover, on the player's own clock.

#![allow(clippy::disallowed_types)] // the seconds of a reader have decimals

use ratatui::crossterm::event::KeyCode;
use slotscope::scenario::lesson::Lang;

use super::session::Visitor;
use crate::support::sweep;

const FRAME_SECONDS: f64 = 0.1;

fn caption(user: &Visitor) -> String {
    let screen = user.screen();
    Vec::from_iter(screen.lines().filter_map(|row| row.strip_prefix(" ┃ "))).join(" ")
}

/// Returns the ports of the nodes in each row of the screen.
fn places_of_nodes(user: &Visitor) -> Vec<String> {
    let ports = |row: &str| row.split(" :").skip(1).flat_map(|it| it.chars().take(4)).collect();
    user.screen().lines().map(ports).collect()
}

/// Returns each caption before the final one, with the seconds for which it was shown.
fn captions_of_failover(user: &mut Visitor) -> Vec<(String, f64)> {
    let mut shown: Vec<(String, f64)> = Vec::new();
    let places = places_of_nodes(user);
    for _ in 0..1000 {
        let text = caption(user);
        assert_eq!(places_of_nodes(user), places, "{}", user.screen());
        if text.contains("Enter") {
            return shown;
        }
        match shown.last_mut() {
            Some((last, seconds)) if *last == text => *seconds += FRAME_SECONDS,
            _ => shown.push((text, FRAME_SECONDS)),
        }
        user.wait(FRAME_SECONDS);
    }
    panic!("the failover does not end: {shown:#?}");
}

/// Two Chinese characters count as a word.
fn words(text: &str) -> f64 {
    text.split_whitespace().map(|word| if word.is_ascii() { 1.0 } else { 0.5 }).sum()
}

#[test]
#[ignore = "slow: .ci/run long"]
fn each_caption_of_a_failover_can_be_read() {
    for (sandbox, terms) in [("cluster", ["PFAIL", "FAIL"]), ("sentinel", ["SDOWN", "ODOWN"])] {
        for (lang, delay) in sweep::every(2, [(Lang::En, 1.0), (Lang::En, 4.3), (Lang::Zh, 2.5)]) {
            let mut user = Visitor::new(lang, (80, 24));
            let shown = captions_of_failover(user.enter(sandbox).wait(delay).enter("kill n1"));
            let total: f64 = shown.iter().map(|(_, seconds)| seconds).sum();
            println!("{sandbox}, {lang:?}: {total:.1} s {shown:?}");
            assert!(total <= 45.0, "{total} s: {shown:#?}");
            for (text, seconds) in &shown {
                assert!(*seconds >= words(text) / 4.0, "{seconds} s: {text}");
                assert_eq!(text.matches(['.', '。']).count(), 2, "{text}");
            }
            for (term, (text, _)) in terms.into_iter().zip(&shown[1..3]) {
                assert!(text.contains(term), "{shown:#?}");
            }
            let last = caption(&user);
            assert_eq!(caption(user.wait(words(&last) / 4.0)), last);
        }
    }
}

#[test]
fn enter_goes_on_at_once() {
    let mut user = Visitor::new(Lang::En, (80, 24));
    user.enter("sentinel").enter("kill n1").wait(0.2).sees("enter go on");
    user.press(KeyCode::Enter).wait(1.5).sees("(SDOWN)");
    user.press(KeyCode::Enter).wait(0.2).sees("asks the other sentinels");
}

#[test]
fn the_heartbeat_moves_while_a_stop_explains_it() {
    let mut user = Visitor::new(Lang::En, (80, 24));
    user.enter("lessons").enter("17").press(KeyCode::Enter).until("timer for n1");
    let before = user.screen();
    let after = user.wait(1.0).screen();
    assert_ne!(after, before);
    assert_eq!(after.lines().next(), before.lines().next(), "the clock stands still");
}
