//! Builds one instance's entry in the reply to SENTINEL MASTERS, REPLICAS or SENTINELS.

use super::{Sentinel, Value};
use crate::redis::sentinel::state::{InstanceFlags, InstanceId, Ms, Role, time_since};
use crate::trace::sentinel::Watched;

/// An ordered list of field-value pairs, with all values as strings.
#[derive(Default)]
struct InstanceFields(Vec<(Value, Value)>);

impl InstanceFields {
    fn put(&mut self, name: &str, value: impl std::fmt::Display) {
        self.0.push((Value::bulk(name), Value::bulk(value.to_string())));
    }
    fn put_some(&mut self, name: &str, value: Option<impl std::fmt::Display>) {
        if let Some(value) = value {
            self.put(name, value);
        }
    }
}

impl Sentinel {
    /// Returns the `flags` field of an instance. redis: addReplySentinelRedisInstance @7.0.15
    pub fn flags_text(&self, instance_id: InstanceId) -> String {
        let instance = &self.instances[instance_id];
        let set = |flag| instance.has_any(flag);
        let words = [
            (set(InstanceFlags::S_DOWN), "s_down"),
            (set(InstanceFlags::O_DOWN), "o_down"),
            (true, instance.kind.name()),
            (self.link(instance_id).disconnected, "disconnected"),
            (set(InstanceFlags::MASTER_DOWN), "master_down"),
            (set(InstanceFlags::FAILOVER_IN_PROGRESS), "failover_in_progress"),
            (set(InstanceFlags::PROMOTED), "promoted"),
            (set(InstanceFlags::RECONF_SENT), "reconf_sent"),
            (set(InstanceFlags::RECONF_INPROG), "reconf_inprog"),
            (set(InstanceFlags::RECONF_DONE), "reconf_done"),
            (set(InstanceFlags::FORCE_FAILOVER), "force_failover"),
            (set(InstanceFlags::COORDINATED), "coordinated_failover"),
            (set(InstanceFlags::SCRIPT_KILL_SENT), "script_kill_sent"),
        ];
        let on: Vec<&str> = words.into_iter().filter(|(on, _)| *on).map(|(_, word)| word).collect();
        on.join(",")
    }

    /// redis: addReplySentinelRedisInstance @7.0.15
    pub(super) fn describe_instance(&self, instance_id: InstanceId, now: Ms) -> Value {
        let instance = &self.instances[instance_id];
        let group = &self.groups[instance.group];
        let link = self.link(instance_id);
        let mut fields = InstanceFields::default();
        fields.put("name", &instance.name);
        fields.put("ip", self.announced_addr(instance_id).ip.to_string());
        fields.put("port", instance.addr.port);
        fields.put("runid", instance.runid.as_deref().unwrap_or(""));
        fields.put("flags", self.flags_text(instance_id));
        fields.put("link-pending-commands", link.pending);
        fields.put("link-refcount", link.refcount);
        fields.put_some(
            "failover-state",
            instance.has_any(InstanceFlags::FAILOVER_IN_PROGRESS).then(|| group.state.name()),
        );
        fields.put("last-ping-sent", link.pending_ping_since.map_or(0, |sent| now - sent));
        fields.put("last-ok-ping-reply", now - link.last_valid_reply);
        fields.put("last-ping-reply", now - link.last_pong);
        fields.put_some(
            "s-down-time",
            instance.has_any(InstanceFlags::S_DOWN).then(|| time_since(instance.s_down_since, now)),
        );
        fields.put_some(
            "o-down-time",
            instance.has_any(InstanceFlags::O_DOWN).then(|| time_since(instance.o_down_since, now)),
        );
        fields.put("down-after-milliseconds", instance.down_after);
        if instance.kind != Watched::Sentinel {
            fields.put("info-refresh", instance.info_refresh.map_or(0, |at| now - at));
            fields.put(
                "role-reported",
                if instance.role == Role::Master { "master" } else { "slave" },
            );
            fields.put("role-reported-time", now - instance.role_since);
        }
        match instance.kind {
            Watched::Master => {
                fields.put("config-epoch", group.config_epoch);
                fields.put("num-slaves", group.replicas.len());
                fields.put("num-other-sentinels", group.sentinels.len());
                fields.put("quorum", group.quorum);
                fields.put("failover-timeout", group.failover_timeout);
                fields.put("parallel-syncs", group.parallel_syncs);
                fields.put_some("notification-script", group.notification_script.as_ref());
                fields.put_some("client-reconfig-script", group.client_reconfig_script.as_ref());
            }
            Watched::Slave => {
                let slave = &instance.slave;
                fields.put("master-link-down-time", slave.master_link_down_ms);
                fields.put("master-link-status", if slave.link_up { "ok" } else { "err" });
                fields.put("master-host", slave.master_host.as_deref().unwrap_or("?"));
                fields.put("master-port", slave.master_port);
                fields.put("slave-priority", slave.priority);
                fields.put("slave-repl-offset", slave.repl_offset);
                fields.put("replica-announced", slave.announced);
            }
            Watched::Sentinel => {
                let peer = &instance.peer;
                fields.put("last-hello-message", now - peer.last_hello);
                fields.put("voted-leader", peer.leader.as_deref().unwrap_or("?"));
                fields.put("voted-leader-epoch", peer.leader_epoch);
            }
        }
        Value::Map(fields.0)
    }
}
