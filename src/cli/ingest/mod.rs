//! `slotscope ingest`: a timeline of real servers' logs, and the duration of each phase of a
//! failover.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::input::join_errors;
use super::options::{Format, parse_milliseconds};
use super::output;
use engine::base::{Error, Lang, error, tr};
use engine::trace::read::clock;
use operate::{ALWAYS, Blow, Fault, Known, LogFile};
use support::{Output, path_error, replace_with};

mod incidents;
mod json;
mod layout;
mod merged_events;
mod report;
mod verdict;
mod warnings;

const EXAMPLE: &str = "23 Nov 2026 09:48:33.119";

#[derive(clap::Args, Debug)]
#[command(
    about = tr!("Explain real failovers from your servers' logs", "根据服务器日志分析真实的故障转移"),
    long_about = tr!(
        "Explain real failovers from your servers' logs\n\n\
         Shows where each failover spent its time, and what is wrong when the logs \
         end. With -v, also merges the logs into one timeline. \
         Reads logs of Redis 2.8 to 8, Valkey 7.2 to 9.1 and their sentinels from files, \
         containers and journals: up to 16 GiB per log and two million events in total.",
        "根据服务器日志分析真实的故障转移\n\n\
         显示每次故障转移的时间花在了哪里，以及日志结束时有什么问题。\
         加上 -v，还会把各份日志合并成一条时间线。\
         支持 Redis 2.8 至 8、Valkey 7.2 至 9.1 及其哨兵的日志，来源可以是文件、容器或系统日志。\
         每份日志最大 16 GiB，事件总数最多两百万。"
    )
)]
pub struct IngestArgs {
    #[arg(value_name = "LOG", required = true, help = tr!(
        "Log files, or folders with *.log files, including rotated and gzipped ones; `-` reads \
         standard input. Nodes are named after their log file or, if several share a file, after \
         the line prefix",
        "日志文件，或含有 *.log 文件的文件夹（包括轮转和 gzip 压缩的日志）；`-` 表示标准输入。\
         节点以日志文件命名；多个节点共用一个文件时，以行首的前缀命名"
    ))]
    logs: Vec<PathBuf>,
    #[arg(long, value_name = "NODE=TIME", value_parser = parse_fault, help = tr!(
        "When a node failed, if the logs do not show it: n1=\"{EXAMPLE}\". A node without a log is \
         named by its address or id. Can be repeated",
        "节点故障的时间，用于日志中看不出来的情况：n1=\"{EXAMPLE}\"。没有日志的节点用地址或 ID \
         指定。可重复使用"
    ))]
    fault: Vec<Fault>,
    #[arg(long, value_name = "NODE=ID", value_parser = parse_node_id, help = tr!(
        "Id of the node that wrote a log, if the logs do not show it. Can be repeated",
        "写下某份日志的节点的 ID，用于日志中看不出来的情况。可重复使用"
    ))]
    node: Vec<(String, String)>,
    #[arg(long, value_name = "TIME", value_parser = parse_timestamp, help = tr!(
        "Ignore lines before this time, such as \"23 Nov 2026 09:48:00\"",
        "忽略这个时间之前的日志，例如 \"23 Nov 2026 09:48:00\""
    ))]
    from: Option<u64>,
    #[arg(long, value_name = "TIME", value_parser = parse_timestamp, help = tr!(
        "Ignore lines after this time",
        "忽略这个时间之后的日志"
    ))]
    to: Option<u64>,
    #[arg(long, value_name = "TIME", default_value_t = 15_000, value_parser = parse_milliseconds)]
    #[arg(help = tr!(
        "The nodes' cluster-node-timeout, such as 5s or 5000. Tells which log lines belong to a \
         failure",
        "节点的 cluster-node-timeout，例如 5s 或 5000。用于判断哪些日志属于同一次故障"
    ))]
    node_timeout: u64,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write the events to FILE, one JSON object per line",
        "把事件写入 FILE，每行一个 JSON 对象"
    ))]
    trace: Option<PathBuf>,
    #[arg(long, help = tr!("Leave out the timeline, even with -v", "即使有 -v 也不显示时间线"))]
    brief: bool,
    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!("Output format", "输出格式"))]
    format: Format,
}

fn parse_fault(text: &str) -> Result<Fault, Error> {
    let wrong = || {
        error!(
            "`{text}` is not NODE=TIME, for example n1=\"{EXAMPLE}\"",
            "`{text}` 不符合 NODE=TIME 的格式，例如 n1=\"{EXAMPLE}\""
        )
    };
    let (node, time) = text.split_once('=').ok_or_else(wrong)?;
    Ok(Fault { node: node.into(), clock: parse_timestamp(time)?, blow: Blow::Killed })
}

fn parse_node_id(text: &str) -> Result<(String, String), Error> {
    let wrong = || error!("`{text}` is not NODE=ID", "`{text}` 不符合 NODE=ID 的格式");
    let (name, id) = text.split_once('=').ok_or_else(wrong)?;
    Ok((name.into(), id.into()))
}

/// Parses a timestamp in Redis's log format. Returns microseconds since the epoch.
fn parse_timestamp(text: &str) -> Result<u64, Error> {
    clock(text).ok_or_else(|| {
        error!(
            "`{text}` is not a time as in Redis's logs, for example \"{EXAMPLE}\"",
            "`{text}` 不是 Redis 日志中的时间格式，例如 \"{EXAMPLE}\""
        )
    })
}

pub fn run(args: &IngestArgs) -> ExitCode {
    finish(try_run(args).map(|()| ExitCode::SUCCESS))
}

fn try_run(args: &IngestArgs) -> Result<(), Error> {
    let logs = open_logs(args)?;
    let known = Known {
        ids: args.node.clone(),
        faults: args.fault.clone(),
        node_timeout: args.node_timeout,
        ..Known::default()
    };
    let within = args.from.unwrap_or(*ALWAYS.start())..=args.to.unwrap_or(*ALWAYS.end());
    let merged = operate::merge(&logs, &known, &within).map_err(join_errors)?;
    let analysis = args.format.lang().scope(|| merged.analyse(&known));
    if let Some(path) = &args.trace {
        let all = &analysis.all;
        replace_with(path, |out: &mut Output| {
            Lang::En.scope(|| engine::trace::ndjson::write(&all.trace, &all.names, out))
        })?;
    }
    match args.format {
        Format::Text => report::show(args, &analysis),
        Format::Json => output::json(&Lang::En.scope(|| json::of(&analysis))),
    }
}

/// Opens the logs and checks the output. The error lists everything that is wrong with them.
fn open_logs(args: &IngestArgs) -> Result<Vec<LogFile>, Error> {
    let mut errors = Vec::new();
    let mut paths = Vec::new();
    for path in &args.logs {
        match find_log_files(path) {
            Ok(found) => paths.extend(found),
            Err(error) => errors.push(error),
        }
    }
    let mut logs = Vec::new();
    match LogFile::open_all(&paths) {
        Ok(opened) => logs = opened,
        Err(more) => errors.extend(more),
    }
    if let Err(error) =
        Destinations::default().file("--trace", FileKind::Trace, args.trace.as_deref()).check()
    {
        errors.push(error);
    }
    if !errors.is_empty() {
        return Err(join_errors(errors));
    }
    Ok(logs)
}

/// Returns the file, or the logs in the folder, sorted by name. If the folder has no logs, its
/// subfolders are searched.
fn find_log_files(path: &Path) -> Result<Vec<PathBuf>, Error> {
    if !path.is_dir() {
        return Ok(vec![path.to_path_buf()]);
    }
    let shown = path.display();
    let is_log = |file: &PathBuf| {
        !file.is_dir() && file.file_name().is_some_and(|n| operate::is_log(&n.to_string_lossy()))
    };
    let here = sorted_entries(path)?;
    let mut logs: Vec<PathBuf> = here.iter().filter(|file| is_log(file)).cloned().collect();
    if logs.is_empty() {
        for folder in here.iter().filter(|path| path.is_dir()) {
            logs.extend(sorted_entries(folder)?.into_iter().filter(is_log));
        }
    }
    if logs.is_empty() {
        Err(error!("{shown} contains no .log files", "{shown} 中没有 .log 文件"))
    } else {
        Ok(logs)
    }
}

fn sorted_entries(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let entries = std::fs::read_dir(folder).map_err(|e| path_error(folder, &e))?;
    let mut entries: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    entries.sort();
    Ok(entries)
}
