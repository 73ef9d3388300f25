//! The sentinels of a draft.

use super::{Directives, Remarks};
use crate::DEFAULT_MASTER_NAME;
use engine::base::tr;
use engine::params::{MonitorConf, SentinelConf};
use engine::redis::rules::{Version, majority};
use support::lookalike;

const MAX_QUORUM: i64 = 99;

#[derive(Clone, Debug)]
pub struct Sentinels {
    pub count: usize,
    pub monitor: MonitorConf,
    pub version: Option<Version>,
    /// Each sentinel, if they are known one by one.
    pub own: Vec<OwnSentinel>,
    pub hosts: Vec<String>,
    /// Whether nobody has chosen the quorum.
    pub has_default_quorum: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnSentinel {
    pub conf: SentinelConf,
    pub version: Version,
    pub config: Directives,
}

impl Sentinels {
    /// The numeric settings for a master, by their names in a sentinel's replies.
    pub const NUMBERS: [&str; 4] =
        ["quorum", "down-after-milliseconds", "failover-timeout", "parallel-syncs"];

    /// Returns sentinels with the default settings, whose quorum is a majority.
    pub fn new(count: usize) -> Sentinels {
        let monitor =
            MonitorConf::new(DEFAULT_MASTER_NAME, String::new(), 0, majority(count as i64));
        Sentinels {
            count,
            monitor,
            version: None,
            own: Vec::new(),
            hosts: Vec::new(),
            has_default_quorum: false,
        }
    }

    /// Sets one of [`Sentinels::NUMBERS`]. Returns false if a scenario cannot have this value.
    pub fn set_number(&mut self, setting: &str, number: i64) -> bool {
        const DAY_MS: i64 = 86_400_000;
        let monitor = &mut self.monitor;
        match (setting, number) {
            ("quorum", 1..=MAX_QUORUM) => monitor.quorum = number,
            ("down-after-milliseconds", 1..=DAY_MS) => monitor.down_after_ms = number,
            ("failover-timeout", 1..=DAY_MS) => monitor.failover_timeout_ms = number,
            ("parallel-syncs", 1..=DAY_MS) => monitor.parallel_syncs = number,
            _ => return false,
        }
        true
    }

    /// Adds the next sentinel, which has the numbers of `monitor`. Those of the first one become
    /// the common ones.
    pub fn add_own(&mut self, monitor: &MonitorConf, version: Version) {
        let own = MonitorConf {
            quorum: monitor.quorum.min(MAX_QUORUM),
            down_after_ms: monitor.down_after_ms,
            failover_timeout_ms: monitor.failover_timeout_ms,
            parallel_syncs: monitor.parallel_syncs,
            ..self.monitor.clone()
        };
        if self.own.is_empty() {
            self.monitor = own.clone();
            self.version = Some(version);
        }
        let conf = SentinelConf { masters: vec![own], ..SentinelConf::default() };
        self.own.push(OwnSentinel { conf, version, config: Directives::new() });
    }

    /// Sets the master's name, or says in `remarks` that a scenario cannot have it.
    pub fn set_name(&mut self, name: &str, remarks: &mut Remarks) {
        let is_plain = |c: char| c.is_ascii_graphic() || c.is_alphanumeric();
        if !name.is_empty() && name.chars().all(is_plain) && lookalike::first(name).is_none() {
            self.monitor.name = name.into();
            return;
        }
        remarks.assume(tr!(
            "The master is called `{DEFAULT_MASTER_NAME}`, because its name cannot be read.",
            "无法读取主节点的名称，因此使用 `{DEFAULT_MASTER_NAME}`。"
        ));
    }
}
