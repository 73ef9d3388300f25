//! The catalogue of changes that an engineer would consider. Reruns show what each one
//! does. The conditions here only leave out what does not apply, or is already in force.

use std::fmt;

use engine::base::{Bilingual, Dur, text};
use engine::params::{AppendFsync, Config, MonitorConf};
use engine::redis::rules::{Rules, Version};
use engine::redis::tools::clients::{AppSpec, ClientSpec};
use engine::rerun::HarmKind::{
    self, Downtime, LostData, LostWrites, NoRecovery, OutOfSync, Slots, StuckClient,
};
use engine::world::plan::{NodeSpec, Plan};
use scenario::{Setting, same_places_by_rule};

/// Timeouts are tried this many times shorter and longer.
const TIMEOUT_FACTOR: u64 = 3;
/// A shorter timeout is rounded down to a multiple of this.
const TIMEOUT_STEP_MS: u64 = 100;
/// No shorter timeout is tried.
const MIN_TIMEOUT: Dur = Dur::ms(500);
/// A master hands over this long before it is stopped, which is enough for sentinels too.
const HANDOVER_LEAD: Dur = Dur::secs(3);
const GIGABYTE: u64 = 1 << 30;

#[derive(Clone, Debug)]
pub struct Change {
    pub settings: Vec<Setting>,
    /// The harm that it most likely reduces. This only decides what a small budget is spent on.
    pub aim: HarmKind,
    /// What people see instead of settings that are hard to read.
    pub title: Option<Bilingual>,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(title) = &self.title {
            return title.fmt(f);
        }
        f.write_str(&Vec::from_iter(self.settings.iter().map(ToString::to_string)).join(" "))
    }
}

#[derive(Default)]
struct Changes {
    list: Vec<Change>,
    /// The setting that adds a replica, if masters have only one.
    second_replica: Option<Setting>,
}

impl Changes {
    fn add(&mut self, key: &str, value: impl ToString, aim: HarmKind) {
        self.add_together(vec![setting(key, value)], aim);
    }

    /// Adds a change with which a master needs a replica, also after a failover. It is also tried
    /// alone, because a new replica may not be possible, or may stand in the wrong place.
    fn add_needing_a_replica(&mut self, settings: Vec<Setting>) {
        if let Some(replica) = self.second_replica.clone() {
            self.add_together([settings.clone(), vec![replica]].concat(), LostWrites);
        }
        self.add_together(settings, LostWrites);
    }

    fn add_together(&mut self, settings: Vec<Setting>, aim: HarmKind) {
        self.list.push(Change { settings, aim, title: None });
    }
}

fn setting(key: &str, value: impl ToString) -> Setting {
    Setting { key: key.into(), value: value.to_string() }
}

/// Returns the changes for a scenario with this text and plan.
pub fn changes(text: &str, plan: &Plan) -> Vec<Change> {
    let servers = Vec::from_iter(plan.nodes.iter().filter(|node| node.sentinel.is_none()));
    let Some(server) = servers.first() else { return Vec::new() };
    let conf = &server.conf;
    let file: toml::Table = text.parse().unwrap_or_default();
    let sentinels = Vec::from_iter(plan.nodes.iter().filter_map(|node| node.sentinel.as_ref()));
    let mut changes = Changes::default();
    let replicas =
        if conf.cluster_enabled { replicas_per_master(&file) } else { servers.len() - 1 };
    if replicas == 1 {
        let key = if conf.cluster_enabled { "replicas-per-master" } else { "replicas" };
        changes.second_replica = Some(setting(key, 2));
    }
    if conf.cluster_enabled {
        changes.add_for_cluster(conf, replicas);
    } else {
        if let Some(monitor) = sentinels.first().and_then(|conf| conf.masters.first()) {
            changes.add_for_sentinels(monitor, sentinels.len());
        }
        changes.add("replicas", replicas + 1, NoRecovery);
        changes.add_for_connections(&file, plan);
    }
    let app = plan.clients.iter().find_map(|client| match &client.spec {
        ClientSpec::App(app) => Some(app),
        _ => None,
    });
    if let Some(app) = app {
        changes.add_for_app(app, replicas);
    }
    if conf.save.is_empty() && !conf.appendonly {
        changes.add("save", "60 1", LostData);
    }
    changes.add_for_durability(conf, replicas);
    changes.add_for_rolling_restarts(&file);
    changes.add_for_planned_stops(&file, plan, server);
    changes.add_for_synchronisation(conf);
    changes.add_version(&servers);
    if lists_both_sides(&file) {
        // A new node would be on neither side, and so would not meet the same faults.
        changes.list.retain(|change| !change.settings.iter().any(adds_nodes));
    }
    let rule = same_places_by_rule(&file, plan);
    for change in changes.list.iter_mut().filter(|change| change.settings.iter().any(adds_nodes)) {
        change.settings.extend(rule.clone());
    }
    changes.list
}

fn adds_nodes(setting: &Setting) -> bool {
    matches!(setting.key.as_str(), "replicas" | "replicas-per-master" | "sentinels")
}

fn replicas_per_master(file: &toml::Table) -> usize {
    let given = file.get("cluster").and_then(|table| table.get("replicas-per-master"));
    given.and_then(toml::Value::as_integer).unwrap_or(1) as usize
}

/// Returns the name or the index by which a setting finds each `[[client]]`, with its first client.
fn client_tables<'a>(file: &toml::Table, plan: &'a Plan) -> Vec<(String, &'a ClientSpec)> {
    let tables = file.get("client").and_then(toml::Value::as_array).into_iter().flatten();
    let mut found = Vec::new();
    let mut first = 0;
    for (index, table) in tables.enumerate() {
        let Some(client) = plan.clients.get(first) else { break };
        let name = table.get("name").and_then(toml::Value::as_str);
        found.push((name.map_or(index.to_string(), String::from), &client.spec));
        first += table.get("count").and_then(toml::Value::as_integer).unwrap_or(1) as usize;
    }
    found
}

/// Returns the command with which a master hands over, as the keys of `do.command`.
fn handover_command(plan: &Plan, master: &NodeSpec) -> Option<String> {
    if master.conf.cluster_enabled {
        return Some(format!(r#"node="replica of {}",run="CLUSTER FAILOVER""#, master.name));
    }
    let sentinel = plan.nodes.iter().find(|node| node.sentinel.is_some())?;
    let [group] = &sentinel.sentinel.as_ref()?.masters[..] else { return None };
    let is_master = master.sentinel.is_none() && master.conf.replicaof.is_none();
    is_master.then(|| format!(r#"node="{}",run="SENTINEL FAILOVER {}""#, sentinel.name, group.name))
}

/// Returns whether a fault of the network lists the nodes on its far side.
fn lists_both_sides(file: &toml::Table) -> bool {
    let mut faults = actions(file, "cut").chain(actions(file, "slow"));
    faults.any(|(_, fault)| fault.get("to").is_some())
}

/// Returns the options of each action of one kind, with the index of its step.
fn actions<'a>(
    file: &'a toml::Table,
    kind: &str,
) -> impl Iterator<Item = (usize, &'a toml::Value)> {
    let steps = file.get("step").and_then(toml::Value::as_array).into_iter().flatten();
    steps.enumerate().filter_map(move |(index, step)| Some((index, step.get("do")?.get(kind)?)))
}

impl Changes {
    fn add_timeouts(&mut self, key: &str, current: Dur) {
        let shorter_ms = current.as_ms() / TIMEOUT_FACTOR;
        let shorter = Dur::ms(shorter_ms - shorter_ms % TIMEOUT_STEP_MS).max(MIN_TIMEOUT);
        if shorter < current {
            self.add(key, shorter, Downtime);
        }
        self.add(key, current * TIMEOUT_FACTOR, LostWrites);
    }

    fn add_for_cluster(&mut self, conf: &Config, replicas: usize) {
        self.add_timeouts("cluster-node-timeout", Dur::ms(conf.cluster_node_timeout));
        if conf.cluster_require_full_coverage {
            self.add("cluster-require-full-coverage", "no", Slots);
        }
        self.add("replicas-per-master", replicas + 1, NoRecovery);
        if conf.cluster_replica_validity_factor > 0 {
            self.add("cluster-replica-validity-factor", "0", NoRecovery);
        }
        if conf.cluster_replica_no_failover {
            self.add("cluster-replica-no-failover", "no", NoRecovery);
        }
    }

    fn add_for_sentinels(&mut self, monitor: &MonitorConf, sentinels: usize) {
        self.add_timeouts("down-after-milliseconds", Dur::ms(monitor.down_after_ms.unsigned_abs()));
        let retry = Dur::secs(10);
        if Dur::ms(monitor.failover_timeout_ms.unsigned_abs()) > retry {
            self.add("failover-timeout", retry, Downtime);
        }
        let majority = sentinels / 2 + 1;
        if monitor.quorum > majority as i64 {
            self.add("quorum", majority, NoRecovery);
        }
        self.add("sentinels", sentinels + 2, NoRecovery);
    }

    fn add_for_app(&mut self, app: &AppSpec, replicas: usize) {
        let confirmations = app.wait.map_or(0, |(count, _)| count as usize);
        if confirmations == 0 && replicas > 0 {
            self.add_needing_a_replica(vec![setting("client.wait", 1)]);
        }
        if confirmations > 0 {
            self.add("client.wait", "off", StuckClient);
        }
        if app.rules.timeout.is_none_or(|timeout| timeout > Dur::secs(1)) {
            self.add("client.timeout", "1s", StuckClient);
        }
    }

    /// Adds the ways in which applications leave a former master sooner.
    fn add_for_connections(&mut self, file: &toml::Table, plan: &Plan) {
        let tables = client_tables(file, plan);
        let mut add = |key: &str, value: &str, needs_it: fn(&AppSpec) -> bool| {
            let mut settings = Vec::new();
            for (name, spec) in &tables {
                if matches!(spec, ClientSpec::App(app) if needs_it(app)) {
                    settings.push(setting(&format!("client.{name}.{key}"), value));
                }
            }
            // Under sentinels, drills add clients, which a setting for all would change too.
            if settings.len() == tables.len() && !settings.is_empty() && !plan.has_sentinels() {
                settings = vec![setting(&format!("client.{key}"), value)];
            }
            if !settings.is_empty() {
                self.add_together(settings, StuckClient);
            }
        };
        add("reconnect-on-readonly", "true", AppSpec::stays_on_replica);
        add("endpoint.closes-connections", "true", |app| {
            app.endpoint.is_some_and(|endpoint| !endpoint.closes_connections)
        });
        add("endpoint.moves-after", "1s", |app| {
            app.endpoint.is_some_and(|endpoint| endpoint.moves_after > Dur::secs(1))
        });
        add("connect-timeout", "1s", |app| {
            let is_slow = app.rules.connect_timeout.is_none_or(|time| time > Dur::secs(1));
            app.endpoint.is_some() && is_slow
        });
    }

    fn add_for_durability(&mut self, conf: &Config, replicas: usize) {
        if conf.min_replicas_to_write > 0 {
            self.add("min-replicas-to-write", "0", Downtime);
        } else if replicas > 0 {
            self.add_needing_a_replica(vec![
                setting("min-replicas-to-write", 1),
                setting("min-replicas-max-lag", 2),
            ]);
        }
        if !conf.appendonly {
            self.add("appendonly", "yes", LostData);
        }
        if conf.appendonly && conf.appendfsync == AppendFsync::Always {
            self.add("appendfsync", "everysec", StuckClient);
        } else {
            let mut settings = Vec::new();
            if !conf.appendonly {
                settings.push(setting("appendonly", "yes"));
            }
            settings.push(setting("appendfsync", "always"));
            self.add_together(settings, LostData);
        }
        if conf.stop_writes_on_bgsave_error && !conf.save.is_empty() {
            self.add("stop-writes-on-bgsave-error", "no", NoRecovery);
        }
    }

    fn add_for_rolling_restarts(&mut self, file: &toml::Table) {
        for (index, options) in actions(file, "rolling-restart") {
            let key = format!("step.{index}.do.rolling-restart");
            if options.get("handover") != Some(&true.into()) {
                self.add(&format!("{key}.handover"), "true", Downtime);
            }
            if options.get("ready") == Some(&"ping".into()) {
                self.add(&format!("{key}.ready"), "in-sync", Downtime);
            }
        }
    }

    /// Adds the ways to replace a master before SIGTERM ends it.
    fn add_for_planned_stops(&mut self, file: &toml::Table, plan: &Plan, server: &NodeSpec) {
        let has_stops = actions(file, "stop").chain(actions(file, "rolling-restart")).count() > 0;
        let can_hand_over = server.conf.cluster_enabled && server.rules.replication.hands_over;
        if has_stops && can_hand_over && !server.conf.shutdown_on_sigterm.contains("failover") {
            self.add("shutdown-on-sigterm", "failover", Downtime);
        }
        let Some(steps) = file.get("step").and_then(toml::Value::as_array) else { return };
        for (index, victim) in actions(file, "stop") {
            let at = steps[index].get("at").and_then(|at| Dur::parse(at.as_str()?).ok());
            let node = plan.nodes.iter().find(|node| victim.as_str() == Some(&node.name));
            let (Some(at), Some(node)) = (at, node) else { continue };
            let Some(command) = handover_command(plan, node) else { continue };
            let before = at.saturating_sub(HANDOVER_LEAD);
            let step = format!(r#"{{at="{before}",do.command={{{command}}}}}"#);
            self.list.push(Change {
                settings: vec![setting(&format!("step.{}", steps.len()), step)],
                aim: Downtime,
                title: Some(text!("{} hands over first", "{} 先移交主节点角色", node.name)),
            });
        }
    }

    fn add_for_synchronisation(&mut self, conf: &Config) {
        if conf.repl_backlog_size < GIGABYTE {
            self.add("repl-backlog-size", "1gb", OutOfSync);
        }
        if conf.client_output_buffer_limit.replica.hard_bytes > 0 {
            self.add("client-output-buffer-limit", "replica 0 0 0", OutOfSync);
        }
        self.add("repl-timeout", conf.repl_timeout.saturating_mul(10), OutOfSync);
    }

    /// Adds the newest confirmed version of the first server, if that is an upgrade and can load
    /// the dumps of all servers.
    fn add_version(&mut self, servers: &[&NodeSpec]) {
        let current = servers[0].rules.version;
        let newest = Version::ALL.into_iter().rfind(|version| {
            version.release().valkey == current.release().valkey && !version.is_unconfirmed()
        });
        let Some(newest) = newest.filter(|&newest| newest > current) else { return };
        let rules = Rules::of(newest);
        let mut formats = servers.iter().map(|server| server.rules.version.dump_format());
        if formats.all(|format| format.is_read_by(&rules, &Config::default())) {
            self.add("version", newest, Slots);
        }
    }
}
