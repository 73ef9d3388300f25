//! Commands that do not operate on data: connections, cluster, replication, persistence and
//! administration.

pub mod absent;
pub mod acl;
pub mod basic;
pub mod catalog;
pub mod client;
pub mod cluster;
pub mod config;
pub mod debug;
pub mod info;
pub mod migrate;
pub mod observe;
pub mod persistence;
pub mod pubsub;
pub mod replication;
pub mod transaction;
pub mod wait;

// The submodules import most of these names from here.
use super::Server;
use super::command::{Caller, CommandFlags, NoReply, NoResult, Reply, Spec, clip, lookup, sub};
use crate::base::Bytes;
use crate::redis::{Cx, request::Command, rules::Version};
use crate::resp::Value;
pub(crate) use crate::resp::integer;
use crate::trace::{ConnId, Fact};

/// redis: createSharedObjects @7.0.15
pub(crate) const SYNTAX: &str = "syntax error";
/// redis: getLongLongFromObjectOrReply @7.0.15
pub(crate) const NOT_AN_INTEGER: &str = "value is not an integer or out of range";

/// redis: getPositiveLongFromObjectOrReply @7.0.15
pub(crate) const NOT_POSITIVE: &str = "value is out of range, must be positive";

/// Replies with an error.
pub(crate) fn fail<T>(error: Value) -> Result<T, NoResult> {
    Err(NoResult::Error(error))
}

/// Replies with `-ERR text`, on one line.
pub(crate) fn refuse<T>(text: impl AsRef<str>) -> Result<T, NoResult> {
    fail(one_line_error(text.as_ref()))
}

/// redis: addReplyErrorFormat @7.0.15
/// deviates: bytes that are not valid UTF-8 are replaced by U+FFFD.
pub(crate) fn one_line_error(text: &str) -> Value {
    error(&text.trim_matches(['\r', '\n']).replace(['\r', '\n'], " "))
}

/// Returns the error for passing too many arguments to a subcommand whose arity only specifies a
/// minimum.
///
/// redis: addReplySubcommandSyntaxError @7.0.15
pub(crate) fn subcommand_syntax_error(args: &Command) -> Reply {
    refuse(format!(
        "unknown subcommand or wrong number of arguments for '{}'. Try {} HELP.",
        clip(&args[1], 128),
        arg_text(&args[0]).to_uppercase()
    ))
}

/// Returns the wrong-number-of-arguments error, for commands such as MSET that need more than the
/// arity check in the command table. `name` is the command's full name.
///
/// redis: addReplyErrorArity @7.0.15
pub(crate) fn wrong_arity(name: &str) -> Reply {
    refuse(format!("wrong number of arguments for '{}' command", name.to_ascii_lowercase()))
}

/// Converts an argument to a string, truncating it at the first NUL byte as C's `%s` does.
pub(crate) fn arg_text(word: &[u8]) -> String {
    clip(word, usize::MAX)
}

pub(crate) fn error(text: &str) -> Value {
    Value::error(format!("ERR {text}"))
}

/// redis: getLongLongFromObjectOrReply @7.0.15
pub(crate) fn int(word: &[u8]) -> Result<i64, Value> {
    integer(word).ok_or_else(|| error(NOT_AN_INTEGER))
}

/// Parses a non-negative integer, or fails with the message `why`.
///
/// redis: getPositiveLongFromObjectOrReply @7.0.15
pub(crate) fn parse_non_negative(word: &[u8], why: &str) -> Result<usize, Value> {
    integer(word).and_then(|n| usize::try_from(n).ok()).ok_or_else(|| error(why))
}

/// The HELP subcommand of a container command. redis: addReplyHelp @7.0.15
pub fn help(_: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    help_reply(&args[0], cx.rules.version)
}

/// Creates the command table entry for the HELP subcommand of a container command.
pub(crate) const fn help_sub(flags: CommandFlags, metadata: &'static str) -> Spec {
    sub("help", 2, flags, help, "HELP", "Prints this help.", metadata)
}

/// Returns the reply to the HELP subcommand of a container command such as CLIENT, for servers and
/// sentinels.
pub(crate) fn help_reply(name: &[u8], version: Version) -> Reply {
    let container = lookup(name).ok_or(NoReply)?;
    let title = container.name.to_uppercase();
    let mut lines =
        vec![format!("{title} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")];
    for sub in container.subs_in(version).filter(|sub| !sub.usage.is_empty()) {
        lines.extend(sub.usage.lines().map(String::from));
        lines.extend(sub.summary.lines().map(|line| format!("    {line}")));
    }
    Ok(Value::Array(lines.into_iter().map(Value::status).collect()))
}
