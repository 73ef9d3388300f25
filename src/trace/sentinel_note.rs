//! The lines that Redis Sentinel logs apart from its events.

use std::sync::Arc;

use serde::Serialize;

use super::sentinel::sentinel_name;
use super::text::{Names, Topic, sentences};
use super::{Level, LogLevel};
use crate::base::{Lang, tr};

/// A sentinel log line other than an event such as `+sdown`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum SentinelNote {
    /// The sentinel is ready to accept connections.
    Running { port: u16 },
    /// The sentinel logged its id.
    Id(Arc<str>),
    /// The configuration file was rewritten.
    Saved,
    /// Another sentinel reported in its reply which leader it voted for.
    VoteHeard { by: Arc<str>, leader: Arc<str>, epoch: u64 },
    /// The last failover attempt was too recent, so the next cannot start before `until` (Unix
    /// seconds).
    Delay { group: Arc<str>, until: u64 },
    /// SENTINEL FAILOVER was accepted.
    Manual { group: Arc<str> },
    /// SENTINEL SIMULATE-FAILURE was accepted.
    WillCrash { after_promotion: bool },
    /// The sentinel crashes, as SENTINEL SIMULATE-FAILURE requested.
    Crash,
    /// A host name could not be resolved. The lookup may have blocked the sentinel for seconds.
    /// Occurs only in logs of real sentinels.
    Unresolved {
        /// The name that could not be resolved.
        host: Arc<str>,
    },
    /// The configuration file could not be rewritten. Occurs only in logs of real sentinels.
    SaveFailed,
}

impl SentinelNote {
    pub fn topic(&self) -> Topic {
        match self {
            SentinelNote::Running { .. } | SentinelNote::Id(_) | SentinelNote::Saved => {
                Topic::Process
            }
            SentinelNote::Manual { .. } | SentinelNote::WillCrash { .. } | SentinelNote::Crash => {
                Topic::Action
            }
            SentinelNote::VoteHeard { .. } | SentinelNote::Delay { .. } => Topic::Election,
            SentinelNote::Unresolved { .. } | SentinelNote::SaveFailed => Topic::State,
        }
    }

    pub fn headline(&self, names: &impl Names) -> String {
        self.localized(names, Lang::En)
    }

    pub fn level(&self) -> Level {
        match self {
            SentinelNote::Saved | SentinelNote::Id(_) => Level::Notice,
            _ => Level::Headline,
        }
    }

    /// Returns the log line. redis: sentinel.c sentinelFlushConfig, sentinelIsRunning @7.0.15
    pub fn log_line(&self) -> (LogLevel, String) {
        let text = match self {
            SentinelNote::Running { port } => {
                return (LogLevel::Notice, format!("Running mode=sentinel, port={port}."));
            }
            SentinelNote::Saved => {
                return (LogLevel::Notice, "Sentinel new configuration saved on disk".into());
            }
            SentinelNote::Id(id) => format!("Sentinel ID is {id}"),
            SentinelNote::VoteHeard { by, leader, epoch } => {
                format!("{by} voted for {leader} {epoch}")
            }
            SentinelNote::Delay { until, .. } => {
                let at = super::log::ctime(*until);
                format!("Next failover delay: I will not start a failover before {at}")
            }
            SentinelNote::Manual { group } => {
                format!("Executing user requested FAILOVER of '{group}'")
            }
            SentinelNote::WillCrash { after_promotion: false } => {
                "Failure simulation: this Sentinel will crash after being successfully elected as \
                 failover leader"
                    .into()
            }
            SentinelNote::WillCrash { after_promotion: true } => {
                "Failure simulation: this Sentinel will crash after promoting the selected replica \
                 to master"
                    .into()
            }
            SentinelNote::Crash => "Sentinel CRASH because of SENTINEL simulate-failure".into(),
            SentinelNote::Unresolved { host } => format!("Failed to resolve hostname '{host}'"),
            SentinelNote::SaveFailed => {
                "WARNING: Sentinel was not able to save the new configuration on disk!!!".into()
            }
        };
        (LogLevel::Warning, text)
    }
}

sentences! { SentinelNote, lang names;
    Running { port } => "accepts connections on port {port}", "开始在端口 {port} 接受连接";
    Id(id) => "has the id {id}", "ID 是 {id}" [id = id.chars().take(8).collect::<String>()];
    Saved => "saves its configuration", "保存配置";
    VoteHeard { by, leader, epoch } =>
        "learns that {by} voted for {leader} in epoch {epoch}",
        "得知 {by} 在纪元 {epoch} 投票给 {leader}"
        [by = sentinel_name(by, names), leader = sentinel_name(leader, names)];
    Delay { group, until } =>
        "will not start a failover of {group} before {until}: the last attempt was too recent",
        "在 {until} 之前不再尝试 {group} 的故障转移：上次尝试才过去不久"
        [until = super::log::ctime(*until)];
    Manual { group } => "is asked for a failover of {group}", "被要求对 {group} 执行故障转移";
    WillCrash { after_promotion: false } => "will crash once it is elected", "一旦当选就崩溃";
    WillCrash { after_promotion: true } => "will crash once a replica is promoted", "一旦有从节点升为主节点就崩溃";
    Crash => "crashes, as it was told to", "按要求崩溃";
    Unresolved { host } => "cannot resolve the name {host}", "无法解析主机名 {host}";
    SaveFailed => "cannot save its configuration", "无法保存配置";
}
