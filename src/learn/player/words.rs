//! Translations of terms that other modules define.

use engine::base::{Localized, localized};
use engine::world::probe::view::HealthLevel;

pub const fn health(level: HealthLevel) -> Localized {
    match level {
        HealthLevel::Healthy => localized("healthy", "健康"),
        HealthLevel::Degraded => localized("degraded", "降级"),
        HealthLevel::Unhealthy => localized("unhealthy", "不健康"),
    }
}

/// Returns the heading for a folder of built-in scenarios.
pub(crate) fn folder_heading(name: &str) -> Option<Localized> {
    Some(match name {
        "lessons" => localized("Lessons", "课程"),
        "cluster" => localized("Cluster: failures, partitions, members", "集群：故障、分区、成员"),
        "operations" => {
            localized("Operations: grow, move slots, back up", "运维：扩容、迁移槽、备份")
        }
        "replication" => localized("Replication and files on disk", "复制与磁盘文件"),
        "incidents" => localized("Incidents: how writes are lost", "事故：写入是怎样丢失的"),
        "sentinel" => localized("Sentinel", "哨兵"),
        "hunt" => localized("Clusters for finding bugs automatically", "用于自动查找缺陷的集群"),
        "debates" => localized("Questions that maintainers argue about", "维护者争论的问题"),
        "regressions" => localized("Rare bugs, kept as tests", "罕见的缺陷，留作测试"),
        _ => return None,
    })
}

/// Whether the lists of the player show a folder. A search also finds those of the maintainers.
pub(crate) fn is_listed(folder: &str) -> bool {
    !matches!(folder, "hunt" | "debates" | "regressions")
}
