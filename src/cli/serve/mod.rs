//! `slotscope serve`: a simulated deployment for real clients, or for scripts that start
//! `redis-server` themselves.

use std::hash::{BuildHasher as _, RandomState};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{path::PathBuf, process::ExitCode};

use super::exit::finish;
use super::interrupt::stop_flag;
use super::output;
use super::overrides::Overrides;
use super::servers::ServerOptions;
use engine::base::{Error, error, text, tr};
use engine::trace::Level;
use engine::world::World;
use learn::progress;
use operate::{Options, Server, Speed, ports, universe};
use scenario::{Scenario, Secrets, Source};
use support::{UnixOnly, process};

mod feed;
mod greeting;
pub mod install_shims;
mod live;
mod shape;
#[cfg(unix)]
pub(super) mod shim;

/// The options that describe a deployment.
const DEPLOYMENT: [&str; 10] = [
    "file",
    "masters",
    "replicas",
    "sentinels",
    "port",
    "password",
    "set",
    "version",
    "config",
    "paths",
];

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Simulate a cluster for redis-cli, applications and scripts",
    "模拟一个集群，供 redis-cli、应用程序和脚本连接"
), long_about = tr!(
    "Simulate a cluster for redis-cli, applications and scripts\n\nYou control failures \
     and time through a control port. Without a scenario, the options describe the \
     deployment: by default, a cluster of three masters with a replica each.",
    "模拟一个集群，供 redis-cli、应用程序和脚本连接\n\n通过控制端口制造故障、控制时间。\
     不指定场景时，由选项描述部署：默认是三个主节点、各带一个从节点的集群。"
))]
pub struct ServeArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Scenario file, or name of a built-in scenario",
        "场景文件，或内置场景的名字"
    ))]
    file: Option<PathBuf>,
    #[arg(long, value_name = "N", conflicts_with = "file", help = tr!(
        "Number of masters. One gives a standalone server, three or more a cluster [default: \
         3, or 1 with --sentinels]",
        "主节点数。1 个是单机服务器，3 个及以上是集群 [默认：3；有 --sentinels 时为 1]"
    ))]
    masters: Option<u32>,
    #[arg(long, value_name = "N", conflicts_with = "file", help = tr!(
        "Number of replicas per master [default: 1 in a cluster, 2 with --sentinels, else 0]",
        "每个主节点的从节点数 [默认：集群为 1，有 --sentinels 时为 2，否则为 0]"
    ))]
    replicas: Option<u32>,
    #[arg(long, value_name = "N", conflicts_with = "file", help = tr!(
        "Number of sentinels, all monitoring one master",
        "哨兵数，它们都监控同一个主节点"
    ))]
    sentinels: Option<u32>,
    #[arg(long, value_name = "PORT", help = tr!(
        "Port of the first node. The other nodes and then the sentinels use the ports after \
         it; 0 finds free ports [default: the scenario's; without one, 7000 for a cluster, else \
         6379, and 26379 for sentinels]",
        "第一个节点的端口。其余节点和哨兵依次使用后面的端口；0 表示自动寻找空闲端口 [默认：\
         场景中的端口；没有场景时，集群为 7000，否则为 6379，哨兵为 26379]"
    ))]
    port: Option<u16>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    servers: ServerOptions,
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_directive, conflicts_with = "file")]
    #[arg(help = tr!(
        "redis.conf directive for all nodes, such as appendonly=yes. Can be repeated",
        "用于所有节点的 redis.conf 配置项，例如 appendonly=yes。可重复使用"
    ))]
    config: Vec<(String, String)>,
    #[arg(long, value_name = "PASSWORD", conflicts_with = "file", help = tr!(
        "Password for all nodes and the control port",
        "所有节点和控制端口的密码"
    ))]
    password: Option<String>,
    #[arg(long, value_name = "SPEED", default_value = "real", value_parser = Speed::read)]
    #[arg(help = tr!(
        "Clock: real (real time), auto (real time, but skips a failover that clients wait for), \
         leap (skips any time in which clients wait), stop, or a multiple of real time",
        "时钟：real（真实时间）、auto（真实时间，但跳过客户端正在等待的故障转移）、\
         leap（只要客户端在等待就快进）、stop，\
         或真实时间的倍数"
    ))]
    speed: Speed,
    #[arg(long, value_name = "PORT", default_value_t = 7999, help = tr!(
        "Port for simulator commands such as `kill n1`; 0 picks a free port",
        "接收 `kill n1` 等模拟器命令的端口；0 表示自动选择空闲端口"
    ))]
    control: u16,
    #[arg(long, conflicts_with = "paths", help = tr!(
        "Let clients opt in to Redis Cloud maintenance notifications such as MOVING",
        "允许客户端订阅 MOVING 等 Redis Cloud 维护通知"
    ))]
    maintenance: bool,
    #[arg(long, value_name = "N", help = tr!(
        "Random seed [default: the scenario's]",
        "随机种子 [默认：场景中的种子]"
    ))]
    seed: Option<u64>,
    #[arg(long, value_name = "DIR", conflicts_with_all = DEPLOYMENT, help = tr!(
        "Put simulated `redis-server` and `redis-sentinel` programs into DIR, for scripts \
         that start servers themselves",
        "把模拟的 `redis-server` 和 `redis-sentinel` 程序放进 DIR，供自行启动服务器的脚本使用"
    ))]
    install_shims: Option<PathBuf>,
    #[arg(long, conflicts_with = "maintenance", conflicts_with_all = DEPLOYMENT, help = tr!(
        "Start with no nodes, and let the programs from --install-shims join",
        "启动时没有节点，等待 --install-shims 安装的程序加入"
    ))]
    programs: bool,
    #[arg(long, requires = "programs", hide = true, help = tr!(
        "Exit when the last program has exited",
        "最后一个程序退出后随之退出"
    ))]
    while_used: bool,
}

pub fn run(args: &ServeArgs) -> ExitCode {
    finish(serve(args).map(|()| ExitCode::SUCCESS))
}

fn serve(args: &ServeArgs) -> Result<(), Error> {
    if let Some(dir) = &args.install_shims {
        return install_shims::install(dir);
    }
    if args.programs {
        return serve_programs(args);
    }
    let (scenario, source) = load_deployment(args)?;
    for note in &scenario.notes {
        output::note(note);
    }
    let options = Options {
        seed: args.seed.unwrap_or(scenario.seed),
        pace: args.speed.pace(),
        control: args.control,
    };
    let stop = stop_flag();
    let mut server = Server::open(&scenario, source, options)?;
    server.set_speed(args.speed);
    if let Some(key) = std::env::var("SLOTSCOPE_CONTROL_KEY").ok().filter(|key| !key.is_empty()) {
        server.accept_control_key(key);
    }
    if args.maintenance {
        server.enable_maintenance_notifications();
    }
    live::run(server, &stop)
}

/// Serves a deployment that has no nodes until simulated programs such as `redis-server` join it.
fn serve_programs(args: &ServeArgs) -> Result<(), Error> {
    UnixOnly::SimulatedPrograms.check().map_err(|e| e.to_string())?;
    if args.while_used {
        // The deployment outlives the terminal of the program that started it.
        process::detach();
    }
    let seed = args.seed.unwrap_or_else(|| RandomState::new().hash_one(std::process::id()));
    let options = Options { seed, pace: args.speed.pace(), control: args.control };
    let stop = stop_flag();
    let mut server = Server::for_programs(&universe()?, args.while_used, options)?;
    server.set_speed(args.speed);
    live::run(server, &stop)
}

/// Returns the folder in which simulated programs look up the address of the user's deployment.
pub(super) fn universe() -> Result<PathBuf, Error> {
    let named = std::env::var_os("SLOTSCOPE_UNIVERSE").map(PathBuf::from);
    let found = universe::folder(named, progress::users_path());
    found.ok_or_else(|| {
        error!("cannot find the simulated deployment", "找不到模拟部署").with_help(text!(
            "set HOME, or set SLOTSCOPE_UNIVERSE to its folder",
            "请设置 HOME，或把 SLOTSCOPE_UNIVERSE 设为它的目录"
        ))
    })
}

/// Parses `NAME=VALUE`.
fn parse_directive(text: &str) -> Result<(String, String), Error> {
    let parts = text.split_once('=').filter(|(name, _)| !name.is_empty());
    parts
        .map(|(name, value)| (name.into(), value.into()))
        .ok_or_else(|| error!("write NAME=VALUE", "请写成 NAME=VALUE"))
}

/// Returns the scenario to serve, and its source, which is needed to save the session.
fn load_deployment(args: &ServeArgs) -> Result<(Scenario, Source), Error> {
    let directives = args.servers.directives();
    let read = |source: &Source| -> Result<Scenario, Error> {
        let mut scenario = Scenario::read(source, directives)?;
        args.servers.install(&mut scenario)?;
        Ok(scenario)
    };
    let (written, overrides) = match &args.file {
        Some(file) => (scenario::source(file)?, args.overrides.clone()),
        None => (shape::from_options(args)?, Overrides { version: None, ..args.overrides.clone() }),
    };
    // Real clients need the true passwords. Errors and notes come from a copy without them.
    let copy = written.clone().with_stand_ins(&Secrets::default());
    let Scenario { plan, notes, .. } = read(&overrides.apply(copy.clone(), directives)?)?;
    overrides.check(&copy, &[&plan], directives.into())?;
    let mut source = overrides.apply(written, directives)?;
    if let Some(port) = args.port.filter(|_| args.file.is_some()) {
        let (moved, notes) = ports::move_to(Scenario::read(&source, directives)?, port)?;
        for note in notes {
            output::note(note);
        }
        source = moved;
    }
    if !scenario::has_key(&source.text, "unix-time") {
        source = with_current_time(&read(&source)?, source);
    }
    Ok((Scenario { notes, ..read(&source)? }, source))
}

/// Sets `unix-time` so that the simulated clocks show the current time once the deployment is
/// formed. Otherwise, absolute expiry times from clients would be wrong.
fn with_current_time(scenario: &Scenario, mut source: Source) -> Source {
    let mut world = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    world.run_until_formed();
    let formed = world.now().0 / 1_000_000;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    source.text = format!("unix-time = {}\n{}", now.saturating_sub(formed), source.text);
    source
}
