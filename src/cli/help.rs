//! `--help`, laid out from clap's definitions. clap's own help is only in English, and it cannot
//! wrap Chinese.

use clap::builder::PossibleValue;
use clap::{Arg, ArgAction, Command};

use engine::base::tr;
use support::{Cell, Column, Report, Table, Tone};

/// Hides an option from `-h`, unless it is one of the command's most common ones.
pub(super) fn hide_if_rare(command: &str, arg: Arg) -> Arg {
    let common = match command {
        "slotscope" => "lang verbose",
        "learn" => "browser",
        "play" => "browser seed set version sweep",
        "lessons" => "svg",
        "run" => "seed set version svg",
        "explain" => "seed set version save budget",
        "export" => "html svg deploy at seed set lang",
        "lab" => "trials sweep set metric svg html",
        "budget" => "max-outage timeouts pauses trials",
        "versions" => "versions trials set svg",
        "no-return" => "seed set svg",
        "merge" => "metric svg html format",
        "new" => "from masters replicas sentinel zones timeout",
        "scenarios" => "save",
        "bench" => "masters svg",
        "slot" => "keys masters svg",
        "what-if" => "hosts single gate",
        "ingest" => "from to node-timeout",
        "serve" => "masters replicas sentinels port",
        "hunt" => "seeds for faults save checks",
        "verify" => "trials server virtual all",
        _ => "",
    };
    let is_rare = arg.get_long().is_some_and(|long| !common.split(' ').any(|name| name == long));
    arg.hide_short_help(is_rare)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HelpLength {
    /// `-h`, which fits one screen.
    Short,
    Long,
}

/// Subcommands under a heading.
pub(super) struct CommandGroup<'a> {
    pub title: String,
    pub names: Vec<&'a str>,
}

impl<'a> CommandGroup<'a> {
    pub fn all(command: &'a Command) -> Self {
        let names = command.get_subcommands().map(Command::get_name).filter(|name| *name != "help");
        CommandGroup { title: tr!("Commands", "命令"), names: names.collect() }
    }
}

/// Describes a command that has been built.
pub(super) fn help(command: &Command, groups: &[CommandGroup<'_>], length: HelpLength) -> Report {
    let mut report = Report::default();
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    report.text(&about);
    if length == HelpLength::Long
        && let Some(long) = command.get_long_about()
    {
        let long = long.to_string();
        report.blank();
        report.text(long.strip_prefix(&about).unwrap_or(&long).trim());
    }
    report.blank();
    report.text(tr!("Usage: {}", "用法：{}", usage(command)));
    let has_room = length == HelpLength::Long || !command.has_subcommands();
    if has_room && let Some(examples) = command.get_before_help() {
        let examples = examples.to_string();
        let (title, lines) = examples.split_once('\n').unwrap_or_default();
        add_examples(&mut report, title, lines);
    }

    for CommandGroup { title, names } in groups {
        let found = names.iter().filter_map(|name| command.find_subcommand(name));
        let rows = found.map(|subcommand| {
            let about = subcommand.get_about().map(ToString::to_string).unwrap_or_default();
            (format!("{:<9}", subcommand.get_name()), about)
        });
        add_section(&mut report, title, rows.collect());
    }
    add_arguments(&mut report, command, length);
    report.blank();
    if let Some(after) = command.get_after_help() {
        report.text(after.to_string());
    }
    if length == HelpLength::Short {
        report.text(tr!("All options: {} --help", "全部选项：{} --help", full_name(command)));
    }
    report
}

fn add_examples(report: &mut Report, title: &str, lines: &str) {
    if !lines.is_empty() {
        report.heading(title);
    }
    for line in lines.lines().map(str::trim) {
        if line.starts_with('#') {
            report.verbatim(format!("  {line}"));
        } else {
            report.command(line);
        }
    }
}

/// Adds the positional arguments, the command's own options, and those of all commands.
fn add_arguments(report: &mut Report, command: &Command, length: HelpLength) {
    let mut arguments = Vec::new();
    let mut options = Vec::new();
    let mut general = Vec::new();
    for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
        if length == HelpLength::Short && arg.is_hide_short_help_set() {
            continue;
        }
        let row = (option_label(arg), description(arg, length));
        if arg.is_positional() {
            arguments.push(row);
        } else if arg.is_global_set() || is_built_in(arg) {
            general.push(row);
        } else {
            options.push(row);
        }
    }
    options.append(&mut general);
    add_section(report, &tr!("Arguments", "参数"), arguments);
    add_section(report, &tr!("Options", "选项"), options);
}

fn add_section(report: &mut Report, title: &str, rows: Vec<(String, String)>) {
    if rows.is_empty() {
        return;
    }
    report.heading(tr!("{title}:", "{title}："));
    let mut table = Table::new([Column::fixed(""), Column::left("")]);
    for (name, text) in rows {
        let mut paragraphs = text.split("\n\n");
        table.row([Cell::new(Tone::Accent, name), paragraphs.next().unwrap_or_default().into()]);
        for paragraph in paragraphs {
            table.row(["", paragraph]);
        }
    }
    report.table(table);
}

pub(super) fn full_name(command: &Command) -> &str {
    command.get_bin_name().unwrap_or(command.get_name())
}

fn usage(command: &Command) -> String {
    let mut words = vec![full_name(command).to_string(), tr!("[OPTIONS]", "[选项]")];
    for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
        if arg.is_positional() || arg.is_required_set() {
            words.push(arg.to_string());
        }
    }
    if command.has_subcommands() {
        words.push(tr!("[COMMAND]", "[命令]"));
    }
    words.join(" ")
}

fn is_built_in(arg: &Arg) -> bool {
    matches!(arg.get_action(), ArgAction::Help | ArgAction::Version)
}

fn option_label(arg: &Arg) -> String {
    match arg.get_short() {
        Some(short) if arg.get_long().is_some() => format!("-{short}, {arg}"),
        _ => arg.to_string(),
    }
}

fn description(arg: &Arg, length: HelpLength) -> String {
    match arg.get_action() {
        ArgAction::Help => return tr!("Print help", "显示帮助"),
        ArgAction::Version => return tr!("Print the version", "显示版本"),
        _ => {}
    }
    let long = if length == HelpLength::Long { arg.get_long_help() } else { None };
    let mut text = long.or(arg.get_help()).map(ToString::to_string).unwrap_or_default();
    if !arg.get_action().takes_values() {
        return text;
    }
    let mut values = arg.get_possible_values();
    values.retain(|value| !value.is_hide_set() && !arg.is_hide_possible_values_set());
    if !values.is_empty() {
        let names: Vec<&str> = values.iter().map(PossibleValue::get_name).collect();
        text += &tr!(" [values: {}]", " [可选值：{}]", names.join(&tr!(", ", "、")));
    }
    let mut defaults = Vec::from_iter(arg.get_default_values().iter().map(|v| v.to_string_lossy()));
    defaults.retain(|value| !value.is_empty());
    if !defaults.is_empty() && !arg.is_hide_default_value_set() {
        text += &tr!(" [default: {}]", " [默认：{}]", defaults.join(","));
    }
    for alias in arg.get_visible_aliases().unwrap_or_default() {
        text += &tr!("\n\n[alias: --{alias}]", "\n\n[别名：--{alias}]");
    }
    for value in &values {
        if length == HelpLength::Long
            && let Some(help) = value.get_help()
        {
            text += &tr!("\n\n{}: {help}", "\n\n{}：{help}", value.get_name());
        }
    }
    text
}
