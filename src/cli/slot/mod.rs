//! `slotscope slot`: the hash slots of keys, and reports on lists of keys.
//!
//! `lookup` reports on keys that are given as arguments, `groups` on commands that cross slots,
//! `list` on a list, with `summary` and `heat`, and `speed` on the benchmark. The work is done in
//! `crate::keys`.

use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::exit::{Exit, finish};
use super::input::read_paste;
use super::options::Format;
use super::output;
use crate::base::{Error, error, text, tr};
use crate::keys::groups::Groups;
use crate::keys::layout::SlotOwners;
use crate::keys::read::decorated;
use crate::keys::read::source::{self, KeyList};

mod groups;
mod heat;
mod list;
mod lookup;
mod speed;
mod summary;
#[cfg(test)]
mod tests;

pub use crate::keys::bench;

/// The options of `slotscope slot`.
#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Compute hash slots, and show how keys spread across masters",
    "计算哈希槽，查看键在各主节点上的分布"
))]
#[command(long_about = tr!(
    "With keys as arguments, this prints the slot, hash tag and owner of each, and whether one \
     command can use them all. With --keys, it reports on a list of any length.",
    "以键为参数时，显示每个键的槽、哈希标签和归属，以及它们能否用在同一条命令中。\
     使用 --keys 时，分析任意长度的键列表。"
))]
pub struct SlotArgs {
    #[arg(value_name = "KEY", conflicts_with_all = ["keys", "bench", "groups"])]
    #[arg(help = tr!(
        "Keys to hash, which may contain arbitrary bytes",
        "要计算的键，可以包含任意字节"
    ))]
    key: Vec<OsString>,
    #[arg(long, value_name = "FILE", conflicts_with_all = ["bench", "groups"])]
    #[arg(help = tr!(
        "Report on the keys in FILE (`-` for standard input): one per line, as `redis-cli --scan` \
         prints them, any other output of redis-cli that lists keys, or an RDB file",
        "分析 FILE（`-` 表示标准输入）中的键：可以每行一个（如 `redis-cli --scan` 的输出），\
         也可以是 redis-cli 列出键的其他输出，或 RDB 文件"
    ))]
    keys: Option<PathBuf>,
    #[arg(long, requires = "keys", conflicts_with_all = ["resp", "csv", "raw"])]
    #[arg(help = tr!(
        "Keys end with a NUL byte instead of a newline",
        "键以 NUL 字节而不是换行符结尾"
    ))]
    null: bool,
    #[arg(long, requires = "keys", conflicts_with_all = ["resp", "csv"])]
    #[arg(help = tr!(
        "Read each line verbatim, including quotes, prefixes like `1)` and a trailing CR",
        "原样读取每一行，包括引号、`1)` 之类的前缀和行尾的 CR"
    ))]
    raw: bool,
    #[arg(long, requires = "keys", conflicts_with = "csv")]
    #[arg(help = tr!(
        "The list consists of RESP replies to KEYS or SCAN",
        "列表是 KEYS 或 SCAN 的 RESP 响应"
    ))]
    resp: bool,
    #[arg(long, requires = "keys")]
    #[arg(help = tr!(
        "The list is a table from a spreadsheet or rdb-tools. Without a header, the columns are \
         key, count and bytes",
        "列表是电子表格或 rdb-tools 导出的表格。没有表头时，各列依次为键、数量和字节数"
    ))]
    csv: bool,
    #[arg(long, value_name = "FILE", conflicts_with = "bench")]
    #[arg(help = tr!(
        "Check that the keys on each line of FILE share a slot (`-` for standard input)",
        "检查 FILE（`-` 表示标准输入）中每一行的键是否在同一个槽"
    ))]
    groups: Option<PathBuf>,
    #[arg(long, value_name = "N", default_value_t = 3, conflicts_with = "nodes",
          value_parser = clap::value_parser!(u16).range(1..=16384))]
    #[arg(help = tr!(
        "Number of masters. Slots are split as in `redis-cli --cluster create`",
        "主节点数量。槽的划分与 `redis-cli --cluster create` 相同"
    ))]
    masters: u16,
    #[arg(long, value_name = "FILE")]
    #[arg(help = tr!(
        "Read the owners of the slots from FILE (`-` for standard input): the output of CLUSTER \
         NODES or `redis-cli --cluster check`, or a nodes.conf",
        "从 FILE（`-` 表示标准输入）读取槽的归属：CLUSTER NODES 或 `redis-cli --cluster check` \
         的输出，或 nodes.conf"
    ))]
    nodes: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = LoadUnit::Keys)]
    #[arg(help = tr!("What to balance between the masters", "按什么在主节点之间均衡"))]
    by: LoadUnit,
    #[arg(long, value_name = "PERCENT", default_value_t = 2.0, value_parser = parse_percent)]
    #[arg(help = tr!(
        "Allowed deviation of a master's load from the average, in per cent",
        "主节点负载允许偏离平均值的百分比"
    ))]
    threshold: f64,
    #[arg(long, value_name = "N", default_value_t = 10)]
    #[arg(help = tr!(
        "Number of hash tags to list with -v and in JSON",
        "-v 和 JSON 中列出的哈希标签个数"
    ))]
    top: usize,
    #[arg(long, value_name = "FILE", requires = "keys")]
    #[arg(help = tr!("Write a heat map of all slots", "输出所有槽的热力图"))]
    svg: Option<PathBuf>,
    #[arg(long, value_name = "N")]
    #[arg(help = tr!("Number of threads [default: one per core]", "线程数 [默认：每个核心一个]"))]
    threads: Option<NonZeroUsize>,
    #[arg(long, value_enum, default_value_t = Format::Text)]
    #[arg(help = tr!("Output format", "输出格式"))]
    format: Format,
    #[arg(long)]
    #[arg(help = tr!("Benchmark the slot functions on this machine", "在本机测试槽计算函数的性能"))]
    bench: bool,
    #[arg(long, value_name = "NAME", requires = "bench", value_delimiter = ',')]
    #[arg(help = tr!(
        "Benchmark only these kernels and the crc16 crate",
        "只测试这些内核和 crc16 库"
    ))]
    kernel: Vec<String>,
}

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq)]
enum LoadUnit {
    Keys,
    Bytes,
}

fn parse_percent(text: &str) -> Result<f64, Error> {
    let value = text.parse().ok().filter(|value| (0.0..=1000.0).contains(value));
    value.ok_or_else(|| {
        error!(
            "must be a percentage from 0 to 1000, such as 2",
            "必须是 0 到 1000 之间的百分数，例如 2"
        )
    })
}

/// Runs the command. The exit code is 1 if a group of keys crosses slots, and 2 for an invalid
/// option or file.
pub fn run(args: &SlotArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &SlotArgs) -> Result<ExitCode, Error> {
    if args.bench {
        speed::run(&args.kernel, args.format)?;
        return Ok(ExitCode::SUCCESS);
    }
    check_options(args)?;
    let layout = read_layout(args)?;
    if let Some(path) = &args.groups {
        return check_groups(path, &layout, args.format);
    }
    if let Some(path) = &args.keys {
        list::run(path, args, &layout)?;
    } else if args.key.is_empty() {
        let help = text!(
            "pass keys, --keys FILE or --groups FILE",
            "请给出键、--keys FILE 或 --groups FILE"
        );
        return Err(error!("no keys given", "没有给出键").with_help(help));
    } else {
        let keys: Vec<&[u8]> = args.key.iter().map(|k| k.as_encoded_bytes()).collect();
        lookup::show(&keys, &layout, args.format)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn check_options(args: &SlotArgs) -> Result<(), Error> {
    // clap does not enforce `requires` if another argument conflicts with --keys.
    let needs_list = args.null || args.raw || args.resp || args.csv || args.svg.is_some();
    if needs_list && args.keys.is_none() {
        return Err(error!(
            "--null, --raw, --resp, --csv and --svg need --keys FILE",
            "--null、--raw、--resp、--csv 和 --svg 需要与 --keys FILE 一起使用"
        ));
    }
    let reads_stdin = |path: &Option<PathBuf>| path.as_deref() == Some(Path::new("-"));
    if reads_stdin(&args.nodes) && (reads_stdin(&args.keys) || reads_stdin(&args.groups)) {
        return Err(error!(
            "only one file can be read from standard input",
            "只能从标准输入读取一个文件"
        ));
    }
    Ok(())
}

fn read_layout(args: &SlotArgs) -> Result<SlotOwners, Error> {
    let Some(path) = &args.nodes else {
        return Ok(args.format.lang().scope(|| SlotOwners::even(args.masters)));
    };
    let (layout, note) = SlotOwners::parse(&path.display().to_string(), &read_paste(path)?)?;
    print_notes(path, note.as_slice());
    Ok(layout)
}

fn check_groups(path: &Path, layout: &SlotOwners, format: Format) -> Result<ExitCode, Error> {
    let (input, _) = source::open(path)?;
    let mut list = KeyList::new(input).map_err(|e| Error::new(e.to_string()).at(path.display()))?;
    list.normalize_line_endings();
    print_notes(path, &list.notes);
    print_notes(path, decorated::decoration_note(&list.start).as_slice());
    let mut groups = Groups::new(list.into_reader());
    let printed = match format {
        Format::Json => groups::print_json(&mut groups, layout),
        Format::Text => groups::show(&mut groups, layout, &path.display().to_string()),
    };
    print_notes(path, &groups.notes());
    if let Some(error) = &groups.error {
        return Err(error.clone().at(path.display()));
    }
    printed?;
    Ok(Exit::Failed.when(groups.crossing_count > 0))
}

/// Prints notes to stderr about how a file was interpreted.
fn print_notes(path: &Path, notes: &[String]) {
    for note in notes {
        output::note(format!("{}: {note}", path.display()));
    }
}
