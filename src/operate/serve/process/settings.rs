//! Reads the command line and the configuration of a simulated program, as Redis does.

use std::fs;
use std::path::{Path, PathBuf};

use crate::serve::programs::read_conf;
use engine::base::Error;
use engine::params::{Config, MAX_CONF_BYTES, follow_includes, without_effect};
use engine::resp::quote;
use support::load_text;

/// Directives that have no effect in a scenario, but work in these programs.
const PROCESS_DIRECTIVES: [&str; 9] = [
    "aclfile",
    "always-show-logo",
    "daemonize",
    "include",
    "pidfile",
    "sentinel",
    "unixsocket",
    "unixsocketperm",
    "user",
];

/// A parsed command line.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ServerArguments {
    file: Option<String>,
    pub reads_stdin: bool,
    /// The command-line options, converted to lines of a configuration file.
    options: String,
    is_sentinel: bool,
}

/// redis: server.c main, checkForSentinelMode @7.0.15
pub fn parse_command_line(name: &str, words: &[String]) -> ServerArguments {
    let is_sentinel = name == "redis-sentinel" || words.iter().any(|word| word == "--sentinel");
    let mut line = ServerArguments { is_sentinel, ..ServerArguments::default() };
    let mut rest = words;
    if let Some((first, after)) = words.split_first().filter(|(first, _)| !first.starts_with('-')) {
        line.file = Some(first.clone());
        rest = after;
    }
    // The first value of an option may itself begin with `--`.
    let mut expects_value = false;
    for (i, word) in rest.iter().enumerate() {
        let next_is_option = rest.get(i + 1).is_none_or(|next| next.starts_with("--"));
        if word == "-" && (i == 0 || i + 1 == rest.len()) {
            line.reads_stdin = true;
        } else if !expects_value && let Some(option) = word.strip_prefix("--") {
            // Only `--save` and `--sentinel` may stand alone. One word may also be `--port 7000`.
            let is_alone = |name: &str| next_is_option && option.eq_ignore_ascii_case(name);
            let has_value = option.trim().contains(' ');
            line.options += &format!("\n{option} ");
            if is_alone("save") {
                line.options += "\"\"";
            }
            expects_value = !has_value && !is_alone("save") && !is_alone("sentinel");
        } else {
            line.options += &format!("{} ", quote(word.as_bytes()));
            expects_value = false;
        }
    }
    line
}

/// The configuration of a process.
pub struct ProcessSettings {
    pub is_sentinel: bool,
    /// Absolute path of the configuration file.
    pub file: Option<PathBuf>,
    /// The configuration file with its includes expanded, followed by the command-line options.
    pub text: String,
    pub conf: Config,
    /// A note that lists the directives that have no effect in the simulation.
    pub note: Option<String>,
}

impl ProcessSettings {
    /// redis: config.c loadServerConfig; sentinel.c sentinelCheckConfigFile @7.0.15
    pub fn read(line: &ServerArguments, input: &str) -> Result<ProcessSettings, Error> {
        let mut text = String::new();
        let mut file = None;
        if let Some(name) = &line.file {
            let (path, contents) = read_file(name)?;
            file = Some(path);
            text = contents;
        } else if line.is_sentinel {
            return Err("Sentinel needs config file on disk to save state. Exiting...".into());
        }
        text += &format!("\n{input}{}\n", line.options);
        let name = line.file.as_deref().unwrap_or("command line");
        let mut read = read_conf(line.is_sentinel, name, &text)
            .map_err(|all| format!("\n*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***\n{all}"))?;
        read.unmodelled.retain(|directive| !PROCESS_DIRECTIVES.contains(&&*directive.name));
        let has_both = line.file.is_some() && !line.options.is_empty();
        let place = if has_both { format!("{name} and command line") } else { name.to_string() };
        let note = without_effect(&place, &read.unmodelled, &mut Vec::new());
        Ok(ProcessSettings { is_sentinel: line.is_sentinel, file, text, conf: read.config, note })
    }

    /// Returns the process title shown by `ps`. redis: server.c redisSetProcTitle @7.0.15
    pub fn title(&self) -> String {
        let at = self.conf.bind.first().map_or("*", String::as_str);
        let mode = if self.conf.cluster_enabled {
            " [cluster]"
        } else if self.is_sentinel {
            " [sentinel]"
        } else {
            ""
        };
        format!("{at}:{}{mode}", self.conf.port)
    }
}

/// Returns the absolute path of a configuration file, and its text with the includes expanded.
fn read_file(name: &str) -> Result<(PathBuf, String), Error> {
    let fail =
        |why: String| Error::new(format!("Fatal error, can't open config file '{name}': {why}"));
    let path = fs::canonicalize(name).map_err(|e| fail(e.to_string()))?;
    let mut read = |path: &Path| Ok(load_text(path, MAX_CONF_BYTES as u64)?.text);
    let text = read(&path).map_err(|e: Error| fail(e.to_string()))?;
    let expanded = follow_includes(&path, text, &mut read);
    if let Some(error) = expanded.mistakes.first() {
        let (file, _) = &expanded.files[error.file];
        return Err(Error::new(format!("{file}: {}", error.message)));
    }
    Ok((path, expanded.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_options_into_configuration_lines() {
        let line = |words: &str| {
            let words: Vec<String> = words.split(' ').map(str::to_string).collect();
            parse_command_line("redis-server", &words)
        };
        let with_file = line("a.conf --port 7000 --save --replicaof 127.0.0.1 6379 -");
        assert_eq!(with_file.file.as_deref(), Some("a.conf"));
        assert_eq!(
            with_file.options,
            "\nport \"7000\" \nsave \"\"\nreplicaof \"127.0.0.1\" \"6379\" "
        );
        assert!(with_file.reads_stdin && !with_file.is_sentinel);
        let sentinel = line("s.conf --sentinel --port 5");
        assert!(sentinel.is_sentinel);
        let settings = ProcessSettings::read(
            &ServerArguments { file: None, is_sentinel: false, ..with_file },
            "",
        )
        .expect("valid options");
        assert_eq!((settings.conf.port, settings.conf.save.len()), (7000, 0));
        assert_eq!(settings.title(), "*:7000");
    }
}
