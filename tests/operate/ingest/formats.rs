//! The same failover gives the same report, whichever version, container runtime or log collector
//! has written its logs.

use std::fs;

use operate::Log;

use crate::support::program::{in_inputs, output, program};

/// The names and logs of a cluster that lost m1.
const LOGS: [(&str, &str); 3] = [
    ("m1", include_str!("../../fixtures/inputs/ingest/failover-72/m1.log")),
    ("m2", include_str!("../../fixtures/inputs/ingest/failover-72/m2.log")),
    ("r1", include_str!("../../fixtures/inputs/ingest/failover-72/r1.log")),
];

/// Returns the logs with each line rewritten. `NODE` in a new line becomes the name of its node.
fn rewritten(rewrite: impl Fn(&str) -> String) -> [Log; 3] {
    LOGS.map(|(name, text)| {
        let text: String = text.lines().map(|line| rewrite(line) + "\n").collect();
        Log { name: name.into(), text: text.replace("NODE", name) }
    })
}

fn report(logs: &[Log]) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    for log in logs {
        fs::write(folder.path().join(format!("{}.log", log.name)), &log.text).expect("written");
    }
    output(program(["ingest", "-v"]).arg(folder.path())).out
}

fn report_of_one_file(text: String) -> String {
    report(&[Log { name: "all".into(), text }])
}

fn original_report() -> String {
    let report = in_inputs("ingest", &["ingest", "-v", "failover-72"]).out;
    assert!(report.starts_with("r1 replaced m1"), "{report}");
    report
}

/// Returns the lines of a report, without those that it quotes from the logs.
fn unquoted(report: &str) -> Vec<&str> {
    report.lines().filter(|line| !line.starts_with("  > ")).collect()
}

#[test]
fn reads_the_logs_of_every_version() {
    let expected = original_report();
    let redis_70 = in_inputs("ingest", &["ingest", "-v", "failover-70"]).out;
    assert_eq!(unquoted(&redis_70), unquoted(&expected));

    let valkey = rewritten(|line| {
        line.replace("new master.", "new primary.")
            .replace(" ()", " (10.0.0.9:6379)")
            .replace("(rank #0, offset", "(rank #0, primary rank #0, offset")
            .replace("for epoch 9.", "for epoch 9, node config epoch is 1")
    });
    // Valkey may compose the election delay differently.
    let expected = expected.replace(" (500 fixed + 200 random)", "");
    assert_eq!(unquoted(&report(&valkey)), unquoted(&expected));
}

#[test]
fn takes_the_names_of_nodes_from_line_prefixes() {
    let expected = original_report();
    for prefix in [
        "NODE  | ",
        "\u{1b}[36mNODE  |\u{1b}[0m ",
        "[pod/NODE/redis] ",
        "[pod/NODE/redis] 2024-03-05T10:05:20.000000001Z ",
        "Mar 05 10:05:20 NODE redis-server[1]: ",
        "NODE.log:",
    ] {
        let texts = rewritten(|line| format!("{prefix}{line}")).map(|log| log.text);
        assert_eq!(report_of_one_file(texts.concat()), expected, "{prefix}");
    }
}

#[test]
fn takes_the_names_of_nodes_from_the_headers_of_tail() {
    let texts = LOGS.map(|(name, text)| format!("==> /logs/{name}.log <==\n{text}\n"));
    assert_eq!(report_of_one_file(texts.concat()), original_report());
}

#[test]
fn skips_text_around_each_line() {
    let expected = original_report();
    for template in [
        "2024-03-05T10:05:20.000000001Z LINE",
        "2024-03-05T10:05:20.000000001Z stdout F LINE",
        "> LINE",
        r#"{"log":"LINE\n","stream":"stdout","time":"2024-03-05T10:05:20Z"}"#,
    ] {
        let logs = rewritten(|line| template.replace("LINE", line));
        assert_eq!(report(&logs), expected, "{template}");
    }
}

#[test]
fn reads_exports_that_start_with_the_oldest_or_the_newest_line() {
    let expected = original_report();
    for template in [
        "NODE - LINE",
        r#""2024-03-05T10:05:20Z","NODE","redis","LINE""#,
        r#"2024-03-05T10:05:20Z {container="redis", pod="NODE"} LINE"#,
    ] {
        let logs = rewritten(|line| template.replace("LINE", line));
        let mut lines: Vec<&str> = logs.iter().flat_map(|log| log.text.lines()).collect();
        lines.sort_by_key(|&line| line.split_once("05 Mar").map(|(_, time)| time));
        assert_eq!(report_of_one_file(lines.join("\n")), expected, "{template}");
        lines.reverse();
        assert_eq!(report_of_one_file(lines.join("\n")), expected, "reversed: {template}");
    }
}

#[test]
fn reads_every_time_format() {
    let expected = original_report();
    let iso = rewritten(|line| {
        let line = line.replacen("05 Mar 2024 ", "2024-03-05T", 1);
        let (time, message) = line.split_at(line.find(['*', '#']).expect("a level"));
        format!("{}+01:00 {message}", time.trim_end())
    });
    assert_eq!(report(&iso), expected);

    // Logs have no years up to Redis 4.0 and no roles up to 2.8.
    let expected = expected.replace("05 Mar 2024", "05 Mar");
    assert_eq!(report(&rewritten(|line| line.replace(" 2024", ""))), expected);
    let without_roles = rewritten(|line| {
        let (pid, rest) = line.split_once(':').expect("a pid");
        let (_role, rest) = rest.split_once(' ').expect("a role");
        format!("[{pid}] {}", rest.replace(" 2024", ""))
    });
    assert_eq!(report(&without_roles), expected);
}
