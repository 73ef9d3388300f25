//! Rejects a FILE that was meant as an option, such as `sentinel` in `slotscope new sentinel`.

use std::path::Path;

use clap::{Args as _, Command};

use super::NewArgs;
use engine::base::{Error, error, text};
use engine::redis::rules::Version;
use support::shell_quote;

pub(super) fn check(path: &Path) -> Result<(), Error> {
    let word = path.to_string_lossy();
    let Some(options) = meant_options(&word) else { return Ok(()) };
    let command = format!("slotscope new mine.toml {options}");
    let command = command.trim_end();
    Err(error!(
        "`{word}` would be the name of the file to write",
        "`{word}` 会被当作要写入的文件名"
    )
    .with_help(text!("did you mean `{command}`?", "是不是想运行 `{command}`？")))
}

/// Returns the options that a word stands for. A cluster needs none.
fn meant_options(word: &str) -> Option<String> {
    let lower_case = word.to_lowercase();
    if word.contains(['/', '\\']) {
        return None;
    }
    if Path::new(&lower_case).extension().is_some_and(|it| it == "yaml" || it == "yml") {
        return Some(format!("--from {}", shell_quote(word)));
    }
    let (name, value) = lower_case.split_once('=').unzip();
    let name = name.unwrap_or(&lower_case);
    let kind = name.trim_start_matches("redis-").trim_start_matches("valkey-");
    Some(match kind {
        "cluster" | "集群" | "redis" => String::new(),
        "sentinel" | "replication" | "哨兵" | "主从" => "--sentinel".into(),
        "compose" | "docker" | "docker-compose" => "--from compose.yaml".into(),
        "valkey" => format!("--version {}", Version::VALKEY_91.name()),
        "help" => "--help".into(),
        _ if name.starts_with(['r', 'v']) && Version::read(name).is_ok() => {
            format!("--version {name}")
        }
        _ => return option(name, value),
    })
}

/// Returns the option with this name, which may lack the `s` of its plural.
fn option(name: &str, value: Option<&str>) -> Option<String> {
    let command = NewArgs::augment_args(Command::new("new"));
    for argument in command.get_arguments() {
        let Some(long) = argument.get_long() else { continue };
        if long == name || long.strip_suffix('s') == Some(name) {
            let placeholder = argument.get_value_names().and_then(<[_]>::first);
            return Some(format!("--{long} {}", value.or(placeholder.map(AsRef::as_ref))?));
        }
    }
    None
}
