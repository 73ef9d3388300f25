//! The log files of `slotscope run --log`, filtered by each node's `loglevel`.

use std::fmt::Write as _;
use std::{fs, io, path::Path};

use crate::base::{Error, Id, tr};
use crate::cli::servers::log_name;
use crate::params::{Config, LogLevel};
use crate::trace::log::{LogLine, Logger};
use crate::trace::{self, Fact};
use crate::world::World;

/// Writes one log file per node. Files from an earlier run are replaced only once all the new ones
/// are written.
pub(super) fn write(dir: &Path, w: &World) -> Result<(), Error> {
    let fail = |e: io::Error| tr!("{}: cannot be written: {e}", "{}：无法写入：{e}", dir.display());
    let logs = node_logs(w);
    let part =
        tempfile::Builder::new().prefix(".logs.").suffix(".part").tempdir_in(dir).map_err(fail)?;
    for log in &logs {
        fs::write(part.path().join(&log.file_name), &log.text).map_err(fail)?;
    }
    for NodeLog { file_name, .. } in &logs {
        fs::rename(part.path().join(file_name), dir.join(file_name)).map_err(fail)?;
    }
    Ok(())
}

struct NodeLog {
    file_name: String,
    threshold: Threshold,
    text: String,
}

fn node_logs(w: &World) -> Vec<NodeLog> {
    let mut logs = Vec::new();
    for (host, node) in w.node_hosts().zip(&w.plan.nodes) {
        logs.push(NodeLog {
            file_name: log_name(w.names.host_name(host)),
            threshold: Threshold::new(&node.conf),
            text: String::new(),
        });
    }
    let mut logger = Logger::default();
    let mut lines: Vec<LogLine> = Vec::new();
    for (i, event) in w.trace.events.iter().enumerate() {
        lines.clear();
        logger.lines(&w.trace.events, i, &w.names, &mut lines);
        let Some(log) = logs.get_mut(event.host.index()) else { continue };
        log.threshold.update(&event.fact);
        for line in lines.iter().filter(|line| log.threshold.allows(line.level)) {
            let _ = writeln!(log.text, "{line}");
        }
    }
    logs
}

/// The log level of a node. `None` lets every line through, including debug lines.
#[derive(Clone, Copy)]
struct Threshold {
    /// Level in the configuration file.
    file: Option<LogLevel>,
    /// Current level of the running process.
    current: Option<LogLevel>,
}

impl Threshold {
    fn new(conf: &Config) -> Threshold {
        Threshold { file: conf.log_level(), current: conf.log_level() }
    }

    fn allows(self, line: trace::LogLevel) -> bool {
        self.current.is_none_or(|least| line as u8 >= least as u8)
    }

    /// Updates the log level after a restart, CONFIG SET or CONFIG REWRITE.
    fn update(&mut self, fact: &Fact) {
        match fact {
            Fact::Started { .. } => self.current = self.file,
            Fact::ConfigRewritten => self.file = self.current,
            Fact::Command { text, reply } if &**reply == "OK" => {
                self.current = level_set_by(text).or(self.current);
            }
            _ => {}
        }
    }
}

/// Returns the level in a `CONFIG SET loglevel` command.
fn level_set_by(command: &str) -> Option<LogLevel> {
    let words: Vec<&str> = command.split_whitespace().collect();
    let [config, set, settings @ ..] = words.as_slice() else { return None };
    if !config.eq_ignore_ascii_case("config") || !set.eq_ignore_ascii_case("set") {
        return None;
    }
    let (pairs, _) = settings.as_chunks::<2>();
    let [_, level] = pairs.iter().find(|[name, _]| name.eq_ignore_ascii_case("loglevel"))?;
    LogLevel::named(level)
}
