//! Parses redis.conf and sentinel.conf, and reports all errors with their positions.

use std::fmt;

use super::reader::ConfReader;
use super::{Config, Directive, SentinelConf, did_you_mean};
use crate::base::Error;
use crate::base::excerpt::excerpt;
use crate::base::wording::reported_by;

/// Maximum size of a configuration file, about ten times the size of the largest one that ships
/// with Redis.
pub const MAX_CONF_BYTES: usize = 1 << 20;

/// Number of errors after which parsing stops.
pub const MAX_CONF_ERRORS: usize = 50;

/// A valid configuration file.
#[derive(Clone, Debug)]
pub struct ConfFile {
    /// The resulting configuration of the server.
    pub config: Config,
    /// All lines that contain a directive, in file order.
    pub settings: Vec<Setting>,
    /// Directives that the simulator accepts but ignores, each listed once.
    pub unmodelled: Vec<Unmodelled>,
    /// The content of the `sentinel` lines, if the file was parsed as a sentinel.conf.
    pub sentinel: Option<SentinelConf>,
}

/// A line of a configuration file that contains a directive.
#[derive(Clone, Debug)]
pub struct Setting {
    /// The first word of the line, converted to lower case.
    pub name: String,
    /// The words after the name, unquoted.
    pub words: Vec<String>,
    /// The directive that the line sets. `None` for directives that are not in the table, such as
    /// `include`, `user` or the settings of modules.
    pub directive: Option<&'static Directive>,
    /// The position of the line, excluding leading and trailing whitespace.
    pub place: Place,
}

/// A directive that is accepted but has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unmodelled {
    pub name: String,
    /// The line on which the directive first appears, counting from 1.
    pub line: usize,
    /// Why the directive has no effect, in a few words.
    pub why: super::ignored::Reason,
}

/// A position in a configuration file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    /// Line number, starting at 1.
    pub line: usize,
    /// Byte offset in the file.
    pub start: usize,
    /// Length in bytes.
    pub len: usize,
}

impl Place {
    /// Returns the place of `len` bytes that begin `offset` bytes into this one.
    pub(super) fn part(self, offset: usize, len: usize) -> Place {
        Place { line: self.line, start: self.start + offset, len }
    }
}

/// An error in a configuration file. Its `Display` shows the line with a caret below it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ConfError {
    pub file: String,
    pub place: Place,
    /// Column of the first offending character, starting at 1.
    pub column: usize,
    /// The message that redis-server would print.
    pub message: String,
    /// An explanation of what is allowed.
    pub help: Option<String>,
    /// The most similar known name, if the name is unknown.
    pub nearest: Option<&'static str>,
    /// The line, shortened to fit on a screen.
    pub line_text: String,
    /// Position and width of the caret under `line_text`, in characters.
    pub caret: (usize, usize),
}

/// Parses a redis.conf. Reports all errors, up to [`MAX_CONF_ERRORS`].
///
/// Takes linear time. `file` is only used in messages.
///
/// deviates: does not follow `include` lines, because `follow_includes` does that first. Does not
/// check the rules of `user` lines or the command names of `rename-command` lines. Rejects
/// invisible and full-width characters in names, which Redis takes literally. redis: config.c
/// loadServerConfigFromString @7.0.15
pub fn parse_conf(file: &str, text: impl AsRef<[u8]>) -> Result<ConfFile, Vec<ConfError>> {
    ConfReader::new(file, text.as_ref()).read()
}

/// Parses a sentinel.conf, which contains directives of redis.conf and `sentinel` lines.
///
/// redis: sentinel.c initSentinelConfig, loadSentinelConfigFromQueue @7.0.15
pub fn parse_sentinel_conf(file: &str, text: impl AsRef<[u8]>) -> Result<ConfFile, Vec<ConfError>> {
    let mut reader = ConfReader::new(file, text.as_ref());
    reader.expect_sentinel();
    reader.read()
}

/// Parses a file of a real server, which may have directives and values that the model lacks.
pub fn parse_for_real_server(
    file: &str,
    text: &str,
    is_sentinel: bool,
) -> Result<ConfFile, Vec<ConfError>> {
    let mut reader = ConfReader::new(file, text.as_bytes());
    reader.accepts_unknown = true;
    if is_sentinel {
        reader.expect_sentinel();
    }
    reader.read()
}

/// redis: sentinel.c REDIS_SENTINEL_PORT @7.0.15
pub const SENTINEL_PORT: u16 = 26379;

impl Config {
    /// Checks that a server with this configuration would start. The error is the message that the
    /// server logs or prints.
    ///
    /// redis: config.c loadServerConfigFromString, cluster.c clusterInit @7.0.15
    pub fn check_start(&self) -> Result<(), &'static str> {
        self.start_obstacle().map_or(Ok(()), |obstacle| Err(obstacle.message))
    }

    pub(super) fn start_obstacle(&self) -> Option<StartObstacle> {
        if !self.cluster_enabled {
            return None;
        }
        if self.replicaof.is_some() {
            let message = "replicaof directive not allowed in cluster mode";
            return Some(StartObstacle { directive: "replicaof", message });
        }
        if self.bus_port() > 65_535 {
            let message = "Redis port number too high. Cluster communication port is 10,000 port \
                           numbers higher than your Redis port. Your Redis port number must be \
                           55535 or less.";
            return Some(StartObstacle { directive: "port", message });
        }
        if self.bind.is_empty() {
            let message = "No bind address is configured, but it is required for the Cluster bus.";
            return Some(StartObstacle { directive: "bind", message });
        }
        None
    }
}

/// A directive whose value keeps a server from starting.
pub(super) struct StartObstacle {
    pub directive: &'static str,
    pub message: &'static str,
}

pub(super) const BAD_DIRECTIVE: &str = "Bad directive or wrong number of arguments";

impl ConfError {
    pub fn is_bad_directive(&self) -> bool {
        self.message == reported_by("Redis", BAD_DIRECTIVE)
    }

    pub(crate) fn error(&self) -> Error {
        let ConfError { file, place, column, message, line_text, .. } = self;
        let (start, width) = self.caret;
        let marked = excerpt(line_text, start, width);
        Error::new(format!("{message}\n{marked}"))
            .at(format!("{file}:{}:{column}", place.line))
            .with_optional_help(self.help.clone().or(self.nearest.map(did_you_mean)))
    }
}

impl fmt::Display for ConfError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::params::{DIRECTIVES, SavePoint, Source};
    use testkit::fuzz;

    fn errors(text: &str) -> Vec<String> {
        parse_conf("redis.conf", text).unwrap_err().iter().map(|e| e.to_string()).collect()
    }

    #[test]
    fn names_characters_that_only_look_like_spaces() {
        for (line, code) in [
            ("cluster-enabled\u{a0}yes", "U+00A0"),
            ("cluster-enabled yes\u{200b}", "U+200B"),
            ("\u{3000}port 7000", "U+3000"),
        ] {
            let found = errors(line);
            assert!(found[0].contains(&format!("unexpected character {code}")), "{found:?}");
            assert!(!found[0].contains("did you mean"), "{found:?}");
        }
    }

    #[test]
    fn parses_the_configuration_of_a_cluster_node() {
        let text = "\n\
                    port 7003\n\
                    cluster-enabled yes\n\
                    cluster-config-file nodes-7003.conf\n\
                    cluster-node-timeout 15000\n\
                    appendonly yes\n\
                    appendfilename \"appendonly-7003.aof\"\n\
                    dbfilename dump-7003.rdb\n\
                    logfile \"redis-7003.log\"\n\
                    dir /opt/redis-cluster/7003\n";
        let file = parse_conf("redis.conf", text).unwrap();
        let config = &file.config;
        assert_eq!(
            (config.port, config.cluster_enabled, config.cluster_node_timeout),
            (7003, true, 15000)
        );
        assert_eq!(
            (config.appendfilename.as_str(), config.logfile.as_str()),
            ("appendonly-7003.aof", "redis-7003.log")
        );
        assert_eq!(
            (config.cluster_config_file.as_str(), config.bus_port()),
            ("nodes-7003.conf", 17003)
        );
        assert_eq!(file.settings.len(), 9);
        let quoted = &file.settings[5];
        assert_eq!(
            &text[quoted.place.start..][..quoted.place.len],
            "appendfilename \"appendonly-7003.aof\""
        );
        assert_eq!(quoted.place.line, 7);
        assert_eq!(file.unmodelled, []);
    }

    #[test]
    fn parses_repeated_quoted_and_unmodelled_lines() {
        let text = "save 900 1\n\
                    save \"300 10\"\n  PORT\t7000 \r\n\
                    io-threads 4\n\
                    io-threads 2\n\
                    include a.conf\n\
                    client-output-buffer-limit replica 1gb 512mb 60\n\
                    loadmodule x.so a b\n\
                    user u on\n\
                    m.x 1\n\
                    rename-command FLUSHALL \"\"\n\
                    lua-replicate-commands yes\n\
                    save 60 5\n\
                    # port x\n";
        let file = parse_conf("f", text).unwrap();
        let points: Vec<_> = file.config.save.iter().map(|p| (p.seconds, p.changes)).collect();
        assert_eq!(points, [(900, 1), (300, 10), (60, 5)]);
        assert_eq!(file.config.port, 7000);
        assert_eq!(file.config.client_output_buffer_limit.replica.hard_bytes, 1 << 30);
        let unmodelled: Vec<_> =
            file.unmodelled.iter().map(|u| (u.name.as_str(), u.line)).collect();
        assert_eq!(
            unmodelled,
            [
                ("io-threads", 4),
                ("include", 6),
                ("loadmodule", 8),
                ("user", 9),
                ("m.x", 10),
                ("lua-replicate-commands", 12)
            ]
        );
        assert_eq!(parse_conf("f", "save \"\"\n").unwrap().config.save, []);
        let last = parse_conf("f", "save 1 1\nsave \"\"\nsave 2 2").unwrap().config.save;
        assert_eq!(last, [SavePoint { seconds: 2, changes: 2 }]);
    }

    #[test]
    fn reports_all_errors_with_carets() {
        let text = "port 70000\n\
                    cluster-node-timout 5000\n\
                    appendonly maybe\n\
                    logfile \"x\n\
                    hz 1 2\n\
                    save 1\n\
                    sentinel monitor m 1 2 3\n\
                    port\n\
                    \tappendfsync  sometimes\n";
        let got = errors(text).join("\n");
        let want = "\
redis.conf:1:6: argument must be between 0 and 65535 inclusive
  | port 70000
  |      ^^^^^
  help: `port` takes: integer, 0 to 65535
redis.conf:2:1: Bad directive or wrong number of arguments
  | cluster-node-timout 5000
  | ^^^^^^^^^^^^^^^^^^^
  help: did you mean `cluster-node-timeout`?
redis.conf:3:12: argument must be 'yes' or 'no'
  | appendonly maybe
  |            ^^^^^
  help: `appendonly` takes: yes or no
redis.conf:4:9: Unbalanced quotes in configuration line
  | logfile \"x
  |         ^^
  help: close the quote, or write it as \\\" inside double quotes
redis.conf:5:4: wrong number of arguments
  | hz 1 2
  |    ^^^
  help: `hz` takes: integer, at least 0, per second
redis.conf:6:6: Invalid save parameters
  | save 1
  |      ^
  help: `save` takes: pairs of seconds and changes, or \"\"
redis.conf:7:1: sentinel directive while not in sentinel mode
  | sentinel monitor m 1 2 3
  | ^^^^^^^^
  help: this line belongs in sentinel.conf
redis.conf:8:1: wrong number of arguments
  | port
  | ^^^^
  help: `port` takes: integer, 0 to 65535
redis.conf:9:15: argument(s) must be one of the following: everysec, always, no
  |  appendfsync  sometimes
  |               ^^^^^^^^^
  help: `appendfsync` takes: one of everysec, always, no";
        assert_eq!(got, want);
    }

    #[test]
    fn detects_servers_that_would_not_start() {
        let got = errors("cluster-enabled yes\nreplicaof 127.0.0.1 6379\nhz 10");
        assert!(
            got[0].starts_with("redis.conf:2:1: replicaof directive not allowed in cluster mode"),
            "{}",
            got[0]
        );
        let got = errors("port 60000\ncluster-enabled yes");
        assert!(got[0].starts_with("redis.conf:1:1: Redis port number too high"), "{}", got[0]);
    }

    #[test]
    fn reports_odd_input_with_one_clear_error() {
        let got = parse_conf("f", b"port 1\n\x7fELF\x02\x01\0\0").unwrap_err();
        assert_eq!(got.len(), 1);
        assert_eq!(
            (got[0].place.line, got[0].message.as_str()),
            (2, "not a text file: it has the byte 0x02")
        );
        assert_eq!(parse_conf("f", vec![b'x'; MAX_CONF_BYTES + 1]).unwrap_err().len(), 1);
        assert_eq!(parse_conf("f", "x\n".repeat(1000)).unwrap_err().len(), MAX_CONF_ERRORS);
        assert!(parse_conf("f", "").is_ok());
        assert!(parse_conf("f", "# a node\rport 1\r").unwrap_err()[0].message.contains("CR alone"));
        assert!(parse_conf("f", "port 1\r").is_ok());
        let long = parse_conf("f", format!("port {}", "9".repeat(100_000))).unwrap_err();
        assert!(long[0].to_string().len() < 1000);
        assert!(parse_conf("f", "logfile \"\u{4e2d}\u{6587}\"\n# \u{ff}").is_ok());
    }

    const SAMPLE: &str = "# a node\n\
                          port 7000\n\
                          cluster-enabled yes\n\
                          save 900 1 300 10\n\
                          client-output-buffer-limit replica 256mb 64mb 60\n\
                          logfile \"a \\\"b\\x41\"\n\
                          bind 127.0.0.1 ::1\n\
                          maxmemory-clients 5%\n\
                          latency-tracking-info-percentiles 50 99.9\n\
                          replicaof no one\r\n\
                          notify-keyspace-events KEA\n\
                          appendfsync everysec\n\
                          rename-command A \"\"\n\
                          oom-score-adj-values 1 2 3\n";

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(500)))]

        #[test]
        fn mutated_files_are_read_or_refused(changes in fuzz::changes()) {
            let text = fuzz::mutate(SAMPLE.as_bytes(), &changes);
            match parse_conf("f", &text) {
                Ok(file) => {
                    for setting in &file.settings {
                        prop_assert!(setting.place.start + setting.place.len <= text.len());
                    }
                    // Setting a directive to the value that CONFIG GET reports must be a no-op.
                    for directive in DIRECTIVES {
                        let value = file.config.value(directive.name).unwrap();
                        let mut again = file.config.clone();
                        again.save_was_read = false;
                        if directive.name != "replicaof" && !value.contains(['"', '\'', '\\', '\0']) {
                            again.set(directive.name, &[&value], Source::File).unwrap();
                            prop_assert_eq!(again.value(directive.name).unwrap(), value);
                        }
                    }
                }
                Err(errors) => {
                    prop_assert!(!errors.is_empty() && errors.len() <= MAX_CONF_ERRORS);
                    for error in errors {
                        prop_assert!(error.place.start + error.place.len <= text.len());
                        prop_assert!(error.to_string().len() < 2000);
                    }
                }
            }
        }
    }
}
