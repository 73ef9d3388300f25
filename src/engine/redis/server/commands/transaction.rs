//! MULTI, EXEC, DISCARD, WATCH, UNWATCH.

use super::{Caller, Command, Cx, NoReply, Reply, Server, Value, fail, refuse};

pub fn multi(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    let client = server.client_mut(caller.conn).ok_or(NoReply)?;
    if client.multi.is_some() {
        return refuse("MULTI calls can not be nested");
    }
    client.multi = Some(Box::default());
    Ok(Value::ok())
}

pub fn discard(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    if server.client(caller.conn).ok_or(NoReply)?.multi.is_none() {
        return refuse("DISCARD without MULTI");
    }
    server.discard_transaction(caller.conn);
    Ok(Value::ok())
}

/// redis: execCommand @7.0.15
pub fn exec(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    let expired = server.has_expired_watched_key(caller.conn, cx.now.ms());
    let touched = server.client(caller.conn).ok_or(NoReply)?.watched_key_changed || expired;
    if server.client(caller.conn).ok_or(NoReply)?.multi.is_none() {
        return refuse("EXEC without MULTI");
    }
    let transaction = server.discard_transaction(caller.conn).ok_or(NoReply)?;
    if transaction.has_errors {
        return fail(Value::error("EXECABORT Transaction discarded because of previous errors."));
    }
    if touched {
        return Ok(Value::NilArray);
    }
    server.run_transaction(cx, caller, *transaction).ok_or(NoReply)
}

/// redis: watchCommand @7.0.15
pub fn watch(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let client = server.client(caller.conn).ok_or(NoReply)?;
    if client.multi.is_some() {
        return refuse("WATCH inside MULTI is not allowed");
    }
    if !client.watched_key_changed {
        for key in &args[1..] {
            server.watch(caller.conn, key, cx.now.ms());
        }
    }
    Ok(Value::ok())
}

pub fn unwatch(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    server.unwatch(caller.conn);
    server.client_mut(caller.conn).ok_or(NoReply)?.watched_key_changed = false;
    Ok(Value::ok())
}
