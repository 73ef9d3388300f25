//! The reasons to refuse writes that a server's INFO shows.

use crate::what_if::evidence::{Eviction, Fields, Role};
use engine::base::tr;
use engine::service::Refusal;
use support::size;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Symptom {
    Loading,
    OutOfMemory,
    DiskError,
    TooFewReplicas,
    PendingFailover,
    Paused,
}

impl Symptom {
    /// Returns why the server refuses writes, or would as a master.
    pub fn of(fields: &Fields) -> Option<Symptom> {
        // A failed dump only stops writes with some settings, so it takes an error to be sure.
        let has_misconf = fields.flag("rdb_last_bgsave_status") == Some(false)
            && fields.contains_key("errorstat_MISCONF");
        let replicas = fields.count("min_slaves_good_slaves");
        // INFO only counts them if the setting is at least 1.
        let needed = fields.count("min-replicas-to-write").unwrap_or(1);
        let lacks_replicas = replicas.is_some_and(|replicas| replicas < needed);
        if fields.flag("loading") == Some(true) {
            Some(Symptom::Loading)
        } else if share_over_limit(fields).is_some() && !can_evict(fields) {
            Some(Symptom::OutOfMemory)
        } else if fields.flag("aof_last_write_status") == Some(false) || has_misconf {
            Some(Symptom::DiskError)
        } else if fields.role() == Some(Role::Master) && lacks_replicas {
            Some(Symptom::TooFewReplicas)
        } else if fields.flag("master_failover_state") == Some(true) {
            Some(Symptom::PendingFailover)
        } else if fields.flag("paused_actions") == Some(true) {
            Some(Symptom::Paused)
        } else {
            None
        }
    }

    /// Returns the code of the error that a write gets. `None` if it only waits.
    pub fn code(self) -> Option<&'static str> {
        match self {
            Symptom::Loading => Refusal::Loading.code(),
            Symptom::OutOfMemory => Refusal::OutOfMemory.code(),
            Symptom::DiskError => Refusal::DiskError.code(),
            Symptom::TooFewReplicas => Refusal::TooFewReplicas.code(),
            Symptom::PendingFailover | Symptom::Paused => None,
        }
    }

    /// Describes the symptom of the server with these fields, without a full stop. `None` if it is
    /// [known trouble](super::known).
    pub fn describe(self, name: &str, fields: &Fields) -> Option<String> {
        Some(match self {
            Symptom::Loading => match fields.text("loading_loaded_perc") {
                Some(part) => {
                    tr!("{name} is loading its data ({part}%)", "{name} 正在加载数据（{part}%）")
                }
                None => tr!("{name} is loading its data", "{name} 正在加载数据"),
            },
            Symptom::OutOfMemory => {
                let usage = describe_memory(fields);
                tr!("{name} is out of memory: {usage}", "{name} 内存已满：{usage}")
            }
            Symptom::DiskError => tr!("writes to disk fail on {name}", "{name} 写磁盘失败"),
            Symptom::TooFewReplicas => {
                let good = fields.text("min_slaves_good_slaves").unwrap_or("?");
                let needed = fields.text("min-replicas-to-write").unwrap_or("≥ 1");
                tr!(
                    "{name} has too few replicas in sync: {good}, with min-replicas-to-write {needed}",
                    "{name} 保持同步的从节点太少：只有 {good} 个，而 min-replicas-to-write 为 {needed}"
                )
            }
            Symptom::PendingFailover | Symptom::Paused => return None,
        })
    }
}

pub(super) fn describe_memory(fields: &Fields) -> String {
    let used = size(fields.count("used_memory").unwrap_or(0));
    let limit = size(fields.count("maxmemory").unwrap_or(0));
    let policy = fields.text("maxmemory_policy").unwrap_or("?");
    tr!(
        "it uses {used}, with maxmemory {limit} and {policy}",
        "已用 {used}，maxmemory 为 {limit}，策略为 {policy}"
    )
}

/// Returns the percentage of a server's memory that is above its limit. `None` if none is.
pub(super) fn share_over_limit(fields: &Fields) -> Option<u64> {
    let limit = fields.count("maxmemory").unwrap_or(0);
    let uncounted = fields.count("mem_not_counted_for_evict").unwrap_or(0);
    let used = fields.count("used_memory").unwrap_or(0).saturating_sub(uncounted);
    (limit > 0 && used > limit).then(|| (used - limit).saturating_mul(100) / used)
}

pub(super) fn can_evict(fields: &Fields) -> bool {
    match fields.eviction() {
        Some(Eviction::Nothing) => false,
        Some(Eviction::Expiring) => {
            fields.numbered("db").values().any(|database| database.count("expires") != Some(0))
        }
        Some(Eviction::Any) | None => true,
    }
}
