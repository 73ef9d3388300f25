//! Turns a command line that was guessed into one that works, for the hint of its error.
//!
//! The first mistake is corrected by meaning, or else as a typo, and then the next one. A line is
//! only suggested if it parses, all its options have an effect, and so have its settings.

use std::collections::BTreeSet;
use std::io::{IsTerminal as _, stdin};
use std::path::Path;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};

use super::{overrides::Overrides, typed::find_command, unused};
use engine::base::tr;
use engine::params::mistyped;
use engine::redis::rules::Version;
use engine::rerun::drills::StandardFault;
use learn::progress;
use scenario::{Directives, Setting, with_victim};

/// What people type, and what it is called here. `{}` is the value of an option, `{half}` and
/// `{third}` are fractions of it, and `{stem}` and `{extension}` are its parts. Two words are
/// joined with a hyphen. Options also stand for words in place of a scenario.
const MEANINGS: &[(&str, &str)] = &[
    ("list-lessons tutorials courses", "lessons"),
    ("list ls examples presets list-scenarios", "scenarios"),
    ("lesson tutorial teach tour course study resume continue", "learn"),
    ("quiz exam", "learn exam"),
    ("demo tui ui watch replay rewind step view show visualize", "play failover"),
    ("interactive repl shell console debug", "play"),
    ("web gui dashboard", "play --browser"),
    ("simulate sim start test check validate inject fault break", "run"),
    ("sentinel", "run sentinel-failover"),
    ("why analyze analyse report timeline", "explain"),
    ("sweep compare diff experiment trials matrix", "lab"),
    ("init create generate template", "new mine.toml"),
    ("benchmark speed perf", "bench"),
    ("keyslot hash crc16 slots key keys", "slot"),
    ("distribution histogram spread", "slot --keys"),
    ("record render share", "export --html run.html"),
    ("logs import", "ingest --help"),
    ("fuzz search chaos", "hunt hunt/cluster"),
    ("server up listen", "serve"),
    ("shot", "export"),
    ("budget", "lab budget"),
    ("versions", "lab versions"),
    ("no-return", "lab no-return"),
    ("install-shims", "serve --install-shims"),
    ("version", "--version"),
    ("completion completions generate-shell-completion", "--completions"),
    ("scenario cluster redis", ""),
    ("--file --keys-file --input -f", "--keys {}"),
    ("--scenario --lesson --topic --section --file --config --key -f -c", "{}"),
    ("--runs --repeat --iterations --count --seeds -n", "--trials {}"),
    ("--param --vary --option --config", "--{}"),
    ("--timeout --node-timeout", "--set cluster-node-timeout={}"),
    ("--timeout --down-after", "--set down-after-milliseconds={}"),
    ("--timeout --node-timeout", "--timeout {}"),
    ("--shards --primaries --num-masters", "--masters {}"),
    ("--packet-loss", "--loss {}"),
    ("--nodes", "--masters {half}"),
    ("--nodes", "--masters {third} --replicas 2"),
    ("--nodes", "--masters {} --replicas 0"),
    ("--seed", "--seeds {}..{}"),
    ("--replicas", "--set replicas-per-master={}"),
    ("--duration --until --time", "--set end={}"),
    ("--engine --flavor --redis --redis-version", "--version {}"),
    ("--valkey", "--version valkey"),
    ("--sentinel", "sentinel-failover"),
    ("--cluster", "failover"),
    ("--split-brain --data-loss", "--partition"),
    ("--crash --fail --kill-master", "--kill"),
    ("--output -o", "--format {}"),
    ("--output -o --export --export-json --export-csv", "--format {extension} > {}"),
    ("--plot --chart --graph --png", "--svg {stem}.svg"),
    ("--csv", "--format csv"),
    ("--web", "--browser"),
    ("--jobs -j", "--threads {}"),
];

/// Second words that add nothing to a command, as in `benchmark hash`.
const FILLERS: &[&str] =
    &["cluster", "crc16", "hash", "hashing", "run", "scenario", "slot", "slots", "start"];
/// The scenarios for a command that lacks one.
const USUAL_SCENARIOS: [&str; 2] = ["failover", "sentinel-failover"];
/// The commands that do different things with the same run, so that one can replace another.
const RUNNING_COMMANDS: [&str; 5] = ["run", "play", "export", "lab", "explain"];
const MAX_TRIES: usize = 100;

/// The arguments of a command line, without the program's name.
type Line = Vec<String>;

/// Returns the line that was probably meant, which does all that the typed one asks for. If only
/// the command is clear, returns the line for its help.
pub(super) fn correct(typed: &[String], rejected: &str) -> Option<Line> {
    let mut program = super::command();
    program.build();
    if let Some(line) = search(&mut program, typed.to_vec()) {
        return (line != typed).then_some(line);
    }
    let before = &typed[..position_of(typed, rejected)?];
    if find_command(&program, before).is_some() {
        return None;
    }
    let names = Vec::from_iter(program.get_subcommands().map(Command::get_name));
    let meant = meanings(rejected).concat().into_iter().find(|word| names.contains(word));
    Some(vec![meant.or_else(|| mistyped(rejected, names))?.into(), "--help".into()])
}

/// Returns the first word in the place of a scenario that names neither a built-in one nor a file.
pub(super) fn unknown_scenario(program: &Command, found: &ArgMatches) -> Option<String> {
    let (command, found) = innermost(program, found);
    let mut names = values(found, scenario_argument(command)?).into_iter();
    // A number is meant as a lesson, and its own error says which ones exist.
    names.find(|name| !is_built_in(name, command) && !is_path(name) && !is_number(name))
}

/// Whether a name means a built-in scenario. `cluster` and `sentinel` have no fault, because they
/// are where `hunt` starts, so other commands take them only with their folder.
fn is_built_in(name: &str, command: &Command) -> bool {
    let is_for_hunt = |path: &str| path.starts_with("@/hunt/") && command.get_name() != "hunt";
    library::find(name).is_some_and(|path| !is_for_hunt(&path))
}

/// Explains an option that people expect, but that a command does without.
pub(super) fn why_absent(command: &str, option: &str) -> Option<String> {
    match (command, option) {
        ("bench", "--runs" | "--rounds" | "--repeat" | "--iterations" | "--warmup" | "-n") => {
            Some(tr!(
                "leave it out: `bench` warms up, and repeats until its measurements are undisturbed",
                "不需要这个选项：`bench` 会自动预热，并反复测量，直到得到足够多不受干扰的结果"
            ))
        }
        ("learn", "--reset" | "--restart" | "--start-over") => Some(tr!(
            "`slotscope learn 1` opens the first lesson. To forget all progress, delete {}",
            "`slotscope learn 1` 会打开第一课。要清除全部进度，请删除 {}",
            progress::users_path()?.parent()?.display()
        )),
        ("lab", "--compare" | "--report") => Some(tr!(
            "to compare with a recording, use `slotscope verify FILE --compare RECORDING`, which \
             also takes --report. Write --simulated for --trials, or --simulated 100 if there was \
             none. It has no --threads, and prints only text or JSON",
            "要与录制结果比较，请用 `slotscope verify FILE --compare RECORDING`，它也接受 --report。\
             --trials 要改写为 --simulated，原来没有 --trials 时请加上 --simulated 100。\
             它没有 --threads，只能输出文字或 JSON"
        )),
        ("slot" | "slotscope", "--bench" | "--kernel") => Some(tr!(
            "to time slot hashing, use `slotscope bench [FILE]`, which also takes --kernel",
            "要测试槽计算的速度，请用 `slotscope bench [FILE]`，它也接受 --kernel"
        )),
        ("hunt", "--plant") => Some(tr!(
            "to see what a rule changes, use `slotscope lab FILE --sweep RULE=A,B`. To test `hunt` \
             itself, run `cargo test -p slotscope-verify planted` in a clone",
            "要查看一条规则的影响，请用 `slotscope lab FILE --sweep RULE=A,B`。要测试 `hunt` 本身，\
             请在源码目录中运行 `cargo test -p slotscope-verify planted`"
        )),
        ("export", "--zoom") => Some(tr!(
            "leave it out; a taller --size gives the figure more rows",
            "去掉这个选项；加大 --size 的行数，图就能显示更多行"
        )),
        _ => None,
    }
}

/// Tries the best correction of each mistake first.
fn search(program: &mut Command, line: Line) -> Option<Line> {
    let mut untried = vec![line];
    let mut tried = BTreeSet::new();
    while tried.len() < MAX_TRIES {
        let line = untried.pop()?;
        if tried.insert(line.clone()) {
            let Err(alternatives) = check(program, &line) else { return Some(line) };
            untried.extend(alternatives.into_iter().rev());
        }
    }
    None
}

/// Returns the listed commands that have this option.
pub(super) fn commands_with<'a>(program: &'a Command, option: &str) -> Vec<&'a Command> {
    let has_it = |command: &&Command| options(command).iter().any(|it| it == option);
    program.get_subcommands().filter(has_it).collect()
}

/// Returns the argument that names a scenario, if the command runs one.
pub(super) fn scenario_argument(command: &Command) -> Option<&str> {
    let mut ids = command.get_positionals().map(|arg| arg.get_id().as_str());
    ids.find(|id| ["file", "files"].contains(id) && command.get_name() != "new")
}

/// If the line does not work, returns the ways to correct its first mistake, the best one first.
fn check(program: &mut Command, line: &[String]) -> Result<(), Vec<Line>> {
    let mut words =
        Vec::from_iter(["slotscope"].into_iter().chain(line.iter().map(String::as_str)));
    if let Some(at) = words.iter().position(|word| *word == ">") {
        words.drain(at..words.len().min(at + 2));
    }
    let error = match program.try_get_matches_from_mut(words) {
        Ok(found) => return check_values(program, &found, line),
        Err(error) if !error.use_stderr() => return Ok(()),
        Err(error) => error,
    };
    let position = |kind| {
        let Some(ContextValue::String(word)) = error.get(kind) else { return None };
        position_of(line, word)
    };
    let alternatives = match error.kind() {
        ErrorKind::InvalidSubcommand => {
            position(ContextKind::InvalidSubcommand).map(|at| for_command(program, line, at))
        }
        ErrorKind::UnknownArgument => position(ContextKind::InvalidArg).map(|at| {
            if line[at].starts_with('-') {
                for_option(program, line, at)
            } else {
                for_word(line, at)
            }
        }),
        ErrorKind::ValueValidation => position(ContextKind::InvalidValue).and_then(|at| {
            let version = version_of(&line[at]).filter(|_| line[at - 1] == "--version")?;
            Some(vec![replaced(line, at, 1, &[&version])])
        }),
        ErrorKind::InvalidValue => Some(with_other_commands(program, line)),
        ErrorKind::MissingRequiredArgument if lacks_scenario(&error) => find_command(program, line)
            .map(|(at, _)| USUAL_SCENARIOS.map(|name| replaced(line, at + 1, 0, &[name])).into()),
        _ => None,
    };
    Err(alternatives.unwrap_or_default())
}

fn lacks_scenario(error: &clap::Error) -> bool {
    error.get(ContextKind::InvalidArg).is_some_and(|missing| missing.to_string().contains("<FILE>"))
}

/// Checks the scenario and the settings of a line that parses. It reads none of the user's files.
fn check_values(program: &Command, found: &ArgMatches, line: &[String]) -> Result<(), Vec<Line>> {
    let (command, found) = innermost(program, found);
    if unused::has_any(command, found) {
        return Err(Vec::new());
    }
    let values = |id| values(found, id);
    let position = |value: &str| line.iter().rposition(|word| word == value);
    let mut scenario = USUAL_SCENARIOS[0].to_string();
    for name in scenario_argument(command).map(values).unwrap_or_default() {
        if is_built_in(&name, command) {
            scenario = name;
        } else if !is_path(&name) {
            return Err(position(&name).map(|at| for_word(line, at)).unwrap_or_default());
        }
    }
    if command.get_name() == "slot" {
        return check_keys(found, line);
    }
    let version = values("version").first().and_then(|name| Version::read(name).ok());
    let mut settings = Vec::new();
    for text in [values("set"), values("sweep")].concat() {
        let first_value = text.split(',').next().unwrap_or_default();
        settings.push(first_value.parse::<Setting>().map_err(|_| Vec::new())?);
        let overrides = Overrides { set: settings.clone(), version };
        if overrides.load(Path::new(&scenario), Directives::Known).is_err() {
            // As an option, its key may have a meaning.
            let Some(at) = position(&text) else { return Err(Vec::new()) };
            return Err(by_meaning(&replaced(line, at - 1, 2, &[&format!("--{text}")]), at - 1));
        }
    }
    Ok(())
}

/// Checks that `slot` has keys, and that it gets no numbers where it takes files.
fn check_keys(found: &ArgMatches, line: &[String]) -> Result<(), Vec<Line>> {
    let has_count = |id| values(found, id).iter().any(|value| is_number(value));
    if has_count("keys") {
        return Err(Vec::new());
    }
    if let Some(at) = position_of(line, "--nodes").filter(|_| has_count("nodes")) {
        return Err(vec![replaced(line, at, 1, &[&line[at].replace("nodes", "masters")])]);
    }
    let has_keys = ["key", "keys", "groups"].iter().any(|id| !values(found, id).is_empty());
    if !has_keys {
        let keys = if stdin().is_terminal() { &["user:1000"][..] } else { &["--keys", "-"] };
        return Err(vec![replaced(line, line.len(), 0, keys)]);
    }
    Ok(())
}

fn innermost<'a>(command: &'a Command, found: &'a ArgMatches) -> (&'a Command, &'a ArgMatches) {
    match found.subcommand() {
        Some((name, inner)) => innermost(command.find_subcommand(name).unwrap_or(command), inner),
        None => (command, found),
    }
}

fn values(found: &ArgMatches, id: &str) -> Vec<String> {
    let raw = found.try_get_raw(id).ok().flatten().into_iter().flatten();
    raw.map(|value| value.to_string_lossy().into_owned()).collect()
}

fn for_command(program: &Command, line: &[String], at: usize) -> Vec<Line> {
    let word = &line[at];
    let next = line.get(at + 1).map_or("", String::as_str);
    let both = format!("{word}-{}", next.trim_start_matches('-'));
    let mut lines = Vec::from_iter(meanings(&both).iter().map(|it| replaced(line, at, 2, it)));
    if library::find(&both).is_some() {
        lines.push(replaced(line, at, 2, &["run", &both]));
    }
    for mut meaning in meanings(&word.to_lowercase()) {
        if FILLERS.contains(&next) && !meaning.is_empty() {
            lines.push(replaced(line, at, 2, &meaning));
        }
        if !next.is_empty() && !next.starts_with('-') {
            meaning.retain(|word| library::find(word).is_none() && !word.ends_with(".toml"));
        }
        if !meaning.is_empty() || !next.is_empty() {
            lines.push(replaced(line, at, 1, &meaning));
        }
    }
    if library::find(word).is_some() || Path::new(word).is_file() {
        lines.push(replaced(line, at, 0, &["play"]));
    }
    if StandardFault::find(word).is_some() {
        lines.push(replaced(line, at, 1, &["run", &format!("--{word}")]));
    }
    let names = program.get_subcommands().map(Command::get_name);
    lines.extend(mistyped(word, names).map(|name| replaced(line, at, 1, &[name])));
    lines.extend(library::mistyped(word).map(|name| replaced(line, at, 1, &["play", &name])));
    lines
}

fn for_option(program: &Command, line: &[String], at: usize) -> Vec<Line> {
    let TypedOption { name, value, length } = TypedOption::at(line, at);
    let key = name.trim_start_matches('-');
    let Some((_, command)) = find_command(program, line).filter(|(it, _)| *it < at) else {
        // Without a command, the option may be meant as one, or belong to one.
        let mut lines = for_command(program, &replaced(line, at, 1, &[key]), at);
        lines.retain(|_| !meanings(key).is_empty() && !line[at].contains('='));
        lines.extend(["run", "slot"].map(|command| replaced(line, 0, 0, &[command])));
        return lines;
    };
    if key == "list" && (scenario_argument(command).is_some() || command.get_name() == "learn") {
        return vec![listing(line)];
    }
    let mut lines = by_meaning(line, at);
    if StandardFault::find(key).is_some() {
        if let Some([fault, victim]) = value.and_then(|node| with_victim(key, node)) {
            lines.push(replaced(line, at, length, &["--set", &fault, "--set", &victim]));
        }
        if !line[at].contains('=') {
            lines.push(replaced(line, at, 1, &["--set", &format!("fault={key}")]));
        }
    }
    if let Some(value) = value {
        lines.push(with_sweeps(replaced(line, at, length, &["--set", &format!("{key}={value}")])));
    }
    if !commands_with(program, name).is_empty() {
        lines.extend(with_other_commands(program, line));
    } else if let Some(near) = mistyped(name, options(command).iter().map(String::as_str)) {
        lines.push(replaced(line, at, 1, &[&line[at].replacen(name, near, 1)]));
    }
    lines
}

fn with_other_commands(program: &Command, line: &[String]) -> Vec<Line> {
    match find_command(program, line) {
        Some((at, command)) if RUNNING_COMMANDS.contains(&command.get_name()) => {
            RUNNING_COMMANDS.map(|other| replaced(line, at, 1, &[other])).into()
        }
        _ => Vec::new(),
    }
}

/// Corrects a word that is no scenario, or one too many.
fn for_word(line: &[String], at: usize) -> Vec<Line> {
    let word = &line[at];
    let option = format!("--{word}");
    if word == "list" {
        return vec![listing(line)];
    }
    if word.contains('=') {
        return vec![replaced(line, at, 1, &[&option])];
    }
    let fault = line[at - 1].strip_prefix("fault=");
    if let Some([_, victim]) = fault.and_then(|fault| with_victim(fault, word)) {
        return vec![replaced(line, at, 1, &["--set", &victim])];
    }
    let versions = Vec::from_iter(line[at..].iter().map_while(|word| version_of(word)));
    if !versions.is_empty() {
        let setting = format!("version={}", versions.join(","));
        return vec![with_sweeps(replaced(line, at, versions.len(), &["--set", &setting]))];
    }
    let mut lines = Vec::new();
    if StandardFault::find(word).is_some() || !meanings(&option).is_empty() {
        lines.push(replaced(line, at, 1, &[&option]));
    }
    if at > 1 && library::find(&line[at - 1]).is_some() {
        for name in [format!("{}-{word}", line[at - 1]), word.clone()] {
            lines.extend(library::find(&name).map(|_| replaced(line, at - 1, 2, &[&name])));
        }
    }
    if library::find(word).is_none() {
        lines.extend(library::mistyped(word).map(|name| replaced(line, at, 1, &[&name])));
    }
    lines
}

/// Returns the command that lists what the command of this line can open.
fn listing(line: &[String]) -> Line {
    let is_for_lessons =
        line.iter().any(|word| ["play", "learn", "lessons"].contains(&word.as_str()));
    vec![if is_for_lessons { "lessons" } else { "scenarios" }.into()]
}

/// An option as it was typed.
struct TypedOption<'a> {
    name: &'a str,
    /// What follows it, unless that is another option.
    value: Option<&'a str>,
    /// The number of words, with the value.
    length: usize,
}

impl TypedOption<'_> {
    fn at(line: &[String], at: usize) -> TypedOption<'_> {
        if let Some((name, value)) = line[at].split_once('=') {
            return TypedOption { name, value: Some(value), length: 1 };
        }
        let value = line.get(at + 1).map(String::as_str).filter(|word| !word.starts_with("--"));
        TypedOption { name: &line[at], value, length: 1 + usize::from(value.is_some()) }
    }
}

/// Replaces the option at this position with each of its meanings.
fn by_meaning(line: &[String], at: usize) -> Vec<Line> {
    let TypedOption { name, value, length } = TypedOption::at(line, at);
    let mut lines = Vec::new();
    for meaning in meanings(name) {
        if !meaning.iter().any(|word| word.contains('{')) {
            lines.push(replaced(line, at, 1, &meaning));
        } else if let Some(value) = value {
            // A cluster has at least three masters.
            let masters = |size: u32| match value.parse::<u32>() {
                Ok(nodes) if nodes >= 3 * size && nodes % size == 0 => (nodes / size).to_string(),
                _ => String::new(),
            };
            let (stem, extension) = value.rsplit_once('.').unwrap_or((value, ""));
            let fill = |word: &&str| {
                let word = word.replace("{half}", &masters(2)).replace("{third}", &masters(3));
                word.replace("{stem}", stem).replace("{extension}", extension).replace("{}", value)
            };
            let words = Vec::from_iter(meaning.iter().map(fill));
            let words = Vec::from_iter(words.iter().map(String::as_str));
            lines.push(with_sweeps(replaced(line, at, length, &words)));
        }
    }
    lines
}

fn meanings(typed: &str) -> Vec<Vec<&'static str>> {
    let rows = MEANINGS.iter().filter(|(guesses, _)| guesses.split(' ').any(|it| it == typed));
    rows.map(|(_, meaning)| meaning.split_whitespace().collect()).collect()
}

/// Makes a sweep of each setting that has several values.
fn with_sweeps(mut line: Line) -> Line {
    for at in 1..line.len() {
        if line[at - 1] == "--set" && line[at].contains(',') {
            line[at - 1] = "--sweep".into();
        }
    }
    line
}

/// Returns the version that a word such as `valkey` or `7.2` stands for.
fn version_of(word: &str) -> Option<String> {
    let name = match word {
        "redis" => Version::NEWEST_REDIS.to_string(),
        "valkey" => Version::VALKEY_91.to_string(),
        _ if word.starts_with(['r', 'v']) => word.replace([':', '@'], "-"),
        _ => format!("redis-{word}"),
    };
    Version::read(&name).is_ok().then_some(name)
}

fn is_number(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns whether a word is meant as a file, perhaps without its extension.
fn is_path(name: &str) -> bool {
    let path = Path::new(name);
    let exists = path.exists() || path.with_extension("toml").exists();
    exists || name == "-" || name.ends_with(".toml") || name.contains('/')
}

/// Finds a word, or an option that is joined to its value.
fn position_of(line: &[String], word: &str) -> Option<usize> {
    line.iter().position(|it| it == word || it.split('=').next() == Some(word))
}

fn replaced(line: &[String], at: usize, length: usize, words: &[&str]) -> Line {
    let mut line = line.to_vec();
    line.splice(at..at + length, words.iter().map(ToString::to_string));
    line
}

fn options(command: &Command) -> Vec<String> {
    let listed = command.get_arguments().filter(|arg| !arg.is_hide_set());
    listed.filter_map(|arg| Some(format!("--{}", arg.get_long()?))).collect()
}
