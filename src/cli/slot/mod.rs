//! `slotscope slot`: the hash slots of keys, and reports on lists of keys.
//!
//! `lookup` reports on keys that are given as arguments, `groups` on commands that cross slots,
//! `list` on a list, with `summary` and `heat`, `hot` on CLUSTER SLOT-STATS, and `bench` on the
//! benchmark, with `speed_chart`. `moves` says which slots to move. The work is done in
//! the crate `keys`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::exit::{Exit, finish};
use super::input::read_paste;
use super::options::Format;
use super::output;
use super::progress::thread_count_parser;
use engine::base::{Bytes, Error, error, text, tr};
use keys::source::{self, KeyList};
use keys::{DEFAULT_THRESHOLD, Groups, KeyedCommand, SlotOwners, Unit, Workload, with_raw_hint};
use support::{note_input, shell_quote};

pub(super) mod bench;
mod groups;
mod heat;
mod hot;
mod list;
mod lookup;
mod moves;
mod speed_chart;
mod summary;
#[cfg(test)]
mod tests;

pub use bench::MAX_TIMED_BYTES;

/// The options of `slotscope slot`.
#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Compute hash slots, or show how keys spread over masters",
    "计算哈希槽，或查看键在主节点上的分布"
))]
#[command(long_about = tr!(
    "With keys as arguments, this prints the slot, hash tag and owner of each, and whether one \
     command can use them all. With --keys, it reports on a list of any length.",
    "以键为参数时，显示每个键的槽、哈希标签和归属，以及它们能否用在同一条命令中。\
     使用 --keys 时，分析任意长度的键列表。"
))]
pub struct SlotArgs {
    #[arg(value_name = "KEY", conflicts_with_all = ["keys", "groups"])]
    #[arg(allow_negative_numbers = true, help = tr!(
        "Keys to hash, or a command such as MGET with its arguments",
        "要计算的键，或者 MGET 之类的命令及其参数"
    ))]
    key: Vec<OsString>,
    #[command(flatten)]
    input: KeyInput,
    #[arg(long, value_name = "FILE", conflicts_with = "keys")]
    #[arg(help = tr!(
        "Check that each line of FILE (`-` for standard input) uses one slot. A line has keys or a \
         command",
        "检查 FILE（`-` 表示标准输入）的每一行是否只涉及一个槽。每行可以是若干个键，也可以是一条命令"
    ))]
    groups: Option<PathBuf>,
    #[arg(long, value_enum)]
    #[arg(help = tr!(
        "What to balance between the masters. cpu and network need CLUSTER SLOT-STATS [default: \
         cpu if the input has it, or else keys]",
        "按什么在主节点之间均衡。cpu 和 network 需要 CLUSTER SLOT-STATS [默认：输入中有 cpu 时按 \
         cpu，否则按 keys]"
    ))]
    by: Option<Unit>,
    #[arg(long, value_name = "PERCENT", default_value_t = DEFAULT_THRESHOLD)]
    #[arg(value_parser = parse_percent, help = tr!(
        "Allowed deviation of a master from the average, in per cent",
        "主节点允许偏离平均值的百分比"
    ))]
    threshold: f64,
    #[arg(long, value_name = "N")]
    #[arg(help = tr!(
        "Number of hash tags or hot slots to list [default: 3, or 10 with -v and in JSON]",
        "列出的哈希标签或热点槽的个数 [默认：3；-v 和 JSON 中为 10]"
    ))]
    top: Option<usize>,
    #[arg(long, value_name = "FILE")]
    #[arg(help = tr!(
        "Write a heat map of all slots",
        "输出所有槽的热力图"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_name = "N", value_parser = thread_count_parser())]
    #[arg(help = tr!("Number of threads [default: one per core]", "线程数 [默认：每个核心一个]"))]
    threads: Option<u16>,
    #[arg(long, value_enum, default_value_t = SlotFormat::Text)]
    #[arg(help = tr!(
        "Output format. CSV has the slot of each key",
        "输出格式。CSV 列出每个键的槽"
    ))]
    format: SlotFormat,
}

// The lists of keys and the masters, which `slot` and `bench` read alike.
#[derive(clap::Args, Clone, Debug)]
struct KeyInput {
    #[arg(long, value_name = "FILE", num_args = 1..)]
    #[arg(help = tr!(
        "Report on the keys in FILE (`-` for standard input): one per line, as `redis-cli --scan` \
         prints them, any other output of redis-cli that lists keys, or an RDB file. For a \
         cluster, give a file for each master. The output of CLUSTER SLOT-STATS shows hot slots",
        "分析 FILE（`-` 表示标准输入）中的键：可以每行一个（如 `redis-cli --scan` 的输出），\
         也可以是 redis-cli 列出键的其他输出，或 RDB 文件。对于集群，每个主节点各给一个文件。\
         给出 CLUSTER SLOT-STATS 的输出，可以找出热点槽"
    ))]
    keys: Vec<PathBuf>,
    #[arg(long, conflicts_with_all = ["resp", "csv", "raw"])]
    #[arg(help = tr!(
        "Keys end with a NUL byte instead of a newline",
        "键以 NUL 字节而不是换行符结尾"
    ))]
    null: bool,
    #[arg(long, conflicts_with_all = ["resp", "csv"])]
    #[arg(help = tr!(
        "Read each line of --keys verbatim, including commas, quotes, prefixes like `1)` and a \
         trailing CR. Without --keys, treat the name of a command as a key",
        "原样读取 --keys 的每一行，包括逗号、引号、`1)` 之类的前缀和行尾的 CR。没有 --keys 时，\
         把命令名也当作键"
    ))]
    raw: bool,
    #[arg(long, conflicts_with = "csv")]
    #[arg(help = tr!(
        "The list consists of RESP replies to KEYS or SCAN",
        "列表是 KEYS 或 SCAN 的 RESP 响应"
    ))]
    resp: bool,
    #[arg(long)]
    #[arg(help = tr!(
        "The list is a table from a spreadsheet or rdb-tools. Without a header, the columns are \
         key, count and bytes",
        "列表是电子表格或 rdb-tools 导出的表格。没有表头时，各列依次为键、数量和字节数"
    ))]
    csv: bool,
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
}

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq)]
enum SlotFormat {
    Text,
    Json,
    Csv,
}

impl SlotFormat {
    /// Returns the format of a report. CSV has none, and is English like JSON.
    fn of_report(self) -> Format {
        if self == SlotFormat::Text { Format::Text } else { Format::Json }
    }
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
    check_options(args)?;
    let layout = args.input.open(args.groups.as_ref(), args.format.of_report())?;
    if let Some(path) = &args.groups {
        return check_groups(path, args.input.raw, &layout, args.format.of_report());
    }
    if !args.input.keys.is_empty() {
        list::run(args, &layout)?;
    } else if args.key.is_empty() {
        let help = text!(
            "pass keys, --keys FILE, --keys - for standard input, or --groups FILE",
            "请给出键、--keys FILE、--keys -（标准输入）或 --groups FILE"
        );
        return Err(error!("no keys given", "没有给出键").with_help(help));
    } else {
        let keys = keys_in_arguments(args)?;
        if args.format == SlotFormat::Csv {
            lookup::print_csv([Workload::new("", keys)], &layout)?;
        } else {
            let keys = Vec::from_iter(keys.iter().map(Vec::as_slice));
            lookup::show(&keys, &layout, args.format.of_report())?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the arguments, or only their keys if they are a command. A single word is a key.
fn keys_in_arguments(args: &SlotArgs) -> Result<Vec<Vec<u8>>, Error> {
    let words = Vec::from_iter(args.key.iter().map(|word| Bytes::from(word.as_encoded_bytes())));
    if !args.input.raw
        && words.len() > 1
        && let Some(KeyedCommand { name, keys }) = KeyedCommand::parse(&words)?
    {
        if keys.is_empty() {
            return Err(with_raw_hint(error!(
                "this {name} command has no keys, so it has no slot",
                "这条 {name} 命令没有键，所以不属于任何槽"
            )));
        }
        output::note(tr!(
            "read as the command {name}; --raw treats each word as a key",
            "按命令 {name} 读取；--raw 会把每个词都当作键"
        ));
        return Ok(keys);
    }
    note_file_among_keys(&args.key);
    Ok(words.iter().map(|word| word.to_vec()).collect())
}

fn check_options(args: &SlotArgs) -> Result<(), Error> {
    if args.svg.is_some() && args.input.keys.is_empty() {
        return Err(error!("--svg needs --keys FILE", "--svg 需要与 --keys FILE 一起使用"));
    }
    let is_named_like_list = |path: &PathBuf| path.extension().is_some_and(|it| it == "txt");
    if args.input.csv
        && args.format == SlotFormat::Text
        && args.input.keys.iter().any(is_named_like_list)
    {
        output::note(tr!(
            "--csv says that the input is a table. For CSV as the output, use --format csv",
            "--csv 表示输入是表格。要输出 CSV，请用 --format csv"
        ));
    }
    let is_report = args.groups.is_some() || args.svg.is_some();
    if args.format == SlotFormat::Csv && is_report {
        let help = text!("use --format json", "请使用 --format json");
        return Err(error!(
            "--groups and --svg do not work with CSV",
            "--groups 和 --svg 不能与 CSV 一起使用"
        )
        .with_help(help));
    }
    Ok(())
}

impl KeyInput {
    /// Checks the options, and returns the owners of the slots. `groups` is another input file.
    fn open(&self, groups: Option<&PathBuf>, format: Format) -> Result<SlotOwners, Error> {
        // Reading the lists is the work, so the chart's file is checked before they are opened.
        for list in &self.keys {
            note_input(list);
        }
        if (self.null || self.resp || self.csv) && self.keys.is_empty() {
            return Err(error!(
                "--null, --resp and --csv need --keys FILE",
                "--null、--resp 和 --csv 需要与 --keys FILE 一起使用"
            ));
        }
        if let Some(path) = &self.nodes
            && !path.exists()
            && let Ok(count) = path.to_string_lossy().parse::<u32>()
        {
            let help =
                text!("did you mean `--masters {count}`?", "是不是想写 `--masters {count}`？");
            return Err(error!("--nodes takes a file", "--nodes 的值应为文件").with_help(help));
        }
        let inputs = self.keys.iter().chain(&self.nodes).chain(groups);
        if inputs.filter(|path| *path == Path::new("-")).count() > 1 {
            return Err(error!(
                "only one file can be read from standard input",
                "只能从标准输入读取一个文件"
            ));
        }
        let Some(path) = &self.nodes else {
            return Ok(format.lang().scope(|| SlotOwners::even(self.masters)));
        };
        let (layout, notes) = SlotOwners::parse(&path.display().to_string(), &read_paste(path)?)?;
        print_notes(path, &notes);
        Ok(layout)
    }
}

/// Anyone who names a file most likely means the keys in it.
fn note_file_among_keys(keys: &[OsString]) {
    if let Some(file) = keys.iter().find(|key| *key == "-" || Path::new(key).is_file()) {
        let file = shell_quote(&file.to_string_lossy()).into_owned();
        output::note(tr!(
            "this hashes the word {file}; for the keys in that file, use `--keys {file}`",
            "这里计算的是 {file} 这个词本身的槽；要读取该文件中的键，请用 `--keys {file}`"
        ));
    }
}

fn check_groups(
    path: &Path,
    is_raw: bool,
    layout: &SlotOwners,
    format: Format,
) -> Result<ExitCode, Error> {
    let (input, _) = source::open(path)?;
    let mut list = KeyList::new(input).map_err(|e| Error::new(e.to_string()).at(path.display()))?;
    if !is_raw && source::is_named_like_table(path) && list.start.contains(&b',') {
        let error = error!(
            "--groups reads no tables: separate the keys with spaces or tabs",
            "--groups 不读取表格：请用空格或制表符分隔各个键"
        );
        return Err(with_raw_hint(error.at(path.display())));
    }
    list.normalize_line_endings();
    print_notes(path, &list.notes);
    print_notes(path, keys::decoration_note(&list.start).as_slice());
    let mut groups = Groups::new(list.into_text(), is_raw);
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
