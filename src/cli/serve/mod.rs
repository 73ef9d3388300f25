//! `slotscope serve`: a simulated deployment for real clients, or for scripts that start
//! `redis-server` themselves.

use std::fmt::Write as _;
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Write as _};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{collections::BTreeMap, path::PathBuf, process::ExitCode};

use super::{finish, output, stop_on_ctrl_c};
use crate::fidelity::real::servers::Ports;
use crate::files::shell_quote;
use crate::redis::rules::Version;
use crate::scenario::{self, Scenario, Source};
use crate::serve::{Options, Pace, Server, Summary, universe};
use crate::trace::Level;
use crate::tui::lesson::progress;
use crate::world::{World, plan::Plan};

pub mod install_shims;
pub(super) mod shim;

/// Simulate a cluster for redis-cli, your application and your scripts
///
/// You control failures and time through a control port. Without a scenario, the options describe
/// the deployment: by default, a cluster of three masters with a replica each.
#[derive(clap::Args, Debug)]
pub struct ServeArgs {
    /// Scenario file, or name of a built-in scenario
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// Number of masters. One gives a standalone server, three or more a cluster [default: 3, or 1
    /// with --sentinels]
    #[arg(long, value_name = "N", conflicts_with = "file")]
    masters: Option<u32>,
    /// Number of replicas per master [default: 1 in a cluster, 2 with --sentinels, else 0]
    #[arg(long, value_name = "N", conflicts_with = "file")]
    replicas: Option<u32>,
    /// Number of sentinels, all monitoring one master
    #[arg(long, value_name = "N", conflicts_with = "file")]
    sentinels: Option<u32>,
    /// Port of the first node. The other nodes and then the sentinels use the ports after it; 0
    /// finds free ports [default: 7000 for a cluster, else 6379, and 26379 for sentinels]
    #[arg(long, value_name = "PORT", conflicts_with = "file")]
    port: Option<u16>,
    /// Redis or Valkey version to simulate, such as redis-7.2.5 or valkey-9.1 [default: redis-7.0]
    #[arg(long, value_name = "VERSION", value_parser = output::read_version, conflicts_with = "file")]
    version: Option<Version>,
    /// redis.conf directive for all nodes, such as appendonly=yes. Can be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = directive, conflicts_with = "file")]
    config: Vec<(String, String)>,
    /// Password for all nodes
    #[arg(long, value_name = "PASSWORD", conflicts_with = "file")]
    password: Option<String>,
    /// Clock: real (real time), leap (real time, but skips ahead while all clients wait), stop, or
    /// a multiple of real time
    #[arg(long, value_name = "SPEED", default_value = "real", value_parser = Pace::read)]
    speed: Pace,
    /// Port for simulator commands such as `kill n1`; 0 picks a free port
    #[arg(long, value_name = "PORT", default_value_t = 7999)]
    control: u16,
    /// Let clients opt in to Redis Cloud maintenance notifications such as MOVING
    #[arg(long)]
    maintenance: bool,
    /// Random seed [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Put simulated `redis-server` and `redis-sentinel` programs into DIR, for scripts that start
    /// servers themselves
    #[arg(long, value_name = "DIR", conflicts_with_all = ["file", "masters", "replicas", "sentinels", "port", "password", "version", "config"])]
    install_shims: Option<PathBuf>,
    /// Start with no nodes, and let the programs from --install-shims join
    #[arg(long, conflicts_with_all = ["maintenance", "file", "masters", "replicas", "sentinels", "port", "password", "version", "config"])]
    programs: bool,
    /// Exit when the last program has exited
    #[arg(long, requires = "programs", hide = true)]
    while_used: bool,
}

pub fn run(args: &ServeArgs) -> ExitCode {
    finish(serve(args).map(|()| ExitCode::SUCCESS))
}

fn serve(args: &ServeArgs) -> Result<(), String> {
    if let Some(dir) = &args.install_shims {
        return install_shims::install(dir);
    }
    if args.programs {
        return serve_programs(args);
    }
    let (scenario, source) = deployment(args)?;
    for note in &scenario.notes {
        show_note(note);
    }
    let options = Options {
        seed: args.seed.unwrap_or(scenario.seed),
        pace: args.speed,
        control: args.control,
    };
    let stop = stop_on_ctrl_c();
    let mut server = Server::open(&scenario, source, options)?;
    server.show_notes(show_note);
    if args.maintenance {
        server.announce_maintenance();
    }
    output::print(|out| out.write_all(greeting(server.plan(), server.control()).as_bytes()))?;
    let summary = server.run(&stop)?;
    output::print(|out| print_summary(out, &summary))
}

fn show_note(note: &str) {
    complain!("slotscope serve: {note}");
}

/// Serves a deployment that has no nodes until simulated programs such as `redis-server` join it.
fn serve_programs(args: &ServeArgs) -> Result<(), String> {
    if args.while_used {
        // The deployment outlives the terminal of the program that started it.
        let _ = rustix::process::setsid();
    }
    let seed = args.seed.unwrap_or_else(|| RandomState::new().hash_one(std::process::id()));
    let options = Options { seed, pace: args.speed, control: args.control };
    let stop = stop_on_ctrl_c();
    let mut server = Server::for_programs(&universe()?, args.while_used, options)?;
    server.show_notes(show_note);
    let control = server.control();
    output::print(|out| {
        writeln!(out, "Ready for the programs of `slotscope serve --install-shims`.")?;
        writeln!(
            out,
            "Faults and clock: redis-cli -p {control} nodes   (`slotscope` lists all \
             commands)\nPress Ctrl-C to stop."
        )
    })?;
    server.run(&stop).map(drop)
}

/// Returns the folder in which simulated programs look up the address of the user's deployment.
pub(super) fn universe() -> Result<PathBuf, String> {
    let var = |name| std::env::var(name).ok();
    let named = std::env::var_os("SLOTSCOPE_UNIVERSE").map(PathBuf::from);
    let found = universe::folder(named, progress::path(var("XDG_STATE_HOME"), var("HOME")));
    found.ok_or_else(|| {
        "cannot find the simulated deployment: set HOME, or set SLOTSCOPE_UNIVERSE to its folder"
            .into()
    })
}

/// Parses `NAME=VALUE`.
fn directive(text: &str) -> Result<(String, String), String> {
    let parts = text.split_once('=').filter(|(name, _)| !name.is_empty());
    parts.map(|(name, value)| (name.into(), value.into())).ok_or_else(|| "write NAME=VALUE".into())
}

/// Returns the scenario to serve, and its source, which is needed to save the session.
fn deployment(args: &ServeArgs) -> Result<(Scenario, Source), String> {
    let source = match &args.file {
        Some(file) => scenario::source(file).map_err(|e| e.to_string())?,
        None => from_options(args)?,
    };
    let scenario = scenario::read(&source).map_err(|e| e.to_string())?;
    let table: Option<toml::Table> = source.text.parse().ok();
    if table.is_none_or(|table| table.contains_key("unix-time")) {
        return Ok((scenario, source));
    }
    let source = with_current_time(&scenario, source);
    Ok((scenario::read(&source).map_err(|e| e.to_string())?, source))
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

/// Generates a scenario for the deployment that the options describe.
fn from_options(args: &ServeArgs) -> Result<Source, String> {
    let masters = args.masters.unwrap_or(if args.sentinels.is_some() { 1 } else { 3 });
    if args.sentinels.is_some() && masters != 1 {
        return Err("--sentinels works with one master; for more, write a scenario file".into());
    }
    if masters == 2 {
        return Err("--masters 2: a cluster needs at least three masters, a standalone server is \
                    one"
        .into());
    }
    let replicas = match (args.replicas, args.sentinels, masters) {
        (Some(n), ..) => n,
        (None, Some(_), _) => 2,
        (None, None, 1) => 0,
        (None, None, _) => 1,
    };
    let count = masters * (1 + replicas) + args.sentinels.unwrap_or(0);
    let port = match args.port {
        Some(0) => free_ports(count)?,
        Some(port) => port,
        None if masters == 1 => 6379,
        None => 7000,
    };
    let mut config = BTreeMap::from([("save".to_string(), String::new())]);
    if args.version.is_none_or(|version| version.release().has("Redis 7.0")) {
        // Client library test suites rely on DEBUG.
        config.insert("enable-debug-command".into(), "yes".into());
    }
    if let Some(word) = &args.password {
        config.extend(["requirepass", "masterauth"].map(|name| (name.into(), word.clone())));
    }
    config.extend(args.config.iter().cloned());
    let quoted = |text: &str| toml::Value::String(text.into()).to_string();
    let config: Vec<String> = config
        .iter()
        .map(|(name, value)| format!("{} = {}", quoted(name), quoted(value)))
        .collect();
    let mut config = format!("config = {{ {} }}", config.join(", "));
    if let Some(version) = args.version {
        let _ = write!(config, "\nversion = \"{version}\"");
    }
    let title = match (masters, args.sentinels) {
        (1, None) => "A server for real clients".to_string(),
        (1, Some(_)) => "A master with sentinels for real clients".to_string(),
        _ => "A cluster for real clients".to_string(),
    };
    let mut text = format!("title = \"{title}\"\nend = \"1s\"\n\n");
    let _ = match masters {
        1 => writeln!(text, "[replication]\nreplicas = {replicas}\nbase-port = {port}\n{config}"),
        _ => writeln!(
            text,
            "[cluster]\nmasters = {masters}\nreplicas-per-master = {replicas}\nbase-port = \
             {port}\n{config}\nform = \"nodes.conf\""
        ),
    };
    if let Some(sentinels) = args.sentinels {
        let port = args.port.map_or(26379, |_| u32::from(port) + 1 + replicas);
        let _ = writeln!(text, "\n[sentinel]\nsentinels = {sentinels}\nbase-port = {port}");
    }
    text.push_str("\n[network]\npreset = \"loopback\"\n");
    Ok(Source { name: "served".into(), shown: "the options".into(), text, dir: PathBuf::new() })
}

/// Returns the first of `count` consecutive free ports.
fn free_ports(count: u32) -> Result<u16, String> {
    let count = count.clamp(1, 1000) as usize;
    let ports = Ports::free(2 * count + 100)?;
    let row = ports.0.windows(count).find(|w| usize::from(w[count - 1] - w[0]) == count - 1);
    row.map(|row| row[0]).ok_or_else(|| format!("cannot find {count} consecutive free ports"))
}

/// Describes the deployment and how to connect to it.
fn greeting(plan: &Plan, control: u16) -> String {
    let of = |sentinels: bool| plan.nodes.iter().filter(move |n| n.sentinel.is_some() == sentinels);
    let ports = |sentinels: bool| {
        let all: Vec<String> = of(sentinels).map(|n| n.addr().to_string()).collect();
        match all.len() {
            0..4 => all.join(" "),
            n => format!("{} ... {}", all[0], all[n - 1]),
        }
    };
    let auth = plan.password().map_or(String::new(), |word| format!(" -a {}", shell_quote(&word)));
    let is_cluster = plan.nodes.iter().any(|n| n.conf.cluster_enabled);
    let port = of(false).next().map_or(0, |n| n.conf.port);
    let mut out = format!(
        "Ready: redis-cli{}{auth} -p {port}   ({} {}: {})\n",
        if is_cluster { " -c" } else { "" },
        of(false).count(),
        if of(false).count() == 1 { "server" } else { "servers" },
        ports(false)
    );
    if plan.has_sentinels() {
        let group =
            plan.nodes.iter().filter_map(|n| n.sentinel.as_ref()).flat_map(|s| &s.masters).next();
        let name = group.map_or("", |m| m.name.as_str());
        let _ = writeln!(out, "Sentinels of {name}: {}", ports(true));
    }
    let _ = writeln!(
        out,
        "Faults and clock: redis-cli -p {control} kill n1   (`slotscope` instead of `kill n1` \
         lists all commands)\nPress Ctrl-C to stop."
    );
    out
}

fn print_summary(out: &mut output::Out, summary: &Summary) -> io::Result<()> {
    writeln!(out, "{} connections, {} requests", summary.connections, summary.requests)?;
    if !summary.unknown.is_empty() {
        let all: Vec<String> =
            summary.unknown.iter().map(|(name, n)| format!("{name} ({n})")).collect();
        writeln!(out, "Commands that are not simulated: {}", all.join(", "))?;
    }
    Ok(())
}
