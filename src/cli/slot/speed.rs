//! `slotscope slot --bench`: runs the benchmark and reports its results.

use crate::base::{Error, error, text, tr};
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::progress_bar;
use crate::keys::bench::{self, BASELINE, Effort, Measured};
use crate::report::{Column, Report, Table, Tone};

const SINGLE: &str = "key_slot";
const BATCH: &str = "key_slots";
/// The functions that programs call, which use the best kernel of the machine.
const IN_USE: [&str; 3] = [BASELINE, SINGLE, BATCH];
const TYPICAL_WORKLOADS: [&str; 6] = ["9 B", "16 B", "64 B", "1024 B", "tagged", "mixed 1M"];

pub fn run(kernels: &[String], format: Format) -> Result<(), Error> {
    let mut report = output::report();
    let is_summary = format == Format::Text && kernels.is_empty() && !report.is_verbose();
    let mut contenders = bench::of_kernels(kernels)?;
    warn_if_unoptimised();
    let mut workloads = bench::workloads();
    if is_summary {
        contenders.retain(|contender| IN_USE.contains(&contender.name.as_str()));
        workloads.retain(|workload| TYPICAL_WORKLOADS.contains(&workload.name.as_str()));
    }
    let bar = progress_bar(workloads.len() as u64, &tr!("kinds of keys", "种键"));
    let mut rows = Vec::new();
    for workload in &workloads {
        rows.extend(bench::measure(workload, &mut contenders, Effort::normal(workload)));
        bar.inc(1);
    }
    bar.finish_and_clear();
    if format == Format::Json {
        return output::json(&rows);
    }
    answer(&mut report, &rows, kernels);
    if is_summary {
        summarise(&mut report, &rows);
    } else {
        report.aside(bench::processor().trim_end());
        report.blank();
        report.table(bench::all_results(&rows));
    }
    output::show(&report)
}

fn warn_if_unoptimised() {
    if env!("SLOTSCOPE_OPT_LEVEL") == "0" {
        let warning = error!(
            "this build is only partly optimised, so its times and ratios are misleading",
            "当前构建只做了部分优化，测得的耗时和倍数没有参考价值"
        );
        let command = "cargo run --release -- slot --bench";
        output::warn(warning.with_help(text!("run `{command}`", "请运行 `{command}`")));
    }
}

fn answer(report: &mut Report, rows: &[Measured], kernels: &[String]) {
    let in_use = crate::slot::kernels().last().map_or("", |kernel| kernel.name);
    let (kernel, single, batch) = match kernels.first() {
        Some(kernel) => (kernel.as_str(), kernel.clone(), format!("{kernel} batch")),
        None => (in_use, SINGLE.into(), BATCH.into()),
    };
    // The last workload has realistic keys.
    let speed = |name: &str| {
        let row = rows.iter().rfind(|row| row.contender == name);
        row.map(format_ratio).unwrap_or_default()
    };
    let text = tr!(
        "On mixed keys, {kernel} is {} as fast as {BASELINE}, and {} in batches.",
        "对混合键，{kernel} 内核的速度是 {BASELINE} 的 {}，批量计算时为 {}。",
        speed(&single),
        speed(&batch)
    );
    report.answer(Tone::Strong, text);
}

/// Adds a row for each workload. `rows` has the functions of [`IN_USE`] for each in turn.
fn summarise(report: &mut Report, rows: &[Measured]) {
    let mut table = Table::new([
        Column::left(tr!("keys", "键")),
        Column::right(BASELINE),
        Column::right(tr!("one key", "单个键")),
        Column::right(""),
        Column::right(tr!("batch", "批量")),
        Column::right(""),
    ]);
    let (by_workload, _) = rows.as_chunks();
    for [baseline, single, batch] in by_workload {
        let keys = match baseline.workload.as_str() {
            "tagged" => tr!("tagged", "带标签"),
            "mixed 1M" => tr!("mixed", "混合"),
            length => length.into(),
        };
        table.row([
            keys,
            format_time(baseline),
            format_time(single),
            format_ratio(single),
            format_time(batch),
            format_ratio(batch),
        ]);
    }
    report.blank();
    report.table(table);
    report.blank();
    report.aside(tr!(
        "Times are per key, with the kernel in use. All kernels: -v",
        "以上为当前所用内核处理每个键的耗时。全部内核：-v"
    ));
}

/// Writes the time per key with at least three digits.
fn format_time(row: &Measured) -> String {
    match row.ns_per_key {
        ns if ns < 10.0 => format!("{ns:.2} ns"),
        ns if ns < 100.0 => format!("{ns:.1} ns"),
        ns => format!("{ns:.0} ns"),
    }
}

fn format_ratio(row: &Measured) -> String {
    format!("{:.1}x", row.ratio)
}
