//! INFO replication, and ROLE.

use super::super::{Caller, Command, Cx, Reply, Server, Value};
use super::InfoText;
use crate::base::Hex;
use crate::redis::Addr;
use crate::redis::repl::{LinkState, ReplicaLink};

pub fn replication(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    let repl = &server.repl;
    out.put("role", if repl.is_replica() { "slave" } else { "master" });
    if let Some(master) = repl.masterhost {
        write_replica_fields(server, cx, master, out);
    }
    out.put("connected_slaves", repl.listed_replicas().count());
    if server.conf.min_replicas_to_write > 0 && server.conf.min_replicas_max_lag > 0 {
        out.put("min_slaves_good_slaves", server.good_replicas);
    }
    for (i, replica) in repl.listed_replicas().enumerate() {
        write_replica_line(cx, i, replica, out);
    }
    if cx.rules.texts.two_channels {
        out.put("replicas_waiting_psync", 0);
    }
    let (first, histlen) =
        repl.backlog.as_ref().map_or((0, 0), |b| (b.first_offset, b.histlen(repl.offset)));
    let state = match &repl.failover {
        None => "no-failover",
        Some(f) if f.in_progress => "failover-in-progress",
        Some(_) => "waiting-for-sync",
    };
    out.put("master_failover_state", state);
    out.put("master_replid", Hex(&repl.replid));
    out.put("master_replid2", Hex(&repl.replid2));
    out.put("master_repl_offset", repl.offset);
    out.put("second_repl_offset", repl.second_offset.unwrap_or(-1));
    out.put("repl_backlog_active", u8::from(repl.backlog.is_some()));
    out.put("repl_backlog_size", server.conf.repl_backlog_size);
    out.put("repl_backlog_first_byte_offset", first);
    out.put("repl_backlog_histlen", histlen);
}

/// Writes a master's line about one replica. Sentinels poll these lines constantly, so this avoids
/// `std::fmt`.
fn write_replica_line(cx: &Cx<'_>, index: usize, replica: &ReplicaLink, out: &mut InfoText) {
    let lag =
        if replica.state.is_online() { cx.now.unix().saturating_sub(replica.ack_time) } else { 0 };
    out.append("slave", index);
    out.append(":ip=", replica.ip);
    out.append(",port=", replica.port);
    out.append(",state=", replica.state.text());
    out.append(",offset=", replica.ack_offset);
    out.append(",lag=", lag);
    if cx.rules.texts.two_channels {
        out.append(",type=", "replica");
    }
    out.end_line();
}

/// Writes the fields that only a replica has.
fn write_replica_fields(server: &Server, cx: &Cx<'_>, master: Addr, out: &mut InfoText) {
    let repl = &server.repl;
    let up = repl.state == LinkState::Connected;
    let seconds = |since: u64| server.unixtime.saturating_sub(since);
    let offset = if up { repl.reploff } else { repl.cached_master.map_or(1, |c| c.offset) };
    out.put("master_host", master.ip);
    out.put("master_port", master.port);
    out.put("master_link_status", if up { "up" } else { "down" });
    out.put("master_last_io_seconds_ago", if up { seconds(repl.last_io) as i64 } else { -1 });
    out.put("master_sync_in_progress", u8::from(repl.state == LinkState::Transfer));
    let read_offset = if up { repl.buffered_until() } else { None };
    out.put("slave_read_repl_offset", read_offset.unwrap_or(offset));
    out.put("slave_repl_offset", offset);
    if cx.rules.texts.two_channels {
        out.put_all([("replicas_repl_buffer_size", 0), ("replicas_repl_buffer_peak", 0)]);
    }
    if repl.state == LinkState::Transfer {
        let transfer = repl.transfer;
        let total = transfer.total.map_or(-1, |n| n as i64);
        let read = transfer.read as i64;
        out.put("master_sync_total_bytes", total);
        out.put("master_sync_read_bytes", read);
        out.put("master_sync_left_bytes", total - read);
        let share = match transfer.total {
            None => "-0.00".to_string(),
            Some(0) => "0.00".to_string(),
            Some(total) => super::storage::percentage(transfer.read, total),
        };
        out.put("master_sync_perc", share);
        out.put("master_sync_last_io_seconds_ago", seconds(repl.transfer_last_io));
    }
    if !up {
        let down_for = repl.down_since.map_or(-1, |since| seconds(since) as i64);
        out.put("master_link_down_since_seconds", down_for);
    }
    out.put("slave_priority", server.conf.replica_priority);
    out.put("slave_read_only", u8::from(server.conf.replica_read_only));
    out.put("replica_announced", u8::from(server.conf.replica_announced));
}

/// redis: roleCommand @7.0.15
pub fn role(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let repl = &server.repl;
    let Some(master) = repl.masterhost else {
        let online = repl.replicas.iter().filter(|replica| replica.state.is_online());
        let rows = online.map(|replica| {
            Value::bulks([
                replica.ip.to_string(),
                replica.port.to_string(),
                replica.ack_offset.to_string(),
            ])
        });
        let rows = Value::Array(rows.collect());
        return Ok(Value::Array(vec![Value::bulk("master"), Value::Int(repl.offset), rows]));
    };
    let state = match repl.state {
        LinkState::None => "none",
        LinkState::Connect => "connect",
        LinkState::Connecting => "connecting",
        LinkState::ReceivePing
        | LinkState::ReceiveAuth
        | LinkState::Replconf(_)
        | LinkState::ReceivePsync => "handshake",
        LinkState::Transfer => "sync",
        LinkState::Connected => "connected",
    };
    let offset = if repl.state == LinkState::Connected { repl.reploff } else { -1 };
    Ok(Value::Array(vec![
        Value::bulk("slave"),
        Value::bulk(master.ip.to_string()),
        Value::Int(master.port.into()),
        Value::bulk(state),
        Value::Int(offset),
    ]))
}
