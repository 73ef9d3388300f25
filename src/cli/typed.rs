//! Reads the command line as people type it, with full-width characters and pasted spaces.

use std::any::TypeId;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use clap::{Arg, Command};

use engine::base::{Lang, tr};
use engine::params::{BLANK, replace_in_url};
use scenario::{Secrets, is_verbatim};
use support::lookalike;
use support::lookalike::plain;

/// Options whose values are passwords, key presses, or commands that may contain Redis keys.
const VERBATIM_OPTIONS: [&str; 3] = ["password", "keys", "do"];

/// Subcommands whose operands may be URLs: as keys, or as addresses.
const TAKE_URLS: [&str; 2] = ["slot", "what-if"];

/// Returns the arguments with subcommands, options and their values in plain characters. Paths,
/// Redis keys and passwords stay as they are. A number in place of a subcommand is a lesson.
pub(super) fn normalize_arguments(program: &Command, mut words: Vec<OsString>) -> Vec<OsString> {
    let mut commands = vec![program];
    let mut awaits_value: Option<&Arg> = None;
    let mut first_operand = None;
    for (at, word) in words.iter_mut().enumerate().skip(1) {
        let option = awaits_value.take();
        let Some(text) = word.to_str() else { continue };
        if let Some(option) = option
            && !text.starts_with("--")
        {
            *word = normalize_value(option, text).into();
            continue;
        }
        if text == "--" {
            break;
        }
        let (head, value) = split_at_equals(text);
        let name = normalize_word(head);
        let command = commands[commands.len() - 1];
        if !name.starts_with('-') {
            first_operand.get_or_insert((at, name.clone()));
        }
        if let Some(option) = find_option(&commands, &name) {
            *word = match value {
                Some(value) => format!("{name}={}", normalize_value(option, value)).into(),
                None => {
                    awaits_value = option.get_action().takes_values().then_some(option);
                    name.into()
                }
            };
        } else if let Some(subcommand) = command.find_subcommand(normalize_word(text)) {
            commands.push(subcommand);
            *word = normalize_word(text).into();
        } else if !TAKE_URLS.contains(&command.get_name()) {
            *word = path_without_password(text).into();
        }
    }
    if let Some((at, word)) = first_operand
        && word.starts_with(|c: char| c.is_ascii_digit())
        && word.chars().all(|c| c.is_ascii_digit() || c == '.')
    {
        words.insert(at, "learn".into());
    }
    words
}

/// A URL in the place of a file is a mistake, which an error will quote.
fn path_without_password(path: &str) -> String {
    replace_in_url(path, &mut |_, _| Some(BLANK.into())).unwrap_or(path.into())
}

/// Returns the arguments as an error may quote them.
pub(super) fn without_secrets(words: &[OsString]) -> Vec<OsString> {
    let texts = words.iter().map(|word| word.to_string_lossy().into_owned());
    Secrets::Blanked.in_arguments(texts).into_iter().map(OsString::from).collect()
}

/// Returns the language that the last `--lang` names.
pub(super) fn find_lang_option(words: &[OsString]) -> Option<Lang> {
    let mut lang = None;
    let mut words = words.iter().filter_map(|word| word.to_str()).take_while(|word| *word != "--");
    while let Some(word) = words.next() {
        let name = if word == "--lang" { words.next() } else { word.strip_prefix("--lang=") };
        lang = name.and_then(Lang::of).or(lang);
    }
    lang
}

/// Returns the innermost subcommand that the arguments name, and its position.
pub(super) fn find_command<'a>(
    program: &'a Command,
    words: &[impl AsRef<OsStr>],
) -> Option<(usize, &'a Command)> {
    let mut found: Option<(usize, &Command)> = None;
    for (at, word) in words.iter().enumerate().filter(|(_, word)| word.as_ref() != "help") {
        let outer = found.map_or(program, |(_, command)| command);
        found = outer.find_subcommand(word).map(|inner| (at, inner)).or(found);
    }
    found
}

fn find_option<'a>(commands: &[&'a Command], word: &str) -> Option<&'a Arg> {
    let long = word.strip_prefix("--")?;
    let mut options = commands.iter().rev().flat_map(|command| command.get_arguments());
    options.find(|option| {
        option.get_long() == Some(long)
            || option.get_all_aliases().is_some_and(|aliases| aliases.contains(&long))
    })
}

fn normalize_value(option: &Arg, text: &str) -> String {
    let is_path = option.get_value_parser().type_id() == TypeId::of::<PathBuf>();
    if is_path {
        return path_without_password(text);
    }
    if option.get_long().is_some_and(|long| VERBATIM_OPTIONS.contains(&long)) {
        return text.into();
    }
    let (key, Some(value)) = split_at_equals(text) else { return normalize_word(text) };
    let key = normalize_word(key);
    if key.rsplit('.').next().is_some_and(is_verbatim) {
        return format!("{key}={value}");
    }
    // Spaces belong to a condition such as `fatal = 0`, but not to a setting.
    let is_condition = option.get_long() == Some("gate");
    if is_condition { normalize_word(text) } else { format!("{key}={}", normalize_word(value)) }
}

/// Splits at the first `=` of any width.
fn split_at_equals(text: &str) -> (&str, Option<&str>) {
    match text.split_once(['=', '＝']) {
        Some((key, value)) => (key, Some(value)),
        None => (text, None),
    }
}

fn normalize_word(text: &str) -> String {
    if text.is_ascii() { text.into() } else { plain(text).trim().into() }
}

/// Names the lookalikes in the arguments of a command that was rejected.
pub(super) fn print_hints() {
    for (number, word) in
        without_secrets(&Vec::from_iter(std::env::args_os())).iter().enumerate().skip(1)
    {
        if let Some(found) = lookalike::first(&word.to_string_lossy())
            && !Path::new(&word).exists()
        {
            super::output::note(tr!(
                "in argument {number}, {}",
                "第 {number} 个参数：{}",
                found.fix()
            ));
        }
    }
}
