//! Finds the servers that would not start, with the parsers that the model uses for their files.

use std::collections::BTreeMap;

use super::container::Container;
use super::images::ImageVersion;
use super::placeholders::is_unknown;
use super::server::{ConfigLine, ServerConfig};
use engine::base::{Error, tr};
use engine::params::sentinel::is_subdirective;
use engine::params::{
    ConfError, LOAD_MODULE, any_directive, parse_conf, parse_sentinel_conf, strange_to,
};
use engine::redis::access::{Access, RENAME_COMMAND, USER};
use engine::resp::quote_if_needed;
use scenario::Remarks;
use support::{abbreviated_names, reported_by};

/// Warnings are given in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StartCertainty {
    Fails,
    MayFail,
}

impl StartCertainty {
    fn of(is_guess: bool) -> StartCertainty {
        if is_guess { StartCertainty::MayFail } else { StartCertainty::Fails }
    }
}

/// A reason for which a server would not start.
struct Failure {
    reason: String,
    /// Whether it is about a name that a module or a later release may define.
    is_unknown_name: bool,
}

impl Failure {
    fn certain(reason: String) -> Failure {
        Failure { reason, is_unknown_name: false }
    }
}

/// The services that would certainly not start for one reason.
pub(super) struct Refusal<'a> {
    pub services: Vec<&'a str>,
    pub error: Error,
}

/// Warns once about each reason for which a server would not start, and returns the certain ones.
pub(super) fn check<'a>(containers: &[Container<'a>], remarks: &mut Remarks) -> Vec<Refusal<'a>> {
    let mut found: BTreeMap<(StartCertainty, String), Vec<&str>> = BTreeMap::new();
    for container in containers {
        let image = &container.image;
        for server in &container.servers {
            let is_guess = container.is_uncertain || server.is_incomplete || !image.is_known();
            let may_know_more = image.has_modules()
                || !image.version().is_named
                || server.line(LOAD_MODULE).is_some();
            for failure in
                parse_errors(container, server).into_iter().chain(failures(container, server))
            {
                let is_guess = is_guess || failure.is_unknown_name && may_know_more;
                let certainty = StartCertainty::of(is_guess);
                found.entry((certainty, failure.reason)).or_default().push(&container.service.name);
            }
            if server.is_daemon() && container.exits_after_daemon {
                // The entry point of an unknown image may keep the container running.
                let is_guess = !image.is_known() && container.entrypoint.is_empty();
                let key = (StartCertainty::of(is_guess), daemon_reason());
                found.entry(key).or_default().push(&container.service.name);
            }
        }
    }
    let mut refusals = Vec::new();
    for ((certainty, reason), mut services) in found {
        services.dedup();
        let names = abbreviated_names(&services);
        if certainty == StartCertainty::Fails {
            let warning = tr!("{names} would not start. {reason}", "{names} 将无法启动。{reason}");
            refusals.push(Refusal { services, error: Error::new(warning.as_str()) });
            remarks.warn(warning);
        } else {
            remarks.warn(tr!("{names} may not start. {reason}", "{names} 可能无法启动。{reason}"));
            remarks.assume(tr!(
                "All servers start, with defaults in place of rejected settings.",
                "所有服务器都能启动，被拒绝的设置改用默认值。"
            ));
        }
    }
    refusals
}

fn daemon_reason() -> String {
    tr!(
        "With `daemonize yes`, the container's first process exits, and Docker stops the \
         container. Set `daemonize no`.",
        "设置了 `daemonize yes` 后，容器的主进程会退出，Docker 随即停止容器。请改为 `daemonize no`。"
    )
}

/// Returns the reasons for which a server would not start, although its configuration may parse.
fn failures(container: &Container<'_>, server: &ServerConfig) -> Vec<Failure> {
    let mut failures = Vec::from_iter(server.refusals.iter().cloned().map(Failure::certain));
    let ImageVersion { version, is_named } = container.image.version();
    let mut access = Access::default();
    for ConfigLine { name, arguments } in &server.lines {
        if is_named && let Some(why) = strange_to(version.release(), name) {
            failures.push(Failure::certain(tr!(
                "{version} does not know `{name}`: {why}.",
                "{version} 不认识 `{name}`：{why}。"
            )));
        }
        if [RENAME_COMMAND, USER].contains(&name.as_str())
            && arguments.len() > 1
            && !arguments.iter().any(|word| is_unknown(word))
            && let Err(message) = access.apply(name, arguments)
        {
            let is_unknown_name = message.contains("command");
            failures.push(Failure { reason: reported_by("Redis", &message), is_unknown_name });
        }
    }
    if server.has_port_conflict()
        && let Some(port) = server.tls_port()
    {
        failures.push(Failure::certain(tr!(
            "`port` and `tls-port` are both {port}. Set `port 0` to accept only TLS.",
            "`port` 和 `tls-port` 都是 {port}。如果只接受 TLS 连接，请设置 `port 0`。"
        )));
    }
    let needs_file = server.is_sentinel && !container.image.writes_sentinel_conf();
    if needs_file && server.file.is_none() {
        failures.push(Failure::certain(tr!(
            "A sentinel needs a configuration file, in which it saves its state.",
            "哨兵需要一个配置文件来保存状态。"
        )));
    }
    failures
}

/// Describes the lines that the parser of configuration files rejects.
fn parse_errors(container: &Container<'_>, server: &ServerConfig) -> Vec<Failure> {
    let mut lines = Vec::new();
    if server.is_sentinel && container.image.is_before_6_2() {
        lines.push("sentinel resolve-hostnames yes".to_string());
    }
    let mut masters = server.sentinel_lines("monitor").filter_map(<[String]>::first);
    let has_unknown_master = masters.any(|name| is_unknown(name));
    for line in &server.lines {
        lines.extend(checkable(container, line, has_unknown_master));
    }
    lines.extend(server.unbalanced_lines.iter().filter(|line| !is_unknown(line)).cloned());
    let text = lines.join("\n");
    let parsed =
        if server.is_sentinel { parse_sentinel_conf("", text) } else { parse_conf("", text) };
    let failure = |error: &ConfError| Failure {
        reason: describe(error, &lines[..error.place.line]),
        is_unknown_name: error.is_bad_directive() && error.nearest.is_none(),
    };
    parsed.err().unwrap_or_default().iter().map(failure).collect()
}

/// Returns a line as the parser should see it, or `None` if too little of it is known. `sentinel`
/// lines depend on each other, so their unknown words are replaced by valid ones.
fn checkable(
    container: &Container<'_>,
    line: &ConfigLine,
    has_unknown_master: bool,
) -> Option<String> {
    const ANY_IP: &str = "127.0.0.1";
    let mut words = vec![line.name.as_str()];
    words.extend(line.arguments.iter().map(String::as_str));
    if let ["sentinel", option, arguments @ ..] = words.as_mut_slice() {
        match (option.to_lowercase().as_str(), arguments) {
            ("monitor", [name, host, numbers @ ..]) if !is_unknown(name) => {
                // A script that has looked a name up has an address.
                if is_unknown(host) || container.computed.contains(*host) {
                    *host = ANY_IP;
                }
                for number in numbers.iter_mut().filter(|word| is_unknown(word)) {
                    *number = "1";
                }
            }
            ("resolve-hostnames", [value]) if is_unknown(value) => *value = "yes",
            (_, [_, _, ..]) if has_unknown_master => return None,
            _ => {}
        }
    }
    if words.iter().any(|word| is_unknown(word)) {
        return None;
    }
    let words: Vec<_> = words.into_iter().map(quote_if_needed).collect();
    Some(words.join(" "))
}

/// Describes an error in the last of these lines. It quotes only the names of directives, because
/// any other word may be a password.
fn describe(error: &ConfError, lines: &[String]) -> String {
    let message = error.message.trim_end_matches('.');
    let line = &lines[lines.len() - 1];
    if let Some(near) = error.nearest {
        let words = if line.starts_with("sentinel ") { 2 } else { 1 };
        let name = Vec::from_iter(line.split(' ').take(words)).join(" ");
        return tr!(
            "`{name}` is not a known directive. Did you mean `{near}`?",
            "`{name}` 不是已知的配置项。是不是想写 `{near}`？"
        );
    }
    match (known_name(line), &error.help) {
        (Some(name), Some(help)) => tr!(
            "`{name}` is rejected: {message} ({help}).",
            "`{name}` 被拒绝，{message}（{help}）。"
        ),
        (Some(name), None) => {
            tr!("`{name}` is rejected: {message}.", "`{name}` 被拒绝，{message}。")
        }
        (None, _) => match lines.iter().rev().find_map(|line| known_name(line)) {
            Some(name) => tr!(
                "A setting after `{name}` is rejected: {message}.",
                "`{name}` 之后的一项设置被拒绝，{message}。"
            ),
            None => tr!("A setting is rejected: {message}.", "有一项设置被拒绝，{message}。"),
        },
    }
}

/// Returns the directive that a line begins with, if there is such a directive.
fn known_name(line: &str) -> Option<String> {
    let mut words = line.split_whitespace();
    let name = words.next()?;
    if name == "sentinel" {
        let option = words.next().filter(|option| is_subdirective(option))?;
        return Some(format!("sentinel {option}"));
    }
    any_directive(name).map(|_| name.into())
}
