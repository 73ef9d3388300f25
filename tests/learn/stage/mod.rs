//! The stage shows the figures that the subcommands print.

mod outages;
mod phases;

use std::path::Path;

use ratatui::Terminal;
use ratatui::backend::TestBackend;

use engine::base::Dur;
use learn::walk::lines;
use learn::{Depth, Model, Theme, settle, view};

fn player(name: &str, size: (u16, u16)) -> Model {
    let scenario = scenario::load(Path::new(name)).unwrap_or_else(|e| panic!("{e}"));
    let end = Some(scenario.script.end);
    let mut model = Model::new(scenario.plan, scenario.seed, end, Theme::new(Depth::True), size);
    settle(&mut model);
    model
}

/// Returns the screen at a time after the deployment has formed.
fn screen_at(model: &mut Model, ms: u64) -> String {
    model.seek(model.timeline().formed_at().expect("formed") + Dur::ms(ms));
    settle(model);
    let (width, height) = model.size;
    let mut terminal = Terminal::new(TestBackend::new(width, height)).expect("one in memory");
    terminal.draw(|frame| view(model, frame)).expect("one in memory");
    lines(terminal.backend().buffer()).join("\n")
}
