//! Finds the values and comments of a scenario's text, and replaces their secrets in place.

use std::ops::Range;

use toml::de::{DeTable, DeValue};
use toml_parser::lexer::TokenKind;

use super::{REPLIES, Secrets};
use crate::read::Value;
use engine::params::{BLANK, takes_password};
use support::Order as _;

/// A string or a number, with the key that it stands under.
struct Leaf<'a> {
    place: Range<usize>,
    key: &'a str,
    text: String,
}

/// Returns a scenario's text with its secrets replaced. A text that is not TOML stays as it is,
/// because it is neither run nor stored.
pub(super) fn replace(text: &str, secrets: &Secrets) -> String {
    let Ok(tree) = DeTable::parse(text) else { return text.into() };
    let mut leaves = Vec::new();
    add_table(tree.get_ref(), None, text, &mut leaves);
    leaves.order_by_key(|leaf| leaf.place.start);
    let lowercase = text.to_ascii_lowercase();
    // In other replies, a password such as `master` is an ordinary word.
    let asks_for_secrets = lowercase.contains("config get") || lowercase.contains("acl ");

    let mut edits = Vec::new();
    for Leaf { place, key, text: old } in leaves {
        let new = if REPLIES.contains(&key) && !asks_for_secrets {
            secrets.in_prose(&old)
        } else {
            secrets.in_value(key, &old)
        };
        if new != old {
            edits.push((place.clone(), rewritten(&text[place], &old, &new)));
        }
    }
    for token in toml_parser::Source::new(text).lex() {
        if token.kind() == TokenKind::Comment {
            let place = token.span().start()..token.span().end();
            edits.push((place.clone(), secrets.in_comment(&text[place])));
        }
    }
    edits.order_by_key(|(place, _)| place.start);

    let mut replaced = String::with_capacity(text.len());
    let mut copied_to = 0;
    for (place, new) in edits {
        replaced += &text[copied_to..place.start];
        replaced += &new;
        copied_to = place.end;
    }
    replaced + &text[copied_to..]
}

/// Like [`replace`], for a list or a table on the command line.
pub(super) fn replace_in_value(key: &str, value: &str, secrets: &Secrets) -> String {
    if value.parse::<toml::Value>().is_err() {
        return without_secrets_for_errors(value).trim_end().into();
    }
    let assignment = format!("{} = ", toml::Value::from(key));
    replace(&format!("{assignment}{value}"), secrets)[assignment.len()..].into()
}

/// `dial` is the setting of the lesson's dial that the table belongs to.
fn add_table<'a>(
    table: &'a DeTable<'_>,
    dial: Option<&'a str>,
    text: &str,
    leaves: &mut Vec<Leaf<'a>>,
) {
    let dial = table.get("setting").and_then(|it| it.get_ref().as_str()).or(dial);
    for (key, value) in table {
        let key = key.get_ref().as_ref();
        let setting = dial.filter(|_| ["values", "value", "start"].contains(&key));
        add_value(setting.unwrap_or(key), value, setting, text, leaves);
    }
}

fn add_value<'a>(
    key: &'a str,
    value: &'a Value<'_>,
    dial: Option<&'a str>,
    text: &str,
    leaves: &mut Vec<Leaf<'a>>,
) {
    let place = value.span();
    match value.get_ref() {
        DeValue::Table(table) => add_table(table, dial, text, leaves),
        DeValue::Array(items) => {
            for item in items {
                add_value(key, item, dial, text, leaves);
            }
        }
        DeValue::String(string) => leaves.push(Leaf { place, key, text: string.to_string() }),
        _ if takes_password(key) => {
            leaves.push(Leaf { text: text[place.clone()].into(), place, key })
        }
        _ => {}
    }
}

/// Returns the TOML for a new string. If it can, it keeps the quotes and so the line numbers.
fn rewritten(written: &str, old: &str, new: &str) -> String {
    let in_place = written.replacen(old, new, 1);
    if in_place.parse().is_ok_and(|value: toml::Value| value.as_str() == Some(new)) {
        return in_place;
    }
    toml::Value::from(new).to_string()
}

/// Prepares a text that is not TOML for being quoted. Nothing says where its secrets end, so a line
/// is blanked from where one may begin. All positions stay the same.
pub(crate) fn without_secrets_for_errors(text: &str) -> String {
    let mut blanked = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let content = line.trim_end();
        let (shown, hidden) = content.split_at(start_of_secrets(content).unwrap_or(content.len()));
        let blank = format!(" {BLANK}");
        blanked += &format!("{shown}{blank:length$.length$}", length = hidden.len());
        blanked += &line[content.len()..];
    }
    blanked
}

fn start_of_secrets(line: &str) -> Option<usize> {
    const BEFORE_SECRETS: [&str; 7] =
        ["auth", "auth2", "-a", "-u", "user", "setuser", "rename-command"];
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let mut start = 0;
    for piece in line.split_inclusive(|c| !is_in_name(c)) {
        let name = piece.trim_end_matches(|c| !is_in_name(c)).to_ascii_lowercase();
        if takes_password(&name) || BEFORE_SECRETS.contains(&name.as_str()) {
            return Some(start + name.len());
        }
        // A rule in the second line of `user`.
        if piece == ">" && line[start + 1..].starts_with(|c| c != ' ' && c != '=') {
            return Some(start + 1);
        }
        start += piece.len();
    }
    None
}
