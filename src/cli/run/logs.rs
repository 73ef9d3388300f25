//! The log files of `slotscope run --log`, filtered by each node's `loglevel`.

use std::fmt::Write as _;
use std::{fs, io, path::Path};

use crate::base::{Error, Id, tr};
use crate::cli::servers::log_name;
use crate::params::{Config, LogLevel};
use crate::trace::log::{LogLine, Logger};
use crate::trace::{self, Fact};
use crate::world::World;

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
                let words: Vec<&str> = text.split_whitespace().collect();
                let [config, set, pairs @ ..] = words.as_slice() else { return };
                if !config.eq_ignore_ascii_case("config") || !set.eq_ignore_ascii_case("set") {
                    return;
                }
                let level =
                    pairs.chunks_exact(2).find(|pair| pair[0].eq_ignore_ascii_case("loglevel"));
                self.current = level.and_then(|pair| LogLevel::named(pair[1])).or(self.current);
            }
            _ => {}
        }
    }
}

/// Writes one log file per node. Files from an earlier run are replaced only once all the new ones
/// are written.
pub(super) fn write(dir: &Path, w: &World) -> Result<(), Error> {
    let fail = |e: io::Error| tr!("{}: cannot be written: {e}", "{}：无法写入：{e}", dir.display());
    let mut logger = Logger::default();
    let mut nodes: Vec<(Threshold, String)> =
        w.plan.nodes.iter().map(|n| (Threshold::new(&n.conf), String::new())).collect();
    let mut lines: Vec<LogLine> = Vec::new();
    for (i, event) in w.trace.events.iter().enumerate() {
        logger.lines(&w.trace.events, i, &w.names, &mut lines);
        if let Some((threshold, text)) = nodes.get_mut(event.host.index()) {
            threshold.update(&event.fact);
            for line in lines.iter().filter(|line| threshold.allows(line.level)) {
                let _ = writeln!(text, "{line}");
            }
        }
        lines.clear();
    }
    let part =
        tempfile::Builder::new().prefix(".logs.").suffix(".part").tempdir_in(dir).map_err(fail)?;
    let names: Vec<String> = w.node_hosts().map(|host| log_name(w.names.host_name(host))).collect();
    for ((_, text), name) in nodes.iter().zip(&names) {
        fs::write(part.path().join(name), text).map_err(fail)?;
    }
    for name in &names {
        fs::rename(part.path().join(name), dir.join(name)).map_err(fail)?;
    }
    Ok(())
}
