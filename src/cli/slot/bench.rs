//! `slotscope bench`: times the slot functions, and shows why Redis has slots.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::Receiver;
use std::time::Duration;

use serde::Serialize;

use super::{KeyInput, list, speed_chart, summary};
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::progress::progress_bar;
use crate::cli::{exit::finish, options::Format, output};
use engine::base::{Error, error, text, tr};
use keys::{
    BASELINE, BATCH, BITWISE, Contender, DEFAULT_THRESHOLD, DistributionOptions, Effort,
    Placements, SINGLE, Timing, Unit, Workload, display_key, first_disagreement, time,
};
use support::{Column, Order as _, Report, Table, Tone, bytes, counted};

/// The options that work here too, but that only the help of `slot` lists.
const UNLISTED: [&str; 5] = ["keys", "null", "raw", "resp", "csv"];
/// The functions that are timed unless `-v` or `--kernel` asks for others, the slowest first.
const USUAL: [&str; 4] = [BITWISE, BASELINE, SINGLE, BATCH];
/// The most keys and bytes that are timed. A processor cannot learn the branches of so many.
const SAMPLE_KEYS: usize = 100_000;
const SAMPLE_BYTES: usize = 4 << 20;
/// The memory that the keys of a list may take, with their offsets.
pub const MAX_TIMED_BYTES: usize = 1 << 30;
/// For the keys of the answer. Many rounds outlast a short burst of other work.
const THOROUGH: Effort =
    Effort { slice: Duration::from_micros(100), rounds: 41, patience: Duration::from_secs(3) };

/// A row of `--format json`.
#[derive(Serialize)]
struct BenchRow<'a> {
    #[serde(flatten)]
    timing: &'a Timing,
    /// Only in the last row: how its keys spread over masters, with slots and without.
    #[serde(skip_serializing_if = "Option::is_none")]
    placement: Option<&'a Placements>,
}

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Time slot hashing, and compare slots with other ways to place keys",
    "测试槽计算的速度，并把哈希槽与其他分片方式作比较"
))]
#[command(mut_args = |arg| {
    let is_unlisted = UNLISTED.contains(&arg.get_id().as_str());
    arg.hide(is_unlisted)
})]
pub struct BenchArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Your keys (`-` for standard input): one per line, or in any form that `slot --keys` reads \
         [default: a typical mix]",
        "你的键（`-` 表示标准输入）：每行一个，或 `slot --keys` 能读的任何格式 [默认：典型的混合键]"
    ))]
    lists: Vec<PathBuf>,
    #[command(flatten)]
    input: KeyInput,
    #[arg(long, value_name = "OUT.svg", help = tr!(
        "Write a chart of the time by key length",
        "输出耗时随键长变化的图表"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_name = "NAME", value_delimiter = ',', help = tr!(
        "Time only these kernels and the crc16 crate",
        "只测试这些内核和 crc16 库"
    ))]
    kernel: Vec<String>,
    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!("Output format", "输出格式"))]
    format: Format,
}

pub fn run(args: &BenchArgs) -> ExitCode {
    let mut input = args.input.clone();
    input.keys.extend_from_slice(&args.lists);
    let timed = time_keys(&input, &args.kernel, args.svg.as_deref(), args.format);
    finish(timed.map(|()| ExitCode::SUCCESS))
}

fn time_keys(
    args: &KeyInput,
    kernels: &[String],
    svg: Option<&Path>,
    format: Format,
) -> Result<(), Error> {
    let layout = args.open(None, format)?;
    let mut report = output::report();
    let wants_all = format == Format::Json || report.is_verbose();
    let mut contenders = contenders(kernels, wants_all)?;
    Destinations::default().file("--svg", FileKind::Svg, svg).check()?;
    warn_if_unoptimised();
    let keys = keys_to_time(args)?;
    check_agreement(&keys, &mut contenders)?;

    let mut others = keys::workloads();
    if !wants_all || !args.keys.is_empty() {
        others.retain(|it| svg.is_some() && speed_chart::LENGTHS.contains(&it.mean_len()));
    }
    let rows = time_all(&others, &sample(&keys), &mut contenders);
    let (by_kind, main) = rows.split_at(rows.len() - contenders.len());
    if rows.iter().any(|row| row.disturbed) {
        output::warn(disturbance_warning());
    }
    let permille = (DEFAULT_THRESHOLD * 10.0) as u64;
    let options =
        DistributionOptions { unit: Unit::Keys, permille, top: 0, address: String::new() };
    let placements = Placements::of(keys.keys(), &layout, &options);
    let headline = headline(main, kernels.first());
    if let Some(path) = svg {
        let svg = speed_chart::svg(kernels.first(), !args.keys.is_empty(), &headline, by_kind);
        support::replace_file(path, svg.as_bytes())?;
    }
    if format == Format::Json {
        return print_json(&rows, &placements);
    }

    report.answer(Tone::Strong, headline);
    report.text(in_practice(main, kernels.first()));
    report.blank();
    report.table(time_table(main));
    report.aside(describe_keys(&keys, !args.keys.is_empty()));
    report.blank();
    let disabled = placements.keys_with_empty_tag as u64;
    if let Some(text) = summary::disabled_tags(disabled, keys.len() as u64) {
        report.text(text);
    }
    add_placements(&mut report, &placements);
    if report.is_verbose() {
        report.blank();
        report.aside(keys::processor().trim_end());
        report.table(keys::all_results(by_kind.iter().map(|row| &row.measured)));
    }
    output::show(&report)
}

fn contenders(kernels: &[String], wants_all: bool) -> Result<Vec<Contender<'static>>, Error> {
    let mut all = keys::of_kernels(kernels)?;
    if kernels.is_empty() {
        all.push(keys::bitwise());
        all.retain(|contender| wants_all || USUAL.contains(&contender.name.as_str()));
    }
    Ok(all)
}

/// Returns the names of Slotscope's functions for one key and for batches.
pub(super) fn ours(kernel: Option<&String>) -> [String; 2] {
    match kernel {
        Some(kernel) => [kernel.clone(), format!("{kernel} batch")],
        None => [SINGLE.into(), BATCH.into()],
    }
}

fn keys_to_time(args: &KeyInput) -> Result<Workload, Error> {
    if args.keys.is_empty() {
        return Ok(Workload { name: "mixed 100k".into(), ..keys::mixed(SAMPLE_KEYS) });
    }
    let keys = list::with_keys(args, keep_all)?;
    if keys.is_empty() {
        return Err(error!("the list has no keys to time", "列表中没有可以测试的键"));
    }
    Ok(keys)
}

fn keep_all(batches: &Receiver<Workload>) -> Result<Workload, Error> {
    let size = |keys: &Workload| keys.bytes.len() + size_of::<u32>() * keys.len();
    let mut kept = Workload::new("your keys", []);
    for batch in batches {
        if size(&kept) + size(&batch) > MAX_TIMED_BYTES {
            let limit = bytes(MAX_TIMED_BYTES as u64);
            return Err(error!(
                "the benchmark takes up to {limit} of keys",
                "基准测试最多处理 {limit} 的键"
            )
            .with_help(text!("give a part of the list", "请只给出列表的一部分")));
        }
        for key in batch.keys().iter() {
            kept.push(key);
        }
    }
    Ok(kept)
}

/// Takes keys from all parts of a long list.
fn sample(keys: &Workload) -> Workload {
    let step = keys.len().div_ceil(SAMPLE_KEYS).max(keys.bytes.len().div_ceil(SAMPLE_BYTES));
    Workload::new(&keys.name, keys.keys().iter().step_by(step).map(Vec::from))
}

fn check_agreement(keys: &Workload, contenders: &mut [Contender<'_>]) -> Result<(), Error> {
    let Some(index) = first_disagreement(keys, contenders) else { return Ok(()) };
    let key = display_key(keys.keys().get(index).unwrap_or_default());
    Err(error!(
        "the functions disagree on the slot of '{key}', which is a bug in Slotscope",
        "各函数算出的 '{key}' 的槽不一致，这是 Slotscope 的缺陷"
    ))
}

/// Returns a row for each kind of keys and each function. Those of the `main` keys come last.
fn time_all(others: &[Workload], main: &Workload, contenders: &mut [Contender<'_>]) -> Vec<Timing> {
    let was_busy = keys::is_busy();
    let bar = progress_bar(others.len() as u64 + 1, &tr!("kinds of keys", "种键"));
    let mut rows = Vec::new();
    for workload in others {
        rows.extend(time(workload, contenders, Effort::normal(workload)));
        bar.inc(1);
    }
    rows.extend(time(main, contenders, THOROUGH));
    bar.finish_and_clear();
    if was_busy || keys::is_busy() {
        for row in &mut rows {
            row.disturbed = true;
        }
    }
    rows
}

pub(super) fn is_unoptimised() -> bool {
    env!("SLOTSCOPE_OPT_LEVEL") == "0"
}

fn warn_if_unoptimised() {
    if is_unoptimised() {
        let warning = error!(
            "this build is only partly optimised, so its times and ratios are misleading",
            "当前构建只做了部分优化，测得的耗时和倍数没有参考价值"
        );
        let command = "cargo run --release -- bench";
        output::warn(warning.with_help(text!("run `{command}`", "请运行 `{command}`")));
    }
}

fn disturbance_warning() -> Error {
    error!(
        "other work on this machine has disturbed the timing, so the figures may be off",
        "本机上的其他任务干扰了计时，结果可能不准"
    )
    .with_help(text!("run it again when the machine is quiet", "请在机器空闲时重新运行"))
}

fn print_json(rows: &[Timing], placements: &Placements) -> Result<(), Error> {
    let mut json = Vec::from_iter(rows.iter().map(|timing| BenchRow { timing, placement: None }));
    if let Some(last) = json.last_mut() {
        last.placement = Some(placements);
    }
    output::json(&json)
}

fn row_of<'a>(rows: &'a [Timing], name: &str) -> &'a Timing {
    rows.iter().find(|row| row.measured.contender == name).expect("this function was timed")
}

fn headline(rows: &[Timing], kernel: Option<&String>) -> String {
    let [single, batch] = ours(kernel).map(|name| row_of(rows, &name).measured.ratio);
    let name = kernel.map_or("Slotscope", String::as_str);
    if single < 1.0 {
        let slower = 100.0 * (1.0 - single);
        return tr!(
            "{name}'s CRC16 is {slower:.0}% slower than the one in Redis (speed in batches: \
             {batch:.1}x).",
            "{name} 的 CRC16 比 Redis 的慢 {slower:.0}%（批量计算时速度为它的 {batch:.1} 倍）。"
        );
    }
    tr!(
        "{name}'s CRC16 is {single:.1}x as fast as the one in Redis, and {batch:.1}x in batches.",
        "{name} 的 CRC16 速度是 Redis 的 {single:.1} 倍，批量计算时为 {batch:.1} 倍。"
    )
}

fn in_practice(rows: &[Timing], kernel: Option<&String>) -> String {
    let [single, _] = ours(kernel);
    // A million times a nanosecond is a thousandth of a second.
    let share = |name| format!("{:.1}%", row_of(rows, name).measured.ns_per_key / 10.0);
    tr!(
        "At a million keys a second, hashing takes {} of a core instead of {}.",
        "每秒处理一百万个键时，哈希计算占用一个核心的 {}，Redis 的算法则是 {}。",
        share(&single),
        share(BASELINE)
    )
}

/// Returns the name of a function for people.
pub(super) fn label(function: &str) -> String {
    match function {
        BITWISE => tr!("loop over bits", "逐位计算"),
        BASELINE => tr!("one table, as in Redis", "查表法（同 Redis）"),
        SINGLE => tr!("Slotscope, one key", "Slotscope，单个键"),
        BATCH => tr!("Slotscope, in batches", "Slotscope，批量"),
        kernel => kernel.into(),
    }
}

fn time_table(rows: &[Timing]) -> Table {
    let mut table = Table::new([
        Column::left(tr!("function", "函数")),
        Column::right(tr!("ns per key", "每键纳秒数")),
        Column::left(""),
        Column::right(tr!("speed", "速度")),
    ]);
    let mut rows = Vec::from_iter(rows);
    rows.order_by_key(|row| USUAL.iter().position(|&it| it == row.measured.contender));
    for row in rows {
        table.row([
            label(&row.measured.contender),
            format!("{:.1}", row.measured.ns_per_key),
            format!("± {:.1}", row.spread_ns),
            format!("{:.1}x", row.measured.ratio),
        ]);
    }
    table
}

fn describe_keys(keys: &Workload, are_own: bool) -> String {
    let count = counted(keys.len(), "key", "个键");
    let source = if are_own {
        tr!("Your list", "你的列表")
    } else {
        tr!("A typical mix", "典型的混合键")
    };
    tr!(
        "{source}: {count}, {:.1} bytes on average. All functions compute the same slots.",
        "{source}：{count}，平均 {:.1} 字节。各函数算出的槽完全一致。",
        keys.mean_len()
    )
}

fn add_placements(report: &mut Report, placements: &Placements) {
    let Some(spread) = &placements.spread else {
        return report.text(summary::only_some_nodes());
    };
    report.text(spread.describe());
    let masters = counted(placements.masters, "master", "个主节点");
    let mut table = Table::new([
        Column::left(masters),
        Column::right(tr!("fullest master", "最满的节点")),
        Column::right(tr!("moved if one joins", "加一个时迁移")),
        Column::right(tr!("if one leaves", "减一个时迁移")),
    ]);
    let excess = |ratio: f64| format!("{:+.1}%", 100.0 * (ratio - 1.0));
    let share = |share: f64| format!("{:.0}%", 100.0 * share);
    for method in &placements.methods {
        let on_leave = method.moved_on_leave.map_or("-".into(), share);
        let label = method.label.to_string();
        table.row([label, excess(method.fullest), share(method.moved_on_join), on_leave]);
    }
    table.row([tr!("random placement", "随机放置"), excess(placements.fullest_by_chance)]);
    report.table(table);
    report.aside(tr!(
        "Only with slots can you choose which keys move, and to which master.",
        "只有哈希槽能让你决定迁移哪些键、迁往哪个主节点。"
    ));
}
