//! `run` and `explain` summarise the loss of many masters.

#![allow(clippy::disallowed_types)] // it reads what is printed

use tempfile::TempDir;

use crate::support::program::{output, program};

const SCENARIO: &str = r#"
title = "Twenty-one of forty-four masters die"
end = "9s"

[cluster]
masters = 44
replicas-per-master = 1
config = { cluster-node-timeout = 2000 }
form = "nodes.conf"

[[step]]
at = "1s"
do.kill = "n1..n21"
"#;

#[test]
fn summarises_the_loss_of_many_masters() {
    let dir = TempDir::new().expect("a folder");
    let file = dir.path().join("many.toml");
    std::fs::write(&file, SCENARIO).expect("a file");
    let tell = |command: &str| output(program([command]).arg(&file)).out;

    let run = tell("run");
    assert!(
        run.contains("n1     is killed (kill -9)   and 20 more like this until 1.000s\n"),
        "{run}"
    );
    assert!(run.lines().count() < 200, "{} lines", run.lines().count());

    for text in [run, tell("explain")] {
        assert!(text.contains("21 masters were replaced, all that were lost\n"), "{text}");
        let row = |name: &str| {
            let line = text.lines().find(|l| l.trim_start().starts_with(name)).expect("a row");
            let numbers = line.trim_start()[name.len()..].split_whitespace().map(str::parse::<f64>);
            let mut numbers =
                numbers.collect::<Result<Vec<_>, _>>().expect("four times in ms, and how many");
            assert_eq!(numbers.pop(), Some(21.0), "{line}");
            numbers
        };
        let (silence, outage) = (row("silence"), row("whole outage"));
        assert!(silence.is_sorted() && outage.is_sorted());
        assert!(
            silence[0] > 1000.0 && outage[0] > silence[0] && outage[3] < 8000.0,
            "{silence:?} {outage:?}"
        );
        assert_eq!(text.matches(" was replaced by ").count(), 1, "only the slowest is told whole");
    }
}
