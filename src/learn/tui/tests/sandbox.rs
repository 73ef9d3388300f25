//! The sandbox: commands that take time, and saved branches.

use std::path::Path;
use std::sync::Arc;

use ratatui::crossterm::event::KeyCode;

use super::{assert_note, console_lines, go, key, line, play, settle, type_keys};
use crate::tui::{Model, Msg, update};
use engine::base::Lang;
use engine::base::{Dur, SimTime};
use engine::trace::{Fact, HostId, Level};
use engine::world::probe::view::{Process, Role};
use scenario::load;

const CLUSTER: &str = "@/cluster/sandbox.toml";
const SENTINEL: &str = "@/sentinel/sandbox.toml";

/// Plays until the clock pauses. Returns the seconds that this takes.
fn watch(model: &mut Model) -> u64 {
    for frame in 0..3600 {
        if !model.playing {
            return frame / 60;
        }
        update(model, Msg::Tick(Dur::us(16_667)));
        settle(model);
    }
    panic!("time never stands still")
}

fn since(model: &Model) -> Dur {
    model.now().since(model.timeline().formed_at().expect("formed"))
}

/// Read-only commands don't create a branch and are answered immediately.
#[test]
fn read_only_commands_create_no_branch() {
    let mut model = play(CLUSTER);
    go(&mut model, 5_000);
    line(&mut model, "n2> CLUSTER MYID");
    assert!(model.timelines().len() == 1 && !model.playing && since(&model) < Dur::ms(5_100));
    assert!(!model.transcript().iter().any(|(.., text)| text.contains("no answer")));
    line(&mut model, "n2> SET a b");
    assert_eq!(model.timelines().len(), 2);
    // A write creates one, but the read-only command keeps later actions.
    go(&mut model, 3_000);
    line(&mut model, "n2> PING");
    assert_eq!(model.timelines().len(), 3);
}

#[test]
fn time_runs_until_a_command_has_finished() {
    let mut model = play(CLUSTER);
    go(&mut model, 5_000);
    // n1 has fewer replicas.
    line(&mut model, "n1> WAIT 5 3000");
    assert!(model.playing);
    assert_note(&model, "at most 120 s");
    assert!(watch(&mut model) >= 2, "it is seen to pass");
    assert!((Dur::ms(8_000)..Dur::ms(8_200)).contains(&since(&model)), "{}", since(&model));
    let lines = console_lines(&model);
    assert!(lines[1] == "(integer) 1" && lines[2].starts_with("(3."), "{lines:?}");
    // A second earlier there was no answer yet.
    go(&mut model, 6_000);
    assert!(model.transcript().last().is_some_and(|(.., text)| text == "(no answer yet)"));

    // Time runs until the command has taken effect, not only until its OK.
    go(&mut model, 9_000);
    line(&mut model, "n4> CLUSTER FAILOVER");
    watch(&mut model);
    assert_eq!(model.timeline().world().view_role(HostId(3)), Role::Master);
    let promoted =
        model.record().iter().rfind(|e| matches!(e.fact, Fact::Promoted { .. })).expect("one");
    assert!(model.now().since(promoted.at) <= Dur::ms(1), "it stands still there");

    line(
        &mut model,
        "redis-cli --cluster reshard {n4} --cluster-from all --cluster-to {n2.id} --cluster-slots \
         50 --cluster-yes",
    );
    watch(&mut model);
    assert!(
        model.record().iter().any(|e| matches!(e.fact, Fact::ToolEnded { code: 0 })),
        "{:?}",
        model.transcript()
    );
    assert!(!model.playing, "it stands still once the tool has ended");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn waiting_ends_with_a_key_or_at_its_limit() {
    let mut model = play(CLUSTER);
    go(&mut model, 5_000);
    type_keys(&mut model, ":n1> WAIT 5 0\n");
    for _ in 0..30 {
        update(&mut model, Msg::Tick(Dur::ms(16)));
        settle(&mut model);
    }
    assert!(model.playing);
    key(&mut model, KeyCode::Esc);
    assert!(!model.playing);
    assert_note(&model, "Not done after");
    assert!(since(&model) < Dur::secs(6));
    // The console is still open, and the node answers the next command.
    type_keys(&mut model, "n1> ECHO hello\n");
    assert_eq!(model.transcript().last().map(|(.., text)| text.as_str()), Some("\"hello\""));
    type_keys(&mut model, "n1> WAIT 5 0\n");
    assert!(watch(&mut model) < 15, "the longer it takes, the faster it goes");
    assert!((Dur::secs(125)..Dur::secs(128)).contains(&since(&model)), "{}", since(&model));
    // A frozen node cannot answer, so the clock does not run.
    type_keys(&mut model, "pause n2\nn2> PING\n");
    assert!(!model.playing && model.timeline().world().process(HostId(1)) == Process::Paused);
}

/// Changes a run, saves the branch, and checks that the saved scenario meets its expectations.
/// Returns its text.
fn saved(file: &str, keys: &str, place: &Path) -> String {
    let mut model = play(file);
    go(&mut model, 3_000);
    type_keys(&mut model, keys);
    line(&mut model, &format!("save {}", place.display()));
    let scenario = load(place).unwrap_or_else(|e| panic!("{file}: {:?}: {e}", model.note));
    let outcome = scenario.run(scenario.seed, Level::Headline);
    let wrong: Vec<String> =
        outcome.verdicts.iter().filter(|v| !v.ok).map(|v| v.to_string()).collect();
    assert!(outcome.ok(), "{file}: {wrong:?}");
    // The saved run is the one that was played.
    let mut alone =
        engine::world::World::new(Arc::clone(&scenario.plan), scenario.seed, Level::Headline);
    alone.run_until(SimTime::ZERO + model.now().since(SimTime::ZERO));
    assert_eq!(alone.trace.digest, model.timeline().world().trace.digest, "{file}");
    std::fs::read_to_string(place).expect("it was written")
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_saved_branch_expects_its_own_outcome() {
    let dir = tempfile::tempdir().expect("a folder");
    let exact = "../../tests/fixtures/exact/cluster/chapter-cluster.toml";
    let text = saved(exact, "kill n2\n", &dir.path().join("a.toml"));
    assert!(text.contains("# not true in this run:\n# expect."), "{text}");
    assert!(text.contains("\n# expect.cluster-state = { all = \"ok\" } at "), "{text}");
    assert!(text.contains(": n1 is killed."), "the narrator speaks of another run: {text}");
    let text =
        Lang::Zh.scope(|| saved("@/cluster/sandbox.toml", "kill n1\n", &dir.path().join("b.toml")));
    assert!(
        text.contains("# 在这次运行中不成立：\n# expect.no-failover = \"any\" at 120s"),
        "{text}"
    );
    assert!(text.contains("title.en = \"A cluster to play with + kill n1\""), "{text}");
    assert!(text.contains("\nexpect.failover = { of = \"n1\" }\n"), "{text}");
    saved(SENTINEL, "kill n1\n", &dir.path().join("c.toml"));
    // A lesson's questions have no answers in another run, so the file is a plain scenario.
    let text = Lang::Zh.scope(|| {
        saved("18-automatic-failover", "kill n1 n2 n3 n4 n5 n6\n", &dir.path().join("d.toml"))
    });
    assert!(!text.contains("[lesson]"));
    // Without actions, the expectations stay as they are.
    let text = saved("@/sentinel/chapter-sentinel.toml", "", &dir.path().join("e.toml"));
    assert!(!text.contains("not true in this run"), "{text}");
}

#[test]
fn the_console_says_when_a_line_does_nothing() {
    let mut model = play(CLUSTER);
    go(&mut model, 1_000);
    line(&mut model, "kill n1");
    for (typed, note) in [
        ("strat n1", "Unknown command `strat`. Did you mean `start`?"),
        ("kill n1", "n1 is already down."),
        ("pause n2 n1", "n1 is not running."),
        ("start-empty n2", "n2 is running. Kill it first."),
    ] {
        line(&mut model, typed);
        assert_eq!(model.note.as_deref(), Some(note));
        assert_eq!(model.timeline().actions().len(), 1, "{typed}");
    }
    line(&mut model, "n2> CONFIG SET maxclients 9");
    let printed = console_lines(&model);
    let expected = ["OK", "(CONFIG SET: without effect in the simulator: `maxclients`)"];
    assert!(printed.ends_with(&expected.map(String::from)), "{printed:?}");
}
