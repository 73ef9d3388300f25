//! `--help` and the errors of the command line. clap parses the arguments, but its own words are
//! only English, and it cannot wrap Chinese. So both are laid out here, from clap's definitions.

use std::error::Error as _;
use std::num::{IntErrorKind, ParseFloatError, ParseIntError};

use clap::builder::PossibleValue;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, Command};

use crate::base::{Error, error, listed, text, tr};
use crate::report::{Cell, Column, Report, Table, Tone};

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

/// Describes a command that has been built. `-h` leaves out the long descriptions.
pub(super) fn help(command: &Command, groups: &[CommandGroup<'_>], is_long: bool) -> Report {
    let mut report = Report::default();
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    report.text(&about);
    if is_long && let Some(long) = command.get_long_about() {
        let long = long.to_string();
        report.blank();
        report.text(long.strip_prefix(&about).unwrap_or(&long).trim());
    }
    report.blank();
    report.text(tr!("Usage: {}", "用法：{}", usage(command)));

    for CommandGroup { title, names } in groups {
        let found = names.iter().filter_map(|name| command.find_subcommand(name));
        let rows = found.filter(|below| !below.is_hide_set()).map(|below| {
            let about = below.get_about().map(ToString::to_string).unwrap_or_default();
            (format!("{:<9}", below.get_name()), about)
        });
        add_section(&mut report, title, rows.collect());
    }

    let mut arguments = Vec::new();
    let mut options = Vec::new();
    let mut general = Vec::new();
    for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
        let row = (option_label(arg), description(arg, is_long));
        if arg.is_positional() {
            arguments.push(row);
        } else if arg.is_global_set() || is_built_in(arg) {
            general.push(row);
        } else {
            options.push(row);
        }
    }
    options.append(&mut general);
    add_section(&mut report, &tr!("Arguments", "参数"), arguments);
    add_section(&mut report, &tr!("Options", "选项"), options);
    if let Some(after) = command.get_after_help() {
        report.blank();
        report.text(after.to_string());
    }
    report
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

fn full_name(command: &Command) -> &str {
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

fn description(arg: &Arg, is_long: bool) -> String {
    match arg.get_action() {
        ArgAction::Help => return tr!("Print help", "显示帮助"),
        ArgAction::Version => return tr!("Print the version", "显示版本"),
        _ => {}
    }
    let long = if is_long { arg.get_long_help() } else { None };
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
        if is_long && let Some(help) = value.get_help() {
            text += &tr!("\n\n{}: {help}", "\n\n{}：{help}", value.get_name());
        }
    }
    text
}

/// Words an error of clap. `command` is the subcommand whose arguments were rejected.
pub(super) fn error(error: &clap::Error, command: &Command) -> Error {
    let message = error_message(error);
    let suggested =
        [ContextKind::SuggestedValue, ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand];
    // clap lists the best suggestion last.
    let nearest = suggested.into_iter().find_map(|kind| quoted_context(error, kind).pop());
    let valid = quoted_context(error, ContextKind::ValidValue);
    let help = if let Some(nearest) = nearest {
        tr!("did you mean {nearest}?", "是不是想用 {nearest}？")
    } else if !valid.is_empty() {
        tr!("the values are {}", "可选值为 {}", listed(&valid))
    } else {
        tr!("see `{} --help`", "请查看 `{} --help`", full_name(command))
    };
    message.with_help(help)
}

fn error_message(error: &clap::Error) -> Error {
    let arg = listed(&quoted_context(error, ContextKind::InvalidArg));
    let value = quoted_context(error, ContextKind::InvalidValue).concat();
    let subcommand = quoted_context(error, ContextKind::InvalidSubcommand).concat();
    let others = listed(&quoted_context(error, ContextKind::PriorArg));
    match error.kind() {
        ErrorKind::InvalidValue if context(error, ContextKind::InvalidValue) == [""] => {
            error!("{arg} needs a value", "{arg} 需要一个值")
        }
        ErrorKind::InvalidValue => {
            error!("invalid value {value} for {arg}", "{arg} 的值 {value} 无效")
        }
        ErrorKind::ValueValidation => why_invalid(error).within(|why| {
            text!("invalid value {value} for {arg}: {why}", "{arg} 的值 {value} 无效：{why}")
        }),
        ErrorKind::UnknownArgument => error!("unexpected argument {arg}", "无法识别的参数 {arg}"),
        ErrorKind::InvalidSubcommand => {
            error!("unknown command {subcommand}", "未知命令 {subcommand}")
        }
        ErrorKind::MissingRequiredArgument => error!("missing {arg}", "缺少 {arg}"),
        ErrorKind::MissingSubcommand => error!("missing a command", "缺少命令"),
        ErrorKind::ArgumentConflict if arg == others => {
            error!("{arg} can be given only once", "{arg} 只能指定一次")
        }
        ErrorKind::ArgumentConflict if others.is_empty() => error!(
            "{arg}{subcommand} cannot be used with the other arguments",
            "{arg}{subcommand} 不能与其他参数同时使用"
        ),
        ErrorKind::ArgumentConflict => error!(
            "{arg}{subcommand} cannot be used with {others}",
            "{arg}{subcommand} 不能与 {others} 同时使用"
        ),
        ErrorKind::TooManyValues => {
            error!("unexpected value {value} for {arg}", "{arg} 不接受值 {value}")
        }
        ErrorKind::InvalidUtf8 => error!("an argument is not UTF-8", "有参数不是 UTF-8 编码"),
        _ => error!("{arg} has the wrong number of values", "{arg} 的值个数不对"),
    }
}

/// Returns the message of a value's parser. Those of clap and the standard library are reworded.
fn why_invalid(error: &clap::Error) -> Error {
    let Some(source) = error.source() else { return Error::new("") };
    if let Some(ours) = source.downcast_ref::<Error>() {
        return ours.clone();
    }
    if let Some(error) = source.downcast_ref::<ParseIntError>() {
        if *error.kind() == IntErrorKind::PosOverflow {
            return error!("the number is too large", "数字太大");
        }
        if *error.kind() == IntErrorKind::Zero {
            return error!("must be at least 1", "不能小于 1");
        }
        return error!("expected a whole number", "应为整数");
    }
    if source.is::<ParseFloatError>() {
        return error!("expected a number", "应为数字");
    }
    // clap has no type for a value that is out of range, only "0 is not in 1..=60".
    let text = source.to_string();
    let range = text.split_once(" is not in ").and_then(|(_, range)| range.split_once(".."));
    match range {
        Some((least, most)) if least.parse::<i64>().is_ok() => match most.strip_prefix('=') {
            Some(most) => {
                error!("must be between {least} and {most}", "必须在 {least} 到 {most} 之间")
            }
            None => error!("must be at least {least}", "不能小于 {least}"),
        },
        _ => Error::new(text),
    }
}

/// Returns the words that an error names.
fn context(error: &clap::Error, kind: ContextKind) -> &[String] {
    match error.get(kind) {
        Some(ContextValue::String(word)) => std::slice::from_ref(word),
        Some(ContextValue::Strings(words)) => words,
        _ => &[],
    }
}

fn quoted_context(error: &clap::Error, kind: ContextKind) -> Vec<String> {
    context(error, kind).iter().map(|word| format!("`{word}`")).collect()
}
