//! Servers that crash or cannot run, and a Slotscope that is killed.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::{CLUSTER, Folder, cluster_with, servers};
use crate::support::hang::eventually;

/// Returns a scenario in which n2 gets a command.
fn with_command(command: &str) -> Folder {
    Folder::with(&cluster_with(&[(
        1,
        &format!("do.command = {{ node = 'n2', run = '{command}' }}"),
    )]))
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_crash_is_a_result_with_its_seed_and_log() {
    let folder = with_command("DEBUG SEGFAULT");
    for server in servers() {
        let run = folder.run("run", &server.path, &["--seed", "41"]);
        assert_eq!(run.code, Some(1), "{}", run.text());
        run.has(&["n2 crashed with signal 11", "seed 41", "crashed by signal: 11"]);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn an_endless_loop_is_a_result() {
    let folder = with_command(r#"EVAL "while true do end" 0"#);
    let server = servers().remove(0);
    let run = folder.run("run", &server.path, &[]);
    assert_eq!(run.code, Some(1), "{}", run.text());
    run.has(&["n2 was stuck in a loop"]);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_call_that_would_leave_the_simulation_is_an_error() {
    let folder = with_command("CONFIG SET watchdog-period 200");
    for server in servers() {
        let run = folder.run("run", &server.path, &[]);
        assert_eq!(run.code, Some(1), "{}", run.text());
        run.has(&["n2 needed setitimer, which Slotscope cannot simulate"]);
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn steps_that_cannot_work_are_refused_before_anything_runs() {
    let steps = [
        (
            "do.copy = { from = \"n1:dump.rdb\", to = \"n2:dump.rdb\" }",
            "their files cannot be copied",
        ),
        ("do.restart = { node = \"n2\", version = \"redis-7.2\" }", "give --server twice"),
    ];
    for server in servers() {
        for (step, reason) in steps {
            let folder = Folder::with(&cluster_with(&[(1, step)]));
            let run = folder.run("run", &server.path, &["--log", "logs"]);
            assert_eq!(run.code, Some(2), "{}", run.text());
            run.has(&["cannot run on real servers", reason]);
            assert!(!folder.path("logs").exists());
        }
    }
}

const VERSION: &str = "Redis server v=7.0.15 sha=00000000:0 malloc=libc bits=64 build=0";

#[test]
#[ignore = "needs a static C library: .ci/run servers"]
fn programs_that_take_no_preloaded_library_are_refused() {
    let folder = Folder::with(CLUSTER);
    // Another process writes the script, so that no thread of this one has it open when it starts.
    let write = format!("printf '#!/bin/sh\\necho {VERSION}\\n' >script");
    let status = Command::new("sh").args(["-c", &write]).current_dir(folder.path("")).status();
    assert!(status.expect("sh runs").success());
    fs::set_permissions(folder.path("script"), fs::Permissions::from_mode(0o755)).expect("a file");
    let run = folder.run("run", "./script", &[]);
    assert_eq!(run.code, Some(2), "{}", run.text());
    run.has(&["is a script"]);

    let source = format!("#include <stdio.h>\nint main(void) {{ puts(\"{VERSION}\"); }}\n");
    fs::write(folder.path("static.c"), source).expect("a file");
    let mut compiler = Command::new("cc");
    compiler.args(["-static", "-o", "static", "static.c"]).current_dir(folder.path(""));
    assert!(
        compiler.status().is_ok_and(|status| status.success()),
        "cc cannot link a static program"
    );
    let run = folder.run("run", "./static", &[]);
    assert_eq!(run.code, Some(2), "{}", run.text());
    run.has(&["no library can be preloaded into it"]);
}

/// Returns the folders in `/proc` of the children of a process.
fn children(parent: u32) -> Vec<PathBuf> {
    let mut children = Vec::new();
    for process in fs::read_dir("/proc").expect("Linux").flatten() {
        let status = fs::read_to_string(process.path().join("status")).unwrap_or_default();
        if status.contains(&format!("\nPPid:\t{parent}\n")) {
            children.push(process.path());
        }
    }
    children
}

/// A process that has ended has no working folder, even if nobody has collected its status.
fn working_folder(process: &Path) -> Option<PathBuf> {
    fs::read_link(process.join("cwd")).ok()
}

fn has_port(process: &Path) -> bool {
    let table = |name| fs::read_to_string(process.join("net").join(name)).unwrap_or_default();
    let tables = ["tcp", "tcp6", "udp", "udp6"].map(table).concat();
    let inodes = Vec::from_iter(tables.lines().filter_map(|row| row.split_whitespace().nth(9)));
    let files = fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
    let mut targets = files.filter_map(|file| fs::read_link(file.path()).ok());
    targets
        .any(|target| inodes.iter().any(|inode| target == Path::new(&format!("socket:[{inode}]"))))
}

#[track_caller]
fn wait_until(what: &str, is_done: impl FnMut() -> bool) {
    assert!(eventually(is_done), "never saw that {what}");
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn no_port_is_opened_and_kill_9_leaves_nothing_behind() {
    let server = servers().pop().expect("a server");
    let (deployment, _) = CLUSTER.split_once("[[step]]").expect("steps");
    let folder = Folder::with(&deployment.replace("12s", "3600s"));
    let mut command = folder.command("run", &server.path, &[]);
    let mut slotscope = command.stdout(Stdio::null()).spawn().expect("it starts");
    let has_synchronised = |process: &&PathBuf| process.join("cwd/dump.rdb").exists();
    wait_until("replicas have data", || {
        children(slotscope.id()).iter().any(|p| has_synchronised(&p))
    });
    let processes = children(slotscope.id());
    let opened_a_port = processes.iter().any(|process| has_port(process));
    let files = processes.iter().find(has_synchronised).and_then(|process| working_folder(process));
    slotscope.kill().expect("it runs");
    slotscope.wait().expect("it ends");

    assert!(!opened_a_port);
    assert!(processes.len() >= 6, "{processes:?}");
    let files = files.expect("a replica's folder");
    let scratch = files.ancestors().nth(2).expect("the folder of all nodes");
    wait_until("all processes have ended", || {
        processes.iter().all(|p| working_folder(p).is_none())
    });
    wait_until("the files are gone", || !scratch.exists());
}
