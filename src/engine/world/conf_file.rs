//! The one writer of redis.conf and sentinel.conf for real servers.

use std::fmt::Write as _;

use super::plan::NodeSpec;
use crate::params::{LOAD_MODULE, directive, strange_to};
use crate::redis::access::USER;
use crate::resp::quote_if_needed;

/// The user that simulated clients log in as. Like them, it needs no password.
pub(super) const TRUSTED_USER: &str = "slotscope";

/// Where a real server runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Site {
    /// In a simulated world, in virtual time.
    World,
    /// On loopback, in a folder of its own.
    Folder,
    /// On loopback, with its address, folder and log on the command line.
    Script,
}

/// The directives that every site decides.
const PROCESS_DIRECTIVES: [&str; 10] = [
    "bind",
    "cluster-config-file",
    "daemonize",
    "dir",
    "logfile",
    "loglevel",
    "pidfile",
    "supervised",
    "syslog-enabled",
    "unixsocket",
];
/// Only a world has an address for each node, so only there can these be the user's.
const ADDRESS_DIRECTIVES: [&str; 3] = ["port", "cluster-port", "protected-mode"];
const THREAD_DIRECTIVES: [&str; 3] = ["crash-memcheck-enabled", "io-threads", "jemalloc-bg-thread"];

const WORLD_LINES: &str = "\
# The world decides who can reach the node.
bind 0.0.0.0
# Redis logs a suspicion only at this level.
loglevel debug
# These threads would wait in real time.
io-threads 1
jemalloc-bg-thread no
crash-memcheck-enabled no
";

const FOLDER_LINES: &str = "\
bind 127.0.0.1
protected-mode no
dir ./
pidfile redis.pid
logfile redis.log
# Redis logs a suspicion only at this level.
loglevel debug
";

impl Site {
    fn own_lines(self) -> &'static str {
        match self {
            Site::World => WORLD_LINES,
            Site::Folder => FOLDER_LINES,
            Site::Script => "",
        }
    }

    fn decides(self, name: &str) -> bool {
        PROCESS_DIRECTIVES.contains(&name)
            || match self {
                Site::World => THREAD_DIRECTIVES.contains(&name),
                _ => ADDRESS_DIRECTIVES.contains(&name) || name == "bind-source-addr",
            }
    }

    /// Returns the value that a directive has here if the user's lines are left out.
    fn value(self, name: &str) -> Option<&'static str> {
        let mut lines = self.own_lines().lines();
        let own = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        own.or(directive(name).map(|known| known.default))
    }
}

impl NodeSpec {
    /// Returns the node's redis.conf or sentinel.conf. It has everything that the user has given,
    /// except [`NodeSpec::overridden_directives`].
    pub fn conf_text(&self, site: Site) -> String {
        let mut text = String::new();
        if site != Site::Script {
            let _ = writeln!(text, "port {}", self.conf.port);
        }
        if site == Site::World && self.conf.cluster_port != 0 {
            let _ = writeln!(text, "cluster-port {}", self.conf.cluster_port);
        }
        if site == Site::World && !(self.access.protected && self.conf.protected_mode) {
            text += "protected-mode no\n";
        }
        text += &self.derived_lines(site);
        if let Some(sentinel) = &self.sentinel {
            text += &sentinel.to_text();
        }
        for line in self.conf.written_lines() {
            if line.name != USER && !self.omits(line.directive(), site) {
                let _ = writeln!(text, "{} {}", line.name, line.arguments());
            }
        }
        for line in self.access_lines() {
            let words = Vec::from_iter(line.iter().map(|word| quote_if_needed(word)));
            let _ = writeln!(text, "{}", words.join(" "));
        }
        if site == Site::World {
            let _ = writeln!(text, "user {TRUSTED_USER} on nopass ~* &* +@all");
        }
        text + site.own_lines()
    }

    /// Returns the directives for which a real server does not get the user's value.
    pub fn overridden_directives(&self, site: Site) -> Vec<&str> {
        let mut names = Vec::new();
        for line in self.conf.written_lines() {
            let name = line.directive();
            names.retain(|earlier| *earlier != name);
            let is_kept = site.decides(name) && site.value(name) == Some(&line.words.join(" "));
            // Only the plan tells whether a node keeps its port.
            if self.omits(name, site) && !is_kept && name != "port" {
                names.push(name);
            }
        }
        names
    }

    /// Returns the words of the `user` and `rename-command` lines, including users whose rules only
    /// a real server knows. Redis refuses a second line for a user, so only the last one is kept.
    pub fn access_lines(&self) -> Vec<Vec<String>> {
        let written = self.conf.written_lines().into_iter().filter(|line| line.name == USER);
        let written = written.map(|line| [&[USER.to_string()], &line.words[..]].concat());
        let mut lines: Vec<Vec<String>> = Vec::new();
        for line in written.chain(self.access.lines.iter().cloned()) {
            lines.retain(|earlier| line[0] != USER || earlier.get(..2) != line.get(..2));
            lines.push(line);
        }
        lines
    }

    /// Returns the user's settings that a real server gets but the model does not keep, as values
    /// for `config`. There are none unless the node is meant for a real server.
    pub fn settings_beyond_the_model(&self) -> Vec<(&str, String)> {
        let mut settings: Vec<(&str, String)> = Vec::new();
        if !self.conf.written.is_for_real_server {
            return settings;
        }
        let modelled = [self.conf.changed(), self.conf.of_versions()].concat();
        let mut modules = Vec::new();
        for line in self.conf.written_lines() {
            let name = line.directive();
            if name == LOAD_MODULE {
                modules.push(line.arguments());
            } else if name != USER
                && !Site::Folder.decides(name)
                && modelled.iter().all(|(other, _)| *other != name)
            {
                settings.retain(|(earlier, _)| *earlier != name);
                settings.push((name, line.words.join(" ")));
            }
        }
        if !modules.is_empty() {
            settings.push((LOAD_MODULE, modules.join("\n")));
        }
        settings
    }

    /// In a world, the program is known, so it is left to judge the directives of other versions.
    fn omits(&self, name: &str, site: Site) -> bool {
        site.decides(name)
            || site != Site::World && strange_to(self.rules.version.release(), name).is_some()
    }

    /// Returns the settings that no line of the user gives, such as a replica's master.
    fn derived_lines(&self, site: Site) -> String {
        let written = self.conf.written_lines();
        let mut known = (*self.conf).clone();
        known.adapt(self.rules.version.release());
        let mut out = String::new();
        for (name, text) in self.conf.changed().into_iter().chain(self.conf.of_versions()) {
            if site.decides(name)
                || ADDRESS_DIRECTIVES.contains(&name)
                || written.iter().any(|line| line.directive() == name)
                || known.value(name).is_none()
            {
                continue;
            }
            let many = directive(name).is_some_and(|d| d.kind.takes_many()) && !text.is_empty();
            let text = if many { text.into() } else { quote_if_needed(&text) };
            let _ = writeln!(out, "{name} {text}");
        }
        out
    }
}
