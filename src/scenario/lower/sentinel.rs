//! Converts `[sentinel]`, which configures the sentinels either inline or through sentinel.conf
//! files.

use std::sync::Arc;

use serde_spanned::Spanned;

use super::conf::{ConfKind, NodeConfig};
use super::deploy::{START_WINDOW, in_turn};
use super::{Lower, MAX_NODES};
use crate::DEFAULT_MASTER_NAME;
use crate::schema::{self, Milliseconds};
use engine::base::{Address, tr};
use engine::params::{MonitorConf, SENTINEL_PORT, SentinelConf, ignored_sentinel_option};
use engine::redis::Addr;
use engine::redis::rules::majority;
use engine::resp::split_args;
use engine::world::plan::{Formation, NodeSpec, Place, Start};
use support::reported_by;

/// The upper limit of a master's numeric settings: a day in milliseconds.
const MAX_SETTING: i64 = 86_400_000;

/// The contents of a sentinel.conf.
#[derive(Clone)]
struct SentinelFile {
    node: NodeConfig,
    sentinel: SentinelConf,
}

/// An entry of `conf-files`.
#[derive(Clone)]
enum ListedFile {
    Valid(Box<SentinelFile>),
    /// Its errors have been reported.
    Invalid,
}

impl Lower {
    /// Adds the sentinels and returns the method used to form the deployment.
    pub(super) fn sentinels(
        &mut self,
        table: &Spanned<schema::Sentinel>,
        overrides: &[Spanned<schema::Node>],
        formation: Formation,
    ) -> Formation {
        let settings = table.get_ref();
        let first = if self.is_standalone { self.nodes.first() } else { None };
        let Some(master) = first.map(NodeSpec::addr) else {
            let help = tr!(
                "sentinels monitor a master with replicas: use [replication] instead of [cluster]",
                "哨兵监控的是主从复制，请使用 [replication]，而不是 [cluster]"
            );
            self.report(
                table.span(),
                tr!(
                    "[sentinel] needs a [replication] table",
                    "[sentinel] 需要与 [replication] 表一起使用"
                ),
                help,
            );
            return formation;
        };
        self.make_sentinels(settings, master);
        self.apply_sentinel_overrides(overrides);
        self.check_sentinels(table);
        match (formation, settings.form) {
            (Formation::Replicas, None | Some(schema::Watch::Sentinels)) => Formation::Sentinel,
            (formation, _) => formation,
        }
    }

    fn make_sentinels(&mut self, settings: &schema::Sentinel, master: Addr) {
        let files = self.sentinel_files(settings);
        let count = self.sentinel_count(settings, files.len());
        self.check_keys_beside_files(settings);
        let ips = self.ips(settings.ips.as_ref(), count);
        let monitor = self.monitor_conf(settings, master, count);
        let base = self
            .number(&settings.base_port, 1..=65_000, "base-port")
            .unwrap_or(SENTINEL_PORT.into()) as u16;
        let rules = self.rules.clone();
        let rules = self.server_rules(&rules, settings.version.as_ref(), &settings.rules);
        for i in 0..count.min(MAX_NODES) {
            let file = match in_turn(&files, i) {
                Some(ListedFile::Valid(file)) => file.overridden(settings, &monitor),
                Some(ListedFile::Invalid) => continue,
                None => SentinelFile::monitoring(monitor.clone()),
            };
            let NodeConfig { mut conf, access } = file.node;
            if !has_one_file_each(settings) {
                // Sentinels with the same address get consecutive ports.
                let before = ips.iter().take(i).filter(|&ip| Some(ip) == ips.get(i)).count();
                conf.port = base + before as u16;
            }
            self.nodes.push(NodeSpec {
                ip: ips.get(i).copied().unwrap_or(Address::LOCALHOST),
                sentinel: Some(Arc::new(file.sentinel)),
                place: Place {
                    host: in_turn(&settings.hosts, i),
                    rack: in_turn(&settings.racks, i),
                    zone: in_turn(&settings.zones, i),
                },
                start: Start::Random(START_WINDOW),
                access,
                rules: rules.clone(),
                ..NodeSpec::new(format!("s{}", i + 1), conf)
            });
        }
    }

    fn sentinel_files(&mut self, settings: &schema::Sentinel) -> Vec<ListedFile> {
        let mut noted = Vec::new();
        let mut files = Vec::new();
        for name in settings.conf_files.iter().flat_map(Spanned::get_ref) {
            files.push(match self.sentinel_file(name, &mut noted) {
                Some(file) => ListedFile::Valid(Box::new(file)),
                None => ListedFile::Invalid,
            });
        }
        files
    }

    fn sentinel_count(&mut self, settings: &schema::Sentinel, files: usize) -> usize {
        if has_one_file_each(settings) {
            return files;
        }
        self.number(&settings.sentinels, 1..=99, "sentinels").unwrap_or(3) as usize
    }

    /// Reports keys whose values follow from `conf-files`.
    fn check_keys_beside_files(&mut self, settings: &schema::Sentinel) {
        if let Some(count) = &settings.sentinels
            && has_one_file_each(settings)
        {
            self.report_conflict(count.span(), "sentinels", "conf-files");
        }
        if let Some(name) = &settings.master
            && settings.conf_files.is_some()
        {
            self.report_conflict(name.span(), "master", "conf-files");
        }
    }

    /// Applies the `[[node]]` tables of individual sentinels.
    fn apply_sentinel_overrides(&mut self, overrides: &[Spanned<schema::Node>]) {
        for table in overrides {
            let node = table.get_ref();
            let Some(name) = &node.name else { continue };
            let Some(index) = self.position_of(name.get_ref()) else {
                self.node(name);
                continue;
            };
            if node.extra {
                self.report(
                    table.span(),
                    tr!("a sentinel cannot be an extra node", "哨兵不能是额外的节点"),
                    tr!("remove `extra`", "请删除 `extra`"),
                );
            }
            self.change_node(index, node);
        }
    }

    /// Applies one of a node's `conf-lines`.
    pub(super) fn apply_sentinel_line(&mut self, index: usize, line: &Spanned<String>) {
        let words = split_args(line.get_ref()).unwrap_or_default();
        let words: Vec<String> = words.iter().map(|w| String::from_utf8_lossy(w).into()).collect();
        let is_for_sentinel = words.first().is_some_and(|w| w.eq_ignore_ascii_case("sentinel"));
        match &mut self.nodes[index].sentinel {
            Some(conf) if is_for_sentinel => match Arc::make_mut(conf).amend(&words[1..]) {
                Ok(()) => self.confs.ignored.extend(ignored_sentinel_option(&words[1])),
                Err((why, help)) => {
                    self.report(line.span(), reported_by("Redis", why), help);
                }
            },
            _ => self.report(
                line.span(),
                tr!(
                    "`conf-lines` takes only the `sentinel` lines of a sentinel",
                    "`conf-lines` 只接受哨兵的 `sentinel` 配置行"
                ),
                tr!(
                    "close all quotes, and set other directives in `config`",
                    "引号必须成对；其他配置项请写在 `config` 中"
                ),
            ),
        }
    }

    /// Converts the keys of `[sentinel]` that concern the master.
    fn monitor_conf(
        &mut self,
        settings: &schema::Sentinel,
        master: Addr,
        count: usize,
    ) -> MonitorConf {
        let name = settings.master.as_ref().map_or(DEFAULT_MASTER_NAME, |n| n.get_ref());
        let quorum =
            self.number(&settings.quorum, 1..=99, "quorum").unwrap_or(majority(count as i64));
        let mut monitor = MonitorConf::new(name, master.ip.to_string(), master.port, quorum);
        if let Some(ms) =
            self.milliseconds(&settings.down_after_milliseconds, "down-after-milliseconds")
        {
            monitor.down_after_ms = ms;
        }
        if let Some(ms) = self.milliseconds(&settings.failover_timeout, "failover-timeout") {
            monitor.failover_timeout_ms = ms;
        }
        if let Some(count) =
            self.number(&settings.parallel_syncs, 1..=MAX_SETTING, "parallel-syncs")
        {
            monitor.parallel_syncs = count;
        }
        let password = self.nodes.first().map(|n| n.conf.requirepass.clone());
        monitor.auth_pass = password.filter(|password| !password.is_empty());
        monitor
    }

    fn milliseconds(&mut self, time: &Option<Spanned<Milliseconds>>, key: &str) -> Option<i64> {
        let number = time.as_ref().map(|time| Spanned::new(time.span(), time.get_ref().0));
        self.number(&number, 1..=MAX_SETTING, key)
    }

    fn sentinel_file(
        &mut self,
        name: &Spanned<String>,
        noted: &mut Vec<String>,
    ) -> Option<SentinelFile> {
        let (shown, read) = self.try_read_conf(name, ConfKind::Sentinel)?;
        let access = self.file_access(name, &shown, &read, noted)?;
        let node = NodeConfig { conf: read.config, access };
        Some(SentinelFile { node, sentinel: read.sentinel.unwrap_or_default() })
    }
}

/// Returns whether a `[[node]]` table describes a sentinel. Sentinels are named `s1`, `s2` and so
/// on.
pub(super) fn is_sentinel(node: &Spanned<schema::Node>) -> bool {
    let number = node.get_ref().name.as_ref().and_then(|name| name.get_ref().strip_prefix('s'));
    number.is_some_and(|number| number.parse::<u8>().is_ok())
}

/// Returns whether `conf-files` decides the number of sentinels and their ports.
fn has_one_file_each(settings: &schema::Sentinel) -> bool {
    settings.conf_files.is_some() && settings.base_port.is_none()
}

impl SentinelFile {
    fn monitoring(master: MonitorConf) -> SentinelFile {
        let sentinel = SentinelConf { masters: vec![master], ..SentinelConf::default() };
        SentinelFile { node: NodeConfig::default(), sentinel }
    }

    /// Takes from `keys` the values that the scenario sets.
    fn overridden(mut self, settings: &schema::Sentinel, keys: &MonitorConf) -> SentinelFile {
        for monitor in &mut self.sentinel.masters {
            if settings.quorum.is_some() {
                monitor.quorum = keys.quorum;
            }
            if settings.down_after_milliseconds.is_some() {
                monitor.down_after_ms = keys.down_after_ms;
            }
            if settings.failover_timeout.is_some() {
                monitor.failover_timeout_ms = keys.failover_timeout_ms;
            }
            if settings.parallel_syncs.is_some() {
                monitor.parallel_syncs = keys.parallel_syncs;
            }
        }
        self
    }
}
