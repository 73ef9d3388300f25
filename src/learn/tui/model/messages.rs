//! The messages that the player receives, and their dispatch.

use ratatui::crossterm::event::{
    Event as TermEvent, KeyCode, KeyEvent, KeyEventKind, KeyModifiers,
};

use super::Model;
use engine::base::Dur;

/// An input to the player.
#[derive(Clone, Debug)]
pub enum Msg {
    Term(TermEvent),
    /// Wall-clock time has passed.
    Tick(Dur),
    /// Advance the simulation by roughly this many events.
    Work(u64),
    /// Bring derived state up to date before drawing.
    Present,
    /// Run a console line.
    Line(String),
}

impl Msg {
    pub fn resize((columns, rows): (u16, u16)) -> Msg {
        Msg::Term(TermEvent::Resize(columns, rows))
    }
}

/// Updates the model in response to a message.
pub fn update(m: &mut Model, msg: Msg) {
    match msg {
        Msg::Tick(passed) => m.tick(passed),
        Msg::Work(events) => m.work(events),
        Msg::Present => m.refresh_derived(),
        Msg::Line(line) => m.run_line(&line),
        Msg::Term(TermEvent::Key(key)) if key.kind != KeyEventKind::Release => {
            if m.must_wait(key) {
                m.playback.queue_key(key);
                return;
            }
            m.handle_key(key);
            m.hold_for_overlay();
        }
        Msg::Term(TermEvent::Mouse(mouse)) => {
            m.handle_mouse(mouse);
            m.hold_for_overlay();
        }
        Msg::Term(TermEvent::Resize(w, h)) => {
            m.size = (w, h);
            m.is_derived_current = false;
        }
        Msg::Term(TermEvent::Paste(text)) => m.paste(&text),
        Msg::Term(_) => {}
    }
}

/// Presses the key with which a terminal sends this character. Used for screenshots and tests.
pub fn press(m: &mut Model, c: char) {
    let key = match c {
        '\t' => KeyCode::Tab.into(),
        '\n' => KeyCode::Enter.into(),
        '\u{1b}' => KeyCode::Esc.into(),
        '\u{1}'..='\u{1a}' => {
            KeyEvent::new(KeyCode::Char((b'a' + c as u8 - 1).into()), KeyModifiers::CONTROL)
        }
        c => KeyCode::Char(c).into(),
    };
    update(m, Msg::Term(TermEvent::Key(key)));
}
