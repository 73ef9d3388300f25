//! `slotscope new`: writes a first scenario.

mod file_name;

use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::builder::RangedU64ValueParser;

use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::input::{join_errors, read_paste};
use super::options::parse_version;
use super::output;
use super::progress;
use analysis::{forms_in_part, obstacles, waits_for};
use engine::base::{Bilingual, Dur, Error, error, text, tr};
use engine::params::sentinel::RUN_ID_LEN;
use engine::redis::rules::Version;
use operate::{Evidence, compose, is_sentinel, trouble};
use scenario::{Draft, MAX_NODES, NodeGroup, Remarks, Sentinels};
use support::paste::{Kind, KubernetesFile, kind};
use support::{Column, Report, Table, Tone, abbreviated_names, counted, replace_file, shell_quote};

/// The lines of a screen, without those of the next commands.
const LINES_BEFORE_COMMANDS: usize = 20;
/// The number of mistakes in the source that are printed without `-v`.
const MAX_WARNINGS: usize = 3;
/// A larger deployment takes too long to form for a warning.
const MAX_TRIED_NODES: usize = 60;
const MAX_SENTINELS: usize = 99;
const MAX_TIMEOUT: Dur = Dur::secs(3600);

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Write a scenario for your own deployment",
    "为你自己的部署生成一个场景"
))]
pub(super) struct NewArgs {
    #[arg(value_name = "FILE", help = tr!(
        "The file to write, such as mine.toml [default: print the scenario]",
        "要写入的文件，例如 mine.toml [默认：打印场景]"
    ))]
    out: Option<PathBuf>,
    #[arg(long, value_name = "SOURCE", conflicts_with_all = [
        "masters", "replicas", "sentinel", "sentinels", "quorum", "hosts", "zones"
    ], help = tr!(
        "Translate a compose file, or the replies that what-if reads. `-` reads standard input",
        "转换一个 compose 文件，或 what-if 能读取的回复。`-` 表示从标准输入读取"
    ))]
    from: Option<PathBuf>,
    #[arg(long, value_name = "NAME", requires = "from", help = tr!(
        "If the compose file has several deployments, a service of the one to translate \
         [default: the largest]",
        "compose 文件中有多个部署时，指定要转换的部署中的任一服务 [默认：最大的部署]"
    ))]
    service: Option<String>,
    #[arg(long, value_name = "N", value_parser = range_parser(1, MAX_NODES),
        conflicts_with_all = ["sentinel", "sentinels", "quorum"], help = tr!(
        "Number of masters of the cluster [default: 3]",
        "集群的主节点数 [默认：3]"
    ))]
    masters: Option<usize>,
    #[arg(long, value_name = "N", value_parser = range_parser(0, MAX_NODES - 1), help = tr!(
        "Number of replicas per master [default: 1, with sentinels 2]",
        "每个主节点的从节点数 [默认：1，有哨兵时为 2]"
    ))]
    replicas: Option<usize>,
    #[arg(long, help = tr!(
        "One master with replicas and sentinels, instead of a cluster",
        "不用集群，而用一个主节点加从节点和哨兵"
    ))]
    sentinel: bool,
    #[arg(long, value_name = "N", value_parser = range_parser(1, MAX_SENTINELS), help = tr!(
        "Number of sentinels. Implies --sentinel [default: 3]",
        "哨兵数，隐含 --sentinel [默认：3]"
    ))]
    sentinels: Option<usize>,
    #[arg(long, value_name = "N", value_parser = range_parser(1, MAX_SENTINELS), help = tr!(
        "The sentinels' quorum. Implies --sentinel [default: a majority]",
        "哨兵的 quorum，隐含 --sentinel [默认：过半数]"
    ))]
    quorum: Option<usize>,
    #[arg(long, value_name = "N", value_parser = range_parser(1, MAX_NODES), help = tr!(
        "Spread the nodes over this many hosts, named h1, h2, ...",
        "把节点分散到这么多台主机上，主机名为 h1、h2……"
    ))]
    hosts: Option<usize>,
    #[arg(long, value_name = "N", value_parser = range_parser(1, 26), help = tr!(
        "Spread the nodes over this many zones, named a, b, ...",
        "把节点分散到这么多个可用区，可用区名为 a、b……"
    ))]
    zones: Option<usize>,
    #[arg(long, value_name = "TIME", value_parser = parse_timeout, help = tr!(
        "cluster-node-timeout or down-after-milliseconds, such as 5s [default: 15s, with \
         sentinels 30s]",
        "cluster-node-timeout 或 down-after-milliseconds，例如 5s [默认：15s，有哨兵时为 30s]"
    ))]
    timeout: Option<Dur>,
    #[arg(long, value_name = "N", value_parser = range_parser(1, 1000), help = tr!(
        "Make the client WAIT for this many replicas after each write",
        "让客户端每次写入后用 WAIT 等待这么多个从节点确认"
    ))]
    wait: Option<usize>,
    #[arg(long, value_name = "VERSION", value_parser = parse_version, help = tr!(
        "Redis or Valkey version to simulate, such as valkey-9.1 [default: that of the source, \
         or redis-8.8]",
        "要模拟的 Redis 或 Valkey 版本，例如 valkey-9.1 [默认：输入中的版本，或 redis-8.8]"
    ))]
    version: Option<Version>,
}

fn range_parser(least: usize, most: usize) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(least as u64..=most as u64)
}

/// Parses a duration, or a number of milliseconds.
fn parse_timeout(text: &str) -> Result<Dur, Error> {
    let timeout = match text.parse::<u32>() {
        Ok(ms) => Dur::ms(ms.into()),
        Err(_) => Dur::parse(text)?,
    };
    if timeout.whole_ms()? == 0 || timeout > MAX_TIMEOUT {
        return Err(error!("it must be between 1ms and 1h", "必须在 1ms 到 1h 之间"));
    }
    Ok(timeout)
}

pub(super) fn run(args: &NewArgs) -> ExitCode {
    finish(write(args).map(|()| ExitCode::SUCCESS))
}

fn write(args: &NewArgs) -> Result<(), Error> {
    if let Some(path) = &args.out {
        file_name::check(path)?;
    }
    let mut draft = draft(args)?;
    let obstacle = simulated_obstacle(&draft);
    draft.expects_failover = args.from.is_some() && obstacle.is_some();
    let mut warnings = warnings(&draft);
    warnings.extend(obstacle);
    match args.out.as_deref() {
        Some(path) if path != Path::new("-") => save(&draft, warnings, path),
        _ => print(&draft, warnings),
    }
}

fn draft(args: &NewArgs) -> Result<Draft, Error> {
    let mut draft = match &args.from {
        Some(source) => from_file(args, source)?,
        None => from_options(args)?,
    };
    if let Some(timeout) = args.timeout {
        draft.set_timeout(timeout);
    }
    draft.wait = args.wait;
    if let Some(wait) = args.wait
        && wait > draft.replicas
    {
        let replicas = counted(draft.replicas, "replica", "个从节点");
        return Err(error!(
            "--wait {wait} would never be confirmed by a master with {replicas}",
            "只有 {replicas}的主节点永远无法确认 --wait {wait}"
        ));
    }
    Ok(draft)
}

fn print(draft: &Draft, warnings: Vec<String>) -> Result<(), Error> {
    let text = draft.text("new")?;
    output::print(|out| out.write_all(text.as_bytes()))?;
    for warning in warnings {
        output::warn(warning);
    }
    Ok(())
}

fn save(draft: &Draft, warnings: Vec<String>, path: &Path) -> Result<(), Error> {
    let name = path.display().to_string();
    let text = draft.text(&name)?;
    Destinations::default().file("FILE", FileKind::UsersWork, Some(path)).check()?;
    replace_file(path, text.as_bytes())?;
    output::show(&report(draft, warnings, &name))
}

fn from_options(args: &NewArgs) -> Result<Draft, Error> {
    let mut draft = Draft::regular(Some(args.masters.unwrap_or(3)), args.replicas.unwrap_or(1));
    if args.sentinel || args.sentinels.is_some() || args.quorum.is_some() {
        let mut sentinels = Sentinels::new(args.sentinels.unwrap_or(3));
        if let Some(quorum) = args.quorum {
            sentinels.monitor.quorum = quorum as i64;
        }
        sentinels.has_default_quorum = args.quorum.is_none();
        draft = Draft::regular(None, args.replicas.unwrap_or(2));
        draft.sentinels = Some(sentinels);
    }
    draft.version = args.version.unwrap_or(Version::NEWEST_REDIS);
    draft.check_size()?;
    draft.spread(args.hosts.unwrap_or(0), args.zones.unwrap_or(0));
    Ok(draft)
}

/// Translates a compose file or the replies of a deployment, whichever the file is.
fn from_file(args: &NewArgs, source: &Path) -> Result<Draft, Error> {
    let text = read_paste(source)?;
    let name = source.display().to_string();
    let evidence = Evidence::read("", &text).ok();
    let kubernetes = KubernetesFile::of(&text);
    if let Some(file) = kubernetes
        && evidence.is_none()
    {
        let help = KubernetesFile::replies_help("slotscope new --from");
        return Err(file.refusal().at(name).with_help(help));
    }
    if kubernetes.is_none() && compose::is_compose(&text) {
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        });
        return compose::read(&compose::ComposeFile {
            name: &name,
            text: &text,
            dir: source.parent().unwrap_or(Path::new("")),
            environment: variables.collect(),
            service: args.service.as_deref(),
            version: args.version,
        });
    }
    if let Some(kind @ (Kind::RedisConf | Kind::SentinelConf)) = kind(&text)
        && evidence.is_none()
    {
        return Err(conf_file_error(kind).at(name));
    }
    if !are_replies(&text, evidence.as_ref()) {
        return Err(unknown_source_error(&name));
    }
    if args.service.is_some() {
        return Err(error!("--service needs a compose file", "--service 只能用于 compose 文件"));
    }
    trouble::draft(&name, &text, args.version, args.timeout.is_some()).map_err(join_errors)
}

/// Returns whether the text is meant to be replies, even if it has errors.
fn are_replies(text: &str, evidence: Option<&Evidence>) -> bool {
    text.split(|c: char| !c.is_ascii_hexdigit()).any(|word| word.len() >= RUN_ID_LEN)
        || is_sentinel(text)
        || evidence.is_some_and(|it| it.witnesses.iter().any(|witness| witness.table.is_some()))
}

fn conf_file_error(kind: Kind) -> Error {
    let example = if kind == Kind::SentinelConf { "chapter-sentinel" } else { "chapter-cluster" };
    let key = Bilingual::new(|| kind.reader().unwrap_or_default());
    error!("this is {kind}, which --from does not read", "这是{kind}，--from 不能读取它").with_help(
        text!(
            "list one file per node under {key}. `slotscope scenarios {example} --save DIR` writes \
         such a scenario",
            "请在场景中 {key} 里为每个节点列出一个文件。`slotscope scenarios {example} --save DIR` \
         会生成一个这样的场景"
        ),
    )
}

fn unknown_source_error(name: &str) -> Error {
    const COLLECT: &str = "slotscope what-if --collect HOST:PORT | sh > replies.txt";
    error!(
        "{name} is neither a compose file nor the output of CLUSTER NODES or \
         SENTINEL MASTERS",
        "{name} 既不是 compose 文件，也不是 CLUSTER NODES 或 SENTINEL MASTERS 的输出"
    )
    .with_help(text!(
        "ask the running servers: `{COLLECT}`, then `slotscope new --from replies.txt`",
        "请查询运行中的服务器：`{COLLECT}`，然后运行 `slotscope new --from replies.txt`"
    ))
    .with_help(text!(
        "without --from, describe the deployment with options such as --sentinel",
        "也可以不用 --from，改用 --sentinel 等选项描述部署"
    ))
}

fn warnings(draft: &Draft) -> Vec<String> {
    let mut warnings = draft.remarks.warnings().to_vec();
    if warnings.len() > MAX_WARNINGS && !output::report().is_verbose() {
        let hidden = warnings.split_off(MAX_WARNINGS).len();
        warnings.push(more_in_file(hidden));
    }
    warnings
}

/// Says why the deployment does not form, or n1 is not replaced, in a simulation.
fn simulated_obstacle(draft: &Draft) -> Option<String> {
    let scenario = scenario::parse("new", &draft.text("new").ok()?, Path::new("")).ok()?;
    if scenario.plan.nodes.len() > MAX_TRIED_NODES {
        return None;
    }
    let world = progress::form(&scenario);
    if world.formed_at.is_none() {
        let reason = waits_for(&world).into_iter().next()?;
        if forms_in_part(&world) {
            return Some(tr!(
                "The deployment can fail over, but will form only in part: {reason}",
                "部署可以完成故障转移，但只能组建一部分：{reason}"
            ));
        }
        return Some(tr!("The deployment will not form: {reason}", "部署将无法建立：{reason}"));
    }
    obstacles::of_first_master(&world).or_else(|| obstacles::of_settings(&world).pop())
}

fn more_in_file(hidden: usize) -> String {
    tr!("{hidden} more: see the top of the file.", "另有 {hidden} 条，见文件开头。")
}

fn report(draft: &Draft, warnings: Vec<String>, name: &str) -> Report {
    let mut report = output::report();
    let summary = draft.summary();
    let version = draft.version;
    report.answer(
        Tone::Good,
        tr!("Wrote {name}: {summary} ({version}).", "已写入 {name}：{summary}（{version}）。"),
    );
    report.text(match draft.restart_delay().map(Dur::readable) {
        Some(delay) => tr!(
            "In this scenario, a client writes, and the master n1 is killed and restarted {delay} \
             later.",
            "在这个场景中，一个客户端持续写入，主节点 n1 被杀死，{delay} 后重启。"
        ),
        None => tr!(
            "In this scenario, a client writes and the master n1 is killed.",
            "在这个场景中，一个客户端持续写入，主节点 n1 被杀死。"
        ),
    });
    for warning in warnings {
        report.warning(warning);
    }
    report.blank();
    let mut table = Table::new(["", "", ""].map(Column::left));
    for NodeGroup { names, role, hosts } in draft.groups() {
        let mut seen = BTreeSet::new();
        let hosts: Vec<&String> = hosts.iter().filter(|host| seen.insert(*host)).collect();
        table.row([names, role, abbreviated_names(&hosts)]);
    }
    report.table(table);
    add_remarks(&mut report, &draft.remarks);
    report.blank();
    report.text(tr!("Run it once, or many times:", "运行一次，或运行多次："));
    let file = shell_quote(name);
    report.command(format!("slotscope run {file}"));
    report.command(format!("slotscope lab {file}"));
    report
}

/// Adds the first remarks of each kind, as many as leave the report on one screen.
fn add_remarks(report: &mut Report, remarks: &Remarks) {
    let longest = remarks.sections().iter().map(|(_, all)| all.len()).max().unwrap_or(0);
    let fits = |most: usize| {
        let mut longer = report.clone();
        add_first_remarks(&mut longer, remarks, most);
        longer.height() <= LINES_BEFORE_COMMANDS
    };
    let most = (1..=longest).rev().find(|&most| report.is_verbose() || fits(most)).unwrap_or(1);
    add_first_remarks(report, remarks, most);
}

fn add_first_remarks(report: &mut Report, remarks: &Remarks, most: usize) {
    let mut hidden = 0;
    for (heading, all) in &remarks.sections() {
        report.heading(heading);
        for remark in all.iter().take(most) {
            report.item(remark);
        }
        hidden += all.len().saturating_sub(most);
    }
    if hidden > 0 {
        report.aside(more_in_file(hidden));
    }
}
