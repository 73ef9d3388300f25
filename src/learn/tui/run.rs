//! The event loop between the terminal and a [`Session`]. Only this file reads the wall clock.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use ratatui::crossterm::event::{
    self, DisableBracketedPaste, DisableMouseCapture, EnableBracketedPaste, EnableMouseCapture,
    Event,
};
use ratatui::crossterm::{cursor::Show, execute};
use signal_hook::consts::{SIGINT, SIGTERM};

use super::Msg;
use super::session::{Session, is_ctrl_c};
use super::theme::Background;
use super::view::wide::mark_covered_cells;
use crate::tui::terminal::{has_light_background, read_event, wait_for_hangup};
use engine::base::{Dur, halt};

/// One frame at 60 Hz.
const FRAME: Duration = Duration::from_micros(16_600);
/// Drawing may use one in this many parts of a core. Where it takes longer, there are fewer frames.
const CORE_PARTS: u32 = 5;
/// One frame at 20 Hz. Fewer would not look smooth.
const SLOWEST_FRAME: Duration = Duration::from_millis(50);
/// Time budget for simulation in a frame at 60 Hz. A longer frame adds its extra time.
const WORK: Duration = Duration::from_micros(10_000);
/// Number of events to simulate between clock checks. A batch takes well under a millisecond.
const EVENTS_PER_BATCH: u64 = 500;
/// Input poll timeout when nothing on the screen is animating.
const IDLE: Duration = Duration::from_millis(500);
/// With a timeout of zero, crossterm does not look for input at all.
const MIN_POLL: Duration = Duration::from_millis(1);
/// A slow frame advances playback by at most this much.
const MAX_TICK: Duration = Duration::from_millis(100);
/// The code that a shell reports for a process killed by SIGHUP.
const HANGUP_EXIT_CODE: i32 = 129;

/// Runs a session until the user quits. Always restores the terminal.
///
/// # Errors
/// Fails if the terminal cannot be read or written.
pub fn show(session: &mut Session) -> io::Result<()> {
    let background = match has_light_background() {
        Some(true) => Background::Light,
        Some(false) => Background::Dark,
        None => Background::Unknown,
    };
    let mut terminal = ratatui::try_init()?;
    let hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        let _ = execute!(io::stdout(), DisableMouseCapture, Show, DisableBracketedPaste);
        hook(info);
    }));
    execute!(io::stdout(), EnableMouseCapture)?;
    // Old consoles of Windows lack this mode.
    let _ = execute!(io::stdout(), EnableBracketedPaste);
    let result = halt::catch(|| event_loop(session, &mut terminal, background));
    let _ = execute!(io::stdout(), DisableBracketedPaste);
    execute!(io::stdout(), DisableMouseCapture)?;
    ratatui::try_restore()?;
    result.unwrap_or_else(|halt| halt.raise())
}

fn event_loop(
    session: &mut Session,
    terminal: &mut ratatui::DefaultTerminal,
    background: Background,
) -> io::Result<()> {
    let size = terminal.size()?;
    session.update(Msg::Term(Event::Resize(size.width, size.height)));
    let mut last = Instant::now();
    let mut period = FRAME;
    while !session.has_quit() && !quit_flag().load(Ordering::Relaxed) {
        let start = Instant::now();
        let passed = start - last;
        last = start;
        session.update(Msg::Tick(Dur::us(passed.min(MAX_TICK).as_micros() as u64)));
        while session.is_working() && start.elapsed() < WORK + (period - FRAME) {
            session.update(Msg::Work(EVENTS_PER_BATCH));
        }
        let drawing = Instant::now();
        session.update(Msg::Present);
        terminal.draw(|frame| {
            session.draw(frame);
            background.adapt(session.theme(), frame.buffer_mut());
            mark_covered_cells(frame.buffer_mut());
        })?;
        period = (drawing.elapsed() * CORE_PARTS).clamp(FRAME, SLOWEST_FRAME);
        // Keep the frame rate up while there is background work, even if nothing is animating.
        let moving = session.is_moving() || session.is_working();
        let wait = if moving { period.saturating_sub(start.elapsed()) } else { IDLE };
        handle_input(session, wait)?;
        if !moving {
            // Time spent idle waiting for a key doesn't count as playback time.
            last = Instant::now();
        }
    }
    session.close();
    Ok(())
}

/// Waits up to `wait` for input, and handles all that has arrived.
fn handle_input(session: &mut Session, mut wait: Duration) -> io::Result<()> {
    while !session.has_quit() && poll(wait)? {
        let event = read_event()?;
        let is_interrupt = is_ctrl_c(&event);
        let received = Instant::now();
        session.update(Msg::Term(event));
        // In raw mode, Ctrl-C arrives as a key rather than a signal. Unless it cancels a
        // command, it quits the whole program, not just the current screen.
        quit_flag().fetch_or(is_interrupt && session.has_quit(), Ordering::Relaxed);
        wait = Duration::ZERO;
        if received.elapsed() > WORK {
            // Redraw before handling the next key.
            break;
        }
    }
    Ok(())
}

/// Waits up to `wait` for terminal input. Returns false if interrupted by a signal.
fn poll(wait: Duration) -> io::Result<bool> {
    match event::poll(wait.max(MIN_POLL)) {
        Err(e) if e.kind() == io::ErrorKind::Interrupted => Ok(false),
        other => other,
    }
}

/// Returns a flag that is set on SIGTERM or SIGINT, so that the program can restore the terminal
/// before exiting.
fn quit_flag() -> &'static AtomicBool {
    static FLAG: OnceLock<Arc<AtomicBool>> = OnceLock::new();
    FLAG.get_or_init(|| {
        let flag = Arc::new(AtomicBool::new(false));
        // SIGHUP is left unhandled, because there is no terminal left to restore.
        for signal in [SIGTERM, SIGINT] {
            // If registration fails, the signal just terminates the process as usual.
            let _ = signal_hook::flag::register(signal, Arc::clone(&flag));
        }
        std::thread::spawn(exit_on_hangup);
        flag
    })
}

/// Exits the process once its terminal is gone, even if SIGHUP is ignored. Otherwise crossterm
/// would keep reading forever.
fn exit_on_hangup() {
    if wait_for_hangup() {
        std::process::exit(HANGUP_EXIT_CODE);
    }
}
