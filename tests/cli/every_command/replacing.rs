//! An output replaces only an empty file, or an earlier output of its kind.

use std::any::TypeId;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::SMALL;
use crate::support::files::{root, symlink};
use crate::support::program::{Output, output, program};

/// The options and arguments with a path that is only read.
const INPUTS: &str = "
    bench LISTS, bench --keys, bench --nodes, lab budget --server, learn LESSON,
    explain FILE, explain --server, explain --verify, export FILE,
    hunt FILE, hunt --known, hunt --server, hunt --verify, ingest LOGS,
    lab FILES, lab --server, lab budget FILE, lab merge DIRS,
    lab no-return FILE, lab versions FILE, lessons NAMES, lessons --replay, new --from,
    play FILE, run FILE, run --server, serve FILE, serve --server,
    slot --groups, slot --keys, slot --nodes, verify FILE, verify --compare, verify --server,
    what-if NODES, what-if --hosts";

/// Each row has an option, and the other words of a command that writes its output. A third part
/// has the files that it writes, if `out` is not the only one.
const DERIVED: &[&str] = &[
    "play --picture | s.toml",
    "learn --picture | 1",
    "lessons --svg | 1",
    "run --trace | s.toml",
    "run --svg | s.toml",
    "run --log | s.toml | out/n1.log",
    "export --html | s.toml",
    "export --site | s.toml | out/index.html out/engine.js",
    "export --svg | s.toml",
    "export --cast | s.toml",
    "export --animation | s.toml",
    "lab --svg | s.toml --trials 1",
    "lab --html | s.toml --trials 1",
    "lab --out | s.toml --trials 1 --resume | out/report.txt out/report.json out/report.html \
     out/trials.csv out/experiment.json out/trials-0-of-1.jsonl",
    "verify --report | old/S1.toml --simulated 2 --compare old/recording.json | out out.kill.svg",
    "lab merge --svg | old/shard0 old/shard1",
    "lab merge --html | old/shard0 old/shard1",
    "lab budget --svg | s.toml --trials 2 --timeouts 1s --limit 1000",
    "lab versions --svg | s.toml --trials 1 --versions redis-7.0,redis-7.2",
    "lab no-return --svg | s.toml 'n_failovers > 0' --branches 2 --points 2",
    "ingest --trace | old/logs",
    "slot --svg | --keys old/keys.txt",
    "bench --svg | old/keys.txt --kernel portable",
    "hunt --report | s.toml --seeds 1..1 --faults kill | out/seeds.jsonl out/runs.jsonl \
     out/search.json",
    "serve --install-shims | | out/redis-server out/redis-sentinel",
];

const DERIVED_FROM_SERVERS: &[&str] = &[
    "explain --log | s.toml --server redis-server | out/n1.log",
    "lab --log | s.toml --trials 1 --server redis-server | out/seed-1/n1.log",
    "verify --table | --all --only aimed/killed-save-keeps-old-dump --trials 3 --simulated 40",
    "verify --out | s.toml --trials 1 --simulated 2 --resume | out/experiment.json \
     out/trials-0-of-1.jsonl",
];

const USERS_WORK: &[&str] = &[
    "new OUT |",
    "scenarios --save | chapter-cluster | out/chapter-cluster.toml out/conf/7000.conf",
    "export --deploy | s.toml | out/deploy.sh out/n1/redis.conf out/n1/nodes.conf",
    "explain --save | old/stuck.toml",
    "explain --report | old/hunt.toml | out/scenario.toml out/reproduce.sh out/report.md",
    "what-if --save | old/replies/sentinel-healthy.txt --single --trials 1",
    "what-if --script | old/replies/sentinel-healthy.txt --single --trials 1",
    "hunt --save | old/search.toml --seeds 8..8",
];

const REDIS_CONF: &str = "port 7000\ncluster-enabled yes\n";
const REAL_LOG: &str = include_str!("../../fixtures/oracle/example_S2_nt2000/lag/n1.log");

/// A row of the tables above.
struct Writer {
    option: &'static str,
    line: String,
    files: Vec<&'static str>,
}

fn writers(rows: &[&'static str]) -> Vec<Writer> {
    let mut writers = Vec::new();
    for row in rows {
        let parts = Vec::from_iter(row.split('|').map(str::trim));
        let (command, name) = parts[0].rsplit_once(' ').expect("a command and an option");
        let flag = if name.starts_with("--") { name } else { "" };
        writers.push(Writer {
            option: parts[0],
            line: format!("{command} {} {flag} out", parts[1]),
            files: parts.get(2).unwrap_or(&"out").split_whitespace().collect(),
        });
    }
    writers
}

fn folder() -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    put(&folder, "s.toml", &format!("client = [{{ kind = 'app', rate = 5 }}]{SMALL}"));
    symlink(root().join("tests/fixtures/released/4"), folder.path().join("old")).expect("a link");
    folder
}

fn put(folder: &TempDir, name: &str, text: &str) {
    let path = folder.path().join(name);
    fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
    fs::write(path, text).expect("a file");
}

fn has(folder: &TempDir, name: &str, text: &str) -> bool {
    fs::read(folder.path().join(name)).is_ok_and(|bytes| bytes == text.as_bytes())
}

fn run(folder: &TempDir, line: &str) -> Output {
    output(program(shlex::split(line).expect("closed quotes")).current_dir(folder))
}

/// Returns false if the program cannot write this output, because it has no WebAssembly.
#[track_caller]
fn writes(folder: &TempDir, line: &str) -> bool {
    let ran = run(folder, line);
    if ran.err.contains("built without the WebAssembly") {
        return false;
    }
    assert!(matches!(ran.code, Some(0 | 1 | 3)), "{line}: {}", ran.text());
    assert!(folder.path().join("out").exists(), "{line}: {}", ran.text());
    true
}

#[track_caller]
fn assert_keeps(line: &str, file: &str, text: &str) {
    let folder = folder();
    put(&folder, file, text);
    let refused = run(&folder, line);
    assert_eq!((refused.code, refused.out.as_str()), (Some(2), ""), "{line}: {}", refused.err);
    assert!(refused.err.contains(file), "{line} has another error: {}", refused.err);
    assert!(has(&folder, file, text), "{line} has changed {file}");
}

fn assert_keep_users_files(rows: &[&'static str]) {
    for Writer { line, files, .. } in writers(rows) {
        for file in files {
            for text in [SMALL, REAL_LOG, REDIS_CONF] {
                assert_keeps(&line, file, text);
            }
        }
    }
}

fn assert_write_twice(rows: &[&'static str]) {
    for Writer { line, files, .. } in writers(rows) {
        let folder = folder();
        put(&folder, files[0], "");
        if files[0].ends_with(".json") {
            // An experiment without its description cannot be resumed.
            fs::remove_file(folder.path().join(files[0])).expect("a file");
        }
        if writes(&folder, &line) {
            writes(&folder, &line);
        }
    }
}

fn path_options(command: &clap::Command, path: &str, found: &mut BTreeSet<String>) {
    for argument in command.get_arguments() {
        if argument.get_value_parser().type_id() == TypeId::of::<PathBuf>() {
            let position = || argument.get_id().as_str().to_uppercase();
            let name = argument.get_long().map_or_else(position, |long| format!("--{long}"));
            found.insert(format!("{path} {name}"));
        }
    }
    for below in command.get_subcommands() {
        path_options(below, format!("{path} {}", below.get_name()).trim(), found);
    }
}

#[test]
fn every_option_with_a_path_is_an_input_or_a_tested_output() {
    let mut defined = BTreeSet::new();
    path_options(&slotscope::internal::command(), "", &mut defined);
    let outputs = writers(&[DERIVED, DERIVED_FROM_SERVERS, USERS_WORK].concat());
    let inputs = INPUTS.split(',').map(str::trim);
    let listed = outputs.iter().map(|writer| writer.option).chain(inputs).map(String::from);
    let listed = BTreeSet::from_iter(listed);
    let differing = Vec::from_iter(defined.symmetric_difference(&listed));
    assert!(differing.is_empty(), "The tables of this file are outdated: {differing:?}");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn derived_outputs_keep_a_scenario_a_log_and_a_configuration() {
    assert_keep_users_files(DERIVED);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn saved_work_keeps_a_scenario_a_log_and_a_configuration() {
    assert_keep_users_files(USERS_WORK);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn derived_outputs_replace_an_empty_file_and_then_themselves() {
    assert_write_twice(DERIVED);
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn outputs_of_real_servers_follow_the_rule() {
    assert_keep_users_files(DERIVED_FROM_SERVERS);
    assert_write_twice(DERIVED_FROM_SERVERS);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn saved_work_is_replaced_only_with_force() {
    for Writer { line, files, .. } in writers(USERS_WORK) {
        let folder = folder();
        writes(&folder, &line);
        let saved = fs::read_to_string(folder.path().join(files[0])).expect(files[0]);
        let edited = saved + "# edited\n";
        put(&folder, files[0], &edited);
        assert_eq!(run(&folder, &line).code, Some(2), "{line}");
        assert!(has(&folder, files[0], &edited), "{line}");
        writes(&folder, &format!("{line} --force"));
        assert!(!has(&folder, files[0], &edited), "{line}");
    }
}

#[test]
fn outputs_of_other_programs_are_kept() {
    let drawing = include_str!("../../../book/src/images/zone-loss.svg");
    let page = "<!doctype html>\n<html lang=\"en\"><title>Notes on Slotscope 1</title></html>\n";
    let cast = "{\"version\": 2, \"width\": 80, \"height\": 24, \"timestamp\": 1}\n\
                [0.1, \"o\", \"\\u001b[?25l\\u001b[2J\"]\n";
    assert_keeps("run s.toml --svg out", "out", drawing);
    assert_keeps("run s.toml --svg out", "out", "<svg width=\"9\" height=\"9\"></svg>\n");
    assert_keeps("lab s.toml --html out", "out", page);
    assert_keeps("export s.toml --cast out", "out", cast);
    assert_keeps("run s.toml --trace out", "out", "{\"time_us\":1,\"message\":\"mine\"}\n");
}

#[test]
fn an_output_of_another_kind_is_replaced_only_with_force() {
    let folder = folder();
    writes(&folder, "run s.toml --trace out");
    let refused = run(&folder, "run s.toml --svg out");
    assert_eq!(refused.code, Some(2));
    refused.has(&["out already exists, and is not a picture that Slotscope wrote", "--force"]);
    writes(&folder, "run s.toml --svg out --force");
    assert!(fs::read_to_string(folder.path().join("out")).expect("a chart").starts_with("<svg"));
}

#[test]
fn notes_in_the_folder_of_an_experiment_are_kept() {
    let folder = folder();
    writes(&folder, "lab s.toml --trials 1 --out out");
    put(&folder, "out/report.txt", "my notes\n");
    assert_eq!(run(&folder, "lab s.toml --trials 1 --out out --resume").code, Some(2));
    assert!(has(&folder, "out/report.txt", "my notes\n"));
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_search_puts_its_finding_beside_a_folder_of_the_same_name() {
    let folder = folder();
    put(&folder, "out/no-lost-time-8/scenario.toml", SMALL);
    writes(&folder, "hunt old/search.toml --seeds 8..8 --report out");
    assert!(has(&folder, "out/no-lost-time-8/scenario.toml", SMALL));
    assert!(folder.path().join("out/no-lost-time-8-2/scenario.toml").exists());
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn an_experiment_removes_the_logs_of_an_earlier_one_unless_it_resumes() {
    let folder = folder();
    let has_logs = |seed| folder.path().join(Path::new("out").join(seed)).exists();
    let lab = "lab s.toml --server redis-server --log out";
    writes(&folder, &format!("{lab} --trials 2 --out trials"));
    writes(&folder, &format!("{lab} --trials 2 --out trials --resume"));
    assert!(has_logs("seed-1") && has_logs("seed-2"));
    writes(&folder, &format!("{lab} --trials 1"));
    assert!(has_logs("seed-1") && !has_logs("seed-2"));
}
