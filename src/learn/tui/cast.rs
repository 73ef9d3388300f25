//! Records a run in asciinema's asciicast v2 format. The output is identical on every machine.
//!
//! <https://docs.asciinema.org/manual/asciicast/v2/>

use std::io::{self, Write};

use ratatui::backend::{Backend, CrosstermBackend, TestBackend};
use ratatui::{Terminal, buffer::Buffer, layout::Rect};

use super::view::wide::mark_covered_cells;
use super::{Model, Msg, update, view};
use engine::base::{Dur, SimTime};

/// Events to process per call to [`update`]. This can be large, because recording is not
/// interactive.
const EVENTS_PER_UPDATE: u64 = 100_000;

/// The escape sequences that hide the cursor and clear the screen.
const PREPARE_SCREEN: &str = "\u{1b}[?25l\u{1b}[2J";

/// The time range to record, and the playback speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Recording {
    pub from: SimTime,
    pub to: SimTime,
    /// Simulated time per second of the recording.
    pub per_second: Dur,
    /// Frames per second of the recording.
    pub frames: u32,
}

/// Maximum length of a recording, in frames.
pub const MAX_FRAMES: u64 = 20_000;

impl Recording {
    fn step(self) -> Dur {
        Dur((self.per_second.0 / u64::from(self.frames.max(1))).max(1))
    }

    /// Returns the number of frames.
    pub fn pictures(self) -> u64 {
        self.to.since(self.from).0 / self.step().0 + 1
    }
}

/// Writes a recording of the model as it plays.
///
/// # Errors
/// Fails if `out` cannot be written.
pub fn record(m: &mut Model, recording: Recording, out: &mut impl Write) -> io::Result<()> {
    // Force colour output: NO_COLOR applies to the current terminal, not to the recording.
    crossterm::style::force_color_output(true);
    let (width, height) = m.size;
    let title = serde_json::Value::from(m.title());
    writeln!(
        out,
        "{{\"version\": 2, \"width\": {width}, \"height\": {height}, \"title\": {title}}}"
    )?;
    let mut terminal =
        Terminal::new(TestBackend::new(width, height)).expect("a terminal in memory");
    let mut last = Buffer::empty(Rect::new(0, 0, width, height));
    for i in 0..recording.pictures() {
        m.seek(recording.from + Dur(recording.step().0 * i));
        m.playing = true;
        settle(m);
        let drawn = terminal.draw(|frame| view(m, frame)).expect("a terminal in memory");
        let mut next = drawn.buffer.clone();
        mark_covered_cells(&mut next);
        let mut text = escape_sequences(&last, &next);
        if i == 0 {
            text.insert_str(0, PREPARE_SCREEN);
        }
        last = next;
        if text.is_empty() {
            continue;
        }
        let ms = i * 1000 / u64::from(recording.frames.max(1));
        let text = serde_json::Value::from(text);
        writeln!(out, "[{}.{:03}, \"o\", {text}]", ms / 1000, ms % 1000)?;
    }
    Ok(())
}

/// Runs the simulation until the model has no pending work.
pub fn settle(m: &mut Model) {
    while m.is_working() {
        update(m, Msg::Work(EVENTS_PER_UPDATE));
    }
    update(m, Msg::Present);
}

/// Returns the escape sequences that turn one frame into the next.
fn escape_sequences(last: &Buffer, next: &Buffer) -> String {
    let diff = last.diff(next);
    if diff.is_empty() {
        return String::new();
    }
    let mut bytes = Vec::new();
    let mut backend = CrosstermBackend::new(&mut bytes);
    let written = backend.draw(diff.into_iter());
    written.expect("memory can be written");
    String::from_utf8(bytes).expect("cells are text")
}
