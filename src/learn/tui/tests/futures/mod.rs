//! Branching: actions in the past, comparing branches, and saving them as scenarios.

mod actions;
mod comparison;
mod files;
mod lessons;

use std::sync::Arc;

use super::{CHAPTER, assert_note, ctrl, go, line, play, type_keys};
use crate::tui::Model;
use engine::base::SimTime;
use engine::trace::{HostId, Level, MODEL};
use engine::world::World;
use engine::world::probe::view::Process;
use scenario::load;

fn assert_same_run(model: &Model, saved: &scenario::Scenario) {
    let mut straight = World::new(Arc::clone(&saved.plan), saved.seed, Level::Headline);
    straight.run_until(model.now());
    assert_eq!(straight.trace.digest, model.timeline().world().trace.digest);
}

#[test]
fn keeps_both_branches_and_saves_the_same_run() {
    let mut model = play(CHAPTER);
    go(&mut model, 30_000);
    let old_record = model.record().len();
    go(&mut model, 11_000);
    line(&mut model, "kill n5");
    go(&mut model, 30_000);
    assert_eq!(model.timelines().len(), 2);
    let other = model.timelines()[0];
    assert!(other.record().len() >= old_record, "what was known of it is kept");
    let n5 = HostId(4);
    assert_eq!(
        (other.world().process(n5), model.timeline().world().process(n5)),
        (Process::Up, Process::Stopped)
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
    type_keys(&mut model, "\\");
    assert_eq!(model.timeline().world().process(n5), Process::Up);
    type_keys(&mut model, "\\");
    assert_eq!(model.timeline().world().process(n5), Process::Stopped);
}

#[test]
fn undo_returns_to_just_before_the_action() {
    let mut model = play(CHAPTER);
    go(&mut model, 2_000);
    line(&mut model, "pause n2");
    let at = model.timeline().actions()[0].0;
    go(&mut model, 4_000);
    ctrl(&mut model, 'z');
    assert_eq!(model.now(), SimTime(at.0 - 1));
    assert_eq!(model.timeline().world().process(HostId(1)), Process::Up);
    // Another action here replaces it.
    line(&mut model, "kill n3");
    go(&mut model, 4_000);
    assert_eq!(model.timeline().actions().len(), 1);
    assert_eq!(model.timeline().world().process(HostId(1)), Process::Up);
}
