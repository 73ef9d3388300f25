//! Terminal recordings.

use std::path::Path;
use std::sync::Arc;

use super::settle;
use crate::tui::Model;
use crate::tui::cast::{Recording, record};
use crate::tui::theme::{Depth, Theme};
use engine::base::Dur;
use scenario::load;

fn chapter(size: (u16, u16)) -> Model {
    let scenario =
        load(Path::new("@/cluster/chapter-cluster.toml")).expect("a scenario of the program");
    let theme = Theme::new(Depth::True);
    let mut model = Model::new(
        Arc::clone(&scenario.plan),
        scenario.seed,
        Some(scenario.script.end),
        theme,
        size,
    );
    settle(&mut model);
    model.playing = false;
    model
}

#[test]
fn writes_reproducible_asciinema_recordings() {
    let make = || {
        let mut model = chapter((80, 24));
        let from = model.now() + Dur::secs(4);
        let recording =
            Recording { from, to: from + Dur::secs(3), per_second: Dur::secs(1), frames: 4 };
        let mut out = Vec::new();
        record(&mut model, recording, &mut out).expect("memory can be written");
        String::from_utf8(out).expect("text")
    };
    let text = make();
    assert_eq!(text, make());
    let mut lines = text.lines();
    let head: serde_json::Value =
        serde_json::from_str(lines.next().expect("a head")).expect("JSON");
    assert_eq!(
        (head["version"].as_u64(), head["width"].as_u64(), head["height"].as_u64()),
        (Some(2), Some(80), Some(24))
    );
    let mut last = -1.0;
    let mut whole = String::new();
    for line in lines {
        let event: serde_json::Value = serde_json::from_str(line).expect("JSON");
        let time = event[0].as_f64().expect("a time");
        assert!(time > last && event[1] == "o");
        last = time;
        whole += event[2].as_str().expect("text");
    }
    assert!(last <= 3.0);
    assert!(whole.contains("killed"), "what happens is in it");
}
