//! INFO and ROLE for sentinels.

use super::{ConnId, Cx, Reply, Sentinel, Value, Words, text};
use crate::redis::sentinel::state::{InstanceFlags, Ms};
use crate::redis::server::commands::info::server::{ClientCounts, ProcessInfo, write_clients};
use crate::redis::{pubsub::Table, sentinel::HZ, server::commands::info::InfoText};

/// The sections of INFO, in the order in which they always appear.
///
/// redis: sentinelInfoCommand @7.0.15
const SECTIONS: [(&str, &str); 5] = [
    ("server", "Server"),
    ("clients", "Clients"),
    ("stats", "Stats"),
    ("cpu", "CPU"),
    ("sentinel", "Sentinel"),
];

/// INFO [section...]
///
/// redis: sentinelInfoCommand @7.0.15
/// deviates: the Stats section is incomplete, and CPU time is always zero.
pub fn info(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let asked: Vec<String> = words[1..].iter().map(|w| text(w).to_ascii_lowercase()).collect();
    let every = ["default", "all", "everything"];
    let all = asked.is_empty() || asked.iter().any(|a| every.contains(&a.as_str()));
    let mut parts = Vec::new();
    for (name, title) in
        SECTIONS.into_iter().filter(|(name, _)| all || asked.iter().any(|a| a == name))
    {
        let mut out = InfoText(format!("# {title}\r\n"));
        section(sentinel, cx, name, &mut out);
        parts.push(out.0);
    }
    Ok(Value::text(parts.join("\r\n")))
}

fn section(sentinel: &Sentinel, cx: &Cx<'_>, name: &str, out: &mut InfoText) {
    match name {
        "server" => ProcessInfo {
            mode: "sentinel",
            pid: sentinel.pid,
            run_id: &sentinel.run_id,
            port: sentinel.conf.port,
            now: cx.now.unix(),
            started: sentinel.started_unix,
            hz: sentinel.hz,
            configured_hz: HZ,
            config_file: "sentinel.conf",
        }
        .write(cx, out),
        "clients" => write_clients(
            cx,
            out,
            sentinel.clients.len(),
            0,
            sentinel.conf.maxclients,
            &ClientCounts::default(),
        ),
        "stats" => {
            out.put("total_connections_received", sentinel.total_connections);
            out.put("total_commands_processed", sentinel.total_commands);
            out.put("pubsub_channels", sentinel.pubsub.subscribed_name_count(Table::Channels));
            out.put("pubsub_patterns", sentinel.pubsub.subscribed_name_count(Table::Patterns));
        }
        "cpu" => {
            for of in [
                "sys",
                "user",
                "sys_children",
                "user_children",
                "sys_main_thread",
                "user_main_thread",
            ] {
                out.put(&format!("used_cpu_{of}"), "0.000000");
            }
        }
        _ => sentinel_section(sentinel, cx, out),
    }
}

fn sentinel_section(sentinel: &Sentinel, cx: &Cx<'_>, out: &mut InfoText) {
    let since = sentinel.tilt_start.map_or(-1, |start| (cx.now.ms() as Ms - start) / 1000);
    let failures =
        u8::from(sentinel.crash_after_election) + 2 * u8::from(sentinel.crash_after_promotion);
    out.put("sentinel_masters", sentinel.group_order.len());
    out.put("sentinel_tilt", u8::from(sentinel.is_in_tilt()));
    out.put("sentinel_tilt_since_seconds", since);
    out.put("sentinel_running_scripts", 0);
    out.put("sentinel_scripts_queue_length", 0);
    out.put("sentinel_simulate_failure_flags", failures);
    for (i, &group_id) in sentinel.group_order.iter().enumerate() {
        let group = &sentinel.groups[group_id];
        let master = sentinel.master(group_id);
        let status = if master.has_any(InstanceFlags::O_DOWN) {
            "odown"
        } else if master.has_any(InstanceFlags::S_DOWN) {
            "sdown"
        } else {
            "ok"
        };
        let name = &group.name;
        let addr = master.addr;
        let slaves = group.replicas.len();
        let voters = group.voters();
        let fields = format!(
            "name={name},status={status},address={addr},slaves={slaves},sentinels={voters}"
        );
        out.put(&format!("master{i}"), fields);
    }
}

/// redis: sentinelRoleCommand @7.0.15
pub fn role(sentinel: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, _: &Words) -> Reply {
    let names =
        sentinel.group_order.iter().map(|&group_id| sentinel.groups[group_id].name.to_string());
    Ok(Value::Array(vec![Value::bulk("sentinel"), Value::bulks(names)]))
}
