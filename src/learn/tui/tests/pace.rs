//! The pace of a failover, on the player's own clock.

#![allow(clippy::disallowed_types)] // the seconds of a reader have decimals

use ratatui::crossterm::event::KeyCode;

use super::session::Visitor;
use crate::tui::lesson::wrap::width;
use engine::base::Lang;
use testkit::sweep;

const FRAME_SECONDS: f64 = 0.1;

fn caption(user: &Visitor) -> String {
    let screen = user.screen();
    Vec::from_iter(screen.lines().filter_map(|row| row.strip_prefix(" ┃ "))).join(" ")
}

/// Returns the row and the column of each node's port.
fn places_of_nodes(screen: &str) -> Vec<(usize, usize)> {
    let mut places = Vec::new();
    for (y, row) in screen.lines().enumerate() {
        let is_port = |(at, _): &(usize, &str)| row[at + 2..].starts_with(['2', '6', '7']);
        places
            .extend(row.match_indices(" :").filter(is_port).map(|(at, _)| (y, width(&row[..at]))));
    }
    places
}

/// Returns each caption before the final one, with the seconds for which it was shown. Checks that
/// no node moves, and that the picture below the clock is never still for more than a second.
fn captions_of_failover(user: &mut Visitor) -> Vec<(String, f64)> {
    let mut shown: Vec<(String, f64)> = Vec::new();
    let places = places_of_nodes(&user.screen());
    assert_eq!(places.len(), 6, "{}", user.screen());
    let mut pictures: Vec<String> = Vec::new();
    for _ in 0..1000 {
        let text = caption(user);
        let screen = user.screen();
        if text.contains("Enter") {
            let stills = pictures.chunk_by(|a, b| a == b);
            let longest = stills.max_by_key(|still| still.len()).expect("a frame");
            let seconds = longest.len() as f64 * FRAME_SECONDS;
            println!("still for at most {seconds:.1} s");
            assert!(seconds <= 1.0, "still for {seconds} s:\n{}", longest[0]);
            return shown;
        }
        assert_eq!(places_of_nodes(&screen), places, "{screen}");
        assert!(!screen.contains("Challenge done") || screen.contains("replaced n1"), "{screen}");
        pictures.push(Vec::from_iter(screen.lines().skip(1)).join("\n"));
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
        let visits = [
            (Lang::En, 1.0, (80, 24)),
            (Lang::En, 4.3, (80, 24)),
            (Lang::Zh, 2.5, (80, 24)),
            (Lang::En, 3.1, (160, 45)),
        ];
        for (lang, delay, size) in sweep::every(2, visits) {
            let _language = lang.enter();
            let mut user = Visitor::new(size);
            let shown = captions_of_failover(user.enter(sandbox).wait(delay).enter("kill n1"));
            let total: f64 = shown.iter().map(|(_, seconds)| seconds).sum();
            println!("{sandbox}, {lang:?}: {total:.1} s {shown:?}");
            assert!(total <= 40.0, "{total} s: {shown:#?}");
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
    let mut user = Visitor::new((80, 24));
    user.enter("sentinel").enter("kill n1").wait(0.2).sees("enter go on");
    user.press(KeyCode::Enter).wait(1.5).sees("(SDOWN)");
    user.press(KeyCode::Enter).wait(0.2).sees("asks the other sentinels");
}

#[test]
fn the_heartbeat_moves_while_a_stop_explains_it() {
    let mut user = Visitor::new((80, 24));
    user.enter("lessons").enter("17").press(KeyCode::Enter).until("timer for n1");
    let before = user.screen();
    let after = user.wait(1.0).screen();
    assert_ne!(after, before);
    assert_eq!(after.lines().next(), before.lines().next(), "the clock stands still");
}
