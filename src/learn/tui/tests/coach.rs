//! Challenges, and the review of what would have helped, as a user meets them.

use ratatui::crossterm::event::KeyCode;

use super::session::Visitor;

#[test]
fn leads_from_the_first_screen_to_a_challenge() {
    let mut user = Visitor::new((80, 24));
    user.sees("^G challenges 0/6").sees(":7000").ctrl('g').sees("Challenges: 0 of 6 done");
    user.press(KeyCode::Down).sees("Ask its replica.").sees_no("FAILOVER");
    user.press(KeyCode::Enter).sees("Your goal: Replace a master").sees_no("FAILOVER");
    user.ctrl('g').press(KeyCode::Right).sees("n4> CLUSTER FAILOVER, and wait 2 s");
    // Typing closes the list.
    user.enter("n4> cluster failover").sees_no("Challenges:");
    user.until("✓ Challenge done (1 of 6): Replace a master with no outage").sees("● n4 master");
    user.enter("go 0").sees("challenges 1/6");
    user.enter("challenges").sees("✓ 2 Replace a master").sees("  1 Have a dead master");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn replays_the_faults_with_a_change_and_returns() {
    let mut user = Visitor::new((80, 24));
    user.ctrl('r').sees("There is nothing to review").sees_no("^R");
    user.enter("go 1");
    user.enter("kill n1");
    user.enter("go 12").sees("^R review");
    let own = user.screen().lines().next().expect("a header").to_string();

    user.ctrl('r').sees("Left alone, your run has").sees("1 cluster-node-timeout=1600ms");
    user.sees("if a master freezes").press(KeyCode::Enter);
    user.sees("Your run ─").sees("With cluster-node-timeout=1600ms ─").sees("So far");
    user.sees_no("original run").until("With the change: n1 is down");
    user.type_in("2").sees("Replay with cluster-node-timeout=1600ms. Downtime: ");
    // The user's own run had no new master before 7 s.
    user.enter("go 5").sees("copy of n2").sees("● n4");
    user.ctrl('r').sees("✓ 1 cluster-node-timeout").sees("Your own run").press(KeyCode::Esc);

    user.sees("Replay with").press(KeyCode::Esc).sees("n1 has been silent for 4.0 s");
    user.type_in("1").sees_no("Replay with").sees_no("● n4");
    user.type_in("|2").sees("Replay with").type_in("|");
    user.press(KeyCode::Esc).sees_no("Replay with").sees(&own);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_client_that_is_stuck_on_a_replica_gets_a_review() {
    let mut user = Visitor::new((120, 36));
    user.open("incidents/one-address");
    user.enter("go 12").sees("a replica answered READONLY").sees("^R review");
    user.enter("advise").sees("The servers are healthy, but shop cannot write.");
    user.ctrl('r').sees("stuck for 12.2 s").sees("client.reconnect-on-readonly=true");
}
