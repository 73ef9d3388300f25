//! `slotscope slot --keys`: counts a list of keys, with a progress bar, and reports on it.

use std::io::{self, IsTerminal as _, Read};
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::{LoadUnit, SlotArgs, heat, print_notes, summary};
use crate::base::{Error, Lang};
use crate::cli::destinations::Destinations;
use crate::cli::options::Format;
use crate::cli::output;
use crate::files;
use crate::keys::distribution::{Distribution, DistributionOptions};
use crate::keys::layout::SlotOwners;
use crate::keys::read::delimited::{Delimiter, count_delimited};
use crate::keys::read::format::ExpectedList;
use crate::keys::read::source::{self, Input, KeyList};
use crate::keys::read::{InputError, KeyCounts, format, resp};
use crate::slot::Measure;

pub(super) fn run(path: &Path, args: &SlotArgs, layout: &SlotOwners) -> Result<(), Error> {
    let (input, len) = source::open(path)?;
    Destinations::default().file("--svg", args.svg.as_deref()).check()?;
    let read = AtomicU64::new(0);
    let input = CountingReader { input, bytes_read: &read };
    let counted = with_progress(&read, len, || count(input, args))
        .map_err(|error| Error::new(error.to_string()).at(path.display()))?;
    print_notes(path, &counted.notes);
    print_notes(path, counted.odd_keys.lookalike_note().as_slice());
    let measure = match args.by {
        LoadUnit::Keys => Measure::Keys,
        LoadUnit::Bytes => Measure::Bytes,
    };
    if let Some(svg) = &args.svg {
        files::replace_file(svg, heat::svg(&counted.tally, measure).as_bytes())?;
    }
    let options = DistributionOptions {
        measure,
        permille: (args.threshold * 10.0).round() as u64,
        top: args.top,
        address: address_for_commands(layout),
    };
    let distribution = args.format.lang().scope(|| Distribution::of(&counted, layout, &options));
    if args.format == Format::Json {
        return output::json(&distribution);
    }
    let mut report = output::report();
    summary::describe(&distribution, measure, &mut report);
    output::show(&report)
}

/// Returns the first master's address, or a placeholder if the masters are not real nodes.
fn address_for_commands(layout: &SlotOwners) -> String {
    match layout.masters.first() {
        Some(master) if master.id.is_some() => master.name.clone(),
        _ => "<host:port>".into(),
    }
}

fn count(input: CountingReader<'_>, args: &SlotArgs) -> Result<KeyCounts, InputError> {
    let threads = args
        .threads
        .or_else(|| std::thread::available_parallelism().ok())
        .unwrap_or(NonZeroUsize::MIN);
    if args.resp {
        resp::count(input)
    } else if args.null {
        count_delimited(input, Delimiter::Null, threads)
    } else if args.raw {
        count_delimited(input, Delimiter::Line, threads)
    } else {
        let expected = if args.csv { ExpectedList::Table } else { ExpectedList::Any };
        format::count(KeyList::new(input)?, expected, threads)
    }
}

/// A reader that counts the bytes read, for a progress bar.
struct CountingReader<'a> {
    input: Input,
    bytes_read: &'a AtomicU64,
}

impl Read for CountingReader<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let n = self.input.read(out)?;
        self.bytes_read.fetch_add(n as u64, Ordering::Relaxed);
        Ok(n)
    }
}

/// Runs `work`, showing a progress bar if stderr is a terminal.
fn with_progress<T: Send>(
    done: &AtomicU64,
    len: Option<u64>,
    work: impl FnOnce() -> T + Send,
) -> T {
    if !io::stderr().is_terminal() {
        return work();
    }
    let bar = len.map_or_else(indicatif::ProgressBar::new_spinner, indicatif::ProgressBar::new);
    let style = "{spinner} {bar:40} {bytes} {bytes_per_sec} {eta}";
    if let Ok(style) = indicatif::ProgressStyle::with_template(style) {
        bar.set_style(style);
    }
    let result = std::thread::scope(|scope| {
        let lang = Lang::current();
        let working = scope.spawn(move || lang.scope(work));
        while !working.is_finished() {
            bar.set_position(done.load(Ordering::Relaxed));
            std::thread::sleep(Duration::from_millis(20));
        }
        working.join().unwrap_or_else(|e| std::panic::resume_unwind(e))
    });
    bar.finish_and_clear();
    result
}
