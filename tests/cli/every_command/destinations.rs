//! A command checks all its outputs before it runs or writes anything.

use std::fs;

use tempfile::TempDir;

use super::SMALL;
use crate::support::files::symlink;
use crate::support::program::{Output, output, program};

const APP: &str = "client = [{ kind = 'app' }]";
const SESSION: &str = "client = [{ kind = 'outside', session = 'session' }]";

fn folder() -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name);
    fs::write(path("s.toml"), SMALL).expect("a file");
    fs::write(path("app.toml"), format!("{APP}{SMALL}")).expect("a file");
    fs::write(path("replay.toml"), format!("{SESSION}{SMALL}")).expect("a file");
    fs::write(path("session"), "# slotscope session 1\n0.000001 1 > ping\n").expect("a file");
    symlink("a", path("to-a")).expect("a link");
    symlink(".", path("here")).expect("a link");
    folder
}

fn run(folder: &TempDir, line: &str) -> Output {
    output(program(line.split(' ')).current_dir(folder))
}

#[track_caller]
fn assert_refused(line: &str, why: &str) {
    let folder = folder();
    let count_entries = || fs::read_dir(&folder).expect("a folder").count();
    let entries = count_entries();
    let refused = run(&folder, line);
    assert_eq!((refused.code, refused.out.as_str()), (Some(2), ""), "{line}: {}", refused.err);
    refused.has(&[why]);
    assert_eq!(count_entries(), entries, "{line} has written something");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn two_outputs_cannot_share_a_path() {
    for line in [
        "run app.toml --trace a --svg a",
        "run app.toml --trace a --svg ./a",
        "run app.toml --trace a --svg to-a",
        "run app.toml --trace a --svg here/here/a",
        "run s.toml --trace a --log new/../a",
        "run s.toml --trace a --log a/logs",
        "run s.toml --trace logs/n1.log --log logs",
        "lab s.toml --svg a --html a",
        "lab s.toml --html d/report.html --out d",
        "lab s.toml --svg d/experiment.json --out d",
        "what-if s.toml --script a --save a",
        "export s.toml --svg a --html a",
        "export s.toml --svg - --cast -",
        "export s.toml --svg - --html /dev/stdout",
        "export s.toml --html d/index.html --site d",
        "export s.toml --svg d/n1/redis.conf --deploy d",
        "export s.toml --svg a --animation a",
    ] {
        assert_refused(line, "would write there");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_output_that_cannot_be_made_is_refused() {
    for line in [
        "run s.toml --log",
        "explain s.toml --report",
        "explain s.toml --save",
        "lab s.toml --out",
        "hunt s.toml --report",
        "verify s.toml --out",
        "export s.toml --svg a --deploy",
        "export s.toml --svg a --html",
    ] {
        assert_refused(&format!("{line} s.toml/x"), "s.toml/x: cannot be written");
    }
    assert_refused("explain s.toml --report session", "session: cannot be written");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_output_that_the_scenario_cannot_give_is_refused() {
    assert_refused("run s.toml --trace a --svg b", "the scenario has no requests to draw");
    assert_refused("explain replay.toml --save a", "replay.toml: cannot be written");
    assert_refused("explain replay.toml --report a", "replay.toml: cannot be written");
    assert_refused("export replay.toml --svg a --site b", "refers to other files");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn outputs_may_share_a_new_folder_or_be_discarded() {
    for (line, file) in [
        ("run s.toml --log d/logs --trace d/a", "d/a"),
        ("lab s.toml --trials 1 --out d --svg d/a", "d/a"),
        ("export s.toml --deploy d --svg d/a", "d/a"),
        ("run app.toml --trace /dev/null --svg /dev/null --log d", "d/n1.log"),
    ] {
        let folder = folder();
        let written = run(&folder, line);
        assert_eq!(written.code, Some(0), "{line}: {}", written.text());
        assert!(folder.path().join(file).is_file(), "{line}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_shard_says_that_it_draws_no_chart() {
    run(&folder(), "lab s.toml --trials 1 --out d --shard 1/2 --svg a")
        .has(&["writes no report, so --svg"]);
}
