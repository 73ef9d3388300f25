//! A node's settings as lines of a configuration file for a real server.

use super::plan::NodeSpec;
use crate::params::directive;
use crate::resp::quote_if_needed;

/// Directives that depend on where the server runs, and not on the scenario.
const DECIDED: [&str; 13] = [
    "port",
    "cluster-port",
    "bind",
    "dir",
    "logfile",
    "loglevel",
    "pidfile",
    "daemonize",
    "supervised",
    "unixsocket",
    "protected-mode",
    "cluster-config-file",
    "syslog-enabled",
];

impl NodeSpec {
    /// Returns a line for each directive that has a non-default value and is supported by the
    /// node's version, except those in [`DECIDED`]. For a sentinel, also includes its `sentinel`
    /// lines.
    pub(crate) fn directives(&self) -> String {
        let mut out = String::new();
        let mut known = (*self.conf).clone();
        known.adapt(self.rules.version.release());
        for (name, text) in self.conf.changed().into_iter().chain(self.conf.of_versions()) {
            if DECIDED.contains(&name) || known.value(name).is_none() {
                continue;
            }
            let many = directive(name).is_some_and(|d| d.kind.takes_many()) && !text.is_empty();
            let text = if many { text.into() } else { quote_if_needed(&text) };
            out += &format!("{name} {text}\n");
        }
        if let Some(s) = &self.sentinel {
            out += &s.to_text();
        }
        out
    }
}
