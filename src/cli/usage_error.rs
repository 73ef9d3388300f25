//! The errors of the command line in both languages. clap's own messages are only in English.

use std::error::Error as _;
use std::ffi::OsString;
use std::num::{IntErrorKind, ParseFloatError, ParseIntError};

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use super::{guess, help::full_name, typed};
use engine::base::{Error, error, listed, text, tr};
use support::shell_quote;

/// Words an error of clap about these arguments, which begin with the program's name.
pub(super) fn describe(error: &clap::Error, program: &Command, words: &[OsString]) -> Error {
    let option = context(error, ContextKind::InvalidArg).concat();
    let mut owners = guess::commands_with(program, &option);
    owners.retain(|_| error.kind() == ErrorKind::UnknownArgument);
    let owners = Vec::from_iter(owners.iter().map(|owner| format!("`{}`", owner.get_name())));
    let valid = quoted_context(error, ContextKind::ValidValue);
    let rejected = context(error, ContextKind::InvalidSubcommand).concat() + &option;
    let command = typed::find_command(program, words).map_or(program, |(_, it)| it);

    let help = if let Some(reason) = guess::why_absent(command.get_name(), &option) {
        reason
    } else if let Some(hint) = correction(words, &rejected) {
        hint
    } else if !owners.is_empty() {
        tr!("`{option}` is an option of {}", "`{option}` 是 {} 的选项", listed(&owners))
    } else if let Some(nearest) = quoted_context(error, ContextKind::SuggestedValue).pop() {
        tr!("did you mean {nearest}?", "是不是想用 {nearest}？")
    } else if !valid.is_empty() {
        tr!("the values are {}", "可选值为 {}", listed(&valid))
    } else {
        let command = full_name(command);
        tr!("see `{command} --help`, which has examples", "请查看 `{command} --help`，其中有示例")
    };
    error_message(error).with_help(help)
}

/// Returns the error for a scenario that does not exist, if another command line was meant.
pub(super) fn for_scenario(name: &str, words: &[OsString]) -> Option<Error> {
    let error = error!("unknown scenario `{name}`", "未知场景 `{name}`");
    Some(error.with_help(correction(words, name)?))
}

fn correction(words: &[OsString], rejected: &str) -> Option<String> {
    let typed = words.iter().skip(1).map(|word| Some(word.to_str()?.to_string()));
    let line = for_shell(&guess::correct(&typed.collect::<Option<Vec<_>>>()?, rejected)?);
    Some(tr!("try this:\n  slotscope {line}", "可以试试：\n  slotscope {line}"))
}

/// A shell needs no quotes around a setting, or around the `>` of a redirection.
fn for_shell(words: &[String]) -> String {
    let quoted = words.iter().map(|word| {
        let is_plain = word.chars().all(|c| c.is_ascii_alphanumeric() || "=,.%-".contains(c));
        if is_plain && !word.is_empty() || word == ">" { word.into() } else { shell_quote(word) }
    });
    Vec::from_iter(quoted).join(" ")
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
        return match error.kind() {
            IntErrorKind::PosOverflow => error!("the number is too large", "数字太大"),
            IntErrorKind::Zero => error!("must be at least 1", "不能小于 1"),
            _ => error!("expected a whole number", "应为整数"),
        };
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
