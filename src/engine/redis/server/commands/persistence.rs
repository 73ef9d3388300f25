//! SAVE, BGSAVE and BGREWRITEAOF.

use super::{Caller, Command, Cx, Reply, SYNTAX, Server, Value, fail, refuse};
use crate::redis::repl::master::Job;

/// redis: createSharedObjects @7.0.15
const ERR: &str = "ERR";

/// redis: saveCommand @7.0.15
pub fn save(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    if matches!(server.persist.job(), Some(Job::Disk | Job::Sockets)) {
        return refuse("Background save already in progress");
    }
    if server.save(cx) { Ok(Value::ok()) } else { fail(Value::error(ERR)) }
}

/// BGSAVE \[SCHEDULE\]. redis: bgsaveCommand @7.0.15
pub fn bgsave(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let schedule = match args.len() {
        1 => false,
        2 if args[1].eq_ignore_ascii_case(b"schedule") => true,
        _ => return refuse(SYNTAX),
    };
    match server.persist.job() {
        Some(Job::Disk | Job::Sockets) => refuse("Background save already in progress"),
        job if job.is_some() && !schedule && !server.in_exec => refuse(
            "Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE \
             in order to schedule a BGSAVE whenever possible.",
        ),
        job if job.is_some() || server.in_exec => {
            server.persist.bgsave_scheduled = true;
            Ok(Value::status("Background saving scheduled"))
        }
        _ => {
            server.bgsave(cx);
            Ok(Value::status("Background saving started"))
        }
    }
}

/// redis: bgrewriteaofCommand @7.0.15
pub fn bgrewriteaof(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    match server.persist.job() {
        Some(Job::Aof) => refuse("Background append only file rewriting already in progress"),
        job if job.is_some() || server.in_exec => {
            server.persist.aof.rewrite.is_scheduled = true;
            Ok(Value::status("Background append only file rewriting scheduled"))
        }
        _ => {
            server.rewrite_aof(cx);
            Ok(Value::status("Background append only file rewriting started"))
        }
    }
}
