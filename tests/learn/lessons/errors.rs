//! Mistakes in the file of a lesson, and the errors that explain them.

use std::path::Path;

use scenario::{MainFigure, SPEEDS, Scenario};

use super::lesson_of;
use testkit::lesson::{SMALL, changed};

/// An edit of a valid lesson, and a part of the error that it must cause.
struct Mistake {
    replace: &'static str,
    by: &'static str,
    error: &'static str,
}

fn parse(text: &str) -> Result<Scenario, String> {
    scenario::parse("lesson.toml", text, Path::new("")).map_err(|errors| errors.to_string())
}

/// Checks that a lesson is rejected with the name of its file and these words.
#[track_caller]
fn assert_rejected(text: &str, parts: &[&str]) {
    let errors = parse(text).expect_err("a mistake");
    assert!(errors.contains("lesson.toml:"), "{errors}");
    for part in parts {
        assert!(errors.contains(part), "no `{part}` in {errors}");
    }
}

/// Returns [`SMALL`] with another text, which has these keys.
fn with_text(keys: &str) -> String {
    format!(
        r#"{SMALL}
        [[lesson.say]]
        at = "6s"
        text = {{ en = "so", zh = "是" }}
        {keys}
        "#
    )
}

#[test]
fn warns_of_an_expectation_in_a_step_of_the_exercise() {
    let text = changed(&[(r#""500ms", do.kill = "n6""#, r#""500ms", expect.role.n1 = "down""#)]);
    let notes = parse(&text).expect("a lesson").notes;
    assert!(notes.iter().any(|note| note.starts_with("`expect` is not checked")), "{notes:?}");
}

#[test]
fn rejects_a_text_without_a_translation() {
    assert_rejected(&changed(&[(r#", zh = "小""#, "")]), &["`title` has no `zh`"]);
}

#[test]
fn a_text_chooses_what_is_shown_and_a_note_names_its_section() {
    let text = with_text(
        r#"
        panel = "Health"
        node = "n1"
        speed = "1/100"
        [[lesson.note]]
        section = "5.6.1"
        text = { en = "so", zh = "是" }
        "#,
    );
    let scenario = parse(&text).unwrap_or_else(|errors| panic!("{errors}"));
    let lesson = lesson_of(&scenario);
    let shown = lesson.says.last().expect("a text").shown;
    assert_eq!(shown.figure, MainFigure::Node);
    assert_eq!(shown.node, Some(0));
    assert_eq!(shown.speed.map(|i| SPEEDS[i]), Some((1, 100)));
    assert_eq!(lesson.notes.last().expect("a note").section, "5.6.1");
}

#[test]
fn rejects_unknown_panels_nodes_and_speeds() {
    assert_rejected(
        &with_text("panel = 'evnts'"),
        &["no figure `evnts`", "did you mean `events`?"],
    );
    assert_rejected(&with_text("node = 'n99'"), &["no node `n99`", "n1"]);
    assert_rejected(&with_text("speed = '1/3'"), &["no speed `1/3`", "1/1000, 1/500"]);
    assert_rejected(&with_text("speed = 3"), &["no speed `3`", "1, 2, 5"]);
}

#[test]
fn rejects_a_note_without_a_section() {
    let text = format!(
        r#"{SMALL}
        [[lesson.note]]
        text = {{ en = "so", zh = "是" }}
        "#
    );
    assert_rejected(&text, &["missing key `section`", r#"section = "5.6.1""#]);
}

#[test]
fn explains_errors_in_pointers_dials_bugs_and_goals() {
    let mistakes = [
        Mistake {
            replace: r#"points = "slots""#,
            by: r#"points = ["n1", "wal"]"#,
            error: "did you mean `wall`?",
        },
        Mistake {
            replace: r#"points = "slots""#,
            by: r#"points = "view n9""#,
            error: "there is no node `n9`",
        },
        Mistake { replace: r#"first = "cart","#, by: "", error: "missing key `first`" },
        Mistake {
            replace: r#"setting = "cluster-node-timeout"#,
            by: r#"setting = "cluster-node-timeuot"#,
            error: "did you mean",
        },
        Mistake {
            replace: "start = 1000",
            by: "start = 1000\nalso = [\"quorum\"]",
            error: "is not KEY=VALUE",
        },
        Mistake { replace: "start = 1000", by: "start = 3", error: "there is no value `3`" },
        Mistake {
            replace: "values = [1000, 60000]",
            by: "values = [1000]",
            error: "2 to 7 entries, not 1",
        },
        Mistake {
            replace: "wrong = 'print",
            by: "wrong = 'say",
            error: "these lines appear 0 times",
        },
        Mistake {
            replace: r#""n1> PING""#,
            by: r#""ping n1""#,
            error: "a script cannot do `ping n1`",
        },
        Mistake { replace: r#""n1> PING""#, by: r#""n9> PING""#, error: "there is no node `n9`" },
        Mistake {
            replace: r#""sleep 0.2""#,
            by: r#""sleep 0.9""#,
            error: "the script is checked before it ends",
        },
        Mistake {
            replace: r#""sleep 0.2""#,
            by: r#""sleep long""#,
            error: "a script cannot sleep `long`",
        },
        Mistake {
            replace: r#"goal = { en = "One"#,
            by: r#"gaol = { en = "One"#,
            error: "did you mean `goal`?",
        },
        Mistake { replace: r#"goal = { en = "One"#, by: "# ", error: "missing key `goal`" },
        Mistake { replace: "sent = {", by: "is = 2\nsent = {", error: "missing key `number`" },
        Mistake {
            replace: "sent = {",
            by: "prints = \"x\"\nsent = {",
            error: "an exercise has none",
        },
        Mistake {
            replace: "sent = {",
            by: "at = \"3s\"\nsent = {",
            error: "ends before this time",
        },
        Mistake {
            replace: "sent = {",
            by: "at = \"2s\"\nby = \"2s\"\nsent = {",
            error: "`at` or `by`, not both",
        },
        Mistake {
            replace: "role.n4 = ",
            by: "at = \"1s\", role.n4 = ",
            error: "only the goal of an exercise has a time",
        },
        Mistake { replace: "blind = false", by: "deadline = \"3s\"", error: "its `end` is 2s" },
        Mistake {
            replace: r#"pause = "1s""#,
            by: r#"pause = "1500ms""#,
            error: "earlier than the pause",
        },
    ];
    for Mistake { replace, by, error } in mistakes {
        let errors = parse(&changed(&[(replace, by)])).expect_err(by);
        assert!(errors.contains(error), "no `{error}` in {errors}");
    }
}

#[test]
fn explains_each_error_in_an_incident_once() {
    let exam = include_str!("../../../scenarios/lessons/23-exam.toml");
    let mistakes = [
        Mistake {
            replace: r#"do.pause = "$master""#,
            by: r#"do.pause = "$mister""#,
            error: "there is no node `$mister`",
        },
        Mistake {
            replace: r#"do.pause = "$sentinel""#,
            by: r#"do.pause = "s9""#,
            error: "there is no node `s9`",
        },
        Mistake {
            replace: r#"group = "keys""#,
            by: r#"group = "fourth""#,
            error: "4 groups of faults need 4 places",
        },
        Mistake {
            replace: r#"group = "keys""#,
            by: r#"gruop = "keys""#,
            error: "did you mean `group`?",
        },
        Mistake { replace: r#", lacks = "OOM""#, by: "", error: "missing key `contains`" },
        Mistake {
            replace: r#""25s", do.heal"#,
            by: r#""5s", do.heal"#,
            error: "earlier than the pause",
        },
    ];
    for Mistake { replace, by, error } in mistakes {
        let errors = parse(&exam.replacen(replace, by, 1)).expect_err(by);
        assert_eq!(errors.matches(error).count(), 1, "`{error}` in {errors}");
    }
}
