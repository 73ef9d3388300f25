//! `slotscope what-if`: finds which node, host, rack and zone failures a real cluster survives, and
//! suggests commands that remove single points of failure.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use serde_json::{Value, json};

use super::{Format, Job, finish, milliseconds, one_error, output, read_paste};
use crate::base::tr;
use crate::lab::stats::quantile;
use crate::production::what_if::{host_map, sentinels::is_sentinel, survey::Observer};
use crate::redis::rules::Version;
use gate::Gate;
use report::Summary;

mod cluster;
mod gate;
mod report;
mod rows;
mod sentinels;

#[derive(clap::Args, Debug)]
#[command(
    about = tr!(
        "Find the failures that your cluster would not survive",
        "找出你的集群承受不了的故障"
    ),
    long_about = tr!(
        "Find the failures that your cluster would not survive\n\n\
         Examines every single and double failure of nodes, hosts, racks and zones. Reports which \
         are harmless, which cause an outage and which are fatal, and suggests commands that \
         prevent the fatal ones.",
        "找出你的集群承受不了的故障\n\n\
         逐一检查节点、主机、机架和可用区的单个故障和双重故障，报告哪些无害、哪些会造成短暂不可用、\
         哪些是致命的，并给出消除致命故障的命令。"
    )
)]
pub struct WhatIfArgs {
    #[arg(value_name = "NODES", help = tr!(
        "File with the output of CLUSTER NODES or `redis-cli --cluster check`, a nodes.conf, or \
         the replies to SENTINEL MASTERS, REPLICAS and SENTINELS for one master; `-` reads \
         standard input",
        "文件，内容可以是 CLUSTER NODES 或 `redis-cli --cluster check` 的输出、nodes.conf，\
         或针对一个主节点的 SENTINEL MASTERS、REPLICAS 和 SENTINELS 回复；`-` 表示标准输入"
    ))]
    nodes: PathBuf,
    #[arg(long, value_name = "FILE", help = tr!(
        "File that says where each node runs: lines of `NODE HOST [RACK [ZONE]]`, or a table with \
         these columns. The queried sentinel is called `asked` [default: nodes with the same \
         address share a host]",
        "说明各节点位置的文件：每行写 `NODE HOST [RACK [ZONE]]`，或使用含这些列的表格。\
         被询问的哨兵写作 `asked` [默认：地址相同的节点在同一台主机上]"
    ))]
    hosts: Option<PathBuf>,
    #[arg(long, value_name = "TIME", default_value_t = NODE_TIMEOUT_MS, value_parser = node_timeout)]
    #[arg(help = tr!(
        "The cluster's cluster-node-timeout, such as 5s or 5000",
        "集群的 cluster-node-timeout，例如 5s 或 5000"
    ))]
    node_timeout: u64,
    #[arg(long, value_name = "N", default_value_t = 20)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=10_000), help = tr!(
        "Number of trials for each kind of outage",
        "每一类故障的试验次数"
    ))]
    trials: u64,
    #[arg(long, help = tr!(
        "Examine only single failures, not pairs",
        "只检查单个故障，不检查双重故障"
    ))]
    single: bool,
    #[arg(long, value_name = "N", help = tr!(
        "Maximum number of rows for fatal failures, for outages and for harmless failures \
         [default: 4, or 10 with -v]",
        "致命、不可用和无害三类故障各自最多显示的行数 [默认：4，使用 -v 时为 10]"
    ))]
    show: Option<usize>,
    #[arg(long, value_name = "CONDITION", help = tr!(
        "Exit with 1 unless the single failures meet this condition: `fatal = 0`, or \
         `p99 outage < 8s` (also p50, p90 and max). Can be repeated",
        "单个故障不满足此条件时以 1 退出：`fatal = 0` 或 `p99 outage < 8s`（也可用 p50、p90 和 \
         max）。可重复使用"
    ))]
    gate: Vec<Gate>,
    #[arg(long, value_name = "VERSION", value_parser = output::read_version, help = tr!(
        "Redis or Valkey version to simulate, such as valkey-9.1 [default: detected from the \
         input, or redis-7.0]",
        "要模拟的 Redis 或 Valkey 版本，例如 valkey-9.1 [默认：根据输入判断，否则为 redis-7.0]"
    ))]
    version: Option<Version>,
    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!("Output format", "输出格式"))]
    format: Format,
}

impl WhatIfArgs {
    /// Returns the version to simulate: `--version` if given, else the one detected in the input,
    /// else the default.
    fn version_of(&self, text: &str) -> Version {
        self.version.or_else(|| Version::detect(text)).unwrap_or_default()
    }
}

/// The default of `cluster-node-timeout`.
const NODE_TIMEOUT_MS: u64 = 15_000;

/// Maximum number of suggested moves or, with Sentinel, changes. A change may take several
/// commands.
const MOST_MOVES: usize = 200;

fn node_timeout(text: &str) -> Result<u64, String> {
    let ms = milliseconds(text)?;
    if !(100..=600_000).contains(&ms) {
        return Err(tr!(
            "the timeout must be between 100 ms and 10 min",
            "超时必须在 100 毫秒到 10 分钟之间"
        ));
    }
    Ok(ms)
}

/// The name and contents of a file.
struct Input {
    name: String,
    text: String,
}

impl Input {
    fn read(path: &Path) -> Result<Input, String> {
        Ok(Input { name: path.display().to_string(), text: read_paste(path)? })
    }
}

pub fn run(args: &WhatIfArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &WhatIfArgs) -> Result<ExitCode, String> {
    let paste = Input::read(&args.nodes)?;
    let hosts = args.hosts.as_deref().map(Input::read).transpose()?;
    if let Some(Input { name, text }) = &hosts
        && !args.gate.is_empty()
    {
        host_map::check_for_gate(text).map_err(|e| format!("{name}: {e}"))?;
    }
    if is_sentinel(&paste.text) {
        sentinels::run(args, &paste, hosts.as_ref())
    } else {
        cluster::run(args, &paste, hosts.as_ref())
    }
}

fn start_job() -> Job {
    Job::new(0, &tr!("trials", "次试验"))
}

/// Prints the gates that have failed, and returns the exit code.
fn check_gates(args: &WhatIfArgs, summary: &Summary<'_>) -> ExitCode {
    let mut code = 0;
    for failure in args.gate.iter().filter_map(|gate| gate.failure(&summary.singles)) {
        output::error(failure);
        code = 1;
    }
    ExitCode::from(if summary.stopped.is_some() { 130 } else { code })
}

/// Returns the simulated version for JSON.
fn rules(version: Version) -> String {
    version.name().trim_start_matches("redis-").into()
}

fn outage_json(outages: &[f64]) -> Value {
    let q = |at| quantile(outages, at).filter(|ms| *ms != f64::MAX);
    json!({"median": q(0.5), "p90": q(0.9), "p99": q(0.99), "max": q(1.0)})
}

impl Observer for Job {
    fn goes_on(&self) -> bool {
        !self.is_stopped()
    }
    fn expects(&self, more: u64) {
        self.bar.inc_length(more);
    }
    fn one_more(&self) {
        self.bar.inc(1);
    }
}
