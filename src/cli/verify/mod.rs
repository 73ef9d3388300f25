//! `slotscope verify`: compares the simulator with real servers or with a recording of them.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::ExitCode;

use super::exit::finish;
use super::notes::{note_ignored_directives, note_overrides};
use super::options::{Format, LabFormat, parse_version};
use super::output;
use super::recording::Replay;
use super::servers::ServerOptions;
use engine::base::{Error, error, text, tr};
use engine::redis::rules::Version;
use lab::restore_built_in_scenarios;
use scenario::effect::{self, Servers, Variant};
use scenario::{Directives, Scenario, Setting};
use verify::Request;

mod survey;
mod virtual_time;
mod wall_clock;

/// The options of `slotscope verify`.
#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Compare the simulator with real servers or with a recording",
    "将模拟器与真实服务器或录制结果比较"
))]
#[command(long_about = tr!(
    "Runs a scenario both in the simulator and on real redis-server and redis-sentinel processes \
     on loopback, then compares the metrics from their logs. The exit code is 3 if the two differ.",
    "在模拟器中和回环接口上的真实 redis-server、redis-sentinel 进程上分别运行同一个场景，\
     再比较从日志得出的指标。两者不同时，退出码为 3。"
))]
pub struct VerifyArgs {
    #[arg(value_name = "FILE", required_unless_present = "all")]
    #[arg(help = tr!(
        "Scenario file, or name of a built-in scenario. Its deployment and `writer` clients run \
         on both sides",
        "场景文件或内置场景的名字。其中的部署和 `writer` 客户端会在两侧运行"
    ))]
    file: Option<PathBuf>,
    #[arg(long, value_name = "N", default_value_t = 20)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=10_000))]
    #[arg(help = tr!(
        "Number of trials on real servers. Each takes as long as the scenario",
        "在真实服务器上的试验次数。每次耗时与场景时长相同"
    ))]
    trials: u64,
    #[arg(long, value_name = "N", default_value_t = 200)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    #[arg(help = tr!("Number of trials in the simulator", "在模拟器中的试验次数"))]
    simulated: u64,
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(help = tr!("Random seed of the first trial", "第一次试验的随机种子"))]
    seed: u64,
    #[arg(long, value_name = "N", default_value_t = 2)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=64))]
    #[arg(help = tr!(
        "Number of real trials to run in parallel. Too many will skew the timings",
        "同时进行的真实试验数。太多会使计时失真"
    ))]
    jobs: u64,
    #[arg(long, value_name = "DIR")]
    #[arg(help = tr!("Store finished real trials in this folder", "把完成的真实试验保存到这个目录"))]
    out: Option<PathBuf>,
    #[arg(long, requires = "out")]
    #[arg(help = tr!("Resume from the trials in the --out folder", "从 --out 目录中已有的试验继续"))]
    resume: bool,
    #[arg(long, value_name = "PATH")]
    #[arg(help = tr!(
        "Server to run, such as another redis-server or a valkey-server [default: redis-server \
         from PATH]",
        "要运行的服务器程序，例如另一个 redis-server 或 valkey-server [默认：PATH 中的 \
         redis-server]"
    ))]
    server: Vec<PathBuf>,
    #[arg(long = "virtual", conflicts_with_all = ["jobs", "out", "ports"])]
    #[arg(help = tr!(
        "Run the real servers in virtual time, which is fast and opens no port",
        "在虚拟时间中运行真实服务器：速度快，也不占用端口"
    ))]
    is_virtual: bool,
    #[arg(long, conflicts_with_all = ["file", "jobs", "ports", "compare"])]
    #[arg(help = tr!(
        "Compare all built-in scenarios and 100 random ones in virtual time. --server can then \
         be repeated",
        "在虚拟时间中比较所有内置场景和 100 个随机场景。此时 --server 可重复使用"
    ))]
    all: bool,
    #[arg(long, value_name = "NAME", requires = "all")]
    #[arg(help = tr!(
        "With --all, only this scenario or folder, such as aimed or random/7. Can be repeated",
        "与 --all 一起使用时，只比较这个场景或目录，例如 aimed 或 random/7。可重复使用"
    ))]
    only: Vec<String>,
    #[arg(long, value_name = "FILE", requires = "all")]
    #[arg(help = tr!("Write the result of --all as Markdown tables", "把 --all 的结果写成 Markdown 表格"))]
    table: Option<PathBuf>,
    #[arg(long, value_name = "A..B", value_parser = parse_ports)]
    #[arg(help = tr!(
        "Inclusive port range for the servers. Bus ports are 10000 higher [default: 12000..21999]",
        "服务器使用的端口范围（含两端）。总线端口比它大 10000 [默认：12000..21999]"
    ))]
    ports: Option<RangeInclusive<u16>>,
    #[arg(long, value_name = "KEY=VALUE")]
    #[arg(help = tr!(
        "Change a setting of the scenario on both sides. Can be repeated",
        "在两侧同时修改场景中的一项设置。可重复使用"
    ))]
    set: Vec<Setting>,
    #[arg(long, visible_alias = "redis-version", value_name = "VERSION")]
    #[arg(value_parser = parse_version)]
    #[arg(help = tr!(
        "Version to simulate, such as redis-7.4 or valkey-9.1 [default: the server's]",
        "要模拟的版本，例如 redis-7.4 或 valkey-9.1 [默认：与服务器相同]"
    ))]
    version: Option<Version>,
    #[arg(long, value_name = "RECORDING")]
    #[arg(conflicts_with_all = ["trials", "jobs", "out", "ports", "version"])]
    #[arg(help = tr!(
        "Compare the simulator, or the --server in virtual time, with this recording. The \
         scenario needs an `[oracle]` table",
        "把模拟器（或在虚拟时间中运行的 --server）与这份录制结果比较。场景中需要有 `[oracle]` 表"
    ))]
    compare: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "compare")]
    #[arg(help = tr!(
        "Write the --compare result as JSON, with a chart of each metric next to it",
        "把 --compare 的结果写成 JSON，并在旁边生成各指标的图表"
    ))]
    report: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Format::Text)]
    #[arg(help = tr!("Output format", "输出格式"))]
    format: Format,
}

fn parse_ports(text: &str) -> Result<RangeInclusive<u16>, Error> {
    let port = |text: &str| text.parse().ok().filter(|port| (1024..=55_535).contains(port));
    let range = text.split_once("..").and_then(|(first, last)| Some(port(first)?..=port(last)?));
    range.filter(|range| (1..=10_000).contains(&range.len())).ok_or_else(|| {
        error!(
            "expected a range of at most 10000 ports between 1024 and 55535, such as 7000..7099",
            "应当是 1024 到 55535 之间、最多 10000 个端口的范围，例如 7000..7099"
        )
    })
}

pub fn run(args: &VerifyArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &VerifyArgs) -> Result<ExitCode, Error> {
    let mut servers = ServerOptions { paths: args.server.clone() };
    if servers.paths.is_empty() && (args.all || args.is_virtual) {
        servers.paths.push("redis-server".into());
    }
    let Some(file) = &args.file else { return survey::run(args, &servers.programs()?) };
    if servers.paths.len() > 1 {
        return Err(error!("--server is given twice", "--server 给出了两次").with_help(text!(
            "`slotscope lab` compares two programs with each other",
            "要比较两个程序，请用 `slotscope lab`"
        )));
    }
    let mut scenario = Scenario::load_with(file, &args.set, Directives::Known)?;
    if let Some(dir) = &args.out
        && restore_built_in_scenarios(dir, std::slice::from_mut(&mut scenario.source))
    {
        scenario = scenario::vary(&scenario.source, &args.set, Directives::Known)?;
    }
    let source = scenario.source.clone();
    if !args.resume {
        effect::refuse_seed(&args.set, "--seed N")?;
        let variant = Variant { settings: args.set.clone(), plan: &scenario.plan };
        effect::check(&source, &[variant], Servers::Both)?;
    }
    // Both sides must start in the same way.
    if let Some(note) = scenario.start_from_files() {
        output::note(note);
    }
    note_ignored_directives(&scenario);
    if args.compare.is_some() {
        let repeat = Replay {
            trials: args.simulated,
            seed: args.seed,
            recording: args.compare.as_deref(),
            report: args.report.as_deref(),
            format: if args.format == Format::Json { LabFormat::Json } else { LabFormat::Text },
        };
        servers.install(&mut scenario)?;
        return repeat.run(&scenario);
    }
    if args.is_virtual {
        note_overrides(&scenario);
        return virtual_time::run(args, &scenario, &servers.programs()?[0]);
    }
    wall_clock::run(args, &scenario, &source)
}

impl VerifyArgs {
    fn request(&self) -> Request<'_> {
        Request {
            trials: self.trials,
            simulated: self.simulated,
            seed: self.seed,
            set: &self.set,
            version: self.version,
            out: self.out.as_deref(),
            resume: self.resume,
        }
    }
}
