//! Branching: actions in the past, comparing branches, and saving them as scenarios.

use std::path::Path;
use std::sync::Arc;

use ratatui::crossterm::event::{Event as TermEvent, KeyCode, KeyEvent};
use slotscope::base::{Dur, SimTime};
use slotscope::scenario::lesson::Lang;
use slotscope::scenario::{self, load};
use slotscope::trace::{Fact, HostId, Level, MODEL};
use slotscope::tui::lesson::{LessonPlayer, Stage};
use slotscope::tui::model::{Row, merged};
use slotscope::tui::panel::Panel;
use slotscope::tui::theme::{Depth, Theme};
use slotscope::tui::{Model, Msg};
use slotscope::world::World;
use slotscope::world::probe::messages::{flights, ticks};
use slotscope::world::probe::view::{Observer, Process};

use super::{
    CHAPTER, assert_note, console_lines, go, key, line, play, rows, screen, settle, type_keys,
};

#[test]
fn keeps_both_branches_and_saves_the_same_run() {
    let mut model = play(CHAPTER);
    go(&mut model, 30_000);
    let old_record = model.record().len();
    go(&mut model, 11_000);
    line(&mut model, "kill n5");
    go(&mut model, 30_000);
    assert_eq!(model.futures.len(), 2);
    type_keys(&mut model, "|");
    assert_eq!(model.panel, Panel::Futures);
    let other = model.compared().expect("the other future");
    assert_eq!(other.now(), model.now(), "aligned on time");
    assert!(other.record().len() >= old_record, "what was known of it is kept");
    let n5 = HostId(4);
    assert_eq!(
        (other.world().process(n5), model.timeline().world().process(n5)),
        (Process::Up, Process::Stopped)
    );
    let rows_of_both =
        merged(other.record(), model.record(), |e| e.fact.level() == Level::Headline);
    let first = rows_of_both.iter().find(|r| !matches!(r, Row::Both(..))).expect("a difference");
    let Row::Right(i) = *first else { panic!("the first difference is what was done: {first:?}") };
    assert_eq!((model.record()[i].host, &model.record()[i].fact), (n5, &Fact::Killed));
    let text = screen(&model);
    assert!(
        text.contains("the original run")
            && text.contains("kill n5")
            && text.contains("first difference at +11.0000")
    );

    // The saved branch is a scenario with the same run.
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("forked.toml");
    line(&mut model, &format!("save {}", file.display()));
    let saved = load(&file).expect("what was saved is a scenario");
    assert_eq!(saved.model, Some(MODEL));
    // A mistyped folder is not created.
    line(&mut model, &format!("save {}", dir.path().join("fodler/forked.toml").display()));
    assert_note(&model, "There is no folder");
    assert_same_run(&model, &saved);

    // Back to the other branch.
    type_keys(&mut model, "X");
    assert_eq!(model.timeline().world().process(n5), Process::Up);
    type_keys(&mut model, "X");
    assert_eq!(model.timeline().world().process(n5), Process::Stopped);
}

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

fn assert_same_run(model: &Model, saved: &scenario::Scenario) {
    let mut straight = World::new(Arc::clone(&saved.plan), saved.seed, Level::Headline);
    straight.run_until(model.now());
    assert_eq!(straight.trace.digest, model.timeline().world().trace.digest);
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

fn finish_work(player: &mut LessonPlayer) {
    while player.model.is_working() {
        player.update(Msg::Work(10_000));
    }
    player.update(Msg::Present);
}

fn press(player: &mut LessonPlayer, code: KeyCode) {
    player.update(Msg::Term(TermEvent::Key(KeyEvent::from(code))));
    finish_work(player);
}

fn type_in(player: &mut LessonPlayer, text: &str) {
    for letter in text.chars() {
        press(player, KeyCode::Char(letter));
    }
}

/// Kills a node at 11 s in a lesson, compares both branches, and saves the new one, which has the
/// same digest.
#[test]
#[ignore = "slow: .ci/run slow"]
fn branches_of_a_lesson_save_the_same_run() {
    for (name, victim) in [("13-sentinel", "n2"), ("18-automatic-failover", "n5")] {
        let scenario = scenario::load(Path::new(name)).expect("a lesson");
        let file = scenario::library::find(name).expect("a lesson of the program");
        let theme = Theme::new(Depth::Sixteen);
        let mut player =
            LessonPlayer::new(&scenario, scenario.seed, 23, Lang::En, theme, (120, 40))
                .expect("a lesson");
        player.model.source = scenario::source(Path::new(&file)).ok();
        finish_work(&mut player);
        press(&mut player, KeyCode::Enter);
        type_in(&mut player, "$");
        assert_eq!(player.stage, Stage::Watch, "{name}");
        // On the stage, a letter would begin a command.
        press(&mut player, KeyCode::Tab);
        type_in(&mut player, "g11");
        press(&mut player, KeyCode::Enter);
        assert_eq!(player.now(), Dur::secs(11));
        type_in(&mut player, &format!(":kill {victim}"));
        press(&mut player, KeyCode::Enter);
        press(&mut player, KeyCode::Esc);
        type_in(&mut player, "g14");
        press(&mut player, KeyCode::Enter);
        press(&mut player, KeyCode::Char('|'));
        let mut terminal =
            ratatui::Terminal::new(ratatui::backend::TestBackend::new(120, 40)).expect("memory");
        terminal.draw(|frame| player.draw(frame)).expect("memory");
        let text = rows(terminal.backend().buffer()).join("\n");
        let parted =
            text.contains("the original run") && text.contains("first difference at +11.0000");
        assert!(parted && text.contains(&format!("kill {victim}")), "{name}:\n{text}");
        let other = player.model.compared().expect("the other future");
        assert_eq!(other.now(), player.model.now(), "{name}: aligned on time");
        let host = player.model.timeline().world().plan.nodes.iter().position(|n| n.name == victim);
        let host = HostId(host.expect("the node") as u32);
        assert_eq!(other.world().process(host), Process::Up, "{name}");
        assert_eq!(player.model.timeline().world().process(host), Process::Stopped, "{name}");

        let dir = tempfile::tempdir().expect("a folder");
        let saved = dir.path().join("forked.toml");
        player.update(Msg::Line(format!("save {}", saved.display())));
        let saved = load(&saved).unwrap_or_else(|e| panic!("{name}: {:?}: {e}", player.model.note));
        assert_same_run(&player.model, &saved);
    }
}

#[test]
fn undo_returns_to_just_before_the_action() {
    let mut model = play(CHAPTER);
    go(&mut model, 2_000);
    line(&mut model, "pause n2");
    let at = model.timeline().actions()[0].0;
    go(&mut model, 4_000);
    key(&mut model, KeyCode::Backspace);
    assert_eq!(model.now(), SimTime(at.0 - 1));
    assert_eq!(model.timeline().world().process(HostId(1)), Process::Up);
    // Another action here replaces it.
    line(&mut model, "kill n3");
    go(&mut model, 4_000);
    assert_eq!(model.timeline().actions().len(), 1);
    assert_eq!(model.timeline().world().process(HostId(1)), Process::Up);
}

#[test]
fn the_console_runs_commands_and_redis_cli() {
    let mut model = play(CHAPTER);
    type_keys(&mut model, ":7003> cluster my");
    key(&mut model, KeyCode::Tab);
    key(&mut model, KeyCode::Enter);
    let transcript = |model: &Model| console_lines(model).join("\n");
    assert!(transcript(&model).contains("n4> CLUSTER MYID"), "{}", transcript(&model));
    let id = model.timeline().world().node_id(HostId(3)).expect("an id");
    let name = model.timeline().world().names.node_name(id).to_string();
    assert!(transcript(&model).contains(&name), "{}", transcript(&model));
    line(&mut model, "redis-cli --cluster check {n1}");
    go(&mut model, 1_500);
    assert!(transcript(&model).contains("[OK] All 16384 slots covered"), "{}", transcript(&model));
    line(&mut model, "frobnicate n1");
    assert_eq!(
        model.note.as_deref(),
        Some("Unknown command `frobnicate`. `help` lists the commands.")
    );
    line(&mut model, "kill n9");
    assert_note(&model, "No node is named `n9`");
    let steps = model.steps_text();
    assert!(steps.contains("do.command = { node = \"n4\", run = \"CLUSTER MYID\" }"), "{steps}");
}

#[test]
fn jumps_to_packets_ticks_and_changed_beliefs() {
    let mut model = play(CHAPTER);
    go(&mut model, 3_000);
    let begin = model.now();
    let near = flights(model.timeline(), begin, begin + Dur::secs(1));
    let first = near.iter().filter_map(|f| f.read).filter(|t| *t > begin).min().expect("a packet");
    type_keys(&mut model, "r");
    assert_eq!(model.now(), first);
    type_keys(&mut model, "rrRR");
    assert_eq!(model.now(), first, "back and forth");
    let tick = ticks(model.timeline(), model.now(), model.now() + Dur::secs(1))[0];
    type_keys(&mut model, "c");
    assert_eq!(model.now(), tick.at);
    // Beliefs first differ with the first suspicion.
    type_keys(&mut model, "d");
    let what = |model: &Model| model.record()[model.current().expect("an event")].fact.clone();
    assert!(matches!(what(&model), Fact::Pfail { .. }), "{:?}", what(&model));
    assert!(model.timeline().world().beliefs().differ_about(0));
    let doubted = model.now();
    go(&mut model, 30_000);
    let believer = model.record().iter().find(|e| e.at == doubted).expect("it").host;
    let name = model.host_name(believer).to_string();
    line(&mut model, &format!("when {name} n1 ok"));
    assert_eq!(model.now(), SimTime(doubted.0 - 1));
    go(&mut model, 30_000);
    model.observer = Observer::Node(believer);
    type_keys(&mut model, "1yy");
    assert_eq!(model.now(), doubted);
    type_keys(&mut model, "bnnn'\"");
    assert_eq!(model.now(), doubted, "its bookmark");
}

#[test]
fn jumps_to_lost_writes() {
    let mut model = play("@/incidents/partition-without-min-replicas.toml");
    // The whole run is known, but its writes have not been counted yet.
    type_keys(&mut model, "$0u");
    let at = model.now();
    let ledger = model.accounts.at(at).expect("a ledger");
    assert!(ledger.lost > 0, "{ledger:?}");
    model.show_panel(Panel::Writes);
    settle(&mut model);
    let text = screen(&model);
    assert!(text.contains("lost") && text.contains("The usual remedy"), "{text}");
    type_keys(&mut model, "0U");
    assert!(model.note.is_some(), "nothing before the beginning");
}
