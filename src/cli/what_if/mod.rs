//! `slotscope what-if`: says how to get a real deployment out of trouble, finds which node, host,
//! rack and zone failures it survives, and suggests commands that remove single points of failure.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::input::{join_errors, read_hosts, read_paste};
use super::options::{Format, parse_milliseconds, parse_version};
use super::output;
use crate::cli::progress::new_job;
use engine::base::{Error, error, text, tr};
use engine::redis::rules::Version;
use engine::world::World;
use operate::live::{self, LiveTarget};
use operate::trouble::NODE_TIMEOUTS_MS;
use operate::{Address, Reading, ScenarioDeployment, is_sentinel};
use present::CurrentState;
use scenario::{Input, form};
use support::paste::without_notes;
use support::{Gate, abbreviated_names};

mod cluster;
mod conclusion;
mod gate;
mod json;
mod partial;
mod present;
mod repair;
mod report;
mod rows;
mod scenario;
mod sentinels;
mod settings;
mod trouble;
mod unchecked;

/// The default of `cluster-node-timeout`.
const NODE_TIMEOUT_MS: u64 = 15_000;

#[derive(clap::Args, Clone, Debug)]
#[command(
    about = tr!(
        "Find the failures that your cluster would not survive",
        "找出你的集群承受不了的故障"
    ),
    long_about = tr!(
        "Find the failures that your cluster would not survive\n\n\
         Examines every single and double failure of nodes, hosts, racks and zones. Reports which \
         are harmless, which cause an outage and which are fatal, and suggests changes that \
         prevent the fatal ones. If something has already failed, it says why, what not to do, \
         and the way out. Commands that change the deployment need -v or --script.",
        "找出你的集群承受不了的故障\n\n\
         逐一检查节点、主机、机架和可用区的单个故障和双重故障，报告哪些无害、哪些会造成短暂不可用、\
         哪些是致命的，并建议如何消除致命故障。如果已经出了故障，则说明原因、不该做什么，\
         以及出路。会改动部署的命令只在使用 -v 或 --script 时给出。"
    )
)]
pub struct WhatIfArgs {
    #[arg(value_name = "NODES", required_unless_present = "collect", help = tr!(
        "A file with the output of CLUSTER NODES, the address of a node or a sentinel \
         (`redis://HOST:PORT`), or a scenario",
        "存有 CLUSTER NODES 输出的文件、节点或哨兵的地址（`redis://HOST:PORT`），或场景"
    ))]
    #[arg(long_help = tr!(
        "The address of a node or a sentinel, as `redis://HOST:PORT`, to ask all processes with \
         read-only commands. Give more addresses for processes that the others do not know. The password is \
         read from REDISCLI_AUTH. Or a file with the output of \
         CLUSTER NODES or `redis-cli --cluster check`, a nodes.conf, or the replies to SENTINEL \
         MASTERS, REPLICAS and SENTINELS for one master; `-` reads standard input. Or a \
         scenario, for its nodes, hosts, zones, version and timeout",
        "某个节点或哨兵的地址，写成 `redis://HOST:PORT`，将用只读命令询问所有进程。\
         没有被任何进程列出的进程，可以再追加地址。密码取自 \
         REDISCLI_AUTH。也可以是文件，内容为 CLUSTER NODES 或 `redis-cli --cluster check` 的输出、\
         nodes.conf，或针对一个主节点的 SENTINEL MASTERS、REPLICAS 和 SENTINELS 回复；\
         `-` 表示标准输入。还可以是场景，将使用其中的节点、主机、可用区、版本和超时时间"
    ))]
    nodes: Vec<PathBuf>,
    #[arg(long, help = tr!(
        "Print a shell script that asks all processes with redis-cli, for pods or TLS. NODES is \
         the first address to ask [default: 127.0.0.1:6379]",
        "输出一个用 redis-cli 询问所有进程的 shell 脚本，适用于 pod 或 TLS。NODES \
         是首先询问的地址 [默认：127.0.0.1:6379]"
    ))]
    collect: bool,
    #[arg(long, value_name = "NAME", help = tr!(
        "The master to ask about, if the sentinels monitor several",
        "哨兵监控多个主节点时，指定要询问哪一个"
    ))]
    master: Option<String>,
    #[arg(long, value_name = "FILE", help = tr!(
        "File that says where each node runs: lines of `NODE HOST [RACK [ZONE]]`, or a table with \
         these columns. The queried sentinel is called `asked` [default: nodes with the same \
         address share a host]",
        "说明各节点位置的文件：每行写 `NODE HOST [RACK [ZONE]]`，或使用含这些列的表格。\
         被询问的哨兵写作 `asked` [默认：地址相同的节点在同一台主机上]"
    ))]
    hosts: Option<PathBuf>,
    #[arg(long = "node-timeout", value_name = "TIME", value_parser = parse_node_timeout, help = tr!(
        "The cluster's cluster-node-timeout, such as 5s or 5000 [default: the nodes' setting if \
         the input has it, or 15s]",
        "集群的 cluster-node-timeout，例如 5s 或 5000 [默认：输入中节点的设置，否则为 15s]"
    ))]
    given_node_timeout: Option<u64>,
    /// The longest timeout in the input.
    #[arg(skip)]
    found_node_timeout: Option<u64>,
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
    #[arg(long, value_name = "FILE", help = tr!(
        "Save the plan as a scenario",
        "把方案的演练保存为场景文件"
    ))]
    save: Option<PathBuf>,
    #[arg(long, value_name = "FILE", conflicts_with = "collect", help = tr!(
        "Write the plan as a shell script that copies the data first, and checks each step",
        "把方案写成 shell 脚本：先备份数据，并检查每一步"
    ))]
    script: Option<PathBuf>,
    #[arg(long, value_name = "VERSION", value_parser = parse_version, help = tr!(
        "Redis or Valkey version to simulate, such as valkey-9.1 [default: detected from the \
         input, or redis-7.0]",
        "要模拟的 Redis 或 Valkey 版本，例如 valkey-9.1 [默认：根据输入判断，否则为 redis-7.0]"
    ))]
    version: Option<Version>,
    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!("Output format", "输出格式"))]
    format: Format,
}

impl WhatIfArgs {
    fn targets(&self) -> Result<Vec<LiveTarget>, Error> {
        self.nodes.iter().map(|url| LiveTarget::parse(&url.to_string_lossy())).collect()
    }

    /// Returns `--version` if given, else the version that the input shows.
    fn known_version(&self, text: &str) -> Option<Version> {
        self.version.or_else(|| Version::detect(&without_notes(text)))
    }

    fn version_of(&self, text: &str) -> Version {
        self.known_version(text).unwrap_or_default()
    }

    fn known_node_timeout(&self) -> Option<u64> {
        self.given_node_timeout.or(self.found_node_timeout)
    }

    /// Returns the timeout to simulate for nodes whose own is not known.
    fn node_timeout(&self) -> u64 {
        self.known_node_timeout().unwrap_or(NODE_TIMEOUT_MS)
    }

    /// Returns whether the report has the commands that change the deployment.
    fn shows_steps(&self) -> bool {
        self.script.is_some() || output::report().is_verbose()
    }
}

fn parse_node_timeout(text: &str) -> Result<u64, Error> {
    let ms = parse_milliseconds(text)?;
    if !NODE_TIMEOUTS_MS.contains(&ms) {
        return Err(error!(
            "the timeout must be between 100 ms and 10 min",
            "超时必须在 100 毫秒到 10 分钟之间"
        ));
    }
    Ok(ms)
}

/// The name and contents of a file.
struct NamedText {
    name: String,
    text: String,
}

impl NamedText {
    fn read(path: &Path) -> Result<NamedText, Error> {
        Ok(NamedText { name: path.display().to_string(), text: read_paste(path)? })
    }

    fn read_hosts(path: &Path) -> Result<NamedText, Error> {
        Ok(NamedText { name: path.display().to_string(), text: read_hosts(path)? })
    }

    /// Reads the replies from a file, or asks the deployment if NODES are URLs.
    fn read_or_collect(args: &WhatIfArgs) -> Result<NamedText, Error> {
        let path = args.nodes.first().cloned().unwrap_or_default();
        let name = path.to_string_lossy();
        if name.contains("://") {
            let targets = args.targets()?;
            let text = live::collect(&targets, args.master.as_deref(), &output::warn)?;
            return Ok(NamedText { name: targets[0].address.to_string(), text });
        }
        if args.nodes.len() > 1 {
            return Err(error!("only one file can be read", "只能读取一个文件").with_help(text!(
                "join the files with `cat`, or write addresses as `redis://HOST:PORT`",
                "请用 `cat` 合并文件；如果是地址，请写成 `redis://HOST:PORT`"
            )));
        }
        if args.master.is_some() {
            output::warn(tr!("--master has no effect on a file", "--master 对文件不起作用"));
        }
        NamedText::read(&path).map_err(|error| match Address::parse(&name) {
            Some(address) if !path.exists() => error.with_help(text!(
                "to ask this process, write `redis://{address}`",
                "要询问这个进程，请写成 `redis://{address}`"
            )),
            _ => error,
        })
    }
}

pub fn run(args: &WhatIfArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &WhatIfArgs) -> Result<ExitCode, Error> {
    if args.collect {
        return print_script(args);
    }
    super::notes::note_caveat(args.version);
    let hosts = args.hosts.as_deref().map(NamedText::read_hosts).transpose()?;
    let input = Input::read(args)?;
    Destinations::default()
        .file("--save", FileKind::UsersWork, args.save.as_deref())
        .file("--script", FileKind::UsersWork, args.script.as_deref())
        .check()?;
    match input {
        Input::Replies(paste) => examine(args, &paste, hosts.as_ref(), None),
        Input::Scenario(scenario) => {
            let name = args.nodes[0].display().to_string();
            let ScenarioDeployment { replies, hosts: places, version, node_timeout, world } =
                ScenarioDeployment::of(&name, form(*scenario, args))?;
            let [replies, places] =
                [replies, places].map(|text| NamedText { name: name.clone(), text });
            let args = WhatIfArgs {
                version: Some(version),
                found_node_timeout: node_timeout,
                ..args.clone()
            };
            examine(&args, &replies, Some(&hosts.unwrap_or(places)), Some(world))
        }
    }
}

/// Reports on a deployment's replies. `simulation` has given them, unless they are real.
fn examine(
    args: &WhatIfArgs,
    paste: &NamedText,
    hosts: Option<&NamedText>,
    simulation: Option<World>,
) -> Result<ExitCode, Error> {
    let reading = Reading::of(&paste.name, &paste.text);
    let mut args = args.clone();
    if let Ok(Reading { evidence, .. }) = &reading {
        settings::warn_of_differences(evidence);
        if args.known_node_timeout().is_none() {
            args.found_node_timeout = settings::node_timeout(evidence);
        }
    }
    let args = &args;
    let reading = reading.map_err(|errors| {
        partial::report_clues(args, &paste.name, &paste.text, join_errors(errors))
    })?;
    let job = new_job(0, &tr!("trials", "次试验"));
    let mut present = match simulation {
        Some(world) => args.format.lang().scope(|| CurrentState::of_simulation(world)),
        None => CurrentState::of_replies(args, &paste.text, &reading.evidence),
    };
    // Rehearsals take time, so the facts are printed before them.
    trouble::show_facts(&present, args)?;
    present.rehearse(args, &reading.evidence);
    trouble::show_outlook(&present, args)?;
    if is_sentinel(&paste.text) {
        sentinels::run(args, &reading, hosts, present, job)
    } else {
        cluster::run(args, &reading, hosts, present, job)
    }
}

fn print_script(args: &WhatIfArgs) -> Result<ExitCode, Error> {
    let script = live::script(&args.targets()?, args.master.as_deref());
    output::print(|out| out.write_all(script.as_bytes()))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the sentence about what the input does not show. Empty if nothing is assumed.
fn assumptions(assumed: &[String]) -> String {
    if assumed.is_empty() {
        return String::new();
    }
    tr!(" Assumed: {}.", "假设：{}。", assumed.join(&tr!(", ", "，")))
}

/// Returns the note about processes that the survey treats as lost, if there are any.
fn already_down_note(names: &[&str]) -> Option<String> {
    if names.is_empty() {
        return None;
    }
    let names = abbreviated_names(names);
    Some(tr!("already down, and treated as lost: {names}", "已经下线，按故障计算：{names}"))
}
