//! What Bitnami's images start. Their scripts make the configuration from variables.

use super::container::{Container, file_name};
use super::images::owned;
use super::server::{ComposeAddress, Creation};

/// The values of `REDIS_REPLICATION_MODE` in Bitnami's images.
const REPLICA_MODES: [&str; 2] = ["slave", "replica"];
const MASTER_MODES: [&str; 2] = ["master", "primary"];

impl Container<'_> {
    /// Returns the path of a file that replaces or extends the configuration of a Bitnami image.
    fn bitnami_file(&self, names: &[&str]) -> Option<String> {
        let mounts = &self.service.mounts;
        let mut paths = mounts.iter().map(|(target, _)| target.trim_end_matches('/'));
        let exact = paths.clone().find(|p| p.contains("bitnami") && names.contains(&file_name(p)));
        let folder = paths.find(|path| path.ends_with("/mounted-etc"));
        let mut inside = names.iter().filter_map(|name| Some(format!("{}/{name}", folder?)));
        exact.map(String::from).or(inside.find(|path| self.read(path).is_some()))
    }

    fn bitnami_master(&self, default: &str) -> [String; 2] {
        [
            self.setting_or(&["MASTER_HOST", "PRIMARY_HOST"], default),
            self.setting_or(&["MASTER_PORT_NUMBER", "PRIMARY_PORT_NUMBER"], "6379"),
        ]
    }

    fn bitnami_persistence(&self) -> Vec<String> {
        let is_cluster = self.image.is_bitnami_cluster();
        let appendonly = if self.is_enabled("AOF_ENABLED", "yes") { "yes" } else { "no" };
        let mut words = owned(&["--appendonly", appendonly]);
        let save = self.setting_or(&["RDB_POLICY"], "").replace('#', " ");
        // Only the image for clusters is built with save points.
        if !save.is_empty() || self.is_enabled("RDB_POLICY_DISABLED", "no") || !is_cluster {
            words.extend(["--save".into(), save]);
        }
        words
    }

    pub fn start_bitnami_server(&mut self, options: &[String]) {
        let is_cluster = self.image.is_bitnami_cluster();
        let mut words = Vec::new();
        let file = self.bitnami_file(&["redis.conf", "valkey.conf"]);
        // The image copies such a file as it is, and does not edit it.
        let is_final = file.as_ref().is_some_and(|path| path.contains("/mounted-etc/"));
        if let Some(file) = file {
            words.push(file);
        } else {
            words.extend(self.bitnami_persistence());
        }
        if let Some(port) = self.setting(&["PORT_NUMBER"])
            && (is_cluster || !is_final)
        {
            words.extend(["--port".into(), port]);
        }
        if is_cluster {
            words.extend(owned(&["--cluster-enabled", "yes"]));
        } else if self.is_one_of("REPLICATION_MODE", "master", &REPLICA_MODES, &MASTER_MODES) {
            if is_final {
                self.project.warn_ignored_replication_mode(&self.service.name);
            } else {
                words.push("--replicaof".into());
                words.extend(self.bitnami_master(""));
            }
        }
        if !is_final && let Some(file) = self.bitnami_file(&["overrides.conf"]) {
            words.extend(["--include".into(), file]);
        }
        self.start_server(&[words, self.words_of("EXTRA_FLAGS"), options.to_vec()].concat());
        if is_cluster && self.is_enabled("CLUSTER_CREATOR", "no") {
            self.creations.push(self.bitnami_creation());
        }
    }

    fn bitnami_creation(&self) -> Creation {
        let nodes = self.setting_or(&["NODES"], "");
        let nodes = nodes.split([' ', ',', ';']).filter(|node| !node.is_empty());
        let replicas = self.setting_or(&["CLUSTER_REPLICAS"], "1");
        let replicas = self.parse_number("CLUSTER_REPLICAS", &replicas);
        Creation { nodes: nodes.map(ComposeAddress::read).collect(), replicas }
    }

    pub fn start_bitnami_sentinel(&mut self, options: &[String]) {
        let mut words = Vec::new();
        if let Some(file) = self.bitnami_file(&["sentinel.conf"]) {
            words.extend([file, "--sentinel".into()]);
        } else {
            let name = self.setting_or(&["MASTER_SET", "PRIMARY_SET"], "mymaster");
            let [host, port] = self.bitnami_master("redis");
            let quorum = self.setting_or(&["SENTINEL_QUORUM"], "2");
            words.extend(owned(&["--sentinel", "monitor", &name, &host, &port, &quorum]));
            let resolves = self.setting_or(&["SENTINEL_RESOLVE_HOSTNAMES"], "yes");
            words.extend(owned(&["--sentinel", "resolve-hostnames", &resolves]));
            let reboot_period = self.setting(&[
                "SENTINEL_MASTER_REBOOT_DOWN_AFTER_PERIOD",
                "SENTINEL_PRIMARY_REBOOT_DOWN_AFTER_PERIOD",
            ]);
            if let Some(period) = reboot_period {
                let option = "master-reboot-down-after-period";
                words.extend(owned(&["--sentinel", option, &name, &period]));
            }
            for (option, variable, default) in [
                ("down-after-milliseconds", "SENTINEL_DOWN_AFTER_MILLISECONDS", "60000"),
                ("failover-timeout", "SENTINEL_FAILOVER_TIMEOUT", "180000"),
            ] {
                let value = self.setting_or(&[variable], default);
                words.extend(owned(&["--sentinel", option, &name, &value]));
            }
        }
        self.start_server(&[words, options.to_vec()].concat());
    }
}
