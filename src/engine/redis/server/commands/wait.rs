//! WAIT.

use super::super::sessions::ReplicaWait;
use super::{
    Caller, Command, Cx, NOT_AN_INTEGER, NoReply, Reply, Server, Value, error, integer, refuse,
};

/// Converts a timeout argument in ms to a deadline. A timeout of 0 means none.
///
/// redis: getTimeoutFromObjectOrReply @7.0.15
pub(super) fn parse_deadline(cx: &Cx<'_>, word: &[u8]) -> Result<Option<u64>, Value> {
    let now = cx.now.ms();
    match integer(word) {
        None => Err(error("timeout is not an integer or out of range")),
        Some(..0) => Err(error("timeout is negative")),
        Some(0) => Ok(None),
        Some(ms) if ms.checked_add_unsigned(now).is_some() => Ok(Some(now + ms as u64)),
        Some(_) => Err(error("timeout is out of range")),
    }
}

/// WAIT replicas timeout. redis: waitCommand @7.0.15
pub fn wait(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if server.repl.is_replica() {
        return refuse(
            "WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if \
             a replica is configured to be writable (which is not the default) writes to replicas \
             are just local and are not propagated.",
        );
    }
    let Some(replicas) = integer(&args[1]) else { return refuse(NOT_AN_INTEGER) };
    let deadline_ms = parse_deadline(cx, &args[2])?;
    let offset = server.client(caller.conn).ok_or(NoReply)?.write_offset;
    let acks = server.count_acks(offset);
    if acks >= replicas || server.in_exec {
        return Ok(Value::Int(acks));
    }
    server.client_mut(caller.conn).ok_or(NoReply)?.blocked = true;
    let wait = ReplicaWait { conn: caller.conn, deadline_ms, replicas, offset, setslot: None };
    server.sessions.replica_waits.insert(0, wait);
    server.ask_for_acks = true;
    Err(NoReply)
}
