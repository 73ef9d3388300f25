//! Tests that send the same requests as the browser page.

mod answers;
mod captions;
mod coach;
mod comparison;
mod replay;
mod stage;

use serde_json::{Value, json};

use super::{Session, library, recording, source};
use engine::base::Lang;
use engine::trace::{Level, MODEL};
use scenario::built_in_lessons;

fn open(name: &str) -> Session {
    let source = source(&json!({"name": name})).expect("a scenario of the program");
    Session::open(source, None).expect("a scenario")
}

fn ask(session: &mut Session, question: Value) -> Value {
    session.ask(&question).unwrap_or_else(|why| panic!("{question}: {why}"))
}

fn formed(name: &str) -> Session {
    let mut session = open(name);
    form(&mut session);
    session
}

fn form(session: &mut Session) {
    while ask(session, json!({"do": "work", "events": 1000}))["formed"] != true {}
}

/// Simulates the run to completion.
fn finish(session: &mut Session) {
    while ask(session, json!({"do": "work", "events": 20_000}))["done"] != true {}
}

/// Asks for a frame until it is finished, as the page does.
fn see(session: &mut Session, t: u64) -> Value {
    loop {
        let frame = ask(session, json!({"do": "see", "t": t}));
        if frame["isUnfinished"] != true {
            return frame;
        }
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap_or_else(|| panic!("{list} is not a list"))
}

/// Whether a frame asks for a hundredth of real time, or less.
fn is_slow(frame: &Value) -> bool {
    let [simulated, real] = [0, 1].map(|index| frame["pace"]["speed"][index].as_u64());
    simulated.is_some_and(|simulated| real >= Some(100 * simulated))
}

/// Returns the role of a node on the stage.
fn role<'a>(frame: &'a Value, name: &str) -> &'a Value {
    let mut nodes = items(&frame["stage"]["shards"]).iter().flat_map(items);
    &nodes.find(|node| node["name"] == name).unwrap_or_else(|| panic!("{name} in {frame}"))["role"]
}

/// Follows a move of a lesson as the page does, and returns the time at which it ends.
fn follow(session: &mut Session, moved: &Value) -> u64 {
    let to = moved["to"].as_u64().expect("a time");
    form(session);
    if moved["from"] != to {
        ask(session, json!({"do": "press", "t": to}));
    }
    to
}

#[test]
fn warns_about_a_link_that_another_model_made() {
    let warning = |request: Value| {
        let source = source(&request).expect("a scenario of the program");
        let mut session = Session::open(source, None).expect("a scenario");
        ask(&mut session, json!({"do": "info"}))["warning"].clone()
    };
    let name = "cluster/sandbox";
    assert_eq!(warning(json!({"name": name})), Value::Null);
    assert_eq!(warning(json!({"name": name, "model": MODEL})), Value::Null);
    let text = warning(json!({"name": name, "model": 1}));
    assert!(text.as_str().is_some_and(|text| text.contains("may give a different run")), "{text}");
}

#[test]
fn ticks_off_the_steps_of_a_rehearsed_plan() {
    let mut session = formed("cluster/sandbox");
    let mut t = 3_000_000;
    ask(&mut session, json!({"do": "line", "t": 1_000_000, "line": "kill n5 n6"}));
    assert_eq!(see(&mut session, t)["hasTrouble"], true);
    ask(&mut session, json!({"do": "line", "t": t, "line": "advise"}));
    let next_line = |frame: Value| {
        frame["advice"].as_array()?.iter().find_map(|e| e["line"].as_str().map(String::from))
    };
    let mut lines = Vec::new();
    while let Some(line) = next_line(see(&mut session, t)) {
        assert!(!lines.contains(&line), "{line} is not ticked off");
        let reply = ask(&mut session, json!({"do": "line", "t": t, "line": line}));
        t = reply["done"].as_u64().expect("a time");
        lines.push(line);
    }
    assert_eq!(lines, ["start n5", "start n6"]);
    let end = see(&mut session, t + 15_000_000);
    assert_eq!(end["stage"]["status"][0]["text"], "healthy");
    assert_eq!(end["advice"], Value::Null);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn repeats_a_changed_run_from_its_actions() {
    let mut session = formed("cluster/sandbox");
    assert_eq!(ask(&mut session, json!({"do": "work", "events": 1000}))["done"], false);
    // The page can show the start of the run while the rest is still being simulated.
    let before = see(&mut session, 1_000_000);
    assert_eq!(before["stage"]["status"][0]["text"], "healthy");
    assert_eq!(role(&before, "n1"), "master");
    finish(&mut session);
    assert_eq!(see(&mut session, 1_000_000), before, "the same moment");

    let done = ask(&mut session, json!({"do": "line", "t": 1_000_000, "line": "kill n2"}));
    assert_eq!(done["info"]["current"], 1, "the original run is kept");
    let action = done["info"]["actions"][0].clone();
    assert_eq!(action[1], "kill n2");
    finish(&mut session);
    let after = see(&mut session, 60_000_000);
    let title = after["stage"]["timeline"]["title"]["forms"][0].to_string();
    assert!(title.contains("n5 replaced n2"), "{title}");
    assert_eq!(after["lesson"], "lessons/18-automatic-failover");

    // The pace leads from event to event, and is slow at the vote.
    let mut t = 2_000_000;
    loop {
        let frame = see(&mut session, t);
        if is_slow(&frame) {
            break;
        }
        let next = frame["pace"]["until"].as_u64().expect("a time");
        assert!(t < next && next < 20_000_000, "from {t} to {next}");
        t = next;
    }

    // The same action at the same time gives the same run.
    let mut other = open("cluster/sandbox");
    finish(&mut other);
    let t = action[0].as_i64().expect("a time") - 1;
    let again = ask(&mut other, json!({"do": "line", "t": t, "line": action[1]}));
    assert_eq!(again["info"]["actions"][0], action);
    finish(&mut other);
    // A challenge counts once it has been seen.
    see(&mut other, 60_000_000);
    let view = json!({"do": "see", "t": 9_000_000, "as": 2});
    assert_eq!(ask(&mut other, view.clone()), ask(&mut session, view));

    // The saved scenario contains the action.
    let saved = ask(&mut session, json!({"do": "save"}));
    let text = saved["text"].as_str().expect("a scenario");
    let read = scenario::parse("saved", text, "".as_ref()).expect("it can be read");
    assert_eq!(read.plan.steps.len(), session.plan.steps.len() + 1);

    // The original run is unchanged.
    assert_eq!(ask(&mut session, json!({"do": "branch", "branch": 0}))["actions"], json!([]));
    assert_eq!(role(&see(&mut session, 2_000_000), "n2"), "master");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_saved_scenario_includes_the_files_that_it_refers_to() {
    let mut named = open("cluster/chapter-cluster");
    finish(&mut named);
    let saved = ask(&mut named, json!({"do": "save"}));
    let read = scenario::parse("saved", saved["text"].as_str().expect("a scenario"), "".as_ref());
    let again =
        read.unwrap_or_else(|mistakes| panic!("{mistakes}")).run(named.seed, Level::Headline);
    assert_eq!(
        ask(&mut named, json!({"do": "digest"}))["digest"],
        again.world.trace.digest.to_string()
    );
}

#[test]
fn the_console_replies_and_explains_mistakes() {
    let mut session = open("cluster/chapter-cluster");
    finish(&mut session);
    ask(&mut session, json!({"do": "line", "t": 2_000_000, "line": "n2> CLUSTER KEYSLOT foo"}));
    finish(&mut session);
    let said = ask(&mut session, json!({"do": "console", "t": 3_000_000}));
    let said: Vec<&str> =
        said.as_array().into_iter().flatten().filter_map(|line| line[1].as_str()).collect();
    assert!(said.ends_with(&["n2> CLUSTER KEYSLOT foo", "(integer) 12182"]), "{said:?}");
    let slot = ask(&mut session, json!({"do": "line", "t": 0, "line": "slot foo"}));
    assert!(slot["print"].to_string().contains("foo is in slot 12182"), "{slot}");
    assert_eq!(
        ask(&mut session, json!({"do": "line", "t": 0, "line": "go 12.5"}))["go"],
        12_500_000
    );
    assert_eq!(ask(&mut session, json!({"do": "complete", "line": "ki"}))["line"], "kill ");
    for (line, part) in [("kill n9", "No node is named `n9`"), ("go soon", "is not a time")] {
        let why = session.ask(&json!({"do": "line", "t": 0, "line": line})).expect_err(line);
        assert!(why.to_string().contains(part), "{line}: {why}");
    }
    assert!(
        session.ask(&json!({"do": "dance"})).is_err()
            && session.ask(&json!({"do": "teach"})).is_err()
    );

    // The reply says when a slow command has finished.
    let wait = ask(&mut session, json!({"do": "line", "t": 2_500_000, "line": "n2> WAIT 5 700"}));
    let done = wait["done"].as_u64().expect("a time");
    assert!((3_200_000..3_400_000).contains(&done), "{done}");
}

#[test]
fn explains_what_is_wrong_with_a_scenario() {
    let wrong = |question: Value, part: &str| {
        let opened = source(&question).and_then(|s| Session::open(s, None));
        let why = opened.err().unwrap_or_else(|| panic!("{question} opens"));
        assert!(why.to_string().contains(part), "{why}");
    };
    wrong(json!({"name": "cluster/chapter-clustre"}), "Did you mean");
    wrong(json!({"name": "mine", "text": "title = 3"}), "mine:1");
    wrong(
        json!({"name": "cluster/chapter-cluster", "set": ["cluster-node-timeout"]}),
        "is not KEY=VALUE",
    );
    let set = json!({"name": "cluster/chapter-cluster", "set": ["cluster-node-timeout=2000"]});
    let _language = Lang::Zh.enter();
    let mut session = Session::open(source(&set).expect("a setting"), Some(3)).expect("a scenario");
    let info = ask(&mut session, json!({"do": "info"}));
    assert_eq!(info["seed"], 3);
    assert_eq!(session.plan.nodes[0].conf.cluster_node_timeout, 2000);
}

#[test]
fn enter_leads_through_a_lesson_to_the_next_one() {
    let mut session = open("lessons/06-hash-slots");
    let mut moved = ask(&mut session, json!({"do": "teach"}));
    let mut t = 0;
    for _ in 0..200 {
        if moved["isFinished"] == true {
            break;
        }
        if moved["hasMoved"] == true {
            t = follow(&mut session, &moved);
        }
        let card = see(&mut session, t)["card"].take();
        for block in items(&card["blocks"]) {
            if block["is_number"] == true {
                ask(&mut session, json!({"do": "press", "t": t, "input": {"type": "1"}}));
            }
            if block["kind"] == "code" && card["has_console"] == true {
                for line in items(&block["lines"]) {
                    let reply =
                        ask(&mut session, json!({"do": "line", "t": t, "line": line["text"]}));
                    t = reply["done"].as_u64().or(reply["go"].as_u64()).expect("a time");
                }
            }
        }
        moved = ask(&mut session, json!({"do": "press", "t": t, "input": "enter"}));
    }
    assert_eq!(moved["isFinished"], true);
    assert_eq!(moved["hasPassed"], true);
    assert_eq!(moved["next"], "lessons/07-distribution");
}

#[test]
fn a_blind_exercise_has_no_details_and_no_buttons() {
    let text = include_str!("../../../../scenarios/lessons/18-automatic-failover.toml");
    let text = text.replace("[lesson.exercise]\n", "[lesson.exercise]\nblind = true\n");
    let source = source(&json!({"name": "exam", "text": text})).expect("a scenario");
    let mut session = Session::open(source, None).expect("a scenario");
    let moved = ask(&mut session, json!({"do": "teach", "exercise": true}));
    assert_eq!(moved["info"]["blind"], true);
    let t = follow(&mut session, &moved);
    let frame = ask(&mut session, json!({"do": "see", "t": t, "node": 1, "as": 0}));
    assert_eq!(frame["stage"], see(&mut session, t)["stage"]);
    let bar = &frame["stage"]["bar"];
    for hidden in [&frame["actions"], &frame["guide"], &bar["marks"], &bar["stretches"]] {
        assert_eq!(*hidden, json!([]));
    }
    let events = ask(&mut session, json!({"do": "see", "t": t, "figure": "events"}));
    assert_eq!(events["stage"]["list"], Value::Null);
    assert_eq!(ask(&mut session, json!({"do": "moment", "t": t})), t + 1_000_000);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_recording_has_the_vote_in_slow_motion_and_stays_small() {
    let mut session = open("cluster/chapter-cluster");
    finish(&mut session);
    let text = recording::frames(&mut session, usize::MAX).expect("no limit");
    assert!(text.len() < 2_000_000, "{} bytes", text.len());
    let frames: Value = serde_json::from_str(&text).expect("JSON");
    assert!(items(&frames).iter().filter(|frame| is_slow(frame)).count() >= 10);
    assert!(items(&frames).iter().all(|frame| frame["actions"] == json!([])));
    assert_eq!(recording::frames(&mut session, 1000), None);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn lists_every_scenario_in_both_languages() {
    let en = library();
    let zh = Lang::Zh.scope(library);
    let all = en.as_array().expect("a list");
    assert!(
        all.len() > 60
            && all.iter().filter(|s| !s["lesson"].is_null()).count() == built_in_lessons().len()
    );
    assert!(all.iter().all(|s| source(&json!({"name": s["name"]})).is_ok()));
    assert_eq!(all[0]["lesson"], 1);
    let has_heading = |entry: &Value| entry["group"].as_str().is_some_and(|text| !text.is_ascii());
    assert!(items(&zh).iter().all(has_heading), "{zh}");
}
