//! The user's terminal: its colours, its keys, and whether it is still there.

use crossterm::event::{self, Event, KeyCode, KeyModifiers};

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
    super::variable("COLORTERM").or(default)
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
