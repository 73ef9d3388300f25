//! EVAL, EVALSHA and SCRIPT.

use super::variants;
use crate::base::{Bytes, Hex};
use crate::redis::Cx;
use crate::redis::data::script::{Request, parse_sha1, sha1};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, NoReply, Reply, Spec, flags, sub};
use crate::redis::server::commands::{error, fail, help_sub, int, refuse};
use crate::resp::Value;

const NOSCRIPT: &str = "NOSCRIPT No matching script. Please use EVAL.";

/// The subcommands, in the order of SCRIPT HELP. redis: scriptCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("debug", 3, flags!(NOSCRIPT), debug, "DEBUG (YES|SYNC|NO)",
        "Set the debug mode for subsequent scripts executed.",
        "scripting 3.2.0 O(1) | mode(YES|SYNC|NO)"),
    sub("exists", -3, flags!(NOSCRIPT), exists, "EXISTS <sha1> [<sha1> ...]",
        "Return information about the existence of the scripts in the script cache.",
        "scripting 2.6.0 O(N) >all_shards <agg_logical_and | sha1..."),
    sub("flush", -2, flags!(NOSCRIPT), flush, "FLUSH [ASYNC|SYNC]",
        "Flush the Lua scripts cache. Very dangerous on replicas.\n\
         When called without the optional mode argument, the behavior is determined by the\n\
         lazyfree-lazy-user-flush configuration directive. Valid modes are:\n\
         * ASYNC: Asynchronously flush the scripts cache.\n\
         * SYNC: Synchronously flush the scripts cache.",
        "scripting 2.6.0 O(N) >all_nodes <all_succeeded | [async(ASYNC|SYNC)^6.2.0]"),
    sub("kill", 2, flags!(NOSCRIPT | ALLOW_BUSY),
        |_, _, _, _| fail(Value::error("NOTBUSY No scripts in execution right now.")),
        "KILL",
        "Kill the currently executing Lua script.",
        "scripting 2.6.0 O(1) >all_shards <one_succeeded"),
    sub("load", 3, flags!(STALE | NOSCRIPT), load, "LOAD <script>",
        "Load a script into the scripts cache without executing it.",
        "scripting 2.6.0 O(N) >all_nodes <all_succeeded | script"),
    help_sub(flags!(LOADING | STALE), "scripting 5.0.0 O(1)"),
];

/// What the first argument of a command is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Given {
    Source,
    Sha1,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    ReadWrite,
    ReadOnly,
}

variants! {
    eval = run(Given::Source, Mode::ReadWrite);
    eval_ro = run(Given::Source, Mode::ReadOnly);
    evalsha = run(Given::Sha1, Mode::ReadWrite);
    evalsha_ro = run(Given::Sha1, Mode::ReadOnly);
}

/// `script numkeys key... arg...`
///
/// redis: evalCommand, evalShaCommand, evalGenericCommand @7.0.15
fn run(
    server: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    args: &Command,
    given: Given,
    mode: Mode,
) -> Reply {
    // MONITOR clients must see EVAL before the commands that the script calls.
    if !server.sessions.monitors.is_empty() {
        server.feed_monitors(cx, caller.conn, args);
    }
    if server.client(caller.conn).is_some_and(|client| client.debugs_scripts) {
        return refuse("This simulator has no debugger for scripts");
    }
    let rest = &args[3..];
    if given == Given::Sha1 && args[1].len() != 40 {
        return fail(Value::error(NOSCRIPT));
    }
    let keys = match int(&args[2])? {
        ..0 => return refuse("Number of keys can't be negative"),
        n if n > rest.len() as i64 => {
            return refuse("Number of keys can't be greater than number of args");
        }
        n => n as usize,
    };
    let sha = match given {
        Given::Source => sha1(&args[1]),
        Given::Sha1 => parse_sha1(&args[1]).ok_or_else(|| Value::error(NOSCRIPT))?,
    };
    let script = match (server.scripts.get(&sha).cloned(), given) {
        (Some(cached), _) => cached,
        (None, Given::Source) => server.scripts.add(sha, &args[1]).map_err(|why| error(&why))?,
        (None, Given::Sha1) => return fail(Value::error(NOSCRIPT)),
    };
    let read_only = mode == Mode::ReadOnly;
    let (keys, args) = rest.split_at(keys);
    let sha1 = Hex(&sha).to_string();
    Ok(server.run_script(
        cx,
        caller,
        &Request { script: &script, sha1: &sha1, keys, args, read_only },
    ))
}

/// SCRIPT DEBUG YES | SYNC | NO
///
/// redis: scriptCommand @7.0.15
/// deviates: the debugger is not implemented, so the client's scripts fail until it turns debugging
/// off.
fn debug(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    server.client_mut(caller.conn).ok_or(NoReply)?.debugs_scripts =
        match args[2].to_ascii_lowercase().as_slice() {
            b"no" => false,
            b"yes" | b"sync" => true,
            _ => return refuse("Use SCRIPT DEBUG YES/SYNC/NO"),
        };
    Ok(Value::ok())
}

/// SCRIPT EXISTS sha1...
fn exists(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let is_cached =
        |sha: &Bytes| parse_sha1(sha).is_some_and(|sha| server.scripts.get(&sha).is_some());
    Ok(Value::Array(args[2..].iter().map(|sha| Value::Int(is_cached(sha).into())).collect()))
}

/// SCRIPT FLUSH \[ASYNC | SYNC\]
fn flush(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let is_mode =
        |word: &[u8]| word.eq_ignore_ascii_case(b"sync") || word.eq_ignore_ascii_case(b"async");
    match &args[2..] {
        [] => {}
        [word] if is_mode(word) => {}
        _ => return refuse("SCRIPT FLUSH only support SYNC|ASYNC option"),
    }
    server.scripts.flush();
    Ok(Value::ok())
}

/// SCRIPT LOAD script
fn load(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let sha = sha1(&args[2]);
    server.scripts.add(sha, &args[2]).map_err(|e| error(&e))?;
    Ok(Value::bulk(Hex(&sha).digits()))
}
