//! The configuration file, which a sentinel reads at startup and rewrites whenever its state
//! changes.

use std::sync::Arc;

use super::{Cx, GroupId, Sentinel, SentinelNote};
use crate::params::{MonitorConf, SentinelConf};
use crate::redis::DiskWrite;

impl Sentinel {
    /// Loads the masters with their known replicas and sentinels. The parser has already rejected
    /// invalid lines.
    ///
    /// redis: loadSentinelConfigFromQueue @7.0.15
    pub(super) fn load_config(&mut self, cx: &mut Cx<'_>, given: &SentinelConf) {
        for monitor in &given.masters {
            let Ok(group_id) = self.add_master(
                cx,
                &monitor.name,
                &monitor.host,
                i64::from(monitor.port),
                monitor.quorum,
            ) else {
                continue;
            };
            self.master_mut(group_id).down_after = monitor.down_after_ms;
            let group = &mut self.groups[group_id];
            group.failover_timeout = monitor.failover_timeout_ms;
            group.parallel_syncs = monitor.parallel_syncs;
            group.reboot_down_after = monitor.reboot_down_after_ms;
            group.notification_script.clone_from(&monitor.notification_script);
            group.client_reconfig_script.clone_from(&monitor.client_reconfig_script);
            group.auth_pass.clone_from(&monitor.auth_pass);
            group.auth_user.clone_from(&monitor.auth_user);
            group.config_epoch = monitor.config_epoch;
            group.leader_epoch = monitor.leader_epoch;
            group.renamed.clone_from(&monitor.renamed);
            for (host, port) in &monitor.replicas {
                let _ = self.add_replica(cx, group_id, host, i64::from(*port));
            }
            for (host, port, id) in &monitor.sentinels {
                if let Ok(peer_id) = self.add_sentinel(cx, group_id, id, host, i64::from(*port)) {
                    self.instances[peer_id].runid = Some(id.as_str().into());
                    self.share_link(cx, peer_id);
                }
            }
        }
    }

    /// Writes the configuration file before any message of this turn is sent. Returns false if the
    /// file cannot be written.
    ///
    /// redis: sentinelFlushConfig, config.c rewriteConfigOverwriteFile @7.0.15
    pub(super) fn flush_config(&mut self, cx: &mut Cx<'_>) -> bool {
        let conf = self.current_config();
        cx.wait_for_rewrite(&mut self.disk_rng);
        cx.persist(DiskWrite::Sentinel(Arc::new(conf)));
        if !cx.refused.conf {
            let cause = cx.cause;
            self.emit_note(cx, SentinelNote::Saved);
            cx.cause = cause;
        }
        !cx.refused.conf
    }

    /// Builds the content of the configuration file from the current state.
    ///
    /// redis: rewriteConfigSentinelOption @7.0.15
    pub fn current_config(&self) -> SentinelConf {
        SentinelConf {
            myid: Some(self.myid.to_string()),
            current_epoch: self.current_epoch,
            masters: self
                .group_order
                .iter()
                .map(|&group_id| self.monitor_config(group_id))
                .collect(),
            ..self.settings.clone()
        }
    }

    fn monitor_config(&self, group_id: GroupId) -> MonitorConf {
        let group = &self.groups[group_id];
        let master = self.master(group_id);
        let current = self.current_master(group_id);
        let at = self.announced_addr(current);
        let mut conf = MonitorConf::new(&*group.name, at.ip.to_string(), at.port, group.quorum);
        conf.down_after_ms = master.down_after;
        conf.failover_timeout_ms = group.failover_timeout;
        conf.parallel_syncs = group.parallel_syncs;
        conf.reboot_down_after_ms = group.reboot_down_after;
        conf.notification_script = group.notification_script.clone();
        conf.client_reconfig_script = group.client_reconfig_script.clone();
        conf.auth_pass = group.auth_pass.clone();
        conf.auth_user = group.auth_user.clone();
        conf.config_epoch = group.config_epoch;
        conf.leader_epoch = group.leader_epoch;
        conf.renamed.clone_from(&group.renamed);
        for &replica_id in &group.replicas {
            // The promoted replica was saved as the master, so list the old master as a replica
            // instead.
            let addr =
                self.announced_addr(if replica_id == current { group.master } else { replica_id });
            conf.replicas.push((addr.ip.to_string(), addr.port));
        }
        for &peer_id in &group.sentinels {
            let at = self.announced_addr(peer_id);
            if let Some(id) = &self.instances[peer_id].runid {
                conf.sentinels.push((at.ip.to_string(), at.port, id.to_string()));
            }
        }
        conf
    }
}
