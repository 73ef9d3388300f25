//! Challenges and the review, through the requests of the page.

use serde_json::{Value, json};

use super::{ask, form, formed, items, see};
use crate::web::Session;

const SECOND: u64 = 1_000_000;

fn enter(session: &mut Session, t: u64, line: &str) -> Value {
    ask(session, json!({"do": "line", "t": t, "line": line}))
}

fn refusal(session: &mut Session, t: u64, line: &str) -> String {
    session.ask(&json!({"do": "line", "t": t, "line": line})).expect_err(line).to_string()
}

fn coach(session: &mut Session, t: u64) -> Value {
    see(session, t)["coach"].take()
}

/// Works on the reruns in small slices, and returns the finished menu.
fn finish_review(session: &mut Session) -> Value {
    let mut shown = Vec::new();
    loop {
        let menu = ask(session, json!({"do": "menu", "events": 500}));
        let Some(progress) = menu["progress"].as_u64() else {
            assert!(shown.is_sorted() && shown.len() > 30, "{shown:?}");
            return menu;
        };
        shown.push(progress);
    }
}

#[test]
fn a_challenge_is_announced_once_and_stays_reached() {
    let mut session = formed("cluster/sandbox");
    enter(&mut session, SECOND, "n4> cluster failover");
    assert_eq!(coach(&mut session, SECOND + 500_000)["score"], json!([0, 6]));
    let news = coach(&mut session, 3 * SECOND)["news"].take();
    assert_eq!(news, "✓ Challenge done (1 of 6): Replace a master with no outage");

    // Neither a rewind nor another branch takes it away, or announces it again.
    ask(&mut session, json!({"do": "branch", "branch": 0}));
    assert_eq!(coach(&mut session, 0)["score"], json!([1, 6]));
    ask(&mut session, json!({"do": "branch", "branch": 1}));
    assert_eq!(coach(&mut session, 3 * SECOND)["news"], Value::Null);

    enter(&mut session, 3 * SECOND, "challenges");
    let menu = coach(&mut session, 3 * SECOND)["menu"].take();
    let ticks = Vec::from_iter(items(&menu["rows"]).iter().map(|row| row["is_ticked"] == true));
    assert_eq!(ticks, [false, true, false, false, false, false]);
}

#[test]
fn the_sandbox_names_its_zones_only_for_their_challenge() {
    let mut session = formed("cluster/sandbox");
    let zone = |session: &mut Session| see(session, 0)["stage"]["shards"][0][0]["zone"].take();
    assert_eq!(zone(&mut session), "");
    enter(&mut session, 0, "challenges 6");
    assert_eq!(zone(&mut session), "zone a");

    // A caption names a zone that is down, so the stage does too.
    enter(&mut session, 0, "challenges 1");
    enter(&mut session, 0, "kill n2 n5");
    assert_eq!(see(&mut session, SECOND)["stage"]["shards"][0][0]["zone"], "zone a");
}

#[test]
fn replays_the_same_faults_with_a_change_that_helps() {
    let mut session = formed("sentinel/sandbox");
    assert!(refusal(&mut session, SECOND, "review").contains("nothing to review"));
    let own = enter(&mut session, SECOND, "kill n1")["info"].take();
    assert_eq!(coach(&mut session, SECOND + 500_000)["offersReview"], false);
    let t = 9 * SECOND;
    assert_eq!(coach(&mut session, t)["offersReview"], true);
    let own_frame = see(&mut session, t);

    enter(&mut session, t, "review");
    assert!(refusal(&mut session, t, "review 1").contains("no change to replay"));
    let menu = finish_review(&mut session);
    assert_eq!(menu["rows"][0]["text"], "down-after-milliseconds=1600ms");
    assert!(refusal(&mut session, t, "review 9").contains("no row `9`"));

    enter(&mut session, t, menu["pick"]["line"].as_str().expect("a line"));
    assert_ne!(ask(&mut session, json!({"do": "info"}))["compared"], Value::Null);
    ask(&mut session, json!({"do": "openCompared", "place": 1, "t": t}));
    form(&mut session);
    let status = |frame: Value| frame["stage"]["status"][0]["text"].clone();
    assert_eq!(status(see(&mut session, SECOND)), "healthy");
    assert_ne!(status(see(&mut session, SECOND + 100_000)), "healthy");
    let caption = see(&mut session, t)["guide"][0]["text"].to_string();
    let branch = session.branch();
    let outage = branch.accounts().totals(branch.current_timeline()).longest_outage();
    let outage = outage.expect("an outage").length().readable();
    let promise = format!("`down-after-milliseconds=1600ms`. Downtime: {outage}, not 6.");
    assert!(caption.contains(&promise), "{caption}");

    assert_eq!(enter(&mut session, t, "review back")["own"]["actions"], own["actions"]);
    assert_eq!(see(&mut session, t), own_frame);
}

#[test]
fn says_so_if_nothing_would_have_helped() {
    let mut session = formed("sentinel/sandbox");
    enter(&mut session, SECOND, "n1> client pause 1500 write");
    enter(&mut session, 4 * SECOND, "review");
    let menu = finish_review(&mut session);
    assert!(menu["intro"].to_string().contains("none clearly helped"), "{menu}");
    assert_eq!(menu["rows"], json!([]));
}

#[test]
fn a_lesson_has_neither_challenges_nor_a_review() {
    let mut session = formed("lessons/18-automatic-failover");
    ask(&mut session, json!({"do": "teach", "exercise": true}));
    form(&mut session);
    assert!(refusal(&mut session, 0, "review").contains("Only free play"));
    assert!(refusal(&mut session, 0, "challenges").contains("Only the two sandboxes"));
}
