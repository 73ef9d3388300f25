//! Reads the `sentinel` lines of a sentinel.conf, with Sentinel's own error messages.
//!
//! Redis reads the global settings first, then the `monitor` lines, then the per-master settings.
//! So a per-master setting may precede its master's `monitor` line.

mod write;

use super::Place;
pub use super::c_numbers::{atoi, strtoull};
use crate::base::tr;

/// redis: sentinel.h, sentinel.c SENTINEL_DEFAULT_* @7.0.15
pub const DEFAULT_DOWN_AFTER_MS: i64 = 30_000;
pub const DEFAULT_FAILOVER_TIMEOUT_MS: i64 = 180_000;
const DEFAULT_PARALLEL_SYNCS: i64 = 1;
/// redis: server.h CONFIG_RUN_ID_SIZE @7.0.15
pub const RUN_ID_LEN: usize = 40;

/// The persistent state of a sentinel. redis: sentinel.c sentinelState @7.0.15
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentinelConf {
    /// The sentinel's 40-character id, generated on its first start.
    pub myid: Option<String>,
    pub current_epoch: u64,
    pub announce_ip: Option<String>,
    pub announce_port: i64,
    pub deny_scripts_reconfig: bool,
    pub sentinel_user: Option<String>,
    pub sentinel_pass: Option<String>,
    pub resolve_hostnames: bool,
    pub announce_hostnames: bool,
    pub masters: Vec<MonitorConf>,
}

impl Default for SentinelConf {
    fn default() -> Self {
        SentinelConf {
            myid: None,
            current_epoch: 0,
            announce_ip: None,
            announce_port: 0,
            deny_scripts_reconfig: true,
            sentinel_user: None,
            sentinel_pass: None,
            resolve_hostnames: false,
            announce_hostnames: false,
            masters: Vec::new(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MonitorConf {
    pub name: String,
    /// An IP address, or a hostname with `resolve-hostnames yes`.
    pub host: String,
    pub port: u16,
    pub quorum: i64,
    pub down_after_ms: i64,
    pub failover_timeout_ms: i64,
    pub parallel_syncs: i64,
    pub reboot_down_after_ms: i64,
    pub notification_script: Option<String>,
    pub client_reconfig_script: Option<String>,
    pub auth_pass: Option<String>,
    pub auth_user: Option<String>,
    pub config_epoch: u64,
    pub leader_epoch: u64,
    pub replicas: Vec<(String, u16)>,
    /// The other sentinels, each with its host, port and id.
    pub sentinels: Vec<(String, u16, String)>,
    /// Renamed commands: the original name, and the name on the master.
    pub renamed: Vec<(String, String)>,
}

impl MonitorConf {
    pub fn new(
        name: impl Into<String>,
        host: impl Into<String>,
        port: u16,
        quorum: i64,
    ) -> MonitorConf {
        MonitorConf {
            name: name.into(),
            host: host.into(),
            port,
            quorum,
            down_after_ms: DEFAULT_DOWN_AFTER_MS,
            failover_timeout_ms: DEFAULT_FAILOVER_TIMEOUT_MS,
            parallel_syncs: DEFAULT_PARALLEL_SYNCS,
            reboot_down_after_ms: 0,
            notification_script: None,
            client_reconfig_script: None,
            auth_pass: None,
            auth_user: None,
            config_epoch: 0,
            leader_epoch: 0,
            replicas: Vec::new(),
            sentinels: Vec::new(),
            renamed: Vec::new(),
        }
    }
}

/// A `sentinel` line: the words after `sentinel`, and their positions.
#[derive(Clone, Debug)]
pub(super) struct SentinelLine {
    pub words: Vec<String>,
    pub places: Vec<Place>,
    pub whole: Place,
}

/// An error in a configuration file.
pub(super) struct LineMistake {
    pub place: Place,
    /// The message of Redis.
    pub message: &'static str,
    pub help: Option<String>,
}

/// A word that may follow `sentinel`.
pub(super) struct Subdirective {
    pub name: &'static str,
    argument_counts: &'static [usize],
    usage: &'static str,
}

const fn subdirective(
    name: &'static str,
    argument_counts: &'static [usize],
    usage: &'static str,
) -> Subdirective {
    Subdirective { name, argument_counts, usage }
}

/// Every `sentinel` subdirective. redis: sentinel.c sentinelHandleConfiguration @7.0.15
pub(super) const SUBDIRECTIVES: &[Subdirective] = &[
    subdirective("monitor", &[4], "<master-name> <ip> <port> <quorum>"),
    subdirective("down-after-milliseconds", &[2], "<master-name> <milliseconds>"),
    subdirective("failover-timeout", &[2], "<master-name> <milliseconds>"),
    subdirective("parallel-syncs", &[2], "<master-name> <number of replicas>"),
    subdirective("notification-script", &[2], "<master-name> <path>"),
    subdirective("client-reconfig-script", &[2], "<master-name> <path>"),
    subdirective("auth-pass", &[2], "<master-name> <password>"),
    subdirective("auth-user", &[2], "<master-name> <user>"),
    subdirective("current-epoch", &[1], "<epoch>"),
    subdirective("myid", &[1], "<40 characters>"),
    subdirective("config-epoch", &[2], "<master-name> <epoch>"),
    subdirective("leader-epoch", &[2], "<master-name> <epoch>"),
    subdirective("known-slave", &[3], "<master-name> <ip> <port>"),
    subdirective("known-replica", &[3], "<master-name> <ip> <port>"),
    subdirective("known-sentinel", &[3, 4], "<master-name> <ip> <port> <id>"),
    subdirective("rename-command", &[3], "<master-name> <command> <new name>"),
    subdirective("announce-ip", &[1], "<ip>"),
    subdirective("announce-port", &[1], "<port>"),
    subdirective("deny-scripts-reconfig", &[1], "yes|no"),
    subdirective("sentinel-user", &[1], "<user>"),
    subdirective("sentinel-pass", &[1], "<password>"),
    subdirective("resolve-hostnames", &[1], "yes|no"),
    subdirective("announce-hostnames", &[1], "yes|no"),
    subdirective("master-reboot-down-after-period", &[2], "<master-name> <milliseconds>"),
    // Valkey's name for the previous directive, since 8.0.
    subdirective("primary-reboot-down-after-period", &[2], "<primary-name> <milliseconds>"),
];

/// The passes in which Redis reads the lines. redis: sentinel.c preMonitorCfgName @7.0.15
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// The sentinel's own settings, which are the lines with one argument.
    Global,
    Monitor,
    PerMaster,
}

impl Pass {
    fn of(line: &SentinelLine) -> Pass {
        match find_subdirective(&line.words[0]) {
            Some(Subdirective { name: "monitor", .. }) => Pass::Monitor,
            Some(Subdirective { argument_counts: [1], .. }) => Pass::Global,
            _ => Pass::PerMaster,
        }
    }
}

/// Reads the lines in Redis's order. Redis stops at the first error, but this reports all of them.
///
/// redis: sentinel.c queueSentinelConfig, loadSentinelConfigFromQueue @7.0.15
pub(super) fn read(lines: &[SentinelLine]) -> Result<SentinelConf, Vec<LineMistake>> {
    let mut conf = SentinelConf::default();
    let mut mistakes = Vec::new();
    // Masters with an invalid `monitor` line. Their other lines are skipped to avoid cascading
    // errors.
    let mut invalid_masters: Vec<&str> = Vec::new();
    for pass in [Pass::Global, Pass::Monitor, Pass::PerMaster] {
        for line in lines.iter().filter(|line| Pass::of(line) == pass) {
            let Err(LineError { word, refusal }) = conf.apply_line(&line.words) else { continue };
            let master = line.words.get(1).map_or("", String::as_str);
            if pass == Pass::Monitor {
                invalid_masters.push(master);
            } else if refusal == Refusal::NoMaster && invalid_masters.contains(&master) {
                continue;
            }
            let place = word.and_then(|i| line.places.get(i)).copied().unwrap_or(line.whole);
            let help = refusal.help(&line.words[0]);
            mistakes.push(LineMistake { place, message: refusal.message(), help });
        }
    }
    // Report the errors in file order.
    mistakes.sort_by_key(|mistake| mistake.place.start);
    if mistakes.is_empty() { Ok(conf) } else { Err(mistakes) }
}

/// Returns whether this word may follow `sentinel` in a sentinel.conf.
pub fn is_subdirective(name: &str) -> bool {
    find_subdirective(name).is_some()
}

fn find_subdirective(name: &str) -> Option<&'static Subdirective> {
    SUBDIRECTIVES.iter().find(|known| known.name.eq_ignore_ascii_case(name))
}

/// Error for a second master with the same name. redis: sentinel.c
/// sentinelCheckCreateInstanceErrors @7.0.15
pub const DUPLICATE_MASTER: &str = "Duplicate master name.";
pub const DUPLICATE_REPLICA: &str = "Duplicate hostname and port for replica.";
pub const DUPLICATE_SENTINEL: &str = "Duplicate runid for sentinel.";
pub const UNRESOLVED: &str = "Can't resolve instance hostname.";
pub const BAD_PORT: &str = "Invalid port number.";

/// The reason why Sentinel refuses a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Refusal {
    Unknown,
    NoMaster,
    DuplicateMaster,
    Unresolved,
    /// Any reason that needs no special handling, with Sentinel's message.
    Other(&'static str),
}

impl Refusal {
    fn of_line(self) -> LineError {
        LineError { word: None, refusal: self }
    }

    /// Returns Sentinel's message.
    fn message(self) -> &'static str {
        match self {
            Refusal::Unknown => "Unrecognized sentinel configuration statement.",
            Refusal::NoMaster => "No such master with specified name.",
            Refusal::DuplicateMaster => DUPLICATE_MASTER,
            Refusal::Unresolved => UNRESOLVED,
            Refusal::Other(message) => message,
        }
    }

    /// Returns the help for a refused line with this option.
    fn help(self, option: &str) -> Option<String> {
        match self {
            Refusal::Unresolved => Some(tr!(
                "write an IP address, or allow host names with `sentinel resolve-hostnames yes`",
                "请写 IP 地址，或加上 `sentinel resolve-hostnames yes` 以允许使用主机名"
            )),
            Refusal::NoMaster => Some(tr!(
                "use the name from the `sentinel monitor` line",
                "请使用 `sentinel monitor` 一行中的名称"
            )),
            _ => {
                let Subdirective { name, usage, .. } = find_subdirective(option)?;
                Some(tr!("write `sentinel {name} {usage}`", "应写成 `sentinel {name} {usage}`"))
            }
        }
    }
}

struct LineError {
    /// The index of the offending word. `None` for the whole line.
    word: Option<usize>,
    refusal: Refusal,
}

/// A word after `sentinel`. It knows its position, so that an error can point at it.
#[derive(Clone, Copy)]
struct Argument<'a> {
    index: usize,
    text: &'a str,
}

impl Argument<'_> {
    fn refused(self, refusal: Refusal) -> LineError {
        LineError { word: Some(self.index), refusal }
    }

    fn invalid(self, message: &'static str) -> LineError {
        self.refused(Refusal::Other(message))
    }

    fn positive_time(self) -> Result<i64, LineError> {
        let ms = atoi(self.text);
        if ms > 0 { Ok(ms) } else { Err(self.invalid("negative or zero time parameter.")) }
    }
}

impl SentinelConf {
    /// Applies a line of a scenario's `conf-lines`, given as the words after `sentinel`. Unlike in
    /// a file, `monitor` may change a known master, and an empty `auth-pass` removes the password.
    ///
    /// # Errors
    /// Returns Sentinel's message, and help.
    pub fn amend(&mut self, words: &[String]) -> Result<(), (&'static str, Option<String>)> {
        let option = words.first().ok_or((Refusal::Unknown.message(), None))?;
        match (self.apply_line(words).map_err(|error| error.refusal), words) {
            (Ok(()), _) => {}
            (Err(Refusal::DuplicateMaster), [_, name, host, port, quorum]) => {
                for master in self.masters.iter_mut().filter(|m| m.name == *name) {
                    master.host.clone_from(host);
                    master.port = atoi(port) as u16;
                    master.quorum = atoi(quorum);
                }
            }
            (Err(refusal), _) => return Err((refusal.message(), refusal.help(option))),
        }
        for master in &mut self.masters {
            master.auth_pass.take_if(|password| password.is_empty());
        }
        Ok(())
    }

    /// Applies a line.
    ///
    /// redis: sentinel.c sentinelHandleConfiguration @7.0.15
    /// deviates: scripts need not exist on the disk.
    fn apply_line(&mut self, words: &[String]) -> Result<(), LineError> {
        let mut words = words.iter().enumerate().map(|(index, text)| Argument { index, text });
        let option = words.next().ok_or(Refusal::Unknown.of_line())?;
        let known = find_subdirective(option.text).ok_or(option.refused(Refusal::Unknown))?;
        let arguments = Vec::from_iter(words);
        if !known.argument_counts.contains(&arguments.len()) {
            return Err(Refusal::Unknown.of_line());
        }
        match (known.name, &arguments[..]) {
            ("monitor", &[name, host, port, quorum]) => self.add_master(name, host, port, quorum),
            // Ignore lines in the old format, which has no run id.
            ("known-sentinel", [_, _, _]) => Ok(()),
            (option, &[value]) => self.apply_global_option(option, value),
            (option, [master, rest @ ..]) => self.apply_master_option(option, *master, rest),
            (_, []) => Err(Refusal::Unknown.of_line()),
        }
    }

    fn apply_global_option(&mut self, name: &str, argument: Argument) -> Result<(), LineError> {
        let value = argument.text;
        let non_empty = |text: &str| Some(text.to_string()).filter(|t| !t.is_empty());
        match name {
            "current-epoch" => self.current_epoch = self.current_epoch.max(strtoull(value)),
            "myid" if value.len() != RUN_ID_LEN => {
                return Err(argument.invalid("Malformed Sentinel id in myid option."));
            }
            "myid" => self.myid = Some(value.into()),
            "announce-ip" => self.announce_ip = non_empty(value),
            "announce-port" => self.announce_port = atoi(value),
            "sentinel-user" => self.sentinel_user = non_empty(value),
            "sentinel-pass" => self.sentinel_pass = non_empty(value),
            "deny-scripts-reconfig" => {
                let message = "Please specify yes or no for the deny-scripts-reconfig options.";
                self.deny_scripts_reconfig = yes_no(value).ok_or(argument.invalid(message))?;
            }
            "resolve-hostnames" => {
                let message = "Please specify yes or no for the resolve-hostnames option.";
                self.resolve_hostnames = yes_no(value).ok_or(argument.invalid(message))?;
            }
            "announce-hostnames" => {
                let message = "Please specify yes or no for the announce-hostnames option.";
                self.announce_hostnames = yes_no(value).ok_or(argument.invalid(message))?;
            }
            _ => return Err(Refusal::Unknown.of_line()),
        }
        Ok(())
    }

    fn add_master(
        &mut self,
        name: Argument,
        host: Argument,
        port: Argument,
        quorum: Argument,
    ) -> Result<(), LineError> {
        if atoi(quorum.text) <= 0 {
            return Err(quorum.invalid("Quorum must be 1 or greater."));
        }
        let (host, port) = address(host, port, self.resolve_hostnames)?;
        if self.masters.iter().any(|master| master.name == name.text) {
            return Err(name.refused(Refusal::DuplicateMaster));
        }
        self.masters.push(MonitorConf::new(name.text, host, port, atoi(quorum.text)));
        Ok(())
    }

    fn apply_master_option(
        &mut self,
        option: &str,
        name: Argument,
        arguments: &[Argument],
    ) -> Result<(), LineError> {
        let Some(master) = self.masters.iter_mut().find(|master| master.name == name.text) else {
            return Err(name.refused(Refusal::NoMaster));
        };
        match (option, arguments) {
            ("down-after-milliseconds", [ms]) => master.down_after_ms = ms.positive_time()?,
            ("failover-timeout", [ms]) => master.failover_timeout_ms = ms.positive_time()?,
            ("parallel-syncs", [count]) => master.parallel_syncs = atoi(count.text),
            ("notification-script", [path]) => master.notification_script = Some(path.text.into()),
            ("client-reconfig-script", [path]) => {
                master.client_reconfig_script = Some(path.text.into())
            }
            ("auth-pass", [password]) => master.auth_pass = Some(password.text.into()),
            ("auth-user", [user]) => master.auth_user = Some(user.text.into()),
            ("config-epoch", [epoch]) => {
                master.config_epoch = strtoull(epoch.text);
                self.current_epoch = self.current_epoch.max(master.config_epoch);
            }
            ("leader-epoch", [epoch]) => master.leader_epoch = strtoull(epoch.text),
            ("known-slave" | "known-replica", &[host, port]) => {
                let replica = address(host, port, self.resolve_hostnames)?;
                if master.replicas.contains(&replica) {
                    return Err(Refusal::Other(DUPLICATE_REPLICA).of_line());
                }
                master.replicas.push(replica);
            }
            ("known-sentinel", &[host, port, id]) => {
                let (host, port) = address(host, port, self.resolve_hostnames)?;
                if master.sentinels.iter().any(|(.., known)| known == id.text) {
                    return Err(id.invalid(DUPLICATE_SENTINEL));
                }
                master.sentinels.push((host, port, id.text.into()));
            }
            ("rename-command", [old, new]) => {
                if master.renamed.iter().any(|(known, _)| known.eq_ignore_ascii_case(old.text)) {
                    let message = "Same command renamed multiple times with rename-command.";
                    return Err(old.invalid(message));
                }
                master.renamed.push((old.text.into(), new.text.into()));
            }
            ("master-reboot-down-after-period" | "primary-reboot-down-after-period", [ms]) => {
                master.reboot_down_after_ms = atoi(ms.text);
                if master.reboot_down_after_ms < 0 {
                    return Err(ms.invalid("negative time parameter."));
                }
            }
            _ => return Err(Refusal::Unknown.of_line()),
        }
        Ok(())
    }
}

/// Validates a host and a port. redis: sentinel.c createSentinelAddr @7.0.15
fn address(host: Argument, port: Argument, allows_names: bool) -> Result<(String, u16), LineError> {
    let port = u16::try_from(atoi(port.text)).map_err(|_| port.invalid(BAD_PORT))?;
    if !allows_names && host.text.parse::<std::net::IpAddr>().is_err() {
        return Err(host.refused(Refusal::Unresolved));
    }
    Ok((host.text.into(), port))
}

pub(crate) fn yes_no(word: &str) -> Option<bool> {
    match word.to_ascii_lowercase().as_str() {
        "yes" => Some(true),
        "no" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::params::parse_sentinel_conf;
    use testkit::fuzz;

    const CHAPTER: &str = "port 26379\n\
                           dir /tmp\n\
                           sentinel monitor mymaster 127.0.0.1 6379 2\n\
                           sentinel down-after-milliseconds mymaster 30000\n\
                           sentinel failover-timeout mymaster 180000\n\
                           sentinel parallel-syncs mymaster 1\n";

    fn errors(text: &str) -> Vec<String> {
        let errors = parse_sentinel_conf("sentinel.conf", text).expect_err("it is wrong");
        errors.iter().map(|e| format!("{}:{}: {}", e.place.line, e.column, e.message)).collect()
    }

    #[test]
    fn reads_a_common_sentinel_conf() {
        let read = parse_sentinel_conf("sentinel.conf", CHAPTER).unwrap();
        let conf = read.sentinel.unwrap();
        assert_eq!(read.config.port, 26379);
        assert_eq!(conf.masters, [MonitorConf::new("mymaster", "127.0.0.1", 6379, 2)]);
        assert_eq!(parse_sentinel_conf("f", "").unwrap().config.port, 26379);
    }

    #[test]
    fn reads_back_what_it_saved() {
        let id = "a".repeat(40);
        let text = format!(
            "sentinel myid {id}\n\
             sentinel monitor m 10.0.0.1 1 2\n\
             sentinel down-after-milliseconds m 5\n\
             sentinel failover-timeout m 6\n\
             sentinel parallel-syncs m 7\n\
             sentinel auth-pass m x\n\
             sentinel master-reboot-down-after-period m 8\n\
             sentinel config-epoch m 3\n\
             sentinel leader-epoch m 4\n\
             sentinel known-replica m 10.0.0.2 1\n\
             sentinel known-sentinel m 10.0.1.1 2 {id}\n\
             sentinel rename-command m CONFIG X\n\
             sentinel current-epoch 9\n\
             sentinel announce-ip \"1.2.3.4\"\n"
        );
        let read = |text: &str| parse_sentinel_conf("f", text).unwrap().sentinel.unwrap();
        let conf = read(&text);
        assert_eq!((conf.current_epoch, conf.masters[0].sentinels.len()), (9, 1));
        assert_eq!(read(&conf.to_text()), conf);
        let late = "sentinel quorum\n";
        assert!(parse_sentinel_conf("f", late).is_err());
        // Per-master settings may precede the master's `monitor` line.
        read("sentinel down-after-milliseconds m 5\nsentinel monitor m 1.1.1.1 1 1\n");
    }

    /// The expected error messages come from redis-sentinel 7.0.15.
    #[test]
    fn reports_errors_in_sentinels_words() {
        let cases = [
            ("sentinel monitor m 127.0.0.1 6379 0", "1:35: Quorum must be 1 or greater."),
            ("sentinel monitor m 127.0.0.1 70000 2", "1:30: Invalid port number."),
            ("sentinel monitor m nohost 6379 2", "1:20: Can't resolve instance hostname."),
            (
                "sentinel monitor m 127.0.0.1 6379",
                "1:1: Unrecognized sentinel configuration statement.",
            ),
            (
                "sentinel montor m 127.0.0.1 6379 2",
                "1:10: Unrecognized sentinel configuration statement.",
            ),
            ("sentinel parallel-syncs other 1", "1:25: No such master with specified name."),
            ("sentinel myid 123", "1:15: Malformed Sentinel id in myid option."),
            (
                "sentinel deny-scripts-reconfig maybe",
                "1:32: Please specify yes or no for the deny-scripts-reconfig options.",
            ),
        ];
        for (text, want) in cases {
            assert_eq!(errors(text), [want], "{text}");
        }
        let more = [
            ("down-after-milliseconds mymaster 0", "7:43: negative or zero time parameter."),
            ("failover-timeout mymaster -1", "7:36: negative or zero time parameter."),
            ("master-reboot-down-after-period mymaster -1", "7:51: negative time parameter."),
            ("monitor mymaster 127.0.0.1 6379 2", "7:18: Duplicate master name."),
        ];
        for (line, want) in more {
            assert_eq!(errors(&format!("{CHAPTER}sentinel {line}\n")), [want], "{line}");
        }
        let all = "sentinel monitor m 127.0.0.1 x 0\n\
                   port 70000\n\
                   sentinel down-after-milliseconds m 1\n\
                   sentinel x y\n";
        assert_eq!(errors(all).len(), 3, "a line about a spoilt master is no mistake of its own");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(500)))]

        #[test]
        fn mutated_files_are_read_or_refused(changes in fuzz::changes()) {
            let text = fuzz::mutate(CHAPTER.as_bytes(), &changes);
            match parse_sentinel_conf("f", &text) {
                Ok(read) => {
                    let conf = read.sentinel.expect("it was read as a sentinel.conf");
                    for m in &conf.masters {
                        prop_assert!(m.quorum > 0 && m.down_after_ms > 0 && m.failover_timeout_ms > 0);
                    }
                }
                Err(errors) => {
                    prop_assert!(!errors.is_empty());
                    for e in errors {
                        prop_assert!(e.place.start + e.place.len <= text.len());
                        prop_assert!(e.to_string().len() < 2000);
                    }
                }
            }
        }
    }
}
