//! Commands typed in the console run, and become steps of the branch.

use ratatui::crossterm::event::KeyCode;

use super::super::{CHAPTER, assert_note, console_lines, go, key, line, play, screen, type_keys};
use crate::tui::Model;
use engine::trace::HostId;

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
    line(&mut model, "steps");
    let steps = screen(&model);
    assert!(steps.contains("do.command = { node = \"n4\", run = \"CLUSTER MYID\" }"), "{steps}");
}
