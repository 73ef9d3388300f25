//! Deployments in trouble: their JSON report, and texts whose rehearsals take long.

use serde_json::{Value, json};

use super::{NODES, QUICK, SENTINEL, incidents, json_of};
use crate::support::program::Output;

/// Runs the optimised `what-if --single`, for texts whose rehearsals take long.
fn rehearsed(input: &str, options: &[&str]) -> Output {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, input).expect("a file");
    let path = file.path().display().to_string();
    let words = [&["what-if", &path, "--single"], options].concat();
    let output = incidents::slotscope(words.into_iter().chain(QUICK.split(' ')));
    assert_eq!(output.code, Some(0), "{}", output.text());
    output
}

#[test]
fn json_has_the_trouble_and_the_question_in_english() {
    let options = format!("{QUICK} --lang zh");
    let troubled = json_of(&options, &NODES.replace(" 0-5460", " 0-41 43-5460"));
    assert_eq!(troubled["trouble"]["standing"], "outage");
    let notes = ["Clients cannot write to at least 1 slot.", "slot 42 has no owner"];
    assert_eq!(troubled["notes"], json!(notes));
    let healthy = json_of(&options, NODES);
    assert_eq!(healthy.get("trouble"), Some(&Value::Null));
    assert_eq!(healthy["question"]["url"], "redis://10.0.0.1:6379");
}

/// The table after the second master stopped to answer `seconds` ago. It has these flags.
fn down(flags: &str, seconds: i64) -> String {
    let since = 1_790_000_000_000 - seconds * 1000;
    let from = "10.0.0.2:6379@16379 master - 0 1790000000000 2 connected";
    NODES.replace(from, &format!("10.0.0.2:6379@16379 {flags} - {since} {since} 2 disconnected"))
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_survey_in_an_outage_counts_the_lost_master() {
    let input = down("master,fail", 2);
    rehearsed(&input, &["-v"]).has(&["10.0.0.2 has not replied", "5 single failures: 3 fatal"]);
    let output = rehearsed(&input, &["--format", "json"]);
    let all: Value = serde_json::from_str(&output.out).expect("JSON");
    assert_eq!(all["already_failing"], json!(["10.0.0.2:6379"]));
    assert_eq!(all["commands"], json!([]));
    // The two remaining masters, and the replica of the failed one.
    let fatal = super::formats::fatal(&all);
    assert_eq!(fatal, ["10.0.0.1:6379", "10.0.0.3:6379", "10.0.0.5:6379"]);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_tables_of_several_nodes_are_compared() {
    let cut = down("master,fail?", 60);
    let other = NODES
        .replace("myself,master", "master")
        .replace("10.0.0.6:6379@16379 slave", "10.0.0.6:6379@16379 myself,slave");
    let hosts: String =
        cut.lines().zip(other.lines()).map(|(a, b)| format!("a: {a}\nb: {b}\n")).collect();
    for input in [format!("--- a\n{cut}--- b\n{other}"), format!("{cut}{other}"), hosts] {
        let output = rehearsed(&input, &[]);
        output.has(&["10.0.0.1 gets no reply from 10.0.0.2, which runs"]);
        output.lacks(&["cluster failover"]);
    }
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_open_slots_are_left_alone_while_a_master_cannot_be_reached() {
    let open = " 0-5460 [100->-0202020202020202020202020202020202020202]\n";
    let output = rehearsed(&down("master,fail", 2).replacen(" 0-5460\n", open, 1), &[]);
    output.has(&["10.0.0.2 has not replied", "open migration of slot 100"]);
    output.lacks(&["--cluster fix", "cluster setslot"]);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_incomplete_replies_of_a_sentinel_get_a_warning() {
    let new = SENTINEL.replacen("\"master\"", "\"master,disconnected\"", 1);
    rehearsed(&new, &[]).has(&["only begun to watch 10.0.0.1:6379", "Ask it again in 10 s"]);
    let lost = SENTINEL.replacen("\"master\"", "\"s_down,master\"", 1);
    let (lone, _) = lost.split_once("name\n10.0.0.2").expect("a replica");
    rehearsed(lone, &[]).has(&["10.0.0.1 does not reply", "add the reply to `sentinel sentinels"]);
}
