//! Tells a command from a list of keys, and finds its keys as the simulated server does.

use engine::base::{Bytes, Error, error, text};
use engine::redis::server::command::{self, CommandFlags};
use engine::redis::server::commands::absent::is_unsupported;

/// The commands of the modules that come with Redis 8 begin with these.
const MODULE_PREFIXES: [&str; 8] =
    ["BF.", "CF.", "CMS.", "FT.", "JSON.", "TDIGEST.", "TOPK.", "TS."];

/// A command that a server would accept.
pub struct KeyedCommand {
    /// In upper case.
    pub name: String,
    /// Empty for a command such as PING.
    pub keys: Vec<Vec<u8>>,
}

/// Returns whether a word is the name of a command, simulated or not.
pub fn is_command_name(word: &[u8]) -> bool {
    command::lookup(word).is_some() || has_unknown_keys(word)
}

fn has_unknown_keys(name: &[u8]) -> bool {
    let is_plain = name.iter().all(|byte| byte.is_ascii_alphabetic() || *byte == b'_');
    if is_plain {
        command::lookup(name).is_none()
            && is_unsupported(&String::from_utf8_lossy(name).to_lowercase())
    } else {
        MODULE_PREFIXES.iter().any(|prefix| name.starts_with(prefix.as_bytes()))
    }
}

impl KeyedCommand {
    /// Returns `None` if the words are keys. They are if the first is no command, or if it is not
    /// in upper case and the others do not fit it, as in `get put delete`.
    ///
    /// # Errors
    /// If the words are a command whose keys cannot be found.
    pub fn parse(words: &[Bytes]) -> Result<Option<KeyedCommand>, Error> {
        let Some(first) = words.first().filter(|word| is_command_name(word)) else {
            return Ok(None);
        };
        let name = String::from_utf8_lossy(first).to_uppercase();
        if let Some(keys) = keys_of(words) {
            return Ok(Some(KeyedCommand { name, keys }));
        }
        if words.len() > 1 && has_unknown_keys(first) {
            return Err(error!(
                "{name} is not simulated, so Slotscope cannot tell which of its arguments are keys",
                "{name} 没有被模拟，所以 Slotscope 无法判断它的哪些参数是键"
            )
            .with_help(text!(
                "give only its keys. If the first word is a key too, add --raw",
                "请只给出它的键。如果第一个词也是键，请加上 --raw"
            )));
        }
        if words.len() > 1 && name.as_bytes() == &first[..] {
            return Err(with_raw_hint(error!(
                "these arguments do not fit the command {name}",
                "这些参数不符合命令 {name} 的格式"
            )));
        }
        Ok(None)
    }
}

pub fn with_raw_hint(error: Error) -> Error {
    error.with_help(text!("--raw treats each word as a key", "--raw 会把每个词都当作键"))
}

/// Returns `None` if the words are not a valid command.
fn keys_of(words: &[Bytes]) -> Option<Vec<Vec<u8>>> {
    let spec = command::find(words)?.spec;
    if !command::arity_ok(spec.arity, words.len()) {
        return None;
    }
    let keys = Vec::from_iter(spec.keys_of(words).map(|key| key.to_vec()));
    let needs_keys = !spec.keys.is_empty() && !spec.has_any(CommandFlags::NO_MANDATORY_KEYS);
    (!keys.is_empty() || !needs_keys).then_some(keys)
}
