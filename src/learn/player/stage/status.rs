//! The state of the whole deployment in a word or two.

use super::{Scene, Span};
use crate::base::tr;
use crate::learn::player::{panels::Ink, words};
use crate::world::probe::view::HealthLevel;

#[derive(Clone, Copy)]
enum Status {
    Partitioned,
    NoClusterYet,
    OutOfMemory,
    TwoMasters,
    BrokenMigration,
    WritesDown,
    NodesDown(usize),
    LinkCut,
    FailingClient,
    Unprotected,
    /// Nothing more specific applies.
    Health(HealthLevel),
}

impl Scene<'_> {
    pub fn status(&self) -> Vec<Span> {
        let mut spans = vec![self.describe_status(self.find_status())];
        let lost = self.accounts.at(self.now()).map_or(0, |ledger| ledger.lost);
        if lost > 0 {
            spans.push(Span::new(tr!(self.lang, "lost {lost}", "丢失 {lost}"), Ink::Bad));
        }
        spans
    }

    fn find_status(&self) -> Status {
        let is_missing = |node: &usize| !self.is_responsive(*node) && self.was_started(*node);
        let missing = self.node_hosts().filter(is_missing).count();
        if self.is_partitioned() {
            return Status::Partitioned;
        }
        if self.is_cluster() && self.shards().is_empty() && missing == 0 {
            return Status::NoClusterYet;
        }
        if self.world.servers().any(|(_, server)| server.is_out_of_memory()) {
            return Status::OutOfMemory;
        }
        if self.service.has_two_masters() {
            return Status::TwoMasters;
        }
        if self.is_only_migration_broken() {
            return Status::BrokenMigration;
        }
        // A node that has not joined yet reports a failure, although the cluster works.
        let is_working = self.is_cluster() && self.service.is_up();
        let level = if is_working { HealthLevel::Healthy } else { self.view.health.level };
        match level {
            HealthLevel::Unhealthy => Status::Health(level),
            _ if self.is_down() => Status::WritesDown,
            _ if missing > 0 => Status::NodesDown(missing),
            HealthLevel::Healthy if !self.world.net.cuts.is_empty() => Status::LinkCut,
            HealthLevel::Healthy if self.has_failing_client() => Status::FailingClient,
            HealthLevel::Healthy if self.is_unprotected() => Status::Unprotected,
            _ => Status::Health(level),
        }
    }

    fn describe_status(&self, status: Status) -> Span {
        let (text, ink) = match status {
            Status::Partitioned => (tr!(self.lang, "partitioned", "网络分区"), Ink::Warn),
            Status::NoClusterYet => (tr!(self.lang, "no cluster yet", "尚未组成集群"), Ink::Faint),
            Status::OutOfMemory => (tr!(self.lang, "memory full", "内存已满"), Ink::Bad),
            Status::TwoMasters => (tr!(self.lang, "two masters", "两个主节点"), Ink::Bad),
            Status::BrokenMigration => (tr!(self.lang, "new keys fail", "新键写不进"), Ink::Bad),
            Status::WritesDown => (tr!(self.lang, "writes down", "无法写入"), Ink::Bad),
            Status::NodesDown(1) => (tr!(self.lang, "1 node down", "1 个节点不可用"), Ink::Warn),
            Status::NodesDown(missing) => {
                (tr!(self.lang, "{missing} nodes down", "{missing} 个节点不可用"), Ink::Warn)
            }
            Status::LinkCut => (tr!(self.lang, "link cut", "链路断开"), Ink::Warn),
            Status::FailingClient => (tr!(self.lang, "writes fail", "写入失败"), Ink::Warn),
            Status::Unprotected => (tr!(self.lang, "unprotected", "缺少保护"), Ink::Warn),
            Status::Health(level) => (words::health(level).get(self.lang).into(), level.into()),
        };
        Span::new(text, ink)
    }
}
