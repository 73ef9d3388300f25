//! The command line. Each subcommand has a module here and a row in `subcommands`.
//!
//! Subcommands do not import from each other. What they share is in the other modules. `learn` is
//! part of `play`, and `bench` of `slot`.

use std::io::Write as _;
use std::sync::LazyLock;
use std::{ffi::OsString, process::ExitCode};

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Args, CommandFactory as _, FromArgMatches as _, Parser};

use engine::base::{Error, Lang, Localized, localized, tr};
use engine::trace::MODEL;
use exit::Exit;
use help::{CommandGroup, HelpLength};
use learn::Palette;
use options::{parse_lang, parse_palette};
use support::Detail;

mod causes;
mod completions;
mod course;
mod destinations;
mod examples;
mod exit;
pub mod explain;
pub mod export;
mod guess;
mod help;
pub mod hunt;
pub mod ingest;
mod input;
mod interrupt;
mod json;
pub mod lab;
pub mod lessons;
mod new;
mod notes;
mod options;
mod output;
mod overrides;
pub mod play;
mod progress;
mod receipt;
mod recording;
pub mod run;
mod scenarios;
mod screenshot;
pub mod serve;
mod servers;
mod service_json;
mod signature;
pub mod slot;
mod stored_trial;
mod sweep;
mod typed;
mod unused;
mod usage_error;
pub mod verify;
pub mod what_if;

/// Returns the subcommands, grouped and ordered as in `--help`. The line that `--help` shows for a
/// subcommand is the `about` of its options struct.
fn subcommands() -> [(Localized, Vec<Subcommand>); 4] {
    let learn = vec![
        Subcommand::new("learn", play::learn::run),
        Subcommand::new("play", play::run),
        Subcommand::new("lessons", lessons::run),
    ];
    let experiment = vec![
        Subcommand::new("run", run::run),
        Subcommand::new("explain", explain::run),
        Subcommand::new("export", export::run),
        Subcommand::new("lab", lab::run),
        Subcommand::new("new", new::run),
        Subcommand::new("scenarios", scenarios::run),
    ];
    let slots =
        vec![Subcommand::new("bench", slot::bench::run), Subcommand::new("slot", slot::run)];
    let others = vec![
        Subcommand::new("what-if", what_if::run),
        Subcommand::new("ingest", ingest::run),
        Subcommand::new("serve", serve::run),
        Subcommand::new("hunt", hunt::run),
        Subcommand::new("verify", verify::run),
    ];
    [
        (localized("Learn", "学习"), learn),
        (localized("Experiment", "实验"), experiment),
        (localized("Hash slots", "哈希槽"), slots),
        (localized("For operators and maintainers", "运维和维护者的工具"), others),
    ]
}

fn listed_subcommands() -> impl Iterator<Item = Subcommand> {
    subcommands().into_iter().flat_map(|(_, group)| group)
}

/// A row of [`subcommands`].
struct Subcommand {
    name: &'static str,
    define: fn(clap::Command) -> clap::Command,
    run: Box<dyn Fn(&ArgMatches) -> ExitCode>,
}

impl Subcommand {
    fn new<A: Args + 'static>(name: &'static str, run: fn(&A) -> ExitCode) -> Subcommand {
        let run = move |found: &ArgMatches| {
            run(&A::from_arg_matches(found).unwrap_or_else(|e| exit_for_clap(&e, &[])))
        };
        Subcommand { name, define: A::augment_args, run: Box::new(run) }
    }

    fn definition(&self) -> clap::Command {
        (self.define)(clap::Command::new(self.name))
    }
}

/// The output of `--version`. Unlike `-V`, it includes the simulation model version.
static VERSION: LazyLock<String> =
    LazyLock::new(|| format!("{} (model {MODEL})", env!("CARGO_PKG_VERSION")));

/// Options that are accepted before or after any subcommand.
#[derive(Parser)]
#[command(name = "slotscope", version, long_version = &**VERSION, long_about = None)]
#[command(about = tr!(
    "A deterministic simulator of Redis Cluster, Valkey Cluster and Redis Sentinel",
    "Redis Cluster、Valkey Cluster 和 Redis Sentinel 的确定性模拟器"
))]
#[command(after_help = tr!(
    "Without a command, the player opens. `slotscope COMMAND --help` describes one.",
    "不带命令时打开播放器。各命令的说明见 `slotscope COMMAND --help`。"
))]
struct GlobalOptions {
    #[arg(long, global = true, display_order = 900, value_parser = parse_lang)]
    #[arg(help = tr!(
        "Language: en or zh [default: from the environment]",
        "语言：en 或 zh [默认：取自环境变量]"
    ))]
    lang: Option<Lang>,
    #[arg(long, value_name = "NAME", global = true, display_order = 900, value_parser = parse_palette)]
    #[arg(help = tr!(
        "Colours: okabe-ito, brightness (greys) or plain (none)",
        "配色：okabe-ito、brightness（灰度）或 plain（无色）"
    ))]
    palette: Option<Palette>,
    #[arg(short, long, global = true, display_order = 900)]
    #[arg(help = tr!("Print all details", "显示全部细节"))]
    verbose: bool,
    #[arg(short, long, global = true, display_order = 900, conflicts_with = "verbose")]
    #[arg(help = tr!("Print only the answer", "只显示结论"))]
    quiet: bool,
    #[arg(long, global = true, display_order = 900)]
    #[arg(help = tr!(
        "Let outputs replace scenarios, and files that Slotscope did not write",
        "允许输出覆盖场景文件，以及不是 Slotscope 生成的文件"
    ))]
    force: bool,
    #[arg(long, value_name = "SHELL", display_order = 901)]
    #[arg(help = tr!("Print a completion script", "输出命令补全脚本"))]
    completions: Option<completions::Shell>,
}

impl GlobalOptions {
    fn detail(&self) -> Detail {
        if self.verbose {
            Detail::Full
        } else if self.quiet {
            Detail::Answer
        } else {
            Detail::Normal
        }
    }
}

/// Runs the program with the process's command-line arguments.
pub fn main() -> ExitCode {
    interrupt::supervise(run_command)
}

fn run_command() -> ExitCode {
    #[cfg(unix)]
    if let Some(name) = serve::shim::invoked_as() {
        return serve::shim::run(name);
    }
    support::protect_inputs();
    let found = parse_arguments();
    let global = GlobalOptions::from_arg_matches(&found).unwrap_or_else(|e| exit_for_clap(&e, &[]));
    output::set_preferences(output::Preferences {
        detail: global.detail(),
        palette: global.palette,
    });
    destinations::set_forced(global.force);
    if let Some(shell) = global.completions {
        let printed = output::print(|out| out.write_all(shell.script().as_bytes()));
        return exit::finish(printed.map(|()| ExitCode::SUCCESS));
    }
    let Some((name, options)) = found.subcommand() else {
        return play::open(global.palette);
    };
    unused::warn(name, options);
    let subcommand = listed_subcommands().find(|subcommand| subcommand.name == name);
    let code = subcommand.map_or(ExitCode::FAILURE, |found| (found.run)(options));
    if code == ExitCode::from(Exit::Error) {
        typed::print_hints();
    }
    code
}

/// Returns the clap definition from which the reference page, man pages and shell completions are
/// generated.
pub fn command() -> clap::Command {
    let program =
        GlobalOptions::command().subcommands(listed_subcommands().map(|it| it.definition()));
    with_conventions(program)
}

/// Gives a command and its subcommands their examples, their short help, and `--json` if they have
/// a `--format`.
fn with_conventions(command: clap::Command) -> clap::Command {
    let name = command.get_name().to_string();
    let command = command
        .mut_subcommands(with_conventions)
        .before_help(examples::section(&name))
        .mut_args(|arg| help::hide_if_rare(&name, arg));
    if !command.get_arguments().any(|arg| arg.get_id() == "format") {
        return command;
    }
    let json = Arg::new("json").long("json").action(ArgAction::SetTrue).conflicts_with("format");
    command
        .mut_args(|arg| match arg.get_id().as_str() {
            "format" => arg.default_value_if("json", "true", "json"),
            _ => arg,
        })
        .arg(json.help(tr!("Print JSON, like --format json", "输出 JSON，同 --format json")))
}

fn parse_arguments() -> ArgMatches {
    let words = typed::normalize_arguments(&command(), std::env::args_os().collect());
    // Help and errors are written while the arguments are parsed, so the language comes first.
    let chosen = typed::find_lang_option(&words);
    chosen.unwrap_or_else(|| Lang::detect(support::locales())).make_current();
    let mut program = command();
    let parsed = program.try_get_matches_from_mut(&words);
    // Errors quote the arguments.
    let words = typed::without_secrets(&words);
    let found = parsed.unwrap_or_else(|error| {
        exit_for_clap(&command().try_get_matches_from(&words).err().unwrap_or(error), &words)
    });
    let unknown = guess::unknown_scenario(&program, &found);
    if let Some(error) = unknown.and_then(|name| usage_error::for_scenario(&name, &words)) {
        reject(error);
    }
    found
}

/// Prints what clap stopped for (help, the version or an error) and exits.
fn exit_for_clap(message: &clap::Error, words: &[OsString]) -> ! {
    let mut program = command();
    program.build();
    let named = typed::find_command(&program, words).map_or(&program, |(_, it)| it);
    let printed = match message.kind() {
        ErrorKind::DisplayVersion => output::print(|out| write!(out, "{}", message.render())),
        ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            let is_short = words.iter().any(|word| word == "-h");
            let has_groups = !is_short && named.get_name() == program.get_name();
            let groups = if has_groups { help_groups() } else { vec![CommandGroup::all(named)] };
            let length = if is_short { HelpLength::Short } else { HelpLength::Long };
            output::show(&help::help(named, &groups, length))
        }
        _ => reject(usage_error::describe(message, &program, words)),
    };
    if let Err(error) = printed {
        reject(error);
    }
    std::process::exit(message.exit_code())
}

fn help_groups() -> Vec<CommandGroup<'static>> {
    let mut groups = Vec::new();
    for (title, members) in subcommands() {
        let names = members.iter().map(|member| member.name).collect();
        groups.push(CommandGroup { title: title.to_string(), names });
    }
    groups
}

/// Ends the program because of a wrong command line.
fn reject(message: Error) -> ! {
    output::error(message);
    typed::print_hints();
    std::process::exit(Exit::Error as i32)
}
