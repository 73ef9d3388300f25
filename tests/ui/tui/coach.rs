//! Challenges, and the review of what would have helped, as a user meets them.

use ratatui::crossterm::event::KeyCode;
use slotscope::scenario::lesson::Lang;

use super::session::Visitor;

#[test]
fn leads_from_the_first_screen_to_a_challenge() {
    let mut v = Visitor::new(Lang::En, (80, 24));
    v.sees("^G challenges 0/6").sees(":7000").ctrl('g').sees("Challenges: 0 of 6 done");
    v.press(KeyCode::Down).sees("Ask its replica.").sees_no("FAILOVER");
    v.press(KeyCode::Enter).sees("n4> CLUSTER FAILOVER, and wait 2 s");
    // Typing closes the list.
    v.enter("n4> cluster failover").sees_no("Challenges:");
    v.until("✓ Challenge done (1 of 6): Replace a master with no outage").sees("● n4 master");
    v.enter("go 0").sees("challenges 1/6");
    v.enter("challenges").sees("✓ 2 Replace a master").sees("  1 Have a dead master");
}

#[test]
fn replays_the_faults_with_a_change_and_returns() {
    let mut v = Visitor::new(Lang::En, (80, 24));
    v.ctrl('r').sees("There is nothing to review").sees_no("^R");
    v.enter("go 1");
    v.enter("kill n1");
    v.enter("go 12").sees("^R review");
    let own = v.screen().lines().next().expect("a header").to_string();

    v.ctrl('r').sees("Left alone, your run has").sees("1 cluster-node-timeout=1600ms");
    v.sees("Price: a pause of 1.60 s").press(KeyCode::Enter);
    v.sees("Replay with cluster-node-timeout=1600ms. Downtime: ").sees("healthy");
    v.until("n1 is down").sees("Replay with");
    // The user's own run had no new master before 7 s.
    v.enter("go 5").sees("copy of n2").sees("● n4");

    v.ctrl('r').sees("✓ 1 cluster-node-timeout").sees("Your own run").press(KeyCode::Esc);
    v.sees("Replay with").press(KeyCode::Esc).sees_no("Replay with").sees(&own);
}
