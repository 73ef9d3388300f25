//! INFO and ROLE for sentinels.

use super::{ConnId, Cx, Reply, Sentinel, Value, Words, text};
use crate::redis::sentinel::state::{InstanceFlags, Ms};
use crate::redis::server::commands::info::server::{Held, Process, write_clients};
use crate::redis::{pubsub::Table, sentinel::HZ, server::commands::info::Fields};

/// The sections of INFO, in the order in which they always appear. redis:
/// sentinelInfoCommand @7.0.15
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
pub fn info(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let asked: Vec<String> = words[1..].iter().map(|w| text(w).to_ascii_lowercase()).collect();
    let every = ["default", "all", "everything"];
    let all = asked.is_empty() || asked.iter().any(|a| every.contains(&a.as_str()));
    let mut parts = Vec::new();
    for (name, title) in
        SECTIONS.into_iter().filter(|(name, _)| all || asked.iter().any(|a| a == name))
    {
        let mut out = Fields(format!("# {title}\r\n"));
        section(s, cx, name, &mut out);
        parts.push(out.0);
    }
    Some(Value::bulk(parts.join("\r\n")))
}

fn section(s: &Sentinel, cx: &Cx<'_>, name: &str, out: &mut Fields) {
    match name {
        "server" => Process {
            mode: "sentinel",
            pid: s.pid,
            run_id: &s.run_id,
            port: s.conf.port,
            now: cx.now.unix(),
            started: s.started_unix,
            hz: s.hz,
            configured_hz: HZ,
            config_file: "sentinel.conf",
        }
        .write(cx, out),
        "clients" => {
            write_clients(cx, out, s.clients.len(), 0, s.conf.maxclients, &Held::default())
        }
        "stats" => {
            out.put("total_connections_received", s.connections);
            out.put("total_commands_processed", s.commands);
            out.put("pubsub_channels", s.pubsub.total(Table::Channels));
            out.put("pubsub_patterns", s.pubsub.total(Table::Patterns));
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
        _ => sentinel(s, cx, out),
    }
}

fn sentinel(s: &Sentinel, cx: &Cx<'_>, out: &mut Fields) {
    let since = s.tilt_start.map_or(-1, |start| (cx.now.ms() as Ms - start) / 1000);
    let failures = u8::from(s.crash_after_election) + 2 * u8::from(s.crash_after_promotion);
    out.put("sentinel_masters", s.order.len());
    out.put("sentinel_tilt", u8::from(s.is_in_tilt()));
    out.put("sentinel_tilt_since_seconds", since);
    out.put("sentinel_running_scripts", 0);
    out.put("sentinel_scripts_queue_length", 0);
    out.put("sentinel_simulate_failure_flags", failures);
    for (i, &g) in s.order.iter().enumerate() {
        let group = &s.groups[g];
        let master = s.master(g);
        let status = if master.is(InstanceFlags::O_DOWN) {
            "odown"
        } else if master.is(InstanceFlags::S_DOWN) {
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
pub fn role(s: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, _: &Words) -> Reply {
    let names = s.order.iter().map(|&g| s.groups[g].name.to_string());
    Some(Value::Array(vec![Value::bulk("sentinel"), Value::bulks(names)]))
}
