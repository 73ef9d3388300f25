//! A saved branch takes along the configuration files that its scenario names.

use std::path::Path;

use super::super::{assert_note, go, line, play};
use super::assert_same_run;
use crate::tui::Model;
use scenario::load;

/// Plays a scenario, kills a node and saves the branch. Returns the player and the saved scenario.
fn saved(file: &Path, victim: &str, place: &Path) -> (Model, scenario::Scenario) {
    let mut model = play(file.to_str().expect("a path"));
    go(&mut model, 5_000);
    line(&mut model, &format!("kill {victim}"));
    go(&mut model, 15_000);
    line(&mut model, &format!("save {}", place.display()));
    let saved = load(place).unwrap_or_else(|e| panic!("{:?}: {e}", model.note));
    (model, saved)
}

fn write_file(place: &Path, text: &str) {
    std::fs::create_dir_all(place.parent().expect("a folder")).expect("made");
    std::fs::write(place, text).expect("written");
}

/// The configuration files have the same name and are above the scenario, elsewhere on the disk and
/// next to it. Other files with that name exist where the branch is saved.
#[test]
fn a_saved_branch_includes_its_files_and_overwrites_none() {
    let dir = tempfile::tempdir().expect("a folder");
    let at = |name: &str| dir.path().join(name);
    let conf = |port: u16, timeout: u16| {
        format!("port {port}\ncluster-enabled yes\ncluster-node-timeout {timeout}\n")
    };
    write_file(&at("shared/redis.conf"), &conf(7000, 1000));
    write_file(&at("far/redis.conf"), &conf(7001, 2000));
    write_file(&at("mine/conf/redis.conf"), &conf(7002, 3000));
    let far = at("far/redis.conf");
    let files = format!("[\"../shared/redis.conf\", '{}', \"conf/redis.conf\"]", far.display());
    let text = format!(
        r#"
        title = "Files of one name"
        end = "20s"
        [cluster]
        replicas-per-master = 0
        conf-files = {files}
        "#
    );
    write_file(&at("mine/plan.toml"), &text);
    let theirs = ["theirs/deep/redis.conf", "theirs/deep/conf/redis.conf"].map(at);
    for place in &theirs {
        write_file(place, &conf(7777, 9000));
    }
    let (model, branch) = saved(&at("mine/plan.toml"), "n2", &at("theirs/deep/branch.toml"));
    assert_same_run(&model, &branch);
    for place in theirs {
        assert_eq!(
            std::fs::read_to_string(&place).expect("there"),
            conf(7777, 9000),
            "{}",
            place.display()
        );
    }
    assert!(!at("theirs/shared").exists(), "nothing lies outside the folder that was named");
    // The saved branch does not need the original files.
    for gone in ["shared", "far", "mine"] {
        std::fs::remove_dir_all(at(gone)).expect("gone");
    }
    assert_same_run(
        &model,
        &load(&at("theirs/deep/branch.toml")).unwrap_or_else(|e| panic!("{e}")),
    );
}

#[test]
fn a_saved_branch_of_sentinels_has_their_files() {
    let dir = tempfile::tempdir().expect("a folder");
    write_file(
        &dir.path().join("conf/26379.conf"),
        "port 26379\nsentinel monitor mymaster 127.0.0.1 6379 3\n",
    );
    let file = Path::new("@/sentinel/chapter-sentinel.toml");
    let (model, branch) = saved(file, "n1", &dir.path().join("branch.toml"));
    assert_same_run(&model, &branch);
}

/// Later edits of the files don't affect the branch.
#[test]
fn a_saved_branch_has_its_files_as_they_were_at_the_start() {
    let dir = tempfile::tempdir().expect("a folder");
    let plan = dir.path().join("plan.toml");
    let conf = dir.path().join("redis.conf");
    write_file(&conf, "port 6379\n");
    write_file(
        &plan,
        r#"
        title = "One server"
        [replication]
        replicas = 0
        conf-files = ["redis.conf"]
        "#,
    );
    let mut model = play(plan.to_str().expect("a path"));
    model.named = model.source.as_ref().map(|source| scenario::named(source).expect("its files"));
    write_file(&conf, "port 7000\n");
    line(&mut model, &format!("save {}", dir.path().join("branch.toml").display()));
    let branch = load(&dir.path().join("branch.toml")).unwrap_or_else(|e| panic!("{e}"));
    assert_eq!(branch.plan.nodes[0].conf.port, 6379);
    assert_eq!(std::fs::read_to_string(&conf).expect("there"), "port 7000\n");
    // An existing name is rejected, and no other files are left behind.
    write_file(&dir.path().join("other/taken.toml"), "mine");
    line(&mut model, &format!("save {}", dir.path().join("other/taken.toml").display()));
    assert_note(&model, "exists");
    assert_eq!(std::fs::read_dir(dir.path().join("other")).expect("a folder").count(), 1);
}
