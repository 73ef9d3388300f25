//! The catalogue of changes that an engineer would consider, each with what it costs. A rerun
//! decides whether one helps. The conditions here only leave out what does not apply, or is already
//! in force.

use crate::base::{Bilingual, Dur, text};
use crate::params::{AppendFsync, Config, MonitorConf};
use crate::redis::rules::Version;
use crate::redis::tools::clients::{AppSpec, ClientSpec};
use crate::scenario::vary::Setting;
use crate::world::plan::Plan;

/// Timeouts are tried this many times shorter and longer.
const TIMEOUT_FACTOR: u64 = 3;
/// A shorter timeout is rounded down to a multiple of this.
const TIMEOUT_STEP_MS: u64 = 100;
/// No shorter timeout is tried.
const MIN_TIMEOUT: Dur = Dur::ms(500);
const GIGABYTE: u64 = 1 << 30;

#[derive(Clone, Debug)]
pub(crate) struct Change {
    pub settings: Vec<Setting>,
    /// What it costs by its nature, even if the same faults do not show it.
    pub cost: Bilingual,
}

#[derive(Default)]
struct Changes {
    list: Vec<Change>,
}

impl Changes {
    fn add(&mut self, key: &str, value: impl ToString, cost: Bilingual) {
        self.add_together(vec![setting(key, value)], cost);
    }

    fn add_together(&mut self, settings: Vec<Setting>, cost: Bilingual) {
        self.list.push(Change { settings, cost });
    }
}

fn setting(key: &str, value: impl ToString) -> Setting {
    Setting { key: key.into(), value: value.to_string() }
}

/// Returns the changes for a scenario with this text and plan. If the budget is short, the first
/// ones are tried.
pub(crate) fn changes(text: &str, plan: &Plan) -> Vec<Change> {
    let servers = Vec::from_iter(plan.nodes.iter().filter(|node| node.sentinel.is_none()));
    let Some(server) = servers.first() else { return Vec::new() };
    let conf = &server.conf;
    let file: toml::Table = text.parse().unwrap_or_default();
    let sentinels = Vec::from_iter(plan.nodes.iter().filter_map(|node| node.sentinel.as_ref()));
    let mut changes = Changes::default();
    let replicas =
        if conf.cluster_enabled { replicas_per_master(&file) } else { servers.len() - 1 };
    if conf.cluster_enabled {
        changes.add_for_cluster(conf, replicas);
    } else {
        if let Some(monitor) = sentinels.first().and_then(|conf| conf.masters.first()) {
            changes.add_for_sentinels(monitor, sentinels.len());
        }
        changes.add("replicas", replicas + 1, text!("one more server", "多一台服务器"));
    }
    let app = plan.clients.iter().find_map(|client| match &client.spec {
        ClientSpec::App(app) => Some(app),
        _ => None,
    });
    if let Some(app) = app {
        changes.add_for_app(app, replicas);
    }
    changes.add_for_durability(conf, replicas);
    changes.add_for_rolling_restarts(&file);
    changes.add_for_synchronisation(conf);
    changes.add_versions(server.rules.version);
    if lists_both_sides(&file) {
        // A new node would be on neither side, and so would not meet the same faults.
        changes.list.retain(|change| !change.settings.iter().any(adds_nodes));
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

/// Returns whether a fault of the network lists the nodes on its far side.
fn lists_both_sides(file: &toml::Table) -> bool {
    let mut faults = actions(file, "cut").chain(actions(file, "slow"));
    faults.any(|(_, fault)| {
        fault.get("to").and_then(|to| to.as_array()).is_some_and(|to| to.len() > 1)
    })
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
            let time = shorter.readable();
            self.add(
                key,
                shorter,
                text!("a pause of {time} can cause a failover", "停顿 {time} 就可能引发故障转移"),
            );
        }
        self.add(
            key,
            current * TIMEOUT_FACTOR,
            text!("a dead master is noticed later", "主节点宕机后发现得更晚"),
        );
    }

    fn add_for_cluster(&mut self, conf: &Config, replicas: usize) {
        self.add_timeouts("cluster-node-timeout", Dur::ms(conf.cluster_node_timeout));
        if conf.cluster_require_full_coverage {
            self.add(
                "cluster-require-full-coverage",
                "no",
                text!("the cluster serves with keys missing", "缺少一部分键时集群照常服务"),
            );
        }
        self.add(
            "replicas-per-master",
            replicas + 1,
            text!("one more server for each master", "每个主节点多一台服务器"),
        );
        if conf.cluster_replica_validity_factor > 0 {
            self.add(
                "cluster-replica-validity-factor",
                "0",
                text!("a replica with old data can take over", "数据过旧的从节点也能接替"),
            );
        }
        if conf.cluster_replica_no_failover {
            self.add(
                "cluster-replica-no-failover",
                "no",
                text!("replicas take over unasked", "从节点会自行接替"),
            );
        }
    }

    fn add_for_sentinels(&mut self, monitor: &MonitorConf, sentinels: usize) {
        self.add_timeouts("down-after-milliseconds", Dur::ms(monitor.down_after_ms.unsigned_abs()));
        let retry = Dur::secs(10);
        if Dur::ms(monitor.failover_timeout_ms.unsigned_abs()) > retry {
            self.add(
                "failover-timeout",
                retry,
                text!("a slow failover is given up sooner", "较慢的故障转移会更早被放弃"),
            );
        }
        let majority = sentinels / 2 + 1;
        if monitor.quorum > majority as i64 {
            self.add(
                "quorum",
                majority,
                text!("fewer sentinels have to agree", "需要达成一致的哨兵更少"),
            );
        }
        self.add("sentinels", sentinels + 2, text!("two more sentinels", "多两个哨兵"));
    }

    fn add_for_app(&mut self, app: &AppSpec, replicas: usize) {
        let confirmations = app.wait.map_or(0, |(count, _)| count as usize);
        if confirmations == 0 && replicas > 0 {
            self.add(
                "client.wait",
                "1",
                text!("each write waits for a replica", "每次写入都要等从节点"),
            );
        }
        if confirmations < replicas && replicas > 1 {
            self.add(
                "client.wait",
                replicas,
                text!("each write waits for all replicas", "每次写入都要等所有从节点"),
            );
        }
        if confirmations > 0 {
            self.add(
                "client.wait",
                "off",
                text!("a failover can lose more writes", "故障转移可能丢失更多写入"),
            );
        }
        if app.rules.timeout.is_none_or(|timeout| timeout > Dur::secs(1)) {
            self.add("client.timeout", "1s", text!("slow commands fail", "慢命令会失败"));
        }
        if app.rules.name != "plain" {
            self.add(
                "client.library",
                "plain",
                text!(
                    "the client looks for the master after every failure",
                    "客户端每次失败后都要重新查找主节点"
                ),
            );
        }
    }

    fn add_for_durability(&mut self, conf: &Config, replicas: usize) {
        if conf.min_replicas_to_write > 0 {
            self.add(
                "min-replicas-to-write",
                "0",
                text!("an isolated master accepts writes", "被隔离的主节点会继续接受写入"),
            );
        } else if replicas > 0 {
            self.add_together(
                vec![setting("min-replicas-to-write", 1), setting("min-replicas-max-lag", 2)],
                text!("a master without replicas refuses writes", "没有从节点的主节点会拒绝写入"),
            );
        }
        if !conf.appendonly {
            self.add("appendonly", "yes", text!("every write goes to disk", "每次写入都要写盘"));
        }
        if conf.appendonly && conf.appendfsync == AppendFsync::Always {
            self.add(
                "appendfsync",
                "everysec",
                text!("a power loss costs the last second of writes", "断电会丢失最后一秒的写入"),
            );
        } else {
            let mut settings = Vec::new();
            if !conf.appendonly {
                settings.push(setting("appendonly", "yes"));
            }
            settings.push(setting("appendfsync", "always"));
            self.add_together(
                settings,
                text!("every write waits for the disk", "每次写入都要等磁盘"),
            );
        }
        if conf.stop_writes_on_bgsave_error && !conf.save.is_empty() {
            self.add(
                "stop-writes-on-bgsave-error",
                "no",
                text!("failed dumps go unnoticed", "快照失败不易察觉"),
            );
        }
    }

    fn add_for_rolling_restarts(&mut self, file: &toml::Table) {
        for (index, options) in actions(file, "rolling-restart") {
            let key = format!("step.{index}.do.rolling-restart");
            if options.get("handover") != Some(&true.into()) {
                self.add(
                    &format!("{key}.handover"),
                    "true",
                    text!("masters change places", "主节点会换位置"),
                );
            }
            if options.get("ready") == Some(&"ping".into()) {
                self.add(
                    &format!("{key}.ready"),
                    "in-sync",
                    text!("each step waits for a synchronisation", "每一步都要等同步完成"),
                );
            }
        }
    }

    fn add_for_synchronisation(&mut self, conf: &Config) {
        let memory = || text!("the master needs more memory", "主节点需要更多内存");
        if conf.repl_backlog_size < GIGABYTE {
            self.add("repl-backlog-size", "1gb", memory());
        }
        if conf.client_output_buffer_limit.replica.hard_bytes > 0 {
            self.add("client-output-buffer-limit", "replica 0 0 0", memory());
        }
        self.add(
            "repl-timeout",
            conf.repl_timeout.saturating_mul(10),
            text!("a dead link is noticed later", "链路断开后发现得更晚"),
        );
    }

    /// Adds the newest version of the same server.
    fn add_versions(&mut self, current: Version) {
        let mut known = Version::ALL.into_iter();
        let newest = known.rfind(|version| version.release().valkey == current.release().valkey);
        if let Some(newest) = newest.filter(|&newest| newest != current) {
            self.add("version", newest, text!("an upgrade", "需要升级"));
        }
    }
}
