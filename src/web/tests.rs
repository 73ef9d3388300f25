//! Tests that send the same requests as the browser page.

use serde_json::{Value, json};

use super::{Session, library, source};
use crate::base::Lang;
use crate::scenario::library::lessons;
use crate::trace::{Level, MODEL};

fn open(name: &str) -> Session {
    let source = source(&json!({"name": name})).expect("a scenario of the program");
    Session::open(source, None, Lang::En).expect("a scenario")
}

fn ask(d: &mut Session, question: Value) -> Value {
    d.ask(&question).unwrap_or_else(|why| panic!("{question}: {why}"))
}

/// Simulates the run to completion.
fn finish(d: &mut Session) {
    while ask(d, json!({"do": "work", "events": 20_000}))["counted"] != true {}
}

fn node<'a>(picture: &'a Value, name: &str) -> &'a Value {
    let nodes = picture["nodes"].as_array().expect("nodes");
    nodes.iter().find(|n| n["name"] == name).unwrap_or_else(|| panic!("{name} in {picture}"))
}

#[test]
fn warns_about_a_link_that_another_model_made() {
    let warning = |request: Value| {
        let source = source(&request).expect("a scenario of the program");
        let mut session = Session::open(source, None, Lang::En).expect("a scenario");
        ask(&mut session, json!({"do": "info"}))["warning"].clone()
    };
    let name = "cluster/sandbox";
    assert_eq!(warning(json!({"name": name})), Value::Null);
    assert_eq!(warning(json!({"name": name, "model": MODEL})), Value::Null);
    let text = warning(json!({"name": name, "model": MODEL - 1}));
    assert!(text.as_str().is_some_and(|text| text.contains("may give a different run")), "{text}");
}

#[test]
fn repeats_a_changed_run_from_its_actions() {
    let mut d = open("cluster/sandbox");
    while ask(&mut d, json!({"do": "work", "events": 1000}))["formed"] != true {}
    assert_eq!(ask(&mut d, json!({"do": "work", "events": 1000}))["done"], false);
    // The page can show the start of the run while the rest is still being simulated.
    let before = ask(&mut d, json!({"do": "see", "t": 1_000_000}));
    assert_eq!(
        (&before["health"], &node(&before, "n1")["role"]),
        (&json!("healthy"), &json!("master"))
    );
    finish(&mut d);
    assert_eq!(
        ask(&mut d, json!({"do": "see", "t": 1_000_000}))["nodes"],
        before["nodes"],
        "the same moment"
    );

    let done = ask(&mut d, json!({"do": "line", "t": 1_000_000, "line": "kill n2"}));
    assert_eq!(done["info"]["current"], 1, "the original run is kept");
    let action = done["info"]["actions"][0].clone();
    assert_eq!(action[1], "kill n2");
    finish(&mut d);
    let chart = ask(&mut d, json!({"do": "chart"}));
    let of_n2 = |f: &&Value| f["of"] == "n2";
    let failover =
        chart["failovers"].as_array().into_iter().flatten().find(of_n2).expect("it is replaced");
    assert!(failover["outage"].as_u64().is_some_and(|us| us > 1_000_000), "{failover}");
    let totals = ask(&mut d, json!({"do": "totals", "t": 60_000_000}));
    assert_ne!(totals[0]["takeovers"], totals[1]["takeovers"]);
    assert_eq!(totals[1]["outage"], failover["outage"], "the story and the comparison agree");

    // The same action at the same time gives the same run.
    let mut other = open("cluster/sandbox");
    finish(&mut other);
    let t = action[0].as_i64().expect("a time") - 1;
    let again = ask(&mut other, json!({"do": "line", "t": t, "line": action[1]}));
    assert_eq!(again["info"]["actions"][0], action);
    finish(&mut other);
    let see = json!({"do": "see", "t": 9_000_000, "as": 2});
    assert_eq!(ask(&mut other, see.clone()), ask(&mut d, see));
    assert_eq!(ask(&mut other, json!({"do": "chart"})), chart);

    // The saved scenario contains the action.
    let saved = ask(&mut d, json!({"do": "save"}));
    let text = saved["text"].as_str().expect("a scenario");
    let read = crate::scenario::parse("saved", text, "".as_ref()).expect("it can be read");
    assert_eq!(read.plan.steps.len(), d.plan.steps.len() + 1);

    // If a scenario refers to other files, the saved text includes their content.
    let mut named = open("cluster/chapter-cluster");
    finish(&mut named);
    let saved = ask(&mut named, json!({"do": "save"}));
    let read =
        crate::scenario::parse("saved", saved["text"].as_str().expect("a scenario"), "".as_ref());
    let again =
        read.unwrap_or_else(|mistakes| panic!("{mistakes}")).run(named.seed, Level::Headline);
    assert_eq!(
        ask(&mut named, json!({"do": "digest"}))["digest"],
        again.world.trace.digest.to_string()
    );

    // The original run is unchanged.
    assert_eq!(ask(&mut d, json!({"do": "branch", "branch": 0}))["actions"], json!([]));
    assert_eq!(node(&ask(&mut d, json!({"do": "see", "t": 2_000_000})), "n2")["process"], "up");
}

#[test]
fn the_console_replies_and_explains_mistakes() {
    let mut d = open("cluster/chapter-cluster");
    finish(&mut d);
    ask(&mut d, json!({"do": "line", "t": 2_000_000, "line": "n2> CLUSTER KEYSLOT foo"}));
    finish(&mut d);
    let said = ask(&mut d, json!({"do": "console", "t": 3_000_000}));
    let said: Vec<&str> =
        said.as_array().into_iter().flatten().filter_map(|line| line[2].as_str()).collect();
    assert!(said.ends_with(&["n2> CLUSTER KEYSLOT foo", "(integer) 12182"]), "{said:?}");
    assert_eq!(ask(&mut d, json!({"do": "line", "t": 0, "line": "slot foo"}))["slot"], 12182);
    assert_eq!(ask(&mut d, json!({"do": "line", "t": 0, "line": "go 12.5"}))["go"], 12_500_000);
    assert_eq!(ask(&mut d, json!({"do": "complete", "line": "ki"}))["line"], "kill ");
    for (line, part) in
        [("kill n9", "No node is named `n9`"), ("go soon", "is not a time"), ("", "`help`")]
    {
        let why = d.ask(&json!({"do": "line", "t": 0, "line": line})).expect_err(line);
        assert!(why.contains(part), "{line}: {why}");
    }
    assert!(d.ask(&json!({"do": "dance"})).is_err() && d.ask(&json!({"do": "exercise"})).is_err());
}

#[test]
fn explains_what_is_wrong_with_a_scenario() {
    let wrong = |question: Value, part: &str| {
        let opened = source(&question).and_then(|s| Session::open(s, None, Lang::En));
        let why = opened.err().unwrap_or_else(|| panic!("{question} opens"));
        assert!(why.contains(part), "{why}");
    };
    wrong(json!({"name": "cluster/chapter-clustre"}), "Did you mean");
    wrong(json!({"name": "mine", "text": "title = 3"}), "mine:1");
    wrong(
        json!({"name": "cluster/chapter-cluster", "set": ["cluster-node-timeout"]}),
        "is not KEY=VALUE",
    );
    let set = json!({"name": "cluster/chapter-cluster", "set": ["cluster-node-timeout=2000"]});
    let mut d =
        Session::open(source(&set).expect("a setting"), Some(3), Lang::Zh).expect("a scenario");
    let info = ask(&mut d, json!({"do": "info"}));
    assert_eq!(
        (&info["settings"]["cluster-node-timeout"], &info["seed"]),
        (&json!(2000), &json!(3))
    );
}

/// Plays only every fourth lesson. The terminal player's tests play all of them.
#[test]
fn lessons_can_be_answered_and_solved() {
    for (name, lesson) in lessons().into_iter().step_by(4) {
        let mut d = open(&name);
        let l = lesson.lesson.as_ref().expect("a lesson");
        let truths = l.truths(&lesson.plan, lesson.seed);
        for (i, truth) in truths.iter().enumerate() {
            use crate::scenario::lesson::exam::Truth;
            let given = match truth.expect("the run answers") {
                Truth::Choice(i) => i as u64,
                Truth::Number(n) => n,
            };
            let reply = ask(&mut d, json!({"do": "answer", "question": i, "given": given}));
            assert_eq!(reply["right"], true, "{name}, question {i}: {reply}");
        }
        ask(&mut d, json!({"do": "exercise"}));
        while ask(&mut d, json!({"do": "work", "events": 50_000}))["done"] != true {}
        for step in 0..l.exercise.solution.len() {
            ask(&mut d, json!({"do": "solve", "step": step}));
            while ask(&mut d, json!({"do": "work", "events": 50_000}))["done"] != true {}
        }
        let end = l.exercise.end.0;
        let found = ask(&mut d, json!({"do": "check", "t": end}));
        assert_eq!(found["ok"], true, "{name}: {found}");
        assert!(
            found["changed"].as_array().is_some_and(|all| !all.is_empty()),
            "{name}: nothing was changed"
        );
    }
}

#[test]
fn lists_every_scenario_in_both_languages() {
    let (en, zh) = (library(Lang::En), library(Lang::Zh));
    let all = en.as_array().expect("a list");
    assert!(
        all.len() > 60 && all.iter().filter(|s| !s["lesson"].is_null()).count() == lessons().len()
    );
    assert!(all.iter().all(|s| source(&json!({"name": s["name"]})).is_ok()));
    assert_ne!(en, zh);
}
