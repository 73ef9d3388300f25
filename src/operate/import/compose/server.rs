//! A server or sentinel that a container starts, with the lines of its configuration.

use super::container::Container;
use super::entrypoint::owned;
use super::placeholders::{is_empty, is_unknown, shown};
use super::{ExpansionBudget, MAX_DEPTH};
use engine::base::{Dur, tr};
use engine::params::{Config, SENTINEL_PORT, directive};
use engine::redis::access::USER;
use engine::resp::{quote_if_needed, split_args};

/// A line of redis.conf, or an option of the server.
#[derive(Clone, Debug)]
pub(super) struct ConfigLine {
    /// In lower case.
    pub name: String,
    pub arguments: Vec<String>,
}

impl ConfigLine {
    pub fn new(name: &str, value: &str) -> ConfigLine {
        ConfigLine { name: name.into(), arguments: vec![value.into()] }
    }

    /// Returns it as a line of a file.
    pub fn text(&self) -> String {
        let words = [&self.name].into_iter().chain(&self.arguments);
        Vec::from_iter(words.map(|word| quote_if_needed(word))).join(" ")
    }

    /// Returns whether it is this directive without any argument.
    fn is_bare(&self, name: &str) -> bool {
        self.name == name && self.arguments.is_empty()
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct ServerConfig {
    /// The lines of its files, followed by its options.
    pub lines: Vec<ConfigLine>,
    /// The lines that cannot be split into words, because of their quotes.
    pub unbalanced_lines: Vec<String>,
    pub is_sentinel: bool,
    /// The absolute path of its configuration file.
    pub file: Option<String>,
    /// The working directory in which it is started.
    pub start_dir: String,
    /// The reasons for which it would not start, apart from those in its lines.
    pub refusals: Vec<String>,
    /// Whether its `aclfile` is missing.
    pub has_unknown_users: bool,
    /// Whether one of its configuration files is missing.
    pub is_incomplete: bool,
    /// The time from the start of its container to its own.
    pub starts_after: Dur,
    /// Whether supervisord restarts it.
    pub is_supervised: bool,
}

/// A host with a port. Either may be unknown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ComposeAddress {
    pub host: String,
    pub port: Option<u16>,
}

/// A call of `redis-cli --cluster create`.
#[derive(Clone, Debug)]
pub(super) struct Creation {
    pub nodes: Vec<ComposeAddress>,
    /// The number of replicas per master, if it is known.
    pub replicas: Option<usize>,
    /// The default user's password, if redis-cli has one. It may be unknown.
    pub password: Option<String>,
    /// `None` if it is not known.
    pub uses_tls: Option<bool>,
}

pub(super) fn is_loopback(host: &str) -> bool {
    matches!(host, "localhost" | "::1") || host.starts_with("127.")
}

impl ComposeAddress {
    /// Reads `host:port` or `host`.
    pub fn read(word: &str) -> ComposeAddress {
        let (host, port) = word.rsplit_once(':').unwrap_or((word, ""));
        ComposeAddress::new(host.trim_matches(['[', ']']), port)
    }

    pub fn new(host: &str, port: &str) -> ComposeAddress {
        ComposeAddress { host: host.into(), port: port.parse().ok() }
    }

    pub fn shown(&self) -> String {
        let host = shown(&self.host);
        self.port.map_or(host.clone(), |port| format!("{host}:{port}"))
    }

    /// Returns whether the host begins with a command substitution, which may be quoted.
    pub fn is_computed(&self) -> bool {
        shown(&self.host).starts_with("$(")
    }
}

impl ServerConfig {
    /// Returns a server whose configuration is not known.
    pub const fn unknown_server() -> ServerConfig {
        ServerConfig {
            lines: Vec::new(),
            unbalanced_lines: Vec::new(),
            is_sentinel: false,
            file: None,
            start_dir: String::new(),
            refusals: Vec::new(),
            has_unknown_users: true,
            is_incomplete: true,
            starts_after: Dur::ZERO,
            is_supervised: false,
        }
    }

    pub const fn unknown_sentinel() -> ServerConfig {
        let mut config = ServerConfig::unknown_server();
        config.is_sentinel = true;
        config
    }

    /// Returns what it costs to keep and translate its lines.
    pub fn cost(&self) -> usize {
        (self.lines.len() + self.unbalanced_lines.len()) * 2 * ExpansionBudget::STEP
    }

    /// Splits a line of a configuration file. Returns `None` for comments, empty lines and
    /// unbalanced quotes.
    fn split(&mut self, text: &str) -> Option<ConfigLine> {
        if text.trim_start().starts_with('#') {
            return None;
        }
        let Ok(words) = split_args(text) else {
            self.unbalanced_lines.push(text.replace('\n', " "));
            return None;
        };
        let mut words = words.iter().map(|word| String::from_utf8_lossy(word).into_owned());
        let name = words.next()?.to_ascii_lowercase();
        Some(ConfigLine { name, arguments: words.collect() })
    }

    /// Returns the last line with this directive, or with its alias.
    pub fn line(&self, name: &str) -> Option<&ConfigLine> {
        let alias = directive(name).and_then(|directive| directive.alias);
        let valkeys = name.replace("master", "primary");
        let is_it = |own: &str| own == name || own == valkeys || Some(own) == alias;
        self.lines.iter().rfind(|line| is_it(&line.name))
    }

    pub fn value(&self, name: &str) -> Option<&[String]> {
        Some(&self.line(name)?.arguments)
    }

    /// Returns the first argument of a directive.
    pub fn word(&self, name: &str) -> Option<&str> {
        self.value(name)?.first().map(String::as_str)
    }

    pub fn is_on(&self, name: &str) -> bool {
        matches!(self.value(name), Some([yes]) if yes.eq_ignore_ascii_case("yes"))
    }

    /// Returns the port for clients, if it is known.
    pub fn port(&self) -> Option<u16> {
        match self.value("port") {
            Some(words) => match words.first()?.parse::<u16>().ok()? {
                // Port 0 turns plain connections off.
                0 => self.tls_port(),
                port => Some(port),
            },
            None if self.is_incomplete => None,
            None if self.is_sentinel => Some(SENTINEL_PORT),
            None => Some(Config::default().port),
        }
    }

    pub fn tls_port(&self) -> Option<u16> {
        self.word("tls-port")?.parse().ok().filter(|&port| port != 0)
    }

    /// Returns whether its TLS port is also its plain one.
    pub fn has_port_conflict(&self) -> bool {
        self.tls_port().is_some()
            && self.word("port") != Some("0")
            && self.port() == self.tls_port()
    }

    pub fn is_daemon(&self) -> bool {
        self.is_on("daemonize")
    }

    pub fn is_cluster_node(&self) -> bool {
        self.is_on("cluster-enabled")
    }

    /// Returns whether it is certainly no node of a cluster.
    pub fn is_standalone(&self) -> bool {
        let value = self.value("cluster-enabled").unwrap_or_default();
        !self.is_incomplete && value.iter().all(|word| word.eq_ignore_ascii_case("no"))
    }

    /// Returns the address of its master.
    pub fn master(&self) -> Option<ComposeAddress> {
        match self.value("replicaof")? {
            [no, _] if no.eq_ignore_ascii_case("no") => None,
            [host, port, ..] => Some(ComposeAddress::new(host, port)),
            [address] => Some(ComposeAddress::read(address)),
            [] => None,
        }
    }

    /// Returns the arguments of its lines `sentinel OPTION ...`.
    pub fn sentinel_lines<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a [String]> {
        self.lines.iter().filter_map(move |line| {
            let (first, rest) = line.arguments.split_first()?;
            (line.name == "sentinel" && first.eq_ignore_ascii_case(option)).then_some(rest)
        })
    }
}

impl Container<'_> {
    /// Starts `redis-server` with these arguments. A port that is taken starts nothing.
    pub fn start_server(&mut self, arguments: &[String]) {
        let mut server = ServerConfig::default();
        let (file, mut options) = self.read_arguments(arguments, &mut server);
        if options.iter().any(|line| matches!(&*line.name, "version" | "help" | "test-memory")) {
            return;
        }
        server.is_sentinel = options.iter().any(|line| line.name == "sentinel");
        server.file = file.map(|path| self.absolute(path));
        server.start_dir = self.dir.clone();
        server.starts_after = self.slept;
        // The other images are built with protected mode off, and sentinels turn it off.
        if self.image.is_bitnami() && !server.is_sentinel {
            server.lines.push(ConfigLine::new("protected-mode", "yes"));
        }
        // As an option, `--save` needs no value.
        for line in options.iter_mut().filter(|line| line.is_bare("save")) {
            line.arguments.push(String::new());
        }
        if let Some(path) = file {
            options.insert(0, ConfigLine::new("include", path));
        }
        self.add_lines(&mut server, options);
        self.add_acl_file(&mut server);
        self.project.budget.spend(server.cost());
        self.exits_after_daemon = server.is_daemon();
        if server.port().is_none_or(|port| self.ports.insert(port)) {
            self.servers.push(server);
        }
    }

    /// Returns the configuration file and the options among a server's arguments.
    fn read_arguments<'w>(
        &self,
        arguments: &'w [String],
        server: &mut ServerConfig,
    ) -> (Option<&'w String>, Vec<ConfigLine>) {
        let mut options: Vec<ConfigLine> = Vec::new();
        let mut file = None;
        for word in arguments {
            self.project.budget.spend(word.len());
            let follows_sentinel = options.last().is_some_and(|line| line.is_bare("sentinel"));
            if let Some(option) = word.strip_prefix("--") {
                // In a list, an option and its value are often one item.
                options.extend(server.split(option));
            } else if follows_sentinel && word.contains(['/', '.']) {
                file = Some(word);
            } else if let Some(line) = options.last_mut() {
                line.arguments.push(word.clone());
            } else if file.is_none() && !is_empty(word) {
                file = Some(word);
            }
        }
        (file, options)
    }

    /// Adds the users of `aclfile` as `user` lines.
    fn add_acl_file(&mut self, server: &mut ServerConfig) {
        let Some(path) = server.word("aclfile").filter(|path| !path.is_empty()) else { return };
        let dir = if path.starts_with('/') { None } else { server.word("dir") };
        let text = self.read_required(&dir.map_or(path.into(), |dir| format!("{dir}/{path}")));
        if server.line(USER).is_some() {
            server.refusals.push(tr!(
                "It has both `user` lines and an `aclfile`. Use only one of them.",
                "它同时有 `user` 配置行和 `aclfile`，只能保留其中一种。"
            ));
        }
        let Some(text) = text else {
            server.has_unknown_users = true;
            return;
        };
        let mut users: Vec<Vec<&str>> =
            text.lines().map(|it| it.split_whitespace().collect()).collect();
        // The file replaces the default user and its `requirepass`, even if it lacks that user.
        if !users.iter().any(|words| words.starts_with(&[USER, "default"])) {
            users.push(vec![USER, "default", "on", "nopass", "~*", "&*", "+@all"]);
        }
        for words in users.iter().filter(|words| words.first() == Some(&USER)) {
            server.lines.push(ConfigLine { name: USER.into(), arguments: owned(&words[1..]) });
        }
    }

    /// Adds lines to a configuration, with the lines of each file in place of its `include`.
    fn add_lines(&mut self, server: &mut ServerConfig, mut pending: Vec<ConfigLine>) {
        pending.reverse();
        let mut files = 0;
        while let Some(next) = pending.pop() {
            match next.arguments.as_slice() {
                [path] if next.name == "include" && files < MAX_DEPTH => {
                    files += 1;
                    let text = self.read_required(path);
                    server.is_incomplete |= text.is_none();
                    for line in text.unwrap_or_default().lines().rev() {
                        pending.extend(server.split(line));
                    }
                }
                _ if is_unknown(&next.name) => server.is_incomplete |= !is_empty(&next.name),
                _ => server.lines.push(next),
            }
        }
    }
}
