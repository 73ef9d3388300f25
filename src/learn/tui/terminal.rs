//! The user's terminal: its colours, its keys, and whether it is still there.

use std::time::Duration;

use crossterm::event::{self, Event, KeyCode, KeyModifiers};
use terminal_colorsaurus::{QueryOptions, ThemeMode, theme_mode};

use support::variable;

/// How long a terminal has to tell its colours. A later answer would be read as keys.
const LOCAL_PATIENCE: Duration = Duration::from_millis(200);
const REMOTE_PATIENCE: Duration = Duration::from_secs(1);

/// Makes the terminal interpret escape sequences. Returns false for an old Windows console.
pub fn enable_escapes() -> bool {
    cfg_select! {
        windows => crossterm::ansi_support::supports_ansi(),
        _ => true,
    }
}

/// Returns the value of `COLORTERM`. Windows consoles show all colours without setting it.
pub fn colorterm() -> Option<String> {
    let default = (cfg!(windows) && enable_escapes()).then(|| "truecolor".into());
    variable("COLORTERM").or(default)
}

/// Returns whether the terminal has a light background, if it says so or `COLORFGBG` does.
pub(crate) fn has_light_background() -> Option<bool> {
    let is_remote = variable("SSH_CONNECTION").is_some();
    let mut options = QueryOptions::default();
    options.timeout = if is_remote { REMOTE_PATIENCE } else { LOCAL_PATIENCE };
    if let Ok(mode) = theme_mode(options) {
        return Some(mode == ThemeMode::Light);
    }
    // The variable ends with the number of the background's colour. 7 and 15 are the whites.
    let colour: u8 = variable("COLORFGBG")?.rsplit(';').next()?.parse().ok()?;
    Some(matches!(colour, 7 | 15))
}

/// Reads the next event. Many keyboards need AltGr for `{` or `[`, which Windows reports as
/// Ctrl+Alt.
pub fn read_event() -> std::io::Result<Event> {
    const ALT_GR: KeyModifiers = KeyModifiers::CONTROL.union(KeyModifiers::ALT);
    let mut event = event::read()?;
    if cfg!(windows)
        && let Event::Key(key) = &mut event
        && matches!(key.code, KeyCode::Char(_))
        && key.modifiers.contains(ALT_GR)
    {
        key.modifiers.remove(ALT_GR);
    }
    Ok(event)
}

/// Waits until the terminal is gone, and returns true. Returns false if that cannot be detected.
#[cfg(unix)]
pub fn wait_for_hangup() -> bool {
    use rustix::event::{PollFd, PollFlags, poll};
    let stdin = std::io::stdin();
    loop {
        // With no events requested, `poll` only returns on hang-up or error.
        let mut terminal = [PollFd::new(&stdin, PollFlags::empty())];
        match poll(&mut terminal, None) {
            Err(rustix::io::Errno::INTR) => {}
            Err(_) => return false,
            Ok(_) => return terminal[0].revents().contains(PollFlags::HUP),
        }
    }
}

/// Windows itself ends the processes of a console that is closed.
#[cfg(not(unix))]
pub fn wait_for_hangup() -> bool {
    false
}
