//! Branching inside a lesson.

use std::path::Path;

use ratatui::crossterm::event::{Event as TermEvent, KeyCode, KeyEvent};

use super::assert_same_run;
use crate::tui::Msg;
use crate::tui::lesson::{LessonPlayer, Stage};
use crate::tui::theme::{Depth, Theme};
use engine::base::Dur;
use engine::trace::HostId;
use engine::world::probe::view::Process;
use scenario::load;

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

/// Kills a node at 11 s in a lesson, and saves the new one, which has the
/// same digest.
#[test]
#[ignore = "slow: .ci/run slow"]
fn branches_of_a_lesson_save_the_same_run() {
    for (name, victim) in [("13-sentinel", "n2"), ("18-automatic-failover", "n5")] {
        let scenario = scenario::load(Path::new(name)).expect("a lesson");
        let file = library::find(name).expect("a lesson of the program");
        let theme = Theme::new(Depth::Sixteen);
        let mut player = LessonPlayer::new(&scenario, scenario.seed, theme).expect("a lesson");
        player.update(Msg::resize((120, 40)));
        player.model.source = scenario::source(Path::new(&file)).ok();
        finish_work(&mut player);
        press(&mut player, KeyCode::Enter);
        assert_eq!(player.current_stage(), Stage::Watch, "{name}");
        while player.model.playing {
            player.update(Msg::Tick(Dur::ms(100)));
            finish_work(&mut player);
        }
        type_in(&mut player, "go 11");
        press(&mut player, KeyCode::Enter);
        assert_eq!(player.now(), Dur::secs(11));
        type_in(&mut player, &format!("kill {victim}"));
        press(&mut player, KeyCode::Enter);
        press(&mut player, KeyCode::Esc);
        type_in(&mut player, "go 14");
        press(&mut player, KeyCode::Enter);
        let other = player.model.timelines()[0];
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
