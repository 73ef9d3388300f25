//! A scenario's run bar, moments, questions and figures, through the requests of the page.

use serde_json::{Value, json};

use super::{ask, finish, form, items, see};
use crate::web::{Session, source};

const QUIZ: &str = r#"
title = "quiz"
end = "12s"

[cluster]
masters = 3
replicas-per-master = 1
config.cluster-node-timeout = "2s"

[[step]]
at = "100ms"
say = "As written."

[[step]]
at = "1s"
ask = { question = "Who votes?", answer = "Only masters." }

[[step]]
at = "2s"
do.kill = "n1"
"#;

fn quiz(set: &[&str]) -> Session {
    let source = source(&json!({"text": QUIZ, "set": set})).expect("a scenario");
    Session::open(source, None).expect("a scenario")
}

fn next_moment(session: &mut Session, t: u64) -> u64 {
    ask(session, json!({"do": "moment", "t": t})).as_u64().expect("a time")
}

fn guide(session: &mut Session, t: u64) -> String {
    see(session, t)["guide"].to_string()
}

#[test]
fn playback_stops_at_a_question_and_enter_answers_it() {
    let mut session = quiz(&[]);
    form(&mut session);
    assert!(guide(&mut session, 500_000).contains("As written."));
    let frame = ask(&mut session, json!({"do": "see", "since": 900_000, "t": 1_200_000}));
    assert_eq!((&frame["t"], &frame["isQuestion"]), (&json!(1_000_000), &json!(true)));
    assert!(!frame["guide"].to_string().contains("Only masters."));
    let answered = next_moment(&mut session, 1_000_000);
    assert!(guide(&mut session, answered).contains("Only masters."));
}

#[test]
fn a_changed_run_names_its_setting_and_drops_the_narration() {
    let mut session = quiz(&["cluster-node-timeout=3s"]);
    form(&mut session);
    let changes = ask(&mut session, json!({"do": "info"}))["changes"].to_string();
    assert!(changes.contains("cluster-node-timeout=3s"), "{changes}");
    assert!(!guide(&mut session, 500_000).contains("As written."));
    assert_eq!(see(&mut session, 1_000_000)["isQuestion"], false);
}

#[test]
fn the_moments_do_not_depend_on_how_far_the_run_is_known() {
    let moments = |session: &mut Session| {
        let mut all = vec![0];
        while let Some(&last) = all.last().filter(|&&last| last < 12_000_000) {
            all.push(next_moment(session, last));
        }
        all
    };
    let mut early = quiz(&[]);
    form(&mut early);
    let mut known = quiz(&[]);
    finish(&mut known);
    let all = moments(&mut known);
    assert!(all.len() > 6, "{all:?}");
    assert_eq!(moments(&mut early), all);
    assert_eq!(ask(&mut known, json!({"do": "moment", "t": all[5], "isBack": true})), all[4]);
}

#[test]
fn another_figure_leaves_the_map_and_the_cards() {
    let mut session = quiz(&[]);
    finish(&mut session);
    let t = 9_000_000;
    let failover = see(&mut session, t)["stage"].take();
    for figure in ["events", "beliefs", "packets", "node"] {
        let stage =
            ask(&mut session, json!({"do": "see", "t": t, "figure": figure}))["stage"].take();
        assert!(!items(&stage["list"]["rows"]).is_empty(), "{figure}");
        assert_eq!(stage["timeline"], Value::Null);
        for part in ["maps", "shards", "bar"] {
            assert_eq!(stage[part], failover[part], "{part} beside {figure}");
        }
    }
}
