//! The player: what it draws, what its keys do, and time travel.
//!
//! Screenshots show a made-up failover, so that they change with the screen and not with the
//! engine. `INSTA_UPDATE=always cargo test --test main tui` updates them.

mod advice;
mod coach;
mod console;
mod futures;
mod keys;
mod lesson;
mod moments;
mod new_nodes;
mod outages;
mod outputs;
mod phases;
mod prompt;
mod sandbox;
mod screen;
mod session;
mod stage;
mod story;
mod terminal;
mod vocabulary;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::{Buffer, Cell};
use slotscope::tui::{Model, Msg, press, update, view};

/// Finishes all pending work and updates the view.
fn settle(m: &mut Model) {
    while m.is_working() {
        update(m, Msg::Work(10_000));
    }
    update(m, Msg::Present);
}

/// Presses keys one by one, finishing all work after each.
fn type_keys(m: &mut Model, keys: &str) {
    for c in keys.chars() {
        press(m, c);
        settle(m);
    }
}

/// Draws the model.
fn draw(m: &Model) -> Buffer {
    let mut terminal =
        Terminal::new(TestBackend::new(m.size.0, m.size.1)).expect("a terminal in memory");
    terminal.draw(|frame| view(m, frame)).expect("a terminal in memory");
    terminal.backend().buffer().clone()
}

/// Whether a terminal is large enough for the player.
fn fits((w, h): (u16, u16)) -> bool {
    w >= 60 && h >= 18
}

/// Checks that the screen shows something, or asks for a larger terminal.
#[track_caller]
fn assert_drawn(size: (u16, u16), screen: &str) {
    assert!(!screen.trim().is_empty() || size.0 < 20 || size.1 < 5, "empty at {size:?}");
    if size.0 >= 40 && size.1 >= 5 {
        assert_eq!(screen.contains("60 x 18"), !fits(size), "{size:?}:\n{screen}");
    }
}

/// Returns the rows of a screen without trailing blanks.
fn rows(b: &Buffer) -> Vec<String> {
    let row = |y| (0..b.area.width).map(|x| b[(x, y)].symbol()).collect::<String>();
    (0..b.area.height).map(|y| row(y).trim_end().to_string()).collect()
}

fn look(cell: &Cell) -> String {
    let mut out =
        format!("{:?} on {:?} {:?}", cell.fg, cell.bg, cell.modifier).replace("Reset", "default");
    for empty in [" on default", " NONE"] {
        out = out.replace(empty, "");
    }
    out
}

/// Returns the characters, a grid with a letter for each cell's style, and a legend.
fn picture(b: &Buffer) -> String {
    let mut looks: Vec<String> = Vec::new();
    let mut styles = String::new();
    for y in 0..b.area.height {
        let mut line = String::new();
        for x in 0..b.area.width {
            let cell = &b[(x, y)];
            let name = look(cell);
            let i = looks.iter().position(|l| *l == name).unwrap_or_else(|| {
                looks.push(name.clone());
                looks.len() - 1
            });
            let plain = name == "default" || cell.symbol() == " " && !name.contains("REVERSED");
            line.push(if plain {
                ' '
            } else {
                char::from_u32('A' as u32 + i as u32).unwrap_or('~')
            });
        }
        styles.push_str(line.trim_end());
        styles.push('\n');
    }
    let mut out = rows(b).join("\n");
    out.push_str("\n\n---- styles ----\n");
    out.push_str(&styles);
    out.push_str("---- letters ----\n");
    for (i, l) in looks.iter().enumerate().filter(|(_, l)| *l != "default") {
        out.push_str(&format!("{} {l}\n", char::from_u32('A' as u32 + i as u32).unwrap_or('~')));
    }
    out
}
