//! Removes the secrets from the messages of a log, before anything else reads them.

use std::borrow::Cow;

use engine::params::{BLANK, without_echoed_arguments};

/// What follows the error in a replica's report about a command of its master.
const AFTER_ERROR: &str = "' after processing the command ";

pub(super) fn without_secrets(message: &str) -> Cow<'_, str> {
    if let Some(public) = before_secret_option(message).or_else(|| before_argument(message)) {
        return format!("{public} {BLANK}").into();
    }
    let error = without_echoed_arguments(message);
    match message[error.len()..].rfind(AFTER_ERROR) {
        Some(at) => format!("{error}{}", &message[error.len() + at..]).into(),
        None => error.into(),
    }
}

/// A sentinel logs each option of SENTINEL SET on its own line and without quotes, so a secret
/// takes the rest of the line.
fn before_secret_option(message: &str) -> Option<Cow<'_, str>> {
    /// The event, the type of the instance, and its name.
    const LEADING_WORDS: usize = 3;
    if !message.starts_with("+set ") {
        return None;
    }
    let words = Vec::from_iter(message.split_ascii_whitespace());
    for at in LEADING_WORDS..words.len() {
        let secret_at = match words[at].to_ascii_lowercase().as_str() {
            "auth-pass" => at + 1,
            "rename-command" => at + 2,
            _ => continue,
        };
        return Some(words.get(..secret_at)?.join(" ").into());
    }
    None
}

/// A crash report lists the arguments of the current command. `argv[0]` is its name.
fn before_argument(message: &str) -> Option<Cow<'_, str>> {
    let (label, _) = message.split_once(' ')?;
    (label.starts_with("argv[") && label != "argv[0]:").then_some(label.into())
}
