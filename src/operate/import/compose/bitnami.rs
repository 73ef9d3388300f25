//! What Bitnami's images start. Their scripts make the configuration from variables.

use std::collections::BTreeSet;

use super::container::{Container, file_name};
use super::entrypoint::owned;
use super::server::{ComposeAddress, Creation};
use engine::base::tr;

/// The values of `REDIS_REPLICATION_MODE` in Bitnami's images.
const REPLICA_MODES: [&str; 2] = ["slave", "replica"];
const MASTER_MODES: [&str; 2] = ["master", "primary"];
/// The options with which the images override their configuration files.
const FOREGROUND: [&str; 2] = ["--daemonize", "no"];
const MASTER_PASSWORD: [&str; 2] = ["MASTER_PASSWORD", "PRIMARY_PASSWORD"];

impl Container<'_> {
    /// Returns the path of a file that replaces or extends the configuration of a Bitnami image.
    fn bitnami_file(&self, names: &[&str]) -> Option<String> {
        let mounts = self.service.mounts.iter();
        let targets = Vec::from_iter(mounts.map(|(target, _)| target.trim_end_matches('/')));
        let in_folder = self.file_in_mounted_folder(&targets, names);
        let is_wanted = |path: &&str| path.contains("bitnami") && names.contains(&file_name(path));
        targets.into_iter().find(is_wanted).map(String::from).or(in_folder)
    }

    /// Looks for a file with one of these names in the mounted folder of configuration files.
    fn file_in_mounted_folder(&self, targets: &[&str], names: &[&str]) -> Option<String> {
        let folder = targets.iter().find(|path| path.ends_with("/mounted-etc"))?;
        names.iter().map(|name| format!("{folder}/{name}")).find(|path| self.read(path).is_some())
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

    fn allows_empty_password(&self) -> bool {
        let value = self.variables.get("ALLOW_EMPTY_PASSWORD").unwrap_or("");
        !matches!(value.to_lowercase().as_str(), "" | "no" | "false" | "0")
    }

    /// Returns, as options, the lines about access that the image writes into redis.conf.
    fn bitnami_access(&self) -> Vec<String> {
        let mut words = self.option(&["--requirepass"], &["PASSWORD"]);
        words.extend(self.option(&["--aclfile"], &["ACLFILE"]));
        let is_remote = self.is_enabled("ALLOW_REMOTE_CONNECTIONS", "yes");
        words.extend(owned(&["--bind", if is_remote { "0.0.0.0" } else { "127.0.0.1" }]));
        if self.allows_empty_password() {
            words.extend(owned(&["--protected-mode", "no"]));
        }
        let disabled = self.setting_or(&["DISABLE_COMMANDS"], "");
        for command in BTreeSet::from_iter(disabled.split([',', ' ']).filter(|it| !it.is_empty())) {
            words.extend(owned(&["--rename-command", command, ""]));
        }
        words
    }

    /// Returns the options for the TLS port. It replaces the plain one if both are `default`.
    fn bitnami_tls_ports(&self, prefix: &str, default: &str) -> Vec<String> {
        let [plain, tls, old] =
            ["PORT_NUMBER", "TLS_PORT_NUMBER", "TLS_PORT"].map(|name| format!("{prefix}{name}"));
        let port = self.setting_or(&[&tls, &old], default);
        let mut words = owned(&["--tls-port", &port]);
        if port == default && self.setting_or(&[&plain], default) == default {
            words.extend(owned(&["--port", "0"]));
        }
        words
    }

    fn bitnami_tls(&self, is_final: bool) -> Vec<String> {
        let mut words = Vec::new();
        if !self.is_enabled("TLS_ENABLED", "no") {
            return words;
        }
        if !is_final {
            words = self.bitnami_tls_ports("", "6379");
        }
        if self.image.is_bitnami_cluster() {
            words.extend(owned(&["--tls-cluster", "yes", "--tls-replication", "yes"]));
        } else if !is_final && self.given(&["REPLICATION_MODE"]).is_some() {
            words.extend(owned(&["--tls-replication", "yes"]));
        }
        words
    }

    fn bitnami_cluster_options(&self) -> Vec<String> {
        let mut words = owned(&["--cluster-enabled", "yes"]);
        if self.allows_empty_password() {
            words.extend(owned(&["--protected-mode", "no"]));
        } else {
            words.extend(self.option(&["--requirepass"], &["PASSWORD"]));
        }
        words.extend(self.option(&["--masterauth"], &["PASSWORD"]));
        if !self.is_enabled("CLUSTER_DYNAMIC_IPS", "yes") {
            words.extend(self.option(&["--cluster-announce-ip"], &["CLUSTER_ANNOUNCE_IP"]));
        }
        words.extend(self.option(&["--cluster-announce-port"], &["CLUSTER_ANNOUNCE_PORT"]));
        words
    }

    fn bitnami_replica_options(&self) -> Vec<String> {
        let [host, port] = self.bitnami_master("");
        let mut words = owned(&["--replicaof", &host, &port]);
        words.extend(self.option(&["--masterauth"], &MASTER_PASSWORD));
        words.extend(self.option(&["--replica-announce-ip"], &["REPLICA_IP"]));
        // By default, the image announces the master's port.
        words.push("--replica-announce-port".into());
        words.push(self.given(&["REPLICA_PORT"]).unwrap_or(port));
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
        if !is_final {
            words.extend(self.bitnami_access());
            let product = if self.image.is_valkey() { "valkey" } else { "redis" };
            self.dir = format!("/bitnami/{product}/data");
        }
        if let Some(port) = self.setting(&["PORT_NUMBER"])
            && (is_cluster || !is_final)
        {
            words.extend(["--port".into(), port]);
        }
        words.extend(self.bitnami_tls(is_final));
        if is_cluster {
            words.extend(self.bitnami_cluster_options());
        } else if self.is_one_of("REPLICATION_MODE", "master", &REPLICA_MODES, &MASTER_MODES) {
            if is_final {
                self.project.warn_ignored_replication_mode(&self.service.name);
            } else {
                words.extend(self.bitnami_replica_options());
            }
        } else if !is_final && self.given(&["REPLICATION_MODE"]).is_some() {
            words.extend(self.option(&["--masterauth"], &["PASSWORD"]));
        }
        if !is_final && let Some(file) = self.bitnami_file(&["overrides.conf"]) {
            words.extend(["--include".into(), file]);
        }
        words.extend(owned(&FOREGROUND));
        self.start_server(&[words, self.words_of("EXTRA_FLAGS"), options.to_vec()].concat());
        let is_checked = self.entrypoint.is_empty() && self.service.missing.is_empty();
        let lacks_password = self.given(&["PASSWORD"]).is_none() && !self.allows_empty_password();
        if is_checked
            && lacks_password
            && let Some(server) = self.servers.last_mut()
        {
            server.refusals.push(tr!(
                "Bitnami's image needs REDIS_PASSWORD (or VALKEY_PASSWORD), or else \
                 ALLOW_EMPTY_PASSWORD=yes.",
                "Bitnami 的镜像需要设置 REDIS_PASSWORD（或 VALKEY_PASSWORD），或者 \
                 ALLOW_EMPTY_PASSWORD=yes。"
            ));
        }
        if is_cluster && self.is_enabled("CLUSTER_CREATOR", "no") {
            self.creations.push(self.bitnami_creation());
        }
    }

    fn bitnami_creation(&self) -> Creation {
        let nodes = self.setting_or(&["NODES"], "");
        let nodes = nodes.split([' ', ',', ';']).filter(|node| !node.is_empty());
        let replicas = self.setting_or(&["CLUSTER_REPLICAS"], "1");
        let replicas = self.parse_number("CLUSTER_REPLICAS", &replicas);
        Creation::by_image(nodes.map(ComposeAddress::read).collect(), replicas)
    }

    pub fn start_bitnami_sentinel(&mut self, options: &[String]) {
        let words = match self.bitnami_file(&["sentinel.conf"]) {
            Some(file) => vec![file, "--sentinel".into()],
            None => self.bitnami_sentinel_options(),
        };
        self.start_server(&[words, owned(&FOREGROUND), options.to_vec()].concat());
    }

    /// Returns, as options, the lines that the image writes into sentinel.conf.
    fn bitnami_sentinel_options(&self) -> Vec<String> {
        let name = self.setting_or(&["MASTER_SET", "PRIMARY_SET"], "mymaster");
        let [host, port] = self.bitnami_master("redis");
        let quorum = self.setting_or(&["SENTINEL_QUORUM"], "2");
        let resolves = self.setting_or(&["SENTINEL_RESOLVE_HOSTNAMES"], "yes");
        let reboot_period = self.setting(&[
            "SENTINEL_MASTER_REBOOT_DOWN_AFTER_PERIOD",
            "SENTINEL_PRIMARY_REBOOT_DOWN_AFTER_PERIOD",
        ]);
        let down_after = self.setting_or(&["SENTINEL_DOWN_AFTER_MILLISECONDS"], "60000");
        let failover_timeout = self.setting_or(&["SENTINEL_FAILOVER_TIMEOUT"], "180000");

        let mut words = owned(&["--sentinel", "monitor", &name, &host, &port, &quorum]);
        words.extend(owned(&["--sentinel", "resolve-hostnames", &resolves]));
        if let Some(period) = reboot_period {
            words.extend(owned(&["--sentinel", "master-reboot-down-after-period", &name, &period]));
        }
        words.extend(owned(&["--sentinel", "down-after-milliseconds", &name, &down_after]));
        words.extend(owned(&["--sentinel", "failover-timeout", &name, &failover_timeout]));
        words.extend(self.option(&["--sentinel", "auth-pass", &name], &MASTER_PASSWORD));
        words.extend(
            self.option(&["--sentinel", "auth-user", &name], &["MASTER_USER", "PRIMARY_USER"]),
        );
        words.extend(self.option(&["--sentinel", "announce-ip"], &["SENTINEL_ANNOUNCE_IP"]));
        words.extend(self.option(&["--sentinel", "announce-port"], &["SENTINEL_ANNOUNCE_PORT"]));
        words.extend(self.option(&["--requirepass"], &["SENTINEL_PASSWORD"]));
        words.extend(self.option(&["--port"], &["SENTINEL_PORT_NUMBER"]));
        if self.is_enabled("SENTINEL_TLS_ENABLED", "no") {
            words.extend(self.bitnami_tls_ports("SENTINEL_", "26379"));
            words.extend(owned(&["--tls-replication", "yes"]));
        }
        words
    }
}
