//! `slotscope hunt`: searches for fault sequences that violate an invariant, and shrinks them.
//!
//! `search` examines one `target`, and `summary` and `reduced` report on it. `duel` compares two.

mod catalogue;
mod duel;
mod duel_report;
mod reduced;
mod search;
mod summary;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::str::FromStr;
use std::time::{Duration, Instant};

use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::options::parse_version;
use super::output;
use super::overrides::Overrides;
use super::progress::format_progress;
use super::servers::{ServerOptions, describe_server_as};
use engine::base::{Dur, Error, error, text, tr};
use engine::check::invariant::violable;
use engine::redis::rules::Version;
use scenario::Scenario;
use scenario::effect::{self, Servers};
use support::{counted, grouped, load_text, lookalike, set_threads};
use verify::{Both, HuntTarget, Known, RUNS, SearchOptions, Side};

/// The deployments of a comparison that names none.
const USUAL_BASES: [&str; 2] = ["@/hunt/cluster.toml", "@/hunt/sentinel.toml"];

/// Maximum number of seeds.
const MAX_SEEDS: u64 = 10_000_000;

/// The number of seeds without `--seeds`: usually, with `--orders`, and with `--server`.
const DEFAULT_SEEDS: u64 = 200;
const DEFAULT_SEEDS_FOR_ORDERS: u64 = 10;
const DEFAULT_SEEDS_FOR_SERVERS: u64 = 20;

#[derive(clap::Args, Debug)]
#[command(
    about = tr!(
        "Search for fault sequences that violate an invariant",
        "搜索会违反不变量的故障序列"
    ),
    long_about = tr!(
        "Search for fault sequences that violate an invariant\n\n\
         For each seed, this injects random faults, heals them and checks the invariants. The \
         first run that violates one is reduced to as few steps and nodes as possible.",
        "搜索会违反不变量的故障序列\n\n\
         对每个种子注入随机故障，修复后检查不变量。第一次违反不变量的运行会被精简到尽可能少的步骤和节点。"
    )
)]
#[command(mut_args = describe_server_as(tr!(
    "Run this redis-server or valkey-server in virtual time. Two are compared",
    "在虚拟时间中运行这个 redis-server 或 valkey-server。给出两个时比较它们"
)))]
pub struct HuntArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Scenario to inject faults into, such as hunt/cluster. Its expectations are ignored \
         [default in a comparison: hunt/cluster and hunt/sentinel]",
        "要注入故障的场景，例如 hunt/cluster。其中的预期会被忽略 [比较时默认：hunt/cluster 和 hunt/sentinel]"
    ))]
    file: Option<PathBuf>,
    #[arg(long, value_name = "A..B", help = tr!(
        "Range of random seeds, including both ends [default: 1..200; with --orders, 1..10; with \
         --server, 1..20; with --for, as many as time allows]",
        "随机种子的范围，包含两端 [默认：1..200；有 --orders 时为 1..10；有 --server 时为 1..20；有 --for 时直到时间用完]"
    ))]
    seeds: Option<Seeds>,
    #[arg(long = "for", value_name = "TIME", value_parser = Dur::parse, help = tr!(
        "Stop after this much time, such as 8h",
        "运行这么久之后停止，例如 8h"
    ))]
    time: Option<Dur>,
    #[arg(long, value_name = "KIND", value_delimiter = ',', help = tr!(
        "Kinds of faults to inject [default: all that suit the deployment]",
        "要注入的故障种类 [默认：适用于该部署的全部种类]"
    ))]
    faults: Vec<String>,
    #[arg(long, help = tr!(
        "Try every order in which nodes can hear of a failover",
        "尝试各节点得知故障转移的每一种顺序"
    ))]
    orders: bool,
    #[arg(long, value_name = "NAME", value_delimiter = ',', help = tr!(
        "Look for runs that violate all of these invariants, and only count other violations \
         [default: any invariant]",
        "只寻找同时违反这些不变量的运行，其他违反只计数 [默认：任何不变量]"
    ))]
    check: Vec<String>,
    #[arg(long, value_name = "FILE", help = tr!(
        "Leave out the violations in FILE, one per line as -v prints them",
        "不计入 FILE 中列出的违反，每行一条，格式与 -v 的输出相同"
    ))]
    known: Option<PathBuf>,
    #[arg(long, value_name = "FILE", conflicts_with = "report", help = tr!(
        "Save the reduced run as a scenario that expects the violation",
        "把精简后的运行保存为场景，并在其中预期这次违反"
    ))]
    save: Option<PathBuf>,
    #[arg(long, visible_alias = "out", value_name = "DIR", help = tr!(
        "Write a bug report folder for each defect. Finished runs are kept there, so the same \
         command continues an interrupted search",
        "为每个缺陷写一个报告目录。已完成的运行也保存在那里，因此同一条命令可以继续被中断的搜索"
    ))]
    report: Option<PathBuf>,
    #[arg(long, value_name = "PATH", requires = "report", help = tr!(
        "Repeat each finding on this real server",
        "在这个真实服务器上重现每个发现"
    ))]
    verify: Vec<PathBuf>,
    #[arg(
        long,
        value_name = "N",
        default_value_t = 10,
        value_parser = clap::value_parser!(u64).range(1..=10_000),
        help = tr!("Number of times that --verify runs each script", "--verify 运行每个脚本的次数")
    )]
    trials: u64,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    servers: ServerOptions,
    #[arg(
        long,
        value_name = "A,B",
        value_delimiter = ',',
        value_parser = parse_version,
        conflicts_with_all = ["version", "paths"],
        help = tr!(
            "Give two versions the same faults, and report where one is clearly worse",
            "给两个版本注入相同的故障，报告其中一个明显更差的情形"
        )
    )]
    versions: Vec<Version>,
    #[arg(long, help = tr!(
        "In a comparison, exit with 3 only if the second side is worse",
        "比较时，只有第二方更差才以 3 退出"
    ))]
    fail_on_regression: bool,
    #[arg(long, value_name = "N", help = tr!(
        "Number of worker threads. Does not change the result [default: one per core]",
        "工作线程数，不影响结果 [默认：每个核心一个]"
    ))]
    threads: Option<u16>,
    #[arg(long, help = tr!("List the invariants and kinds of faults", "列出不变量和故障种类"))]
    checks: bool,
}

/// An inclusive range of seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Seeds {
    first: u64,
    last: u64,
}

impl Seeds {
    fn count(self) -> u64 {
        self.last - self.first + 1
    }
}

impl FromStr for Seeds {
    type Err = Error;

    fn from_str(text: &str) -> Result<Seeds, Error> {
        let malformed =
            || tr!("expected a range of seeds such as 1..1000", "应为种子范围，例如 1..1000");
        let (first, last) = text.split_once("..").ok_or_else(malformed)?;
        let first: u64 = first.trim().parse().map_err(|_| malformed())?;
        let last: u64 = last.trim_start_matches('=').trim().parse().map_err(|_| malformed())?;
        if first > last {
            return Err(error!("the first seed is larger than the last", "第一个种子比最后一个大"));
        }
        if last - first >= MAX_SEEDS {
            let most = grouped(MAX_SEEDS);
            return Err(error!("the range has more than {most} seeds", "范围超过了 {most} 个种子"));
        }
        Ok(Seeds { first, last })
    }
}

pub fn run(args: &HuntArgs) -> ExitCode {
    if args.checks {
        let mut report = output::report();
        catalogue::describe(&mut report);
        return finish(output::show(&report).map(|()| ExitCode::SUCCESS));
    }
    finish(try_run(args))
}

fn try_run(args: &HuntArgs) -> Result<ExitCode, Error> {
    let options = args.options()?;
    if let Some(n) = args.threads {
        set_threads(n);
    }
    let target = args.target()?;
    super::notes::note_caveat(args.overrides.version);
    if let HuntTarget::Comparison(sides) = &target {
        let end = args.end();
        let bases = args.bases(&target)?;
        return duel::run(args, &bases, sides.clone(), end);
    }
    search::run(args, options, &target)
}

impl HuntArgs {
    fn seeds(&self) -> Seeds {
        let last = if self.time.is_some() {
            MAX_SEEDS
        } else if self.orders {
            DEFAULT_SEEDS_FOR_ORDERS
        } else if self.servers.paths.is_empty() {
            DEFAULT_SEEDS
        } else {
            DEFAULT_SEEDS_FOR_SERVERS
        };
        self.seeds.unwrap_or(Seeds { first: 1, last })
    }

    fn end(&self) -> Option<Instant> {
        self.time.map(|time| Instant::now() + Duration::from_micros(time.0))
    }

    fn target(&self) -> Result<HuntTarget, Error> {
        if !matches!(self.versions[..], [] | [_, _]) || self.servers.paths.len() > 2 {
            return Err(error!("a comparison needs two sides", "比较需要正好两方").with_help(
                text!(
                    "use --versions redis-8.4,valkey-8.0, or --server OLD --server NEW",
                    "请使用 --versions redis-8.4,valkey-8.0 或 --server OLD --server NEW"
                ),
            ));
        }
        for version in &self.versions {
            let Some(note) = version.substitute_note() else { continue };
            if version.is_unknown_among(&self.versions) {
                let error = error!("no comparison is possible: {note}", "无法比较：{note}");
                return Err(error.with_help(text!(
                    "name a known release, or use --server OLD --server NEW",
                    "请改用已知的版本，或使用 --server OLD --server NEW"
                )));
            }
            output::note(note);
        }
        let models = self.versions.iter().copied().map(Side::Model);
        let mut sides = models.chain(self.servers.builds()?.into_iter().map(Side::Real));
        Ok(match (sides.next(), sides.next()) {
            (Some(old), Some(new)) => HuntTarget::Comparison(Both { old, new }),
            (Some(program), None) => HuntTarget::Program(program),
            (None, _) => HuntTarget::Model,
        })
    }

    /// Loads a scenario. Checks the outputs, and that the target can start it.
    fn load(&self, file: &Path, target: &HuntTarget) -> Result<Scenario, Error> {
        let base = self.load_unchecked(file, target)?;
        self.check_settings(&base)?;
        Ok(base)
    }

    fn load_unchecked(&self, file: &Path, target: &HuntTarget) -> Result<Scenario, Error> {
        let base = self.overrides.load_unchecked(file, self.servers.directives())?;
        self.check_destinations()?;
        target.check_start(&base)?;
        Ok(base)
    }

    fn check_settings(&self, base: &Scenario) -> Result<(), Error> {
        effect::refuse_seed(&self.overrides.set, "--seeds FIRST..LAST")?;
        let servers =
            if self.servers.paths.is_empty() { Servers::Simulated } else { Servers::Both };
        self.overrides.check_in_versions(base, &self.versions, servers)
    }

    /// Returns the deployments to which a comparison gives random faults.
    fn bases(&self, target: &HuntTarget) -> Result<Vec<Scenario>, Error> {
        let Some(file) = &self.file else {
            let load = |name: &&str| self.load_unchecked(Path::new(name), target);
            let bases: Vec<Scenario> = USUAL_BASES.iter().map(load).collect::<Result<_, _>>()?;
            // A setting may be meant for only one of them.
            if !bases.iter().any(|base| self.check_settings(base).is_ok()) {
                self.check_settings(&bases[0])?;
            }
            return Ok(bases);
        };
        let base = self.load(file, target)?;
        self.servers.note_unused_settings(&base);
        Ok(vec![base])
    }

    fn check_destinations(&self) -> Result<(), Error> {
        let journals = [verify::JOURNAL, RUNS].map(|name| (name, FileKind::Runs));
        Destinations::default()
            .file("--save", FileKind::UsersWork, self.save.as_deref())
            .folder_with("--report", self.report.as_deref(), journals)
            .check()
    }

    /// Returns the number of seeds to run, or `None` if only the time limits it.
    fn planned_seeds(&self) -> Option<u64> {
        let is_open_ended = self.time.is_some() && self.seeds.is_none();
        (!is_open_ended).then(|| self.seeds().count())
    }

    /// Returns `5 of 200 seeds`, or `5 seeds` if no more were planned.
    fn progress_text(&self, done: u64) -> String {
        match self.planned_seeds() {
            Some(planned) if done < planned && planned > 1 => {
                tr!("{} seeds", "{} 个种子", format_progress(done, planned))
            }
            _ => counted(done, "seed", "个种子"),
        }
    }

    fn options(&self) -> Result<SearchOptions, Error> {
        let known = match &self.known {
            Some(path) => load_text(path, scenario::MAX_BYTES)
                .and_then(|file| Known::parse(&lookalike::plain_sentences(&file.text)))
                .map_err(|error| error.at(path.display()))?,
            None => Known::default(),
        };
        Ok(SearchOptions {
            first_seed: self.seeds().first,
            faults: self.faults.clone(),
            orders: self.orders,
            targets: self.check.iter().map(|name| violable(name)).collect::<Result<_, _>>()?,
            known,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_ranges_of_seeds() {
        assert_eq!("1..20".parse(), Ok(Seeds { first: 1, last: 20 }));
        assert_eq!("7..7".parse(), Ok(Seeds { first: 7, last: 7 }));
        for bad in ["", "5", "5..", "9..3", "a..b", "-1..3", "0..99999999"] {
            assert!(bad.parse::<Seeds>().is_err(), "{bad}");
        }
    }
}
