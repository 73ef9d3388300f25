//! The built-in lessons as a course: the sections of the textbook chapter, and a core path.

use engine::base::{Localized, localized, tr};

/// The number of the first lesson of each section, and its heading.
const SECTIONS: [(u32, Localized); 7] = [
    (1, localized("5.1 Why a cluster", "5.1 Redis 集群概述")),
    (3, localized("5.2 Deploying a cluster", "5.2 Redis Cluster 部署")),
    (6, localized("5.3 Sharding the data", "5.3 集群数据分片")),
    (9, localized("5.4 Operating a cluster", "5.4 集群操作与管理")),
    (13, localized("5.5 High availability with Sentinel", "5.5 Redis Sentinel 高可用")),
    (17, localized("5.6 Handling failures", "5.6 集群故障处理")),
    (23, localized("The whole chapter", "全章综合")),
];

/// The words that find each lesson, besides those of its title and its section's heading.
const TOPICS: [&str; 23] = [
    "introduction basics standalone single point of failure maxmemory persistence AOF 入门 单点故障 内存 持久化 必要性",
    "architecture basics master replica replication shard bus failover 架构 入门 主从复制 主节点 从节点 故障转移",
    "configuration setup redis.conf nodes.conf CLUSTERDOWN 配置 准备",
    "setup 创建集群 手动创建",
    "redis-trib.rb gossip MEET ADDSLOTS REPLICATE 工具 手动创建",
    "CRC16 KEYSLOT hashing 16384 槽位",
    "redirection READONLY 数据分布策略 重定向",
    "hashtag hot shard hot key MGET MSET multi-key 热点 多键",
    "CLUSTER INFO health check status 集群状态",
    "add-node scaling scale out grow rebalance 扩容 节点管理",
    "resharding migration MIGRATE ASK SETSLOT scaling 扩容 节点管理",
    "maintenance handover switchover FORCE TAKEOVER 主从切换 维护 节点管理",
    "failover SDOWN ODOWN down-after-milliseconds leader election 架构 故障转移 选举 主观下线 客观下线",
    "deployment configuration sentinel.conf discovery hello 哨兵部署 配置",
    "votes leader election CKQUORUM 哨兵 法定人数 投票 选举",
    "discovery 哨兵客户端",
    "PFAIL cluster-node-timeout gossip heartbeat PING 心跳 超时 下线",
    "votes epoch cluster-node-timeout 投票 纪元 主从切换",
    "CLUSTERDOWN cluster-require-full-coverage recovery 故障恢复",
    "split brain network data loss consistency min-replicas-to-write 脑裂 数据丢失 一致性",
    "replication lag consistency durability data loss 主从复制 延迟 数据丢失 一致性",
    "persistence RDB AOF BGSAVE snapshot recovery 持久化 快照 策略",
    "test quiz summary troubleshooting 总结 测验 排查",
];

/// The lessons for one sitting. Each section has at least one.
const CORE: [u32; 9] = [2, 4, 6, 7, 11, 13, 17, 18, 20];
/// An estimate for reading a lesson, answering its questions and doing its exercise.
const MINUTES_PER_LESSON: usize = 10;
pub const CORE_SIGN: char = '★';

/// Returns the heading of the section that a lesson is in.
pub fn section_of(lesson: u32) -> Localized {
    let begun = SECTIONS.partition_point(|(first, _)| *first <= lesson);
    let (_, heading) = SECTIONS[begun.saturating_sub(1)];
    heading
}

/// Returns the words for what a built-in lesson is about, in both languages.
pub fn topics(lesson: u32) -> String {
    let Localized { en, zh } = section_of(lesson);
    let own = TOPICS.get((lesson as usize).saturating_sub(1)).unwrap_or(&"");
    format!("{own} {en} {zh}")
}

pub fn begins_section(lesson: u32) -> bool {
    SECTIONS.iter().any(|(first, _)| *first == lesson)
}

pub fn is_core(lesson: u32) -> bool {
    CORE.contains(&lesson)
}

/// Returns the first lesson of the core path that comes after this one.
pub fn next_core(lesson: u32) -> Option<u32> {
    CORE.into_iter().find(|core| *core > lesson)
}

/// Returns the line that explains [`CORE_SIGN`].
pub fn core_legend() -> String {
    let count = CORE.len();
    let minutes = count * MINUTES_PER_LESSON;
    tr!(
        "{CORE_SIGN} the core path: {count} lessons, about {minutes} minutes",
        "{CORE_SIGN} 核心路线：{count} 节课，约 {minutes} 分钟"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_lesson_is_in_the_section_that_its_file_names() {
        for (name, scenario) in crate::built_in_lessons() {
            let lesson = scenario.lesson.expect("a lesson");
            let heading = section_of(lesson.order).en;
            let spans_sections = lesson.chapter.contains('-');
            assert_eq!(heading.starts_with(&lesson.chapter[..3]), !spans_sections, "{name}");
        }
    }

    #[test]
    fn the_core_path_visits_all_six_sections() {
        let mut sections = CORE.map(|lesson| section_of(lesson).en).to_vec();
        sections.dedup();
        assert_eq!(sections, SECTIONS.map(|(_, heading)| heading.en)[..6]);
    }
}
