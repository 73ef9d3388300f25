//! `slotscope slot --keys`: counts lists of keys, with a progress bar, and reports on them.

use std::io::{self, IsTerminal as _, Read};
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, TryRecvError};
use std::time::Duration;

use super::{KeyInput, SlotArgs, SlotFormat, heat, hot, lookup, print_notes, summary};
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::output;
use crate::slot::{SlotSet, Tally};
use engine::base::{Error, Lang, error, text, tr};
use keys::format::{self, ExpectedList};
use keys::source::{self, Input, KeyList};
use keys::{
    Delimiter, Distribution, DistributionOptions, InputError, KeyCounts, KeyFeed, Reading,
    SlotLoads, SlotOwners, Unit, Workload, count_delimited, is_same_node, rdb, resp, used_slots,
};

/// The number of hash tags or slots in the short report, and in any other.
const FEW_ROWS: usize = 3;
const MORE_ROWS: usize = 10;

pub(super) fn run(args: &SlotArgs, layout: &SlotOwners) -> Result<(), Error> {
    if args.format == SlotFormat::Csv {
        return print_csv(args, layout);
    }
    Destinations::default().file("--svg", FileKind::Svg, args.svg.as_deref()).check()?;
    let cores = std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN);
    // Each thread has its own tables, and more threads than cores hash no faster.
    let threads = args.threads.and_then(|count| NonZeroUsize::new(count.into()));
    let reading = Reading::Counts(threads.map_or(cores, |threads| threads.min(cores)));
    let counted = read_all(&args.input, args.by, reading, &AtomicBool::new(false))?;
    let unit = choose_unit(args, &counted)?;
    let options = options(args, layout, unit);
    let lang = args.format.of_report().lang();
    let mut report = output::report();
    if counted.slot_stats.is_empty() {
        write_heat_map(args, &counted.tally, unit)?;
        let distribution = lang.scope(|| Distribution::of(&counted, layout, &options));
        if args.format == SlotFormat::Json {
            return output::json(&distribution);
        }
        summary::describe(&distribution, unit, &mut report);
    } else {
        let loads = lang.scope(|| SlotLoads::of(&counted.slot_stats, layout, &options));
        write_heat_map(args, &loads.tally, unit)?;
        if args.format == SlotFormat::Json {
            return output::json(&loads);
        }
        hot::describe(args, &loads, unit, &mut report);
    }
    if let Some(svg) = &args.svg {
        report.aside(tr!("Wrote {}.", "已写入 {}。", svg.display()));
    }
    output::show(&report)
}

fn choose_unit(args: &SlotArgs, counted: &KeyCounts) -> Result<Unit, Error> {
    let stats = &counted.slot_stats;
    let has = |unit: Unit| if stats.is_empty() { !unit.is_work() } else { stats.has(unit) };
    let unit = args.by.unwrap_or(if has(Unit::Cpu) { Unit::Cpu } else { Unit::Keys });
    if has(unit) {
        return Ok(unit);
    }
    let help = if unit == Unit::Bytes {
        text!("give a dump of every master", "请给出每个主节点的 RDB 文件")
    } else {
        text!(
            "give the output of CLUSTER SLOT-STATS, from masters with `cluster-slot-stats-enabled yes`",
            "请在主节点上设置 `cluster-slot-stats-enabled yes`，再给出 CLUSTER SLOT-STATS 的输出"
        )
    };
    let name = unit.name();
    Err(error!("--by {name}: the input lacks this figure", "--by {name}：输入中没有这项数据")
        .with_help(help))
}

fn options(args: &SlotArgs, layout: &SlotOwners, unit: Unit) -> DistributionOptions {
    let is_short = args.format == SlotFormat::Text && !output::report().is_verbose();
    DistributionOptions {
        unit,
        permille: (args.threshold * 10.0).round() as u64,
        top: args.top.unwrap_or(if is_short { FEW_ROWS } else { MORE_ROWS }),
        address: address_for_commands(layout),
    }
}

fn write_heat_map(args: &SlotArgs, tally: &Tally, unit: Unit) -> Result<(), Error> {
    let Some(path) = &args.svg else { return Ok(()) };
    support::replace_file(path, heat::svg(tally, unit).as_bytes())
}

fn print_csv(args: &SlotArgs, layout: &SlotOwners) -> Result<(), Error> {
    // The header waits for the first keys, so that a file that is refused prints nothing.
    let has_header = with_keys(&args.input, |batches| {
        let Ok(first) = batches.recv() else { return Ok(false) };
        lookup::print_csv([first].into_iter().chain(batches), layout)?;
        Ok(true)
    })?;
    if has_header { Ok(()) } else { lookup::print_csv([], layout) }
}

/// Passes the keys of `--keys` to `take` while they are read. The reading ends when `take` returns.
pub(super) fn with_keys<T>(
    args: &KeyInput,
    take: impl FnOnce(&Receiver<Workload>) -> Result<T, Error>,
) -> Result<T, Error> {
    let (feed, batches) = KeyFeed::new();
    let has_enough = &AtomicBool::new(false);
    let lang = Lang::current();
    std::thread::scope(|scope| {
        let read = move || read_all(args, None, Reading::Keys(&feed), has_enough).map(drop);
        let reader = scope.spawn(move || lang.scope(read));
        let taken = take(&batches);
        let is_cut_short = batches.try_recv().err() != Some(TryRecvError::Disconnected);
        has_enough.store(true, Ordering::Relaxed);
        drop(batches);
        let read = reader.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        if is_cut_short { taken } else { read.and(taken) }
    })
}

fn read_all(
    args: &KeyInput,
    by: Option<Unit>,
    reading: Reading<'_>,
    stop: &AtomicBool,
) -> Result<KeyCounts, Error> {
    let mut all = KeyCounts::default();
    let mut earlier: Vec<(&Path, SlotSet)> = Vec::new();
    for path in &args.keys {
        let mut counted = read_file(path, args, reading, stop)?;
        let slots = used_slots(&counted.tally);
        if let Some((twin, _)) = earlier.iter().find(|(_, others)| is_same_node(others, &slots)) {
            return Err(same_node_error(twin, path));
        }
        all.slot_stats.check_apart(&counted.slot_stats).map_err(|error| at(path, &error))?;
        let can_compare = all.tally.total().keys > 0 && !slots.is_empty();
        if by == Some(Unit::Bytes) && can_compare && counted.has_value_sizes != all.has_value_sizes
        {
            return Err(mixed_sizes_error());
        }
        earlier.push((path, slots));
        // What holds for one node's file mostly holds for all.
        counted.notes.retain(|note| !all.notes.contains(note));
        print_notes(path, &counted.notes);
        print_notes(path, counted.odd_keys.lookalike_note().as_slice());
        all.merge(counted);
    }
    if !all.slot_stats.is_empty() && all.tally.total().keys > 0 {
        return Err(error!(
            "some files have keys, and others the output of CLUSTER SLOT-STATS",
            "有的文件是键的列表，有的是 CLUSTER SLOT-STATS 的输出"
        )
        .with_help(text!("give one kind at a time", "请一次只给出一种")));
    }
    Ok(all)
}

fn at(path: &Path, error: &InputError) -> Error {
    Error::new(error.to_string()).at(path.display())
}

fn same_node_error(first: &Path, second: &Path) -> Error {
    let [first, second] = [first, second].map(Path::display);
    error!(
        "{first} and {second} have keys in the same slots, like a master and its replica",
        "{first} 和 {second} 的键位于相同的槽中，像是一对主从节点"
    )
    .with_help(text!(
        "give one file for each master, or join lists that differ with `cat`",
        "每个主节点只给一个文件；如果确实是不同的列表，请用 `cat` 合并"
    ))
}

fn mixed_sizes_error() -> Error {
    error!(
        "--by bytes: some files have the sizes of values, and others only the names of keys",
        "--by bytes：有的文件包含值的大小，有的只有键名"
    )
    .with_help(text!("give a dump of every master", "请给出每个主节点的 RDB 文件"))
}

fn read_file(
    path: &Path,
    args: &KeyInput,
    reading: Reading<'_>,
    stop: &AtomicBool,
) -> Result<KeyCounts, Error> {
    let (input, len) = source::open(path)?;
    let read = AtomicU64::new(0);
    let input = CountingReader { input, bytes_read: &read, stop };
    let work = || count(input, path, args, reading);
    let has_rows_on_screen = matches!(reading, Reading::Keys(_)) && io::stdout().is_terminal();
    let counted = if has_rows_on_screen { work() } else { with_progress(&read, len, work) };
    counted.map_err(|error| at(path, &error))
}

/// Returns the first address of a master, or a placeholder if the masters are not real nodes.
fn address_for_commands(layout: &SlotOwners) -> String {
    let mut names = layout.masters.iter().map(|master| master.name.as_str());
    names.find(|name| name.contains(':')).unwrap_or("<host:port>").into()
}

fn count(
    input: CountingReader<'_>,
    path: &Path,
    args: &KeyInput,
    reading: Reading<'_>,
) -> Result<KeyCounts, InputError> {
    if args.resp {
        resp::count(input, reading)
    } else if args.null {
        count_delimited(input, Delimiter::Null, reading)
    } else if args.raw {
        count_delimited(input, Delimiter::Line, reading)
    } else if path.extension().is_some_and(|it| it == "rdb") {
        // A dump whose first bytes are damaged would pass for a list.
        rdb::count(input, reading)
    } else {
        let expected = if args.csv { ExpectedList::Table } else { ExpectedList::Any };
        let mut list = KeyList::new(input)?;
        list.is_named_like_table = source::is_named_like_table(path);
        format::count(list, expected, reading)
    }
}

/// A reader that counts the bytes read, for a progress bar, and that can be stopped.
struct CountingReader<'a> {
    input: Input,
    bytes_read: &'a AtomicU64,
    stop: &'a AtomicBool,
}

impl Read for CountingReader<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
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
