//! `slotscope slot`: the hash slots of keys, and reports on lists of keys.
//!
//! For a report, `source` opens the list and `form` detects its format. `input`, `sheet`,
//! `replies`, `terminal`, `quoted` and `dumped` count the keys of each format. `report` writes the
//! result, with statistics from `chance` and heat maps from `heat`. `groups` finds commands that
//! cross slots, `braces` suggests hash tags, and `odd` notes keys that may have been garbled.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::{
    collections::BTreeSet, ffi::OsString, fmt::Display, num::NonZeroUsize, process::ExitCode,
    time::Duration,
};

use serde::Serialize;

pub mod bench;
mod braces;
mod chance;
mod decorated;
mod dumped;
mod form;
mod groups;
mod heat;
mod input;
mod layout;
mod long;
mod odd;
mod quoted;
mod replies;
mod report;
mod sheet;
mod source;
mod spread;
mod tags;
mod terminal;
#[cfg(test)]
mod tests;

use super::{Format, output};
use crate::files;
use crate::slot::{Measure, TagRule, hash_tag, key_slot};
use braces::Proposal;
use groups::Groups;
pub(super) use groups::MAX_GROUP_BYTES;
pub(super) use input::MAX_KEY_BYTES;
use input::{Counted, End, InputError};
use layout::Layout;
use odd::OddKeys;
use report::{Options, report};
use source::{List, Metered};

/// Compute hash slots, and show how keys are distributed across masters
///
/// With keys as arguments, this prints the slot, hash tag and owner of each, and whether one
/// command can use them all. With --keys, it prints a report on a list of any length.
#[derive(clap::Args, Debug)]
pub struct SlotArgs {
    /// Keys to hash, which may contain arbitrary bytes
    #[arg(value_name = "KEY", conflicts_with_all = ["keys", "bench", "groups"])]
    key: Vec<OsString>,
    /// Report on the keys in FILE (`-` for standard input): one per line, as `redis-cli --scan`
    /// prints them, any other output of redis-cli that lists keys, or an RDB file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["bench", "groups"])]
    keys: Option<PathBuf>,
    /// Keys end with a NUL byte instead of a newline
    #[arg(long, requires = "keys", conflicts_with_all = ["resp", "csv", "raw"])]
    null: bool,
    /// Read each line verbatim, including quotes, prefixes like `1)` and a trailing CR
    #[arg(long, requires = "keys", conflicts_with_all = ["resp", "csv"])]
    raw: bool,
    /// The list consists of RESP replies to KEYS or SCAN
    #[arg(long, requires = "keys", conflicts_with = "csv")]
    resp: bool,
    /// The list is a table from a spreadsheet or rdb-tools. Without a header, the columns are key,
    /// count and bytes
    #[arg(long, requires = "keys")]
    csv: bool,
    /// Check that the keys on each line of FILE share a slot (`-` for standard input)
    #[arg(long, value_name = "FILE", conflicts_with = "bench")]
    groups: Option<PathBuf>,
    /// Number of masters. Slots are split as in `redis-cli --cluster create`
    #[arg(long, value_name = "N", default_value_t = 3, conflicts_with = "nodes",
          value_parser = clap::value_parser!(u16).range(1..=16384))]
    masters: u16,
    /// Read the owners of the slots from FILE (`-` for standard input): the output of CLUSTER NODES
    /// or `redis-cli --cluster check`, or a nodes.conf
    #[arg(long, value_name = "FILE")]
    nodes: Option<PathBuf>,
    /// What to balance between the masters
    #[arg(long, value_enum, default_value_t = By::Keys)]
    by: By,
    /// Allowed deviation of a master's load from the mean, in percent
    #[arg(long, value_name = "PERCENT", default_value_t = 2.0, value_parser = percent)]
    threshold: f64,
    /// Number of hash tags to list
    #[arg(long, value_name = "N", default_value_t = 10)]
    top: usize,
    /// Write a heat map of all slots
    #[arg(long, value_name = "FILE", requires = "keys")]
    svg: Option<PathBuf>,
    /// Number of threads [default: one per core]
    #[arg(long, value_name = "N")]
    threads: Option<NonZeroUsize>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Benchmark the slot functions on this machine
    #[arg(long)]
    bench: bool,
    /// Benchmark only these kernels and the crc16 crate
    #[arg(long, value_name = "NAME", requires = "bench", value_delimiter = ',')]
    kernel: Vec<String>,
}

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq)]
enum By {
    Keys,
    Bytes,
}

fn percent(text: &str) -> Result<f64, String> {
    let value: f64 =
        text.parse().map_err(|_| "must be a percentage such as 2 or 0.5".to_owned())?;
    if (0.0..=1000.0).contains(&value) {
        Ok(value)
    } else {
        Err("must be from 0 to 1000 percent".into())
    }
}

const FAILED: u8 = 1;
const BAD_USE: u8 = 2;

/// Runs the command. The exit code is 1 if a group of keys crosses slots, and 2 for an invalid
/// option or file.
pub fn run(args: &SlotArgs) -> ExitCode {
    ExitCode::from(
        answer(args).inspect_err(|message| complain!("error: {message}")).unwrap_or(BAD_USE),
    )
}

fn answer(args: &SlotArgs) -> Result<u8, String> {
    if args.bench {
        return run_bench(args);
    }
    // clap does not enforce `requires` if another argument conflicts with --keys.
    if args.keys.is_none() && (args.null || args.raw || args.resp || args.csv || args.svg.is_some())
    {
        return Err("--null, --raw, --resp, --csv and --svg need --keys FILE".into());
    }
    let reads_stdin = |path: &Option<PathBuf>| path.as_deref() == Some(Path::new("-"));
    if reads_stdin(&args.nodes) && (reads_stdin(&args.keys) || reads_stdin(&args.groups)) {
        return Err("only one file can be read from standard input".into());
    }
    let layout = match &args.nodes {
        Some(path) => {
            let (layout, note) = Layout::from_file(path)?;
            print_notes(path, note.as_slice());
            layout
        }
        None => Layout::even(args.masters),
    };
    if let Some(path) = &args.groups {
        return check_groups(path, &layout, args.format);
    }
    match &args.keys {
        Some(path) => report_on(path, args, &layout),
        None if args.key.is_empty() => Err("no keys given: pass keys, --keys FILE or --groups \
                                            FILE; see `slotscope slot --help`"
            .into()),
        None => {
            let keys: Vec<&[u8]> = args.key.iter().map(|k| k.as_encoded_bytes()).collect();
            show_keys(&keys, &layout, args.format)
        }
    }
}

/// Formats a key for the terminal. Keys with control characters or invalid UTF-8 are escaped.
pub(crate) fn shown(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.chars().any(char::is_control) => text.to_owned(),
        _ => bytes.escape_ascii().to_string(),
    }
}

/// A key with its slot. The fields are in the order of the JSON output.
#[derive(Serialize)]
struct KeyRow {
    /// The part of the key that is hashed.
    hashed: String,
    /// The full key.
    key: String,
    /// The master that owns the slot, if any.
    owner: Option<String>,
    /// Whether the whole key is hashed or only its hash tag, with the reason.
    rule: &'static str,
    /// The hash slot.
    slot: u16,
}

/// Keys of one command that are in different slots. The fields are in the order of the JSON output.
#[derive(Serialize)]
struct GroupRow {
    /// The keys in the group.
    keys: Vec<KeyRow>,
    /// The line number in the file, starting at 1.
    line: u64,
    /// The masters that own the slots.
    masters: BTreeSet<String>,
    /// The slots of the keys.
    slots: BTreeSet<u16>,
    /// The same keys with braces around a common part, so that they share a slot. Empty if they
    /// have no common part.
    with_braces: Vec<String>,
}

fn key_row(key: &[u8], layout: &Layout) -> KeyRow {
    let slot = key_slot(key);
    KeyRow {
        key: shown(key),
        slot,
        hashed: shown(hash_tag(key)),
        rule: rule_text(key),
        owner: layout.owner(slot).map(|m| m.name.clone()),
    }
}

fn rule_text(key: &[u8]) -> &'static str {
    match TagRule::of(key) {
        TagRule::NoOpen => "whole key",
        TagRule::NoClose => "whole key: no } after the first {",
        TagRule::Empty => "whole key: nothing between the first { and the } after it",
        TagRule::Tag { .. } => "hash tag",
    }
}

fn show_keys(keys: &[&[u8]], layout: &Layout, format: Format) -> Result<u8, String> {
    let mut odd = OddKeys::default();
    for key in keys {
        odd.add(key);
    }
    if let Some(note) = odd.lookalike_note() {
        complain!("note: {note}");
    }
    let rows: Vec<KeyRow> = keys.iter().map(|k| key_row(k, layout)).collect();
    let slots: BTreeSet<u16> = rows.iter().map(|r| r.slot).collect();
    match format {
        Format::Json => {
            let braces = Proposal::of(keys).map_or(Vec::new(), |p| p.shown());
            let same = slots.len() == 1;
            output::json(
                &serde_json::json!({ "keys": rows, "same_slot": same, "with_braces": braces }),
            )?;
        }
        Format::Text => output::print(|out| keys_text(keys, &rows, slots.len(), out))?,
    }
    Ok(0)
}

fn keys_text(
    keys: &[&[u8]],
    rows: &[KeyRow],
    slots: usize,
    out: &mut impl Write,
) -> io::Result<()> {
    let quoted: Vec<String> = rows.iter().map(|r| format!("'{}'", r.key)).collect();
    let width = quoted.iter().map(|q| q.chars().count()).max().unwrap_or(0).min(60);
    writeln!(out, "{:<width$}  {:>5}  {:<12}  hashed", "key", "slot", "owner")?;
    for (row, key) in rows.iter().zip(&quoted) {
        let owner = row.owner.as_deref().unwrap_or("none");
        writeln!(
            out,
            "{key:<width$}  {:>5}  {owner:<12}  '{}' ({})",
            row.slot, row.hashed, row.rule
        )?;
    }
    if keys.len() < 2 {
        return Ok(());
    }
    if slots == 1 {
        return writeln!(out, "\nAll keys are in one slot, so one command can use them all.");
    }
    writeln!(
        out,
        "\nThe keys are in {slots} slots. A command with all of them fails with CROSSSLOT."
    )?;
    let Some(other) = rows.iter().find(|row| row.slot != rows[0].slot) else { return Ok(()) };
    let why = |row: &KeyRow| format!("'{}' hashes '{}' ({})", row.key, row.hashed, row.rule);
    writeln!(out, "{};\n{}.", why(&rows[0]), why(other))?;
    writeln!(out, "\n{}", braces::advice(keys))
}

fn check_groups(path: &Path, layout: &Layout, format: Format) -> Result<u8, String> {
    let fail = |e: &dyn Display| format!("{}: {e}", path.display());
    let mut list = List::new(source::open(path)?.0).map_err(|e| fail(&e))?;
    list.end_lines();
    print_notes(path, &list.notes);
    print_notes(path, decorated::note(list.sample().0).as_slice());
    let groups = Groups::new(list.input(), layout);
    let printed = match format {
        Format::Json => output::json(&groups),
        Format::Text => output::print(|out| groups.text(&path.display().to_string(), out)),
    };
    print_notes(path, &groups.notes());
    let crossing = groups.crossing().map_err(|e| fail(&e))?;
    printed?;
    Ok(if crossing == 0 { 0 } else { FAILED })
}

/// Prints notes to stderr about how a file was interpreted.
fn print_notes(path: &Path, notes: &[String]) {
    notes.iter().for_each(|note| complain!("note: {}: {note}", path.display()));
}

fn report_on(path: &Path, args: &SlotArgs, layout: &Layout) -> Result<u8, String> {
    if let Some(svg) = &args.svg {
        files::check_writable(svg)?;
    }
    let (input, len) = source::open(path)?;
    let read = AtomicU64::new(0);
    let input = Metered { input, read: &read };
    let counted = with_progress(&read, len, || count(input, args))
        .map_err(|e| format!("{}: {e}", path.display()))?;
    print_notes(path, &counted.notes);
    print_notes(path, counted.odd.lookalike_note().as_slice());
    let measure = match args.by {
        By::Keys => Measure::Keys,
        By::Bytes => Measure::Bytes,
    };
    if let Some(svg) = &args.svg {
        files::write_whole(svg, heat::svg(&counted.tally, measure).as_bytes())?;
    }
    let address = layout.masters.first().filter(|m| m.id.is_some()).map(|m| m.name.clone());
    let options = Options {
        measure,
        permille: (args.threshold * 10.0).round() as u64,
        top: args.top,
        address: address.unwrap_or_else(|| "<host:port>".into()),
    };
    let report = report(&counted, layout, &options);
    match args.format {
        Format::Json => output::json(&report)?,
        Format::Text => output::print(|out| write!(out, "{report}"))?,
    }
    Ok(0)
}

fn count(input: Metered<'_>, args: &SlotArgs) -> Result<Counted, InputError> {
    let threads = args
        .threads
        .or_else(|| std::thread::available_parallelism().ok())
        .unwrap_or(NonZeroUsize::MIN);
    match () {
        () if args.resp => replies::count(input),
        () if args.null => input::count_delimited(input, End::Null, threads),
        () if args.raw => input::count_delimited(input, End::Line, threads),
        () => form::count(List::new(input)?, args.csv, threads),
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
        let working = scope.spawn(work);
        while !working.is_finished() {
            bar.set_position(done.load(Ordering::Relaxed));
            std::thread::sleep(Duration::from_millis(20));
        }
        working.join().unwrap_or_else(|e| std::panic::resume_unwind(e))
    });
    bar.finish_and_clear();
    result
}

fn run_bench(args: &SlotArgs) -> Result<u8, String> {
    let mut contenders = bench::of_kernels(&args.kernel)?;
    let mut rows = Vec::new();
    for workload in bench::workloads() {
        if io::stderr().is_terminal() {
            complain!("{} ...", workload.name);
        }
        rows.extend(bench::measure(&workload, &mut contenders, bench::Effort::normal(&workload)));
    }
    match args.format {
        Format::Json => output::json(&rows)?,
        Format::Text => {
            let text = bench::processor() + "\n" + &bench::table(&rows);
            output::print(|out| out.write_all(text.as_bytes()))?;
        }
    }
    Ok(0)
}
