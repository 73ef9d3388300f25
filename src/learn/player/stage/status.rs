//! The state of the whole deployment in a word or two.

use super::{Scene, Span};
use crate::player::{ink::Ink, words};
use engine::base::{localized, tr};
use engine::world::probe::view::HealthLevel;

impl Scene<'_> {
    pub fn status(&self) -> Vec<Span> {
        let mut spans = vec![self.main_status()];
        let lost = self.totals.lost();
        if lost > 0 {
            let en = if lost == 1 { "write" } else { "writes" };
            let writes = localized(en, "条写入").get();
            let text = tr!("{lost} {writes} lost", "丢失 {lost} {writes}");
            spans.push(Span::new(text, Ink::Bad));
        }
        spans
    }

    fn main_status(&self) -> Span {
        let is_missing = |node: &usize| !self.is_responsive(*node) && self.was_started(*node);
        let missing = self.node_hosts().filter(is_missing).count();
        if self.is_partitioned() {
            return Span::new(tr!("partitioned", "网络分区"), Ink::Warn);
        }
        if self.is_cluster() && self.shards().is_empty() && missing == 0 {
            return Span::new(tr!("no cluster yet", "尚未组成集群"), Ink::Faint);
        }
        if self.world.servers().any(|(_, server)| server.is_out_of_memory()) {
            return Span::new(tr!("memory full", "内存已满"), Ink::Bad);
        }
        if self.service.has_two_masters() {
            return Span::new(tr!("two masters", "两个主节点"), Ink::Bad);
        }
        if self.is_only_migration_broken() {
            return Span::new(tr!("new keys fail", "新键写不进"), Ink::Bad);
        }
        // A node that has not joined yet reports a failure, although the cluster works.
        let is_working = self.is_cluster() && self.service.is_up();
        let level = if is_working { HealthLevel::Healthy } else { self.view.health.level };
        let health = Span::new(words::health(level).get(), level.into());
        // Another master may serve the slots that a replaced one still claims.
        let is_refusing = |node| self.node(node).slots > 0 && self.refuses_writes(node);
        match level {
            HealthLevel::Unhealthy => health,
            _ if self.is_down() => Span::new(tr!("writes down", "无法写入"), Ink::Bad),
            _ if missing == 1 => Span::new(tr!("1 node down", "1 个节点不可用"), Ink::Warn),
            _ if missing > 1 => {
                Span::new(tr!("{missing} nodes down", "{missing} 个节点不可用"), Ink::Warn)
            }
            HealthLevel::Healthy if !self.world.net.cuts.is_empty() => {
                Span::new(tr!("link cut", "链路断开"), Ink::Warn)
            }
            HealthLevel::Healthy if self.node_hosts().any(is_refusing) => {
                Span::new(tr!("a master refuses", "有主节点拒绝写入"), Ink::Warn)
            }
            HealthLevel::Healthy if self.has_failing_client() => {
                Span::new(tr!("a client fails", "有客户端写入失败"), Ink::Warn)
            }
            HealthLevel::Healthy if self.is_unprotected() => {
                Span::new(tr!("unprotected", "缺少保护"), Ink::Warn)
            }
            _ => health,
        }
    }
}
