//! Command-line parsing for redis-cli.

use super::command::Invocation;
use super::single::SoftFloat;
use crate::base::{Address, Bilingual, Error, error};
use crate::redis::Addr;

/// A subcommand with its arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    Create {
        nodes: Vec<Addr>,
    },
    Check {
        at: Addr,
    },
    Info {
        at: Addr,
    },
    Fix {
        at: Addr,
    },
    Reshard {
        at: Addr,
    },
    Rebalance {
        at: Addr,
    },
    AddNode {
        new: Addr,
        at: Addr,
    },
    DelNode {
        at: Addr,
        id: String,
    },
    Call {
        at: Addr,
        words: Vec<String>,
    },
    SetTimeout {
        at: Addr,
        ms: u32,
    },
    Backup {
        at: Addr,
        dir: String,
    },
    /// A single command, without `--cluster`.
    Command(Invocation),
}

/// The options of all subcommands. redis: redis-cli.c struct clusterManagerCommand @7.0.15
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    pub replicas: u32,
    /// Whether the first nodes become masters, regardless of their hosts. redis-cli has no such
    /// option.
    pub masters_first: bool,
    pub master_id: Option<String>,
    /// The password from the REDISCLI_AUTH environment variable.
    pub password: Option<String>,
    pub from: Option<String>,
    pub to: Option<String>,
    /// Pairs of node id and weight.
    pub(super) weights: Vec<(String, SoftFloat)>,
    pub slots: u32,
    pub timeout: u32,
    pub pipeline: u32,
    pub(super) threshold: SoftFloat,
    pub yes: bool,
    pub simulate: bool,
    pub replace: bool,
    pub slave: bool,
    pub use_empty_masters: bool,
    pub search_multiple_owners: bool,
    pub fix_with_unreachable_masters: bool,
    pub only_masters: bool,
    pub only_replicas: bool,
    /// Whether to use atomic slot migration. Set by the option [`ATOMIC`], or by redis-cli 8.10.
    pub atomic: bool,
}

impl Options {
    /// Returns the options that redis-cli has unless the command line changes them.
    fn of_redis_cli() -> Options {
        let threshold = SoftFloat::from_int(2);
        Options { timeout: 60_000, pipeline: 10, threshold, ..Options::default() }
    }
}

/// A parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandLine {
    pub operation: Operation,
    pub options: Options,
}

/// Option for atomic slot migration in valkey-cli 9.1. redis-cli 8.10 needs none.
pub const ATOMIC: &str = "--cluster-use-atomic-slot-migration";

const HOST_ARG: &str = "[ERR] Invalid arguments: you need to pass either a valid address (ie. \
                        120.0.0.1:7000) or space separated IP and port (ie. 120.0.0.1 7000)";
const NAMES: &[&str] = &[
    "create",
    "check",
    "info",
    "fix",
    "reshard",
    "rebalance",
    "add-node",
    "del-node",
    "call",
    "set-timeout",
    "backup",
];

impl CommandLine {
    /// Parses a redis-cli command line. On failure, returns redis-cli's own error message or says
    /// which feature is unsupported.
    ///
    /// redis: redis-cli.c parseOptions, validateClusterManagerCommand,
    /// getClusterHostFromCmdArgs @7.0.15
    ///
    /// deviates: `reshard` requires options for slots, source and target, whereas redis-cli prompts
    /// for them. Passwords, TLS, hostnames and `import` are not simulated. Every version accepts
    /// valkey-cli's spellings of options.
    pub fn parse(words: &[String]) -> Result<CommandLine, Error> {
        if !has_subcommand(words) {
            let operation = Operation::Command(Invocation::parse(words)?);
            return Ok(CommandLine { operation, options: Options::default() });
        }
        let mut name = None;
        let mut args: Vec<String> = Vec::new();
        let mut options = Options::of_redis_cli();
        let mut rest = words.iter().peekable();
        let is_argument = |word: &&String| !word.starts_with('-');
        while let Some(word) = rest.next() {
            let mut value = || rest.next().cloned().ok_or_else(|| unrecognized_option(word));
            match word.as_str() {
                "--cluster" => {
                    name = Some(value()?);
                    args.extend(std::iter::from_fn(|| rest.next_if(is_argument)).cloned());
                }
                "--cluster-replicas" => options.replicas = parse_number(word, &value()?)?,
                "--cluster-master-id" | "--cluster-primary-id" => {
                    options.master_id = Some(value()?)
                }
                "--cluster-from" => options.from = Some(value()?),
                "--cluster-to" => options.to = Some(value()?),
                "--cluster-slots" => options.slots = parse_number(word, &value()?)?,
                "--cluster-timeout" => options.timeout = parse_number(word, &value()?)?,
                "--cluster-pipeline" => options.pipeline = parse_number(word, &value()?)?,
                "--cluster-threshold" => options.threshold = parse_fraction(word, &value()?)?,
                "--cluster-weight" => {
                    while let Some(pair) = rest.next_if(|w| !w.starts_with("--") && w.contains('='))
                    {
                        let (node, weight) = pair.split_once('=').unwrap_or_default();
                        options.weights.push((node.to_string(), parse_fraction(word, weight)?));
                    }
                }
                "--cluster-yes" => options.yes = true,
                "--cluster-simulate" => options.simulate = true,
                "--cluster-replace" => options.replace = true,
                "--cluster-slave" | "--cluster-replica" => options.slave = true,
                "--cluster-use-empty-masters" | "--cluster-use-empty-primaries" => {
                    options.use_empty_masters = true
                }
                "--cluster-search-multiple-owners" => options.search_multiple_owners = true,
                "--cluster-fix-with-unreachable-masters"
                | "--cluster-fix-with-unreachable-primaries" => {
                    options.fix_with_unreachable_masters = true
                }
                "--cluster-only-masters" | "--cluster-only-primaries" => {
                    options.only_masters = true
                }
                "--cluster-only-replicas" => options.only_replicas = true,
                ATOMIC => options.atomic = true,
                "-c" => {}
                other if other.starts_with('-') => {
                    return Err(unrecognized_option(other));
                }
                _ if name.is_some() && args.is_empty() => {
                    args.push(word.clone());
                    args.extend(rest.by_ref().cloned());
                }
                other => {
                    return Err(error!(
                        "unexpected `{other}`: begin with `--cluster`",
                        "这里不应出现 `{other}`，请以 `--cluster` 开头"
                    ));
                }
            }
        }
        CommandLine::with_subcommand(name, &args, options)
    }

    fn with_subcommand(
        name: Option<String>,
        args: &[String],
        options: Options,
    ) -> Result<CommandLine, Error> {
        let name = name.ok_or_else(|| {
            error!(
                "`--cluster` needs a subcommand, such as check",
                "`--cluster` 需要一个子命令，例如 check"
            )
        })?;
        if name == "reshard"
            && (options.slots == 0 || options.from.is_none() || options.to.is_none())
        {
            return Err(error!(
                "redis-cli would prompt for input here. Pass --cluster-from, --cluster-to and \
                 --cluster-slots",
                "redis-cli 在这里会等待输入，请加上 --cluster-from、--cluster-to 和 \
                 --cluster-slots"
            ));
        }
        Ok(CommandLine { operation: operation(&name, args)?, options })
    }
}

/// Returns whether these arguments of redis-cli run a `--cluster` subcommand.
pub fn has_subcommand(words: &[String]) -> bool {
    words.iter().any(|word| word == "--cluster")
}

/// Returns the word after `--cluster`.
pub fn subcommand<S: AsRef<str>>(words: impl IntoIterator<Item = S>) -> Option<S> {
    words.into_iter().skip_while(|word| word.as_ref() != "--cluster").nth(1)
}

fn operation(name: &str, args: &[String]) -> Result<Operation, Error> {
    if !NAMES.contains(&name) {
        let names = NAMES.join(", ");
        return Err(error!(
            "Unknown --cluster subcommand; there are {names}",
            "未知的 --cluster 子命令，可选：`{names}`"
        ));
    }
    let arity_is_right = match name {
        "add-node" | "del-node" | "set-timeout" | "backup" => args.len() == 2,
        "call" => args.len() >= 2,
        _ => !args.is_empty(),
    };
    if !arity_is_right {
        return Err(cli_error(
            "[ERR] Wrong number of arguments for specified --cluster sub command",
        ));
    }
    let first = || parse_host(&args[..1]);
    let node =
        |a: &String| address(a).ok_or_else(|| cli_error(&format!("Invalid address format: {a}")));
    Ok(match name {
        "create" => Operation::Create { nodes: args.iter().map(node).collect::<Result<_, _>>()? },
        "check" => Operation::Check { at: parse_host(args)? },
        "info" => Operation::Info { at: parse_host(args)? },
        "fix" => Operation::Fix { at: parse_host(args)? },
        "reshard" => Operation::Reshard { at: parse_host(args)? },
        "rebalance" => Operation::Rebalance { at: parse_host(args)? },
        "add-node" => Operation::AddNode { new: first()?, at: parse_host(&args[1..])? },
        "del-node" => Operation::DelNode { at: first()?, id: args[1].clone() },
        "backup" => Operation::Backup { at: first()?, dir: args[1].clone() },
        "call" => Operation::Call { at: first()?, words: args[1..].to_vec() },
        "set-timeout" => Operation::SetTimeout { ms: parse_timeout(&args[1])?, at: first()? },
        _ => unreachable!("`{name}` is in NAMES"),
    })
}

fn parse_timeout(text: &str) -> Result<u32, Error> {
    let ms = parse_number("set-timeout", text)?;
    if ms < 100 {
        return Err(cli_error(
            "Setting a node timeout of less than 100 milliseconds is a bad idea.",
        ));
    }
    Ok(ms)
}

fn parse_host(args: &[String]) -> Result<Addr, Error> {
    let found = match args {
        [one] => address(one),
        [ip, port, ..] => address(&format!("{ip}:{port}")),
        [] => None,
    };
    found.ok_or_else(|| cli_error(HOST_ARG))
}

/// Returns an error in the words of the real redis-cli.
fn cli_error(message: &str) -> Error {
    Error::new(Bilingual::new(|| crate::base::wording::reported_by("redis-cli", message)))
}

pub(super) fn unrecognized_option(option: &str) -> Error {
    cli_error(&format!("Unrecognized option or bad number of args for: '{option}'"))
}

/// Parses `ip:port` or `ip:port@cport`.
fn address(text: &str) -> Option<Addr> {
    let text = text.rsplit_once('@').map_or(text, |(address, _)| address);
    let (ip, port) = text.rsplit_once(':')?;
    let port = port.parse().ok().filter(|p| *p != 0)?;
    Some(Addr { ip: Address::parse_ip(ip)?, port })
}

pub(super) fn parse_number(option: &str, text: &str) -> Result<u32, Error> {
    text.parse()
        .map_err(|_| error!("{option}: `{text}` is not a number", "{option}: `{text}` 不是数字"))
}

fn parse_fraction(option: &str, text: &str) -> Result<SoftFloat, Error> {
    SoftFloat::parse(text).ok_or_else(|| {
        error!(
            "{option}: `{text}` is not a number such as 1 or 2.5",
            "{option}: `{text}` 不是 1 或 2.5 这样的数字"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<CommandLine, String> {
        CommandLine::parse(&line.split(' ').map(str::to_string).collect::<Vec<_>>())
            .map_err(|e| e.to_string())
    }

    #[test]
    fn parses_options_before_and_after_the_address() {
        let line = parse(
            "--cluster reshard 10.0.0.1:7000 --cluster-from a,b --cluster-to c --cluster-slots \
             1000 --cluster-yes",
        );
        let line = line.expect("a good line");
        let at = Addr { ip: Address::parse("10.0.0.1"), port: 7000 };
        assert_eq!(line.operation, Operation::Reshard { at });
        assert_eq!((line.options.slots, line.options.pipeline, line.options.yes), (1000, 10, true));
        assert_eq!(
            parse("--cluster info 10.0.0.1 7000").map(|l| l.operation),
            Ok(Operation::Info { at })
        );
        let weights = parse(
            "--cluster rebalance --cluster-weight a=2 b=0.5 --cluster-simulate 10.0.0.1:7000",
        );
        let weights = weights.expect("a good line");
        assert_eq!(weights.operation, Operation::Rebalance { at });
        assert_eq!(weights.options.weights.len(), 2);
    }

    #[test]
    fn errors_name_the_problem() {
        let error = |line: &str| parse(line).expect_err(line);
        assert!(
            error("--cluster destroy 10.0.0.1:7000").starts_with("Unknown --cluster subcommand")
        );
        assert!(error("--cluster del-node 10.0.0.1:7000").contains("Wrong number of arguments"));
        assert!(error("--cluster check somewhere").contains("valid address"));
        assert!(error("--cluster check 10.0.0.1:7000 --cluster-bogus").contains("--cluster-bogus"));
        assert!(error("--cluster reshard 10.0.0.1:7000").contains("--cluster-slots"));
        assert!(error("--cluster set-timeout 10.0.0.1:7000 50").contains("bad idea"));
        assert!(error("-p 7000").contains("Add a command"));
        assert!(error("-p 7000 --latency").contains("no option `--latency`"));
    }
}
