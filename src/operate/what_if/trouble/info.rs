//! Interprets the fields that a process has shown in INFO and similar replies.

use super::node::{LONG_SILENCE, ObservedNode};
use super::symptom::{can_evict, share_over_limit};
use crate::what_if::evidence::{Role, count_field};
use engine::base::{Dur, Release};

/// The replicas of a full cache are always a little over their limit.
const MAX_EVICTED_PERCENT: u64 = 5;

impl ObservedNode {
    pub fn field(&self, name: &str) -> Option<&str> {
        self.fields.text(name)
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        self.fields.number(name)
    }

    /// Returns the number of keys, if the node was asked for it.
    pub fn keys(&self) -> Option<u64> {
        let databases = self.fields.numbered("db").into_values();
        let counts: Vec<u64> =
            databases.map(|database| database.count("keys")).collect::<Option<_>>()?;
        // The full reply to INFO has no line for an empty database.
        let is_known = !counts.is_empty() || self.fields.contains_key("uptime_in_seconds");
        is_known.then(|| counts.into_iter().fold(0, u64::saturating_add))
    }

    pub fn offset(&self) -> Option<i64> {
        self.number("slave_repl_offset").or(self.number("master_repl_offset"))
    }

    /// Returns whether a replica has not had a link to its master since it started.
    pub fn has_restarted(&self) -> bool {
        self.number("master_link_down_since_seconds").is_some_and(|seconds| seconds < 0)
    }

    /// Returns whether a node of a cluster has shown an epoch above that of its shard.
    pub fn knows_higher_epoch(&self) -> bool {
        let epochs = self.number("cluster_current_epoch").zip(self.number("cluster_my_epoch"));
        epochs.is_some_and(|(current, own)| current > own)
    }

    pub fn is_link_down(&self) -> bool {
        self.fields.flag("master_link_status") == Some(false)
    }

    pub fn has_disk_error(&self) -> bool {
        let statuses = ["aof_last_write_status", "rdb_last_bgsave_status"];
        statuses.iter().any(|status| self.fields.flag(status) == Some(false))
    }

    pub fn seconds(&self, name: &str) -> Option<Dur> {
        Some(Dur::secs(u32::try_from(self.number(name)?).ok()?.into()))
    }

    pub fn is_master(&self) -> bool {
        self.fields.role() == Some(Role::Master)
    }

    pub fn is_replica(&self) -> bool {
        self.fields.role() == Some(Role::Replica)
    }

    pub fn is_loading(&self) -> bool {
        self.fields.flag("loading") == Some(true)
    }

    pub fn is_syncing(&self) -> bool {
        self.fields.flag("master_sync_in_progress") == Some(true)
    }

    /// Returns for how long a replica has not heard from its master.
    pub fn time_apart(&self) -> Option<Dur> {
        if self.has_restarted() {
            self.seconds("uptime_in_seconds")
        } else if self.is_link_down() {
            self.seconds("master_link_down_since_seconds")
        } else {
            self.seconds("master_last_io_seconds_ago")
        }
    }

    /// Returns whether a replica has been without its master for longer than a reconnection or a
    /// heartbeat takes.
    pub fn has_lost_touch(&self) -> bool {
        self.time_apart() > Some(LONG_SILENCE) && !self.is_syncing()
    }

    /// Returns how many keys of a slot the node has, if that is known.
    pub fn keys_in(&self, slot: u16) -> Option<u64> {
        if self.keys() == Some(0) {
            return Some(0);
        }
        self.fields.count(&count_field(slot))
    }

    /// Returns the percentage of its memory that a replica would free once it is a master.
    pub fn share_to_evict(&self) -> Option<u64> {
        let evicts = self.is_replica() && can_evict(&self.fields);
        if evicts { share_over_limit(&self.fields) } else { None }
    }

    pub fn evicts_when_full(&self) -> bool {
        self.number("maxmemory") > Some(0) && can_evict(&self.fields)
    }

    pub fn would_evict_much(&self) -> bool {
        self.share_to_evict() > Some(MAX_EVICTED_PERCENT)
    }

    /// Returns whether clients get no usable address of a node of a cluster.
    pub fn lacks_hostname(&self) -> bool {
        self.fields.flag("cluster-preferred-endpoint-type") == Some(true)
            && self.field("cluster-announce-hostname") == Some("")
    }

    pub fn release(&self) -> Option<Release> {
        match self.field("valkey_version") {
            Some(number) => Release::of(Some("valkey"), number),
            None => Release::of(Some("redis"), self.field("redis_version")?),
        }
    }
}
